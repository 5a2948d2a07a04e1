/* Uploads a file that the node has in memory, under the same limits as its sender's own uploads. */
#pragma once
#include "node/worker/web_thread.h"

/* Calls `done`, now or later, with the file to send. That is NULL if the chat does not take it.
 * `name` is a clean file name. It and `bytes` must stay valid until then. */
void upload_bytes(struct web_thread *thread, const struct principal *sender, struct slice name,
                  struct slice bytes, void (*done)(void *owner, const struct file_info *file),
                  void *owner);
