/* SPDX-License-Identifier: Apache-2.0 */
/* Prints an import's rejected lines, warnings, progress line and final summary. */
#include "cli/import/import_report.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "base/check.h"

enum { BAR_WIDTH = 24, GROUPED_SIZE = 32 };

static const char *const reject_columns[] = {"line", "reason"};

enum err_code import_rejects_open(struct import_rejects *r, const char *path, uint64_t count_max,
                                  FILE *err, struct err *e)
{
    *r = (struct import_rejects){.count_max = count_max, .err = err};
    if (path == NULL) {
        return ERR_OK;
    }
    r->file = fopen(path, "we");
    if (r->file == NULL) {
        return err_set(e, ERR_IO, "%s: %s", path, strerror(errno));
    }
    struct record_style style = {FORMAT_CSV, RECORD_LIST, false, "rejects"};
    text_sink_init(&r->sink, r->file);
    r->writer = record_open(&r->sink, &style, reject_columns, 2);
    return ERR_OK;
}

enum err_code import_rejects_close(struct import_rejects *r, struct err *e)
{
    if (r->file == NULL) {
        return ERR_OK;
    }
    record_close(r->writer);
    bool good = text_sink_flush(&r->sink);
    text_sink_deinit(&r->sink);
    good = fclose(r->file) == 0 && good;
    r->file = NULL;
    return good ? ERR_OK : err_set(e, ERR_IO, "--rejects: cannot write the file");
}

static void show(struct import_rejects *r, uint64_t line, const char *reason)
{
    if (r->count > IMPORT_REJECTS_SHOWN) {
        return;
    }
    (void)fprintf(r->err, "line %" PRIu64 ": ", line);
    for (const char *p = reason; *p != '\0'; p++) {
        (void)fputc((unsigned char)*p < 0x20 || *p == 0x7f ? '?' : *p, r->err);
    }
    (void)fputc('\n', r->err);
    if (r->count == IMPORT_REJECTS_SHOWN && r->count_max > r->count) {
        (void)fprintf(r->err, "further rejected lines are counted but not shown; --rejects FILE "
                              "records all of them\n");
    }
}

bool import_rejects_add(struct import_rejects *r, uint64_t line, const char *reason)
{
    struct buf described = {0};
    if (r->describe != NULL) {
        r->describe(r->context, line, &described);
        buf_printf(&described, ": %s%c", reason, 0);
        reason = (const char *)described.data;
    }
    r->count++;
    if (r->file != NULL) {
        record_uint(r->writer, line);
        record_str(r->writer, reason);
    } else {
        show(r, line, reason);
    }
    buf_deinit(&described);
    return r->count <= r->count_max;
}

/* Formats 1234567 as "1,234,567". */
static const char *grouped(uint64_t v, char dst[GROUPED_SIZE])
{
    char digits[24];
    int size = snprintf(digits, sizeof digits, "%" PRIu64, v);
    CHECK(size > 0);
    size_t at = 0;
    for (int i = 0; i < size; i++) {
        if (i > 0 && (size - i) % 3 == 0) {
            dst[at++] = ',';
        }
        dst[at++] = digits[i];
    }
    dst[at] = '\0';
    return dst;
}

bool import_rejects_add_record(struct import_rejects *r, uint64_t line, uint64_t number,
                               const char *reason)
{
    char text[ERR_TEXT_SIZE + 32];
    (void)snprintf(text, sizeof text, "record %" PRIu64 ": %s", number, reason);
    return import_rejects_add(r, line, text);
}

void import_report_lose(struct import_report *r, uint64_t expired_rows, uint64_t tag_values,
                        uint64_t frozen_rows)
{
    r->expired_rows += expired_rows;
    r->dropped_tag_values += tag_values;
    r->frozen_rows += frozen_rows;
}

static void warn_of_json(const struct import_report *r, FILE *err)
{
    uint64_t distinct = 0;
    if (row_set_count(&r->distinct, &distinct) && distinct < r->rows_acknowledged) {
        (void)fprintf(
            err,
            "tidemark: warning: %" PRIu64 " of %" PRIu64
            " rows replace an earlier row of the file, because they have its time and tags. If "
            "another field tells them apart, create the table with that field in --tags\n",
            r->rows_acknowledged - distinct, r->rows_acknowledged);
    }
    if (r->renamed_tag_rows > 0) {
        (void)fprintf(err,
                      "tidemark: warning: %" PRIu64 " of %" PRIu64
                      " rows have a tag that is stored as NAME_tag, because the table has a column "
                      "of its name. Import into a new table, or query NAME_tag\n",
                      r->renamed_tag_rows, r->rows_acknowledged);
    }
    if (r->partial.count > 0) {
        (void)fprintf(err,
                      "tidemark: warning: %" PRIu64 " of %" PRIu64
                      " rows are stored without some field, such as %s\n",
                      r->partial.count, r->rows_acknowledged, r->partial.example);
    }
    if (r->text_numbers.count > 0) {
        (void)fprintf(err,
                      "tidemark: warning: %" PRIu64 " of %" PRIu64
                      " rows have a number in a text column, such as '%s'. The first value of a "
                      "field decides its type. Name the markers for null with --missing, and "
                      "import again into a new table\n",
                      r->text_numbers.count, r->rows_acknowledged, r->text_numbers.example);
    }
}

static void warn_of_lines(const struct import_report *r, FILE *err)
{
    if (r->replaced_lines > 0) {
        (void)fprintf(err,
                      "tidemark: warning: at least %" PRIu64 " of %" PRIu64
                      " lines replace a different line, because they have its time and primary "
                      "tags. Add a tag that tells them apart, or give finer times\n",
                      r->replaced_lines, r->rows_acknowledged);
    }
    if (r->rows_in_1970 > 0) {
        (void)fprintf(err,
                      "tidemark: warning: %" PRIu64
                      " %s stored with a time in 1970. If the times have another unit, delete "
                      "those rows and import again with --time-format\n",
                      r->rows_in_1970, r->rows_in_1970 == 1 ? "row is" : "rows are");
    }
}

void import_losses_warn(const struct import_report *r, FILE *err)
{
    warn_of_lines(r, err);
    if (r->is_json) {
        warn_of_json(r, err);
    }
    if (r->expired_rows > 0) {
        (void)fprintf(
            err,
            "tidemark: warning: %" PRIu64
            " %s older than the table's retention and will not be kept. Check the times, or extend "
            "the retention with 'tidemark table alter --retention' and import again\n",
            r->expired_rows, r->expired_rows == 1 ? "row is" : "rows are");
    }
    if (r->dropped_tag_values > 0) {
        (void)fprintf(err,
                      "tidemark: warning: %" PRIu64
                      " tag %s not stored, because a write sets a non-primary tag only when it "
                      "creates the series. Change the tag with 'tidemark tags set'\n",
                      r->dropped_tag_values,
                      r->dropped_tag_values == 1 ? "value was" : "values were");
    }
    if (r->absent_tag[0] != '\0') {
        (void)fprintf(err,
                      "tidemark: warning: a whole batch of records lacks the field '%s' of --tags. "
                      "Records with the same other tags and time may have become one row. Check "
                      "the name, and import again into an empty table if it is wrong\n",
                      r->absent_tag);
    }
    if (r->future_rows > 0) {
        (void)fprintf(err,
                      "tidemark: warning: %" PRIu64
                      " %s stored with a time far in the future. Check the times and their unit, "
                      "or raise the setting ts.future_rows.after\n",
                      r->future_rows, r->future_rows == 1 ? "row is" : "rows are");
    }
    if (r->frozen_rows > 0) {
        (void)fprintf(err,
                      "tidemark: warning: %" PRIu64
                      " %s stored but not counted in a materialized view, because the buckets of "
                      "that time are frozen. REFRESH MATERIALIZED VIEW with RECOMPUTE FROZEN "
                      "replaces them by what the table has now. The history of KEEP needs no such "
                      "step from cluster version 6 on, but may count a repeated row twice\n",
                      r->frozen_rows, r->frozen_rows == 1 ? "row is" : "rows are");
    }
}

const char *import_progress_bar(uint64_t done, uint64_t size, char dst[IMPORT_BAR_SIZE])
{
    char bar[BAR_WIDTH + 1];
    dst[0] = '\0';
    if (size > 0) {
        double share = (double)(done < size ? done : size) / (double)size;
        memset(bar, ' ', BAR_WIDTH);
        memset(bar, '=', (size_t)(share * (double)BAR_WIDTH));
        bar[BAR_WIDTH] = '\0';
        (void)snprintf(dst, IMPORT_BAR_SIZE, "%3.0f%% [%s]  ", share * 100, bar);
    }
    return dst;
}

const char *import_progress_text(const struct import_report *r, uint64_t elapsed_ms,
                                 char dst[IMPORT_PROGRESS_SIZE])
{
    char share[IMPORT_BAR_SIZE];
    (void)import_progress_bar(r->size_read, r->size, share);
    char retries[48] = "";
    if (r->retries > 0) {
        (void)snprintf(retries, sizeof retries, "  %" PRIu64 " retries", r->retries);
    }
    char rows[GROUPED_SIZE];
    char rate[GROUPED_SIZE];
    double measured =
        elapsed_ms == 0 ? 0 : (double)r->rows_acknowledged * 1000.0 / (double)elapsed_ms;
    uint64_t per_second = measured < 0x1p63 ? (uint64_t)measured : UINT64_MAX;
    (void)snprintf(dst, IMPORT_PROGRESS_SIZE, "%s%s rows  %s rows/s%s", share,
                   grouped(r->rows_acknowledged, rows), grouped(per_second, rate), retries);
    return dst;
}

void import_progress_show(struct import_report *r, struct cli *cli, bool last)
{
    uint64_t now = cluster_now_ms(cli->cluster);
    if (!cli->progress || (!last && now - r->shown_ms < IMPORT_PROGRESS_EVERY_MS)) {
        return;
    }
    r->shown_ms = now;
    char text[IMPORT_PROGRESS_SIZE];
    (void)fprintf(cli->err, "\r\x1b[K%s%s", import_progress_text(r, now - r->started_ms, text),
                  last ? "\n" : "");
    (void)fflush(cli->err);
}

static void print_summary(const struct import_report *r, struct cli *cli, bool complete)
{
    uint64_t duration = cluster_now_ms(cli->cluster) - r->started_ms;
    uint64_t distinct = 0;
    bool is_counted = row_set_count(&r->distinct, &distinct);
    const struct {
        const char *name;
        uint64_t value;
        bool is_of_csv, is_null;
    } all[] = {
        {"rows_read", r->rows_read, false, false},
        {"rows_sent", r->rows_sent, true, false},
        {"rows_acknowledged", r->rows_acknowledged, false, false},
        {"rows_distinct", distinct, true, !is_counted},
        {"rows_rejected", r->rejects.count, false, false},
        {"retries", r->retries, true, false},
        {"sessions", r->sessions, true, false},
        {"gap_ms_max", r->gap_ms_max, true, false},
        {"duration_ms", duration, false, false},
        {"rows_per_second", r->rows_acknowledged * 1000 / (duration == 0 ? 1 : duration), false,
         false},
    };
    enum { COUNT = sizeof all / sizeof all[0] };
    const char *names[COUNT + 2];
    size_t shown[COUNT];
    size_t count = 0;
    for (size_t i = 0; i < COUNT; i++) {
        if (!all[i].is_of_csv || !r->is_brief) {
            names[count] = all[i].name;
            shown[count++] = i;
        }
    }
    names[count] = "complete";
    names[count + 1] = "rows_distinct"; /* last, because scripts may count the other columns */
    struct record_writer *w = cli_single(cli, names, count + (r->is_json ? 2 : 1));
    for (size_t i = 0; i < count; i++) {
        if (all[shown[i]].is_null) {
            record_null(w);
        } else {
            record_uint(w, all[shown[i]].value);
        }
    }
    record_bool(w, complete);
    if (r->is_json && is_counted) {
        record_uint(w, distinct);
    } else if (r->is_json) {
        record_null(w);
    }
    record_close(w);
}

enum err_code import_report_finish(struct import_report *r, struct cli *cli, enum err_code code,
                                   struct err *e)
{
    import_losses_warn(r, cli->err);
    if (code == ERR_OK && r->rejects.count > 0 && r->rows_acknowledged == 0) {
        code = err_set(e, ERR_INVALID,
                       "every row was rejected (%" PRIu64 " in all); correct the file or the flags",
                       r->rejects.count);
    }
    struct err closing = {0};
    if (import_rejects_close(&r->rejects, &closing) != ERR_OK && code == ERR_OK) {
        code = err_set(e, closing.code, "%s", closing.text);
    }
    print_summary(r, cli, code == ERR_OK);
    return code;
}
