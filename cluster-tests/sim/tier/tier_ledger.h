/* SPDX-License-Identifier: Apache-2.0 */
/* The ledger is the model of what the two tables of a tiered world must hold: the changes that were
 * sent, in their order.
 *
 * A row is named by its table, key and slot, which stands for its time. One statement is open at a
 * time. Any earlier state can be computed, so old checkpoints, views and backups are compared too.
 * A row is not compared if it may have expired, or if a change of unknown outcome concerns it. */
#ifndef TIDEMARK_SIM_TIER_TIER_LEDGER_H
#define TIDEMARK_SIM_TIER_TIER_LEDGER_H

#include "sim/world.h"

enum { TIER_TABLES = 2, TIER_KEYS = 24, TIER_SLOTS = 512, TIER_SLOT_S = 10 };
enum { TIER_ALL_KEYS = TIER_KEYS };

enum tier_effect {
    TIER_OVERRIDE,
    TIER_MERGE,
    TIER_DISCARD,
    TIER_UPDATE, /* an UPDATE of the column a */
    TIER_DELETE,
};

struct tier_change {
    enum tier_effect effect;
    unsigned table;
    unsigned key;
    unsigned slot;
    unsigned slot_count;
    int32_t a, b; /* the column values; 0 is null, and a row never has both null */
    bool is_unknown;
    uint64_t index_before; /* the change takes effect after this log index */
    uint64_t index_by;     /* the change is applied by this log index, unless pending or unknown */
};

enum tier_outcome { TIER_ACKED, TIER_REFUSED, TIER_UNKNOWN };

struct tier_ledger {
    struct tier_change *changes;
    size_t count;
    size_t capacity;
    size_t closed_count; /* changes of finished statements; the rest are pending */
    uint64_t index_max;  /* the highest entry that was seen applied */
    int64_t retention_s[TIER_TABLES];
};

/* A point in the history that includes the first 'certain_count' changes, and none from
 * 'possible_count' on. */
struct tier_moment {
    size_t certain_count;
    size_t possible_count;
};

struct tier_values {
    int32_t a, b;
};

/* The rows that a reader has found in one table. */
struct tier_rows {
    unsigned table;
    struct tier_values at[TIER_KEYS][TIER_SLOTS];
};

const char *tier_table_name(unsigned table);
/* Returns the time slot of the world's wall clock, capped at the last slot. */
unsigned tier_slot_now(const struct world *w);

void tier_ledger_deinit(struct tier_ledger *l);
void tier_ledger_add(struct tier_ledger *l, struct tier_change change);
void tier_ledger_end_statement(struct tier_ledger *l, enum tier_outcome outcome);
struct tier_moment tier_ledger_moment(const struct tier_ledger *l, uint64_t index);

/* These two abort the run on a violation. 'reader' names the source of the rows in the message. */
void tier_rows_add(struct world *w, struct tier_rows *rows, int64_t key, int64_t time_s,
                   struct tier_values values);
void tier_ledger_compare(struct world *w, const struct tier_ledger *l, struct tier_moment moment,
                         const struct tier_rows *found, const char *reader);

#endif
