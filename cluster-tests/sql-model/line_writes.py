# SPDX-License-Identifier: Apache-2.0
"""Requests of line protocol, and the INSERT that has the same effect on the oracle."""

import dataclasses
import datetime
import re

from column_types import ticks
from json_writes import OPTIONS, json_text
from shapes import COLUMN, PRIMARY, TAG, TIME, names, new_line_column
from steps import Lines
from tables import literal

UNITS = {"ms": 3, "us": 6, "ns": 9}
STAGE = "staged_lines"


class CopiedLines(Lines):
    """The lines go to a measurement of their own, and SELECT INTO takes them to the table."""

    def send(self, run):
        super().send(run)
        run.post_influxql(self.node, f"SELECT * INTO {self.table} FROM {STAGE} GROUP BY *",
                          "copies of InfluxQL")
        run.post_influxql(self.node, f"DROP MEASUREMENT {STAGE}", "drops of staged lines")

    def __str__(self):
        return f"{super().__str__()}\n-- then SELECT * INTO {self.table} FROM {STAGE} GROUP BY *"


def plain_tag_text(value, precision):
    if isinstance(value, bytes):
        return f"\\x{value.hex()}"
    if isinstance(value, datetime.datetime):
        return str(ticks(value, precision))
    return str(value).lower() if isinstance(value, bool) else str(value)


def tag_text(value, precision):
    """None if a line cannot hold the value."""
    text = plain_tag_text(value, precision)
    if not isinstance(value, bytes) and (not text or re.search(r"[\\\n\r\t]", text)):
        return None
    return re.sub("([ ,=])", r"\\\1", text)


def random_line(h, shape, digits, required):
    """A row as {column: (value, text in the line)}; None if its values make no line."""
    row = {}
    for column in shape.columns:
        needed = column.not_null or column in required
        for _ in range(20 if needed else int(column.role == PRIMARY or h.chance(0.7))):
            value = column.value(h)
            if value is None:
                continue
            if isinstance(value, datetime.datetime):  # a line's time is not rounded, but refused
                unit = 10**(6 - min(digits, shape.precision, 6))
                value = value.replace(microsecond=value.microsecond // unit * unit)
            text = (str(ticks(value, digits)) if column.role == TIME
                    else tag_text(value, shape.precision) if column.is_tag()
                    else column.type.field(value, shape.precision))
            if text is not None:
                row[column] = value, text
                break
        if needed and column not in row:
            return None
    return row if any(column.role == COLUMN for column in row) else None


def line_text(h, shape, row, keep_order):
    columns = list(row) if keep_order else h.shuffled(list(row))
    tags = "".join(f",{c.name}={row[c][1]}" for c in columns if c.is_tag())
    fields = ",".join(f"{c.name}={row[c][1]}" for c in columns if c.role == COLUMN)
    return f"{shape.name}{tags} {fields} {row[shape.key()[-1]][1]}\n"


def joined(shape, rows):
    """A line joins the last row of its series in the request, if that row has the same time."""
    time, last, result = shape.key()[-1], {}, []
    for row in rows:
        series = tuple(row.get(column) for column in shape.having(PRIMARY))
        if series in last and last[series][time] == row[time]:
            last[series].update({c: value for c, value in row.items() if c.role == COLUMN})
        else:
            last[series] = dict(row)
            result.append(last[series])
    return result


def write_lines(h, shape, count=None):
    """The first line has the columns and tags that the request creates."""
    if shape.needs_sql():
        return []
    is_new = len(shape.columns) == 1
    if is_new:
        roles = [COLUMN] * h.rng.randint(1, 4) + [PRIMARY] * h.rng.randint(0, 2)
    else:
        third = COLUMN if shape.keeps_key else PRIMARY
        roles = [h.rng.choice([COLUMN, COLUMN, third])] if h.chance(0.25) else []
    definition = shape.created_in_oracle() if is_new else ""
    added = sorted((new_line_column(h, role) for role in roles), key=lambda column: column.name)
    shape.columns += added
    unit = h.rng.choice(list(UNITS))
    rows = [random_line(h, shape, UNITS[unit], added)]
    if rows[0] is None:
        del shape.columns[len(shape.columns) - len(added):]
        return write_lines(h, shape, count) if is_new else []
    rows += filter(None, (random_line(h, shape, UNITS[unit], ())
                          for _ in range(count or h.rng.choice([0, 2, 5, 12]))))
    values = ", ".join(
        f"({', '.join(literal(row[c][0] if c in row else None) for c in shape.columns)})"
        for row in joined(shape, rows))
    # SELECT INTO changes the order of the rows, so that order must not matter.
    is_copied = (not added and not shape.having(TAG) and len(values) % 2 == 0
                 and len({row[shape.key()[-1]] for row in rows}) == len(rows))
    target = dataclasses.replace(shape, name=STAGE) if is_copied else shape
    body = "".join(line_text(h, target, row, row is rows[0]) for row in rows)
    path = f"/write?precision={unit}"
    if not added and not is_copied:  # JSON would give new columns other types
        tags = [column for column in shape.columns if column.is_tag()]
        if text := json_text(body, [{c: row[c][0] for c in row} for row in rows], tags):
            body, path = text, f"/api/v1/json?table={shape.name}&time={shape.key()[-1].name}"
            path += OPTIONS
    kind = CopiedLines if is_copied else Lines
    return [kind(body, path, h.node(), shape.name, definition + shape.added_in_oracle(added),
                 f"INSERT INTO {shape.name} ({names(shape.columns)}) VALUES {values}")]
