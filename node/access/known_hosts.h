/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether the Host header of an HTTP request names this node.
 *
 * A web page can make its own DNS name resolve to the node's address (DNS rebinding). The browser
 * then takes the node for the page's own site, and only the name in Host tells them apart. An IP
 * address and "localhost" cannot be rebound, so they are always known. Any thread. */
#ifndef TIDEMARK_NODE_ACCESS_KNOWN_HOSTS_H
#define TIDEMARK_NODE_ACCESS_KNOWN_HOSTS_H

#include "base/err.h"

/* Checks that 'host', the Host header, names this node. A NULL 'host' means that the header is
 * absent, so the client is not a browser. 'names' lists the node's other names, separated by
 * commas, each with or without a port; it may be NULL. Ports, case and a final dot are ignored.
 * Returns ERR_PERMISSION, with a message for the client, for an unknown host. */
MUST_CHECK enum err_code known_hosts_check(const char *names, const char *host, struct err *e);

#endif
