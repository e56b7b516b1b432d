# SPDX-License-Identifier: Apache-2.0
"""A virtual machine in QEMU, on an image from make-image.

The guest can open no connection to the outside. The host reaches it through free loopback ports.
A power cut loses the page cache. Each boot also puts a new qcow2 overlay on the data disks, so
a cut can lose the first write to a block unless the guest has flushed the disk.
"""

import pathlib
import subprocess
import time
import unittest
from collections.abc import Callable, Sequence

from nodes import Failure, free_ports

WAIT_SECONDS = 600  # The processor is emulated, and the host may be busy.
DISK_SIZE = "2G"
SSH_PORT = 22
PACKAGE = "/root/tidemark.deb"


def wait(what: str, condition: Callable[[], object]) -> None:
    end = time.monotonic() + WAIT_SECONDS
    while not condition():
        if time.monotonic() > end:
            raise Failure(f"waited {WAIT_SECONDS} s for {what}")
        time.sleep(0.5)


class Guest:
    """A data disk appears as /dev/disk/by-id/virtio-NAME. 'forwards' maps the guest's ports to
    those of the host."""

    def __init__(self, image: pathlib.Path, folder: pathlib.Path, disks: Sequence[str],
                 ports: Sequence[int]) -> None:
        self.image = image
        self.folder = folder
        self.disks = disks
        self.forwards = dict(zip([SSH_PORT, *ports], free_ports(1 + len(ports), self)))
        self.qemu: subprocess.Popen[bytes] | None = None
        self.create_overlay("root", str(image / "root.img"))
        for disk in disks:
            self.qemu_img("create", f"{disk}.img", DISK_SIZE)

    def qemu_img(self, command: str, *arguments: str) -> None:
        subprocess.run(["qemu-img", command, "-q", *arguments], cwd=self.folder, check=True,
                       timeout=WAIT_SECONDS)

    def create_overlay(self, disk: str, backing: str) -> None:
        self.qemu_img("create", "-f", "qcow2", "-o", "cluster_size=4096", "-b", backing,
                      "-F", "raw", f"{disk}.qcow2")

    def boot(self) -> None:
        for disk in self.disks:
            if (self.folder / f"{disk}.qcow2").exists():
                self.qemu_img("commit", f"{disk}.qcow2")
            self.create_overlay(disk, f"{disk}.img")
        forwards = "".join(f",hostfwd=tcp:127.0.0.1:{outer}-:{inner}"
                           for inner, outer in self.forwards.items())
        command = ["qemu-system-x86_64", "-nodefaults", "-accel", "tcg", "-m", "2G",
                   "-display", "none", "-serial", "file:console", "-device", "virtio-rng-pci",
                   "-kernel", str(self.image / "vmlinuz"),
                   "-initrd", str(self.image / "initrd.img"),
                   # On a busy host, the kernel's test of its timer can fail.
                   "-append", "root=/dev/vda rw console=ttyS0 quiet no_timer_check",
                   "-nic", f"user,model=virtio-net-pci,restrict=on,ipv6=off{forwards}"]
        for disk in ["root", *self.disks]:
            # A flush ends in the host's page cache, which outlives QEMU.
            command += ["-drive", f"file={disk}.qcow2,id={disk},if=none,cache=unsafe",
                        "-device", f"virtio-blk-pci,drive={disk},serial={disk}"]
        console = self.folder / "console"
        console.write_text("")
        self.qemu = subprocess.Popen(command, cwd=self.folder, stdin=subprocess.DEVNULL)
        try:
            wait("the guest to boot", lambda: self.succeeds("true"))
        except Failure as error:
            raise Failure(f"{error}\n{console.read_text(errors='replace')[-3000:]}") from None

    def cut_power(self) -> None:
        if self.qemu is not None:
            self.qemu.kill()
            self.qemu.wait()

    def reboot(self) -> None:
        assert self.qemu is not None
        self.ssh("systemctl poweroff")  # The connection may end before the command does.
        self.qemu.wait(WAIT_SECONDS)
        self.boot()

    def ssh(self, script: str, data: bytes = b"") -> subprocess.CompletedProcess[bytes]:
        if self.qemu is None or self.qemu.poll() is not None:
            raise Failure("QEMU is not running")
        # The commands share one connection, which ends with QEMU.
        options = ["BatchMode=yes", "IdentitiesOnly=yes", "IdentityAgent=none", "LogLevel=error",
                   "StrictHostKeyChecking=accept-new", "UserKnownHostsFile=known-hosts",
                   "ConnectTimeout=10", "ControlMaster=auto", "ControlPersist=yes",
                   f"ControlPath={self.folder}/ssh-{self.qemu.pid}"]
        return subprocess.run(
            ["ssh", "-F", "none", *(f"-o{option}" for option in options),
             "-i", self.image / "key", "-p", str(self.forwards[SSH_PORT]), "root@127.0.0.1",
             f"set -eo pipefail\n{script}"],
            cwd=self.folder, input=data, capture_output=True, timeout=WAIT_SECONDS)

    def succeeds(self, script: str) -> bool:
        return self.ssh(script).returncode == 0

    def run(self, script: str, data: bytes = b"") -> str:
        """Runs a bash script as root and returns its output. Every command must succeed."""
        done = self.ssh(script, data)
        if done.returncode != 0:
            journal = self.ssh("journalctl --lines=30 --unit='tidemark*'").stdout
            output = (done.stdout + done.stderr + journal).decode(errors="replace")
            raise Failure(f"exit status {done.returncode} of: {script}\n{output}")
        return done.stdout.decode().strip()

    def write(self, path: str, data: bytes) -> None:
        self.run(f"install -D -m 644 /dev/stdin {path}", data)


class GuestTest(unittest.TestCase):
    """All tests share one running guest, in which main.py has installed the package."""

    guest: Guest
    programs: pathlib.Path  # those of the package, for clients on the host
