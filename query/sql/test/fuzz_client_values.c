/* SPDX-License-Identifier: Apache-2.0 */
/* The first byte chooses a type and a form, and the rest is a client's value of that type. It goes
 * through the conversion of encodings and through the type's input. A value that is accepted must
 * come back the same from its text form and from its binary form. */
#include "base/check.h"
#include "base/utf8.h"
#include "sql/types/sql_binary.h"
#include "sql/types/sql_encoding.h"
#include "sql/types/sql_text.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void convert_both_ways(enum sql_type type, struct bytes value)
{
    const struct sql_encoding *encoding = sql_encoding_find(bytes_str("WIN1252"));
    struct buf wide = {0};
    struct buf back = {0};
    if (sql_encoding_convert_binary(encoding, SQL_TO_UTF8, type, value, &wide, NULL) == ERR_OK) {
        enum err_code code = sql_encoding_convert_binary(encoding, SQL_FROM_UTF8, type,
                                                         buf_bytes(&wide), &back, NULL);
        CHECK(code == ERR_OK);
        CHECK(bytes_equal(buf_bytes(&back), value));
        CHECK(type != SQL_TEXT || utf8_is_valid(buf_bytes(&wide)));
    }
    buf_deinit(&wide);
    buf_deinit(&back);
}

static void check_round_trip(struct sql_arena *a, enum sql_type type, union sql_value value,
                             bool binary)
{
    struct buf form = {0};
    union sql_value back;
    if (binary) {
        sql_binary_format(type, value, &form);
    } else {
        sql_format(a->context, type, value, &form);
    }
    CHECK((binary ? sql_binary_input : sql_input)(a, type, buf_bytes(&form), &back));
    CHECK(sql_compare(type, value, back) == 0);
    CHECK(sql_hash(type, value) == sql_hash(type, back));
    buf_deinit(&form);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const enum sql_type types[] = {SQL_UUID,  SQL_INET, SQL_CIDR,
                                          SQL_JSONB, SQL_DATE, SQL_BPCHAR};
    if (size == 0) {
        return 0;
    }
    bool binary = (data[0] & 1) != 0;
    enum sql_type type = types[data[0] / 4 % SQL_COUNT(types)];
    type = (data[0] & 2) != 0 ? SQL_ARRAY_OF(type) : type;
    struct bytes value = bytes_of(data + 1, size - 1);
    convert_both_ways(type >= SQL_ARRAY ? SQL_ARRAY_OF(SQL_TEXT) : SQL_TEXT, value);
    struct sql_settings settings = {0};
    struct sql_context c;
    sql_context_init(&c, &settings, NULL);
    struct sql_arena arena = {.context = &c};
    union sql_value result;
    bool ok = binary ? sql_binary_input(&arena, type, value, &result)
                     : sql_check_encoding(&c, value) && sql_input(&arena, type, value, &result);
    CHECK(ok != sql_failed(&c));
    if (ok) {
        check_round_trip(&arena, type, result, false);
        check_round_trip(&arena, type, result, true);
    }
    sql_arena_deinit(&arena);
    sql_context_deinit(&c);
    return 0;
}
