-- SPDX-License-Identifier: Apache-2.0
-- Times with more than six decimals, and null arguments of time_bucket().
\only tidemark
\count reports

\case a time is rounded before it is converted further
CREATE TABLE o (z timestamptz, s text, i interval);INSERT INTO o VALUES ('2022-05-06 07:08:09.99999961Z', '2022-05-06 07:08:09.99999961Z',
    '2.0000017 s')
SELECT timestamp '2021-02-28 23:59:59.9999997'::date, timestamp '2022-05-06 07:08:09.99999961Z'::text, timestamp '2021-02-28 23:59:59.9999997'::time
    ==> 2021-03-01|2022-05-06 07:08:10|00:00:00
SELECT z = s::timestamptz, z = ANY (ARRAY[s]::timestamptz[]), i = '2.0000017 s' FROM o ==> t|t|t
SELECT max(s)::timestamptz, s::time FROM o GROUP BY s ==> 2022-05-06 07:08:10+00|07:08:10
PREPARE p AS SELECT i = $1 FROM o; EXECUTE p('2.0000017 s') ==> TAG PREPARE ==> t
SELECT epoch_ns(s::timestamptz) % 1000 FROM o ==> 610
SELECT interval '1700 ns' * 1000, interval '0.0000002 s' * 1000 ==> 00:00:00.0017|00:00:00.0002
CREATE VIEW w AS SELECT interval '1700 ns' * 1000; TABLE w ==> TAG CREATE VIEW ==> 00:00:00.0017

-- Release 0.3.0 has stored rows that pass only so.
\case a check keeps all digits
CREATE TABLE o (z timestamptz CHECK (z > '2022-05-06 07:08:09.99999961Z'))
INSERT INTO o VALUES ('2022-05-06 07:08:10Z') ==> TAG INSERT 0 1
ALTER TABLE o ADD CHECK (z <> '2022-05-06 07:08:09.99999961Z') ==> TAG ALTER TABLE
ALTER TABLE o ADD CHECK (z <= '2022-05-06 07:08:09.99999961Z') ==> ERROR 23514

\case a table with nanoseconds gets all digits
CREATE TABLE n (z timestamptz(9) PRIMARY KEY, v int, d timestamptz(9) DEFAULT '2022-05-06 07:08:09.999999612Z'); CREATE VIEW w AS SELECT * FROM n
INSERT INTO n (z, v) SELECT timestamptz '2022-05-06 07:08:09.99999961Z', 1 RETURNING z = '2022-05-06 07:08:09.99999961Z' ==> t
PREPARE p AS INSERT INTO n (z, v) SELECT $1, 2; EXECUTE p('2022-05-06 07:08:09.999999612Z') ==> TAG PREPARE ==> TAG INSERT 0 1
SELECT epoch_ns(z) % 1000, epoch_ns(d) % 1000 FROM n ORDER BY 1 ==> 610|612 ==> 612|612
SELECT z, v FROM n WHERE z = timestamptz '2022-05-06 07:08:09.999999612Z' ==> 2022-05-06 07:08:09.999999+00|2
SELECT v FROM w WHERE z > '2022-05-06 07:08:09.99999961Z' ==> 2
SELECT count(*) FROM (SELECT time_bucket_gapfill('100 ns', z) FROM n WHERE z > '2022-05-06 07:08:09.999999Z' AND z <= '2022-05-06 07:08:10Z' GROUP BY
    1) g ==> 11
SELECT drop_chunks('n', timestamptz '2022-05-06 07:08:09.999999612Z'); SELECT v FROM n ==> NOTICE 00000 ==> 2

\case with a zone a null origin or offset means none
CREATE TABLE r (z timestamptz PRIMARY KEY, v int)
INSERT INTO r VALUES ('2000-01-05Z', 7)
CREATE MATERIALIZED VIEW b AS SELECT time_bucket('2 days', z, 'Asia/Tokyo', NULL, interval '3 hours'), sum(v) FROM r GROUP BY 1
SELECT time_bucket('2 days', z, 'Asia/Tokyo', origin => NULL), time_bucket('2 days', z, 'Asia/Tokyo', "offset" => NULL) FROM r
    ==> 2000-01-04 15:00:00+00|2000-01-04 15:00:00+00
SELECT time_bucket('2 days', z, 'Asia/Tokyo', o, i) FROM r, (VALUES (timestamptz '2000-01-04+09', NULL::interval), (NULL, '3h')) v (o, i) ORDER BY 1
    ==> 2000-01-03 15:00:00+00 ==> 2000-01-04 18:00:00+00
SELECT time_bucket('1 day', z, NULL::text, NULL, NULL) FROM r ==> NULL
SELECT * FROM b ==> 2000-01-04 18:00:00+00|7
