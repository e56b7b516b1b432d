# SPDX-License-Identifier: Apache-2.0
"""Plays a history on a cluster and on the oracle, and compares them after every step."""

import collections
import contextlib
import csv
import itertools
import random
import re
import signal
import time
import urllib.parse

import answers
import catalog_checks
import grpc
import modes
from testbed import postgres
import psycopg
from expressions import ZONES
from history import NODES
from harness.login_client import Grpc
from harness import WAIT_SECONDS, Failure, SqlCluster, web
from oracle import FUNCTIONS, Oracle
from steps import Control

FLAGS = ["--wal-segment-size=4MiB"]
# Autovacuum would make the order of the oracle's rows depend on the time.
ORACLE_SETTINGS = {"fsync": "off", "jit": "off", "autovacuum": "off"}
SLOT = "model"
SANITIZER_REPORT = re.compile(r"Sanitizer|runtime error:")
# The events by which a node says that data is corrupt. No history damages any.
CORRUPTION = re.compile(r"\b(checkpoint-lost|(part|manifest|tier-object)-damaged)\b")
RETRY_SECONDS = 0.1
NODE_MODES = ["plain", "portable", "parallel"]  # unless a mode is chosen


class Difference(Exception):
    """Two differences with the same 'kind' count as the same while a history is shortened."""

    def __init__(self, kind, detail):
        super().__init__(f"{kind}: {detail}")
        self.kind = kind


def connect(cluster, node, database="defaultdb", mode="plain"):
    """Waits for a node that is starting."""
    options = f"-c%20statement_timeout%3D{2 * WAIT_SECONDS}s"
    options += f"%20-c%20work_mem%3D{modes.WORK_MEM_MIN}" if mode == "spill" else ""

    def attempt():
        with contextlib.suppress(psycopg.OperationalError):
            return answers.connect(f"{cluster.dsn(node, database)}?connect_timeout={WAIT_SECONDS}"
                                   f"&options={options}")
    return cluster.wait(f"a connection to n{node + 1}", attempt)


def succeed(connection, text):
    answer = answers.ask(connection, text)
    if answer.error:
        raise Difference(f"error {answer.error}", f"{answer.message}, in: {text}")
    return answer


def expect_rows(place, own, expected):
    """Unlike the answers of queries, stored values must be exactly the same."""
    if own.error or (own.names, own.types) != (expected.names, expected.types):
        raise Difference(f"other columns {place}", answers.difference(own, expected, False))
    found, wanted = collections.Counter(own.rows), collections.Counter(expected.rows)
    if found != wanted:
        surplus, missing = (sorted(map(answers.show, rows))[:3]
                            for rows in (found - wanted, wanted - found))
        raise Difference(f"other rows {place}",
                         f"{len(own.rows)} rows of {'|'.join(own.names)}, the oracle has"
                         f" {len(expected.rows)}\n  only Tidemark: {surplus}"
                         f"\n  only the oracle: {missing}")


def expect_answers(place, connection, expected):
    """'expected' is what catalog_checks.expected_answers() returns."""
    for subject, (text, answer) in expected.items():
        if found := answers.difference(answers.ask(connection, text), answer, ordered=False):
            raise Difference(f"other {subject.split()[0]} {place}", f"{subject}: {found}")


def expect_no_report(cluster):
    """A node must not end by itself, report a fault or corruption, or differ from its peers."""
    for node, process in enumerate(cluster.processes):
        with open(cluster.log(node), errors="replace") as file:
            lines = file.readlines()
        report = next((i for i, line in enumerate(lines) if SANITIZER_REPORT.search(line)), None)
        if report is not None:
            raise Difference("a sanitizer's report", "".join(lines[report:report + 40]))
        if line := next((line for line in lines if "checkpoints-differ" in line), None):
            raise Difference("the nodes wrote different parts", line)
        if line := next(filter(CORRUPTION.search, lines), None):
            raise Difference("a report of corruption", line)
        if process is not None and process.poll() is not None:
            raise Difference("a node ended", f"n{node + 1} with status {process.returncode}:\n"
                             + "".join(lines[-12:]))


def shut_down(cluster):
    """The leak sanitizer reports only at a clean exit."""
    for node in range(cluster.count):
        connect(cluster, node).close()
    codes = [cluster.stop(node, signal.SIGTERM) for node in range(cluster.count)]
    expect_no_report(cluster)
    if any(codes):
        raise Difference("a shutdown failed", f"the exit codes are {codes}")


class Servers(contextlib.ExitStack):
    """The cluster and the PostgreSQL server that several runs share."""

    def __init__(self, programs, mode=None):
        super().__init__()
        self.programs, self.mode = programs, mode
        self.spills = modes.Spills()
        self.numbers = itertools.count(1)
        self.cluster = self.postgres = None
        self.changed_settings = set()
        self.retires = False  # the cluster has the settings of retiring.py
        self.store_flags, self.tier_counts, self.proxy = [], {}, None  # see tiering.py
        self.cluster_stack = self.enter_context(contextlib.ExitStack())

    def start_postgres(self):
        server = self.enter_context(postgres.Postgres(ORACLE_SETTINGS))
        self.postgres = self.enter_context(contextlib.closing(answers.connect(server.dsn)))
        self.postgres.execute(answers.POSTGRES_FUNCTIONS)
        self.postgres.execute(FUNCTIONS)

    def replace_cluster(self):
        self.cluster_stack.close()
        self.cluster = SqlCluster(self.programs, NODES, FLAGS + self.store_flags)
        self.cluster.variables = {i: modes.variables_of(self.mode or NODE_MODES[i])
                                  for i in range(NODES)}
        self.cluster_stack.enter_context(self.cluster)
        with connect(self.cluster, 0) as connection:
            # Histories expect an election only after a kill, and a sanitizer can stall a node.
            succeed(connection, "SET CLUSTER SETTING raft.election_timeout = '2s'")
            succeed(connection, "SET CLUSTER SETTING ts.manifest.page_size = '4KiB'")
            succeed(connection, "ALTER SYSTEM SET wal_level = logical")
            succeed(connection, f"SELECT pg_create_logical_replication_slot('{SLOT}', 'json')")
            if self.store_flags:
                succeed(connection, "SET CLUSTER SETTING ts.tier.cold_after = '1s'")
        self.changed_settings, self.tier_counts, self.retires = set(), {}, False

    @contextlib.contextmanager
    def watched(self):
        """Turns a lost connection or a missed deadline into a Difference that names its cause."""
        try:
            yield
        except (Failure, RuntimeError, OSError, psycopg.OperationalError) as error:
            with contextlib.suppress(Failure):  # a node closes its connections before it has ended
                self.cluster.wait("the end of a node", lambda: None, seconds=5)
            expect_no_report(self.cluster)
            raise Difference("no answer", repr(error)) from error


class Run:
    """One history in a database of its own. After play(), 'tables' has the oracle's rows, and
    'definitions' its answers to the last verify_definitions()."""

    def __init__(self, servers, seed, family=None):
        self.servers, self.cluster = servers, servers.cluster
        self.seed, self.family = seed, family
        self.mode = servers.mode or ("spill" if seed % 2 == 1 else "plain")
        self.zone = random.Random(f"zone {seed}").choice(ZONES)  # of all its sessions
        self.steps = []  # those that have begun
        self.database = f"seed{seed}_{next(servers.numbers)}"
        self.oracle = Oracle(servers.postgres)
        self.oracle.connection.execute(f"SET TIME ZONE '{self.zone}'")
        self.ledger = None  # see frozen/ledger.py
        self.kept, self.lost = None, set()  # see mistakes.py
        self.own, self.node = None, 0
        self.unverified = set()
        self.outcomes = collections.Counter()
        self.kinds = collections.Counter()  # by the kind of a statement and its SQLSTATE or None
        self.has_failed = False  # since the sequences were last made equal
        self.tables, self.definitions = {}, {}

    succeed = staticmethod(succeed)

    def play(self, steps):
        with self.servers.watched():
            with connect(self.cluster, 0) as connection:
                while self.servers.changed_settings:
                    name = self.servers.changed_settings.pop()
                    succeed(connection, f"RESET CLUSTER SETTING {name}")
                succeed(connection, f"CREATE DATABASE {self.database}")
                # For the defaults of lines and files, whose writers have no session.
                succeed(connection, f"ALTER DATABASE {self.database} SET TIME ZONE '{self.zone}'")
            self.move_to(0)
            try:
                for step in steps:
                    self.steps.append(step)
                    if not getattr(step, "keeps_answers", False):
                        self.definitions = {}
                    step.play(self)
                self.end_transaction()
            finally:
                self.own.close()
        self.tables = {name: self.oracle.rows(self.oracle.table(name))
                       for name in self.oracle.table_names()}

    def connect(self, node):
        connection = connect(self.cluster, node, self.database, self.mode)
        succeed(connection, f"SET TIME ZONE '{self.zone}'")
        run = self

        class PatientCursor(psycopg.Cursor):
            def execute(self, *arguments, **options):
                send = super().execute
                return run.patiently(connection, lambda: send(*arguments, **options))
        connection.cursor_factory = PatientCursor
        return connection

    def patiently(self, connection, send):
        """Repeats a statement that has failed for an outage of the store, and ends that outage."""
        proxy, deadline = self.servers.proxy, time.monotonic() + WAIT_SECONDS
        while True:
            try:
                return send()
            except psycopg.errors.CannotConnectNow:
                if not (proxy and proxy.refusals and time.monotonic() < deadline
                        and connection.info.transaction_status.name == "IDLE"):
                    raise
            proxy.end_outage()
            self.outcomes["statements that lacked the store"] += 1
            time.sleep(RETRY_SECONDS)

    def move_to(self, node):
        if self.own is not None:
            self.own.close()
        self.oracle.connection.execute("DEALLOCATE ALL")
        self.own, self.node = self.connect(node), node

    def kill_and_restart(self, nodes):
        expect_no_report(self.cluster)
        for node in nodes:
            self.cluster.stop(node, signal.SIGKILL)
        for node in nodes:
            self.cluster.start(node)
        self.outcomes["kills"] += 1

    def end_transaction(self):
        if self.oracle.status() != "IDLE":
            Control("COMMIT").play(self)

    def set_cluster_setting(self, name, value):
        self.servers.changed_settings.add(name)
        succeed(self.own, f"SET CLUSTER SETTING {name} = '{value}'")
        if name == "ts.dedup.rule":
            self.oracle.connection.execute(f"SET model.rule = {value}")

    def on_both(self, text, send, kind=None, alternatives=()):
        """send(cursor, text) must give the same result or the same SQLSTATE on both servers.
        'alternatives' has the pairs of Tidemark's and the oracle's SQLSTATE that may differ."""
        def outcome(connection, is_oracle):
            try:
                return self.patiently(connection, lambda: send(
                    connection.cursor(), answers.dialect(text, is_oracle))), None, ""
            except psycopg.Error as error:
                if error.sqlstate is None:
                    raise
                return None, error.sqlstate, error.diag.message_primary
        expected, own = outcome(self.oracle.connection, True), outcome(self.own, False)
        if own[:2] != expected[:2] and (own[1], expected[1]) not in alternatives:
            raise Difference(f"{own[1] or 'a result'} instead of {expected[1] or 'another result'}",
                             f"\n  Tidemark: {own[2] or own[0]}"
                             f"\n  the oracle: {expected[2] or expected[0]}")
        self.outcomes["refused statements" if expected[1] else "statements"] += 1
        self.has_failed |= bool(expected[1])
        if kind:
            self.kinds[kind, expected[1]] += 1
        return expected[0]

    @staticmethod
    def expect_same(kind, own, expected):
        if found := answers.difference(own, expected, ordered=False):
            raise Difference(kind, found)

    def helper_threads(self):
        """Reading the metrics is slow, and only the mode parallel checks this number."""
        return modes.helper_threads(self.cluster, self.node) if self.mode == "parallel" else 0

    def compare_query(self, text, ordered):
        expected = answers.ask(self.oracle.connection, answers.dialect(text, postgres=True))
        threads = self.helper_threads()
        own = answers.ask(self.own, answers.dialect(text, postgres=False))
        self.outcomes["parallel queries"] += self.helper_threads() > threads
        if self.family == "relational" and not self.outcomes["histories beside a paged index"]:
            self.outcomes["histories beside a paged index"] += modes.has_paged_index(
                self.cluster, self.node)
        if found := answers.difference(own, expected, ordered):
            raise Difference(f"another answer ({own.error}, {expected.error})", found)
        if self.mode == "spill" and own.rows:
            self.servers.spills.observe(self.own, answers.dialect(text, postgres=False))
        self.outcomes["refused queries" if expected.error else
                      "queries with rows" if expected.rows else "queries without rows"] += 1

    def post_lines(self, node, path, body, refused_count=0):
        """Lines or JSON. The manual allows sending a request again after 503 and 504."""
        target = f"{path}&db={self.database}"
        is_json = "/json?" in path
        refusal = f'"refused":{refused_count},' if is_json else f' dropped={refused_count}"'

        def attempt():
            response = web.post(self.cluster.https[node], target, body, web.FORM)
            if response.status in (503, 504):
                return False
            if response.status == 400 and refusal in response.text:
                return True
            if response.status >= 300:
                raise Difference(f"status {response.status}", response.text)
            if refused_count:
                raise Difference("status 204", f"the oracle has refused {refused_count} lines")
            return True
        self.connect(node).close()
        self.cluster.wait("the answer to line protocol", attempt)
        self.outcomes["requests of JSON" if is_json else "requests of lines"] += 1

    def post_influxql(self, node, text, outcome="deletes of InfluxQL"):
        """A statement that may be repeated."""
        target = f"/query?db={self.database}"
        form = urllib.parse.urlencode({"q": text}).encode()

        def attempt():
            response = web.post(self.cluster.https[node], target, form, web.FORM)
            if response.status in (503, 504):
                return False
            if response.status >= 300:
                raise Difference(f"status {response.status}", response.text)
            if '"error":' in response.text:
                raise Difference("InfluxQL has failed", response.text)
            return True
        self.connect(node).close()
        self.cluster.wait("the answer to InfluxQL", attempt)
        self.outcomes[outcome] += 1

    def call_write(self, node, request):
        """The id of the request makes it safe to send it again."""
        def call(name, **values):
            def attempt():
                try:
                    if not client.methods:
                        client.learn(None)
                    return [client.call(name, None, **values)]
                except grpc.RpcError as error:
                    if error.code() != grpc.StatusCode.UNAVAILABLE:
                        raise Difference(error.code().name, error.details()) from None
                    return None
            return self.cluster.wait(f"the answer to {name}", attempt)[0]
        self.connect(node).close()
        with Grpc(self.cluster, node) as client:
            call("Write", database=self.database, **request,
                 id={"session": call("OpenSession").session, "sequence": 1})
        self.outcomes["requests of gRPC"] += 1

    def import_file(self, table, path, flags, bad_lines, row_count):
        """An import that rejects every row fails."""
        rejects = path.with_name("rejects.csv")
        rejects.write_text("")
        for node in range(NODES):  # the command may ask any of them
            self.connect(node).close()
        done = self.cluster.run("import", f"--table={self.database}.{table}", *flags,
                                f"--max-rejects={row_count}", f"--rejects={rejects}", str(path),
                                check=False)
        with rejects.open(newline="") as file:
            found = sorted((int(row["line"]), row["reason"]) for row in csv.DictReader(file))
        if [line for line, _ in found] != bad_lines or (
                done.returncode != (len(bad_lines) == row_count)):
            raise Difference("another result of an import",
                             f"the oracle refuses the lines {bad_lines}\n{found}\n{done.stderr}")
        self.outcomes["imported files"] += 1
        self.outcomes["rejected rows of files"] += len(bad_lines)

    def changed(self, *names):
        """Tables are not read inside a transaction, because reading changes how it commits."""
        self.unverified.update(names)
        if self.oracle.status() == "INERROR":
            return
        if self.has_failed and (setting := self.oracle.setting_of(self.oracle.names("S"))):
            succeed(self.own, setting)  # a failed statement may have used up other values
        self.has_failed = False
        for name in sorted(self.unverified - self.lost):
            if table := self.oracle.table(name):
                self.oracle.settle_tags(table, lambda where: succeed(
                    self.own, f"SELECT 1 FROM {name} WHERE {where} LIMIT 1").rows)
                if self.oracle.status() == "IDLE":
                    self.verify(name, table)
        if self.oracle.status() == "IDLE":
            self.unverified.clear()

    def verify(self, name, table=None):
        if table := table or self.oracle.table(name):
            expected = self.oracle.rows(table)
            expect_rows("after a step", answers.ask(self.own, f"SELECT * FROM {name}"), expected)
            self.outcomes["compared rows"] += len(expected.rows)

    def verify_definitions(self):
        self.definitions = catalog_checks.expected_answers(self.oracle)
        expect_answers("after a step", self.own, self.definitions)
