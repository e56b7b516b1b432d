# SPDX-License-Identifier: Apache-2.0
"""What InfluxDB's users send, against a real standalone node.

influx_writes.py PROGRAMS Inputs      names, tags, unsigned values, exports and retention
influx_writes.py PROGRAMS Comparison  generated lines, sent to the node and to InfluxDB (influxd)

TIDEMARK_ROUNDS=full generates more lines. TIDEMARK_SEED replays one seed.
"""

import gzip
import json
import os
import pathlib
import random
import re
import shutil
import signal
import sys
import tempfile
import unittest

import influxd
from harness import FULL, Cluster, take_programs, web

PROGRAMS = take_programs()
UINT64_MAX = 2**64 - 1


def post(address, path, body=b"", **parameters):
    response = web.post(address, path, body, query=parameters)
    return response.status, response.body.decode(errors="replace")


class WithNode(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = pathlib.Path(tempfile.mkdtemp(prefix="tidemark-influxdb-"))
        cls.addClassCleanup(shutil.rmtree, cls.folder)
        cls.node = Cluster(PROGRAMS, cls.folder, count=1)
        cls.addClassCleanup(cls.node.end)
        cls.node.start_all()

    def write(self, database, lines):
        status, text = post(self.node.https[0], "/write", lines.encode(), db=database)
        self.assertEqual(status, 204, text)

    def rows(self, database, table, *flags):
        """Without nulls."""
        done = self.node.run("scan", "--database", database, "--format", "json",
                             "--time-format", "epoch", *flags, "--", table)
        return [{name: value for name, value in row.items() if value is not None}
                for row in json.loads(done.stdout)["rows"]]

    def values(self, database, table, *flags):
        return [[value for name, value in row.items() if name != "time"]
                for row in self.rows(database, table, *flags)]

    def restart(self):
        self.node.run("checkpoint")
        self.node.stop(0, signal.SIGKILL)
        self.node.start_all()


class Inputs(WithNode):
    def import_lines(self, name, data, *flags):
        path = self.folder / "import"
        path.write_bytes(data)
        return self.node.run("import", "--lines", name, *flags, str(path), check=False)

    def databases(self):
        return self.node.run("db", "list").stdout.split("\n")

    def test_names_and_tags_survive_a_checkpoint_and_a_restart(self):
        databases = ["Orchard", "orchard-east", "orchard.eu.1", "7fields", "d" * 255]
        table, tag, field = "m" * 255, "t" * 255, "f" * 255
        for database in databases:
            self.write(database, f"{table},{tag}=x {field}=1i 5")
        self.write("wide", "".join(f"probe,k{i}=v{i} n={i}i {i}\n" for i in range(300)))
        self.write("wide", "clock,state=set state=2i,time=9i 1")
        for _ in range(2):
            for database in databases:
                self.assertEqual(self.rows(database, table), [{"time": 5, field: 1, tag: "x"}])
            self.assertEqual(self.values(databases[0], table, "--aggregate", f"max({field})"),
                             [[1]])
            self.assertEqual(len(self.rows("wide", "probe")), 300)
            self.assertEqual(self.rows("wide", "probe", "--tags", "k299=v299"),
                             [{"time": 299, "n": 299, "k299": "v299"}])
            self.assertEqual(self.rows("wide", "clock"),
                             [{"time": 1, "state": "set", "state_field": 2, "time_field": 9}])
            self.restart()

    def test_unsigned_values_are_exact_in_memory_and_in_parts(self):
        values = [2**63, 0, UINT64_MAX, 2**63 - 1]
        self.write("u", "".join(f"all v={v}u {i}\n" for i, v in enumerate(values)))
        self.write("u", f"two v={2**63 - 2}u 0\ntwo v={2**63}u 2000000000")
        for line in [f"all v={2**64}u", "all v=-1u", "all v=-1i", "all v=1.0"]:
            self.assertEqual(post(self.node.https[0], "/write", line, db="u")[0], 400, line)
        for _ in range(2):
            self.assertEqual(self.values("u", "all"), [[v] for v in values])
            self.assertEqual(self.values("u", "all", "--where", f"v >= {2**63}"),
                             [[2**63], [UINT64_MAX]])
            self.assertEqual(self.values("u", "all", "--where", "v < 1"), [[0]])
            [[least, greatest, mean]] = self.values("u", "all", "--aggregate",
                                                    "min(v),max(v),avg(v)")
            self.assertEqual((least, greatest, float(mean)), (0, UINT64_MAX, 2.0**63))
            overflow = self.node.run("scan", "u.all", "--aggregate", "sum(v)", check=False)
            self.assertIn("outside the range of uint64", overflow.stderr)
            [[total, deviation]] = self.values("u", "two", "--aggregate", "sum(v),stddev(v)")
            self.assertEqual(total, UINT64_MAX - 1)
            self.assertAlmostEqual(deviation, 2**0.5)
            self.assertEqual(self.values("u", "two", "--aggregate", "max(v)", "--bucket", "1s",
                                         "--fill", "linear"), [[2**63 - 2], [2**63 - 1], [2**63]])
            self.restart()

    def test_unsigned_columns_and_tags_take_csv(self):
        self.node.run("db", "create", "typed")
        self.node.run("table", "create", "typed.t", "--column", "v:uint64",
                      "--tag", "id:uint64:primary")
        path = self.folder / "typed.csv"
        path.write_text(f"ts,v,id\n2024-05-01T00:00:00Z,{UINT64_MAX},{2**63}\n")
        self.node.run("import", "--table", "typed.t", str(path))
        [row] = self.rows("typed", "t")
        self.assertEqual((row["v"], row["id"]), (UINT64_MAX, str(2**63)))

    def test_an_export_of_one_database_goes_to_the_given_name(self):
        export = ("# DDL\nCREATE DATABASE \"old-mill\" WITH NAME autogen\n# DML\n"
                  "# CONTEXT-DATABASE:old-mill\n# CONTEXT-RETENTION-POLICY:autogen\n"
                  "belt speed=0.5 10\nbelt speed=0.75 20\nbelt load=3i 10\n# wal\nbelt speed=1 30")
        forms = {"plain": export.encode(), "zipped": gzip.compress(export.encode()),
                 "windows": export.replace("\n", "\r\n").encode("utf-16")}
        for name, data in forms.items():
            done = self.import_lines(name, data, *["--encoding=utf-16"] * (name == "windows"))
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual(self.values(name, "belt"), [[0.5, 3], [0.75], [1]])

    def test_databases_and_policies_of_an_export_stay_apart(self):
        def export(*sources):
            return "".join(
                f"# CONTEXT-DATABASE:{database}\n# CONTEXT-RETENTION-POLICY:{policy}\n"
                + "".join(f"tank level={level} {t}\n" for t in range(6000))
                for database, policy, level in sources).encode()

        done = self.import_lines("unused", export(("north", "p", 1), ("south", "p", 2)))
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.values("north", "tank"), [[1]] * 6000)
        self.assertEqual(self.values("south", "tank"), [[2]] * 6000)
        policies = export(("dam", "raw", 3), ("dam", "year", 4))
        done = self.import_lines("dam", policies)
        self.assertEqual(done.returncode, 1)
        self.assertIn("--map 'dam/year=NAME'", done.stderr)
        self.assertFalse({"dam", "unused"} & set(self.databases()))
        self.assertEqual(self.import_lines("dam", policies, "--map", "dam/year=y").returncode, 0)
        self.assertEqual(self.values("dam", "tank"), [[3]] * 6000)
        self.assertEqual(self.values("y", "tank"), [[4]] * 6000)

    def test_the_retention_of_a_database_applies_to_its_tables(self):
        def query(statement):
            status, text = post(self.node.https[0], "/query", q=statement)
            self.assertEqual(status, 200, text)

        def retention_ms(table):
            done = self.node.run("table", "describe", table, "--format", "json")
            return json.loads(done.stdout)["retention_ms"]

        day_ms = 86400 * 1000
        query("CREATE DATABASE brief WITH DURATION 2d")
        query("CREATE DATABASE brief WITH DURATION 1h")
        self.write("brief", "m v=1")
        self.node.run("table", "create", "brief.kept", "--tag", "t:string:primary",
                      "--retention", "0")
        self.assertEqual((retention_ms("brief.m"), retention_ms("brief.kept")), (2 * day_ms, 0))
        query("ALTER RETENTION POLICY autogen ON brief DURATION 1d")
        self.assertEqual((retention_ms("brief.m"), retention_ms("brief.kept")), (day_ms, 0))
        self.node.run("db", "alter", "brief", "--retention", "3d")
        self.assertIn("brief,3d\n", self.node.run("db", "list", "--retention").stdout)
        query("DROP DATABASE brief")
        self.assertNotIn("brief", self.databases())
        export = b"# DDL\nCREATE DATABASE a WITH DURATION 1d\n# DML\n# CONTEXT-DATABASE:a\nm v=1\n"
        self.assertEqual(self.import_lines("brief", export).returncode, 0)
        self.assertEqual(retention_ms("brief.m"), day_ms)


class Generator:
    """Valid lines with unusual names and values, and copies of them with one character changed."""

    FLOATS = ["1", "-0.5", ".25", "3.", "1e3", "-1.5E-7", "2e+20", "007", "4.9e-324",
              "1.7976931348623157e308", "0.1234567890123456789"]
    INTEGERS = ["0i", "-1i", "042i", f"{2**63 - 1}i", f"{-2**63}i"]
    BOOLEANS = ["t", "T", "true", "True", "TRUE", "f", "F", "false", "False", "FALSE"]

    def __init__(self, seed):
        self.random = random.Random(seed)

    def word(self, escaped=",= ", letters="abZ09_-./:#%'é温🌡,= "):
        size = self.random.choice([0, 1, 3, 8, 8, 55])
        inner = "".join(self.random.choices(letters, k=size))
        return "n" + "".join("\\" + c if c in escaped else c for c in inner) + "e"

    def value(self, kind):
        r = self.random
        if kind == "float":
            return r.choice([*self.FLOATS, repr(r.uniform(-1e6, 1e6)), repr(r.random() * 1e300)])
        if kind == "integer":
            return r.choice([*self.INTEGERS, f"{r.randrange(-2**63, 2**63)}i"])
        if kind == "boolean":
            return r.choice(self.BOOLEANS)
        return r.choice(['""', '"' + self.word('"\\', 'ab ,=#"\\\né') + '"'])

    def lines(self, prefix, count, tag_count):
        """Of one measurement. Few times and tag values, so that lines add to earlier rows."""
        r = self.random
        measurement = prefix + self.word(", ")
        tags = sorted({self.word() for _ in range(tag_count)})
        names = sorted({self.word() for _ in range(5)} | set(tags[:1]))
        kinds = {name: r.choice(["float", "integer", "boolean", "string"]) for name in names}
        # InfluxDB's GROUP BY confuses series if a tag's value is the name of another tag.
        values = ["v" + self.word() for _ in range(2)]
        times = [r.randrange(-10**12, 10**14) for _ in range(6)]
        for _ in range(count):
            series = [f"{tag}={r.choice(values)}"
                      for tag in r.sample(tags, r.randint(0, min(len(tags), 12)))]
            fields = [f"{name}={self.value(kinds[name])}"
                      for name in r.sample(names, r.randint(1, len(names)))]
            yield f"{','.join([measurement, *series])} {','.join(fields)} {r.choice(times)}"

    def changed(self, prefix):
        [line] = self.lines(prefix, 1, 2)
        at = self.random.randrange(len(prefix), line.rindex(" "))
        new = self.random.choice(["", "\\", "\\\\", " ", ",", "=", '"', "i", "-", "e", ".", "\t"])
        return line[:at] + new + line[at + self.random.randint(0, 1):]


def is_within_limits(name):
    """As docs/reference/limits.md states them."""
    return 0 < len(name.encode()) <= 255 and not any(c < " " or c == "\x7f" for c in name)


def is_misread_by_influxdb(line):
    """InfluxDB accepts a field name that ends in two backslashes, and text after the closing quote
    of a string, but stores other fields or values than the line has."""
    strings = re.finditer(r'="(?:[^"\\]|\\.)*"(.)', line, re.DOTALL)
    return "\\\\=" in line or any(found[1] not in ", " for found in strings)


class Comparison(WithNode):
    maxDiff = None
    TYPES = {"float": "double", "integer": "int64", "boolean": "bool", "string": "string"}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.peer = cls.enterClassContext(influxd.Influxd())

    def peer_points(self, database, table):
        """{(tags, time): fields}. A query over several measurements would convert types."""
        quoted = table.replace("\\", "\\\\").replace('"', '\\"')
        points = {}
        for series in self.peer.query(f'SELECT * FROM "{quoted}" GROUP BY *', database):
            tags = frozenset(item for item in series.get("tags", {}).items() if item[1] != "")
            for moment, *values in series["values"]:
                points[tags, moment] = {
                    name: value for name, value in zip(series["columns"][1:], values)
                    if value is not None}
        return points

    def own_points(self, database, table, kinds):
        done = self.node.run("table", "describe", "--database", database, "--format", "json",
                             "--", table)
        definition = {item["name"]: item for item in json.loads(done.stdout)["definition"]}
        # No generated name ends in one of the suffixes.
        original = {name: name.removesuffix("_field").removesuffix("_tag") for name in definition}
        columns = {name for name, item in definition.items() if item["kind"] == "column"}
        self.assertEqual({original[name]: definition[name]["type"] for name in columns},
                         {name: self.TYPES[kind] for name, kind in kinds.items()})
        points = {}
        for row in self.rows(database, table):
            moment = row.pop("time")
            tags = frozenset((original[name], row[name]) for name in row.keys() - columns)
            points[tags, moment] = {original[name]: row[name] for name in row.keys() & columns}
        return points

    def compare(self, database, sent):
        """Returns the number of measurements that were compared."""
        types = {series["name"]: dict(series["values"])
                 for series in self.peer.query("SHOW FIELD KEYS", database)}
        count = 0
        for table, kinds in types.items():
            if table[:5] not in sent:  # InfluxDB stored a fragment of a line that it refused
                continue
            points = self.peer_points(database, table)
            names = {table, *kinds, *(name for tags, _ in points for name, _ in tags)}
            if not points or not all(map(is_within_limits, names)):
                continue
            count += 1
            with self.subTest(database=database, sent=sent[table[:5]]):
                own = self.own_points(database, table, kinds)
                self.assertEqual(set(own), set(points))
                for key, fields in points.items():
                    self.assertEqual(typed(own[key], kinds), typed(fields, kinds), key)
        return count

    def run_seed(self, seed):
        generator = Generator(seed)
        database = f"Seed-{seed}.x"
        self.peer.query(f'CREATE DATABASE "{database}"', database)
        sent = {}
        for i, tag_count in enumerate([0, 1, 2, 3, 5, 8, 40, 400]):
            lines = list(generator.lines(f"v{i:04}", 240, tag_count))
            sent[f"v{i:04}"] = f"valid lines with {tag_count} tags"
            for start in range(0, len(lines), 80):
                body = "\n".join(lines[start:start + 80])
                self.peer.write(database, body)
                self.write(database, body)
        for i in range(150):
            line = generator.changed(f"c{i:04}")
            if is_misread_by_influxdb(line):
                continue
            if post(self.peer.address, "/write", line.encode(), db=database)[0] == 204:
                sent[line[:5]] = line, post(self.node.https[0], "/write", line.encode(),
                                            db=database)
        self.assertGreater(self.compare(database, sent), 40)

    def test_what_influxdb_stores_is_stored_with_the_same_values(self):
        seeds = [1]
        if "TIDEMARK_SEED" in os.environ:
            seeds = [int(os.environ["TIDEMARK_SEED"])]
        elif FULL:
            seeds = range(1, 21)
        for seed in seeds:
            self.run_seed(seed)


def typed(fields, kinds):
    """Both servers print some floats like integers, each with its own digits."""
    return {name: float(value) if kinds[name] == "float" else value
            for name, value in fields.items()}


if __name__ == "__main__":
    if sys.argv[1:] == ["Comparison"] and influxd.MISSING:
        print(f"skipped: {influxd.MISSING}")
        sys.exit(0)
    unittest.main()
