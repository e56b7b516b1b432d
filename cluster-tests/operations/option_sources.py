# SPDX-License-Identifier: Apache-2.0
"""Lists in a node's file, and cluster settings that are given as node options.

option_sources.py PROGRAMS
"""

import subprocess
import tempfile
import unittest
from unittest import mock

from harness import WAIT_SECONDS, take_programs

PROGRAMS = take_programs()


def print_config(text):
    with tempfile.NamedTemporaryFile("w") as file:
        print(text, file=file, flush=True)
        done = subprocess.run([f"{PROGRAMS}/tidemarkd", "--print-config", "--config", file.name],
                              capture_output=True, text=True, timeout=WAIT_SECONDS)
        return done.stdout + done.stderr


class Sources(unittest.TestCase):
    def test_every_list_takes_an_array(self):
        lists = {"backup-dirs": ["/x", "/y"], "allow-buckets": ["s3://one/x", "s3://two/y"],
                 "thanos-labels": ["a=1", "b=2"]}
        shown = print_config("listen-thanos = '127.0.0.1:1'\nthanos-database = 'd'\n"
                             + "\n".join(f"{name} = {items}" for name, items in lists.items()))
        for name, items in lists.items():
            self.assertRegex(shown, f"{name}.*{','.join(items)}")
        self.assertIn("comma", print_config("backup-dirs = ['/x,/y']"))

    def test_a_cluster_setting_in_the_file_names_its_statement(self):
        for key in "max_wal_size", "ts.dedup.rule":
            self.assertIn(f"SET CLUSTER SETTING {key}", print_config(f"{key} = 'x'"))

    def test_a_cluster_setting_in_a_variable_names_its_statement(self):
        with mock.patch.dict("os.environ", TIDEMARK_MAX_WAL_SIZE="3GiB"):
            self.assertIn("SET CLUSTER SETTING max_wal_size", print_config(""))


if __name__ == "__main__":
    unittest.main()
