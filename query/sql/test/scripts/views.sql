-- SPDX-License-Identifier: Apache-2.0
-- Views and materialized views.
\only tidemark
\count reports

\case views are created, replaced and refused with the states of PostgreSQL
CREATE TABLE t (id int PRIMARY KEY, a text); INSERT INTO t VALUES (1, 'x'), (2, 'y'); CREATE TABLE u (id int, b int); INSERT INTO u VALUES (1, 10)
CREATE VIEW v (n) AS SELECT * FROM t WHERE id > 1; TABLE v ==> TAG CREATE VIEW ==> 2|y
CREATE VIEW v AS SELECT 1 ==> ERROR 42P07
CREATE OR REPLACE VIEW t AS SELECT 1 ==> ERROR 42809
CREATE OR REPLACE VIEW v (n) AS SELECT id FROM t ==> ERROR 42P16
CREATE OR REPLACE VIEW v AS SELECT * FROM t ==> ERROR 42P16
CREATE OR REPLACE VIEW v (n, a) AS SELECT 1::int8, 'a' ==> ERROR 42P16
CREATE OR REPLACE VIEW v (n, a, c) AS VALUES (7, 'z', 'c'::name); TABLE v ==> TAG CREATE VIEW ==> 7|z|c
CREATE VIEW w AS SELECT n, a, c FROM v ==> TAG CREATE VIEW
CREATE OR REPLACE VIEW v AS TABLE w ==> ERROR 42P17
CREATE VIEW x (a, b) AS SELECT 1 ==> ERROR 42601
CREATE VIEW x AS SELECT * FROM t, u ==> ERROR 42701
CREATE VIEW x AS SELECT (1, 2) ==> ERROR 42P16
CREATE VIEW x AS SELECT $1 ==> ERROR 42P02
CREATE VIEW x AS SELECT 1 WITH CHECK OPTION ==> ERROR 0A000
CREATE VIEW x WITH (security_barrier) AS SELECT 1 ==> ERROR 0A000
CREATE RECURSIVE VIEW x (n) AS SELECT 1 ==> ERROR 0A000
CREATE OR REPLACE TEMP VIEW x AS SELECT 1 ==> ERROR 0A000
CREATE MATERIALIZED VIEW x AS SELECT 1 ==> ERROR 0A000
CREATE VIEW x AS SELECT (SELECT id FROM t FOR UPDATE) ==> ERROR 0A000
SELECT FROM v FOR UPDATE ==> ERROR 0A000
INSERT INTO v VALUES (1) ==> ERROR 0A000
UPDATE v SET n = 1 ==> ERROR 0A000
DELETE FROM v ==> ERROR 0A000
TRUNCATE v ==> ERROR 42809
DROP TABLE v ==> ERROR 42809
DROP VIEW t ==> ERROR 42809
ALTER VIEW t RENAME TO x ==> ERROR 42809
ALTER VIEW v ALTER n SET DEFAULT 1 ==> ERROR 0A000
SELECT ctid FROM v ==> ERROR 42703
DROP VIEW v ==> ERROR 2BP01
BEGIN; DROP VIEW v, w; ROLLBACK; TABLE w ==> TAG BEGIN ==> TAG DROP VIEW ==> TAG ROLLBACK ==> 7|z|c
DROP VIEW IF EXISTS v, x CASCADE ==> NOTICE 00000 ==> NOTICE 00000 ==> TAG DROP VIEW
TABLE w ==> ERROR 42P01

\case offset 0 hides the other rows from a failing condition
CREATE TABLE t (id int PRIMARY KEY, a text); INSERT INTO t VALUES (1, 'x'), (2, 'y'); CREATE TABLE u (id int, b int); INSERT INTO u VALUES (1, 10);
    CREATE VIEW v AS SELECT t.* FROM t JOIN u USING (id) OFFSET 0; CREATE VIEW w AS SELECT * FROM t WHERE length(a) + id = 2
SELECT a FROM v WHERE 1 / (id - 2) < 0 ==> x
SELECT a FROM w WHERE 1 / (id - 2) < 0 ==> x

\case an asof join stays one in the stored query
CREATE TABLE asof (k int, t int); CREATE TABLE p (k int, t int, v int); INSERT INTO asof VALUES (1, 5); INSERT INTO p VALUES (1, 3, 30), (1, 4, 40);
    CREATE VIEW v AS SELECT t, v FROM asof ASOF LEFT JOIN p USING (k, t)
TABLE v ==> 5|40
SELECT substring(pg_get_viewdef('v', true) FROM 'ASOF.*') ==> ASOF LEFT JOIN p ON asof_1.k = p.k AND asof_1.t >= p.t;
SELECT 1 FROM p asof JOIN v ON asof.t = v.t - 1; SELECT v.v FROM p ASOF JOIN v ON p.t < v.t ==> NOTICE 00000 ==> 1 ==> 40 ==> 40
SELECT 1 FROM p AS asof JOIN v ON asof.t = v.t - 1 ==> 1
UPDATE asof a SET t = asof.v FROM p asof JOIN p q USING (t) WHERE q.t = 3 ==> NOTICE 00000 ==> TAG UPDATE 1
DELETE FROM asof a USING p asof JOIN p q USING (t) WHERE asof.v = a.t ==> NOTICE 00000 ==> TAG DELETE 1

\case gaps of dates are timestamps in a view
CREATE TABLE visits (d date);INSERT INTO visits VALUES ('2023-02-01'), ('2023-02-03')
SELECT max(b), max(b) - min(b), max(extract(day FROM b)) FROM (SELECT time_bucket_gapfill('1 day', d) b FROM visits GROUP BY 1) g ==> 2023-02-03|2|3
SELECT max(b), max(extract(minute FROM b)) FROM (SELECT time_bucket_gapfill('1 day', d) b FROM visits GROUP BY 1) g ==> ERROR 0A000
CREATE VIEW days AS (SELECT time_bucket_gapfill('1 day', d) b FROM visits GROUP BY 1);
    CREATE VIEW span AS SELECT max(b) - min(b), min(b::time) FROM days; TABLE span ==> TAG CREATE VIEW ==> TAG CREATE VIEW ==> 2 days|00:00:00
CREATE VIEW hours AS SELECT sum(extract(hour FROM b)), max(b) - min(b) FROM (SELECT time_bucket_gapfill('1 day', d) b FROM visits GROUP BY 1) g;
    TABLE hours ==> TAG CREATE VIEW ==> 0|2 days

\case materialized views give the result of their query also when stacked
CREATE TABLE r (ts timestamptz NOT NULL, v int8, f real, s text) TAGS (k text NOT NULL, g text) PRIMARY TAGS (k);
    INSERT INTO r VALUES ('2024-01-01 00:10Z', 1, 1, 'x', 'a', 'p'), ('2024-01-01 00:20Z', 2, 2, NULL, 'a', 'p'), ('2024-01-01 23:30Z', 4, 4, 'y',
    'a', 'p'), ('2024-01-01 00:05Z', 8, 8, 'z', 'b', 'p'), ('2023-12-31 23:00Z', 16, 16, 'z', 'b', 'p'); CREATE TABLE o (ts timestamptz, k text);
    CREATE TABLE y (ts timestamptz, k text, v int) WITH (tsdb.hypertable); INSERT INTO y VALUES (now()); CREATE VIEW plain AS TABLE r;
    CREATE MATERIALIZED VIEW h AS SELECT time_bucket('1h', ts) AS b, k, g, sum(v), count(*), avg(v), max(v), first(v, ts) FROM r GROUP BY 1, 2, 3;
    CREATE MATERIALIZED VIEW d AS SELECT time_bucket('1d', b) b, k, first(first, b), max(max), sum(count) n FROM h GROUP BY 1, k, g;
    CREATE MATERIALIZED VIEW local (b, n) AS SELECT time_bucket('1d', b, 'UTC', "offset" => '-1h'), sum(count) FROM h GROUP BY 1;
    CREATE MATERIALIZED VIEW months AS SELECT time_bucket('1 month', b) b, sum(n) n FROM d GROUP BY 1
SELECT k, sum, count, first FROM h WHERE b = '2024-01-01Z' ORDER BY 1 ==> a|3|2|1 ==> b|8|1|8
SELECT sum(sum) FROM h WHERE b > '2023-12-31 23:00Z' AND b <= '2024-01-01 23:00Z' ==> 15
SELECT sum(sum) FROM h WHERE b < '2024-01-01 00:01Z' AND upper(k) = 'A' ==> 3
SELECT k, first, max, n FROM d ORDER BY b, k ==> b|16|16|1 ==> a|1|4|3 ==> b|8|8|1
SELECT b, n FROM local ORDER BY 1 ==> 2023-12-31 23:00:00+00|4 ==> 2024-01-01 23:00:00+00|1
SELECT n FROM months WHERE b <= '2023-12-01Z' ==> 1
SELECT n FROM months WHERE b = '2024-01-01Z' ==> 4
BEGIN; DELETE FROM r WHERE v = 4; SELECT max(n) FROM months; ROLLBACK ==> TAG BEGIN ==> TAG DELETE 1 ==> 3 ==> TAG ROLLBACK
SET push_down = off
SELECT k, sum, count, first FROM h WHERE b = '2024-01-01Z' ORDER BY 1 ==> a|3|2|1 ==> b|8|1|8
SELECT sum(sum) FROM h WHERE b > '2023-12-31 23:00Z' AND b <= '2024-01-01 23:00Z' ==> 15
SELECT sum(sum) FROM h WHERE b < '2024-01-01 00:01Z' AND upper(k) = 'A' ==> 3
SELECT k, first, max, n FROM d ORDER BY b, k ==> b|16|16|1 ==> a|1|4|3 ==> b|8|8|1
SELECT b, n FROM local ORDER BY 1 ==> 2023-12-31 23:00:00+00|4 ==> 2024-01-01 23:00:00+00|1
SELECT n FROM months WHERE b <= '2023-12-01Z' ==> 1
SELECT n FROM months WHERE b = '2024-01-01Z' ==> 4
BEGIN; DELETE FROM r WHERE v = 4; SELECT max(n) FROM months; ROLLBACK ==> TAG BEGIN ==> TAG DELETE 1 ==> 3 ==> TAG ROLLBACK

\case materialized views are defined like other relations
CREATE TABLE r (ts timestamptz NOT NULL, v int8, f real, s text) TAGS (k text NOT NULL, g text) PRIMARY TAGS (k);
    INSERT INTO r VALUES ('2024-01-01 00:10Z', 1, 1, 'x', 'a', 'p'), ('2024-01-01 00:20Z', 2, 2, NULL, 'a', 'p'), ('2024-01-01 23:30Z', 4, 4, 'y',
    'a', 'p'), ('2024-01-01 00:05Z', 8, 8, 'z', 'b', 'p'), ('2023-12-31 23:00Z', 16, 16, 'z', 'b', 'p'); CREATE TABLE o (ts timestamptz, k text);
    CREATE TABLE y (ts timestamptz, k text, v int) WITH (tsdb.hypertable); INSERT INTO y VALUES (now()); CREATE VIEW plain AS TABLE r;
    CREATE MATERIALIZED VIEW h AS SELECT time_bucket('1h', ts) AS b, k, g, sum(v), count(*), avg(v), max(v), first(v, ts) FROM r GROUP BY 1, 2, 3;
CREATE MATERIALIZED VIEW h AS SELECT 1 ==> ERROR 42P07
CREATE MATERIALIZED VIEW IF NOT EXISTS h AS SELECT 1 ==> NOTICE 42P07 ==> TAG CREATE MATERIALIZED VIEW
CREATE MATERIALIZED VIEW x WITH (fillfactor = 1) AS SELECT 1 ==> ERROR 22023
CREATE OR REPLACE VIEW h AS SELECT 1 ==> ERROR 42809
DROP VIEW h ==> ERROR 42809
DROP MATERIALIZED VIEW plain ==> ERROR 42809
REFRESH MATERIALIZED VIEW plain ==> ERROR 42809
CALL refresh_continuous_aggregate('r', NULL, NULL) ==> ERROR 42809
REFRESH MATERIALIZED VIEW h WITH NO DATA ==> ERROR 0A000
REFRESH MATERIALIZED VIEW h RECOMPUTE FROZEN ==> ERROR 42601
REFRESH MATERIALIZED VIEW h RECOMPUTE FROZEN FROM '2024-01-02' TO '2024-01-01' ==> ERROR 22023
INSERT INTO h VALUES (now()) ==> ERROR 0A000
INSERT INTO h ("stored buckets") VALUES ('\x0102') ==> ERROR 22023
UPDATE h SET k = 'c' ==> ERROR 0A000
TRUNCATE h ==> ERROR 42809
DELETE FROM h ==> ERROR 55000
DELETE FROM h WHERE sum > 1 ==> ERROR 0A000
DELETE FROM h WHERE b <> now() ==> ERROR 0A000
DELETE FROM h WHERE b < '2000-01-01' AND k = 'a' ==> TAG DELETE 0
ALTER TABLE r SET RETENTIONS 100y; ALTER MATERIALIZED VIEW h SET RETENTIONS 1y ==> TAG ALTER TABLE ==> WARNING 01000 ==> TAG ALTER MATERIALIZED VIEW
-- As a dump of that state does.
CREATE MATERIALIZED VIEW x RETENTIONS 1y AS SELECT count(*) FROM r GROUP BY time_bucket('1h', ts); DROP MATERIALIZED VIEW x ==> WARNING 01000
    ==> NOTICE 00000 ==> TAG CREATE MATERIALIZED VIEW ==> TAG DROP MATERIALIZED VIEW
SELECT drop_chunks('r', newer_than => now()) ==> ERROR 2BP01
DELETE FROM r; SELECT drop_chunks('r', now()) ==> TAG DELETE 5 ==> ERROR 25001
REFRESH MATERIALIZED VIEW h RECOMPUTE FROZEN FROM '2024-01-01 00:30Z' TO '2024-01-01 01:30Z' ==> ERROR 22023
REFRESH MATERIALIZED VIEW h RECOMPUTE FROZEN FROM '-infinity' TO 'infinity' ==> TAG REFRESH MATERIALIZED VIEW
ALTER MATERIALIZED VIEW h SET (retentions = '200y'); SHOW RETENTIONS ON TABLE h ==> TAG ALTER MATERIALIZED VIEW ==> h|73000d
BEGIN; DROP MATERIALIZED VIEW h; ROLLBACK; SELECT count(*) FROM h ==> TAG BEGIN ==> TAG DROP MATERIALIZED VIEW ==> TAG ROLLBACK ==> 4
SELECT relkind, matviewname FROM pg_class, pg_matviews WHERE relname = 'h' ==> m|h

-- Rule R13.
\case materialized views follow a rename but keep the types of their columns
CREATE TABLE n (ts timestamptz NOT NULL, u int, v int) TAGS (k text NOT NULL, g text) PRIMARY TAGS (k); INSERT INTO n VALUES (1, 1, 7, 'a', 'b');
    CREATE MATERIALIZED VIEW h AS SELECT time_bucket('1h', ts) b, g, sum(v) FROM n GROUP BY 1, 2;
    CREATE MATERIALIZED VIEW d AS SELECT sum(sum) FROM h GROUP BY time_bucket('1d', b)
CREATE VIEW p AS SELECT v, g FROM n; ALTER TABLE n RENAME v TO w; ALTER TABLE n RENAME ts TO at; ALTER TABLE n RENAME g TO e;
    SELECT v, g, sum FROM p, d ==> TAG CREATE VIEW ==> TAG ALTER TABLE ==> TAG ALTER TABLE ==> TAG ALTER TABLE ==> 7|b|7
DROP VIEW p ==> TAG DROP VIEW
ALTER TABLE n DROP w ==> ERROR 2BP01
ALTER TABLE n RENAME w TO v; ALTER TABLE n RENAME at TO ts; ALTER TABLE n RENAME e TO g ==> TAG ALTER TABLE ==> TAG ALTER TABLE ==> TAG ALTER TABLE
ALTER TABLE n ALTER v TYPE int8 ==> ERROR 0A000
ALTER TABLE n DROP v ==> ERROR 2BP01
ALTER TABLE n DROP g ==> ERROR 2BP01
ALTER MATERIALIZED VIEW h RENAME sum TO total; SELECT sum FROM d ==> TAG ALTER MATERIALIZED VIEW ==> 7
DROP TABLE n ==> ERROR 2BP01
DROP MATERIALIZED VIEW h ==> ERROR 2BP01
SELECT create_hypertable('n', 'ts', migrate_data => true) ==> ERROR 2BP01
ALTER TABLE n RENAME u TO w; ALTER TABLE n ALTER w TYPE int8; ALTER TABLE n DROP w ==> TAG ALTER TABLE ==> TAG ALTER TABLE ==> TAG ALTER TABLE
ALTER TABLE n RENAME TO q; ALTER MATERIALIZED VIEW h RENAME TO z; ALTER MATERIALIZED VIEW d RENAME sum TO total; SELECT total FROM d
    ==> TAG ALTER TABLE ==> TAG ALTER MATERIALIZED VIEW ==> TAG ALTER MATERIALIZED VIEW ==> 7
ALTER TABLE q DROP v CASCADE; SELECT count(*) FROM pg_matviews ==> NOTICE 00000 ==> TAG ALTER TABLE ==> 0
