/* SPDX-License-Identifier: Apache-2.0 */
/* Parses the start of a CSV file with each candidate separator, scores the results, and picks the
 * separator and the header row. */
#include "csv/csv_dialect.h"

#include <inttypes.h>

#include "base/text/ascii.h"
#include "base/utf8.h"
#include "csv/csv_name.h"
#include "csv/csv_number.h"
#include "csv/csv_sample.h"

enum {
    RECORDS_MAX = 500, /* records read for each candidate separator */
    CELLS_MAX = 64,    /* cells examined in each record */
    DATA_RUN = 3,      /* this many consecutive rows with values mean that the data has begun */
    UNIT_ROWS_MAX = 3,
};

/* What the first cells of a record hold. */
struct shape {
    size_t filled;
    size_t words; /* distinct texts that are neither numbers nor dates */
    size_t hints; /* names that the options mention, or that suggest the time column */
    size_t dates;
    uint64_t values; /* one bit per cell that holds a number or date */
    bool date_first;
    bool comment;
};

/* The start of the file as one separator splits it. */
struct trial {
    struct csv_syntax syntax;
    struct csv_sample sample;
    struct err fault; /* error of the first malformed record */
    size_t width;     /* the most common number of fields */
    size_t filled;    /* most non-empty cells in a record with 'width' fields */
    size_t score;     /* how much the records with 'width' fields look like data */
    size_t header;    /* index of the header in the sample, or CSV_NO_FIELD */
    struct shape header_shape;
};

/* --- cells and records --- */

static bool is_date(const struct csv_options *o, struct bytes text)
{
    struct time_moment m;
    if (o->time_format.kind == TIME_PATTERN &&
        time_moment_pattern(o->time_format.pattern, text, &m)) {
        return true;
    }
    return time_moment_rfc3339(text, &m) || time_moment_written(TIME_ORDER_DMY, text, &m, NULL) ||
           time_moment_written(TIME_ORDER_MDY, text, &m, NULL) ||
           time_moment_written(TIME_ORDER_YMD, text, &m, NULL);
}

static bool is_hint(const struct csv_options *o, struct bytes text)
{
    for (size_t i = 0; i < o->target_count; i++) {
        if (ascii_equal(bytes_str(o->targets[i].name), text)) {
            return true;
        }
    }
    return csv_name_is_in(CSV_TIME_NAMES, text) || csv_name_is_in(o->tags, text) ||
           csv_name_is_in(o->time_column, text) || csv_name_is_in(o->skip, text);
}

static bool is_first_of_its_text(const struct csv_record *r, size_t field)
{
    for (size_t i = 0; i < field; i++) {
        if (bytes_equal(r->fields[i].text, r->fields[field].text)) {
            return false;
        }
    }
    return true;
}

/* Classifies the cells of a record. With 'names', also counts words and hints, which is slower and
 * needed only to find the header. */
static struct shape shape_of(const struct csv_options *o, const struct csv_record *r, bool names)
{
    struct shape s = {.comment = r->fields[0].text.size > 0 && r->fields[0].text.data[0] == '#'};
    for (size_t i = 0; i < r->count && i < CELLS_MAX; i++) {
        struct bytes text = r->fields[i].text;
        if (text.size == 0) {
            continue;
        }
        bool letter = ascii_is_letter(text.data[0]); /* so that "inf" counts as a word */
        bool number = !letter && csv_number_form(text) != CSV_NUMBER_NONE;
        bool date = !number && is_date(o, text);
        bool first = names && is_first_of_its_text(r, i);
        s.filled++;
        s.values |= (uint64_t)(number || date) << i;
        s.dates += date;
        s.date_first = s.date_first || (date && i == 0);
        s.words += first && !number && !date;
        s.hints += first && is_hint(o, text);
    }
    return s;
}

enum csv_annotation csv_dialect_annotation_of(const struct csv_record *record)
{
    static const char *const names[] = {"#datatype", "#group", "#default"};
    struct bytes text = record->fields[0].text;
    for (size_t i = 0; text.size > 0 && text.data[0] == '#' && i < CSV_ANNOTATION_COUNT; i++) {
        size_t size = strlen(names[i]);
        if (text.size >= size && memcmp(text.data, names[i], size) == 0 && record->count > 1 &&
            (text.size == size || text.data[size] == ' ')) {
            return (enum csv_annotation)i;
        }
    }
    return CSV_ANNOTATION_COUNT;
}

/* The first field shares its cell with the annotation's name: "#datatype measurement". */
struct bytes csv_dialect_annotation(const struct csv_record *annotation, size_t field)
{
    if (field >= annotation->count) {
        return (struct bytes){0};
    }
    struct bytes text = annotation->fields[field].text;
    if (field > 0) {
        return text;
    }
    const uint8_t *blank = memchr(text.data, ' ', text.size);
    return blank == NULL ? (struct bytes){0}
                         : bytes_of(blank + 1, text.size - (size_t)(blank + 1 - text.data));
}

/* --- the header --- */

static bool fits(const struct trial *t, const struct csv_record *r)
{
    return r->count + 1 >= t->width && r->count <= t->width + 1 && (r->count > 1 || t->width == 1);
}

/* Whether the best candidate so far fills enough cells to be a header and not a title line. */
static bool has_plausible_header(const struct trial *t)
{
    return t->header != CSV_NO_FIELD && 2 * t->header_shape.filled >= t->filled;
}

/* Whether 'r' is a better header than the best candidate so far. 'data_seen' means that a row with
 * values lies between them. */
static bool is_better_header(const struct trial *t, const struct csv_record *r,
                             const struct shape *s, bool data_seen)
{
    const struct shape *best = &t->header_shape;
    bool plausible = has_plausible_header(t);
    if (s->values != 0) { /* column names may be numbers, but only in the first plausible header */
        bool first = t->header == CSV_NO_FIELD && s->dates == 0;
        if (!fits(t, r) || plausible || (s->hints == 0 && !first)) {
            return false;
        }
    } else if (s->filled == 0 || !(fits(t, r) || (s->hints > 0 && r->count > 1))) {
        return false;
    }
    if (plausible && 2 * s->filled < t->filled && fits(t, r)) {
        return false; /* a sparse row like "Date,," only continues a multi-row header */
    }
    if (t->header == CSV_NO_FIELD || s->hints != best->hints) {
        return s->hints >= best->hints;
    }
    if (plausible && data_seen && best->values == 0 &&
        (best->hints > 0 || t->sample.records[t->header].count >= r->count)) {
        return false;
    }
    return s->words > best->words || (s->words == best->words && best->comment && !s->comment);
}

static void find_header(struct trial *t, const struct csv_options *o)
{
    size_t run = 0;
    bool data_seen = false;
    bool annotated = false;
    for (size_t i = 0; i < t->sample.count; i++) {
        const struct csv_record *r = &t->sample.records[i];
        struct shape s = shape_of(o, r, true);
        annotated = annotated || csv_dialect_annotation_of(r) != CSV_ANNOTATION_COUNT;
        if (annotated && s.comment) {
            continue;
        }
        if (annotated || is_better_header(t, r, &s, data_seen)) {
            t->header = i;
            t->header_shape = s;
            if (annotated) {
                return;
            }
            data_seen = false;
            run = 0;
            continue;
        }
        bool data = s.values != 0 && r->count == t->width;
        data_seen = data_seen || data;
        run = data ? run + 1 : 0;
        bool settled = has_plausible_header(t) ? t->header_shape.hints > 0 || s.dates > 0
                                               : s.dates > 0 && t->header == CSV_NO_FIELD;
        if ((s.date_first && data) || (run >= DATA_RUN && settled)) {
            return;
        }
    }
}

/* A row is data if it has values where the next row has them, or if both start with a value. */
static bool header_is_data(const struct trial *t, const struct csv_options *o)
{
    const struct shape *s = &t->header_shape;
    if (s->values == 0 || s->hints > 0 || t->header + 1 == t->sample.count) {
        return false;
    }
    uint64_t next = shape_of(o, &t->sample.records[t->header + 1], false).values;
    return next == s->values || (next & s->values & 1) != 0;
}

/* --- one separator --- */

static void read_trial(struct trial *t, struct bytes text, uint64_t header_line)
{
    struct csv_reader *reader = csv_reader_open(t->syntax);
    csv_reader_feed(reader, text);
    csv_reader_end(reader);
    for (size_t i = 0; i < RECORDS_MAX; i++) {
        struct csv_record record;
        struct err why = {0};
        enum csv_result result = csv_reader_next(reader, &record, &why);
        if (result == CSV_RECORD) {
            csv_sample_add(&t->sample, &record);
        } else if (result != CSV_BAD) {
            break;
        } else if (t->fault.code == ERR_OK && (header_line == 0 || record.line == header_line)) {
            (void)err_set(&t->fault, ERR_INVALID, "line %" PRIu64 ", the header: %s", record.line,
                          why.text);
        }
    }
    csv_reader_close(reader);
}

static void measure(struct trial *t, const struct csv_options *o)
{
    const struct csv_record *records = t->sample.records;
    size_t most = 0;
    size_t last = t->sample.count; /* index after the last non-blank record */
    while (last > 1 && shape_of(o, &records[last - 1], false).filled == 0) {
        last--;
    }
    t->width = 1;
    for (size_t i = 0; i < t->sample.count; i++) {
        size_t same = 0;
        for (size_t j = i; records[i].count > 1 && j < t->sample.count; j++) {
            same += records[j].count == records[i].count;
        }
        /* Favor the width of the last record, because a preamble may have more lines than the
         * data. */
        same *= records[i].count == records[last - 1].count && same > 1 ? 8 : 1;
        if (same > most) {
            most = same;
            t->width = records[i].count;
        }
    }
    for (size_t i = 0; i < t->sample.count; i++) {
        if (records[i].count == t->width) {
            struct shape s = shape_of(o, &records[i], false);
            t->filled = s.filled > t->filled ? s.filled : t->filled;
            t->score += 1 + (size_t)__builtin_popcountll(s.values) + 2 * s.dates;
        }
    }
}

static void run_trial(struct trial *t, struct bytes text, const struct csv_options *o)
{
    t->header = CSV_NO_FIELD;
    read_trial(t, text, o->header_line);
    measure(t, o);
    if (o->no_header || t->sample.count == 0) {
        return;
    }
    if (o->header_line == 0) {
        find_header(t, o);
    } else if (t->sample.records[0].line == o->header_line) {
        t->header = 0;
        t->header_shape = shape_of(o, &t->sample.records[0], true);
    }
}

/* Ranks a separator from 0 (it splits nothing) to 3 (it splits the header and the data
 * consistently). */
static unsigned rank_of(const struct trial *t)
{
    if (t->width == 1 || t->header == CSV_NO_FIELD) {
        return t->width == 1 ? 0 : 1;
    }
    const struct csv_record *header = &t->sample.records[t->header];
    return header->count > 1 && t->header_shape.values == 0 && fits(t, header) ? 3 : 2;
}

static bool is_better_trial(const struct trial *t, const struct trial *best)
{
    if (t->width == 1) {
        return false;
    }
    /* Blanks occur in any text, so they need stronger evidence to be the separator. */
    if (t->syntax.separator == ' ') {
        return best->width == 1 && t->width > 2 && rank_of(t) == 3 &&
               t->sample.records[t->header].count == t->width &&
               (t->header_shape.hints > best->header_shape.hints ||
                (best->score == best->sample.count && t->score > 2 * t->sample.count));
    }
    if (t->header_shape.hints != best->header_shape.hints) {
        return t->header_shape.hints > best->header_shape.hints;
    }
    return rank_of(t) != rank_of(best) ? rank_of(t) > rank_of(best) : t->score > best->score;
}

/* --- the whole dialect --- */

/* Whether lines end with a bare CR, judged by the first line end outside quotes. */
static bool has_cr_line_ends(struct bytes text)
{
    bool quoted = false;
    for (size_t i = 0; i < text.size; i++) {
        quoted = quoted != (text.data[i] == '"');
        if (!quoted && (text.data[i] == '\n' || text.data[i] == '\r')) {
            return text.data[i] == '\r' && (i + 1 == text.size || text.data[i + 1] != '\n');
        }
    }
    return false;
}

/* Excel reads a first line "sep=;". Returns that separator, or zero. */
static char announced_separator(struct bytes text)
{
    (void)utf8_take_mark(&text);
    size_t at = text.size > 0 && text.data[0] == '"' ? 1 : 0;
    if (text.size < at + 6 || !ascii_is_word(bytes_of(text.data + at, 4), "sep=")) {
        return 0;
    }
    uint8_t c = text.data[at + 4];
    uint8_t next = text.data[at + 5];
    bool usable = c == '\t' || (c >= ' ' && c < 0x7f && c != '"');
    return (char)(usable && (next == '\n' || next == '\r' || next == '"' || next == c) ? c : 0);
}

static struct trial best_trial(struct bytes text, const struct csv_options *o)
{
    char announced = announced_separator(text);
    char only[2] = {(char)(o->separator != 0 ? o->separator : announced), '\0'};
    struct csv_syntax syntax = {
        .trims = !o->keep_blanks,
        .cr_ends_lines = o->line_ends == CSV_LINE_ENDS_AUTO ? has_cr_line_ends(text)
                                                            : o->line_ends == CSV_LINE_ENDS_CR,
        .line_first = o->no_header ? o->data_line : o->header_line,
    };
    if (syntax.line_first == 0 && announced != 0) {
        syntax.line_first = 2;
    }
    struct trial best = {0};
    for (const char *p = only[0] != 0 ? only : ",;\t| "; *p != '\0'; p++) {
        struct trial t = {.syntax = syntax};
        t.syntax.separator = *p;
        t.syntax.aligned = *p == ' ' && only[0] == 0;
        run_trial(&t, text, o);
        if (best.syntax.separator == 0 || is_better_trial(&t, &best)) {
            struct trial loser = best;
            best = t;
            t = loser;
        }
        csv_sample_deinit(&t.sample);
    }
    return best;
}

static void note_lines(struct buf *notes, uint64_t first, uint64_t last, const char *why)
{
    if (first == last) {
        buf_printf(notes, "skipped line %" PRIu64 ": %s\n", first, why);
    } else {
        buf_printf(notes, "skipped lines %" PRIu64 " to %" PRIu64 ": %s\n", first, last, why);
    }
}

static enum err_code take_annotations(const struct trial *t, struct csv_dialect *d, struct err *e)
{
    for (size_t i = 0; i < t->header; i++) {
        const struct csv_record *r = &t->sample.records[i];
        enum csv_annotation kind = csv_dialect_annotation_of(r);
        struct bytes word = r->fields[0].text;
        word.size = word.size > strlen("#constant") ? strlen("#constant") : word.size;
        if (kind != CSV_ANNOTATION_COUNT) {
            csv_sample_free(&d->annotations[kind]);
            d->annotations[kind] = csv_sample_copy(r);
            d->annotated = true;
        } else if (csv_name_is_in("#constant,#timezone", word)) {
            return err_set(e, ERR_INVALID,
                           "line %" PRIu64 ": the annotation %s is not supported: use --tag-value "
                           "or --time-zone instead, together with --no-annotations",
                           r->line, csv_name_shown(word).text);
        }
    }
    return ERR_OK;
}

/* Counts the rows of units: rows without a number or date between the header and the first data
 * row. */
static size_t count_unit_rows(const struct trial *t, const struct csv_options *o)
{
    for (size_t n = 0; n <= UNIT_ROWS_MAX && t->header + 1 + n < t->sample.count; n++) {
        const struct csv_record *r = &t->sample.records[t->header + 1 + n];
        struct shape s = shape_of(o, r, false);
        if (s.values != 0 || s.filled == 0 || !fits(t, r)) {
            return s.values != 0 ? n : 0;
        }
    }
    return 0;
}

/* Returns 1 if the data rows end with a separator that the header lacks, as some programs write
 * them. Otherwise returns 0. */
static size_t count_surplus(const struct trial *t, size_t field_count)
{
    for (size_t i = 0; i < t->sample.count; i++) {
        const struct csv_record *r = &t->sample.records[i];
        if (r->count == t->width && r->fields[r->count - 1].text.size > 0) {
            return 0;
        }
    }
    return t->width == field_count + 1 ? 1 : 0;
}

static void place_data(const struct trial *t, const struct csv_options *o, struct csv_dialect *d,
                       struct buf *notes)
{
    const struct csv_record *header = &t->sample.records[t->header];
    d->header = csv_sample_copy(header);
    if (t->width + 1 == header->count && header->fields[t->width].text.size == 0) {
        d->header.count--; /* only the header ends with a separator */
    }
    d->field_count = d->header.count;
    d->surplus = count_surplus(t, d->field_count);
    if (header->line > 1 && o->header_line == 0 && !d->annotated) {
        note_lines(notes, 1, header->line - 1, "before the header (--header-line overrides this)");
    }
    d->syntax.line_first = header->line + 1;
    for (size_t i = 0; i < header->count; i++) { /* a quoted name may span lines */
        struct bytes name = header->fields[i].text;
        for (size_t at = 0; at < name.size; at++) {
            bool cr = name.data[at] == '\r' && d->syntax.cr_ends_lines;
            d->syntax.line_first +=
                name.data[at] == '\n' || (cr && (at + 1 == name.size || name.data[at + 1] != '\n'));
        }
    }
    size_t units = o->keep_rows || o->data_line != 0 ? 0 : count_unit_rows(t, o);
    if (units > 0) {
        note_lines(notes, header[1].line, header[units].line,
                   "units or other text below the header (--data-line overrides this)");
        d->syntax.line_first = header[units + 1].line;
    }
    if (o->data_line > d->syntax.line_first) {
        d->syntax.line_first = o->data_line;
    }
}

static enum err_code no_header(const struct trial *t, const struct csv_options *o, struct err *e)
{
    if (t->fault.code != ERR_OK) {
        return err_set(e, ERR_INVALID, "%s", t->fault.text);
    }
    if (o->header_line != 0) {
        return err_set(e, ERR_INVALID,
                       "--header-line: line %" PRIu64 " is empty or past the sample",
                       o->header_line);
    }
    if (t->filled == 0) {
        return err_set(e, ERR_INVALID, "the file is empty: not even a header line");
    }
    return err_set(e, ERR_INVALID,
                   "line %" PRIu64 ": found no header before the data: name its line with "
                   "--header-line, or name the fields with --no-header --names a,b,c",
                   t->sample.records[0].line);
}

enum err_code csv_dialect_detect(struct bytes text, const struct csv_options *options,
                                 struct csv_dialect *out, struct buf *notes, struct err *e)
{
    struct trial t = best_trial(text, options);
    *out = (struct csv_dialect){.syntax = t.syntax};
    enum err_code code = ERR_OK;
    if (options->no_header) {
        struct bytes name;
        for (const char *list = options->names; csv_name_next(&list, &name);) {
            out->field_count++;
        }
        out->surplus = count_surplus(&t, out->field_count);
    } else if (t.header == CSV_NO_FIELD ||
               (options->header_line == 0 && header_is_data(&t, options))) {
        code = no_header(&t, options, e);
    } else {
        code = options->no_annotations ? ERR_OK : take_annotations(&t, out, e);
        place_data(&t, options, out, notes);
    }
    csv_sample_deinit(&t.sample);
    return code;
}

void csv_dialect_deinit(struct csv_dialect *d)
{
    csv_sample_free(&d->header);
    for (size_t i = 0; i < CSV_ANNOTATION_COUNT; i++) {
        csv_sample_free(&d->annotations[i]);
    }
    *d = (struct csv_dialect){0};
}
