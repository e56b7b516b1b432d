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

TEST(sql_rows, texts_that_alternate_in_a_batch_share_their_copies)
{
    static const struct sql_settings settings = {0};
    static const enum sql_type type = SQL_TEXT;
    const struct bytes texts[] = {bytes_str("a"), bytes_str("b")};
    union sql_value values[100];
    for (size_t i = 0; i < SQL_COUNT(values); i++) {
        values[i].text = &texts[i % 2];
    }
    struct sql_context c;
    struct sql_rows rows;
    sql_context_init(&c, &settings, NULL);
    sql_rows_init(&rows, &c, &type, 1);
    sql_rows_append(&rows, &(struct sql_vector){values, NULL}, NULL, SQL_COUNT(values));
    const union sql_value *stored = sql_rows_vector(&rows, 0, 0).values;
    for (size_t i = 0; i < SQL_COUNT(values); i++) {
        EXPECT(stored[i].text == stored[i % 2].text && stored[i].text != values[i].text);
        EXPECT(bytes_equal(*stored[i].text, texts[i % 2]));
    }
    sql_rows_deinit(&rows);
}

TEST(sql_rows, equal_short_texts_share_a_copy_which_other_rows_can_adopt)
{
    enum { COUNT = 100 };
    static const struct sql_settings settings = {0};
    static const enum sql_type type = SQL_TEXT;
    struct bytes texts[COUNT];
    union sql_value values[COUNT];
    for (size_t i = 0; i < COUNT; i++) {
        texts[i] = bytes_str(i % 2 == 0 ? "a" : "a ");
        values[i].text = &texts[i];
    }
    struct sql_context c[2];
    struct sql_rows rows[2];
    for (size_t i = 0; i < 2; i++) {
        sql_context_init(&c[i], &settings, NULL);
        sql_rows_init(&rows[i], &c[i], &type, 1);
    }
    sql_rows_append(&rows[1], &(struct sql_vector){values, NULL}, NULL, COUNT);
    sql_rows_add(&rows[1], &(struct sql_datum){.null = true});
    sql_rows_reserve(&rows[0], 100000);
    sql_rows_adopt(&rows[0], &rows[1]);
    sql_rows_deinit(&rows[1]);
    EXPECT_UINT(c[1].memory_used, 0);
    sql_rows_trim(&rows[0]);
    EXPECT_UINT(rows[0].capacity, COUNT + 1);
    sql_rows_add(&rows[0], &(struct sql_datum){.value = values[1]});
    struct sql_vector v = sql_rows_vector(&rows[0], 0, 0);
    for (size_t i = 0; i < COUNT; i++) {
        EXPECT(v.values[i].text == v.values[i % 2].text);
        EXPECT(bytes_equal(*v.values[i].text, texts[i]));
    }
    EXPECT(sql_is_null(v, COUNT));
    sql_rows_deinit(&rows[0]);
    EXPECT_UINT(c[0].memory_used, 0);
}
