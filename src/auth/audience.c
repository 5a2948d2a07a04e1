#include "auth/audience.h"

#include "auth/origin.h"

static bool is_another_member(struct slice node, const struct overview *overview)
{
    for (size_t i = 0; overview != NULL && i < overview->nodes_count; i++) {
        const struct member_status *member = &overview->nodes[i];
        if (!member->is_self && origin_is_of(node, slice_from(member->http))) return true;
    }
    return false;
}

static bool is_own_host(struct slice node, const struct config *config)
{
    struct slice allowed = slice_from(config->http.allowed_origins);
    while (allowed.len > 0)
        if (origin_has_host_of(node, slice_cut(&allowed, ' '))) return true;
    return origin_has_host_of(node, slice_from(config->http.public_url)) ||
           origin_has_host_of(node, slice_from(config->cluster.advertise));
}

bool audience_is_here(const struct signed_request *request, const char *arrived,
                      const struct config *config, const struct overview *overview)
{
    struct slice address = request->address;
    if (slice_is(address, arrived)) return true;
    if (origin_is_of(request->node, slice_from(config->http.public_url))) return true;
    if (is_another_member(request->node, overview)) return false;
    return slice_starts(address, slice_of("127.")) || slice_starts(address, slice_of("[::1]:")) ||
           is_own_host(request->node, config);
}
