# SPDX-License-Identifier: Apache-2.0
"""Histories with materialized views, on replacing tables, on hypertables and on each other.

In the oracle each of them is a plain view, so it always has the answer to its query. The times of
a history lie in the past, so every write is late.
"""

import dataclasses
import datetime
import re

import alters
import answers
import history
import writes
from line_writes import write_lines
from runner import expect_answers
from shapes import COLUMN, PRIMARY, TAG, TIME, Column, Shape, names, new_column
from steps import Connect, Control, Query, Write
from tables import literal
from view_expressions import Expressions

ROUNDS = 22
DAY = 24 * 60
SUMMED = {"int2", "int4", "int8", "float8", "numeric(9,2)"}
ORDERED = SUMMED | {"float4", "time", "date"}
TAG_TYPES = ["text", "varchar(24)", "int4", "int8", "bool", "uuid"]


@dataclasses.dataclass
class Bucket:
    template: str
    minutes: int = 0  # 0: no view can be stacked on it
    grain: int = 0  # all its edges are multiples of so many minutes after midnight in UTC


def fixed(minutes):
    return Bucket(f"time_bucket(interval '{minutes} minutes', {{}})", minutes, minutes)


BUCKETS = [
    *map(fixed, [1, 20, 20, 60, 60, 120, 360, DAY]),
    Bucket("time_bucket(interval '7 days', {})", grain=DAY),
    Bucket("time_bucket(interval '1 month', {})", grain=DAY),
    Bucket("time_bucket(interval '1 day', {}, 'Europe/Berlin'::text)", grain=60),
    Bucket("time_bucket(interval '3 months', {}, 'America/New_York'::text)", grain=60),
    Bucket("time_bucket(interval '1 hour', {}, timestamptz '2024-01-01 00:20Z')", grain=20),
    Bucket("date_bin(interval '45 minutes', {}, timestamptz '2024-01-01 00:07Z')", grain=1),
]


@dataclasses.dataclass(eq=False)
class View:
    name: str
    shape: Shape
    bucket: Bucket
    keys: list  # Column
    combiners: dict  # from a column to the aggregate that a stacked view may apply to it
    used: list  # Column
    source: "View" = None
    query: str = ""
    computed: dict = dataclasses.field(default_factory=dict)  # from a key to its expression
    conditions: list = dataclasses.field(default_factory=list)


@dataclasses.dataclass
class Refresh:
    """Waits until the buckets are stored, and counts those that a read then uses."""
    view: str

    def play(self, run):
        run.end_transaction()
        if self.view in run.oracle.names("v"):
            run.succeed(run.own, f"REFRESH MATERIALIZED VIEW {self.view}")
            plan = run.succeed(run.own, f"EXPLAIN ANALYZE SELECT * FROM {self.view}").rows
            for name, pattern in ("buckets", rb"(\d+) stored,"), ("states", rb"(\d+) stored\)"):
                run.outcomes[f"stored {name}"] += sum(
                    int(count) for line, in plan for count in re.findall(pattern, line))

    def __str__(self):
        return f"REFRESH MATERIALIZED VIEW {self.view};"


@dataclasses.dataclass
class Drop:
    """drop_chunks(), which must leave every view as it is. No bucket exceeds a quarter."""
    table: str
    time: str
    cutoff: str
    ending: str  # of its transaction block; "": it has none

    def text(self):
        return f"SELECT drop_chunks('{self.table}', {self.cutoff})"

    def play(self, run, views):
        if self.table not in run.oracle.table_names():
            return
        if self.ending:
            run.succeed(run.own, "BEGIN")
        run.succeed(run.own, self.text())
        expect_answers("after drop_chunks()", run.own, views)
        if self.ending:
            run.succeed(run.own, self.ending)
        if self.ending != "ROLLBACK":
            [[end]] = run.succeed(run.own, f"""
                SELECT greatest(least(min(frozen_until), {self.cutoff}),
                                {self.cutoff} - interval '93 days')::text
                FROM pg_stat_materialized_views WHERE source = '{self.table}'""").rows
            run.outcomes["dropped rows"] += run.oracle.connection.execute(
                f"DELETE FROM {self.table} WHERE {self.time} < '{end.decode()}'").rowcount
        run.changed(self.table)
        expect_answers("after drop_chunks()", run.own, views)

    def __str__(self):
        return f"BEGIN; {self.text()}; {self.ending};" if self.ending else f"{self.text()};"


@dataclasses.dataclass
class Load:
    """LOAD FROZEN into a view on an empty copy of the table must give the result of the query."""
    table: str
    time: str
    query: str  # with {} for the table
    options: str

    def history(self):
        """A load leaves out the buckets that have not ended (R15). No bucket exceeds a quarter."""
        end = datetime.date.today().replace(day=1) - datetime.timedelta(days=100)
        return self.query.format(f"{self.table} WHERE {self.time} < '{end} 00:00Z'")

    def texts(self):
        return [f"CREATE TABLE copied AS SELECT * FROM {self.table} LIMIT 0",
                f"SELECT create_hypertable('copied', '{self.time}')",
                f"CREATE MATERIALIZED VIEW loaded{self.options} AS {self.query.format('copied')}",
                f"CREATE TABLE history AS {self.history()}",
                "REFRESH MATERIALIZED VIEW loaded LOAD FROZEN FROM history"]

    def play(self, run):
        run.end_transaction()
        if self.table in run.oracle.table_names():
            for text in self.texts():
                run.succeed(run.own, text)
            wanted = answers.ask(run.oracle.connection, self.history())
            expect_answers("after LOAD FROZEN", run.own, {"view loaded": ("TABLE loaded", wanted)})
            run.outcomes["loaded buckets"] += len(wanted.rows)
            run.succeed(run.own, "DROP TABLE copied, history CASCADE")

    def __str__(self):
        return "; ".join(self.texts()) + "; -- the view is compared, and all three are dropped"


@dataclasses.dataclass
class Views:
    """The end checks ask the same of every node, of a backup and of an import.

    The views of the oracle follow a drop, so their answers are taken before the first one.
    """
    drops: list
    reads: list  # of the tables, after the drops
    has_block = True  # see outages.py

    def play(self, run):
        run.end_transaction()
        views = {f"view {name}": (text, answers.ask(run.oracle.connection, text))
                 for name in run.oracle.names("v") for text in [f"SELECT * FROM {name}"]}
        for drop in self.drops:
            drop.play(run, views)
        for read in self.reads:
            read.play(run)
        run.definitions = views

    def __str__(self):
        return "\n".join([*map(str, self.drops + self.reads),
                          "-- the views are compared at the end"])


class History(history.History):
    def __init__(self, seed, sql_share):
        super().__init__(seed)
        self.sql_share = sql_share  # of the views that have expressions
        self.hypertables, self.views = [], []

    def any_shape(self):
        return self.rng.choice(self.shapes + self.hypertables)

    def views_of(self, shape):
        return [view for view in self.views if view.shape is shape]

    def some(self, items):
        return self.shuffled(items)[:self.rng.randint(0, len(items))]


def create_hypertable(h):
    time = Column(h.name("at"), "time", TIME, True, choices=h.times)
    tags = [new_column(h, PRIMARY, TAG_TYPES) for _ in range(h.rng.randint(0, 2))]
    values = [new_column(h, COLUMN, [*sorted(ORDERED), "bool", "text"])
              for _ in range(h.rng.randint(1, 4))]
    shape = Shape(h.name("hyper"), h.shuffled([time, *tags, *values]))
    h.hypertables.append(shape)
    columns = ", ".join(f"{c.name} {shape.oracle_type(c)}{' NOT NULL' * c.not_null}"
                        for c in shape.columns)
    return [Write(f"CREATE TABLE {shape.name} ({columns})« WITH (tsdb.hypertable,"
                  f" tsdb.partition_column = '{time.name}', tsdb.segmentby = '{names(tags)}')¦»",
                  shape.name, counted=False), *writes.insert(h, shape, h.rng.randint(4, 24))]


def aggregates_of(h, shape, column, keys):
    """Pairs of an aggregate and the function that combines its values, if there is one."""
    name, time = column.name, shape.key()[-1].name
    found = [(f"count({name})", "sum")]
    if column.extreme and column.type_name.startswith("float"):
        return found
    if column.type_name in SUMMED:
        found += [(f"sum({name})", "sum"), (f"avg({name})", None)] * 2
    if column.type_name in ORDERED:
        found += [(f"min({name})", "min"), (f"max({name})", "max")]
    if column.type_name == "bool":
        found += [(f"bool_and({name})", "bool_and"), (f"bool_or({name})", "bool_or")]
    has_no_ties = shape in h.shapes and all(tag in keys for tag in shape.having(PRIMARY))
    if has_no_ties and column.type_name in ORDERED:
        found += [(f"«{end}({name}, {time})¦(array_agg({name} ORDER BY {time} {order}))[1]»", None)
                  for end, order in (("first", "ASC"), ("last", "DESC"))]
    return found


def tag_condition(h, tags):
    tag = h.rng.choice(tags)
    value = tag.value(h)
    return tag, f"{tag.name} " + ("IS NOT NULL" if value is None else
                                  f"{h.rng.choice(['=', '=', '<>'])} {literal(value)}")


def define(h, view, source, time, tags, aggregates):
    view.combiners = {f"a{i}": combiner for i, (_, combiner) in enumerate(aggregates) if combiner}
    conditions = list(view.conditions)
    if tags and h.chance(0.25):
        tag, condition = tag_condition(h, tags)
        view.used.append(tag)
        conditions.append(condition)
    where = f" WHERE {' AND '.join(conditions)}" * bool(conditions)
    items = [f"{view.bucket.template.format(time)} AS bucket",
             *(f"{view.computed[key]} AS {key.name}" if key in view.computed else key.name
               for key in view.keys)]
    view.query = (f"SELECT {', '.join(items)}, "
                  + ", ".join(f"{text} AS a{i}" for i, (text, _) in enumerate(aggregates))
                  + f" FROM {source}{where} GROUP BY "
                  + ", ".join(h.shuffled([str(i + 1) for i in range(len(items))])))
    if not view.source and h.chance(0.1):
        view.query += " HAVING count(*) > 1"
        view.combiners = {}
    h.views.append(view)
    options = h.rng.choice(["", "", " WITH (timescaledb.continuous)", " RETENTIONS 100y"])
    ending = h.rng.choice(["", " WITH NO DATA"])
    return [Write(f"CREATE «MATERIALIZED ¦»VIEW {view.name}«{options}¦» AS {view.query}«{ending}¦»",
                  view.shape.name, counted=False)]


def add_expressions(h, view, aggregates):
    """Makes it a view that SQL's executor computes."""
    made = Expressions(h, view.shape)
    aggregates += [made.aggregate() for _ in range(h.rng.randint(1, 3))]
    view.conditions = [made.make("bool") for _ in range(h.rng.choice([0, 0, 1, 1, 2]))]
    for _ in range(h.rng.choice([0, 0, 1, 2])):
        kind, type_name = h.rng.choice([("int", "int4"), ("text", "text"), ("bool", "bool")])
        view.keys.append(Column(h.name("key"), type_name, COLUMN))
        view.computed[view.keys[-1]] = made.make(kind)
    view.used += made.used


def create_view(h, shape):
    tags = shape.having(TAG, PRIMARY)
    keys = h.some(tags)
    columns = [h.rng.choice(shape.having(TIME, COLUMN)) for _ in range(h.rng.randint(1, 5))]
    aggregates = [h.rng.choice(aggregates_of(h, shape, column, keys)) for column in columns]
    aggregates += [("count(*)", "sum")] * h.chance(0.6)
    view = View(h.name("view"), shape, h.rng.choice(BUCKETS), keys, {},
                [*shape.having(TIME), *keys, *columns])
    if h.chance(h.sql_share):
        add_expressions(h, view, aggregates)
    return define(h, view, shape.name, shape.key()[-1].name, tags, aggregates)


def stack_view(h, shape):
    sources = [view for view in h.views_of(shape) if view.bucket.minutes and view.combiners]
    if not sources:
        return create_view(h, shape)
    source = h.rng.choice(sources)
    bucket = h.rng.choice([b for b in BUCKETS if b.grain % source.bucket.minutes == 0])
    aggregates = [(f"{combiner}({name})", combiner) for name, combiner in source.combiners.items()]
    if h.chance(0.2):  # such a view stores the buckets of its source as they are
        aggregates = [(f"count({name})", "sum") for name in source.combiners]
    view = View(h.name("view"), shape, bucket, h.some(source.keys), {}, [], source)
    return define(h, view, source.name, "bucket", source.keys,
                  h.shuffled(aggregates)[:h.rng.randint(1, 3)])


def drop_view(h, shape):
    if len(h.views_of(shape)) < 2:
        return []
    dropped = [h.rng.choice(h.views_of(shape))]
    for view in h.views:
        dropped += [view] * (view.source in dropped)
    h.views = [view for view in h.views if view not in dropped]
    return [Write(f"DROP «MATERIALIZED ¦»VIEW {dropped[0].name} CASCADE", shape.name,
                  counted=False)]


def read_view(h, view):
    conditions = [f"bucket {h.rng.choice(['<', '<=', '=', '>=', '>'])} {time}" for time in [
        literal(h.rng.choice(h.times)), view.bucket.template.format(
            f"{literal(h.rng.choice(h.times))}::timestamptz")]]
    conditions += [tag_condition(h, view.keys)[1]] if view.keys else []
    where = " AND ".join(h.some(conditions) or ["true"])
    text, is_ordered = h.rng.choice([
        (f"SELECT * FROM {view.name} WHERE {where}", False),
        (f"SELECT bucket FROM {view.name} WHERE {where} ORDER BY 1 DESC LIMIT 3", True),
        (f"SELECT count(*), min(bucket), max(bucket) FROM {view.name} WHERE {where}", False)])
    return Query(text, is_ordered, push_down=h.chance(0.8))


def read_table(h, view):
    """The view's query, with ends that lie within buckets."""
    time = view.shape.key()[-1].name
    low, high = map(literal, sorted(h.rng.sample(h.times, 2)))
    rows = f"(SELECT * FROM {view.shape.name} WHERE {time} >= {low} AND {time} < {high}) r"
    ragged = view.query.replace(f" FROM {view.shape.name}", f" FROM {rows}")
    text = ragged if h.chance(0.4) else view.query
    return [Query(text, False, push_down) for push_down in (False, True)]


def compare(h, shape):
    views = h.views_of(shape)
    steps = [Query(f"SELECT * FROM {view.name}", False, True) for view in views]
    if views:
        steps += [read_view(h, h.rng.choice(views)), *read_table(h, h.rng.choice(views))]
    return steps


def refresh(h, shape):
    return [Refresh(view.name) for view in h.views_of(shape)]


def used_columns(h, shape):
    """Views forbid dropping them, and changing their types."""
    return [column for view in h.views_of(shape) for column in view.used] + shape.having(TIME)


def rename_any(h, shape):
    """A view's column follows its tag, so that later steps know both by one name."""
    column = h.rng.choice(shape.columns)
    old, column.name = column.name, h.name("r_")
    h.note_values(column)
    steps = [alters.on_both(h, shape, f"RENAME {old} TO {column.name}")]
    for view in h.views_of(shape):
        view.query = re.sub(rf"(?<!')\b{old}\b(?!')", column.name, view.query)
        if column in view.keys:
            steps.append(Write(f"ALTER «MATERIALIZED ¦»VIEW {view.name} RENAME {old}"
                               f" TO {column.name}", shape.name, counted=False))
    return steps


def rewrite(h, shape):
    """A hypertable also loses or converts a tag, which joins series or gives them other keys."""
    roles = (COLUMN, PRIMARY) if shape in h.hypertables else (COLUMN,)
    unused = [column for column in shape.having(*roles) if column not in used_columns(h, shape)]
    integers = [column for column in unused if column.type_name in ("int2", "int4", "int8")]
    tags = [column for column in unused if column.role == PRIMARY]
    if integers and h.chance(0.5):
        return alters.convert_to_text(h, shape, h.rng.choice(integers))
    if tags and h.chance(0.5):
        shape.columns.remove(tags[0])
        return [alters.on_both(h, shape, f"DROP {tags[0].name}")]
    return alters.add_with_default(
        h, shape, new_column(h, COLUMN, ["int4", "int8", "bool", "text"], h.chance(0.4)))


def must_keep_key(h, shape):
    """A new primary tag would give first() and last() rows of equal time, of which either is
    right."""
    return any(re.search(r"first\(|last\(", view.query) for view in h.views_of(shape))


def lines(h, shape):
    if shape not in h.shapes:
        return []
    shape.keeps_key = must_keep_key(h, shape)
    return write_lines(h, shape)


def alter_unused(h, shape):
    used = used_columns(h, shape)
    rest = dataclasses.replace(shape, columns=[c for c in shape.columns if c not in used])
    rest.needs_sql = lambda: True  # so that each action is a statement
    rest.keeps_key = must_keep_key(h, shape)
    if shape in h.hypertables or not rest.columns:
        return []
    steps = alters.alter(h, rest)
    shape.columns = ([c for c in shape.columns if c in used or c in rest.columns]
                     + [c for c in rest.columns if c not in shape.columns])
    return steps


def write(h, shape):
    of_all = [(10, writes.insert), (3, writes.copy), (8, writes.update), (7, writes.delete),
              (0.7, writes.truncate)]
    of_replacing = [(6, writes.upsert), (3, writes.insert_select), (0.2, writes.insert_many),
                    (3, writes.move_rows)]
    return h.pick(of_all + of_replacing * (shape in h.shapes))(h, shape)


def transaction(h, shape):
    views, steps = list(h.views), [Control("BEGIN")]
    for _ in range(h.rng.randint(1, 4)):
        steps += h.pick([(10, write), (1, create_view), (1, stack_view), (0.5, drop_view),
                         (1, history.maintenance)])(h, shape)
        steps += compare(h, shape) if h.chance(0.5) else []
    if h.chance(0.25):
        h.views = views
        return [*steps, Control("ROLLBACK")]
    return [*steps, Control("COMMIT")]


ROUND = [
    (40, write), (10, transaction), (3, create_view), (4, stack_view), (1.5, drop_view),
    (4, lines), (4, alter_unused),
    (6, history.maintenance), (1, history.kill), (1, history.setting), (3, writes.import_file),
    (5, lambda h, _: [Connect(h.node())]), (7, rewrite), (4, rename_any),
]


def load(h, shape):
    """Each column has its count, which an average needs."""
    time = shape.key()[-1].name
    keys = [tag.name for tag in h.some(shape.having(PRIMARY)) if tag.type_name in TAG_TYPES]
    calls = ["count(*)"]
    for column in shape.having(COLUMN):
        found = [text for text, _ in aggregates_of(h, shape, column, [])
                 if "«" not in text and not (column.extreme and text.startswith("avg"))]
        calls += found[:1] + h.some(found[1:])
    items = [f"{h.rng.choice(BUCKETS).template.format(time)} AS bucket", *keys,
             *(f"{text} AS a{i}" for i, text in enumerate(calls))]
    query = f"SELECT {', '.join(items)} FROM {{}} GROUP BY {', '.join(['1', *keys])}"
    return Load(shape.name, time, query, " WITH (computed_by = 'sql')" * h.chance(0.4))


def ending(h):
    """A last write leaves dirty buckets for the drops. Most cutoffs lie within a bucket."""
    last_writes, drops, reads = [], [], []
    for shape in h.some(h.shapes + h.hypertables):
        last_writes += write(h, shape)
        for time in sorted(h.rng.sample(h.times, 2)):
            cutoff = f"date_trunc('minute', {literal(time)}::timestamptz) + interval '21 minutes'"
            drops.append(Drop(shape.name, shape.key()[-1].name, cutoff,
                              h.rng.choice(["", "", "COMMIT", "ROLLBACK"])))
        reads += [read for view in h.views_of(shape) if not view.source
                  for read in read_table(h, view)]
    return [*last_writes, Views(drops, reads)]


def steps_of(seed, _oracle, rounds=ROUNDS, sql_share=0.5):
    h = History(seed, sql_share)
    steps = [Connect(h.node()), *history.create_table(h, h.name("tab")), *create_hypertable(h)]
    for shape in h.shapes + h.hypertables:
        steps += create_view(h, shape) + stack_view(h, shape)
    for _ in range(rounds):
        shape = h.any_shape()
        steps += refresh(h, shape) if h.chance(0.4) else []
        steps += h.pick(ROUND)(h, shape)
        steps += refresh(h, shape) if h.chance(0.3) else []
        steps += compare(h, shape)
    return [*steps, load(h, h.any_shape()), *ending(h)]
