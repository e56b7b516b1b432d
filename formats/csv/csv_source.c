/* SPDX-License-Identifier: Apache-2.0 */
/* Chains the stages of reading a CSV file: decoding, sampling, dialect and layout detection, and
 * normalizing each row. */
#include "csv/csv_source.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/hash.h"
#include "base/mem.h"
#include "proto/ingest/data_format.h"

enum { SAMPLE_LINES_MIN = 20, SAMPLE_CELLS_MAX = 1024 * 1024 };

struct csv_source {
    const struct csv_options *options; /* borrowed */
    struct csv_decoder *decoder;       /* owned */
    struct err fault;                  /* the decoder's error, which is permanent */
    bool ended;                        /* nothing more will be fed */
    bool drained;                      /* the input has ended and the decoder has no more text */
    struct buf sample;
    size_t sample_lines;
    bool reading; /* detection has succeeded */
    bool held;
    struct buf notes; /* messages from the detection */
    struct csv_dialect dialect;
    struct csv_layout layout;
    struct csv_rows rows;
    struct csv_time_state time;
    size_t *checked; /* owned; the fields that may need rewriting */
    size_t checked_count;
    char (*numbers)[CSV_NUMBER_SIZE]; /* owned; a rewrite buffer for each field in 'checked' */
};

struct csv_source *csv_source_open(const struct csv_options *options)
{
    struct csv_source *s = mem_zalloc(sizeof *s);
    s->options = options;
    s->decoder = csv_decoder_open(options->compression, options->encoding, "--encoding");
    return s;
}

void csv_source_close(struct csv_source *s)
{
    if (s == NULL) {
        return;
    }
    csv_decoder_close(s->decoder);
    buf_deinit(&s->sample);
    buf_deinit(&s->notes);
    csv_rows_deinit(&s->rows);
    csv_dialect_deinit(&s->dialect);
    csv_layout_deinit(&s->layout);
    csv_time_state_deinit(&s->time);
    mem_free(s->checked);
    mem_free(s->numbers);
    mem_free(s);
}

/* --- the sample --- */

/* The decoder's next text; empty if it has none. */
static struct bytes decode(struct csv_source *s)
{
    struct bytes text = {0};
    if (s->fault.code != ERR_OK || csv_decoder_next(s->decoder, &text, &s->fault) != ERR_OK) {
        return (struct bytes){0};
    }
    s->drained = s->ended && text.size == 0;
    return text;
}

bool csv_source_has_sample(const struct csv_source *s)
{
    return s->drained || s->fault.code != ERR_OK || s->sample.size >= CSV_SAMPLE_SIZE_MAX ||
           (s->sample.size >= CSV_SAMPLE_SIZE && s->sample_lines >= SAMPLE_LINES_MIN);
}

static void fill_sample(struct csv_source *s)
{
    while (!s->reading && !csv_source_has_sample(s)) {
        struct bytes text = decode(s);
        if (text.size == 0) {
            return;
        }
        buf_put_bytes(&s->sample, text);
        for (size_t i = 0; i < text.size && s->sample_lines < SAMPLE_LINES_MIN; i++) {
            s->sample_lines += text.data[i] == '\n' || text.data[i] == '\r';
        }
    }
}

void csv_source_feed(struct csv_source *s, struct bytes piece)
{
    CHECK(!s->held);
    csv_decoder_feed(s->decoder, piece);
    fill_sample(s);
}

void csv_source_end(struct csv_source *s)
{
    s->ended = true;
    csv_decoder_end(s->decoder);
    fill_sample(s);
}

/* --- detection --- */

/* Returns the sample without an incomplete last line. A trailing CR counts as incomplete, because
 * an LF may follow. */
static struct bytes whole_lines(const struct csv_source *s)
{
    struct bytes text = buf_bytes(&s->sample);
    text.size -= !s->drained && text.size > 0 && text.data[text.size - 1] == '\r' ? 1 : 0;
    while (!s->drained && text.size > 0 && text.data[text.size - 1] != '\n' &&
           text.data[text.size - 1] != '\r') {
        text.size--;
    }
    return text;
}

static void read_sample(const struct csv_source *s, struct bytes text, struct csv_sample *sample)
{
    struct csv_rows rows;
    csv_rows_init(&rows, &s->dialect, s->options->keep_rows);
    csv_reader_feed(rows.reader, text);
    csv_reader_end(rows.reader); /* otherwise a stray quote would hide all later rows */
    enum csv_result result = CSV_BAD;
    while (result != CSV_END && sample->count * s->dialect.field_count < SAMPLE_CELLS_MAX) {
        struct csv_record row;
        result = csv_rows_next(&rows, &row, NULL);
        if (result == CSV_RECORD) {
            csv_sample_add(sample, &row);
        }
    }
    sample->complete = s->drained && result == CSV_END;
    csv_rows_deinit(&rows);
}

static void start_rows(struct csv_source *s)
{
    csv_rows_deinit(&s->rows);
    csv_time_state_deinit(&s->time);
    csv_rows_init(&s->rows, &s->dialect, s->options->keep_rows);
    s->rows.time_field = s->layout.time.fields[0];
    csv_reader_feed(s->rows.reader, buf_bytes(&s->sample));
    for (size_t i = 0; i < s->layout.count; i++) {
        s->layout.columns[i].markers = (struct csv_tally){0};
    }
}

static void start_reading(struct csv_source *s)
{
    s->checked = mem_array(s->layout.count + 1, sizeof *s->checked);
    for (size_t i = 0; i < s->layout.count; i++) {
        const struct csv_column *c = &s->layout.columns[i];
        bool stored = c->role == CSV_ROLE_VALUE || c->role == CSV_ROLE_TAG;
        if (c->role == CSV_ROLE_EMPTY || (stored && c->type != 0 && !value_is_long(c->type))) {
            s->checked[s->checked_count++] = i;
        }
    }
    s->numbers = mem_array(s->checked_count + 1, sizeof *s->numbers);
    s->reading = true;
    start_rows(s);
}

/* Rejects a file that looks like JSON or line protocol, unless the user gave a separator, header
 * line or data line. */
static enum err_code check_format(const struct csv_source *s, struct err *e)
{
    const struct csv_options *o = s->options;
    bool is_known = o->separator != 0 || o->header_line != 0 || o->data_line != 0;
    enum data_format format =
        is_known ? DATA_FORMAT_UNKNOWN : data_format_guess(buf_bytes(&s->sample));
    if (format == DATA_FORMAT_JSON) {
        return err_set(e, ERR_INVALID,
                       "the file is JSON, not CSV: import it with --input-format json");
    }
    return format == DATA_FORMAT_LINES
               ? err_set(e, ERR_INVALID,
                         "the file is line protocol, not CSV: import it with --lines DATABASE in "
                         "place of --table")
               : ERR_OK;
}

enum err_code csv_source_detect(struct csv_source *s, struct err *e)
{
    CHECK(!s->reading);
    enum err_code code = csv_source_status(s, e);
    if (code != ERR_OK || check_format(s, e) != ERR_OK) {
        return code != ERR_OK ? code : ERR_INVALID;
    }
    csv_dialect_deinit(&s->dialect);
    csv_layout_deinit(&s->layout);
    buf_reset(&s->notes);
    struct bytes text = whole_lines(s);
    struct csv_sample sample = {0};
    code = csv_dialect_detect(text, s->options, &s->dialect, &s->notes, e);
    if (code == ERR_OK) {
        read_sample(s, text, &sample);
        code = sample.count == 0 && !csv_source_has_sample(s)
                   ? err_set(e, ERR_INVALID, "the input has no row yet")
                   : csv_layout_detect(&s->dialect, &sample, s->options, &s->layout, &s->notes, e);
    }
    csv_sample_deinit(&sample);
    if (code == ERR_OK) {
        start_reading(s);
    }
    return code;
}

const struct csv_layout *csv_source_layout(const struct csv_source *s)
{
    CHECK(s->reading);
    return &s->layout;
}

/* --- rows --- */

static uint64_t series_of(const struct csv_layout *l, const struct csv_record *row)
{
    uint64_t pair[2] = {0};
    for (size_t i = 0; i < l->count; i++) {
        if (l->columns[i].role == CSV_ROLE_TAG) {
            pair[1] = hash64(row->fields[i].text);
            pair[0] = hash64(bytes_of(pair, sizeof pair));
        }
    }
    return pair[0];
}

static enum err_code clean_row(struct csv_source *s, struct csv_row *row, struct err *e)
{
    struct csv_layout *l = &s->layout;
    uint64_t series = l->time.by_order ? series_of(l, &row->record) : 0;
    row->time = 0;
    enum err_code code =
        l->time.count == 0 ? ERR_OK
                           : csv_time_read(&l->time, &s->time, &row->record, series, &row->time, e);
    for (size_t i = 0; i < s->checked_count && code == ERR_OK; i++) {
        struct csv_column *c = &l->columns[s->checked[i]];
        struct csv_field *field = &s->rows.fields[s->checked[i]];
        if (field->text.size == 0) {
            continue;
        }
        if (c->role == CSV_ROLE_EMPTY) {
            return err_set(e, ERR_INVALID,
                           "field %zu has no name, but holds '%s': name it with --names, or leave "
                           "it out with --skip %s",
                           s->checked[i] + 1, csv_name_shown(field->text).text, c->name);
        }
        code = csv_column_clean(c, s->options, row->record.line, field, s->numbers[i], e);
    }
    return code;
}

enum csv_result csv_source_next(struct csv_source *s, struct csv_row *row, struct err *e)
{
    CHECK(s->reading);
    for (;;) {
        enum csv_result result = csv_rows_next(&s->rows, &row->record, e);
        if (result == CSV_RECORD) {
            return clean_row(s, row, e) == ERR_OK ? CSV_RECORD : CSV_BAD;
        }
        if (result != CSV_MORE || (s->held && !s->drained)) {
            return result;
        }
        struct bytes text = decode(s);
        if (text.size > 0) {
            csv_reader_feed(s->rows.reader, text);
        } else if (s->drained) {
            csv_reader_end(s->rows.reader);
        } else { /* after a decoding error, drop the incomplete last line */
            return s->fault.code == ERR_OK ? CSV_MORE : CSV_END;
        }
    }
}

enum err_code csv_source_status(const struct csv_source *s, struct err *e)
{
    return s->fault.code == ERR_OK ? ERR_OK : err_set(e, s->fault.code, "%s", s->fault.text);
}

void csv_source_hold(struct csv_source *s)
{
    CHECK(s->reading);
    s->held = true;
}

void csv_source_release(struct csv_source *s)
{
    CHECK(s->held);
    s->held = false;
    start_rows(s);
}

/* --- describing the detected format --- */

static void describe_dialect(const struct csv_source *s, struct buf *out)
{
    const struct csv_dialect *d = &s->dialect;
    bool comma = false;
    bool point = false;
    for (size_t i = 0; i < s->layout.count; i++) {
        comma = comma || s->layout.columns[i].decimal == CSV_DECIMAL_COMMA;
        point = point || s->layout.columns[i].decimal == CSV_DECIMAL_POINT;
    }
    const uint8_t *lf = s->sample.size == 0 ? NULL : memchr(s->sample.data, '\n', s->sample.size);
    const char *ends = lf != NULL && lf > s->sample.data && lf[-1] == '\r' ? "CRLF" : "LF";
    char separator[] = {'\'', d->syntax.separator, '\'', '\0'};
    buf_printf(out, "dialect: %s%s, %s line ends, separator %s, decimal %s%s",
               csv_decoder_is_gzip(s->decoder) ? "gzip, " : "",
               s->options->encoding != NULL ? s->options->encoding : "UTF-8",
               d->syntax.cr_ends_lines ? "CR" : ends,
               d->syntax.separator == '\t' ? "tab" : separator, comma ? "comma" : "point",
               comma && point ? " or point by column" : "");
    if (d->header.count > 0) {
        buf_printf(out, ", header on line %" PRIu64, d->header.line);
    }
    buf_printf(out, "%s\n", d->annotated ? ", with InfluxDB annotations" : "");
}

static void describe_role(const struct csv_layout *l, enum csv_role role, const char *title,
                          struct buf *out)
{
    size_t shown = 0;
    for (size_t i = 0; i < l->count; i++) {
        const struct csv_column *c = &l->columns[i];
        if (c->role == role) {
            buf_printf(out, "%s %s", shown++ == 0 ? title : ",", c->name);
            if (role != CSV_ROLE_SKIPPED) {
                buf_printf(out, " (%s)",
                           c->type_name != NULL ? c->type_name : value_type_name(c->type));
            }
        }
    }
    buf_printf(out, "%s", shown > 0 ? "\n" : "");
}

void csv_source_describe(const struct csv_source *s, struct buf *out)
{
    CHECK(s->reading);
    describe_dialect(s, out);
    if (s->layout.time.count > 0) {
        buf_printf(out, "time: %s\n", s->layout.time_about);
    } else if (s->options->time_need == CSV_TIME_OPTIONAL) {
        buf_printf(out, "time: the default of '%s'\n", s->options->targets[0].name);
    }
    describe_role(&s->layout, CSV_ROLE_TAG, "tags:", out);
    describe_role(&s->layout, CSV_ROLE_VALUE, "columns:", out);
    describe_role(&s->layout, CSV_ROLE_SKIPPED, "left out:", out);
    buf_put_bytes(out, buf_bytes(&s->notes));
}

void csv_source_report(const struct csv_source *s, struct buf *out)
{
    CHECK(s->reading);
    csv_rows_report(&s->rows, out);
    for (size_t i = 0; i < s->layout.count; i++) {
        const struct csv_column *c = &s->layout.columns[i];
        if (c->markers.count > 0) {
            buf_printf(out,
                       "column '%s': read %" PRIu64 " %s as null, first '%s' on line %" PRIu64 "\n",
                       c->name, c->markers.count, c->markers.count == 1 ? "marker" : "markers",
                       c->marker.text, c->markers.line);
        }
    }
}
