/* Addresses that mail is sent to. They are safe in a header and in an SMTP command. Pure. */
#pragma once
#include "base/slice.h"

enum { EMAIL_MAX = 254 /* bytes */ };

/* Accepts ATOM(.ATOM)*@LABEL(.LABEL)+ of RFC 5321, in lower case. Stored events depend on this, so
 * the rule never changes. */
bool mail_address_is_valid(struct slice address);
/* Copies an address in lower case, without blanks around it. Returns false if it is invalid. */
bool mail_address_read(char address[EMAIL_MAX + 1], struct slice typed);
/* Is it invalid only because its domain is not in ASCII, such as kari@bücher.example? */
bool mail_address_needs_punycode(struct slice typed);
/* Returns the advice for an invalid address. Translate it with tr. */
const char *mail_address_advice(struct slice typed);
