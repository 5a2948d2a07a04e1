/* The reply to the event "emoji": all standard emoji with their names, as JSON. The build makes it
 * with src/tools/emoji.c, which describes the format. It ends with a NUL. */
#pragma once

extern const unsigned char emoji_list[];
