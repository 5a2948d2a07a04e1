#include "pages/people/picture.h"

#include "base/crypto.h"
#include "base/little_endian.h"
#include "base/text.h"

enum { HUES = 24, KEY_BYTES = 9 };

static uint8_t picture_secret[SHA256_SIZE];

void picture_set_secret(struct slice secret)
{
    crypto_hmac(picture_secret, secret, (struct slice[]){SLICE("livetea picture")}, 1);
}

void picture_add_key(struct buf *out, uint64_t number)
{
    uint8_t sum[SHA256_SIZE];
    char bytes[8];
    little_store(bytes, number, sizeof bytes);
    struct slice parts[] = {slice_make(picture_secret, SHA256_SIZE), {bytes, sizeof bytes}};
    crypto_sha256(sum, parts, 2);
    crypto_add_base64url(out, sum, KEY_BYTES);
}

uint64_t picture_number(const struct accounts *accounts, const struct sender_id *sender_id)
{
    const struct account *account = accounts_find(accounts, sender_id);
    return account == NULL ? 0 : account->picture_number;
}

void picture_add(struct buf *out, const struct accounts *accounts,
                 const struct sender_id *sender_id, struct slice name)
{
    struct slice id = slice_make(sender_id->bytes, sizeof sender_id->bytes);
    buf_printf(out, "<span class=\"ava h%u\" aria-hidden=\"true\">",
               (unsigned)(hash_fnv1a(id) % HUES));
    size_t start = out->len;
    text_initials(out, name);
    /* The sender chose the initials, so they must be escaped. */
    char initial[64];
    size_t len = out->len - start;
    if (len > sizeof initial) len = 0;
    if (len > 0) memcpy(initial, out->at + start, len);
    buf_truncate(out, start);
    buf_add_html(out, slice_make(initial, len));
    uint64_t number = picture_number(accounts, sender_id);
    if (number != 0) { /* it covers the initials, which remain if it fails to load */
        buf_add(out, slice_of("<img alt src=\"/api/pictures/"));
        buf_add_u64(out, number);
        buf_add(out, slice_of("/0?key="));
        picture_add_key(out, number);
        buf_add(out, slice_of("\">"));
    }
    buf_add(out, slice_of("</span>"));
}
