# SPDX-License-Identifier: Apache-2.0
"""Runs every SQL block of the seeds through psql, and checks what each statement does.

seeds.py PROGRAMS [Standalone | Follower]

The seed is seeds.txt. The manuals that the design began with are further seeds, which are not part
of the repository. If $SEEDS or else ../shared/seeds has them, they run too, on a new cluster. Only
the path of the archive is replaced. A statement without a check fails the test.
"""

import csv
import datetime
import io
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

from harness import ROOT, SKIPPED, WAIT_SECONDS, SqlCluster, take_programs

try:
    import psycopg
except ImportError:
    psycopg = None

PROGRAMS = take_programs()
SEEDS = pathlib.Path(os.environ.get("SEEDS", ROOT.parent / "shared" / "seeds"))
ENVIRONMENT = {k: v for k, v in os.environ.items() if not k.startswith("PG")}
MARK = "== next statement =="
SEGMENT_SIZE = 16 << 20


def read_blocks(text):
    """The blocks, each a list of statements with their comments. Nothing marks a block's end."""
    blocks, block, lines = [], None, []
    for line in text.splitlines():
        is_open = any(not earlier.startswith("--") for earlier in lines)
        if line == "sql" or (block is None and line.startswith("--")):
            block = []
            blocks.append(block)
        if block is None or line in ("sql", ""):
            continue
        if is_open or re.match(r"--|(SELECT|SET|ALTER|VACUUM)\b[ -~]*$|sys_ctl ", line):
            lines.append(line)
        else:
            block = None
        if lines and (line.endswith(";") or line.startswith("sys_ctl ")):
            block.append("\n".join(lines))
            lines = []
    found = sum(statement.endswith(";") for block in blocks for statement in block)
    printed = len(re.findall(r";\s*$", text, re.MULTILINE))
    assert found == printed and all(blocks), f"found {found} of {printed} statements"
    return blocks


def lsn(text):
    high, low = text.split("/")
    return int(high, 16) << 32 | int(low, 16)


def moment(text):
    return datetime.datetime.fromisoformat(text)


def now():
    return datetime.datetime.now(datetime.timezone.utc)


CHECKS = {}


def check(pattern):
    """Registers the check of the statements that match. It is a generator: what precedes its yield
    runs before the block, and the yield gives the statement's rows after the block."""
    def register(method):
        CHECKS[pattern] = method
        return method
    return register


class Seeds:
    count = None

    def setUp(self):
        self.archive = tempfile.mkdtemp(prefix="tidemark-seeds-")
        self.addCleanup(shutil.rmtree, self.archive)
        self.started = now()
        self.nodes = self.enterContext(
            SqlCluster(PROGRAMS, self.count, ["--allow-archive-command"]))
        self.rows = 0
        self.choose_node()
        self.sql("CREATE TABLE t (ts TIMESTAMPTZ NOT NULL, v BIGINT) "
                 "TAGS (k INT NOT NULL) PRIMARY TAGS (k)")

    def choose_node(self):
        self.node = self.nodes.followers()[0] if self.count > 1 else 0

    def sql(self, text, node=None):
        """For the checks, and much quicker than psql. Returns the last result as 'a|b' lines."""
        dsn = self.nodes.dsn(self.node if node is None else node)
        with psycopg.connect(dsn, autocommit=True) as connection:
            for statement in text.rstrip(";").split(";"):
                result = connection.execute(statement).pgresult
            return "\n".join("|".join((result.get_value(i, k) or b"").decode()
                                      for k in range(result.nfields))
                             for i in range(result.ntuples))

    def insertion(self, count=1):
        self.rows += count
        return (f"INSERT INTO t SELECT to_timestamp(i), hashed, 1 FROM generate_series("
                f"{self.rows - count + 1}, {self.rows}) i, LATERAL (SELECT i::int8 * i * 7919 % "
                f"1000003) h(hashed);")

    def status(self):
        return self.nodes.nodes()[f"n{self.node + 1}"]

    def log_status(self, name=None):
        name = name or ("raft" if self.count > 1 else "local")
        return next(log for log in self.status()["logs"] if log["name"] == name)

    def open_connection(self, text):
        connection = psycopg.connect(self.nodes.dsn(self.node), autocommit=True)
        self.addCleanup(connection.close)
        connection.execute(text)
        return connection

    def run_block(self, statements):
        """The rows of each statement. self.messages gets the notices."""
        script = "".join(f"\\echo {MARK}\n{statement}\n" for statement in statements)
        done = subprocess.run(
            ["psql", "-Xq", "--csv", "-v", "ON_ERROR_STOP=1", self.nodes.dsn(self.node)],
            input=script.replace("/archive/path", self.archive), capture_output=True,
            encoding="utf-8", timeout=WAIT_SECONDS, env=ENVIRONMENT)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.messages = done.stderr
        return [list(csv.DictReader(io.StringIO(part)))
                for part in done.stdout.split(MARK + "\n")[1:]]

    def start_check(self, statement):
        code = " ".join(re.sub(r"(?m)^--.*", "", statement).split())
        matches = [(method, match) for pattern, method in CHECKS.items()
                   if (match := re.search(pattern, code))]
        self.assertEqual(len(matches), 1, f"this statement needs exactly one check: {code}")
        method, match = matches[0]
        self.used.add(method)
        running = method(self, *match.groups())
        next(running)
        return running

    def test_every_block(self):
        self.check_blocks([ROOT / "cluster-tests/sql/seeds.txt"])

    if any(SEEDS.glob("*.txt")):
        def test_every_block_of_the_further_seeds(self):
            self.check_blocks(sorted(SEEDS.glob("*.txt")))

    def check_blocks(self, paths):
        self.used = set()
        for path in paths:
            for number, block in enumerate(read_blocks(path.read_text(encoding="utf-8")), 1):
                with self.subTest(seed=path.name, block=number):
                    self.choose_node()
                    self.sql(self.insertion())
                    checks = [self.start_check(statement) for statement in block]
                    results = self.run_block([s for s in block if s.endswith(";")])
                    for statement, running in zip(block, checks):
                        with self.assertRaises(StopIteration):
                            running.send(results.pop(0) if statement.endswith(";") else None)
        self.assertEqual(self.used, set(CHECKS.values()), "a check has found no statement")

    # Parameters

    def expect_everywhere(self, name, shown):
        for node in range(self.count):
            self.assertEqual(self.sql(f"SHOW {name}", node), shown)

    def expect_setting(self, name, value):
        listed = self.nodes.run("settings", "get", name, "--format", "json").stdout
        self.assertIn(f'"value":{json.dumps(value)}', re.sub(r'":\s+', '":', listed))

    @check(r"ts\.wal\.wal_level = 1")
    def wal_level_sync(self):
        if self.count == 1:
            self.sql("SET CLUSTER SETTING ts.wal.wal_level = flush")
        self.assertNotEqual(self.status()["wal_level"], 1)
        yield
        self.expect_everywhere('"ts.wal.wal_level"', "1")
        written = lsn(self.sql(self.insertion() + "SELECT pg_current_wal_lsn()"))
        if self.count == 1:
            self.assertGreaterEqual(lsn(self.sql("SELECT pg_current_wal_flush_lsn()")), written)
            self.assertEqual(self.sql("SHOW synchronous_commit"), "on")
        self.nodes.wait("a synced copy in the local WAL",
                        lambda: int(self.log_status("local")["index_durable"]) >= written)

    @check(r"checkpoint_interval = '5m'")
    def checkpoint_interval(self):
        yield
        self.expect_setting("ts.wal.checkpoint_interval", "5m")
        self.expect_everywhere("checkpoint_timeout", "5min")

    @check(r"SYSTEM SET wal_level = 'logical'")
    def wal_level_logical(self):
        create = "SELECT slot_name FROM pg_create_logical_replication_slot('s', 'test_decoding')"
        self.assertRaisesRegex(psycopg.Error, "wal_level", self.sql, create)
        yield
        self.expect_everywhere("wal_level", "logical")
        self.assertEqual(self.sql(create), "s")
        self.sql(self.insertion())
        self.assertIn("insert", self.sql(
            "SELECT data FROM pg_logical_slot_get_changes('s', NULL, NULL)").lower())
        self.sql("SELECT pg_drop_replication_slot('s')")

    @check(r"checkpoint_timeout = '10min'")
    def checkpoint_timeout(self):
        yield
        self.expect_setting("ts.wal.checkpoint_interval", "10m")
        self.expect_everywhere("checkpoint_timeout", "10min")

    @check(r"max_wal_size = '4GB'")
    def max_wal_size(self):
        yield
        self.expect_setting("max_wal_size", "4GiB")
        self.expect_everywhere("max_wal_size", "4GB")

    @check(r"sys_reload_conf")
    def reload(self):
        self.assertEqual((yield), [{"sys_reload_conf": "t"}])

    @check(r"FROM sys_settings")
    def transaction_settings(self):
        rows = yield
        self.assertTrue(rows)
        for row in rows:
            self.assertRegex(row["name"], "clog|xact")
            self.assertTrue(row["short_desc"])
            before = self.sql(f"SHOW {row['name']}")
            self.sql(f"ALTER SYSTEM SET {row['name']} = '{row['setting']}'")
            self.expect_everywhere(row["name"], before)

    # Positions in the log

    def expect_end_of_log(self, before, name, offset=None):
        """The position lies between the end of the log before the block and its end now."""
        folder = "raft" if self.count > 1 else "wal"
        self.assertTrue(pathlib.Path(self.nodes.data(self.node), folder, name).is_file(), name)
        segment = int(name[8:16], 16) * ((1 << 32) // SEGMENT_SIZE) + int(name[16:], 16)
        after = lsn(self.log_status()["lsn_end"])
        self.assertTrue(before // SEGMENT_SIZE <= segment <= after // SEGMENT_SIZE)
        if offset is not None:
            self.assertTrue(before <= segment * SEGMENT_SIZE + int(offset) <= after)

    def end_of_log(self):
        """A byte position that is not behind that of the next LSN."""
        position = lsn(self.log_status()["lsn_end"])
        self.sql(self.insertion())
        return position

    def applied(self):
        self.sql("SELECT count(*) FROM t")
        return int(self.status()["applied_index"])

    @check(r"AS total_wal_size")
    def wal_usage(self):
        before, first = self.end_of_log(), self.applied()
        [row] = yield
        self.expect_end_of_log(before, row["current_wal_file"])
        self.expect_end_of_log(before, *row["current_wal_position"].strip("()").split(","))
        self.assertIn(int(row["total_wal_size"].removesuffix(" bytes")),
                      range(first, self.applied() + 1))

    @check(r"^SELECT pg_current_wal_lsn\(\);")
    def current_lsn(self):
        first = self.applied()
        [row] = yield
        self.assertIn(lsn(row["pg_current_wal_lsn"]), range(first, self.applied() + 1))

    @check(r"^SELECT pg_walfile_name\(pg_current_wal_lsn\(\)\);")
    def current_file(self):
        before = self.end_of_log()
        [row] = yield
        self.expect_end_of_log(before, row["pg_walfile_name"])

    @check(r"^SELECT pg_walfile_name_offset")
    def current_offset(self):
        before = self.end_of_log()
        [row] = yield
        self.expect_end_of_log(before, *row["pg_walfile_name_offset"].strip("()").split(","))

    @check(r"FROM pg_control_checkpoint")
    def checkpoint(self):
        before = now()
        before -= datetime.timedelta(microseconds=before.microsecond % 1000)  # as checkpoint_time
        self.sql("CHECKPOINT")
        reader = self.open_connection("BEGIN; SELECT txid_current(), count(*) FROM t;")
        xid, xmin = self.sql("SELECT backend_xid, backend_xmin FROM pg_stat_activity "
                             f"WHERE pid = {reader.info.backend_pid}").split("|")
        self.sql(self.insertion())
        [row] = yield
        reader.close()
        self.assertEqual(lsn(row["checkpoint_lsn"]), int(self.status()["checkpoint_index"]))
        self.assertTrue(before <= moment(row["checkpoint_time"]) <= now())
        self.assertEqual((row["oldest_active_xid"], row["oldest_xmin"]), (xid, xmin))
        self.assertEqual(row["oldest_prepared_xid"], "")
        self.assertEqual(int(row["wal_segment_size"]), int(self.log_status()["segment_size"]))

    @check(r"'walwriter'")
    def wal_writer(self):
        [row] = yield
        self.assertIn((row["wait_event_type"], row["wait_event"]),
                      [("Activity", "WalWriterMain"), ("IO", "WALWrite")])
        self.assertEqual((row["usename"], row["client_addr"], row["state"]), ("", "", ""))
        self.assertEqual(self.sql(f"SELECT sys_terminate_backend({row['pid']})"), "f")

    @check(r"FROM pg_stat_wal_receiver")
    def recovery(self):
        written = now()
        self.sql(self.insertion())
        killed = now()
        self.restart(signal.SIGKILL)
        first = self.applied()
        [row] = yield
        start, end = moment(row["recovery_start_time"]), moment(row["recovery_end_time"])
        self.assertTrue(killed <= start <= end <= now(), (killed, row))
        self.assertTrue(written <= moment(row["last_replay_time"]) <= now())
        positions = [lsn(row[name]) for name in
                     ("replayed_lsn", "current_lsn", "received_lsn", "last_lsn")]
        self.assertTrue(first <= min(positions) <= max(positions) <= self.applied() + 1, row)
        self.assertEqual(row["replay_lag"] == "00:00:00", positions[0] >= positions[1], row)

    @check(r"FROM sys_stat_statements")
    def statement_statistics(self):
        self.sql('SELECT 1 AS "WAL"; SELECT 2 AS "WAL"; SELECT 3 AS "WAL";')
        before = sum(int(log["syncs"]) for log in self.status()["logs"])
        rows = yield
        after = sum(int(log["syncs"]) for log in self.status()["logs"])
        calls = {re.sub("_[0-9a-f]{16}", "", r["name"]): int(r["total_calls"]) for r in rows}
        self.assertEqual(sorted(calls), ["select", "wal_sync", "wal_write"])
        self.assertEqual(calls["select"], 3)
        self.assertIn(calls["wal_sync"], range(before, after + 1))
        times = [float(row["total_time_ms"]) for row in rows]
        self.assertEqual(times, sorted(times, reverse=True))
        self.assertGreater(times[-1], 0)

    @check(r"AS commit_delay_seconds")
    def commit_delay(self):
        before = now()
        writer = self.open_connection(self.insertion())
        limit = (now() - before).total_seconds()
        self.nodes.wait("the other connections to end", lambda: self.sql(
            "SELECT count(*) FROM sys_stat_activity WHERE commit_timestamp IS NOT NULL") == "1")
        [row] = yield
        writer.close()
        self.assertTrue(0 < float(row["commit_delay_seconds"]) < limit, row)

    # The archive

    def restart(self, number):
        self.nodes.stop(self.node, number)
        self.nodes.start(self.node)
        self.nodes.wait("a healthy cluster", self.nodes.healthy)

    def archived_files(self):
        return sorted(name for name in os.listdir(self.archive)
                      if re.fullmatch("[0-9A-F]{24}-[0-9a-f]{16}", name))

    def archive_a_file(self):
        count = len(self.archived_files())
        self.sql(self.insertion() + "SELECT pg_switch_wal()")
        self.nodes.wait("a file in the archive", lambda: len(self.archived_files()) > count)

    @check(r"archive_mode = on")
    def archive_mode(self):
        self.expect_everywhere("archive_mode", "off")
        yield
        self.expect_everywhere("archive_mode", "on")

    @check(r"archive_command = '(.*)'")
    def archive_command(self, command):
        self.assertEqual(self.archived_files(), [])
        yield
        self.expect_everywhere("archive_command", command.replace("/archive/path", self.archive))
        self.archive_a_file()

    @check(r"^sys_ctl .* restart$")
    def restart_keeps_the_archive(self):
        yield
        self.restart(signal.SIGTERM)
        self.archive_a_file()

    @check(r"FROM pg_stat_archiver")
    def archiver(self):
        self.archive_a_file()
        self.nodes.wait("the archived position", lambda: self.sql(
            "SELECT last_archived_wal FROM pg_stat_archiver") == self.archived_files()[-1])
        [row] = yield
        self.assertEqual(int(row["archived_count"]), len(self.archived_files()))
        self.assertEqual(row["last_archived_wal"], self.archived_files()[-1])
        self.assertTrue(self.started < moment(row["last_archived_time"]) <= now())
        self.assertEqual([row[name] for name in
                          ("failed_count", "last_failed_wal", "last_failed_time")], ["0", "", ""])

    # Transactions and VACUUM

    @check(r"txid_current_snapshot")
    def transaction_id(self):
        before = int(self.sql("SELECT txid_current()"))
        [row] = yield
        after = int(self.sql("SELECT txid_current()"))
        self.assertTrue(before < int(row["current_transaction_id"]) < after)
        xmin, xmax, _ = row["current_snapshot"].split(":")
        self.assertTrue(before < int(xmax) <= after and int(xmin) <= int(xmax), row)

    def stored_rows(self):
        return int(self.status()["storage"]["rows"])

    @check(r"^VACUUM VERBOSE;")
    def vacuum(self):
        self.sql(self.insertion(1000) + "CHECKPOINT; DELETE FROM t WHERE v % 2 = 0; ANALYZE t")
        kept = int(self.sql("SELECT count(*) FROM t"))
        self.assertGreater(self.stored_rows(), kept)
        yield
        self.assertRegex(self.messages, r"vacuuming .*\bt\b")
        self.assertEqual(int(self.sql("SELECT count(*) FROM t")), kept)
        self.nodes.wait("the removal of the rows", lambda: self.stored_rows() == kept)

    @check(r"FROM sys_database")
    def database_ages(self):
        rows = yield
        [row] = [row for row in rows if row["datname"] == "defaultdb"]
        ages = ("SELECT age(datfrozenxid), age(datalastvacuum), age(datalastanalyze) "
                "FROM sys_database WHERE datname = 'defaultdb'")
        self.assertTrue(all(row.values()), row)
        self.assertEqual(self.sql(
            f"SELECT '{row['last_vacuum_age']}'::interval < '{row['last_analyze_age']}'"), "t")
        self.sql(self.insertion() + self.insertion())
        self.assertGreater(int(self.sql(ages).split("|")[0]), int(row["frozen_age"]))


class Standalone(Seeds, unittest.TestCase):
    count = 1


class Follower(Seeds, unittest.TestCase):
    count = 3


if __name__ == "__main__":
    if shutil.which("psql") is None or psycopg is None:
        print("skipped: psql or python3-psycopg is missing; scripts/setup installs them")
        sys.exit(SKIPPED)
    unittest.main()
