/* SPDX-License-Identifier: Apache-2.0 */
/* Converts between UTF-8 and the client encodings LATIN1 and WIN1252, for texts and for values in
 * binary form. */
#include "sql/types/sql_encoding.h"

#include <stdio.h>

#include "base/check.h"
#include "base/text/ascii.h"
#include "base/utf8.h"

enum { SQL_ASCII, UTF8, LATIN1, WIN1252 };
enum { FIRST_HIGH = 0x80, FIRST_LATIN = 0xa0, NAME_SIZE = 16, ARRAY_HEADER_SIZE = 20 };

static const struct sql_encoding encodings[] = {
    [SQL_ASCII] = {"SQL_ASCII", 0, false},
    [UTF8] = {"UTF8", 6, false},
    [LATIN1] = {"LATIN1", 8, true},
    [WIN1252] = {"WIN1252", 24, true},
};

/* The code points of the bytes 0x80 to 0x9f, where WIN1252 differs from LATIN1. 0 marks an
 * undefined byte. */
static const uint16_t windows_characters[FIRST_LATIN - FIRST_HIGH] = {
    0x20ac, 0,      0x201a, 0x0192, 0x201e, 0x2026, 0x2020, 0x2021, 0x02c6, 0x2030, 0x0160,
    0x2039, 0x0152, 0,      0x017d, 0,      0,      0x2018, 0x2019, 0x201c, 0x201d, 0x2022,
    0x2013, 0x2014, 0x02dc, 0x2122, 0x0161, 0x203a, 0x0153, 0,      0x017e, 0x0178};

const struct sql_encoding *sql_encoding_find(struct bytes name)
{
    static const struct {
        const char *letters;
        size_t index;
    } spellings[] = {{"utf8", UTF8},          {"unicode", UTF8},    {"sqlascii", SQL_ASCII},
                     {"latin1", LATIN1},      {"iso88591", LATIN1}, {"win1252", WIN1252},
                     {"windows1252", WIN1252}};
    char letters[NAME_SIZE] = "";
    for (size_t i = 0, size = 0; i < name.size && size + 1 < sizeof letters; i++) {
        if (ascii_is_alnum(name.data[i])) {
            letters[size++] = (char)(name.data[i] | ' '); /* lower case; digits stay */
        }
    }
    for (size_t i = 0; i < SQL_COUNT(spellings); i++) {
        if (strcmp(letters, spellings[i].letters) == 0) {
            return &encodings[spellings[i].index];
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

/* Returns the code point of a non-ASCII byte, or 0 if the byte is undefined. */
static uint32_t character_of(const struct sql_encoding *encoding, uint8_t byte)
{
    bool differs = encoding == &encodings[WIN1252] && byte < FIRST_LATIN;
    return differs ? windows_characters[byte - FIRST_HIGH] : byte;
}

/* Returns the byte for a non-ASCII UTF-8 sequence, or 0 if the encoding lacks that character. */
static uint8_t byte_of(const struct sql_encoding *encoding, struct bytes sequence)
{
    uint32_t character = sequence.data[0] & (0x7fU >> sequence.size);
    for (size_t i = 1; i < sequence.size; i++) {
        character = character << 6 | (sequence.data[i] & 0x3fU);
    }
    if (character >= FIRST_LATIN && character <= UINT8_MAX) {
        return (uint8_t)character;
    }
    for (uint8_t byte = FIRST_HIGH; sequence.size > 1 && byte < FIRST_LATIN; byte++) {
        if (character_of(encoding, byte) == character) {
            return byte;
        }
    }
    return 0;
}

static void put_utf8(uint32_t character, struct buf *out)
{
    if (character < 0x800) {
        buf_put_u8(out, (uint8_t)(0xc0 | character >> 6));
    } else {
        buf_put_u8(out, (uint8_t)(0xe0 | character >> 12));
        buf_put_u8(out, (uint8_t)(0x80 | (character >> 6 & 0x3f)));
    }
    buf_put_u8(out, (uint8_t)(0x80 | (character & 0x3f)));
}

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

/* Converts the first character, which is not ASCII. */
static enum err_code convert_character(const struct sql_encoding *encoding,
                                       enum sql_direction direction, struct cursor *in,
                                       struct buf *out, struct err *e)
{
    size_t size = direction == SQL_TO_UTF8 ? 1 : utf8_size(bytes_of(in->data, in->size));
    struct bytes sequence = cursor_take(in, size > 0 ? size : 1);
    if (direction == SQL_TO_UTF8) {
        uint32_t character = character_of(encoding, sequence.data[0]);
        if (character == 0) {
            return refuse(sequence, encoding->name, "UTF8", e);
        }
        put_utf8(character, out);
        return ERR_OK;
    }
    uint8_t byte = byte_of(encoding, sequence);
    if (byte == 0 && direction == SQL_FROM_UTF8) {
        return refuse(sequence, "UTF8", encoding->name, e);
    }
    buf_put_u8(out, byte != 0 ? byte : '?');
    return ERR_OK;
}

enum err_code sql_encoding_convert(const struct sql_encoding *encoding,
                                   enum sql_direction direction, struct bytes text, struct buf *out,
                                   struct err *e)
{
    CHECK(encoding->converts);
    enum err_code code = ERR_OK;
    for (struct cursor in = cursor_of(text); in.size > 0 && code == ERR_OK;) {
        size_t ascii = 0;
        while (ascii < in.size && in.data[ascii] < FIRST_HIGH) {
            ascii++;
        }
        if (ascii > 0) {
            buf_put_bytes(out, cursor_take(&in, ascii));
        } else {
            code = convert_character(encoding, direction, &in, out, e);
        }
    }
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
