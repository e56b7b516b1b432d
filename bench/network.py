# SPDX-License-Identifier: Apache-2.0
"""Three nodes whose links are delayed or limited by a proxy. Clients are next to their node.

etcd and PostgreSQL's standby get the same links. A delay is that of a round trip.
"""

import contextlib
import http.client
import itertools
import os
import shutil
import signal
import statistics
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import psycopg

import replication
from fleet import post
from load import Etcd, put_request, settle
from nodes import WAIT_SECONDS, Failure
from testbed.postgres import Postgres
from report import Report, chosen, run
from testbed.slow_links import DistantCluster, SlowLinks
from sql_clients import run_program
from testbed.sql_nodes import SqlCluster
from tables import CLIENTS, in_turns

COUNTING_MS, FAR_MS, NEAR_MS = 200, 30, 2
NARROW_RATE = 20_000_000
WRITERS, LINES = 16, 5000
TABLES = ("accounts", "tellers", "branches", "history")


def count_trips(work: Callable[[], None], rounds: int) -> int:
    """The first run also takes a lease, a session and row ids."""
    seconds = []
    for _ in range(1 + rounds):
        begin = time.monotonic()
        work()
        seconds.append(time.monotonic() - begin)
    return round(statistics.median(seconds[1:]) * 1000 / COUNTING_MS)


def measure_trips(report: Report, programs: str, quick: bool) -> None:
    ids, rounds = itertools.count(2), 1 if quick else 3

    def transact() -> None:
        with connection.transaction():
            for table in TABLES[:3]:
                connection.execute(f"UPDATE {table} SET v = v + 1 WHERE id = 1")
            connection.execute("SELECT v FROM accounts WHERE id = 1").fetchall()
            connection.execute("INSERT INTO history VALUES (%s, 0)", [next(ids)])

    def insert_ten() -> None:
        raw = connection.pgconn  # psycopg's own pipelines send each statement in a packet
        raw.enter_pipeline_mode()
        for _ in range(10):
            raw.send_query_params(b"INSERT INTO history VALUES ($1, 0)", [b"%d" % next(ids)])
        raw.pipeline_sync()
        results = [raw.get_result() for _ in range(21)]
        raw.exit_pipeline_mode()
        if sum(r.command_tuples or 0 for r in results if r) != 10:
            raise Failure("a pipelined INSERT failed")

    def insert_many() -> None:
        connection.cursor().executemany("INSERT INTO history VALUES (%s, 0)",
                                        [[next(ids)] for _ in range(10)])

    with DistantCluster(programs) as cluster:
        for table in TABLES:
            cluster.psql(f"CREATE TABLE {table} (id int PRIMARY KEY, v int);"
                         f"INSERT INTO {table} VALUES (1, 0)")
        leader, follower = cluster.await_leader(), cluster.followers()[0]
        cluster.links.shape(COUNTING_MS)
        for case, node, work, target in (
                ("three updates, a read and an insert, leader", leader, transact, 2),
                ("three updates, a read and an insert, follower", follower, transact, 8),
                ("ten pipelined INSERTs, follower, libpq", follower, insert_ten, 4),
                ("ten pipelined INSERTs, follower, psycopg", follower, insert_many, 4)):
            with psycopg.connect(cluster.dsn(node), autocommit=True) as connection:
                report.add(case, "round trips", count_trips(work, rounds), target=target,
                           at_most=True)


def write_noise(cluster: SqlCluster, megabytes: int) -> None:
    with psycopg.connect(cluster.dsn(cluster.await_leader()), autocommit=True) as connection:
        for i in range(megabytes * 4):
            connection.execute(
                "INSERT INTO noise SELECT now() + n * interval '1 day' / 1e6, "
                "substring(%b::bytea FROM n * 5000 + 1 FOR 5000), %s FROM generate_series(0, 49) n",
                [os.urandom(250_000), f"k{i % 16}"])


def refill_rate(cluster: DistantCluster, node: int) -> float:
    """MB/s of a wiped node, from the first file of its snapshot until that is installed."""
    cluster.stop(node, signal.SIGKILL)
    shutil.rmtree(cluster.data(node))
    since = cluster.log_size(node)
    cluster.start(node)
    cluster.wait("a snapshot", lambda: os.path.exists(f"{cluster.data(node)}/tsdb/incoming"))
    begin = time.monotonic()
    lines = cluster.wait("its end", lambda: cluster.log_lines(node, since, " installed ") or None)
    seconds = time.monotonic() - begin
    cluster.wait("three voters", cluster.all_vote)
    return int(lines[0].rpartition("bytes=")[2]) / 1e6 / seconds


def catch_up_rate(cluster: DistantCluster, node: int, megabytes: int, delay_ms: int) -> float:
    """MB/s of a node that has missed writes, from its start until a query sees them."""
    cluster.links.shape(0)
    cluster.psql("CHECKPOINT", node)
    cluster.stop(node, signal.SIGTERM)
    write_noise(cluster, megabytes)
    cluster.links.shape(delay_ms)

    def reads() -> bool:
        with contextlib.suppress(psycopg.OperationalError):
            with psycopg.connect(cluster.dsn(node)) as connection:
                return bool(connection.execute("SELECT k FROM noise LIMIT 1").fetchall())
        return False

    begin = time.monotonic()
    cluster.start(node)
    cluster.wait("a query", reads)
    return megabytes / (time.monotonic() - begin)


def measure_refill(report: Report, programs: str, quick: bool) -> None:
    megabytes = 30 if quick else 300
    with DistantCluster(programs) as cluster:
        cluster.psql("CREATE TABLE noise (ts timestamptz NOT NULL, v bytea) "
                     "TAGS (k text NOT NULL) PRIMARY TAGS (k)")
        node = cluster.followers()[0]
        near, far = (catch_up_rate(cluster, node, megabytes // 3, ms) for ms in (0, FAR_MS))
        report.add(f"starting and catching up at {FAR_MS} ms", "MB/s", far, near, "no delay")
        cluster.links.shape(0)
        write_noise(cluster, megabytes // 3)
        cluster.psql("VACUUM (ERASE) noise")  # truncates the log
        settle(cluster)
        cluster.run("settings", "set", "ts.wal.checkpoint_interval", "1h")
        near = refill_rate(cluster, node)
        cluster.links.shape(FAR_MS)
        report.add(f"refilling a node at {FAR_MS} ms", "MB/s", refill_rate(cluster, node), near,
                   "no delay", 0.8)
        cluster.links.shape(FAR_MS, NARROW_RATE)
        report.add(f"refilling a node at {FAR_MS} ms, limited link", "MB/s",
                   refill_rate(cluster, node), NARROW_RATE / 1e6, "the limit")


def ingest_rate(programs: str, delay_ms: int, seconds: int) -> float:
    def write(writer: int) -> int:
        lines = "".join(f"cpu,host=h{writer}-{i % 100} user={i * 7 % 1000 / 10},idle={i % 97},"
                        f"system={i * 13 % 89} @{i // 100:02}\n" for i in range(LINES)).encode()
        count = 0
        with contextlib.closing(http.client.HTTPConnection(address, timeout=WAIT_SECONDS)) as link:
            while time.monotonic() < begin + seconds:
                status, text = post(link, "/write?db=defaultdb&precision=s",
                                    lines.replace(b"@", b"%d" % (17_000_000 + count)))
                if status != 204:
                    raise Failure(f"a write got {status}: {text}")
                count += 1
        return count * LINES

    with DistantCluster(programs) as cluster, ThreadPoolExecutor(WRITERS) as pool:
        address = cluster.https[cluster.await_leader()]
        cluster.write_lines("defaultdb", "cpu,host=first user=1,idle=1,system=1 1700000000")
        cluster.links.shape(delay_ms)
        begin = time.monotonic()
        rows = sum(pool.map(write, range(WRITERS)))
        rate = rows / (time.monotonic() - begin)
        if cluster.psql("SELECT count(*) - 1 FROM cpu") != str(rows):
            raise Failure(f"the table lacks some of {rows} rows")
        return rate


def measure_ingest(report: Report, programs: str, quick: bool) -> None:
    rates = [[ingest_rate(programs, ms, 1 if quick else 4) for ms in (FAR_MS, 0)]
             for _ in range(1 if quick else 3)]
    far, near = map(statistics.median, zip(*rates))
    report.add(f"ingest of {WRITERS} writers at {FAR_MS} ms", "rows/s", far, near, "no delay", 0.8)


def measure_writes(report: Report, programs: str, quick: bool) -> None:
    count = 640 if quick else 16000
    with DistantCluster(programs) as cluster, contextlib.ExitStack() as stack:
        etcd = Etcd(cluster.folder)
        links = stack.enter_context(SlowLinks(etcd.peers))
        stack.callback(etcd.end)
        etcd.advertised = links.addresses
        etcd.start_all()
        replication.prepare(cluster)
        links.shape(NEAR_MS)
        cluster.links.shape(NEAR_MS)
        replication.compare(report, f"write, 64 in flight, follower at {NEAR_MS} ms", (
            lambda: replication.ours(cluster, cluster.folder, replication.WRITE,
                                     replication.single_write(), count, 64, "writes",
                                     cluster.followers()[0]),
            lambda: replication.theirs(etcd, cluster.folder, replication.PUT,
                                       put_request("web-17", "x" * 100), count, 64,
                                       (etcd.wait_leader() + 1) % 3)), {"rate": 1.5})


def measure_pgbench(report: Report, programs: str, quick: bool) -> None:
    scale, rounds, seconds = (1, 1, 1) if quick else (10, 3, 4)
    with (DistantCluster(programs) as cluster, Postgres({"shared_buffers": "1GB"}) as primary,
          SlowLinks([f"127.0.0.1:{primary.port}"]) as links,
          primary.synchronous_standby(int(links.addresses[0].rpartition(":")[2]))):
        dsns = [cluster.dsn(cluster.await_leader()), primary.dsn]
        for dsn in dsns:
            run_program(["pgbench", "--initialize", f"--scale={scale}", dsn])
            run_program(["psql", "-Xc", "CHECKPOINT", dsn])
        for delay_ms in (0, NEAR_MS):
            links.shape(delay_ms)
            cluster.links.shape(delay_ms)
            ours, theirs = in_turns(dsns, rounds, seconds, f"--client={CLIENTS}", "--jobs=2")
            report.add(f"pgbench, {CLIENTS} clients, leader at {delay_ms} ms", "transactions/s",
                       ours, theirs, "PostgreSQL with a standby", 1.0)


def measure(report: Report, programs: str, _folder: str, quick: bool) -> None:
    parts = {"trips": measure_trips, "refill": measure_refill, "ingest": measure_ingest,
             "writes": measure_writes, "pgbench": measure_pgbench}
    for name in chosen(list(parts)):
        print(f"bench: {name}", file=sys.stderr)
        parts[name](report, programs, quick)


if __name__ == "__main__":
    sys.exit(run("network", measure))
