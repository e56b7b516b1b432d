# SPDX-License-Identifier: Apache-2.0
"""Runs the client-side tests of a release: released_tests.py PROGRAMS RELEASE [ctest options]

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
from harness.upgrade_cluster import COMMITS, execute

# C programs, and tests of the release's own pages, images, file formats and upgrades.
EXCLUDED = (r"^cluster\.(cluster-tests|life|tls.failover|upgrade|docker|console|demo|"
            r"manual.(readme|tutorial|metrics))")
KEEP_NOTHING = '("SET CLUSTER SETTING ts.checkpoint.keep = 0")'
# The end of a file's path, a pattern and its replacement.
DIFFERENCES_OF_BOTH = [
    # The survivors of a failover keep their locks.
    ("sql_locks.py", "def test_a_failover_closes", "def omitted_a_failover_closes"),
    # There are more methods than the release's list has.
    ("test_login.py", r"assertEqual(?=\(set\(matrix.CALLS\))", "assertLessEqual"),
    # A node that restarts without a majority may know its users, and then asks for a login.
    ("test_login.py", r'(?<="GET /metrics"\):\n)( +self.assert)Equal(.*), 503\)',
     r'\1In\2, (401, 503) if "metrics" in what else (503,))'),
    # Only the status warns of what --insecure leaves open.
    ("test_login.py", r'.*"peer-port-open"\)\n', ""),
    # Long text is compressed, so hexadecimal digits take half the space.
    ("backup.py", r"noise.randbytes\(500\)", "noise.randbytes(1000)"),
    # A hint has other words.
    ("test_tool_statements.py", "HINT:  Use public", "HINT:  Use the schema public"),
]
DIFFERENCES_0_4 = [
    # Kept checkpoints hold dropped and deleted rows for a day.
    ("backup.py", r"(?=load\(node, 0, 40000\))", f"node.psql{KEEP_NOTHING}; "),
    ("sql_bank.py", r'(?<=autovacuum = off"\))', f"; connection.execute{KEEP_NOTHING}"),
    # Requests that were refused now work.
    ("influxql.py", r'.*400, "(SELECT INTO is not|materialized view"|two requests").*', ""),
    ("json_tables.py", '"n/a"', '"low"'),
    # Windows spill to disk, and omitted columns take no memory.
    ("memory_limits.py", r"max\((repeat\(n::text, 999\))\) OVER \(\)",
     r"mode() WITHIN GROUP (ORDER BY \1)"),
    ("memory_limits.py", "def test_the_smallest_voter", "def omitted_the_smallest_voter"),
    ("memory_limits.py", r'with .*"(smaller transactions|do not fit)".*', "if False:"),
    # A query says when it misses expired times.
    ("sql-clients/test_downsampling.py", r"(?<=deletes the rows before \.\*\\n)(?=\)\{2\})",
     r"(NOTICE: .* reaches expired times .*\\n)?"),
    ("metrics/test_promql.py", r"(START \+ 3 \* HOUR\)), \(\{\}, \[\]\)", r"\1[0], {}"),
    # Messages use PostgreSQL's term.
    ("sql_users.py", "has no right", "has no privilege"),
    ("mqtt.py", "has no right", "has no privilege"),
    # There are more metrics than the release's page has.
    ("mqtt.py", 'ROOT / "docs/reference/mqtt.md"', f'ROOT / "{ROOT}/docs/reference/mqtt.md"'),
]
DIFFERENCES_0_5 = [
    # Requests that were refused now work.
    ("test_rules.py", r'.*"more than 1000 alerts"\),\n', ""),
    ("restore_statement.py", r'fails\("55000", (".*; RESTORE TABLE k"), "no key"\)', r"sql(\1)"),
    ("influx_policies.py", r'(?<=daily ON own DEFAULT"\)\[0\],)\s+400', " 200"),
    # A query warns if it cuts a bucket of history.
    ("keeping.py", r"(?=notices.append\(\(notice.severity)",
     'if "may be inexact" not in notice.message_primary: '),
    # An import leaves a node that hangs before the first write.
    ("hung_nodes.py", r"in \(statement, write\):", "in (statement,):"),
    # Privileges decide which names the metrics have, and no option does.
    ("write_account.py", '"--metrics-names=off"', ""),
    ("write_account.py", "def test_(?=the_metrics_name_no|metrics_can_hide)", "def omitted_"),
    # The help fits one screen.
    ("first_start.py", '"tidemark help"', '"tidemark help --all"'),
]
DIFFERENCES = {"0.4.0": DIFFERENCES_OF_BOTH + DIFFERENCES_0_4,
               "0.5.0": DIFFERENCES_OF_BOTH + DIFFERENCES_0_5}


def prepare(folder, programs, release):
    execute("git", "-C", ROOT, "archive", f"--output={folder}/source.tar", COMMITS[release])
    execute("tar", "-xf", folder / "source.tar", "-C", folder)
    for name, pattern, replacement in DIFFERENCES[release]:
        (path,) = (folder / "cluster-tests").rglob(name)
        text, count = re.subn(pattern, replacement, path.read_text())
        assert count > 0, f"{name} lacks {pattern}"
        path.write_text(text)
    (folder / "build/dev").mkdir(parents=True)
    (folder / "build/dev/bin").symlink_to(programs)
    execute("cmake", "-S", folder, "--preset", "dev")


def main():
    programs = take_programs()
    if len(sys.argv) < 2 or (release := sys.argv.pop(1)) not in DIFFERENCES:
        sys.exit(f"The second argument must be a release: {' or '.join(DIFFERENCES)}.")
    del os.environ["PYTHONPATH"]  # the release has its own harness
    os.environ["TIDEMARK_INSECURE"] = "true"  # the upgrade step for users without TLS
    with tempfile.TemporaryDirectory(prefix="tidemark-release-") as folder:
        prepare(pathlib.Path(folder), programs, release)
        return subprocess.call(
            ["ctest", "--preset", "dev", "-L", "^cluster$", "-LE", "nightly", "-E", EXCLUDED,
             "--parallel", str(2 * os.cpu_count()), *sys.argv[1:]], cwd=folder)


if __name__ == "__main__":
    sys.exit(main())
