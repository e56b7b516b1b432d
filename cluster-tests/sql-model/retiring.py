# SPDX-License-Identifier: Apache-2.0
"""Ended series for the histories of every family. The oracle ignores them."""

import dataclasses
import random

from harness import ended_series
from history import NODES
from steps import Setting

RETIRING_SHARE = 0.15  # of the steps, after which the series retire


@dataclasses.dataclass
class Retire:
    node: int
    keeps_answers = True

    def play(self, run):
        with run.connect(self.node) as connection:
            for name, value in () if run.servers.retires else ended_series.SETTINGS.items():
                run.succeed(connection, f"SET CLUSTER SETTING {name} = '{value}'")
            run.servers.retires = True
            metrics = ended_series.retire(lambda: run.succeed(connection, "CHECKPOINT"),
                                          run.cluster.https[self.node])
        run.outcomes["retirements of all series"] += (
            metrics["tidemark_series_active"] == 0 < metrics["tidemark_series_ended"])
        run.outcomes["retirements after wakes"] += metrics["tidemark_series_woken_total"] > 0
        run.changed(*run.oracle.table_names())

    def __str__(self):
        return f"CHECKPOINT; -- until all series have retired, on n{self.node + 1}"


def with_retiring(seed, family, steps):
    rng = random.Random(f"retiring {seed} {family}")
    if family in ("series", "rollups", "metrics") and rng.random() < 0.5:
        yield Setting("xact_logged_delete_rows", "2")  # only a range names series by their ids
    for step in steps:
        yield step
        if rng.random() < RETIRING_SHARE:
            yield Retire(rng.randrange(NODES))
    yield Retire(rng.randrange(NODES))


def problem(outcomes):
    missing = [name for name in ("retirements of all series", "retirements after wakes")
               if outcomes[name] == 0]
    return missing and f"the histories had no {' and no '.join(missing)}"
