# SPDX-License-Identifier: Apache-2.0
"""Statements that change rows or sequences."""

import steps
from expressions import Expressions
from file_imports import import_of
from oracle import matching
from tables import literal

from relational import reads
from relational.schema import (EXTREME, FOREIGN_KEY, HYPERTABLE, INTEGERS, KEYS, REPLACING, TABLES,
                               TIME, UNIQUE_INDEX, VIEW, names, prefix)
from relational.statements import Copy, Read, Staged, Statement

MANY_ROWS = 1100  # more than the operators exchange at once, and than a node reserves ids for


def given_columns(h, table):
    def share(column):
        if column.draws():
            return 0.05 if column.identity == "a" else 0.25
        if column.not_null and not column.default:
            return 0.99
        return 0.9 if column in table.constrained(FOREIGN_KEY) else 0.75
    return h.shuffled([c for c in table.columns if h.chance(share(c))]) or table.columns[:1]


def random_rows(h, table, columns, count=None):
    """Most rows refer to existing parents, and have keys that are new."""
    parents = [(key.columns, h.rows(key.parent, key.parent_columns))
               for key in table.having(FOREIGN_KEY)]
    taken = [(key.columns, h.rows(table, key.columns)) for key in table.having(*KEYS)]

    def random_row():
        row = {column: column.value(h) for column in table.columns}
        for referring, keys in parents:
            if h.chance(0.96):
                found = h.rng.choice(keys) if keys and h.chance(0.9) else [None] * len(referring)
                row |= zip(referring, found)
        return row
    rows = []
    for _ in range(count or h.rng.choice([1, 1, 2, 3, 5, 8])):
        for _ in range(4):
            row = random_row()
            if not any(tuple(map(row.get, key)) in used for key, used in taken):
                break
        else:
            if rows:
                continue
        for key, used in taken:
            used.append(tuple(map(row.get, key)))
        rows.append([row[column] for column in columns])
    return rows


def returning(h, table, ending=""):
    if h.chance(0.6):
        return ""
    items = [f"{table.name}.{column.name}" for column in h.shuffled(table.columns)[:3]]
    if h.chance(0.3):
        items.append(Expressions(h, table.readable(f"{table.name}.")).make("int", 1) + " AS made")
    if " DO UPDATE " in ending:
        items.append("xmax = 0 AS inserted")
    return f" RETURNING {h.rng.choice([f'{table.name}.*', ', '.join(items)])}"


def overriding(h, columns):
    if any(column.identity for column in columns) and h.chance(0.7):
        return " OVERRIDING SYSTEM VALUE"
    return ""


def spelled(h, value):
    if h.chance(0.4 if value is None else 0.03):
        return "DEFAULT"
    return str(value) if type(value) is int and h.chance(0.7) else literal(value)


def insert_rows(h, table, columns, rows, ending=""):
    listed = "" if columns == table.columns[:len(columns)] else f" ({names(columns)})"
    start = f"INSERT INTO {table.name}{listed}{overriding(h, columns)} VALUES "
    ending += returning(h, table, ending)
    if h.chance(0.7):
        return Statement(start + ", ".join(f"({', '.join(spelled(h, value) for value in row)})"
                                           for row in rows) + ending)
    marks = f"({', '.join(h.rng.choice(['%s', '%t', '%b']) for _ in columns)})"
    return Statement(start + ", ".join([marks] * len(rows)) + ending.replace("%", "%%"),
                     [value for row in rows for value in row])


def stage_rows(h, table, columns, rows, ending=""):
    """As insert_rows(), through a temporary table."""
    name, listed = h.name("staged"), names(columns)
    values = ", ".join(f"({', '.join(map(literal, row))})" for row in rows)
    source = h.rng.choice([f"SELECT {listed} FROM {name} ORDER BY place",
                           f"SELECT {listed} FROM pg_temp.{name} WHERE place <> 2 ORDER BY place"])
    return Staged("; ".join([
        f"CREATE TEMP TABLE {name} AS SELECT {listed} FROM {table.name} WITH NO DATA",
        f"ALTER TABLE {name} ADD place serial PRIMARY KEY",
        f"INSERT INTO {name} VALUES {values}",
        *[f"UPDATE {name} SET place = -place"] * h.chance(0.3),
        f"INSERT INTO {table.name} ({listed}){overriding(h, columns)} {source}{ending}"
        + returning(h, table),
        f"DROP TABLE {name}"]))


def insert(h, table=None, count=None):
    table = table or h.relation(*TABLES)
    if not count and h.chance(0.05):
        return Statement(f"INSERT INTO {table.name} DEFAULT VALUES{returning(h, table)}")
    columns = table.columns if h.chance(0.2) else given_columns(h, table)
    return insert_rows(h, table, columns, random_rows(h, table, columns, count))


def copy(h, table=None, count=None):
    table = table or h.relation(*TABLES)
    columns = given_columns(h, table)
    return Copy(steps.Copy(f"{table.name} ({names(columns)})", table.name,
                           h.rng.choice(["text", "csv", "binary"]),
                           [column.type.wire_name() for column in columns],
                           random_rows(h, table, columns, count)))


def import_file(h):
    """Rows that draw from a sequence, refer to each other or replace each other are not judged one
    by one. The importer refuses the whole file if it lacks a field for a required column, or has
    one for a column that is GENERATED ALWAYS."""
    table = h.relation(*TABLES)
    columns = [c for c in given_columns(h, table) if c.identity != "a"]
    columns += [c for c in table.columns
                if c not in columns and c.not_null and not c.default and not c.draws()]
    if not columns:
        return
    is_divisible = not (table.kind == REPLACING or refers_to_itself(table)
                        or any(c.draws() for c in table.columns if c not in columns))
    yield from import_of(h, table.name, columns, random_rows(h, table, columns), is_divisible)


def refused_value(h):
    table = h.relation(*TABLES)
    columns = given_columns(h, table)
    rows = [[literal(value) for value in row] for row in random_rows(h, table, columns)]

    def text():
        return (f"INSERT INTO {table.name} ({names(columns)}) VALUES "
                + ", ".join(f"({', '.join(row)})" for row in rows))
    good, place = text(), h.rng.randrange(len(columns))
    h.rng.choice(rows)[place] = columns[place].type.refused or "NULL"
    return Statement(text(), parts=[good])


def typed(column, value):
    return f"{literal(value)}::{column.type_name}"


def new_value(h, table, column, source, alias):
    """An expression over the row of 'source', one of its columns as it is, or a constant."""
    same = [c for c in source.columns if c.type_name == column.type_name
            and (c.kind or prefix(column.name) == EXTREME)]
    if column in table.constrained(FOREIGN_KEY) or h.chance(0.4):
        return typed(column, random_rows(h, table, [column], 1)[0][0])
    if same and h.chance(0.4):
        return alias + h.rng.choice(same).name
    return Expressions(h, source.readable(alias)).fill(column.type.assigned)


def refers_to_itself(table):
    return any(key.parent is table for key in table.having(FOREIGN_KEY))


def insert_select(h):
    """The order is total, because it decides about sequence values and about ON CONFLICT."""
    table, source = h.relation(*TABLES), h.relation(*TABLES, VIEW)
    columns = given_columns(h, table)
    items = ", ".join(new_value(h, table, column, source, "s.") for column in columns)
    order = ", ".join(f"s.{column.name}::text" for column in source.columns)
    ending = " ON CONFLICT DO NOTHING" * h.chance(0.5) + returning(h, table)
    return Statement(f"INSERT INTO {table.name} ({names(columns)}){overriding(h, columns)} SELECT"
                     f" {items} FROM {source.name} s WHERE {reads.condition(h, source, 's.')}"
                     f" ORDER BY {order} LIMIT {h.rng.randint(1, 8)}{ending}",
                     is_divisible=not refers_to_itself(table))


def insert_many(h):
    table = h.relation(*TABLES)
    columns = [column for column in table.columns if not column.draws()]
    if not columns:
        return None
    rows = random_rows(h, table, columns, 2)

    def item(place, column):
        if column in table.constrained(*KEYS) and column not in table.constrained(FOREIGN_KEY):
            if column.type_name in INTEGERS or column.type.kind == "text":
                return "n + 100"
            if column.type_name == TIME:
                return f"{typed(column, h.times[0])} + n * interval '1 minute'"
        return (f"CASE n % 2 WHEN 0 THEN {typed(column, rows[0][place])}"
                f" ELSE {typed(column, rows[-1][place])} END")
    h.large_names.add(table.name)
    return Statement(f"INSERT INTO {table.name} ({names(columns)}) SELECT"
                     f" {', '.join(item(*pair) for pair in enumerate(columns))}"
                     f" FROM generate_series(1, {MANY_ROWS}) n ORDER BY n")


def upsert(h, write=insert_rows):
    """Only a statement of one row changes keys, because later rows would see that change."""
    table = h.relation(*TABLES)
    if not table.having(*KEYS):
        return None
    key = h.rng.choice(table.having(*KEYS))
    columns = list(dict.fromkeys(given_columns(h, table) + key.columns))
    rows, existing = random_rows(h, table, columns), h.shuffled(h.rows(table, key.columns))
    for row, found in zip(rows, existing + existing * h.chance(0.1)):
        if h.chance(0.6):
            for column, value in zip(key.columns, found):
                row[columns.index(column)] = value
    target = (f"ON CONSTRAINT {key.name}" if key.kind != UNIQUE_INDEX and h.chance(0.25)
              else f"({names(h.shuffled(key.columns))})")
    if table.kind == REPLACING:
        target = f"({names(key.columns)})"
    if key.condition:
        if any(other.condition not in ("", key.condition) and set(other.columns) == set(key.columns)
               for other in table.constraints):
            return None  # PostgreSQL may prove that one condition follows from the other
        target += f" WHERE {key.condition}"
    spared = table.fixed() if len(rows) == 1 else key.columns + table.conditioned()
    chosen = h.shuffled([c for c in table.columns if c not in spared and c.identity != "a"])[:3]
    if not chosen or h.chance(0.3):
        return write(h, table, columns, rows,
                     f" ON CONFLICT {h.rng.choice(['', target])} DO NOTHING")
    changes = ", ".join(f"{c.name} = " + h.rng.choice([
        f"excluded.{c.name}", new_value(h, table, c, table, f"{table.name}."),
        new_value(h, table, c, table, "excluded.")]) for c in chosen)
    where = ""
    if table.kind != REPLACING and h.chance(0.3):
        where = f" WHERE {reads.condition(h, table, h.rng.choice([table.name, 'excluded']) + '.')}"
    return write(h, table, columns, rows, f" ON CONFLICT {target} DO UPDATE SET {changes}{where}")


def staged_upsert(h):
    return upsert(h, stage_rows)


def by_rule(table):
    """The clause by which the oracle follows ts.dedup.rule. It checks the proposed row and the
    resulting one, as Tidemark does."""
    changes = ", ".join(
        f"{c.name} = CASE current_setting('model.rule') WHEN 'override' THEN excluded.{c.name}"
        f" WHEN 'merge' THEN coalesce(excluded.{c.name}, {table.name}.{c.name})"
        f" ELSE {table.name}.{c.name} END" for c in table.columns if c not in table.fixed())
    return f" ON CONFLICT ({names(table.fixed())}) DO UPDATE SET {changes}"


def replace_rows(h):
    """Only the oracle would check the values that stay against a constraint that is not valid."""
    table = h.relation(REPLACING)
    if table is None or any(k.definition.endswith("NOT VALID") for k in table.constraints):
        return None
    (row,), key = random_rows(h, table, table.columns, 1), table.fixed()
    for found in h.shuffled(h.rows(table, key))[:1]:
        for column, value in zip(key, found):
            row[table.columns.index(column)] = value
    return Statement(f"INSERT INTO {table.name} VALUES ({', '.join(map(literal, row))})"
                     f"«¦{by_rule(table)}»")


def chosen_rows(h, table, word):
    """WHERE, perhaps after a join with a parent, of which at most one row matches."""
    alias = f"{table.name}."
    if table.having(FOREIGN_KEY) and h.chance(0.25):
        key = h.rng.choice(table.having(FOREIGN_KEY))
        link = f"{reads.link(key, alias, 'p.')} AND {reads.condition(h, key.parent, 'p.')}"
        if h.chance(0.5):
            return f" {word} {key.parent.name} p WHERE {link}"
        return f" WHERE EXISTS (SELECT FROM {key.parent.name} p WHERE {link})"
    if h.chance(0.08):
        return ""
    return f" WHERE {h.rng.choice([reads.by_key, reads.condition])(h, table, alias)}"


def updating(h, table, changes, is_divisible=False):
    return Statement(f"UPDATE {table.name} SET {changes}{chosen_rows(h, table, 'FROM')}"
                     + returning(h, table), is_ordered=False, is_divisible=is_divisible)


def update(h):
    table = h.relation(*TABLES)
    chosen = h.shuffled([c for c in table.columns if c not in table.fixed()])[:h.rng.randint(1, 3)]
    values = ["DEFAULT" if h.chance(0.1) else new_value(h, table, column, table, f"{table.name}.")
              for column in chosen]
    if chosen and "DEFAULT" not in values and h.chance(0.2):
        where = f" WHERE {reads.condition(h, table, f'{table.name}.')}" * h.chance(0.3)
        return updating(h, table, f"({names(chosen)}) = (SELECT {', '.join(values)}{where})")
    if len(chosen) > 1 and h.chance(0.1):
        return updating(h, table, f"({names(chosen)}) = ({', '.join(values)})")
    return updating(h, table, ", ".join(f"{c.name} = {v}" for c, v in zip(chosen, values)),
                    not set(chosen) & set(table.constrained(*KEYS) + table.conditioned()))


def new_key(h, table, columns):
    column = h.rng.choice(columns)
    own = f"{table.name}.{column.name}"
    shifts = {"int": [f"{own} + 1", f"{own} - 1", f"{own} + 70", f"- {own}"],
              "text": [f"left({own}, 12) || 'x'", f"upper({own})"],
              "time": [f"{own} + interval '20 minutes'", f"{own} - interval '960 hours'"],
              "date": [f"{own} + 1", f"{own} - 40"]}.get(column.kind, [])
    return f"{column.name} = {h.rng.choice([own, *shifts, *[typed(column, column.value(h))] * 3])}"


def update_key(h):
    table = h.relation(*TABLES)
    keys = table.having(*KEYS)
    return updating(h, table, new_key(h, table, h.rng.choice(keys).columns)) if keys else None


def update_time(h):
    table = h.relation(REPLACING, HYPERTABLE)
    return table and updating(h, table, new_key(h, table, table.time()))


def with_children(h):
    """A foreign key, and a condition for some parents that it refers to; None if there are none."""
    for table in h.shuffled(h.relations(*TABLES)):
        for key in h.shuffled(table.having(FOREIGN_KEY)):
            if rows := [row for row in h.rows(table, key.columns) if None not in row]:
                return key, " OR ".join(
                    matching({column.name: value for column, value in zip(key.parent_columns, row)})
                    for row in h.shuffled(rows)[:h.rng.choice([1, 1, 2, 5])])
    return None, ""


def update_parent(h):
    key, where = with_children(h)
    return key and Statement(
        f"UPDATE {key.parent.name} SET {new_key(h, key.parent, key.parent_columns)} WHERE {where}"
        + returning(h, key.parent), is_ordered=False)


def delete_parent(h):
    key, where = with_children(h)
    return key and Statement(f"DELETE FROM {key.parent.name} WHERE {where}"
                             + returning(h, key.parent), is_ordered=False)


def is_parent(h, table):
    return any(key.parent is table for child in h.relations(*TABLES)
               for key in child.having(FOREIGN_KEY))


def delete(h):
    table = h.relation(*TABLES)
    return Statement(f"DELETE FROM {table.name}{chosen_rows(h, table, 'USING')}"
                     + returning(h, table), is_ordered=False, is_divisible=not is_parent(h, table))


def joined_change(h):
    """Each row joins at most one group of another relation, or of its own table."""
    table = h.relation(*TABLES)
    pairs = [(own, source, other) for source in h.relations(*TABLES) for other in source.columns
             for own in table.columns if own.type_name == other.type_name and own.can_be_key()]
    if not pairs:
        return None
    own, source, other = h.rng.choice(pairs)
    groups = (f"(SELECT g.{other.name} AS k, count(*) % 61 AS n, min(g.{other.name}::text) AS label"
              f" FROM {source.name} g WHERE {reads.condition(h, source, 'g.')} GROUP BY 1)")
    start, joined = (f"WITH s AS {groups} ", "s") if h.chance(0.5) else ("", f"{groups} s")
    column = h.rng.choice(table.columns)
    value = ("s.n" if column.type_name in INTEGERS
             else new_value(h, table, column, table, f"{table.name}."))
    change = h.rng.choice([f"UPDATE {table.name} SET {column.name} = {value} FROM"] * 2
                          + [f"DELETE FROM {table.name} USING"])
    return Statement(f"{start}{change} {joined} WHERE {table.name}.{own.name} = s.k"
                     f" RETURNING s.n, {table.name}.*, s.label", is_ordered=False)


def within_with(h):
    step = h.rng.choice([update, delete, insert, upsert, insert_select, joined_change])(h)
    if step is None:
        return None
    read = "* FROM changed" if " RETURNING " in step.text else "1"
    return Statement(f"WITH changed AS ({step.text}) SELECT {read}", step.parameters,
                     is_ordered=step.is_ordered)


def insert_deleted(h):
    """One statement deletes rows and inserts them again."""
    table = h.relation(*TABLES)
    if is_parent(h, table):
        return None
    return Statement(f"WITH gone AS (DELETE FROM {table.name}{chosen_rows(h, table, 'USING')}"
                     f" RETURNING {table.name}.*) INSERT INTO {table.name} OVERRIDING SYSTEM VALUE"
                     f" SELECT * FROM gone{returning(h, table)}", is_ordered=False)


def truncate(h):
    return Statement(f"TRUNCATE {names(h.shuffled(h.relations(*TABLES))[:h.rng.randint(1, 2)])}"
                     + " RESTART IDENTITY" * h.chance(0.4) + " CASCADE" * h.chance(0.4))


def use_sequence(h):
    """A trial changes the oracle's currval(), so that follows a nextval() at once."""
    if not h.sequences():
        return None
    name = literal(h.rng.choice(h.sequences()))
    is_called = h.rng.choice(["", ", true", ", false"])
    return Read(h.rng.choice([
        f"SELECT nextval({name}); SELECT currval({name}), lastval()",
        f"SELECT n, nextval({name}) FROM generate_series(1, {h.rng.randint(1, 9)}) n",
        f"SELECT setval({name}, {h.rng.randint(-3, 90)}{is_called})"]))
