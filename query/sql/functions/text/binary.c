/* SPDX-License-Identifier: Apache-2.0 */
/* Functions of bytea: encodings, digests, and single bytes and bits. */
#include <inttypes.h>

#include "base/openssl.h"
#include "base/secret.h"
#include "base/text/ascii.h"
#include "base/text/quote.h"
#include "sql/functions/sql_function.h"
#include "sql/functions/text/sql_chars.h"
#include "sql/types/sql_binary.h"
#include "sql/types/sql_encoding.h"
#include "sql/types/sql_text.h"

enum { BASE64_LINE_BYTES = 57 };

static void put_hex(struct bytes data, struct buf *out)
{
    quote_put_hex(out, "", data);
}

static void put_base64(struct bytes data, struct buf *out)
{
    for (struct cursor in = cursor_of(data); in.size > 0;) {
        bool is_full = in.size >= BASE64_LINE_BYTES;
        secret_put_base64(out, cursor_take(&in, is_full ? BASE64_LINE_BYTES : in.size));
        buf_put(out, "\n", is_full ? 1 : 0);
    }
}

static void put_escaped(struct bytes data, struct buf *out)
{
    for (size_t i = 0; i < data.size; i++) {
        uint8_t c = data.data[i];
        if (c == 0 || c >= 0x80) {
            buf_printf(out, "\\%03o", c);
        } else {
            buf_put(out, "\\", c == '\\' ? 1 : 0);
            buf_put_u8(out, c);
        }
    }
}

static bool fail_encoding(struct sql_call *call, const char *known)
{
    struct bytes name = sql_text_arg(call, 1);
    sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE, "unrecognized encoding: \"%.*s\"",
             (int)name.size, (const char *)name.data);
    sql_hint(call->context, "The encodings are %s.", known);
    return false;
}

static bool encode(struct sql_call *call)
{
    struct bytes name = sql_text_arg(call, 1);
    struct buf out = {0};
    if (ascii_is_word(name, "hex")) {
        put_hex(sql_text_arg(call, 0), &out);
    } else if (ascii_is_word(name, "base64")) {
        put_base64(sql_text_arg(call, 0), &out);
    } else if (ascii_is_word(name, "escape")) {
        put_escaped(sql_text_arg(call, 0), &out);
    } else {
        return fail_encoding(call, "hex, base64 and escape");
    }
    return sql_return_buf(call, &out);
}

static bool read_base64(struct bytes text, struct buf *out)
{
    struct buf digits = {0};
    for (size_t at = 0; at < text.size; at++) {
        buf_put(&digits, text.data + at, ascii_is_space(text.data[at]) ? 0 : 1);
    }
    bool is_valid = secret_read_base64(buf_bytes(&digits), out);
    buf_deinit(&digits);
    return is_valid;
}

/* Implements decode(). The encodings hex and escape are the two text forms of bytea, so its input
 * parser handles them. */
static bool decode(struct sql_call *call)
{
    struct bytes text = sql_text_arg(call, 0);
    struct bytes name = sql_text_arg(call, 1);
    struct buf out = {0};
    if (ascii_is_word(name, "base64")) {
        if (!read_base64(text, &out)) {
            sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE, "invalid base64 data");
        }
        return sql_return_buf(call, &out);
    }
    if (ascii_is_word(name, "hex")) {
        buf_put(&out, "\\x", 2);
    } else if (!ascii_is_word(name, "escape")) {
        return fail_encoding(call, "hex, base64 and escape");
    } else if (text.size >= 2 && memcmp(text.data, "\\x", 2) == 0) {
        return sql_fail(call->context, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                        "invalid input syntax for type bytea");
    }
    buf_put_bytes(&out, text);
    bool ok = sql_input(call->arena, SQL_BYTEA, buf_bytes(&out), &call->result);
    buf_deinit(&out);
    return ok;
}

static bool convert(struct sql_call *call)
{
    struct bytes data = sql_text_arg(call, 0);
    const struct sql_encoding *encoding = sql_encoding_find(sql_text_arg(call, 1));
    bool to_text = call->result_type == SQL_TEXT;
    if (encoding == NULL) {
        return fail_encoding(call, SQL_ENCODING_NAMES);
    }
    if (!encoding->converts) {
        return (!to_text || sql_check_encoding(call->context, data)) && sql_return_part(call, data);
    }
    struct buf out = {0};
    struct err e;
    if (sql_encoding_convert(encoding, to_text ? SQL_TO_UTF8 : SQL_FROM_UTF8, data, &out, &e) !=
        ERR_OK) {
        sql_fail(call->context, SQLSTATE_UNTRANSLATABLE_CHARACTER, "%s", e.text);
    } else if (to_text) {
        sql_check_encoding(call->context, buf_bytes(&out));
    }
    return sql_return_buf(call, &out);
}

/* Fails where the system's configuration of OpenSSL disables the algorithm. */
static bool digest_argument(struct sql_call *call, const EVP_MD *algorithm, uint8_t *digest)
{
    struct bytes data = sql_text_arg(call, 0);
    return EVP_Digest(data.data, data.size, digest, NULL, algorithm, NULL) == 1 ||
           sql_fail(call->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "this digest is disabled in the configuration of OpenSSL");
}

static bool md5(struct sql_call *call)
{
    uint8_t digest[EVP_MAX_MD_SIZE];
    if (!digest_argument(call, EVP_md5(), digest)) {
        return false;
    }
    struct buf out = {0};
    put_hex(bytes_of(digest, (size_t)EVP_MD_get_size(EVP_md5())), &out);
    return sql_return_buf(call, &out);
}

/* 'variant' is the size of the digest. */
static bool sha(struct sql_call *call)
{
    size_t size = (size_t)call->function->variant;
    const EVP_MD *algorithm = size == SHA256_DIGEST_LENGTH   ? EVP_sha256()
                              : size == SHA384_DIGEST_LENGTH ? EVP_sha384()
                                                             : EVP_sha512();
    uint8_t digest[EVP_MAX_MD_SIZE];
    if (!digest_argument(call, algorithm, digest)) {
        return false;
    }
    return sql_return_text(call, bytes_of(digest, size));
}

static bool to_hex(struct sql_call *call)
{
    uint64_t bits = (uint64_t)call->args[0].integer;
    struct buf out = {0};
    buf_printf(&out, "%" PRIx64, call->types[0] == SQL_INT4 ? (uint32_t)bits : bits);
    return sql_return_buf(call, &out);
}

/* Implements get_byte(), get_bit() and, with a third argument, set_byte() and set_bit(). 'variant'
 * is the width in bits. */
static bool access_part(struct sql_call *call)
{
    struct bytes data = sql_text_arg(call, 0);
    int64_t width = call->function->variant;
    int64_t index = call->args[1].integer;
    int64_t count = (int64_t)data.size * 8 / width;
    if (index < 0 || index >= count) {
        return sql_fail(call->context, SQLSTATE_ARRAY_SUBSCRIPT_ERROR,
                        "index %" PRId64 " out of valid range, 0..%" PRId64, index, count - 1);
    }
    int64_t at = index * width / 8;
    int64_t shift = index * width % 8;
    int64_t mask = (INT64_C(1) << width) - 1;
    if (call->count == 2) {
        return sql_return_integer(call, data.data[at] >> shift & mask);
    }
    int64_t value = call->args[2].integer;
    if (width == 1 && (value & mask) != value) {
        return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE, "new bit must be 0 or 1");
    }
    uint8_t *copy = memcpy(sql_take(call->arena, data.size), data.data, data.size);
    copy[at] = (uint8_t)((copy[at] & ~(mask << shift)) | (value & mask) << shift);
    return sql_return_part(call, bytes_of(copy, data.size));
}

static bool bit_count(struct sql_call *call)
{
    struct bytes data = sql_text_arg(call, 0);
    int64_t count = 0;
    for (size_t i = 0; i < data.size; i++) {
        count += __builtin_popcount(data.data[i]);
    }
    return sql_return_integer(call, count);
}

static const struct sql_function functions[] = {
    {"encode", SQL_TEXT, {SQL_BYTEA, SQL_TEXT}, .call = encode},
    {"decode", SQL_BYTEA, {SQL_TEXT, SQL_TEXT}, .call = decode},
    {"convert_from", SQL_TEXT, {SQL_BYTEA, SQL_NAME}, .call = convert},
    {"convert_to", SQL_BYTEA, {SQL_TEXT, SQL_NAME}, .call = convert},
    {"md5", SQL_TEXT, {SQL_TEXT}, .call = md5},
    {"md5", SQL_TEXT, {SQL_BYTEA}, .call = md5},
    {"sha256", SQL_BYTEA, {SQL_BYTEA}, sha, .variant = SHA256_DIGEST_LENGTH},
    {"sha384", SQL_BYTEA, {SQL_BYTEA}, sha, .variant = SHA384_DIGEST_LENGTH},
    {"sha512", SQL_BYTEA, {SQL_BYTEA}, sha, .variant = SHA512_DIGEST_LENGTH},
    {"to_hex", SQL_TEXT, {SQL_INT4}, .call = to_hex},
    {"to_hex", SQL_TEXT, {SQL_INT8}, .call = to_hex},
    {"get_byte", SQL_INT4, {SQL_BYTEA, SQL_INT4}, access_part, .variant = 8},
    {"get_bit", SQL_INT4, {SQL_BYTEA, SQL_INT8}, access_part, .variant = 1},
    {"set_byte", SQL_BYTEA, {SQL_BYTEA, SQL_INT4, SQL_INT4}, access_part, .variant = 8},
    {"set_bit", SQL_BYTEA, {SQL_BYTEA, SQL_INT8, SQL_INT4}, access_part, .variant = 1},
    {"bit_count", SQL_INT8, {SQL_BYTEA}, .call = bit_count},
};

const struct sql_function_set sql_binary_functions = {functions, SQL_COUNT(functions)};
