# SPDX-License-Identifier: Apache-2.0
"""The HTTP routes of InfluxDB 3.

influx_v3.py PROGRAMS
"""

import contextlib
import json
import unittest

from harness import SqlCluster, take_programs

PROGRAMS = take_programs()
TIME_S = 1767225600


class Routes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(SqlCluster(PROGRAMS))

    def post(self, path, body):
        with contextlib.closing(self.node.http_post(path, body)) as connection:
            response = connection.getresponse()
            return response.status, json.loads(response.read() or "null")

    def write(self, body, options=""):
        return self.post(f"/api/v3/write_lp?db=defaultdb&{options}", body)

    def times(self, table):
        text = self.node.psql(f"SELECT extract(epoch FROM time)::int8 FROM {table} ORDER BY 1")
        return [int(line) for line in text.split()]

    def test_the_unit_of_each_time_is_guessed_in_every_kind_of_table(self):
        self.node.psql("CREATE TABLE ordinary (time timestamptz, v float8);"
                       "CREATE TABLE hyper (time timestamptz, v float8) WITH (tsdb.hypertable)")
        times = [-7, 5 * 10**9, *((TIME_S + i) * 1000**i for i in range(4))]
        for table in "plain", "ordinary", "hyper":
            self.assertEqual(self.write("".join(f"{table} v=1 {t}\n" for t in times)), (204, None))
            self.assertEqual(self.times(table), [-7, 5 * 10**6, *range(TIME_S, TIME_S + 4)])

    def test_a_named_unit_is_not_guessed(self):
        for i, unit in enumerate(("second", "millisecond", "us", "nanosecond")):
            self.write(f"named v=1 {(i + 1) * 1000**i}", f"precision={unit}&no_sync=true")
        self.assertEqual(self.times("named"), [1, 2, 3, 4])
        self.assertIn("millisecond", self.write("named v=1", "precision=h")[1]["error"])

    def test_a_partial_write_lists_its_refused_lines(self):
        status, body = self.write(b'some v=1 1\n\nsome v="x" 2\nsome v=3 3\n\xff')
        self.assertEqual((status, body["error"]), (400, "partial write of line protocol occurred"))
        self.assertEqual([(item["line_number"], item["original_line"]) for item in body["data"]],
                         [(3, 'some v="x" 2'), (5, "\ufffd")])
        self.assertEqual(self.times('"some"'), [1, 3])

    def test_without_partial_writes_a_refused_request_stores_nothing(self):
        self.node.psql("CREATE TABLE checked (time timestamptz, v float8 CHECK (v > 0))")
        self.assertEqual(self.write("whole v=1 1", "accept_partial=false"), (204, None))
        for line, reason in (('whole v="x" 3', "line 2"), ("whole", "line 2"),
                             ('new v=1\nnew v="x"', "line 3"), ("checked v=0", "plain tables")):
            status, body = self.write(f"whole v=2 2\n{line}", "accept_partial=false")
            self.assertEqual(status, 400)
            self.assertIn(reason, body["error"])
        self.assertEqual(self.times("whole"), [1])

    def test_the_query_routes_say_what_to_use(self):
        for path in "v3/query_sql", "v3/query_influxql", "v2/query":
            self.assertIn("InfluxQL to /query", self.post(f"/api/{path}", "{}")[1]["error"])


if __name__ == "__main__":
    unittest.main()
