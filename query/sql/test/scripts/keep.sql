-- SPDX-License-Identifier: Apache-2.0
-- What KEEP covers, and what its statements say. cluster-tests/sql-clients/test_keep.py has collectors and dumps.
\only tidemark
\advance 730 days
\set HYPERTABLE (ts timestamptz) WITH (tsdb.hypertable
\set LEVELS KEEP ROWS FOR 30d, 1h FOR 60d, 1d FOREVER
\set TOTALS SELECT time_bucket('1 day', time), room, floor, count(*), sum(heat), min(heat), max(n)::text, first(state, time), last(state, time),
    bool_or(ok) FROM air GROUP BY 1, 2, 3 ORDER BY 1, 2, 3; SELECT sum(flow) FROM water WHERE time > '-infinity'
\set TIMES FROM generate_series(0, 199) i, to_timestamp(1704067200 + i * 1000) t
\define fill
    CREATE TABLE air (time timestamptz, heat float8, state text, n int8, ok bool) TAGS (room text, floor text) PRIMARY TAGS (room, floor)
    INSERT INTO air SELECT t, i + 0.5, NULL, NULL, true, 'a', '' ${TIMES} ==> MAY WARN
    INSERT INTO air SELECT t, 2, 's' || i, i, NULL, 'a', '1' ${TIMES} ==> MAY WARN
    INSERT INTO air SELECT t, NULL, 'x', 1, NULL, 'ERASEDROOM', '' ${TIMES} ==> MAY WARN
    CREATE TABLE water (time timestamptz PRIMARY KEY, flow float8) ;; INSERT INTO water SELECT t, i ${TIMES} ==> MAY WARN
\define expire_rows
    \for table in air | water
        ALTER TABLE ${table} SET (retention_start = '2000-01-01') ==> MAY WARN
    REFRESH MATERIALIZED VIEW "air@1h" ;; CHECKPOINT ;; \refresh ;; \expire ;; SELECT (SELECT count(*) FROM air), count(*) FROM water ==> 0|0 ==> MAY WARN
\define keep_only_history
    ALTER TABLE air ${LEVELS} ==> MAY WARN ;; ALTER TABLE water ${LEVELS} ==> MAY WARN ;; \expire_rows
\set OLD old: BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM readings
\define rewrite_conflicts
    ${TOTALS} ==> SAVE totals ;; old: ALTER TABLE air ALTER n TYPE float8 ==> ERROR 40001 ;; old: ROLLBACK ==> MAY WARN
    ${OLD} ;; old: ALTER TABLE air ALTER n TYPE float8; COMMIT ==> MAY WARN ;; ${TOTALS} ==> SAME totals
\define retains table | period
    SHOW TABLES ==> MATCH ^${table}\|${period}$

\case a database covers a table that appears before the commit
ALTER DATABASE d KEEP ROWS FOR 3d ;; BEGIN ;; ALTER DATABASE d KEEP ROWS FOR 9d
other: CREATE TABLE other (ts timestamptz PRIMARY KEY, v int) ;; COMMIT ;; \retains other | 9d

\case later hypertables get a KEEP without levels
ALTER DATABASE d KEEP ROWS FOR 3d ;; CREATE TABLE made ${HYPERTABLE})
CREATE TABLE filled (n int, ts timestamptz) ;; INSERT INTO filled VALUES (1, '2001-01-01')
SELECT create_hypertable('filled', 'ts', migrate_data => true) ==> MAY WARN
CREATE TABLE keyed (ts timestamptz PRIMARY KEY) ;; SELECT create_hypertable('keyed', 'ts')
BEGIN ;; ALTER DATABASE d SET default_keep = 'ROWS FOR 5d' ;; CREATE TABLE inside (ts timestamp, k text)
SELECT create_hypertable('inside', 'ts') ;; ALTER TABLE inside SET (tsdb.segmentby = 'k') ;; COMMIT ;; CHECKPOINT
\retains made | 3d ;; \retains filled | 3d ;; \retains keyed | 3d ;; \retains inside | 5d
SHOW CREATE TABLE filled ==> MATCH retention_start ;; \expire ;; SELECT n FROM filled ==> 1
ALTER TABLE filled SET (retention_start = '2000-01-01') ==> MAY WARN ;; CHECKPOINT ;; \expire ;; SELECT count(*) FROM filled ==> 0

\case a hypertable can stay without the KEEP of its database
ALTER DATABASE d KEEP ROWS FOR 3d
CREATE TABLE zero ${HYPERTABLE}, retentions = '0') ;; CREATE TABLE own ${HYPERTABLE}, keep = 'off')
CREATE TABLE freed ${HYPERTABLE}) ;; SELECT remove_retention_policy('freed') ;; ALTER TABLE freed ADD v int
CREATE TABLE counted (n int) WITH (tsdb.hypertable, tsdb.partition_column = 'n') ==> WARNING no timestamp
SHOW CREATE TABLE freed ==> freed|'CREATE TABLE freed (\n    ts timestamptz NOT NULL,\n    v integer\n) WITH (kind = ''hypertable'', time = ''ts'')'
CREATE TABLE dumped (ts timestamptz NOT NULL, v integer) WITH (kind = 'hypertable', time = 'ts')
CHECKPOINT ;; DROP TABLE zero ;; RESTORE TABLE zero
\for table in zero | own | freed | counted | dumped
    SHOW CREATE TABLE ${table} ==> NO MATCH retentions

\case whatever removes history counts it and keeps a checkpoint
\set KEEP KEEP ROWS FOR 100y, 1h FOREVER
\define removes t | change | report | cause
    CREATE TABLE ${t} (ts timestamptz, k text, v int) WITH (tsdb.hypertable, tsdb.segmentby = 'k') ;; ALTER TABLE ${t} ${KEEP}
    INSERT INTO ${t} SELECT timestamptz '2024-01-01' + i * interval '30 min', 'a', 2 FROM generate_series(0, 47) i
    SELECT drop_chunks('${t}', timestamptz '2024-01-02Z') ;; CHECKPOINT
    ${change} ==> MAY WARN ==> ${report} 24 frozen buckets before 2024-01-02.* RESTORE TABLE ... AS
    SHOW CHECKPOINTS ==> MATCH ${cause}[^\n]*\bd\.${t}\b ;; RESTORE TABLE ${t} AS old_${t}
    SELECT k, sum(v) FROM old_${t} WHERE ts > '-infinity' GROUP BY k ==> a|96
\removes a | ALTER TABLE a ${KEEP} EXCEPT (v) | WARNING | drop history
\removes b | ALTER TABLE b ${KEEP} EXCEPT (v); ALTER TABLE b ${KEEP} | WARNING | drop history
\removes c | ALTER TABLE c ALTER v TYPE int8 USING v * 2 | WARNING | rewrite
\removes d | ALTER TABLE d SET (tsdb.segmentby = 'v') | WARNING | rewrite
\removes e | ALTER TABLE e DROP HISTORY | NOTICE | drop history
\removes f | ALTER TABLE f DROP v | NOTICE | drop column
\removes g | TRUNCATE g | NOTICE | (truncate|rewrite|delete)

\case levels of a database follow their transaction
\fill ;; SHOW CREATE DATABASE d; SHOW CREATE TABLE water ==> SAVE before
\define change end
    BEGIN ;; ALTER DATABASE d KEEP ROWS FOR 7d, 1h FOREVER ==> MAY WARN
    CREATE TABLE inside (ts timestamptz PRIMARY KEY, v int) ;; INSERT INTO inside VALUES (now(), 1) ;; ${end}
\change ROLLBACK ;; SHOW CREATE DATABASE d; SHOW CREATE TABLE water ==> SAME before
\change COMMIT ;; SHOW CREATE TABLE water ==> MATCH 7d, 1h FOREVER ;; SHOW CREATE TABLE inside ==> MATCH 7d, 1h FOREVER

\case what may follow the levels of a database
\define follows text
    CREATE DATABASE other ;; CREATE TABLE water (time timestamptz PRIMARY KEY, flow float8) ;; INSERT INTO water SELECT t, 1 ${TIMES}
    ${text} ==> MAY WARN ;; SELECT count(*) FROM water ==> 113 ==> MAY WARN ;; SELECT sum(flow) FROM water WHERE time > '-infinity' ==> 200
    \replace ;; \advance 730 days
\set PURGE SELECT drop_chunks('water', timestamptz '2024-01-02Z')
\follows BEGIN; ALTER DATABASE d ${LEVELS}; ${PURGE}; COMMIT ;; \follows ALTER DATABASE d ${LEVELS}; VACUUM; ${PURGE}
\follows BEGIN; ALTER DATABASE d ${LEVELS}; DROP DATABASE other; COMMIT; ${PURGE}

\case RESTORE names the shorter default that it leaves
\fill ;; SHOW TABLES ==> SAVE before ;; CHECKPOINT ;; ALTER DATABASE d KEEP ROWS FOR 30d ==> MAY WARN
RESTORE DATABASE d ==> NO WARNING still get a retention ==> NO NOTICE still get a retention ;; SHOW TABLES ==> SAME before
CREATE TABLE later (ts timestamptz PRIMARY KEY, v int) ;; SHOW TABLES ==> NO MATCH 30d

\case a rewrite under an old snapshot revives no deleted history
CREATE TABLE readings (n int) ;; \fill ;; \keep_only_history ;; ${OLD}
DELETE FROM air WHERE room = 'ERASEDROOM' ==> MAY WARN ;; \rewrite_conflicts

\case a rewrite under an old snapshot loses no newer history
CREATE TABLE readings (n int) ;; \fill ;; ${OLD} ;; \keep_only_history
old: CREATE TABLE own (ts timestamptz PRIMARY KEY, v int) ;; \rewrite_conflicts

\case mistakes are explained
ALTER DATABASE d ${LEVELS} ;; \fill
\set ROWS ALTER TABLE air KEEP ROWS FOR 30d
${ROWS}, 1mon FOREVER ==> ERROR 22023 calendar months ;; ${ROWS}, '1 Year' FOREVER ==> ERROR 22023 calendar months
${ROWS}, 0s FOREVER ==> ERROR 22023 the width of a level ;; ${ROWS} 1h FOREVER ==> ERROR 22023 needs a comma
${ROWS}, 1h FOR 40d, 1 day FOR EVER ==> WARNING 1h was kept for 60d
ALTER DATABASE d KEEP ROWS FOR 1d, 1h FOR 60d, 1d FOR 70d ==> WARNING 1d was kept for ever
ALTER TABLE air LOAD HISTORY v ==> ERROR 42601 Expected "from"
CREATE MATERIALIZED VIEW v AS SELECT time_bucket('1h', time, interval '30m'), max(heat) FROM air GROUP BY 1 ==> MAY WARN
ALTER TABLE air LOAD HISTORY FROM v ==> ERROR 55000 no offset
CREATE TABLE own (ts timestamptz PRIMARY KEY, v int) WITH (keep = 'ROWS FOR 2d, 1h FOREVER') ==> NOTICE expire after 2d

\case RESTORE warns of history that stays expired
\set COUNT SELECT count(*) FROM water WHERE time > '-infinity'
\fill ;; ALTER DATABASE d KEEP ROWS FOR 1d, 1h FOREVER ==> MAY WARN ;; \expire_rows
ALTER TABLE water KEEP ROWS FOR 1d, 1h FOR 5d ==> MAY WARN ;; CHECKPOINT
ALTER TABLE water SET (retention_start = '2000-01-01') ==> MAY WARN ;; \expire ;; CHECKPOINT ;; ${COUNT} ==> 0 ==> MAY WARN
RESTORE TABLE water ==> WARNING buckets of "water@1h" have expired
ALTER TABLE water KEEP ROWS FOR 1d, 1h FOREVER ==> MAY WARN
RESTORE TABLE water ==> NO WARNING have expired ==> NO NOTICE have expired ;; ${COUNT} ==> 200

\case a delete and a database say which history they remove
ALTER DATABASE d ${LEVELS} ;; \fill ;; \expire_rows
DELETE FROM air WHERE room = 'ERASEDROOM' ==> NOTICE removes history of 1 series of "air"
DELETE FROM air WHERE room = 'ERASEDROOM' ==> NO NOTICE
DELETE FROM air ==> NOTICE removes history of all series of "air"
ALTER DATABASE d DROP HISTORY ==> MAY WARN ==> NOTICE table "water" is removed. This affects \d+ frozen buckets
