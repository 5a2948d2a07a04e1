/* Decides whether a signed request (base/signature.h) was meant for this node. A stranger who
 * listens at another address could forward it here. So the request contains the node's address as
 * the user typed it, and the address to which the command connected. This node accepts the request
 * if
 *   - the command connected to the address at which the request arrived
 *   - the user typed this node's public_url
 *   - the command connected to a loopback address, as with a tunnel or a forwarded port
 *   - the user typed the host of public_url, allowed_origins or cluster.advertise
 * The last two rules do not apply to the URL of another member. Pure.
 */
#pragma once
#include "base/signature.h"
#include "config/config.h"
#include "pages/overview.h"

/* `arrived` has the form of signature_audience. `overview` lists the members' URLs and may be
 * NULL. */
bool audience_is_here(const struct signed_request *request, const char *arrived,
                      const struct config *config, const struct overview *overview);
