# SPDX-License-Identifier: Apache-2.0
"""The steps that change tables, columns, history and views."""

import changes
import clients
from changes import note_announcements
from model import KINDS, NEVER, TYPES, WIDTHS, Column, Database, History, Table, View, new_id
from step import COLUMNS, Step, step

ROOM = ["max_tables", "max_columns"]


def begin_history(run, table, levels):
    table.history = table.history or History(table.rows, WIDTHS[levels[0]])
    table.history.levels = levels
    run.note(table, "history")


def explain_rules(run, *names):
    for rule, query in run.db.rules.items():
        if query.table in names:
            run.told([rule], f'reads "{query.table}"')


@step
class Create(Step):
    table: str
    kind: str
    types: tuple

    weight = 12  # it fits only while the name is free

    @classmethod
    def draw(cls, dice, db):
        name = dice.table()
        if name not in dice.kinds or dice.chance(0.1):
            kind = dice.choice([kind for kind in KINDS if kind != "metrics"] + ["replacing"] * 2)
            dice.kinds[name] = (("metrics", ("float8",)) if name == "samples" else
                                (kind, ("int8", "float8")) if kind == "collected" else
                                (kind, (dice.choice(TYPES), dice.choice(TYPES[:3]))))
        return cls(name, *dice.kinds[name])

    def fits(self, db):
        return self.table not in db.tables

    def play(self, run):
        names = ["value"] if self.kind == "metrics" else COLUMNS
        table = Table(self.kind, {name: Column(new_id(), kind)
                                  for name, kind in zip(names, self.types)})
        if self.kind == "collected":
            table.rows = [row._replace(values={c.lineage: 1 for c in table.columns.values()})
                          for row in changes.Write("", "", "p", range(35, 36), 0).rows(table)]
            run.send(lambda: clients.write_lines(run.client, self.table, table, table.rows),
                     [*ROOM, "max_series"])
        else:
            columns = ", ".join(f"{name} {c.type}" for name, c in table.columns.items())
            run.sql(f"CREATE TABLE {self.table} {table.kind.definition.format(columns)}", ROOM)
        run.db.tables[self.table] = table
        if run.db.levels and table.kind.is_by_time:
            begin_history(run, table, run.db.levels)
            note_announcements(run, self.table)
        if any(self.table in entry.before.tables for entry in run.journal):
            run.note(table, "created again")


@step
class Drop(Step):
    table: str
    via: str = "SQL"

    weight = 2.5

    @classmethod
    def draw(cls, dice, db):
        name = dice.table() if dice.table() in db.tables else dice.other_table(db)
        return cls(name, dice.choice(["SQL", "SQL", "InfluxQL"]))

    def fits(self, db):
        table = db.tables.get(self.table)
        return table and (self.via == "SQL" or (table.kind.is_by_time and not table.views))

    def play(self, run):
        if self.via == "SQL":
            run.sql(f"DROP TABLE {self.table} CASCADE")
        else:
            run.send(lambda: run.client.influxql(f"DROP MEASUREMENT {self.table}"))
        run.note(run.db.tables.pop(self.table), "drop")
        explain_rules(run, self.table)


@step
class DropDatabase(Step):
    """It is created again at once, as a collector would."""
    weight = 0.2

    @classmethod
    def draw(cls, dice, db):
        return cls() if dice.chance(0.1) else None

    def fits(self, db):
        return db.tables

    def play(self, run):
        run.close()
        for text in (f"DROP DATABASE {run.name} CASCADE", f"CREATE DATABASE {run.name}"):
            run.script.servers.sql(text)
            run.script.sent.append(text)
        run.db = Database()


def renamings(old, new, is_taken):
    return [(old, "spare"), (new, old), ("spare", new)] if is_taken else [(old, new)]


@step
class Rename(Step):
    """If the new name is taken, the tables swap their names."""
    table: str
    new: str

    weight = 1.5

    @classmethod
    def draw(cls, dice, db):
        return cls(dice.table(), dice.choice([dice.other_table(db), dice.other_table(db), "c"]))

    def fits(self, db):
        """Only a table of metrics may be 'samples'."""
        tables = [db.tables.get(name) for name in (self.table, self.new)]
        return tables[0] and self.table != self.new and (
            "samples" not in (self.table, self.new)
            or all(t.kind_name == "metrics" for t in tables if t))

    def play(self, run):
        swaps = self.new in run.db.tables
        for old, new in renamings(self.table, self.new, swaps):
            run.sql(f"ALTER TABLE {old} RENAME TO {new}")
            run.db.tables[new] = run.db.tables.pop(old)
            run.note(run.db.tables[new], "swap" if swaps else "rename")
        explain_rules(run, self.table, self.new)


class OfColumn(Step):
    def fits(self, db):
        table = db.tables.get(self.table)
        return table and table.kind_name != "metrics" and self.suits(table)


@step
class RenameColumn(OfColumn):
    """If the new name is taken, the columns swap their names."""
    table: str
    column: str
    new: str

    weight = 1.5

    @classmethod
    def draw(cls, dice, db):
        return cls(dice.table(), dice.column(db), dice.choice(COLUMNS))

    def suits(self, table):
        return self.column in table.columns and self.new != self.column

    def play(self, run):
        table = run.db.tables[self.table]
        swaps = self.new in table.columns
        for old, new in renamings(self.column, self.new, swaps):
            run.sql(f"ALTER TABLE {self.table} RENAME {old} TO {new}")
            table.columns = {new if name == old else name: c for name, c in table.columns.items()}
        run.note(table, "swap" if swaps else "rename")


@step
class AddColumn(OfColumn):
    """A default rewrites the table. The column is null in frozen buckets."""
    table: str
    column: str
    type: str
    default: int | None = None

    weight = 1.5

    @classmethod
    def draw(cls, dice, db):
        return cls(dice.table(), dice.choice(COLUMNS), dice.choice(TYPES), dice.maybe(0.6, 7))

    def suits(self, table):
        return self.column not in table.columns

    def play(self, run):
        table, column = run.db.tables[self.table], Column(new_id(), self.type)
        run.sql(f"ALTER TABLE {self.table} ADD {self.column} {self.type}"
                + f" DEFAULT {self.default}" * bool(self.default), ROOM)
        table.columns[self.column] = column
        if self.default:
            run.sql(f"ALTER TABLE {self.table} ALTER {self.column} DROP DEFAULT")
            for holder in (table, *table.summaries()):
                holder.rows = [row if holder is not table and row.time < holder.frozen_until
                               else row.having(column.lineage, self.default) for row in holder.rows]
            if table.history and any(row.time < table.history.frozen_until for row in table.rows):
                if run.told([self.column], "lacks the default"):
                    table.history.announced |= {column.lineage}
        note_announcements(run, self.table)

    def facts(self):
        return super().facts() | ({"rewrite"} if self.default else set())


@step
class DropColumn(OfColumn):
    table: str
    column: str

    @classmethod
    def draw(cls, dice, db):
        return cls(dice.table(), dice.column(db))

    def suits(self, table):
        return self.column in table.columns and len(table.columns) > 1

    def play(self, run):
        table = run.db.tables[self.table]
        run.sql(f"ALTER TABLE {self.table} DROP {self.column} CASCADE")
        lineage = table.columns.pop(self.column).lineage
        table.views = {name: view for name, view in table.views.items() if view.column != lineage}
        table.change(lambda rows: [row.having(lineage, None) for row in rows])
        run.note(table, "drop")


@step
class Convert(OfColumn):
    table: str
    column: str
    type: str
    factor: int = 1  # of USING

    weight = 2.5

    @classmethod
    def draw(cls, dice, db):
        return cls(dice.table(), dice.column(db), dice.choice(TYPES), dice.choice([1, 1, 10]))

    def suits(self, table):
        column = table.columns.get(self.column)
        return column and not table.is_viewed(self.column) and column.scale < 1000 and (
            self.factor > 1 or column.type != self.type)

    def play(self, run):
        table = run.db.tables[self.table]
        lineage, old_type, scale = table.columns[self.column]
        run.sql(f"ALTER TABLE {self.table} ALTER {self.column} TYPE {self.type}"
                + f" USING {self.column} * {self.factor}" * (self.factor > 1))
        table.columns[self.column] = Column(lineage, self.type, scale * self.factor)
        table.change(lambda rows: [row.having(lineage, row.values.get(lineage, 0) * self.factor
                                              or None) for row in rows])
        run.note(table, "conversion")
        if table.history:
            if self.factor > 1 and run.told([self.column], "begins again"):
                table.history.announced |= {lineage}
            if self.type != "float8" and old_type == "float8" and run.told(
                    [self.column], "has its sums rounded"):
                table.history.announced |= {"rounding"}
            note_announcements(run, self.table)

    def facts(self):
        return super().facts() | {"rewrite", "USING" if self.factor > 1 else "cast"}


@step
class Keep(Step):
    """The model keeps the values of an excepted column, so answers without them must warn."""
    table: str
    levels: tuple
    excepted: str | None = None

    weight = 4

    @classmethod
    def draw(cls, dice, db):
        table = db.tables.get(dice.table())
        share = 0.6 if table and table.history and not table.history.excepted else 0.15
        return cls(dice.table(), dice.levels, dice.maybe(share, dice.column(db)))

    def fits(self, db):
        table = db.tables.get(self.table)
        return table and table.kind.is_by_time and (
            self.excepted in (None, *table.columns) if table.kind_name != "metrics"
            else not self.excepted)

    def play(self, run):
        table = run.db.tables[self.table]
        run.sql(f"ALTER TABLE {self.table} {changes.keep_clause(self.levels, self.excepted)}")
        begin_history(run, table, self.levels)
        history, table.has_own_keep = table.history, True
        excepted = frozenset([table.columns[self.excepted].lineage] if self.excepted else [])
        for lineage in excepted ^ history.excepted:
            run.told([table.name_of(lineage)], "the history of column")
        history.excepted = excepted
        history.announced |= excepted
        note_announcements(run, self.table)

    def needs_checkpoint(self, before, after):
        """The model forgets values when their EXCEPT ends, but they were lost when it began."""
        return bool(before.history and after.history.excepted - before.history.excepted)


@step
class KeepDatabase(Step):
    levels: tuple

    weight = 0.7

    @classmethod
    def draw(cls, dice, db):
        return cls(dice.levels)

    def fits(self, db):
        return not db.levels

    def play(self, run):
        run.sql(f"ALTER DATABASE {run.name} {changes.keep_clause(self.levels)}")
        run.db.levels = self.levels
        for name, table in run.db.tables.items():
            if table.history or table.has_own_keep or not table.kind.is_by_time:
                run.told([name], "no history|stays as it is")
            if table.kind.is_by_time and not table.has_own_keep:
                begin_history(run, table, self.levels)
                note_announcements(run, name)


@step
class DropHistory(Step):
    table: str

    weight = 0.7

    @classmethod
    def draw(cls, dice, db):
        return cls(dice.table())

    def fits(self, db):
        return self.table in db.tables and db.tables[self.table].history

    def play(self, run):
        table = run.db.tables[self.table]
        run.sql(f"ALTER TABLE {self.table} DROP HISTORY")
        table.history, table.has_own_keep = None, True
        run.told([self.table], "now leave no history")


@step
class CreateView(Step):
    """It should count all that its query would, also the history."""
    table: str
    view: str
    width: str
    column: str
    has_offset: bool = False

    weight = 2.5
    excusable = (("view", "only stored rows"),)

    @classmethod
    def draw(cls, dice, db):
        width = dice.choice(list(WIDTHS))
        return cls(dice.table(), dice.view(width), width, dice.column(db), dice.chance(0.35))

    def fits(self, db):
        """A hypertable without tags and rows would take the view's groups as its tags."""
        table = db.tables.get(self.table)
        return (table and table.kind.is_by_time and self.column in table.columns
                and (table.kind.has_tags or table.rows) and not db.owner_of(self.view))

    def play(self, run):
        table = run.db.tables[self.table]
        run.sql(f"CREATE MATERIALIZED VIEW {self.view}"
                + " WITH (start_offset = '1 hour')" * self.has_offset
                + f" AS SELECT time_bucket('{self.width}', time) AS time, job, count(*) AS n,"
                f" count({self.column}) AS counted, sum({self.column}) AS total FROM {self.table}"
                " GROUP BY 1, 2", ROOM)
        table.views[self.view] = View(table.rows + table.expired(), WIDTHS[self.width],
                                      column=table.columns[self.column].lineage,
                                      has_offset=self.has_offset)
        run.note(table, "view")
        if table.history and table.history.frozen_until > NEVER:  # deleted buckets may count too
            run.told([self.view], "lacks the expired rows")
        if self.table == "samples":
            run.told([self.view], "PromQL cannot read")  # it has no last()


@step
class DropView(Step):
    view: str

    weight = 0.7

    @classmethod
    def draw(cls, dice, db):
        return cls(dice.view(dice.choice(list(WIDTHS))))

    def fits(self, db):
        return db.owner_of(self.view)

    def play(self, run):
        run.sql(f"DROP MATERIALIZED VIEW {self.view}")
        del run.db.tables[run.db.owner_of(self.view)].views[self.view]
