# SPDX-License-Identifier: Apache-2.0
"""Runs most features on three voters that fall sick and are killed, while a test clock passes
through years, and then recovers at a second site. Fails if a resource or the time of a query grows,
if a result is wrong, or if a feature has not run."""

import argparse
import collections
import concurrent.futures
import contextlib
import http.client
import logging
import os
import pathlib
import random
import shutil
import signal
import sys
import traceback

import psycopg

import admin_load
import alert_load
import faults
import fleet_load
import metrics_load
from harness import Failure, s3_server, tail
from harness.receiver import Receiver
import second_site
import series_load
import sql_load
from growth import LIMITS, MIB, judge, judge_durations
from lanes import TIMEOUT_SECONDS, Client, Clock, Feature, Interrupted, Lane, NoEffect, Wrong
from servers import DAYS_MAX, REPLICA, Servers

LOADS = (admin_load, alert_load, fleet_load, metrics_load, series_load, sql_load)
DAY_SECONDS = 3
DAYS_MIN = 40
SAMPLE_SECONDS = 3
PROGRESS_SECONDS = 60
LEADING_SHARE_MIN = 0.25  # of the second half, for n1
SECOND_SITE_DAYS = 21  # at least, so that all rows of the first site expire
SECOND_SITE_SECONDS_MAX = 300
COPIES = "backup and archive"
PARTS = "local parts of n1"


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", help="the directory of tidemarkd and tidemark")
    parser.add_argument("--seconds", type=float, default=3600,
                        help="the length of the load (3600); a soak of a few minutes can miss a "
                             "slow leak, and can take a swing in the number of parts for growth")
    parser.add_argument("--days", type=int,
                        help=f"how far the test clock goes (a day for each {DAY_SECONDS} seconds, "
                             f"up to {DAYS_MAX})")
    parser.add_argument("--speed", type=float, default=1,
                        help="a factor for the rate of all operations (1)")
    parser.add_argument("--seed", type=int, default=random.randrange(10**9),
                        help="repeats the random choices, but not the timing")
    parser.add_argument("--keep", metavar="DIR", type=pathlib.Path,
                        help="save the logs, the interruptions and the samples here each minute, "
                             "and the data after a failure")
    options = parser.parse_args()
    options.days = options.days or min(max(int(options.seconds / DAY_SECONDS), DAYS_MIN), DAYS_MAX)
    if not DAYS_MIN <= options.days <= DAYS_MAX:
        parser.error(f"--days must be from {DAYS_MIN}, so that rows expire, to {DAYS_MAX}")
    return options


def start_store(stack):
    """The environment then names this store and no other."""
    server = stack.enter_context(s3_server.S3Server(clock_skew_seconds=(DAYS_MAX + 1) * 86400))
    s3_server.clear_environment(server.folder)
    os.environ.update(server.variables())
    server.start()
    server.request("PUT", "/soak")
    return server


def create_schema(cluster):
    with Client(cluster, 0).connect() as connection:
        for load in (*LOADS, faults):
            for statement in load.SCHEMA:
                connection.execute(statement)


def calendar_lane(cluster, clock, days, seed):
    """The cluster holds each leap of its clocks until an admin accepts it."""
    first = cluster.days

    def advance(client):
        if not clock.stopped.is_set():
            cluster.set_day(min(first + int(days * min(clock.now() / clock.seconds, 1)), DAYS_MAX))
        if client.value("SELECT accept_clock()").timestamp() * 1000 < client.ms_ago(0.5):
            raise NoEffect

    feature = Feature("the test clock", 1, advance, at_end=advance)
    return Lane(Client(cluster, seed), [feature], clock, speed=1)


def measure_storage(cluster, n1):
    """Without the cold parts, because they have the history, which grows."""
    copies = cluster.measure_copies()
    copies["disk MiB"] -= n1["cold MiB"]
    parts = cluster.count_parts(0)
    return {COPIES: copies, PARTS: {} if parts is None else {"files": parts - n1["cold parts"]}}


def watch(cluster, clock, lanes, samples, folder):
    """Measures until the time is over. 'samples' gets a list for each subject and measurement."""
    progress = PROGRESS_SECONDS
    while clock.wait_until(clock.now() + SAMPLE_SECONDS):
        for node in cluster.ended():
            raise Failure(f"n{node + 1} ended by itself; it said last:\n{tail(cluster.log(node))}")
        measured = {}
        for node in sorted(cluster.serving | {REPLICA}):
            with contextlib.suppress(OSError, http.client.HTTPException):
                measured[f"n{node + 1}"] = cluster.measure(node)
        if "n1" in measured:
            measured |= measure_storage(cluster, measured["n1"])
        for subject, values in measured.items():
            for name, value in values.items():
                samples[subject, name].append((clock.now(), value))
        if clock.now() >= progress:
            progress += PROGRESS_SECONDS
            print_progress(cluster, clock, lanes, measured)
            for problem in report_handovers(cluster):
                print(f"FAILED: {problem}")
            if folder:
                save(cluster, lanes, samples, folder)


def print_progress(cluster, clock, lanes, measured):
    operations = sum(sum(feature.ran) for lane in lanes for feature in lane.features)
    nodes = [f"{subject}{'*' if m['leads'] else ''} {m['resident MiB'] / MIB:.0f}/"
             f"{m['allocated MiB'] / MIB:.0f}/{m['disk MiB'] / MIB:.0f}"
             for subject, m in measured.items() if subject not in (COPIES, PARTS)]
    print(f"{clock.now():5.0f} s  day {cluster.days:4} {operations:7} operations   "
          "resident/allocated/disk MiB:", *nodes)


def report_features(lanes):
    """Prints a table and yields the problems, as report_growth() does."""
    print(f"\n{'feature':28}{'first half':>12}{'second half':>12}{'interrupted':>12}{'failed':>8}")
    for lane in lanes:
        for f in lane.features:
            interrupted = len(f.interruptions)
            print(f"{f.name:28}{f.ran[0]:12}{f.ran[1]:12}{interrupted:12}{f.fault_count:8}")
            last = f"; the last interruption was {f.interruptions[-1]}" if interrupted else ""
            if not f.ran[1]:
                yield f"{f.name}: did not run in the second half{last}"
            elif interrupted > sum(f.ran):
                yield f"{f.name}: was interrupted more often than not{last}"


def print_rate(lanes, options):
    features = [feature for lane in lanes for feature in lane.features]
    planned = sum(lane.speed / f.period_seconds for lane in lanes for f in lane.features)
    reached = sum(feature.ran[1] for feature in features) / (options.seconds / 2)
    print(f"operations a second in the second half: {reached:.1f} of {planned:.1f}")


def report_growth(samples, seconds):
    print(f"\n{'floors in the second half':34}{'first':>9}{'last':>9}{'a minute':>10}"
          f"{'allowed rise':>14}{'peak':>9}")
    on_disk = ("files", "disk MiB")
    for subject, names in (("n1", LIMITS), ("n2", LIMITS), ("n3", on_disk), ("n4", LIMITS),
                           (COPIES, on_disk), (PARTS, ("files",))):
        for name in names:
            title = f"{subject}: {name}"
            try:
                v = judge(samples[subject, name], seconds, LIMITS[name])
            except ValueError as error:
                yield f"{title}: {error}"
                continue
            peak = max(value for _, value in samples[subject, name]) / LIMITS[name].unit
            print(f"{title:34}{v.before:9.1f}{v.after:9.1f}{v.per_minute:+10.2f}{v.allowed:14.1f}"
                  f"{peak:9.1f}{'  GROWS' if v.grows else ''}")
            if v.grows:
                yield f"{title}: grows by {v.per_minute:.2f} a minute"


def report_durations(lanes, seconds):
    print(f"\n{'floors of query times, ms':34}{'early':>9}{'last':>9}{'allowed rise':>14}")
    for feature in (f for lane in lanes for f in lane.features if f.is_timed):
        try:
            v = judge_durations(feature.durations, seconds)
        except ValueError as error:
            yield f"{feature.name}: {error}"
            continue
        print(f"{feature.name:34}{v.before:9.1f}{v.after:9.1f}{v.allowed:14.1f}")
        if v.grows:
            yield f"{feature.name}: slowed down from {v.before:.1f} to {v.after:.1f} ms"


def report_nodes(cluster, lanes):
    counts = [sum(lane.ran_by_node[node] for lane in lanes) for node in cluster.site]
    total = sum(lane.ran_by_node.total() for lane in lanes)
    print(f"{total} operations in {cluster.days} days; by voter:", *counts)
    if not all(counts):
        yield "the clients have not used every node"


def report_roles(cluster, samples, seconds):
    leads = [value for second, value in samples["n1", "leads"] if second > seconds / 2]
    share = sum(leads) / max(len(leads), 1)
    print(f"\nkills: {cluster.kills['leader']} of a leader, {cluster.kills['follower']} of a "
          f"follower, {cluster.wipes} with a wipe; n1 has led for {share:.0%} of the second half")
    print(f"planned transfers: {cluster.transfers}")
    if not cluster.transfers:
        yield "the leadership was never transferred"
    if not cluster.wipes:
        yield "no node was wiped"
    if share < LEADING_SHARE_MIN:
        yield "n1 has led too little"
    for role, count in cluster.kills.items():
        if not count:
            yield f"no {role} was killed"


def report_handovers(cluster):
    for line in cluster.automatic_transfers():
        yield f"a healthy leader found itself slow: {line}"


def finish_features(cluster, lanes, schedule):
    """Compares every voter with the soak's records."""
    client = Client(cluster, 0)
    checks = [(f.name, f.at_end) for lane in lanes for f in lane.features if f.at_end]
    for name, check in [*checks, ("probes", schedule.check_probes)]:
        try:
            for node in cluster.site:
                client.insist(node, check)
        except (Wrong, psycopg.Error) as error:
            yield f"{name}, at the end on n{client.node + 1}: {error}"
    yield from check_end(cluster)
    print("compared with the records:", *(f"n{node + 1}" for node in cluster.site))


def check_end(cluster):
    """The state of all nodes after the last kill."""
    def are_equal():
        with contextlib.suppress(Interrupted):
            admin_load.compare_hashes(Client(cluster, 0))
            return True
        return False

    try:
        cluster.wait("the hashes of all nodes", are_equal, 2 * TIMEOUT_SECONDS)
    except (Failure, Wrong) as error:
        yield f"at the end: {error}"


def save(cluster, lanes, samples, folder):
    folder.mkdir(parents=True, exist_ok=True)
    for log in pathlib.Path(cluster.folder).glob("n*.log"):
        shutil.copy(log, folder)
    (folder / "interruptions.txt").write_text("".join(
        f"{feature.name} {message}\n"
        for lane in lanes for feature in lane.features for message in feature.interruptions))
    durations = {(f.name, "microseconds"): [(second, 1e6 * value) for second, value in f.durations]
                 for lane in lanes for f in lane.features}
    (folder / "samples.csv").write_text("".join(
        f"{subject},{name},{second:.0f},{value:.0f}\n"
        for (subject, name), pairs in (samples | durations).items() for second, value in pairs))


def save_data(cluster, store, folder):
    cluster.end()
    store.stop()
    shutil.copytree(cluster.folder, folder / "nodes")
    shutil.copytree(store.folder, folder / "store")
    print(f"the data of the nodes and of the object store is in {folder}")


@contextlib.contextmanager
def running(lanes, clock):
    for lane in lanes:
        lane.start()
    try:
        yield
    finally:
        clock.stopped.set()
    for lane in lanes:
        lane.join(3 * TIMEOUT_SECONDS)
        if lane.is_alive():
            raise Failure(f"one of these hangs: {', '.join(f.name for f in lane.features)}")
    if failed := [f.name for lane in lanes for f in lane.features if f.fault_count]:
        raise Failure(f"{'; '.join(failed)}: the error is printed above")


def load_second_site(cluster, old_lanes, options, stack):
    """Continues the load, with its records, until every feature has run. Returns the lanes."""
    clock = Clock(SECOND_SITE_SECONDS_MAX)
    lanes = [calendar_lane(cluster, clock, clock.seconds / DAY_SECONDS, options.seed)]
    lanes += [Lane(lane.client, [Feature(f.name, f.period_seconds, f.run, f.at_end)
                                 for f in lane.features if f.at_second_site], clock, lane.speed)
              for lane in old_lanes]
    if options.keep:
        stack.callback(save, cluster, lanes, {}, options.keep / "second-site")

    def missing():
        return [f.name for lane in lanes for f in lane.features if not any(f.ran)]

    with running(lanes, clock):
        cluster.poll("the load at the second site", lambda: not clock.wait_until(0) or (
            clock.now() > SECOND_SITE_DAYS * DAY_SECONDS and not missing()), 2 * clock.seconds)
    if missing():
        raise Failure(f"did not run at the second site: {'; '.join(missing())}")
    return lanes


def soak(cluster, options, stack):
    """Yields the problems after which it can go on, and raises the others."""
    create_schema(cluster)
    clock = Clock(options.seconds)
    loads = [Lane(Client(cluster, f"{options.seed} {features[0].name}"), features, clock,
                  options.speed) for load in LOADS for features in load.lanes()]
    lanes = [calendar_lane(cluster, clock, options.days, options.seed), *loads]
    schedule = faults.Faults(cluster, clock)
    samples = collections.defaultdict(list)
    if options.keep:
        stack.callback(save, cluster, lanes, samples, options.keep)
    with concurrent.futures.ThreadPoolExecutor(1) as pool, running(lanes, clock):
        injected = pool.submit(schedule.run)
        injected.add_done_callback(lambda _: clock.stopped.set())
        watch(cluster, clock, lanes, samples, options.keep)
        injected.result()
    yield from [*report_features(lanes), *report_growth(samples, options.seconds),
                *report_durations(lanes, options.seconds),
                *report_roles(cluster, samples, options.seconds), *schedule.report()]
    print_rate(lanes, options)
    yield from report_nodes(cluster, lanes)
    yield from finish_features(cluster, lanes, schedule)

    second_site.recover(cluster)
    yield from finish_features(cluster, lanes, schedule)
    later_lanes = load_second_site(cluster, loads, options, stack)
    yield from finish_features(cluster, later_lanes, schedule)
    yield from report_nodes(cluster, lanes + later_lanes)
    yield from report_handovers(cluster)


def main():
    options = parse_arguments()
    if reason := s3_server.missing():
        sys.exit(f"soak: {reason}")
    sys.stdout.reconfigure(line_buffering=True)
    logging.getLogger("psycopg").setLevel(logging.ERROR)  # it warns of each lost connection
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    print(f"soak: {options.seconds:.0f} s with --seed {options.seed}; * marks the leader")
    if options.keep:
        shutil.rmtree(options.keep / "failure", ignore_errors=True)
    problems = []
    with contextlib.ExitStack() as stack:
        store = start_store(stack)
        cluster = Servers(os.path.abspath(options.programs), "s3://soak/cold",
                          stack.enter_context(Receiver()))
        stack.enter_context(cluster)
        try:
            for problem in soak(cluster, options, stack):
                problems.append(problem)
        except Exception as error:
            traceback.print_exc()
            problems.append(str(error))
        if problems and options.keep:
            save_data(cluster, store, options.keep / "failure")
    for problem in problems:
        print(f"FAILED: {problem}")
    print("soak failed" if problems else "soak passed")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
