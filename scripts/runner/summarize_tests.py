# SPDX-License-Identifier: Apache-2.0
"""Prints "N passed, N failed, N skipped" for the JUnit files that ctest wrote.

The exit status is 1 if a test failed. A file that is missing or has no test counts as one
failure, and so does a test whose program could not be started.
"""

import argparse
import os
import re
import sys
from typing import NamedTuple
from xml.etree import ElementTree

OUTPUT_LINES_MAX = 60
SLOWEST = 5


class Result(NamedTuple):
    name: str
    outcome: str  # "passed", "failed" or "skipped"
    seconds: float
    output: str


def result_of(case: ElementTree.Element) -> Result:
    skipped = case.find("skipped")
    why = "" if skipped is None else skipped.get("message", "")
    if case.get("status") == "run":
        outcome = "passed"
    elif case.get("status") == "disabled" or why.startswith("SKIP_"):
        outcome = "skipped"
    else:
        outcome = "failed"
    return Result(case.get("name", ""), outcome, float(case.get("time", 0)),
                  case.findtext("system-out", "").strip() or why)


def read_results(path: str) -> list[Result]:
    try:
        cases = list(ElementTree.parse(path).iter("testcase"))
    except (OSError, ElementTree.ParseError) as error:
        return [Result(path, "failed", 0, f"no test results: {error}")]
    return [result_of(case) for case in cases] or [Result(path, "failed", 0, "no test ran")]


def print_details(results: list[Result]) -> None:
    for result in (r for r in results if r.outcome == "failed"):
        print(f"--- {result.name}", *result.output.splitlines()[-OUTPUT_LINES_MAX:], sep="\n")
    slowest = sorted(results, key=lambda r: -r.seconds)[:SLOWEST]
    print("slowest:", ", ".join(f"{r.name} {r.seconds:.0f} s" for r in slowest))
    for result in (r for r in results if r.outcome == "skipped"):
        reason = re.search(r"skipped: (.*)", result.output) or re.search(r"(.*)\Z", result.output)
        print(f"skipped: {result.name}: {reason[1] if reason else ''}")


def print_times(results: list[Result]) -> None:
    print("# SPDX-License-Identifier: Apache-2.0",
          "# The seconds of each test that takes more than one, in the dev build, beside the other",
          f"# tests of its tier on {len(os.sched_getaffinity(0))} cores. "
          ".ci/full writes this file to build/: copy it from there.", sep="\n")
    for result in sorted(results):
        if result.outcome == "passed" and round(result.seconds) > 1:
            print(f"{result.seconds:4.0f} {result.name}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("files", nargs="+")
    parser.add_argument("--details", action="store_true",
                        help="also print the output of failed tests and the reasons for skips")
    parser.add_argument("--failed", action="append", default=[], metavar="NAME",
                        help="a failed step that is not a ctest test")
    parser.add_argument("--times", action="store_true",
                        help="print only the table of scripts/test-times.txt")
    options = parser.parse_args()
    results = [result for path in options.files for result in read_results(path)]
    results += [Result(name, "failed", 0, "") for name in options.failed]
    if options.times:
        print_times(results)
        return 0
    if options.details:
        print_details(results)
    failed = [result.name for result in results if result.outcome == "failed"]
    if failed:
        print("failed:", *failed)
    print(", ".join(f"{sum(result.outcome == outcome for result in results)} {outcome}"
                    for outcome in ("passed", "failed", "skipped")))
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
