-- SPDX-License-Identifier: Apache-2.0
-- Views are refreshed and rows expire as time passes, and the views keep their buckets.
\only tidemark
CREATE TABLE t (ts timestamptz PRIMARY KEY, v int) RETENTIONS 10d
CREATE MATERIALIZED VIEW days AS SELECT time_bucket('1d', ts, 'Europe/Berlin'), sum(v) FROM t GROUP BY 1
INSERT INTO t VALUES (now(), 1)
\advance 30 days
SELECT now()::date ==> 2024-02-01
SELECT stored_buckets FROM pg_stat_materialized_views ==> 0
\refresh
SELECT stored_buckets FROM pg_stat_materialized_views ==> 1
SELECT count(*) FROM t ==> 1
\expire
SELECT count(*) FROM t ==> 0
TABLE days ==> 2024-01-01 23:00:00+00|1
