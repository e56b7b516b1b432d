/* SPDX-License-Identifier: Apache-2.0 */
/* Formats a decoded change as JSON or in the text format of test_decoding. */
#include "tsdb/changes/change_text.h"

#include <inttypes.h>
#include <math.h>

#include "base/lsn.h"
#include "base/text/ascii.h"
#include "base/text/digits.h"
#include "base/text/json_writer.h"
#include "base/text/quote.h"
#include "base/text/utc_text.h"
#include "tsdb/changes/change_definition.h"

enum { NUMERIC_OID = 1700 };

struct printing {
    const struct change *change;
    const struct declared_printer *printer;
};

static const char *const kind_names[] = {
    [CHANGE_BEGIN] = "begin",
    [CHANGE_COMMIT] = "commit",
    [CHANGE_INSERT] = "insert",
    [CHANGE_UPDATE] = "update",
    [CHANGE_DELETE] = "delete",
    [CHANGE_DELETE_RANGE] = "delete_range",
    [CHANGE_SET_TAGS] = "set_tags",
    [CHANGE_EXPIRE] = "expire",
    [CHANGE_CREATE_DATABASE] = "create_database",
    [CHANGE_ALTER_DATABASE] = "alter_database",
    [CHANGE_DROP_DATABASE] = "drop_database",
    [CHANGE_CREATE_TABLE] = "create_table",
    [CHANGE_ALTER_TABLE] = "alter_table",
    [CHANGE_DROP_TABLE] = "drop_table",
    [CHANGE_RELOAD_TABLE] = "reload_table",
    [CHANGE_CREATE_VIEW] = "create_view",
    [CHANGE_ALTER_VIEW] = "alter_view",
    [CHANGE_DROP_VIEW] = "drop_view",
    [CHANGE_CREATE_SEQUENCE] = "create_sequence",
    [CHANGE_ALTER_SEQUENCE] = "alter_sequence",
    [CHANGE_DROP_SEQUENCE] = "drop_sequence",
};

static const char *const rule_names[] = {"override", "merge", "discard", "keep"};

static void put(struct buf *out, const char *text)
{
    buf_put_bytes(out, bytes_str(text));
}

/* --- values, for JSON and test_decoding --- */

static void put_quoted(struct buf *out, const char *text, uint8_t quote)
{
    buf_put_u8(out, quote);
    put(out, text);
    buf_put_u8(out, quote);
}

static void put_real(struct buf *out, enum value_type type, uint64_t word, uint8_t quote)
{
    char text[DIGITS_SIZE];
    uint64_t bits = value_widen(type, VALUE_DOUBLE, word);
    double v = 0;
    memcpy(&v, &bits, sizeof v);
    (void)digits_print_real(v, type == VALUE_FLOAT, text);
    if (isfinite(v)) {
        put(out, text);
    } else {
        put_quoted(out, text, quote);
    }
}

/* Appends a quoted SQL literal. Zero bytes become U+FFFD, because SQL text cannot hold them. */
static void put_literal(struct buf *out, struct bytes text)
{
    struct buf clean = {0};
    bool has_zero = text.size > 0 && memchr(text.data, 0, text.size) != NULL;
    for (size_t i = 0; has_zero && i < text.size; i++) {
        buf_put_bytes(&clean,
                      text.data[i] != 0 ? bytes_of(text.data + i, 1) : bytes_str("\xef\xbf\xbd"));
    }
    quote_put(out, has_zero ? buf_bytes(&clean) : text, '\'', '\'');
    buf_deinit(&clean);
}

/* The quote selects the form: " for JSON and ' for SQL. */
static void put_value(struct buf *out, const struct change *c, enum value_type type,
                      const struct change_value *v, uint8_t quote)
{
    char time[UTC_TEXT_SIZE];
    if (v->null) {
        put(out, "null");
    } else if (type == VALUE_TIMESTAMP) {
        put_quoted(out, utc_text_print((int64_t)v->word, c->precision, time), quote);
    } else if (value_is_real(type)) {
        put_real(out, type, v->word, quote);
    } else if (type == VALUE_BOOL) {
        put(out, v->word != 0 ? "true" : "false");
    } else if (value_kind(type) == VALUE_KIND_BYTES) {
        quote_put_hex(out, quote == '"' ? "\"\\\\x" : "'\\x", v->text);
        buf_put_u8(out, quote);
    } else if (value_is_long(type) && quote == '"') {
        json_text_put(out, v->text);
    } else if (value_is_long(type)) {
        put_literal(out, v->text);
    } else if (value_is_unsigned(type)) {
        buf_printf(out, "%" PRIu64, v->word);
    } else {
        buf_printf(out, "%" PRId64, (int64_t)v->word);
    }
}

static bool is_encoded(const struct change_field *f)
{
    return declared_is_encoded(&(struct declared_field){.type_oid = f->type_oid});
}

/* Prints a value in its declared SQL type, or in its storage type if it is not valid for the
 * declared type. */
static void put_field(struct buf *out, const struct printing *p, const struct change_field *f,
                      const struct change_value *v, uint8_t quote)
{
    const struct declared_value declared = {f->type_oid,          f->modifier, f->type,
                                            p->change->precision, v->word,     v->text};
    struct buf text = {0};
    if (v->null || !is_encoded(f) || !p->printer->put_value(&declared, &text)) {
        put_value(out, p->change, f->type, v, quote);
    } else if (quote == '"') {
        json_text_put(out, buf_bytes(&text));
    } else if (f->type_oid == NUMERIC_OID) {
        buf_put_bytes(out, buf_bytes(&text));
    } else {
        put_literal(out, buf_bytes(&text));
    }
    buf_deinit(&text);
}

/* --- JSON --- */

/* Writes a time bound as JSON. Timestamps with and without a time zone use the same format. */
static void put_bound(struct json_writer *j, const struct printing *p, const char *key,
                      int64_t time, bool unbounded)
{
    const struct change_field *f = &p->change->columns[0];
    const struct change_value value = {unbounded, (uint64_t)time, {0}};
    json_key(j, key);
    if (f->type == VALUE_TIMESTAMP) {
        put_value(json_value(j), p->change, f->type, &value, '"');
    } else {
        put_field(json_value(j), p, f, &value, '"');
    }
}

enum field_group { PRIMARY_TAGS, OTHER_TAGS, COLUMNS };

static void put_fields(struct json_writer *j, const struct printing *p, const char *key,
                       enum field_group group, bool before)
{
    const struct change *c = p->change;
    const struct change_field *fields = group == COLUMNS ? c->columns + 1 : c->tags;
    size_t count = group == COLUMNS ? c->column_count - 1 : c->tag_count;
    json_key(j, key);
    json_begin_object(j);
    for (size_t i = 0; i < count; i++) {
        const struct change_field *f = &fields[i];
        /* Null primary tags are omitted, so that a series keeps its key when the table gains a
         * primary tag. */
        if (f->primary != (group == PRIMARY_TAGS) || (f->primary && f->value.null)) {
            continue;
        }
        json_key_text(j, f->name);
        put_field(json_value(j), p, f, before ? &f->before : &f->value, '"');
    }
    json_end(j);
}

static void put_old_and_new(struct json_writer *j, const struct printing *p)
{
    if (p->change->kind != CHANGE_INSERT) {
        put_fields(j, p, "old", COLUMNS, true);
    }
    if (p->change->kind != CHANGE_DELETE) {
        put_fields(j, p, "new", COLUMNS, false);
    }
}

static void put_row(struct json_writer *j, const struct printing *p)
{
    const struct change *c = p->change;
    put_bound(j, p, "time", c->time, false);
    put_fields(j, p, "tags", OTHER_TAGS, false);
    put_old_and_new(j, p);
    if (c->kind == CHANGE_INSERT) {
        json_put_str(j, "on_duplicate", rule_names[c->rule]);
    }
}

static void put_series_change(struct json_writer *j, const struct printing *p)
{
    const struct change *c = p->change;
    if (c->all_series) {
        json_key(j, "series");
        json_null(j);
    } else {
        put_fields(j, p, "series", PRIMARY_TAGS, false);
    }
    if (c->kind == CHANGE_SET_TAGS) {
        put_fields(j, p, "old", OTHER_TAGS, true);
        put_fields(j, p, "new", OTHER_TAGS, false);
    } else if (c->kind == CHANGE_DELETE_RANGE) {
        put_bound(j, p, "first", c->time, c->time == INT64_MIN);
        put_bound(j, p, "last", c->time_last, c->time_last == INT64_MAX);
    } else {
        put_row(j, p);
    }
}

/* Writes the primary key that the row had before the change, or the new key for an INSERT. Without
 * a primary key, the old values identify the row. */
static void put_key(struct json_writer *j, const struct printing *p)
{
    const struct change *c = p->change;
    size_t count = 0;
    json_key(j, "key");
    for (size_t i = 1; i < c->column_count; i++) {
        const struct change_field *f = &c->columns[i];
        if (f->key_part == 0) {
            continue;
        }
        if (count++ == 0) {
            json_begin_object(j);
        }
        json_key_text(j, f->name);
        put_field(json_value(j), p, f, c->kind == CHANGE_INSERT ? &f->value : &f->before, '"');
    }
    if (count == 0) {
        json_null(j);
    } else {
        json_end(j);
    }
}

static void put_ordinary_change(struct json_writer *j, const struct printing *p)
{
    if (p->change->kind <= CHANGE_DELETE) {
        put_key(j, p);
        put_old_and_new(j, p);
        return;
    }
    /* SQL deletes a range of row ids only to empty the table. */
    static const char *const keys[] = {"series", "first", "last"};
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        json_key(j, keys[i]);
        json_null(j);
    }
}

static void put_definitions(struct json_writer *j, const struct printing *p)
{
    const struct change *c = p->change;
    if (c->old_table != NULL && c->new_table != NULL &&
        strcmp(c->old_table->name, c->new_table->name) != 0) {
        json_put_str(j, "renamed_from", c->old_table->name);
    }
    change_definition_put(j, "old", c->old_table, p->printer);
    change_definition_put(j, "new", c->new_table, p->printer);
}

/* Writes the JSON members that depend on the kind of change. */
static void put_details(struct json_writer *j, const struct printing *p)
{
    const struct change *c = p->change;
    if (c->kind <= CHANGE_COMMIT) {
        char time[UTC_TEXT_SIZE];
        json_put_str(j, "commit_time", utc_text_print((int64_t)c->commit_time_us, 6, time));
    } else if (c->kind <= CHANGE_SET_TAGS && !table_kinds[c->table_kind].is_stored_by_time) {
        put_ordinary_change(j, p);
    } else if (c->kind <= CHANGE_SET_TAGS) {
        put_series_change(j, p);
    } else if (c->kind == CHANGE_EXPIRE) {
        put_bound(j, p, "before", c->time, false);
    } else if (c->kind <= CHANGE_DROP_DATABASE) {
        json_put_uint(j, "retention_ms", c->database_definition.retention_ms);
    } else {
        put_definitions(j, p);
    }
}

static void put_json(struct json_writer *j, const struct printing *p)
{
    const struct change *c = p->change;
    char lsn[LSN_TEXT_SIZE];
    json_begin_object(j);
    json_put_str(j, "lsn", lsn_print(c->lsn, lsn));
    json_put_uint(j, "seq", c->sequence);
    json_put_uint(j, "xid", c->xid);
    json_put_str(j, "kind", kind_names[c->kind]);
    if (c->database.size > 0) {
        json_key(j, "database");
        json_text(j, c->database);
    }
    if (c->table.size > 0) {
        json_key(j, "table");
        json_text(j, c->table);
    }
    put_details(j, p);
    json_end(j);
}

/* --- test_decoding --- */

static void put_name(struct buf *out, struct bytes name)
{
    bool plain = true;
    for (size_t i = 0; i < name.size; i++) {
        uint8_t c = name.data[i];
        plain = plain && (ascii_is_lower(c) || c == '_' || (i > 0 && ascii_is_digit(c)));
    }
    if (plain) {
        buf_put_bytes(out, name);
    } else {
        quote_put(out, name, '"', '"');
    }
}

static void put_attribute(struct buf *out, const struct printing *p, const struct change_field *f,
                          const struct change_value *v)
{
    put(out, " ");
    put_name(out, f->name);
    put(out, "[");
    if (f->type_oid != 0) {
        p->printer->put_type(f->type_oid, -1, out);
    } else {
        put(out, value_types[f->type].sql_name);
    }
    put(out, "]:");
    put_field(out, p, f, v, '\'');
}

static void put_tuple(struct buf *out, const struct printing *p, bool before)
{
    const struct change *c = p->change;
    bool has_time = table_kinds[c->table_kind].is_stored_by_time;
    if (has_time) {
        put_attribute(out, p, &c->columns[0], &(struct change_value){.word = (uint64_t)c->time});
    }
    for (size_t i = 1; i < c->column_count; i++) {
        const struct change_field *f = &c->columns[i];
        put_attribute(out, p, f, before ? &f->before : &f->value);
    }
    for (size_t i = 0; has_time && i < c->tag_count; i++) {
        put_attribute(out, p, &c->tags[i], &c->tags[i].value);
    }
}

static void put_upper(struct buf *out, const char *name)
{
    for (; *name != '\0'; name++) {
        buf_put_u8(out, *name == '_' ? ' ' : ascii_upper(*name));
    }
}

static void put_test_decoding(struct buf *out, const struct printing *p)
{
    const struct change *c = p->change;
    if (c->kind <= CHANGE_COMMIT) {
        put_upper(out, kind_names[c->kind]);
        buf_printf(out, " %" PRIu64, c->xid);
        return;
    }
    put(out, c->table.size > 0 ? "table " : "database ");
    put_name(out, c->database);
    if (c->table.size > 0) {
        put(out, ".");
        put_name(out, c->table);
    }
    put(out, ": ");
    put_upper(out, kind_names[c->kind]);
    put(out, ":");
    if (c->kind == CHANGE_UPDATE) {
        put(out, " old-key:");
        put_tuple(out, p, true);
        put(out, " new-tuple:");
    }
    if (c->kind <= CHANGE_DELETE) {
        put_tuple(out, p, c->kind == CHANGE_DELETE);
        return;
    }
    struct json_writer j = {.out = out};
    put(out, " ");
    json_begin_object(&j);
    put_details(&j, p);
    json_end(&j);
}

void change_text_put(struct buf *out, const struct change *c, enum slot_plugin plugin,
                     const struct declared_printer *printer)
{
    const struct printing p = {c, printer};
    if (plugin == SLOT_PLUGIN_TEST_DECODING) {
        put_test_decoding(out, &p);
    } else {
        put_json(&(struct json_writer){.out = out}, &p);
    }
}
