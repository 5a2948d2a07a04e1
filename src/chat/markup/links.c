/* Finds links with a label, [plan](https://example.com/long), among the parts of a line.
 *
 * It runs after spans.c and only regroups its parts. So a text mentions the same people as on nodes
 * that do not know labels.
 */
#include "base/buf.h"
#include "chat/markup/parts.h"

enum { LABEL_MAX = 400 }; /* bytes; a longer label could push the host out of sight */

struct link {
    size_t first;         /* index of the part with the "[" */
    size_t bracket;       /* offset of the "[" in that part's text */
    struct slice address; /* with punctuation that the end of a sentence would take from it */
};

/* Finds the "[" that matches the "]" before the address parts[at]. The label must contain whole
 * formatting and no address. */
static bool find_label(struct link *link, const struct part *parts, size_t at)
{
    size_t brackets = 0, marks = 0, len = 0;
    for (size_t i = at; i-- > 0 && parts[i].kind != PART_ADDRESS;) {
        const struct part *part = &parts[i];
        if (part->kind >= PART_STRONG && !part->is_end && marks-- == 0) return false;
        marks += part->is_end;
        for (size_t n = part->text.len; n-- > 0;) {
            if (++len > LABEL_MAX + strlen("[](")) return false;
            if (marks > 0 || part->kind != PART_TEXT) continue;
            brackets += part->text.at[n] == ']';
            if (part->text.at[n] != '[' || --brackets > 0) continue;
            link->first = i;
            link->bracket = n;
            return len > strlen("[](");
        }
    }
    return false;
}

static bool find_link(struct link *link, const struct part *parts, size_t at)
{
    const struct part *before = &parts[at - 1], *after = &parts[at + 1];
    const struct slice signs = SLICE(".,;:!?'");
    size_t more = 0;
    if (parts[at].kind != PART_ADDRESS || parts[at].scheme.len > 0 || before->kind != PART_TEXT ||
        after->kind != PART_TEXT || before->text.len < 2 ||
        !slice_is(slice_skip(before->text, before->text.len - 2), "]("))
        return false;
    while (more < after->text.len && slice_find(signs, after->text.at[more]) < signs.len)
        more++;
    link->address = slice_make(parts[at].text.at, parts[at].text.len + more);
    return slice_starts(slice_skip(after->text, more), slice_of(")")) &&
           find_label(link, parts, at);
}

/* The host with its port, or all that follows "mailto:", whose fields may add recipients. */
static struct slice host_of(struct slice address)
{
    slice_cut(&address, ':');
    if (!slice_take(&address, "//")) return address;
    address = slice_first(address, slice_find(address, '/'));
    address = slice_first(address, slice_find(address, '?'));
    return slice_first(address, slice_find(address, '#'));
}

/* A letter outside ASCII can imitate another, so the host shows it percent-encoded. A browser reads
 * that as the same host. */
static void end_link(struct slice address, part_taker *take, void *owner)
{
    struct slice host = host_of(address);
    LOCAL_BUF(shown, 4 * host.len);
    for (size_t i = 0; i < host.len; i++) {
        if ((unsigned char)host.at[i] < 0x80)
            buf_add_char(&shown, host.at[i]);
        else
            buf_printf(&shown, "%%%02X", (unsigned char)host.at[i]);
    }
    take(owner, &(struct part){.kind = PART_LINK, .is_end = true, .text = buf_slice(&shown)});
}

/* A link cannot contain another one, so a room in a label is text. */
static void take_parts(struct part *from, const struct part *to, bool is_label, part_taker *take,
                       void *owner)
{
    for (; from < to; from++) {
        if (is_label && from->kind == PART_ROOM) from->kind = PART_TEXT;
        if (from->kind != PART_TEXT || from->text.len > 0) take(owner, from);
    }
}

void links_read(struct part *parts, size_t count, part_taker *take, void *owner)
{
    struct part *next = parts;
    struct link link;
    for (size_t at = 1; at + 1 < count; at++) {
        if (!find_link(&link, parts, at)) continue;
        parts[at - 1].text.len -= strlen("](");
        struct part *first = &parts[link.first];
        struct slice label = slice_skip(first->text, link.bracket + 1);
        first->text.len = link.bracket;
        take_parts(next, first + 1, false, take, owner);
        first->text = label;
        take(owner, &(struct part){.kind = PART_LINK, .text = link.address});
        take_parts(first, &parts[at], true, take, owner);
        end_link(link.address, take, owner);
        next = &parts[at + 1];
        next->text = slice_skip(next->text, link.address.len - parts[at].text.len + 1);
    }
    take_parts(next, parts + count, false, take, owner);
}
