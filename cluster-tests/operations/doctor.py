# SPDX-License-Identifier: Apache-2.0
"""tidemark doctor names each planted fault first: doctor.py PROGRAMS [unittest options]"""

import json
import os
import pathlib
import shutil
import signal
import subprocess
import time
import unittest

from harness import SqlCluster, cloud_mock, s3_server, take_programs, web
from testbed.slow_links import SlowLinks

PROGRAMS = take_programs()
SMALL_LOGS = ["--wal-segment-size=4MiB"]
MARK = "xyzzy"


def report(nodes):
    done = nodes.run("doctor", "--format=json", check=False)
    return {"findings": [{"name": done.stderr}], **json.loads(done.stdout or "{}"),
            "code": done.returncode}


class Case(unittest.TestCase):
    def protected(self, count=1, flags=(), **options):
        n = self.nodes = SqlCluster(PROGRAMS, count, [*SMALL_LOGS, *flags], **options)
        self.folder = pathlib.Path(n.folder)
        n.flags += [f"--archive-dir={self.folder}/archive", "--allow-archive-command"]
        self.enterContext(n)
        n.psql("""ALTER SYSTEM SET archive_mode = on; ALTER SYSTEM SET archive_timeout = '1min';
                  CREATE TABLE m (ts timestamptz, host text, v text, PRIMARY KEY (host, ts));
                  INSERT INTO m SELECT to_timestamp(1.6e9 + i), 'h' || i % 10, md5(i::text)
                  FROM generate_series(1, 2000) i""")
        self.expect("BackupOld")
        n.run("backup", f"{self.folder}/{MARK}")
        n.wait("checkpoints", lambda: all(each["checkpoint_index"] for each in n.nodes().values()))
        self.expect(None, 0)
        return n

    def expect(self, name, code=4):
        """Waits until that finding is the first. None: until there is none."""
        def holds():
            self.last = report(self.nodes)
            first = [each["name"] for each in self.last["findings"][:1]]
            return first == ([f"Tidemark{name}"] if name else [])
        try:
            self.nodes.wait(name, holds)
        except Exception as error:
            self.fail(f"{error}: {self.last}")
        self.assertEqual(self.last["code"], code)
        self.assertTrue(all(each["cure"] and each["nodes"] for each in self.last["findings"]))
        return self.last


class Secured(Case):
    def test_lost_nodes_are_named_with_and_without_a_leader(self):
        n = self.protected(3, replicas=1, tls=True, password="a-password")
        protections = self.last["protections"]
        self.assertEqual((protections["failures_tolerated"], protections["wal_level"]), (1, 3))
        self.assertLess(protections["read_replicas"][0]["recovery_point_seconds"], 60)
        self.assertRegex(n.run("doctor").stdout, r"(?s)^No problem.*n4, recovery point \d+ s")

        n.stop(3, signal.SIGKILL)
        self.assertEqual(self.expect("ReadReplicaDown")["findings"][0]["nodes"], ["n4"])
        n.stop(2, signal.SIGKILL)
        self.assertEqual(self.expect("Down")["protections"]["failures_tolerated"], 0)
        n.stop(1, signal.SIGKILL)
        self.expect("NoLeader")
        for_console = web.get(n.https[0], "/api/v1/nodes", headers=n.login_headers(),
                              ca_file=n.ca_file).text
        self.assertEqual([{key: each[key] for key in self.last["findings"][0]}
                          for each in json.loads(for_console)["findings"]], self.last["findings"])

        n.stop(0, signal.SIGKILL)
        for i in (1, 2):
            shutil.rmtree(n.data(i))
        for i in range(3):
            n.start(i)
        self.expect("VoterEmpty")
        n.wait("the status", lambda: "2 came back empty" in n.nodes()["n1"]["message"])
        self.assertIn("empty data directory", n.nodes()["n2"]["message"])
        n.wait("the log", lambda: n.log_lines(0, 0, "voter-empty name=n2.*old volume"))

    def test_neither_a_bundle_nor_a_plain_user_gets_a_secret(self):
        n = self.protected(tls=True, password=f"{MARK}-password")
        n.psql(f"""CREATE USER {MARK} PASSWORD '{n.password}';
                   CREATE TABLE {MARK} ({MARK} text); INSERT INTO {MARK} VALUES ('{MARK}');
                   ALTER SYSTEM SET archive_command = 'echo {MARK}; false';
                   SELECT pg_switch_wal()""")
        self.assertIn(MARK, self.expect("ArchiveFailing")["protections"]["archive"]["failure"])
        bundle = self.folder / "bundle.json"
        self.assertEqual(n.run("doctor", f"--bundle={bundle}", check=False).returncode, 4)
        self.assertNotRegex(bundle.read_text(), f"{MARK}|n1|127.0.0.1|{self.folder}")
        content = json.loads(bundle.read_text())
        self.assertEqual(content["findings"][0], "TidemarkArchiveFailing")
        self.assertEqual(content["nodes"][0]["version"], content["client_version"])
        self.assertGreater(content["nodes"][0]["archive"]["failures"], 0)
        self.assertIn("needs a new file", n.run("doctor", f"--bundle={bundle}", check=False).stderr)

        n.client_flags[n.client_flags.index("--user=admin")] = f"--user={MARK}"
        self.assertIn("only an admin", n.run("doctor", check=False).stderr)
        for path in ("/api/v1/nodes", "/api/v1/status"):
            self.assertNotIn("ArchiveFailing", web.get(
                n.https[0], path, query={"u": MARK, "p": n.password}, ca_file=n.ca_file
            ).check().text)


class Faults(Case):
    def test_settings_that_lower_the_protection(self):
        n = self.protected()
        for setting, bad, good, name, code in (
                ("fsync", "off", "on", "Unsynced", 4),
                ("archive_timeout", "0", "1min", "ArchiveUntimed", 4),
                ("ts.series.max_count", "11", "100000", "ManySeries", 0),
                ("archive_mode", "off", "on", "ArchiveOff", 4)):
            n.run("settings", "set", setting, bad)
            self.expect(name, code)
            n.run("settings", "set", setting, good)
            if name != "ArchiveOff":  # which leaves a gap
                self.expect(None, 0)

    def test_a_gap_in_the_archive(self):
        self.protected().psql("""
            ALTER SYSTEM SET archive_command = 'false'; ALTER SYSTEM SET archive_keep_size = '4MiB';
            """ + "".join(f"INSERT INTO m VALUES (now(), 'h1', '{os.urandom(30000).hex()}');"
                          + "SELECT pg_switch_wal();" * (i % 20 == 0) for i in range(200)))
        self.expect("ArchiveGap")

    def test_a_flipped_bit_without_another_copy(self):
        n = self.protected()
        for part in pathlib.Path(n.data(0), "tsdb").glob("part-*"):
            content = bytearray(part.read_bytes())
            content[len(content) // 2] ^= 1
            with part.open("r+b") as file:
                file.write(content)
        n.run("sql", "-e", "TABLE m", check=False)
        self.expect("CorruptionUnrepaired")

    def test_a_missing_cold_object(self):
        cloud = self.enterContext(cloud_mock.Cloud())
        s3_server.clear_environment("/nonexistent")
        os.environ.update(AWS_ENDPOINT_URL=cloud.url, AWS_ACCESS_KEY_ID=cloud_mock.STATIC[0],
                          AWS_SECRET_ACCESS_KEY=cloud_mock.STATIC[1])
        n = self.protected(flags=["--object-store=s3://cold"])
        n.psql("ALTER SYSTEM SET ts.tier.cold_after = '1d'; SELECT tier_now()")
        self.expect(None, 0)
        del cloud.objects["cold"][next(k for k in cloud.objects["cold"] if k.endswith("/000000"))]
        n.run("backup", f"{self.folder}/second", check=False)
        self.expect("ColdPartDamaged")

    def test_a_failing_rule_lost_records_and_a_certificate(self):
        n = self.protected(tls=True)
        n.psql("CREATE ALERT a EVERY 1s AS SELECT 1 / (count(*) - 2001) AS value FROM m")
        n.psql("INSERT INTO m VALUES (now(), 'h1')")
        self.expect("RuleFailing", 0)
        web.post(n.https[0], "/write?db=defaultdb", 'w v=1 1\nw v="a" 2', ca_file=n.ca_file)
        self.expect("RecordsLost", 0)
        n.create_certificates("--renew", "--days=5")
        self.expect("CertificateExpiring", 0)

    def test_a_node_that_cannot_check_logins_still_gives_its_message(self):
        n = self.nodes = self.enterContext(SqlCluster(PROGRAMS, 3, SMALL_LOGS, password=MARK * 2))
        for i in range(3):
            n.stop(i, signal.SIGKILL)
        self.assertEqual(report(n)["code"], 3)
        shutil.rmtree(n.data(0))
        n.start(0)
        n.wait("the message", lambda: "waiting" in str(report(n).get("messages")))
        self.assertIsNone(self.expect("NotExamined")["protections"])

    def test_a_hung_node(self):
        n = self.protected(3)
        hung = n.followers()[-1]
        n.processes[hung].send_signal(signal.SIGSTOP)
        self.assertEqual(self.expect("Down")["findings"][0]["nodes"], [f"n{hung + 1}"])

    def test_a_salvaged_node_with_its_old_peers(self):
        n = self.protected(3)
        for i in range(3):
            n.stop(i, signal.SIGKILL)
        os.rename(n.data(0), self.folder / "old")
        subprocess.run([f"{PROGRAMS}/tidemarkd", "salvage", self.folder / "old", n.data(0),
                        "--name=n1", *SMALL_LOGS], check=True, capture_output=True)
        n.start(0)
        self.assertIn("TidemarkArchiveOff",
                      [each["name"] for each in self.expect("SoleVoter")["findings"]])

    def test_endpoints_of_two_clusters(self):
        other = self.enterContext(SqlCluster(PROGRAMS, 1, SMALL_LOGS))
        self.protected().clients += other.clients
        self.expect("TwoClusters")


class ThrottledLink(Case):
    def test_the_recovery_point_covers_every_missing_write(self):
        n = self.nodes = SqlCluster(PROGRAMS, 2, SMALL_LOGS, replicas=1)
        links = self.enterContext(SlowLinks(n.peers))
        n.peer_flags = lambda i: [f"--peers={','.join(links.addresses[:max(i + 1, 2)])}",
                                  f"--advertise-peer={links.addresses[i]}"]
        self.enterContext(n)
        leader = n.await_leader()
        n.run("node", "remove", f"n{2 - leader}")  # commits then need no link
        n.stop(1 - leader, signal.SIGKILL)
        n.psql("CREATE TABLE t (v text)", leader)
        acknowledged = []  # pairs of an index and a time by which it was acknowledged

        def check():
            asked = time.monotonic()
            replica = web.metrics(n.https[2])
            missing = [at for index, at in acknowledged
                       if index > replica["tidemark_applied_index"]]
            loss = asked - min(missing, default=asked)
            self.assertGreaterEqual(replica["tidemark_recovery_point_seconds"], loss)
            return loss, replica["tidemark_recovery_point_seconds"]

        def write_and_check():
            n.http_sql(f"INSERT INTO t VALUES ('{os.urandom(1000).hex()}')", leader)
            acknowledged.append((web.metrics(n.https[leader])["tidemark_applied_index"],
                                 time.monotonic()))
            return check()[0] > 8

        n.wait("a recovery point", lambda: check()[1] < 5)
        links.shape(0, 4000)
        n.wait("a backlog", write_and_check)
        links.shape(0)
        n.wait("the replica", lambda: check()[1] < 2, 300)


if __name__ == "__main__":
    unittest.main()
