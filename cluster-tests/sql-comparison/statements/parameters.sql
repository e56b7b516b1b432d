-- SPDX-License-Identifier: Apache-2.0
-- These are only prepared. The inferred types of their parameters and columns are compared.
SELECT * FROM metrics WHERE host = $1 AND ts >= $2 AND ts < $3 AND load > $4 AND procs <> $5 AND busy = $6 AND heat < $7 AND fan = $8 LIMIT $9 OFFSET $10
SELECT * FROM logs WHERE level = $1 AND token = $2 AND message LIKE $3 AND service ~ $4 AND message ILIKE '%' || $5 || '%'
SELECT * FROM metrics WHERE ts BETWEEN $1 AND $2 AND host IN ($3, $4) AND rack IN ($5, 2) AND sent NOT IN ($6)
SELECT * FROM metrics WHERE host = ANY ($1) AND procs <> ALL ($2) AND ts = ANY ($3) AND region LIKE ANY ($4) AND $5 = ANY (ARRAY[rack, procs])
SELECT * FROM metrics WHERE ts > now() - $1::interval AND ts < $2::timestamptz + $3 AND ts::date = $4 AND ts - ts > $5
SELECT * FROM metrics WHERE ts > now() - $1 * interval '1 hour' AND ts > to_timestamp($2) AND ts > now() - make_interval(days => $3)
SELECT * FROM metrics WHERE ($1::text IS NULL OR host = $1) AND (rack = $2 OR $2 IS NULL) AND region = coalesce($3, region) AND $4
SELECT * FROM metrics WHERE (ts, host) > ($1, $2) AND (rack, region) IN (($3, $4), ($5, $6)) AND load IS DISTINCT FROM $7
SELECT $1, $2::int, $3 + 1, $4 || 'a', $5 * 1.5, load * $6, procs / $7, sent % $8, CAST($9 AS varchar), fan + $10, heat * $11 FROM metrics
SELECT date_trunc($1, ts), date_bin($2, ts, $3), ts AT TIME ZONE $4, to_char(ts, $5), date_part($6, ts), date_trunc('day', ts, $7) FROM metrics
SELECT time_bucket($1::interval, ts) AS b, avg(load) FROM metrics GROUP BY b HAVING avg(load) > $2 AND count(*) > $3 AND sum(sent) < $4
SELECT date_bin($1, ts, '2025-01-01'), count(*) FROM metrics GROUP BY date_bin($1, ts, '2025-01-01')
SELECT CASE WHEN $1 THEN $2 ELSE load END, CASE host WHEN $3 THEN $4 END, nullif(procs, $5), greatest(sent, $6), coalesce($7, $8) FROM metrics
SELECT round(load::numeric, $1), substr(host, $2, $3), replace(host, $4, $5), power(load, $6), lower($7), left(host, $8), width_bucket(load, $9, $10, $11) FROM metrics
SELECT percentile_cont($1::float8) WITHIN GROUP (ORDER BY load), string_agg(host, $2), count(*) FILTER (WHERE load > $3) FROM metrics
SELECT lag(load, $1, $2) OVER w, ntile($3) OVER w, sum(load) OVER (w ROWS $4 PRECEDING), count(*) OVER (w RANGE $5 PRECEDING) FROM metrics WINDOW w AS (ORDER BY ts)
SELECT * FROM generate_series($1::timestamptz, $2, $3) a, generate_series(1, $4) b, unnest($5::text[]) c
SELECT procs, host FROM metrics UNION SELECT $1, $2
SELECT * FROM (VALUES ($1, $2::int), ('a', $3)) v
WITH w AS (SELECT $1 AS name) SELECT * FROM metrics, w WHERE host = name AND $2 IN (SELECT status FROM logs) FETCH FIRST $3 ROWS ONLY
SELECT (ARRAY[1, 2])[$1], ARRAY[$2, 1.5], $3 = $4, NOT $5, - $6::int8
SELECT * FROM logs WHERE (level = $1 OR level > $2) AND level = ANY ($3) AND lower(level) = $4
