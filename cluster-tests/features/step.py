# SPDX-License-Identifier: Apache-2.0
"""What a step of a script is, and the random choices that steps share."""

import dataclasses
import random

from model import DAY, DAYS, HOUR

STEPS = {}  # the classes, by name
JOBS = "pqr"
COLUMNS = ["v", "w", "x"]
SLOT = 1200  # a series has at most one time in a slot
SLOTS_PER_DAY = 9  # these are its first hours


@dataclasses.dataclass(frozen=True, repr=False, kw_only=True)
class Step:
    """Its fields are literals or other steps, so its repr() is a line of a script."""
    node: int = 0
    nearby: bool = False  # it runs in the neighbour's database

    weight = 1  # how often it is drawn
    changes = True  # False: it needs no checkpoint before it, and no audit after it
    excusable = ()  # the audit accepts these states of a bucket, if the step has warned

    @classmethod
    def draw(cls, dice, db):
        """Returns a random step. The generator discards None, and a step that does not fit."""
        raise NotImplementedError

    def fits(self, db):
        """Whether it makes sense now. In a shortened script, many steps no longer do."""
        return self.table in db.tables

    def play(self, run):
        """Sends the step, and makes the change that it should have in run.db."""
        raise NotImplementedError

    def facts(self):
        """What an entry of known_faults.py may ask of the step."""
        return {type(self).__name__, *([f"via {self.via}"] if hasattr(self, "via") else [])}

    def needs_checkpoint(self, before, after):
        """Whether RESTORE must find a checkpoint for what the step has taken from a table."""
        return True

    def __repr__(self):
        fields = sorted(dataclasses.fields(self), key=lambda field: field.kw_only)
        return f"{type(self).__name__}(" + ", ".join(
            f"{field.name}=" * (field.default is not dataclasses.MISSING) + repr(value)
            for field in fields if (value := getattr(self, field.name)) != field.default) + ")"


def step(cls):
    """Makes the class a kind of step, which the generator draws and a script may name."""
    STEPS[cls.__name__] = cls = dataclasses.dataclass(frozen=True, repr=False)(cls)
    return cls


class Dice(random.Random):
    """Features meet only if steps stay with one table, so most choices repeat the last one."""

    def __init__(self, seed):
        super().__init__(f"features {seed}")
        self.names = self.sample(["a", "b"] + ["samples"] * self.chance(0.6), 2)
        self.focus, self.nearby = self.names[0], False
        self.levels = self.choice([("1h",), ("1h",), ("1h", "1d"), ("1d",)])
        self.kinds = {}  # the last kind of each name
        self.saved = []  # the labels of restore points and backups
        self.unused = None  # the last of them, until a RESTORE has named it
        self.count = 0

    def chance(self, share):
        return self.random() < share

    def maybe(self, share, value):
        return value if self.chance(share) else None

    def number(self):
        """Another one each time."""
        self.count += 1
        return self.count

    def table(self):
        return self.focus

    def view(self, width):
        """The neighbour's views have other names, so that a warning cannot mean either."""
        return "near_" * self.nearby + f"{self.focus}_{width}"

    def other_table(self, db):
        return self.choice([name for name in [*self.names, *db.tables] if name != self.focus])

    def column(self, db):
        table = db.tables.get(self.focus)
        return self.choice(list(table.columns) if table else COLUMNS)

    def time(self):
        """Most are the start of a day or an hour. None is that of a row."""
        return self.randrange(DAYS + 1) * DAY + self.choice([0, 0, 0, HOUR, 2 * HOUR, HOUR + 600])
