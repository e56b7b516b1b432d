# SPDX-License-Identifier: Apache-2.0
"""The modes in which the comparison and the model test run Tidemark. No mode may change an answer.

plain     the defaults
spill     so little memory that sorts, groups, joins and windows keep their rows on disk
portable  no vector instructions
parallel  even small queries use several threads

In every mode but plain, a node also keeps small indexes on disk.
"""

import collections
import re

import answers
from harness import web

TURNS = ("spill", "plain", "portable")
MODES = (*TURNS, "parallel")
WORK_MEM_MIN = "1B"
# The names are those of EXPLAIN.
SPILLING = ("Sort", "Aggregate", "Distinct", "Join", "Window")
MANY = 40  # plans or operators, of which some must have spilled
PLAN_LINE = re.compile(r"\s*(?:-> +)?(.*?)  \(rows=(\d+)(.*)\)$")


def mode_of(number, chosen=None):
    """Without a choice, some modes take turns."""
    return chosen or TURNS[number % len(TURNS)]


def variables_of(mode):
    """For the environment of a node."""
    return {"TIDEMARK_VECTOR_INSTRUCTIONS": "off" if mode == "portable" else "on",
            "TIDEMARK_TEST_PAGED_KEYS": "false" if mode == "plain" else "true",
            "TIDEMARK_TEST_PARALLEL": "true" if mode == "parallel" else "false"}


def helper_threads(cluster, node):
    """How many threads the node has started for parts of queries. Release 0.3.0 does not say."""
    return web.metrics(cluster.https[node]).get("tidemark_sql_helper_threads_total", 0)


def has_paged_index(cluster, node):
    return web.metrics(cluster.https[node]).get("tidemark_index_disk_bytes", 0) > 0


class Spills:
    """Counts the operators that spill, as EXPLAIN ANALYZE reports them."""

    def __init__(self):
        self.plans = 0
        self.with_rows, self.spilled = collections.Counter(), collections.Counter()

    def observe(self, connection, query):
        """The query has just succeeded on the connection, which is in the mode spill."""
        plan = answers.ask(connection, f"EXPLAIN ANALYZE {query}")
        self.plans += 1
        for (line,) in plan.rows or []:
            if (found := PLAN_LINE.match(line.decode())) and int(found[2]) > 0:
                for name in SPILLING:
                    if re.match(rf"[\w ]*\b{name}\b", found[1]):
                        self.with_rows[name] += 1
                        self.spilled[name] += "spilled=" in found[3]

    def add(self, other):
        self.plans += other.plans
        self.with_rows += other.with_rows
        self.spilled += other.spilled

    def problem(self):
        """A sort always spills. Some aggregates and joins stream, and so hold no rows."""
        if self.spilled["Sort"] < self.with_rows["Sort"]:
            return f"a sort did not spill: {self}"
        if (self.plans >= MANY and not self.spilled.total()) or any(
                count >= MANY and not self.spilled[name] for name, count in self.with_rows.items()):
            return f"a kind of operator never spilled: {self}"
        return None

    def __str__(self):
        return f"spilled in {self.plans} plans: " + ", ".join(
            f"{name} {self.spilled[name]} of {self.with_rows[name]}" for name in SPILLING)
