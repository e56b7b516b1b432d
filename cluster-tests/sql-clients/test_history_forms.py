# SPDX-License-Identifier: Apache-2.0
"""The forms of query that history answers, compared with a database without KEEP.

    test_history_forms.py PROGRAMS [unittest arguments]
"""

import unittest

import psycopg

from harness import SqlCluster, take_programs

PROGRAMS = take_programs()
# The floats are multiples of 1/4, so their sums are the same in any order. The series c ends early.
TABLES = """
    CREATE TABLE t (ts timestamptz, id text, f float8, r float4, i int4, b int8, n numeric(9, 2),
                    PRIMARY KEY (ts, id));
    INSERT INTO t SELECT timestamptz '2025-03-27' + k * interval '17 min',
        chr(97 + k % CASE WHEN k < 200 THEN 3 ELSE 2 END), v / 4.0, v / 4.0, v, v * 1e9, v / 4.0
        FROM generate_series(0, 700) k, LATERAL (SELECT nullif(k * k % 101, 4) - 70 AS v) x;
    CREATE TABLE plain (ts timestamptz, id text, f float8, i int4, PRIMARY KEY (ts, id));
    INSERT INTO plain SELECT ts + interval '1 s', upper(id), f, i FROM t;
    CREATE TABLE periods AS SELECT date '2025-03-26' + k AS since, date '2025-03-29' + k AS until
        FROM generate_series(0, 20, 2) k"""
SINCE = "WHERE ts >= '2025-03-28'"


class Forms(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(SqlCluster(PROGRAMS))
        for name in "kept", "whole":
            cls.node.psql(f"CREATE DATABASE {name}")
            cls.node.psql(TABLES, database=name)
        cls.node.psql("ALTER TABLE t KEEP ROWS FOR 100y, 1h FOREVER", database="kept")
        cls.node.psql("SELECT drop_chunks('t', timestamptz '2025-04-02')", database="kept")

    def ask(self, database, text, parameters=None, options=""):
        """Returns the rows as sorted texts, which show types and scales, and the warnings."""
        warnings = []
        with psycopg.connect(self.node.dsn(0, database), options=options) as connection:
            connection.add_notice_handler(lambda notice: warnings.extend(
                [notice.message_primary] * (notice.severity == "WARNING")))
            return sorted(map(repr, connection.execute(text, parameters))), " ".join(warnings)

    def expect_exact(self, text, parameters=None):
        for options in "", "-c TimeZone=Europe/Berlin -c push_down=off":
            with self.subTest(text, options=options):
                wanted = self.ask("whole", text, parameters, options)
                self.assertTrue(wanted[0])
                self.assertEqual(self.ask("kept", text, parameters, options), wanted)

    def expect_short(self, text):
        with self.subTest(text):
            self.assertIn("leaves out the expired rows", self.ask("kept", text)[1])

    def test_distinct_tags_and_buckets(self):
        for text in (f"id FROM t {SINCE}", f"upper(id) FROM t {SINCE} ORDER BY 1 DESC LIMIT 1",
                     f"id FROM t {SINCE} AND ts < '2025-03-29' AND f IS NOT NULL",
                     "ts::date, id FROM t", f"id, since FROM t, periods {SINCE}",
                     f"id FROM t {SINCE} UNION SELECT 'z'"):
            self.expect_exact(f"SELECT DISTINCT {text}")
        self.expect_exact(f"SELECT id FROM plain UNION SELECT id FROM t {SINCE}")
        for text in ("id FROM t", f"id, i FROM t {SINCE}", f"ts FROM t {SINCE}",
                     f"ON (id) id, f FROM t {SINCE}", f"id, random() FROM t {SINCE}"):
            self.expect_short(f"SELECT DISTINCT {text}")

    def test_aggregates_over_union_all(self):
        both = "SELECT ts, id, f, i FROM t UNION ALL TABLE plain"
        for union in both, f"TABLE plain UNION ALL ({both}) UNION ALL SELECT ts, 'x', f, i FROM t":
            for text in ("count(*) FROM {}", "id, last(f, ts), max(ts) FROM {} GROUP BY 1",
                         "ts::date, avg(f), sum(i), min(i), count(f) FROM {} GROUP BY 1",
                         "id, avg(i) FILTER (WHERE id > 'a') FROM {} GROUP BY ROLLUP (id)",
                         "count(DISTINCT id) FROM {}"):
                self.expect_exact("SELECT " + text.format(f"({union}) u {SINCE}"))
        self.expect_exact(f"SELECT min(i) FROM (SELECT i FROM t {SINCE} UNION ALL SELECT 1) u")
        self.expect_short(f"SELECT sum(i) FROM (SELECT i FROM t {SINCE} UNION ALL SELECT 1) u")
        self.expect_short(f"SELECT stddev(f) FROM ({both}) u {SINCE}")

    def test_a_column_that_is_scaled_by_constants(self):
        def select(names, value):
            calls = ", ".join(f"{name}({value})" for name in names.split())
            return f"SELECT id, ts::date, {calls}, last({value}, ts) FROM t GROUP BY 1, 2"
        for value in ("f * 8", "2 * f / 1024", "r * 8", "r::float8", "i * 8", "i * -3", "i * 0.10",
                      "b * 1000", "b::numeric * 4000000000", "b::float8 / 1024", "n * 2.5 * 3",
                      "(n * 0.5)::float8 * 3"):
            self.expect_exact(select("count sum avg min max first", value))
        for value in "i / 7", "i / -7", "b / 1000.0", "r * 0.1::float4", "i * 1e30":
            self.expect_exact(select("count min max first", value))
            self.expect_short(select("sum", value))
        self.expect_exact(select("sum avg", "f * -2"))
        for value in "f * -2", "1 / (f + 0.1)", "f * i", "f * 'NaN'", "f * 0", "f::int * 2":
            self.expect_short(select("min", value))

    def test_to_char_of_the_time(self):
        text = "SELECT to_char(ts, '{}'), sum(i) FROM t GROUP BY 1"
        for template in "YYYY-MM", 'IYYY "SS" IW Dy', "MM-DD HH24:00", "AM":
            self.expect_exact(text.format(template))
        self.assertIn("may be inexact", self.ask("kept", text.format("HH24:MI"))[1])
        for template in "SS", "YYYY TZ":
            self.expect_short(text.format(template))

    def test_optional_bounds(self):
        text = ("SELECT count(*) FROM t WHERE (%(a)s::timestamptz IS NULL OR ts >= %(a)s)"
                " AND (%(b)s > ts OR %(b)s::timestamptz IS NULL)")
        for since in None, "2025-03-28":
            for until in None, "2025-03-30":
                self.expect_exact(text, {"a": since, "b": until})
        self.expect_short(f"SELECT count(*) FROM t {SINCE} OR i > 0")

    def test_a_join_with_periods_of_whole_days(self):
        text = "SELECT since, count(ts), avg(f) FROM periods {} GROUP BY 1"
        self.expect_exact(text.format("JOIN t ON ts >= since AND ts < until"))
        self.expect_exact(text.format("LEFT JOIN t ON since <= ts AND until + 1 > ts"))
        self.expect_short(text.format("JOIN t ON ts BETWEEN since AND until"))
        self.expect_exact("SELECT since, (SELECT avg(f) FROM t WHERE ts >= since + interval '6h'"
                          " AND ts < until) FROM periods")

    def test_first_and_last_of_a_tag(self):
        self.expect_exact("SELECT ts::date, first(id, ts), last(upper(id), ts) FROM t GROUP BY 1")
        for condition in "true", "ts < '2025-03-29'", "id = 'c'":
            self.expect_exact(f"SELECT last(id, ts) FROM t {SINCE} AND {condition}")


if __name__ == "__main__":
    unittest.main()
