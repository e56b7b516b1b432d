# SPDX-License-Identifier: Apache-2.0
"""The names of a node's threads: thread_names.py PROGRAMS [unittest options]"""

import contextlib
import pathlib
import re
import unittest

import psycopg

from harness import ROOT, SqlCluster, take_programs, web

PROGRAMS = take_programs()


class ByHostName(SqlCluster):
    host = "localhost"  # so that the nodes resolve their peers


def thread_names(pid):
    names = {}
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the thread has ended
            names[int(task.name)] = (task / "comm").read_text().strip()
    return names


class ThreadNames(unittest.TestCase):
    def test_only_the_main_thread_has_the_programs_name_and_the_manual_lists_the_others(self):
        c = self.enterContext(ByHostName(PROGRAMS, 2, ["--test-parallel"]))
        sql = self.enterContext(psycopg.connect(c.dsn(), autocommit=True))
        sql.execute("CREATE TABLE m (ts timestamptz NOT NULL, v int) "
                    "TAGS (h int NOT NULL) PRIMARY TAGS (h)")
        sql.execute("INSERT INTO m SELECT now(), i, i FROM generate_series(1, 1000) i")
        sql.execute("SELECT v % 2, count(*) FROM m GROUP BY 1")
        expected = {"log", "apply", "read", "archive", "pool", "sql", "libuv-worker"}
        metrics = web.metrics(c.https[0])
        if metrics['tidemark_lane_threads{lane="encode"}'] > 0:  # on several cores
            expected |= {"encode", "sql-helper"}
        pid = c.processes[0].pid
        c.wait(f"the threads {expected}", lambda: expected <= set(thread_names(pid).values()))
        names = thread_names(pid)
        self.assertEqual(names.pop(pid), "tidemarkd")
        manual = (ROOT / "docs/internals/architecture.md").read_text().split("## Threads")[1]
        listed = re.findall(r"^\| `(\S+)` \|", manual.split("\n## ")[0], re.MULTILINE)
        self.assertLessEqual(set(names.values()), set(listed))


if __name__ == "__main__":
    unittest.main()
