# SPDX-License-Identifier: Apache-2.0
"""A node stays within a small memory budget, and makes use of a large one.

memory_budget.py PROGRAMS [SANITIZER]

With TIDEMARK_ROUNDS=full, the flooded node runs in a container, and the sort has 3 GiB.
"""

import collections
import concurrent.futures
import gzip
import json
import os
import pathlib
import re
import shlex
import signal
import subprocess
import sys
import time
import unittest

from harness import FULL, Failure, SqlCluster, messages, take_programs, web

PROGRAMS = take_programs()
SANITIZED = sys.argv[1:2] in (["address"], ["thread"]) and bool(sys.argv.pop(1))
MIB = 1024 * 1024
ROWS_LIMIT = "ts.mem_segment_size.max_limit"
START_S = int(time.time()) - 3600


def docker(*arguments, **options):
    return subprocess.run(["docker", *arguments], stdout=subprocess.PIPE, check=True, timeout=120,
                          **options).stdout


def peak_size(pid):
    status = pathlib.Path(f"/proc/{pid}/status").read_text()
    return int(re.search(r"VmHWM:\s*(\d+)", status)[1]) * 1024


class ContainedNode(SqlCluster):
    """A node in a container with 512 MiB and no swap. Its empty image borrows our libraries."""

    def __init__(self):
        super().__init__(PROGRAMS)
        self.name = f"tidemark-memory-{os.getpid()}"
        docker("import", "-", self.name, input=bytes(10240))
        shared = [p for p in ("/usr", "/lib", "/lib64", PROGRAMS) if os.path.exists(p)]
        command = ["docker", "run", f"--name={self.name}", "--memory=512m", "--memory-swap=512m",
                   "--network=host", f"--user={os.getuid()}", f"-v{self.folder}:{self.folder}",
                   *(f"-v{p}:{p}:ro" for p in shared), self.name, f"{PROGRAMS}/tidemarkd"]
        wrapper = pathlib.Path(self.folder, "tidemarkd")
        wrapper.write_text(f'#!/bin/sh\nexec {shlex.join(command)} "$@"\n')
        wrapper.chmod(0o755)
        wrapper.with_name("tidemark").symlink_to(f"{PROGRAMS}/tidemark")
        self.programs = self.folder

    def pid(self):
        return int(docker("inspect", "--format={{.State.Pid}}", self.name))

    def end(self):
        docker("rm", "--force", self.name)
        docker("rmi", self.name)
        super().end()


def http_requests():
    """For each protocol over HTTP: a path, a large body and its headers."""
    note = "x" * 900
    times = range(START_S - 3000, START_S)
    lines = "".join(f'lines,k=k{t % 50} v={t},note="{note}" {t}\n' for t in times)
    records = json.dumps([{"time": t, "k": f"k{t % 50}", "note": note} for t in times])
    samples = [(t * 1000, t) for t in times[-600:]]
    series = [messages.Series({"__name__": "load", "k": f"k{k}"}, samples) for k in range(100)]
    points = [messages.fixed(3, t * 10**9) + messages.field(4, 0.5) for t in times]
    gauges = [messages.otlp_metric(f"gauge{k}", "1", 5, points) for k in range(20)]
    read = messages.read_request([("__name__", "=~", ".+")], 0, 2**50)
    protobuf = {"Content-Type": "application/x-protobuf"}
    snappy = {**protobuf, "Content-Encoding": "snappy"}
    api = "/prometheus/d/api/v1"
    return {
        "lines": ("/write?db=d&precision=s", lines, {}),
        "gzip": ("/write?db=d&precision=s", gzip.compress(lines.encode() * 3),
                 {"Content-Encoding": "gzip"}),
        "json": ("/api/v1/json?db=d&table=records&tags=k&time=time", records, web.JSON),
        "csv": ("/api/v1/csv?db=d&table=notes", "n,note\n" + f"0,{note}\n" * 3000,
                {"Content-Type": "text/csv"}),
        "remote write": (f"{api}/write", messages.snappy(messages.request_1(series)), snappy),
        "otlp": (f"{api}/otlp/v1/metrics", messages.otlp_request({}, gauges), protobuf),
        "remote read": (f"{api}/read", messages.snappy(read), snappy),
        "promql": (f"{api}/query_range",
                   f"query=load&start={START_S - 600}&end={START_S}&step=0.25", web.FORM),
        "influxql": ("/query?db=d", "q=SELECT+*+FROM+lines", web.FORM),
        "sql over http": ("/api/v1/sql", json.dumps(
            {"sql": "SELECT repeat('y', 9000) FROM generate_series(1, 1000)"}), web.JSON),
    }


def sort_of(size_mib):
    return ("EXPLAIN (ANALYZE, COSTS off, TIMING off) SELECT rpad(n::text, 8) || repeat('x', 4088) "
            f"AS t FROM generate_series(1, {size_mib * 256}) n ORDER BY t")


def mode_of(size_mib):
    """A statement that cannot spill."""
    return ("SELECT length(mode() WITHIN GROUP (ORDER BY rpad(n::text, 8) || repeat('x', 4087))) "
            f"FROM generate_series(1, {size_mib * 256}) n")


@unittest.skipIf(SANITIZED, "the sanitizers multiply the resident memory")
class Flood(unittest.TestCase):
    """A sender returns whether the node has served it, and fails on an unexpected refusal."""

    def post(self, path, body, headers):
        try:
            response = web.post(self.node.https[0], path, body, headers)
        except ConnectionError:  # the refusal has overtaken the body
            return False
        is_served = response.status < 300 and b'"error":' not in response.body[-1000:]
        if not is_served and response.status != 503:
            self.assertRegex(response.text[-1000:], "memory|snapshot", path)
        return is_served

    def sql(self, text):
        try:
            self.node.psql(text)
        except Failure as failure:
            self.assertRegex(str(failure), "53200|72000")
            return False
        return True

    def client(self, arguments):
        return self.node.run(*arguments.split(), check=False).returncode == 0

    def senders(self):
        bench = "bench --keep --queries 0 --hosts 500 --duration 20m --rows 10000"
        return {
            **{name: (self.post, *request) for name, request in http_requests().items()},
            "insert": (self.sql, "INSERT INTO d.notes SELECT 1, n || repeat('z', 4000) "
                                 "FROM generate_series(1, 2000) n"),
            "sort": (self.sql, sort_of(60)),
            "mode": (self.sql, mode_of(40)),
            "grpc write": (self.client, bench),
            "grpc scan": (self.client, "scan d.lines --order -time"),
        }

    def flood(self, senders):
        """Returns how often each sender was served and refused."""
        end = time.monotonic() + (45 if FULL else 4)

        def repeat(name):
            send, *arguments = senders[name]
            counts = collections.Counter()
            while not counts or time.monotonic() < end:
                counts[name, send(*arguments)] += 1
            return counts

        names = list(senders) * (8 if FULL else 3)
        with concurrent.futures.ThreadPoolExecutor(len(names)) as threads:
            return sum(threads.map(repeat, names), collections.Counter())

    def serve_each(self, senders):
        for name, (send, *arguments) in senders.items():
            self.node.wait(f"the node to serve {name}", lambda: send(*arguments))

    def test_all_protocols_at_once_stay_within_512_mib(self):
        node = ContainedNode() if FULL else SqlCluster(PROGRAMS, flags=["--memory=512MiB"])
        self.node = self.enterContext(node)
        pid = node.pid() if FULL else node.processes[0].pid
        self.assertEqual(web.metrics(node.https[0])["tidemark_memory_budget_bytes"], 512 * MIB)
        node.psql("CREATE DATABASE d; CREATE TABLE d.notes (n int, note text)")
        senders = self.senders()
        self.serve_each(senders)
        counts = self.flood(senders)
        self.serve_each(senders)
        print(f"peak: {peak_size(pid) // MIB} MiB; served and refused:",
              {name: (counts[name, True], counts[name, False]) for name in senders})
        self.assertLess(peak_size(pid), 512 * MIB)
        self.assertEqual(int(node.psql("SELECT sum(n) FROM d.notes")),
                         2000 * (counts["insert", True] + 2))


class Sizes(unittest.TestCase):
    def test_a_large_sort_stays_in_a_large_budget(self):
        node = self.enterContext(SqlCluster(PROGRAMS, flags=["--memory=16GiB"]))
        size_mib = 3072 if FULL and not SANITIZED else 300
        self.assertNotIn("spilled", node.psql(sort_of(size_mib)))
        self.assertGreater(peak_size(node.processes[0].pid), size_mib * MIB)
        node.psql("ALTER SYSTEM SET work_mem = '1MB'")
        self.assertIn("spilled", node.psql(sort_of(8)))
        self.assertEqual(node.psql("ALTER SYSTEM RESET work_mem;\nSHOW work_mem"), "4GB")

    def test_only_an_admin_changes_the_memory_of_a_statement(self):
        node = self.enterContext(SqlCluster(PROGRAMS, password="a long passphrase"))
        node.psql("CREATE USER ann PASSWORD 'another passphrase';"
                  "ALTER SYSTEM SET max_statement_memory = '8MB'")

        def as_ann(text):
            return str(node.http_sql(text, login=("ann", "another passphrase")))

        self.assertIn("one statement may use 8 MiB", as_ann(mode_of(16)))
        self.assertIn("42501", as_ann("SET max_statement_memory = '1GB'"))
        self.assertIn("42501", as_ann("ALTER USER ann SET max_statement_memory = '1GB'"))
        node.psql("ALTER USER ann SET max_statement_memory = '1GB'")
        self.assertIn("4095", as_ann(mode_of(16)))
        self.assertEqual(node.psql(f"SET max_statement_memory = '1GB'; {mode_of(16)}"), "4095")
        for value in ("1kB", "33GB"):
            with self.assertRaisesRegex(Failure, "22023"):
                node.psql(f"SET max_statement_memory = '{value}'")

    def test_a_small_follower_keeps_up_with_a_large_leader(self):
        nodes = SqlCluster(PROGRAMS, count=3)
        nodes.variables = {i: {"TIDEMARK_MEMORY": "64GiB"} for i in range(3)}
        self.enterContext(nodes)

        def await_limit(size):
            nodes.wait(f"a limit of {size}", lambda: web.metrics(
                nodes.https[0])["tidemark_rows_memory_limit_bytes"] == size)

        await_limit(1024 * MIB)
        nodes.run("settings", "set", ROWS_LIMIT, "256MiB")
        await_limit(256 * MIB)
        nodes.run("settings", "reset", ROWS_LIMIT)
        await_limit(1024 * MIB)
        nodes.stop(2, signal.SIGTERM)
        nodes.variables[2] = {"TIDEMARK_MEMORY": "192MiB"}  # too little for an encoding thread
        nodes.start(2)
        await_limit(64 * MIB)

        columns = ", ".join(f"v{i} int" for i in range(40))
        nodes.psql(f"CREATE TABLE t (ts timestamptz PRIMARY KEY, note text, {columns})")
        rounds = 100 if FULL else 25  # of 9 MiB
        for i in range(rounds):
            nodes.psql(f"INSERT INTO t (ts, note, v7) SELECT to_timestamp({i} * 2000 + n), "
                       "n || repeat('z', 4400), n FROM generate_series(1, 2000) n")
        nodes.run("bench", "--keep", "--queries=0", "--hosts=200")  # its series share blocks
        nodes.psql("CHECKPOINT")
        self.assertEqual(int(nodes.psql("SELECT count(*) FROM t", 2)), 2000 * rounds)
        if not SANITIZED:
            self.assertLess(peak_size(nodes.processes[2].pid), 192 * MIB)
        self.check_equal_parts(nodes)
        self.check_lanes(web.metrics(nodes.https[0]), web.metrics(nodes.https[2]))

    def check_equal_parts(self, nodes):
        def hashes(i):
            return {path.name for path in pathlib.Path(nodes.data(i), "tsdb").glob("part-*")}

        nodes.wait("equal parts", lambda: hashes(0) == hashes(2) != set())

    def check_lanes(self, large, small):
        encoders = 'tidemark_lane_threads{lane="encode"}'
        self.assertEqual(small[encoders], 0)
        for lane in ["loop", "log", "apply", "pool"] + ["encode"] * (large[encoders] > 0):
            self.assertGreater(large[f'tidemark_lane_busy_seconds_total{{lane="{lane}"}}'], 0, lane)
        self.assertEqual(large['tidemark_lane_busy_seconds_total{lane="cold"}'], 0)


if __name__ == "__main__":
    unittest.main()
