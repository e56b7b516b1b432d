# SPDX-License-Identifier: Apache-2.0
"""Temporary credentials, and stores that differ from Swift, against cloud_mock.py:
cloud_credentials.py PROGRAMS [unittest options]

Every endpoint, also that of the instance's metadata, is set to the mock before a program starts.
"""

import json
import os
import pathlib
import subprocess
import tempfile
import unittest
import unittest.mock

from harness import SqlCluster, cloud_mock, s3_server, take_programs
from harness.cloud_mock import Refusal

PROGRAMS = take_programs()
KEYS = {"AWS_ACCESS_KEY_ID": cloud_mock.STATIC[0], "AWS_SECRET_ACCESS_KEY": cloud_mock.STATIC[1]}
TABLE = ("CREATE TABLE m (ts timestamptz PRIMARY KEY, v int);"
         "INSERT INTO m SELECT to_timestamp(n), n FROM generate_series(1, 1000) n;")
SUM = "SELECT sum(v) FROM m WHERE v % 2 = 0"


class Case(unittest.TestCase):
    def setUp(self):
        self.cloud = self.enterContext(cloud_mock.Cloud())
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(unittest.mock.patch.dict(os.environ))
        s3_server.clear_environment(self.folder)
        os.environ.pop("TIDEMARK_INSTANCE_ROLE", None)
        os.environ.update(AWS_ENDPOINT_URL=self.cloud.url,
                          AWS_ENDPOINT_URL_STS=f"{self.cloud.url}/sts",
                          AWS_EC2_METADATA_SERVICE_ENDPOINT=self.cloud.url)
        self.identity = {"AWS_WEB_IDENTITY_TOKEN_FILE": self.file("jwt", cloud_mock.IDENTITY_TOKEN),
                         "AWS_ROLE_ARN": "pod"}
        self.container = {
            "AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{self.cloud.url}/agent",
            "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": self.file("agent", cloud_mock.AGENT_TOKEN)}

    def file(self, name, text):
        (self.folder / name).write_text(text + "\n")
        return str(self.folder / name)

    def config(self, text):
        return {"AWS_CONFIG_FILE": self.file("config", text)}

    def assert_no_secret(self, text):
        self.assertEqual([secret for secret in self.cloud.secrets() if secret in text], [])

    def listing(self, variables, *flags, reaches=True, url="s3://vault/archive"):
        """Lists a prefix without backups, and returns the messages."""
        done = subprocess.run([f"{PROGRAMS}/tidemark", "backup", "list", url, *flags], text=True,
                              capture_output=True, timeout=60, env={**os.environ, **variables})
        self.assertEqual("has no complete backup" in done.stderr, reaches, done.stderr)
        self.assert_no_secret(done.stdout + done.stderr)
        return done.stderr


class Command(Case):
    def assert_signer(self, who, variables, *flags):
        messages = self.listing(variables, *flags)
        self.assertEqual(self.cloud.users(), {who})
        return messages

    def test_each_source_gives_keys(self):
        self.assert_signer("identity as pod", self.identity)
        self.assert_signer("container", self.container)
        printed = self.file("my keys", json.dumps({"Version": 1, **self.cloud.issue("process")}))
        process = f'credential_process = cat "{printed}"'
        self.assert_signer("process", self.config(f"[default]\n{process}"))
        self.assert_signer("process as a as b", self.config(
            "[default]\nrole_arn = b\nsource_profile = a\n"
            f"[profile a]\nrole_arn = a\nsource_profile = p\n[profile p]\n{process}"))
        self.assert_signer("container as a", {**self.container, **self.config(
            "[default]\nrole_arn = a\ncredential_source = EcsContainer")})

    def test_only_the_option_asks_the_instance(self):
        self.assertIn("--instance-role", self.listing({}, reaches=False))
        role = self.config("[default]\nrole_arn = a\ncredential_source = Ec2InstanceMetadata")
        self.assertIn("--instance-role", self.listing(role, reaches=False))
        self.assertEqual(self.cloud.metadata_count, 0)
        self.assert_signer("instance", {}, "--instance-role")
        self.assert_signer("instance as a", {**role, "TIDEMARK_INSTANCE_ROLE": "true"})

    def test_static_keys_win_over_every_other_source(self):
        others = {**self.identity, **self.container,
                  **self.config("[default]\nrole_arn = a\nsource_profile = default")}
        self.assert_signer("static", {**others, **KEYS}, "--instance-role")
        self.assertEqual((len(self.cloud.keys), self.cloud.metadata_count), (1, 0))

    def test_a_profile_assumes_the_role_at_the_endpoint_of_the_services(self):
        del os.environ["AWS_ENDPOINT_URL"]
        profile = self.config(
            f"[default]\naws_access_key_id = {cloud_mock.STATIC[0]}\n"
            f"aws_secret_access_key = {cloud_mock.STATIC[1]}\nrole_arn = a\n"
            f"source_profile = default\nendpoint_url = {self.cloud.url}/wrong\nservices = own\n"
            f"[services own]\ns3 =\n  endpoint_url = {self.cloud.url}")
        self.assertNotIn("warning", self.assert_signer("static as a", profile))

    def test_a_refusal_has_the_servers_message(self):
        self.file("jwt", "a.stale-token-of-the-pod.b")
        self.assertIn("assuming the role pod: STS refuses (HTTP 400, InvalidIdentityToken, request "
                      "REQUEST1): [hidden] is too old.", self.listing(self.identity, reaches=False))
        self.cloud.refusals.append(Refusal(403, "AccessDenied", f"{cloud_mock.STATIC[0]} is not "
                                           "authorized to perform: kms:Decrypt"))
        self.assertRegex(self.listing(KEYS, reaches=False),
                         r"KMS key cannot be used.*\[hidden\] is not authorized to perform")
        self.cloud.refusals.append(Refusal(400, "ThrottlingException", "Rate exceeded"))
        self.assertIn("Rate exceeded; retrying", self.listing(KEYS))

    def test_the_bucket_may_be_in_the_host_or_below_a_path(self):
        # libcurl takes every name below localhost for loopback, without asking a resolver.
        self.listing({**KEYS, "AWS_ENDPOINT_URL": f"http://localhost:{self.cloud.server_port}",
                      **self.config("[default]\ns3 =\n  addressing_style = virtual")})
        self.assertEqual(self.cloud.hosts, {"vault.localhost"})
        self.listing({**KEYS, "AWS_ENDPOINT_URL": f"{self.cloud.url}/below/"}, url="s3://My_Vault")
        self.assertEqual(set(self.cloud.objects), {"vault", "My_Vault"})


class Node(Case):
    def node(self, *flags):
        return self.enterContext(SqlCluster(PROGRAMS, flags=[
            "--wal-segment-size=4MiB", "--allow-buckets=s3://lake", "--log-level=debug", *flags]))

    def await_archive(self, node):
        lsn = node.psql("SELECT pg_switch_wal()")
        stored = f"SELECT last_archived_lsn >= '{lsn}' FROM pg_stat_archiver"
        node.wait("the archive", lambda: node.psql(stored) == "t")

    def test_every_user_of_the_store_works_with_one_fetch_of_the_instances_keys(self):
        node = self.node("--instance-role", "--archive-dir=s3://vault/archive",
                         "--object-store=s3://cold/data", "--object-cache-size=0")
        node.psql("ALTER SYSTEM SET archive_mode = on; ALTER SYSTEM SET ts.tier.cold_after = '1d';"
                  f"{TABLE} CHECKPOINT; SELECT tier_now()")
        self.assertEqual(node.psql("SELECT cold_parts > 0 FROM pg_stat_tier"), "t")
        self.cloud.refusals += [Refusal(503, "SlowDown", "")] * 4  # for more than half a second
        self.assertEqual(node.psql(SUM), "250500")
        node.psql("EXPORT INTO CSV 's3://lake/sql' FROM TABLE m")
        self.await_archive(node)
        self.assertEqual((self.cloud.users(), self.cloud.metadata_count), ({"instance"}, 3))

        node.run("--timeout=60s", "--instance-role", "backup", "s3://vault/backups")
        node.run("--timeout=60s", "--instance-role", "export", "defaultdb.m", "s3://lake/command")
        node.psql("INSERT INTO m VALUES (now(), 1)")
        self.await_archive(node)
        done = subprocess.run(
            [f"{PROGRAMS}/tidemarkd", "restore", "s3://vault/backups", str(self.folder / "new"),
             "--archive=s3://vault/archive", "--instance-role", "--wal-segment-size=4MiB"],
            capture_output=True, text=True, timeout=120)
        self.assertEqual(done.returncode, 0, done.stderr)
        for path in pathlib.Path(node.folder).rglob("*"):
            if path.is_file():
                self.assert_no_secret(path.read_text("latin-1"))

    def test_keys_are_renewed_before_they_expire(self):
        self.cloud.lifetime_s = 6
        os.environ.update(self.identity)
        node = self.node()
        names = iter(range(10**6))

        def export():
            node.psql(f"EXPORT INTO CSV 's3://lake/{next(names)}' FROM SELECT 1")
            return len(set(self.cloud.signers))

        node.wait("new keys", lambda: export() >= 2)
        self.assertEqual(self.cloud.expired_count, 0)


if __name__ == "__main__":
    unittest.main()
