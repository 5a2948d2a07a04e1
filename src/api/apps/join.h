/* conversations.join: a bot adds itself to a public room, and its app then hears the whole room.
 * chat/rooms/room_rules.c decides which rooms take it. */
#pragma once
#include "api/slack/call.h"

slack_method slack_join;
