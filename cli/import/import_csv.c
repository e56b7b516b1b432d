/* SPDX-License-Identifier: Apache-2.0 */
/* Drives a CSV import: detects the format from a sample, finds or creates the table, and sends the
 * rows in batches. */
#include "cli/import/import_csv.h"

#include <inttypes.h>
#include <string.h>

#include "base/mem.h"
#include "cli/client/table_definition.h"
#include "cli/import/import_input.h"
#include "cli/import/import_preview.h"
#include "cli/import/import_report.h"
#include "cli/import/import_sender.h"
#include "csv/csv_source.h"
#include "csv/import_batch.h"
#include "csv/import_plan.h"
#include "csv/row_set.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"

enum {
    INPUT_POLL_MS = 20,    /* polling interval while no input is available */
    SAMPLE_WAIT_MS = 1000, /* wait for a slow input before detection tries a partial sample */
};

/* Why fill_batch() stopped reading. */
enum fill { FILL_BATCH, FILL_NO_INPUT, FILL_END, FILL_REJECTED };

struct import {
    struct cli *cli;
    const struct cli_table *name;
    struct import_request request;
    struct csv_options options;
    struct table_lookup lookup; /* lookup.table is NULL until the table exists */
    struct csv_target *targets; /* owned; their names point into 'lookup' */
    struct import_input input;
    struct csv_source *source;
    struct import_plan plan;
    struct import_sender *sender;
    struct import_batch *batch;
    struct import_report report;
    uint64_t line_done; /* all valid rows up to this line are in a batch */
};

/* The options and results of a trial pass over the sample. */
struct trial {
    bool stops_at_first_row;
    bool reports_rejects;
    struct record_writer *preview; /* receives preview rows; may be NULL */
    uint64_t accepted, rejected;
    struct row_set distinct;
};

/* --- messages --- */

/* Prints the lines of 'text' as notes, and frees it. */
static void say(struct import *m, struct buf *text)
{
    bool line_start = true;
    for (size_t i = 0; i < text->size && !m->cli->quiet;) {
        size_t size = 0;
        while (i + size < text->size && text->data[i + size] >= ' ') {
            size++;
        }
        bool ends = i + size == text->size || text->data[i + size] == '\n';
        (void)fprintf(m->cli->err, "%s%.*s%c", line_start ? "tidemark: " : "", (int)size,
                      (const char *)text->data + i, ends ? '\n' : '?');
        line_start = ends;
        i += size + 1;
    }
    buf_deinit(text);
}

static void report_rows(struct import *m, uint64_t accepted, const struct row_set *rows)
{
    struct buf text = {0};
    uint64_t distinct = 0;
    csv_source_report(m->source, &text);
    if (row_set_count(rows, &distinct) && distinct < accepted) {
        buf_printf(&text,
                   "warning: %" PRIu64 " of %" PRIu64 " rows replace an earlier row of the file, "
                   "because they have its time and tags. If another field tells them apart, create "
                   "the table with that field in --tags. If it is a part of the time, add it to "
                   "--time-column\n",
                   accepted - distinct, accepted);
    }
    say(m, &text);
}

/* --- detection --- */

/* Feeds the next piece to the source. Waits for input. */
static enum err_code read_piece(struct import *m, struct err *e)
{
    struct bytes piece = {0};
    enum err_code code = import_input_read(&m->input, &piece, e);
    if (code == ERR_OK && m->input.ended) {
        csv_source_end(m->source);
    } else if (code == ERR_OK) {
        m->report.size_read += piece.size;
        csv_source_feed(m->source, piece);
    }
    return code;
}

/* Detects the CSV format from a sample. If the table exists, a partial sample from a slow pipe is
 * tried, so that its rows are not delayed. Inferring the types of a new table needs the full
 * sample. */
static enum err_code detect(struct import *m, struct err *e)
{
    bool may_sample_less = m->lookup.table != NULL && !m->input.regular;
    bool explained = false;
    uint64_t tried_ms = cluster_now_ms(m->cli->cluster);
    uint64_t tried_size = 0;
    while (!csv_source_has_sample(m->source)) {
        if (import_input_is_ready(&m->input, may_sample_less ? INPUT_POLL_MS : -1) &&
            read_piece(m, e) != ERR_OK) {
            return e->code;
        }
        uint64_t now_ms = cluster_now_ms(m->cli->cluster);
        if (!may_sample_less || now_ms - tried_ms < SAMPLE_WAIT_MS ||
            tried_size == m->report.size_read || csv_source_has_sample(m->source)) {
            continue;
        }
        tried_ms = now_ms;
        tried_size = m->report.size_read;
        struct err why = {0};
        if (csv_source_detect(m->source, &why) == ERR_OK) {
            return ERR_OK;
        }
        if (!explained) {
            cli_note(m->cli, "waiting for more input: %s", why.text);
        }
        explained = true;
    }
    return csv_source_detect(m->source, e);
}

/* --- the table --- */

static enum err_code look_up(struct import *m, struct err *e)
{
    enum err_code code = table_lookup(m->cli, m->name, false, &m->lookup, e);
    if (code == ERR_OK && m->lookup.table->needs_sql && !table_stores_rows(m->lookup.table)) {
        return table_refer_to_sql(m->lookup.table, "import into a table", e);
    }
    return code;
}

static enum err_code find_table(struct import *m, struct err *e)
{
    enum err_code code = look_up(m, e);
    if (code == ERR_NOT_FOUND) {
        return flag_switch(m->cli->flags, "create")
                   ? ERR_OK
                   : err_wrap(e, "the table does not exist (--create creates it)");
    }
    if (code != ERR_OK) {
        return code;
    }
    unsigned given = m->options.precision;
    code = import_plan_targets(m->lookup.table, &m->options, &m->targets, e);
    if (code == ERR_OK && given != 0 && m->options.precision == 0) {
        cli_note(m->cli, "--precision is ignored: the table already exists");
    } else if (code == ERR_OK && given != 0 && given != m->options.precision) {
        cli_note(m->cli,
                 "--precision is ignored: the table already exists, with %u fractional digits",
                 m->options.precision);
    }
    return code;
}

static enum err_code create(struct import *m, const char *path, struct bytes message, struct err *e)
{
    struct cluster_request request = {.path = path, .message = message};
    struct buf answer = {0};
    enum err_code code = cluster_call(m->cli->cluster, &request, &answer, NULL, e);
    buf_deinit(&answer);
    return code;
}

static enum err_code create_table(struct import *m, Tidemark__V1__TableDefinition *definition,
                                  struct err *e)
{
    struct buf message = {0};
    Tidemark__V1__CreateDatabaseRequest database;
    tidemark__v1__create_database_request__init(&database);
    database.database = definition->database;
    database.if_not_exists = 1;
    cluster_pack(&database.base, &message);
    enum err_code code = create(m, "/tidemark.v1.Admin/CreateDatabase", buf_bytes(&message), e);
    /* The user may still be allowed to create a table. */
    if (code == ERR_OK || code == ERR_PERMISSION) {
        Tidemark__V1__CreateTableRequest table;
        tidemark__v1__create_table_request__init(&table);
        table.definition = definition;
        table.if_not_exists = 1;
        buf_reset(&message);
        cluster_pack(&table.base, &message);
        code = create(m, "/tidemark.v1.Admin/CreateTable", buf_bytes(&message), e);
    }
    buf_deinit(&message);
    if (code != ERR_OK) {
        return err_wrap(e, "cannot create table %s.%s", m->name->database, m->name->table);
    }
    code = look_up(m, e);
    if (code != ERR_OK) {
        return code;
    }
    /* Another client may have created the table first, so rebuild the plan from its actual
     * definition. */
    import_plan_deinit(&m->plan);
    return import_plan_init(&m->plan, &m->request, csv_source_layout(m->source), m->lookup.table,
                            e);
}

/* --- trying the sample --- */

static void try_sample(struct import *m, struct trial *t)
{
    struct import_batch *batch = import_batch_open(&m->plan, 1);
    csv_source_hold(m->source);
    while (t->rejected <= m->report.rejects.count_max &&
           !(t->stops_at_first_row && t->accepted > 0)) {
        struct csv_row row;
        struct err why = {0};
        enum csv_result result = csv_source_next(m->source, &row, &why);
        if (result == CSV_MORE || result == CSV_END) {
            break;
        }
        import_batch_reset(batch);
        if (result == CSV_BAD || import_batch_add(batch, &row.record, row.time, &why) != ERR_OK) {
            t->rejected++;
            if (t->reports_rejects) {
                (void)import_rejects_add(&m->report.rejects, row.record.line, why.text);
            }
            continue;
        }
        if (m->plan.adds_rows) {
            row_set_give_up(&t->distinct);
        } else {
            row_set_add(&t->distinct, import_batch_encode(batch)->row_hashes[0], ROW_SET_MAX);
        }
        if (t->accepted++ < IMPORT_PREVIEW_ROWS && t->preview != NULL) {
            import_preview_row(&m->plan, &row, t->preview);
        }
    }
    if (t->reports_rejects) {
        report_rows(m, t->accepted, &t->distinct);
    }
    row_set_deinit(&t->distinct);
    csv_source_release(m->source);
    import_batch_close(batch);
}

/* Fails if the sample has rows but the import would accept none of them. */
static enum err_code check_first_row(struct import *m, struct err *e)
{
    struct trial t = {.stops_at_first_row = true};
    try_sample(m, &t);
    if (t.accepted > 0 || t.rejected == 0) {
        return ERR_OK;
    }
    t = (struct trial){.reports_rejects = true};
    try_sample(m, &t);
    return err_set(e, ERR_INVALID,
                   "stopped after %" PRIu64 " rejected lines (--max-rejects %" PRIu64
                   ") and no accepted row; the table was not created",
                   t.rejected, m->report.rejects.count_max);
}

static enum err_code dry_run(struct import *m, struct err *e)
{
    size_t count = 0;
    const char **names = import_preview_names(&m->plan, &count);
    struct trial t = {.reports_rejects = true, .preview = cli_list(m->cli, "rows", names, count)};
    try_sample(m, &t);
    record_close(t.preview);
    mem_free(names);
    if (t.rejected > m->report.rejects.count_max) {
        return err_set(e, ERR_INVALID,
                       "dry run: the import would stop after %" PRIu64
                       " rejected lines (--max-rejects %" PRIu64 "); nothing was stored",
                       t.rejected, m->report.rejects.count_max);
    }
    cli_note(m->cli, "dry run: checked the first %" PRIu64 " rows%s; nothing was stored",
             t.accepted + t.rejected,
             m->plan.as_text ? ", but not against constraints and SQL's own types" : "");
    return ERR_OK;
}

/* --- rows --- */

static void send_batch(struct import *m)
{
    if (import_batch_rows(m->batch) > 0 && import_sender_has_room(m->sender)) {
        import_sender_add(m->sender, import_batch_encode(m->batch));
        import_batch_reset(m->batch);
    }
}

/* Adds a row to the batch, or rejects it. Returns false once --max-rejects is exceeded. */
static bool take_row(struct import *m, enum csv_result result, const struct csv_row *row,
                     struct err *why)
{
    m->report.rows_read++;
    if (result == CSV_RECORD &&
        import_batch_add(m->batch, &row->record, row->time, why) == ERR_OK) {
        m->line_done = row->record.line;
        return true;
    }
    bool goes_on = import_rejects_add(&m->report.rejects, row->record.line, why->text);
    m->line_done = row->record.line - (goes_on ? 0 : 1);
    return goes_on;
}

/* Reads rows until the batch is full or reading must stop, and sets *fill to the reason. The sender
 * must have capacity for the batch. */
static enum err_code fill_batch(struct import *m, enum fill *fill, struct err *e)
{
    struct err why = {0};
    for (;;) {
        struct csv_row row;
        enum csv_result result = csv_source_next(m->source, &row, &why);
        if (result == CSV_END) {
            *fill = FILL_END;
            return ERR_OK;
        }
        if (result == CSV_MORE) {
            if (!import_input_is_ready(&m->input, 0)) {
                *fill = FILL_NO_INPUT;
                return ERR_OK;
            }
            enum err_code code = read_piece(m, e);
            if (code != ERR_OK) {
                return code;
            }
            continue;
        }
        if (!take_row(m, result, &row, &why)) {
            *fill = FILL_REJECTED;
            return ERR_OK;
        }
        if (import_batch_is_full(m->batch)) {
            *fill = FILL_BATCH;
            return ERR_OK;
        }
    }
}

static uint64_t wait_after(enum fill fill, const struct import *m)
{
    if (fill == FILL_NO_INPUT) {
        return INPUT_POLL_MS;
    }
    return fill == FILL_BATCH && import_sender_has_room(m->sender) ? 0 : IMPORT_PROGRESS_EVERY_MS;
}

/* Reads and sends all rows, and waits until they are acknowledged. */
static enum err_code pump(struct import *m, struct err *e)
{
    enum fill fill = FILL_BATCH;
    for (;;) {
        bool reading = fill == FILL_BATCH || fill == FILL_NO_INPUT;
        if (reading && import_sender_has_room(m->sender)) {
            enum err_code code = fill_batch(m, &fill, e);
            if (code != ERR_OK) {
                return code;
            }
        }
        /* If the input is slow, send a partial batch as soon as no request is in flight. */
        if (fill != FILL_NO_INPUT || import_sender_is_empty(m->sender)) {
            send_batch(m);
        }
        enum err_code code = import_sender_run(m->sender, wait_after(fill, m), e);
        import_progress_show(&m->report, m->cli, false);
        if (code != ERR_OK) {
            return code;
        }
        /* Includes rows that the node rejected. */
        if (m->report.rejects.count > m->report.rejects.count_max) {
            fill = FILL_REJECTED;
        }
        bool left = import_batch_rows(m->batch) > 0;
        if ((fill == FILL_END || fill == FILL_REJECTED) && !left &&
            import_sender_is_empty(m->sender)) {
            break;
        }
    }
    uint64_t stored = m->report.rows_acknowledged;
    if (fill == FILL_REJECTED) {
        return err_set(e, ERR_INVALID,
                       "stopped after %" PRIu64 " rejected lines (--max-rejects %" PRIu64
                       "); rows stored: %" PRIu64 ", up to line %" PRIu64,
                       m->report.rejects.count, m->report.rejects.count_max, stored, m->line_done);
    }
    struct err fault = {0};
    if (csv_source_status(m->source, &fault) != ERR_OK) {
        return err_set(e, fault.code, "%s; rows stored before this error: %" PRIu64, fault.text,
                       stored);
    }
    return ERR_OK;
}

/* --- the whole import --- */

static enum err_code send_rows(struct import *m, struct err *e)
{
    const struct flag_set *flags = m->cli->flags;
    struct import_sender_options options = {
        .cluster = m->cli->cluster,
        .report = &m->report,
        .method = m->plan.as_text ? IMPORT_WRITE_ROWS : IMPORT_WRITE,
        .in_flight = (unsigned)flag_uint(flags, "in-flight"),
        .patience_ms = flag_is_set(flags, "timeout") ? m->cli->timeout_ms : IMPORT_PATIENCE_MS,
    };
    enum err_code code = import_sender_open(&options, &m->sender, e);
    if (code == ERR_OK) {
        code = import_announce(m->cli, m->name->database, m->name->table, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    m->batch = import_batch_open(&m->plan, (size_t)flag_uint(flags, "batch-rows"));
    if (m->plan.adds_rows) {
        row_set_give_up(&m->report.distinct);
    }
    code = pump(m, e);
    import_progress_show(&m->report, m->cli, true);
    report_rows(m, m->report.rows_acknowledged, &m->report.distinct);
    if (code != ERR_OK && m->plan.adds_rows && m->report.rows_acknowledged > 0) {
        cli_note(m->cli, "importing the file again would add its stored rows a second time: delete "
                         "them first, or continue after them with --data-line");
    } else if (code != ERR_OK && m->plan.adds_rows && m->report.rows_sent > 0 &&
               code != ERR_PERMISSION && !import_sender_is_empty(m->sender)) {
        cli_note(m->cli, "rows that were sent without an answer may be stored: check the table "
                         "before you import the file again");
    }
    if (code == ERR_OK) {
        code = import_sender_confirm(m->sender, e);
    }
    return import_report_finish(&m->report, m->cli, code, e);
}

static enum err_code plan_and_send(struct import *m, Tidemark__V1__TableDefinition *guessed,
                                   struct err *e)
{
    enum err_code code = import_plan_init(&m->plan, &m->request, csv_source_layout(m->source),
                                          guessed != NULL ? guessed : m->lookup.table, e);
    if (code != ERR_OK) {
        return code;
    }
    struct buf text = {0};
    csv_source_describe(m->source, &text);
    say(m, &text);
    if (flag_switch(m->cli->flags, "dry-run")) {
        return dry_run(m, e);
    }
    if (guessed != NULL) {
        code = check_first_row(m, e);
        if (code == ERR_OK) {
            code = create_table(m, guessed, e);
        }
    }
    if (code != ERR_OK) {
        return code;
    }
    code = send_rows(m, e);
    /* Keep the new table after a failure. Dropping it could destroy rows that another client has
     * just written. */
    if (code != ERR_OK && guessed != NULL && m->report.rows_acknowledged == 0) {
        cli_note(m->cli,
                 "the table %s.%s was created, but the cluster acknowledged no row: run the import "
                 "again, or drop the table",
                 m->name->database, m->name->table);
    }
    return code;
}

static enum err_code import_all(struct import *m, struct err *e)
{
    enum err_code code = find_table(m, e);
    if (code == ERR_OK) {
        m->source = csv_source_open(&m->options);
        code = detect(m, e);
    }
    Tidemark__V1__TableDefinition *guessed = NULL;
    if (code == ERR_OK && m->lookup.table == NULL) {
        code = import_guess_table(&m->request, csv_source_layout(m->source), &guessed, e);
    }
    if (code == ERR_OK) {
        code = plan_and_send(m, guessed, e);
    }
    if (guessed != NULL) {
        tidemark__v1__table_definition__free_unpacked(guessed, NULL);
    }
    return code;
}

enum err_code import_csv_run(struct cli *cli, const struct cli_table *table,
                             const struct csv_options *options, struct err *e)
{
    size_t count = flag_list_count(cli->flags, "tag-value");
    const char **constants = mem_array(count + 1, sizeof *constants);
    for (size_t i = 0; i < count; i++) {
        constants[i] = flag_list_item(cli->flags, "tag-value", i);
    }
    struct import *m = mem_zalloc(sizeof *m);
    m->cli = cli;
    m->name = table;
    m->options = *options;
    m->request = (struct import_request){.database = table->database,
                                         .table = table->table,
                                         .constants = constants,
                                         .constant_count = count,
                                         .time_format = options->time_format};
    enum err_code code = import_input_open(&m->input, cli_argument(cli, 0), e);
    m->report.size = m->input.size;
    if (code == ERR_OK) {
        code = import_rejects_open(&m->report.rejects, flag_text(cli->flags, "rejects"),
                                   options->rejects_max, cli->err, e);
    }
    if (code == ERR_OK) {
        code = import_all(m, e);
    }
    struct err ignored = {0};
    enum err_code closed = import_rejects_close(&m->report.rejects, code == ERR_OK ? e : &ignored);
    import_sender_close(m->sender);
    import_batch_close(m->batch);
    row_set_deinit(&m->report.distinct);
    import_plan_deinit(&m->plan);
    csv_source_close(m->source);
    mem_free(m->targets);
    table_lookup_deinit(&m->lookup);
    import_input_close(&m->input);
    mem_free(constants);
    mem_free(m);
    return code == ERR_OK ? closed : code;
}
