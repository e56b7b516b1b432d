/* SPDX-License-Identifier: Apache-2.0 */
/* Summarizes a log entry for `tidemark wal dump`: its commands (proto/command.h) and the tables
 * that they affect. */
#ifndef TIDEMARK_CLI_LOGTOOL_ENTRY_CONTENT_H
#define TIDEMARK_CLI_LOGTOOL_ENTRY_CONTENT_H

#include <stdbool.h>

#include "base/bytes.h"

/* The summary of an entry. A zeroed struct is empty. The lists are not NUL-terminated, so search
 * them with the functions below. */
struct entry_content {
    struct buf commands; /* distinct command names joined by ", ", such as "write" or "part 2/5" */
    /* Distinct tables, such as "metrics.cpu". A fragment adds none, because it cannot be decoded
     * alone. */
    struct buf tables;
    struct buf actions; /* distinct transaction steps, such as "delete metrics.cpu" */
    bool readable;      /* false: the payload is not a valid list of commands */
};

/* Reads the payload of a command or metadata entry; what was there before is replaced. */
void entry_content_read(struct entry_content *c, struct bytes payload);
void entry_content_clear(struct entry_content *c);
void entry_content_deinit(struct entry_content *c);

/* Whether a command or action equals 'name' or begins with that word: "part" matches "part 2/5". */
bool entry_content_has_command(const struct entry_content *c, const char *name);
bool entry_content_has_table(const struct entry_content *c, const char *table);

#endif
