# SPDX-License-Identifier: Apache-2.0
"""Statements that change rows. Each function takes a History and a Shape, and returns steps."""

import decimal
import math

from expressions import Expressions
from file_imports import import_of
from queries import Generator, Source
from shapes import COLUMN, PRIMARY, TAG, TIME, names
from steps import Copy, Write
from tables import literal


def target(h, shape):
    """The columns that a statement gives, and how it names them for Tidemark and the oracle."""
    if h.chance(0.35):
        columns = shape.in_order()
        return columns, f"{shape.name}«¦ ({names(columns)})»"
    share = 0.8 if len(shape.columns) < 32 else 0.1  # see alters.make_wide()
    columns = h.shuffled([c for c in shape.columns if c.not_null or h.chance(share)])
    return columns, f"{shape.name} ({names(columns)})"


def random_rows(h, columns, count=None):
    count = count or h.rng.choice([1, 1, 2, 3, 5, 12])
    return [[column.value(h) for column in columns] for _ in range(count)]


def spelled(h, column, value, casts):
    """Statements with only literals take a faster path than those with casts."""
    if value is None:
        return h.rng.choice(["NULL", "NULL", "DEFAULT"])
    if casts and h.chance(0.3):
        return f"{literal(value)}::{column.type.wire_name()}"
    is_number = isinstance(value, (int, float, decimal.Decimal)) and math.isfinite(value)
    return str(value) if is_number and h.chance(0.7) else literal(value)


def values_clause(h, columns, rows):
    casts = h.chance(0.25)
    return "VALUES " + ", ".join(
        f"({', '.join(spelled(h, *pair, casts) for pair in zip(columns, row))})" for row in rows)


def insert_rows(h, shape, columns, into, rows, ending=""):
    if h.chance(0.7):
        return [Write(f"INSERT INTO {into} {values_clause(h, columns, rows)}{ending}", shape.name)]
    marks = f"({', '.join(h.rng.choice(['%s', '%t', '%b']) for _ in columns)})"
    ending = ending.replace("%", "%%")
    if not ending and h.chance(0.4):
        return [Write(f"INSERT INTO {into} VALUES {marks}", shape.name, rows)]
    return [Write(f"INSERT INTO {into} VALUES {', '.join([marks] * len(rows))}{ending}",
                  shape.name, [[value for row in rows for value in row]])]


def insert(h, shape, count=None):
    columns, into = target(h, shape)
    return insert_rows(h, shape, columns, into, random_rows(h, columns, count))


def copy(h, shape, count=None):
    columns, into = target(h, shape)
    return [Copy(into, shape.name, h.rng.choice(["text", "csv", "binary"]),
                 [column.type.wire_name() for column in columns], random_rows(h, columns, count))]


def import_file(h, shape):
    columns, _ = target(h, shape)
    return import_of(h, shape.name, columns, random_rows(h, columns))


def constant(h, column):
    return f"{literal(column.value(h))}::{column.type.wire_name()}"


def new_value(h, column, readable, alike=()):
    """An expression over 'readable', one of the columns 'alike' as it is, or a constant."""
    if alike and h.chance(0.4):
        text = h.rng.choice(alike)
    elif h.chance(0.7):
        text = Expressions(h, readable).fill(column.type.assigned)
    else:
        return constant(h, column)
    return f"coalesce({text}, {constant(h, column)})" if column.not_null else text


def alike(column, shape, prefix="", roles=(COLUMN, TAG, PRIMARY)):
    """The columns of 'shape' whose values 'column' can take."""
    return [prefix + c.name for c in shape.having(*roles) if c.type_name == column.type_name
            and (not c.extreme or (column.extreme and (c.is_tag() or not column.is_tag())))]


def selection(h, columns, source):
    """The order decides between rows of one key, so it is total."""
    readable = source.readable("s.")

    def item(column):
        if column.role == TIME:
            shift = h.rng.choice(["", "", " + interval '20 minutes'", " - interval '1 day'"])
            return f"s.{source.key()[-1].name}{shift}"
        if column.role == PRIMARY and h.chance(0.6):
            return constant(h, column)
        return new_value(h, column, readable, alike(column, source, "s."))
    order = ", ".join(f"s.{c.name}{h.rng.choice(['', ' DESC'])}" for c in h.shuffled(source.key()))
    return (f"SELECT {', '.join(map(item, columns))} FROM {source.name} s"
            f" WHERE {Expressions(h, readable).condition()} ORDER BY {order}"
            f" LIMIT {h.rng.randint(1, 15)}")


def insert_select(h, shape):
    columns, into = target(h, shape)
    ending = h.rng.choice(["", "", "", " ON CONFLICT DO NOTHING",
                           f" ON CONFLICT ({names(shape.key())}) {conflict_action(h, shape)}"])
    return [Write(f"INSERT INTO {into} {selection(h, columns, h.shape())}{ending}", shape.name)]


def insert_many(h, shape):
    """More rows than the operators exchange at once."""
    shape.large = True
    columns, into = target(h, shape)

    def item(column):
        if column.role == TIME:
            return f"{constant(h, column)} + n * interval '1 minute'"
        choices = [constant(h, column) for _ in range(h.rng.randint(2, 5))]
        place = f"1 + n % {h.rng.randint(1, 2)}"
        if column.type_name.endswith("[]"):  # no array can hold these
            return f"CASE {place} WHEN 1 THEN {choices[0]} ELSE {choices[1]} END"
        return f"(ARRAY[{', '.join(choices)}])[{place}]"
    ending = h.rng.choice(["", f" ON CONFLICT ({names(shape.key())}) {conflict_action(h, shape)}"])
    return [Write(f"INSERT INTO {into} SELECT {', '.join(map(item, columns))}"
                  f" FROM generate_series(0, {h.rng.randint(1030, 1300)}) n ORDER BY n{ending}",
                  shape.name)]


def assignments(h, columns, value):
    """A subquery that sets a tag may read only tags, so it sets no column too."""
    if len({column.role for column in columns}) == 1 and h.chance(0.25):
        return f"({names(columns)}) = (SELECT {', '.join(map(value, columns))})"
    return ", ".join(f"{column.name} = {value(column)}" for column in columns)


def conflict_action(h, shape):
    """A statement that sets a tag may read only tags, in its condition and in the tag's value."""
    roles = (COLUMN, TAG) if h.chance(0.3) else (COLUMN,)
    chosen = h.shuffled(shape.having(*roles))[:h.rng.randint(1, 4)]
    sets_tag = any(column.role == TAG for column in chosen)
    visible = (TIME, COLUMN, PRIMARY) if sets_tag else (TIME, COLUMN, PRIMARY, TAG)
    readable = [c for prefix in (f"{shape.name}.", "excluded.")
                for c in shape.readable(prefix, visible)]

    def value(column):
        if h.chance(0.5):
            return f"excluded.{column.name}"
        if column.role == TAG:
            return constant(h, column)
        return new_value(h, column, readable, alike(column, shape, "excluded.", (COLUMN, PRIMARY)))
    where = not sets_tag and h.chance(0.3)
    return (f"DO UPDATE SET {assignments(h, chosen, value)}"
            + (f" WHERE {Expressions(h, readable).condition()}" if where else ""))


def upsert(h, shape):
    columns, into = target(h, shape)
    rows = random_rows(h, columns)
    key = h.rng.choice([f"({names(h.shuffled(shape.key()))})"] * 3
                       + [f"ON CONSTRAINT {shape.name}_pkey"])
    if h.chance(0.2):
        return insert_rows(h, shape, columns, into, rows,
                           f" ON CONFLICT {h.rng.choice(['', key])} DO NOTHING")
    if h.chance(0.95):  # otherwise, two rows of one key are an error
        places = [i for i, column in enumerate(columns) if column in shape.key()]
        rows = list({tuple(row[i] for i in places): row for row in rows}.values())
    return insert_rows(h, shape, columns, into, rows,
                       f" ON CONFLICT {key} {conflict_action(h, shape)}")


def staged_upsert(h, shape):
    """COPY into a temporary table, which keeps the order of the rows."""
    columns, into = target(h, shape)
    places = [i for i, column in enumerate(columns) if column in shape.key()]
    rows = {tuple(row[i] for i in places): row for row in random_rows(h, columns)}
    name, listed = h.name("staged"), names(columns)
    return [Write(f"CREATE TEMP TABLE {name} AS SELECT {listed} FROM {shape.name} WITH NO DATA;"
                  f" ALTER TABLE {name} ADD place serial", shape.name, counted=False),
            Copy(f"{name} ({listed})", shape.name, h.rng.choice(["text", "csv", "binary"]),
                 [column.type.wire_name() for column in columns], list(rows.values())),
            Write(f"INSERT INTO {into} SELECT {listed} FROM {name} ORDER BY place"
                  f" ON CONFLICT ({names(shape.key())}) {conflict_action(h, shape)}", shape.name),
            Write(f"DROP TABLE {name}", shape.name, counted=False)]


def condition(h, shape, roles=(TIME, COLUMN, TAG, PRIMARY)):
    readable = shape.readable(f"{shape.name}.", roles)
    if h.chance(0.25) and shape.having(PRIMARY):
        column = h.rng.choice(shape.having(PRIMARY))
        value = column.value(h)
        return f"{column.name} " + ("IS NULL" if value is None else f"= {literal(value)}")
    if COLUMN in roles and h.tables and not shape.large and h.chance(0.15):
        text, kind = Generator(h).subquery_expression(Source(shape.name, readable, []))
        return text if kind == "bool" else f"{text} IS NOT NULL"
    return Expressions(h, readable).condition() if readable else "true"


def update(h, shape):
    """A statement that sets a tag may read only tags, in its condition and in the tag's value."""
    chosen = h.shuffled(shape.having(COLUMN))[:h.rng.randint(1, 3)]
    roles = (TIME, COLUMN, TAG, PRIMARY)
    if shape.having(TAG) and h.chance(0.4):
        chosen = h.shuffled(shape.having(TAG)[h.rng.randrange(2):] or shape.having(TAG)) + (
            chosen if h.chance(0.3) else [])
        roles = (TAG, PRIMARY)

    def value(column):
        visible = roles if column.role == TAG else (TIME, COLUMN, TAG, PRIMARY)
        return new_value(h, column, shape.readable(roles=visible),
                         alike(column, shape, roles=visible))
    changes = assignments(h, chosen, value)
    where = f" WHERE {condition(h, shape, roles)}" if h.chance(0.85) else ""
    return [Write(f"UPDATE {shape.name} SET {changes}{where}", shape.name)]


def delete(h, shape):
    time = shape.key()[-1].name
    low, high = sorted(h.rng.sample(h.times, 2))
    period = (f"{time} {h.rng.choice(['>', '>='])} {literal(low)}"
              f" AND {time} {h.rng.choice(['<', '<='])} {literal(high)}")
    where = h.rng.choice([period, f"{period} AND {condition(h, shape, (TAG, PRIMARY))}",
                          f"{period} AND {condition(h, shape)}", condition(h, shape)])
    return [Write(f"DELETE FROM {shape.name} WHERE {where}", shape.name)]


def joined_change(h, shape):
    """Each selected row joins itself twice. An update also assigns the key its own value."""
    key = shape.key()
    start = (f"WITH s AS (SELECT {names(key)} FROM {shape.name}, generate_series(1, 2)"
             f" WHERE {condition(h, shape)})")
    time, *others = [c.name for c in reversed(key)]
    link = " AND ".join([f"o.{time} = s.{time}",
                         *(f"o.{name} IS NOT DISTINCT FROM s.{name}" for name in others)])
    changes = ", ".join([f"{time} = s.{time}", *(
        f"{c.name} = {constant(h, c)}" for c in h.shuffled(shape.having(COLUMN))[:1])])
    change = h.rng.choice([f"UPDATE {shape.name} o SET {changes} FROM s"] * 2
                          + [f"DELETE FROM {shape.name} o USING s"])
    return [Write(f"{start} {change} WHERE {link} RETURNING s.*", shape.name)]


def move_rows(h, shape):
    """An UPDATE of the time or a primary tag. The oracle deletes the rows and those that have their
    new keys, and inserts them again. No two rows get the same key, so no order matters."""
    column, where = h.rng.choice(shape.key()), condition(h, shape)
    if column.role == TIME:
        shift = h.rng.choice(["20 minutes", "-40 minutes", "24 hours", "-960 hours"])
        change = f"{column.name} = {column.name} + interval '{shift}'"
    else:
        change = f"{column.name} = {constant(h, column)}"
        where = f"({where}) AND {column.name} IS NOT DISTINCT FROM {constant(h, column)}"
    time, *others = [c.name for c in reversed(shape.key())]
    removal = f"DELETE FROM {shape.name} o USING rules.moved m WHERE " + " AND ".join(
        [f"o.{time} = m.{time}", *(f"o.{name} IS NOT DISTINCT FROM m.{name}" for name in others)])
    return [Write(f"«UPDATE {shape.name} SET {change}¦CREATE TABLE rules.moved AS SELECT * FROM"
                  f" {shape.name}» WHERE {where}«¦; {removal}; UPDATE rules.moved SET {change};"
                  f" {removal}; INSERT INTO {shape.name} TABLE rules.moved;"
                  " DROP TABLE rules.moved»", shape.name)]


def within_with(h, shape):
    (step,) = h.rng.choice([update, delete, insert_select])(h, shape)
    return [Write(f"WITH changed AS ({step.text} RETURNING 1) TABLE changed", shape.name)]


def truncate(h, shape):
    """The oracle deletes, so that its trigger notes the tags of the series."""
    return [Write(f"«TRUNCATE¦DELETE FROM» {shape.name}", shape.name, counted=False)]


def refused_write(h, shape):
    """One bad value among good rows. The statement must leave nothing behind."""
    columns, into = target(h, shape)
    rows = [[literal(value) for value in row] for row in random_rows(h, columns)]
    faults = [(i, "NULL") for i, c in enumerate(columns) if c.not_null and c.role != TAG]
    faults += [(i, c.type.refused) for i, c in enumerate(columns) if c.type.refused]
    place, fault = h.rng.choice(faults)
    h.rng.choice(rows)[place] = fault
    listed = ", ".join(f"({', '.join(row)})" for row in rows)
    return [Write(f"INSERT INTO {into} VALUES {listed}", shape.name)]
