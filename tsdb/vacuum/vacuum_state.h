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
    /* Time of the last operation of each kind, since 1970; 0: never. */
    uint64_t times_ms[VISIT_KINDS];
    uint64_t counts[VISIT_KINDS];
    uint64_t live_rows;   /* as found by the last ANALYZE */
    uint64_t index_clean; /* log index of the table's last completed vacuum run */
    /* Target log index; if above index_clean, the current run covers the table. */
    uint64_t index_wanted;
    struct stored_amount freed; /* removed from parts by the table's current or last vacuum run */
    struct stored_amount seen;  /* stored in parts at the run's last checkpoint */
};

struct vacuum_state {
    unsigned references;
    enum vacuum_phase phase;
    bool full;             /* the run rewrites every part of its tables */
    bool cold;             /* the run includes cold parts, and waits until they are thawed */
    bool awaits_thaw;      /* at the last checkpoint, only cold parts were left to rewrite */
    uint64_t index;        /* log index of the run's last VACUUM command */
    uint64_t index_done;   /* all VACUUM commands up to this log index are complete */
    uint64_t index_erased; /* log index of the last command with 'erases_copies'; 0: none */
    /* The postponed run over cold parts, or NULL. Only its index, 'full' and its set of tables are
     * meaningful. */
    struct vacuum_state *deferred;
    struct vacuum_table *tables;
    size_t count;
    size_t capacity;
};

/* NULL stands for the initial state everywhere. */
struct vacuum_state *vacuum_state_ref(struct vacuum_state *s);
void vacuum_state_unref(struct vacuum_state *s);
bool vacuum_state_is_running(const struct vacuum_state *s);
/* Whether the VACUUM command at log index 'index' is complete. A command that includes cold parts
 * also waits for later commands of that kind. */
bool vacuum_state_has_done(const struct vacuum_state *s, uint64_t index, bool is_cold);
/* NULL: the table has no record. */
const struct vacuum_table *vacuum_state_find(const struct vacuum_state *s, uint64_t table_id);
/* Whether the current run includes the table. */
bool vacuum_state_covers(const struct vacuum_state *s, uint64_t table_id);

/* Returns a mutable copy, which the caller owns. */
struct vacuum_state *vacuum_state_copy(const struct vacuum_state *s);
/* Returns the record of a table, adding it if it is missing. 's' must be a mutable copy. */
struct vacuum_table *vacuum_state_record(struct vacuum_state *s, uint64_t table_id);

void vacuum_state_encode(const struct vacuum_state *s, struct buf *out);
/* Reads all of 'in', and sets in->bad if it is malformed. The caller owns the result. */
struct vacuum_state *vacuum_state_decode(struct cursor *in);

#endif
