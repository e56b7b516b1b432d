# SPDX-License-Identifier: Apache-2.0
"""Checks that Git for Windows, with core.autocrlf=true, changes no file of the repository."""

import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
SKIPPED = 77


def git(*arguments, text=None):
    return subprocess.run(["git", "-C", ROOT, "-c", "core.autocrlf=true", *arguments], input=text,
                          stdout=subprocess.PIPE, text=True, check=True).stdout


class Checkout(unittest.TestCase):
    def test_every_file_is_checked_out_as_it_is_stored(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        git("checkout-index", "--all", f"--prefix={folder}/")
        entries = [line.split(maxsplit=3) for line in git("ls-files", "-sz").split("\0")[:-1]]
        stored = {name: blob for mode, blob, _, name in entries if mode != "120000"}
        self.assertIn("scripts/setup", stored)
        written = git("hash-object", "--no-filters", "--stdin-paths",
                      text="".join(f"{folder}/{name}\n" for name in stored)).split()
        changed = [name for name, blob in zip(stored, written, strict=True) if stored[name] != blob]
        self.assertEqual(changed[:5], [])

    def test_a_new_test_input_keeps_its_line_ends(self):
        def blob(option):
            return git("hash-object", "--stdin", option, text="a\r\n")

        for path in ("wal/test/corpus/wal_open/new", "wal/test/golden/new"):
            self.assertEqual(blob(f"--path={path}"), blob("--no-filters"))
        self.assertNotEqual(blob("--path=scripts/new"), blob("--no-filters"))


if __name__ == "__main__":
    if not (ROOT / ".git").exists() or shutil.which("git") is None:
        print("skipped: this is no git checkout")
        sys.exit(SKIPPED)
    unittest.main()
