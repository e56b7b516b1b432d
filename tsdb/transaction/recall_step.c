/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes, validates and decodes recall steps, which bring stored rows back into memory.
 * recall_step.h describes the format. */
#include "tsdb/transaction/recall_step.h"

#include "base/check.h"
#include "base/mem.h"
#include "proto/cluster_version.h"
#include "tsdb/store/memtable.h"

/* --- writing --- */

void recall_step_begin(struct buf *body, const struct table *t, uint64_t snapshot)
{
    buf_put_varint(body, t->id);
    buf_put_varint(body, t->version);
    buf_put_varint(body, snapshot);
}

void recall_series_put_range(struct recall_series *s, int64_t from, int64_t until)
{
    CHECK(from <= until);
    buf_put_u64(&s->ranges, (uint64_t)from);
    buf_put_varint(&s->ranges, (uint64_t)until - (uint64_t)from);
    s->range_count++;
}

void recall_series_put_row(struct recall_series *s, const struct rows *rows, size_t at)
{
    CHECK(rows->column_count + 1 == rows->table->column_count);
    buf_put_u64(&s->rows, (uint64_t)rows->times[at]);
    for (size_t i = 0; i < rows->column_count; i++) {
        const struct rows_column *c = &rows->columns[i];
        buf_put_u8(&s->rows, c->nulls[at] != 0 ? 0 : 1);
        if (c->nulls[at] != 0) {
            continue;
        }
        if (value_is_long(c->type)) {
            buf_put_blob(&s->rows, rows_string(rows, c->words[at]));
        } else if (c->type == VALUE_BOOL) {
            buf_put_u8(&s->rows, (uint8_t)c->words[at]);
        } else {
            buf_put_u64(&s->rows, c->words[at]);
        }
    }
    s->row_count++;
}

void recall_step_put_series(struct buf *body, struct bytes key, struct recall_series *s)
{
    buf_put_blob(body, key);
    buf_put_varint(body, s->range_count);
    buf_put_bytes(body, buf_bytes(&s->ranges));
    buf_put_varint(body, s->row_count);
    buf_put_bytes(body, buf_bytes(&s->rows));
    buf_deinit(&s->ranges);
    buf_deinit(&s->rows);
    *s = (struct recall_series){0};
}

/* --- reading --- */

/* The body is read twice. The first pass checks it and counts, and the second fills the step. */
struct reading {
    struct cursor in;
    const struct table *table;
    struct recall_step *step; /* NULL: the first pass */
    uint32_t *series_of_row;
    size_t series_count;
    size_t row_count;
    bool lacks_series;
    recall_key_visitor *visit; /* may be NULL */
    void *context;
};

static void read_value(struct reading *r, size_t place)
{
    enum value_type type = r->table->columns[place].type;
    uint8_t is_given = place == 0 ? 1 : cursor_u8(&r->in);
    struct bytes value = {0};
    if (is_given != 0) {
        value = value_is_long(type) ? cursor_blob(&r->in)
                                    : cursor_take(&r->in, type == VALUE_BOOL ? 1 : 8);
    }
    r->in.bad |= is_given > 1 || (type == VALUE_BOOL && value.size > 0 && value.data[0] > 1);
    if (r->step == NULL) {
        return;
    }
    const struct write_column *c = &r->step->batch.columns[place];
    size_t row = r->row_count;
    if (is_given == 0) {
        ((uint8_t *)(uintptr_t)c->nulls.data)[row / 8] |= (uint8_t)(1U << (row % 8));
    } else if (value_is_long(type)) {
        ((struct bytes *)(uintptr_t)c->strings)[row] = value;
    } else {
        memcpy((uint8_t *)(uintptr_t)c->values.data + (row * value.size), value.data, value.size);
    }
}

static struct hidden read_range(struct cursor *in)
{
    uint64_t from = cursor_u64(in);
    uint64_t width = cursor_varint(in);
    in->bad |= width > (uint64_t)INT64_MAX - from;
    return (struct hidden){0, (int64_t)from, (int64_t)(from + width)};
}

static void read_ranges(struct reading *r, uint64_t count)
{
    struct hidden *items =
        r->step != NULL ? arena_array(&r->step->batch.arena, count, sizeof *items) : NULL;
    struct hidden last = {0};
    r->in.bad |= count == 0;
    for (uint64_t i = 0; i < count && !r->in.bad; i++) {
        struct hidden range = read_range(&r->in);
        r->in.bad |= i > 0 && range.from <= last.until;
        last = range;
        if (items != NULL) {
            items[i] = range;
        }
    }
    if (r->step != NULL) {
        r->step->ranges[r->series_count] = (struct hidden_list){items, count};
    }
}

/* Reads the rows of one series. A row outside the ranges is invalid, because no tombstone would
 * hide its old version. */
static void read_rows(struct reading *r, struct cursor ranges, uint64_t range_count)
{
    struct hidden range = read_range(&ranges);
    int64_t last = INT64_MIN;
    uint64_t count = cursor_varint(&r->in);
    for (uint64_t i = 0; i < count && !r->in.bad; i++) {
        struct cursor ahead = r->in;
        int64_t time = (int64_t)cursor_u64(&ahead);
        for (; time > range.until && range_count > 1; range_count--) {
            range = read_range(&ranges);
        }
        r->in.bad |= time < range.from || time > range.until || (i > 0 && time <= last);
        last = time;
        for (size_t place = 0; place < r->table->column_count; place++) {
            read_value(r, place);
        }
        if (r->step != NULL) {
            r->series_of_row[r->row_count] = (uint32_t)r->series_count;
        }
        r->row_count++;
    }
}

static void read_all(struct reading *r)
{
    for (; r->in.size > 0 && !r->in.bad; r->series_count++) {
        struct bytes key = cursor_blob(&r->in);
        if (r->visit != NULL) {
            r->visit(r->context, r->table, key);
        }
        uint64_t hash = series_key_hash(key);
        struct series *series = series_set_find(r->table->series, hash, key);
        r->lacks_series |= series == NULL;
        if (r->step != NULL) {
            r->step->batch.series[r->series_count] =
                (struct write_series){.key = key, .hash = hash, .used = true, .series = series};
        }
        uint64_t range_count = cursor_varint(&r->in);
        struct cursor ranges = r->in;
        read_ranges(r, range_count);
        read_rows(r, ranges, range_count);
    }
}

static void make_column(struct write_batch *w, size_t place)
{
    struct write_column *c = &w->columns[place];
    size_t nulls_size = (w->row_count + 7) / 8;
    *c = (struct write_column){.place = place, .type = w->table->columns[place].type};
    c->nulls = bytes_of(arena_array(&w->arena, nulls_size + 1, 1), place == 0 ? 0 : nulls_size);
    if (value_is_long(c->type)) {
        c->strings = arena_array(&w->arena, w->row_count + 1, sizeof *c->strings);
    } else {
        size_t size = w->row_count * (c->type == VALUE_BOOL ? 1 : 8);
        c->values = bytes_of(arena_array(&w->arena, size + 1, 1), size);
    }
}

static void fill_step(struct recall_step *out, struct table *t, const struct reading *counted,
                      struct cursor in)
{
    struct write_batch *w = &out->batch;
    struct reading r = {.in = in, .table = t, .step = out};
    w->table = t;
    w->row_count = counted->row_count;
    w->series_count = counted->series_count;
    w->column_count = t->column_count;
    w->columns = arena_array(&w->arena, w->column_count, sizeof *w->columns);
    w->series = arena_array(&w->arena, w->series_count + 1, sizeof *w->series);
    out->ranges = arena_array(&w->arena, w->series_count + 1, sizeof *out->ranges);
    r.series_of_row = arena_array(&w->arena, w->row_count + 1, sizeof *r.series_of_row);
    w->series_of_row = r.series_of_row;
    for (size_t place = 0; place < w->column_count; place++) {
        make_column(w, place);
    }
    read_all(&r);
    CHECK(cursor_done(&r.in));
}

/* NULL: there is no such table, or its rows cannot be recalled. */
static struct table *find_table(const struct catalog *catalog, uint64_t id)
{
    struct table *t = catalog_table_of_id(catalog, id);
    if (t == NULL || table_traits(t)->replaces_duplicates) {
        return t;
    }
    if (catalog_cluster_version(catalog) < CLUSTER_VERSION_4) {
        return NULL;
    }
    return table_traits(t)->holds_rows && table_has_row_ids(t) ? t : t->store;
}

enum err_code recall_step_read(struct recall_step *out, const struct catalog *catalog,
                               struct bytes body, struct err *e)
{
    *out = (struct recall_step){0};
    struct cursor in = cursor_of(body);
    struct table *t = find_table(catalog, cursor_varint(&in));
    uint64_t version = cursor_varint(&in);
    out->snapshot = cursor_varint(&in);
    struct reading counted = {.in = in, .table = t};
    if (!in.bad && (t == NULL || t->version != version)) {
        return err_set(e, ERR_STATE, "the table of the recalled rows was altered");
    }
    if (!in.bad) {
        read_all(&counted);
    }
    if (!cursor_done(&counted.in)) {
        return err_set(e, ERR_INVALID, "the recall of cold rows is malformed");
    }
    if (counted.lacks_series) {
        return err_set(e, ERR_STATE, "a series of the recalled rows was removed");
    }
    fill_step(out, t, &counted, in);
    return ERR_OK;
}

void recall_step_deinit(struct recall_step *s)
{
    write_batch_deinit(&s->batch);
}

void recall_step_draft(const struct recall_step *s, struct row_tombstones_draft *out)
{
    for (size_t i = 0; i < s->batch.series_count; i++) {
        const struct series *series = s->batch.series[i].series;
        struct marked_series marked = {series->id, s->batch.table->id, series->vgroup};
        for (size_t k = 0; k < s->ranges[i].count; k++) {
            row_tombstones_draft_add(out, marked, s->ranges[i].items[k].from,
                                     s->ranges[i].items[k].until);
        }
    }
}

void recall_step_visit_keys(const struct catalog *catalog, struct bytes body,
                            recall_key_visitor *visit, void *context)
{
    struct reading r = {.in = cursor_of(body), .visit = visit, .context = context};
    r.table = find_table(catalog, cursor_varint(&r.in));
    uint64_t version = cursor_varint(&r.in);
    (void)cursor_varint(&r.in);
    if (r.table != NULL && r.table->version == version) {
        read_all(&r);
    }
}
