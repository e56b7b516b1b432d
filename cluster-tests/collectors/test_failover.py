# SPDX-License-Identifier: Apache-2.0
"""Real Telegraf, the OpenTelemetry Collector and Go clients write while the leader changes.

test_failover.py PROGRAMS

Four agents write through every output over a delayed link. In each round, every agent has a new
series and one has a new field. The judge is their file output. The control is PostgreSQL, whose
connections break whenever the agents' node is killed. PostgreSQL accepts a new connection at once,
so the agents have a second node to connect to, as docs/collectors.md advises.
"""

import contextlib
import json
import os
import re
import signal
import subprocess
import time
import unittest

import psycopg

from agents import GO_CLIENTS, MISSING, TELEGRAF, Telegraf, collector, output
from harness import Failure, SqlCluster, take_programs, wait_until
from testbed import postgres
from testbed.slow_links import SlowLinks

PROGRAMS = take_programs()
AGENT_COUNT = 4
LINES = ("influxdb", "influxdb_v2", "influxdb_v3")
METRICS = ("remote_write", "opentelemetry")
EXPORTERS = ("otlp_http", "otlp_grpc")
SQL = ("timescale", "timescale_pool", "plain", "plain_pool")


def sql_output(name, sql, has_hypertables):
    """The shipped file, or the output's defaults; with one connection, or with three."""
    text = output("postgresql", database=name, sql=sql + " pool_max_conns=3" * ("pool" in name))
    if "plain" in name:
        return text.partition("  tags_as_foreign_keys")[0]
    return text if has_hypertables else text.partition("  create_templates")[0]


def values_of(time_s, host, fields):
    return {(int(time_s), host, name.removeprefix("fields_"), float(value))
            for name, value in fields.items()
            if re.fullmatch(r"(fields_)?f\d+", name) and value is not None}


@unittest.skipUnless(TELEGRAF and postgres.program_folder(), MISSING)
class Case(unittest.TestCase):
    def setUp(self):
        self.nodes = self.enterContext(SqlCluster(PROGRAMS, 3))
        self.control = self.enterContext(postgres.Postgres({"fsync": "off"}))
        self.links = self.enterContext(SlowLinks([
            self.nodes.https[0], self.nodes.clients[0], f":{self.nodes.sql_ports[0]}",
            f":{self.nodes.sql_ports[1]}"]))
        self.control_link = self.enterContext(SlowLinks([f":{self.control.port}"]))
        for links in self.links, self.control_link:
            links.shape(round_trip_ms=20)
        self.round, self.start_s = 0, int(time.time()) - 3600

    def start_agents(self):
        http, grpc, *sql = self.links.addresses
        one, two, theirs = (address.split(":")[1] for address in sql + self.control_link.addresses)
        places = {"url": f"http://{http}", "grpc": grpc}
        outputs = [output(name, database=name, **places) for name in (*LINES, *METRICS, "json")]
        for name in EXPORTERS:
            receiver = self.enterContext(collector(name, database=name, **places))
            outputs.append(output("opentelemetry", grpc=receiver, database=name))
        for name in SQL:
            self.nodes.psql(f"CREATE DATABASE {name}")
            self.control.query(f"CREATE DATABASE {name}")
            outputs += [
                sql_output(name, f"host=127.0.0.1,127.0.0.1 port={one},{two} user=root", True),
                sql_output(name, f"{self.control.dsn} port={theirs}", False)]
        self.agents = [self.enterContext(Telegraf()).start("\n".join(outputs))
                       for _ in range(AGENT_COUNT)]

    def play_round(self, adds_field=True):
        """Returns when an agent flushes the round, so that a fault meets its requests."""
        self.round += 1
        for i, agent in enumerate(self.agents):
            new = f",f{self.round}=0.5" * (adds_field and self.round % AGENT_COUNT == i)
            agent.send(f"m,host=a{i}r{self.round} f0={self.round}{new} "
                       f"{(self.start_s + self.round) * 10**9}")
        agent = self.agents[self.round % AGENT_COUNT]
        self.nodes.wait("a flush", lambda: len(agent.written()) == self.round)

    def transfer(self):
        target = (self.nodes.await_leader() + 1) % 3
        self.nodes.run("--timeout=60s", "node", "transfer", f"n{target + 1}")

    def stored(self, name, is_control=False):
        if name in METRICS + EXPORTERS:
            path = f"/prometheus/{name}/api/v1/query?query=%7Bhost!%3D%22%22%7D[2h]"
            with contextlib.closing(self.nodes.http_post(path, "")) as connection:
                result = json.load(connection.getresponse()).get("data", {}).get("result", [])
            return {(int(at), s["metric"]["host"], s["metric"]["__name__"][2:], float(value))
                    for s in result for at, value in s["values"]}
        source = "m LEFT JOIN m_tag USING (tag_id)" if "timescale" in name else "m"
        if name == "json":
            source = '(SELECT *, "timestamp" AS time, tags_host AS host FROM metrics) m'
        dsn = f"{self.control.dsn} dbname={name}" if is_control else self.nodes.dsn(2, name)
        query = f"SELECT to_json(r) FROM (SELECT *, extract(epoch FROM time) s FROM {source}) r"
        rows = subprocess.run(["psql", "-XAtc", query, dsn], capture_output=True, timeout=60).stdout
        return {value for row in map(json.loads, rows.splitlines())
                for value in values_of(row["s"], row["host"], row)}

    def losses(self):
        """The rows that are missing or wrong, by output: ours, and those of the control."""
        self.play_round()
        wait_until("the files", lambda: all(len(a.written()) == self.round for a in self.agents))
        wanted = {value for agent in self.agents for m in agent.written()
                  for value in values_of(m["timestamp"], m["tags"]["host"], m["fields"])}
        end = time.monotonic() + 90

        def count(name, is_control=False):
            found = set()

            def is_complete():
                nonlocal found
                found = self.stored(name, is_control)
                return found >= wanted or time.sleep(1)  # a poll starts a process

            with contextlib.suppress(Failure):
                wait_until("all rows", is_complete, end - time.monotonic())
            self.assertTrue(found, (name, self.agents[0].errors()))
            self.assertEqual({value for value in found - wanted if value[1] is not None}, set())
            return len({value[:2] for value in wanted - found})

        ours = {name: count(name) for name in (*LINES, *METRICS, "json", *EXPORTERS, *SQL)}
        control = {name: count(name, True) for name in SQL}
        self.errors = [line for agent in self.agents for line in agent.errors()]
        leases = [line for node in range(3) for line in self.nodes.log_lines(node, 0, "lease-lost")]
        print(*self.errors, *leases, f"load average: {os.getloadavg()[0]:.1f}",
              f"lost of {self.round * AGENT_COUNT} rows: {ours}",
              f"PostgreSQL: {control}", sep="\n")
        return ours, control


class Transfers(Case):
    def test_no_output_loses_a_row_or_a_tag(self):
        self.start_agents()
        for _ in range(20):
            for _ in range(3):
                self.play_round()
            self.transfer()
        ours, _ = self.losses()
        self.assertEqual(ours, dict.fromkeys(ours, 0))
        self.assertEqual([line for line in self.errors if "40001" in line], [])

    def test_no_write_of_a_go_client_fails(self):
        count = 200
        self.nodes.psql("CREATE TABLE pgx (time timestamptz, n int) WITH (tsdb.hypertable)")
        urls = dict.fromkeys(("influx2", "influx3", "influx3_nosync"),
                             f"http://{self.links.addresses[0]}")
        urls["pgx"] = f"postgresql://root@{self.links.addresses[2]}"
        clients = {}
        for name, url in urls.items():
            clients[name] = self.enterContext(subprocess.Popen(
                [GO_CLIENTS, name, url, "defaultdb", str(count)], stdout=subprocess.PIPE, text=True,
                env={}))
            self.addCleanup(clients[name].kill)
        for n in range(count):
            for client in clients.values():
                self.assertEqual(client.stdout.readline(), f"ok {n}\n")
            if n % 10 == 0:
                self.nodes.psql(f"ALTER TABLE pgx ADD c{n} int", 1)
                self.transfer()
        for name in clients:
            self.assertEqual(self.nodes.psql(f"SELECT count(*), count(DISTINCT n) FROM {name}"),
                             f"{count}|{count}")


class Kills(Case):
    def restart(self, node):
        self.nodes.start(node)
        self.nodes.wait("a healthy cluster", self.nodes.healthy)

    def test_a_killed_leader_costs_the_clients_of_another_node_nothing(self):
        self.start_agents()
        for _ in range(5):
            if self.nodes.await_leader() == 0:
                self.transfer()
            leader = self.nodes.await_leader()
            for _ in range(6):
                self.play_round()
            self.nodes.stop(leader, signal.SIGKILL)
            self.restart(leader)
        ours, _ = self.losses()
        self.assertEqual(ours, dict.fromkeys(ours, 0))

    def store_round(self):
        def is_stored(*place):
            rows = {v[1] for v in self.stored(*place) if v[0] == self.start_s + self.round}
            return len(rows) == AGENT_COUNT

        self.play_round()
        for name in SQL:
            self.nodes.wait(f"a round of {name}", lambda: is_stored(name) and is_stored(name, True))

    @contextlib.contextmanager
    def writers_in_a_batch(self):
        """What a broken connection costs depends on its moment. Table locks make that the same for
        both servers."""
        with contextlib.ExitStack() as stack:
            for name in SQL:
                holders = [stack.enter_context(contextlib.closing(psycopg.connect(dsn))) for dsn in
                           (self.nodes.dsn(2, name), f"{self.control.dsn} dbname={name}")]
                for holder in holders:
                    holder.execute("LOCK m")
            self.play_round(adds_field=False)
            self.nodes.wait("all writers to wait", lambda: all(
                holder.execute("SELECT FROM pg_locks WHERE NOT granted").rowcount
                == len(SQL) * AGENT_COUNT for holder in holders))
            yield

    def test_a_killed_node_costs_its_clients_no_more_than_broken_connections(self):
        self.start_agents()
        self.store_round()
        for victim in 0, 1, 0, 1:
            if self.nodes.await_leader() != victim:
                self.nodes.run("--timeout=60s", "node", "transfer", f"n{victim + 1}")
            with self.writers_in_a_batch():
                self.nodes.stop(victim, signal.SIGKILL)
                self.control_link.break_connections()
                time.sleep(1)  # pgx checks a pooled connection only after it was idle that long
            self.store_round()
            self.restart(victim)
        ours, control = self.losses()
        self.assertEqual({name: n for name, n in ours.items() if n > control.get(name, 0)}, {})


if __name__ == "__main__":
    unittest.main(verbosity=2)
