# SPDX-License-Identifier: Apache-2.0
"""'tidemark import' of CSV and of lines into tables that are not plain, on a real node.

import_tables.py PROGRAMS
"""

import contextlib
import json
import os
import pathlib
import select
import socket
import subprocess
import threading
import unittest

from harness import WAIT_SECONDS, SqlCluster, take_programs

PROGRAMS = take_programs()
LOST = "lost"
PREFACE_SIZE = 24  # of HTTP/2
COLUMNS = """ts timestamptz NOT NULL DEFAULT now(), host text NOT NULL REFERENCES hosts,
             v float8 CHECK (v >= 0), note jsonb, site text NOT NULL DEFAULT 'home'"""
HYPERTABLE = "; SELECT create_hypertable('t', 'ts')"
KINDS = {
    "replacing": f"CREATE TABLE t ({COLUMNS}, PRIMARY KEY (ts, host))",
    "hypertable": f"CREATE TABLE t ({COLUMNS}){HYPERTABLE}",
    "ordinary": f"CREATE TABLE t ({COLUMNS})",
}


@contextlib.contextmanager
def losing_proxy(address):
    """Closes the first connection on which a request has had the word LOST, once is_stored()."""
    listener = socket.create_server(("127.0.0.1", 0))
    host, port = address.rsplit(":", 1)
    state = {"is_stored": None, "has_lost": False}

    def relay(client, node):
        node.sendall(client.recv(PREFACE_SIZE, socket.MSG_WAITALL))
        client.sendall(node.recv(65536))  # without its settings, the client backs off from the node
        while True:
            for source in select.select([client, node], [], [])[0]:
                if not (data := source.recv(65536)):
                    return
                (node if source is client else client).sendall(data)
                if source is client and LOST.encode() in data and not state["has_lost"]:
                    state["has_lost"] = state["is_stored"]()
                    return

    def serve():
        with contextlib.suppress(OSError):
            while True:
                with listener.accept()[0] as client, socket.create_connection((host, port)) as node:
                    with contextlib.suppress(ConnectionError):
                        relay(client, node)
    thread = threading.Thread(target=serve)
    thread.start()
    try:
        yield f"127.0.0.1:{listener.getsockname()[1]}", state
    finally:
        listener.shutdown(socket.SHUT_RDWR)
        thread.join()
        listener.close()


class Tables(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(SqlCluster(PROGRAMS, 1))
        cls.nodes.run("sql", "-e", "CREATE DATABASE d")
        cls.sql("CREATE TABLE hosts (name text PRIMARY KEY);"
                f"INSERT INTO hosts VALUES ('a'), ('b'), ('{LOST}')")

    @classmethod
    def sql(cls, text):
        done = cls.nodes.run("sql", "--database", "d", "--format", "csv", "-e", text)
        return done.stdout.splitlines()[1:]

    def define(self, text):
        for statement in "DROP TABLE IF EXISTS t", *text.split(";"):
            self.sql(statement)

    def load(self, text, *flags, code=0, endpoint=None):
        """Returns the summary and the standard error."""
        target = () if "--lines" in flags else ("--table", "d.t")
        done = subprocess.run(
            [os.path.join(PROGRAMS, "tidemark"), "--endpoints", endpoint or self.nodes.clients[0],
             "--format=json", "import", *target, *flags, "-"],
            input=text, capture_output=True, text=True, timeout=WAIT_SECONDS)
        self.assertEqual(done.returncode, code, done.stderr)
        return json.loads(done.stdout or "{}"), done.stderr

    def test_bad_rows_are_reported_and_the_others_are_stored(self):
        text = ('ts,host,v,note\n2026-01-01,a,1,"{""k"":\n1}"\n2026-01-02,a,-1,\n'
                "2026-01-03,a,x,\n2026-01-04,c,4,\n2026-01-05,a,5,{\n2026-01-06,b,NA,null\n")
        rejects = pathlib.Path(self.nodes.folder, "rejects.csv")
        for kind, definition in KINDS.items():
            with self.subTest(kind):
                self.define(definition)
                summary, _ = self.load(text, "--max-rejects", "4", "--rejects", rejects)
                self.assertEqual(
                    [summary[f"rows_{key}"] for key in ("read", "acknowledged", "distinct")],
                    [6, 2, 2 if kind == "replacing" else None])
                reasons = dict(line.split(",", 1) for line in rejects.read_text().splitlines()[1:])
                words = {"4": "check constraint", "5": "double", "6": "foreign key", "7": "json"}
                self.assertEqual(reasons.keys(), words.keys())
                for line, word in words.items():
                    self.assertIn(word, reasons[line])
                self.assertEqual(
                    self.sql("SELECT ts::date, host, v, note->>'k', jsonb_typeof(note), site"
                             " FROM t ORDER BY ts"),
                    ["2026-01-01,a,1,1,object,home", "2026-01-06,b,,,null,home"])

    def test_a_missing_time_takes_its_default(self):
        for kind, definition in KINDS.items():
            with self.subTest(kind):
                self.define(definition)
                self.load("host,v\na,1\nb,2\n")
                self.assertEqual(self.sql("SELECT sum(v) FROM t WHERE ts > '2026-01-01'"), ["3"])
                self.assertIn("no field for", self.load("ts,v\n2026-01-01,1\n", code=1)[1])

    def test_a_violation_stops_the_import_after_its_batch(self):
        self.define("CREATE TABLE t (id serial PRIMARY KEY, n int UNIQUE)")
        text = "n\n1\n2\n3\n1\n4\n5\n6\n7\n"
        _, err = self.load(text, "--batch-rows", "3", code=1)
        self.assertIn("line 5: duplicate key", err)
        self.assertIn("rows stored: 5, up to line 7", err)
        self.load(text, "--data-line", "8")
        self.assertEqual(self.sql("SELECT count(*), sum(n) FROM t"), ["7,28"])

    def test_the_time_of_a_hypertable_may_be_an_integer_or_a_date(self):
        self.define("CREATE TABLE t (ts bigint NOT NULL, v int);"
                    " SELECT create_hypertable('t', 'ts', chunk_time_interval => 100)")
        self.load("v,ts\n1,20260101\n2,-5\n")
        self.assertEqual(self.sql("SELECT * FROM t ORDER BY v"), ["20260101,1", "-5,2"])
        self.define(f"CREATE TABLE t (ts date NOT NULL, v int){HYPERTABLE}")
        _, err = self.load("Day;v\n13.02.2026;1\n14.02.2026 08:00;2\n", "--time-zone", "+09:00",
                           code=1)
        self.assertIn("line 3: column 'ts': the value has a time of day", err)
        self.assertEqual(self.sql("SELECT * FROM t"), ["2026-02-13,1"])

    def test_dates_and_local_times_do_not_have_the_precision_of_the_table(self):
        for precision in (3, 9):
            self.define(f"CREATE TABLE t (ts timestamptz({precision}) NOT NULL, d date,"
                        f" l timestamp){HYPERTABLE}")
            self.load("ts,d,l\n2026-01-01,9999-12-31,1900-01-01 00:00:00.000001\n")
            self.assertEqual(self.sql("SELECT d, l::text FROM t"),
                             ["9999-12-31,1900-01-01 00:00:00.000001"])

    def test_types_of_sql_are_read_in_the_dialect_of_the_file(self):
        self.define("CREATE TABLE t (n numeric, d date, l timestamp, z timestamptz, u uuid,"
                    " s text, o bool)")
        self.load('n;d;l;z;u;s;o\n"1.234,50";13.02.2026;13.02.2026 08:00;13.02.2026 08:00;"";"";t\n'
                  "n/a;infinity;;;00000000000000000000000000000001;;\n",
                  "--time-format", "dmy", "--time-zone", "+01:00")
        self.assertEqual(self.sql("SELECT n, d, l::text, z::text, u, s IS NULL, o::text"
                                  " FROM t ORDER BY n"),
                         ["1234.50,2026-02-13,2026-02-13 08:00:00,2026-02-13 07:00:00+00,,"
                          "false,true",
                          ",infinity,,,00000000-0000-0000-0000-000000000001,true,"])

    def test_a_lost_answer_stores_no_row_twice(self):
        timed = f"ts,host,v\n2026-01-01,{LOST},1\n",
        untimed = f"host,v\n{LOST},1\n",
        lines = f"t,host={LOST} v=1i 1000000000\n", "--lines", "d"
        for kind, arguments, code in [("replacing", timed, 0), ("replacing", lines, 0),
                                      ("replacing", untimed, 1), ("hypertable", timed, 1),
                                      ("ordinary", lines, 1)]:
            with self.subTest(kind, arguments=arguments):
                self.define(KINDS[kind])
                with losing_proxy(self.nodes.clients[0]) as (endpoint, state):
                    state["is_stored"] = lambda: self.nodes.wait(
                        "the row", lambda: self.sql("SELECT v FROM t"))
                    _, err = self.load(*arguments, code=code, endpoint=endpoint)
                self.assertTrue(state["has_lost"])
                self.assertEqual("may be stored" in err, code == 1, err)
                self.assertEqual(self.sql("SELECT v FROM t"), ["1"])


if __name__ == "__main__":
    unittest.main()
