# SPDX-License-Identifier: Apache-2.0
"""Reports on a star schema: WITH queries with several readers, joins of two fact tables, grouping
sets, and groups by many texts. The calendar is far longer than the five years that have facts."""

from cliffs_subject import Subject, Table

FIRST_DAY, DAYS, WEEKS = 43830, 1820, 260  # the facts start in 2020
BUYER = "b.code, b.given, b.family, b.member, b.country, b.email"


def pick(seed: str, count: int) -> str:
    return f"(1 + hash(({seed})::text) % {count})::int"


def word(prefix: str, seed: str, count: int) -> str:
    """One of 'count' texts, or now and then a null."""
    salted = f"'{prefix}' || ({seed})"
    return f"CASE WHEN hash(i || '{prefix}') % 97 > 0 THEN '{prefix}' || {pick(salted, count)} END"


def table(name: str, count: int, columns: dict[str, str]) -> Table:
    return Table(name, columns=", ".join(columns),
                 rows=f"SELECT {', '.join(columns.values())} FROM generate_series(1, {count}) g(i)")


def sales(name: str, count: int, buyers: int, products: int) -> Table:
    def of_basket(column: str, values: int) -> str:
        return pick(f"'{name}{column}' || (i // 6)", values)

    def of_row(column: str, values: int) -> str:
        return pick(f"'{name}{column}' || i", values)

    day = f"{FIRST_DAY} + {of_basket('day', DAYS)}"
    return table(name, count, {
        "basket int": "i // 6", "sold int": f"CASE WHEN i % 53 > 0 THEN {day} END",
        "sent int": f"{day} + {of_row('delay', 60)}",
        "buyer int": f"CASE WHEN i % 59 > 0 THEN {of_basket('buyer', buyers)} END",
        "shop int": of_basket("shop", 8), "segment int": of_basket("segment", 6000),
        "product int": of_row("product", products), "offer int": of_row("offer", 400),
        "units int": of_row("units", 100),
        "price numeric(7, 2)": f"CASE WHEN i % 61 > 0 THEN {of_row('price', 30000)} * 0.01 END",
        "rebate numeric(7, 2)": f"{of_row('rebate', 2000)} * 0.01"})


def tables(scale: float) -> list[Table]:
    buyers, products, rows = (max(20, int(n * scale)) for n in (40000, 4000, 1000000))
    day = "(DATE '1900-01-01' + i::int)"
    return [
        table("calendar", 73000, {
            "id int": "i", "on_day date": day, "wk int": "i // 7", "mon int": f"month({day})",
            "qtr int": f"quarter({day})", "yr int": f"year({day})"}),
        table("buyers", buyers, {
            "id int": "i", "code text": "'BUYER-' || lpad(i::text, 10, '0')",
            "given text": word("Given", "i", 3000), "family text": word("Family", "i", 5000),
            "member text": word("m", "i", 2), "country text": word("Country ", "i", 200),
            "email text": word("somebody@example.org.", "i", 10**7),
            "district text": word("District ", "i", 1500), "born int": f"1930 + {pick('i', 70)}"}),
        table("products", products, {
            "id int": "i", "title text": "'The product number ' || i",
            "brand text": word("Brand number ", "i % 700", 5000),
            "shelf text": word("shelf ", "i % 100", 5000), "aisle text": word("A", "i % 10", 999)}),
        table("shops", 8, {"id int": "i", "town text": "'Town ' || i", "firm text": "'The firm'"}),
        table("segments", 6000, {"id int": "i", "income text": "'band ' || i % 6"}),
        table("offers", 300, {"id int": "i"}),
        sales("till", rows, buyers, products),
        sales("mail", rows // 2, buyers, products),
        sales("web", rows // 4, buyers, products),
        table("refunds", rows // 20, {"basket int": "i", "product int": pick("i", products)}),
        table("stock", products * 3 * WEEKS, {
            "counted int": f"{FIRST_DAY} + 7 * (i // {products * 3})",
            "product int": f"1 + i % {products}", "shop int": f"1 + i // {products} % 3",
            "units int": f"CASE WHEN i % 23 > 0 THEN {pick('i', 1000)} END"})]


def growth(before: str, after: str) -> str:
    return f"CASE WHEN {before}.total > 0 THEN {after}.total / {before}.total END"


def growing_buyers(channels: list[str], keys: str, amount: str) -> str:
    """Counts the buyers whose purchases grew most in the first channel."""
    branches = " UNION ALL ".join(
        f"SELECT {keys}, c.yr, sum({amount}) total, '{name}' channel"
        f" FROM buyers b, {name} s, calendar c WHERE b.id = s.buyer AND s.sold = c.id"
        f" GROUP BY {keys}, c.yr" for name in channels)
    first = channels[0]
    readers = [(f"{name}{n}", name, 2021 + n) for name in channels for n in (0, 1)]
    conditions = [f"{alias}.channel = '{name}' AND {alias}.yr = {year}"
                  for alias, name, year in readers]
    conditions += [f"{alias}.code = {first}0.code" for alias, _, _ in readers[1:]]
    conditions += [f"{name}0.total > 0" for name in channels]
    conditions += [f"{growth(f'{first}0', f'{first}1')} > {growth(f'{name}0', f'{name}1')}"
                   for name in channels[1:]]
    return (f"WITH yearly AS ({branches}) SELECT count(*), min({first}1.code),"
            f" min({first}1.given), min({first}1.family)"
            f" FROM {', '.join(f'yearly {alias}' for alias, _, _ in readers)}"
            f" WHERE {' AND '.join(conditions)}")


def growing_districts() -> str:
    queries = ", ".join(
        f"by_{name} AS (SELECT district, qtr, yr, sum(price) total FROM {name} s, calendar c,"
        " buyers b WHERE s.sold = c.id AND s.buyer = b.id GROUP BY district, qtr, yr)"
        for name in ("till", "web"))
    readers = [(f"{name[0]}{n}", name, n) for name in ("till", "web") for n in (1, 2, 3)]
    conditions = [f"{alias}.qtr = {n} AND {alias}.yr = 2022" for alias, _, n in readers]
    conditions += [f"{alias}.district = t1.district" for alias, _, _ in readers[1:]]
    conditions += [f"{growth(f'w{n}', f'w{n + 1}')} > {growth(f't{n}', f't{n + 1}')}"
                   for n in (1, 2)]
    return (f"WITH {queries} SELECT count(*), sum(t1.total), sum(w3.total)"
            f" FROM {', '.join(f'by_{name} {alias}' for alias, name, _ in readers)}"
            f" WHERE {' AND '.join(conditions)}")


QUERIES = {
    "with-six-readers": growing_buyers(["till", "mail", "web"], BUYER, "(price - rebate) / 2"),
    "with-four-readers": growing_buyers(["till", "web"], "b.code, b.given, b.family", "price"),
    "with-quarters": growing_districts(),
    "with-neighbours": """
        WITH monthly AS (
            SELECT aisle, brand, town, firm, yr, mon, sum(price) total,
                   avg(sum(price)) OVER (PARTITION BY aisle, brand, town, firm, yr) usual,
                   rank() OVER (PARTITION BY aisle, brand, town, firm ORDER BY yr, mon) n
            FROM products p, till s, calendar c, shops h
            WHERE s.product = p.id AND s.sold = c.id AND s.shop = h.id
              AND (yr = 2022 OR yr = 2021 AND mon = 12 OR yr = 2023 AND mon = 1)
            GROUP BY aisle, brand, town, firm, yr, mon)
        SELECT count(*), sum(a.total), sum(z.total) FROM monthly m, monthly a, monthly z
        WHERE m.aisle = a.aisle AND m.brand = a.brand AND m.town = a.town AND m.firm = a.firm
          AND m.aisle = z.aisle AND m.brand = z.brand AND m.town = z.town AND m.firm = z.firm
          AND m.n = a.n + 1 AND m.n = z.n - 1 AND m.yr = 2022 AND m.usual > 0
          AND CASE WHEN m.usual > 0 THEN abs(m.total - m.usual) / m.usual END > 0.123456""",
    "with-deviations": """
        WITH uneven AS (
            SELECT shop, product, mon FROM stock k, calendar c WHERE k.counted = c.id AND yr = 2022
            GROUP BY 1, 2, 3 HAVING stddev_samp(units) / nullif(avg(units), 0) > 0.9001)
        SELECT count(*) FROM uneven a JOIN uneven b USING (shop, product)
        WHERE a.mon = 3 AND b.mon = 4""",
    "two-facts": """
        SELECT title, town, c1.wk, count(o.id), count(*) FROM mail s
        JOIN stock k ON s.product = k.product JOIN shops h ON h.id = k.shop
        JOIN products p ON p.id = s.product JOIN buyers b ON s.buyer = b.id
        JOIN segments g ON s.segment = g.id JOIN calendar c1 ON s.sold = c1.id
        JOIN calendar c2 ON k.counted = c2.id JOIN calendar c3 ON s.sent = c3.id
        LEFT JOIN offers o ON s.offer = o.id
        LEFT JOIN refunds r ON r.product = s.product AND r.basket = s.basket
        WHERE c1.wk = c2.wk AND k.units < s.units AND c3.on_day > c1.on_day + 5
          AND g.income = 'band 2' AND c1.yr = 2021 AND b.born < 1950
        GROUP BY 1, 2, 3 ORDER BY 5 DESC, 1, 2, 3 LIMIT 100""",
    "two-facts-few-tables": """
        SELECT count(*), sum(k.units) FROM till s, stock k, calendar c1, calendar c2, segments g
        WHERE s.product = k.product AND s.sold = c1.id AND k.counted = c2.id AND c1.wk = c2.wk
          AND s.segment = g.id AND g.income = 'band 1' AND c1.yr = 2023 AND k.units < s.units""",
    "rollup-texts": """
        SELECT title, brand, shelf, aisle, avg(units) FROM stock k, calendar c, products p
        WHERE k.counted = c.id AND k.product = p.id AND yr = 2022
        GROUP BY ROLLUP (title, brand, shelf, aisle) ORDER BY 5, 1, 2, 3, 4 LIMIT 100""",
    "rollup-ranked": """
        SELECT * FROM (
            SELECT *, rank() OVER (PARTITION BY aisle ORDER BY total DESC) n FROM (
                SELECT aisle, shelf, brand, title, yr, qtr, mon, town,
                       sum(coalesce(price * units, 0)) total
                FROM till s, calendar c, shops h, products p
                WHERE s.sold = c.id AND s.product = p.id AND s.shop = h.id AND yr = 2022
                GROUP BY ROLLUP (aisle, shelf, brand, title, yr, qtr, mon, town)) x) y
        WHERE n <= 100 ORDER BY 1, 2, 3, 4, 5, 6, 7, 8, 9 LIMIT 100""",
    "rollup-averages": """
        SELECT title, member, country, district, avg(units::numeric(12, 2)),
               avg(price::numeric(12, 2)), avg(rebate::numeric(12, 2)), avg(born::numeric(12, 2))
        FROM mail s, segments g, buyers b, calendar c, products p
        WHERE s.sold = c.id AND s.product = p.id AND s.segment = g.id AND s.buyer = b.id
          AND income = 'band 3' AND yr = 2021 AND born > 1960
        GROUP BY ROLLUP (title, member, country, district) ORDER BY 2, 3, 4, 1, 7 LIMIT 100""",
    "cube": """
        SELECT count(*), sum(total), max(n) FROM (
            SELECT sum(price) total, count(*) n FROM mail GROUP BY CUBE (shop, offer, units)) x""",
    "disjoint-sets": """
        SELECT count(*), sum(total) FROM (
            SELECT sum(units) total FROM till GROUP BY GROUPING SETS (buyer, product, sold)) x""",
    "rollup-distinct": """
        SELECT shop, units, count(DISTINCT buyer) FROM web GROUP BY ROLLUP (shop, units)
        ORDER BY 3 DESC, 1, 2 LIMIT 20""",
    "many-texts": f"""
        SELECT {BUYER}, sum(units) FROM till s JOIN buyers b ON s.buyer = b.id
        GROUP BY {BUYER} ORDER BY 7 DESC, 1 LIMIT 20""",
    "many-texts-scattered": """
        SELECT title, brand, shelf, aisle, town, sum(units) FROM till s, products p, shops h
        WHERE s.product = p.id AND s.shop = h.id GROUP BY 1, 2, 3, 4, 5
        ORDER BY 6 DESC, 1, 5 LIMIT 20""",
}


def subject(scale: float) -> Subject:
    return Subject(tables=tables(scale), queries=QUERIES, target=1.5)
