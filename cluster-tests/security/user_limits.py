# SPDX-License-Identifier: Apache-2.0
"""Defaults and limits of users on real nodes, over SQL, HTTP and gRPC.

    user_limits.py PROGRAMS [unittest arguments]
"""

import concurrent.futures
import contextlib
import json
import pathlib
import re
import resource
import signal
import socket
import struct
import subprocess
import sys
import threading
import time
import unittest

from harness import SKIPPED, WAIT_SECONDS, SqlCluster, take_programs

try:
    import grpc
    import psycopg
    from harness.login_client import Grpc, basic, http_ask
except ImportError as missing:
    print(f"skipped: {missing}")
    sys.exit(SKIPPED)

PROGRAMS = take_programs()
PASSWORD = "the same for all"
ROWS = 100_000
SLEEP = "SELECT pg_sleep(600)"
LARGE = "SELECT length(string_agg(note, '')) FROM wide"
# An outcome is named after the first of these that its message has.
OUTCOMES = {"max_running_statements": "crowded", "max_statement_time": "late",
            "max_user_memory": "large", "CONNECTION LIMIT": "too many",
            "not permitted to log in": "no login", "has expired": "expired",
            "user request": "cancelled", "administrator command": "cancelled"}


def outcome_of(message):
    return next((name for words, name in OUTCOMES.items() if words in message), message)


class Nodes(unittest.TestCase):
    """The methods named after the ports each send one query, and return its outcome."""

    def start(self, count):
        self.nodes = self.enterContext(SqlCluster(PROGRAMS, count, password=PASSWORD))
        self.may_read = threading.Event()
        self.scan_has_begun = threading.Event()
        self.unread_s = None  # how long a scan waits for may_read
        self.node = self.nodes.followers()[0] if count > 1 else 0
        self.admin = self.enterContext(self.connect("admin"))
        self.admin.execute("CREATE TABLE wide (ts timestamptz(3) NOT NULL, v float8, note text) "
                           "TAGS (k text NOT NULL) PRIMARY TAGS (k)")
        for user in ("ann", "bob"):
            self.admin.execute(f"CREATE USER {user} PASSWORD '{PASSWORD}';"
                               f"GRANT SELECT, INSERT ON DATABASE defaultdb TO {user}")
        if not Grpc.methods:
            with Grpc(self.nodes, self.node) as channel:
                channel.learn(basic("admin", PASSWORD))

    def connect(self, user, **more):
        return psycopg.connect(self.nodes.dsn(self.node), user=user, password=PASSWORD,
                               autocommit=True, **more)

    def sql(self, user, text="SELECT 1"):
        try:
            with contextlib.closing(self.connect(user)) as connection:
                connection.execute(text)
        except psycopg.Error as error:
            return outcome_of(str(error))
        return "ok"

    def http(self, user, text="SELECT 1"):
        status, body = self.nodes.http_sql(text, self.node, (user, PASSWORD))
        return "ok" if status == 200 else outcome_of(json.dumps(body))

    def grpc(self, user, text="SELECT 1"):
        """In place of sleeping, the client leaves a large response unread while the scan runs."""
        request = {
            SLEEP: {},
            LARGE: dict(bucket=dict(width=1), group_by=["k"], aggregates=[
                dict(function=name, column="v") for name in ("MIN", "MAX", "SUM", "FIRST")]),
        }.get(text, dict(limit=1))
        login = user if " " in user else basic(user, PASSWORD)
        with Grpc(self.nodes, self.node) as channel:
            responses = channel.start("Scan", login, dict(database="defaultdb", table="wide",
                                                          **request))
            try:
                for number, _ in enumerate(responses):
                    if text == SLEEP and number == 0:
                        self.scan_has_begun.set()
                        self.may_read.wait(self.unread_s)
            except grpc.RpcError as error:
                return outcome_of(error.details())
        return "ok"

    def everywhere(self, user, text="SELECT 1"):
        return [port(user, text) for port in (self.sql, self.http, self.grpc)]

    def rows(self, text):
        """As the admin, over HTTP."""
        status, body = self.nodes.http_sql(text, self.node)
        self.assertEqual(status, 200, body)
        return body["rows"]

    def running(self, user):
        return sorted(row[0] for row in self.rows(
            "SELECT application_name FROM pg_stat_activity "
            f"WHERE usename = '{user}' AND state = 'active'"))

    def cancel(self, user):
        self.rows(f"SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE usename = '{user}'")


class Flood(Nodes):
    TIME_S = 2

    def setUp(self):
        self.start(3)
        self.admin.execute("INSERT INTO wide SELECT g, g, repeat('n', 200), 'a' "
                           f"FROM generate_series(1::int8, {ROWS}) g")
        self.pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(16))
        self.stops = threading.Event()
        self.addCleanup(self.cancel, "ann")
        self.addCleanup(self.may_read.set)
        self.addCleanup(self.stops.set)

    def memory(self):
        text = http_ask(self.nodes, self.node, "GET /metrics", basic("admin", PASSWORD))[1]
        return int(re.search(r"^tidemark_sql_memory_bytes (\d+)", text, re.M)[1])

    def flood(self, port, text, outcomes):
        while not self.stops.is_set():
            outcome = port("ann", text)
            outcomes.append((port.__name__, outcome))
            self.stops.wait(0.1)

    def check_that_the_ports_share_one_count(self):
        held = [self.pool.submit(port, "ann", SLEEP) for port in (self.sql, self.http, self.grpc)]
        self.nodes.wait("three queries", lambda: self.running("ann") == ["", "grpc", "http"])
        self.assertEqual(self.everywhere("ann"), ["crowded"] * 3)
        self.assertEqual(self.everywhere("bob"), ["ok"] * 3)
        self.cancel("ann")
        self.nodes.wait("their end", lambda: not self.running("ann"))
        self.may_read.set()
        self.assertEqual([future.result() for future in held], ["cancelled"] * 3)
        self.may_read.clear()

    def check_each_cap_on_each_port(self):
        self.assertEqual(self.everywhere("ann", LARGE), ["large"] * 3)
        self.assertEqual(self.everywhere("bob", LARGE), ["ok"] * 3)
        # Set any earlier, this cap could end the large queries before they reach the memory cap.
        self.admin.execute(f"ALTER USER ann SET max_statement_time = '{self.TIME_S}s'")
        self.scan_has_begun.clear()
        held = [self.pool.submit(self.sql, "ann", f"SET statement_timeout = '1h'; {SLEEP}"),
                self.pool.submit(self.http, "ann", SLEEP),
                self.pool.submit(self.grpc, "ann", SLEEP)]
        self.assertEqual([future.result() for future in held[:2]], ["late"] * 2)
        self.nodes.wait("the scan", lambda: self.scan_has_begun.is_set() or held[2].done())
        self.nodes.wait("the end of the scan", lambda: not self.running("ann"))
        self.may_read.set()
        self.assertEqual(held[2].result(), "late")
        self.may_read.clear()

    def test_a_capped_user_stays_within_its_caps_and_an_admin_ends_its_flood(self):
        self.admin.execute("ALTER SYSTEM SET max_running_statements = 3;"
                           "ALTER USER ann SET max_user_memory = '4MB'")
        self.check_that_the_ports_share_one_count()
        self.check_each_cap_on_each_port()

        self.unread_s = self.TIME_S + 1
        outcomes = []
        started = time.monotonic()
        flooders = [self.pool.submit(self.flood, port, text, outcomes)
                    for port in (self.sql, self.http, self.grpc)
                    for text in (SLEEP, SLEEP, SLEEP, LARGE)]

        def count(name):
            return sum(outcome == name for _, outcome in outcomes[:])

        def has_lasted():
            self.assertEqual(self.everywhere("bob"), ["ok"] * 3)
            self.assertLess(self.memory(), 5 << 20)
            return count("late") >= 5

        self.nodes.wait("two rounds of the flood", has_lasted)
        # Nine sleepers would use three times as much.
        self.assertLessEqual(count("late") * self.TIME_S, 3 * (time.monotonic() - started))
        self.assertLessEqual({outcome for _, outcome in outcomes[:]},
                             {"crowded", "late", "large", "ok"})
        self.assertEqual({port for port, outcome in outcomes[:] if outcome == "crowded"},
                         {"sql", "http", "grpc"})

        self.rows("ALTER USER ann NOLOGIN")
        self.cancel("ann")
        self.nodes.wait("the end of the flood", lambda: not self.running("ann"))
        self.assertEqual(self.everywhere("ann"), ["no login"] * 3)
        self.stops.set()
        self.may_read.set()
        for flooder in flooders:
            flooder.result()


class Standalone(Nodes):
    def setUp(self):
        self.start(1)

    def with_token(self, token):
        path = pathlib.Path(self.nodes.folder, "token")
        path.touch(0o600)
        path.write_text(token)
        done = subprocess.run(
            [f"{PROGRAMS}/tidemark", "--endpoints", self.nodes.clients[0], "sql", "--token-file",
             path, "-e", "SELECT 1"], capture_output=True, text=True, timeout=WAIT_SECONDS)
        status, body = http_ask(self.nodes, 0, "POST /write?db=defaultdb", f"Bearer {token}",
                                "wide,k=a v=1 1000000")
        return ["ok" if done.returncode == 0 else outcome_of(done.stderr),
                "ok" if status == 204 else outcome_of(body), self.grpc(f"Bearer {token}")]

    def test_logins_end_on_all_ports_and_for_tokens(self):
        [[token]] = self.rows("CREATE TOKEN lasting FOR ann VALID UNTIL '2200-01-01'")
        [[old]] = self.rows("CREATE TOKEN old FOR ann VALID UNTIL '2020-01-01'")
        self.assertEqual(self.with_token(old), ["expired"] * 3)
        for option, outcome in (("NOLOGIN", "no login"), ("LOGIN", "ok"),
                                ("VALID UNTIL '2020-01-01'", "expired"),
                                ("VALID UNTIL 'infinity'", "ok")):
            self.admin.execute(f"ALTER USER ann {option}")
            self.assertEqual(self.everywhere("ann") + self.with_token(token), [outcome] * 6)
        self.admin.execute(f"CREATE ROLE plain PASSWORD '{PASSWORD}';"
                           f"CREATE ROLE off NOLOGIN PASSWORD '{PASSWORD}'")
        self.assertEqual([self.sql("plain"), self.sql("off")], ["ok", "no login"])

    def test_a_connection_limit_counts_all_ports_and_spares_writers_and_admins(self):
        self.admin.execute("ALTER USER ann CONNECTION LIMIT 1; ALTER USER admin CONNECTION LIMIT 0;"
                           "CREATE TABLE keyed (k text PRIMARY KEY, v float8)")
        with self.connect("ann"):
            self.assertEqual(self.everywhere("ann"), ["too many"] * 3)
            self.assertEqual(self.everywhere("admin"), ["ok"] * 3)
            self.assertEqual(http_ask(self.nodes, 0, "POST /write?db=defaultdb",
                                      basic("ann", PASSWORD), "keyed,k=a v=1"), (204, ""))
        self.nodes.wait("a free connection", lambda: self.http("ann") == "ok")

    def test_an_admin_gets_through_when_users_take_all_threads_for_http(self):
        users = ["ann", "bob", "cat", "dan", "eve"]
        for user in users[2:]:
            self.admin.execute(f"CREATE USER {user} PASSWORD '{PASSWORD}'")
        for user in users:
            self.assertEqual(self.http(user), "ok")
        for user in users:
            for _ in range(9):
                self.enterContext(contextlib.closing(self.nodes.http_post(
                    "/api/v1/sql", json.dumps({"sql": SLEEP}), login=(user, PASSWORD))))
            if user != "eve":
                self.nodes.wait("eight threads", lambda user=user: len(self.running(user)) == 8)
            if user == "ann":
                self.assertEqual(self.http("bob"), "ok")
        self.assertEqual(self.running("eve"), [])
        self.cancel("ann")
        self.nodes.wait("the turn of the last user", lambda: self.running("eve"))

    def test_an_admin_gets_through_when_users_take_all_connections(self):
        [[token]] = self.rows("CREATE TOKEN many FOR ann")
        [[count]] = self.rows("SHOW max_connections")
        start = b"\0\3\0\0user\0ann\0tidemark.login_with_token\0on\0\0"
        for _ in range(int(count) - 1):  # A token spares each of them the hashing of a password.
            client = self.enterContext(socket.create_connection(
                ("127.0.0.1", self.nodes.sql_ports[0]), WAIT_SECONDS))
            client.sendall(struct.pack("!I", 4 + len(start)) + start)
            client.recv(4096)
            client.sendall(b"p" + struct.pack("!I", 5 + len(token)) + token.encode() + b"\0")
            self.assertEqual(client.recv(1), b"R")
        self.assertIn("this node has reached its limit", self.sql("bob"))
        self.assertEqual(self.nodes.psql("SELECT count(*) FROM pg_stat_activity WHERE pid > 0"),
                         str(int(count) + 1))
        self.assertEqual([self.http("admin"), self.grpc("admin")], ["ok"] * 2)

    def limits(self):
        with self.connect("ann", options="-c lock_timeout=9s") as ann:
            shown = ann.execute("SELECT name, setting, source FROM pg_settings WHERE source <> "
                                "'default' AND category = 'Session' ORDER BY 1").fetchall()
        return shown, self.rows("SELECT rolname, rolcanlogin, rolconnlimit, rolvaliduntil, "
                                "rolconfig FROM pg_roles ORDER BY 1"), self.nodes.http_sql(
                                    "SHOW TOKENS")[1]["notices"]

    def test_limits_survive_restarts_and_a_backup(self):
        self.admin.execute("""
            ALTER SYSTEM SET work_mem = '8MB'; ALTER SYSTEM SET max_statement_time = '1min';
            ALTER DATABASE defaultdb SET TimeZone = 'Asia/Tokyo';
            ALTER USER ann SET lock_timeout = '3s'; ALTER USER ann SET max_user_memory = '16MB';
            ALTER USER ann IN DATABASE defaultdb SET default_transaction_read_only = on;
            ALTER USER ann CONNECTION LIMIT 7 VALID UNTIL '2200-01-01'; ALTER USER bob NOLOGIN;
            CREATE TOKEN t FOR ann VALID UNTIL '2100-01-01'""")
        expected = self.limits()
        self.assertLessEqual(
            {("TimeZone", "Asia/Tokyo", "database"), ("lock_timeout", "9s", "client"),
             ("default_transaction_read_only", "on", "database user"),
             ("max_statement_time", "1min", "configuration file"),
             ("max_user_memory", "16MB", "user"), ("work_mem", "8MB", "configuration file")},
            set(expected[0]))
        self.assertIn("is valid until 2100", expected[2][0]["message"])
        self.assertIn("read-only transaction", self.http("ann", "INSERT INTO wide VALUES (1)"))
        for checkpoints in (False, True):
            if checkpoints:
                self.nodes.run("checkpoint")
            self.nodes.stop(0, signal.SIGKILL)
            self.nodes.start_all()
            self.assertEqual(self.limits(), expected)
        backup = f"{self.nodes.folder}/backup"
        self.nodes.run("backup", backup)
        self.nodes = SqlCluster(PROGRAMS, password=PASSWORD)
        subprocess.run([f"{PROGRAMS}/tidemarkd", "restore", backup, self.nodes.data(0),
                        "--name=n1"], check=True, capture_output=True, timeout=WAIT_SECONDS)
        with self.nodes:
            self.assertEqual(self.limits(), expected)
            self.assertEqual(self.sql("bob"), "no login")


if __name__ == "__main__":
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    unittest.main()
