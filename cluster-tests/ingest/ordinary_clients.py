# SPDX-License-Identifier: Apache-2.0
"""What line protocol, the client, the audit log and the change stream make of ordinary tables.

ordinary_clients.py PROGRAMS [unittest options]
"""

import collections
import contextlib
import json
import pathlib
import subprocess
import unittest

from harness import WAIT_SECONDS, SqlCluster, take_programs

PROGRAMS = take_programs()
SCHEMA = """
CREATE TABLE sites (id serial PRIMARY KEY, opened date, rent numeric(8, 2));
CREATE TABLE visits (site int REFERENCES sites ON DELETE CASCADE ON UPDATE CASCADE, who uuid);
CREATE VIEW rents AS SELECT rent FROM sites;
CREATE TABLE plain (time timestamptz PRIMARY KEY, v float8);
CREATE TABLE checked (time timestamptz PRIMARY KEY, v float8 CHECK (v > 0));
"""
UUID = "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"


class Clients(unittest.TestCase):
    def setUp(self):
        self.nodes = self.enterContext(SqlCluster(PROGRAMS, password="a long passphrase"))
        self.nodes.run("settings", "set", "wal_level", "logical")
        self.nodes.run("slot", "create", "s")
        self.nodes.psql(SCHEMA)

    def post(self, path, body=""):
        with contextlib.closing(self.nodes.http_post(path, body)) as connection:
            response = connection.getresponse()
            return response.status, response.read().decode()

    def refused(self, text, *arguments):
        done = self.nodes.run(*arguments, check=False)
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn(text, done.stderr)

    def changes(self):
        lines = self.nodes.run("changes", "s").stdout.splitlines()
        return [change for change in map(json.loads, lines) if "table" in change]

    def write_lines(self, lines, refusal):
        status, text = self.post("/write?db=defaultdb&precision=s", "\n".join(lines))
        self.assertEqual(status, 400 if refusal else 204, text)
        self.assertRegex(text, refusal or "^$")

    def test_lines_go_into_every_kind_of_table(self):
        self.nodes.psql("""
            CREATE TABLE r (ts timestamptz NOT NULL DEFAULT now(), a float8 DEFAULT 7, j jsonb)
                TAGS (d text NOT NULL) PRIMARY TAGS (d);
            CREATE TABLE h (t date NOT NULL, d int REFERENCES sites, v int[], UNIQUE (t, d));
            SELECT create_hypertable('h', 't')""")
        self.write_lines(['sites,id=1 opened="2024-01-02",rent=2.5', "sites id=2i", "plain v=2i",
                          "sites id=1i", "sites id=3i,rent=t", "checked v=-1 1", "checked v=1i 2"],
                         "line 4: duplicate key.* dropped=3")
        self.write_lines([f"visits,who={UUID} site=1i"] * 2, None)
        self.write_lines(['h,d=1 v="{1,2}" 86401', 'h,d=9 v="{}" 1', 'h,d=1 v="{}" 86402'],
                         "line 2: .*foreign key.* dropped=2")
        self.write_lines(["r,d=x a=1i 5", 'r,d=x j="[1,2]" 5', "r,d=y j=t"], None)
        for query, rows in (("* FROM sites ORDER BY 1", "1|2024-01-02|2.50\n2||"),
                            ("count(*) FROM visits", "2"), ("v FROM checked", "1"),
                            ("v FROM plain", "2"), ("* FROM h", "1970-01-02|1|{1,2}"),
                            ("d, a, j FROM r ORDER BY 1", "x|1|[1, 2]\ny|7|true")):
            self.assertEqual(self.nodes.psql(f"SELECT {query}"), rows)

    def test_other_interfaces_refer_to_sql(self):
        for line, reason in (("sites size=1", "no column"), ("checked v=-1", "check constraint"),
                             ("sites,ctid_block=1 ctid=1024i", "no column"),
                             ("rents rent=1", "is a view"), ("sites_id_seq v=1", "is a sequence"),
                             ("sites_pkey,a=b v=1", "is an index")):
            status, text = self.post("/write?db=defaultdb", f"{line}\nplain v=1")
            self.assertEqual(status, 400, text)
            self.assertRegex(text, f"partial write: line 1: .*{reason}.* dropped=1")
        self.assertEqual(self.nodes.psql("SELECT count(*) FROM plain"), "6")
        folder = pathlib.Path(self.nodes.folder, "files")
        folder.mkdir()
        (folder / "a.csv").write_text("opened,rent\n2024-01-01,2\n")
        for table in ("sites", "checked"):
            self.refused("through SQL", "table", "alter", f"defaultdb.{table}", "--drop=v")
        self.nodes.run("import", str(folder), "--table=defaultdb.sites")
        (folder / "a.csv").write_text("1,,\n")
        self.refused("Key (id)=(1) already exists. Correct the row", "import", str(folder),
                     "--table=defaultdb.sites", "--max-rejects=5")
        self.refused("is a view: read it with SELECT", "scan", "defaultdb.rents")
        self.refused("use DELETE", "delete", "defaultdb.sites", "--until=2030-01-01", "--yes")
        self.refused("through SQL", "tags", "set", "defaultdb.sites", "--tags=ctid_block=1", "a=1")
        self.refused("CASCADE", "table", "drop", "defaultdb.sites", "--yes")
        self.assertEqual(self.nodes.psql("SELECT * FROM sites"), "1|2024-01-01|2.00")

    def test_the_advice_for_a_column_of_a_materialized_view_works(self):
        self.nodes.psql("""CREATE TABLE oven (ts timestamptz PRIMARY KEY, heat int);
            CREATE VIEW a_view AS SELECT heat FROM oven;
            CREATE MATERIALIZED VIEW hours AS
                SELECT max(heat) FROM oven GROUP BY time_bucket('1 hour', ts)""")
        self.addCleanup(self.nodes.psql, "DROP TABLE oven CASCADE")
        rename = ("table", "alter", "defaultdb.oven", "--rename=heat=warmth")
        self.refused("rename it through SQL", *rename)
        self.nodes.psql("ALTER TABLE oven RENAME COLUMN heat TO warmth")
        self.nodes.psql("INSERT INTO oven (ts, warmth) VALUES ('2024-01-01', 180)")
        self.assertEqual(self.nodes.psql("SELECT max FROM hours"), "180")

    def test_a_view_keeps_the_names_and_types_of_the_columns_that_it_reads(self):
        self.nodes.psql("ALTER TABLE plain ADD u int; ALTER TABLE plain ADD w int")
        self.nodes.psql("CREATE VIEW seen AS SELECT time, u FROM plain")
        alter = ("table", "alter", "defaultdb.plain")
        self.refused('the view "seen" reads it', *alter, "--widen=u:int64")
        self.refused("rename it through SQL", *alter, "--rename=u=uu")
        self.refused("CASCADE", *alter, "--drop=u")
        self.nodes.run(*alter, "--widen=w:int64")
        self.nodes.run(*alter, "--rename=w=ww")
        view, = (c for c in self.changes() if c["table"] == "seen")
        self.assertEqual([(c.get("type"), c["sql_type"]) for c in view["new"]["columns"]],
                         [(None, "timestamp with time zone"), (None, "integer")])
        self.assertNotIn("bool", self.nodes.run("table", "describe", "defaultdb.seen").stdout)
        self.nodes.psql("ALTER TABLE plain RENAME u TO uu")
        self.nodes.psql("BEGIN; DROP VIEW seen; ALTER TABLE plain ALTER uu TYPE bigint; "
                        "CREATE VIEW seen AS SELECT uu FROM plain; COMMIT")
        self.nodes.psql("INSERT INTO plain (time, uu) VALUES (now(), 5000000000)")
        self.assertEqual(self.nodes.psql("SELECT * FROM seen"), "5000000000")

    def test_listings_name_the_kinds_and_count_no_row_ids(self):
        self.nodes.psql("INSERT INTO sites DEFAULT VALUES")
        tables = json.loads(self.nodes.run("table", "list", "--format=json").stdout)["tables"]
        self.assertEqual({t["table"]: t["kind"] for t in tables}, {
            "checked": "time-series table", "plain": "time-series table", "rents": "view",
            "sites": "ordinary table", "sites_id_seq": "sequence", "visits": "ordinary table"})
        self.assertEqual([t["columns"] for t in tables if t["kind"] == "sequence"], [0])
        self.assertEqual(self.nodes.run("table", "describe", "defaultdb.sites", "--format=csv")
                         .stdout.splitlines()[1:],
                         ["id,column,int32,true", "opened,column,date,false",
                          'rent,column,"numeric(8,2)",false'])
        self.assertEqual([line.split("|")[1:3] for line in
                          self.nodes.psql("SHOW CARDINALITY").splitlines()],
                         [["plain", "0"], ["checked", "0"]])
        status, text = self.post("/query?q=ALTER+RETENTION+POLICY+autogen+ON+defaultdb+DURATION+1d")
        self.assertEqual((status, "error" in text), (200, False), text)
        for action in ("create table defaultdb.sites", "create sequence defaultdb.sites_id_seq",
                       "create view defaultdb.rents"):
            self.assertEqual(len(self.nodes.log_lines(0, 0, f'audit.*"{action}"')), 1, action)

    def test_writers_of_a_table_that_is_being_validated_are_told_to_retry(self):
        with subprocess.Popen(["psql", "-XAtq", self.nodes.dsn()], text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as session:
            print("BEGIN; ALTER TABLE plain ADD CHECK (v > 0); SELECT 'open';",
                  file=session.stdin, flush=True)
            self.assertEqual(session.stdout.readline(), "open\n")
            for line in ("plain v=-1", "plain new=1"):
                status, text = self.post("/write?db=defaultdb", line)
                self.assertEqual(status, 503, text)
                self.assertIn("try again later", text)
            session.communicate("ROLLBACK; SELECT 1;", WAIT_SECONDS)
        self.assertEqual(self.post("/write?db=defaultdb", "plain v=-1")[0], 204)

    def test_a_mirror_follows_the_stream_without_row_ids(self):
        self.nodes.psql(f"""
            INSERT INTO sites (opened, rent)
                SELECT date '2024-02-28' + n, n FROM generate_series(1, 4) n;
            INSERT INTO visits VALUES (1, NULL), (1, NULL), (2, '{UUID}'), (3, NULL);
            BEGIN; TRUNCATE visits; INSERT INTO visits VALUES (1, NULL), (1, NULL), (2, '{UUID}');
            ALTER TABLE visits RENAME TO stays; INSERT INTO stays VALUES (4, NULL), (3, NULL);
            UPDATE sites SET id = id + 10, rent = rent / 4 WHERE id < 3; COMMIT;
            DELETE FROM sites WHERE id = 3; DELETE FROM stays WHERE site = 4;
            INSERT INTO sites (id) VALUES (4) ON CONFLICT (id) DO UPDATE SET opened = NULL;
            CREATE TABLE copy AS SELECT * FROM sites""")
        mirror = collections.defaultdict(list)
        for change in self.changes():
            rows = mirror[change["table"]]
            self.assertNotIn(change["kind"], ("drop_table", "reload_table"))
            self.assertNotIn("ctid", json.dumps(change))
            if "renamed_from" in change:
                rows += mirror.pop(change["renamed_from"])
            if change["kind"] == "delete_range":
                rows.clear()
            if change["kind"] in ("update", "delete"):
                self.assertEqual(change["key"], {"id": change["old"]["id"]}
                                 if change["table"] == "sites" else None)
                rows.remove(change["old"])
            if change["kind"] in ("insert", "update"):
                rows.append(change["new"])
        for table in ("sites", "stays", "copy"):
            self.assertEqual(sorted("|".join(str(v or "") for v in row.values())
                                    for row in mirror[table]),
                             sorted(self.nodes.psql(f"SELECT * FROM {table}").splitlines()))
        self.nodes.psql("BEGIN; ALTER TABLE copy ALTER rent TYPE text; DELETE FROM copy "
                        "WHERE id = 11; DROP VIEW rents; COMMIT")
        changes = self.changes()
        self.assertEqual([c["kind"] for c in changes], ["reload_table", "delete", "drop_view"])
        self.assertEqual(changes[1]["old"], {"id": 11, "opened": "2024-02-29", "rent": "0.25"})


if __name__ == "__main__":
    unittest.main()
