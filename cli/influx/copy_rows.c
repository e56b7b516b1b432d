/* SPDX-License-Identifier: Apache-2.0 */
/* Copies one measurement: queries InfluxDB for successive time ranges, and sends the rows to the
 * cluster as line protocol. */
#include "cli/influx/copy_rows.h"

#include <inttypes.h>

#include "base/hash.h"
#include "base/text/json_reader.h"
#include "base/text/utc_text.h"
#include "cli/import/import_text.h"
#include "cli/influx/copy_lines.h"
#include "io/io_posix.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"

#define FIRST_WIDTH_NS UINT64_C(60000000000)
#define GROWTH_MAX 8.0 /* maximum growth factor of the time range from one query to the next */

enum { REQUEST_SIZE = LIMIT_MIB, SERIES_SHOWN = 300, NOTE_EVERY_MS = 10 * 1000 };

struct copying {
    struct copy_run *run;
    const struct copy_policy *policy;
    const struct copy_table *table;
    struct copy_lines lines;
    struct buf line;  /* the most recently converted line */
    struct buf batch; /* the lines of the next request */
    size_t batch_count;
    uint64_t batch_first; /* number of the first line in 'batch' */
    uint64_t value_count; /* values copied in the current step */
    uint64_t noted_ms;
};

uint64_t copy_rows_key(const struct copy_run *run, const struct copy_policy *policy,
                       const struct copy_table *table)
{
    const char *const names[] = {run->source.url, policy->database, policy->name, policy->target,
                                 table->name};
    struct buf all = {0};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        buf_put_str(&all, names[i]);
    }
    buf_put_u64(&all, (uint64_t)run->range.first);
    buf_put_u64(&all, (uint64_t)run->range.last);
    uint64_t key = hash64(buf_bytes(&all));
    buf_deinit(&all);
    return key;
}

/* --- requests --- */

/* Describes a rejected line by its source, series and time. If the batch is empty, the line is
 * c->line. */
static void describe_line(void *context, uint64_t number, struct buf *out)
{
    const struct copying *c = context;
    struct bytes line = buf_bytes(&c->line);
    struct line_reader r;
    line_reader_init(&r, buf_bytes(&c->batch));
    while (line_next(&r) && c->batch_first + r.number - 1 <= number) {
        line = bytes_of(r.series.data, (size_t)(line_end(&r) + 1 - r.series.data));
    }
    size_t end = 1;
    while (end < line.size && end < SERIES_SHOWN &&
           (line.data[end] != ' ' || line.data[end - 1] == '\\')) {
        end++;
    }
    size_t time = line.size;
    while (line.data[time - 1] != ' ') {
        time--;
    }
    buf_printf(out, "%s/%s %.*s at %.*s", c->policy->database, c->policy->name, (int)end,
               (const char *)line.data, (int)(line.size - time - 1),
               (const char *)line.data + time);
}

static enum err_code check_rejects(const struct import_rejects *r, struct err *e)
{
    return r->count <= r->count_max
               ? ERR_OK
               : err_set(e, ERR_INVALID,
                         "stopped after %" PRIu64
                         " rejected rows; if a column's type is the reason, change it, as with "
                         "ALTER TABLE ... ALTER ... TYPE float8; to go on without such rows, "
                         "raise --max-rejects, and list them with --rejects FILE",
                         r->count);
}

static enum err_code send_batch(struct copying *c, struct err *e)
{
    struct copy_run *run = c->run;
    if (c->batch_count == 0) {
        return ERR_OK;
    }
    struct buf request = {0};
    wire_put_str(&request, PB_WRITE_LINES_REQUEST_DATABASE, c->policy->target);
    wire_put_bytes(&request, PB_WRITE_LINES_REQUEST_LINES, buf_bytes(&c->batch));
    import_sender_add(run->sender, &(struct import_part){.message = buf_bytes(&request),
                                                         .line_first = c->batch_first});
    buf_deinit(&request);
    enum err_code code = import_sender_run(run->sender, 0, e);
    buf_reset(&c->batch);
    c->batch_count = 0;
    import_progress_show(&run->report, run->cli, false);
    return code == ERR_OK ? check_rejects(&run->report.rejects, e) : code;
}

static enum err_code add_line(struct copying *c, const struct copy_line *line, struct err *e)
{
    struct copy_run *run = c->run;
    bool is_sendable = line->is_writable && c->line.size <= IMPORT_TEXT_SIZE_MAX;
    if ((!is_sendable || c->batch.size + c->line.size > REQUEST_SIZE) &&
        send_batch(c, e) != ERR_OK) {
        return e->code;
    }
    run->line_count++;
    run->mangled_count += line->is_mangled ? 1 : 0;
    c->value_count += line->value_count;
    if (!is_sendable) {
        (void)import_rejects_add(&run->report.rejects, run->line_count,
                                 line->is_writable ? "the row is larger than a request may be"
                                                   : "line protocol cannot express one of its "
                                                     "names or tags");
        return check_rejects(&run->report.rejects, e);
    }
    if (c->batch_count == 0) {
        c->batch_first = run->line_count;
    }
    buf_put_bytes(&c->batch, buf_bytes(&c->line));
    return ++c->batch_count == LINE_REFUSALS_MAX ? send_batch(c, e) : ERR_OK;
}

static enum err_code take_rows(void *context, const struct copy_series *series, struct err *e)
{
    struct copying *c = context;
    enum err_code code = copy_lines_begin(&c->lines, series) ? ERR_OK : copy_response_malformed(e);
    for (struct json_members m = {.text = series->values};
         code == ERR_OK && json_reader_next(&m);) {
        struct copy_line line;
        buf_reset(&c->line);
        if (!copy_lines_put(&c->lines, m.value, &c->line, &line)) {
            return copy_response_malformed(e);
        }
        code = line.value_count > 0 ? add_line(c, &line, e) : ERR_OK;
    }
    return code;
}

/* --- steps --- */

/* Writes the SELECT for a range. Each field has an explicit type, because InfluxDB would otherwise
 * return only the shards of one type. */
static void put_select(struct copying *c, struct copy_range range)
{
    struct copy_source *s = &c->run->source;
    for (size_t i = 0; i < c->table->column_count; i++) {
        buf_printf(&s->statement, "%s", i == 0 ? "SELECT " : ",");
        copy_source_put_name(s, c->table->columns[i].field);
        buf_printf(&s->statement, "::%s", copy_type_name(c->table->columns[i].type));
    }
    copy_plan_put_from(s, c->policy, c->table, range);
}

/* Advances *next to the time of the next row, or past the range if there is none. */
static enum err_code skip_gap(struct copying *c, int64_t *next, struct err *e)
{
    struct copy_run *run = c->run;
    int64_t found = run->range.last + 1;
    put_select(c, (struct copy_range){*next, run->range.last});
    buf_printf(&run->source.statement, " LIMIT 1");
    enum err_code code =
        copy_source_run(&run->source, c->policy->database, copy_source_take_time, &found, e);
    if (code == ERR_OK && found < *next) {
        return copy_response_malformed(e);
    }
    *next = found;
    return code;
}

static enum err_code copy_step(struct copying *c, struct copy_range step, struct err *e)
{
    struct copy_source *s = &c->run->source;
    c->value_count = 0;
    put_select(c, step);
    buf_printf(&s->statement, " GROUP BY *");
    enum err_code code = copy_source_run(s, c->policy->database, take_rows, c, e);
    return code == ERR_OK ? send_batch(c, e) : code;
}

static uint64_t next_width(uint64_t width, uint64_t value_count, uint64_t wanted)
{
    double factor = (double)wanted / (double)(value_count + 1);
    double next = (double)width * (factor < GROWTH_MAX ? factor : GROWTH_MAX);
    return next < 0x1p62 ? (uint64_t)next + 1 : UINT64_C(1) << 62;
}

/* Estimates a table's progress, from 0 to COPY_TABLE_SHARE. Assumes that the rows are spread evenly
 * from 'first' until now. */
static uint64_t share_of(const struct copy_run *run, int64_t first, int64_t next)
{
    double now = (double)io_wall_us(io_posix()) * 1000;
    double whole = (now < (double)run->range.last ? now : (double)run->range.last) - (double)first;
    double done = (double)next - (double)first;
    return done < whole ? (uint64_t)(done / whole * (double)COPY_TABLE_SHARE) : COPY_TABLE_SHARE;
}

/* Prints a periodic progress note if there is no terminal for the progress line. */
static void note_progress(struct copying *c, int64_t next)
{
    struct copy_run *run = c->run;
    uint64_t now_ms = cluster_now_ms(run->cli->cluster);
    if (!run->cli->progress && now_ms - c->noted_ms >= NOTE_EVERY_MS) {
        char time[UTC_TEXT_SIZE];
        c->noted_ms = now_ms;
        cli_note(run->cli, "%s.%s: at %s", c->policy->target, c->table->name,
                 utc_text_print(next, 9, time));
    }
}

static enum err_code copy_steps(struct copying *c, int64_t next, struct err *e)
{
    struct copy_run *run = c->run;
    uint64_t key = copy_rows_key(run, c->policy, c->table);
    uint64_t share_before = run->report.size_read;
    uint64_t width = FIRST_WIDTH_NS;
    enum err_code code = skip_gap(c, &next, e);
    int64_t first = next;
    while (code == ERR_OK && next <= run->range.last) {
        uint64_t left = (uint64_t)run->range.last - (uint64_t)next;
        struct copy_range step = {next, width > left ? run->range.last : next + (int64_t)width - 1};
        code = copy_step(c, step, e);
        next = step.last + 1;
        if (code == ERR_OK && c->value_count > 0) {
            width = next_width(width, c->value_count, run->step_values);
            copy_state_set(&run->state, key, next);
            code = copy_state_save(&run->state, e);
            note_progress(c, next);
        } else if (code == ERR_OK && next <= run->range.last) {
            code = skip_gap(c, &next, e);
        }
        run->report.size_read = share_before + share_of(run, first, next);
    }
    if (code == ERR_OK) {
        copy_state_set(&run->state, key, run->range.last + 1);
    }
    return code;
}

enum err_code copy_rows(struct copy_run *run, const struct copy_policy *policy,
                        const struct copy_table *table, struct err *e)
{
    uint64_t share_after = run->report.size_read + COPY_TABLE_SHARE;
    int64_t next = run->range.first;
    enum err_code code = ERR_OK;
    if (copy_state_get(&run->state, copy_rows_key(run, policy, table), &next) &&
        next <= run->range.last) {
        char time[UTC_TEXT_SIZE];
        cli_note(run->cli, "%s.%s: continuing at %s", policy->target, table->name,
                 utc_text_print(next, 9, time));
    }
    if (next <= run->range.last) {
        struct copying c = {.run = run, .policy = policy, .table = table};
        c.noted_ms = cluster_now_ms(run->cli->cluster);
        copy_lines_init(&c.lines, table);
        run->report.rejects.describe = describe_line;
        run->report.rejects.context = &c;
        code = copy_steps(&c, next, e);
        run->report.rejects.describe = NULL;
        run->report.rejects.context = NULL;
        copy_lines_deinit(&c.lines);
        buf_deinit(&c.line);
        buf_deinit(&c.batch);
    }
    run->report.size_read = share_after;
    return code;
}
