# SPDX-License-Identifier: Apache-2.0
"""Backup and restore with real processes: backup.py PROGRAMS [unittest options]"""

import contextlib
import json
import pathlib
import random
import signal
import subprocess
import tempfile
import unittest
from base64 import b64encode

from harness import SqlCluster, take_programs

PROGRAMS = take_programs()
MIB = 1024 * 1024


def load(cluster, first, count):
    """Writes rows of about 1 KiB that do not compress."""
    noise = random.Random(first)
    lines = "".join(f'm,host=h{i % 7} text="{b64encode(noise.randbytes(750)).decode()}" {i}\n'
                    for i in range(first, first + count))
    subprocess.run(cluster.command("import", "--lines", "d", "-"), input=lines,
                   text=True, check=True, capture_output=True, timeout=120)


def backup(cluster, folder, *flags):
    done = cluster.run("--format=json", "--timeout=60s", "backup", str(folder), *flags)
    return json.loads(done.stdout)


def rows_of(cluster):
    return sorted(cluster.run("scan", "d.m", "--format=csv").stdout.splitlines())


def restored_rows(folder, command="restore", has_loss=False):
    restored = SqlCluster(PROGRAMS)
    subprocess.run([f"{PROGRAMS}/tidemarkd", command, folder, restored.data(0), "--name=n1"],
                   check=True, capture_output=True, timeout=120)
    with contextlib.ExitStack() as stack:
        stack.push(restored)
        restored.start(0)
        if has_loss:
            restored.wait("the report of the loss", lambda: "acknowledged writes may be missing"
                          in restored.run("status", "--format=json", check=False).stdout)
            restored.run("node", "acknowledge")
        restored.wait("a healthy node", restored.healthy)
        return rows_of(restored)


def refusal_to_restore(folder):
    with tempfile.TemporaryDirectory(prefix="tidemark-restore-") as target:
        done = subprocess.run([f"{PROGRAMS}/tidemarkd", "restore", folder, target],
                              capture_output=True, text=True, timeout=120)
    return done.stderr if done.returncode == 1 else ""


def parts_in(folder):
    return sorted(pathlib.Path(folder, "tsdb").glob("part-*"), key=lambda p: p.stat().st_size)


def flip(path):
    data = bytearray(path.read_bytes())
    data[len(data) // 2] ^= 1
    with open(path, "r+b") as file:
        file.write(data)


def slow_backup(cluster, folder):
    """Returns the process once it has stored something."""
    process = subprocess.Popen(cluster.command("--timeout=60s", "backup", folder, "--rate=2"),
                               stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    files = pathlib.Path(folder, "tsdb")
    cluster.wait("two files", lambda: files.is_dir() and len(list(files.iterdir())) >= 2)
    return process


class Backup(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-backup-"))

    def test_a_backup_resumes_grows_and_verifies(self):
        with SqlCluster(PROGRAMS) as node:
            load(node, 0, 8000)
            with slow_backup(node, self.folder) as process:
                process.kill()
            unfinished = node.run("backup", "verify", self.folder, check=False)
            self.assertEqual(unfinished.returncode, 1)
            self.assertIn("no complete backup", unfinished.stderr)
            first = backup(node, self.folder)
            self.assertLess(first["bytes_copied"], first["bytes"])
            self.assertEqual(restored_rows(self.folder), rows_of(node))

            load(node, 8000, 100)
            second = backup(node, self.folder)
            self.assertLess(second["bytes_copied"], MIB)
            self.assertEqual(restored_rows(self.folder), rows_of(node))
            node.run("backup", "verify", self.folder)

            part = parts_in(self.folder)[-1]
            flip(part)
            corrupt = node.run("backup", "verify", self.folder, check=False)
            self.assertEqual(corrupt.returncode, 1)
            self.assertIn(f"{part.name}: checksum mismatch", corrupt.stderr)
            self.assertIn("corrupt; run 'tidemark backup' again", corrupt.stderr)
            self.assertIn(part.name, refusal_to_restore(self.folder))
            repaired = node.run("--timeout=60s", "backup", self.folder)
            self.assertIn("removed 1 corrupt part", repaired.stderr)
            node.run("backup", "verify", self.folder)
            part.unlink()
            self.assertIn(part.name, refusal_to_restore(self.folder))
            backup(node, self.folder)
            node.run("backup", "verify", self.folder)

            description = pathlib.Path(self.folder, "description")
            flip(description)
            for command in (["backup", "verify"], ["backup"]):
                self.assertIn(f"{description} is corrupt; delete it and run",
                              node.run(*command, self.folder, check=False).stderr)
            description.unlink()
            backup(node, self.folder)
            node.run("backup", "verify", self.folder)

            refused = node.run("backup", node.data(0), check=False)
            self.assertIn("neither empty nor a backup", refused.stderr)

    def test_a_directory_keeps_several_backups_that_share_their_files(self):
        def places():
            done = node.run("backup", "list", self.folder, "--format=json")
            return [each["backup"] for each in json.loads(done.stdout)["backups"]]

        with SqlCluster(PROGRAMS, 1, [f"--backup-dirs={self.folder}"]) as node:
            load(node, 0, 300)
            backup(node, self.folder)
            load(node, 300, 1)
            second = backup(node, self.folder, "--keep=2")
            self.assertLess(second["bytes_copied"], second["bytes"] / 10)
            rows = rows_of(node)
            node.run("table", "drop", "d.m", "--yes")
            load(node, 0, 1)
            backup(node, self.folder, "--keep=2")
            earlier = f"{self.folder}/earlier/backup-{second['index']}"
            self.assertEqual(places(), [earlier, self.folder])
            backup(node, self.folder)
            self.assertEqual(len(places()), 3)
            node.run("backup", "verify", earlier)
            self.assertEqual(restored_rows(earlier), rows)
            self.assertEqual(restored_rows(self.folder), rows_of(node))
            node.psql(f"RESTORE TABLE d.m FROM BACKUP '{earlier}'")
            self.assertEqual(rows_of(node), rows)

            told = node.run("backup", "verify", self.folder).stderr
            for place in places():
                self.assertIn(f"checked {place}: intact", told)
            self.assertEqual(restored_rows(earlier, "salvage"), rows)

            flip(parts_in(self.folder)[-1])
            done = node.run("backup", "verify", self.folder, check=False)
            self.assertEqual(done.returncode, 1)
            self.assertIn(f"checked {earlier}: 1 of", done.stderr)
            self.assertIn(f"checked {self.folder}: intact", done.stderr)
            intact = set(restored_rows(earlier, "salvage", has_loss=True))
            self.assertLess(intact, set(rows))
            self.assertGreater(len(intact), 10)
            self.assertIn("nothing was pruned",
                          node.run("backup", "prune", self.folder, "--keep=3", check=False).stderr)
            node.run("backup", "prune", self.folder, "--keep=1", "--dry-run")
            self.assertEqual(len(places()), 3)
            node.run("backup", "prune", self.folder, "--keep=1")
            self.assertEqual({path.name for path in pathlib.Path(self.folder).iterdir()},
                             {"backup.lock", "description", "tsdb"})
            self.assertLess(parts_in(self.folder)[-1].stat().st_size, 9000)

    def test_a_backup_with_more_names_than_a_request_holds_is_repeated(self):
        with SqlCluster(PROGRAMS, 1, ["--message-size-max=64KiB"]) as node:
            node.psql("CREATE DATABASE d;"
                      "CREATE TABLE d.m (time timestamptz PRIMARY KEY, v float8);"
                      "INSERT INTO d.m SELECT to_timestamp(g), random() "
                      "FROM generate_series(1, 20000) g")
            backup(node, self.folder)
            for number in range(2000):  # parts that a compaction has replaced since
                pathlib.Path(self.folder, "tsdb", f"part-{number:032x}").write_bytes(b"old")
            node.psql("CREATE TABLE d.n (time timestamptz PRIMARY KEY);"
                      "INSERT INTO d.n VALUES (now())")
            second = backup(node, self.folder)
            self.assertLess(second["bytes_copied"], second["bytes"] / 10)
            self.assertEqual(restored_rows(self.folder), rows_of(node))

    def test_a_backup_has_the_pages_of_its_manifest(self):
        with SqlCluster(PROGRAMS) as node:
            load(node, 0, 10)
            backup(node, self.folder)
            unpaged = len(parts_in(self.folder))
            node.run("settings", "set", "ts.manifest.page_size", "256")
            backup(node, self.folder)
            self.assertGreater(len(parts_in(self.folder)), unpaged)
            node.run("backup", "verify", self.folder)
            self.assertEqual(restored_rows(self.folder), rows_of(node))

    def test_the_node_keeps_the_checkpoint_while_it_is_copied(self):
        with SqlCluster(PROGRAMS) as node:
            node.psql("SET CLUSTER SETTING ts.checkpoint.keep = 0")
            load(node, 0, 40000)  # more than the buffers between the two processes hold
            with slow_backup(node, self.folder) as process:
                process.send_signal(signal.SIGSTOP)
                try:
                    node.run("table", "drop", "d.m", "--yes")
                    for first in range(3):
                        load(node, first, 1)
                        node.run("checkpoint")
                    kept = sum(part.stat().st_size for part in parts_in(node.data(0)))
                finally:
                    process.kill()
            self.assertGreater(kept, 30 * MIB)

            def is_released():
                node.run("checkpoint")
                return sum(part.stat().st_size for part in parts_in(node.data(0))) < MIB

            node.wait("the removal of the held files", is_released)

    def test_a_backup_goes_on_after_a_corrupt_part_and_a_lost_node(self):
        with SqlCluster(PROGRAMS, count=3) as cluster:
            cluster.run("settings", "set", "ts.scrub.rate", "0")
            load(cluster, 0, 4000)
            expected = rows_of(cluster)
            cluster.run("checkpoint")
            if cluster.leader() != 0:
                cluster.run("node", "transfer", "n1")
            cluster.run("checkpoint")
            written = cluster.nodes()["n1"]["checkpoint_index"]
            cluster.wait("the checkpoint of n3", lambda: cluster.nodes().get("n3", {}).get(
                "checkpoint_index", 0) >= written)
            flip(parts_in(cluster.data(0))[-1])
            done = cluster.run("--timeout=60s", "backup", self.folder)
            self.assertIn("checksum mismatch", done.stderr)
            self.assertEqual(restored_rows(self.folder), expected)

            cluster.stop(0, signal.SIGKILL)
            cluster.stop(1, signal.SIGKILL)
            with tempfile.TemporaryDirectory(prefix="tidemark-backup-") as other:
                backup(cluster, other, "--no-checkpoint")
                self.assertEqual(restored_rows(other), expected)


if __name__ == "__main__":
    unittest.main()
