/* The words in an account: the names of its choices, and valid logins and addresses. */
#include "base/text.h"
#include "chat/accounts/account.h"

const char *const role_names[ROLES] = {"member", "admin", "bot", "operator", "guest"};
const char *const way_names[WAYS] = {"password", "provider", "proxy"};
const char *const rule_names[SIGN_IN_RULES] = {"any", "second-factor", "provider"};

bool rule_read(enum sign_in_rule *rule, struct slice name)
{
    for (*rule = RULE_PROVIDER; *rule != RULE_ANY && !slice_is(name, rule_names[*rule]);)
        --*rule;
    return slice_is(name, rule_names[*rule]);
}

bool role_read(enum role *role, struct slice name)
{
    *role = slice_is(name, role_names[ROLE_ADMIN]) ? ROLE_ADMIN : ROLE_MEMBER;
    if (slice_is(name, role_names[ROLE_GUEST])) *role = ROLE_GUEST;
    return slice_is(name, role_names[*role]);
}

bool login_is_valid(struct slice login)
{
    for (size_t i = 0; i < login.len; i++) {
        char c = login.at[i];
        bool is_inner = i > 0 && i + 1 < login.len && (c == '.' || c == '_' || c == '-');
        if (!is_inner && !(c >= 'a' && c <= 'z') && !(c >= '0' && c <= '9')) return false;
    }
    return login.len > 0 && login.len <= LOGIN_MAX;
}

bool email_is_valid(struct slice email)
{
    size_t sign = slice_find(email, '@');
    for (size_t i = 0; i < email.len; i++)
        if ((unsigned char)email.at[i] <= ' ') return false;
    return sign > 0 && sign + 1 < email.len && email.len <= EMAIL_MAX && text_valid(email) &&
           !text_has_controls(email);
}
