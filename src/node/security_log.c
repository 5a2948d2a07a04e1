#include "node/security_log.h"

#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/log.h"
#include "chat/rate.h"

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER; /* for both rates */
static struct rate allowances = {.burst = 300, .window_ms = 60 * 60 * 1000};
static struct rate copies = {.burst = 1, .window_ms = 60 * 60 * 1000};

static bool take(struct rate *rate, struct slice text)
{
    struct sender_id key;
    sender_id_of_session(&key, text);
    pthread_mutex_lock(&mutex);
    uint32_t wait_ms = rate_take(rate, &key, clock_ms());
    pthread_mutex_unlock(&mutex);
    return wait_ms == 0;
}

void security_log(struct security_line line, const char *format, ...)
{
    enum principal_kind kind = line.who->kind;
    char details[256];
    va_list args;
    va_start(args, format);
    vsnprintf(details, sizeof details, format, args);
    va_end(args);
    LOCAL_BUF(facts, LOG_LINE_MAX);
    buf_printf(&facts, "event=%s result=%s account=", line.event, line.result);
    if (kind == PRINCIPAL_ACCOUNT || kind == PRINCIPAL_BOT)
        buf_add_hex(&facts, &line.who->id, sizeof line.who->id);
    else
        buf_add(&facts, slice_from(kind == PRINCIPAL_OPERATOR ? "operator" : "-"));
    size_t key_len = facts.len;
    buf_printf(&facts, " address=%s %s", line.address, details);
    if (strcmp(line.event, "copy") == 0 && !take(&copies, buf_slice(&facts)) && line.continues)
        return;
    if (take(&allowances, slice_make(facts.at, key_len)))
        log_each("security", "%.*s", (int)facts.len, facts.at);
    else /* the log leaves out most of these, and counts them */
        log_info("security", "%.*s", (int)facts.len, facts.at);
}

void security_log_socket(const struct principal *who)
{
    security_log((struct security_line){"refused", "forbidden", who, "-", false},
                 "route=/live/websocket");
}
