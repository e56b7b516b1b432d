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

    def test_levels_of_a_database_follow_their_transaction(self):
        self.fill()
        state = f"SHOW CREATE DATABASE {self.database}; SHOW CREATE TABLE water"
        before = self.query(state)
        text = (f"BEGIN; ALTER DATABASE {self.database} KEEP ROWS FOR 7d, 1h FOREVER;"
                "CREATE TABLE inside (ts timestamptz PRIMARY KEY, v int);"
                "INSERT INTO inside VALUES (now(), 1);")
        self.query(f"{text} ROLLBACK")
        self.assertEqual(self.query(state), before)
        self.query(f"{text} COMMIT")
        for table in "water", "inside":
            self.assertIn("7d, 1h FOREVER", self.query(f"SHOW CREATE TABLE {table}"))

    def test_what_may_follow_the_levels_of_a_database(self):
        chunks = "SELECT drop_chunks('water', timestamptz '2024-01-02Z')"
        for text in (f"BEGIN; {{}}; {chunks}; COMMIT", f"{{}}; VACUUM; {chunks}",
                     f"BEGIN; {{}}; DROP DATABASE {self.new_database()}; COMMIT; {chunks}"):
            name = self.new_database()
            write(self.cluster, 0, name, "water flow=1")
            self.run_program("psql", "-Xc", text.format(f"ALTER DATABASE {name} {KEEP}"),
                             self.cluster.dsn(0, name))
            self.assertEqual(self.cluster.psql(
                "SELECT count(*) FROM water; SELECT sum(flow) FROM water WHERE time > '-infinity'",
                database=name), "113\n200")

    def test_a_database_covers_a_table_that_appears_before_the_commit(self):
        self.query(f"ALTER DATABASE {self.database} KEEP ROWS FOR 3d")
        create = "CREATE TABLE other (ts timestamptz PRIMARY KEY, v int)"
        self.query(f"BEGIN; ALTER DATABASE {self.database} KEEP ROWS FOR 9d;\n"
                   f"\\! psql -Xc '{create}' '{self.dsn}'\nCOMMIT")
        self.assertEqual(self.retentions()["other"], "9d")

    def test_later_hypertables_get_a_keep_without_levels(self):
        self.query(f"""ALTER DATABASE {self.database} KEEP ROWS FOR 3d;
            CREATE TABLE made {HYPERTABLE});
            CREATE TABLE filled (n int, ts timestamptz);
            INSERT INTO filled VALUES (1, '2001-01-01');
            SELECT create_hypertable('filled', 'ts', migrate_data => true);
            CREATE TABLE keyed (ts timestamptz PRIMARY KEY);
            SELECT create_hypertable('keyed', 'ts');
            BEGIN; ALTER DATABASE {self.database} SET default_keep = 'ROWS FOR 5d';
            CREATE TABLE inside (ts timestamp, k text); SELECT create_hypertable('inside', 'ts');
            ALTER TABLE inside SET (tsdb.segmentby = 'k'); COMMIT; CHECKPOINT""")
        self.assertLessEqual({"made": "3d", "filled": "3d", "keyed": "3d", "inside": "5d"}.items(),
                             self.retentions().items())
        self.assertIn("retention_start", self.query("SHOW CREATE TABLE filled"))
        self.assertEqual(self.query("SELECT n FROM filled"), "1")
        self.query("ALTER TABLE filled SET (retention_start = '2000-01-01'); CHECKPOINT")
        self.cluster.wait("the expiry", lambda: self.query("SELECT count(*) FROM filled") == "0")

    def test_a_hypertable_can_stay_without_the_keep_of_its_database(self):
        self.query(f"""ALTER DATABASE {self.database} KEEP ROWS FOR 3d;
            CREATE TABLE zero {HYPERTABLE}, retentions = '0');
            CREATE TABLE own {HYPERTABLE}, keep = 'off');
            CREATE TABLE freed {HYPERTABLE}); SELECT remove_retention_policy('freed');
            ALTER TABLE freed ADD v int""")
        create = "CREATE TABLE counted (n int) WITH (tsdb.hypertable, tsdb.partition_column = 'n')"
        self.assertIn("no timestamp", self.run_program("psql", "-Xc", create, self.dsn).stderr)
        self.query(self.query("SHOW CREATE TABLE freed").split("|")[1].replace("freed", "dumped"))
        self.query("CHECKPOINT; DROP TABLE zero; RESTORE TABLE zero")
        for table in "zero", "own", "freed", "counted", "dumped":
            self.assertNotIn("retentions", self.query(f"SHOW CREATE TABLE {table}"))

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

    def test_restore_names_the_shorter_default_that_it_leaves(self):
        self.fill()
        before = self.retentions()
        self.query("CHECKPOINT")
        self.query(f"ALTER DATABASE {self.database} KEEP ROWS FOR 30d")
        told = self.run_program("psql", "-Xc", f"RESTORE DATABASE {self.database}", self.dsn)
        self.assertEqual(self.retentions(), before)
        self.query("CREATE TABLE later (ts timestamptz PRIMARY KEY, v int)")
        self.assertEqual(told.stderr.count("still get a retention of 30d"),
                         int(self.retentions()["later"] == "30d"))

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

    def keep_only_history(self):
        self.query(f"ALTER TABLE air {KEEP}; ALTER TABLE water {KEEP}")
        expire(self.cluster, self.node, self.database)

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

    def test_a_rewrite_under_an_old_snapshot_revives_no_deleted_history(self):
        self.fill()
        self.keep_only_history()
        connection = self.old_transaction()
        self.query("DELETE FROM air WHERE room = 'ERASEDROOM'")
        self.assert_rewrite_conflicts(connection)

    def test_a_rewrite_under_an_old_snapshot_loses_no_newer_history(self):
        self.fill()
        connection = self.old_transaction()
        self.keep_only_history()
        connection.execute("CREATE TABLE own (ts timestamptz PRIMARY KEY, v int)")
        self.assert_rewrite_conflicts(connection)

    def messages(self, text):
        return self.run_program("psql", "-Xq", "-f-", self.dsn, stdin=text).stderr

    def test_mistakes_are_explained(self):
        self.query(f"ALTER DATABASE {self.database} {KEEP}")
        write(self.cluster, self.node, self.database, STAGES[0])
        keep = "ALTER TABLE air KEEP ROWS FOR 30d"
        for text, message in (
                (f"{keep}, 1mon FOREVER", "calendar months"),
                (f"{keep}, '1 Year' FOREVER", "calendar months"),
                (f"{keep}, 0s FOREVER", "the width of a level"),
                (f"{keep} 1h FOREVER", "needs a comma"),
                (f"{keep}, 1h FOR 40d, 1 day FOR EVER", "1h was kept for 60d"),
                (f"ALTER DATABASE {self.database} KEEP ROWS FOR 1d, 1h FOR 60d, 1d FOR 70d",
                 "1d was kept for ever"),
                ("ALTER TABLE air LOAD HISTORY v", 'Expected "from"'),
                ("""CREATE MATERIALIZED VIEW v AS SELECT time_bucket('1h', time, interval '30m'),
                    max(heat) FROM air GROUP BY 1; ALTER TABLE air LOAD HISTORY FROM v""",
                 "no offset"),
                ("""CREATE TABLE own (ts timestamptz PRIMARY KEY, v int)
                    WITH (keep = 'ROWS FOR 2d, 1h FOREVER')""", "expire after 2d")):
            with self.subTest(text):
                self.assertIn(message, self.messages(text))

    def test_restore_warns_of_history_that_stays_expired(self):
        for stage in STAGES:
            write(self.cluster, self.node, self.database, stage)
        total = "SELECT count(*) FROM water WHERE time > '-infinity'"
        self.query(f"ALTER DATABASE {self.database} KEEP ROWS FOR 1d, 1h FOREVER")
        expire(self.cluster, self.node, self.database)
        self.query("ALTER TABLE water KEEP ROWS FOR 1d, 1h FOR 5d")
        self.query("CHECKPOINT")
        self.query("ALTER TABLE water SET (retention_start = '2000-01-01')")
        self.cluster.wait("the expiry", lambda: self.query(f"CHECKPOINT; {total}") == "0")
        self.assertIn('buckets of "water@1h" have expired', self.messages("RESTORE TABLE water"))
        self.query("ALTER TABLE water KEEP ROWS FOR 1d, 1h FOREVER")
        self.assertNotIn("have expired", self.messages("RESTORE TABLE water"))
        self.assertEqual(self.query(total), "200")

    def test_a_delete_and_a_database_say_which_history_they_remove(self):
        self.query(f"ALTER DATABASE {self.database} {KEEP}")
        self.fill()
        expire(self.cluster, self.node, self.database)
        delete = "DELETE FROM air WHERE room = 'ERASEDROOM'"
        self.assertIn('removes history of 1 series of "air"', self.messages(delete))
        self.assertEqual(self.messages(delete), "")
        self.assertIn('removes history of all series of "air"', self.messages("DELETE FROM air"))
        self.assertRegex(self.messages(f"ALTER DATABASE {self.database} DROP HISTORY"),
                         r'table "water" is removed. This affects \d+ frozen buckets')

    def test_whatever_removes_history_counts_it_and_keeps_a_checkpoint(self):
        keep = "KEEP ROWS FOR 100y, 1h FOREVER"
        for name, change, cause in (
                ("a", f"ALTER TABLE a {keep} EXCEPT (v)", "drop history"),
                ("b", f"ALTER TABLE b {keep} EXCEPT (v) \\; ALTER TABLE b {keep}", "drop history"),
                ("c", "ALTER TABLE c ALTER v TYPE int8 USING v * 2", "rewrite"),
                ("d", "ALTER TABLE d SET (tsdb.segmentby = 'v')", "rewrite"),
                ("e", "ALTER TABLE e DROP HISTORY", "drop history"),
                ("f", "ALTER TABLE f DROP v", "drop column"),
                ("g", "TRUNCATE g", "(truncate|rewrite|delete)")):
            with self.subTest(change):
                self.query(f"""CREATE TABLE {name} (ts timestamptz, k text, v int)
                    WITH (tsdb.hypertable, tsdb.segmentby = 'k'); ALTER TABLE {name} {keep};
                    INSERT INTO {name} SELECT to_timestamp({DAY} + i * 1800), 'a', 2
                    FROM generate_series(0, 47) i""")
                self.query(f"SELECT drop_chunks('{name}', timestamptz '2024-01-02Z')")
                self.query("CHECKPOINT")
                self.assertRegex(self.messages(change),
                                 "24 frozen buckets before 2024-01-02.* RESTORE TABLE ... AS")
                self.assertRegex(self.query("SHOW CHECKPOINTS"),
                                 rf"{cause}.*\b{self.database}\.{name}\b")
                self.query(f"RESTORE TABLE {name} AS old_{name}")
                self.assertEqual(self.query(
                    f"SELECT k, sum(v) FROM old_{name} WHERE ts > '-infinity' GROUP BY k"), "a|96")

    def test_a_taken_name_of_a_level_refuses_only_the_lines_of_its_table(self):
        def post(lines):
            return web.post(self.cluster.https[self.node], f"/write?db={self.database}", lines)

        self.query(f"ALTER DATABASE {self.database} {KEEP}")
        post("x@1h v=1").check()
        for number, lines in enumerate(("x v=1", "y@1d v=1\ny v=1", "z v=1\nz@1h v=1")):
            with self.subTest(lines):
                self.assertEqual(post(f"{lines}\nother,n={number} v=1").status, 400)
                self.assertEqual(self.query(f"SELECT v FROM other WHERE n = '{number}'"), "1")
        self.query('ALTER TABLE "x@1h" RENAME TO hourly')
        post("x v=1").check()


if __name__ == "__main__":
    fixture.main()
