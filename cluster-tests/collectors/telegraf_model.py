# SPDX-License-Identifier: Apache-2.0
"""Behaves as the output postgresql of Telegraf 1.39 with docker/collectors/postgresql.conf.

It has that output's order of statements, its caches of columns and series, and its reactions to
errors. With one connection, a batch is one transaction, and a rollback leaves the caches wrong.
With a pool, the DDL, the tags and the rows each commit separately.
"""

import collections
import contextlib
from collections.abc import Iterator
from typing import Any

import psycopg

Steps = Iterator[str]  # yields each statement before it is sent
Values = collections.Counter[tuple[int, str]]  # by series and column
ATTEMPTS_MAX = 5
TYPES = {"time": "timestamp", "tag_id": "bigint", "host": "text"}


def is_repeated(error: psycopg.Error) -> bool:
    state = error.sqlstate or ""
    return (state.startswith(("25", "53", "57", "40P01", "42701", "42P07"))
            and state not in ("57014", "57P04"))


class Agent:
    def __init__(self, dsn: str, number: int, is_pooled: bool, has_hypertables: bool) -> None:
        """'number' gives the agent its own tables and its own advisory lock."""
        self.dsn, self.number, self.table = dsn, number, f"m{number}"
        self.is_pooled, self.has_hypertables = is_pooled, has_hypertables
        self.columns: dict[str, set[str]] = collections.defaultdict(set)
        self.series: set[int] = set()
        self.trusts_open_ddl = False
        self.sent: Values = collections.Counter()
        self.states: list[str | None] = []  # of all errors
        self.is_in_block = False
        self.connect()

    def connect(self) -> None:
        self.connection = psycopg.connect(self.dsn, autocommit=True, application_name="telegraf")

    def disconnect(self) -> None:
        self.connection.close()

    def send(self, text: str, row: list[object] | None = None) -> Steps:
        if self.connection.closed and not self.is_in_block:
            self.connect()
        yield text
        try:
            self.cursor = self.connection.cursor()
            if row is None:
                self.cursor.execute(text)
                return
            with self.cursor.copy(text) as copy:
                copy.write_row(row)
        except psycopg.Error as error:
            self.states.append(error.sqlstate)
            raise

    def block(self, body: Steps) -> Steps:
        is_nested = self.is_in_block
        yield from self.send("SAVEPOINT s" if is_nested else "BEGIN")
        self.is_in_block = True
        try:
            try:
                yield from body
            except psycopg.Error:
                with contextlib.suppress(psycopg.Error):
                    yield from self.send("ROLLBACK TO s" if is_nested else "ROLLBACK")
                raise
            yield from self.send("RELEASE s" if is_nested else "COMMIT")
        finally:
            self.is_in_block = is_nested

    def copy(self, table: str, row: dict[str, object]) -> Steps:
        yield from self.send(f"COPY {table} ({', '.join(row)}) FROM STDIN", list(row.values()))

    def read_columns(self, table: str, into: set[str]) -> Steps:
        yield from self.send("SELECT column_name FROM information_schema.columns"
                             f" WHERE table_schema = 'public' AND table_name = '{table}'")
        into.clear()
        into.update(name for name, in self.cursor)

    def definitions(self, table: str, names: list[str]) -> list[str]:
        columns = [f"{name} {TYPES.get(name, 'float8')}" for name in names]
        if self.columns[table]:
            return [f"ALTER TABLE {table} ADD COLUMN IF NOT EXISTS {c}" for c in columns]
        if table != self.table:
            return [f"CREATE TABLE {table} ({', '.join(columns)}, PRIMARY KEY (tag_id))",
                    f"COMMENT ON COLUMN {table}.host IS 'tag'"]
        more = [f"SELECT create_hypertable('{table}', 'time')",
                f"ALTER TABLE {table} SET (timescaledb.compress,"
                " timescaledb.compress_segmentby = 'tag_id')"]
        return [f"CREATE TABLE {table} ({', '.join(columns)})",
                *(text if self.has_hypertables else "SELECT" for text in more)]

    def fit(self, table: str, row: dict[str, object]) -> Steps:
        """Adds the row's columns to the table. After an error, it removes them from the row."""
        known = self.columns[table]
        omitted: list[str] = []

        def define() -> Steps:
            yield from self.send(f"SELECT pg_advisory_xact_lock({self.number})")
            omitted.clear()
            yield from self.read_columns(table, known)
            omitted.extend(name for name in row if name not in known)
            for text in self.definitions(table, omitted):
                yield from self.send(text)
            yield from self.read_columns(table, set())

        try:
            if row.keys() - known:
                yield from self.read_columns(table, known)
            omitted.extend(row.keys() - known)
            if omitted:
                yield from self.block(define())
                known.update(row)
                self.trusts_open_ddl = self.is_in_block
        except psycopg.Error as error:
            if is_repeated(error) or "tag_id" in omitted:
                raise
            for name in omitted:
                del row[name]

    def store_tags(self, tags: dict[str, object]) -> Steps:
        table = f"{self.table}_tag"
        yield from self.send(f"CREATE TEMP TABLE {table}_temp (LIKE {table}) ON COMMIT DROP")
        yield from self.copy(f"{table}_temp", tags)
        yield from self.send(f"INSERT INTO {table} SELECT * FROM {table}_temp ORDER BY tag_id"
                             " ON CONFLICT (tag_id) DO NOTHING")

    def store(self, series: int, fields: str) -> Steps:
        tags = {"tag_id": series, "host": "h"}
        row = {"time": "2024-01-01", "tag_id": series, **dict.fromkeys(fields, 1)}
        self.is_storing = True
        yield from self.fit(f"{self.table}_tag", tags)
        yield from self.fit(self.table, row)
        if series not in self.series:
            with contextlib.suppress(psycopg.Error):
                yield from self.block(self.store_tags(tags))
                self.series.add(series)
        yield from self.copy(self.table, row)
        self.is_storing = False

    def write(self, series: int, fields: str) -> Steps:
        """Writes a batch of one row, with a field for each letter."""
        self.sent.update((series, name) for name in ("host", *fields))
        for _ in range(ATTEMPTS_MAX):
            self.is_storing = self.trusts_open_ddl = False
            try:
                steps = self.store(series, fields)
                yield from steps if self.is_pooled else self.block(steps)
                return
            except psycopg.Error as error:
                if self.is_storing and not is_repeated(error):
                    return  # the batch is dropped

    def stored(self, connection: psycopg.Connection[Any]) -> Values:
        values: Values = collections.Counter()
        for table in self.table, f"{self.table}_tag":
            with contextlib.suppress(psycopg.errors.UndefinedTable):
                for row, in connection.execute(f"SELECT to_json(r) FROM {table} r"):
                    values.update((row["tag_id"], name) for name, value in row.items()
                                  if value is not None and name not in ("time", "tag_id"))
        return values
