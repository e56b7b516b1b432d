/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/parser/sql_print.h"
#include "testkit/test.h"

typedef void reprinter(struct sql_arena *, const char *, struct sql_print_style, struct buf *);

static void expect_text(reprinter *reprint, struct sql_print_style style, const char *text,
                        const char *want)
{
    struct sql_settings settings = {0};
    struct sql_context c;
    sql_context_init(&c, &settings, NULL);
    struct sql_arena a = {.context = &c};
    struct buf out = {0};
    reprint(&a, text, style, &out);
    buf_printf(&out, "%s%c", c.error.state, 0);
    EXPECT_STR((const char *)out.data, want);
    buf_deinit(&out);
    sql_arena_deinit(&a);
    sql_context_deinit(&c);
}

static void expect_styles(const char *text, const char *full, const char *pretty)
{
    expect_text(sql_reprint_expressions, (struct sql_print_style){0}, text, full);
    expect_text(sql_reprint_expressions, (struct sql_print_style){.pretty = true}, full, pretty);
    expect_text(sql_reprint_expressions, (struct sql_print_style){0}, pretty, full);
}

TEST(sql_print, the_pretty_style_keeps_the_parentheses_that_matter)
{
    expect_styles("a-(b-c)*d-(e+f)", "((a - ((b - c) * d)) - (e + f))",
                  "a - (b - c) * d - (e + f)");
    expect_styles("not (a or b) and (c or d notnull)",
                  "((NOT (a OR b)) AND (c OR (d IS NOT NULL)))",
                  "NOT (a OR b) AND (c OR d IS NOT NULL)");
    expect_styles("(-1)::text || (a = b) is null", "(((-1)::text || (a = b)) IS NULL)",
                  "((-1)::text || (a = b)) IS NULL");
}

TEST(sql_print, special_syntax_is_printed_so_that_it_parses_again)
{
    const char *text = "EXTRACT(year FROM a), POSITION((b) IN (c)), CURRENT_DATE, \"left\"(d, 1), "
                       "(f(e))[1:2], 'it''s'::bpchar, COALESCE(\"A\".\"order\", NULL)";
    expect_text(sql_reprint_expressions, (struct sql_print_style){0}, text, text);
    expect_text(sql_reprint_expressions, (struct sql_print_style){0}, "a b", "42601");
}

TEST(sql_print, a_schema_stays_where_the_name_would_mean_something_else)
{
    expect_text(sql_reprint_select, (struct sql_print_style){.pretty = true, .hides_schema = true},
                "WITH a AS (VALUES ('public.s'::regclass)) "
                "SELECT 1 FROM public.a x, public.b, public.pg_am, pg_catalog.pg_proc",
                " WITH a AS (\n         VALUES ('s'::regclass)\n        )\n SELECT 1\n"
                "   FROM public.a x,\n    b,\n    public.pg_am,\n    pg_proc");
}
