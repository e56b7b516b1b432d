-- SPDX-License-Identifier: Apache-2.0
-- Valid statements over the tables of schema.py, one a line. See README.md.

-- Changes of rows
INSERT INTO t (ts, k, v) VALUES ('2025-03-29 21:00', 'a', 1), ('2025-03-29 22:00', 'b', DEFAULT)
INSERT INTO t (k, g, ts, v) VALUES ($1, $2, $3, $4)
INSERT INTO t (ts, k, v) SELECT ts + interval '1 hour', host, procs FROM metrics WHERE load > 3
INSERT INTO t (ts, k, v) SELECT max(ts), service, count(*) FROM logs GROUP BY service ON CONFLICT (ts, k) DO UPDATE SET v = t.v + excluded.v WHERE excluded.v > 0
INSERT INTO mixed (ts, k, dev, i2, i4, i8, u8, f4, f8, b, s, raw, seen) VALUES (now(), 'a', 1, 2, 3, 4, 5, 1.5, 2.5, true, 'text', '\x01', '2025-01-01')
INSERT INTO mixed (k, dev, ts, big, mark, weight) VALUES ('z', 9, 1743278400000, 18446744073709551615, 'ab', 0.5)
INSERT INTO mixed SELECT * FROM mixed WHERE i4 > 2
INSERT INTO mixed AS o (ts, k, dev, s, u8) SELECT ts, k, dev, upper(s), u8 + 1 FROM mixed ON CONFLICT (ts, k, dev) DO UPDATE SET s = o.s || excluded.s, (f8, i2) = (o.f4, 1)
INSERT INTO sites (ts, site, rain) VALUES ('2025-03-29 20:47', 7, 1.5) ON CONFLICT DO NOTHING
INSERT INTO logs (ts, host, service, level) SELECT now() + n * interval '1 second', 'a', 'api', 'info' FROM generate_series(1, 5) n
INSERT INTO readings (ts, dev, note) WITH q AS (SELECT ts, dev FROM readings ORDER BY ts DESC LIMIT 3) SELECT ts, dev + 1, 'copy' FROM q
UPDATE metrics SET load = load * 2, busy = NOT busy WHERE host = 'a' AND ts > '2025-03-29 22:00'
UPDATE metrics AS o SET (procs, fan) = (o.fan, DEFAULT) WHERE o.sent IN (SELECT status FROM logs)
UPDATE metrics SET region = 'west', rack = 4 WHERE host IN ('a', 'app-1')
UPDATE mixed SET s = (SELECT max(message) FROM logs WHERE status = i4), u8 = i8, seen = ts WHERE b
UPDATE mixed SET big = dev, mark = NULL, weight = 2.5 WHERE k LIKE 'a%'
UPDATE logs SET level = left(message, 3), token = token || '\x00'::bytea WHERE took BETWEEN 1 AND 9
UPDATE readings SET v = v + 1 WHERE dev = 7 AND ts < '2025-04-01'
UPDATE t SET v = $1 WHERE k = $2
DELETE FROM metrics WHERE ts >= '2025-03-30 01:00' AND ts < '2025-03-30 02:00' AND host = 'a'
DELETE FROM mixed o WHERE EXISTS (SELECT 1 FROM sites WHERE visitors = o.i4 AND rain > 100) OR f8 IS NULL
DELETE FROM logs WHERE message ~ '^x' AND status <> ALL (ARRAY[1, 2])
DELETE FROM t WHERE v = ANY ($1)
TRUNCATE TABLE t, cpu

-- COPY, EXPORT and IMPORT
COPY mixed FROM STDIN
COPY mixed (ts, k, dev, u8, raw, f4) FROM STDIN WITH (FORMAT csv, HEADER false, DELIMITER ',', NULL 'a', QUOTE '"', ESCAPE '\')
COPY logs (host, service, ts, message) FROM STDIN CSV HEADER
COPY sites FROM STDIN (FORMAT binary)
COPY mixed TO STDOUT (FORMAT csv, HEADER true, FORCE_QUOTE *)
COPY metrics (host, ts, load) TO STDOUT WITH DELIMITER AS '|' NULL AS 'none'
COPY (SELECT k, pg_export_snapshot() FROM mixed WHERE ctid BETWEEN '(0,0)'::tid AND '(1000,0)'::tid AND u8 > 0) TO STDOUT
COPY (SELECT k, sum(u8) FROM mixed GROUP BY k) TO STDOUT (FORMAT binary)
EXPORT INTO CSV "nodelocal://1/one" FROM TABLE mixed WITH column_name, chunk_rows = 5, delimiter = ';', nullas = 'none'
EXPORT INTO CSV "nodelocal://1/two" FROM DATABASE other WITH meta_only
EXPORT INTO CSV "nodelocal://1/one/query" FROM SELECT host, avg(load) FROM metrics GROUP BY host
EXPORT INTO PARQUET "nodelocal://1/three" FROM TABLE mixed WITH chunk_rows = 5, compression = 'none'
EXPORT INTO PARQUET STDOUT FROM DATABASE plant WITH data_only
EXPORT INTO PARQUET STDOUT FROM SELECT host, avg(load)::numeric(20, 3), array_agg(ts), max(ts) - min(ts) FROM metrics GROUP BY host
EXPORT INTO CSV STDOUT FROM TABLE logs WITH data_only, enclosed = '"', escaped = '\', charset = 'GBK'
IMPORT INTO mixed CSV DATA ("nodelocal://1/monday") WITH rejected_rows = 3, skip = 1
IMPORT INTO t (ts, v, k) CSV DATA ("nodelocal://1/monday", "nodelocal://1/one") WITH nullif = 'a', delimiter = ','
IMPORT TABLE CREATE USING "nodelocal://1/monday/meta.sql" CSV DATA ("nodelocal://1/monday") WITH into_db = 'other'
IMPORT DATABASE CSV DATA ("nodelocal://1/all") WITH meta_only, into_db = 'n'
IMPORT FROM STDIN INTO mixed
RESTORE TABLE mixed
RESTORE TABLE mixed AS n DRY RUN
RESTORE TABLE t AS n FROM CHECKPOINT 1
RESTORE VIEW n
RESTORE MATERIALIZED VIEW n FROM BACKUP '/none'
RESTORE DATABASE other AS n FROM BACKUP 'nodelocal://1/all'

-- Definitions
DROP TABLE IF EXISTS n; CREATE TABLE n (ts timestamptz(3) NOT NULL, v uint64, s varchar(4) NULL, raw varbytes(2)) TAGS (k int2 NOT NULL, g nchar(3)) PRIMARY TAGS (k) RETENTIONS 36500d; INSERT INTO n (ts, k, v, s) VALUES (now(), 1, 2, 'a'); SELECT * FROM n
DROP TABLE IF EXISTS n; CREATE TABLE n (v real, k text, ts timestamp, dev bigint, CONSTRAINT key PRIMARY KEY (k, ts, dev)) TAGS (g bool) WITH (joins_rows); INSERT INTO n VALUES (1.5, 'a', now(), 1, true) ON CONFLICT DO NOTHING; SHOW CREATE TABLE n
CREATE TABLE IF NOT EXISTS other.n (ts timestamptz PRIMARY KEY, v double precision DEFAULT NULL)
ALTER TABLE t ADD COLUMN IF NOT EXISTS s text, ADD TAG rack int4; SELECT * FROM t
ALTER TABLE t ADD PRIMARY TAG dev text; UPDATE t SET v = 1
ALTER TABLE mixed DROP COLUMN i4, DROP TAG IF EXISTS mark; SELECT * FROM mixed
ALTER TABLE mixed ALTER COLUMN i2 TYPE int8, ALTER f4 SET DATA TYPE float8, ALTER TAG k TYPE varchar(20); SELECT min(i2), sum(f4) FROM mixed GROUP BY k
ALTER TABLE IF EXISTS sites RENAME COLUMN rain TO v
ALTER TABLE cpu SET RETENTIONS = 30d
DROP TABLE IF EXISTS kh CASCADE; CREATE TABLE kh (ts timestamptz, k text, v int4, s text, PRIMARY KEY (ts, k)) WITH (keep = 'ROWS FOR 800y, 1h FOREVER'); ALTER TABLE kh KEEP ROWS FOR 900y, 5m FOR 950y, 1h FOREVER EXCEPT (s); ALTER TABLE kh SET (retention_start = '2200-01-01Z'); ALTER TABLE kh ALTER v TYPE float8; DELETE FROM kh WHERE k = 'a' AND ts >= '2020-01-01'; SHOW CREATE TABLE kh; ALTER TABLE kh DROP HISTORY; ALTER TABLE kh KEEP ROWS FOR 900y
ALTER TABLE IF EXISTS absent LOAD HISTORY FROM mv
CREATE DATABASE IF NOT EXISTS kd; ALTER DATABASE kd KEEP ROWS FOR 900y, 1h FOREVER; ALTER DATABASE kd SET default_keep = 'ROWS FOREVER, 1h FOREVER'; SHOW CREATE DATABASE kd; ALTER DATABASE kd DROP HISTORY; ALTER DATABASE kd KEEP ROWS FOR 900y
CREATE DATABASE IF NOT EXISTS n RETENTIONS 7d POLICY weekly
DROP TABLE IF EXISTS n, other.n, other.mixed CASCADE
SHOW COLUMNS FROM mixed
SHOW CARDINALITY FROM logs
SHOW CHECKPOINTS
SHOW CARDINALITY BY METRIC; SHOW CARDINALITY BY LABEL FOR 'up'
ALTER DATABASE plant SET max_series = 1000000; SHOW QUOTAS; ALTER DATABASE plant RESET max_series
SHOW TABLES FROM other
DROP TABLE IF EXISTS o, oc CASCADE; CREATE TABLE o (dev serial PRIMARY KEY, k varchar(9) UNIQUE, v int8 DEFAULT 1 CHECK (v > 0)); INSERT INTO o (k) VALUES ('a'), ('b'); CREATE TABLE oc (i8 bigint GENERATED ALWAYS AS IDENTITY (START WITH 5 INCREMENT BY -1 MAXVALUE 9), dev int4 NOT NULL REFERENCES o ON DELETE CASCADE DEFERRABLE INITIALLY DEFERRED, k text COLLATE "C" DEFAULT 'x' || 1, ts timestamp DEFAULT now() - '1 day'::interval, CONSTRAINT key UNIQUE (dev, k), FOREIGN KEY (k) REFERENCES o (k) MATCH FULL ON UPDATE SET NULL, CHECK (ts > '2020-01-01' OR k IN ('a', 'b'))) WITH (fillfactor = 90); INSERT INTO oc (dev, k) VALUES (1, 'a'); TRUNCATE o RESTART IDENTITY CASCADE
DROP TABLE IF EXISTS o, oc CASCADE; CREATE TABLE o (dev serial PRIMARY KEY, k varchar(9) UNIQUE, v int8 DEFAULT 1 CHECK (v > 0)); INSERT INTO o (k) VALUES ('a'), ('b'); CREATE TABLE oc (ts timestamptz DEFAULT now(), dev int4 REFERENCES o, v numeric(9, 2) CHECK (v < 100), PRIMARY KEY (ts, dev)); INSERT INTO oc (dev, v) VALUES (1, 2); ALTER TABLE oc ADD s text NOT NULL DEFAULT 'x', ALTER v TYPE float8
DROP TABLE IF EXISTS o, oc CASCADE; CREATE TABLE o (dev serial PRIMARY KEY, k varchar(9) UNIQUE, v int8 DEFAULT 1 CHECK (v > 0)); INSERT INTO o (k) VALUES ('a'), ('b'); CREATE UNLOGGED TABLE oc (LIKE o INCLUDING ALL EXCLUDING COMMENTS, s text); INSERT INTO oc SELECT * FROM o
DROP TABLE IF EXISTS oc; CREATE TABLE oc (ts, v) AS SELECT ts, i8, k, u8 FROM mixed WITH DATA; ALTER TABLE oc ADD dev bigserial PRIMARY KEY, DROP COLUMN k CASCADE
DROP TABLE IF EXISTS o, oc CASCADE; CREATE TABLE o (dev serial PRIMARY KEY, k varchar(9) UNIQUE, v int8 DEFAULT 1 CHECK (v > 0)); INSERT INTO o (k) VALUES ('a'), ('b'); ALTER TABLE ONLY o ALTER COLUMN v DROP DEFAULT, ALTER v TYPE numeric(12, 1) USING v * 2, ALTER k SET NOT NULL, ADD COLUMN f8 float8 DEFAULT random() CHECK (f8 >= 0), ALTER k SET DEFAULT lower('X'), OWNER TO reader
DROP TABLE IF EXISTS o, oc CASCADE; CREATE TABLE o (dev serial PRIMARY KEY, k varchar(9) UNIQUE, v int8 DEFAULT 1 CHECK (v > 0)); INSERT INTO o (k) VALUES ('a'), ('b'); ALTER TABLE o ADD CONSTRAINT key FOREIGN KEY (v) REFERENCES o (dev) NOT VALID, VALIDATE CONSTRAINT key, ALTER CONSTRAINT key DEFERRABLE; ALTER TABLE o RENAME CONSTRAINT key TO c; ALTER TABLE o DROP CONSTRAINT IF EXISTS c RESTRICT, ALTER k DROP NOT NULL
DROP TABLE IF EXISTS o, oc CASCADE; CREATE TABLE o (dev serial PRIMARY KEY, k varchar(9) UNIQUE, v int8 DEFAULT 1 CHECK (v > 0)); INSERT INTO o (k) VALUES ('a'), ('b'); ALTER TABLE o ALTER v DROP DEFAULT, ALTER v SET NOT NULL, ALTER v ADD GENERATED BY DEFAULT AS IDENTITY; ALTER TABLE o ALTER v SET GENERATED ALWAYS SET INCREMENT BY 2 RESTART WITH 7; ALTER TABLE o ALTER v DROP IDENTITY IF EXISTS
DROP TABLE IF EXISTS o, oc CASCADE; CREATE TABLE o (dev serial PRIMARY KEY, k varchar(9) UNIQUE, v int8 DEFAULT 1 CHECK (v > 0)); INSERT INTO o (k) VALUES ('a'), ('b'); CREATE INDEX IF NOT EXISTS i ON o USING btree (lower(k) text_pattern_ops DESC NULLS LAST, (v + 1)) WHERE v > 1; ALTER TABLE o RENAME v TO i8; ALTER INDEX i RENAME TO j; REINDEX TABLE o; DROP INDEX IF EXISTS j; ALTER TABLE o RENAME TO oc
DROP TABLE IF EXISTS o, oc CASCADE; CREATE TABLE o (dev serial PRIMARY KEY, k varchar(9) UNIQUE, v int8 DEFAULT 1 CHECK (v > 0)); INSERT INTO o (k) VALUES ('a'), ('b'); CREATE UNIQUE INDEX i ON o (dev, v) INCLUDE (k); ALTER TABLE o ADD CONSTRAINT key UNIQUE USING INDEX i; COMMENT ON CONSTRAINT key ON o IS 'x'; COMMENT ON COLUMN o.k IS NULL; COMMENT ON TABLE o IS 'y'
DROP TABLE IF EXISTS o, oc CASCADE; CREATE TABLE o (dev serial PRIMARY KEY, k varchar(9) UNIQUE, v int8 DEFAULT 1 CHECK (v > 0)); INSERT INTO o (k) VALUES ('a'), ('b'); CREATE UNIQUE INDEX i ON o (v) WHERE k <> 'a' AND dev > 0; INSERT INTO o (k) VALUES ('c') ON CONFLICT (v) WHERE k <> 'a' AND o.dev > 0 DO UPDATE SET v = o.v + 1; UPDATE o SET k = 'd' WHERE k = 'a'; ALTER TABLE o RENAME k TO s; ALTER TABLE o ALTER s TYPE text; SELECT pg_get_indexdef('i'::regclass)
CREATE INDEX ON metrics (host, ts DESC); COMMENT ON COLUMN metrics.load IS 'x'
DROP SEQUENCE IF EXISTS s CASCADE; CREATE SEQUENCE IF NOT EXISTS s AS int2 INCREMENT 3 MINVALUE -5 MAXVALUE 40 START 1 CACHE 2 CYCLE OWNED BY NONE; SELECT nextval('s'), v FROM t; ALTER SEQUENCE s RESTART WITH 2 NO CYCLE NO MAXVALUE; SELECT setval('s', 9, false), nextval('s'), currval('s'), lastval(); SELECT * FROM s
DROP TABLE IF EXISTS o, oc CASCADE; CREATE TABLE o (dev serial PRIMARY KEY, k varchar(9) UNIQUE, v int8 DEFAULT 1 CHECK (v > 0)); INSERT INTO o (k) VALUES ('a'), ('b'); SELECT setval(pg_get_serial_sequence('o', 'dev'), max(dev)) FROM o; ALTER SEQUENCE o_dev_seq RENAME TO z; INSERT INTO o DEFAULT VALUES
DROP VIEW IF EXISTS vw, vv CASCADE; CREATE VIEW vv (t, n) AS SELECT ts, i8, k FROM mixed WHERE i8 IN (1, 2) AND ts < 'now' ORDER BY 1; CREATE VIEW vw AS SELECT k, count(*) FROM vv JOIN mixed USING (k) GROUP BY k; SELECT * FROM vw WHERE k = 'a'; SHOW CREATE VIEW vw; DROP VIEW vv CASCADE
DROP TABLE IF EXISTS o, oc CASCADE; CREATE TABLE o (ts timestamptz NOT NULL, i8 numeric(20, 0), v bytea, k text NOT NULL, dev int) WITH (kind = replacing, "time" = ts, time_precision = '9', primary_tags = 'k, dev', nullable_tags = k, unsigned = i8, byte_limits = 'v 4', tags_last = 'true', retentions = '36500d'); INSERT INTO o VALUES (now(), 1, 'a', NULL, 2); ALTER TABLE ONLY o ADD CONSTRAINT o_pkey PRIMARY KEY (ts, k, dev); ALTER SCHEMA public OWNER TO reader; ALTER DATABASE defaultdb OWNER TO reader; SELECT relname[0], reloptions FROM pg_class WHERE relname = 'o'; DROP TABLE o
DROP VIEW IF EXISTS vw, vv CASCADE; CREATE VIEW vv AS SELECT 1 AS n; CREATE OR REPLACE VIEW vv WITH (security_barrier = false) AS SELECT 2 AS n, (SELECT max(i8) FROM mixed) AS k; ALTER VIEW vv RENAME COLUMN n TO dev; ALTER VIEW IF EXISTS vv RENAME TO vw; SELECT pg_get_viewdef('vw'::regclass, true), * FROM vw; DROP VIEW vw
DROP VIEW IF EXISTS vw, vv CASCADE; DROP TABLE IF EXISTS o, oc CASCADE; CREATE TABLE o (dev serial PRIMARY KEY, k text CHECK (k BETWEEN 'a' AND 'b')); CREATE INDEX ON o (lower(k) DESC) WHERE dev > 0; CREATE VIEW vv AS SELECT * FROM o NATURAL FULL JOIN (VALUES ('a')) x (k); ALTER TABLE o RENAME k TO v; ALTER TABLE o RENAME TO oc; TABLE vv; SHOW CREATE TABLE oc; SHOW CREATE SEQUENCE o_dev_seq; SELECT pg_get_constraintdef(oid), pg_get_expr(conbin, conrelid) FROM pg_constraint; SELECT pg_get_indexdef(indexrelid) FROM pg_index; DROP TABLE oc CASCADE
SET ordinary_keys = on
ALTER DATABASE plant SET ordinary_keys = on; DROP TABLE IF EXISTS o, oc CASCADE; CREATE TABLE o (ts timestamp, k text, PRIMARY KEY (ts, k)); ALTER DATABASE plant RESET ordinary_keys
ALTER DATABASE plant POLICY week; ALTER DATABASE plant SET default_policy = 'daily'; ALTER DATABASE plant SET separate_policies = on; ALTER DATABASE plant SET policy_of = 'absent/daily'; ALTER DATABASE plant RESET ALL
ALTER DATABASE plant SET TIME ZONE 'Asia/Kolkata'; ALTER DATABASE plant SET work_mem FROM CURRENT; SELECT unnest(setconfig) FROM pg_db_role_setting; ALTER DATABASE plant RESET ALL
SET search_path = tenant_a, "public x"
SET transaction_timeout = '1h'
CREATE DATABASE IF NOT EXISTS other2 WITH TEMPLATE = template0 LOCALE_PROVIDER = icu LOCALE = 'en_US.utf8' ICU_LOCALE = 'en-US'; DROP DATABASE other2
DROP TABLE IF EXISTS o, oc CASCADE; CREATE TABLE o (dev uuid DEFAULT uuidv7() NOT NULL NO INHERIT, CONSTRAINT n NOT NULL k, k text, v int8); ALTER TABLE o ADD NOT NULL v NOT VALID; COMMENT ON CONSTRAINT o_v_not_null ON o IS 'x'
SELECT uuidv7(interval '-1 day'), uuidv4(), name, pg_restore_relation_stats('relname', 't', 'relpages', 1) FROM pg_available_extensions()
COPY t FROM STDIN (FORMAT csv, on_error ignore, log_verbosity verbose, reject_limit 3)
CREATE EXTENSION IF NOT EXISTS timescaledb WITH SCHEMA public VERSION '2.13.0' CASCADE
LISTEN seqs; UNLISTEN seqs; UNLISTEN *
CREATE SCHEMA IF NOT EXISTS public AUTHORIZATION root
ALTER EXTENSION timescaledb UPDATE TO '2.14.0'; DROP EXTENSION IF EXISTS plpgsql, timescaledb CASCADE
DROP TABLE IF EXISTS o, oc CASCADE; CREATE TABLE o (k text, ts int4, v int8, PRIMARY KEY (k, ts, v)); SELECT create_hypertable('o', 'ts', chunk_time_interval => 86400); ALTER TABLE o SET (time_unit = 's'); INSERT INTO o SELECT DISTINCT k, v % 50, v FROM t WHERE v > 0 AND k > ''; SELECT time_bucket(7, ts), sum(v) FROM o WHERE ts > 2.5 GROUP BY 1; SELECT drop_chunks('o', older_than => 3); SELECT alter_job(add_retention_policy('o', interval '900 years'), scheduled => false, config => '{"drop_after": 20000000000}'); SELECT delete_job(job_id) FROM timescaledb_information.jobs WHERE hypertable_name = 'o'; ALTER TABLE o RESET (time_unit)
DROP TABLE IF EXISTS o, oc CASCADE; CREATE TABLE o (k text, ts timestamp, dev int4, v int8); INSERT INTO o SELECT k, now(), v % 2, v FROM t; SELECT * FROM create_hypertable('o', 'ts', 'dev', 4, chunk_time_interval => interval '1 day', if_not_exists => true, migrate_data => true); UPDATE o SET dev = v, ts = ts + '1 day' WHERE v > 1 RETURNING *; DELETE FROM o WHERE v = 1; ALTER TABLE o SET (timescaledb.compress, timescaledb.compress_segmentby = 'k, dev', timescaledb.compress_orderby = 'ts DESC'); ALTER TABLE o DROP dev
DROP TABLE IF EXISTS o, oc CASCADE; CREATE TABLE o (ts timestamp, k text, v int8, PRIMARY KEY (ts, k)); SELECT create_hypertable('o', by_range('ts', interval '1 hour')); SELECT add_dimension('o', by_hash('v', 2)); INSERT INTO o SELECT ts, k, v FROM t ON CONFLICT (ts, k) DO UPDATE SET v = o.v + excluded.v; SELECT * FROM timescaledb_information.hypertables
DROP TABLE IF EXISTS o, oc CASCADE; CREATE TABLE o WITH (tsdb.hypertable, tsdb.partition_column = 'ts', tsdb.chunk_interval = '1 day') AS SELECT ts, k, v FROM t; CREATE INDEX ON o (k, ts DESC); SELECT add_retention_policy('o', interval '90 years', initial_start => now() + interval '1 day'), remove_retention_policy('o', if_exists => true); SELECT drop_chunks('o', older_than => timestamptz '2025-03-30', newer_than => interval '50 years'); SELECT hypertable_size('o'), approximate_row_count('o')
SELECT add_compression_policy('t', interval '7 days'), set_chunk_time_interval('t', interval '1 day'); SELECT compress_chunk(c) FROM show_chunks('t', older_than => now()) c; CALL add_columnstore_policy('t', after => interval '1 day')
DROP MATERIALIZED VIEW IF EXISTS mv, mw CASCADE; CREATE MATERIALIZED VIEW IF NOT EXISTS mv (ts, k) RETENTIONS 900y AS SELECT time_bucket('1 hour', ts), k, g, sum(v) AS v, count(*) FILTER (WHERE g = 'a'), last(v, ts) FROM t WHERE k <> 'z' GROUP BY 1, 2, 3 WITH NO DATA; CREATE MATERIALIZED VIEW mw WITH (timescaledb.continuous, retentions = '999y', retention_start = '2200-01-01Z') AS SELECT time_bucket('1 month', ts, 'Europe/Berlin') AS ts, k, sum(v) AS v FROM mv GROUP BY 1, 2 HAVING sum(v) > 0; SELECT * FROM mw JOIN mv USING (k) WHERE mv.ts >= '2025-03-30' AND mw.ts < now() ORDER BY mv.ts DESC LIMIT 3; SHOW CREATE MATERIALIZED VIEW mw
CREATE MATERIALIZED VIEW IF NOT EXISTS mv AS SELECT time_bucket('10 minutes', ts) AS ts, k, g, min(v) AS v, avg(v) FROM t GROUP BY 1, 2, 3; EXPLAIN ANALYZE SELECT time_bucket('1 day', ts), g, avg(v) FROM t WHERE ts > '2025-03-30 00:01Z' GROUP BY 1, 2; UPDATE t SET v = v + 1 WHERE k = 'a'; SELECT k, max(v) FROM mv WHERE ts BETWEEN '2025-01-01' AND now() GROUP BY k; INSERT INTO mv ("stored buckets") SELECT export_buckets('mv'); SELECT * FROM pg_stat_materialized_views, pg_matviews, timescaledb_information.continuous_aggregates
CREATE MATERIALIZED VIEW IF NOT EXISTS mv AS SELECT date_bin('1 day', ts, '2000-01-01') AS ts, k, max(v) AS v FROM t GROUP BY 1, 2; DELETE FROM mv WHERE ts < '2001-01-01' AND k IN ('a', 'b'); REFRESH MATERIALIZED VIEW mv RECOMPUTE FROZEN FROM '-infinity' TO '2025-03-30'; ALTER MATERIALIZED VIEW IF EXISTS mv SET RETENTIONS 500y; ALTER MATERIALIZED VIEW mv SET (timescaledb.materialized_only = true); COMMENT ON MATERIALIZED VIEW mv IS 'x'; SELECT add_continuous_aggregate_policy('mv', NULL, interval '1 hour', interval '1 day'), remove_continuous_aggregate_policy('mv'), remove_retention_policy('mv'); SELECT drop_chunks('mv', now()); DROP MATERIALIZED VIEW IF EXISTS mw; ALTER MATERIALIZED VIEW mv RENAME TO mw
CREATE MATERIALIZED VIEW IF NOT EXISTS mv WITH (start_offset = '1 month') AS SELECT time_bucket('1 month', ts, 'Asia/Kolkata') AS ts, k, max(v) AS v FROM t GROUP BY 1, 2; SELECT add_continuous_aggregate_policy('mv', interval '7 days', NULL, interval '1 day', if_not_exists => true); DELETE FROM t WHERE ts < '2001-01-01'; DELETE FROM t x WHERE x.k = 'z' AND ts BETWEEN '2001-01-01' AND now(); ALTER MATERIALIZED VIEW mv SET (start_offset = '36 hours')
DROP MATERIALIZED VIEW IF EXISTS mv, mw CASCADE; CREATE MATERIALIZED VIEW mv WITH (computed_by = 'sql') AS SELECT time_bucket('1 hour', ts) AS ts, k, v > 1 AS g, sum(v * 2) AS v, stddev(v) FILTER (WHERE g <> 'a'), percentile_agg(v) AS p, time_weight('LOCF', ts, v) FROM t WHERE v <> 7 GROUP BY 1, 2, 3; CREATE MATERIALIZED VIEW mw AS SELECT time_bucket('1 day', ts) AS ts, k, rollup(p), sum(v) AS v FROM mv WHERE g GROUP BY 1, 2; SELECT * FROM mw JOIN mv USING (k) WHERE mv.ts >= '2025-03-30'; EXPLAIN ANALYZE SELECT k, sum(v * 2) FROM t WHERE v <> 7 AND ts > '2025-03-30 00:01Z' GROUP BY 1; INSERT INTO mv ("stored buckets") SELECT export_buckets('mv'); DELETE FROM mv WHERE g AND ts < '2001-01-01'
DROP MATERIALIZED VIEW IF EXISTS mv CASCADE; CREATE MATERIALIZED VIEW mv AS SELECT time_bucket('1 day', ts) AS ts, k, avg(v) AS v, max(v + 1) FROM t GROUP BY 1, 2; CREATE OR REPLACE VIEW old_days AS SELECT timestamptz '1990-01-01Z' AS ts, 'a' AS k, 1.5 AS v, 2 AS count_v, 3 AS max; REFRESH MATERIALIZED VIEW mv LOAD FROZEN FROM old_days; DROP VIEW old_days; SELECT * FROM mv
REFRESH MATERIALIZED VIEW CONCURRENTLY mv WITH DATA
CALL refresh_continuous_aggregate('mv', NULL, now(), force => true)

-- Sessions, cursors and transactions
SET TIME ZONE 'Australia/Lord_Howe'
SET SESSION TimeZone TO '-2.5'
SET DateStyle = 'ISO, DMY'
SET LOCAL push_down = off
SET work_mem = '1B'; SELECT k, sum(t.v), rank() OVER (ORDER BY k) FROM t JOIN t u USING (k) GROUP BY k EXCEPT ALL SELECT DISTINCT k, v, 1 FROM t ORDER BY 2 DESC
SET extra_float_digits = 3
SET search_path = pg_catalog, public
SET stale_reads = on
SET atomic_copy = off
SET atomic_changes = off; SET change_batch_rows = 3; UPDATE t SET v = v + 1 WHERE k <> 'a' RETURNING k; INSERT INTO t (ts, k, v) SELECT ts, k, v FROM t ON CONFLICT (ts, k) DO UPDATE SET v = excluded.v; DELETE FROM t WHERE v % 7 = 0; RESET atomic_changes
SET client_min_messages TO warning
SET synchronous_commit = 'local'
SHOW ALL
RESET TimeZone
SELECT set_config('TimeZone', 'Asia/Kolkata', true), current_setting('DateStyle'), now()::text
ALTER SYSTEM SET checkpoint_timeout = '10min'
ALTER SYSTEM SET lock_timeout = '2s'; SHOW lock_timeout; ALTER SYSTEM SET max_running_statements = 4
SET CLUSTER SETTING ts.future_rows.refuse = on; SET CLUSTER SETTING ts.future_rows.after = 90000
SET CLUSTER SETTING ts.scan.batch_size = 3
SET CLUSTER SETTING ts.dedup.rule = 'merge'
SET CLUSTER SETTING xact_logged_delete_rows = 1
EXECUTE p (3)
PREPARE q (text, int8) AS UPDATE t SET v = $2 WHERE k = $1; EXECUTE q ('a', 1 + 1); DEALLOCATE q
PREPARE q AS SELECT $1::int + i4, $2 FROM mixed; ALTER TABLE mixed ADD COLUMN v int4; EXECUTE q (1, 'a')
FETCH FORWARD 1030 FROM c
MOVE ALL IN c
FETCH NEXT FROM c; CLOSE c
BEGIN; DECLARE d BINARY NO SCROLL CURSOR FOR SELECT ts, sum(v) OVER (ORDER BY ts) FROM t; FETCH 2 FROM d; DELETE FROM t WHERE v = 7; FETCH ALL FROM d; ROLLBACK
BEGIN ISOLATION LEVEL REPEATABLE READ, READ WRITE
BEGIN; INSERT INTO t (ts, k, v) VALUES (now(), 'n', 1); SAVEPOINT s; UPDATE t SET v = v + 1; ROLLBACK TO SAVEPOINT s; SELECT k, max(v) FROM t GROUP BY k; COMMIT AND CHAIN
BEGIN; TRUNCATE mixed; INSERT INTO mixed (ts, k, dev) VALUES (now(), 'a', 7); SELECT DISTINCT ON (k) * FROM mixed ORDER BY k, ts DESC; ROLLBACK
BEGIN; UPDATE metrics SET rack = 9 WHERE host = 'a'; DELETE FROM metrics WHERE load < 5; SELECT rack, count(*), last(load, ts) FROM metrics GROUP BY rack; ROLLBACK
ROLLBACK TO s

-- Users, slots and maintenance
CREATE USER IF NOT EXISTS n WITH PASSWORD 'secret' NOSUPERUSER
GRANT SELECT, INSERT ON TABLE metrics, logs TO reader, n
GRANT USAGE, SELECT ON SEQUENCE o_dev_seq TO reader
REVOKE ALL PRIVILEGES ON DATABASE plant FROM reader
CREATE TOKEN n FOR reader
CREATE TOKEN m FOR reader VALID UNTIL '2031-05-06 07:08'; SHOW TOKENS; DROP TOKEN m FOR reader
ALTER USER reader NOLOGIN CONNECTION LIMIT 3 VALID UNTIL '2031-05-06'; SELECT rolcanlogin, rolconnlimit, rolvaliduntil FROM pg_roles; ALTER ROLE reader LOGIN
ALTER USER reader IN DATABASE plant SET TIME ZONE 'Asia/Kolkata'; ALTER USER reader SET work_mem FROM CURRENT; SELECT * FROM pg_db_role_setting; ALTER USER reader IN DATABASE plant RESET ALL
ALTER ROLE reader SET max_user_memory = '64MB'; ALTER ROLE reader SET max_statement_time TO 1500; SELECT useconfig FROM pg_user; ALTER ROLE reader RESET ALL
SHOW GRANTS FOR reader
GRANT backup TO reader; REVOKE backup FROM reader, n
SELECT has_table_privilege('reader', 'metrics', 'SELECT'), rolname FROM pg_roles
SELECT * FROM pg_create_logical_replication_slot('second', 'test_decoding')
SELECT lsn, xid, data FROM pg_logical_slot_get_changes('mirror', NULL, 20)
SELECT count(*) FROM pg_logical_slot_peek_changes('second', pg_current_wal_lsn(), 5, 'include-xids', 'off')
SELECT pg_replication_slot_advance(slot_name, pg_current_wal_lsn()) FROM pg_replication_slots
SELECT pg_drop_replication_slot('second')
VACUUM (VERBOSE, ANALYZE) mixed, t
VACUUM FULL logs
VACUUM (COLD, VERBOSE true) metrics
VACUUM (ERASE) mixed, t
SELECT tier_now()
SELECT accept_clock()
SELECT tier_dismiss_claim(c) FROM pg_stat_tier, unnest(foreign_claims || '{00c0ffee00c0ffee}') c
ANALYZE metrics (load, host)

-- Locks
SELECT host, pg_try_advisory_xact_lock(procs), set_config('app.host', host, true), current_setting('app.host') FROM metrics WHERE pg_try_advisory_xact_lock(fan) ORDER BY ts DESC LIMIT 2 OFFSET 1
SELECT DISTINCT ON (host) host, generate_series(1, 2), pg_try_advisory_xact_lock(7) FROM metrics WHERE EXISTS (SELECT pg_advisory_unlock_all() FROM logs) ORDER BY host, ts
BEGIN; LOCK TABLE metrics, ONLY logs IN ACCESS SHARE MODE NOWAIT; SELECT * FROM pg_locks; COMMIT
LOCK mixed IN SHARE UPDATE EXCLUSIVE MODE; SELECT pg_try_advisory_xact_lock(1, 2)
SELECT pg_advisory_lock(7), pg_advisory_unlock_shared(7), pg_advisory_unlock_all()

-- Catalogs
SELECT c.relname, a.attname, format_type(a.atttypid, a.atttypmod), col_description(c.oid, a.attnum) FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid WHERE c.oid = 'mixed'::regclass
SELECT pg_get_indexdef(indexrelid), indkey[0], unnest(indkey), pg_relation_size(indrelid) FROM pg_index
SELECT conname, pg_get_constraintdef(oid), conkey FROM pg_constraint
SELECT * FROM information_schema.key_column_usage WHERE table_name = 'logs'
SELECT * FROM pg_stat_activity a, pg_stat_wal w, pg_stat_archiver r
SELECT node, sum(calls) FROM pg_stat_cluster_statements WHERE query LIKE '%node%' GROUP BY 1
SELECT relname, reason, sum(total), max(last_seen) FROM tidemark_write_account WHERE outcome = 'lost' GROUP BY 1, 2
SELECT node, state, pg_cancel_backend(-1) FROM pg_stat_cluster_activity WHERE query LIKE '%node%'
SELECT kind, relname, pg_size_pretty(bytes + cold_bytes) FROM pg_stat_disk ORDER BY bytes DESC
SET LOCAL max_statement_memory = '64MB'; SHOW max_statement_memory
SET LOCAL log_min_duration_statement = '2s'; SHOW log_min_duration_statement
SELECT * FROM pg_stat_database d JOIN pg_stat_database_conflicts c USING (datid), pg_stat_bgwriter b
SELECT * FROM pg_stat_user_tables FULL JOIN pg_stat_undo ON true
SELECT name, setting FROM pg_settings WHERE name LIKE 'wal%'
SELECT (pg_control_checkpoint()).*, typname FROM pg_type WHERE oid = 16

-- Queries
WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r WHERE n < 5) SELECT n FROM r
WITH RECURSIVE r (v, s) AS (SELECT v, k FROM t UNION SELECT r.v / 2, s FROM r JOIN t ON t.v = r.v) SELECT * FROM r ORDER BY v LIMIT 9
WITH RECURSIVE a (n) AS (VALUES (1) UNION VALUES (2)), b (n) AS (SELECT n FROM a UNION ALL SELECT b.n + a.n FROM a, b WHERE b.n < 4) SELECT (SELECT max(n) FROM b), n FROM a
WITH a AS MATERIALIZED (SELECT k, v FROM t), b AS (SELECT k FROM a WHERE v > 1) SELECT k, (WITH c AS (SELECT v FROM a WHERE a.k = b.k) SELECT count(*) FROM c x, c y) FROM b
SELECT v FROM t ORDER BY (SELECT max(procs) FROM metrics WHERE host = k) LIMIT (SELECT count(*) FROM sites) OFFSET (SELECT 1)
SELECT k, v FROM t ORDER BY v DESC NULLS LAST OFFSET 1 ROWS FETCH FIRST 2 ROWS WITH TIES
SELECT k, percentile_cont(0.5) WITHIN GROUP (ORDER BY f8), percentile_disc(ARRAY[0.1, 0.9]) WITHIN GROUP (ORDER BY s DESC), mode() WITHIN GROUP (ORDER BY i4) FILTER (WHERE b) FROM mixed GROUP BY k
SELECT rank(3) WITHIN GROUP (ORDER BY i4 DESC), string_agg(DISTINCT s, ',' ORDER BY s DESC), array_agg(u8 ORDER BY ts DESC, k), count(DISTINCT raw) FROM mixed
SELECT k, dev, grouping(k, dev), sum(u8), avg(i2), min(seen) FROM mixed GROUP BY GROUPING SETS ((k, dev), ROLLUP (k), ()) HAVING count(*) > 1
SELECT first(f8), last(s), last_row(u8), firstts(i4), twa(ts, f8), last(*) FROM mixed GROUP BY k
SELECT histogram(f8, 0, 10, 4), delta(counter_agg(ts, i4)), rate(counter_agg(ts, f8)), num_resets(counter_agg(ts, u8)) FROM mixed GROUP BY k
SELECT approx_percentile(0.9, rollup(p)), approx_percentile_array(ARRAY[0, 0.5], rollup(u)), approx_percentile_rank(2, rollup(p)), error(rollup(u)), mean(rollup(p)), distinct_count(rollup(h)), stderror(rollup(a)) FROM (SELECT percentile_agg(f8) p, uddsketch(20, 0.01, i4) u, hyperloglog(64, s) h, approx_count_distinct(u8) a FROM mixed GROUP BY k) q
SELECT k, stddev(rolling(a) OVER w, 'pop'), kurtosis(a), slope(rollup(b) OVER w), covariance(b), vwap(rollup(c) OVER w), open_time(c), high(candlestick(now(), 1, 2, 0, 1, NULL)) FROM (SELECT k, stats_agg(f8) a, stats_agg(f4, i8) b, candlestick_agg(ts, f8, i2) c FROM mixed GROUP BY k) q WINDOW w AS (ORDER BY k ROWS 2 PRECEDING)
SELECT interpolated_delta(g, slot, '1 hour', lag(g) OVER w, lead(g) OVER w), rate(rollup(g) OVER w), interpolated_duration_in(s, 1, slot, '1 hour', lag(s) OVER w), state_at_int(rollup(s) OVER w, slot), (SELECT max(duration) FROM into_int_values(s)) FROM (SELECT time_bucket('1 hour', ts) slot, gauge_agg(ts, f8) g, state_agg(ts, i4) s FROM mixed GROUP BY 1) q WINDOW w AS (ORDER BY slot)
SELECT average(rollup(t) OVER w), integral(t, 'hour'), interpolated_average(t, slot, '1 hour', lag(t) OVER w, lead(t) OVER w), delta(rollup(c) OVER w), irate_left(c), last_val(t::bytea::timeweightsummary) FROM (SELECT time_bucket('1 hour', ts) slot, time_weight('Linear', ts, f8) t, counter_agg(ts, i4) c FROM mixed GROUP BY 1) q WINDOW w AS (ORDER BY slot)
SELECT time, value FROM unnest((SELECT lttb(ts, f8, 5) FROM mixed))
SELECT time_bucket_gapfill('2 hours', ts) AS slot, k, locf(max(s)), interpolate(avg(f8)), interpolate(min(i4), 'prev') FROM mixed WHERE ts >= '2025-03-29 18:00' AND ts < '2025-03-30 12:00' GROUP BY slot, k
SELECT time_bucket_gapfill(3, i4, 0, 20), locf(sum(u8), 0, true), count(*) FROM mixed GROUP BY 1 ORDER BY 1 DESC
SELECT time_bucket_gapfill('1 day', a.ts::date) AS slot, a.k, interpolate(avg(a.f8), (SELECT (ts::date, f8) FROM mixed m WHERE m.k = a.k ORDER BY ts LIMIT 1), next => (date '2025-04-09', 0)), locf(min(a.i4), (SELECT max(i4) FROM mixed)), max(time_bucket('1 day', a.ts, 'Europe/Berlin', NULL, NULL)) FROM mixed a JOIN (VALUES (1)) b (n) ON a.ts::date > timestamptz '2025-03-27 10:00:00.1234567' WHERE a.ts::date <= '2025-04-02' GROUP BY 1, 2
SELECT time_bucket('1 day', ts, 'Europe/Berlin') AS day, dev, sum(v), max(note), first(v, ts) FROM readings WHERE g <> 'x' GROUP BY day, dev ORDER BY dev, day LIMIT 5
SELECT sum(f8) OVER w, nth_value(s, 2) OVER w, ntile(3) OVER (PARTITION BY k), lead(u8, 2, 0) OVER (ORDER BY ts) FROM mixed WINDOW w AS (PARTITION BY b ORDER BY u8 RANGE BETWEEN 2 PRECEDING AND 3 FOLLOWING EXCLUDE TIES)
SELECT array_agg(v) FILTER (WHERE v > 2) OVER (ORDER BY k GROUPS BETWEEN 1 PRECEDING AND CURRENT ROW), sum(sum(v)) OVER (ORDER BY k ROWS UNBOUNDED PRECEDING) FROM t GROUP BY k, v
SELECT * FROM (SELECT *, row_number() OVER (PARTITION BY k, dev ORDER BY ts DESC) AS n FROM mixed) r WHERE n = 1
SELECT v, lag(note) OVER (PARTITION BY dev ORDER BY ts) FROM readings ORDER BY ts DESC LIMIT 3 OFFSET 1024
SELECT k, generate_series(1, v), unnest(ARRAY[k, g]) FROM t GROUP BY 1, 2, g ORDER BY 2
SELECT * FROM t, ROWS FROM (generate_series(1, v), regexp_split_to_table(k, '')) WITH ORDINALITY f (a, b, n) WHERE n < 3
SELECT id, born, sum(price), avg(exact), max(span), min(alarm), last(due), jsonb_agg(doc) FROM typed WHERE price >= 1.5 AND addr <<= '10.0.0.0/8' AND id <> md5('a')::uuid AND codes IS NOT NULL GROUP BY 1, 2
UPDATE typed SET doc = doc || '{"b": 2}', price = price / 3, codes = codes || 1, body = doc, due = 'infinity' WHERE alarm < '23:30' AND born = '2025-03-29'
INSERT INTO typed (ts, id, exact, span, addr) VALUES ('2025-03-29 20:47', md5('1')::uuid, 'NaN', '1 mon', '::1') ON CONFLICT (ts, id) DO UPDATE SET exact = excluded.exact, doc = to_jsonb(typed.codes)
SELECT r.* FROM t, jsonb_to_record(to_jsonb(t)) AS r (v numeric(5,2), k char(3), ts date, g text[])
SELECT * FROM json_to_recordset('[{"a": [1, null]}, {"b": {}}]') r (a int[], b jsonb)
SELECT (to_jsonb(t))['k'][0], jsonb_set(to_jsonb(t), '{v}', '[1]') #- '{v,0}' FROM t ORDER BY 2
SELECT e.key, e.value, (json_each(to_json(t))).key FROM t, json_each(row_to_json(t)) e
SELECT (k, v) IN (SELECT host, procs FROM metrics), (v, ts) < (3, now()), ROW(k, g) IS NULL, v > ALL (SELECT status FROM logs WHERE host = k) FROM t
SELECT a.i4, t.v FROM mixed a ASOF LEFT JOIN t USING (k, ts) WHERE a.i8 > 0 ORDER BY k, ts
SELECT count(*) FROM t ASOF JOIN (SELECT k, i4 FROM mixed) b ON t.k IS NOT DISTINCT FROM b.k AND t.v < b.i4 AND b.i4 <> 3
DROP VIEW IF EXISTS vw, vv CASCADE; CREATE VIEW vv AS SELECT a.v FROM t a ASOF JOIN t b ON a.ts > b.ts; SELECT pg_get_viewdef('vv'), * FROM vv
SELECT a.v, b.v FROM t a LEFT JOIN t b ON a.k = b.k AND a.ts = b.ts AND a.v >= b.v
SELECT * FROM (SELECT k, rank() OVER (PARTITION BY k ORDER BY i4 DESC, ts) AS n FROM mixed) q WHERE n <= 2
SELECT a.k, l.total FROM mixed a LEFT JOIN LATERAL (SELECT sum(a.i4 + v) AS total FROM t WHERE t.k = a.k GROUP BY g ORDER BY 1 LIMIT 1) l ON l.total > a.i2
SELECT k, (SELECT max(mixed.f8) FROM sites LIMIT 1) FROM mixed GROUP BY k
SELECT * FROM mixed WHERE big IN (0, 3) AND mark >= '\x00' AND weight < 2.5 AND u8 > 1 AND seen <= '2025-03-30' AND s IS NOT NULL AND k = ANY ('{a,b}') ORDER BY dev DESC, ts
CREATE TABLE IF NOT EXISTS jobs (id serial PRIMARY KEY, state text DEFAULT 'new', up int REFERENCES jobs ON DELETE CASCADE DEFERRABLE); INSERT INTO jobs DEFAULT VALUES RETURNING *
INSERT INTO jobs VALUES (DEFAULT, 'a', NULL), (1, DEFAULT, 1) ON CONFLICT (id) DO UPDATE SET state = excluded.state || jobs.state RETURNING id, state
UPDATE jobs j SET state = DEFAULT FROM t WHERE j.id = (SELECT id FROM jobs ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING j.*
BEGIN; ALTER TABLE jobs DISABLE TRIGGER ALL; DELETE FROM jobs WHERE up IS NULL; UPDATE jobs SET up = NULL; ALTER TABLE jobs ENABLE TRIGGER ALL; COMMIT
SELECT 'abs(int4)'::regprocedure, '^@'::regoper, oidvectortypes(indclass), pg_index_column_has_property(indexrelid, 1, 'desc') FROM pg_index
BEGIN; SET CONSTRAINTS ALL DEFERRED; SELECT * FROM jobs a JOIN jobs b ON a.up = b.id FOR SHARE OF a NOWAIT; DELETE FROM jobs USING jobs o WHERE o.id = jobs.up RETURNING 1; COMMIT
DELETE FROM t USING sites WHERE v > 1 RETURNING k, v + 1
WITH d (k, v) AS (VALUES ('a', 1), ('b', 2)) UPDATE t SET v = d.v, ts = ts + interval '1 hour' FROM d WHERE t.k = d.k RETURNING *
WITH d AS (DELETE FROM t WHERE v = 7 RETURNING ts, k, v), u AS (UPDATE t SET k = 'b' WHERE v > 5) INSERT INTO t (ts, k, v) SELECT * FROM d RETURNING v
EXPLAIN ANALYZE WITH u AS (UPDATE t SET g = 'a' WHERE k = 'a' RETURNING v) SELECT count(*) FROM u
DROP TABLE IF EXISTS o, oc CASCADE; CREATE TABLE o WITH (tsdb.hypertable, tsdb.partition_column = 'ts') AS SELECT ts, k, v FROM t; LOCK o IN SHARE MODE; SELECT * FROM o FOR UPDATE SKIP LOCKED; DELETE FROM o USING t WHERE o.v = t.v RETURNING *
DROP TABLE IF EXISTS o, oc CASCADE; CREATE TABLE o (ts timestamptz(0) DEFAULT now(), k text, dev serial TAG, v int8, i8 int8, PRIMARY KEY (ts, k), CHECK (v <= i8 OR k = 'a')) WITH (joins_rows); INSERT INTO o (k, v) SELECT k, v FROM t WHERE k > ''; INSERT INTO o (k, i8) VALUES ('a', 1), ('b', 9000); COMMENT ON COLUMN o.k IS NULL; ALTER TABLE o ALTER ts TYPE timestamptz(6); SHOW CREATE TABLE o
DROP TABLE IF EXISTS o, oc CASCADE; CREATE TABLE o (ts date NOT NULL, k text, v int8, dev int4) WITH (tsdb.hypertable, tsdb.partition_column = 'ts'); INSERT INTO o SELECT ts, k, v, 1 FROM t WHERE ts BETWEEN '2000-01-01' AND '2100-01-01'; UPDATE o SET ts = o.ts + 1 FROM sites WHERE v > 1 RETURNING sites.*, o.ts
DROP TABLE IF EXISTS o, oc CASCADE; CREATE TABLE o (ts timestamptz, k text, v int8, dev int4, PRIMARY KEY (ts, k)); INSERT INTO o VALUES ('2025-03-30', 'a', 1, 2); CREATE MATERIALIZED VIEW mo AS SELECT time_bucket('1 day', ts), sum(v) FROM o GROUP BY 1; ALTER TABLE o ADD g text DEFAULT 'a'; ALTER TABLE o RENAME v TO i8; ALTER TABLE o ALTER dev TYPE text USING dev || 'x'; TABLE mo; DROP TABLE o CASCADE
DISCARD TEMP; CREATE TEMP TABLE o (dev serial PRIMARY KEY, k varchar(9) UNIQUE, v int8 DEFAULT 1 CHECK (v > 0)); INSERT INTO o (k) VALUES ('a'), ('b') ON CONFLICT (k) DO UPDATE SET v = o.v + 1; UPDATE o SET v = v * 2 WHERE k = 'a'; SELECT * FROM o JOIN mixed USING (k); DELETE FROM pg_temp.o WHERE dev = 1; DISCARD TEMP
DISCARD TEMP; CREATE LOCAL TEMPORARY TABLE o (LIKE mixed INCLUDING ALL) ON COMMIT DELETE ROWS; INSERT INTO o SELECT * FROM mixed; INSERT INTO mixed SELECT * FROM o ON CONFLICT DO NOTHING; DISCARD TEMP
DISCARD TEMP; CREATE GLOBAL TEMP TABLE o (dev serial PRIMARY KEY) ON COMMIT DROP; CREATE TEMPORARY TABLE oc (LIKE o INCLUDING DEFAULTS, FOREIGN KEY (dev) REFERENCES o ON DELETE CASCADE) ON COMMIT PRESERVE ROWS; INSERT INTO o DEFAULT VALUES; INSERT INTO oc VALUES (1); DISCARD TEMP
DISCARD TEMP; SELECT ts, k, i8 INTO TEMP TABLE o FROM mixed; CREATE INDEX ON o (k); ALTER TABLE o ALTER i8 TYPE text, ADD dev serial PRIMARY KEY; BEGIN; SAVEPOINT a; TRUNCATE o RESTART IDENTITY; ROLLBACK TO a; COMMIT; COPY o TO STDOUT; DROP TABLE o
DISCARD TEMP; CREATE TEMP TABLE mixed AS SELECT * FROM public.mixed; COPY mixed (ts, k) FROM STDIN; DROP TABLE pg_temp.mixed

-- PromQL
DROP TABLE IF EXISTS samples CASCADE; CREATE TABLE samples (time timestamptz(3) NOT NULL, value float8) TAGS (__name__ text NOT NULL, job text NULL, instance text NULL, labels text) PRIMARY TAGS (__name__, job, instance, labels); INSERT INTO samples (time, value, __name__, instance, labels) SELECT ts, load, 'up', host, '{"le":"1"}' FROM metrics; SELECT * FROM promql('up[1d]', timestamptz '2025-03-30')
SELECT p.labels->>'instance', sum(p.value) FROM promql('topk(2, rate(up{instance=~"a.*"}[1h]))', timestamptz '2025-03-29 20:00', timestamptz '2025-03-30 03:00', interval '10 minutes') p JOIN metrics m ON m.host = p.labels->>'instance' GROUP BY 1
SELECT k, (SELECT max(value) FROM promql('sum(up) or vector(time())', t.ts)) FROM t, promql('pi()') p

-- Alerts
CREATE ALERT busy EVERY 1h FOR 5m KEEP FIRING FOR 1m LABELS (a = 'b') ANNOTATIONS (summary = '{{ $labels.host }} {{ $value | humanize }}') AS SELECT host, max(load) AS value FROM metrics GROUP BY host; DROP ALERT IF EXISTS busy
CREATE OR REPLACE ALERT down OFFSET 1m LIMIT 5 PAUSED AS PROMQL 'up == 0'; ALTER ALERT down RESUME
CREATE RULES f (GROUP g EVERY 1h (RECORD r LABELS (a = 'b') AS PROMQL 'sum(up)', ALERT a AS PROMQL 'r > 1')); DROP RULES f
CREATE OR REPLACE RULES f (GROUP g (ALERT a AS PROMQL 'up')), e () DRY RUN
CREATE CONTINUOUS QUERY c PAUSED AS 'BEGIN SELECT mean(load) INTO loads FROM metrics GROUP BY time(1h), * END'; DROP CONTINUOUS QUERY IF EXISTS c
CREATE OR REPLACE CONTINUOUS QUERY e PAUSED AS 'RESAMPLE FOR 2h BEGIN SELECT max(*) INTO tops FROM /^none/ GROUP BY time(1h) END'; DROP CONTINUOUS QUERY IF EXISTS e
SHOW RULES; SHOW ALERTS; SHOW HEALTH ALERTS; SHOW RECEIVERS
UPDATE metrics o SET (procs, load) = (SELECT max(status), avg(took) FROM logs WHERE host = o.host), busy = NULL WHERE fan > 1 RETURNING xmax
UPDATE metrics SET (region, rack) = (SELECT upper(host), 4) WHERE host = 'a'
INSERT INTO t (ts, k, v) SELECT ts, k, v FROM t ON CONFLICT (ts, k) DO UPDATE SET (v) = (SELECT t.v + excluded.v) RETURNING xmax = 0
SELECT host, count(*) FROM metrics m TABLESAMPLE SYSTEM (50) JOIN logs TABLESAMPLE BERNOULLI (20.5) REPEATABLE (7) USING (host) GROUP BY 1
SELECT to_json(n), (SELECT x::text) FROM metrics m LEFT JOIN LATERAL (SELECT took FROM logs WHERE host = m.host ORDER BY ts LIMIT 1) n ON true FULL JOIN (VALUES (1), (NULL)) x (a) ON a = fan
SELECT host, json_agg(x) FROM (SELECT DISTINCT host, status FROM logs) x RIGHT JOIN metrics USING (host) GROUP BY 1 HAVING count(x.*) > 0
SET fdw_compatibility = on; EXPLAIN SELECT ctid, load FROM metrics WHERE fan > 1 FOR UPDATE
SET fdw_compatibility = on; CREATE TEMP TABLE addressed AS SELECT 1 AS n; UPDATE addressed SET n = 2 WHERE ctid = '(0,1024)'::tid; SELECT ctid, n FROM addressed WHERE ctid > '(0,1)' ORDER BY ctid; DROP TABLE addressed
SELECT "position"(message, 'e') FROM logs
