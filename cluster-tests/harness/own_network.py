# SPDX-License-Identifier: Apache-2.0
"""A network namespace for one test file, with an address beyond loopback and no way out."""

import os
import subprocess
import sys

OUTSIDE = "192.0.2.1"  # a connection to this address also comes from it
MARK = "TEST_HAS_OWN_NETWORK"


def enter() -> None:
    """Runs this process again in a new namespace. Where that is not allowed, the test ends."""
    if MARK in os.environ:
        return
    unshare = ["unshare", "--map-root-user", "--net"]
    if subprocess.run([*unshare, "true"], check=False).returncode != 0:
        print("skipped: this user cannot create a network namespace")
        sys.exit(0)
    setup = f'PATH=$PATH:/usr/sbin; ip link set lo up; ip address add {OUTSIDE} dev lo; exec "$@"'
    os.execvpe(unshare[0], [*unshare, "sh", "-ec", setup, "sh", sys.executable, *sys.orig_argv[1:]],
               os.environ | {MARK: "1", "no_proxy": "*"})
