# SPDX-License-Identifier: Apache-2.0
"""The loads of years.py in which many tables share the parts of many partitions."""

import base64
import contextlib
import functools
import os
import random
import string
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from peers import InfluxDB, installed
from series import metric, progress
from years_node import DAY_S, Bench, Node, cpu_ms_in_turns, expect, request, started

STEP_DAYS = 10  # the default of ts.partition_interval
SMALL_TABLES, SMALL_SERIES, DELETED_SERIES = 300, 16, 5
WIDE_SERIES = 2000
BULK_SIZE, BULK_SERIES, VALUE_SIZE, REQUEST_VALUES = 19_000_000, 64, 3000, 1000
GONE_SIZE, KEPT_SIZE = 38_000_000, 58_000_000
SECTOR_SIZE = 512
BASE64 = f"{string.ascii_letters}{string.digits}+/".encode()


def step_times(b: Bench, days: int) -> range:
    return range(b.now_s - (days - STEP_DAYS) * DAY_S, b.now_s + 1, STEP_DAYS * DAY_S)


@functools.cache
def step_heads() -> list[bytes]:
    return [b"small_%d,host=h%d v=%d" % (table, host, host)
            for table in range(SMALL_TABLES) for host in range(SMALL_SERIES)
            ] + [b"wide,host=h%d v=%d" % (host, host) for host in range(WIDE_SERIES)]


def step_lines(time_s: int) -> bytes:
    end = b" %d\n" % time_s
    return end.join(step_heads()) + end


@functools.cache
def random_text(number: int) -> bytes:
    return base64.b64encode(random.Random(number).randbytes(VALUE_SIZE))


def write_bulk(node: Node, table: bytes, size: int, time_s: int) -> None:
    """Writes strings that no compression brings below 'size' bytes, and that no other time has."""
    count = max(1, size // VALUE_SIZE)
    cipher = bytes.maketrans(BASE64, bytes(random.Random(time_s).sample(BASE64, len(BASE64))))
    for first in range(0, count, REQUEST_VALUES):
        node.write(b"".join(
            b'%s,host=h%d s="%s" %d\n' % (table, i % BULK_SERIES, random_text(i).translate(cipher),
                                          time_s - (count - i) // BULK_SERIES)
            for i in range(first, min(count, first + REQUEST_VALUES))))


def history(b: Bench, days: int) -> str:
    """Returns the data directory of a stopped node. The first call loads it."""
    path = os.path.join(b.folder, f"history-{days}")
    if not os.path.exists(path):
        progress(f"loading {SMALL_TABLES + 2} tables over {days:,} days")
        with started(b, "loading") as node:
            for time_s in step_times(b, days):
                node.write(step_lines(time_s))
                write_bulk(node, b"bulk", b.scaled(BULK_SIZE), time_s)
                node.sql("CHECKPOINT")
            node.rest()
            node.stop()
            os.rename(node.cluster.data(0), path)
    return path


def written_by(side: Any) -> int:
    """The bytes of file pages that the process has changed."""
    words = Path(f"/proc/{side.process.pid}/io").read_text().split()
    return int(words[words.index("write_bytes:") + 1])


def measure_changes(b: Bench, node: Node, days: int) -> None:
    node.write(b"wide,host=h0 v=1 %d\n" % (b.now_s + 1))
    node.sql("CHECKPOINT")
    b.report.add(f"parts: checkpoint of one row, {days:,} days", "kB",
                 metric(node, "tidemark_checkpoint_size_bytes") / 1e3, target=100, at_most=True)
    node.rest()
    before, steps = written_by(node), days // STEP_DAYS
    hosts = ", ".join(f"'h{i}'" for i in range(DELETED_SERIES))
    node.sql(f"DELETE FROM small_7 WHERE host IN ({hosts})")
    node.rest()
    expect("rows", node.sql("SELECT count(*) FROM small_7"),
           [((SMALL_SERIES - DELETED_SERIES) * steps,)])
    b.report.add(f"parts: written after deleting {DELETED_SERIES * steps} rows, {days:,} days",
                 "MB", (written_by(node) - before) / 1e6, target=50, at_most=True)


def measure_parts(b: Bench) -> None:
    queries = {
        "last hour": f"SELECT host, avg(v) FROM wide WHERE time > to_timestamp({b.now_s - 3600}) "
                     "GROUP BY host",
        "last values": "SELECT host, last(v, time) FROM wide GROUP BY host"}
    with contextlib.ExitStack() as stack:
        nodes = [stack.enter_context(started(b, f"parts-{days}", copy_of=history(b, days)))
                 for days in b.ages]
        for node in nodes:
            node.cluster.run("settings", "set", "ts.scrub.rate", "0")
        b.add_growth("parts: stored", "MB", [node.stored_size() / 1e6 for node in nodes])
        b.add_growth("parts: start", "s", [node.restart() for node in nodes])
        for name, query in queries.items():
            times = cpu_ms_in_turns(nodes, lambda n: expect(name, len(n.sql(query)), WIDE_SERIES))
            b.add_growth(f"parts: {name} of {WIDE_SERIES:,} series", "CPU ms", times, 1.5)
        for node, days in zip(nodes, b.ages):
            measure_changes(b, node, days)


def returned_percent(b: Bench, days: int, statement: str) -> float:
    times = step_times(b, days)
    gone, kept = (max(1, b.scaled(size) // len(times) // VALUE_SIZE)
                  for size in (GONE_SIZE, KEPT_SIZE))
    with started(b, "space") as node:
        node.sql("SET CLUSTER SETTING ts.checkpoint.keep = 0")
        for time_s in times:
            write_bulk(node, b"gone", gone * VALUE_SIZE, time_s - DAY_S)
            write_bulk(node, b"kept", kept * VALUE_SIZE, time_s - DAY_S)
            node.sql("CHECKPOINT")
        node.rest()
        before = node.stored_size()
        node.sql(statement)
        for _ in range(2):  # rows expire only some seconds after a checkpoint
            node.rest()
        expect("rows", node.sql("SELECT count(*) FROM kept"), [(kept * len(times),)])
        return 100 * (before - node.stored_size()) / (before * gone / (gone + kept))


def measure_space(b: Bench) -> None:
    for name, statement in (("a dropped", "DROP TABLE gone"),
                            ("an expired", "ALTER TABLE gone SET RETENTIONS = 1h")):
        progress(f"waiting for the space of {name} table")
        for days in b.ages:
            b.report.add(f"space: returned of {name} table, {days:,} days", "%",
                         returned_percent(b, days, statement), target=90)


@contextlib.contextmanager
def own_disk(folder: str) -> Iterator[str]:
    """Creates the folder. With the right to mount, it is an ext4 file system on a loop device."""
    os.mkdir(folder)
    made = subprocess.run(
        ["sh", "-c", 'mkfs.ext4 -q -E lazy_itable_init=0,lazy_journal_init=0 "$0.img" 16G && '
                     'mount -o loop "$0.img" "$0"', folder], capture_output=True, text=True)
    if made.returncode != 0:
        progress(f"no loop device, so the file system's journal is not counted: {made.stderr}")
    try:
        yield folder
    finally:
        if made.returncode == 0:
            subprocess.run(["umount", folder], check=True)
        Path(f"{folder}.img").unlink(missing_ok=True)


def written_to_device(side: Any) -> int:
    subprocess.run(["sync", "--file-system", side.folder], check=True)
    device = os.stat(side.folder).st_dev
    counters = Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat").read_text()
    return int(counters.split()[6]) * SECTOR_SIZE


def write_slowly(sides: list[Any], seconds: int) -> None:
    begin = time.monotonic()
    for second in range(seconds):
        for side in sides:
            request(side.address, side.write_path, b"small_%d,host=h0 v=1" % second)
        time.sleep(max(0, begin + second + 1 - time.monotonic()))


def measure_trickle(b: Bench) -> None:
    """All sides run at once, with their default settings. The time covers two checkpoints."""
    seconds = 3 if b.quick else 120
    sources = [history(b, days) for days in b.ages]
    with contextlib.ExitStack() as stack:
        disks = [stack.enter_context(own_disk(os.path.join(b.folder, f"disk-{i}")))
                 for i in range(len(sources) + 1)]
        sides: list[Any] = [stack.enter_context(started(b, f"{disk}/node", copy_of=source))
                            for disk, source in zip(disks, sources)]
        if missing := installed((InfluxDB,))[1]:
            progress(missing[0])
        else:
            peer = InfluxDB(os.path.join(disks[-1], "peer"))
            stack.callback(peer.end)
            peer.start()
            request(peer.address, peer.write_path + "&precision=s", step_lines(b.now_s))
            sides.append(peer)
        progress(f"writing one line a second for {seconds} s")
        where, written = (("to the device", written_to_device) if all(map(os.path.ismount, disks))
                          else ("to files", written_by))
        write_slowly(sides, 3)  # the first writes after a start create files
        before = [written(side) for side in sides]
        write_slowly(sides, seconds)
        daily = [(written(side) - size) / seconds * DAY_S / 1e6
                 for side, size in zip(sides, before)]
    theirs, name, target = (None, "", None) if missing else (daily[-1], InfluxDB.name, 1)
    for days, ours in zip(b.ages, daily):
        b.report.add(f"trickle: written {where} for one line a second, {days:,} days", "MB/day",
                     ours, theirs, name, target, at_most=True)
