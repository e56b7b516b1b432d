/* SPDX-License-Identifier: Apache-2.0 */
/* Evaluates the values of pushed conditions, and turns them into the filters of a query. */
#include <inttypes.h>
#include <math.h>

#include "sql/core/sql_check.h"
#include "sql/executor/scan/scans.h"
#include "sql/executor/scan/target_windows.h"
#include "sql/types/sql_numeric.h"
#include "sql/types/sql_time.h"
#include "tsdb/catalog/time_unit.h"

/* Returns the range of stored integers that satisfy 'comparison' with a value, given that those in
 * [first, end) equal the value. For <>, it returns the range of equal integers. */
static struct query_range integer_range(unsigned comparison, sql_wide first, sql_wide end)
{
    if (comparison == (SQL_LESS | SQL_GREATER)) {
        comparison = SQL_EQUAL;
    }
    bool equal = (comparison & SQL_EQUAL) != 0;
    sql_wide low = equal ? first : end;
    sql_wide high = (equal ? end : first) - 1;
    if ((comparison & SQL_LESS) != 0) {
        low = INT64_MIN;
    }
    if ((comparison & SQL_GREATER) != 0) {
        high = INT64_MAX;
    }
    return low <= high ? (struct query_range){.low = (int64_t)low, .high = (int64_t)high}
                       : (struct query_range){.low = INT64_MAX, .high = INT64_MIN};
}

/* Like integer_range(), for floats. NaN equals itself and is greater than all other values. */
static struct query_range real_range(unsigned comparison, double value)
{
    if (comparison == (SQL_LESS | SQL_GREATER)) {
        comparison = SQL_EQUAL;
    }
    bool less = (comparison & SQL_LESS) != 0;
    bool equal = (comparison & SQL_EQUAL) != 0;
    bool greater = (comparison & SQL_GREATER) != 0;
    struct query_range r = {
        .real_low = -HUGE_VAL, .real_high = HUGE_VAL, .has_nan = isnan(value) ? equal : greater};
    if (isnan(value) ? !less : !equal && isinf(value) && (value > 0) == greater) {
        r.real_low = HUGE_VAL;
        r.real_high = -HUGE_VAL;
    } else if (!isnan(value)) {
        r.real_low = equal ? value : nextafter(value, HUGE_VAL);
        r.real_high = equal ? value : nextafter(value, -HUGE_VAL);
        if (less) {
            r.real_low = -HUGE_VAL;
        }
        if (greater) {
            r.real_high = HUGE_VAL;
        }
    }
    return r;
}

static struct sql_stored_type type_of(const struct sql_operator *op, const struct sql_pushed *test)
{
    return sql_stored_type_of(op->plan->scan.table, (struct stored_index){test->source});
}

struct query_range sql_test_range(struct sql_operator *op, const struct sql_pushed *test,
                                  union sql_value value)
{
    struct sql_stored_type type = type_of(op, test);
    if (value_is_real(type.stored)) {
        return real_range(test->comparison, value.real);
    }
    struct sql_word_range equal = sql_stored_words_of(&op->scratch, &type, value);
    return integer_range(test->comparison, equal.first, equal.end);
}

struct bytes sql_stored_bytes(const struct sql_stored_type *type, union sql_value value)
{
    return type->type == SQL_BPCHAR ? sql_unpadded(*value.text) : *value.text;
}

static void narrow_times(struct tsdb_query *q, struct query_range range)
{
    q->from = range.low > q->from ? range.low : q->from;
    if (range.high < INT64_MAX && (!q->has_until || range.high < q->until)) {
        q->has_until = true;
        q->until = range.high + 1;
    }
}

/* Returns the stored range for comparing a timestamp column with a timestamptz. A margin of two
 * days covers any change of the zone's offset. */
static struct query_range local_range(struct sql_operator *op, const struct sql_pushed *test,
                                      int64_t code)
{
    const struct time_zone *zone = op->run->context->settings->zone;
    if (zone == NULL || !sql_time_is_finite(code)) {
        return sql_test_range(op, test, sql_integer(code));
    }
    sql_wide local = sql_to_local(zone, sql_time_nanos(code));
    sql_wide margin = time_zone_is_fixed(zone) ? 0 : 2 * (sql_wide)SQL_DAY;
    return (struct query_range){
        .low = sql_test_range(op, test, sql_integer(sql_time_clamp(local - margin))).low,
        .high = sql_test_range(op, test, sql_integer(sql_time_clamp(local + margin))).high};
}

/* Returns the stored range for comparing a date or integer column with a value of a finer type. The
 * range has a margin for zones and rounding, so the plan tests the rows again. A value near the
 * limits of int64 narrows nothing. */
static struct query_range rounded_range(struct sql_operator *op, const struct sql_pushed *test,
                                        enum sql_type type, union sql_value value)
{
    enum { FLOAT_BITS = 50 };
    int64_t near = INT64_MAX;
    if (type == SQL_NUMERIC) {
        if (sql_numeric_kind(value.numeric) != SQL_NUMERIC_FINITE ||
            !sql_numeric_integer(sql_numeric_round(&op->scratch, value.numeric, 0, SQL_ROUND_FLOOR),
                                 &near)) {
            near = INT64_MAX;
        }
    } else if (type == SQL_FLOAT8) {
        if (fabs(value.real) < (double)SQL_TIME_EXACT) {
            near = (int64_t)value.real;
        }
    } else if (sql_time_is_finite(value.integer)) {
        near = (int64_t)sql_floor_divide(sql_time_nanos(value.integer), SQL_DAY);
    }
    if (near > SQL_TIME_EXACT || near < -SQL_TIME_EXACT) {
        return (struct query_range){.low = INT64_MIN, .high = INT64_MAX};
    }
    int64_t margin = 2 + ((near < 0 ? -near : near) >> FLOAT_BITS);
    return integer_range(test->comparison | SQL_EQUAL, near - margin, near + margin + 1);
}

static struct query_range time_range(struct sql_operator *op, const struct sql_pushed *test,
                                     union sql_value value)
{
    enum sql_type own = type_of(op, test).type;
    enum sql_type other = test->value != NULL ? test->value->type : own;
    if (own == SQL_TIMESTAMP && other == SQL_TIMESTAMPTZ) {
        return local_range(op, test, value.integer);
    }
    if (table_has_counted_time(op->plan->scan.table) && other != SQL_DATE &&
        !sql_type_is_integer(other)) {
        return rounded_range(op, test, other, value);
    }
    return sql_test_range(op, test, value);
}

static struct query_column_filter
column_filter(struct sql_operator *op, const struct sql_pushed *test, union sql_value value)
{
    static const enum comparison comparisons[] = {
        COMPARISON_IS_NULL,          COMPARISON_LESS,       COMPARISON_EQUAL,
        COMPARISON_LESS_OR_EQUAL,    COMPARISON_GREATER,    COMPARISON_NOT_EQUAL,
        COMPARISON_GREATER_OR_EQUAL, COMPARISON_IS_NOT_NULL};
    const struct table *t = op->plan->scan.table;
    struct query_column_filter filter = {.column = bytes_str(t->columns[test->source].name),
                                         .comparison = comparisons[test->comparison]};
    if (test->value == NULL) {
        return filter;
    }
    struct query_range *range = sql_new(&op->arena, 1, sizeof *range);
    filter.range = range;
    struct sql_stored_type type = type_of(op, test);
    if (value_is_long(type.stored)) {
        filter.value = *sql_text(&op->arena, sql_stored_bytes(&type, value)).text;
    } else {
        *range = sql_test_range(op, test, value);
        if (filter.comparison != COMPARISON_NOT_EQUAL) {
            filter.comparison = COMPARISON_EQUAL;
        }
    }
    return filter;
}

/* Appends a tag value in the text form that storage uses. Returns false if no stored tag can equal
 * the value. */
static bool print_tag(struct sql_operator *op, const struct sql_stored_type *type,
                      union sql_value value, struct buf *out)
{
    if (type->stored == VALUE_STRING) {
        buf_put_bytes(out, sql_stored_bytes(type, value));
        return true;
    }
    if (type->stored == VALUE_BYTES) {
        return value_print_tag(VALUE_BYTES, sql_stored_bytes(type, value), out);
    }
    struct sql_word_range equal = sql_stored_words_of(&op->scratch, type, value);
    buf_printf(out, "%" PRId64, (int64_t)equal.first);
    return equal.first < equal.end;
}

/* Builds the storage filter for a tag, leaving out the values that the tag cannot have. */
static struct query_tag_filter tag_filter(struct sql_operator *op, const struct sql_pushed *test,
                                          const struct sql_array *values)
{
    const char *name = table_field(op->plan->scan.table, (struct stored_index){test->source}).name;
    struct sql_stored_type type = type_of(op, test);
    struct bytes *texts = sql_take(&op->arena, values->count * sizeof *texts);
    struct query_tag_filter filter = {bytes_str(name), texts, 0};
    struct buf text = {0};
    struct buf stored = {0};
    for (size_t i = 0; i < values->count; i++) {
        buf_reset(&text);
        buf_reset(&stored);
        struct err e;
        if (values->nulls[i] == 0 && print_tag(op, &type, values->values[i], &text) &&
            value_parse_tag(type.stored, type.size_max, buf_bytes(&text), &stored, &e) == ERR_OK) {
            texts[filter.count++] = *sql_text(&op->arena, buf_bytes(&text)).text;
        }
    }
    buf_deinit(&text);
    buf_deinit(&stored);
    return filter;
}

bool sql_test_values(struct sql_operator *op, const struct sql_pushed *test, struct sql_array *out)
{
    *out = (struct sql_array){0};
    if (test->join != NULL && test->key >= test->join->values.count) {
        const struct sql_array *extreme =
            op->run->notices[test->join->id].extremes[test->key - test->join->values.count];
        if (extreme != NULL) {
            *out = *extreme;
        }
        return extreme != NULL;
    }
    if (test->join != NULL) {
        const struct sql_rows *keys = op->run->notices[test->join->id].keys;
        if (keys != NULL) {
            out->count = keys->count;
            out->values = keys->columns[test->key].values;
            out->nulls = keys->columns[test->key].nulls;
        }
        return keys != NULL;
    }
    struct sql_datum datum = sql_eval_single(op, test->value);
    if (datum.null || sql_failed(op->run->context)) {
        return true;
    }
    if (test->condition->kind == SQL_EXPR_ANY) {
        *out = *datum.value.array;
    } else {
        *out = (struct sql_array){.count = 1,
                                  .values = sql_take(&op->scratch, sizeof *out->values),
                                  .nulls = sql_new(&op->scratch, 1, 1)};
        out->values[0] = datum.value;
    }
    return true;
}

static bool add_tag_filter(struct sql_operator *op, const struct sql_pushed *test,
                           struct query_tag_filter *filters, size_t *count)
{
    struct sql_array values;
    if (!sql_test_values(op, test, &values) || values.count > LIMIT_FILTER_VALUES_MAX) {
        /* Skip the filter: the plan's conditions or the join select the series anyway. */
        return true;
    }
    filters[*count] = tag_filter(op, test, &values);
    return filters[(*count)++].count > 0;
}

/* Narrows the times, or the values of a column, to the span in which the keys of a join can have
 * partners. */
static void add_join_span(struct sql_operator *op, const struct sql_pushed *test,
                          struct query_column_filter *filters, struct tsdb_query *query)
{
    struct sql_array keys;
    if (!sql_test_values(op, test, &keys)) {
        return;
    }
    struct query_range *span = sql_take(&op->arena, sizeof *span);
    *span = (struct query_range){INT64_MAX, INT64_MIN, HUGE_VAL, -HUGE_VAL, false};
    for (size_t i = 0; i < keys.count; i++) {
        struct query_range r =
            keys.nulls[i] == 0 ? sql_test_range(op, test, keys.values[i]) : *span;
        span->low = r.low < span->low ? r.low : span->low;
        span->high = r.high > span->high ? r.high : span->high;
        span->real_low = fmin(r.real_low, span->real_low);
        span->real_high = fmax(r.real_high, span->real_high);
        span->has_nan |= r.has_nan;
    }
    if (test->source == 0) {
        narrow_times(query, *span);
    } else {
        filters[query->column_filter_count++] = (struct query_column_filter){
            .column = bytes_str(op->plan->scan.table->columns[test->source].name),
            .comparison = COMPARISON_EQUAL,
            .range = span};
    }
}

/* Sets the time range, or adds a column filter. */
static bool add_column_test(struct sql_operator *op, const struct sql_pushed *test,
                            struct query_column_filter *filters, struct tsdb_query *query)
{
    struct sql_datum datum =
        test->value != NULL ? sql_eval_single(op, test->value) : (struct sql_datum){0};
    if (datum.null || sql_failed(op->run->context)) {
        return false;
    }
    if (test->source == 0) {
        narrow_times(query, time_range(op, test, datum.value));
    } else {
        filters[query->column_filter_count++] = column_filter(op, test, datum.value);
    }
    return true;
}

/* The conditions without columns come first, because they may guard the values of the others. */
static bool passes_constant_conditions(struct sql_operator *op)
{
    for (uint32_t i = 0; i < op->plan->conditions.count; i++) {
        const struct sql_expr *e = op->plan->conditions.items[i];
        if ((e->traits & SQL_HAS_COLUMN) == 0) {
            struct sql_datum holds = sql_eval_single(op, e);
            if (holds.null || holds.value.integer == 0) {
                return false;
            }
        }
    }
    return true;
}

bool sql_scan_filters(struct sql_operator *op, struct tsdb_query *query)
{
    const struct table *t = op->plan->scan.table;
    struct sql_list pushed = op->plan->scan.pushed;
    struct sql_list listed = op->plan->scan.listed;
    struct query_tag_filter *tags =
        sql_take(&op->arena, (pushed.count + listed.count) * sizeof *tags);
    struct query_column_filter *columns =
        sql_take(&op->arena, (pushed.count + listed.count) * sizeof *columns);
    *query = (struct tsdb_query){.database = bytes_str(t->database),
                                 .table = bytes_str(t->name),
                                 .has_from = true,
                                 .from = INT64_MIN,
                                 .tag_filters = tags,
                                 .column_filters = columns};
    bool possible = passes_constant_conditions(op);
    for (uint32_t i = 0; i < pushed.count && possible; i++) {
        const struct sql_pushed *test = pushed.items[i];
        possible = test->source < t->column_count
                       ? add_column_test(op, test, columns, query)
                       : add_tag_filter(op, test, tags, &query->tag_filter_count);
    }
    for (uint32_t i = 0; i < listed.count && possible; i++) {
        const struct sql_pushed *test = listed.items[i];
        if (test->source >= t->column_count) {
            possible = add_tag_filter(op, test, tags, &query->tag_filter_count);
        } else if (test->join != NULL && !table_has_row_ids(t)) {
            add_join_span(op, test, columns, query);
        }
    }
    if (op->plan->scan.rollup.view != NULL) {
        /* A materialized view must be read as aggregates or states. A plain scan of rows would miss
         * its frozen buckets. */
        possible = SQL_CHECK(op->run->context, op->plan->scan.aggregates.count > 0 ||
                                                   op->plan->scan.rollup.states != NULL) &&
                   possible;
        sql_widen_to_buckets(op, query);
    }
    if (possible && op->run->target != NULL) {
        sql_target_windows_narrow(op, query);
    }
    return possible;
}
