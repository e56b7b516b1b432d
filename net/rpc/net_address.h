/* SPDX-License-Identifier: Apache-2.0 */
/* Network addresses in text form: "host:port", "127.0.0.1:7070", "[::1]:7070". */
#ifndef TIDEMARK_RPC_NET_ADDRESS_H
#define TIDEMARK_RPC_NET_ADDRESS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>

#include "base/err.h"
#include "base/limits.h"

enum { NET_ADDRESS_TEXT_SIZE = 64 };

struct net_address {
    char host[LIMIT_ADDRESS_SIZE_MAX + 1]; /* an IPv6 address is stored without brackets */
    uint16_t port;
};

/* Parses "host:port". ERR_INVALID quotes the text and says what is wrong. */
MUST_CHECK enum err_code net_address_parse(const char *text, struct net_address *out,
                                           struct err *e);
/* Converts an IP address to a sockaddr. Returns false if the host is a name that needs
 * resolving. */
bool net_address_numeric(const struct net_address *a, struct sockaddr_storage *out);
/* Whether "host:port" names this machine's loopback interface, by an IP address or as localhost. */
bool net_address_is_loopback(const char *text);
/* Whether a host without a port does. */
bool net_address_host_is_loopback(const char *host);
/* Formats an IP address and port, or "?" for another address family. */
void net_address_format(const struct sockaddr *sa, char dst[NET_ADDRESS_TEXT_SIZE]);

#endif
