# SPDX-License-Identifier: Apache-2.0
"""'tidemark mqtt' into three nodes, in turns with mosquitto_sub.

Each side drains a backlog of JSON messages at QoS 1 from a new Mosquitto, so that the publisher
takes no processor time from it. The time includes the start of the program. mosquitto_sub runs with
its defaults, and with the 1,000 messages in flight that 'tidemark mqtt' asks for.
"""

import json
import statistics
import subprocess
import sys
import time

from testbed.mqtt_nodes import MOSQUITTO, Broker, Message, Subscriber
from nodes import Cluster, Failure
from report import Report, run
from trials import started

MESSAGES, QUICK_MESSAGES = 200_000, 2_000
DEVICES = 1000
ROUNDS = 3
SECONDS_MAX = 600
RATIO_TARGET, MEMORY_TARGET_MIB = 0.5, 64
PEERS: dict[str, list[str]] = {
    "mosquitto_sub": [],
    "mosquitto_sub, 1,000 in flight": ["-V", "5", "-D", "connect", "receive-maximum", "1000"],
}


def make_messages(count: int) -> list[Message]:
    start = int(time.time()) - count // DEVICES
    return [(f"site/s{n % DEVICES // 50}/d{n % DEVICES}",
             json.dumps({"ts": start + n // DEVICES, "temperature": 15 + n % 97 / 10,
                         "humidity": 40 + n % 31, "battery": 100 - n % 7, "state": "ON"}))
            for n in range(count)]


def peer_rate(cluster: Cluster, messages: list[Message], flags: list[str]) -> float:
    with Broker(cluster) as broker:
        command = ["mosquitto_sub", "-h", "127.0.0.1", "-p", str(broker.port), "-t", "site/+/+",
                   "-q", "1", "-c", "-i", "peer", *flags]
        subprocess.run([*command, "-E"], check=True, timeout=SECONDS_MAX)
        broker.publish(messages)
        begun = time.monotonic()
        subprocess.run([*command, "-C", str(len(messages))], stdout=subprocess.DEVNULL, check=True,
                       timeout=SECONDS_MAX)
        return len(messages) / (time.monotonic() - begun)


def our_rate(cluster: Cluster, messages: list[Message], table: str) -> tuple[float, int]:
    """Also returns the peak of the subscriber's memory."""
    with (Broker(cluster) as broker,
          Subscriber(cluster, f"--broker={broker.url}", "--topic=site/{site}/{device}",
                     f"--table={table}", "--time=ts") as subscriber):
        subscriber.start()
        subscriber.await_metrics(broker_up=1)
        subscriber.stop()
        broker.publish(messages)
        begun = time.monotonic()
        subscriber.start()
        subscriber.await_metrics(SECONDS_MAX, messages_stored=len(messages))
        rate = len(messages) / (time.monotonic() - begun)
        memory = subscriber.peak_memory()
    rows = cluster.run("sql", "--format=csv", "-e", f"SELECT count(*) FROM {table}").stdout.split()
    if rows[-1] != str(len(messages)):
        raise Failure(f"{rows[-1]} rows are stored, of {len(messages)}")
    return rate, memory


def measure(report: Report, programs: str, folder: str, quick: bool) -> None:
    if MOSQUITTO is None:
        raise Failure("mosquitto is not installed: run scripts/setup")
    messages = make_messages(QUICK_MESSAGES if quick else MESSAGES)
    ours = []
    theirs: dict[str, list[float]] = {name: [] for name in PEERS}
    with started(programs, folder, 3) as cluster:
        for n in range(1 if quick else ROUNDS):
            print(f"bench: round {n + 1}", file=sys.stderr)
            ours.append(our_rate(cluster, messages, f"iot.round{n}"))
            for name, flags in PEERS.items():
                theirs[name].append(peer_rate(cluster, messages, flags))
    rates = [rate for rate, _ in ours]
    for name, peer in theirs.items():
        report.add(f"{len(messages):,} messages at QoS 1", "rows/s", statistics.median(rates),
                   statistics.median(peer), name, target=RATIO_TARGET,
                   ratio=statistics.median(a / b for a, b in zip(rates, peer)))
    report.add("peak memory of the subscriber", "MiB", max(size for _, size in ours) / 2**20,
               target=MEMORY_TARGET_MIB, at_most=True)


if __name__ == "__main__":
    sys.exit(run("mqtt", measure))
