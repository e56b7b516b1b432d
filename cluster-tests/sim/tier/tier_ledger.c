/* SPDX-License-Identifier: Apache-2.0 */
/* Records the changes of the tiering workload, and replays them to compute the rows that a reader
 * must see. */
#include "sim/tier/tier_ledger.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/mem.h"

enum { UNKNOWN = -1 }; /* stored in 'a' for a row whose state is uncertain */

const char *tier_table_name(unsigned table)
{
    CHECK(table < TIER_TABLES);
    return table == 0 ? "meter" : "gauge";
}

static int64_t seconds_since_epoch(const struct world *w)
{
    return (world_wall_us(w) / (int64_t)WORLD_SECOND) - WORLD_TIER_EPOCH_S;
}

unsigned tier_slot_now(const struct world *w)
{
    int64_t slot = seconds_since_epoch(w) / TIER_SLOT_S;
    return slot < TIER_SLOTS ? (unsigned)slot : TIER_SLOTS - 1;
}

/* --- recording --- */

void tier_ledger_deinit(struct tier_ledger *l)
{
    mem_free(l->changes);
}

void tier_ledger_add(struct tier_ledger *l, struct tier_change change)
{
    CHECK(change.key <= TIER_ALL_KEYS);
    CHECK(change.slot + change.slot_count <= TIER_SLOTS);
    change.index_before = l->index_max;
    change.index_by = UINT64_MAX;
    l->changes = mem_grow(l->changes, &l->capacity, l->count + 1, sizeof *l->changes);
    l->changes[l->count++] = change;
}

/* A rejected change stays in the list with no rows, so that the counts in each struct tier_moment
 * remain valid. */
void tier_ledger_end_statement(struct tier_ledger *l, enum tier_outcome outcome)
{
    for (; l->closed_count < l->count; l->closed_count++) {
        struct tier_change *c = &l->changes[l->closed_count];
        c->is_unknown = outcome == TIER_UNKNOWN;
        c->slot_count = outcome == TIER_REFUSED ? 0 : c->slot_count;
        c->index_by = l->index_max;
    }
}

struct tier_moment tier_ledger_moment(const struct tier_ledger *l, uint64_t index)
{
    struct tier_moment m = {.possible_count = l->count};
    while (m.certain_count < l->count && l->changes[m.certain_count].index_by <= index) {
        m.certain_count++;
    }
    while (m.possible_count > m.certain_count &&
           l->changes[m.possible_count - 1].index_before >= index) {
        m.possible_count--;
    }
    return m;
}

/* --- comparing --- */

static bool exists(struct tier_values v)
{
    return v.a != 0 || v.b != 0;
}

static struct tier_values changed(const struct tier_change *c, struct tier_values old)
{
    switch (c->effect) {
    case TIER_OVERRIDE:
        break;
    case TIER_MERGE:
        return (struct tier_values){c->a != 0 ? c->a : old.a, c->b != 0 ? c->b : old.b};
    case TIER_DISCARD:
        return exists(old) ? old : (struct tier_values){c->a, c->b};
    case TIER_UPDATE:
        return exists(old) ? (struct tier_values){c->a, old.b} : old;
    case TIER_DELETE:
        return (struct tier_values){0};
    }
    return (struct tier_values){c->a, c->b};
}

/* Applies a change to the expected rows. A change of unknown outcome may take effect after any
 * later change, so its rows stay unknown. */
static void replay(const struct tier_change *c, bool is_certain, struct tier_rows *rows)
{
    unsigned end = c->key == TIER_ALL_KEYS ? TIER_KEYS : c->key + 1;
    for (unsigned key = c->key == TIER_ALL_KEYS ? 0 : c->key; key < end; key++) {
        for (unsigned slot = c->slot; slot < c->slot + c->slot_count; slot++) {
            struct tier_values *v = &rows->at[key][slot];
            *v = is_certain && v->a != UNKNOWN ? changed(c, *v) : (struct tier_values){UNKNOWN, 0};
        }
    }
}

void tier_rows_add(struct world *w, struct tier_rows *rows, int64_t key, int64_t time_s,
                   struct tier_values values)
{
    int64_t slot = (time_s - WORLD_TIER_EPOCH_S) / TIER_SLOT_S;
    if (key < 0 || key >= TIER_KEYS || slot < 0 || slot >= TIER_SLOTS || !exists(values) ||
        exists(rows->at[key][slot])) {
        world_fail(w, "a row was never written, or is read twice: key %" PRId64 " slot %" PRId64,
                   key, slot);
    }
    rows->at[key][slot] = values;
}

/* Returns the first time slot that cannot have expired on any node. The nodes' clocks differ by
 * less than a slot. */
static unsigned first_unexpired_slot(const struct world *w, int64_t retention_s)
{
    int64_t slot = ((seconds_since_epoch(w) - retention_s) / TIER_SLOT_S) + 2;
    return retention_s == 0 || slot < 0 ? 0 : (unsigned)slot;
}

void tier_ledger_compare(struct world *w, const struct tier_ledger *l, struct tier_moment moment,
                         const struct tier_rows *found, const char *reader)
{
    struct tier_rows *wanted = mem_zalloc(sizeof *wanted);
    unsigned first = first_unexpired_slot(w, l->retention_s[found->table]);
    for (size_t i = 0; i < moment.possible_count; i++) {
        const struct tier_change *c = &l->changes[i];
        if (c->table == found->table) {
            replay(c, i < moment.certain_count && !c->is_unknown, wanted);
        }
    }
    for (unsigned key = 0; key < TIER_KEYS; key++) {
        for (unsigned slot = first; slot < TIER_SLOTS; slot++) {
            struct tier_values has = found->at[key][slot];
            struct tier_values v = wanted->at[key][slot];
            if (v.a != UNKNOWN && (has.a != v.a || has.b != v.b)) {
                world_fail(w,
                           "%s differs from the ledger: %s key %u slot %u is (%" PRId32 ", %" PRId32
                           "), not (%" PRId32 ", %" PRId32 ")",
                           reader, tier_table_name(found->table), key, slot, has.a, has.b, v.a,
                           v.b);
            }
            w->tier_counts.compared += v.a != UNKNOWN && exists(v) ? 1 : 0;
        }
    }
    mem_free(wanted);
}
