#include "node/worker/node_urls.h"

#include "auth/origin.h"
#include "node/worker/web_thread.h"
#include "web/conn.h"

struct node_naming node_naming_of(const struct conn *conn, const struct http_request *request)
{
    struct sockaddr_storage there, here;
    bool by_address = conn != NULL && conn_ends(conn, &there, &here) &&
                      origin_host_is_address(request->host, (const struct sockaddr *)&here);
    return (struct node_naming){.local_name = origin_local_name(request->host),
                                .by_address = by_address};
}

static void add_node(struct buf *nodes, const char *url)
{
    if (url[0] == '\0' || strchr(url, '%') != NULL)
        return; /* browsers cannot open addresses with a zone */
    if (nodes->len > 0) buf_add_char(nodes, ' ');
    buf_add(nodes, slice_from(url));
}

/* Adds "https://tea-1.chat.example.com" for each member. */
static void add_machine_names(struct buf *nodes, const struct cluster_status *cluster,
                              const char *public_url)
{
    struct slice rest = slice_from(public_url), scheme = slice_cut(&rest, '/');
    slice_cut(&rest, '/');
    struct slice host = slice_cut(&rest, '/');
    for (size_t i = 0; i < cluster->members_count; i++)
        buf_printf(nodes, "%s%.*s//%s.%.*s", i == 0 ? "" : " ", (int)scheme.len, scheme.at,
                   cluster->members[i].name, (int)host.len, host.at);
}

/* A browser that opened the page by this node's IP address may be unable to resolve the members'
 * names, so it also gets their IP addresses. localhost and 127.0.0.1 have separate cookies, so a
 * page at one of them stays at that name. */
void node_urls_add(struct buf *out, const struct web_thread *thread, struct node_naming naming)
{
    const struct config *config = thread->config;
    char url[URL_MAX + 1];
    if (thread->report == NULL) return;
    const struct cluster_status *cluster = &thread->report->cluster;
    if (config->http.behind_proxy) {
        if (config->caddy.machine_names) add_machine_names(out, cluster, config->http.public_url);
        return;
    }
    bool is_secure = config_is_secure(config); /* then its pages must not move to plain HTTP */
    for (size_t i = 0; naming.by_address && !is_secure && i < cluster->members_count; i++) {
        const struct member_status *member = &cluster->members[i];
        bool has_other = origin_by_address(url, member->http, member->address);
        if (has_other && strcmp(url, member->http) != 0) add_node(out, url);
    }
    for (size_t i = 0; i < cluster->members_count; i++) {
        const char *http = cluster->members[i].http;
        if (is_secure && !slice_starts(slice_from(http), slice_of("https://"))) continue;
        add_node(out, origin_by_local_name(url, http, naming.local_name) ? url : http);
    }
}
