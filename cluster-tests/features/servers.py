# SPDX-License-Identifier: Apache-2.0
"""The cluster and its object store."""

import contextlib
import itertools
import os
import pathlib
import re
import tempfile

from clients import Client
from harness import Failure, cloud_mock, s3_server, tail
from harness.upgrade_cluster import UpgradeCluster
from testbed import fast_paths

SCRIPTS_PER_CLUSTER = 10  # each leaves kept checkpoints behind
CHECKPOINT_FILE = re.compile(r"(checkpoint|part)-[0-9a-f]+")


class Servers(contextlib.ExitStack):
    """With 'old', the first node runs those programs. No node takes the fast paths in 'off'."""

    def __init__(self, programs, count, old=None, off=""):
        super().__init__()
        self.programs, self.count, self.old, self.off = programs, count, old, off
        self.cluster, self.backups, self.cloud = None, None, None
        self.numbers, self.databases, self.script_count = itertools.count(1), [], 0
        self.cluster_stack = contextlib.ExitStack()

    def __enter__(self):
        """The environment of the nodes names the mock of a store on loopback, and no other."""
        self.cloud = self.enter_context(cloud_mock.Cloud())
        s3_server.clear_environment(self.enter_context(tempfile.TemporaryDirectory()))
        os.environ.update(AWS_ENDPOINT_URL=self.cloud.url, AWS_ACCESS_KEY_ID=cloud_mock.STATIC[0],
                          AWS_SECRET_ACCESS_KEY=cloud_mock.STATIC[1])
        self.enter_context(self.cluster_stack)
        return self

    def end_cluster(self):
        self.cluster_stack.close()
        self.cluster, self.databases, self.script_count = None, [], 0
        self.cloud.objects.clear()

    def start_cluster(self):
        cluster = UpgradeCluster(self.programs, self.programs, self.count,
                                 [f"--object-store=s3://features/cold{next(self.numbers)}"])
        self.cluster_stack.push(cluster)
        self.cluster, self.backups = cluster, os.path.join(cluster.folder, "backups")
        os.mkdir(self.backups)
        cluster.flags.append(f"--backup-dirs={self.backups}")
        # A paired run has two mocks, and the environment names only the later one.
        cluster.variables = {node: {"AWS_ENDPOINT_URL": self.cloud.url, fast_paths.OFF: self.off}
                             for node in range(self.count)}
        # One node is enough, because all have the same state. The others keep their usual timing.
        cluster.variables[self.count - 1]["TIDEMARK_TEST_AUDIT"] = "true"
        for node in range(self.count):
            cluster.programs = self.old if self.old and node == 0 else self.programs
            cluster.start(node)
        cluster.wait("a healthy cluster", cluster.healthy)
        # No step expects an election, and a busy machine can stall a node.
        self.sql("SET CLUSTER SETTING raft.election_timeout = '10s'")

    def sql(self, text):
        with contextlib.closing(Client(self.cluster, 0, "defaultdb", [])) as client:
            if error := client.sql(text).error:
                raise Failure(f"{error}, in: {text}")

    def prepare(self):
        """For the next script."""
        if self.script_count == SCRIPTS_PER_CLUSTER:
            self.end_cluster()
        if not self.cluster:
            self.start_cluster()
        while self.databases:
            self.sql(f"DROP DATABASE {self.databases.pop()} CASCADE")
        self.script_count += 1

    def create_database(self):
        self.databases.append(f"seed{next(self.numbers)}")
        self.sql(f"CREATE DATABASE {self.databases[-1]}")
        return self.databases[-1]

    def ends_of_logs(self):
        return "".join(f"n{node + 1}:\n{tail(self.cluster.log(node))}"
                       for node in range(self.count))

    def check_agreement(self):
        """The nodes have equal state hashes, and equal bytes in the files of their checkpoints."""
        self.sql("CHECKPOINT")
        self.cluster.check_agreement()
        folders = [pathlib.Path(self.cluster.data(node), "tsdb") for node in range(self.count)]

        def shared_files():
            with contextlib.suppress(FileNotFoundError):  # a node has just removed one
                names = [set(filter(CHECKPOINT_FILE.fullmatch, os.listdir(f))) for f in folders]
                newest = {max(name for name in own if "checkpoint" in name) for own in names}
                return len(newest) == 1 and {name: {(f / name).read_bytes() for f in folders}
                                             for name in set.intersection(*names)}
        for name, versions in self.cluster.wait("one checkpoint", shared_files).items():
            if len(versions) > 1:
                raise Failure(f"the nodes have different bytes in {name}")
