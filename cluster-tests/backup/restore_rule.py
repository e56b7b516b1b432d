# SPDX-License-Identifier: Apache-2.0
"""RESTORE never guesses: restore_rule.py PROGRAMS [unittest options]

Each restore() follows a dry run, which must predict its result and its warnings.
"""

import itertools
import shutil
import signal
import subprocess
import unittest

import psycopg

from harness import SqlCluster, ended_series
from harness.upgrade_cluster import UpgradeCluster, released
from restore_statement import FLAGS, HYPERTABLE, PROGRAMS, PURGE, Case

METERS = ("CREATE TABLE t (ts timestamptz, v int, w int) TAGS (k text NOT NULL, g text)"
          " PRIMARY TAGS (k)")
KEYLESS = "CREATE TABLE t (ts timestamptz, v int, w int, k text)"
ONE = "INSERT INTO t (ts, k) VALUES ('epoch', '{}')"
KEEP = "ALTER TABLE t KEEP ROWS FOR 100y, 1h FOREVER"
VIEW = ("CREATE MATERIALIZED VIEW hours AS SELECT time_bucket('1h', ts), k, sum(v) FROM t"
        " GROUP BY 1, 2")
PAIRS = ["CREATE TABLE t (id int PRIMARY KEY, a text, b text)",
         "INSERT INTO t SELECT i, 'A', 'B' FROM generate_series(1, 20) i"]
SWAP = [f"ALTER TABLE t RENAME {old} TO {new}" for old, new in ("ax", "ba", "xb")]
REWRITE = "ALTER TABLE t ADD z int DEFAULT 1"


def fill(series, minute=0):
    """A row in each hour of three days."""
    return (f"INSERT INTO t (ts, k, v, w) SELECT to_timestamp(i * 3600 + {minute * 60}),"
            f" '{series}', 1, 2 FROM generate_series(0, 71) i")


class RuleCase(Case):
    def saved(self):
        return f"TABLE t FROM BACKUP '{self.back_up()}'"

    def refuses(self, state, rest, text):
        before = self.sql("SHOW TABLES"), self.sql("SHOW CREATE TABLE t"), self.contents()
        for suffix in (" DRY RUN", ""):
            self.fails(state, f"RESTORE {rest}{suffix}", f"(?s){text}.* AS")
        self.assertEqual(
            (self.sql("SHOW TABLES"), self.sql("SHOW CREATE TABLE t"), self.contents()), before)

    def counts(self, column="*", table="t", is_whole=True):
        self.warnings.clear()
        rows = self.sql(f"SELECT k, count({column}) FROM {table} WHERE ts > '-infinity' GROUP BY k")
        self.assertEqual(not self.warnings, is_whole, self.warnings)
        return dict(rows)

    def backup_of_other_site(self, *statements):
        path = f"{self.backups}/{self.database}-other"
        with SqlCluster(PROGRAMS, 1, FLAGS) as other:
            other.psql(f"CREATE DATABASE {self.database}")
            for statement in statements:
                other.psql(statement, 0, self.database)
            other.run("--timeout=60s", "backup", path)
        return f"TABLE t FROM BACKUP '{path}'"


class Identity(RuleCase):
    def test_a_table_gets_its_own_rows_under_the_name_of_another(self):
        self.sql(*PAIRS, "CREATE TABLE u (LIKE t INCLUDING ALL)", "INSERT INTO u VALUES (99)")
        backup = self.saved()
        self.mistake("TRUNCATE u")
        self.sql("ALTER TABLE t RENAME TO former", "ALTER TABLE u RENAME TO t")
        self.assertEqual(self.restore(), {"t": (False, 1, 0)})
        self.assertEqual(self.restore(backup), {"t": (False, 0, 1)})
        self.assertEqual(self.restore("TABLE t AS copy"), {"copy": (True, 1, 0)})

    def test_two_old_tables_do_not_become_one(self):
        self.sql(*PAIRS, "CREATE TABLE u (LIKE t INCLUDING ALL)", "INSERT INTO u VALUES (99)")
        self.mistake("ALTER TABLE t RENAME TO former; ALTER TABLE u RENAME TO t; DROP TABLE former")
        self.refuses("42P07", f"DATABASE {self.database}", 'that was "u"')
        self.assertEqual(self.restore("TABLE t AS former"), {"former": (True, 20, 0)})

    def test_restored_and_renamed_relations_do_not_return_again(self):
        self.sql(*PAIRS, "CREATE VIEW v AS TABLE t")
        self.mistake("DROP TABLE t CASCADE")
        self.restore()
        self.sql("ALTER TABLE t RENAME TO u", "ALTER VIEW v RENAME TO w")
        self.assertEqual(self.restore(f"DATABASE {self.database}"),
                         {"u": (False, 0, 20), "w": (False, 0, 0)})

    def test_a_later_drop_under_another_name_is_reported(self):
        self.sql(*PAIRS)
        self.mistake("TRUNCATE t")
        self.sql("INSERT INTO t VALUES (99)", "ALTER TABLE t RENAME TO u")
        self.mistake("DROP TABLE u")
        self.fails("55000", "RESTORE TABLE t", 'renamed to "u" and dropped')
        self.assertEqual(self.restore("TABLE t AS copy"), {"copy": (True, 20, 0)})
        self.said('a later change needs FROM CHECKPOINT.*"u"')
        self.assertEqual(self.restore("TABLE u"), {"u": (True, 1, 0)})

    def test_a_later_delete_under_another_name_is_reported(self):
        self.sql(*PAIRS)
        self.mistake("TRUNCATE t")
        self.sql("INSERT INTO t VALUES (99)", "ALTER TABLE t RENAME TO u")
        self.mistake("DELETE FROM u")
        for _ in range(2):  # the second run finds the table that the first has created
            self.restore("TABLE t")
            self.said('a later change needs FROM CHECKPOINT.*"u"')

    def test_columns_are_followed_through_renames_and_rewrites(self):
        self.sql(*PAIRS, "CREATE VIEW v AS SELECT DISTINCT a FROM t", "CREATE INDEX i ON t (a)")
        backup = self.saved()
        self.sql("DELETE FROM t WHERE id > 5", "DROP VIEW v", "DROP INDEX i", *SWAP, REWRITE)
        self.restart(0)
        self.connect(0)
        self.assertEqual(self.restore(backup)["t"], (False, 15, 5))
        self.said("cannot restore constraint.*CREATE INDEX i")
        self.assertEqual(self.sql("SELECT DISTINCT t.a, b, v.a FROM t, v"), [("B", "A", "A")])

    def test_a_dry_run_predicts_which_constraints_cannot_come_back(self):
        self.sql("CREATE TABLE t (id int PRIMARY KEY, a int UNIQUE, b int UNIQUE, c int UNIQUE,"
                 " d int CHECK (d > 0))",
                 "INSERT INTO t SELECT i, i, i, i, i FROM generate_series(1, 20) i")
        backup = self.saved()
        self.sql(*(f"ALTER TABLE t DROP CONSTRAINT t_{name}"
                   for name in ("a_key", "b_key", "c_key", "d_check")),
                 "DELETE FROM t WHERE id > 5", "INSERT INTO t VALUES (21, 1, 20, 21, 0)")
        self.assertEqual(self.restore(backup), {"t": (False, 15, 5)})
        self.assertEqual(sorted(text.split('"')[1] for text in self.warnings),
                         ["t_a_key", "t_b_key", "t_d_check"])

    def test_a_conversion_is_refused_before_anything_changes(self):
        self.sql(METERS, fill("a"), VIEW)
        backup, before = self.saved(), self.contents()
        self.sql("ALTER TABLE t DROP v CASCADE", "ALTER TABLE t ALTER w TYPE int USING w * 1000")
        self.refuses("42804", backup, "converted values")
        self.refuses("42804", backup.replace("TABLE t", f"DATABASE {self.database}"), "converted")
        self.restore(backup.replace("TABLE t", "TABLE t AS copy"))
        self.assertEqual(self.contents("copy"), before)

    def test_a_required_column_is_refused_before_anything_changes(self):
        self.sql(*PAIRS)
        backup = self.saved()
        self.sql("TRUNCATE t", "ALTER TABLE t DROP a, ADD n int NOT NULL")
        self.refuses("23502", backup, 'column "n"')

    def test_a_new_table_with_a_recorded_rewrite_needs_no_warning(self):
        self.sql(*PAIRS)
        backup = self.saved()
        self.sql("DROP TABLE t", PAIRS[0], REWRITE)
        self.assertEqual((self.restore(backup), self.warnings), ({"t": (False, 20, 0)}, []))

    def test_a_default_that_went_with_its_sequence_is_reported(self):
        self.sql("CREATE SEQUENCE q", "CREATE TABLE t (id int DEFAULT nextval('q'))")
        backup = self.saved()
        self.sql("DROP SEQUENCE q CASCADE")
        self.restore(backup)
        self.said('"id" of "t" took its default from sequence "q"')

    def test_values_that_no_longer_fit_are_refused_before_anything_changes(self):
        self.sql(METERS.replace("w int", "w text"),
                 "INSERT INTO t (ts, w, k) VALUES ('epoch', 'äöü', 'äöü')")
        backup = self.saved()
        fitting = METERS.replace("w int", "w varchar(3)").replace("k text", "k varchar(6)")
        for state, old, new in (("22001", "(3)", "(2)"), ("22001", "(6)", "(2)"),
                                ("23502", "v int", "v int NOT NULL"),
                                ("23502", "g text", "g text NOT NULL")):
            self.sql("DROP TABLE t", fitting.replace(old, new))
            self.refuses(state, backup, "for its column")
        self.sql("DROP TABLE t", fitting)
        self.assertEqual(self.restore(backup), {"t": (False, 1, 0)})


class Rows(RuleCase):
    def test_a_hypertable_without_a_key_gets_no_row_twice(self):
        self.sql(HYPERTABLE, "INSERT INTO t SELECT to_timestamp(i), 'h', i, 'n'"
                 " FROM generate_series(1, 50) i")
        backup = self.saved()
        self.mistake("DROP TABLE t")
        self.restore()
        self.sql("ALTER TABLE t DROP note")
        for _ in range(2):
            self.assertEqual(self.restore(backup), {"t": (False, 0, 50)})
        self.sql("UPDATE t SET v = 0 WHERE v = 7")
        self.refuses("55000", backup, "no key")
        self.mistake("UPDATE t SET v = -v")
        self.refuses("55000", backup, "no key")

    def test_an_ordinary_table_without_a_key_tells_new_rows_from_updated_ones(self):
        self.sql("CREATE TABLE t AS SELECT generate_series(1, 50) AS n")
        backup = self.saved()
        self.sql("DELETE FROM t WHERE n > 40", "INSERT INTO t VALUES (99)")
        self.assertEqual(self.restore(backup), {"t": (False, 10, 40)})
        self.said("1 live rows that match no old one")
        self.sql("UPDATE t SET n = 0 WHERE n = 7")
        self.refuses("55000", backup, "no key")

    def test_rows_that_an_update_has_moved_are_not_doubled(self):
        hosts = "INSERT INTO t SELECT to_timestamp(i), 'h' FROM generate_series(1, 50) i"
        for table, change in (([METERS, fill("a")], "k = 'b'"), (PAIRS, "id = -id"),
                              ([HYPERTABLE, hosts], "time = time + interval '1 day'")):
            self.sql("DROP TABLE IF EXISTS t", *table)
            backup, count = self.saved(), self.value("SELECT count(*) FROM t")
            self.mistake(f"UPDATE t SET {change}")
            self.refuses("55000", "TABLE t", "precedes an update")
            self.refuses("55000", f"DATABASE {self.database}", "(twice|precedes an update)")
            self.refuses("55000", backup, f"up to {count} rows twice")

    def test_a_small_update_of_a_key_is_known_without_kept_checkpoints(self):
        self.sql("SET CLUSTER SETTING ts.checkpoint.keep = 0", *PAIRS)
        self.addCleanup(self.cluster.psql, "RESET CLUSTER SETTING ts.checkpoint.keep")
        backup = self.saved()
        self.sql("UPDATE t SET id = 99, a = 'x' WHERE id = 1", REWRITE, "CHECKPOINT")
        self.restart(0)
        self.connect(0)
        self.refuses("55000", backup, "up to 1 rows twice")
        self.sql("DELETE FROM t WHERE id = 99")
        self.assertEqual(self.restore(backup), {"t": (False, 1, 19)})

    def test_updates_that_double_nothing_do_not_prevent_a_restore(self):
        self.sql(*PAIRS, "UPDATE t SET id = -id")
        backup = self.saved()
        self.sql("UPDATE t SET id = id, a = 'x'", "DELETE FROM t WHERE id < -5", REWRITE, PAIRS[1])
        self.assertEqual(self.restore(backup), {"t": (False, 15, 5)})
        for loss in (["TRUNCATE t"], ["DROP TABLE t", METERS]):
            self.sql("DROP TABLE t", METERS, fill("a"))
            backup = self.saved()
            self.sql("UPDATE t SET k = 'b'", *loss, fill("b"))
            self.assertEqual(self.restore(backup), {"t": (False, 72, 0)})

    def test_updates_of_new_rows_do_not_prevent_a_restore(self):
        for create in METERS, KEYLESS, KEYLESS.replace(")", ", PRIMARY KEY (k))"):
            losses = [["TRUNCATE t"], ["DROP TABLE t", create], ["DELETE FROM t WHERE k = 'a'"]]
            for loss in losses[:2] if create == METERS else losses:
                self.sql("DROP TABLE IF EXISTS t", create, ONE.format("a"))
                backup = self.saved()
                self.sql(*loss, ONE.format("b"), "UPDATE t SET k = 'c'")
                self.assertEqual(self.restore(backup), {"t": (False, 1, 0)})

    def test_an_update_of_a_row_that_was_inserted_again_is_reported(self):
        self.sql(METERS, ONE.format("a"))
        backup = self.saved()
        self.sql("TRUNCATE t", ONE.format("a"), "UPDATE t SET k = 'b'")
        self.restore(backup)
        self.said("has a row twice if .* inserted it again")

    def test_updates_of_rows_that_came_back_prevent_a_restore(self):
        for create, by_hand in itertools.product((METERS, KEYLESS), (False, True)):
            self.sql("DROP TABLE IF EXISTS t", create, fill("a"))
            backup = self.saved()
            self.sql("TRUNCATE t", fill("a") if by_hand else f"RESTORE {backup}",
                     "UPDATE t SET k = 'b'" + " WHERE ts = 'epoch'" * by_hand)
            self.refuses("55000", backup, "(no key|rows twice)")

    def test_an_update_of_one_of_two_equal_rows_is_noticed(self):
        self.sql("CREATE TABLE t AS SELECT generate_series(1, 2) AS id, 1 AS n")
        backup = self.saved()
        self.sql("UPDATE t SET n = 2 WHERE id = 1", "ALTER TABLE t DROP id")
        self.refuses("55000", backup, "no key")

    def test_a_moved_row_that_has_expired_is_not_counted_twice(self):
        for summary in KEEP, VIEW:
            self.sql("DROP TABLE IF EXISTS t", METERS, summary, fill("a"))
            backup = self.saved()
            self.sql("UPDATE t SET k = 'b' WHERE ts = 'epoch'", PURGE.format(2))
            self.refuses("55000", backup, "rows twice")

    def test_a_refusal_after_an_update_names_the_earlier_loss(self):
        self.sql(*PAIRS)
        self.mistake("TRUNCATE t")
        source = f"FROM CHECKPOINT {max(row[0] for row in self.sql('SHOW CHECKPOINTS'))}"
        self.sql("INSERT INTO t VALUES (99)")
        self.mistake("UPDATE t SET a = 'x'")
        self.fails("55000", "RESTORE TABLE t", f"{source} for the rows")
        self.assertEqual(self.restore(f"TABLE t {source}"), {"t": (False, 20, 0)})

    def test_two_sources_do_not_bring_two_versions_of_a_row(self):
        for loss, order in itertools.product(("TRUNCATE t", "DROP TABLE t"), (1, -1)):
            self.sql("DROP TABLE IF EXISTS t", METERS, fill("a"))
            first, second = [self.saved(), "TABLE t"][::order]
            self.sql("UPDATE t SET k = 'b'")
            self.mistake(loss)
            self.restore(first)
            self.refuses("55000", second, "rows twice")

    def test_rows_that_a_rewrite_has_rounded_are_not_doubled(self):
        for column, types in (("v", ("int", "float8")),
                              ("time", ("timestamptz(0)", "timestamptz"))):
            self.sql("DROP TABLE IF EXISTS t", HYPERTABLE.replace("int8", "float8"),
                     "INSERT INTO t VALUES (to_timestamp(0.25), 'h', 1.25)")
            backup = self.saved()
            self.sql(*(f"ALTER TABLE t ALTER {column} TYPE {name}" for name in types))
            self.refuses("55000", backup, "(no key|rows twice)")

    def test_a_rewrite_of_no_rows_does_not_hide_their_truncation(self):
        for table in (["CREATE TABLE t AS SELECT 1 AS w"], [METERS, KEEP, fill("a")],
                      [METERS, fill("a"), VIEW, PURGE.format(2)]):
            self.sql("DROP TABLE IF EXISTS t, copy", *table)
            before = self.contents()
            self.mistake("TRUNCATE t")
            self.mistake("ALTER TABLE t ALTER w TYPE int USING w * 2")
            self.restore("TABLE t AS copy")
            self.assertEqual(self.contents("copy"), before)

    def test_a_repeated_truncation_does_not_hide_the_first(self):
        for definition in ([METERS, fill("a")], [KEYLESS, fill("a")],
                           [KEYLESS, "SELECT create_hypertable('t', 'ts', 'k', 1)", fill("a")],
                           [METERS, KEEP, fill("a"), 'REFRESH MATERIALIZED VIEW "t@1h"'],
                           [METERS, VIEW, fill("a"), "REFRESH MATERIALIZED VIEW hours"]):
            self.sql(*definition)
            self.mistake("TRUNCATE t")
            self.mistake("TRUNCATE t")
            self.mistake("TRUNCATE t")
            self.assertEqual(self.restore()["t"], (False, 72, 0), definition)
            self.assertEqual(self.warnings, [], definition)
            self.assertEqual(self.restore(f"DATABASE {self.database}")["t"], (False, 0, 72))
            self.mistake("DROP TABLE t CASCADE")

    def test_the_frozen_buckets_of_a_view_are_no_loss_of_a_truncation(self):
        self.sql(METERS, VIEW, fill("a"), PURGE.format(1))
        before = self.contents("t", "hours")
        self.mistake("TRUNCATE t")
        self.mistake("TRUNCATE t")
        self.assertEqual(self.restore()["t"], (False, 48, 0))
        self.assertEqual(self.contents("t", "hours"), before)

    def test_an_emptied_table_does_not_stand_in_for_a_dropped_one(self):
        self.sql(METERS, fill("a"), VIEW, "REFRESH MATERIALIZED VIEW hours",
                 "CREATE TABLE u AS SELECT 1 AS n")
        self.mistake("DROP TABLE t CASCADE")
        self.sql(METERS, VIEW, ONE.format("b"), "DELETE FROM t WHERE v IS NULL")
        self.mistake("DROP TABLE u")
        self.restore(f"DATABASE {self.database}")
        self.said('dropped before the checkpoint do not come back: ("t", "hours"|"hours", "t")')
        self.sql(ONE.format("c"))
        self.restore(f"DATABASE {self.database}")
        self.assertNotRegex("\n".join(self.warnings), "do not come back")

    def test_a_copy_with_history_resumes_after_an_update_of_the_original(self):
        self.sql(METERS, KEEP, fill("a"), fill("b"), PURGE.format(1))
        copy = self.saved().replace("TABLE t", "TABLE t AS copy")
        self.sql("UPDATE t SET k = 'c' WHERE k = 'a'")
        self.restore(copy)
        self.sql("DELETE FROM copy WHERE ts >= to_timestamp(2 * 86400) AND v = 1")
        self.assertEqual(self.restore(copy)["copy"], (False, 48, 48))
        self.assertEqual(self.counts(table="copy"), {"a": 72, "b": 72})

    def test_the_history_of_a_later_source_does_not_count_a_moved_row_twice(self):
        for loss, target, day in itertools.product(("TRUNCATE t", "DROP TABLE t"),
                                                   ("TABLE t", "TABLE t AS copy"), (2, 3)):
            with self.subTest(loss=loss, target=target, day=day):
                self.sql("DROP TABLE IF EXISTS t, copy", METERS, KEEP, fill("a"), PURGE.format(1))
                earlier = self.saved().replace("TABLE t", target)
                self.sql("UPDATE t SET k = 'c' WHERE ts < to_timestamp(2 * 86400)",
                         PURGE.format(day))
                self.mistake(loss)
                self.restore(target)
                self.fails("55000", f"RESTORE {earlier}", "rows twice")

    def test_the_buckets_of_a_later_source_do_not_join_the_rows_of_an_earlier_one(self):
        for summary, loss, is_moved in itertools.product(
                (KEEP, VIEW), ("TRUNCATE t", "DROP TABLE t CASCADE"), (True, False)):
            if (summary, loss) == (VIEW, "TRUNCATE t"):
                continue  # the next test has that
            with self.subTest(summary=summary, loss=loss, is_moved=is_moved):
                self.sql("DROP TABLE IF EXISTS t CASCADE", METERS, summary, fill("a"))
                move = "UPDATE t SET k = 'c' WHERE ts = 'epoch'"
                self.sql("SELECT" if is_moved else move)
                earlier = self.saved()
                self.sql(move if is_moved else "SELECT", PURGE.format(2))
                self.mistake(loss)
                self.restore(earlier)
                if is_moved:
                    self.refuses("55000", "TABLE t", "rows twice")
                else:
                    self.restore()
                    self.assertEqual(self.counts(), {"a": 71, "c": 1})

    def test_the_bucket_of_a_row_that_came_back_and_was_moved_does_not_return(self):
        for summary, name in (KEEP, "t"), (VIEW, "t"), (KEEP, "copy"):
            with self.subTest(summary=summary, name=name):
                self.sql("DROP TABLE IF EXISTS t CASCADE", METERS, summary, fill("a"))
                target = "TABLE t" + " AS copy" * (name == "copy")
                earlier = self.saved().replace("TABLE t", target)
                self.sql(PURGE.format(3))
                self.mistake("DROP TABLE t CASCADE")
                self.restore(earlier)
                self.sql(f"UPDATE {name} SET k = 'c' WHERE ts = 'epoch' AND v = 1")
                self.fails("55000", f"RESTORE {target}", "rows twice")

    def test_a_restored_table_may_count_a_row_that_moved_into_frozen_time(self):
        for name in "t", "copy":
            with self.subTest(name=name):
                self.sql("DROP TABLE IF EXISTS t", METERS, KEEP, fill("a"), PURGE.format(1))
                target = "TABLE t" + " AS copy" * (name == "copy")
                earlier = self.saved().replace("TABLE t", target)
                self.sql("UPDATE t SET ts = to_timestamp(60) WHERE ts = to_timestamp(2 * 86400)")
                self.mistake("DROP TABLE t")
                self.restore(target)
                self.sql(PURGE.format(1).replace("'t'", f"'{name}'"))
                self.fails("55000", f"RESTORE {earlier}", "rows twice")

    def test_a_view_still_counts_a_moved_row_after_a_truncation(self):
        self.sql(METERS, VIEW, fill("a"))
        backup = self.saved()
        self.sql("UPDATE t SET k = 'c' WHERE ts = 'epoch'", PURGE.format(2))
        self.mistake("TRUNCATE t")
        self.refuses("55000", backup, "rows twice")

    def test_a_truncation_after_the_rate_limit_is_not_taken_for_empty(self):
        self.sql(METERS, fill("a"))
        self.mistake("TRUNCATE t")
        self.sql(*["TRUNCATE t"] * 12, fill("b"), "TRUNCATE t")
        try:
            self.restore()
        except psycopg.errors.ObjectNotInPrerequisiteState:
            self.assertEqual(self.counts(), {})
        else:  # the limit has just allowed another checkpoint
            self.assertEqual(self.counts(), {"b": 72})

    def test_a_truncation_of_history_alone_is_a_loss(self):
        self.sql(METERS, KEEP, fill("a"))
        self.mistake(PURGE.format(3))
        self.mistake("TRUNCATE t")
        self.mistake("TRUNCATE t")
        self.assertEqual(self.restore()["t"], (False, 0, 0))
        self.assertEqual(self.counts(), {"a": 72})

    def test_renames_contradict_the_names_of_another_site(self):
        other = "CREATE TABLE u (LIKE t INCLUDING ALL)"
        backup = self.backup_of_other_site(*PAIRS, other)
        tables = [f"ALTER TABLE {old} RENAME TO {new}" for old, new in ("tx", "ut", "xu")]
        self.sql(PAIRS[0], other)
        for renames in SWAP, [*SWAP, REWRITE], SWAP[:1], tables:
            self.sql("DROP TABLE t, u", PAIRS[0], other, *renames)
            self.refuses("42804", backup, "was renamed to")
        self.sql("DROP TABLE t", "CREATE TABLE n (id int PRIMARY KEY, b text, c text)",
                 "ALTER TABLE n RENAME c TO a", "ALTER TABLE n RENAME TO t")
        self.assertEqual(self.restore(backup), {"t": (False, 20, 0)})

    def test_a_dry_run_predicts_a_missing_parent(self):
        self.sql(*PAIRS, "CREATE TABLE u (id int8 REFERENCES t)",
                 "INSERT INTO u VALUES (1), (NULL)")
        self.mistake("TRUNCATE t, u")
        for suffix in (" DRY RUN", ""):
            self.fails("23503", f"RESTORE TABLE u{suffix}", "(?s)u_id_fkey.*referenced table first")
        self.sql(f"RESTORE DATABASE {self.database} DRY RUN", "RESTORE TABLE t")
        self.assertEqual(self.restore("TABLE u"), {"u": (False, 2, 0)})

    def test_a_dry_run_predicts_quotas(self):
        self.sql(METERS, fill("a"), fill("b"), "CREATE VIEW v AS SELECT k FROM t")
        for quota, needed in ("max_tables", 2), ("max_columns", 6), ("max_series", 2):
            self.mistake("DROP TABLE t CASCADE")
            self.sql(f"ALTER DATABASE {self.database} SET {quota} = {needed - 1}")
            for suffix in (" DRY RUN", ""):
                self.fails("54000", f"RESTORE TABLE t{suffix}", quota)
            self.sql(f"ALTER DATABASE {self.database} SET {quota} = {needed}")
            self.assertEqual(self.restore()["t"][1], 144)

    def test_a_frozen_view_comes_back_at_a_full_quota_on_series(self):
        self.sql(METERS, fill("a"), VIEW, "SELECT drop_chunks('t', to_timestamp(86400))",
                 f"ALTER DATABASE {self.database} SET max_series = 1")
        before = self.sql("SELECT * FROM hours ORDER BY 1")
        self.assertEqual(len(before), 72)
        self.mistake("DROP MATERIALIZED VIEW hours")
        self.assertEqual(self.restore("TABLE hours"), {"hours": (True, 24, 0)})
        self.assertEqual(self.sql("SELECT * FROM hours ORDER BY 1"), before)

    def test_it_does_not_wait_for_series_that_are_too_few_to_end(self):
        self.sql(METERS, fill("a"), fill("b"), *(
            f"SET CLUSTER SETTING {k} = '{v}'" for k, v in ended_series.SETTINGS.items()))
        self.cluster.wait("ended series", lambda: self.sql("CHECKPOINT") or [
            row[0] for row in self.sql("SHOW QUOTAS") if row[0] == self.database and not row[5]])
        self.sql(*(f"RESET CLUSTER SETTING {name}" for name in ended_series.SETTINGS),
                 f"ALTER DATABASE {self.database} SET max_series = 2")
        self.mistake("DROP TABLE t")
        self.assertEqual(self.restore(), {"t": (True, 144, 0)})
        self.assertNotIn("waiting", str(self.notices))

    def test_a_delete_with_new_rows_is_no_update(self):
        self.sql(METERS, fill("a"))
        self.mistake(f"BEGIN; DELETE FROM t WHERE v = 1; {fill('b')}; COMMIT")
        self.assertEqual((self.restore(), self.warnings), ({"t": (False, 72, 0)}, []))

    def test_a_column_that_was_added_again_is_reported_without_a_key(self):
        self.sql(HYPERTABLE, "INSERT INTO t VALUES ('epoch', 'h', 1, 'n')")
        self.mistake("ALTER TABLE t DROP note")
        self.sql("ALTER TABLE t ADD note text")
        self.assertEqual(self.restore(), {"t": (False, 0, 1)})
        self.said('1 present rows .* column "note".* AS')

    def test_a_changed_copy_without_the_old_key_is_refused(self):
        self.sql(*PAIRS)
        backup = self.saved()
        self.sql("CREATE TABLE u AS SELECT id, lower(a) AS a, b FROM t", "DROP TABLE t",
                 "ALTER TABLE u RENAME TO t")
        self.refuses("55000", backup, "no key")

    def test_a_cascade_is_reported(self):
        self.sql(*PAIRS, "CREATE TABLE u (id int REFERENCES t ON DELETE CASCADE)",
                 "INSERT INTO u VALUES (1)")
        self.mistake("DELETE FROM t")
        self.restore()
        self.said('needs its own RESTORE: delete ."u"')
        self.assertEqual(self.restore("TABLE u"), {"u": (False, 1, 0)})

    def test_other_values_and_tags_are_counted(self):
        self.sql(*PAIRS, "ALTER TABLE t RENAME TO o", METERS, fill("a"), fill("b"))
        self.mistake("UPDATE o SET a = NULL; UPDATE t SET g = 'x' WHERE k = 'a'")
        self.sql("INSERT INTO t (ts, k, v, w) VALUES ('epoch', 'b', 1, 3)")
        self.restore(f"DATABASE {self.database}")
        self.said('20 old rows of "o" .* differing.* AS')
        self.said('73 old rows of "t" .* differing.* AS')

    def test_two_sites_may_issue_the_same_id(self):
        backup = self.backup_of_other_site(*PAIRS)
        self.sql("CREATE TABLE t (id int PRIMARY KEY, b text, a text)",
                 "INSERT INTO t VALUES (1, 'B', 'A'), (2, 'B', 'own')")
        self.assertEqual(self.restore(backup), {"t": (False, 18, 2)})
        self.said("1 old rows .* differing")
        self.said('another cluster, so "t" and its columns are matched by name.* AS')
        self.restore(backup.replace("TABLE t", "TABLE t AS copy"))
        self.assertEqual(self.warnings, [])

    def test_a_dry_run_creates_no_database(self):
        self.sql(METERS, KEEP, fill("a"), VIEW, PURGE.format(2))
        path, before = self.back_up(), self.sql("SHOW DATABASES")
        self.assertEqual(
            self.sql(f"RESTORE DATABASE {self.database} AS x FROM BACKUP '{path}' DRY RUN"),
            [("t", True, 24, 0), ("t@1h", True, 48, 0), ("hours", True, 48, 0)])
        self.assertEqual(self.sql("SHOW DATABASES"), before)


class RestoredCluster(RuleCase):
    @classmethod
    def make_cluster(cls):
        return SqlCluster(PROGRAMS, 1, [f"--backup-dirs={cls.backups}"])

    def test_an_update_in_its_predecessor_is_reported(self):
        self.sql(*PAIRS)
        backup, later = self.saved(), f"{self.backups}/later"
        self.sql("UPDATE t SET id = 0 WHERE id = 1")
        self.cluster.run("--timeout=60s", "backup", later)
        self.cluster.stop(0, signal.SIGKILL)
        shutil.rmtree(self.cluster.data(0))
        subprocess.run([f"{PROGRAMS}/tidemarkd", "restore", later, self.cluster.data(0)],
                       check=True, capture_output=True, timeout=60)
        self.cluster.start_all()
        self.connect(0)
        self.restore(backup)
        self.said("has a row twice if .* before this cluster was restored")
        self.sql("DELETE FROM t WHERE id < 5")
        self.assertEqual(self.restore(backup), {"t": (False, 4, 16)})
        self.assertEqual(self.warnings, [])


class History(RuleCase):
    def setUp(self):
        super().setUp()
        self.sql(METERS, KEEP, fill("a"), VIEW, PURGE.format(2))

    def test_live_rows_keep_their_history_and_views(self):
        backup = self.saved()
        for mistake in (["DROP TABLE t CASCADE", METERS, KEEP, VIEW],
                        ["DROP TABLE t CASCADE", METERS, VIEW],
                        ["ALTER TABLE t DROP HISTORY", "DROP MATERIALIZED VIEW hours", KEEP, VIEW]):
            self.sql(*mistake, fill("b"))
            self.restore(backup)
            self.assertEqual(self.counts(), {"a": 72, "b": 72})
            self.assertEqual(self.value("SELECT sum(sum) FROM hours"), 144)

    def test_the_history_of_another_site_is_added(self):
        self.restore(self.backup_of_other_site(METERS, KEEP, fill("b"), PURGE.format(3)))
        self.assertEqual(self.counts(), {"a": 72, "b": 72})

    def test_an_older_backup_and_then_a_newer_one(self):
        older = self.saved()
        self.sql("DELETE FROM t WHERE k = 'a'", fill("b") + " WHERE i >= 48", PURGE.format(3))
        self.cluster.run("--timeout=60s", "backup", newer := f"{self.backups}/newer")
        self.sql("DROP TABLE t CASCADE")
        self.restore(older)
        self.restore(f"TABLE t FROM BACKUP '{newer}'")
        self.assertEqual(self.counts(), {"a": 72, "b": 24})

    def test_halves_of_a_bucket_are_added_up_once(self):
        backup = self.saved()
        self.sql("DROP TABLE t CASCADE", METERS, KEEP, VIEW, fill("a", 30), PURGE.format(3))
        for _ in range(2):
            self.restore(backup)
            self.assertEqual(self.counts(), {"a": 144})

    def test_buckets_that_may_share_rows_stay_and_are_counted(self):
        self.sql(fill("b", 10) + " WHERE i = 50", fill("b", 30) + " WHERE i = 50", PURGE.format(3))
        backup = self.saved()
        self.sql("DROP TABLE t CASCADE", METERS, KEEP, VIEW, fill("b", 20), PURGE.format(3))
        self.restore(backup)
        for name in ("t@1h", "hours"):
            self.said(f'1 frozen buckets of "{name}" differ.* AS')
        self.assertEqual(self.counts(is_whole=False), {"a": 72, "b": 72})

    def test_a_wider_bucket_with_too_few_rows_gets_a_gap(self):
        self.sql(fill("b", 20), PURGE.format(3))
        backup = self.saved()
        self.sql(fill("b", 10), fill("b", 30), PURGE.format(3))
        self.restore(backup)
        self.assertEqual(self.counts(), {"a": 72, "b": 216})
        self.sql("DROP TABLE t CASCADE", METERS, KEEP, fill("b", 10), fill("b", 30))
        self.restore(backup)
        self.assertEqual(self.counts(is_whole=False), {"a": 72, "b": 144})

    def test_a_later_restore_keeps_the_gap_of_unmerged_buckets(self):
        self.sql(fill("a", 20), PURGE.format(3))
        old = self.saved()
        self.sql("DROP TABLE t CASCADE", METERS, KEEP, fill("a"))
        new = f"{self.backups}/{self.database}-new"
        self.cluster.run("--timeout=60s", "backup", new)
        for backup in old, f"TABLE t FROM BACKUP '{new}'":
            self.restore(backup)
            self.assertEqual(self.counts(is_whole=False), {"a": 72})

    def test_lacking_measures_are_filled(self):
        backup = self.saved()
        for mistake, count in (f"{KEEP} EXCEPT (w)", 72), ("ALTER TABLE t DROP w", 48):
            self.sql(mistake)
            self.assertEqual(self.restore(backup)["t@1h"], (False, 48, 0))
            self.assertEqual(self.counts("w"), {"a": count})

    def test_lacking_measures_are_filled_beside_late_rows(self):
        self.sql(fill("a", 30))
        backup = self.saved()
        self.sql(f"{KEEP} EXCEPT (w)")
        self.assertEqual(self.restore(backup)["t@1h"], (False, 48, 0))
        self.assertEqual(self.counts("w"), {"a": 144})

    def test_a_copy_has_the_gaps_of_its_source(self):
        self.sql(f"{KEEP} EXCEPT (w)", KEEP)
        self.restore(self.saved().replace("TABLE t", "TABLE t AS copy"))
        self.assertEqual(self.counts("v", "copy"), {"a": 72})
        self.assertEqual(self.counts("w", "copy", is_whole=False), {"a": 24})


class Policies(RuleCase):
    def keep(self, clause):
        self.mistake(f"ALTER DATABASE {self.database} KEEP ROWS FOR {clause}")

    def test_a_keep_stays_the_tables_own(self):
        self.keep("100y, 1h FOREVER, 1d FOREVER")
        own = f"{KEEP}, 1d FOREVER"
        for old, new in (([METERS, own], [METERS]),
                         ([METERS], [METERS, "ALTER TABLE t DROP HISTORY", KEEP])):
            self.sql("DROP TABLE IF EXISTS t", *old, fill("a"))
            backup = self.saved()
            self.sql("DROP TABLE t", *new)
            self.restore(backup)
            self.keep("100y, 1h FOREVER, 1d FOREVER")
            self.said("has its own KEEP")

    def test_later_tables_get_the_longer_default_again(self):
        self.keep("90d")
        self.sql(METERS, "INSERT INTO t (ts, k) VALUES (now(), 'a')")
        for i, clause in enumerate(("2d", "2d, 1h FOREVER")):
            self.keep(clause)
            self.restore(f"DATABASE {self.database}")
            self.sql(f"CREATE TABLE u{i} (ts timestamptz PRIMARY KEY)")
            self.assertRegex(str(self.sql(f"SHOW CREATE TABLE u{i}")), "90d")

    def test_a_copy_takes_no_policy_and_needs_no_name_but_its_own(self):
        self.sql(HYPERTABLE, "CREATE INDEX t_i ON t (v)", "INSERT INTO t VALUES ('epoch', 'h')")
        self.mistake("DROP TABLE t")
        self.keep("1d, 1h FOREVER")
        self.sql("CREATE SEQUENCE copy_i")
        self.assertEqual(self.restore("TABLE t AS copy"), {"copy": (True, 1, 0)})
        self.assertNotRegex(str(self.sql("SHOW CREATE TABLE copy")), "1d|1h")


class Version5(RuleCase):
    """It records no lineage, like release 0.5.0."""

    @classmethod
    def make_cluster(cls):
        return SqlCluster(PROGRAMS, 1, [*FLAGS, f"--backup-dirs={cls.backups}",
                                        "--test-cluster-version=5"])

    def changed(self, *statements):
        self.sql("DROP TABLE IF EXISTS t", *PAIRS)
        backup = self.saved()
        self.sql(*statements)
        return backup

    def test_a_conversion_is_refused(self):
        using = "ALTER TABLE t ALTER a TYPE text USING lower(a)"
        for loss, more in itertools.product(
                (["DELETE FROM t WHERE id > 5"], ["TRUNCATE t"], ["DROP TABLE t", PAIRS[0]]),
                ([], [REWRITE])):
            self.refuses("42804", self.changed(*loss, using, *more), "converted values")

    def test_other_rewrites_are_accepted(self):
        for changes in ([REWRITE, "CHECKPOINT", "TRUNCATE t"], ["DROP TABLE t", PAIRS[0], REWRITE],
                        ["DELETE FROM t WHERE id > 5", REWRITE, "ALTER TABLE t DROP z"],
                        ["DELETE FROM t WHERE id > 5", REWRITE, "UPDATE t SET a = 1 WHERE id = 1"]):
            self.restore(self.changed(*changes))
            self.assertEqual(self.value("SELECT count(*) FROM t"), 20)

    def test_a_row_id_shows_an_updated_key(self):
        self.refuses("55000", self.changed("UPDATE t SET id = 99 WHERE id = 1"), "rows twice")


class Release(RuleCase):
    """The node begins as release 0.5.0, which records no lineage."""

    @classmethod
    def make_cluster(cls):
        return UpgradeCluster(released("0.5.0"), PROGRAMS, 1, [f"--backup-dirs={cls.backups}"])

    def test_its_checkpoints_and_backups_are_restored_or_refused(self):
        self.sql(METERS, KEEP, fill("a"), PURGE.format(2), "ALTER TABLE t RENAME TO m", *PAIRS,
                 "CREATE TABLE u (LIKE t INCLUDING ALL)", "INSERT INTO u TABLE t",
                 "CREATE TABLE n AS SELECT 1 AS a")
        backup = self.saved()
        self.sql("DROP TABLE n", "CREATE TABLE n (a int)",
                 "ALTER TABLE n ALTER a TYPE int USING a * 1000")
        self.sql(*SWAP, REWRITE, REWRITE.replace(" t ", " u "))
        self.cluster.run("--timeout=60s", "backup", f"{self.backups}/later")
        self.mistake("DROP TABLE m")
        self.cluster.restart(0, PROGRAMS)
        self.connect(0)
        self.restore("TABLE m AS early")
        self.cluster.finalize()
        self.restore("TABLE m")
        self.assertEqual([self.counts(table=name) for name in ("early", "m")], [{"a": 72}] * 2)
        self.refuses("42804", backup, "may have been renamed")
        self.sql("TRUNCATE u", "DELETE FROM t WHERE id > 1", *SWAP, REWRITE.replace("z", "y"))
        self.assertEqual(self.restore(backup.replace("TABLE t", "TABLE u")), {"u": (False, 20, 0)})
        self.said("matched by name")
        self.fails("42804", f"RESTORE {backup.replace('TABLE t', 'TABLE n')}", "converted values")
        self.restore(f"TABLE t FROM BACKUP '{self.backups}/later'")
        self.assertEqual(self.sql("SELECT a, b, count(*) FROM t GROUP BY 1, 2"), [("A", "B", 20)])


if __name__ == "__main__":
    unittest.main()
