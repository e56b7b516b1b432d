/* SPDX-License-Identifier: Apache-2.0 */
/* An index made of immutable sorted runs, which are merged when they reach similar sizes. */
#include "tsdb/store/key_index.h"

#include <stdatomic.h>
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/pages.h"
#include "tsdb/store/key_file.h"

enum { CODE_BUCKETS = 1024, SHORT_BUCKET_ENTRIES = 32 };

struct key_run {
    atomic_uint references;
    size_t count; /* never 0 */
    struct key_entry entries[];
};

struct key_index {
    atomic_uint references;
    size_t null_count;
    struct key_file *file; /* one reference; may be NULL */
    struct key_run **runs; /* oldest first; one reference each */
    size_t run_count;
    size_t run_capacity;
};

/* --- runs --- */

static size_t run_size(size_t count)
{
    return sizeof(struct key_run) + (count * sizeof(struct key_entry));
}

static struct key_run *new_run(size_t count)
{
    struct key_run *run = mem_alloc(run_size(count));
    pages_prefer_large_for_block(run, run_size(count));
    atomic_init(&run->references, 1);
    run->count = count;
    return run;
}

static void unref_run(struct key_run *run)
{
    if (atomic_fetch_sub_explicit(&run->references, 1, memory_order_acq_rel) == 1) {
        mem_free(run);
    }
}

static struct key_span span_of(const struct key_entry *first, size_t count)
{
    return (struct key_span){first, first + count};
}

static void merge(struct key_span a, struct key_span b, struct key_entry *out)
{
    while (a.first < a.end && b.first < b.end) {
        /* Hashes would make a branch on the order unpredictable. */
        const struct key_entry *heads[] = {a.first, b.first};
        size_t side = a.first->code != b.first->code ? b.first->code < a.first->code
                                                     : b.first->row_id < a.first->row_id;
        *out++ = *heads[side];
        a.first += 1 - side;
        b.first += side;
    }
    struct key_span rest = a.first < a.end ? a : b;
    memcpy(out, rest.first, (size_t)(rest.end - rest.first) * sizeof *out);
}

static struct key_run *drop_repeated(struct key_run *run)
{
    size_t kept = 1;
    for (size_t i = 1; i < run->count; i++) {
        if (key_entry_is_before(run->entries[kept - 1], run->entries[i])) {
            run->entries[kept++] = run->entries[i];
        }
    }
    bool shrinks = kept < run->count;
    run->count = kept;
    return shrinks ? mem_resize(run, run_size(kept)) : run;
}

static bool is_sorted(const struct key_entry *entries, size_t count)
{
    size_t i = 1;
    while (i < count && !key_entry_is_before(entries[i], entries[i - 1])) {
        i++;
    }
    return i >= count;
}

/* Sorts the entries, and overwrites as many of 'spare'. It takes half the time of qsort(). */
static void merge_sort(struct key_entry *entries, struct key_entry *spare, size_t count)
{
    struct key_entry *from = entries;
    struct key_entry *to = spare;
    for (size_t width = is_sorted(entries, count) ? count : 1; width < count; width *= 2) {
        for (size_t at = 0; at < count; at += 2 * width) {
            size_t middle = at + width < count ? at + width : count;
            size_t end = middle + width < count ? middle + width : count;
            merge(span_of(from + at, middle - at), span_of(from + middle, end - middle), to + at);
        }
        struct key_entry *sorted = to;
        to = from;
        from = sorted;
    }
    if (from != entries) {
        memcpy(entries, from, count * sizeof *from);
    }
}

/* Copies the entries into buckets, which divide the range of their codes evenly. Entries of one
 * bucket keep their order. Returns the size of the largest bucket. */
static size_t distribute(const struct key_entry *from, struct key_entry *to, size_t count,
                         size_t ends[CODE_BUCKETS])
{
    int64_t low = INT64_MAX;
    int64_t high = INT64_MIN;
    for (size_t i = 0; i < count; i++) {
        low = from[i].code < low ? from[i].code : low;
        high = from[i].code > high ? from[i].code : high;
    }
    unsigned shift = 0;
    while (((uint64_t)high - (uint64_t)low) >> shift >= CODE_BUCKETS) {
        shift++;
    }
    memset(ends, 0, CODE_BUCKETS * sizeof *ends);
    for (size_t i = 0; i < count; i++) {
        ends[((uint64_t)from[i].code - (uint64_t)low) >> shift]++;
    }
    size_t largest = 0;
    for (size_t i = 0, first = 0; i < CODE_BUCKETS; i++) {
        size_t size = ends[i];
        largest = size > largest ? size : largest;
        ends[i] = first;
        first += size;
    }
    for (size_t i = 0; i < count; i++) {
        to[ends[((uint64_t)from[i].code - (uint64_t)low) >> shift]++] = from[i];
    }
    return largest;
}

/* Like merge_sort(), but takes linear time if the codes are spread evenly. */
static void sort_bucket(struct key_entry *entries, struct key_entry *spare, size_t count)
{
    size_t ends[CODE_BUCKETS];
    if (count <= SHORT_BUCKET_ENTRIES) {
        merge_sort(entries, spare, count);
    } else if (distribute(entries, spare, count, ends) > SHORT_BUCKET_ENTRIES) {
        memcpy(entries, spare, count * sizeof *spare);
        for (size_t i = 0, first = 0; i < CODE_BUCKETS; first = ends[i++]) {
            merge_sort(entries + first, spare, ends[i] - first);
        }
    } else {
        for (size_t i = 0; i < count; i++) {
            size_t at = i;
            for (; at > 0 && key_entry_is_before(spare[i], entries[at - 1]); at--) {
                entries[at] = entries[at - 1];
            }
            entries[at] = spare[i];
        }
    }
}

static struct key_run *sort_into_run(struct key_entry *entries, size_t count)
{
    struct key_run *run = new_run(count);
    if (count < CODE_BUCKETS || is_sorted(entries, count)) {
        memcpy(run->entries, entries, count * sizeof *entries);
        merge_sort(run->entries, entries, count);
    } else {
        size_t ends[CODE_BUCKETS];
        (void)distribute(entries, run->entries, count, ends);
        for (size_t i = 0, first = 0; i < CODE_BUCKETS; first = ends[i++]) {
            sort_bucket(run->entries + first, entries, ends[i] - first);
        }
    }
    VERIFY(is_sorted(run->entries, count));
    return drop_repeated(run);
}

/* Merges two runs, and releases the references to both. */
static struct key_run *merge_runs(struct key_run *a, struct key_run *b)
{
    struct key_run *run = new_run(a->count + b->count);
    merge(span_of(a->entries, a->count), span_of(b->entries, b->count), run->entries);
    unref_run(a);
    unref_run(b);
    return drop_repeated(run);
}

/* --- indexes --- */

static void push_run(struct key_index *x, struct key_run *run)
{
    x->runs = mem_grow(x->runs, &x->run_capacity, x->run_count + 1, sizeof(struct key_run *));
    x->runs[x->run_count++] = run;
}

struct key_index *key_index_new(const struct key_index *older)
{
    struct key_index *x = mem_zalloc(sizeof *x);
    atomic_init(&x->references, 1);
    x->null_count = older != NULL ? older->null_count : 0;
    x->file = older != NULL && older->file != NULL ? key_file_ref(older->file) : NULL;
    for (size_t i = 0; older != NULL && i < older->run_count; i++) {
        (void)atomic_fetch_add_explicit(&older->runs[i]->references, 1, memory_order_relaxed);
        push_run(x, older->runs[i]);
    }
    return x;
}

struct key_index *key_index_of_file(struct key_file *file, size_t null_count)
{
    struct key_index *x = key_index_new(NULL);
    x->file = key_file_ref(file);
    x->null_count = null_count;
    return x;
}

struct key_index *key_index_ref(struct key_index *x)
{
    (void)atomic_fetch_add_explicit(&x->references, 1, memory_order_relaxed);
    return x;
}

void key_index_unref(struct key_index *x)
{
    if (x != NULL && atomic_fetch_sub_explicit(&x->references, 1, memory_order_acq_rel) == 1) {
        for (size_t i = 0; i < x->run_count; i++) {
            unref_run(x->runs[i]);
        }
        key_file_unref(x->file);
        mem_free(x->runs);
        mem_free(x);
    }
}

static bool should_merge(const struct key_run *older, const struct key_run *newer)
{
    return older->count <= 2 * newer->count && older->count + newer->count <= KEY_RUN_ENTRIES_MAX;
}

void key_index_add(struct key_index *x, struct key_entry *entries, size_t count, size_t null_count)
{
    x->null_count += null_count;
    if (count == 0) {
        return;
    }
    struct key_run *run = sort_into_run(entries, count);
    while (x->run_count > 0 && should_merge(x->runs[x->run_count - 1], run)) {
        run = merge_runs(x->runs[--x->run_count], run);
    }
    push_run(x, run);
}

size_t key_index_entry_count(const struct key_index *x)
{
    return key_index_resident_count(x) + (x->file != NULL ? key_file_entry_count(x->file) : 0);
}

struct key_file *key_index_file(const struct key_index *x)
{
    return x->file;
}

size_t key_index_resident_count(const struct key_index *x)
{
    size_t count = 0;
    for (size_t i = 0; i < x->run_count; i++) {
        count += x->runs[i]->count;
    }
    return count;
}

size_t key_index_null_count(const struct key_index *x)
{
    return x->null_count;
}

size_t key_index_run_count(const struct key_index *x)
{
    return x->run_count;
}

/* The first entry with a higher code. */
static const struct key_entry *find_above(struct key_span s, int64_t code)
{
    if (s.first == s.end || s.first->code > code) {
        return s.first;
    }
    if (s.end[-1].code <= code) {
        return s.end;
    }
    while (s.first < s.end) {
        const struct key_entry *middle = s.first + ((s.end - s.first) / 2);
        if (middle->code <= code) {
            s.first = middle + 1;
        } else {
            s.end = middle;
        }
    }
    return s.first;
}

struct key_span key_index_run(const struct key_index *x, size_t run)
{
    CHECK(run < x->run_count);
    return span_of(x->runs[run]->entries, x->runs[run]->count);
}

struct key_span key_span_find(struct key_span s, int64_t low, int64_t high)
{
    if (low > INT64_MIN) {
        s.first = find_above(s, low - 1);
    }
    /* Most keys are unique, so the end is near. */
    bool has_one = s.first < s.end && s.first->code <= high;
    s.end = find_above((struct key_span){s.first + (has_one ? 1 : 0), s.end}, high);
    return s;
}
