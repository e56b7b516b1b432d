/* SPDX-License-Identifier: Apache-2.0 */
/* Validates a scan query, resolves its names and values against the catalog, and matches series
 * against its tag filters. */
#include "tsdb/query/scan_request.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/sorted.h"

void scan_request_deinit(struct scan_request *r)
{
    arena_deinit(&r->arena);
    *r = (struct scan_request){0};
}

enum err_code scan_request_check_counts(const struct tsdb_query *query, const char *kind,
                                        struct err *e)
{
    if (query->column_count > LIMIT_COLUMNS_MAX || query->tag_filter_count > LIMIT_TAGS_MAX) {
        return err_set(e, ERR_RANGE,
                       "the %s request names %zu columns and %zu tag filters, at most %d and %d "
                       "are allowed",
                       kind, query->column_count, query->tag_filter_count, LIMIT_COLUMNS_MAX,
                       LIMIT_TAGS_MAX);
    }
    if (query->column_filter_count > LIMIT_COLUMNS_MAX ||
        query->aggregate_count > LIMIT_COLUMNS_MAX || query->group_by_count > LIMIT_TAGS_MAX) {
        return err_set(e, ERR_RANGE,
                       "the scan request has %zu column filters, %zu aggregates and %zu tags to "
                       "group by, at most %d, %d and %d are allowed",
                       query->column_filter_count, query->aggregate_count, query->group_by_count,
                       LIMIT_COLUMNS_MAX, LIMIT_COLUMNS_MAX, LIMIT_TAGS_MAX);
    }
    return ERR_OK;
}

enum err_code scan_request_check_value_count(size_t count, struct err *e)
{
    if (count > LIMIT_FILTER_VALUES_MAX) {
        return err_set(e, ERR_RANGE, "a tag filter has %zu values, at most %zu are allowed", count,
                       (size_t)LIMIT_FILTER_VALUES_MAX);
    }
    return ERR_OK;
}

/* The timestamp is always in the result: naming it changes nothing. */
static enum err_code add_column(struct scan_request *r, struct bytes name, struct err *e)
{
    size_t position = 0;
    enum err_code code = table_need_column(r->table, name, &position, e);
    if (code != ERR_OK) {
        return code;
    }
    for (size_t i = 0; i < r->result_count; i++) {
        if (r->positions[i] == position) {
            return err_set(e, ERR_INVALID, "column \"%s\" is asked for twice",
                           r->table->columns[position].name);
        }
    }
    if (position > 0) {
        r->positions[r->result_count++] = (uint32_t)position;
    }
    return ERR_OK;
}

static enum err_code add_columns(struct scan_request *r, const struct tsdb_query *q, struct err *e)
{
    r->positions =
        arena_array(&r->arena, r->table->column_count + q->column_count, sizeof *r->positions);
    if (q->count_only || q->series_only || q->aggregate_count > 0) {
        return ERR_OK;
    }
    for (size_t position = 1; position < r->table->column_count && q->column_count == 0;
         position++) {
        r->positions[r->result_count++] = (uint32_t)position;
    }
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < q->column_count && code == ERR_OK; i++) {
        code = add_column(r, q->columns[i], e);
    }
    return code;
}

/* --- filters --- */

static enum err_code add_value(struct scan_request *r, struct scan_filter *filter,
                               struct bytes text, struct err *e)
{
    const struct tag *tag = &r->table->tags[filter->position];
    struct buf stored = {0};
    enum err_code code = value_parse_tag(tag->type, tag->size_max, text, &stored, e);
    if (code == ERR_OK) {
        filter->any_of[filter->count++] = arena_copy(&r->arena, buf_bytes(&stored));
    } else {
        (void)err_wrap(e, "filter of tag \"%s\"", tag->name);
    }
    buf_deinit(&stored);
    return code;
}

enum err_code scan_request_add_tag_filter(struct scan_request *r,
                                          const struct query_tag_filter *wanted, struct err *e)
{
    struct scan_filter *filter = &r->filters[r->filter_count++];
    enum err_code code = table_need_tag(r->table, wanted->tag, &filter->position, e);
    if (code != ERR_OK) {
        return code;
    }
    filter->any_of = arena_array(&r->arena, wanted->count + 1, sizeof *filter->any_of);
    for (size_t i = 0; i < wanted->count && code == ERR_OK; i++) {
        code = add_value(r, filter, wanted->any_of[i], e);
    }
    if (code == ERR_OK) {
        qsort(filter->any_of, filter->count, sizeof *filter->any_of, sorted_compare_bytes);
    }
    return code;
}

static enum err_code add_tag_filters(struct scan_request *r, const struct tsdb_query *q,
                                     struct err *e)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < q->tag_filter_count && code == ERR_OK; i++) {
        code = scan_request_check_value_count(q->tag_filters[i].count, e);
        if (code == ERR_OK) {
            code = scan_request_add_tag_filter(r, &q->tag_filters[i], e);
        }
    }
    return code;
}

/* --- conditions and groups --- */

/* Returns the column's position in r->positions, and appends the column if it is not read yet. */
static size_t read_too(struct scan_request *r, size_t position)
{
    size_t i = 0;
    while (i < r->read_count && r->positions[i] != position) {
        i++;
    }
    if (i == r->read_count) {
        CHECK(r->read_count + 1 < r->table->column_count);
        r->positions[r->read_count++] = (uint32_t)position;
    }
    return i;
}

static enum err_code add_predicate(struct scan_request *r, const struct query_column_filter *filter,
                                   struct err *e)
{
    struct predicate *p = &r->predicates[r->predicate_count];
    enum err_code code = predicate_init(p, r->table, filter, &r->arena, e);
    if (code == ERR_OK) {
        p->column = read_too(r, p->position);
        r->predicate_count++;
    }
    return code;
}

static enum err_code add_aggregate(struct scan_request *r, const struct query_aggregate *wanted,
                                   bool ties_by_value, struct err *e)
{
    struct aggregate *a = &r->aggregates[r->aggregate_count];
    enum err_code code = r->partial ? aggregate_init_partial(a, r->table, wanted, &r->arena, e)
                                    : aggregate_init(a, r->table, wanted, &r->arena, e);
    if (code == ERR_OK) {
        a->column = a->position == 0 ? 0 : read_too(r, a->position);
        a->with_nulls = r->partial && wanted->with_nulls;
        a->ties_by_value = ties_by_value && !a->with_nulls &&
                           (a->function == AGGREGATE_FIRST || a->function == AGGREGATE_LAST);
        r->aggregate_count++;
    }
    return code;
}

static enum err_code add_group_tag(struct scan_request *r, struct bytes name, struct err *e)
{
    size_t position = 0;
    enum err_code code = table_need_tag(r->table, name, &position, e);
    for (size_t i = 0; i < r->group_tag_count && code == ERR_OK; i++) {
        if (r->group_tags[i] == position) {
            code = err_set(e, ERR_INVALID, "tag \"%s\" is grouped by twice",
                           r->table->tags[position].name);
        }
    }
    if (code == ERR_OK) {
        r->group_tags[r->group_tag_count++] = (uint32_t)position;
    }
    return code;
}

static enum err_code set_bucket(struct scan_request *r, struct bucket_scale scale, struct err *e)
{
    if (scale.width <= 0) {
        return err_set(e, ERR_INVALID, "a time bucket must be at least one unit wide");
    }
    r->scale = scale;
    return ERR_OK;
}

static enum err_code check_groups(const struct tsdb_query *q, struct err *e)
{
    if (q->aggregate_count == 0 && (q->group_by_count > 0 || q->has_bucket)) {
        return err_set(e, ERR_INVALID, "grouping needs at least one aggregate");
    }
    if (q->aggregate_count > 0 && (q->column_count > 0 || q->count_only)) {
        return err_set(e, ERR_INVALID, "aggregates cannot be combined with %s",
                       q->count_only ? "a plain count of rows" : "columns of rows");
    }
    return ERR_OK;
}

static enum err_code set_order(struct scan_request *r, const struct tsdb_query *q, struct err *e)
{
    if (q->order > SCAN_TIME_DESCENDING || q->fill > BUCKET_FILL_LINEAR) {
        return err_set(e, ERR_INVALID, "the order or the fill method is unknown");
    }
    if (q->fill != BUCKET_FILL_NONE && (!q->has_bucket || q->order != SCAN_BY_SERIES)) {
        return err_set(e, ERR_INVALID, "gaps cannot be filled %s",
                       q->has_bucket ? "in the order of time" : "without a time bucket");
    }
    if (q->order != SCAN_BY_SERIES &&
        (q->newest || q->count_only || (q->aggregate_count > 0 && !q->has_bucket))) {
        return err_set(e, ERR_INVALID, "ordering by time is not supported for %s",
                       q->newest       ? "the newest row of each series"
                       : q->count_only ? "a plain count of rows"
                                       : "aggregates without a time bucket");
    }
    if (q->newest && (q->count_only || q->aggregate_count > 0)) {
        return err_set(e, ERR_INVALID, "the newest row of each series cannot be combined with %s",
                       q->count_only ? "a plain count of rows" : "aggregates");
    }
    r->order = q->order;
    r->newest = q->newest;
    r->fill = q->fill;
    return ERR_OK;
}

static enum err_code add_groups(struct scan_request *r, const struct tsdb_query *q, struct err *e)
{
    enum err_code code = check_groups(q, e);
    if (code == ERR_OK) {
        code = set_order(r, q, e);
    }
    r->predicates = arena_array(&r->arena, q->column_filter_count + 1, sizeof *r->predicates);
    r->aggregates = arena_array(&r->arena, q->aggregate_count + 1, sizeof *r->aggregates);
    r->group_tags = arena_array(&r->arena, q->group_by_count + 1, sizeof *r->group_tags);
    r->read_count = r->result_count;
    for (size_t i = 0; i < q->column_filter_count && code == ERR_OK; i++) {
        code = add_predicate(r, &q->column_filters[i], e);
    }
    for (size_t i = 0; i < q->aggregate_count && code == ERR_OK; i++) {
        code = add_aggregate(r, &q->aggregates[i], q->ties_by_value, e);
    }
    for (size_t i = 0; i < q->group_by_count && code == ERR_OK; i++) {
        code = add_group_tag(r, q->group_by[i], e);
    }
    return code == ERR_OK && q->has_bucket ? set_bucket(r, q->bucket, e) : code;
}

static void set_range(struct scan_request *r, const struct tsdb_query *q)
{
    r->from = q->has_from ? q->from : INT64_MIN;
    r->until = INT64_MAX;
    if (q->has_until && q->until == INT64_MIN) {
        r->empty = true; /* no time is below the exclusive bound INT64_MIN */
    } else if (q->has_until) {
        r->until = q->until - 1;
    }
    r->empty = r->empty || r->from > r->until;
    r->limit = q->limit == 0 ? UINT64_MAX : q->limit;
    r->index = UINT64_MAX;
    r->count_only = q->count_only;
    r->series = q->series;
    r->series_count = q->series_count;
    r->row_ids = q->row_ids;
    r->row_id_count = q->row_id_count;
    r->series_only = q->series_only;
    r->partial = q->partial;
    r->shares_strings = q->shares_strings;
    r->ignores_times = q->ignores_times && q->order == SCAN_BY_SERIES && q->aggregate_count == 0;
    r->sieves = q->sieves;
    r->sieve_count = q->sieve_count;
    r->unordered = q->unordered;
    r->thread_count = q->thread_count;
    r->rows_min = q->rows_min;
    r->rows_expected =
        q->rows_expected > 0 && q->rows_expected < r->limit ? q->rows_expected : r->limit;
}

enum err_code scan_request_init_range(struct scan_request *r, const struct catalog *catalog,
                                      const struct tsdb_query *query, bool after_gaps,
                                      struct err *e)
{
    *r = (struct scan_request){0};
    enum err_code code = catalog_find(catalog, query->database, query->table, &r->table, e);
    if (code == ERR_OK) {
        code = table_need_id(r->table, query->table_id, after_gaps, e);
    }
    if (code == ERR_OK) {
        set_range(r, query);
        r->filters = arena_array(&r->arena, query->tag_filter_count + 1, sizeof *r->filters);
    }
    return code;
}

enum err_code scan_request_init(struct scan_request *r, const struct catalog *catalog,
                                const struct tsdb_query *query, struct err *e)
{
    *r = (struct scan_request){0};
    enum err_code code = scan_request_check_counts(query, "scan", e);
    if (code == ERR_OK) {
        code = scan_request_init_range(r, catalog, query, false, e);
    }
    if (code == ERR_OK) {
        code = add_columns(r, query, e);
    }
    if (code == ERR_OK) {
        code = add_tag_filters(r, query, e);
    }
    if (code == ERR_OK) {
        code = add_groups(r, query, e);
    }
    if (code != ERR_OK) {
        scan_request_deinit(r);
    }
    return code;
}

static bool reads_tag(const struct scan_request *r, size_t position)
{
    bool reads = !r->count_only && r->aggregate_count == 0;
    for (size_t i = 0; i < r->filter_count; i++) {
        reads |= r->filters[i].position == position;
    }
    for (size_t i = 0; i < r->group_tag_count; i++) {
        reads |= r->group_tags[i] == position;
    }
    return reads;
}

enum err_code scan_request_need_plain(const struct scan_request *r, struct err *e)
{
    const struct table *t = r->table;
    for (size_t i = 0; i <= r->read_count; i++) {
        const struct column *column = &t->columns[i < r->read_count ? r->positions[i] : 0];
        bool is_day = column == t->columns && column->declared.type_oid == DECLARED_DATE;
        if (declared_is_encoded(&column->declared) && !is_day) {
            return err_set(e, ERR_INVALID, "column \"%s\" has a type that only SQL can read: %s",
                           column->name,
                           i < r->read_count ? "use SQL, or name the other columns" : "use SQL");
        }
    }
    for (size_t i = 0; i < t->tag_count; i++) {
        if (declared_is_encoded(&t->tags[i].declared) && reads_tag(r, i)) {
            return err_set(e, ERR_INVALID, "tag \"%s\" has a type that only SQL can read: use SQL",
                           t->tags[i].name);
        }
    }
    return ERR_OK;
}

bool scan_request_matches(const struct scan_request *r, const struct series *s)
{
    for (size_t i = 0; i < r->filter_count; i++) {
        const struct scan_filter *f = &r->filters[i];
        struct bytes value;
        bool set = tags_find(series_tags(s, r->index), r->table->tags[f->position].id, &value);
        if (set != (f->count > 0)) {
            return false;
        }
        if (set &&
            bsearch(&value, f->any_of, f->count, sizeof *f->any_of, sorted_compare_bytes) == NULL) {
            return false;
        }
    }
    return true;
}

/* The first filter that leaves at most one value of a tag; NULL: there is none. */
static const struct scan_filter *exact_filter(const struct scan_request *r, size_t position)
{
    for (size_t i = 0; i < r->filter_count; i++) {
        if (r->filters[i].position == position && r->filters[i].count <= 1) {
            return &r->filters[i];
        }
    }
    return NULL;
}

bool scan_request_key(const struct scan_request *r, struct buf *key)
{
    buf_reset(key);
    for (size_t position = 0; position < r->table->tag_count; position++) {
        const struct tag *tag = &r->table->tags[position];
        if (!tag->primary) {
            continue;
        }
        const struct scan_filter *f = exact_filter(r, position);
        if (f == NULL) {
            return false;
        }
        if (f->count == 1) {
            tags_put(key, tag->id, f->any_of[0]);
        }
    }
    return true;
}
