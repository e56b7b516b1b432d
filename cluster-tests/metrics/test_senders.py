# SPDX-License-Identifier: Apache-2.0
"""Real senders: Prometheus, pairs and shards of them, and OpenTelemetry's exporters.

test_senders.py PROGRAMS [unittest options]

With TIDEMARK_ROUNDS=full, ten leaders are killed, and Prometheus 3 is used if
'scripts/build-go-peers prometheus' has built it.
"""

import itertools
import json
import math
import os
import shutil
import signal
import struct
import subprocess
import time
import unittest

from harness import FULL, WAIT_SECONDS, SqlCluster, messages, take_programs, web
import prometheus
from prometheus import Prometheus, go_peer, query

PROGRAMS = take_programs()
VERSION_3 = go_peer("prometheus") if FULL else None
PROGRAM = VERSION_3 or shutil.which("prometheus")
NO_PROGRAM = "skipped: Prometheus is not installed; run scripts/setup"
QUERIES = ["work_total", "visitor", "count by (__name__) ({job='target'})", "max(work_total)",
           "count(up == 1)", "count_over_time(work_total[1h])", "min_over_time(visitor[1h])",
           "irate(work_total[1h])"]
QUERIES_3 = ["sum(rate(work_total[3s]))", "histogram_quantile(0.9, sum(increase("
             "prometheus_http_request_duration_seconds[1h])))"]


def now_ms():
    return int(time.time() * 1000)


def job(name, address, interval):
    return {"job_name": name, "scrape_interval": interval,
            "static_configs": [{"targets": [address]}]}


def scrape_times(sender, name):
    """Of the successful scrapes of a job. On a busy machine, some time out."""
    found = messages.read(sender.address, "", [("__name__", "=", "up"), ("job", "=", name)])
    return [ms for samples in found.values() for ms, value in samples.items()
            if value == struct.pack("<d", 1)]


class Case(unittest.TestCase):
    def setUp(self):
        self.nodes = self.enterContext(SqlCluster(PROGRAMS, count=3))

    def base(self, database, node=0):
        return f"{self.nodes.url(node)}/prometheus/{database}"

    def read(self, database, node=0, **options):
        """Empty while the node or the database is not there."""
        try:
            return messages.read(self.nodes.https[node], f"/prometheus/{database}", **options)
        except OSError:
            return {}

    def await_sample(self, database, from_ms, seconds=WAIT_SECONDS):
        self.nodes.wait(f"a sample of {from_ms}", lambda: bool(self.read(
            database, matchers=[("__name__", "=", "odd")], period=(from_ms, 2**50))), seconds)

    def expect_same(self, ours, theirs):
        self.assertEqual(sorted(ours), sorted(theirs))
        for labels, samples in theirs.items():
            self.assertEqual(ours[labels], samples, labels)


@unittest.skipUnless(PROGRAM, NO_PROGRAM)
class Failover(Case):
    def start_sender(self, databases):
        sender = Prometheus(PROGRAM)
        own = job("own", sender.address, "1s") | ({"scrape_native_histograms": True}
                                                  if VERSION_3 else {})
        queue = {"batch_send_deadline": "200ms", "max_backoff": "500ms", "min_shards": 2}
        writes = [{"url": f"{self.base(name)}/api/v1/write", "queue_config": queue, **options}
                  for name, options in databases.items()]
        scrapes = [job("target", self.enterContext(prometheus.target()), "200ms"), own]
        return self.enterContext(
            sender.running({"scrape_configs": scrapes, "remote_write": writes}))

    def await_scrape(self, sender, name, after_ms):
        return self.nodes.wait(f"a scrape of {name}", lambda: next(
            (ms for ms in scrape_times(sender, name) if ms > after_ms), None))

    def test_every_sample_of_prometheus_survives_killed_leaders(self):
        databases = {"one": {"send_native_histograms": True}}
        if VERSION_3:
            databases["two"] = databases["one"] | {
                "protobuf_message": "io.prometheus.write.v2.Request"}
        sender = self.start_sender(databases)
        for kill in range(10 if FULL else 2):
            self.await_sample("one", now_ms())
            if kill % 2 == 0:  # the node that Prometheus writes to
                self.nodes.run("node", "transfer", "n1", check=False)
            leader = self.nodes.await_leader()
            self.nodes.stop(leader, signal.SIGKILL)
            self.nodes.await_leader()
            self.nodes.start(leader)
            self.nodes.wait("a healthy cluster", self.nodes.healthy)

        # A visitor leaves only once a second, and the kills can take less.
        stale = struct.pack("<d", messages.STALE)
        self.nodes.wait("a stale marker", lambda: any(
            stale in samples.values() for samples in messages.read(sender.address, "").values()))
        # The queries have results at the time of a successful scrape that is not the first.
        end = self.await_scrape(sender, "target", self.await_scrape(sender, "target", now_ms()))
        self.await_scrape(sender, "own", end)  # its earlier scrapes have ended
        theirs = messages.read(sender.address, "", period=(0, end))
        values = [value for samples in theirs.values() for value in samples.values()]
        self.assertIn(stale, values)
        self.assertEqual(any(isinstance(value, dict) for value in values), bool(VERSION_3))
        for database in databases:
            self.nodes.wait("all samples", lambda: sum(map(len, self.read(
                database, period=(0, end)).values())) >= len(values))
            for node in range(3):
                self.expect_same(self.read(database, node, period=(0, end)), theirs)
        print(f"compared {len(values)} samples of {len(theirs)} series")

        copied = self.nodes.run("prometheus", "copy", sender.url, self.base("copy"),
                                f"--from={end // 1000 - 9000}", f"--until={end + 1}",
                                "--format=json")
        self.assertEqual(json.loads(copied.stdout), {"samples": len(values)})
        self.expect_same(self.read("copy"), theirs)

        reader = self.enterContext(Prometheus(PROGRAM).running(
            {"remote_read": [{"url": f"{self.base('one')}/api/v1/read", "read_recent": True}]}))
        for text, base in itertools.product(QUERIES + QUERIES_3 * bool(VERSION_3),
                                            [reader.url, *map(self.base, databases)]):
            expected, answer = query(sender.url, text, end), query(base, text, end)
            self.assertTrue(expected, text)
            self.assertEqual(sorted(answer), sorted(expected), (base, text))
            for labels, value in expected.items():
                self.assertTrue(math.isclose(answer[labels], value, rel_tol=1e-12), (base, text))


@unittest.skipUnless(PROGRAM, NO_PROGRAM)
class Pair(Case):
    def test_the_other_sender_takes_over_without_a_gap(self):
        scrapes = [job("target", self.enterContext(prometheus.target()), "1s")]
        senders = {name: self.enterContext(Prometheus(PROGRAM).running({
            "global": {"external_labels": {"cluster": "eu", "__replica__": name}},
            "scrape_configs": scrapes,
            "remote_write": [{"url": f"{self.base('pair', node)}/api/v1/write"}]}))
            for node, name in enumerate("ab")}
        self.await_sample("pair", 0)
        settled = now_ms() + 10_000
        self.await_sample("pair", settled + 30_000, 2 * WAIT_SECONDS)
        chosen = self.nodes.psql("SELECT last(replica, time) FROM replicas", database="pair")
        senders[chosen].process.kill()
        killed = now_ms()
        self.await_sample("pair", killed + 35_000, 3 * WAIT_SECONDS)

        stored = self.read("pair", matchers=[("pod", "=", "p0")])
        ((labels, samples),) = stored.items()
        self.assertNotIn("__replica__", dict(labels))
        self.assertLess(max(b - a for a, b in itertools.pairwise(samples)), 1500)
        self.assertIn(sum(settled <= ms < settled + 5000 for ms in samples), (4, 5, 6))


@unittest.skipUnless(PROGRAM, NO_PROGRAM)
class OneCopy(Case):
    """Two servers write to different nodes, as a pair to one database and as shards to another."""

    OPTIONS = "?replica_label=prometheus_replica"

    def start_sender(self, name, node, target):
        def write(database, jobs):
            return {"url": f"{self.base(database, node)}/api/v1/write{self.OPTIONS}",
                    "queue_config": {"batch_send_deadline": "500ms", "max_backoff": "500ms"},
                    "write_relabel_configs": [
                        {"source_labels": ["job"], "regex": jobs, "action": "keep"},
                        {"source_labels": ["__name__"], "regex": "visitor", "action": "drop"}]}

        scrapes = [job(each, target, "2s") for each in ("logs", "both", name)]
        scrapes[0]["static_configs"][0]["labels"] = {"cluster": "logs"}
        return self.enterContext(Prometheus(PROGRAM).running({
            "global": self.identity(name), "scrape_configs": scrapes,
            "remote_write": [write("pair", "logs|both"), write("shards", name)]}))

    def identity(self, name):
        return {"external_labels": {"cluster": "eu", "prometheus_replica": name}}

    def scraped(self, sender, jobs, end):
        found = messages.read(sender.address, "", [("job", "=~", jobs),
                                                   ("__name__", "!=", "visitor")], (0, end))
        return {tuple(label for label in labels if label[0] != "prometheus_replica"): samples
                for labels, samples in found.items()}

    def has_sent(self, sender, end):
        times = [value for name, value in web.metrics(sender.address).items() if name.startswith(
            "prometheus_remote_storage_queue_highest_sent_timestamp_seconds")]
        return len(times) == 2 and min(times) * 1000 > end  # a queue shows none until it has sent

    def test_a_pair_and_shards_leave_one_copy_of_every_series(self):
        target = self.enterContext(prometheus.target())
        self.nodes.run("node", "transfer", "n3", check=False)
        a = self.start_sender("a", 0, target)
        self.await_sample("pair", 0)
        b = self.start_sender("b", 1, target)
        self.nodes.wait("scrapes of b", lambda: len(scrape_times(b, "both")) > 1)
        leader = self.nodes.await_leader()
        self.nodes.stop(leader, signal.SIGKILL)
        self.nodes.await_leader()
        self.nodes.start(leader)
        self.nodes.wait("a healthy cluster", self.nodes.healthy)
        end = now_ms() + 6000
        self.nodes.wait("both senders", lambda: all(
            self.has_sent(sender, end + 4000) for sender in (a, b)), 3 * WAIT_SECONDS)

        pair = self.scraped(a, "logs|both", end)
        shards = self.scraped(a, "a", end) | self.scraped(b, "b", end)
        self.assertEqual((len(pair), len(shards)), (52, 52))
        for node in range(3):
            self.expect_same(self.read("pair", node, period=(0, end)), pair)
            self.expect_same(self.read("shards", node, period=(0, end)), shards)

        reader = self.enterContext(Prometheus(PROGRAM).running({
            "global": self.identity("b"), "remote_read": [
                {"url": f"{self.base('pair')}/api/v1/read{self.OPTIONS}", "read_recent": True}]}))
        text = "count_over_time(up{job='both'}[1h])"
        self.assertEqual(query(reader.url, text, end), query(a.url, text, end))


@unittest.skipUnless(go_peer("prometheus") and go_peer("otel-sender"),
                     "skipped: run scripts/build-go-peers prometheus otel-sender")
class OpenTelemetry(Case):
    def test_the_exporters_give_the_series_of_prometheus_3(self):
        peer = self.enterContext(
            Prometheus(go_peer("prometheus"), "--web.enable-otlp-receiver").running({}))
        follower = self.nodes.followers()[0]
        done = subprocess.run(
            [go_peer("otel-sender"), f"{peer.url}/api/v1/otlp/v1/metrics",
             f"{self.base('by_http', follower)}/api/v1/otlp/v1/metrics",
             f"grpc://{self.nodes.clients[follower]}/by_grpc"],
            capture_output=True, text=True, timeout=WAIT_SECONDS,
            env={k: v for k, v in os.environ.items() if not k.startswith("OTEL_")})
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        theirs = messages.read(peer.address, "")
        self.assertGreater(len(theirs), 100)
        for database in ("by_http", "by_grpc"):
            self.expect_same(self.read(database), theirs)
        print(f"compared {len(theirs)} series")


if __name__ == "__main__":
    unittest.main(verbosity=2)
