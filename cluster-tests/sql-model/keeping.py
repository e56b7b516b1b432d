# SPDX-License-Identifier: Apache-2.0
"""Tables under KEEP, compared with copies that never expire.

When rows expire, the oracle moves them from the table t to t_expired. Both together are the copy.
Tidemark's notice tells where each level ends, and the copy then counts each row at the start of
its bucket. No two rows have the same time, so first() and last() have no ties.
"""

import dataclasses
import datetime
import itertools
import random
import re
import time

import answers
from history import NODES
from runner import Difference
from steps import Aside, Connect, Kill, Write, own, upkeep
from tables import UTC, literal

ROUNDS = 16
SECOND = datetime.timedelta(seconds=1)
DAY = datetime.timedelta(days=1)
NEVER = datetime.datetime(1900, 1, 1, tzinfo=UTC)
# Expiry may lag by a share of the retention, so the rows lie in a few days that are years apart.
ERAS = [datetime.datetime(*day, tzinfo=UTC)
        for day in [(1985, 12, 30), (2001, 10, 27), (2014, 3, 8), (2024, 3, 30)]]
ERA_SECONDS = 3 * 86400
LAG_SHARE = 4
POLL_SECONDS = 0.2
LEVELS = [["1h"], ["1d"], ["5m", "1h"], ["30m", "6h"], ["15m", "1h", "1d"]]
LONG = "200y"
HOSTS = ["a", "b", "c", "d"]
NUMBERS = ["float8", "float4", "int8", "int4", "int2", "numeric(9, 2)"]
TYPES = [*NUMBERS, "text", "bool", "date"]
DECLARED = {"numeric(9, 2)", "date"}  # a table with such a column takes no new field from a line
BUCKETS = ["time_bucket('10 minutes', @)", "time_bucket('1 hour', @)", "time_bucket('1 day', @)",
           "time_bucket('90 minutes', @)", "time_bucket('1 day', @, 'Asia/Kolkata'::text)",
           "time_bucket('1 second', @)", "date_trunc('month', @)", "@::date",
           "floor(extract(epoch FROM @) / 7200)", "to_char(@, 'YYYY-MM-DD HH24')"]
INEXACT = "may be inexact"
EVIDENCE = ["answers from history", "answers from several levels", "warnings of history",
            "rows that became history"]


def ask_with_notices(run, text):
    notices = []

    def note(notice):
        notices.append((notice.severity, notice.message_primary))
    run.own.add_notice_handler(note)
    try:
        return run.succeed(run.own, text), notices
    finally:
        run.own.remove_notice_handler(note)


def spans_in(notices):
    return [(width, datetime.datetime.fromisoformat(end))
            for severity, text in notices if severity == "NOTICE"
            for width, end in re.findall(r"(\d+[smhd]) before (\S+Z)", text)]


def spans_of(run, table):
    """Pairs of a level's width and the end of its times, oldest first."""
    return spans_in(ask_with_notices(
        run, f"SELECT count(*) FROM {table} WHERE ts > '-infinity'")[1])


def boundary_of(run, table):
    return max((end for _, end in spans_of(run, table)), default=NEVER)


# --- steps ---

@dataclasses.dataclass
class Change:
    """A statement that applies to the rows and to their history. {} stands for the table."""
    text: str
    table: str

    def play(self, run):
        expired = answers.dialect(self.text, postgres=True).format(f"rules.{self.table}_expired")
        run.oracle.connection.execute(expired)
        Write(self.text.format(self.table), self.table, counted=False).play(run)

    def __str__(self):
        return f"{own(self.text).format(self.table)};"


@dataclasses.dataclass
class Keep:
    table: str  # None: the database
    levels: list

    def text(self, database, retentions=()):
        """The last level never expires."""
        ages = zip(["ROWS", *self.levels[:-1]], itertools.chain(retentions, itertools.repeat(LONG)))
        return (f"ALTER {f'TABLE {self.table}' if self.table else f'DATABASE {database}'} KEEP "
                + "".join(f"{what} FOR {age}, " for what, age in ages)
                + f"{self.levels[-1]} FOREVER")

    def play(self, run):
        run.succeed(run.own, self.text(run.database))

    def __str__(self):
        return f"{self.text('d')};"


@dataclasses.dataclass
class AfterBoundary:
    """A write that leaves the frozen times alone. {} stands for their end."""
    text: str
    table: str

    def play(self, run):
        Write(self.text.format(literal(boundary_of(run, self.table))), self.table).play(run)

    def __str__(self):
        return f"{self.text.format(':boundary')};"


@dataclasses.dataclass
class NewField:
    """A line adds a column."""
    table: str
    column: str
    time: datetime.datetime
    node: int

    def line(self):
        return f"{self.table},host=a,site=north {self.column}=2.5 {int(self.time.timestamp())}"

    def play(self, run):
        for name in (self.table, f"{self.table}_expired"):
            run.oracle.connection.execute(f"ALTER TABLE {name} ADD {self.column} float8")
        run.oracle.connection.execute(f"INSERT INTO {self.table} (ts, host, site, {self.column})"
                                      f" VALUES ({literal(self.time)}, 'a', 'north', 2.5)")
        run.post_lines(self.node, "/write?precision=s", self.line())
        run.changed(self.table)

    def __str__(self):
        return f"-- POST /write?precision=s to n{self.node + 1}: {self.line()}"


def follow_expiry(run, table, before, cutoff):
    boundary = boundary_of(run, table)
    if not before <= boundary <= max(before, cutoff):
        raise Difference("a wrong boundary", f"{boundary}, after {before} and the cutoff {cutoff}")
    run.outcomes["rows that became history"] += run.oracle.connection.execute(
        f"WITH gone AS (DELETE FROM {table} WHERE ts < {literal(boundary)} RETURNING *)"
        f" INSERT INTO {table}_expired SELECT * FROM gone").rowcount
    run.changed(table)


@dataclasses.dataclass
class Purge:
    text: str
    table: str
    cutoff: datetime.datetime

    def play(self, run):
        before = boundary_of(run, self.table)
        run.succeed(run.own, self.text)
        follow_expiry(run, self.table, before, self.cutoff)

    def __str__(self):
        return f"{self.text};"


@dataclasses.dataclass
class Expire:
    """Shortens the retentions until old data is gone, so nothing expires during other steps."""
    keep: Keep
    cutoffs: list  # of the rows, and of each level but the last

    def play(self, run):
        table, now = self.keep.table, datetime.datetime.now(UTC)
        before = boundary_of(run, table)
        due = self.cutoffs[0] - (now - self.cutoffs[0]) / LAG_SHARE
        for text in (*(f'REFRESH MATERIALIZED VIEW "{table}@{w}"' for w in self.keep.levels),
                     "CHECKPOINT",
                     self.keep.text(None, [f"{(now - at) // SECOND}s" for at in self.cutoffs]),
                     f"ALTER TABLE {table} SET (retention_start = '2000-01-01Z')"):
            run.succeed(run.own, text)

        def has_expired():
            time.sleep(POLL_SECONDS)
            return not run.succeed(run.own, f"SELECT 1 FROM {table} WHERE ts < {literal(due)}").rows
        run.cluster.wait("the expiry of old rows", has_expired)
        self.keep.play(run)
        follow_expiry(run, table, before,
                      self.cutoffs[0] + (datetime.datetime.now(UTC) - now) + SECOND)

    def __str__(self):
        return (f"-- {self.keep.table}: the rows and levels expire up to "
                + ", ".join(map(str, self.cutoffs)))


@dataclasses.dataclass
class Compare:
    """{} stands for the table, and @ for the time at which a row counts. History must answer the
    query, unless it 'needs_rows'. Then the answer is that of the rows, and warns if it is short."""
    text: str
    table: str
    push_down: bool = True
    needs_rows: bool = False
    keeps_answers = True

    def on_table(self, postgres=False):
        return answers.dialect(self.text, postgres).format(self.table).replace("@", "ts")

    def of_copy(self, run, spans):
        cases = "".join(f" WHEN ts < {literal(end)} THEN time_bucket(interval '{width}', ts)"
                        for width, end in spans)
        copy = (f"(SELECT *, {f'CASE{cases} ELSE ts END' if cases else 'ts'} AS at FROM"
                f" (TABLE {self.table} UNION ALL TABLE {self.table}_expired) both_parts) copy")
        return run.succeed(run.oracle.connection, answers.dialect(
            self.text, postgres=True).format(copy).replace("@", "at"))

    def play(self, run):
        run.succeed(run.own, f"SET push_down = {self.push_down}")
        found, notices = ask_with_notices(run, self.on_table())
        cuts = any(INEXACT in text for _, text in notices)
        warns = any(severity == "WARNING" and INEXACT not in text for severity, text in notices)
        if self.needs_rows:
            expected = run.succeed(run.oracle.connection, self.on_table(postgres=True))
        elif warns:
            raise Difference("history was not read", notices)
        else:
            expected = self.of_copy(run, spans_of(run, self.table))
        run.expect_same("another answer across the boundary", found, expected)
        if not (warns if self.needs_rows else cuts):
            run.expect_same("a silent difference from the copy", found, self.of_copy(run, []))
        run.outcomes["warnings of history"] += warns
        run.outcomes["answers from history"] += bool(found.rows and spans_in(notices))
        run.outcomes["answers from several levels"] += len(spans_in(notices)) > 1

    def __str__(self):
        return f"SET push_down = {self.push_down}; {self.on_table()};"


class CompareDays(Compare):
    """Whole days are exact at every level. The end checks ask for them again."""

    def play(self, run):
        expected = self.of_copy(run, [])
        run.expect_same("other days", run.succeed(run.own, self.on_table()), expected)
        run.definitions[f"history of {self.table}"] = (self.on_table(), expected)


# --- the generator ---

@dataclasses.dataclass
class Table:
    name: str
    levels: list
    columns: dict  # the type of each value column
    replaces: bool


class History:
    def __init__(self, seed):
        self.rng = random.Random(f"keeping {seed}")
        self.numbers = itertools.count(1)
        self.tables, self.used = [], set()
        self.default_levels = self.rng.choice(LEVELS) if self.chance(0.5) else None
        self.progress = 0

    def chance(self, share):
        return self.rng.random() < share

    def node(self):
        return self.rng.randrange(NODES)

    def time(self, era=None):
        """Many times lie at or beside the start of a bucket, and many share one."""
        rng = self.rng
        seconds = rng.choice([rng.randrange(ERA_SECONDS), 86400 + rng.randrange(-3600, 3600),
                              rng.randrange(0, ERA_SECONDS, 3600) - rng.randrange(2)])
        return (era or rng.choice(ERAS)) + seconds * SECOND

    def new_time(self, era=None):
        while (at := self.time(era)) in self.used:
            pass
        self.used.add(at)
        return at

    def cutoff(self):
        return self.time(ERAS[int(self.progress * len(ERAS))])

    def value(self, kind):
        number = self.rng.randint(-400, 400)
        text = {"text": "x" * (number % 40), "bool": number > 0,
                "date": f"{2000 + number}-05-06"}.get(
            kind, number if kind.startswith("int") else number / 4)
        return f"{'NULL' if self.chance(0.25) else repr(str(text))}::{kind}"

    def column(self, t):
        return self.rng.choice(list(t.columns))


def create(h, _=None):
    follows = h.default_levels and h.chance(0.7)
    t = Table(f"t{next(h.numbers)}", h.default_levels or h.rng.choice(LEVELS),
              {f"c{next(h.numbers)}": h.rng.choice(TYPES) for _ in range(h.rng.randint(1, 5))},
              h.chance(0.6))
    h.tables.append(t)
    columns = "".join(f", {name} {kind}" for name, kind in t.columns.items())
    form = (", PRIMARY KEY (ts, host, site))" if t.replaces else
            ")« WITH (tsdb.hypertable, tsdb.segmentby = 'host, site')¦»")
    later = [*insert(h, t, 120), *[Keep(t.name, t.levels)] * (not follows)]
    h.rng.shuffle(later)
    return [Change(f"CREATE TABLE {{}} (ts timestamptz({h.rng.choice([3, 6])}) NOT NULL,"
                   f" host text NOT NULL, site text NOT NULL{columns}{form}", t.name), *later]


def insert(h, t, count=30):
    def row():
        host = h.rng.choice(HOSTS)  # the series of the last host end early
        at = h.new_time(ERAS[0] if host == HOSTS[-1] else None)
        return (f"({literal(at)}::timestamptz, '{host}', '{h.rng.choice(['north', 'south'])}', "
                f"{', '.join(map(h.value, t.columns.values()))})")
    names = f"(ts, host, site, {', '.join(t.columns)})"
    return [AfterBoundary(f"INSERT INTO {t.name} {names} SELECT * FROM (VALUES "
                          f"{', '.join(row() for _ in range(count))}) v {names} WHERE ts >= {{}}",
                          t.name)]


def edit(h, t):
    column, start = h.column(t), h.time()
    verb = h.rng.choice([f"DELETE FROM {t.name}",
                         f"UPDATE {t.name} SET {column} = {h.value(t.columns[column])}"])
    return [AfterBoundary(f"{verb} WHERE host = '{h.rng.choice(HOSTS)}' AND ts >= {{}} AND"
                          f" ts >= {literal(start)} AND ts < {literal(start + DAY)}", t.name)]


def remove(h, t):
    text = "TRUNCATE {}" if h.chance(0.2) else (
        f"DELETE FROM {{}} WHERE host = '{h.rng.choice(HOSTS)}'"
        + " AND site = 'north'" * h.chance(0.5))
    return [Change(text, t.name), *insert(h, t)]


def alter(h, t):
    old, new = h.column(t), f"c{next(h.numbers)}"
    action = h.rng.choice(["add", "line", "rename", "drop", "widen"])
    if action == "line" and t.replaces and not DECLARED & set(t.columns.values()):
        t.columns[new] = "float8"
        return [NewField(t.name, new, h.new_time(ERAS[-1] + 9 * DAY), h.node()), *insert(h, t)]
    if action == "rename":
        t.columns[new], text = t.columns.pop(old), f"RENAME {old} TO {new}"
    elif action == "drop" and len(t.columns) > 1:
        del t.columns[old]
        text = f"DROP {old}"
    elif action == "widen" and t.columns[old] in ("int2", "int4", "float4"):
        t.columns[old] = "float8" if t.columns[old] == "float4" or h.chance(0.5) else "int8"
        text = f"ALTER {old} TYPE {t.columns[old]}"
    else:
        t.columns[new] = h.rng.choice(TYPES)
        text = f"ADD {new} {t.columns[new]}"
    return [Change(f"ALTER TABLE {{}} {text}", t.name), *insert(h, t)]


def purge(h, t):
    at = h.cutoff()
    if h.chance(0.6):
        return [Purge(f"SELECT drop_chunks('{t.name}', {literal(at)}::timestamptz)", t.name, at)]
    at = at.replace(hour=0, minute=0, second=0)
    return [Purge(f"DELETE FROM {t.name} WHERE ts < {literal(at)}", t.name, at)]


def expire(h, t):
    last = h.time(h.rng.choice(ERAS[2:]))
    earlier = sorted((min(h.time(), last) for _ in t.levels[1:]), reverse=True)
    return [Expire(Keep(t.name, t.levels), [last, *earlier])]


def disturb(h, t):
    return [h.rng.choice([
        Connect(h.node()), Kill([h.node()]), Aside("CHECKPOINT", h.node()),
        upkeep(f"VACUUM FULL {t.name}", h.node()),
        Aside(f'REFRESH MATERIALIZED VIEW "{t.name}@{h.rng.choice(t.levels)}"', h.node())])]


def aggregates_of(t, column):
    kind = t.columns[column]
    names = (["sum", "avg", "min", "max"] if kind in NUMBERS else
             ["bool_and", "bool_or"] if kind == "bool" else ["min", "max"] * (kind == "date"))
    ends = [f"«{name}({column}{by})¦(array_agg({column} ORDER BY ts {order}){nulls})[1]»"
            for name, order in (("first", "ASC"), ("last", "DESC"))
            for by, nulls in ((", ts", ""), ("", f" FILTER (WHERE {column} IS NOT NULL)"))]
    scaled = [f"{name}({column} * 2.5)" for name in names if kind in NUMBERS]
    return [*(f"{name}({column})" for name in ["count", *names]), *scaled, *ends]


def select(keys, values, conditions):
    items = ", ".join(f"{item} AS x{i}" for i, item in enumerate([*keys, *values]))
    places = ", ".join(str(i + 1) for i in range(len(keys)))
    return (f"SELECT {items} FROM {{}} WHERE {' AND '.join(['true', *conditions])}"
            + f" GROUP BY {places}" * bool(keys))


def query(h, t):
    rng, column = h.rng, h.column(t)
    start, end = sorted([h.time(), h.time()])
    buckets = [rng.choice(BUCKETS)] * h.chance(0.65)
    keys = buckets + rng.sample(["host", "site", "upper(host)"], rng.randrange(3))
    conditions = [f"@ >= {literal(start)}"] * (not buckets or h.chance(0.6))
    conditions += [f"@ < {literal(end)}"] * h.chance(0.5)
    conditions += [rng.choice(["host = 'd'", "host <> 'a'", "ascii(host) > 97"])] * h.chance(0.3)
    if keys and h.chance(0.1):
        return Compare(select([], keys, conditions).replace("SELECT", "SELECT DISTINCT"), t.name)
    values = ["count(*)", "min(ts)", "max(ts)", *aggregates_of(t, column),
              "«last(host, ts)¦(array_agg(host ORDER BY ts DESC))[1]»"]
    if h.chance(0.2):
        conditions.append(f"{column} IS NOT NULL")
    else:
        values += aggregates_of(t, h.column(t))
    if not buckets and h.chance(0.5):
        values = ["max(ts)", aggregates_of(t, column)[-2]]  # the newest rows can answer these
    text = select(keys, rng.sample(values, rng.randint(1, min(4, len(values)))), conditions)
    if buckets and h.chance(0.3):
        text += (f" ORDER BY 1 {rng.choice(['ASC', 'DESC'])}"
                 + "".join(f", {i + 1}" for i in range(1, len(keys))) + " LIMIT 40")
    return Compare(text, t.name, h.chance(0.8))


def query_of_rows(h, t):
    column, since = h.column(t), f"ts >= {literal(h.time())}"
    return Compare(h.rng.choice([
        f"SELECT ts, {column} FROM {{}} WHERE {since}", "SELECT count(*) FROM {}",
        f"SELECT ts FROM {{}} ORDER BY ts DESC LIMIT {h.rng.choice([1, 5, 100])}",
        "SELECT host, max(ts) FROM {} GROUP BY 1", "SELECT DISTINCT host FROM {}",
        f"SELECT count(*) FROM {{}} WHERE {since} AND {column} IS NULL",
        f"SELECT count(DISTINCT {column}) FROM {{}} WHERE {since}",
    ]), t.name, h.chance(0.8), needs_rows=True)


def days(t):
    values = [value for column in t.columns for value in aggregates_of(t, column)]
    return CompareDays(select(["time_bucket('1 day', @)", "host", "site"], ["count(*)", *values],
                              []), t.name)


ROUND = {insert: 3, edit: 2, remove: 1, alter: 4, purge: 4, disturb: 3, create: 1}


def steps_of(seed, _oracle):
    """Expiry takes up to five seconds, so a history waits for it once."""
    h = History(seed)
    first = [create(h), [Keep(None, h.default_levels)] * bool(h.default_levels)]
    h.rng.shuffle(first)
    steps = [Connect(h.node()), *first[0], *first[1]]
    expiry_round = h.rng.randrange(ROUNDS // 4, 3 * ROUNDS // 4)
    for number in range(ROUNDS):
        h.progress, t = number / ROUNDS, h.rng.choice(h.tables)
        action, = h.rng.choices(list(ROUND), list(ROUND.values()))
        steps += (expire if number == expiry_round else action)(h, t)
        steps += [days(t), *(query(h, t) for _ in range(4)), query_of_rows(h, t)]
    return steps + [days(t) for t in h.tables]
