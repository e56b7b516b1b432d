# SPDX-License-Identifier: Apache-2.0
"""When the voters fall sick, transfer the leadership and are killed.

A restart or a lost leadership would hide a leak, so the nodes have different fates:

    n1  is never killed, and leads in the second half
    n2  is killed only in the first quarter, and follows in the second half
    n3  falls sick and is killed until the end, and sometimes loses its data directory

Before the second half, leaders fall sick too, and every other kill hits the leader.
"""

import collections
import itertools

from harness import Failure
from lanes import Client, expect
from testbed.sick_nodes import delayed_links, slow_syncs
from testbed.slow_disk import HANG

TURN_SECONDS = 90
TURNS_MIN = 10  # a short soak has shorter turns
LEADER_FAULTS_SHARE = 0.4  # of the soak
SICK_SECONDS = 4  # after the cluster has reacted
EPISODE_SECONDS = 20  # roughly, with the recovery
# Each has its fault, and the metric with which the node must report it.
SICKNESSES = {
    "stalled disk": (lambda c, node: slow_syncs(c, [node], HANG), "tidemark_disk_stalled"),
    "slow disk": (lambda c, node: slow_syncs(c, [node], 1), 'tidemark_slow{cause="disk"}'),
    "delayed links": (lambda c, node: delayed_links(c, node, 600),
                      'tidemark_slow{cause="network"}'),
}
ROLES = ("leader", "follower")
SCHEMA = ["CREATE TABLE probes (id int PRIMARY KEY)"]


class Faults:
    def __init__(self, cluster, clock):
        self.cluster = cluster
        self.clock = clock
        self.client = Client(cluster, 0)
        self.kinds = {role: itertools.cycle(SICKNESSES) for role in ROLES}
        self.episodes = collections.Counter()  # by role and kind
        self.probe_count = 0

    def probe(self, node):
        """The lanes may all be waiting for the sick node. A healthy one must still take writes."""
        self.client.insist(node, lambda client: client.sql(
            "INSERT INTO probes VALUES (%s) ON CONFLICT DO NOTHING", (self.probe_count,)))
        self.probe_count += 1

    def check_probes(self, client):
        expect(client.value("SELECT count(*) FROM probes"), self.probe_count,
               "the rows that were written beside a sick node")

    def sicken(self, node, leader):
        cluster, clock = self.cluster, self.clock
        role = "leader" if node == leader else "follower"
        kind = next(self.kinds[role])
        fault, metric = SICKNESSES[kind]
        title = f"the {role} n{node + 1} with its {kind}"
        others = [i for i in cluster.site if i != node]

        def probe_until(what, condition):
            cluster.poll(f"{title} {what}", lambda: self.probe(others[0]) or condition())

        cluster.make_leader(leader)
        began, offset = clock.now(), cluster.log_size(node)
        cluster.sick = node
        with fault(cluster, node):
            probe_until("to report it", lambda: cluster.metrics(node)[metric])
            if node == leader:
                probe_until("to hand over", lambda: cluster.handovers(node, offset))
                probe_until("to have a successor", lambda: any(map(cluster.leads, others)))
            reacted = clock.now()
            probe_until("to let writes pass", lambda: clock.now() > reacted + SICK_SECONDS)
            if node != leader and not cluster.leads(leader):
                raise Failure(f"{title} has cost n{leader + 1} the leadership")
        cluster.sick_handovers.update(cluster.handovers(node, offset))
        cluster.sick = None
        cluster.await_health()
        self.episodes[role, kind] += 1
        print(f"{began:5.0f} s  {title}: handled after {reacted - began:.0f} s, well after "
              f"{clock.now() - began:.0f} s")

    def share(self):
        return self.clock.now() / self.clock.seconds

    def kill(self, turn):
        cluster, share = self.cluster, self.share()
        victim = 1 if share < 0.25 and turn % 4 < 2 else 2
        is_early = share < LEADER_FAULTS_SHARE
        cluster.make_leader(victim if is_early and turn % 2 == 0 else 0)
        # A wipe removes the kept checkpoints, so none falls where growth.py compares disks.
        may_wipe = victim == 2 and (not cluster.wipes or is_early or 0.67 < share < 0.78)
        cluster.kill(victim, self.clock, wipes=may_wipe and turn % 3 == 2)
        if share >= 0.3:
            cluster.make_leader(0)

    def run(self):
        clock = self.clock
        period = min(TURN_SECONDS, clock.seconds / TURNS_MIN)
        for turn in itertools.count():
            due = clock.now() + period
            is_early = self.share() < LEADER_FAULTS_SHARE
            if is_early:
                # A node that has handed over is shunned for minutes, so n2 stays a successor.
                leader = (0, 2)[turn % 2]
                self.sicken(leader, leader)
            if not is_early or clock.now() + EPISODE_SECONDS < due:
                self.sicken(1 if is_early else 2, leader=0)
            if not clock.wait_until(due):
                return
            self.kill(turn)
            if not clock.wait_until(clock.now()):
                return

    def report(self):
        for role, kind in itertools.product(ROLES, SICKNESSES):
            print(f"{kind} of a {role}: {self.episodes[role, kind]} times")
            if not self.episodes[role, kind]:
                yield f"never tried: {kind} of a {role}"
