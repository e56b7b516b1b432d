# SPDX-License-Identifier: Apache-2.0
"""Ordinary tables, transactions, sessions and queries."""

import csv
import json

import psycopg

from lanes import Feature, NoEffect, Wrong, expect

ACCOUNTS = 20
BALANCE = 1000
TRANSFERS_KEPT = 100
HISTORY_ROWS = 300_000  # a scan of more than 131,072 is divided among the cores
SORTED_ROWS = 20_000
SCHEMA = [
    "CREATE TABLE accounts (id int PRIMARY KEY, name text UNIQUE, "
    "balance bigint NOT NULL CHECK (balance >= 0))",
    "CREATE TABLE transfers (id bigserial PRIMARY KEY, "
    "account int NOT NULL REFERENCES accounts, amount int)",
    "CREATE INDEX ON transfers (account)",
    f"INSERT INTO accounts SELECT n, 'a' || n, {BALANCE} FROM generate_series(1, {ACCOUNTS}) n",
    "CREATE TABLE history (ts timestamptz, host int, v bigint, PRIMARY KEY (ts, host))",
    "INSERT INTO history SELECT timestamptz '2020-01-01' + n * interval '1 second', n % 64, n "
    f"FROM generate_series(1, {HISTORY_ROWS}) n",
]
TOTAL = "SELECT sum(balance) FROM accounts"


def transfer(client):
    source, target = client.random.sample(range(1, ACCOUNTS + 1), 2)
    with client.connection.transaction():
        balances = {i: client.value("SELECT balance FROM accounts WHERE id = %s FOR UPDATE", (i,))
                    for i in sorted((source, target))}
        amount = client.random.randint(0, balances[source])
        for account, change in ((source, -amount), (target, amount)):
            client.sql("UPDATE accounts SET balance = %s WHERE id = %s",
                       (balances[account] + change, account), prepare=True)
        number = client.value("INSERT INTO transfers (account, amount) VALUES (%s, %s) "
                              "RETURNING id", (source, amount))
    expect(client.sql("SELECT amount FROM transfers WHERE id = %s", (number,)), [(amount,)],
           "a committed transfer")


def delete_transfers(client):
    if not client.sql("DELETE FROM transfers WHERE id < (SELECT id FROM transfers "
                      f"ORDER BY id DESC OFFSET {TRANSFERS_KEPT} LIMIT 1)"):
        raise NoEffect


def violate_constraints(client):
    for statement, error in (
            ("INSERT INTO accounts VALUES (0, 'a1', 0)", psycopg.errors.UniqueViolation),
            ("INSERT INTO accounts VALUES (0, 'a0', -1)", psycopg.errors.CheckViolation),
            ("INSERT INTO transfers (account) VALUES (-1)", psycopg.errors.ForeignKeyViolation)):
        try:
            client.sql(statement)
        except error:
            continue
        raise Wrong(f"accepted: {statement}")


def lock_and_roll_back(client):
    with client.connection.transaction():
        client.sql("SELECT pg_advisory_xact_lock(1), pg_advisory_xact_lock(%s)",
                   (client.random.getrandbits(60),))
        client.sql("LOCK TABLE transfers IN ROW SHARE MODE")
        with client.connection.transaction(force_rollback=True):
            client.sql("UPDATE accounts SET balance = balance + 1 WHERE id = 1")
        expect(client.value(TOTAL), ACCOUNTS * BALANCE, "the sum of the balances")


def prepare_statements(client):
    """Each has a new name and a new text."""
    n = client.random.getrandbits(40)
    client.sql(f"PREPARE p{n} (int) AS SELECT id + {n} AS c{n} FROM accounts WHERE id = $1")
    expect(client.value(f"EXECUTE p{n} (3)"), n + 3, "a prepared statement")
    client.sql(f"DEALLOCATE p{n}")


def connect_briefly(client):
    """The session leaves a lock, a cursor and a transaction to the node."""
    connection = client.connect(application_name=f"a{client.random.getrandbits(40)}")
    try:
        connection.execute("SELECT pg_advisory_lock(%s)", (client.random.getrandbits(60),))
        connection.execute("BEGIN")
        connection.execute("DECLARE c CURSOR FOR SELECT * FROM by_lines")
        connection.execute("FETCH 10 FROM c")
        connection.execute("INSERT INTO transfers (account) VALUES (%s)",
                           (client.random.randint(1, ACCOUNTS),))
    finally:
        connection.close()


def query_over_http(client):
    answer = json.loads(client.post("/api/v1/sql", json.dumps({"sql": TOTAL})))
    expect(answer["rows"], [[str(ACCOUNTS * BALANCE)]], "the sum of the balances")


def read_last_rows(client):
    client.sql("SELECT host, last(note, ts) FROM pods GROUP BY host LIMIT 5", prepare=True)
    client.sql("SELECT DISTINCT ON (host) * FROM by_grpc ORDER BY host, ts DESC", prepare=True)


def read_catalog(client):
    for view in ("pg_stat_activity", "pg_locks", "pg_stat_user_tables", "pg_stat_undo",
                 "information_schema.columns", "pg_stat_materialized_views"):
        client.sql(f"SELECT * FROM {view}")


def spill(client):
    query = (f"SELECT n FROM generate_series(1, {SORTED_ROWS}) n ORDER BY n % 7, n "
             f"OFFSET {SORTED_ROWS - 1}")
    with client.connection.transaction():
        client.sql("SET LOCAL work_mem = '64kB'")
        expect(client.value(query), SORTED_ROWS - (SORTED_ROWS - 6) % 7, "the last sorted row")
        if "spilled" not in str(client.sql(f"EXPLAIN ANALYZE {query}")):
            raise NoEffect


def query_in_parallel(client):
    query = "SELECT sum(v % 10), count(*) FROM history WHERE v % 2 = 0"
    expect(client.sql(query), [(2 * HISTORY_ROWS, HISTORY_ROWS // 2)], "a scan of old rows")


def scan_over_grpc(client):
    """Every node serves such scans of cold rows, and so starts its threads for them early."""
    text = client.command("scan", "defaultdb.history", "--stale", "--tags=host=7", "--limit=3",
                          "--format=csv", f"--endpoints={client.cluster.clients[client.node]}")
    expect([row["v"] for row in csv.DictReader(text.splitlines())], ["7", "71", "135"], "a scan")


def lanes():
    return [
        [Feature("transfers", 0.4, transfer),
         Feature("deletes of ordinary rows", 5, delete_transfers),
         Feature("constraints", 2, violate_constraints),
         Feature("prepared statements", 0.5, prepare_statements)],
        [Feature("rival transfers", 0.6, transfer),
         Feature("locks and savepoints", 1, lock_and_roll_back),
         Feature("short connections", 1, connect_briefly)],
        [Feature("SQL over HTTP", 1, query_over_http),
         Feature("gRPC scans", 3, scan_over_grpc),
         Feature("last rows", 2, read_last_rows),
         Feature("catalog and statistics", 5, read_catalog),
         Feature("spilling", 10, spill),
         Feature("parallel queries", 5, query_in_parallel, at_end=query_in_parallel)],
    ]
