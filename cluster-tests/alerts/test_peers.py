# SPDX-License-Identifier: Apache-2.0
"""Alerts with a real Alertmanager, and a rule file beside a real Prometheus.

    test_peers.py PROGRAMS [unittest arguments]
"""

import json
import pathlib
import re
import subprocess
import tempfile
import time
import unittest

from alert_case import AlertCase, seconds_of
from harness import await_server, free_ports, messages, web
from harness.receiver import Receiver
from metrics.prometheus import Prometheus, query

RULES = pathlib.Path(__file__).with_name("rules.yml")


def transitions(receiver):
    """The labels and annotations of the alerts that have fired and resolved."""
    own = {"tidemark_database": "", "tidemark_cluster": ""}
    return {json.dumps([a["labels"] | own, a["annotations"]], sort_keys=True)
            for body in list(receiver.bodies) for a in body
            if seconds_of(a["endsAt"]) < time.time()}


class Alertmanager(AlertCase):
    def test_it_takes_alerts_their_ends_and_the_watchdog(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        address = f"127.0.0.1:{free_ports(1, self)[0]}"
        (folder / "config.yml").write_text("{route: {receiver: r}, receivers: [{name: r}]}")
        with (folder / "log").open("wb") as log:
            process = self.enterContext(subprocess.Popen(
                ["prometheus-alertmanager", "--config.file=config.yml", "--storage.path=.",
                 f"--web.listen-address={address}", "--cluster.listen-address="],
                cwd=folder, stderr=log))
        self.addCleanup(process.kill)
        await_server("Alertmanager", process, folder / "log",
                     lambda: web.get(address, "/-/ready").check())

        def active():
            return {a["labels"]["alertname"]: a for a in web.get(address, "/api/v2/alerts").json()}

        self.start(1, f"--alertmanager=ops=http://{address}", "--notify-health=ops,chat")
        self.put("é", 90)
        self.sql('CREATE ALERT hot EVERY 100ms NOTIFY ops AS SELECT device AS "a.b" FROM t')
        self.wait("both alerts", lambda: active().keys() >= {"hot", "TidemarkWatchdog"})
        self.assertEqual(active()["hot"]["labels"]["a_b"], "é")
        self.sql("DELETE FROM t")
        self.wait("the end", lambda: "hot" not in active())
        self.assertEqual(self.chat.alerts("TidemarkWatchdog"), [])


class RuleFile(AlertCase):
    def test_prometheus_makes_the_same_transitions_and_series(self):
        ours, theirs = (self.enterContext(Receiver()) for _ in range(2))
        self.start(1, f"--alertmanager=ops={ours.url}")
        self.nodes.run("rules", "load", "defaultdb", str(RULES), "--notify=ops")
        copy = pathlib.Path(self.nodes.folder, "rules.yml")
        copy.write_text(re.sub(".*query_offset.*", "", RULES.read_text()))  # newer than Debian's
        target = {"static_configs": [{"targets": [f"127.0.0.1:{theirs.server_port}"]}]}
        peer = self.enterContext(
            Prometheus("prometheus", "--web.enable-remote-write-receiver").running(
                {"rule_files": [str(copy)], "alerting": {"alertmanagers": [target]}}))
        self.wait("the discovery", lambda: web.get(
            peer.address, "/api/v1/alertmanagers").json()["data"]["activeAlertmanagers"])

        def write(name, samples, **labels):
            series = [messages.Series({"__name__": name, **labels}, samples)]
            messages.write(self.nodes.https[0], "defaultdb", series).check()
            messages.post(peer.address, "/api/v1/write",
                          messages.snappy(messages.request_1(series))).check()

        def now():
            return int(time.time() * 1000)

        def results(text):
            found = [query(url, text, now())
                     for url in (peer.url, f"{self.nodes.url()}/prometheus/defaultdb")]
            return len(found[0]) if found[0] == found[1] else None

        begin = now() - 5000
        for code, step in (("200", 30), ("500", 10)):
            write("requests_total", [(begin + 500 * i, step * i) for i in range(500)],
                  code=code, job="api")
        for instance, free in (("a", 1234567.5), ("b", 0.00042), ("c", 61)):
            write("free_bytes", [(begin, free)], instance=instance)
            write("up", [(begin, 0)], instance=instance, job="api")
        self.wait("equal series", lambda: results("round(job:requests:rate)") == 2)
        self.wait("equal alerts", lambda: results('ALERTS{alertstate="firing"}') == 5
                  and results("ALERTS") == 6)
        end = now() + 1000
        for instance in "abc":
            write("up", [(end, 1)], instance=instance, job="api")
        self.wait("the ends", lambda: min(len(transitions(r)) for r in (ours, theirs)) >= 5)
        self.assertEqual(transitions(ours), transitions(theirs))
        self.wait("no alert", lambda: results("ALERTS") == 0)
        self.sql("DROP RULES 'rules.yml'")
        self.wait("no series", lambda: not self.sql("SELECT * FROM promql('job:requests:rate')"))

    def test_a_rule_records_native_histograms(self):
        self.start()
        histogram = messages.histogram(int(time.time() * 1000), [1, 2], 5.0)
        messages.write(self.nodes.https[0], "defaultdb",
                       [messages.Series({"__name__": "h"}, histograms=[histogram])]).check()
        self.sql("CREATE RULES f (GROUP g (RECORD r OFFSET 0 AS PROMQL 'h * 2'))")
        counts = "SELECT value FROM promql('histogram_count(r)')"
        self.shown(counts, value="6")
        self.sql("DROP RULES f")
        self.wait("a stale marker", lambda: not self.sql(counts))


unittest.main()
