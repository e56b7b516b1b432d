/* SPDX-License-Identifier: Apache-2.0 */
/* A hash table with open addressing, in an arena. */
#include "base/hash.h"
#include "promql/values/promql_values.h"

enum { SLOTS_MIN = 16 };

static struct promql_entry **find_slot(const struct promql_map *m, struct bytes key, uint64_t hash)
{
    for (size_t i = hash & (m->slot_count - 1);; i = (i + 1) & (m->slot_count - 1)) {
        const struct promql_entry *entry = m->slots[i];
        sql_charge(SQL_WORK_STEP);
        if (entry == NULL || (entry->hash == hash && bytes_equal(entry->key, key))) {
            return &m->slots[i];
        }
    }
}

static void grow(struct promql_map *m)
{
    m->slot_count = m->slot_count == 0 ? SLOTS_MIN : 2 * m->slot_count;
    m->slots = sql_new(m->arena, m->slot_count, sizeof(void *));
    for (uint32_t i = 0; i < m->entries.count; i++) {
        struct promql_entry *entry = promql_map_at(m, i);
        *find_slot(m, entry->key, entry->hash) = entry;
    }
}

void *promql_map_get(const struct promql_map *m, struct bytes key)
{
    const struct promql_entry *entry = m->slot_count > 0 ? *find_slot(m, key, hash64(key)) : NULL;
    return entry != NULL ? entry->value : NULL;
}

struct promql_entry *promql_map_put(struct promql_map *m, struct bytes key)
{
    if (m->entries.count >= m->slot_count / 2) {
        grow(m);
    }
    uint64_t hash = hash64(key);
    struct promql_entry **slot = find_slot(m, key, hash);
    if (*slot == NULL) {
        struct promql_entry *entry = sql_take(m->arena, sizeof *entry);
        *entry = (struct promql_entry){promql_copy(m->arena, key), hash, NULL};
        sql_list_add(m->arena, &m->entries, entry);
        *slot = entry;
    }
    return *slot;
}
