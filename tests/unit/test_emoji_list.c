/* The list of emoji that pages offer. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/emoji_list.h"
#include "base/json.h"
#include "base/text.h"
#include "base/unseen.h"
#include "chat/chat.h"

static void assert_stays_whole(struct slice emoji)
{
    LOCAL_BUF(scratch, emoji.len);
    if (!slice_equal(unseen_without_hidden(&scratch, emoji), emoji))
        fail_msg("%.*s loses a character", (int)emoji.len, emoji.at);
}

static void assert_is_reaction(struct slice emoji)
{
    assert_stays_whole(emoji);
    struct buf text;
    buf_init(&text, 1 + REACTION_BYTES_MAX);
    buf_add_char(&text, '+');
    buf_add(&text, emoji);
    if (text.overflowed || !text_is_emoji(emoji) ||
        chat_check_body(EVENT_REACTION_CHANGED, buf_slice(&text), 1, 1) != CHAT_ACCEPTED)
        fail_msg("%.*s is rejected", (int)emoji.len, emoji.at);
    buf_close(&text);
}

/* The five skin tones differ only in their last byte. */
static void assert_tones_are_reactions(struct slice light)
{
    char toned[REACTION_BYTES_MAX];
    assert_in_range(light.len, 1, sizeof toned);
    for (int tone = 0; tone < 5; tone++) {
        memcpy(toned, light.at, light.len);
        for (size_t i = 0; i < light.len; i++)
            if (slice_starts(slice_skip(light, i), slice_of("🏻")))
                toned[i + 3] = (char)(0xBB + tone);
        assert_is_reaction(slice_make(toned, light.len));
    }
}

static void every_emoji_is_a_valid_reaction_in_every_skin_tone(void **state)
{
    (void)state;
    struct json *list;
    size_t count = 0;
    assert_int_equal(json_parse(&list, slice_from((const char *)emoji_list), NULL), 0);
    const struct json *groups = json_get(list, "groups");
    for (size_t group = 0; group < json_count(groups); group++) {
        for (size_t i = 1; i < json_count(json_at(groups, group)); i++, count++) {
            struct slice rest = json_slice(json_at(json_at(groups, group), i));
            assert_is_reaction(slice_cut(&rest, '|'));
            (void)slice_cut(&rest, '|');
            (void)slice_cut(&rest, '|');
            struct slice light = slice_cut(&rest, '|');
            if (light.len > 0) assert_tones_are_reactions(light);
        }
    }
    assert_true(count > 1900);
    json_free(list);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_emoji_is_a_valid_reaction_in_every_skin_tone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
