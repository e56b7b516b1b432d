# SPDX-License-Identifier: Apache-2.0
"""Runs the commands of the backup's systemd unit, compose service and CronJob against three nodes.

    /usr/bin/python3 docker/test/test_backup_jobs.py build/dev/bin

They log in as a user who has only the privilege backup. The bucket is a mock on loopback. Neither
systemd, Docker nor Kubernetes takes part.
"""

import json
import os
import pathlib
import re
import shlex
import signal
import subprocess
import sys
import time
import unittest
import urllib.request

import yaml

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROGRAMS = os.path.abspath(sys.argv.pop(1))
sys.path += [str(ROOT / "scripts"), str(ROOT / "cluster-tests")]

from harness import cloud_mock  # noqa: E402
from testbed.sql_nodes import SqlCluster  # noqa: E402


class Jobs(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        c = cls.nodes = cls.enterClassContext(SqlCluster(PROGRAMS, 3, password="a-password"))
        cls.cloud = cls.enterClassContext(cloud_mock.Cloud())
        cls.folder = pathlib.Path(c.folder)
        c.run("sql", "-e", "CREATE TABLE m (ts timestamptz PRIMARY KEY, v int)")
        c.run("sql", "-e", "INSERT INTO m VALUES (now(), 1)")
        c.run("sql", "-e", "CREATE USER backup; GRANT backup TO backup")
        (cls.folder / "token").write_text(c.run("token", "create", "daily", "--for=backup").stdout)
        cls.environment = {
            "PATH": f"{PROGRAMS}:/usr/bin:/bin", "TIDEMARK_ENDPOINTS": ",".join(c.clients),
            "TIDEMARK_TOKEN_FILE": str(cls.folder / "token"), "AWS_ENDPOINT_URL": cls.cloud.url,
            "AWS_ACCESS_KEY_ID": cloud_mock.STATIC[0],
            "AWS_SECRET_ACCESS_KEY": cloud_mock.STATIC[1]}
        c.wait("the token on every node", lambda: all(subprocess.run(
            ["tidemark", "status", "--endpoints", address], env=cls.environment,
            capture_output=True).returncode == 0 for address in c.clients))

    def job(self, *command, code=0, **variables):
        done = subprocess.run(command, capture_output=True, text=True, timeout=100,
                              env={**self.environment, **variables})
        self.assertEqual(done.returncode, code, done.stderr)
        return done

    def await_record(self, place):
        def records():
            found = [node.get("last_backup") or {} for node in self.nodes.nodes().values()]
            return found if [each.get("place") for each in found] == [str(place)] * 3 else None
        return self.nodes.wait(f"the record of {place}", records)[0]

    def test_the_unit_makes_a_backup_that_every_node_reports_also_after_a_restart(self):
        sample = (ROOT / "packaging/backup.env").read_text()
        variables = dict(word.split("=") for word in shlex.split(sample, comments=True))
        variables["BACKUP_TARGET"] = str(self.folder / "unit")
        unit = (ROOT / "packaging/tidemark-backup.service.in").read_text()
        variables[re.search(r"#(\w+REHEARSE)=", sample)[1]] = str(self.folder / "scratch")
        done = self.job("sh", "-uc", re.search(r"ExecStart=@\w+@/(.*)", unit)[1], **variables)
        self.assertIn("restored and read", done.stderr)
        record = self.await_record(self.folder / "unit")
        self.assertTrue(record["verified"])
        self.assertAlmostEqual(record["time_ms"] / 1000, time.time(), delta=300)
        self.nodes.run("checkpoint")
        self.nodes.stop(2, signal.SIGKILL)
        self.nodes.start(2)
        self.nodes.wait("a healthy cluster", self.nodes.healthy)
        self.assertEqual(self.await_record(self.folder / "unit"), record)
        request = urllib.request.Request(f"{self.nodes.url(2)}/metrics",
                                         headers=self.nodes.login_headers())
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
            metrics = dict(re.findall(r"^tidemark_backup_(\w+) (.*)", response.read().decode(),
                                      re.MULTILINE))
        self.assertAlmostEqual(float(metrics["timestamp_seconds"]), record["time_ms"] / 1000, 2)
        self.assertEqual((metrics["verified"], int(metrics["size_bytes"])), ("1", record["bytes"]))

    def test_the_compose_service_pauses_after_its_backup(self):
        service = yaml.safe_load((ROOT / "docker/compose.yaml").read_text())["services"]["backup"]
        variables = {name: re.fullmatch(r"\$\{\w+:-(.*)\}", value)[1] for name, value
                     in service["environment"].items() if name.startswith("BACKUP_")}
        variables["BACKUP_TARGET"] = str(self.folder / "compose")
        script = 'sleep() { echo "pause $1"; exit; }\n' + service["command"][0].replace("$$", "$")
        self.assertIn("pause 24h", self.job(*service["entrypoint"], script, **variables).stdout)
        self.await_record(self.folder / "compose")
        variables["BACKUP_TARGET"] = str(self.folder / "token" / "below")
        self.assertIn("pause 60", self.job(*service["entrypoint"], script, **variables).stdout)

    def test_the_cron_job_keeps_seven_backups_and_records_none_that_is_corrupt(self):
        job = yaml.safe_load((ROOT / "docker/kubernetes-backup.yaml").read_text())
        container = job["spec"]["jobTemplate"]["spec"]["template"]["spec"]["containers"][0]
        version = self.job("tidemarkd", "--version").stdout.split()[1]
        self.assertEqual(container["image"], f"tidemark:{version}")
        usage = self.job("tidemark", "help", "--all").stdout
        usage += self.job("tidemark", "backup", "--help").stdout
        for variable in container["env"]:
            self.assertTrue(variable["name"] in usage or variable["name"].startswith("AWS_"))
        place = f"s3://vault/backups/{self.nodes.status()['cluster_id']}"
        for _ in range(8):
            messages = self.job(*container["command"]).stderr
        self.assertIn("verified and kept: 7, removed: 1", messages)
        listed = self.job("tidemark", "backup", "list", place, "--format=json")
        self.assertEqual(len(json.loads(listed.stdout)["backups"]), 7)
        record = self.await_record(place)

        objects = self.cloud.objects["vault"]
        for key, (content, created) in list(objects.items()):
            if "part-" in key:
                objects[key] = (bytes(len(content)), created)
        self.assertIn("verifying or pruning failed", self.job(*container["command"], code=1).stderr)
        self.job("tidemark", "backup", place, "--verify", code=1)
        self.assertEqual(self.await_record(place), record)

    def test_the_right_allows_nothing_else_and_ends_with_its_revocation(self):
        self.assertIn("backup,false,BACKUP,,", self.nodes.run("user", "list").stdout)
        self.assertIn("backup,,,backup", self.job("tidemark", "sql", "-e", "SHOW GRANTS").stdout)
        for command in (["sql", "-e", "TABLE m"], ["sql", "-e", "GRANT backup TO admin"],
                        ["settings", "set", "fsync", "off"], ["node", "transfer"]):
            self.assertIn("permission denied", self.job("tidemark", *command, code=1).stderr)
        self.assertIn("no database", self.nodes.run("user", "grant", "backup", "backup",
                                                    "defaultdb", check=False).stderr)
        self.nodes.run("user", "revoke", "backup", "backup")
        self.addCleanup(self.nodes.run, "user", "grant", "backup", "backup")
        self.assertIn("or a user with the privilege backup",
                      self.job("tidemark", "backup", self.folder / "refused", code=1).stderr)

    def test_a_restored_cluster_has_the_right_but_no_record(self):
        for _ in range(2):  # the second has the record of the first
            self.job("tidemark", "backup", self.folder / "twice")
        self.assertFalse(self.await_record(self.folder / "twice")["verified"])
        restored = SqlCluster(PROGRAMS, password="a-password")
        self.job("tidemarkd", "restore", self.folder / "twice", restored.data(0), "--name=n1",
                 TIDEMARK_LOG_LEVEL="error")
        with restored:
            self.assertIsNone(restored.nodes()["n1"].get("last_backup"))
            self.assertIn("BACKUP", restored.run("user", "list").stdout)


if __name__ == "__main__":
    unittest.main()
