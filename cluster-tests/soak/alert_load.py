# SPDX-License-Identifier: Apache-2.0
"""One boiler after another overheats and cools down. The webhook must learn of both."""

import time

from lanes import TIMEOUT_SECONDS, Feature, NoEffect, Wrong

STAGES = (("firing", 100), ("resolved", 20))
SCHEMA = [
    "CREATE TABLE boilers (ts timestamptz, boiler text, heat float8, PRIMARY KEY (ts, boiler))",
    """CREATE ALERT hot EVERY 1s FOR 2s NOTIFY soak AS
       SELECT boiler, last(heat, ts) AS value FROM boilers
       GROUP BY boiler HAVING last(heat, ts) > 80""",
]


class Incidents:
    def __init__(self):
        self.delivered = 0
        self.written_at = None

    def advance(self, client):
        """Has an effect when the next message has arrived."""
        number, stage = divmod(self.delivered, len(STAGES))
        status, heat = STAGES[stage]
        boiler = f"b{number}"
        if self.written_at is None:
            client.sql("INSERT INTO boilers VALUES (to_timestamp(%s), %s, %s)",
                       (client.ms_ago(0) / 1000, boiler, heat))
            self.written_at = time.monotonic()
        if not client.cluster.receiver.alerts("hot", status, boiler=boiler):
            if time.monotonic() > self.written_at + TIMEOUT_SECONDS:
                raise Wrong(f"the message '{status}' for {boiler} has not arrived")
            raise NoEffect
        self.delivered += 1
        self.written_at = None


def lanes():
    incidents = Incidents()
    return [[Feature("alerts", 1, incidents.advance, at_end=incidents.advance)]]
