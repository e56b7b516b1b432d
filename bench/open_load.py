# SPDX-License-Identifier: Apache-2.0
"""A load whose requests arrive at a fixed rate, whether or not earlier ones have ended.

A latency begins at the time when the request was due, so a server cannot hide a stall by holding
the client up. A request that fails counts with at least its timeout, so a refusal is not fast.
"""

import concurrent.futures
import itertools
import threading
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

# Takes the request's number and the seconds that it has left. Raises Refused if it fails.
Send = Callable[[int, float], None]


class Refused(Exception):
    pass


class Outcome(NamedTuple):
    number: int
    due: float  # time.monotonic()
    seconds: float
    error: str | None


class OpenLoad:
    """Sends from its creation until stop(). Loads that share 'numbers' never use one twice."""

    def __init__(self, send: Send, numbers: Iterator[int], rate: float, timeout: float,
                 in_flight_max: int = 512) -> None:
        self.send, self.numbers, self.rate, self.timeout = send, numbers, rate, timeout
        self.outcomes: list[Outcome] = []
        self.requests: list[concurrent.futures.Future[None]] = []
        self.pool = concurrent.futures.ThreadPoolExecutor(in_flight_max)
        self.stopping = threading.Event()
        self.clock = threading.Thread(target=self.submit_all, daemon=True)
        self.clock.start()

    def submit_all(self) -> None:
        begin = time.monotonic()
        for count in itertools.count():
            due = begin + count / self.rate
            if self.stopping.wait(max(0, due - time.monotonic())):
                return
            self.requests.append(self.pool.submit(self.request, next(self.numbers), due))

    def request(self, number: int, due: float) -> None:
        try:
            if (left := due + self.timeout - time.monotonic()) <= 0:
                raise Refused("timed out behind earlier requests")
            self.send(number, left)
            self.outcomes.append(Outcome(number, due, time.monotonic() - due, None))
        except Refused as refusal:
            seconds = max(self.timeout, time.monotonic() - due)
            self.outcomes.append(Outcome(number, due, seconds, str(refusal)))

    def stop(self) -> None:
        self.stopping.set()
        self.clock.join()

    def await_requests(self) -> None:
        """Waits for the requests that are open now, but no longer than their timeout."""
        concurrent.futures.wait(self.requests.copy(), self.timeout)

    def close(self) -> None:
        self.stop()
        self.pool.shutdown()
        for request in self.requests:
            request.result()  # raises what is not a refusal

    def latencies_ms(self, begin: float, end: float) -> list[float]:
        """Of the requests that were due in that time."""
        return [1000 * each.seconds for each in self.outcomes if begin <= each.due < end]

    def acknowledged(self) -> set[int]:
        return {each.number for each in self.outcomes if each.error is None}

    def errors(self) -> list[str]:
        return [each.error for each in self.outcomes if each.error is not None]
