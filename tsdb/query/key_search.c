/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the rows with a given key by turning the key into scan filters, and checking each row that
 * passes them. */
#include "tsdb/query/key_search.h"

#include "base/check.h"
#include "tsdb/query/series_reader.h"
#include "tsdb/query/series_search.h"
#include "tsdb/query/series_span.h"

/* The key as the filters of a scan. They may let more rows pass than have the key. */
struct key_filters {
    struct tsdb_query query;
    struct bytes columns[(2 * KEY_FIELDS_MAX) + 1];
    struct query_column_filter column_filters[KEY_FIELDS_MAX];
    struct query_range ranges[KEY_FIELDS_MAX];
    struct scan_filter tag_filters[KEY_FIELDS_MAX];
    struct bytes tag_values[KEY_FIELDS_MAX];
    size_t tag_count;
};

static void filter_tag(struct key_filters *f, struct table_field field, struct cursor *key)
{
    struct bytes *value = &f->tag_values[f->tag_count];
    /* A key has the stored form of a tag, except that a bool is stored in one byte. */
    *value = value_is_long(field.type) ? key_next_long(key) : cursor_take(key, sizeof(uint64_t));
    if (field.type == VALUE_BOOL && value->size > 0) {
        value->size = 1;
    }
    f->tag_filters[f->tag_count++] = (struct scan_filter){field.place, value, 1};
}

static void filter_time(struct tsdb_query *query, int64_t time)
{
    query->has_from = true;
    query->from = time;
    query->has_until = time < INT64_MAX;
    query->until = query->has_until ? time + 1 : 0;
}

static void read_column(struct key_filters *f, struct bytes name)
{
    for (size_t i = 0; i < f->query.column_count; i++) {
        if (bytes_equal(f->columns[i], name)) {
            return;
        }
    }
    f->columns[f->query.column_count++] = name;
}

static void filter_column(struct key_filters *f, struct table_field field, struct cursor *key)
{
    size_t at = f->query.column_filter_count;
    f->column_filters[at] = (struct query_column_filter){
        .column = bytes_str(field.name), .comparison = COMPARISON_EQUAL, .range = &f->ranges[at]};
    if (value_is_long(field.type)) {
        f->column_filters[at].value = key_next_long(key);
    } else {
        int64_t word = (int64_t)key_next_word(key, field.type);
        f->ranges[at] = (struct query_range){.low = word, .high = word};
    }
    if (!value_is_real(field.type) && !value_is_unsigned(field.type)) {
        f->query.column_filter_count++;
    }
    read_column(f, bytes_str(field.name));
}

static void make_filters(const struct key_search *q, struct key_filters *f)
{
    const struct table *t = q->table;
    *f = (struct key_filters){.query = {.database = bytes_str(t->database),
                                        .table = bytes_str(t->name),
                                        .columns = f->columns,
                                        .column_filters = f->column_filters}};
    read_column(f, bytes_str(t->columns[0].name));
    struct cursor key = cursor_of(q->key);
    for (size_t i = 0; i < q->fields->count; i++) {
        struct table_field field = table_field(t, q->fields->indexes[i]);
        if (field.is_tag) {
            filter_tag(f, field, &key);
        } else if (field.place == 0) {
            filter_time(&f->query, (int64_t)key_next_word(&key, field.type));
        } else {
            filter_column(f, field, &key);
        }
    }
    for (size_t i = 0; q->condition != NULL && i < q->condition->fields.count; i++) {
        struct table_field field = table_field(t, q->condition->fields.indexes[i]);
        if (!field.is_tag) {
            read_column(f, bytes_str(field.name));
        }
    }
}

static void count_rows(const struct key_search *q, const struct series *s, const struct rows *rows,
                       struct key_matches *out)
{
    struct buf key = {0};
    struct found_row row = {.rows = rows, .tags = series_tags(s, q->view->index)};
    for (; row.at < rows->count && out->count < q->limit; row.at++) {
        if (key_matches_found(q->table, &row, q->fields, q->condition, q->key, &key)) {
            *out = (struct key_matches){out->count + 1, s, rows->times[row.at]};
        }
    }
    buf_deinit(&key);
}

static enum err_code scan(const struct key_search *q, const struct scan_request *r,
                          struct key_matches *out, struct err *e)
{
    struct series_search search;
    struct rows rows;
    struct series_reader *reader = series_reader_new(q->view, r);
    series_search_init_active(&search, q->view, r);
    rows_init(&rows, r->table, r->positions, r->read_count);
    const struct series *s = NULL;
    bool done = true;
    uint64_t work_end = SERIES_READER_STEP;
    enum err_code code = ERR_OK;
    while (code == ERR_OK && out->count < q->limit) {
        if (series_reader_work(reader) >= work_end) {
            work_end += SERIES_READER_STEP;
            if (scan_stop_is_due(q->stop)) {
                code = err_set(e, ERR_CANCELLED, "the search for a key was stopped");
                break;
            }
        }
        if (done) {
            s = series_search_next(&search);
            if (s == NULL) {
                break;
            }
            series_reader_begin(reader, s);
        }
        rows_clear(&rows);
        code = series_reader_next(reader, &rows, LIMIT_BLOCK_ROWS_MAX, &done, e);
        if (code == ERR_OK) {
            count_rows(q, s, &rows, out);
        }
    }
    rows_deinit(&rows);
    series_search_deinit(&search);
    series_reader_close(reader);
    return code;
}

static enum err_code make_request(const struct key_search *q, struct key_filters *f,
                                  struct scan_request *request, struct err *e)
{
    enum err_code code = scan_request_init(request, q->view->version->catalog, &f->query, e);
    if (code == ERR_OK) {
        request->index = q->view->index;
        request->filters = f->tag_filters;
        request->filter_count = f->tag_count;
        code = series_search_add_ended(q->view, request, e);
    }
    if (code != ERR_OK) {
        scan_request_deinit(request);
    }
    return code;
}

enum err_code key_search_run(const struct key_search *q, struct key_matches *out, struct err *e)
{
    CHECK(q->limit > 0);
    struct key_filters filters;
    struct scan_request request;
    *out = (struct key_matches){0};
    make_filters(q, &filters);
    enum err_code code = make_request(q, &filters, &request, e);
    if (code != ERR_OK) {
        return code;
    }
    code = scan(q, &request, out, e);
    scan_request_deinit(&request);
    return code;
}

static int64_t find_distinct_after(const struct tsdb_view *v, const struct scan_request *r)
{
    const struct tsdb_view committed = {.version = v->version, .index = v->index};
    struct series_span older = {0};
    size_t own_count = 0; /* number of series with rows written by the transaction */
    bool rises = true;
    struct series_search search;
    series_search_init_active(&search, v, r);
    for (const struct series *s = series_search_next(&search); s != NULL && rises;
         s = series_search_next(&search)) {
        const struct memory_series *own = memtable_find(v->own->tables[s->vgroup], s);
        rises = own == NULL || (++own_count == 1 && memory_series_is_ordered(own, v->own_index) &&
                                !memory_series_repeats(own, v->own_index));
        (void)series_span_add(&older, &committed, r, &s, 1);
    }
    series_search_deinit(&search);
    if (!rises) {
        return INT64_MAX;
    }
    return older.row_count > 0 ? older.last : INT64_MIN;
}

int64_t key_search_distinct_after(const struct key_search *q)
{
    struct key_filters filters;
    struct scan_request request;
    make_filters(q, &filters);
    filters.query.has_from = false;
    filters.query.has_until = false;
    if (q->view->own == NULL || make_request(q, &filters, &request, NULL) != ERR_OK) {
        return INT64_MAX;
    }
    int64_t time = find_distinct_after(q->view, &request);
    scan_request_deinit(&request);
    return time;
}
