# SPDX-License-Identifier: Apache-2.0
"""pg_dump and pg_restore, within Tidemark and to and from PostgreSQL.

TIDEMARK_ROUNDS=full moves a million rows, and restores a table that no transaction can hold.
"""

import os
import re
import subprocess
import tempfile
import unittest

import fixture
from testbed import postgres
from harness import FULL, web

SECONDS_MAX = 600
SCHEMA = fixture.HERE / "dumped_schema.sql"
TIME_SERIES = r"""
CREATE TABLE "Fine Times" (
    k text NULL, "a,b" uint64, "Time" timestamptz(9), raw varbytes(4), label nvarchar(2) TAG,
    seen timestamptz, since timestamptz, name varchar(3), PRIMARY KEY ("Time", k, since)
) RETENTIONS 36500d;
INSERT INTO "Fine Times" SELECT NULL, 18446744073709551615, 1704067200000000000 + i, '\x01', 'üö',
    1, 2, 'äöü' FROM generate_series(1, 3) i;
CREATE TABLE checked (
    ts timestamptz(3) DEFAULT now(), device bigint REFERENCES devices,
    v numeric(5, 1) DEFAULT 0 CHECK (v >= 0), PRIMARY KEY (ts, device));
CREATE INDEX ON checked (v);
COMMENT ON COLUMN checked.device IS 'its own comment';
INSERT INTO checked VALUES ('2024-01-01 00:00:00.001Z', 10);
CREATE TABLE events (id serial, "At" timestamp, kind text, device bigint REFERENCES devices,
    body jsonb, UNIQUE (id, "At")) WITH (tsdb.hypertable, tsdb.segmentby = 'device, kind');
INSERT INTO events ("At", kind, device)
    SELECT '2024-01-01', k, 10 FROM unnest('{a,a,NULL}'::text[]) k;
CREATE INDEX ON events (kind, "At" DESC);
SELECT add_retention_policy('events', interval '90 years', initial_start => '2200-01-01Z');
CREATE TABLE converted (ts timestamptz(3), k varbytes(4), u uint64, PRIMARY KEY (ts, k));
INSERT INTO converted VALUES ('2024-01-01 00:00:00.001Z', 'a', 18446744073709551615);
SELECT create_hypertable('converted', 'ts', migrate_data => true);
CREATE VIEW hourly AS SELECT time_bucket('1h', ts) AS hour, host, last(temp, ts) FROM readings
    GROUP BY 1, 2;
"""
LINES = "cpu,host=a,dc=x use=0.5,n=1i,u=2u,s=\"t\" 1704067200000000001\ncpu,host=b use=1\nbare v=1"


def run(*command, stdin=None, code=0, **environment):
    done = subprocess.run(command, input=stdin, capture_output=True, encoding="utf-8",
                          timeout=SECONDS_MAX, env=dict(os.environ, **environment))
    if done.returncode != code:
        raise AssertionError(f"{command[0]} ended with {done.returncode}:\n{done.stderr}")
    return done


def psql(dsn, script, *options, **more):
    return run("psql", "-XAtq", "-v", "ON_ERROR_STOP=1", *options, dsn, stdin=script, **more)


def dump(dsn, *options):
    """Without comments, empty lines and random keys, and with the rows of each table in order."""
    text = re.sub(r"(?ms)(?<=FROM stdin;\n).*?(?=^\\\.$)",
                  lambda rows: "".join(f"> {row}\n" for row in sorted(rows[0].split("\n"))),
                  run("pg_dump", *options, dsn).stdout)
    return re.sub(r"(?m)^(--.*|\\(un)?restrict .*|)\n", "", text)


class DumpTest(fixture.ClientTest):
    def new_database(self, clause=""):
        name = f"d{next(self.numbers)}"
        self.query(f"CREATE DATABASE {name} {clause}")
        return self.cluster.dsn(self.node, name)

    def assert_same(self, got, want):
        """A difference of two whole dumps would take minutes to print."""
        for ours, theirs in zip(got.splitlines(), want.splitlines()):
            self.assertEqual(ours, theirs)
        self.assertEqual(len(got), len(want))


class WithinTidemark(DumpTest):
    def setUp(self):
        super().setUp()
        psql(self.dsn, SCHEMA.read_text() + TIME_SERIES, "-v", "rows=20")
        web.post(self.cluster.https[self.node], f"/write?db={self.database}", LINES).check()
        self.file = os.path.join(self.enterContext(tempfile.TemporaryDirectory()), "dump")
        self.dumped = dump(self.dsn)

    def definitions(self, dsn):
        return psql(dsn, "SELECT format('SHOW CREATE TABLE %I', relname) FROM pg_class "
                    "WHERE reloptions IS NOT NULL ORDER BY 1 \\gexec").stdout

    def test_a_plain_dump_brings_back_every_kind_of_table(self):
        self.assertIn("2024-01-01 00:00:00.000000003+00", self.dumped)
        for options in ([], ["--inserts"]):
            copy = self.new_database("RETENTIONS 1d")
            self.assertEqual(psql(copy, run("pg_dump", *options, self.dsn).stdout).stderr, "")
            self.assert_same(dump(copy), self.dumped)
            self.assertEqual(self.definitions(copy).replace(" RETENTIONS 0d", ""),
                             self.definitions(self.dsn))
        self.assertEqual(psql(copy, "INSERT INTO devices (site) VALUES (1) RETURNING id, ticket; "
                              "INSERT INTO readings TABLE readings; SELECT count(*) FROM readings"
                              ).stdout, "12|17\n4\n")

    def test_tables_keep_their_kinds_and_only_create_brings_the_settings(self):
        source = self.new_database()
        name = psql(source, "SELECT current_database()").stdout.strip()
        keyed = "(ts timestamptz, k int DEFAULT nextval('s'), PRIMARY KEY (ts, k))"
        psql(source, f"CREATE SEQUENCE s; CREATE TABLE r {keyed};"
                     f"ALTER DATABASE {name} SET ordinary_keys = on; CREATE TABLE o {keyed}")
        self.assertIn(f"ALTER DATABASE {name} SET ordinary_keys TO 'on'", dump(source, "--create"))
        script = run("pg_dump", source).stdout
        twice = "INSERT INTO {} VALUES (now(), 1), (now(), 1)"
        for value in ("on", "off"):
            copy = self.new_database()
            name = psql(copy, "SELECT current_database()").stdout.strip()
            psql(copy, f"ALTER DATABASE {name} SET ordinary_keys = {value}")
            self.assertRegex(psql(copy, script).stderr, r"\AWARNING: .* becomes a series.*\n\Z")
            self.assertEqual(psql(copy, "SHOW ordinary_keys").stdout, f"{value}\n")
            psql(copy, twice.format("r"))
            self.assertIn("duplicate key", psql(copy, twice.format("o"), code=3).stderr)

    def test_an_archive_is_restored_in_parallel_and_over_itself(self):
        run("pg_dump", "-Fc", "-f", self.file, self.dsn)
        copy = self.new_database()
        for options in (["-j", "3"], ["--clean", "--if-exists"],
                        ["--clean", "--if-exists", "--single-transaction"]):
            with self.subTest(options):
                run("pg_restore", *options, "-d", copy, self.file)
                self.assert_same(dump(copy), self.dumped)

    def test_parts_are_dumped_and_restored(self):
        copy = self.new_database()
        psql(copy, run("pg_dump", "--schema-only", self.dsn).stdout, "--single-transaction")
        self.assertEqual(dump(copy, "--schema-only"), dump(self.dsn, "--schema-only"))
        self.assertEqual(psql(copy, "SELECT count(*) FROM sites").stdout, "0\n")
        psql(copy, run("pg_dump", "--data-only", "-T", "words", self.dsn).stdout)
        self.assert_same(dump(copy, "-T", "words"), dump(self.dsn, "-T", "words"))
        some = ["-t", "sites", "-t", "cpu"]
        copy = self.new_database()
        psql(copy, run("pg_dump", *some, self.dsn).stdout)
        self.assertEqual(psql(copy, "SHOW TABLES").stdout, "cpu|\nsites|\n")
        # Even views that are left out change the order of the tables.
        self.assertEqual(*(sorted(dump(dsn, *some).splitlines()) for dsn in (copy, self.dsn)))

    def test_rows_that_refer_to_each_other_are_restored_with_disabled_triggers(self):
        source, copy = self.new_database(), self.new_database()
        for dsn in (source, copy):
            psql(dsn, "CREATE TABLE a (id int PRIMARY KEY, b int);"
                      "CREATE TABLE b (id int PRIMARY KEY, a int REFERENCES a);"
                      "ALTER TABLE a ADD FOREIGN KEY (b) REFERENCES b")
        psql(source, "INSERT INTO a VALUES (1); INSERT INTO b VALUES (2, 1); UPDATE a SET b = 2")
        run("pg_dump", "-Fc", "-f", self.file, source)
        restore = ("pg_restore", "--data-only", "--disable-triggers", "-d", copy, self.file)
        self.assertIn("violates foreign key", run(*restore, code=1).stderr)
        run(*restore, "--single-transaction")
        self.assert_same(dump(copy), dump(source))

    @unittest.skipUnless(FULL, "needs TIDEMARK_ROUNDS=full")
    def test_a_table_beyond_a_transaction_is_restored_as_the_hint_says(self):
        source, copy = self.new_database(), self.new_database()
        psql(source, "CREATE TABLE large (id serial PRIMARY KEY, v text);" + 4 * (
            "INSERT INTO large (v) SELECT repeat(md5(i::text), 100) "
            "FROM generate_series(1, 8000) i;"))
        run("pg_dump", "-Fc", "-Z0", "-f", self.file, source)
        failed = run("pg_restore", "-d", copy, self.file, code=1).stderr
        options = re.search("PGOPTIONS='(.*?)'", failed)[1]
        run("pg_restore", "--clean", "-d", copy, self.file, PGOPTIONS=options)
        self.assert_same(dump(copy), dump(source))


class WithPostgres(DumpTest):
    @classmethod
    def setUpClass(cls):
        if postgres.program_folder() is None:
            raise unittest.SkipTest("PostgreSQL is not installed")
        cls.server = cls.enterClassContext(postgres.Postgres({"fsync": "off"}))
        psql(cls.server.dsn, SCHEMA.read_text(), "-v", f"rows={1000000 if FULL else 2000}")

    def test_a_schema_moves_in_and_out_again(self):
        copy = self.new_database()
        self.assertEqual(psql(copy, run("pg_dump", self.server.dsn).stdout).stderr, "")
        want = dump(self.server.dsn, "--no-owner")
        self.assert_same(dump(copy, "--no-owner"), want)
        self.assertEqual(*(psql(dsn, "TABLE a_counted ORDER BY 1").stdout
                           for dsn in (copy, self.server.dsn)))
        psql(self.server.dsn, "CREATE DATABASE back")
        back = f"{self.server.dsn} dbname=back"
        psql(back, run("pg_dump", "--no-owner", copy).stdout)
        self.assert_same(dump(back, "--no-owner"), want)


if __name__ == "__main__":
    fixture.main()
