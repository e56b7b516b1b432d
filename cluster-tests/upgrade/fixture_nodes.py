# SPDX-License-Identifier: Apache-2.0
"""The nodes and the bucket that write a fixture of a release, and that open it again."""

import contextlib
import os
import pathlib

from harness import cloud_mock, s3_server
from harness.upgrade_cluster import UpgradeCluster

GOLDEN = pathlib.Path(__file__).with_name("golden")
TABLE = ["table", "create", "d.t", "--column=v:double", "--column=note:string",
         "--tag=host:string:primary"]
STORE = "--object-store=s3://cold"


class FixtureCluster(UpgradeCluster):
    """Has the options that a cluster of that version needs for the fixture's features."""

    def __init__(self, programs, version, count, flags=()):
        store = [STORE] * (version >= 3 and count > 1)
        super().__init__(programs, programs, count, [*store, *flags],
                         password="a long passphrase" if version >= 2 else None)
        if version >= 2:
            self.flags.append(f"--archive-dir={self.folder}/archive")


@contextlib.contextmanager
def bucket():
    with cloud_mock.Cloud() as cloud:
        s3_server.clear_environment("/nonexistent")
        os.environ.update(AWS_ENDPOINT_URL=cloud.url, AWS_ACCESS_KEY_ID=cloud_mock.STATIC[0],
                          AWS_SECRET_ACCESS_KEY=cloud_mock.STATIC[1])
        cloud.has_object_lock = False  # release 0.3.0 sends no Content-MD5
        yield cloud


def ask(cluster, query, node=0, database="defaultdb"):
    """The lines of an answer. The query 'scan' reads d.t with the client, which needs no SQL."""
    if query == "scan":
        return sorted(cluster.run("scan", "d.t", "--format=csv").stdout.splitlines())
    return cluster.psql(query, node, database).splitlines()
