#include "node/worker/newest_stored.h"

int newest_stored(struct newest_stored *look, uint64_t now_ms, uint64_t *number)
{
    struct event_meta meta;
    if (!look->has_looked || now_ms - look->looked_ms >= NEWEST_STORED_MS) {
        int rv = event_reader_begin(look->reader, &meta);
        if (rv != 0) return rv;
        event_reader_end(look->reader);
        look->number = meta.number;
        look->looked_ms = now_ms;
        look->has_looked = true;
    }
    *number = look->number;
    return 0;
}
