/* SPDX-License-Identifier: Apache-2.0 */
/* tidemark import --lines: the node reads the lines; here they are cut into requests.
 *
 * One request after the other, so that of rows with the same series and time the last in the
 * file is what stays. One that is sent again has the same rows in it, also those of
 * lines without a time. */
#include <inttypes.h>
#include <string.h>

#include "base/mem.h"
#include "cli/commands.h"
#include "cli/import/import_input.h"
#include "cli/import/import_report.h"
#include "cli/import/import_window.h"
#include "io/io_posix.h"
#include "proto/line_protocol.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/tidemark/v1/data.pb-c.h"
#include "proto/wire.h"
#include "rpc/byte_queue.h"

enum {
    TEXT_SIZE_MAX = LIMIT_MESSAGE_SIZE_MAX - LIMIT_MIB, /* read ahead */
    PATIENCE_MS = 60 * 1000,
    ROW_PAUSE_MS = 1000, /* between two lines of a row, at most */
};

struct import {
    struct cli *cli;
    const char *database;
    const char *precision;
    struct import_input input;
    struct byte_queue text;
    uint64_t line_next; /* number of the first line in it */
    uint64_t lines;     /* that hold something */
    struct import_promise promise;
    struct import_rejects rejects;
    struct import_progress progress;
    uint64_t started_ms, shown_ms;
};

/* Something at least, and then what is there without waiting. */
static enum err_code read_text(struct import *m, struct err *e)
{
    enum err_code code = ERR_OK;
    do {
        struct bytes piece = {0};
        code = import_input_read(&m->input, &piece, e);
        byte_queue_push(&m->text, piece);
        m->progress.read += piece.size;
    } while (code == ERR_OK && !m->input.ended && byte_queue_size(&m->text) < TEXT_SIZE_MAX &&
             import_input_is_ready(&m->input, 0));
    struct bytes text = byte_queue_view(&m->text);
    if (code == ERR_OK && m->input.ended && text.size > 0 && text.data[text.size - 1] != '\n') {
        byte_queue_push(&m->text, bytes_str("\n")); /* the last line belongs to its row, too */
    }
    return code;
}

/* The lines of the next request; none: more must be read before. A quote that nothing
 * closes, which the node will refuse, must not hold back all that follows. */
static enum err_code cut_lines(const struct import *m, struct bytes *out, struct err *e)
{
    struct bytes text = byte_queue_view(&m->text);
    size_t size = line_whole(text, LINE_REFUSALS_MAX, !m->input.ended);
    /* The next line may be one of the last row. It may also never come. */
    if (size == 0 && !m->input.ended && !import_input_is_ready(&m->input, ROW_PAUSE_MS)) {
        size = line_whole(text, LINE_REFUSALS_MAX, false);
    }
    if (size == 0 && (m->input.ended || text.size >= TEXT_SIZE_MAX)) {
        size = text.size;
        while (!m->input.ended && size > 0 && text.data[size - 1] != '\n') {
            size--;
        }
        if (size == 0) {
            return err_set(e, ERR_INVALID, "line %" PRIu64 " is longer than %d bytes", m->line_next,
                           TEXT_SIZE_MAX);
        }
    }
    *out = bytes_of(text.data, size);
    return ERR_OK;
}

static enum err_code note_answer(struct import *m, const Tidemark__V1__WriteLinesResponse *r,
                                 struct err *e)
{
    m->lines += r->lines;
    m->progress.rows += r->lines - r->refused;
    for (size_t i = 0; i < r->n_refusals; i++) {
        (void)import_rejects_add(&m->rejects, m->line_next + r->refusals[i]->line - 1,
                                 r->refusals[i]->reason);
    }
    m->rejects.count += r->refused - r->n_refusals;
    if (import_promise_add(&m->promise, (int)r->durability, r->start, e) != ERR_OK) {
        return e->code;
    }
    return m->rejects.count <= m->rejects.count_max
               ? ERR_OK
               : err_set(e, ERR_INVALID,
                         "stopped after %" PRIu64 " refused lines (--max-rejects %" PRIu64
                         "); the other lines before are stored, and some behind the last one",
                         m->rejects.count, m->rejects.count_max);
}

static enum err_code send_lines(struct import *m, struct bytes lines, struct err *e)
{
    struct buf request = {0};
    wire_put_str(&request, PB_WRITE_LINES_REQUEST_DATABASE, m->database);
    wire_put_bytes(&request, PB_WRITE_LINES_REQUEST_LINES, lines);
    wire_put_str(&request, PB_WRITE_LINES_REQUEST_PRECISION, m->precision);
    wire_put_fixed64(&request, PB_WRITE_LINES_REQUEST_NOW, (uint64_t)io_wall_us(io_posix()) * 1000);
    struct cluster_request call = {.path = "/tidemark.v1.Data/WriteLines",
                                   .message = buf_bytes(&request),
                                   .manner = CLUSTER_SLOW};
    struct buf answer = {0};
    ProtobufCMessage *message = NULL;
    enum err_code code = cluster_call(m->cli->cluster, &call, &answer, NULL, e);
    if (code == ERR_OK) {
        code = cluster_unpack(&tidemark__v1__write_lines_response__descriptor, buf_bytes(&answer),
                              &message, e);
    }
    if (code == ERR_OK) {
        code = note_answer(m, (const Tidemark__V1__WriteLinesResponse *)message, e);
        protobuf_c_message_free_unpacked(message, NULL);
    } else {
        (void)err_wrap(e, "from line %" PRIu64 " on", m->line_next);
    }
    buf_deinit(&request);
    buf_deinit(&answer);
    return code;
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
    byte_queue_drop(&m->text, lines.size);
}

static void show_progress(struct import *m, bool last)
{
    uint64_t now = cluster_now_ms(m->cli->cluster);
    if (!m->cli->progress || (!last && now - m->shown_ms < IMPORT_PROGRESS_EVERY_MS)) {
        return;
    }
    m->shown_ms = now;
    m->progress.elapsed_ms = now - m->started_ms;
    char text[IMPORT_PROGRESS_SIZE];
    (void)fprintf(m->cli->err, "\r\x1b[K%s%s", import_progress_text(&m->progress, text),
                  last ? "\n" : "");
    (void)fflush(m->cli->err);
}

static enum err_code import_all(struct import *m, struct err *e)
{
    enum err_code code = ERR_OK;
    while (code == ERR_OK && (!m->input.ended || byte_queue_size(&m->text) > 0)) {
        struct bytes lines = {0};
        code = cut_lines(m, &lines, e);
        if (code == ERR_OK && lines.size == 0) {
            code = read_text(m, e);
        } else if (code == ERR_OK) {
            code = send_lines(m, lines, e);
            drop_lines(m, lines);
        }
        show_progress(m, false);
    }
    show_progress(m, true);
    return code;
}

static void print_summary(struct import *m, bool complete)
{
    static const char *const columns[] = {
        "rows_read",   "rows_acknowledged", "rows_rejected",
        "duration_ms", "rows_per_second",   "complete",
    };
    uint64_t duration = cluster_now_ms(m->cli->cluster) - m->started_ms;
    struct record_writer *w = cli_single(m->cli, columns, sizeof columns / sizeof columns[0]);
    record_uint(w, m->lines);
    record_uint(w, m->progress.rows);
    record_uint(w, m->rejects.count);
    record_uint(w, duration);
    record_uint(w, m->progress.rows * 1000 / (duration == 0 ? 1 : duration));
    record_bool(w, complete);
    record_close(w);
}

/* NULL: not a unit of the protocol. */
static const char *precision_of(const char *time_format)
{
    static const char *const units[][2] = {
        {"auto", ""}, {"epoch_s", "s"}, {"epoch_ms", "ms"}, {"epoch_us", "us"}, {"epoch_ns", "ns"}};
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        if (strcmp(time_format, units[i][0]) == 0) {
            return units[i][1];
        }
    }
    return NULL;
}

static enum err_code run(struct import *m, struct err *e)
{
    const struct flag_set *flags = m->cli->flags;
    enum err_code code = import_input_open(&m->input, cli_argument(m->cli, 0), e);
    m->progress.size = m->input.size;
    if (code == ERR_OK) {
        code = import_rejects_open(&m->rejects, flag_text(flags, "rejects"),
                                   flag_uint(flags, "max-rejects"), m->cli->err, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    m->started_ms = cluster_now_ms(m->cli->cluster);
    code = import_all(m, e);
    struct err closing = {0};
    if (import_rejects_close(&m->rejects, &closing) != ERR_OK && code == ERR_OK) {
        code = err_set(e, closing.code, "%s", closing.text);
    }
    print_summary(m, code == ERR_OK);
    return code;
}

enum cli_exit command_import_lines(struct cli *cli)
{
    const char *precision = precision_of(flag_text(cli->flags, "time-format"));
    enum cli_exit exit = CLI_OK;
    if (precision == NULL) {
        return cli_usage(cli, "--time-format: times of lines are epoch_s, epoch_ms, epoch_us, "
                              "or epoch_ns");
    }
    if (flag_text(cli->flags, "table") != NULL) {
        return cli_usage(cli, "--table: the lines themselves name their tables");
    }
    if (!flag_is_set(cli->flags, "timeout")) {
        cli->timeout_ms = PATIENCE_MS;
    }
    if (cli_cluster(cli, &exit) == NULL) {
        return exit;
    }
    struct import *m = mem_zalloc(sizeof *m);
    struct err e = {0};
    m->cli = cli;
    m->database = flag_text(cli->flags, "lines");
    m->precision = precision;
    m->line_next = 1;
    exit = run(m, &e) == ERR_OK ? cli_done(cli) : cli_fail(cli, &e);
    import_input_close(&m->input);
    byte_queue_deinit(&m->text);
    mem_free(m);
    return exit;
}
