# SPDX-License-Identifier: Apache-2.0
"""Histories in which a session on each node writes at the same time.

The transactions of a race meet in few keys. Each runs again after 40001 and 40P01, as a program's
retry loop does. Afterwards the oracle replays the committed statements one by one, and each must
have the result that it had in Tidemark. READ COMMITTED promises no order of whole transactions, so
the statements are such that their results show their order:

- A counter only grows, and each change returns it.
- A claim is inserted with DO NOTHING, so the statement that has inserted it came first.
- A parent is created once, and later deleted or given a new key at most once. Neither key is used
  again. So its children came between those two statements, and the cascade must have met them all.

Which session wins depends on the timing, so a seed that has failed may pass when it is replayed.
"""

import collections
import concurrent.futures
import contextlib
import dataclasses
import functools
import threading
import time

import answers
import history
from harness import WAIT_SECONDS
from runner import Difference, expect_answers
from shapes import COLUMN, PRIMARY, TIME, Column, Shape, creation
from steps import Connect, Write
from tables import literal

RACES = 3
TURNS = 4  # of a race
MEETING_SECONDS = 0.05
RETRIED = ("40001", "40P01")
NO_PARENT = "23503"
MOVED = 1000  # what a new key adds to the old one
# The phases of the replay. A statement that has changed nothing comes first or last.
TOO_EARLY, CREATING, CHANGING, ENDING, TOO_LATE = range(5)
HYPERTABLE = "« WITH (tsdb.hypertable, tsdb.partition_column = 'ts')¦»"
CASCADE = "REFERENCES parents ON DELETE CASCADE ON UPDATE CASCADE"
TABLES = {
    "counters": "(id int PRIMARY KEY, n int NOT NULL)",
    "hourly": f"(ts timestamptz NOT NULL, id int NOT NULL, n int, UNIQUE (id, ts)){HYPERTABLE}",
    "claims": "(id int PRIMARY KEY, owner int)",
    "seats": "(id int, owner int, is_taken bool)",
    "parents": "(id int PRIMARY KEY)",
    "children": f"(id serial PRIMARY KEY, parent int NOT NULL {CASCADE})",
    "notes": "(id serial PRIMARY KEY, parent int REFERENCES parents ON DELETE SET NULL"
             " ON UPDATE CASCADE)",
    "events": f"(ts timestamptz NOT NULL, id serial, parent int {CASCADE}, UNIQUE (id, ts))"
              + HYPERTABLE,
}
VIEW = "SELECT time_bucket(interval '1 day', ts) AS day, id, sum(n) AS n FROM meters GROUP BY 1, 2"


@dataclasses.dataclass
class Statement:
    text: str  # it returns at most one number
    phase: int = None  # None: the oracle does not replay it
    idle_phase: int = None  # its phase if it has returned no row
    replay: str = None  # for the oracle, with {} for the number that Tidemark has returned
    sequence: str = None  # from which it has drawn that number
    parent: int = None  # that it creates, needs or ends


@dataclasses.dataclass
class Transaction:
    begin: str  # "": a single statement
    statements: list
    end: str

    def __str__(self):
        return "; ".join(filter(None, [self.begin, *(s.text for s in self.statements), self.end]))


class Record:
    """What the sessions of a race have seen. Any thread."""

    def __init__(self, parents):
        self.lock = threading.Lock()
        self.committed = []  # pairs of a Statement and its rows
        self.parents = set(parents)  # whose creation has been acknowledged
        self.doomed = set()  # parents for whose end a statement has been sent
        self.drawn = set()
        self.outcomes = collections.Counter()

    def note_result(self, statement, rows):
        """A rollback gives no value of a sequence back."""
        if statement.sequence:
            with self.lock:
                if (value := (statement.sequence, rows[0][0])) in self.drawn:
                    raise Difference("a value was drawn twice", value)
                self.drawn.add(value)

    def note_commit(self, results):
        with self.lock:
            self.committed += results
            self.parents |= {s.parent for s, _ in results if s.phase == CREATING}
            self.outcomes["concurrent commits"] += 1

    def known_parents(self):
        with self.lock:
            return set(self.parents)

    def count(self, outcome):
        with self.lock:
            self.outcomes[outcome] += 1


def attempt(connection, transaction, record, meeting):
    """Returns False if the transaction must run again."""
    def ask(text, may_lack_parent=lambda: False):
        answer = answers.ask(connection, text)
        if answer.error not in (None, *RETRIED) and not (
                answer.error == NO_PARENT and may_lack_parent()):
            raise Difference(f"error {answer.error} in {text.split()[0]}",
                             f"{answer.message}, in: {text}\n  of: {transaction}")
        if answer.error and connection.info.transaction_status.name != "IDLE":
            connection.execute("ROLLBACK")
        return answer

    known, results = record.known_parents(), []
    if transaction.begin:
        ask(transaction.begin)
    for s in transaction.statements:
        if "REPEATABLE READ" not in transaction.begin:
            known = record.known_parents()
        if s.phase == ENDING:
            record.doomed.add(s.parent)
        answer = ask(s.text, lambda: s.phase == CHANGING and s.parent is not None and (
            s.parent not in known or s.parent in record.doomed))
        if answer.error:
            return answer.error == NO_PARENT
        record.note_result(s, answer.rows)
        results.append((s, answer.rows))
    with contextlib.suppress(threading.BrokenBarrierError):
        meeting.wait()
    if transaction.end and ask(transaction.end).error:
        return False
    if transaction.end != "ROLLBACK":
        record.note_commit(results)
    return True


def commit(record, meeting, connection, transaction):
    """Closing the connection frees the locks of a session that has found a difference."""
    deadline = time.monotonic() + WAIT_SECONDS
    try:
        while not attempt(connection, transaction, record, meeting):
            meeting.abort()
            record.count("retries")
            if time.monotonic() > deadline:
                raise Difference("a transaction never commits", transaction)
    except BaseException:
        connection.close()
        raise


def replay(run, committed):
    def place(result):
        statement, rows = result
        return (statement.phase, int(rows[0][0])) if rows else (statement.idle_phase, 0)

    changes = [(s, rows) for s, rows in committed if s.phase is not None]
    for statement, rows in changes:
        if not rows and statement.idle_phase is None:
            raise Difference("a statement changed no row", statement.text)
    for statement, rows in sorted(changes, key=place):
        text = statement.replay.format(int(rows[0][0])) if statement.replay else statement.text
        expected = answers.ask(run.oracle.connection, text)
        if expected.rows != rows:
            raise Difference("no serial order", f"{text}\n  Tidemark: {rows}"
                             f"\n  the oracle: {expected.message or expected.rows}")


@dataclasses.dataclass
class Race:
    """The transactions of a turn begin together. Before they end, they wait a moment for each
    other, so that they overlap unless a lock prevents it."""
    turns: list  # each has a Transaction for every node

    def play(self, run):
        run.end_transaction()
        record = Record(key for key, in run.oracle.connection.execute("SELECT id FROM parents"))
        with contextlib.ExitStack() as stack:
            connections = [stack.enter_context(run.connect(node)) for node in range(history.NODES)]
            pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor(history.NODES))
            for turn in self.turns:
                meeting = threading.Barrier(history.NODES, timeout=MEETING_SECONDS)
                list(pool.map(functools.partial(commit, record, meeting), connections, turn))
        replay(run, record.committed)
        run.outcomes += record.outcomes
        run.changed(*run.oracle.table_names())
        text = "SELECT * FROM daily"
        run.definitions = {"view daily": (text, answers.ask(run.oracle.connection, text))}
        expect_answers("after a race", run.own, run.definitions)

    def __str__(self):
        return "\n".join("-- at the same time:" + "".join(
            f"\n{transaction}; -- on n{node + 1}" for node, transaction in enumerate(turn))
            for turn in self.turns)


class History(history.History):
    def __init__(self, seed):
        super().__init__(f"writers {seed}")
        self.times = [time.replace(microsecond=0) for time in self.times[:2]]
        self.key = 0  # it grows, so that many keys are new
        self.counter, self.statements = None, []  # that a turn prefers
        self.parents = []
        self.unended = []  # those that no statement of the history ends so far

    def any_counter(self):
        return (self.rng.choice(["counters", "hourly", "meters"]), self.key - self.chance(0.3),
                self.rng.choice(self.times))

    def begin_turn(self):
        self.key += self.chance(0.5)
        self.counter = self.any_counter()
        self.statements = STATEMENTS + self.rng.choice(THEMES)

    def new_parent(self):
        self.parents.append(len(self.parents) + 1)
        self.unended.append(self.parents[-1])
        return self.parents[-1]


def count(h):
    table, key, hour = h.counter if h.chance(0.7) else h.any_counter()
    values = {"id": key} | ({} if table == "counters" else {"ts": literal(hour)})
    step = h.rng.randint(1, 9)
    if h.chance(0.25):
        where = " AND ".join(f"{name} = {value}" for name, value in values.items())
        return Statement(f"UPDATE {table} SET n = n + {step} WHERE {where} RETURNING n",
                         CHANGING, TOO_EARLY)
    columns, row = ", ".join(values), ", ".join(map(str, values.values()))
    return Statement(f"INSERT INTO {table} ({columns}, n) VALUES ({row}, {step}) ON CONFLICT"
                     f" ({columns}) DO UPDATE SET n = {table}.n + excluded.n RETURNING n", CHANGING)


def claim(h):
    return Statement(f"INSERT INTO claims VALUES ({h.key}, {h.rng.randrange(1000)})"
                     " ON CONFLICT DO NOTHING RETURNING owner", CHANGING, TOO_LATE)


def take_seat(h):
    """The unique index of the table counts only the rows that are taken."""
    return Statement(f"INSERT INTO seats VALUES ({h.key}, {h.rng.randrange(1000)}, {h.chance(0.7)})"
                     " ON CONFLICT (id) WHERE is_taken DO NOTHING RETURNING owner",
                     CHANGING, TOO_LATE)


def create_parent(h):
    key = h.new_parent()
    return Statement(f"INSERT INTO parents VALUES ({key}) RETURNING id", CREATING, parent=key)


def add_child(h):
    """A plain INSERT into a hypertable locks no parent, so by the manual its COMMIT may fail."""
    table = h.rng.choice(["children", "children", "notes", "events"])
    parent = h.unended[-1] if h.unended and h.chance(0.3) else h.rng.choice(h.parents[-3:])
    columns, row, conflict = "parent", str(parent), ""
    if table == "events":
        conflict = " ON CONFLICT DO NOTHING"
        columns, row = "ts, parent", f"{literal(h.rng.choice(h.times))}, {parent}"
    return Statement(f"INSERT INTO {table} ({columns}) VALUES ({row}){conflict} RETURNING id",
                     CHANGING, sequence=table, parent=parent, replay=(
                         f"INSERT INTO {table} ({columns}, id) VALUES ({row}, {{}}) RETURNING id"))


def end_parent(h):
    if not h.unended:
        return create_parent(h)
    key = h.unended.pop()
    change = h.rng.choice(["DELETE FROM parents"] * 2 + [f"UPDATE parents SET id = id + {MOVED}"])
    return Statement(f"{change} WHERE id = {key} RETURNING id", ENDING, TOO_EARLY, parent=key)


def draw(h):
    table = h.rng.choice(["children", "notes"])
    return Statement(f"SELECT nextval('{table}_id_seq')", sequence=table)


def alter_sequence(h):
    return Statement(f"ALTER SEQUENCE children_id_seq INCREMENT {h.rng.randint(1, 3)}")


def read(h):
    """It fixes the snapshot in REPEATABLE READ, and for a replacing table in READ COMMITTED too."""
    return Statement(f"SELECT count(*) FROM {h.rng.choice(['meters', 'meters', 'counters'])}")


STATEMENTS = [(10, count), (3, claim), (2, create_parent), (8, add_child), (2.5, end_parent),
              (1, draw), (0.4, alter_sequence), (1, read), (2, take_seat)]
THEMES = [[(40, count)], [(40, count)], [(25, claim)], [(30, add_child), (15, end_parent)],
          [(30, add_child), (15, create_parent)], [(25, take_seat)]]


def transaction(h):
    if h.chance(0.2):
        return Transaction("", [h.pick(h.statements)(h)], "")
    statements = [read(h)] * h.chance(0.4)
    statements += [h.pick(h.statements)(h) for _ in range(h.rng.randint(1, 3))]
    return Transaction("BEGIN" + " ISOLATION LEVEL REPEATABLE READ" * h.chance(0.35), statements,
                       "ROLLBACK" if h.chance(0.1) else "COMMIT")


def race(h):
    keys = ", ".join(f"({h.new_parent()})" for _ in range(2))
    turns = []
    for _ in range(TURNS):
        h.begin_turn()
        turns.append([transaction(h) for _ in range(history.NODES)])
    return [Write(f"INSERT INTO parents VALUES {keys}", "parents"), Race(turns)]


def steps_of(seed, _oracle):
    h = History(seed)
    meters = Shape("meters", [Column("ts", "time", TIME, True), Column("id", "int4", PRIMARY, True),
                              Column("n", "int4", COLUMN)])
    steps = [Connect(h.node()),
             *(Write(f"CREATE TABLE {name} {definition}", name, counted=False)
               for name, definition in TABLES.items()),
             Write("CREATE UNIQUE INDEX ON seats (id) WHERE is_taken", "seats", counted=False),
             creation(meters, "(ts timestamptz(6) NOT NULL, id int4 NOT NULL, n int4,"
                              " PRIMARY KEY (ts, id))"),
             Write(f"CREATE «MATERIALIZED ¦»VIEW daily AS {VIEW}", "meters", counted=False)]
    for _ in range(RACES):
        steps += history.maintenance(h, meters) if h.chance(0.3) else []
        steps += race(h)
    return steps
