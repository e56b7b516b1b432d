/* SPDX-License-Identifier: Apache-2.0 */
/* Compares the HTTP Host header with the node's names, to prevent DNS rebinding. */
#include "node/access/known_hosts.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "rpc/net_address.h"

/* Parses the 'size' bytes of 'text' as a host with an optional port, and drops a final dot. */
static bool parse_host(const char *text, size_t size, struct net_address *out)
{
    char address[LIMIT_ADDRESS_SIZE_MAX + sizeof ":0"];
    if (size == 0 || size > LIMIT_ADDRESS_SIZE_MAX) {
        return false;
    }
    bool has_port = text[size - 1] != ']' && memchr(text, ':', size) != NULL;
    (void)snprintf(address, sizeof address, "%.*s%s", (int)size, text, has_port ? "" : ":0");
    if (net_address_parse(address, out, NULL) != ERR_OK) {
        return false;
    }
    char *last = out->host + strlen(out->host) - 1;
    if (*last == '.') {
        *last = '\0';
    }
    return true;
}

static bool is_listed(const char *names, const char *host)
{
    for (const char *p = names; p != NULL && *p != '\0'; p += strspn(p, ", ")) {
        size_t size = strcspn(p, ", ");
        struct net_address name;
        if (parse_host(p, size, &name) && strcasecmp(name.host, host) == 0) {
            return true;
        }
        p += size;
    }
    return false;
}

enum err_code known_hosts_check(const char *names, const char *host, struct err *e)
{
    struct net_address a;
    struct sockaddr_storage numeric;
    if (host == NULL || (parse_host(host, strlen(host), &a) &&
                         (net_address_numeric(&a, &numeric) ||
                          strcasecmp(a.host, "localhost") == 0 || is_listed(names, a.host)))) {
        return ERR_OK;
    }
    return err_set(e, ERR_PERMISSION,
                   "the request is refused, because this node has no users and the Host header is "
                   "not one of its names: use the node's IP address, add the name to "
                   "--http-hosts, or create a user. Grafana needs that too, because it passes on "
                   "the headers of a browser");
}
