#include "chat/messages/fallback_names.h"

static const char names[FALLBACK_NAMES][20] = {
    /* Translators: in place of the name of a person whose account was erased. */
    N_("Former member"),
    /* Translators: in place of the name of an unknown sender. */
    N_("Somebody"),
    /* Translators: names somebody at the command line, as in "%1$s added %2$s." */
    N_("an administrator")};

struct slice fallback_name(enum fallback_name which)
{
    return slice_from(names[which]);
}

struct slice shown_name(struct slice name, uint8_t language)
{
    for (size_t i = 0; i < FALLBACK_NAMES; i++)
        if (name.at == names[i]) return slice_from(tr(language, names[i]));
    return name;
}
