# SPDX-License-Identifier: Apache-2.0
"""The shop of the benchmark events: four events for each order, and four ordinary tables."""

from cliffs_subject import Subject, Table
from events_values import draw, rarely, skewed, words

ORDERS, CUSTOMERS, PRODUCTS = 2_000_000, 100_000, 10_000
SECONDS = 180 * 86400
TARGET_EACH = 3


def tables(scale: float) -> list[Table]:
    count = round(ORDERS * scale)
    created = f"timestamp '2026-01-01' + to_seconds(n * {SECONDS} // {count})"
    last = rarely("n, 1", 5, "'returned'", "'delivered'")
    flags = rarely("n, step, 2", 4, """'["late", "priority"]'""", """'["normal"]'""")
    return [
        Table("customers", "customer_id int PRIMARY KEY, name text, country text, born date",
              f"SELECT n, {words('n, 3', 2)}, 'country ' || {skewed('n, 4', 40)}, "
              f"date '1950-01-01' + {draw('n, 5', 20_000)}::int FROM range({CUSTOMERS}) t(n)"),
        Table("products", "product_id int PRIMARY KEY, name text, category text, "
              "price numeric(10, 2)",
              f"SELECT n, {words('n, 6', 3)}, 'category ' || {draw('n, 7', 25)}, "
              f"{draw('n, 8', 50_000)} / 100 FROM range({PRODUCTS}) t(n)"),
        Table("orders", "order_id int PRIMARY KEY, customer_id int, created timestamptz",
              f"SELECT n, {draw('n, 9', CUSTOMERS)}, {created} FROM range({count}) t(n)"),
        Table("items", "order_id int, line int, product_id int, amount int, depot int, "
              "PRIMARY KEY (order_id, line)",
              f"SELECT i // 2, i % 2, {skewed('i, 10', PRODUCTS)}, {skewed('i, 11', 9)}, "
              f"{skewed('i, 12', 6)} FROM range({2 * count}) t(i)"),
        Table("events", "ts timestamptz NOT NULL, order_id int, step int, kind text, "
              "rating float8, worker text, deputy text, details jsonb", f"""
              SELECT {created} + to_seconds(step * 40000 + {draw('n, step, 13', 40_000)}) AS ts, n,
                  step, ['created', 'packed', 'shipped', {last}][step + 1],
                  {draw('n, step, 14', 50)} / 10, 'worker ' || {skewed('n, step, 15', 200)},
                  {rarely('n, step, 16', 10, f"'worker ' || {draw('n, 17', 200)}", 'NULL')},
                  '{{"hub": "hub ' || {skewed('n, step, 18', 12)} || '", "flags": ' || {flags}
                      || ', "weight": ' || {skewed('n, 19', 300)} || '}}'
              FROM range({count}) o(n), range(4) s(step) ORDER BY ts, n""", time="ts"),
    ]


DAY = "ts >= '2026-03-10' AND ts < '2026-03-11'"
WEEK = "ts >= '2026-03-09' AND ts < '2026-03-16'"
MONTH = "ts >= '2026-03-01' AND ts < '2026-04-01'"
ORDERED_IN_WEEK = WEEK.replace("ts", "created")
HUB = "(details ->> 'hub')"
SALES = "items JOIN products USING (product_id)"
TOP = "GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 10"
QUERIES = {
    "kinds": "SELECT kind, count(*) FROM events GROUP BY 1",
    "daily": f"SELECT date_trunc('day', ts), count(*) FROM events WHERE {MONTH} "
             f"AND kind = 'shipped' AND {HUB} = 'hub 2' GROUP BY 1",
    "hubs": f"SELECT {HUB}, count(*), count(DISTINCT order_id) FROM events WHERE {MONTH} {TOP}",
    "late": f"SELECT date_trunc('week', ts), count(*) FROM events WHERE {MONTH} "
            "AND (details -> 'flags' ->> 0) = 'late' GROUP BY 1",
    "weights": f"SELECT kind, avg((details ->> 'weight')::int) FROM events WHERE {WEEK} GROUP BY 1",
    "last-step": f"SELECT max(step) FROM events WHERE {WEEK}",
    "no-deputy": f"SELECT count(*) FROM events WHERE deputy IS NULL AND {MONTH}",
    "deputies": f"SELECT deputy, count(*) FROM events WHERE deputy <> '' {TOP}",
    "ratings": "SELECT date_trunc('month', ts), avg(rating), count(*) FILTER (WHERE rating < 1) "
               "FROM events WHERE worker = 'worker 7' GROUP BY 1",
    "one-order": "SELECT ts, kind, worker FROM events WHERE order_id = 12345 ORDER BY ts",
    "last-event": f"SELECT ts, kind, {HUB} FROM events WHERE order_id = 12345 "
                  "ORDER BY ts DESC LIMIT 1",
    "some-orders": "SELECT order_id, max(ts) FROM events WHERE order_id IN (17, 9000, 19000) "
                   "GROUP BY 1",
    "last-returns": "SELECT ts, order_id, worker FROM events WHERE kind = 'returned' "
                    "ORDER BY ts DESC, order_id LIMIT 10",
    "states": "SELECT kind, count(*) FROM (SELECT DISTINCT ON (order_id) kind FROM events "
              f"WHERE {WEEK} ORDER BY order_id, ts DESC) s GROUP BY 1",
    "waits": "SELECT kind, avg(extract(epoch FROM ts - before)) FROM (SELECT kind, ts, lag(ts) "
             f"OVER (PARTITION BY order_id ORDER BY ts) AS before FROM events WHERE {WEEK}) s "
             "WHERE before IS NOT NULL GROUP BY 1",
    "moving": "SELECT h, avg(n) OVER (ORDER BY h ROWS 3 PRECEDING) FROM (SELECT "
              f"date_trunc('hour', ts) AS h, count(*) AS n FROM events WHERE {WEEK} GROUP BY 1) s",
    "funnel": "SELECT steps, count(*) FROM (SELECT count(*) AS steps FROM events "
              f"WHERE {MONTH} GROUP BY order_id) s GROUP BY 1",
    "order-value": f"SELECT created, sum(amount * price) FROM {SALES} JOIN orders USING (order_id) "
                   "WHERE order_id = 12345 GROUP BY 1",
    "customer-events": "SELECT count(*), max(ts) FROM events JOIN orders USING (order_id) "
                       "WHERE customer_id = 77",
    "customer-value": f"SELECT count(*), sum(amount * price) FROM {SALES} "
                      "JOIN orders USING (order_id) WHERE customer_id = 77",
    "top-customers": "SELECT customer_id, count(*) FROM orders JOIN customers USING (customer_id) "
                     f"WHERE country = 'country 3' {TOP}",
    "top-products": f"SELECT name, sum(amount * price) FROM {SALES} JOIN orders USING (order_id) "
                    f"WHERE {ORDERED_IN_WEEK} {TOP}",
    "categories": f"SELECT category, sum(amount * price) FROM {SALES} {TOP}",
    "returned-goods": f"SELECT category, sum(amount) FROM {SALES} JOIN events USING (order_id) "
                      f"WHERE kind = 'returned' AND {MONTH} {TOP}",
    "hub-sales": f"SELECT {HUB}, sum(amount * price) FROM {SALES} JOIN events USING (order_id) "
                 f"WHERE kind = 'shipped' AND {DAY} {TOP}",
    "countries": "SELECT country, count(*), avg(rating) FROM events JOIN orders USING (order_id) "
                 f"JOIN customers USING (customer_id) WHERE kind = 'delivered' AND {WEEK} {TOP}",
    "ages": f"SELECT extract(decade FROM born), sum(amount * price) FROM {SALES} JOIN orders USING "
            f"(order_id) JOIN customers USING (customer_id) WHERE {ORDERED_IN_WEEK} GROUP BY 1",
    "undelivered": f"SELECT count(*) FROM orders o WHERE {ORDERED_IN_WEEK} AND NOT EXISTS "
                   "(SELECT 1 FROM events e WHERE e.order_id = o.order_id AND kind = 'delivered')",
    "split-orders": "WITH split AS (SELECT a.order_id FROM items a, items b "
                    "WHERE a.order_id = b.order_id AND a.depot <> b.depot) "
                    f"SELECT count(DISTINCT customer_id) FROM orders WHERE {ORDERED_IN_WEEK} "
                    "AND order_id IN (SELECT order_id FROM split) AND order_id IN (SELECT order_id "
                    "FROM events JOIN split USING (order_id) WHERE kind = 'returned')",
}


def subject(scale: float) -> Subject:
    return Subject(tables(scale), QUERIES, TARGET_EACH)
