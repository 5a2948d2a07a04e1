#include "web/range.h"

#include "base/ascii.h"

/* Removes the next element from a list of entity tags. A tag may contain commas. */
static struct slice next_tag(struct slice *rest)
{
    size_t len = 0;
    for (bool is_quoted = false; len < rest->len && (is_quoted || rest->at[len] != ','); len++)
        is_quoted ^= rest->at[len] == '"';
    struct slice tag = slice_trim(slice_first(*rest, len));
    *rest = slice_skip(*rest, len < rest->len ? len + 1 : len);
    return tag;
}

static struct slice without_weakness(struct slice tag)
{
    return slice_starts(tag, slice_of("W/")) ? slice_skip(tag, 2) : tag;
}

/* Does any line of this header match? A weak tag never passes the strong comparison. */
static bool matches(const struct http_request *request, const char *name, struct slice etag,
                    bool is_strong)
{
    struct slice wanted = without_weakness(etag);
    for (size_t i = 0; i < request->headers_count; i++) {
        struct http_header header = request->headers[i];
        if (!ascii_is(header.name, name)) continue;
        while (header.value.len > 0) {
            struct slice tag = next_tag(&header.value);
            if (slice_is(tag, "*")) return true;
            if (is_strong && (tag.len != wanted.len || etag.len != wanted.len)) continue;
            if (slice_equal(without_weakness(tag), wanted)) return true;
        }
    }
    return false;
}

int range_preconditions(const struct http_request *request, const char *etag)
{
    if (http_header_is_there(request, "if-match") &&
        !matches(request, "if-match", slice_from(etag), true))
        return 412;
    return matches(request, "if-none-match", slice_from(etag), false) ? 304 : 200;
}

struct range range_of(const struct http_request *request, uint64_t size, const char *etag)
{
    const struct range whole = {.status = 200, .to = size}, outside = {.status = 416};
    struct slice last = http_header_get(request, "range");
    struct slice unit = slice_cut(&last, '=');
    bool is_stale = http_header_is_there(request, "if-range") &&
                    !slice_is(http_header_get(request, "if-range"), etag);
    int status = range_preconditions(request, etag);
    uint64_t from = 0, to = UINT64_MAX;

    if (status != 200) return (struct range){.status = status};
    if (request->method != HTTP_METHOD_GET || is_stale || !ascii_is(unit, "bytes") ||
        slice_find(last, '-') == last.len)
        return whole;
    struct slice first = slice_trim(slice_cut(&last, '-'));
    if (first.len == 0) { /* the last bytes */
        if (!slice_to_u64(last, &to) || (size == 0 && to > 0)) return whole;
        if (to == 0) return outside;
        return (struct range){.status = 206, .from = to < size ? size - to : 0, .to = size};
    }
    if (!slice_to_u64(first, &from) || (last.len > 0 && !slice_to_u64(last, &to)) || to < from)
        return whole;
    if (from >= size) return outside;
    return (struct range){.status = 206, .from = from, .to = to < size ? to + 1 : size};
}
