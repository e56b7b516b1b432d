# SPDX-License-Identifier: Apache-2.0
"""The latency of small writes on three nodes, while a web log is loaded and queried."""

import concurrent.futures
import threading

from analytics import repeating, write_latencies
from cliffs_subject import Table
from events_web import QUERIES
from report import Report
from sql_clients import SqlClient
from testbed.sql_nodes import SqlCluster
from versus_duckdb import progress

WRITES, WRITES_QUICK = 4000, 200
TARGET = 5  # for the 99.9th percentile, in times an idle cluster's


def measure_writes(report: Report, programs: str, table: Table, rows: str, quick: bool) -> None:
    progress("writing beside bulk loads and queries")
    count, done = WRITES_QUICK if quick else WRITES, threading.Event()

    def load(client: SqlClient) -> None:
        while not done.is_set():
            client.run(f"SET atomic_copy = off;\n\\copy {table.name} FROM '{rows}' CSV\n")

    with SqlCluster(programs, count=3) as nodes, concurrent.futures.ThreadPoolExecutor() as pool:
        client = SqlClient("Tidemark", nodes.dsn(nodes.await_leader()))
        client.run(f"{table.our_definition()}; CREATE TABLE live (ts timestamptz NOT NULL, "
                   "used float8) TAGS (hostname text NOT NULL) PRIMARY TAGS (hostname)")
        idle = write_latencies(client.dsn, "idle", count)
        loads = pool.submit(load, client)
        try:
            with repeating(client, QUERIES["top-urls"]):
                busy = write_latencies(client.dsn, "busy", count)
        finally:
            done.set()
        loads.result()
    for name, share, target in (("median", 0.5, None), ("99.9th percentile", 0.999, TARGET)):
        index = int(count * share)
        report.add(f"INSERT of one row beside loads and queries: {name}", "ms", busy[index],
                   idle[index], "an idle cluster", target, at_most=True)
