/* Repeats in a restored history what a later one has taken from people's access, with the planner
 * of rescues (chat/rescue/rescue.h). Prints a line for each change. One thread.
 */
#pragma once
#include "offline/repeating.h"

/* Needs the events of restore_needs_kind (chat/rescue/rescue_kinds.h). Returns 0, or an error of
 * the store. */
int repeat_access(struct repeating *repeating);
