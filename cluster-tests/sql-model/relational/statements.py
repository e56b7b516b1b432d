# SPDX-License-Identifier: Apache-2.0
"""The steps that only relational histories have. ../steps.py says what a step is."""

import dataclasses

import answers
import steps

NO_ROW = "02000"  # SQL's state of a success without data


def has_no_row(results):
    return results[0][0].endswith(" 0")


@dataclasses.dataclass
class Statement:
    """Both servers must give the same command tags and rows, or the same SQLSTATE."""
    text: str
    parameters: list = None
    kind: str = "other"  # for the statistics
    # For trial.py: statements that each do a part of this one, and would show a second violation.
    # None: the parts are not known.
    parts: list = dataclasses.field(default_factory=list)
    is_ordered: bool = True  # whether the order in which it meets rows is defined
    is_divisible: bool = False  # whether any of its rows satisfy the constraints without the others
    then_in_oracle: str = ""  # what Tidemark does along with it
    alternatives: tuple = ()  # for Run.on_both(); trial.py finds them

    def is_definition(self):
        return self.text.startswith(("CREATE", "ALTER", "DROP"))

    def send(self, cursor, text):
        cursor.execute(text, self.parameters)
        results = []
        while not results or cursor.nextset():
            answer = answers.answer_of(cursor.pgresult)
            results.append((cursor.statusmessage, answer.names, answer.types,
                            sorted(answer.rows, key=repr)))
        return results

    def compare(self, run):
        results = run.on_both(self.text, self.send, self.kind, self.alternatives)
        if results and has_no_row(results):
            run.kinds[self.kind, NO_ROW] += 1
        if results and self.then_in_oracle:
            run.oracle.connection.execute(self.then_in_oracle)

    def play(self, run):
        self.compare(run)
        stays_local = self.text.startswith(("CREATE", "ALTER", "COPY", "COMMENT", "SET")) or (
            self.text.startswith("INSERT") and "DO UPDATE" not in self.text)
        run.unverified.update(name for name in run.oracle.table_names()
                              if name in self.text or not stays_local)
        if run.has_failed or run.oracle.status() == "IDLE":
            run.changed()

    def __str__(self):
        values = [None if value is None else str(value) for value in self.parameters or []]
        return f"{steps.own(self.text)};" + f" -- with {values}" * bool(values)


class Read(Statement):
    def play(self, run):
        self.compare(run)
        if run.has_failed:
            run.changed()


class Staged(Statement):
    """Creates a temporary table, changes another table from it, and drops it."""

    def is_definition(self):
        return False

    def play(self, run):
        self.compare(run)
        run.unverified.update(run.oracle.table_names())
        if run.has_failed or run.oracle.status() == "IDLE":
            run.changed()


class Copy(Statement):
    def __init__(self, copy):
        super().__init__(copy.text())
        self.copy = copy

    def send(self, cursor, text):
        return [(f"COPY {self.copy.send(cursor, text)}",)]

    def __str__(self):
        return str(self.copy)


@dataclasses.dataclass
class Own:
    """A statement that only Tidemark needs. It must succeed, and changes no row."""
    text: str
    kind: str

    def play(self, run):
        if run.oracle.status() != "INERROR":
            run.succeed(run.own, self.text)
            run.kinds[self.kind, None] += 1
            run.changed(*run.oracle.table_names())

    def __str__(self):
        return f"{self.text};"


class Definitions:
    def play(self, run):
        if run.oracle.status() != "INERROR":
            run.verify_definitions()

    def __str__(self):
        return "-- compare the catalog, the views and the sequences"
