/* A person's picture: their initials, on a colour that follows from their id. Pure. */
#pragma once
#include "base/buf.h"
#include "chat/ids.h"

void picture_add(struct buf *out, const struct sender_id *sender_id, struct slice name);
