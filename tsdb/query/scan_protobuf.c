/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes the protobuf requests for scans and deletes, and runs scans with protobuf responses. */
#include "tsdb/query/scan_protobuf.h"

#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire_message.h"
#include "tsdb/catalog/schema_rules.h"
#include "tsdb/query/scan_response.h"
#include "tsdb/view.h"

/* Converts a protobuf enum value. A value that is too large becomes INT8_MAX, which no enum here
 * defines. */
static unsigned enum_of(uint64_t number)
{
    return number < INT8_MAX ? (unsigned)number : INT8_MAX;
}

/* NOLINTBEGIN(clang-analyzer-optin.core.EnumCastOutOfRange): the scan refuses unknown values. */

/* --- nested messages --- */

/* A malformed bucket gets the width 0, which the scan refuses. */
static struct bucket_scale read_bucket(struct bytes message)
{
    struct bucket_scale scale = {0};
    uint64_t width = 0;
    const struct wire_target fields[] = {
        wire_to_uint(PB_TIME_BUCKET_WIDTH, &width),
        wire_to_sfixed64(PB_TIME_BUCKET_ORIGIN, &scale.origin),
    };
    bool is_read = WIRE_READ(message, fields);
    scale.width = (int64_t)width;
    return is_read ? scale : (struct bucket_scale){0};
}

/* A malformed filter gets no comparison, which the scan refuses. */
static struct query_column_filter read_column_filter(struct bytes message)
{
    struct query_column_filter filter = {0};
    uint64_t comparison = 0;
    const struct wire_target fields[] = {
        wire_to_bytes(PB_COLUMN_FILTER_COLUMN, &filter.column),
        wire_to_uint(PB_COLUMN_FILTER_COMPARISON, &comparison),
        wire_to_bytes(PB_COLUMN_FILTER_VALUE, &filter.value),
    };
    bool is_read = WIRE_READ(message, fields);
    filter.comparison = (enum comparison)enum_of(comparison);
    return is_read ? filter : (struct query_column_filter){0};
}

/* A malformed aggregate gets no function, which the scan refuses. */
static struct query_aggregate read_aggregate(struct bytes message)
{
    struct query_aggregate aggregate = {0};
    uint64_t function = 0;
    const struct wire_target fields[] = {
        wire_to_uint(PB_AGGREGATE_FUNCTION, &function),
        wire_to_bytes(PB_AGGREGATE_COLUMN, &aggregate.column),
    };
    bool is_read = WIRE_READ(message, fields);
    aggregate.function = (enum aggregate_function)enum_of(function);
    return is_read ? aggregate : (struct query_aggregate){0};
}

/* Decodes a tag filter. 'limited' is false for a delete, whose number of values is bounded only by
 * the size of its log entry. */
static enum err_code read_tag_filter(struct bytes message, bool limited, struct arena *arena,
                                     struct query_tag_filter *filter, struct err *e)
{
    *filter = (struct query_tag_filter){0};
    const struct wire_target fields[] = {
        wire_to_bytes(PB_TAG_FILTER_TAG, &filter->tag),
        wire_to_count(PB_TAG_FILTER_ANY_OF, &filter->count),
    };
    if (!WIRE_READ(message, fields)) {
        return err_set(e, ERR_INVALID, "a tag filter of the request is malformed");
    }
    enum err_code code = limited ? scan_request_check_value_count(filter->count, e) : ERR_OK;
    if (code != ERR_OK) {
        return code;
    }
    struct bytes *value = arena_array(arena, filter->count, sizeof *value);
    filter->any_of = value;
    struct cursor c = cursor_of(message);
    struct wire_field f;
    while (wire_next(&c, &f)) {
        if (f.number == PB_TAG_FILTER_ANY_OF) {
            *value++ = f.bytes;
        }
    }
    return ERR_OK;
}

/* --- ScanRequest --- */

/* The first pass reads the single fields and counts the repeated ones. */
static bool read_scan_fields(struct bytes message, struct tsdb_query *q)
{
    struct bytes bucket = {0};
    uint64_t fill = 0;
    uint64_t order = 0;
    const struct wire_target fields[] = {
        wire_to_bytes(PB_SCAN_REQUEST_DATABASE, &q->database),
        wire_to_bytes(PB_SCAN_REQUEST_TABLE, &q->table),
        wire_to_fixed64(PB_SCAN_REQUEST_TABLE_ID, &q->table_id),
        wire_to_count(PB_SCAN_REQUEST_COLUMNS, &q->column_count),
        wire_to_bool(PB_SCAN_REQUEST_HAS_FROM, &q->has_from),
        wire_to_sfixed64(PB_SCAN_REQUEST_FROM, &q->from),
        wire_to_bool(PB_SCAN_REQUEST_HAS_UNTIL, &q->has_until),
        wire_to_sfixed64(PB_SCAN_REQUEST_UNTIL, &q->until),
        wire_to_count(PB_SCAN_REQUEST_TAGS, &q->tag_filter_count),
        wire_to_count(PB_SCAN_REQUEST_WHERE, &q->column_filter_count),
        wire_to_count(PB_SCAN_REQUEST_AGGREGATES, &q->aggregate_count),
        wire_to_count(PB_SCAN_REQUEST_GROUP_BY, &q->group_by_count),
        wire_to_bytes(PB_SCAN_REQUEST_BUCKET, &bucket),
        wire_to_uint(PB_SCAN_REQUEST_FILL, &fill),
        wire_to_uint(PB_SCAN_REQUEST_ORDER, &order),
        wire_to_bool(PB_SCAN_REQUEST_NEWEST, &q->newest),
        wire_to_bool(PB_SCAN_REQUEST_COUNT_ONLY, &q->count_only),
        wire_to_uint(PB_SCAN_REQUEST_LIMIT, &q->limit),
    };
    bool is_read = WIRE_READ(message, fields);
    q->has_bucket = bucket.data != NULL;
    q->bucket = read_bucket(bucket);
    q->fill = (enum bucket_fill)enum_of(fill);
    q->order = (enum scan_order)enum_of(order);
    return is_read;
}

/* NOLINTEND(clang-analyzer-optin.core.EnumCastOutOfRange) */

static enum err_code read_lists(struct bytes message, struct arena *arena, struct tsdb_query *q,
                                struct err *e)
{
    struct bytes *column = arena_array(arena, q->column_count, sizeof *column);
    struct query_tag_filter *tag = arena_array(arena, q->tag_filter_count, sizeof *tag);
    struct query_column_filter *where = arena_array(arena, q->column_filter_count, sizeof *where);
    struct query_aggregate *aggregate = arena_array(arena, q->aggregate_count, sizeof *aggregate);
    struct bytes *group_by = arena_array(arena, q->group_by_count, sizeof *group_by);
    q->columns = column;
    q->tag_filters = tag;
    q->column_filters = where;
    q->aggregates = aggregate;
    q->group_by = group_by;
    enum err_code code = ERR_OK;
    struct cursor c = cursor_of(message);
    struct wire_field f;
    while (code == ERR_OK && wire_next(&c, &f)) {
        if (f.number == PB_SCAN_REQUEST_COLUMNS) {
            *column++ = f.bytes;
        } else if (f.number == PB_SCAN_REQUEST_TAGS) {
            code = read_tag_filter(f.bytes, true, arena, tag++, e);
        } else if (f.number == PB_SCAN_REQUEST_WHERE) {
            *where++ = read_column_filter(f.bytes);
        } else if (f.number == PB_SCAN_REQUEST_AGGREGATES) {
            *aggregate++ = read_aggregate(f.bytes);
        } else if (f.number == PB_SCAN_REQUEST_GROUP_BY) {
            *group_by++ = f.bytes;
        }
    }
    return code;
}

enum err_code scan_protobuf_decode(struct bytes message, struct arena *arena,
                                   struct tsdb_query *query, struct err *e)
{
    *query = (struct tsdb_query){0};
    if (!read_scan_fields(message, query)) {
        return err_set(e, ERR_INVALID, "the scan request is malformed");
    }
    enum err_code code = scan_request_check_counts(query, "scan", e);
    return code == ERR_OK ? read_lists(message, arena, query, e) : code;
}

/* --- DeleteRequest --- */

/* Refuses filters on tags whose stored form only SQL understands. For such a tag, the text "12"
 * could match the stored form of 0.12. */
static enum err_code add_delete_filter(struct scan_request *r, const struct query_tag_filter *f,
                                       struct err *e)
{
    size_t place = table_find_tag(r->table, f->tag, 0);
    if (place != SIZE_MAX && declared_is_encoded(&r->table->tags[place].declared)) {
        return err_set(e, ERR_INVALID, "tag \"%s\" has a type that only SQL can read: use SQL",
                       r->table->tags[place].name);
    }
    return scan_request_add_tag_filter(r, f, e);
}

/* The error of a refused delete is replicated state: a client session keeps it. So the
 * order of these checks and their texts must not change. */
enum err_code scan_protobuf_read_delete(struct scan_request *r, const struct catalog *catalog,
                                        struct bytes message, bool after_gaps, struct err *e)
{
    *r = (struct scan_request){0};
    struct tsdb_query query = {0};
    const struct wire_target fields[] = {
        wire_to_bytes(PB_DELETE_REQUEST_DATABASE, &query.database),
        wire_to_bytes(PB_DELETE_REQUEST_TABLE, &query.table),
        wire_to_fixed64(PB_DELETE_REQUEST_TABLE_ID, &query.table_id),
        wire_to_bool(PB_DELETE_REQUEST_HAS_FROM, &query.has_from),
        wire_to_sfixed64(PB_DELETE_REQUEST_FROM, &query.from),
        wire_to_bool(PB_DELETE_REQUEST_HAS_UNTIL, &query.has_until),
        wire_to_sfixed64(PB_DELETE_REQUEST_UNTIL, &query.until),
        wire_to_count(PB_DELETE_REQUEST_TAGS, &query.tag_filter_count),
    };
    if (!WIRE_READ(message, fields)) {
        return err_set(e, ERR_INVALID, "the delete request is malformed");
    }
    enum err_code code = scan_request_check_counts(&query, "delete", e);
    if (code == ERR_OK) {
        code = schema_check_tag_count(catalog_cluster_version(catalog), query.tag_filter_count, e);
    }
    if (code == ERR_OK) {
        code = scan_request_init_range(r, catalog, &query, after_gaps, e);
    }
    struct cursor c = cursor_of(message);
    struct wire_field f;
    while (code == ERR_OK && wire_next(&c, &f)) {
        if (f.number == PB_DELETE_REQUEST_TAGS) {
            struct query_tag_filter filter;
            code = read_tag_filter(f.bytes, false, &r->arena, &filter, e);
            if (code == ERR_OK) {
                code = add_delete_filter(r, &filter, e);
            }
        }
    }
    if (code != ERR_OK) {
        scan_request_deinit(r);
    }
    return code;
}

/* --- scans --- */

enum err_code tsdb_scan_open(struct tsdb_view *v, struct bytes request, struct tsdb_scan **out,
                             struct err *e)
{
    struct arena arena = {0};
    struct tsdb_query query;
    *out = NULL;
    enum err_code code = scan_protobuf_decode(request, &arena, &query, e);
    struct table *t = NULL;
    if (code == ERR_OK &&
        catalog_find(v->version->catalog, query.database, query.table, &t, NULL) == ERR_OK) {
        code = table_need_time(t, e); /* report this before any error about the table's columns */
    }
    if (code == ERR_OK) {
        code = tsdb_scan_open_query(v, &query, out, e);
    }
    if (code == ERR_OK && tsdb_scan_need_plain(*out, e) != ERR_OK) {
        code = ERR_INVALID;
        tsdb_scan_close(*out);
        *out = NULL;
    }
    arena_deinit(&arena);
    return code;
}

enum err_code tsdb_scan_next(struct tsdb_scan *s, size_t size_max, struct buf *response, bool *done,
                             struct err *e)
{
    const struct scan_batch *batch = NULL;
    enum err_code code = tsdb_scan_next_batch(s, size_max, &batch, e);
    *done = code == ERR_OK && batch->done;
    if (code == ERR_OK) {
        scan_response_encode(batch, response);
    }
    if (code == ERR_OK && batch->first) {
        struct buf warning = {0};
        tsdb_scan_print_warning(s, &warning);
        if (warning.size > 0) {
            wire_put_bytes(response, PB_SCAN_RESPONSE_WARNING, buf_bytes(&warning));
        }
        buf_deinit(&warning);
    }
    return code;
}
