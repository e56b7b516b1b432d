# SPDX-License-Identifier: Apache-2.0
"""Compares unordered scans of hypertables with a node that reads series by series."""

import os
import pathlib
import unittest

from harness import SqlCluster, take_programs
from testbed import fast_paths

PROGRAMS = take_programs()
MORE_COLUMNS = ("url text", "kind varchar(9)", "x float8", "price numeric(8, 2)", "doc jsonb")
# Sites differ greatly in size, and times repeat. Floats are halves, so that sums are exact.
NARROW = ("timestamptz '2026-01-01' + i * 7919 % 5000 * interval '1 min',"
          " CASE WHEN i % 3 = 0 THEN 1 ELSE i * 31 % 307 * (i % 11) / 10 END, i,"
          " nullif(i * 13 % 300 - 5, 7)")
WIDE = (f"{NARROW}, CASE i % 9 WHEN 0 THEN '' WHEN 1 THEN NULL ELSE 'https://shop.example/'"
        " || repeat(md5((i % 900)::text), 1 + i % 2) END, nullif('k' || i % 5, 'k4'),"
        " CASE WHEN i % 4001 = 0 THEN 'NaN' ELSE nullif(i % 77 - 30, 1) / 2.0 END, i % 501 / 4.0,"
        " CASE WHEN i % 7 > 0 THEN jsonb_build_object('a', i % 6) END")
FILTERS = ["true", "n <> 0", "n IS NULL", "id = 4321", "id IN (5, 4400, NULL, 9001)", "x > 20",
           "site = 1", "site % 2 = 0 AND kind <> 'k1'", "url LIKE '%ab_d%'", "kind LIKE '%2'",
           "url > 'https://shop.example/e' AND n + site < 40", "kind IN ('k0', 'k3') AND url = ''",
           "ts >= '2026-01-02' AND ts < '2026-01-03' AND doc ->> 'a' = '2'"]
SHAPES = [
    "SELECT count(*), count(url), sum(n), min(n), max(x), sum(price), min(ts) FROM e WHERE {}",
    "SELECT max(ts) FROM e WHERE {}",
    "SELECT site / 9, date_trunc('day', ts), count(*), sum(x) FROM e WHERE {} GROUP BY 1, 2"
    " ORDER BY 1, 2",
    "SELECT kind, count(DISTINCT url), sum(site * id), max(doc::text) FROM e WHERE {} GROUP BY 1"
    " ORDER BY 1",
    *(f"SELECT * FROM e WHERE {{}} ORDER BY {key}, id LIMIT 4 OFFSET 1"
      for key in ("ts", "ts DESC", "n DESC", "x DESC NULLS LAST", "url")),
]
QUERIES = [
    *(shape.format(condition) for shape in SHAPES for condition in FILTERS),
    "SELECT id FROM e WHERE site = 1 AND n > 3 ORDER BY ts DESC LIMIT 1",
    "SELECT count(DISTINCT site), max(ts) FROM e WHERE n = 11",
    "SELECT site, max(ts) FROM e WHERE kind = 'k2' GROUP BY 1 ORDER BY 2, 1",
    "SELECT ts FROM e WHERE n = 11 ORDER BY ts",
    "SELECT ts FROM e WHERE ts < '2026-01-01 02:00' ORDER BY ts DESC",
    "SELECT count(*) FROM (SELECT FROM e ORDER BY ts FETCH FIRST 1 ROW WITH TIES) s",
    # Site 4 loses all rows. Its later place depends on whether a checkpoint has removed its series.
    "SELECT md5(string_agg(id::text, '')), first(id, ts) FROM e WHERE n > 3 AND site + 0 <> 4",
    "SELECT md5(string_agg(id::text, '')), first(id, ts) FROM e WHERE n > 3 AND site + 0 = 4",
    "SELECT count(*), sum(e.n) FROM e JOIN other o USING (id) WHERE o.n = 3",
]


def insert(first, last, values=WIDE, table="e"):
    return f"INSERT INTO {table} SELECT {values} FROM generate_series({first}, {last}) i;"


def create(table, options):
    return (f"CREATE TABLE {table} (ts timestamptz NOT NULL, site int, id int, n int)"
            f" WITH (tsdb.hypertable{options});")


def steps(options):
    yield "bundles, added columns and overlapping parts", "".join([
        create("e", options), create("other", options), insert(1, 100, NARROW),
        insert(1, 900, NARROW, "other"), insert(101, 600, NARROW),
        insert(601, 4000, "'2026-01-02', i % 44, i, i % 9"), "CHECKPOINT;",
        *(f"ALTER TABLE e ADD COLUMN {column};" for column in MORE_COLUMNS),
        insert(4001, 9500), "CHECKPOINT;", insert(20001, 21000), "CHECKPOINT;"])
    yield "memory and deletes", insert(22001, 23500) + """
        DELETE FROM e WHERE ts BETWEEN '2026-01-02 03:00' AND '2026-01-02 09:00';
        DELETE FROM e WHERE site = 4; DELETE FROM e WHERE id % 97 = 0;
        UPDATE e SET n = 1000 WHERE id % 211 = 0;"""
    yield "an open transaction", f"""
        BEGIN; DELETE FROM e WHERE n = 8; UPDATE e SET site = 999 WHERE n = 9;
        {insert(25001, 25100)}"""
    yield "changed columns", f"""
        CHECKPOINT; ALTER TABLE e DROP COLUMN doc; ALTER TABLE e ADD COLUMN doc jsonb;
        ALTER TABLE e ALTER COLUMN n TYPE bigint; {insert(26001, 26500)} CHECKPOINT;"""
    yield "a truncation", f"TRUNCATE e; {insert(1, 300)}"


class Unordered(unittest.TestCase):
    def compare(self, options):
        fast = SqlCluster(PROGRAMS, flags=["--test-parallel"])
        general = SqlCluster(PROGRAMS)
        used = pathlib.Path(fast.folder, "used")
        fast.variables[0] = {fast_paths.OFF: "", fast_paths.USED: str(used)}
        general.variables[0] = {fast_paths.OFF: "unordered_scans,scan_sieves"}
        with fast, general:
            for name, change in steps(options):
                script = ";\n\\echo ---\n".join([change, *QUERIES])
                answers = [node.psql(script).split("---")[1:] for node in (fast, general)]
                for query, got, expected in zip(QUERIES, *answers, strict=True):
                    self.assertEqual(got, expected, f"after {name}: {query}")
            self.assertLessEqual({"unordered_scans", "late_columns"}, set(used.read_text().split()))

    def test_a_table_with_many_series(self):
        self.compare(", tsdb.segmentby = 'site'")

    def test_a_table_without_tags(self):
        self.compare("")

    def test_a_short_time_of_a_wide_table_with_history_is_read_as_stored(self):
        node = SqlCluster(PROGRAMS, flags=["--test-parallel"])
        used = pathlib.Path(node.folder, "used")
        node.variables[0] = {fast_paths.OFF: "", fast_paths.USED: str(used)}
        with node:
            node.psql(create("e", ", tsdb.segmentby = 'site'")
                      + "".join(f"ALTER TABLE e ADD t{i} text;" for i in range(16))
                      + "ALTER TABLE e KEEP ROWS FOR 30d, 1h FOR 300d;"
                      + insert(1, 900, "now() - i * interval '10 min', i % 99, i") + "CHECKPOINT")
            query = "SELECT id FROM e WHERE ts > now() - interval '39 min' ORDER BY ts"
            self.assertEqual(node.psql(query).split(), ["3", "2", "1"])
            self.assertIn("unordered_scans", used.read_text().split())
            self.assertIn("Sort", node.psql(f"EXPLAIN {query}"))

    def test_scans_of_text_that_compresses_well_fit_into_a_small_node(self):
        node = SqlCluster(PROGRAMS, flags=["--test-parallel", "--memory=128MiB"])
        # The freed memory that the address sanitizer holds back counts against the budget.
        options = os.environ.get("ASAN_OPTIONS", "")
        node.variables[0] = {"ASAN_OPTIONS": f"{options}:quarantine_size_mb=1"}
        with node:
            rows = "'2026-01-01', i % 30, i, 1, repeat('at Frame.call ', 700) || i"
            node.psql(create("e", ", tsdb.segmentby = 'site'") + "ALTER TABLE e ADD trace text;"
                      + "".join(insert(i + 1, i + 300, rows) for i in range(0, 2100, 300))
                      + "CHECKPOINT")
            cursors = (f"DECLARE c{i} CURSOR FOR SELECT left(trace, 2) FROM e WHERE n = 1;"
                       f"FETCH c{i};" for i in range(16))
            self.assertEqual(node.psql(f"BEGIN; {''.join(cursors)} END").split(), ["at"] * 16)


if __name__ == "__main__":
    unittest.main()
