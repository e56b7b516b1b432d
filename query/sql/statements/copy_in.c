/* SPDX-License-Identifier: Apache-2.0 */
/* Runs COPY FROM STDIN: the client's data goes through a reader into a row writer.
 *
 * The rows belong to the transaction, so all of them are stored or none. With the setting
 * atomic_copy off, each batch of rows is committed as it is complete, and the size has no limit. */
#include <inttypes.h>

#include "base/text/ascii.h"
#include "sql/catalog/sql_catalog.h"
#include "sql/core/client_behaviour.h"
#include "sql/core/sql_strings.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/session/sql_account.h"
#include "sql/session/sql_session.h"
#include "sql/session/sql_transaction.h"
#include "sql/statements/copy_batches.h"
#include "sql/statements/copy_statement.h"
#include "sql/statements/sql_date_trial.h"
#include "sql/statements/telegraf_rows.h"
#include "sql/transaction/definition_locks.h"
#include "sql/types/sql_binary.h"

enum { QUOTED_SIZE_MAX = 100 };

struct copy_in {
    struct sql_execution *x;
    const struct copy_plan *plan;
    struct sql_copy_reader reader;
    struct sql_row_writer *writer;
    const struct sql_encoding *encoding; /* NULL: the data needs no conversion */
    bool awaits_header;
    bool watches_dates; /* no row has yet revealed whether dates put the day or the month first */
    /* The first line with a date that is valid both day first and month first; 0: none. */
    uint64_t ambiguous_line;
    struct sql_date_trial trial;
    bool forces_nulls;  /* FORCE_NULL or FORCE_NOT_NULL names a column */
    const char *column; /* the column that caused the error, or NULL */
    uint64_t skipped_count;
    const char *first_skipped; /* the line number and error of the first skipped row */
    bool in_batches;
    struct copy_batches batches;
    uint64_t batch_end; /* the writer's size at which the batch is committed */
    uint64_t rows_committed;
    uint64_t line_committed; /* the line on which the last committed row begins */
};

static bool match_header(struct copy_in *in)
{
    const struct sql_copy_reader *r = &in->reader;
    const struct sql_targets *targets = &in->plan->targets;
    if (r->field_count != targets->count) {
        return sql_fail(in->x->context, SQLSTATE_BAD_COPY_FILE_FORMAT,
                        "wrong number of fields in header line: got %zu, expected %zu",
                        r->field_count, targets->count);
    }
    for (size_t i = 0; i < targets->count; i++) {
        struct bytes got = r->fields[i].text;
        if (!bytes_equal(got, bytes_str(targets->columns[i].name))) {
            return sql_fail(
                in->x->context, SQLSTATE_BAD_COPY_FILE_FORMAT,
                "column name mismatch in header line field %zu: got \"%.*s\", expected \"%s\"",
                i + 1, (int)(got.size < QUOTED_SIZE_MAX ? got.size : QUOTED_SIZE_MAX),
                (const char *)got.data, targets->columns[i].name);
        }
    }
    return true;
}

static bool fail_field_count(struct copy_in *in)
{
    struct sql_context *c = in->x->context;
    const struct sql_targets *targets = &in->plan->targets;
    size_t count = in->reader.field_count;
    if (count < targets->count) {
        sql_fail(c, SQLSTATE_BAD_COPY_FILE_FORMAT, "missing data for column \"%s\"",
                 targets->columns[count].name);
    } else {
        sql_fail(c, SQLSTATE_BAD_COPY_FILE_FORMAT, "extra data after last expected column");
    }
    sql_hint(c,
             "The line has %zu field%s for %zu columns. Check FORMAT, DELIMITER and the columns.",
             count, count == 1 ? "" : "s", targets->count);
    return false;
}

static void force_nulls(struct copy_in *in)
{
    const struct copy_plan *plan = in->plan;
    for (size_t i = 0; i < plan->targets.count; i++) {
        struct csv_field *field = &in->reader.fields[i];
        field->null = field->null ? !plan->forced[COPY_FORCE_NOT_NULL][i]
                                  : plan->forced[COPY_FORCE_NULL][i] &&
                                        bytes_equal(field->text, plan->format.null);
    }
}

static bool put_binary(struct copy_in *in, size_t index, struct bytes data)
{
    enum sql_type type = in->plan->targets.columns[index].type;
    union sql_value value;
    struct sql_arena *scratch = sql_row_writer_scratch(in->writer);
    return (in->encoding == NULL || sql_encoding_import(scratch, in->encoding, type, &data)) &&
           sql_binary_input(scratch, type, data, &value) &&
           sql_row_writer_put(in->writer, index, type, value);
}

static bool write_row(struct copy_in *in)
{
    const struct sql_targets *targets = &in->plan->targets;
    bool binary = in->plan->format.encoding == SQL_COPY_BINARY;
    if (in->reader.field_count != targets->count) {
        return fail_field_count(in);
    }
    if (in->forces_nulls) {
        force_nulls(in);
    }
    for (size_t i = 0; i < targets->count; i++) {
        const struct csv_field *field = &in->reader.fields[i];
        bool ok = false;
        if (field->null) {
            ok = sql_row_writer_put_null(in->writer, i);
        } else {
            ok = binary ? put_binary(in, i, field->text)
                        : sql_row_writer_put_text(in->writer, i, field->text);
        }
        if (!ok) {
            in->column = targets->columns[i].name;
            return false;
        }
    }
    return sql_row_writer_end_row(in->writer);
}

/* Skips the row that write_row() rejected, if ON_ERROR allows it. As in PostgreSQL, only a value
 * that cannot be converted is tolerated. A broken constraint or a wrong number of fields still
 * fails the statement. */
static bool skip_row(struct copy_in *in)
{
    struct sql_context *c = in->x->context;
    const struct copy_tolerance *tolerance = &in->plan->tolerance;
    if (tolerance->skipped_max == 0 || in->column == NULL ||
        !sqlstate_is(c->error.state, SQLSTATE_CLASS_DATA_EXCEPTION)) {
        return false;
    }
    if (in->skipped_count == tolerance->skipped_max) {
        sql_hint(c, "%" PRIu64 " rows were already skipped, which is the reject_limit.",
                 in->skipped_count);
        return false;
    }
    const struct sql_error cause = c->error;
    c->error = (struct sql_error){0};
    sql_row_writer_drop_row(in->writer);
    if (in->skipped_count++ == 0) {
        in->first_skipped = sql_printf(in->x->arena, "line %" PRIu64 ", column %s: %s",
                                       in->reader.line, in->column, cause.message);
    }
    if (tolerance->verbosity == COPY_TELLS_EACH) {
        sql_session_notice(in->x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                           "skipping the row at line %" PRIu64 ", column %s: %s", in->reader.line,
                           in->column, cause.message);
    }
    in->column = NULL;
    return sql_continue(c);
}

/* Reports the skipped rows. It does so even after an error if earlier batches were committed. */
static void tell_of_skipped_rows(const struct copy_in *in)
{
    if (in->skipped_count == 0 || (sql_failed(in->x->context) && in->rows_committed == 0)) {
        return;
    }
    sql_account_skipped_rows(in->x->session, in->plan->targets.table, in->skipped_count);
    if (in->plan->tolerance.verbosity != COPY_TELLS_NOTHING) {
        sql_session_notice(
            in->x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
            "%" PRIu64 " %s skipped due to data type incompatibility; the first is at %s",
            in->skipped_count, in->skipped_count == 1 ? "row was" : "rows were", in->first_skipped);
    }
}

static bool commit_batch(struct copy_in *in)
{
    const struct sql_backend *b = in->x->backend;
    uint64_t start_ms = b->monotonic_ms(b->self);
    if (!sql_transaction_finish(in->x->transaction, in->x->context)) {
        return false;
    }
    copy_batches_note_commit(&in->batches, b->monotonic_ms(b->self) - start_ms);
    in->batch_end = sql_row_writer_size(in->writer) + copy_batches_next_size(&in->batches);
    in->rows_committed = sql_row_writer_row_count(in->writer);
    in->line_committed = in->reader.line;
    return true;
}

/* Whether the first non-empty row is the header. An empty first line counts as the header, so a row
 * after empty lines is data unless it names the columns. */
static bool is_header(const struct copy_in *in)
{
    const struct sql_copy_reader *r = &in->reader;
    const struct sql_targets *targets = &in->plan->targets;
    bool names_columns = r->field_count == targets->count;
    for (size_t i = 0; names_columns && i < targets->count; i++) {
        names_columns = ascii_is_word(r->fields[i].text, targets->columns[i].name);
    }
    return r->empty_count == 0 || in->plan->header == COPY_MATCHING_HEADER || names_columns;
}

/* Checks the row just written for dates with an ambiguous order of day and month. A file that
 * starts with an ISO date is not examined further. */
static void watch_dates(struct copy_in *in)
{
    struct bytes text;
    enum sql_date_reading reading =
        sql_date_trial_read(&in->trial, &in->plan->targets, in->reader.fields, &text);
    if (reading == SQL_DATES_AMBIGUOUS && in->ambiguous_line == 0) {
        in->ambiguous_line = in->reader.line;
    }
    in->watches_dates = reading != SQL_DATES_MONTH_FIRST &&
                        (reading != SQL_DATES_YEAR_FIRST || in->ambiguous_line > 0);
}

static void warn_of_dates(const struct copy_in *in)
{
    if (in->watches_dates && in->ambiguous_line > 0 && !sql_failed(in->x->context)) {
        sql_session_notice(in->x->session, "WARNING", SQLSTATE_WARNING,
                           "the dates were read month first, but they also fit day first, as in "
                           "line %" PRIu64
                           ". Choose with SET DateStyle = 'ISO, MDY' or 'ISO, DMY'.",
                           in->ambiguous_line);
    }
}

static void write_rows(struct copy_in *in)
{
    bool ok = sql_continue(in->x->context);
    while (ok && sql_copy_reader_next(&in->reader)) {
        bool skipped = in->awaits_header && is_header(in);
        in->awaits_header = false;
        if (skipped) {
            ok = in->plan->header != COPY_MATCHING_HEADER || match_header(in);
            continue;
        }
        if (!write_row(in)) {
            ok = skip_row(in);
            continue;
        }
        ok = !in->in_batches || sql_row_writer_size(in->writer) < in->batch_end || commit_batch(in);
        if (ok && in->watches_dates) {
            watch_dates(in);
        }
    }
}

/* Converts data to UTF-8 and passes it to the reader. The rows before an invalid byte are processed
 * first, so that the error has the right line number. */
static void feed(struct copy_in *in, struct bytes data)
{
    if (in->encoding == NULL || in->plan->format.encoding == SQL_COPY_BINARY) {
        sql_copy_reader_feed(&in->reader, data);
        return;
    }
    struct buf converted = {0};
    struct err e;
    enum err_code code = sql_encoding_convert(in->encoding, SQL_TO_UTF8, data, &converted, &e);
    sql_copy_reader_feed(&in->reader, buf_bytes(&converted));
    buf_deinit(&converted);
    if (code != ERR_OK) {
        write_rows(in);
        if (!in->reader.finished) {
            sql_fail(in->x->context, SQLSTATE_UNTRANSLATABLE_CHARACTER, "%s", e.text);
        }
    }
}

static void read_data(struct copy_in *in, const struct sql_client *client)
{
    struct sql_context *c = in->x->context;
    enum sql_copy_input input = SQL_COPY_DATA;
    in->watches_dates =
        in->plan->format.encoding != SQL_COPY_BINARY && !sql_date_order_is_stated(c->settings);
    sql_date_trial_init(&in->trial, c->settings);
    while (input == SQL_COPY_DATA && !sql_failed(c)) {
        struct bytes data = bytes_str("");
        input = client->copy_read(client->self, &data);
        if (input == SQL_COPY_DATA) {
            feed(in, data);
        } else if (input == SQL_COPY_DONE) {
            sql_copy_reader_end(&in->reader);
        } else if (sql_continue(c)) {
            sql_fail(c, SQLSTATE_QUERY_CANCELED, "COPY from stdin failed: %.*s",
                     (int)(data.size < QUOTED_SIZE_MAX ? data.size : QUOTED_SIZE_MAX),
                     data.size > 0 ? (const char *)data.data : "");
        }
        write_rows(in);
    }
    if (sql_row_writer_finish(in->writer) && in->in_batches) {
        (void)commit_batch(in);
    }
    sql_date_trial_deinit(&in->trial);
    warn_of_dates(in);
    tell_of_skipped_rows(in);
}

static void explain_error(struct copy_in *in)
{
    struct sql_context *c = in->x->context;
    struct buf where = {0};
    buf_printf(&where, "COPY %s, line %" PRIu64, in->plan->targets.table->name, in->reader.line);
    if (in->column != NULL) {
        buf_printf(&where, ", column %s", in->column);
    }
    if (in->rows_committed > 0) {
        buf_printf(&where, "; %" PRIu64 " rows up to line %" PRIu64 " are stored",
                   in->rows_committed, in->line_committed);
    }
    in->x->where = sql_string(in->x->arena, buf_bytes(&where));
    buf_deinit(&where);
    if (c->error.cause == SQL_CAUSE_TRANSACTION_SIZE && client_has(c, CLIENT_GETS_RESTORE_HINT)) {
        sql_hint(c, "No row was stored. Restore again with PGOPTIONS='-c atomic_copy=off', and "
                    "without --single-transaction and --jobs.");
    } else if (c->error.cause == SQL_CAUSE_TRANSACTION_SIZE) {
        sql_hint(c, "No row was stored. Split the data, or run SET atomic_copy = off to let COPY "
                    "commit its rows in batches.");
    } else if (in->column != NULL && in->reader.line == 1 && c->error.hint[0] == 0 &&
               in->plan->format.encoding != SQL_COPY_BINARY) {
        sql_hint(c, "If the first line names the columns, add the option HEADER.");
    }
}

static bool has_checked_keys(const struct table *t)
{
    bool has = false;
    for (size_t i = 0; i < t->declared.constraint_count; i++) {
        const struct constraint *k = &t->declared.constraints[i];
        has |= constraint_is_unique(k) || k->kind == CONSTRAINT_FOREIGN_KEY;
    }
    return has;
}

void sql_copy_in(struct sql_execution *x, const struct copy_plan *plan)
{
    const struct sql_client *client = sql_session_client(x->session);
    struct copy_in in = {.x = x, .plan = plan, .awaits_header = plan->header != COPY_NO_HEADER};
    in.encoding = sql_copy_encoding(x, plan);
    in.in_batches = strcmp(sql_session_setting(x->session, "atomic_copy"), "off") == 0 &&
                    sql_transaction_status(x->transaction) == 'I';
    in.batches.has_keys = has_checked_keys(plan->targets.table);
    in.batch_end = copy_batches_next_size(&in.batches);
    for (size_t i = 0; i < plan->targets.count; i++) {
        in.forces_nulls |= plan->forced[COPY_FORCE_NULL][i] || plan->forced[COPY_FORCE_NOT_NULL][i];
    }
    if (!sql_lock_for_copy(x, plan->targets.table, in.in_batches)) {
        return;
    }
    if (!client->copy_begin(client->self, true, plan->format.encoding == SQL_COPY_BINARY,
                            plan->targets.count)) {
        sql_fail_without_client(x->context);
        return;
    }
    /* In a one-column table an empty line is a row. In a dump, a leading byte order mark belongs to
     * the first value. */
    struct sql_copy_format format = plan->format;
    format.keeps_empty = plan->targets.count <= 1 && table_has_row_ids(plan->targets.table);
    format.keeps_mark = client_has(x->context, CLIENT_COPY_KEEPS_MARK);
    sql_copy_reader_init(&in.reader, x->context, &format, plan->targets.count);
    in.writer = sql_row_writer_open(x->context, x->transaction, &plan->targets);
    telegraf_rows_guard(x, &plan->targets, in.writer);
    read_data(&in, client);
    if (sql_failed(x->context)) {
        explain_error(&in);
    } else {
        sql_settle_dumped_rows(x, plan->targets.table);
    }
    x->row_count = sql_row_writer_row_count(in.writer);
    sql_row_writer_close(in.writer);
    sql_copy_reader_deinit(&in.reader);
}
