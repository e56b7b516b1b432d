/* SPDX-License-Identifier: Apache-2.0 */
/* Says how a command affects disk space, so that a node with a full disk can admit those that lead
 * to free space. The answer changes no replicated state. Any thread. */
#ifndef TIDEMARK_TSDB_APPLY_SPACE_USE_H
#define TIDEMARK_TSDB_APPLY_SPACE_USE_H

#include "proto/command.h"

struct catalog;

/* A transaction has the highest value of its steps. */
enum space_use {
    /* It stores next to nothing: a drop, a retention, a delete of a range of all series, or the
     * session or table control that one of these needs. */
    SPACE_USE_DROPS,
    /* It deletes the rows or series that it lists. The list is stored until the rows are gone. */
    SPACE_USE_DELETES,
    /* It stores the buckets of a view, or waits for that. The source's rows cannot go earlier. */
    SPACE_USE_REFRESHES,
    SPACE_USE_GROWS, /* any other command, also a malformed one */
};

enum space_use space_use_of(const struct catalog *c, const struct command *command);

#endif
