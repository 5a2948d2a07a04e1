/* Fills the rooms that bots mean (chat/bot_rooms.h) from the whole history, after each start. */
#pragma once
#include "store/event_store.h"

/* The step of a struct follower, whose owner is the struct bot_rooms. */
uint64_t bot_scan_step(void *rooms, struct event_reader *reader);
