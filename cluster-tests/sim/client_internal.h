/* SPDX-License-Identifier: Apache-2.0 */
/* The inside of the clients, for client.c (what they do) and client_check.c (what must be there at
 * the end).
 *
 *   operation k of client c, a write:  row (series "c<c>", time k,  value k)
 *                                      row (series "r<c>", time 0,  value k), the register
 *   one in four also:                  rows (series "l<c>", from time k * 64 on, value k)
 *   or a delete:                       rows of series "c<c>" in a range of times
 *
 * The register "r<c>" is overwritten by each write, the row in "c<c>" stays for ever or until it is
 * deleted: a lost, repeated or late write shows in one or the other. A delete names times of
 * earlier writes and of some that are still to come, which it must not touch.
 *
 * Now and then a client changes ts.dedup.rule between override and merge, which give the same
 * result for these rows by different code paths, or gives the table a column of its own and takes
 * it away again, which changes no value. In some worlds the rule is discard: there the first of
 * REGISTER_WRITES writes stays, and the next ones have the register's next row. In calm worlds
 * (those without random faults) clients only write and read: there a test says what happens. */
#ifndef TIDEMARK_SIM_CLIENT_INTERNAL_H
#define TIDEMARK_SIM_CLIENT_INTERNAL_H

#include "sim/world.h"

enum { LARGE_ROWS_MAX = 64, REGISTER_WRITES = 8 };

enum outcome { OPEN, ACKED, UNKNOWN };
enum task {
    IDLE,
    SET_INTERVAL,
    CREATE_DATABASE,
    CREATE_TABLE,
    OPEN_SESSION,
    SET_RULE,
    ALTER_TABLE,
    WRITE,
    READ
};

/* A write, or a delete of rows of series "c<c>" with times in [from, until). */
struct operation {
    enum outcome outcome;
    size_t large_rows;
    bool is_delete;
    uint64_t from, until;
};

struct client {
    struct member_request request; /* must be the first member */
    struct job job;                /* the background job of a scan */
    struct world *world;
    size_t number;
    enum task task;
    bool asked;    /* a request is pending at a member */
    bool answered; /* a response has arrived, and is in the next three fields */
    enum err_code code;
    uint64_t result_session;
    uint64_t result_index;
    uint64_t next_us;

    /* The state of the client's writes. */
    uint64_t session;
    uint64_t sequence;
    uint64_t operation; /* number of the current or most recent operation */
    struct operation *operations;
    size_t operation_capacity;
    uint64_t acked_max;       /* highest acknowledged write */
    unsigned unknown_answers; /* "outcome unknown" responses to the current operation */

    bool has_column; /* the table has this client's column "x<c>" */

    /* The state of the client's reads. */
    struct node *node;
    size_t target;  /* the client whose register is read */
    uint64_t floor; /* the target's highest acknowledged write when the read began */
    uint64_t seen[WORLD_CLIENTS];
    bool scanning;
    bool scanned;
    uint64_t value;    /* the register value that was read */
    size_t large_rows; /* extra rows found of the write that set 'value' */
    enum err_code scan_code;
};

/* The rows of one series with times in [from, until). */
struct range {
    const char *kind; /* prefix of the series name: "c", "r" or "l" */
    size_t number;
    uint64_t from, until;
};

/* Returns the time of the register row that write k sets. */
uint64_t client_register_time(const struct world *w, uint64_t k);
/* The body of the command that creates the table sim.kv. */
void client_put_definition(struct buf *out);
/* The fields of a range in a ScanRequest or DeleteRequest. */
void client_put_range(struct buf *out, const struct range *r);
void client_make_scan(struct buf *out, const struct range *r);
/* Returns the packed 8-byte values of a column in a scan response. */
struct bytes client_column(struct bytes response, const char *name);

#endif
