/* The URLs at which a page can reach the members when its own node goes away. A page gets them in
 * its head, and again over its socket when the members change. One web thread.
 */
#pragma once
#include "pages/socket.h"

struct conn;
struct http_request;
struct web_thread;

/* `conn` may be NULL. */
struct node_naming node_naming_of(const struct conn *conn, const struct http_request *request);

/* Appends the URLs to an empty buffer, separated by blanks. Behind a proxy there are none, unless
 * the machines have names. */
void node_urls_add(struct buf *out, const struct web_thread *thread, struct node_naming naming);
