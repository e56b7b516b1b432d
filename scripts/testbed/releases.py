# SPDX-License-Identifier: Apache-2.0
"""Reads scripts/releases.txt."""

import pathlib


def last_release() -> tuple[str, str]:
    """Its version and its commit."""
    path = pathlib.Path(__file__).resolve().parents[1] / "releases.txt"
    version, commit = path.read_text().splitlines()[-1].split()
    return version, commit
