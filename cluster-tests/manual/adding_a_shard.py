# SPDX-License-Identifier: Apache-2.0
"""Runs the scripts of docs/sharding-sql.md with more rows than one transaction can hold.

adding_a_shard.py PROGRAMS
"""

import re
import subprocess
import unittest

from harness import ROOT, SqlCluster, take_programs
from testbed import postgres

PROGRAMS = take_programs()
PAGE = (ROOT / "docs/sharding-sql.md").read_text().replace("kwh float8", "kwh text")  # wide rows
TABLE, PARENT, SHARD, COPY, SWITCH = re.findall(r"```(?:pg)?sql\n(.*?)```", PAGE, re.S)


@unittest.skipUnless(postgres.program_folder(), "skipped: scripts/setup installs PostgreSQL")
class AddingAShard(unittest.TestCase):
    def psql(self, script, error=None):
        done = subprocess.run(["psql", "-XAtqf-", self.server.dsn], input=script, text=True,
                              capture_output=True, timeout=600)
        self.assertRegex(done.stderr, error or "^$")
        return done.stdout

    def setUp(self):
        self.server = self.enterContext(postgres.Postgres({"fsync": "off", "jit": "off"}))
        self.shards = [self.enterContext(SqlCluster(PROGRAMS)) for _ in range(3)]
        self.psql(PARENT)
        for i, shard in enumerate(self.shards):
            shard.psql(TABLE)
            script = re.sub("(shard|meters|REMAINDER )0", rf"\g<1>{i}", SHARD)
            script, count = re.subn("host '.*?', port '.*?'",
                                    f"host '127.0.0.1', port '{shard.sql_ports[0]}'", script)
            self.assertEqual(count, 1)
            self.psql(script if i < 2 else script.partition("CREATE FOREIGN")[0])

    def test_a_write_between_the_scripts_stops_the_move(self):
        insert = "INSERT INTO meters SELECT now(), i, '' FROM generate_series(1, 40) i;"
        self.psql(insert + COPY + insert + SWITCH, error="the old shard has changed")
        self.shards[2].psql("TRUNCATE meters")
        self.psql("DROP FOREIGN TABLE meters2; DROP TABLE moved, rows_before_move")
        self.psql(COPY + SWITCH)
        counts = "".join(f"SELECT count(*) FROM meters WHERE device = '{i}';" for i in range(1, 41))
        self.assertEqual(self.psql(counts), "2\n" * 40)

    def test_no_row_is_hidden_after_a_failure_or_at_the_end(self):
        staying, moving = (self.psql(
            "SELECT i FROM generate_series(1, 99) i WHERE satisfies_hash_partition("
            f"'meters'::regclass, 4, {rest}, i::text) LIMIT 3").split() for rest in (1, 3))
        for device in staying + moving:
            self.shards[1].psql(
                f"INSERT INTO meters SELECT to_timestamp(i), '{device}', repeat(md5(i || '-"
                f"{device}'), 64) FROM generate_series(1, {15000 if device in moving else 9}) i")
        counts = "".join(f"SELECT count(*) FROM meters WHERE device = '{device}';"
                         for device in staying + moving) + "SELECT count(*) FROM meters"
        wanted = "9\n" * 3 + "15000\n" * 3 + "45027\n"

        self.shards[2].psql("ALTER TABLE meters ADD CONSTRAINT c CHECK (ts < '1970-01-01 02:00Z')")
        self.psql(COPY, error="check constraint")
        self.psql(SWITCH, error="does not have the copied rows")
        self.assertEqual(self.psql(counts), wanted)
        self.shards[2].psql("TRUNCATE meters; ALTER TABLE meters DROP CONSTRAINT c")
        self.psql("INSERT INTO meters2 SELECT ts, device, kwh FROM moved", error="at most 80 MiB")

        self.psql("DROP FOREIGN TABLE meters2; DROP TABLE moved, rows_before_move")
        self.psql(COPY + SWITCH)
        self.assertEqual(self.psql(counts), wanted)
        self.assertEqual(self.shards[2].psql("SELECT count(*) FROM meters"), "45000")


if __name__ == "__main__":
    unittest.main(verbosity=2)
