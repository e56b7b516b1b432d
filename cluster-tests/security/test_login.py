# SPDX-License-Identifier: Apache-2.0
"""Logins and rights of real nodes over gRPC and HTTP.

    test_login.py PROGRAMS [unittest arguments]
"""

import concurrent.futures
import contextlib
import http.client
import itertools
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import threading
import time
import unittest

from harness import FULL, ROOT, SKIPPED, WAIT_SECONDS, Cluster, free_ports, take_programs

try:
    import google.protobuf  # noqa: F401
    import grpc  # noqa: F401
except ImportError as missing:
    print(f"skipped: {missing}")
    sys.exit(SKIPPED)
import login_matrix as matrix
from harness import thanos_client
from harness.login_client import Grpc, basic, code_of, http_ask, http_connect, http_send

PROGRAMS = take_programs()
FAILURES_FREE = 5  # of one address, before its logins are slowed
SOURCES = (f"127.0.{n // 250 + 1}.{n % 250 + 1}" for n in itertools.count())
# A loaded machine must not move the leader while the matrix runs.
CALM = ("settings", "set", "raft.election_timeout", "20s")


def password(user):
    return f"{user}: pässword 7f3a"


def login(user):
    if user == "wrong":
        return basic("reader", "not the password")
    return None if user == "nobody" else basic(user, password(user))


class Nodes(Cluster):
    def __init__(self, count=3, **options):
        self.temporary = tempfile.TemporaryDirectory(prefix="tidemark-login-")
        super().__init__(PROGRAMS, self.temporary.name, count, **options)
        self.secrets = pathlib.Path(self.folder, "secrets")
        self.secrets.mkdir()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.end()
        self.temporary.cleanup()

    def file(self, name, text):
        (self.secrets / name).write_text(text + "\n")
        return self.secrets / name

    def log_in(self, user):
        """Of a repeated flag, the last one counts."""
        path = self.file(user, password(user))
        self.client_flags += [f"--user={user}", f"--password-file={path}"]

    def start_with_admin(self):
        self.flags.append(f"--admin-password-file={self.file('admin', password('admin'))}")
        self.log_in("admin")
        self.start_all()

    def create_user(self, user, *more):
        self.run("user", "create", user, f"--new-password-file={self.file(user, password(user))}",
                 *more)

    def create_token(self, user, name):
        return self.run("token", "create", name, f"--for={user}").stdout.strip()

    def run_at(self, node, *arguments, environment=None):
        """Without the flags of the cluster's client."""
        command = [f"{PROGRAMS}/tidemark", "--endpoints", self.clients[node], *arguments]
        return subprocess.run(command, capture_output=True, text=True, timeout=WAIT_SECONDS,
                              stdin=subprocess.DEVNULL, env=environment or {})

    def settle(self):
        """A node that applies the first user during the request asks for a retry."""
        self.wait("every node to apply all changes",
                  lambda: self.run("hash", check=False).returncode == 0)

    def wait_for_log(self, node, pattern):
        self.wait(pattern, lambda: bool(self.log_lines(node, 0, pattern)))

    def wait_for_http(self, node):
        def answers():
            try:
                return http_ask(self, node, "GET /livez")
            except OSError:
                return None
        self.wait("the HTTP port", answers)


class Rights(unittest.TestCase):
    """One cluster with TLS and the users of login_matrix.py."""

    @classmethod
    def setUpClass(cls):
        c = cls.c = cls.enterClassContext(Nodes(tls=True))
        cls.thanos = thanos_client.listen(c, "plant", "shard=a")
        c.start_with_admin()
        c.run(*CALM)
        cls.leader = c.await_leader()
        cls.follower = (cls.leader + 1) % 3
        cls.nodes = [cls.enterClassContext(Grpc(c, node)) for node in range(3)]
        g = cls.nodes[cls.leader]
        g.learn(login("admin"))
        for database in ("plant", "office"):
            g.call("CreateDatabase", login("admin"), database=database)
            for table in ("power", "secret"):
                definition = {**matrix.DEFINITION, "database": database, "table": table}
                definition["tags"] = definition["tags"] + [{"name": "site", "type": "STRING"}]
                g.call("CreateTable", login("admin"), definition=definition)
        c.create_user("idle")
        for user, grant in matrix.GRANTS.items():
            c.create_user(user)
            c.run("user", "grant", user, *grant)
        c.settle()

    def test_the_matrix_and_the_manual_have_every_call_and_route(self):
        self.assertEqual(set(matrix.CALLS), set(Grpc.methods))
        table = (ROOT / "node/http/http_routes.c").read_text()
        routes = {" ".join(found) for found in re.findall(r'ROUTE\("(\w+)", "(.*?)",', table)}
        variable = r"(?<=/prometheus/)\w+|(?<=plant/api/v1/)(query|labels)$"
        self.assertEqual({re.sub(variable, "*", what.split("?")[0])
                          for what, *_ in matrix.ROUTES}, routes)
        manual = (ROOT / "docs/reference/rights.md").read_text()
        for name in [*(n for n in matrix.CALLS if "/" not in n), *(r.split()[1] for r in routes)]:
            self.assertIn(name + "`", manual)

    def test_every_call_of_thanos_gives_the_documented_result(self):
        table = (ROOT / "node/access/request_rights.c").read_text()
        self.assertEqual(set(matrix.THANOS_CALLS), set(re.findall(r'THANOS\("(.*?)"', table)))
        for user, node in itertools.product(matrix.USERS | {"nobody"},
                                            (self.leader, self.follower)):
            files = thanos_client.certify(self.c, user) if user in matrix.USERS else None
            refusal = "PERMISSION_DENIED" if files else "UNAUTHENTICATED"
            with thanos_client.Client([self.thanos[node]], self.c.ca_file, files) as client:
                for name, (request, allowed) in matrix.THANOS_CALLS.items():
                    self.assertEqual(code_of(client.start(name, request)),
                                     "OK" if user in allowed else refusal, (user, name))

    def test_every_call_gives_the_documented_result(self):
        for place, node in enumerate((self.leader, self.follower)):
            g = self.nodes[node]
            # Calls with the same wrong password share one check if they are sent together.
            wrong = {name: g.start(name, login("wrong"), row[0])
                     for name, row in matrix.CALLS.items()}
            for user in sorted(matrix.ANYONE):
                refusal = "PERMISSION_DENIED" if user in matrix.USERS else "UNAUTHENTICATED"
                for name, (request, allowed, result) in matrix.CALLS.items():
                    call = wrong[name] if user == "wrong" else g.start(name, login(user), request)
                    result = result if isinstance(result, str) else result[place]
                    with self.subTest(call=name, user=user, on_leader=place == 0):
                        self.assertEqual(code_of(call, name in matrix.ENDLESS),
                                         result if user in allowed else refusal)

    def test_every_route_gives_the_documented_result(self):
        for node, user in itertools.product((self.leader, self.follower), sorted(matrix.ANYONE)):
            refusal = 403 if user in matrix.USERS else 401
            for i, (what, body, allowed, result) in enumerate(matrix.ROUTES):
                if i == 0 or (user == "wrong" and i % FAILURES_FREE == 0):
                    connection = http_connect(self.c, node, next(SOURCES))
                    self.addCleanup(connection.close)
                with self.subTest(route=what, body=body, user=user, node=node):
                    status, text = http_send(connection, what, login(user), body)
                    self.assertEqual(status, result if user in allowed else refusal, text)

    def test_lists_show_only_what_the_user_may_see(self):
        g = self.nodes[self.follower]
        tables = g.call("ListTables", login("writer")).tables
        self.assertEqual([(t.database, t.table) for t in tables], [("plant", "power")])
        self.assertEqual(g.call("ListDatabases", login("other")).databases, ["office"])
        self.assertEqual([u.name for u in g.call("ListUsers", login("other")).users], ["other"])
        for what in ("GET /query?q=SHOW+DATABASES", "GET /api/v2/buckets"):
            _, text = http_ask(self.c, self.follower, what, login("other"))
            self.assertEqual(re.findall("office|plant", text), ["office"])
            json.loads(text)
        for user, hidden in (("reader", True), ("admin", False)):
            value = g.call("GetSetting", login(user), name="archive_command").value
            self.assertEqual(value == "(hidden)", hidden)

    def test_a_refused_write_of_lines_stores_nothing(self):
        status, _ = http_ask(self.c, self.follower, "POST /write?db=plant", login("writer"),
                             "power,host=refused v=1\nsecret,host=a v=1")
        self.assertEqual(status, 403)
        self.assertNotIn("refused", self.c.run("scan", "plant.power").stdout)

    def test_the_owner_of_a_database_imports_into_a_new_table(self):
        rows = self.c.file("rows.csv", "time,host,v\n2026-01-01T00:00:00Z,a,1")
        owner = ["--user=other", f"--password-file={self.c.secrets / 'other'}"]
        self.c.run("import", str(rows), "--table=office.imported", "--create", "--tags=host",
                   *owner)

    def test_every_form_of_credentials_logs_in(self):
        token = self.c.create_token("writer", "forms")
        self.c.run("user", "password", "idle", f"--new-password-file={self.c.file('p', 'a:b&c')}")
        for query, header in (("", f"Token {token}"), ("", f"Bearer {token}"),
                              ("", basic("any", token)), (f"?p={token}", None),
                              ("", "Token idle:a:b&c"), ("?u=idle&p=a:b%26c", "Token ignored")):
            status, _ = http_ask(self.c, self.follower, "GET /metrics" + query, header)
            self.assertEqual(status, 200)
        token_file = self.c.file("token", token)
        ca = {"TIDEMARK_CA_FILE": self.c.ca_file}
        idle = {**ca, "TIDEMARK_USER": "idle", "TIDEMARK_PASSWORD": "a:b&c"}
        for flags, environment, user in (([], idle, "idle"),
                                         ([], {**ca, "TIDEMARK_TOKEN": token}, "writer"),
                                         (["--token-file", token_file], idle, "writer")):
            done = self.c.run_at(self.follower, "user", "list", *flags, environment=environment)
            self.assertIn(f"\n{user},false", done.stdout, done.stderr)

    def test_a_revocation_ends_running_calls_on_each_node(self):
        self.c.create_user("leaver")
        self.c.run("user", "grant", "leaver", "select", "plant.power")
        token = "Bearer " + self.c.create_token("leaver", "stream")
        self.c.settle()
        for g in self.nodes:
            self.assertEqual(g.code("Scan", login("leaver"), **matrix.POWER), "OK")
        waiting = {**matrix.POWER, "stale": True, "index_min": 1 << 40}
        scans = [g.start("Scan", login("leaver"), waiting) for g in self.nodes]
        by_token = [g.start("WatchSettings", token, {}) for g in self.nodes]
        by_password = [g.start("WatchSettings", login("leaver"), {}) for g in self.nodes]
        for watch in by_token + by_password:
            next(watch)
        for command, calls, code in (
                (("user", "revoke", "leaver", "select", "plant"), scans, "PERMISSION_DENIED"),
                (("token", "revoke", "stream", "--for=leaver"), by_token, "UNAUTHENTICATED"),
                (("user", "drop", "leaver", "--yes"), by_password, "UNAUTHENTICATED")):
            self.assertTrue(all(call.is_active() for call in calls))
            self.c.run(*command)
            self.assertEqual([code_of(call) for call in calls], [code] * 3)

    def test_failed_logins_look_alike_and_are_logged_and_slowed(self):
        source = next(SOURCES)
        began = time.monotonic()
        answers = {http_ask(self.c, self.leader, "GET /metrics", basic(user, "guess"), "", source)
                   for user in ("reader", "typed-secret") * 4}
        self.assertGreater(time.monotonic() - began, 0.125 + 0.250 - 0.01)
        self.assertEqual([status for status, _ in answers], [401])
        lines = self.c.log_lines(self.leader, 0, f"login-failed peer={source}:")
        self.assertEqual([re.search('user="(.*)"', line)[1] for line in lines],
                         ["reader", "(unknown)"] * 4)

    def test_a_crowd_of_logins_from_one_address_never_costs_a_write(self):
        source, count = next(SOURCES), 48
        links = [http_connect(self.c, self.leader, source) for _ in range(count)]
        for link in links:
            self.addCleanup(link.close)
            link.connect()
        for guess, link in enumerate(links):  # more than an address may have waiting
            link.request("GET", "/metrics", headers={"Authorization": basic("reader", str(guess))})

        def write(path):
            with contextlib.closing(http_connect(self.c, self.leader, source)) as link:
                link.request("POST", path, "m v=1", {"Authorization": login("admin")})
                response = link.getresponse()
                return response.status, response.getheader("Retry-After")

        # A busy node may read the connections in any order.
        statuses = (link.getresponse().status for link in reversed(links))
        self.assertEqual(next((status for status in statuses if status != 401), None), 429)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            answers = list(pool.map(write, ("/write?db=crowd", "/api/v2/write?bucket=crowd")))
        self.assertLessEqual(set(answers), {(503, "1"), (204, None)})

    def test_a_browser_with_a_login_may_use_any_host_name(self):
        with contextlib.closing(http_connect(self.c, self.follower, next(SOURCES))) as link:
            link.request("GET", "/api/v1/status", headers={
                "Host": "proxy.example", "User-Agent": "Mozilla/5.0",
                "Authorization": login("admin")})
            self.assertEqual(link.getresponse().status, 200)

    def test_a_health_check_without_a_login_gives_only_the_verdict(self):
        done = self.c.run_at(self.follower, "status", "--check", "--local", "--format=json")
        self.assertEqual((done.returncode, json.loads(done.stdout)), (0, {"healthy": True}))
        done = self.c.run_at(self.follower, "status", "--local", "--ca-file", self.c.ca_file)
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        self.assertNotIn("warning", self.c.run("status").stderr)


class Lifecycle(unittest.TestCase):
    def test_a_lost_admin_password_is_reset_on_a_follower(self):
        c = self.enterContext(Nodes())
        c.start_with_admin()
        self.assertIn("passwords do not protect it", c.run("status").stderr)
        node = (c.await_leader() + 1) % 3
        c.stop(node, signal.SIGTERM)
        c.flags = [f"--admin-password-file={c.file('new', 'found')}", "--reset-admin-password",
                   "--metrics-without-login"]
        c.start(node)
        c.wait_for_log(node, "admin-password-reset")
        self.assertEqual(http_ask(c, node, "GET /api/v1/status", basic("admin", "found"))[0], 200)
        c.wait("the old password to fail",
               lambda: "login failed" in c.run("user", "list", check=False).stderr)
        c.file("admin", "found")
        self.assertIn("admin,true", c.run("user", "list").stdout)
        self.assertEqual([http_ask(c, n, "GET /metrics")[0] for n in (node, node - 1)], [200, 401])

    def test_a_new_node_serves_only_probes_until_it_has_caught_up(self):
        c = self.enterContext(Nodes())
        c.start_all()
        c.create_user("admin")
        c.log_in("admin")
        for addresses, port in zip((c.clients, c.peers, c.https), free_ports(3, c)):
            addresses.append(f"127.0.0.1:{port}")
        c.sql_ports += free_ports(1, c)
        c.processes.append(None)
        c.start(3)
        c.wait_for_http(3)
        c.wait("a report of users", lambda: "caught up" in http_ask(c, 3, "GET /metrics")[1])
        for what, user in itertools.product(("POST /write?db=d", "GET /api/v1/nodes",
                                             "GET /query?q=SHOW+DATABASES", "GET /readyz"),
                                            ("nobody", "admin")):
            self.assertEqual(http_ask(c, 3, what, login(user))[0], 503, what)
        self.assertEqual(c.run_at(3, "status", "--check", "--local").returncode, 4)
        (own,) = json.loads(c.run_at(3, "status", "--local", "--format=json").stdout)["nodes"]
        c.run("node", "add", "n4", "--id", own["id"], "--peer", c.peers[3])
        c.run("node", "promote", "n4", f"--timeout={WAIT_SECONDS}s")
        c.wait("readiness", lambda: http_ask(c, 3, "GET /readyz")[0] == 200)
        self.assertEqual([http_ask(c, 3, "GET /metrics", login(user))[0]
                          for user in ("nobody", "admin")], [401, 200])


class CutOff(unittest.TestCase):
    def test_a_node_without_its_peers_stops_serving_stale_reads(self):
        c = self.enterContext(Nodes())
        c.start_all()
        c.wait("a row", lambda: http_ask(c, 0, "POST /write?db=d", body="m v=1")[0] == 204)
        c.run("checkpoint")
        c.create_user("admin")
        c.log_in("admin")
        c.settle()
        node = c.await_leader()
        for other in {0, 1, 2} - {node}:
            c.stop(other, signal.SIGKILL)
        cut = time.monotonic()

        def scan():
            return c.run_at(node, *c.client_flags, "scan", "d.m", "--stale")

        def is_refused():
            sent = time.monotonic()
            status, text = http_ask(c, node, "GET /query?q=SHOW+DATABASES", login("admin"))
            self.assertTrue(status == 503 or sent - cut < 10, text)
            return status == 503

        self.assertEqual(scan().returncode, 0)
        c.wait("a refusal", is_refused)
        # The majority may have created this user in the meantime.
        self.assertEqual([http_ask(c, node, what, login("new"))[0]
                          for what in ("POST /write?db=d", "GET /metrics")], [503, 503])
        with Grpc(c, node) as g:
            g.learn(login("admin"))
            self.assertEqual(g.code("Scan", login("admin"), database="d", table="m", stale=True),
                             "UNAVAILABLE")
            self.assertEqual(g.code("NodeStatus", login("admin")), "OK")
        # The first user starts a checkpoint, which the peers may or may not have lived to commit.
        self.assertIn(self.metrics_after_restart(c, node), ([503, 503], [401, 200]))

    def test_a_node_that_restarts_alone_checks_the_logins_of_its_checkpoint(self):
        c = self.enterContext(Nodes())
        c.start_with_admin()
        c.run("checkpoint")
        node = c.await_leader()
        for other in {0, 1, 2} - {node}:
            c.stop(other, signal.SIGKILL)
        self.assertEqual(self.metrics_after_restart(c, node), [401, 200])

    def metrics_after_restart(self, c, node):
        """Returns the status without a login, and with the admin's. Neither can query."""
        c.stop(node, signal.SIGKILL)
        c.start(node)
        c.wait_for_http(node)
        c.wait("the logs", lambda: "no leader" in http_ask(c, node, "GET /readyz")[1])
        logins = ((), (login("admin"),))

        def is_running():
            started = len(c.log_lines(node, 0, "state from=starting to=running")) == 2
            for who in logins:
                self.assertEqual(http_ask(c, node, "GET /query?q=SHOW+DATABASES", *who)[0], 503)
            self.assertIn(http_ask(c, node, "GET /metrics")[0], (401, 503))
            return started

        c.wait("the end of the start", is_running)
        return [http_ask(c, node, "GET /metrics", *who)[0] for who in logins]


class Load(threading.Thread):
    """Writes numbered rows to all nodes in turn. As agents do, it repeats a write after 5xx."""

    def __init__(self, cluster, first):
        super().__init__(daemon=True)
        self.cluster = cluster
        self.next = first
        self.written = []
        self.refusals = []
        self.stopping = False

    def run(self):
        for node in itertools.cycle(range(3)):
            if self.stopping:
                return
            try:
                status, text = http_ask(self.cluster, node, "POST /write?db=plant",
                                        login("agent"), f"power v={self.next}i {self.next}")
            except (OSError, http.client.HTTPException):
                continue
            if status == 204:
                self.written.append(self.next)
                self.next += 1
            elif status < 500:
                self.refusals.append(text)

    def end(self):
        self.stopping = True
        self.join()


class Migration(unittest.TestCase):
    def test_a_plain_cluster_under_load_gets_tls_and_users(self):
        c = self.enterContext(Nodes())
        archive = pathlib.Path(c.folder, "archive")
        always = [f"--archive-dir={archive}", "--log-level=debug"]
        c.flags = always
        c.start_all()
        c.run("settings", "set", "archive_mode", "on")
        loads = [Load(c, n * 10**6) for n in range(1, 5 if FULL else 3)]
        for load in loads:
            load.start()
            self.addCleanup(load.end)

        def step(action, *arguments):
            action(*arguments)
            goals = [len(load.written) + (200 if FULL else 3) for load in loads]
            c.wait("more rows", lambda: all(len(x.written) >= n for x, n in zip(loads, goals)))

        def restart(node):
            self.assertEqual(c.stop(node, signal.SIGTERM), 0)
            c.start(node)
            c.wait("a healthy cluster", c.healthy)

        step(c.create_certificates)
        for mode in ("optional", "require"):
            c.flags = [*always, f"--certs-dir={c.certs}", f"--tls-mode={mode}"]
            for node in range(3):
                step(restart, node)
            if mode == "optional":
                step(c.use_tls_in_clients)
        step(c.create_user, "agent")
        c.log_in("agent")
        step(c.create_user, "admin", "--admin")
        c.log_in("admin")
        step(c.run, "user", "grant", "agent", "insert", "plant")
        step(c.run, "user", "revoke", "agent", "admin")
        for load in loads:
            load.end()
        self.assertEqual([text for load in loads for text in load.refusals], [])
        rows = c.run("scan", "plant.power", "--format=csv").stdout.splitlines()[1:]
        stored = {int(row.split(",")[-1]) for row in rows}
        self.assertEqual({n for load in loads for n in load.written} - stored, set())
        self.assertEqual([http_ask(c, n, "POST /write?db=plant")[0] for n in range(3)], [401] * 3)
        self.expect_no_secret(c, archive)

    def expect_no_secret(self, c, archive):
        token = c.create_token("agent", "findable-name")
        for node in range(3):
            self.assertEqual(http_ask(c, node, f"GET /metrics?p={token}")[0], 200)
            self.assertEqual(http_ask(c, node, "GET /metrics", basic(token, "mistyped"))[0], 401)
        c.run("sql", "-e", "CREATE USER by_sql PASSWORD 'set through SQL'")
        c.run("sql", "-e", "SELECT pg_switch_wal()")
        c.run("backup", os.path.join(c.folder, "backup"))
        c.wait("the archive", lambda: c.nodes()["n1"]["archive"]["files_stored"] > 0)
        for node in range(3):
            c.stop(node, signal.SIGTERM)
        secrets = [text.encode() for text in (password("agent"), password("admin"), token[4:],
                                              login("agent")[6:], "mistyped", "set through SQL")]
        secrets.append(bytes.fromhex(token[4:]))
        places = set()
        for path in pathlib.Path(c.folder).rglob("*"):
            if path.is_file() and path.parent != c.secrets:
                content = path.read_bytes().rstrip(b"\0")
                self.assertEqual([s for s in secrets if s in content], [], path)
                if b"findable-name" in content:
                    places.add(path.relative_to(c.folder).parts[0])
        # The search reaches the place where each of them keeps the token.
        self.assertLessEqual({"n1", "n2", "n3", "backup", "archive"}, places)


if __name__ == "__main__":
    unittest.main()
