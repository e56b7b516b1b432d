# SPDX-License-Identifier: Apache-2.0
"""psql's meta-commands, and pgbench."""

import csv
import io
import pathlib
import tempfile

import fixture


class Psql(fixture.ClientTest):
    def psql(self, *commands, options=(), stdin="", code=0):
        arguments = [word for command in commands for word in ("-c", command)]
        return self.run_program("psql", "-X", "-v", "ON_ERROR_STOP=1", *options, *arguments,
                                self.dsn, stdin=stdin, code=code)

    def listed(self, command, *columns):
        rows = csv.DictReader(io.StringIO(self.psql(command, options=["--csv"]).stdout))
        return [tuple(row[column] for column in columns) for row in rows]

    def test_databases_roles_and_schemas_are_listed(self):
        databases = self.listed(r"\l", "Name", "Owner", "Encoding")
        self.assertIn((self.database, "root", "UTF8"), databases)
        self.assertIn(("defaultdb", "root", "UTF8"), databases)
        self.assertIn(("defaultdb", "0 bytes"), self.listed(r"\l+", "Name", "Size"))
        self.assertEqual(self.listed(r"\du", "Role name", "Attributes"),
                         [("root", "Superuser, Create DB")])
        self.assertEqual(self.listed(r"\dn", "Name", "Owner"), [("public", "root")])

    def test_tables_are_listed(self):
        self.query('CREATE TABLE "Odd name" (ts timestamptz NOT NULL, v int8) '
                   "TAGS (k int4 NOT NULL) PRIMARY TAGS (k)")
        both = [("public", "Odd name", "table"), ("public", "readings", "table")]
        self.assertEqual(self.listed(r"\dt", "Schema", "Name", "Type"), both)
        self.assertEqual(self.listed(r"\d", "Schema", "Name", "Type"), both)
        self.assertEqual(self.listed(r"\di read*", "Name", "Table"),
                         [("readings_pkey", "readings")])
        sizes = dict(self.listed(r"\dt+", "Name", "Size"))
        self.assertEqual(sizes["Odd name"], "0 bytes")
        self.assertRegex(sizes["readings"], r"^[1-9]\d* bytes$")
        self.assertEqual(self.listed(r'\d "Odd name"', "Column"), [("ts",), ("v",), ("k",)])

    def test_a_table_is_described(self):
        self.assertEqual(self.listed(r"\d readings", "Column", "Type", "Nullable"), [
            ("ts", "timestamp with time zone", "not null"), ("temp", "double precision", ""),
            ("level", "integer", ""), ("ok", "boolean", ""), ("note", "text", ""),
            ("host", "text", "not null"), ("rack", "bigint", "")])
        self.assertIn('"readings_pkey" PRIMARY KEY, btree (ts, host)',
                      self.psql(r"\d readings").stdout)
        self.assertIn('primary key, btree, for table "public.readings"',
                      self.psql(r"\d readings_pkey").stdout)

    def test_a_temporary_table_is_described_in_its_session(self):
        text = "CREATE TEMP TABLE staged (id serial PRIMARY KEY);\n\\dt+\n\\d+ staged\n"
        shown = self.psql(options=["-A"], stdin=text).stdout
        self.assertIn("pg_temp|staged|table|root|temporary", shown)
        self.assertIn('Table "pg_temp.staged"', shown)
        self.assertIn('"staged_pkey" PRIMARY KEY, btree (id)', shown)
        self.assertEqual(self.listed(r"\dt", "Name"), [("readings",)])

    def test_the_long_description_shows_tags_and_retention(self):
        self.query("ALTER TABLE readings SET RETENTIONS = 36500d")
        self.assertEqual(self.listed(r"\d+ readings", "Column", "Description")[4:],
                         [("note", ""), ("host", "tag (primary)"), ("rack", "tag")])
        self.assertIn("Options: retentions=36500d", self.psql(r"\d+ readings").stdout)

    def test_settings_are_listed(self):
        self.assertEqual(self.listed(r"\dconfig+ timezone", "Parameter", "Value", "Context"),
                         [("TimeZone", "UTC", "user")])

    def test_functions_and_types_are_listed(self):
        self.assertEqual(self.listed(r"\df format_type", "Result data type", "Argument data types"),
                         [("text", "oid, integer")])
        self.assertEqual(self.listed(r"\dTS float8", "Name"), [("double precision",)])

    def test_lists_of_objects_that_do_not_exist_are_empty(self):
        for command in "df", "da", "dT", "dD", "dy", "dew", "des", "det", "dRp", "ddp", "dd":
            with self.subTest(command):
                self.assertEqual(self.psql("\\" + command, options=["-At"]).stdout, "")

    def test_copy_writes_and_reads_files(self):
        with tempfile.TemporaryDirectory() as folder:
            path = pathlib.Path(folder, "rows.csv")
            before = self.query(fixture.SELECT)
            self.assertEqual(self.psql(rf"\copy ({fixture.SELECT}) TO '{path}' CSV HEADER").stdout,
                             "COPY 4\n")
            lines = path.read_text(encoding="utf-8").splitlines()
            self.assertEqual([lines[0], lines[3], lines[4]], [
                ",".join(fixture.COLUMNS), "2024-01-01 00:01:00.000001+00,,,,,a,1",
                '2024-01-01 00:00:00+00,-4,40,t,"",b,2'])
            self.assertEqual(self.query("TRUNCATE readings; SELECT count(*) FROM readings"), "0")
            self.assertEqual(self.psql(rf"\copy readings FROM '{path}' CSV HEADER").stdout,
                             "COPY 4\n")
        self.assertEqual(self.query(fixture.SELECT), before)

    def test_a_bad_line_of_a_copy_is_named_and_nothing_is_stored(self):
        done = self.psql(r"\copy readings (ts, host, level) FROM pstdin CSV", code=1,
                         stdin="2024-02-01,c,1\n2024-02-02,c,many\n")
        self.assertIn("line 2, column level", done.stderr)
        self.assertEqual(self.query("SELECT count(*) FROM readings"), "4")

    def test_an_error_points_at_its_place(self):
        lines = self.psql("SELECT 'ü', tmep FROM readings", code=1).stderr.splitlines()
        self.assertIn('column "tmep" does not exist', lines[0])
        self.assertEqual(lines[2].index("^"), lines[1].index("tmep"))

    def test_the_columns_of_a_query_are_described_without_running_it(self):
        self.assertEqual(self.query(r"SELECT avg(temp), max(ts) FROM readings \gdesc"),
                         "avg|double precision\nmax|timestamp with time zone")

    def test_rows_are_fetched_in_portions(self):
        self.assertEqual(self.query("\\set FETCH_COUNT 3\nSELECT rack FROM readings ORDER BY 1;"),
                         "1\n1\n1\n2")


class Pgbench(fixture.ClientTest):
    SCRIPT = r"""
\set n :n + 1
BEGIN;
INSERT INTO readings (ts, host, level) VALUES (to_timestamp(1800000000 + :n), :client_id::text, :n);
COMMIT;
SELECT 1 / (count(*) = :n)::int FROM readings WHERE host = :client_id::text;
"""

    def check(self, mode):
        done = self.run_program("pgbench", "-n", "-M", mode, "-c", "3", "-t", "10", "-D", "n=0",
                                "-f", "-", self.dsn, stdin=self.SCRIPT)
        self.assertIn("processed: 30/30", done.stdout)
        self.assertEqual(self.query("SELECT host, count(*), sum(level) FROM readings "
                                    "WHERE ts > '2025-01-01' GROUP BY 1 ORDER BY 1"),
                         "0|10|55\n1|10|55\n2|10|55")

    def test_simple_queries(self):
        self.check("simple")

    def test_extended_queries(self):
        self.check("extended")

    def test_prepared_statements(self):
        self.check("prepared")


if __name__ == "__main__":
    fixture.main()
