# SPDX-License-Identifier: Apache-2.0
"""Conflicts and VACUUM on real nodes: a bank under faults, and the disk space of deleted rows.

sql_bank.py PROGRAMS

TIDEMARK_ROUNDS=full has 20 faults instead of two, and larger tables.
"""

import contextlib
import itertools
import json
import os
import pathlib
import random
import select
import signal
import socket
import sys
import threading
import unittest

from harness import FULL, SKIPPED, WAIT_SECONDS, SqlCluster, take_programs, web

try:
    import psycopg
except ImportError:
    psycopg = None

PROGRAMS = take_programs()
FAULTS, ROWS, DELETES = (20, 4_000_000, 5000) if FULL else (2, 60_000, 1100)
ACCOUNTS, BALANCE = 8, 1000


class Link:
    """Forwards the peer connections to one node, and drops what the partition forbids."""

    def __init__(self, cluster, node):
        self.cluster, self.node = cluster, node
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            try:
                near, (_, caller_port) = self.listener.accept()
            except OSError:
                return
            ends = {self.node, self.cluster.owner_of(caller_port)}
            threading.Thread(target=self.forward, args=(ends, near), daemon=True).start()

    def forward(self, ends, near):
        host, port = self.cluster.peers[self.node].split(":")
        with contextlib.suppress(OSError), near, socket.create_connection((host, port)) as far:
            for s in (near, far):
                s.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while True:
                source = select.select([near, far], [], [])[0][0]
                data = source.recv(1 << 16)
                if not data or self.cluster.cut_off in ends:
                    return
                (far if source is near else near).sendall(data)

    def end(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()


class SplitCluster(SqlCluster):
    """Three nodes. The one in 'cut_off' reaches no peer, and its clients still reach it."""

    def __init__(self):
        super().__init__(PROGRAMS, 3)
        self.cut_off = -1
        self.links = [Link(self, i) for i in range(3)]

    def owner_of(self, port):
        """The node that has a connection from that port."""
        with open("/proc/net/tcp") as table:
            names = {f"socket:[{line.split()[9]}]" for line in table
                     if line.split()[1].endswith(f":{port:04X}")}
        for i, process in enumerate(self.processes):
            for fd in pathlib.Path(f"/proc/{process.pid}/fd").glob("*") if process else ():
                try:
                    if os.readlink(fd) in names:
                        return i
                except OSError:
                    pass
        return None

    def peer_flags(self, i):
        return [f"--advertise-peer={self.links[i].address}",
                f"--peers={','.join(link.address for link in self.links)}"]

    def end(self):
        super().end()
        for link in self.links:
            link.end()


class Teller(threading.Thread):
    """Repeats an action on one node, and connects again when the node has gone."""

    def __init__(self, dsn, action):
        super().__init__(daemon=True)
        self.dsn, self.action = dsn, action
        self.done = self.conflicts = self.unknown = 0
        self.error, self.ending = None, threading.Event()
        self.start()

    def serve(self, connection):
        while not self.ending.is_set():
            try:
                self.action(connection)
                self.done += 1
            except psycopg.errors.SerializationFailure:
                self.conflicts += 1

    def run(self):
        while not self.ending.wait(0.02):
            try:
                with psycopg.connect(self.dsn, autocommit=True) as connection:
                    try:
                        self.serve(connection)
                    except psycopg.OperationalError:
                        self.unknown += 1
            except psycopg.OperationalError:
                pass
            except Exception as error:
                self.error = error
                return


class Base(unittest.TestCase):
    def connect(self, node):
        connection = psycopg.connect(self.nodes.dsn(node), autocommit=True)
        self.addCleanup(connection.close)
        return connection


class Bank(Base):
    def transfer(self, connection):
        """The new balances are computed here, from what the transaction has read."""
        accounts, amount = random.sample(range(ACCOUNTS), 2), random.randint(1, 50)
        with connection.transaction():
            balances = dict(connection.execute("SELECT id, balance FROM bank").fetchall())
            self.assertEqual(sum(balances.values()), ACCOUNTS * BALANCE)
            for account, change in zip(accounts, (-amount, amount)):
                changed = connection.execute("UPDATE bank SET balance = %s WHERE id = %s",
                                             [balances[account] + change, account])
                self.assertEqual(changed.rowcount, 1)

    def count(self, connection):
        connection.execute("UPDATE counter SET n = n + 1")

    def maintain(self, connection):
        """Its transaction outlasts the checkpoints of a vacuum on the same node."""
        with connection.transaction(), psycopg.connect(connection.info.dsn, autocommit=True) as c:
            before = connection.execute("SELECT * FROM bank ORDER BY id").fetchall()
            c.execute("VACUUM")
            after = connection.execute("SELECT * FROM bank ORDER BY id").fetchall()
            self.assertEqual(after, before)
            self.transfer(connection)

    def wait_for_progress(self, tellers):
        goals = [(t, t.done + 3) for t in tellers]
        self.nodes.wait("transfers", lambda: any(t.error for t in self.tellers) or all(
            t.done >= goal for t, goal in goals))
        for teller in self.tellers:
            if teller.error:
                raise teller.error

    def test_the_total_holds_in_every_snapshot_through_kills_and_partitions(self):
        nodes = self.nodes = self.enterContext(SplitCluster())
        self.connect(0).execute(
            "CREATE TABLE bank (ts TIMESTAMPTZ NOT NULL, balance BIGINT NOT NULL) "
            "TAGS (id INT NOT NULL) PRIMARY TAGS (id);"
            "CREATE TABLE counter (ts TIMESTAMPTZ NOT NULL, n BIGINT) "
            "TAGS (id INT NOT NULL) PRIMARY TAGS (id);"
            f"INSERT INTO bank SELECT 0, {BALANCE}, i FROM generate_series(0, {ACCOUNTS - 1}) i;"
            "INSERT INTO counter VALUES (0, 0, 0)")
        transfers = [Teller(nodes.dsn(i), self.transfer) for i in range(3)]
        counters = [Teller(nodes.dsn(i), self.count) for i in range(3)]
        self.tellers = [*transfers, *counters, Teller(nodes.dsn(0), self.maintain)]
        self.addCleanup(lambda: [teller.ending.set() for teller in self.tellers])
        for kills in itertools.islice(itertools.cycle((True, False)), FAULTS):
            self.wait_for_progress(transfers)
            others = nodes.followers()
            leader = 3 - sum(others)
            if kills:
                nodes.stop(leader, signal.SIGKILL)
            else:
                nodes.cut_off = leader
            self.wait_for_progress([transfers[i] for i in others])
            nodes.cut_off = -1
            if kills:
                nodes.start(leader)
            nodes.wait("a healthy cluster", nodes.healthy)
        nodes.wait("a conflict", lambda: any(t.conflicts or t.error for t in transfers))
        for teller in self.tellers:
            teller.ending.set()
        for teller in self.tellers:
            teller.join(WAIT_SECONDS)
            self.assertEqual((teller.is_alive(), teller.error), (False, None))
        self.assertGreater(sum(t.conflicts for t in transfers), 0)
        self.assertEqual(sum(t.conflicts for t in counters), 0)
        counted = sum(t.done for t in counters)
        for node in range(3):
            total, n = self.connect(node).execute(
                "SELECT sum(balance), (SELECT n FROM counter) FROM bank").fetchone()
            self.assertEqual(total, ACCOUNTS * BALANCE)
            self.assertIn(n - counted, range(sum(t.unknown for t in counters) + 1))
        print(f"{sum(t.done for t in transfers)} transfers, "
              f"{sum(t.conflicts for t in transfers)} conflicts, {counted} increments")


class Space(Base):
    def size(self, node):
        files = pathlib.Path(self.nodes.data(node), "tsdb").glob("*")
        try:
            return sum(file.stat().st_size for file in files)
        except FileNotFoundError:
            return self.size(node)

    def test_vacuum_returns_half_of_the_space_of_every_node_once_no_snapshot_needs_it(self):
        self.nodes = self.enterContext(SqlCluster(PROGRAMS, 3))
        follower, reading = self.nodes.followers()
        connection, reader = self.connect(follower), self.connect(reading)
        notices = []
        connection.add_notice_handler(lambda notice: notices.append(notice.message_primary))
        connection.execute("ALTER SYSTEM SET autovacuum = off")
        connection.execute("SET CLUSTER SETTING ts.checkpoint.keep = 0")
        connection.execute("CREATE TABLE t (ts TIMESTAMPTZ NOT NULL, a FLOAT8, b FLOAT8, c FLOAT8) "
                           "TAGS (host INT NOT NULL) PRIMARY TAGS (host)")
        for first in range(0, ROWS, ROWS // 4):
            connection.execute(
                "INSERT INTO t SELECT i * 1000::bigint, random(), random(), random(), i % 16 "
                f"FROM generate_series({first}, {first + ROWS // 4 - 1}) i")
            connection.execute("CHECKPOINT")
        before = self.size(follower)
        reader.execute("BEGIN")
        rows = reader.execute("SELECT count(*), max(a) FROM t").fetchone()

        deleted = connection.execute("DELETE FROM t WHERE a < 0.5").rowcount
        connection.execute("VACUUM VERBOSE t")
        # The remaining times are irregular, and take more space each.
        self.assertAlmostEqual(self.size(follower) / before, 0.53, delta=0.05)
        self.assertIn(f"removed {deleted} rows", " ".join(notices))
        self.nodes.wait("the new part beside the old ones", lambda: self.size(reading) > before)
        self.assertEqual(reader.execute("SELECT count(*), max(a) FROM t").fetchone(), rows)
        reader.execute("COMMIT")
        connection.execute("CHECKPOINT")
        self.nodes.wait("the space on all nodes",
                        lambda: all(self.size(i) < 0.58 * before for i in range(3)))
        self.assertEqual(reader.execute("SELECT count(*), min(a) >= 0.5 FROM t").fetchone(),
                         (ROWS - deleted, True))
        print(f"{before} bytes before, {self.size(follower)} after")

    def test_all_nodes_merge_the_parts_of_a_large_load_once_it_has_ended(self):
        self.nodes = self.enterContext(SqlCluster(PROGRAMS, 3))
        connection = self.connect(self.nodes.followers()[0])
        connection.execute("SET CLUSTER SETTING ts.wal.checkpoint_interval = '1h'")
        connection.execute("CREATE TABLE t (ts TIMESTAMPTZ NOT NULL, a INT) "
                           "TAGS (host INT NOT NULL) PRIMARY TAGS (host)")
        for first in range(0, 2_000_000, 500_000):
            connection.execute("INSERT INTO t SELECT i::bigint, 1, 1 "
                               f"FROM generate_series({first}, {first + 499_999}) i")
            connection.execute("CHECKPOINT")

        def parts():
            return [node["storage"]["parts"] for node in self.nodes.nodes().values()]

        self.nodes.wait("four parts", lambda: parts() == [4] * 3)
        connection.execute("SET CLUSTER SETTING ts.wal.checkpoint_interval = '1s'")
        self.nodes.wait("one part", lambda: parts() == [1] * 3)
        self.assertEqual(connection.execute("SELECT sum(a) FROM t").fetchone(), (2_000_000,))
        self.nodes.run("--timeout=60s", "hash")

    def test_single_deletes_line_writes_the_log_and_autovacuum_on_a_standalone_node(self):
        self.nodes = self.enterContext(SqlCluster(PROGRAMS, 1))

        def write(lines):
            web.post(self.nodes.https[0], "/write?db=defaultdb&precision=s", lines).check()

        write("\n".join(f"m,host=a v={i}i {i}" for i in range(DELETES + 1)))
        connection = self.connect(0)
        connection.execute("CHECKPOINT")
        for i in range(1, DELETES + 1):
            self.assertEqual(connection.execute(
                "DELETE FROM m WHERE time = to_timestamp(%s)", [i]).rowcount, 1)
        with self.assertRaises(psycopg.errors.SerializationFailure), connection.transaction():
            connection.execute("UPDATE m SET v = -1")
            write("m,host=a v=7i 0")
        with connection.transaction():
            xid = connection.execute("SELECT txid_current()").fetchone()[0]
            connection.execute("UPDATE m SET v = NULL")
        self.nodes.stop(0, signal.SIGKILL)

        dump = ["wal", "dump", self.nodes.data(0), "--format", "json"]
        last = json.loads(self.nodes.run(*dump, "--rows").stdout)["changes"][-1]
        self.assertRegex(last.pop("commit_time"), r"^20\d\d-")
        self.assertEqual(last, {
            "log": "local", "index": xid + 1, "xid": xid, "kind": "update", "table": "defaultdb.m",
            "series": "host='a'", "time": "1970-01-01T00:00:00.000000000Z", "old": "v=7",
            "new": "v=null"})
        records = json.loads(self.nodes.run(*dump).stdout)["records"]
        self.assertIn("old (v=7) new (v=null)", [r for r in records if r["xid"]][-1]["changes"])
        times = [r["commit_time"] for r in records if r["commit_time"]]
        self.assertEqual(times, sorted(times))

        self.nodes.start(0)
        self.nodes.wait("a healthy node", self.nodes.healthy)
        connection = self.connect(0)
        self.assertEqual(connection.execute("SELECT v FROM m").fetchall(), [(None,)])
        connection.execute("ALTER SYSTEM SET autovacuum_naptime = '1s'")
        self.nodes.wait("autovacuum", lambda: connection.execute(
            "SELECT n_live_tup, n_dead_tup, autovacuum_count FROM pg_stat_user_tables"
        ).fetchall() == [(1, 0, 1)])


if __name__ == "__main__":
    if psycopg is None:
        print("skipped: python3-psycopg is missing; scripts/setup installs it")
        sys.exit(SKIPPED)
    unittest.main()
