/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/sql_fixture.h"
#include "sql/types/sql_rows.h"

TEST(sql_rows, rows_own_their_values_and_return_their_memory)
{
    static const struct sql_settings settings = {0};
    static const enum sql_type type = SQL_TEXT;
    struct sql_context c;
    struct sql_rows rows;
    sql_context_init(&c, &settings, NULL);
    sql_rows_init(&rows, &c, &type, 1);
    char letter = 0;
    struct bytes text = bytes_of(&letter, 1);
    for (int i = 0; i < 100; i++) {
        letter = (char)i;
        sql_rows_add(&rows, &(struct sql_datum){.value.text = &text, .null = i == 50});
    }
    struct sql_vector v = sql_gather(&rows.arena, sql_rows_vector(&rows, 0, 0),
                                     (const uint32_t[]){7, 50, SQL_NO_ROW}, 3);
    EXPECT_INT(v.values[0].text->data[0], 7);
    EXPECT(!sql_is_null(v, 0) && sql_is_null(v, 1) && sql_is_null(v, 2));
    EXPECT(c.memory_used > 0);
    sql_rows_deinit(&rows);
    EXPECT_UINT(c.memory_used, 0);
}
