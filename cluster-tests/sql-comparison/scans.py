# SPDX-License-Identifier: Apache-2.0
"""Queries on one table of any kind: window functions over all frames, text filters and products.

The floats have few bits, so their sums are exact in any order. The exception is the column spike,
whose few huge values show whether a sum keeps their rounding error. No statement can fail.
"""

from tables import literal

# Rows of the table. The seeds take turns. PostgreSQL needs quadratic time for most sliding frames,
# so most tables are small. LONG exceeds two batches, and CACHED reaches the column cache.
LONG, CACHED = 2300, 24000
SIZES = [90, 60, CACHED, 150, 3, 120, 40, 70, LONG, 50, 100, 30, 80, 45, 130, 65, 55]
COLUMNS = {"id": "int", "k": "int", "big": "bigint", "x": "float8", "odd": "float8",
           "spike": "float8", "n": "numeric(12, 2)", "level": "text", "note": "text"}
WORDS = ["Timeout", "timeOUT", "GET /a_b", "50%", "ÄRGER", "ärger", "節点", "a\\b", "Zz@[`{", "",
         "\u212aelvin", "\u023a\u2c65", "aaaaaaaaab", "connection reset by PEER"]
# The keys of RANGE frames, with the form of their offsets.
RANGES = {"id": "{}", "k": "{}", "x": "{}.5", "odd": "{}", "n": "{}.25",
          "ts": "interval '{} minutes'", "date_trunc('hour', ts)": "interval '{}0 minutes'"}
SPREADS = ["stddev", "stddev_pop", "var_samp", "var_pop"]


class Generator:
    def __init__(self, rng, size):
        self.rng = rng
        self.size = size
        self.host_count = rng.choice([1, 2, 3])
        self.null_share = rng.choice([0, 0.1, 0.1, 0.6])

    def chance(self, share):
        return self.rng.random() < share

    # --- the table ---

    def note(self):
        return " ".join(self.rng.choices(WORDS, k=self.rng.randint(1, 3)))

    def row(self, number):
        r = self.rng
        values = [r.randint(-20, 40), r.randint(-9, 9) * 7 ** r.randint(0, 20),
                  r.randint(-200, 200) / 4,
                  r.choice(["nan", "inf", "-inf"]) if self.chance(0.03) else r.randint(0, 60),
                  1e30 if self.chance(0.02) else r.random(), r.randint(-3000, 3000) / 100,
                  "fatal" if self.chance(4 / self.size) else r.choice(["info", "Info", "warn"]),
                  self.note()]
        shown = ", ".join("NULL" if self.chance(self.null_share) else literal(v) for v in values)
        return f"(to_timestamp({number * 60}), {number}, {shown}, 'h{number % self.host_count}')"

    def definitions(self):
        """Pairs of a statement for Tidemark and one for PostgreSQL."""
        r = self.rng
        start = "CREATE TABLE s (ts timestamptz NOT NULL, " + ", ".join(
            f"{name} {kind}" for name, kind in COLUMNS.items())
        plain = f"{start}, host text)"
        replacing = f"{start}) TAGS (host text NOT NULL) PRIMARY TAGS (host)"
        own = r.choice([replacing, replacing, f"{plain}; SELECT create_hypertable('s', 'ts')",
                        plain])
        yield ("DROP TABLE IF EXISTS s",) * 2
        yield own, plain
        yield (f"INSERT INTO s VALUES {', '.join(map(self.row, range(self.size)))}",) * 2
        for _ in range(2):  # newer versions of some rows: in a second part, and in memory
            yield "CHECKPOINT", "ANALYZE s"
            first = r.randrange(self.size)
            numbers = range(first, self.size, r.choice([1, 7, 901]))[:1 + self.size // 20]
            insert = f"INSERT INTO s VALUES {', '.join(map(self.row, numbers))}"
            change = f"DELETE FROM s WHERE id IN ({', '.join(map(str, numbers))}); {insert}"
            yield insert if own == replacing else change, change

    # --- filters and products ---

    def pattern(self):
        r = self.rng
        pieces = []
        for _ in range(r.choice([1, 1, 1, 2, 3])):
            word = r.choice([str, str.upper, str.lower])(r.choice(WORDS))
            pieces.append("".join("_" if self.chance(0.04) else "\\" * (c in "\\%") + c
                                  for c in word[r.choice([0, 0, 1, 3]):]))
        return literal("%" * self.chance(0.8) + "%".join(pieces) + "%" * self.chance(0.8))

    def condition(self):
        r = self.rng
        like = r.choice(["ILIKE", "ILIKE", "NOT ILIKE", "LIKE"])
        patterns = [f"note {like} {self.pattern()}", f"lower(note) LIKE {self.pattern()}",
                    f"note {like} ANY (ARRAY[{self.pattern()}, {self.pattern()}])",
                    f"level {like} 'INF_'", f"note {like} '%' || left(level, 1) || '%'"]
        if self.chance(0.1 if self.size == CACHED else 0.6):
            return r.choice(patterns[:1] * 4 + patterns)
        return r.choice([
            "level = 'fatal'", "level = 'warn'", "level <> 'info'", "level IN ('fatal', 'none')",
            f"note = {literal(self.note())}", "level IS NULL", f"k > {r.randint(-20, 45)}",
            f"ts {r.choice('<>')} to_timestamp({r.randrange(self.size) * 60})", "true"])

    def scan(self):
        r = self.rng
        where = " AND ".join(self.condition() for _ in range(r.choice([1, 1, 2])))
        if self.chance(0.2):
            order = r.choice(["id", "ts", "ts DESC", "ts DESC"])
            return f"SELECT id, ts, note FROM s WHERE {where} ORDER BY {order} LIMIT 30"
        values = ", ".join(r.sample(["count(*)", "count(*)", "sum(id)", "max(x)", "count(note)",
                                     "sum(x * k)", "sum(n * k)", "avg(x * x)"], r.randint(1, 2)))
        key = r.choice([None, None, "host", "date_trunc('day', ts)"])
        if key is None:
            return f"SELECT {values} FROM s WHERE {where}"
        return f"SELECT {key}, {values} FROM s WHERE {where} GROUP BY 1"

    # --- windows ---

    def frame(self, unit, offset, is_short):
        """Two offsets on the same side often make a frame that ends before it starts."""
        r = self.rng
        edges = ["UNBOUNDED PRECEDING", "{} PRECEDING", "CURRENT ROW", "{} FOLLOWING",
                 "UNBOUNDED FOLLOWING"]
        first = r.choice([1, 1, 1, 1, 2, 3] + [0] * (not is_short))
        last = r.randint(max(first, 1), 3 if is_short else 4)
        distances = [0, 1, 5, 16, 17, 25] + [40, self.size // 2, self.size] * (not is_short)
        start, end = (edges[i].format(offset.format(r.choice(distances))) for i in (first, last))
        excluded = f" EXCLUDE {r.choice(['CURRENT ROW', 'GROUP', 'TIES'])}"
        return f"{unit} BETWEEN {start} AND {end}{excluded * self.chance(0.25)}"

    def call(self, has_total_order):
        r = self.rng
        column = r.choice(list(COLUMNS))
        if has_total_order and self.chance(0.25):
            return r.choice([
                f"lag({column}, {r.randrange(self.size)})", f"lead({column}, k, {column})",
                f"first_value({column})", f"last_value({column})", f"nth_value({column}, 19)",
                "row_number()", "ntile(7)", "string_agg(level, '')"])
        if self.chance(0.08):
            return r.choice(["rank()", "dense_rank()", "cume_dist()", "percent_rank()"])
        number = r.choice(["k", "big", "x", "odd", "spike", "n"])
        return r.choice([
            f"max({column})", f"min({column})", f"sum({number})", f"avg({number})",
            f"{r.choice(SPREADS)}({number.replace('spike', 'x')})",
            r.choice(["count(*)", f"count({column})", "bool_and(k > -19)", "bit_xor(k)",
                      "covar_pop(x, k)", "sum(k * interval '1 hour')", "max(ARRAY[k, id])"]),
        ]) + " FILTER (WHERE k % 3 <> 0)" * self.chance(0.12)

    def windows(self):
        r = self.rng
        is_short = self.size == LONG and self.chance(0.96)
        unit = r.choice(["ROWS", "ROWS", "RANGE", "RANGE", "GROUPS"])
        key = r.choice(["id", "ts"] if is_short else
                       [*RANGES, "ts"] + ["level", "k / 9, level"] * (unit != "RANGE"))
        order = key + r.choice(["", "", " DESC", " NULLS FIRST", " DESC NULLS LAST"])
        if unit == "ROWS" and key not in ("id", "ts"):
            order += ", id"
        partition = r.choice(["", "", "PARTITION BY host", "PARTITION BY level = 'warn'"])
        calls = (f"{self.call(unit == 'ROWS' or key in ('id', 'ts'))} OVER (w "
                 f"{self.frame(unit, RANGES[key] if unit == 'RANGE' else '{}', is_short)}) c{i}"
                 for i in range(r.choice([1, 1, 2])))
        text = (f"SELECT id, {'note, ' * self.chance(0.2)}{', '.join(calls)} FROM s "
                f"WINDOW w AS ({partition} ORDER BY {order})")
        return f"SELECT * FROM ({text}) q WHERE id % 31 = 0" if self.size == LONG else text

    def query(self):
        return self.scan() if self.size == CACHED or self.chance(0.25) else self.windows()
