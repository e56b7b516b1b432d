-- SPDX-License-Identifier: Apache-2.0
-- Statements that must fail with PostgreSQL's SQLSTATE.
SELECT FROM WHERE
SELECT host, FROM metrics
SELECT * FROM metrics WHERE host = 'open
SELECT * FROM metrics LIMIT 1, 2
SELECT 1 < 2 < 3
SELECT *
SELECT * FROM nowhere.metrics
SELECT m.nothing FROM metrics m
SELECT metrics.host FROM metrics m
SELECT ts FROM metrics, logs
SELECT 1 FROM metrics, metrics
SELECT 1 FROM metrics JOIN logs USING (load)
SELECT 1 FROM metrics JOIN logs ON procs
SELECT 1 FROM metrics m, (SELECT m.load) x
SELECT 1 FROM sites s RIGHT JOIN LATERAL (SELECT s.site) x ON true
SELECT * FROM (SELECT 1) x (a, b)
SELECT load AS l FROM metrics WHERE l > 1
SELECT load AS l FROM metrics ORDER BY l + 1
SELECT host, count(*) AS n FROM metrics GROUP BY host HAVING n > 1
SELECT host, count(*) FROM metrics
SELECT host FROM metrics GROUP BY host ORDER BY ts
SELECT host FROM metrics GROUP BY host HAVING load > 1
SELECT host, (SELECT m.load) FROM metrics m GROUP BY host
SELECT count(*) FROM metrics GROUP BY 1
SELECT host FROM metrics GROUP BY 2
SELECT host FROM metrics ORDER BY 0
SELECT host FROM metrics ORDER BY 'host'
SELECT load a, heat a FROM metrics ORDER BY a
SELECT DISTINCT host FROM metrics ORDER BY ts
SELECT DISTINCT ON (host) host FROM metrics ORDER BY ts
SELECT grouping(load) FROM metrics GROUP BY host
SELECT 1 FROM metrics a JOIN sites b ON count(*) > 1
SELECT sum(lag(load) OVER ()) FROM metrics
SELECT lag(lag(load) OVER ()) OVER () FROM metrics
SELECT 1 FROM metrics GROUP BY rank() OVER ()
SELECT 1 FROM metrics HAVING rank() OVER () > 1
SELECT row_number() FROM metrics
SELECT abs(load) OVER () FROM metrics
SELECT abs(DISTINCT load) FROM metrics
SELECT count() FROM metrics
SELECT sum(*) FROM metrics
SELECT count(DISTINCT host) OVER () FROM metrics
SELECT sum(load) OVER w FROM metrics
SELECT 1 FROM metrics WINDOW w AS (), w AS ()
SELECT sum(load) OVER (w PARTITION BY host) FROM metrics WINDOW w AS (ORDER BY ts)
SELECT sum(load) OVER (ORDER BY ts, host RANGE 1 PRECEDING) FROM metrics
SELECT sum(load) OVER (ORDER BY ts RANGE 1 PRECEDING) FROM metrics
SELECT sum(load) OVER (ORDER BY ts RANGE interval '-1 hour' PRECEDING) FROM metrics
SELECT sum(load) OVER (ROWS BETWEEN CURRENT ROW AND 1 PRECEDING) FROM metrics
SELECT sum(load) OVER (ROWS procs PRECEDING) FROM metrics
SELECT sum(load) OVER (GROUPS 1 PRECEDING) FROM metrics
SELECT nth_value(load, 0) OVER () FROM metrics
SELECT percentile_cont(0.5) FROM metrics
SELECT percentile_cont(0.5, load) FROM metrics
SELECT percentile_cont(1.5) WITHIN GROUP (ORDER BY load) FROM metrics
SELECT percentile_cont(load) WITHIN GROUP (ORDER BY load) FROM metrics
SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY load) OVER () FROM metrics
SELECT * FROM metrics LIMIT -1
SELECT * FROM metrics OFFSET -1
SELECT * FROM metrics LIMIT 'few'
SELECT * FROM metrics FETCH FIRST 1 ROW WITH TIES
SELECT (SELECT host FROM metrics)
SELECT (SELECT host, ts FROM metrics)
SELECT 1 IN (SELECT 1, 2)
SELECT (1, 2) = (1, 2, 3)
SELECT host FROM metrics UNION SELECT host FROM logs ORDER BY ts
SELECT host FROM metrics INTERSECT SELECT ts FROM logs
VALUES (1), (1, 2)
VALUES (1), (true)
WITH a AS (SELECT 1), a AS (SELECT 2) SELECT 1
WITH a AS (SELECT * FROM a) SELECT 1
WITH RECURSIVE a (n) AS (SELECT n FROM a) SELECT 1
WITH RECURSIVE a (n) AS (SELECT 1 UNION ALL SELECT n + 0.5 FROM a) SELECT 1
WITH RECURSIVE a (n) AS (SELECT 1 UNION ALL SELECT max(n) FROM a) SELECT 1
WITH RECURSIVE a (n) AS (SELECT 1 UNION ALL SELECT site FROM sites LEFT JOIN a ON false) SELECT 1
SELECT * FROM metrics WHERE generate_series(1, 2) = 1
SELECT sum(generate_series(1, 2))
SELECT generate_series(1, 2, 0)
SELECT * FROM metrics WHERE procs
SELECT * FROM metrics WHERE host = 1
SELECT * FROM metrics WHERE ts > 1743278400
SELECT * FROM metrics WHERE procs LIKE '1%'
SELECT * FROM metrics WHERE procs IN ('a', 'b')
SELECT * FROM metrics WHERE busy = 1
SELECT CASE WHEN busy THEN 1 ELSE host END FROM metrics
SELECT coalesce(load, 'none') FROM metrics
SELECT round(load, 2) FROM metrics
SELECT load % 2 FROM metrics
SELECT ts + ts FROM metrics
SELECT ts + 1 FROM metrics
SELECT avg(ts) FROM metrics
SELECT sum(busy) FROM metrics
SELECT ts::int FROM metrics
SELECT host::int FROM metrics
SELECT load::nothing FROM metrics
SELECT ratio::int FROM metrics
SELECT sent::numeric(3, 1) FROM metrics
SELECT fan * 10000::int2 FROM metrics
SELECT sent * 9223372036854775807 FROM metrics
SELECT load * 1e308::float8 FROM metrics
SELECT sent % (procs - procs) FROM metrics
SELECT sqrt(heat) FROM metrics
SELECT ln(rain) FROM sites
SELECT date_trunc('fortnight', ts) FROM metrics
SELECT extract(fortnight FROM ts) FROM metrics
SELECT ts AT TIME ZONE 'Nowhere/City' FROM metrics
SELECT ts + interval 'soon' FROM metrics
SELECT date_bin('1 month', ts, '2025-01-01') FROM metrics
SELECT substr(host, 1, -1) FROM metrics
SELECT host LIKE 'a\' FROM metrics
SELECT $1
