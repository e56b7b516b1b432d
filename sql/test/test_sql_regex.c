/* SPDX-License-Identifier: Apache-2.0 */
/* The limits of regular expressions. answers/patterns.txt has their meaning. */
#include "sql/test/sql_fixture.h"

TEST(sql_regex, the_automaton_decides_what_backtracking_cannot)
{
    EXPECT_SQL("SELECT repeat('a', 60) || '!b' ~ '^(a+)+b'", "f");
    EXPECT_SQL("SELECT repeat('a', 60) || '!b' ~ '^((a+)+b|a*!)'", "t");
    EXPECT_SQL("SELECT length(substring(repeat('ab', 200000) from '(?:a|b)*'))", "400000");
}

TEST(sql_regex, a_pattern_or_match_past_a_limit_is_refused)
{
    EXPECT_SQL("SELECT repeat('a', 60) || '!b' ~ '^(a+)+\\1b'", "ERROR 2201B");
    EXPECT_SQL("SELECT 'a' ~ repeat('a', 40000)", "ERROR 2201B");
    EXPECT_SQL("SELECT 'a' ~ (repeat('(', 101) || repeat(')', 101))", "ERROR 2201B");
    EXPECT_SQL("SELECT 'a' ~ '(?<=b+)a'", "ERROR 0A000");
}

TEST(sql_regex, more_patterns_than_the_cache_holds_are_each_compiled)
{
    EXPECT_SQL("SELECT count(*) FROM generate_series(1, 100) g WHERE '7 13' ~ ('\\m' || g % 20 || "
               "'\\M')",
               "10");
}

static const char *interrupt_at_last(void *session)
{
    return ++*(int *)session > 100 ? "canceled" : NULL;
}

TEST(sql_regex, a_long_search_can_be_interrupted)
{
    static const char *const searches[] = {
        "SELECT repeat('a', 100000) ~ 'a{200}[bc]'",
        "SELECT repeat('a', 100000) LIKE '%aaab'",
    };
    struct sql_fixture f;
    sql_fixture_open(&f);
    for (size_t i = 0; i < SQL_COUNT(searches); i++) {
        int calls = 0;
        f.settings.session = &calls;
        f.settings.interrupted = interrupt_at_last;
        EXPECT_STR(sql_fixture_run(&f, bytes_str(searches[i])), "ERROR 57014");
    }
    sql_fixture_close(&f);
}

TEST(sql_regex, a_repeated_class_matches_a_long_quoted_text)
{
    EXPECT_SQL("SELECT length(substring('\"' || repeat('x', 40000) || '\"' FROM "
               "'\"([^\"\\\\]*(?:\\\\.[^\"\\\\]*)*)\"'))",
               "40000");
}
