# SPDX-License-Identifier: Apache-2.0
"""Compressed text through a vacuum, a repair, a salvage, a restore and the cold tier.

long_text.py PROGRAMS [unittest options]
"""

import contextlib
import os
import pathlib
import signal
import unittest

from harness import SqlCluster, cloud_mock, s3_server, take_programs
from harness.upgrade_cluster import SMALL_LOGS, UpgradeCluster, execute

PROGRAMS = take_programs()
FLAG_COUNT = 20  # makes the table wide enough for large shared blocks
TABLE = f"""
    CREATE TABLE hits (ts timestamptz NOT NULL, site int, visitor int8, url text,
                       {", ".join(f"c{k} int" for k in range(FLAG_COUNT))})
        WITH (tsdb.hypertable, tsdb.segmentby = 'site')"""
ROWS = f"""
    SELECT to_timestamp(i / 2) AS ts, 40 / (1 + i % 40) AS site,
           (i * i % 101 - 50) * 87178291199000003 AS visitor,
           'https://shop.example/größen/catalog/item?id=' || md5(nullif(i % 4000, 7)::text) AS url,
           {", ".join(f"i % {k + 2} AS c{k}" for k in range(FLAG_COUNT))}
    FROM generate_series(1, 6000) i"""
DIGEST = "SELECT count(*), md5(string_agg(t::text, '' ORDER BY t::text)) FROM ({}) t"


class LongText(unittest.TestCase):
    def setUp(self):
        cloud = self.enterContext(cloud_mock.Cloud())
        s3_server.clear_environment("/nonexistent")
        os.environ.update(AWS_ENDPOINT_URL=cloud.url, AWS_ACCESS_KEY_ID=cloud_mock.STATIC[0],
                          AWS_SECRET_ACCESS_KEY=cloud_mock.STATIC[1])
        self.cluster = self.enterContext(UpgradeCluster(
            PROGRAMS, PROGRAMS, flags=["--object-store=s3://cold"]))
        self.wanted = self.cluster.psql(DIGEST.format(f"{ROWS} WHERE i % 3 > 0"))

    def parts(self):
        """The first node's parts, with their bytes, except those that the vacuum has replaced."""
        found = {}
        for path in pathlib.Path(self.cluster.data(0), "tsdb").glob("part-*"):
            with contextlib.suppress(FileNotFoundError):
                if path not in self.replaced:
                    found[path] = path.read_bytes()
        return found

    def check_rows(self, cluster):
        for node in range(cluster.count):
            self.assertEqual(cluster.psql(DIGEST.format("TABLE hits"), node), self.wanted)

    def fill(self):
        c = self.cluster
        c.psql(f"SET CLUSTER SETTING autovacuum = 'off'; {TABLE}")
        c.psql(f"INSERT INTO hits {ROWS}; CHECKPOINT; DELETE FROM hits WHERE c1 = 0")
        self.replaced = set(pathlib.Path(c.data(0), "tsdb").glob("part-*"))
        c.psql("VACUUM FULL")
        self.check_rows(c)
        c.check_agreement()

    def check_copy(self, command, source):
        copy = SqlCluster(PROGRAMS, flags=SMALL_LOGS)
        self.addCleanup(copy.__exit__)
        execute(f"{PROGRAMS}/tidemarkd", command, source, copy.data(0), "--name=n1", *SMALL_LOGS)
        copy.start_all()
        self.check_rows(copy)

    def repair(self):
        """Corrupts the parts of the first node, which is down."""
        c = self.cluster
        intact = self.parts()
        self.assertTrue(intact)
        for path, content in intact.items():
            corrupt = bytearray(content)
            corrupt[len(content) // 2] ^= 1
            path.write_bytes(corrupt)
        c.start_with(0, PROGRAMS)

        def is_repaired():
            c.http_sql(DIGEST.format("TABLE hits"), 0)  # a read finds the corruption
            return self.parts() == intact

        c.wait("the repair", is_repaired)

    def test_the_rows_stay_the_same(self):
        c = self.cluster
        self.fill()
        c.run("backup", f"{c.folder}/backup")
        c.run("backup", "verify", f"{c.folder}/backup")
        self.check_copy("restore", f"{c.folder}/backup")
        c.stop(0, signal.SIGTERM)
        self.check_copy("salvage", c.data(0))
        self.repair()
        c.psql("ALTER SYSTEM SET ts.tier.cold_after = '1d'; SELECT tier_now()")
        c.wait("cold parts", lambda: c.psql("SELECT cold_parts > 0 FROM pg_stat_tier") == "t")
        self.check_rows(c)


if __name__ == "__main__":
    unittest.main(verbosity=2)
