/* SPDX-License-Identifier: Apache-2.0 */
/* A hash table with linear probing. */
#include "sql/restore/row_bag.h"

enum { SLOTS_MIN = 4, SLOTS_KEPT_MAX = 16 };

struct row_bag_slot {
    struct hash128 row;
    uint64_t count; /* 0: the slot is free */
    uint64_t taken_count;
};

void row_bag_deinit(struct row_bag *b)
{
    sql_free(b->context, b->slots);
    *b = (struct row_bag){.context = b->context};
}

void row_bag_clear(struct row_bag *b)
{
    if (b->slot_count > SLOTS_KEPT_MAX) {
        row_bag_deinit(b);
    } else if (b->used_count > 0) {
        memset(b->slots, 0, b->slot_count * sizeof *b->slots);
        b->used_count = 0;
        b->left_count = 0;
    }
}

static struct row_bag_slot *find(const struct row_bag *b, struct hash128 row)
{
    size_t at = row.low & (b->slot_count - 1);
    while (b->slots[at].count > 0 && !hash128_equal(b->slots[at].row, row)) {
        at = (at + 1) & (b->slot_count - 1);
    }
    return &b->slots[at];
}

static bool grow(struct row_bag *b)
{
    struct row_bag larger = *b;
    larger.slot_count = b->slot_count > 0 ? 2 * b->slot_count : SLOTS_MIN;
    larger.slots = sql_try_resize(b->context, NULL, larger.slot_count * sizeof *b->slots);
    if (larger.slots == NULL) {
        return false;
    }
    memset(larger.slots, 0, larger.slot_count * sizeof *b->slots);
    for (size_t i = 0; i < b->slot_count; i++) {
        if (b->slots[i].count > 0) {
            *find(&larger, b->slots[i].row) = b->slots[i];
        }
    }
    sql_free(b->context, b->slots);
    *b = larger;
    return true;
}

bool row_bag_add(struct row_bag *b, struct hash128 row)
{
    if (4 * b->used_count >= 3 * b->slot_count && !grow(b)) {
        return false;
    }
    struct row_bag_slot *slot = find(b, row);
    slot->row = row;
    b->used_count += slot->count++ == 0 ? 1 : 0;
    b->left_count++;
    return true;
}

bool row_bag_take(struct row_bag *b, struct hash128 row)
{
    struct row_bag_slot *slot = b->left_count > 0 ? find(b, row) : NULL;
    if (slot == NULL || slot->taken_count == slot->count) {
        return false;
    }
    slot->taken_count++;
    b->left_count--;
    return true;
}
