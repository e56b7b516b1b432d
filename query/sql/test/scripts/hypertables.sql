-- SPDX-License-Identifier: Apache-2.0
-- Hypertables, and the jobs of TimescaleDB.
\only tidemark
\count reports

\case drop_chunks() deletes a range and the rest only explains
CREATE TABLE o (ts timestamp); CREATE TABLE h WITH (tsdb.hypertable) AS SELECT generate_series(timestamp '2023-12-25', '2023-12-31', '1 day') AS ts
SELECT approximate_row_count('h'), hypertable_size('h') > 0, hypertable_size('o') ==> 7|t|NULL
SELECT drop_chunks('h') ==> ERROR 22023
SELECT drop_chunks('h', '2023-01-01', '2023-01-02') ==> ERROR 22023
SELECT drop_chunks('o', interval '1 day') ==> ERROR 42809
SELECT drop_chunks('h', '-infinity'); SELECT string_agg(extract(day FROM ts)::text, ' ' ORDER BY ts) FROM h ==> 25 26 27 28 29 30 31
SELECT drop_chunks('h', interval '7 days 4 hours'); SELECT string_agg(extract(day FROM ts)::text, ' ' ORDER BY ts) FROM h ==> NOTICE 00000
    ==> 26 27 28 29 30 31
SELECT drop_chunks('h', older_than => date '2023-12-27'); SELECT string_agg(extract(day FROM ts)::text, ' ' ORDER BY ts) FROM h ==> NOTICE 00000
    ==> 27 28 29 30 31
SELECT drop_chunks('h', newer_than => '2023-12-31'); SELECT string_agg(extract(day FROM ts)::text, ' ' ORDER BY ts) FROM h ==> NOTICE 00000
    ==> 27 28 29 30
SELECT * FROM drop_chunks('h', '2023-12-30', '2023-12-28'); SELECT string_agg(extract(day FROM ts)::text, ' ' ORDER BY ts) FROM h ==> NOTICE 00000
    ==> 27 30
SELECT count(compress_chunk(c)) FROM show_chunks('h') c ==> NOTICE 00000 ==> 0
SELECT compress_chunk('h') ==> ERROR 42809
SELECT set_chunk_time_interval('h', interval '1 day') ==> NOTICE 00000 ==> ''
SELECT add_compression_policy('h', interval '1 day') > 0 ==> NOTICE 00000 ==> t
SELECT remove_compression_policy('h') ==> NOTICE 00000 ==> t
SELECT add_compression_policy('o', interval '1 day') ==> ERROR 42809
CALL add_columnstore_policy('h', after => interval '1 day') ==> NOTICE 00000 ==> TAG CALL
CREATE EXTENSION IF NOT EXISTS timescaledb WITH SCHEMA public CASCADE ==> NOTICE 00000 ==> TAG CREATE EXTENSION

\case a conversion names the types that stay and the zone of its times
CREATE TABLE y (ts timestamp, d int, PRIMARY KEY (ts, d));CREATE TABLE z (ts timestamp(3), d char(3), PRIMARY KEY (ts, d));INSERT INTO z VALUES
    ('2026-01-01', 'a') ==> MAY WARN
SELECT created FROM create_hypertable('y', 'ts') ==> NOTICE 00000 ==> t
SELECT created FROM create_hypertable('z', 'ts', migrate_data => true) ==> NOTICE 00000 ==> WARNING 01000 ==> NOTICE 00000 ==> t

\case the views and the calls of schema scripts answer
CREATE TABLE h (ts timestamptz, k text, v int) WITH (tsdb.hypertable, tsdb.segmentby = k);
    INSERT INTO h VALUES ('2023-12-30Z', 'a', 1), ('2024-02-28Z', 'a', 2); ==> MAY WARN
SELECT owner FROM timescaledb_information.hypertables ==> tester
SELECT count(*) FROM timescaledb_information.chunks ==> 0
SELECT column_name, column_type, dimension_type FROM timescaledb_information.dimensions ==> ts|timestamp with time zone|Time ==> k|text|Space
SELECT attname, segmentby_column_index, orderby_asc FROM timescaledb_information.compression_settings ==> k|1|NULL ==> ts|NULL|t
SELECT total_bytes = hypertable_size('h'), table_bytes > 0, toast_bytes, node_name FROM hypertable_detailed_size('h') ==> t|t|0|NULL
SELECT total_chunks, before_compression_total_bytes, after_compression_total_bytes = hypertable_size('h') FROM hypertable_columnstore_stats('h')
    ==> 0|NULL|t
SELECT count(*) FROM hypertable_compression_stats('pg_class') ==> 0
SELECT add_reorder_policy('h', 'i') > 0, enable_chunk_skipping('h', 'v') ==> NOTICE 00000 ==> NOTICE 00000 ==> t|t
SELECT set_partitioning_interval('h', 5), set_number_partitions('h', 2) ==> NOTICE 00000 ==> NOTICE 00000 ==> ''|''
SELECT timescaledb_pre_restore(), timescaledb_post_restore() ==> NOTICE 00000 ==> NOTICE 00000 ==> t|t
CREATE EXTENSION IF NOT EXISTS plpgsql WITH SCHEMA pg_catalog ==> NOTICE 00000 ==> TAG CREATE EXTENSION
ALTER EXTENSION timescaledb UPDATE TO '2.14.0' ==> NOTICE 00000 ==> TAG ALTER EXTENSION
ALTER EXTENSION timescaledb ADD TABLE h ==> ERROR 0A000
DROP EXTENSION IF EXISTS timescaledb, postgis CASCADE ==> NOTICE 00000 ==> NOTICE 00000 ==> TAG DROP EXTENSION
DROP EXTENSION postgis ==> ERROR 42704
ALTER TABLE h RESET (timescaledb.compress_orderby) ==> TAG ALTER TABLE
CREATE INDEX ON h (k, ts) WITH (timescaledb.transaction_per_chunk) ==> TAG CREATE INDEX
SELECT time_bucket('1 hour', u), time_bucket('1 day', u, '-03') FROM (SELECT uuid '017f22e2-79b0-7cc3-98c4-dc0c0c07398f' u) s
    ==> 2022-02-22 19:00:00+00|2022-02-21 21:00:00+00
SELECT time_bucket('1 hour', md5('a')::uuid) ==> ERROR 22023
SELECT time_bucket_gapfill('1 hour', md5(k)::uuid, now(), now()) FROM h GROUP BY 1 ==> ERROR 42883
SELECT time_bucket('1 hour', '2024-01-01 10:30Z') ==> 2024-01-01 10:00:00+00
