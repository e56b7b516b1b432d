# SPDX-License-Identifier: Apache-2.0
"""DuckDB and arrow-go read what EXPORT INTO PARQUET and 'tidemark export' write.

parquet_readers.py PROGRAMS

'scripts/nightly parquet' builds the two readers. TIDEMARK_SEED chooses the random values.
TIDEMARK_UPDATE_GOLDEN=1 rewrites query/sql/test/parquet/ once both readers agree with the files.
"""

import json
import os
import pathlib
import random
import subprocess
import sys
import unittest

from harness import FULL, ROOT, SKIPPED, WAIT_SECONDS, SqlCluster, take_programs
from parquet_types import DAY_US, KINDS, UINT64, Kind, write_timestamp

sys.path.append(str(ROOT / "bench"))
from peers import go_peer  # noqa: E402

PROGRAMS = take_programs()
DUCKDB, ARROW = go_peer("duckdb"), go_peer("arrow-go")
SEED = int(os.environ.get("TIDEMARK_SEED", "1"))
ROWS = 3000 if FULL else 150
GOLDEN = ROOT / "query/sql/test/parquet"
NUMBER = KINDS[2]
NANOS = Kind("", "SMALLINT", "int16", [], None, int)
TIME = next(kind for kind in KINDS if kind.sql == "timestamptz")
# A column is its name, its kind, and whether it is an array.
EVERY = [("n", NUMBER, False), *((f"{'a' if is_list else 'c'}{i}", kind, is_list)
                                 for is_list in (False, True) for i, kind in enumerate(KINDS))]


def literal(value, kind, is_list):
    if value is None:
        return "NULL"
    if not is_list:
        return "'" + kind.write(value).replace("'", "''") + "'"
    items = ("NULL" if item is None else
             '"' + kind.write(item).replace("\\", "\\\\").replace('"', '\\"') + '"'
             for item in value)
    return "'{" + ",".join(items).replace("'", "''") + "}'"


def definitions(columns):
    return ", ".join(f"{name} {kind.sql}{'[]' * is_list}" for name, kind, is_list in columns)


def insert(table, columns, rows):
    lines = (", ".join(literal(v, *c[1:]) for v, c in zip(row, columns)) for row in rows)
    return f"INSERT INTO {table} VALUES\n" + ",\n".join(f"({line})" for line in lines) + ";\n"


def edge_rows():
    def edge(kind, is_list, n):
        values = [[*kind.edges, None], [], [None]] if is_list else kind.edges
        return values[n] if n < len(values) else None

    return [[n, *(edge(kind, is_list, n) for _, kind, is_list in EVERY[1:])] for n in range(7)]


def random_column(r, kind, is_list, count):
    """Columns differ in how often their values are null, and in how often they repeat."""
    nulls, repeats = r.choice([0, 0.05, 0.5, 0.97]), r.choice([0, 0.5, 0.97])

    def value():
        return None if r.random() < nulls else kind.draw(r)

    values = []
    for _ in range(count):
        if values and r.random() < repeats:
            values.append(values[-1])
        elif is_list:
            values.append(None if r.random() < 0.1 else [value() for _ in range(r.randrange(5))])
        else:
            values.append(value())
    return values


def random_rows(r, columns, count):
    values = [random_column(r, kind, is_list, count) for _, kind, is_list in columns]
    return [[n, *row[1:]] for n, row in enumerate(zip(*values))]


def run(command, text=None):
    done = subprocess.run(command, input=text, capture_output=True, text=True, timeout=WAIT_SECONDS)
    assert done.returncode == 0, done.stderr
    return [json.loads(line) for line in done.stdout.split("\n") if line]


def duckdb(*statements):
    answers = run([DUCKDB, ":memory:"], "".join(json.dumps({"sql": s}) for s in statements))
    for statement, answer in zip(statements, answers, strict=True):
        assert "error" not in answer, f"{statement[:200]}: {answer['error']}"
    return [answer["rows"] for answer in answers]


def parse(shown, kind, is_list):
    if shown is None:
        return None
    return [parse(item, kind, False) for item in shown] if is_list else kind.read(shown)


def read_with_duckdb(folder, columns):
    def select(name, kind, is_list):
        items = name if is_list else f"[{name}]"
        texts = f"list_transform({items}, lambda x: ({kind.show})::VARCHAR)"
        return f"to_json({texts}{'' if is_list else '[1]'})::VARCHAR"

    source = f"read_parquet('{folder}')"
    types, rows = duckdb(f"SELECT column_name, column_type FROM (DESCRIBE FROM {source})",
                         f"SELECT {', '.join(select(*column) for column in columns)} FROM {source}")
    return types, [[v and json.loads(v) for v in row] for row in rows]


def read_with_arrow(folder):
    files = run([ARROW, *map(str, folder.rglob("*.parquet"))])
    return (list(map(list, zip(files[0]["names"], files[0]["types"]))),
            [row for file in files for row in file["rows"]])


class Readers(unittest.TestCase):
    maxDiff = 2000

    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(SqlCluster(PROGRAMS))
        cls.extern = pathlib.Path(cls.node.data(0), "extern")

    def setUp(self):
        self.random = random.Random(SEED)

    def sql(self, text):
        done = subprocess.run(self.node.command("--format=csv", "sql"), input=text, text=True,
                              capture_output=True, timeout=WAIT_SECONDS)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def export(self, name, source):
        self.sql(f"EXPORT INTO PARQUET 'nodelocal://1/{name}' FROM {source}")
        return self.extern / name

    def assert_rows(self, reader, shown, columns, rows):
        found = [[parse(v, *c[1:]) for v, c in zip(row, columns, strict=True)] for row in shown]
        key = [name for name, _, _ in columns].index("n")
        self.assertEqual(len(found), len(rows), reader)
        for got, want in zip(sorted(found, key=lambda row: row[key]), rows):
            for a, b, (name, kind, _) in zip(got, want, columns, strict=True):
                self.assertEqual(a, b, f"seed {SEED}, {reader}, row {want[key]}, {name} {kind.sql}")

    def assert_read(self, folder, columns, rows):
        types, shown = read_with_duckdb(folder, columns)
        self.assertEqual(types, [[name, kind.duckdb + "[]" * is_list]
                                 for name, kind, is_list in columns])
        self.assert_rows("DuckDB", shown, columns, rows)
        types, shown = read_with_arrow(folder)
        self.assertEqual(types, [[name, f"list<element: {kind.arrow}, nullable>" if is_list
                                  else kind.arrow] for name, kind, is_list in columns])
        self.assert_rows("arrow-go", shown, columns, rows)

    def test_the_golden_files_have_the_extreme_values(self):
        nanos = [-89 * 10**17 - 1, -1, 1234567890123456789, 89 * 10**17 + 999]
        statements = (
            f"-- Written by cluster-tests/backup/parquet_readers.py.\n"
            f"CREATE TABLE edges ({definitions(EVERY)});\n{insert('edges', EVERY, edge_rows())}"
            "CREATE TABLE nanos (ts timestamptz(9) NOT NULL, n int, u uint64) "
            "TAGS (k int NOT NULL) PRIMARY TAGS (k);\nINSERT INTO nanos VALUES " +
            ", ".join(f"({t}, {n}, {2**64 - 1 - n}, 7)" for n, t in enumerate(nanos)) + ";\n")
        self.sql(statements)
        edges = self.export("edges", "TABLE edges WITH compression = none")
        self.assert_read(edges, EVERY, edge_rows())
        times = self.export("nanos", "TABLE nanos WITH compression = none")
        columns = [("ts", TIME, False), ("n", NUMBER, False), ("u", UINT64, False),
                   ("k", NUMBER, False), ("ts_nanos", NANOS, False)]
        self.assert_read(times, columns, [[t // 1000, n, 2**64 - 1 - n, 7, t % 1000]
                                          for n, t in enumerate(nanos)])
        self.assert_read(self.export("nanos-query", "SELECT ts, n FROM nanos WHERE n IN (1, 2)"),
                         [*columns[:2], columns[-1]],
                         [[nanos[n] // 1000, n, nanos[n] % 1000] for n in (1, 2)])
        files = {f"{folder.name}.parquet": next(folder.rglob("*.parquet")).read_bytes()
                 for folder in (edges, times)}
        for name, content in {**files, "tables.sql": statements.encode()}.items():
            if os.environ.get("TIDEMARK_UPDATE_GOLDEN"):
                (GOLDEN / name).write_bytes(content)
            kept, new = (x.split(b"tidemark version")[0][:-1]
                         for x in ((GOLDEN / name).read_bytes(), content))
            self.assertTrue(kept == new, f"{name} has changed")

    def test_an_ordinary_table_and_its_query_keep_every_type(self):
        rows = random_rows(self.random, EVERY, ROWS)
        self.sql(f"CREATE TABLE every ({definitions(EVERY)}); {insert('every', EVERY, rows)}")
        self.assert_read(self.export("table", "TABLE every"), EVERY, rows)
        self.assert_read(self.export("query", "SELECT * FROM every WITH chunk_rows = 67"),
                         EVERY, rows)
        self.assert_read(self.export("none", "SELECT * FROM every WHERE n < 0"), EVERY, [])

    def test_statistics_have_the_least_and_the_greatest_value(self):
        columns = [c for c in EVERY if not c[2] and c[1].sql != "interval"]
        rows = random_rows(self.random, columns, ROWS)
        self.sql(f"CREATE TABLE bounds ({definitions(columns)}); {insert('bounds', columns, rows)}")
        file = self.export("bounds", "TABLE bounds") / "n1.0.parquet"
        stated = [f"SELECT stats_min_value::{kind.duckdb}::VARCHAR, stats_max_value::{kind.duckdb}"
                  f"::VARCHAR, stats_null_count, compression FROM parquet_metadata('{file}') "
                  f"WHERE path_in_schema = '{name}'" for name, kind, _ in columns]
        actual = [f"SELECT min({name})::VARCHAR, max({name})::VARCHAR, count(*) - count({name}), "
                  f"'ZSTD' FROM rows" for name, _, _ in columns]
        # Over a file, DuckDB could take the answers from the statistics.
        copy = f"CREATE TABLE rows AS FROM '{file}'"
        self.assertEqual(duckdb(*stated), duckdb(copy, *actual)[1:])

    def test_the_command_exports_every_kind_of_table_with_its_history(self):
        tags = [(f"t{i}", kind, False) for i, kind in enumerate([*KINDS, UINT64])
                if kind.is_key and kind.sql not in ("timestamp", "varchar(5)", "char(3)")]
        # In a replacing table, timestamp means timestamptz.
        own = [column for column in EVERY if column[1].sql != "timestamp"]
        columns = [("ts", TIME, False), *own, ("k", NUMBER, False), *tags]
        series = random_rows(self.random, [("k", NUMBER, False), *tags], 5)
        rows = [[row[0] * DAY_US // 7, *row, *series[row[0] % 5]]
                for row in random_rows(self.random, own, ROWS)]
        front = columns[:-len(tags) - 1]
        self.sql(f"""CREATE DATABASE kinds;
            CREATE TABLE kinds.replacing (gone int, {definitions(front)}, k int,
                PRIMARY KEY (ts, k)) TAGS ({definitions(tags)});
            ALTER TABLE kinds.replacing DROP COLUMN gone;
            CREATE TABLE kinds.hyper ({definitions(front)})
                WITH (tsdb.hypertable, tsdb.partition_column = 'ts', tsdb.segmentby = 'c1');
            CREATE TABLE kinds.ordinary ({definitions(columns)});""")
        shapes = {"replacing": columns, "hyper": front, "ordinary": columns}
        for table, shape in shapes.items():
            cut = [row[:len(shape)] for row in rows]
            self.sql(f"{insert(f'kinds.{table}', shape, cut[::2])} CHECKPOINT;"
                     f"{insert(f'kinds.{table}', shape, cut[1::2])}"
                     f"DELETE FROM kinds.{table} WHERE n % 9 = 0")
        folder = self.extern / "kinds"
        done = self.node.run("export", "kinds", str(folder), "--format", "parquet")
        self.assertIn('"c12" of table "hyper" is written as text', done.stderr)
        for table, shape in shapes.items():
            self.assert_read(folder / "public" / table, shape,
                             [row[:len(shape)] for row in rows if row[1] % 9 != 0])
        refused = self.node.run("sql", "-e", "SELECT 1", "--format", "parquet", check=False)
        self.assertIn("only 'tidemark export' writes Parquet", refused.stderr)

    def test_a_database_has_the_rows_of_its_materialized_views(self):
        self.sql("""CREATE DATABASE "a b";
            CREATE TABLE "a b".raw (ts timestamptz PRIMARY KEY, v int);
            INSERT INTO "a b".raw SELECT to_timestamp(n * 1800), n FROM generate_series(0, 5) n;
            CREATE MATERIALIZED VIEW "a b"."By hour" WITH (timescaledb.continuous) AS
                SELECT time_bucket('1 hour', ts) AS ts, max(v) AS n FROM "a b".raw GROUP BY 1""")
        self.assert_read(self.export("views", 'DATABASE "a b"') / "public/By hour",
                         [("ts", TIME, False), ("n", NUMBER, False)],
                         [[hour * DAY_US // 24, 2 * hour + 1] for hour in range(3)])

    def test_a_materialized_view_keeps_nanoseconds_and_counts_in_the_summary(self):
        self.sql("""CREATE DATABASE fine;
            CREATE TABLE fine.raw (ts timestamptz(9) PRIMARY KEY);
            INSERT INTO fine.raw VALUES (1001), (5007);
            CREATE MATERIALIZED VIEW fine.latest WITH (timescaledb.continuous) AS
                SELECT time_bucket('1 hour', ts) AS hour, max(ts) AS ts,
                       max(ts) - min(ts) AS span FROM fine.raw GROUP BY 1""")
        folder = pathlib.Path(self.node.folder, "fine")
        summary = self.node.run("export", "fine", str(folder), "--format=parquet").stdout
        self.assertRegex(summary, r"rows\D+3\b")
        rows, = duckdb("SELECT epoch_us(ts), ts_nanos, span.microseconds, span_nanos "
                       f"FROM read_parquet('{folder}/public/latest')")
        self.assertEqual([[int(n) for n in row] for row in rows], [[5, 7, 4, 6]])
        self.assertIn("Parquet cannot be imported",
                      self.node.run("import", str(folder), check=False).stderr)

    def test_the_option_hive_changes_forms_but_no_value(self):
        columns = [("ts", TIME, False), *EVERY]
        rows = [[row[0] * DAY_US // 7, *row] for row in random_rows(self.random, EVERY, ROWS)]
        self.sql(f"CREATE TABLE lake ({definitions(columns)}) WITH (tsdb.hypertable, "
                 f"tsdb.partition_column = 'ts'); {insert('lake', columns, rows)}")
        usual = f"'{self.export('usual', 'TABLE lake')}/**/*.parquet'"
        hive = f"'{self.export('hive', 'TABLE lake WITH hive')}/**/*.parquet'"
        casts = ", ".join(f"{name}::{kind.duckdb}{'[]' * is_list}"
                          for name, kind, is_list in columns)
        source = f"read_parquet({hive}, hive_partitioning = true)"
        changed, inside, types, encodings = duckdb(
            f"SELECT count(*) FROM (FROM {usual} EXCEPT ALL SELECT {casts} FROM {source})",
            f"SELECT count(*) FROM {source} "
            "WHERE make_timestamp(epoch_us(ts))::DATE BETWEEN first_day AND last_day",
            f"SELECT DISTINCT split_part(logical_type, '(', 1) FROM parquet_schema({hive}) "
            "WHERE logical_type IS NOT NULL",
            f"SELECT DISTINCT unnest(split(encodings, ', ')) FROM parquet_metadata({hive})")
        self.assertEqual((changed, inside), ([["0"]], [[str(ROWS)]]))
        self.assertEqual({name for name, in types}, {"StringType", "ListType", "DecimalType",
                                                     "DateType", "TimestampType", "IntType"})
        self.assertEqual({name for name, in encodings}, {"PLAIN", "RLE", "RLE_DICTIONARY"})

    def test_a_table_of_milliseconds_keeps_its_unit(self):
        rows = [[-1, 0], [253402300799999, 1]]
        self.sql("CREATE TABLE millis (ts timestamptz(3) PRIMARY KEY, n int);"
                 f"INSERT INTO millis VALUES {', '.join(str(tuple(row)) for row in rows)}")
        millis = Kind("", TIME.duckdb, "timestamp[ms, tz=UTC]", [], None, int, show="epoch_ms(x)")
        self.assert_read(self.export("millis", "TABLE millis"),
                         [("ts", millis, False), ("n", NUMBER, False)], rows)

    def test_a_large_table_has_each_row_once_in_the_directory_of_its_date(self):
        count = 330000
        self.sql("CREATE TABLE large (ts timestamptz(3), k int, v bigint, PRIMARY KEY (ts, k));"
                 f"INSERT INTO large SELECT '{write_timestamp(-DAY_US)}'::timestamptz + n * "
                 f"interval '0.6 s', n % 3, n FROM generate_series(0, {count - 1}) n;"
                 "INSERT INTO large VALUES ('9999-12-31', 0, NULL), ('0100-01-01 BC', 0, NULL)")
        folder = self.export("large", "TABLE large")
        source = f"read_parquet('{folder}')"
        totals, days, later = duckdb(
            f"SELECT count(*), count(DISTINCT v), count(*) FILTER "
            f"(epoch_ms(ts) = v * 600 - 86400000 AND k = v % 3) FROM {source}",
            f"SELECT count(*), min(v), max(v) FROM '{folder}/1970-01-01/*.parquet'",
            f"SELECT count(v) FROM {source} WHERE ts >= '1970-01-02 00:00:00+00'")
        self.assertEqual(totals, [[str(count + 2), str(count), str(count)]])
        self.assertEqual((days, later), ([["144000", "144000", "287999"]], [["42000"]]))


if __name__ == "__main__":
    if DUCKDB is None or ARROW is None:
        print("skipped: DuckDB or arrow-go is not built; 'scripts/nightly parquet' builds them")
        sys.exit(SKIPPED)
    unittest.main()
