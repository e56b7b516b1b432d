/* SPDX-License-Identifier: Apache-2.0 */
/* Gives a state very many cold parts at once, for tests and measurements of its size and speed.
 * The parts have no objects. */
#ifndef TIDEMARK_TSDB_TEST_MANY_COLD_PARTS_H
#define TIDEMARK_TSDB_TEST_MANY_COLD_PARTS_H

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/state/db.h"
#include "tsdb/tier/tier_load.h"

enum { MANY_PART_SPAN = 1000, MANY_PART_ROWS = 1000000 };

static inline struct part *make_unstored_part(const struct tsdb *db, unsigned vgroup, uint64_t n)
{
    const struct catalog *catalog = db->versions.current->catalog;
    struct extents extents = {0};
    for (size_t i = 0; i < catalog_table_count(catalog); i++) {
        extents_add(&extents, &(struct extent){.table_id = catalog_table(catalog, i)->id,
                                               .time_first = (int64_t)n * MANY_PART_SPAN,
                                               .time_last = (int64_t)(n + 1) * MANY_PART_SPAN - 1,
                                               .row_count = MANY_PART_ROWS,
                                               .size = (1 << 30) / catalog_table_count(catalog)});
    }
    const uint64_t name[] = {vgroup, n};
    const struct hash128 hash = hash128(bytes_of(name, sizeof name));
    const struct cold_entry entry = {
        .info = {hash, (1 << 30) + (1 << 20), extents.count * MANY_PART_ROWS, n, n, n, vgroup},
        .location = {{1, hash, hash.low * 3}, COLD_OBJECT_SIZE, 4096, {hash.high, hash.low}}};
    struct part *p = tier_load_cold_part(db, &entry, &extents);
    extents_deinit(&extents);
    return p;
}

/* For a state at cluster version 3 that has tables but no parts. Each hash VGroup gets the parts 1 to
 * 'count'. Part n has rows of all tables, at the times from n * MANY_PART_SPAN on. The applied index
 * rises by 'count', and the next checkpoint stores the parts. */
static inline void add_many_cold_parts(struct tsdb *db, size_t count)
{
    struct version v = versions_copy(&db->versions);
    CHECK(part_set_count(v.parts) == 0);
    CHECK(v.tier == NULL);
    tsdb_apply_barrier(db, tsdb_applied_index(db) + count, tsdb_applied_term(db));
    struct part_set *set = part_set_new();
    struct part **parts = mem_array(count, sizeof(struct part *));
    v.tier = tier_state_copy(NULL);
    for (unsigned i = 0; i < HASH_VGROUP_COUNT; i++) {
        for (size_t n = 1; n <= count; n++) {
            parts[count - n] = make_unstored_part(db, i, n);
            tier_state_add(v.tier, &(struct tier_part){.part = parts[count - n], .index = n});
        }
        part_set_fill(set, i, parts, count);
    }
    mem_free(parts);
    part_set_fill(set, PART_GROUP_SERIES, v.parts->items[PART_GROUP_SERIES],
                  v.parts->counts[PART_GROUP_SERIES]);
    part_set_unref(v.parts);
    v.parts = set;
    versions_put(&db->versions, v);
}

#endif
