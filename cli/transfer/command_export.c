/* SPDX-License-Identifier: Apache-2.0 */
/* The command `tidemark export`. It runs EXPORT on a node and stores the files that the node
 * streams back. */
#include "cli/commands.h"
#include "cli/transfer/transfer_commands.h"
#include "csv/value_text.h"

struct exporting {
    struct transfer transfer;
    uint64_t row_count;
};

static bool take_message(void *owner, struct pg_message m)
{
    struct exporting *x = owner;
    struct transfer *t = &x->transfer;
    struct cursor in = cursor_of(m.body);
    if (m.type == PG_COMMAND_COMPLETE) {
        const char *count = strchr(pg_take_string(&in), ' ');
        return count != NULL && value_text_uint64(bytes_str(count + 1), &x->row_count);
    }
    struct export_piece piece;
    while (m.type == PG_COPY_DATA && export_piece_next(&in, &piece)) {
        struct err e;
        if (export_writer_put(t->writer, piece, &e) != ERR_OK) {
            t->connection.failure = e;
            return false;
        }
        transfer_count(t, piece);
    }
    return !in.bad;
}

/* Reads the database or table to export from the command line. out->table stays NULL for a whole
 * database. */
static enum err_code read_source(struct cli *cli, struct cli_table *out, struct err *e)
{
    const char *database = flag_text(cli->flags, "database");
    const char *name = cli_argument(cli, 1) != NULL ? cli_argument(cli, 0) : NULL;
    if (name != NULL && (database != NULL || strchr(name, '.') != NULL)) {
        return cli_table_of(cli, name, out, e);
    }
    out->database = name != NULL ? name : database;
    return out->database != NULL && out->database[0] != 0
               ? ERR_OK
               : err_set(e, ERR_INVALID, "name a database or a table, and then the directory");
}

static enum cli_exit print_summary(const struct exporting *x)
{
    static const char *const columns[] = {"rows", "files", "bytes"};
    struct cli *cli = x->transfer.cli;
    struct record_writer *w = cli_single(cli, columns, sizeof columns / sizeof columns[0]);
    record_uint(w, x->row_count);
    record_uint(w, x->transfer.file_count);
    record_uint(w, x->transfer.size);
    record_close(w);
    return cli_done(cli);
}

static enum cli_exit run_export(struct cli *cli)
{
    struct cli_table source = {0};
    struct err e = {0};
    enum cli_exit exit = CLI_OK;
    const char *dir = cli_argument(cli, cli_argument(cli, 1) != NULL ? 1 : 0);
    if (read_source(cli, &source, &e) != ERR_OK || dir[0] == 0) {
        return cli_usage(cli, "%s", dir[0] == 0 ? "the name of the directory is empty" : e.text);
    }
    if (cli_cluster(cli, &exit) == NULL) {
        return exit;
    }
    struct exporting x = {.transfer.cli = cli};
    struct transfer *t = &x.transfer;
    t->connection = (struct sql_connection){.database = source.database,
                                            .application = "tidemark export",
                                            .take = take_message,
                                            .owner = &x};
    buf_printf(&t->statement, "EXPORT INTO %s STDOUT FROM %s ",
               cli_wants_parquet(cli) ? "PARQUET" : "CSV",
               source.table != NULL ? "TABLE" : "DATABASE");
    if (source.table != NULL) {
        transfer_put_table(t, &source);
    } else {
        transfer_put_name(t, source.database);
    }
    transfer_put_flags(t);
    struct export_writer_options options;
    bool ok = transfer_locate(t, dir, &options, &e) == ERR_OK &&
              export_writer_open(&options, &t->writer, &e) == ERR_OK &&
              transfer_run(t, &e) == ERR_OK && export_writer_finish(t->writer, &e) == ERR_OK;
    if (!export_writer_discard(t->writer)) {
        cli_note(cli, EXPORT_LEFT_FILES);
    }
    transfer_deinit(t);
    return ok ? print_summary(&x) : cli_fail(cli, &e);
}

static const struct flag_definition flags[] = {
    {.name = "meta-only", .type = FLAG_SWITCH, .help = "write only the DDL"},
    {.name = "data-only", .type = FLAG_SWITCH, .help = "write only the rows"},
    {.name = "option",
     .type = FLAG_LIST,
     .value_name = "NAME[=VALUE]",
     .help = "an option of EXPORT: column_name, chunk_rows, delimiter, enclosed, escaped, nullas "
             "or charset; for Parquet, chunk_rows, compression or hive"},
};

static const struct cli_command commands[] = {
    {.path = "export",
     .arguments = "DB[.TABLE] DIR|URL",
     .arguments_min = 1,
     .arguments_max = 2,
     .arguments_are_files = true,
     .writes_parquet = true,
     .summary = "write a database or a table to a directory, as CSV or Parquet files",
     .details =
         "  All tables come from one snapshot. DIR must be new or empty. 'tidemark import "
         "DIR'\n"
         "  reads the export back. With --database, the first argument is a table or is "
         "left out.\n"
         "  --format parquet writes Parquet files for other programs, and not for an import.\n"
         "  Add --option hive for Spark and Trino.\n"
         "\n"
         "  Examples:\n"
         "    tidemark export metrics metrics-export\n"
         "    tidemark export metrics s3://lake/metrics --format parquet\n"
         "    tidemark export metrics.cpu cpu --option column_name --option delimiter=';'",
     .flags = flags,
     .flag_count = sizeof flags / sizeof flags[0],
     .run = run_export},
};

const struct cli_commands commands_of_export = CLI_COMMANDS(commands);
