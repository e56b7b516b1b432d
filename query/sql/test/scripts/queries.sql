-- SPDX-License-Identifier: Apache-2.0
-- The common type of strings is the first of them. In CASE, ELSE comes first.
SELECT coalesce(c, v), coalesce(v, c), coalesce(c, t), coalesce(t, c), coalesce(c, v) = 'a ' FROM (VALUES ('a'::char(3), 'b '::varchar, 'c '::text)) r(c, v, t) ==> TYPES character, character varying, character, text, boolean ==> 'a  '|'b '|'a  '|'c '|t
SELECT CASE WHEN true THEN c ELSE v END, CASE WHEN true THEN t ELSE c END, greatest(c, t), least(v, c), ARRAY[c, t], ARRAY[v, c] FROM (VALUES ('a'::char(3), 'b '::varchar, 'c '::text)) r(c, v, t) ==> TYPES character varying, character, character, character varying, character[], character varying[] ==> a|'c '|'c '|a|{"a  ","c "}|{"b ",a}
SELECT x, x = 'b' FROM (VALUES ('a'::char(3)), ('b '::text)) r(x) ==> TYPES character, boolean ==> 'a  '|f ==> 'b '|t
SELECT 'a'::varchar UNION ALL SELECT 'b'::char(3) ==> TYPES character varying ==> a ==> b
SELECT x FROM (SELECT 'a'::varchar x) a FULL JOIN (SELECT 'a'::char(3) x) b USING (x) ==> TYPES character varying ==> a
SELECT lag(c, 1, v) OVER (), array_position(ARRAY[c], v), nullif(c, v), c = t FROM (VALUES ('a'::char(3), 'a '::varchar, 'a '::text)) r(c, v, t) ==> TYPES character, integer, character, boolean ==> 'a '|1|NULL|f
SELECT CASE (c || repeat('', random()::int))::char(3) WHEN t THEN 1 ELSE 0 END, CASE (c || repeat('', random()::int))::char(3) WHEN v THEN 1 ELSE 0 END FROM (VALUES ('a'::char(3), 'a '::varchar, 'a '::text)) r(c, v, t) ==> TYPES integer, integer ==> 0|1
SELECT CASE (0.1 + 0 * random())::real WHEN 0.1 THEN 1 ELSE 0 END ==> TYPES integer ==> 0
-- IN makes an array of two or more items without columns, and compares the others as = does.
SELECT c IN ('a '::varchar, 'b'::varchar), c NOT IN ('a '::varchar, 'b'::varchar), c IN ('a '::text, 'b'::text), c IN ('a '::text), c IN ('a '::text, 'b') FROM (VALUES ('a'::char(3))) r(c) ==> TYPES boolean, boolean, boolean, boolean, boolean ==> t|f|t|f|t
SELECT c IN (v, v), c IN (t, t), c IN (t, v), c IN (t, 'a '), v IN (c, c), t IN (c, c), v IN ('a'::char(3), 'b'::char(3)), 'a  ' IN (t, c), 'a' IN (t, v) FROM (VALUES ('a'::char(3), 'a '::varchar, 'a '::text)) r(c, v, t) ==> TYPES boolean, boolean, boolean, boolean, boolean, boolean, boolean, boolean, boolean ==> t|f|t|t|t|f|f|t|f
SELECT r IN (a, b), r NOT IN (a, b), r IN (0.1, b), r IN (0.1, 5.0), r IN (b, 0.1, 5.0), a IN (r, r), r IN (b::float8, '0.1'), r IN (a, NULL) FROM (VALUES (0.1::real, 0.1, 5.0)) t(r, a, b) ==> TYPES boolean, boolean, boolean, boolean, boolean, boolean, boolean, boolean ==> f|t|f|t|t|f|t|NULL
SELECT n IN (m, f), n IN (9007199254740992, f), n IN (9007199254740992, 1::float8) FROM (VALUES (9007199254740993, 9007199254740992, 1::float8)) t(n, m, f) ==> TYPES boolean, boolean, boolean ==> f|f|t
SELECT d IN (ts, '2025-01-01 10:00'), d IN (ts, d) FROM (VALUES (date '2025-01-01', timestamp '2025-01-02')) t(d, ts) ==> TYPES boolean, boolean ==> t|t
SELECT n IN ('0.1', r), '0.1' IN (r, 5::float8) FROM (VALUES (0.1, 0.1::real)) t(n, r) ==> TYPES boolean, boolean ==> t|t
-- A query of WITH RECURSIVE sees the later ones.
WITH RECURSIVE a AS (SELECT n + 1 n FROM b), b AS (SELECT n * 2 n FROM c), c AS (SELECT 3 n) SELECT * FROM a ==> TYPES integer ==> 7
WITH b AS (SELECT 1) SELECT * FROM (WITH RECURSIVE a AS (TABLE b), b AS (SELECT 2) TABLE a) s ==> TYPES integer ==> 2
WITH b AS (SELECT 1) SELECT * FROM (WITH a AS (TABLE b), b AS (SELECT 2) TABLE a) s ==> TYPES integer ==> 1
WITH RECURSIVE a(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM a WHERE n < (TABLE top)), top AS (SELECT 3) TABLE a ==> TYPES integer ==> 1 ==> 2 ==> 3
WITH RECURSIVE a AS (TABLE b), b AS (WITH a AS (SELECT 4) TABLE a) TABLE a ==> TYPES integer ==> 4
WITH RECURSIVE a AS (TABLE b), b AS (WITH a AS (SELECT 4), c AS (TABLE a) TABLE c) TABLE a ==> TYPES integer ==> 4
WITH RECURSIVE a AS (TABLE b), b AS (WITH RECURSIVE c AS (TABLE a), a AS (SELECT 5) TABLE c) TABLE a ==> TYPES integer ==> 5
WITH RECURSIVE a AS (WITH b AS (SELECT n + 1 FROM b) TABLE b), b AS (SELECT 1 n) TABLE a ==> TYPES integer ==> 2
WITH RECURSIVE generate_series AS (TABLE b), b AS (SELECT * FROM generate_series(1, 2)) TABLE generate_series ==> TYPES integer ==> 1 ==> 2
WITH RECURSIVE a AS (SELECT 1), a AS (SELECT 2) TABLE a ==> ERROR 42712
-- Grouping sets share the volatile inputs of their aggregates.
SELECT sum(s * (2 * g - 1)), sum(c * (2 * g - 1)) FROM (SELECT grouping(n % 7) g, sum((random() * 1e6)::int) s, count(*) FILTER (WHERE random() < 0.5) c FROM generate_series(1, 5000) n GROUP BY ROLLUP (n % 7)) t ==> TYPES numeric, numeric ==> 0|0
SELECT n, sum(1 / (n + 0 * random()::int)) FILTER (WHERE n > 0), max(v) FROM (VALUES (0, 'a'::varchar), (1, 'b')) t(n, v) GROUP BY CUBE (n) ORDER BY n ==> TYPES integer, bigint, text ==> 0|NULL|a ==> 1|1|b ==> NULL|1|b
SELECT n, sum((SELECT n + 0 * random()::int)), percentile_disc(0.5) WITHIN GROUP (ORDER BY n + 0 * random()) FROM generate_series(1, 3) n GROUP BY ROLLUP (n) HAVING n IS DISTINCT FROM 2 ORDER BY n ==> TYPES integer, bigint, double precision ==> 1|1|1 ==> 3|3|3 ==> NULL|6|2
-- Of equal extremes, the later stays.
SELECT max(n), min(n), max(i), min(i) FROM (VALUES (2.0, interval '1 day'), (2.00, '24 hours')) t(n, i) ==> TYPES numeric, numeric, interval, interval ==> 2.00|2.00|24:00:00|24:00:00
SELECT k, max(n), min(n) FROM (VALUES (1, 2.0), (2, 3.00), (1, 2.00), (2, 3)) t(k, n) GROUP BY k ORDER BY k ==> TYPES integer, numeric, numeric ==> 1|2.00|2.00 ==> 2|3|3
