# SPDX-License-Identifier: Apache-2.0
"""Cuts the power while every protocol writes to a node with the package's default options.

Each protocol has its own node and disk, so that no protocol's sync saves another's writes.
The nodes differ from the package's only in their addresses, directories, password and clock.
"""

import contextlib
import dataclasses
import itertools
import threading
import time

import protocols
from guest import GuestTest, wait
from power_cuts import install_node, start_nodes

# With so many nodes, one write can take seconds. This clock delays the sync of an idle log by 25 s,
# and that of the level flush by 100 s.
CLOCK_RATE = 0.002
WRITES_MIN = 5
WRITES_MAX = 100_000
PAUSE_SECONDS = 0.2  # leaves the emulated processor time for the other nodes
PASSWORD_FILE = "/etc/tidemark/power-cut-password"
# This node is at level flush. Its losses show that the cut would reveal a missing sync.
UNSYNCED = "lines-flush"
WRITERS = {**protocols.WRITERS, UNSYNCED: protocols.Lines}
# For SQL, gRPC and HTTP. The port after them is for peers.
PORTS = {name: range(first, first + 3) for name, first in zip(WRITERS, itertools.count(21000, 4))}


@dataclasses.dataclass
class Load:
    writer: protocols.Writer
    acknowledged: int = 0
    failure: Exception | None = None

    def run(self) -> None:
        try:
            while self.acknowledged < WRITES_MAX:
                self.writer.write(self.acknowledged)
                self.acknowledged += 1
                time.sleep(PAUSE_SECONDS)
        except protocols.FAILURES as failure:
            self.failure = failure

    def has_enough(self) -> bool:
        if self.failure is not None:
            raise self.failure
        return self.acknowledged >= WRITES_MIN


class ProtocolCuts(GuestTest):
    loads: dict[str, Load]
    stored: dict[str, list[int]]

    @classmethod
    def setUpClass(cls) -> None:
        cls.guest.run(f"install -o tidemark -m 600 /dev/stdin {PASSWORD_FILE}",
                      protocols.PASSWORD.encode())
        for name, (sql, client, http) in PORTS.items():
            flags = (f"--listen-sql=0.0.0.0:{sql} --listen-client=0.0.0.0:{client} "
                     f"--listen-http=0.0.0.0:{http} --listen-peer=127.0.0.1:{http + 1} "
                     f"--advertise-client=127.0.0.1:{client} --admin-password-file={PASSWORD_FILE}"
                     + (" --wal-level=flush" if name == UNSYNCED else ""))
            install_node(cls.guest, name, flags, CLOCK_RATE)
        cls.guest.run("systemctl daemon-reload; sync")
        cls.loads = {name: Load(writer(*(cls.guest.forwards[port] for port in PORTS[name])))
                     for name, writer in WRITERS.items()}
        cls.start()
        cls.cut()
        cls.guest.boot()
        cls.start()
        cls.stored = {name: load.writer.stored() for name, load in cls.loads.items()}
        for name, load in cls.loads.items():
            print(f"cut during {name}: lost {len(cls.lost(name))} of {load.acknowledged} writes",
                  flush=True)

    @classmethod
    def start(cls) -> None:
        start_nodes(cls.guest, list(WRITERS))
        for load in cls.loads.values():
            wait("a login", load.writer.can_log_in)

    @classmethod
    def cut(cls) -> None:
        threads = [threading.Thread(target=load.run, daemon=True) for load in cls.loads.values()]
        with contextlib.ExitStack() as writers:
            try:
                for load in cls.loads.values():
                    writers.enter_context(load.writer).prepare(str(cls.programs),
                                                               str(cls.guest.folder))
                for thread in threads:
                    thread.start()
                wait("the load", lambda: all([load.has_enough() for load in cls.loads.values()]))
            finally:
                cls.guest.cut_power()
            for thread in threads:
                thread.join()

    @classmethod
    def lost(cls, name: str) -> set[int]:
        return set(range(cls.loads[name].acknowledged)) - set(cls.stored[name])

    def test_no_protocol_loses_an_acknowledged_write(self) -> None:
        for name in protocols.WRITERS:
            with self.subTest(name):
                count = self.loads[name].acknowledged
                # The write that the cut has interrupted may be stored too.
                self.assertIn(self.stored[name], (list(range(count)), list(range(count + 1))))

    def test_the_same_cut_loses_writes_at_level_flush(self) -> None:
        self.assertTrue(self.lost(UNSYNCED), "this run cannot detect a missing sync")
