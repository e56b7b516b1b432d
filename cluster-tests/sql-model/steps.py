# SPDX-License-Identifier: Apache-2.0
"""The steps of a history. A step plays itself on a Run, and prints itself as a line of a script.

Steps hold only text and values, so a history stays playable when some of them are left out.
In a statement, «a¦b» is a for Tidemark and b for the oracle.
"""

import dataclasses

import answers
import psycopg


def own(text):
    return answers.dialect(text, postgres=False)


def execute_many(cursor, text, parameters):
    """If the commit fails, psycopg 3.1.7 does not read the end of the pipeline, and hides the error
    behind one of its own."""
    try:
        cursor.executemany(text, parameters)
    except psycopg.OperationalError as error:
        if "cannot exit pipeline mode" not in str(error) or not error.__context__:
            raise
        connection = cursor.connection.pgconn
        if connection.get_result().status != psycopg.pq.ExecStatus.PIPELINE_SYNC:
            raise
        connection.exit_pipeline_mode()
        raise error.__context__ from None


@dataclasses.dataclass
class Write:
    text: str
    table: str
    parameters: list = None  # one list of values for each execution
    counted: bool = True

    def send(self, cursor, text):
        if self.parameters and len(self.parameters) > 1:
            execute_many(cursor, text, self.parameters)
        else:
            cursor.execute(text, self.parameters and self.parameters[0])
        return cursor.rowcount if self.counted else None

    def play(self, run):
        run.on_both(self.text, self.send)
        run.changed(self.table)

    def __str__(self):
        values = [[None if v is None else str(v) for v in row] for row in self.parameters or []]
        return f"{own(self.text)};" + f" -- with {values}" * bool(values)


@dataclasses.dataclass
class Batched:
    """A change that Tidemark commits in batches. It must succeed, or some batches would stay."""
    step: object
    row_count: int

    def settings(self):
        return f"SET atomic_changes = off; SET change_batch_rows = {self.row_count}"

    def play(self, run):
        run.end_transaction()
        run.succeed(run.own, self.settings())
        self.step.play(run)
        run.succeed(run.own, "RESET atomic_changes")
        run.outcomes["changes in batches"] += 1

    def __str__(self):
        return f"{self.settings()};\n{self.step}\nRESET atomic_changes;"


class BatchedIfValid(Batched):
    """For a Write whose outcome the generator does not know."""

    def play(self, run):
        run.end_transaction()
        run.oracle.connection.execute("BEGIN")
        try:
            run.oracle.connection.execute(answers.dialect(self.step.text, postgres=True))
            play = super().play
        except psycopg.Error:
            play = self.step.play
        run.oracle.connection.execute("ROLLBACK")
        play(run)


@dataclasses.dataclass
class Copy:
    target: str
    table: str
    format: str
    types: list
    rows: list

    def text(self):
        return f"COPY {self.target} FROM STDIN (FORMAT {self.format})"

    def csv(self):
        def field(value):
            text = f"\\x{value.hex()}" if isinstance(value, bytes) else str(value)
            return "" if value is None else '"' + text.replace('"', '""') + '"'
        return "".join(",".join(map(field, row)) + "\n" for row in self.rows)

    def send(self, cursor, text):
        with cursor.copy(text) as copy:
            if self.format == "csv":
                copy.write(self.csv())
            else:
                if self.format == "binary":
                    copy.set_types(self.types)
                for row in self.rows:
                    copy.write_row(row)
        return cursor.rowcount

    def play(self, run):
        run.on_both(self.text(), self.send)
        run.changed(self.table)

    def __str__(self):
        return f"{own(self.text())}; -- the rows as CSV:\n{self.csv()}\\."


@dataclasses.dataclass
class Lines:
    body: str
    path: str
    node: int
    table: str
    definition: str  # for the oracle: what the request creates
    insert: str

    def play(self, run):
        run.end_transaction()
        if self.definition:
            run.oracle.define(self.definition, self.table)
        run.oracle.connection.execute(self.insert)
        self.send(run)
        run.changed(self.table)

    def send(self, run):
        run.post_lines(self.node, self.path, self.body)

    def __str__(self):
        return f"-- POST {self.path} to n{self.node + 1}:\n{self.body.rstrip()}"


@dataclasses.dataclass
class Define:
    text: str
    oracle: str
    table: str
    survives_rollback: bool = False

    def play(self, run):
        """The later steps rely on the definition, so a failed transaction must not swallow it."""
        if run.oracle.status() == "INERROR":
            Control("ROLLBACK").play(run)
        run.oracle.define(self.oracle, self.table, self.survives_rollback)
        run.succeed(run.own, self.text)
        run.unverified.add(self.table)
        if run.oracle.status() == "IDLE":  # a definition that waits for COMMIT can forbid reading
            run.changed()

    def __str__(self):
        return f"{self.text};"


@dataclasses.dataclass
class Control:
    text: str

    def play(self, run):
        status = run.on_both(self.text, lambda cursor, text: cursor.execute(text).statusmessage,
                             self.text.split(" point")[0])
        if status == "ROLLBACK":
            run.oracle.repeat_lasting_definitions()
        elif status == "COMMIT":
            run.oracle.lasting.clear()
        run.changed()

    def __str__(self):
        return f"{self.text};"


@dataclasses.dataclass
class Query:
    text: str
    ordered: bool
    push_down: bool

    def play(self, run):
        if run.oracle.status() != "INERROR":
            run.succeed(run.own, f"SET push_down = {self.push_down}")
            run.compare_query(self.text, self.ordered)

    def __str__(self):
        return f"SET push_down = {self.push_down}; {own(self.text)};"


@dataclasses.dataclass
class Verify:
    """Outside a transaction, every change is verified without such a step."""
    table: str

    def play(self, run):
        if run.oracle.status() != "INERROR":
            run.verify(self.table)

    def __str__(self):
        return f"SELECT * FROM {self.table};"


@dataclasses.dataclass
class Aside:
    """A statement that changes no row, on a second connection. A transaction may be open."""
    text: str
    node: int

    def play(self, run):
        with run.connect(self.node) as connection:
            run.succeed(connection, self.text)
        run.changed(*run.oracle.table_names())

    def __str__(self):
        return f"{self.text}; -- on a second connection, to n{self.node + 1}"


@dataclasses.dataclass
class OutsideTransactions:
    step: object
    keeps_answers = True

    def play(self, run):
        if run.oracle.status() == "IDLE":
            self.step.play(run)

    def __str__(self):
        return f"{self.step} -- unless a transaction is open"


def upkeep(text, node):
    """The first node erases in place of a full vacuum. That would wait for an open transaction."""
    if node == 0 and text.startswith("VACUUM FULL"):
        return OutsideTransactions(Aside(text.replace("FULL", "(ERASE)", 1), node))
    return Aside(text, node)


@dataclasses.dataclass
class Setting:
    name: str
    value: str

    def play(self, run):
        run.end_transaction()
        run.set_cluster_setting(self.name, self.value)

    def __str__(self):
        return f"SET CLUSTER SETTING {self.name} = '{self.value}';"


@dataclasses.dataclass
class Connect:
    node: int

    def play(self, run):
        run.end_transaction()
        run.move_to(self.node)

    def __str__(self):
        return f"-- connect to n{self.node + 1}"


@dataclasses.dataclass
class Kill:
    """An open transaction ends if its node is killed, and goes on otherwise."""
    nodes: list

    def play(self, run):
        run.kill_and_restart(self.nodes)
        if run.node in self.nodes:
            run.oracle.connection.execute("ROLLBACK")
            run.oracle.repeat_lasting_definitions()
            run.move_to(run.node)
        run.changed(*run.oracle.table_names())

    def __str__(self):
        return f"-- kill -9 and restart {', '.join(f'n{node + 1}' for node in self.nodes)}"
