-- SPDX-License-Identifier: Apache-2.0
-- Everyday questions about the tables of tables.py, one a line. Each must return rows.
-- Filters and patterns
SELECT * FROM metrics ORDER BY host, ts -- ordered
SELECT * FROM logs ORDER BY ts DESC -- ordered
SELECT * FROM sites
SELECT ts, load FROM metrics WHERE host = 'app-1' AND ts BETWEEN '2025-03-30 00:00Z' AND '2025-03-30 09:00Z'
SELECT host, ts FROM metrics WHERE load IS NULL AND (busy OR procs > 40)
SELECT host, count(*) FROM metrics WHERE rack IS DISTINCT FROM 2 AND fan NOT IN (0, 1) GROUP BY host
SELECT ts, message FROM logs WHERE message ILIKE '%query%' OR message ~ '^(GET|PUT) /'
-- Expressions, strings and special numbers
SELECT CASE WHEN status >= 500 THEN 'failed' WHEN status >= 400 THEN 'refused' ELSE 'fine' END AS outcome, count(*) FROM logs GROUP BY 1
SELECT upper(host) || '/' || service AS source, split_part(message, ' ', 1), length(message), encode(token, 'hex') FROM logs
SELECT ts, sent / nullif(procs, 0) AS share, sent % 7 AS rest, sqrt(load), greatest(load, heat) FROM metrics WHERE host = 'größe-7'
SELECT host, max(ratio), count(*) FILTER (WHERE ratio = 'NaN') FROM metrics GROUP BY host
-- Time buckets, also across a clock change
SELECT time_bucket('2 hours', ts) AS period, region, avg(load), max(procs) FROM metrics GROUP BY 1, 2
SELECT time_bucket('1 day', ts, 'Europe/Berlin') AS day, count(*), sum(sent) FROM metrics GROUP BY day ORDER BY day -- ordered
SELECT extract(hour FROM ts AT TIME ZONE 'Europe/Berlin') AS hour, count(*) FROM logs GROUP BY hour
SELECT to_char(date_trunc('month', ts), 'YYYY-MM') AS month, sum(rain), max(checked - ts) FROM sites GROUP BY month
SELECT floor(extract(epoch FROM ts) / 3600)::int8 * 3600 AS time, min(load) FROM metrics GROUP BY 1 ORDER BY 1 DESC LIMIT 5 -- ordered
-- Aggregates
SELECT count(*), count(load), count(DISTINCT procs), stddev(load), corr(load, sent), bool_or(busy) FROM metrics
SELECT count(*), sum(sent), min(ts) FROM metrics WHERE host = 'absent'
SELECT service, level, count(*) FROM logs GROUP BY ROLLUP (service, level) HAVING count(*) > 2
SELECT service, percentile_cont(0.9) WITHIN GROUP (ORDER BY took), percentile_disc(0.5) WITHIN GROUP (ORDER BY status) FROM logs GROUP BY service
-- Newest rows, orders and windows
SELECT DISTINCT ON (host) * FROM metrics ORDER BY host, ts DESC -- ordered
SELECT host, «last(sent, ts)¦(array_agg(sent ORDER BY ts DESC))[1]» AS newest FROM metrics GROUP BY host
SELECT host, ts, load FROM metrics ORDER BY load DESC NULLS LAST, host, ts LIMIT 10 OFFSET 3 -- ordered
SELECT host, ts, sent - lag(sent) OVER w AS step, avg(load) OVER (w ROWS 3 PRECEDING) FROM metrics WINDOW w AS (PARTITION BY host ORDER BY ts)
SELECT * FROM (SELECT service, took, rank() OVER (PARTITION BY service ORDER BY took DESC NULLS LAST) FROM logs) q WHERE rank <= 3
-- Subqueries, joins and sets
SELECT host, ts FROM metrics m WHERE load > (SELECT avg(load) + 30 FROM metrics WHERE host = m.host)
SELECT DISTINCT host FROM logs l WHERE NOT EXISTS (SELECT FROM metrics m WHERE m.host = l.host)
SELECT ts, a.load - b.load AS gap FROM metrics a JOIN metrics b USING (ts) WHERE a.host = 'app-1' AND b.host = 'store-1'
SELECT l.ts, m.load FROM logs l LEFT JOIN LATERAL (SELECT load FROM metrics WHERE host = l.host AND ts <= l.ts ORDER BY ts DESC LIMIT 1) m ON true
WITH quiet AS (SELECT host FROM metrics EXCEPT SELECT host FROM logs) SELECT host FROM quiet UNION ALL SELECT service FROM logs WHERE status = 503
SELECT hour, count(ts) FROM generate_series(timestamptz '2025-03-29 16:00Z', '2025-03-30 04:00Z', '1 hour') AS h (hour) LEFT JOIN logs ON date_trunc('hour', ts) = hour GROUP BY hour ORDER BY hour -- ordered
