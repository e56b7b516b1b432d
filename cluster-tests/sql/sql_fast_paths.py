# SPDX-License-Identifier: Apache-2.0
"""Takes every fast path, and compares with a node on which it is off.

sql_fast_paths.py PROGRAMS Together   all paths off at once
sql_fast_paths.py PROGRAMS Singly     each path off while the others are on
"""

import os
import pathlib
import re
import subprocess
import unittest

from harness import ROOT, WAIT_SECONDS, SqlCluster, messages, take_programs, web
from harness.upgrade_cluster import UpgradeCluster
from testbed import fast_paths

PROGRAMS = take_programs()
# All floats are halves, so that the order of a sum does not matter.
TABLES = """
CREATE TABLE big (id int PRIMARY KEY, k int, day date, word text);
INSERT INTO big SELECT i, i % 50, date '2024-01-01' + i % 900, 'w' || i % 7
    FROM generate_series(1, 17000) i;
CREATE TABLE visits (day timestamp NOT NULL, k int, word text) WITH (tsdb.hypertable);
INSERT INTO visits SELECT day, k, word FROM big WHERE id < 500;
CREATE TABLE keyed AS SELECT generate_series(0, 100000) k;
CREATE INDEX ON keyed (k);
CREATE TABLE documents (d jsonb);
COPY documents FROM STDIN;
{"bb":[1,2.50],"a":{"y":null,"x":"z"}}
\\.
CREATE TABLE small (k int, name text, brand text);
INSERT INTO small SELECT i, 'n' || i % 5, 'b' || i % 3 FROM generate_series(1, 150) i;
INSERT INTO small VALUES (0, 'it''s', NULL);
"""
LINES = [f"m,host=h{i % 2} v={i % 19 / 2} {1000 + i // 2}" for i in range(6000)]
SAMPLES = [messages.Series({"__name__": "up", "job": f"j{i % 2}", "pod": f"p{i}"},
                           [(1000 * t, t * i % 11 / 2) for t in range(1000, 1200)])
           for i in range(8)]
# The plans of these queries show whether the path is taken.
PLANNED = {
    "subquery_joins": "SELECT count(*) FROM small s"
                      " WHERE EXISTS (SELECT FROM small t WHERE t.k = s.k + 9)",
    "batched_subqueries": "SELECT sum(n) FROM small s, LATERAL (SELECT count(*) n FROM small t"
                          " WHERE t.k BETWEEN s.k AND s.k + 3) x",
    "lateral_lifts": "SELECT count(*) FROM small s,"
                     " generate_series(1, s.k % 3) g JOIN small t ON t.k = g",
    "join_order": "SELECT count(*) FROM small a, small b, small c WHERE a.k = c.k AND b.k = c.k",
    "or_conditions": "SELECT count(*) FROM small a, small b"
                     " WHERE a.k = b.k AND a.name = 'n1' OR a.k = b.k AND b.brand = 'b1'",
    "anti_joins": "SELECT count(*) FROM small s LEFT JOIN small t ON t.k > s.k WHERE t.k IS NULL",
    "range_joins": "SELECT count(*) FROM small a JOIN small b ON b.k BETWEEN a.k AND a.k + 2",
    "merge_joins": "SELECT sum(a.v + b.v) FROM m a JOIN m b USING (host, time)",
    "join_keys": "SELECT sum(b.k) FROM small s JOIN big b ON b.id = s.k WHERE name = 'n1'",
    "key_filters": "SELECT sum(id) FROM small JOIN big USING (k) WHERE name = 'n1'",
    "index_scans": "SELECT * FROM big WHERE id > 77 ORDER BY id LIMIT 3",
    "newest_rows": "SELECT DISTINCT ON (host) host, v FROM m ORDER BY host, time DESC",
    "top_rows": "SELECT DISTINCT ON (name) name, k FROM small ORDER BY name, k DESC",
    "early_groups": "SELECT name, brand, avg(id) FROM big JOIN small USING (k)"
                    " GROUP BY 1, 2 ORDER BY 1, 2",
    "shared_conditions": "WITH w AS (SELECT k, sum(id) n FROM big GROUP BY k)"
                         " SELECT a.n, b.n FROM w a, w b WHERE a.k = 1 AND b.k = 2",
    "shifted_sums": "SELECT sum(k + 1), sum(k + 2), sum(k - 3) FROM big",
    "dependent_keys": "SELECT word, id, count(*) FROM big JOIN small ON small.k % 50 = big.k"
                      " GROUP BY 1, 2 ORDER BY 3 DESC, 2 DESC LIMIT 9",
    "semi_joins": "SELECT count(DISTINCT a.k) FROM small a JOIN small b"
                  " ON a.name = b.name AND a.brand <> b.brand",
}
QUERIES = [
    *PLANNED.values(),
    "SELECT upper(word), sum(extract(month FROM day)) FROM big GROUP BY 1 ORDER BY 1",
    "SELECT sum(a.k * b.k) FROM big a JOIN big b ON a.id * 3 = b.id * 2",
    "SELECT count(*) FROM small a JOIN small b ON a.k = b.k OR a.name = b.name",
    "SELECT sum(cardinality(ARRAY(SELECT 1 FROM small t WHERE t.k = s.k OR t.name = s.name)))"
    " FROM small s",
    "SELECT id / 2, avg(k) FROM big GROUP BY 1 ORDER BY sum(k) DESC, 1 LIMIT 3",
    "SELECT id FROM big ORDER BY day, id",
    "SELECT max(word), count(*) FROM visits WHERE k % 20 = 3",
    "SELECT k FROM keyed WHERE k = 77",
    "SELECT d FROM documents",
    "SELECT host, min(v), count(v) FROM m GROUP BY 1 ORDER BY 1",
    "SELECT sum(value) FROM samples WHERE labels::jsonb ->> 'pod' = 'p3'",
    "SET work_mem = '64kB'; SELECT sum(n * id) FROM small"
    " JOIN (SELECT id, sum(k) n FROM big GROUP BY id) g ON n = k",
]
PROMQL = ["sum(sum_over_time(up[100s]))", "sum(quantile_over_time(0.5, up[100s]))"]
NEED_TWO_CORES = {"line_pieces"}  # which a node may lack


def write(cluster, node):
    cluster.psql(TABLES, node)
    for lines in LINES[:2], LINES[2:]:  # the first request creates the table
        cluster.write_lines("defaultdb", "\n".join(lines), node)
    for series in SAMPLES[:1], SAMPLES[1:]:
        messages.write(cluster.https[node], "defaultdb", series).check()
    cluster.psql("CHECKPOINT", node)


def ask(cluster, node, statements):
    return cluster.psql(";\n\\echo ---\n".join(statements), node).split("---")


def read(cluster, node):
    def prometheus(path, **query):
        return web.get(cluster.https[node], f"/prometheus/defaultdb/api/v1/{path}",
                       query={"start": 1000, "end": 1200, **query}).check().json()["data"]

    return {**dict(zip(QUERIES, ask(cluster, node, QUERIES), strict=True)),
            **{text: prometheus("query_range", query=text, step=5) for text in PROMQL},
            "jobs": prometheus("label/job/values")}


class Outcome:
    """Of one node with the paths 'off'."""

    def __init__(self, off):
        cluster = SqlCluster(PROGRAMS, flags=["--test-parallel"])
        used = pathlib.Path(cluster.folder, "used")
        cluster.variables[0] = {fast_paths.OFF: off, fast_paths.USED: str(used)}
        with cluster:
            write(cluster, 0)
            self.answers = read(cluster, 0)
            plans = ask(cluster, 0, [f"EXPLAIN {query}" for query in PLANNED.values()])
            self.plans = dict(zip(PLANNED, plans, strict=True))
            self.used = set(used.read_text().split())


class Comparison(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.fast = Outcome("")

    def compare(self, off, names):
        general = Outcome(off)
        self.assertEqual(general.used & names, set())
        self.assertEqual([name for name in names & set(PLANNED)
                          if general.plans[name] == self.fast.plans[name]], [])
        for query, answer in self.fast.answers.items():
            self.assertEqual(general.answers[query], answer, query)


class Together(Comparison):
    def test_the_load_takes_every_path(self):
        self.assertEqual(set(fast_paths.names()) - self.fast.used - NEED_TWO_CORES, set())

    def test_the_general_paths_give_the_same_answers(self):
        self.compare("all", set(fast_paths.names()))

    def test_nodes_with_different_switches_have_one_state(self):
        cluster = UpgradeCluster(PROGRAMS, PROGRAMS)
        cluster.variables[0] = {fast_paths.OFF: "all"}
        with cluster:
            write(cluster, cluster.await_leader())
            cluster.psql("UPDATE m SET v = 1 WHERE v = 2; DELETE FROM big WHERE k = 3; CHECKPOINT")
            cluster.check_agreement()

    def test_a_node_refuses_an_unknown_name(self):
        done = subprocess.run([f"{PROGRAMS}/tidemarkd", "--version"], capture_output=True,
                              env=os.environ | {fast_paths.OFF: "repeats,repeat"}, text=True,
                              timeout=WAIT_SECONDS, check=False)
        self.assertEqual(done.returncode, 2)
        self.assertIn("no fast path 'repeat'", done.stderr)

    def test_the_manual_lists_every_path(self):
        page = (ROOT / "docs/internals/fast-paths.md").read_text()
        self.assertEqual(re.findall(r"(?m)^\| `([a-z_]+)` \|", page), fast_paths.names())


class Singly(Comparison):
    def test_no_path_relies_on_another(self):
        for name in fast_paths.names():
            with self.subTest(name):
                self.compare(name, {name})


if __name__ == "__main__":
    unittest.main()
