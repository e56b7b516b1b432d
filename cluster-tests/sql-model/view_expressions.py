# SPDX-License-Identifier: Apache-2.0
"""Random immutable expressions and aggregates for the views that SQL's executor computes.

None of them can fail or overflow, and their sums are exact in any order.
"""

import re

from shapes import COLUMN, PRIMARY, TAG
from tables import literal

KINDS = {"int2": "int", "int4": "int", "int8": "int", "float4": "float", "float8": "float",
         "numeric(9,2)": "num", "numeric": "num", "text": "text", "varchar(24)": "text",
         "bool": "bool"}
LITERALS = {"int": ["0", "3", "17"], "float": ["2.5::float8", "40::float8"], "num": ["1.25", "7.5"],
            "text": ["'a'::text", "'n'::text"], "bool": ["true", "false"]}
TEMPLATES = {
    "int": ["({int} + {int})", "({int} % 3)", "({int} / 7)", "abs({int})", "length({text})",
            "{bool}::int", "coalesce({int}, 5)", "nullif({int}, 3)",
            "extract(hour FROM {time} AT TIME ZONE 'Asia/Kolkata')::int",
            "(jsonb_build_object('a', {int}) ->> 'a')::int"],
    "float": ["({float} * {int})", "({float} - {float})", "floor({float})",
              "CASE WHEN {bool} THEN {float} END"],
    "num": ["({num} * {int})", "({num} + {num})", "round({num}, 1)", "{int}::numeric"],
    "text": ["upper({text})", "left({text}, 1)", "({text} || {text})", "coalesce({text}, '-')"],
    "bool": ["({int} > {int})", "({float} <= {float})", "({num} <> {num})", "({text} < {text})",
             "({int} IS NOT NULL)", "({bool} OR {bool})", "(NOT {bool})", "({int} IN (1, 3, 17))",
             "({text} LIKE '%a%')", "({time} >= {instant})"],
}
# Each with the function by which a stacked view continues it, if there is one.
AGGREGATES = [
    ("count({text})", "sum"), ("sum({int})", "sum"), ("sum({float})", "sum"), ("sum({num})", "sum"),
    ("avg({int})", None), ("avg({float})", None), ("avg({num})", None), ("min({text})", "min"),
    ("max({num})", "max"), ("max({float})", "max"), ("min({int})", "min"),
    ("bool_or({bool})", "bool_or"), ("bit_or({int})", None), ("stddev({int})", None),
    ("var_pop({num})", None), ("variance({float})", None), ("covar_pop({float}, {int})", None),
    ("regr_count({float}, {float})", None), ("regr_avgx({int}, {float})", None),
]


class Expressions:
    """'used' gathers the columns that they read."""

    def __init__(self, h, shape):
        self.h, self.time, self.used = h, shape.key()[-1], []
        self.columns = [column for column in shape.having(COLUMN, TAG, PRIMARY)
                        if column.type_name in KINDS and not column.extreme]

    def leaf(self, kind):
        columns = [column for column in self.columns if KINDS[column.type_name] == kind]
        if not columns or self.h.chance(0.15):
            return self.h.rng.choice(LITERALS[kind])
        self.used.append(self.h.rng.choice(columns))
        return self.used[-1].name + {"float": "::float8", "text": "::text"}.get(kind, "")

    def make(self, kind, depth=2):
        if kind == "time":
            return self.time.name
        if kind == "instant":
            return f"{literal(self.h.rng.choice(self.h.times))}::timestamptz"
        if depth == 0 or self.h.chance(0.3):
            return self.leaf(kind)
        return self.fill(self.h.rng.choice(TEMPLATES[kind]), depth - 1)

    def fill(self, template, depth=2):
        return re.sub(r"{(\w+)}", lambda match: self.make(match[1], depth), template)

    def aggregate(self):
        template, combiner = self.h.rng.choice(AGGREGATES)
        condition = f" FILTER (WHERE {self.make('bool')})" if self.h.chance(0.25) else ""
        return self.fill(template) + condition, combiner
