# SPDX-License-Identifier: Apache-2.0
"""Runs the scripts of Prometheus's promqltest through remote write and the HTTP API.

promql_suite.py PROGRAMS [SCRIPT...]

Go fetches the scripts with their module. An instant query is repeated as the middle step of a
range query. The HTTP API shows no reset hint, no empty bucket and no negative zero bucket, so these
are not compared.
"""

import collections
import json
import math
import pathlib
import re
import shutil
import subprocess
import sys
import urllib.parse
from typing import Any

from harness import SqlCluster, messages
import promql_scripts as scripts
from promql_scripts import Histogram, Labels, Sample

MODULE = "github.com/prometheus/prometheus@v0.316.0"
TOLERANCE = 1e-6  # relative, as in promqltest
EXPERIMENTAL_SYNTAX = re.compile(
    r"\b(double_exponential_smoothing|histogram_quantiles|info|integral|limitk|limit_ratio|"
    r"mad_over_time|sort_by_label\w*|ts_of_\w+|fill|fill_left|fill_right)\s*(\(|by\b|without\b)")
# These are experimental as functions, but not in a duration or after @.
EXPERIMENTAL_CALLS = re.compile(r'function "(start|end|step|range|min_of|max_of)" is experimental')
# The scripts run with all feature flags. So many evaluations of a script depend on this one.
FLAGGED = {
    "name_label_dropping": ("promql-delayed-name-removal", 8),
    "start_timestamps": ("use-start-timestamps", 31),
    "type_and_unit": ("type-and-unit-labels", 23),
    "unquoted_utf8_names": ("promql-unquoted-utf8-names", 19),
}
Points = dict[Labels, list[tuple[int, Any]]]


class Mismatch(Exception):
    pass


def require(fact: object, text: str) -> None:
    if not fact:
        raise Mismatch(text)


def is_near(got: float, want: float) -> bool:
    return (math.isnan(got) and math.isnan(want)) or math.isclose(got, want, rel_tol=TOLERANCE)


def is_same(got: Any, want: Sample) -> bool:
    if not isinstance(want, Histogram):
        return isinstance(got, str) and is_near(float(got), want)
    if isinstance(got, str):
        return False
    numbers = [got["count"], got["sum"], *(n for b in got.get("buckets", []) for n in b[1:])]
    wanted = [want.totals["count"], want.totals["sum"], *(n for b in want.ranges() for n in b)]
    return len(numbers) == len(wanted) and all(map(is_near, map(float, numbers), wanted))


def points_of(data: dict[str, Any]) -> Points:
    result = data["result"]
    if data["resultType"] == "scalar":
        result = [{"metric": {}, "value": result}]
    points = {}
    for s in result:
        pairs = [*s.get("values", []), *s.get("histograms", []),
                 *(s[key] for key in ("value", "histogram") if key in s)]
        points[frozenset(s["metric"].items())] = sorted(
            ((round(seconds * 1000), value) for seconds, value in pairs), key=lambda p: p[0])
    require(len(points) == len(result), f"labels repeat in {result}")
    return points


def compare(got: Points, want: Points) -> None:
    require(got.keys() == want.keys(), f"got {got}, want {want}")
    for labels, points in want.items():
        require(len(got[labels]) == len(points) and
                all(g[0] == w[0] and is_same(g[1], w[1]) for g, w in zip(got[labels], points)),
                f"{dict(labels)}: got {got[labels]}, want {points}")


def check_messages(kind: str, got: list[str], expectations: list[str]) -> None:
    patterns = []
    for line in expectations:
        if match := re.fullmatch(rf"{kind}\s*(?:(msg|regex):\s*(.*))?", line):
            patterns.append(f"^{re.escape(match[2])}$" if match[1] == "msg" else match[2] or "")
    require(f"no_{kind}" not in expectations or not got, f"unexpected {got}")
    require(all(any(re.search(p, text) for text in got) for p in patterns) and
            all(any(re.search(p, text) for p in patterns) for text in got if patterns),
            f"got {kind} {got}, want {patterns}")


class Runner:
    def __init__(self, nodes: SqlCluster) -> None:
        self.nodes = nodes
        self.is_empty = True
        nodes.http_sql("CREATE DATABASE suite")

    def clear(self) -> None:
        if not self.is_empty:
            self.nodes.psql("DROP TABLE IF EXISTS samples, histograms CASCADE", database="suite")
        self.is_empty = True

    def load(self, command: str, lines: list[str]) -> None:
        step = scripts.read_duration(command.split()[1])
        series = dict(scripts.read_series(line) for line in lines if "@st" not in line)
        added = scripts.native_of_classic(series) if command.startswith("load_with_nhcb") else {}
        response = messages.write(self.nodes.https[0], "suite", (
            messages.Series(
                dict(sorted(labels)),
                [(i * step, s) for i, s in enumerate(samples) if isinstance(s, float)],
                [s.encode(i * step) for i, s in enumerate(samples) if isinstance(s, Histogram)])
            for labels, samples in [*series.items(), *added.items()]))
        self.is_empty = False
        if response.status != 204:
            print(f"{command}: {response.body.decode().strip()}")

    def ask(self, route: str, query: str, **times_ms: int) -> Any:
        form = {"query": query} | {name: f"{ms / 1000:.3f}" for name, ms in times_ms.items()}
        return json.loads(messages.post(
            self.nodes.https[0], f"/prometheus/suite/api/v1/{route}",
            urllib.parse.urlencode(form).encode(),
            {"Content-Type": "application/x-www-form-urlencoded"}).body)

    def evaluate(self, command: str, lines: list[str]) -> None:
        match = re.fullmatch(r"eval_?(\w*)\s+(?:instant\s+at\s+(\S+)|range\s+from\s+(\S+)\s+to\s+"
                             r"(\S+)\s+step\s+(\S+))\s+(.*)", command)
        if not match:
            raise ValueError(f"cannot read {command}")
        old_expectation, at, *times, query = match.groups()
        expectations = [old_expectation, *(line[7:].strip() for line in lines
                                           if line.startswith("expect "))]
        if at:
            start, step = scripts.read_duration(at), 0
            response = self.ask("query", query, time=start)
        else:
            start, end, step = map(scripts.read_duration, times)
            response = self.ask("query_range", query, start=start, end=end, step=step)
        if any(line.startswith("fail") for line in expectations):
            check_messages("fail", [response["error"]] if "error" in response else [], expectations)
            return
        require("error" not in response, str(response.get("error")))
        check_messages("warn", response.get("warnings", []), expectations)
        check_messages("info", response.get("infos", []), expectations)
        for line in expectations:
            if line.startswith("string "):
                require(response["data"]["result"][1] == scripts.read_string(line[7:]), line)
                return
            if match := re.fullmatch(r"range vector from (\S+) to \S+ step (\S+)", line):
                start, step = map(scripts.read_duration, match.groups())
        want = expected_points([line for line in lines if not line.startswith("expect")], start,
                               step)
        got = points_of(response["data"])
        compare(got, want)
        require("ordered" not in expectations or list(got) == list(want), f"order of {got}")
        if step == 0 and not re.search(r"(range|step|start|end)\(\)", query):
            self.check_as_range(query, start, want)

    def check_as_range(self, query: str, time_ms: int, want: Points) -> None:
        response = self.ask("query_range", query, start=time_ms - 60_000, end=time_ms + 60_000,
                            step=60_000)
        require("error" not in response, f"as a range: {response.get('error')}")
        compare({labels: middle for labels, points in points_of(response["data"]).items()
                 if (middle := [point for point in points if point[0] == time_ms])}, want)


def expected_points(lines: list[str], start: int, step: int) -> Points:
    want = {}
    for line in lines:
        is_scalar = re.fullmatch(scripts.NUMBER, line, re.I)
        labels, samples = scripts.read_series("{} " + line if is_scalar else line)
        if points := [(start + i * step, s) for i, s in enumerate(samples) if s is not None]:
            want[labels] = points
    return want


def run_script(runner: Runner, path: pathlib.Path, counts: collections.Counter[str]) -> None:
    failures = []
    runner.clear()
    for number, command, lines in scripts.read_commands(path.read_text()):
        if command == "clear":
            runner.clear()
        elif command.startswith("load"):
            runner.load(command, lines)
        elif EXPERIMENTAL_SYNTAX.search(command):
            counts["use experimental syntax"] += 1
        else:
            try:
                runner.evaluate(command, lines)
                counts["passed"] += 1
            except Mismatch as mismatch:
                if EXPERIMENTAL_CALLS.search(str(mismatch)):
                    counts["use experimental syntax"] += 1
                else:
                    failures.append(f"{path.name}:{number}: {command}\n    {str(mismatch)[:600]}")
    flag, count = FLAGGED.get(path.stem, ("", 0))
    if len(failures) != count:
        print(*failures, f"{path.name}: {len(failures)} failed, {count} may", sep="\n")
        counts["failed"] += max(len(failures), 1)
    elif count:
        counts[f"need {flag}"] += count


def main() -> int:
    go = shutil.which("go") or shutil.which("/usr/local/go/bin/go")
    if not go:
        print("skipped: Go is not installed")
        return 0
    module = subprocess.run([go, "mod", "download", "-json", MODULE], cwd="/", check=True,
                            stdout=subprocess.PIPE).stdout
    folder = pathlib.Path(json.loads(module)["Dir"], "promql/promqltest/testdata")
    counts: collections.Counter[str] = collections.Counter()
    with SqlCluster(sys.argv[1]) as nodes:
        runner = Runner(nodes)
        for path in [folder / f"{n}.test" for n in sys.argv[2:]] or sorted(folder.glob("*.test")):
            run_script(runner, path, counts)
    print(f"{counts.total()} evaluations:", ", ".join(f"{n} {what}" for what, n in counts.items()))
    return 1 if counts["failed"] or not counts["passed"] else 0


if __name__ == "__main__":
    sys.exit(main())
