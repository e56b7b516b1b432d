# SPDX-License-Identifier: Apache-2.0
"""JSON takes the time formats of CSV, in an import and over HTTP.

json_time_formats.py PROGRAMS
"""

import contextlib
import json
import pathlib
import unittest

from harness import SqlCluster, take_programs

PROGRAMS = take_programs()
CASES = [("25.04.2026 06:00:00", None), ("2026/04/25 06:00", None), ("25 Apr 2026 6:00 AM", None),
         ("25|04|2026 06", "%d|%m|%Y %H"), ("25.04.26 06:00", "dmy"), (46137.25, "serial"),
         (2026042506, "%Y%m%d%H")]


class Formats(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(SqlCluster(PROGRAMS))

    def test_an_import_reads_each_format(self):
        file = pathlib.Path(self.node.folder, "in.json")
        for i, (text, form) in enumerate(CASES):
            file.write_text(json.dumps([{"ts": text, "v": 1}]))
            self.node.run("import", "--create", f"--table=d.t{i}", "--time-column=ts",
                          *[f"--time-format={form}"] * bool(form), str(file))
            self.assertEqual(self.node.psql(f"SELECT ts FROM d.t{i}"), "2026-04-25 06:00:00+00")

    def post(self, options):
        path = f"/api/v1/json?db=defaultdb&time=ts&{options}"
        with contextlib.closing(self.node.http_post(path, '{"ts": "03/04/2026", "v": 1}')) as c:
            return c.getresponse().read().decode()

    def test_an_unclear_order_needs_a_format(self):
        self.assertIn("order of day and month", self.post("table=plain"))
        self.assertIn("does not have the time format", self.post("table=plain&time_format=serial"))
        self.node.psql("CREATE TABLE ordinary (ts timestamptz, v int);"
                       "CREATE TABLE hyper (ts timestamptz, v int) WITH (tsdb.hypertable)")
        for table in "plain", "ordinary", "hyper":
            self.assertEqual(self.post(f"table={table}&time_format=dmy"), "")
            self.assertEqual(self.node.psql(f"SELECT ts::date FROM {table}"), "2026-04-03")


if __name__ == "__main__":
    unittest.main()
