# SPDX-License-Identifier: Apache-2.0
"""Runs the "sql" blocks of every page in docs/, each page on a new node with an archive.

manual_sql.py PROGRAMS [-k PAGE]

The examples use the tables of docs/sql.md, so a page that does not create the table cpu starts with
the examples of that page. Each block has its own connection. An error or a warning fails the test.

A page of docs/reference/ runs if it has a "result" block, which must be the output of the "sql"
block before it. These pages start with the example data of sql-queries.md.
"""

import pathlib
import re
import subprocess
import tempfile
import textwrap
import unittest

from harness import ROOT, WAIT_SECONDS, SqlCluster, take_programs
from harness.receiver import Receiver

PROGRAMS = take_programs()
PAGES = {path.stem: path.read_text() for path in sorted((ROOT / "docs").glob("*.md"))}
BLOCK = re.compile(r"^ *```(\w*)\n(.*?)^ *```$", re.MULTILINE | re.DOTALL)
STATEMENT = re.compile(r"^ *(SELECT|INSERT|UPDATE|DELETE|CREATE|ALTER|DROP|GRANT|SHOW|SET|EXPLAIN"
                       r"|EXPORT|IMPORT|VACUUM) .*;$", re.MULTILINE)
FIRST_USER = re.compile(r"CREATE USER admin PASSWORD '(.*)'")


def examples_of(page):
    return [textwrap.dedent(code) for language, code in BLOCK.findall(page) if language == "sql"]


class Manual(unittest.TestCase):
    def play(self, page):
        examples = examples_of(page)
        if not any("CREATE TABLE cpu " in example for example in examples):
            examples = examples_of(PAGES["sql"]) + examples
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        node = self.enterContext(SqlCluster(
            PROGRAMS, flags=[f"--archive-dir={folder / 'archive'}", "--allow-archive-command",
                             f"--webhook=chat={self.enterContext(Receiver()).url}"]))
        node.run("settings", "set", "archive_mode", "on")
        for example in examples:
            done = subprocess.run(
                node.command("sql"), input=example.replace("/vault/metrics", str(folder)),
                capture_output=True, text=True, timeout=WAIT_SECONDS, check=False)
            self.assertEqual(done.returncode, 0, example + done.stderr)
            self.assertNotIn("warning", done.stderr.lower(), example)
            if user := FIRST_USER.search(example):
                (folder / "password").write_text(user[1])
                node.client_flags += ["--user=admin", f"--password-file={folder / 'password'}"]

    def test_an_error_or_a_warning_fails_a_page(self):
        for example in ("SELECT nothing FROM cpu;",
                        "INSERT INTO cpu (ts, host) VALUES ('2201-01-01', 'future');"):
            with self.assertRaisesRegex(AssertionError, re.escape(example)):
                self.play(f"1. A step.\n\n   ```sql\n   {example}\n   ```\n")

    def test_no_statement_is_outside_a_block_that_runs(self):
        for name, page in PAGES.items():
            rest = BLOCK.sub(lambda block: "" if block[1] else block[2], page)
            self.assertIsNone(STATEMENT.search(rest), f"{name}.md: put it in an sql block")


for name, page in PAGES.items():
    if examples_of(page):
        setattr(Manual, f"test_{name.replace('-', '_')}", lambda self, page=page: self.play(page))


class Reference(unittest.TestCase):
    FOLDER = ROOT / "docs" / "reference"
    EXAMPLE = re.compile(r"^```sql\n(.*?)^```\n(?:\n```result\n(.*?)^```$)?",
                         re.MULTILINE | re.DOTALL)

    def output_of(self, node, example):
        done = subprocess.run(node.command("sql", "--format=table"), input=example, text=True,
                              capture_output=True, timeout=WAIT_SECONDS, check=False)
        self.assertEqual(done.returncode, 0, example + done.stderr)
        self.assertNotIn("warning", done.stderr.lower(), example)
        return "".join(line.rstrip() + "\n" for line in done.stdout.splitlines())

    def log_in_as_first_user(self, node):
        file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "password"
        file.write_text("a long passphrase")
        self.output_of(node, f"CREATE USER admin PASSWORD '{file.read_text()}'")
        node.client_flags += ["--user=admin", f"--password-file={file}"]

    def test_the_results_are_those_of_a_node(self):
        data = examples_of((self.FOLDER / "sql-queries.md").read_text())[0]
        paths = [p for p in sorted(self.FOLDER.glob("*.md")) if "```sql" in p.read_text()]
        self.assertTrue(paths)
        for path in paths:
            page = path.read_text()
            examples = [found for found in self.EXAMPLE.findall(page) if found[0] != data]
            with self.subTest(path.name), SqlCluster(PROGRAMS) as node:
                self.assertEqual(sum(bool(r) for _, r in examples), page.count("```result"))
                self.output_of(node, data)
                if path.name == "sql-users.md":
                    self.log_in_as_first_user(node)
                for example, result in examples:
                    output = self.output_of(node, example)
                    if result:
                        self.assertEqual(output, result, example)


if __name__ == "__main__":
    unittest.main(verbosity=2)
