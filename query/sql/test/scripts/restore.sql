-- SPDX-License-Identifier: Apache-2.0
-- RESTORE never guesses. Each run follows a dry run, which must predict its result and its warnings.
\only tidemark
\set METERS CREATE TABLE t (ts timestamptz, v int, w int) TAGS (k text NOT NULL, g text) PRIMARY TAGS (k)
\set KEYLESS CREATE TABLE t (ts timestamptz, v int, w int, k text)
\set KEYED CREATE TABLE t (id int PRIMARY KEY, a text, b text)
\set PAIR_ROWS INSERT INTO t SELECT i, 'A', 'B' FROM generate_series(1, 20) i
\set PAIRS ${KEYED} ;; ${PAIR_ROWS}
\set COLUMNS time timestamptz NOT NULL, host text NOT NULL, v int8, note text
\set REPLACING CREATE TABLE t (${COLUMNS}, PRIMARY KEY (time, host))
\set HYPERTABLE CREATE TABLE t (${COLUMNS}); SELECT create_hypertable('t', 'time', 'host', 1)
\set KEEP ALTER TABLE t KEEP ROWS FOR 100y, 1h FOREVER
\set VIEW CREATE MATERIALIZED VIEW hours AS SELECT time_bucket('1h', ts), k, sum(v) FROM t GROUP BY 1, 2
\set SWAP ALTER TABLE t RENAME a TO x ;; ALTER TABLE t RENAME b TO a ;; ALTER TABLE t RENAME x TO b
\set REWRITE ALTER TABLE t ADD z int DEFAULT 1
\set MOVE UPDATE t SET k = 'c' WHERE ts = 'epoch'
\set SAVED TABLE t FROM BACKUP
\set ONE INSERT INTO t (ts, k) SELECT 'epoch',
\set COUNTS SELECT k, count(*) FROM t WHERE ts > '-infinity' GROUP BY k ORDER BY k
-- A row in each hour of three days.
\define fill_at series | minute | condition
    INSERT INTO t (ts, k, v, w) SELECT to_timestamp(i * 3600 + ${minute} * 60), '${series}', 1, 2
        FROM generate_series(0, 71) i WHERE ${condition} ==> MAY WARN
\define fill series
    \fill_at ${series} | 0 | true
\define purge days
    SELECT drop_chunks('t', to_timestamp(${days} * 86400))
\define history
    ${METERS} ;; ${KEEP} ;; \fill a ;; ${VIEW} ;; \purge 2
-- The leader forces only ten checkpoints in a row.
\define mistake statement
    CHECKPOINT ;; ${statement} ==> MAY WARN
-- The checkpoint keeps the two sites from creating their tables at the same log index.
\define other_site
    \replace ;; CHECKPOINT
\define restore rest
    RESTORE ${rest} DRY RUN ==> SAVE dry ;; RESTORE ${rest} ==> SAME dry
\define refuses state | rest | words
    SHOW TABLES; SHOW CREATE TABLE t; TABLE t ==> UNORDERED ==> SAVE unchanged
    RESTORE ${rest} DRY RUN ==> ERROR ${state} ${words}.* AS ;; RESTORE ${rest} ==> ERROR ${state} ${words}.* AS
    SHOW TABLES; SHOW CREATE TABLE t; TABLE t ==> UNORDERED ==> SAME unchanged
\set NOTES INSERT INTO t SELECT to_timestamp(i * 600), 'h' || i % 3, i, nullif('n' || i % 4, 'n0') FROM generate_series(0, 599) i
\set HOURS CREATE MATERIALIZED VIEW hours AS SELECT time_bucket('1h', time) AS b, host, sum(v) AS s FROM t GROUP BY 1, 2
\define views
    ${HOURS} ;; CREATE MATERIALIZED VIEW states AS SELECT time_bucket('1h', time) AS b, host, sum(v * 2) AS s FROM t GROUP BY 1, 2
    CREATE MATERIALIZED VIEW days AS SELECT time_bucket('1d', b) AS d, sum(s) FROM hours GROUP BY 1
    CREATE VIEW total AS SELECT sum(s) FROM hours
\set ALL TABLE t ORDER BY 1, 2; TABLE hours ORDER BY 1, 2; TABLE states ORDER BY 1, 2; TABLE days ORDER BY 1; TABLE total
\set DAILY SELECT time_bucket('1d', time), host, count(*), sum(v), max(v) FROM t GROUP BY 1, 2 ORDER BY 1, 2

-- Which table and which columns get the rows

\case a table gets its own rows under the name of another
${PAIRS} ;; CREATE TABLE u (LIKE t INCLUDING ALL) ;; INSERT INTO u VALUES (99) ;; \backup ==> SAVE b
\mistake TRUNCATE u ;; ALTER TABLE t RENAME TO former ;; ALTER TABLE u RENAME TO t
\restore TABLE t ==> t|f|1|0
\restore ${SAVED} '${b}' ==> t|f|0|1
\restore TABLE t AS copy ==> copy|t|1|0

\case two old tables do not become one
${PAIRS} ;; CREATE TABLE u (LIKE t INCLUDING ALL) ;; INSERT INTO u VALUES (99)
\mistake ALTER TABLE t RENAME TO former; ALTER TABLE u RENAME TO t; DROP TABLE former
\refuses 42P07 | DATABASE d | that was "u"
\restore TABLE t AS former ==> former|t|20|0

\case restored and renamed relations do not return again
${PAIRS} ;; CREATE VIEW v AS TABLE t ;; \mistake DROP TABLE t CASCADE ;; \restore TABLE t
ALTER TABLE t RENAME TO u ;; ALTER VIEW v RENAME TO w
\restore DATABASE d ==> u|f|0|20 ==> w|f|0|0

\case a later drop under another name is reported
${PAIRS} ;; \mistake TRUNCATE t ;; INSERT INTO t VALUES (99) ;; ALTER TABLE t RENAME TO u ;; \mistake DROP TABLE u
RESTORE TABLE t ==> ERROR 55000 renamed to "u" and dropped
\restore TABLE t AS copy ==> copy|t|20|0 ==> WARNING a later change needs FROM CHECKPOINT.*"u"
\restore TABLE u ==> u|t|1|0

\case a later delete under another name is reported, also when the first run has created the table
${PAIRS} ;; \mistake TRUNCATE t ;; INSERT INTO t VALUES (99) ;; ALTER TABLE t RENAME TO u ;; \mistake DELETE FROM u
\for run in 1 | 2
    \restore TABLE t ==> WARNING a later change needs FROM CHECKPOINT.*"u"

\case a dry run predicts which constraints cannot come back
CREATE TABLE t (id int PRIMARY KEY, a int UNIQUE, b int UNIQUE, c int UNIQUE, d int CHECK (d > 0))
INSERT INTO t SELECT i, i, i, i, i FROM generate_series(1, 20) i ;; \backup ==> SAVE b
\for name in a_key | b_key | c_key | d_check
    ALTER TABLE t DROP CONSTRAINT t_${name}
DELETE FROM t WHERE id > 5 ;; INSERT INTO t VALUES (21, 1, 20, 21, 0)
\restore ${SAVED} '${b}' ==> t|f|15|5 ==> WARNING "t_a_key" ==> WARNING "t_b_key" ==> WARNING "t_d_check"

\case a conversion is refused before anything changes
${METERS} ;; \fill a ;; ${VIEW} ;; \backup ==> SAVE b ;; TABLE t ORDER BY ts ==> SAVE before
ALTER TABLE t DROP v CASCADE ;; ALTER TABLE t ALTER w TYPE int USING w * 1000
\refuses 42804 | ${SAVED} '${b}' | converted values
\refuses 42804 | DATABASE d FROM BACKUP '${b}' | converted
\restore TABLE t AS copy FROM BACKUP '${b}' ;; TABLE copy ORDER BY ts ==> SAME before

\case a required column is refused before anything changes
${PAIRS} ;; \backup ==> SAVE b ;; TRUNCATE t ;; ALTER TABLE t DROP a, ADD n int NOT NULL
\refuses 23502 | ${SAVED} '${b}' | column "n"

\case a new table with a recorded rewrite needs no warning
${PAIRS} ;; \backup ==> SAVE b ;; DROP TABLE t ;; ${KEYED} ;; ${REWRITE}
\restore ${SAVED} '${b}' ==> t|f|20|0 ==> NO WARNING

\case a default that went with its sequence is reported
CREATE SEQUENCE q ;; CREATE TABLE t (id int DEFAULT nextval('q')) ;; \backup ==> SAVE b ;; DROP SEQUENCE q CASCADE
\restore ${SAVED} '${b}' ==> WARNING "id" of "t" took its default from sequence "q"

\case values that no longer fit are refused before anything changes
\define anew columns | tags
    DROP TABLE IF EXISTS t ;; CREATE TABLE t (ts timestamptz, ${columns}) TAGS (${tags}) PRIMARY TAGS (k)
\define misfit state | columns | tags
    \anew ${columns} | ${tags} ;; \refuses ${state} | ${SAVED} '${b}' | for its column
\anew v int, w text | k text NOT NULL, g text
INSERT INTO t (ts, w, k) VALUES ('epoch', 'äöü', 'äöü') ;; \backup ==> SAVE b
\misfit 22001 | v int, w varchar(2) | k varchar(6) NOT NULL, g text
\misfit 22001 | v int, w varchar(3) | k varchar(2) NOT NULL, g text
\misfit 23502 | v int NOT NULL, w varchar(3) | k varchar(6) NOT NULL, g text
\misfit 23502 | v int, w varchar(3) | k varchar(6) NOT NULL, g text NOT NULL
\anew v int, w varchar(3) | k varchar(6) NOT NULL, g text ;; \restore ${SAVED} '${b}' ==> t|f|1|0

\case misdirected statements get advice
${REPLACING} ;; CREATE VIEW v AS TABLE t ;; \mistake DROP TABLE t CASCADE
RESTORE VIEW v ==> ERROR 42P01 Restore it first ;; RESTORE TABLE other.t ==> ERROR 42704 in database "other"
RESTORE TABLE t FROM '/b' ==> ERROR 42601 AS new ;; RESTORE TABLE t FROM CHECKPOINT 1 AS u ==> ERROR 42601 AS new

-- Rows

\case keys that were reused after a truncation are reported
CREATE TABLE t (id serial PRIMARY KEY, v int) ;; INSERT INTO t (v) VALUES (1), (2) ;; \mistake TRUNCATE t RESTART IDENTITY
INSERT INTO t (v) VALUES (3) ;; \restore TABLE t ==> MATCH ^t.f.1.1$ ==> WARNING have the key of a live row.*unused name

\case live rows stay, and changed ones need another name
${REPLACING} ;; ${NOTES} ;; \mistake TRUNCATE t ;; INSERT INTO t VALUES (to_timestamp(0), 'h0', -1) ;; ALTER TABLE t RENAME v TO w
\restore TABLE t ==> t|f|599|1 ;; SELECT min(w) FROM t ==> -1 ;; TABLE t ORDER BY 1 ==> SAVE before
\mistake UPDATE t SET w = 0 ;; RESTORE TABLE t ==> ERROR 55000 with AS
\restore TABLE t AS old ==> NOTICE earlier changes ;; TABLE old ORDER BY 1 ==> SAME before
\mistake DROP TABLE t ;; CREATE TABLE t (time timestamptz NOT NULL, host text NOT NULL, w text, note text, PRIMARY KEY (time, host))
RESTORE TABLE t ==> ERROR 42804 column "w" has another type ;; RESTORE VIEW t ==> ERROR 42809
RESTORE TABLE other ==> ERROR 42704 ;; RESTORE TABLE t FROM CHECKPOINT 1 ==> ERROR 42704
CREATE TABLE k AS SELECT 1 AS n ;; RESTORE TABLE t AS k ==> ERROR 42804 ;; BEGIN; RESTORE TABLE t ==> ERROR 25001

\case a dropped column duplicates no row
${HYPERTABLE} ;; ${NOTES} ;; \mistake ALTER TABLE t DROP note
\restore TABLE t ==> t|f|0|600 ;; \restore TABLE t ==> t|f|0|600 ;; SELECT count(note) FROM t ==> 0

\case foreign keys may form a cycle
CREATE TABLE a (id int PRIMARY KEY); INSERT INTO a VALUES (1) ;; CREATE TABLE b (id int PRIMARY KEY REFERENCES a); INSERT INTO b VALUES (1)
ALTER TABLE a ADD FOREIGN KEY (id) REFERENCES b ;; \mistake TRUNCATE a, b ;; RESTORE TABLE a ==> ERROR 23503 referenced table first
-- A dry run cannot predict that the run lifts a foreign key.
RESTORE DATABASE d DRY RUN ==> MAY WARN ;; RESTORE DATABASE d ==> MAY WARN ;; DELETE FROM a ==> ERROR 23503 ;; DELETE FROM b ==> ERROR 23503

\case a hypertable without a key gets no row twice
${HYPERTABLE} ;; INSERT INTO t SELECT to_timestamp(i), 'h', i, 'n' FROM generate_series(1, 50) i ;; \backup ==> SAVE b
\mistake DROP TABLE t ;; \restore TABLE t ;; ALTER TABLE t DROP note
\restore ${SAVED} '${b}' ==> t|f|0|50 ;; \restore ${SAVED} '${b}' ==> t|f|0|50
UPDATE t SET v = 0 WHERE v = 7 ;; \refuses 55000 | ${SAVED} '${b}' | no key
\mistake UPDATE t SET v = -v ;; \refuses 55000 | ${SAVED} '${b}' | no key

\case an ordinary table without a key tells new rows from updated ones
CREATE TABLE t AS SELECT generate_series(1, 50) AS n ;; \backup ==> SAVE b
DELETE FROM t WHERE n > 40 ;; INSERT INTO t VALUES (99)
\restore ${SAVED} '${b}' ==> t|f|10|40 ==> WARNING 1 live rows that match no old one
UPDATE t SET n = 0 WHERE n = 7 ;; \refuses 55000 | ${SAVED} '${b}' | no key

\case rows that an update has moved are not doubled
\define moves change
    \backup ==> SAVE b ;; SELECT count(*) FROM t ==> SAVE count ;; \mistake UPDATE t SET ${change}
    \refuses 55000 | TABLE t | precedes an update
    \refuses 55000 | DATABASE d | (twice|precedes an update)
    \refuses 55000 | ${SAVED} '${b}' | up to ${count} rows twice ;; DROP TABLE t
${METERS} ;; \fill a ;; \moves k = 'b'
${PAIRS} ;; \moves id = -id
${HYPERTABLE} ;; INSERT INTO t SELECT to_timestamp(i), 'h' FROM generate_series(1, 50) i ;; \moves time = time + interval '1 day'

\case updates that double nothing do not prevent a restore
${PAIRS} ;; UPDATE t SET id = -id ;; \backup ==> SAVE b
UPDATE t SET id = id, a = 'x' ;; DELETE FROM t WHERE id < -5 ;; ${REWRITE} ;; ${PAIR_ROWS}
\restore ${SAVED} '${b}' ==> t|f|15|5
\for loss in TRUNCATE t | DROP TABLE t ;; ${METERS}
    DROP TABLE t ;; ${METERS} ;; \fill a ;; \backup ==> SAVE b ;; UPDATE t SET k = 'b' ;; ${loss} ;; \fill b
    \restore ${SAVED} '${b}' ==> t|f|72|0

\case updates of new rows do not prevent a restore
\define loses create | loss
    DROP TABLE IF EXISTS t ;; ${create} ;; ${ONE} 'a' ;; \backup ==> SAVE b ;; ${loss} ;; ${ONE} 'b' ;; UPDATE t SET k = 'c'
    \restore ${SAVED} '${b}' ==> t|f|1|0
\for loss in TRUNCATE t | DROP TABLE t ;; ${METERS}
    \loses ${METERS} | ${loss}
\for create in ${KEYLESS} | CREATE TABLE t (ts timestamptz, v int, w int, k text, PRIMARY KEY (k))
    \for loss in TRUNCATE t | DROP TABLE t ;; ${create} | DELETE FROM t WHERE k = 'a'
        \loses ${create} | ${loss}

\case an update of a row that was inserted again is reported
${METERS} ;; ${ONE} 'a' ;; \backup ==> SAVE b ;; TRUNCATE t ;; ${ONE} 'a' ;; UPDATE t SET k = 'b'
\restore ${SAVED} '${b}' ==> WARNING has a row twice if .* inserted it again

\case updates of rows that came back prevent a restore
\for create in ${METERS} | ${KEYLESS}
    DROP TABLE IF EXISTS t ;; ${create} ;; \fill a ;; \backup ==> SAVE b ;; TRUNCATE t ;; RESTORE ${SAVED} '${b}'
    UPDATE t SET k = 'b' ;; \refuses 55000 | ${SAVED} '${b}' | (no key|rows twice)
    DROP TABLE t ;; ${create} ;; \fill a ;; \backup ==> SAVE b ;; TRUNCATE t ;; \fill a
    UPDATE t SET k = 'b' WHERE ts = 'epoch' ;; \refuses 55000 | ${SAVED} '${b}' | (no key|rows twice)

\case an update of one of two equal rows is noticed
CREATE TABLE t AS SELECT generate_series(1, 2) AS id, 1 AS n ;; \backup ==> SAVE b
UPDATE t SET n = 2 WHERE id = 1 ;; ALTER TABLE t DROP id ;; \refuses 55000 | ${SAVED} '${b}' | no key

\case a moved row that has expired is not counted twice
\for summary in ${KEEP} | ${VIEW}
    DROP TABLE IF EXISTS t ;; ${METERS} ;; ${summary} ;; \fill a ;; \backup ==> SAVE b
    UPDATE t SET k = 'b' WHERE ts = 'epoch' ;; \purge 2 ;; \refuses 55000 | ${SAVED} '${b}' | rows twice

\case a refusal after an update names the earlier loss
${PAIRS} ;; \mistake TRUNCATE t ;; SHOW CHECKPOINTS ==> MATCH ^(?P<source>\d+)[^\n]*\Z
INSERT INTO t VALUES (99) ;; \mistake UPDATE t SET a = 'x'
RESTORE TABLE t ==> ERROR 55000 FROM CHECKPOINT ${source} for the rows
\restore TABLE t FROM CHECKPOINT ${source} ==> t|f|20|0

\case two sources do not bring two versions of a row
\define moved_and_lost
    DROP TABLE IF EXISTS t ;; ${METERS} ;; \fill a ;; \backup ==> SAVE b ;; UPDATE t SET k = 'b' ;; \mistake ${loss}
\for loss in TRUNCATE t | DROP TABLE t
    \moved_and_lost ;; \restore ${SAVED} '${b}' ;; \refuses 55000 | TABLE t | rows twice
    \moved_and_lost ;; \restore TABLE t ;; \refuses 55000 | ${SAVED} '${b}' | rows twice

\case rows that a rewrite has rounded are not doubled
\define rounds column | narrow | wide
    CREATE TABLE t (time timestamptz NOT NULL, host text NOT NULL, v float8, note text)
    SELECT create_hypertable('t', 'time', 'host', 1) ;; INSERT INTO t VALUES (to_timestamp(0.25), 'h', 1.25)
    \backup ==> SAVE b ;; ALTER TABLE t ALTER ${column} TYPE ${narrow} ;; ALTER TABLE t ALTER ${column} TYPE ${wide}
    \refuses 55000 | ${SAVED} '${b}' | (no key|rows twice) ;; DROP TABLE t
\rounds v | int | float8 ;; \rounds time | timestamptz(0) | timestamptz

\case a rewrite of no rows does not hide their truncation
\for table in CREATE TABLE t AS SELECT 1 AS w | ${METERS} ;; ${KEEP} ;; \fill a | ${METERS} ;; \fill a ;; ${VIEW} ;; \purge 2
    DROP TABLE IF EXISTS t, copy ;; ${table} ;; TABLE t ==> UNORDERED ==> SAVE before
    \mistake TRUNCATE t ;; \mistake ALTER TABLE t ALTER w TYPE int USING w * 2
    \restore TABLE t AS copy ;; TABLE copy ==> UNORDERED ==> SAME before

\case a repeated truncation does not hide the first
\define truncates
    \mistake TRUNCATE t ;; \mistake TRUNCATE t ;; \mistake TRUNCATE t
    \restore TABLE t ==> MATCH ^t.f.72.0$ ==> NO WARNING
    \restore DATABASE d ==> MATCH ^t.f.0.72$ ;; \mistake DROP TABLE t CASCADE
\for table in ${METERS} | ${KEYLESS} | ${KEYLESS} ;; SELECT create_hypertable('t', 'ts', 'k', 1)
    ${table} ;; \fill a ;; \truncates
${METERS} ;; ${KEEP} ;; \fill a ;; REFRESH MATERIALIZED VIEW "t@1h" ;; \truncates
${METERS} ;; ${VIEW} ;; \fill a ;; REFRESH MATERIALIZED VIEW hours ;; \truncates

\case the frozen buckets of a view are no loss of a truncation
${METERS} ;; ${VIEW} ;; \fill a ;; \purge 1 ;; TABLE t; TABLE hours ==> UNORDERED ==> SAVE before
\mistake TRUNCATE t ;; \mistake TRUNCATE t ;; \restore TABLE t ==> MATCH ^t.f.48.0$
TABLE t; TABLE hours ==> UNORDERED ==> SAME before

\case an emptied table does not stand in for a dropped one
${METERS} ;; \fill a ;; ${VIEW} ;; REFRESH MATERIALIZED VIEW hours ;; CREATE TABLE u AS SELECT 1 AS n
\mistake DROP TABLE t CASCADE ;; ${METERS} ;; ${VIEW} ;; ${ONE} 'b' ;; DELETE FROM t WHERE v IS NULL ;; \mistake DROP TABLE u
\restore DATABASE d ==> WARNING dropped before the checkpoint do not come back: ("t", "hours"|"hours", "t")
${ONE} 'c' ;; \restore DATABASE d ==> NO WARNING do not come back

\case a copy with history resumes after an update of the original
${METERS} ;; ${KEEP} ;; \fill a ;; \fill b ;; \purge 1 ;; \backup ==> SAVE b
UPDATE t SET k = 'c' WHERE k = 'a' ==> MAY WARN ;; \restore TABLE t AS copy FROM BACKUP '${b}'
DELETE FROM copy WHERE ts >= to_timestamp(2 * 86400) AND v = 1
\restore TABLE t AS copy FROM BACKUP '${b}' ==> MATCH ^copy.f.48.48$
SELECT k, count(*) FROM copy WHERE ts > '-infinity' GROUP BY k ORDER BY k ==> a|72 ==> b|72

\case the history of a later source does not count a moved row twice
\for loss in TRUNCATE t | DROP TABLE t
    \for target in TABLE t | TABLE t AS copy
        \for day in 2 | 3
            DROP TABLE IF EXISTS t, copy ;; ${METERS} ;; ${KEEP} ;; \fill a ;; \purge 1 ;; \backup ==> SAVE b
            UPDATE t SET k = 'c' WHERE ts < to_timestamp(2 * 86400) ==> MAY WARN ;; \purge ${day} ;; \mistake ${loss}
            \restore ${target} ;; RESTORE ${target} FROM BACKUP '${b}' ==> ERROR 55000 rows twice

\case the buckets of a later source do not join the rows of an earlier one
\define loses summary | loss
    DROP TABLE IF EXISTS t CASCADE ;; ${METERS} ;; ${summary} ;; \fill a ;; \backup ==> SAVE b ;; ${MOVE} ;; \purge 2
    \mistake ${loss} ;; \restore ${SAVED} '${b}' ;; \refuses 55000 | TABLE t | rows twice
    DROP TABLE t CASCADE ;; ${METERS} ;; ${summary} ;; \fill a ;; ${MOVE} ;; \backup ==> SAVE b ;; \purge 2
    \mistake ${loss} ;; \restore ${SAVED} '${b}' ;; \restore TABLE t ;; ${COUNTS} ==> a|71 ==> c|1
\loses ${KEEP} | TRUNCATE t ;; \loses ${KEEP} | DROP TABLE t CASCADE ;; \loses ${VIEW} | DROP TABLE t CASCADE

\case a view still counts a moved row after a truncation
${METERS} ;; ${VIEW} ;; \fill a ;; \backup ==> SAVE b ;; ${MOVE} ;; \purge 2 ;; \mistake TRUNCATE t
\refuses 55000 | ${SAVED} '${b}' | rows twice

\case the bucket of a row that came back and was moved does not return
\define moves summary | name | target
    DROP TABLE IF EXISTS t CASCADE ;; ${METERS} ;; ${summary} ;; \fill a ;; \backup ==> SAVE b ;; \purge 3
    \mistake DROP TABLE t CASCADE ;; \restore ${target} FROM BACKUP '${b}'
    UPDATE ${name} SET k = 'c' WHERE ts = 'epoch' AND v = 1 ;; RESTORE ${target} ==> ERROR 55000 rows twice
\moves ${KEEP} | t | TABLE t ;; \moves ${VIEW} | t | TABLE t ;; \moves ${KEEP} | copy | TABLE t AS copy

\case a restored table may count a row that moved into frozen time
\define moves name | target
    DROP TABLE IF EXISTS t ;; ${METERS} ;; ${KEEP} ;; \fill a ;; \purge 1 ;; \backup ==> SAVE b
    UPDATE t SET ts = to_timestamp(60) WHERE ts = to_timestamp(2 * 86400) ==> MAY WARN ;; \mistake DROP TABLE t ;; \restore ${target}
    SELECT drop_chunks('${name}', to_timestamp(86400)) ;; RESTORE ${target} FROM BACKUP '${b}' ==> ERROR 55000 rows twice
\moves t | TABLE t ;; \moves copy | TABLE t AS copy

\case a truncation after the rate limit is not taken for empty
${METERS} ;; \fill a ;; \mistake TRUNCATE t
\for n in 1 | 2 | 3 | 4 | 5 | 6 | 7 | 8 | 9 | 10 | 11 | 12
    TRUNCATE t
\fill b ;; TRUNCATE t ;; RESTORE TABLE t DRY RUN ==> ERROR 55000 ;; RESTORE TABLE t ==> ERROR 55000 ;; ${COUNTS} ==> NO ROWS

\case a truncation of history alone is a loss
${METERS} ;; ${KEEP} ;; \fill a ;; \mistake \purge 3 ;; \mistake TRUNCATE t ;; \mistake TRUNCATE t
\restore TABLE t ==> MATCH ^t.f.0.0$ ;; ${COUNTS} ==> a|72

\case renames contradict the names of another site
\set OTHER CREATE TABLE u (LIKE t INCLUDING ALL)
\set TABLES ALTER TABLE t RENAME TO x ;; ALTER TABLE u RENAME TO t ;; ALTER TABLE x RENAME TO u
${PAIRS} ;; ${OTHER} ;; \backup ==> SAVE b ;; \other_site ;; ${KEYED} ;; ${OTHER}
\for renames in ${SWAP} | ${SWAP} ;; ${REWRITE} | ALTER TABLE t RENAME a TO x | ${TABLES}
    DROP TABLE t, u ;; ${KEYED} ;; ${OTHER} ;; ${renames} ;; \refuses 42804 | ${SAVED} '${b}' | was renamed to
DROP TABLE t ;; CREATE TABLE n (id int PRIMARY KEY, b text, c text) ;; ALTER TABLE n RENAME c TO a ;; ALTER TABLE n RENAME TO t
\restore ${SAVED} '${b}' ==> t|f|20|0

\case a dry run predicts a missing parent
${PAIRS} ;; CREATE TABLE u (id int8 REFERENCES t) ;; INSERT INTO u VALUES (1), (NULL) ;; \mistake TRUNCATE t, u
\for statement in RESTORE TABLE u DRY RUN | RESTORE TABLE u
    ${statement} ==> ERROR 23503 u_id_fkey.*referenced table first
RESTORE DATABASE d DRY RUN ;; RESTORE TABLE t ==> MAY WARN ;; \restore TABLE u ==> u|f|2|0

\case a dry run predicts quotas
${METERS} ;; \fill a ;; \fill b ;; CREATE VIEW v AS SELECT k FROM t
\define needs quota | too_few | enough
    \mistake DROP TABLE t CASCADE ;; ALTER DATABASE d SET ${quota} = ${too_few}
    RESTORE TABLE t DRY RUN ==> ERROR 54000 ${quota} ;; RESTORE TABLE t ==> ERROR 54000 ${quota}
    ALTER DATABASE d SET ${quota} = ${enough} ;; \restore TABLE t ==> MATCH ^t...144.0$
\needs max_tables | 1 | 2 ;; \needs max_columns | 5 | 6 ;; \needs max_series | 1 | 2

\case a table with frozen buckets is rewritten at a full quota on series
\history ;; ALTER DATABASE d SET max_series = 1 ;; ${REWRITE} ==> MAY WARN
SELECT count(*) FROM hours ==> 72

\case a frozen view comes back at a full quota on series
${METERS} ;; \fill a ;; ${VIEW} ;; \purge 1 ;; ALTER DATABASE d SET max_series = 1
TABLE hours ORDER BY 1 ==> SAVE before ;; SELECT count(*) FROM hours ==> 72 ;; \mistake DROP MATERIALIZED VIEW hours
\restore TABLE hours ==> hours|t|24|0 ;; TABLE hours ORDER BY 1 ==> SAME before

\case it does not wait for series that are too few to end
${METERS} ;; \fill a ;; \fill b
\for setting in retire_min_count = 0 | retire_interval = '10ms' | retire_after = '1ms' | per_file = 8
    SET CLUSTER SETTING ts.series.${setting}
CHECKPOINT ;; \advance 1 second ;; CHECKPOINT ;; \advance 1 second ;; CHECKPOINT ;; SHOW QUOTAS ==> MATCH ^d(\|\w+){4}\|0\|
\for setting in retire_min_count | retire_interval | retire_after | per_file
    RESET CLUSTER SETTING ts.series.${setting}
ALTER DATABASE d SET max_series = 2 ;; \mistake DROP TABLE t
\restore TABLE t ==> t|t|144|0 ==> NO NOTICE waiting ==> NO WARNING waiting

\case a delete with new rows is no update
${METERS} ;; \fill a ;; CHECKPOINT ;; BEGIN ;; DELETE FROM t WHERE v = 1 ;; \fill b ;; COMMIT
\restore TABLE t ==> t|f|72|0 ==> NO WARNING

\case a column that was added again is reported without a key
${HYPERTABLE} ;; INSERT INTO t VALUES ('epoch', 'h', 1, 'n') ;; \mistake ALTER TABLE t DROP note ;; ALTER TABLE t ADD note text
\restore TABLE t ==> t|f|0|1 ==> WARNING 1 present rows .* column "note".* AS

\case a changed copy without the old key is refused
${PAIRS} ;; \backup ==> SAVE b ;; CREATE TABLE u AS SELECT id, lower(a) AS a, b FROM t ;; DROP TABLE t ;; ALTER TABLE u RENAME TO t
\refuses 55000 | ${SAVED} '${b}' | no key

\case a cascade is reported
${PAIRS} ;; CREATE TABLE u (id int REFERENCES t ON DELETE CASCADE) ;; INSERT INTO u VALUES (1) ;; \mistake DELETE FROM t
\restore TABLE t ==> WARNING needs its own RESTORE: delete ."u" ;; \restore TABLE u ==> u|f|1|0

\case other values and tags are counted
${PAIRS} ;; ALTER TABLE t RENAME TO o ;; ${METERS} ;; \fill a ;; \fill b
\mistake UPDATE o SET a = NULL; UPDATE t SET g = 'x' WHERE k = 'a' ;; INSERT INTO t (ts, k, v, w) VALUES ('epoch', 'b', 1, 3)
\restore DATABASE d ==> WARNING 20 old rows of "o" .* differing.* AS ==> WARNING 73 old rows of "t" .* differing.* AS

\case two sites may issue the same id
${PAIRS} ;; \backup ==> SAVE b ;; \other_site
CREATE TABLE t (id int PRIMARY KEY, b text, a text) ;; INSERT INTO t VALUES (1, 'B', 'A'), (2, 'B', 'own')
\restore ${SAVED} '${b}' ==> t|f|18|2 ==> WARNING 1 old rows .* differing
    ==> WARNING another cluster, so "t" and its columns are matched by name.* AS
\restore TABLE t AS copy FROM BACKUP '${b}' ==> NO WARNING

\case a dry run creates no database
\history ;; \backup ==> SAVE b ;; SHOW DATABASES ==> SAVE before
RESTORE DATABASE d AS x FROM BACKUP '${b}' DRY RUN ==> t|t|24|0 ==> t@1h|t|48|0 ==> hours|t|48|0
SHOW DATABASES ==> SAME before

-- Views and history

\case retention is put back and views follow again
${REPLACING} ;; ${NOTES} ;; \views ;; ${ALL} ==> SAVE before
\mistake ALTER TABLE t SET RETENTIONS = 6M ;; \refresh ;; \expire ;; SELECT count(*) FROM t ==> 0
\restore TABLE t ;; ${ALL} ==> SAME before
DELETE FROM t WHERE v = 5 ;; SELECT sum = (SELECT sum(v) FROM t) FROM total ==> t

\case history and views that the source lacks follow again
${REPLACING} ;; ${NOTES} ;; \backup ==> SAVE b ;; ALTER TABLE t KEEP ROWS FOREVER, 1h FOREVER, 1d FOREVER ;; \views
${ALL}; ${DAILY} ==> SAVE before ;; \purge 2
\restore ${SAVED} '${b}' ==> NO NOTICE not counted|stay frozen ==> NO WARNING not counted|stay frozen
${ALL}; ${DAILY} ==> SAME before
UPDATE t SET v = 0 ;; TABLE total ==> 0 ;; SELECT sum(v) FROM t WHERE time > '-infinity' ==> 0

\case rows that a newer view has never counted give a warning
${REPLACING} ;; ${NOTES} ;; \backup ==> SAVE b ;; DELETE FROM t WHERE host = 'h0' ;; \views ;; \purge 2
\restore ${SAVED} '${b}' ==> WARNING stored but not counted

\case a newer level stays frozen where only a coarser one has history
${REPLACING} ;; ALTER TABLE t KEEP ROWS FOREVER, 1h FOREVER ;; ${NOTES} ;; \purge 2 ;; \backup ==> SAVE b
ALTER TABLE t KEEP ROWS FOREVER, '1 minute' FOREVER, 1h FOREVER ==> MAY WARN ;; ${DAILY} ==> SAVE before
\restore ${SAVED} '${b}' ;; ${DAILY} ==> SAME before
DELETE FROM t WHERE time BETWEEN to_timestamp(600) AND to_timestamp(1200) ==> WARNING may still count

\case live rows keep their history and views
\history ;; \backup ==> SAVE b
\set NO_HISTORY ALTER TABLE t DROP HISTORY ;; DROP MATERIALIZED VIEW hours ;; ${KEEP}
\for loss in DROP TABLE t CASCADE ;; ${METERS} ;; ${KEEP} | DROP TABLE t CASCADE ;; ${METERS} | ${NO_HISTORY}
    ${loss} ;; ${VIEW} ;; \fill b ;; \restore ${SAVED} '${b}'
    ${COUNTS} ==> a|72 ==> b|72 ;; SELECT sum(sum) FROM hours ==> 144

\case the history of another site is added
${METERS} ;; ${KEEP} ;; \fill b ;; \purge 3 ;; \backup ==> SAVE b ;; \other_site ;; \history
\restore ${SAVED} '${b}' ;; ${COUNTS} ==> a|72 ==> b|72

\case an older backup and then a newer one
\history ;; \backup ==> SAVE older ;; DELETE FROM t WHERE k = 'a' ==> MAY WARN ;; \fill_at b | 0 | i >= 48 ;; \purge 3 ;; \backup ==> SAVE newer
DROP TABLE t CASCADE ;; \restore ${SAVED} '${older}' ;; \restore ${SAVED} '${newer}' ;; ${COUNTS} ==> a|72 ==> b|24

\case halves of a bucket are added up once
\history ;; \backup ==> SAVE b ;; DROP TABLE t CASCADE ;; ${METERS} ;; ${KEEP} ;; ${VIEW} ;; \fill_at a | 30 | true ;; \purge 3
\for run in 1 | 2
    \restore ${SAVED} '${b}' ;; ${COUNTS} ==> a|144

\case buckets that may share rows stay and are counted
\history ;; \fill_at b | 10 | i = 50 ;; \fill_at b | 30 | i = 50 ;; \purge 3 ;; \backup ==> SAVE b
DROP TABLE t CASCADE ;; ${METERS} ;; ${KEEP} ;; ${VIEW} ;; \fill_at b | 20 | true ;; \purge 3
\restore ${SAVED} '${b}' ==> WARNING 1 frozen buckets of "t@1h" differ.* AS ==> WARNING 1 frozen buckets of "hours" differ.* AS
${COUNTS} ==> a|72 ==> b|72 ==> WARNING

\case a wider bucket with too few rows gets a gap
\history ;; \fill_at b | 20 | true ;; \purge 3 ;; \backup ==> SAVE b
\fill_at b | 10 | true ;; \fill_at b | 30 | true ;; \purge 3 ;; \restore ${SAVED} '${b}' ;; ${COUNTS} ==> a|72 ==> b|216
DROP TABLE t CASCADE ;; ${METERS} ;; ${KEEP} ;; \fill_at b | 10 | true ;; \fill_at b | 30 | true
\restore ${SAVED} '${b}' ;; ${COUNTS} ==> a|72 ==> b|144 ==> WARNING

\case a later restore keeps the gap of unmerged buckets
\history ;; \fill_at a | 20 | true ;; \purge 3 ;; \backup ==> SAVE old
DROP TABLE t CASCADE ;; ${METERS} ;; ${KEEP} ;; \fill a ;; \backup ==> SAVE new
\for b in ${old} | ${new}
    \restore ${SAVED} '${b}' ;; ${COUNTS} ==> a|72 ==> WARNING

\case lacking measures are filled
\history ;; \backup ==> SAVE b
${KEEP} EXCEPT (w) ==> MAY WARN ;; \restore ${SAVED} '${b}' ==> MATCH ^t@1h.f.48.0$
SELECT k, count(w) FROM t WHERE ts > '-infinity' GROUP BY k ==> a|72
ALTER TABLE t DROP w ==> MAY WARN ;; \restore ${SAVED} '${b}' ==> MATCH ^t@1h.f.48.0$
SELECT k, count(w) FROM t WHERE ts > '-infinity' GROUP BY k ==> a|48

\case lacking measures are filled beside late rows
\history ;; \fill_at a | 30 | true ;; \backup ==> SAVE b ;; ${KEEP} EXCEPT (w) ==> MAY WARN
\restore ${SAVED} '${b}' ==> MATCH ^t@1h.f.48.0$
SELECT k, count(w) FROM t WHERE ts > '-infinity' GROUP BY k ==> a|144

\case a copy has the gaps of its source
\history ;; ${KEEP} EXCEPT (w) ==> MAY WARN ;; ${KEEP} ==> MAY WARN ;; \backup ==> SAVE b ;; \restore TABLE t AS copy FROM BACKUP '${b}'
SELECT k, count(v) FROM copy WHERE ts > '-infinity' GROUP BY k ==> a|72
SELECT k, count(w) FROM copy WHERE ts > '-infinity' GROUP BY k ==> a|24 ==> WARNING

-- Policies

\case a KEEP stays the table's own
\set DEFAULT ALTER DATABASE d KEEP ROWS FOR 100y, 1h FOREVER, 1d FOREVER
\define replaces old | new
    DROP TABLE IF EXISTS t ;; ${old} ;; \fill a ;; \backup ==> SAVE b ;; DROP TABLE t ;; ${new}
    \restore ${SAVED} '${b}' ;; \mistake ${DEFAULT} ==> WARNING has its own KEEP
\set OWN ${METERS} ;; ${KEEP}, 1d FOREVER
\set CHANGED ${METERS} ;; ALTER TABLE t DROP HISTORY ==> MAY WARN ;; ${KEEP}
\mistake ${DEFAULT} ;; \replaces ${OWN} | ${METERS} ;; \replaces ${METERS} | ${CHANGED}

\case later tables get the longer default again
\mistake ALTER DATABASE d KEEP ROWS FOR 90d ;; ${METERS} ;; INSERT INTO t (ts, k) VALUES (now(), 'a')
\define shortens clause | table
    \mistake ALTER DATABASE d KEEP ROWS FOR ${clause} ;; \restore DATABASE d
    CREATE TABLE ${table} (ts timestamptz PRIMARY KEY) ;; SHOW CREATE TABLE ${table} ==> MATCH 90d
\shortens 2d | u0 ;; \shortens 2d, 1h FOREVER | u1

\case a copy takes no policy and needs no name but its own
${HYPERTABLE} ;; CREATE INDEX t_i ON t (v) ;; INSERT INTO t VALUES ('epoch', 'h') ;; \mistake DROP TABLE t
\mistake ALTER DATABASE d KEEP ROWS FOR 1d, 1h FOREVER ;; CREATE SEQUENCE copy_i
\restore TABLE t AS copy ==> copy|t|1|0 ;; SHOW CREATE TABLE copy ==> NO MATCH 1d|1h
