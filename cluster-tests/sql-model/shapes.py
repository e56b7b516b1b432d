# SPDX-License-Identifier: Apache-2.0
"""Random tables, as the generator sees them. FORMS has one entry for each way to create a table."""

import dataclasses
import math

import tables
from column_types import TYPES
from steps import Define

TIME, COLUMN, TAG, PRIMARY = "time", "column", "tag", "primary"  # the roles of a column
LINE_TYPES = ["float8", "int8", "uint64", "bool", "text"]


@dataclasses.dataclass(eq=False)
class Column:
    name: str
    type_name: str
    role: str
    not_null: bool = False
    extreme: bool = False  # it also has extreme values, so no expression reads it
    choices: list = None  # the few values of a part of the key

    @property
    def type(self):
        return TYPES[self.type_name]

    def is_tag(self):
        return self.role in (TAG, PRIMARY)

    def value(self, h):
        if self.choices:
            return h.rng.choice(self.choices)
        if not self.not_null and h.chance(0.15):
            return None
        if not self.extreme or h.chance(0.3):
            return self.type.ordinary(h)
        value = h.rng.choice(self.type.extremes)
        if self.is_tag() and isinstance(value, float):  # finite, and compared by value
            return value + 0.0 if math.isfinite(value) else 1.5
        return value


@dataclasses.dataclass(eq=False)
class Shape:
    name: str
    columns: list  # in the order of their declaration
    precision: int = 6
    tags_last: bool = False  # in SELECT *, also after ALTER TABLE
    joins_rows: bool = False
    large: bool = False  # too large for random joins
    keeps_key: bool = False  # no primary tag may be added

    def having(self, *roles):
        return [column for column in self.columns if column.role in roles]

    def needs_sql(self):
        return not all(column.type.field for column in self.columns)

    def in_order(self):
        return sorted(self.columns, key=Column.is_tag) if self.tags_last else list(self.columns)

    def key(self):
        return self.having(PRIMARY) + self.having(TIME)

    def readable(self, prefix="", roles=(TIME, COLUMN, TAG, PRIMARY)):
        """The columns in the form that expressions.py takes."""
        return [(prefix + c.name, c.type.kind) for c in self.having(*roles) if not c.extreme]

    def for_queries(self):
        """The table in the form that queries.py takes; None if queries cannot use it."""
        def listed(*roles):
            return [(name, None, kind) for name, kind in self.readable(roles=roles)]
        key = [column.name for column in self.key()]
        if self.large or any(c.extreme for c in self.key()) or len(self.readable()) < 2:
            return None
        return tables.Table(self.name, listed(COLUMN), listed(TAG, PRIMARY), key[:-1], key, key[-1])

    def own_type(self, h, column):
        return h.rng.choice(column.type.spellings).format(self.precision)

    def oracle_type(self, column):
        return column.type.oracle.format(min(self.precision, 6))

    def declared(self, h, columns, mark_tags=False):
        return ", ".join(
            f"{c.name} {self.own_type(h, c)}"
            + (" NOT NULL" if c.not_null else " NULL" if c.role == PRIMARY else "")
            + (" TAG" if mark_tags and c.role == TAG else "") for c in columns)

    def added_in_oracle(self, columns):
        """The oracle's catalog keeps the role of a column as its comment."""
        return "".join(
            f"ALTER TABLE {self.name} ADD IF NOT EXISTS {c.name} {self.oracle_type(c)}"
            f"{' NOT NULL' * c.not_null}; COMMENT ON COLUMN {self.name}.{c.name} IS '{c.role}';"
            for c in columns)

    def created_in_oracle(self):
        traits = [name for name in ("tags_last", "joins_rows") if getattr(self, name)]
        return (f"CREATE TABLE {self.name} (); COMMENT ON TABLE {self.name} IS"
                f" '{' '.join(traits)}'; {self.added_in_oracle(self.columns)}")


def names(columns):
    return ", ".join(column.name for column in columns)


def new_column(h, role, type_names=TYPES, not_null=None):
    if not_null is None:
        not_null = h.chance(0.75 if role == PRIMARY else 0.1)
    fitting = [name for name in type_names if role == COLUMN or not TYPES[name].is_opaque]
    type_name = h.rng.choice(fitting or LINE_TYPES)
    column = Column(h.name(role[0] + "_"), type_name, role, not_null,
                    extreme=h.chance(0.1 if role == PRIMARY else 0.3) or not TYPES[type_name].kind)
    if role == PRIMARY:
        column.choices = [column.value(h) for _ in range(h.rng.randint(2, 3))]
    h.note_values(column)
    return column


def new_shape(h, name, primary_tags, tags):
    time = Column(h.rng.choice(["ts", h.name("at")]), "time", TIME, True, choices=h.times)
    # Few types in a table let a value in the wrong column go unnoticed by the checks of types.
    types = h.rng.sample(list(TYPES), h.rng.choice([1, 2, len(TYPES), len(TYPES)]))
    roles = [COLUMN] * h.rng.randint(1, 5) + [PRIMARY] * primary_tags + [TAG] * tags
    h.rng.shuffle(roles)
    return Shape(name, [time, *(new_column(h, role, types) for role in roles)],
                 h.rng.choice([3, 6, 6, 9]), joins_rows=h.chance(0.2))


def creation(shape, definition):
    return Define(f"CREATE TABLE {shape.name} {definition}"
                  + " WITH (joins_rows)" * shape.joins_rows, shape.created_in_oracle(), shape.name)


def with_tags_clause(h, name):
    shape = new_shape(h, name, h.rng.randint(1, 2), h.rng.randint(0, 2))
    shape.tags_last = True
    primary = h.shuffled(shape.having(PRIMARY))
    return shape, [creation(shape, f"({shape.declared(h, shape.having(TIME, COLUMN))})"
                                   f" TAGS ({shape.declared(h, shape.having(TAG, PRIMARY))})"
                                   f" PRIMARY TAGS ({names(primary)})")]


def with_primary_key(h, name, primary_tags, tags, tags_clause=False):
    shape = new_shape(h, name, primary_tags, tags)
    (time,) = shape.having(TIME)
    others = [c for c in shape.columns if c is not time]
    # The time is the first timestamp column that is in the key.
    last = next((i for i, c in enumerate(others) if (c.role, c.type_name) == (PRIMARY, "time")),
                len(others))
    others.insert(h.rng.randint(0, last), time)
    apart = shape.having(TAG) if tags_clause else []
    inside = [c for c in others if c not in apart]
    shape.columns = inside + apart
    key = [c for c in inside if c in shape.key()]
    if [c.type_name for c in key].count("time") == 1:
        h.rng.shuffle(key)
    return shape, [creation(shape, f"({shape.declared(h, inside, True)},"
                                   f" PRIMARY KEY ({names(key)}))"
                                   + f" TAGS ({shape.declared(h, apart)})" * bool(apart))]


def new_line_column(h, role):
    column = new_column(h, role, ["text"] if role == PRIMARY else LINE_TYPES, not_null=False)
    if role == PRIMARY:
        column.choices = [*h.rng.sample(tables.HOSTS, 2), h.rng.choice([None, "a b,c=d"])]
    return column


def by_lines(h, name):
    """The first request creates the table."""
    time = Column("time", "time", TIME, True, choices=h.times)
    shape = Shape(name, [time], 9, tags_last=True, joins_rows=True)
    return shape, []


# (weight, function from a History and a name to the Shape and the steps that create the table)
FORMS = [
    (3, with_tags_clause),
    (1, lambda h, name: with_primary_key(h, name, 0, 0)),
    (3, lambda h, name: with_primary_key(h, name, h.rng.randint(1, 3), 0)),
    (3, lambda h, name: with_primary_key(h, name, h.rng.randint(0, 2), h.rng.randint(1, 2))),
    (1, lambda h, name: with_primary_key(h, name, 1, h.rng.randint(1, 2), tags_clause=True)),
    (2, by_lines),
]
