# SPDX-License-Identifier: Apache-2.0
"""tidemark backup --rehearse, and {cluster}: rehearsal.py PROGRAMS [unittest options]"""

import contextlib
import json
import os
import pathlib
import signal
import unittest

from harness import SqlCluster, cloud_mock, s3_server, take_programs

PROGRAMS = take_programs()
SCHEMA = """
    CREATE TABLE m (ts timestamptz, host text, v float8, PRIMARY KEY (host, ts));
    CREATE MATERIALIZED VIEW hours AS SELECT time_bucket('1 hour', ts), sum(v) FROM m GROUP BY 1;
    CREATE TABLE kept (ts timestamptz, host text, v float8, PRIMARY KEY (host, ts));
    ALTER TABLE kept KEEP ROWS FOR 900d, 1h FOREVER;
    CREATE TABLE hyper (ts timestamptz NOT NULL, v float8) WITH (tsdb.hypertable);
    CREATE TABLE sites (id serial PRIMARY KEY, name text UNIQUE);
    CREATE ALERT a EVERY 1s AS SELECT count(*) AS value FROM sites;
    ALTER SYSTEM SET ts.tier.cold_after = '1d'"""


@contextlib.contextmanager
def damaged(path, is_missing=False):
    content = path.read_bytes()
    middle = len(content) // 2
    path.unlink()
    if not is_missing:
        path.write_bytes(content[:middle] + bytes([content[middle] ^ 1]) + content[middle + 1:])
    yield
    path.write_bytes(content)


class Case(unittest.TestCase):
    def start(self, count, target, archive):
        self.cloud = self.enterContext(cloud_mock.Cloud())
        n = self.nodes = SqlCluster(PROGRAMS, count, ["--wal-segment-size=4MiB"])
        self.folder = pathlib.Path(n.folder)
        s3_server.clear_environment(self.folder)
        os.environ.update(AWS_ENDPOINT_URL=self.cloud.url, AWS_ACCESS_KEY_ID=cloud_mock.STATIC[0],
                          AWS_SECRET_ACCESS_KEY=cloud_mock.STATIC[1],
                          TIDEMARK_OBJECT_STORE="s3://cold")  # which a rehearsal must ignore
        self.target, self.archive = (each if "://" in each else f"{self.folder}/{each}"
                                     for each in (target, archive))
        n.flags.append(f"--archive-dir={self.archive}")
        self.enterContext(n)
        self.id = n.status()["cluster_id"]
        self.round = 0
        n.psql(SCHEMA)
        n.run("backup", self.target, "--keep=9")  # the archive does not continue this one
        n.psql("ALTER SYSTEM SET archive_mode = on")
        return n

    def change(self):
        r = self.round = self.round + 1
        self.nodes.psql(f"""
            INSERT INTO m SELECT to_timestamp(1.6e9 + {r}e5 + i), 'h' || i % 4, random()
            FROM generate_series(1, 500) i;
            INSERT INTO kept VALUES (now(), 'a', {r}); INSERT INTO hyper VALUES (now(), {r});
            INSERT INTO sites (name) VALUES ('s{r}'); UPDATE sites SET name = name || '+';
            DELETE FROM m WHERE ts < to_timestamp(1.6e9 + 1e5 + {r}); SELECT tier_now()""")
        self.assertNotEqual(self.nodes.psql("SELECT cold_parts FROM pg_stat_tier"), "0")
        lsn = self.nodes.psql("SELECT pg_switch_wal()")
        self.nodes.wait("the archive", lambda: self.nodes.psql(
            f"SELECT last_archived_lsn >= '{lsn}' FROM pg_stat_archiver") == "t")

    def rehearse(self, *words, code=0):
        done = self.nodes.run("backup", *words, self.target, f"--rehearse={self.folder}/scratch",
                              f"--archive={self.archive}", check=False)
        self.assertEqual(done.returncode, code, done.stderr)
        self.assertEqual(os.listdir(self.folder / "scratch"), ["tidemark-rehearsal.lock"])
        self.assertTrue(all(key.startswith(self.id) for key in self.cloud.objects["cold"]))
        return done.stderr


class Directory(Case):
    def test_damage_fails_the_rehearsal_and_stops_the_pruning(self):
        n = self.start(1, "{cluster}", "archive")
        left = self.folder / "scratch/tidemark-rehearsal/tsdb"  # as by a killed run
        left.mkdir(parents=True)
        (left / "link").symlink_to(self.folder / self.id)
        for message in ("not replayed", "not compared", r"(?s)in [\d.]+ s.*agree at entry"):
            self.change()
            self.assertRegex(self.rehearse("--keep=9"), message)
        self.change()
        self.assertIn("agree at entry", self.rehearse("verify"))

        objects = [content for content, _ in self.cloud.objects["cold"].values()]
        cold = max((part for part in (self.folder / self.id / "tsdb").glob("part-*")
                    if any(part.read_bytes() in each for each in objects)), key=os.path.getmtime)
        *_, middle, last = sorted(pathlib.Path(self.archive).glob(f"0*-{self.id}"))
        for path, is_missing in ((cold, False), (cold, True), (middle, False), (middle, True),
                                 (last, False)):
            with damaged(path, is_missing):
                self.assertRegex(self.rehearse("verify", code=1),
                                 f"(?s){path.name}.*rehearsal failed")

        recorded = n.nodes()["n1"]["last_backup"]
        self.assertEqual(recorded["place"], str(self.folder / self.id))
        with damaged(last, is_missing=True):
            self.assertIn("an archive file is missing", self.rehearse("--keep=1", code=1))
        self.assertEqual(n.nodes()["n1"]["last_backup"], recorded)
        listed = n.run("backup", "list", self.target, "--format=json").stdout
        self.assertEqual(len(json.loads(listed)["backups"]), 5)


class Bucket(Case):
    def test_hashes_agree_across_restarts_and_a_missing_object_fails(self):
        n = self.start(3, "s3://vault/{cluster}", "s3://logs/archive")
        hashes = set()
        for _ in range(3):
            leader = n.await_leader()
            n.stop(leader, signal.SIGKILL)
            n.start(leader)
            n.wait("a healthy cluster", n.healthy)
            self.change()
            if self.round > 1:
                n.psql("VACUUM (COLD) m")
            hashes.update(self.rehearse("--keep=9").partition(": hash ")[2].split()[:1])
        self.change()
        hashes.update(self.rehearse("verify").partition(": hash ")[2].split()[:1])
        self.assertEqual(len(hashes), 2)

        vault = self.cloud.objects["vault"]
        del vault[[key for key in vault if "part-" in key][-1]]
        self.assertIn("rehearsal failed", self.rehearse("verify", code=1))


if __name__ == "__main__":
    unittest.main()
