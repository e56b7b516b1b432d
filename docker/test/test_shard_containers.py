# SPDX-License-Identifier: Apache-2.0
"""Starts docker/shards/compose.yaml, and reads through Thanos what vmagent scrapes.

cluster-tests/run docker/test/test_shard_containers.py PROGRAMS

The images of Thanos and vmagent are made from the programs of scripts/build-go-peers.
"""

import contextlib
import shutil
import signal
import tempfile
import time
import unittest

from harness import ROOT, free_ports, take_programs, wait_until, web
from metrics.prometheus import go_peer
from test_compose import BUILD_SECONDS, Cluster, compose_command, docker, interrupted

PROGRAMS = take_programs()
PEERS = ("thanos", "vmagent")


@unittest.skipUnless(all(map(go_peer, PEERS)), "skipped: run scripts/build-go-peers thanos vmagent")
class Containers(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(compose_command(), PROGRAMS)
        images = [f"{self.cluster.image}-{name}" for name in PEERS]
        self.addCleanup(docker, "image", "rm", *images, check=False)
        self.addCleanup(self.cluster.remove)
        self.cluster.build(full=False)
        self.cluster.file = ROOT / "docker/shards/compose.yaml"
        for name, image, port in zip(PEERS, images, free_ports(2, self)):
            with tempfile.TemporaryDirectory() as folder:
                shutil.copy(go_peer(name), folder)
                docker("build", "--force-rm", "-t", image, "-f", "-", folder, seconds=BUILD_SECONDS,
                       input=f"FROM {self.cluster.image}\nUSER 0\nHEALTHCHECK NONE\n"
                             f'COPY {name} /\nENTRYPOINT ["/{name}"]\n')
            self.cluster.environment |= {f"{name.upper()}_IMAGE": image,
                                         f"{name.upper()}_PORT": str(port)}
        self.cluster.compose("up", "-d", "--no-build")

    def ask(self, text):
        return web.get(f"127.0.0.1:{self.cluster.environment['THANOS_PORT']}", "/api/v1/query",
                       query={"query": text})

    def await_new_samples(self):
        text = f"count by (tidemark_shard) (timestamp(up) > {time.time()})"

        def has_all_targets():
            with contextlib.suppress(OSError):
                rows = self.ask(text).check().json()["data"]["result"]
                return len(rows) == 2 and sum(int(row["value"][1]) for row in rows) == 6

        wait_until("samples of six targets in two shards", has_all_targets, 180)

    def test_the_shards_outlast_a_node_and_a_dead_shard_is_reported(self):
        self.await_new_samples()
        for number in "123":
            self.cluster.compose("kill", f"a{number}", f"b{number}")
            self.await_new_samples()
            self.cluster.compose("start", f"a{number}", f"b{number}")
        self.cluster.compose("kill", "b1", "b2", "b3")
        answer = self.ask("count(up)").json()
        self.assertTrue(answer.get("error") or answer.get("warnings"), answer)


if __name__ == "__main__":
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, interrupted)
    unittest.main()
