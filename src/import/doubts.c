/* A merge cannot be taken back, so it is refused until the operator has decided each doubt. */
#include "base/text.h"
#include "chat/accounts/all_accounts.h"
#include "chat/rooms/all_rooms.h"
#include "import/import.h"

/* Returns an account of the backup that is likely the person's, or NULL. `taken` has the ids of the
 * accounts that belong to other people of the export. */
static const struct account *find_likely(const struct accounts *accounts,
                                         const struct person *person, const struct table *taken)
{
    struct slice login = slice_from(person->wanted), name = slice_from(people_full_name(person));
    char address[EMAIL_MAX + 1];
    bool has_address = mail_address_read(address, slice_from(person->email));
    const struct account *namesake =
        name.len == 0 ? NULL : accounts_find_namesake(accounts, NULL, name, NULL);
    const struct account *found[] = {
        has_address ? accounts_find_address(accounts, slice_from(address)) : NULL,
        login.len == 0 ? NULL : accounts_find_name(accounts, login), namesake,
        namesake == NULL ? NULL : accounts_find_namesake(accounts, NULL, name, namesake)};
    for (size_t i = 0; i < sizeof found / sizeof(struct account *); i++) {
        const struct account *account = found[i];
        if (account_is_person(account) && account->slack_id[0] == '\0' &&
            table_get(taken, slice_make(&account->id, sizeof account->id)) == 0)
            return account;
    }
    return NULL;
}

/* Warns of each likely match among the listed people, or among the others. Returns their number. */
static size_t warn_of_matches(struct import *import, bool are_listed)
{
    struct table taken = {0};
    size_t count = 0;
    for (size_t i = 0; i < import->people_count; i++) {
        const struct person *person = import->people[i];
        if (person->is_known) *table_at(&taken, slice_make(&person->id, sizeof person->id)) = 1;
    }
    for (size_t i = 0; i < import->people_count; i++) {
        const struct person *person = import->people[i];
        if (person->is_known || person->is_distinct || person->role == ROLE_BOT) continue;
        if (person->is_listed != are_listed) continue;
        const struct account *likely = find_likely(import->past.chat.accounts, person, &taken);
        if (likely == NULL) continue;
        people_warn(import, person);
        if (are_listed) {
            buf_printf(&import->warnings,
                       "may be %s. Write %s into the column same_as, or - for another person.\n",
                       likely->login, likely->login);
        } else {
            buf_printf(&import->warnings,
                       "may be %s, but is not in users.json, and so gets another account.\n",
                       likely->login);
        }
        count++;
    }
    table_clear(&taken);
    return count;
}

void doubts_warn_of_unlisted(struct import *import)
{
    (void)warn_of_matches(import, false);
}

int doubts_check_people(struct import *import)
{
    size_t count = warn_of_matches(import, true);
    /* A dry run without a table must go on, because it writes the table. */
    if (count == 0 || (import->options->dry_run && import->options->people == NULL)) return 0;
    fprintf(import->cli->err, "%.*s", (int)import->warnings.len, import->warnings.at);
    return errmsg_fail(&import->errmsg, ERR_DATA,
                       "the people above may have an account already, and two accounts cannot be "
                       "merged later. Fill in their same_as in the people.tsv of a dry run, and "
                       "give that file to --people");
}

int doubts_check_bin(struct import *import)
{
    size_t count = 0;
    for (size_t i = 0; i < import->rooms_count; i++) {
        const struct room *room = import->rooms[i];
        if (!room->is_known || room->is_deleted) continue;
        const struct room_card *card = catalog_find_id(import->past.chat.catalog, &room->id);
        if (card == NULL || !card->state.is_binned) continue;
        LOCAL_BUF(line, CHAT_TEXT_MAX);
        if (room_is_private(card->key)) buf_printf(&line, "%s, the private room ", room->key);
        text_add_plain(&line, card->name);
        fprintf(import->cli->err, "In the bin: %.*s\n", (int)line.len, line.at);
        count++;
    }
    if (count == 0) return 0;
    return errmsg_fail(&import->errmsg, ERR_DATA,
                       "the bin would delete what the export adds to the rooms above. Take each "
                       "one out with 'livetea delete-room ROOM --undo', or delete it for good. "
                       "Then make a new backup");
}
