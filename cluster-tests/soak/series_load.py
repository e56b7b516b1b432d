# SPDX-License-Identifier: Apache-2.0
"""Writes to time-series tables through each protocol, and the checks of their rows.

Every row expires after 20 days of the test clock. It is already two days old when it is written,
which lets its part go cold beside the live writes.
"""

import itertools
import os

from lanes import Feature, NoEffect, Wrong, expect, moment

RETENTION_DAYS = 20
AGE_DAYS = 2
RECENT_DAYS = 12
HOSTS = 40  # a batch has a row for each
COLUMNS = "ts timestamptz NOT NULL, batch bigint, v bigint, note text"
KEPT = f"TAGS (host text NOT NULL) PRIMARY TAGS (host) RETENTIONS {RETENTION_DAYS}d"
SCHEMA = [
    *(f"CREATE TABLE {name} ({COLUMNS}) {KEPT}"
      for name in ("by_lines", "by_grpc", "by_sql", "pods")),
    f"CREATE TABLE hyper ({COLUMNS}, host text NOT NULL, CHECK (v >= 0), UNIQUE (host, ts))",
    "SELECT create_hypertable('hyper', by_range('ts'))",
    f"SELECT add_retention_policy('hyper', interval '{RETENTION_DAYS} days')",
    """CREATE MATERIALIZED VIEW lines_2d RETENTIONS 28d AS
       SELECT time_bucket('2 days', ts) AS bucket, host, count(v) AS n, sum(v) AS total
       FROM by_lines GROUP BY 1, 2""",
    """CREATE MATERIALIZED VIEW lines_4d RETENTIONS 36d AS
       SELECT time_bucket('4 days', bucket) AS bucket, sum(n) AS n FROM lines_2d GROUP BY 1""",
    """CREATE MATERIALIZED VIEW hyper_2d RETENTIONS 28d AS
       SELECT time_bucket('2 days', ts) AS bucket, host, max(v) FROM hyper GROUP BY 1, 2""",
]


def send_lines(client, table, rows):
    client.post("/write?db=defaultdb&precision=ms", "".join(
        f'{table},host={host} batch={batch}i,v={v}i,note="{note}" {ms}\n'
        for ms, host, batch, v, note in rows))


def send_grpc(client, table, rows):
    path = os.path.join(client.cluster.folder, "rows.csv")
    with open(path, "w") as file:
        file.write("ts,host,batch,v,note\n")
        for ms, *others in rows:
            print(moment(ms).isoformat(timespec="milliseconds"), *others, sep=",", file=file)
    client.command("import", f"--table=defaultdb.{table}", path)


def send_insert(client, table, rows):
    client.sql(f"INSERT INTO {table} (ts, host, batch, v, note) VALUES " + ",".join(
        f"('{moment(ms)}', '{host}', {batch}, {v}, '{note}')" for ms, host, batch, v, note in rows))


def send_copy(client, table, rows):
    statement = f"COPY {table} (ts, host, batch, v, note) FROM STDIN"
    with client.connection.cursor().copy(statement) as copy:
        for ms, *others in rows:
            copy.write_row((moment(ms), *others))


def read_sql(client, table):
    return {batch: (count, total) for batch, count, total in client.sql(
        f"SELECT batch, count(*), sum(v) FROM {table} GROUP BY batch")}


class Ledger:
    """Writes batches to one table, and knows which of them the table must have."""

    def __init__(self, table, send, host_of=lambda batch, i: f"h{i}", read=read_sql):
        self.table = table
        self.send = send
        self.read = read
        self.host_of = host_of
        self.batches = itertools.count()
        self.last_ms = 0
        self.acknowledged = {}  # the time of each batch

    def write(self, client):
        batch = next(self.batches)
        self.last_ms = ms = max(client.ms_ago(AGE_DAYS), self.last_ms + 1)
        self.send(client, self.table, [
            (ms, self.host_of(batch, i), batch, batch + i, f"n{client.random.getrandbits(128):x}")
            for i in range(HOSTS)])
        self.acknowledged[batch] = ms

    def check(self, client):
        found = self.read(client, self.table)
        expired_ms = client.ms_ago(RETENTION_DAYS)
        self.acknowledged = {b: ms for b, ms in self.acknowledged.items() if ms > expired_ms}
        for batch in self.acknowledged:
            expect(found.get(batch), (HOSTS, HOSTS * batch + sum(range(HOSTS))),
                   f"rows and sum of the acknowledged batch {batch} of {self.table}")
        if not self.acknowledged:
            raise NoEffect


def change_rows(client):
    """Of a table and a hypertable, also in cold parts. No sum of a ledger changes."""
    host = f"h{client.random.randrange(HOSTS)}"
    changed = client.sql("UPDATE by_sql SET note = 'changed' WHERE host = %s AND ts > %s",
                         (host, moment(client.ms_ago(RECENT_DAYS))))
    client.sql("INSERT INTO hyper SELECT ts, batch, v, note, host FROM hyper WHERE host = %s "
               "ORDER BY ts DESC LIMIT 3 ON CONFLICT (host, ts) DO UPDATE SET note = 'again'",
               (host,))
    client.sql("DELETE FROM by_sql WHERE host = %s AND ts < %s",
               (host, moment(client.ms_ago(RETENTION_DAYS))))
    if not changed:
        raise NoEffect


def check_retention(client):
    for table in ("by_lines", "hyper"):
        if not client.value(f"SELECT min(batch) FROM {table}"):
            raise NoEffect


def check_series_removal(client):
    if not client.cluster.metrics(client.node)["tidemark_series_removed_total"]:
        raise NoEffect


def check_views(client):
    since = client.value("SELECT time_bucket('4 days', %s)", (moment(client.ms_ago(RECENT_DAYS)),))
    with client.connection.transaction():
        client.sql("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ")
        from_views = [client.value(f"SELECT sum(n) FROM {view} WHERE bucket >= %s", (since,))
                      for view in ("lines_2d", "lines_4d")]
        client.sql("SET LOCAL push_down = off")
        from_rows = client.value("SELECT count(v) FROM by_lines WHERE ts >= %s", (since,))
        oldest = client.value("SELECT min(ts) FROM by_lines")
    client.sql("SELECT max(max) FROM hyper_2d")
    if not from_rows or oldest >= since:  # the views may then have frozen buckets in the range
        raise NoEffect
    if from_views != [from_rows] * 2:
        raise Wrong(f"the views count {from_views} rows since {since}, the table {from_rows}")


def lanes():
    lines = Ledger("by_lines", send_lines)
    pods = Ledger("pods", send_lines, lambda batch, i: f"pod-{batch}-{i}")
    grpc = Ledger("by_grpc", send_grpc)
    inserts = Ledger("by_sql", send_insert)
    hyper = Ledger("hyper", send_copy)
    return [
        [Feature("line protocol", 0.25, lines.write),
         Feature("line protocol: rows", 5, lines.check, at_end=lines.check),
         Feature("new series", 1, pods.write),
         Feature("new series: rows", 10, pods.check, at_end=pods.check),
         Feature("gRPC import", 3, grpc.write),
         Feature("gRPC import: rows", 10, grpc.check, at_end=grpc.check)],
        [Feature("INSERT", 0.5, inserts.write),
         Feature("INSERT: rows", 5, inserts.check, at_end=inserts.check),
         Feature("COPY to a hypertable", 1, hyper.write),
         Feature("COPY to a hypertable: rows", 5, hyper.check, at_end=hyper.check),
         Feature("UPDATE, upsert, DELETE", 3, change_rows),
         Feature("materialized views", 3, check_views),
         Feature("retention", 10, check_retention),
         Feature("removal of series", 10, check_series_removal)],
    ]
