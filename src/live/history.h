/* A page of older messages can be requested by a seq, because read markers have no numbers. */
#pragma once

/* Add this to `ahead` of live_history. Its `number` is then a seq in the live's room. */
enum { HISTORY_BY_SEQ = 1 << 16 };
