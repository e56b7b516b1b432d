/* SPDX-License-Identifier: Apache-2.0 */
/* Stores the rows of one CSV file.
 *
 *   bytes ──► decoder ──► reader ──► row writer ──► commit
 *                                                    └──► file of rejected rows
 *
 * The reader and the row writer have a context of their own. A data error in that context rejects
 * one row, and is then cleared. */
#include <inttypes.h>
#include <stdio.h>

#include "base/mem.h"
#include "base/text/ascii.h"
#include "csv/csv_decoder.h"
#include "csv/value_text.h"
#include "proto/table_steps.h"
#include "sql/core/sql_strings.h"
#include "sql/dml/sql_row_writer.h"
#include "sql/session/time_settings.h"
#include "sql/statements/key_guard.h"
#include "sql/transaction/transaction_state.h"
#include "sql/transfer/exact_text.h"
#include "sql/transfer/import_state.h"
#include "sql/types/sql_skipped_times.h"
#include "sql/types/sql_zone.h"
#include "tsdb/catalog/series.h"
#include "tsdb/catalog/temporary_catalog.h"

enum {
    /* This many rejected rows before the first good one mean that the CSV dialect is wrong. */
    HOPELESS_ROW_COUNT = 1000,
    /* A row of this many bytes gets its own write request. */
    LARGE_ROW_SIZE = LIMIT_MESSAGE_SIZE_MAX / 4,
};

/* A target column's sequence, and the value in the current write request that the sequence would
 * generate last. */
struct numbered_target {
    /* NULL if the column has no sequence, or meta.sql has already set its value. */
    const struct table *sequence;
    int64_t value;
    bool has_value;
};

struct import_file {
    struct importer *importer;
    struct import_table *table;
    char name[IO_PATH_MAX];
    struct sql_context context;
    struct sql_arena arena;
    struct csv_decoder *decoder;
    struct sql_copy_reader reader;
    struct import_row row; /* the current row, from 'reader' or from the rows held in 'dates' */
    struct import_dates dates;
    uint64_t skip_count; /* rows at the start that are skipped, empty ones included */
    uint64_t seen_count; /* rows so far, without empty lines */
    bool awaits_header;
    struct sql_targets targets;
    struct key_guard guard; /* zeroed if the table's key has all primary tags of the export */
    /* Per target: the storage type if exact_text_read() applies, otherwise 0. */
    enum value_type *exact_types;
    struct numbered_target *numbered;
    bool keeps_blank_rows; /* a row of only nulls or blanks is data */
    /* Line of the first row in the current write request; 0 if it is empty. */
    uint64_t request_line;
    uint64_t line_stored; /* line of the last row in the current write request */
    bool request_has_failed;
    struct sql_row_writer *writer;
    uint64_t committed_count;
    struct buf rejects; /* buffered output for the file of rejected rows */
};

static bool is_running(const struct import_file *f)
{
    return !sql_failed(&f->context) && !sql_failed(f->importer->x->context);
}

/* Commits one write request, with retries. Each attempt is a separate statement, which takes its
 * locks and runs its checks again. */
static bool commit_rows(struct sql_execution *x, const struct table *table, struct bytes request)
{
    struct sql_context *c = x->context;
    for (unsigned attempt = 1;; attempt++) {
        struct buf copy = {0};
        buf_put_bytes(&copy, request);
        sql_transaction_begin_statement(x->transaction, x);
        bool committed = sql_transaction_write(x->transaction, c, table, &copy) &&
                         sql_transaction_finish(x->transaction, c);
        sql_transaction_end_statement(x->transaction);
        if (committed || !import_may_repeat(x, attempt)) {
            return committed;
        }
    }
}

/* Reads the value as SET does. Returns NULL if this node lacks the zone. The caller owns it. */
static struct time_zone *open_zone(const struct sql_settings *settings, const char *value)
{
    struct sql_context c;
    struct buf name = {0};
    struct time_zone *zone = NULL;
    sql_context_init(&c, settings, NULL);
    if (sql_variable_read_zone(&c, NULL, value, &name)) {
        buf_put_u8(&name, 0);
        zone = sql_zone_open_for_session(&c, (const char *)name.data, NULL);
    }
    buf_deinit(&name);
    sql_context_deinit(&c);
    return zone;
}

/* A check can also raise an error, such as a division by zero. Neither failure stores a row. */
static bool may_come_from_check(const struct sql_error *error)
{
    return sqlstate_is(error->state, SQLSTATE_CHECK_VIOLATION) ||
           sqlstate_is(error->state, SQLSTATE_CLASS_DATA_EXCEPTION);
}

/* The result of a CHECK can depend on the time zone. The rows of an export were normally written in
 * the zone of their database, so a request that has failed a check in the session's zone gets an
 * attempt in that one. The error stays if there is no such other zone. */
static bool commit_in_database_zone(struct import_file *f, struct bytes request)
{
    struct sql_execution *x = f->importer->x;
    struct sql_context *c = x->context;
    const struct sql_settings *of_session = c->settings;
    const char *name = f->importer->database_zone;
    if (!may_come_from_check(&c->error) || name == NULL ||
        strcmp(name, of_session->zone != NULL ? time_zone_name(of_session->zone) : "UTC") == 0) {
        return false;
    }
    struct time_zone *zone = open_zone(of_session, name);
    if (zone == NULL) {
        return false;
    }
    sql_transaction_fail(x->transaction);
    c->error = (struct sql_error){0};
    struct sql_settings settings = *of_session;
    settings.zone = zone;
    c->settings = &settings;
    bool committed = commit_rows(x, f->targets.table, request);
    c->settings = of_session;
    time_zone_close(zone);
    return committed;
}

static bool commit_request(void *self, struct bytes request)
{
    struct import_file *f = self;
    struct sql_execution *x = f->importer->x;
    for (size_t i = 0; i < f->targets.count; i++) {
        struct numbered_target *n = &f->numbered[i];
        if (n->has_value && !import_sequence_pass(x, n->sequence, n->value)) {
            return false;
        }
        n->has_value = false;
    }
    if ((f->guard.x != NULL && !key_guard_check(&f->guard, request)) ||
        !(commit_rows(x, f->targets.table, request) || commit_in_database_zone(f, request))) {
        f->request_has_failed = true;
        return false;
    }
    f->request_line = 0;
    f->importer->has_added_rows |= !table_traits(f->targets.table)->replaces_duplicates;
    /* No warning is needed: materialized views that the import created should include its old
     * rows. */
    if (f->importer->creates) {
        x->transaction->losses.of[WRITE_LOSS_FOLLOWED] = (struct write_loss){0};
    }
    /* A materialized view's bucket records are not reported as rows. */
    if (!table_is_rollup(f->targets.table)) {
        f->importer->row_count += sql_row_writer_row_count(f->writer) - f->committed_count;
    }
    f->committed_count = sql_row_writer_row_count(f->writer);
    return sql_continue(x->context);
}

/* Whether EXPORT wrote this file. A data-only export has no meta.sql, but its file names start with
 * "n1.". */
static bool is_exported(const struct import_file *f)
{
    const char *slash = strrchr(f->name, '/');
    return f->importer->is_own_export ||
           strncmp(slash != NULL ? slash + 1 : f->name, "n1.", 3) == 0;
}

static void guard_keys(struct import_file *f, struct sql_list keys)
{
    const struct table *t = f->targets.table;
    bool *may_be_tag = sql_new(&f->arena, f->targets.count, sizeof *may_be_tag);
    bool is_needed = false;
    for (size_t i = 0; table_traits(t)->replaces_duplicates && i < f->targets.count; i++) {
        struct table_field field = table_field(t, f->targets.indexes[i]);
        may_be_tag[i] = !field.is_key && sql_names_have(keys, field.name);
        is_needed |= may_be_tag[i];
    }
    const struct key_guard guard = {
        .x = f->importer->x,
        .targets = &f->targets,
        .may_be_tag = may_be_tag,
        .advice = "it is a primary tag of the export, so import into a table that has this tag",
        .knows_tags = true};
    f->guard = is_needed ? guard : (struct key_guard){0};
}

static bool bind_targets(struct import_file *f, struct sql_list columns, struct sql_list keys)
{
    if (f->writer != NULL) {
        sql_row_writer_close(f->writer);
        f->writer = NULL;
    }
    if (!sql_targets_bind(&f->arena, f->table->name, columns, &f->targets)) {
        return false;
    }
    const struct table *t = f->targets.table;
    f->exact_types = sql_new(&f->arena, f->targets.count, sizeof *f->exact_types);
    f->numbered = sql_new(&f->arena, f->targets.count, sizeof *f->numbered);
    f->keeps_blank_rows = table_has_row_ids(t);
    for (size_t i = 0; i < f->targets.count; i++) {
        struct table_field field = table_field(t, f->targets.indexes[i]);
        enum value_type type = field.type;
        f->keeps_blank_rows &= !field.not_null || type == VALUE_STRING;
        if (field.declared->sequence_id != 0 && !(f->importer->creates && is_exported(f))) {
            f->numbered[i].sequence =
                catalog_relation(f->context.catalog, field.declared->sequence_id);
        }
        if (type == VALUE_TIMESTAMP || value_is_unsigned(type) ||
            (!field.is_tag && value_is_real(type))) {
            f->exact_types[i] = type;
        }
    }
    guard_keys(f, keys);
    f->writer = sql_row_writer_open(&f->context, f->importer->x->transaction, &f->targets);
    sql_row_writer_divert(f->writer, commit_request, f);
    return true;
}

/* Lets the nodes keep a checkpoint before the first rows go into a table that has some. */
static void announce(const struct importer *im, const struct table *t)
{
    struct sql_execution *x = im->x;
    if (im->creates || table_is_temporary(t) || series_set_total(t->series) == 0) {
        return;
    }
    struct buf body = {0};
    struct tsdb_result result;
    struct err e;
    table_control_put(&body, &(struct table_control){.database = bytes_str(t->database),
                                                     .table = bytes_str(t->name),
                                                     .action = CONTROL_ANNOUNCE_IMPORT});
    if (x->backend->propose(x->backend->self, COMMAND_TABLE_CONTROL, buf_bytes(&body), &result,
                            &e) != ERR_OK) {
        sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                           "RESTORE may be unable to undo this import: %s", e.text);
    }
    buf_deinit(&body);
}

struct import_file *import_file_open(struct importer *im, struct import_table *table,
                                     struct bytes name)
{
    struct import_file *f = mem_zalloc(sizeof *f);
    f->importer = im;
    f->table = table;
    (void)snprintf(f->name, sizeof f->name, "%.*s", (int)name.size, (const char *)name.data);
    sql_context_init(&f->context, im->x->context->settings, im->x->context->catalog);
    f->context.target_rights = im->x->context->target_rights;
    f->arena.context = &f->context;
    import_dates_init(&f->dates, &f->context);
    f->skip_count = transfer_number(&im->options, TRANSFER_SKIP, 0);
    f->awaits_header = true;
    const char *charset = im->options.values[TRANSFER_CHARSET];
    f->decoder = csv_decoder_open(CSV_COMPRESSION_AUTO, charset, "the option charset");
    if (im->is_own_export) {
        csv_decoder_allow_zeros(f->decoder);
    }
    struct sql_copy_format format;
    if (!transfer_format(&f->context, &im->options, &format) ||
        !bind_targets(f, table->columns, table->keys) || !is_running(f)) {
        import_file_close(f);
        return NULL;
    }
    if (!table->is_announced) {
        table->is_announced = true;
        announce(im, f->targets.table);
    }
    format.of_import = true;
    format.keeps_empty = f->keeps_blank_rows && f->targets.count == 1 && format.null.size == 0;
    sql_copy_reader_init(&f->reader, &f->context, &format, f->targets.count);
    return f;
}

/* --- rejected rows --- */

/* Opens the file for rejected rows. There is one for each input directory that has any. */
static bool begin_rejects(const struct import_file *f)
{
    struct importer *im = f->importer;
    const struct sql_backend *backend = im->x->backend;
    struct bytes dir = export_dir_of(bytes_str(f->name));
    if (im->reject_name != NULL && bytes_equal(dir, export_dir_of(bytes_str(im->reject_name)))) {
        return true;
    }
    struct buf name = {0};
    buf_printf(&name, "%.*s%sreject.n1.%" PRId64 ".txt", (int)dir.size, f->name,
               dir.size > 0 ? "/" : "",
               (backend->now_ns(backend->self) / 1000) + (int64_t)im->reject_file_count++);
    im->reject_name = sql_string(im->x->arena, buf_bytes(&name));
    if (im->first_reject == NULL) {
        buf_reset(&name);
        bool in_dir = im->dir != NULL && im->dir[0] != 0;
        buf_printf(&name, "%s%s%s", in_dir ? im->dir : "", in_dir ? "/" : "", im->reject_name);
        im->first_reject = sql_string(im->x->arena, buf_bytes(&name));
    }
    buf_deinit(&name);
    return (im->dir == NULL || im->rejects.writer != NULL ||
            transfer_output_open(&im->rejects, im->dir, true)) &&
           transfer_output_put(&im->rejects, EXPORT_FILE, bytes_str(im->reject_name));
}

static void flush_rejects(struct import_file *f)
{
    if (f->rejects.size > 0 && begin_rejects(f)) {
        transfer_output_put(&f->importer->rejects, EXPORT_DATA, buf_bytes(&f->rejects));
    }
    buf_reset(&f->rejects);
}

static void note_reject(struct import_file *f, const char *column)
{
    size_t start = f->rejects.size;
    buf_printf(&f->rejects, "# %s, line %" PRIu64 "%s%s: %s", f->name, f->row.line,
               column != NULL ? ", column " : "", column != NULL ? column : "",
               f->context.error.message);
    for (size_t i = start; i < f->rejects.size; i++) {
        f->rejects.data[i] = f->rejects.data[i] < ' ' ? ' ' : f->rejects.data[i];
    }
    buf_put_u8(&f->rejects, '\n');
    buf_put_bytes(&f->rejects, f->row.raw);
    buf_put_u8(&f->rejects, '\n');
    if (f->rejects.size >= EXPORT_PIECE_SIZE) {
        flush_rejects(f);
    }
}

/* Rejects the current row because of the error in f->context, if that is a data or constraint
 * error. */
static void reject(struct import_file *f, const char *column)
{
    struct importer *im = f->importer;
    struct sql_error *error = &f->context.error;
    if (!sqlstate_is(error->state, SQLSTATE_CLASS_DATA_EXCEPTION) &&
        !sqlstate_is(error->state, SQLSTATE_CLASS_INTEGRITY_CONSTRAINT_VIOLATION)) {
        return;
    }
    sql_row_writer_drop_row(f->writer);
    if (!import_dates_check_reject(&f->dates, &f->targets, &f->row)) {
        return;
    }
    if (im->reject_count == 0) {
        im->first_cause = *error;
    }
    bool limited = transfer_has(&im->options, TRANSFER_REJECTED_ROWS);
    uint64_t limit = transfer_number(&im->options, TRANSFER_REJECTED_ROWS,
                                     im->accepted_count == 0 ? HOPELESS_ROW_COUNT : UINT64_MAX);
    if (im->reject_count < limit) {
        im->reject_count++;
        note_reject(f, column);
        *error = (struct sql_error){0};
        return;
    }
    struct sql_error cause = *error;
    *error = (struct sql_error){0};
    if (!sql_row_writer_finish(f->writer)) {
        return;
    }
    sql_fail(&f->context, cause.state, "%s%s%s%s", column != NULL ? "column " : "",
             column != NULL ? column : "", column != NULL ? ": " : "", cause.message);
    sql_hint(
        &f->context,
        limited
            ? "The limit of %" PRIu64 " rejected rows is reached. Correct the file, or "
              "raise rejected_rows (--max-rejects). 'tidemark import FILE' detects other formats."
            : "The first %" PRIu64 " rows were all rejected. Check the delimiter and the "
              "order of the columns.",
        limit);
}

/* --- rows --- */

static const char *find_column(const struct sql_targets *targets, struct bytes name)
{
    const char *similar = NULL;
    for (size_t i = 0; i < targets->count; i++) {
        if (bytes_equal(name, bytes_str(targets->columns[i].name))) {
            return targets->columns[i].name;
        }
        bool matches = ascii_is_word(ascii_trim_spaces(name), targets->columns[i].name);
        if (matches) {
            similar = targets->columns[i].name;
        }
    }
    return similar;
}

/* A row that holds only names of columns is a header, and gives their order in this file. */
static bool take_header(struct import_file *f)
{
    const struct sql_copy_reader *r = &f->reader;
    struct sql_list columns = {0};
    for (size_t i = 0; i < r->field_count; i++) {
        const char *name = i < r->width ? find_column(&f->targets, r->fields[i].text) : NULL;
        if (name == NULL) {
            return false;
        }
        sql_list_add(&f->arena, &columns, (void *)(uintptr_t)name);
    }
    bind_targets(f, columns, f->table->header_keys);
    return true;
}

/* Spreadsheets end their files with rows that have only delimiters. */
static bool is_blank(const struct sql_copy_reader *r)
{
    size_t i = 0;
    while (i < r->raw.size && (r->raw.data[i] == ' ' || r->raw.data[i] == r->format.delimiter)) {
        i++;
    }
    return i == r->raw.size;
}

static bool is_data(struct import_file *f)
{
    f->seen_count++;
    bool may_be_blank = f->keeps_blank_rows && f->reader.field_count == f->targets.count;
    if (!may_be_blank && is_blank(&f->reader)) {
        return false;
    }
    bool is_header = f->awaits_header && take_header(f);
    bool skipped = f->seen_count + f->reader.empty_count <= f->skip_count;
    f->awaits_header = f->awaits_header && skipped && !is_header;
    return !is_header && !skipped;
}

static void note_number(struct numbered_target *n, struct bytes text)
{
    int64_t value = 0;
    if (value_text_int64(ascii_trim_spaces(text), &value) &&
        (!n->has_value || import_sequence_is_beyond(n->sequence, value, n->value))) {
        n->value = value;
        n->has_value = true;
    }
}

static inline bool put_field(struct import_file *f, size_t i)
{
    const struct csv_field *field = &f->row.fields[i];
    uint64_t word = 0;
    if (field->null) {
        return sql_row_writer_put_null(f->writer, i);
    }
    if (f->numbered[i].sequence != NULL) {
        note_number(&f->numbered[i], field->text);
    }
    if (f->exact_types[i] != 0 &&
        exact_text_read(f->exact_types[i], f->targets.table->precision, field->text, &word)) {
        return sql_row_writer_put_word(f->writer, i, word);
    }
    if (!f->row.is_ascii && !sql_copy_field_is_valid(&f->context, field->text,
                                                     f->targets.columns[i].type == SQL_TEXT)) {
        return false;
    }
    return sql_row_writer_put_text(f->writer, i, field->text);
}

static void fail_field_count(struct import_file *f)
{
    const struct import_row *r = &f->row;
    const char *advice = "";
    if (r->field_count == 1 && memchr(r->raw.data, '\t', r->raw.size) != NULL) {
        advice = "; it may need the option delimiter = '\\t'";
    } else if (r->field_count == 1 && memchr(r->raw.data, ';', r->raw.size) != NULL) {
        advice = "; it may need the option delimiter = ';'";
    }
    sql_fail(&f->context, SQLSTATE_BAD_COPY_FILE_FORMAT,
             "the row has %zu field%s for %zu columns%s", r->field_count,
             r->field_count == 1 ? "" : "s", f->targets.count, advice);
}

static void store_row(struct import_file *f)
{
    size_t count = f->targets.count;
    f->table->rows_read++;
    if (f->row.field_count != count) {
        fail_field_count(f);
        reject(f, NULL);
        return;
    }
    if (f->row.raw.size >= LARGE_ROW_SIZE && !sql_row_writer_finish(f->writer)) {
        return;
    }
    for (size_t i = 0; i < count; i++) {
        if (!put_field(f, i)) {
            reject(f, f->targets.columns[i].name);
            return;
        }
    }
    if (f->request_line == 0) {
        f->request_line = f->row.line;
    }
    f->line_stored = f->row.line;
    f->importer->accepted_count += sql_row_writer_end_row(f->writer) ? 1 : 0;
}

static void store_held_rows(struct import_file *f)
{
    struct import_dates *d = &f->dates;
    if (d->state != IMPORT_DATES_HOLDING) {
        return;
    }
    /* So that an error reports the line of the first held row. */
    f->row = *(const struct import_row *)d->held.items[0];
    bool decided = import_dates_decide(d);
    for (uint32_t i = 0; decided && i < d->held.count && is_running(f); i++) {
        f->row = *(const struct import_row *)d->held.items[i];
        store_row(f);
    }
}

static void read_rows(struct import_file *f)
{
    const struct sql_copy_reader *r = &f->reader;
    while (is_running(f)) {
        bool found = sql_copy_reader_next(&f->reader);
        f->row = (struct import_row){r->fields, r->field_count, r->line, r->raw, r->is_ascii};
        if (!found) {
            return;
        }
        if (!is_data(f)) {
            continue;
        }
        if (!import_dates_hold(&f->dates, &f->targets, &f->row)) {
            store_row(f);
        } else if (is_running(f) && import_dates_are_full(&f->dates)) {
            store_held_rows(f);
        }
    }
}

static void decode(struct import_file *f)
{
    struct bytes text;
    struct err e;
    while (is_running(f) && sql_continue(f->importer->x->context)) {
        if (csv_decoder_next(f->decoder, &text, &e) != ERR_OK) {
            sql_fail(&f->context, SQLSTATE_BAD_COPY_FILE_FORMAT, "%s", e.text);
        } else if (text.size == 0) {
            return;
        } else {
            sql_copy_reader_feed(&f->reader, text);
            read_rows(f);
        }
    }
}

static void pass_error(struct import_file *f)
{
    struct sql_execution *x = f->importer->x;
    if (sql_failed(&f->context) && !sql_failed(x->context)) {
        x->context->error = f->context.error;
        x->context->error.position = 0;
    }
}

void import_file_feed(struct import_file *f, struct bytes data)
{
    csv_decoder_feed(f->decoder, data);
    decode(f);
    pass_error(f);
}

void import_add_hint(struct sql_context *c, const char *text)
{
    char *hint = c->error.hint;
    size_t size = strlen(hint);
    (void)snprintf(hint + size, sizeof c->error.hint - size, "%s%s", size > 0 ? " " : "", text);
}

static void explain_error(const struct import_file *f)
{
    struct sql_execution *x = f->importer->x;
    struct buf where = {0};
    buf_printf(&where, "IMPORT %s", f->name);
    /* Constraints are checked per write request, so such an error can only name a range of
     * lines. */
    uint64_t first = f->request_has_failed ? f->request_line : f->row.line;
    uint64_t last = f->request_has_failed ? f->line_stored : f->row.line;
    if (first < last) {
        buf_printf(&where, ", lines %" PRIu64 " to %" PRIu64, first, last);
    } else if (last > 0) {
        buf_printf(&where, ", line %" PRIu64, last);
    }
    if (f->request_has_failed &&
        sqlstate_is(x->context->error.state, SQLSTATE_CLASS_INTEGRITY_CONSTRAINT_VIOLATION)) {
        import_add_hint(x->context, "Correct the row: rejected_rows (--max-rejects) does not cover "
                                    "keys and checks.");
    }
    buf_printf(&where, "; rows stored: %" PRIu64, f->importer->row_count);
    x->where = sql_string(x->arena, buf_bytes(&where));
    buf_deinit(&where);
}

void import_file_close(struct import_file *f)
{
    if (f == NULL) {
        return;
    }
    if (is_running(f)) {
        csv_decoder_end(f->decoder);
        decode(f);
    }
    if (is_running(f)) {
        sql_copy_reader_end(&f->reader);
        read_rows(f);
    }
    if (is_running(f)) {
        store_held_rows(f);
    }
    if (is_running(f)) {
        (void)sql_row_writer_finish(f->writer);
    }
    pass_error(f);
    flush_rejects(f);
    if (!is_running(f)) {
        explain_error(f);
    }
    if (f->writer != NULL) {
        sql_row_writer_close(f->writer);
    }
    if (f->reader.context != NULL) {
        sql_copy_reader_deinit(&f->reader);
    }
    csv_decoder_close(f->decoder);
    buf_deinit(&f->rejects);
    import_dates_deinit(&f->dates);
    sql_arena_deinit(&f->arena);
    sql_skipped_times_pass_on(&f->context, f->importer->x->context);
    sql_context_deinit(&f->context);
    mem_free(f);
}
