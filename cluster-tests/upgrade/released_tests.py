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
EXCLUDED = (r"^cluster\.(cluster-tests|life|tls.failover|upgrade|docker|console|demo|long-text|"
            r"manual.(readme|tutorial|metrics))")
# The end of a file's path, a pattern and its replacement.
DIFFERENCES = [
    # No node serves below cluster version 6.
    ("test_rules.py", "def test_rules_need_cluster_version_5", "def omitted_version_5"),
    ("memory_budget.py", "def test_version_4_stores", "def omitted_version_4_stores"),
    ("restore_rule.py", r"(?=class Version5)", '@unittest.skip("version 5")\n'),
    # Profiles are read as AWS's tools read them.
    ("cloud_credentials.py", ', "--strict-profiles"', ""),
    ("cloud_credentials.py", "warning: the role_arn of the profile .default. is not assumed", ""),
    # WriteJson takes the options.
    ("json_tables.py", "WriteJsonWithOptions", "WriteJson"),
    ("login_matrix.py", r'.*"WriteJsonWithOptions".*\n', ""),
    # A cluster setting in a variable stops the start.
    ("option_sources.py", "def test_a_cluster_setting_in_a_var", "def omitted_setting_in_a_var"),
    # Privileges decide which names the metrics have, and no option does.
    ("write_account.py", '"--metrics-names=off"', ""),
    ("write_account.py", "def test_(?=the_metrics_name_no|metrics_can_hide)", "def omitted_"),
    # Only the status warns of what --insecure leaves open.
    ("test_login.py", r'.*"peer-port-open"\)\n', ""),
    # An encoding must be named.
    ("influx_writes.py", r"(?<=import_lines\(name, data)(?=\))",
     ', *["--encoding=utf-16"] * (name == "windows")'),
    ("sql_server.py", r"(?<=self.sql\()(?=str\(script\))", '"--encoding=utf-16", '),
    # A standalone node starts at the level sync.
    ("seeds.py", r'self.assertNotEqual\(self.status\(\)\["wal_level"\], 1\)', "pass"),
    # A salvage that has dropped data is unhealthy until that is acknowledged.
    ("backup.py", r"(?s)intact = set\(restored_rows.*?len\(intact\), 10\)", "pass"),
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
