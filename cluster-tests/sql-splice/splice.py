# SPDX-License-Identifier: Apache-2.0
"""Runs spliced statements on real nodes. README.md describes the test."""

import argparse
import collections
import contextlib
import itertools
import multiprocessing
import os
import pathlib
import random
import re
import signal
import subprocess
import sys
import tempfile
import time

import pieces
import schema
import wire
from harness import FULL, RUN, Cluster, Failure
from splicer import FUNCTIONS_QUERY, Splicer, read_functions

MIB = 1024 * 1024
STATEMENTS_PER_SEED = 5000
STATEMENTS_PER_SESSION = 40
PROGRESS_STATEMENTS = 50_000
TIMEOUT_MS = 15
MEMORY_LIMIT = 16 * MIB
MEMORY_LIMIT_DEFAULT = 512 * MIB  # of a program that has no --test-sql-memory
# Growth of the node that the limit does not cover: the allocator, new rows, a checkpoint.
MEMORY_MARGIN = 48 * MIB
# How long a statement may go on after its timeout. The limit for the wall clock finds a hang.
LATE_CPU_SECONDS = 1
LATE_WALL_SECONDS = 120
SANITIZER_SLOWDOWN = 4
BOUND_SHARE_MIN = 0.4
USER = PASSWORD = "splicer"  # No piece has this name, so the statements leave the user alone.
REFUSALS = ("42", "0A", "3D", "3F", "25P02", "26", "34")
OID_FAMILIES = {16: "bool", 17: "bytes", 20: "int", 21: "int", 23: "int", 114: "json",
                700: "number", 701: "number", 1700: "number", 1082: "time", 1114: "time",
                1184: "time", 1186: "interval", 1007: "array", 1009: "array", 1016: "array",
                3802: "jsonb", 2950: "uuid", 869: "address", 650: "address"}
SETUP = ["CREATE DATABASE IF NOT EXISTS other", "CREATE USER IF NOT EXISTS reader PASSWORD 'r'"]
FIRST_SETUP = ["ALTER SYSTEM SET fsync = off", "ALTER SYSTEM SET wal_level = logical",
               "SELECT pg_create_logical_replication_slot('mirror', 'json')", "CHECKPOINT",
               'EXPORT INTO CSV "nodelocal://1/monday" FROM TABLE mixed',
               'EXPORT INTO CSV "nodelocal://1/all" FROM DATABASE plant']
# No default of the cluster may stop the connection that repairs it.
KEEPER = dict(default_transaction_read_only="off", statement_timeout=0, transaction_timeout=0,
              idle_session_timeout=0, client_encoding="UTF8")
DEFAULTS = ("SELECT lower(name) FROM pg_settings WHERE category = 'Session' "
            "AND context <> 'internal' AND name NOT IN ('database', 'synchronous_commit')")
SESSION = ("PREPARE p (int) AS SELECT * FROM t WHERE v > $1;"
           "DECLARE c CURSOR WITH HOLD FOR SELECT * FROM readings")


class Finding(Exception):
    """The node has broken a rule of the test."""


class Unusable(Exception):
    """The statements have left the node in a state that the test cannot repair."""


class Node(contextlib.ExitStack):
    """A standalone node, and the watch over its memory and time."""

    def __init__(self, programs):
        super().__init__()
        program = os.path.join(programs, "tidemarkd")
        flag = f"--test-sql-memory={MEMORY_LIMIT // MIB}MiB"
        version = subprocess.run([program, flag, "--version"], capture_output=True)
        limited = version.returncode == 0
        self.memory_limit = MEMORY_LIMIT if limited else MEMORY_LIMIT_DEFAULT
        self.cpu_seconds = LATE_CPU_SECONDS * (SANITIZER_SLOWDOWN if b"+" in
                                               version.stdout.rpartition(b"(")[2] else 1)
        self.programs, self.flags = programs, [flag] if limited else []

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="tidemark-splice-"))
            self.cluster = Cluster(self.programs, folder, 1, [
                *self.flags, "--test-small-segments", "--wal-segment-size=1MiB"], password=PASSWORD)
            stack.callback(self.cluster.end)
            self.cluster.start(0)
            self.process = self.cluster.processes[0]
            self.proc = pathlib.Path(f"/proc/{self.process.pid}")
            self.start_watch(timed=False)
            self.cluster.wait("the first login", self.create_user, LATE_WALL_SECONDS)
            self.push(stack.pop_all())
        return self

    def create_user(self):
        with contextlib.suppress(ConnectionError, wire.Closed), contextlib.closing(
                self.connect(user="admin")) as connection:
            return not connection.query(f"CREATE USER {USER} SUPERUSER PASSWORD '{PASSWORD}'").error

    def connect(self, user=USER, database="defaultdb", **parameters):
        return wire.Connection(self.cluster.sql_ports[0], PASSWORD, self.waiting, user=user,
                               database=database, **parameters)

    def memory(self, name):
        found = re.search(rf"{name}:\s*(\d+)", (self.proc / "status").read_text())
        return int(found[1]) * 1024 if found else 0

    def cpu(self):
        fields = (self.proc / "stat").read_text().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def reset_memory_peak(self):
        (self.proc / "clear_refs").write_text("5")
        self.memory_before = self.memory("VmRSS")

    def start_watch(self, timed=True):
        self.timed, self.started, self.cpu_before = timed, time.monotonic(), None

    def check_memory(self):
        grown = self.memory("VmHWM") - self.memory_before
        if grown > self.memory_limit + MEMORY_MARGIN:
            raise Finding(f"the node grew by {grown // MIB} MiB, with a limit of"
                          f" {self.memory_limit // MIB} MiB")
        if grown > MEMORY_MARGIN // 4:
            self.reset_memory_peak()

    def waiting(self):
        """The time is that of the processor, so that a busy machine fails no statement."""
        waited = time.monotonic() - self.started
        if waited > LATE_WALL_SECONDS:
            raise Finding(f"the node has not answered for {LATE_WALL_SECONDS} s")
        if self.timed and waited > TIMEOUT_MS / 1000:
            self.check_memory()
            self.cpu_before = self.cpu_before or self.cpu()
            if self.cpu() - self.cpu_before > self.cpu_seconds:
                raise Finding(f"the statement outlived its timeout by {self.cpu_seconds} s")

    def check_end(self):
        code = self.process.wait(LATE_WALL_SECONDS)
        if code != 0:
            log = pathlib.Path(self.cluster.log(0)).read_text(errors="replace").splitlines()
            lines = [line for line in log if not re.match(r"\S+Z (info|warn) ", line)]
            raise Finding(f"the node ended with status {code}\n" + "\n".join(lines[:40]))

    def closed(self, error):
        """A FATAL error explains the end of a connection. Anything else is a crash."""
        if error.get("S") != "FATAL":
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.check_end()
            raise Finding("the node closed the connection without an error")

    def stop(self):
        """The sanitizers report leaks at the end."""
        self.process.send_signal(signal.SIGTERM)
        self.check_end()


def check_answer(answer):
    if answer.error.get("C", "").startswith("XX"):
        raise Finding(f"{answer.error['C']}: {answer.error['M']}")
    return answer


class Run(contextlib.ExitStack):
    """Sends statements to one node, and repairs what they destroy."""

    def __init__(self, node, rng):
        super().__init__()
        self.node, self.rng = node, rng
        self.session = self.keeper = None
        self.orders = {}  # the declared order of each table's columns
        self.settings = {}
        self.defaults = set()  # the session settings that ALTER SYSTEM can change
        self.altered = set()  # the words of such statements since the last repair
        self.damaged = {"database", *schema.TABLES}
        self.text = ""
        self.callback(self.disconnect)

    def disconnect(self):
        for connection in (self.session, self.keeper):
            if connection is not None:
                connection.close()
        self.session = self.keeper = None

    def keep(self, statements):
        for self.text in statements:
            self.node.start_watch(timed=False)
            error = check_answer(self.keeper.query(self.text)).error
            if error:
                raise Unusable(f"{self.text}: {error}")

    def read_settings(self):
        return {row[0]: row[1] for row in self.keeper.query("SHOW CLUSTER SETTINGS", True).rows}

    def set_up(self):
        self.repair()
        self.keep(FIRST_SETUP)
        self.settings = self.read_settings()
        self.defaults = {row[0] for row in self.keeper.query(DEFAULTS, True).rows}

    def repair(self):
        self.node.start_watch(timed=False)
        if self.session is not None and self.session.status != b"I":
            check_answer(self.session.query("ROLLBACK"))
        self.keeper = self.keeper or self.node.connect(**KEEPER)
        self.keep(f"ALTER SYSTEM RESET {name}" for name in sorted(self.altered & self.defaults))
        self.altered.clear()
        if "settings" in self.damaged:
            self.keep(f"SET CLUSTER SETTING {name} = '{self.settings[name]}'"
                      for name, value in self.read_settings().items()
                      if value != self.settings[name])
        if self.damaged - {"settings"} or self.session is None:
            self.keep([f"CREATE DATABASE IF NOT EXISTS {schema.DATABASE}",
                       f"USE {schema.DATABASE}"])
        if "database" in self.damaged:
            self.keep([f"ALTER DATABASE {schema.DATABASE} SET RETENTIONS = 0d",
                       f"ALTER DATABASE {schema.DATABASE} RESET ALL", *SETUP])
        for table in sorted(self.damaged & set(schema.TABLES)):
            self.orders[table], statements = schema.create(self.rng, table)
            self.keep(statements)
        self.damaged.clear()
        if self.session is None:
            self.session = self.node.connect(database=schema.DATABASE, statement_timeout=TIMEOUT_MS)
            self.session.copy_data = self.copy_data
        check_answer(self.session.query("DISCARD ALL"))
        check_answer(self.session.query(SESSION))
        self.node.reset_memory_peak()

    def field(self, family):
        texts = schema.TEXTS[family]
        return self.rng.choice(texts if self.rng.random() < 0.05 else texts[:3])

    def copy_data(self, width):
        """Rows that mostly fit the columns which the statement names."""
        words = re.findall(r"\w+", self.text)
        order = next((self.orders[word] for word in words if word in self.orders), [])
        names = [word for word in words if word in order] or order or ["v"] * width
        delimiter = "," if "csv" in words or "import" in words else "\t"
        return "".join(delimiter.join(self.field(schema.COLUMN_FAMILIES[name]) for name in names) +
                       "\n" for _ in range(3)).encode()

    def send(self):
        if ";" in self.text or ("$" not in self.text and self.rng.random() < 0.95):
            return self.session.query(self.text)
        answer = self.session.prepare(self.text)
        if answer.error:
            return answer
        values = [self.rng.choice([None, *schema.TEXTS[OID_FAMILIES.get(oid, "text")]])
                  for oid in answer.parameters]
        self.text += f" -- prepared, with the parameters {values}"
        return self.session.execute(values, self.rng.random() < 0.5,
                                    (1, 0) if self.text.startswith("select") else (0,))

    def note_damage(self, tag):
        if tag.endswith("DATABASE"):
            self.damaged.add("database")
        if tag == "DROP DATABASE" and schema.DATABASE in self.text:
            self.damaged.update(schema.TABLES)
        elif tag in ("ALTER SYSTEM", "SET CLUSTER SETTING") or "cluster setting" in self.text:
            self.damaged.add("settings")
            self.altered.update(re.findall(r"\w+", self.text.lower()))
        elif re.match(r"(DROP|ALTER|TRUNCATE) TABLE|DELETE [^0]|INSERT 0 \d{3}", tag) or (
                re.search("create_hypertable|add_retention_policy|drop_chunks", self.text)):
            self.damaged.update(set(re.findall(r"\w+", self.text)) & set(schema.TABLES))

    def run(self, text):
        """Returns the outcome."""
        self.text = text
        self.node.start_watch()
        answer = check_answer(self.send())
        if time.monotonic() - self.node.started > 0.002:
            self.node.check_memory()
        for tag in answer.tags:
            self.note_damage(tag)
        state = answer.error.get("C")
        if state == "40003":  # The statement may have taken effect.
            self.note_damage(" ".join(text.upper().split()[:2]))
        self.node.start_watch(timed=False)
        if self.session.status == b"E" and self.rng.random() < 0.9:
            check_answer(self.session.query("ROLLBACK"))
        if re.search("_timeout|set_config", text):
            self.session.query("RESET statement_timeout")
        if state is None:
            return "succeeded"
        if state.startswith(REFUSALS) or "P" in answer.error:
            return "refused"
        return {"57014": "timed out", "53200": "out of memory"}.get(state, "failed while running")


def send_statements(run, statements, outcomes):
    """Takes statements until they end, or until the node is of no more use."""
    try:
        run.set_up()
    except wire.Closed as closed:
        run.node.closed(closed.args[0])
        raise
    for number, text in statements:
        try:
            if number % STATEMENTS_PER_SESSION == 0 or run.session is None:
                run.repair()
            outcomes[run.run(text)] += 1
        except wire.Closed as closed:
            run.node.closed(closed.args[0])
            outcomes["ended the session"] += 1
            if run.session is None:
                return
            run.disconnect()
        except Unusable:
            outcomes["needed a new node"] += 1
            return


def run_on_node(seed, statements, outcomes):
    """Returns a finding, or None."""
    with Node(options.programs) as node, Run(node, random.Random(f"data {seed}")) as run:
        try:
            send_statements(run, statements, outcomes)
            run.disconnect()
            run.text = "(the shutdown)"
            node.stop()
        except Finding as finding:
            outcomes["broke a rule"] += 1
            return f"seed {seed}, statement {outcomes.total()}: {finding}\n  {run.text}"


def run_seed(task):
    seed, count = task
    rng = random.Random(seed)
    numbers = itertools.takewhile(lambda _: time.monotonic() < deadline and not stopping.is_set(),
                                  range(1, count + 1))
    statements = ((number, splicer.statement(rng)) for number in numbers)
    outcomes, findings = collections.Counter(), []
    while (first := next(statements, None)) is not None:
        finding = run_on_node(seed, itertools.chain([first], statements), outcomes)
        if finding is not None:
            findings.append(finding)
            if not options.keep_going:
                stopping.set()
    return outcomes, findings


def parse_options():
    full = FULL
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", help="the directory of tidemarkd")
    parser.add_argument("--first", type=int, default=random.randrange(10**9) if full else 1,
                        help=f"the first seed; each has {STATEMENTS_PER_SEED} statements")
    parser.add_argument("--statements", type=int, default=10**6 if full else None)
    parser.add_argument("--seconds", type=float, help="default: 60, unless --statements is given")
    parser.add_argument("--jobs", type=int, default=2, help="nodes that run at the same time")
    parser.add_argument("--keep-going", action="store_true", help="continue after a failure")
    parsed = parser.parse_args()
    parsed.seconds = parsed.seconds or (60 if parsed.statements is None else float("inf"))
    parsed.statements = parsed.statements or 10**7
    return parsed


def load_splicer():
    sources = pieces.collect()
    missing = pieces.kinds_without_piece([text for _, texts in sources for text in texts])
    if missing:
        raise Failure(f"these kinds of statements need a line in statements.sql: {missing}")
    with Node(options.programs) as node, contextlib.closing(node.connect()) as connection:
        return Splicer(sources, read_functions(connection.query(FUNCTIONS_QUERY, True).rows))


def main():
    started = time.monotonic()
    counts = range(options.statements, 0, -STATEMENTS_PER_SEED)
    tasks = [(options.first + i, min(left, STATEMENTS_PER_SEED)) for i, left in enumerate(counts)]
    print(f"To replay a seed: {RUN} {__file__} {options.programs} --first SEED"
          f" --statements {STATEMENTS_PER_SEED}\nThe first seed is {options.first}.", flush=True)
    total = collections.Counter()
    with multiprocessing.get_context("fork").Pool(options.jobs) as pool:
        try:
            for outcomes, findings in pool.imap_unordered(run_seed, tasks):
                before = total.total()
                total += outcomes
                if total.total() // PROGRESS_STATEMENTS > before // PROGRESS_STATEMENTS:
                    print(f"{total.total()} statements so far", flush=True)
                for finding in findings:
                    print(f"FAILED: {finding}", flush=True)
        finally:  # Each worker must end its node.
            stopping.set()
            pool.close()
            pool.join()
    share = 1 - total["refused"] / max(total.total(), 1)
    print(f"{total.total()} statements in {time.monotonic() - started:.0f} s, {share:.0%} past the"
          f" parser and the binder: {dict(total.most_common())}")
    if share < BOUND_SHARE_MIN or total["succeeded"] == 0:
        print("FAILED: too few statements reach the executor")
        return 1
    return 1 if total["broke a rule"] else 0


if __name__ == "__main__":
    # A short quarantine keeps the sanitizer's own memory within MEMORY_MARGIN.
    os.environ["ASAN_OPTIONS"] = "quarantine_size_mb=8:malloc_context_size=10:" + os.environ.get(
        "ASAN_OPTIONS", "")
    os.environ.setdefault("UBSAN_OPTIONS", "print_stacktrace=1")
    options = parse_options()
    splicer = load_splicer()
    deadline = time.monotonic() + options.seconds
    stopping = multiprocessing.get_context("fork").Event()
    sys.exit(main())
