# SPDX-License-Identifier: Apache-2.0
"""Tables that grow old: their rows expire, and their history stays for the whole soak.

    pods      each write replaces a fifth of the pods, whose series then end
    devices   gain a field every month, and send only the newest, so that the load stays level
    meters    is dropped and restored
"""

import collections
import itertools
import time

from lanes import DAY_MS, Feature, NoEffect, Wrong, moment

ROW_DAYS = 14
CHECKED_DAYS = 40  # by one check during the load
FIELD_DAYS = 30
SENT_FIELDS = 3
SCHEMA = [
    "CREATE DATABASE fleet",
    f"ALTER DATABASE fleet KEEP ROWS FOR {ROW_DAYS}d, 1h FOR 30d, 1d FOREVER",
]


class History:
    """Writes to one table, and knows the sum of each field on each day. All values are positive.
    An interrupted write may have been stored, so the sum of its day has two bounds."""

    def __init__(self, name, series, new_series=0, gains_fields=False):
        self.name = name
        self.table = f"fleet.{name}"
        self.series = series  # in each write
        self.new_series = new_series
        self.gains_fields = gains_fields
        self.batches = itertools.count()
        self.last_ms = 0
        self.fields = []
        self.sent = collections.Counter()  # by day and field
        self.acknowledged = collections.Counter()

    def write(self, client):
        batch = next(self.batches)
        self.last_ms = ms = max(client.ms_ago(0), self.last_ms + 1)
        field_count = 1 + (client.cluster.days // FIELD_DAYS if self.gains_fields else 0)
        fields = [f"f{i}" for i in range(field_count)]
        values = {field: client.random.randint(1, 1000) for field in fields[-SENT_FIELDS:]}
        sums = {(ms // DAY_MS, field): self.series * value for field, value in values.items()}
        text = ",".join(f"{field}={value}i" for field, value in values.items())
        self.sent.update(sums)
        client.post("/write?db=fleet&precision=ms", "".join(
            f"{self.name},name=s{batch * self.new_series + i} {text} {ms}\n"
            for i in range(self.series)))
        self.fields += [field for field in values if field not in self.fields]
        if ms > client.ms_ago(ROW_DAYS - 1):  # or it may have expired on arrival
            self.acknowledged.update(sums)

    def days(self):
        if not self.acknowledged:
            raise NoEffect
        return range(min(self.sent)[0], max(self.sent)[0] + 1)

    def check(self, client, days):
        rows = client.sql(
            f"SELECT time_bucket('1 day', time), {', '.join(f'sum({f})' for f in self.fields)} "
            f"FROM {self.table} WHERE time >= %s AND time < %s GROUP BY 1",
            (moment(days.start * DAY_MS), moment(days.stop * DAY_MS)))
        found = collections.Counter({
            (int(bucket.timestamp()) * 1000 // DAY_MS, field): total or 0
            for bucket, *totals in rows for field, total in zip(self.fields, totals)})
        for key in itertools.product(days, self.fields):
            if not self.acknowledged[key] <= found[key] <= self.sent[key]:
                raise Wrong(f"{self.table} on {moment(client.ms_ago(0)):%F}: the sum of {key[1]} "
                            f"for {moment(key[0] * DAY_MS):%F} is {found[key]}, but "
                            f"{self.acknowledged[key]} of {self.sent[key]} was acknowledged")

    def check_some(self, client):
        days = self.days()
        self.check(client, days[-CHECKED_DAYS:])
        self.check(client, days[client.random.randrange(len(days)):][:CHECKED_DAYS])

    def check_all(self, client):
        self.check(client, self.days())

    def check_expiry(self, client):
        """A query without aggregates reads only rows."""
        old_ms = client.ms_ago(2 * ROW_DAYS)
        if self.days()[0] >= old_ms // DAY_MS or client.sql(
                f"SELECT time FROM {self.table} WHERE time < %s LIMIT 1", (moment(old_ms),)):
            raise NoEffect

    def read_recent(self, client):
        """Returns the seconds that a dashboard's query has taken."""
        self.days()
        field = self.fields[-1]
        connection = client.connection
        started = time.monotonic()
        rows = connection.execute(
            f"SELECT name, last({field}, time), avg({field}) FROM {self.table} "
            "WHERE time >= %s GROUP BY 1", (moment(client.ms_ago(3)),), prepare=False).fetchall()
        if not rows:
            raise NoEffect
        return time.monotonic() - started

    def drop_and_restore(self, client):
        """The soak drops so many tables that the leader takes no checkpoint for each of them."""
        days = self.days()
        node = client.cluster.site[0]  # which is never killed
        client.sql("CHECKPOINT")
        client.insist(node, lambda c: c.sql(f"DROP TABLE IF EXISTS {self.table}"))
        client.insist(node, lambda c: c.sql(f"RESTORE TABLE {self.table}"))
        self.check(client, days)


def check_retirement(client):
    metrics = client.cluster.metrics(client.node)
    if not metrics["tidemark_series_ended"]:
        raise NoEffect


def features_of(history, write_seconds):
    name = history.name
    return [Feature(name, write_seconds, history.write),
            Feature(f"{name}: history", 15, history.check_some, at_end=history.check_all),
            Feature(f"{name}: expiry", 15, history.check_expiry, at_end=history.check_expiry)]


def lanes():
    pods = History("pods", series=100, new_series=20)
    devices = History("devices", series=20, gains_fields=True)
    meters = History("meters", series=5)
    return [
        [*features_of(pods, 1),
         Feature("pods: recent rows", 1, pods.read_recent, is_timed=True),
         Feature("pods: ended series", 15, check_retirement, at_end=check_retirement)],
        [*features_of(devices, 1),
         Feature("devices: recent rows", 1, devices.read_recent, is_timed=True)],
        [*features_of(meters, 2),
         Feature("meters: DROP, RESTORE", 60, meters.drop_and_restore)],
    ]
