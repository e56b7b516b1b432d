# SPDX-License-Identifier: Apache-2.0
"""The tables of the comparison, their random rows, and a random history of changes.

Each column has a kind, which tells the generator what it may do with the values:

    int    an integer of any width, small enough for a few sums and products
    num    a finite numeric
    float  a finite float with few bits, so that sums are exact in any order
    real   any finite float
    odd    a "float", NaN or an infinity
    text, bool, bytes, time (timestamptz), date, span (interval)
"""

import dataclasses
import datetime

UTC = datetime.timezone.utc
# Shortly before the clocks change in Europe, in the United States and on Lord Howe Island.
STARTS = [datetime.datetime(2025, 3, 29, 18, tzinfo=UTC),
          datetime.datetime(2025, 10, 25, 15, tzinfo=UTC),
          datetime.datetime(2025, 11, 1, 21, tzinfo=UTC),
          datetime.datetime(2025, 4, 5, 6, tzinfo=UTC),
          datetime.datetime(2023, 12, 31, 9, tzinfo=UTC),
          datetime.datetime(1969, 12, 31, 12, tzinfo=UTC)]
HOSTS = ["app-1", "app-2", "App_3", "store-1", "größe-7", "節点"]
REGIONS = ["north", "south", "West", "", None]
SERVICES = ["api", "login", "queue"]
MESSAGES = ["GET /orders/{} done", "PUT /users/{}/name", "retry {} of 9", "  spaces {}  ", "",
            "50% of {}_000", "it's {} o'clock", "ÄRGER №{}", "a\\b{}", "slow QUERY {}", None]
ODD = [float("nan"), float("inf"), float("-inf"), -0.0, 0.0]


@dataclasses.dataclass(frozen=True)
class Table:
    name: str
    columns: list  # (name, SQL type, kind), without the time
    tags: list
    primary: list
    unique: list  # the columns that identify a row, with the time last
    time: str = "ts"

    def all_columns(self):
        return [(self.time, "timestamptz", "time"), *self.columns, *self.tags]

    def definition(self, postgres):
        def listed(columns):
            return ", ".join(
                f"{name} {sql_type}" + (" NOT NULL" if name in ("ts", *self.primary) else "")
                for name, sql_type, _ in columns)
        primary = ", ".join(self.primary)
        if postgres:
            return (f"CREATE TABLE {self.name} ({listed(self.all_columns())},"
                    f" UNIQUE ({primary}, ts))")
        return (f"CREATE TABLE {self.name} ({listed(self.all_columns()[:-len(self.tags)])})"
                f" TAGS ({listed(self.tags)}) PRIMARY TAGS ({primary})")


METRICS = Table(
    "metrics",
    [("load", "float8", "float"), ("heat", "float4", "float"), ("procs", "int4", "int"),
     ("sent", "int8", "int"), ("fan", "int2", "int"), ("busy", "bool", "bool"),
     ("ratio", "float8", "odd")],
    [("host", "text", "text"), ("region", "text", "text"), ("rack", "int4", "int")],
    ["host"], ["host", "ts"])
LOGS = Table(
    "logs",
    [("message", "text", "text"), ("status", "int4", "int"), ("took", "float8", "real"),
     ("token", "bytea", "bytes"), ("level", "varchar(8)", "text")],
    [("host", "text", "text"), ("service", "text", "text")],
    ["host", "service"], ["ts"])
SITES = Table(
    "sites",
    [("rain", "float8", "float"), ("visitors", "int4", "int"), ("checked", "timestamptz", "time")],
    [("site", "int4", "int"), ("outdoor", "bool", "bool"), ("height", "float8", "float")],
    ["site"], ["site", "ts"])
TABLES = [METRICS, LOGS, SITES]


def literal(value):
    if value is None:
        return "NULL"
    if isinstance(value, bytes):
        return f"'\\x{value.hex()}'"
    if isinstance(value, datetime.datetime):
        return f"'{value.isoformat(' ')}'"
    text = {"nan": "NaN", "inf": "Infinity", "-inf": "-Infinity"}.get(str(value), str(value))
    return "'" + text.replace("'", "''") + "'"


class Data:
    """Random rows around one start time. 'values' has some values of each column.

    A scale above 1 multiplies the metrics and gives most of them to one host.

    The generator of queries works on any object that has 'rng', 'start', time(), 'values',
    sample() and the following attributes.
    """

    tables = [METRICS, METRICS, *TABLES]
    small_tables = [SITES, SITES, LOGS]  # for joins and correlated subqueries
    join_columns = ("ts", "host", "site", "procs", "ratio")

    def __init__(self, rng, start=None, scale=1):
        self.rng = rng
        self.scale = scale
        self.start = rng.choice(STARTS) if start is None else STARTS[start]
        self.tags = {host: (host, rng.choice(REGIONS), rng.choice([1, 2, 2, 3, 10, None]))
                     for host in HOSTS}
        self.sites = [(site, rng.choice([True, False, None]), self.maybe(rng.randint(-8, 900) / 2))
                      for site in (1, 2, 3, -4)]
        self.log_times = rng.sample(range(0, 30 * 3600 * 1000, 37), 1000)
        self.values = {}

    def maybe(self, value, nulls=0.12):
        return None if self.rng.random() < nulls else value

    def time(self, **offset):
        return self.start + datetime.timedelta(**offset)

    def sample(self, kind):
        column = {"float": "load", "real": "took", "odd": "ratio", "bytes": "token", "time": "ts",
                  "text": self.rng.choice(["host", "message", "service"])}[kind]
        return self.rng.choice(self.values[column])

    def metrics_row(self):
        r = self.rng
        host = r.choice(HOSTS[:5] + HOSTS[:1] * (self.scale - 1))
        step = r.randrange(90 * self.scale**2) / self.scale**2
        silent = host == "app-2" and 20 <= step < 40  # whole hours of nulls
        return (self.time(minutes=20 * step), None if silent else self.maybe(r.randint(0, 400) / 4),
                self.maybe(r.randint(-40, 160) / 2), self.maybe(r.randint(0, 60), 0.03),
                r.randint(-500, 9000), self.maybe(r.randint(-3, 12)), self.maybe(r.random() < 0.3),
                self.maybe(r.choice(ODD) if r.random() < 0.06 else r.randint(-8, 16) / 8),
                *self.tags[host])

    def logs_row(self):
        r = self.rng
        message = r.choice(MESSAGES)
        return (self.time(milliseconds=self.log_times.pop()),
                message and message.format(r.randint(0, 12)),
                self.maybe(r.choice([200, 200, 204, 301, 404, 500, 503])),
                self.maybe(round(r.expovariate(0.02), 3)), self.maybe(r.randbytes(r.randrange(3))),
                self.maybe(r.choice(["info", "info", "warn", "error"])),
                r.choice(HOSTS[1:]), r.choice(SERVICES))

    def sites_row(self):
        r = self.rng
        return (self.time(hours=12 * r.choice([r.randint(-2, 4), r.randint(-400, 400)])),
                self.maybe(r.choice([0, 0, r.randint(1, 99) / 8])), self.maybe(r.randint(0, 20)),
                self.maybe(self.time(seconds=r.randint(-10**7, 10**7)), 0.3), *r.choice(self.sites))

    def insert(self, table, count):
        """Later rows replace earlier ones of the same series and time."""
        names = [name for name, _, _ in table.all_columns()]
        key = [names.index(name) for name in ("ts", *table.primary)]
        made = (getattr(self, f"{table.name}_row")() for _ in range(count))
        rows = list({tuple(row[i] for i in key): row for row in made}.values())
        for name, values in zip(names, zip(*rows)):
            self.values.setdefault(name, []).extend(v for v in values[:20] if v is not None)
        text = f"INSERT INTO {table.name} VALUES " + ", ".join(
            f"({', '.join(map(literal, row))})" for row in rows)
        changes = ", ".join(f"{name} = excluded.{name}" for name, _, _ in table.columns)
        return text, f"{text} ON CONFLICT ({', '.join(table.primary)}, ts) DO UPDATE SET {changes}"

    def delete(self):
        r = self.rng
        low = r.randrange(1800)
        period = (f"ts >= {literal(self.time(minutes=low))}"
                  f" AND ts < {literal(self.time(minutes=low + r.randint(1, 200)))}")
        host = f"host = {literal(r.choice(HOSTS))}"
        text = "DELETE FROM " + r.choice([
            f"metrics WHERE {period}", f"metrics WHERE {period} AND {host}", f"logs WHERE {period}",
            f"logs WHERE {host} AND service = 'api'", f"sites WHERE site = 2 AND {period}"])
        return text, text

    def update(self):
        host = self.rng.choice(HOSTS[:5])
        self.tags[host] = (host, self.rng.choice(REGIONS), self.rng.choice([1, 4, None]))
        text = "UPDATE metrics SET region = {1}, rack = {2} WHERE host = {0}".format(
            *map(literal, self.tags[host]))
        return text, text

    def history(self, uncommitted=False):
        """Pairs of statements for Tidemark and for PostgreSQL; the second may be None.

        With 'uncommitted', the last changes are those of a transaction that stays open.
        """
        for table in TABLES:
            yield table.definition(False), table.definition(True)
        for last in (False, False, True):
            if last and uncommitted:
                yield "BEGIN", "BEGIN"
            for table, count in zip(TABLES, (130 * self.scale, 45, 10)):
                yield self.insert(table, count)
            for _ in range(self.rng.randrange(3)):
                yield self.delete()
            if self.rng.random() < 0.3:
                yield self.update()
            if self.rng.random() < 0.5 and not (last and uncommitted):
                yield "CHECKPOINT", None
