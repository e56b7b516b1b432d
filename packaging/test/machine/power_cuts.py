# SPDX-License-Identifier: Apache-2.0
"""Cuts the power of standalone nodes under load, and checks the table in docs/durability.md.

Each node has its own disk, so that no node's sync saves another's writes. The first cut follows
a period of only inserts. The second comes during DDL and checkpoints, on the recovered data.
"""

import itertools
from typing import NamedTuple

from guest import Guest, GuestTest, wait
from ledger import Ledger, Outcome

LOAD_SECONDS = 10
# wal_writer_delay is 0.2 s. The rest is for the sync itself, on an emulated and shared processor.
FLUSH_SECONDS = 2
# A node syncs its log after 50 ms without a write, which would hide a missing sync. One insert
# takes longer on the emulated processor, so the nodes that sync each commit get a slow clock.
SLOW_CLOCK_LEVELS = ("sync", "byrl")
SLOW_CLOCK_RATE = 0.02
SLOW_CLOCK = ("Environment=LD_PRELOAD=/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1 "
              '"FAKETIME=+0 x{rate}" FAKETIME_FORCE_MONOTONIC_FIX=0')


class Node(NamedTuple):
    name: str
    level: str
    port: int  # for SQL; the next two are the node's too


PORTS = itertools.count(20000, 3)
SYNCING = [Node(level, level, next(PORTS)) for level in ("off", "sync", "flush", "byrl")]
# This node has fsync = off. Its losses show that a cut discards writes that were not synced.
UNSYNCED = Node("unsynced", "sync", next(PORTS))
NODES = [*SYNCING, UNSYNCED]


def is_allowed(outcome: Outcome, level: str) -> bool:
    if outcome.damage or outcome.lost_before_checkpoint:
        return False
    if level == "flush":
        return outcome.lost_seconds <= FLUSH_SECONDS
    return level == "off" or outcome.lost == 0


def install_node(guest: Guest, name: str, flags: str, clock_rate: float | None) -> None:
    """Makes a copy of the package's unit, which does not hide a failure by restarting."""
    flags = f"--data-dir=/var/lib/tidemark/{name}/data {flags}"
    clock = "" if clock_rate is None else SLOW_CLOCK.format(rate=clock_rate)
    guest.run(f"""
        mkfs.ext4 -q /dev/disk/by-id/virtio-{name}
        sed 's|^ExecStart=.*|& {flags}|; s|^Restart=.*|{clock}|' \
            /lib/systemd/system/tidemark.service >/etc/systemd/system/tidemark-{name}.service""")


def start_nodes(guest: Guest, nodes: list[str]) -> None:
    names = ",".join(nodes)
    guest.run(f"""
        # The kernel's periodic writeback would hide a missing sync.
        echo 0 >/proc/sys/vm/dirty_writeback_centisecs
        udevadm settle
        for name in {{{names}}}; do
            mount --mkdir /dev/disk/by-id/virtio-$name /var/lib/tidemark/$name
            chown tidemark: /var/lib/tidemark/$name
        done
        systemctl start tidemark-{{{names}}}""")


class PowerCuts(GuestTest):
    cuts: list[dict[Node, Outcome]]

    @classmethod
    def setUpClass(cls) -> None:
        for node in NODES:
            cls.install(node)
        cls.guest.run("systemctl daemon-reload; sync")
        start_nodes(cls.guest, [node.name for node in NODES])
        for node in NODES:
            # A scheduled checkpoint would hide a missing sync.
            cls.change_setting(node, "ts.wal.checkpoint_interval", "1h")
        cls.change_setting(UNSYNCED, "fsync", "off")
        cls.cuts = [cls.cut("inserts", keep_maintaining=False),
                    cls.cut("checkpoints", keep_maintaining=True)]

    @classmethod
    def install(cls, node: Node) -> None:
        flags = (f"--wal-level={node.level} "
                 f"--wal-segment-size=4MiB --listen-sql=0.0.0.0:{node.port} --listen-http=off "
                 f"--listen-client=127.0.0.1:{node.port + 1} "
                 f"--listen-peer=127.0.0.1:{node.port + 2} --insecure")
        install_node(cls.guest, node.name, flags,
                     SLOW_CLOCK_RATE if node.level in SLOW_CLOCK_LEVELS else None)

    @classmethod
    def change_setting(cls, node: Node, name: str, value: str) -> None:
        cls.guest.run(f"tidemark settings set {name} {value} --timeout 2m "
                      f"--endpoints 127.0.0.1:{node.port + 1}")

    @classmethod
    def cut(cls, name: str, keep_maintaining: bool) -> dict[Node, Outcome]:
        ledgers = {node: Ledger(cls.guest.forwards[node.port], name) for node in NODES}
        try:
            for ledger in ledgers.values():
                ledger.create_tables()
            for ledger in ledgers.values():
                ledger.start(keep_maintaining)
            wait("the load", lambda: all(each.has_run_for(LOAD_SECONDS)
                                         for each in ledgers.values()))
        finally:
            cls.guest.cut_power()
        for ledger in ledgers.values():
            ledger.join()
        cls.guest.boot()
        start_nodes(cls.guest, [node.name for node in NODES])
        outcomes = {node: ledger.compare() for node, ledger in ledgers.items()}
        for node, outcome in outcomes.items():
            print(f"cut during {name}: {node.name} lost {outcome.lost} of {outcome.acknowledged} "
                  f"rows, those of the last {outcome.lost_seconds:.2f} s", flush=True)
        return outcomes

    def check(self, level: str) -> None:
        for cut, node in itertools.product(self.cuts, SYNCING):
            if node.level == level:
                self.assertTrue(is_allowed(cut[node], level), f"{node.name}: {cut[node]}")

    def test_off_keeps_ddl_and_the_rows_before_the_last_checkpoint(self) -> None:
        self.check("off")

    def test_sync_keeps_every_row(self) -> None:
        self.check("sync")

    def test_flush_keeps_all_but_the_latest_rows(self) -> None:
        self.check("flush")

    def test_byrl_keeps_every_row(self) -> None:
        self.check("byrl")

    def test_the_losses_of_off_fail_the_checks_of_the_other_levels(self) -> None:
        off, *others = SYNCING
        for node in others:
            self.assertFalse(is_allowed(self.cuts[0][off], node.level), node.level)

    def test_a_node_without_fsync_loses_rows_but_is_not_corrupt(self) -> None:
        for cut in self.cuts:
            self.assertTrue(is_allowed(cut[UNSYNCED], "off"), cut[UNSYNCED])
        self.assertTrue(any(cut[UNSYNCED].lost for cut in self.cuts),
                        "it lost no row, so this run cannot detect a missing sync")
