-- SPDX-License-Identifier: Apache-2.0
-- The styles of reporting tools and of libraries that generate SQL.
SELECT "public"."metrics"."host" AS "host", COUNT(*) AS "count" FROM "public"."metrics" GROUP BY "public"."metrics"."host" ORDER BY "public"."metrics"."host" ASC -- ordered
SELECT CAST("public"."logs"."ts" AS date) AS "ts", COUNT(DISTINCT "public"."logs"."host") AS "count" FROM "public"."logs" GROUP BY CAST("public"."logs"."ts" AS date) ORDER BY CAST("public"."logs"."ts" AS date) ASC -- ordered
SELECT (CAST(DATE_TRUNC('week', ("ts" + INTERVAL '1 day')) AS date) + INTERVAL '-1 day') AS "ts", SUM("rain") AS "sum" FROM "sites" GROUP BY 1
SELECT CAST(extract(hour from "ts") AS integer) AS "h", COALESCE(NULLIF((CAST(extract(isodow from "ts") AS integer) + 1) % 7, 0), 7) AS "d", COUNT(*) FROM "metrics" GROUP BY 1, 2
SELECT FLOOR((("load" - 0.0) / 12.5)) * 12.5 + 0.0 AS "load", COUNT(*) FROM metrics GROUP BY FLOOR((("load" - 0.0) / 12.5)) * 12.5 + 0.0
SELECT SUBSTRING("source"."message", 1, 1234) AS "substring1" FROM (SELECT * FROM "public"."logs") AS "source" LIMIT 10000
SELECT CAST(SUM(CASE WHEN "busy" = TRUE THEN 1 ELSE 0.0 END) AS float) / NULLIF(COUNT(*), 0) AS "share" FROM metrics
SELECT SUM(COUNT(*)) OVER (ORDER BY DATE_TRUNC('month', ts) ASC ROWS UNBOUNDED PRECEDING) AS "count", DATE_TRUNC('month', ts) FROM sites GROUP BY DATE_TRUNC('month', ts)
SELECT count(*) FROM logs WHERE (LOWER("message") LIKE '%get%') OR ("message" IS NULL) OR ("message" = '') OR NOT ("level" <> 'warn')
SELECT "t0"."host" AS "host", SUM(CAST("t0"."procs" AS BIGINT)) AS "sum:procs:ok", AVG(CAST("t0"."sent" AS DOUBLE PRECISION)) AS "avg:sent:ok" FROM "public"."metrics" "t0" GROUP BY 1 HAVING (COUNT(1) > 0)
SELECT CAST(TRUNC(EXTRACT(YEAR FROM "ts")) AS INTEGER) AS "yr:ts:ok", CAST(TRUNC(EXTRACT(QUARTER FROM "ts")) AS INTEGER) AS "qr:ts:ok", SUM(1) AS "cnt" FROM sites GROUP BY 1, 2
SELECT (CAST(DATE_TRUNC('DAY', CAST("ts" AS DATE)) AS DATE) + (-EXTRACT(DOW FROM "ts") * INTERVAL '1 DAY')) AS "twk:ts:ok" FROM sites GROUP BY 1
SELECT count(*) FROM metrics m INNER JOIN (SELECT region, MAX(load) AS "__measure__0" FROM metrics GROUP BY 1) "t0" ON (m.region IS NOT DISTINCT FROM "t0".region) WHERE m.ts >= (TIMESTAMP '2025-03-30 00:00:00.000') AND m.ts < (DATE '2025-03-31')
SELECT count(*) FROM metrics a JOIN (SELECT DISTINCT rack FROM metrics) b ON ((a.rack = b.rack) OR ((a.rack IS NULL) AND (b.rack IS NULL)))
SELECT 1 AS "x" FROM "public"."logs" WHERE (0 = 1) HAVING (COUNT(1) > 0)
SELECT (CASE WHEN ("procs" = 0) THEN CAST(NULL AS DOUBLE PRECISION) ELSE CAST("sent" AS DOUBLE PRECISION) / "procs" END) AS "Calculation_1" FROM metrics
SELECT STRPOS(CAST("message" AS TEXT), CAST('/' AS TEXT)) > 0 AS "c", LTRIM(RTRIM(UPPER("message"))), CAST(CAST("status" AS TEXT) AS VARCHAR(2)) FROM logs
select "$Table"."ts" as "ts", "$Table"."site" as "site" from "public"."sites" "$Table" order by "$Table"."ts", "$Table"."site" limit 4096 -- ordered
select "rows"."host" as "host", count(distinct("rows"."status")) + max(case when "rows"."status" is null then 1 else 0 end) as "a0" from (select "_"."host", "_"."status" from "public"."logs" "_" where "_"."ts" < timestamp '2025-03-30 12:00:00' and cast("_"."status" as decimal) >= cast(200 as decimal)) "rows" group by "host"
SELECT DATE_TRUNC('hour', ts) AS __timestamp, sum(load) AS "SUM(load)" FROM public.metrics JOIN (SELECT host AS host__, sum(load) AS mme_inner__ FROM public.metrics GROUP BY host ORDER BY mme_inner__ DESC LIMIT 2) AS series_limit ON host = host__ WHERE ts >= TO_DATE('2025-03-30', 'YYYY-MM-DD') GROUP BY DATE_TRUNC('hour', ts) ORDER BY "SUM(load)" DESC LIMIT 10000
SELECT DATE_TRUNC('minute', ts) + INTERVAL '30 seconds' * FLOOR(EXTRACT(SECOND FROM ts) / 30) AS t, COUNT(*) AS count FROM logs GROUP BY 1
SELECT (TO_CHAR(DATE_TRUNC('month', s."ts"), 'YYYY-MM')) AS "s.month", COALESCE(SUM(s."rain"), 0) AS "s.total" FROM public.sites AS s GROUP BY (DATE_TRUNC('month', s."ts")) ORDER BY 1 DESC FETCH NEXT 500 ROWS ONLY -- ordered
SELECT * FROM (SELECT *, DENSE_RANK() OVER (ORDER BY z___min_rank) AS z___pivot_row_rank FROM (SELECT *, MIN(z___rank) OVER (PARTITION BY host) AS z___min_rank FROM (SELECT *, RANK() OVER (ORDER BY n DESC, host, level) AS z___rank FROM (SELECT host, level, COUNT(*) n FROM logs GROUP BY 1, 2) ww) aa) bb) xx WHERE z___pivot_row_rank <= 3
SELECT (CASE WHEN busy THEN 'Yes' ELSE 'No' END) AS "m.busy", (DATE(ts AT TIME ZONE 'America/New_York')) AS "m.date", COUNT(*) FROM metrics GROUP BY 1, 2
SELECT count(*) FROM logs WHERE ts >= ((SELECT (DATE_TRUNC('day', TIMESTAMPTZ '2025-03-31 12:00Z') + (-1 || ' day')::INTERVAL)))
SELECT metrics.host, count(*) AS count_1 FROM metrics WHERE metrics.busy IS true AND (metrics.host LIKE '%' || 'p' || '%' ESCAPE '/') AND (metrics.rack NOT IN (NULL) OR (1 = 1)) GROUP BY metrics.host LIMIT ALL OFFSET 0
SELECT EXISTS (SELECT 1 FROM logs WHERE logs.status = 500) AS anon_1, CAST('test plain returns' AS VARCHAR(60)) AS anon_2
SELECT (1) AS "a" FROM "logs" WHERE UPPER("logs"."message"::text) LIKE UPPER('%retry%') LIMIT 1
SELECT COUNT("logs"."status") FILTER (WHERE "logs"."level" = 'error') AS "n", DATE_TRUNC('day', "logs"."ts" AT TIME ZONE 'UTC') AS "d", ("logs"."ts" AT TIME ZONE 'UTC')::time > '12:00:00'::time AS "pm" FROM "logs" GROUP BY 2, 3
SELECT m1_0.host, m1_0.ts FROM metrics m1_0 WHERE (m1_0.host, m1_0.ts) > ('app-1', '2025-03-30 20:00:00+00') ORDER BY m1_0.host, m1_0.ts OFFSET 2 ROWS FETCH FIRST 10 ROWS ONLY -- ordered
SELECT "q01".* FROM (SELECT * FROM "sites") "q01" WHERE (0 = 1)
SELECT N'text'::text AS a, E'tab\there' AS b, $$it's$$ AS c, $q$a$$b$q$ AS d /* a /* nested */ comment */
SELECT region, host, sum(procs), GROUPING(region) AS g1, GROUPING(host) AS g2 FROM metrics GROUP BY GROUPING SETS ((region, host), (region), ()) ORDER BY GROUPING(region, host), 1, 2 -- ordered
SELECT CASE WHEN GROUPING(service) = 1 THEN 'Total' ELSE service END AS service, round(100.0 * count(*) / sum(count(*)) OVER (PARTITION BY GROUPING(service)), 1) AS percent FROM logs GROUP BY ROLLUP (logs.service)
SELECT min(load), max(load), count(load), count(DISTINCT load), sum(CASE WHEN load IS NULL THEN 1 ELSE 0 END), max(length(host)), min(host), max(busy::int) FROM ONLY metrics
SELECT to_char(sum(sent), 'FM999,999,999'), to_char(avg(load), '990D00'), to_char(max(ts), 'Mon DD, YYYY'), to_char(max(ts) - min(ts), 'DD "days" HH24:MI') FROM metrics
SELECT host, json_build_object('n', count(*), 'peak', max(procs)), json_agg(DISTINCT rack) FROM metrics GROUP BY host
