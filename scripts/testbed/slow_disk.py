# SPDX-License-Identifier: Apache-2.0
"""Delays the syncs of any program, also one that is written in Go.

    disk = SlowDisk(f"{folder}/n1.delay")
    subprocess.Popen([*disk.launcher(), "tidemarkd", ...])
    with disk.slowed(1.5):    # or HANG
        ...

The launcher installs a seccomp filter and executes the program, which keeps its process id. The
filter hands each sync to a child process, which lets the kernel carry it out after the delay.
Plain writes and reads are not delayed. It needs Linux 5.19, and no privilege.
"""

import contextlib
import ctypes
import fcntl
import math
import os
import pathlib
import platform
import select
import signal
import struct
import sys
import time
from collections.abc import Iterator

HANG = math.inf
POLL_SECONDS = 0.01  # how soon a held sync notices a new delay

# The numbers of seccomp, of pwritev2, and of fsync, fdatasync and sync_file_range.
CALLS = {"x86_64": (317, 328, (74, 75, 277)), "aarch64": (277, 287, (82, 83, 84))}
# From linux/filter.h, linux/prctl.h and linux/seccomp.h.
LOAD, JUMP_IF_EQUAL, JUMP_IF_SET, RETURN = 0x20, 0x15, 0x45, 0x06
NUMBER_OFFSET, SIXTH_ARGUMENT_OFFSET = 0, 56
ALLOW, NOTIFY = 0x7FFF0000, 0x7FC00000
SET_NO_NEW_PRIVS, SET_MODE_FILTER = 38, 1
NEW_LISTENER, WAIT_KILLABLE = 1 << 3, 1 << 5
RECEIVE, SEND, NOTIFICATION_SIZE, CONTINUE = 0xC0502100, 0xC0182101, 80, 1


class SlowDisk:
    """The disk of every process that launcher() starts. The file 'path' holds its delay."""

    def __init__(self, path: str) -> None:
        self.path = pathlib.Path(path)
        self.set_delay(0)

    def launcher(self) -> list[str]:
        return [sys.executable, "-BIS", __file__, str(self.path)]

    def set_delay(self, seconds: float) -> None:
        """Also applies to the syncs that are waiting."""
        draft = self.path.with_suffix(".draft")
        draft.write_text(str(seconds))
        draft.replace(self.path)

    @contextlib.contextmanager
    def slowed(self, seconds: float) -> Iterator[None]:
        self.set_delay(seconds)
        try:
            yield
        finally:
            self.set_delay(0)


def install_filter() -> int:
    """Returns the descriptor on which the syncs of this process arrive."""
    seccomp, pwritev2, syncs = CALLS[platform.machine()]
    # A jump gives the instructions to skip if its test holds, and if it does not.
    program = [
        (LOAD, 0, 0, NUMBER_OFFSET),
        *((JUMP_IF_EQUAL, len(syncs) - i + 3, 0, call) for i, call in enumerate(syncs)),
        (JUMP_IF_EQUAL, 0, 2, pwritev2),
        (LOAD, 0, 0, SIXTH_ARGUMENT_OFFSET),
        (JUMP_IF_SET, 1, 0, os.RWF_DSYNC | os.RWF_SYNC),
        (RETURN, 0, 0, ALLOW),
        (RETURN, 0, 0, NOTIFY),
    ]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in program))
    libc = ctypes.CDLL(None, use_errno=True)
    libc.prctl(SET_NO_NEW_PRIVS, *map(ctypes.c_ulong, (1, 0, 0, 0)))
    # Without WAIT_KILLABLE, each signal would begin the delay again.
    listener = int(libc.syscall(seccomp, SET_MODE_FILTER, NEW_LISTENER | WAIT_KILLABLE,
                                struct.pack("HP", len(program), ctypes.addressof(code))))
    if listener < 0:
        sys.exit(f"slow_disk: seccomp: {os.strerror(ctypes.get_errno())}; it needs Linux 5.19")
    return listener


def hold_syncs(listener: int, program: int, path: pathlib.Path) -> None:
    """Returns when the process of the descriptor 'program' has ended."""
    held: dict[int, float] = {}  # the time of each sync's arrival, by its id
    timeout = None
    while program not in (ready := select.select([listener, program], [], [], timeout)[0]):
        if ready:
            notification = bytearray(NOTIFICATION_SIZE)
            with contextlib.suppress(FileNotFoundError):  # a signal has interrupted the call
                fcntl.ioctl(listener, RECEIVE, notification)
                held[struct.unpack_from("Q", notification)[0]] = time.monotonic()
        due = time.monotonic() - float(path.read_text())
        for call in [call for call, arrival in held.items() if arrival <= due]:
            del held[call]
            with contextlib.suppress(FileNotFoundError):  # the thread has been killed
                fcntl.ioctl(listener, SEND, struct.pack("QqiI", call, 0, 0, CONTINUE))
        timeout = min(POLL_SECONDS, min(held.values()) - due) if held else None


def launch(path: str, command: list[str]) -> None:
    listener, program = install_filter(), os.pidfd_open(os.getpid())
    if os.fork() == 0:
        signal.signal(signal.SIGINT, signal.SIG_IGN)  # the program still syncs while it stops
        hold_syncs(listener, program, pathlib.Path(path))
    else:
        for number in (signal.SIGPIPE, signal.SIGXFSZ):  # Python ignores them
            signal.signal(number, signal.SIG_DFL)
        os.execvp(command[0], command)


if __name__ == "__main__":
    launch(sys.argv[1], sys.argv[2:])
