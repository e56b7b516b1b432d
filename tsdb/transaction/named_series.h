/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the keys that a command or step names and that may belong to ended series (rule Y1).
 *
 * A key counts if its table has ended series and no series in memory has it. Whatever is malformed
 * names nothing, because applying refuses it. One thread. */
#ifndef TIDEMARK_TSDB_TRANSACTION_NAMED_SERIES_H
#define TIDEMARK_TSDB_TRANSACTION_NAMED_SERIES_H

#include "proto/command.h"
#include "proto/transaction.h"
#include "tsdb/store/parsed_write.h"

struct scan_request;

struct series_naming {
    uint64_t index;  /* the series in memory are those after this log index */
    bool after_gaps; /* see table_need_id() */
    enum err_code (*visit)(void *context, const struct table *t, uint64_t hash, struct bytes key,
                           struct err *e);
    /* Optional, for a step that has an encoded id_selection.h. */
    enum err_code (*visit_ids)(void *context, const struct table *t, struct bytes ids,
                               struct err *e);
    /* Optional, for a command whose filters search the ended series. */
    enum err_code (*visit_filters)(void *context, const struct scan_request *r, struct err *e);
    void *context;
    struct err failure; /* the first error of 'visit', which is then not called again */
};

void named_series_of_step(struct series_naming *n, const struct catalog *catalog,
                          const struct step *step);
/* 'parsed' is the command's write, or NULL. */
void named_series_of_command(struct series_naming *n, const struct catalog *catalog,
                             const struct command *command, struct parsed_write *parsed);

#endif
