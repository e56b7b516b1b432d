/* SPDX-License-Identifier: Apache-2.0 */
/* The command `tidemark sql`. It runs statements from -e, a file or standard input over the
 * PostgreSQL protocol. */
#include <inttypes.h>
#include <poll.h>
#include <unistd.h>

#include "base/mem.h"
#include "cli/commands.h"
#include "cli/import/import_input.h"
#include "cli/import/import_text.h"
#include "cli/sql/sql_connection.h"
#include "cli/sql/sql_printer.h"
#include "cli/sql/sql_script.h"
#include "csv/csv_charset.h"
#include "csv/csv_decoder.h"

struct run {
    struct cli *cli;
    struct sql_connection connection;
    struct sql_printer printer;
    bool copying_out;

    /* The file or standard input. With -e it holds only the data of COPY. */
    const char *path;
    struct import_input input;
    struct csv_decoder *decoder;
    bool interactive;

    struct sql_script script;
    const char *argument; /* the unread text of the current -e argument */
    bool from_arguments;
    bool has_run; /* at least one statement has run */
};

/* --- input --- */

static enum err_code read_input(struct run *r, struct bytes *text, struct err *e)
{
    enum err_code code = csv_decoder_next(r->decoder, text, e);
    while (code == ERR_OK && text->size == 0 && !r->input.ended) {
        struct bytes piece;
        code = import_input_read(&r->input, &piece, e);
        if (code != ERR_OK) {
            return code;
        }
        if (r->input.ended) {
            csv_decoder_end(r->decoder);
        } else {
            csv_decoder_feed(r->decoder, piece);
        }
        code = csv_decoder_next(r->decoder, text, e);
    }
    return code;
}

static enum err_code read_script(void *context, struct bytes *text, struct err *e)
{
    struct run *r = context;
    if (r->from_arguments) {
        *text = bytes_str(r->argument);
        r->argument = "";
        return ERR_OK;
    }
    /* The producer of the input may be waiting for these results. */
    (void)text_sink_flush(&r->cli->out);
    if (r->interactive) {
        (void)fprintf(r->cli->err, "%s%s> ", r->connection.database,
                      r->script.statement.size > 0 ? "-" : "=");
        (void)fflush(r->cli->err);
    }
    enum err_code code = read_input(r, text, e);
    r->interactive &= code == ERR_OK; /* a read error ends interactive mode */
    return code;
}

/* --- responses --- */

/* Converts a character position in the current statement to a line number in the script. */
static uint64_t line_of(const struct sql_script *s, uint32_t position)
{
    uint64_t line = s->statement_line;
    for (size_t i = 0; i < s->statement.size && position > 1; i++) {
        line += s->statement.data[i] == '\n' ? 1 : 0;
        position -= (s->statement.data[i] & 0xc0) != 0x80 ? 1 : 0;
    }
    return line;
}

static void take_tag(struct run *r, struct bytes body)
{
    struct cursor in = cursor_of(body);
    const char *tag = pg_take_string(&in);
    if (sql_printer_end(&r->printer, true) || r->copying_out) {
        return;
    }
    if (r->cli->format == FORMAT_TABLE && !r->cli->quiet) {
        text_sink_printf(&r->cli->out, "%s\n", tag);
    } else {
        (void)text_sink_flush(&r->cli->out);
        cli_note(r->cli, "%s", tag);
    }
}

/* Checks during a COPY that no error has arrived. The server reports a bad row at once, and then
 * discards the remaining data. */
static bool is_copy_accepted(struct run *r)
{
    struct pollfd socket = {.fd = r->connection.stream.fd, .events = POLLIN};
    struct pg_message m;
    if (r->interactive || poll(&socket, 1, 0) <= 0) {
        return true;
    }
    return pg_stream_read(&r->connection.stream, false, INT32_MAX, &m) == ERR_OK &&
           sql_connection_take_report(&r->connection, m) && r->connection.failure.code == ERR_OK;
}

/* Shows how many MiB a COPY has sent. An 'after' of 0 erases the progress line. */
static void show_progress(const struct run *r, uint64_t before, uint64_t after)
{
    if (!r->cli->progress || r->cli->quiet || before / LIMIT_MIB == after / LIMIT_MIB) {
        return;
    }
    (void)fputs("\r\x1b[K", r->cli->err);
    if (after > 0) {
        (void)fprintf(r->cli->err, "COPY: %" PRIu64 " MiB sent", after / LIMIT_MIB);
    }
    (void)fflush(r->cli->err);
}

static bool send_copy_data(struct run *r)
{
    struct buf *out = &r->connection.stream.out;
    struct bytes data = {0};
    uint64_t sent = 0;
    bool open = true;
    do {
        size_t mark = pg_begin(out, PG_COPY_DATA);
        do {
            r->connection.failure.code =
                r->from_arguments ? read_input(r, &data, &r->connection.failure)
                                  : sql_script_data(&r->script, &data, &r->connection.failure);
            if (r->connection.failure.code != ERR_OK) {
                data.size = 0;
            }
            buf_put_bytes(out, data);
        } while (data.size > 0 && out->size < PG_STREAM_BUFFER_SIZE);
        pg_end(out, mark);
        show_progress(r, sent, sent + out->size);
        sent += out->size;
        open = pg_stream_flush(&r->connection.stream) && is_copy_accepted(r);
    } while (open && data.size > 0);
    show_progress(r, sent, 0);
    bool failed = r->connection.failure.code != ERR_OK;
    pg_put_message(out, failed ? PG_COPY_FAIL : PG_COPY_DONE, bytes_of("", failed ? 1 : 0));
    (void)pg_stream_flush(&r->connection.stream); /* the next read reports any failure */
    return true;
}

/* Handles one message of the server. Returns false if it is malformed. */
static bool take_message(void *owner, struct pg_message m)
{
    struct run *r = owner;
    switch (m.type) {
    case PG_ROW_DESCRIPTION:
        return sql_printer_begin(&r->printer, m.body);
    case PG_DATA_ROW:
        return sql_printer_row(&r->printer, m.body);
    case PG_COPY_IN:
        return send_copy_data(r);
    case PG_COPY_DATA:
        text_sink_put(&r->cli->out, m.body);
        return true;
    case PG_COPY_OUT:
        r->copying_out = true;
        return true;
    case PG_COMMAND_COMPLETE:
        take_tag(r, m.body);
        return true;
    default:
        return true;
    }
}

/* --- the command --- */

static enum err_code run_statement(struct run *r, struct err *e)
{
    r->copying_out = false;
    r->connection.failure_position = UINT32_MAX;
    enum err_code code = sql_connection_run(&r->connection, buf_bytes(&r->script.statement), e);
    (void)sql_printer_end(&r->printer, false);
    uint32_t position = r->connection.failure_position;
    if (position != UINT32_MAX && !r->from_arguments && !r->interactive) {
        (void)err_wrap(e, "line %" PRIu64, line_of(&r->script, position));
    }
    return code;
}

static enum err_code run_script(struct run *r, struct err *e)
{
    sql_script_deinit(&r->script);
    r->script = (struct sql_script){.read = read_script, .context = r};
    for (;;) {
        enum err_code code = sql_script_next(&r->script, e);
        struct buf *statement = &r->script.statement;
        if (code == ERR_OK && statement->size == 0) {
            return ERR_OK;
        }
        if (code == ERR_OK) {
            r->has_run = true;
            code = run_statement(r, e);
        }
        if (code != ERR_OK) {
            return code;
        }
    }
}

static enum err_code run_all(struct run *r, struct err *e)
{
    size_t count = flag_list_count(r->cli->flags, "execute");
    enum err_code code = count == 0 ? run_script(r, e) : ERR_OK;
    for (size_t i = 0; i < count && code == ERR_OK; i++) {
        r->argument = flag_list_item(r->cli->flags, "execute", i);
        code = run_script(r, e);
    }
    while (code == ERR_INVALID && r->interactive && r->connection.connected) {
        (void)text_sink_flush(&r->cli->out);
        (void)cli_fail(r->cli, e);
        code = run_script(r, e);
    }
    if (code == ERR_OK && !r->has_run && !r->interactive) {
        cli_note(r->cli, "the input has no statement");
    }
    if (code == ERR_OK && r->connection.status != 'I') {
        code = err_set(e, ERR_STATE, "the last transaction has no COMMIT, and is rolled back");
    }
    if (code != ERR_OK && !r->from_arguments && strcmp(r->path, "-") != 0) {
        (void)err_wrap(e, "%s", r->path);
    }
    return code;
}

static enum cli_exit run_sql(struct cli *cli)
{
    bool from_arguments = flag_list_count(cli->flags, "execute") > 0;
    const char *path = cli_argument(cli, 0);
    const char *database = flag_text(cli->flags, "database");
    if (from_arguments && path != NULL) {
        return cli_usage(cli, "give either -e or a file; quote a statement as one argument");
    }
    if (path != NULL && strchr(path, ' ') != NULL && access(path, F_OK) != 0) {
        return cli_usage(cli, "there is no file '%.100s'; to run a statement, put -e before it",
                         path);
    }
    const char *encoding = flag_text(cli->flags, "encoding");
    struct err e = {0};
    if (encoding != NULL && csv_charset_check(encoding, &e) != ERR_OK) {
        return cli_usage(cli, "--encoding: %s", e.text);
    }
    if (path != NULL && import_text_check(path, encoding, &e) != ERR_OK) {
        (void)err_wrap(&e, "%s: no statement has run", path);
        return cli_fail(cli, &e);
    }
    enum cli_exit exit = CLI_OK;
    struct cluster *cluster = cli_cluster(cli, &exit);
    if (cluster == NULL) {
        return exit;
    }
    struct run *r = mem_zalloc(sizeof *r);
    r->cli = cli;
    r->connection = (struct sql_connection){.cli = cli,
                                            .database = database != NULL ? database : "defaultdb",
                                            .application = "tidemark sql",
                                            .take = take_message,
                                            .owner = r};
    r->path = path != NULL ? path : "-";
    r->from_arguments = from_arguments;
    r->interactive = !from_arguments && path == NULL && cli->terminal && isatty(STDIN_FILENO);
    /* The data of a COPY may be binary or name its own encoding, and a typing error must not end
     * the input. The server checks both. */
    bool passes = encoding == NULL && (from_arguments || r->interactive);
    r->decoder = csv_decoder_open(CSV_COMPRESSION_AUTO, passes ? "UTF-8" : encoding, "--encoding");
    r->printer = (struct sql_printer){
        .out = &cli->out,
        .style = {.format = cli->format, .kind = RECORD_LIST, .color = cli->color, .name = "rows"},
        .escape_formulas = flag_switch(cli->flags, "escape-formulas"),
    };
    bool succeeded = import_input_open(&r->input, r->path, &e) == ERR_OK &&
                     sql_connection_open(&r->connection, cluster, &e) == ERR_OK &&
                     run_all(r, &e) == ERR_OK;
    (void)text_sink_flush(&cli->out);
    sql_connection_close(&r->connection);
    sql_script_deinit(&r->script);
    csv_decoder_close(r->decoder);
    import_input_close(&r->input);
    mem_free(r);
    return succeeded ? cli_done(cli) : cli_fail(cli, &e);
}

static const struct flag_definition flags[] = {
    {.name = "execute",
     .letter = 'e',
     .type = FLAG_LIST,
     .value_name = "SQL",
     .help = "run these statements instead of a file"},
    {.name = "encoding",
     .type = FLAG_TEXT,
     .value_name = "NAME",
     .help = "the encoding of a script or of standard input, such as windows-1252 or utf-16"},
    {.name = "escape-formulas",
     .type = FLAG_SWITCH,
     .help = "in CSV, put ' before text that a spreadsheet would run as a formula"},
};

static const struct cli_command commands[] = {
    {.path = "sql",
     .arguments = "[FILE]",
     .arguments_max = 1,
     .arguments_are_files = true,
     .summary = "run SQL statements",
     .details =
         "  Runs the statements of -e, of FILE or of standard input, and stops at the first "
         "error.\n"
         "  Each statement commits by itself unless it follows BEGIN. The database is defaultdb\n"
         "  unless --database names another. --timeout limits only connecting, and\n"
         "  SET statement_timeout limits statements.\n"
         "\n"
         "  COPY FROM STDIN reads standard input if -e gives the statement. In a script, the data\n"
         "  follows the statement, up to a line with only \\.\n"
         "\n"
         "  Examples:\n"
         "    tidemark sql -e 'SHOW TABLES'\n"
         "    tidemark sql -e 'COPY cpu FROM STDIN (FORMAT csv, HEADER)' < cpu.csv",
     .flags = flags,
     .flag_count = sizeof flags / sizeof flags[0],
     .run = run_sql},
};

const struct cli_commands commands_of_sql = CLI_COMMANDS(commands);
