# SPDX-License-Identifier: Apache-2.0
"""Each copy of buckets gives what release 0.5.0 gives: upgrade_buckets.py PROGRAMS

A node of each release runs the same statements. After each operation, their results, their warnings
and the bytes of all exported buckets must be equal. The last test has the one intended difference.
"""

import contextlib
import os
import tempfile
import unittest

import psycopg

from harness import SqlCluster, take_programs
from harness.messages import take_varint
from harness.upgrade_cluster import SMALL_LOGS, released

NEW = take_programs()
OLD = released("0.5.0")
TABLE = """CREATE TABLE t (ts timestamptz({}) NOT NULL, i {}, x {}, s text, up bool)
    TAGS (k text NOT NULL) PRIMARY TAGS (k)"""
NARROW, WIDE = TABLE.format(3, "int4", "float4"), TABLE.format(9, "int8", "float8")
# A series has more buckets than one record holds.
ROWS = """INSERT INTO t SELECT timestamptz '2020-01-01Z' + n * interval '25 minutes',
    nullif(n % 7, 3) - 4, CASE n % 97 WHEN 0 THEN 'NaN'::float8 WHEN 1 THEN '-inf' ELSE n / 4.0 END,
    nullif(repeat('s', n % 4), 'ss'), n % 3 = 0, k
    FROM generate_series({}) n, unnest('{{{}}}'::text[]) k"""
VIEW = """CREATE MATERIALIZED VIEW {} AS SELECT time_bucket('1h', ts) AS b, k, {}
    FROM t GROUP BY 1, 2"""
PLAIN = VIEW.format("plain", "count(*) AS n, count(x) AS nx, count(i) AS ni, sum(i), min(x),"
                    " max(i), first(i, ts), last(x, ts)")
STATES = VIEW.format("states", "count(*), max(i % 3)")
KEEP = "ALTER TABLE t KEEP ROWS FOR 100y, 2h FOR 200y, 1d FOREVER"
LEVELS = ['"t@2h"', '"t@1d"']
DROP_ROWS = "SELECT drop_chunks('t', timestamptz '2020-{}Z')"
GAP_FORMAT, CENSUS_FORMAT, CENSUS_HEAD_SIZE = 0x47, 0x43, 17


def only_buckets(rows):
    """An export of cluster version 6 also has censuses (dump_census.h) and records of gaps."""
    for (record,) in rows:
        if record[0] == CENSUS_FORMAT:
            size, at = take_varint(record, CENSUS_HEAD_SIZE)
            record = record[at + size:]
        if record[0] != GAP_FORMAT:
            yield (record,)


class Buckets(unittest.TestCase):
    def setUp(self):
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        self.nodes, self.warnings = [], []
        for programs in (OLD, NEW):
            folder = stack.enter_context(tempfile.TemporaryDirectory())
            cluster = stack.enter_context(
                SqlCluster(programs, flags=[*SMALL_LOGS, f"--backup-dirs={folder}"]))
            connection = stack.enter_context(psycopg.connect(cluster.dsn(), autocommit=True))
            connection.add_notice_handler(self.note)
            self.nodes.append((cluster, connection, os.path.join(folder, "backup")))
        self.both(NARROW, ROWS.format("1, 4000", "a,b"), PLAIN)

    def note(self, notice):
        if notice.severity == "WARNING":
            self.warnings.append(notice.message_primary)

    def both(self, *statements):
        """Returns the rows of the last statement."""
        for text in statements:
            results = []
            for cluster, connection, backup in self.nodes:
                self.warnings = []
                cursor = connection.execute(text.replace("BACKUP", f"BACKUP '{backup}'"))
                rows = cursor.fetchall() if cursor.description else []
                if cluster.programs == NEW and text.startswith("SELECT * FROM export_buckets"):
                    rows = list(only_buckets(rows))
                results.append((rows, self.warnings))
            self.assertTrue(results[0] == results[1], f"{text}: {[str(r)[:400] for r in results]}")
        return results[0][0]

    def compare(self, *views):
        for view in views:
            self.assertGreater(len(self.both(f"SELECT * FROM export_buckets('{view}')")), 1)

    def back_up(self):
        for cluster, _, backup in self.nodes:
            cluster.run("backup", backup)

    def test_export(self):
        self.both(STATES, KEEP + " EXCEPT (i)", DROP_ROWS.format("01-10"), KEEP,
                  "ALTER TABLE t DROP up", DROP_ROWS.format("03-01"))
        self.compare("plain", "states", *LEVELS)

    def test_rewrite(self):
        self.both(STATES, KEEP, DROP_ROWS.format("03-01"),
                  "ALTER TABLE t ADD u int NOT NULL DEFAULT 7")
        self.compare("plain", "states", *LEVELS)
        self.both("DROP MATERIALIZED VIEW plain, states")
        for change in ("i TYPE numeric(12, 2)", "x TYPE float8", "i TYPE float4", "i TYPE int2"):
            self.both(f"ALTER TABLE t ALTER {change}")
            self.compare(*LEVELS)

    def test_load_frozen(self):
        self.both(STATES, "CREATE TABLE old_plain AS SELECT * FROM plain",
                  "CREATE TABLE old_states AS SELECT * FROM states", "DROP TABLE t CASCADE",
                  NARROW, ROWS.format("3500, 4000", "b,c"), PLAIN, STATES)
        for view in ("plain", "states"):
            self.both(f"REFRESH MATERIALIZED VIEW {view} LOAD FROZEN FROM old_{view}")
            self.compare(view)

    def test_load_history(self):
        self.both(VIEW.format("second", "max(x), count(s)"), DROP_ROWS.format("02-20 05:00"), KEEP,
                  ROWS.format("1, 3000, 5", "b,c"))
        for view in ("plain", "second", "plain"):
            self.both(f"ALTER TABLE t LOAD HISTORY FROM {view}")
            self.compare(*LEVELS)
            self.both(DROP_ROWS.format("03-01"))

    def test_restore(self):
        self.both(STATES, KEEP, DROP_ROWS.format("03-01"))
        self.back_up()
        for loss in ("DELETE FROM plain WHERE k = 'a' AND b < '2020-02-01Z'",
                     "DROP TABLE t CASCADE"):
            self.both(loss, "RESTORE TABLE t FROM BACKUP")
            self.compare("plain", "states", *LEVELS)

    def test_restore_into_wider_types_and_own_buckets(self):
        """The own buckets are whole, because only 0.5.0 replaces one that has fewer rows."""
        self.both(KEEP, DROP_ROWS.format("03-01"))
        self.back_up()
        self.both("DROP TABLE t CASCADE", WIDE, ROWS.format("1, 900, 2", "c"),
                  ROWS.format("1, 863", "b"), PLAIN, KEEP, DROP_ROWS.format("02-01"),
                  "RESTORE TABLE t FROM BACKUP")
        self.compare("plain", *LEVELS)

    def test_only_the_release_replaces_a_live_bucket_by_a_larger_old_one(self):
        def buckets(connection):
            return {(view, k, start): values for view, query in (
                ("plain", "SELECT k, b, n, sum FROM plain"),
                ("t@2h", "SELECT k, time_bucket('2h', ts), count(*), sum(i) FROM t GROUP BY 1, 2"))
                    for k, start, *values in connection.execute(query)}
        (_, release, _), (_, current, _) = self.nodes
        self.both(KEEP, DROP_ROWS.format("03-01"))
        self.back_up()
        old = buckets(current)
        self.both("DROP TABLE t CASCADE", WIDE, ROWS.format("1, 900, 2", "a,c"),
                  ROWS.format("1, 900", "b"), PLAIN, KEEP, DROP_ROWS.format("02-01"))
        live = buckets(current)
        for _, connection, backup in self.nodes:
            self.warnings = []
            connection.execute(f"RESTORE TABLE t FROM BACKUP '{backup}'")
        differing = [key[0] for key in old.keys() & live.keys() if old[key] != live[key]]
        for view in "plain", "t@2h":
            self.assertRegex("\n".join(self.warnings),
                             f'(?m)^{differing.count(view)} frozen buckets of "{view}" differ.* AS')
        self.assertTrue(buckets(release) == live | old)
        self.assertTrue(buckets(current) == old | live)
        self.warnings = []
        current.execute("SELECT count(*) FROM t WHERE ts >= '2020-02-01Z'")
        self.assertEqual(self.warnings, [])
        current.execute("SELECT count(*) FROM t WHERE ts >= '2020-01-01Z'")
        self.assertRegex(" ".join(self.warnings), r"lacks rows .*\(not restored\)")


if __name__ == "__main__":
    unittest.main()
