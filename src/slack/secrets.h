/* Masks the secrets in JSON that a tool has sent, before people see it. Pure.
 *
 * A secret is the value of a member whose key ends in a word such as "token" or "password", at any
 * depth. Case and signs in the key do not count. true, false, null and "" reveal nothing, and stay.
 * The "value" that follows such a "name" or "key" is a secret too, and so are the parts of a string
 * that are plainly credentials, such as a URL's password. The chat's own tokens and keys are
 * masked wherever they are, because each has a prefix.
 */
#pragma once
#include "base/json.h"

/* Appends any text, and masks only the chat's own tokens and keys. The text never grows. */
void secrets_add_without_own(struct buf *out, struct slice text);
/* Appends a text that json_parse_lenient accepts. Only the values with secrets change. */
void secrets_add_text(struct buf *out, struct slice json);
/* Appends a parsed value as json_add_tree does. */
void secrets_add_tree(struct buf *out, const struct json *json);
