# SPDX-License-Identifier: Apache-2.0
"""Statements of the forms that Grafana and Telegraf send. Debian has neither program."""

import fixture
from fixture import at

fixture.need_modules("psycopg")
import psycopg  # noqa: E402

# Grafana finds the schemas that need no prefix by taking the search path apart.
PATH = "string_to_array(current_setting('search_path'), ',')"
ON_PATH = f"""quote_ident(table_schema) IN (
    SELECT CASE WHEN trim(part[n]) = '"$user"' THEN user ELSE trim(part[n]) END
    FROM generate_series(array_lower({PATH}, 1), array_upper({PATH}, 1)) AS n, {PATH} part)"""
IN_RANGE = "ts BETWEEN '2024-01-01T00:00:00Z' AND '2024-01-01T00:01:59.999Z'"
EPOCH = int(at(0).timestamp())


class WithConnection(fixture.ClientTest):
    def setUp(self):
        super().setUp()
        self.connection = psycopg.connect(self.dsn, autocommit=True)
        self.addCleanup(self.connection.close)

    def fetch(self, text, parameters=None):
        """Reads the result in text and, as the driver pgx does, prepared and in binary."""
        rows = self.connection.execute(text, parameters).fetchall()
        self.assertEqual(self.connection.execute(text, parameters, prepare=True,
                                                 binary=True).fetchall(), rows)
        return rows


class Grafana(WithConnection):
    def columns_of(self, table):
        parts = f"parse_ident('{table}')"
        return self.fetch(f"""
            SELECT quote_ident(column_name) AS "column", data_type AS "type"
            FROM information_schema.columns
            WHERE CASE WHEN array_length({parts}, 1) = 2
                THEN quote_ident(table_schema) = ({parts})[1]
                    AND quote_ident(table_name) = ({parts})[2]
                ELSE quote_ident(table_name) = '{table}' AND {ON_PATH} END""")

    def test_the_health_check_and_the_probes(self):
        self.assertEqual(self.connection.execute("-- ping").pgresult.status,
                         psycopg.pq.ExecStatus.EMPTY_QUERY)
        self.assertEqual(
            self.fetch("SELECT current_setting('server_version_num')::int / 100 AS version"),
            [(1500,)])
        self.assertEqual(
            self.fetch("SELECT extversion FROM pg_extension WHERE extname = 'timescaledb'"),
            [("2.13.0",)])

    def test_the_table_picker(self):
        self.query('CREATE TABLE "Cpu" (time timestamptz NOT NULL, k text, v int8, '
                   "PRIMARY KEY (time, k))")
        self.assertEqual(self.fetch(f"""
            SELECT CASE WHEN {ON_PATH} THEN quote_ident(table_name)
                ELSE quote_ident(table_schema) || '.' || quote_ident(table_name) END AS "table"
            FROM information_schema.tables
            WHERE quote_ident(table_schema) NOT IN ('information_schema', 'pg_catalog')
            ORDER BY CASE WHEN {ON_PATH} THEN 0 ELSE 1 END, 1"""), [('"Cpu"',), ("readings",)])
        self.assertEqual(self.columns_of('"Cpu"')[0], ('"time"', "timestamp with time zone"))

    def test_the_column_picker(self):
        columns = list(zip(fixture.COLUMNS, ["timestamp with time zone", "double precision",
                                             "integer", "boolean", "text", "text", "bigint"]))
        self.assertEqual(self.columns_of("readings"), columns)
        self.assertEqual(self.columns_of("public.readings"), columns)

    def test_the_older_editor_suggests_a_table_with_a_time_and_a_number(self):
        def column(types):
            return f"""(SELECT quote_ident(c.column_name) FROM information_schema.columns c
                WHERE c.table_schema = t.table_schema AND c.table_name = t.table_name
                AND udt_name IN ({types}) ORDER BY ordinal_position LIMIT 1)"""

        time, number = column("'timestamptz', 'timestamp'"), column("'float8', 'int8'")
        rows = self.fetch(f"""
            SELECT quote_ident(table_name), {time}, {number} FROM information_schema.tables t
            WHERE {ON_PATH} AND EXISTS {time} AND EXISTS {number} LIMIT 1""")
        self.assertEqual(rows, [("readings", "ts", "temp")])

    def test_time_groups_in_both_forms(self):
        for bucket, first, second in (("time_bucket('60.000s',ts)", at(0), at(60)),
                                      ("floor(extract(epoch from ts)/60)*60", EPOCH, EPOCH + 60)):
            self.assertEqual(
                self.fetch(f"""SELECT {bucket} AS "time", host AS metric, avg(temp) AS "temp"
                               FROM readings WHERE {IN_RANGE} AND host IN ('a','b')
                               GROUP BY 1, 2 ORDER BY 1, 2"""),
                [(first, "a", 2.0), (first, "b", -4.0), (second, "a", None)])

    def test_raw_rows_with_epoch_times(self):
        self.assertEqual(
            self.fetch("""SELECT extract(epoch from ts) as "time", level FROM readings
                          WHERE ts > '2024-01-01T00:00:00.5Z' AND ts <= '2024-01-01T00:00:30Z'
                          ORDER BY time LIMIT 50"""), [(EPOCH + 30, 20)])

    def test_a_rate_over_time_groups(self):
        bucket = "time_bucket('30.000s',ts)"
        self.assertEqual(self.fetch(f"""
            SELECT {bucket} AS "time",
                (max(level) - lag(max(level)) OVER (ORDER BY {bucket}))
                / extract(epoch from min(ts) - lag(min(ts)) OVER (ORDER BY {bucket}))::float8
            FROM readings WHERE {IN_RANGE} AND host = 'a' AND level IS NOT NULL
            GROUP BY 1 ORDER BY 1"""), [(at(0), None), (at(30), 10 / 30)])

    def test_the_values_of_a_variable(self):
        self.assertEqual(self.fetch("SELECT DISTINCT host AS __text, rack AS __value FROM readings "
                                    "WHERE host ~ '^(a|b)$' ORDER BY 1"), [("a", 1), ("b", 2)])


class Telegraf(WithConnection):
    def test_tags_are_recognised_and_rows_are_copied_in_a_savepoint(self):
        columns = self.fetch("""
            SELECT column_name, data_type, col_description(
                format('%%I.%%I', table_schema, table_name)::regclass::oid, ordinal_position)
            FROM information_schema.columns WHERE table_schema = %s AND table_name = %s""",
                             ["public", "readings"])
        self.assertEqual([name for name, _, comment in columns
                          if comment and comment.split()[0] == "tag"], ["host", "rack"])
        cursor = self.connection.cursor()
        with self.connection.transaction(), self.connection.transaction():
            with cursor.copy('copy "public"."readings" ( "ts", "host", "temp" ) '
                             "from stdin binary;") as copy:
                copy.set_types(["timestamptz", "text", "float8"])
                copy.write_row((at(5), "c", 0.25))
        self.assertEqual(self.query("SELECT temp FROM readings WHERE host = 'c'"), "0.25")

    def test_new_tags_are_staged_in_a_temporary_table(self):
        """With tags_as_foreign_keys."""
        self.query("CREATE TABLE cpu_tag (tag_id bigint PRIMARY KEY, host text)")
        cursor = self.connection.cursor()
        for count in 1, 2:
            with self.connection.transaction():
                cursor.execute('CREATE TEMP TABLE "cpu_tag_temp" (LIKE "public"."cpu_tag")'
                               " ON COMMIT DROP")
                with cursor.copy('copy "cpu_tag_temp" ( "tag_id", "host" ) '
                                 "from stdin binary;") as copy:
                    copy.set_types(["int8", "text"])
                    for number in range(count):
                        copy.write_row((number, f"h{number}"))
                cursor.execute('INSERT INTO "public"."cpu_tag" SELECT * FROM "cpu_tag_temp"'
                               " ORDER BY tag_id ON CONFLICT (tag_id) DO NOTHING")
        self.assertEqual(self.query("SELECT * FROM cpu_tag ORDER BY 1"), "0|h0\n1|h1")


if __name__ == "__main__":
    fixture.main()
