# SPDX-License-Identifier: Apache-2.0
"""The tables and queries of the benchmark growth.

The tables a and b have the same columns. 'id' is unique, each 'k' has four rows, and there are ten
devices at any size. 'ref' is an id or null. No query's result grows faster than the tables.
"""

from itertools import product

COLUMNS = ("ts timestamptz NOT NULL, device int NOT NULL, id int, k int, ref int, v float8,"
           " name text, ids int[], doc jsonb")
KINDS = {
    "ordinary": "CREATE TABLE {table} ({columns})",
    "replacing": "CREATE TABLE {table} ({columns}, PRIMARY KEY (ts, device))",
    "hypertable": "CREATE TABLE {table} ({columns}); SELECT create_hypertable('{table}', 'ts')",
    "history": "CREATE TABLE {table} ({columns}, PRIMARY KEY (ts, device));"
               " ALTER TABLE {table} KEEP ROWS FOR 36500d, 1h FOREVER",
}
ROWS = """
    INSERT INTO {table}
    SELECT timestamptz '2025-01-01Z' + i * interval '1 second', i % 10, i, i / 4,
        CASE WHEN i % 50 > 0 THEN i * 2 END, i::bigint * 7919 % 1009, 'n' || i, ARRAY[i, i + 1],
        jsonb_build_object('id', i) FROM generate_series(1, {rows}) i"""

# Each row of a has a few partners in b.
LINKS = {
    "key": "b.id = a.ref",
    "either key": "(b.id = a.ref OR b.ref = a.id)",
    "key in a list": "a.ref IN (b.id, b.k)",
    "device and either key": "a.device = b.device AND (b.id = a.ref OR b.name = a.name)",
    "not distinct": "b.id IS NOT DISTINCT FROM a.ref",
    "equal or both null": "(b.id = a.ref OR b.id IS NULL AND a.ref IS NULL)",
    "key or wildcard": "(b.id = a.ref OR b.id IS NULL)",
    "row": "(b.k, b.device) = (a.k, a.device)",
    "computed key": "b.id = a.id + 1",
    "computed inner key": "b.id - 1 = a.id",
    "text key": "lower(b.name) = lower(a.name)",
    "JSON key": "(b.doc ->> 'id')::int = a.ref",
    "outer array": "b.id = ANY (a.ids)",
    "inner array": "a.ref = ANY (b.ids)",
    "bucket": "date_trunc('minute', b.ts) = a.ts",
    "band": "b.ts BETWEEN a.ts - interval '3 seconds' AND a.ts",
    "device and band": "b.device = a.device"
                       " AND b.ts > a.ts AND b.ts < a.ts + interval '30 seconds'",
}
# Each row of a has a share of b as partners, but the query needs only one of them.
WIDE_LINKS = {
    "earlier": "b.ts < a.ts",
    "earlier of the device": "b.device = a.device AND b.ts < a.ts",
    "greater of the device": "b.device = a.device AND b.v > a.v",
    "other of the device": "b.device = a.device AND b.id <> a.id",
}
SEARCHES = {
    "EXISTS": "SELECT id FROM a WHERE EXISTS (SELECT FROM b WHERE {})",
    "NOT EXISTS": "SELECT id FROM a WHERE v < 5 OR NOT EXISTS (SELECT FROM b WHERE {})",
    "no partner": "SELECT a.id FROM a LEFT JOIN b ON {} WHERE b.ts IS NULL",
    "max": "SELECT (SELECT max(b.ts) FROM b WHERE {}) FROM a",
    "newest": "SELECT (SELECT b.v FROM b WHERE {} ORDER BY b.ts DESC LIMIT 1) FROM a",
}
JOINS = {
    "join": "SELECT a.id, b.v FROM a JOIN b ON {}",
    "lateral": "SELECT n, s FROM a, LATERAL (SELECT count(*) n, sum(b.v) s FROM b WHERE {}) l",
}
CALLS = ["sum(v)", "max(name)", "stddev(v)", "count(*) FILTER (WHERE v > 9)", "last_value(v)"]
FRAMES = ["ORDER BY ts", "PARTITION BY k ORDER BY ts",
          "ORDER BY ts ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING",
          "ORDER BY ts RANGE interval '1 day' PRECEDING EXCLUDE CURRENT ROW"]
OTHERS = {
    "NOT IN": "SELECT id FROM a WHERE ref NOT IN (SELECT id FROM b)",
    "row NOT IN": "SELECT id FROM a WHERE (ref, k) NOT IN (SELECT ref, id FROM b)",
    "correlated NOT IN": "SELECT id FROM a WHERE ref NOT IN (SELECT id FROM b WHERE b.k = a.k)",
    "IN as a value": "SELECT id IN (SELECT ref FROM b WHERE b.k = a.k) FROM a",
    "IN or IN": "SELECT id FROM a WHERE id IN (SELECT ref FROM b) OR ref IN (SELECT k FROM b)",
    "ALL": "SELECT id FROM a WHERE id >= ALL (SELECT k FROM b)",
    "ANY of an array": "SELECT id FROM a WHERE ref = ANY (ARRAY(SELECT id FROM b))",
    "ANY of a WITH query": "WITH w AS (SELECT array_agg(id) x FROM b)"
                           " SELECT id FROM a, w WHERE ref = ANY (x)",
    "ratio in a subquery": "SELECT (SELECT max(v / id) FROM b WHERE b.k = a.k) FROM a",
    "product in a subquery": "SELECT (SELECT sum(device * id) FROM b WHERE b.k = a.k) FROM a",
    "second row": "SELECT (SELECT v FROM b WHERE b.k = a.k ORDER BY ts OFFSET 1 LIMIT 1) FROM a",
    "array of a subquery": "SELECT ARRAY(SELECT id FROM b WHERE b.k = a.k ORDER BY id) FROM a",
    "nested JSON": "SELECT (SELECT jsonb_agg(x) FROM"
                   " (SELECT id, v FROM b WHERE b.k = a.k ORDER BY id LIMIT 3) x) FROM a",
    "top two": "SELECT l.v FROM a, LATERAL (SELECT v FROM b WHERE b.k = a.k ORDER BY v LIMIT 2) l",
    "nested subqueries": "SELECT (SELECT min(id) FROM b WHERE b.k = a.k"
                         " AND v = (SELECT max(v) FROM b c WHERE c.k = a.k)) FROM a",
    "sorted outer rows": "SELECT (SELECT max(v) FROM b WHERE b.k = s.k)"
                         " FROM (SELECT * FROM a ORDER BY v) s",
    "subquery in CASE": "SELECT CASE WHEN v > 9 THEN (SELECT v FROM b WHERE b.id = a.ref) END"
                        " FROM a",
    "subquery on WITH": "WITH w AS (SELECT k, sum(v) s FROM b GROUP BY k)"
                        " SELECT s - (SELECT s FROM w p WHERE p.k = w.k - 1) FROM w",
    "DISTINCT ON": "SELECT DISTINCT ON (k) k, v FROM a ORDER BY k, ts DESC",
    "distinct counts": "SELECT k, count(DISTINCT name), mode() WITHIN GROUP (ORDER BY v)"
                       " FROM a GROUP BY k",
    "CUBE": "SELECT k, name, sum(v) FROM a GROUP BY CUBE (k, name)",
    "recursive chain": "WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL"
                       " SELECT id + 1 FROM r JOIN a ON id = n) SELECT n FROM r",
    "recursive tree": "WITH RECURSIVE r(n) AS (SELECT 1 UNION"
                      " SELECT id FROM a JOIN r ON k = n) SELECT n FROM r",
    "unnest": "SELECT b.v FROM a, unnest(a.ids) u JOIN b ON b.id = u",
    "subscripts": "SELECT x[i] FROM (SELECT array_agg(name) x FROM a) s,"
                  " generate_subscripts(x, 1) i",
    "JSON elements": "SELECT e -> 'id' FROM (SELECT jsonb_agg(doc) j FROM a) s,"
                     " jsonb_array_elements(j) e",
    "JSON as a map": "SELECT (SELECT jsonb_object_agg(name, v) FROM b) -> name FROM a",
    "split text": "SELECT regexp_split_to_table(string_agg(name, ','), ',') FROM a",
    "gap filling": "SELECT time_bucket_gapfill('2 seconds', ts), device, locf(avg(v)),"
                   " interpolate(max(v)) FROM a GROUP BY 1, 2",
    "ASOF": "SELECT b.v FROM a ASOF JOIN b ON a.k = b.k AND a.ts > b.ts",
}


def queries() -> dict[str, str]:
    pairs = [*product((JOINS | SEARCHES).items(), LINKS.items()),
             *product(SEARCHES.items(), WIDE_LINKS.items())]
    found = {f"{form} on {link}": text.format(on) for (form, text), (link, on) in pairs}
    for call, frame in product(CALLS, FRAMES):
        found[f"{call} OVER ({frame})"] = f"SELECT {call} OVER ({frame}) FROM a"
    for operation in ("UNION", "INTERSECT ALL", "EXCEPT"):
        found[operation] = f"SELECT id, doc FROM a {operation} SELECT ref, doc FROM b"
    return found | OTHERS
