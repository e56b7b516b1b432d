# SPDX-License-Identifier: Apache-2.0
"""The step that imports a table's export into a table that was created again in another form."""

import collections
import contextlib

import clients
from model import timestamp
from step import Step, step


@step
class ImportAnew(Step):
    """The new table has the columns in reverse order. With 'has_field', 'job' is a field in it.
    'rival' is the job, as SQL, of a row that it has at the time of an exported one."""
    table: str
    has_field: bool = False
    lists_columns: bool = False
    rival: str | None = None

    changes = False

    @classmethod
    def draw(cls, dice, db):
        return cls(dice.choice([*db.tables] or [None]), dice.chance(0.5), dice.chance(0.4),
                   dice.choice([None, "'z'", "NULL"]))

    def fits(self, db):
        table = db.tables.get(self.table)
        return table and table.kind.duplicates == "replace" and table.rows

    def definition(self, table, names):
        fields = [f"{name} {table.columns[name].type if name in table.columns else 'text'}"
                  for name in reversed(names[1:]) if name != "job" or self.has_field]
        tag = "other" if self.has_field else "job"
        return (f"CREATE TABLE anew (time timestamptz NOT NULL, {', '.join(fields)})"
                f" TAGS ({tag} text NULL) PRIMARY TAGS ({tag})")

    def play(self, run):
        table, database = run.db.tables[self.table], run.script.servers.create_database()
        original = run.ask(f"SELECT * FROM {self.table}")
        names, folder = ", ".join(original.names), f"'nodelocal://self/{database}'"
        run.ask(f"EXPORT INTO CSV {folder} FROM TABLE {self.table}")
        with contextlib.closing(clients.Client(run.cluster, run.client.node, database,
                                               run.script.sent)) as client:
            def checked(reply):
                if reply.error:
                    run.fail("an error", reply.error, reply.error[:5])
                return reply

            checked(client.sql(self.definition(table, original.names)))
            times = [row.time for row in table.rows]
            if self.rival:
                checked(client.sql("INSERT INTO anew (time, job)"
                                   f" VALUES ('{timestamp(times[0])}', {self.rival})"))
            reply = client.sql("IMPORT INTO anew" + f" ({names})" * self.lists_columns
                               + f" CSV DATA ({folder})")
            if self.has_field and (self.rival or len(set(times)) < len(times)):
                if not reply.error.startswith("23505"):
                    run.report("an import that merges series", reply.error)
                return
            checked(reply)
            found = checked(client.sql(f"SELECT {names} FROM anew WHERE job <> 'z'")).rows
        if collections.Counter(found) != collections.Counter(original.rows):
            run.report("wrong rows after an import", f"{found[:3]}, and not {original.rows[:3]}")
