# SPDX-License-Identifier: Apache-2.0
"""Makes the steps of a seed, and plays steps."""

import collections
import dataclasses
import itertools

import audit
import changes
import copies
import definitions
import imports
import reads
import undo
import upkeep
from run import OutsideModel, Run
from step import STEPS, Dice, Step

ROUNDS = 24
# A script begins with these, and each seed leaves some of them out.
OPENING = [(definitions.Create, 1), (changes.Write, 1), (changes.Write, 1),
           (definitions.Keep, 0.75), (definitions.CreateView, 0.3), (reads.CreateRule, 0.2),
           (changes.DropChunks, 0.6)]
MISTAKES = [changes.Delete, changes.Delete, changes.Update, changes.Truncate, changes.DropChunks,
            changes.Expire, definitions.Drop, definitions.Drop, definitions.DropColumn,
            definitions.DropHistory, definitions.Keep, definitions.Convert,
            definitions.DropDatabase]
RESHAPES = [definitions.Rename, definitions.RenameColumn, definitions.AddColumn,
            definitions.Convert]
ALTERATIONS = [*RESHAPES, definitions.Create, definitions.Keep, changes.Write, changes.Write,
               changes.Delete, changes.Update, changes.DropChunks]
CHANGES = [changes.Write, changes.Delete, changes.Update, changes.Race, definitions.Convert]
UPKEEP = [upkeep.Retire, upkeep.Cool, upkeep.Quota]
READS = [reads.Query] * 6 + [reads.RunRule]
ENDINGS = [copies.LoadDump, copies.RestoreOverdue, imports.ImportAnew]
# Steps that are drawn one by one would rarely form these sequences. Each list gives one step.
PLOTS = [[[undo.Save], MISTAKES, ALTERATIONS, ALTERATIONS, [undo.Restore]],
         [MISTAKES, ALTERATIONS, ALTERATIONS, [undo.Restore]],
         [[undo.Save], [changes.Delete, changes.Truncate], RESHAPES, RESHAPES, [undo.Restore]],
         [MISTAKES, UPKEEP, [undo.Restore]],
         [MISTAKES, [definitions.Drop, *MISTAKES], [undo.Restore]],
         [[definitions.Drop], [definitions.Create], [definitions.Keep, definitions.CreateView],
          [changes.Write], [changes.DropChunks, changes.Write], [undo.Restore]],
         [[changes.DropChunks], UPKEEP, CHANGES, CHANGES, READS, READS],
         [[changes.DropChunks], READS, READS, READS, READS]]


def steps_of(seed, script):
    """Each step depends on the model after the one before, so play them one by one."""
    dice = Dice(seed)
    weights = {cls: cls.weight * dice.choice([0.3, 1, 1, 2]) for cls in STEPS.values()
               if cls not in ENDINGS}

    def drawn(cls, nearby=False):
        db, dice.nearby = script.run_of(nearby).db, nearby
        for _ in range(8):
            if (step := cls.draw(dice, db)) and step.fits(db):
                return [dataclasses.replace(step, node=dice.randrange(3), nearby=nearby)]
        return []

    def opening(nearby=False):
        for cls, share in OPENING:
            if dice.chance(max(share, 0.7 * nearby)):
                yield from drawn(cls, nearby)
    has_neighbour = dice.chance(0.5)
    yield from opening(nearby=True) if has_neighbour else []
    for dice.focus in dice.names[:dice.choice([1, 2, 2])]:
        yield from opening()
    for _ in range(ROUNDS):
        tables = script.run_of(False).db.tables
        if dice.chance(0.2):
            dice.focus = dice.choice([*dice.names, *tables])
        if dice.focus not in tables and dice.chance(0.5):
            yield from opening()
        for choices in dice.choice(PLOTS) if dice.chance(0.3) else []:
            yield from drawn(dice.choice(choices)) if dice.chance(0.8) else []
        cls, = dice.choices(list(weights), list(weights.values()))
        yield from drawn(cls, nearby=has_neighbour and dice.chance(0.1))
    yield from map(reads.RunRule, list(script.run_of(False).db.rules))
    for cls in ENDINGS:
        yield from drawn(cls)


class Script:
    """'excuses' returns the known faults that a Finding is."""

    def __init__(self, servers, excuses, is_paired):
        self.servers, self.excuses, self.is_paired = servers, excuses, is_paired
        self.runs = {}  # the main one and the neighbour
        self.steps = []  # each with the requests that it has sent
        self.sent, self.transcript = [], []
        self.outcomes = []  # from Run.observe(): (the step's start in the transcript, outcome)
        self.has_diverged = False  # from the other half of a paired run
        self.met = collections.Counter()  # known faults
        self.met_alone = set()  # those that were the only excuse of a finding
        self.is_cut_short = False

    def run_of(self, nearby):
        if nearby not in self.runs:
            self.runs[nearby] = Run(self, self.servers.create_database())
        return self.runs[nearby]

    def judge(self, finding):
        if not (faults := self.excuses(finding)):
            raise finding
        self.met.update(faults)
        self.met_alone.update(faults if len(faults) == 1 else ())

    def play(self, steps):
        """Raises a Finding."""
        try:
            for step in steps:
                if step.fits((run := self.run_of(step.nearby)).db):
                    self.play_step(run, step)
            for run in self.runs.values():
                run.step, run.before, run.facts, run.sources = Step(), run.db.copy(), {"end"}, {}
                audit.audit(run, everything=True)
        except OutsideModel:
            self.is_cut_short = True
        finally:
            for run in self.runs.values():
                run.close()

    def play_step(self, run, step):
        try:
            run.play(step)
        finally:
            self.steps.append((step, list(self.sent)))
            self.sent.clear()
        if not step.nearby and True in self.runs:
            for table in run.db.tables.values():
                run.note(table, "neighbour")

    def pair_with(self, twin):
        """Returns the pairs of transcript entries that must be equal. They end before the first
        step in which an empty series has given the halves different states."""
        end = next((position for (position, own), (_, other) in zip(self.outcomes, twin.outcomes)
                    if own != other), None)
        self.has_diverged = end is not None
        return itertools.zip_longest(self.transcript[:end], twin.transcript[:end])

    def text(self):
        """parse() reads it."""
        return "\n".join(f"{step!r}" + "".join(
            f"\n    # {request[:200]}" + "..." * (len(request) > 200)
            for request in (" | ".join(r.splitlines()) for r in sent)) for step, sent in self.steps)


def parse(text):
    """The lines are Python, so play only a file that you would run."""
    return [eval(line, dict(STEPS)) for line in map(str.strip, text.splitlines())
            if line and not line.startswith("#")]
