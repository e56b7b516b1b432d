# SPDX-License-Identifier: Apache-2.0
"""What clients of healthy nodes see while a node is sick, beside etcd under the same faults.

Each case starts new nodes. docs/benchmarks/README.md describes the method.
"""

import collections
import concurrent.futures
import contextlib
import functools
import itertools
import sys
import time
from collections.abc import Callable, Sequence
from typing import NamedTuple

from failover import percentile
from nodes import WAIT_SECONDS, Failure
from open_load import OpenLoad, Send
from report import Report, chosen, run
from testbed.sick_nodes import cut_link, slow_syncs, starved
from sick_systems import Etcd, Tidemark
from testbed.slow_disk import HANG

System = Tidemark | Etcd
Fault = contextlib.AbstractContextManager[None]
Figures = dict[tuple[str, str], float]  # by name and unit

RATE = 100  # requests a second, of each load
UPDATE_RATE = 20  # updates of one row take turns
TRANSFER_RATE = 10  # of each of 16 writers, which share one interpreter
WRITERS_PER_PROTOCOL = 4
TIMEOUT_SECONDS = 5
WARM_SECONDS = 0.5
GRACE_SECONDS = 4  # the time that a cluster has to react
SLOW_SYNC_SECONDS = 1.5
HEALTHY_MEDIAN_MS_MAX = 250

EXITS = ("exits", "nodes")
CHANGES = ("changes of leader", "terms")
LOST = ("acknowledged writes lost", "writes")
ERRORS = ("errors", "requests")
SLOWDOWN = (f"median after {GRACE_SECONDS} s", "times the healthy one")
LONGEST = (f"after {GRACE_SECONDS} s", "ms max")
FAILED_TRANSFERS = ("failed transfers", "transfers")


class Lengths(NamedTuple):
    healthy_seconds: float
    sick_seconds: float  # after GRACE_SECONDS
    stalls_seconds: tuple[int, ...]
    transfer_count: int


FULL = Lengths(2, 5, (3, 30), 100)
QUICK = Lengths(1, 1, (3,), 10)


class Case(NamedTuple):
    name: str
    measure: Callable[["Trial"], Figures]
    targets: Figures  # upper limits
    node_count: int = 3
    has_links: bool = False
    runs_both_at_once: bool = False  # saves time where no latency has a target


class Trial(contextlib.ExitStack):
    """The loads on one system in one case."""

    def __init__(self, system: System, lengths: Lengths) -> None:
        super().__init__()
        self.system, self.lengths = system, lengths
        self.leader = system.await_leader()
        self.followers = [i for i in range(system.count) if i != self.leader]
        self.first_term = system.term()
        self.numbers = itertools.count(1)
        self.loads: list[OpenLoad] = []
        self.running = contextlib.ExitStack()  # ends the loads, before their connections close

    def load(self, send: Send, rate: float = RATE, timeout: float = TIMEOUT_SECONDS,
             in_flight_max: int = 512) -> OpenLoad:
        self.loads.append(OpenLoad(send, self.numbers, rate, timeout, in_flight_max))
        self.running.callback(self.loads[-1].close)
        return self.loads[-1]

    def stop_loads(self) -> None:
        for load in self.loads:
            load.stop()

    def pass_healthy_time(self) -> tuple[float, float]:
        begin = time.monotonic() + WARM_SECONDS
        time.sleep(WARM_SECONDS + self.lengths.healthy_seconds)
        end = time.monotonic()
        for load in self.loads:
            load.await_requests()  # so that the fault meets none of the healthy time
            if errors := load.errors():
                raise Failure(f"{self.system.name} failed without a fault: {errors[0]}")
            if (median := percentile(load.latencies_ms(begin, end), 50)) > HEALTHY_MEDIAN_MS_MAX:
                raise Failure(f"{self.system.name} takes {median:.0f} ms without a fault; run the "
                              "benchmark on an idle machine")
        return begin, end

    def pass_sick_time(self, fault: Fault, loads: Sequence[OpenLoad]) -> tuple[float, float]:
        """The fault lasts until the measured requests have ended."""
        with fault:
            begin = time.monotonic() + GRACE_SECONDS
            time.sleep(GRACE_SECONDS + self.lengths.sick_seconds)
            end = time.monotonic()
            self.stop_loads()
            for load in loads:
                load.await_requests()
        return begin, end

    def finish(self, loads: Sequence[OpenLoad]) -> Figures:
        """Ends all loads, restarts the nodes that have exited, and counts the errors of 'loads'."""
        self.stop_loads()
        self.running.close()
        system = self.system
        exited = [i for i, process in enumerate(system.processes) if process.poll() is not None]
        for i in exited:
            system.start_again(i)
        system.wait_whole()
        errors = [error for load in loads for error in load.errors()]
        for kind, count in collections.Counter(errors).most_common(4):
            print(f"bench:   {system.name}, {count} times: {' '.join(kind.split())[:200]}",
                  file=sys.stderr)
        return {EXITS: len(exited), CHANGES: system.term() - self.first_term, ERRORS: len(errors)}

    def count_lost(self) -> int:
        acknowledged = set().union(*(load.acknowledged() for load in self.loads))
        return len(acknowledged - self.system.stored())


def latency_figures(loads: Sequence[OpenLoad], healthy: tuple[float, float],
                    sick: tuple[float, float]) -> Figures:
    """Each figure is that of the worst load."""
    def worst(times: tuple[float, float], p: int) -> float:
        return float(max(percentile(load.latencies_ms(*times), p) for load in loads))

    figures = {(name, f"ms p{p}"): worst(times, p)
               for name, times in (("healthy", healthy), (LONGEST[0], sick)) for p in (50, 99)}
    slowdown = max(percentile(load.latencies_ms(*sick), 50)
                   / percentile(load.latencies_ms(*healthy), 50) for load in loads)
    return figures | {LONGEST: worst(sick, 100), SLOWDOWN: slowdown}


def stall(seconds: int, t: Trial) -> Figures:
    """The timeout lets a write wait for the end of the stall."""
    load = t.load(t.system.writer(t, (t.followers or [t.leader])[0]),
                  timeout=seconds + TIMEOUT_SECONDS)
    healthy = t.pass_healthy_time()
    begin = time.monotonic() + GRACE_SECONDS
    with slow_syncs(t.system, range(t.system.count), HANG):
        time.sleep(seconds)
    time.sleep(max(0, begin - time.monotonic()) + t.lengths.healthy_seconds)
    sick = (begin, time.monotonic())
    return t.finish([load]) | {LOST: t.count_lost()} | latency_figures([load], healthy, sick)


def sick_leader(fault: Callable[[Trial], Fault], t: Trial) -> Figures:
    loads = [t.load(t.system.writer(t, node)) for node in t.followers]
    healthy = t.pass_healthy_time()
    if t.system.await_leader() != t.leader:
        raise Failure(f"{t.system.name} changed its leader before the fault")
    sick = t.pass_sick_time(fault(t), loads)
    return t.finish(loads) | {LOST: t.count_lost()} | latency_figures(loads, healthy, sick)


def shared_row(t: Trial) -> Figures:
    """Only the clients of the two healthy nodes are measured."""
    slow, other = t.followers
    loads = [t.load(t.system.updater(t, node), UPDATE_RATE, in_flight_max=32)
             for node in (t.leader, other)]
    t.load(t.system.updater(t, slow), UPDATE_RATE, in_flight_max=8)
    healthy = t.pass_healthy_time()
    sick = t.pass_sick_time(slow_syncs(t.system, [slow], SLOW_SYNC_SECONDS), loads)
    figures = t.finish(loads) | latency_figures(loads, healthy, sick)
    acknowledged = sum(len(load.acknowledged()) for load in t.loads)
    return figures | {LOST: max(0, acknowledged - t.system.update_count())}


def transfers(t: Trial) -> Figures:
    system = t.system
    writers = {protocol: [t.load(system.writer(t, i % system.count, protocol), TRANSFER_RATE,
                                 in_flight_max=8) for i in range(WRITERS_PER_PROTOCOL)]
               for protocol in system.protocols}
    healthy = t.pass_healthy_time()
    begin, failed_count = time.monotonic(), 0
    for _ in range(t.lengths.transfer_count):
        leader = system.await_leader()
        failed_count += not system.transfer(leader, (leader + 1) % system.count)
        await_outcomes(t.loads, 3 * len(t.loads))
    during = (begin, time.monotonic())
    figures = t.finish(t.loads) | {LOST: t.count_lost(), FAILED_TRANSFERS: failed_count}
    for protocol, loads in writers.items():
        figures[f"errors of {protocol}", "requests"] = sum(len(load.errors()) for load in loads)
    for (name, times), p in itertools.product((("healthy", healthy), ("during", during)), (50, 99)):
        figures[f"gRPC, {name}", f"ms p{p}"] = percentile(
            [ms for load in writers["gRPC"] for ms in load.latencies_ms(*times)], p)
    return figures


def await_outcomes(loads: Sequence[OpenLoad], count: int) -> None:
    goal = sum(len(load.outcomes) for load in loads) + count
    end = time.monotonic() + WAIT_SECONDS
    while sum(len(load.outcomes) for load in loads) < goal:
        if time.monotonic() > end:
            raise Failure(f"no request has ended for {WAIT_SECONDS} s")
        time.sleep(0.01)


def cases_of(lengths: Lengths) -> dict[str, list[Case]]:
    def leader_case(name: str, fault: Callable[[Trial], Fault], has_links: bool = False) -> Case:
        return Case(name, functools.partial(sick_leader, fault), {SLOWDOWN: 2, LOST: 0},
                    has_links=has_links)

    def slow_leader(seconds: float) -> Callable[[Trial], Fault]:
        return lambda t: slow_syncs(t.system, [t.leader], seconds)

    return {
        "stall": [Case(f"{name} for {seconds} s", functools.partial(stall, seconds),
                       {EXITS: 0, LOST: 0, CHANGES: 0}, count, runs_both_at_once=True)
                  for name, count in (("all disks stall", 3), ("a standalone node stalls", 1))
                  for seconds in lengths.stalls_seconds],
        "disk": [leader_case("the leader's syncs take 300 ms", slow_leader(0.3)),
                 leader_case("the leader's syncs take 1.5 s", slow_leader(SLOW_SYNC_SECONDS)),
                 leader_case("the leader's syncs hang", slow_leader(HANG))],
        "cpu": [leader_case("the leader runs a tenth of the time",
                            lambda t: starved(t.system, t.leader))],
        "link": [leader_case("the leader reaches one follower",
                             lambda t: cut_link(t.system, t.leader, t.followers[0]), True)],
        "row": [Case("a slow follower updates a shared row", shared_row,
                     {LONGEST: 1000, LOST: 0})],
        "transfers": [Case(f"{lengths.transfer_count} planned transfers", transfers,
                           {ERRORS: 0, FAILED_TRANSFERS: 0, LOST: 0})],
    }


def measure_case(case: Case, lengths: Lengths, system: System) -> Figures:
    with system, Trial(system, lengths) as trial, trial.running:
        figures = case.measure(trial)
    return figures


def measure_all(report: Report, programs: str, _folder: str, quick: bool) -> None:
    lengths = QUICK if quick else FULL
    cases = cases_of(lengths)
    for case in (case for part in chosen(list(cases)) for case in cases[part]):
        print(f"bench: {case.name}", file=sys.stderr)
        systems: list[System] = [Tidemark(programs, case.node_count, case.has_links),
                                 Etcd(case.node_count, case.has_links)]
        with concurrent.futures.ThreadPoolExecutor(2 if case.runs_both_at_once else 1) as pool:
            runs = [pool.submit(measure_case, case, lengths, system) for system in systems]
        ours, theirs = (each.result() for each in runs)
        for (name, unit), value in ours.items():
            other = theirs.get((name, unit))
            report.add(f"{case.name}: {name}", unit, value, other, "" if other is None else "etcd")
        for (name, unit), limit in case.targets.items():
            report.add(f"{case.name}: {name}, against the target", unit, ours[name, unit],
                       target=limit, at_most=True)


if __name__ == "__main__":
    sys.exit(run("sick", measure_all))
