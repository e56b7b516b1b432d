# SPDX-License-Identifier: Apache-2.0
"""Tries each cell of the manual's table of features (docs/tables.md), on a follower.

table_kinds.py PROGRAMS [unittest options]

A trial is a method that names a feature. It runs once for each kind of table, in a database of its
own. Where the manual says "yes", it must pass. Elsewhere Tidemark must refuse it as unsupported.
The manual lists only the exceptions, so a trial without a row must pass on every kind.
"""

import contextlib
import pathlib
import re
import sys
import unittest

from harness import ROOT, SKIPPED, SqlCluster, take_programs

try:
    import grpc
    import psycopg
    from harness.login_client import Grpc
except ImportError:
    psycopg = None

PROGRAMS = take_programs()
KINDS = ("replacing table", "hypertable", "ordinary table")
TRIALS = {}
DAY = 1704067200  # 2024-01-01, in seconds
STRICT = ("site int REFERENCES sites, doc jsonb, note text DEFAULT 'none', "
          "load float8 CHECK (load >= 0)")


def trial(feature):
    return lambda method: TRIALS.setdefault(feature, method)


def manual_cells():
    page = (ROOT / "docs/tables.md").read_text()
    rows = [[cell.strip() for cell in line.strip("|").split("|")]
            for line in page.split("## Features")[1].split("\n## ")[0].splitlines()
            if line.startswith("| ")]
    assert tuple(rows[0][1:]) == KINDS, rows[0]
    # An ordinary table cannot have a materialized view.
    answers = {feature: ("yes", "yes", "no" if "materialized view" in feature else "yes")
               for feature in TRIALS}
    answers.update((row[0], row[1:]) for row in rows[1:])
    return [(feature, *cell) for feature, row in answers.items() for cell in zip(KINDS, row)]


class Cells(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(SqlCluster(PROGRAMS, 3))
        cls.node = cls.nodes.followers()[0]
        cls.admin = cls.enterClassContext(psycopg.connect(cls.nodes.dsn(), autocommit=True))

    def play(self, number, feature, kind, answer):
        self.kind, self.database = kind, f"cell{number}"
        self.admin.execute(f"CREATE DATABASE {self.database}")
        self.sql = self.connect()
        if answer == "yes":
            TRIALS[feature](self)
            return
        with self.assertRaises((psycopg.errors.FeatureNotSupported, psycopg.errors.WrongObjectType,
                                grpc.RpcError)) as refusal:
            TRIALS[feature](self)
        if isinstance(refusal.exception, grpc.RpcError):
            self.assertEqual(refusal.exception.code(), grpc.StatusCode.FAILED_PRECONDITION)

    def connect(self):
        connection = psycopg.connect(self.nodes.dsn(self.node, self.database), autocommit=True)
        connection.execute("SET timezone = 'UTC'")
        return self.enterContext(connection)

    def create(self, columns="v int", time="timestamptz", host="text"):
        self.sql.execute(f"SET ordinary_keys = {self.kind != 'replacing table'}")
        self.sql.execute(
            f"CREATE TABLE t (time {time}, host {host}, {columns}, PRIMARY KEY (time, host))")
        if self.kind == "hypertable":
            self.sql.execute("SELECT create_hypertable('t', 'time')")

    def fill(self):
        self.create()
        self.sql.execute("INSERT INTO t VALUES ('2024-01-01', 'a', 1), ('2024-01-02', 'b', 2)")

    def create_strict(self):
        self.sql.execute("CREATE TABLE sites (id int PRIMARY KEY); INSERT INTO sites VALUES (1)")
        self.create(STRICT)

    def fill_under_view(self):
        """The first day's rows are gone, so its bucket is frozen."""
        self.create("v int, other int")
        self.sql.execute(
            "INSERT INTO t VALUES ('2024-01-01', 'a', 1, 7), ('2024-03-01', 'a', 2, 8)")
        self.sql.execute("CREATE MATERIALIZED VIEW days AS "
                         "SELECT time_bucket('1 day', time), sum(v) FROM t GROUP BY 1")
        self.sql.execute("SELECT drop_chunks('t', older_than => timestamptz '2024-02-01')")
        self.expect("SELECT count(*) FROM t", (1,))

    def expect(self, query, *rows):
        self.assertEqual(self.sql.execute(query).fetchall(), list(rows))

    def expect_values(self, *rows):
        self.expect("SELECT host, v FROM t ORDER BY 1, 2", *rows)

    def expect_view(self):
        self.expect("SELECT sum FROM days ORDER BY time_bucket", (1,), (2,))

    def expect_only_the_good_row(self):
        self.expect("SELECT host, site, doc, note, load FROM t", ("a", 1, {"k": 1}, "none", 3.0))

    def expect_error(self, sqlstate, statement, connection=None):
        with self.assertRaises(psycopg.Error) as failure:
            (connection or self.sql).execute(statement)
        self.assertEqual(failure.exception.sqlstate, sqlstate)

    @trial("`UPDATE ... FROM`")
    def update_from(self):
        self.fill()
        self.sql.execute("UPDATE t SET v = n.v FROM (VALUES ('b', 9)) n (h, v) WHERE h = host")
        self.expect_values(("a", 1), ("b", 9))

    @trial("`DELETE ... USING`")
    def delete_using(self):
        self.fill()
        self.sql.execute("DELETE FROM t USING (VALUES (2)) n (w) WHERE w = v")
        self.expect_values(("a", 1))

    @trial("`RETURNING` with the joined columns")
    def returning(self):
        self.fill()
        self.expect("UPDATE t SET v = 5 FROM (VALUES ('a', 'x')) n (h, label) WHERE h = host "
                    "RETURNING v, label", (5, "x"))

    @trial("`WITH` before a change")
    def with_before(self):
        self.fill()
        self.sql.execute("WITH n AS (SELECT 2 AS w) DELETE FROM t WHERE v IN (SELECT w FROM n)")
        self.expect_values(("a", 1))

    @trial("a change inside `WITH`")
    def with_inside(self):
        self.fill()
        self.expect("WITH gone AS (DELETE FROM t WHERE v = 1 RETURNING host) SELECT * FROM gone",
                    ("a",))
        self.expect_values(("b", 2))

    @trial("`UPDATE` of the time")
    def update_time(self):
        self.fill()
        self.sql.execute("UPDATE t SET time = time + interval '1 day'")
        self.expect("SELECT time::date::text, v FROM t ORDER BY 1",
                    ("2024-01-02", 1), ("2024-01-03", 2))

    @trial("`UPDATE` of a key")
    def update_key(self):
        self.fill()
        self.sql.execute("UPDATE t SET host = 'c' WHERE v = 1")
        self.expect_values(("b", 2), ("c", 1))

    @trial("large changes in batches")
    def batches(self):
        self.fill()
        self.sql.execute("SET atomic_changes = off")
        self.sql.execute("INSERT INTO t SELECT time, host || host, v FROM t")
        self.sql.execute("UPDATE t SET v = v + 10")
        self.sql.execute("DELETE FROM t WHERE v = 11")
        self.expect_values(("b", 12), ("bb", 12))

    @trial("an upsert from a temporary table")
    def temporary(self):
        self.fill()
        self.sql.execute("CREATE TEMP TABLE staged (LIKE t)")
        with self.sql.cursor().copy("COPY staged FROM STDIN") as copy:
            copy.write("2024-01-01\ta\t5\n2024-01-01\tc\t6\n")
        self.sql.execute("INSERT INTO t SELECT * FROM staged "
                         "ON CONFLICT (time, host) DO UPDATE SET v = excluded.v")
        self.expect_values(("a", 5), ("b", 2), ("c", 6))

    @trial("line protocol into a table that is not plain")
    def lines(self):
        self.create_strict()
        lines = (f't,host=a site=1i,doc="{{\\"k\\": 1}}",load=3i {DAY}\n'
                 f"t,host=b site=2i {DAY}\nt,host=c load=-1 {DAY}\n")
        path = f"/write?precision=s&db={self.database}"
        with contextlib.closing(self.nodes.http_post(path, lines, self.node)) as connection:
            response = connection.getresponse()
            self.assertEqual(response.status, 400)
            self.assertRegex(response.read().decode(), "partial write.*foreign key")
        self.expect_only_the_good_row()

    @trial("JSON into a table that is not plain")
    def json_lines(self):
        self.create_strict()
        records = (f'{{"time": {DAY}, "host": "a", "site": 1, "doc": {{"k": 1}}, "load": 3}}\n'
                   f'{{"time": {DAY}, "host": "b", "site": 2}}\n'
                   f'{{"time": {DAY}, "host": "c", "load": -1}}\n')
        path = f"/api/v1/json?db={self.database}&table=t&time=time"
        with contextlib.closing(self.nodes.http_post(path, records, self.node)) as connection:
            response = connection.getresponse()
            self.assertEqual(response.status, 400)
            self.assertRegex(response.read().decode(), "foreign key.*check constraint")
        self.expect_only_the_good_row()

    @trial("`tidemark import` into a table that is not plain")
    def csv(self):
        self.create_strict()
        path = pathlib.Path(self.nodes.folder, f"{self.database}.csv")
        path.write_text('time,host,site,doc,load\n2024-01-01T00:00:00Z,a,1,"{""k"": 1}",3\n'
                        "2024-01-01T00:00:00Z,b,2,,1\n2024-01-01T00:00:00Z,c,1,,-1\n")
        done = self.nodes.run("import", str(path), f"--table={self.database}.t", check=False)
        self.assertRegex(done.stderr, "(?s)foreign key.*check constraint")
        self.expect_only_the_good_row()

    @trial("gRPC's `Write` into a table that is not plain")
    def write(self):
        self.create_strict()
        with Grpc(self.nodes, self.node) as client:
            client.learn(None)
            client.call("Write", None, database=self.database, table="t", tag_names=["host"],
                        id=dict(session=client.call("OpenSession", None).session, sequence=1),
                        series=[dict(values=[b"a"])], columns=[dict(name="time", int64_values=[1])])

    @trial("a check of several columns")
    def check(self):
        self.create("low int, high int, CHECK (low <= high)")
        self.sql.execute("INSERT INTO t VALUES ('2024-01-01', 'a', 1, 2)")
        self.expect_error("23514", "INSERT INTO t VALUES ('2024-01-01', 'b', 3, 2)")
        self.expect_error("23514", "UPDATE t SET low = 3")

    @trial("any default in a key")
    def key_default(self):
        self.sql.execute("CREATE SEQUENCE hosts")
        self.create(time="timestamptz DEFAULT now()", host="int DEFAULT nextval('hosts')")
        self.sql.execute("INSERT INTO t (v) VALUES (7), (8)")
        self.expect_values((1, 7), (2, 8))
        self.sql.execute("DROP TABLE t")
        self.create(time="timestamptz DEFAULT date_trunc('day', now())",
                    host="uuid DEFAULT gen_random_uuid()")
        self.sql.execute("INSERT INTO t (v) VALUES (1), (2)")
        self.expect("SELECT count(DISTINCT host), max(time::time)::text FROM t", (2, "00:00:00"))

    @trial("a time of precision 0 to 6")
    def precision(self):
        self.create(time="timestamptz(0)")
        self.sql.execute("INSERT INTO t VALUES ('2024-01-01 00:00:00.6', 'a', 1)")
        self.expect("SELECT time::text FROM t", ("2024-01-01 00:00:01+00",))
        self.sql.execute("CREATE TABLE copied AS SELECT time FROM t")
        self.expect("INSERT INTO copied VALUES ('2024-01-01 00:00:00.4') RETURNING time::text",
                    ("2024-01-01 00:00:00+00",))

    @trial("an `ALTER TABLE` that is all or nothing")
    def alter(self):
        self.fill()
        self.expect_error("42701", "ALTER TABLE t ADD w int, ADD v int")
        self.expect_error("42703", "SELECT w FROM t")

    @trial("adding a column with a default under a materialized view")
    def add_under_view(self):
        self.fill_under_view()
        self.sql.execute("ALTER TABLE t ADD unit text DEFAULT 'kW'")
        self.expect("SELECT unit FROM t", ("kW",))
        self.expect_view()

    @trial("renaming a column under a materialized view")
    def rename_under_view(self):
        self.fill_under_view()
        self.sql.execute("ALTER TABLE t RENAME v TO power")
        self.expect("SELECT power FROM t", (2,))
        self.expect_view()

    @trial("changing a column that the materialized view does not read")
    def convert_under_view(self):
        self.fill_under_view()
        self.sql.execute("ALTER TABLE t ALTER other TYPE text USING other || '!'")
        self.expect("SELECT other FROM t", ("8!",))
        self.expect_view()

    @trial("further unique keys")
    def unique(self):
        self.fill()
        self.sql.execute("CREATE UNIQUE INDEX ON t (time, v)")
        self.expect_error("23505", "INSERT INTO t VALUES ('2024-01-01', 'c', 1)")

    @trial("partial unique indexes")
    def partial_unique(self):
        self.fill()
        self.sql.execute("CREATE UNIQUE INDEX ON t (time) WHERE v > 0")
        self.sql.execute("INSERT INTO t VALUES ('2024-01-01', 'c', 0)")
        self.expect_error("23505", "INSERT INTO t VALUES ('2024-01-01', 'd', 3)")

    @trial("`FOR UPDATE`")
    def for_update(self):
        self.fill()
        with self.sql.transaction():
            self.expect("SELECT v FROM t WHERE host = 'a' FOR UPDATE", (1,))
            self.expect_error("55P03", "SELECT v FROM t FOR UPDATE NOWAIT", self.connect())

    @trial("a `LOCK TABLE` that stops writers")
    def lock_table(self):
        self.fill()
        rival = self.connect()
        rival.execute("SET lock_timeout = 50")
        with self.sql.transaction():
            self.sql.execute("LOCK TABLE t IN EXCLUSIVE MODE")
            self.expect_error("55P03", "UPDATE t SET v = 0", rival)
            self.expect_error("55P03", "INSERT INTO t VALUES ('2024-01-05', 'c', 3)", rival)


def add_test(number, feature, kind, answer):
    name = re.sub(r"\W+", "_", f"test {TRIALS[feature].__name__} on {kind}")
    setattr(Cells, name, lambda self: self.play(number, feature, kind, answer))


if __name__ == "__main__":
    if psycopg is None:
        print("skipped: python3-psycopg or python3-grpcio is missing; scripts/setup installs them")
        sys.exit(SKIPPED)
    cells = manual_cells()
    assert {feature for feature, _, _ in cells} == set(TRIALS), "a row has no trial"
    for number, cell in enumerate(cells):
        add_test(number, *cell)
    unittest.main()
