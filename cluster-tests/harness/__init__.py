# SPDX-License-Identifier: Apache-2.0
"""What the Python tests share: the repository, the programs, nodes, and waiting for conditions.

    PROGRAMS = take_programs()
    with SqlCluster(PROGRAMS, count=3) as nodes:
        nodes.stop(nodes.await_leader(), signal.SIGKILL)
        nodes.wait("a new leader", lambda: nodes.leader() is not None)

The classes that start nodes are in scripts/, because the demo and the benchmarks use them too.
cluster-tests/run puts both folders on the import path.
"""

import os
import pathlib
import sys
import time

from nodes import WAIT_SECONDS, Cluster, Failure, free_ports, tail
from testbed.sql_nodes import SqlCluster

__all__ = ["FULL", "ROOT", "RUN", "SKIPPED", "WAIT_SECONDS", "Cluster", "Failure", "SqlCluster",
           "await_server", "free_ports", "tail", "take_programs", "wait_until"]

ROOT = pathlib.Path(__file__).resolve().parents[2]
RUN = ROOT / "cluster-tests/run"
FULL = os.environ.get("TIDEMARK_ROUNDS") == "full"
SKIPPED = 77  # the exit code that ctest counts as a skip
POLL_SECONDS = 0.05


def take_programs():
    """Removes the folder of the programs from the arguments, and leaves the rest to unittest."""
    if len(sys.argv) < 2 or not os.path.isdir(sys.argv[1]):
        sys.exit("The first argument must be the folder of tidemarkd, such as build/dev/bin.")
    return os.path.abspath(sys.argv.pop(1))


def wait_until(what, condition, seconds=WAIT_SECONDS):
    """Returns the first true value of condition(). Cluster.wait() also notices a crashed node."""
    end = time.monotonic() + seconds
    while not (value := condition()):
        if time.monotonic() > end:
            raise Failure(f"waited {seconds} s for {what}")
        time.sleep(POLL_SECONDS)
    return value


def await_server(name, process, log, probe, seconds=WAIT_SECONDS):
    """Waits until probe() is true and raises no OSError. A failure quotes the file 'log'."""
    def is_up():
        if process.poll() is not None:
            raise Failure(f"exit code {process.returncode}")
        try:
            return probe()
        except OSError:
            return False

    try:
        wait_until("an answer", is_up, seconds)
    except Failure as failure:
        last_lines = log.read_text(errors="replace")[-2000:]
        raise Failure(f"{name} did not start: {failure}\n{last_lines}") from None
