#include "api/routes.h"

const struct route web_routes[ROUTE_NONE] = {
#define WEB_ROUTE_ROW(id, pattern, methods, access, ...) \
    {(pattern), (methods), (id), (access) >= FOR_MONITORS},
    WEB_ROUTE_TABLE(WEB_ROUTE_ROW) ACTION_ROUTE_TABLE(WEB_ROUTE_ROW)
#undef WEB_ROUTE_ROW
};

const char *web_route_pattern(enum web_route route)
{
    return route < ROUTE_NONE ? web_routes[route].pattern : "none";
}
