# SPDX-License-Identifier: Apache-2.0
"""Definitions and users that come and go, and an operator's regular work."""

import itertools
import os
import shutil

import psycopg

from lanes import Feature, Interrupted, NoEffect, Wrong, expect
from sql_load import ACCOUNTS, BALANCE, TOTAL

SETTINGS = {
    "raft.election_timeout": "2s",  # so that n1 keeps the lead on a slow machine
    "ts.wal.checkpoint_interval": "10s",
    "ts.tier.cold_after": "1d",
    "ts.series.retire_after": "1d",
    "ts.series.retire_interval": "5s",
    "ts.series.retire_min_count": "500",
    "ts.checkpoint.keep": "60s",  # of real time; the disk reaches its level in the first half
    "min_wal_size": "8MB",
    "autovacuum_naptime": "20s",
    "wal_level": "logical",
    "archive_mode": "on",
    "archive_timeout": "5s",
}
SCHEMA = [
    *(f"ALTER SYSTEM SET {name} = '{value}'" for name, value in SETTINGS.items()),
    "CREATE TABLE marks AS SELECT 'none'::text AS mark",
]


class Transient:
    """Runs a feature that creates objects with a new name, and drops them. The objects of an
    interrupted run are dropped after the next one."""

    def __init__(self, prefix, use, drop):
        self.names = (f"{prefix}{n}" for n in itertools.count())
        self.use = use
        self.drop = drop
        self.left = []

    def __call__(self, client):
        self.left.append(next(self.names))
        self.use(client, self.left[-1])
        while self.left:
            for statement in self.drop:
                client.sql(statement.format(self.left[-1]))
            self.left.pop()


def use_tables(client, name):
    for statement in (
            "CREATE TABLE {0} (id serial PRIMARY KEY, a text UNIQUE DEFAULT 'x')",
            "INSERT INTO {0} (a) SELECT 'a' || n FROM generate_series(1, 50) n",
            "ALTER TABLE {0} ADD COLUMN {0}_b int CHECK ({0}_b > 0)",
            "CREATE INDEX ON {0} ({0}_b)",
            "CREATE VIEW {0}_v AS SELECT id FROM {0}",
            "CREATE TABLE {0}_s (ts timestamptz, host text, v int, PRIMARY KEY (ts, host))",
            "CREATE MATERIALIZED VIEW {0}_m AS SELECT time_bucket('1 minute', ts), host, "
            "sum(v) AS v FROM {0}_s GROUP BY 1, 2",
            "INSERT INTO {0}_s SELECT now() - interval '1 hour', '{0}' || id, 2 FROM {0}_v",
            "REFRESH MATERIALIZED VIEW {0}_m"):
        client.sql(statement.format(name))
    expect(client.value(f"SELECT sum(v) FROM {name}_m"), 100, "the sum in a new view")


def use_user(client, name):
    client.sql(f"CREATE USER {name} PASSWORD 'password of {name}'")
    client.sql(f"GRANT SELECT ON accounts TO {name}")
    client.command("token", "create", "agent", f"--for={name}")
    with client.connect(user=name, password=f"password of {name}") as connection:
        expect(connection.execute(TOTAL).fetchone()[0], ACCOUNTS * BALANCE, "a user's sum")
        try:
            connection.execute("SELECT * FROM transfers")
        except psycopg.errors.InsufficientPrivilege:
            return
    raise Wrong("a user has read a table without a grant")


def export_and_import(client, name):
    folder = os.path.join(client.cluster.folder, "export")
    shutil.rmtree(folder, ignore_errors=True)
    client.command("export", "defaultdb.by_grpc", f"{folder}/parquet", "--format=parquet")
    client.command("export", "defaultdb.accounts", f"{folder}/csv")
    client.sql(f"CREATE DATABASE {name}")
    client.command("import", f"{folder}/csv", f"--database={name}")
    with client.connect(dbname=name) as connection:
        expect(connection.execute(TOTAL).fetchone()[0], ACCOUNTS * BALANCE, "the imported sum")


def vacuum(client):
    client.sql("VACUUM (ANALYZE) accounts, transfers")
    client.sql("VACUUM (COLD) by_sql")


def consume_changes(client):
    if not client.sql("SELECT 1 FROM pg_replication_slots"):
        client.sql("SELECT pg_create_logical_replication_slot('soak', 'json')")
    mark = f"mark{client.random.getrandbits(60)}"
    client.sql("UPDATE marks SET mark = %s", (mark,))
    expect(client.value("SELECT count(*) FROM pg_logical_slot_get_changes('soak', NULL, NULL) "
                        "WHERE strpos(data, %s) > 0", (mark,)), 1, "changes with the new mark")


def move_parts(client):
    """A part stays local while it has changes for a slot."""
    client.sql("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots")
    try:
        if not client.value("SELECT tier_now()"):
            raise NoEffect
    except psycopg.errors.ObjectNotInPrerequisiteState as error:  # a member is down
        raise Interrupted(str(error)) from error


class Deletions:
    """Only the deletion of objects lowers their released bytes. n1 is never killed."""

    def __init__(self):
        self.released = 0

    def __call__(self, client):
        before = self.released
        self.released = client.cluster.metrics(0)["tidemark_tier_released_bytes"]
        if self.released >= before:
            raise NoEffect


def back_up(client):
    cluster = client.cluster
    client.command("backup", cluster.backup)
    files = set(os.listdir(cluster.archive))
    client.command("backup", "prune", cluster.backup, f"--archive={cluster.archive}")
    if files <= set(os.listdir(cluster.archive)):
        raise NoEffect


def compare_hashes(client):
    """The nodes must be at one log index for a moment."""
    with client.cluster.pause:
        done = client.run("hash")
    if done.returncode == 1 and done.stdout:
        raise Wrong(f"the nodes differ: {done.stdout}{done.stderr}")
    if done.returncode != 0:
        raise Interrupted(done.stderr.strip())


def lanes():
    drop_tables = ["DROP TABLE IF EXISTS {0}, {0}_s CASCADE"]
    return [
        [Feature("definitions", 3, Transient("t", use_tables, drop_tables)),
         Feature("users and logins", 5, Transient("u", use_user, ["DROP USER IF EXISTS {0}"])),
         Feature("export and import", 15,
                 Transient("d", export_and_import, ["DROP DATABASE IF EXISTS {0} CASCADE"]))],
        [Feature("slots", 5, consume_changes),
         Feature("tiering", 30, move_parts),
         Feature("deletion of objects", 10, Deletions(), at_second_site=False)],
        [Feature("vacuum", 30, vacuum),
         Feature("backup, archive, pruning", 30, back_up),
         Feature("equal hashes", 30, compare_hashes)],
    ]
