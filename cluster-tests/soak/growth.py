# SPDX-License-Identifier: Apache-2.0
"""Decides whether a measurement grows.

Only the second half of a run counts, because caches and retained rows fill in the first. A
measurement rises and falls with checkpoints and queries, but a leak also raises its low points. So
the floor of the last third of that half is compared with the floor of its first third. The floor is
the value that a tenth of the samples do not exceed.
"""

import dataclasses

MIB = 1024 * 1024
SAMPLES_MIN = 5  # in each third
SLOWDOWN_SHARE_MAX = 0.5
SLOWDOWN_NOISE_MS = 2


@dataclasses.dataclass(frozen=True)
class Limit:
    per_minute: float
    noise: float  # the rise that is allowed however short the run is
    unit: int = 1


LIMITS = {
    "resident MiB": Limit(0.25, 4, MIB),
    "allocated MiB": Limit(0.25, 4, MIB),
    "active series": Limit(100, 2000),  # 1,200 pods end each minute
    "open files": Limit(0.5, 10),
    "threads": Limit(0.1, 2),
    "files": Limit(0.5, 10),
    "disk MiB": Limit(0.5, 10, MIB),  # two segments of the log are 8 MiB
}


@dataclasses.dataclass(frozen=True)
class Verdict:
    """In the unit of the limit."""
    before: float
    after: float
    per_minute: float
    allowed: float

    @property
    def grows(self):
        return self.after - self.before > self.allowed


def floor_of(samples, start, end):
    values = sorted(value for second, value in samples if start <= second <= end)
    if len(values) < SAMPLES_MIN:
        raise ValueError(f"only {len(values)} samples from second {start:.0f} to {end:.0f}")
    return values[len(values) // 10]


def judge(samples, seconds, limit):
    """'samples' are pairs of a second and a value. Too few of them raise ValueError."""
    third = seconds / 6
    before = floor_of(samples, 3 * third, 4 * third) / limit.unit
    after = floor_of(samples, 5 * third, seconds) / limit.unit
    minutes = 2 * third / 60
    return Verdict(before, after, (after - before) / minutes,
                   max(limit.per_minute * minutes, limit.noise))


def judge_durations(samples, seconds):
    """In milliseconds. Compares the second sixth of the run with the last, when the cluster is
    about four times as old."""
    sixth = seconds / 6
    before = 1000 * floor_of(samples, sixth, 2 * sixth)
    after = 1000 * floor_of(samples, 5 * sixth, seconds)
    return Verdict(before, after, (after - before) / (4 * sixth / 60),
                   SLOWDOWN_SHARE_MAX * before + SLOWDOWN_NOISE_MS)
