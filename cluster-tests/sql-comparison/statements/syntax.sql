-- SPDX-License-Identifier: Apache-2.0
-- Joins, subqueries, windows, sets and expressions in forms that the generator does not make.
SELECT * FROM (SELECT DISTINCT host, rack FROM metrics) a NATURAL JOIN (SELECT DISTINCT host, service FROM logs) b
SELECT * FROM (SELECT DISTINCT host FROM metrics) a NATURAL FULL JOIN (SELECT DISTINCT host FROM logs) b
SELECT host, a.host, b.host, c.host FROM (SELECT DISTINCT host FROM metrics) a FULL JOIN (SELECT DISTINCT host FROM logs) b USING (host) FULL JOIN (VALUES ('x'), ('app-1')) c (host) USING (host)
SELECT j.* FROM (sites a JOIN (VALUES (1, 'one'), (2, 'two')) b (site, name) USING (site)) j
SELECT count(*) FROM sites a, sites b, sites c WHERE a.site = c.site AND b.ts = c.ts
SELECT count(*), count(b.ts), count(c.ts) FROM sites a LEFT JOIN (sites b JOIN sites c ON b.ts = c.ts AND b.site < c.site) ON a.ts = b.ts
SELECT count(*) FROM sites a LEFT JOIN sites b JOIN sites c ON b.site = c.site ON a.ts = b.ts
SELECT l.ts, m.load FROM logs l JOIN metrics m ON m.host = l.host AND l.ts >= m.ts AND l.ts < m.ts + interval '20 minutes'
SELECT l.ts, m.ts FROM logs l CROSS JOIN LATERAL (SELECT ts FROM metrics m WHERE m.host = l.host ORDER BY abs(extract(epoch FROM m.ts - l.ts)), ts LIMIT 1) m
SELECT s.site, x.n FROM sites s, LATERAL (SELECT s.visitors * 2 AS n) x, LATERAL (SELECT x.n + 1 AS m) y WHERE y.m > 9
SELECT x.* FROM sites s, LATERAL (SELECT s.*) x
SELECT s.site, g FROM sites s LEFT JOIN generate_series(1, s.site) g ON g > 1
SELECT * FROM ROWS FROM (generate_series(1, 3), unnest(ARRAY['a', 'b'])) WITH ORDINALITY
SELECT * FROM unnest(ARRAY[1, 2, 3], ARRAY['a', 'b']) AS u (n, s)
SELECT * FROM abs(-3), lower('A') l, CAST(2 AS text) c
SELECT generate_series(1, generate_series(1, 3)), generate_series(1, 2)
SELECT unnest(string_to_array(message, ' ')) AS word, count(*) FROM logs GROUP BY 1
SELECT regexp_split_to_table(message, ' '), count(*) FROM logs GROUP BY regexp_split_to_table(message, ' ')
SELECT host, unnest(percentile_cont(ARRAY[0.25, 0.75]) WITHIN GROUP (ORDER BY load)) FROM metrics GROUP BY host
SELECT generate_series(1, 10) ORDER BY 1 DESC LIMIT 3 -- ordered
SELECT * FROM generate_series(0, 1, 0.25) x, generate_series(5::bigint, 1, -2) y
SELECT d::date FROM generate_series('2025-01-31'::date, '2025-05-01'::date, '1 month') d
SELECT (regexp_matches(message, '(\d)', 'g'))[1] FROM logs
SELECT count(*) FROM metrics WHERE (host, ts) IN (SELECT host, max(ts) FROM metrics GROUP BY host)
SELECT count(*) FROM metrics WHERE (host, ts) = (SELECT host, ts FROM metrics ORDER BY ts, host LIMIT 1)
SELECT count(*) FROM metrics WHERE (procs, fan) > (SELECT 30, 4) AND (rack, region) IS DISTINCT FROM (2, NULL)
SELECT (1, 2, 3, 4, 5, 6, 7, 8, 9) < (1, 2, 3, 4, 5, 6, 7, 8, 10), (1, NULL) < (1, 2), (1, NULL) < (2, 2), ROW(1) <= ROW(1), (NULL, 1) = (1, 2)
SELECT count(*) FROM metrics WHERE (procs, fan) IN (VALUES (1, 2), (30, 4)) OR procs IN (VALUES (5), (6))
SELECT host, (SELECT count(*) FROM logs l WHERE l.host = m.host) FROM metrics m GROUP BY host
SELECT host FROM metrics m GROUP BY host HAVING max(procs) > (SELECT count(*) FROM logs l WHERE l.host = m.host)
SELECT host FROM metrics m GROUP BY host HAVING EXISTS (SELECT FROM logs l WHERE l.took > max(m.load))
SELECT host, (SELECT count(*) FROM logs l WHERE l.ts > min(m.ts) AND l.host = m.host) FROM metrics m GROUP BY host
SELECT site, (SELECT max((SELECT count(*) FROM sites c WHERE c.site = a.site AND c.ts < b.ts)) FROM sites b) FROM sites a
SELECT ts FROM metrics m WHERE load > (SELECT avg(load) FROM metrics WHERE host = m.host) * 1.8
SELECT ts FROM sites ORDER BY (SELECT count(*) FROM sites b WHERE b.ts < sites.ts), site LIMIT (SELECT 2 + 3) OFFSET (SELECT min(site) + 5 FROM sites) -- ordered
SELECT (SELECT count(*) FROM logs) AS n, count(*) FROM sites GROUP BY (SELECT count(*) FROM logs)
SELECT ARRAY(SELECT DISTINCT service FROM logs ORDER BY 1), 2 = ANY (ARRAY(SELECT site FROM sites)), (SELECT ARRAY[1, 2])[2]
WITH a AS MATERIALIZED (SELECT * FROM sites), b AS NOT MATERIALIZED (SELECT site FROM a WHERE rain > 0) SELECT site FROM a EXCEPT ALL SELECT site FROM b
WITH a AS (SELECT 1 AS x) SELECT * FROM (WITH a AS (SELECT x + 1 AS x FROM a) SELECT * FROM a) b, a
WITH limits (low, high) AS (VALUES (10, 20)) SELECT count(*) FROM metrics, limits WHERE load BETWEEN low AND high
WITH RECURSIVE f (n, a, b) AS (SELECT 1, 0::numeric, 1::numeric UNION ALL SELECT n + 1, b, a + b FROM f WHERE n < 100) SELECT max(a)::text FROM f
WITH RECURSIVE h AS ((SELECT host FROM metrics ORDER BY host LIMIT 1) UNION ALL SELECT (SELECT host FROM metrics WHERE host > h.host ORDER BY host LIMIT 1) FROM h WHERE h.host IS NOT NULL) SELECT * FROM h
WITH RECURSIVE h AS ((SELECT host FROM metrics ORDER BY host LIMIT 1) UNION ALL SELECT n.host FROM h, LATERAL (SELECT host FROM metrics WHERE host > h.host ORDER BY host LIMIT 1) n) SELECT * FROM h
WITH RECURSIVE r AS (SELECT load, row_number() OVER (ORDER BY ts) n FROM metrics WHERE host = 'app-1' AND load IS NOT NULL), e AS (SELECT n, load AS ema FROM r WHERE n = 1 UNION ALL SELECT r.n, 0.2 * r.load + 0.8 * e.ema FROM e JOIN r ON r.n = e.n + 1) SELECT * FROM e
WITH RECURSIVE p (n, path) AS (SELECT 1, ARRAY[1] UNION ALL SELECT m, path || m FROM p, generate_series(1, 3) m WHERE m <> ALL (path)) SELECT * FROM p
WITH RECURSIVE w (n) AS (WITH s AS (SELECT 2 AS k) SELECT k FROM s UNION ALL SELECT n + k FROM w, s WHERE n < 9) SELECT * FROM w
(SELECT site FROM sites ORDER BY ts, site LIMIT 3) UNION (SELECT rack FROM metrics) ORDER BY site NULLS FIRST OFFSET 1 -- ordered
((SELECT 1) UNION (SELECT 2.5)) INTERSECT ((VALUES (1), (3)))
VALUES (2, 'b'), (1, NULL) ORDER BY column1 -- ordered
TABLE sites
SELECT min(ts) start, max(ts) end, max(site) user FROM sites
SELECT FROM sites
SELECT ALL site s, rain "Rain", visitors AS "from", height AS select, ts time, outdoor value FROM sites
SELECT site FROM sites ORDER BY site USING >, ts USING < -- ordered
SELECT site % 2 AS site, count(*) FROM sites GROUP BY site ORDER BY site, 2 -- ordered
SELECT DISTINCT ON (site, ts::date) site, ts FROM sites ORDER BY ts::date, site, ts DESC -- ordered
SELECT DISTINCT ON (1) site, count(*) OVER (PARTITION BY site) FROM sites
SELECT DISTINCT count(*) OVER (PARTITION BY host), host FROM logs
SELECT count(*) FROM sites GROUP BY ()
SELECT site, outdoor, count(*) FROM sites GROUP BY site, ROLLUP (outdoor, (height, site))
SELECT site, outdoor, count(*) FROM sites GROUP BY DISTINCT ROLLUP (site, outdoor), ROLLUP (site)
SELECT 1 FROM sites HAVING true
SELECT host, min(ts), max(ts), count(*) FROM (SELECT *, row_number() OVER w - row_number() OVER (PARTITION BY host, busy ORDER BY ts) AS island FROM metrics WINDOW w AS (PARTITION BY host ORDER BY ts)) x WHERE busy GROUP BY host, island
SELECT ts, max(load) OVER (PARTITION BY grp) FROM (SELECT ts, load, count(load) OVER (ORDER BY ts) grp FROM metrics WHERE host = 'app-2') x
SELECT ts, sum(gap::int) OVER (ORDER BY ts) FROM (SELECT ts, coalesce(ts - lag(ts) OVER (ORDER BY ts) > '30 min', true) gap FROM logs) x
SELECT ts, (load - avg(load) OVER w) / nullif(stddev(load) OVER w, 0) FROM metrics WINDOW p AS (PARTITION BY host), w AS (p ORDER BY ts ROWS BETWEEN 9 PRECEDING AND 1 PRECEDING)
SELECT ts, string_agg(level, ',') OVER w, array_agg(status) OVER w FROM logs WINDOW w AS (ORDER BY ts ROWS 2 PRECEDING)
SELECT ts, site, count(*) OVER (ORDER BY ts RANGE '1 month' PRECEDING), count(*) OVER (ORDER BY ts::time RANGE BETWEEN '3 hours' PRECEDING AND '3 hours' FOLLOWING) FROM sites
SELECT ratio, count(*) OVER (ORDER BY ratio RANGE BETWEEN 'Infinity' PRECEDING AND 1 FOLLOWING), count(*) OVER (ORDER BY ratio DESC RANGE BETWEEN 0 PRECEDING AND 'Infinity' FOLLOWING) FROM metrics
SELECT site, lag(ts, site) OVER w, nth_value(rain, abs(site)) OVER w, lag(visitors, 1, 0.5) OVER w, lag(NULL::int, NULL) OVER w FROM sites WINDOW w AS (PARTITION BY site ORDER BY ts)
SELECT host FROM metrics GROUP BY host ORDER BY rank() OVER (ORDER BY sum(procs) DESC), host -- ordered
SELECT count(*) FROM (SELECT CASE floor(random() * 3)::int WHEN 0 THEN 'a' WHEN 1 THEN 'b' WHEN 2 THEN 'c' END AS c FROM metrics) x WHERE c IS NULL
SELECT nullif(fan, 0), nullif(heat, 0), nullif(procs, 1.0), nullif(sent, 2), nullif(ts::date, ts), nullif(host::varchar, 'x') FROM metrics
SELECT true, NULL, 'a', 1, 1.5, 1e3, 3000000000, 99999999999999999999, -2147483648, - 2 ^ 2, 7 / -2 FROM (SELECT) x
SELECT interval '5' minute, interval '1.5' second, interval '1-2' year to month, interval '1:30' hour to minute, interval '1 02:03:04' day to second
SELECT date '2025-03-30', time '12:30', timestamp(0) '2025-03-30 01:02:03.6', double precision '1.5', char 'ab', varchar(2) 'abc', bool 'yes', int4 '7', float8(3), text(1)
SELECT (DATE '2025-01-01', DATE '2025-02-01') OVERLAPS (DATE '2025-01-31', INTERVAL '2 days'), (TIME '1:00', TIME '2:00') OVERLAPS (TIME '2:00', TIME '3:00')
SELECT procs ISNULL, procs NOTNULL, NOT busy IS NULL, procs BETWEEN 1 AND 9 = busy, host COLLATE "C" < 'b', procs OPERATOR(pg_catalog.+) 1, pg_catalog.abs(fan) FROM metrics
SELECT (ARRAY[1, 2, 3])[2:], (ARRAY[1, 2, 3])[:2], ARRAY[]::int[], ARRAY[1, 2.5], ARRAY[1] || 2, ARRAY[1, 2] @> ARRAY[2], ARRAY[1, 2] && '{2}', ARRAY[1, 2] < ARRAY[1, 3]
SELECT coalesce(NULL, NULL), CASE WHEN true THEN 1 ELSE 2.5 END, CASE 1 WHEN 1.0 THEN 'a' END, greatest('a', 'B'), 1 IN (1.0, '2'), '1' + 1, '1' = 1.0
SELECT format('%s-%s', VARIADIC ARRAY['a', 'b']), concat_ws(',', VARIADIC ARRAY[1, 2])
SELECT substring('abc' FOR 2), trim(LEADING FROM '  a'), trim('xax', 'x')
SELECT count(m.*), count(s.*), count(s) FROM metrics m LEFT JOIN sites s ON s.visitors = m.procs
SELECT s::text, s IS NULL, s IS NOT NULL FROM sites s
SELECT row_to_json(x), to_json(x) FROM (SELECT site, rain, outdoor FROM sites) x
SELECT json_agg(x ORDER BY site) -> 1, to_json((1, 'a'::text)) FROM (SELECT DISTINCT site, height FROM sites) x
SELECT g FROM generate_series(1, 2) AS g (n)
SET TIME ZONE 'Europe/Berlin'
SELECT ts, count(*) OVER (ORDER BY ts RANGE '1 day' PRECEDING), count(*) OVER (ORDER BY ts RANGE '24 hours' PRECEDING) FROM metrics
SELECT ts::date, ts::time, ts::timestamp, extract(timezone_hour FROM ts), to_char(ts, 'TZ'), ts AT TIME ZONE interval '-03:30' FROM metrics WHERE host = 'app-1'
SELECT count(*) FROM metrics WHERE ts >= date '2025-03-30' AND ts < timestamp '2025-03-30 02:30' + interval '1 hour' AND ts::time BETWEEN '00:30' AND '04:00'
SELECT count(*) FROM metrics WHERE ts > current_date - 100000 AND ts < localtimestamp + interval '100 years' AND ts <> 'yesterday' AND ts < 'infinity'
SELECT s.ts, site, to_jsonb(n) FROM sites s LEFT JOIN LATERAL (SELECT rain FROM sites WHERE site = s.site AND ts > s.ts ORDER BY ts LIMIT 1) n ON true
SELECT host, count(x.*), count(y) FROM (SELECT DISTINCT host, status FROM logs) x FULL JOIN (SELECT host, max(fan) FROM metrics GROUP BY 1) y USING (host) GROUP BY 1
SELECT count(*) FROM metrics m TABLESAMPLE BERNOULLI (100) REPEATABLE (3) LEFT JOIN logs TABLESAMPLE SYSTEM (0) USING (host)
