# SPDX-License-Identifier: Apache-2.0
"""The sources of metrics stay apart, and each sample is stored or in the write account.

test_sources.py PROGRAMS [unittest options]
"""

import http.server
import json
import pathlib
import tempfile
import threading
import time
import unittest

import grpc

from harness import ROOT, WAIT_SECONDS, SqlCluster, messages, take_programs
from harness.messages import Series, field, fields, histogram, snappy

PROGRAMS = take_programs()
START = int(time.time() - 200) * 1000
OTLP = "otlp/v1/metrics"
JSON = {"Content-Type": "application/json; charset=utf-8"}


def series(name, seconds, **labels):
    return Series({"__name__": name, **labels}, [(START + s * 1000, s) for s in seconds])


def gauge(resource, second, value, **labels):
    point = (messages.fixed(3, (START + second * 1000) * 10**6) + messages.fixed(6, value) +
             messages.attributes(7, labels))
    return messages.otlp_request(resource, [messages.otlp_metric("m", "", 5, [point])])


PODS = b"".join(gauge({"k8s.pod.name": f"p{i}", "os": "x"}, 0, i) for i in range(3))


class Source(http.server.BaseHTTPRequestHandler):
    """Answers reads with the server's statuses, the last of which stays."""

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.server.seen = self.headers
        statuses = self.server.statuses
        status = statuses.pop(0) if len(statuses) > 1 else statuses[0]
        self.send_response(status)
        self.send_header("Retry-After", len(statuses) - 1)
        self.end_headers()
        found = messages.request_1([series("m", [0], team="t", pod="a")])
        self.wfile.write(snappy(field(1, found)) if status == 200 else b"not now")

    def log_message(self, *_):
        pass


class Sources(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(SqlCluster(PROGRAMS))

    def setUp(self):
        self.database = self.id().rpartition(".")[2][:50]

    def sql(self, text):
        return self.nodes.psql(text, 0, self.database).splitlines()

    def account(self):
        return self.sql("SELECT relname, reason, total FROM tidemark_write_account "
                        f"WHERE datname = '{self.database}' ORDER BY 1, 2")

    def rows(self, name="m"):
        return self.sql(f"SELECT labels, value FROM samples WHERE __name__ = '{name}' ORDER BY 2")

    def post(self, route, body, status=200, headers=None):
        response = messages.post(self.nodes.https[0], f"/prometheus/{self.database}/api/v1/{route}",
                                 body, headers)
        self.assertEqual(response.status, status, response.body)
        return response

    def write(self, *all_series, options="", status=204):
        return self.post(f"write{options}", snappy(messages.request_1(all_series)), status)

    def export(self, message, *metadata, compression=grpc.Compression.Gzip):
        with grpc.insecure_channel(self.nodes.clients[0], [("grpc.enable_http_proxy", 0)]) as c:
            return c.unary_unary("/opentelemetry.proto.collector.metrics.v1.MetricsService/Export")(
                message, WAIT_SECONDS, [("tidemark-database", self.database), *metadata],
                compression=compression)

    def test_the_second_sender_loses_only_what_the_first_has(self):
        def scrapes(replica, seconds):
            own = {"cluster": "eu", "__replica__": replica}
            return [series("es", seconds, **own | {"cluster": "logs"}), series("m", seconds, **own),
                    Series({"__name__": "h", **own}, (),
                           [histogram(START + s * 1000, [1], 1.0) for s in seconds])]

        self.write(*scrapes("a", [180, 0, 60, 120]))
        self.sql("CHECKPOINT")
        response = self.write(*scrapes("b", [15, 75]),
                              series("", [15], cluster="eu", __replica__="b"),
                              series("n", [15], cluster="eu", __replica__="b"), status=400)
        self.assertEqual(response.headers["X-Prometheus-Remote-Write-Samples-Written"], "5")
        self.assertEqual(self.sql("SELECT __name__, count(*) FROM samples GROUP BY 1 ORDER BY 1"),
                         ["es|4", "m|4", "n|1"])
        self.assertEqual(self.account(), ["histograms|pair_duplicate|2", "samples|invalid_sample|1",
                                          "samples|pair_differs|1", "samples|pair_duplicate|4"])

    def test_a_table_with_finer_times_and_other_tags_keeps_one_sender(self):
        self.nodes.psql(f"CREATE DATABASE {self.database}")
        self.sql("CREATE TABLE samples (time timestamptz(9) NOT NULL, note text DEFAULT 'x', "
                 "value float8) TAGS (labels text, site text NULL, instance text NULL, job text "
                 "NULL, __name__ text) PRIMARY TAGS (labels, site, instance, job, __name__)")
        self.write(series("m", [0, 10, 20], cluster="eu", __replica__="a"))
        self.write(series("m", [5], cluster="eu", __replica__="b"))
        self.assertEqual(self.account(), ["samples|pair_duplicate|1"])

    def test_senders_that_cannot_be_compared_are_stored_and_reported(self):
        a, b = (series("m", [i], cluster="eu", __replica__=name) for i, name in enumerate("ab"))
        self.write(a, b)
        self.assertEqual((len(self.rows()), self.account()), (2, ["samples|pair_unchecked|2"]))
        self.sql("DROP TABLE samples CASCADE; CREATE TABLE samples (time timestamptz, "
                 "value float8, __name__ text, job text, instance text, labels text)")
        self.write(a)
        self.write(b)
        self.assertEqual((len(self.rows()), self.account()), (2, ["samples|pair_unchecked|3"]))

    def test_a_replica_without_a_cluster_is_stored_and_reported(self):
        self.write(series("m", [0], clutser="eu", __replica__="a"))
        self.assertEqual((len(self.rows()), self.account()), (1, ["samples|pair_unchecked|1"]))

    def test_the_labels_of_a_pair_can_be_set_for_writes_and_reads(self):
        def read(matcher):
            request = messages.read_request([("__name__", "=~", ".+"), matcher], 0, 2**50)
            found = messages.read_response(self.post(f"read{options}", snappy(request)).body)
            return sorted(dict(labels)["__name__"] for labels in found)

        for cluster, replica, options in (("cluster", "__replica__", ""),
                                          ("team", "pod", "?cluster_label=team&replica_label=pod")):
            for name, seconds in ("a", [0, 10, 20]), ("b", [5]):
                self.write(series("m", seconds, **{cluster: "c", replica: name}), options=options)
                self.write(series(name, [0], **{replica: name}), series("x", [0]), options=options)
            self.assertEqual(self.rows(), [f'{{"{cluster}":"c"}}|{s}' for s in (0, 10, 20)])
            self.assertEqual(read((replica, "=", "b")), ["b", "m"])
            self.assertEqual(read((replica, "=", "")), ["m", "x"])
            self.assertEqual(read((replica, "!=", "")), ["a", "b"])
            self.sql("DROP TABLE samples, replicas CASCADE")
        self.assertIn(b"replica_label", self.write(options="?replica_label=job", status=400).body)

    def test_each_lost_sample_has_one_reason(self):
        self.write(series("m", [0]))
        self.sql("ALTER TABLE samples SET RETENTIONS = 1d")
        self.write(Series({"__name__": "m"}, [(START + 1, 1), (START + 1, 2)]),
                   series("m", [-10**6]), series("", [1]),
                   Series({"__name__": "h"}, (), [histogram(START, [1], 1.0, -9)]), status=400)
        self.post(OTLP, messages.otlp_request({}, [messages.otlp_metric("d", "", 7, [b""], 1)]))
        self.assertEqual(self.account(), [
            "histograms|invalid_sample|1", "samples|delta_temporality|1", "samples|expired|1",
            "samples|invalid_sample|1", "samples|replaced|1"])

    def test_resources_that_share_a_series_are_reported(self):
        partial = dict(fields(dict(fields(self.post(OTLP, PODS).body))[1]))
        self.assertEqual(list(partial), [2])
        self.assertRegex(partial[2], b"service.instance.id.*tidemark-promote")
        self.assertEqual(len(self.rows("target_info")), 3)
        hosts = [gauge({"service.name": "shop", "host.name": host}, 10 * i, 1)
                 for i, host in enumerate("abab")]
        self.assertEqual([bool(self.export(body)) for body in hosts], [False, False, True, True])
        self.assertEqual(self.account(), ["samples|replaced|2", "samples|resources_share_series|4"])

    def test_points_that_differ_only_in_a_replaced_attribute_are_reported(self):
        def warnings(resource):
            return [bool(self.export(gauge(resource, 10 * i, 1, job=job)))
                    for i, job in enumerate("aba")]
        self.assertEqual(warnings({}), [False] * 3)
        self.assertEqual(warnings({"service.name": "shop"}), [False, False, True])

    def test_resources_that_replace_each_other_in_a_large_batch_are_counted(self):
        self.post(OTLP, b"".join(gauge({"host.name": host}, 0, host, path=f"{i:05000}")
                                 for host in (1, 2) for i in range(400)))
        self.assertEqual(self.account(),
                         ["samples|replaced|400", "samples|resources_share_series|400"])

    def test_samples_that_replace_each_other_in_a_large_write_are_counted(self):
        self.write(series("m", [0]))
        self.write(*(Series({"__name__": "m", "path": f"{i:05000}"}, [(START, value)])
                     for value in (1, 2) for i in range(400)))
        self.assertEqual(self.account(), ["samples|replaced|400"])

    def test_promoted_attributes_keep_resources_apart(self):
        body = PODS + gauge({"k8s.pod.name": "outer"}, 0, 3, k8s_pod_name="p3")
        header = ("tidemark-promote", "absent, k8s.pod.name")
        for send in (lambda: self.post(f"{OTLP}?promote=k8s.pod.name,o", body).body,
                     lambda: self.post(OTLP, body, headers=dict([header])).body,
                     lambda: self.export(body, header)):
            self.assertEqual(send(), b"")
            self.assertEqual(self.rows(), [f'{{"k8s_pod_name":"p{i}"}}|{i}' for i in range(4)])
            self.sql("TRUNCATE samples")
        self.post(f"{OTLP}?promote=*", gauge({"service.name": "shop", "job": "j", "os": "x"}, 0, 1))
        self.assertEqual(self.rows(), ['{"os":"x","service_name":"shop"}|1'])
        self.assertEqual(self.account(), [])

    def test_json_gives_the_rows_of_protobuf(self):
        tables = ("SELECT * FROM samples; SELECT * FROM histograms; "
                  "SELECT name, type, unit, help FROM metadata")
        self.post(OTLP, messages.otlp_of_every_kind(5))
        expected = sorted(self.sql(tables))
        self.database += "_2"
        text = (ROOT / "ingest/test/corpus/otlp_json/every-kind").read_bytes()
        self.assertEqual(self.post(OTLP, text, headers=JSON).body, b"{}")
        self.assertEqual((sorted(self.sql(tables)), len(expected)), (expected, 17))
        partial = json.loads(self.post(OTLP, text.replace(b"CUMULATIVE", b"DELTA"), 200, JSON).body)
        self.assertEqual(partial["partialSuccess"]["rejectedDataPoints"], "1")
        self.assertIn("byte 9", json.loads(self.post(OTLP, text[:9], 400, JSON).body)["message"])

    def test_exporters_get_advice_in_a_status(self):
        refused = ("SELECT coalesce(sum(total), 0) FROM tidemark_write_account "
                   "WHERE reason = 'request_refused'")
        before = int(self.nodes.psql(refused))
        for header in ("Content-Type", "Content-Encoding"):
            response = self.post(OTLP, PODS, 415, {header: "other"})
            self.assertEqual(response.headers["Content-Type"], "application/x-protobuf")
            self.assertIn(b"must be", dict(fields(response.body))[2])
        with self.assertRaisesRegex(grpc.RpcError, "compression to gzip or none"):
            self.export(PODS * 9, compression=grpc.Compression.Deflate)
        self.assertEqual(int(self.nodes.psql(refused)) - before, 3)

    def test_grpc_takes_batches_as_large_as_http(self):
        body = b"".join(gauge({}, 0, i, pod=f"{i:05000}") for i in range(1000))
        for compression in (grpc.Compression.Gzip, grpc.Compression.NoCompression):
            self.assertEqual(self.export(body, compression=compression), b"")
        self.assertEqual(self.sql("SELECT count(*) FROM samples"), ["1000"])
        with self.assertRaisesRegex(grpc.RpcError, "33554432 bytes.*send_batch_max_size"):
            self.export(body * 7)

    def copy(self, statuses, *flags):
        with http.server.HTTPServer(("127.0.0.1", 0), Source) as self.source:
            self.source.statuses = statuses
            threading.Thread(target=self.source.serve_forever, args=[0.01]).start()
            try:
                return self.nodes.run(
                    "prometheus", "copy", f"http://127.0.0.1:{self.source.server_port}",
                    f"{self.nodes.url(0)}/prometheus/{self.database}", f"--from={START}",
                    f"--until={START + 1000}", *flags, check=False)
            finally:
                self.source.shutdown()

    def test_a_copy_sends_its_token_and_headers_and_outlasts_throttling(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "token").write_text("word\n")
        (folder / "header").write_text("X-Key: k\n")
        done = self.copy([429, 429, 200], f"--source-token-file={folder}/token",
                         "--source-header=X-Scope-OrgID: t", f"--source-header=@{folder}/header",
                         "--cluster-label=team", "--replica-label=pod")
        self.assertEqual((done.returncode, self.rows()), (0, ['{"team":"t"}|0']), done.stderr)
        self.assertEqual([self.source.seen[h] for h in ("Authorization", "X-Scope-OrgID", "X-Key")],
                         ["Bearer word", "t", "k"])

    def test_a_copy_that_cannot_begin_says_why(self):
        for status, flags, words in ((400, [], "VictoriaMetrics"), (401, [], "--source-token-file"),
                                     (200, ["--source-header=A: b\r\nC: d"], "one line")):
            done = self.copy([status], *flags)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(words, done.stderr)
            self.assertNotIn("continues", done.stderr)


if __name__ == "__main__":
    unittest.main()
