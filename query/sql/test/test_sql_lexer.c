/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/sql_fixture.h"

TEST(sql_lexer, literals_comments_and_operators)
{
    EXPECT_SQL(
        "SELECT 'it''s', E'\\u00e9\\x41\\'', $q$a$b$q$, 'a'\n'b' /* a /* nested */ one */ -- end",
        "it's|éA'|a$b|ab");
    EXPECT_SQL("SELECT 1+-2, 1!=2, .5e1, 2h, \"i\" FROM M WHERE I=1", "-1|t|5|02:00:00|1");
}

TEST(sql_lexer, broken_tokens_are_refused)
{
    EXPECT_SQL("SELECT 'open", "ERROR 42601");
    EXPECT_SQL("SELECT 1 /* open", "ERROR 42601");
    EXPECT_SQL("SELECT E'\\xff'", "ERROR 22021");
    EXPECT_SQL("SELECT '\xff'", "ERROR 22021");
}

TEST(sql_lexer, identifiers_are_as_long_as_the_names_of_the_schema)
{
    char name[LIMIT_SCHEMA_NAME_SIZE_MAX + 1] = "";
    char text[3 * sizeof name];
    memset(name, 'n', LIMIT_SCHEMA_NAME_SIZE_MAX);
    /* The two names differ only in their last byte. */
    (void)snprintf(text, sizeof text, "SELECT %s FROM (SELECT 1 AS \"%.*sx\") v", name,
                   LIMIT_SCHEMA_NAME_SIZE_MAX - 1, name);
    EXPECT_SQL(text, "ERROR 42703");
    (void)snprintf(text, sizeof text, "SELECT %s FROM (SELECT 1 AS \"%s\") v", name, name);
    EXPECT_SQL(text, "1");
    (void)snprintf(text, sizeof text, "SELECT '%s'::name", name);
    EXPECT_SQL(text, name);
}
