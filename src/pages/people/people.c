#include "pages/people/people.h"

#include <stdlib.h>

#include "base/mem.h"
#include "base/text.h"

enum { FOLDED_MAX = 16 * 1024 };

static bool is_listed(const struct account *account)
{
    return account_is_person(account) && account->is_active && account->login[0] != '\0';
}

/* Each word must be a part of the name, the login or the title. Both texts are folded. */
static bool has_words(struct slice text, struct slice words)
{
    while (words.len > 0) {
        struct slice word = slice_cut(&words, ' ');
        if (word.len > 0 && slice_search(text, word) == text.len) return false;
    }
    return true;
}

struct sorted_person {
    struct slice key; /* begins with the name */
    const struct account *account;
};

/* The key also has the name without blanks, because people type East Asian names that way. */
static void add_key(struct buf *key, const struct account *person)
{
    text_fold_typed(key, account_name(person));
    buf_printf(key, "\n@%s\n", person->login);
    text_fold_typed(key, slice_from(person->title));
    buf_add_char(key, '\n');
    for (struct slice name = account_name(person); name.len > 0;)
        text_fold_typed(key, slice_cut(&name, ' '));
}

static int by_key(const void *left, const void *right)
{
    const struct sorted_person *a = left, *b = right;
    return slice_compare(a->key, b->key);
}

void people_choose(struct people_list *people, const struct live *live)
{
    const struct accounts *accounts = page_accounts(live->host);
    const struct account *reader = page_account(live), *person;
    struct sorted_person *found = mem_new_array(accounts_count(accounts), sizeof *found);
    struct arena keys = {0};
    size_t count = 0, place = 0, first = paging_first(live->route, PEOPLE_ROWS_MAX);
    LOCAL_BUF(words, FOLDED_MAX);
    LOCAL_BUF(key, FOLDED_MAX);
    text_fold_typed(&words, route_words(live->route));
    while ((person = accounts_next(accounts, reader, NULL, &place)) != NULL) {
        if (!is_listed(person)) continue;
        buf_reset(&key);
        add_key(&key, person);
        if (has_words(buf_slice(&key), buf_slice(&words)))
            found[count++] = (struct sorted_person){arena_keep(&keys, buf_slice(&key)), person};
    }
    qsort(found, count, sizeof *found, by_key);
    *people = (struct people_list){.has_more = count > first + PEOPLE_ROWS_MAX};
    for (size_t i = first; i < count && people->count < PEOPLE_ROWS_MAX; i++)
        people->ids[people->count++] = found[i].account->id;
    arena_drop(&keys);
    mem_free(found);
}

void people_fill(struct people_view *view, const struct people_list *people,
                 const struct live *live, struct arena *arena)
{
    view->rows = arena_take(arena, (people->count + 1) * sizeof *view->rows);
    for (size_t i = 0; i < people->count; i++) {
        const struct account *person = accounts_find(page_accounts(live->host), &people->ids[i]);
        if (is_listed(person) && reader_sees_person(page_account(live), person))
            person_describe(&view->rows[view->rows_count++], live, person, arena);
    }
}
