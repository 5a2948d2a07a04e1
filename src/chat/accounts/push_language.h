/* The language of pushes and mails: a person's choice, their browser's, or the setting's. Pure. */
#pragma once
#include "chat/accounts/account.h"

static inline uint8_t push_language(const struct account *account, const char *ui_language)
{
    uint8_t language = LANGUAGE_ENGLISH;
    if (!language_find(slice_from(account->browser_language), &language))
        (void)language_find(slice_from(ui_language), &language);
    return account_language(account, language);
}
