# SPDX-License-Identifier: Apache-2.0
"""InfluxQL's statements that delete, and the SQL that has the same effect on the oracle."""

import dataclasses

from column_types import ticks
from shapes import PRIMARY
from steps import Define
from tables import literal


@dataclasses.dataclass
class InfluxDelete:
    text: str
    node: int
    oracle: str
    table: str

    def play(self, run):
        run.end_transaction()
        drops = self.oracle.startswith("DROP")
        if drops:
            run.oracle.define(self.oracle, self.table)
        else:
            run.oracle.connection.execute(self.oracle)
        run.post_influxql(self.node, self.text)
        run.changed(*[] if drops else [self.table])

    def __str__(self):
        return f"-- POST /query to n{self.node + 1}: {self.text}"


def tag_test(h, shape):
    """In InfluxQL and in SQL; None if the table has no primary tag of text."""
    tags = [c for c in shape.having(PRIMARY) if c.type.wire_name() in ("text", "varchar")]
    if not tags:
        return None
    tag, operator = h.rng.choice(tags), h.rng.choice(["=", "=", "!="])
    value = tag.value(h) or ""
    text = value.replace("\\", "\\\\").replace("'", "\\'")
    return (f"{tag.name} {operator} '{text}'",
            f"coalesce({tag.name}, '') {operator} {literal(value)}")


def delete_by_influxql(h, shape):
    tests = [test] if h.chance(0.7) and (test := tag_test(h, shape)) else []
    words = "DROP SERIES" if tests and h.chance(0.4) else "DELETE"
    if words == "DELETE":
        operators = h.rng.choice([">", ">="]), h.rng.choice(["<", "<="])
        tests += [(f"time {operator} {ticks(time, 9)}",
                   f"{shape.key()[-1].name} {operator} {literal(time)}")
                  for operator, time in zip(operators, sorted(h.rng.sample(h.times, 2)))]
    own, oracle = (" AND ".join(texts) for texts in zip(*tests))
    source = h.rng.choice([shape.name, f"/^{shape.name}$/"])
    return [InfluxDelete(f"{words} FROM {source} WHERE {own}", h.node(),
                         f"DELETE FROM {shape.name} WHERE {oracle}", shape.name)]


def drop_table(h, name):
    """In either language."""
    drop = f"DROP TABLE {name}"
    return (InfluxDelete(f"DROP MEASUREMENT {name}", h.node(), drop, name) if h.chance(0.5)
            else Define(drop, drop, name))
