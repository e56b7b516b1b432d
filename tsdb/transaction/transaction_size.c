/* SPDX-License-Identifier: Apache-2.0 */
/* Estimates the memory that a transaction needs from the row and series counts of its encoded
 * steps. */
#include "tsdb/transaction/transaction_size.h"

#include "base/hash.h"
#include "base/mem.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/catalog/series.h"
#include "tsdb/effect/effect_reader.h"
#include "tsdb/store/memtable.h"
#include "tsdb/store/row_journal.h"

/* Approximate bytes of a series with its index entries, without its tags. */
enum { NEW_SERIES_SIZE = 256 };

struct estimate {
    const struct catalog *catalog;
    struct transaction_size size;
    /* Bitmap of the series already counted, indexed by hash. A series allocates its first chunk
     * only once, however many steps name it. The bitmap has one bit per byte of the steps, so
     * collisions are rare. */
    uint8_t *seen;
    size_t seen_count;         /* size of 'seen' in bits */
    size_t series_count;       /* series counted so far, over all tables */
    uint64_t updated_table_id; /* table of the most recent update step */
    size_t updated_count;      /* series counted for the updates of updated_table_id */
};

struct outline {
    size_t column_count;
    struct bytes database;
    struct bytes table;
    size_t row_count;
};

/* Counts the values of an encoded timestamp column, the first column of a request. */
static size_t count_times(struct bytes column)
{
    struct cursor c = cursor_of(column);
    struct wire_field f;
    size_t count = 0;
    while (wire_next(&c, &f)) {
        if (f.number == PB_COLUMN_INT64_VALUES) {
            count += f.type == WIRE_BYTES ? f.bytes.size / sizeof(int64_t) : 1;
        }
    }
    return count;
}

static struct outline outline_of(struct bytes request)
{
    struct outline o = {0};
    struct cursor c = cursor_of(request);
    struct wire_field f;
    while (wire_next(&c, &f)) {
        if (f.type != WIRE_BYTES) {
            continue;
        }
        if (f.number == PB_WRITE_REQUEST_DATABASE) {
            o.database = f.bytes;
        } else if (f.number == PB_WRITE_REQUEST_TABLE) {
            o.table = f.bytes;
        } else if (f.number == PB_WRITE_REQUEST_COLUMNS && o.column_count++ == 0) {
            o.row_count = count_times(f.bytes);
        }
    }
    return o;
}

static size_t count_unseen_series(struct estimate *x, const struct table *t, struct bytes request)
{
    struct cursor c = cursor_of(request);
    struct wire_field f;
    size_t count = 0;
    while (wire_next(&c, &f)) {
        if (f.number == PB_WRITE_REQUEST_SERIES && f.type == WIRE_BYTES) {
            size_t bit = (hash64(f.bytes) + t->id) % x->seen_count;
            uint8_t mask = (uint8_t)(1U << (bit % 8));
            count += (x->seen[bit / 8] & mask) == 0 ? 1 : 0;
            x->seen[bit / 8] |= mask;
        }
    }
    return count;
}

static void add_rows(struct estimate *x, const struct table *t, size_t written_count,
                     size_t series_count, size_t row_count)
{
    size_t columns = memtable_charged_columns(catalog_cluster_version(x->catalog), t->column_count,
                                              written_count);
    x->size.rows += memtable_write_size(columns, series_count, row_count);
    x->size.row_count += row_count;
    if (table_has_row_ids(t)) {
        x->size.rows += row_journal_write_size(series_count, row_count);
        x->size.has_ordinary_rows = true;
    }
}

static void add_write(struct estimate *x, struct bytes request)
{
    struct outline o = outline_of(request);
    struct table *t = NULL;
    if (catalog_find(x->catalog, o.database, o.table, &t, NULL) != ERR_OK) {
        return;
    }
    size_t unseen = count_unseen_series(x, t, request);
    add_rows(x, t, o.column_count, unseen, o.row_count);
    x->series_count += unseen;
    /* Any series beyond the table's current series count must be new. */
    size_t stored = series_set_total(t->series);
    size_t beyond = x->series_count > stored ? x->series_count - stored : 0;
    x->size.rows += (beyond < unseen ? beyond : unseen) * NEW_SERIES_SIZE;
}

/* Estimates an update step. Its rows are compressed, so their series are unknown, but none of those
 * series is new. */
static void add_update(struct estimate *x, const struct logged_effect *change)
{
    const struct table *t = logged_effect_table(change, x->catalog);
    if (t == NULL) {
        return;
    }
    size_t rows = change->old_count < UINT32_MAX ? change->old_count : UINT32_MAX;
    size_t stored = series_set_total(t->series);
    if (t->id != x->updated_table_id) {
        x->updated_table_id = t->id;
        x->updated_count = 0;
    }
    size_t left = stored > x->updated_count ? stored - x->updated_count : 0;
    size_t series = rows < left ? rows : left;
    x->updated_count += series;
    add_rows(x, t, t->column_count, series, rows);
}

struct transaction_size transaction_size_of(const struct catalog *catalog, struct bytes steps)
{
    size_t seen_size = (steps.size / 8) + 1;
    struct estimate x = {
        .catalog = catalog, .seen = mem_zalloc(seen_size), .seen_count = 8 * seen_size};
    struct effect_reader r = effect_reader_of_steps(steps);
    for (struct logged_effect effect; effect_reader_next(&r, &effect);) {
        x.size.plain += effect.plain_size;
        switch (effect.kind) {
        case EFFECT_INSERT:
            add_write(&x, effect.body);
            break;
        case EFFECT_UPDATE:
            add_update(&x, &effect);
            break;
        case EFFECT_RECALL:
            /* Worst case: a null takes one byte in the step and eight in memory. */
            x.size.rows += sizeof(uint64_t) * effect.body.size;
            break;
        case EFFECT_REMOVE:
        case EFFECT_DELETE_RANGE:
        case EFFECT_RETAG:
        case EFFECT_BUCKETS:
        case EFFECT_REFRESH:
        case EFFECT_NONE:
            break;
        }
    }
    mem_free(x.seen);
    return x.size;
}
