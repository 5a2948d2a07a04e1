#include "chat/rooms/sections.h"

#include <assert.h>

#include "base/crypto.h"
#include "base/text.h"

enum { TAG_BYTES = 6, FOLDED_MAX = 32 * NAME_MAX_BYTES };

static_assert(SECTIONS_MAX * (SECTION_TEXTS_MAX + 3) + SECTION_ROOMS_MAX * SECTION_TAG_LEN <=
                  SECTIONS_LIST_MAX,
              "the longest list fits into the account");

static bool read_list(struct sections *sections, struct slice list)
{
    size_t tags_len = 0;
    sections->count = 0;
    while (list.len > 0 && sections->count < SECTIONS_MAX) {
        struct section *section = &sections->at[sections->count++];
        section->name = slice_cut(&list, '\t');
        section->prefix = slice_cut(&list, '\t');
        section->tags = slice_cut(&list, '\t');
        tags_len += section->tags.len;
        if (section->name.len == 0 || section->name.len + section->prefix.len > SECTION_TEXTS_MAX ||
            section->tags.len % SECTION_TAG_LEN != 0)
            return false;
    }
    return list.len == 0 && tags_len / SECTION_TAG_LEN <= SECTION_ROOMS_MAX;
}

bool sections_are_valid(struct slice list)
{
    struct sections sections;
    return read_list(&sections, list);
}

struct sections sections_of(const struct account *account)
{
    struct sections sections = {.count = 0};
    if (account != NULL) (void)read_list(&sections, slice_from(account->sections));
    return sections;
}

void sections_add(struct buf *out, const struct sections *sections)
{
    for (size_t i = 0; i < sections->count; i++) {
        if (i > 0) buf_add_char(out, '\t');
        buf_add(out, sections->at[i].name);
        buf_add_char(out, '\t');
        buf_add(out, sections->at[i].prefix);
        buf_add_char(out, '\t');
        buf_add(out, sections->at[i].tags);
    }
}

void section_add_tag(struct buf *out, const struct room_id *room)
{
    crypto_add_base64url(out, room->bytes, TAG_BYTES);
}

size_t sections_find(const struct sections *sections, struct slice name)
{
    LOCAL_BUF(wanted, FOLDED_MAX);
    LOCAL_BUF(folded, FOLDED_MAX);
    if (!text_valid(name)) return sections->count;
    text_fold(&wanted, name);
    for (size_t i = 0; i < sections->count; i++) {
        buf_reset(&folded);
        text_fold(&folded, sections->at[i].name);
        if (slice_equal(buf_slice(&folded), buf_slice(&wanted))) return i;
    }
    return sections->count;
}

size_t sections_find_filed(const struct sections *sections, const struct account *account,
                           const struct membership *membership)
{
    if (sections->count == 0 || membership == NULL || membership->since > account->sections_number)
        return sections->count;
    LOCAL_BUF(tag, FOLDED_MAX);
    for (size_t i = 0; i < sections->count; i++) {
        struct slice tags = sections->at[i].tags;
        if (tags.len > 0 && tag.len == 0) section_add_tag(&tag, &membership->room);
        for (size_t at = 0; at < tags.len; at += SECTION_TAG_LEN)
            if (memcmp(tags.at + at, tag.at, SECTION_TAG_LEN) == 0) return i;
    }
    return sections->count;
}

size_t sections_find_prefixed(const struct sections *sections, const struct room_card *card)
{
    size_t found = sections->count, longest = 0;
    if (sections->count == 0 || card_is_direct(card)) return found;
    LOCAL_BUF(name, FOLDED_MAX);
    text_fold(&name, card->name);
    for (size_t i = 0; i < sections->count; i++) {
        struct slice prefix = sections->at[i].prefix;
        if (prefix.len <= longest || prefix.len > name.len ||
            memcmp(name.at, prefix.at, prefix.len) != 0)
            continue;
        longest = prefix.len;
        found = i;
    }
    return found;
}

size_t sections_find_room(const struct sections *sections, const struct account *account,
                          const struct membership *membership, const struct room_card *card)
{
    size_t filed = sections_find_filed(sections, account, membership);
    return filed < sections->count ? filed : sections_find_prefixed(sections, card);
}
