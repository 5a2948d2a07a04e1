#include "cluster/members/node_bots.h"

#include "base/clock.h"
#include "cluster/formats.h"
#include "cluster/node_state.h"

bool node_bots_known(const struct node *node, struct change_response *response)
{
    if (node->options.dir->format >= FORMAT_BOTS) return true;
    change_say(response, CHANGE_REJECTED, "old_format",
               "Tokens for programs need data format 2. Run livetea finish-upgrade first");
    return false;
}

static bool may_add(const struct bots *bots, const struct change_request *request,
                    struct change_response *response)
{
    const char *name = request->name;
    uint8_t digest[SHA256_SIZE];
    if (!bots_name_valid(slice_from(name)) ||
        !slice_to_bytes(slice_from(request->address), digest, sizeof digest)) {
        change_say(response, CHANGE_REJECTED, "invalid_name", "A program cannot have this name");
        return false;
    }
    if (bots_reserve(bots, slice_from(name))) {
        change_say(response, CHANGE_REJECTED, "name_used",
                   "%s is the name of another program, or looks like one", name);
        return false;
    }
    if (bots_count(bots_list(bots)) < BOTS_MAX) return true;
    change_say(response, CHANGE_REJECTED, "too_many", "There are already %d programs, the maximum",
               (int)BOTS_MAX);
    return false;
}

bool node_bots_may(const struct node *node, const struct change_request *request,
                   struct change_response *response)
{
    const struct bots *bots = &node->options.chat->bots;
    if (!node_bots_known(node, response)) return false;
    if (request->kind == CHANGE_BOT_ADD) return may_add(bots, request, response);
    if (bots_find(bots_list(bots), slice_from(request->name), NULL)) return true;
    change_say(response, CHANGE_REJECTED, "no_program", "There is no program with this name");
    return false;
}

void node_bots_entry(const struct node *node, const struct change_request *request, struct buf *out)
{
    struct slice list = bots_list(&node->options.chat->bots);
    struct bot bot = {.name = slice_from(request->name), .created_ms = clock_wall_ms()};
    if (request->kind == CHANGE_BOT_REMOVE) {
        bots_remove(out, list, bot.name);
        return;
    }
    slice_to_bytes(slice_from(request->address), bot.token, sizeof bot.token);
    bots_add(out, list, &bot);
}

bool node_bots_is_so(const struct node *node, const struct change_request *request)
{
    struct bot bot;
    uint8_t digest[SHA256_SIZE];
    struct slice list = bots_list(&node->options.chat->bots);
    bool is_there = bots_find(list, slice_from(request->name), &bot);
    if (request->kind == CHANGE_BOT_REMOVE) return !is_there;
    return is_there && slice_to_bytes(slice_from(request->address), digest, sizeof digest) &&
           memcmp(bot.token, digest, sizeof digest) == 0;
}
