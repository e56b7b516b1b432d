# SPDX-License-Identifier: Apache-2.0
"""VACUUM (ERASE) on real nodes: erasure.py PROGRAMS [unittest options]

Each test finds its values in the files of every node before the erasure, and nowhere afterwards.
The search decodes all parts and log records with tidemark-decode. It also reads the plain bytes of
every file, and of the files without a name that a node has open.

TIDEMARK_ROUNDS=full kills the leader, a follower and all nodes at each step, not just one of them.
"""

import concurrent.futures
import contextlib
import itertools
import os
import pathlib
import signal
import struct
import subprocess
import tempfile
import unittest
import unittest.mock

import psycopg

from harness import FULL, SqlCluster, s3_server, take_programs, web

PROGRAMS = take_programs()
FLAGS = ["--wal-segment-size=4MiB"]
SERIAL = itertools.count(1)
ALWAYS = "deleted values may remain in earlier backups and exports"
REPLACING = "(ts timestamptz NOT NULL, note text, n int8, x float8) " \
            "TAGS (who text NOT NULL, mail text, phone text) PRIMARY TAGS (who)"


def secret():
    return f"secret-{next(SERIAL):04}-of-a-customer"


def bytes_of(value):
    if isinstance(value, str):
        return value.encode()
    return struct.pack("<d" if isinstance(value, float) else "<q", value)


class Nodes(SqlCluster):
    def files(self, node):
        yield from (p for p in pathlib.Path(self.data(node)).rglob("*") if p.is_file())
        if self.processes[node] is not None:
            for link in pathlib.Path(f"/proc/{self.processes[node].pid}/fd").iterdir():
                with contextlib.suppress(FileNotFoundError):
                    target = os.readlink(link)
                    if target.startswith(self.data(node)) and target.endswith("(deleted)"):
                        yield link

    def places(self, node, values):
        """For each of the values that the node has, the files that have it."""
        found = {}
        for path in self.files(node):
            done = subprocess.run([f"{PROGRAMS}/tidemark-decode", path], capture_output=True)
            try:
                content = path.read_bytes().rstrip(b"\0") + bytes(8) + done.stdout
            except OSError:
                continue  # the node has removed or renamed it
            assert done.returncode == 0 or not path.name.startswith("part-"), path
            for value in values:
                if bytes_of(value) in content:
                    found.setdefault(value, []).append(str(path).removeprefix(self.data(node)))
        return found


class Case(unittest.TestCase):
    def start(self, count, *flags):
        self.nodes = self.enterContext(
            Nodes(PROGRAMS, min(count, 3), [*FLAGS, *flags], replicas=max(count - 3, 0)))
        self.all = range(count)
        self.node = self.nodes.followers()[0] if count > 1 else 0
        self.sql("SET CLUSTER SETTING wal_compression = 'zstd'",
                 "SET CLUSTER SETTING wal_keep_segments = 8",
                 "SET CLUSTER SETTING autovacuum = 'off'")

    def connect(self, node=None):
        return psycopg.connect(self.nodes.dsn(self.node if node is None else node), autocommit=True)

    def sql(self, *statements):
        for statement in statements:
            result = self.nodes.psql(statement, self.node)
        return result

    def erase(self, tables="", node=None):
        """Returns what it lists, besides what it always lists."""
        notices = []
        with self.connect(node) as connection:
            connection.add_notice_handler(lambda n: notices.append(n.message_primary))
            connection.execute("SET statement_timeout = '120s'")
            connection.execute(f"VACUUM (ERASE) {tables}")
        self.assertEqual(notices.pop(), ALWAYS)
        return "\n".join(n for n in notices if n.startswith("deleted values"))

    def assert_stored(self, values, place="/"):
        def missing(node):
            found = self.nodes.places(node, values)
            return [v for v in values if not any(place in path for path in found.get(v, []))]

        for node in self.all:  # a node may still be writing its checkpoint
            self.nodes.wait(f"{values} in {place} of n{node + 1}", lambda: not missing(node))

    def assert_gone(self, values, nodes=None):
        for node in self.all if nodes is None else nodes:
            self.assertEqual(self.nodes.places(node, values), {}, f"n{node + 1}")

    def await_gone(self, values, node):
        self.nodes.wait(f"the erasure on n{node + 1}", lambda: not self.nodes.places(node, values))

    def deleted_value(self):
        value = secret()
        self.sql(f"CREATE TABLE IF NOT EXISTS t {REPLACING}",
                 f"INSERT INTO t (ts, who, note) VALUES (now(), '{value}', '{value}'),"
                 " (now(), 'other', 'stays')", "CHECKPOINT", f"DELETE FROM t WHERE who = '{value}'")
        return value

    def check_every_kind_of_value(self):
        names = ("deleted updated replaced key tag retagged dropped_tag dropped_column "
                 "hyper_deleted hyper_updated hyper_column plain_deleted plain_updated "
                 "plain_column truncated dropped_table rewritten")
        v = {name: secret() + name for name in names.split()}
        number, decimal, total, kept = 7_312_345_678_901, 8765.4321, 9_100_000_000_077, secret()
        self.sql(f"""
            SET CLUSTER SETTING ts.series.per_file = 16;
            SET CLUSTER SETTING ts.manifest.page_size = '1KiB';
            CREATE TABLE r {REPLACING};
            ALTER TABLE r ADD old text;
            CREATE MATERIALIZED VIEW r_1d AS
                SELECT time_bucket('1 day', ts) d, who, sum(n) FROM r GROUP BY 1, 2;
            CREATE MATERIALIZED VIEW r_notes AS
                SELECT time_bucket('1 day', ts) d, note, max(mail || note) FROM r GROUP BY 1, 2;
            INSERT INTO r (ts, who, n) SELECT to_timestamp(i), 'w' || i % 40, i
                FROM generate_series(1, 4000) i;
            INSERT INTO r (ts, who, mail, note, n, x) VALUES
                (to_timestamp(1), '{v["key"]}', '{v["tag"]}', '{v["deleted"]}', {number},
                 {decimal}),
                (to_timestamp(2), '{v["key"]}', '{v["tag"]}', '', {total - number}, 0.5);
            INSERT INTO r (ts, who, mail, phone, note, old) VALUES
                (to_timestamp(1), 'a', '{v["retagged"]}', NULL, '{v["updated"]}', NULL),
                (to_timestamp(1), 'b', NULL, '{v["dropped_tag"]}', '{v["replaced"]}', NULL),
                (to_timestamp(1), 'c', '{kept}', NULL, '{kept}', '{v["dropped_column"]}');
            REFRESH MATERIALIZED VIEW r_1d;
            REFRESH MATERIALIZED VIEW r_notes;
            CREATE TABLE h (ts timestamptz NOT NULL, note text, old text) WITH (tsdb.hypertable);
            INSERT INTO h VALUES (to_timestamp(1), '{v["hyper_deleted"]}', NULL),
                (to_timestamp(1), '{v["hyper_updated"]}', '{v["hyper_column"]}');
            CREATE TABLE o (id int PRIMARY KEY, note text UNIQUE, old text);
            INSERT INTO o VALUES (1, '{v["plain_deleted"]}', NULL),
                (2, '{v["plain_updated"]}', '{v["plain_column"]}');
            CREATE TABLE emptied AS SELECT '{v["truncated"]}' AS note;
            CREATE TABLE dropped AS SELECT '{v["dropped_table"]}' AS note;
            CREATE TABLE rewritten AS SELECT '{v["rewritten"]}' AS note;
            CHECKPOINT;
            DELETE FROM r WHERE who = '{v["key"]}';
            UPDATE r SET note = 'new' WHERE who = 'a';
            UPDATE r SET mail = 'new' WHERE who = 'a';
            INSERT INTO r (ts, who, note) VALUES (to_timestamp(1), 'b', 'new');
            ALTER TABLE r DROP phone;
            ALTER TABLE r DROP old;
            DELETE FROM h WHERE old IS NULL;
            UPDATE h SET note = 'new';
            ALTER TABLE h DROP old;
            DELETE FROM o WHERE id = 1;
            UPDATE o SET note = 'new';
            ALTER TABLE o DROP old;
            TRUNCATE emptied;
            DROP TABLE dropped;
            ALTER TABLE rewritten ALTER note TYPE int USING 1;""")
        packed = secret()
        self.sql(f"INSERT INTO o VALUES (3, repeat('{packed[:9]}', 99) || '{packed}')",
                 "DELETE FROM o WHERE id = 3")
        values = [*v.values(), number, decimal]
        self.assert_stored([*values, packed], "/raft/" if len(self.all) > 1 else "/wal/")
        self.assert_stored([*values, total], "/tsdb/part-")
        queries = ("SELECT * FROM r ORDER BY who, ts; SELECT * FROM r_1d ORDER BY who, d;"
                   "TABLE h; TABLE o; TABLE rewritten; SELECT id FROM o WHERE note = 'new'")
        before = self.sql(queries)

        self.assertEqual(self.erase(node=self.all[-1]), "")
        self.assert_gone([*values, total, packed])
        self.assert_stored([kept], "/tsdb/part-")
        for node in self.all:
            self.nodes.stop(node, signal.SIGKILL)
        for node in self.all:
            self.nodes.start(node)
        self.nodes.wait("a healthy cluster", self.nodes.healthy)
        for node in self.all:
            self.assertEqual(self.nodes.psql(queries, node), before)


class Compressed(Case):
    def test_text_that_only_the_decoder_finds_goes(self):
        self.start(1)
        prefix = "https://shop.example/customers/" * 3
        tables = {"r": REPLACING, "o": "(ts timestamptz, who text, note text)",
                  "h": "(ts timestamptz NOT NULL, who text, note text) WITH (tsdb.hypertable)"}
        for name, definition in tables.items():
            self.sql(f"""
                CREATE TABLE {name} {definition};
                INSERT INTO {name} (ts, who, note)
                    SELECT to_timestamp(i), 'a', '{prefix}{name}' || i
                    FROM generate_series(100, 299) i""")
        self.sql("CHECKPOINT", *(f"DELETE FROM {name} WHERE note LIKE '%200'" for name in tables))
        values = [f"{prefix}{name}200" for name in tables]
        self.assert_stored(values, "/tsdb/part-")
        for part in pathlib.Path(self.nodes.data(0)).glob("tsdb/part-*"):
            self.assertNotIn(prefix.encode(), part.read_bytes())
        self.assertEqual(self.erase(), "")
        self.assert_gone(values)
        self.assert_stored([f"{prefix}{name}201" for name in tables], "/tsdb/part-")


class Ended(Case):
    def test_the_tags_of_ended_series_go(self):
        self.start(3)
        key, retagged, dropped, kept = values = [secret() for _ in range(4)]
        self.sql("SET CLUSTER SETTING ts.series.retire_min_count = 0",
                 "SET CLUSTER SETTING ts.series.retire_interval = '10ms'",
                 "SET CLUSTER SETTING ts.series.retire_after = '1ms'", f"""
            CREATE TABLE r {REPLACING};
            INSERT INTO r (ts, who) SELECT now(), 'w' || i FROM generate_series(1, 300) i;
            INSERT INTO r (ts, who, mail, phone) VALUES (to_timestamp(1), '{key}', NULL, NULL),
                (now(), 'a', '{retagged}', NULL), (now(), 'b', '{kept}', '{dropped}');""")

        def have_ended():
            self.sql("CHECKPOINT")
            return web.metrics(self.nodes.https[self.node])["tidemark_series_ended"] == 303

        self.nodes.wait("the retirement", have_ended)
        self.sql("SET CLUSTER SETTING ts.series.retire_after = '0ms'",
                 "INSERT INTO r (ts, who) SELECT now(), 'n' || i FROM generate_series(1, 99) i")
        for value, change in ((key, "DELETE FROM r WHERE ts < '2000-01-01'"),
                              (retagged, "UPDATE r SET mail = 'new' WHERE who = 'a'"),
                              (dropped, "ALTER TABLE r DROP phone")):
            self.sql(change)
            self.assert_stored(values, "/tsdb/part-")
            self.assertEqual(self.erase(), "")
            self.assert_gone([value])
            values.remove(value)
        self.assertEqual(self.sql("SELECT count(*), max(mail) FROM r").strip(), f"401|{kept}")

    def test_the_buckets_of_ended_series_go(self):
        self.start(1)
        key = secret()
        self.sql("SET CLUSTER SETTING ts.series.retire_min_count = 0",
                 "SET CLUSTER SETTING ts.series.retire_interval = '10ms'",
                 "SET CLUSTER SETTING ts.series.retire_after = '1ms'", f"""
            CREATE TABLE r {REPLACING};
            INSERT INTO r (ts, who) SELECT '2020-01-01', 'w' || i FROM generate_series(1, 300) i;
            INSERT INTO r (ts, who) VALUES (to_timestamp(1), '{key}');""", """
            CREATE MATERIALIZED VIEW days AS
                SELECT time_bucket('1 day', ts), who, count(*) AS n FROM r GROUP BY 1, 2""",
                 "REFRESH MATERIALIZED VIEW days")

        def have_ended():
            self.sql("CHECKPOINT")
            return web.metrics(self.nodes.https[self.node])["tidemark_series_memory_bytes"] == 0

        self.nodes.wait("the retirement", have_ended)
        self.sql("DELETE FROM r WHERE ts < '2000-01-01'")
        self.assert_stored([key], "/tsdb/part-")
        self.assertEqual(self.erase(), "")
        self.assert_gone([key])
        self.assertEqual(self.sql("SELECT sum(n) FROM days").strip(), "300")


class Standalone(Case):
    def test_every_kind_of_value_goes(self):
        self.start(1)
        self.check_every_kind_of_value()

    def test_it_lists_frozen_buckets_slots_and_data_that_was_set_aside(self):
        self.start(1)
        value = secret()
        self.sql(f"CREATE TABLE t {REPLACING}", "ALTER SYSTEM SET wal_level = 'logical'",
                 "SELECT pg_create_logical_replication_slot('feed', 'json')",
                 f"INSERT INTO t (ts, who, n) VALUES (now() - interval '5 days', '{value}', 1)",
                 "CREATE MATERIALIZED VIEW t_1d AS"
                 " SELECT time_bucket('1 day', ts) d, who, sum(n) FROM t GROUP BY 1, 2",
                 "SELECT drop_chunks('t', interval '2 days')")
        aside = pathlib.Path(self.nodes.data(0), "lost", "raft-1")
        aside.mkdir()
        self.assertRegex(self.erase("t"),
                         'n1 has set aside.*\n.*buckets of "t_1d".*\n.*slot "feed"')
        self.assert_stored([value], "/tsdb/")
        aside.rmdir()
        self.sql(f"DELETE FROM t_1d WHERE who = '{value}'",
                 "SELECT count(*) FROM pg_logical_slot_get_changes('feed', NULL, NULL)")
        self.assertNotRegex(self.erase("t_1d"), "aside|slot")
        self.assert_gone([value])

    def test_a_customer_goes_from_views_that_do_not_show_it(self):
        self.start(1)
        who, mail, note, total = secret(), secret(), secret(), 9_100_000_000_077
        day = "time_bucket('1 day', ts) d"
        views = {
            "by_key": f"{day}, sum(n) FROM t WHERE who = 'other' GROUP BY 1",
            "by_tag": f"{day}, who, sum(n) FROM t WHERE phone = 'known' GROUP BY 1, 2",
            "stacked": "time_bucket('1 month', d) m, sum(sum) FROM by_tag GROUP BY 1",
            "small": f"{day}, who, sum(n) FROM t GROUP BY 1, 2 HAVING sum(n) < 9",
            "ranked": f"{day}, who, rank() OVER (ORDER BY sum(n)) FROM t WHERE mail IS NULL"
                      " GROUP BY 1, 2",
            "notes": f"{day}, note, max(mail || note) FROM t WHERE phone = 'known' GROUP BY 1, 2",
            "own_notes": f"{day}, max(note) FROM t WHERE who = 'other' GROUP BY 1"}
        self.sql(f"CREATE TABLE t {REPLACING}",
                 "INSERT INTO t (ts, who, mail, phone, note, n) VALUES"
                 f" ('2020-01-01Z', '{who}', '{mail}', 'known', '{note}', {total}),"
                 f" ('2022-01-01Z', '{who}', '{mail}', 'known', '{note}', {total}),"
                 " ('2020-01-01Z', 'other', NULL, 'known', 'stays', 1)",
                 *(f"CREATE MATERIALIZED VIEW {name} AS SELECT {views[name]}" for name in views),
                 "SELECT drop_chunks('t', timestamptz '2021-01-01Z')",
                 "SELECT drop_chunks('by_tag', timestamptz '2021-01-01Z')",
                 f"UPDATE t SET phone = NULL WHERE who = '{who}'")
        queries = ";".join(f"TABLE {name}" for name in views)
        before = self.sql(queries)
        self.sql(f"DELETE FROM t WHERE who = '{who}'")
        self.erase("t")
        self.assert_stored([who, mail, note, total], "/tsdb/")

        self.sql(*(f"DELETE FROM {name} WHERE who = '{who}'" for name in views))
        self.erase("t")
        self.assert_gone([who, mail, note, total])
        self.assertEqual(self.sql(queries), before)

    def test_it_waits_for_a_cursor_with_its_old_files_and_its_spill_file(self):
        self.start(1)
        value = secret()
        self.sql(f"CREATE TABLE t AS SELECT i, '{value}' || i AS note"
                 " FROM generate_series(1, 30000) i", "CHECKPOINT")
        with self.connect() as reader, concurrent.futures.ThreadPoolExecutor() as pool:
            reader.execute("SET work_mem = '256kB'")
            reader.execute("DECLARE c CURSOR WITH HOLD FOR SELECT * FROM t ORDER BY note")
            reader.execute("FETCH 1 FROM c")
            self.sql("TRUNCATE t")
            erasure = pool.submit(self.erase, "t")
            self.nodes.wait("the last step", lambda: bool(self.nodes.log_lines(0, 0, "=cleaning")))
            self.assert_stored([value], "/fd/")
            self.assertEqual(len(reader.execute("FETCH 20000 FROM c").fetchall()), 20000)
            self.assertFalse(erasure.done())
            reader.execute("CLOSE c")
            self.assertEqual(erasure.result(), "")
        self.assert_gone([value])


class Cluster(Case):
    COUNT = 4

    def test_every_kind_of_value_goes(self):
        self.start(self.COUNT)
        self.sql("SET CLUSTER SETTING ts.wal.wal_level = 2")  # the local WAL gets rows too
        self.check_every_kind_of_value()

    def test_a_row_that_a_view_cannot_compute_keeps_no_deleted_value(self):
        self.start(3)
        values = beside, later, other = secret(), secret(), secret()
        self.sql(f"""CREATE TABLE t {REPLACING};
            CREATE MATERIALIZED VIEW hours AS SELECT time_bucket('1 hour', ts) b, who, max(note),
                sum(10 / n) FROM t GROUP BY 1, 2;
            CREATE MATERIALIZED VIEW days AS
                SELECT time_bucket('1 day', b), max(max), sum(sum) FROM hours GROUP BY 1;
            INSERT INTO t (ts, who, note, n) VALUES ('2020-01-01Z', 'faulty', '{beside}', 1),
                ('2020-02-01Z', 'faulty', '{later}', 1), ('2020-03-01Z', 'faulty', 'stays', 2),
                ('2020-02-01Z', '{other}', '{other}', 1)""",
                 "REFRESH MATERIALIZED VIEW hours", "REFRESH MATERIALIZED VIEW days", "CHECKPOINT",
                 "INSERT INTO t (ts, who, n) VALUES ('2020-01-01 00:01Z', 'faulty', 0)",
                 "DELETE FROM t WHERE n = 1")
        self.assert_stored(values, "part-")
        self.assertEqual(self.erase("t"), "")
        self.assert_gone(values)
        self.assertEqual(self.sql("UPDATE t SET n = 5 WHERE n = 0",
                                  "SELECT max(max), sum(sum) FROM days"), "stays|7")

    def test_members_that_are_down_are_listed_and_erase_later_but_a_majority_is_needed(self):
        self.start(self.COUNT)
        value = self.deleted_value()
        self.assert_stored([value], "/tsdb/part-")
        down = [n for n in self.nodes.followers() if n != self.node]
        for node in down:
            self.nodes.stop(node, signal.SIGKILL)
        listed = self.erase("t")
        self.assertEqual([n for n in self.all if f"n{n + 1}, which is down" in listed], down)
        self.assert_gone([value], set(self.all) - set(down))
        for node in down:
            self.assertIn(value, self.nodes.places(node, [value]))
            self.nodes.start(node)
            self.await_gone([value], node)

        value = self.deleted_value()
        with self.connect() as connection:
            for node in {0, 1, 2} - {self.node}:
                self.nodes.stop(node, signal.SIGKILL)
            with self.assertRaises(psycopg.Error) as caught:
                connection.execute("VACUUM (ERASE) t")
        self.assertEqual(caught.exception.sqlstate, "57P03", caught.exception)
        self.assertIn(value, self.nodes.places(self.node, [value]))

    def test_the_logs_go_only_after_the_archive_has_them(self):
        archive = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "archive")
        self.start(3, f"--archive-dir={archive}")
        self.sql("SET CLUSTER SETTING archive_mode = 'on'")
        first = self.deleted_value()
        self.assertIn("in the archive", self.erase("t"))
        self.assert_gone([first])
        self.nodes.run("archive", "list", str(archive))

        second = self.deleted_value()
        archive.rename(archive.with_name("away"))
        with self.assertRaisesRegex(psycopg.errors.ObjectNotInPrerequisiteState, "the archive"):
            self.erase("t")
        self.assert_stored([second], "/raft/")
        archive.with_name("away").rename(archive)
        for node in self.all:
            self.await_gone([second], node)

    def kill_at(self, event, victims):
        value = self.deleted_value()
        since = self.nodes.log_size(victims[0])
        with concurrent.futures.ThreadPoolExecutor() as pool:
            erasure = pool.submit(self.erase, "t")
            self.nodes.wait(event, lambda: bool(self.nodes.log_lines(victims[0], since, event)))
            for node in victims:
                self.nodes.processes[node].kill()
            for node in victims:
                self.nodes.stop(node, signal.SIGKILL)
                self.nodes.start(node)
            self.assertIsInstance(erasure.exception(), (psycopg.OperationalError, type(None)))
        self.nodes.wait("a healthy cluster", self.nodes.healthy)
        if "step=" not in event:  # the last command may be missing
            self.erase("t")
        for node in self.all:
            self.await_gone([value], node)

    def test_the_nodes_survive_a_kill_at_each_step(self):
        self.start(self.COUNT)
        events = ["checkpoint-written", "series-removed", "step=ending", "step=truncating",
                  "step=cleaning", "step=finishing"]
        rounds = list(itertools.product(events, range(3))) if FULL else zip(events, [0, 2] * 3)
        for count, (event, choice) in enumerate(rounds, 1):
            leader = self.nodes.await_leader()
            self.kill_at(event, [[leader], self.nodes.followers()[-1:], self.all][choice])
            for node in self.all:
                self.assertEqual(self.nodes.psql("SELECT count(*), min(note), max(note) FROM t",
                                                 node), f"{count}|stays|stays")

    @unittest.skipIf(s3_server.missing(), s3_server.missing())
    def test_cold_parts_and_their_caches(self):
        server = self.enterContext(s3_server.S3Server())
        self.enterContext(unittest.mock.patch.dict(os.environ))
        s3_server.clear_environment(server.folder)
        os.environ.update(server.variables())
        server.start()
        server.request("PUT", "/cold")
        self.start(self.COUNT, "--object-store=s3://cold/data")
        deleted, replaced, tag, total = secret(), secret(), secret(), 9_100_000_000_077
        self.sql("SET CLUSTER SETTING ts.tier.cold_after = '1d'", f"CREATE TABLE t {REPLACING}",
                 f"CREATE TABLE other {REPLACING}",
                 "CREATE MATERIALIZED VIEW t_1d AS"
                 " SELECT time_bucket('1 day', ts) d, who, sum(n) FROM t GROUP BY 1, 2",
                 "INSERT INTO t (ts, who, note, n) VALUES"
                 f" (to_timestamp(1), '{tag}', '{deleted}', 1),"
                 f" (to_timestamp(1), 'a', '{replaced}', {total})",
                 "REFRESH MATERIALIZED VIEW t_1d", "SELECT tier_now()",
                 # These cold parts keep a merge from joining the old rows with the new ones.
                 "INSERT INTO other (ts, who) SELECT to_timestamp(1), i::text"
                 " FROM generate_series(1, 40) i", "SELECT tier_now()")
        for node in self.all:
            self.nodes.psql("SELECT * FROM t", node)
        self.assert_stored([deleted, replaced], "object-cache")
        self.sql(f"DELETE FROM t WHERE who = '{tag}'",
                 "INSERT INTO t (ts, who, note, n) VALUES (to_timestamp(1), 'a', 'new', 2)",
                 "SET CLUSTER SETTING ts.tier.cold_after = '36500d'")  # the new parts stay readable
        self.assertRegex(self.erase("t"), r"^[^\n]* retired objects of \d+ cold parts[^\n]*$")
        self.assert_gone([deleted, replaced, tag, total])
        self.assertEqual(self.sql("SELECT who, note FROM t; SELECT who, sum FROM t_1d"),
                         "a|new\na|2")


if __name__ == "__main__":
    unittest.main()
