/* SPDX-License-Identifier: Apache-2.0 */
/* Divides a time-series table by date, so that a reader can skip files by their times.
 *
 * Each period is read by a scan of its own, which also decodes the blocks that reach into its
 * neighbours. Days with few rows are therefore joined. That also avoids many small files. */
#include <inttypes.h>
#include <stdio.h>

#include "base/text/calendar.h"
#include "sql/transfer/export_parquet.h"
#include "tsdb/catalog/resident_series.h"
#include "tsdb/query/scan.h"
#include "tsdb/view.h"

enum { PERIOD_ROWS_MIN = 100000, SERIES_ROWS_MIN = LIMIT_BLOCK_ROWS_MAX / 4, DATE_SIZE = 31 };
enum { HIVE_DAY_MIN = -719162, HIVE_DAY_MAX = 2932896 }; /* 0001-01-01 and 9999-12-31 */

struct division {
    struct sql_arena *arena;
    struct sql_list periods;
    bool for_hive;
    int64_t day_width;
    uint64_t rows_min;
    uint64_t row_count; /* rows in the last period */
};

static void print_date(const struct division *d, int64_t day, char out[DATE_SIZE])
{
    if (d->for_hive) { /* Hive readers accept only the years 1 to 9999 */
        day = day < HIVE_DAY_MIN ? HIVE_DAY_MIN : day;
        day = day > HIVE_DAY_MAX ? HIVE_DAY_MAX : day;
    }
    struct calendar_date date = calendar_date_of(day);
    (void)snprintf(out, DATE_SIZE, "%04" PRId64 "-%02u-%02u", date.year, date.month % 100,
                   date.day % 100);
}

static void name_period(const struct division *d, struct export_period *p, int64_t first_day,
                        int64_t last_day)
{
    char first[DATE_SIZE];
    char last[DATE_SIZE];
    print_date(d, first_day, first);
    print_date(d, last_day, last);
    if (d->for_hive) {
        (void)snprintf(p->name, sizeof p->name, EXPORT_FIRST_DAY "=%s/" EXPORT_LAST_DAY "=%s",
                       first, last);
    } else if (first_day == last_day) {
        (void)snprintf(p->name, sizeof p->name, "%s", first);
    } else {
        (void)snprintf(p->name, sizeof p->name, "%s_%s", first, last);
    }
}

static void add_day(struct division *d, int64_t start, uint64_t row_count)
{
    if (d->periods.count == 0 || d->row_count >= d->rows_min) {
        struct export_period *next = sql_new(d->arena, 1, sizeof *next);
        next->start = start;
        sql_list_add(d->arena, &d->periods, next);
        d->row_count = 0;
    }
    struct export_period *p = d->periods.items[d->periods.count - 1];
    name_period(d, p, calendar_floor_div(p->start, d->day_width),
                calendar_floor_div(start, d->day_width));
    d->row_count += row_count;
}

static void divide(struct sql_execution *x, const struct table *t, struct division *d)
{
    const struct query_aggregate count = {.function = AGGREGATE_COUNT};
    const struct tsdb_query query = {.database = bytes_str(t->database),
                                     .table = bytes_str(t->name),
                                     .aggregates = &count,
                                     .aggregate_count = 1,
                                     .has_bucket = true,
                                     .bucket = {.width = d->day_width}};
    struct tsdb_scan *scan = NULL;
    struct err failure;
    enum err_code code = tsdb_scan_open_query(x->view, &query, &scan, &failure);
    for (bool more = true; more && code == ERR_OK && sql_continue(x->context);) {
        const struct scan_batch *b = NULL;
        code = tsdb_scan_next_batch(scan, EXPORT_PIECE_SIZE, &b, &failure);
        for (size_t row = 0; code == ERR_OK && row < b->row_count; row++) {
            add_day(d, (int64_t)b->columns[0].words[row], b->columns[1].words[row]);
        }
        more = code == ERR_OK && !b->done;
    }
    tsdb_scan_close(scan);
    if (code == ERR_FULL) { /* too many days to count, so the table is not divided */
        d->periods = (struct sql_list){0};
    } else if (code != ERR_OK) {
        sql_fail_with(x->context, &failure);
    }
}

bool export_has_periods(const struct table *t)
{
    return t->columns[0].type == VALUE_TIMESTAMP;
}

struct sql_list export_periods_of(struct sql_execution *x, const struct table *t, bool for_hive)
{
    struct division d = {.arena = x->arena, .for_hive = for_hive, .day_width = CALENDAR_DAY_S};
    for (uint32_t digit = 0; digit < t->precision; digit++) {
        d.day_width *= 10;
    }
    if (export_has_periods(t)) {
        d.rows_min =
            (uint64_t)resident_series_of(t->series, x->view->index).count * SERIES_ROWS_MIN;
        d.rows_min = d.rows_min > PERIOD_ROWS_MIN ? d.rows_min : PERIOD_ROWS_MIN;
        divide(x, t, &d);
    }
    if (d.periods.count == 0) {
        struct export_period *whole = sql_new(x->arena, 1, sizeof *whole);
        if (for_hive && export_has_periods(t)) { /* Trino skips a file outside the partitions */
            name_period(&d, whole, HIVE_DAY_MIN, HIVE_DAY_MAX);
        }
        sql_list_add(x->arena, &d.periods, whole);
    }
    return d.periods;
}
