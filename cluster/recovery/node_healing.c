#include "cluster/recovery/node_healing.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/text.h"
#include "cluster/node_state.h"

void node_healing_event(const struct node *node, const char *name, enum healing_cause cause,
                        enum healing_step step)
{
    struct cluster_event event = {
        .at_ms = clock_wall_ms(), .kind = CLUSTER_HEALING, .cause = cause, .step = step};
    snprintf(event.node, sizeof event.node, "%s", name);
    if (step != HEALING_NONE)
        node->options.handler.on_cluster_event(node->options.handler.owner, &event);
    node_changed(node);
}

void node_healing(struct node *node, enum healing_cause cause, enum healing_step step,
                  const char *format, ...)
{
    struct healing *healing = &node->healings.of[cause];
    char whole[2 * sizeof healing->detail];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(whole, sizeof whole, format, arguments);
    va_end(arguments);
    text_copy(healing->detail, sizeof healing->detail, slice_from(whole));
    if (healing->step == step) return;
    healing->step = step;
    if (step != HEALING_NONE)
        log_warn("healing", "cause=%s step=%s detail=\"%s\"", healing_causes[cause].name,
                 healing_steps[step].name, whole);
    node_healing_event(node, node->options.name, cause, step);
}
