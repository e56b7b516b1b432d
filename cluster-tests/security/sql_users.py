# SPDX-License-Identifier: Apache-2.0
"""Logins and rights in SQL on real nodes: every kind of statement, for every kind of user.

    sql_users.py PROGRAMS [unittest arguments]
"""

import itertools
import os
import pathlib
import re
import resource
import shutil
import signal
import socket
import struct
import subprocess
import sys
import time
import unittest

from harness import FULL, ROOT, SKIPPED, WAIT_SECONDS, SqlCluster, take_programs
from sql_user_cases import CASES, TABLE, USERS

try:
    import psycopg
except ImportError:
    print("skipped: python3-psycopg is not installed")
    sys.exit(SKIPPED)

PROGRAMS = take_programs()
DENIED = "42501"
ENDED = "28000"


def password(user):
    return f"s3cret-of-{user}"


def attempt(connection, text):
    """The SQLSTATE of the first error, or "ok"."""
    try:
        for statement in filter(None, text.split("; ")):
            if re.search(r"STDIN|STDOUT", statement):
                with connection.cursor().copy(statement) as copy:
                    list(copy) if "STDOUT" in statement else copy.write("")
            else:
                connection.execute(statement)
    except psycopg.Error as error:
        return error.sqlstate or str(error)
    return "ok"


class Nodes(unittest.TestCase):
    @classmethod
    def start(cls, count):
        cls.nodes = cls.enterClassContext(SqlCluster(PROGRAMS, count))
        cls.follower = cls.nodes.followers()[0] if count > 1 else 0
        cls.leader = cls.nodes.await_leader()
        with cls.connect(None, cls.leader, "defaultdb") as connection:
            connection.execute("CREATE DATABASE plant; CREATE DATABASE other")
            connection.execute(f"CREATE TABLE plant.t {TABLE}; CREATE TABLE other.t {TABLE}")

    @classmethod
    def add_users(cls):
        with cls.connect(None, cls.follower) as connection:
            connection.execute(f"CREATE USER admin PASSWORD '{password('admin')}'")
        cls.nodes.client_flags += ["--user=admin", f"--password-file={cls.file(password('admin'))}"]
        cls.admin = cls.enterClassContext(cls.connect("admin", cls.leader))
        for user, grant in USERS.items():
            if user != "admin":
                cls.admin.execute(f"CREATE USER {user} PASSWORD '{password(user)}'")
                cls.admin.execute(f"GRANT {grant} TO {user}")

    @classmethod
    def file(cls, secret):
        path = pathlib.Path(cls.nodes.folder, "secret-" + os.urandom(4).hex())
        path.touch(0o600)
        path.write_text(secret + "\n")
        return path

    @classmethod
    def connect(cls, user, node, database="plant", secret=None):
        login = {"user": user, "password": secret or password(user)} if user else {}
        return psycopg.connect(cls.nodes.dsn(node, database), autocommit=True,
                               prepare_threshold=None, **login)

    def login(self, user, node, **more):
        return self.enterContext(self.connect(user, node, **more))

    def new_user(self, name, grant):
        self.admin.execute(f"CREATE USER {name} PASSWORD '{password(name)}'")
        self.admin.execute(f"GRANT {grant} TO {name}")


class Cluster(Nodes):
    @classmethod
    def setUpClass(cls):
        cls.start(3)
        # The tests assume one leader, and a sanitizer can stall a node.
        cls.nodes.run("settings", "set", "raft.election_timeout", "3s")
        cls.anonymous = [(case, cls.enterClassContext(cls.connect(None, node)))
                         for node in (cls.leader, cls.follower) for case in CASES]
        cls.add_users()

    def test_the_matrix_has_every_row_of_the_table_of_rights(self):
        source = (ROOT / "query/sql/access/rights_table.c").read_text()
        rows = re.search(r"statements\[\] = \{(.*?)\n\};", source, re.S).group(1)
        self.assertEqual(set(re.findall(r'\{"([^"]*)"', rows)), {case.words for case in CASES})

    def test_every_statement_gives_the_documented_result(self):
        for node in (self.leader, self.follower):
            for user in USERS:
                connection = self.login(user, node)
                for case in CASES:
                    with self.subTest(node=node, user=user, text=case.text):
                        self.run_case(connection, case, user, node)

    def test_every_statement_gives_the_same_result_over_http(self):
        for user, case in itertools.product(USERS, CASES):
            with self.subTest(user=user, text=case.text):
                self.run_http_case(case, user)

    def run_http_case(self, case, user):
        prepares = FULL or case.depends_on_before(user)
        if prepares:
            self.assertEqual(attempt(self.admin, case.before), "ok")
        text = case.text.format(user=user, unique="http")
        text += "; ROLLBACK" if text.startswith(("BEGIN", "START")) else ""
        status, body = self.nodes.http_sql(text, self.follower, (user, password(user)),
                                           database="plant")
        if prepares:
            self.assertEqual(attempt(self.admin, case.after.format(user=user)), "ok")
        copies = user in case.allowed and re.search(r"STDIN|STDOUT", text)
        self.assertEqual(body.get("sqlstate", "ok"), "0A000" if copies else case.result_for(user))
        self.assertEqual(status, {"ok": 200, DENIED: 403}.get(body.get("sqlstate", "ok"), 400))

    def run_case(self, connection, case, user, node):
        prepares = FULL or case.depends_on_before(user)
        if prepares:
            self.assertEqual(attempt(self.admin, case.before), "ok")
        got = attempt(connection, case.text.format(user=user, unique=node))
        if got == "ok" or "; " in case.text:
            attempt(connection, "ROLLBACK; DISCARD ALL")
        if prepares:
            self.assertEqual(attempt(self.admin, case.after.format(user=user)), "ok")
        self.assertEqual(got, case.result_for(user))

    def test_a_connection_from_before_the_first_user_can_do_nothing(self):
        self.login("admin", self.follower)  # that node has the users now
        for case, connection in self.anonymous:
            with self.subTest(text=case.text):
                got = attempt(connection, case.text.format(user="admin", unique="none"))
                self.assertEqual(got, case.without_login)

    def test_no_login_and_a_wrong_password_get_no_session(self):
        for node in (self.leader, self.follower):
            with self.assertRaisesRegex(psycopg.OperationalError, "no password supplied"):
                self.connect(None, node)
            errors = []
            for user in ("reader", "nobody"):
                with self.assertRaises(psycopg.OperationalError) as caught:
                    self.connect(user, node, secret="wrong")
                errors.append(str(caught.exception).replace(user, "X"))
            self.assertIn('password authentication failed for user "X"', errors[0])
            self.assertEqual(errors[0], errors[1])
            logged = self.nodes.log_lines(node, 0, "login-failed .*interface=sql")
            self.assertEqual([("reader" in line, "nobody" in line) for line in logged],
                             [(True, False), (False, False)])

    def test_a_revocation_ends_what_is_open_on_every_node(self):
        self.admin.execute("INSERT INTO t VALUES (100, 1, 'r'), (101, 2, 'r')")
        for node in (self.leader, self.follower):
            self.new_user("brief", "SELECT, INSERT ON t")
            reads, writes, idle = (self.login("brief", node) for _ in range(3))
            reads.execute("SELECT count(*) FROM t", prepare=True)
            reads.execute("DECLARE c CURSOR WITH HOLD FOR SELECT * FROM t; FETCH c")
            writes.execute("BEGIN; INSERT INTO t VALUES (102, 3, 'revoked')")
            self.admin.execute("REVOKE ALL ON t FROM brief")
            with self.assertRaises(psycopg.errors.InsufficientPrivilege):
                reads.execute("SELECT count(*) FROM t", prepare=True)
            self.assertEqual(attempt(reads, "FETCH c"), DENIED)
            self.assertEqual(attempt(writes, "COMMIT"), DENIED)
            self.admin.execute("DROP USER brief")
            self.assertEqual(attempt(idle, "SHOW TABLES"), ENDED)
        self.assertEqual(self.admin.execute("SELECT * FROM t WHERE k = 'revoked'").fetchall(), [])

    def test_a_new_grant_works_at_once_on_another_node(self):
        self.new_user("fresh", "SELECT ON other.t")
        connection = self.login("fresh", self.follower)
        for _ in range(50 if FULL else 3):
            self.admin.execute("GRANT INSERT ON t TO fresh")
            self.assertEqual(attempt(connection, "INSERT INTO t VALUES (1, 1, 'f')"), "ok")
            self.admin.execute("REVOKE INSERT ON t FROM fresh")
            self.assertEqual(attempt(connection, "INSERT INTO t VALUES (1, 1, 'f')"), DENIED)

    def test_only_an_admin_or_the_same_user_sees_and_ends_a_connection(self):
        target, same, stranger = (self.login(user, self.leader)
                                  for user in ("reader", "reader", "writer"))
        target.execute("SELECT 1 AS private_label")
        pid = target.info.backend_pid
        for connection, count in ((same, 1), (self.admin, 1), (stranger, 0)):
            for view in ("sys_stat_activity", "pg_stat_statements"):
                queries = [row[0] for row in connection.execute(f"SELECT query FROM {view}")]
                self.assertEqual(sum("private_label" in query for query in queries), count)
        self.assertEqual(attempt(stranger, f"SELECT pg_cancel_backend({pid})"), DENIED)
        self.assertEqual(attempt(stranger, f"SELECT pg_terminate_backend({pid})"), DENIED)
        self.assertEqual(same.execute(f"SELECT pg_terminate_backend({pid})").fetchone(), (True,))

    def test_the_leader_logs_who_changes_what(self):
        self.login("owner", self.follower).execute(f"CREATE TABLE logged {TABLE}")
        log = pathlib.Path(self.nodes.log(self.leader)).read_text()
        self.assertIn('user=owner action="create table plant.logged" allowed=yes', log)
        self.assertIn('user=admin action="grant SELECT on plant to reader" allowed=yes', log)

    @unittest.skipUnless(FULL, "waits 10 s; runs with TIDEMARK_ROUNDS=full")
    def test_z_a_node_that_is_cut_off_refuses_stale_reads(self):
        connection = self.login("reader", self.follower)
        connection.execute("SET stale_reads = on")
        connection.execute("DECLARE c CURSOR WITH HOLD FOR SELECT * FROM t")
        for node in set(range(3)) - {self.follower}:
            self.nodes.stop(node, signal.SIGKILL)
        start = time.monotonic()
        self.assertEqual(attempt(connection, "SELECT count(*) FROM t"), "ok")
        self.nodes.wait("a refusal", lambda: attempt(connection, "TABLE t") == "57P03")
        self.assertLess(time.monotonic() - start, 10)
        for text in ("SHOW TABLES", "FETCH c"):
            self.assertEqual(attempt(connection, text), "57P03")
        self.assertEqual(attempt(self.login("admin", self.follower), "SELECT 1"), "ok")


class Standalone(Nodes):
    @classmethod
    def setUpClass(cls):
        cls.start(1)
        cls.add_users()

    def client(self, *arguments):
        return subprocess.run(
            [f"{PROGRAMS}/tidemark", "--endpoints", self.nodes.clients[0], "--format=csv",
             *arguments], stdin=subprocess.DEVNULL, capture_output=True, text=True,
            timeout=WAIT_SECONDS)

    def test_the_client_logs_in_with_a_password_or_a_token(self):
        query = ("sql", "-e", "SELECT current_user")
        done = self.client("--user=reader", f"--password-file={self.file(password('reader'))}",
                           *query)
        self.assertEqual((done.returncode, done.stdout.split()[-1:]), (0, ["reader"]), done.stderr)
        self.assertIn("28P01", self.client("--user=reader", f"--password-file={self.file('x')}",
                                           *query).stderr)
        self.assertIn("log in with --user", self.client(*query).stderr)
        self.assertIn("log in with --user", self.client("db", "list").stderr)
        refused = self.client("--user=reader", f"--password-file={self.file(' x')}", "db", "list")
        self.assertIn("begins or ends with a blank", refused.stderr)
        token = self.admin.execute("CREATE TOKEN job FOR writer").fetchone()[0]
        with_token = (f"--token-file={self.file(token)}", *query)
        self.assertEqual(self.client(*with_token).stdout.split()[-1:], ["writer"])
        self.admin.execute("DROP TOKEN job FOR writer")
        self.assertIn("28P01", self.client(*with_token).stderr)

    def test_a_password_may_be_any_text_or_a_verifier_from_the_client(self):
        self.new_user("polyglot", "SELECT ON t")
        for secret in ("cafe\u0301 \u2168\u00a0'", "\U0001f30a \ufb01", "tab\t\ufb01"):
            verifier = self.admin.pgconn.encrypt_password(secret.encode(), b"polyglot").decode()
            for given in (secret, verifier):
                self.admin.execute(psycopg.sql.SQL("ALTER USER polyglot PASSWORD {}").format(given))
                self.connect("polyglot", 0, secret=secret).close()

    @unittest.skipUnless(shutil.which("psql"), "psql is not installed")
    def test_psql_lists_the_users(self):
        dsn = self.nodes.dsn(0).replace("root@", f"admin:{password('admin')}@")
        listed = subprocess.run(["psql", "-XAt", "-c", r"\du", dsn], capture_output=True, text=True)
        self.assertIn("admin|Superuser", listed.stdout, listed.stderr)
        self.assertIn("reader|", listed.stdout)

    @unittest.skipUnless(shutil.which("pg_dump"), "pg_dump is not installed")
    def test_pg_dump_fails_rather_than_leave_out_hidden_tables(self):
        self.admin.execute("CREATE TABLE hidden (a int)")
        self.addCleanup(self.admin.execute, "DROP TABLE hidden")
        self.new_user("dumper", "SELECT ON t")
        self.addCleanup(self.admin.execute, "DROP USER dumper")
        dsn = self.nodes.dsn(0, "plant").replace("root@", f"dumper:{password('dumper')}@")
        whole, chosen = (subprocess.run(["pg_dump", *options, dsn], capture_output=True, text=True,
                                        timeout=WAIT_SECONDS) for options in ([], ["-t", "t"]))
        self.assertEqual(whole.returncode, 1)
        self.assertIn('would lack the tables on which "dumper" has no privilege', whole.stderr)
        self.assertEqual(chosen.returncode, 0, chosen.stderr)
        self.assertEqual(re.findall(r"CREATE TABLE (\S+)", chosen.stdout), ["public.t"])

    def begin_login(self):
        connection = self.enterContext(
            socket.create_connection(("127.0.0.1", self.nodes.sql_ports[0]), WAIT_SECONDS))
        body = struct.pack("!I", 3 << 16) + b"user\0admin\0\0"
        connection.sendall(struct.pack("!I", len(body) + 4) + body)
        return connection

    def test_a_large_message_before_the_login_ends_the_connection(self):
        connection = self.begin_login()
        connection.sendall(b"p" + struct.pack("!I", 1 << 20))
        self.assertIn(b"08P01", connection.makefile("rb").read())

    @unittest.skipUnless(FULL, "waits 10 s; runs with TIDEMARK_ROUNDS=full")
    def test_unfinished_logins_end_and_do_not_keep_users_out(self):
        self.assertIn(b"within 10 s", self.begin_login().makefile("rb").read())
        limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
        crowd = [self.begin_login() for _ in range(1100)]
        self.assertIn(b"no connection is free", crowd[0].makefile("rb").read())
        done = self.client(*self.nodes.client_flags, "sql", "-e", "SELECT 1")
        self.assertEqual(done.returncode, 0, done.stderr)

    @unittest.skipUnless(FULL, "waits for the penalty; runs with TIDEMARK_ROUNDS=full")
    def test_wrong_passwords_are_slowed(self):
        start = time.monotonic()
        for _ in range(10):
            with self.assertRaises(psycopg.OperationalError):
                self.connect("reader", 0, secret="wrong")
        self.connect("reader", 0).close()
        self.assertGreater(time.monotonic() - start, 1.5)

    def test_z_no_password_or_token_is_kept_anywhere(self):
        self.new_user("careful", "SELECT ON t")
        token = self.admin.execute("CREATE TOKEN kept FOR careful").fetchone()[0]
        connection = self.login("careful", 0)
        connection.execute(f"ALTER USER careful WITH PASSWORD $$\n{password('careful')}$$")
        with self.assertRaises(psycopg.OperationalError):
            self.connect(password("careful"), 0, secret="typed into the wrong field")
        self.admin.execute("CHECKPOINT")
        found = [repr(self.admin.execute(f"TABLE {view}").fetchall()).encode()
                 for view in ("sys_stat_activity", "sys_stat_statements", "pg_authid")]
        self.assertIn(b"ALTER USER careful", found[0])
        self.assertEqual(self.nodes.stop(0, signal.SIGTERM), 0)
        dump = self.client("wal", "dump", self.nodes.data(0))
        self.assertEqual(dump.returncode, 0, dump.stderr)
        files = [self.nodes.log(0), *pathlib.Path(self.nodes.data(0)).rglob("*")]
        found += [dump.stdout.encode()]
        found += [pathlib.Path(f).read_bytes() for f in files if os.path.isfile(f)]
        self.assertTrue(any(b"SCRAM-SHA-256$" in content for content in found))
        for content in found:
            self.assertFalse(b"s3cret" in content or token.encode() in content)
        self.nodes.start_all()
        self.connect("reader", 0).close()


if __name__ == "__main__":
    unittest.main()
