# SPDX-License-Identifier: Apache-2.0
"""The web console in Chromium: charts, exploring, links, uploads, downloads, plans and metrics.

    console_data.py PROGRAMS [unittest arguments]

With TIDEMARK_LARGE_TABLE=1, the large table has 50 million values.
"""

import gzip
import json
import os
import time
import unittest
from urllib.parse import urlencode

from console_steps import (CHART, EDITOR, PROGRAMS, Console, await_idle, choose, download,
                           editor_text, go_to, page, run, shoot, type_into)
from testbed.browser import CONTROL, ENTER, LAPTOP, PHONE
from harness import SqlCluster, messages

IS_FULL = "TIDEMARK_LARGE_TABLE" in os.environ
MARKUP = "=<img src=x class=hit>"
PUMPS = f"""
CREATE TABLE pumps (ts timestamptz NOT NULL, flow float8, bar float8)
  TAGS (site text NULL, pump int4 NOT NULL) PRIMARY TAGS (site, pump);
INSERT INTO pumps
SELECT now() - n * interval '5 seconds',
       CASE WHEN (p, n) = (25, 101) THEN 90 ELSE p + sin(n / 30.0 + p) / 2 END, p / 10.0,
       (ARRAY['north', NULL, '{MARKUP}'])[p % 3 + 1], p
FROM generate_series(1, 700) n, generate_series(1, 25) p WHERE p < 25 OR n NOT BETWEEN 200 AND 488;
INSERT INTO pumps VALUES ('2100-01-01', 99, 1, 'north', 3)"""


def setUpModule():
    unittest.enterModuleContext(page)
    Console.nodes = unittest.enterModuleContext(SqlCluster(PROGRAMS))
    status, body = Console.nodes.http_sql(PUMPS)
    assert status == 200, body


def legend(chart="#chart"):
    return page.texts(f"{chart} .legend button")


def await_legend(labels, chart="#chart"):
    page.wait(f"the lines {labels}", lambda: legend(chart) == labels)


def points(line=0):
    return page.script(f"return {CHART}.data.datasets.at(arguments[0]).data", line)


def ticks():
    return page.script(f"return {CHART}.scales.x.ticks.map(tick => tick.label)")


def address():
    return page.script("return location.href")


def response_sizes(since):
    return page.script("return performance.getEntriesByType('resource').filter(entry => "
                       "entry.startTime >= arguments[0]).map(entry => entry.transferSize)", since)


class Page(Console):
    def setUp(self):
        self.open()
        page.find("#welcome", "Choose a table")

    def tearDown(self):
        self.assertEqual(page.script("return document.querySelectorAll('.hit').length"), 0)
        super().tearDown()

    def explore(self, table):
        page.click("#tree .name", table)
        page.find("#chart-title", table)
        await_idle()

    def database(self, name, statements):
        self.sql(f"CREATE DATABASE {name}")
        self.addCleanup(self.sql, f"DROP DATABASE {name} CASCADE")
        for each in statements:
            self.sql(each, database=name)
        page.click("#tree-refresh")


class Charts(Page):
    def test_a_line_breaks_at_a_null_and_at_a_long_silence(self):
        run("SELECT to_timestamp(60 * t), x FROM (VALUES (0, 1), (1, NULL), (2, 3), (3, 4), "
            "(5, 5), (6, 6), (30, 7), (31, 8)) v(t, x)")
        page.find("#chart .legend button")
        self.assertEqual([point["y"] for point in points()], [1, None, 3, 4, 5, 6, None, 7, 8])
        self.assertEqual(page.script(f"return {CHART}.getDatasetMeta(0).dataset.segments.length"),
                         3)

    def test_the_first_chart_has_its_size_as_soon_as_it_shows(self):
        page.script(f"new MutationObserver(() => window.firstWidth ??= {CHART}.width)"
                    ".observe(document.querySelector('#chart .legend'), {childList: true})")
        self.explore("pumps")
        self.assertGreater(page.script("return firstWidth"), LAPTOP[0] / 2)

    def test_a_table_shows_its_last_hour_with_an_outage_and_a_spike_despite_a_wrong_clock(self):
        self.explore("pumps")
        page.find("#messages", "in the future, up to 2100-01-01 00:00:00 UTC")
        self.assertIn("range=1h", address())
        self.assertAlmostEqual(page.script(f"return {CHART}.scales.x.max") / 1000, time.time(),
                               delta=30)
        line = points(legend().index("null · 25"))
        gap, = (i for i, point in enumerate(line) if point["y"] is None)
        self.assertAlmostEqual(line[gap + 1]["x"] - line[gap - 1]["x"], 24 * 60000, delta=30000)
        spike = max(line[gap + 1:], key=lambda point: point["high"])
        self.assertEqual(spike["high"], 90)
        self.assertLess(spike["y"], 60)
        self.assertGreaterEqual(page.script(f"return {CHART}.scales.y.max"), 90)
        self.assertGreater(page.script(  # the shade is drawn where no line is
            f"const {{ctx, scales}} = {CHART}; return ctx.getImageData(scales.x.getPixelForValue("
            "arguments[0]), scales.y.getPixelForValue(75), 1, 1).data[3]", spike["x"]), 0)
        shoot("explorer")
        page.click("#chart-in")  # within one second, the last hour would be the same chart again
        await_idle()
        choose("#chart-span", "From … to …")
        page.find("#chart-ends")
        self.explore("pumps")
        self.assertEqual(page.texts("#chart-ends"), [])
        page.click("#messages button", "Show them")
        page.find("#grid tbody tr:first-child", "2100-01-01")

    def test_a_spike_shows_in_the_chart_of_a_year_whose_rows_have_expired(self):
        self.database("plant", [
            "CREATE TABLE kiln (ts timestamptz NOT NULL, heat float8)"
            " TAGS (k text NOT NULL) PRIMARY TAGS (k)",
            "INSERT INTO kiln SELECT now() - n * interval '3 hours',"
            " CASE n WHEN 1600 THEN 180 ELSE 55 END, 'a' FROM generate_series(1, 3200) n",
            "ALTER TABLE kiln ADD note text",
            "ALTER TABLE kiln KEEP ROWS FOR 20d, 12h FOR 5y EXCEPT (note)",
            "SELECT drop_chunks('kiln', interval '20 days')"])
        self.open()
        self.explore("kiln")
        for span, days, step in (("Last year", 365, 24), ("All time", 400, 24),
                                 ("Last 30 days", 30, 12)):
            choose("#chart-span", span)
            page.wait(span, lambda: abs(time.time() - points()[0]["x"] / 1000 - days * 86400)
                      < 2 * 86400)
            page.find("#messages", "at a resolution of 12h")
            line = points()
            self.assertEqual({b["x"] - a["x"] for a, b in zip(line, line[1:])}, {step * 3600000})
            self.assertEqual(max(point["high"] for point in line), 180 if days > 200 else 55)
            shoot(f"history-{days}")
        self.open("#tables")
        page.find("#databases td", "12h history: 1825d")
        page.find("#databases td", 'omits all aggregates of "note"')

    def test_axes_follow_the_calendar_of_the_chosen_zone(self):
        def chart(start, end, step, suffix=""):
            run(f"SELECT t{suffix}, 1 FROM generate_series(timestamptz '{start}', '{end}', "
                f"interval '{step}') t")
            await_idle()

        chart("2026-03-04", "2100-01-01", "1 year")
        self.assertEqual(ticks(), [str(year) for year in range(2030, 2100, 10)])
        chart("2025-12-20", "2026-05-20", "1 day")
        self.assertEqual(ticks(), [f"2026-0{month}" for month in range(1, 6)])
        choose("#zone", "Europe/Berlin")
        chart("2025-10-25 22:00Z", "2025-10-26 04:00Z", "10 minutes")
        self.assertEqual(ticks(),
                         ["2025-10-26", "01:00", "02:00", "02:00", "03:00", "04:00", "05:00"])
        page.find("#chart-range", "2025-10-26 00:00 to 05:00 Europe/Berlin")
        page.find("#grid td", "2025-10-26 02:50:00+02")
        chart("2026-01-01 07:00Z", "2026-01-01 09:00Z", "1 hour", " AT TIME ZONE 'Asia/Tokyo'")
        self.assertEqual(page.texts("#chart-range"), ["2026-01-01 16:00 to 18:00"])
        page.script("location.hash = 'query?table=pumps&range=1y&zone=Asia/Tokyo'")
        page.find("#grid td", " 00:00:00+09")  # a bucket of days


class Exploring(Page):
    def test_of_many_series_the_highest_show_and_a_search_or_a_filter_finds_the_others(self):
        self.explore("pumps")
        page.find("#chart-count", "The 10 highest of 25 series")
        self.assertEqual(sorted(int(label.split()[-1]) for label in legend()), [*range(16, 26)])
        type_into("#chart-search", "NORTH · 1")
        await_legend(["north · 12", "north · 15", "north · 18"])
        page.press(f"{CONTROL}a\ue000\ue003")
        page.find("#chart-count", "of 25 series")
        type_into("#filter-value", "img")
        page.wait("the completion", lambda: page.script(
            "return [...document.querySelector('#filter-values').options].map(o => o.value)"
        ) == [MARKUP])
        type_into("#filter-value", MARKUP + ENTER)
        await_legend([f"{MARKUP} · {pump}" for pump in range(2, 25, 3)])
        choose("#filter-tag", "pump")
        type_into("#filter-value", "none" + ENTER)
        page.find("#messages .bad", "integer")
        page.click("#filters .chip", "none")
        await_idle()
        type_into("#filter-value", "5" + ENTER)
        await_legend([f"{MARKUP} · 5"])
        shoot("filters")

    def test_the_picker_takes_a_span_or_two_times_and_refreshes(self):
        self.database("live", ["CREATE TABLE ticks (ts timestamptz PRIMARY KEY, v int)",
                               "INSERT INTO ticks VALUES ('2020-01-01 10:00Z', 1), (now(), 2)"])
        self.explore("ticks")
        choose("#zone", "Asia/Tokyo")
        await_idle()
        choose("#chart-span", "From … to …")
        page.script("document.querySelector('#chart-from').value = '2020-01-01T18:30';"
                    "document.querySelector('#chart-to').value = '2020-01-01T19:30'")
        shoot("picker")
        page.click("#chart-ends button")
        page.wait("the old row", lambda: [point["y"] for point in points()] == [1])
        choose("#chart-span", "Last 5 minutes")
        page.wait("the new row", lambda: [point["y"] for point in points()] == [2])
        page.script(f"{EDITOR}.setValue('SELECT mine')")
        self.sql("UPDATE live.ticks SET v = 3")
        choose("#chart-refresh", "Every 5 s")
        page.wait("the refresh", lambda: [point["y"] for point in points()] == [3])
        self.assertEqual(editor_text(), "SELECT mine")

    def test_raw_rows_are_sorted_by_the_node_and_the_download_has_all(self):
        self.explore("pumps")
        choose("#chart-span", "Last 6 hours")
        await_idle()
        page.click("#show-rows")
        page.find("#summary", "the first 1,000 rows")
        page.click("#grid .sort", "flow")
        page.click("#grid [aria-sort=ascending] .sort")
        page.wait("the spike", lambda: page.texts("#grid tr:first-child td")[1] == "90")
        shoot("rows")
        rows = download(file="pumps.csv")
        self.assertEqual(len(rows), 1 + 25 * 700 - 289)
        self.assertEqual([rows[0][1], rows[1][1]], ["flow", "90"])
        self.assertEqual({row[3] for row in rows[1:]}, {"north", "", f"'{MARKUP}"})

    def test_the_grid_sorts_numbers_exactly_and_a_download_repeats_no_change(self):
        values = ["9007199254740993", "9007199254740992", "10", "9", "-1"]
        run(f"SELECT unnest(ARRAY[NULL, {', '.join(values)}]) AS n")
        page.click("#grid .sort")
        self.assertEqual(page.texts("#grid td"), [*reversed(values), "null"])
        self.database("once", ["CREATE TABLE t (n int)"])
        run("INSERT INTO once.t SELECT generate_series(1, 10001) RETURNING n")
        page.find("#messages", "cut off")
        page.click("#download")
        page.find("#download-error", "Nothing was downloaded")
        self.assertEqual(self.sql("SELECT count(*) FROM once.t"), [["10001"]])
        run("SELECT n, repeat('x', 100), 1 / (20000 - n) FROM generate_series(1, 20000) n")
        page.find("#messages", "cut off")
        page.click("#download")
        page.find("#download-error", "division by zero")

    def test_every_kind_of_table_has_a_chart(self):
        rows = ("SELECT timestamptz '2026-01-01' + n * interval '1 day' AS t, k, k + n AS v "
                "FROM generate_series(0, 9) n, generate_series(1, 2) k")
        times = {"in_dates": ("date", "t"), "in_local": ("timestamp", "t"),
                 "in_seconds": ("int", "extract(epoch FROM t)"),
                 "in_ns": ("bigint", "extract(epoch FROM t) * 1e9")}
        self.database("kinds", [
            *(f"CREATE TABLE {table} (t {kind} NOT NULL, k int, v int); SELECT create_hypertable("
              f"'{table}', 't', 'k', 2{', chunk_time_interval => 9' * ('int' in kind)}); "
              f"INSERT INTO {table} SELECT {value}, k, v FROM ({rows}) r"
              for table, (kind, value) in times.items()),
            "ALTER TABLE in_seconds SET (time_unit = 's')",
            "CREATE MATERIALIZED VIEW daily AS "
            "SELECT time_bucket('1 day', t) AS day, k, max(v) FROM in_local GROUP BY 1, k",
            f"CREATE TABLE plain AS SELECT t, k::text, v FROM ({rows}) r",
            "CREATE VIEW seen AS SELECT * FROM plain"])
        page.click("#tree .name", "in_ns")
        page.find("#messages", "time_unit")
        self.sql("ALTER TABLE kinds.in_ns SET (time_unit = 'ns')")
        self.open()
        for table in (*times, "daily", "plain", "seen"):
            with self.subTest(table):
                self.explore(table)
                if table in ("plain", "seen"):
                    page.click("#show-chart")
                    await_idle()
                    choose("#chart-lines", "by k")
                    await_idle()
                self.assertEqual(legend(), ["1", "2"])
                self.assertEqual([(point["x"], point["y"]) for point in points()],
                                 [(1767225600000 + n * 86400000, n + 1) for n in range(10)])

    def test_the_chart_of_a_large_table_needs_two_queries_and_less_than_a_megabyte(self):
        devices, steps = (1000, 10000) if IS_FULL else (12, 400)
        seconds = 1 if IS_FULL else 9
        self.database("large", [
            "CREATE TABLE fleet (ts timestamptz NOT NULL, a float8, b float8, c float8, d float8, "
            "e float8) TAGS (site text NOT NULL, device text NOT NULL) PRIMARY TAGS (site, device)",
            *(f"INSERT INTO fleet SELECT now() - n * interval '{seconds} s', k + random(), n, n, "
              "n, n, repeat('site', 40), 'device' || k FROM generate_series("
              f"{first}, {min(first + 9, devices)}) k, generate_series(1, {steps}) n"
              for first in range(1, devices + 1, 10))])
        page.find("#tree .name", "fleet")
        before = page.script("return performance.now()")
        began = time.monotonic()
        self.explore("fleet")
        sizes = response_sizes(before)
        print(f"{5 * devices * steps:,} values: {len(sizes)} requests, {sum(sizes):,} bytes, "
              f"{time.monotonic() - began:.1f} s")
        page.find("#chart-count", f"The 10 highest of {devices:,} series")
        self.assertGreater(len(points()), 100)
        self.assertIn(len(sizes), (1, 2))
        self.assertLess(sum(sizes), 1000000)

    def test_a_phone_shows_the_chart_first(self):
        page.emulate(PHONE)
        self.addCleanup(page.emulate, LAPTOP)
        self.explore("pumps")
        top, bottom, tree, width = page.script(
            "const box = s => document.querySelector(s).getBoundingClientRect(); return ["
            "box('#chart .plot').top, box('#chart .plot').bottom, box('#tree').top, "
            "document.documentElement.scrollWidth]")
        self.assertTrue(0 < top < bottom < min(PHONE[1], tree), (top, bottom, tree))
        self.assertLessEqual(width, PHONE[0])

    def test_completion_offers_the_tables_of_a_named_database(self):
        self.database("aws", ["CREATE TABLE cloudwatch (id int)"])
        page.find("#tree .name", "cloudwatch")
        page.script(f"{EDITOR}.focus()")
        page.press(f"SELECT * FROM aws.{CONTROL} ")
        page.find(".CodeMirror-hint")
        self.assertEqual(page.texts(".CodeMirror-hint"), ["cloudwatch"])

    def test_analyze_shows_a_tree_with_times(self):
        text = f"SELECT count(*) FROM pumps WHERE site <> '{MARKUP}' GROUP BY bar"
        for statement, control in ((text, "#analyze"), (f"explain analyze {text}", "#run")):
            run(statement, control)
            await_idle()
            page.find("#plan li li strong", "Scan on pumps")
            self.assertRegex(page.texts("#plan .step")[-1], r"[\d,]+ rows.*\d m?s$")
            page.find("#plan .detail", MARKUP)
            page.find("#plan-summary", "execution")
        shoot("plan")


class Links(Page):
    def test_the_address_has_the_whole_state_and_back_undoes_a_step(self):
        def seen():
            return [page.texts("#chart-range, #filters, .legend [aria-pressed=false], #grid td"),
                    page.script("return [...document.querySelectorAll('#chart-card select, #zone')]"
                                ".map(select => select.value)"), legend(), editor_text()]

        self.explore("pumps")
        for select, label in (("#zone", "Asia/Tokyo"), ("#chart-value", "bar"),
                              ("#chart-lines", "by pump"), ("#chart-refresh", "Every 5 min")):
            choose(select, label)
            await_idle()
        type_into("#filter-value", "north" + ENTER)
        page.find("#filters .chip")
        page.click("#chart-in")
        await_idle()
        page.click("#chart .legend button", "12")
        page.click("#grid .sort", "pump")
        before, link = seen(), address()
        page.script("addEventListener('pagehide', () => sessionStorage.clear())")
        page.open(link)
        page.find("#chart .legend button")
        self.assertEqual(seen(), before)
        page.click("#filters .chip")
        page.find("#chart-count")
        page.call("POST", "/back")
        page.wait("the state before", lambda: seen() == before)

    def test_a_reload_keeps_the_result_the_text_and_the_history(self):
        run("SELECT 'ran'")
        page.find("#grid td", "ran")
        page.script(f"{EDITOR}.setValue('SELECT unfinished')")
        page.call("POST", "/refresh")
        page.find("#grid td", "ran")
        page.find("#history", "SELECT 'ran'")
        self.assertEqual(editor_text(), "SELECT unfinished")

    def test_the_node_refuses_a_link_that_would_change_something(self):
        self.database("kept", ["CREATE TABLE t (id serial)", "INSERT INTO t DEFAULT VALUES",
                               "CREATE VIEW v AS SELECT pg_stat_statements_reset()::text"])
        for text in ("DELETE FROM t", "SELECT pg_terminate_backend(1)", "TABLE v", "CHECKPOINT"):
            with self.subTest(text):
                page.script("location.hash = arguments[0]",
                            "query?" + urlencode({"database": "kept", "sql": text}))
                page.wait("the text", lambda: editor_text() == text)
                await_idle()
                page.find("#messages", "has not run")
        shoot("link-refused")
        self.assertEqual(self.sql("SELECT count(*) FROM kept.t"), [["1"]])
        self.open("#query?" + urlencode({"table": "pumps", "tag.site\" > '') --": "'; --"}))
        page.find("#messages .bad", "does not exist")


class Uploads(Page):
    def setUp(self):
        self.open("#upload")
        self.addCleanup(self.sql, "DROP DATABASE IF EXISTS files CASCADE")

    def choose(self, name, content):
        path = page.folder / name
        path.write_bytes(content)
        self.addCleanup(path.unlink)
        page.choose_file("#upload-file", path)

    def preview(self, name, content):
        self.choose(name, content)
        page.find("#preview-summary", "creates")
        type_into("[name=db]", "files" + ENTER)
        page.find("#preview-summary", "the table files.")

    def start(self, outcome):
        page.script("""window.shares = []; const bar = document.querySelector('#upload-progress');
            new MutationObserver(
                all => shares.push(...all.map(each => Number(each.oldValue)), bar.value))
                .observe(bar, {attributeOldValue: true})""")
        page.click("#upload-start")
        page.find("#upload-messages", outcome)

    def test_csv_gets_a_preview_progress_and_a_list_of_rejected_rows(self):
        lines = [f"{13 + n // 1440}.02.2026 {n // 60 % 24:02}:{n % 60:02};{MARKUP};{n},5"
                 + " " * 400  # so that the file is longer than the sample
                 for n in range(4000)]
        lines[2] = f"13.02.2026 00:02;p;{MARKUP}"
        self.preview("Pump log.csv", "\r\n".join([f"at;{MARKUP};flow", *lines]).encode())
        self.assertEqual(page.texts("#preview-rows th"),
                         ["attimestamptztime", "flowfloat8tag", f"{MARKUP}texttag"])
        self.assertEqual(page.texts("#preview-rows th:has(:checked)"), [f"{MARKUP}texttag"])
        page.find("#preview-notes", "decimal comma")
        type_into("[name=time_zone]", "Europe/Berlin" + ENTER)
        page.find("#preview-rows td", "2026-02-12T23:00:00")
        shoot("upload-preview")
        self.assertNotIn(["files"], self.sql("SHOW DATABASES"))
        self.start("3,999 rows stored, 1 rejected")
        self.assertTrue(any(0 < share < 1 for share in page.script("return shares")))
        shoot("upload-done")
        page.find("#upload-refusals td", MARKUP)
        self.assertEqual(download("#upload-refusals button", "rejected.csv")[1][0], "4")
        self.assertEqual(self.sql("SELECT count(*), max(flow), min(at) FROM files.pump_log"),
                         [["3999", "3999.5", "2026-02-12 23:00:00+00"]])
        page.click("#upload-messages a")
        await_legend([MARKUP])

    def test_json_lines_may_be_compressed(self):
        lines = [json.dumps({"ts": 1767225600 + n, "device": "hall", "wifi": {"rssi": -n}})
                 for n in range(3)]
        self.preview("air.jsonl.gz", gzip.compress("\n".join([*lines, "{bad}"]).encode()))
        self.assertEqual(page.texts("#preview-rows th"),
                         ["tstimestamptztime", "devicetexttag", "wifi_rssifloat8tag"])
        self.start("3 rows stored, 1 rejected")
        self.assertEqual(page.texts("#upload-refusals td")[0], "4")
        self.assertEqual(self.sql("SELECT device, min(wifi_rssi) FROM files.air GROUP BY 1"),
                         [["hall", "-2"]])
        self.choose("air.json", json.dumps([{"ts": 1767225700, "device": "yard"}]).encode())
        page.find("#preview-summary", "adds rows to the table files.air")
        self.start("1 row stored")
        self.assertEqual(self.sql("SELECT max(ts) FROM files.air"), [["2026-01-01 00:01:40+00"]])

    def test_an_ambiguous_or_a_large_file_is_refused_with_a_way_out(self):
        self.choose("days.csv", b"day,v\n01/02/2026,1\n")
        page.find("#upload-messages .bad", "--time-format")
        shoot("upload-refused")
        type_into("[name=time_format]", "mdy" + ENTER)
        page.find("#preview-rows td", "2026-01-02")
        self.choose("large.csv", bytes(32 * 2 ** 20 + 1))
        page.find("#upload-messages .bad", "tidemark import")


class Metrics(Page):
    def test_promql_is_completed_charted_and_shared_by_a_link(self):
        def hints(keys, wanted):
            page.press(keys)
            page.wait(f"the hints {wanted}", lambda: page.texts(".CodeMirror-hint") == wanted)
            page.press(ENTER)

        now = int(time.time()) * 1000
        samples = [(now - 15000 * n, n) for n in range(200, 0, -1) if not 50 < n < 150]
        self.addCleanup(self.sql, "DROP DATABASE metrics CASCADE")
        written = messages.write(self.nodes.https[0], "metrics", [
            *(messages.Series({"__name__": "queue_length", "job": "shop", "pod": pod}, samples)
              for pod in ("web", MARKUP)),
            messages.Series({"__name__": "waits", "pod": "other"},
                            histograms=[messages.histogram(now - 60000, [1, 2], 3.0)])])
        self.assertEqual(written.status, 204)
        go_to("Metrics")
        page.find("#metrics-guide button", "queue_length")
        shoot("metrics-guide")
        page.click("#metrics-editor .CodeMirror")
        hints("sum by (pod) (queue_", ["queue_length"])
        hints("{po", ["pod"])
        hints('!="', [MARKUP, "web"])
        page.press(f"}}){CONTROL}{ENTER}")
        await_legend(['{pod="web"}'], "#metrics-chart")
        line = page.script(f"return {CHART.replace('#', '#metrics-')}.data.datasets[0].data")
        self.assertEqual([point["y"] for point in line].count(None), 1)

        self.open("#metrics?" + urlencode({"database": "metrics", "query": '{pod=~".+"}'}))
        page.find("#metrics-messages", "Native histograms are not drawn")
        page.find("#series td", f'queue_length{{job="shop", pod="{MARKUP}"}}')
        self.assertEqual(legend("#metrics-chart"), [f'{{pod="{MARKUP}"}}', '{pod="web"}'])
        choose("#metrics-chart-span", "Last 5 minutes")
        page.find("#series-summary", "2 series, in steps of 1 s")
        self.assertIn("range=5m", address())
        shoot("metrics")
        self.assertGreater(len(download("#series-download", "metrics.csv")), 500)
        page.click("#metrics-editor .CodeMirror")
        page.press(f" +{CONTROL}{ENTER}")
        page.find("#metrics-messages .bad", "The query has failed")


unittest.main()
