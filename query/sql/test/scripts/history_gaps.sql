-- SPDX-License-Identifier: Apache-2.0
-- History records its gaps, and exactly the queries that meet one warn.
\only tidemark
\advance 730 days
\set KEEP ALTER TABLE t KEEP ROWS FOR 100y, 1h FOR 100y, 1d FOREVER
-- The series a and b have a row in each hour of 1 to 4 January. After \history, the first two days are history.
\set TABLE CREATE TABLE t (ts timestamptz, k text, v int NOT NULL, w int, line int) WITH (tsdb.hypertable, tsdb.segmentby = 'k');
    INSERT INTO t SELECT timestamptz '2025-01-01' + i / 2 * interval '1h', chr(97 + i % 2), 1, 2, 3 FROM generate_series(0, 191) i
\define history
    ${TABLE}; ${KEEP} ;; SELECT drop_chunks('t', timestamptz '2025-01-03')
\define view aggregate
    CREATE MATERIALIZED VIEW days AS SELECT time_bucket('1d', ts) b, k, ${aggregate} n FROM t GROUP BY 1, 2 ==> MAY WARN
\set ALL FROM t WHERE ts > '-infinity'
\set GAPS SELECT gaps FROM pg_stat_materialized_views WHERE relname = 't@1d'
\set PURGE DELETE FROM t WHERE ts < '2025-01-04'
\set LACKS_V incomplete, because the history of "t" lacks "v" before 2025-01-03T00:00:00Z

\case a cut through a bucket of only late rows warns
\history ;; INSERT INTO t VALUES ('2024-06-01 00:40', 'c', 1, 2, 3)
SELECT count(*) ${ALL} AND ts >= '2024-06-01 00:30' ==> WARNING may be inexact
SELECT count(*) ${ALL} AND ts < '2024-07-01' GROUP BY time_bucket('10 minutes', ts) ==> WARNING may be inexact
SELECT count(*) ${ALL} AND ts >= '2024-05-01 00:30'

\case a rewrite records what it cannot convert
\history ;; ALTER TABLE t ALTER v TYPE int8 USING v * 2, ALTER w TYPE float8 ==> MAY WARN
ALTER TABLE t SET (tsdb.segmentby = 'k, line') ==> MAY WARN
SELECT sum(v) ${ALL} ==> WARNING ${LACKS_V} ;; SELECT sum(w) ${ALL} GROUP BY k
\for rest in AND line = 3 | AND line % 2 = 1 | GROUP BY line
    SELECT count(*) ${ALL} ${rest} ==> WARNING lacks "line"

\case an update concerns only its columns, series and times
\history ;; UPDATE t SET w = 5 WHERE ts >= '2025-01-03' ;; BEGIN ;; UPDATE t SET w = 0 ==> MAY WARN ;; ROLLBACK
SET on_short_history = 'error' ;; UPDATE t SET v = 7 WHERE k = 'a' AND ts >= '2025-01-02 10:30' AND w > 0 ==> MAY WARN
SELECT sum(v) ${ALL} AND k = 'a' ==> WARNING out of date.* "v" in some series from 2025-01-02T10:00:00Z to 2025-01-03
SELECT sum(w) ${ALL} GROUP BY k ;; SELECT sum(v) ${ALL} AND k = 'b' ;; SELECT sum(v) ${ALL} AND ts < '2025-01-02 10:00'
DELETE FROM t WHERE k = 'a' ==> MAY WARN ;; ${GAPS} ==> NULL
UPDATE t SET k = 'z' WHERE k = 'b' ==> MAY WARN ;; SELECT count(*) ${ALL} AND k = 'z' ==> WARNING old values of "k"

\case a delete leaves a gap where buckets stay
\history ;; ${PURGE} ;; DELETE FROM t WHERE k = 'a' AND ts >= '2025-01-02 10:30' ==> MAY WARN
${GAPS} ==> MATCH ^counts deleted rows in some series from 2025-01-02T10:00:00Z to 2025-01-02T11:00:00Z [^;]*$
SELECT max(v) ${ALL} AND k = 'b'
DELETE FROM t WHERE v > 9000 ==> MAY WARN ;; SELECT max(v) ${ALL} AND k = 'b' ==> WARNING counts deleted rows

\case a purge after new levels in its transaction loses no history
\define allows before | change
    ${TABLE} ;; ${before} ==> MAY WARN ;; BEGIN ;; ${change} ==> MAY WARN ;; SAVEPOINT s ;; ${PURGE} ;; COMMIT
    SELECT sum(v) ${ALL} ==> 192 ;; \replace ;; \advance 730 days
\define refuses before | change
    ${TABLE} ;; ${before} ==> MAY WARN ;; BEGIN ;; ${change} ==> MAY WARN ;; SAVEPOINT s ;; ${PURGE} ==> ERROR 25001
    ROLLBACK TO s ;; COMMIT ;; ${PURGE} ;; SELECT sum(v) ${ALL} ==> 192 ;; \replace ;; \advance 730 days
\allows SELECT | ALTER DATABASE d KEEP ROWS FOR 100y, 1h FOREVER
\for change in ${KEEP} EXCEPT (w) | ALTER TABLE t ADD x int | ${KEEP}
    \allows ${KEEP} | ${change}
\refuses SELECT | ${KEEP} ;; \refuses ${KEEP} | ALTER TABLE t ALTER w TYPE float8
\refuses ${KEEP} | ALTER TABLE t KEEP ROWS FOR 100y, 30m FOR 100y, 1h FOR 100y, 1d FOREVER
\set WITHOUT_V ${KEEP} EXCEPT (v) ;; REFRESH MATERIALIZED VIEW "t@1h"
\refuses ${WITHOUT_V} | ${KEEP}

\case a migration may purge what history would not hold
${TABLE} ;; INSERT INTO t VALUES ('1900-01-01', 'a', 1)
\define migrates change | count
    BEGIN ;; ${change} ==> MAY WARN ;; DELETE FROM t WHERE ts < '2000-01-01' ==> TAG DELETE ${count} ;; COMMIT
\migrates ALTER TABLE t KEEP ROWS FOR 100y, 1h FOR 100y, 1d FOR 100y | 1
\migrates ${KEEP} | 0 ;; \migrates ALTER TABLE t ALTER w TYPE float8 | 0

\case a purge of a table that is too wide loses no values
SELECT string_agg('c' || i || ' int', ', ' ORDER BY i) FROM generate_series(0, 300) i ==> SAVE columns
CREATE TABLE t (ts timestamptz PRIMARY KEY, ${columns}) ;; ${KEEP} ==> MAY WARN ;; ${PURGE}
INSERT INTO t (ts, c300) VALUES ('2025-01-01', 7) ;; ${PURGE} ==> ERROR 55000
${KEEP} EXCEPT (c0) ==> MAY WARN ;; ${PURGE} ;; SELECT sum(c300) ${ALL} ==> 7

\case RESTORE records the rows that expired without history
\set BRIEF ALTER TABLE t KEEP ROWS FOR 1s, 1s FOREVER ==> MAY WARN
\for first_remedy in SELECT 1 | ${BRIEF}
    CREATE TABLE t (ts timestamptz PRIMARY KEY, v int) ;; ${BRIEF} ;; INSERT INTO t VALUES ('2025-01-01', 1)
    ALTER TABLE t SET (retention_start = '2020-01-01Z') ==> MAY WARN ;; \backup ==> SAVE b
    ALTER TABLE t DROP HISTORY ==> MAY WARN ;; INSERT INTO t VALUES (now() + interval '1s', 1) ;; CHECKPOINT
    \advance 10 seconds ;; \expire ;; TABLE t ==> NO ROWS ;; ${first_remedy} ;; RESTORE TABLE t FROM BACKUP '${b}' ==> MAY WARN
    SELECT sum(v) ${ALL} ==> WARNING lacks rows from ;; SELECT sum(v) ${ALL} AND ts < '2025-02-01' ;; DROP TABLE t

\case RESTORE counts the delayed rows of a later checkpoint
CREATE TABLE t (ts timestamptz PRIMARY KEY, v int) ;; ALTER TABLE t KEEP ROWS FOR 1d, 1h FOREVER
INSERT INTO t VALUES ('2025-01-01 10:10', 1) ;; CHECKPOINT ;; ALTER TABLE t KEEP ROWS FOR 1d, 1h FOR 2d ==> MAY WARN
SHOW CHECKPOINTS ==> MATCH ^(?P<source>\d+)[^\n]*\Z
INSERT INTO t VALUES ('2025-01-01 10:20', 10) ;; CHECKPOINT ;; ALTER TABLE t SET (retention_start = '2020-01-01Z') ==> MAY WARN
CHECKPOINT ;; \refresh ;; \expire ;; CHECKPOINT ;; SELECT sum(v) ${ALL} ==> NULL ==> MAY WARN
\for run in 1 | 2
    RESTORE TABLE t FROM CHECKPOINT ${source} ==> MAY WARN ;; SELECT sum(v) ${ALL} ==> 11

\case a rewrite takes the gaps of its own transaction
\history ;; ${KEEP} EXCEPT (v) ==> MAY WARN ;; BEGIN ;; ${KEEP} ==> MAY WARN ;; UPDATE t SET w = 0 ==> MAY WARN
ALTER TABLE t RENAME w TO x ;; ALTER TABLE t ALTER line TYPE real ==> MAY WARN ;; COMMIT
SELECT sum(v) ${ALL} ==> WARNING ${LACKS_V} ;; SELECT sum(x) ${ALL} ==> WARNING old values of "x"

\case a rewrite under an old snapshot loses no gap
\history ;; BEGIN ISOLATION LEVEL REPEATABLE READ ;; SELECT count(*) FROM t ==> MAY WARN
other: UPDATE t SET v = 0 WHERE ts < '2025-01-02' ==> MAY WARN ;; ALTER TABLE t ALTER w TYPE float8 ==> ERROR 40001

\case a later view warns until its buckets are loaded
\history
\for aggregate in stddev(v) | sum(v)
    DROP MATERIALIZED VIEW IF EXISTS days ;; \view ${aggregate}
    TABLE days ==> WARNING before the view was created ;; SELECT * FROM days WHERE b >= '2025-01-03'
ALTER TABLE t ALTER w TYPE float8 ;; TABLE days ==> WARNING before the view was created
CREATE TABLE old AS SELECT time_bucket('1d', ts) b, k, sum(v) n FROM t GROUP BY 1, 2
REFRESH MATERIALIZED VIEW days LOAD FROZEN FROM old ;; TABLE days

\case LOAD HISTORY takes the gaps of its view
\history ;; \view sum(v) ;; SELECT drop_chunks('t', timestamptz '2025-01-04')
ALTER TABLE t LOAD HISTORY FROM days ==> MAY WARN ;; ${GAPS} ==> NULL
-- As in a dump: RESTORE has left rows out before 4 January (rollup_coverage.h).
\set RECORD \x4700000600000000000000000000000000000000000080ff7f9213d62a06
INSERT INTO days ("stored buckets") VALUES ('${RECORD}') ==> ERROR 22023 malformed
INSERT INTO days ("stored buckets") VALUES ('${RECORD}00') ;; ALTER TABLE t LOAD HISTORY FROM days ==> MAY WARN
SELECT count(*) ${ALL} ==> WARNING lacks rows before 2025-01-04
