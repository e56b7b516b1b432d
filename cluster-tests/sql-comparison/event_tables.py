# SPDX-License-Identifier: Apache-2.0
"""A wide hypertable of events, two ordinary tables with keys, and a random history of changes.

A few sites have most events, and the others have short series. The rows arrive in several pieces,
by time, by site or in no order. The floats have few bits, so their sums are exact in any order.
"""

import collections
import datetime
import json
import random
from collections.abc import Callable, Iterator
from typing import Any

from tables import UTC, literal

# Rows of the hypertable. The seeds take turns. The largest has series of several blocks.
SIZES = [600, 1500, 300, 14000, 900, 40, 500, 2500, 200, 700, 5000, 400, 1100, 150, 800, 350, 1000]
START = datetime.datetime(2026, 1, 30, tzinfo=UTC)
MAXIMA = {"smallint": 2**15 - 1, "int": 2**31 - 1, "bigint": 2**63 - 1}
PREFIXES = ["https://shop.example/catalog/item?id=", "https://shop.example/catalog/items/",
            "http://www.news.example/2026/01/", "https://пример.example/каталог/товар/",
            "https://www.Search.example/?q=50%25_off&from="]
WORDS = ["Купить", "купить", "недорого", "Größe", "節点", "🙂", "winter", "Winter", "boots", "it's",
         "50%", "a_b", "a\\b", "aaaaaaaaab", "delivery and returns", "—"]
KINDS = ["view"] * 12 + ["click"] * 5 + ["paid", "Paid", ""]
NEVER_NULL = ("ts", "n")
STAGE_COUNT = 4

# A statement for Tidemark, one for PostgreSQL, and the input of a COPY. Each may be missing.
Step = tuple[str | None, str | None, str | None]


def on_both(text: str, data: str | None = None) -> Step:
    return text, text, data


def csv_field(value: Any) -> str:
    if isinstance(value, str):
        return '"' + value.replace('"', '""') + '"'
    return "" if value is None else str(value)


class Events:
    """The column n identifies a row. So does ts, unless 'has_ties'."""

    def __init__(self, rng: random.Random, size: int) -> None:
        self.rng = r = rng
        self.size = size
        self.has_ties = self.chance(0.5)
        self.step = datetime.timedelta(seconds=r.choice([0.001, 8, 8, 4_000_000 // size]))
        self.site_count = r.choice([3, 5 + size // 40, size // 4])
        self.users = [r.getrandbits(64) - 2**63 for _ in range(size // r.choice([2, 10]))]
        self.urls = [self.url() for _ in range(r.choice([5, size // 4, 2 * size]))]
        self.types: dict[str, str] = {}
        self.makers: dict[str, Callable[[int], Any]] = {}
        self.null_shares: dict[str, float] = {}
        self.samples: dict[str, list[Any]] = collections.defaultdict(list)
        self.declare_columns()
        self.pieces = self.divide(r.randint(3, 7))

    def chance(self, share: float) -> bool:
        return self.rng.random() < share

    def skewed(self, count: int) -> int:
        return int(count * self.rng.random() ** 3)

    # --- columns ---

    def url(self) -> str:
        r = self.rng
        tail = "&path=/каталог/boots" * r.choice([15, 250]) if self.chance(0.01) else ""
        return f"{r.choice(PREFIXES)}{r.getrandbits(r.choice([4, 32, 128])):x}{tail}"

    def words(self, count_max: int) -> str:
        return " ".join(self.rng.choices(WORDS, k=self.rng.randint(0, count_max)))

    def document(self) -> str:
        r = self.rng
        members = [("terminal", r.choice(["Berlin", "Köln", None])), ("weight", r.randrange(9)),
                   ("status", r.sample(["late", "urgent", "lost"], r.randrange(3))),
                   ("from", {"page": r.choice(PREFIXES)})]
        return json.dumps(dict(members[r.randrange(2):r.randint(1, 4)]))

    def declare(self, name: str, sql_type: str, make: Callable[[int], Any]) -> None:
        self.types[name], self.makers[name] = sql_type, make
        self.null_shares[name] = 0 if name in NEVER_NULL else self.rng.choice(
            [0, 0, 0, 0, 0.002, 0.1, 0.1, 0.9 if name[-1].isdigit() else 0.4])

    def declare_filler(self) -> str:
        r = self.rng
        name, k = f"c{len(self.types)}", r.randint(2, 300)
        self.declare(name, *r.choice([
            ("smallint", lambda n: 0), ("smallint", lambda n: k * self.chance(0.01)),
            ("int", lambda n: n % k - 1), ("int", lambda n: n // k),
            ("bigint", lambda n: r.getrandbits(40)), ("text", lambda n: WORDS[n * k % 7]),
            ("text", lambda n: self.urls[n // k % len(self.urls)])]))
        return name

    def declare_columns(self) -> None:
        r = self.rng
        edge_type, sign = r.choice(list(MAXIMA)), r.choice([1, -1])
        sites = [r.choice([0, 0, 0, 1]) if self.chance(0.6) else self.skewed(self.site_count)
                 for _ in range(self.size)]
        self.declare("ts", "timestamptz", lambda n: START + self.step * (n - n % 3 * self.has_ties))
        self.declare("n", "int", lambda n: n)
        self.declare("site", "int", lambda n: sites[n])
        self.declare("day", "date", lambda n: (START + self.step * n).date())
        self.declare("visitor", "bigint", lambda n: self.users[self.skewed(len(self.users))])
        self.declare("token", "bigint", lambda n: r.getrandbits(64) - 2**63)
        self.declare("basket", "int", lambda n: n // 6 + r.randrange(3))
        self.declare("width", "smallint", lambda n: r.choice([0, 360, 1366, 1920, n % 2000]))
        self.declare("edge", edge_type, lambda n: sign * (
            MAXIMA[edge_type] - r.randint(20, 90) if self.chance(0.02) else n % 50))
        self.declare("took", "float8", lambda n: r.randint(-8, 4000) / 8)
        self.declare("price", "numeric(12, 2)", lambda n: r.randrange(9000) / 100)
        self.declare("mobile", "bool", lambda n: self.chance(0.2))
        self.declare("kind", "text", lambda n: "lost" if self.chance(0.003) else r.choice(KINDS))
        self.declare("url", "text", lambda n: r.choice(self.urls))
        self.declare("title", "text", lambda n: self.words(12))
        self.declare("phrase", "text", lambda n: self.words(3) if self.chance(0.15) else "")
        self.declare("payload", "jsonb", lambda n: self.document())
        for _ in range(r.choice([2, 6, 15, 90 if self.size <= 600 else 4])):
            self.declare_filler()

    def value(self, name: str) -> str:
        """A literal that the column probably holds."""
        return literal(self.rng.choice(self.samples[name] or [self.makers[name](0)]))

    # --- the history ---

    def divide(self, count: int) -> list[list[int]]:
        numbers = list(range(self.size))
        numbers.sort(key=self.rng.choice([int, self.makers["site"], lambda n: self.rng.random()]))
        ends = sorted(self.rng.sample(range(1, self.size), count - 1))
        return [numbers[first:end] for first, end in zip([0, *ends], [*ends, self.size])]

    def write_piece(self) -> Step:
        numbers = self.pieces.pop(0)
        columns = []
        for name, make in self.makers.items():
            share = self.null_shares[name]
            columns.append([None if share and self.chance(share) else make(n) for n in numbers])
            if known := [value for value in columns[-1] if value is not None]:
                self.samples[name] += [min(known), max(known), *self.rng.choices(known, k=8)]
        if len(numbers) < 100:
            return on_both("INSERT INTO events VALUES " + ", ".join(
                f"({', '.join(map(literal, row))})" for row in zip(*columns)))
        return on_both("COPY events FROM STDIN (FORMAT csv)",
                       "".join(",".join(map(csv_field, row)) + "\n" for row in zip(*columns)))

    def add_column(self) -> Step:
        name = self.declare_filler()
        return on_both(f"ALTER TABLE events ADD COLUMN {name} {self.types[name]}"
                       + f" DEFAULT {self.value(name)}" * self.chance(0.4))

    def change(self) -> Step:
        r = self.rng
        first = START + self.step * r.randrange(self.size)
        period = f"ts BETWEEN {literal(first)} AND {literal(first + self.step * (self.size // 15))}"
        extreme = r.choice(["ts", "edge", "token", "took"])
        where = r.choice([
            period, f"site = 0 AND {period}", f"site = {2 + self.skewed(self.site_count)}",
            f"n % 97 = {r.randrange(97)}", f"basket = {self.value('basket')}",
            f"{extreme} = (SELECT {r.choice(['min', 'max'])}({extreme}) FROM events)"])
        name = r.choice([name for name in self.types if name not in NEVER_NULL] + ["site"] * 2)
        assignment = r.choice([f"{name} = {self.value(name)}", f"{name} = NULL",
                               "url = url || '#é', width = -width"])
        return on_both(r.choice([
            *[f"DELETE FROM events WHERE {where}",
              f"UPDATE events SET {assignment} WHERE {where}"] * 3,
            f"DELETE FROM baskets WHERE id % 11 = {r.randrange(11)}",
            f"INSERT INTO baskets SELECT i * {r.randint(1, 9)}, 1, 'again' FROM generate_series"
            "(1, 30) i ON CONFLICT (id) DO UPDATE SET buyer = baskets.buyer + 1"]))

    def create(self) -> Iterator[Step]:
        tags = self.rng.choice(["site", "site", "site", "", "", "site, kind"])
        columns = ", ".join(f"{name} {sql_type}" for name, sql_type in self.types.items())
        table = f"CREATE TABLE events ({columns}{', UNIQUE (n, ts)' * self.chance(0.15)})"
        yield on_both("DROP TABLE IF EXISTS events, baskets, buyers")
        yield f"{table} WITH (tsdb.hypertable, tsdb.segmentby = '{tags}')", table, None
        yield on_both("CREATE TABLE baskets (id int PRIMARY KEY, buyer int, state text)")
        yield on_both("CREATE TABLE buyers (id int PRIMARY KEY, name text UNIQUE, country text)")
        yield on_both("INSERT INTO baskets SELECT i, nullif(i * 7 % 53, 3), 's' || i % 4"
                      f" FROM generate_series(0, {self.size // 6}) i WHERE i % 13 <> 5"
                      f" ORDER BY {self.rng.choice(['i', 'md5(i::text)'])}")
        yield on_both("INSERT INTO buyers SELECT i, 'buyer ' || i, (ARRAY['de', 'fr', 'jp'])[i % 4]"
                      " FROM generate_series(0, 49) i")

    def past(self) -> Iterator[Step]:
        """Leaves all pieces but the last one in parts. Some tables only ever got new rows."""
        yield from self.create()
        changes_max = self.rng.choice([0, 2])
        while len(self.pieces) > 1:
            yield self.write_piece()
            for _ in range(self.rng.randint(0, changes_max)):
                yield self.change()
            if self.chance(0.15):
                yield self.add_column()
            yield "CHECKPOINT", None, None
        yield None, "ANALYZE events, baskets, buyers", None

    def stages(self) -> Iterator[list[Step]]:
        """The STAGE_COUNT groups of steps after past(). Queries follow each, and fill caches."""
        yield []
        yield [self.write_piece()]
        begin = [on_both("BEGIN")] * self.chance(0.3)
        yield [*begin, self.change(), self.change(), self.change()]
        end = [on_both(self.rng.choice(["COMMIT", "ROLLBACK"])) for _ in begin]
        yield [*end, self.add_column() if self.chance(0.2) else ("CHECKPOINT", None, None)]
