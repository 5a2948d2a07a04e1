#include "cli/diagnosis.h"

#include "base/json.h"
#include "base/text.h"

enum { ASK_MS = 1000, CAUSE_MAX = 8192 };

const struct json *diagnosis_fetch_status(struct client *client, struct client_response *response,
                                          struct errmsg *errmsg)
{
    struct client_request request = {
        .method = "GET", .path = slice_of("/status"), .deadline_ms = ASK_MS};
    if (client_ask(client, &request, response, errmsg) != 0) return NULL;
    if (response->status == 200 && response->json != NULL) return response->json;
    if (cli_is_private(response))
        errmsg_set(errmsg, CLI_PRIVATE_WORDS, response->node, response->status);
    else
        errmsg_set(errmsg, "%s answers /status with %d", response->node, response->status);
    return NULL;
}

bool diagnosis_is_hidden(const struct json *status)
{
    const struct json *node = json_get(status, "node");
    return node != NULL && json_is_null(json_get(node, "data_dir"));
}

const struct json *diagnosis_member(const struct json *status, struct slice name)
{
    const struct json *members = json_get(status, "members");
    for (size_t i = 0; i < json_count(members); i++)
        if (slice_equal(json_text(json_at(members, i), "name"), name)) return json_at(members, i);
    return NULL;
}

static void add_missing_majority(struct buf *out, const struct json *members)
{
    size_t voters = 0, away = 0;
    LOCAL_BUF(names, CAUSE_MAX);
    for (size_t i = 0; i < json_count(members); i++) {
        const struct json *member = json_at(members, i);
        if (!slice_is(json_text(member, "role"), "voter")) continue;
        voters++;
        if (!slice_is(json_text(member, "state"), "away")) continue;
        if (away++ > 0) buf_add(&names, slice_of(", "));
        text_add_plain(&names, json_text(member, "name"));
    }
    if (away > 0 && (voters - away) * 2 <= voters) {
        buf_printf(out,
                   "%zu of %zu voters cannot be reached (%.*s), and without a majority nothing can "
                   "be written. Start %s again. If %s data is lost for good, stop a remaining node "
                   "and run 'livetea recover' on it.",
                   away, voters, (int)names.len, names.at, away == 1 ? "it" : "them",
                   away == 1 ? "its" : "their");
    }
}

/* A leader with a full disk hands over if it can. If it still leads, no other node can. */
static void add_full_disk(struct buf *out, const struct json *node)
{
    bool is_leader = slice_is(json_text(node, "role"), "leader");
    if (!is_leader || !json_flag(node, "disk_full")) return;
    bool is_map = json_flag(node, "map_full");
    buf_add(out, slice_from(is_map ? "The history of " : "The disk of "));
    text_add_plain(out, json_text(node, "name"));
    buf_add(out, slice_from(
                     is_map ? " has reached store.map_size. Raise it and restart the node."
                            : " is full. Free some space there, and the node resumes by itself."));
}

/* For when enough voters are up but nothing can be sent, because a disk is full or a copied
 * directory keeps a node from voting. */
static void add_summary(struct buf *out, const struct json *cluster)
{
    if (slice_is(json_text(cluster, "health"), "no_majority"))
        text_add_plain(out, json_text(cluster, "sentence"));
}

/* Is a node in another cluster? Then neither restarting nodes nor 'livetea recover' would help. */
static bool is_split(const struct json *members)
{
    for (size_t i = 0; i < json_count(members); i++)
        if (json_flag(json_at(members, i), "other_cluster")) return true;
    return false;
}

static void add_cause(struct buf *out, const struct json *status)
{
    const struct json *cluster = json_get(status, "cluster"),
                      *members = json_get(status, "members");
    if (is_split(members)) add_summary(out, cluster);
    if (out->len == 0) add_missing_majority(out, members);
    if (out->len == 0) add_full_disk(out, json_get(status, "node"));
    if (out->len == 0) add_summary(out, cluster);
}

bool diagnosis_print(struct admin *admin, const char *outcome)
{
    struct errmsg errmsg;
    LOCAL_RESPONSE(response);
    LOCAL_BUF(cause, CAUSE_MAX);
    add_cause(&cause, diagnosis_fetch_status(&admin->client, &response, &errmsg));
    if (cause.len > 0) admin_report(admin, 0, "%.*s %s", (int)cause.len, cause.at, outcome);
    return cause.len > 0;
}

void diagnosis_print_stale(struct admin *admin)
{
    struct errmsg errmsg;
    LOCAL_RESPONSE(response);
    const struct json *members =
        json_get(diagnosis_fetch_status(&admin->client, &response, &errmsg), "members");
    for (size_t i = 0; i < json_count(members); i++) {
        LOCAL_BUF(name, CAUSE_MAX);
        text_add_plain(&name, json_text(json_at(members, i), "name"));
        if (name.len > 0 && json_flag(json_at(members, i), "stale")) {
            admin_report(
                admin, 0,
                "%.*s may not know this yet. If people can still reach that node, stop it.",
                (int)name.len, name.at);
        }
    }
}
