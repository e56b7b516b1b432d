# SPDX-License-Identifier: Apache-2.0
"""A real Prometheus evaluates the alert rules for a busy, healthy cluster, then a damaged one.

    /usr/bin/python3 docker/test/test_alerts.py build/dev/bin

The expressions are those of alerts.yaml. Only the times in "for" are shortened.
"""

import contextlib
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import threading
import unittest
import urllib.parse
import urllib.request

import yaml

DOCKER = pathlib.Path(__file__).resolve().parents[1]
PROGRAMS = os.path.abspath(sys.argv.pop(1))
sys.path.insert(0, str(DOCKER.parent / "scripts"))

from nodes import WAIT_SECONDS, free_ports  # noqa: E402
from testbed.sql_nodes import SqlCluster  # noqa: E402

SERIES = 100
HEALTHY_SCRAPES = 15  # one a second: longer than every shortened "for"


def shortened_rules():
    rules = yaml.safe_load((DOCKER / "monitoring/alerts.yaml").read_text())
    for rule in rules["groups"][0]["rules"]:
        if "for" in rule:
            seconds = int(rule["for"][:-1]) * {"s": 1, "m": 60, "h": 3600}[rule["for"][-1]]
            rule["for"] = f"{min(4 + seconds // 20, 12)}s"
    return rules


class Prometheus:
    """Scrapes each node under its name as the instance."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.folder = pathlib.Path(cluster.folder)
        self.address = f"127.0.0.1:{free_ports(1, self)[0]}"
        self.name_targets("n1", "n2", "n3")
        (self.folder / "rules.json").write_text(json.dumps(shortened_rules()))
        (self.folder / "prometheus.json").write_text(json.dumps({
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
            "rule_files": ["rules.json"],
            "scrape_configs": [{
                "job_name": "tidemark", "scheme": "https",
                "tls_config": {"ca_file": cluster.ca_file},
                "file_sd_configs": [{"files": ["targets.json"], "refresh_interval": "1s"}]}]}))
        self.process = subprocess.Popen(
            ["prometheus", f"--config.file={self.folder}/prometheus.json", "--log.level=error",
             f"--storage.tsdb.path={self.folder}/prometheus",
             f"--web.listen-address={self.address}", "--scrape.discovery-reload-interval=100ms"])

    def close(self):
        self.process.kill()
        self.process.wait()

    def name_targets(self, *names):
        (self.folder / "next").write_text(json.dumps(
            [{"targets": [address], "labels": {"instance": name}}
             for name, address in zip(names, self.cluster.https)]))
        os.replace(self.folder / "next", self.folder / "targets.json")

    def get(self, path):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://{self.address}/api/v1/{path}", timeout=WAIT_SECONDS) as answer:
            return json.load(answer)["data"]

    def query(self, expression):
        found = self.get(f"query?query={urllib.parse.quote(expression)}")["result"]
        return [each["metric"] for each in found]

    def wait(self, expression, count=1):
        def holds():
            try:
                return len(self.query(expression)) >= count
            except OSError:  # it is starting
                return False
        self.cluster.wait(expression, holds)

    def fired(self):
        """Every alert that has ever fired, without those about this machine's shared disk."""
        alerts = {(each["alertname"].removeprefix("Tidemark"), each["instance"]) for each
                  in self.query('count_over_time(ALERTS{alertstate="firing"}[1h])')}
        slow = {each["instance"] for each in self.query(
            'max_over_time(tidemark_log_sync_seconds_count[1h]) > ignoring (le) '
            'max_over_time(tidemark_log_sync_seconds_bucket{le="0.131072"}[1h])')}
        return {(name, instance) for name, instance in alerts
                if name != "DiskFilling" and not (name == "SlowDisk" and instance in slow)}


def write(cluster, time):
    lines = "".join(f"m,host=h{i % SERIES} v={i} {time * 10000 + i}\n" for i in range(2000))
    subprocess.run(cluster.command("import", "--lines", "d", "-"), input=lines, text=True,
                   check=True, capture_output=True, timeout=WAIT_SECONDS)


@contextlib.contextmanager
def load(cluster):
    stop = threading.Event()

    def work():
        for time in range(10000):
            write(cluster, time)
            cluster.run("checkpoint")
            if stop.wait(0.3):
                return

    thread = threading.Thread(target=work)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()


class Alerts(unittest.TestCase):
    def restart(self, node, instance):
        """Returns when Prometheus has seen the new process, which has counted exactly one start."""
        c, p = self.cluster, self.prometheus
        starts = f'tidemark_starts_total{{instance="{instance}"}}'
        p.wait(starts)
        before = p.get(f"query?query={urllib.parse.quote(starts)}")["result"][0]["value"][1]
        c.stop(node, signal.SIGTERM)
        c.start(node)
        p.wait(f"{starts} == {before} + 1")

    def corrupt_a_moved_node(self):
        """As a pod does that gets a new address, n3 finds corruption before its first scrape."""
        c, p = self.cluster, self.prometheus
        p.name_targets("n1", "n2")
        p.wait('absent(up{instance="n3"})')
        c.stop(2, signal.SIGTERM)
        for part in pathlib.Path(c.data(2), "tsdb").glob("part-*"):
            content = bytearray(part.read_bytes())
            content[len(content) // 2] ^= 1
            part.write_bytes(content)
        c.start(2)
        c.run("settings", "set", "ts.scrub.period", "10s")  # nothing else may read the flipped bits
        c.wait("a repair", lambda: c.healthy() and c.nodes()["n3"]["damage"]["parts_found"] > 0)
        p.name_targets("n1", "n2", "moved")

    def expect(self, **alerts):
        self.expected |= {(name, instance) for name, instances in alerts.items()
                          for instance in instances.split()}
        with contextlib.suppress(Exception):  # the assertion names what is missing
            self.cluster.wait("alerts", lambda: self.prometheus.fired() >= self.expected)
        self.assertEqual(self.prometheus.fired(), self.expected)

    def test_alerts_fire_for_damage_and_only_for_damage(self):
        c = self.cluster = self.enterContext(
            SqlCluster(PROGRAMS, 3, ["--allow-archive-command"], tls=True))
        c.run("backup", os.path.join(c.folder, "backup"))
        p = self.prometheus = self.enterContext(contextlib.closing(Prometheus(c)))
        self.expected = set()
        c.run("settings", "set", "archive_command", "true")
        c.run("settings", "set", "archive_timeout", "1h")
        c.run("settings", "set", "archive_mode", "on")
        with load(c):
            p.wait(f"sum_over_time(up[1h]) >= {HEALTHY_SCRAPES}", 3)
            p.wait("changes(tidemark_checkpoint_index[1h]) > 3", 3)
        self.assertEqual(p.query("changes(tidemark_starts_total[1h]) > 0"), [])
        self.restart(0, "n1")
        self.expect()

        self.corrupt_a_moved_node()
        c.create_certificates("--renew", "--days=5")
        c.run("settings", "set", "ts.series.max_count", str(SERIES + 1))
        c.run("settings", "set", "archive_command", "false")
        write(c, 10000)
        c.run("sql", "-e", "SELECT pg_switch_wal()")
        everyone = "n1 n2 moved"
        self.expect(CorruptionFound="moved", CertificateExpiring=everyone, ManySeries=everyone,
                    ArchiveFailing=everyone)

        self.restart(0, "n1")
        self.restart(0, "n1")
        c.wait("a healthy cluster", c.healthy)
        for _ in range(6):
            term = max(node["term"] for node in c.nodes().values())
            c.run("node", "transfer")
            p.wait(f"tidemark_raft_term > {term}", 3)
        c.stop(0, signal.SIGKILL)
        c.stop(1, signal.SIGKILL)
        self.expect(Restarting="n1", FrequentElections=everyone, Down="n1 n2", NoLeader="moved",
                    Unhealthy="moved")
        rules = p.get("rules")["groups"][0]["rules"]
        self.assertEqual({rule["health"] for rule in rules}, {"ok"})


if __name__ == "__main__":
    if not shutil.which("prometheus"):
        print("skipped: prometheus is not installed")
        sys.exit(77)
    unittest.main()
