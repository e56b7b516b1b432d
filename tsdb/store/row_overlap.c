/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the rows of one request that share a series and a time, and compares their values. */
#include "tsdb/store/row_overlap.h"

#include "base/check.h"
#include "base/mem.h"
#include "proto/command.h"
#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/store/memtable.h"
#include "tsdb/store/write_batch.h"

/* The hash tables here give up after this many probes, so that no input makes them slow. */
enum { PROBES_MAX = 64 };

static size_t slot_count_for(size_t count)
{
    size_t slot_count = 16;
    while (slot_count < 4 * count) {
        slot_count *= 2;
    }
    return slot_count;
}

/* --- the quick test --- */

/* Adds a hash to a table whose slots hold high halves of hashes, or 0 if they are free. False: the
 * table may already have that hash. */
static inline bool add_hash(uint32_t *slots, size_t mask, uint64_t hash)
{
    uint32_t mark = (uint32_t)(hash >> 32) | 1;
    size_t at = hash & mask;
    for (size_t probes = 0; slots[at] != 0; at = (at + 1) & mask) {
        if (slots[at] == mark || ++probes == PROBES_MAX) {
            return false;
        }
    }
    slots[at] = mark;
    return true;
}

static bool may_name_series_twice(const struct write_batch *w)
{
    size_t mask = slot_count_for(w->series_count) - 1;
    uint32_t *slots = mem_array(mask + 1, sizeof *slots);
    bool may = false;
    for (size_t i = 0; i < w->series_count && !may; i++) {
        may = !add_hash(slots, mask, w->series[i].hash);
    }
    mem_free(slots);
    return may;
}

static inline uint64_t hash_row(const struct write_batch *w, size_t row)
{
    const uint64_t odd = UINT64_C(0x9e3779b97f4a7c15);
    uint64_t hash = (write_batch_series(w, row)->hash ^ (uint64_t)write_batch_time(w, row)) * odd;
    hash = (hash ^ (hash >> 32)) * odd;
    return hash ^ (hash >> 32);
}

bool row_overlap_is_possible(const struct write_batch *const *batches, size_t count)
{
    size_t row_count = 0;
    for (size_t i = 0; i < count; i++) {
        row_count += batches[i]->row_count;
    }
    size_t mask = slot_count_for(row_count) - 1;
    uint32_t *slots = mem_array(mask + 1, sizeof *slots);
    bool is_possible = false;
    for (size_t i = 0; i < count; i++) {
        for (size_t row = 0; row < batches[i]->row_count && !is_possible; row++) {
            is_possible = !add_hash(slots, mask, hash_row(batches[i], row));
        }
    }
    mem_free(slots);
    return is_possible;
}

static bool has_rising_times(const struct write_batch *w)
{
    /* The last time of each series, offset so that 0 is INT64_MIN. */
    uint64_t *lasts = mem_array(w->series_count, sizeof *lasts);
    const uint32_t *places = w->series_of_row;
    const uint8_t *times = w->columns[0].values.data;
    bool rises = true;
    for (size_t row = 0, count = w->row_count; row < count; row++) {
        uint64_t *last = &lasts[places == NULL ? 0 : places[row]];
        uint64_t time = bytes_get_u64(times + (row * 8)) ^ (UINT64_C(1) << 63);
        rises &= time > *last;
        *last = time;
    }
    mem_free(lasts);
    return rises;
}

/* --- comparing rows --- */

struct seen_row {
    const struct write_batch *batch;
    uint32_t row;
    uint32_t earlier; /* number of the previous row with the same series and time; 0: none */
};

struct seen_rows {
    struct seen_row *items; /* indexed by row number, from 1 */
    uint32_t count;
    uint32_t *slots; /* the numbers of the rows that the table would keep; 0: free */
    size_t mask;
    enum dedup_rule rule;
};

static struct bytes value_at(const struct write_column *c, size_t row)
{
    size_t size = c->type == VALUE_BOOL ? 1 : 8;
    return value_is_long(c->type) ? c->strings[row] : bytes_of(c->values.data + (row * size), size);
}

/* Finds the batch column for table position 'place', trying 'hint' first. Returns NULL if the row
 * is null there. */
static const struct write_column *find_value(const struct seen_row *r, size_t place, size_t hint)
{
    const struct write_batch *w = r->batch;
    for (size_t i = 0; i < w->column_count; i++) {
        const struct write_column *c = &w->columns[(hint + i) % w->column_count];
        if (c->place == place) {
            return write_column_is_null(c, r->row) ? NULL : c;
        }
    }
    return NULL;
}

/* Whether 'a' has a value that 'b' lacks. In a merge, 'b' includes the rows before it, and only a
 * different value counts. */
static bool has_other_value(const struct seen_rows *all, const struct seen_row *a,
                            const struct seen_row *b)
{
    bool merges = all->rule == DEDUP_MERGE;
    for (size_t i = 1; i < a->batch->column_count; i++) {
        const struct write_column *own = &a->batch->columns[i];
        if (write_column_is_null(own, a->row)) {
            continue;
        }
        const struct seen_row *holder = b;
        const struct write_column *other = find_value(holder, own->place, i);
        while (merges && other == NULL && holder->earlier != 0) {
            holder = &all->items[holder->earlier];
            other = find_value(holder, own->place, i);
        }
        if (other == NULL ? !merges
                          : !bytes_equal(value_at(own, a->row), value_at(other, holder->row))) {
            return true;
        }
    }
    return false;
}

/* The slot of the row's series and time, or a free one. NULL: the search has given up. */
static uint32_t *find_slot(const struct seen_rows *all, const struct write_batch *w, size_t row)
{
    const struct write_series *series = write_batch_series(w, row);
    int64_t time = write_batch_time(w, row);
    uint64_t hash = hash_row(w, row);
    for (size_t i = 0; i < PROBES_MAX; i++) {
        uint32_t *slot = &all->slots[(hash + i) & all->mask];
        const struct seen_row *r = &all->items[*slot];
        if (*slot == 0 || (write_batch_time(r->batch, r->row) == time &&
                           bytes_equal(write_batch_series(r->batch, r->row)->key, series->key))) {
            return slot;
        }
    }
    return NULL;
}

/* Records a row. Returns true if it collides with an earlier row and a value is lost. */
static bool add_row(struct seen_rows *all, const struct write_batch *w, size_t row)
{
    uint32_t *slot = find_slot(all, w, row);
    if (slot == NULL) {
        return false;
    }
    struct seen_row *added = &all->items[++all->count];
    *added = (struct seen_row){w, (uint32_t)row, *slot};
    if (*slot == 0 || all->rule != DEDUP_DISCARD) {
        *slot = all->count;
    }
    const struct seen_row *earlier = &all->items[added->earlier];
    return added->earlier != 0 &&
           (all->rule == DEDUP_OVERRIDE ? has_other_value(all, earlier, added)
                                        : has_other_value(all, added, earlier));
}

static uint64_t compare_rows(const struct write_batch *batches, size_t count, enum dedup_rule dedup,
                             int64_t floor)
{
    size_t row_count = 0;
    for (size_t i = 0; i < count; i++) {
        CHECK(batches[i].table->id == batches[0].table->id);
        row_count += batches[i].row_count;
    }
    CHECK(row_count < UINT32_MAX);
    struct seen_rows all = {.items = mem_array(row_count + 1, sizeof *all.items),
                            .mask = slot_count_for(row_count) - 1,
                            .rule = memtable_rule_for(batches[0].table, dedup)};
    all.slots = mem_array(all.mask + 1, sizeof *all.slots);
    uint64_t lost = 0;
    for (const struct write_batch *w = batches; w < batches + count; w++) {
        for (size_t row = 0; row < w->row_count; row++) {
            lost += write_batch_time(w, row) >= floor && add_row(&all, w, row) ? 1 : 0;
        }
    }
    mem_free(all.items);
    mem_free(all.slots);
    return lost;
}

uint64_t row_overlap_count(const struct write_batch *w, enum dedup_rule dedup, int64_t floor)
{
    if (w->row_count < 2 || !table_traits(w->table)->replaces_duplicates ||
        (has_rising_times(w) && !may_name_series_twice(w))) {
        return 0;
    }
    return compare_rows(w, 1, dedup, floor);
}

/* --- several writes --- */

int64_t row_overlap_floor(const struct catalog *c, const struct table *t, uint64_t now_ms)
{
    int64_t floor = now_ms > 0 ? table_floor_at(t, now_ms) : t->time_floor;
    for (size_t i = 0; floor > t->time_floor && i < catalog_list_count(c, CATALOG_ROLLUPS); i++) {
        const struct table *view = catalog_list_at(c, CATALOG_ROLLUPS, i);
        if (view->declared.rollup.source_id == t->id) {
            return t->time_floor; /* the view still counts rows beyond the retention */
        }
    }
    return floor;
}

void row_overlap_offer(struct overlap_writes *writes, struct bytes request)
{
    const struct command command = {.kind = COMMAND_WRITE, .body = request};
    if (table_traits(writes->table)->replaces_duplicates &&
        bytes_equal(command_object(&command).table, bytes_str(writes->table->name))) {
        writes->requests =
            mem_grow(writes->requests, &writes->capacity, writes->count + 1, sizeof request);
        writes->requests[writes->count++] = request;
    }
}

static uint64_t count_between(const struct overlap_writes *writes, const struct catalog *c,
                              struct overlap_rule rule)
{
    int64_t floor = row_overlap_floor(c, writes->table, rule.now_ms);
    struct write_batch reader = {0};
    struct write_batch *batches = mem_array(writes->count, sizeof *batches);
    const struct write_batch **all =
        (const struct write_batch **)mem_array(writes->count, sizeof *all);
    size_t count = 0;
    for (size_t i = 0; i < writes->count; i++) {
        if (write_batch_read_next(&reader, c, writes->requests[i], NULL) == ERR_OK) {
            batches[count] = reader;
            all[count] = &batches[count];
            count++;
        }
    }
    uint64_t total =
        row_overlap_is_possible(all, count) ? compare_rows(batches, count, rule.dedup, floor) : 0;
    uint64_t within = 0;
    for (size_t i = 0; total > 0 && i < count; i++) {
        within += row_overlap_count(&batches[i], rule.dedup, floor);
    }
    mem_free((void *)all);
    mem_free(batches);
    write_batch_deinit(&reader);
    return total > within ? total - within : 0;
}

uint64_t row_overlap_finish(struct overlap_writes *writes, const struct catalog *c,
                            struct overlap_rule rule)
{
    uint64_t count = writes->count > 1 ? count_between(writes, c, rule) : 0;
    mem_free(writes->requests);
    *writes = (struct overlap_writes){0};
    return count;
}
