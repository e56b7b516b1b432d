/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes and searches the index of ended twins. twin_index.h describes the format. */
#include "tsdb/catalog/twin_index.h"
#include "base/check.h"
#include "tsdb/core/difference.h"

#include <stdlib.h>

enum { GROUP_ENTRIES = 32 };

uint64_t twin_source_id(struct bytes key)
{
    CHECK(key.size > sizeof(uint64_t));
    return bytes_get_u64(key.data + key.size - sizeof(uint64_t));
}

static int compare_sources(const void *a, const void *b)
{
    uint64_t x = ((const struct twin_entry *)a)->source_id;
    uint64_t y = ((const struct twin_entry *)b)->source_id;
    return x < y ? -1 : x > y;
}

void twin_index_encode(struct twin_entry *entries, size_t count, struct buf *out)
{
    CHECK(count > 0);
    struct buf group = {0};
    qsort(entries, count, sizeof *entries, compare_sources);
    for (size_t first = 0; first < count; first += GROUP_ENTRIES) {
        struct twin_entry before = {0};
        buf_reset(&group);
        for (size_t i = first; i < count && i < first + GROUP_ENTRIES; i++) {
            difference_put(&group, before.source_id, entries[i].source_id);
            difference_put(&group, before.id, entries[i].id);
            difference_put(&group, before.index_created, entries[i].index_created);
            before = entries[i];
        }
        buf_put_blob(out, buf_bytes(&group));
    }
    buf_deinit(&group);
}

static void read_entry(struct cursor *group, struct twin_entry *entry)
{
    entry->source_id = difference_read(group, entry->source_id);
    entry->id = difference_read(group, entry->id);
    entry->index_created = difference_read(group, entry->index_created);
}

static bool add_group(struct twin_index *x, struct cursor group)
{
    struct twin_entry entry = {0};
    do {
        read_entry(&group, &entry);
        if (group.bad || entry.source_id <= x->source_last || entry.source_id > INT64_MAX) {
            return false;
        }
        if (x->firsts.count < x->offsets.count) {
            id_list_add(&x->firsts, entry.source_id);
        }
        x->source_last = entry.source_id;
        x->count++;
    } while (group.size > 0);
    return true;
}

bool twin_index_init(struct twin_index *x, struct bytes encoded)
{
    bool ok = true;
    *x = (struct twin_index){.encoded = encoded};
    for (struct cursor in = cursor_of(encoded); ok && in.size > 0;) {
        id_list_add(&x->offsets, encoded.size - in.size);
        ok = add_group(x, cursor_of(cursor_blob(&in)));
    }
    return ok;
}

void twin_index_deinit(struct twin_index *x)
{
    id_list_deinit(&x->firsts);
    id_list_deinit(&x->offsets);
}

bool twin_index_find(const struct twin_index *x, uint64_t source_id, struct twin_entry *out)
{
    if (x->count == 0 || source_id > x->source_last || source_id < x->firsts.items[0]) {
        return false;
    }
    struct cursor in = cursor_of(x->encoded);
    (void)cursor_take(&in, x->offsets.items[id_list_position(&x->firsts, source_id + 1) - 1]);
    struct cursor group = cursor_of(cursor_blob(&in));
    *out = (struct twin_entry){0};
    while (group.size > 0 && out->source_id < source_id) {
        read_entry(&group, out);
    }
    return out->source_id == source_id;
}
