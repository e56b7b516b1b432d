# SPDX-License-Identifier: Apache-2.0
"""Two clusters of three nodes behind real vmagent and Thanos Query, against one node with all data.

test_shards.py PROGRAMS [unittest options]

HAProxy gives each cluster one address, with the configuration of docs/load-balancer.md.
"""

import concurrent.futures
import itertools
import json
import math
import pathlib
import random
import re
import shutil
import signal
import threading
import time
import unittest
import urllib.parse

from testbed import shard_nodes
from harness import ROOT, SqlCluster, messages, take_programs, wait_until, web
from prometheus import go_peer
from testbed.shard_nodes import API, DATABASE, MODES, Shard

PROGRAMS = take_programs()
THANOS, VMAGENT = go_peer("thanos"), go_peer("vmagent")
HAPROXY = shutil.which("haproxy", path="/usr/sbin:/usr/bin")
END = int(time.time()) // 3600 * 3600 - 3600
START = END - 2 * 3600
INSTANCES = 12

SELECTORS = ["heat", 'heat{zone="z1"}', 'heat{instance=~"i[1-4]",job!="db"}', 'heat{rack=""}',
             'heat{rack!~"r.*"}', '{__name__=~"heat|limit",job="db"}', "visitor", "odd",
             "heat offset 10m", f"heat @ {END - 900}", 'heat{note="é\\"\\n"}']
AGGREGATES = [f"{name} {by} ({inner})"
              for name in ("sum", "min", "max", "avg", "count", "stddev", "group")
              for by, inner in (("", "heat"), ("by (zone)", "heat"), ("by (job)", "visitor"),
                                ("by (instance, code)", "rate(work_total[5m])"))]
WINDOWS = [*(f"{name}(work_total[7m])" for name in ("rate", "irate", "increase", "changes")),
           *(f"{name}(heat[10m])" for name in ("delta", "idelta", "deriv")),
           *(f"{name}_over_time({metric}[15m])" for metric in ("heat", "visitor") for name in (
               "avg", "min", "max", "sum", "count", "last", "stddev", "present")),
           "quantile_over_time(0.9, heat[20m])", "predict_linear(heat[20m], 600)",
           "max_over_time(rate(work_total[5m])[30m:1m])", "avg_over_time(sum(heat)[20m:2m])"]
OTHERS = ["heat / limit", "heat > bool 50", "heat > 50", "-heat", "heat and on (instance) visitor",
          "heat unless on (instance) visitor", "heat or limit", "sum(heat) / sum(limit)",
          "heat - on (zone) group_left avg by (zone) (heat)", "heat / scalar(max(heat))",
          "rate(work_total[5m]) * on (instance) group_left (version) build_info",
          "topk(3, heat)", "bottomk by (zone) (1, heat)", "quantile(0.5, heat)",
          'count_values("value", limit)', "count(count by (zone) (heat))", "absent(nothing)",
          "absent_over_time(nothing[5m])", "clamp(heat, 20, 60)", "round(heat)", "timestamp(heat)",
          'label_replace(heat, "number", "$1", "instance", "i(.*)")',
          "sum without (instance, shard) (heat)",
          "histogram_quantile(0.9, sum by (le) (rate(wait_bucket[5m])))",
          "histogram_quantile(0.5, rate(wait_bucket[5m]))", "native", "sum(native)",
          "histogram_quantile(0.9, sum(rate(native[5m])))", "histogram_count(rate(native[5m]))"]
QUERIES = [*SELECTORS, *AGGREGATES, *WINDOWS, *OTHERS]


def path_of(route, **parameters):
    return f"{route}?{urllib.parse.urlencode(parameters)}"


def all_paths():
    for text in QUERIES:
        yield path_of("query", query=text, time=END - 600)
        yield path_of("query_range", query=text, start=START + 1800, end=END, step=300)
    period = {"start": START, "end": END}
    lists = ["labels", *(f"label/{name}/values" for name in ("__name__", "instance", "zone"))]
    yield from (path_of(route, **period) for route in lists)
    for route, match in itertools.product([*lists, "series"], ("visitor", '{job="db"}')):
        yield path_of(route, **period, **{"match[]": match})


def float_series(number):
    """One instance. Its counters reset, and its visitors end with a stale marker or without one."""
    rng = random.Random(number)
    times = [s * 1000 + rng.randrange(1, 900) for s in range(START, END, 30)]
    own = {"instance": f"i{number}", "job": ("api", "db")[number % 2], "zone": f"z{number % 3}",
           **({"rack": "r1", "note": 'é"\n'} if number % 4 == 0 else {})}

    def series(name, values, at=times, **labels):
        return messages.Series({"__name__": name, **own, **labels}, list(zip(at, values)))

    yield series("heat", [rng.uniform(0, 100) for _ in times])
    yield series("limit", itertools.repeat(100 + number % 3))
    yield series("build_info", itertools.repeat(1), version=f"v{number % 2}")
    yield series("odd", [rng.choice([math.inf, -math.inf, 0, 5e-324, 1e300]) for _ in times])
    for code in ("200", "500"):
        totals = itertools.accumulate(rng.randrange(50) for _ in times)
        yield series("work_total", [total % 2500 for total in totals], code=code)
    for share, bound in enumerate(("0.1", "1", "10", "+Inf")):
        yield series("wait_bucket", itertools.count(0, number + min(share, 2) * 9), le=bound)
    for first in range(number, len(times) - 20, 35) if number % 3 else ():
        values = [rng.random() for _ in range(20)] + [messages.STALE] * (first % 2)
        yield series("visitor", values, times[first:], id=str(first))


def native_series(number):
    return messages.Series({"__name__": "native", "instance": f"i{number}"}, histograms=[
        messages.histogram(s * 1000 + 7, [i, i * (number + 1), 2 * i], 2.5 * i)
        for i, s in enumerate(range(START, END, 30), 1)])


def flatten(value):
    """The numbers of a sample, a histogram or a list of those."""
    if isinstance(value, dict):
        value = [value[key] for key in sorted(value)]
    if isinstance(value, list):
        return [number for item in value for number in flatten(item)]
    return [float(value)]


def comparable(data):
    """Sorted pairs of labels and numbers, without the external label."""
    def key(labels):
        return sorted(pair for pair in labels.items() if pair[0] != "shard")

    if isinstance(data, list):
        return sorted((key(item) if isinstance(item, dict) else item, [])
                      for item in data if item != "shard")
    return sorted((key(row.pop("metric")), flatten(row)) for row in data["result"])


def balancer(shard):
    manual = (ROOT / "docs/load-balancer.md").read_text()
    defaults = re.search(r"defaults\n.*?(?= *listen)", manual, re.DOTALL)[0]
    lines = [re.sub(r" check-ssl ca-file \S+", "", defaults)]
    shard.http_address, shard.thanos_address = (shard_nodes.free_address() for _ in range(2))
    for name, front, backs in (("http", shard.http_address, shard.https),
                               ("thanos", shard.thanos_address, shard.thanos)):
        lines += [f"listen {name}", f"bind {front}", *(
            f"server n{i} {back} port {shard.https[i].split(':')[1]}"
            for i, back in enumerate(backs))]
    path = pathlib.Path(shard.folder, "haproxy.cfg")
    path.write_text("\n".join(lines) + "\n")
    return shard_nodes.serving([HAPROXY, "-db", "-f", path], shard.http_address, "/readyz")


@unittest.skipUnless(THANOS and VMAGENT and HAPROXY,
                     "skipped: Thanos, vmagent or HAProxy is missing; run scripts/nightly shards")
class Shards(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        enter = cls.enterClassContext
        cls.whole = enter(SqlCluster(PROGRAMS))
        cls.shards = [enter(Shard(PROGRAMS, name, 3)) for name in "ab"]
        for shard in cls.shards:
            enter(balancer(shard))
        cls.load(enter(shard_nodes.vmagent(VMAGENT, cls.shards)))
        cls.queriers = {mode: enter(shard_nodes.thanos(THANOS, cls.shards, mode)) for mode in MODES}

    @classmethod
    def load(cls, agent):
        def stored(cluster):
            found = messages.read(cluster.https[0], f"/prometheus/{DATABASE}")
            return sum(map(len, found.values()))

        for number in range(INSTANCES):
            floats, native = list(float_series(number)), native_series(number)
            messages.write(cls.whole.https[0], DATABASE, [*floats, native]).check()
            # vmagent does not pass native histograms on unchanged.
            messages.write(cls.shards[number % 2].http_address, DATABASE, [native]).check()
            messages.post(agent.address, "/api/v1/write",
                          messages.snappy(messages.request_1(floats))).check()
        total = stored(cls.whole)
        wait_until("all samples", lambda: sum(map(stored, cls.shards)) == total)
        cls.shards[0].psql("CHECKPOINT")

    def setUp(self):
        wait_until("Thanos to know the shards", lambda: all(
            shard_nodes.knows_all(querier, self.shards) for querier in self.queriers.values()))

    def expect_same(self, mode, path):
        answer = web.get(self.queriers[mode].address, "/api/v1/" + path).check().json()
        self.assertEqual([w for w in answer.get("warnings", []) if "PromQL info" not in w], [])
        found = comparable(answer["data"])
        wanted = comparable(web.get(self.whole.https[0], API + path).check().json()["data"])
        self.assertTrue(wanted)
        self.assertEqual([(labels, len(numbers)) for labels, numbers in found],
                         [(labels, len(numbers)) for labels, numbers in wanted])
        for (labels, numbers), (_, others) in zip(found, wanted):
            for a, b in zip(numbers, others):
                self.assertTrue(math.isclose(a, b, rel_tol=1e-10, abs_tol=1e-12), (labels, a, b))

    def test_each_instance_is_on_one_shard(self):
        path = API + path_of("label/instance/values", **{"match[]": '{job!=""}'})
        a, b = (web.get(shard.http_address, path).check().json()["data"] for shard in self.shards)
        self.assertTrue(a and b)
        self.assertEqual(len(a + b), INSTANCES)

    def test_queries_and_lists_equal_those_of_one_cluster(self):
        paths = list(all_paths())
        self.assertGreaterEqual(len(paths), 200)
        for mode, path in itertools.product(MODES, paths):
            with self.subTest(mode=mode, path=urllib.parse.unquote_plus(path)):
                self.expect_same(mode, path)

    def test_a_killed_leader_fails_no_query(self):
        path = path_of("query", query="sum by (zone) (rate(work_total[5m]))", time=END)
        ending, counts = threading.Event(), dict.fromkeys(MODES, 0)

        def ask(mode):
            while not ending.wait(0.01):
                self.expect_same(mode, path)
                counts[mode] += 1

        def await_answers():
            before = dict(counts)
            wait_until("answers", lambda: any(reader.done() for reader in readers) or all(
                counts[mode] > before[mode] + 5 for mode in MODES))

        with concurrent.futures.ThreadPoolExecutor() as pool:
            readers = [pool.submit(ask, mode) for mode in MODES]
            try:
                # Each node leads in turn, so the node that Thanos is connected to dies too.
                for shard, node in itertools.product(self.shards, range(3)):
                    shard.run("node", "transfer", f"n{node + 1}", check=False)
                    await_answers()
                    leader = shard.await_leader()
                    shard.stop(leader, signal.SIGKILL)
                    await_answers()
                    shard.start(leader)
                    shard.wait("a healthy cluster", shard.healthy)
            finally:
                ending.set()
            for reader in readers:
                reader.result()

    def test_a_dead_shard_is_an_error_or_a_warning(self):
        def expect_complaint(querier):
            for path in (path_of("query", query="count(heat)", time=END), "label/instance/values"):
                answer = json.loads(querier.get("/api/v1/" + path)[1])
                self.assertTrue(answer.get("error") or answer.get("warnings"), (path, answer))

        self.addCleanup(self.shards[1].start_all)
        for node in range(3):
            self.shards[1].stop(node, signal.SIGKILL)
        for querier in self.queriers.values():
            expect_complaint(querier)
            wait_until("Thanos to notice", lambda: not shard_nodes.knows_all(querier, self.shards))
            expect_complaint(querier)
        with shard_nodes.thanos(THANOS, self.shards, "local") as started_later:
            expect_complaint(started_later)
        with shard_nodes.thanos(THANOS, self.shards, "distributed") as started_later:
            wait_until("the metric for the manual's alert", lambda: 1 == sum(
                value for name, value in web.metrics(started_later.address).items()
                if re.match(r'thanos_store_nodes_grpc_connections.*store_type="store"', name)))


if __name__ == "__main__":
    unittest.main()
