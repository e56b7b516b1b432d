# SPDX-License-Identifier: Apache-2.0
"""The model test: random tables and histories on three nodes, compared with PostgreSQL."""

import argparse
import collections
import logging
import random
import signal
import sys
import time

from harness import FULL, ROOT, RUN, SKIPPED, jobs, s3_server

sys.path.insert(1, str(ROOT / "cluster-tests/sql-comparison"))
try:
    from runner import Difference, Run, Servers
except ModuleNotFoundError as missing:
    if missing.name not in ("psycopg", "grpc"):
        raise
    print(f"skipped: {missing}; scripts/setup installs it")
    sys.exit(SKIPPED)
import frozen.history  # noqa: E402
import history  # noqa: E402
import keeping  # noqa: E402
import metric_writes  # noqa: E402
import mistakes  # noqa: E402
import modes  # noqa: E402
from testbed import postgres  # noqa: E402
import relational.history  # noqa: E402
import retiring  # noqa: E402
import rollups  # noqa: E402
import tiering  # noqa: E402
import undoing  # noqa: E402
import writers  # noqa: E402
from end_checks import END_CHECKS  # noqa: E402
from shrink import shrink  # noqa: E402

# A seed has a history of each family. These functions take the seed and the Oracle.
FAMILIES = {"series": history.steps_of, "relational": relational.history.steps_of,
            "rollups": rollups.steps_of, "frozen": frozen.history.steps_of,
            "keeping": keeping.steps_of, "mistakes": mistakes.steps_of,
            "writers": writers.steps_of, "metrics": metric_writes.steps_of}
# What a long run of a family must have met.
EVIDENCE = {"series": ["requests of gRPC"], "relational": ["refused locks"],
            "rollups": ["stored buckets", "stored states", "loaded buckets", "dropped rows"],
            "frozen": ["compared frozen rows", "dropped buckets", "expiries", "protected rows",
                       "partly protected buckets", "recomputed rows"],
            "keeping": keeping.EVIDENCE,
            "mistakes": ["restored rows", "rows restored under another name", "wrong retentions"],
            "writers": ["concurrent commits", "retries"], "metrics": ["requests of metrics"]}
VIEW_FAMILIES = ["rollups", "frozen"]
SHORT_VIEWS = {"rounds": 8, "sql_share": 0.85}
BATCH_SEEDS = 25
LOG_LINES = 20
REFUSED_MAX = 0.2  # the share of the statements that both servers may refuse, in a long run


def parse_arguments():
    full = FULL
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", help="the directory of tidemarkd and tidemark")
    parser.add_argument("--first", type=int, default=random.randrange(10**9) if full else 1,
                        help="the first seed (1, or a new one with TIDEMARK_ROUNDS=full)")
    parser.add_argument("--seeds", type=int, default=300, help="the number of seeds (300)")
    parser.add_argument("--only", choices=FAMILIES, help="play only this family of histories")
    parser.add_argument("--views", action="store_true",
                        help="play only short histories of materialized views, most of which "
                             "have expressions")
    parser.add_argument("--mode", choices=modes.MODES,
                        help="for all seeds and nodes; without it, the modes take turns among "
                             "the seeds and the nodes")
    parser.add_argument("--tier", action="store_true",
                        help="move parts to a real S3 server on loopback")
    parser.add_argument("--ended", action="store_true", help="retire series at every chance")
    parser.add_argument("--mistakes", action="store_true",
                        help="drop or truncate between the steps of every family, and RESTORE")
    parser.add_argument("--jobs", type=int, default=1,
                        help="divide the seeds among this many processes with their own servers")
    parser.add_argument("--seconds", type=float, default=float("inf"),
                        help="start no seed after this time, unless TIDEMARK_ROUNDS=full")
    parser.add_argument("--failures", type=int, default=1, help="stop after this many (1)")
    parser.add_argument("--shrink-seconds", type=float, default=120,
                        help="the time for shortening a failing history (120)")
    parser.add_argument("--print", action="store_true", help="print each step before it is played")
    parser.add_argument("--statistics", action="store_true",
                        help="print how often each kind of statement succeeded and failed")
    arguments = parser.parse_args()
    if arguments.views and arguments.only not in (None, *VIEW_FAMILIES):
        parser.error(f"--views plays only the families {' and '.join(VIEW_FAMILIES)}")
    arguments.deadline = float("inf") if full else time.monotonic() + arguments.seconds
    return arguments


def printed(seed, steps):
    print(f"-- seed {seed}")
    for step in steps:
        print(step, flush=True)
        yield step


class Test:
    def __init__(self, arguments, servers, seeds):
        self.arguments, self.servers = arguments, servers
        self.seeds = collections.deque(seeds)
        self.spills = servers.spills
        self.families = ([arguments.only] if arguments.only else
                         VIEW_FAMILIES if arguments.views else list(FAMILIES))
        self.options = SHORT_VIEWS if arguments.views else {}
        self.outcomes, self.kinds = collections.Counter(), collections.Counter()
        self.passed = self.failures = 0

    def add(self, other):
        self.outcomes += other.outcomes
        self.kinds += other.kinds
        self.passed += other.passed
        self.failures += other.failures
        self.spills.add(other.spills)

    def goes_on(self):
        in_time = time.monotonic() < self.arguments.deadline or not self.outcomes
        return self.seeds and in_time and self.failures < self.arguments.failures

    def replay_command(self, first, last, family):
        return (f"{RUN} {sys.argv[0]} {self.arguments.programs}"
                f" --first {first} --seeds {last - first + 1}" + f" --only {family}" * bool(family)
                + f" --mode {self.arguments.mode}" * bool(self.arguments.mode)
                + " --ended" * self.arguments.ended + " --mistakes" * self.arguments.mistakes
                + " --tier" * self.arguments.tier + " --views" * self.arguments.views)

    def report(self, run, batch_first, difference, end_check=None):
        self.failures += 1
        print(f"\nFAILED: seed {run.seed}, {run.family}, in the zone {run.zone},"
              f" after step {len(run.steps)}: {difference}\n"
              f"To replay it: {self.replay_command(run.seed, run.seed, run.family)}\n"
              f"With the seeds before it on its cluster:"
              f" {self.replay_command(batch_first, run.seed, self.arguments.only)}", flush=True)
        for node in range(run.cluster.count):
            print(f"The log of n{node + 1} ends with:",
                  *run.cluster.log_lines(node, 0, "")[-LOG_LINES:], sep="\n  ")
        self.servers.replace_cluster()
        steps, difference = shrink(self.servers, run.seed, run.steps, difference, end_check,
                                   self.arguments.shrink_seconds)
        print(f"The history, shortened from {len(run.steps)} to {len(steps)} steps:", *steps,
              f"=> {difference}", sep="\n", flush=True)

    def play_batch(self):
        """The seeds of a batch share a cluster. A failure ends the batch."""
        self.servers.replace_cluster()
        first, runs, run, end_check = self.seeds[0], [], None, None
        try:
            while not runs or (self.goes_on() and self.seeds[0] < first + BATCH_SEEDS):
                seed = self.seeds.popleft()
                for family in self.families:
                    runs.append(run := Run(self.servers, seed, family))
                    steps = FAMILIES[family](seed, run.oracle, **self.options)
                    if self.arguments.tier:
                        steps = tiering.with_tiering(seed, family, steps)
                    if self.arguments.mistakes:
                        steps = undoing.with_mistakes(seed, family, steps)
                    if self.arguments.ended:
                        steps = retiring.with_retiring(seed, family, steps)
                    run.play(printed(seed, steps) if self.arguments.print else steps)
                    self.outcomes += run.outcomes
                    self.kinds += run.kinds
            for end_check in END_CHECKS:
                with self.servers.watched(), end_check(self.servers.cluster) as check:
                    for run in runs:
                        check(run)
        except Difference as difference:
            self.report(run, first, difference, end_check)
        except Exception:
            print(f"The test itself failed in seed {seed}.")
            raise
        else:
            self.passed += seed - first + 1
            print(f"seeds {first} to {seed} passed", flush=True)

    def print_statistics(self):
        print("kind, successes, and failures by SQLSTATE; 02000 counts successes without a row")
        for kind in sorted({kind for kind, _ in self.kinds}):
            failures = ", ".join(sorted(f"{state}: {count}" for (own, state), count
                                        in self.kinds.items() if own == kind and state))
            print(f"{kind:40}{self.kinds[kind, None]:6}  {failures}")

    def is_meaningful(self):
        """A generator whose statements both servers refuse would pass without testing much."""
        return self.passed < BATCH_SEEDS or (
            self.outcomes["refused statements"] <= REFUSED_MAX * self.outcomes["statements"]
            and self.outcomes["refused queries"] <= REFUSED_MAX * self.outcomes["queries with rows"]
            and self.outcomes["compared rows"] > 0
            and (not self.arguments.mistakes or self.families == ["mistakes"]
                 or self.outcomes["undone mistakes"] > 0)
            and all(self.outcomes[name] > 0
                    for family in self.families for name in EVIDENCE.get(family, [])))


def play(arguments, seeds):
    with Servers(arguments.programs, arguments.mode) as servers:
        servers.store_flags = tiering.start_store(servers) if arguments.tier else []
        servers.start_postgres()
        test = Test(arguments, servers, seeds)
        while test.goes_on():
            test.play_batch()
    test.servers = None  # the rest can go to another process
    return test


def main():
    logging.getLogger("psycopg").setLevel(logging.ERROR)  # it warns of each refused executemany()
    arguments = parse_arguments()
    if postgres.program_folder() is None:
        print("skipped: PostgreSQL is not installed; scripts/setup installs it")
        return SKIPPED
    if reason := arguments.tier and s3_server.missing():
        print(f"skipped: {reason}")
        return SKIPPED
    count = min(arguments.jobs, arguments.seeds)
    starts = [arguments.first + arguments.seeds * i // count for i in range(count + 1)]
    test, *others = jobs.side_by_side(lambda seeds: play(arguments, seeds),
                                      list(map(range, starts, starts[1:])))
    for other in others:
        test.add(other)
    if arguments.statistics:
        test.print_statistics()
    print(f"{test.passed} seeds passed, {test.failures} failed: {dict(test.outcomes)};"
          f" {test.spills}")
    if problem := test.spills.problem() or (
            arguments.ended and retiring.problem(test.outcomes)) or (
            arguments.tier and tiering.problem(test.outcomes, test.families)):
        print(f"FAILED: {problem}")
        return 1
    if arguments.mode == "parallel" and not test.outcomes["parallel queries"]:
        print("FAILED: no query ran in parallel")
        return 1
    if (arguments.mode != "plain" and "relational" in test.families and test.passed >= BATCH_SEEDS
            and not test.outcomes["histories beside a paged index"]):
        print("FAILED: no index was paged")
        return 1
    if not test.is_meaningful():
        print("FAILED: both servers refused too many statements, or a family missed its cases")
        return 1
    return 0 if test.passed and not test.failures else 1


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    sys.exit(main())
