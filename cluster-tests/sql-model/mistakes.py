# SPDX-License-Identifier: Apache-2.0
"""Mistakes that RESTORE takes back while the history goes on.

The oracle copies a table before the mistake. It restores by adding the rows of that copy that the
manual calls missing. It never drops a table, but empties it, so its views stay.
"""

import dataclasses
import datetime

import answers
import history
import rollups
import writes
from runner import Difference, expect_rows
from shapes import COLUMN, PRIMARY, TAG, TIME, Column, Shape, names, new_column
from steps import Connect, Control, Define, Write, own
from tables import UTC, literal

ROUNDS = 5
FUTURE = datetime.datetime(2100, 1, 1, tzinfo=UTC)


@dataclasses.dataclass
class Keep:
    """The leader forces only ten checkpoints in a row. A small change needs a restore point."""
    table: str
    makes_point: bool

    def play(self, run):
        run.end_transaction()
        run.oracle.connection.execute(
            f"DROP TABLE IF EXISTS rules.kept; CREATE TABLE rules.kept AS TABLE {self.table}")
        rows = run.oracle.rows(run.oracle.table(self.table))
        run.kept = rows, keep(run, run.own, self.makes_point or not rows.rows)

    def __str__(self):
        return "CHECKPOINT;" + " SELECT pg_create_restore_point('model');" * self.makes_point


def keep(run, connection, makes_point):
    """Returns the clause that RESTORE needs for the present state."""
    run.succeed(connection, "CHECKPOINT")
    if not makes_point:
        return ""
    run.succeed(connection, "SELECT pg_create_restore_point('model')")
    listed = run.succeed(connection, "SHOW CHECKPOINTS").rows
    return f" FROM CHECKPOINT {max(int(row[0]) for row in listed)}"


@dataclasses.dataclass
class Lose:
    """Only Tidemark runs the statement, so the table is not compared until its RESTORE."""
    text: str
    table: str
    expiring: str = ""  # a condition for rows that must then go

    def play(self, run):
        run.lost.add(self.table)
        run.succeed(run.own, self.text)
        if self.expiring:
            run.cluster.wait("the expiry of rows", lambda: not run.succeed(
                run.own, f"SELECT pg_sleep(0.2) FROM (SELECT 1 FROM {self.table}"
                         f" WHERE {self.expiring} LIMIT 1) x").rows)
            run.outcomes["wrong retentions"] += 1

    def __str__(self):
        return f"{self.text};" + " -- and the rows expire" * bool(self.expiring)


@dataclasses.dataclass
class Restore:
    table: str
    key: list  # without one, rows are matched by all their values and their number

    def missing(self):
        if not self.key:
            return f"TABLE rules.kept EXCEPT ALL TABLE {self.table}"
        same = " AND ".join(f"t.{name} IS NOT DISTINCT FROM k.{name}" for name in self.key)
        return (f"SELECT * FROM rules.kept k"
                f" WHERE NOT EXISTS (SELECT FROM {self.table} t WHERE {same})")

    def precedes_update(self, run):
        """Whether a checkpoint since the restore point is kept for an update of the table."""
        point = run.kept[1].rpartition(" ")[2]
        return any(point and int(index) >= int(point) and b"update" in causes
                   and f"{run.database}.{self.table}" in relations.decode().split(", ")
                   for index, _, causes, relations, _
                   in run.succeed(run.own, "SHOW CHECKPOINTS").rows)

    def could_double(self, run):
        """Only a restore point is followed by updates, and a small one keeps no checkpoint."""
        others = f"TABLE {self.table} EXCEPT ALL TABLE rules.kept"
        return run.kept[1] and self.table not in run.lost and all(
            run.oracle.connection.execute(query).rowcount for query in (self.missing(), others))

    def send(self, run):
        """Returns the number of restored rows, or None for the refusal after an update."""
        text = f"RESTORE TABLE {self.table}{run.kept[1]}"
        answer = answers.ask(run.own, text)
        if answer.error == "55000" and (self.precedes_update(run) or self.could_double(run)) and (
                not self.key or "rows twice" in answer.message):
            return None
        if answer.error:
            raise Difference(f"error {answer.error}", f"{answer.message}, in: {text}")
        return sum(int(row[answer.names.index("restored")]) for row in answer.rows
                   if row[0].decode().split(".")[-1] == self.table)

    def play(self, run):
        run.end_transaction()
        count, is_known = self.send(run), self.table not in run.lost
        if count is None:
            run.outcomes["restores refused after an update"] += 1
            run.changed(self.table)
            return
        wanted = run.oracle.connection.execute(
            f"INSERT INTO {self.table} {self.missing()}").rowcount
        run.lost.discard(self.table)
        run.changed(self.table)
        if is_known and count != wanted:
            raise Difference("another count of RESTORE", f"{count}, the oracle has {wanted}")
        if (again := self.send(run)) != 0:
            raise Difference("a repeated RESTORE added rows", again)
        run.outcomes["restored rows"] += count

    def __str__(self):
        return f"RESTORE TABLE {self.table}; -- twice, from the restore point if there is one"


@dataclasses.dataclass
class RestoreAs:
    table: str

    def play(self, run):
        run.end_transaction()
        if run.kept:
            rows, source = run.kept
            run.succeed(run.own, f"RESTORE TABLE {self.table} AS former{source}")
            expect_rows("after RESTORE AS", answers.ask(run.own, "TABLE former"), rows)
            run.succeed(run.own, "DROP TABLE former")
            run.changed(self.table)
            run.outcomes["rows restored under another name"] += len(rows.rows)

    def __str__(self):
        return f"RESTORE TABLE {self.table} AS former; DROP TABLE former;"


class History(rollups.History):
    def __init__(self, seed):
        super().__init__(f"mistakes {seed}", sql_share=0.5)
        self.ordinary = []
        self.creations = {}  # by table, while its definition is unchanged
        self.keys = {}  # by ordinary table

    def any_shape(self):
        return self.rng.choice(self.shapes + self.hypertables + self.ordinary)

    def restore(self, shape):
        key = shape.key() if shape in self.shapes else self.keys.get(shape.name, [])
        return Restore(shape.name, [column.name for column in key])

    def lacks_key(self, shape):
        return self.keys.get(shape.name) == []


def create_ordinary(h):
    """The roles of its columns serve only the generator."""
    time = Column(h.name("at"), "time", TIME, True, choices=h.times)
    number = Column(h.name("id"), "int4", PRIMARY, True, choices=list(range(300)))
    h.note_values(number)
    shape = Shape(h.name("plain"), [number, time, *(new_column(h, COLUMN, rollups.TAG_TYPES)
                                                    for _ in range(h.rng.randint(1, 3)))])
    key = h.keys[shape.name] = [number] * h.chance(0.7)
    h.ordinary.append(shape)
    items = [f"{c.name} {shape.oracle_type(c)}{' NOT NULL' * c.not_null}" for c in shape.columns]
    items += [f"{h.rng.choice(['PRIMARY KEY', 'UNIQUE'])} ({names(key)})"] * len(key)
    return [Write(f"CREATE TABLE {shape.name} ({', '.join(items)})", shape.name, counted=False),
            *writes.insert(h, shape, 8), *writes.insert(h, shape, 8)]


def meanwhile(h, shape, write):
    """An erasure would release the checkpoint. 'write' is what the table itself may get."""
    def other(h, _):
        chosen = h.any_shape()
        change = rollups.write if write is rollups.write else writes.insert  # which reads no table
        return change(h, chosen) if chosen is not shape else []
    kinds = [(4, other), (0.3, history.kill), (2, lambda h, _: [Connect(h.node())]),
             (1, lambda h, _: [Control(h.rng.choice(["CHECKPOINT", "VACUUM FULL"]))]),
             (10 * bool(write), write)]
    return [step for _ in range(h.rng.randint(1, 4)) for step in h.pick(kinds)(h, shape)]


def undone(h, shape, mistake, makes_point):
    """Without a restore point, a later update or delete could become the newest cause."""
    write = None if h.lacks_key(shape) else rollups.write if makes_point else writes.insert
    return [Keep(shape.name, makes_point), *mistake, *meanwhile(h, shape, write), h.restore(shape)]


def insert_ahead(h, shape):
    """No retention reaches these rows, however slow the test is."""
    if shape.having(TAG):  # the oracle does not know which series have lost their tags
        return []
    times = [FUTURE + datetime.timedelta(hours=hours) for hours in range(9)]
    return writes.insert(h, dataclasses.replace(shape, columns=[
        dataclasses.replace(c, choices=times) if c.role == TIME else c for c in shape.columns]))


def lost(h, shape, mistake, write, makes_point=False):
    return [Keep(shape.name, makes_point), mistake, *meanwhile(h, shape, write), h.restore(shape)]


def drop(h, shape):
    text = f"DROP TABLE {shape.name} CASCADE"
    if shape.name not in h.creations or h.chance(0.3):
        return lost(h, shape, Lose(text, shape.name), None)
    again = Write(f"«{text}; {h.creations[shape.name]}¦DELETE FROM {shape.name}»", shape.name,
                  counted=False)
    return undone(h, shape, [again], h.chance(0.3))


def drop_chunks(h, shape):
    cutoff = f"{literal(h.rng.choice(h.times))}::timestamptz + interval '2 days'"
    mistake = Lose(f"SELECT drop_chunks('{shape.name}', {cutoff})", shape.name)
    newer_views = rollups.create_view(h, shape) if h.chance(0.3) else []
    keep, *rest = lost(h, shape, mistake, insert_ahead, makes_point=True)
    return [keep, *newer_views, *rest]


def shorten_retention(h, shape):
    mistake = Lose(f"ALTER TABLE {shape.name} SET RETENTIONS = 6M", shape.name,
                   f"{shape.key()[-1].name} < now() - interval '1 year'")
    return lost(h, shape, mistake, insert_ahead)


def overwrite(h, shape):
    change = h.rng.choice([writes.update, rollups.rewrite, rollups.alter_unused])
    if change is not writes.update and shape not in h.ordinary:
        h.creations.pop(shape.name, None)
    else:
        change = writes.update
    return [Keep(shape.name, True), *change(h, shape), *meanwhile(h, shape, rollups.write),
            RestoreAs(shape.name)]


OF_ALL = [(5, drop), (3, overwrite),
          (3, lambda h, shape: undone(h, shape, writes.truncate(h, shape), h.chance(0.5))),
          (3, lambda h, shape: undone(h, shape, writes.delete(h, shape), True))]
BY_TIME = [(3, drop_chunks), (1.5, shorten_retention)]


def steps_of(seed, _oracle):
    h = History(seed)
    steps = [Connect(h.node())]
    for made in (history.create_table(h, h.name("tab")), rollups.create_hypertable(h),
                 create_ordinary(h)):
        steps += made
        if isinstance(made[0], (Define, Write)):
            h.creations[made[0].table] = own(made[0].text)
    for shape in h.shapes + h.hypertables:
        steps += rollups.create_view(h, shape) + rollups.stack_view(h, shape)
    for _ in range(ROUNDS):
        shape = h.any_shape()
        steps += rollups.refresh(h, shape) if h.chance(0.5) else []
        steps += h.pick(OF_ALL + BY_TIME * (shape not in h.ordinary))(h, shape)
        # A bucket that has stayed frozen would miss these late rows.
        steps += writes.insert(h, shape) + rollups.compare(h, shape)
    return [*steps, rollups.Views([], [])]
