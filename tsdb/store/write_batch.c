/* SPDX-License-Identifier: Apache-2.0 */
/* Parses a protobuf WriteRequest, mostly without copying, and validates its columns and rows
 * against the table. */
#include "tsdb/store/write_batch.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/utf8.h"
#include "proto/cluster_version.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"
#include "tsdb/catalog/counters.h"
#include "tsdb/catalog/schema_rules.h"
#include "tsdb/store/memtable.h"
#include "tsdb/store/write_series.h"

/* The top-level fields of a request, located by a first pass but not yet parsed. */
struct outline {
    struct bytes database;
    struct bytes table;
    uint64_t table_id; /* the expected table id; 0: any */
    struct write_fields tag_names;
    struct write_fields series;
    struct write_fields columns;
    struct write_fields series_of_row; /* in packed or unpacked protobuf encoding */
};

void write_batch_deinit(struct write_batch *w)
{
    arena_deinit(&w->arena);
    *w = (struct write_batch){0};
}

static enum err_code malformed(struct err *e)
{
    return err_set(e, ERR_INVALID, "the write request is malformed");
}

static enum err_code too_many(const char *what, size_t max, struct err *e)
{
    return err_set(e, ERR_RANGE, "the write request has more than %zu %s", max, what);
}

/* --- one column's message --- */

/* The fields of a Column message, found in one pass. Its numbers may be split over several protobuf
 * fields: 'first' is the first of them, and 'pieces' their count. Usually there is one packed
 * field, which is used in place. An unpacked value counts as two pieces, to force a copy. Floats
 * are always copied, because rows store them as 64-bit words. */
struct column_outline {
    struct bytes name;
    struct bytes nulls;
    struct bytes bools;
    struct bytes first;
    size_t pieces;
    size_t size; /* bytes of all numbers */
    size_t string_count;
};

static void add_numbers(struct cursor *c, const struct wire_field *f, struct column_outline *o)
{
    enum wire_type single = f->number == PB_COLUMN_FLOAT_VALUES ? WIRE_FIXED32 : WIRE_FIXED64;
    if (f->type != WIRE_BYTES && f->type != single) {
        c->bad = true;
        return;
    }
    if (o->pieces == 0) {
        o->first = f->bytes;
    }
    o->size += f->type == WIRE_BYTES ? f->bytes.size : single == WIRE_FIXED32 ? 4 : 8;
    o->pieces += f->type == WIRE_BYTES ? 1 : 2;
}

/* Scans a Column message. 'numbers' is the field number that holds its numeric values. Returns
 * false if the message is malformed. */
static bool read_column_outline(struct bytes message, uint32_t numbers, struct column_outline *o)
{
    *o = (struct column_outline){0};
    struct cursor c = cursor_of(message);
    struct wire_field f;
    while (wire_next(&c, &f)) {
        switch (f.number) {
        case PB_COLUMN_NAME:
            o->name = wire_bytes(&c, &f);
            break;
        case PB_COLUMN_INT64_VALUES:
        case PB_COLUMN_UINT64_VALUES:
        case PB_COLUMN_DOUBLE_VALUES:
        case PB_COLUMN_FLOAT_VALUES:
            if (f.number == numbers) {
                add_numbers(&c, &f, o);
            }
            break;
        case PB_COLUMN_BOOL_VALUES:
            o->bools = wire_bytes(&c, &f);
            break;
        case PB_COLUMN_STRING_VALUES:
            (void)wire_bytes(&c, &f);
            o->string_count++;
            break;
        case PB_COLUMN_NULLS:
            o->nulls = wire_bytes(&c, &f);
            break;
        default:
            break;
        }
    }
    return !c.bad;
}

/* Returns all numbers of a field as contiguous bytes. They point into the message if they are in
 * one piece, and are otherwise copied into the arena. */
static struct bytes gather_numbers(struct arena *arena, struct bytes message, uint32_t field,
                                   const struct column_outline *o)
{
    if (o->pieces <= 1) {
        return o->first;
    }
    uint8_t *all = arena_take(arena, o->size);
    size_t at = 0;
    struct wire_field f;
    struct cursor c = cursor_of(message);
    while (wire_next(&c, &f)) {
        if (f.number == field && f.type == WIRE_BYTES) {
            if (f.bytes.size > 0) {
                memcpy(all + at, f.bytes.data, f.bytes.size);
            }
            at += f.bytes.size;
        } else if (f.number == field) {
            bytes_put_u64(all + at, f.value);
            at += 8;
        }
    }
    CHECK(at == o->size);
    return bytes_of(all, o->size);
}

/* --- locating the top-level fields --- */

static enum err_code check_outline(const struct outline *o, uint32_t cluster_version, struct err *e)
{
    if (schema_check_tag_count(cluster_version, o->tag_names.count, e) != ERR_OK) {
        return ERR_RANGE;
    }
    if (o->columns.count > LIMIT_COLUMNS_MAX) {
        return too_many("columns", LIMIT_COLUMNS_MAX, e);
    }
    if (o->series.count > LIMIT_WRITE_ROWS_MAX) {
        return too_many("series", LIMIT_WRITE_ROWS_MAX, e);
    }
    if (o->columns.count == 0) {
        return err_set(e, ERR_INVALID, "the write request has no columns");
    }
    if (o->series.count == 0) {
        return err_set(e, ERR_INVALID, "the write request names no series");
    }
    return ERR_OK;
}

/* Extends 'fields' by the protobuf field from 'start' to the cursor's position. */
static void add_field(struct write_fields *fields, const uint8_t *start, const struct cursor *c)
{
    const uint8_t *first = fields->count++ == 0 ? start : fields->span.data;
    fields->span = bytes_of(first, (size_t)(c->data - first));
}

static enum err_code read_outline(struct bytes request, uint32_t cluster_version, struct outline *o,
                                  struct err *e)
{
    *o = (struct outline){0};
    struct cursor c = cursor_of(request);
    struct wire_field f;
    for (const uint8_t *start = c.data; wire_next(&c, &f); start = c.data) {
        switch (f.number) {
        case PB_WRITE_REQUEST_DATABASE:
            o->database = wire_bytes(&c, &f);
            break;
        case PB_WRITE_REQUEST_TABLE:
            o->table = wire_bytes(&c, &f);
            break;
        case PB_WRITE_REQUEST_TAG_NAMES:
            (void)wire_bytes(&c, &f);
            add_field(&o->tag_names, start, &c);
            break;
        case PB_WRITE_REQUEST_SERIES:
            (void)wire_bytes(&c, &f);
            add_field(&o->series, start, &c);
            break;
        case PB_WRITE_REQUEST_SERIES_OF_ROW:
            /* An empty packed field is an empty list. Cluster version 1 refuses it. */
            if (f.type != WIRE_BYTES || f.bytes.size > 0 || cluster_version < CLUSTER_VERSION_2) {
                add_field(&o->series_of_row, start, &c);
            }
            break;
        case PB_WRITE_REQUEST_COLUMNS:
            (void)wire_bytes(&c, &f);
            add_field(&o->columns, start, &c);
            break;
        case PB_WRITE_REQUEST_TABLE_ID:
            o->table_id = wire_fixed64(&c, &f);
            break;
        default:
            break;
        }
    }
    return c.bad ? malformed(e) : check_outline(o, cluster_version, e);
}

/* --- columns --- */

static const char *column_name(const struct write_batch *w, const struct write_column *c)
{
    return w->table->columns[c->place].name;
}

static enum err_code wrong_count(const struct write_batch *w, const struct write_column *c,
                                 size_t count, struct err *e)
{
    if (count == 0) {
        return err_set(e, ERR_INVALID,
                       "column \"%s\" is a %s, but the request has no values of that type for it",
                       column_name(w, c), value_type_name(c->type));
    }
    return err_set(e, ERR_INVALID, "column \"%s\" has %zu values, but there are %zu rows",
                   column_name(w, c), count, w->row_count);
}

static enum err_code read_strings(struct write_batch *w, struct bytes message,
                                  const struct column_outline *o, struct write_column *c,
                                  struct err *e)
{
    size_t count = o->string_count;
    if (count != w->row_count) {
        return wrong_count(w, c, count, e);
    }
    struct bytes *strings = arena_take(&w->arena, count * sizeof *strings);
    size_t i = 0;
    struct cursor in = cursor_of(message);
    struct wire_field f;
    while (wire_next(&in, &f)) {
        if (f.number == PB_COLUMN_STRING_VALUES) {
            strings[i++] = f.bytes;
        }
    }
    CHECK(i == count);
    uint32_t size_max = w->table->columns[c->place].size_max;
    uint32_t characters_max = declared_characters_max(&w->table->columns[c->place].declared);
    for (size_t row = 0; row < count; row++) {
        if (write_column_is_null(c, row)) {
            continue;
        }
        if (strings[row].size > size_max) {
            return err_set(
                e, ERR_RANGE, "column \"%s\", row %zu: a %s of %zu bytes, at most %u are allowed",
                column_name(w, c), row, value_type_name(c->type), strings[row].size, size_max);
        }
        if (c->type == VALUE_STRING && !utf8_is_valid(strings[row])) {
            return err_set(e, ERR_INVALID, "column \"%s\", row %zu: the string is not UTF-8",
                           column_name(w, c), row);
        }
        if (characters_max > 0 &&
            value_check_characters(strings[row], characters_max, e) != ERR_OK) {
            return err_wrap(e, "column \"%s\", row %zu", column_name(w, c), row);
        }
    }
    c->strings = strings;
    return ERR_OK;
}

static enum err_code read_bools(struct write_batch *w, const struct column_outline *o,
                                struct write_column *c, struct err *e)
{
    c->values = o->bools;
    if (c->values.size != w->row_count) {
        return wrong_count(w, c, c->values.size, e);
    }
    for (size_t row = 0; row < w->row_count; row++) {
        if (c->values.data[row] > 1) {
            return err_set(e, ERR_INVALID, "column \"%s\", row %zu: a bool must be 0 or 1",
                           column_name(w, c), row);
        }
    }
    return ERR_OK;
}

/* Returns the protobuf field with a type's numeric values. Strings, bytes and bools use the integer
 * field, so that a malformed one is still refused. */
static uint32_t numbers_field(enum value_type type)
{
    return value_types[type].wire_size > 1 ? value_types[type].wire_field : PB_COLUMN_INT64_VALUES;
}

static enum err_code read_numbers(struct write_batch *w, struct bytes message,
                                  const struct column_outline *o, struct write_column *c,
                                  struct err *e)
{
    c->values = gather_numbers(&w->arena, message, numbers_field(c->type), o);
    if (c->values.size % 8 != 0) {
        return malformed(e);
    }
    size_t count = c->values.size / 8;
    if (c->place == 0) {
        w->row_count = count; /* the timestamp says how many rows there are */
    }
    return count == w->row_count && count > 0 ? ERR_OK : wrong_count(w, c, count, e);
}

/* Checks that the values fit the column's type, because narrow integers arrive in 64-bit fields. */
static enum err_code check_range(const struct write_batch *w, const struct write_column *c,
                                 struct err *e)
{
    for (size_t row = 0; row < w->row_count; row++) {
        uint64_t word = bytes_get_u64(c->values.data + row * 8);
        if (!value_word_is_valid(c->type, word) && !write_column_is_null(c, row)) {
            return err_set(e, ERR_RANGE, "column \"%s\", row %zu: %lld is outside the range of %s",
                           column_name(w, c), row, (long long)word, value_type_name(c->type));
        }
    }
    return ERR_OK;
}

/* Expands 4-byte floats, from any number of protobuf fields, to 64-bit words. */
static enum err_code read_floats(struct write_batch *w, struct bytes message,
                                 const struct column_outline *o, struct write_column *c,
                                 struct err *e)
{
    if (o->size != w->row_count * 4) {
        return wrong_count(w, c, o->size / 4, e);
    }
    uint8_t *words = arena_take(&w->arena, w->row_count * 8);
    size_t row = 0;
    struct wire_field f;
    struct cursor in = cursor_of(message);
    while (wire_next(&in, &f)) {
        if (f.number == PB_COLUMN_FLOAT_VALUES && f.type == WIRE_BYTES) {
            if (f.bytes.size % 4 != 0) {
                return malformed(e);
            }
            for (size_t at = 0; at < f.bytes.size; at += 4) {
                bytes_put_u64(words + row++ * 8, bytes_get_u32(f.bytes.data + at));
            }
        } else if (f.number == PB_COLUMN_FLOAT_VALUES) {
            bytes_put_u64(words + row++ * 8, f.value);
        }
    }
    CHECK(row == w->row_count);
    c->values = bytes_of(words, w->row_count * 8);
    return ERR_OK;
}

static bool any_null(const struct write_batch *w, const struct write_column *c)
{
    for (size_t row = 0; c->nulls.size > 0 && row < w->row_count; row++) {
        if (write_column_is_null(c, row)) {
            return true;
        }
    }
    return false;
}

static enum err_code check_nulls(const struct write_batch *w, struct write_column *c, struct err *e)
{
    if (c->nulls.size > 0 && c->nulls.size != (w->row_count + 7) / 8) {
        return err_set(e, ERR_INVALID,
                       "column \"%s\": %zu bytes of null bits, but %zu rows need %zu",
                       column_name(w, c), c->nulls.size, w->row_count, (w->row_count + 7) / 8);
    }
    if (!any_null(w, c)) {
        c->nulls = (struct bytes){0};
        return ERR_OK;
    }
    if (w->table->columns[c->place].not_null) {
        return err_set(e, ERR_INVALID, "column \"%s\" must not be null", column_name(w, c));
    }
    return ERR_OK;
}

/* Finds the column's name, so that its type is known before its values are parsed. The name is
 * usually the first field. */
static struct bytes peek_name(struct bytes message)
{
    size_t size = wire_short_size(message, PB_COLUMN_NAME);
    if (size > 0) {
        return bytes_of(message.data + WIRE_SHORT_HEAD_SIZE, size);
    }
    struct cursor c = cursor_of(message);
    struct wire_field f;
    while (wire_next(&c, &f)) {
        if (f.number == PB_COLUMN_NAME) {
            return f.bytes;
        }
    }
    return (struct bytes){0};
}

/* Fast path for a column with only a name and a few packed numbers, as in most small requests. */
static bool read_short_column(struct bytes message, uint32_t numbers, struct column_outline *o)
{
    size_t at = WIRE_SHORT_HEAD_SIZE + wire_short_size(message, PB_COLUMN_NAME);
    if (at == WIRE_SHORT_HEAD_SIZE) {
        return false;
    }
    size_t size = wire_short_size(bytes_of(message.data + at, message.size - at), numbers);
    at += WIRE_SHORT_HEAD_SIZE;
    if (size == 0 || at + size != message.size) {
        return false;
    }
    o->first = bytes_of(message.data + at, size);
    o->size = size;
    o->pieces = 1;
    return true;
}

/* Resolves a column's position in the table, and scans its message into 'o'. */
static enum err_code read_column_head(struct write_batch *w, struct bytes message, size_t i,
                                      struct column_outline *o, struct err *e)
{
    struct write_column *c = &w->columns[i];
    struct bytes name = peek_name(message);
    c->place = table_find_column(w->table, name, i);
    if (c->place == SIZE_MAX) {
        int shown =
            (int)(name.size < LIMIT_SCHEMA_NAME_SIZE_MAX ? name.size : LIMIT_SCHEMA_NAME_SIZE_MAX);
        return err_set(e, ERR_NOT_FOUND, "no column \"%.*s\" in table \"%s\"", shown,
                       (const char *)name.data, w->table->name);
    }
    if ((i == 0) != (c->place == 0)) {
        return err_set(e, ERR_INVALID,
                       "the first column of the request, and only it, must be the timestamp \"%s\"",
                       w->table->columns[0].name);
    }
    c->type = w->table->columns[c->place].type;
    uint32_t numbers = numbers_field(c->type);
    if (!read_short_column(message, numbers, o) &&
        (!read_column_outline(message, numbers, o) || !bytes_equal(o->name, name))) {
        return malformed(e);
    }
    c->nulls = o->nulls;
    return ERR_OK;
}

static enum err_code read_values(struct write_batch *w, struct bytes message,
                                 const struct column_outline *o, struct write_column *c,
                                 struct err *e)
{
    if (value_is_long(c->type)) {
        return read_strings(w, message, o, c, e);
    }
    if (c->type == VALUE_BOOL) {
        return read_bools(w, o, c, e);
    }
    if (c->type == VALUE_FLOAT) {
        return read_floats(w, message, o, c, e);
    }
    enum err_code code = read_numbers(w, message, o, c, e);
    bool narrow = !value_fills_word(c->type);
    return code == ERR_OK && narrow ? check_range(w, c, e) : code;
}

static enum err_code read_column(struct write_batch *w, struct bytes message, size_t i,
                                 struct err *e)
{
    struct write_column *c = &w->columns[i];
    struct column_outline o = {.pieces = 0};
    enum err_code code = read_column_head(w, message, i, &o, e);
    if (code == ERR_OK && i == 0) {
        code = read_numbers(w, message, &o, c, e);
        if (code == ERR_OK && w->row_count > LIMIT_WRITE_ROWS_MAX) {
            code = too_many("rows", LIMIT_WRITE_ROWS_MAX, e);
        }
    }
    if (code == ERR_OK) {
        code = check_nulls(w, c, e);
    }
    if (code != ERR_OK || i == 0) {
        return code;
    }
    return read_values(w, message, &o, c, e);
}

/* Lists the table's columns that the request omits, and refuses a column that is given twice. */
static enum err_code find_absent(struct write_batch *w, struct err *e)
{
    bool *given = arena_array(&w->arena, w->table->column_count, sizeof *given);
    for (size_t i = 0; i < w->column_count; i++) {
        if (given[w->columns[i].place]) {
            return err_set(e, ERR_INVALID, "column \"%s\" is given twice",
                           column_name(w, &w->columns[i]));
        }
        given[w->columns[i].place] = true;
    }
    w->absent_count = 0;
    w->absent = arena_take(&w->arena, w->table->column_count * sizeof *w->absent);
    for (size_t place = 0; place < w->table->column_count; place++) {
        if (given[place]) {
            continue;
        }
        if (w->table->columns[place].not_null) {
            return err_set(e, ERR_INVALID, "column \"%s\" must not be null, but is left out",
                           w->table->columns[place].name);
        }
        w->absent[w->absent_count++] = (uint32_t)place;
    }
    return ERR_OK;
}

static enum err_code read_columns(struct write_batch *w, const struct outline *o, struct err *e)
{
    w->column_count = o->columns.count;
    w->columns = arena_array(&w->arena, o->columns.count, sizeof *w->columns);
    struct cursor c = cursor_of(o->columns.span);
    struct wire_field f;
    size_t i = 0;
    while (wire_next(&c, &f)) {
        if (f.number == PB_WRITE_REQUEST_COLUMNS) {
            enum err_code code = read_column(w, f.bytes, i++, e);
            if (code != ERR_OK) {
                return code;
            }
        }
    }
    CHECK(i == o->columns.count);
    return find_absent(w, e);
}

/* --- assigning rows to series --- */

struct row_series {
    struct write_batch *w;
    uint32_t *of_row;
    size_t count;
};

static enum err_code put_row_series(struct row_series *r, uint64_t place, struct err *e)
{
    if (r->count == r->w->row_count) {
        return err_set(e, ERR_INVALID, "series_of_row has more values than there are rows (%zu)",
                       r->w->row_count);
    }
    if (place >= r->w->series_count) {
        return err_set(e, ERR_INVALID, "row %zu is of series %llu, but the request names only %zu",
                       r->count, (unsigned long long)place, r->w->series_count);
    }
    r->of_row[r->count++] = (uint32_t)place;
    r->w->series[place].used = true;
    return ERR_OK;
}

static enum err_code read_row_series_field(struct row_series *r, const struct wire_field *f,
                                           struct err *e)
{
    if (f->type == WIRE_VARINT) {
        return put_row_series(r, f->value, e);
    }
    if (f->type != WIRE_BYTES) {
        return malformed(e);
    }
    struct cursor c = cursor_of(f->bytes);
    enum err_code code = ERR_OK;
    while (c.size > 0 && !c.bad && code == ERR_OK) {
        uint64_t place = cursor_varint(&c);
        code = c.bad ? malformed(e) : put_row_series(r, place, e);
    }
    return code;
}

static enum err_code read_row_series(struct write_batch *w, const struct outline *o, struct err *e)
{
    w->series_of_row = NULL;
    if (o->series_of_row.count == 0) {
        w->series[0].used = true;
        return ERR_OK;
    }
    struct row_series r = {.w = w};
    r.of_row = arena_take(&w->arena, w->row_count * sizeof *r.of_row);
    struct cursor c = cursor_of(o->series_of_row.span);
    struct wire_field f;
    enum err_code code = ERR_OK;
    while (code == ERR_OK && wire_next(&c, &f)) {
        if (f.number == PB_WRITE_REQUEST_SERIES_OF_ROW) {
            code = read_row_series_field(&r, &f, e);
        }
    }
    if (code == ERR_OK && r.count != w->row_count) {
        code = err_set(e, ERR_INVALID, "series_of_row has %zu values, but there are %zu rows",
                       r.count, w->row_count);
    }
    w->series_of_row = r.of_row;
    return code;
}

static size_t count_used(const struct write_batch *w)
{
    size_t used = 0;
    for (size_t i = 0; i < w->series_count; i++) {
        used += w->series[i].used ? 1 : 0;
    }
    return used;
}

uint64_t write_batch_memory(const struct write_batch *w)
{
    size_t columns =
        memtable_charged_columns(w->cluster_version, w->table->column_count, w->column_count);
    return memtable_write_size(columns, count_used(w), w->row_count);
}

/* Limits a write's memory. A request of a few kilobytes can have thousands of rows and series, and
 * each may take space for all columns of the table, even omitted ones. */
static enum err_code check_memory(const struct write_batch *w, struct err *e)
{
    uint64_t size = write_batch_memory(w);
    if (size <= LIMIT_WRITE_MEMORY_SIZE_MAX) {
        return ERR_OK;
    }
    return err_set(e, ERR_RANGE,
                   "%zu rows of %zu series in a table with %zu columns take up to %" PRIu64
                   " MiB of memory, %d are allowed: send them in several requests",
                   w->row_count, count_used(w), w->table->column_count, size / LIMIT_MIB,
                   LIMIT_WRITE_MEMORY_SIZE_MAX / LIMIT_MIB);
}

/* Checks that each row id is in the right series, because lookups derive the series from the id. */
static enum err_code check_row_ids(const struct write_batch *w, struct err *e)
{
    for (size_t from = 0, to = 0; from < w->row_count; from = to) {
        struct bytes block;
        bool found = tags_find(write_batch_series(w, from)->key, w->table->tags[0].id, &block);
        to = write_batch_run_end(w, from, w->row_count);
        for (size_t row = from; row < to; row++) {
            int64_t id = write_batch_time(w, row);
            if (!found || id < 0 || id > ROW_ID_MAX ||
                (uint64_t)id / ROW_IDS_PER_SERIES != bytes_get_u64(block.data)) {
                return err_set(e, ERR_INVALID, "row id %" PRId64 " does not belong to its series",
                               id);
            }
        }
    }
    return ERR_OK;
}

enum err_code write_batch_read(struct write_batch *w, const struct catalog *catalog,
                               struct bytes request, struct err *e)
{
    arena_reset(&w->arena);
    return write_batch_read_next(w, catalog, request, e);
}

enum err_code write_batch_read_next(struct write_batch *w, const struct catalog *catalog,
                                    struct bytes request, struct err *e)
{
    struct outline o;
    w->cluster_version = catalog_cluster_version(catalog);
    enum err_code code = read_outline(request, w->cluster_version, &o, e);
    if (code == ERR_OK) {
        code = catalog_find(catalog, o.database, o.table, &w->table, e);
    }
    if (code == ERR_OK) {
        code = table_need_id(w->table, o.table_id, w->after_gaps, e);
    }
    if (code == ERR_OK) {
        code = read_columns(w, &o, e);
    }
    if (code == ERR_OK) {
        code = write_series_read(w, &o.tag_names, &o.series, e);
    }
    if (code == ERR_OK) {
        code = read_row_series(w, &o, e);
    }
    if (code == ERR_OK && table_has_row_ids(w->table)) {
        code = check_row_ids(w, e);
    }
    return code == ERR_OK ? check_memory(w, e) : code;
}
