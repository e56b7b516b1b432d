# SPDX-License-Identifier: Apache-2.0
"""GORM and golang-migrate with their default settings. The program in go/ makes the calls.

Go downloads the modules that go/go.mod pins, and caches them and the compiled packages.
"""

import concurrent.futures
import contextlib
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

import fixture
from harness import SKIPPED

fixture.need_modules("psycopg2")

import psycopg2  # noqa: E402

BUILD_SECONDS = 900
MIGRATIONS = {
    "1_sites.up": """
        CREATE TABLE site (id serial PRIMARY KEY, name varchar(20) NOT NULL UNIQUE);
        INSERT INTO site (name) VALUES ('north');""",
    "1_sites.down": "DROP TABLE IF EXISTS site;",
    "2_devices.up": """
        BEGIN;
        CREATE TABLE device (id bigint GENERATED ALWAYS AS IDENTITY, site int REFERENCES site);
        CREATE INDEX device_site ON device (site);
        ALTER TABLE site ADD COLUMN active boolean NOT NULL DEFAULT true;
        INSERT INTO device (site) SELECT id FROM site;
        COMMIT;""",
    "2_devices.down": "DROP TABLE device; ALTER TABLE site DROP COLUMN active;",
}
FAILING = "CREATE TABLE half (id int); INSERT INTO site (name) VALUES ('north');"
TABLES = "SELECT string_agg(tablename, ' ' ORDER BY tablename) FROM pg_tables " \
         "WHERE schemaname = 'public'"


def skip(reason):
    print(f"skipped: {reason}")
    sys.exit(SKIPPED)


def build(program):
    if not shutil.which("go"):
        skip("Go is not installed")
    options = {"cwd": fixture.HERE / "go",
               "env": dict(os.environ, GOTOOLCHAIN="local", GOGC="400"),
               "timeout": BUILD_SECONDS, "text": True}
    fetched = subprocess.run(["go", "mod", "download"], capture_output=True, **options)
    if fetched.returncode != 0 and "checksum mismatch" not in fetched.stderr:
        skip(f"Go cannot get the modules: {fetched.stderr.strip()}")
    # Optimising the drivers would take longer than the test.
    subprocess.run(["go", "build", "-buildvcs=false", "-gcflags=all=-N -l -dwarf=false",
                    "-ldflags=-s", "-o", program], check=True, **options)


class GoTest(fixture.ClientTest):
    program = None

    def go(self, *arguments):
        output = self.run_program(self.program, *arguments).stdout
        return dict(line.split(": ", 1) for line in output.splitlines())


class Gorm(GoTest):
    def test_auto_migrate_changes_only_what_differs(self):
        seen = self.go("gorm-schema", self.dsn)
        self.assertEqual(seen.pop("changed").replace('"', "").split("; "), [
            "ALTER TABLE devices ADD room varchar(10) NOT NULL DEFAULT 'hall'",
            "ALTER TABLE devices ADD vendor_id bigint",
            "ALTER TABLE devices ADD CONSTRAINT fk_devices_vendor FOREIGN KEY (vendor_id) "
            "REFERENCES vendors(id)",
            "ALTER TABLE devices ALTER COLUMN level TYPE bigint USING level::bigint",
            "CREATE INDEX IF NOT EXISTS idx_room ON devices (room)",
            "CREATE TABLE vendors (id bigserial,name text,PRIMARY KEY (id))"])
        self.assertEqual(seen, {
            "unchanged": "",
            "unchanged again": "",
            "unknown vendor": "23503",
            "columns": "active boolean, config jsonb, id bigint, key bytea, level bigint, "
                       "price numeric(8,2), room character varying(10), "
                       "seen timestamp with time zone, serial text, site_id bigint, state text, "
                       "vendor_id bigint",
            "indexes": "idx_devices_serial[serial] true, idx_devices_site_id[site_id] false, "
                       "idx_room[room] false",
        })
        self.assertEqual(self.query(f"SELECT serial, level, place FROM devices; {TABLES}"),
                         "a|5|hall\ndevices readings")

    def test_rows_associations_and_transactions(self):
        self.assertEqual(self.go("gorm-rows", self.dsn), {
            "created": "1 2 2",
            "found": "nörth 2 5 true new 1.25 [0 255] map[n:1] true [{1 hot} {2 old}]",
            "missing": "record not found",
            "joined": "[{nörth 12}]",
            "refused": "23505 22001 23503 23514",
            "updated": "1 10 false",
            "upserted": "2 2 0 1",
            "associated": "2 [{2 new}] 0",
            "nested": "23505",
            "rolled back": "given up",
            "committed": "[kept last nörth south]",
            "soft delete": "1 [kept last nörth] [kept last nörth south]",
            "delete": "1 [kept last nörth]",
        })
        self.assertEqual(self.query("SELECT serial, level, active FROM devices ORDER BY 1"),
                         "a|10|f\nb|8|t")


class MigrateWithPq(GoTest):
    scheme = "postgresql"

    def setUp(self):
        super().setUp()
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, text in MIGRATIONS.items():
            (self.folder / f"{name}.sql").write_text(text)

    def migrate(self, action, node=None):
        """Returns the first line of the error, if there is one."""
        dsn = self.dsn if node is None else self.cluster.dsn(node, self.database)
        # lib/pq demands TLS by default.
        url = dsn.replace("postgresql", self.scheme, 1) + "?sslmode=disable"
        return self.go("migrate", url, self.folder, action).get("error")

    def test_up_and_down(self):
        self.assertIsNone(self.migrate("up"))
        self.assertEqual(self.migrate("up"), "no change")
        self.assertEqual(self.query("TABLE schema_migrations; TABLE site; TABLE device"),
                         "2|f\n1|north|t\n1|1")
        self.assertIsNone(self.migrate("back"))
        self.assertEqual(self.query("TABLE schema_migrations; TABLE site"), "1|f\n1|north")
        self.assertIsNone(self.migrate("down"))
        self.assertEqual(self.query(f"TABLE schema_migrations; {TABLES}"),
                         "readings schema_migrations")

    def test_a_failed_migration_leaves_only_the_dirty_flag(self):
        (self.folder / "3_half.up.sql").write_text(FAILING)
        self.assertIn("site_name_key", self.migrate("up"))
        self.assertEqual(self.query(f"TABLE schema_migrations; {TABLES}"),
                         "3|t\ndevice readings schema_migrations site")
        self.assertIn("Dirty database version 3", self.migrate("up"))
        self.assertIsNone(self.migrate("force-2"))
        (self.folder / "3_half.up.sql").write_text(FAILING.replace("north", "south"))
        self.assertIsNone(self.migrate("up"))
        self.assertEqual(self.query("TABLE schema_migrations; SELECT count(*) FROM site"), "3|f\n2")
        self.assertIsNone(self.migrate("drop"))
        self.assertEqual(self.query(TABLES), "")

    def test_the_advisory_lock_admits_one_of_two_runs_on_different_nodes(self):
        # The first run stops in its last migration, until the test releases this lock.
        (self.folder / "3_wait.up.sql").write_text("SELECT pg_advisory_xact_lock(1);")
        other = next(node for node in range(3) if node != self.node)

        def wait_for_waiters(count):
            waiting = "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted"
            self.cluster.wait(f"{count} waiters", lambda: self.query(waiting) == str(count))

        with concurrent.futures.ThreadPoolExecutor() as pool:
            with contextlib.closing(psycopg2.connect(self.dsn)) as holder:
                holder.cursor().execute("SELECT pg_advisory_lock(1)")
                first = pool.submit(self.migrate, "up")
                wait_for_waiters(1)
                second = pool.submit(self.migrate, "up", other)
                wait_for_waiters(2)
            self.assertEqual([first.result(), second.result()], [None, "no change"])
        self.assertEqual(self.query("TABLE schema_migrations; TABLE device"), "3|f\n1|1")


class MigrateWithPgx(MigrateWithPq):
    scheme = "pgx5"


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as folder:
        GoTest.program = os.path.join(folder, "clients")
        build(GoTest.program)
        fixture.main()
