# SPDX-License-Identifier: Apache-2.0
"""Shortens a failing list of steps by leaving some out: first long stretches, then single ones."""

import time


def shorten(steps, failure, fails, seconds):
    """fails(steps) returns a failure like the given one, or None. Returns the shortest steps that
    were found in that time, and their failure."""
    deadline = time.monotonic() + seconds
    size = len(steps)
    while size > 1:
        size = (size + 1) // 2
        end = len(steps)
        while end > 0 and time.monotonic() < deadline:
            start = max(end - size, 0)
            shorter = steps[:start] + steps[end:]
            if found := fails(shorter):
                steps, failure = shorter, found
            end = start
    return steps, failure
