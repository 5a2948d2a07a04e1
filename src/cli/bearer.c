#include "cli/bearer.h"

#include <errno.h>
#include <string.h>

/* Copies the first line. Returns false if it cannot be a token. */
static bool take(struct bearer *bearer, const char *given)
{
    size_t len = strcspn(given, "\r\n");
    if (len == 0 || len > BEARER_MAX) return false;
    for (size_t i = 0; i < len; i++)
        if (given[i] <= ' ' || given[i] >= 0x7f) return false;
    memcpy(bearer->token, given, len);
    return true;
}

int bearer_load(struct bearer *bearer, const struct args *args)
{
    const char *given = cli_environment(args->cli, "LIVETEA_TOKEN");
    const char *file = args_text(args, "token-file");
    char line[2 * BEARER_MAX] = "";
    *bearer = (struct bearer){0};
    if (file != NULL) {
        FILE *stream = fopen(file, "re");
        if (stream == NULL) return args_error(args, "--token-file %s: %s", file, strerror(errno));
        given = fgets(line, sizeof line, stream);
        fclose(stream);
        if (given == NULL) return args_error(args, "--token-file %s: it is empty", file);
    }
    if (given == NULL || take(bearer, given)) return 0;
    return args_error(args, "%s does not contain a valid token",
                      file != NULL ? file : "LIVETEA_TOKEN");
}

int bearer_load_for_reading(struct bearer *bearer, const struct args *args)
{
    if (args_has(args, "token-file")) return bearer_load(bearer, args);
    const char *given = cli_environment(args->cli, "LIVETEA_TOKEN");
    *bearer = (struct bearer){0};
    bearer->is_optional = given != NULL && take(bearer, given);
    return 0;
}

int bearer_get(struct bearer *bearer, struct client *client, struct slice path,
               unsigned deadline_ms, struct client_response *response, struct errmsg *errmsg)
{
    struct client_request request = {.method = "GET",
                                     .path = path,
                                     .bearer = bearer->token[0] != '\0' ? bearer->token : NULL,
                                     .deadline_ms = deadline_ms};
    int rv = client_ask(client, &request, response, errmsg);
    if (rv != 0 || !bearer->is_optional) return rv;
    /* A node that is not ready answers an unknown token with catching_up. */
    if (response->status != 401 && response->status != 403 &&
        !client_response_is(response, "catching_up"))
        return 0;

    LOCAL_RESPONSE(second);
    request.bearer = NULL;
    if (client_ask(client, &request, &second, errmsg) != 0 || second.status != 200) return 0;
    client_response_replace(response, &second);
    *bearer = (struct bearer){0};
    return 0;
}
