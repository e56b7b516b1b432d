/* SPDX-License-Identifier: Apache-2.0 */
/* Follows the commit times of the log, and lowers the times that a wrong clock has left. */
#include "tsdb/state/clock_state.h"

#include "proto/clock_change.h"
#include "proto/cluster_version.h"
#include "tsdb/catalog/time_unit.h"
#include "tsdb/rollup/rollup_rewind.h"
#include "tsdb/state/archive_state.h"
#include "tsdb/state/db.h"
#include "tsdb/state/last_backup.h"
#include "tsdb/state/sections.h"

struct clock_state clock_state_of(const struct tsdb *db)
{
    struct clock_state s = {.index = atomic_load(&db->clock_index)};
    s.ahead_ms = atomic_load(&db->clock_ahead_ms);
    s.time_us = tsdb_commit_time_us(db);
    return s;
}

void clock_state_note_entry(struct tsdb *db, uint64_t index, struct bytes entry)
{
    if (tsdb_cluster_version(db) < CLUSTER_VERSION_2) {
        return;
    }
    struct clock_change change = {0};
    bool changes =
        tsdb_cluster_version(db) >= CLUSTER_VERSION_5 && clock_change_of_entry(entry, &change);
    uint64_t time_us = commit_time_of_entry(entry);
    if (time_us > tsdb_commit_time_us(db) || (change.accepts && time_us != 0)) {
        atomic_store_explicit(&db->commit_time_us, time_us, memory_order_relaxed);
    }
    if (changes) {
        atomic_store(&db->clock_ahead_ms, change.ahead_ms);
        atomic_store(&db->clock_index, index);
        sections_update(db);
    }
}

/* --- ACCEPT_CLOCK --- */

bool clock_state_is_cutoff_ahead(const struct table *t, uint64_t now_ms)
{
    return t->time_floor > INT64_MIN && !t->internal && table_time_unit_ns(t) != 0 &&
           table_time_ms(t, t->time_floor) > (int64_t)now_ms + CLOCK_SKEW_MS_MAX;
}

struct clearing {
    struct tombstones **tombstones;
    uint64_t index;
    uint64_t now_ms;
};

/* Resets a retention cutoff that lies in the future, and returns the new one. As when a retention
 * is extended, a tombstone keeps the expired rows hidden. */
static int64_t clear_cutoff(const void *clearing, const struct table *t)
{
    const struct clearing *c = clearing;
    if (!clock_state_is_cutoff_ahead(t, c->now_ms)) {
        return t->time_floor;
    }
    if (series_set_total(t->series) > 0) {
        struct tombstones *after = NULL;
        struct err e;
        if (tombstones_add_expired(*c->tombstones, t, c->index, &after, &e) != ERR_OK) {
            return t->time_floor;
        }
        tombstones_unref(*c->tombstones);
        *c->tombstones = after;
    }
    return INT64_MIN;
}

static bool is_valid(struct bytes body)
{
    struct cursor in = cursor_of(body);
    struct empty_range range;
    while (clock_change_next_range(&in, &range)) {
    }
    return !in.bad;
}

enum err_code clock_state_accept(struct tsdb *db, struct bytes body, uint64_t index, struct err *e)
{
    uint64_t now_ms = tsdb_commit_time_us(db) / 1000;
    if (!is_valid(body) || now_ms == 0) {
        return err_set(e, ERR_INVALID, "the request to accept the clock is malformed");
    }
    struct version v = versions_copy(&db->versions);
    struct catalog *before = v.catalog;
    v.catalog =
        catalog_with_floors(before, clear_cutoff, &(struct clearing){&v.tombstones, index, now_ms});
    catalog_unref(before);
    rollup_rewind(db, &v, body, index);
    versions_put(&db->versions, v);
    archive_state_accept_clock(db);
    last_backup_accept_clock(db);
    sections_update(db);
    return ERR_OK;
}

/* --- the manifest section --- */

void clock_state_encode(const struct tsdb *db, struct buf *out)
{
    struct clock_state s = clock_state_of(db);
    if (s.index != 0) {
        buf_put_varint(out, s.index);
        buf_put_varint(out, s.ahead_ms);
    }
}

void clock_state_decode(struct tsdb *db, struct cursor *in)
{
    atomic_store(&db->clock_index, cursor_varint(in));
    atomic_store(&db->clock_ahead_ms, cursor_varint(in));
}
