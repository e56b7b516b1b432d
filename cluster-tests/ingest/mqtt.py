# SPDX-License-Identifier: Apache-2.0
"""'tidemark mqtt' between Mosquitto and real nodes.

    mqtt.py PROGRAMS [Messages | Limits | Connections | Faults]

With TIDEMARK_ROUNDS=full, Faults sends 100,000 messages through ten kills of each kind.
"""

import json
import re
import signal
import socket
import subprocess
import sys
import time
import unittest

from testbed.mqtt_nodes import MOSQUITTO, Broker, Subscriber, packet
from harness import FULL, ROOT, SKIPPED, WAIT_SECONDS, SqlCluster, free_ports, take_programs
from harness.receiver import Receiver

PROGRAMS = take_programs()
IS_FULL = FULL
NOW = int(time.time())


class Case(unittest.TestCase):
    """Each test has its own broker and database."""
    OPTIONS = {}

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(SqlCluster(PROGRAMS, **cls.OPTIONS))

    def setUp(self):
        self.broker = self.enterContext(Broker(self.cluster))
        self.database = self._testMethodName[5:45]

    def subscriber(self, *flags, url=None):
        subscriber = self.enterContext(
            Subscriber(self.cluster, f"--broker={url or self.broker.url}", *flags))
        subscriber.start()
        return subscriber

    def subscribed(self, *flags, url=None):
        subscriber = self.subscriber(*flags, url=url)
        subscriber.await_metrics(broker_up=1)
        return subscriber

    def route(self):
        return "--topic=d/{device}", f"--table={self.database}.t"

    def config(self, **topics):
        text = "".join(f"[topics.{name}]\n" + "".join(
            f"{key.replace('_', '-')} = {json.dumps(value)}\n"
            for key, value in {"database": self.database, **keys}.items())
            for name, keys in topics.items())
        return f"--config={self.file('mqtt.toml', text)}"

    def file(self, name, text):
        path = self.broker.folder / name
        path.write_text(text)
        return path

    def sql(self, text):
        return self.cluster.psql(text, database=self.database).splitlines()

    def create(self, text):
        self.cluster.psql(f"CREATE DATABASE {self.database}")
        self.sql(text)

    def rejects(self, subscriber):
        self.assertEqual(subscriber.stop(), 0, subscriber.log())
        lines = (subscriber.folder / "mqtt-rejects.jsonl").read_text().splitlines()
        return {line["topic"]: line for line in map(json.loads, lines)}

    def await_account(self, *wanted):
        self.cluster.wait(str(wanted), lambda: list(wanted) == self.sql(
            "SELECT relname, reason, total FROM tidemark_write_account"
            f" WHERE datname = '{self.database}' ORDER BY 1, 2"))

    def expect_failure(self, subscriber, text):
        self.assertEqual(subscriber.stop(None), 1, subscriber.log())
        self.assertIn(text, subscriber.log())


class Messages(Case):
    @classmethod
    def setUpClass(cls):
        chat = cls.enterClassContext(Receiver())  # the alerts of the guide notify it
        cls.OPTIONS = {"flags": [f"--webhook=chat={chat.url}"]}
        super().setUpClass()

    def test_the_three_formats_of_one_file(self):
        subscriber = self.subscribed(self.config(
            json={"topic": "site/{site}/{device}", "table": "j", "time": "ts", "tags": ["kind"]},
            local={"topic": "tele/{device}/+", "table": "z", "time": "Time",
                   "time_zone": "Asia/Tokyo"},
            bare={"topic": "home/{room}/{name}/state", "table": "b", "column": "{name}"},
            lines={"topic": "lp/{site}/#", "payload": "lines", "time_unit": "s"}))
        self.broker.publish([
            ("site/a b/é,1", json.dumps({"ts": NOW, "kind": "k", "air": {"t": 3}}, indent=1)),
            ("site/a b/é,1", json.dumps([{"ts": NOW + 1, "kind": "k", "air": {"t": 3.5}}]) + "\0"),
            ("tele/plug/SENSOR", '{"Time":"2026-01-01T09:00:00","ENERGY":{"Power":7}}'),
            ("home/hall/heat/state", "21.5\n"), ("home/hall/light/state", "ON"),
            ("lp/x y/more", f"cpu,site=forged,host=h v=1 {NOW}\r\nmem free=2i {NOW}")])
        subscriber.await_metrics(messages_stored=6, records_stored=7)
        self.assertEqual(
            self.sql("SELECT site, device, kind, air_t, extract(epoch FROM ts)::int8 FROM j "
                     "ORDER BY ts"), [f"a b|é,1|k|3|{NOW}", f"a b|é,1|k|3.5|{NOW + 1}"])
        self.assertEqual(self.sql('''SELECT "Time" = '2026-01-01T00:00Z' FROM z'''), ["t"])
        self.assertEqual(self.sql("SELECT room, heat, light FROM b ORDER BY time"),
                         ["hall|21.5|", "hall||ON"])
        self.assertEqual(self.sql("SELECT site, host, v FROM cpu; SELECT site, free FROM mem"),
                         ["x y|h|1", "x y|2"])

    def test_every_kind_of_table(self):
        columns = ("time timestamptz NOT NULL, device text NOT NULL, v float8 CHECK (v >= 0), "
                   "site text DEFAULT 'home'")
        self.create(f"CREATE TABLE r ({columns}, PRIMARY KEY (time, device));"
                    f"CREATE TABLE h ({columns}); SELECT create_hypertable('h', 'time');"
                    f"CREATE TABLE o ({columns});")
        subscriber = self.subscribed(self.config(
            lines={"topic": "lines/{device}", "payload": "lines"},
            **{t: {"topic": t + "/{device}", "table": t, "column": "v"} for t in "rho"}))
        self.broker.publish([message for t in "rho" for message in (
            (f"{t}/a", '{"v": 1}'), (f"{t}/bad", '{"v": -1}'), (f"{t}/a", "2"),
            ("lines/b", f"{t} v=3"), (f"lines/bad-{t}", f"{t} v=-1"))])
        subscriber.await_metrics(messages_stored=9, messages_rejected=6)
        for table in "rho":
            self.assertEqual(self.sql(f"SELECT device, v, site FROM {table} ORDER BY v"),
                             ["a|1|home", "a|2|home", "b|3|home"])
        self.assertEqual(set(self.rejects(subscriber)),
                         {topic for t in "rho" for topic in (f"{t}/bad", f"lines/bad-{t}")})

    def test_topics_are_stored_or_reported_as_mixed(self):
        subscriber = self.subscribed(self.config(
            lost={"topic": "lost/#", "table": "lost", "time": "ts"},
            tagged={"topic": "tagged/#", "table": "tagged", "time": "ts", "tags": "id"},
            lines={"topic": "lines/#", "payload": "lines"},
            **{'"home.z"': {"topic": "z/{name#}", "table": "z", "time": "ts"}}))
        for n, rest in enumerate(("", "/floor1/bath", "/floor1/kitchen"), 1):
            self.broker.publish([(first + rest, json.dumps({"ts": NOW, "id": n}))
                                 for first in ("lost", "tagged", "z")]
                                + [("lines" + rest, "l v=1")])
            subscriber.await_metrics(messages_stored=4 * n, messages_mixed=2 * (n - 1))
        self.assertEqual(self.sql("SELECT id, name FROM z ORDER BY id"),
                         ["1|", "2|floor1/bath", "3|floor1/kitchen"])
        self.broker.publish([("z/a", b"\xff")])
        self.await_account("lost|topics_share_series|2", "z|message_rejected|1",
                           "|topics_share_series|2")
        self.assertEqual(re.findall('mqtt-topic-not-stored topic="(.*?)"', subscriber.log()),
                         ["lost/#"])
        self.assertIn('example="lost/floor1/bath"', subscriber.log())

    def test_odd_values_of_devices(self):
        subscriber = self.subscribed(self.config(
            bare={"topic": "bare", "table": "bare", "missing": ["unavailable"]},
            text={"topic": "text", "table": "guess"},
            json={"topic": "j/{d}", "table": "j", "keep_good_fields": True, "skip": ["x"],
                  "time": "ts", "time_zone": "Europe/Berlin"}))
        self.broker.publish(
            [("bare", v) for v in ("nan", "9.5", "unavailable", "+3.5", "05.5", "-.5")]
            + [("text", v) for v in ("007", "9.5", "ON")]
            + [(f"j/{n}", json.dumps({"ts": "2020-10-25T02:30:00", "lock": lock, "v": n, "x": 1}))
               for n, lock in enumerate((True, "UNLOCK"))])
        subscriber.await_metrics(messages_stored=11, partial_records=1, text_number_records=2)
        self.assertEqual(self.sql("SELECT count(*), sum(value) FROM bare"), ["6|18"])
        self.assertEqual(self.sql("SELECT value FROM guess ORDER BY time"), ["007", "9.5", "ON"])
        self.assertEqual(self.sql("SELECT ts::time, lock, v FROM j ORDER BY v"),
                         ["01:30:00|t|0", "01:30:00||1"])
        self.await_account("guess|number_as_text|2", "j|field_dropped|1")

    def test_a_changed_pattern_stores_each_message_once(self):
        flags = f"--table={self.database}.t", "--client-id=same"
        # MQTT 3.1.1 leaves a subscription without an identifier, as release 0.4.0 does.
        self.subscribed("--topic=s/north/{d}", "--mqtt-version=3.1.1", *flags).stop()
        for pattern in "s/{site}/{d}", "$share/g/s/{site}/{d}":
            self.broker.publish([("s/north/a", "10")])
            subscriber = self.subscribed(f"--topic={pattern}", *flags)
            self.broker.publish([("s/north/a", "1")] * 3)
            subscriber.await_metrics(messages_stored=4)
            self.assertEqual(subscriber.stop(), 0)
            self.assertIn("mqtt-stale-subscription", subscriber.log())
            self.broker.publish([("s/north/a", "100"), ("s/south/a", "1000")])
            subscriber.start()
            subscriber.await_metrics(messages_stored=2, copies_skipped=0)
            self.assertEqual(subscriber.stop(), 0)
        self.assertEqual(self.sql("SELECT sum(value) FROM t"), ["2226"])

    def test_a_member_that_leaves_its_group_holds_nothing_back(self):
        flags = "--topic=$share/g/d/{device}", f"--table={self.database}.t"
        staying, stopped = (self.subscribed(*flags, f"--client-id={name}") for name in "ab")
        self.assertEqual(stopped.stop(), 0)
        self.assertIn("mqtt-stays-in-group", stopped.log())
        self.broker.publish([("d/a", "1")] * 5000)
        leaving = self.subscribed(*flags, "--client-id=b", "--leave-group")
        self.assertEqual(leaving.stop(), 0)
        self.assertIn("stored=2500", leaving.log())
        self.assertNotIn("mqtt-stays-in-group", leaving.log())
        self.broker.publish([("d/a", "1")] * 100)
        staying.await_metrics(messages_stored=2600)

    def test_a_row_in_the_future_is_stored_and_reported(self):
        subscriber = self.subscribed(self.config(
            json={"topic": "f/{device}", "table": "f", "time": "ts"}))
        self.broker.publish([("f/a", '{"ts": "2100-01-01T00:00:00Z", "v": 1}')])
        subscriber.await_metrics(messages_stored=1, future_rows=1)
        self.assertIn("mqtt-rows-in-the-future", subscriber.log())

    def test_a_backlog_without_times_keeps_every_message_in_order(self):
        subscriber = self.subscribed(self.config(
            json={"topic": "j/{device}", "table": "j"},
            lines={"topic": "l/{device}", "payload": "lines"}))
        self.assertEqual(subscriber.stop(), 0)
        self.broker.publish([("j/a", str(n)) for n in range(1500)]
                            + [("l/a", f"l value={n}") for n in range(20)])
        subscriber.start()
        subscriber.await_metrics(messages_stored=1520)
        self.assertLess(subscriber.metrics()["requests"], 200)
        self.assertIn("session=resumed", subscriber.log())
        for table, count in (("j", 1500), ("l", 20)):
            self.assertEqual(self.sql(f"SELECT value FROM {table} ORDER BY time"),
                             [str(n) for n in range(count)])

    def test_bad_messages_are_kept_and_block_no_other(self):
        subscriber = self.subscribed(self.config(
            json={"topic": "j/{device}", "table": "j"},
            lines={"topic": "l/{device}", "payload": "lines"}))
        bad = {"j/cut": ('{"v": 1', ""), "j/type": ('{"v": "high"}', "record 1"),
               "j/binary": (b"\xff\0\1", "UTF-8"), "j/lines": ("m v=1", "--payload lines"),
               "j/large": ("1" * (2**20 + 1), "more than 1048576 bytes"),
               "l/quote": ('l s="open', "line 1"), "l/json": ('{"v": 1}', "is JSON"),
               "l/type": ('# note\nl,k=1 v=1\nl,k=2 v="high"', "line 3")}
        self.broker.publish([("j/first", '{"v": 0}'), ("l/first", "l v=0"), ("j/empty", ""),
                             *((topic, payload) for topic, (payload, _) in bad.items()),
                             ("j/last", '{"v": 2}'), ("l/last", 'l v=2,s="closed"')])
        subscriber.await_metrics(messages_stored=4, messages_rejected=len(bad), messages_skipped=1)
        self.assertEqual(self.sql("SELECT v FROM j ORDER BY v; SELECT v FROM l ORDER BY v"),
                         ["0", "2", "0", "1", "2"])
        rejects = self.rejects(subscriber)
        for topic, (_, reason) in bad.items():
            self.assertIn(reason, rejects[topic]["reason"])
        self.assertEqual(rejects["j/cut"]["payload"], '{"v": 1')
        self.assertEqual(rejects["j/binary"]["payload_hex"], "ff0001")
        self.assertEqual(subscriber.log().count("mqtt-message-rejected"), 1)

    def test_a_misspelt_tag_and_further_refused_records_are_reported(self):
        subscriber = self.subscribed(*self.route(), "--tags=knid")
        for number in (1, 2):
            self.broker.publish([("d/a", '{"kind": "k", "v": 1}')])
            subscriber.await_metrics(messages_stored=number)
        self.broker.publish([("d/b", '[{"v": "a"}, {"v": 2}, {"v": "b"}, {"v": "c"}]')])
        subscriber.await_metrics(messages_rejected=1)
        self.assertRegex(self.rejects(subscriber)["d/b"]["reason"], r"^record 1: .*\(2 more ")
        self.assertEqual(subscriber.log().count('mqtt-tag-absent topic="d/{device}" tag="knid"'), 1)

    def test_a_topic_cannot_forge_pairs_in_the_log(self):
        subscriber = self.subscribed(*self.route())
        self.broker.publish([('d/a" total="9', "{")])
        subscriber.await_metrics(messages_rejected=1)
        self.assertEqual(subscriber.stop(), 0)
        self.assertIn(' topic="d/a` total=`9"\n', subscriber.log())

    def test_a_huge_message_is_rejected_and_not_dropped(self):
        size = 17 * 2**20
        subscriber = self.subscribed(*self.route(), "--mqtt-version=5")
        self.broker.publish([("d/a", "1"), ("d/huge", "begin".ljust(size, "x")), ("d/a", "2")])
        subscriber.await_metrics(messages_stored=2, messages_rejected=1)
        reject = self.rejects(subscriber)["d/huge"]
        self.assertEqual((reject["size"], reject["payload"]), (size, "begin".ljust(2**20, "x")))
        self.assertRegex(subscriber.log(), 'mqtt-message-rejected.*more than.*topic="d/huge"')

    def test_retained_messages_are_stored_on_request_and_only_once(self):
        self.broker.publish([("d/old", "1")], retain=True)
        skipping = self.subscribed(*self.route(), "--client-id=skipping")
        skipping.await_metrics(retained_skipped=1)
        self.broker.publish([("d/old", "2")], retain=True)
        skipping.await_metrics(messages_stored=1)
        self.assertEqual(skipping.stop(), 0)
        storing = self.subscribed(*self.route(), "--retained")
        storing.await_metrics(messages_stored=1)
        self.assertEqual(storing.stop(), 0)
        storing.start()
        storing.await_metrics(broker_up=1)
        self.broker.publish([("d/new", "3")])
        storing.await_metrics(messages_received=1, messages_stored=1)
        self.assertEqual(self.sql("SELECT value FROM t ORDER BY time"), ["2", "2", "3"])

    def test_a_stop_under_load_stores_nothing_twice(self):
        subscriber = self.subscribed(*self.route())
        self.assertEqual(subscriber.stop(), 0)
        self.broker.publish([("d/a", str(n)) for n in range(6000)])
        subscriber.start()
        self.cluster.wait("a message", lambda: subscriber.metrics().get("messages_received", 0) > 0)
        self.assertEqual(subscriber.stop(), 0)
        left = 6000 - int(self.sql("SELECT count(*) FROM t")[0])
        subscriber.start()
        self.broker.publish([("d/a", "6000")])
        subscriber.await_metrics(messages_stored=left + 1)
        self.assertEqual(self.sql("SELECT count(*), count(DISTINCT value) FROM t"), ["6001|6001"])

    def test_nothing_is_acknowledged_before_the_commit(self):
        for version in ("5", "3.1.1"):
            subscriber = self.subscribed("--topic=d/{device}", f"--table={self.database}.t",
                                         f"--mqtt-version={version}", f"--client-id=v{version}")
            self.cluster.processes[0].send_signal(signal.SIGSTOP)
            self.broker.publish([(f"d/{version}", "1")])
            subscriber.await_metrics(messages_received=1)
            subscriber.stop(signal.SIGKILL)
            self.cluster.stop(0, signal.SIGKILL)
            subscriber.start()
            self.cluster.wait("a warning", lambda: "mqtt-cluster-down" in subscriber.log())
            self.cluster.start_all()
            subscriber.await_metrics(messages_stored=1, cluster_up=1)
            self.assertEqual(self.sql(f"SELECT value FROM t WHERE device = '{version}'"), ["1"])
            self.assertEqual(subscriber.stop(), 0)

    def test_a_wrong_option_of_a_route_ends_the_command_at_its_start(self):
        self.expect_failure(self.subscriber(*self.route(), "--time=ts", "--time-zone=Mars/Base"),
                            "Mars/Base")

    def test_the_sample_configuration_stores_the_simulated_devices(self):
        subscriber = self.subscribed(f"--config={ROOT / 'packaging/mqtt.toml'}")
        subprocess.run([ROOT / "docker/devices/simulate", "127.0.0.1", str(self.broker.port), "1"],
                       check=True, timeout=WAIT_SECONDS)
        subscriber.await_metrics(messages_stored=6)
        self.database = "iot"
        self.assertEqual(self.sql("SELECT site, device FROM readings WHERE battery_percent > 0 AND "
                                  "temperature > 0 AND ts < now() - interval '9 min'"),
                         ["south|truck"])
        guide = (ROOT / "docs/devices.md").read_text()
        for example in re.findall(r"```sql\n(.*?)```", guide, re.DOTALL):
            if "CREATE TABLE" not in example:
                self.sql(example)

    def test_the_manual_lists_the_metrics(self):
        page = (ROOT / "docs/reference/mqtt.md").read_text()
        for name in self.subscribed(*self.route()).metrics():
            self.assertRegex(page, f"`{name}(_total)?`")


class Limits(Case):
    """The limits of series count all databases, so this cluster has no other."""

    def test_a_limit_of_series_rejects_only_new_series(self):
        columns = ("(time timestamptz NOT NULL, v float8 CHECK (v >= 0), w float8 DEFAULT 1) "
                   "TAGS (device text NOT NULL) PRIMARY TAGS (device)")
        self.create("SELECT 1")
        for limit, room in (("max_per_table", 2), ("max_count", 4)):
            self.sql(f"CREATE TABLE {limit} {columns}")
            subscriber = self.subscribed(f"--client-id={limit}", self.config(
                json={"topic": "j/{device}", "table": limit, "time": "time"},
                lines={"topic": "l/{device}", "payload": "lines", "time_unit": "s"}))
            self.assertEqual(subscriber.stop(), 0)
            self.sql(f"SET CLUSTER SETTING ts.series.{limit} = {room}")
            # The bad record takes no series. Records with and without w need separate writes.
            records = [("bad", {"v": -1}), ("a", {"v": 1}), ("b", {"v": 2, "w": 2}),
                       ("c", {"v": 9}), ("a", {"v": 3}), ("b", {"v": 4, "w": 2})]
            self.broker.publish([(f"j/{device}", json.dumps({"time": NOW + n, **fields}))
                                 for n, (device, fields) in enumerate(records)])
            subscriber.start()
            subscriber.await_metrics(messages_stored=4, messages_rejected=2)
            self.broker.publish([("l/d", f"{limit} w=9 {NOW}\n{limit} v=-1 {NOW}"),
                                 ("l/e", f"{limit} v=9 {NOW}"), ("l/a", f"{limit} v=5 {NOW}")])
            subscriber.await_metrics(messages_stored=5, messages_rejected=4)
            rejects = self.rejects(subscriber)
            self.assertEqual(set(rejects), {"j/bad", "j/c", "l/d", "l/e"})
            for topic in ("j/c", "l/d", "l/e"):
                self.assertIn(f"raise ts.series.{limit}", rejects[topic]["reason"])
            rows = self.file("rows.csv", "time,device,v\n2026-01-01T00:00:00Z,f,9\n"
                             "2026-01-01T00:00:00Z,b,6\n")
            result = subprocess.run(
                self.cluster.command("import", f"--table={self.database}.{limit}", str(rows)),
                capture_output=True, text=True, timeout=WAIT_SECONDS, check=False)
            self.assertIn("cannot add series", result.stderr)
            self.assertEqual(self.sql(f"SELECT device, v FROM {limit} ORDER BY v"),
                             ["a|1", "b|2", "a|3", "b|4", "a|5", "b|6"])
            self.sql(f"RESET CLUSTER SETTING ts.series.{limit}")


class Connections(Case):
    OPTIONS = {"tls": True, "password": "s3cret"}

    def test_tls_and_logins_on_both_sides(self):
        port, certs = free_ports(1, self)[0], self.cluster.certs
        users = self.file("users", "")
        subprocess.run(["mosquitto_passwd", "-b", users, "reader", "open sesame"], check=True)
        self.broker = self.enterContext(Broker(
            self.cluster, f"listener {port} 127.0.0.1\npassword_file {users}\n"
            f"cafile {certs}/ca.crt\ncertfile {certs}/node.crt\nkeyfile {certs}/node.key\n"
            "require_certificate true"))
        flags = [*self.route(), "--broker-user=reader", f"--broker-cert-file={certs}/node.crt",
                 f"--broker-key-file={certs}/node.key"]
        ca, url = f"--broker-ca-file={certs}/ca.crt", f"mqtts://127.0.0.1:{port}"
        password = "--broker-password-file=" + str(self.file("password", "open sesame\r\n"))
        subscriber = self.subscribed(*flags, ca, password, url=url)
        self.broker.publish([("d/a", str(n)) for n in range(1200)])
        subscriber.await_metrics(messages_stored=1200)
        self.assertEqual(subscriber.stop(), 0)
        wrong = f"--broker-password-file={self.file('wrong', 'sesame')}"
        self.expect_failure(self.subscriber(*flags, ca, wrong, url=url), "refuses the connection")
        other = self.broker.folder / "other"
        self.cluster.run("cert", "create", str(other), "--hosts=127.0.0.1")
        untrusting = self.subscriber(*flags, password, f"--broker-ca-file={other}/ca.crt", url=url)
        self.cluster.wait("a warning", lambda: "mqtt-broker-down" in untrusting.log())
        self.assertIn("certificate verify failed", untrusting.log())

    def test_a_missing_right_loses_no_message(self):
        self.create("CREATE TABLE t (time timestamptz NOT NULL, device text NOT NULL, value float8,"
                    "PRIMARY KEY (time, device)); CREATE USER pump PASSWORD 'pump';"
                    "GRANT INSERT ON t TO pump;")
        login = "--user=pump", f"--password-file={self.file('password', 'pump')}"
        subscriber = self.subscribed(*login, self.config(
            json={"topic": "j/{device}", "table": "t"},
            lines={"topic": "l/{device}", "payload": "lines"}))
        self.broker.publish([("l/a", "t value=1"), ("l/b", "other value=1"), ("l/c", "t value=2")])
        subscriber.await_metrics(messages_stored=2, messages_rejected=1)
        self.sql("REVOKE INSERT ON t FROM pump")
        self.broker.publish([("j/d", "3")])
        self.expect_failure(subscriber, "INSERT")
        self.sql("CREATE TABLE visible (v int8); GRANT INSERT ON visible TO pump")
        refused = subprocess.run(self.cluster.command(
            "import", *login, f"--table={self.database}.t", str(self.file("t.jsonl", "{}"))),
            capture_output=True, text=True, timeout=60, check=False)
        self.assertIn("or the user has no privilege on it", refused.stderr)
        self.sql("GRANT INSERT ON t TO pump")
        subscriber.start()
        subscriber.await_metrics(messages_stored=1)
        self.sql("ALTER USER pump PASSWORD 'changed'")
        self.broker.publish([("l/e", "t value=4")])
        self.expect_failure(subscriber, "password")
        self.file("password", "changed")
        subscriber.start()
        subscriber.await_metrics(messages_stored=1)
        self.assertEqual(self.sql("SELECT device FROM t ORDER BY value"), ["a", "c", "d", "e"])

    def test_a_lost_session_is_reported_and_begun_again(self):
        subscriber = self.subscribed(*self.route())
        self.broker.stop(signal.SIGKILL)
        subscriber.await_metrics(broker_up=0)
        self.broker.start()
        subscriber.await_metrics(broker_up=1, sessions_lost=1)
        self.assertIn("mqtt-session-lost", subscriber.log())
        self.broker.publish([("d/a", "1")])
        subscriber.await_metrics(messages_stored=1)

    def test_the_limits_of_other_brokers_are_named(self):
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        listener.settimeout(WAIT_SECONDS)
        port = listener.getsockname()[1]
        subscriber = self.subscriber("--topic=$queue/{d}", f"--table={self.database}.t",
                                     url=f"mqtt://127.0.0.1:{port}")

        def read(connection):
            connection.settimeout(WAIT_SECONDS)
            return connection.recv(connection.recv(2, socket.MSG_WAITALL)[1], socket.MSG_WAITALL)
        with listener.accept()[0] as closing:
            read(closing)
        connection = self.enterContext(listener.accept()[0])
        read(connection)
        # The session expires after an hour, and subscriptions may have no identifiers.
        connection.sendall(packet(0x20, b"\0\0\7\x11" + (3600).to_bytes(4, "big") + b"\x29\0"))
        self.assertEqual(read(connection)[2], 0)  # the size of the subscription's properties
        for text in "--mqtt-version 3.1.1", "mqtt-session-limited seconds=3600", "$share/GROUP/":
            self.assertIn(text, subscriber.log())
        web = self.subscriber(*self.route(), url=f"ws://127.0.0.1:{port}")
        self.assertEqual(web.stop(None), 2)
        self.assertIn("WebSockets", web.log())

    def test_an_old_broker_that_lowers_and_refuses_subscriptions(self):
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        listener.settimeout(WAIT_SECONDS)
        subscriber = self.subscriber(
            self.config(**{name: {"topic": name, "table": "t"} for name in ("low", "secret")}),
            url=f"mqtt://127.0.0.1:{listener.getsockname()[1]}")
        for version, code in ((5, 1), (4, 0)):
            connection = self.enterContext(listener.accept()[0])
            connection.settimeout(WAIT_SECONDS)

            def read(connection=connection):
                size = connection.recv(2, socket.MSG_WAITALL)[1]
                return connection.recv(size, socket.MSG_WAITALL)
            self.assertEqual(read()[6:8], bytes([version, 0]))  # no flag asks for a clean session
            connection.sendall(packet(0x20, bytes([0, code])))
        for granted in (0, 0x80):
            connection.sendall(packet(0x90, read()[:2] + bytes([granted])))
        self.expect_failure(subscriber, "refuses the subscription to 'secret'")
        self.assertIn('mqtt-qos-lowered topic="low"', subscriber.log())


class Faults(Case):
    OPTIONS = {"count": 3}

    def test_each_message_is_one_row(self):
        kills, count = (10, 100_000) if IS_FULL else (2, 6_000)
        self.create("CREATE TABLE keyed (ts timestamptz, device text, n int PRIMARY KEY)")
        subscriber = self.subscribed(self.config(**{
            t: {"topic": t + "/{device}", "table": t, "time": "ts"} for t in ("made", "keyed")}))
        messages = [(f"{'made' if n % 10 else 'keyed'}/d{n % 100}",
                     json.dumps({"ts": NOW - n // 100, "n": n})) for n in range(count)]
        size = count // (2 * kills)
        parts = (messages[first:first + size] for first in range(0, count, size))
        busy_count = 0

        def publish():
            nonlocal busy_count
            self.broker.publish(next(parts))
            m = subscriber.metrics()
            busy_count += m["messages_received"] > m["messages_stored"] + m["messages_rejected"]

        for kill in range(kills):
            leader = self.cluster.await_leader()
            publish()
            self.cluster.stop(leader, signal.SIGKILL)
            if kill == kills // 2:
                self.broker.stop()
                self.broker.start()
            self.cluster.start(leader)
            self.cluster.wait("a healthy cluster", self.cluster.healthy)
            subscriber.await_metrics(broker_up=1, sessions_lost=0)
            publish()
            subscriber.stop(signal.SIGKILL)
            subscriber.start()
            subscriber.await_metrics(broker_up=1)
        print(f"{busy_count} of {2 * kills} kills came with unacknowledged messages", flush=True)
        both = "(SELECT n FROM made UNION ALL SELECT n FROM keyed) AS b"
        self.cluster.wait("all rows", lambda: int(self.sql(f"SELECT count(*) FROM {both}")[0])
                          >= count, 5 * WAIT_SECONDS)
        self.assertEqual(subscriber.stop(), 0)
        self.assertEqual(
            self.sql(f"SELECT count(*), count(DISTINCT n), min(n), max(n) FROM {both}"),
            [f"{count}|{count}|0|{count - 1}"])


if __name__ == "__main__":
    if MOSQUITTO is None:
        print("skipped: mosquitto is not installed")
        sys.exit(SKIPPED)
    unittest.main(verbosity=2)
