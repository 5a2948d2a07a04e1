#include "cluster/health/node_healing.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/log.h"
#include "cluster/node_state.h"

void node_healing(struct node *node, enum healing_cause cause, enum healing_step step,
                  const char *format, ...)
{
    struct healing *healing = &node->healings.of[cause];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(healing->detail, sizeof healing->detail, format, arguments);
    va_end(arguments);
    if (healing->step != step) log_warn("healing", "detail=\"%s\"", healing->detail);
    healing->step = step;
}
