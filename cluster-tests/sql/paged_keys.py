# SPDX-License-Identifier: Apache-2.0
"""The paged indexes of a real node: corruption, erasure, a full disk and a restart.

paged_keys.py PROGRAMS
"""

import contextlib
import os
import pathlib
import signal
import struct
import tempfile
import unittest

from harness import Failure, SqlCluster, take_programs, web

PROGRAMS = take_programs()
MIB = 1024 * 1024
ENTRY_SIZE = 16
SECRET = 0x1122334455667788


class PagedKeys(unittest.TestCase):
    def start(self, programs=PROGRAMS):
        flags = ["--wal-segment-size=4MiB", "--test-paged-keys"]
        self.node = self.enterContext(SqlCluster(programs, 1, flags))
        self.node.psql("CREATE TABLE t (k bigint PRIMARY KEY);"
                       "INSERT INTO t SELECT generate_series(1, 1000); CHECKPOINT")
        self.expect_key(500)

    def files(self):
        for link in pathlib.Path(f"/proc/{self.node.processes[0].pid}/fd").iterdir():
            with contextlib.suppress(FileNotFoundError):
                if os.readlink(link).startswith(f"{self.node.data(0)}/spill/"):
                    yield link

    def disk_size(self):
        return web.metrics(self.node.https[0])["tidemark_index_disk_bytes"]

    def expect_key(self, key):
        self.assertRaisesRegex(Failure, "23505", self.node.psql, f"INSERT INTO t VALUES ({key})")

    def test_a_corrupt_file_is_rebuilt_and_hides_no_key(self):
        self.start()
        damages = (lambda old: bytes(len(old)), lambda old: old[64:] + old[:64], lambda old: b"")
        queries = {"INSERT INTO t VALUES (500) ON CONFLICT DO NOTHING RETURNING k": "",
                   "SELECT k FROM t WHERE k = 500": "500",
                   "SELECT k FROM t ORDER BY k DESC LIMIT 1": "1000"}
        for damage in damages:
            for query, answer in queries.items():
                file, = self.files()
                file.write_bytes(damage(file.read_bytes()))
                self.assertEqual(self.node.psql(query), answer)
            file, = self.files()
            file.write_bytes(damage(file.read_bytes()))
            self.expect_key(500)
        self.node.wait("a warning for each file", lambda: len(self.node.log_lines(
            0, 0, "index-file-damaged")) == len(damages) * (len(queries) + 1))

    def test_an_erasure_leaves_no_key_in_a_file(self):
        def copies():
            return sum(struct.pack("<q", SECRET) in file.read_bytes() for file in self.files())

        self.start()
        insert = f"INSERT INTO t SELECT {SECRET} + generate_series(0, 9);"
        delete = f"DELETE FROM t WHERE k >= {SECRET};"
        self.node.psql(f"{insert} CHECKPOINT; {delete} {insert}")
        self.expect_key(SECRET)
        self.assertEqual(copies(), 2)  # of a part and of the memtable
        self.node.psql(f"{delete} VACUUM (ERASE) t")
        self.assertEqual(copies(), 0)
        self.expect_key(500)
        self.assertEqual((copies(), self.disk_size()), (0, 1000 * ENTRY_SIZE))

    def test_the_files_give_way_when_the_disk_fills(self):
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-keys-"))
        for name, target in ("tidemarkd", "tidemarkd-faulty"), ("tidemark", "tidemark"):
            os.symlink(os.path.abspath(os.path.join(PROGRAMS, target)), os.path.join(folder, name))
        self.start(folder)
        self.assertGreater(self.disk_size(), 0)
        draft = pathlib.Path(self.node.folder, "fault")  # see testkit/lossy_io.h
        draft.write_text(f"room {4 * MIB}\n")
        draft.rename(self.node.data(0) + ".fault")
        with contextlib.suppress(Failure):  # a write makes the node notice the fault
            self.node.psql("INSERT INTO t VALUES (0)")
        self.node.wait("the end of the files", lambda: self.disk_size() == 0)
        self.assertEqual(self.node.psql("SELECT k FROM t WHERE k = 500"), "500")
        self.assertEqual(self.disk_size(), 0)
        self.node.wait("a warning", lambda: bool(self.node.log_lines(0, 0, "index-not-paged")))

    def test_an_index_is_built_after_a_start_and_a_checkpoint_without_a_statement(self):
        self.start()
        self.node.stop(0, signal.SIGKILL)
        self.node.start_all()
        self.node.wait("the index", lambda: self.disk_size() == 1000 * ENTRY_SIZE)
        self.node.psql("DELETE FROM t WHERE k > 600; VACUUM t")
        self.node.wait("the new index", lambda: self.disk_size() == 600 * ENTRY_SIZE)

    def test_after_a_start_every_node_builds_the_unique_indexes_that_fit_its_memory(self):
        nodes = self.enterContext(SqlCluster(PROGRAMS, 3))
        nodes.psql("CREATE TABLE t (k bigint PRIMARY KEY, u bigint UNIQUE);"
                   "INSERT INTO t SELECT n, n FROM generate_series(1, 1000) n; CHECKPOINT")
        node = nodes.followers()[0]
        nodes.wait("the checkpoint", lambda: nodes.log_lines(node, 0, " node checkpoint "))
        nodes.stop(node, signal.SIGTERM)
        nodes.start(node)
        nodes.wait("a healthy cluster", nodes.healthy)
        nodes.wait("both indexes", lambda: web.metrics(nodes.https[node])[
            "tidemark_index_memory_bytes"] >= 2 * 1000 * ENTRY_SIZE)

    def test_a_first_lookup_scans_and_has_its_index_built_in_the_background(self):
        node = self.enterContext(SqlCluster(PROGRAMS))
        node.psql("CREATE TABLE t AS SELECT generate_series(1, 110000) k; CREATE INDEX ON t (k);"
                  "CHECKPOINT")
        self.assertEqual(node.psql("SELECT k FROM t WHERE k = 7"), "7")
        node.wait("the index", lambda: web.metrics(node.https[0])[
            "tidemark_index_memory_bytes"] >= 110000 * ENTRY_SIZE)

    def test_a_scan_for_a_key_finds_duplicates_and_parents(self):
        node = self.enterContext(SqlCluster(PROGRAMS))
        node.psql("CREATE TABLE t (a int UNIQUE, b text UNIQUE, c numeric(9, 2) UNIQUE);"
                  "INSERT INTO t SELECT n, n, n FROM generate_series(1, 101000) n;"
                  "CREATE TABLE child (c numeric(9, 2) REFERENCES t (c)); CHECKPOINT")
        self.assertRaisesRegex(Failure, "23505", node.psql, "INSERT INTO t (a) VALUES (7)")
        node.psql("INSERT INTO child VALUES (9)")
        self.assertEqual(node.psql("INSERT INTO t (b) VALUES ('8') ON CONFLICT (b) "
                                   "DO UPDATE SET b = 'x' RETURNING a"), "8")


if __name__ == "__main__":
    unittest.main()
