# SPDX-License-Identifier: Apache-2.0
"""The random history of a seed. It depends on the seed alone, and on no answer of a server."""

import datetime
import random

import alters
import writes
from column_types import TYPES
from grpc_writes import write_by_grpc
from influxql_deletes import delete_by_influxql, drop_table
from line_writes import write_lines
from queries import Generator
from shapes import FORMS, TAG
from steps import BatchedIfValid, Connect, Control, Kill, Query, Setting, Verify, upkeep
from tables import ODD, STARTS

NODES = 3
ROUNDS = 26
TYPE_OF_KIND = {"float": "float8", "real": "float8", "odd": "float8", "text": "text",
                "bytes": "bytea", "time": "time"}


class History:
    """The state of the generator. It is also the 'data' of queries.py and expressions.py."""

    def __init__(self, seed):
        self.rng = r = random.Random(seed)
        self.start = r.choice(STARTS)
        # Few times, so that rows meet. Some need rounding, and some lie in other partitions.
        self.times = [self.time(minutes=20 * r.randrange(90),
                                microseconds=r.choice([0, 0, 0, 1000, 123456, 999700]),
                                days=r.choice([0] * 8 + [-40, 400]))
                      for _ in range(r.choice([4, 8, 16]))]
        self.values = {"ts": self.times, "time": self.times}
        self.name_count = 0
        self.free_names = []
        self.shapes = []

    def chance(self, share):
        return self.rng.random() < share

    def pick(self, entries):
        weights, choices = zip(*entries)
        return self.rng.choices(choices, weights)[0]

    def shuffled(self, items):
        return self.rng.sample(items, len(items))

    def name(self, prefix):
        self.name_count += 1
        return f"{prefix}{self.name_count}"

    def node(self):
        return self.rng.randrange(NODES)

    def shape(self):
        return self.rng.choice(self.shapes)

    def time(self, **offset):
        return self.start + datetime.timedelta(**offset)

    def note_values(self, column):
        """Conditions compare the column with these values."""
        made = column.choices or [column.type.ordinary(self) for _ in range(5)]
        self.values[column.name] = [value for value in made if value is not None]

    def sample(self, kind):
        if kind == "odd" and self.chance(0.2):
            return self.rng.choice(ODD)
        return TYPES[TYPE_OF_KIND[kind]].ordinary(self)

    @property
    def tables(self):
        return [table for shape in self.shapes if (table := shape.for_queries())]

    small_tables = tables

    @property
    def join_columns(self):
        return [column.name for shape in self.shapes for column in shape.key()]


def create_table(h, name):
    shape, steps = h.pick(FORMS)(h, name)
    fill = h.rng.choice([writes.insert, writes.copy]) if steps else write_lines
    steps += fill(h, shape, h.rng.randint(4, 24))
    h.shapes.append(shape)
    return steps


def replace_table(h, shape):
    h.shapes.remove(shape)
    return [drop_table(h, shape.name), *create_table(h, shape.name)]


def query(h, _):
    if not h.tables:
        return []
    made = Generator(h).query()
    return [Query(made.text, made.ordered, push_down=h.chance(0.8))]


def maintenance(h, shape):
    return [upkeep(h.rng.choice(["CHECKPOINT", "CHECKPOINT", "CHECKPOINT", "VACUUM",
                                 f"VACUUM {shape.name}", f"VACUUM FULL {shape.name}"]), h.node())]


def kill(h, _):
    return [Kill(h.shuffled(range(NODES))[:h.rng.choice([1, 1, 1, 2, NODES])])]


def setting(h, _):
    return [Setting(*h.rng.choice([("ts.dedup.rule", "merge"), ("ts.dedup.rule", "discard"),
                                   ("ts.dedup.rule", "override"),
                                   ("xact_logged_delete_rows", "2")]))]


def in_batches(h, shape):
    """DO UPDATE would read the tags that earlier batches have set."""
    made = h.rng.choice([writes.update, writes.delete, writes.insert_select])(h, shape)
    row_count = 400 if shape.large else h.rng.choice([1, 2, 5])
    return [step if "DO UPDATE" in step.text and shape.having(TAG)
            else BatchedIfValid(step, row_count) for step in made]


def transaction(h, shape):
    steps, savepoints = [Control("BEGIN")], []
    for _ in range(h.rng.randint(1, 7)):
        shape = shape if h.chance(0.7) else h.shape()
        if h.chance(0.25):
            savepoints.append(h.name("point"))
            steps.append(Control(f"SAVEPOINT {savepoints[-1]}"))
        kind = h.pick(IN_TRANSACTIONS)
        steps += kind(h, shape)
        if savepoints and (kind is writes.refused_write or h.chance(0.3)):
            del savepoints[h.rng.randrange(len(savepoints)) + 1:]
            steps.append(Control(f"ROLLBACK TO {savepoints[-1]}" if h.chance(0.8)
                                 else f"RELEASE {savepoints.pop()}"))
    if h.chance(0.2):
        return [*steps, Control("ROLLBACK")]
    # A definition may wait for the commit, and no row change may follow it.
    return [*steps, *(alters.alter(h, shape) if h.chance(0.15) else []), Control("COMMIT")]


# The kinds of steps: (weight, function from a History and a Shape to a list of steps).
ANYWHERE = [
    (10, writes.insert), (5, writes.insert_select), (5, writes.copy), (12, writes.upsert),
    (10, writes.update), (6, writes.delete), (1, writes.truncate), (1.5, writes.refused_write),
    (0.15, writes.insert_many), (3, writes.within_with), (3, writes.joined_change),
    (5, writes.move_rows), (3, writes.staged_upsert),
    (14, query), (6, maintenance), (0.7, kill),
]
IN_TRANSACTIONS = [*ANYWHERE, (8, lambda h, shape: [Verify(shape.name)]), (2, alters.add_at_once)]
OUTSIDE_TRANSACTIONS = [
    (4, writes.import_file),
    (8, write_by_grpc),
    (4, delete_by_influxql), (1, alters.make_wide),
    *ANYWHERE, (14, transaction), (8, write_lines), (8, alters.alter), (1, replace_table),
    (2, setting), (8, in_batches), (6, lambda h, _: [Connect(h.node())]),
]


def steps_of(seed, _oracle):
    h = History(seed)
    steps = [Connect(h.node())]
    for _ in range(h.rng.choice([1, 2, 2, 3])):
        steps += create_table(h, h.name("tab"))
    for _ in range(ROUNDS):
        steps += h.pick(OUTSIDE_TRANSACTIONS)(h, h.shape())
    return steps
