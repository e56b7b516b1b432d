/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/executor/repeats.h"

#include "sql/test/sql_fixture.h"

enum { ROWS = 500 };

TEST(repeats, rows_repeat_only_if_all_columns_and_nulls_are_equal)
{
    union sql_value values[2][ROWS];
    uint8_t nulls[ROWS];
    for (size_t i = 0; i < ROWS; i++) {
        values[0][i].integer = (int64_t)(i % 3);
        nulls[i] = i % 5 == 4;
        values[1][i].integer = (int64_t)(nulls[i] != 0 ? i : i % 5);
    }
    const struct sql_vector vectors[] = {{values[0], NULL}, {values[1], nulls}};
    struct sql_repeats r;
    REQUIRE(sql_find_repeats(vectors, 2, ROWS, &r));
    EXPECT_UINT(r.count, 15);
    for (size_t i = 0; i < ROWS; i++) {
        EXPECT_UINT(r.firsts[r.places[i]], i % 15);
    }
}

TEST(repeats, the_search_gives_up_when_many_rows_differ)
{
    union sql_value values[ROWS];
    struct sql_repeats r;
    for (size_t i = 0; i < ROWS; i++) {
        values[i].integer = i < 100 ? 0 : (int64_t)i;
    }
    EXPECT(sql_find_repeats(&(struct sql_vector){values, NULL}, 1, 120, &r));
    EXPECT(!sql_find_repeats(&(struct sql_vector){values, NULL}, 1, ROWS, &r));
    EXPECT(!sql_find_repeats(&(struct sql_vector){values + 100, NULL}, 1, 100, &r));
}

/* Row n has i = n, and as s a null or the digit n % 5. */
static void open_with_digits(struct sql_fixture *f, bool is_in_parts)
{
    struct buf rows = {0};
    sql_fixture_open(f);
    for (int n = 0; n < ROWS; n++) {
        buf_printf(&rows, "%d %d - - %c\n", 10000 + n, n, n % 5 == 4 ? '-' : '0' + (n % 5));
    }
    buf_put_u8(&rows, 0);
    EXPECT_OK(put(&f->store, "c 3 true", (const char *)rows.data));
    EXPECT_OK(is_in_parts ? checkpoint(&f->store, NULL) : ERR_OK);
    buf_deinit(&rows);
}

TEST(repeats, conditions_and_groups_of_repeated_texts_see_each_row)
{
    for (int is_in_parts = 0; is_in_parts < 2; is_in_parts++) {
        struct sql_fixture f;
        open_with_digits(&f, is_in_parts != 0);
        EXPECT_SQL_IN(&f, "SELECT s, count(*), min(i) FROM m WHERE rack = 3 GROUP BY 1 ORDER BY 1",
                      "0|100|0\n1|100|1\n2|100|2\n3|100|3\nNULL|100|4");
        EXPECT_SQL_IN(&f,
                      "SELECT count(*), max(i) FROM m WHERE rack = 3 AND i % 2 = 0 AND "
                      "coalesce(s, host) IN ('1', 'c')",
                      "100|496");
        EXPECT_SQL_IN(&f, "SELECT count(*) FROM m WHERE rack = 3 AND s > '1' AND s <> '3'", "100");
        EXPECT_SQL_IN(&f,
                      "SELECT sum(CASE WHEN i % 5 > 0 THEN 6 / s::int END) FROM m WHERE rack = 3",
                      "1100");
        EXPECT_SQL_IN(&f, "SELECT sum(6 / s::int) FROM m WHERE rack = 3", "ERROR 22012");
        EXPECT_SQL_IN(&f, "SELECT count(DISTINCT s || random()) FROM m WHERE rack = 3", "400");
        sql_fixture_close(&f);
    }
}

/* ILIKE has no shortcut, and gives the same for lower case. */
TEST(repeats, like_with_only_percent_signs_agrees_with_the_general_matcher)
{
    EXPECT_SQL("SELECT count(*) FILTER (WHERE (t LIKE p) <> (t ILIKE p) OR (t NOT LIKE p) = "
               "(t ILIKE p)), count(*) FILTER (WHERE t LIKE p) > 500 FROM (SELECT translate(left("
               "md5(n::text) || md5(n || 'x'), n % 60), '0123456789', 'aaabbbé%ab') t FROM "
               "generate_series(0, 179) n) a, unnest(ARRAY['%', '%%', '', 'a', 'a%', '%a', 'a%a', "
               "'%ab%', '%aba%bab%', '%éa%', '%f%f%f%', 'ab%%b%é', '%abab%', '%a_b%', '%\\%a%']) p",
               "0|t");
}

/* An expression that also reads n is computed for each row. Days 4,096 apart share a slot. */
TEST(repeats, functions_of_a_date_give_what_they_give_for_each_row)
{
#define DAYS                                                                                       \
    " FROM (SELECT n, CASE WHEN n % 97 = 0 THEN 'infinity' ELSE date '1970-01-01' + nullif(n % "   \
    "50, 7) + (n / 700 % 3 - 1) * 4096 END d FROM generate_series(1, 5000) n OFFSET 0) t"
    EXPECT_SQL(
        "SELECT count(*)" DAYS
        " WHERE n % 9 > 0 AND (extract(year FROM d), extract(day FROM d), date_trunc('week', d), "
        "greatest(d, '1970-02-01')) IS DISTINCT FROM (extract(year FROM d + n * 0), extract(day "
        "FROM d + n * 0), date_trunc('week', d + n * 0), greatest(d + n * 0, '1970-02-01'))",
        "0");
    EXPECT_SQL("SELECT max(d - date '1970-01-01')" DAYS " WHERE n % 97 > 0", "4145");
    EXPECT_SQL("SELECT max(d - date '1970-01-01')" DAYS, "ERROR 22008");
#undef DAYS
}

TEST(repeats, short_and_long_lists_find_their_items)
{
    EXPECT_SQL("SELECT t IN ('abc', 'axc', ''), t NOT IN ('abc', 'axc') FROM unnest(ARRAY['axc', "
               "'ayc', '', NULL]) t",
               "t|f\nf|t\nt|t\nNULL|NULL");
    EXPECT_SQL("SELECT x = ANY (ARRAY(SELECT n / 2 * 1.0 FROM generate_series(1, 99) n)), x <> ALL "
               "(ARRAY(SELECT nullif(n, 9) * 1.0 FROM generate_series(1, 99) n)) FROM "
               "unnest(ARRAY[7.000, 7.5, NULL]) x",
               "t|f\nf|NULL\nNULL|NULL");
}
