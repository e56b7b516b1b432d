# SPDX-License-Identifier: Apache-2.0
"""Compares the answers of a node with PostgreSQL's, with push-down on and off.

compare.py PROGRAMS Random   generated statements over generated rows
compare.py PROGRAMS Joins    generated joins and subqueries, with the rewrites on and off
compare.py PROGRAMS Reports  generated WITH queries, star joins and grouping sets, likewise
compare.py PROGRAMS Ranges   generated joins and subqueries on ranges
compare.py PROGRAMS Matches  the same on equalities below OR, in lists and in arrays
compare.py PROGRAMS Listed   the statements in statements/
compare.py PROGRAMS Scans    generated window frames, text filters and products
compare.py PROGRAMS Views    both kinds as views, whose definitions also move between the servers
compare.py PROGRAMS Events   generated searches, top tens and joins on wide hypertables
compare.py PROGRAMS Types    a table for each declared type of stored_types.py
compare.py PROGRAMS Corpus   corpus.sql on three nodes; also ../shared/sql-corpus, if it exists

Random runs 300 statements from seed 1, and 20,000 from a new seed with TIDEMARK_ROUNDS=full.
TIDEMARK_SEED sets the first seed and TIDEMARK_SQL_STATEMENTS the number. Each seed makes its own
rows and 100 statements. Joins is the same, with 400 and 100,000 statements, Ranges with 300 and
50,000, and Events with 400 and 50,000.

The modes of modes.py take turns by seed in Random, Joins and Ranges. TIDEMARK_SQL_MODE chooses
one mode for all parts but Corpus.
"""

import collections
import os
import pathlib
import random
import signal
import subprocess
import sys
import unittest

from harness import FULL, ROOT, RUN, SqlCluster, take_programs

HERE = pathlib.Path(__file__).resolve().parent
try:
    import answers
except ModuleNotFoundError as missing:
    print(f"skipped: {missing}; scripts/setup installs it")
    sys.exit(0)
import event_queries  # noqa: E402
import event_tables  # noqa: E402
import join_trees  # noqa: E402
import match_joins  # noqa: E402
import modes  # noqa: E402
from testbed import postgres  # noqa: E402
import range_joins  # noqa: E402
import reports  # noqa: E402
import scans  # noqa: E402
import stored_types  # noqa: E402
from expressions import ZONES  # noqa: E402
from queries import Generator  # noqa: E402
from tables import TABLES, Data  # noqa: E402

PROGRAMS = take_programs()
CORPUS = ROOT.parent / "shared" / "sql-corpus"
STATEMENTS_PER_SEED = 100
ERRORS_MAX = 0.03  # the share of random statements that may fail on both servers
EMPTY_MAX = 0.4  # and that may return no rows
OUT_OF_RANGE = "22003"
REPORTED_MAX = 40
MODE = os.environ.get("TIDEMARK_SQL_MODE")
EXPLAINED_EVERY = 2  # statements, in the mode spill


class Comparison(unittest.TestCase):
    switch = "push_down"  # each statement runs with this setting in each of the positions
    positions = ("on", "off")

    def setUp(self):
        if postgres.program_folder() is None:
            print("skipped: PostgreSQL is not installed; scripts/setup installs it")
            self.skipTest("no PostgreSQL")
        self.assertIn(MODE, (None, *modes.MODES), "TIDEMARK_SQL_MODE")
        self.mode = MODE or "plain"
        self.cluster = SqlCluster(PROGRAMS)
        self.cluster.variables[0] = modes.variables_of(self.mode)
        self.enterContext(self.cluster)
        server = self.enterContext(postgres.Postgres({"fsync": "off", "jit": "off"}))
        self.own = self.enterContext(answers.connect(self.cluster.dsn()))
        self.other = self.enterContext(answers.connect(server.dsn))
        self.other.execute(answers.POSTGRES_FUNCTIONS)
        self.differences = []
        self.outcomes = collections.Counter()
        self.spills = modes.Spills()
        self.enter_mode(self.mode)

    def enter_mode(self, mode):
        """Ends the transaction. The node restarts if the mode needs another environment."""
        self.on_both("ROLLBACK")
        self.mode = mode
        if self.cluster.variables.get(0, {}) != modes.variables_of(mode):
            self.own.close()
            self.cluster.stop(0, signal.SIGTERM)
            self.cluster.variables[0] = modes.variables_of(mode)
            self.cluster.start_all()
            self.own = self.enterContext(answers.connect(self.cluster.dsn()))
        self.own.execute(f"SET work_mem = '{modes.WORK_MEM_MIN}'" if mode == "spill"
                         else "RESET work_mem")

    def on_both(self, text):
        self.own.execute(text)
        self.other.execute(text)

    def load(self, data, uncommitted=False):
        self.on_both("ROLLBACK")
        for table in TABLES:
            self.on_both(f"DROP TABLE IF EXISTS {table.name}")
        for own, other in data.history(uncommitted):
            changed = self.own.execute(own).rowcount
            if other is not None:
                self.assertEqual(changed, self.other.execute(other).rowcount, own[:200])
        self.other.execute("ANALYZE " + ", ".join(table.name for table in TABLES))

    def end_failed_transactions(self):
        if any(c.info.transaction_status.name == "INERROR" for c in (self.own, self.other)):
            self.on_both("ROLLBACK")

    def compare(self, place, text, ordered, ask=answers.ask):
        """Returns PostgreSQL's answer."""
        expected = ask(self.other, answers.dialect(text, postgres=True))
        text = answers.dialect(text, postgres=False)
        for value in self.positions:
            self.end_failed_transactions()
            self.own.execute(f"SET {self.switch} = {value}")
            found = answers.difference(ask(self.own, text), expected, ordered)
            if found:
                self.differences.append(
                    f"{place}, mode {self.mode}, {self.switch} {value}:\n{text}\n  => {found}")
                break
        if (self.mode == "spill" and expected.rows and not found and ask is answers.ask
                and self.outcomes["rows"] % EXPLAINED_EVERY == 0):
            self.spills.observe(self.own, text)
        self.end_failed_transactions()
        self.outcomes["errors" if expected.error else "rows" if expected.rows else "empty"] += 1
        return expected

    def check_differences(self):
        print(f"{self.outcomes.total()} statements: {dict(self.outcomes)},"
              f" {len(self.differences)} differences; {self.spills}")
        for text in sorted(self.differences, key=len)[:REPORTED_MAX]:
            print(text)
        self.assertEqual(len(self.differences), 0)
        self.assertIsNone(self.spills.problem())
        if self.mode == "parallel":
            self.assertGreater(modes.helper_threads(self.cluster, 0), 0, "no query ran in parallel")


def seeds_of(part, quick_count, full_count):
    """The counts are those of statements."""
    full = FULL
    count = int(os.environ.get("TIDEMARK_SQL_STATEMENTS", full_count if full else quick_count))
    first = int(os.environ.get("TIDEMARK_SEED", random.randrange(10**9) if full else 1))
    chosen = f"TIDEMARK_SQL_MODE={MODE} " if MODE else ""
    print(f"To replay one seed: {chosen}TIDEMARK_SEED={first} TIDEMARK_SQL_STATEMENTS="
          f"{STATEMENTS_PER_SEED} {RUN} {__file__} {PROGRAMS} {part}", flush=True)
    return range(first, first - (-count // STATEMENTS_PER_SEED))


class Random(Comparison):
    def test_generated_statements_have_the_same_answers(self):
        for seed in seeds_of("Random", 300, 20000):
            self.enter_mode(modes.mode_of(seed, MODE))
            data = Data(random.Random(seed), scale=5 if seed % 4 == 3 else 1)  # beyond one batch
            self.load(data, uncommitted=seed % 4 == 2)
            generator = Generator(data)
            for number in range(STATEMENTS_PER_SEED):
                if number % 20 == 0:
                    zone = data.rng.choice(ZONES)
                    self.on_both(f"SET TIME ZONE '{zone}'")
                query = generator.query()
                self.compare(f"seed {seed}, zone {zone}", query.text, query.ordered)
        self.check_differences()
        self.assertLessEqual(self.outcomes["errors"], ERRORS_MAX * self.outcomes.total())
        self.assertLessEqual(self.outcomes["empty"], EMPTY_MAX * self.outcomes.total())


class Joins(Comparison):
    switch = "query_rewrites"

    def test_generated_joins_have_the_same_answers(self):
        seen = collections.Counter()
        for seed in seeds_of("Joins", 400, 100000):
            self.enter_mode(modes.mode_of(seed, MODE))
            generator = join_trees.Generator(random.Random(seed), is_large=seed % 4 == 0)
            for own, other in generator.definitions():
                self.own.execute(own)
                self.other.execute(other)
            for number in range(STATEMENTS_PER_SEED):
                text = generator.query(lambda text: answers.ask(self.other, text).rows)
                if number % EXPLAINED_EVERY == 0:
                    self.own.execute("SET query_rewrites = on")
                    plan = str(answers.ask(self.own, f"EXPLAIN {text}").rows)
                    seen.update(step for step in join_trees.STEPS if step in plan)
                self.compare(f"seed {seed}", text, False)
        print(f"plans with these steps: {dict(seen)}")
        self.check_differences()
        self.assertEqual(self.outcomes["errors"], 0)
        self.assertLessEqual(self.outcomes["empty"], EMPTY_MAX * self.outcomes.total())
        if self.outcomes.total() > STATEMENTS_PER_SEED:
            self.assertEqual(set(seen), set(join_trees.STEPS))


class Reports(Comparison):
    switch = "query_rewrites"

    def test_generated_reports_have_the_same_answers(self):
        # PostgreSQL expects one row from a filtered WITH query. Its nested loops can take minutes.
        self.other.execute("SET enable_nestloop = off")
        seen = collections.Counter()
        for seed in seeds_of("Reports", 300, 50000):
            self.enter_mode(modes.mode_of(seed, MODE))
            generator = reports.Generator(random.Random(seed), is_large=seed % 4 == 1)
            for own, other in generator.definitions():
                self.own.execute(own)
                self.other.execute(other)
            for number in range(STATEMENTS_PER_SEED):
                text = generator.query()
                if self.mode != "spill":
                    sizes = ("256MB", *reports.WORK_MEMS)
                    self.own.execute(f"SET work_mem = '{sizes[number % len(sizes)]}'")
                if len(seen) < len(reports.STEPS):
                    self.own.execute("SET query_rewrites = on")
                    plan = str(answers.ask(self.own, f"EXPLAIN {text}").rows)
                    seen.update(step for step in reports.STEPS if step in plan)
                expected = self.compare(f"seed {seed}", text, False)
                self.assertIsNone(expected.error, f"{text}: {expected.message}")
        self.check_differences()
        self.assertLessEqual(self.outcomes["empty"], EMPTY_MAX * self.outcomes.total())
        if self.outcomes.total() > 2 * STATEMENTS_PER_SEED:
            self.assertEqual(set(seen), set(reports.STEPS))


class Ranges(Comparison):
    switch = "query_rewrites"
    positions = ("on",)  # Joins covers the nested loops
    subject = range_joins

    def test_generated_range_joins_have_the_same_answers(self):
        seen = collections.Counter()
        for seed in seeds_of(type(self).__name__, 300, 50000):
            self.enter_mode(modes.mode_of(seed, MODE))
            self.on_both(f"SET TIME ZONE '{'Europe/Berlin' if seed % 2 else 'UTC'}'")
            generator = self.subject.Generator(random.Random(seed), seed)
            for own, other in generator.definitions():
                self.own.execute(own)
                self.other.execute(other)
            for _ in range(STATEMENTS_PER_SEED):
                text = generator.query()
                self.compare(f"seed {seed}", text, False)
                plan = answers.ask(self.own, f"EXPLAIN {answers.dialect(text, postgres=False)}")
                seen.update(step for step in self.subject.STEPS if step in str(plan.rows))
        print(f"plans with these steps: {dict(seen)}")
        self.check_differences()
        self.assertEqual(self.outcomes["errors"], 0)
        self.assertLessEqual(self.outcomes["empty"], EMPTY_MAX * self.outcomes.total())
        if self.outcomes.total() > STATEMENTS_PER_SEED:
            self.assertEqual(set(seen), set(self.subject.STEPS))


class Matches(Ranges):
    subject = match_joins


class Listed(Comparison):
    def test_listed_statements_have_the_same_answers(self):
        """A file has one statement a line. One that ends with "-- ordered" has a total order."""
        self.load(Data(random.Random(1), start=0))
        for path in sorted((HERE / "statements").glob("*.sql")):
            self.on_both("SET TIME ZONE 'UTC'")
            ask = answers.describe if path.stem == "parameters" else answers.ask
            for number, line in enumerate(path.read_text().splitlines(), 1):
                place = f"{path.name}:{number}"
                if line.startswith("SET "):
                    self.on_both(line)
                elif line and not line.startswith("--"):
                    expected = self.compare(place, line, line.endswith("-- ordered"), ask)
                    if bool(expected.error) != (path.stem == "errors"):
                        self.differences.append(f"{place}: PostgreSQL: {expected.error}")
        self.assertGreater(self.outcomes.total(), 0)
        self.check_differences()


class Scans(Comparison):
    def test_generated_frames_and_filters_have_the_same_answers(self):
        for seed in seeds_of("Scans", 300, 20000):
            self.enter_mode(modes.mode_of(seed, MODE))
            generator = scans.Generator(random.Random(seed), scans.SIZES[seed % len(scans.SIZES)])
            for own, other in generator.definitions():
                self.own.execute(own)
                self.other.execute(other)
            for _ in range(STATEMENTS_PER_SEED):
                self.compare(f"seed {seed}", generator.query(), False)
        self.check_differences()
        self.assertEqual(self.outcomes["errors"], 0)
        self.assertLessEqual(self.outcomes["empty"], EMPTY_MAX * self.outcomes.total())


class Events(Comparison):
    positions = ("on",)
    turns = ("portable", "plain", "spill", "parallel", "plain", "plain", "parallel")

    def play(self, steps):
        def run(connection, text, data):
            if data is None:
                return connection.execute(text).rowcount
            with connection.cursor().copy(text) as copy:
                copy.write(data)
            return copy.cursor.rowcount

        for own, other, data in steps:
            counts = [run(connection, text, data)
                      for connection, text in ((self.own, own), (self.other, other)) if text]
            self.assertEqual(counts[0], counts[-1], f"{self.place}: {own!s:.200}")

    def test_generated_queries_on_wide_events_have_the_same_answers(self):
        # A wrong estimate must not make PostgreSQL's self-joins quadratic.
        self.other.execute("SET enable_nestloop = off; SET work_mem = '64MB'")
        for seed in seeds_of("Events", 400, 50000):
            self.place = f"seed {seed}"
            events = event_tables.Events(random.Random(seed),
                                         event_tables.SIZES[seed % len(event_tables.SIZES)])
            generator = event_queries.Generator(events)
            self.play(events.past())
            self.enter_mode(MODE or self.turns[seed % len(self.turns)])  # most seeds restart here
            for stage, steps in enumerate(events.stages()):
                self.play(steps)
                may_fail = self.other.info.transaction_status.name == "IDLE"
                for _ in range(STATEMENTS_PER_SEED // event_tables.STAGE_COUNT):
                    text, ordered = generator.query(may_fail)
                    expected = self.compare(f"{self.place}, stage {stage}", text, ordered)
                    self.assertIn(expected.error, (None, OUT_OF_RANGE), text)
        self.check_differences()
        self.assertLessEqual(self.outcomes["empty"], EMPTY_MAX * self.outcomes.total())


class Views(Comparison):
    def read_view(self, connection, width, query):
        """Returns the answer of a view with that query, and the view's definition."""
        columns = ", ".join(f"c{i}" for i in range(width))
        connection.execute("BEGIN")
        answer = answers.ask(connection, f"CREATE VIEW compared ({columns}) AS {query}")
        definition = None
        if not answer.error:
            definition = connection.execute("SELECT pg_get_viewdef('compared')").fetchone()[0]
            answer = answers.ask(connection, "TABLE compared")
        connection.execute("ROLLBACK")
        return answer, definition

    def compare_views(self, place, text, ordered):
        width = len(answers.ask(self.other, answers.dialect(text, postgres=True)).names or [])
        expected, theirs = self.read_view(self.other, width, answers.dialect(text, postgres=True))
        if expected.error:
            return
        direct, ours = self.read_view(self.own, width, answers.dialect(text, postgres=False))
        again, second = self.read_view(self.own, width, ours or "")
        found = {"as a view": direct, "from its definition": again}
        if "«" not in text and "::interval minute" not in theirs:  # a type that Tidemark lacks
            found["from PostgreSQL's definition"] = self.read_view(self.own, width, theirs)[0]
            found["in PostgreSQL"] = self.read_view(self.other, width, ours or "")[0]
        problems = [f"{way}: {difference}" for way, answer in found.items()
                    if (difference := answers.difference(answer, expected, ordered))]
        problems += ["the definition changes"] if second != ours else []
        self.differences += [f"{place}:\n{text}\n{ours}\n  => {problems[0]}"] if problems else []
        self.outcomes["same text" if ours == theirs else "other text"] += 1

    def test_statements_have_the_same_answers_as_views(self):
        full = FULL
        data = Data(random.Random(1), start=0)
        self.load(data)
        for path in sorted((HERE / "statements").glob("*.sql")):
            for number, line in enumerate(path.read_text().splitlines(), 1):
                if line.startswith(("SELECT", "WITH")) and (full or number % 5 == 0):
                    self.compare_views(f"{path.name}:{number}", line, line.endswith("-- ordered"))
        generator = Generator(data)
        for number in range(2000 if full else 60):
            query = generator.query()
            self.compare_views(f"generated statement {number}", query.text, query.ordered)
        self.assertGreater(self.outcomes.total(), 100)
        self.check_differences()


class Types(Comparison):
    def copy_across(self, form):
        """Each server loads what the other one has written."""
        written = []
        for connection in self.own, self.other:
            with connection.cursor().copy(
                    f"COPY (SELECT * FROM s ORDER BY n) TO STDOUT (FORMAT {form})") as copy:
                written.append(b"".join(copy))
        self.on_both("DELETE FROM s")
        for connection, data in zip((self.other, self.own), written):
            with connection.cursor().copy(f"COPY s FROM STDIN (FORMAT {form})") as copy:
                copy.write(data)

    def check_type(self, stored, ordinary):
        place = f"{stored.name} in {'an ordinary' if ordinary else 'a replacing'} table"
        self.on_both("DROP TABLE IF EXISTS s")
        self.on_both(stored_types.definition(stored, ordinary))
        for text in stored_types.changes(stored):
            own, other = (answers.ask(connection, text) for connection in (self.own, self.other))
            self.assertEqual(own.error, other.error, f"{place}: {text}: {own.message}")
        for text in stored_types.queries(stored):
            self.assertIsNone(self.compare(place, text, True).error, text)
        rows = answers.ask(self.other, "SELECT * FROM s ORDER BY n")
        for form in "text", "binary":
            self.copy_across(form)
            self.assertEqual(self.compare(place, "SELECT * FROM s ORDER BY n", True), rows)

    def test_stored_values_have_the_same_answers(self):
        self.on_both("SET TIME ZONE 'Asia/Tokyo'")
        for stored in stored_types.TYPES:
            for ordinary in [True] if stored.only_ordinary else [True, False]:
                self.check_type(stored, ordinary)
        self.check_differences()


class Corpus(unittest.TestCase):
    def check_own(self, dsn, is_loaded):
        with answers.connect(dsn) as own:
            if not is_loaded:
                self.load_own(own)
            for line, expected in self.expected.items():
                answer = answers.ask(own, answers.dialect(line, postgres=False))
                self.assertTrue(expected.rows, f"{line}\n{expected.message}")
                self.assertIsNone(answers.difference(answer, expected, line.endswith("-- ordered")),
                                  line)
        print(f"corpus.sql: {len(self.expected)} passed")

    def load_own(self, own):
        """Loads both servers without a checkpoint, and keeps PostgreSQL's answers."""
        lines = (HERE / "corpus.sql").read_text(encoding="utf-8").splitlines()
        with (postgres.Postgres({"fsync": "off", "jit": "off"}) as server,
              answers.connect(server.dsn) as other):
            other.execute(answers.POSTGRES_FUNCTIONS + "SET TIME ZONE 'UTC'")
            for ours, theirs in Data(random.Random(1), start=0).history():
                if ours != "CHECKPOINT":
                    own.execute(ours)
                    other.execute(theirs)
            self.expected = {line: answers.ask(other, answers.dialect(line, postgres=True))
                             for line in lines if not line.startswith("--")}
        self.assertTrue(self.expected)

    def check_shared(self, dsn, is_loaded):
        """That corpus has its own tables, and recorded answers."""
        done = subprocess.run([sys.executable, "-B", CORPUS / "run.py", "--names", "--dsn", dsn,
                               "--loaded" if is_loaded else "--keep", CORPUS / "open.jsonl"],
                              capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        print(done.stdout, end="")

    def test_all_cases_pass_in_memory_after_a_checkpoint_and_on_a_follower(self):
        checks = [self.check_own] if postgres.program_folder() else []
        checks += [self.check_shared] if CORPUS.is_dir() else []
        if not checks:
            print("skipped: PostgreSQL is not installed; scripts/setup installs it")
            self.skipTest("no PostgreSQL")
        for check in checks:
            with SqlCluster(PROGRAMS, 3) as cluster:
                followers = cluster.followers()
                (leader,) = {0, 1, 2} - set(followers)
                check(cluster.dsn(leader), is_loaded=False)
                check(cluster.dsn(followers[0]), is_loaded=True)
                cluster.psql("CHECKPOINT")
                check(cluster.dsn(leader), is_loaded=True)
                check(cluster.dsn(followers[0]), is_loaded=True)


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    unittest.main()
