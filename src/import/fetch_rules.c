#include "import/fetch_rules.h"

#include "base/ascii.h"

/* The slash ends the host, so nothing after it can change where the request goes. */
bool fetch_may_request(struct slice url)
{
    if (url.len > FETCH_URL_MAX || !slice_starts(url, slice_of("https://files.slack.com/")))
        return false;
    for (size_t i = 0; i < url.len; i++)
        if ((unsigned char)url.at[i] <= ' ' || url.at[i] == 0x7f) return false;
    return true;
}

static bool is_page(struct slice body)
{
    static const char start[] = "<!doctype html";
    return ascii_is(slice_first(slice_trim(body), strlen(start)), start);
}

const char *fetch_problem(int status, struct slice body, int64_t size)
{
    static const char signed_out[] = "Slack asks for a sign-in";
    if (status / 100 == 3 || status == 401 || status == 403) return signed_out;
    if (status == 404 || status == 410) return "Slack does not have it";
    if (status != 200) return "Slack responds with an error";
    if (size >= 0 && body.len == (uint64_t)size) return NULL; /* people upload pages, too */
    if (is_page(body)) return signed_out;
    return size < 0 ? NULL : "its size differs from the export's";
}
