# SPDX-License-Identifier: Apache-2.0
"""The relational history of a seed: ordinary tables, hypertables, constraints, sequences and views.

Whether a definition succeeds depends on the rows, and a rollback takes it back. So the generator
yields one step at a time, and reads the schema and the rows from the oracle when that step has been
played. It never asks Tidemark.
"""

import re

import history
from steps import Batched, Connect, Control, Kill, Query, Verify, upkeep

from relational import alters, definitions, lines, locks, merges, reads, writes
from relational.schema import (EXTREME, FOREIGN_KEY, HYPERTABLE, INTEGERS, ORDINARY, PLAIN,
                               REPLACING, TABLES, TEXTS, VIEW, names, prefix, read_relations)
from relational.statements import NO_ROW, Definitions, Own, Read, Statement
from relational.trial import Trial, Undefined

ROUNDS = 45
ATTEMPTS = 5  # to find a statement that succeeds
# The share of the failing attempts that join the history, by SQLSTATE. The default is 0.3.
KEPT_FAILURES = {NO_ROW: 0.1, "23502": 0.1, "23503": 0.5, "2BP01": 0.7, "55000": 0.1}
TABLES_MAX = 6
# No rollback undoes these definitions of a replacing table. The time-series histories have them.
LASTING = re.compile(
    rf"ALTER TABLE {REPLACING}.*({PLAIN}|{EXTREME})\d+_ (TO |[a-z]|(SET DATA )?TYPE)")


class History(history.History):
    def __init__(self, seed, oracle):
        super().__init__(f"relational {seed}")
        self.oracle = oracle
        self.dropped_names = []  # of columns and relations. A rollback may have brought them back
        self.large_names = set()  # of tables that are too large for random joins
        self.prepared = []
        self.known = None

    def read_schema(self):
        self.known = read_relations(self.oracle.connection), self.oracle.names("S")
        for relation in self.known[0]:
            for column in relation.columns:
                if column.type and column.kind == column.type.kind:
                    self.values[column.name] = [column.type.ordinary(self) for _ in range(5)]

    def relations(self, *kinds):
        if self.known is None:
            self.read_schema()
        return [relation for kind in kinds or (*TABLES, VIEW) for relation in self.known[0]
                if relation.kind == kind]

    def relation(self, *kinds):
        return self.rng.choice(self.relations(*kinds) or [None])

    def sequences(self):
        self.relations()
        return self.known[1]

    def rows(self, table, columns):
        order = ", ".join(f"{column.name}::text" for column in columns)
        return self.oracle.connection.execute(
            f"SELECT {names(columns)} FROM {table.name} ORDER BY {order} LIMIT 60").fetchall()

    def dropped_name(self, start):
        return next((name for name in reversed(self.dropped_names) if prefix(name) == start), None)

    def relation_name(self, kind):
        """Sometimes one that another relation has had, or still has."""
        return self.chance(0.3) and self.dropped_name(kind) or self.name(kind)

    def name(self, start):
        """No name is a part of another."""
        return super().name(start) + "_"

    @property
    def tables(self):
        """Of relations that have many rows, and of views that may read them, joins are too slow."""
        relations = self.relations(*TABLES, *[VIEW] * (not self.large_names))
        return [table for relation in relations if relation.name not in self.large_names
                and (table := reads.for_queries(relation))]

    small_tables = tables
    join_columns = ()


def tried(kind, make):
    """From a function that makes a Statement to one that yields it, if its outcome is defined."""
    def generate(h, *arguments):
        for _ in range(ATTEMPTS):
            step = make(h, *arguments)
            if step and (h.oracle.status() == "IDLE" or not LASTING.match(step.text)):
                step.kind = kind
                try:
                    state = Trial(h, step).sqlstate()
                except Undefined:
                    continue
                if state is None and step.is_divisible and h.oracle.status() == "IDLE" and (
                        h.chance(0.6)):
                    yield Batched(step, 400 if h.large_names else h.rng.choice([1, 2, 3]))
                    break
                if state is None or h.chance(KEPT_FAILURES.get(state, 0.3)):
                    yield step
                    h.known = None if step.is_definition() else h.known
                    break
    return generate


def untried(kind, make):
    def generate(h):
        if step := make(h):
            step.kind = kind
            yield step
    return generate


insert, copy = tried("INSERT", writes.insert), tried("COPY", writes.copy)


def filled(kind, make):
    def generate(h):
        before = {table.name for table in h.relations(*TABLES)}
        if len(before) < TABLES_MAX:
            yield from tried(kind, make)(h)
        for count in (6, 4, 2):
            if h.oracle.status() != "INERROR":
                for table in h.relations(*TABLES):
                    if table.name not in before:
                        yield from h.rng.choice([insert, insert, copy])(h, table, count)
    return generate


create_ordinary = filled("CREATE TABLE", definitions.create_ordinary)
create_replacing = filled("CREATE TABLE, replacing", definitions.create_replacing)
create_hypertable = filled("CREATE TABLE, hypertable", definitions.create_hypertable)


def convert(h):
    if table := h.relation(HYPERTABLE):
        time = f"'{table.columns[0].name}'"
        yield Own(f"SELECT create_hypertable('{table.name}',"
                  f" {h.rng.choice([time, f'by_range({time})'])}, migrate_data => true,"
                  " if_not_exists => true, create_default_indexes => false)", "create_hypertable()")
        if h.chance(0.5):
            tags = [c for c in h.shuffled(table.columns) if c.type_name in INTEGERS + TEXTS]
            yield Own(f"ALTER TABLE {table.name} SET (timescaledb.compress,"
                      f" timescaledb.segmentby = '{names(tags[:h.rng.randint(0, 2)])}')",
                      "ALTER TABLE segmentby")


def query(h):
    if h.tables:
        made = reads.Queries(h).query()
        yield Query(made.text, made.ordered, push_down=h.chance(0.8))


def push_down(h):
    yield Own(f"SET push_down = {h.chance(0.7)}", "SET push_down")


def prepare(h):
    """A prepared statement must follow the definitions that change before it runs."""
    step = h.rng.choice([writes.insert, writes.update, writes.delete_parent, writes.upsert])(h)
    if step and not step.parameters:
        name = h.name("prepared")
        yield Read(f"PREPARE {name} AS {step.text}", kind="PREPARE")
        h.prepared += [(name, step.is_ordered)] * h.oracle.has_prepared(name)
        for then in execute, h.pick(DEFINITIONS), execute:
            if h.oracle.status() != "INERROR":
                yield from then(h)


def execution(h):
    if not h.prepared:
        return None
    name, is_ordered = h.rng.choice(h.prepared)
    return Statement(f"EXECUTE {name}", is_ordered=is_ordered)


execute = tried("EXECUTE", execution)


def maintenance(h):
    """VACUUM of a table would wait for the open transaction, or not find the table."""
    name = h.relation(*TABLES).name
    choices = [f"VACUUM {name}", f"VACUUM FULL {name}"] * (h.oracle.status() == "IDLE")
    yield upkeep(h.rng.choice(["CHECKPOINT", "CHECKPOINT", "CHECKPOINT", "VACUUM", *choices]),
                 h.node())


def connect(h):
    h.node_in_use, h.prepared = h.node(), []
    yield Connect(h.node_in_use)


def kill(h):
    """A new leader takes the locks from open transactions, so theirs is among the killed nodes."""
    nodes = h.shuffled(range(history.NODES))[:h.rng.choice([1, 1, 1, 2, history.NODES])]
    if h.oracle.status() != "IDLE":
        nodes = list({h.node_in_use, *nodes[1:]})
    if h.node_in_use in nodes:
        h.known, h.prepared = None, []
    yield Kill(nodes)


def set_constraints(h):
    deferrable = [key.name for table in h.relations(*TABLES) for key in table.having(FOREIGN_KEY)
                  if "DEFERRABLE" in key.definition]
    if deferrable:
        yield Statement(f"SET CONSTRAINTS {h.rng.choice(['ALL', *deferrable])}"
                        f" {h.rng.choice(['DEFERRED', 'DEFERRED', 'IMMEDIATE'])}",
                        kind="SET CONSTRAINTS")


def transaction(h):
    yield Control("BEGIN" + " ISOLATION LEVEL REPEATABLE READ" * h.chance(0.2))
    savepoints = []
    for _ in range(h.rng.randint(1, 9)):
        if h.chance(0.3):
            savepoints.append(h.name("point"))
            yield Control(f"SAVEPOINT {savepoints[-1]}")
        yield from h.pick(IN_TRANSACTIONS)(h)
        has_failed = h.oracle.status() == "INERROR"
        if h.oracle.status() == "IDLE" or (has_failed and not savepoints):
            break
        if savepoints and (has_failed or h.chance(0.2)):
            del savepoints[h.rng.randrange(len(savepoints)) + 1:]
            h.known = None
            yield Control(f"ROLLBACK TO {savepoints[-1]}" if has_failed or h.chance(0.8)
                          else f"RELEASE {savepoints.pop()}")
    h.known = None
    yield Control("ROLLBACK" if h.chance(0.2) else "COMMIT")


def verify(h):
    yield Verify(h.relation(*TABLES).name)


def verify_definitions(h):
    yield Definitions()


# The kinds of steps: (weight, function that takes the History and yields steps).
CHANGES = [
    (12, insert), (4, copy), (4, tried("INSERT SELECT", writes.insert_select)),
    (9, tried("INSERT ON CONFLICT", writes.upsert)), (9, tried("UPDATE", writes.update)),
    (5, tried("UPDATE of a key", writes.update_key)), (4, tried("DELETE", writes.delete)),
    (10, tried("UPDATE of a parent", writes.update_parent)),
    (10, tried("DELETE of a parent", writes.delete_parent)),
    (4, tried("UPDATE of the time", writes.update_time)),
    (6, tried("a change with a join", writes.joined_change)),
    (6, tried("a change in WITH", writes.within_with)),
    (2, tried("INSERT of deleted rows", writes.insert_deleted)),
    (4, tried("an upsert from a temporary table", writes.staged_upsert)),
    (1.5, tried("TRUNCATE", writes.truncate)),
    (1, tried("INSERT, bad value", writes.refused_value)),
    (0.3, tried("INSERT, many rows", writes.insert_many)),
    (1.5, tried("INSERT, replacing", writes.replace_rows)),
    (2, untried("sequence functions", writes.use_sequence)), (3, prepare), (4, execute),
]
DEFINITIONS = [
    *((weight * 0.8, tried(f"ALTER TABLE {name}", alters.with_action(make)))
      for name, (weight, make) in alters.ACTIONS.items()),
    (2, tried("ALTER TABLE, several actions", alters.several_actions)),
    (0.4, tried("ALTER TABLE ADD serial", alters.add_numbered_column)),
    (4, tried("ALTER RENAME", alters.rename)),
    (1.5, tried("ALTER SEQUENCE", alters.alter_sequence)),
    (2, create_ordinary), (0.7, create_hypertable), (2, convert),
    (1, tried("CREATE TABLE AS", definitions.create_table_as)),
    (3, tried("CREATE INDEX", definitions.create_index)),
    (1, tried("CREATE SEQUENCE", definitions.create_sequence)),
    (4, tried("CREATE VIEW", definitions.create_view)),
    (0.7, tried("CREATE OR REPLACE VIEW", definitions.replace_view)),
    (1.2, tried("DROP TABLE", definitions.drop_table)),
    (1, tried("DROP VIEW", definitions.drop_view)),
    (1, tried("DROP INDEX", definitions.drop_index)),
    (0.7, tried("DROP SEQUENCE", definitions.drop_sequence)),
    (1, tried("COMMENT", definitions.comment)),
]
ANYWHERE = [
    *CHANGES, *DEFINITIONS, (12, untried("SELECT by key", reads.lookup)),
    (4, untried("SELECT, buckets", reads.buckets)),
    (4, untried("SELECT, join by key", reads.join)), (6, query), (3, push_down), (6, maintenance),
    (0.5, kill), (1.5, verify_definitions), (3, untried("SELECT FOR UPDATE", locks.lock_rows)),
]
IN_TRANSACTIONS = [*ANYWHERE, (10, verify), (8, set_constraints),
                   (5, untried("LOCK TABLE", locks.lock_table))]
OUTSIDE_TRANSACTIONS = [*ANYWHERE, (28, transaction), (0.7, create_replacing), (5, connect),
                        (10, locks.contest), (3, merges.merge_rows), (2, merges.set_rule),
                        (12, lines.write_lines), (14, writes.import_file)]


def steps_of(seed, oracle):
    h = History(seed, oracle)
    yield from connect(h)
    if h.chance(0.4):
        yield from tried("CREATE SEQUENCE", definitions.create_sequence)(h)
    while not h.relations(ORDINARY):
        yield from create_ordinary(h)
    for _ in range(h.rng.randint(2, 3)):
        yield from h.pick([(5, create_ordinary), (2, create_replacing), (3, create_hypertable)])(h)
    for _ in range(ROUNDS):
        yield from h.pick(OUTSIDE_TRANSACTIONS)(h)
    yield Definitions()
