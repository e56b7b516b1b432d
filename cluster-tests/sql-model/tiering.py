# SPDX-License-Identifier: Apache-2.0
"""Tiering for the histories of every family. It changes no row, so the oracle ignores it."""

import dataclasses
import os
import random

import answers
import outages
from harness import s3_server
from history import NODES
from runner import Difference
from steps import Aside, Connect, OutsideTransactions, Setting

BUCKET = "model"
QUERY_CANCELED = "57014"
RULES = ["merge", "merge", "discard", "discard", "override"]
COOLING_SHARE = 0.14  # of the steps, after which parts go cold
WITH_OUTAGES = ("rollups", "frozen")
# The counters of pg_stat_tier that show that the histories have met cold rows.
EVIDENCE = {"cache_misses": "reads of the store", "recalled_writes": "recalled writes"}


def start_store(servers):
    """Returns the flags for the nodes. Their environment then names this store and no other."""
    server = servers.enter_context(s3_server.S3Server())
    s3_server.clear_environment(server.folder)
    servers.proxy = servers.enter_context(outages.Proxy(server.ports["plain"]))
    os.environ.update(server.variables(), AWS_ENDPOINT_URL=servers.proxy.url())
    server.start()
    server.request("PUT", f"/{BUCKET}")
    return [f"--object-store=s3://{BUCKET}/cold"]


def count_evidence(run):
    """A restart resets the counters of a node, so the sums are lower bounds."""
    for node in range(NODES):
        with run.connect(node) as connection:
            values = run.succeed(connection, f"SELECT {', '.join(EVIDENCE)} FROM pg_stat_tier")
        for name, value in zip(EVIDENCE.values(), map(int, values.rows[0])):
            run.outcomes[name] += max(value - run.servers.tier_counts.get((node, name), 0), 0)
            run.servers.tier_counts[node, name] = value


@dataclasses.dataclass
class Cool:
    """The snapshot of an open transaction keeps the files, for which tier_now() would wait. The
    call is then cut short, and the parts go cold while the transaction goes on."""
    node: int
    keeps_answers = True

    def play(self, run):
        with run.connect(self.node) as connection:
            if run.oracle.status() == "IDLE":
                answer = run.succeed(connection, "SELECT tier_now()")
            else:
                run.succeed(connection, "SET statement_timeout = '1s'")
                answer = answers.ask(connection, "SELECT tier_now()")
        if answer.error not in (None, QUERY_CANCELED):
            raise Difference(f"error {answer.error}", f"{answer.message}, in: tier_now()")
        run.outcomes["cooled parts"] += 0 if answer.error else int(answer.rows[0][0])
        run.changed(*run.oracle.table_names())
        count_evidence(run)

    def __str__(self):
        return f"SELECT tier_now(); -- on a second connection, to n{self.node + 1}"


def with_tiering(seed, family, steps):
    """The history of the seed keeps its own steps. Some families assume the default rule."""
    rng = random.Random(f"tiering {seed} {family}")
    changes_rule = family not in ("relational", "writers")
    if changes_rule:
        yield Setting("ts.dedup.rule", rng.choice(RULES))
    outage_steps = 0
    for step in steps:
        if outage_steps > 0:
            outage_steps -= 1
            step = outages.During(step, rng.choice([1, 1, 0.5]))
        yield step
        if rng.random() < COOLING_SHARE:
            yield Cool(rng.randrange(NODES))
            if family in WITH_OUTAGES and rng.random() < 0.4:
                # The session's node has just read the new cold parts into its cache.
                yield OutsideTransactions(Connect(rng.randrange(NODES)))
                outage_steps = rng.randint(1, 4)
        if rng.random() < 0.015:
            yield OutsideTransactions(Aside("VACUUM (COLD)", rng.randrange(NODES)))
        if rng.random() < 0.02 and changes_rule:
            yield OutsideTransactions(Setting("ts.dedup.rule", rng.choice(RULES)))
    yield Cool(rng.randrange(NODES))


def problem(outcomes, families):
    wanted = ["cooled parts", "reads of the store"] + ["recalled writes"] * ("series" in families)
    wanted += ["refused requests"] * any(family in WITH_OUTAGES for family in families)
    missing = [name for name in wanted if outcomes[name] == 0]
    return missing and f"the histories had no {' and no '.join(missing)}"
