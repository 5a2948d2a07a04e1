/* Every typed text stays readable in order, and its writer cannot insert HTML. */
#include "base/limits.h"
#include "base/text.h"
#include "fuzz.h"
#include "pages/markup.h"
#include "shown.h"

enum { HTML_MAX = 4 * 1024 * 1024 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct slice people[] = {SLICE("Ana"), SLICE("Dr. Ana"), SLICE("李雷")};
    static struct names names;
    if (names.people.count == 0) {
        for (size_t i = 0; i < sizeof people / sizeof people[0]; i++)
            name_set_add(&names.people, people[i]);
        name_set_add(&names.rooms, slice_of("ops"));
    }
    struct buf out;
    struct slice text = slice_make(data, size);
    if (text.len > CHAT_TEXT_MAX || !text_valid(text) || text_has_controls(text)) return 0;
    buf_init(&out, HTML_MAX);
    markup_html(&out, text, &names);
    FUZZ_HOLDS(!out.overflowed);
    FUZZ_HOLDS(text_valid(buf_slice(&out)));
    const char *problem = shown_problem(buf_slice(&out), text);
    if (problem != NULL) fprintf(stderr, "%s\n", problem);
    FUZZ_HOLDS(problem == NULL);
    buf_reset(&out);
    markup_preview(&out, &(struct wording){.text = text}, NULL);
    FUZZ_HOLDS(text_valid(buf_slice(&out)) && slice_find(buf_slice(&out), '\n') == out.len);
    buf_close(&out);
    return 0;
}
