# SPDX-License-Identifier: Apache-2.0
"""Compares PostgreSQL's tables with a postgres_fdw partition on each of two clusters (schema
"sharded") with its local tables (schema "whole"), for generated reads and changes.

sharded.py PROGRAMS

One cluster is reached through a follower. A seed chooses the kind of table, the options of the
foreign servers, the rows and the statements. The gate runs one seed for each kind, and
TIDEMARK_ROUNDS=full runs 24 new ones with more statements. TIDEMARK_SEED runs that seed alone.
"""

import collections
import itertools
import os
import random
import signal
import sys
import unittest

from harness import FULL, RUN, SKIPPED, SqlCluster, take_programs

try:
    import answers
except ModuleNotFoundError as missing:
    print(f"skipped: {missing}; scripts/setup installs it")
    sys.exit(SKIPPED)
from testbed import postgres  # noqa: E402
from expressions import TEMPLATES, ZONES, Expressions  # noqa: E402
from queries import AGGREGATES, GROUP_AGGREGATES, Generator, Query  # noqa: E402
from tables import LOGS, METRICS, TABLES, Data  # noqa: E402

PROGRAMS = take_programs()
KINDS = ("replacing", "hypertable", "ordinary")
ROUNDS = 30 if FULL else 6  # of a seed; each has one change and READS_PER_ROUND reads
READS_PER_ROUND = 4
ERRORS_MAX = 0.03  # the share of statements that may fail on the local tables too
# Statements, and a part of what PostgreSQL must send to a cluster (docs/sharding-sql.md).
PUSHED_DOWN = {
    "SELECT load FROM metrics WHERE ts > '2020-01-01Z' AND abs(fan) = 1": "abs(fan)",
    "SELECT host, avg(load) FROM metrics GROUP BY host": "avg(load)",
    "SELECT host, date_bin('1 week', ts, '2000-01-03Z'), max(load) FROM metrics GROUP BY 1, 2":
        "max(load)",
    "SELECT load FROM metrics WHERE ts > (SELECT now() - interval '1 day')": "ts > $1",
    "SELECT ts FROM sharded.metrics_0 ORDER BY ts DESC LIMIT 1": "LIMIT 1",
    "UPDATE metrics SET fan = fan + 1 WHERE procs < 9": "(fan + 1)",
    "DELETE FROM metrics WHERE procs = 9": "DELETE FROM public.metrics WHERE ((procs",
}
UTC_TIME = "(ts AT TIME ZONE interval '0')"  # with the name of a zone, it is not pushed down
DERIVED = [("status::float8", "float"), ("status::numeric", "num"), ("(status > 300)", "bool"),
           (f"{UTC_TIME}::date", "date"), ("(ts - '2025-01-01Z')", "span")]
SPELLINGS = [f"extract(hour FROM {UTC_TIME})", f"date_trunc('day', {UTC_TIME})", "date({date})",
             f"({UTC_TIME}, {{step}}) OVERLAPS ({UTC_TIME}, {UTC_TIME})", f"date({UTC_TIME})",
             "{text} LIKE {text} ESCAPE '!'", "{text} SIMILAR TO level",
             "position({bytes} IN {bytes})", "float8({int})", "trim(LEADING FROM {text})"]


class OverColumns(Expressions):
    """Has no literal operands, which PostgreSQL would compute by itself."""

    def leaf(self, kind):
        kind = "float" if kind == "odd" else kind
        return self.rng.choice([text for text, own in self.columns if own == kind])


class Reads(Generator):
    def expanded(self, depth, top):
        """postgres_fdw 15 pushes down a sort by a set-returning function, and expands the rows
        again. Its answer is then wrong with PostgreSQL as the remote server too."""
        query = super().expanded(depth, top)
        return Query(query.text.partition(" ORDER BY ")[0], query.kinds)


def listed_columns(table):
    return ", ".join(f"{name} {sql_type}" for name, sql_type, _ in table.all_columns())


def shard_definition(table, kind):
    options = f" WITH (tsdb.hypertable, tsdb.segmentby = '{table.primary[0]}')"
    return table.definition(postgres=kind != "replacing") + options * (kind == "hypertable")


def random_change(data):
    """Assigns only values of a column's kind, on which the generated queries rely."""
    r = data.rng
    table = r.choice([METRICS, *TABLES])
    e = Expressions(data, [(f"t.{name}", kind) for name, _, kind in table.all_columns()])
    number = r.choice([name for name, _, kind in table.columns if kind == "int"])
    other = r.choice([name for name, _, _ in table.columns if name != number])
    values = f"({e.make('int', 1)} % 100), CASE WHEN {e.condition()} THEN t.{other} END"
    update = f"UPDATE {table.name} t SET ({number}, {other}) = ({values})"
    delete = f"DELETE FROM {table.name} t"
    where = f"WHERE {e.plain_condition()}"
    few = f"{where} AND t.{number} % 5 = {r.randrange(5)}"
    return r.choice([
        f"{update} {where}", f"{update} WHERE {e.condition()}", f"{delete} {few}",
        f"{update} FROM generate_series(0, 300, 3) n {where} AND t.{number} = n",
        f"{delete} {few} AND t.{number} IN (SELECT visitors FROM sites)",
        data.delete()[0], data.insert(table, 20)[0] + " ON CONFLICT DO NOTHING",
    ]), table


class Sharded(unittest.TestCase):
    def setUp(self):
        first = self.enterContext(SqlCluster(PROGRAMS, 3))
        second = self.enterContext(SqlCluster(PROGRAMS, 3 if FULL else 1))
        server = self.enterContext(postgres.Postgres({
            "fsync": "off", "jit": "off", "enable_partitionwise_aggregate": "on",
            "enable_partitionwise_join": "on"}))
        nodes = [(first, first.followers()[0]), (second, second.await_leader() if FULL else 0)]
        self.ports = [cluster.sql_ports[node] for cluster, node in nodes]
        self.shards = [self.enterContext(answers.connect(c.dsn(node))) for c, node in nodes]
        self.whole, self.sharded = (self.enterContext(answers.connect(
            f"{server.dsn} options=-csearch_path=public,{name}")) for name in ("whole", "sharded"))
        self.whole.execute(answers.POSTGRES_FUNCTIONS + "CREATE EXTENSION postgres_fdw")
        self.outcomes = collections.Counter()
        self.differences = []

    def define(self, seed, rng):
        run = self.sharded.execute
        run("DROP SCHEMA IF EXISTS whole, sharded CASCADE; CREATE SCHEMA sharded;"
            " CREATE SCHEMA whole " + " ".join(table.definition(True) for table in TABLES))
        for table in TABLES:
            run(f"CREATE TABLE sharded.{table.name} ({listed_columns(table)})"
                f" PARTITION BY HASH ({table.primary[0]})")
        for i, shard in enumerate(self.shards):
            run(f"CREATE SERVER s{seed}_{i} FOREIGN DATA WRAPPER postgres_fdw OPTIONS ("
                f"host '127.0.0.1', port '{self.ports[i]}', dbname 'defaultdb',"
                f" options '-c fdw_compatibility=on', use_remote_estimate '{self.estimates}',"
                f" async_capable '{rng.random() < 0.5}', batch_size '{rng.choice([1, 50])}',"
                f" fetch_size '{rng.choice([30, 10000])}');"
                f" CREATE USER MAPPING FOR PUBLIC SERVER s{seed}_{i} OPTIONS (user 'root')")
            for table in TABLES:
                shard.execute(f"DROP TABLE IF EXISTS {table.name}")
                shard.execute(shard_definition(table, self.kind))
                run(f"CREATE FOREIGN TABLE sharded.{table.name}_{i} PARTITION OF {table.name}"
                    f" FOR VALUES WITH (MODULUS 2, REMAINDER {i}) SERVER s{seed}_{i}"
                    f" OPTIONS (schema_name 'public', table_name '{table.name}')")

    def on_both(self, text):
        self.assertEqual(self.sharded.execute(text).statusmessage,
                         self.whole.execute(text).statusmessage, text[:200])

    def remote_sql(self, text):
        plan = self.sharded.execute(f"EXPLAIN VERBOSE {text}")
        return "\n".join(line for line, in plan if "Remote SQL" in line)

    def compare(self, text, ordered=False, answer=None):
        expected = answers.ask(self.whole, text)
        found = answers.difference(answer or answers.ask(self.sharded, text), expected, ordered)
        self.differences += [f"{self.place}:\n{text}\n  => {found}"] if found else []
        self.outcomes["errors" if expected.error else "rows" if expected.rows else "empty"] += 1

    def change(self, text, table):
        """A time-series table may refuse only a change that names its rows by ctid."""
        way = "by ctid" if "ctid" in self.remote_sql(text) else "pushed down"
        answer = answers.ask(self.sharded, text)
        if way == "by ctid" and self.kind != "ordinary" and answer.error == "0A000":
            way = "refused"
        else:
            self.compare(text, answer=answer)
        self.changes[f"{self.kind} {way}"] += 1
        rows = [answers.ask(side, f"TABLE {table.name}") for side in (self.sharded, self.whole)]
        self.assertIsNone(answers.difference(*rows, False), f"{self.place}, {way}: {text}")

    def load(self, data):
        for table, count in zip(TABLES, (200, 80, 20)):
            self.on_both(data.insert(table, count)[0])
        with self.whole.cursor().copy("COPY logs TO STDOUT") as rows:
            copied = b"".join(rows)
        self.sharded.execute("TRUNCATE logs")
        with self.sharded.cursor().copy("COPY logs FROM STDIN") as rows:
            rows.write(copied)
        self.on_both("ANALYZE metrics, logs, sites")
        for shard in self.shards:
            self.assertTrue(shard.execute("SELECT count(*) FROM metrics").fetchone()[0])

    def check_listed(self, data):
        for text, part in PUSHED_DOWN.items():
            if self.estimates:  # as in the manual; PostgreSQL's own guesses push less down
                self.assertIn(part, self.remote_sql(text), self.place)
            self.compare(text)
        for text in ("BEGIN", "DELETE FROM logs WHERE status = 404", "SAVEPOINT s",
                     "DELETE FROM metrics", "ROLLBACK TO s", data.update()[0], "COMMIT"):
            self.on_both(text)
        self.change("UPDATE metrics SET fan = 1 WHERE procs < 20 AND random() < 2", METRICS)
        self.change("DELETE FROM metrics WHERE procs < 3 AND random() < 2", METRICS)

    def check_spellings(self, data):
        """PostgreSQL sends many expressions in another form than the user has written."""
        e = OverColumns(data, [(name, kind) for name, _, kind in LOGS.all_columns()] + DERIVED)
        for template in itertools.chain(*TEMPLATES.values(), SPELLINGS):
            self.compare(f"SELECT count(*) FROM logs WHERE ({e.fill(template, 0)}) IS NULL")
        for template, _ in AGGREGATES + GROUP_AGGREGATES:
            self.compare(f"SELECT host, {e.fill(template, 0)} FROM logs GROUP BY host")

    def play(self, seed):
        data = Data(random.Random(seed))
        self.kind = KINDS[seed % len(KINDS)]
        self.estimates = seed % 4 != 0
        self.place = f"seed {seed}, {self.kind}"
        self.define(seed, data.rng)
        self.on_both(f"SET TIME ZONE '{data.rng.choice(ZONES)}'")
        self.load(data)
        self.check_listed(data)
        if seed % 8 == 1:
            self.check_spellings(data)
        generator = Reads(data)
        for _ in range(ROUNDS):
            text, table = random_change(data)
            self.change(text + data.rng.choice(["", " RETURNING *"]), table)
            if data.rng.random() < 0.15:
                data.rng.choice(self.shards).execute("CHECKPOINT")
            for _ in range(READS_PER_ROUND):
                query = generator.query()
                self.compare(answers.dialect(query.text, postgres=True), query.ordered)
        for table in TABLES:
            self.compare(f"TABLE {table.name}")
        self.on_both("SELECT postgres_fdw_disconnect_all()")

    def test_sharded_tables_have_the_answers_of_local_ones(self):
        chosen = os.environ.get("TIDEMARK_SEED")
        first = int(chosen or (random.randrange(10**9) if FULL else 1))
        print(f"To replay one seed: {'TIDEMARK_ROUNDS=full ' * FULL}TIDEMARK_SEED={first}"
              f" {RUN} {__file__} {PROGRAMS}", flush=True)
        self.changes = collections.Counter()
        for seed in range(first, first + (1 if chosen else 24 if FULL else len(KINDS))):
            with self.subTest(seed=seed):
                self.play(seed)
        print(f"{self.outcomes.total()} statements: {dict(self.outcomes)}; {dict(self.changes)}",
              *sorted(self.differences, key=len)[:20], sep="\n")
        self.assertEqual(len(self.differences), 0)
        self.assertLessEqual(self.outcomes["errors"], ERRORS_MAX * self.outcomes.total())
        for kind in [self.kind] if chosen else KINDS:
            self.assertIn(f"{kind} pushed down", self.changes)
            self.assertIn(f"{kind} {'by ctid' if kind == 'ordinary' else 'refused'}", self.changes)


if __name__ == "__main__":
    if postgres.program_folder() is None:
        print("skipped: PostgreSQL is not installed; scripts/setup installs it")
        sys.exit(SKIPPED)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    unittest.main()
