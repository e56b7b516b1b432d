/* SPDX-License-Identifier: Apache-2.0 */
/* The command `tidemark scan`, which streams the rows or aggregates of a table and prints them. */
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/text/calendar.h"
#include "base/text/quote.h"
#include "base/text/utc_text.h"
#include "cli/client/filter_review.h"
#include "cli/client/row_selection.h"
#include "cli/client/scan_message.h"
#include "cli/client/scan_query.h"
#include "cli/client/table_definition.h"
#include "cli/commands.h"
#include "csv/time_text.h"
#include "csv/value_text.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"

/* A century, which still fits 64 bits in nanoseconds. */
#define BUCKET_MS_MAX UINT64_C(3155760000000)

struct scan {
    struct cli *cli;
    struct cli_table name;
    struct table_lookup lookup;
    unsigned precision;
    bool epoch; /* print times as numbers */
    bool count_only;
    struct buf question; /* conditions and aggregates, as fields of the request */
    struct scan_aggregate_name *aggregates; /* owned; empty: scan raw rows */
    size_t aggregate_count, aggregate_capacity;
    bool timeless;        /* the response has no time column: aggregates without buckets */
    const char **columns; /* owned array of output column names: time, values, tags */
    size_t value_count;   /* number of output columns other than time and tags */
    size_t tag_count;
    struct record_writer *writer;
    struct scan_message message;
    size_t *places;     /* owned; each value column's position in the message */
    size_t *tag_places; /* owned; each output tag's position among the message's tags */
    bool started;
    bool done;
    uint64_t index;
    uint64_t rows_total;
    uint64_t age_ms;
    struct err failure; /* set if a response is malformed or the output cannot be written */
};

/* --- the request --- */

/* Appends each item of a comma-separated list to a repeated field. */
static void put_words(struct buf *out, uint32_t field, const char *list)
{
    for (const char *p = list; p != NULL && *p != '\0';) {
        size_t size = strcspn(p, ",");
        wire_put_item(out, field, bytes_of(p, size));
        p += size + (p[size] == ',' ? 1 : 0);
    }
}

/* Returns --bucket in the table's time unit, or 0 if it is not given or is not a multiple of that
 * unit. */
static uint64_t bucket_width(const struct scan *s)
{
    const Tidemark__V1__TableDefinition *t = s->lookup.table;
    uint64_t width = flag_uint(s->cli->flags, "bucket");
    if (row_selection_time_of(t) != TABLE_TIME_TIMESTAMP) {
        width *= 1000000;
        return t->time_unit_ns > 0 && width % t->time_unit_ns == 0 ? width / t->time_unit_ns : 0;
    }
    for (unsigned digits = 3; digits < s->precision; digits++) {
        width *= 10;
    }
    return width;
}

static void put_groups(const struct scan *s, struct buf *out)
{
    const struct flag_set *flags = s->cli->flags;
    const char *order = flag_text(flags, "order");
    const char *fill = flag_text(flags, "fill");
    uint64_t width = bucket_width(s);
    put_words(out, PB_SCAN_REQUEST_GROUP_BY, flag_text(flags, "group-by"));
    if (width > 0) {
        size_t mark = wire_begin(out, PB_SCAN_REQUEST_BUCKET);
        wire_put_uint(out, PB_TIME_BUCKET_WIDTH, width);
        wire_end(out, mark);
    }
    if (order != NULL) {
        wire_put_uint(out, PB_SCAN_REQUEST_ORDER,
                      (uint64_t)(order[0] == '-' ? TIDEMARK__V1__ORDER__TIME_DESCENDING
                                                 : TIDEMARK__V1__ORDER__TIME_ASCENDING));
    }
    wire_put_uint(out, PB_SCAN_REQUEST_NEWEST, flag_switch(flags, "last") ? 1 : 0);
    if (fill != NULL) {
        wire_put_uint(out, PB_SCAN_REQUEST_FILL,
                      (uint64_t)(fill[0] == 'n'   ? TIDEMARK__V1__FILL__NULL_VALUE
                                 : fill[0] == 'p' ? TIDEMARK__V1__FILL__PREVIOUS_VALUE
                                                  : TIDEMARK__V1__FILL__LINEAR_VALUE));
    }
}

static enum err_code make_request(const struct scan *s, struct buf *out, struct err *e)
{
    const struct flag_set *flags = s->cli->flags;
    if (flag_uint(flags, "bucket") > 0 && bucket_width(s) == 0) {
        return err_set(e, ERR_INVALID, "--bucket: %s",
                       s->lookup.table->time_unit_ns > 0
                           ? "the width must be a multiple of the unit of the table's time"
                           : "the time is an integer without a unit: declare it in SQL with ALTER "
                             "TABLE ... SET (time_unit = ...)");
    }
    wire_put_str(out, PB_SCAN_REQUEST_DATABASE, s->name.database);
    wire_put_str(out, PB_SCAN_REQUEST_TABLE, s->name.table);
    /* Name the time column too, because an empty list would select all columns. */
    for (size_t i = 0; flag_text(flags, "columns") != NULL && i <= s->value_count; i++) {
        wire_put_str(out, PB_SCAN_REQUEST_COLUMNS, s->columns[i]);
    }
    enum err_code code = row_selection_put(flags, s->lookup.table, out, e);
    wire_put_uint(out, PB_SCAN_REQUEST_LIMIT, flag_uint(flags, "limit"));
    wire_put_uint(out, PB_SCAN_REQUEST_STALE, flag_switch(flags, "stale") ? 1 : 0);
    wire_put_uint(out, PB_SCAN_REQUEST_COUNT_ONLY, s->count_only ? 1 : 0);
    buf_put_bytes(out, buf_bytes(&s->question));
    put_groups(s, out);
    return code;
}

/* --- the columns of the output --- */

static size_t find_column(const Tidemark__V1__TableDefinition *t, struct bytes name)
{
    size_t i = 0;
    while (i < t->n_columns && !bytes_equal(name, bytes_str(t->columns[i]->name))) {
        i++;
    }
    return i;
}

static size_t find_tag(const Tidemark__V1__TableDefinition *t, struct bytes name)
{
    size_t i = 0;
    while (i < t->n_tags && !bytes_equal(name, bytes_str(t->tags[i]->name))) {
        i++;
    }
    return i;
}

/* Chooses the output columns of an aggregate scan: the aggregates, then the tags of --group-by. */
static enum err_code choose_aggregates(struct scan *s, struct err *e)
{
    const Tidemark__V1__TableDefinition *t = s->lookup.table;
    s->columns = mem_array(1 + s->aggregate_count + t->n_tags, sizeof *s->columns);
    s->columns[0] = t->columns[0]->name;
    for (size_t i = 0; i < s->aggregate_count; i++) {
        s->columns[1 + s->value_count++] = s->aggregates[i].text;
    }
    const char *p = flag_text(s->cli->flags, "group-by");
    while (p != NULL && *p != '\0') {
        size_t size = strcspn(p, ",");
        size_t tag = find_tag(t, bytes_of(p, size));
        if (tag == t->n_tags || s->tag_count == t->n_tags) {
            return err_set(e, ERR_NOT_FOUND, "--group-by: the table has no %stag '%.*s'",
                           tag == t->n_tags ? "" : "other ", size > 80 ? 80 : (int)size, p);
        }
        s->columns[1 + s->value_count + s->tag_count++] = t->tags[tag]->name;
        p += size + (p[size] == ',' ? 1 : 0);
    }
    return ERR_OK;
}

static enum err_code choose_columns(struct scan *s, struct err *e)
{
    const Tidemark__V1__TableDefinition *t = s->lookup.table;
    const char *wanted = flag_text(s->cli->flags, "columns");
    size_t most = t->n_columns + t->n_tags + 1;
    s->columns = mem_array(most, sizeof *s->columns);
    s->columns[0] = t->columns[0]->name;
    for (const char *p = wanted; p != NULL && *p != '\0';) {
        size_t size = strcspn(p, ",");
        size_t i = find_column(t, bytes_of(p, size));
        if (i == t->n_columns || (i > 0 && s->value_count + 1 >= t->n_columns)) {
            return err_set(e, ERR_NOT_FOUND, "--columns: the table has no %scolumn '%.*s'",
                           i == t->n_columns ? "" : "other ", size > 80 ? 80 : (int)size, p);
        }
        if (i > 0) { /* the time is always the first output column */
            s->columns[1 + s->value_count++] = t->columns[i]->name;
        }
        p += size + (p[size] == ',' ? 1 : 0);
    }
    for (size_t i = 1; wanted == NULL && i < t->n_columns; i++) {
        s->columns[1 + s->value_count++] = t->columns[i]->name;
    }
    for (size_t i = 0; i < t->n_tags; i++) {
        s->columns[1 + s->value_count + s->tag_count++] = t->tags[i]->name;
    }
    return ERR_OK;
}

/* --- the response --- */

static void write_time(struct scan *s, int64_t time)
{
    if (s->epoch) {
        record_int(s->writer, time);
    } else {
        char text[UTC_TEXT_SIZE];
        record_str(s->writer, utc_text_print(time, s->precision, text));
    }
}

static void write_date(struct scan *s, int64_t days)
{
    char text[UTC_TEXT_SIZE];
    if (days == INT64_MIN || days == INT64_MAX) {
        record_str(s->writer, days < 0 ? "-infinity" : "infinity");
    } else {
        (void)utc_text_print((days % INT32_MAX) * CALENDAR_DAY_S, 0, text);
        record_text(s->writer, bytes_of(text, strcspn(text, "T")));
    }
}

static void write_row_time(struct scan *s, int64_t time)
{
    enum table_time type = row_selection_time_of(s->lookup.table);
    if (type == TABLE_TIME_TIMESTAMP) {
        write_time(s, time);
    } else if (type == TABLE_TIME_DATE && !s->epoch) {
        write_date(s, time);
    } else {
        record_int(s->writer, time);
    }
}

static void put_bytes(struct scan *s, struct bytes v)
{
    struct buf text = {0};
    quote_put_hex(&text, "\\x", v);
    record_text(s->writer, buf_bytes(&text));
    buf_deinit(&text);
}

static void put_value(struct scan *s, size_t column, size_t row)
{
    struct record_writer *w = s->writer;
    const struct scan_message *m = &s->message;
    if (scan_is_null(m, column, row)) {
        record_null(w);
        return;
    }
    switch (value_kind(m->columns[column].type)) {
    case VALUE_KIND_REAL:
        if (m->columns[column].type == VALUE_FLOAT) {
            record_float(w, scan_float(m, column, row));
        } else {
            record_double(w, scan_double(m, column, row));
        }
        break;
    case VALUE_KIND_UNSIGNED:
        record_uint(w, (uint64_t)scan_int64(m, column, row));
        break;
    case VALUE_KIND_TIME:
        write_time(s, scan_int64(m, column, row));
        break;
    case VALUE_KIND_BYTES:
        put_bytes(s, scan_string(m, column, row));
        break;
    case VALUE_KIND_BOOL:
        record_bool(w, scan_bool(m, column, row));
        break;
    case VALUE_KIND_TEXT:
        record_text(w, scan_string(m, column, row));
        break;
    case VALUE_KIND_SIGNED:
        record_int(w, scan_int64(m, column, row));
        break;
    case VALUE_KIND_NONE: /* scan_message_read() rejects such a column */
        break;
    }
}

static void put_row(struct scan *s, size_t row)
{
    const struct scan_message *m = &s->message;
    if (!s->timeless) {
        write_row_time(s, scan_int64(m, 0, row));
    }
    for (size_t i = 0; i < s->value_count; i++) {
        put_value(s, s->places[i], row);
    }
    for (size_t i = 0; i < s->tag_count; i++) {
        struct bytes text = {0};
        if (scan_tag(m, row, s->tag_places[i], &text)) {
            record_text(s->writer, text);
        } else {
            record_null(s->writer);
        }
    }
}

/* Locates the output columns in the message. Returns false if a column or tag was dropped or
 * renamed since the table was looked up. */
static bool find_places(struct scan *s)
{
    const struct scan_message *m = &s->message;
    bool all = true;
    for (size_t i = 0; i < s->value_count; i++) {
        s->places[i] = s->timeless ? 0 : 1;
        while (s->places[i] < m->column_count &&
               strcmp(m->columns[s->places[i]].name, s->columns[1 + i]) != 0) {
            s->places[i]++;
        }
        all = all && s->places[i] < m->column_count;
    }
    for (size_t i = 0; i < s->tag_count; i++) {
        all = all && s->tag_places[i] != SIZE_MAX;
    }
    return all;
}

static void find_tag_places(struct scan *s)
{
    const struct scan_message *m = &s->message;
    for (size_t i = 0; i < s->tag_count; i++) {
        const char *name = s->columns[1 + s->value_count + i];
        s->tag_places[i] = 0;
        while (s->tag_places[i] < m->tag_count &&
               strcmp(m->tag_names[s->tag_places[i]], name) != 0) {
            s->tag_places[i]++;
        }
        if (s->tag_places[i] == m->tag_count) {
            s->tag_places[i] = SIZE_MAX;
        }
    }
}

static void begin_output(struct scan *s)
{
    s->started = true;
    if (s->count_only) {
        return;
    }
    size_t first = s->timeless ? 1 : 0;
    s->writer =
        cli_list(s->cli, "rows", s->columns + first, 1 - first + s->value_count + s->tag_count);
    if (flag_switch(s->cli->flags, "escape-formulas")) {
        record_escape_formulas(s->writer);
    }
    struct json_writer *json = record_json(s->writer);
    if (json != NULL) {
        json_put_str(json, "database", s->name.database);
        json_put_str(json, "table", s->name.table);
        json_put_uint(json, "index", s->index);
    }
}

static enum cluster_wish on_message(void *context, struct bytes message)
{
    struct scan *s = context;
    if (scan_message_read(&s->message, message, &s->failure) != ERR_OK) {
        return CLUSTER_STOP;
    }
    enum value_kind time_kind = row_selection_time_of(s->lookup.table) == TABLE_TIME_TIMESTAMP
                                    ? VALUE_KIND_TIME
                                    : VALUE_KIND_SIGNED;
    if (s->message.rows > 0 && !s->timeless &&
        value_kind(s->message.columns[0].type) != time_kind) {
        (void)err_set(&s->failure, ERR_CORRUPT, "the node's response has rows without a time");
        return CLUSTER_STOP;
    }
    if (!s->started && s->message.index > 0) { /* the first message of an attempt */
        s->index = s->message.index;
        find_tag_places(s);
    }
    if (s->message.warning.size > 0) {
        (void)fprintf(s->cli->err, "tidemark: warning: %.*s\n", (int)s->message.warning.size,
                      (const char *)s->message.warning.data);
    }
    if (s->message.rows > 0 && !find_places(s)) {
        (void)err_set(&s->failure, ERR_STATE,
                      "the table was altered during the scan; run the scan again");
        return CLUSTER_STOP;
    }
    if (!s->started && (s->message.rows > 0 || s->message.done)) {
        begin_output(s);
    }
    for (size_t row = 0; !s->count_only && row < s->message.rows; row++) {
        put_row(s, row);
    }
    if (s->message.done) {
        s->done = true;
        s->rows_total = s->message.rows_total;
        s->age_ms = s->message.age_ms;
    }
    if (s->cli->out.failed) {
        (void)err_set(&s->failure, ERR_IO, "cannot write to standard output");
        return CLUSTER_STOP;
    }
    return s->started ? CLUSTER_GO_ON : CLUSTER_UNUSED;
}

/* An age of 0 means current data for a normal read, but an unknown age with --stale. */
static bool is_age_known(const struct scan *s)
{
    return s->age_ms > 0 || !flag_switch(s->cli->flags, "stale");
}

static void end_output(struct scan *s)
{
    if (s->writer == NULL) {
        return;
    }
    struct json_writer *json = record_json(s->writer);
    if (json != NULL) {
        json_put_uint(json, "rows_total", s->done ? s->rows_total : record_count(s->writer));
        json_key(json, "age_ms");
        if (is_age_known(s)) {
            json_uint(json, s->age_ms);
        } else {
            json_null(json);
        }
        json_put_bool(json, "complete", s->done);
    }
    record_close(s->writer);
    s->writer = NULL;
}

static void put_count(struct scan *s)
{
    static const char *const columns[] = {"rows", "index", "age_ms"};
    struct record_writer *w = cli_single(s->cli, columns, 3);
    record_uint(w, s->rows_total);
    record_uint(w, s->index);
    if (is_age_known(s)) {
        record_uint(w, s->age_ms);
    } else {
        record_null(w);
    }
    record_close(w);
}

static enum err_code run_request(struct scan *s, struct bytes message, struct err *e)
{
    struct cluster_request request = {
        .path = "/tidemark.v1.Data/Scan",
        .message = message,
        .manner = CLUSTER_SLOW,
    };
    enum err_code code = cluster_stream(s->cli->cluster, &request, on_message, s, e);
    if (code == ERR_CANCELLED && s->failure.code != ERR_OK) {
        code = err_set(e, s->failure.code, "%s", s->failure.text);
    }
    if (code == ERR_OK && !s->done) {
        code = err_set(e, ERR_CORRUPT, "the node's response ended early");
    }
    end_output(s);
    if (code == ERR_OK && s->count_only) {
        put_count(s);
    }
    if (code != ERR_OK && s->started && !s->count_only) {
        return err_wrap(e, "the output is incomplete");
    }
    return code;
}

static enum err_code scan_table(struct scan *s, struct err *e)
{
    enum err_code code =
        table_lookup(s->cli, &s->name, flag_switch(s->cli->flags, "stale"), &s->lookup, e);
    if (code != ERR_OK) {
        return code;
    }
    const Tidemark__V1__TableDefinition *t = s->lookup.table;
    if (!table_has_time(t)) {
        return table_refer_to_sql(t, "read it with SELECT in 'tidemark sql'", e);
    }
    s->precision = t->precision == 0 ? 3 : t->precision;
    if (t->n_columns == 0 || s->precision > 9) {
        return err_set(e, ERR_CORRUPT, "the node sent an invalid table definition");
    }
    struct buf request = {0};
    code = s->aggregate_count > 0 ? choose_aggregates(s, e) : choose_columns(s, e);
    if (code == ERR_OK) {
        s->places = mem_array(s->value_count + 1, sizeof *s->places);
        s->tag_places = mem_array(s->tag_count + 1, sizeof *s->tag_places);
        find_tag_places(s); /* marks all tags as missing until a message names them */
        code = make_request(s, &request, e);
    }
    if (code == ERR_OK) {
        code = run_request(s, buf_bytes(&request), e);
    }
    buf_deinit(&request);
    return code;
}

/* Parses --where and --aggregate, which does not need the table's definition. */
static enum err_code read_question(struct scan *s, struct err *e)
{
    const struct flag_set *flags = s->cli->flags;
    for (size_t i = 0; i < flag_list_count(flags, "where"); i++) {
        if (scan_put_condition(&s->question, flag_list_item(flags, "where", i), e) != ERR_OK) {
            return err_wrap(e, "--where");
        }
    }
    for (size_t i = 0; i < flag_list_count(flags, "aggregate"); i++) {
        const char *text = flag_list_item(flags, "aggregate", i);
        do {
            s->aggregates = mem_grow(s->aggregates, &s->aggregate_capacity, s->aggregate_count + 1,
                                     sizeof *s->aggregates);
            if (scan_put_aggregate(&s->question, &text, &s->aggregates[s->aggregate_count++], e) !=
                ERR_OK) {
                return err_wrap(e, "--aggregate");
            }
        } while (*text != '\0');
    }
    s->timeless = s->aggregate_count > 0 && flag_uint(flags, "bucket") == 0;
    if (s->aggregate_count > 0 && flag_text(flags, "columns") != NULL) {
        return err_set(
            e, ERR_INVALID,
            "--columns cannot be combined with --aggregate, which determines the columns");
    }
    return ERR_OK;
}

static void deinit_scan(struct scan *s)
{
    scan_message_deinit(&s->message);
    table_lookup_deinit(&s->lookup);
    buf_deinit(&s->question);
    mem_free(s->aggregates);
    mem_free(s->columns);
    mem_free(s->places);
    mem_free(s->tag_places);
}

static enum cli_exit run_scan(struct cli *cli)
{
    struct scan s = {
        .cli = cli,
        .epoch = strcmp(flag_text(cli->flags, "time-format"), "epoch") == 0,
        .count_only = flag_switch(cli->flags, "count"),
    };
    struct err e = {0};
    enum cli_exit exit = CLI_OK;
    if (cli_table_of(cli, cli_argument(cli, 0), &s.name, &e) != ERR_OK ||
        row_selection_check(cli->flags, &e) != ERR_OK || read_question(&s, &e) != ERR_OK) {
        exit = cli_usage(cli, "%s", e.text);
    } else if (cli_cluster(cli, &exit) != NULL) {
        struct filter_review_options review = {
            .table = &s.name, .conditions = true, .stale = flag_switch(cli->flags, "stale")};
        exit = filter_review(cli, &review);
    }
    if (exit == CLI_OK) {
        enum err_code code = scan_table(&s, &e);
        (void)text_sink_flush(&cli->out);
        exit = code == ERR_OK ? cli_done(cli) : cli_fail(cli, &e);
    }
    deinit_scan(&s);
    return exit;
}

static const struct flag_definition flags[] = {
    ROW_SELECTION_FLAGS,
    {.name = "columns",
     .type = FLAG_TEXT,
     .value_name = "NAME,...",
     .help = "print only these columns, in addition to the time and the tags"},
    {.name = "where",
     .type = FLAG_LIST,
     .value_name = "CONDITION",
     .help = "only rows that match a condition such as 'load > 90', 'state = ok' or 'load is not "
             "null'; every --where must match"},
    {.name = "aggregate",
     .type = FLAG_LIST,
     .value_name = "FUNCTION(COLUMN),...",
     .help = "print aggregates instead of rows: count, sum, avg, min, max, first, last or stddev"},
    {.name = "group-by",
     .type = FLAG_TEXT,
     .value_name = "TAG,...",
     .help = "group the aggregates by these tags"},
    {.name = "bucket",
     .type = FLAG_DURATION,
     .value_name = "TIME",
     .default_value = "0ms",
     .max = BUCKET_MS_MAX,
     .help = "group the aggregates into time buckets of this width, such as 10s, 1m or 1h"},
    {.name = "fill",
     .type = FLAG_CHOICE,
     .choices = "null|previous|linear",
     .help = "also print empty buckets, and fill them with nulls, with the previous values or by "
             "linear interpolation"},
    {.name = "order",
     .type = FLAG_CHOICE,
     .choices = "time|-time",
     .help = "sort the rows of all series by ascending (time) or descending (-time) time"},
    {.name = "last", .type = FLAG_SWITCH, .help = "only the newest row of each series"},
    {.name = "limit",
     .type = FLAG_UINT,
     .value_name = "N",
     .default_value = "0",
     .max = UINT64_MAX,
     .help = "maximum number of rows, or 0 for all"},
    {.name = "stale",
     .type = FLAG_SWITCH,
     .help = "read the node's local data, which may lack the latest writes"},
    {.name = "count", .type = FLAG_SWITCH, .help = "print only the number of rows"},
    {.name = "escape-formulas",
     .type = FLAG_SWITCH,
     .help = "in CSV, put ' before text that a spreadsheet would run as a formula"},
    {.name = "time-format",
     .type = FLAG_CHOICE,
     .choices = "rfc3339|epoch",
     .default_value = "rfc3339",
     .help = "print times as text, or as Unix timestamps in the table's precision (import reads "
             "those as epoch_ms, epoch_us or epoch_ns)"},
};

static const struct cli_command commands[] = {
    {.path = "scan",
     .arguments = "DB.TABLE",
     .arguments_min = 1,
     .arguments_max = 1,
     .summary = "print the rows of a table",
     .details =
         "  Rows are printed series by series, in time order within each series. --timeout limits\n"
         "  the time without progress, not the whole scan.\n"
         "\n"
         "  Examples:\n"
         "    tidemark scan metrics.cpu --tags host=web1,web2 --from 2026-01-01 --format csv\n"
         "    tidemark scan metrics.cpu --aggregate 'avg(load)' --group-by host --bucket 1h\n"
         "    tidemark scan metrics.cpu --where 'load > 90' --order -time --limit 10",
     .flags = flags,
     .flag_count = sizeof flags / sizeof flags[0],
     .run = run_scan},
};

const struct cli_commands commands_of_scan = CLI_COMMANDS(commands);
