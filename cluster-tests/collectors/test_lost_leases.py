# SPDX-License-Identifier: Apache-2.0
"""A node loses its lease before each statement of Telegraf's output postgresql.

test_lost_leases.py PROGRAMS

Each case has a model of an agent, with its own tables. All agents stop at their statement, so one
pause of the node serves all cases. The control is PostgreSQL, where the connection breaks instead.
"""

import collections
import contextlib
import itertools
import signal
import sys
import unittest

from harness import SKIPPED, SqlCluster, take_programs
from testbed import postgres

try:
    import psycopg
    from telegraf_model import Agent
except ImportError:
    psycopg = None

PROGRAMS = take_programs()
# The fields of the batch before the fault, and of the batch that meets it.
CHANGES = {"table": ("", "a"), "column": ("a", "ab"), "series": ("a", "a"), "rival": ("a", "a")}
STEPS_MAX = 40
Outcome = collections.namedtuple("Outcome", "lost may_lose states")


def finish(writing):
    return list(writing)


def break_connections(agents):
    for agent in agents:
        agent.disconnect()


class LostLeases(unittest.TestCase):
    def losses(self, dsn, fault, is_pooled, has_hypertables, only=None):
        """The outcome for each change and step."""
        cases, found, numbers = {}, {}, itertools.count()
        with contextlib.ExitStack() as stack:
            for change, (before, fields) in CHANGES.items():
                for step in range(STEPS_MAX):
                    if only is not None and (change, step) not in only:
                        continue
                    agent = Agent(dsn, next(numbers), True, has_hypertables)
                    stack.callback(agent.disconnect)
                    finish(agent.write(0, before) if before else ())
                    agent.is_pooled = is_pooled  # the first batch must be safe from any fault
                    writing = agent.write(1, fields)
                    if next(itertools.islice(writing, step, None), None) is None:
                        break
                    cases[change, step] = agent, writing
            fault([agent for agent, _ in cases.values()])
            rival = stack.enter_context(psycopg.connect(dsn, autocommit=True))
            for (change, step), (agent, writing) in cases.items():
                if change == "rival":
                    rival.execute(f"ALTER TABLE {agent.table} ADD z float8;"
                                  f"ALTER TABLE {agent.table}_tag ADD rack text;"
                                  f"COMMENT ON COLUMN {agent.table}_tag.rack IS 'tag'")
                may_lose = agent.trusts_open_ddl
                finish(writing)
                if may_lose:  # a wrong cache also costs later batches
                    finish(agent.write(2, CHANGES[change][1]))
                stored = agent.stored(rival)
                self.assertEqual(stored - agent.sent, {}, (change, step))
                found[change, step] = Outcome(set(agent.sent - stored), may_lose, agent.states)
        return found

    def our_losses(self, is_pooled, pauses_leader):
        def end_lease(_):
            with contextlib.closing(psycopg.connect(nodes.dsn(node))) as holder:
                holder.execute("SELECT pg_advisory_xact_lock(-1)")
                nodes.processes[node].send_signal(signal.SIGSTOP)
                try:
                    with psycopg.connect(nodes.dsn((node + 1) % 3), autocommit=True) as other:
                        other.execute("SELECT pg_advisory_xact_lock(-1)")
                finally:
                    nodes.processes[node].send_signal(signal.SIGCONT)
            nodes.wait("a healthy cluster", nodes.healthy)

        with SqlCluster(PROGRAMS, 3) as nodes:
            node = nodes.await_leader() if pauses_leader else nodes.followers()[0]
            found = self.losses(nodes.dsn(node), end_lease, is_pooled=is_pooled,
                                has_hypertables=True)
            if not is_pooled and len(nodes.log_lines(node, 0, "lease-lost")) > 1:
                self.skipTest("a busy machine has ended a second lease, which the control lacks")
        self.assertEqual({case for case, o in found.items() if "40001" in o.states}, set())
        self.assertTrue(any(o.states for o in found.values()))
        return found

    def test_a_pool_of_connections_to_a_paused_follower_loses_nothing(self):
        found = self.our_losses(is_pooled=True, pauses_leader=False)
        self.assertEqual({case: o for case, o in found.items() if o.lost}, {})

    def test_one_connection_to_a_paused_leader_loses_no_more_than_a_broken_one(self):
        found = self.our_losses(is_pooled=False, pauses_leader=True)
        losing = {case: o for case, o in found.items() if o.lost}
        print(f"{len(losing)} of {len(found)} cases lose values")
        self.assertEqual({case: o for case, o in losing.items() if not o.may_lose}, {})
        with postgres.Postgres({"fsync": "off"}) as server:
            control = self.losses(server.dsn, break_connections, only=losing, is_pooled=False,
                                  has_hypertables=False)
        self.assertEqual({case: o for case, o in losing.items() if o.lost - control[case].lost}, {})


if __name__ == "__main__":
    if psycopg is None or postgres.program_folder() is None:
        print("skipped: python3-psycopg or PostgreSQL is missing; scripts/setup installs them")
        sys.exit(SKIPPED)
    unittest.main()
