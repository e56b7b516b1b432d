# SPDX-License-Identifier: Apache-2.0
"""Reports on a star schema: WITH queries with several readers, joins of two fact tables through
their lookup tables, grouping sets, and groups by many texts.

All columns but the ids and times have nulls, and some seeds leave a table empty. No statement can
fail, and none depends on the order of rows.
"""

# What some plans must show, so that the comparison is known to reach them.
STEPS = ("With Scan", "Append", "Top", "Keys from joins", "final_")
WORK_MEMS = ("160kB", "400kB", "1MB")  # with these, only a part of the rows goes to disk
FACT = "ts timestamptz NOT NULL, day int, item int, units int, price numeric(9, 2), note text"
TEXTS = ["i.name", "i.brand", "i.code", "s.town", "f.note"]
NUMBERS = ["d.yr", "d.wk", "f.shop", "f.item", "f.units % 3", "12 / nullif(f.units, 0)"]
SUMS = ["sum(f.price)", "sum(f.price / 7)", "sum(f.units)", "count(*)", "avg(f.price)",
        "max(f.price)", "sum(coalesce(f.price * f.units, 0))", "count(f.note)",
        "sum(f.price * 1e31)", "sum(f.units) FILTER (WHERE f.price > 9)"]
OTHERS = ["min(i.name)", "bool_or(f.units > 7)", "var_pop(f.units)", "count(DISTINCT f.item)",
          "stddev(f.price) / nullif(avg(f.price), 0)", "sqrt(sum(f.units * 1e9)) % 1234567.891011",
          "md5(string_agg(f.note, ',' ORDER BY f.note))", "cardinality(array_agg(f.units))",
          "percentile_disc(0.5) WITHIN GROUP (ORDER BY f.units)"]
COMPARISONS = ["<", "<=", ">", ">=", "<>"]
DAYS, FIRST_USED, USED = 400, 200, 40


class Generator:
    def __init__(self, rng, is_large):
        self.rng = rng
        self.sizes = {"f0": 2600 if is_large else 120, "f1": 300 if is_large else 60,
                      "f2": rng.choice([0, 0, 1, 30]), "items": 60 if is_large else 8}

    def chance(self, share):
        return self.rng.random() < share

    def some(self, items, least, most):
        return self.rng.sample(items, self.rng.randint(least, min(most, len(items))))

    # --- tables ---

    def text(self, count):
        """Texts of many lengths, some of which differ in only one byte."""
        number = self.rng.randrange(count)
        padding = "x" * [0, 1, 3, 4, 8, 40][number // 2 % 6]
        return f"'{padding}{number or ''}{padding}'"

    def insert(self, target, count, make_row):
        """The first value of a row is never null."""
        rows = [", ".join("NULL" if place > 0 and self.chance(0.06) else str(value)
                          for place, value in enumerate(make_row(i))) for i in range(count)]
        return f"INSERT INTO {target} VALUES ({'), ('.join(rows)})" if rows else "SELECT"

    def fact(self, number):
        r = self.rng
        return (f"to_timestamp({number}), {r.randrange(4)}", FIRST_USED + r.randrange(USED),
                r.randint(0, self.sizes["items"]), r.randrange(10), r.randint(-500, 9000) / 100,
                self.text(12))

    def definitions(self):
        """Pairs of a statement for Tidemark and one for PostgreSQL."""
        for text in (
                "DROP TABLE IF EXISTS f0, f1, f2, days, items, shops",
                "CREATE TABLE days (id int, wk int, yr int)",
                "CREATE TABLE items (id int, name text, brand varchar(90), code char(9))",
                "CREATE TABLE shops (id int PRIMARY KEY, town text)",
                self.insert("days", DAYS, lambda i: (i, i // 3, (i - FIRST_USED) // 10)),
                self.insert("items", self.sizes["items"], lambda i: (
                    i - self.chance(0.1), self.text(40), self.text(12), self.text(4))),
                self.insert("shops", self.rng.choice([3, 4, 5]), lambda i: (i, self.text(3)))):
            yield text, text
        for name in "f0", "f1", "f2":
            plain = f"CREATE TABLE {name} ({FACT}, shop int)"
            yield self.rng.choice([
                plain, f"{plain}; SELECT create_hypertable('{name}', 'ts')",
                f"CREATE TABLE {name} ({FACT}) TAGS (shop int) PRIMARY TAGS (shop)"]), plain
            yield (self.insert(f"{name} (ts, shop, day, item, units, price, note)",
                               self.sizes[name], self.fact),) * 2
        yield ("CHECKPOINT" if self.chance(0.3) else "SELECT",
               "ANALYZE f0, f1, f2, days, items, shops")

    # --- groups ---

    def fact_table(self):
        return self.rng.choice(["f0"] * 4 + ["f1"] * 4 + ["f2"])

    def select(self, values):
        """A query up to WHERE, over a fact table and the lookup tables that it reads."""
        condition = self.rng.choice(["true"] * 9 + ["d.yr IN (1, 2)", "f.units > 2", "f.shop <> 1",
                                                    "i.brand > 'x'", "f.price > 89.5"])
        joins = [f" {self.rng.choice(['', '', '', 'LEFT '])}JOIN {name}s {name[0]}"
                 f" ON {name[0]}.id = f.{name}" for name in ("day", "item", "shop")
                 if f"{name[0]}." in values + condition]
        return f"SELECT {values} FROM {self.fact_table()} f{''.join(joins)} WHERE {condition}"

    def sets(self, keys):
        listed = [f"({', '.join(self.some(keys, 0, 3))})" for _ in range(self.rng.randint(1, 3))]
        listed += [f"({', '.join(part)})" for part in (keys[::2], keys[1::2])]
        return self.rng.choice([
            f"ROLLUP ({', '.join(keys)})", f"GROUPING SETS ({', '.join(listed)})",
            ", ".join([f"CUBE ({', '.join(keys[:3])})", *keys[3:]]),
            f"{self.rng.choice(['', 'DISTINCT '])}ROLLUP ({keys[0]}), ROLLUP ({', '.join(keys)})"])

    def groups(self):
        r = self.rng
        has_sets = self.chance(0.7)
        keys = (self.some(TEXTS + NUMBERS, 1, 4) if self.chance(0.6)
                else self.some(TEXTS[:4], 2, 4) + [r.choice(NUMBERS)] * self.chance(0.2))
        values = [r.choice(SUMS), *keys, *self.some(SUMS + OTHERS, 0, 2)]
        values += [f"grouping({', '.join(keys)})"] * self.chance(0.4)
        text = (self.select(", ".join(f"{value} c{i}" for i, value in enumerate(values)))
                + f" GROUP BY {self.sets(keys) if has_sets else ', '.join(keys)}"
                + " HAVING count(*) > 1" * self.chance(0.2))
        if self.chance(0.3):
            order = "c0" + r.choice(["", " DESC", " DESC NULLS LAST", f", c{len(keys)}"])
            return (f"SELECT * FROM (SELECT *, rank() OVER (PARTITION BY c1 ORDER BY {order}) n"
                    f" FROM ({text}) x) y WHERE n <= {r.randint(1, 4)}")
        return text

    # --- WITH ---

    def shared_query(self):
        """Its columns are k, t, y, v, branch and n."""
        r = self.rng
        keys = [r.choice(["f.item", "i.name", "f.item * 40 + f.day"]), r.choice(TEXTS),
                r.choice(["d.yr", "d.yr", "f.shop", "f.units % 4"])]
        branches = []
        for number in range(r.choice([1, 1, 2, 3])):
            place = r.choice(["count(*)", "count(*)", f"rank() OVER (PARTITION BY {keys[0]},"
                              f" {keys[1]} ORDER BY {keys[2]})"])
            values = f"{', '.join(keys)}, {r.choice(SUMS)}, 'b{number}', {place}"
            branches.append(self.select(values)
                            + f" GROUP BY 1, 2, {'ROLLUP (3)' if self.chance(0.15) else '3'}")
        return " UNION ALL ".join(branches), len(branches)

    def demand(self, alias, branch_count):
        r = self.rng
        year = r.randrange(4)
        conditions = [r.choice([f"@y = {year}"] * 4 + [
            f"@y IN ({year}, 1, NULL)", f"@y BETWEEN {year} AND 2 + 1", "@y IS NULL", "true",
            f"coalesce(@y, 0) <> {year}", f"(@y = {year} AND @v > 5 OR @y = 0 AND @n < 3)"])]
        conditions += [f"@branch = 'b{r.randrange(branch_count)}'"] * self.chance(0.7)
        conditions += self.some(["@v > 0", "@n < 4", "@t IS NOT NULL"], 0, 2)
        return " AND ".join(conditions).replace("@", f"{alias}.")

    def readers(self):
        r = self.rng
        query, branch_count = self.shared_query()
        text = f"WITH w (k, t, y, v, branch, n) AS ({query})"
        names = ["w"]
        if self.chance(0.2):
            text += f", u AS (SELECT * FROM w WHERE {self.demand('w', branch_count)})"
            names.append("u")
        values = self.some(["a.k", "a.t", "a.y", "a.v", "a.n"], 1, 3)
        source, conditions = "w a", [self.demand("a", branch_count)]
        for alias in "bcde"[:r.choice([1, 1, 2, 2, 3, 4])]:
            reader, demand = f"{r.choice(names)} {alias}", self.demand(alias, branch_count)
            link = f"{alias}.k = a.k AND {alias}.t = a.t" + r.choice([""] * 4 + [
                f" AND {alias}.n = a.n + 1",
                f" AND CASE WHEN a.v > 0 THEN {alias}.v / a.v END < 2"])
            form = r.random()
            if form < 0.1:
                values.append(f"(SELECT sum({alias}.v) FROM {reader} WHERE {demand})")
            elif form < 0.25:
                conditions.append(f"{r.choice(['', 'NOT '])}EXISTS (SELECT FROM {reader}"
                                  f" WHERE {link} AND {demand})")
            else:
                is_late = self.chance(0.2)
                source += (f" {r.choice(['', '', 'LEFT ', 'LEFT ', 'FULL '])}JOIN {reader}"
                           f" ON {link} AND {'true' if is_late else demand}")
                conditions += [demand] * is_late
                values.append(f"{alias}.{r.choice('vvyn')}")
        return f"{text} SELECT {', '.join(values)} FROM {source} WHERE {' AND '.join(conditions)}"

    # --- two fact tables ---

    def two_facts(self):
        r = self.rng
        joins = ["JOIN days d ON d.id = f.day", "JOIN days e ON e.id = g.day",
                 "JOIN items i ON i.id = f.item"]
        conditions = ["d.wk = e.wk", f"g.units {r.choice(COMPARISONS)} f.units",
                      *self.some([f"d.yr = {r.randrange(5)}", "i.code <> '1'", "e.wk % 2 = 0",
                                  f"e.id {r.choice(COMPARISONS)} d.id + 1"], 1, 2)]
        values = ["count(*)", "sum(g.price)"]
        for number in range(r.choice([0, 0, 1, 2, 6, 8])):
            name = r.choice(["day", "item", "shop"])
            joins.append(f"{r.choice(['', '', 'LEFT '])}JOIN {name}s x{number}"
                         f" ON x{number}.id = {r.choice('fg')}.{name}"
                         + f" AND x{number}.id % 5 > 0" * self.chance(0.3))
            values.append(f"count(x{number}.id)")
        r.shuffle(joins)
        return (f"SELECT i.name, d.wk, {', '.join(values)} FROM {self.fact_table()} f"
                f" JOIN {r.choice(['f1'] * 9 + ['f2'])} g ON g.item = f.item {' '.join(joins)}"
                f" WHERE {' AND '.join(conditions)} GROUP BY 1, 2")

    def query(self):
        return self.rng.choice([self.groups] * 2 + [self.readers] * 2 + [self.two_facts])()
