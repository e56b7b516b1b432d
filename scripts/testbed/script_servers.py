# SPDX-License-Identifier: Apache-2.0
"""The two servers on which a SQL script plays. Each begins with the superuser "tester" and the
empty database "d"."""

import dataclasses
import pathlib
import select
import subprocess
import tempfile
import time
from typing import Any, Protocol

WAIT_SECONDS = 60


class Mismatch(Exception):
    """A step cannot be played, or its outcome is not the expected one."""


@dataclasses.dataclass
class Outcome:
    types: list[str] = dataclasses.field(default_factory=list)
    rows: list[list[str | None]] = dataclasses.field(default_factory=list)
    tags: list[str] = dataclasses.field(default_factory=list)  # of statements without a result
    reports: list[str] = dataclasses.field(default_factory=list)  # "ERROR 42P01 message hint"
    blocks: bool = False


class Server(Protocol):
    def connect(self, name: str, user: str, database: str) -> Outcome: ...
    def send(self, name: str, text: str) -> None: ...
    def wait(self, name: str, stops_at_lock: bool) -> Outcome: ...
    def control(self, verb: str, argument: str) -> Outcome: ...
    def close(self) -> None: ...


class OwnNode:
    """node/test/script_node.c describes the requests."""

    def __init__(self, program: str) -> None:
        self.program, self.seed = program, 0
        self.folder = tempfile.TemporaryDirectory(prefix="tidemark-script-")
        self.start()

    def start(self) -> None:
        self.seed += 1
        self.numbers: dict[str, int] = {}
        self.process = subprocess.Popen([self.program, self.folder.name, str(self.seed)],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.connect("main", "tester", "defaultdb")
        self.run("CREATE DATABASE d")
        self.run("CREATE USER tester SUPERUSER PASSWORD 'not checked here'")
        self.connect("main", "tester", "d")

    def stop(self) -> None:
        self.process.communicate()
        if self.process.returncode != 0:
            raise Mismatch(f"the node has ended with status {self.process.returncode}")

    def close(self) -> None:
        with self.folder:
            self.stop()

    def ask(self, verb: str, name: str = "main", first: str = "", second: str = "") -> Outcome:
        assert self.process.stdin and self.process.stdout
        number = self.numbers.setdefault(name, len(self.numbers))
        self.process.stdin.write(f"{verb}\0{number}\0{first}\0{second}\0".encode())
        self.process.stdin.flush()
        if not (size := self.process.stdout.readline()):
            raise Mismatch("the node has crashed")
        outcome = Outcome()
        lists = {"T": outcome.types, "C": outcome.tags, "M": outcome.reports}
        row: list[str | None] = []
        for item in self.process.stdout.read(int(size)).decode().split("\0")[:-1]:
            if item[0] in lists:
                lists[item[0]].append(item[1:])
            elif item == "R":
                outcome.rows.append(row)
                row = []
            elif item == "B":
                outcome.blocks = True
            else:
                row.append(item[1:] if item[0] == "V" else None)
        return outcome

    def run(self, text: str) -> None:
        self.send("main", text)
        outcome = self.wait("main", False)
        if outcome.blocks or any(report.startswith("ERROR") for report in outcome.reports):
            raise Mismatch(f"{text}: {outcome}")

    def connect(self, name: str, user: str, database: str) -> Outcome:
        return self.ask("connect", name, user, database)

    def send(self, name: str, text: str) -> None:
        self.ask("send", name, text)

    def wait(self, name: str, stops_at_lock: bool) -> Outcome:
        return self.ask("await", name, "lock" if stops_at_lock else "end")

    def control(self, verb: str, argument: str) -> Outcome:
        if verb == "replace":
            self.stop()
            self.start()
            return Outcome()
        if verb != "backup":
            return self.ask(verb, first=argument)
        self.run("CHECKPOINT")
        files = pathlib.Path(tempfile.mkdtemp(dir=self.folder.name), "tsdb")
        files.mkdir()
        self.ask(verb, first=str(files.parent), second=str(files))
        return Outcome(rows=[[f"nodelocal://1/{files.parent.name}"]])


class PostgresDatabase:
    """It removes all databases and roles that the script has created on the server."""

    def __init__(self, dsn: str) -> None:
        import psycopg  # the quick tier runs without it
        self.psycopg, self.dsn = psycopg, dsn
        self.admin = psycopg.connect(dsn, autocommit=True)
        self.connections: dict[str, Any] = {}
        self.outcomes: dict[str, Outcome] = {}
        self.admin.execute("CREATE DATABASE d")
        self.connect("main", "tester", "d")

    def close(self) -> None:
        for connection in self.connections.values():
            connection.close()
        for (text,) in self.admin.execute("""
                SELECT format('DROP DATABASE %I (FORCE)', datname) FROM pg_database
                    WHERE oid >= 16384
                UNION ALL SELECT format('DROP ROLE %I', rolname) FROM pg_roles WHERE oid >= 16384
                ORDER BY 1""").fetchall():
            self.admin.execute(text)
        self.admin.close()

    def connect(self, name: str, user: str, database: str) -> Outcome:
        if name in self.connections:
            self.connections.pop(name).close()
        sql = self.psycopg.sql
        try:
            if user != "tester":
                self.admin.execute(sql.SQL("ALTER ROLE {} PASSWORD {}").format(
                    sql.Identifier(user), self.admin.info.password))
            connection = self.psycopg.connect(self.dsn, user=user, dbname=database,
                                              client_encoding="UTF8")
        except self.psycopg.Error as error:  # libpq gives no SQLSTATE for a refused login
            raise Mismatch(str(error)) from error
        connection.add_notice_handler(lambda notice: self.report(name, notice))
        self.connections[name] = connection
        return Outcome()

    def report(self, name: str, d: Any) -> None:
        severity = d.severity_nonlocalized
        if severity is None:
            raise Mismatch("the connection is lost")
        self.outcomes[name].reports.append(
            f"{'ERROR' if severity == 'FATAL' else severity} {d.sqlstate} {d.message_primary}"
            f" {d.message_detail or ''} {d.message_hint or ''}")

    def send(self, name: str, text: str) -> None:
        self.outcomes[name] = Outcome()
        self.connections[name].pgconn.send_query(text.encode())

    def wait(self, name: str, stops_at_lock: bool) -> Outcome:
        link, deadline = self.connections[name].pgconn, time.monotonic() + WAIT_SECONDS
        while True:
            link.flush()
            link.consume_input()
            if not link.is_busy():
                if (result := link.get_result()) is None:
                    return self.outcomes[name]
                self.take(name, result)
            elif not select.select([link.socket], [], [], 0.005)[0] and (
                    time.monotonic() > deadline or stops_at_lock and self.admin.execute(
                        "SELECT unnest(pg_blocking_pids(%s))", [link.backend_pid]).fetchall()):
                return Outcome(blocks=True)

    def take(self, name: str, result: Any) -> None:
        outcome, status = self.outcomes[name], self.psycopg.pq.ExecStatus(result.status).name
        if status == "FATAL_ERROR":
            self.report(name, self.psycopg.errors.Diagnostic(result))
        elif status == "COMMAND_OK":
            outcome.tags.append(result.command_status.decode())
        elif status == "TUPLES_OK":
            columns = range(result.nfields)
            for oid in map(result.ftype, columns):
                # The script's own types have no name outside its transaction.
                outcome.types += self.admin.execute(
                    "SELECT format_type(%s, NULL)", [oid]).fetchall()[0]
            for row in range(result.ntuples):
                values = [result.get_value(row, column) for column in columns]
                outcome.rows.append([v if v is None else bytes(v).decode() for v in values])
        elif status != "EMPTY_QUERY":
            raise Mismatch("a script cannot copy from or to the client")

    def control(self, verb: str, argument: str) -> Outcome:
        raise Mismatch(f"PostgreSQL cannot play \\{verb}: add the line \\only tidemark")
