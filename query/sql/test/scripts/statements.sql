-- SPDX-License-Identifier: Apache-2.0
-- Statements on tables and sessions that PostgreSQL answers in the same way.
\count reports

\case a key of groups keeps the limits of its type
CREATE TABLE a (price numeric(5, 2)); CREATE TABLE b AS SELECT price FROM a GROUP BY 1
INSERT INTO b VALUES (1.005) RETURNING price ==> 1.01

\case a cast removes the limits of a column
CREATE TABLE a (price numeric(5, 2)); CREATE TABLE b AS SELECT price::numeric FROM a
INSERT INTO b VALUES (1.005) RETURNING price ==> 1.005

\case values follow the options and are never rolled back
CREATE SEQUENCE s START 5 INCREMENT 5 MAXVALUE 20; TABLE s ==> TAG CREATE SEQUENCE ==> 5|0|f
BEGIN; SELECT nextval('s'); ROLLBACK ==> TAG BEGIN ==> 5 ==> TAG ROLLBACK
SELECT nextval('s') FROM generate_series(1, 3) ==> 10 ==> 15 ==> 20
SELECT nextval('s') ==> ERROR 2200H
ALTER SEQUENCE s CYCLE ==> TAG ALTER SEQUENCE
SELECT nextval('s') FROM generate_series(1, 5) ==> 1 ==> 6 ==> 11 ==> 16 ==> 1
SELECT setval('s', 3, false); SELECT last_value, is_called FROM s ==> 3 ==> 3|f
SELECT setval('s', 4); SELECT nextval('s') ==> 4 ==> 9
SELECT setval('s', 21) ==> ERROR 22003
ALTER SEQUENCE s MAXVALUE 8 ==> ERROR 22023
BEGIN; ALTER SEQUENCE s RESTART; SELECT nextval('s'); ROLLBACK ==> TAG BEGIN ==> TAG ALTER SEQUENCE ==> 5 ==> TAG ROLLBACK
ALTER SEQUENCE s START 2; SELECT nextval('s') ==> TAG ALTER SEQUENCE ==> 14
BEGIN READ ONLY; SELECT nextval('s') ==> TAG BEGIN ==> ERROR 25006
ROLLBACK; CREATE SEQUENCE z AS int2 INCREMENT -1 ==> TAG ROLLBACK ==> TAG CREATE SEQUENCE
SELECT nextval(n::regclass) FROM (VALUES ('z'), ('z'), (NULL), ('s')) v (n) ==> -1 ==> -2 ==> NULL ==> 19
SELECT setval('z', -40000) ==> ERROR 22003
ALTER SEQUENCE z AS int; SELECT setval('z', -40000) ==> TAG ALTER SEQUENCE ==> -40000

\case a number counts hours east of greenwich
SET TIME ZONE -3.5; SELECT '2024-01-01 12:00Z'::timestamptz ==> TAG SET ==> 2024-01-01 08:30:00-03:30

\case a fixed zone is shown and labelled by its offset
SET TIME ZONE '-9.5'; SHOW TimeZone; SELECT to_char(now(), 'TZ') ==> TAG SET ==> <-09:30>+09:30 ==> -09:30
SET TIME ZONE INTERVAL '8 hours'; SHOW TimeZone ==> TAG SET ==> <+08>-08
SET TIME ZONE INTERVAL '1 day' ==> ERROR 22023

\case a zone may be a posix rule
SET TIME ZONE 'eet-2eest,M3.5.0/3,M10.5.0/4'; SHOW TimeZone; SELECT timestamptz '2030-07-01Z', timestamptz '2030-12-01Z' ==> TAG SET
    ==> EET-2EEST,M3.5.0/3,M10.5.0/4 ==> 2030-07-01 03:00:00+03|2030-12-01 02:00:00+02
SET TIME ZONE 'SystemV/CST6CDT'; SELECT timestamptz '2030-07-01 12:00Z' ==> TAG SET ==> 2030-07-01 07:00:00-05
SET TIME ZONE 'EET-2EEST,M3.5.0' ==> ERROR 22023

\case a name that is also an abbreviation means the zone
SET TIME ZONE 'wet'; SHOW TimeZone; SELECT timestamptz '2020-07-01 12:00 WET' ==> TAG SET ==> WET ==> 2020-07-01 13:00:00+01

\case a query without nanoseconds rounds as storing does
CREATE TABLE o (z timestamptz, l timestamp, t time); CREATE TABLE r (z timestamptz PRIMARY KEY, v int)
INSERT INTO o VALUES ('2022-05-06 07:08:09.99999961Z', '2022-05-06 07:08:09.99999961Z', '2022-05-06 07:08:09.99999961Z');
    INSERT INTO r VALUES ('2022-05-06 07:08:09.99999961Z', 1)
SELECT '2022-05-06 07:08:09.99999961Z'::timestamptz, ARRAY[time '01:02:03.0000009'] ==> 2022-05-06 07:08:10+00|{01:02:03.000001}
SELECT count(*) FROM o WHERE z = '2022-05-06 07:08:09.99999961Z' AND l IN ('2022-05-06 07:08:09.99999961Z', now()) AND t =
    '2022-05-06 07:08:09.99999961Z' ==> 1
SELECT count(*) FROM o WHERE z = ANY ('{2022-05-06 07:08:09.9999996Z}') ==> 1
SELECT count(*) FROM r WHERE z = '2022-05-06 07:08:09.99999961Z' ==> 1
UPDATE o SET l = now(), t = NULL WHERE z = '2022-05-06 07:08:09.99999961Z' ==> TAG UPDATE 1
PREPARE p AS DELETE FROM r WHERE z = $1; EXECUTE p('2022-05-06 07:08:09.99999961Z') ==> TAG PREPARE ==> TAG DELETE 1
