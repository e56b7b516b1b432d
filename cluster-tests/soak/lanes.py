# SPDX-License-Identifier: Apache-2.0
"""Threads that run the features of the load, each at a fixed rate.

A feature is a function that takes a Client. It ends in one of four ways:

    it returns                       it ran
    it raises NoEffect               nothing was due, such as no row that is old enough to expire
    a kill or a timeout ends it      it was interrupted
    any other exception              the soak stops and fails
"""

import collections
import dataclasses
import datetime
import http.client
import random
import ssl
import subprocess
import threading
import time
import traceback
from collections.abc import Callable

import psycopg

# What a kill, an election or a slow machine may cause. 57014 is the statement timeout.
INTERRUPTIONS = {"08006", "40001", "40003", "57014", "57P01", "57P03"}
TIMEOUT_SECONDS = 120
RETRY_SECONDS = 0.5
DAY_MS = 86_400_000


class Wrong(Exception):
    pass


class Interrupted(Exception):
    pass


class NoEffect(Exception):
    pass


def expect(found, wanted, what):
    if found != wanted:
        raise Wrong(f"{what}: {found!r} instead of {wanted!r}")


def moment(ms):
    return datetime.datetime.fromtimestamp(ms / 1000, datetime.timezone.utc)


def is_interruption(error):
    if isinstance(error, psycopg.Error) and error.sqlstate is not None:
        return error.sqlstate in INTERRUPTIONS
    return isinstance(error, (Interrupted, psycopg.OperationalError, ConnectionError, TimeoutError,
                              http.client.HTTPException, subprocess.TimeoutExpired,
                              ssl.SSLEOFError, ssl.SSLZeroReturnError))


class Client:
    """The view that one lane has of the cluster. Its connections last as long as their nodes."""

    def __init__(self, cluster, seed):
        self.cluster = cluster
        self.random = random.Random(seed)
        self.node = 0
        self.connections = {}

    def ms_ago(self, days):
        """By the test clock, which no node is ahead of."""
        return int(time.time() * 1000 + (self.cluster.days - days) * DAY_MS)

    def insist(self, node, run):
        """Repeats a feature on one node until it has run."""
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while True:
            self.choose_node([node])
            try:
                return run(self)
            except Exception as error:
                if not (isinstance(error, NoEffect) or is_interruption(error)):
                    raise
                if time.monotonic() > deadline:
                    raise Wrong(f"still {error!r} after {TIMEOUT_SECONDS} s") from error
            time.sleep(RETRY_SECONDS)

    def choose_node(self, nodes):
        """A lost connection is replaced only here, so that no transaction goes on in a new one."""
        self.node = self.random.choice(sorted(nodes))
        process, connection = self.connections.get(self.node, (None, None))
        if connection and (connection.closed or process is not self.cluster.processes[self.node]):
            connection.close()
            del self.connections[self.node]

    def connect(self, **options):
        return psycopg.connect(self.cluster.dsn(self.node), autocommit=True,
                               connect_timeout=TIMEOUT_SECONDS,
                               options=f"-c statement_timeout={TIMEOUT_SECONDS}s", **options)

    @property
    def connection(self):
        if self.node not in self.connections:
            self.connections[self.node] = self.cluster.processes[self.node], self.connect()
        return self.connections[self.node][1]

    def sql(self, text, parameters=None, prepare=False):
        cursor = self.connection.execute(text, parameters, prepare=prepare)
        return cursor.fetchall() if cursor.description else cursor.rowcount

    def value(self, text, parameters=None):
        return self.sql(text, parameters)[0][0]

    def post(self, path, body):
        return self.post_bytes(path, body.encode(), {}).decode()

    def post_bytes(self, path, body, headers):
        connection = self.cluster.http_post(path, body, self.node, headers=headers)
        try:
            response = connection.getresponse()
            answer = response.read()
        finally:
            connection.close()
        if response.status in (503, 504):
            raise Interrupted(answer)
        if response.status not in (200, 204):
            raise Wrong(f"{path}: status {response.status}: {answer}")
        return answer

    def run(self, *arguments):
        return self.cluster.run("--timeout=40s", *arguments, check=False)

    def command(self, *arguments):
        """Exit code 1 does not tell a kill from a fault. The share of interruptions does."""
        done = self.run(*arguments)
        if done.returncode in (1, 3):
            raise Interrupted(done.stderr.strip())
        expect(done.returncode, 0, f"exit code of tidemark {arguments[0]} ({done.stderr})")
        return done.stdout


@dataclasses.dataclass
class Feature:
    name: str
    period_seconds: float
    run: Callable[[Client], float | None]
    at_end: Callable[[Client], None] | None = None  # must run on every node after the load
    is_timed: bool = False  # 'run' returns a duration, which must stay level
    at_second_site: bool = True
    durations: list = dataclasses.field(default_factory=list)  # with their seconds in the soak
    ran: list = dataclasses.field(default_factory=lambda: [0, 0])  # in each half of the soak
    interruptions: list = dataclasses.field(default_factory=list)  # their messages
    fault_count: int = 0


class Lane(threading.Thread):
    """Runs the feature that has been due longest. A lane that falls behind does not catch up, so a
    slow machine runs all features less often."""

    def __init__(self, client, features, clock, speed):
        super().__init__(daemon=True)
        self.client = client
        self.features = features
        self.clock = clock
        self.speed = speed
        self.ran_by_node = collections.Counter()

    def run(self):
        due = [self.client.random.uniform(0, f.period_seconds / self.speed) for f in self.features]
        while self.clock.wait_until(min(due)):
            i = due.index(min(due))
            self.run_feature(self.features[i])
            due[i] = max(due[i] + self.features[i].period_seconds / self.speed, self.clock.now())

    def run_feature(self, feature):
        with self.client.cluster.pause:
            self.client.choose_node(self.client.cluster.serving)
        try:
            duration = feature.run(self.client)
            if feature.is_timed and self.client.cluster.sick is None:
                feature.durations.append((self.clock.now(), duration))
            self.ran_by_node[self.client.node] += 1
            feature.ran[self.clock.now() > self.clock.seconds / 2] += 1
        except NoEffect:
            pass
        except Exception as error:
            if is_interruption(error):
                feature.interruptions.append(f"at {self.clock.now():.0f} s: {error}")
                return
            if not feature.fault_count:
                print(f"{self.clock.now():.0f} s: {feature.name} failed on n{self.client.node + 1}"
                      f" ({getattr(error, 'sqlstate', None)})\n{traceback.format_exc(-4)}")
            feature.fault_count += 1
            self.clock.stopped.set()  # while the nodes still have the evidence


class Clock:
    """The seconds since the load began."""

    def __init__(self, seconds):
        self.seconds = seconds
        self.start = time.monotonic()
        self.stopped = threading.Event()

    def now(self):
        return time.monotonic() - self.start

    def wait_until(self, second):
        """Returns whether the soak goes on."""
        self.stopped.wait(min(second, self.seconds) - self.now())
        return not self.stopped.is_set() and self.now() < self.seconds
