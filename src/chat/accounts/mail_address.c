#include "chat/accounts/mail_address.h"

#include "base/ascii.h"
#include "base/words.h"

enum { LOCAL_PART_MAX = 64 /* bytes */ };

/* Is it one or more words of small letters, digits and these signs, with a dot between them? */
static bool is_dotted(struct slice text, const char *signs)
{
    char before = '.';
    for (size_t i = 0; i < text.len; i++) {
        char c = text.at[i];
        bool is_plain = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
        if (c == '.' ? before == '.' : !is_plain && !ascii_is_one_of(c, signs)) return false;
        before = c;
    }
    return before != '.';
}

bool mail_address_is_valid(struct slice address)
{
    struct slice domain = address, local = slice_cut(&domain, '@');
    /* Mail servers route by % and !, and mail programs decode a word that has =? in it. */
    return address.len <= EMAIL_MAX && local.len <= LOCAL_PART_MAX &&
           is_dotted(local, "#$&'*+-/=^_`{|}~") && is_dotted(domain, "-") &&
           slice_contains(domain, ".");
}

bool mail_address_read(char address[EMAIL_MAX + 1], struct slice typed)
{
    typed = slice_trim(typed);
    address[0] = '\0';
    if (typed.len > EMAIL_MAX) return false;
    for (size_t i = 0; i < typed.len; i++) {
        char c = typed.at[i];
        address[i] = (char)(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
    }
    address[typed.len] = '\0';
    return mail_address_is_valid(slice_make(address, typed.len));
}

bool mail_address_needs_punycode(struct slice typed)
{
    char plain[EMAIL_MAX + 1], address[EMAIL_MAX + 1];
    bool has_replaced = false;
    if (typed.len > EMAIL_MAX) return false;
    size_t domain = slice_find(typed, '@');
    for (size_t i = 0; i < typed.len; i++) {
        bool is_replaced = i > domain && (uint8_t)typed.at[i] >= 0x80;
        plain[i] = (char)(is_replaced ? 'x' : typed.at[i]);
        has_replaced |= is_replaced;
    }
    return has_replaced && mail_address_read(address, slice_make(plain, typed.len));
}

const char *mail_address_advice(struct slice typed)
{
    if (mail_address_needs_punycode(typed))
        return N_("Write the domain in its ASCII form, which has “xn--” in it.");
    return N_("Enter an email address, such as kari@example.com.");
}
