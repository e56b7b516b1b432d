# SPDX-License-Identifier: Apache-2.0
"""The oracle of frozen buckets. It keeps the rows that each of them was made from.

A view aggregates the rows of its frozen buckets, and the later rows of its source.
The source is the table, whose rows PostgreSQL has, or the rows of another view. The ledger
knows only the buckets that a user sees. It names a bucket by its start. Only a purge depends on the
width in which Tidemark stores it.

A statement that removes old data may choose where it stops. So the ledger asks Tidemark which
buckets have frozen and which have gone, and the step says which ones may and which ones must.
"""

import bisect
import collections
import dataclasses
import datetime

import answers
from runner import Difference
from tables import UTC

from frozen.periods import DAY, QUARTER

Row = collections.namedtuple("Row", "time host value")
INSTANT = datetime.timedelta(microseconds=1)
NEVER = datetime.datetime(1900, 1, 1, tzinfo=UTC)  # before all rows
TABLE = "readings"
INT8 = 20
# The columns of a view, with their aggregates of the table and of another view.
AGGREGATES = {"n": ("count(*)", "sum(n)"), "total": ("sum(v)", "sum(total)"),
              "low": ("min(v)", "min(low)"), "high": ("max(v)", "max(high)")}


def time_of(text):
    return datetime.datetime.fromisoformat(text.decode()).astimezone(UTC)


@dataclasses.dataclass(frozen=True)
class View:
    name: str
    periods: tuple  # from the lowest view of its stack up to its own
    source: str
    has_host: bool
    by_sql: bool = False  # the same results from expressions, which SQL's executor computes

    def bucket(self, time):
        for period in self.periods:
            time = period.start(time)
        return time

    def span(self, time):
        """The first time of the bucket around 'time', and that of the next bucket."""
        reach = 400 * DAY * len(self.periods)
        low, count = time - (time - NEVER) % QUARTER - reach, 2 * reach // QUARTER
        return [low + QUARTER * search(range(count), self.bucket(time),
                                       key=lambda i: self.bucket(low + i * QUARTER))
                for search in (bisect.bisect_left, bisect.bisect_right)]

    def round_down(self, time):
        return self.span(time)[0]

    def round_up(self, time):
        return self.span(time - INSTANT)[1]

    def query(self):
        is_stacked = self.source != TABLE
        value = "(v + 0)" if self.by_sql else "(v)"
        where = " WHERE coalesce(v, 0) > -3000000000" * self.by_sql
        return (f"SELECT {self.periods[-1].call('bucket' if is_stacked else 'ts')} AS bucket,"
                f" {'host, ' * self.has_host}"
                + ", ".join(f"{calls[is_stacked].replace('(v)', value)} AS {name}"
                            for name, calls in AGGREGATES.items())
                + f" FROM {self.source}{where} GROUP BY 1{', 2' * self.has_host}")

    def reading(self, relation=None, where="true"):
        """The query whose result answer() predicts."""
        return (f"SELECT extract(epoch FROM bucket)::int8 AS start,"
                f" {'host' if self.has_host else 'NULL::text'} AS host, "
                + ", ".join(f"{name}::int8 AS {name}" for name in AGGREGATES)
                + f" FROM {relation or self.name} WHERE {where}")

    def answer(self, rows):
        groups = collections.defaultdict(list)
        for row in rows:
            groups[self.bucket(row.time), row.host if self.has_host else None].append(row.value)
        result = []
        for (start, host), values in groups.items():
            given = [value for value in values if value is not None]
            fields = [int(start.timestamp()), host, len(values),
                      *(function(given) if given else None for function in (sum, min, max))]
            result.append(tuple(None if field is None else str(field).encode() for field in fields))
        return answers.Answer(["start", "host", *AGGREGATES],
                              [INT8, answers.TEXT] + [INT8] * len(AGGREGATES), result)


def describe(row):
    return f"{datetime.datetime.fromtimestamp(int(row[0]), UTC)} {answers.show(row[1:])}"


def expect_buckets(subject, own, expected):
    """A bucket is cut if it is shown with fewer rows than it was made from."""
    if own.error:
        raise Difference(f"error {own.error}", f"{own.message}, in a read of {subject}")
    surplus, missing = answers.unmatched_rows(expected.types, own.rows, expected.rows)
    if surplus or missing:
        shown, made_from = collections.Counter(), collections.Counter()
        for counts, answer in (shown, own), (made_from, expected):
            for start, _, count, *_ in answer.rows:
                counts[start] += int(count)
        cut = {start for start in shown if shown[start] < made_from[start]}
        surplus, missing = ([describe(row) for row in sorted(rows, key=lambda row: int(row[0]))
                             if not cut or row[0] in cut][:3] for rows in (surplus, missing))
        raise Difference("a cut bucket" if cut else "other buckets",
                         f"in {subject}, as start host|{'|'.join(AGGREGATES)}"
                         f"\n  only Tidemark: {surplus}\n  only the oracle: {missing}")


class Ledger:
    def __init__(self, run):
        self.run = run
        self.views = {}  # by name; a source comes before the views that read it
        self.frozen_until = {}  # by view
        self.reported = {}  # by view: what Tidemark has last given as that time
        self.kept = {}  # by view: the rows of its frozen buckets
        self.offsets = {}  # by view: the time that the start_offset of its policy stands for

    def has(self, name):
        return name in self.views or name in self.run.oracle.table_names()

    def add(self, view):
        self.views[view.name], self.frozen_until[view.name], self.kept[view.name] = view, NEVER, []

    def remove(self, name):
        for reader in self.readers(name):
            self.remove(reader.name)
        del self.views[name]

    def readers(self, name):
        return [view for view in self.views.values() if view.source == name]

    def frozen_end(self, name):
        """Of the buckets that are frozen as a whole."""
        until = self.frozen_until[name]
        return self.views[name].round_down(until) if until > NEVER else NEVER

    def rows(self):
        """Of the table and of each view, by name."""
        found = {TABLE: [Row(time.astimezone(UTC), *rest) for time, *rest in
                         self.run.oracle.connection.execute(f"SELECT ts, host, v FROM {TABLE}")]}
        for name, view in self.views.items():
            found[name] = self.kept[name] + [row for row in found[view.source]
                                             if row.time >= self.frozen_until[name]]
        return found

    def ask(self, text):
        return self.run.succeed(self.run.own, text).rows

    def reported_ends(self):
        return {name.decode(): time_of(text) if text else NEVER for name, text in
                self.ask("SELECT relname, frozen_until FROM pg_stat_materialized_views")}

    def stored_widths(self):
        """Of the days or hours by which a month or a local day can freeze."""
        return {name.decode(): datetime.timedelta(seconds=float(seconds)) for name, seconds in
                self.ask("SELECT relname, extract(epoch FROM bucket_width)"
                         " FROM pg_stat_materialized_views")}

    def freeze(self, name, rows, until):
        """Keeps those of the view's rows that freeze, and returns their number."""
        rows = [row for row in rows if self.frozen_until[name] <= row.time < until]
        self.frozen_until[name] = until
        self.kept[name] += rows
        buckets = {self.views[name].bucket(row.time) for row in rows}
        self.run.outcomes["frozen buckets"] += len(buckets)
        return len(rows)

    def follow_freezing(self, before, limits, is_expiry=False):
        """'before' is what rows() gave before the statement. 'limits' has the views that it may
        freeze, each with a time. No bucket may freeze that starts at that time or later.

        A bucket freezes as a whole. Expiry can stop within one, because a table cannot keep its
        rows for a year only because a view has such buckets. For purges, see purges.py."""
        for name, until in self.reported_ends().items():
            view, known = self.views[name], self.frozen_until[name]
            if until == self.reported.get(name, NEVER):
                continue
            if until < self.reported.get(name, NEVER) or until > max(
                    known, view.round_up(limits[name]) if name in limits else NEVER):
                raise Difference("other frozen buckets",
                                 f"{name} is frozen until {until}, and was until {known}")
            self.reported[name] = until
            self.freeze(name, before[name],
                        max(known, until if is_expiry else view.round_up(until)))

    def limits_of_readers(self, name, cutoff):
        """For follow_freezing(). A view gives up the whole bucket that has the cutoff."""
        end = cutoff if name == TABLE else self.views[name].round_up(cutoff)
        return {view.name: end for view in self.readers(name)}

    def shown(self, name):
        """The times of the table's rows, or the starts of a view's buckets, in Tidemark."""
        column = "ts" if name == TABLE else "bucket"
        return {time_of(time) for time, in self.ask(f"SELECT DISTINCT {column} FROM {name}")}

    def place(self, name, row):
        """What shown() has for the row."""
        return row.time if name == TABLE else self.views[name].bucket(row.time)

    def follow_removal(self, name, may_go):
        """Removes the times that Tidemark no longer shows at all, if may_go(time) allows it. What
        else is missing stays, and the next comparison finds it."""
        gone = {self.place(name, row) for row in self.rows()[name]} - self.shown(name)
        gone = {time for time in gone if may_go(time)}
        if name == TABLE:
            self.run.outcomes["dropped rows"] += self.run.oracle.connection.execute(
                f"DELETE FROM {TABLE} WHERE ts = ANY (%s::timestamptz[])", [list(gone)]).rowcount
        else:
            self.forget(self.views[name], lambda start, _: start in gone)
            self.run.outcomes["dropped buckets"] += len(gone)

    def forget(self, view, is_chosen):
        self.kept[view.name] = [row for row in self.kept[view.name]
                                if not is_chosen(view.bucket(row.time), row)]

    def due(self, name, rows, cutoff):
        """The places of those rows that a removal up to the cutoff may not spare. They lie before
        the bucket that has the cutoff, in the view itself and in all that read it."""
        def round_down(time):
            return time if name == TABLE else self.views[name].round_down(time)
        cutoff = round_down(cutoff)
        end = round_down(min([cutoff, *(view.round_down(cutoff) for view in self.readers(name))]))
        return {self.place(name, row) for row in rows if row.time < end}

    def expect(self, rows, names=None):
        for name in self.views if names is None else names:
            view = self.views[name]
            expect_buckets(name, answers.ask(self.run.own, view.reading()), view.answer(rows[name]))
            self.run.outcomes["compared frozen rows"] += len(self.kept[name])
