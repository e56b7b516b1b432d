-- SPDX-License-Identifier: Apache-2.0
-- UPDATE, DELETE and WITH on each kind of table.
\only tidemark
\count reports
\set REPLACING CREATE TABLE t (ts timestamptz, k text, v int, PRIMARY KEY (ts, k))
\set ORDINARY CREATE TABLE t (ts timestamptz, k text, v int)
\set HYPERTABLE ${ORDINARY} WITH (tsdb.hypertable, tsdb.segmentby = 'k')
-- The day in January, k and v of each row.
\set ROWS SELECT string_agg(concat(extract(day FROM ts), k, v), ' ' ORDER BY ts, k, v) FROM t
\define table_of_kind
    \replace ;; ${kind} ;; CREATE TABLE u (n int PRIMARY KEY, s text)
    INSERT INTO t VALUES ('2020-01-01Z', 'a', 1), ('2020-01-01Z', 'b', 2), ('2020-01-02Z', 'a', 3)

\case a row that joins several changes once
\for kind in ${REPLACING} | ${HYPERTABLE} | ${ORDINARY}
    \table_of_kind
    UPDATE t SET v = v + 10 FROM generate_series(1, 3) n WHERE v <= n; ${ROWS} ==> TAG UPDATE 3 ==> 1a11 1b12 2a13
    DELETE FROM t USING generate_series(1, 3) n WHERE k = 'a' AND v < 13 RETURNING v; ${ROWS} ==> 11 ==> 1b12 2a13

\case returning has the joined columns
\for kind in ${REPLACING} | ${HYPERTABLE} | ${ORDINARY}
    \table_of_kind
    UPDATE t SET v = 5 FROM (VALUES (1, 'x')) r (id, label) WHERE id = v RETURNING * ==> 2020-01-01 00:00:00+00|a|5|1|x
    UPDATE t SET v = 5 FROM t o WHERE false RETURNING v ==> ERROR 42702
    WITH x AS (UPDATE t SET ts = t.ts + (t.v % 2) * interval '3 days', v = -t.v FROM t old WHERE old.v = t.v RETURNING t.v AS new, old.v, old.k)
        SELECT * FROM x ORDER BY 1 ==> -5|5|a ==> -3|3|a ==> -2|2|b
    INSERT INTO u VALUES (-2, 'x'); DELETE FROM t USING u JOIN u w USING (n) WHERE v = n RETURNING n, w.*, to_json(u) ==> TAG INSERT 0 1
        ==> -2|-2|x|{"n":-2,"s":"x"}
    INSERT INTO t SELECT to_timestamp(n), n % 7, n FROM generate_series(1, 3000) n;
        WITH x AS (DELETE FROM t USING generate_series(3000, 1, -1) n WHERE v = n RETURNING v, n) SELECT count(*) FROM x WHERE v = n
        ==> TAG INSERT 0 3000 ==> 3000

\case the time and the key can change
\for kind in ${REPLACING} | ${HYPERTABLE} | ${ORDINARY}
    \table_of_kind
    UPDATE t SET ts = timestamptz '2020-01-01Z', k = 'a', v = 4 WHERE v = 1; ${ROWS} ==> TAG UPDATE 1 ==> 1a4 1b2 2a3
    UPDATE t SET ts = ts + interval '1 day'; ${ROWS} ==> TAG UPDATE 3 ==> 2a4 2b2 3a3
    BEGIN; UPDATE t SET k = translate(k, 'ab', 'ba'); ${ROWS}; ROLLBACK ==> TAG BEGIN ==> TAG UPDATE 3 ==> 2a2 2b4 3b3 ==> TAG ROLLBACK
    UPDATE t SET k = 'c' WHERE v = 3 RETURNING k, v; ${ROWS} ==> c|3 ==> 2a4 2b2 3c3

\case tags change with joins returning and keys
CREATE TABLE g (ts timestamptz NOT NULL, v int) TAGS (k text NOT NULL, site text, rack text) PRIMARY TAGS (k)
INSERT INTO g VALUES (1, 1, 'a', 'x', 'r'), (2, 2, 'a', 'x', 'r'), (1, 3, 'b', 'y', 's') ==> TAG INSERT 0 3
UPDATE g SET site = 'z' WHERE k = 'a' RETURNING site, rack, v; SELECT string_agg(concat(k, site, rack, v), ' ' ORDER BY k, ts) FROM g ==> z|r|1
    ==> z|r|2 ==> azr1 azr2 bys3
UPDATE g SET site = n.s FROM (VALUES ('b', 'w'), ('b', 'w')) n (k, s) WHERE g.k = n.k;
    SELECT string_agg(concat(k, site, rack, v), ' ' ORDER BY k, ts) FROM g ==> TAG UPDATE 1 ==> azr1 azr2 bws3
UPDATE g SET k = 'c' WHERE v = 2; SELECT string_agg(concat(k, site, rack, v), ' ' ORDER BY k, ts) FROM g ==> TAG UPDATE 1 ==> azr1 bws3 czr2
UPDATE g SET k = 'd', rack = NULL WHERE k = 'c'; SELECT string_agg(concat(k, site, rack, v), ' ' ORDER BY k, ts) FROM g ==> TAG UPDATE 1
    ==> azr1 bws3 dz2
UPDATE g SET k = k, ts = 9, rack = 't', v = 4 WHERE k = 'a'; SELECT string_agg(concat(k, site, rack, v), ' ' ORDER BY k, ts) FROM g ==> TAG UPDATE 1
    ==> azt4 bws3 dz2
UPDATE g SET k = 'b' WHERE k = 'a' ==> TAG UPDATE 1
SELECT 1; SELECT string_agg(concat(k, site, rack, v), ' ' ORDER BY k, ts) FROM g ==> 1 ==> bws3 bws4 dz2

\case xmax tells inserted rows from updated ones
\for kind in ${REPLACING} | ${HYPERTABLE} | ${ORDINARY}
    \table_of_kind
    INSERT INTO u VALUES (1, 'x') RETURNING xmax ==> 0
    INSERT INTO u VALUES (2, 'x'), (1, 'y') ON CONFLICT (n) DO UPDATE SET s = 'z' RETURNING *, u.xmax = 0 ==> 2|x|t ==> 1|z|f
    UPDATE t SET v = 7 FROM u WHERE v = n AND n = 1 RETURNING s, t.xmax ==> z|0
    DELETE FROM t WHERE v = 7 RETURNING xmax = 0 ==> f
    DELETE FROM t USING (SELECT 3 AS xmax) o WHERE v = xmax RETURNING xmax ==> 3

\case a change leaves the other rows of its time
CREATE TABLE h (ts timestamp, k text, v int) WITH (tsdb.hypertable, tsdb.segmentby = 'k')
INSERT INTO h VALUES ('2020-01-01', 'a', 1), ('2020-01-01', 'a', 1), ('2020-01-01', 'a', 2), ('2020-01-01', 'b', 3), ('2020-01-02', 'a', 4);
    SELECT string_agg(concat(extract(day FROM ts), k, v), ' ' ORDER BY ts, k, v) FROM h ==> TAG INSERT 0 5 ==> 1a1 1a1 1a2 1b3 2a4
UPDATE h SET v = 5 WHERE v = 2 RETURNING k, v; SELECT string_agg(concat(extract(day FROM ts), k, v), ' ' ORDER BY ts, k, v) FROM h ==> a|5
    ==> 1a1 1a1 1a5 1b3 2a4
UPDATE h SET k = 'b' WHERE v = 5; SELECT string_agg(concat(extract(day FROM ts), k, v), ' ' ORDER BY ts, k, v) FROM h ==> TAG UPDATE 1
    ==> 1a1 1a1 1b3 1b5 2a4
UPDATE h SET ts = '2020-01-02' WHERE v = 1; SELECT string_agg(concat(extract(day FROM ts), k, v), ' ' ORDER BY ts, k, v) FROM h ==> TAG UPDATE 2
    ==> 1b3 1b5 2a1 2a1 2a4
UPDATE h SET ts = NULL WHERE v = 1 ==> ERROR 23502
UPDATE h SET k = NULL WHERE v = 4; SELECT string_agg(concat(extract(day FROM ts), k, v), ' ' ORDER BY ts, k, v) FROM h ==> TAG UPDATE 1
    ==> 1b3 1b5 2a1 2a1 24
BEGIN; DELETE FROM h WHERE v = 3 RETURNING v; SELECT string_agg(concat(extract(day FROM ts), k, v), ' ' ORDER BY ts, k, v) FROM h; ROLLBACK
    ==> TAG BEGIN ==> 3 ==> 1b5 2a1 2a1 24 ==> TAG ROLLBACK
DELETE FROM h USING generate_series(1, 0) ==> TAG DELETE 0
DELETE FROM h WHERE v = 1; SELECT string_agg(concat(extract(day FROM ts), k, v), ' ' ORDER BY ts, k, v) FROM h ==> TAG DELETE 2 ==> 1b3 1b5 24
DELETE FROM h WHERE k = 'b'; SELECT string_agg(concat(extract(day FROM ts), k, v), ' ' ORDER BY ts, k, v) FROM h ==> TAG DELETE 2 ==> 24
BEGIN; INSERT INTO h VALUES ('2020-01-02', NULL, 6); DELETE FROM h WHERE ts = '2020-01-02'; INSERT INTO h VALUES ('2020-01-02', NULL, 7); COMMIT;
    SELECT string_agg(concat(extract(day FROM ts), k, v), ' ' ORDER BY ts, k, v) FROM h ==> TAG BEGIN ==> TAG INSERT 0 1 ==> TAG DELETE 2
    ==> TAG INSERT 0 1 ==> TAG COMMIT ==> 27
TRUNCATE h; SELECT string_agg(concat(extract(day FROM ts), k, v), ' ' ORDER BY ts, k, v) FROM h ==> TAG TRUNCATE TABLE ==> NULL

\case a key of the time and the tags is unique
CREATE TABLE h (ts timestamp, k text, v int, UNIQUE (ts, k)) WITH (tsdb.hypertable, tsdb.segmentby = 'k')
INSERT INTO h VALUES ('2020-01-01', 'a', 1), ('2020-01-01', 'a', 2) ==> ERROR 23505
INSERT INTO h VALUES ('2020-01-01', 'a', 1), ('2020-01-01', NULL, 2), ('2020-01-01', NULL, 3) ==> TAG INSERT 0 3
INSERT INTO h VALUES ('2020-01-01', 'a', 2) ==> ERROR 23505
INSERT INTO h VALUES ('2020-01-01', NULL, 4) ==> TAG INSERT 0 1
UPDATE h SET k = 'a' WHERE v = 2 ==> ERROR 23505
UPDATE h SET k = 'b' WHERE v > 2 ==> ERROR 23505
INSERT INTO h VALUES ('2020-01-01', 'a', 5), ('2020-01-02', 'a', 6), ('2020-01-02', 'a', 7) ON CONFLICT DO NOTHING;
    SELECT string_agg(concat(extract(day FROM ts), k, v), ' ' ORDER BY ts, k, v) FROM h ==> TAG INSERT 0 1 ==> 1a1 12 13 14 2a6
INSERT INTO h VALUES ('2020-01-01', 'a', 5), ('2020-01-01', 'b', 5) ON CONFLICT (k, ts) DO UPDATE SET v = h.v + excluded.v;
    SELECT string_agg(concat(extract(day FROM ts), k, v), ' ' ORDER BY ts, k, v) FROM h ==> TAG INSERT 0 2 ==> 1a6 1b5 12 13 14 2a6
INSERT INTO h VALUES ('2020-01-01', 'b', 0) ON CONFLICT (k, ts) DO UPDATE SET k = 'c' RETURNING k;
    SELECT string_agg(concat(extract(day FROM ts), k, v), ' ' ORDER BY ts, k, v) FROM h ==> c ==> 1a6 1c5 12 13 14 2a6
INSERT INTO h VALUES ('2020-01-01', 'b', 0) ON CONFLICT (k) DO NOTHING;
    SELECT string_agg(concat(extract(day FROM ts), k, v), ' ' ORDER BY ts, k, v) FROM h ==> ERROR 42P10

\case other keys checks and foreign keys hold
CREATE TABLE p (k text PRIMARY KEY); INSERT INTO p VALUES ('a'), ('b');CREATE TABLE h (ts timestamp, k text, v int, UNIQUE (ts, v), CHECK (v < 9 OR k
    = 'a'), FOREIGN KEY (k) REFERENCES p ON UPDATE CASCADE ON DELETE CASCADE) WITH (tsdb.hypertable, tsdb.segmentby = 'k')
INSERT INTO h VALUES ('2020-01-01', 'a', 1), ('2020-01-01', 'a', 2), ('2020-01-01', 'b', 3) ==> TAG INSERT 0 3
INSERT INTO h VALUES ('2020-01-01', 'b', 1) ==> ERROR 23505
INSERT INTO h VALUES ('2020-01-01', 'x', 4) ==> ERROR 23503
INSERT INTO h VALUES ('2020-01-01', 'b', 9) ==> ERROR 23514
UPDATE h SET v = 2 WHERE v = 1 ==> ERROR 23505
UPDATE h SET k = 'x' WHERE v = 1 ==> ERROR 23503
INSERT INTO h VALUES ('2020-01-01', 'b', 2), ('2020-01-01', 'a', 5) ON CONFLICT (ts, v) DO UPDATE SET v = 4;
    SELECT string_agg(concat(extract(day FROM ts), k, v), ' ' ORDER BY ts, k, v) FROM h ==> TAG INSERT 0 2 ==> 1a1 1a4 1a5 1b3
UPDATE p SET k = 'c' WHERE k = 'a'; SELECT string_agg(concat(extract(day FROM ts), k, v), ' ' ORDER BY ts, k, v) FROM h ==> TAG UPDATE 1
    ==> 1b3 1c1 1c4 1c5
DELETE FROM p WHERE k = 'c'; SELECT string_agg(concat(extract(day FROM ts), k, v), ' ' ORDER BY ts, k, v) FROM h ==> TAG DELETE 1 ==> 1b3

\case a change reads the queries before it
\for kind in ${REPLACING} | ${HYPERTABLE} | ${ORDINARY}
    \table_of_kind
    WITH _data (k, v) AS (VALUES ('a'::text, 10), ('c', 20)) UPDATE t AS x SET v = x.v + _data.v FROM _data WHERE x.k = _data.k;
        ${ROWS} ==> TAG UPDATE 2 ==> 1a11 1b2 2a13
    WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r WHERE n < 3), s AS (SELECT max(n) FROM r) INSERT INTO t SELECT timestamptz
        '2020-01-03Z', 'c', max FROM s RETURNING v ==> 3
    WITH t AS (SELECT 'b' AS k) DELETE FROM t WHERE k IN (SELECT k FROM t); ${ROWS} ==> TAG DELETE 1 ==> 1a11 2a13 3c3
    WITH unread AS (SELECT 1 / (v - v) FROM t) DELETE FROM t WHERE v = 3 ==> TAG DELETE 1
    CREATE SEQUENCE s; WITH x AS (SELECT nextval('s')) UPDATE t SET v = (TABLE x) WHERE v = 11 RETURNING v, (TABLE x); SELECT nextval('s')
        ==> TAG CREATE SEQUENCE ==> 1|1 ==> 2
    WITH x AS (SELECT 7) INSERT INTO u VALUES (1) ON CONFLICT (n) DO UPDATE SET s = (TABLE x);
        WITH x AS (SELECT 7) INSERT INTO u VALUES (1) ON CONFLICT (n) DO UPDATE SET s = (TABLE x) RETURNING * ==> TAG INSERT 0 1 ==> 1|7
    CREATE VIEW w AS SELECT n FROM u; WITH u AS (SELECT 5 AS n) UPDATE t SET v = n FROM w RETURNING v ==> TAG CREATE VIEW ==> 1 ==> 1

\case changes run once on one snapshot and all or none
\for kind in ${REPLACING} | ${HYPERTABLE} | ${ORDINARY}
    \table_of_kind
    WITH d AS (DELETE FROM t WHERE v = 1 RETURNING v, k) INSERT INTO u TABLE d; TABLE u; ${ROWS} ==> TAG INSERT 0 1 ==> 1|a ==> 1b2 2a3
    WITH x (n) AS (UPDATE t SET v = v * 2 RETURNING v) SELECT (SELECT sum(v) FROM t), sum(a.n), count(*) FROM x a, x b; ${ROWS} ==> 5|20|4 ==> 1b4 2a6
    WITH x AS (UPDATE t SET v = v + 1) SELECT 1 LIMIT 0; ${ROWS} ==> 1b5 2a7
    WITH d AS (DELETE FROM t) INSERT INTO u VALUES (1) ==> ERROR 23505
    WITH d AS (DELETE FROM t RETURNING v) SELECT 1 / (v - 7) FROM d ==> ERROR 22012
    BEGIN; WITH d AS (DELETE FROM t RETURNING 1) SELECT count(*) FROM d; ROLLBACK; ${ROWS} ==> TAG BEGIN ==> 2 ==> TAG ROLLBACK ==> 1b5 2a7
    WITH d AS (DELETE FROM t RETURNING *) INSERT INTO t SELECT ts, k, -v FROM d; ${ROWS} ==> TAG INSERT 0 2 ==> 1b-5 2a-7
    WITH i AS (WITH q AS (SELECT generate_series(2, 3000)) INSERT INTO u TABLE q RETURNING n) SELECT sum(n) FROM i ==> 4501499
    CREATE TABLE c (n int REFERENCES u); WITH i AS (INSERT INTO c VALUES (0)) INSERT INTO u VALUES (0) ==> TAG CREATE TABLE ==> TAG INSERT 0 1

\case a row changes once and new rows are spared
\for kind in ${REPLACING} | ${HYPERTABLE} | ${ORDINARY}
    \table_of_kind
    WITH x AS (UPDATE t SET v = 7 WHERE v = 1) UPDATE t SET v = v + 10 WHERE v < 3 RETURNING v; ${ROWS} ==> 12 ==> 1a7 1b12 2a3
    WITH x AS (DELETE FROM t WHERE v = 7) UPDATE t SET v = 0 WHERE k = 'a'; ${ROWS} ==> TAG UPDATE 1 ==> 1b12 2a0
    SET CLUSTER SETTING xact_logged_delete_rows = 0 ==> TAG SET CLUSTER SETTING
    INSERT INTO t VALUES (timestamptz '2020-01-04Z', 'a', 4); WITH x AS (INSERT INTO t VALUES (timestamptz '2020-01-03Z', 'a', 5)) DELETE FROM t;
        ${ROWS} ==> TAG INSERT 0 1 ==> TAG DELETE 3 ==> 3a5
    INSERT INTO u VALUES (1, 'old'); WITH x AS (DELETE FROM u RETURNING n) INSERT INTO u SELECT n, 'new' FROM x ON CONFLICT (n) DO UPDATE SET s =
        'updated'; TABLE u ==> TAG INSERT 0 1 ==> TAG INSERT 0 1 ==> 1|new

\case changes are refused where postgresql refuses them
\for kind in ${REPLACING} | ${HYPERTABLE} | ${ORDINARY}
    \table_of_kind
    SELECT * FROM (WITH d AS (DELETE FROM t RETURNING v) TABLE d) x ==> ERROR 0A000
    WITH x AS (WITH d AS (DELETE FROM t RETURNING v) TABLE d) TABLE x ==> ERROR 0A000
    CREATE VIEW w AS WITH d AS (DELETE FROM t RETURNING v) TABLE d ==> ERROR 0A000
    DECLARE c CURSOR WITH HOLD FOR WITH d AS (DELETE FROM t RETURNING v) TABLE d ==> ERROR 0A000
    WITH d AS (DELETE FROM t) TABLE d ==> ERROR 0A000
    WITH d (a, b) AS (DELETE FROM t RETURNING v) TABLE d ==> ERROR 42P10
    WITH d AS (DELETE FROM t RETURNING v) , d AS (SELECT 1) TABLE d ==> ERROR 42712
    WITH x AS (TABLE d), d AS (DELETE FROM t RETURNING v) TABLE x ==> ERROR 42P01
    BEGIN READ ONLY; WITH d AS (DELETE FROM t RETURNING v) TABLE d ==> TAG BEGIN ==> ERROR 25006
    ROLLBACK; ${ROWS} ==> TAG ROLLBACK ==> 1a1 1b2 2a3

\case a parameter gets its type from any part
\for kind in ${REPLACING} | ${HYPERTABLE} | ${ORDINARY}
    \table_of_kind
    PREPARE p AS WITH i AS (INSERT INTO u VALUES ($3)), d AS (DELETE FROM t WHERE v = $2 RETURNING v) SELECT v + $1 FROM d ==> TAG PREPARE
    EXECUTE p (10, 1, 1); EXECUTE p (20, 2, 2); SELECT sum(n) FROM u; ${ROWS} ==> 11 ==> 22 ==> 3 ==> 2a3

\case the rows of one time may need several steps
CREATE TABLE h (ts timestamptz, v int, s text) WITH (tsdb.hypertable);
    INSERT INTO h SELECT now(), i, repeat('x', 1000) FROM generate_series(1, 6000) i
UPDATE h SET v = 0 WHERE v % 2 = 0 ==> TAG UPDATE 3000
SELECT count(*), sum(v) FROM h ==> 6000|9000000

\case a sample has about its share of the rows
\for kind in ${REPLACING} | ${HYPERTABLE} | ${ORDINARY}
    \table_of_kind
    INSERT INTO t SELECT to_timestamp(n), n % 7, n FROM generate_series(4, 4000) n ==> TAG INSERT 0 3997
    SELECT count(*) BETWEEN 250 AND 550 FROM t TABLESAMPLE SYSTEM (10) ==> t
    SELECT count(o.v) FROM t o TABLESAMPLE BERNOULLI (100) WHERE v > 1000 ==> 3000
    SELECT p, (SELECT count(*) FROM t TABLESAMPLE BERNOULLI (p)) FROM (VALUES (0), (100)) s (p) ORDER BY 1 ==> 0|0 ==> 100|4000

\case the seed decides the rows
\for kind in ${REPLACING} | ${HYPERTABLE} | ${ORDINARY}
    \table_of_kind
    INSERT INTO t SELECT to_timestamp(n), n % 7, n FROM generate_series(4, 4000) n ==> TAG INSERT 0 3997
    SELECT count(DISTINCT (SELECT array_agg(v ORDER BY v) FROM t TABLESAMPLE SYSTEM (50) REPEATABLE (n % 3))) FROM generate_series(1, 6) n ==> 3
    SELECT EXISTS (SELECT v FROM t TABLESAMPLE SYSTEM (50) EXCEPT SELECT v FROM t TABLESAMPLE SYSTEM (50)) ==> t

\case bad arguments and sources are refused
\for kind in ${REPLACING} | ${HYPERTABLE} | ${ORDINARY}
    \table_of_kind
    SELECT FROM t TABLESAMPLE SYSTEM (101) ==> ERROR 22023
    SELECT FROM t TABLESAMPLE SYSTEM (NULL) ==> ERROR 22023
    SELECT v FROM t TABLESAMPLE SYSTEM (50) REPEATABLE (NULL) ==> ERROR 22023
    SELECT FROM t TABLESAMPLE SYSTEM (v) ==> ERROR 42703
    SELECT FROM t TABLESAMPLE other (1) ==> ERROR 42704
    WITH t AS (SELECT 1 v) SELECT v FROM t TABLESAMPLE SYSTEM (50) ==> ERROR 0A000
    SELECT FROM (TABLE t) s TABLESAMPLE SYSTEM (1) ==> ERROR 42601
    CREATE MATERIALIZED VIEW w AS SELECT time_bucket('1 day', ts), count(*) FROM t TABLESAMPLE SYSTEM (1) GROUP BY 1 ==> ERROR 0A000
