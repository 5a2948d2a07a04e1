/* The part of struct page_host (pages/page.h) that acts and reads. It passes each request of a page
 * to the thread's one way of doing that, and the result back to the engine.
 */
#pragma once
#include "pages/page.h"

/* Sets these functions. host->owner must be the struct web_thread. */
void page_requests_offer(struct page_host *host);
