-- SPDX-License-Identifier: Apache-2.0
-- Parameters, settings, and forms of newer versions of PostgreSQL.
\only tidemark
\count reports

\case a connection follows the cluster until it sets synchronous commit
ALTER SYSTEM SET synchronous_commit = remote_apply; SHOW synchronous_commit ==> TAG ALTER SYSTEM ==> remote_apply
SET synchronous_commit = false; SHOW synchronous_commit ==> TAG SET ==> off
RESET synchronous_commit; SHOW synchronous_commit ==> TAG RESET ==> remote_apply

\case an lsn is read printed compared and shifted
SELECT '1/a'::pg_lsn, sys_wal_lsn_make(1, 10) > '0/FFFFFFFF', pg_wal_lsn_diff('0/1', '1/0'), '0/F'::pg_lsn + 1, '0/10'::pg_lsn - '0/1'
    ==> 1/A|t|-4294967295|0/10|15
SELECT max(l) FROM (VALUES ('0/A'::pg_lsn), ('0/10')) t(l) ==> 0/10
SELECT 'zz'::pg_lsn ==> ERROR 22P02
SELECT '0/0'::pg_lsn - 1 ==> ERROR 22003
SELECT pg_wal_lsn_make(-1, 0) ==> ERROR 22003

\case input follows the order of date style
SELECT date '04/05/06', date '04-May-06', date '2006-05-04' ==> 2006-04-05|2006-05-04|2006-05-04
SELECT date '13.05.2006' ==> ERROR 22008 DateStyle
SET DateStyle = european; SET DateStyle = 'ISO'; SHOW DateStyle ==> TAG SET ==> TAG SET ==> ISO, DMY
SELECT date '04/05/06', date '04-May-06', date '2006-05-04', date 'May 4 06' ==> 2006-05-04|2006-05-04|2006-05-04|2006-05-04
SET DateStyle = 'YMD, ISO'; SELECT date '04/05/06', date '04-May-06', date '4 May 2006' ==> TAG SET ==> 2004-05-06|2004-05-06|2006-05-04
SET DateStyle = 'DMY, MDY' ==> ERROR 22023
SET DateStyle = 'ISO, DYM' ==> ERROR 22023
RESET DateStyle; SELECT date '04/05/06' ==> TAG RESET ==> 2006-04-05

\case uuids of version 7 ascend and hold the time
SELECT substr(uuidv4()::text, 15, 1), substr(uuidv7()::text, 15, 1), uuidv7()::text ~ '^.{19}[89ab]' ==> 4|7|t
CREATE TABLE u (id uuid PRIMARY KEY DEFAULT uuidv7(), n int); INSERT INTO u (n) SELECT generate_series(1, 3000) ==> TAG CREATE TABLE
    ==> TAG INSERT 0 3000
SELECT count(*) FROM (SELECT n, row_number() OVER (ORDER BY id) AS place FROM u) s WHERE n <> place ==> 0
SELECT left(replace(uuidv7(to_timestamp(1641542230) - clock_timestamp())::text, '-', ''), 7) ==> 017e338
SELECT uuidv7(shift => '-1 day') < uuidv7(), uuidv7(NULL) ==> t|NULL
SELECT uuidv7('-200 years') ==> ERROR 22008

\case extensions are listed and statistics are not set
SELECT extname, a.v, a.c FROM pg_extension LEFT JOIN pg_catalog.pg_available_extensions() a(n, v, c) ON a.n = extname ==> timescaledb|2.13.0|NULL
SELECT * FROM pg_catalog.pg_restore_relation_stats('version', '180000'::integer, 'relname', 'm', 'reltuples', '-1'::real) ==> f
SELECT * FROM pg_restore_attribute_stats('relname', 'm', 'attname', 'host', 'inherited', 'f'::boolean, 'attnum', '1'::smallint, 'most_common_vals',
    '{a}'::text, 'most_common_freqs', '{0.5}'::real[]) ==> f
SELECT pg_restore_relation_stats('relname') ==> ERROR 22023

\case not null may be written as a constraint of the table
CREATE TABLE t (a int CONSTRAINT x NOT NULL NO INHERIT, CONSTRAINT y NOT NULL b NO INHERIT, b int, c int, NOT NULL c, d int, e int);
    INSERT INTO t VALUES (1, 1, 1, 1) ==> TAG CREATE TABLE ==> TAG INSERT 0 1
ALTER TABLE t ADD CONSTRAINT z NOT NULL d NOT VALID ==> TAG ALTER TABLE
ALTER TABLE t ADD NOT NULL e ==> ERROR 23502
SELECT string_agg(attname, '') FROM pg_attribute WHERE attrelid = 't'::regclass AND attnotnull AND attnum > 0 ==> abcd
COMMENT ON CONSTRAINT t_c_not_null ON t IS 'x' ==> WARNING 01000 ==> TAG COMMENT
COMMENT ON CONSTRAINT t_e_not_null ON t IS 'x' ==> ERROR 42704
CREATE TABLE n (a int, NOT NULL b) ==> ERROR 42703
CREATE TABLE n (a int NULL, NOT NULL a) ==> ERROR 42601
CREATE TABLE r (ts timestamptz PRIMARY KEY, v int, NOT NULL v) ==> NOTICE 00000 ==> TAG CREATE TABLE
INSERT INTO r VALUES (now()) ==> ERROR 23502
SET search_path = ''; COMMENT ON CONSTRAINT y ON public.t IS 'x' ==> TAG SET ==> WARNING 01000 ==> TAG COMMENT

\case a locale gets a notice if it orders text differently
CREATE DATABASE a WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'en_US.utf8' ==> NOTICE 00000 ==> TAG CREATE DATABASE
CREATE DATABASE b LOCALE 'en_US.utf8' LC_COLLATE 'C' ==> TAG CREATE DATABASE
CREATE DATABASE c LOCALE_PROVIDER = builtin LOCALE = 'en_US.utf8' BUILTIN_LOCALE = 'C.UTF-8' ==> TAG CREATE DATABASE
CREATE DATABASE e LOCALE_PROVIDER icu LOCALE 'C' ICU_LOCALE 'sv' ==> NOTICE 00000 ==> TAG CREATE DATABASE
CREATE DATABASE f LC_CTYPE 'de_DE.UTF-8' LOCALE DEFAULT ==> TAG CREATE DATABASE
CREATE DATABASE g LOCALE_PROVIDER other ==> ERROR 42P17
SET search_path = ''; CREATE DATABASE g LC_COLLATE 'de_DE' ==> TAG SET ==> WARNING 01000 ==> TAG CREATE DATABASE

\case copy refuses on error where it cannot apply
COPY m TO STDOUT (on_error ignore) ==> ERROR 0A000
COPY m FROM STDIN (FORMAT binary, on_error ignore) ==> ERROR 42601
COPY m FROM STDIN (on_error shrug) ==> ERROR 22023
COPY m FROM STDIN (reject_limit 1) ==> ERROR 22023
COPY m FROM STDIN (on_error ignore, reject_limit 0) ==> ERROR 22023
