# SPDX-License-Identifier: Apache-2.0
"""Generates joins and subqueries on ranges, and their tables.

A row has a period from lo to hi, a point at, and a time ts. The first three have the type of the
seed. Periods may be empty, reversed, open or very long, and values may be null, infinite or NaN.
A query returns counts and checksums, so that a wrong pair changes its answer.
"""

from typing import NamedTuple

# Each of these must occur in some plan.
STEPS = ("Range Join", "Range Left Join", "Range Full Join", "Range Semi Join", "Range Anti Join",
         "Batched Lateral", "ASOF", "Ranges from the join")
SPAN = 600  # of the numbers from which values are made
PAIRS_MAX = 100_000  # PostgreSQL compares all pairs
MIRRORED = {"<": ">", "<=": ">=", ">": "<", ">=": "<="}
NEGATED = {"<": ">=", "<=": ">", ">": "<=", ">=": "<"}
INFINITIES = ("'infinity'", "'-infinity'")


class Kind(NamedTuple):
    name: str
    value: str  # of a number
    specials: tuple = ()
    distance: str = ""  # of a number; empty: the type has no arithmetic


TIME = Kind("timestamptz", "to_timestamp(1711000000 + 3600 * {})", INFINITIES,
            "interval '{} hours'")
KINDS = (
    TIME,
    Kind("float8", "{} / 10.0", (*INFINITIES, "'NaN'", "'-0'"), "{} / 10.0"),
    Kind("numeric", "trim_scale({} / 4.0)", (*INFINITIES, "'NaN'", "1e30", "2.000"), "{} * 0.25"),
    Kind("int", "{} - 50", (), "{}"),
    Kind("text", "'reading ' || (5000 + {})", ("''", "'z'")),
    Kind("date", "date '2024-02-01' + {}", INFINITIES, "{}"),
    Kind("bigint", "{}", tuple(f"'{n}'" for k in range(3) for n in (2**63 - 1 - k, k - 2**63))),
    Kind("timestamp", "timestamp '2251-01-01' + {} * interval '3 days'", INFINITIES,
         "interval '{} days'"),
    Kind("real", "{} / 10.0", (*INFINITIES, "'NaN'"), "{} / 10.0"),
    Kind("interval", "{} * interval '1 hour'", ("'1 day'", "'1 month'"), "interval '{} hours'"),
    Kind("char(6)", "(5000 + {})::text", ("''",)),
    Kind("uuid", "lpad((5000 + {})::text, 32, '0')::uuid"),
    TIME,
)


class Generator:
    def __init__(self, rng, seed):
        self.rng = rng
        self.kind = KINDS[seed % len(KINDS)]
        self.has_specials = rng.random() < 0.6
        self.sizes = [rng.choice([0, 1, 3, 7]), 20, 40, rng.randint(50, 90), 150, 2300]

    def chance(self, share):
        return self.rng.random() < share

    # --- tables ---

    def value(self, number, odd_share):
        if self.chance(odd_share):
            return self.rng.choice(["NULL", "NULL", *self.kind.specials * self.has_specials])
        return self.kind.value.format(f"({number})")

    def rows(self, size):
        r = self.rng
        is_ordered, odd_share = self.chance(0.5), r.choice([0, 0.02, 0.15])
        lengths = r.choice([[SPAN // size], [25], [-9, 0, 1, 4, 12, 30], [3] * 20 + [SPAN]])
        for i in range(size):
            start = i * SPAN // size if is_ordered else r.randrange(SPAN)
            values = [self.value(start + n, odd_share) for n in (0, r.choice(lengths), 2)]
            many = "NULL" if self.chance(0.05) else r.choice([0, r.randrange(30)])
            time = TIME.value.format(i * SPAN * 4 // size / 4)
            yield f"({i + 1}, {r.randrange(3)}, {many}, {', '.join(values)}, {time})"

    def definitions(self):
        """Pairs of a statement for Tidemark and one for PostgreSQL."""
        kind = self.kind.name
        columns = f"ts timestamptz NOT NULL, id int, many int, lo {kind}, hi {kind}, at {kind}"
        for number, size in enumerate(self.sizes):
            name = f"r{number}"
            plain = f"CREATE TABLE {name} ({columns}, few int NOT NULL)"
            series = (f"{plain}; CREATE INDEX ON {name} (few, ts);"
                      f" SELECT create_hypertable('{name}', 'ts')")
            indexed = f"{plain}; CREATE INDEX ON {name} (ts)"
            yield (f"DROP TABLE IF EXISTS {name}",) * 2
            yield self.rng.choice([plain, indexed] + [series] * (9 if size > 1000 else 1)), plain
            if size > 0:
                yield (f"INSERT INTO {name} (id, few, many, lo, hi, at, ts)"
                       f" VALUES {', '.join(self.rows(size))}",) * 2
            yield "CHECKPOINT" if self.chance(0.1) else "SELECT", f"ANALYZE {name}"

    # --- conditions ---

    def less(self, low, high):
        sign = self.rng.choice(["<", "<="])
        return self.rng.choice([f"{low} {sign} {high}", f"{high} {MIRRORED[sign]} {low}"] * 4
                               + [f"NOT ({low} {NEGATED[sign]} {high})"])

    def within(self, x, y):
        point = f"{x}.{'ts' if self.kind is TIME and self.chance(0.6) else 'at'}"
        lower, upper = self.less(f"{y}.lo", point), self.less(point, f"{y}.hi")
        end = self.rng.choice([point, self.value(SPAN, 0.5)])
        return self.rng.choice([
            f"{lower} AND {upper}", f"{upper} AND {lower}", lower, upper,
            f"{point} BETWEEN {y}.lo AND {y}.hi", f"{point} BETWEEN SYMMETRIC {y}.lo AND {y}.hi",
            f"{lower} AND ({y}.hi IS NULL OR {upper})",
            f"({lower} OR {y}.lo IS NULL) AND ({upper} OR {y}.hi IS NULL OR {point} IS NULL)",
            f"({lower} AND {upper} OR {y}.hi IS NULL)",
            f"{lower} AND {self.less(point, f'coalesce({y}.hi, {end})')}",
            f"{lower} AND {self.less(f'{y}.id', f'{x}.id')}"])

    def overlap(self, x, y):
        first, second = self.less(f"{x}.lo", f"{y}.hi"), self.less(f"{y}.lo", f"{x}.hi")
        forms = [f"{first} AND {second}",
                 f"({first} OR {y}.hi IS NULL) AND ({second} OR {x}.hi IS NULL)",
                 f"NOT ({self.less(f'{x}.hi', f'{y}.lo')} OR {self.less(f'{y}.hi', f'{x}.lo')})",
                 self.less(f"greatest({x}.lo, {y}.lo)", f"least({x}.hi, {y}.hi)"),
                 f"{self.less(f'{x}.lo', f'{y}.lo')} AND {self.less(f'{y}.hi', f'{x}.hi')}"]
        if self.kind.name.startswith("timestamp"):
            forms += [f"({x}.lo, {x}.hi) OVERLAPS ({y}.lo, {y}.hi)"] * 2
            forms += [f"({x}.at, interval '1 day') OVERLAPS ({y}.hi, {y}.lo)"]
        return self.rng.choice(forms)

    def band(self, x, y):
        uses_point = self.kind.distance and self.chance(0.6)
        kind, column = (self.kind, "at") if uses_point else (TIME, "ts")
        a, b = f"{x}.{column}", f"{y}.{column}"
        near, far = (kind.distance.format(self.rng.choice([-2, 0, 1, 3, 9, 24])) for _ in range(2))
        forms = [f"{a} BETWEEN {b} - {near} AND {b} + {far}",
                 f"{self.less(b, a)} AND {self.less(f'{a} - {far}', b)}",
                 f"{self.less(b, a)} AND ({b} IS NULL OR {self.less(a, f'{b} + {far}')})"]
        if column == "ts":
            forms += [f"abs(extract(epoch FROM {a} - {b})) <= 7200",
                      f"{a} >= {b} AND {a} < {b} + interval '1 day'",
                      f"{a} BETWEEN {b} AND {b} + {y}.many * interval '1 hour'"]
        if column == "ts" or not self.has_specials or kind.specials != INFINITIES:
            forms += [f"{a} - {b} BETWEEN {near} AND {far}",
                      f"{self.less(b, a)} AND {self.less(f'{a} - {b}', far)}"]
            if not near.startswith("interval"):
                forms += [self.less(f"abs({a} - {b})", far)]
        return self.rng.choice(forms)

    def condition(self, x="a", y="b"):
        r = self.rng
        form = r.choice([self.within, self.within, self.overlap, self.band])
        parts = [form(*r.sample([x, y], 2))]
        if self.chance(0.3):
            parts.append(r.choice([f"{x}.few = {y}.few", f"{x}.many = {y}.many",
                                   f"{x}.few::text = {y}.few::text"]))
        if self.chance(0.3):
            parts.append(r.choice([f"({x}.id + {y}.id) % 7 = 0", f"{x}.id < {y}.id", f"{x}.few > 0",
                                   f"{x}.few <> {y}.few", f"{y}.id % 3 = 0"]))
        r.shuffle(parts)
        return " AND ".join(parts)

    # --- queries ---

    def join(self, a, b):
        side = self.rng.choice(["", "", "LEFT ", "RIGHT ", "FULL "])
        on = self.condition()
        if side == "FULL ":  # PostgreSQL needs an equality
            on += "«¦ AND a.id * 0 = b.id * 0»"
        source = f"{a} {side}JOIN {b} ON {on}"
        if self.chance(0.1):
            source += f" LEFT JOIN r0 c ON {self.condition('b', 'c')}"
        return (f"SELECT a.few, count(*), sum(a.id), sum(b.id), sum(a.id * b.id), count(b.hi)"
                f" FROM {source} GROUP BY 1")

    def unmatched(self, a, b):
        column = self.rng.choice(["ts", "few", "lo", "at", "many"])
        return (f"SELECT count(*), sum(a.id), count(b.id), count(b.hi) FROM {a}"
                f" LEFT JOIN {b} ON {self.condition()} WHERE b.{column} IS NULL")

    def exists(self, a, b):
        rest = f"FROM {b} WHERE {self.condition()})"
        test = self.rng.choice(["EXISTS (SELECT", "NOT EXISTS (SELECT"] * 3 + [
            "a.many NOT IN (SELECT b.many", "a.few > ANY (SELECT b.few"])
        return self.rng.choice([f"SELECT count(*), sum(id) FROM {a} WHERE {test} {rest}"] * 2
                               + [f"SELECT {test} {rest}, sum(id) FROM {a} GROUP BY 1"])

    def nearest(self, b):
        """Selects only the ordered column, in which equally near rows agree."""
        r = self.rng
        column, low, high = r.choice([("b.ts", "a.ts - interval '5 hours'", "a.ts"),
                                      ("b.many", "a.few", "a.many")])
        parts = r.sample([self.less(low, column), self.less(column, high)], r.choice([1, 2]))
        parts += r.sample(["a.few = b.few", "a.id > 5", "b.id > 5", "a.id <> b.id"], r.randrange(3))
        rest = f"FROM {b} WHERE {' AND '.join(parts)}"
        return r.choice([f"SELECT {r.choice(['min', 'max'])}({column}) {rest}",
                         f"SELECT {column} {rest} ORDER BY 1 {r.choice(['ASC', 'DESC'])} LIMIT 1"])

    def one_row(self, b):
        rest = f"FROM {b} WHERE {self.condition()}"
        total = self.rng.choice([
            "count(*)", "sum(b.id)", "count(DISTINCT b.many) + a.id", "max(b.id - a.id)",
            "count(*) FILTER (WHERE b.many IS NULL)", "sum(coalesce(b.many, 7))",
            "sum(100 / b.id)", "array_agg(b.id ORDER BY b.id)", "sum(b.id) / nullif(count(*), 0)"])
        return self.rng.choice([f"SELECT {total} {rest}"] * 3 + [self.nearest(b)] * 2 + [
            f"SELECT b.id + a.id {rest} ORDER BY b.many, b.id LIMIT 1",
            f"SELECT b.many {rest} AND b.id = 7"])

    def checksum(self, source):
        return ("SELECT count(*), count(x),"
                " md5(string_agg(id || ':' || x::text, ',' ORDER BY id, x))"
                f" FROM ({source}) q")

    def scalar(self, a, b):
        return self.checksum(f"SELECT id, ({self.one_row(b)}) x FROM {a}")

    def lateral(self, a, b):
        r = self.rng
        rest = f"FROM {b} WHERE {self.condition()}"
        inner = r.choice([self.one_row(b)] * 4 + [
            f"SELECT b.id {rest} AND b.id < 60", f"SELECT b.id - a.id {rest} AND b.id < 60",
            f"SELECT b.id {rest} ORDER BY b.at DESC, b.id LIMIT 3", f"SELECT 1 {rest} LIMIT 2",
            f"SELECT 90 / b.id {rest} AND b.id < 60",
            f"SELECT DISTINCT b.few {rest}", f"SELECT sum(b.id) {rest} HAVING count(*) > a.few",
            f"SELECT DISTINCT ON (b.few) b.id {rest} ORDER BY b.few, b.id DESC",
            f"SELECT count(*) {rest} GROUP BY b.few ORDER BY 1 LIMIT 2"])
        on = r.choice(["true", "true", "x IS NOT NULL", "length(x::text) > a.few"])
        return self.checksum(
            f"SELECT id, x FROM {a} {r.choice(['', 'LEFT '])}JOIN LATERAL ({inner}) l (x) ON {on}")

    def query(self):
        pairs = [(i, k) for i, left in enumerate(self.sizes) for k, right in enumerate(self.sizes)
                 if left * right <= PAIRS_MAX]
        left, right = self.rng.choice(pairs)
        form = self.rng.choice([self.join, self.join, self.exists, self.scalar, self.lateral] * 2
                               + [self.unmatched])
        return form(f"r{left} a", f"r{right} b")
