# SPDX-License-Identifier: Apache-2.0
"""Tries a statement on the oracle and undoes it, to learn whether its outcome is well defined.

PostgreSQL checks row by row and reports the first violation that it meets. Tidemark checks the
result of the whole statement. They must agree only if all violations have one SQLSTATE, and if one
of them remains at the end of the statement. So a trial drops each constraint that the statement
violates until the statement succeeds, and then expects that they cannot be added again.

An upsert that names a key twice and also violates a constraint may fail with either error. If
PostgreSQL meets the repeated key first, the trial finds the violations that this error hides.
"""

import contextlib
import re

import answers
import psycopg

from relational.schema import FOREIGN_KEY, KEYS, PRIMARY_KEY, REPLACING, UNIQUE_INDEX, prefix
from relational.statements import NO_ROW, has_no_row

NOT_NULL_VIOLATION, UNIQUE_VIOLATION, SEQUENCE_EXHAUSTED = "23502", "23505", "2200H"
PENDING_CHECKS = "55006"  # PostgreSQL alters no table whose deferred checks have not run
NOT_SENT = (None, "57014")  # psycopg cannot give a value the type of its column
RELAXED_MAX = 4
REPEATED_KEY, CHECK_VIOLATION = "21000", "23514"
ROW_ERRORS = (REPEATED_KEY, NOT_NULL_VIOLATION, UNIQUE_VIOLATION, CHECK_VIOLATION)
# Reports the number of each row that is proposed for a table, and skips the rows with some numbers.
SKIPPING = """
    SET LOCAL model.proposed = 0;
    CREATE FUNCTION skip_proposed() RETURNS trigger LANGUAGE plpgsql AS $$
    DECLARE n int := current_setting('model.proposed')::int + 1;
    BEGIN
        PERFORM set_config('model.proposed', n::text, true);
        RAISE INFO 'proposed row %', n;
        RETURN CASE WHEN n <> ALL (ARRAY{skipped}::int[]) THEN NEW END;
    END $$;
    CREATE TRIGGER skip_proposed BEFORE INSERT ON {table}
        FOR EACH ROW EXECUTE FUNCTION skip_proposed()"""


class Undefined(Exception):
    """Two correct servers may differ in the outcome of the statement."""


class Trial:
    def __init__(self, h, step):
        self.h, self.step = h, step
        self.oracle, self.connection = h.oracle, h.oracle.connection
        self.commits = self.oracle.status() == "IDLE"
        self.setting = self.oracle.setting_of(h.sequences())
        self.has_drawn = False
        self.results = None

    @contextlib.contextmanager
    def undone(self):
        self.connection.execute("BEGIN" if self.commits else "SAVEPOINT trial")
        try:
            yield
        finally:
            self.connection.execute("ROLLBACK" if self.commits else
                                    "ROLLBACK TO trial; RELEASE trial")
            self.has_drawn = self.oracle.setting_of(self.h.sequences()) != self.setting
            if self.has_drawn:
                self.connection.execute(self.setting)

    def error_of(self, text, send=psycopg.Cursor.execute):
        try:
            self.results = send(self.connection.cursor(), answers.dialect(text, postgres=True))
            if self.commits:
                self.connection.execute("SET CONSTRAINTS ALL IMMEDIATE")
        except psycopg.Error as error:
            if error.sqlstate in (PENDING_CHECKS, *NOT_SENT):
                raise Undefined from error
            return error
        return None

    def runs_update_action(self, key):
        return (re.search("UPDATE|DELETE|EXECUTE", self.step.text)
                and re.search("ON UPDATE (CASCADE|SET)", key.definition))

    def hides_violations(self, unique):
        """Its foreign keys go with it. Tidemark runs their actions, and checks MATCH FULL, before
        it checks the key."""
        return any(self.runs_update_action(key)
                   or (key.parent is table and "MATCH FULL" in key.definition)
                   for table in self.h.relations() for key in table.having(FOREIGN_KEY)
                   if set(key.parent_columns) == set(unique.columns))

    def relaxation(self, error):
        """The statements that remove the violated constraint and add it again."""
        where = error.diag
        table = next((t for t in self.h.relations() if t.name == where.table_name), None)
        if table is None:
            raise Undefined
        alter = f"ALTER TABLE {table.name}"
        if error.sqlstate == NOT_NULL_VIOLATION:
            column = f"{alter} ALTER {where.column_name}"
            keys = "".join(f"{alter} DROP CONSTRAINT IF EXISTS {key.name} CASCADE;"
                           for key in table.having(PRIMARY_KEY)
                           if table.named([where.column_name])[0] in key.columns)
            return (f"{keys} {column} DROP IDENTITY IF EXISTS; {column} DROP NOT NULL",
                    f"{column} SET NOT NULL")
        (violated,) = (k for k in table.constraints if k.name == where.constraint_name)
        if violated.kind in KEYS and self.hides_violations(violated):
            raise Undefined
        if violated.parent is table and self.runs_update_action(violated):
            raise Undefined  # PostgreSQL may check a row before the action has changed it
        if violated.kind == UNIQUE_INDEX:
            return f"DROP INDEX {violated.name} CASCADE", violated.definition
        return (f"{alter} DROP CONSTRAINT {violated.name} CASCADE",
                f"{alter} ADD {violated.definition.removesuffix('NOT VALID')}")

    def expect_lasting(self, first):
        error, relaxations = first, []
        for _ in range(RELAXED_MAX):
            relaxations.append(self.relaxation(error))
            removals, additions = map(";".join, zip(*relaxations))
            with self.undone():
                if self.error_of(removals):
                    raise Undefined
                error = self.error_of(self.step.text, self.step.send)
                last = error or self.error_of(additions)
            if last is None or last.sqlstate != first.sqlstate:
                break
            if error is None:
                return
        raise Undefined

    def expect_only_exhaustion(self):
        with self.undone():
            cycles = "".join(f"ALTER SEQUENCE {name} CYCLE;" for name in self.h.sequences())
            if self.error_of(cycles) or self.error_of(self.step.text, self.step.send):
                raise Undefined

    def expect_alone(self, first):
        if self.step.parts is None:
            raise Undefined
        for text in self.step.parts:
            with self.undone():
                error = self.error_of(text)
            if error and error.sqlstate != first.sqlstate:
                raise Undefined

    def upserted_table(self):
        text = self.step.text
        if text.startswith("EXECUTE"):
            (text,) = self.connection.execute("SELECT statement FROM pg_prepared_statements"
                                              " WHERE name = %s", [text.split()[1]]).fetchone()
        return re.findall(r"INSERT INTO (\w+)", text)[-1]  # a staged upsert has two

    def upsert_without(self, skipped):
        """Returns the upsert's SQLSTATE or None, and the number of the last row that it reached."""
        table, numbers = self.upserted_table(), []

        def note(notice):
            numbers.extend(map(int, re.findall(r"^proposed row (\d+)", notice.message_primary)))
        with self.undone():
            self.connection.execute(SKIPPING.format(table=table, skipped=skipped))
            self.connection.add_notice_handler(note)
            try:
                self.step.send(self.connection.cursor(),
                               answers.dialect(self.step.text, postgres=True))
            except psycopg.Error as error:
                return error.sqlstate, numbers[-1]
            finally:
                self.connection.remove_notice_handler(note)
        return None, numbers[-1]

    def hidden_violations(self):
        """The SQLSTATEs of the constraints that an upsert with a repeated key violates. Each round
        leaves out one more failing row."""
        states, skipped = set(), []
        while True:
            state, number = self.upsert_without(skipped)
            states.add(state)
            if state not in ROW_ERRORS or number in skipped:
                return sorted(state for state in states if state and state.startswith("23"))
            skipped.append(number)

    def sqlstate(self):
        """NO_ROW or None if the statement succeeds. Sets its alternatives. Raises Undefined."""
        with self.undone():
            error = self.error_of(self.step.text, self.step.send)
        if self.has_drawn and not self.step.is_ordered:
            raise Undefined  # which row gets which value
        if error is None:
            return NO_ROW if has_no_row(self.results) else None
        if error.sqlstate == UNIQUE_VIOLATION and prefix(error.diag.table_name) == REPLACING:
            raise Undefined  # the time-series histories have the rules for duplicates
        if error.diag.source_function == "RevalidateCachedQuery":
            raise Undefined  # for PostgreSQL, another length is another result type
        self.expect_alone(error)
        if error.sqlstate == SEQUENCE_EXHAUSTED:
            self.expect_only_exhaustion()
        elif error.sqlstate.startswith("23") and not self.step.is_definition():
            self.expect_lasting(error)
        elif error.diag.source_function == "ExecOnConflictUpdate":  # a repeated key
            self.step.alternatives = tuple((state, REPEATED_KEY)
                                           for state in self.hidden_violations())
        return error.sqlstate
