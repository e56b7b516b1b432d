# SPDX-License-Identifier: Apache-2.0
"""Runs the client-side tests of the last release: released_tests.py PROGRAMS [ctest options]

The release's Python tests stand for the programs that users have written, and must pass with
today's programs. DIFFERENCES has the only edits to them, each with its cause.
"""

import os
import pathlib
import re
import subprocess
import sys
import tempfile

from harness import ROOT, take_programs
from harness.upgrade_cluster import COMMIT, execute

# C programs, and tests of the release's own pages, images, file formats and upgrades.
EXCLUDED = (r"^cluster\.(cluster-tests|life|tls.failover|upgrade|docker|console|demo|"
            r"manual.(readme|tutorial|metrics))")
# The end of a file's path, a pattern and its replacement.
DIFFERENCES = [
]


def prepare(folder, programs):
    execute("git", "-C", ROOT, "archive", f"--output={folder}/source.tar", COMMIT)
    execute("tar", "-xf", folder / "source.tar", "-C", folder)
    for name, pattern, replacement in DIFFERENCES:
        (path,) = (folder / "cluster-tests").rglob(name)
        text, count = re.subn(pattern, replacement, path.read_text())
        assert count > 0, f"{name} lacks {pattern}"
        path.write_text(text)
    (folder / "build/dev").mkdir(parents=True)
    (folder / "build/dev/bin").symlink_to(programs)
    execute("cmake", "-S", folder, "--preset", "dev")


def main():
    programs = take_programs()
    del os.environ["PYTHONPATH"]  # the release has its own harness
    os.environ["TIDEMARK_INSECURE"] = "true"  # the upgrade step for users without TLS
    with tempfile.TemporaryDirectory(prefix="tidemark-release-") as folder:
        prepare(pathlib.Path(folder), programs)
        return subprocess.call(
            ["ctest", "--preset", "dev", "-L", "^cluster$", "-LE", "nightly", "-E", EXCLUDED,
             "--parallel", str(2 * os.cpu_count()), *sys.argv[1:]], cwd=folder)


if __name__ == "__main__":
    sys.exit(main())
