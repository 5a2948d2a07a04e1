#include "slack/colour.h"

#include "base/ascii.h"

enum { GREY_BELOW = 40 }; /* difference between the strongest and the weakest channel, of 255 */

static bool read_hex(struct slice hex, int rgb[3])
{
    slice_take(&hex, "#");
    if (hex.len != 3 && hex.len != 6 && hex.len != 8) return false; /* 8: with opacity */
    for (size_t i = 0; i < 6; i++) {
        int digit = ascii_hex_digit(hex.at[hex.len == 3 ? i / 2 : i]);
        if (digit < 0) return false;
        rgb[i / 2] = rgb[i / 2] * 16 + digit;
    }
    return true;
}

/* Goes by the hue, because a dark or pale red still means the same as red. */
static const char *circle_of(const int rgb[3])
{
    static const struct {
        int below; /* degrees */
        const char *circle;
    } hues[] = {{15, "🔴"},  {40, "🟠"},  {70, "🟡"}, {175, "🟢"},
                {255, "🔵"}, {330, "🟣"}, {360, "🔴"}};
    int top = 0, least = rgb[0];
    for (int i = 1; i < 3; i++) {
        if (rgb[i] > rgb[top]) top = i;
        if (rgb[i] < least) least = rgb[i];
    }
    int range = rgb[top] - least;
    if (range < GREY_BELOW) return rgb[top] < 128 ? "⚫" : "⚪";
    int hue = (360 + 120 * top + 60 * (rgb[(top + 1) % 3] - rgb[(top + 2) % 3]) / range) % 360;
    size_t i = 0;
    while (hue >= hues[i].below)
        i++;
    return hues[i].circle;
}

struct slice slack_colour_circle(struct slice colour)
{
    static const struct {
        const char *name, *circle;
    } names[] = {{"good", "🟢"},   {"warning", "🟡"}, {"danger", "🔴"},
                 {"green", "🟢"},  {"yellow", "🟡"},  {"red", "🔴"},
                 {"orange", "🟠"}, {"blue", "🔵"},       {"purple", "🟣"}};
    int rgb[3] = {0};
    colour = slice_trim(colour);
    if (colour.len == 0) return colour;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (ascii_is(colour, names[i].name)) return slice_from(names[i].circle);
    }
    return slice_from(read_hex(colour, rgb) ? circle_of(rgb) : "");
}
