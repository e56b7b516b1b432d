/* SPDX-License-Identifier: Apache-2.0 */
/* The receivers of notifications. Only a node's options name their addresses, so they are also the
 * list of all URLs that alerts can make the node call. A receiver is a name with one or more URLs.
 * A URL may hold a secret, so no message quotes it. */
#ifndef TIDEMARK_NODE_CONFIG_RECEIVERS_H
#define TIDEMARK_NODE_CONFIG_RECEIVERS_H

#include "base/bytes.h"

enum {
    RECEIVER_URLS_MAX = 16,
    RECEIVER_NAME_SIZE = 64,
    RECEIVER_URL_SIZE = 1024,
    RECEIVER_OPTION_SIZE = 4096,
};

struct receiver_url {
    char name[RECEIVER_NAME_SIZE];
    char url[RECEIVER_URL_SIZE];
    bool is_webhook; /* otherwise it is an Alertmanager */
    uint64_t key;    /* a hash of the name, the kind, and the position among the name's URLs */
};

/* The files with which a node proves its identity to a receiver. */
enum receiver_file { RECEIVER_TOKEN, RECEIVER_CERT, RECEIVER_KEY, RECEIVER_FILE_COUNT };

struct receivers {
    size_t count;
    struct receiver_url urls[RECEIVER_URLS_MAX];
    char health[RECEIVER_OPTION_SIZE]; /* the names that get health alerts */
    char ca_file[RECEIVER_OPTION_SIZE];
    char files[RECEIVER_FILE_COUNT][RECEIVER_OPTION_SIZE]; /* "NAME=FILE,..." */
};

/* Adds the URLs of an option, "NAME=URL,...". ERR_INVALID. */
MUST_CHECK enum err_code receivers_add(struct receivers *r, const char *option, bool is_webhook,
                                       struct err *e);
/* Checks the options that name files, after all URLs were added. ERR_INVALID. */
MUST_CHECK enum err_code receivers_check_files(const struct receivers *r, struct err *e);
/* Returns the path of a receiver's file, which the caller frees, or NULL if it has none. */
char *receivers_find_file(const struct receivers *r, const char *name, enum receiver_file kind);
/* Returns a bit for each URL of the comma-separated names. *unknown is one of the names without a
 * URL, or empty. */
uint32_t receivers_select(const struct receivers *r, const char *names, struct bytes *unknown);
/* Nodes with the same names, kinds and numbers of URLs have the same digest. */
uint64_t receivers_digest(const struct receivers *r);
/* Consumes the next item of a comma-separated list. Returns false at the end. */
bool receivers_next(const char **list, struct bytes *item);
bool receivers_is_name(struct bytes name);
/* Appends an option with its URLs hidden. */
void receivers_print_option(const char *option, struct buf *out);

#endif
