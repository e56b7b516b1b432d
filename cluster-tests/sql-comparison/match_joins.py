# SPDX-License-Identifier: Apache-2.0
"""Generates joins and subqueries on equalities that are no plain keys, on range_joins' tables."""

import range_joins

STEPS = ("Nested Loop", "Hash", "Subquery", "Lateral")


class Generator(range_joins.Generator):
    def equality(self, x, y):
        r = self.rng
        columns = r.choice([["lo", "hi", "at"], ["id", "many"]])
        a, other_a, b, other_b = (f"{table}.{r.choice(columns)}" for table in (x, x, y, y))
        return r.choice([f"{a} = {b}"] * 3 + [
            f"{a} IS NOT DISTINCT FROM {b}", f"{a} IN ({b}, {other_b})",
            f"{a} = ANY (CASE WHEN {y}.few > 0 THEN ARRAY[{b}, {other_b}, NULL] END)",
            f"ARRAY[{a}, {other_a}] && ARRAY[{b}, {other_b}]", f"{x}.id::text::bigint = {y}.many"])

    def branch(self, x, y, depth):
        r = self.rng
        x, y = r.sample([x, y], 2)
        if depth == 0 or self.chance(0.3):
            return r.choice([self.equality(x, y)] * 16 + [
                f"{x}.many IS NULL", f"{x}.many > 20", f"{x}.id < {y}.many", f"{x}.few = {y}.few",
                f"NOT ({self.equality(x, y)})"])
        word = r.choice([" OR ", " OR ", " AND "])
        return f"({word.join(self.branch(x, y, depth - 1) for _ in range(2))})"

    def condition(self, x="a", y="b"):
        return self.branch(x, y, 2) + self.rng.choice(
            ["", "", "", f" AND {x}.few = {y}.few", f" AND {y}.id > 3", f" AND {y}.id > {x}.many"])

    def membership(self, a, b):
        """Searches rows that have nulls, or arrays that many rows share."""
        r = self.rng
        fields = ", ".join(r.sample(["id", "few", "many", "lo", "at"], r.choice([2, 3])))
        column = r.choice(["id", "many", "at"])
        arrays = f"(SELECT few, array_agg({column}) x FROM {b} GROUP BY 1) w"
        return self.checksum(r.choice([
            f"SELECT id, ({fields}) {r.choice(['IN', 'NOT IN'])} (SELECT {fields} FROM {b}) x"
            f" FROM {a}",
            f"SELECT id, {column} {r.choice(['= ANY', '<> ALL'])} (x) x"
            f" FROM {a} JOIN {arrays} ON w.few = id / 30 % 3"]))

    def scalar(self, a, b):
        return self.membership(a, b) if self.chance(0.4) else super().scalar(a, b)

    def nearest(self, b):
        """Subqueries that cannot become joins."""
        r = self.rng
        rest = f"FROM {b} WHERE {r.choice([self.condition(), 'b.many = a.many', 'b.lo = a.at'])}"
        test = f"{r.choice(['<', '<=', '=', '<>', '>=', '>'])} {r.choice(['ANY', 'ALL'])}"
        return r.choice([f"SELECT b.id {rest} ORDER BY b.ts DESC, b.id OFFSET 1 LIMIT 1",
                         f"SELECT ARRAY(SELECT b.id {rest} ORDER BY 1)",
                         f"SELECT a.at {test} (SELECT b.hi FROM {b} WHERE b.id < 15)"])
