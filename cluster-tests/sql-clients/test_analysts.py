# SPDX-License-Identifier: Apache-2.0
"""Statements in the shapes that DuckDB's postgres extension, Metabase and Grafana's builder send.

The programs do not run.
"""

import fixture

fixture.need_modules("psycopg")
import psycopg  # noqa: E402

RELATIONS = """
CREATE TABLE plain AS TABLE readings;
CREATE TABLE hyper (ts timestamptz NOT NULL, temp float8, host text) WITH (tsdb.hypertable);
INSERT INTO hyper SELECT ts, temp, host FROM readings;
CREATE MATERIALIZED VIEW hourly WITH (timescaledb.continuous) AS
SELECT time_bucket('1 hour', ts) AS ts, host, max(temp) AS temp FROM readings GROUP BY 1, 2;
CHECKPOINT; ANALYZE"""
NAMES = {"readings", "plain", "hyper", "hourly"}
DUCKDB_ATTACH = """
SELECT version(), (SELECT count(*) FROM pg_settings WHERE name LIKE 'rds%');
BEGIN TRANSACTION ISOLATION LEVEL REPEATABLE READ READ ONLY;
SELECT enumlabel FROM pg_enum JOIN pg_type t ON t.oid = enumtypid ORDER BY enumsortorder;
SELECT attname FROM pg_type JOIN pg_attribute ON attrelid = typrelid WHERE typtype = 'c';
SELECT n.oid, tablename, indexname FROM pg_indexes JOIN pg_namespace n ON nspname = schemaname"""
DUCKDB_TABLES = """
SELECT relname, relpages, attndims, attnotnull AS notnull, NULL kind, NULL fields
FROM pg_class c JOIN pg_attribute ON attrelid = c.oid
WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'v', 'm') AND attnum > 0
UNION ALL
SELECT relname, NULL, NULL, NULL, contype, conkey
FROM pg_class c JOIN pg_constraint ON conrelid = c.oid WHERE contype IN ('p', 'u')"""


class Analysts(fixture.ClientTest):
    def setUp(self):
        super().setUp()
        self.query(RELATIONS)

    def test_duckdb_scans_each_kind_of_table_after_a_checkpoint(self):
        """DuckDB adds a range of ctids to the scan of a table that has pages."""
        connection = self.enterContext(psycopg.connect(self.dsn, autocommit=True))
        for text in DUCKDB_ATTACH.split(";"):
            connection.execute(text)
        pages = {row[0]: row[1] for row in connection.execute(DUCKDB_TABLES) if row[1] is not None}
        self.assertEqual(set(pages), NAMES)
        self.assertTrue(all(pages[name] > 0 for name in ("readings", "plain", "hyper")), pages)
        for name in NAMES:
            with connection.cursor().copy(f"""
COPY (SELECT "ts", "temp", "host"::VARCHAR, NULL FROM "public"."{name}"
      WHERE ctid BETWEEN '(0,0)'::tid AND '(4294967295,0)'::tid
      AND "host" COLLATE "C" > 'a' AND ("temp" < '0' AND "ts" IS DISTINCT FROM NULL) LIMIT 5)
TO STDOUT (FORMAT "binary");""") as copy:
                copy.set_types(["timestamptz", "float8", "text", "text"])
                self.assertEqual(list(copy.rows()), [(fixture.at(0), -4.0, "b", None)], name)

    def test_duckdb_counts_each_row_once_in_ranges_of_pages(self):
        self.query("INSERT INTO plain SELECT plain.* FROM plain, generate_series(1, 100)")
        connection = self.enterContext(psycopg.connect(self.dsn))
        for name in NAMES:
            count = 0
            for low, high in (0, 1), (1, 2), (2, 4294967295):
                with connection.cursor().copy(f"""
COPY (SELECT NULL FROM "public"."{name}" WHERE ctid BETWEEN '({low},0)'::tid AND '({high},0)'::tid)
TO STDOUT (FORMAT "binary");""") as copy:
                    list(copy)
                count += copy.cursor.rowcount
            self.assertEqual(str(count), self.query(f"SELECT count(*) FROM {name}"), name)

    def test_duckdb_learns_that_it_cannot_share_a_snapshot(self):
        connection = self.enterContext(psycopg.connect(self.dsn, autocommit=True))
        _, snapshot, receivers = connection.execute("""
SELECT pg_is_in_recovery(), pg_export_snapshot(), (SELECT count(*) FROM pg_stat_wal_receiver)
""").fetchone()
        self.assertEqual(receivers, 1)
        with self.assertRaises(psycopg.errors.FeatureNotSupported):
            connection.execute(f"SET TRANSACTION SNAPSHOT '{snapshot}'")

    def test_duckdb_gets_no_snapshot_to_import(self):
        """Since 1.5, each further connection imports the snapshot unless its name is empty."""
        self.assertEqual(self.query("SELECT pg_export_snapshot() = ''"), "t")

    def test_duckdb_deletes_by_ctid_with_the_option_of_the_manual(self):
        connection = self.enterContext(psycopg.connect(self.dsn, options="-cfdw_compatibility=on"))
        with connection.cursor().copy("""
COPY (SELECT ctid FROM "public"."plain" WHERE ctid BETWEEN '(0,0)'::tid AND '(4294967295,0)'::tid
      AND "temp" < '0') TO STDOUT (FORMAT "binary");""") as copy:
            listed = [f"'({int.from_bytes(tid[:4])},{int.from_bytes(tid[4:])})'"
                      for tid, in copy.rows()]
        deleted = connection.execute(
            f'DELETE FROM "public".plain WHERE ctid IN ({",".join(listed)}) RETURNING temp')
        self.assertEqual(deleted.fetchall(), [(-4.0,)])

    def test_metabase_samples_each_kind_of_table(self):
        for name in NAMES:
            self.assertEqual(self.query(";".join(
                f'SELECT count(*) > 0 FROM "public"."{name}" TABLESAMPLE SYSTEM ({share})'
                for share in (0, 100))), "f\nt", name)

    def test_grafana_lists_a_continuous_aggregate(self):
        self.assertEqual(self.query("""
SELECT table_type, column_name, data_type FROM information_schema.tables
JOIN information_schema.columns USING (table_name) JOIN information_schema.views USING (table_name)
WHERE table_name = 'hourly' AND ordinal_position = 3"""), "VIEW|temp|double precision")


if __name__ == "__main__":
    fixture.main()
