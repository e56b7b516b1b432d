/* SPDX-License-Identifier: Apache-2.0 */
/* A hash table with open addressing, in an arena. */
#include "base/hash.h"
#include "promql/values/promql_values.h"

enum { SLOTS_MIN = 16 };

/* The hash is in the slot, so that neither a collision nor growth reads an entry. */
struct promql_slot {
    uint32_t hash;
    uint32_t number; /* the index of the entry plus one; 0: the slot is free */
};

static struct promql_slot *find_slot(const struct promql_map *m, struct bytes key, uint32_t hash)
{
    for (size_t i = hash & (m->slot_count - 1);; i = (i + 1) & (m->slot_count - 1)) {
        struct promql_slot *slot = &m->slots[i];
        sql_charge(SQL_WORK_STEP);
        if (slot->number == 0 ||
            (slot->hash == hash && bytes_equal(promql_map_at(m, slot->number - 1)->key, key))) {
            return slot;
        }
    }
}

static void grow(struct promql_map *m)
{
    size_t count = m->slot_count == 0 ? SLOTS_MIN : 2 * m->slot_count;
    struct promql_slot *slots = sql_new(m->arena, count, sizeof *slots);
    for (size_t i = 0; i < m->slot_count; i++) {
        if (m->slots[i].number == 0) {
            continue;
        }
        size_t at = m->slots[i].hash & (count - 1);
        while (slots[at].number != 0) {
            sql_charge(SQL_WORK_STEP);
            at = (at + 1) & (count - 1);
        }
        slots[at] = m->slots[i];
    }
    m->slots = slots;
    m->slot_count = count;
}

void *promql_map_get(const struct promql_map *m, struct bytes key)
{
    uint32_t number = m->slot_count > 0 ? find_slot(m, key, (uint32_t)hash64(key))->number : 0;
    return number > 0 ? promql_map_at(m, number - 1)->value : NULL;
}

struct promql_entry *promql_map_put(struct promql_map *m, struct bytes key)
{
    if (m->entries.count >= m->slot_count / 2) {
        grow(m);
    }
    uint32_t hash = (uint32_t)hash64(key);
    struct promql_slot *slot = find_slot(m, key, hash);
    if (slot->number == 0) {
        struct promql_entry *entry = sql_take(m->arena, sizeof *entry);
        *entry = (struct promql_entry){promql_copy(m->arena, key), NULL};
        sql_list_add(m->arena, &m->entries, entry);
        *slot = (struct promql_slot){hash, m->entries.count};
    }
    return promql_map_at(m, slot->number - 1);
}
