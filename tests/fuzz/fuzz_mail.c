/* A pasted list yields only valid addresses, and no text can add a header to a mail. */
#include "base/text.h"
#include "chat/accounts/address_list.h"
#include "fuzz.h"
#include "mail/mail.h"

enum { MAIL_LINE_MAX = 998 /* RFC 5322 */ };

static void read_list(struct slice text)
{
    static char addresses[ADDRESS_LIST_MAX][EMAIL_MAX + 1];
    struct address_list list = {.addresses = addresses, .capacity = ADDRESS_LIST_MAX};
    struct outcome outcome = address_list_read(&list, text, 0);
    FUZZ_HOLDS(text_valid(slice_from(outcome.message.text)));
    FUZZ_HOLDS(outcome.status != 0 || list.count > 0);
    for (size_t i = 0; i < list.count; i++) {
        FUZZ_HOLDS(mail_address_is_valid(slice_from(list.addresses[i])));
        FUZZ_HOLDS(strpbrk(list.addresses[i], " \t\r\n<>,;\"") == NULL);
    }
}

/* Checks each line of the mail, and returns the number of its headers. */
static size_t count_headers(struct slice encoded)
{
    size_t count = 0;
    for (bool is_body = false; encoded.len > 0;) {
        struct slice line = slice_cut(&encoded, '\n');
        FUZZ_HOLDS(line.len > 0 && line.len <= MAIL_LINE_MAX && line.at[line.len - 1] == '\r');
        for (size_t i = 0; i + 1 < line.len; i++)
            FUZZ_HOLDS(line.at[i] >= ' ' && line.at[i] <= '~');
        is_body = is_body || line.len == 1;
        count += !is_body && line.at[0] != ' ';
    }
    return count;
}

static size_t encode(struct slice text)
{
    LOCAL_BUF(out, (size_t)8 * MAIL_BODY_MAX);
    struct mail *mail = mail_new("kari@example.com", 0);
    buf_add(&mail->subject, text);
    buf_add(&mail->body, text);
    mail_encode(&out, mail, "chat@example.com", text);
    mail_free(mail);
    return count_headers(buf_slice(&out));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slice text = slice_make(data, size);
    if (!text_valid(text) || size > MAIL_BODY_MAX) return 0;
    read_list(text);
    FUZZ_HOLDS(encode(text) == encode(slice_of("Hello")));
    return 0;
}
