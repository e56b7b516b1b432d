# SPDX-License-Identifier: Apache-2.0
"""A PostgreSQL server of Debian's package, for tests and benchmarks to compare with.

    with Postgres(settings={"fsync": "off"}) as server:
        psycopg.connect(server.dsn)

It listens on a free loopback port, has the locale C.UTF-8 and the time zone UTC, and keeps its
files in a temporary folder. PostgreSQL refuses to run as root, so root runs it as "nobody".
"""

import contextlib
import glob
import os
import pwd
import secrets
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Iterator
from typing import Any

from nodes import WAIT_SECONDS, Failure, free_ports, tail

USER = "tester"


def program_folder() -> str | None:
    """The folder with the programs of the newest installed server; None if there is none."""
    found = glob.glob("/usr/lib/postgresql/*/bin/postgres")
    newest = max(found, key=lambda path: float(path.split("/")[-3]), default=None)
    return newest and os.path.dirname(newest)


class Postgres:
    def __init__(self, settings: dict[str, str] | None = None, parent: str | None = None) -> None:
        """The folder is made in 'parent', which all users must be able to enter."""
        programs = program_folder()
        if programs is None:
            raise Failure("PostgreSQL is not installed: run scripts/setup")
        self.programs = programs
        self.settings = settings or {}
        self.parent = parent
        self.port = free_ports(1, self)[0]
        self.password = secrets.token_hex(16)
        self.dsn = (f"host=127.0.0.1 port={self.port} user={USER} password={self.password}"
                    " dbname=postgres")
        self.folder = ""
        self.primary_dsn: str | None = None  # of a standby
        self.process: subprocess.Popen[bytes] | None = None

    def __enter__(self) -> "Postgres":
        self.folder = tempfile.mkdtemp(prefix="tidemark-postgres-", dir=self.parent)
        try:
            self.start()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        if self.process is not None:
            self.process.send_signal(signal.SIGQUIT)  # also ends its children, without a checkpoint
            self.process.wait(WAIT_SECONDS)
            self.process = None
        shutil.rmtree(self.folder)

    def query(self, text: str) -> str:
        return subprocess.run([f"{self.programs}/psql", "-XAtq", "-c", text, self.dsn], check=True,
                              capture_output=True, text=True, timeout=WAIT_SECONDS).stdout.strip()

    @contextlib.contextmanager
    def synchronous_standby(self, port: int | None = None) -> Iterator["Postgres"]:
        """While it runs, a commit waits until the standby has synced it.

        The standby connects to 'port', which may be that of a proxy."""
        standby = Postgres(self.settings, self.parent)
        standby.primary_dsn = f"{self.dsn} port={port or self.port}"
        with standby:
            self.query("ALTER SYSTEM SET synchronous_standby_names = '*'")
            self.query("SELECT pg_reload_conf()")
            deadline = time.monotonic() + WAIT_SECONDS
            while self.query("SELECT sync_state FROM pg_stat_replication") != "sync":
                if time.monotonic() > deadline:
                    raise Failure("PostgreSQL's standby did not become synchronous")
                time.sleep(0.05)
            yield standby

    def start(self) -> None:
        data, log, secret = (os.path.join(self.folder, name) for name in ("data", "log", "secret"))
        with open(secret, "w") as file:
            file.write(self.password)
        how: dict[str, Any] = {"cwd": self.folder, "env": {}, "stdin": subprocess.DEVNULL}
        if os.geteuid() == 0:
            nobody = pwd.getpwnam("nobody")
            how.update(user=nobody.pw_uid, group=nobody.pw_gid, extra_groups=[])
            for path in (self.folder, secret):
                os.chown(path, nobody.pw_uid, nobody.pw_gid)
        settings = {"listen_addresses": "127.0.0.1", "port": str(self.port), "timezone": "UTC",
                    "unix_socket_directories": "", **self.settings}
        with open(log, "ab") as output:
            how.update(stdout=output, stderr=output)
            create = [f"{self.programs}/initdb", "--no-sync", "--locale=C.UTF-8", "--encoding=UTF8",
                      "--auth=scram-sha-256", f"--username={USER}", f"--pwfile={secret}", data]
            if self.primary_dsn is not None:
                create = [f"{self.programs}/pg_basebackup", "--no-sync", "--checkpoint=fast",
                          "--write-recovery-conf", "-d", self.primary_dsn, "-D", data]
            if subprocess.call(create, **how) != 0:
                raise Failure(f"{os.path.basename(create[0])} failed:\n{tail(log)}")
            self.process = subprocess.Popen(
                [f"{self.programs}/postgres", "-D", data,
                 *(f"--{name}={value}" for name, value in settings.items())], **how)
        deadline = time.monotonic() + WAIT_SECONDS
        while subprocess.call([f"{self.programs}/pg_isready", "--quiet", "-d", self.dsn]) != 0:
            if self.process.poll() is not None or time.monotonic() > deadline:
                raise Failure(f"PostgreSQL did not start:\n{tail(log)}")
            time.sleep(0.05)
