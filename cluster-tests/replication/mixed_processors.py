# SPDX-License-Identifier: Apache-2.0
"""A cluster of amd64 and arm64 nodes must write the same parts and give the same answers.

    mixed_processors.py AMD64_PROGRAMS ARM64_PROGRAMS [unittest options]

scripts/test-arm64 runs it.
"""

import collections
import math
import pathlib
import signal
import struct
import unittest

from harness import messages, take_programs, web
from harness.upgrade_cluster import UpgradeCluster

PROGRAMS = (take_programs(), take_programs())
AMD64, ARM64 = 0, 1  # these are also the numbers of two nodes; the third node is amd64
ROWS = 3000  # in each round
START, DAY = 1_700_006_400, 86_400
SETTINGS = {
    "raft.election_timeout": "10s",  # an emulated node is slow
    "ts.checkpoint.keep": "0",
    "ts.series.retire_min_count": "0",
    "ts.series.retire_interval": "100ms",
    "ts.series.retire_after": "1ms",
}

# The NaN of infinity minus infinity has its sign bit set on amd64, and clear on arm64.
ODD = """(ARRAY['NaN', 'inf', '-inf', '-0', 0, 5e-324, 2.2250738585072014e-308, 1e150, 0.1, NULL,
                9223372036854775808, -2251799813685249, 'inf'::float8 - 'inf']::float8[])"""
COLUMNS = {
    "odd float8": f"{ODD}[1 + i % 13]",
    "infinite float8": "(ARRAY['inf', '-inf', 1]::float8[])[1 + i % 3]",
    "narrow real": "(ARRAY['NaN', '-inf', '-0', 1e-45, 3e30, 21.57]::real[])[1 + i % 6]",
    "cents float8": "(i * 37 % 9001 - 4000) / 100.0",
    "root float8": "sqrt(i::float8)",
    "quarters float8": "i % 401 / 4.0",
    "small int2": "i * 251 % 65536 - 32768",
    "medium int4": "nullif(i % 7, 3) * -1000",
    "large int8": "(9223372036854775807 - i) * (1 - i % 2 * 2)",
    "flag bool": "i % 3 = 0",
    "words text": "repeat(chr(100 + i % 300), i % 5) || '€'",
    "url text": "'https://shop.example/größen/catalog/item?id=' || md5((i % 1700)::text)",
    "visitor int8": "(i * i % 211 - 105) * 87178291199000003",
    "bytes bytea": "decode(md5(i::text), 'hex')",
    "price numeric(12, 3)": "i / -7.0",
    "exact numeric": "i * 1e30 / 7",
    "born date": "date '1969-01-01' + i",
    "clock time": "time '00:00' + i * interval '7.001 s'",
    "span interval": "interval '1 month -1.5 days' * (i / 7.0)",
    "token uuid": "md5(i::text)::uuid",
    "address inet": "inet '192.0.2.0' + i % 256",
    "document jsonb": "jsonb_build_object('é', i, 'zz', ARRAY[i / 3.0])",
    "list float8[]": f"{ODD}[1 + i % 13:]",
}
FIELDS = ", ".join(COLUMNS)
TABLES = ("replacing", "hyper", "ordinary")
SCHEMA = f"""
    CREATE TABLE replacing (ts timestamptz NOT NULL, {FIELDS})
        TAGS (host text NOT NULL) PRIMARY TAGS (host);
    CREATE TABLE hyper (ts timestamptz NOT NULL, {FIELDS}, host text);
    SELECT create_hypertable('hyper', 'ts');
    CREATE TABLE ordinary (ts timestamptz, {FIELDS}, host text, PRIMARY KEY (token));
    CREATE INDEX ON ordinary (words);
    CREATE MATERIALIZED VIEW hours AS
        SELECT time_bucket('1 hour', ts) AS hour, host, min(odd), max(narrow), avg(quarters),
               sum(infinite) AS infinite, sum(large) AS large, last(root, ts)
        FROM replacing GROUP BY 1, 2;
    CREATE MATERIALIZED VIEW sketches AS
        SELECT time_bucket('1 day', ts) AS day, flag, hyperloglog(64, odd) AS odd,
               hyperloglog(64, words) AS words, percentile_agg(quarters), stddev(infinite)
        FROM hyper GROUP BY 1, 2;
    ALTER TABLE replacing KEEP ROWS FOR 90y, 1h FOREVER;
    CREATE DATABASE metrics;"""
QUERIES = [
    *(f"SELECT * FROM {table} ORDER BY ts" for table in TABLES),
    *(f"""SELECT host, count(*), min(odd), max(narrow), sum(infinite), sum(large), avg(quarters),
                 max(words) FROM {table} WHERE odd > 0 GROUP BY 1 ORDER BY 1"""
      for table in TABLES),
    "SELECT * FROM hours ORDER BY 1, 2",
    "SELECT * FROM sketches ORDER BY 1, 2",
    "SELECT * FROM lines ORDER BY time",
    "SELECT odd + 0, count(*) FROM hyper GROUP BY 1 ORDER BY 1",
    "SELECT words, bytes FROM ordinary WHERE words > 'z' ORDER BY 1, 2",
    "SELECT root * cents + root, cents::int2, root::real, root::numeric FROM hyper ORDER BY ts",
    "SELECT stddev(root ORDER BY ts), corr(root, cents ORDER BY ts) FROM ordinary",
]
PROMQL = ["gauge", "rate(counter[5m])", "deriv(counter[5m])", "stddev_over_time(gauge[1m])"]

Header = collections.namedtuple("Header", "group first last")  # see tsdb/store/part.h


class Mixed(unittest.TestCase):
    def start(self, *flags):
        c = self.cluster = self.enterContext(
            UpgradeCluster(PROGRAMS[AMD64], PROGRAMS[AMD64], flags=flags))
        c.lead(AMD64)
        for name, value in SETTINGS.items():
            c.psql(f"SET CLUSTER SETTING {name} = '{value}'")
        c.restart(ARM64, PROGRAMS[ARM64])
        c.psql(SCHEMA, ARM64)
        self.rounds = 0
        return c

    def write_round(self, node):
        """Writes a day of rows, in one long series and many short ones, and changes older rows."""
        c = self.cluster
        first, start = self.rounds * ROWS, START + self.rounds * DAY
        self.rounds += 1
        for table in TABLES:
            c.psql(f"""
                INSERT INTO {table}
                    SELECT to_timestamp({start} + i % {ROWS} * 10), {", ".join(COLUMNS.values())},
                           CASE WHEN i % 5 > 0 THEN 'long' ELSE chr(110 + i % 97) END
                    FROM generate_series({first}, {first + ROWS - 1}) i;
                UPDATE {table} SET odd = odd - odd WHERE quarters = {self.rounds};
                DELETE FROM {table} WHERE host = chr({200 + self.rounds});
                DELETE FROM {table} WHERE ts < to_timestamp({START + self.rounds * 600});""", node)
        c.write_lines("defaultdb", "\n".join(
            f'lines,site={"zéÿ"[i % 3]} v={i / 7}e{i - 150},n={2**64 - 1 - i}u,s="ü" {start + i}'
            for i in range(300)), node)
        gauge = [0.1, -0.0, 1e300, 5e-324, 21.57, math.inf, -math.inf, math.nan, -math.nan]
        times = range(start * 1000, (start + 3000) * 1000, 15_001)
        samples = {"gauge": [(t, gauge[i // 7 % 9]) for i, t in enumerate(times)],
                   "counter": [(t, i % 90 * 1.1) for i, t in enumerate(times)]}
        messages.write(c.https[node], "metrics", [
            messages.Series({"__name__": name}, samples[name]) for name in samples]).check()
        c.psql("REFRESH MATERIALIZED VIEW hours; REFRESH MATERIALIZED VIEW sketches", node)

    def parts(self, node):
        return {path.name: path.read_bytes()
                for path in pathlib.Path(self.cluster.data(node), "tsdb").glob("part-*")}

    def compare_parts(self):
        """Makes a checkpoint, and returns the headers of the parts once all nodes have the same."""
        def equal_parts():
            self.cluster.psql("CHECKPOINT")
            self.cluster.check_agreement()
            try:
                first, second, third = map(self.parts, range(3))
            except FileNotFoundError:
                return None  # a node is deleting obsolete parts
            return first if first and first == second == third else None

        parts = self.cluster.wait("equal parts", equal_parts)
        return {Header(*struct.unpack_from("<HQQ", data, 6)) for data in parts.values()}

    def compare_answers(self):
        c = self.cluster
        for query in QUERIES:
            self.compare_rows(query, *(c.psql(query, node).split("\n") for node in (AMD64, ARM64)))
        for query in PROMQL:
            self.compare_rows(query, *(self.promql(query, node) for node in (AMD64, ARM64)))

    def compare_rows(self, query, amd64, arm64):
        self.assertTrue(any(amd64), query)
        self.assertEqual(len(amd64), len(arm64), query)
        for rows in zip(amd64, arm64):
            self.assertEqual(*rows, query)

    def promql(self, query, node):
        response = web.get(self.cluster.https[node], "/prometheus/metrics/api/v1/query_range",
                           query={"query": query, "start": START, "step": 60,
                                  "end": START + self.rounds * DAY})
        return response.check().json()["data"]["result"][0]["values"]

    def least(self, metric):
        return min(web.metrics(address)[metric] for address in self.cluster.https)

    def snapshot_count(self, node):
        return len(self.cluster.log_lines(node, 0, " installed "))

    def test_each_node_computes_the_same_parts_whichever_leads(self):
        c = self.start()
        seen = set()
        for leader in (AMD64, ARM64, AMD64, ARM64):
            c.lead(leader)
            self.write_round(leader)
            seen |= self.compare_parts()
            c.wait("ended series",
                   lambda: self.compare_parts() and self.least("tidemark_series_ended") > 0)
        self.assertGreater(self.least("tidemark_series_woken_total"), 0)
        self.compare_answers()

        def has_merged():
            c.psql("UPDATE replacing SET flag = NOT flag WHERE root < 30")  # adds parts
            return any(new.group == old.group == 0 and new.first <= old.first <= old.last < new.last
                       for new in self.compare_parts() for old in seen)

        c.wait("a compaction", has_merged, seconds=600)
        c.psql("ALTER TABLE replacing ALTER COLUMN medium TYPE float8; VACUUM", ARM64)
        self.compare_parts()
        self.compare_answers()
        # A node that installs a snapshot has equal parts without computing them.
        self.assertEqual([self.snapshot_count(node) for node in range(3)], [0, 0, 0])

    def test_each_processor_continues_from_a_snapshot_of_the_other(self):
        c = self.start("--test-log-keep=1")
        for leader, away in ((AMD64, ARM64), (ARM64, AMD64)):
            c.lead(leader)
            c.stop(away, signal.SIGKILL)
            before = self.snapshot_count(away)
            self.write_round(leader)
            for number in range(3):  # until the log no longer has the round
                c.psql(f"UPDATE ordinary SET small = {number} WHERE root < 9; CHECKPOINT", leader)
            c.start_with(away, PROGRAMS[away])
            c.wait("a snapshot", lambda: self.snapshot_count(away) > before)
            self.assertEqual(c.leader(), leader)
            self.compare_parts()
        self.write_round(AMD64)
        self.compare_answers()
        self.compare_parts()


if __name__ == "__main__":
    unittest.main(verbosity=2)
