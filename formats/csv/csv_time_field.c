/* SPDX-License-Identifier: Apache-2.0 */
/* Heuristics that pick the time fields of a CSV file by their names and sample values. */
#include "csv/csv_time_field.h"

#include <inttypes.h>

#include "base/text/ascii.h"
#include "csv/csv_time_format.h"

enum { PROBE_ROWS = 64 };

#define CLOCK_NAMES "time,time of day,clock,uhrzeit,zeit,heure,hora,tijd"

/* The field names accepted for each part of a time, from the year to the second. */
static const char *const part_names[CSV_TIME_PARTS_MAX] = {
    "year,yyyy,yy,yr,#yy,jahr", "month,mm,mo,mon,monat", "day,dd,dy,tag",
    "hour,hh,hr,hrs,stunde",    "minute,min,mm,mi,mn",   "second,sec,ss",
};

static struct csv_time single(const struct csv_time_search *s, size_t field)
{
    return (struct csv_time){
        .fields = {field},
        .count = 1,
        .date_count = 1,
        .format = s->options->time_format,
        .by_order = s->options->time_by_order,
    };
}

/* Classifies a candidate time by what at least half of the first rows look like. Empty cells count
 * as mismatches. */
static enum csv_time_look look_of(const struct csv_time_search *s, const struct csv_time *t)
{
    size_t counts[CSV_LOOKS_COUNT] = {0};
    size_t rows = s->sample->count < PROBE_ROWS ? s->sample->count : PROBE_ROWS;
    for (size_t i = 0; i < rows; i++) {
        char joined[CSV_TIME_TEXT_SIZE];
        counts[csv_time_format_look(&t->format,
                                    csv_time_text(t, &s->sample->records[i], joined))]++;
    }
    for (enum csv_time_look look = CSV_LOOKS_COUNT - 1; look > CSV_LOOKS_NUMBER; look--) {
        if (2 * counts[look] >= rows && counts[look] > 0) {
            return look;
        }
    }
    size_t readable = counts[CSV_LOOKS_NUMBER] + counts[CSV_LOOKS_EPOCH] + counts[CSV_LOOKS_DATE];
    return 2 * readable >= rows && readable > 0 ? CSV_LOOKS_NUMBER : CSV_LOOKS_OTHER;
}

static enum csv_time_look look_of_field(const struct csv_time_search *s, size_t field)
{
    struct csv_time t = single(s, field);
    return look_of(s, &t);
}

static bool is_time(enum csv_time_look look)
{
    return look == CSV_LOOKS_DATE || look == CSV_LOOKS_EPOCH;
}

static bool is_free(const struct csv_time_search *s, size_t field)
{
    return s->columns[field].role == CSV_ROLE_VALUE && s->columns[field].type == 0;
}

/* The name without a unit after it: "Time" of "Time (UTC)". */
static struct bytes stem_of(const char *name)
{
    size_t size = strcspn(name, "([");
    while (size > 0 && name[size - 1] == ' ') {
        size--;
    }
    return bytes_of(name, size);
}

static size_t find_free(const struct csv_time_search *s, const char *list, size_t from)
{
    for (size_t i = from; i < s->count; i++) {
        if (is_free(s, i) && csv_name_is_in(list, stem_of(s->names[i]))) {
            return i;
        }
    }
    return CSV_NO_FIELD;
}

/* --- several fields --- */

static size_t longest_of(const struct csv_time_search *s, size_t field)
{
    size_t longest = 0;
    for (size_t i = 0; i < s->sample->count && i < PROBE_ROWS; i++) {
        size_t size = s->sample->records[i].fields[field].text.size;
        longest = size > longest ? size : longest;
    }
    return longest;
}

/* Adds a field to the time's parts if the result still parses as a date. */
static bool try_part(const struct csv_time_search *s, size_t field, struct csv_time *t)
{
    if (field == CSV_NO_FIELD || field >= s->count || field == t->fields[0]) {
        return false;
    }
    struct csv_time longer = *t;
    longer.fields[longer.count++] = field;
    if (look_of(s, &longer) != CSV_LOOKS_DATE) {
        return false;
    }
    *t = longer;
    return true;
}

/* Adds the fields that hold the time of day. A minute field must directly follow the hour, because
 * elsewhere "min" means minimum. */
static void add_time_of_day(const struct csv_time_search *s, struct csv_time *t)
{
    size_t clock = find_free(s, CLOCK_NAMES, 0);
    /* Small numbers under the name "time" may be durations. */
    if (clock != CSV_NO_FIELD && longest_of(s, clock) > 2 && try_part(s, clock, t)) {
        return;
    }
    size_t field = find_free(s, part_names[3], 0);
    for (size_t part = 4; try_part(s, field, t) && part < CSV_TIME_PARTS_MAX; part++) {
        bool maximum_follows = find_free(s, "max", field + 2) == field + 2;
        field++;
        field = find_free(s, part_names[part], field) == field && !maximum_follows ? field
                                                                                   : CSV_NO_FIELD;
    }
}

static bool find_parts(const struct csv_time_search *s, struct csv_time *t)
{
    *t = single(s, find_free(s, part_names[0], 0));
    size_t month = find_free(s, part_names[1], 0);
    size_t day = find_free(s, part_names[2], 0);
    if (t->fields[0] == CSV_NO_FIELD || month == CSV_NO_FIELD || t->format.kind != TIME_AUTO) {
        return false;
    }
    t->format.kind = TIME_YMD;
    t->fields[t->count++] = month;
    if (day != CSV_NO_FIELD) {
        t->fields[t->count++] = day;
    }
    t->date_count = t->count;
    if (look_of(s, t) != CSV_LOOKS_DATE) {
        return false;
    }
    if (day != CSV_NO_FIELD) {
        add_time_of_day(s, t);
    }
    return true;
}

static enum err_code take_named(const struct csv_time_search *s, struct csv_time *t, struct err *e)
{
    const char *list = s->options->time_column;
    bool exact = s->options->exact_names;
    *t = single(s, csv_name_find(s->names, s->count, bytes_str(list), exact));
    if (t->fields[0] != CSV_NO_FIELD) {
        return ERR_OK;
    }
    struct bytes item = bytes_str(list);
    for (t->count = 0; csv_name_next(&list, &item) || t->count == 0; t->count++) {
        if (t->count == CSV_TIME_PARTS_MAX) {
            return err_set(e, ERR_INVALID, "--time-column: a time has at most %d parts",
                           CSV_TIME_PARTS_MAX);
        }
        t->fields[t->count] = csv_name_find(s->names, s->count, item, exact);
        if (t->fields[t->count] == CSV_NO_FIELD) {
            return csv_name_unknown(s->names, s->count, "--time-column", item, e);
        }
    }
    /* A first field of at most four characters is only the year, so the date spans several
     * fields. */
    if (longest_of(s, t->fields[0]) <= 4) {
        t->date_count = t->count < 3 ? t->count : 3;
    }
    return ERR_OK;
}

/* --- one field --- */

enum want { WANT_TIMES, WANT_NUMBERS, WANT_ANYTHING };

static bool is_wanted(const struct csv_time_search *s, size_t field, enum want want)
{
    if (field == CSV_NO_FIELD || s->columns[field].role != CSV_ROLE_VALUE) {
        return false;
    }
    enum csv_time_look look = look_of_field(s, field);
    return want == WANT_ANYTHING || is_time(look) ||
           (want == WANT_NUMBERS && look == CSV_LOOKS_NUMBER);
}

static size_t find_by_name(const struct csv_time_search *s, enum want want)
{
    const struct csv_options *o = s->options;
    if (o->target_count > 0) {
        struct bytes own = bytes_str(o->targets[0].name);
        size_t field = csv_name_find(s->names, s->count, own, o->exact_names);
        if (is_wanted(s, field, want == WANT_TIMES ? WANT_NUMBERS : want)) {
            return field;
        }
    }
    struct bytes usual;
    for (const char *list = CSV_TIME_NAMES; csv_name_next(&list, &usual);) {
        for (size_t i = 0; i < s->count; i++) {
            if (ascii_equal(bytes_str(s->names[i]), usual) && is_wanted(s, i, want)) {
                return i;
            }
        }
    }
    return CSV_NO_FIELD;
}

/* Whether a field's name suggests a time. That distinguishes epoch times from identifiers of the
 * same magnitude. */
static bool mentions_time(const char *name)
{
    struct bytes word;
    for (const char *list = "time,epoch,unix,stamp,date,sec"; csv_name_next(&list, &word);) {
        for (size_t at = 0; at + word.size <= strlen(name); at++) {
            if (ascii_equal(bytes_of(name + at, word.size), word)) {
                return true;
            }
        }
    }
    return csv_name_is_in("t,at,ms,when", bytes_str(name));
}

static enum err_code find_by_values(const struct csv_time_search *s, size_t *out, struct err *e)
{
    size_t found[2][2] = {{0}}; /* the first two fields with epoch times [0] and with dates [1] */
    size_t counts[2] = {0};
    for (size_t i = 0; i < s->count; i++) {
        bool typed_as_time = s->columns[i].role == CSV_ROLE_VALUE && s->options->target_count == 0;
        enum csv_time_look look =
            is_free(s, i) || typed_as_time ? look_of_field(s, i) : CSV_LOOKS_OTHER;
        size_t kind = look == CSV_LOOKS_DATE ? 1 : 0;
        if (is_time(look) && counts[kind] < 2) {
            found[kind][counts[kind]++] = i;
        }
    }
    size_t kind = counts[1] > 0 ? 1 : 0;
    bool epoch_first = counts[0] > 0 && found[0][0] == 0;
    size_t rival = counts[kind] > 1 ? found[kind][1] : CSV_NO_FIELD;
    *out = counts[kind] > 0 ? found[kind][0] : CSV_NO_FIELD;
    if (kind == 1 && epoch_first) {
        rival = *out;
        *out = 0;
    }
    if (rival == CSV_NO_FIELD) {
        return ERR_OK;
    }
    struct csv_shown names[] = {csv_name_shown(bytes_str(s->names[*out])),
                                csv_name_shown(bytes_str(s->names[rival]))};
    if (*out == 0 && (kind == 0 || !epoch_first || mentions_time(s->names[0]))) {
        buf_printf(s->notes, "field '%s' also holds times (--time-column chooses)\n",
                   names[1].text);
        return ERR_OK;
    }
    return err_set(e, ERR_INVALID,
                   "line %" PRIu64 ": the fields '%s' and '%s' both hold times: choose one with "
                   "--time-column",
                   s->sample->records[0].line, names[0].text, names[1].text);
}

/* If the user says that the times are epoch numbers, any numbers in the first field will do. */
static size_t find_by_format(const struct csv_time_search *s)
{
    enum time_kind kind = s->options->time_format.kind;
    bool epoch = kind >= TIME_EPOCH_S && kind <= TIME_EPOCH_NS;
    return epoch && is_wanted(s, 0, WANT_NUMBERS) ? 0 : CSV_NO_FIELD;
}

static void note_unused_clock(const struct csv_time_search *s, const struct csv_time *t)
{
    for (size_t i = 0; i < s->count; i++) {
        struct csv_time joined = *t;
        if (is_free(s, i) && look_of_field(s, i) == CSV_LOOKS_CLOCK && try_part(s, i, &joined)) {
            buf_printf(s->notes,
                       "field '%s' holds times of day; to add them to the date, use --time-column "
                       "'%s,%s'\n",
                       s->names[i], s->names[t->fields[0]], s->names[i]);
            return;
        }
    }
}

static enum err_code no_time(const struct csv_time_search *s, struct err *e)
{
    if (s->sample->count == 0) {
        return err_set(e, ERR_INVALID,
                       "the file has no readable row that shows which field holds the time: name "
                       "it with --time-column");
    }
    const struct csv_record *row = &s->sample->records[0];
    return err_set(e, ERR_INVALID,
                   "line %" PRIu64 ": no field holds a time in a known format (the first is '%s'): "
                   "name the field with --time-column, or its parts with --time-column "
                   "year,month,day,hour, and give its format with --time-format",
                   row->line, csv_name_shown(row->fields[0].text).text);
}

enum err_code csv_time_field_find(const struct csv_time_search *s, struct csv_time *out,
                                  struct err *e)
{
    if (s->options->time_column != NULL) {
        return take_named(s, out, e);
    }
    size_t field = find_by_name(s, WANT_TIMES);
    if (field == CSV_NO_FIELD && !is_wanted(s, 0, WANT_TIMES) && find_parts(s, out)) {
        return ERR_OK;
    }
    if (field == CSV_NO_FIELD) {
        field = find_by_name(s, WANT_NUMBERS);
    }
    enum err_code code = field == CSV_NO_FIELD ? find_by_values(s, &field, e) : ERR_OK;
    if (code != ERR_OK) {
        return code;
    }
    if (field == CSV_NO_FIELD) {
        field = find_by_format(s);
    }
    if (field == CSV_NO_FIELD) { /* a pattern may describe a date and a time of day together */
        *out = single(s, find_free(s, "date,datum", 0));
        if (out->fields[0] != CSV_NO_FIELD && try_part(s, find_free(s, CLOCK_NAMES, 0), out)) {
            return ERR_OK;
        }
        field = find_by_name(s, WANT_ANYTHING);
    }
    if (field == CSV_NO_FIELD) {
        return no_time(s, e);
    }
    *out = single(s, field);
    if (look_of(s, out) == CSV_LOOKS_DATE) {
        add_time_of_day(s, out);
    }
    if (out->count == 1) {
        note_unused_clock(s, out);
    }
    return ERR_OK;
}
