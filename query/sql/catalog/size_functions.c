/* SPDX-License-Identifier: Apache-2.0 */
/* The system functions that measure tables and databases on this node.
 *
 * The size of a table is that of its compressed blocks, plus the fixed part of its rows that are
 * still in memory. The size of its index is that of its series' keys and tags. The indexes
 * that a table declares are caches, which have no size. */
#include <inttypes.h>
#include <strings.h>

#include "base/text/ascii.h"
#include "sql/catalog/sql_class.h"
#include "sql/functions/sql_cast.h"
#include "sql/functions/sql_function.h"
#include "sql/types/sql_numeric.h"
#include "sql/types/sql_text.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/catalog/table_role.h"
#include "tsdb/series/series_limits.h"

enum { OF_ROWS = 1, OF_INDEX = 2 };

static int64_t size_of(struct sql_context *c, const struct table *t, int parts)
{
    uint64_t size = (parts & OF_INDEX) != 0 ? series_usage_of_table(t).size : 0;
    if ((parts & OF_ROWS) != 0) {
        size += sql_table_size(c, t, ESTIMATE_COMMITTED).size;
    }
    return (int64_t)size;
}

static bool relation_size(struct sql_call *call)
{
    struct sql_class k;
    if (!sql_class_of_oid(call->context, call->args[0].integer, &k)) {
        return sql_return_null(call);
    }
    int parts = call->function->variant;
    if (k.kind == 'i') {
        parts = (parts & OF_ROWS) != 0 && k.index->id == 0 ? OF_INDEX : 0;
    }
    call->result.integer = k.stored != NULL ? size_of(call->context, k.stored, parts) : 0;
    return !sql_failed(call->context);
}

/* Returns the time-series table or materialized view that the first argument names, or NULL for any
 * other relation. */
static const struct table *timed_table(const struct sql_call *call)
{
    struct sql_class k;
    return sql_class_of_oid(call->context, call->args[0].integer, &k) && k.stored != NULL &&
                   (!table_has_row_ids(k.stored) || k.kind == 'm')
               ? k.stored
               : NULL;
}

static bool hypertable_size(struct sql_call *call)
{
    return timed_table(call) != NULL ? relation_size(call) : sql_return_null(call);
}

static const struct sql_column detailed_size[] = {
    {"table_bytes", SQL_INT8, -1}, {"index_bytes", SQL_INT8, -1}, {"toast_bytes", SQL_INT8, -1},
    {"total_bytes", SQL_INT8, -1}, {"node_name", SQL_NAME, -1},   {0}};

static const struct sql_column compression_stats[] = {
    {"total_chunks", SQL_INT8, -1},
    {"number_compressed_chunks", SQL_INT8, -1},
    {"before_compression_table_bytes", SQL_INT8, -1},
    {"before_compression_index_bytes", SQL_INT8, -1},
    {"before_compression_toast_bytes", SQL_INT8, -1},
    {"before_compression_total_bytes", SQL_INT8, -1},
    {"after_compression_table_bytes", SQL_INT8, -1},
    {"after_compression_index_bytes", SQL_INT8, -1},
    {"after_compression_toast_bytes", SQL_INT8, -1},
    {"after_compression_total_bytes", SQL_INT8, -1},
    {"node_name", SQL_NAME, -1},
    {0}};

enum { CHUNK_COLUMNS = 2, AFTER_COMPRESSION = 6 };

/* Returns a row with the table, index, TOAST and total size, starting at the column given by the
 * function's variant. Sizes before compression are not recorded, so they are null. */
static bool size_row(struct sql_call *call)
{
    const struct table *t = call->index == 0 ? timed_table(call) : NULL;
    size_t first = (size_t)call->function->variant;
    call->done = t == NULL;
    if (t == NULL) {
        return !sql_failed(call->context);
    }
    int64_t rows = size_of(call->context, t, OF_ROWS);
    int64_t index = size_of(call->context, t, OF_INDEX);
    const int64_t sizes[] = {rows, index, 0, rows + index};
    for (size_t i = 0; call->function->columns[i].name != NULL; i++) {
        bool is_size = i >= first && i < first + SQL_COUNT(sizes);
        call->row[i] = (struct sql_datum){sql_integer(is_size ? sizes[i - first] : 0),
                                          !is_size && i >= CHUNK_COLUMNS};
    }
    return !sql_failed(call->context);
}

static bool approximate_row_count(struct sql_call *call)
{
    struct sql_context *c = call->context;
    struct sql_class k;
    if (!sql_class_of_oid(c, call->args[0].integer, &k) || k.stored == NULL) {
        return sql_return_null(call);
    }
    call->result.integer = (int64_t)sql_table_size(c, k.stored, ESTIMATE_COMMITTED).row_count;
    return !sql_failed(c);
}

/* A relation has no forks but the main one. */
static bool fork_size(struct sql_call *call)
{
    call->result.integer = 0;
    return !bytes_equal(*call->args[1].text, bytes_str("main")) || relation_size(call);
}

/* Sums the sizes of the visible tables in 'database', or in all databases if it is NULL. */
static bool sum_sizes(struct sql_call *call, const char *database)
{
    const struct catalog *catalog = call->context->catalog;
    call->result.integer = 0;
    const struct table *t = NULL;
    for (size_t at = 0; (t = catalog_next(catalog, TABLES_NAMED, database, &at)) != NULL;) {
        if (sql_class_may_see(call->context, t)) {
            call->result.integer += size_of(call->context, t, OF_ROWS | OF_INDEX);
        }
    }
    return !sql_failed(call->context);
}

static bool database_size(struct sql_call *call)
{
    bool by_oid = call->types[0] == SQL_OID;
    const char *name = NULL;
    for (size_t position = 0; (name = sql_database_next(call->context, &position)) != NULL;) {
        if (by_oid ? sql_database_oid(name) == call->args[0].integer
                   : bytes_equal(bytes_str(name), *call->args[0].text)) {
            return sum_sizes(call, name);
        }
    }
    return by_oid ? sql_return_null(call)
                  : sql_fail(call->context, SQLSTATE_INVALID_CATALOG_NAME,
                             "database \"%s\" does not exist",
                             sql_string(call->arena, *call->args[0].text));
}

static bool tablespace_size(struct sql_call *call)
{
    return sum_sizes(call, NULL);
}

static const char *const units[] = {"bytes", "kB", "MB", "GB", "TB", "PB"};

static bool size_bytes(struct sql_call *call)
{
    char *text = sql_string(call->arena, *call->args[0].text);
    size_t end = strlen(text);
    while (end > 0 && text[end - 1] == ' ') {
        text[--end] = 0;
    }
    while (end > 0 && ascii_is_letter((uint8_t)text[end - 1])) {
        end--;
    }
    size_t unit = 0;
    while (text[end] != 0 && strcasecmp(text + end, units[unit]) != 0) {
        if (++unit == SQL_COUNT(units)) {
            sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE, "invalid size: \"%.100s\"",
                     text);
            sql_hint(call->context, "The units are bytes, kB, MB, GB, TB and PB.");
            return false;
        }
    }
    if (!sql_input(call->arena, SQL_NUMERIC, bytes_of(text, end), &call->result)) {
        return false;
    }
    call->result.numeric =
        sql_numeric_multiply(call->arena, call->result.numeric,
                             sql_numeric_of(call->arena, INT64_C(1) << (10 * unit), 0));
    return sql_cast(call->arena, SQL_NUMERIC, SQL_INT8, &call->result);
}

/* Takes the first unit in which the size, rounded half away from zero, is below 10240. */
static bool size_pretty(struct sql_call *call)
{
    union sql_value value = call->args[0];
    if (!sql_cast(call->arena, call->types[0], SQL_INT8, &value)) {
        return false;
    }
    uint64_t size = value.integer < 0 ? -(uint64_t)value.integer : (uint64_t)value.integer;
    uint64_t shown = size;
    size_t unit = 0;
    while (shown >= 10240 && unit + 1 < SQL_COUNT(units)) {
        unit++;
        shown = ((size >> ((10 * unit) - 1)) + 1) / 2;
    }
    struct buf text = {0};
    buf_printf(&text, "%s%" PRIu64 " %s", value.integer < 0 ? "-" : "", shown, units[unit]);
    return sql_return_buf(call, &text);
}

#define SIZE_ROW(name, first, shown)                                                               \
    {name,                                                                                         \
     SQL_RECORD,                                                                                   \
     {SQL_REGCLASS},                                                                               \
     size_row,                                                                                     \
     SQL_READS_CATALOG | SQL_RETURNS_SET,                                                          \
     .variant = (first),                                                                           \
     .parameters = "hypertable",                                                                   \
     .columns = (shown)}

static const struct sql_function functions[] = {
    SIZE_ROW("hypertable_detailed_size", 0, detailed_size),
    SIZE_ROW("hypertable_compression_stats", AFTER_COMPRESSION, compression_stats),
    SIZE_ROW("hypertable_columnstore_stats", AFTER_COMPRESSION, compression_stats),
    {"pg_relation_size",
     SQL_INT8,
     {SQL_REGCLASS},
     relation_size,
     SQL_READS_CATALOG,
     .variant = OF_ROWS},
    {"pg_relation_size",
     SQL_INT8,
     {SQL_REGCLASS, SQL_TEXT},
     fork_size,
     SQL_READS_CATALOG,
     .variant = OF_ROWS},
    {"pg_table_size",
     SQL_INT8,
     {SQL_REGCLASS},
     relation_size,
     SQL_READS_CATALOG,
     .variant = OF_ROWS},
    {"pg_indexes_size",
     SQL_INT8,
     {SQL_REGCLASS},
     relation_size,
     SQL_READS_CATALOG,
     .variant = OF_INDEX},
    {"pg_total_relation_size",
     SQL_INT8,
     {SQL_REGCLASS},
     relation_size,
     SQL_READS_CATALOG,
     .variant = OF_ROWS | OF_INDEX},
    {"hypertable_size",
     SQL_INT8,
     {SQL_REGCLASS},
     hypertable_size,
     SQL_READS_CATALOG,
     .variant = OF_ROWS | OF_INDEX},
    {"approximate_row_count",
     SQL_INT8,
     {SQL_REGCLASS},
     approximate_row_count,
     .flags = SQL_READS_CATALOG},
    {"pg_database_size", SQL_INT8, {SQL_NAME}, database_size, .flags = SQL_READS_CATALOG},
    {"pg_database_size", SQL_INT8, {SQL_OID}, database_size, .flags = SQL_READS_CATALOG},
    {"pg_tablespace_size", SQL_INT8, {SQL_OID}, tablespace_size, .flags = SQL_READS_CATALOG},
    {"pg_size_bytes", SQL_INT8, {SQL_TEXT}, .call = size_bytes},
    {"pg_size_pretty", SQL_TEXT, {SQL_INT8}, .call = size_pretty},
    {"pg_size_pretty", SQL_TEXT, {SQL_NUMERIC}, .call = size_pretty},
};

const struct sql_function_set sql_size_functions = {functions, SQL_COUNT(functions)};
