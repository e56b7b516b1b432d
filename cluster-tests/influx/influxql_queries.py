# SPDX-License-Identifier: Apache-2.0
"""Irregular points and random queries, on which InfluxDB 1.6 and a node must agree.

InfluxDB's answer depends on the order of its iterators in these ties, so no query meets one:

  - rows of several series with the same time, in one series of the result
  - mode() of values that are equally frequent, other than booleans
  - the row that percentile() takes among equal values
  - sample() of fewer points than there are

InfluxDB 1.6 also has defects that a node does not copy, so no query meets these either:

  - it ends the whole result at a bucket in which percentile() has no rank
  - abs() returns a negative integer unchanged
  - GROUP BY time() without a start overflows if it has an offset, a zone or a transformation
  - top(), bottom(), sample() and distinct() ignore ORDER BY time DESC within a bucket
  - top() and bottom() under a LIMIT read only that many points
  - integral() mixes up the series of a result, miscounts integers in buckets, and misplaces DESC
  - a subquery's bucket that starts before the outer range ends the whole result
  - the columns and times of a subquery fall apart if the outer query joins its series
"""

import datetime
import random
from collections.abc import Callable

SECOND = 10**9
HOUR = 3600 * SECOND
START = 1711756800 * SECOND  # 2024-03-30; the clocks of Europe change on the next day
SPAN = 72 * HOUR
MEASUREMENTS = {"cpu": 500, "mem": 200, "disk io": 60}
HOSTS = ["a", "b", "c d", "e,f", "it's"]
REGIONS = ["eu", "us", None]
UNIQUE = ["f", "n"]  # no value comes twice
NUMBERS = [*UNIQUE, "g", "k"]
FIELDS = [*NUMBERS, "s", "ok"]
WIDTHS = ["30m", "1h", "90m", "2h", "6h", "7h", "1d", "1w"]
ZONES = ["Europe/Berlin", "America/New_York", "Asia/Kolkata"]


def escaped(text: str) -> str:
    return text.replace(",", "\\,").replace(" ", "\\ ")


def quoted(text: str) -> str:
    return "'" + text.replace("'", "\\'") + "'"


def lines(seed: int) -> str:
    """Floats are multiples of 1/64, so their sums do not depend on the order."""
    r = random.Random(seed)
    found = []
    for name, count in MEASUREMENTS.items():
        minutes = r.sample([m for m in range(SPAN // (60 * SECOND)) if m // 400 % 4 != 2], count)
        floats, integers = r.sample(range(-3000, 9000), count), r.sample(range(-500, 2000), count)
        for i, minute in enumerate(minutes):
            host, region = r.choice(HOSTS), r.choice(REGIONS)
            tags = f",host={escaped(host)}" + (f",region={region}" if region else "")
            tags += f",rack=r{r.randrange(3)}" if name == "cpu" and r.random() < 0.7 else ""
            values = {"f": (0.85, floats[i] / 64), "n": (0.7, f"{integers[i]}i"),
                      "g": (0.3 if host != "b" else 0, r.randrange(-2, 6) / 2),
                      "k": (0.5 if name != "mem" else 0, f"{r.randrange(-1, 5)}i"),
                      "s": (0.3, r.choice(['"up"', '"down"', '""', r'"a \"b\", c"'])),
                      "ok": (0.3, r.choice(["true", "false"]))}
            fields = [f"{key}={v}" for key, (share, v) in values.items() if r.random() < share]
            time = START + minute * 60 * SECOND + r.choice([0, 0, r.randrange(60 * SECOND)])
            found.append(f"{escaped(name)}{tags} {','.join(fields or ['ok=true'])} {time}")
    return "\n".join(found)


class Queries:
    def __init__(self, seed: int):
        self.r = random.Random(seed)

    def pick(self, *choices: str) -> str:
        return self.r.choice(choices)

    def maybe(self, share: float, text: str) -> str:
        return text if self.r.random() < share else ""

    # --- conditions ---

    def instant(self, ns: int) -> str:
        time = datetime.datetime.fromtimestamp(ns // SECOND, datetime.timezone.utc)
        return self.pick(f"{ns}", f"{ns // 10**6}ms", f"{ns // SECOND + 3600}s - 1h",
                         time.strftime("'%Y-%m-%dT%H:%M:%SZ'"),
                         time.strftime("'%Y-%m-%dT%H:%M:%S.5+02:00'"),
                         time.strftime("'%Y-%m-%dT%H:%M:%SZ' + 90m"),
                         time.strftime("'%Y-%m-%d 12:%M:%S'"), time.strftime("'%Y-%m-%d'"))

    def times(self, ends: int) -> list[str]:
        """'ends' is 1 if the range needs an end, and 2 if it also needs a start."""
        first = START + self.r.randrange(-4 * 60, 60 * 60) * 60 * SECOND
        last = first + self.r.randrange(60, 50 * 60) * 60 * SECOND
        return [self.maybe(1 if ends > 1 else 0.85, f"time {self.pick('>', '>=')} "
                           f"{self.instant(first)}"),
                self.maybe(1 if ends > 0 else 0.7,
                           f"time {self.pick('<', '<=')} {self.instant(last)}")]

    def tag_test(self) -> str:
        equal, match = self.pick("=", "=", "!=", "<>"), self.pick("=~", "=~", "!~")
        return self.pick(
            f"host {equal} {quoted(self.r.choice(HOSTS))}", f"\"region\"::tag {equal} 'eu'",
            f"region {equal} ''", f"rack {equal} 'r1'", f"absent {equal} {self.pick('', 'x')!r}",
            f"host {match} /^(a|c d|e\\,f)$/", f"host {match} /[bc]/", f"region {match} /^eu$/",
            f"region {match} /.*/", f"rack {match} /(?i)R[02]|^$/")

    def field_test(self) -> str:
        order = self.pick("<", "<=", ">", ">=", "=", "!=")
        return self.pick(
            f"f {order} {self.r.randrange(-20, 100)}", f"n {order} {self.r.randrange(900)}.5",
            f"g {order} 1.0", f"k {order} 2", f"3 {order} k", f"f {order} n", f"k {order} g",
            f"f * 2 + k {order} 50", f"n % 3 {order} 1", f"f {order} 10 * 4", f"abs(f) {order} 30",
            f"s {self.pick('=', '!=')} 'up'", "s = ''", f"s {self.pick('=~', '!~')} /o|b/",
            f"ok = {self.pick('true', 'false')}", "f = 'text'", "'us' = region")

    def condition(self, fields: float, depth: int = 0) -> str:
        if depth < 2 and self.r.random() < 0.3:
            left, right = self.condition(fields, depth + 1), self.condition(fields, depth + 1)
            return f"({left} {self.pick('AND', 'OR')} {right})"
        return self.field_test() if self.r.random() < fields else self.tag_test()

    @staticmethod
    def where(*parts: str) -> str:
        return " WHERE " + " AND ".join(p for p in parts if p) if any(parts) else ""

    def filter(self, ends: int = 0) -> str:
        return self.where(self.maybe(0.5, self.condition(0.4)), *self.times(ends))

    # --- clauses ---

    def source(self) -> str:
        return self.pick(*["cpu"] * 8, "mem", '"disk io"', "cpu, mem", "/^(cpu|d)/", "/./",
                         "autogen.cpu", 'generated.autogen."mem"', "generated..cpu", "absent")

    def tags(self) -> str:
        return self.pick("", "", "", "host", "host", "region", "region, host", "*", "/^r/",
                         "absent", '"host"::tag')

    def interval(self) -> str:
        offset = self.maybe(0.2, self.pick(", 15m", ", -20m", ", 25h"))
        return f"time({self.r.choice(WIDTHS)}{offset})"

    @staticmethod
    def group(*parts: str) -> str:
        return " GROUP BY " + ", ".join(p for p in parts if p) if any(parts) else ""

    def fill(self) -> str:
        option = self.pick("null", "none", "0", "-2.5", "previous", "linear")
        return self.maybe(0.7, f" fill({option})")

    def page(self, order: float = 0.25) -> str:
        offset = self.maybe(0.4, f" OFFSET {self.r.randrange(5)}")
        limit = f" LIMIT {self.r.randrange(4, 9)}{offset}"
        return self.maybe(order, " ORDER BY time DESC") + self.maybe(0.3, limit)

    def zone(self) -> str:
        return self.maybe(0.15, f" tz('{self.r.choice(ZONES)}')")

    # --- columns ---

    def arithmetic(self, x: str, y: str) -> str:
        return self.pick(
            f"{x} {self.pick('+', '-', '*', '/')} {y}", f"{x} * -1 + 100", f"100 / {x}", f"-{x}",
            f"({x} + 1.5) * {y}", f"{x} / 0", f"{self.pick('sqrt', 'sin', 'atan')}({x})",
            f"pow({x}, 2)", f"atan2({x}, {y})", f"ln(abs({x} * 1.0) + 1)", f"log({x} * {x} + 1, 4)")

    def raw_column(self) -> str:
        x, y = self.r.choice(NUMBERS), self.r.choice(NUMBERS)
        return self.pick(*FIELDS, "host", "region", "absent", "n::float", "f::integer", "k::field",
                         self.arithmetic(x, y), self.arithmetic(x, y), f"{x} % 3", "n & 6 | k ^ 1",
                         f"{self.pick('round', 'floor', 'ceil')}({x})")

    def selector(self) -> str:
        return self.pick(f"{self.pick('min', 'max')}({self.r.choice(NUMBERS)})",
                         f"{self.pick('first', 'last')}({self.r.choice(FIELDS)})",
                         f"percentile({self.r.choice(UNIQUE)}, {self.pick('50', '75', '99.9')})")

    def number_call(self, fields: list[str] = NUMBERS) -> str:
        name = self.pick("mean", "mean", "sum", "count", "min", "max", "first", "last", "spread",
                         "median", "stddev")
        return f"{name}({self.r.choice(fields)})"

    def call(self) -> str:
        return self.pick(self.number_call(), self.number_call(), self.selector(),
                         self.arithmetic(self.number_call(), self.number_call()),
                         self.pick(f"count({self.r.choice(FIELDS)})", "mean(absent)", "max(ok)",
                                   f"count(distinct({self.r.choice(FIELDS)}))", "mode(ok)",
                                   f"mode({self.r.choice(UNIQUE)})", "percentile(g, 75) + sum(g)"))

    def transformation(self, x: str) -> str:
        unit = self.maybe(0.6, self.pick(", 1s", ", 1m", ", 1d"))
        sign = self.maybe(0.4, "non_negative_")
        return self.pick(f"{sign}derivative({x}{unit})", f"{sign}difference({x})",
                         f"moving_average({x}, {self.r.randrange(2, 5)})", f"cumulative_sum({x})",
                         f"elapsed({x}{unit})") + self.maybe(0.2, " * 8")

    def several(self, column: Callable[[], str]) -> str:
        return ", ".join(column() + self.maybe(0.2, f" AS c{i}")
                         for i in range(self.r.choice([1, 1, 2, 3])))

    # --- statements ---

    def raw(self) -> str:
        columns = self.pick(*[self.several(self.raw_column)] * 4, "*", "/^[fg]/, host", "*::field",
                            "time AS t, f")
        return (f"SELECT {columns} FROM {self.source()}{self.filter()}{self.group(self.tags())}"
                f"{self.page()}{self.zone()}")

    def aggregated(self) -> str:
        columns = self.pick(*[self.several(self.call)] * 6, "mean(*)", "count(*) AS c",
                            "last(/^[fs]/)")
        return (f"SELECT {columns} FROM {self.source()}{self.filter()}{self.group(self.tags())}"
                f"{self.maybe(0.1, ' fill(7)')}{self.page()}")

    def bucketed(self) -> str:
        columns = self.pick(*[self.several(self.call)] * 8, "max(*)")
        interval, zone = self.interval(), self.zone()
        where = self.filter(2 if zone or "," in interval else 1)
        return (f"SELECT {columns} FROM {self.source()}{where}"
                f"{self.group(interval, self.tags())}{self.fill()}{self.page()}{zone}")

    def selected(self) -> str:
        rank = self.pick("top", "bottom")
        others = self.maybe(0.5, self.pick(", host", ", s, region", ", f * 2"))
        columns = self.pick(
            self.selector() + others, f"{rank}({self.r.choice(NUMBERS)}, 3){others}",
            f"{rank}({self.r.choice(UNIQUE)}, {self.pick('host', 'region, host')}, 2)",
            f"sample(f, 1000){others}", f"distinct({self.r.choice(FIELDS)})")
        interval = self.maybe(0.5, self.interval())
        page = self.page(0 if columns.startswith(("sample", "distinct")) else 0.25)
        return (f"SELECT {columns} FROM {self.source()}{self.filter(2 if ',' in interval else 1)}"
                f"{self.group(interval, self.tags())}{'' if columns.startswith(rank) else page}")

    def integrated(self) -> str:
        interval = self.maybe(0.5, self.interval())
        field = self.r.choice(["f", "g"] if interval else NUMBERS)
        return (f"SELECT integral({field}{self.maybe(0.5, ', 1h')}) FROM cpu{self.filter(1)}"
                f"{self.group(interval)}{self.page(0)}")

    def transformed(self) -> str:
        if self.r.random() < 0.35:
            columns = self.several(lambda: self.transformation(self.r.choice(NUMBERS)))
            return (f"SELECT {columns} FROM {self.source()}{self.filter()}"
                    f"{self.group(self.tags())}{self.page()}")
        columns = self.several(lambda: self.transformation(self.number_call()))
        return (f"SELECT {columns}{self.maybe(0.2, ', max(f)')} FROM {self.source()}"
                f"{self.filter(2)}{self.group(self.interval(), self.tags())}{self.fill()}"
                f"{self.page()}")

    def paged_series(self) -> str:
        columns, interval = self.r.choice([("f", ""), ("sum(n)", ""), ("max(g)", "time(1d)")])
        where = self.where(self.maybe(0.4, self.tag_test()), *self.times(1))
        return (f"SELECT {columns} FROM {self.source()}{where}{self.group(interval, 'host')}"
                f"{self.page()} SLIMIT {self.r.randrange(1, 4)}"
                f"{self.maybe(0.5, f' SOFFSET {self.r.randrange(4)}')}")

    def nested(self) -> str:
        by_host = self.maybe(0.5, "host")
        test = self.where(self.maybe(0.4, self.condition(0.3)))
        hours = self.group(f"time({self.pick('30m', '90m', '2h', '6h', '1d')})", "host")
        first = self.pick("sum(f)", "max(g) * 2", "difference(last(f))")
        second = f", {self.pick('max(n)', 'count(n)')} AS y" if by_host else ""
        inner = self.pick(
            f"SELECT f AS x, n + k AS y FROM {self.source()}{test} GROUP BY host",
            *[f"SELECT {first} AS x{second} FROM {self.source()}{test}{hours}"] * 2,
            f"SELECT x * 2 AS x, y FROM (SELECT max(f) AS x{second} FROM cpu{hours}) "
            f"{self.group(by_host)}")
        start = START + self.r.randrange(2) * 24 * HOUR
        where = self.where(self.maybe(0.4, self.pick("x > 20", "y <= 300", "host != 'a'")),
                           f"time >= {start}", self.times(1)[1])
        name = self.pick("sum", "mean", "count", "max", "min", "median", "spread")
        call = f"{name}({self.pick('x', 'y' if by_host else 'x')})"
        rows = f"SELECT {self.pick('x', 'x, y', 'x + y', '*')} FROM ({inner}){where} GROUP BY host"
        return self.pick(
            f"SELECT {call} FROM ({inner}){where}{self.group(by_host)}",
            f"SELECT {call} FROM ({inner}){where}{self.group(self.interval(), by_host)}"
            f"{self.fill()}", *[rows] * bool(by_host))

    def shown(self) -> str:
        source = self.maybe(0.6, f" FROM {self.pick('cpu', 'mem, cpu', '/^[cd]/', 'absent')}")
        where = self.where(self.maybe(0.5, self.condition(0)))
        keys = self.pick("= host", '= "region"', "IN (rack, host)", "=~ /^r/", "!= host", "!~ /k/")
        page = self.maybe(0.3, " LIMIT 2" + self.maybe(0.5, " OFFSET 1"))
        return "SHOW " + self.pick(
            f"TAG VALUES{source} WITH KEY {keys}{where}{page}", f"TAG KEYS{source}{where}{page}",
            f"FIELD KEYS{source}", f"SERIES{source}{where}",
            f"MEASUREMENTS{self.maybe(0.5, ' WITH MEASUREMENT =~ /(?i)C|m/')}{page}")

    def statement(self) -> str:
        kinds = {self.raw: 4, self.aggregated: 3, self.bucketed: 5, self.selected: 3,
                 self.transformed: 3, self.paged_series: 1, self.integrated: 1, self.nested: 3,
                 self.shown: 1}
        return self.r.choices(list(kinds), list(kinds.values()))[0]()
