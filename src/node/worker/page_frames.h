/* The transport of struct live_host (live/live.h): puts the engine's payloads into WebSocket
 * frames, and queues those on their connections.
 */
#pragma once
#include "live/live.h"

/* Sets these functions. host->owner must be the struct web_thread. */
void page_frames_offer(struct live_host *host);
