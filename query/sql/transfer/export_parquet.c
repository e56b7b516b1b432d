/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the rows of a table or a query as Parquet files. */
#include "sql/transfer/export_parquet.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "base/version.h"
#include "sql/catalog/sql_class.h"
#include "sql/functions/text/sql_chars.h"
#include "sql/parser/sql_lexer.h"
#include "sql/session/sql_session.h"
#include "tsdb/query/scan.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/view.h"

enum {
    GROUP_ROWS_MAX = 128 * 1024,
    GROUP_SIZE_MAX = 32 * LIMIT_MIB,
    GROUP_SHARE = 8, /* a row group may use 1/GROUP_SHARE of the statement's memory */
    FILE_SIZE_MAX = 256 * LIMIT_MIB,
    FOOTER_SIZE_MAX = 8 * LIMIT_MIB,
    QUERY_STEP_ROWS = 16,
    /* The gap between the Parquet field ids of two columns; tag ids lie halfway between. */
    FIELD_ID_STEP = 10,
    NAME_SIZE = SQL_LIMIT_NAME_SIZE + 32,
};

_Static_assert(2 * PARQUET_FIELD_IDS <= FIELD_ID_STEP, "the ids of two fields do not overlap");

/* The files of one table or query. */
struct files {
    struct exporter *exporter;
    struct sql_context *context;
    struct sql_arena arena; /* holds the columns and fields */
    struct sql_arena values;
    struct buf scratch;
    struct export_column *columns;
    size_t column_count;
    struct parquet_writer *writer;
    size_t accounted_size;
    bool for_hive;
    bool has_day_keys; /* the directory names contain first_day= and last_day= */

    const char *dir;
    const char *period; /* the subdirectory of 'dir'; may be empty */
    bool has_file;      /* a file is open */
    uint64_t file_count;
    uint64_t rows_max;  /* maximum rows per file */
    uint64_t rows_left; /* rows that still fit in the current file */
    uint64_t row_count;
};

/* --- fields --- */

static bool differ_only_in_case(const char *one, const char *other)
{
    struct bytes a = bytes_str(one);
    struct bytes b = bytes_str(other);
    size_t at_a = 0;
    size_t at_b = 0;
    while (at_a < a.size && at_b < b.size) {
        if (sql_char_lower(sql_char_next(a, &at_a)) != sql_char_lower(sql_char_next(b, &at_b))) {
            return false;
        }
    }
    return at_a == a.size && at_b == b.size;
}

/* Whether a field name is already used. For Hive, case is ignored, as Spark and Trino do. */
static bool is_taken(const struct files *f, const struct parquet_field *fields, size_t count,
                     const char *name)
{
    bool taken = f->has_day_keys && (differ_only_in_case(name, EXPORT_FIRST_DAY) ||
                                     differ_only_in_case(name, EXPORT_LAST_DAY));
    for (size_t i = 0; i < count && !taken; i++) {
        taken = f->for_hive ? differ_only_in_case(fields[i].name, name)
                            : strcmp(fields[i].name, name) == 0;
    }
    return taken;
}

/* Returns 'name', with the field's position as a suffix if an earlier field has the same name. */
static const char *free_name(struct files *f, const struct parquet_field *fields, size_t count,
                             const char *name)
{
    char other[NAME_SIZE];
    (void)snprintf(other, sizeof other, "%s", name);
    for (size_t number = count + 1; is_taken(f, fields, count, other); number++) {
        (void)snprintf(other, sizeof other, "%.*s_%zu", NAME_SIZE - 24, name, number);
    }
    if (strcmp(other, name) != 0) {
        sql_session_notice(f->exporter->x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                           "column %zu is named \"%s\" in the file, because \"%s\" is taken",
                           count + 1, other, name);
    }
    return sql_string(&f->arena, bytes_str(other));
}

/* Fills 'fields' and returns their number. The extra nanosecond fields come last, so that the
 * columns keep their positions. */
static size_t list_fields(struct files *f, struct parquet_field *fields)
{
    size_t count = 0;
    for (; count < f->column_count; count++) {
        struct export_column *k = &f->columns[count];
        export_column_choose(k, f->for_hive);
        k->field.name = free_name(f, fields, count, k->field.name);
        fields[count] = k->field;
    }
    for (size_t i = 0; i < f->column_count; i++) {
        char name[NAME_SIZE];
        if (f->columns[i].has_nanos) {
            (void)snprintf(name, sizeof name, "%s_nanos", fields[i].name);
            fields[count] = (struct parquet_field){.name = free_name(f, fields, count, name),
                                                   .id = fields[i].id + 1,
                                                   .type = PARQUET_INT16};
            count++;
        }
    }
    return count;
}

/* --- files --- */

static bool write_bytes(void *owner, struct bytes bytes)
{
    struct files *f = owner;
    return export_put_data(f->exporter, bytes);
}

/* The caller must then set 'form', field.name and field.id of each column. */
static void init_files(struct files *f, struct exporter *e, const char *dir, size_t column_count)
{
    struct sql_context *c = e->x->context;
    *f = (struct files){.exporter = e, .context = c, .dir = dir, .period = ""};
    f->arena.context = f->values.context = c;
    f->columns = sql_new(&f->arena, column_count, sizeof *f->columns);
    f->column_count = column_count;
    f->for_hive = transfer_has(e->options, TRANSFER_HIVE);
    f->rows_max = transfer_number(e->options, TRANSFER_CHUNK_ROWS, 0);
    f->rows_max = f->rows_max > 0 ? f->rows_max : UINT64_MAX;
    buf_reserve(&f->scratch, 1);
}

static void open_writer(struct files *f)
{
    struct parquet_field *fields = sql_new(&f->arena, 2 * f->column_count, sizeof *fields);
    size_t share = f->context->settings->memory_limit / GROUP_SHARE;
    const struct parquet_options options = {
        .fields = fields,
        .field_count = list_fields(f, fields),
        .program = "tidemark version " TIDEMARK_VERSION,
        .compresses = transfer_compresses(f->exporter->options),
        .group_rows_max = GROUP_ROWS_MAX,
        .group_size_max = share > 0 && share < GROUP_SIZE_MAX ? share : GROUP_SIZE_MAX,
        .write = write_bytes,
        .owner = f};
    f->writer = parquet_writer_open(&options);
    for (size_t i = 0, extra = f->column_count; i < f->column_count; i++) {
        struct export_column *k = &f->columns[i];
        k->values = &f->values;
        k->scratch = &f->scratch;
        k->out = parquet_writer_columns(f->writer, i);
        k->nanos = k->has_nanos ? parquet_writer_columns(f->writer, extra++) : NULL;
    }
}

static void begin_file(struct files *f)
{
    char name[IO_PATH_MAX];
    (void)snprintf(name, sizeof name, "%s%s%s%sn1.%" PRIu64 ".parquet", f->dir,
                   f->dir[0] != 0 ? "/" : "", f->period, f->period[0] != 0 ? "/" : "",
                   f->file_count++);
    f->has_file = !sql_failed(f->context) &&
                  transfer_output_put(&f->exporter->output, EXPORT_FILE, bytes_str(name));
    f->rows_left = f->rows_max;
}

static void end_file(struct files *f)
{
    if (f->has_file && !sql_failed(f->context) && !parquet_writer_end_file(f->writer)) {
        CHECK(sql_failed(f->context));
    }
    f->has_file = false;
}

/* Opens a file if necessary, and returns how many of 'count' rows fit in it. */
static size_t begin_rows(struct files *f, size_t count)
{
    if (!f->has_file) {
        begin_file(f);
    }
    return count < f->rows_left ? count : (size_t)f->rows_left;
}

/* Completes 'count' rows, and ends the file if it is full. After a failure nothing is written,
 * because the columns may differ in length. */
static void end_rows(struct files *f, size_t count)
{
    sql_arena_reset(&f->values);
    if (sql_failed(f->context) || !parquet_writer_end_rows(f->writer, count)) {
        return;
    }
    f->row_count += count;
    f->rows_left -= count;
    if (f->rows_left == 0 || parquet_writer_file_size(f->writer) >= FILE_SIZE_MAX ||
        parquet_writer_footer_size(f->writer) >= FOOTER_SIZE_MAX) {
        end_file(f);
    }
}

static void account(struct files *f, size_t size)
{
    sql_account(f->context, f->accounted_size, size);
    f->accounted_size = size;
}

/* Finishes the output and returns the row count. An empty result still gets one file with the
 * schema. */
static uint64_t close_files(struct files *f)
{
    if (f->file_count == 0) {
        begin_file(f);
    }
    end_file(f);
    for (size_t i = 0; i < f->column_count && !sql_failed(f->context); i++) {
        export_column_report(&f->columns[i], f->exporter->x->session);
    }
    parquet_writer_close(f->writer);
    account(f, 0);
    buf_deinit(&f->scratch);
    sql_arena_deinit(&f->values);
    sql_arena_deinit(&f->arena);
    return f->row_count;
}

/* --- tables --- */

/* Rows of one series in a batch. */
struct run {
    const struct scan_batch *batch;
    size_t series;
    size_t first;
    size_t count;
};

static void add_column_run(struct export_column *k, const struct batch_column *column, struct run r)
{
    const uint64_t *words = column->words + r.first;
    const uint8_t *nulls = column->nulls != NULL ? column->nulls + r.first : NULL;
    if (export_column_takes_words(k)) {
        parquet_column_add_rows(k->out, (struct parquet_words){words, r.count}, nulls);
        return;
    }
    bool is_long = value_is_long(column->type);
    for (size_t i = 0; i < r.count && !sql_failed(k->values->context); i++) {
        struct sql_stored_value value = {.word = words[i]};
        if (nulls != NULL && nulls[i] != 0) {
            export_column_add_nulls(k, 1);
            continue;
        }
        if (is_long) {
            value.bytes = scan_batch_string(r.batch, value.word);
        }
        export_column_add_stored(k, value, 1);
    }
}

static void add_run(struct files *f, struct run r)
{
    const struct table *t = r.batch->table;
    for (size_t i = 0; i < f->column_count && !sql_failed(f->context); i++) {
        struct export_column *k = &f->columns[i];
        size_t index = table_stored_index(t, (struct declared_index){i}).in_storage;
        if (index < t->column_count) {
            add_column_run(k, &r.batch->columns[index], r);
            continue;
        }
        CHECK(r.batch->tag_positions[index - t->column_count] == index - t->column_count);
        struct batch_tag tag = scan_batch_tag(r.batch, r.series, index - t->column_count);
        if (tag.null) {
            export_column_add_nulls(k, r.count);
        } else {
            export_column_add_stored(k, (struct sql_stored_value){tag.word, tag.text}, r.count);
        }
    }
}

static void add_scan_batch(struct files *f, const struct scan_batch *b)
{
    for (struct run r = {.batch = b}; r.first < b->row_count && !sql_failed(f->context);) {
        size_t end =
            r.series + 1 < b->series_count ? b->series[r.series + 1].first_row : b->row_count;
        r.count = begin_rows(f, end - r.first);
        add_run(f, r);
        end_rows(f, r.count);
        r.first += r.count;
        r.series += r.first == end ? 1 : 0;
    }
    account(f, parquet_writer_memory(f->writer));
}

static void add_scan(struct files *f, const struct tsdb_query *query)
{
    struct tsdb_scan *scan = NULL;
    struct err failure;
    enum err_code code = tsdb_scan_open_query(f->exporter->x->view, query, &scan, &failure);
    for (bool more = true; more && code == ERR_OK && sql_continue(f->context);) {
        const struct scan_batch *batch = NULL;
        code = tsdb_scan_next_batch(scan, EXPORT_PIECE_SIZE, &batch, &failure);
        if (code == ERR_OK) {
            add_scan_batch(f, batch);
            more = !batch->done;
        }
    }
    if (code != ERR_OK) {
        sql_fail_with(f->context, &failure);
    }
    tsdb_scan_close(scan);
}

static void describe_field(struct export_column *k, const struct table *t, struct stored_index i)
{
    struct table_field field = table_field(t, i);
    k->table = t->name;
    k->form = sql_stored_type_of(t, i);
    k->field.name = field.name;
    uint32_t id = field.is_tag ? t->tags[field.place].id : t->columns[field.place].id;
    k->field.id = id % (INT32_MAX / FIELD_ID_STEP) * FIELD_ID_STEP;
    k->field.id += field.is_tag ? FIELD_ID_STEP / 2 : 0;
}

uint64_t export_parquet_table(struct exporter *e, const struct table *t, const char *dir)
{
    if (table_declared_count(t) == 0) {
        sql_session_notice(e->x->session, "WARNING", SQLSTATE_WARNING,
                           "table \"%s\" gets no Parquet file, because it has no columns", t->name);
        return 0;
    }
    struct files f;
    init_files(&f, e, dir, table_declared_count(t));
    for (size_t i = 0; i < f.column_count; i++) {
        describe_field(&f.columns[i], t, table_stored_index(t, (struct declared_index){i}));
    }
    f.has_day_keys = f.for_hive && export_has_periods(t);
    open_writer(&f);
    struct sql_list periods = export_periods_of(e->x, t, f.for_hive);
    for (uint32_t i = 0; i < periods.count && !sql_failed(f.context); i++) {
        const struct export_period *p = periods.items[i];
        const struct export_period *next = i + 1 < periods.count ? periods.items[i + 1] : NULL;
        f.period = p->name;
        add_scan(&f, &(struct tsdb_query){.database = bytes_str(t->database),
                                          .table = bytes_str(t->name),
                                          .has_from = i > 0,
                                          .has_until = next != NULL,
                                          .from = p->start,
                                          .until = next != NULL ? next->start : 0});
        end_file(&f);
    }
    return close_files(&f);
}

/* --- queries --- */

/* Returns the time precision of the table that result column i comes from, or 0 for a computed
 * column. */
static uint32_t precision_of(const struct sql_context *c, const struct sql_query *query, size_t i)
{
    const struct table *t =
        query->origins != NULL ? sql_relation_of_oid(c, query->origins[i].table_oid).stored : NULL;
    return t != NULL && table_is_base_table(t) ? t->precision : 0;
}

static void add_vector(struct export_column *k, struct sql_vector v, size_t first, size_t count)
{
    for (size_t row = first; row < first + count; row++) {
        if (sql_is_null(v, row)) {
            export_column_add_nulls(k, 1);
        } else {
            export_column_add_value(k, v.values[row], 1);
        }
    }
}

/* Adds 'step' rows at a time, so that large values cannot overfill a row group by much. */
static void add_query_batch(struct files *f, struct sql_batch batch, size_t step)
{
    for (size_t first = 0; first < batch.row_count && !sql_failed(f->context);) {
        size_t count =
            begin_rows(f, step < batch.row_count - first ? step : batch.row_count - first);
        for (size_t i = 0; i < f->column_count && !sql_failed(f->context); i++) {
            add_vector(&f->columns[i], batch.columns[i], first, count);
        }
        end_rows(f, count);
        first += count;
    }
    account(f, parquet_writer_memory(f->writer));
}

/* 'view' is the materialized view that the query reads, or NULL. */
static uint64_t put_query(struct exporter *e, const struct sql_query *query,
                          const struct table *view, const char *dir)
{
    struct files f;
    size_t step = QUERY_STEP_ROWS;
    init_files(&f, e, dir, query->column_count);
    for (size_t i = 0; i < f.column_count; i++) {
        const struct sql_column *column = &query->columns[i];
        f.columns[i].form =
            (struct sql_stored_type){.type = column->type,
                                     .modifier = column->modifier,
                                     .precision = precision_of(f.context, query, i)};
        /* Use the view's precision, because the user cannot add a cast to its computed times. */
        if (view != NULL) {
            f.columns[i].table = view->name;
            f.columns[i].form.precision = view->declared.rollup.precision;
            f.columns[i].has_nanos =
                column->type == SQL_INTERVAL && view->declared.rollup.precision == 9;
        }
        f.columns[i].field.name = column->name;
        f.columns[i].field.id = (uint32_t)(i + 1) * FIELD_ID_STEP;
        if (column->type >= SQL_ARRAY) {
            /* Add one row at a time, because each array item takes its own buffer entry. */
            step = 1;
        }
    }
    open_writer(&f);
    struct sql_cursor *cursor = sql_cursor_open(f.context, query, e->x->view, e->x->parameters);
    struct sql_batch batch;
    while (!sql_failed(f.context) && sql_cursor_next(cursor, &batch)) {
        add_query_batch(&f, batch, step);
    }
    sql_cursor_close(cursor);
    return close_files(&f);
}

uint64_t export_parquet_query(struct exporter *e, const struct sql_query *query)
{
    return put_query(e, query, NULL, "");
}

/* Moves a data exception from the context to *out. Returns false if the context has no such
 * error. */
static bool take_data_error(struct sql_context *c, struct sql_error *out)
{
    if (!sqlstate_is(c->error.state, SQLSTATE_CLASS_DATA_EXCEPTION)) {
        return false;
    }
    *out = c->error;
    c->error = (struct sql_error){0};
    return true;
}

static bool has_frozen_buckets(const struct tsdb_view *v, const struct table *view)
{
    const struct rollups *all = v->version->rollups;
    bool has = false;
    for (size_t i = 0; i < rollups_count(all); i++) {
        const struct rollup_state *s = all->items[i];
        has |=
            s->frozen > INT64_MIN &&
            (s->id == view->id || rollups_is_stacked_on(all, rollups_find(all, view->id), s->id));
    }
    return has;
}

/* Runs the view's query once to see whether it fails, because a file that has been started cannot
 * be withdrawn. */
static bool is_computable(struct sql_execution *x, const struct sql_query *query,
                          const struct table *view)
{
    struct sql_cursor *cursor = sql_cursor_open(x->context, query, x->view, x->parameters);
    struct sql_batch batch;
    while (!sql_failed(x->context) && sql_cursor_next(cursor, &batch)) {
    }
    sql_cursor_close(cursor);
    struct sql_error error;
    if (!take_data_error(x->context, &error)) {
        return !sql_failed(x->context);
    }
    sql_session_notice(
        x->session, "WARNING", SQLSTATE_WARNING,
        "materialized view \"%.63s\" gets no Parquet file, because its query fails for "
        "the rows of its table: %s",
        view->name, error.message);
    return false;
}

/* A view whose query fails is skipped with a warning. A view with frozen buckets is never skipped,
 * because they may be all that remains of expired rows. */
uint64_t export_parquet_view(struct exporter *e, const struct table *view, const char *dir)
{
    struct sql_arena *a = e->x->arena;
    struct sql_list statements = {0};
    struct buf text = {0};
    buf_printf(&text, "SELECT * FROM ");
    sql_quote_name(bytes_str(view->database), &text);
    buf_printf(&text, ".public.");
    sql_quote_name(bytes_str(view->name), &text);
    struct bytes kept = bytes_str(sql_string(a, buf_bytes(&text)));
    buf_deinit(&text);
    const struct sql_query *query =
        sql_parse(a, kept, &statements) ? sql_bind(a, statements.items[0], NULL) : NULL;
    if (query == NULL ||
        (!has_frozen_buckets(e->x->view, view) && !is_computable(e->x, query, view))) {
        return 0;
    }
    uint64_t row_count = put_query(e, query, view, dir);
    struct sql_error error;
    if (take_data_error(a->context, &error)) {
        sql_fail(a->context, error.state, "cannot write materialized view \"%.63s\" as Parquet: %s",
                 view->name, error.message);
        sql_hint(a->context, "%s",
                 error.hint[0] != '\0'
                     ? error.hint
                     : "Correct its rows, or export as CSV, which keeps all frozen buckets.");
    }
    return row_count;
}
