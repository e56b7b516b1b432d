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
         (2026042506, "%Y%m%d%H"), (" 2026-04-25 06:00\t", None), (" 1777096800 ", None)]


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

    def post(self, options, **fields):
        path = f"/api/v1/json?db=defaultdb&time=ts&{options}"
        body = json.dumps({"ts": "03/04/2026", "v": 1} | fields)
        with contextlib.closing(self.node.http_post(path, body)) as c:
            return c.getresponse().read().decode()

    def test_an_unclear_order_needs_a_format(self):
        self.assertIn("order of day and month", self.post("table=plain"))
        self.assertIn("does not have the time format", self.post("table=plain&time_format=serial"))
        self.node.psql("CREATE TABLE ordinary (ts timestamptz, v int);"
                       "CREATE TABLE hyper (ts timestamptz, v int) WITH (tsdb.hypertable)")
        for table in "plain", "ordinary", "hyper":
            self.assertEqual(self.post(f"table={table}&time_format=dmy"), "")
            self.assertEqual(self.node.psql(f"SELECT ts::date FROM {table}"), "2026-04-03")

    def test_a_format_applies_to_dates_and_tags(self):
        self.node.psql("CREATE TABLE h (ts timestamptz, v int, d date, k date, since timestamptz)"
                       " WITH (tsdb.hypertable, tsdb.partition_column = 'ts',"
                       " tsdb.segmentby = 'k, since')")
        for form, text in (("dmy", "03/04/2026"), ("%25Y-%25d-%25m", "2026-03-04"),
                           ("serial", 46115), ("dmy", "2026-04-03T00:00:00+09:00")):
            self.assertEqual(self.post(f"table=h&time_format={form}&time_zone=%2B09:00",
                                       ts=text, d=text, k=text, since=text), "")
            self.assertEqual(self.node.psql("SELECT d, k, since FROM h; DELETE FROM h"),
                             "2026-04-03|2026-04-03|2026-04-02 15:00:00+00", form)

    def test_records_never_get_different_orders(self):
        self.node.psql("CREATE TABLE o (ts timestamptz, v int, d date)")
        self.assertIn("only one", self.post("table=o&time_format=dmy&precision=s"))
        for column in "ts", "d":
            self.assertIn("refused 1",
                          self.post("table=o&time_format=dmy", **{column: "04/25/2026"}))
        self.assertIn("refused 1", self.post("table=o", ts="25/04/2026"))
        self.assertEqual(self.post("table=o"), "")
        self.assertEqual(self.node.psql("SELECT ts::date FROM o"), "2026-03-04")


if __name__ == "__main__":
    unittest.main()
