/* Shared settings: those that `livetea config set` has set for all nodes.
 *
 * The last event settings_shared has all of them, as a JSON object such as
 * {"files.max_size":"1MiB"}. An empty value was unset: it means the default, and overrides a copy.
 * Each node keeps that text in SHARED_FILE in its data directory, for commands that load the
 * settings. From the strongest source to the weakest:
 *
 *     the node's own options, environment and file
 *     shared settings
 *     copies: what came with a join token (welcome.h), and what `livetea setup` wrote
 */
#pragma once
#include "config/config.h"
#include "webhooks/endpoints.h"

#define SHARED_FILE "shared-settings"

enum { SHARED_TEXT_MAX = CHAT_TEXT_MAX - 32 }; /* bytes; the event also has a number */

struct json;

struct shared_report {
    char problem[200]; /* a sentence without its subject, the node; empty: none */
    char values[700];  /* " name=hash " for settings that all nodes should have alike */
    bool needs_restart;
    bool has_unusable; /* the node ignores a shared setting, or a line of one */
};

/* Writes the shared settings `old` after `changes`, an object in which null unsets. Checks them
 * together with the node's other settings. An old value that the node cannot use stays as it is,
 * and prevents no other change. Returns 0, or ERR_CONFIG with the first problem. */
int shared_change(struct buf *out, struct slice old, const struct json *changes,
                  const struct config *config, struct errmsg *errmsg);
/* Call it before shared_change. Puts keys in place of the rooms' names in a new node.hooks, because
 * names can change. It may free and replace `changes`. Returns 0, or another code with the reason.
 */
int shared_resolve_hooks(struct json **changes, room_key_fn add_key, void *owner,
                         struct errmsg *errmsg);
/* Adds an array "settings" to a JSON object, with each setting that can be shared. */
void shared_add_json(struct buf *out, struct slice text, const struct config *config);

/* Writes SHARED_FILE, unless it has this text. Returns 0, or -1 with errno. */
int shared_save(const struct config *config, struct slice text);
/* Sets the values of the section [chat] from the shared settings `text`, unless the node has its
 * own or cannot use them. Reads no file, so the domain thread can call it while it applies an
 * event. */
void shared_take_chat(struct config *config, struct slice text);
/* Copies the shared settings from `wanted`, as far as they need no restart. */
void shared_take(struct config *config, const struct config *wanted, bool is_starting,
                 struct shared_report *report);
