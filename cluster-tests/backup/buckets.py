# SPDX-License-Identifier: Apache-2.0
"""Backups, the archive, restores, exports and imports against a real S3 server:
buckets.py PROGRAMS [unittest options]

TIDEMARK_ROUNDS=full adds a cluster with a failover, large files, and many killed prunings.
"""

import base64
import concurrent.futures
import contextlib
import json
import os
import pathlib
import random
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest

from harness import FULL, SKIPPED, Failure, SqlCluster, s3_server, take_programs

PROGRAMS = take_programs()
only_full = unittest.skipUnless(FULL, "runs with TIDEMARK_ROUNDS=full")
SMALL_LOGS = ["--wal-segment-size=4MiB"]
MIB = 1024 * 1024
server = None


def setUpModule():
    global server
    server = unittest.enterModuleContext(s3_server.S3Server())
    s3_server.clear_environment(server.folder)
    os.environ.update(server.variables())
    tidemark("cert", "create", str(server.folder / "certs"), "--hosts=127.0.0.1")
    server.start()


def tidemark(*arguments, check=True, **variables):
    """For the commands that need no cluster."""
    done = subprocess.run([f"{PROGRAMS}/tidemark", "--format=json", *arguments], text=True,
                          capture_output=True, timeout=300, env={**os.environ, **variables})
    if check and done.returncode != 0:
        raise Failure(done.stderr)
    return json.loads(done.stdout) if check and arguments[0] != "cert" else done


def write(cluster, first, count, size=100):
    """Writes rows that do not compress."""
    noise = random.Random(first)
    lines = "".join(f'm,host=h{i % 3} '
                    f'text="{base64.b64encode(noise.randbytes(size * 3 // 4)).decode()}" {i}\n'
                    for i in range(first, first + count))
    subprocess.run(cluster.command("--timeout=60s", "import", "--lines", "d", "-"),
                   input=lines, text=True, check=True, capture_output=True, timeout=120)


def rows_of(cluster, table="d.m"):
    return sorted(cluster.run("scan", table, "--format=csv").stdout.splitlines())


def await_archive(cluster, node=0):
    lsn = cluster.psql("SELECT pg_switch_wal()", node)
    stored = f"SELECT last_archived_lsn >= '{lsn}' FROM pg_stat_archiver"
    cluster.wait("the archive", lambda: cluster.psql(stored, node) == "t")


def spawn(command):
    return subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def await_line(process, text):
    for line in process.stderr:
        if text in line:
            return
    raise Failure(f"{process.args} ended without {text!r}")


@contextlib.contextmanager
def outage():
    server.stop()
    try:
        yield
    finally:
        server.start()


class Case(unittest.TestCase):
    count = 0

    def setUp(self):
        Case.count += 1
        self.bucket = f"bucket-{Case.count}"
        server.request("PUT", f"/{self.bucket}")
        self.url = f"s3://{self.bucket}"
        self.backups = f"{self.url}/nightly"
        self.archive = f"{self.url}/the archive+é"
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def keys(self, prefix=""):
        return server.keys(self.bucket, prefix)

    def content(self, key):
        return server.request("GET", f"/{self.bucket}/{key}")

    def node(self, *flags, count=1):
        return self.enterContext(SqlCluster(PROGRAMS, count, [*SMALL_LOGS, *flags]))

    def archiving_node(self, count=1):
        node = self.node(f"--archive-dir={self.archive}/", count=count)
        node.psql("ALTER SYSTEM SET archive_mode = on")
        return node

    def backup(self, node, *flags):
        done = node.run("--format=json", "--timeout=60s", "backup", self.backups, *flags)
        return json.loads(done.stdout)

    def restore_command(self, backup, target, *flags):
        return [f"{PROGRAMS}/tidemarkd", "restore", backup, str(target), "--name=n1", *SMALL_LOGS,
                *flags]

    def restored_rows(self, backup, *flags):
        node = SqlCluster(PROGRAMS, flags=SMALL_LOGS)
        done = subprocess.run(self.restore_command(backup, node.data(0), *flags),
                              capture_output=True, text=True, timeout=300)
        if done.returncode != 0:
            node.__exit__()
            self.fail(done.stderr)
        with node:
            return rows_of(node)

    def kept(self):
        return [b["backup"] for b in tidemark("backup", "list", self.backups)["backups"]]

    def expect_all_restore(self, node):
        expected = rows_of(node)
        for backup in self.kept():
            self.assertEqual(self.restored_rows(backup, f"--archive={self.archive}"), expected)

    def prune_command(self, keep):
        return ["backup", "prune", self.backups, f"--keep={keep}", f"--archive={self.archive}"]

    def add_backups(self, node, first, count):
        for i in range(first, first + count):
            write(node, 100 * i, 10)
            await_archive(node)
            self.backup(node)
        write(node, 100 * first + 50, 10)
        await_archive(node)

    def flip(self, key):
        content = bytearray(self.content(key))
        content[len(content) // 2] ^= 1
        server.request("PUT", f"/{self.bucket}/{key}", bytes(content))


class Restore(Case):
    def test_a_point_in_time_is_restored_across_an_outage(self):
        node = self.archiving_node()
        write(node, 0, 100)
        self.backup(node)
        write(node, 100, 100)
        await_archive(node)
        before = rows_of(node)
        time_before = node.psql("SELECT now()")
        target = SqlCluster(PROGRAMS, flags=SMALL_LOGS)
        with contextlib.ExitStack() as processes:
            with outage():
                write(node, 200, 100)
                node.psql("SELECT pg_switch_wal()")
                node.wait("a report", lambda: "cannot reach the store" in node.run(
                    "status", check=False).stdout)
                write(node, 300, 100)
                node.run("checkpoint")
                backup = processes.enter_context(spawn(node.command("backup", f"{self.url}/late")))
                restore = processes.enter_context(spawn(self.restore_command(
                    self.backups, target.data(0), f"--archive={self.archive}", "--target-lsn",
                    node.psql("SELECT last_archived_lsn FROM pg_stat_archiver"))))
                await_line(backup, "retrying")
                await_line(restore, "retrying")
                failed = tidemark("--timeout=100ms", "backup", "verify", self.backups, check=False)
                self.assertEqual(failed.returncode, 3)
                self.assertNotIn("corrupt", failed.stderr)
            for process in (backup, restore):
                _, errors = process.communicate(timeout=120)
                self.assertEqual(process.returncode, 0, errors)
        with target:
            self.assertEqual(rows_of(target), before)
        node.psql("ALTER SYSTEM SET archive_timeout = '1h'")  # ends the archiver's pause
        await_archive(node)
        archive = f"--archive={self.archive}"
        self.assertEqual(self.restored_rows(self.backups, archive, "--target-time", time_before),
                         before)
        self.assertEqual(self.restored_rows(self.backups, archive), rows_of(node))
        self.assertEqual(self.restored_rows(f"{self.url}/late"), rows_of(node))
        files = tidemark("archive", "list", self.archive)["files"]
        self.assertEqual({file["state"] for file in files}, {"ok"})

        forked = self.keys("the archive")[-1][:-32] + "0" * 32
        server.request("PUT", f"/{self.bucket}/{forked}", b"of a copy of the cluster")
        done = subprocess.run(self.restore_command(self.backups, self.folder, archive),
                              capture_output=True, text=True, timeout=120)
        self.assertEqual(done.returncode, 1)
        self.assertIn("2 different contents", done.stderr)

    @only_full
    def test_a_large_backup_resumes_after_a_kill_and_outlasts_a_restart(self):
        node = self.node()
        for first in range(0, 160000, 20000):
            write(node, first, 20000, 1000)
        node.psql("VACUUM")
        command = node.command("--format=json", "--timeout=60s", "backup", self.backups)
        with spawn([*command, "--rate=20"]) as process:
            node.wait("two chunks", lambda: len(self.keys("nightly/files/")) >= 2)
            process.kill()
        count = len(self.keys("nightly/files/"))
        with spawn([*command, "--rate=20"]) as process:
            node.wait("another chunk", lambda: len(self.keys("nightly/files/")) > count)
            with outage():
                await_line(process, "retrying")
            output, errors = process.communicate(timeout=300)
        self.assertEqual(process.returncode, 0, errors)
        self.assertLess(json.loads(output)["bytes_copied"], json.loads(output)["bytes"] - MIB)
        self.assertEqual(self.restored_rows(self.backups), rows_of(node))

    def test_a_deleted_archive_is_reported_until_an_empty_mark_accepts_the_loss(self):
        node = self.archiving_node()
        write(node, 0, 1)
        await_archive(node)
        [mark] = self.keys("the archive+é/.cluster-")
        for key in self.keys():
            server.request("DELETE", f"/{self.bucket}/{key}")
        write(node, 1, 1)
        node.psql("SELECT pg_switch_wal()")
        node.wait("a report", lambda: f"{mark} is missing" in node.run(
            "status", check=False).stdout)
        self.assertEqual(self.keys(), [])
        server.request("PUT", f"/{self.bucket}/{mark}", b"")
        await_archive(node)

    @only_full
    def test_the_archive_goes_on_after_a_failover_during_an_outage(self):
        cluster = self.archiving_node(count=3)
        write(cluster, 0, 100)
        self.backup(cluster)
        leader, follower = cluster.await_leader(), cluster.followers()[0]
        with outage():
            write(cluster, 100, 40000, 1000)
            cluster.stop(leader, signal.SIGKILL)
            write(cluster, 50000, 100)
            cluster.run("--timeout=60s", "checkpoint")
        await_archive(cluster, follower)
        self.expect_all_restore(cluster)


class Prune(Case):
    def test_pruning_keeps_what_the_kept_backups_need_and_what_is_foreign(self):
        node = self.archiving_node()
        other = self.archiving_node()
        write(other, 0, 1)
        await_archive(other)
        for key in ("nightly/files/notes.txt", "nightly/backups/notes.txt", "the archive+é/notes"):
            server.request("PUT", f"/{self.bucket}/{key}", b"not ours")
        foreign = set(self.keys())
        self.assertIn("no complete backup", tidemark(*self.prune_command(1), check=False).stderr)
        self.add_backups(node, 0, 3)
        self.assertIn("holds backups of cluster",
                      other.run("backup", self.backups, check=False).stderr)

        for flags in ([], ["--dry-run"]):
            single = tidemark("backup", "prune", self.kept()[0], "--keep=1", *flags, check=False)
            self.assertIn("is a single backup", single.stderr)

        before = self.keys()
        manifest = self.keys("nightly/files/checkpoint")[-1]
        self.flip(manifest)
        refused = tidemark(*self.prune_command(2), check=False)
        self.assertIn("nothing was pruned", refused.stderr)
        self.assertIn("checksum mismatch",
                      tidemark("backup", "verify", self.backups, check=False).stderr)
        self.flip(manifest)
        planned = tidemark(*self.prune_command(2), "--dry-run")
        self.assertEqual(self.keys(), before)

        with concurrent.futures.ThreadPoolExecutor() as pool:
            runs = list(pool.map(lambda _: tidemark(*self.prune_command(2), check=False), [1, 2]))
        for run in runs:
            self.assertTrue(run.returncode == 0 or "another backup or pruning" in run.stderr, run)
        tidemark(*self.prune_command(2))
        self.assertEqual(len(self.kept()), 2)
        self.assertEqual(planned["backups_removed"], 1)
        self.assertGreater(planned["archive_files_removed"], 0)
        self.assertEqual(len([k for k in set(before) - set(self.keys()) if "archive" in k]),
                         planned["archive_files_removed"])
        self.assertLessEqual(foreign, set(self.keys()))
        self.expect_all_restore(node)

        with spawn([f"{PROGRAMS}/tidemark", *self.prune_command(1)]) as process:
            node.wait("a deletion", lambda: len(self.keys("nightly/backups/0")) < 4)
            process.kill()
        self.expect_all_restore(node)
        self.assertEqual(tidemark(*self.prune_command(1))["backups_kept"], 1)
        self.assertEqual(self.keys("nightly/locks/"), [])

    @only_full
    def test_backups_restore_after_prunings_that_are_killed_beside_a_backup(self):
        seed = int(os.environ.get("TIDEMARK_SEED", random.randrange(10**6)))
        print(f"replay with TIDEMARK_SEED={seed}", file=sys.stderr)
        chance = random.Random(seed)
        node = self.archiving_node()
        self.add_backups(node, 0, 2)
        started = time.monotonic()
        tidemark(*self.prune_command(1))
        seconds = time.monotonic() - started
        for turn in range(1, 11):
            self.add_backups(node, 2 * turn, 2)
            commands = [[f"{PROGRAMS}/tidemark", *self.prune_command(chance.randint(1, 2))],
                        node.command("backup", self.backups)]
            with spawn(commands[0]) as pruning, spawn(commands[turn % 2]) as rival:
                with contextlib.suppress(subprocess.TimeoutExpired):
                    pruning.wait(chance.uniform(0, 2 * seconds))
                pruning.kill()
                rival.communicate(timeout=120)
            await_archive(node)
            self.expect_all_restore(node)


class Mistakes(Case):
    def test_a_url_that_lacks_a_slash_is_no_directory(self):
        node = self.node()
        bad = "s3:/vault/x"
        commands = [node.command(*words) for words in (
            ["export", "defaultdb", bad], ["import", bad], ["backup", bad], ["backup", "list", bad],
            ["backup", "verify", bad], ["backup", "prune", "b", "--archive", bad],
            ["archive", "list", bad])]
        commands += [self.restore_command(bad, "new"), self.restore_command("b", bad),
                     self.restore_command("b", "new", "--archive", bad)]
        for command in commands:
            done = subprocess.run([os.path.abspath(command[0]), *command[1:]], cwd=self.folder,
                                  capture_output=True, text=True, timeout=60)
            self.assertNotEqual(done.returncode, 0, command)
            self.assertIn("needs two slashes", done.stderr, command)
        self.assertEqual(list(self.folder.iterdir()), [])

    def test_a_node_warns_of_a_missing_credentials_file(self):
        node = self.node(f"--object-credentials={self.folder}/missing")
        self.assertEqual(len(node.log_lines(0, 0, "object-credentials-unusable.*missing")), 1)


class Credentials(Case):
    def test_refusals_are_clear_and_no_secret_is_kept(self):
        file = self.folder / "credentials"
        profile = f"[default]\naws_access_key_id={s3_server.KEY_ID}\naws_secret_access_key="
        file.write_text(profile + "wrong-secret\n")
        node = self.node(f"--archive-dir={self.archive}", f"--object-credentials={file}",
                         f"--allow-buckets={self.url}/out", "--log-level=debug")
        node.psql("ALTER SYSTEM SET archive_mode = on")
        write(node, 0, 1)
        node.psql("SELECT pg_switch_wal()")
        advice = "the store rejects the credentials; check the secret access key"
        node.wait("a report", lambda: advice in node.run("status", check=False).stdout)
        with self.assertRaisesRegex(Failure, f"42501.*{advice}"):
            node.psql(f"EXPORT INTO CSV '{self.url}/out' FROM DATABASE d")
        file.write_text(profile + s3_server.SECRET)
        await_archive(node)
        self.backup(node)

        listing = ["backup", "list", self.backups]
        tls = f"https://127.0.0.1:{server.ports['tls']}"
        for variables, message in (({"AWS_SECRET_ACCESS_KEY": "wrong-secret"}, advice),
                                   ({"AWS_SECRET_ACCESS_KEY": "", "AWS_ACCESS_KEY_ID": ""},
                                    "there are no credentials"),
                                   ({"AWS_REGION": "eu-west-1"}, "expected region us-east-1"),
                                   ({"AWS_ENDPOINT_URL": tls}, "certificate cannot be verified")):
            done = tidemark(*listing, check=False, **variables)
            self.assertEqual(done.returncode, 1)
            self.assertIn(message, done.stderr)
            self.assertNotIn("wrong-secret", done.stderr)
        tidemark(*listing, AWS_ENDPOINT_URL=tls, AWS_CA_BUNDLE=str(server.folder / "certs/ca.crt"))
        self.assertIn("the bucket does not exist",
                      node.run("backup", "s3://no-such-bucket/x", check=False).stderr)

        kept = [self.content(key) for key in self.keys()]
        kept += [p.read_bytes() for p in pathlib.Path(node.folder).rglob("*") if p.is_file()]
        kept.append(node.psql("SELECT * FROM pg_settings").encode())
        for secret in (s3_server.SECRET, s3_server.KEY_ID, "wrong-secret"):
            self.assertFalse(any(secret.encode() in content for content in kept), secret)


class Transfer(Case):
    def test_exports_and_imports_use_only_allowed_places(self):
        node = self.node(f"--allow-buckets=s3://elsewhere,{self.url}/sql")
        write(node, 0, 9000, 1000)  # more than one part of an upload
        expected = rows_of(node)
        node.psql(f"EXPORT INTO CSV '{self.url}/sql/a b' FROM DATABASE d")
        node.run("--timeout=60s", "import", f"{self.url}/sql/a b", "--database=by_client")
        self.assertEqual(rows_of(node, "by_client.m"), expected)
        with self.assertRaisesRegex(Failure, "is not empty"):
            node.psql(f"EXPORT INTO CSV '{self.url}/sql/a b' FROM DATABASE d")

        node.psql(f"EXPORT INTO PARQUET '{self.url}/sql/lake' FROM TABLE d.m")
        node.run("export", "d.m", str(self.folder), "--format=parquet")
        local = {str(p.relative_to(self.folder)): p.read_bytes()
                 for p in self.folder.rglob("*") if p.is_file()}
        self.assertEqual({key.removeprefix("sql/lake/"): self.content(key)
                          for key in self.keys("sql/lake/")}, local)

        node.psql("CREATE TABLE t (n int PRIMARY KEY); INSERT INTO t VALUES (1), (2)")
        node.run("export", "defaultdb", f"{self.url}/sql/small/")
        node.psql(f"IMPORT DATABASE CSV DATA ('{self.url}/sql/small') WITH into_db = 'by_sql'")
        self.assertEqual(node.psql("SELECT sum(n) FROM by_sql.t"), "3")
        server.request("PUT", f"/{self.bucket}/sql/one.csv", b"3\nfour\n")
        server.request("PUT", f"/{self.bucket}/sql/empty.csv")
        node.psql(f"IMPORT INTO t CSV DATA ('{self.url}/sql/one.csv', '{self.url}/sql/empty.csv')")
        self.assertEqual(node.psql("SELECT sum(n) FROM t"), "6")
        rejects, = self.keys("sql/reject")
        self.assertIn(b"four", self.content(rejects))

        before = self.keys()
        for place in ("", "/sql2", "/sql/../x", "/other"):
            for statement in (f"EXPORT INTO CSV '{self.url}{place}' FROM TABLE t",
                              f"IMPORT INTO t CSV DATA ('{self.url}{place}')"):
                with self.assertRaisesRegex(Failure, "allow-buckets|must not contain"):
                    node.psql(statement)
        with self.assertRaisesRegex(Failure, "division by zero"):
            node.psql(f"EXPORT INTO CSV '{self.url}/sql/fails' FROM SELECT 1 / (5000 - i) "
                      "FROM generate_series(1, 5000) i WITH chunk_rows = 1000")
        self.assertEqual(self.keys(), before)

        server.swift.send_signal(signal.SIGSTOP)
        try:
            with self.assertRaisesRegex(Failure, "57014"):
                node.psql("SET statement_timeout = '100ms';"
                          f"EXPORT INTO CSV '{self.url}/sql/hangs' FROM TABLE t")
        finally:
            server.swift.send_signal(signal.SIGCONT)

    def test_a_node_without_the_options_opens_no_connection(self):
        with socket.create_server(("127.0.0.1", 0)) as listener:
            listener.setblocking(False)
            self.addCleanup(os.environ.update, server.variables())
            os.environ["AWS_ENDPOINT_URL"] = f"http://127.0.0.1:{listener.getsockname()[1]}"
            node = self.node()
            write(node, 0, 1)
            node.run("checkpoint")
            with self.assertRaisesRegex(Failure, "42501: this node allows no bucket"):
                node.psql(f"EXPORT INTO CSV '{self.url}/x' FROM DATABASE d")
            self.assertRaises(BlockingIOError, listener.accept)


if __name__ == "__main__":
    if s3_server.missing() is not None:
        print(f"skipped: {s3_server.missing()}")
        sys.exit(SKIPPED)
    unittest.main()
