/* SPDX-License-Identifier: Apache-2.0 */
/* The nodes that a command may contact, and the choice of the next one. The current endpoint is
 * used until it fails. The next is the leader that the failure names, or otherwise the user's next
 * endpoint, round-robin.
 *
 * Leaders that the user did not list are stored after the user's endpoints, and are contacted only
 * when a response names them. This module does no I/O. */
#ifndef TIDEMARK_CLI_CLIENT_ENDPOINT_LIST_H
#define TIDEMARK_CLI_CLIENT_ENDPOINT_LIST_H

#include <stddef.h>

#include "base/err.h"
#include "base/limits.h"

enum { ENDPOINTS_MAX = 64, ENDPOINT_PORT_DEFAULT = 7070 };

struct endpoint_list {
    char addresses[ENDPOINTS_MAX][LIMIT_ADDRESS_SIZE_MAX + 1];
    size_t count;   /* all addresses, including discovered leaders */
    size_t given;   /* number of addresses from the user, which come first */
    size_t current; /* the endpoint for the next attempt */
    size_t turn;    /* round-robin position among the user's endpoints */
};

/* Parses a list such as "a:7070,b,c:1". A missing port means the default port. ERR_INVALID names
 * the bad address. */
MUST_CHECK enum err_code endpoint_list_parse(struct endpoint_list *l, const char *text,
                                             struct err *e);

/* Chooses the next endpoint after a failure at endpoint i. 'leader' is the address that the
 * response named, or NULL. */
void endpoint_list_failed(struct endpoint_list *l, size_t i, const char *leader);

/* Returns the index of an address, and adds the address if it is new. Returns ENDPOINTS_MAX if the
 * list is full or the address is invalid. */
size_t endpoint_list_add(struct endpoint_list *l, const char *address);

#endif
