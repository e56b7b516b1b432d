# SPDX-License-Identifier: Apache-2.0
"""Uses the package's units and maintainer scripts under systemd, as the manual describes them."""

import json
import shlex

from guest import PACKAGE, GuestTest, wait

NODE = "tidemark.service"
MQTT = "tidemark-mqtt.service"
BACKUP = "tidemark-backup.service"
TIMER = "tidemark-backup.timer"
ENABLED = f"{NODE} {MQTT} {TIMER}"
CONFIG = "/etc/tidemark/tidemark.toml"
TARGET = "/var/lib/tidemark-backup/current"


class UnitTest(GuestTest):
    """Each test begins with the sample configurations, without data, and with no unit running."""

    def setUp(self) -> None:
        self.guest.run("cp /usr/share/tidemark/{*.toml,backup.env} /etc/tidemark")
        self.guest.run("sed -i s/{cluster}/current/ /etc/tidemark/backup.env")

    def tearDown(self) -> None:
        self.guest.run(f"""
            [ -e /usr/bin/tidemarkd ] || dpkg -i {PACKAGE}
            systemctl stop {ENABLED} {BACKUP}
            rm -rf /var/lib/tidemark/* /var/lib/tidemark[-.]* /etc/systemd/system/tidemark*.d
            systemctl disable {ENABLED}
            systemctl reset-failed""")

    def sql(self, text: str) -> list[str]:
        """Returns the rows as lines of CSV."""
        return self.guest.run(f"tidemark sql --timeout 2m -e {shlex.quote(text)}").splitlines()[1:]

    def start_with_rows(self) -> None:
        self.guest.run(f"systemctl start {NODE}")
        self.sql("CREATE TABLE m (ts timestamptz PRIMARY KEY, v int)")
        self.sql("INSERT INTO m SELECT to_timestamp(v), v FROM generate_series(1, 100) v")

    def assert_rows(self, table: str = "m") -> None:
        self.assertEqual(self.sql(f"SELECT count(*), sum(v) FROM {table}"), ["100,5050"])

    def show(self, unit: str, name: str) -> str:
        return self.guest.run(f"systemctl show --value --property={name} {unit}")

    def await_state(self, unit: str, state: str) -> None:
        wait(f"{unit} to be {state}", lambda: self.show(unit, "SubState") == state)

    def await_log(self, unit: str, text: str) -> None:
        """Reads only the log of the unit's latest run."""
        command = f"journalctl -o cat _SYSTEMD_INVOCATION_ID={self.show(unit, 'InvocationID')}"
        wait(f"{unit} to log '{text}'", lambda: text in self.guest.run(command))

    def override(self, unit: str, *lines: str) -> None:
        self.guest.write(f"/etc/systemd/system/{unit}.d/override.conf", "\n".join(lines).encode())
        self.guest.run("systemctl daemon-reload")

    def kill_and_await_restart(self, unit: str) -> None:
        self.guest.run(f"systemctl kill --signal=KILL {unit}")
        wait(f"a restart of {unit}", lambda: self.show(unit, "NRestarts") == "1")
        self.await_state(unit, "running")

    def assert_fails_without_retry(self, unit: str, status: int, message: str) -> None:
        self.guest.run(f"systemctl start --no-block {unit}")
        wait(f"{unit} to exit", lambda: self.show(unit, "ExecMainStatus") != "0")
        self.assertEqual(self.show(unit, "ExecMainStatus"), str(status))
        self.assertEqual(self.show(unit, "SubState"), "failed")
        self.await_log(unit, message)

    def assert_unprivileged(self, unit: str) -> None:
        status = self.guest.run(f"cat /proc/{self.show(unit, 'MainPID')}/status")
        user = self.guest.run("id -u tidemark")
        for line in (f"Uid:\t{user}\t", f"CapBnd:\t{0:016}", "NoNewPrivs:\t1", "Seccomp:\t2"):
            self.assertIn(line, status)

    def await_backup(self) -> None:
        wait("a backup", lambda: self.guest.succeeds(f"test -d {TARGET}"))
        self.await_state(BACKUP, "dead")
        self.guest.run(f"tidemark backup verify {TARGET}")
        node, = json.loads(self.guest.run("tidemark status --format json --timeout 2m"))["nodes"]
        self.assertTrue(node["last_backup"]["verified"])


class Node(UnitTest):
    def move_data(self, path: str) -> None:
        self.guest.run(f"""sed -i 's|^data-dir.*|data-dir = "{path}"|' {CONFIG}""")

    def test_the_ports_are_open_when_the_start_returns(self) -> None:
        self.guest.run(f"""
            systemctl start {NODE}
            for port in 26257 7070 7071 8080; do : </dev/tcp/127.0.0.1/$port; done
            tidemark status --check --timeout 2m""")
        self.assert_unprivileged(NODE)

    def test_only_root_and_the_service_find_the_generated_password(self) -> None:
        self.start_with_rows()
        self.assertIn("log in", self.guest.run(
            "! runuser -u nobody -- tidemark sql -e 'SELECT * FROM m' 2>&1"))
        self.guest.run("runuser -u tidemark -- tidemark sql -e 'SELECT * FROM m'")

    def test_a_killed_node_restarts_with_its_rows(self) -> None:
        self.start_with_rows()
        self.kill_and_await_restart(NODE)
        self.assert_rows()

    def test_a_reload_without_tls_is_harmless_and_a_stop_is_clean(self) -> None:
        self.start_with_rows()
        process = self.show(NODE, "MainPID")
        self.guest.run(f"systemctl reload {NODE}")
        self.assert_rows()
        self.assertEqual(self.show(NODE, "MainPID"), process)
        self.guest.run(f"systemctl stop {NODE}")
        self.assertIn("stopped code=0", self.guest.run(
            f"journalctl --sync; journalctl --boot _PID={process}"))

    def test_a_reload_loads_the_certificates(self) -> None:
        self.guest.run(f"""
            tidemark cert create /etc/tidemark/certs --hosts 127.0.0.1
            chown -R tidemark /etc/tidemark/certs
            sed -i 's/^#certs-dir/certs-dir/' {CONFIG}
            systemctl start {NODE}""")
        log = f"journalctl --sync; journalctl --boot _PID={self.show(NODE, 'MainPID')}"
        before = self.guest.run(log).count("tls-loaded")
        # The files stay the same, because the node would notice a change without the signal.
        self.guest.run(f"systemctl reload {NODE}")
        wait("tls-loaded", lambda: self.guest.run(log).count("tls-loaded") > before)
        self.guest.run("tidemark status --check --timeout 2m --ca-file /etc/tidemark/certs/ca.crt")

    def test_spilling_export_and_import_work_in_the_sandbox(self) -> None:
        self.start_with_rows()
        self.assertIn("spilled=", "".join(self.sql(
            "SET work_mem = '1kB';"
            "EXPLAIN ANALYZE SELECT v FROM generate_series(1, 50000) v ORDER BY -v")))
        self.sql('EXPORT INTO CSV "nodelocal://1/all" FROM DATABASE defaultdb')
        self.sql("""IMPORT DATABASE CSV DATA ("nodelocal://1/all") WITH into_db = 'second'""")
        self.assert_rows("second.public.m")

    def test_another_data_directory_needs_read_write_paths(self) -> None:
        self.guest.run("install -d -o tidemark /srv/tidemark")
        self.move_data("/srv/tidemark")
        self.assertFalse(self.guest.succeeds(f"systemctl start {NODE}"))
        self.await_log(NODE, "Read-only file system")
        self.guest.run(f"systemctl stop {NODE}")
        self.override(NODE, "[Service]", "ReadWritePaths=/srv/tidemark")
        self.start_with_rows()
        self.guest.run("test -d /srv/tidemark/wal")

    def test_a_data_directory_in_the_private_tmp_is_refused(self) -> None:
        self.move_data("/var/tmp/data")
        self.assert_fails_without_retry(NODE, 2, "PrivateTmp")


class Backup(UnitTest):
    def test_the_timer_makes_a_backup_that_sql_can_restore(self) -> None:
        self.start_with_rows()
        self.override(TIMER, "[Timer]", "OnCalendar=", "OnActiveSec=1s", "AccuracySec=1s",
                      "RandomizedDelaySec=0")
        self.guest.run(f"systemctl start {TIMER}")
        self.await_backup()
        self.sql(f"RESTORE TABLE m AS restored FROM BACKUP '{TARGET}'")
        self.assert_rows("restored")

    def test_a_target_in_the_private_tmp_is_refused(self) -> None:
        self.guest.run("echo BACKUP_TARGET=/tmp/backup >>/etc/tidemark/backup.env")
        self.assert_fails_without_retry(BACKUP, 2, "PrivateTmp")

    def test_a_run_that_finds_no_node_is_repeated(self) -> None:
        self.override(BACKUP, "[Service]", "RestartSec=10s")
        self.guest.run(f"systemctl start --no-block {BACKUP}")
        self.await_state(BACKUP, "auto-restart")
        self.await_log(BACKUP, "check that a node is running")
        self.guest.run(f"systemctl start {NODE}")
        self.await_backup()

    def test_the_retries_end(self) -> None:
        self.override(BACKUP, "[Service]", "RestartSec=10ms")
        self.guest.run(f"systemctl start --no-block {BACKUP}")
        self.await_state(BACKUP, "failed")
        self.assertEqual(self.show(BACKUP, "NRestarts"), "13")

    def test_backups_resume_after_a_restore_once_the_old_one_is_moved_aside(self) -> None:
        self.start_with_rows()
        self.guest.run(f"""
            systemctl start {BACKUP}
            systemctl stop {NODE}
            mv /var/lib/tidemark /var/lib/tidemark.old
            install -d -o tidemark /var/lib/tidemark
            runuser -u tidemark -- tidemarkd restore {TARGET} /var/lib/tidemark
            systemctl start {NODE}""")
        self.assert_rows()
        self.assert_fails_without_retry(BACKUP, 1, "holds a backup of cluster")
        self.guest.run(f"mv {TARGET} {TARGET}.old; systemctl start {BACKUP}")
        self.await_backup()


class Mqtt(UnitTest):
    def publish(self, value: int) -> None:
        message = json.dumps({"ts": f"2026-01-01T00:00:{value:02}Z", "v": value})
        self.guest.run(f"mosquitto_pub -h 127.0.0.1 -q 1 -t site/north/pump -m '{message}'")

    def await_values(self, *values: int) -> None:
        query = "tidemark sql -e 'SELECT v::int FROM iot.public.readings ORDER BY ts'"
        wait(f"the messages {values}",
             lambda: tuple(map(int, self.guest.ssh(query).stdout.split()[1:])) == values)

    def test_messages_survive_an_outage_of_the_node_and_a_kill_of_the_subscriber(self) -> None:
        self.guest.run(f"systemctl start mosquitto {NODE} {MQTT}")
        self.await_log(MQTT, "mqtt-subscribed")
        self.assert_unprivileged(MQTT)
        self.publish(1)
        self.await_values(1)
        self.guest.run(f"systemctl stop {NODE}")
        self.publish(2)
        self.await_log(MQTT, "mqtt-cluster-down")
        self.kill_and_await_restart(MQTT)
        self.publish(3)
        self.guest.run(f"systemctl start {NODE}")
        self.await_values(1, 2, 3)

    def test_the_subscriber_writes_its_own_directory_and_cannot_see_that_of_the_node(self) -> None:
        self.guest.run(f"systemctl start mosquitto {NODE} {MQTT}")
        self.await_log(MQTT, "mqtt-subscribed")
        self.guest.run("mosquitto_pub -h 127.0.0.1 -q 1 -t site/north/pump -m '{unfinished'")
        wait("the rejected message",
             lambda: self.guest.succeeds("grep -r unfinished /var/lib/tidemark-mqtt"))
        process = self.show(MQTT, "MainPID")
        self.assertEqual(self.guest.run(f"ls /proc/{process}/root/var/lib/tidemark"), "")

    def test_an_unknown_option_is_not_retried(self) -> None:
        self.guest.run("echo 'colour = 1' >>/etc/tidemark/mqtt.toml")
        self.assert_fails_without_retry(MQTT, 2, "colour")


class Package(UnitTest):
    def assert_all(self, state: str) -> None:
        self.assertEqual(self.show(ENABLED, "ActiveState").split(), [state] * 3)

    def test_these_tests_cover_every_unit(self) -> None:
        units = self.guest.run("dpkg -L tidemark | sed -n 's|.*/systemd/system/||p'")
        self.assertCountEqual(units.split(), [NODE, MQTT, BACKUP, TIMER])

    def test_a_boot_starts_the_enabled_units_and_a_missed_backup(self) -> None:
        self.start_with_rows()
        self.override(TIMER, "[Timer]", "RandomizedDelaySec=0")
        self.guest.run(f"""
            systemctl enable {ENABLED}
            mkdir -p /var/lib/systemd/timers
            touch --date='2 days ago' /var/lib/systemd/timers/stamp-{TIMER}""")
        self.guest.reboot()
        self.await_backup()
        self.await_state(MQTT, "running")
        self.assert_all("active")
        self.assert_rows()

    def test_an_upgrade_restarts_the_running_services(self) -> None:
        self.start_with_rows()
        self.guest.run(f"systemctl enable --now {ENABLED}")
        before = {unit: self.show(unit, "MainPID") for unit in (NODE, MQTT)}
        self.guest.run(f"dpkg -i {PACKAGE}")
        self.assert_all("active")
        for unit, process in before.items():
            self.assertNotEqual(self.show(unit, "MainPID"), process)
        self.assert_rows()

    def test_removal_and_purge_stop_the_units_and_keep_the_data(self) -> None:
        self.start_with_rows()
        self.guest.run(f"systemctl enable --now {ENABLED}; dpkg --remove tidemark")
        self.assert_all("inactive")
        self.guest.run(f"dpkg -i {PACKAGE}")
        self.assert_all("active")
        self.guest.run(f"dpkg --purge tidemark; test ! -e {CONFIG}")
        self.assertEqual(self.guest.run("find /etc/systemd -name 'tidemark*'"), "")
        self.guest.run(f"dpkg -i {PACKAGE}")
        self.assert_all("inactive")
        self.guest.run(f"systemctl start {NODE}")
        self.assert_rows()
