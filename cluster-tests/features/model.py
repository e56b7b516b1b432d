# SPDX-License-Identifier: Apache-2.0
"""What a database should hold. The model has no buckets: a summary keeps each row that it counts.

    Table.rows          the stored rows
    Table.history.rows  the rows that aggregates count, also the expired ones
    View.rows           the same for a materialized view

A time is a number of seconds since ORIGIN. A value is a whole number, which every type holds.
Tables and columns have a lineage, which survives renames, rewrites and RESTORE.
"""

import copy
import dataclasses
import datetime
import itertools
import typing

HOUR, DAY = 3600, 86400
WIDTHS = {"1h": HOUR, "1d": DAY}
DAYS = 4  # that have rows
# The rows are recent, because expiry may lag by a share of the retention.
ORIGIN = (int(datetime.datetime.now(datetime.UTC).timestamp()) // DAY - DAYS - 3) * DAY
NEVER, ALWAYS = -10**9, 10**9
TYPES = ["int4", "int8", "float8", "numeric(15)", "numeric"]
# The warnings of a query that meets a gap in the coverage.
STALE, LACKING, LATER_VIEW = "may be out of date", "may be incomplete", "before the view was"
ROUNDED = "has rounded sums"  # excuses nothing, because the model has only whole numbers
DOUBT = "cannot tell whether late|written after their buckets"  # late rows that may be repeats
new_id = itertools.count(1).__next__


def timestamp(time):
    return datetime.datetime.fromtimestamp(ORIGIN + time, datetime.UTC).strftime("%FT%TZ")


class Kind(typing.NamedTuple):
    """A kind of table. Each has the time 'time', and 'job' tells its series apart."""
    definition: str  # {} stands for the columns
    duplicates: str  # what a second row of a series and time does: replace, fail or add
    is_by_time: bool = True
    has_tags: bool = True
    constants: dict = {}  # further tags


_PLAIN = "(time timestamptz NOT NULL, job text NOT NULL, {}"
_HYPER = ") WITH (tsdb.hypertable, tsdb.segmentby = 'job')"
KINDS = {
    # Only this kind has the tag 'site', which is not primary.
    "replacing": Kind("(time timestamptz NOT NULL, {}) TAGS (job text NOT NULL, site text)"
                      " PRIMARY TAGS (job)", "replace"),
    "collected": Kind("", "replace"),  # line protocol creates it
    "metrics": Kind("(time timestamptz(3) NOT NULL, {}) TAGS (__name__ text NOT NULL,"
                    " job text NULL, instance text NULL, labels text NULL)"
                    " PRIMARY TAGS (__name__, job, instance, labels)", "replace",
                    constants={"__name__": "m", "labels": "{}"}),
    "hypertable": Kind(_PLAIN + ", UNIQUE (job, time)" + _HYPER, "fail"),
    "keyless hypertable": Kind(_PLAIN + _HYPER, "add"),
    "tagless hypertable": Kind(_PLAIN + ") WITH (tsdb.hypertable)", "add", has_tags=False),
    "ordinary": Kind(_PLAIN + ", UNIQUE (job, time))", "fail", False, False),
    "keyless ordinary": Kind(_PLAIN + ")", "add", False, False),
}


class Row(typing.NamedTuple):
    id: int  # stays through updates
    job: str
    time: int
    values: dict  # by the lineage of the column, without nulls; never changed in place

    @property
    def key(self):
        return self.job, self.time

    def having(self, lineage, value):
        values = {**self.values, lineage: value}
        return self._replace(values={c: v for c, v in values.items() if v is not None})


class Column(typing.NamedTuple):
    lineage: int
    type: str
    scale: int = 1  # the product of its conversions with USING


@dataclasses.dataclass
class Summary:
    rows: list
    width: int
    frozen_until: int = NEVER  # as Tidemark reports it


@dataclasses.dataclass
class History(Summary):
    levels: tuple = ()
    excepted: frozenset = frozenset()  # lineages
    # Lineages, "job" or "rows": a statement said that history lacks them. "changes": a statement
    # said that it does not reach the frozen buckets. "repeats": a writer was told of them.
    announced: frozenset = frozenset()
    doubted: frozenset = frozenset()  # the job and start of buckets that miscount, and say so


@dataclasses.dataclass
class View(Summary):
    """It has count(*) and the sum of one column, by series and bucket."""
    column: int = 0
    has_offset: bool = False  # all rows are older than its start_offset


@dataclasses.dataclass
class Table:
    kind_name: str
    columns: dict  # by name
    lineage: int = dataclasses.field(default_factory=new_id)
    rows: list = dataclasses.field(default_factory=list)
    history: History | None = None
    views: dict = dataclasses.field(default_factory=dict)  # by name
    sites: dict = dataclasses.field(default_factory=dict)  # by job
    has_own_keep: bool = False  # so the KEEP of the database passes it by

    @property
    def kind(self):
        return KINDS[self.kind_name]

    @property
    def has_sites(self):
        return self.kind_name == "replacing"

    def summaries(self):
        return [self.history] * bool(self.history) + list(self.views.values())

    def named_summaries(self, name):
        """The finest level stands for the history."""
        levels = {f"{name}@{self.history.levels[0]}": self.history} if self.history else {}
        return levels | self.views

    def change(self, function):
        """Gives each list of rows the result of the function."""
        for holder in (self, *self.summaries()):
            holder.rows = function(holder.rows)

    def expired(self):
        stored = {(row.id, row.job) for row in self.rows}
        return [row for row in (self.history.rows if self.history else ())
                if (row.id, row.job) not in stored]

    def jobs(self):
        """The series that queries show."""
        return {row.job for row in self.rows + self.expired()}

    def name_of(self, lineage):
        return next((name for name, c in self.columns.items() if c.lineage == lineage), None)

    def is_viewed(self, column):
        return any(view.column == self.columns[column].lineage for view in self.views.values())

    def copy(self):
        """Lists of rows are replaced and never changed, so the copies share them."""
        return dataclasses.replace(
            self, columns=dict(self.columns), history=copy.copy(self.history),
            views={name: copy.copy(view) for name, view in self.views.items()},
            sites=dict(self.sites))


@dataclasses.dataclass
class Database:
    tables: dict = dataclasses.field(default_factory=dict)  # by name
    rules: dict = dataclasses.field(default_factory=dict)  # the query of each, by name
    levels: tuple = ()  # of its KEEP

    def find(self, lineage):
        """Returns the name and the table, or None twice."""
        return next(((name, t) for name, t in self.tables.items() if t.lineage == lineage),
                    (None, None))

    def owner_of(self, view):
        return next((name for name, t in self.tables.items() if view in t.views), None)

    def copy(self):
        return Database({name: t.copy() for name, t in self.tables.items()}, dict(self.rules),
                        self.levels)


def grouped(rows, key):
    groups = {}
    for row in rows:
        groups.setdefault(key(row), []).append(row)
    return groups


def floor(time, width):
    return time // width * width
