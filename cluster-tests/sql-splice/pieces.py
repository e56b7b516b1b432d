# SPDX-License-Identifier: Apache-2.0
"""Collects valid statements from the project."""

import ast
import pathlib
import re

from harness import ROOT
from security import sql_user_cases

HERE = pathlib.Path(__file__).resolve().parent

C_STRINGS = r'((?:"(?:[^"\\]|\\.)*"\s*)+)'


def lines_of(*paths):
    lines = (line.removesuffix("-- ordered").strip()
             for path in paths for line in path.read_text().splitlines())
    return [line for line in lines if line and not line.startswith(("--", "#"))]


def from_comparison():
    paths = sorted((ROOT / "cluster-tests/sql-comparison/statements").glob("*.sql"))
    return lines_of(*(path for path in paths if path.stem != "errors"))


def from_recorded_answers():
    files = sorted(ROOT.glob("query/sql/test/scripts/*.sql"))
    return [line.split(" ==> ")[0] for line in lines_of(*files)
            if re.match("(SELECT|WITH) .* ==> TYPES ", line)]


def from_unit_tests():
    calls = (call for path in sorted(ROOT.glob("query/sql/test/test_*.c")) for call in re.findall(
        rf'EXPECT_SQL\(\s*{C_STRINGS},\s*"(?!ERROR)', path.read_text()))
    return [ast.literal_eval(f"({call})") for call in calls if not re.search(r"\\[^\\n\"]", call)]


def from_user_cases():
    return [case.text.format(user="reader", unique="n") for case in sql_user_cases.CASES]


def from_manual():
    blocks = (block for path in sorted(ROOT.glob("docs/**/*.md"))
              for block in re.findall(r"(?ms)^```sql\n(.*?)^```", path.read_text()))
    return [text.strip() for block in blocks
            for text in re.sub(r"--.*", "", block).split(";\n")[:-1]]


def collect():
    """Pairs of a weight and a list of statements."""
    sources = [(36, lines_of(HERE / "statements.sql")), (24, from_comparison()),
               (12, from_recorded_answers()), (16, from_unit_tests()), (6, from_user_cases()),
               (3, from_manual())]
    assert all(texts for _, texts in sources), "a source of statements is empty"
    return sources


def kinds_without_piece(texts):
    """unit.sql.rights_table ensures that the table of rights lists every kind of statement."""
    source = (ROOT / "query/sql/access/rights_table.c").read_text()
    kinds = re.findall(r'\{"([^"]+)",', re.search(r"(?s)statements\[\] = \{.*?\n\};", source)[0])
    assert kinds, "rights_table.c lists no statements"
    statements = [f"{part.lower().strip()} " for text in texts for part in text.split(";")]
    found = {max((kind for kind in kinds if statement.startswith(f"{kind} ")), key=len, default="")
             for statement in statements}
    return sorted(set(kinds) - found)
