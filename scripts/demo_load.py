# SPDX-License-Identifier: Apache-2.0
"""Made-up measurements for the console: of scripts/demo --keep, and of the README's screenshot."""

import http.client
import math
import random
import time
from collections.abc import Iterable, Sequence
from typing import NoReturn

DATABASE = "fleet"
HOSTS = ["api-1", "api-2", "db-1", "worker-1"]
HISTORY_SECONDS = 3600


def lines_at(seconds: Iterable[int]) -> str:
    """Line protocol with times in seconds. The same time always gives the same values."""
    lines = []
    for second in seconds:
        draw = random.Random(second)
        for i, host in enumerate(HOSTS):
            wave = math.sin(second / (260 + 90 * i) + 2 * i) + math.sin(second / 71 + i) / 3
            usage = 22 + 15 * i + 9 * wave + draw.gauss(0, 1.5)
            lines += [
                f"cpu,host={host} usage={usage:.1f},load={usage / 25:.2f} {second}",
                f"memory,host={host} used_gib={6 + 3 * i + second % 900 / 400:.2f} {second}",
                f"requests,host={host} count={round(usage * 9)}i,"
                f"latency_ms={draw.lognormvariate(2 + i / 4, 0.3):.1f} {second}"]
    return "\n".join(lines)


def write(addresses: Sequence[str], seconds: range) -> bool:
    """Tries each node's HTTP address until one has stored the rows."""
    body = lines_at(seconds)
    for address in addresses:
        connection = http.client.HTTPConnection(address, timeout=10)
        try:
            connection.request("POST", f"/write?db={DATABASE}&precision=s", body)
            if connection.getresponse().status == 204:
                return True
        except (OSError, http.client.HTTPException):
            continue
        finally:
            connection.close()
    return False


def run(addresses: Sequence[str]) -> NoReturn:
    """Writes the last hour, and then each new second. Rows that no node took are sent again."""
    written = 0
    while True:
        now = int(time.time())
        if write(addresses, range(max(written, now - HISTORY_SECONDS), now + 1)):
            written = now + 1
        time.sleep(1 - time.time() % 1)
