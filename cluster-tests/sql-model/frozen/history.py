# SPDX-License-Identifier: Apache-2.0
"""Histories in which old data goes, so that buckets freeze: one table, and stacks of views on it.

The rows lie in clusters around some days of three years, so a wide bucket has several narrow ones.
The cutoffs mostly advance from the oldest row to the newest. No step is aimed at a certain bucket.
"""

import datetime

import alters
import history
import writes
from shapes import COLUMN, PRIMARY, TIME, Column, Shape, creation
from steps import Connect, Write
from tables import UTC, literal

from frozen import statements
from frozen.ledger import INSTANT, TABLE, View
from frozen.periods import DAY, HOUR, MINUTE, QUARTER, ZONES, random_period
from frozen.purges import OLDEST, Delete, Transaction

ROUNDS = 20
HOSTS = ["a", "b", "c"]
# Clocks change on these days, or a month, a quarter or a year ends.
DAYS = [datetime.datetime(*day, tzinfo=UTC) for day in [
    (2022, 3, 13), (2022, 3, 27), (2022, 4, 3), (2022, 9, 11), (2022, 10, 2), (2022, 10, 30),
    (2022, 11, 6), (2023, 1, 1), (2023, 4, 2), (2023, 7, 1), (2023, 10, 1), (2023, 10, 29),
    (2023, 11, 5), (2024, 1, 1), (2024, 3, 1), (2024, 3, 31)]]


class History(history.History):
    def __init__(self, seed, sql_share):
        super().__init__(f"frozen {seed}")
        self.sql_share = sql_share  # of the views on the table that have expressions
        r = self.rng
        days = [day + r.randint(-reach, reach) * DAY
                for day in r.sample(DAYS, 3) for reach in (0, 6, 25)]
        self.times = sorted({day + r.randint(-100, 100) * QUARTER - INSTANT * self.chance(0.1)
                             for day in days for _ in range(6)})
        self.values = {"ts": self.times}
        self.zones = r.sample(ZONES, 2)
        self.table = Shape(TABLE, [Column("ts", "time", TIME, True, choices=self.times),
                                   Column("host", "text", PRIMARY, True, choices=HOSTS),
                                   Column("v", "int4", COLUMN)])
        for column in self.table.columns[1:]:
            self.note_values(column)
        self.views = []
        self.offset = None  # the time that the last start_offset stands for
        self.progress = 0  # the share of the rounds that have begun

    def any_time(self, share=1):
        """The time of a row, the edge of a bucket, or another one near a row."""
        time = self.times[int(self.rng.random() * share * len(self.times))]
        edges = [view.bucket(time) for view in self.views]
        return self.pick([(2, time), (2, self.rng.choice(edges or [time])),
                          (4, time + self.rng.randint(-900, 900) * MINUTE),
                          (2, time + self.rng.randint(-200, 200) * HOUR)])

    def cutoff(self):
        return self.any_time(1 if self.chance(0.1) else self.progress)

    def moving_cutoff(self):
        """For an age. The wall clock needs over ten minutes to move it to a row or an edge."""
        time = self.cutoff()
        return time - (time - DAYS[0]) % QUARTER + 2 * MINUTE

    def period(self):
        first, last = sorted([self.any_time(self.progress), self.any_time()])
        return first, last + MINUTE * (first == last)

    def view(self):
        return self.rng.choice(self.views)


def create_table(h):
    if h.chance(0.5):
        return Write(f"CREATE TABLE {TABLE} (ts timestamptz NOT NULL, host text NOT NULL, v int4)"
                     "« WITH (tsdb.hypertable, tsdb.partition_column = 'ts',"
                     " tsdb.segmentby = 'host')¦»", TABLE, counted=False)
    h.shapes.append(h.table)
    return creation(h.table, "(ts timestamptz(6) NOT NULL, host text NOT NULL, v int4,"
                             " PRIMARY KEY (ts, host))")


def create_view(h):
    view = View(h.name("view"), (random_period(h),), TABLE, h.chance(0.6), h.chance(h.sql_share))
    h.views.append(view)
    return [statements.Create(view)]


def stack_view(h):
    for _ in range(20):
        source, period = h.view(), random_period(h)
        if period.may_follow(source.periods[-1]):
            h.views.append(View(h.name("view"), (*source.periods, period), source.name,
                                source.has_host and h.chance(0.6)))
            return [statements.Create(h.views[-1])]
    return []


def drop_view(h):
    """The first view stays."""
    if len(h.views) < 2:
        return []
    dropped = [h.rng.choice(h.views[1:]).name]
    for view in h.views:
        dropped += [view.name] * (view.source in dropped)
    h.views = [view for view in h.views if view.name not in dropped]
    return [statements.DropView(dropped[0])]


def delete(h):
    first, end = h.period()
    host = f" AND host = '{h.rng.choice(HOSTS)}'" * h.chance(0.7)
    end = min(end, first + h.rng.choice([1, 5, 60]) * DAY)
    return [Delete(f"ts >= {literal(first)} AND ts < {literal(end)}{host}", may_purge=not host)]


def delete_oldest(h):
    """Most are purges. Many end near the offset of the last policy, on either side."""
    end = h.cutoff()
    if h.offset and h.chance(0.6):
        end = h.offset + h.rng.randint(-48, 24) * HOUR
    return [h.pick([(3, Delete(f"ts < {literal(end)}")),
                    (3, Delete(f"ts::date < '{end.date()}'")),
                    (3, Delete(f"ts >= {OLDEST} AND ts < {literal(end)}")),
                    (1, Delete(f"ts > {OLDEST} AND ts < {literal(end)}")),
                    (1, Delete(f"ts = {OLDEST}", may_purge=False))])]


def write(h):
    """Most rows are late, and many lie in frozen buckets."""
    return h.pick([(4, lambda: writes.insert(h, h.table, h.rng.randint(1, 25))),
                   (1, lambda: writes.copy(h, h.table)), (2, lambda: writes.update(h, h.table)),
                   (2 * len(h.shapes), lambda: writes.upsert(h, h.table)),
                   (3, lambda: delete(h))])()


def transaction(h):
    steps = [step for _ in range(2) for step in h.pick([(4, write), (1, delete_oldest)])(h)]
    return [Transaction(steps, "ROLLBACK" if h.chance(0.25) else "COMMIT")]


def drop_buckets(h):
    view = h.view()
    if h.chance(0.3) and all(other.source != view.name for other in h.views):
        return [statements.DropChunks(view.name, *reversed(h.period()))]
    return [statements.DropChunks(view.name, h.cutoff())]


def delete_buckets(h):
    view = h.view()
    host = h.rng.choice(HOSTS) if h.chance(0.5) else None
    return [statements.DeleteBuckets(view.name, *h.period(), host)]


def recompute(h):
    """The source has rows for frozen buckets only if they came late, so half of these add some."""
    if h.chance(0.5):
        return [statements.Recompute(h.view().name, *h.period())]
    first = h.times[0] - h.rng.choice([1, 40, 400]) * DAY
    return [*writes.insert(h, h.table, 25),
            statements.Recompute(h.view().name, first, h.period()[1])]


def expire(h):
    names = [name for name in [TABLE, *(view.name for view in h.views)] if h.chance(0.5)]
    options = h.rng.choice(["", "", ", initial_start => now() - interval '1 hour'"])
    return [statements.Expire({name: h.moving_cutoff() for name in names or [TABLE]}, options)]


def set_policy(h):
    start = h.moving_cutoff() if h.chance(0.85) else None
    h.offset = start or h.offset
    return [statements.Policy(h.view().name, start), *(delete_oldest(h) if h.chance(0.6) else [])]


def alter_table(h):
    """A column that no view reads comes, changes its type and goes. In a hypertable it may be a
    tag meanwhile, so that series split and join."""
    column = h.table.columns[-1]
    if column.name == "v":
        column = Column(h.name("extra"), "int4", COLUMN, h.chance(0.5), choices=[1, 2, 3])
        h.note_values(column)
        steps = alters.add_with_default(h, h.table, column)
        if not h.shapes and h.chance(0.7):
            steps += [alters.on_both(h, h.table, f"ALTER {column.name} TYPE int4"
                                                 " USING coalesce(v % 3, 0)"),
                      statements.Segment(f"{column.name}, host")]
        return steps
    if column.type_name == "int4" and h.chance(0.5):
        return alters.convert_to_text(h, h.table, column)
    h.table.columns.remove(column)
    return [alters.on_both(h, h.table, f"DROP {column.name}")]


ROUND = [
    (14, alter_table), (3, lambda h: [statements.Rename(h.rng.choice(["ts", "host", "v"]))]),
    (22, write), (4, transaction), (3, create_view), (3, stack_view), (1, drop_view),
    (12, lambda h: [statements.DropChunks(TABLE, h.cutoff())]), (10, drop_buckets),
    (10, recompute), (4, delete_buckets),
    (10, set_policy), (8, delete_oldest),
    (2, lambda h: [statements.ExpireLater(h.rng.choice([TABLE, h.view().name]))]),
    (4, lambda h: history.maintenance(h, h.table)), (0.7, lambda h: history.kill(h, h.table)),
    (4, lambda h: [Connect(h.node())]),
]


def steps_of(seed, _oracle, rounds=ROUNDS, sql_share=0.5):
    """Expiry takes up to five seconds, so a history waits for it at most once."""
    h = History(seed, sql_share)
    steps = [Connect(h.node()), create_table(h), *writes.insert(h, h.table, 90), *create_view(h)]
    for _ in range(h.rng.randint(1, 3)):
        steps += h.rng.choice([create_view, stack_view])(h)
    expiry_round = h.rng.randrange(ROUNDS * 3 // 2)
    for number in range(rounds):
        h.progress = (number + 1) / rounds
        steps += [statements.Refresh(h.view().name)] if h.chance(0.3) else []
        steps += (expire if number == expiry_round else h.pick(ROUND))(h)
        steps += [statements.Read(h.view().name, *h.period())] if h.chance(0.4) else []
        steps.append(statements.Compare())
    return steps
