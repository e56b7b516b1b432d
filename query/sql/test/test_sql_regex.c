/* SPDX-License-Identifier: Apache-2.0 */
/* The limits of regular expressions. scripts/patterns.sql has their meaning. */
#include "sql/functions/text/sql_chars.h"
#include "sql/functions/text/sql_regex.h"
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
        "SELECT repeat('a', 100000) LIKE '%aa_b'",
        "SELECT repeat('a', 1000000) LIKE '%' || repeat('a', 50) || 'ba%'",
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

enum { GO = SQL_REGEX_RE2 | SQL_REGEX_NEWLINE_STOPS, WHOLE = SQL_REGEX_RE2 | SQL_REGEX_WHOLE };

/* 'expected' is the first match, "none", or the SQLSTATE. */
static void expect_re2(unsigned options, const char *pattern, const char *text,
                       const char *expected)
{
    struct sql_settings settings = {0};
    struct sql_context c;
    sql_context_init(&c, &settings, NULL);
    struct sql_regex *r = sql_regex_compile(&c, bytes_str(pattern), options);
    char found[80] = "none";
    if (r == NULL) {
        (void)snprintf(found, sizeof found, "%s", c.error.state);
    } else if (sql_regex_find(r, bytes_str(text), 0)) {
        struct sql_regex_span span = sql_regex_group(r, 0);
        (void)snprintf(found, sizeof found, "%.*s", (int)(span.end - span.first),
                       text + span.first);
    }
    EXPECT_STR(found, expected);
    sql_context_deinit(&c);
}

TEST(sql_regex, re2_takes_the_first_alternative_and_has_ascii_classes)
{
    static const char *const cases[][3] = {
        {"a|ab", "xab", "a"},
        {"a+?", "aaa", "a"},
        {"(?U)a+", "aaa", "a"},
        {"(?U)a+?", "aaa", "aaa"},
        {"\\w+", "\303\244b_1", "b_1"},
        {"\\pL+", "1\303\244b", "\303\244b"},
        {"[\\p{^Greek}]+", "\316\261b", "b"},
        {"\\s", "\v", "none"},
        {"[[:^alpha:][:upper:]]+", "a1B", "1B"},
        {"\\bb.", "abc bd", "bd"},
        {"a(?i)b|c", "C", "C"},
        {"((?i)a)b", "AB Ab", "Ab"},
        {"(?i:\\W)", "k-", "-"},
        {"a.b", "a\nb", "none"},
        {"(?s)a.b", "a\nb", "a\nb"},
        {"a$", "a\n", "none"},
        {"(?m)^b$", "a\nb\n", "b"},
        {"\\Qa.\\E+", "ab a..", "a.."},
        {"a{,2}", "a{,2}", "a{,2}"},
        {"a{2,}", "a aaa", "aaa"},
        {"[]\\d-]+", "a]1-", "]1-"},
        {"\\x41\\x{42}\\103\\/", "ABC/", "ABC/"},
        {"^*a", "a", "a"},
    };
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        expect_re2(GO, cases[i][0], cases[i][1], cases[i][2]);
    }
}

TEST(sql_regex, a_whole_match_spans_the_text)
{
    expect_re2(WHOLE, "a|ab", "ab", "ab");
    expect_re2(WHOLE, "a|b", "ab", "none");
    expect_re2(WHOLE, "a", "a\n", "none");
    expect_re2(WHOLE, ".*", "a\nb", "a\nb");
    expect_re2(WHOLE, "", "", "");
    expect_re2(WHOLE, "(a+)+b", "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa!b", "none");
}

TEST(sql_regex, re2_refuses_what_only_other_dialects_have)
{
    static const char *const patterns[] = {
        "(a)\\1", "(?=a)", "(?<!a)",  "a**",         "a++",    "*",           "(*ANY)", "a)(",
        "(a",     "[a",    "[b-a]",   "a{1001}",     "a{2,1}", "\\",          "\\Z",    "(?x)a",
        "(?i-)",  "(?",    "(?P<>a)", "\\x{110000}", "\\p{",   "[[:word_:]]",
    };
    for (size_t i = 0; i < SQL_COUNT(patterns); i++) {
        expect_re2(WHOLE, patterns[i], "", "2201B");
    }
}

TEST(sql_regex, re2_groups_have_names)
{
    struct sql_settings settings = {0};
    struct sql_context c;
    sql_context_init(&c, &settings, NULL);
    struct sql_regex *r = sql_regex_compile(&c, bytes_str("(a)(?P<x>b)(?:c)(?<x>d)"), GO);
    EXPECT(sql_regex_group_count(r) == 3);
    EXPECT(sql_regex_group_named(r, bytes_str("x"), 0) == 2);
    EXPECT(sql_regex_group_named(r, bytes_str("x"), 2) == 3);
    EXPECT(sql_regex_group_named(r, bytes_str("y"), 0) == SQL_NOT_FOUND);
    sql_context_deinit(&c);
}

/* Tests a text against host-0|host-1|... between two parts. 'expected' is t, f or the SQLSTATE. */
static void expect_list(int count, const char *before, const char *after, const char *text,
                        const char *expected)
{
    struct sql_settings settings = {0};
    struct sql_context c;
    struct buf pattern = {0};
    sql_context_init(&c, &settings, NULL);
    for (int i = 0; i < count; i++) {
        buf_printf(&pattern, "%shost-%d%s", i > 0 ? "|" : before, i, i + 1 < count ? "" : after);
    }
    test_context("%s %d hosts %s on %s", before, count, after, text);
    struct sql_regex *r = sql_regex_compile(&c, buf_bytes(&pattern), WHOLE);
    const char *found = r != NULL && sql_regex_test(r, bytes_str(text)) ? "t" : "f";
    EXPECT_STR(sql_failed(&c) ? c.error.state : found, expected);
    buf_deinit(&pattern);
    sql_context_deinit(&c);
}

TEST(sql_regex, a_long_list_runs_in_pieces_if_that_keeps_its_meaning)
{
    static const char *const cases[][4] = {
        {"(", "):.*", "host-0:9100", "t"},
        {"(", "):.*", "host-4999:9100", "t"},
        {"(", "):.*", "host-5000:9100", "f"},
        {"(", "):.*", ":9100", "f"},
        {"(", "|):.*", ":9100", "t"},
        {"", "", "host-2500", "t"},
        {"(?i)(a|b)[(|]\\((?:", "|x(y|z))?", "B|(XZ", "t"},
        {"(?i:", ")x", "HOST-4000x", "t"},
        {"(?i:", ")x", "HOST-4000X", "f"},
        {"((", "),)+", "host-0,host-4999,", "2201B"},
        {"(a(?i)|", ")", "HOST-4999", "2201B"},
    };
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        expect_list(5000, cases[i][0], cases[i][1], cases[i][2], cases[i][3]);
    }
    expect_list(3350, "(", "):.*", "host-3349:1", "t"); /* short enough for us, but not for PCRE2 */
    expect_list(100000, "(", "):.*", "host-1:1", "2201B");
}
