# SPDX-License-Identifier: Apache-2.0
"""EXPORT and IMPORT, and 'tidemark export' and 'tidemark import DIR', on real nodes.

export_import.py PROGRAMS

TIDEMARK_ROUNDS=full also moves more rows than one transaction can hold, and kills the leader during
their import.
"""

import json
import os
import pathlib
import signal
import subprocess
import sys
import threading
import unittest

from harness import FULL, SKIPPED, WAIT_SECONDS, SqlCluster, take_programs

try:
    import psycopg
except ImportError:
    psycopg = None

PROGRAMS = take_programs()
TEXTS = ["", " ", "a,b", 'say "hi"', "it's", "two\nlines", "cr\rlf\r\n", "\\", "\\.", "\\N", "NULL",
         "\ufeffmark", "tab\t", "# no comment", "=1+1", "温度 🌊", "x" * 65536, None]
NUMBERS = [
    (-32768, -2**31, -2**63, 0, "-0", "-0", False, b""),
    (32767, 2**31 - 1, 2**63 - 1, 2**64 - 1, "3.4028235e38", "1.7976931348623157e308", True,
     bytes(range(256))),
    (0, 0, 0, 1, "1e-45", "5e-324", None, b"\\x"),
    (1, 1, 1, 2**63, "NaN", "NaN", True, None),
    (None, None, None, None, "-Infinity", "Infinity", None, b'",\n'),
    (2, 2, 2, 2, "0.1", "0.30000000000000004", False, b"\0"),
]
ODD = '"../odd ""name""; --"'
TABLES = ["every", ODD, "empty"]
DEFINITIONS = f"""
CREATE DATABASE src RETENTIONS 36500d;
CREATE TABLE src.every (ts timestamptz(9) NOT NULL, s text, a int2, b int4, c int8, u uint64,
  f real, d float8, o bool, y bytea, seen timestamptz)
  TAGS (n int NOT NULL, gs text, ga int2, gc int8, gu uint64, go bool, gy bytea, gf real,
  gd float8, gt timestamptz) PRIMARY TAGS (n) RETENTIONS 0;
CREATE TABLE src.{ODD} ("k,\'" varchar(20), "T" timestamptz(3), PRIMARY KEY ("T", "k,\'"))
  TAGS (site text);
ALTER TABLE src.{ODD} ADD COLUMN "select" int;
CREATE TABLE src.empty (ts timestamptz PRIMARY KEY) WITH (joins_rows)
"""


class Case(unittest.TestCase):
    count = 1

    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(SqlCluster(PROGRAMS, cls.count))
        cls.node = cls.nodes.followers()[0] if cls.count > 1 else 0
        cls.sql = cls.enterClassContext(psycopg.connect(cls.nodes.dsn(cls.node), autocommit=True))
        cls.sql.execute(DEFINITIONS)
        for n, text in enumerate(TEXTS):
            a, b, c, u, f, d, o, y = NUMBERS[n % len(NUMBERS)]
            time = f"{1700 + 30 * n}-02-28 23:59:59.{n:09}Z"
            cls.sql.execute(f"INSERT INTO src.every VALUES ({', '.join(['%s'] * 21)})",
                            [time, text, a, b, c, u, f, d, o, y, time,
                             n, text, a, c, u, o, y, str(n / 3), str(n / 7), time])
            cls.sql.execute(f"INSERT INTO src.{ODD} VALUES (%s, '2030-01-01', %s, %s)",
                            [str(text)[:9], text, n])

    def path(self, name):
        return pathlib.Path(self.nodes.folder, name)

    def command(self, *arguments):
        return [os.path.join(PROGRAMS, "tidemark"), "--endpoints", self.nodes.clients[self.node],
                "--format=json", *map(str, arguments)]

    def tidemark(self, *arguments, code=0):
        done = subprocess.run(self.command(*arguments), capture_output=True, text=True,
                              timeout=WAIT_SECONDS)
        self.assertEqual(done.returncode, code, done.stderr)
        return json.loads(done.stdout) if code == 0 else done.stderr

    def content(self, database, table):
        """The definition, and the rows in COPY's text, which shows nanoseconds and signs."""
        with self.sql.cursor().copy(f"COPY {database}.{table} TO STDOUT") as copy:
            rows = sorted(bytes(row) for row in copy)
        return self.sql.execute(f"SHOW CREATE TABLE {database}.{table}").fetchall(), rows

    def assert_equal_to_source(self, database):
        for table in TABLES:
            self.assertEqual(self.content(database, table), self.content("src", table))
        self.assertEqual(len(self.content(database, "every")[1]), len(TEXTS))
        self.assertEqual(self.sql.execute(f"SHOW CREATE DATABASE {database}").fetchone()[1],
                         f"CREATE TS DATABASE {database} RETENTIONS 36500d")

    def test_the_statements_give_equal_rows_and_definitions(self):
        result = self.sql.execute('EXPORT INTO CSV "nodelocal://1/a/b" FROM DATABASE src')
        self.assertEqual(result.fetchall(), [("succeed",)])
        self.assertTrue(os.path.exists(f"{self.nodes.data(self.node)}/extern/a/b/meta.sql"))
        result = self.sql.execute('IMPORT DATABASE CSV DATA ("nodelocal://1/a/b") '
                                  "WITH into_db = 'by_sql'", prepare=True)
        self.assertEqual(result.fetchone()[1:], ("succeeded", 1, 2 * len(TEXTS), 0, 0, "None"))
        self.assert_equal_to_source("by_sql")

    def test_ordinary_tables_move_with_their_keys_sequences_and_views(self):
        self.sql.execute("CREATE DATABASE shop")
        self.nodes.psql("""
            CREATE TABLE sites (id serial PRIMARY KEY, name text UNIQUE, day date);
            CREATE TABLE items (site int REFERENCES sites, price numeric(8, 2), tags text[]);
            CREATE VIEW totals AS SELECT site, sum(price) FROM items GROUP BY 1;
            INSERT INTO sites (name) SELECT md5(n::text) FROM generate_series(1, 3000) n;
            INSERT INTO items SELECT id, id / 8.0, ARRAY[name, NULL] FROM sites""",
                        self.node, "shop")
        self.tidemark("export", "shop", self.path("shop"), "--option=chunk_rows=1000")
        self.tidemark("import", self.path("shop"), "--database=whole")
        for half in ("--meta-only", "--data-only"):
            self.tidemark("import", self.path("shop"), "--database=parts", half)
        for database in ("whole", "parts"):
            for table in ("sites", "items"):
                self.assertEqual(self.content(database, table), self.content("shop", table))
            self.assertEqual(self.nodes.psql("INSERT INTO sites DEFAULT VALUES RETURNING id;"
                                             "SELECT count(*) FROM totals", self.node, database),
                             "3001\n3000")
        self.assertIn("has rows already", self.tidemark("import", self.path("shop"), "--data-only",
                                                        code=1))

    def test_the_commands_give_equal_rows_and_definitions(self):
        made = self.tidemark("export", "src", self.path("db"), "--option=delimiter=;",
                             "--option=enclosed='", "--option=column_name", "--option=chunk_rows=5")
        read = self.tidemark("import", self.path("db"), "--database=by_command")
        self.assertEqual(read, {**made, "rejected": 0})
        self.assert_equal_to_source("by_command")


class OneNode(Case):
    def test_a_table_returns_to_its_database_or_fills_another_table(self):
        before = self.content("src", ODD)
        self.tidemark("export", '--database=src', '../odd "name"; --', self.path("table"))
        self.assertIn("already exists", self.tidemark("import", self.path("table"), code=1))
        self.sql.execute(f"DROP TABLE src.{ODD}")
        self.tidemark("import", self.path("table"))
        self.assertEqual(self.content("src", ODD), before)
        self.tidemark("export", "src.every", self.path("meta"), "--meta-only")
        self.tidemark("export", "src.every", self.path("data"), "--data-only")
        self.sql.execute("CREATE DATABASE halves RETENTIONS 1d")
        self.tidemark("import", self.path("meta"), "--database=halves")
        self.tidemark("import", self.path("data"), "--table=halves.every")
        self.assertEqual(self.content("halves", "every"), self.content("src", "every"))

    def test_bad_rows_stop_the_command_or_go_to_a_file(self):
        folder = self.path("bad")
        folder.mkdir()
        self.sql.execute("CREATE TABLE bad (ts timestamptz PRIMARY KEY, v int)")
        (folder / "a.csv").write_text("2024-01-01,1\n" + "2024-01-02,x\n" * 20000 + "2024-01-03,3")
        command = ("import", folder, "--table=defaultdb.bad")
        self.assertIn("a.csv, line 2; rows stored: 1", self.tidemark(*command, code=1))
        self.assertEqual(self.tidemark(*command, "--max-rejects=20000")["rejected"], 20000)
        self.tidemark(*command, "--max-rejects=20000", "--rejects", self.path("rejects"))
        rejects = self.path("rejects").read_text()
        self.assertEqual(rejects.count("\n2024-01-02,x\n"), 20000)
        self.assertEqual([p.read_text() for p in folder.glob("reject.n1.*.txt")], [rejects])
        self.assertEqual(self.sql.execute("SELECT sum(v) FROM bad").fetchone(), (4,))

    def test_mistakes_are_explained_and_leave_no_files(self):
        self.assertIn("does not exist", self.tidemark("export", "src.no", self.path("no"), code=1))
        self.assertEqual(list(self.path("no").iterdir()), [])
        self.assertIn("neither meta.sql", self.tidemark("import", self.path("no"), code=1))
        self.assertIn("not empty", self.tidemark("export", "src", self.nodes.folder, code=1))
        self.assertIn("applies to a file",
                      self.tidemark("import", self.path("no"), "--dry-run", code=2))

    def test_all_tables_come_from_one_snapshot(self):
        self.sql.execute("CREATE DATABASE live")
        for name in "abc":
            self.sql.execute(f"CREATE TABLE live.{name} (ts timestamptz PRIMARY KEY)")
        self.sql.execute("INSERT INTO live.b SELECT generate_series(1, 100000)")
        written, ending = threading.Event(), threading.Event()

        def write():
            with psycopg.connect(self.nodes.dsn(0, "live"), autocommit=True) as connection:
                for n in range(1_000_000):
                    connection.execute(f"INSERT INTO a VALUES ({n}); INSERT INTO c VALUES ({n})")
                    written.set()
                    if ending.is_set():
                        break

        writer = threading.Thread(target=write)
        writer.start()
        try:
            self.assertTrue(written.wait(WAIT_SECONDS))
            self.tidemark("export", "live", self.path("live"))
        finally:
            ending.set()
            writer.join()
        first, last = (self.path(f"live/public/{name}/n1.0.csv").read_text() for name in "ac")
        self.assertEqual(first, last)
        self.assertNotEqual(first, "")


class Follower(Case):
    count = 3

    @unittest.skipUnless(FULL, "needs TIDEMARK_ROUNDS=full")
    def test_with_a_failover_a_large_import_stores_each_row(self):
        self.sql.execute("CREATE DATABASE big")
        self.sql.execute("CREATE TABLE big.t (ts timestamptz PRIMARY KEY, s text)")
        for start in range(0, 120_000, 20_000):
            self.sql.execute("INSERT INTO big.t SELECT i, repeat(md5(i::text), 32) "
                             f"FROM generate_series({start}, {start + 19_999}) i")
        self.tidemark("export", "big", self.path("big"))
        self.tidemark("import", self.path("big"), "--database=copy", "--meta-only")
        leader = self.nodes.await_leader()
        self.assertNotEqual(leader, self.node)
        with subprocess.Popen(self.command("import", self.path("big"), "--database=copy",
                                           "--data-only"), stdout=subprocess.PIPE) as importing:
            self.nodes.wait("the first rows",
                            lambda: self.sql.execute("SELECT 1 FROM copy.t LIMIT 1").fetchone())
            self.nodes.stop(leader, signal.SIGKILL)
            self.assertEqual(json.load(importing.stdout)["rows"], 120_000)
        totals = "SELECT count(*), count(DISTINCT left(s, 32)), sum(length(s)) FROM {}.t"
        self.assertEqual(*(self.sql.execute(totals.format(d)).fetchall() for d in ("big", "copy")))


del Case


class Failover(unittest.TestCase):
    ROWS = 200_000
    WAITING = "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock'"

    def start_import(self, count):
        """Returns when the import of an ordinary table waits for a lock that this test holds."""
        nodes = self.enterContext(SqlCluster(PROGRAMS, count))
        node = nodes.followers()[0] if count > 1 else 0
        nodes.psql("CREATE TABLE t (n int PRIMARY KEY, s text)", node)
        folder = pathlib.Path(nodes.folder, "rows")
        folder.mkdir()
        (folder / "a.csv").write_text("".join(f"{n},x\n" for n in range(self.ROWS)))
        holder = psycopg.connect(nodes.dsn(node))
        self.addCleanup(holder.close)
        holder.execute("LOCK TABLE t IN EXCLUSIVE MODE")
        importing = self.enterContext(subprocess.Popen(
            [os.path.join(PROGRAMS, "tidemark"), "--endpoints", nodes.clients[node], "import",
             str(folder), "--table=defaultdb.t"],
            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True))
        self.addCleanup(importing.kill)
        nodes.wait("a waiting import", lambda: nodes.psql(self.WAITING, node) == "1")
        return nodes, node, holder, importing

    @unittest.skipUnless(FULL, "needs TIDEMARK_ROUNDS=full")
    def test_an_ordinary_table_gets_each_row_once_across_a_failover(self):
        nodes, node, holder, importing = self.start_import(3)
        leader = nodes.await_leader()
        holder.rollback()
        nodes.wait("the import's locks", lambda: nodes.psql(self.WAITING, node) == "0")
        nodes.stop(leader, signal.SIGKILL)
        errors = importing.communicate(timeout=WAIT_SECONDS)[1]
        self.assertEqual(importing.returncode, 0, errors)
        self.assertEqual(nodes.psql("SELECT count(*), count(DISTINCT n) FROM t", node),
                         f"{self.ROWS}|{self.ROWS}")

    def test_a_lost_connection_names_the_file_and_the_next_step(self):
        nodes, node, _, importing = self.start_import(1)
        nodes.stop(node, signal.SIGKILL)
        self.assertRegex(importing.communicate(timeout=WAIT_SECONDS)[1],
                         "had reached a.csv; .* Delete the rows that it has stored")


class Users(unittest.TestCase):
    def test_the_commands_need_only_rights_on_tables_and_use_tls(self):
        nodes = self.enterContext(SqlCluster(PROGRAMS, tls=True))
        table = "(ts timestamptz PRIMARY KEY)"
        nodes.run("sql", "-e", f"""
            CREATE DATABASE a; CREATE DATABASE b; CREATE TABLE a.t {table};
            CREATE TABLE a.hidden {table}; INSERT INTO a.t VALUES (1)""")
        folder = pathlib.Path(nodes.folder)
        (folder / "password").write_text("a long secret")
        (folder / "password").chmod(0o600)

        def run(user, *arguments):
            return nodes.run("--user", user, "--password-file", str(folder / "password"),
                             *map(str, arguments), check=False)

        def expect(user, *arguments, refusal=None):
            done = run(user, *arguments)
            self.assertEqual(done.returncode, 0 if refusal is None else 1, done.stderr)
            self.assertIn(refusal or "", done.stderr)
            self.assertNotIn("hidden", done.stderr)
            return done.stdout

        nodes.run("sql", "-e", "CREATE USER boss PASSWORD 'a long secret' SUPERUSER")
        expect("boss", "sql", "-e", "CREATE USER ann PASSWORD 'a long secret'; "
               "GRANT SELECT ON a.t TO ann; GRANT INSERT ON DATABASE b TO ann")
        expect("ann", "export", "a", folder / "x", refusal="42501")
        expect("ann", "export", "a.t", folder / "x")
        expect("ann", "import", folder / "x", "--data-only", refusal="42501")
        expect("ann", "import", folder / "x", "--database=b", refusal="42501")
        expect("ann", "import", folder / "x", "--database=c", refusal="42501")
        expect("boss", "import", folder / "x", "--database=b", "--meta-only")
        expect("ann", "import", folder / "x", "--database=b", "--data-only")
        expect("boss", "sql", "-e", "DROP TABLE b.t; GRANT ALL ON DATABASE b TO ann; "
               "GRANT SELECT ON a.hidden TO ann")
        expect("ann", "export", "a", folder / "y")
        expect("ann", "import", folder / "y", "--database=b")
        self.assertEqual(expect("ann", "sql", "-e", "SELECT count(*) FROM b.t"), "count\n1\n")


if __name__ == "__main__":
    if psycopg is None:
        print("skipped: python3-psycopg is missing; scripts/setup installs it")
        sys.exit(SKIPPED)
    unittest.main()
