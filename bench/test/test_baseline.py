# SPDX-License-Identifier: Apache-2.0
"""Tests the order of the rounds and the arithmetic of scripts/bench --baseline and --without."""

import os
import pathlib
import sys
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True
sys.path[:0] = [str(ROOT / "bench"), str(ROOT / "scripts")]

import baseline  # noqa: E402
import gains  # noqa: E402
from testbed import fast_paths  # noqa: E402

RATE = ("write", "1/s")


class Baseline(unittest.TestCase):
    def test_the_builds_take_turns_in_going_first(self):
        calls = []

        def trial(programs, _folder):
            calls.append(programs)
            return {RATE: len(calls)}

        ours, theirs = baseline.run_rounds(trial, ["new", "old"], 2)
        self.assertEqual(calls, ["new", "old", "old", "new"])
        self.assertEqual((ours, theirs), ([{RATE: 1}, {RATE: 4}], [{RATE: 2}, {RATE: 3}]))

    def test_the_change_is_the_median_of_the_rounds(self):
        ours = [{RATE: value, ("new case", "s"): 1} for value in (90, 300, 380)]
        theirs = [{RATE: value} for value in (100, 200, 400)]
        self.assertEqual(baseline.compare(ours, theirs), [{
            "case": "write", "unit": "1/s", "ours": 300, "baseline": 200, "change_percent": -5,
            "change_percent_min": -10, "change_percent_max": 50, "rounds": 3}])

    def test_builds_without_a_common_figure_are_a_failure(self):
        with self.assertRaises(baseline.Failure):
            baseline.compare([{RATE: 1}], [{}])

    def test_a_figure_that_only_the_baseline_has_is_a_failure(self):
        with self.assertRaisesRegex(baseline.Failure, "only the baseline has a figure for: read"):
            baseline.compare([{RATE: 1}], [{RATE: 1, ("read", "1/s"): 1}])

    def test_figures_that_are_zero_or_have_a_measured_name_are_compared(self):
        ours = {("lost of 1,200", "rows"): 3, ("query 1", "ms"): 0, ("query 2", "ms"): 3}
        theirs = {("lost of 900", "rows"): 0, ("query 1", "ms"): 0, ("query 2", "ms"): 2}
        self.assertEqual([line["change_percent"] for line in baseline.compare([ours], [theirs])],
                         [100, 0, 50])

    def test_the_side_without_a_fast_path_is_the_baseline(self):
        def trial(_programs, _folder):
            return {RATE: {"": 300, "repeats": 200}[os.environ[fast_paths.OFF]]}

        line, = gains.measure(trial, "programs", "repeats", 2)
        self.assertEqual(line["change_percent"], 50)


if __name__ == "__main__":
    unittest.main()
