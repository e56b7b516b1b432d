/* SPDX-License-Identifier: Apache-2.0 */
/* Infers each CSV column's type and decimal mark from the sample, and normalizes the values of
 * later rows. */
#include "csv/csv_column.h"

#include <inttypes.h>

#include "base/mem.h"
#include "base/text/ascii.h"
#include "proto/tidemark/v1/data.pb-c.h"

/* The number of cells of one kind, and the first such cell. */
struct cells {
    size_t count;
    uint64_t line;
    struct bytes text;
};

/* What the sample holds in one column. */
struct survey {
    /* Cells by number form; CSV_NUMBER_NONE counts text and booleans. */
    struct cells forms[CSV_NUMBER_FORM_COUNT];
    size_t numbers, markers, truths;
};

struct detection {
    const struct csv_sample *sample;
    const struct csv_options *options;
    char separator;
    bool has_point, has_comma; /* some column of the file shows that decimal mark */
    struct buf *notes;
};

static bool is_numeric(enum value_type type)
{
    return value_is_real(type) || value_is_integer(type);
}

/* Whether the text marks a missing value. NaN does so only if the column cannot store NaN. */
static bool is_marker(const struct csv_options *o, struct bytes text, bool holds_nan)
{
    if (o->missing != NULL && (o->missing[0] == '\0' || csv_name_is_in(o->missing, text))) {
        return o->missing[0] != '\0';
    }
    bool digit = ascii_is_digit(text.data[0]);
    return !digit && csv_number_is_marker(text) && !(holds_nan && ascii_is_word(text, "nan"));
}

/* Whether the text is a boolean. "yes" and "no" are excluded, because NO may be a country code. */
static bool is_truth(struct bytes text)
{
    return ascii_is_word(text, "true") || ascii_is_word(text, "false");
}

/* --- detection --- */

static void survey_column(const struct detection *d, size_t field, struct csv_column *c,
                          struct survey *s)
{
    bool wanted = is_numeric(c->type) || (c->type == 0 && d->options->target_count == 0);
    for (size_t i = 0; i < d->sample->count; i++) {
        struct bytes text = d->sample->records[i].fields[field].text;
        c->has_empty = c->has_empty || text.size == 0;
        if (text.size == 0 || !wanted) {
            continue;
        }
        if (is_marker(d->options, text, true)) {
            s->markers++;
            continue;
        }
        enum csv_number_form form = csv_number_form(text);
        if (s->forms[form].count++ == 0) {
            s->forms[form].line = d->sample->records[i].line;
            s->forms[form].text = text;
        }
        s->numbers += form != CSV_NUMBER_NONE;
        s->truths += form == CSV_NUMBER_NONE && is_truth(text);
    }
}

static bool holds_numbers(const struct csv_column *c, const struct survey *s)
{
    return is_numeric(c->type) || s->numbers > s->forms[CSV_NUMBER_NONE].count;
}

static enum err_code refuse_open(const struct csv_column *c, const struct cells *cells,
                                 struct err *e)
{
    return err_set(e, ERR_INVALID,
                   "line %" PRIu64 ": '%s' in column '%s' may have a decimal mark or a thousands "
                   "separator: choose with --decimal point or --decimal comma, or keep it as text "
                   "with --types",
                   cells->line, csv_name_shown(cells->text).text, c->name);
}

/* Infers a column's decimal mark from the other columns and the separator, when its own numbers are
 * ambiguous. */
static enum err_code borrow_decimal(const struct detection *d, const struct survey *s,
                                    struct csv_column *c, struct err *e)
{
    const struct cells *points = &s->forms[CSV_NUMBER_OPEN_POINT];
    const struct cells *commas = &s->forms[CSV_NUMBER_OPEN_COMMA];
    if (d->has_point && !d->has_comma) {
        c->decimal = CSV_DECIMAL_POINT;
    } else if (d->has_comma && !d->has_point && d->separator != ',') {
        c->decimal = CSV_DECIMAL_COMMA;
    } else if (d->has_comma || (d->separator != ',' && d->options->separator == 0)) {
        c->decimal = d->has_point && d->separator == ',' ? CSV_DECIMAL_PLAIN : CSV_DECIMAL_EITHER;
    }
    if (c->decimal == CSV_DECIMAL_EITHER && points->count > 0) {
        return refuse_open(c, points, e);
    }
    bool open = c->decimal == CSV_DECIMAL_EITHER || c->decimal == CSV_DECIMAL_PLAIN;
    return open && commas->count > 0 ? refuse_open(c, commas, e) : ERR_OK;
}

static enum err_code choose_decimal(const struct detection *d, const struct survey *s,
                                    struct csv_column *c, struct err *e)
{
    const struct cells *points = &s->forms[CSV_NUMBER_POINT];
    const struct cells *commas = &s->forms[CSV_NUMBER_COMMA];
    if (d->options->decimal != 0) {
        c->decimal = d->options->decimal == ',' ? CSV_DECIMAL_COMMA : CSV_DECIMAL_POINT;
        return ERR_OK;
    }
    if (points->count == 0 && commas->count == 0) {
        return borrow_decimal(d, s, c, e);
    }
    c->decimal = commas->count > points->count ? CSV_DECIMAL_COMMA : CSV_DECIMAL_POINT;
    size_t fewer = commas->count > points->count ? points->count : commas->count;
    if (fewer <= d->options->rejects_max) {
        return ERR_OK;
    }
    return err_set(e, ERR_INVALID,
                   "line %" PRIu64 ": '%s' in column '%s' needs a decimal point, but '%s' on line "
                   "%" PRIu64 " needs a decimal comma: choose with --decimal point or --decimal "
                   "comma, or keep the column as text with --types",
                   points->line, csv_name_shown(points->text).text, c->name,
                   csv_name_shown(commas->text).text, commas->line);
}

static enum value_type type_of_numbers(const struct detection *d, size_t field,
                                       const struct csv_column *c)
{
    struct cells lossy = {0};
    bool whole = true;
    bool zeros = false;
    for (size_t i = 0; i < d->sample->count && !zeros; i++) {
        const struct csv_record *row = &d->sample->records[i];
        struct bytes text = row->fields[field].text;
        char dst[CSV_NUMBER_SIZE];
        struct bytes plain;
        int64_t number = 0;
        if (text.size == 0 || is_marker(d->options, text, false) ||
            !csv_number_plain(text, c->decimal, dst, &plain)) {
            continue;
        }
        whole = whole && value_text_int64(plain, &number);
        zeros = csv_number_has_leading_zero(plain);
        if (zeros || (lossy.count == 0 && csv_number_is_rounded(plain))) {
            lossy = (struct cells){1, row->line, text};
        }
    }
    if (lossy.count == 0 || (whole && !zeros)) {
        return lossy.count == 0 ? VALUE_DOUBLE : VALUE_INT64;
    }
    buf_printf(d->notes,
               "column '%s' is text, because a number would lose digits of '%s' on line %" PRIu64
               " (--types overrides this)\n",
               c->name, csv_name_shown(lossy.text).text, lossy.line);
    return VALUE_STRING;
}

static enum err_code guess_type(const struct detection *d, size_t field, const struct survey *s,
                                struct csv_column *c, struct err *e)
{
    const struct cells *texts = &s->forms[CSV_NUMBER_NONE];
    c->guessed = true;
    c->type = VALUE_STRING;
    if (holds_numbers(c, s)) {
        c->type = type_of_numbers(d, field, c);
    } else if (s->numbers > 0) {
        buf_printf(d->notes,
                   "column '%s' is text, although %zu of its first %zu values are numbers (--types "
                   "and --missing override this)\n",
                   c->name, s->numbers, s->numbers + texts->count);
    } else if (texts->count > 0 && s->truths == texts->count) {
        c->type = VALUE_BOOL;
    } else if (texts->count == 0 && d->sample->count > 0) {
        buf_printf(d->notes,
                   "column '%s' is text, because the sample holds no value for it (--types "
                   "overrides this)\n",
                   c->name);
    }
    if (!is_numeric(c->type) || texts->count <= d->options->rejects_max) {
        return ERR_OK;
    }
    struct csv_shown shown = csv_name_shown(texts->text);
    return err_set(e, ERR_INVALID,
                   "line %" PRIu64 ": column '%s' holds mostly numbers, but '%s' is none: if it "
                   "marks a missing value, use --missing '%s'; to store the column as text, use "
                   "--types '%s:string'; to leave such rows out, use --max-rejects",
                   texts->line, c->name, shown.text, shown.text, c->name);
}

enum err_code csv_column_detect(struct csv_column *columns, size_t count,
                                struct csv_column_input input, struct buf *notes, struct err *e)
{
    struct detection d = {input.sample, input.options, input.separator, .notes = notes};
    struct survey *surveys = mem_array(count + 1, sizeof *surveys);
    for (size_t i = 0; i < count; i++) {
        struct survey *s = &surveys[i];
        if (csv_column_is_stored(&columns[i])) {
            survey_column(&d, i, &columns[i], s);
        }
        if (holds_numbers(&columns[i], s)) {
            size_t points = s->forms[CSV_NUMBER_POINT].count;
            size_t commas = s->forms[CSV_NUMBER_COMMA].count;
            d.has_point = d.has_point || (points > 0 && points >= commas);
            d.has_comma = d.has_comma || commas > points;
        }
    }
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < count && code == ERR_OK; i++) {
        struct csv_column *c = &columns[i];
        if (csv_column_is_stored(c) && holds_numbers(c, &surveys[i])) {
            code = choose_decimal(&d, &surveys[i], c, e);
        }
        if (code == ERR_OK && csv_column_is_stored(c) && c->type == 0 &&
            d.options->target_count == 0) {
            code = guess_type(&d, i, &surveys[i], c, e);
        }
    }
    mem_free(surveys);
    return code;
}

/* --- values --- */

/* Turns "12.0" into "12". pandas writes integers that way in a column with missing values. */
static struct bytes without_zero_fraction(struct bytes plain)
{
    size_t size = plain.size;
    while (size > 0 && plain.data[size - 1] == '0') {
        size--;
    }
    return size > 1 && size < plain.size && plain.data[size - 1] == '.'
               ? bytes_of(plain.data, size - 1)
               : plain;
}

static enum err_code would_change(const struct csv_column *c, struct bytes text, struct err *e)
{
    return err_set(e, ERR_INVALID,
                   "column '%s': '%s' would be changed by the type %s, which was guessed: drop the "
                   "table, and name a type with --types",
                   c->name, csv_name_shown(text).text, value_type_name(c->type));
}

static enum err_code not_a_number(const struct csv_column *c, struct bytes text, struct err *e)
{
    if (csv_number_form(text) != CSV_NUMBER_NONE) {
        return err_set(e, ERR_INVALID,
                       "column '%s': the decimal mark of '%s' is unclear, or differs from that of "
                       "the other rows: name it with --decimal",
                       c->name, csv_name_shown(text).text);
    }
    if (!c->guessed) {
        return ERR_OK;
    }
    return err_set(e, ERR_INVALID,
                   "column '%s': '%s' is not a valid %s: use --missing if it marks a missing "
                   "value, or drop the table and name a type with --types",
                   c->name, csv_name_shown(text).text, value_type_name(c->type));
}

enum err_code csv_column_clean(struct csv_column *c, const struct csv_options *options,
                               uint64_t line, struct csv_field *field, char dst[CSV_NUMBER_SIZE],
                               struct err *e)
{
    struct bytes text = field->text;
    bool numeric = is_numeric(c->type);
    bool integer = value_is_integer(c->type);
    if (is_marker(options, text, numeric && !integer)) {
        if (c->markers.count++ == 0) {
            c->markers.line = line;
            c->marker = csv_name_shown(text);
        }
        *field = (struct csv_field){0};
        return ERR_OK;
    }
    if (!numeric) {
        bool truth = false;
        bool changed = c->guessed && !is_truth(text) && ascii_read_bool(text, &truth);
        return changed ? would_change(c, text, e) : ERR_OK;
    }
    struct bytes plain;
    if (!csv_number_plain(text, c->decimal, dst, &plain)) {
        return not_a_number(c, text, e);
    }
    if (c->guessed &&
        (csv_number_has_leading_zero(plain) || (!integer && csv_number_is_rounded(plain)))) {
        return would_change(c, text, e);
    }
    field->text = integer ? without_zero_fraction(plain) : plain;
    return ERR_OK;
}
