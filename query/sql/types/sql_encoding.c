/* SPDX-License-Identifier: Apache-2.0 */
/* PostgreSQL's names of encodings, and the conversion of texts and of values in binary form. */
#include "sql/types/sql_encoding.h"

#include <stdio.h>

#include "base/check.h"
#include "base/text/ascii.h"
#include "base/utf8.h"
#include "csv/csv_charset.h"

enum { NAME_SIZE = 16, ARRAY_HEADER_SIZE = 20 };

static const struct sql_encoding encodings[] = {
    {"SQL_ASCII", 0, false, "SQL_ASCII"},  {"UTF8", 6, false, "UNICODE"},
    {"LATIN1", 8, true, "ISO-8859-1"},     {"WIN1250", 29, true, "WINDOWS-1250"},
    {"WIN1251", 23, true, "WINDOWS-1251"}, {"WIN1252", 24, true, "WINDOWS-1252"},
};

static const char *letters_of(struct bytes name, char letters[NAME_SIZE])
{
    size_t size = 0;
    for (size_t i = 0; i < name.size && size + 1 < NAME_SIZE; i++) {
        if (ascii_is_alnum(name.data[i])) {
            letters[size++] = (char)(name.data[i] | ' '); /* lower case; digits stay */
        }
    }
    letters[size] = 0;
    return letters;
}

const struct sql_encoding *sql_encoding_find(struct bytes name)
{
    char wanted[NAME_SIZE];
    char known[NAME_SIZE];
    (void)letters_of(name, wanted);
    for (size_t i = 0; i < SQL_COUNT(encodings); i++) {
        if (strcmp(wanted, letters_of(bytes_str(encodings[i].name), known)) == 0 ||
            strcmp(wanted, letters_of(bytes_str(encodings[i].alias), known)) == 0) {
            return &encodings[i];
        }
    }
    return NULL;
}

const struct sql_encoding *sql_encoding_of_number(int64_t number)
{
    for (size_t i = 0; i < SQL_COUNT(encodings); i++) {
        if (encodings[i].number == number) {
            return &encodings[i];
        }
    }
    return NULL;
}

/* --- texts --- */

static enum err_code refuse(struct bytes sequence, const char *from, const char *to, struct err *e)
{
    char printed[4 * sizeof " 0xff"] = "";
    for (size_t i = 0; i < sequence.size; i++) {
        size_t used = strlen(printed);
        (void)snprintf(printed + used, sizeof printed - used, " 0x%02x", sequence.data[i]);
    }
    return err_set(e, ERR_INVALID,
                   "character with byte sequence%s in encoding \"%s\" has no equivalent in "
                   "encoding \"%s\"",
                   printed, from, to);
}

enum err_code sql_encoding_convert(const struct sql_encoding *encoding,
                                   enum sql_direction direction, struct bytes text, struct buf *out,
                                   struct err *e)
{
    CHECK(encoding->converts);
    if (utf8_is_valid(text) && utf8_count(text) == text.size) { /* ASCII */
        buf_put_bytes(out, text);
        return ERR_OK;
    }
    bool reads = direction == SQL_TO_UTF8;
    struct csv_charset *c = NULL;
    enum err_code code = csv_charset_open(reads ? encoding->alias : "UTF-8",
                                          reads ? "UTF-8" : encoding->alias, &c, e);
    while (code == ERR_OK && !csv_charset_convert(c, &text, true, out)) {
        size_t size = reads || utf8_size(text) == 0 ? 1 : utf8_size(text);
        if (direction == SQL_FROM_UTF8_LOSSY) {
            buf_put_u8(out, '?');
        } else {
            code = refuse(bytes_of(text.data, size), reads ? encoding->name : "UTF8",
                          reads ? "UTF8" : encoding->name, e);
        }
        text = bytes_of(text.data + size, text.size - size);
    }
    csv_charset_close(c);
    return code;
}

/* --- binary forms --- */

/* Converts the items of a binary array or record. Each is preceded by its size, and in a record
 * also by its type OID. */
static enum err_code convert_items(const struct sql_encoding *encoding,
                                   enum sql_direction direction, enum sql_type type,
                                   struct cursor *in, struct buf *out, struct err *e)
{
    bool is_record = type == SQL_RECORD;
    size_t head_size = is_record ? 8 : 4;
    enum err_code code = ERR_OK;
    while (in->size >= head_size && code == ERR_OK) {
        enum sql_type item = is_record ? sql_type_of_oid(bytes_get_u32_big_endian(in->data))
                                       : sql_type_element(type);
        uint32_t size = bytes_get_u32_big_endian(in->data + head_size - 4);
        if (size != UINT32_MAX && size > in->size - head_size) {
            break;
        }
        buf_put_bytes(out, cursor_take(in, head_size));
        if (size != UINT32_MAX) {
            size_t start = out->size;
            code = sql_encoding_convert_binary(encoding, direction, item, cursor_take(in, size),
                                               out, e);
            bytes_put_u32(out->data + start - 4, __builtin_bswap32((uint32_t)(out->size - start)));
        }
    }
    return code;
}

enum err_code sql_encoding_convert_binary(const struct sql_encoding *encoding,
                                          enum sql_direction direction, enum sql_type type,
                                          struct bytes value, struct buf *out, struct err *e)
{
    bool is_bytes =
        sql_type_is_bytes(type) || type == SQL_CHAR || (type >= SQL_UUID && type <= SQL_CIDR);
    if (sql_type_storage(type) == SQL_AS_TEXT && !is_bytes) {
        return sql_encoding_convert(encoding, direction, value, out, e);
    }
    struct cursor in = cursor_of(value);
    size_t header_size = type == SQL_RECORD ? 4 : ARRAY_HEADER_SIZE;
    /* No record is accepted as input, so a client cannot choose the depth of this recursion. */
    bool has_items = type == SQL_RECORD ? direction != SQL_TO_UTF8 : type >= SQL_ARRAY;
    enum err_code code = ERR_OK;
    if (has_items && in.size > header_size) {
        buf_put_bytes(out, cursor_take(&in, header_size));
        code = convert_items(encoding, direction, type, &in, out, e);
    }
    buf_put(out, in.data, in.size);
    return code;
}

bool sql_encoding_import(struct sql_arena *a, const struct sql_encoding *encoding,
                         enum sql_type binary_type, struct bytes *value)
{
    struct buf converted = {0};
    struct err e;
    enum sql_type type = binary_type != SQL_NONE ? binary_type : SQL_TEXT;
    if (sql_encoding_convert_binary(encoding, SQL_TO_UTF8, type, *value, &converted, &e) !=
        ERR_OK) {
        sql_fail(a->context, SQLSTATE_UNTRANSLATABLE_CHARACTER, "%s", e.text);
    } else if (converted.size != value->size) {
        *value = bytes_of(sql_string(a, buf_bytes(&converted)), converted.size);
    }
    buf_deinit(&converted);
    return !sql_failed(a->context);
}
