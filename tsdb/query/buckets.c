/* SPDX-License-Identifier: Apache-2.0 */
/* The table of (group, time bucket) aggregate states. While buckets arrive in order, it is a sorted
 * array with binary search. The first out-of-order bucket adds a hash index. */
#include "tsdb/query/buckets.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"

enum { SLOTS_MIN = 64 };

void buckets_init(struct buckets *b, const struct aggregate *aggregates, size_t aggregate_count,
                  const struct bucket_scale *scale)
{
    CHECK(aggregate_count > 0);
    CHECK(scale->width >= 0);
    *b = (struct buckets){.aggregates = aggregates,
                          .aggregate_count = aggregate_count,
                          .size_max = LIMIT_BUCKETS_SIZE_MAX,
                          .scale = *scale};
}

size_t buckets_item_size(size_t aggregate_count)
{
    return sizeof(struct bucket) + aggregate_count * sizeof(struct aggregate_state);
}

size_t buckets_size(const struct buckets *b)
{
    return b->capacity * sizeof *b->items + b->states_capacity * sizeof *b->states +
           b->slot_count * sizeof *b->slots + b->strings_size;
}

void buckets_deinit(struct buckets *b)
{
    buckets_clear(b);
    mem_free(b->strings);
    mem_free(b->items);
    mem_free(b->states);
    mem_free(b->slots);
    *b = (struct buckets){0};
}

void buckets_clear(struct buckets *b)
{
    while (b->string_count > 0) {
        buf_deinit(&b->strings[--b->string_count]);
    }
    b->strings_size = 0;
    b->count = 0;
    b->recent = 0;
    b->hashed = false;
}

/* Returns v modulo width in [0, width), also for negative v. */
static int64_t remainder_of(int64_t v, int64_t width)
{
    int64_t rest = v % width;
    return rest < 0 ? rest + width : rest;
}

void bucket_range(const struct bucket_scale *scale, int64_t time, int64_t *first, int64_t *last)
{
    int64_t width = scale->width;
    if (width == 0) {
        *first = INT64_MIN;
        *last = INT64_MAX;
        return;
    }
    int64_t offset = remainder_of(time, width) - remainder_of(scale->origin, width);
    offset += offset < 0 ? width : 0;
    int64_t rest = width - 1 - offset;
    *first = time < INT64_MIN + offset ? INT64_MIN : time - offset;
    *last = time > INT64_MAX - rest ? INT64_MAX : time + rest;
}

/* --- finding a bucket --- */

static int compare_times(int64_t a, int64_t b)
{
    return a < b ? -1 : a > b;
}

static int by_group(const void *a, const void *b)
{
    const struct bucket *x = a;
    const struct bucket *y = b;
    if (x->group != y->group) {
        return x->group < y->group ? -1 : 1;
    }
    return compare_times(x->start, y->start);
}

static size_t slot_of(const struct buckets *b, const struct bucket *wanted)
{
    const uint64_t odd = UINT64_C(0x9e3779b97f4a7c15);
    uint64_t hash = ((uint64_t)wanted->start ^ ((uint64_t)wanted->group * odd)) * odd;
    return (size_t)(hash >> 32) & (b->slot_count - 1);
}

/* Returns the hash slot of the bucket, or the free slot for inserting it. */
static uint32_t *find_slot(const struct buckets *b, const struct bucket *wanted)
{
    for (size_t i = slot_of(b, wanted);; i = (i + 1) & (b->slot_count - 1)) {
        uint32_t position = b->slots[i];
        if (position == 0 || by_group(&b->items[position - 1], wanted) == 0) {
            return &b->slots[i];
        }
    }
}

/* Rebuilds the hash table with spare capacity. */
static void fill_slots(struct buckets *b)
{
    mem_free(b->slots);
    b->slot_count = SLOTS_MIN;
    while (b->count >= b->slot_count / 2) {
        b->slot_count *= 2;
    }
    b->slots = mem_array(b->slot_count, sizeof *b->slots);
    for (size_t i = 0; i < b->count; i++) {
        *find_slot(b, &b->items[i]) = (uint32_t)i + 1;
    }
    b->hashed = true;
}

static enum err_code add_bucket(struct buckets *b, size_t group, int64_t start, struct err *e)
{
    if (b->count >= b->size_max / buckets_item_size(b->aggregate_count)) {
        return err_set(e, ERR_FULL,
                       "the aggregates of %zu time buckets and groups take more than %zu MiB: "
                       "request a shorter time range, wider buckets or fewer series",
                       b->count, b->size_max / LIMIT_MIB);
    }
    size_t states_at = b->count * b->aggregate_count;
    b->items = mem_grow(b->items, &b->capacity, b->count + 1, sizeof *b->items);
    b->states =
        mem_grow(b->states, &b->states_capacity, states_at + b->aggregate_count, sizeof *b->states);
    memset(b->states + states_at, 0, b->aggregate_count * sizeof *b->states);
    b->items[b->count++] = (struct bucket){.group = group, .start = start, .states_at = states_at};
    return ERR_OK;
}

static bool is_at(const struct buckets *b, size_t i, const struct bucket *wanted)
{
    return i < b->count && by_group(&b->items[i], wanted) == 0;
}

/* Returns the bucket's position, or b->count if it does not exist. Uses binary search while the
 * buckets are still sorted. */
static size_t find_place(struct buckets *b, const struct bucket *wanted)
{
    if (b->hashed) {
        uint32_t position = *find_slot(b, wanted);
        return position == 0 ? b->count : position - 1;
    }
    if (b->count == 0 || by_group(&b->items[b->count - 1], wanted) < 0) {
        return b->count;
    }
    const struct bucket *found = bsearch(wanted, b->items, b->count, sizeof *b->items, by_group);
    return found == NULL ? b->count : (size_t)(found - b->items);
}

/* Adds the newest bucket to the hash table. The table is first built when a bucket arrives out of
 * order. */
static void take_slot(struct buckets *b)
{
    const struct bucket *newest = &b->items[b->count - 1];
    if (b->hashed && b->count <= b->slot_count / 2) {
        *find_slot(b, newest) = (uint32_t)b->count;
    } else if (b->hashed || (b->count > 1 && by_group(newest - 1, newest) > 0)) {
        fill_slots(b);
    }
}

/* Finds or creates a bucket, and sets b->recent to it. Rows arrive in time order, so it is usually
 * the previous bucket or the next one. */
static enum err_code find_bucket(struct buckets *b, size_t group, int64_t start, struct err *e)
{
    struct bucket wanted = {.group = group, .start = start};
    if (is_at(b, b->recent, &wanted)) {
        return ERR_OK;
    }
    if (is_at(b, b->recent + 1, &wanted)) {
        b->recent++;
        return ERR_OK;
    }
    size_t position = find_place(b, &wanted);
    if (position == b->count) {
        enum err_code code = add_bucket(b, group, start, e);
        if (code != ERR_OK) {
            return code;
        }
        take_slot(b);
    }
    b->recent = position;
    return ERR_OK;
}

enum err_code buckets_add_empty(struct buckets *b, size_t group, int64_t time, struct err *e)
{
    int64_t first = 0;
    int64_t last = 0;
    bucket_range(&b->scale, time, &first, &last);
    return find_bucket(b, group, first, e);
}

enum err_code buckets_find_states(struct buckets *b, size_t group, int64_t start,
                                  struct aggregate_state **out, struct err *e)
{
    enum err_code code = find_bucket(b, group, start, e);
    if (code == ERR_OK) {
        *out = b->states + b->items[b->recent].states_at;
    }
    return code;
}

enum err_code buckets_fill(struct buckets *b, size_t first, int64_t from, int64_t until,
                           struct err *e)
{
    size_t count = b->count;
    if (first == count) {
        return ERR_OK;
    }
    int64_t least = b->items[first].start;
    int64_t greatest = least;
    for (size_t i = first; i < count; i++) {
        least = b->items[i].start < least ? b->items[i].start : least;
        greatest = b->items[i].start > greatest ? b->items[i].start : greatest;
    }
    int64_t time = from > INT64_MIN ? from : least;
    int64_t end = until < INT64_MAX ? until : greatest;
    for (;;) {
        int64_t start = 0;
        int64_t last = 0;
        bucket_range(&b->scale, time, &start, &last);
        enum err_code code = find_bucket(b, b->items[first].group, start, e);
        if (code != ERR_OK) {
            return code;
        }
        if (last >= end) {
            return ERR_OK;
        }
        time = last + 1;
    }
}

/* --- states that hold a string --- */

struct bytes buckets_string(const struct buckets *b, const struct aggregate_state *s)
{
    return s->count > 0 ? buf_bytes(&b->strings[s->end.word]) : (struct bytes){0};
}

enum err_code buckets_merge_string(struct buckets *b, size_t aggregate,
                                   const struct aggregate_state *other, struct bytes value,
                                   struct err *e)
{
    const struct aggregate *a = &b->aggregates[aggregate];
    struct aggregate_state *s = &b->states[b->items[b->recent].states_at + aggregate];
    bool is_tie = a->ties_by_value && s->count > 0 && s->end.time == other->end.time;
    if (other->count == 0 ||
        (aggregate_is_end(a) && !(is_tie ? bytes_compare(value, buckets_string(b, s)) > 0
                                         : aggregate_takes_end(a, s, other->end)))) {
        return ERR_OK;
    }
    size_t position = s->count > 0 ? s->end.word : b->string_count;
    if (s->count == 0) {
        b->strings = mem_grow(b->strings, &b->string_capacity, position + 1, sizeof *b->strings);
        b->strings[b->string_count++] = (struct buf){0};
    }
    struct buf *kept = &b->strings[position];
    b->strings_size -= kept->capacity;
    if (aggregate_is_end(a)) {
        *s = *other;
        buf_reset(kept);
        buf_put_bytes(kept, value);
    } else {
        s->count += other->count;
        aggregate_merge_numeric(a, kept, value);
    }
    s->end.word = position;
    b->strings_size += kept->capacity;
    return b->strings_size <= b->size_max
               ? ERR_OK
               : err_set(
                     e, ERR_FULL,
                     "the strings and long numerics of the time buckets take more than %zu MiB: "
                     "request a shorter time range, wider buckets or fewer series",
                     b->size_max / LIMIT_MIB);
}

static enum err_code add_numerics(struct buckets *b, size_t aggregate, const struct rows *rows,
                                  size_t from, size_t to, struct err *e)
{
    const struct rows_column *c = &rows->columns[b->aggregates[aggregate].column];
    const struct aggregate_state one = {.count = 1};
    enum err_code code = ERR_OK;
    for (size_t row = from; row < to && code == ERR_OK; row++) {
        if (!c->any_null || c->nulls[row] == 0) {
            code = buckets_merge_string(b, aggregate, &one, rows_string(rows, c->words[row]), e);
        }
    }
    return code;
}

/* Offers each row that has the first or last time, since a hypertable may have several. */
static enum err_code add_strings(struct buckets *b, size_t aggregate, const struct rows *rows,
                                 size_t from, size_t to, struct err *e)
{
    const struct aggregate *a = &b->aggregates[aggregate];
    if (!aggregate_is_end(a)) {
        return add_numerics(b, aggregate, rows, from, to, e);
    }
    struct aggregate_state end = {0};
    aggregate_add(a, &end, rows, from, to);
    enum err_code code = ERR_OK;
    for (size_t row = end.count > 0 ? rows_find(rows, from, end.end.time) : to;
         row < to && rows->times[row] == end.end.time && code == ERR_OK; row++) {
        struct aggregate_state s = {0};
        aggregate_add(a, &s, rows, row, row + 1);
        code = buckets_merge_string(b, aggregate, &s, rows_string(rows, s.end.word), e);
    }
    return code;
}

/* --- rows --- */

/* Returns the first row after time 'last'. Uses galloping search, because most buckets hold few
 * rows but some hold very many. */
static size_t find_end(const struct rows *rows, size_t from, int64_t last)
{
    size_t step = 1;
    size_t at = from;
    while (rows->count - at > step && rows->times[at + step] <= last) {
        at += step;
        step *= 2;
    }
    for (; step > 0; step /= 2) {
        if (rows->count - at > step && rows->times[at + step] <= last) {
            at += step;
        }
    }
    return at + 1;
}

enum err_code buckets_add(struct buckets *b, size_t group, const struct rows *rows, struct err *e)
{
    for (size_t from = 0; from < rows->count;) {
        int64_t start = 0;
        int64_t last = 0;
        bucket_range(&b->scale, rows->times[from], &start, &last);
        size_t to = find_end(rows, from, last);
        enum err_code code = find_bucket(b, group, start, e);
        if (code != ERR_OK) {
            return code;
        }
        struct aggregate_state *states = b->states + b->items[b->recent].states_at;
        for (size_t i = 0; i < b->aggregate_count; i++) {
            if (!aggregate_has_string(&b->aggregates[i])) {
                aggregate_add(&b->aggregates[i], &states[i], rows, from, to);
            } else if (add_strings(b, i, rows, from, to, e) != ERR_OK) {
                return ERR_FULL;
            }
        }
        from = to;
    }
    return ERR_OK;
}

enum err_code buckets_add_block(struct buckets *b, size_t group, const struct block_header *h,
                                const struct block_column *columns, bool *taken, struct err *e)
{
    const struct aggregate *a = b->aggregates;
    int64_t first = 0;
    int64_t last = 0;
    bucket_range(&b->scale, h->time_first, &first, &last);
    CHECK(h->time_last <= last);
    *taken = true;
    for (size_t i = 0; i < b->aggregate_count && *taken; i++) {
        *taken = !(a[i].ties_by_value && h->has_equal_times) &&
                 aggregate_knows_block(&a[i], block_find_column(h, columns, a[i].column_id));
    }
    if (!*taken) {
        return ERR_OK;
    }
    enum err_code code = find_bucket(b, group, first, e);
    struct aggregate_state *states = b->states + b->items[b->recent].states_at;
    for (size_t i = 0; i < b->aggregate_count && code == ERR_OK; i++) {
        aggregate_add_block(&a[i], &states[i], h, block_find_column(h, columns, a[i].column_id));
    }
    return code;
}

enum err_code buckets_add_count(struct buckets *b, size_t group, int64_t time, uint64_t count,
                                struct err *e)
{
    int64_t first = 0;
    int64_t last = 0;
    bucket_range(&b->scale, time, &first, &last);
    enum err_code code = find_bucket(b, group, first, e);
    for (size_t i = 0; i < b->aggregate_count && code == ERR_OK; i++) {
        CHECK(b->aggregates[i].function == AGGREGATE_COUNT);
        b->states[b->items[b->recent].states_at + i].count += count;
    }
    return code;
}

enum err_code buckets_merge(struct buckets *b, size_t group, const struct buckets *from, size_t *at,
                            struct err *e)
{
    enum err_code code = ERR_OK;
    for (; code == ERR_OK && *at < from->count && from->items[*at].group == group; (*at)++) {
        code = find_bucket(b, group, from->items[*at].start, e);
        const struct aggregate_state *others = buckets_states(from, *at);
        struct aggregate_state *states = b->states + b->items[b->recent].states_at;
        for (size_t i = 0; i < b->aggregate_count && code == ERR_OK; i++) {
            if (aggregate_has_string(&b->aggregates[i])) {
                code = buckets_merge_string(b, i, &others[i], buckets_string(from, &others[i]), e);
            } else {
                aggregate_merge(&b->aggregates[i], &states[i], &others[i]);
            }
        }
    }
    return code;
}

/* --- returning results --- */

static int by_time(const void *a, const void *b)
{
    int order = compare_times(((const struct bucket *)a)->start, ((const struct bucket *)b)->start);
    return order != 0 ? order : by_group(a, b);
}

static int by_time_down(const void *a, const void *b)
{
    int order = compare_times(((const struct bucket *)b)->start, ((const struct bucket *)a)->start);
    return order != 0 ? order : by_group(a, b);
}

void buckets_sort(struct buckets *b, enum scan_order order)
{
    int (*compare)(const void *, const void *) = order == SCAN_BY_SERIES        ? by_group
                                                 : order == SCAN_TIME_ASCENDING ? by_time
                                                                                : by_time_down;
    bool sorted = true;
    for (size_t i = 1; i < b->count && sorted; i++) {
        sorted = compare(&b->items[i - 1], &b->items[i]) < 0;
    }
    if (!sorted) {
        qsort(b->items, b->count, sizeof *b->items, compare);
    }
}

/* Fills aggregate 'a' in the buckets between 'before' and 'after'. Only linear interpolation
 * ('line') reads 'after'. */
static enum err_code bridge(struct buckets *b, size_t a, size_t before, size_t after, bool line,
                            struct err *e)
{
    uint64_t from = 0;
    bool null = false;
    enum err_code code = buckets_result(b, before, a, &from, &null, e);
    uint64_t to = from;
    if (code == ERR_OK && line && !null) {
        code = buckets_result(b, after, a, &to, &null, e);
    }
    for (size_t i = before + 1; i < after && code == ERR_OK && !null; i++) {
        struct aggregate_state *s = &b->states[b->items[i].states_at + a];
        s->filled = aggregate_between(&b->aggregates[a], from, to, i - before, after - before);
        s->is_filled = true;
    }
    return code;
}

static bool has_value(const struct buckets *b, size_t i, size_t aggregate)
{
    const struct aggregate_state *s = &buckets_states(b, i)[aggregate];
    return s->count > 0 || s->is_filled;
}

static enum err_code bridge_aggregate(struct buckets *b, size_t a, bool line, struct err *e)
{
    const struct bucket *items = b->items;
    enum err_code code = ERR_OK;
    for (size_t i = 0, end = 0; i < b->count && code == ERR_OK; i = end) {
        end = i + 1;
        while (end < b->count && items[end].group == items[i].group && !has_value(b, end, a)) {
            end++;
        }
        bool gaps = end > i + 1 && has_value(b, i, a);
        bool closed = end < b->count && items[end].group == items[i].group;
        if (gaps && (closed || !line)) {
            code = bridge(b, a, i, end, line, e);
        }
    }
    return code;
}

enum err_code buckets_bridge(struct buckets *b, enum bucket_fill fill, struct err *e)
{
    enum err_code code = ERR_OK;
    for (size_t a = 0; a < b->aggregate_count && code == ERR_OK; a++) {
        if (b->aggregates[a].function != AGGREGATE_COUNT) {
            code = bridge_aggregate(b, a, fill == BUCKET_FILL_LINEAR, e);
        }
    }
    return code;
}

enum err_code buckets_result(const struct buckets *b, size_t i, size_t aggregate, uint64_t *word,
                             bool *null, struct err *e)
{
    const struct aggregate_state *s = &buckets_states(b, i)[aggregate];
    if (s->is_filled) {
        *word = s->filled;
        *null = false;
        return ERR_OK;
    }
    return aggregate_result(&b->aggregates[aggregate], s, word, null, e);
}

const struct aggregate_state *buckets_states(const struct buckets *b, size_t i)
{
    CHECK(i < b->count);
    return b->states + b->items[i].states_at;
}
