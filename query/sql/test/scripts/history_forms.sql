-- SPDX-License-Identifier: Apache-2.0
-- The forms of query that history answers, compared with a database without KEEP.
\only tidemark
\advance 730 days
CREATE DATABASE all_rows ;; \connect whole to all_rows
\for c in main | whole
    -- The floats are multiples of 1/4, so their sums are the same in any order. The series c ends early.
    ${c}: CREATE TABLE t (ts timestamptz, id text, f float8, r float4, i int4, b int8, n numeric(9, 2), PRIMARY KEY (ts, id))
    ${c}: INSERT INTO t SELECT timestamptz '2025-03-27' + k * interval '17 min',
        chr(97 + k % CASE WHEN k < 200 THEN 3 ELSE 2 END), v / 4.0, v / 4.0, v, v * 1e9, v / 4.0
        FROM generate_series(0, 700) k, LATERAL (SELECT nullif(k * k % 101, 4) - 70 AS v) x
    ${c}: CREATE TABLE plain (ts timestamptz, id text, f float8, i int4, PRIMARY KEY (ts, id))
    ${c}: INSERT INTO plain SELECT ts + interval '1 s', upper(id), f, i FROM t
    ${c}: CREATE TABLE periods AS SELECT date '2025-03-26' + k AS since, date '2025-03-29' + k AS until FROM generate_series(0, 20, 2) k
ALTER TABLE t KEEP ROWS FOR 100y, 1h FOREVER ;; SELECT drop_chunks('t', timestamptz '2025-04-02')
\set SINCE WHERE ts >= '2025-03-28'
\define exact query
    \for settings in SET TimeZone = 'Europe/Berlin'; SET push_down = off | RESET ALL
        whole: ${settings} ;; whole: ${query} ==> UNORDERED ==> MATCH . ==> SAVE wanted
        ${settings} ;; ${query} ==> UNORDERED ==> SAME wanted
\define short query
    ${query} ==> WARNING leaves out the expired rows

\case distinct tags and buckets
\exact SELECT DISTINCT id FROM t ${SINCE} ;; \exact SELECT DISTINCT upper(id) FROM t ${SINCE} ORDER BY 1 DESC LIMIT 1
\exact SELECT DISTINCT id FROM t ${SINCE} AND ts < '2025-03-29' AND f IS NOT NULL
\exact SELECT DISTINCT ts::date, id FROM t ;; \exact SELECT DISTINCT id, since FROM t, periods ${SINCE}
\exact SELECT DISTINCT id FROM t ${SINCE} UNION SELECT 'z' ;; \exact SELECT id FROM plain UNION SELECT id FROM t ${SINCE}
\short SELECT DISTINCT id FROM t
\for items in id, i | ts | ON (id) id, f | id, random()
    \short SELECT DISTINCT ${items} FROM t ${SINCE}

\case aggregates over UNION ALL
\set BOTH SELECT ts, id, f, i FROM t UNION ALL TABLE plain
\for union in ${BOTH} | TABLE plain UNION ALL (${BOTH}) UNION ALL SELECT ts, 'x', f, i FROM t
    \set FROM FROM (${union}) u ${SINCE}
    \exact SELECT count(*) ${FROM} ;; \exact SELECT count(DISTINCT id) ${FROM}
    \exact SELECT id, last(f, ts), max(ts) ${FROM} GROUP BY 1
    \exact SELECT ts::date, avg(f), sum(i), min(i), count(f) ${FROM} GROUP BY 1
    \exact SELECT id, avg(i) FILTER (WHERE id > 'a') ${FROM} GROUP BY ROLLUP (id)
\exact SELECT min(i) FROM (SELECT i FROM t ${SINCE} UNION ALL SELECT 1) u
\short SELECT sum(i) FROM (SELECT i FROM t ${SINCE} UNION ALL SELECT 1) u
\short SELECT stddev(f) FROM (${BOTH}) u ${SINCE}

\case a column that is scaled by constants
\set BY FROM t GROUP BY 1, 2
\for v in f * 8 | 2 * f / 1024 | r * 8 | r::float8 | i * 8 | i * -3 | i * 0.10 | b * 1000 | b::numeric * 4000000000 | b::float8 / 1024 | n * 2.5 * 3 | (n * 0.5)::float8 * 3
    \exact SELECT id, ts::date, count(${v}), sum(${v}), avg(${v}), min(${v}), max(${v}), first(${v}, ts), last(${v}, ts) ${BY}
\for v in i / 7 | i / -7 | b / 1000.0 | r * 0.1::float4 | i * 1e30
    \exact SELECT id, ts::date, count(${v}), min(${v}), max(${v}), first(${v}, ts), last(${v}, ts) ${BY}
    \short SELECT id, ts::date, sum(${v}), last(${v}, ts) ${BY}
\exact SELECT id, ts::date, sum(f * -2), avg(f * -2), last(f * -2, ts) ${BY}
\for v in f * -2 | 1 / (f + 0.1) | f * i | f * 'NaN' | f * 0 | f::int * 2
    \short SELECT id, ts::date, min(${v}), last(${v}, ts) ${BY}

\case to_char of the time
\for template in YYYY-MM | IYYY "SS" IW Dy | MM-DD HH24:00 | AM
    \exact SELECT to_char(ts, '${template}'), sum(i) FROM t GROUP BY 1
SELECT to_char(ts, 'HH24:MI'), sum(i) FROM t GROUP BY 1 ==> WARNING may be inexact
\for template in SS | YYYY TZ
    \short SELECT to_char(ts, '${template}'), sum(i) FROM t GROUP BY 1

\case optional bounds
\for c in main | whole
    ${c}: PREPARE q AS SELECT count(*) FROM t WHERE ($1::timestamptz IS NULL OR ts >= $1) AND ($2 > ts OR $2::timestamptz IS NULL)
\for bounds in NULL, NULL | NULL, '2025-03-30' | '2025-03-28', NULL | '2025-03-28', '2025-03-30'
    \exact EXECUTE q(${bounds})
\short SELECT count(*) FROM t ${SINCE} OR i > 0

\case a join with periods of whole days
\set PERIODS SELECT since, count(ts), avg(f) FROM periods
\exact ${PERIODS} JOIN t ON ts >= since AND ts < until GROUP BY 1
\exact ${PERIODS} LEFT JOIN t ON since <= ts AND until + 1 > ts GROUP BY 1
\short ${PERIODS} JOIN t ON ts BETWEEN since AND until GROUP BY 1
\exact SELECT since, (SELECT avg(f) FROM t WHERE ts >= since + interval '6h' AND ts < until) FROM periods

\case first and last of a tag
\exact SELECT ts::date, first(id, ts), last(upper(id), ts) FROM t GROUP BY 1
\for condition in true | ts < '2025-03-29' | id = 'c'
    \exact SELECT last(id, ts) FROM t ${SINCE} AND ${condition}
