/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes RowDescription and DataRow messages, and prints them through a record_writer. */
#include "cli/sql/sql_printer.h"

#include "base/mem.h"
#include "rpc/pg_message.h"

enum { OID_BOOL = 16 };

/* Whether the type OID is int8, int2, int4, oid, float4, float8 or numeric. */
static bool is_number(uint32_t oid)
{
    return oid == 20 || oid == 21 || oid == 23 || oid == 26 || oid == 700 || oid == 701 ||
           oid == 1700;
}

static bool is_taken(const struct sql_printer *p, size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(p->names[i], name) == 0) {
            return true;
        }
    }
    return false;
}

static char *name_column(const struct sql_printer *p, size_t column, const char *wanted)
{
    char *name = mem_strdup(wanted);
    for (size_t n = column + 1; p->style.format == FORMAT_JSON && is_taken(p, column, name); n++) {
        mem_free(name);
        name = mem_format("%s_%zu", wanted, n);
    }
    return name;
}

bool sql_printer_begin(struct sql_printer *p, struct bytes row_description)
{
    if (p->names != NULL) {
        return false;
    }
    struct cursor in = cursor_of(row_description);
    size_t count = pg_take_u16(&in);
    p->names = (char **)mem_array(count + 1, sizeof *p->names);
    p->types = mem_array(count + 1, sizeof *p->types);
    for (p->column_count = 0; p->column_count < count && !in.bad; p->column_count++) {
        p->names[p->column_count] = name_column(p, p->column_count, pg_take_string(&in));
        (void)cursor_take(&in, 6);
        p->types[p->column_count] = pg_take_u32(&in);
        (void)cursor_take(&in, 8);
    }
    if (cursor_done(&in) && count > 0) {
        p->writer = record_open(p->out, &p->style, (const char *const *)p->names, count);
        record_keep_lines(p->writer);
    }
    if (p->writer != NULL && p->escape_formulas) {
        record_escape_formulas(p->writer);
    }
    return cursor_done(&in);
}

static void put_value(struct sql_printer *p, uint32_t type, struct bytes value)
{
    if (value.data == NULL) {
        record_null(p->writer);
    } else if (type == OID_BOOL) {
        record_bool(p->writer, bytes_equal(value, bytes_str("t")));
    } else if (is_number(type)) {
        buf_reset(&p->number);
        buf_put_bytes(&p->number, value);
        buf_put_u8(&p->number, 0);
        record_number(p->writer, (const char *)p->number.data);
    } else {
        record_text(p->writer, value);
    }
}

bool sql_printer_row(struct sql_printer *p, struct bytes data_row)
{
    struct cursor in = cursor_of(data_row);
    if (p->names == NULL || pg_take_u16(&in) != p->column_count) {
        return false;
    }
    for (size_t i = 0; i < p->column_count && p->writer != NULL; i++) {
        put_value(p, p->types[i], pg_take_value(&in));
    }
    return cursor_done(&in);
}

bool sql_printer_end(struct sql_printer *p, bool complete)
{
    if (p->names == NULL) {
        return false;
    }
    if (p->writer != NULL) {
        struct json_writer *json = record_json(p->writer);
        if (json != NULL) {
            json_put_uint(json, "rows_total", record_count(p->writer));
            json_put_bool(json, "complete", complete);
        }
        record_close(p->writer);
    }
    for (size_t i = 0; i < p->column_count; i++) {
        mem_free(p->names[i]);
    }
    mem_free((void *)p->names);
    mem_free(p->types);
    buf_deinit(&p->number);
    *p = (struct sql_printer){
        .out = p->out, .style = p->style, .escape_formulas = p->escape_formulas};
    return true;
}
