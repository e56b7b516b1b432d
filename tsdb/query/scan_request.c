/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/scan_request.h"

#include <stdlib.h>

#include "base/check.h"
#include "proto/wire.h"

/* Fields of tidemark.v1.ScanRequest. */
enum {
    FIELD_DATABASE = 1,
    FIELD_TABLE = 2,
    FIELD_COLUMNS = 3,
    FIELD_HAS_FROM = 4,
    FIELD_FROM = 5,
    FIELD_HAS_UNTIL = 6,
    FIELD_UNTIL = 7,
    FIELD_TAGS = 8,
    FIELD_LIMIT = 9,
    FIELD_COUNT_ONLY = 12,
    FIELD_WHERE = 13,
    FIELD_AGGREGATES = 14,
    FIELD_GROUP_BY = 15,
    FIELD_BUCKET = 16,
    FIELD_ORDER = 17,
    FIELD_NEWEST = 18,
    FIELD_FILL = 19,
    FIELD_TABLE_ID = 20,
};

/* Of tidemark.v1.DeleteRequest; times, tags and the table's id are as above. */
enum { DELETE_DATABASE = 2, DELETE_TABLE = 3 };

/* Fields of tidemark.v1.TimeBucket. */
enum { BUCKET_WIDTH = 1, BUCKET_ORIGIN = 2 };

/* The scalars of a request, and how many of the rest there are. */
struct outline {
    struct bytes database;
    struct bytes table;
    uint64_t table_id; /* 0: any */
    struct bytes bucket;
    size_t column_count;
    size_t filter_count;
    size_t predicate_count;
    size_t aggregate_count;
    size_t group_tag_count;
    bool has_bucket;
    bool newest;
    uint64_t order, fill;
    bool has_from, has_until, count_only;
    uint64_t from, until, limit;
};

void scan_request_deinit(struct scan_request *r)
{
    arena_deinit(&r->arena);
    *r = (struct scan_request){0};
}

static void read_group_field(struct cursor *c, const struct wire_field *f, struct outline *o)
{
    switch (f->number) {
    case FIELD_WHERE:
        (void)wire_bytes(c, f);
        o->predicate_count++;
        return;
    case FIELD_AGGREGATES:
        (void)wire_bytes(c, f);
        o->aggregate_count++;
        return;
    case FIELD_GROUP_BY:
        (void)wire_bytes(c, f);
        o->group_tag_count++;
        return;
    case FIELD_BUCKET:
        o->bucket = wire_bytes(c, f);
        o->has_bucket = true;
        return;
    case FIELD_ORDER:
        o->order = wire_uint(c, f);
        return;
    case FIELD_FILL:
        o->fill = wire_uint(c, f);
        return;
    case FIELD_NEWEST:
        o->newest = wire_bool(c, f);
        return;
    default:
        return;
    }
}

static void read_field(struct cursor *c, const struct wire_field *f, struct outline *o)
{
    switch (f->number) {
    case FIELD_DATABASE:
        o->database = wire_bytes(c, f);
        return;
    case FIELD_TABLE:
        o->table = wire_bytes(c, f);
        return;
    case FIELD_COLUMNS:
        (void)wire_bytes(c, f);
        o->column_count++;
        return;
    case FIELD_HAS_FROM:
        o->has_from = wire_bool(c, f);
        return;
    case FIELD_FROM:
        o->from = wire_fixed64(c, f);
        return;
    case FIELD_HAS_UNTIL:
        o->has_until = wire_bool(c, f);
        return;
    case FIELD_UNTIL:
        o->until = wire_fixed64(c, f);
        return;
    case FIELD_TAGS:
        (void)wire_bytes(c, f);
        o->filter_count++;
        return;
    case FIELD_LIMIT:
        o->limit = wire_uint(c, f);
        return;
    case FIELD_COUNT_ONLY:
        o->count_only = wire_bool(c, f);
        return;
    case FIELD_TABLE_ID:
        o->table_id = wire_fixed64(c, f);
        return;
    default:
        read_group_field(c, f, o);
        return;
    }
}

static void read_delete_field(struct cursor *c, const struct wire_field *f, struct outline *o)
{
    if (f->number == DELETE_DATABASE) {
        o->database = wire_bytes(c, f);
    } else if (f->number == DELETE_TABLE) {
        o->table = wire_bytes(c, f);
    } else if ((f->number >= FIELD_HAS_FROM && f->number <= FIELD_TAGS) ||
               f->number == FIELD_TABLE_ID) {
        read_field(c, f, o);
    }
}

typedef void field_reader(struct cursor *c, const struct wire_field *f, struct outline *o);

/* 'kind' of request is for messages. */
static enum err_code read_outline(struct bytes request, field_reader *read, const char *kind,
                                  struct outline *o, struct err *e)
{
    *o = (struct outline){0};
    struct cursor c = cursor_of(request);
    struct wire_field f;
    while (wire_next(&c, &f)) {
        read(&c, &f, o);
    }
    if (c.bad) {
        return err_set(e, ERR_INVALID, "the %s request is malformed", kind);
    }
    if (o->column_count > LIMIT_COLUMNS_MAX || o->filter_count > LIMIT_TAGS_MAX) {
        return err_set(e, ERR_RANGE,
                       "the %s request names %zu columns and %zu tag filters, at most %d and %d "
                       "are allowed",
                       kind, o->column_count, o->filter_count, LIMIT_COLUMNS_MAX, LIMIT_TAGS_MAX);
    }
    if (o->predicate_count > LIMIT_COLUMNS_MAX || o->aggregate_count > LIMIT_COLUMNS_MAX ||
        o->group_tag_count > LIMIT_TAGS_MAX) {
        return err_set(e, ERR_RANGE,
                       "the scan request has %zu column filters, %zu aggregates and %zu tags to "
                       "group by, at most %d, %d and %d are allowed",
                       o->predicate_count, o->aggregate_count, o->group_tag_count,
                       LIMIT_COLUMNS_MAX, LIMIT_COLUMNS_MAX, LIMIT_TAGS_MAX);
    }
    return ERR_OK;
}

/* The timestamp is always in the answer: naming it changes nothing. */
static enum err_code add_column(struct scan_request *r, struct bytes name, struct err *e)
{
    size_t place = 0;
    enum err_code code = table_need_column(r->table, name, &place, e);
    if (code != ERR_OK) {
        return code;
    }
    for (size_t i = 0; i < r->place_count; i++) {
        if (r->places[i] == place) {
            return err_set(e, ERR_INVALID, "column \"%s\" is asked for twice",
                           r->table->columns[place].name);
        }
    }
    if (place > 0) {
        r->places[r->place_count++] = (uint32_t)place;
    }
    return ERR_OK;
}

static enum err_code read_columns(struct scan_request *r, struct bytes request,
                                  const struct outline *o, struct err *e)
{
    r->places = arena_array(&r->arena, r->table->column_count + o->column_count, sizeof *r->places);
    if (o->count_only || o->aggregate_count > 0) {
        return ERR_OK;
    }
    for (size_t place = 1; place < r->table->column_count && o->column_count == 0; place++) {
        r->places[r->place_count++] = (uint32_t)place;
    }
    struct cursor c = cursor_of(request);
    struct wire_field f;
    while (wire_next(&c, &f)) {
        if (f.number == FIELD_COLUMNS) {
            enum err_code code = add_column(r, f.bytes, e);
            if (code != ERR_OK) {
                return code;
            }
        }
    }
    return ERR_OK;
}

/* --- filters --- */

static int compare_values(const void *a, const void *b)
{
    return bytes_compare(*(const struct bytes *)a, *(const struct bytes *)b);
}

static enum err_code add_value(struct scan_request *r, struct scan_filter *filter,
                               struct bytes text, struct err *e)
{
    const struct tag *tag = &r->table->tags[filter->place];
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

static enum err_code read_filter(struct scan_request *r, struct bytes message, size_t values_max,
                                 struct err *e)
{
    struct bytes name = {0};
    size_t count = 0;
    struct cursor c = cursor_of(message);
    struct wire_field f;
    while (wire_next(&c, &f)) {
        if (f.number == 1) {
            name = wire_bytes(&c, &f);
        } else if (f.number == 2) {
            (void)wire_bytes(&c, &f);
            count++;
        }
    }
    if (c.bad) {
        return err_set(e, ERR_INVALID, "a tag filter of the request is malformed");
    }
    if (count > values_max) {
        return err_set(e, ERR_RANGE, "a tag filter has %zu values, at most %zu are allowed", count,
                       values_max);
    }
    struct scan_filter *filter = &r->filters[r->filter_count++];
    enum err_code code = table_need_tag(r->table, name, &filter->place, e);
    if (code != ERR_OK) {
        return code;
    }
    filter->any_of = arena_array(&r->arena, count + 1, sizeof *filter->any_of);
    c = cursor_of(message);
    while (code == ERR_OK && wire_next(&c, &f)) {
        code = f.number == 2 ? add_value(r, filter, f.bytes, e) : ERR_OK;
    }
    if (code == ERR_OK) {
        qsort(filter->any_of, filter->count, sizeof *filter->any_of, compare_values);
    }
    return code;
}

static enum err_code read_filters(struct scan_request *r, struct bytes request,
                                  const struct outline *o, size_t values_max, struct err *e)
{
    r->filters = arena_array(&r->arena, o->filter_count + 1, sizeof *r->filters);
    struct cursor c = cursor_of(request);
    struct wire_field f;
    enum err_code code = ERR_OK;
    while (code == ERR_OK && wire_next(&c, &f)) {
        if (f.number == FIELD_TAGS) {
            code = read_filter(r, f.bytes, values_max, e);
        }
    }
    return code;
}

/* --- conditions and groups --- */

/* The place of a column among those that are read; one more of them, if it is new. */
static size_t read_too(struct scan_request *r, size_t place)
{
    size_t i = 0;
    while (i < r->read_count && r->places[i] != place) {
        i++;
    }
    if (i == r->read_count) {
        CHECK(r->read_count + 1 < r->table->column_count);
        r->places[r->read_count++] = (uint32_t)place;
    }
    return i;
}

static enum err_code add_predicate(struct scan_request *r, struct bytes message, struct err *e)
{
    struct predicate *p = &r->predicates[r->predicate_count];
    enum err_code code = predicate_read(p, r->table, message, &r->arena, e);
    if (code == ERR_OK) {
        p->column = read_too(r, p->place);
        r->predicate_count++;
    }
    return code;
}

static enum err_code add_aggregate(struct scan_request *r, struct bytes message, struct err *e)
{
    struct aggregate *a = &r->aggregates[r->aggregate_count];
    enum err_code code = aggregate_read(a, r->table, message, &r->arena, e);
    if (code == ERR_OK) {
        a->column = a->place == 0 ? 0 : read_too(r, a->place);
        r->aggregate_count++;
    }
    return code;
}

static enum err_code add_group_tag(struct scan_request *r, struct bytes name, struct err *e)
{
    size_t place = 0;
    enum err_code code = table_need_tag(r->table, name, &place, e);
    for (size_t i = 0; i < r->group_tag_count && code == ERR_OK; i++) {
        if (r->group_tags[i] == place) {
            code = err_set(e, ERR_INVALID, "tag \"%s\" is grouped by twice",
                           r->table->tags[place].name);
        }
    }
    if (code == ERR_OK) {
        r->group_tags[r->group_tag_count++] = (uint32_t)place;
    }
    return code;
}

static enum err_code read_bucket(struct scan_request *r, struct bytes message, struct err *e)
{
    struct cursor c = cursor_of(message);
    struct wire_field f;
    while (wire_next(&c, &f)) {
        if (f.number == BUCKET_WIDTH) {
            r->scale.width = (int64_t)wire_uint(&c, &f);
        } else if (f.number == BUCKET_ORIGIN) {
            r->scale.origin = (int64_t)wire_fixed64(&c, &f);
        }
    }
    if (c.bad || r->scale.width <= 0) {
        return err_set(e, ERR_INVALID, "a time bucket must be at least one unit wide");
    }
    return ERR_OK;
}

static enum err_code check_groups(const struct outline *o, struct err *e)
{
    if (o->aggregate_count == 0 && (o->group_tag_count > 0 || o->has_bucket)) {
        return err_set(e, ERR_INVALID, "groups without an aggregate of their rows");
    }
    if (o->aggregate_count > 0 && (o->column_count > 0 || o->count_only)) {
        return err_set(e, ERR_INVALID, "aggregates beside %s",
                       o->count_only ? "a mere count of rows" : "columns of rows");
    }
    return ERR_OK;
}

static enum err_code set_order(struct scan_request *r, const struct outline *o, struct err *e)
{
    if (o->order > SCAN_TIME_DESCENDING || o->fill > BUCKET_FILL_LINEAR) {
        return err_set(e, ERR_INVALID, "an order or a way to fill gaps that is not known");
    }
    if (o->fill != BUCKET_FILL_NONE && (!o->has_bucket || o->order != SCAN_BY_SERIES)) {
        return err_set(e, ERR_INVALID, "gaps to fill %s",
                       o->has_bucket ? "in the order of time" : "without a time bucket");
    }
    if (o->order != SCAN_BY_SERIES &&
        (o->newest || o->count_only || (o->aggregate_count > 0 && !o->has_bucket))) {
        return err_set(e, ERR_INVALID, "an order by time of %s",
                       o->newest       ? "the newest row of each series"
                       : o->count_only ? "a mere count of rows"
                                       : "aggregates without a time bucket");
    }
    if (o->newest && (o->count_only || o->aggregate_count > 0)) {
        return err_set(e, ERR_INVALID, "the newest row of each series beside %s",
                       o->count_only ? "a mere count of rows" : "aggregates");
    }
    r->order = (enum scan_order)o->order;
    r->newest = o->newest;
    r->fill = (enum bucket_fill)o->fill;
    return ERR_OK;
}

static enum err_code read_groups(struct scan_request *r, struct bytes request,
                                 const struct outline *o, struct err *e)
{
    enum err_code code = check_groups(o, e);
    if (code == ERR_OK) {
        code = set_order(r, o, e);
    }
    r->predicates = arena_array(&r->arena, o->predicate_count + 1, sizeof *r->predicates);
    r->aggregates = arena_array(&r->arena, o->aggregate_count + 1, sizeof *r->aggregates);
    r->group_tags = arena_array(&r->arena, o->group_tag_count + 1, sizeof *r->group_tags);
    r->read_count = r->place_count;
    struct cursor c = cursor_of(request);
    struct wire_field f;
    while (code == ERR_OK && wire_next(&c, &f)) {
        if (f.number == FIELD_WHERE) {
            code = add_predicate(r, f.bytes, e);
        } else if (f.number == FIELD_AGGREGATES) {
            code = add_aggregate(r, f.bytes, e);
        } else if (f.number == FIELD_GROUP_BY) {
            code = add_group_tag(r, f.bytes, e);
        }
    }
    return code == ERR_OK && o->has_bucket ? read_bucket(r, o->bucket, e) : code;
}

static void set_range(struct scan_request *r, const struct outline *o)
{
    r->from = o->has_from ? (int64_t)o->from : INT64_MIN;
    r->until = INT64_MAX;
    if (o->has_until && (int64_t)o->until == INT64_MIN) {
        r->empty = true; /* nothing lies before it */
    } else if (o->has_until) {
        r->until = (int64_t)o->until - 1;
    }
    r->empty = r->empty || r->from > r->until;
    r->limit = o->limit == 0 ? UINT64_MAX : o->limit;
    r->index = UINT64_MAX;
    r->count_only = o->count_only;
}

enum err_code scan_request_read(struct scan_request *r, const struct catalog *catalog,
                                struct bytes request, struct err *e)
{
    *r = (struct scan_request){0};
    struct outline o;
    enum err_code code = read_outline(request, read_field, "scan", &o, e);
    if (code == ERR_OK) {
        code = catalog_find(catalog, o.database, o.table, &r->table, e);
    }
    if (code == ERR_OK) {
        code = table_need_id(r->table, o.table_id, false, e);
    }
    if (code == ERR_OK) {
        set_range(r, &o);
        code = read_columns(r, request, &o, e);
    }
    if (code == ERR_OK) {
        code = read_filters(r, request, &o, LIMIT_FILTER_VALUES_MAX, e);
    }
    if (code == ERR_OK) {
        code = read_groups(r, request, &o, e);
    }
    if (code != ERR_OK) {
        scan_request_deinit(r);
    }
    return code;
}

enum err_code scan_request_read_delete(struct scan_request *r, const struct catalog *catalog,
                                       struct bytes request, bool after_gaps, struct err *e)
{
    *r = (struct scan_request){0};
    struct outline o;
    enum err_code code = read_outline(request, read_delete_field, "delete", &o, e);
    if (code == ERR_OK) {
        code = catalog_find(catalog, o.database, o.table, &r->table, e);
    }
    if (code == ERR_OK) {
        code = table_need_id(r->table, o.table_id, after_gaps, e);
    }
    if (code == ERR_OK) {
        set_range(r, &o);
        code =
            read_filters(r, request, &o, SIZE_MAX, e); /* an entry of the log has its own limit */
    }
    if (code != ERR_OK) {
        scan_request_deinit(r);
    }
    return code;
}

bool scan_request_matches(const struct scan_request *r, const struct series *s)
{
    for (size_t i = 0; i < r->filter_count; i++) {
        const struct scan_filter *f = &r->filters[i];
        struct bytes value;
        bool set = tags_find(series_tags(s, r->index), r->table->tags[f->place].id, &value);
        if (set != (f->count > 0)) {
            return false;
        }
        if (set &&
            bsearch(&value, f->any_of, f->count, sizeof *f->any_of, compare_values) == NULL) {
            return false;
        }
    }
    return true;
}

/* The first filter that leaves at most one value of a tag; NULL: there is none. */
static const struct scan_filter *exact_filter(const struct scan_request *r, size_t place)
{
    for (size_t i = 0; i < r->filter_count; i++) {
        if (r->filters[i].place == place && r->filters[i].count <= 1) {
            return &r->filters[i];
        }
    }
    return NULL;
}

bool scan_request_key(const struct scan_request *r, struct buf *key)
{
    buf_reset(key);
    for (size_t place = 0; place < r->table->tag_count; place++) {
        const struct tag *tag = &r->table->tags[place];
        if (!tag->primary) {
            continue;
        }
        const struct scan_filter *f = exact_filter(r, place);
        if (f == NULL) {
            return false;
        }
        if (f->count == 1) {
            tags_put(key, tag->id, f->any_of[0]);
        }
    }
    return true;
}
