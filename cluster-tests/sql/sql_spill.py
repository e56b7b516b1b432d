# SPDX-License-Identifier: Apache-2.0
"""The spill files of a real node: their limit, a full disk, cancellation, backups and crashes.

sql_spill.py PROGRAMS

TIDEMARK_ROUNDS=full adds a sort of 50 million rows.
"""

import contextlib
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import threading
import unittest

from harness import FULL, SKIPPED, WAIT_SECONDS, SqlCluster, take_programs, web

try:
    import psycopg
except ImportError:
    psycopg = None

PROGRAMS = take_programs()
MIB = 1024 * 1024


def sort_of(mib):
    return f"SELECT n, repeat('x', 10000) || n FROM generate_series(1, {mib * 100}) n ORDER BY -n"


class Spill(unittest.TestCase):
    def start(self, *flags, programs=PROGRAMS):
        self.node = self.enterContext(SqlCluster(programs, 1, ["--wal-segment-size=4MiB", *flags]))
        self.connect().execute("CREATE TABLE t (ts timestamptz PRIMARY KEY, n int)")

    def start_on_faulty_disk(self):
        if not os.path.exists(os.path.join(PROGRAMS, "tidemarkd-faulty")):
            self.skipTest("tidemarkd-faulty is not built")
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-spill-"))
        for name, target in ("tidemarkd", "tidemarkd-faulty"), ("tidemark", "tidemark"):
            os.symlink(os.path.abspath(os.path.join(PROGRAMS, target)), os.path.join(folder, name))
        self.start(programs=folder)

    def leave_free(self, mib):
        """See testkit/lossy_io.h."""
        draft = pathlib.Path(self.node.folder, "fault")
        draft.write_text(f"room {mib * MIB}\n")
        draft.rename(self.node.data(0) + ".fault")
        self.check_writes()

    def connect(self, work_mem="1MB"):
        connection = psycopg.connect(self.node.dsn(), autocommit=True)
        self.addCleanup(connection.close)
        connection.execute(f"SET work_mem = '{work_mem}'")
        return connection

    def open_cursor(self, mib):
        connection = self.connect()
        connection.execute(f"BEGIN; DECLARE c CURSOR FOR {sort_of(mib)}")
        self.assertEqual(connection.execute("FETCH 1 FROM c").fetchone()[0], mib * 100)
        return connection

    def metric(self, name):
        return web.metrics(self.node.https[0])[f"tidemark_sql_{name}"]

    def open_files(self):
        found = []
        for link in pathlib.Path(f"/proc/{self.node.processes[0].pid}/fd").iterdir():
            with contextlib.suppress(FileNotFoundError):
                found += re.findall(r"/spill/.*", os.readlink(link))
        return found

    def names(self):
        return os.listdir(os.path.join(self.node.data(0), "spill"))

    def expect_nothing_left(self):
        self.node.wait("the end of the spill files", lambda: self.metric("spill_bytes") == 0)
        self.assertEqual(self.open_files(), [])

    def check_writes(self):
        inserted = self.connect().execute("INSERT INTO t VALUES (clock_timestamp(), 1)")
        self.assertEqual(inserted.rowcount, 1)

    @contextlib.contextmanager
    def fails_with(self, state, text):
        with self.assertRaisesRegex(psycopg.Error, text) as caught:
            yield
        self.assertEqual(caught.exception.sqlstate, state)

    def test_a_sort_fails_at_the_limit_and_a_smaller_one_succeeds(self):
        self.start("--spill-size-max=16MiB")
        c = self.connect()
        with self.fails_with("53400", "(?s)16 MiB.*--spill-size-max"):
            c.execute(sort_of(20))
        self.assertEqual(self.metric("spill_refused_total"), 1)
        self.assertEqual([n for n, _ in c.execute(sort_of(4))], list(range(400, 0, -1)))
        plan = c.execute(f"EXPLAIN ANALYZE {sort_of(4)}").fetchall()
        self.assertRegex(str(plan), r"Sort.* spilled=\d{4}kB")
        self.assertGreater(self.metric("spill_written_bytes_total"), 16 * MIB)
        self.expect_nothing_left()
        self.check_writes()

    def test_without_spill_files_a_sort_stays_in_memory(self):
        self.start("--spill-size-max=0")
        self.assertEqual(self.connect().execute(sort_of(4)).rowcount, 400)
        self.assertEqual(self.metric("spill_files_total"), 0)

    def test_with_a_full_disk_a_sort_fails_and_writes_go_on(self):
        self.start_on_faulty_disk()
        self.leave_free(40)
        with self.fails_with("53100", "disk full: .* reserved for the log"):
            self.connect().execute(sort_of(50))
        self.expect_nothing_left()
        self.check_writes()
        self.assertEqual(self.node.log_lines(0, 0, "disk-full"), [])
        self.assertEqual(self.connect().execute(sort_of(4)).rowcount, 400)

    def test_a_cursor_loses_its_files_when_the_log_needs_their_space(self):
        self.start_on_faulty_disk()
        idle, holder = self.connect(), self.open_cursor(8)
        pathlib.Path(self.node.data(0) + ".fault").write_text(f"room {MIB}\n")
        with contextlib.suppress(psycopg.errors.DiskFull):
            self.check_writes()  # the disk reads the fault before a write
        self.expect_nothing_left()
        with self.assertRaisesRegex(psycopg.OperationalError, "the log needs the disk space"):
            holder.execute("FETCH 1 FROM c")
        self.node.wait("the end of the refusals", lambda: self.node.healthy())
        self.check_writes()
        self.assertEqual(idle.execute("SELECT 1").fetchone(), (1,))

    def test_a_cancelled_sort_leaves_nothing(self):
        self.start()
        c = self.connect()

        def cancel():
            self.node.wait("a spill file", lambda: self.metric("spill_bytes") > 0)
            c.cancel()
        thread = threading.Thread(target=cancel)
        thread.start()
        with self.fails_with("57014", "user request"):
            c.execute("SELECT n FROM generate_series(1, 500000000) n ORDER BY -n")
        thread.join(WAIT_SECONDS)
        self.expect_nothing_left()

    def test_a_backup_and_a_crash_see_no_file(self):
        self.start()
        self.check_writes()
        self.open_cursor(4)
        self.assertRegex(str(self.open_files()), r"^\['/spill/spill-1 \(deleted\)'\]$")
        self.assertEqual(self.names(), [])
        backup = pathlib.Path(self.node.folder, "backup")
        self.node.run("backup", str(backup))
        self.assertEqual(list(backup.rglob("spill*")), [])
        self.node.stop(0, signal.SIGKILL)
        # As if the node had been killed between the creation of a file and the removal of its name.
        pathlib.Path(self.node.data(0), "spill", "spill-1").touch()
        verify = [os.path.join(PROGRAMS, "tidemark"), "wal", "verify", self.node.data(0)]
        self.assertEqual(subprocess.run(verify, capture_output=True).returncode, 0)
        self.node.start_all()
        self.assertEqual(self.connect().execute(sort_of(4)).rowcount, 400)
        self.assertEqual(self.names(), [])
        self.assertEqual(self.connect().execute("SELECT count(*) FROM t").fetchone(), (1,))

    @unittest.skipUnless(FULL, "needs TIDEMARK_ROUNDS=full")
    def test_50_million_rows_are_sorted_within_512_mib(self):
        """The multiplier has no divisor in common with the count, so each key occurs once."""
        self.start("--test-sql-memory=512MiB")
        count = 50_000_000
        c = self.connect("256MB")
        c.execute("BEGIN")
        c.execute(f"DECLARE c CURSOR FOR SELECT n * 7654321 % {count}, n, n::float8 "
                  f"FROM generate_series(1, {count}::int8) n ORDER BY 1")
        step = count // 500
        for first in range(0, count, step):
            c.execute(f"MOVE {step - 100} IN c")
            rows = c.execute("FETCH 100 FROM c").fetchall()
            self.assertEqual([(k, n * 7654321 % count, x - n) for k, n, x in rows],
                             [(k, k, 0) for k in range(first + step - 100, first + step)])
            if first == 0:
                self.assertGreater(self.metric("spill_bytes"), 0)
                self.assertNotEqual(self.open_files(), [])
        self.assertEqual(c.execute("FETCH 1 FROM c").fetchall(), [])
        c.execute("COMMIT")
        self.expect_nothing_left()
        status = pathlib.Path(f"/proc/{self.node.processes[0].pid}/status").read_text()
        peak_mib = int(re.search(r"VmHWM:\s*(\d+)", status)[1]) // 1024
        print(f"the node held at most {peak_mib} MiB")
        self.assertLess(peak_mib, 512)
        self.assertGreater(self.metric("spill_written_bytes_total"), 256 * MIB)  # work_mem


if __name__ == "__main__":
    if psycopg is None:
        print("skipped: python3-psycopg is missing; scripts/setup installs it")
        sys.exit(SKIPPED)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    unittest.main()
