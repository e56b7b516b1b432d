# SPDX-License-Identifier: Apache-2.0
"""Stores what a release writes: make_fixture.py NAME COMMIT VERSION [--unfinalized|--finalizing]

Builds the commit, runs the features of that cluster version, and writes golden/NAME.tar.xz.
fixtures.py opens it. Add a fixture for each release, and never make one again.

    cluster/n1 to n3  killed nodes: n3 lags, and the last entry of n1 is not committed
    cluster/archive   their archive, which ends at the restore point 'archived'
    standalone/n1     a killed standalone node with entries in its local WAL
    backup, export, dump.sql, objects (of the bucket), and answers.json

Release 0.1.0 has no commands for copies. By its manual, a backup is a copy of tsdb/, an archive is
a copy of raft/, and an export is a scan as CSV.
"""

import argparse
import json
import pathlib
import shutil
import signal
import subprocess
import tarfile
import tempfile

from fixture_nodes import GOLDEN, TABLE, FixtureCluster, ask, bucket
from harness import ROOT, web
from harness.clock_cluster import FakeClocks
from harness.upgrade_cluster import execute

PODS = 120
# By the first cluster version that has them.
SCHEMAS = {
    2: r"""
        ALTER SYSTEM SET wal_level = logical; ALTER SYSTEM SET autovacuum = off;
        ALTER SYSTEM SET checkpoint_completion_target = 0;
        CREATE TABLE t (ts timestamptz, host int, v int, PRIMARY KEY (ts, host));
        CREATE TABLE keyed (v float8, host text, ts timestamptz, raw bytea, PRIMARY KEY (ts, host));
        INSERT INTO keyed VALUES (0.1, E'a,"b"\n', '2020-01-01 00:00:00.000001Z', '\x00ff'),
            ('-Infinity', '', '1960-01-01Z', ''), (NULL, 'NULL', '2020-01-02Z', NULL);
        CREATE TABLE tagged (ts timestamptz NOT NULL, ok bool, n smallint, note varchar(8))
            TAGS (id int NOT NULL, site text) PRIMARY TAGS (id);
        INSERT INTO tagged VALUES ('2020-01-01Z', true, -1, '', 1, 'north'),
            ('2020-01-01Z', NULL, NULL, NULL, 2, NULL);
        CREATE USER reader PASSWORD 'a-long-passphrase'; GRANT SELECT ON t TO reader;
        SELECT pg_create_logical_replication_slot('s', 'json');""",
    3: """
        CREATE TABLE sites (id serial PRIMARY KEY, name text UNIQUE, visits int CHECK (visits > 0));
        CREATE TABLE notes (site int REFERENCES sites ON DELETE CASCADE, cost numeric, doc jsonb);
        CREATE INDEX ON notes (site);
        CREATE VIEW busy AS SELECT name FROM sites WHERE visits > 1;
        CREATE TABLE scaled AS SELECT 1 AS a;
        CREATE TABLE meter (ts timestamptz NOT NULL, kwh int) WITH (tsdb.hypertable);
        INSERT INTO meter SELECT t, extract(hour FROM t)
            FROM generate_series(timestamptz '2020-01-01Z', '2020-06-30 23:00Z', '1 hour') t;
        CREATE MATERIALIZED VIEW daily AS
            SELECT time_bucket('1 day', ts) AS day, sum(kwh) AS kwh FROM meter GROUP BY 1;
        CREATE MATERIALIZED VIEW monthly AS
            SELECT time_bucket('1 month', day) AS month, sum(kwh) AS kwh FROM daily GROUP BY 1;""",
    4: """
        CREATE MATERIALIZED VIEW spreads AS
            SELECT time_bucket('1 day', ts), stddev(kwh * 2) FROM meter GROUP BY 1;
        CREATE UNIQUE INDEX ON sites (visits) WHERE name = 'kept';
        ALTER DATABASE defaultdb SET statement_timeout = '1h';""",
    5: f"""
        SET CLUSTER SETTING ts.series.retire_min_count = 100;
        SET CLUSTER SETTING ts.series.retire_interval = '100ms';
        SET CLUSTER SETTING ts.manifest.page_size = '1KiB';
        CREATE TABLE logs (ts timestamptz NOT NULL, size int, price numeric, line text)
            TAGS (pod text NOT NULL) PRIMARY TAGS (pod);
        ALTER TABLE logs KEEP ROWS FOR 100y, 1d FOREVER;
        INSERT INTO logs SELECT timestamptz '2020-01-01Z' + (2 * pod + n) * interval '12 hours',
            pod * n, n / 4.0, repeat('GET /orders/' || pod, 30) || md5(n::text), 'pod-' || pod
            FROM generate_series(1, {PODS}) pod, generate_series(0, 3) n;
        SELECT drop_chunks('logs', timestamptz '2020-01-13Z');
        CREATE TABLE lost AS SELECT generate_series(1, 10) AS n;
        CREATE ALERT crowded EVERY 1h AS SELECT max(visits) AS value FROM sites;""",
}
# Run once in each of three rounds.
CHANGES = {
    2: """
        BEGIN;
        INSERT INTO t SELECT to_timestamp(g), g % 3, g FROM generate_series({n}00, {n}99) g;
        COMMIT;
        DELETE FROM t WHERE v % 10 = {n}; UPDATE tagged SET n = {n} WHERE id = 1;""",
    3: """
        INSERT INTO sites (name, visits) VALUES ('kept', 1), ('gone', 1)
            ON CONFLICT (name) DO UPDATE SET visits = sites.visits + 1;
        INSERT INTO notes SELECT id, {n}.25, '{{"n": {n}}}' FROM sites;
        DELETE FROM sites WHERE name = 'gone';
        SELECT drop_chunks('meter', timestamptz '2020-0{n}-11Z');""",
    5: "INSERT INTO logs VALUES ('2020-06-0{n}Z', {n}, 1, 'again', 'pod-2{n}');",
}
# Run in the second round, and so after the backup.
MISTAKES = {3: "ALTER TABLE scaled ALTER a TYPE int USING a * 1000;", 5: "DROP TABLE lost;"}
QUERIES = {
    2: ["SELECT * FROM t ORDER BY ts", "SELECT * FROM keyed ORDER BY ts",
        "SELECT *, note IS NULL FROM tagged ORDER BY id"],
    3: ["SELECT * FROM sites ORDER BY id", "SELECT * FROM notes ORDER BY cost", "TABLE busy",
        "TABLE scaled", "SELECT count(*), min(ts) FROM meter", "SELECT * FROM daily ORDER BY 1",
        "SELECT * FROM monthly ORDER BY 1"],
    4: ["SELECT * FROM spreads ORDER BY 1"],
    5: ["SELECT ts, pod, size, price, md5(line) FROM logs ORDER BY 1, 2",
        "SELECT time_bucket('1 day', ts), pod, count(*), sum(size) FROM logs GROUP BY 1, 2 "
        "ORDER BY 1, 2"],
}
# What only the data directories hold.
NODE_QUERIES = {
    2: ["SELECT data FROM pg_logical_slot_peek_changes('s', NULL, NULL) "
        "WHERE data LIKE '%\"tagged\"%'"],
    4: ["SHOW statement_timeout"],
}


class PastCluster(FakeClocks, FixtureCluster):
    """Its clocks are years behind, so that the tests open old data whatever their date."""

    def start_all(self):
        self.set_clocks("-1500d")
        super().start_all()


class Maker:
    def __init__(self, programs, version, folder):
        self.programs, self.version, self.folder = programs, version, folder
        self.answers = {"version": version}

    def available(self, table):
        return [value for version, value in table.items() if version <= self.version]

    def sql(self, c, table, **values):
        if text := "".join(self.available(table)):
            c.psql(text.format(**values) if values else text)

    def answer(self, c, *tables):
        queries = [query for table in tables for some in self.available(table) for query in some]
        return {query: ask(c, query) for query in ["scan", *queries]}

    def add_rows(self, c, n):
        rows = pathlib.Path(c.folder, "rows.csv")
        rows.write_text(f'ts,host,v,note\n2020-01-0{n}T00:00:00Z,a,0.{n},"x,""y"""\n'
                        f'2020-01-0{n}T00:00:00Z,b,1e300,{"long text " * 20}\n')
        c.run("import", "--table=d.t", str(rows))

    def change(self, c, n):
        self.add_rows(c, n)
        self.sql(c, CHANGES, n=n)
        if n == 2:
            self.sql(c, MISTAKES)

    def fill(self, c):
        c.run("db", "create", "d")
        c.run(*TABLE)
        self.sql(c, SCHEMAS)
        self.change(c, 1)

        def have_ended():
            c.run("checkpoint")
            return self.version < 5 or web.metrics(
                c.https[0], headers=c.login_headers())["tidemark_series_ended"] > PODS / 2

        c.wait("ended series", have_ended)

    def copy(self, c):
        self.answers["backup"] = self.answer(c, QUERIES)
        (self.folder / "export.csv").write_text(c.run("scan", "d.t", "--format=csv").stdout)
        if self.version == 1:
            shutil.copytree(f"{c.data(0)}/tsdb", self.folder / "backup/tsdb")
            return
        c.run("backup", f"{self.folder}/backup")
        c.run("export", "defaultdb", f"{self.folder}/export")
        if self.version >= 3:
            (self.folder / "dump.sql").write_text(execute("pg_dump", c.dsn()).stdout)

    def make_cluster(self, flags, finalizes):
        with PastCluster(self.programs, self.version, 3, flags) as c:
            c.lead(0)
            self.sql(c, {2: "ALTER SYSTEM SET archive_mode = on;"})
            self.fill(c)
            self.sql(c, {3: "ALTER SYSTEM SET ts.tier.cold_after = '1d'; SELECT tier_now();"})
            self.copy(c)
            self.change(c, 2)
            self.answers["archive"] = self.answer(c, QUERIES)
            if self.version == 1:
                shutil.copytree(f"{c.data(0)}/raft", self.folder / "archive/raft")
            else:
                c.archive_point("archived")
                c.run("checkpoint")
            c.check_agreement()
            c.processes[2].send_signal(signal.SIGSTOP)
            c.clients = c.clients[:1]
            if finalizes:
                c.finalize()
            c.stop(2, signal.SIGKILL)
            self.change(c, 3)
            self.answers["cluster"] = self.answer(c, QUERIES, NODE_QUERIES)
            self.leave_open_entry(c)
            self.keep(c, "cluster")

    def leave_open_entry(self, c):
        c.processes[1].send_signal(signal.SIGSTOP)
        segments = pathlib.Path(c.data(0), "raft")
        with subprocess.Popen(c.command("db", "create", "never_committed")) as client:
            c.wait("the entry", lambda: any(b"never_committed" in path.read_bytes()
                                            for path in segments.glob("0*")))
            client.kill()
        c.stop(0, signal.SIGKILL)
        c.stop(1, signal.SIGKILL)

    def make_standalone(self, flags):
        with PastCluster(self.programs, self.version, 1, flags) as c:
            self.fill(c)
            self.change(c, 2)
            self.answers["standalone"] = self.answer(c, QUERIES, NODE_QUERIES)
            c.stop(0, signal.SIGKILL)
            self.keep(c, "standalone")

    def keep(self, c, name):
        shutil.copytree(c.folder, self.folder / name,
                        ignore=shutil.ignore_patterns("n?.log", "rows.csv", "admin-*", "clock*"))


def anonymous(member):
    member.uid = member.gid = 0
    member.uname = member.gname = ""
    return member


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("name")
    parser.add_argument("commit")
    parser.add_argument("version", type=int)
    state = parser.add_mutually_exclusive_group().add_argument
    state("--unfinalized", action="store_true", help="the release supports a higher version")
    state("--finalizing", action="store_true", help="the same, and n3 misses the finalization")
    options = parser.parse_args()
    programs = subprocess.check_output([ROOT / "scripts/build-commit", options.commit], text=True)
    is_lower = options.unfinalized or options.finalizing
    flags = [f"--test-cluster-version={options.version}"] * is_lower
    with tempfile.TemporaryDirectory() as name, bucket() as cloud:
        folder = pathlib.Path(name)
        maker = Maker(programs.strip(), options.version, folder)
        maker.make_cluster(flags, options.finalizing)
        maker.make_standalone(flags)
        for key, (content, _) in cloud.objects.get("cold", {}).items():
            (folder / "objects" / key).parent.mkdir(parents=True, exist_ok=True)
            (folder / "objects" / key).write_bytes(content)
        (folder / "answers.json").write_text(json.dumps(maker.answers, indent=1))
        with tarfile.open(GOLDEN / f"{options.name}.tar.xz", "x:xz") as archive:
            archive.add(folder, ".", filter=anonymous)


if __name__ == "__main__":
    main()
