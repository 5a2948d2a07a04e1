/* Host names and addresses in the simulated network. */
#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "loop.h"
#include "network.h"

static bool find_address(const char *host, struct in_addr *address)
{
    unsigned n;
    if (host == NULL || strcmp(host, "::") == 0) host = "0.0.0.0";
    if (inet_pton(AF_INET, host, address) == 1) return true;
    const struct network *network = network_simulated();
    if (sscanf(host, "tea-%u.example", &n) != 1 || n == 0 || n > network->count) return false;
    address->s_addr = htonl(network_address(network, n - 1));
    return true;
}

static struct addrinfo *address_new(const char *host, const char *port)
{
    struct {
        struct addrinfo info;
        struct sockaddr_in address;
    } * found;
    struct in_addr address;
    if (!find_address(host, &address)) return NULL;
    found = mem_new(sizeof *found);
    found->address = (struct sockaddr_in){
        .sin_family = AF_INET, .sin_port = htons((uint16_t)atoi(port)), .sin_addr = address};
    found->info = (struct addrinfo){.ai_family = AF_INET,
                                    .ai_socktype = SOCK_STREAM,
                                    .ai_addr = (struct sockaddr *)&found->address,
                                    .ai_addrlen = sizeof found->address};
    return &found->info;
}

int __wrap_getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                       struct addrinfo **found);

/* cluster/net/transport.c wants numeric addresses only. */
int __wrap_getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                       struct addrinfo **found)
{
    struct in_addr address;
    if (inet_pton(AF_INET, host, &address) != 1) return EAI_NONAME;
    *found = address_new(host, port);
    return 0;
}

void uv_freeaddrinfo(struct addrinfo *found)
{
    mem_free(found);
}

struct lookup {
    struct process_event event;
    uv_getaddrinfo_t *request;
    char host[64], port[8];
};

static void on_looked_up(struct process_event *event, bool is_dropped)
{
    struct lookup lookup = *(struct lookup *)event;
    mem_free(event);
    if (is_dropped) return;
    struct addrinfo *found = address_new(lookup.host, lookup.port);
    lookup.request->cb(lookup.request, found == NULL ? UV_EAI_NONAME : 0, found);
}

int uv_getaddrinfo(uv_loop_t *loop, uv_getaddrinfo_t *request, uv_getaddrinfo_cb on_found,
                   const char *host, const char *port, const struct addrinfo *hints)
{
    struct process *process = loop_process(loop);
    if (on_found == NULL) {
        request->addrinfo = address_new(host, port);
        return request->addrinfo == NULL ? UV_EAI_NONAME : 0;
    }
    struct lookup *lookup = outside_new(sizeof *lookup);
    lookup->event.on_due = on_looked_up;
    lookup->request = request;
    request->cb = on_found;
    snprintf(lookup->host, sizeof lookup->host, "%s", host);
    snprintf(lookup->port, sizeof lookup->port, "%s", port);
    process_later(process, network_simulated()->lookup_ms, &lookup->event);
    return 0;
}
