# SPDX-License-Identifier: Apache-2.0
"""The soak test's judgement of growth, on curves of an hour."""

import random
import unittest

from growth import LIMITS, MIB, judge, judge_durations

HOUR = 3600


def grows(curve, name="resident MiB", noise=3):
    """'curve' gives the value at a minute, in the unit of the limit."""
    rng = random.Random(1)
    limit = LIMITS[name]
    samples = [(second, (curve(second / 60) + rng.uniform(-noise, noise)) * limit.unit)
               for second in range(0, HOUR, 3)]
    return judge(samples, HOUR, limit).grows


def sawtooth(minute, period):
    return 100 + 40 * (minute % period) / period


class Growth(unittest.TestCase):
    def test_a_steady_leak_fails(self):
        for name in ("resident MiB", "allocated MiB"):
            for rate in (0.5, 2, 5):
                self.assertTrue(grows(lambda minute: 50 + rate * minute, name), (name, rate))

    def test_a_plateau_passes(self):
        self.assertFalse(grows(lambda minute: 50 + 5 * min(minute, 28)))

    def test_a_sawtooth_passes(self):
        for period in (0.5, 1, 3, 7, 10):
            self.assertFalse(grows(lambda minute: sawtooth(minute, period)), period)

    def test_a_leak_under_a_sawtooth_fails(self):
        for period in (0.5, 1, 3, 7, 10):
            self.assertTrue(grows(lambda minute: sawtooth(minute, period) + minute / 2), period)

    def test_a_peak_at_the_end_passes(self):
        self.assertFalse(grows(lambda minute: 300 if minute > 57 else 100))

    def test_a_leak_of_one_a_minute_fails(self):
        for name in ("open files", "threads", "files", "disk MiB"):
            self.assertTrue(grows(lambda minute: 30 + minute, name, noise=1), name)

    def test_a_query_may_be_delayed_but_not_slow_down_with_age(self):
        delayed = [(second, 0.01 + second % 2 * second / HOUR) for second in range(HOUR)]
        ageing = [(second, 0.01 + 0.02 * second / HOUR) for second in range(HOUR)]
        self.assertFalse(judge_durations(delayed, HOUR).grows)
        self.assertTrue(judge_durations(ageing, HOUR).grows)

    def test_missing_samples_do_not_pass(self):
        with self.assertRaises(ValueError):
            judge([(second, MIB) for second in range(2900)], HOUR, LIMITS["resident MiB"])


if __name__ == "__main__":
    unittest.main()
