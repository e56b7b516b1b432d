# SPDX-License-Identifier: Apache-2.0
"""Joins of up to eight tables of all kinds, with outer joins, nulls and correlated subqueries.

Each statement must also end soon as it is written, so the generator keeps a rough bound on the
rows of each part. A value has only a few rows in a column other than b, and the small values are
in all tables. No statement can fail, and none depends on the order of rows.
"""

import dataclasses

# What some plans must show, so that the comparison is known to reach the rewrites.
STEPS = ("Semi Join", "Anti Join", "Mark Join", "Keys from joins", "Read first: left", "Subquery")
COLUMNS = "id int NOT NULL, a int, b bigint, n numeric(8, 1), s varchar(9), ts timestamptz NOT NULL"
TABLE_COUNT = 8
PAIRS_MAX = 3000  # of a join without a key
RUNS_MAX = 100000  # outer rows times inner rows of a subquery
COMPARISONS = ["=", "<>", "<", "<=", ">", ">="]


@dataclasses.dataclass
class Source:
    text: str
    aliases: list
    rows: float
    deferred: list  # conditions for WHERE


class Generator:
    def __init__(self, rng, is_large):
        self.rng = rng
        self.sizes = [rng.choice([0, 1, 3] + [6, 9, 14, 25] * 8) for _ in range(TABLE_COUNT)]
        if is_large:  # several batches, and enough rows for filters by the keys of joins
            self.sizes[:4] = 90, 300, 2200, 3000
            rng.shuffle(self.sizes)
        self.alias_count = 0

    def chance(self, share):
        return self.rng.random() < share

    # --- tables ---

    def row(self, number, size):
        def key():
            return self.rng.randint(1, 6 if self.chance(9 / size) else size)
        values = [key(), self.rng.randint(0, 3), key() + self.rng.choice([0, 0, 0, 0.5]),
                  f"'k{key()}'"]
        shown = ["NULL" if self.chance(0.1) else str(value) for value in values]
        return f"({number}, {', '.join(shown)}, to_timestamp({number * 60}))"

    def definitions(self):
        """Pairs of a statement for Tidemark and one for PostgreSQL."""
        for number, size in enumerate(self.sizes):
            name = f"j{number}"
            plain = f"CREATE TABLE {name} ({COLUMNS})"
            yield (f"DROP TABLE IF EXISTS {name}",) * 2
            yield self.rng.choice([
                plain,
                f"CREATE TABLE {name} ({COLUMNS}, PRIMARY KEY (id))",
                f"{plain}; CREATE INDEX ON {name} (a); CREATE INDEX ON {name} (s)",
                f"{plain}; SELECT create_hypertable('{name}', 'ts')",
                f"CREATE TABLE {name} (ts timestamptz NOT NULL, a int, b bigint, n numeric(8, 1),"
                f" s varchar(9)) TAGS (id int) PRIMARY TAGS (id)"]), plain
            if size > 0:
                rows = ", ".join(self.row(i + 1, size) for i in range(size))
                yield (f"INSERT INTO {name} (id, a, b, n, s, ts) VALUES {rows}",) * 2
            yield "CHECKPOINT" if self.chance(0.1) else "SELECT", f"ANALYZE {name}"

    # --- conditions ---

    def number(self, aliases):
        alias = self.rng.choice(aliases)
        return f"{alias}.{self.rng.choice(['id', 'a', 'a', 'b', 'n'])}"

    def key(self, left, right):
        r = self.rng
        x, y = r.choice(left), r.choice(right)
        if self.chance(0.2):
            column = r.choice(["s", "ts"])
            return f"{x}.{column} = {y}.{column}"
        sides = [r.choice(["{}.id"] * 12 + ["{}.a"] * 10
                          + ["{}.n", "{}.n", "{}.a + 1", "coalesce({}.a, -1)", "{}.n::int"]
                          ).format(alias) for alias in (x, y)]
        r.shuffle(sides)
        return " = ".join(sides) + (f" AND {x}.b = {y}.b" if self.chance(0.08) else "")

    def condition(self, aliases, others=None):
        """Reads both lists, if there are two."""
        r = self.rng
        x = self.number(aliases)
        if others:
            y = self.number(others)
            return r.choice([
                f"{x} {r.choice(COMPARISONS[1:])} {y}", f"{x} IS DISTINCT FROM {y}",
                f"({x} < 4 OR {y} > 2)", f"{x} + {y} > 4",
                f"({x} < 3 AND {y} > 1 OR {x} > 2 AND {y} < 9 OR {x} IS NULL)"])
        alias = r.choice(aliases)
        return r.choice([
            f"{x} {r.choice(COMPARISONS)} {r.randint(1, 5)}", f"{x} IS NOT NULL", f"{x} < 40",
            f"({x} IS NULL OR {x} > 1)", f"{x} IN (1, 2, 3, 5, NULL)", f"coalesce({x}, 0) <> 2",
            f"{alias}.s NOT LIKE 'k2%'", f"NOT ({x} = 3 AND {alias}.b = 1)", f"{alias}.id % 3 > 0",
            f"12 / nullif({alias}.b, 0) > 3", f"({x} > 2) IS NOT TRUE"])

    def link(self, left, right):
        key = self.key(left, right)
        if self.chance(0.1):
            return (f"({key} AND {self.condition(left)} OR {self.condition(right)} AND {key}"
                    f" AND {self.condition(left, right)})")
        return key

    # --- FROM ---

    def table(self, rows_max, depth):
        r = self.rng
        fitting = [i for i, size in enumerate(self.sizes) if size <= max(rows_max, min(self.sizes))]
        number = r.choice(fitting)
        self.alias_count += 1
        alias, text = f"t{self.alias_count}", f"j{number}"
        if depth > 0 and self.chance(0.15):
            inner = f"{alias}x"
            test = self.test([inner], self.sizes[number], depth - 1)
            text = r.choice([
                f"(SELECT * FROM {text} {inner} WHERE {test})",
                f"(SELECT id, coalesce(a, 2) a, 1 b, n, s, ts FROM {text})",
                f"(SELECT min(id) id, a, count(*) b, max(n) n, min(s) s, max(ts) ts FROM {text}"
                f" GROUP BY a)",
                f"(SELECT DISTINCT ON (a) * FROM {text} ORDER BY a, id)",
                f"(SELECT * FROM {text} ORDER BY id LIMIT 7)"])
        return Source(f"{text} {alias}", [alias], max(self.sizes[number], 1), [])

    def source(self, count, rows_max, depth):
        r = self.rng
        if count == 1:
            return self.table(rows_max, depth)
        split = count - 1 if self.chance(0.7) else r.randint(1, count - 1)
        left, right = (self.source(n, rows_max, depth) for n in (split, count - split))
        aliases, deferred = left.aliases + right.aliases, left.deferred + right.deferred
        pairs = left.rows * right.rows
        if pairs <= min(PAIRS_MAX, rows_max) and self.chance(0.4):
            links = [self.link(left.aliases, right.aliases)] * self.chance(0.85)
            return Source(f"({left.text} CROSS JOIN {right.text})", aliases, pairs,
                          deferred + links)
        kind = r.choice(["INNER"] * 5 + ["LEFT"] * 5 + ["RIGHT", "RIGHT", "FULL"])
        rows = 1.5 * max(left.rows, right.rows)
        conditions = [(self.key if kind == "FULL" else self.link)(left.aliases, right.aliases)]
        if kind != "FULL" and pairs <= min(PAIRS_MAX, rows_max) and self.chance(0.1):
            conditions, rows = [self.condition(left.aliases, right.aliases)], pairs
        if self.chance(0.25):
            conditions.append(r.choice([self.condition(left.aliases), self.condition(right.aliases),
                                        self.condition(left.aliases, right.aliases)]))
        if depth > 0 and kind != "FULL" and self.chance(0.05):
            conditions.append(self.test(aliases, rows, depth - 1))
        return Source(f"({left.text} {kind} JOIN {right.text} ON {' AND '.join(conditions)})",
                      aliases, rows, deferred)

    # --- subqueries ---

    def inner(self, outer, rows, depth, correlated=True):
        """The aliases of a subquery, and its text from FROM on."""
        r = self.rng
        source = self.source(r.choice([1, 1, 1, 2, 2, 3]), RUNS_MAX / max(rows, 1), 0)
        own = source.aliases
        conditions = list(source.deferred)
        if correlated:
            conditions += [self.link(own, outer)] * self.chance(0.92)
            conditions += [self.condition(own, outer)] * self.chance(0.25)
            conditions += [self.condition(outer)] * self.chance(0.1)
        conditions += [self.condition(own)] * self.chance(0.4)
        if depth > 0 and self.chance(0.3):
            conditions.append(self.test(own + outer * self.chance(0.25),
                                        10 * max(rows, source.rows), depth - 1))
        r.shuffle(conditions)
        return own, f"FROM {source.text} WHERE {' AND '.join(conditions) or 'true'}"

    def value(self, outer, rows, depth):
        """A subquery that gives a number."""
        r = self.rng
        if self.chance(0.15):
            table = self.table(RUNS_MAX / max(rows, 1), 0)
            return (f"(SELECT {self.number(table.aliases)} FROM {table.text}"
                    f" WHERE {table.aliases[0]}.id = {self.number(outer)})")
        own, rest = self.inner(outer, rows, depth)
        x = self.number(own)
        return r.choice([
            f"(SELECT count(*) {rest})", f"(SELECT count(DISTINCT {x}) + 1 {rest})",
            f"(SELECT sum({x}) {rest})", f"(SELECT coalesce(max({x}), 3) - min({x}) {rest})",
            f"(SELECT count({x}) FILTER (WHERE {x} > 2) * {self.number(outer)} {rest})",
            f"(SELECT min({x}) {rest} HAVING count(*) > 1)",
            f"(SELECT {x} {rest} ORDER BY 1{r.choice(['', ' DESC'])} LIMIT 1)"])

    def test(self, outer, rows, depth):
        """A condition with a subquery."""
        r = self.rng
        negated = r.choice(["", "", "NOT "])
        form = r.random()
        if form < 0.22:
            return f"{self.value(outer, rows, depth)} {r.choice(COMPARISONS)} {self.number(outer)}"
        own, rest = self.inner(outer, rows, depth, correlated=form < 0.85)
        x, y = self.number(outer), self.number(own)
        if form < 0.6:
            tail = r.choice(["", "", "", " LIMIT 1", f" GROUP BY {y} HAVING count(*) > 1"])
            test = f"{negated}EXISTS (SELECT 1 {rest}{tail})"
        else:
            test = negated + r.choice([
                f"{x} IN (SELECT {y} {rest})", f"{x} IN (SELECT DISTINCT {y} {rest})",
                f"{x} IN (SELECT max({y}) {rest} GROUP BY {own[0]}.a)",
                f"({x}, {outer[0]}.b) IN (SELECT {y}, {own[0]}.b {rest})",
                f"{outer[0]}.s IN (SELECT {own[0]}.s {rest})",
                f"{x} {r.choice(COMPARISONS)} {r.choice(['ANY', 'ALL'])} (SELECT {y} {rest})"])
        return f"({test} OR {self.condition(outer)})" if self.chance(0.2) else test

    def query(self, has_rows):
        """Many conditions often leave no row, so it makes a second attempt."""
        text = self.attempt()
        return text if has_rows(text) else self.attempt()

    def attempt(self):
        r = self.rng
        self.alias_count = 0
        source = self.source(r.choice([1, 1, 2, 2, 3, 3, 4, 5, 6, 7, 8]), PAIRS_MAX, 1)
        own = source.aliases
        conditions = source.deferred + [self.condition(own) for _ in range(r.choice([0, 0, 1, 2]))]
        conditions += [self.condition(own, own)] * self.chance(0.15)
        conditions += [self.test(own, source.rows, 1) for _ in range(r.choice([0, 1, 1, 2]))]
        r.shuffle(conditions)
        rest = f"FROM {source.text} WHERE {' AND '.join(conditions) or 'true'}"
        values = [f"{alias}.id" for alias in own]
        values += [self.value(own, source.rows, 1)] * self.chance(0.25)
        values += [f"({self.test(own, source.rows, 0)})::int"] * self.chance(0.15)
        if self.chance(0.5):
            return f"SELECT {', '.join(f'{value} c{i}' for i, value in enumerate(values))} {rest}"
        sums = ", ".join(f"sum({value})" for value in values)
        return f"SELECT {r.choice(own)}.b, count(*), {sums} {rest} GROUP BY 1"
