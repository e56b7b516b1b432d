# SPDX-License-Identifier: Apache-2.0
"""A shell command of the nightly run, which can be stopped with all its processes."""

import contextlib
import os
import shutil
import signal
import subprocess
import tempfile
import time
from typing import TextIO

POLL_SECONDS = 0.05
CLEANUP_SECONDS = 30
SHOWN_LINES_MAX = 60


class Failed(Exception):
    """The arguments are a reason of one line and, if there is any, the output to show."""


class Job(contextlib.AbstractContextManager["Job"]):
    """Starts at once. close() appends the output to the log."""

    def __init__(self, command: str, log: TextIO) -> None:
        self.command = command
        self.log = log
        self.started = time.monotonic()
        self.folder = tempfile.mkdtemp(prefix="night-")
        os.chmod(self.folder, 0o1777)  # PostgreSQL runs as another user
        with open(f"{self.folder}/output", "ab") as output:
            self.process = subprocess.Popen(
                command, shell=True, stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                start_new_session=True,
                env={**os.environ, "TMPDIR": self.folder, "PYTHONUNBUFFERED": "1"})

    def seconds(self) -> float:
        return time.monotonic() - self.started

    def is_running(self) -> bool:
        return self.process.poll() is None

    def output(self) -> str:
        with open(f"{self.folder}/output", errors="replace") as file:
            return file.read()

    def failure(self, reason: str) -> Failed:
        return Failed(reason, f"$ {self.command}", *self.output().splitlines()[-SHOWN_LINES_MAX:])

    def check_status(self) -> None:
        if self.process.wait() != 0:
            raise self.failure(f"exit status {self.process.returncode}")

    def stop(self) -> None:
        """The tests get time to remove their containers."""
        deadline = time.monotonic() + CLEANUP_SECONDS
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGTERM)
            while time.monotonic() < deadline:
                self.process.poll()
                os.killpg(self.process.pid, signal.SIGCONT)  # a test may have paused a node
                time.sleep(POLL_SECONDS)
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()

    def close(self) -> None:
        """The files that a failed test has kept stay."""
        status = self.process.poll()
        if status is None:
            self.stop()
        ending = "stopped" if status is None else f"exit status {status}"
        print(f"$ {self.command}\n{self.output()}[{ending} after {self.seconds():.0f} s]",
              file=self.log, flush=True)
        if not status or os.listdir(self.folder) == ["output"]:
            shutil.rmtree(self.folder, ignore_errors=True)

    def __exit__(self, *_: object) -> None:
        self.close()
