/* SPDX-License-Identifier: Apache-2.0 */
/* The state of `tidemark drill`, which the sources of this folder share.
 *
 *   create the database ──► write, and transfer or watch ──► read ──► compare ──► drop ──► report */
#ifndef TIDEMARK_CLI_DRILL_DRILL_H
#define TIDEMARK_CLI_DRILL_DRILL_H

#include "cli/client/roster.h"
#include "cli/drill/drill_ledger.h"

enum { DRILL_EVENTS_MAX = 1000 };

/* The acknowledgements of one node, or of all. */
struct drill_flow {
    uint64_t rows;
    uint64_t last_ms;
    uint64_t gap_ms_max;
    bool is_stopped; /* an event has reported the current gap */
};

/* Writes one row after the other through one node. */
struct drill_writer {
    const struct roster_node *node;
    struct grpc_pending call, status;
    uint64_t session; /* 0: 'call' opens one */
    uint64_t sequence;
    uint64_t number;  /* of the row that is being written; 0: none */
    uint64_t time_ms; /* the timestamp of the last attempt */
    uint64_t call_due_ms, status_due_ms;
    uint64_t retries;
    unsigned abort_count; /* unknown outcomes since the last acknowledgement */
    struct err failure;   /* the last one since an acknowledgement */
    struct drill_flow flow;
};

struct drill_event {
    uint64_t at_ms; /* since the first write */
    const char *kind;
    const struct roster_node *node; /* NULL: the whole cluster */
    uint64_t gap_ms;
};

struct drill {
    struct cli *cli;
    struct roster roster;
    char database[sizeof "drill_0123456789abcdef"];
    struct drill_ledger ledger;
    struct drill_writer writers[LIMIT_NODES_MAX]; /* one for each node of the roster */
    struct drill_flow flow;
    const struct roster_node *leader; /* NULL: not known yet */
    uint64_t term;
    uint64_t start_ms;
    struct drill_event events[DRILL_EVENTS_MAX];
    size_t event_count;
    bool has_read_rows;
    enum { DRILL_NOT_COMPARED, DRILL_AGREE, DRILL_DIFFER } agreement;
    struct err failure; /* why the drill has not passed */
};

/* --- drill_table.c --- */

MUST_CHECK enum err_code drill_table_create(struct drill *d, struct err *e);
/* Appends the WriteRequest of the writer's next attempt. */
void drill_table_put_row(const struct drill *d, struct drill_writer *w, struct buf *out);
/* Enters all stored rows into the ledger. */
MUST_CHECK enum err_code drill_table_read(struct drill *d, struct err *e);
MUST_CHECK enum err_code drill_table_drop(struct drill *d, struct err *e);

/* --- drill_load.c --- */

void drill_load_start(struct drill *d);
/* Writes, and follows the leadership, for a few milliseconds. */
void drill_load_step(struct drill *d);
void drill_load_stop(struct drill *d);

/* --- drill_report.c --- */

void drill_report(const struct drill *d);

#endif
