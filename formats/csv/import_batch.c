/* SPDX-License-Identifier: Apache-2.0 */
/* Parses and validates the values of CSV rows against the table's types, and encodes them in a
 * write request. */
#include "csv/import_batch.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/hash.h"
#include "base/mem.h"
#include "base/text/ascii.h"
#include "base/text/calendar.h"
#include "base/text/digits.h"
#include "base/text/quote.h"
#include "base/text/utc_text.h"
#include "base/utf8.h"
#include "csv/value_text.h"
#include "proto/influx/line_protocol.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"
#include "proto/write_builder.h"

_Static_assert(IMPORT_BATCH_SIZE_MAX + CSV_RECORD_SIZE_MAX < LIMIT_MESSAGE_SIZE_MAX,
               "a batch that takes one more record, however long, fits in a message");

/* A parsed value of the current record. */
struct value {
    bool null;
    uint64_t bits;      /* the binary value of a number, bool or time */
    unsigned precision; /* for a time: fractional digits of a second */
    struct bytes text;  /* the field's text in the file */
};

struct import_batch {
    const struct import_plan *plan; /* borrowed */
    size_t rows_max;
    struct import_part part;
    struct write_builder rows; /* the time, then the columns of the plan */
    struct value *values;      /* scratch: columns, then tags */
    struct buf scratch;        /* buffer for one value */
    struct buf text_rows;      /* used instead of 'rows' if plan->as_text */
    uint64_t *lines;           /* input line number of each text row */
    uint64_t *row_hashes;
    uint64_t *series_hashes; /* one per row; only if the table has non-primary tags */
    struct buf body;         /* the storage of part.message */
};

struct import_batch *import_batch_open(const struct import_plan *plan, size_t rows_max)
{
    CHECK(rows_max > 0);
    CHECK(rows_max <= LIMIT_WRITE_ROWS_MAX);
    struct import_batch *b = mem_zalloc(sizeof *b);
    b->plan = plan;
    b->rows_max = rows_max;
    /* A response lists at most this many rejected rows. */
    if (plan->as_text && rows_max > LINE_REFUSALS_MAX) {
        b->rows_max = LINE_REFUSALS_MAX;
    }
    write_builder_init(&b->rows, 1 + plan->column_count);
    write_builder_set_table(&b->rows, bytes_str(plan->database), bytes_str(plan->table),
                            plan->table_id);
    for (size_t i = 0; i < plan->tag_count; i++) {
        write_builder_add_tag(&b->rows, bytes_str(plan->tags[i].name));
    }
    if (plan->time_name != NULL) {
        (void)write_builder_add_column(&b->rows, bytes_str(plan->time_name), VALUE_TIMESTAMP);
    }
    for (size_t i = 0; i < plan->column_count; i++) {
        const struct import_column *c = &plan->columns[i];
        /* A column of an unknown type gets only nulls: read_text() refuses all else. */
        (void)write_builder_add_column(&b->rows, bytes_str(c->name),
                                       value_type_is_valid(c->type) ? c->type : VALUE_INT64);
    }
    b->values = mem_array(plan->column_count + plan->tag_count + 1, sizeof *b->values);
    b->lines = plan->as_text ? mem_array(rows_max, sizeof *b->lines) : NULL;
    b->row_hashes = mem_array(rows_max, sizeof *b->row_hashes);
    b->series_hashes = plan->has_other_tags ? mem_array(rows_max, sizeof *b->series_hashes) : NULL;
    return b;
}

void import_batch_close(struct import_batch *b)
{
    if (b == NULL) {
        return;
    }
    write_builder_deinit(&b->rows);
    buf_deinit(&b->scratch);
    buf_deinit(&b->body);
    buf_deinit(&b->text_rows);
    mem_free(b->lines);
    mem_free(b->values);
    mem_free(b->row_hashes);
    mem_free(b->series_hashes);
    mem_free(b);
}

void import_batch_reset(struct import_batch *b)
{
    write_builder_reset(&b->rows);
    buf_reset(&b->text_rows);
    b->part.row_count = 0;
}

/* --- one record, value by value --- */

static enum err_code not_a(struct bytes text, const struct import_column *c, const char *kind,
                           struct err *e)
{
    return err_set(e, ERR_INVALID, "%s '%s': '%.*s' is not a valid %s", kind, c->name,
                   text.size > 40 ? 40 : (int)text.size, (const char *)text.data,
                   value_type_name(c->type));
}

static enum err_code check_text(struct bytes text, const struct import_column *c, const char *kind,
                                struct err *e)
{
    size_t size_max = c->size_max == 0 ? LIMIT_STRING_SIZE_MAX : c->size_max;
    if (text.size > size_max) {
        return err_set(e, ERR_RANGE, "%s '%s': %zu bytes of text, at most %zu are allowed", kind,
                       c->name, text.size, size_max);
    }
    if (!utf8_is_valid(text)) {
        return err_set(e, ERR_INVALID, "%s '%s': not valid UTF-8", kind, c->name);
    }
    if (utf8_exceeds(text, c->characters_max)) {
        return err_set(e, ERR_RANGE, "%s '%s': %zu characters, at most %u are allowed", kind,
                       c->name, utf8_count(text), c->characters_max);
    }
    return ERR_OK;
}

/* Validates the hex text of a bytes value. The value stays in hex until the row is encoded. */
static enum err_code check_bytes(struct bytes text, const struct import_column *c, const char *kind,
                                 struct err *e)
{
    struct buf decoded = {0};
    size_t size_max = c->size_max == 0 ? LIMIT_STRING_SIZE_MAX : c->size_max;
    enum err_code code = quote_read_hex(text, &decoded) ? ERR_OK : not_a(text, c, kind, e);
    if (code == ERR_OK && decoded.size > size_max) {
        code = err_set(e, ERR_RANGE, "%s '%s': %zu bytes, at most %zu are allowed", kind, c->name,
                       decoded.size, size_max);
    }
    buf_deinit(&decoded);
    return code;
}

/* Parses a number or bool into its binary form. Returns false if the text is invalid for the
 * type. */
static bool read_word(struct bytes text, enum value_type type, uint64_t *bits)
{
    int64_t whole = 0;
    double real = 0;
    float narrow = 0;
    bool truth = false;
    bool good = false;
    if (value_is_unsigned(type)) {
        good = value_text_uint64(text, bits);
    } else if (value_is_integer(type)) {
        good = value_text_int64(text, &whole);
        *bits = (uint64_t)whole;
    } else if (type == VALUE_FLOAT) {
        good = value_text_float(text, &narrow);
        uint32_t low = 0;
        memcpy(&low, &narrow, sizeof low);
        *bits = low;
    } else if (type == VALUE_BOOL) {
        good = ascii_read_bool(text, &truth);
        *bits = truth ? 1 : 0;
    } else {
        good = value_text_double(text, &real);
        memcpy(bits, &real, sizeof *bits);
    }
    return good && value_word_is_valid(type, *bits);
}

/* Reads a timestamp tag that is a plain integer in the table's unit, unless the user gave an epoch
 * unit. An export writes such tags that way, whatever the format of its other times. */
static bool is_tag_number(const struct import_plan *p, const struct import_column *c,
                          struct bytes text, int64_t *time)
{
    enum time_kind kind = p->time_format.kind;
    bool unit_is_said = kind >= TIME_EPOCH_S && kind <= TIME_EPOCH_NS;
    return c->tag && c->form == IMPORT_STORED && !unit_is_said && value_text_int64(text, time);
}

/* Tries to parse another column's time in the format that was detected for the time column. */
static bool is_like_time_column(const struct import_plan *p, const struct value *v, int64_t *time)
{
    return p->time_format_detected.kind >= TIME_YMD &&
           time_text_parse(&p->time_format_detected, v->text, v->precision, time, NULL) == ERR_OK;
}

static bool is_infinity(struct bytes text)
{
    return ascii_is_word(text, "infinity") || ascii_is_word(text, "-infinity");
}

/* Parses a time value. Columns of an ordinary table, and dates and timestamps without a zone in any
 * table, have their own precision. The node rounds to it. */
static enum err_code read_time(const struct import_plan *p, const struct import_column *c,
                               struct value *v, struct err *e)
{
    int64_t time = 0;
    v->precision = p->precision;
    if (v->precision == 0 || c->form != IMPORT_STORED) {
        v->precision = time_text_digits(&p->time_format, v->text) > 6 ? 9 : 6;
    }
    if (!is_tag_number(p, c, v->text, &time) && !(p->as_text && is_infinity(v->text)) &&
        time_text_parse(&p->time_format, v->text, v->precision, &time, e) != ERR_OK &&
        !is_like_time_column(p, v, &time)) {
        return e->code;
    }
    v->bits = (uint64_t)time;
    return ERR_OK;
}

static enum err_code read_text(const struct import_plan *p, struct bytes text,
                               const struct import_column *c, const char *kind, struct value *out,
                               struct err *e)
{
    out->text = text;
    switch (value_kind(c->type)) {
    case VALUE_KIND_SIGNED:
    case VALUE_KIND_UNSIGNED:
    case VALUE_KIND_REAL:
    case VALUE_KIND_BOOL:
        return read_word(text, c->type, &out->bits) ? ERR_OK : not_a(text, c, kind, e);
    case VALUE_KIND_TIME:
        return read_time(p, c, out, e) == ERR_OK ? ERR_OK : err_wrap(e, "%s '%s'", kind, c->name);
    case VALUE_KIND_BYTES:
        return check_bytes(text, c, kind, e);
    case VALUE_KIND_TEXT:
        return check_text(text, c, kind, e);
    case VALUE_KIND_NONE:
        break;
    }
    return err_set(e, ERR_UNSUPPORTED,
                   "%s '%s' has a type that this client does not know; upgrade the client", kind,
                   c->name);
}

/* Reads a column's value from a record. An empty field is null, and a quoted "" is an empty
 * string. */
static enum err_code read_value(const struct import_plan *p, const struct csv_record *record,
                                const struct import_column *c, const char *kind, struct value *out,
                                struct err *e)
{
    *out = (struct value){0};
    struct bytes text = {0};
    bool there = false;
    if (c->field != IMPORT_NO_FIELD) {
        const struct csv_field *field = &record->fields[c->field];
        text = field->text;
        there = text.size > 0 || (field->quoted && import_column_is_text(c));
    } else if (c->constant != NULL) {
        text = bytes_str(c->constant);
        there = true;
    }
    if (there) {
        return read_text(p, text, c, kind, out, e);
    }
    out->null = true;
    if (c->not_null) {
        return err_set(e, ERR_INVALID, "%s '%s' has no value", kind, c->name);
    }
    return ERR_OK;
}

/* Requires a floating-point tag to be finite. A series needs one unambiguous key, which NaN cannot
 * give. */
static enum err_code check_tag(const struct import_column *c, const struct value *v, struct err *e)
{
    double real = 0;
    if (c->type == VALUE_FLOAT) {
        uint32_t low = (uint32_t)v->bits;
        float narrow = 0;
        memcpy(&narrow, &low, sizeof narrow);
        real = (double)narrow;
    } else if (c->type == VALUE_DOUBLE) {
        memcpy(&real, &v->bits, sizeof real);
    }
    return real - real == 0 ? ERR_OK
                            : err_set(e, ERR_INVALID, "tag '%s' must be a finite number", c->name);
}

static enum err_code read_record(struct import_batch *b, const struct csv_record *record,
                                 struct err *e)
{
    const struct import_plan *p = b->plan;
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < p->column_count && code == ERR_OK; i++) {
        code = read_value(p, record, &p->columns[i], "column", &b->values[i], e);
    }
    for (size_t i = 0; i < p->tag_count && code == ERR_OK; i++) {
        struct value *v = &b->values[p->column_count + i];
        code = read_value(p, record, &p->tags[i], "tag", v, e);
        if (code == ERR_OK) {
            code = check_tag(&p->tags[i], v, e);
        }
    }
    return code;
}

/* --- series --- */

/* Returns a tag's value as canonical text, for both the series hash and the request. -0 becomes 0,
 * because the node treats them as equal. */
static struct bytes tag_text(const struct import_column *c, const struct value *v,
                             char number[DIGITS_SIZE])
{
    if (value_is_long(c->type)) {
        return v->text;
    }
    if (c->type == VALUE_BOOL) {
        return bytes_str(v->bits != 0 ? "true" : "false");
    }
    if (c->type == VALUE_DOUBLE) {
        double real = 0;
        memcpy(&real, &v->bits, sizeof real);
        return bytes_str(digits_print_real(real == 0 ? 0 : real, false, number));
    }
    if (c->type == VALUE_FLOAT) {
        uint32_t low = (uint32_t)v->bits;
        float real = 0;
        memcpy(&real, &low, sizeof real);
        return bytes_str(digits_print_real(real == 0 ? 0 : (double)real, true, number));
    }
    if (value_is_unsigned(c->type)) {
        (void)snprintf(number, DIGITS_SIZE, "%" PRIu64, v->bits);
        return bytes_str(number);
    }
    (void)snprintf(number, DIGITS_SIZE, "%" PRId64, (int64_t)v->bits);
    return bytes_str(number);
}

/* Lowercases hex digits, so that equal bytes have equal text. */
static void lower_digits(uint8_t *text, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        text[i] = ascii_lower(text[i]);
    }
}

/* Adds the row's tags to the request. Returns a hash of the primary tags, which come first. */
static uint64_t put_tags(struct import_batch *b)
{
    const struct import_plan *p = b->plan;
    size_t primary_size = 0;
    uint64_t primary_nulls = 0;
    for (size_t i = 0; i < p->tag_count; i++) {
        const struct value *v = &b->values[p->column_count + i];
        char number[DIGITS_SIZE];
        struct buf *tags = &b->rows.tags;
        if (v->null) {
            write_builder_put_null_tag(&b->rows);
        } else {
            struct bytes text = tag_text(&p->tags[i], v, number);
            write_builder_put_tag(&b->rows, text);
            if (p->tags[i].type == VALUE_BYTES) {
                lower_digits(tags->data + tags->size - text.size, text.size);
            }
        }
        if (p->tags[i].primary) {
            primary_size = tags->size;
            primary_nulls = (primary_nulls * 3) + (v->null ? 1 : 0);
        }
    }
    return hash64(bytes_of(b->rows.tags.data, primary_size)) + primary_nulls;
}

/* --- text rows --- */

/* Formats a time for a text row. Returns NULL on overflow, or if a date has a time of day. */
static const char *time_text(const struct import_plan *p, enum import_form form,
                             const struct value *v, char dst[UTC_TEXT_SIZE])
{
    int64_t per_second = 1;
    for (unsigned i = 0; i < v->precision; i++) {
        per_second *= 10;
    }
    int64_t time = (int64_t)v->bits;
    int64_t offset = 0;
    if (form != IMPORT_STORED && p->time_format.zone != NULL) {
        offset = time_zone_offset(p->time_format.zone, calendar_floor_div(time, per_second));
    }
    if (__builtin_add_overflow(time, offset * per_second, &time) ||
        (form == IMPORT_DATE && time % (CALENDAR_DAY_S * per_second) != 0)) {
        return NULL;
    }
    return utc_text_print(time, v->precision, dst);
}

static enum err_code put_text(struct import_batch *b, const struct import_column *c,
                              const struct value *v, struct err *e)
{
    char number[DIGITS_SIZE];
    char time[UTC_TEXT_SIZE];
    struct bytes text = v->text;
    if (!v->null && c->type == VALUE_TIMESTAMP && !is_infinity(text)) {
        if (time_text(b->plan, c->form, v, time) == NULL) {
            return err_set(e, ERR_INVALID, "column '%s': the value %s", c->name,
                           c->form == IMPORT_DATE ? "has a time of day, but the column holds dates"
                                                  : "is out of range");
        }
        text = bytes_str(time);
    } else if (!v->null && c->type == VALUE_BOOL) {
        text = tag_text(c, v, number);
    }
    wire_put_item(&b->text_rows, PB_TEXT_ROW_VALUES, text);
    return ERR_OK;
}

/* Appends a text row: the columns, the tags, and then the time if there is one. */
static enum err_code put_text_row(struct import_batch *b, int64_t time, struct err *e)
{
    const struct import_plan *p = b->plan;
    size_t count = p->column_count + p->tag_count;
    size_t size = b->text_rows.size;
    size_t mark = wire_begin(&b->text_rows, PB_WRITE_ROWS_REQUEST_ROWS);
    uint8_t nulls[(LIMIT_COLUMNS_MAX + LIMIT_TAGS_MAX) / 8 + 1];
    CHECK(count / 8 < sizeof nulls);
    memset(nulls, 0, (count / 8) + 1);
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < count && code == ERR_OK; i++) {
        nulls[i / 8] |= (uint8_t)((b->values[i].null ? 1U : 0U) << i % 8);
        code = put_text(b, i < p->column_count ? &p->columns[i] : &p->tags[i - p->column_count],
                        &b->values[i], e);
    }
    if (code == ERR_OK && p->time_name != NULL) {
        struct import_column c = {
            .name = p->time_name, .type = VALUE_TIMESTAMP, .form = p->time_form};
        code =
            put_text(b, &c, &(struct value){.bits = (uint64_t)time, .precision = p->precision}, e);
    }
    wire_put_bytes(&b->text_rows, PB_TEXT_ROW_NULLS, bytes_of(nulls, (count / 8) + 1));
    wire_end(&b->text_rows, mark);
    if (code != ERR_OK) {
        b->text_rows.size = size;
    }
    return code;
}

static void encode_text_rows(const struct import_batch *b, struct buf *out)
{
    const struct import_plan *p = b->plan;
    wire_put_str(out, PB_WRITE_ROWS_REQUEST_DATABASE, p->database);
    wire_put_str(out, PB_WRITE_ROWS_REQUEST_TABLE, p->table);
    wire_put_fixed64(out, PB_WRITE_ROWS_REQUEST_TABLE_ID, p->table_id);
    for (size_t i = 0; i < p->column_count; i++) {
        wire_put_str(out, PB_WRITE_ROWS_REQUEST_COLUMNS, p->columns[i].name);
    }
    for (size_t i = 0; i < p->tag_count; i++) {
        wire_put_str(out, PB_WRITE_ROWS_REQUEST_COLUMNS, p->tags[i].name);
    }
    if (p->time_name != NULL) {
        wire_put_str(out, PB_WRITE_ROWS_REQUEST_COLUMNS, p->time_name);
    }
    buf_put_bytes(out, buf_bytes(&b->text_rows));
}

/* --- adding --- */

static void put_value(struct import_batch *b, struct built_column *c, const struct value *v)
{
    if (v->null) {
        write_builder_put_null(&b->rows, c);
    } else if (value_kind(c->type) == VALUE_KIND_BYTES) {
        buf_reset(&b->scratch);
        bool good = quote_read_hex(v->text, &b->scratch);
        CHECK(good);
        write_builder_put_long(&b->rows, c, buf_bytes(&b->scratch));
    } else if (value_is_long(c->type)) {
        write_builder_put_long(&b->rows, c, v->text);
    } else {
        write_builder_put_word(&b->rows, c, v->bits);
    }
}

static void put_row(struct import_batch *b, int64_t time)
{
    write_builder_put_word(&b->rows, &b->rows.columns[0], (uint64_t)time);
    for (size_t i = 0; i < b->plan->column_count; i++) {
        put_value(b, &b->rows.columns[1 + i], &b->values[i]);
    }
    write_builder_end_row(&b->rows);
}

enum err_code import_batch_add(struct import_batch *b, const struct csv_record *record,
                               int64_t time, struct err *e)
{
    size_t place = b->part.row_count;
    CHECK(place < b->rows_max);
    enum err_code code = read_record(b, record, e);
    if (code != ERR_OK) {
        return code;
    }
    uint64_t primary_hash = put_tags(b);
    if (b->rows.tags.size - b->rows.null_tag_count > LIMIT_SERIES_KEY_SIZE_MAX) {
        write_builder_drop_row(&b->rows);
        return err_set(e, ERR_RANGE, "the combined size of the row's tags is over the limit");
    }
    uint8_t row[16];
    bytes_put_u64(row, primary_hash);
    bytes_put_u64(row + 8, (uint64_t)time);
    b->row_hashes[place] = hash64(bytes_of(row, sizeof row));
    if (b->series_hashes != NULL) {
        b->series_hashes[place] = primary_hash;
    }
    if (b->plan->as_text) {
        write_builder_drop_row(&b->rows); /* the builder was used only to hash the tags */
        b->lines[place] = record->line;
        if (put_text_row(b, time, e) != ERR_OK) {
            return e->code;
        }
    } else {
        put_row(b, time);
    }
    b->part.row_count++;
    if (place == 0) {
        b->part.line_first = record->line;
    }
    b->part.line_last = record->line;
    return ERR_OK;
}

size_t import_batch_rows(const struct import_batch *b)
{
    return b->part.row_count;
}

bool import_batch_is_full(const struct import_batch *b)
{
    size_t size = write_builder_size(&b->rows) + b->text_rows.size;
    /* Estimate the node's memory for the request. It allocates eight rows of all columns for each
     * series, and rejects a write that needs too much. */
    uint64_t memory = (uint64_t)b->part.row_count * b->plan->table_column_count * 9 * 9;
    return b->part.row_count == b->rows_max || size >= IMPORT_BATCH_SIZE_MAX ||
           memory >= LIMIT_WRITE_MEMORY_SIZE_MAX / 2;
}

const struct import_part *import_batch_encode(struct import_batch *b)
{
    CHECK(b->part.row_count > 0);
    buf_reset(&b->body);
    if (b->plan->as_text) {
        encode_text_rows(b, &b->body);
    } else {
        write_builder_encode(&b->rows, &b->body);
        b->part.keys = b->series_hashes != NULL ? b->series_hashes : b->row_hashes;
    }
    b->part.message = buf_bytes(&b->body);
    b->part.lines = b->lines;
    b->part.row_hashes = b->plan->adds_rows ? NULL : b->row_hashes;
    return &b->part;
}
