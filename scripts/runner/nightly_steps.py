# SPDX-License-Identifier: Apache-2.0
"""The kinds of steps that a part of the nightly run consists of, and how each keeps its budget."""

import abc
import collections
import dataclasses
import itertools
import math
import os
import random
import re
import shlex
import time
from collections.abc import Iterator, Sequence
from typing import TextIO

from nightly_job import POLL_SECONDS, Failed, Job

SUMMARY = r"^(\d+) passed, 0 failed"
CTEST_PASSED = r"Test +#\d+: .* Passed +[\d.]+ sec$"
CORES = len(os.sched_getaffinity(0))
BUILD_SECONDS_MAX = 3 * 3600
HANG_FACTOR = 10  # a batch hangs if it takes this many times as long as the slowest one before


@dataclasses.dataclass
class Account:
    """The time and the cases of one part. Times are seconds since its start, without builds."""
    log: TextIO
    first_seed: int
    budget: float
    started: float
    step_end: float = 0
    counts: collections.Counter[str] = dataclasses.field(default_factory=collections.Counter)

    def used(self) -> float:
        return time.monotonic() - self.started

    def left_for_step(self) -> float:
        return self.step_end - self.used()


def count_cases(pattern: str, output: str) -> int:
    """The number in the last match or, if the pattern has no group, the number of matches."""
    found = re.findall(pattern, output, re.MULTILINE)
    return int(found[-1]) if found and re.compile(pattern).groups else len(found)


@dataclasses.dataclass
class Step(abc.ABC):
    minutes: float
    minimum: int
    unit: str

    @abc.abstractmethod
    def run(self, account: Account) -> Iterator[int]:
        """Yields numbers of cases that have passed, or raises Failed."""


@dataclasses.dataclass
class Command(Step):
    """Must end within the budget of the part. It may take time from the later steps.

    In the command, {seed} is the night's first seed, and {seconds} the time that the step has left,
    less the margin that the command needs to end."""
    command: str
    cases: str = SUMMARY
    margin_seconds: float = 0
    built: str = ""  # the command builds until it prints this
    excused: str = ""  # with this output, the exit status does not count

    def run(self, account: Account) -> Iterator[int]:
        seconds = max(1, int(account.left_for_step() - self.margin_seconds))
        with Job(self.command.format(seed=account.first_seed, seconds=seconds), account.log) as job:
            if self.built:
                self.await_build(job)
                account.started += job.seconds()
            while job.is_running() and account.used() < account.budget:
                time.sleep(POLL_SECONDS)
            is_late = job.is_running()
            yield count_cases(self.cases, job.output())
            if is_late:
                raise job.failure("over budget")
            if not (self.excused and re.search(self.excused, job.output())):
                job.check_status()

    def await_build(self, job: Job) -> None:
        while job.is_running() and not re.search(self.built, job.output(), re.MULTILINE):
            if job.seconds() > BUILD_SECONDS_MAX:
                raise job.failure("the build hangs")
            time.sleep(10 * POLL_SECONDS)


@dataclasses.dataclass
class Seeds(Step):
    """Plays batches of seeds on all cores, until the full counts or the end of the step.

    The commands take turns, and each must complete a batch. In a command, {seed} is the first
    seed of the batch and {count} its size."""
    full_counts: dict[str, int]  # by command
    batch_size: int
    passed: str = SUMMARY

    def batches(self, first_seed: int) -> Iterator[tuple[str, int, int]]:
        for done in range(0, max(self.full_counts.values()), self.batch_size):
            for command, full_count in self.full_counts.items():
                if done < full_count:
                    yield command, first_seed + done, min(self.batch_size, full_count - done)

    def run(self, account: Account) -> Iterator[int]:
        batches = self.batches(account.first_seed)
        running: dict[Job, tuple[str, int]] = {}
        slowest: dict[str, float] = {}
        try:
            while account.left_for_step() > 0:
                for command, seed, count in itertools.islice(batches, CORES - len(running)):
                    job = Job(command.format(seed=seed, count=count), account.log)
                    running[job] = command, count
                if not running:
                    break
                time.sleep(POLL_SECONDS)
                for job in [job for job in running if not job.is_running()]:
                    command, count = running.pop(job)
                    slowest[command] = max(job.seconds(), slowest.get(command, 1))
                    with job:
                        self.check_batch(job)
                    yield count
            for job, (command, _) in running.items():
                if job.seconds() > HANG_FACTOR * slowest.get(command, math.inf):
                    raise job.failure("a batch hangs")
        finally:
            for job in running:
                job.close()
        if missing := self.full_counts.keys() - slowest.keys():
            raise Failed("a command completed no batch", *sorted(missing))

    def check_batch(self, job: Job) -> None:
        job.check_status()
        if not count_cases(self.passed, job.output()):
            raise job.failure("a batch ran no case")


@dataclasses.dataclass
class Sample(Step):
    """Runs as many ctest tests as fit, in an order that follows from the night's seed.

    A test that is still running at the end of the step is stopped, and does not count."""
    ctest: str  # the command, with options that select the tests, other than -R
    batch_size: int

    def run(self, account: Account) -> Iterator[int]:
        with Job(f"{self.ctest} --show-only", account.log) as job:
            job.check_status()
            names = re.findall(r"Test +#\d+: (\S+)", job.output())
        random.Random(account.first_seed).shuffle(names)
        while names and account.left_for_step() > 0:
            batch, names = names[:self.batch_size], names[self.batch_size:]
            pattern = shlex.quote(f"^({'|'.join(batch)})$")
            with Job(f"{self.ctest} -R {pattern}", account.log) as job:
                while job.is_running() and account.left_for_step() > 0:
                    time.sleep(POLL_SECONDS)
                yield count_cases(CTEST_PASSED, job.output())
                if failed := re.findall(r"Test +#\d+: (\S+) .*\*\*\*(?!Skipped)", job.output()):
                    raise job.failure(" ".join(failed))
                if not job.is_running():
                    job.check_status()


@dataclasses.dataclass
class Part:
    name: str
    purpose: str
    builds: Sequence[str]
    steps: Sequence[Step]

    @property
    def minutes(self) -> float:
        return sum(step.minutes for step in self.steps)

    def run(self, account: Account) -> None:
        """Raises Failed. The time that a step leaves goes to the next."""
        for command in self.builds:
            with Job(f"timeout --foreground {BUILD_SECONDS_MAX} {command}", account.log) as job:
                status = job.process.wait()
                account.started = time.monotonic()
                if status != 0:
                    raise job.failure("the build")
        for step in self.steps:
            account.step_end += account.budget * step.minutes / self.minutes
            total = 0
            for count in step.run(account):
                total += count
                account.counts[step.unit] += count
            if total < step.minimum:
                raise Failed(f"only {total} of at least {step.minimum} {step.unit}")
