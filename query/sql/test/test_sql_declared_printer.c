/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/catalog/sql_declared_printer.h"

#include "testkit/test.h"

enum { DATE_OID = 1082, TIMESTAMP_OID = 1114, NUMERIC_OID = 1700, UUID_OID = 2950 };
enum { NUMERIC_10_2 = (10 << 16 | 2) + 4 };

/* "type value"; a value that cannot be read is left out. */
static void expect_text(struct declared_value v, const char *expected)
{
    struct buf text = {0};
    sql_declared_printer.put_type(v.type_oid, v.modifier, &text);
    buf_put_u8(&text, ' ');
    size_t size = text.size;
    bool ok = sql_declared_printer.put_value(&v, &text);
    EXPECT(ok == (text.size > size));
    buf_put_u8(&text, 0);
    EXPECT_STR((const char *)text.data, expected);
    buf_deinit(&text);
}

TEST(sql_declared_printer, a_stored_value_shows_as_its_text)
{
    expect_text((struct declared_value){NUMERIC_OID, NUMERIC_10_2, VALUE_INT64, 6, 1230, {0}},
                "numeric(10,2) 12.30");
    expect_text((struct declared_value){DATE_OID, -1, VALUE_INT64, 6, 1, {0}}, "date 1970-01-02");
    expect_text((struct declared_value){TIMESTAMP_OID, -1, VALUE_TIMESTAMP, 9, 1, {0}},
                "timestamp without time zone 1970-01-01 00:00:00.000000001");
}

TEST(sql_declared_printer, bytes_of_another_type_are_refused)
{
    expect_text((struct declared_value){UUID_OID, -1, VALUE_BYTES, 6, 0, bytes_str("ab")}, "uuid ");
    expect_text((struct declared_value){UUID_OID, -1, VALUE_INT64, 6, 0, {0}}, "uuid ");
}
