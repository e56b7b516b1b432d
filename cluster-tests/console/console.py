# SPDX-License-Identifier: Apache-2.0
"""The web console in Chromium: on a standalone node, and on three nodes with TLS and users.

    console.py PROGRAMS [unittest arguments]

console_data.py tests the exploring of tables, links, uploads, plans and metrics.
"""

import json
import os
import signal
import time
import unittest
from urllib.parse import urlencode

from console_steps import (CHART, EDITOR, PROGRAMS, Console, await_idle, choose, click_when_loaded,
                           download, editor_text, go_to, literal, log_in, name, page, run, shoot)
import demo
import demo_load
from testbed.browser import CONTROL, ENTER, LAPTOP, OTHER_HOST, PHONE, TAB
from harness import SqlCluster

PASSWORD = "sécret:<b>"
LONG_AGO = range(1500000000, 1500007200, 5)
SLEEP = "SELECT pg_sleep(600)"


def setUpModule():
    unittest.enterModuleContext(page)


class Journey:
    """What must work with and without users. Each test starts on the Query page."""

    def await_sleepers(self, count):
        text = f"SELECT count(*) FROM pg_stat_cluster_activity WHERE query = '{SLEEP}'"
        self.nodes.wait(f"{count} slow statements", lambda: self.sql(text) == [[str(count)]])

    def test_a_click_charts_old_rows_and_zooming_asks_for_finer_buckets(self):
        page.click("#tree .name", "cpu")
        page.find("#chart .legend button")
        self.assertEqual(page.texts("#chart .legend button"), demo_load.HOSTS)
        self.assertIn("time_bucket('10 seconds'", editor_text())
        self.assertEqual(page.script(f"return {CHART}.data.datasets[0].data.at(-1).x"),
                         (LONG_AGO[-1] - 5) * 1000)
        shoot("chart")
        page.drag("#chart canvas", -30, 30)
        page.wait("a finer bucket", lambda: "time_bucket('1 second'" in editor_text())
        await_idle()
        self.assertEqual(page.script(f"const [a, b] = {CHART}.data.datasets[0].data; "
                                     "return b.x - a.x"), LONG_AGO.step * 1000)
        choose("#chart-span", "Newest")
        page.wait("the newest hour", lambda: "time_bucket('10 seconds'" in editor_text())

    def test_a_wrong_query_is_marked_and_a_right_one_can_be_downloaded(self):
        run("SELECT '😀',\n  usgae FROM cpu")
        page.find("#messages .bad", "At line 2, column 3 · SQLSTATE 42703")
        self.assertEqual(page.texts(".fault"), ["usgae"])
        shoot("error")
        run("SELECT host, count(*), 9007199254740993 AS big, -1.5 AS minus, NULL AS nothing\n"
            "FROM cpu GROUP BY 1 ORDER BY 1 LIMIT 1")
        page.find("#summary", "1 row in")
        row = ["api-1", str(len(LONG_AGO)), "9007199254740993", "-1.5"]
        self.assertEqual(page.texts("#grid td"), [*row, "null"])
        self.assertEqual(page.texts(".fault, #chart-card"), [])
        self.assertEqual(download(), [["host", "count", "big", "minus", "nothing"], [*row, ""]])

    def test_cancel_stops_a_slow_statement_on_the_node(self):
        run(SLEEP)
        self.await_sleepers(1)
        shoot("running")
        page.click("#cancel")
        page.find("#messages", "Cancelled")
        self.await_sleepers(0)

    def test_the_writes_page_shows_the_lost_records_of_another_node(self):
        lines = '<b>kiln v=1 7\n<b>kiln v=2 7\n<b>kiln v="hot" 8\nnonsense'
        other = self.nodes.http_post("/write?db=lossy", lines, (self.node + 1) % self.nodes.count)
        self.addCleanup(other.close)
        self.assertEqual(other.getresponse().status, 400)
        self.addCleanup(self.sql, "DROP DATABASE lossy CASCADE")
        go_to("Writes")
        page.find("#account tr", "lossy.<b>kiln\tlost\treplaced\t1 record")
        page.find("#account tr", "precision=s")
        shoot("writes")

    def test_the_activity_page_cancels_the_statement_of_another_client(self):
        # The page lists the costliest statements, and those of earlier tests could fill it.
        for node in range(self.nodes.count):
            self.assertEqual(self.nodes.http_sql("SELECT pg_stat_statements_reset()", node)[0], 200)
        other = self.nodes.http_post("/api/v1/sql", json.dumps({"sql": SLEEP}),
                                     (self.node + 1) % self.nodes.count)
        self.addCleanup(other.close)
        self.await_sleepers(1)
        self.nodes.http_sql("SELECT pg_sleep(0.3) AS far", (self.node + 1) % self.nodes.count)
        go_to("Activity")
        page.find("#statements tr", f"AS far\t{'admin' if self.nodes.password else 'root'}\t"
                  f"n{(self.node + 1) % self.nodes.count + 1}\t1\t")
        page.find("#connections tr", SLEEP)
        page.find("#statements td", "pg_stat_cluster_activity")
        shoot("activity")
        self.nodes.wait("the page's own queries in the statistics", lambda: self.sql(
            "SELECT count(*) FROM pg_stat_statements WHERE query LIKE '%mean_time%' AND calls > 2"
        ) != [["0"]])
        self.assertNotRegex("|".join(page.texts("#statements td")), "mean_time|state_change")
        # The page may also list one of the queries above, with a button of its own.
        page.script("arguments[0].id = 'sleeper'", page.find("#connections tr", SLEEP))
        page.click("#sleeper button", "Cancel")
        self.assertEqual(json.load(other.getresponse())["sqlstate"], "57014")


class Standalone(Journey, Console):
    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(SqlCluster(PROGRAMS))
        cls.nodes.write_lines("fleet", demo_load.lines_at(LONG_AGO))

    def setUp(self):
        self.open()
        page.find("#welcome", "Choose a table")

    def test_the_keyboard_completes_runs_and_leaves_the_editor(self):
        page.script(f"{EDITOR}.focus()")
        page.press("SELECT count(*) FROM requests WHERE late")
        page.await_frames()  # until then, the list is that of an earlier letter, and defers Enter
        page.find(".CodeMirror-hint", "latency_ms")
        shoot("completion")
        page.press(f"{ENTER} > 0{CONTROL}{ENTER}")
        page.find("#grid td", str(len(LONG_AGO) * len(demo_load.HOSTS)))
        page.press(TAB)
        page.press(TAB)
        page.press(ENTER)
        page.find("#grid td", "Scan on requests")

    def test_explain_runs_nothing(self):
        self.sql("CREATE TABLE one (ts timestamptz PRIMARY KEY, v int); "
                 "INSERT INTO one VALUES (now(), 1)", database="fleet")
        self.addCleanup(self.sql, "DROP TABLE fleet.one")
        escape = "BEGIN READ WRITE; DELETE FROM fleet.one; COMMIT"
        for text, refusal in ((f"SELECT 1; {escape}", "has 4 statements"),
                              (f"ANALYZE {SLEEP}", "anything but a query"),
                              ("SELECT $a$'$a$ /* ' */; SELECT 2 -- '", "has 2 statements"),
                              (f"(ANALYZE) {SLEEP}", "Explain takes one query")):
            run(text, "#explain")
            await_idle()
            page.find("#messages .bad", refusal)
        run(f"-- a; b\n{SLEEP}, ';', $$;$$ FROM fleet.one;;", "#explain")
        page.find("#grid td", "Scan on one")
        for text in (escape, "SET transaction_read_only = off; DELETE FROM fleet.one"):
            status, body = self.nodes.http_sql(text, read_only=True)
            self.assertEqual((status, body["sqlstate"], body["commands"]), (400, "42601", []))
        self.assertEqual(self.sql("SELECT count(*) FROM fleet.one"), [["1"]])

    def test_the_activity_page_says_that_it_waits_for_a_thread(self):
        others = [self.nodes.http_post("/api/v1/sql", json.dumps({"sql": SLEEP})) for _ in range(8)]
        self.addCleanup(self.await_sleepers, 0)
        for other in others:
            self.addCleanup(other.close)
        count = f"SELECT count(*) FROM pg_stat_activity WHERE query = '{SLEEP}'"
        self.nodes.wait("8 slow statements", lambda: self.nodes.run(
            "sql", "--format=csv", "-e", count).stdout.split()[-1] == "8")
        go_to("Activity")
        page.find("#activity-messages", "pg_cancel_backend")
        others[0].close()
        page.find("#connections tr", SLEEP)
        page.wait("no message", lambda: page.texts("#activity-messages .notice") == [])

    def test_the_first_and_the_last_year_have_a_chart(self):
        self.sql("CREATE TABLE zt (ts timestamptz PRIMARY KEY, v int); INSERT INTO zt VALUES "
                 "('0001-01-01', 1), (now(), 2), ('9999-12-31 23:59:59.999', 3)", database="fleet")
        self.addCleanup(self.sql, "DROP TABLE fleet.zt")
        page.click("#tree-refresh")
        page.click("#tree .name", "zt")
        await_idle()
        self.assertEqual(page.texts("#messages .bad"), [])
        values = f"return {CHART}.data.datasets[0].data.map(point => point.y).filter(Boolean)"
        self.assertEqual(page.script(values), [1, 2])
        choose("#chart-span", "All time")
        await_idle()
        self.assertEqual(page.script(values), [1, 2, 3])
        page.click("#chart-out")
        await_idle()
        self.assertEqual(page.script(values), [1, 2, 3])

    def test_zooming_in_keeps_the_middle(self):
        page.click("#tree .name", "cpu")
        page.find("#chart .legend button")
        end = LONG_AGO[-1] * 1000 + 1
        for halvings in range(1, 5):
            page.click("#chart-in")
            await_idle()
            self.assertAlmostEqual(page.script(f"return {CHART}.scales.x.max"),
                                   end - 1800000 + 1800000 / 2 ** halvings, delta=5)

    def test_unusual_results_are_explained(self):
        run("USE fleet")
        page.find("#messages", "The next run forgets")
        run("SELECT repeat('x', 17000000)")
        page.find("#messages", "The first row is larger")
        self.assertEqual(page.texts("#grid .blank"), [])
        run("SELECT now(), '' AS tag, 1 AS one, '-Infinity'::float8 AS low")
        page.find("#chart .legend button", "(empty)")
        self.assertEqual(download()[1][1:], ["", "1", "-Infinity"])
        _, body = self.nodes.http_sql("SELECT generate_series(1, 100)", limit=1)
        self.assertEqual(body["commands"], ["SELECT 1"])

    def test_a_large_result_says_that_it_is_cut_off(self):
        run("SELECT to_timestamp(n) AS t, (n % 150)::text, n FROM generate_series(1, 20000) n")
        page.find("#messages", "cut off after 10,000 rows")
        page.find("#chart-count", "The 10 highest of 150 series")
        shoot("truncated")
        self.assertEqual(len(download()), 20001)

    def test_tables_of_every_shape_have_a_chart_or_say_why_not(self):
        self.addCleanup(self.sql, "DROP DATABASE shapes CASCADE")
        self.sql("CREATE DATABASE shapes")
        tagged = "(ts timestamptz NOT NULL, v uint64) TAGS (k int4 NOT NULL) PRIMARY TAGS (k)"
        self.sql(f"CREATE TABLE bare {tagged}; CREATE TABLE crowd {tagged}; "
                 f"CREATE TABLE public.pg_class {tagged}; "
                 "CREATE TABLE notes (ts timestamptz, note text, PRIMARY KEY (ts))",
                 database="shapes")
        self.sql("INSERT INTO crowd SELECT now(), n, n FROM generate_series(1, 500) n; "
                 "INSERT INTO public.pg_class SELECT now() - n * interval '30 days', n, n % 2 "
                 "FROM generate_series(1, 50) n; INSERT INTO notes VALUES (now(), 'a')",
                 database="shapes")
        page.click("#tree-refresh")
        for table, lines, points in (("crowd", [str(n) for n in range(491, 501)], 1),
                                     ("notes", ["rows"], 1), ("pg_class", ["0", "1"], 25)):
            page.click("#tree .name", table)
            page.find("#chart-title", table)
            self.assertEqual(page.texts("#chart .legend button"), lines)
            self.assertEqual(page.script(f"return {CHART}.data.datasets[0].data.length"), points)
        page.click("#tree .name", "bare")
        page.find("#messages", "has no rows")

    def test_an_ordinary_table_and_a_view_show_their_rows_and_definitions(self):
        self.addCleanup(self.sql, "DROP DATABASE shop CASCADE")
        self.sql("CREATE DATABASE shop")
        self.sql("CREATE TABLE items (id serial PRIMARY KEY, label text); "
                 "INSERT INTO items (label) VALUES ('bolt'); "
                 "CREATE VIEW labels AS SELECT upper(label) FROM items", database="shop")
        page.click("#tree-refresh")
        for relation, rows in (("items", [["id", "label"], ["1", "bolt"]]),
                               ("labels", [["upper"], ["BOLT"]])):
            page.click("#tree .name", relation)
            page.wait("the query", lambda: relation in editor_text())
            await_idle()
            self.assertEqual(download(file=f"{relation}.csv"), rows)
        self.assertNotIn("items_id_seq", page.texts("#tree .name"))
        go_to("Tables")
        page.click("#databases .expander", "labels")
        page.find("#databases pre", "CREATE VIEW")
        page.click("#databases .expander", "items")
        page.find("#databases pre", "PRIMARY KEY")
        self.assertNotIn("ctid", "".join(page.texts("#databases")))

    def test_a_materialized_view_shows_its_size_and_lag(self):
        self.addCleanup(self.sql, "DROP DATABASE sums CASCADE")
        self.sql("CREATE DATABASE sums")
        self.sql("CREATE TABLE t (ts timestamptz PRIMARY KEY, v int); INSERT INTO t VALUES (1, 1); "
                 "CREATE MATERIALIZED VIEW hourly RETENTIONS 100y AS "
                 "SELECT sum(v) FROM t GROUP BY time_bucket('1h', ts)", database="sums")
        self.sql("REFRESH MATERIALIZED VIEW hourly", database="sums")
        go_to("Tables")
        page.click("#databases .expander", "hourly")
        page.find("#databases pre", "CREATE MATERIALIZED VIEW")
        self.assertRegex("|".join(page.texts("#databases td")),
                         r"hourly\|1\|\d+ B\|[^a-z]*36500d\|0 ms")

    def test_the_tables_page_shows_quotas_and_series_by_metric_and_label(self):
        self.addCleanup(self.sql, "DROP DATABASE pods CASCADE")
        self.sql("CREATE DATABASE pods")
        self.sql("ALTER DATABASE pods SET max_series = 1000")
        self.sql("CREATE TABLE samples (time timestamptz, __name__ text, labels text, value float8,"
                 " PRIMARY KEY (time, __name__, labels)); INSERT INTO samples SELECT now(), "
                 "'it''s', json_build_object('pod', i::text)::text FROM generate_series(1, 7) i",
                 database="pods")
        go_to("Tables")
        page.find("#databases .quotas", "7 of 1,000 series")
        page.click(".cardinality .expander", "Series by metric")
        page.click(".cardinality td .expander", "it's")
        page.find(".cardinality td td", "pod")
        self.assertEqual(page.texts(".cardinality td td"), ["pod", "7", "7", "__name__", "1", "7"])
        shoot("cardinality")

    def test_the_cluster_page_lists_the_common_settings_first(self):
        go_to("Cluster")
        click_when_loaded("#settings-show")
        page.find("#settings td", "wal_buffers")
        names = page.texts("#settings td:first-child")
        self.assertIn("ts.wal.wal_level", names)
        tunes = ["For tuning" in name for name in names]
        self.assertEqual((tunes, tunes[-1]), (sorted(tunes), True))
        page.script("document.querySelector('#settings').scrollIntoView()")
        shoot("settings")

    def test_the_tables_page_lists_the_checkpoint_before_a_drop(self):
        for statement in ('CREATE TABLE "<b>" (n int)', "CHECKPOINT", 'DROP TABLE "<b>"'):
            self.sql(statement)
        go_to("Tables")
        click_when_loaded("#kept-show")
        page.find("#kept td", "defaultdb.<b>")
        self.assertRegex(page.texts("#kept pre")[0],
                         r'^RESTORE TABLE "defaultdb"."<b>" FROM CHECKPOINT \d+ DRY RUN;')
        shoot("kept")

    def test_the_dry_runs_of_the_tables_page_work_for_each_kind_of_object(self):
        objects = [("TABLE", '"a.""b"', "(n int)"), ("VIEW", "gone", "AS SELECT 1"),
                   ("MATERIALIZED VIEW", "gone_hours",
                    "AS SELECT time_bucket('1h', time), count(*) FROM timed GROUP BY 1")]
        self.sql("CREATE TABLE timed (time timestamptz PRIMARY KEY)")
        self.addCleanup(self.sql, "DROP TABLE timed")
        for kind, quoted, rest in objects:
            for text in f"CREATE {kind} {quoted} {rest}", "CHECKPOINT", f"DROP {kind} {quoted}":
                self.sql(text)
        for text in ("CREATE DATABASE lost", "CREATE TABLE lost.t (n int)", "CHECKPOINT",
                     "DROP DATABASE lost CASCADE"):
            self.sql(text)
        go_to("Tables")
        click_when_loaded("#kept-show")
        page.find("#kept td", "lost.*")
        self.assertEqual([self.sql(text)[0][0] for text in page.texts("#kept pre")[:4]],
                         ["t", "gone_hours", "gone", 'a."b'])

    def test_the_tables_page_shows_sizes_and_definitions_and_leads_to_the_chart(self):
        go_to("Tables")
        page.click("#databases .expander", "cpu")
        page.find("#databases pre", "PRIMARY TAGS (host)")
        self.assertRegex("|".join(page.texts("#databases tbody tr:first-child > td")),
                         r"^cpu\|5,760\|[\d.]+ KiB\|4\|host · 4 values\|for ever")
        self.assertTrue(page.script("""
            const cell = document.querySelector('#databases td[data-title="Widest tag"]');
            cell.firstChild.data = 'availability_zone_name';
            return cell.scrollWidth <= cell.clientWidth"""))
        page.find("#disk td", "Local WAL")
        self.assertRegex(page.texts("#disk-total")[0], r"^[\d.]+ MiB$")
        shoot("tables")
        page.emulate(PHONE)
        self.addCleanup(page.emulate, LAPTOP)
        page.click("#databases button", "Chart")
        page.find("#chart-title", "cpu")
        page.wait("the chart on a phone's screen", lambda: page.script(
            "return document.querySelector('#chart').getBoundingClientRect().bottom <= innerHeight "
            "&& document.documentElement.scrollWidth <= innerWidth"))
        shoot("chart-scrolled")

    def test_markup_and_formulas_stay_text(self):
        def hostile(kind):
            quotes = "" if kind == "db" else "'\""  # a database's name cannot have them
            return f"=<img src=x class=hit>{quotes}{kind}\u202e"

        def shown(kind):
            return hostile(kind).replace("\u202e", "\\u202e")

        database, table, ts, number, text, tag = (
            name(hostile(kind)) for kind in ("db", "table", "time", "number", "text", "tag"))
        self.sql(f"CREATE DATABASE {database}")
        self.addCleanup(self.sql, f"DROP DATABASE {database} CASCADE")
        self.sql(f"CREATE TABLE {table} ({ts} timestamptz NOT NULL, {number} float8, {text} text) "
                 f"TAGS ({tag} text NOT NULL) PRIMARY TAGS ({tag})", database=hostile("db"))
        formulas = [hostile("value"), "+1", "-1", "@a", "\t=1", "\r=1", " =1", "＝1"]
        self.sql(f"INSERT INTO {table} VALUES " + ", ".join(
            f"({i}, {i}, {literal(value)}, {literal(hostile('series'))})"
            for i, value in enumerate([*formulas, 'a,"b"\n;=1'])), database=hostile("db"))
        other = self.nodes.http_post("/api/v1/sql", json.dumps({
            "sql": f"SET application_name = '<img class=hit>'; {SLEEP} AS {name(hostile('query'))}",
            "database": hostile("db")}))
        self.addCleanup(other.close)

        page.click("#tree-refresh")
        page.find("#tree summary", shown("db"))
        page.click("#tree .toggle[aria-label*=img]")
        page.find("#tree .columns li", shown("tag"))
        page.click("#tree .name", shown("table"))
        page.find("#chart .legend button", shown("series"))
        page.find("#chart-title", shown("table"))
        page.find("#chart-value", shown("number"))
        page.find("#grid th", shown("time"))
        shoot("hostile")
        run(f"SELECT {text} FROM {table} ORDER BY {ts}")
        page.find("#grid td", shown("value"))
        self.assertEqual(download(), [*([f"'{value}"] for value in [hostile("text"), *formulas]),
                                      ['a,"b"\n;=1']])
        page.script(f"{EDITOR}.setValue(''); {EDITOR}.focus(); {EDITOR}.showHint()")
        page.find(".CodeMirror-hint", shown("table"))
        run(f"DROP TABLE IF EXISTS {name(hostile('notice'))}; SELECT {name(hostile('error'))}")
        page.find("#messages .bad", shown("error"))
        page.find("#messages", shown("notice"))
        self.assertEqual(page.script("return document.querySelectorAll('.hit').length"), 0)
        go_to("Tables")
        page.find("#databases h2", shown("db"))
        page.click("#databases .expander", shown("table"))
        page.find("#databases pre", "<img src=x")
        page.find("#databases .definition td", shown("tag"))
        go_to("Activity")
        page.find("#connections td", "query\\u202e")
        page.find("#connections td", "<img class=hit>")
        self.assertEqual(page.script("return document.querySelectorAll('.hit').length"), 0)
        self.assertNotIn("\u202e", page.script("return document.body.textContent"))

    def test_a_link_a_form_and_another_host_run_nothing(self):
        drop = "DROP TABLE cpu"
        self.open("#query?" + urlencode({"sql": drop, "database": "fleet", "run": "true"}))
        page.find("#messages", "has not run")
        page.find("#tree .name", "cpu")
        self.assertEqual(editor_text(), drop)
        run(f"SELECT 1; {drop}", "#explain")
        page.find("#messages .bad", "read-only")
        self.assertEqual(page.take_problems(), [])

        # A page without the console's policy sends JSON as a form of the type text/plain.
        other = self.nodes.url().replace("127.0.0.1", OTHER_HOST)
        for origin, refusal in ((other, "cross-site"), (self.nodes.url(), "Content-Type")):
            page.open(f"{origin}/livez")
            page.script("""
                const make = (tag, keys) => Object.assign(document.createElement(tag), keys);
                const form = make('form', {method: 'POST', enctype: 'text/plain',
                                           action: arguments[0]});
                form.append(make('input', {name: '{"sql": "DROP TABLE fleet.cpu --', value: '"}'}));
                document.body.appendChild(form).submit();""", f"{self.nodes.url()}/api/v1/sql")
            page.find("pre", refusal)
        page.open(f"{other}/console/")
        page.find("pre", "--http-hosts")
        page.take_problems()  # these pages are not the console
        self.assertIn(["cpu", None], self.sql("SHOW TABLES FROM fleet"))


class EmptyNode(Console):
    def test_the_guide_leads_to_a_chart_and_each_page_says_when_the_node_is_gone(self):
        self.nodes = self.enterContext(SqlCluster(PROGRAMS))
        self.open("#tables")
        page.find("#databases", "no tables yet")
        shoot("tables-empty")
        go_to("Query")
        page.find("#welcome", f"curl '{self.nodes.url()}/write?db=demo'")
        shoot("query-empty")
        page.click("#welcome button")
        page.find("#messages", "has not run")
        page.click("#run")
        page.find("#messages .good", "INSERT 0 120")
        page.click("#tree .name", "cpu")
        page.find("#chart .legend button", "web2")
        go_to("Cluster")
        page.find("#health", "n1 is a standalone node")
        self.assertRegex(page.texts("#nodes dl")[0], r"Disk free[\d.]+ [MGT]iB")
        page.find("#last-backup .warn", "No backup is recorded")
        self.nodes.run("backup", os.path.join(self.nodes.folder, "<b>"), "--verify")
        page.find("#last-backup .good", "/<b>, verified")
        shoot("standalone")

        self.nodes.stop(0, signal.SIGKILL)
        for title, place in (("Cluster", "#health"), ("Tables", "#databases"),
                             ("Activity", "#activity-messages"), ("Query", "#tree")):
            go_to(title)
            page.find(f"{place} .bad", "The node does not answer")
            shoot(f"{title.lower()}-failed")
        self.nodes.start_all()
        page.click("#tree button", "Try again")
        page.find("#tree .name", "cpu")


class ReadReplica(Console):
    def test_a_lost_read_replica_leaves_the_cluster_healthy(self):
        self.nodes = self.enterContext(SqlCluster(PROGRAMS, 2, replicas=1))
        self.open("#cluster")
        page.find("#nodes .badge", "read replica")
        page.find("#nodes dt", "Recovery point")
        page.wait("a link to each console", lambda: page.script(
            "return [...document.querySelectorAll('#nodes a')].map(a => a.href)"
        ) == [f"{self.nodes.url(i)}/console/#cluster" for i in range(3)])
        self.nodes.stop(2, signal.SIGKILL)
        page.find("#health .good", "Read replicas that do not answer: n3")
        page.find("#findings tbody tr:first-child", "TidemarkReadReplicaDown")
        page.find("#nodes .badge.warn", "unreachable")
        self.assertEqual(page.texts("#nodes .bad"), [])
        shoot("cluster-lost-replica")
        self.nodes.stop(0, signal.SIGKILL)
        page.find("#health .bad", "Other consoles")
        shoot("cluster-links")
        page.click("#health a", "n2")
        page.find("#identity", "n2")


class Secured(Journey, Console):
    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(SqlCluster(
            PROGRAMS, 3, ["--tls-mode=optional", "--insecure"], tls=True, password=PASSWORD))
        cls.nodes.write_lines("fleet", demo_load.lines_at(LONG_AGO))

    def setUp(self):
        self.node = self.nodes.followers()[0]
        self.open()
        log_in("admin", PASSWORD)
        page.find("#welcome", "Choose a table")

    def test_no_secret_outlives_the_page(self):
        run("SELECT 'kept'")
        page.find("#grid td", "kept")
        run("CREATE USER viewer PassWord 'hidden'; GRANT SELECT ON TABLE fleet.memory TO viewer")
        page.find("#messages .good")
        stored = page.script("return JSON.stringify([sessionStorage, localStorage, location.href])")
        self.assertNotRegex(stored, "hidden|sécret|Basic")
        self.assertEqual(page.call("GET", "/cookie"), [])
        self.open()
        log_in("viewer", "wrong")
        page.find("#login-error", "is wrong")
        self.assertEqual(page.texts("#login-insecure"), [])
        shoot("login")
        log_in("viewer", "hidden")
        page.find("#tree .name")
        self.assertEqual(page.texts("#tree .name"), ["memory"])
        page.click("#tree .name")
        page.find("#chart .legend button")
        go_to("Tables")
        page.find("#databases .expander", "memory")
        go_to("Cluster")
        self.sql("DROP USER viewer")
        page.find("#login-error", "asks for a new login")

        page.click("#login-switch")
        page.press(self.sql("CREATE TOKEN console")[0][-1] + ENTER)
        page.click("#log-out")
        page.find("#login-user")
        self.assertEqual(page.script("return sessionStorage.length"), 0)

    def expect_forgotten(self):
        self.assertNotIn("salary", page.script("""return JSON.stringify([
            sessionStorage, localStorage, location.href, document.body.textContent,
            [...document.querySelectorAll('.CodeMirror')].map(
                each => [each.CodeMirror.getValue(), each.CodeMirror.getHistory()])])"""))

    def test_the_statements_of_a_user_end_with_the_login(self):
        self.sql("CREATE USER carl PASSWORD 'carl'; CREATE USER dora PASSWORD 'dora'")
        self.addCleanup(self.sql, "DROP USER IF EXISTS carl; DROP USER dora")

        def work():
            for number in (1, 2):
                run(f"SELECT 'salary {number}'")
                page.find("#grid td", f"salary {number}")
            page.find("#history", "salary 1")
            self.assertIn("salary", page.script("return location.href"))

        def follow_as(user):
            page.find("#login-user")
            self.expect_forgotten()
            log_in(user, user)
            page.find("#identity", f"{user} on")
            self.expect_forgotten()

        work()
        page.call("POST", "/refresh")
        follow_as("carl")
        page.script("addEventListener('hashchange', () => { window.hasMoved = true; });"
                    "history.back()")
        page.wait("the earlier address", lambda: page.script("return window.hasMoved"))
        self.expect_forgotten()
        work()
        go_to("Cluster")
        self.sql("DROP USER carl")
        page.find("#login-error", "asks for a new login")
        follow_as("dora")

    def test_a_link_outlasts_the_login_form(self):
        self.open("#query?sql=SELECT+'linked'")
        log_in("admin", PASSWORD)
        page.find("#grid td", "linked")

    def test_a_change_of_the_own_password_is_confirmed(self):
        self.sql("CREATE USER bob PASSWORD 'first'")
        self.addCleanup(self.sql, "DROP USER bob")
        self.open()
        log_in("bob", "first")
        page.find("#welcome")  # a request for the tree could be refused before the change returns
        run("ALTER USER bob PASSWORD 'second'")
        page.find("#login-error", "ALTER USER succeeded")
        log_in("bob", "second")
        page.find("#identity", "bob on")

    def test_the_login_warns_without_tls_beyond_loopback(self):
        page.open(f"http://{self.nodes.https[0].replace('127.0.0.1', OTHER_HOST)}/console/")
        page.find("#login-insecure", "no TLS")
        shoot("login-insecure")
        # The browser also warns of a password field on such a page.
        self.assertEqual([text for text in page.take_problems() if "password" not in text], [])

    def test_the_cluster_page_shows_a_repair_and_the_nodes_warnings(self):
        go_to("Cluster")
        page.find("#shared-warnings", "--tls-mode=require")
        other = next(i for i in self.nodes.followers() if i != self.node)
        self.nodes.stop(other, signal.SIGTERM)
        demo.damage(os.path.join(self.nodes.data(other), "raft"))
        self.nodes.start(other)
        page.find("#repairs .badge", "done")
        self.assertRegex("|".join(page.texts("#repairs td")),
                         rf"n{other + 1}\|done\|Corrupt records in the raft log\|[1-9]\d* repaired")
        page.find("#health", "Healthy")
        page.script("document.querySelector('#repairs').scrollIntoView()")
        shoot("repairs")

    def await_write_rate(self):
        page.wait("the write rate", lambda: page.script(
            f"return {CHART.replace('#chart', '#rate-chart')}.data.datasets[0].data"
            ".some(point => point.y > 0)"))

    def start_counters(self):
        return {(node["name"], node.get("start_counter")) for node in self.nodes.status()["nodes"]}

    def test_the_write_rate_includes_the_rows_of_a_late_leader_across_a_checkpoint(self):
        go_to("Cluster")
        page.find("#health", "Healthy")
        page.script("""window.realFetch = fetch;
            window.fetch = async (...request) => new Response(
                (await (await realFetch(...request)).text())
                    .replace(/"role": *"leader"/, '"role":"unreachable"'));""")
        page.find("#health", "No leader")
        counters = self.start_counters()
        self.nodes.write_lines("fleet", demo_load.lines_at(LONG_AGO[:500]), self.node)
        self.sql("CHECKPOINT")
        self.nodes.wait("raised start counters", lambda: not counters & self.start_counters())
        page.script("window.fetch = realFetch")
        self.await_write_rate()

    def test_the_cluster_page_shows_writes_a_killed_leader_and_the_loss_of_the_majority(self):
        go_to("Cluster")
        page.find("#health", "Healthy")
        page.find("#rate", "0")
        self.nodes.write_lines("fleet", demo_load.lines_at(LONG_AGO[:500]), self.node)
        self.await_write_rate()
        shoot("cluster")
        leader = self.nodes.await_leader()
        if leader == self.node:  # an election has happened meanwhile
            self.nodes.run("node", "transfer", f"n{(leader + 1) % 3 + 1}")
            leader = (leader + 1) % 3
        third = 3 - leader - self.node
        self.addCleanup(self.nodes.wait, "a healthy cluster", self.nodes.healthy)
        self.addCleanup(self.nodes.start, leader)
        self.nodes.stop(leader, signal.SIGKILL)
        killed = time.monotonic()
        page.find("#health", f"Unreachable: n{leader + 1}")
        self.assertLess(time.monotonic() - killed, 5)
        page.find("#health", "leads, and 2 of 3 nodes answer")
        shoot("cluster-degraded")

        self.addCleanup(self.nodes.start, third)
        self.nodes.stop(third, signal.SIGKILL)
        page.find("#health", "No leader")
        self.open("#cluster")
        log_in("admin", PASSWORD)
        page.find("#health", "No leader")
        self.assertEqual(page.texts("#nodes .badge.bad"), ["unreachable"] * 2)
        shoot("cluster-no-leader")
        go_to("Query")
        run("SELECT count(*) FROM fleet.cpu")
        page.find("#messages .bad", 'choose "Stale reads"')


unittest.main()
