# SPDX-License-Identifier: Apache-2.0
"""Shortens a failing history."""

import psycopg
from harness.shrinking import shorten
from runner import Difference, Run


def try_steps(servers, seed, steps, end_check):
    """Returns the Difference that the steps lead to, or None."""
    if any(process is None or process.poll() is not None for process in servers.cluster.processes):
        servers.replace_cluster()
    run = Run(servers, seed)
    try:
        run.play(steps)
        if end_check:
            with servers.watched(), end_check(servers.cluster) as check:
                check(run)
    except Difference as difference:
        return difference
    except psycopg.Error:  # the oracle needs a definition that was left out
        pass
    return None


def shrink(servers, seed, steps, difference, end_check, seconds):
    """Returns the shortest steps that it found, and their Difference."""
    def fails(shorter):
        found = try_steps(servers, seed, shorter, end_check)
        return found if found and found.kind == difference.kind else None
    return shorten(steps, difference, fails, seconds)
