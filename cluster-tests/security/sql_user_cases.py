# SPDX-License-Identifier: Apache-2.0
"""The matrix of sql_users.py: who may run each statement, as docs/reference/rights.md says."""

from dataclasses import dataclass

TABLE = "(ts timestamptz NOT NULL, v int8) TAGS (k text NOT NULL, g text) PRIMARY TAGS (k)"

# Each user's grant. All sessions are in the database plant.
USERS = {
    "reader": "SELECT ON DATABASE plant",
    "writer": "INSERT, UPDATE, DELETE ON DATABASE plant",
    "owner": "ALL ON DATABASE plant",
    "stranger": "ALL ON DATABASE other",
    "admin": "",
}
ADMIN = {"admin"}
OWNERS = ADMIN | {"owner"}
READERS = OWNERS | {"reader"}
WRITERS = OWNERS | {"writer"}
MEMBERS = READERS | WRITERS
ALL = set(USERS)


@dataclass
class Case:
    words: str  # of its row in query/sql/access/rights_table.c
    text: str  # statements, separated by "; "
    allowed: set[str]
    before: str = ""  # the admin runs these two
    after: str = ""
    result: str = "ok"  # for those who are allowed
    without_login: str = "28000"
    for_strangers: str = "42501"

    def result_for(self, user: str) -> str:
        if user in self.allowed:
            return self.result
        return self.for_strangers if user == "stranger" else "42501"

    def depends_on_before(self, user: str) -> bool:
        """Only a refusal on a table or a view depends on what exists."""
        return user in self.allowed or "TABLE" in self.before or "VIEW" in self.before


def for_all(*texts: str) -> list[Case]:
    """Each text is 'words: statements', or a statement that consists of its words."""
    return [Case(text.split(": ")[0].lower(), text.split(": ")[-1], ALL) for text in texts]


def both(words: str, other: str, allowed: set[str], text: str, **more: str) -> list[Case]:
    """A statement that has two spellings."""
    return [Case(w, f"{w} {text}", allowed, **more) for w in (words, other)]


CURSOR = "DECLARE c CURSOR WITH HOLD FOR SELECT * FROM t"
ROW = "INSERT INTO t VALUES (1, 1, 'a')"
NEW_TABLE = f"CREATE TABLE n {TABLE}"
ORDINARY = "CREATE TABLE n (id serial PRIMARY KEY, v int8); CREATE INDEX i ON n (v)"
NOT_FOUND = "42P01"  # a regclass finds only the tables that the user may see
HYPERTABLE = "CREATE TABLE n (ts timestamptz, v int8) WITH (tsdb.hypertable)"
DROP_TABLE = "DROP TABLE IF EXISTS n"
DROP_VIEW = "DROP VIEW IF EXISTS w"
MATERIALIZED = ("CREATE MATERIALIZED VIEW m AS SELECT time_bucket('1h', ts) AS hour, sum(v) FROM t"
                " GROUP BY 1")
DROP_MATERIALIZED = "DROP MATERIALIZED VIEW IF EXISTS m"
NEW_USER = "CREATE USER n PASSWORD 'n'"
DROP_USER = "DROP USER IF EXISTS n"
DROP_DATABASE = "DROP DATABASE IF EXISTS n CASCADE"
RULE = "CLUSTER SETTING ts.dedup.rule"
ALERT = "a PAUSED AS SELECT v AS value FROM t WHERE false"
DROP_ALERT = "DROP ALERT IF EXISTS a"
RULE_FILE = "f (GROUP g (ALERT b PAUSED AS PROMQL 'up == 0'))"
DROP_RULES = "DROP RULES IF EXISTS f"
CONTINUOUS = "c PAUSED AS 'BEGIN SELECT sum(v) INTO sums FROM t GROUP BY time(1h) END'"
DROP_CONTINUOUS = "DROP CONTINUOUS QUERY IF EXISTS c"

CASES = [
    Case("", "SELECT 1", ALL),
    Case("", "SELECT txid_current()", ALL),
    Case("", "SELECT * FROM t", READERS),
    Case("", "EXPLAIN SELECT * FROM t", READERS),
    Case("", "SELECT * FROM other.t", ADMIN | {"stranger"}),
    Case("", "SELECT * FROM promql('up')", READERS),
    Case("", "SELECT pg_reload_conf()", ADMIN),
    Case("", "SELECT sys_stat_statements_reset()", ADMIN),
    Case("", "SELECT * FROM pg_logical_slot_peek_changes('none', NULL, NULL)", ADMIN,
         result="42704"),
    Case("insert", ROW, WRITERS),
    Case("insert", "INSERT INTO t SELECT * FROM t", OWNERS),
    Case("insert", f"{ROW} ON CONFLICT DO NOTHING", WRITERS),
    Case("insert", f"{ROW} ON CONFLICT (ts, k) DO UPDATE SET v = 2", OWNERS),
    Case("copy", "COPY t FROM STDIN", WRITERS),
    Case("copy", "COPY t TO STDOUT", READERS),
    Case("update", "UPDATE t SET g = 'x' WHERE k = 'a'", WRITERS, ROW),
    Case("update", "UPDATE t SET v = 5 WHERE v = 1", WRITERS, ROW),
    Case("update", "UPDATE t SET v = v + 1", OWNERS),
    Case("update", "UPDATE t SET g = k", OWNERS),
    Case("delete", "DELETE FROM t WHERE k = 'a'", WRITERS, ROW),
    Case("delete", "DELETE FROM t WHERE v = 1", WRITERS, ROW),
    Case("delete", "DELETE FROM t WHERE length(k) = 9", OWNERS),
    Case("truncate", "TRUNCATE t", WRITERS),

    *for_all("BEGIN", "START TRANSACTION", "savepoint: BEGIN; SAVEPOINT s",
             "release: BEGIN; SAVEPOINT s; RELEASE s",
             "set constraints: BEGIN; SET CONSTRAINTS ALL DEFERRED",
             "set transaction: BEGIN; SET TRANSACTION READ ONLY",
             "set local transaction: BEGIN; SET LOCAL TRANSACTION READ ONLY",
             "set session transaction: BEGIN; SET SESSION TRANSACTION READ ONLY",
             "set session characteristics as transaction: "
             "SET SESSION CHARACTERISTICS AS TRANSACTION READ ONLY"),
    *[Case(w, w, ALL, without_login="ok") for w in ("commit", "end", "rollback", "abort")],
    Case("prepare transaction", "PREPARE TRANSACTION 'x'", ALL, result="0A000",
         without_login="0A000"),

    Case("prepare", "PREPARE p AS SELECT * FROM t", READERS),
    Case("execute", f"PREPARE p AS {ROW}; EXECUTE p", WRITERS),
    Case("declare", CURSOR, READERS),
    Case("fetch", f"{CURSOR}; FETCH c", READERS),
    Case("move", f"{CURSOR}; MOVE c", READERS),
    *for_all("deallocate: DEALLOCATE ALL", "close: CLOSE ALL", "set: SET TimeZone = 'UTC'",
             "reset: RESET ALL", "use: USE other", "show: SHOW wal_level", "DISCARD ALL",
             "DISCARD PLANS", "DISCARD SEQUENCES", "DISCARD TEMP", "DISCARD TEMPORARY",
             "UNLISTEN *", "SHOW DATABASES", "SHOW TABLES", "SHOW NODES", "SHOW CLUSTER SETTINGS",
             "SHOW ALL CLUSTER SETTINGS", f"show cluster setting: SHOW {RULE}", "SHOW USERS",
             "SHOW GRANTS", "SHOW TOKENS", "SHOW CARDINALITY", "listen: LISTEN c",
             "unlisten: UNLISTEN c", "create schema: CREATE SCHEMA IF NOT EXISTS public"),
    *both("create alert", "create or replace alert", OWNERS, ALERT, after=DROP_ALERT),
    *both("create rules", "create or replace rules", OWNERS, RULE_FILE, after=DROP_RULES),
    Case("alter alert", "ALTER ALERT a PAUSE", OWNERS, f"CREATE ALERT {ALERT}", DROP_ALERT),
    Case("drop alert", "DROP ALERT a", OWNERS, f"CREATE ALERT {ALERT}", DROP_ALERT),
    Case("drop rules", "DROP RULES f", OWNERS, f"CREATE RULES {RULE_FILE}", DROP_RULES),
    *both("create continuous query", "create or replace continuous query", OWNERS, CONTINUOUS,
          after=DROP_CONTINUOUS),
    Case("drop continuous query", "DROP CONTINUOUS QUERY c", OWNERS,
         f"CREATE CONTINUOUS QUERY {CONTINUOUS}", DROP_CONTINUOUS),
    Case("show rules", "SHOW RULES", READERS),
    Case("show alerts", "SHOW ALERTS", READERS),
    Case("show receivers", "SHOW RECEIVERS", ALL),
    Case("show health alerts", "SHOW HEALTH ALERTS", ADMIN),
    Case("show quotas", "SHOW QUOTAS", ALL),
    Case("show cardinality by metric", "SHOW CARDINALITY BY METRIC", READERS),
    Case("show cardinality by label", "SHOW CARDINALITY BY LABEL", READERS),
    Case("alter database", "ALTER DATABASE plant RESET max_series", ADMIN),

    *both("create database", "create ts database", ADMIN, "n", after=DROP_DATABASE),
    *both("drop database", "drop ts database", ADMIN, "n", before="CREATE DATABASE n",
          after=DROP_DATABASE),
    Case("comment on database", "COMMENT ON DATABASE plant IS 'x'", ADMIN),
    *both("alter database", "alter ts database", OWNERS, "plant SET RETENTIONS = 0d"),
    *both("alter database", "alter ts database", OWNERS, "plant SET jit = off"),
    Case("create table", NEW_TABLE, OWNERS, after=DROP_TABLE),
    Case("alter table", "ALTER TABLE n ADD COLUMN w int8", OWNERS, NEW_TABLE, DROP_TABLE),
    Case("alter database", "ALTER DATABASE plant KEEP ROWS FOREVER, 1h FOREVER", OWNERS,
         after="ALTER DATABASE plant DROP HISTORY"),
    *[Case(words, text, allowed, f"{NEW_TABLE} WITH (keep = 'ROWS FOREVER, 1h FOREVER')",
           DROP_TABLE) for words, text, allowed in (
        ("alter table", "ALTER TABLE n KEEP ROWS FOR 9y, 1h FOREVER", OWNERS),
        ("alter table", "ALTER TABLE n DROP HISTORY", OWNERS),
        ("truncate", "TRUNCATE n", WRITERS))],
    Case("drop table", "DROP TABLE n", OWNERS, NEW_TABLE, DROP_TABLE),
    Case("lock", "BEGIN; LOCK t IN ACCESS SHARE MODE", MEMBERS),
    Case("lock", "BEGIN; LOCK t IN ROW EXCLUSIVE MODE", WRITERS),
    Case("create unlogged table", "CREATE UNLOGGED TABLE n (id serial)", OWNERS, after=DROP_TABLE),
    *[Case(words, f"{words} n (id serial); INSERT INTO n VALUES (1); DROP TABLE n", ALL)
      for scope in ("", "local ", "global ")
      for words in (f"create {scope}temp table", f"create {scope}temporary table")],
    Case("create temp table", "CREATE TEMP TABLE n AS SELECT * FROM t; DROP TABLE n", READERS),
    Case("create table", "CREATE TABLE n AS SELECT * FROM t", OWNERS, after=DROP_TABLE),
    *[Case(words, text, allowed, ORDINARY, DROP_TABLE) for words, text, allowed in (
        ("alter table", "ALTER TABLE n ADD w int8 DEFAULT 1 REFERENCES n", OWNERS),
        ("drop table", "DROP TABLE n", OWNERS),
        ("truncate", "TRUNCATE n", WRITERS),
        ("create index", "CREATE INDEX ON n (v)", OWNERS),
        ("create unique index", "CREATE UNIQUE INDEX ON n (v)", OWNERS),
        ("alter index", "ALTER INDEX i RENAME TO j", OWNERS),
        ("drop index", "DROP INDEX i", OWNERS),
        ("reindex", "REINDEX TABLE n", OWNERS),
        ("comment on", "COMMENT ON TABLE n IS 'x'", OWNERS),
        ("create sequence", "CREATE SEQUENCE s OWNED BY n.v", OWNERS),
        ("alter sequence", "ALTER SEQUENCE n_id_seq RESTART", OWNERS),
        ("drop sequence", "DROP SEQUENCE n_id_seq CASCADE", OWNERS),
        ("show create sequence", "SHOW CREATE SEQUENCE n_id_seq", MEMBERS),
        ("insert", "INSERT INTO n (v) VALUES (1)", WRITERS),
        ("", "SELECT last_value FROM n_id_seq", READERS))],
    Case("alter schema public owner to", "ALTER SCHEMA public OWNER TO reader", ALL),
    *for_all("create extension: CREATE EXTENSION timescaledb",
             "alter extension: ALTER EXTENSION timescaledb UPDATE",
             "drop extension: DROP EXTENSION timescaledb"),
    Case("", "SELECT create_hypertable('n', 'ts')", OWNERS, "CREATE TABLE n (ts timestamptz)",
         DROP_TABLE, for_strangers=NOT_FOUND),
    *[Case(words, text, allowed, HYPERTABLE, DROP_TABLE, for_strangers=NOT_FOUND)
      for words, text, allowed in (
        ("", "SELECT add_dimension('n', 'v')", OWNERS),
        ("", "SELECT add_retention_policy('n', interval '1 day')", OWNERS),
        ("", "SELECT delete_job(add_compression_policy('n', interval '1 day'))", OWNERS),
        ("", "SELECT drop_chunks('n', now())", WRITERS),
        ("call", "CALL add_columnstore_policy('n', interval '1 day')", MEMBERS))],
    Case("create view", "CREATE VIEW w AS SELECT * FROM t", OWNERS, after=DROP_VIEW),
    *[Case(words, text, allowed, "CREATE VIEW w AS SELECT v FROM t", DROP_VIEW)
      for words, text, allowed in (
        ("create or replace view", "CREATE OR REPLACE VIEW w AS SELECT v, k FROM t", OWNERS),
        ("alter view", "ALTER VIEW w RENAME v TO x", OWNERS),
        ("drop view", "DROP VIEW w", OWNERS),
        ("show create view", "SHOW CREATE VIEW w", MEMBERS),
        ("", "SELECT * FROM w", READERS))],
    Case("create materialized view", MATERIALIZED, OWNERS, after=DROP_MATERIALIZED),
    *[Case(words, text, allowed, MATERIALIZED, DROP_MATERIALIZED) for words, text, allowed in (
        ("alter materialized view", "ALTER MATERIALIZED VIEW m SET RETENTIONS 9y", OWNERS),
        ("refresh materialized view", "REFRESH MATERIALIZED VIEW m", OWNERS),
        ("drop materialized view", "DROP MATERIALIZED VIEW m", OWNERS),
        ("show create materialized view", "SHOW CREATE MATERIALIZED VIEW m", MEMBERS),
        ("delete", "DELETE FROM m WHERE false", OWNERS),
        ("", "SELECT * FROM m", READERS))],
    Case("show create database", "SHOW CREATE DATABASE plant", MEMBERS),
    *[Case(w, f"{w} t", MEMBERS) for w in (
        "show retentions on table", "show columns from", "show tags from", "show create",
        "show create table", "show cardinality from")],

    Case("set cluster setting", f"SET {RULE} = 'override'", ADMIN),
    Case("reset cluster setting", f"RESET {RULE}", ADMIN),
    Case("alter system set", "ALTER SYSTEM SET max_wal_senders = 9", ADMIN),
    Case("alter system reset", "ALTER SYSTEM RESET max_wal_senders", ADMIN),
    Case("checkpoint", "CHECKPOINT", ADMIN),
    Case("show checkpoints", "SHOW CHECKPOINTS", ADMIN),
    *[Case(w, f"{w} t", ADMIN) for w in ("vacuum", "analyze", "analyse")],

    Case("export into csv", 'EXPORT INTO CSV "nodelocal://1/{unique}" FROM TABLE t', ADMIN),
    # The admin gets as far as the missing file or the empty input.
    *[Case(f"restore {kind}", f"RESTORE {kind} t FROM BACKUP 'nodelocal://1/none'", ADMIN,
           result="58P01") for kind in ("table", "view", "materialized view", "database")],
    Case("import database", 'IMPORT DATABASE CSV DATA ("nodelocal://1/none")', ADMIN,
         result="58P01"),
    Case("import table", 'IMPORT TABLE CREATE USING "nodelocal://1/none/meta.sql"', ADMIN,
         result="58P01"),
    Case("import into", 'IMPORT INTO t CSV DATA ("nodelocal://1/none")', ADMIN, result="58P01"),
    Case("export into csv stdout", "EXPORT INTO CSV STDOUT FROM TABLE t", READERS),
    Case("export into csv stdout", "EXPORT INTO CSV STDOUT FROM DATABASE plant", READERS),
    Case("export into parquet", 'EXPORT INTO PARQUET "nodelocal://1/p{unique}" FROM TABLE t',
         ADMIN),
    Case("export into parquet stdout", "EXPORT INTO PARQUET STDOUT FROM TABLE t", READERS),
    Case("import from stdin", "IMPORT FROM STDIN INTO t", WRITERS, result="22P04"),

    *both("create user", "create role", ADMIN, "n PASSWORD 'n'", after=DROP_USER),
    *both("drop user", "drop role", ADMIN, "n", before=NEW_USER, after=DROP_USER),
    *both("alter user", "alter role", ALL, "{user} PASSWORD 's3cret-of-{user}'"),
    Case("alter user", "ALTER USER admin PASSWORD 's3cret-of-admin'", ADMIN),
    Case("alter user", "ALTER USER {user} SUPERUSER", ADMIN),
    Case("alter user", "ALTER USER {user} RESET lock_timeout", ALL),
    Case("alter user", "ALTER USER {user} RESET max_statement_time", ADMIN),
    Case("alter user", "ALTER USER {user} CONNECTION LIMIT -1", ADMIN),
    Case("grant", "GRANT SELECT ON DATABASE plant TO reader", ADMIN),
    Case("grant", "GRANT admin TO {user}", ADMIN),
    Case("revoke", "REVOKE DELETE ON DATABASE plant FROM reader", ADMIN),
    Case("create token", "CREATE TOKEN n", ALL, after="DROP TOKEN IF EXISTS n FOR {user}"),
    Case("drop token", "DROP TOKEN IF EXISTS n FOR admin", ADMIN),
]
