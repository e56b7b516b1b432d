# SPDX-License-Identifier: Apache-2.0
"""The JDBC driver. One Java program makes all calls, because a JVM is slow to start."""

import os
import shutil

import fixture

DRIVER = "/usr/share/java/postgresql.jar"
fixture.need(os.path.exists(DRIVER), "libpostgresql-jdbc-java")
fixture.need(shutil.which("javac"), "default-jdk-headless")


class Jdbc(fixture.ClientTest):
    def test_metadata_queries_batches_and_copy(self):
        output = self.run_program(
            "java", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-cp", DRIVER,
            fixture.HERE / "JdbcClient.java",
            f"jdbc:postgresql://127.0.0.1:{self.port}/{self.database}?user=root").stdout
        seen = dict(line.split(": ", 1) for line in output.splitlines())
        self.assertIn(self.database, seen.pop("catalogs").split(", "))
        self.assertIn("SELECT", seen.pop("privileges").split(", "))
        self.assertIn("ilike", seen.pop("keywords").split(","))
        self.assertLessEqual({"float8|8", "_int4|2003", "timestamptz|93"},
                             set(seen.pop("types").split(", ")))
        self.assertEqual(seen, {
            "product": "PostgreSQL 15",
            "schemas": "information_schema, pg_catalog, public",
            "tables": "public|readings|TABLE",
            "columns": "1|ts|timestamptz|NO, 2|temp|float8|YES, 3|level|int4|YES, 4|ok|bool|YES, "
                       "5|note|text|YES, 6|host|text|NO, 7|rack|int8|YES",
            "keys": "1|ts, 2|host",
            "indexes": "readings_pkey|ts|A, readings_pkey|host|A",
            "identifier": "ts, host",
            "imported": "",
            "exported": "",
            "functions": "format_type",
            "name length": "63",
            "valid": "true public",
            "result": "ts timestamptz java.lang.Integer false",
            "origins": "readings 0 1 [] 2",
            "parameter": "uuid",
            "uuid": "00000000-0000-0001-0000-0000000000ff",
            "called": "ABC",
            "prepared": "[[2024-01-01T00:00:30Z, 2.5, 20, false, it's ü, 1, 2.5]]",
            "batch plain": "1500",
            "batch rewritten": "1500",
            "deleted": "3",
            "fetched plain": str(sum(range(1500))),
            "fetched rewritten": str(sum(range(1500))),
            "error": "42P01",
            "copied": "1",
        })
        self.assertEqual(self.query("SELECT host, count(*) FROM readings GROUP BY 1 ORDER BY 1"),
                         "a|3\nb|1\ncopied|1\nplain|1500\nrewritten|1500")


if __name__ == "__main__":
    fixture.main()
