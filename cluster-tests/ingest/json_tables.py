# SPDX-License-Identifier: Apache-2.0
"""JSON over HTTP, over gRPC and from files, for new tables and for every kind of existing table.

json_tables.py PROGRAMS [unittest options]
"""

import datetime
import decimal
import gzip
import itertools
import json
import pathlib
import subprocess
import sys
import unittest
import urllib.parse

from harness import SKIPPED, WAIT_SECONDS, SqlCluster, take_programs, web

try:
    import psycopg
    from harness.login_client import Grpc
except ImportError:
    psycopg = None

PROGRAMS = take_programs()
DAY = 1767225600
MIDNIGHT = datetime.datetime(2026, 1, 1, tzinfo=datetime.UTC)
RECORDS = [{"ts": DAY + i, "device": f"d{i % 2}", "air": {"temp": 20 + i / 2}} for i in range(3)]
LINES = "".join(json.dumps(record) + "\n" for record in RECORDS)
ROWS = [("d0", 20), ("d1", 20.5), ("d0", 21)]
LAYOUTS = [LINES, json.dumps(RECORDS), "\ufeff" + json.dumps(RECORDS, indent=2),
           "\n" + LINES.replace("\n", "\r\n\r\n"),
           "\r\n".join(json.dumps(record, indent="\t") for record in RECORDS)]

ZIGBEE = {"battery": 91, "humidity": 48.2, "last_seen": "2026-01-01T01:00:00+01:00",
          "linkquality": 87, "occupancy": False, "power_on_behavior": None, "temperature": 21,
          "update": {"installed_version": 587765297, "state": "idle"},
          "device": {"friendlyName": "hall/sensor", "ieeeAddr": "0x00124b0001020304"}}
TASMOTA = {"Time": "2026-01-01T01:00:00", "TempUnit": "C",
           "DS18B20-1": {"Id": "0119A0B1C2D3", "Temperature": 19.4},
           "ENERGY": {"TotalStartTime": "2025-03-02T11:20:41", "Total": 12.345, "Power": [40, 0],
                      "Factor": 0.61, "Voltage": 231}}
SHELLY = {"src": "shellyplus1pm-0a1b2c3d4e5f", "dst": "events", "method": "NotifyStatus",
          "params": {"ts": DAY + 0.25, "switch:0": {
              "id": 0, "output": True, "apower": 8.9, "temperature": {"tC": 41.2, "tF": 106.2},
              "aenergy": {"total": 6.53, "by_minute": [45.1, 47.0, 88.4], "minute_ts": DAY}}}}
THINGS_STACK = {
    "end_device_ids": {"device_id": "well-7", "application_ids": {"application_id": "farm"},
                       "dev_eui": "70B3D57ED0000007"},
    "correlation_ids": ["as:up:01", "ns:uplink:02"],
    "received_at": "2026-01-01T00:00:00.123456789Z",
    "uplink_message": {
        "f_port": 2, "f_cnt": 311, "frm_payload": "AQID", "decoded_payload": {"level_cm": 142},
        "rx_metadata": [{"gateway_ids": {"gateway_id": "barn"}, "rssi": -97, "snr": 6.5}],
        "settings": {"data_rate": {"lora": {"bandwidth": 125000, "spreading_factor": 9}},
                     "frequency": "868100000"}, "consumed_airtime": "0.185344s"}}

STRICT = ("CREATE TABLE t (ts timestamptz NOT NULL DEFAULT now(), device text NOT NULL,"
          " load int DEFAULT 7 CHECK (load >= 0), doc jsonb, price numeric, sizes int[]{}")
KINDS = {"replacing": STRICT.format(", PRIMARY KEY (ts, device))"),
         "hypertable": STRICT.format("); SELECT create_hypertable('t', 'ts')"),
         "ordinary": STRICT.format(", id serial PRIMARY KEY)")}


class Json(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(SqlCluster(PROGRAMS))
        cls.admin = cls.enterClassContext(psycopg.connect(cls.nodes.dsn(), autocommit=True))
        cls.grpc = cls.enterClassContext(Grpc(cls.nodes, 0))
        cls.grpc.learn(None)

    def setUp(self):
        self.database = self.id().rpartition(".")[2][:50]
        self.admin.execute(f"CREATE DATABASE {self.database}")
        self.sql = self.enterContext(
            psycopg.connect(self.nodes.dsn(0, self.database), autocommit=True))

    def rows(self, query):
        return self.sql.execute(query).fetchall()

    def send(self, path, body, headers=None):
        body = json.dumps(body) if isinstance(body, (dict, list)) else body
        response = web.post(self.nodes.https[0], path, body, headers)
        self.headers = response.headers
        return response.status, json.loads(response.body or "null")

    def post(self, body, query="", table="t", headers=None):
        return self.send(f"/api/v1/json?db={self.database}&table={table}&{query}", body, headers)

    def store(self, *arguments, **options):
        self.assertEqual(self.post(*arguments, **options), (204, None))

    def expect_refusals(self, response, *wanted):
        """Each is the number of a record, its line, and a pattern for the reason."""
        status, body = response
        self.assertEqual((status, body["refused"]), (400, len(wanted)), body)
        for refusal, (record, line, reason) in zip(body["refusals"], wanted, strict=True):
            self.assertEqual((refusal["record"], refusal["line"]), (record, line))
            self.assertRegex(refusal["reason"], reason)

    def import_file(self, name, content, *flags, table="t"):
        path = pathlib.Path(self.nodes.folder, name)
        path.write_bytes(content.encode() if isinstance(content, str) else content)
        target = [f"--table={self.database}.{table}"] if table else []
        return self.nodes.run("import", str(path), *target, *flags, check=False)

    def test_every_layout_gives_the_same_rows(self):
        for i, text in enumerate(LAYOUTS):
            packed = gzip.compress(text.encode())
            flags = "--create", "--tags=device", "--time-column=ts"
            self.store(text, "tags=device&time=ts", f"a{i}")
            self.store(packed, "tags=device&time=ts", f"b{i}", {"Content-Encoding": "gzip"})
            done = self.import_file("rows.txt", packed if i % 2 else text, *flags, table=f"c{i}")
            self.assertEqual(done.returncode, 0, done.stderr)
            for table in "abc":
                self.assertEqual(
                    self.rows(f"SELECT device, air_temp FROM {table}{i} ORDER BY ts"), ROWS)

    def test_payloads_of_devices_load_unchanged(self):
        self.store(ZIGBEE, "time=last_seen&tags=device.friendlyName", "zigbee")
        self.assertEqual(
            self.rows('SELECT last_seen, "device_friendlyName", occupancy, update_state'
                      " FROM zigbee"), [(MIDNIGHT, "hall/sensor", False, "idle")])
        self.store(TASMOTA, "time=Time&time_zone=Europe/Berlin", "tasmota")
        self.assertEqual(
            self.rows('SELECT "Time", "DS18B20-1_Temperature", "ENERGY_Power" FROM tasmota'),
            [(MIDNIGHT, 19.4, "[40,0]")])
        self.store(SHELLY, "time=params.ts&tags=src", "shelly")
        self.assertEqual(
            self.rows('SELECT params_ts, "params_switch:0_aenergy_total" FROM shelly'),
            [(MIDNIGHT.replace(microsecond=250000), 6.53)])
        self.store(THINGS_STACK, "time=received_at&tags=end_device_ids_device_id", "things")
        self.assertEqual(
            self.rows("SELECT received_at, uplink_message_decoded_payload_level_cm,"
                      " uplink_message_rx_metadata::jsonb -> 0 ->> 'rssi' FROM things"),
            [(MIDNIGHT.replace(microsecond=123456), 142, "-97")])
        self.assertIn("00:00:00.123456789Z",
                      self.nodes.run("scan", f"{self.database}.things").stdout)

    def test_a_value_is_exact_or_refused(self):
        self.store({"v": 3, "big": 2**53 + 1, "state": "on", 'a "b\\ c=,': ""})
        self.expect_refusals(
            self.post([{"v": 3.5, "big": 4.0, "state": 1}, {"v": 2**53 + 1}, {"v": "low"},
                       {"big": 0.5}, {"huge": 2**64}, {"": 1}, {"state": "\0"}]),
            (2, 1, "cannot hold this integer exactly"), (3, 1, '"v": it is a string'),
            (4, 1, "ALTER TABLE"), (5, 1, "64 bits"), (6, 1, "name"), (7, 1, "u0000"))
        self.assertEqual(self.rows('SELECT v, big, state, "a ""b\\ c=," FROM t ORDER BY time'),
                         [(3, 2**53 + 1, "on", ""), (3.5, 4, "1", None)])

    def test_a_timestamp_without_zone_gets_the_time_in_utc(self):
        self.sql.execute("CREATE TABLE t (id int PRIMARY KEY, a timestamp, b timestamp)")
        self.store({"id": 1, "a": "2026-01-01T12:00:00+02:00", "b": "2026-01-01T12:00:00"},
                   "time=a&time_zone=Europe/Berlin")
        self.store({"id": 2, "a": "2026-01-01T12:00:00", "b": "2026-01-01T12:00:00-01:00"})
        self.assertEqual(self.rows("SELECT a::time::text, b::time::text FROM t ORDER BY id"),
                         [("10:00:00", "11:00:00"), ("12:00:00", "13:00:00")])

    def test_bad_records_are_reported_and_the_others_stored(self):
        first, second, third = LINES.splitlines()
        text = f'{first}\n{{"ts": {DAY}, "air":\n{second}\n\nnonsense\n{{"v": 1}}\n{third}'
        self.expect_refusals(self.post(text, "tags=device&time=ts"), (2, 2, "ends before"),
                             (4, 5, "expected an object"), (5, 6, 'no field "ts"'))
        done = self.import_file("rows.jsonl", text, "--create", "--tags=device",
                                "--time-column=ts", "--max-rejects=3", table="u")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertRegex(done.stderr, "(?s)2: record 2: .*5: record 4: .*6: record 5: ")
        for table in "tu":
            self.assertEqual(self.rows(f"SELECT device, air_temp FROM {table} ORDER BY ts"), ROWS)
        self.assertEqual(self.import_file("rows.jsonl", text, "--time-column=ts").returncode, 1)

    def test_a_duplicate_key_refuses_only_its_own_record(self):
        self.sql.execute("CREATE TABLE t (id int PRIMARY KEY, v int)")
        text = "\n".join(json.dumps({"id": key, "v": v}) for v, key in enumerate([1, 2, 3, 2, 4]))
        self.expect_refusals(self.post(text), (4, 4, r"=\(2\) already exists"))
        self.assertEqual(self.rows("SELECT id, v FROM t ORDER BY id"),
                         [(1, 0), (2, 1), (3, 2), (4, 4)])

    def test_every_kind_of_table_keeps_its_rules(self):
        for kind, definition in KINDS.items():
            with self.subTest(kind):
                self.sql.execute(f"DROP TABLE IF EXISTS t; {definition}")
                text = (f'{{"at": {DAY}, "device": "a", "doc": {{"k": [1]}}, "none": null,'
                        ' "price": 123456789012345678901234.50, "sizes": [1, null]}\n'
                        f'{{"at": {DAY}, "device": "b", "load": -1}}\n'
                        f'{{"at": {DAY}, "device": "c", "other": 1}}\n'
                        f'{{"at": {DAY}000, "device": "d", "load": null, "doc": "x"}}')
                self.expect_refusals(self.post(text, "time=at"), (2, 2, "check constraint"),
                                     (3, 3, 'no column "other"'))
                self.assertEqual(
                    self.rows("SELECT ts, load, doc, price, sizes FROM t ORDER BY device"),
                    [(MIDNIGHT, 7, {"k": [1]}, decimal.Decimal("123456789012345678901234.50"),
                      [1, None]), (MIDNIGHT, None, "x", None, None)])
                self.store([{"device": "e", "load": 1}, {"device": "e", "load": 2},
                            {"device": "e", "load": 3, "ts": "2026-01-01"}])
                self.assertEqual(
                    self.rows("SELECT load, ts = '2026-01-01' FROM t WHERE device = 'e'"
                              " ORDER BY 1"), [(1, False), (2, False), (3, True)])

    def test_records_without_a_time_do_not_replace_each_other(self):
        records = [{"device": "a", "v": 1}, {"device": "b", "v": 2}, {"device": "a", "v": 3}]
        self.store(records, "tags=device")
        self.assertEqual(self.rows("SELECT v FROM t ORDER BY time"), [(1,), (2,), (3,)])
        for digits in 0, 3:
            self.sql.execute(f"CREATE TABLE p{digits} (ts timestamptz({digits}), device text,"
                             " v int, PRIMARY KEY (ts, device))")
            self.expect_refusals(self.post(records, table=f"p{digits}"), (3, 1, "has no time"))
            self.assertEqual(self.rows(f"SELECT v FROM p{digits} ORDER BY v"), [(1,), (2,)])

    def test_a_request_of_several_batches_stores_each_record_once(self):
        self.store({f"c{i}": 0 for i in range(1000)})
        count = 3000  # a batch has room for about 2,000 rows of that width
        self.expect_refusals(
            self.post([{f"c{i % 1000}": 1, "n": i} for i in range(count)] + [{"n": "x"}]),
            (count + 1, 1, "string"))
        self.assertEqual(self.rows("SELECT count(n), count(DISTINCT n) FROM t"), [(count, count)])

    def test_a_large_file_is_imported_in_batches(self):
        count = 5002
        records = [{"n": i, "pad": "x" * 700} for i in range(count)]
        records[-1]["n"] = True
        done = self.import_file("rows.json", json.dumps(records), "--create", "--tag-value=site=a")
        self.assertIn(f"record {count}: ", done.stderr)
        self.assertEqual(self.rows("SELECT count(DISTINCT n), min(site) FROM t"),
                         [(count - 1, "a")])

    def test_documents_have_tags_an_arrival_and_a_refusal_each(self):
        def document(text, device):
            return {"text": text.encode(), "arrival": DAY * 10**9,
                    "tags": [{"name": "device", "value": device}]}
        documents = [document("1\n" * 6000, b"a"), document('{"v": 1, "device": "a"}', b"a"),
                     document('{"v": 2}', b"\xff"), document('{"v": 3, "device": "x"}', b"a")]
        request = {"database": self.database, "table": "t", "documents": documents}
        for repeated in False, True:
            response = self.grpc.call("WriteJson", None, repeated=repeated, **request)
            self.assertEqual((response.lines, response.refused), (6003, 6001))
            self.assertEqual({refusal.document for refusal in response.refusals}, {0, 2})
            self.assertEqual(self.rows("SELECT v, device, device_field FROM t ORDER BY time"),
                             [(1, "a", None), (3, "a", "x")])
        self.sql.execute("DROP TABLE t; CREATE TABLE t (device text, v int)")
        self.assertEqual(self.grpc.code("WriteJson", None, repeated=True, **request),
                         "FAILED_PRECONDITION")

    def test_a_misspelt_parameter_and_times_in_1970_are_reported(self):
        self.sql.execute("CREATE TABLE t (ts timestamptz, v float8)")
        self.store({"ts": 5, "v": 1}, "time=ts&timezone=UTC")
        self.assertIn("did you mean time_zone", self.headers["X-Tidemark-Warning"])
        self.assertEqual(self.headers["X-Tidemark-Rows-In-1970"], "1")
        self.store({"ts": 1790000000, "v": 1}, "time=ts&time_zone=UTC")
        self.assertEqual([name for name in self.headers if name.startswith("X-Tidemark")], [])
        done = self.import_file("rows.json", '{"ts": 5, "v": 1}', "--time-column=ts")
        self.assertIn("1 row is stored with a time in 1970", done.stderr)

    def test_a_retention_of_the_database_names_the_tables_that_lack_one(self):
        self.store({"v": 1}, "")
        notices = []
        with psycopg.connect(self.sql.info.dsn, password=self.nodes.password, autocommit=True) as c:
            c.add_notice_handler(lambda notice: notices.append(notice.message_primary))
            c.execute(f"ALTER DATABASE {c.info.dbname} SET RETENTIONS = 7d")
            c.execute(f"ALTER DATABASE {c.info.dbname} SET RETENTIONS = 0")
        self.assertEqual(sum('table "t"' in text for text in notices), 1)

    def test_losses_and_an_absent_tag_are_reported(self):
        self.sql.execute("CREATE TABLE t (ts timestamptz NOT NULL, v float8) TAGS (d text NOT NULL)"
                         " PRIMARY TAGS (d) RETENTIONS '1d'")
        self.nodes.wait("an expired row", lambda: self.post({"ts": 5, "d": "a", "v": 1})
                        and self.headers["X-Tidemark-Expired-Rows"] == "1")
        self.store({"d": "a", "v": 1}, "tags=d,stie")
        self.assertIn("'stie', number 2 of the parameter", self.headers["X-Tidemark-Warning"])
        self.store({"d": "a", "v": 1}, "tags=a%0D%0Ab")
        self.assertIn("'a%0D%0Ab'", self.headers["X-Tidemark-Warning"])
        for tags, warns in (("d", False), ("d,stie", True)):
            done = self.import_file("rows.json", '{"d": "a", "v": 1}', f"--tags={tags}")
            self.assertEqual((done.returncode, "lacks the field 'stie'" in done.stderr),
                             (0, warns), done.stderr)

    def account(self, table="t"):
        return dict(self.rows("SELECT reason, total FROM tidemark_write_account"
                              f" WHERE datname = '{self.database}'"
                              f" AND relname = '{table}'"))

    def test_options_work_alike_for_every_entrance_and_table(self):
        options = {"missing": "unavailable,-127", "skip": "wifi,a.b", "clock_change": "earlier",
                   "round_time": "true", "keep_good_fields": "true"}
        text = json.dumps([
            {"ts": "2026-10-25T02:30:00.0006", "d": "-127", "v": -127, "n": "+05", "lock": "OPEN",
             "wifi": {"rssi": 1}, "a": {"b": 2}},
            {"ts": DAY, "d": "b", "v": ".5", "n": 70000, "lock": "unavailable"}])
        columns = "(ts timestamptz(3) NOT NULL, d text NOT NULL, v float8, lock bool, n int2"
        kinds = {"plain": ", PRIMARY KEY (ts, d))", "strict": " DEFAULT 9, PRIMARY KEY (ts, d))",
                 "hyper": "); SELECT create_hypertable('{}', 'ts')", "ordinary": ")"}
        for kind, rest in kinds.items():
            tables = [f"{kind}{i}" for i in range(3)]
            for table in tables:
                self.sql.execute(f"CREATE TABLE {table} {columns}{rest.format(table)}")
            query = "".join(f"&{name}={value}" for name, value in options.items())
            self.store(text, "tags=d&time=ts&time_zone=Europe/Berlin" + query, tables[0])
            response = self.grpc.call(
                "WriteJson", None, database=self.database, table=tables[1],
                time_field="ts", time_zone="Europe/Berlin", documents=[{"text": text.encode()}],
                options=[{"name": name, "value": value} for name, value in options.items()],
                tag_names=["d"])
            flags = [f"--{name.replace('_', '-')}={value}" for name, value in options.items()]
            done = self.import_file("a.json", text, "--time-column=ts", "--time-zone=Europe/Berlin",
                                    "--tags=d", *flags, table=tables[2])
            for table in tables:
                self.assertEqual(
                    self.rows(f"SELECT ts::time::text, v, n, lock FROM {table} ORDER BY ts"),
                    [("00:00:00", 0.5, None, None), ("00:30:00.001", None, 5, None)], table)
                self.assertEqual(self.account(table)["field_dropped"], 2)
            self.assertEqual(response.json.partial_records, 2)
            self.assertIn("2 of 2 rows are stored without some field", done.stderr)
        self.assertEqual(self.grpc.code("WriteJson", None, database=self.database, table="t",
                                        options=[{"name": "other"}]), "INVALID_ARGUMENT")

    def test_good_fields_are_kept_beside_sql_types_but_not_against_constraints(self):
        self.sql.execute("CREATE TABLE t (id int NOT NULL CHECK (id > 0), u uuid, c varchar(2),"
                         " n numeric(3), l int[], day date, j jsonb, b bytea, s text, i interval)")
        good = {"u": "0" * 32, "c": "éé", "n": 999, "l": [1], "day": "2026-01-01", "j": "n/a",
                "b": "\\", "s": "n/a", "i": "1 day"}
        bad = {"u": 5, "c": "abc", "n": "NaN", "l": ["x"], "day": "soon", "other": 1, "i": "x"}
        self.expect_refusals(
            self.post([{"id": 1, **good}, {"id": 2, **bad}, {"id": "x", **good}, {"id": 0},
                       {"id": 3, "n": 1000}], "keep_good_fields"),
            (3, 1, "it is a string"), (4, 1, "check constraint"))
        self.assertEqual([row.count(None) for row in self.rows("SELECT * FROM t ORDER BY id")],
                         [0, 9, 9])

    def test_only_digits_below_a_microsecond_are_rounded_by_default(self):
        for table, rule in ("plain", ""), ("strict", "CHECK (v > 0)"):
            for digits in 3, 6:
                self.sql.execute(f"CREATE TABLE {table}{digits} (ts timestamptz({digits}) NOT NULL,"
                                 f" v int {rule}) TAGS (d int NOT NULL) PRIMARY TAGS (d)")
            text = "".join(f'{{"ts": {DAY}.{n}, "d": 1, "v": 1}}' for n in (1234567, 2499999))
            self.store(text, "time=ts", f"{table}6")
            self.expect_refusals(self.post(text, "time=ts", f"{table}3"), (1, 1, "round_time"))
            rows = self.rows(f"SELECT ts FROM {table}6 UNION ALL SELECT ts FROM {table}3")
            self.assertEqual(sorted(ts.microsecond for ts, in rows), [123457, 250000, 250000])

    def test_an_ordinary_table_keeps_the_zone_in_a_clock_change(self):
        self.sql.execute("CREATE TABLE t (ts timestamptz, v int)")
        self.store({"ts": "2026-10-25T02:30:00"}, "time=ts&time_zone=Europe/Berlin")
        self.assertEqual(self.rows("SELECT ts::time::text FROM t"), [("01:30:00",)])

    def test_an_ordinary_table_refuses_a_clock_change_only_on_request(self):
        self.sql.execute("CREATE TABLE t (ts timestamptz, v int)")
        text = '{"ts": "2026-03-29T02:30:00", "v": 1}'
        self.expect_refusals(self.post(text, "time=ts&time_zone=Europe/Berlin&clock_change=refuse"),
                             (1, 1, "clock change"))
        for flags, count in (["--clock-change=refuse"], 0), ([], 1):
            self.import_file("a.json", text, "--time-zone=Europe/Berlin", *flags)
            self.assertEqual(self.rows("SELECT count(*) FROM t"), [(count,)])
        self.assertEqual(self.account(), {"refused": 2})

    def test_a_column_that_is_later_named_as_a_tag_is_reported(self):
        record = {"d": "a", "site": "x", "v": 1}
        self.store(record, "tags=site")
        self.store(record, "tags=site,d")
        self.assertIn("stored as NAME_tag", self.headers["X-Tidemark-Warning"])
        done = self.import_file("a.json", json.dumps(record), "--tags=d")
        self.assertIn("1 of 1 rows have a tag that is stored as NAME_tag", done.stderr)
        self.assertEqual(self.rows("SELECT count(d), count(d_tag) FROM t"), [(1, 2)])
        self.assertEqual(self.account(), {"tag_renamed": 2})

    def write(self, lines):
        self.assertEqual(self.send(f"/write?db={self.database}&precision=s", lines), (204, None))

    def influxql(self, query):
        body = self.send(f"/query?db={self.database}&epoch=s&q={urllib.parse.quote(query)}", "")[1]
        series, = body["results"][0]["series"]
        return [dict(zip(series["columns"], row, strict=True)) for row in series["values"]]

    def test_a_suffixed_tag_keeps_its_series_when_its_name_is_freed(self):
        notices = []
        self.sql.add_notice_handler(lambda notice: notices.append(notice.message_primary))
        for i, action in enumerate(("DROP d", "RENAME d TO old", "DROP d, ADD CHECK (v > 0)",
                                    "DROP d, ALTER v TYPE int USING v::int")):
            self.write(f"t{i} d=1 0\nt{i},d=a v=1 {DAY}")
            self.sql.execute(f"ALTER TABLE t{i} {action}")
            self.write(f"t{i},d=a v=2i {DAY}")
            self.store([{"ts": DAY, "d": d, "v": 2} for d in "ab"], "time=ts", f"t{i}")
            self.assertEqual(self.rows(f"SELECT d_tag, v FROM t{i} WHERE v > 0 ORDER BY 1"),
                             [("a", 2), ("b", 2)])
            self.assertEqual(self.influxql(f"SELECT d, v FROM t{i} WHERE d = 'a'"),
                             [{"time": DAY, "d": "a", "v": 2}])
        self.assertNotIn("now free", "".join(notices))

    def test_a_suffixed_field_keeps_its_column_when_its_name_is_freed(self):
        self.write("t,s=a v=1 1")
        for i, action in enumerate(("RENAME s TO k", "ADD CHECK (v > 0)", "ADD w int")):
            self.write(f"t s={i} {i}")
            self.sql.execute(f"ALTER TABLE t {action}")
        self.assertEqual(self.rows("SELECT count(s_field) FROM t"), [(3,)])
        self.assertEqual(self.influxql("SELECT s FROM t"), [{"time": i, "s": i} for i in range(3)])

    def test_a_key_that_has_become_a_tag_need_not_be_named(self):
        self.store({"ts": DAY, "d": "a", "v": 0}, "time=ts")
        self.store({"ts": DAY + 1, "d": "a", "v": 0}, "time=ts&tags=d")
        for v in 1, 2:
            self.store([{"ts": DAY + v, "v": v} | more
                        for more in ({"d": "a"}, {"d": "b"}, {"d": "c", "d_tag": None})], "time=ts")
            self.assertEqual(self.rows(f"SELECT d, d_tag FROM t WHERE v = {v} ORDER BY d"),
                             [("a", "a"), ("b", "b"), ("c", None)])
            self.sql.execute("ALTER TABLE t ADD CHECK (v >= 0)")

    def test_a_tag_that_really_ends_in_the_suffix_keeps_its_name(self):
        self.write("a,image_tag=k image=1 1\nb,image_tag=k image=1 1\na,image=k image=2 1")
        self.write("b,image=k image=2 1")
        for table in "ab":
            for tag, value in ("image_tag", 1), ("image", 2):
                self.assertEqual(
                    self.influxql(f"SELECT image::field FROM {table} WHERE {tag}::tag = 'k'"),
                    [{"time": 1, "image": value}])

    def test_a_tag_that_really_ends_in_the_suffix_may_arrive_second(self):
        self.write("a d=1 0\na,d=k v=1 1\nb d=1 0")
        for table, at in itertools.product("ab", (1, 2, 3)):
            if at == 3:
                self.sql.execute(f"ALTER TABLE {table} ADD CHECK (v > 0)")
            self.write(f"{table},d=k v=1 {at}\n{table},d_tag=k v=2 {at}")
            for tag, value in ("d", 1), ("d_tag", 2):
                self.assertEqual(self.influxql(f"SELECT v FROM {table} WHERE {tag}::tag = 'k'"),
                                 [{"time": i + 1, "v": value} for i in range(at)])

    def test_a_field_that_really_ends_in_the_suffix_has_its_own_column(self):
        arrivals = (["{0} {1} 1", "{0} {2} 1"], ["{0} {1} 1\n{0} {2} 1"], ["{0} {1},{2} 1"])
        orders = itertools.permutations(("s=1", "s_field=2"))
        for i, (requests, fields) in enumerate(itertools.product(arrivals, orders)):
            with self.subTest(requests=requests, fields=fields):
                for request in requests:
                    self.write(request.format(f"t{i},s=a", *fields))
                for at in 2, 3:
                    self.write("\n".join(f"t{i},s=a {field} {at}" for field in fields))
                    self.sql.execute(f"ALTER TABLE t{i} ADD CHECK (s <> '')")
                self.assertEqual(self.influxql(f"SELECT s::field, s_field FROM t{i}"),
                                 [{"time": at, "s": 1, "s_field": 2} for at in (1, 2, 3)])

    def test_a_table_that_is_not_plain_refuses_a_field_whose_column_holds_another(self):
        for table, first, second in ("a", "s", "s_field"), ("b", "s_field", "s"):
            self.write(f"{table},s=a {first}=1 1")
            self.sql.execute(f"ALTER TABLE {table} ADD CHECK (s <> '')")
            line = f"{table},s=a {second}=2 1"
            self.assertIn("holds another field",
                          str(self.send(f"/write?db={self.database}&precision=s", line)))
            self.sql.execute(f"ALTER TABLE {table} ADD s_field_field float8")
            self.sql.execute(f"COMMENT ON COLUMN {table}.s_field_field IS 'written as {second}'")
            self.write(line)
            self.assertEqual(self.rows(f"SELECT s_field, s_field_field FROM {table}"), [(1, 2)])

    def test_a_copy_from_influxdb_and_json_use_stored_names(self):
        for table in "ab":
            self.write(f"{table},s=a {'s' if table == 'a' else 'v'}=1 1")
            for at in 2, 5:
                self.grpc.call("WriteLines", None, database=self.database,
                               lines=f"{table},s=a s_field=2 {at}".encode())
                self.store({"ts": DAY + at, "s": "a", "s_field": 2}, "time=ts", table)
                self.write(f"{table},s=a s=2 {at}")
                self.sql.execute(f"ALTER TABLE {table} ADD CHECK (s <> '')")
            self.assertEqual(self.rows(f"SELECT count(*) FROM {table} WHERE s_field = 2"), [(6,)])

    def test_a_new_comment_keeps_the_written_name(self):
        self.store({"ts": DAY, "d": "a", "v": 0}, "time=ts")
        self.store({"ts": DAY, "d": "a", "v": 0}, "time=ts&tags=d")
        for v, text in enumerate(("'device'", "NULL", "''", "'written in JSON as text'"), 1):
            self.sql.execute(f"COMMENT ON COLUMN t.d_tag IS {text}")
            self.store([{"ts": DAY + v, "v": v, "d": d} for d in "ab"], "time=ts")
            self.assertEqual(self.rows(f"SELECT d_tag FROM t WHERE v = {v} ORDER BY 1"),
                             [("a",), ("b",)])
        self.sql.execute("COMMENT ON COLUMN t.d_tag IS 'written as d_tag'")
        self.store({"ts": DAY + 9, "v": 9, "d": "a"}, "time=ts")
        self.assertEqual(self.rows("SELECT d_tag FROM t WHERE v = 9"), [(None,)])

    def test_tags_that_telegraf_adds_with_sql_separate_series(self):
        self.sql.execute("SET application_name = telegraf")
        for i, action in enumerate(("ADD w int", "ADD CHECK (v > 0)",
                                    "KEEP ROWS FOR 100y, 1h FOREVER")):
            self.write(f't{i},h=a v=1,old="x" {DAY}')
            self.sql.execute(f"ALTER TABLE t{i} {action}")
            with self.sql.transaction():
                self.sql.execute(f"ALTER TABLE t{i} ADD r text, ADD s text, ADD tag_id bigint")
                for name in "r", "s", "old":
                    self.sql.execute(f"COMMENT ON COLUMN t{i}.{name} IS 'tag'")
                with self.sql.cursor().copy(f"COPY t{i} (time, v, r, s, tag_id) FROM STDIN") as c:
                    for tags in ("a", "a", 1), ("b", "a", 1), ("a", None, 1), ("a", "a", 2):
                        c.write_row(("2026-01-01", 2, *tags))
            self.assertEqual(self.rows(f"SELECT count(*), count(old) FROM t{i}"), [(5, 1)])

    def test_freeing_a_name_warns_if_the_suffix_is_not_recorded(self):
        notices = []
        self.sql.add_notice_handler(lambda notice: notices.append(notice.message_primary))
        cases = {"DROP d": 'tag "d" as "d_tag"', "RENAME d TO old": 'tag "d" as "d_tag"',
                 "RENAME s TO old": 'field "s" as "s_field"',
                 "RENAME time TO ts": 'field "time" as "time_field"', "DROP v": "^$"}
        for i, (action, warning) in enumerate(cases.items()):
            self.write(f"t{i},s=a d=1,v=1,v_tag=1")
            self.sql.execute(f"ALTER TABLE t{i} ADD s_field float8, ADD time_field float8")
            self.sql.execute(f"ALTER TABLE t{i} ADD PRIMARY TAG d_tag text")
            notices.clear()
            self.sql.execute(f"ALTER TABLE t{i} {action}")
            self.assertRegex("".join(notices), warning)

    def test_a_tag_takes_over_the_name_of_a_column_between_writes(self):
        self.store({"ts": DAY, "d": "a", "v": 1}, "time=ts")
        for step in ("BEGIN", "ALTER TABLE t DROP d", "ALTER TABLE t RENAME d_tag TO d", "COMMIT"):
            self.store({"ts": DAY + 1, "d": "a", "v": 2}, "time=ts&tags=d")
            self.sql.execute(step)
        self.store({"ts": DAY + 1, "d": "a", "v": 2}, "time=ts")
        self.assertEqual(self.rows("SELECT d, v FROM t ORDER BY ts"), [(None, 1), ("a", 2)])

    def test_a_type_conflict_names_its_column(self):
        for table, rule in ("plain", ""), ("strict", "CHECK (a > 0)"):
            self.sql.execute(f"CREATE TABLE {table} (ts timestamptz NOT NULL, a int {rule}, b int,"
                             " c int) TAGS (d int NOT NULL) PRIMARY TAGS (d)")
            for column, value, query in (("a", "ERR", ""), ("b", "ERR", "keep_good_fields"),
                                         ("c", [1], "")):
                self.post({column: value, "d": 1}, query, table)
                self.assertEqual(
                    self.rows("SELECT reason, attname FROM tidemark_write_account"
                              f" WHERE datname = '{self.database}' AND relname = '{table}'"),
                    [("type_conflict", column)])

    def test_an_import_of_csv_warns_of_1970_too(self):
        for table, rule in ("plain", ""), ("strict", "CHECK (v > 0)"):
            self.sql.execute(f"CREATE TABLE {table} (ts timestamptz NOT NULL, v int {rule})"
                             " TAGS (d int NOT NULL) PRIMARY TAGS (d)")
            done = self.import_file("a.csv", f"ts,v,d\n{DAY},1,1\n{DAY}000,1,1\n",
                                    "--time-format=epoch_ms", table=table)
            self.assertIn("1 row is stored with a time in 1970", done.stderr)

    def test_a_decimal_in_quotes_is_doubtful_but_an_id_is_not(self):
        for value in "21.5", "22.5", "0042", "12e4", "1.2.3":
            self.store({"v": value})
        self.assertEqual(self.account(), {"number_as_text": 2})

    def test_text_may_follow_a_marker_and_numbers_in_a_later_batch_of_a_file(self):
        records = [{"v": v} for v in ("n/a", *range(10000), "fault")]
        done = self.import_file("a.json", json.dumps(records), "--create")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.account(), {"number_as_text": 10000})

    def test_numbers_in_a_guessed_text_column_are_reported(self):
        records = [{"d": "a", "v": v} for v in ("n/a", 9.5, 21.5)]
        done = self.import_file("a.json", json.dumps(records), "--create")
        self.assertIn("2 of 3 rows have a number in a text column, such as 'v'", done.stderr)
        self.store(records, "missing=n/a", "marked")
        self.assertEqual(self.rows("SELECT max(v), count(*) FROM marked"), [(21.5, 3)])
        for table, column in ("declared", "v"), ("extended", "w"):
            self.sql.execute(f"CREATE TABLE {table} (ts timestamptz NOT NULL, {column} text)"
                             " TAGS (d text NOT NULL) PRIMARY TAGS (d)")
            self.store(records, table=table)
        self.sql.execute("ALTER TABLE t ALTER COLUMN v TYPE varchar(20)")
        self.store(records)
        self.expect_refusals(self.post({"v": [5, 6]}, table="marked"), (1, 1, "it is an array"))
        self.assertEqual([self.account(t) for t in ("t", "marked", "declared", "extended")],
                         [{"number_as_text": 2}, {"type_conflict": 1}, {}, {"number_as_text": 2}])

    def test_an_import_counts_replaced_rows_across_its_requests(self):
        records = [{"ts": DAY + i % 5000, "d": "a", "v": i} for i in range(5003)]
        records[7:7] = [{"v": 1, "d": "a", "ts": DAY}, {"ts": DAY - 1, "d": "a", "v": True}]
        done = self.import_file("a.json", json.dumps(records), "--create", "--tags=d",
                                "--time-column=ts", "--max-rejects=1", "--format=json")
        self.assertIn("warning: 4 of 5004 rows replace an earlier row", done.stderr)
        self.assertEqual(done.stderr.count("warning"), 1, done.stderr)
        self.assertEqual([(json.loads(done.stdout)["rows_distinct"],)],
                         self.rows("SELECT count(*) FROM t"))

    def test_a_preview_names_a_comment(self):
        _, body = self.send(f"/api/v1/preview?db={self.database}&table=t&tags=device",
                            "// exported\n" + LINES)
        self.assertEqual((body["format"], body["accepted"]), ("json", 3))
        self.assertIn("no comment", body["refusals"][0]["reason"])

    def test_a_wrong_request_says_what_to_do(self):
        line = f"t,host=a v=1 {DAY}\n"
        for (status, body), advice in [
                (self.post(line), "post it to /write"), (self.post(b"PAR1\x15\x04"), "Parquet"),
                (self.post(gzip.compress(b"{}")), "Content-Encoding"), (self.post(""), "empty"),
                (self.post("{}", table=""), "table=TABLE"), (self.post("{}", "precision=h"), "ms"),
                (self.post("{}", "time_zone=Mars"), "Mars"),
                (self.post("{}", "clock_change=x"), "nearest"),
                (self.post("ts,v\n1,2\n"), "/api/v1/csv"),
                (self.post('{"v": NaN}'), "NaN is not JSON: send null"),
                (self.send(f"/write?db={self.database}", LINES), "/api/v1/json"),
                (self.send(f"/write?db={self.database}", b"PAR1\x15\x04"), "Parquet")]:
            self.assertEqual(status, 400)
            self.assertIn(advice, body["error"])
        for done, advice in [
                (self.import_file("a.json", line, "--create"), "--lines"),
                (self.import_file("a.csv", line, "--create"), "--lines"),
                (self.import_file("a.json", b"PAR1\x15\x04" + bytes(20), "--create"), "Parquet"),
                (self.import_file("a.json", LINES), "--create"),
                (self.import_file("a.txt", LINES, f"--lines={self.database}", table=None),
                 "--input-format json"),
                (subprocess.run(
                    self.nodes.command("import", "--create", f"--table={self.database}.t", "-"),
                    input=LINES, capture_output=True, text=True, timeout=WAIT_SECONDS),
                 "--input-format json")]:
            self.assertEqual(done.returncode, 1)
            self.assertIn(advice, done.stderr)
        self.assertEqual(self.rows("SELECT count(*) FROM pg_tables WHERE tablename = 't'"), [(0,)])


if __name__ == "__main__":
    if psycopg is None:
        print("skipped: python3-psycopg or python3-grpcio is missing; scripts/setup installs them")
        sys.exit(SKIPPED)
    unittest.main()
