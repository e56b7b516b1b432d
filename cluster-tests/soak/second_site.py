# SPDX-License-Identifier: Apache-2.0
"""The loss of all voters, and the recovery from the replicas (docs/disaster-recovery.md)."""

import signal
import subprocess
import time

from harness import Failure
from lanes import Client, expect
from servers import FIRST_SITE, REPLICA, SECOND_SITE, START_SECONDS

TABLES = ("accounts", "transfers", "boilers", "marks")  # of which no lane has a full record
BOILER = "across the sites"


def read_tables(client):
    return {table: sorted(client.sql(f"TABLE {table}")) for table in TABLES}


def await_alert(client, node, status, heat):
    """Returns the start times of all such messages."""
    client.insist(node, lambda c: c.sql("INSERT INTO boilers VALUES (now(), %s, %s)",
                                        (BOILER, heat)))
    cluster = client.cluster
    alerts = cluster.poll(f"the message '{status}' for the boiler {BOILER}",
                          lambda: cluster.receiver.alerts("hot", status, boiler=BOILER))
    return [alert["startsAt"] for alert in alerts]


def recover(cluster):
    """Only the old replica is sure to have all writes, and its data has the age of the soak."""
    client = Client(cluster, 0)
    for node in SECOND_SITE:
        if node != REPLICA:
            cluster.add_replica(node)
    fired = await_alert(client, FIRST_SITE[0], "firing", 100)
    tables = client.insist(FIRST_SITE[0], read_tables)
    expect(client.insist(REPLICA, read_tables), tables, "the tables of the replica")
    old_id = cluster.status()["cluster_id"]

    for node in FIRST_SITE:
        cluster.stop(node, signal.SIGKILL)
    cluster.site, cluster.serving = SECOND_SITE, set(SECOND_SITE)
    cluster.backup += "-of-the-second-site"
    began = time.monotonic()
    done = subprocess.run(
        cluster.command("recover", "--lost=n1,n2,n3", f"--from=n{REPLICA + 1}", "--yes",
                        "--timeout=60s", f"--backup={cluster.backup}"),
        capture_output=True, text=True, timeout=START_SECONDS)
    print(f"\n{done.stderr}{done.stdout}the recovery took {time.monotonic() - began:.0f} s")
    expect(done.returncode, 0, "the exit code of tidemark recover")
    cluster.await_health()
    if cluster.status()["cluster_id"] == old_id:
        raise Failure("the second site has no new cluster")

    for node in SECOND_SITE:
        expect(client.insist(node, read_tables), tables, f"the tables of n{node + 1}")
    expect(cluster.receiver.alerts("hot", "resolved", boiler=BOILER), [], "early ends of the alert")
    expect(await_alert(client, REPLICA, "resolved", 20), fired, "the start of the resolved alert")
