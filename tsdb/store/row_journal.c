/* SPDX-License-Identifier: Apache-2.0 */
/* Records the row versions of ordinary tables in a memtable. The versions of a row form a list with
 * skew-binary skip links, so an old version is found in logarithmic time. */
#include "tsdb/store/row_journal.h"

#include "base/check.h"
#include "tsdb/core/stable_array.h"
#include "tsdb/store/key_cache.h"

struct row_journal {
    uint64_t table_id;
    struct row_journal *next; /* next journal of the same memtable */
    struct stable_array versions;
    atomic_size_t count; /* fully written versions */
    struct key_holder keys;
};

struct row_leaf {
    /* For each row id, the journal position of its newest version plus one. */
    _Atomic uint32_t newest[ROW_LEAF_IDS];
};

/* --- journals --- */

void row_journals_deinit(struct row_journals *all)
{
    for (struct row_journal *j = all->first; j != NULL; j = j->next) {
        key_holder_deinit(&j->keys);
        stable_array_deinit(&j->versions);
    }
    index_map_deinit(&all->by_table);
    arena_deinit(&all->arena);
}

static bool is_of_table(const void *item, const void *id)
{
    return ((const struct row_journal *)item)->table_id == *(const uint64_t *)id;
}

struct row_journal *row_journals_find(const struct row_journals *all, uint64_t table_id)
{
    return index_map_find(&all->by_table, table_id, is_of_table, &table_id);
}

uint64_t row_journal_write_size(size_t series_count, size_t row_count)
{
    return ((uint64_t)series_count * (sizeof(struct row_directory) + sizeof(struct row_leaf))) +
           ((uint64_t)row_count * (sizeof(struct row_version) + sizeof(uint32_t)));
}

const struct row_version *row_journal_at(const struct row_journal *j, size_t position)
{
    return stable_array_at(&j->versions, position, sizeof(struct row_version));
}

size_t row_journal_count(const struct row_journal *j, uint64_t index)
{
    size_t high = atomic_load_explicit(&j->count, memory_order_acquire);
    size_t low = high > 0 && row_version_index(row_journal_at(j, high - 1)) <= index ? high : 0;
    while (low < high) {
        size_t middle = low + ((high - low) / 2);
        if (row_version_index(row_journal_at(j, middle)) <= index) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

struct key_holder *row_journal_key_holder(struct row_journal *j)
{
    return &j->keys;
}

static const struct row_version *follow(const struct row_journal *j, uint32_t link)
{
    return link == 0 ? NULL : row_journal_at(j, link - 1);
}

/* Appends a version and returns its link. Two consecutive skips of equal length are combined into
 * one, like the digits of a skew binary number. */
static uint32_t add_version(struct row_journal *j, const struct memory_chunk *c, size_t row,
                            uint32_t older)
{
    CHECK(j->versions.count < UINT32_MAX);
    const struct row_version *before = follow(j, older);
    const struct row_version *skipped = before != NULL ? follow(j, before->skip) : NULL;
    struct row_version *v = stable_array_append(&j->versions, sizeof *v);
    *v = (struct row_version){.chunk = c, .row = (uint32_t)row, .older = older, .skip = older};
    if (skipped != NULL && skipped->level == before->level) {
        v->skip = skipped->skip;
        v->level = before->level + 1;
    }
    return (uint32_t)j->versions.count;
}

static const struct row_version *newest_until(const struct row_journal *j, uint32_t link,
                                              uint64_t index)
{
    const struct row_version *v = follow(j, link);
    while (v != NULL && row_version_index(v) > index) {
        const struct row_version *far = follow(j, v->skip);
        v = far != NULL && row_version_index(far) > index ? far : follow(j, v->older);
    }
    return v;
}

/* --- directories --- */

static void *take(struct row_journals *all, size_t size)
{
    all->size += size;
    return arena_array(&all->arena, 1, size);
}

void row_directory_init(struct row_directory *d, struct row_journals *all, uint64_t table_id,
                        int64_t row_id)
{
    CHECK(row_id >= 0);
    d->first_id = row_id - (row_id % ROW_IDS_PER_SERIES);
    d->journal = row_journals_find(all, table_id);
    if (d->journal == NULL) {
        d->journal = take(all, sizeof *d->journal);
        d->journal->table_id = table_id;
        d->journal->next = all->first;
        all->first = d->journal;
        index_map_put(&all->by_table, table_id, d->journal);
    }
}

void row_directory_add(struct row_directory *d, struct row_journals *all,
                       const struct memory_chunk *c, size_t from, size_t to)
{
    for (size_t row = from; row < to; row++) {
        uint64_t at = (uint64_t)memory_chunk_times(c)[row] - (uint64_t)d->first_id;
        CHECK(at < ROW_IDS_PER_SERIES);
        struct row_leaf *leaf =
            atomic_load_explicit(&d->leaves[at / ROW_LEAF_IDS], memory_order_relaxed);
        if (leaf == NULL) {
            leaf = take(all, sizeof *leaf);
            atomic_store_explicit(&d->leaves[at / ROW_LEAF_IDS], leaf, memory_order_release);
        }
        _Atomic uint32_t *newest = &leaf->newest[at % ROW_LEAF_IDS];
        uint32_t older = atomic_load_explicit(newest, memory_order_relaxed);
        atomic_store_explicit(newest, add_version(d->journal, c, row, older), memory_order_release);
    }
    all->size += (to - from) * sizeof(struct row_version);
    atomic_store_explicit(&d->journal->count, d->journal->versions.count, memory_order_release);
}

const struct row_version *row_directory_next(const struct row_directory *d, int64_t *from,
                                             int64_t until, uint64_t index)
{
    int64_t last = d->first_id + ROW_IDS_PER_SERIES - 1;
    last = until < last ? until : last;
    *from = *from > d->first_id ? *from : d->first_id;
    const struct row_version *v = NULL;
    while (v == NULL && *from <= last) {
        int64_t at = *from - d->first_id;
        const struct row_leaf *leaf =
            atomic_load_explicit(&d->leaves[at / ROW_LEAF_IDS], memory_order_acquire);
        if (leaf == NULL) {
            *from += ROW_LEAF_IDS - (at % ROW_LEAF_IDS);
            continue;
        }
        uint32_t link =
            atomic_load_explicit(&leaf->newest[at % ROW_LEAF_IDS], memory_order_acquire);
        v = newest_until(d->journal, link, index);
        (*from)++;
    }
    return v;
}
