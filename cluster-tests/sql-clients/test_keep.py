# SPDX-License-Identifier: Apache-2.0
"""A database under KEEP gives the aggregates of a copy that never expires."""

import pathlib
import signal
import tempfile

import psycopg

import fixture
from harness import SqlCluster, web

DAY = 1704067200  # 2024-01-01, in seconds
KEEP = "KEEP ROWS FOR 30d, 1h FOR 60d, 1d FOREVER"
HYPERTABLE = "(ts timestamptz) WITH (tsdb.hypertable"
TOTALS = """SELECT time_bucket('1 day', time), room, floor, count(*), sum(heat), min(heat),
        max(n), first(state, time), last(state, time), bool_or(ok)
    FROM air GROUP BY 1, 2, 3 ORDER BY 1, 2, 3;
    SELECT sum(flow) FROM water WHERE time > '-infinity'"""
STAGES = ("air,room=a heat={i}.5", 'air,room=a,floor=1 heat=2,state="s{i}",n={i}i',
          "water flow={i}", "air,room=a ok=true", 'air,room=ERASEDROOM state="x",n=1i')


def write(cluster, node, database, stage):
    lines = "".join(f"{stage.format(i=i)} {DAY + i * 1000}\n" for i in range(200))
    web.post(cluster.https[node], f"/write?db={database}&precision=s", lines.encode()).check()


def expire(cluster, node, database):
    for table in "air", "water":
        cluster.psql(f"ALTER TABLE {table} SET (retention_start = '2000-01-01')", node, database)
    cluster.psql('REFRESH MATERIALIZED VIEW "air@1h"; CHECKPOINT', node, database)
    cluster.wait("the expiry", lambda: "0|0" == cluster.psql(
        "SELECT (SELECT count(*) FROM air), count(*) FROM water", node, database))


class Keep(fixture.ClientTest):
    def new_database(self):
        name = f"d{next(self.numbers)}"
        self.query(f"CREATE DATABASE {name}")
        return name

    def test_later_tables_tags_and_fields_survive_a_failover_and_can_be_erased(self):
        nodes = self.enterContext(SqlCluster(self.cluster.programs, 3))
        followers = nodes.followers()
        node, leader = followers[0], 3 - sum(followers)
        nodes.psql(f"CREATE DATABASE kept; CREATE DATABASE whole; ALTER DATABASE kept {KEEP}", node)
        for number, stage in enumerate(STAGES):
            for database in "whole", "kept":
                write(nodes, node, database, stage)
            if number == 1:
                nodes.stop(leader, signal.SIGKILL)
                nodes.start(leader)
                nodes.wait("a healthy cluster", nodes.healthy)
        expire(nodes, node, "kept")
        for reader in range(3):
            self.assertEqual(nodes.psql(TOTALS, reader, "kept"), nodes.psql(TOTALS, node, "whole"))
        for database in "whole", "kept":
            nodes.psql("DELETE FROM air WHERE room = 'ERASEDROOM'", node, database)
        nodes.psql("VACUUM (ERASE) air", node, "kept")
        self.assertEqual(nodes.psql(TOTALS, node, "kept"), nodes.psql(TOTALS, node, "whole"))
        exported = nodes.psql("""SELECT encode(export_buckets('"air@1d"'), 'escape')""",
                              node, "kept")
        self.assertIn("s199", exported)
        self.assertNotIn("ERASEDROOM", exported)

    def test_an_export_and_dumps_carry_the_policy_and_the_history(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.query(f"ALTER DATABASE {self.database} {KEEP}")
        self.fill()
        # The measures of heat now come last, unlike in a new table.
        self.query(f"ALTER TABLE air {KEEP} EXCEPT (heat); ALTER TABLE air {KEEP}")
        totals = self.query(TOTALS)
        expire(self.cluster, self.node, self.database)
        copies = [f"d{next(self.numbers)}"]
        self.cluster.run("export", self.database, str(folder / "export"))
        self.cluster.run("import", str(folder / "export"), "--database", copies[0])
        self.assertIn(KEEP, self.query(f"SHOW CREATE DATABASE {copies[0]}"))
        self.assertIn("default_keep", self.run_program("pg_dump", "-Cs", self.dsn).stdout)
        for options, more in (([], ["-1"]), (["-tair", '-t"air@"*', "-twater*"], [])):
            copies.append(self.new_database())
            self.run_program("psql", "-XAtq", "-vON_ERROR_STOP=1", *more, "-f-",
                             self.cluster.dsn(self.node, copies[-1]),
                             stdin=self.run_program("pg_dump", *options, self.dsn).stdout)
        definitions = "SHOW CREATE TABLE air; SHOW CREATE TABLE water"
        for copy in self.database, *copies:
            self.assertEqual(self.cluster.psql(TOTALS, self.node, copy), totals)
            self.assertEqual(self.cluster.psql(definitions, self.node, copy),
                             self.query(definitions))

    def retentions(self):
        with psycopg.connect(self.dsn, row_factory=psycopg.rows.dict_row) as connection:
            return {row["table_name"]: row["retention"]
                    for row in connection.execute("SHOW TABLES")}

    def test_a_database_without_levels_changes_its_tables_and_loses_no_history(self):
        self.fill()
        self.query(f"ALTER TABLE air {KEEP}; CREATE TABLE plain (n int); CREATE TABLE heir "
                   "(ts timestamptz) WITH (tsdb.hypertable, inherited_keep = 'ROWS FOR 9d, 1h "
                   "FOREVER'); CREATE TABLE early (ts timestamptz) WITH (tsdb.hypertable)")
        statement, before = f"ALTER DATABASE {self.database} KEEP ROWS FOR 7d", self.retentions()
        with psycopg.connect(self.dsn, autocommit=True) as connection:
            for text in statement, "ALTER TABLE air KEEP ROWS FOR 7d":
                self.assertRaisesRegex(psycopg.Error, "omits the level", connection.execute, text)
        self.assertEqual(self.retentions(), before)
        self.query("ALTER TABLE heir DROP HISTORY")
        self.query(statement)
        write(self.cluster, self.node, self.database, "later v=1")
        self.assertLessEqual({"air": "30d", "heir": "9d", "early": "7d", "water": "7d",
                              "later": "7d"}.items(), self.retentions().items())
        definition = self.query("SHOW CREATE TABLE water")
        self.assertIn("retention_start", definition)
        self.query(statement)
        self.assertEqual(self.query("SHOW CREATE TABLE water"), definition)
        self.query(f"ALTER DATABASE {self.database} KEEP ROWS FOREVER")
        self.assertEqual(self.retentions()["water"], before["water"])
        self.query(f"ALTER DATABASE {self.database} {KEEP}")
        self.assertIn("1d FOREVER", self.query("SHOW CREATE TABLE water"))

    def test_a_shorter_policy_of_influxql_spares_a_table_with_its_own_keep(self):
        self.fill()
        self.query("ALTER TABLE water KEEP ROWS FOREVER")
        before = self.retentions()["water"]
        statement = f"ALTER+RETENTION+POLICY+autogen+ON+{self.database}+DURATION+10d"
        web.post(self.cluster.https[self.node], f"/query?q={statement}", "").check()
        self.assertLessEqual({"air": "10d", "water": before}.items(), self.retentions().items())

    def alter_policy(self, duration):
        statement = f"ALTER+RETENTION+POLICY+autogen+ON+{self.database}+DURATION+{duration}"
        return web.post(self.cluster.https[self.node], f"/query?q={statement}", "").check().text

    def test_a_shorter_policy_spares_an_own_keep_with_levels(self):
        self.fill()
        self.query("ALTER TABLE water KEEP ROWS FOREVER, 1h FOREVER")
        before = self.retentions()["water"]
        self.assertIn("their own KEEP", self.alter_policy("10d"))
        self.assertLessEqual({"air": "10d", "water": before}.items(), self.retentions().items())

    def test_a_longer_default_warns_of_tables_that_go_on_expiring(self):
        self.fill()
        self.assertNotIn("shorter", self.alter_policy("INF"))
        self.query("ALTER TABLE water KEEP ROWS FOR 7d")
        self.alter_policy("30d")
        for _ in range(2):
            self.assertIn("keep a shorter retention", self.alter_policy("INF"))
        told = self.cluster.run("db", "alter", self.database, "--retention=0", "--format=json")
        self.assertIn("'water' keeps its shorter retention of 7d", told.stderr)
        self.assertNotIn("air", told.stderr)

    def test_the_keep_of_a_database_counts_rows_and_follows_its_transaction(self):
        self.fill()
        state = f"SHOW CREATE DATABASE {self.database}; SHOW CREATE TABLE water"
        before = self.query(state)
        text = (f"BEGIN; ALTER DATABASE {self.database} KEEP ROWS FOR 7d;"
                "CREATE TABLE inside (ts timestamptz PRIMARY KEY, v int);"
                "INSERT INTO inside VALUES (now(), 1);")
        told = self.run_program("psql", "-Xc", f"{text} ROLLBACK", self.dsn)
        self.assertEqual(self.query(state), before)
        self.assertIn('200 rows of "water" older than 7d will expire', told.stderr)
        self.query(f"{text} COMMIT")
        write(self.cluster, self.node, self.database, "later v=1")
        self.assertLessEqual({"water": "7d", "inside": "7d", "later": "7d"}.items(),
                             self.retentions().items())

    def test_only_keep_covers_hypertables_also_in_copies_of_the_database(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for clauses, covers in ((["KEEP ROWS FOR 30d", "DROP HISTORY"], True),
                                (["SET RETENTIONS = 30d"], False), ([KEEP, "DROP HISTORY"], False)):
            name = self.new_database()

            def check(table):
                text = self.cluster.psql(
                    f"CREATE TABLE {table} {HYPERTABLE}); SHOW CREATE TABLE {table}",
                    self.node, name)
                self.assertEqual("30d" in text, covers, (clauses, text))
                self.assertIn("30d", self.query(f"SHOW CREATE DATABASE {name}"))

            self.query(";".join(f"ALTER DATABASE {name} {clause}" for clause in clauses))
            check("original")
            dump = self.run_program("pg_dump", "-C", self.cluster.dsn(self.node, name)).stdout
            self.cluster.run("export", name, str(folder / name))
            drop = f"CHECKPOINT; DROP DATABASE {name} CASCADE;"
            self.query(f"{drop} RESTORE DATABASE {name}")
            check("restored")
            self.query(drop + dump)
            check("dumped")
            self.query(drop)
            self.cluster.run("import", str(folder / name))
            check("imported")

    def test_dumps_and_notices_state_a_keep_without_levels(self):
        self.query(f"ALTER DATABASE {self.database} KEEP ROWS FOR 3d")
        self.assertIn("default_keep TO 'ROWS FOR 3d'",
                      self.run_program("pg_dump", "-Cs", self.dsn).stdout)
        create = "CREATE TABLE t (ts timestamptz PRIMARY KEY, v int) WITH (keep = 'ROWS FOR 4d')"
        self.assertIn("expire after 4d", self.run_program("psql", "-Xc", create, self.dsn).stderr)

    def test_a_table_without_levels_is_dumped_expires_and_is_restored(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.fill()
        self.query("CREATE TABLE h (ts timestamptz) WITH (tsdb.hypertable, keep = 'ROWS FOR 9d');"
                   "CREATE TABLE days (ts date) WITH (tsdb.hypertable, tsdb.partition_column = ts);"
                   "ALTER TABLE days KEEP ROWS FOR 8d")
        self.query("CHECKPOINT")
        told = self.run_program("psql", "-Xc", "ALTER TABLE water KEEP ROWS FOR 7d", self.dsn)
        self.assertRegex(told.stderr, "(?s)200 rows of .* will expire.* leave no history")
        self.assertLessEqual({"h": "9d", "days": "8d", "water": "7d"}.items(),
                             self.retentions().items())
        copies = f"d{next(self.numbers)}", self.new_database()
        self.cluster.run("export", self.database, f"{folder}/export")
        self.cluster.run("import", f"{folder}/export", "--database", copies[0])
        self.run_program("psql", "-XAtq", "-vON_ERROR_STOP=1", "-f-",
                         self.cluster.dsn(self.node, copies[1]),
                         stdin=self.run_program("pg_dump", self.dsn).stdout)
        count = "SELECT count(*) FROM water"
        state = f"SHOW CREATE TABLE water; SHOW CREATE TABLE h; SHOW CREATE TABLE days; {count}"
        self.query("CHECKPOINT")
        for copy in copies:
            self.assertEqual(self.cluster.psql(state, self.node, copy), self.query(state))
        (checkpoint,) = [line.split("|")[0] for line in self.query("SHOW CHECKPOINTS").splitlines()
                         if f"{self.database}.water" in line.split("|")[3].split(", ")]
        self.assertEqual(self.query(count), "200")
        self.query("ALTER TABLE water SET (retention_start = '2000-01-01')")
        self.cluster.wait("the expiry", lambda: self.query(count) == "0")
        self.query(f"RESTORE TABLE water FROM CHECKPOINT {checkpoint}")
        self.assertEqual(self.query(count), "200")

    def fill(self):
        for stage in STAGES:
            write(self.cluster, self.node, self.database, stage)

    def old_transaction(self):
        connection = self.enterContext(psycopg.connect(self.dsn, autocommit=True))
        connection.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM readings")
        return connection

    def assert_rewrite_conflicts(self, connection):
        rewrite = "ALTER TABLE air ALTER n TYPE float8"
        totals = self.query(TOTALS)
        self.assertRaises(psycopg.errors.SerializationFailure, connection.execute, rewrite)
        connection.execute("ROLLBACK")
        self.old_transaction().execute(f"{rewrite}; COMMIT")
        self.assertEqual(self.query(TOTALS), totals)

    def test_a_rewrite_under_an_old_snapshot_revives_no_removed_series(self):
        def count_removed():
            self.query("CHECKPOINT")
            return web.metrics(self.cluster.https[self.node])["tidemark_series_removed_total"]

        self.fill()
        connection = self.old_transaction()
        before = count_removed()
        self.query("DELETE FROM air WHERE room = 'ERASEDROOM'")
        self.cluster.wait("the removal of the series", lambda: count_removed() > before)
        self.assert_rewrite_conflicts(connection)


if __name__ == "__main__":
    fixture.main()
