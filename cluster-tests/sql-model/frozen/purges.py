# SPDX-License-Identifier: Apache-2.0
"""Each DELETE on the table, and the transactions that may contain one.

The oracle decides from PostgreSQL's rows whether a DELETE is a purge, and computes the time up to
which each view then freezes ("Purging rows under a policy" in sql-materialized-views.md)."""

import dataclasses
import datetime

from runner import Difference
from steps import Control, Write
from tables import UTC, literal

from frozen.ledger import INSTANT, TABLE
from frozen.statements import Step

OLDEST = "<the oldest time>"  # in a condition; it is replaced when the step is played


def kept_end(view, stored_width, offset, last):
    """The end of the bucket of the last deleted row, if that bucket is wholly older than the
    offset. Otherwise the end of its stored day or hour, but of none that reaches the offset."""
    def stored_start(time):
        return time - (time - view.round_down(time)) % stored_width
    whole = view.round_up(last + INSTANT)
    if whole <= offset:
        return whole
    return min(stored_start(last) + stored_width, stored_start(offset))


def follow_purges(run, ledger, before, purges):
    """'purges' has the first and the last deleted time of each purge of a committed transaction.
    The buckets freeze with the rows that they had before that transaction."""
    ends = {}
    for name, width in ledger.stored_widths().items():
        if offset := ledger.offsets.get(name):
            for first, last in purges:
                end = kept_end(ledger.views[name], width, offset, last)
                if first < end and ends.get(name, ledger.frozen_until[name]) < end:
                    ends[name] = end
    reported = ledger.reported_ends()
    for name, end in ends.items():
        if reported[name] != end:
            raise Difference(
                f"a policy protected too {'little' if reported[name] < end else 'much'}",
                f"{name} is frozen until {reported[name]} instead of {end}")
        ledger.reported[name] = end
        run.outcomes["protected rows"] += ledger.freeze(name, before[name], end)
        run.outcomes["partly protected buckets"] += ledger.frozen_end(name) < end
    ledger.follow_freezing(before, {})


@dataclasses.dataclass
class Delete(Step):
    """It deletes exactly its rows. The views follow, unless it is a purge."""
    where: str
    may_purge: bool = True  # it reads only the time, and is no lower bound and no single time
    name = TABLE

    def text(self):
        return f"DELETE FROM {TABLE} WHERE {self.where}"

    def send(self, run):
        """Returns the first and the last deleted time of a purge, or None."""
        def times(where):
            """Of the oracle's rows, in order."""
            if run.oracle.status() == "INERROR":
                return []
            return [time.astimezone(UTC) for time, in run.oracle.connection.execute(
                f"SELECT ts FROM {TABLE} WHERE {where} ORDER BY ts")]
        oldest = min(times("true"), default=datetime.datetime.fromtimestamp(0, UTC))
        where = self.where.replace(OLDEST, literal(oldest))
        deleted = times(where)
        Write(Delete(where).text(), TABLE).play(run)
        if self.may_purge and deleted and not times(f"ts < {literal(deleted[-1])}"):
            return deleted[0], deleted[-1]
        return None

    def apply(self, run, ledger):
        before = ledger.rows()
        purge = self.send(run)
        follow_purges(run, ledger, before, [purge] if purge else [])


@dataclasses.dataclass
class Transaction(Step):
    """One step, because its purges take effect only if it commits."""
    writes: list
    ending: str
    name = TABLE
    has_block = True  # see outages.py

    def apply(self, run, ledger):
        before, purges = ledger.rows(), []
        Control("BEGIN").play(run)
        for write in self.writes:
            if not isinstance(write, Delete):
                write.play(run)
            elif purge := write.send(run):
                purges.append(purge)
        commits = self.ending == "COMMIT" and run.oracle.status() != "INERROR"
        Control(self.ending).play(run)
        follow_purges(run, ledger, before, purges if commits else [])

    def __str__(self):
        return "\n".join(map(str, [Control("BEGIN"), *self.writes, Control(self.ending)]))
