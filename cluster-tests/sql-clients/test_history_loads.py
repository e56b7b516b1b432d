# SPDX-License-Identifier: Apache-2.0
"""After the load of a dump, history counts the table's own data, or warns that it does not.

    test_history_loads.py PROGRAMS [unittest arguments]
"""

import itertools
import unittest

import psycopg

from harness import SqlCluster, take_programs

PROGRAMS = take_programs()
COLUMNS = "CREATE TABLE t (ts timestamptz, k text, v int, line int"
HYPERTABLE = f"{COLUMNS}) WITH (tsdb.hypertable, tsdb.segmentby = 'k')"
REPLACING = f"{COLUMNS}, PRIMARY KEY (ts, k))"
KEEP_HOURS = "ALTER TABLE t KEEP ROWS FOR 100y, 1h FOR 100y"
KEEP = f"{KEEP_HOURS}, 1d FOREVER"
SHORT_KEEP = ("ALTER TABLE t KEEP ROWS FOR 1d, 1h FOR 2d, 1d FOREVER",
              "ALTER TABLE t SET (retention_start = '2020-01-01Z')")
NEW_TAG = "ALTER TABLE t SET (tsdb.segmentby = 'k, line')"
REWRITE = "ALTER TABLE t ALTER v TYPE int USING v + 0"
LEVELS = "1h", "1d"
ENTRIES_AT = 17  # in a census; see dump_census.h


def rows(*times, k="a", v=1):
    return "INSERT INTO t VALUES " + ", ".join(f"('2025-01-01 {t}', '{k}', {v}, 3)" for t in times)


def purge(time="24:00"):
    return f"DELETE FROM t WHERE ts < '2025-01-01 {time}'"


def without_census(record):
    return record[ENTRIES_AT + 1 + record[ENTRIES_AT]:] if record.startswith(b"C") else record


def without_gap(record):
    return None if without_census(record).startswith(b"G") else record


class Loads(unittest.TestCase):
    numbers = itertools.count()

    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(SqlCluster(PROGRAMS, 1))

    def new_database(self, *statements):
        name = f"d{next(self.numbers)}"
        self.node.psql(f"CREATE DATABASE {name}")
        self.connection = self.enterContext(
            psycopg.connect(self.node.dsn(0, name), autocommit=True))
        self.warnings = []
        self.connection.add_notice_handler(lambda notice: self.warnings.extend(
            [notice.message_primary] * (notice.severity == "WARNING")))
        for statement in statements:
            if callable(statement):
                statement()
            else:
                self.connection.execute(statement)

    def await_expiry(self):
        hours = "SELECT time_bucket('1h', ts), count(*) FROM t GROUP BY 1"
        self.node.wait("the expiry of the hours", lambda: self.connection.execute("CHECKPOINT")
                       and self.ask(hours)[0][0].hour == 0)

    def ask(self, text):
        self.warnings = []
        return self.connection.execute(text).fetchall()

    def dump(self):
        self.rows = self.ask("TABLE t")
        self.records = {width: self.ask(f"""SELECT export_buckets('"t@{width}"')""")
                        for width in LEVELS}

    def load(self, levels=LEVELS, edit=bytes):
        self.connection.cursor().executemany("INSERT INTO t VALUES (%s, %s, %s, %s)", self.rows)
        for width in levels:
            for record in filter(None, (edit(record) for record, in self.records[width])):
                with self.connection.cursor().copy(
                        f'COPY "t@{width}" ("stored buckets") FROM STDIN') as copy:
                    copy.write_row([record])
        self.connection.commit()

    def count(self):
        return self.ask("SELECT count(*) FROM t WHERE ts > '-infinity'")[0][0]

    def check(self, outcome, *statements, **options):
        """The outcome is "refused", "gap", or a count that comes without a warning."""
        with self.subTest(statements[1:], **options):
            self.new_database(*statements)
            if outcome == "refused":
                self.assertRaises(psycopg.errors.ActiveSqlTransaction, self.load, **options)
                self.connection.rollback()
                return
            self.load(**options)
            for statement in "SELECT 1", purge():
                self.connection.execute(statement)
                count = self.count()
                self.assertEqual("gap" if self.warnings else count, outcome, self.warnings)

    def test_a_load_sees_the_changes_of_its_transaction(self):
        self.new_database(HYPERTABLE, KEEP, rows("1:10", "1:30"), purge())
        self.dump()
        other = "INSERT INTO t VALUES ('2025-02-01', 'z', 1, 3), ('2025-02-01', 'y', 1, 3)"
        for change, left in (("DELETE FROM t WHERE k = 'z'", 1),
                             ("UPDATE t SET v = 2 WHERE ts > '2025-01-20'", 2)):
            self.check("gap", HYPERTABLE, KEEP, other, rows("1:20"), "BEGIN", change)
            self.check(3 + left, HYPERTABLE, KEEP, other, rows("1:40"), purge(), "BEGIN", change)
        for change in "TRUNCATE t", "DELETE FROM t WHERE k = 'a'":
            self.check(2, HYPERTABLE, KEEP, rows("1:20"), "BEGIN", change)
            self.check(2, HYPERTABLE, KEEP, rows("1:40"), purge(), "BEGIN", change)
        for changes in (("BEGIN", KEEP), (KEEP, "BEGIN", REWRITE),
                        (f"{KEEP} EXCEPT (line)", "BEGIN", KEEP)):
            self.check("gap", HYPERTABLE, rows("1:20"), *changes)
            self.check(3, HYPERTABLE, rows("1:40"), *changes)
            self.check(2, HYPERTABLE, *changes)
        frozen = HYPERTABLE, KEEP, rows("1:40"), purge(), "BEGIN"
        for changes in [REWRITE], [REWRITE, other, "DELETE FROM t WHERE ts > '2025-01-20'"]:
            self.check(3, *frozen, *changes)
            self.check("gap", HYPERTABLE, KEEP, rows("0:10", "1:20"), purge("1:00"), "BEGIN",
                       *changes)
        self.check(2, *frozen, "DROP TABLE t", HYPERTABLE, KEEP)

    def test_rows_pass_for_the_rest_of_a_purge_only_if_they_fit_the_dump(self):
        for table in HYPERTABLE, REPLACING:
            self.new_database(table, KEEP, rows("1:10", "1:30", "2:10", "2:30"),
                              rows("2:15", v=5), purge("2:20"))
            self.dump()
            self.check(5, table, KEEP, edit=without_census)
            self.check("gap", table, KEEP, rows("2:25", v=9), edit=without_census)
            self.rows = []
            self.check("gap", table, KEEP, rows("1:30"), edit=without_census)
        self.check("gap", REPLACING, KEEP, rows("2:30", v=2), edit=without_census)

    def test_own_rows_do_not_pass_for_those_that_a_new_tag_has_moved(self):
        for time, edit in ("1:20", bytes), ("1:20", without_gap), ("2:00", bytes):
            self.new_database(HYPERTABLE, KEEP, rows("1:10", "1:30"), purge(time), NEW_TAG)
            self.dump()
            self.check(2, HYPERTABLE, NEW_TAG, KEEP, edit=edit)
            self.check(3, HYPERTABLE, NEW_TAG, KEEP, rows("2:40"), edit=edit)
            for k in "ab":
                self.check("gap", HYPERTABLE, NEW_TAG, KEEP, rows("1:40", k=k), edit=edit)

    def test_finer_buckets_join_the_level_that_a_dump_freezes(self):
        self.new_database(HYPERTABLE, rows("1:10", "3:30"), rows("1:10", k="b"), *SHORT_KEEP,
                          self.await_expiry)
        self.dump()
        for levels in LEVELS, LEVELS[::-1]:
            self.check(3, HYPERTABLE, KEEP, levels=levels)
            self.check(6, HYPERTABLE, KEEP, *(rows("5:00", k=k) for k in "abc"), purge(),
                       levels=levels)
            self.check("gap", HYPERTABLE, KEEP, rows("2:00"), purge(), levels=levels)
        own = rows("5:00", k="b"), rows("5:00", k="c"), purge()
        self.check(5, HYPERTABLE, KEEP, *own, edit=without_census)
        self.check(5, HYPERTABLE, KEEP, *own, "BEGIN", levels=LEVELS[::-1])
        self.check("refused", HYPERTABLE, KEEP_HOURS, *own, "BEGIN", KEEP)

    def test_a_dump_meets_a_level_that_only_the_table_has_frozen(self):
        self.new_database(HYPERTABLE, KEEP, rows("1:10", "3:30"), purge())
        self.dump()
        self.check(2, HYPERTABLE, *SHORT_KEEP)
        self.check(3, HYPERTABLE, rows("5:00"), *SHORT_KEEP, self.await_expiry)
        self.check("gap", HYPERTABLE, rows("2:00"), *SHORT_KEEP, self.await_expiry)
        self.check("gap", HYPERTABLE, rows("5:00", k="b"), *SHORT_KEEP, self.await_expiry, KEEP,
                   levels=LEVELS[::-1])

    def test_finer_buckets_of_the_dump_itself_count_once(self):
        self.new_database(
            HYPERTABLE, rows("1:10", "3:30", "5:00"),
            "CREATE MATERIALIZED VIEW days AS"
            " SELECT time_bucket('1d', ts), k, count(*) FROM t GROUP BY 1, 2",
            "SELECT drop_chunks('t', timestamptz '2025-01-01 2:00')", KEEP,
            "SELECT drop_chunks('t', timestamptz '2025-01-02')",
            "ALTER TABLE t LOAD HISTORY FROM days")
        self.dump()
        for levels, edit in itertools.product((LEVELS, LEVELS[::-1]), (bytes, without_census)):
            self.check(3, HYPERTABLE, KEEP, levels=levels, edit=edit)


if __name__ == "__main__":
    unittest.main()
