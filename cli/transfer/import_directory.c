/* SPDX-License-Identifier: Apache-2.0 */
/* tidemark import DIR. sql/transfer/import.c describes the exchange with the node. */
#include <inttypes.h>

#include "cli/transfer/transfer_commands.h"
#include "csv/export_reader.h"
#include "csv/value_text.h"
#include "io/object_url.h"

/* The bytes sent in one round of the exchange stay below 1 MiB, so that the node can reuse its
 * buffer. */
enum { ROUND_SIZE = 3 * EXPORT_PIECE_SIZE, ROWS_COLUMN = 3, REJECTS_COLUMN = 5 };

struct importing {
    struct transfer transfer;
    struct export_reader *reader;
    FILE *rejects; /* owned; NULL: rejected rows are written next to the data files */
    uint64_t row_count;
    uint64_t reject_count;
};

static bool send_round(struct importing *im)
{
    struct transfer *t = &im->transfer;
    struct sql_connection *c = &t->connection;
    struct buf *out = &c->stream.out;
    size_t start = out->size;
    size_t mark = pg_begin(out, PG_COPY_DATA);
    size_t empty_size = out->size;
    struct export_piece piece;
    while (out->size < ROUND_SIZE) {
        struct err e;
        if (export_reader_next(im->reader, &piece, &e) != ERR_OK) {
            c->failure = e;
            break;
        }
        if (piece.kind == EXPORT_END) {
            break;
        }
        export_piece_put(out, piece);
        transfer_count(t, piece);
    }
    pg_end(out, mark);
    bool failed = c->failure.code != ERR_OK;
    if (failed || out->size == empty_size) {
        transfer_erase_progress(t);
        out->size = start;
        pg_put_message(out, failed ? PG_COPY_FAIL : PG_COPY_DONE, bytes_of("", failed ? 1 : 0));
    }
    (void)pg_stream_flush(&c->stream); /* the next read reports any failure */
    return true;
}

static enum err_code store_rejects(struct importing *im, struct export_piece piece, struct err *e)
{
    struct transfer *t = &im->transfer;
    if (im->rejects != NULL) {
        struct bytes data = piece.kind == EXPORT_DATA ? piece.bytes : bytes_str("");
        return fwrite(data.data, 1, data.size, im->rejects) == data.size && fflush(im->rejects) == 0
                   ? ERR_OK
                   : err_set(e, ERR_IO, "cannot write %s", flag_text(t->cli->flags, "rejects"));
    }
    if (export_writer_put(t->writer, piece, e) != ERR_OK) {
        return err_wrap(e, "cannot store the rejected rows (--rejects names another file)");
    }
    if (piece.kind == EXPORT_FILE) {
        transfer_erase_progress(t);
        cli_note(t->cli, "rejected rows go to %s/%.*s",
                 t->store != NULL ? export_reader_dir(im->reader) : cli_argument(t->cli, 0),
                 (int)piece.bytes.size, (const char *)piece.bytes.data);
    }
    return ERR_OK;
}

static bool take_result(struct importing *im, struct cursor in)
{
    bool ok = pg_take_u16(&in) > REJECTS_COLUMN;
    for (size_t i = 0; ok && i <= REJECTS_COLUMN; i++) {
        struct bytes value = pg_take_value(&in);
        if (i == ROWS_COLUMN || i == REJECTS_COLUMN) {
            ok = value_text_uint64(value, i == ROWS_COLUMN ? &im->row_count : &im->reject_count);
        }
    }
    return ok;
}

static bool take_message(void *owner, struct pg_message m)
{
    struct importing *im = owner;
    struct cursor in = cursor_of(m.body);
    if (m.type == PG_COPY_IN) {
        return send_round(im);
    }
    if (m.type == PG_DATA_ROW) {
        return take_result(im, in);
    }
    struct export_piece piece;
    while (m.type == PG_COPY_DATA && export_piece_next(&in, &piece)) {
        struct err e;
        if (store_rejects(im, piece, &e) != ERR_OK) {
            im->transfer.connection.failure = e;
            return false;
        }
    }
    return !in.bad;
}

/* Returns a given flag that applies only to importing a single file, or NULL if there is none. */
static const char *find_flag_of_files(const struct cli *cli)
{
    for (size_t i = 0; i < cli->command->flag_count; i++) {
        const char *name = cli->command->flags[i].name;
        if (flag_is_set(cli->flags, name) &&
            !flag_is_choice("table|rejects|max-rejects|option|meta-only|data-only", name)) {
            return name;
        }
    }
    return NULL;
}

static void make_statement(struct transfer *t, const struct cli_table *table)
{
    const struct flag_set *flags = t->cli->flags;
    buf_printf(&t->statement, "IMPORT FROM STDIN");
    if (table->table != NULL) {
        buf_printf(&t->statement, " INTO ");
        transfer_put_table(t, table);
    } else if (flag_text(flags, "database") != NULL) {
        transfer_put_option(t, bytes_str("into_db"), flag_text(flags, "database"));
    }
    char limit[24];
    (void)snprintf(limit, sizeof limit, "%" PRIu64, flag_uint(flags, "max-rejects"));
    transfer_put_option(t, bytes_str("rejected_rows"), limit);
    transfer_put_flags(t);
}

static enum err_code open_files(struct importing *im, struct err *e)
{
    struct transfer *t = &im->transfer;
    struct export_writer_options place;
    const char *rejects = flag_text(t->cli->flags, "rejects");
    enum err_code code = transfer_locate(t, cli_argument(t->cli, 0), &place, e);
    place.dir.follows_links = true;
    if (code == ERR_OK) {
        code = export_reader_open(place.dir, place.path, &im->reader, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    t->size_total = export_reader_size(im->reader);
    if (rejects != NULL) {
        im->rejects = fopen(rejects, "we");
        return im->rejects != NULL ? ERR_OK : err_set(e, ERR_IO, "cannot create %s", rejects);
    }
    place.dir.follows_links = false; /* these paths come from the node, not from the user */
    place.path = export_reader_dir(im->reader);
    place.adds = true;
    return export_writer_open(&place, &t->writer, e);
}

static enum cli_exit print_summary(const struct importing *im)
{
    static const char *const columns[] = {"rows", "rejected", "files", "bytes"};
    struct cli *cli = im->transfer.cli;
    struct record_writer *w = cli_single(cli, columns, sizeof columns / sizeof columns[0]);
    record_uint(w, im->row_count);
    record_uint(w, im->reject_count);
    record_uint(w, im->transfer.file_count);
    record_uint(w, im->transfer.size);
    record_close(w);
    return cli_done(cli);
}

/* Runs IMPORT. If the connection is lost, adds the current file and advice to the error. An error
 * from the node already names its file. */
static enum err_code run_statement(struct transfer *t, struct err *e)
{
    enum err_code code = transfer_run(t, e);
    if (code != ERR_UNAVAILABLE || t->connection.failure.code != ERR_OK || t->file_count == 0) {
        return code;
    }
    return err_set(e, code,
                   "the connection was lost after the import had reached %.200s; the tables and "
                   "rows so far stay. %s",
                   t->file,
                   flag_is_set(t->cli->flags, "table")
                       ? "Delete the rows that it has stored, and run it again"
                       : "Empty its ordinary tables and hypertables with TRUNCATE, and run it "
                         "again with --data-only");
}

enum cli_exit transfer_import_directory(struct cli *cli)
{
    struct cli_table table = {0};
    struct err e = {0};
    enum cli_exit exit = CLI_OK;
    const char *name = flag_text(cli->flags, "table");
    bool is_url = object_url_is(cli_argument(cli, 0));
    if (find_flag_of_files(cli) != NULL) {
        return cli_usage(cli, "--%s applies to a file, and %s is %s", find_flag_of_files(cli),
                         is_url ? "the URL" : cli_argument(cli, 0),
                         is_url ? "read as an export" : "a directory");
    }
    if (name != NULL && cli_table_of(cli, name, &table, &e) != ERR_OK) {
        return cli_usage(cli, "--table: %s", e.text);
    }
    if (cli_cluster(cli, &exit) == NULL) {
        return exit;
    }
    struct importing im = {.transfer.cli = cli};
    struct transfer *t = &im.transfer;
    t->connection = (struct sql_connection){.database = name != NULL ? table.database : "defaultdb",
                                            .application = "tidemark import",
                                            .take = take_message,
                                            .owner = &im};
    make_statement(t, &table);
    bool ok = open_files(&im, &e) == ERR_OK && run_statement(t, &e) == ERR_OK &&
              (t->writer == NULL || im.reject_count == 0 ||
               export_writer_finish(t->writer, &e) == ERR_OK);
    if (im.rejects != NULL) {
        (void)fclose(im.rejects); /* each write was flushed */
    }
    export_reader_close(im.reader);
    transfer_deinit(t);
    return ok ? print_summary(&im) : cli_fail(cli, &e);
}
