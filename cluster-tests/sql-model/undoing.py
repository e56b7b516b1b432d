# SPDX-License-Identifier: Apache-2.0
"""Mistakes for the histories of every family. RESTORE follows at once, so the oracle ignores them,
and the rest of the history tests the restored tables."""

import dataclasses
import random

import mistakes
from history import NODES
from runner import connect

SHARE = 0.03  # of the steps, after which a mistake is made
DROP = "DROP {} CASCADE"
# Such a table cannot be truncated alone, or its constraints would refuse its old rows.
IS_BOUND = """SELECT FROM pg_constraint WHERE confrelid = %(name)s::regclass
              OR (conrelid = %(name)s::regclass AND NOT convalidated)"""


@dataclasses.dataclass
class Undo:
    node: int
    template: str  # for a table; "": the database is dropped
    choice: int
    keeps_answers = True

    def play(self, run):
        tables = run.oracle.table_names()
        if run.oracle.status() != "IDLE" or not tables:
            return
        name = tables[self.choice % len(tables)]
        target = f"DATABASE {run.database}"
        mistake, is_empty = f"DROP {target} CASCADE", False
        if self.template:
            is_bound = run.oracle.connection.execute(IS_BOUND, {"name": name}).rowcount
            target = f"TABLE {run.database}.{name}"
            mistake = (DROP if is_bound else self.template).format(target)
            is_empty = not run.oracle.connection.execute(f"TABLE {name} LIMIT 1").rowcount
        with connect(run.cluster, self.node, mode=run.mode) as connection:
            source = mistakes.keep(run, connection, is_empty)
            run.succeed(connection, mistake)
            run.succeed(connection, f"RESTORE {target}{source}")
        run.outcomes["undone mistakes"] += 1
        run.changed(*tables)

    def __str__(self):
        mistake = self.template.format(f"TABLE number {self.choice}") or "DROP DATABASE"
        return f"-- on n{self.node + 1}, unless a transaction is open: {mistake}, and RESTORE"


def with_mistakes(seed, family, steps):
    """In the family 'mistakes', one more would change the checkpoint that RESTORE chooses."""
    rng = random.Random(f"undoing {seed} {family}")
    for step in steps:
        yield step
        if family != "mistakes" and rng.random() < SHARE:
            yield Undo(rng.randrange(NODES), rng.choice(["", DROP, "TRUNCATE {}"]),
                       rng.randrange(12))
