# SPDX-License-Identifier: Apache-2.0
"""Panels in the shapes of Telegraf's dashboards, after the rows under KEEP have expired.

    history_panels.py PROGRAMS

The databases "kept" and "whole" get the same lines, and only "kept" loses its old rows.
"""

import json
import math
import random
import unittest

from harness import SqlCluster, take_programs, web

PROGRAMS = take_programs()
HOUR = 3600
START = 1709251200  # 2024-03-01
BOUNDARY, END = START + 48 * HOUR, START + 72 * HOUR
TABLES = ["cpu", "mem", "system", "disk", "diskio", "net"]
WHEN = f"time >= {START + 24 * HOUR}s AND time < {END}s"
SQL_WHEN = f"time >= to_timestamp({START + 24 * HOUR}) AND time < to_timestamp({END})"

INFLUXQL = {
    "CPU usage": f"""SELECT mean("usage_user"), 100 - mean("usage_idle") FROM "cpu"
        WHERE "host" =~ /^web/ AND "cpu" = 'cpu-total' AND {WHEN}
        GROUP BY time(1h), "host" fill(null)""",
    "load": f"SELECT mean(/^load/) FROM system WHERE {WHEN} GROUP BY time(2h), * fill(0)",
    "memory": f"""SELECT min(used), max(used), mean(used) / last(total) * 100 FROM mem
        WHERE host = 'db1' AND {WHEN} GROUP BY time(6h) fill(previous)""",
    "uptime": f"SELECT last(uptime_format) FROM system WHERE {WHEN} GROUP BY time(1h), host",
    "disk space": f"SELECT last(used_percent) FROM disk WHERE {WHEN} GROUP BY host, path",
    "network traffic": f"""SELECT non_negative_derivative(mean(bytes_recv), 1s) * 8 FROM net
        WHERE interface =~ /eth/ AND {WHEN} GROUP BY time(1h), host, interface fill(none)""",
    "disk latency": f"""SELECT non_negative_difference(last(read_time))
        / non_negative_difference(last(reads)) FROM diskio
        WHERE {WHEN} GROUP BY time(1h), host, "name" """,
    "traffic of all hosts": f"""SELECT sum(rate) FROM (
        SELECT non_negative_derivative(max(bytes_recv), 1s) AS rate FROM net
        GROUP BY time(1h), host) WHERE {WHEN} GROUP BY time(1h)""",
    "daily volume": f"""SELECT spread(bytes_recv), count(bytes_recv) FROM net
        WHERE {WHEN} GROUP BY time(1d), host tz('Europe/Berlin')""",
    "95th percentile": f"SELECT percentile(load1, 95) FROM system WHERE {WHEN} GROUP BY time(1h)",
}
SQL = {
    "CPU by host": f"""SELECT floor(extract(epoch FROM time) / 3600) * 3600, host, avg(usage_user)
        FROM cpu WHERE {SQL_WHEN} AND cpu = 'cpu-total' GROUP BY 1, 2 ORDER BY 1, 2""",
    "memory without gaps": f"""SELECT time_bucket_gapfill('1 hour', time), host, locf(max(used))
        FROM mem WHERE {SQL_WHEN} GROUP BY 1, 2 ORDER BY 1, 2""",
    "bytes an hour": f"""SELECT hour, host, n - lag(n) OVER (PARTITION BY host ORDER BY hour)
        FROM (SELECT time_bucket('1 hour', time) AS hour, host, last(bytes_recv, time) AS n
              FROM net WHERE {SQL_WHEN} GROUP BY 1, 2) hours ORDER BY 1, 2""",
    "busiest hosts": f"""SELECT host, max(load1), avg(load5), count(*), max(time) FROM system
        WHERE {SQL_WHEN} GROUP BY host ORDER BY 2 DESC LIMIT 5""",
    "load by rack": f"""SELECT date_trunc('day', time), rack, avg(load1) FROM system
        JOIN (VALUES ('web1', 1), ('web2', 1), ('db1', 2)) racks (host, rack) USING (host)
        WHERE {SQL_WHEN} GROUP BY 1, 2 ORDER BY 1, 2""",
}
NEED_ROWS = ["95th percentile"]


def lines():
    """web2 is switched off before the boundary. db1 restarts, and is silent for five hours."""
    rng = random.Random(1)
    for host in ("web1", "web2", "db1"):
        count = 0
        for at in range(START + 7, BOUNDARY - 9 * HOUR if host == "web2" else END, 300):
            count += rng.randrange(1, 1000)
            if host == "db1" and 30 * HOUR < at - START < 35 * HOUR:
                count = 0
                continue
            x, y = rng.random(), rng.random()
            yield f"cpu,host={host},cpu=cpu-total usage_user={40 * x},usage_idle={60 * y} {at}"
            yield f"mem,host={host} used={int(x * 2**33)}u,total={2**64 - 1}u {at}"
            yield f'system,host={host} load1={4 * x},load5={3 * y},uptime_format="{count} s" {at}'
            yield f"disk,host={host},path=/ used_percent={50 + y} {at}"
            yield f"diskio,host={host},name=sda reads={count}i,read_time={count * 3 + at % 7}i {at}"
            yield f"net,host={host},interface=eth0 bytes_recv={count * 1500}i {at}"


def is_same(a, b):
    """The last digits of a sum depend on its order."""
    try:
        return a == b or math.isclose(float(a), float(b), rel_tol=1e-12)
    except (TypeError, ValueError):
        return False


class Panels(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(SqlCluster(PROGRAMS))
        cls.node.psql("CREATE DATABASE kept")
        cls.node.psql("CREATE DATABASE whole")
        cls.node.psql("ALTER DATABASE kept KEEP ROWS FOR 100y, 1h FOREVER")
        for name in ("kept", "whole"):
            response = web.post(cls.node.https[0], f"/write?db={name}&precision=s",
                                "\n".join(lines()), web.FORM)
            assert response.status == 204, response.text
        for table in TABLES:
            cls.node.psql(f"SELECT drop_chunks('{table}', to_timestamp({BOUNDARY}))",
                          database="kept")

    def influxql(self, text, database="kept"):
        response = web.request(self.node.https[0], "POST", "/query", b"", None,
                               {"db": database, "q": text, "epoch": "s"})
        result, = json.loads(response.text)["results"]
        self.assertNotIn("error", result)
        return ([[*series.get("tags", {}).values(), *row]
                 for series in result.get("series", []) for row in series["values"]],
                [(each["level"] == "warning", each["text"]) for each in result.get("messages", [])])

    def sql(self, text, database="kept"):
        status, body = self.node.http_sql(text, database=database)
        self.assertEqual(status, 200, body)
        return body["rows"], [(each["severity"] == "WARNING", each["message"])
                              for each in body["notices"]]

    def test_a_panel_keeps_its_values_at_every_step_or_warns(self):
        self.assertEqual(len(INFLUXQL | SQL), 15)
        for name, text in (INFLUXQL | SQL).items():
            with self.subTest(name):
                ask = self.sql if name in SQL else self.influxql
                (rows, [(warns, message)]), (expected, none) = ask(text), ask(text, "whole")
                self.assertEqual((warns, none), (name in NEED_ROWS, []), message)
                self.assertIn("before 2024-03-03T00:00:00Z", message)
                self.assertGreater(len(expected), 2)
                for row, wanted in [] if warns else zip(rows, expected, strict=True):
                    self.assertTrue(all(map(is_same, row, wanted)), (row, wanted))

    def test_a_variable_lists_a_host_that_has_only_history(self):
        for text in ('SHOW TAG VALUES FROM system WITH KEY = "host"', "SHOW SERIES",
                     "SHOW MEASUREMENTS WHERE host = 'web2'", "SHOW MEASUREMENTS",
                     "SHOW TAG KEYS", "SHOW FIELD KEYS"):
            rows, messages = self.influxql(text)
            self.assertEqual(rows, self.influxql(text, "whole")[0], text)
            self.assertFalse(any(warns for warns, _ in messages), messages)

    def test_unsigned_sums_are_exact_from_history_and_from_single_rows(self):
        for bucket, start in (("1 day", START), ("1 ns", BOUNDARY)):
            text = (f"SELECT time_bucket('{bucket}', time), sum(total), max(total) FROM mem"
                    f" WHERE time >= to_timestamp({start}) GROUP BY 1 ORDER BY 1")
            self.assertEqual(self.sql(text)[0], self.sql(text, "whole")[0])

    def test_the_command_line_warns_of_expired_rows(self):
        for arguments in (["scan", "kept.mem"], ["sql", "-e", "SELECT * FROM kept.mem"]):
            self.assertIn("leaves out the expired rows", self.node.run(*arguments).stderr)
        self.assertEqual(self.node.run("scan", "kept.mem", "--from=2024-03-03T00:00:00Z").stderr,
                         self.node.run("scan", "whole.mem", "--from=2024-03-03T00:00:00Z").stderr)

    def test_a_database_can_refuse_short_answers(self):
        self.node.psql("ALTER DATABASE kept SET on_short_history = 'error'")
        self.addCleanup(self.node.psql, "ALTER DATABASE kept RESET on_short_history")
        response = web.request(self.node.https[0], "POST", "/query", b"", None,
                               {"db": "kept", "q": INFLUXQL["95th percentile"]})
        self.assertIn("leaves out the expired rows", response.json()["results"][0]["error"])
        self.assertTrue(self.influxql(INFLUXQL["load"])[0])
        _, body = self.node.http_sql("CREATE TABLE copied AS TABLE mem", database="kept")
        self.assertIn("55000", str(body))
        self.assertEqual(self.sql("SELECT to_regclass('copied')")[0], [[None]])

    def test_a_new_alert_warns_of_expired_rows(self):
        _, notices = self.sql("CREATE ALERT odd AS SELECT stddev(used) AS value FROM mem")
        self.assertIn("does not store stddev()", str(notices))


if __name__ == "__main__":
    unittest.main(verbosity=2)
