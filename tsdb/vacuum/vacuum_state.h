/* SPDX-License-Identifier: Apache-2.0 */
/* The replicated state of VACUUM and ANALYZE: the run that is under way, and a record for each
 * table that one of them has visited. vacuum.h changes it.
 *
 *   IDLE ── VACUUM command ──► REWRITING ── no part is left ──► SETTLING ── checkpoint ──► IDLE
 *                                  ▲────────── VACUUM command ──────┘
 *
 * A command during a run widens that run and moves its index.
 *
 * From cluster version 4 on, a cold run and any other run never join, because the cold one may wait
 * for the store. It is *deferred* while the other lasts, and then goes on. Its parts are thawed
 * meanwhile.
 *
 *   encoded:  phase u8 | flags u8 | index varint | index_done varint | [deferred blob]
 *             | [index_erased varint] | record ...   by table id
 *   flags:    1 full, 2 cold, 4 awaits a thaw (both from cluster version 3 on),
 *             8 has a deferred run, which is encoded in the same way, 16 has an index_erased
 *   record:   the fields of struct vacuum_table in their order, varint each
 *
 * A state in a version is immutable. The apply lane counts its references, and any thread may read
 * it. */
#ifndef TIDEMARK_TSDB_VACUUM_VACUUM_STATE_H
#define TIDEMARK_TSDB_VACUUM_VACUUM_STATE_H

#include "base/bytes.h"

enum vacuum_phase { VACUUM_IDLE, VACUUM_REWRITING, VACUUM_SETTLING };

enum vacuum_visit { VISIT_VACUUM, VISIT_AUTOVACUUM, VISIT_ANALYZE, VISIT_KINDS };

struct stored_amount {
    uint64_t row_count;
    uint64_t size;
};

struct vacuum_table {
    uint64_t id;
    uint64_t times_ms[VISIT_KINDS]; /* of the last visit, since 1970; 0: none */
    uint64_t counts[VISIT_KINDS];
    uint64_t live_rows;         /* as the last ANALYZE found them */
    uint64_t index_clean;       /* of the last run that has ended */
    uint64_t index_wanted;      /* above index_clean: the table is in the run */
    struct stored_amount freed; /* from parts, by its current or last run */
    struct stored_amount seen;  /* in parts, at the last checkpoint of the run */
};

struct vacuum_state {
    unsigned references;
    enum vacuum_phase phase;
    bool full;             /* the run rewrites every part of its tables */
    bool cold;             /* the run includes cold parts, and waits until they are thawed */
    bool awaits_thaw;      /* the last checkpoint found no other work */
    uint64_t index;        /* of the run's last command */
    uint64_t index_done;   /* all commands up to it are carried out */
    uint64_t index_erased; /* of the last command that erases copies; 0: none */
    /* Only its index, 'full' and which tables it covers have a meaning. NULL: there is none. */
    struct vacuum_state *deferred;
    struct vacuum_table *tables;
    size_t count;
    size_t capacity;
};

/* NULL stands for the initial state everywhere. */
struct vacuum_state *vacuum_state_ref(struct vacuum_state *s);
void vacuum_state_unref(struct vacuum_state *s);
bool vacuum_state_is_running(const struct vacuum_state *s);
/* Whether the command at 'index' is carried out. A cold one also waits for later cold ones. */
bool vacuum_state_has_done(const struct vacuum_state *s, uint64_t index, bool is_cold);
/* NULL: the table has no record. */
const struct vacuum_table *vacuum_state_find(const struct vacuum_state *s, uint64_t table_id);
bool vacuum_state_covers(const struct vacuum_state *s, uint64_t table_id); /* by the run */

/* A copy to be changed; the caller's. */
struct vacuum_state *vacuum_state_copy(const struct vacuum_state *s);
/* Of such a copy: the record of a table, which is added if it is missing. */
struct vacuum_table *vacuum_state_record(struct vacuum_state *s, uint64_t table_id);

void vacuum_state_encode(const struct vacuum_state *s, struct buf *out);
/* Reads all of 'in', and sets in->bad if it is malformed. The caller's. */
struct vacuum_state *vacuum_state_decode(struct cursor *in);

#endif
