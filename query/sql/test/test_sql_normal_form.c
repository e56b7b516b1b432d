/* SPDX-License-Identifier: Apache-2.0 */
#include "base/mem.h"
#include "sql/normal/sql_normal_form.h"
#include "sql/test/sql_fixture.h"

/* The caller frees it. After an error it is "ERROR" and the SQLSTATE. */
static char *normal_form(struct sql_fixture *f, const char *text, bool pretty)
{
    struct tsdb_view *view = tsdb_view_pin(f->store.db);
    struct sql_context c;
    sql_context_init(&c, &f->settings, sql_view_catalog(view));
    struct sql_arena a = {.context = &c};
    struct sql_parser p;
    struct sql_normal_query query;
    struct buf out = {0};
    sql_parser_init(&p, &a, bytes_str(text));
    if (sql_normal_query_of(&a, p, "d", (struct sql_list){0}, &query)) {
        sql_reprint_select(&a, query.text,
                           (struct sql_print_style){.pretty = pretty, .hides_schema = pretty},
                           &out);
    }
    buf_printf(&out, "%s%s%c", sql_failed(&c) ? "ERROR " : "", c.error.state, 0);
    char *result = mem_strdup((const char *)out.data);
    buf_deinit(&out);
    sql_arena_deinit(&a);
    sql_context_deinit(&c);
    tsdb_view_unpin(view);
    return result;
}

static char *result_of(struct sql_fixture *f, const char *text)
{
    const char *rows = sql_fixture_run(f, bytes_str(text));
    return mem_format("%s: %s", (const char *)f->columns.data, rows);
}

/* False: the query fails, or it has no normal form. */
static bool check_meaning(struct sql_fixture *f, const char *text, bool pretty)
{
    char *want = result_of(f, text);
    char *form = f->error.state[0] == 0 ? normal_form(f, text, pretty) : NULL;
    bool has_form = form != NULL && strncmp(form, "ERROR", 5) != 0;
    if (has_form) {
        char *got = result_of(f, form);
        char *again = normal_form(f, form, pretty);
        test_str(got, want, form, TEST_HERE(false));
        test_str(again, form, text, TEST_HERE(false));
        mem_free(got);
        mem_free(again);
    }
    mem_free(want);
    mem_free(form);
    return has_form;
}

/* 'want' is in the pretty style, with single blanks. */
static void expect_form(const char *text, const char *want)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    char *form = normal_form(&f, text, true);
    size_t size = 0;
    for (const char *at = form; *at != 0; at++) {
        if ((*at != ' ' && *at != '\n') || (size > 0 && form[size - 1] != ' ')) {
            form[size++] = (char)(*at == '\n' ? ' ' : *at);
        }
    }
    form[size] = 0;
    EXPECT_STR(form, want);
    EXPECT(strncmp(want, "ERROR", 5) == 0 || check_meaning(&f, text, false));
    mem_free(form);
    sql_fixture_close(&f);
}

TEST(sql_normal_form, names_are_qualified_and_stars_are_expanded)
{
    expect_form("SELECT *, i + 1 FROM (SELECT i, host AS h FROM m) ORDER BY h, 3",
                "SELECT unnamed_subquery.i, unnamed_subquery.h, unnamed_subquery.i + 1 AS "
                "\"?column?\" FROM ( SELECT m.i, m.host AS h FROM m) unnamed_subquery "
                "ORDER BY unnamed_subquery.h, 3");
    expect_form("SELECT p, (SELECT max(i) FROM m WHERE x > q) FROM d.m AS m (o, p, q)",
                "SELECT m.i AS p, ( SELECT max(m_1.i) AS max FROM m m_1 WHERE m_1.x > m.x) AS max "
                "FROM m");
    expect_form("SELECT (json_each('{\"a\": 1}')).*, g FROM generate_series(1, 2) g",
                "SELECT (json_each('{\"a\": 1}'::json)).key AS key, (json_each('{\"a\": 1}'::json))"
                ".value AS value, g.g FROM generate_series(1, 2) g(g)");
}

TEST(sql_normal_form, merged_columns_and_aliases_of_joins_are_spelled_out)
{
    expect_form("SELECT j.i FROM (m JOIN (SELECT 1.0 i) n USING (i)) j",
                "SELECT m.i::numeric AS i FROM m JOIN ( SELECT 1.0 AS i) n ON m.i::numeric = n.i");
    expect_form("SELECT host FROM m NATURAL FULL JOIN (VALUES ('z')) v (host) ORDER BY host",
                "SELECT COALESCE(m.host, v.host) AS host FROM m FULL JOIN ( VALUES ('z'::text)) "
                "v(host) ON m.host = v.host ORDER BY 1");
}

TEST(sql_normal_form, literals_get_their_types_and_values)
{
    expect_form("SELECT 'a' a, NULL n FROM m WHERE time < 'now' AND x BETWEEN -1 AND '2' AND i NOT "
                "IN (1, 2)",
                "SELECT 'a'::text AS a, NULL::text AS n FROM m WHERE m.\"time\" < '2024-01-02 "
                "03:04:05+00'::timestamp with time zone AND m.x >= '-1'::integer::double precision "
                "AND m.x <= '2'::double precision AND (m.i <> ALL (ARRAY[1::bigint, 2::bigint]))");
    expect_form("SELECT last(i, '1970-01-01 00:00:02') l, 'd.m'::regclass r FROM m",
                "SELECT last(m.i, '1970-01-01 00:00:02+00') AS l, 'm'::regclass AS r FROM m");
}

TEST(sql_normal_form, what_has_no_stable_form_is_refused)
{
    expect_form("SELECT $1", "ERROR 42P02");
    expect_form("SELECT to_json(j) FROM (m JOIN pg_am ON true) j", "ERROR 0A000");
    expect_form("SELECT * FROM (SELECT 1 a, 2 a) s", "ERROR 0A000");
    expect_form("VALUES (1) ORDER BY -column1", "ERROR 0A000");
    expect_form("SELECT 'm_pkey'::regclass", "ERROR 0A000");
}

TEST(sql_normal_form, queries_keep_their_results)
{
    static const char *const queries[] = {
        "WITH RECURSIVE m (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM m WHERE n < 3) "
        "SELECT n, (SELECT count(*) FROM public.m WHERE i > n) FROM m",
        "SELECT host, host, grouping(host) FROM m GROUP BY 1, ROLLUP (2) ORDER BY 1, 2",
        "SELECT DISTINCT ON (h) host h, i FROM m ORDER BY h, i DESC NULLS LAST OFFSET 1 LIMIT 5",
        "(SELECT i FROM m ORDER BY i LIMIT 2) UNION (SELECT 5 INTERSECT SELECT 5) EXCEPT VALUES "
        "(1) "
        "ORDER BY i FETCH FIRST ROW WITH TIES",
        "SELECT sum(i) OVER w, rank() OVER (w ORDER BY x RANGE 1 PRECEDING EXCLUDE TIES) FROM m "
        "WINDOW w AS (PARTITION BY host)",
        "SELECT last(*) FILTER (WHERE i > 1) FROM m",
        "SELECT to_json(m), ROW(m, 1), m, g FROM m, unnest(ARRAY[i]) g (n)",
        "SELECT time_bucket_gapfill('1s', time) t, interpolate(avg(x), linear), locf(max(i)) FROM "
        "m "
        "WHERE time BETWEEN '1970-01-01' AND '1970-01-01 00:00:05' GROUP BY t ORDER BY t",
        "SELECT * FROM unnest(ARRAY[1], ARRAY['a', 'b']) WITH ORDINALITY u (a), CAST(1 AS text) c, "
        "current_date, json_to_record('{\"k\": 1}') AS (k int)",
        "SELECT * FROM m a RIGHT JOIN (SELECT 1::int2 rack, 'a' host) b USING (rack, host), "
        "LATERAL "
        "(SELECT rack + 1 r) l",
        "SELECT sum(i) * round(sum(i)), array_agg(DISTINCT i ORDER BY i), percentile_cont(0.5) "
        "WITHIN GROUP (ORDER BY i DESC) FROM m HAVING (count(*), 'a') IN (SELECT 5, 'a')",
        "SELECT CASE i WHEN 1 THEN 1.5 WHEN 2.0 THEN 2 END, s::varchar IN ('one', 'two'), "
        "s NOT LIKE 'o%', i IN (rack, 2), b IS NOT UNKNOWN FROM m",
    };
    struct sql_fixture f;
    sql_fixture_open(&f);
    for (size_t i = 0; i < 2 * SQL_COUNT(queries); i++) {
        EXPECT_STR(check_meaning(&f, queries[i / 2], i % 2 == 0) ? "" : queries[i / 2], "");
    }
    sql_fixture_close(&f);
}

/* Returns how many of the lines have a normal form. */
static size_t check_answers(struct sql_fixture *f, const char *path)
{
    struct buf text = {0};
    REQUIRE_OK(io_read_file(io_posix(), path, SQL_LIMIT_STATEMENT_SIZE, &text, NULL));
    buf_put_u8(&text, 0);
    size_t count = 0;
    char *line = (char *)text.data;
    for (size_t i = 0; strchr(line, '\n') != NULL; i++) {
        char *next = strchr(line, '\n') + 1;
        next[-1] = 0;
        const char *end = strstr(line, " ==> ");
        bool is_query = strncmp(line, "SELECT ", 7) == 0 || strncmp(line, "WITH ", 5) == 0;
        if (is_query && end != NULL) {
            char *query = mem_format("%.*s", (int)(end - line), line);
            count += check_meaning(f, query, i % 2 == 0) ? 1 : 0;
            mem_free(query);
        }
        line = next;
    }
    buf_deinit(&text);
    return count;
}

TEST(sql_normal_form, the_recorded_expressions_keep_their_values)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    static const char *const scripts[] = {
        "aggregates.sql", "arrays.sql",  "binary.sql",    "identifiers.sql",
        "json.sql",       "jsonb.sql",   "numbers.sql",   "patterns.sql",
        "queries.sql",    "strings.sql", "templates.sql", "times.sql",
    };
    size_t checked = 0;
    for (size_t i = 0; i < SQL_COUNT(scripts); i++) {
        char path[IO_PATH_MAX];
        REQUIRE_OK(io_join(path, TEST_DATA_DIR "/scripts", scripts[i], NULL));
        checked += check_answers(&f, path);
    }
    EXPECT(checked > 500);
    sql_fixture_close(&f);
}
