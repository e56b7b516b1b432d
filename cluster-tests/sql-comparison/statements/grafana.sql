-- SPDX-License-Identifier: Apache-2.0
-- The forms that Grafana's macros and variables expand to, and common panel queries.
SELECT ts AS "time", load FROM metrics WHERE ts BETWEEN '2025-03-29T20:00:00Z' AND '2025-03-30T06:00:00.123Z' AND host = 'app-1' ORDER BY 1 -- ordered
SELECT floor(extract(epoch from ts)/300)*300 AS "time", host AS metric, avg(load) AS "load" FROM metrics WHERE ts BETWEEN '2025-03-29T20:00:00Z' AND '2025-03-30T06:00:00Z' GROUP BY 1,2 ORDER BY 1,2 -- ordered
SELECT floor(extract(epoch from ts)/0.2)*0.2 AS "time", count(*) FROM logs GROUP BY 1 ORDER BY 1 -- ordered
SELECT extract(epoch from ts) as "time", message as text, concat_ws(',', level, service) as tags FROM logs WHERE extract(epoch from ts) BETWEEN 1743278400 AND 1743314400
SELECT time_bucket('60.000s',ts) AS "time", max(took) FROM logs GROUP BY 1 ORDER BY 1 -- ordered
SELECT floor((sent)/600)*600 AS "time", count(*) FROM metrics WHERE sent >= 100 AND sent <= 8000 GROUP BY 1 ORDER BY 1 -- ordered
SELECT DISTINCT host FROM metrics WHERE region IN ('north','south','West') ORDER BY host -- ordered
SELECT host AS __text, rack AS __value FROM metrics GROUP BY 1, 2
SELECT DISTINCT quote_literal(region) FROM metrics WHERE ts > now() - interval '100 years' ORDER BY 1 LIMIT 100 -- ordered
SELECT 'All' AS name UNION SELECT DISTINCT service FROM logs ORDER BY 1 -- ordered
SELECT count(*) FROM metrics WHERE host LIKE 'app%' AND ('$__all' = '$__all' OR region = ANY('{north,south}'))
SELECT count(*) FROM metrics WHERE host = ANY(string_to_array('app-1,App_3', ',')) AND rack::text ~ '^(1|2|10)$'
SELECT count(*) FROM metrics WHERE host SIMILAR TO '(app\-1|store\-1)' OR host = ANY(ARRAY['größe-7']::varchar[])
SELECT ts AS "time", (CASE WHEN sent >= lag(sent) OVER (ORDER BY ts) THEN sent - lag(sent) OVER (ORDER BY ts) WHEN lag(sent) OVER (ORDER BY ts) IS NULL THEN NULL ELSE sent END) AS "increase" FROM metrics WHERE host = 'app-1' ORDER BY 1 -- ordered
SELECT floor(extract(epoch from ts)/3600)*3600 AS "time", (max(sent) - lag(max(sent)) OVER (PARTITION BY host ORDER BY floor(extract(epoch from ts)/3600)*3600))/extract(epoch from min(ts) - lag(min(ts)) OVER (PARTITION BY host ORDER BY floor(extract(epoch from ts)/3600)*3600)) AS "rate", host FROM metrics GROUP BY 1, host
SELECT ts AS "time", avg(load) OVER (ORDER BY ts ROWS 5 PRECEDING) AS "smooth", sum(procs) OVER (ORDER BY ts) FROM metrics WHERE host = 'store-1' ORDER BY 1 -- ordered
SELECT date_trunc('hour', ts) AS time, percentile_cont(0.95) WITHIN GROUP (ORDER BY took) AS p95, percentile_disc(0.5) WITHIN GROUP (ORDER BY took) FROM logs GROUP BY time ORDER BY time -- ordered
SELECT date_trunc('day', ts AT TIME ZONE 'Europe/Berlin') AT TIME ZONE 'Europe/Berlin' AS time, sum(rain) FROM sites GROUP BY 1 ORDER BY 1 -- ordered
SELECT to_timestamp(floor(extract(epoch from ts) / 7200) * 7200) AT TIME ZONE 'UTC' AS time, count(*) FILTER (WHERE status >= 500) * 100.0 / NULLIF(count(*), 0) AS "5xx %" FROM logs GROUP BY 1
SELECT count(*) FROM metrics WHERE ts >= to_timestamp(1743278400000 / 1000) AND ts <= to_timestamp(1743314400000::bigint / 1000.0)
SELECT ts + interval '1 day' AS time, load AS "yesterday" FROM metrics WHERE ts BETWEEN '2025-03-30T20:00:00Z'::timestamptz - interval '1d' AND '2025-03-31T02:00:00Z'::timestamp - '24h'::interval
SELECT g AS time, coalesce(n, 0) FROM generate_series('2025-03-29T18:00:00Z'::timestamptz, '2025-03-30T06:00:00Z', '30m') g LEFT JOIN (SELECT date_bin('30m', ts, '2025-03-29T18:00:00Z') b, count(*) n FROM logs GROUP BY 1) l ON l.b = g ORDER BY 1 -- ordered
SELECT generate_series(1743271200, 1743300000, 3600) AS time, 80 AS "threshold"
SELECT '2025-03-29T18:00:00Z'::timestamptz AS time, 1 AS v UNION ALL SELECT '2025-03-30T18:00:00Z', 2.5
SELECT DISTINCT ON (host) ts AS time, host AS metric, load FROM metrics WHERE ts > '2025-03-30' ORDER BY host, ts DESC -- ordered
SELECT width_bucket(took, 0, 200, 10) * 20 AS bucket, date_trunc('day', ts) AS time, count(*) FROM logs GROUP BY 1, 2
SELECT width_bucket(status, ARRAY[200, 300, 400, 500]) AS class, count(*) FROM logs GROUP BY 1
SELECT (status / 100)::text || 'xx' AS metric, count(*)::float / 3600 FROM logs GROUP BY metric
SELECT max(ts) AS time, extract(epoch FROM '2025-04-01Z' - max(ts))::int AS age FROM metrics
SELECT (extract(epoch from ts) * 1000)::bigint AS time_ms, left(message, 10) FROM logs WHERE message ILIKE '%' || 'query' || '%' ORDER BY ts DESC LIMIT 50 -- ordered
SELECT host, round(avg(load)::numeric, 2) AS "Mean", round(max(heat)::numeric) AS "Peak", to_char(max(ts), 'DD.MM. HH24:MI') AS "Seen" FROM metrics GROUP BY host
SELECT time, v FROM (SELECT ts AS time, busy AS v, lag(busy) OVER (ORDER BY ts) AS p FROM metrics WHERE host = 'app-2') s WHERE v IS DISTINCT FROM p ORDER BY time -- ordered
SELECT ts AS time, v.metric, v.value FROM metrics, LATERAL (VALUES ('load', load), ('heat', heat)) v (metric, value) WHERE host = 'App_3'
SELECT ts, unnest(ARRAY['load', 'heat']) AS metric, unnest(ARRAY[load, heat]) AS value FROM metrics WHERE host = 'app-1'
SELECT host FROM metrics WHERE host IN (SELECT host FROM metrics GROUP BY host ORDER BY max(load) DESC, host LIMIT 2) GROUP BY host
SELECT date_trunc('minute', ts) - (extract(minute FROM ts)::int % 15) * interval '1 minute' AS time, count(*) FROM logs GROUP BY 1
SELECT date_trunc('hour', ts) + date_part('minute', ts)::int / 5 * interval '5 min' AS time, count(*) FROM logs GROUP BY 1
SELECT timestamp with time zone 'epoch' + 1743278400 * interval '1 second', 'epoch'::timestamptz + (90 || ' minutes')::interval
