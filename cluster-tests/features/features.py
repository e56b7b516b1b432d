# SPDX-License-Identifier: Apache-2.0
"""The test of all features: random scripts, judged by a model that keeps every row for ever."""

import argparse
import collections
import contextlib
import dataclasses
import pathlib
import signal
import sys
import time

from harness import RUN, SKIPPED, Failure, jobs, upgrade_cluster
from harness.shrinking import shorten

try:
    import psycopg
    import script
except ModuleNotFoundError as absent:
    if absent.name not in ("psycopg", "grpc"):
        raise
    print(f"skipped: {absent}; scripts/setup installs it")
    sys.exit(SKIPPED)
import pairs
from changes import Delete, Race, Truncate
from known_faults import FAULTS, NEW
from run import Finding, facts_of_difference
from servers import Servers
from upkeep import Cool, Quota, Retire

RELEASE = upgrade_cluster.RELEASE  # of the old node in the mixed run
NAMES = [fault.name for fault in FAULTS]


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("programs", help="the directory of tidemarkd and tidemark")
    add("--first", type=int, default=1, help="the first seed (1)")
    add("--seeds", type=int, default=20, help="the number of seeds (20)")
    add("--script", type=pathlib.Path, help="play the steps in this file, and no seed")
    add("--nodes", type=int, choices=[1, 3], default=3, help="the size of the cluster (3)")
    add("--jobs", type=int, default=1, help="divide the seeds among this many clusters")
    add("--seconds", type=float, default=float("inf"), help="start no seed after this time")
    add("--shrink-seconds", type=float, default=120, help="for a failing script (120)")
    add("--print", action="store_true", help="print each script, with its requests")
    add("--all-pairs", action="store_true", help="fail if two features have never met")
    add("--meet", nargs="+", default=[], choices=pairs.FEATURES, metavar="FEATURE",
        help="fail unless one table has had all of these features")
    add("--off", action="append", default=[], choices=NAMES, metavar="FAULT",
        help="switch off this entry of known_faults.py")
    add("--prove", action="store_true",
        help="play until each known fault has failed a seed while its entry was off")
    modes = parser.add_mutually_exclusive_group().add_argument
    modes("--paired", action="store_true",
          help="play each seed again without retirement, tiering and fast paths, and compare")
    modes("--mixed", nargs="?", const=RELEASE, metavar="PROGRAMS",
          help=f"run one node with these programs, or {RELEASE}, and compare only the states")
    arguments = parser.parse_args()
    if arguments.mixed and arguments.nodes == 1:
        parser.error("--mixed needs three nodes")
    if arguments.mixed and arguments.prove:
        parser.error("--mixed excuses every finding, so it can prove no fault")
    return arguments


@dataclasses.dataclass
class Totals:
    counts: collections.Counter = dataclasses.field(default_factory=collections.Counter)
    pairs: collections.Counter = dataclasses.field(default_factory=collections.Counter)
    faults: collections.Counter = dataclasses.field(default_factory=collections.Counter)

    def __add__(self, other):
        return Totals(self.counts + other.counts, self.pairs + other.pairs,
                      self.faults + other.faults)


class Test:
    def __init__(self, arguments, servers, paired_servers):
        self.arguments, self.servers, self.paired_servers = arguments, servers, paired_servers
        self.totals = Totals()
        self.unproved = {fault.name: fault for fault in FAULTS}

    def play(self, servers, steps_of, off, seed):
        """Returns the Script, and its Finding or None."""
        def excuses(finding):
            if self.arguments.mixed:  # the old node has faults that are no longer listed
                return ["any"]
            return [fault.name for fault in FAULTS
                    if fault.name not in off and fault.excuses(finding)]
        servers.prepare()
        played = script.Script(servers, excuses, self.arguments.paired)
        try:
            try:
                if self.arguments.mixed:
                    servers.cluster.lead(seed % 2)
                played.play(steps_of(played))
                servers.check_agreement()
            except (Failure, OSError, psycopg.OperationalError) as error:
                logs = servers.ends_of_logs()
                servers.end_cluster()
                raise Finding("a failure of the cluster", set(), f"{error}\n{logs}") from None
        except Finding as finding:
            return played, finding
        return played, None

    def check(self, steps_of, off, seed):
        """The same, but with the second half of a paired run."""
        if not self.arguments.paired:
            return self.play(self.servers, steps_of, off, seed)
        # Ended series count toward no quota.
        played, finding = self.play(self.servers, lambda played: (
            step for step in steps_of(played)
            if not (isinstance(step, Quota) and step.setting == "max_series")), off, seed)
        if finding:
            return played, finding
        others = [step for step, _ in played.steps if not isinstance(step, (Retire, Cool))]
        twin, finding = self.play(self.paired_servers, lambda _: others, off, seed)
        facts = {"with a delete" for step, _ in played.steps
                 if isinstance(step, (Delete, Race, Truncate))}
        try:
            for own, other in played.pair_with(twin):
                if own != other:
                    played.judge(Finding("the paired runs differ",
                                         facts | facts_of_difference(own, other),
                                         f"\n  with:    {own}\n  without: {other}"))
        except Finding as difference:
            return played, difference
        return played, finding

    def shrunk(self, played, finding, off, seed):
        def fails(steps):
            shorter, found = self.check(lambda _: steps, off, seed)
            # A proof must stay one of the same fault.
            is_same = found and found.kind == finding.kind and all(
                fault.excuses(found) == fault.excuses(finding) for fault in FAULTS)
            return (shorter, found) if is_same else None
        _, (shorter, found) = shorten([step for step, _ in played.steps], (played, finding), fails,
                                      self.arguments.shrink_seconds)
        return (f"# {len(shorter.steps)} of its {len(played.steps)} steps, for --script FILE:\n"
                f"{shorter.text()}\n# => " + str(found).replace("\n", "\n# "))

    def replay_command(self, seed):
        arguments = self.arguments
        return " ".join([str(RUN), sys.argv[0], arguments.programs, f"--nodes {arguments.nodes}",
                         f"--first {seed} --seeds 1", *(f"--off {name}" for name in arguments.off),
                         *["--paired"] * arguments.paired,
                         *[f"--mixed {arguments.mixed}"] * bool(arguments.mixed)])

    def play_seed(self, seed):
        def steps_of(played):
            path = self.arguments.script
            return script.parse(path.read_text()) if path else script.steps_of(seed, played)
        played, finding = self.check(steps_of, self.arguments.off, seed)
        if self.arguments.print:
            print(f"# seed {seed}\n{played.text()}", flush=True)
        if finding:
            self.totals.counts["failed"] += 1
            print(f"FAILED: {self.arguments.script or f'seed {seed}'}, in step"
                  f" {len(played.steps)}: {finding}", flush=True)
            if not self.arguments.script:
                print(f"To replay it: {self.replay_command(seed)}",
                      self.shrunk(played, finding, self.arguments.off, seed), sep="\n", flush=True)
            return
        tables = [features for run in played.runs.values() for features in run.features.values()]
        meetings = sum(features.issuperset(self.arguments.meet) for features in tables)
        self.totals += Totals(
            collections.Counter(passed=1, steps=len(played.steps), short=int(played.is_cut_short),
                                meetings=meetings, diverged=int(played.has_diverged)),
            collections.Counter(pairs.pairs_of(tables)),
            collections.Counter(set(played.met)))
        for name in sorted(played.met_alone & set(self.unproved)) if self.arguments.prove else ():
            played, finding = self.check(steps_of, [name], seed)
            if finding and self.unproved[name].excuses(finding):
                self.totals.counts[f"proofs of {name}"] += 1
                print(f"# PROVED: {name} ({self.unproved.pop(name).case}) fails seed {seed}",
                      self.shrunk(played, finding, [name], seed), sep="\n", flush=True)


def play_share(arguments, seeds, old):
    deadline = time.monotonic() + arguments.seconds
    with (Servers(arguments.programs, arguments.nodes, old) as servers,
          Servers(arguments.programs, arguments.nodes, off="all") if arguments.paired
          else contextlib.nullcontext() as paired_servers):
        test = Test(arguments, servers, paired_servers)
        for seed in seeds:
            test.play_seed(seed)
            if test.totals.counts["failed"] or time.monotonic() > deadline or (
                    arguments.prove and not test.unproved):
                break
    return test.totals


def summarize(totals):
    met = [fault for fault in FAULTS if totals.faults[fault.name]]
    cases = {case for fault in met for case in fault.case.split(", ")} - {NEW}
    print(pairs.table(totals.pairs))
    print(f"{len(met)} of {len(FAULTS)} known faults occurred, of {len(cases)} reported cases:",
          ", ".join(f"{fault.name} {totals.faults[fault.name]}" for fault in met))
    if diverged := totals.counts["diverged"]:
        print(f"An empty series ended the paired comparison of {diverged} seeds early")
    print(f"{totals.counts['passed']} seeds passed, {totals.counts['failed']} failed;"
          f" {totals.counts['steps']} steps; {totals.counts['short']} seeds ended early")


def main():
    arguments = parse_arguments()
    old = upgrade_cluster.released() if arguments.mixed == RELEASE else arguments.mixed
    seeds = range(arguments.first, arguments.first + (1 if arguments.script else arguments.seeds))
    shares = [seeds[i::arguments.jobs] for i in range(min(arguments.jobs, len(seeds)))]
    totals = sum(jobs.side_by_side(lambda share: play_share(arguments, share, old), shares),
                 Totals())
    if totals.counts["failed"]:
        return 1
    summarize(totals)
    if arguments.prove and (names := [n for n in NAMES if not totals.counts[f"proofs of {n}"]]):
        print(f"FAILED: no seed has proved {', '.join(names)}")
        return 1
    if arguments.all_pairs and (missing := pairs.missing(totals.pairs)):
        print(f"FAILED: these features have never met: {missing}")
        return 1
    if arguments.meet and not totals.counts["meetings"]:
        print(f"FAILED: no table has had all of {arguments.meet}; choose another seed with --first")
        return 1
    return 0 if totals.counts["passed"] else 1


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    sys.exit(main())
