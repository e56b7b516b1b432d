# SPDX-License-Identifier: Apache-2.0
"""psql, SQLAlchemy, Django and JDBC say the same of one schema on Tidemark and on PostgreSQL."""

import os
import shutil
import sys
import unittest

import fixture
from testbed import postgres

DRIVER = "/usr/share/java/postgresql.jar"
# The column of the gin index by_meta has the type of its operator class only in PostgreSQL.
COMMANDS = ["d", "di", "dt", "dv", "ds", "dd", "d public.[^b]*", "d+ sites", "d+ devices",
            "d+ typed", "d+ z_placed", "d+ a_counted"]


class Describe(unittest.TestCase):
    maxDiff = None
    run_program = fixture.ClientTest.run_program

    @classmethod
    def setUpClass(cls):
        cluster, node = fixture.ClientTest.cluster, fixture.ClientTest.node
        server = cls.enterClassContext(postgres.Postgres({"fsync": "off"}))
        cluster.psql("CREATE DATABASE postgres", node)
        cls.dsns = [f"host=127.0.0.1 port={cluster.sql_ports[node]} user={postgres.USER} "
                    "dbname=postgres", server.dsn]
        for dsn in cls.dsns:
            cls().run_program("psql", "-Xq", "-v", "ON_ERROR_STOP=1", "-v", "rows=1", "-f",
                              fixture.HERE / "dumped_schema.sql", dsn)

    def assert_agree(self, command_for, sample, stdin=""):
        ours, theirs = (self.run_program(*command_for(dsn), stdin=stdin).stdout
                        for dsn in self.dsns)
        self.assertIn(sample, theirs)
        self.assertEqual(ours, theirs)

    def test_psql(self):
        self.assert_agree(lambda dsn: ["psql", "-X", "-v", "ON_ERROR_STOP=1", dsn],
                          "Referenced by:", "".join(f"\\{command}\n" for command in COMMANDS))

    def test_sqlalchemy_and_django(self):
        program = fixture.HERE / "describe_schema.py"
        self.assert_agree(lambda dsn: [sys.executable, "-B", program, dsn], "devices_site_fkey")

    @unittest.skipUnless(os.path.exists(DRIVER) and shutil.which("javac"), "JDBC is not installed")
    def test_jdbc(self):
        def command_for(dsn):
            options = dict(pair.split("=") for pair in dsn.split())
            url = f"jdbc:postgresql://127.0.0.1:{options['port']}/postgres?" + "&".join(dsn.split())
            return ["java", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-cp", DRIVER,
                    fixture.HERE / "JdbcSchema.java", url]

        self.assert_agree(command_for, "devices_site_fkey")


if __name__ == "__main__":
    fixture.need_modules("sqlalchemy", "django", "psycopg2")
    fixture.need(postgres.program_folder(), "postgresql")
    fixture.main()
