# SPDX-License-Identifier: Apache-2.0
"""Clients that know several nodes: they find one that works, and cancel through any of them."""

import concurrent.futures
import os
import pathlib
import shutil
import signal
import socket
import struct

import fixture
from harness import web

fixture.need_modules("psycopg")
import psycopg  # noqa: E402

DRIVER = "/usr/share/java/postgresql.jar"
STATE = "SELECT pg_is_in_recovery(), current_setting('transaction_read_only')"
CANCEL_CODE = 80877102


class Routing(fixture.ClientTest):
    def connect(self, *ports, **more):
        connection = psycopg.connect(host=",".join(["127.0.0.1"] * len(ports)),
                                     port=",".join(map(str, ports)), autocommit=True,
                                     **{"user": "root", "dbname": "defaultdb", **more})
        self.addCleanup(connection.close)
        return connection

    def open_socket(self, port):
        return self.enterContext(socket.create_connection(("127.0.0.1", port),
                                                          fixture.WAIT_SECONDS))

    def cancel(self, port, key):
        """Returns when the node has closed the connection, as libpq does."""
        connection = self.open_socket(port)
        connection.sendall(struct.pack(">ii", 16, CANCEL_CODE) + key)
        self.assertEqual(connection.recv(1), b"")

    def sleepers(self):
        return self.query("SELECT count(*) FROM pg_stat_activity WHERE state = 'active' "
                          "AND query LIKE 'SELECT pg_sleep%'")

    def test_a_cancel_request_reaches_its_statement_through_every_node(self):
        # The relay stands for a load balancer, which sends each connection to some node.
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        listener.settimeout(fixture.WAIT_SECONDS)
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(4))

        def pump(source, sink):
            while data := source.recv(65536):
                sink.sendall(data)
            sink.shutdown(socket.SHUT_WR)

        def relay_session():
            near, far = self.enterContext(listener.accept()[0]), self.open_socket(self.port)
            pool.submit(pump, near, far)
            pool.submit(pump, far, near)

        def relay_cancel(port):
            with listener.accept()[0] as near:
                key = near.recv(16, socket.MSG_WAITALL)[8:]
                self.cancel(port, key[:7] + bytes([key[7] ^ 1]))
                self.assertEqual(self.sleepers(), "1")
                self.cancel(port, key)

        pool.submit(relay_session)
        connection = self.connect(listener.getsockname()[1], sslmode="disable",
                                  gssencmode="disable")
        for port in self.cluster.sql_ports:
            sleep = pool.submit(connection.execute, f"SELECT pg_sleep({fixture.WAIT_SECONDS})")
            self.cluster.wait("the statement", lambda: self.sleepers() == "1")
            relayed = pool.submit(relay_cancel, port)
            connection.cancel()
            relayed.result()
            self.assertIsInstance(sleep.exception(), psycopg.errors.QueryCanceled)
            self.assertEqual(connection.execute("SELECT 1").fetchone(), (1,))

    def test_a_node_without_a_leader_is_read_only_until_one_is_back(self):
        # The node is then cut off before it starts an election.
        self.cluster.run("settings", "set", "raft.election_timeout", "8s")
        self.addCleanup(self.cluster.run, "settings", "set", "raft.election_timeout", "5s")
        self.assertEqual(self.query("SELECT count(*) FROM readings"), "4")  # it has the setting
        connection = self.connect(self.port, dbname=self.database)
        others = [p for i, p in enumerate(self.cluster.processes) if i != self.node]
        for process in others:
            process.send_signal(signal.SIGSTOP)
            self.addCleanup(process.send_signal, signal.SIGCONT)
        self.cluster.wait("read-only", lambda: connection.execute(STATE).fetchone() == (True, "on"))
        self.assertEqual(connection.info.parameter_status("in_hot_standby"), "on")
        self.cluster.wait("the start of an election", lambda: not web.metrics(
            self.cluster.https[self.node])["tidemark_has_leader"])
        self.assertEqual(connection.execute(STATE).fetchone(), (True, "on"))
        with self.assertRaisesRegex(psycopg.OperationalError, "session is read-only"):
            self.connect(self.port, target_session_attrs="read-write")
        stale = self.connect(self.port, dbname=self.database, options="-c stale_reads=on")
        self.assertEqual(stale.execute("SELECT count(*) FROM readings").fetchone(), (4,))
        for process in others:
            process.send_signal(signal.SIGCONT)
        connection.execute("INSERT INTO readings (ts, host) VALUES (now(), 'back')")
        self.cluster.wait("read-write", lambda: not connection.execute(STATE).fetchone()[0])
        self.assertEqual(connection.info.parameter_status("in_hot_standby"), "off")
        self.connect(self.port, target_session_attrs="read-write")

    def remove_a_follower(self, password=None):
        """Returns a new cluster, its removed and read-only follower, and the other follower."""
        nodes = self.enterContext(
            fixture.SqlCluster(self.cluster.programs, count=3, password=password))
        removed, other = nodes.followers()
        connection = self.connect(nodes.sql_ports[removed], nodes.sql_ports[other],
                                  user="admin", password=password,
                                  target_session_attrs="read-write")
        self.assertEqual(connection.info.port, nodes.sql_ports[removed])
        nodes.run("node", "remove", f"n{removed + 1}")
        nodes.wait("read-only", lambda: connection.execute(STATE).fetchone()[0])
        self.assertEqual(connection.execute(STATE).fetchone(), (True, "on"))
        return nodes, removed, other

    def test_clients_skip_a_removed_node(self):
        nodes, removed, other = self.remove_a_follower()
        ports = nodes.sql_ports[removed], nodes.sql_ports[other]
        for wish in "read-write", "primary":
            self.assertEqual(self.connect(*ports, target_session_attrs=wish).info.port, ports[1])
        self.assertEqual(self.connect(*ports, dbname="root").info.port, ports[1])
        with self.subTest("JDBC"):
            if not os.path.exists(DRIVER) or not shutil.which("javac"):
                self.skipTest("the JDBC driver is not installed (scripts/setup --clients)")
            url = (f"jdbc:postgresql://127.0.0.1:{ports[0]},127.0.0.1:{ports[1]}/defaultdb"
                   "?user=root&targetServerType=primary")
            done = self.run_program("java", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-cp",
                                    DRIVER, fixture.HERE / "JdbcLogin.java",
                                    "SELECT inet_server_port()", url)
            self.assertEqual(done.stdout, f"{ports[1]}\n")

    def test_a_removed_node_leaves_new_logins_and_statements_to_the_others(self):
        nodes, removed, other = self.remove_a_follower(password="a")
        ports = nodes.sql_ports[removed], nodes.sql_ports[other]
        nodes.psql("CREATE USER late SUPERUSER PASSWORD 'b'", other)

        self.assertEqual(self.connect(*ports, user="late", password="b").info.port, ports[1])
        self.assertEqual(self.connect(*ports, user="admin", password="a").info.port, ports[0])
        with self.assertRaisesRegex(psycopg.OperationalError,
                                    "(?s)no contact with the leader.*authentication failed"):
            self.connect(*ports, user="admin", password="wrong")
        self.assertEqual(len(nodes.log_lines(removed, 0, "login-failed .*interface=sql")), 2)

        def client(user, password, endpoints, *arguments):
            path = pathlib.Path(nodes.folder, "password")
            path.write_text(password)
            return self.run_program(
                os.path.join(nodes.programs, "tidemark"), f"--endpoints={','.join(endpoints)}",
                f"--user={user}", f"--password-file={path}", *arguments).stdout

        both = nodes.clients[removed], nodes.clients[other]
        ask = "sql", "--format=csv", "-e", "SELECT current_setting('in_hot_standby')"
        self.assertIn("late", client("late", "b", both, "user", "list"))
        self.assertEqual(client("late", "b", both, *ask).split()[-1], "off")
        self.assertEqual(client("admin", "a", both, *ask).split()[-1], "off")
        nodes.stop(other, signal.SIGKILL)
        self.assertEqual(client("admin", "a", both, *ask).split()[-1], "on")


if __name__ == "__main__":
    fixture.main()
