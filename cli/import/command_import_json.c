/* SPDX-License-Identifier: Apache-2.0 */
/* tidemark import of JSON: cuts a file into records (base/text/json_stream.h), and sends those that are
 * valid JSON to the node, which maps them to rows. */
#include <inttypes.h>
#include <stdio.h>

#include "base/mem.h"
#include "base/text/json_stream.h"
#include "cli/client/table_definition.h"
#include "cli/commands.h"
#include "cli/import/import_sender.h"
#include "cli/import/import_text.h"
#include "cli/import/json_flags.h"
#include "csv/time_text.h"
#include "io/io_posix.h"
#include "proto/influx/line_protocol.h"
#include "proto/ingest/data_format.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"

enum { BATCH_RECORDS_MAX = LINE_REFUSALS_MAX, BATCH_SIZE = 2 * LIMIT_MIB, MICROSECOND_NS = 1000 };

struct import {
    struct cli *cli;
    struct cli_table table;
    struct json_flags json;
    struct buf head;      /* encoded fields common to all requests */
    struct buf constants; /* encoded fields common to all documents */
    struct import_text text;
    struct json_stream stream;
    struct json_record record;
    struct buf batch; /* JSON text of the records for the next request */
    size_t batch_count;
    uint64_t lines[BATCH_RECORDS_MAX];
    uint64_t numbers[BATCH_RECORDS_MAX];
    /* Earliest arrival time of the next batch, after all times that the node assigned to earlier
     * records. */
    int64_t arrival_min_ns;
    struct import_sender *sender;
    struct import_report report;
};

/* --- flags --- */

static enum err_code put_time_flags(const struct flag_set *flags, struct buf *head, struct err *e)
{
    const char *format = flag_text(flags, "time-format");
    const char *unit = import_unit_of(format);
    if (unit == NULL && strcmp(format, "rfc3339") != 0) {
        struct time_format checked;
        if (time_text_format(format, &checked, e) != ERR_OK) {
            return err_wrap(e, "--time-format");
        }
        unit = format;
    }
    wire_put_str(head, PB_WRITE_JSON_REQUEST_TIME_UNIT, unit == NULL ? "" : unit);
    if (flag_is_set(flags, "time-column")) {
        wire_put_str(head, PB_WRITE_JSON_REQUEST_TIME_FIELD, flag_text(flags, "time-column"));
    }
    if (flag_is_set(flags, "time-zone")) {
        wire_put_str(head, PB_WRITE_JSON_REQUEST_TIME_ZONE, flag_text(flags, "time-zone"));
    }
    return ERR_OK;
}

static enum err_code put_tag_flags(struct import *m, struct err *e)
{
    const struct flag_set *flags = m->cli->flags;
    for (size_t i = 0; i < flag_list_count(flags, "tags"); i++) {
        struct bytes list = bytes_str(flag_list_item(flags, "tags", i));
        for (struct bytes name; json_request_next_item(&list, &name);) {
            wire_put_bytes(&m->head, PB_WRITE_JSON_REQUEST_TAG_NAMES, name);
        }
    }
    for (size_t i = 0; i < flag_list_count(flags, "tag-value"); i++) {
        const char *pair = flag_list_item(flags, "tag-value", i);
        const char *sign = strchr(pair, '=');
        if (sign == NULL || sign == pair) {
            return err_set(e, ERR_INVALID, "--tag-value: '%s' is not TAG=VALUE", pair);
        }
        size_t mark = wire_begin(&m->constants, PB_JSON_DOCUMENT_TAGS);
        wire_put_bytes(&m->constants, PB_JSON_TAG_NAME, bytes_of(pair, (size_t)(sign - pair)));
        wire_put_str(&m->constants, PB_JSON_TAG_VALUE, sign + 1);
        wire_end(&m->constants, mark);
    }
    return ERR_OK;
}

static enum err_code read_flags(struct import *m, struct err *e)
{
    const char *table = flag_text(m->cli->flags, "table");
    if (table == NULL) {
        return err_set(e, ERR_INVALID, "--table DATABASE.TABLE is required");
    }
    if (cli_table_name(table, &m->table, e) != ERR_OK) {
        return err_wrap(e, "--table");
    }
    wire_put_str(&m->head, PB_WRITE_JSON_REQUEST_DATABASE, m->table.database);
    wire_put_str(&m->head, PB_WRITE_JSON_REQUEST_TABLE, m->table.table);
    wire_put_uint(&m->head, PB_WRITE_JSON_REQUEST_WANTS_KEYS, 1);
    m->json = json_flags_read(m->cli->flags);
    json_flags_put(&m->json, &m->head);
    enum err_code code = put_time_flags(m->cli->flags, &m->head, e);
    return code == ERR_OK ? put_tag_flags(m, e) : code;
}

/* --- records --- */

static enum err_code check_rejects(const struct import *m, struct err *e)
{
    return m->report.rejects.count <= m->report.rejects.count_max
               ? ERR_OK
               : err_set(e, ERR_INVALID,
                         "stopped after %" PRIu64 " rejected records (--max-rejects %" PRIu64
                         "); rows stored: %" PRIu64 ", up to line %" PRIu64,
                         m->report.rejects.count, m->report.rejects.count_max,
                         m->report.rows_acknowledged, m->stream.line);
}

/* Sends the batch. The request carries the current time, so that records without a timestamp get
 * the same time on a retry. */
static enum err_code send_batch(struct import *m, struct err *e)
{
    if (m->batch_count == 0) {
        return check_rejects(m, e);
    }
    int64_t arrival_ns = io_wall_us(io_posix()) * MICROSECOND_NS;
    arrival_ns = arrival_ns < m->arrival_min_ns ? m->arrival_min_ns : arrival_ns;
    m->arrival_min_ns = arrival_ns + ((int64_t)m->batch_count * MICROSECOND_NS);
    struct buf request = {0};
    buf_put_bytes(&request, buf_bytes(&m->head));
    size_t mark = wire_begin(&request, PB_WRITE_JSON_REQUEST_DOCUMENTS);
    buf_put_bytes(&request, buf_bytes(&m->constants));
    wire_put_fixed64(&request, PB_JSON_DOCUMENT_ARRIVAL, (uint64_t)arrival_ns);
    wire_put_bytes(&request, PB_JSON_DOCUMENT_TEXT, buf_bytes(&m->batch));
    wire_end(&request, mark);
    import_sender_add(m->sender, &(struct import_part){.message = buf_bytes(&request),
                                                       .line_first = m->lines[0],
                                                       .line_last = m->lines[m->batch_count - 1],
                                                       .row_count = m->batch_count,
                                                       .lines = m->lines,
                                                       .numbers = m->numbers});
    buf_deinit(&request);
    buf_reset(&m->batch);
    m->batch_count = 0;
    enum err_code code = import_sender_run(m->sender, 0, e);
    import_progress_show(&m->report, m->cli, false);
    return code == ERR_OK ? check_rejects(m, e) : code;
}

static enum err_code take_record(struct import *m, enum json_step step, struct err *why,
                                 struct err *e)
{
    const struct json_record *r = &m->record;
    m->report.rows_read++;
    if (step == JSON_STEP_BAD) {
        bool goes_on = import_rejects_add_record(&m->report.rejects, r->line, r->number, why->text);
        return goes_on ? ERR_OK : send_batch(m, e);
    }
    buf_put_bytes(&m->batch, r->text);
    m->lines[m->batch_count] = r->line;
    m->numbers[m->batch_count++] = r->number;
    bool is_full = m->batch_count == BATCH_RECORDS_MAX || m->batch.size >= BATCH_SIZE;
    return is_full ? send_batch(m, e) : ERR_OK;
}

/* Consumes the complete records in the queue, and leaves a partial record there. */
static enum err_code take_records(struct import *m, struct err *e)
{
    enum err_code code = ERR_OK;
    json_stream_continue(&m->stream, byte_queue_view(&m->text.queue));
    while (code == ERR_OK) {
        struct json_stream before = m->stream;
        struct err why;
        enum json_step step = json_stream_next(&m->stream, &m->record, &why);
        if (step == JSON_STEP_END) {
            break;
        }
        if (m->record.is_cut && !m->text.ended) {
            m->stream = before;
            break;
        }
        code = take_record(m, step, &why, e);
    }
    byte_queue_drop(&m->text.queue, m->stream.at);
    return code;
}

/* Reads more input. If that would block, it first sends the pending records. */
static enum err_code read_more(struct import *m, struct err *e)
{
    bool is_stuck = byte_queue_size(&m->text.queue) >= IMPORT_TEXT_SIZE_MAX;
    enum err_code code =
        is_stuck || !import_input_is_ready(&m->text.input, 0) ? send_batch(m, e) : ERR_OK;
    if (code == ERR_OK && is_stuck) {
        return err_set(e, ERR_INVALID,
                       "the record at line %" PRIu64 " has more than %d bytes. If it only wraps "
                       "the records, take them out, for example with jq -c '.data[]'",
                       m->record.line, JSON_RECORD_SIZE_MAX);
    }
    code = code == ERR_OK ? import_text_read(&m->text, e) : code;
    m->report.size_read = m->text.size_read;
    return code;
}

static enum err_code read_all(struct import *m, struct err *e)
{
    enum err_code code = take_records(m, e);
    while (code == ERR_OK && !m->text.ended) {
        code = read_more(m, e);
        if (code == ERR_OK) {
            code = take_records(m, e);
        }
    }
    return code == ERR_OK ? send_batch(m, e) : code;
}

/* --- the whole import --- */

static enum err_code check_format(struct import *m, struct err *e)
{
    enum err_code code = import_text_read(&m->text, e);
    m->report.size_read = m->text.size_read;
    if (code == ERR_OK && data_format_guess(byte_queue_view(&m->text.queue)) == DATA_FORMAT_LINES) {
        return err_set(e, ERR_INVALID,
                       "the file is line protocol, not JSON: import it with --lines DATABASE");
    }
    if (code == ERR_OK && data_format_may_be_csv(byte_queue_view(&m->text.queue))) {
        cli_note(m->cli, "the file begins like CSV: --input-format csv reads that");
    }
    return code;
}

static enum err_code check_table(struct import *m, struct err *e)
{
    const struct flag_set *flags = m->cli->flags;
    struct table_lookup lookup = {0};
    enum err_code code = table_lookup(m->cli, &m->table, false, &lookup, e);
    table_lookup_deinit(&lookup);
    if (code != ERR_NOT_FOUND) {
        return code;
    }
    if (!flag_switch(flags, "create")) {
        return err_wrap(e, "the table does not exist (--create creates it)");
    }
    if (!flag_is_set(flags, "time-column")) {
        cli_note(m->cli, "the rows get the time of the import: --time-column names a field with "
                         "their own time");
    } else if (flag_list_count(flags, "tags") == 0 && m->constants.size == 0) {
        cli_note(m->cli, "the table has no tags, so records of one time become one row: --tags "
                         "names the fields that tell them apart");
    }
    return ERR_OK;
}

static enum err_code run(struct import *m, struct err *e)
{
    const struct flag_set *flags = m->cli->flags;
    struct import_sender_options options = {
        .cluster = m->cli->cluster, .report = &m->report, .method = IMPORT_WRITE_JSON};
    if (import_text_open(&m->text, cli_argument(m->cli, 0), flag_text(flags, "encoding"), e) !=
            ERR_OK ||
        check_format(m, e) != ERR_OK || check_table(m, e) != ERR_OK ||
        import_announce(m->cli, m->table.database, m->table.table, e) != ERR_OK ||
        import_sender_open(&options, &m->sender, e) != ERR_OK ||
        import_rejects_open(&m->report.rejects, flag_text(flags, "rejects"),
                            flag_uint(flags, "max-rejects"), m->cli->err, e) != ERR_OK) {
        return e->code;
    }
    m->report.size = m->text.input.size;
    m->report.is_brief = true;
    m->report.is_json = true;
    m->stream = json_stream_of((struct bytes){0});
    enum err_code code = read_all(m, e);
    import_progress_show(&m->report, m->cli, true);
    if (code == ERR_OK && m->report.rows_read == 0) {
        cli_note(m->cli, "the file has no record, so nothing was stored or created");
    }
    if (code == ERR_OK) {
        code = import_sender_confirm(m->sender, e);
    }
    return import_report_finish(&m->report, m->cli, code, e);
}

enum cli_exit command_import_json(struct cli *cli)
{
    struct import *m = mem_zalloc(sizeof *m);
    struct err e = {0};
    enum cli_exit exit = CLI_OK;
    m->cli = cli;
    if (!flag_is_set(cli->flags, "timeout")) {
        cli->timeout_ms = IMPORT_PATIENCE_MS;
    }
    if (read_flags(m, &e) != ERR_OK) {
        exit = cli_usage(cli, "%s", e.text);
    } else if (cli_cluster(cli, &exit) != NULL) {
        exit = run(m, &e) == ERR_OK ? cli_done(cli) : cli_fail(cli, &e);
    }
    import_sender_close(m->sender);
    import_text_close(&m->text);
    json_record_deinit(&m->record);
    row_set_deinit(&m->report.distinct);
    buf_deinit(&m->head);
    buf_deinit(&m->constants);
    buf_deinit(&m->batch);
    mem_free(m);
    return exit;
}
