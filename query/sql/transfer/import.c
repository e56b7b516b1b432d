/* SPDX-License-Identifier: Apache-2.0 */
/* IMPORT DATABASE, IMPORT TABLE and IMPORT INTO, and IMPORT FROM STDIN for 'tidemark import'.
 *
 * The client of IMPORT FROM STDIN answers each CopyInResponse with one CopyData of pieces, or with
 * CopyDone. It reads until the next CopyInResponse. The server can therefore send the pieces of the
 * rejected rows at any time, and neither side waits for the other to read. */
#include <inttypes.h>

#include "csv/export_reader.h"
#include "sql/dml/sql_row_writer.h"
#include "sql/session/sql_session.h"
#include "sql/statements/definitions.h"
#include "sql/transfer/import_state.h"
#include "tsdb/catalog/temporary_catalog.h"
#include "tsdb/codec/rows.h"
#include "tsdb/query/scan.h"
#include "tsdb/settings/settings.h"

struct import_tree {
    enum import_scope scope;
    bool from_client;
    const char *meta_path; /* the path of the definitions file, for IMPORT TABLE */
    struct sql_list paths; /* strings */
    struct import_table into;
    struct transfer_options options;
};

/* --- parsing --- */

static void parse_data(struct sql_parser *p, struct import_tree *tree)
{
    sql_expect(p, "csv data (");
    do {
        sql_list_add(p->arena, &tree->paths, (void *)(uintptr_t)transfer_parse_url(p));
    } while (tree->scope != IMPORT_DATABASE && sql_accept(p, ","));
    sql_expect(p, ")");
}

static void parse_target(struct sql_parser *p, struct import_tree *tree)
{
    tree->scope = IMPORT_INTO;
    tree->into.name = sql_parse_table_name(p);
    if (sql_at(p, "(")) {
        tree->into.columns = sql_parse_names(p);
    }
}

static void *parse_options(struct sql_parser *p, struct import_tree *tree)
{
    if (sql_accept(p, "with")) {
        transfer_parse_options(p, TRANSFER_IMPORT, &tree->options);
    }
    if (tree->scope == IMPORT_INTO && (transfer_has(&tree->options, TRANSFER_META_ONLY) ||
                                       transfer_has(&tree->options, TRANSFER_INTO_DB))) {
        sql_fail(p->arena->context, SQLSTATE_SYNTAX_ERROR,
                 "cannot use meta_only or into_db in an import into an existing table");
    }
    return tree;
}

static void *parse_database(struct sql_parser *p)
{
    struct import_tree *tree = sql_new(p->arena, 1, sizeof *tree);
    tree->scope = IMPORT_DATABASE;
    parse_data(p, tree);
    return parse_options(p, tree);
}

static void *parse_table(struct sql_parser *p)
{
    struct import_tree *tree = sql_new(p->arena, 1, sizeof *tree);
    tree->scope = IMPORT_TABLE;
    sql_expect(p, "create using");
    tree->meta_path = transfer_parse_url(p);
    if (sql_at(p, "csv")) {
        parse_data(p, tree);
    }
    return parse_options(p, tree);
}

static void *parse_into(struct sql_parser *p)
{
    struct import_tree *tree = sql_new(p->arena, 1, sizeof *tree);
    parse_target(p, tree);
    parse_data(p, tree);
    return parse_options(p, tree);
}

static void *parse_from_client(struct sql_parser *p)
{
    struct import_tree *tree = sql_new(p->arena, 1, sizeof *tree);
    tree->scope = IMPORT_UNKNOWN;
    tree->from_client = true;
    if (sql_accept(p, "into")) {
        parse_target(p, tree);
    }
    return parse_options(p, tree);
}

static void bind_import(struct sql_binding *b)
{
    static const struct sql_column columns[] = {{"job_id", SQL_TEXT, -1},
                                                {"status", SQL_TEXT, -1},
                                                {"fraction_completed", SQL_FLOAT8, -1},
                                                {"rows", SQL_INT8, -1},
                                                {"abandon_rows", SQL_INT8, -1},
                                                {"reject_rows", SQL_INT8, -1},
                                                {"note", SQL_TEXT, -1}};
    b->columns = columns;
    b->column_count = SQL_COUNT(columns);
}

/* --- pieces of the input files --- */

static void end_file(struct importer *im)
{
    if (im->in_meta && !sql_failed(im->x->context)) {
        import_define(im, buf_bytes(&im->meta));
    }
    im->in_meta = false;
    sql_account(im->x->context, im->meta.size, 0);
    buf_deinit(&im->meta);
    import_file_close(im->file);
    im->file = NULL;
}

static struct import_table *table_of_file(const struct importer *im, struct bytes name)
{
    struct sql_context *c = im->x->context;
    struct bytes dir = export_dir_of(name);
    if (im->scope != IMPORT_DATABASE && dir.size == 0) {
        return im->tables.items[0];
    }
    for (uint32_t i = 0; im->scope == IMPORT_DATABASE && i < im->tables.count; i++) {
        struct import_table *table = im->tables.items[i];
        char own[EXPORT_TABLE_DIR_SIZE];
        export_table_dir(table->name.name, own);
        if (bytes_equal(dir, bytes_str(own))) {
            return table;
        }
    }
    sql_fail(c, SQLSTATE_UNDEFINED_TABLE, "the file %.*s belongs to no table of this import",
             (int)name.size, (const char *)name.data);
    sql_hint(c, "The export of a database has its files in " EXPORT_TABLES_DIR
                "/TABLE. The export of a table has them in its own directory.");
    return NULL;
}

static bool has_rows(struct sql_execution *x, const struct table *t)
{
    const struct tsdb_query query = {
        .database = bytes_str(t->database), .table = bytes_str(t->name), .limit = 1};
    const struct sql_backend *b = x->backend;
    const struct scan_batch *batch = NULL;
    struct tsdb_view *view = NULL;
    struct tsdb_scan *scan = NULL;
    struct err e;
    bool found = false;
    enum err_code code = b->pin(b->self, false, &view, &e);
    if (code == ERR_OK) {
        code = tsdb_scan_open_query(view, &query, &scan, &e);
    }
    for (bool more = true; more && !found && code == ERR_OK && sql_continue(x->context);) {
        code = tsdb_scan_next_batch(scan, EXPORT_PIECE_SIZE, &batch, &e);
        found = code == ERR_OK && batch->row_count > 0;
        more = code == ERR_OK && !batch->done;
    }
    tsdb_scan_close(scan);
    if (view != NULL) {
        b->unpin(b->self, view);
    }
    return code == ERR_OK ? found : sql_fail_with(x->context, &e);
}

/* Guards against importing into a table that already has rows. Except in a replacing table, a
 * repeated import would duplicate them. */
static bool check_repeat(const struct importer *im, struct import_table *table)
{
    struct sql_execution *x = im->x;
    struct sql_targets targets;
    if (table->is_begun || im->creates) {
        return true;
    }
    table->is_begun = true;
    if (!sql_targets_bind(x->arena, table->name, table->columns, &targets) ||
        table_traits(targets.table)->replaces_duplicates || table_is_rollup(targets.table) ||
        !has_rows(x, targets.table)) {
        return !sql_failed(x->context);
    }
    if (im->scope == IMPORT_INTO) {
        sql_session_notice(
            x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
            "table \"%s\" has rows already: the import adds to them and replaces none",
            targets.table->name);
        return true;
    }
    sql_fail(x->context, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
             "table \"%s\" has rows already, and would keep a row twice that is imported again",
             targets.table->name);
    sql_hint(x->context, "Empty it with TRUNCATE, or move its files out of the export if it is "
                         "complete. To add rows, use IMPORT INTO or --table.");
    return false;
}

static void begin_file(struct importer *im, struct bytes name)
{
    end_file(im);
    im->in_meta = bytes_equal(name, bytes_str(EXPORT_META_NAME));
    if (im->in_meta || sql_failed(im->x->context) ||
        (!im->defined && !import_define(im, bytes_str(""))) ||
        transfer_has(&im->options, TRANSFER_META_ONLY)) {
        return;
    }
    struct import_table *table = table_of_file(im, name);
    im->file = table != NULL && check_repeat(im, table) ? import_file_open(im, table, name) : NULL;
}

static bool take_piece(struct importer *im, struct export_piece piece)
{
    struct sql_context *c = im->x->context;
    if (piece.kind == EXPORT_FILE) {
        begin_file(im, piece.bytes);
    } else if (im->file != NULL) {
        import_file_feed(im->file, piece.bytes);
    } else if (im->in_meta && im->meta.size + piece.bytes.size > SQL_LIMIT_STATEMENT_SIZE) {
        sql_fail(c, SQLSTATE_PROGRAM_LIMIT_EXCEEDED, EXPORT_META_NAME " may have at most %d MiB",
                 SQL_LIMIT_STATEMENT_SIZE / LIMIT_MIB);
    } else if (im->in_meta) {
        sql_account(c, im->meta.size, im->meta.size + piece.bytes.size);
        buf_put_bytes(&im->meta, piece.bytes);
    }
    return sql_continue(c) && sql_execution_check_rights(im->x);
}

/* --- sources --- */

static void read_client(struct importer *im)
{
    struct sql_context *c = im->x->context;
    const struct sql_client *client = sql_session_client(im->x->session);
    enum sql_copy_input input = SQL_COPY_DATA;
    while (input == SQL_COPY_DATA && sql_continue(c)) {
        struct bytes data = bytes_str("");
        input = client->copy_begin(client->self, true, true, 1)
                    ? client->copy_read(client->self, &data)
                    : SQL_COPY_FAILED;
        struct cursor in = cursor_of(data);
        struct export_piece piece;
        for (bool more = input == SQL_COPY_DATA; more;) {
            more = export_piece_next(&in, &piece) && take_piece(im, piece);
        }
        if (in.bad) {
            sql_fail(c, SQLSTATE_BAD_COPY_FILE_FORMAT,
                     "the data of IMPORT FROM STDIN is malformed");
            sql_hint(c, "This statement serves 'tidemark import'. Send CSV with COPY FROM STDIN.");
        } else if (input == SQL_COPY_FAILED && sql_continue(c)) {
            sql_fail(c, SQLSTATE_QUERY_CANCELED, "the client has stopped the import");
        }
    }
    end_file(im);
}

static void release_reader(void *reader)
{
    export_reader_close(reader);
}

static struct export_reader *open_reader(struct sql_execution *x, const char *path)
{
    struct confined_dir dir;
    struct export_reader *reader = NULL;
    struct err e;
    if (sql_failed(x->context) || !transfer_external_dir(x, path, &dir)) {
        return NULL;
    }
    if (export_reader_open(dir, path, &reader, &e) != ERR_OK) {
        transfer_fail_file(x->context, &e);
        return NULL;
    }
    sql_defer(x->context, release_reader, reader);
    return reader;
}

/* Imports the reader's files. With 'as_meta', only the first file is read, as meta.sql whatever its
 * name. */
static void read_files(struct importer *im, struct export_reader *reader, bool as_meta)
{
    struct export_piece piece;
    struct err e;
    im->dir = export_reader_dir(reader);
    for (bool more = !sql_failed(im->x->context); more;) {
        if (export_reader_next(reader, &piece, &e) != ERR_OK) {
            transfer_fail_file(im->x->context, &e);
            break;
        }
        if (as_meta && piece.kind == EXPORT_FILE) {
            piece = (struct export_piece){im->in_meta ? EXPORT_END : EXPORT_FILE,
                                          bytes_str(EXPORT_META_NAME)};
        }
        more = piece.kind != EXPORT_END && take_piece(im, piece);
    }
    end_file(im);
    transfer_output_close(&im->rejects);
    im->reject_name = NULL;
}

/* All paths are checked before anything is created. */
static void read_urls(struct importer *im, const struct import_tree *tree)
{
    struct sql_execution *x = im->x;
    struct export_reader *meta = tree->meta_path != NULL ? open_reader(x, tree->meta_path) : NULL;
    struct sql_list readers = {0};
    for (uint32_t i = 0; i < tree->paths.count; i++) {
        sql_list_add(x->arena, &readers, open_reader(x, tree->paths.items[i]));
    }
    if (meta != NULL) {
        read_files(im, meta, true);
    }
    for (uint32_t i = 0; i < readers.count && !sql_failed(x->context); i++) {
        /* Restored afterwards, because each export has its own CSV dialect and order of columns. */
        struct transfer_options before = im->options;
        read_files(im, readers.items[i], false);
        im->options = before;
        if (tree->scope == IMPORT_INTO) {
            struct import_table *table = im->tables.items[0];
            table->columns = tree->into.columns;
            table->keys = table->header_keys = (struct sql_list){0};
        }
    }
}

/* --- the statement --- */

static void choose_table(struct importer *im, const struct import_table *into)
{
    struct sql_execution *x = im->x;
    struct sql_targets targets;
    if (sql_execution_newest_catalog(x, false) != NULL &&
        sql_targets_bind(x->arena, into->name, into->columns, &targets)) {
        if (table_is_temporary(targets.table)) {
            sql_fail(x->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "IMPORT cannot fill temporary table \"%s\"", targets.table->name);
            sql_hint(x->context, "Use COPY, or import into a permanent table.");
            return;
        }
        struct import_table *table = sql_take(x->arena, sizeof *table);
        *table = *into;
        sql_list_add(x->arena, &im->tables, table);
        im->defined = true;
    }
}

/* Sends 'text' as a warning, appends it to the result's note, and frees it. */
static void warn(const struct importer *im, struct buf *note, struct buf *text)
{
    sql_session_notice(im->x->session, "WARNING", SQLSTATE_WARNING, "%.*s", (int)text->size,
                       (const char *)text->data);
    buf_printf(note, "%s", note->size > 0 ? "; " : "");
    buf_put_bytes(note, buf_bytes(text));
    buf_deinit(text);
}

/* Whether the deduplication rule is 'discard', the only one that drops new rows. It does so at read
 * or compaction time, so an import cannot count them. */
static bool may_discard_rows(const struct sql_execution *x)
{
    struct settings *settings = x->backend->settings(x->backend->self);
    bool discards = settings_value(settings, SETTING_KEY_DEDUP_RULE) == DEDUP_DISCARD;
    settings_unref(settings);
    return discards;
}

static void report(const struct importer *im, bool reads_all)
{
    struct sql_execution *x = im->x;
    struct buf note = {0};
    struct buf text = {0};
    if (im->reject_count > 0 && im->first_reject != NULL) {
        buf_printf(&text, "%" PRIu64 " row%s rejected", im->reject_count,
                   im->reject_count == 1 ? " was" : "s were");
        if (im->dir != NULL) {
            buf_printf(&text, ", see %s%s", im->first_reject,
                       im->reject_file_count > 1 ? " and the other reject files" : "");
        }
        warn(im, &note, &text);
    }
    for (uint32_t i = 0; reads_all && !sql_failed(x->context) && i < im->tables.count; i++) {
        const struct import_table *t = im->tables.items[i];
        if (t->has_count && t->rows_read != t->rows_exported) {
            buf_printf(&text,
                       "table \"%s\" was exported with %" PRIu64
                       " rows, but its files have %" PRIu64,
                       t->name.name, t->rows_exported, t->rows_read);
            warn(im, &note, &text);
        }
    }
    const struct sql_datum row[] = {
        {.value = sql_text(x->arena, bytes_str("-"))},
        {.value = sql_text(x->arena, bytes_str("succeeded"))},
        {.value = sql_real(1)},
        {.value = sql_integer((int64_t)im->row_count)},
        {.value = sql_integer(0), .null = may_discard_rows(x)},
        {.value = sql_integer((int64_t)im->reject_count)},
        {.value = sql_text(x->arena, note.size > 0 ? buf_bytes(&note) : bytes_str("None"))}};
    sql_execution_add_row(x, row);
    buf_deinit(&note);
}

static void fail_if_all_rejected(const struct importer *im)
{
    struct sql_context *c = im->x->context;
    if (im->reject_count == 0 || im->accepted_count > 0) {
        return;
    }
    sql_fail(c, im->first_cause.state, "every row was rejected, the first of %" PRIu64 " with: %s",
             im->reject_count, im->first_cause.message);
    sql_hint(c, "%s",
             im->first_cause.hint[0] != 0 ? im->first_cause.hint
                                          : "Check the delimiter and the order of the columns.");
}

static void run_import(struct sql_execution *x)
{
    const struct import_tree *tree = x->tree;
    struct importer im = {
        .x = x, .scope = tree->scope, .options = tree->options, .rejects = {.x = x}};
    /* Earlier statements of the same query string are committed first. */
    if (!transfer_may_run(x, "IMPORT") || !sql_transaction_finish(x->transaction, x->context)) {
        return;
    }
    transfer_notice_ignored(x, &im.options);
    if (tree->scope == IMPORT_INTO) {
        choose_table(&im, &tree->into);
    }
    if (tree->from_client) {
        read_client(&im);
    } else {
        read_urls(&im, tree);
    }
    transfer_output_close(&im.rejects);
    fail_if_all_rejected(&im);
    import_finish_definitions(&im);
    if (sql_failed(x->context) && im.has_added_rows) {
        import_add_hint(x->context, "Before a rerun, delete the stored rows.");
    }
    report(&im, !transfer_has(&im.options, TRANSFER_META_ONLY) &&
                    (tree->from_client || tree->paths.count == 1));
}

static const struct sql_statement_kind kinds[] = {
    {"import database", "IMPORT", SQL_STATEMENT_WRITES, parse_database, bind_import, run_import},
    {"import table", "IMPORT", SQL_STATEMENT_WRITES, parse_table, bind_import, run_import},
    {"import into", "IMPORT", SQL_STATEMENT_WRITES, parse_into, bind_import, run_import},
    {"import from stdin", "IMPORT", SQL_STATEMENT_WRITES, parse_from_client, bind_import,
     run_import},
};
const struct sql_statement_set sql_import_statements = {kinds, SQL_COUNT(kinds)};
