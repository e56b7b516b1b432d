/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/parser/sql_normalize.h"

#include "testkit/test.h"

TEST(sql_normalize, no_constant_and_no_comment_is_kept)
{
    static const char *const cases[][2] = {
        {"SELECT  v+1,'a''b'\n FROM \"T\" -- secret", "SELECT v+$1,$2 FROM \"T\""},
        {"ALTER USER u /* secret */ PASSWORD E'se\\'cret'", "ALTER USER u PASSWORD $1"},
        {"select $x$secret$x$, $2, 30d, 1e3", "select $3, $2, $4, $5"},
        {"INSERT INTO t (a, b) VALUES (1, f(2, 3)), (4, 5)",
         "INSERT INTO t (a, b) VALUES ($1, f($2, $3)) ..."},
        {"INSERT INTO t VALUES (1) ON CONFLICT DO UPDATE SET a = 1, b = 2",
         "INSERT INTO t VALUES ($1) ON CONFLICT DO UPDATE SET a = $2, b = $3"},
        {"VALUES (1), (2)", "VALUES ($1), ($2)"},
    };
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        struct buf out = {0};
        sql_statement_normalize(bytes_str(cases[i][0]), &out);
        buf_put_u8(&out, 0);
        EXPECT_STR((const char *)out.data, cases[i][1]);
        buf_deinit(&out);
    }
}

TEST(sql_normalize, a_long_text_is_cut)
{
    struct buf text = {0};
    struct buf out = {0};
    while (text.size < 3 * (size_t)SQL_STATEMENT_TEXT_SIZE_MAX) {
        buf_printf(&text, "a + 1 + ");
    }
    sql_statement_normalize(buf_bytes(&text), &out);
    EXPECT(out.size > SQL_STATEMENT_TEXT_SIZE_MAX / 2 &&
           out.size <= SQL_STATEMENT_TEXT_SIZE_MAX + 4);
    buf_deinit(&text);
    buf_deinit(&out);
}
