# SPDX-License-Identifier: Apache-2.0
"""Loads one node until its power fails, and compares what it acknowledged with what it kept."""

import dataclasses
import threading
import time
from collections.abc import Callable

import psycopg

BATCH_ROWS = 20
BATCHES_MAX = 100_000
MAINTENANCES_MAX = 1000
PAUSE_SECONDS = 0.05  # leaves the emulated processor time for the other nodes
KEYS = {"series": "ts", "ordinary": "id"}  # The primary key decides the kind of a table.


@dataclasses.dataclass
class Outcome:
    """What a cut did to one node. The counts are of acknowledged rows."""

    acknowledged: int
    lost: int
    lost_before_checkpoint: int
    lost_seconds: float  # from the first lost acknowledgement to the last
    damage: list[str]  # what no level allows


class Ledger:
    """One thread inserts numbered batches, into each table in turn. Another runs DDL and
    checkpoints, either once or until the cut."""

    def __init__(self, port: int, prefix: str) -> None:
        self.port = port
        self.prefix = prefix
        self.tables = [f"{prefix}_{kind}" for kind in KEYS]
        self.created: list[str] = []
        self.batch_times: list[float] = []  # when each batch was acknowledged
        self.batches_checkpointed = 0
        self.maintained_time: float | None = None
        self.errors: list[psycopg.Error] = []
        self.threads: list[threading.Thread] = []

    def connect(self) -> psycopg.Connection:
        return psycopg.connect(
            hostaddr="127.0.0.1", port=self.port, user="root", dbname="defaultdb",
            sslmode="disable", gssencmode="disable", connect_timeout=120, autocommit=True,
            options="-c statement_timeout=5min")

    def create_tables(self) -> None:
        with self.connect() as connection:
            for table, key in zip(self.tables, KEYS.values()):
                connection.execute(
                    f"CREATE TABLE {table} (ts timestamptz, id int, v text, PRIMARY KEY ({key}))")
            for _ in self.tables:
                self.insert(connection)

    def start(self, keep_maintaining: bool) -> None:
        for step, count in ((self.insert, BATCHES_MAX),
                            (self.maintain, MAINTENANCES_MAX if keep_maintaining else 1)):
            self.threads.append(threading.Thread(target=self.repeat, args=(step, count),
                                                 daemon=True))
            self.threads[-1].start()

    def repeat(self, step: Callable[[psycopg.Connection], None], count: int) -> None:
        try:
            with self.connect() as connection:
                for _ in range(count):
                    step(connection)
                    time.sleep(PAUSE_SECONDS)
        except psycopg.Error as error:
            self.errors.append(error)

    def insert(self, connection: psycopg.Connection) -> None:
        batch = len(self.batch_times)
        connection.execute(
            f"INSERT INTO {self.tables[batch % len(self.tables)]} "
            "SELECT to_timestamp(id), id, md5(id::text) "
            f"FROM generate_series({batch * BATCH_ROWS}, {(batch + 1) * BATCH_ROWS - 1}) id")
        self.batch_times.append(time.monotonic())

    def maintain(self, connection: psycopg.Connection) -> None:
        batches = len(self.batch_times)
        connection.execute("CHECKPOINT")
        self.batches_checkpointed = batches
        table = f"{self.prefix}_empty_{len(self.created)}"
        connection.execute(f"CREATE TABLE {table} (ts timestamptz PRIMARY KEY, v int)")
        self.created.append(table)
        self.maintained_time = self.maintained_time or time.monotonic()

    def has_run_for(self, seconds: float) -> bool:
        """Whether inserts have gone on for so long after the first checkpoint and DDL."""
        if self.errors:
            raise self.errors[0]
        return (self.maintained_time is not None
                and self.batch_times[-1] > self.maintained_time + seconds)

    def join(self) -> None:
        """Call this after the cut, which ends the connections."""
        for thread in self.threads:
            thread.join()

    def compare(self) -> Outcome:
        with self.connect() as connection:
            tables = {name for name, in connection.execute("SELECT tablename FROM pg_tables")}
            rows = [row for table in self.tables if table in tables for row in connection.execute(
                f"SELECT id, ts = to_timestamp(id) AND v = md5(id::text) FROM {table}")]
        ids = sorted(number for number, _ in rows)
        acknowledged = len(self.batch_times) * BATCH_ROWS
        lost = [number // BATCH_ROWS for number in set(range(acknowledged)) - set(ids)]
        damage = {
            "a table is missing": not tables.issuperset(self.tables + self.created),
            "a row has wrong values": not all(correct for _, correct in rows),
            "the rows have a gap or a duplicate": ids != list(range(len(ids))),
            "an insert is partial": len(ids) % BATCH_ROWS != 0,
            "there are rows that were never sent": len(ids) > acknowledged + BATCH_ROWS,
        }
        return Outcome(
            acknowledged, len(lost), sum(batch < self.batches_checkpointed for batch in lost),
            self.batch_times[-1] - self.batch_times[min(lost)] if lost else 0,
            [text for text, found in damage.items() if found])
