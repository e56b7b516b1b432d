# SPDX-License-Identifier: Apache-2.0
"""ALTER TABLE. An entry of ACTIONS changes a Shape and returns the action for Tidemark and the
statements for the oracle. It returns None if it does not apply to the table."""

from column_types import TYPES
from shapes import COLUMN, PRIMARY, TAG, new_column
from steps import Define, Write
from tables import literal


def word(h, column):
    return h.rng.choice(["", "TAG " if column.is_tag() else "COLUMN "])


def add(h, shape, type_names=TYPES):
    role = h.rng.choice([COLUMN, COLUMN, COLUMN, TAG, TAG, TAG if shape.keeps_key else PRIMARY])
    column = new_column(h, role, type_names, not_null=False)
    if h.free_names and h.chance(0.5):  # the values of a dropped column must not come back
        column.name = h.free_names.pop()
        h.note_values(column)
    if role == PRIMARY:
        column.choices.append(None)
    shape.columns.append(column)
    words = {COLUMN: h.rng.choice(["", "COLUMN "]), TAG: "TAG ", PRIMARY: "PRIMARY TAG "}
    return (f"ADD {words[role]}{column.name} {shape.own_type(h, column)}",
            shape.added_in_oracle([column]))


def drop(h, shape):
    candidates = shape.having(TAG) + h.shuffled(shape.having(COLUMN))[1:]
    if not candidates:
        return None
    column = h.rng.choice(candidates)
    shape.columns.remove(column)
    h.free_names.append(column.name)
    return f"DROP {word(h, column)}{column.name}", f"ALTER TABLE {shape.name} DROP {column.name};"


def rename(h, shape):
    if not shape.columns:  # views use all the others
        return None
    column = h.rng.choice(shape.columns)
    old, column.name = column.name, h.name("r_")
    h.note_values(column)
    return (f"RENAME {word(h, column)}{old} TO {column.name}",
            f"ALTER TABLE {shape.name} RENAME {old} TO {column.name};")


def widen(h, shape):
    candidates = [c for c in shape.columns
                  if c.type.wider and (c.type.tags_widen or not c.is_tag())]
    if not candidates:
        return None
    column = h.rng.choice(candidates)
    column.type_name = h.rng.choice(column.type.wider)
    return (f"ALTER {word(h, column)}{column.name} TYPE {shape.own_type(h, column)}",
            f"ALTER TABLE {shape.name} ALTER {column.name} TYPE {shape.oracle_type(column)};")


WIDE_COLUMNS = 40
ACTIONS = [(3, add), (2, drop), (2, rename), (3, widen)]


def alter(h, shape):
    """If only SQL can write the table, the actions of one statement have PostgreSQL's order and
    limits. So each of them then gets a statement of its own."""
    actions, needs_sql = [], shape.needs_sql()
    for _ in range(h.rng.choice([1, 1, 1, 3])):
        actions += filter(None, [h.pick(ACTIONS)(h, shape)])
        needs_sql |= shape.needs_sql()
    actions = actions or [add(h, shape)]
    return [Define(f"ALTER TABLE {shape.name} {', '.join(own for own, _ in group)}",
                   " ".join(oracle for _, oracle in group), shape.name)
            for group in ([[action] for action in actions] if needs_sql else [actions])]


def make_wide(h, shape):
    """Adds so many columns that a write of a few goes into a sparse chunk of the memtable."""
    columns = [new_column(h, COLUMN, TYPES, not_null=False)
               for _ in range(WIDE_COLUMNS - len(shape.having(COLUMN)))]
    if not columns:
        return []
    shape.columns += columns
    actions = ", ".join(f"ADD {column.name} {shape.own_type(h, column)}" for column in columns)
    return [Define(f"ALTER TABLE {shape.name} {actions}", shape.added_in_oracle(columns),
                   shape.name)]


def on_both(h, shape, action):
    """An action that PostgreSQL has too. Only a replacing table has rules in the oracle."""
    text = f"ALTER TABLE {shape.name} {action}"
    if shape in h.shapes:
        return Define(text, f"{text};", shape.name)
    return Write(text, shape.name, counted=False)


def add_with_default(h, shape, column):
    """It rewrites the table. The default then goes, as in a migration of Django."""
    shape.columns.append(column)
    value = next(value for value in (column.value(h) for _ in range(100)) if value is not None)
    step = on_both(h, shape, f"ADD {column.name} {shape.oracle_type(column)}"
                             f"{' NOT NULL' * column.not_null} DEFAULT {literal(value)}")
    if shape in h.shapes:
        step.oracle += shape.added_in_oracle([column])
    return [step, on_both(h, shape, f"ALTER {column.name} DROP DEFAULT")]


def convert_to_text(h, shape, column):
    """Of an integer. It rewrites the table."""
    column.type_name = "text"
    if column.choices:
        column.choices = [None if value is None else f"n{value}" for value in column.choices]
    h.note_values(column)
    return [on_both(h, shape, f"ALTER {column.name} TYPE text USING 'n' || {column.name}")]


def add_at_once(h, shape):
    """Inside a transaction, ADD takes effect at once, and no ROLLBACK undoes it. That does not hold
    if only SQL can write the table."""
    if shape.needs_sql():
        return []
    own, oracle = add(h, shape, [name for name, known in TYPES.items() if known.field])
    return [Define(f"ALTER TABLE {shape.name} {own}", oracle, shape.name, survives_rollback=True)]
