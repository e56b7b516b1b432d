/* SPDX-License-Identifier: Apache-2.0 */
/* The first byte chooses a declared type, and the rest is a stored value. It is refused as corrupt,
 * or it can be printed and stored again. */
#include "base/check.h"
#include "sql/catalog/sql_stored_type.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const enum sql_type types[] = {SQL_NUMERIC,
                                          SQL_UUID,
                                          SQL_INET,
                                          SQL_CIDR,
                                          SQL_INTERVAL,
                                          SQL_ARRAY_OF(SQL_NUMERIC),
                                          SQL_ARRAY_OF(SQL_JSONB),
                                          SQL_ARRAY_OF(SQL_TIMESTAMP)};
    struct sql_stored_type s;
    if (size == 0) {
        return 0;
    }
    CHECK(sql_stored_type_choose(types[data[0] % SQL_COUNT(types)], -1, 6, &s));
    struct sql_settings settings = {0};
    struct sql_context c;
    sql_context_init(&c, &settings, NULL);
    struct sql_arena a = {.context = &c};
    struct sql_datum first =
        sql_stored_decode(&a, &s, (struct sql_stored_value){0, bytes_of(data + 1, size - 1)});
    CHECK(first.null == sql_failed(&c));
    if (!first.null) {
        struct sql_stored_value again = sql_stored_encode(&a, &s, first.value);
        struct buf text = {0};
        CHECK(sql_stored_format(&a, &s, again, &text));
        CHECK(sql_compare(s.type, first.value, sql_stored_decode(&a, &s, again).value) == 0);
        buf_deinit(&text);
    }
    sql_arena_deinit(&a);
    sql_context_deinit(&c);
    return 0;
}
