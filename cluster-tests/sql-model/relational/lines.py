# SPDX-License-Identifier: Apache-2.0
"""Requests of line protocol or JSON. The oracle inserts each row by itself, and may refuse it."""

import dataclasses
import datetime

import psycopg
from column_types import quoted_field, ticks
from json_writes import OPTIONS, json_text
from line_writes import tag_text
from tables import literal

from relational.schema import REPLACING, TABLES, TIME, names
from relational.trial import UNIQUE_VIOLATION, Trial
from relational.writes import given_columns, random_rows, refers_to_itself

DIGITS = 6
JSON_YEARS = range(1678, 2262)  # of the time of a record


def errors_of(connection, inserts):
    """The SQLSTATEs of the inserts that fail. The others take effect."""
    states = []
    for text in inserts:
        try:
            with connection.transaction():
                connection.execute(text)
                connection.execute("SET CONSTRAINTS ALL IMMEDIATE")
        except psycopg.Error as error:
            states.append(error.sqlstate)
    return states


@dataclasses.dataclass
class Lines:
    body: str
    node: int
    table: str
    inserts: list
    path: str = "/write?precision=us"

    def play(self, run):
        run.end_transaction()
        states = errors_of(run.oracle.connection, self.inserts)
        run.post_lines(self.node, self.path, self.body, len(states))
        kind = "JSON" if "/json?" in self.path else "lines"
        run.kinds[kind, states[0] if states else None] += 1
        run.changed(self.table)

    def __str__(self):
        return f"-- POST {self.path} to n{self.node + 1}:\n{self.body}"


def field_text(column, value):
    return column.type.field(value, DIGITS) if column.type.field else quoted_field(str(value))


def line_of(table, row):
    """None if no line can say the row. The node's clock would fill a time that must not be null."""
    times = [c for c in table.columns if c.type_name.startswith("timestamp")]
    time = [c for c in table.time() or times[:1] if c.type_name == TIME and c in row]
    tags = {c: tag_text(row[c], DIGITS) for c in table.fixed() if c in row and c not in time}
    fields = {c: field_text(c, row[c]) for c in row if c not in tags and c not in time}
    if (not fields or None in [*tags.values(), *fields.values()]
            or any(c.not_null and c not in row for c in table.time() + times[:1])):
        return None
    series = table.name + "".join(f",{c.name}={text}" for c, text in tags.items())
    return " ".join([series, ",".join(f"{c.name}={text}" for c, text in fields.items()),
                     *(str(ticks(row[c], DIGITS)) for c in time)])


def is_defined(h, table, inserts):
    """After a refusal, the servers may draw other values from sequences. Tidemark also takes a row
    whose parent comes later, and replaces a row that the oracle refuses as a duplicate."""
    trial = Trial(h, None)
    with trial.undone():
        states = errors_of(h.oracle.connection, inserts)
    return not states or not (trial.has_drawn or refers_to_itself(table)
                              or (table.kind == REPLACING and UNIQUE_VIOLATION in states))


def has_json_time(table, row):
    return all(row[column].year in JSON_YEARS for column in table.time()
               if isinstance(row.get(column), datetime.date))


def write_lines(h):
    table = h.relation(*TABLES)
    columns = given_columns(h, table)
    rows = [{c: value for c, value in zip(columns, values) if value is not None}
            for values in random_rows(h, table, columns)]
    if table.kind != REPLACING and h.chance(0.3):
        rows.append(h.rng.choice(rows))
    rows = [row for row in rows if line_of(table, row)]
    inserts = [f"INSERT INTO {table.name} ({names(row)}) "
               f"VALUES ({', '.join(map(literal, row.values()))})" for row in rows]
    if rows and h.oracle.status() == "IDLE" and is_defined(h, table, inserts):
        tags = [column for column in table.fixed() if column not in table.time()]
        body = "\n".join(line_of(table, row) for row in rows)
        if all(has_json_time(table, row) for row in rows) and (text := json_text(body, rows, tags)):
            yield Lines(text, h.node(), table.name, inserts,
                        f"/api/v1/json?table={table.name}{OPTIONS}")
        else:
            yield Lines(body, h.node(), table.name, inserts)
