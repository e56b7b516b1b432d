/* SPDX-License-Identifier: Apache-2.0 */
/* tidemark import --lines: cuts a file of line protocol into requests, which the node parses.
 * The file may be compressed, in another encoding, or an export of InfluxDB (line_export.h). */
#include <inttypes.h>
#include <string.h>

#include "base/mem.h"
#include "base/text/duration.h"
#include "cli/commands.h"
#include "cli/import/import_sender.h"
#include "cli/import/import_text.h"
#include "cli/import/line_export.h"
#include "io/io_posix.h"
#include "proto/influx/line_protocol.h"
#include "proto/ingest/data_format.h"
#include "proto/tidemark/v1/admin.pb-c.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"

enum {
    SURVEY_LINES = 1000, /* an export has a marker line among its first lines */
    ROW_PAUSE_MS = 1000, /* longest wait for another line of the same row */
};

struct import {
    struct cli *cli;
    struct line_export *export;
    bool surveying; /* the first pass over an export, which stores nothing */
    const char *precision;
    struct import_text text;
    uint64_t line_next; /* line number of the first line in 'text' */
    struct import_sender *sender;
    struct import_report report;
};

static enum err_code read_text(struct import *m, struct err *e)
{
    bool is_first = m->text.size_read == 0;
    enum err_code code = import_text_read(&m->text, e);
    m->report.size_read = m->text.size_read;
    if (code == ERR_OK && is_first &&
        data_format_guess(byte_queue_view(&m->text.queue)) == DATA_FORMAT_JSON) {
        return err_set(e, ERR_INVALID,
                       "the file is JSON, not line protocol: import it with --input-format json "
                       "--table DATABASE.TABLE in place of --lines");
    }
    return code;
}

/* Sets *out to the lines of the next request, or to nothing if more input is needed. An unclosed
 * quote must not block all later lines, so it is eventually sent for the node to reject. */
static enum err_code cut_lines(const struct import *m, struct bytes *out, struct err *e)
{
    struct bytes text = byte_queue_view(&m->text.queue);
    size_t size = line_whole(text, LINE_REFUSALS_MAX, !m->text.ended);
    /* The last row is held back in case the next line belongs to it. Release the row if the input
     * pauses. */
    if (size == 0 && !m->text.ended && !import_input_is_ready(&m->text.input, ROW_PAUSE_MS)) {
        size = line_whole(text, LINE_REFUSALS_MAX, false);
    }
    if (size == 0 && (m->text.ended || text.size >= IMPORT_TEXT_SIZE_MAX)) {
        size = text.size;
        while (!m->text.ended && size > 0 && text.data[size - 1] != '\n') {
            size--;
        }
        if (size == 0) {
            return err_set(e, ERR_INVALID, "line %" PRIu64 " is longer than %d bytes", m->line_next,
                           IMPORT_TEXT_SIZE_MAX);
        }
    }
    *out = bytes_of(text.data, line_export_rows_size(bytes_of(text.data, size)));
    return ERR_OK;
}

static enum err_code check_rejects(const struct import *m, struct err *e)
{
    return m->report.rejects.count <= m->report.rejects.count_max
               ? ERR_OK
               : err_set(e, ERR_INVALID,
                         "stopped after %" PRIu64 " rejected lines (--max-rejects %" PRIu64
                         "); the valid lines before the last rejected one are stored, and some "
                         "after it may be",
                         m->report.rejects.count, m->report.rejects.count_max);
}

/* True if the first line ends with a CR alone, which line protocol does not allow. */
static bool has_cr_line_end(struct bytes lines)
{
    for (size_t i = 0; i + 1 < lines.size && lines.data[i] != '\n'; i++) {
        if (lines.data[i] == '\r' && lines.data[i + 1] != '\n') {
            return true;
        }
    }
    return false;
}

/* Sends lines. The request carries the current time, so that lines without a timestamp get the same
 * time on a retry. */
static enum err_code send_lines(struct import *m, const char *database, struct bytes lines,
                                struct err *e)
{
    struct buf request = {0};
    wire_put_str(&request, PB_WRITE_LINES_REQUEST_DATABASE, database);
    wire_put_bytes(&request, PB_WRITE_LINES_REQUEST_LINES, lines);
    wire_put_str(&request, PB_WRITE_LINES_REQUEST_PRECISION, m->precision);
    wire_put_fixed64(&request, PB_WRITE_LINES_REQUEST_NOW, (uint64_t)io_wall_us(io_posix()) * 1000);
    import_sender_add(m->sender, &(struct import_part){.message = buf_bytes(&request),
                                                       .line_first = m->line_next});
    buf_deinit(&request);
    uint64_t rejected_before = m->report.rejects.count;
    enum err_code code = import_sender_run(m->sender, 0, e);
    if (m->report.rejects.count > rejected_before && has_cr_line_end(lines)) {
        cli_note(m->cli,
                 "line %" PRIu64 " contains a CR, but only LF or CRLF ends a line: convert the "
                 "file with tr '\\r' '\\n'",
                 m->line_next);
    }
    return code == ERR_OK ? check_rejects(m, e) : code;
}

static void drop_lines(struct import *m, struct bytes lines)
{
    const uint8_t *end = lines.data + lines.size;
    for (const uint8_t *p = lines.data; p < end; p++) {
        p = memchr(p, '\n', (size_t)(end - p));
        if (p == NULL) {
            break;
        }
        m->line_next++;
    }
    byte_queue_drop(&m->text.queue, lines.size);
}

/* --- exports --- */

/* Creates the database with the retention that the file states, unless the database exists. */
static enum err_code create_target(struct import *m, const struct line_target *t, struct err *e)
{
    Tidemark__V1__CreateDatabaseRequest request;
    tidemark__v1__create_database_request__init(&request);
    request.database = (char *)(uintptr_t)t->database;
    request.policy = (char *)(uintptr_t)t->source_policy;
    request.retention_ms = t->retention_ms;
    ProtobufCMessage *answer = NULL;
    enum err_code code = cli_ask(m->cli, "/tidemark.v1.Admin/CreateDatabase", &request.base,
                                 &tidemark__v1__change_response__descriptor, &answer, e);
    char retention[DURATION_TEXT_SIZE];
    (void)duration_print(t->retention_ms, retention);
    if (code == ERR_OK) {
        protobuf_c_message_free_unpacked(answer, NULL);
        cli_note(m->cli, "created database '%s' with the file's retention, %s: older rows expire",
                 t->database, retention);
    } else if (code == ERR_EXISTS) {
        cli_note(m->cli, "database '%s' exists and keeps its retention; the file states %s",
                 t->database, retention);
    } else if (code == ERR_PERMISSION) {
        cli_note(m->cli, "only an admin may create '%s' with the file's retention, %s", t->database,
                 retention);
    }
    return code == ERR_EXISTS || code == ERR_PERMISSION ? ERR_OK : code;
}

static enum err_code store_lines(struct import *m, struct bytes lines, struct err *e)
{
    struct line_target target;
    enum err_code code = line_export_target(m->export, &target, e);
    if (code != ERR_OK) {
        return err_wrap(e, "line %" PRIu64 " (%" PRIu64 " rows before it are stored)", m->line_next,
                        m->report.rows_acknowledged);
    }
    if (target.first && target.source_database[0] != '\0') {
        cli_note(m->cli, "rows of '%s/%s' go to database '%s'", target.source_database,
                 target.source_policy, target.database);
    }
    if (target.first && target.retention_ms > 0) {
        code = create_target(m, &target, e);
    }
    if (code == ERR_OK && target.first) {
        code = import_announce(m->cli, target.database, "", e);
    }
    return code == ERR_OK ? send_lines(m, target.database, lines, e) : code;
}

/* Consumes the next line if it is not a row: a comment, or part of the structure of an export. */
static enum err_code take_other_line(struct import *m, bool *taken, struct err *e)
{
    struct bytes text = byte_queue_view(&m->text.queue);
    const uint8_t *newline = text.size == 0 ? NULL : memchr(text.data, '\n', text.size);
    *taken = false;
    if (newline == NULL) {
        return ERR_OK;
    }
    size_t size = (size_t)(newline - text.data);
    enum line_export_kind kind = line_export_take(m->export, bytes_of(text.data, size), e);
    if (kind == LINE_EXPORT_FATAL) {
        return err_wrap(e, "line %" PRIu64, m->line_next);
    }
    if (kind == LINE_EXPORT_REFUSED && !m->surveying) {
        m->report.rows_read++;
        (void)import_rejects_add(&m->report.rejects, m->line_next, e->text);
    }
    *taken = kind != LINE_EXPORT_ROW;
    if (*taken) {
        drop_lines(m, bytes_of(text.data, size + 1));
    }
    return check_rejects(m, e);
}

/* --- passes over the file --- */

static enum err_code take_rows(struct import *m, struct err *e)
{
    struct bytes lines = {0};
    enum err_code code = cut_lines(m, &lines, e);
    if (code != ERR_OK || lines.size == 0) {
        return code == ERR_OK ? read_text(m, e) : code;
    }
    code = m->surveying ? line_export_note_rows(m->export, e) : store_lines(m, lines, e);
    drop_lines(m, lines);
    return code;
}

/* Whether this pass is finished. The survey pass ends early if the file does not begin like an
 * InfluxDB export. */
static bool is_done(const struct import *m)
{
    return (m->text.ended && byte_queue_size(&m->text.queue) == 0) ||
           (m->surveying && m->line_next > SURVEY_LINES && !line_export_is_export(m->export));
}

static enum err_code read_all(struct import *m, struct err *e)
{
    enum err_code code = ERR_OK;
    while (code == ERR_OK && !is_done(m)) {
        bool taken = false;
        code = take_other_line(m, &taken, e);
        if (code == ERR_OK && !taken) {
            code = take_rows(m, e);
        }
        if (!m->surveying) {
            import_progress_show(&m->report, m->cli, false);
        }
    }
    return code;
}

static enum err_code open_input(struct import *m, struct err *e)
{
    m->line_next = 1;
    enum err_code code = import_text_open(&m->text, cli_argument(m->cli, 0),
                                          flag_text(m->cli->flags, "encoding"), e);
    m->report.size = m->text.input.size;
    return code;
}

static void close_import(struct import *m)
{
    import_sender_close(m->sender);
    import_text_close(&m->text);
    mem_free(m);
}

/* Finds all databases and policies of a file before any row is stored. */
static enum err_code survey(const struct import *real, struct err *e)
{
    struct import *m = mem_zalloc(sizeof *m);
    m->cli = real->cli;
    m->export = real->export;
    m->surveying = true;
    enum err_code code = open_input(m, e);
    if (code == ERR_OK) {
        code = read_all(m, e);
    }
    if (code == ERR_OK) {
        code = line_export_end_survey(m->export, e);
    }
    close_import(m);
    return code == ERR_OK ? ERR_OK : err_wrap(e, "nothing was stored");
}

static enum err_code run(struct import *m, struct err *e)
{
    const struct flag_set *flags = m->cli->flags;
    enum err_code code = open_input(m, e);
    if (code == ERR_OK && m->text.input.regular && strcmp(cli_argument(m->cli, 0), "-") != 0) {
        code = survey(m, e);
    }
    if (code == ERR_OK) {
        code = import_rejects_open(&m->report.rejects, flag_text(flags, "rejects"),
                                   flag_uint(flags, "max-rejects"), m->cli->err, e);
    }
    struct import_sender_options options = {
        .cluster = m->cli->cluster, .report = &m->report, .method = IMPORT_WRITE_LINES};
    if (code != ERR_OK || import_sender_open(&options, &m->sender, e) != ERR_OK) {
        return e->code;
    }
    code = read_all(m, e);
    import_progress_show(&m->report, m->cli, true);
    if (code == ERR_OK) {
        code = import_sender_confirm(m->sender, e);
    }
    return import_report_finish(&m->report, m->cli, code, e);
}

enum cli_exit command_import_lines(struct cli *cli)
{
    const char *precision = import_unit_of(flag_text(cli->flags, "time-format"));
    enum cli_exit exit = CLI_OK;
    if (precision == NULL) {
        return cli_usage(
            cli, "--time-format: with --lines, use epoch_s, epoch_ms, epoch_us or epoch_ns");
    }
    if (flag_text(cli->flags, "table") != NULL) {
        return cli_usage(cli, "--table cannot be combined with --lines: each line names its table");
    }
    if (flag_text(cli->flags, "database") != NULL) {
        return cli_usage(
            cli, "--database cannot be combined with --lines, whose value names the database");
    }
    if (!flag_is_set(cli->flags, "timeout")) {
        cli->timeout_ms = IMPORT_PATIENCE_MS;
    }
    if (cli_cluster(cli, &exit) == NULL) {
        return exit;
    }
    struct line_export *export = line_export_open(flag_text(cli->flags, "lines"));
    struct err e = {0};
    for (size_t i = 0; i < flag_list_count(cli->flags, "map"); i++) {
        if (line_export_map(export, flag_list_item(cli->flags, "map", i), &e) != ERR_OK) {
            line_export_close(export);
            return cli_usage(cli, "--map: %s", e.text);
        }
    }
    struct import *m = mem_zalloc(sizeof *m);
    m->cli = cli;
    m->export = export;
    m->precision = precision;
    m->report.is_brief = true;
    exit = run(m, &e) == ERR_OK ? cli_done(cli) : cli_fail(cli, &e);
    close_import(m);
    line_export_close(export);
    return exit;
}
