# SPDX-License-Identifier: Apache-2.0
"""Runs the examples of docs/sql-clients.md in their order."""

import re
import sys

import fixture
from harness import ROOT

fixture.need_modules("psycopg", "psycopg2", "asyncpg", "sqlalchemy", "pandas")
PAGE = ROOT / "docs" / "sql-clients.md"


class Manual(fixture.ClientTest):
    def test_each_example_stores_its_rows(self):
        page = PAGE.read_text(encoding="utf-8").replace("26257", str(self.port))
        programs = {"sh": ["sh", "-ec"], "python": [sys.executable, "-c"],
                    "sql": ["psql", "-X", self.cluster.dsn(self.node), "-c"]}
        for language, code in re.findall(r"^```(\w*)\n(.*?)^```", page, re.MULTILINE | re.DOTALL):
            if language:
                self.run_program(*programs[language], code)
        self.assertEqual(
            self.cluster.psql("SELECT host, max(usage) FROM cpu GROUP BY 1 ORDER BY 1", self.node),
            "web1|0.5\nweb2|0.25\nweb3|0.75\nweb4|1\nweb5|0.3")


if __name__ == "__main__":
    fixture.main()
