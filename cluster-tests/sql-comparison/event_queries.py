# SPDX-License-Identifier: Apache-2.0
"""Queries on the tables of event_tables.py, as log viewers and web analytics send them.

A query with a limit has a total order, or returns only what it sorts by. So it has one right
answer. Only shifted_sums() can fail, by an overflow.
"""

import re

from event_tables import MAXIMA, Events
from tables import literal

LONG_TEXTS = ["url", "url", "title", "phrase"]
HOST = r"regexp_replace(url, '^https?://(?:www\.)?([^/]+)/.*$', '\1')"
KEYS = ["site", "site", "visitor", "visitor", "url", "url", "title", "phrase", "kind", "day",
        "token", "basket", "basket - 1", "width", "mobile", "date_trunc('minute', ts)",
        "extract(minute FROM ts)", "payload ->> 'terminal'", "left(url, 30)",
        "CASE WHEN width = 0 AND NOT mobile THEN url ELSE '' END"]
DOCUMENT_TESTS = ["payload ->> 'terminal' = 'Köln'", "payload -> 'status' @> '[\"late\"]'",
                  "payload @> '{\"weight\": 3}'", "payload ? 'from'", "payload = '{}'",
                  "(payload ->> 'weight')::int > 6", "payload ->> 'terminal' IS NULL",
                  "payload #>> '{from,page}' LIKE '%каталог%'"]
DIRECTIONS = ["", "", "", " DESC", " DESC", " DESC", " NULLS FIRST", " DESC NULLS LAST"]

Query = tuple[str, bool]  # the text, and whether the order of its rows counts


class Generator:
    def __init__(self, events: Events) -> None:
        self.events = events
        self.rng, self.chance, self.value = events.rng, events.chance, events.value

    def column(self, *types: str) -> str:
        """Without types, any column that has min(). Fillers do not crowd out the others."""
        names = [name for name, own in self.events.types.items()
                 if (own in types if types else own not in ("jsonb", "bool"))]
        return self.rng.choice(names if self.chance(0.3) else names[:15] + names[-1:])

    # --- conditions ---

    def text_test(self) -> str:
        r = self.rng
        name = r.choice([*LONG_TEXTS, self.column("text")])
        text = r.choice(self.events.samples[name] or [""])[:120]
        first = r.randint(0, len(text))
        pieces = [text[:first], text[first:first + r.choice([1, 2, 4, 9, 20])], text[-4:]]
        if self.chance(0.2):
            head, middle, tail = (re.sub(r"[.?\\]", r"\\\g<0>", piece[:20]) for piece in pieces)
            pattern = r.choice([middle, f"^{head}", f"{tail}$", f"{middle}.*[0-9]$",
                                f"({middle}|boots)", f"{middle}x?", f"^{head}.+{tail}"])
            return f"{name} {r.choice(['~', '~', '~*', '!~'])} {literal(pattern)}"
        head, middle, tail = (re.sub(r"[%_\\]", r"\\\g<0>", piece) for piece in pieces)
        pattern = r.choice([f"%{middle}%"] * 4 + [f"{head}%", f"%{tail}", f"{head}_%", head,
                                                  f"%{middle}%{tail}", f"%_{middle}_%"])
        return f"{name} {r.choice(['LIKE'] * 4 + ['NOT LIKE', 'ILIKE'])} {literal(pattern)}"

    def rare_test(self) -> str:
        """Few rows pass it."""
        name = self.rng.choice(["basket", "basket", "token", "n", "ts", "price"])
        if self.chance(0.7):
            return f"{name} = {self.value(name)}"
        return f"{name} IN ({self.value(name)}, {self.value(name)}, {self.value(name)})"

    def test(self) -> str:
        r = self.rng
        name = r.choice(["ts", "site", "visitor"]) if self.chance(0.35) else self.column()
        a, b = self.value(name), self.value(name)
        if self.chance(0.2):
            return self.text_test()
        return r.choice([
            f"{name} = {a}", f"{name} = {a}", f"{name} <> {a}",
            *(f"{name} {r.choice(signs)} {a}" for signs in (["<", "<="], [">", ">="])),
            f"{name} BETWEEN least({a}::{self.events.types[name]}, {b}) AND {a}",
            f"{name} {r.choice(['IN', 'IN', 'NOT IN'])} ({a}, {b}{', NULL' * self.chance(0.1)})",
            f"{name} IS {r.choice(['', 'NOT '])}NULL", f"{r.choice(LONG_TEXTS)} <> ''",
            r.choice(DOCUMENT_TESTS),
            r.choice(["mobile", "NOT mobile", "width <> 0", "n % 7 = 0"])])

    def where(self, *more: str) -> str:
        tests = [f"({self.test()} OR {self.test()})" if self.chance(0.1) else self.test()
                 for _ in range(self.rng.choice([0, 0, 0, 1] if more else [0, 0, 1, 1, 1, 2, 3]))]
        return " WHERE " + " AND ".join([*tests, *more]) if tests or more else ""

    def limit(self) -> str:
        r = self.rng
        return (f" LIMIT {r.choice([1, 1, 3, 10, 10, 25])}"
                + f" OFFSET {r.choice([1, 2, 10, self.events.size // 8])}" * self.chance(0.25))

    # --- aggregates ---

    def aggregate(self) -> str:
        r = self.rng
        number, name = self.column(*MAXIMA, "float8", "numeric(12, 2)"), self.column()
        return r.choice([
            "count(*)", "count(*)", f"count({name})", f"min({name})", f"max({name})",
            f"sum({number})", f"avg({number})", f"count(DISTINCT {r.choice(['visitor', name])})",
            f"sum({r.choice(['length', 'octet_length'])}({r.choice(LONG_TEXTS)}))",
        ]) + (f" FILTER (WHERE {self.test()})" if self.chance(0.05) else "")

    def aggregates(self) -> str:
        """Answers compare a numeric with a tolerance, which would hide a wrong sum of ids."""
        calls = [self.aggregate() for _ in range(self.rng.choice([1, 1, 2, 4]))]
        return ", ".join(call + "::text" * call.startswith("sum") for call in calls)

    def totals(self) -> Query:
        name = self.column()
        values = self.rng.choice(["count(*)", f"min({name}), max({name})",
                                  *[self.aggregates()] * 3])
        return f"SELECT {values} FROM events{self.where()}", False

    def shifted_sums(self) -> Query:
        r = self.rng
        name = r.choice(["edge", "edge", "width", self.column(*MAXIMA)])
        own = self.events.types[name]
        room = MAXIMA[own] - max(map(abs, self.events.samples[name]), default=0)
        last = min(MAXIMA[own], r.choice([9, room, room, room + 1, room + 2]))
        cast = r.choice(["", f"::{own}", f"::{own}", "::bigint"])
        forms = r.choices(["{0} + {1}", "{0} + {1}", "{1} + {0}", "{0} - {1}", "{1} - {0}"], k=2)
        sums = ", ".join(f"sum({r.choice(forms).format(name, f'({last - i}){cast}')})::text"
                         for i in range(r.choice([1, 3, 12])))
        groups = r.choice(["", "", "", " GROUP BY kind"])
        return f"SELECT {sums} FROM events{self.where()}{groups}", False

    def top_groups(self) -> Query:
        r = self.rng
        keys = ", ".join(r.sample([*KEYS, self.column(), *[HOST] * (self.events.size < 1000)],
                                  r.choice([1, 1, 1, 2, 2, 3])))
        rank = r.choice(["count(*)", "count(*)", "count(DISTINCT visitor)", self.aggregate()])
        rest = (f"FROM events{self.where()} GROUP BY {keys}"
                + f" HAVING count(*) > {r.randint(1, 3)}" * self.chance(0.15))
        order = "c" + r.choice([" DESC"] * 8 + DIRECTIONS)
        values = f"{keys}, {rank} AS c" + f", {self.aggregates()}" * self.chance(0.5)
        return r.choice([
            *[f"SELECT {values} {rest} ORDER BY {order}, {keys}{self.limit()}"] * 4,
            f"SELECT {values} {rest} ORDER BY {keys}{self.limit()}",
            f"SELECT {rank} AS c {rest} ORDER BY {order}{self.limit()}",
            f"SELECT count(*), min(c), max(c) FROM (SELECT {rank} AS c {rest}) q"]), True

    # --- rows ---

    def shown(self) -> str:
        names = self.rng.sample(list(self.events.types), 2)
        return self.rng.choice(["*", "*", names[0], f"n, {', '.join(names)}"])

    def lookup(self) -> Query:
        if self.chance(0.15):
            return (f"SELECT count(*) FROM (SELECT * FROM events{self.where()}{self.limit()}) q",
                    False)
        return f"SELECT {self.shown()} FROM events{self.where(self.rare_test())}", False

    def top_rows(self) -> Query:
        r = self.rng
        keys = r.choice([["ts"], ["ts"], ["ts"], [self.column()], [self.column(), "ts"],
                         ["ts", self.column()], ["length(title)"]])
        order, shown = ", ".join(key + r.choice(DIRECTIONS) for key in keys), self.shown()
        if self.events.has_ties or "ts" not in keys:
            order, shown = (f"{order}, n", shown) if self.chance(0.7) else (order, ", ".join(keys))
        where, limit = self.where(), self.limit()
        if self.chance(0.3):
            where, limit = r.choice([(self.where(self.rare_test()), " LIMIT 1"),
                                     (self.where(self.text_test()), limit)])
        return f"SELECT {shown} FROM events{where} ORDER BY {order}{limit}", True

    def newest_rows(self) -> Query:
        key = self.rng.choice(["site", "site", "basket", "kind"])
        return (f"SELECT DISTINCT ON ({key}) {self.shown()} FROM events{self.where()}"
                f" ORDER BY {key}, ts DESC{', n' * self.events.has_ties}{self.limit()}"), True

    # --- joins ---

    def keyed_join(self) -> Query:
        r = self.rng
        join = r.choice(["JOIN", "JOIN", "LEFT JOIN"])
        source = f"events {join} baskets b ON b.id = basket {join} buyers u ON u.id = b.buyer"
        few = r.choice([f"b.id = {self.value('basket')}", self.rare_test()])
        test = r.choice([f"u.name = 'buyer {r.randrange(50)}'", f"u.id = {r.randrange(50)}",
                         "country = 'de'", "state <> 's1'", self.test()])
        return r.choice([
            f"SELECT * FROM {source}{self.where(few)} ORDER BY n",
            f"SELECT name, url FROM {source}{self.where(test)} ORDER BY ts DESC, n{self.limit()}",
            f"SELECT country, {self.aggregates()} FROM {source}{self.where(test)}"
            " GROUP BY 1 ORDER BY 1",
            f"SELECT state, count(*) FROM baskets b WHERE {r.choice(['', 'NOT '])}EXISTS"
            f" (SELECT FROM events{self.where('basket = b.id')}) GROUP BY 1 ORDER BY 1"]), True

    def self_join(self) -> Query:
        r = self.rng
        name = r.choice(["site", "kind", "mobile", self.column()])
        other = r.choice([name] * 5 + [self.column(self.events.types[name])])
        pairs = (f"SELECT a.basket, a.{name} AS x, b.{other} AS y FROM events a, events b"
                 f" WHERE a.basket = b.basket AND a.{name} <> b.{other}"
                 + r.choice([""] * 4 + [" AND a.mobile", " AND b.width > 400", " AND a.ts < b.ts",
                                        " AND a.width <> b.width"]))
        tests = [f"basket {r.choice(['IN'] * 4 + ['NOT IN'])} (SELECT basket FROM pairs)"]
        tests += r.choice([
            [], [], *[["basket IN (SELECT id FROM baskets, pairs WHERE id = pairs.basket)"]] * 3,
            [f"basket IN (SELECT basket FROM pairs WHERE y = {self.value(other)})"],
            ["n % 2 = (SELECT count(*) % 2 FROM pairs)"]])
        if self.chance(0.2):
            tests = [f"{r.choice(['', 'NOT '])}EXISTS (SELECT FROM events b"
                     f" WHERE b.basket = e.basket AND b.{other} <> e.{name})"]
        return (f"WITH pairs AS ({pairs}) SELECT count(DISTINCT basket), sum(n) FROM events e"
                + self.where(*tests)), False

    def query(self, may_fail: bool) -> Query:
        return self.rng.choice([
            *[self.totals, self.top_groups, self.top_rows] * 5, *[self.lookup, self.keyed_join] * 2,
            self.newest_rows, self.self_join, *[self.shifted_sums] * 2 * may_fail])()
