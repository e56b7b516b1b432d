# SPDX-License-Identifier: Apache-2.0
"""What the upgrade tests share: the released programs, a cluster of two releases, and a load."""

import http.client
import json
import signal
import subprocess
import sys
import threading

from harness import ROOT, WAIT_SECONDS, Failure, SqlCluster
from testbed.releases import last_release

RELEASE, COMMIT = last_release()
DISAGREEMENT = "checkpoints-differ|(part|manifest|object)-damaged"  # events in a log
EXIT_NO_COMMIT = 3
SMALL_LOGS = ["--wal-segment-size=4MiB"]


def released():
    """The folder of the last release's programs, built from the git history, or a skip."""
    script = ROOT / "scripts" / "build-commit"
    built = subprocess.run([script, COMMIT], stdout=subprocess.PIPE, text=True)
    if built.returncode == EXIT_NO_COMMIT:
        print(f"skipped: this checkout lacks the commit of release {RELEASE}")
        sys.exit(0)
    built.check_returncode()
    return built.stdout.strip()


def execute(*command):
    done = subprocess.run(command, capture_output=True, text=True, timeout=2 * WAIT_SECONDS)
    if done.returncode != 0:
        raise Failure(f"{' '.join(map(str, command))}: {done.stderr.strip()}")
    return done


def rewrite_parts(cluster, database="defaultdb"):
    """Finalizes, and stores all rows of the database in the newest formats."""
    cluster.run("--timeout=60s", "upgrade", "finalize", "--yes")
    cluster.psql("CHECKPOINT; VACUUM FULL", database=database)


class UpgradeCluster(SqlCluster):
    """Its nodes begin with the programs 'old'. From then on, run() and start() use 'new'."""

    def __init__(self, old, new, count=3, flags=(), password=None, tls=False):
        super().__init__(old, count, [*SMALL_LOGS, *flags], tls, password)
        self.new = new

    def start_all(self):
        super().start_all()
        self.programs = self.new

    def start_with(self, node, programs):
        self.programs = programs
        self.start(node)
        self.programs = self.new
        self.wait("a healthy cluster", self.healthy)

    def restart(self, node, programs, number=signal.SIGTERM):
        self.stop(node, number)
        self.start_with(node, programs)

    def run_with(self, programs, *arguments):
        return execute(f"{programs}/tidemark", *self.command("--timeout=60s", *arguments)[1:])

    def lead(self, node):
        if self.leader() != node:
            self.run("--timeout=60s", "node", "transfer", f"n{node + 1}")
        self.wait("a healthy cluster", self.healthy)

    def version(self):
        return json.loads(self.run("upgrade", "status", "--format=json").stdout)["cluster_version"]

    def finalize(self):
        self.run("--timeout=60s", "upgrade", "finalize", "--yes")

    def messages(self, statement, node=0):
        """The notices and warnings of a statement that succeeds."""
        return execute("psql", "-XAtq", self.dsn(node), "-c", statement).stderr

    def archive_point(self, name):
        lsn = self.psql(f"SELECT pg_create_restore_point('{name}')")
        stored = f"SELECT last_archived_lsn >= '{lsn}' FROM pg_stat_archiver"
        self.wait("the archive", lambda: self.psql(stored) == "t")

    def check_agreement(self):
        """The nodes have one state now, and none has ever had to repair a difference."""
        self.run("--timeout=60s", "hash")
        for node in range(self.count):
            if lines := self.log_lines(node, 0, DISAGREEMENT):
                raise Failure(f"n{node + 1}: {lines[0]}")


class Load(threading.Thread):
    """Writes one row after the other, by SQL and by line protocol, on each node in turn."""
    TABLE = "CREATE TABLE load (time timestamptz PRIMARY KEY, n bigint)"

    def __init__(self, cluster):
        super().__init__(daemon=True)
        self.cluster = cluster
        self.acknowledged = []
        self.failures = []
        self.ending = threading.Event()
        self.start()

    def run(self):
        number = 0
        while not self.ending.wait(0.05):
            number += 1
            try:
                self.write(number, number % 3)
                self.acknowledged.append(number)
            except (Failure, OSError, http.client.HTTPException) as failure:
                self.failures.append(failure)  # the node is down, or the outcome is unknown

    def write(self, number, node):
        if number % 2:
            self.cluster.psql(f"BEGIN; INSERT INTO load VALUES (to_timestamp({number}), {number}); "
                              "COMMIT", node)
        else:
            self.cluster.write_lines("defaultdb", f"load n={number}i {number}", node)

    def await_writes(self):
        count = len(self.acknowledged)
        self.cluster.wait("more writes", lambda: len(self.acknowledged) >= count + 3)

    def end(self):
        self.ending.set()
        self.join(2 * WAIT_SECONDS)
