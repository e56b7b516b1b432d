# SPDX-License-Identifier: Apache-2.0
"""SQL over HTTP on a real node: parameters, the queue, and each way to interrupt a request.

    sql_http.py PROGRAMS [unittest arguments]
"""

import concurrent.futures
import json
import select
import signal
import unittest

from harness import WAIT_SECONDS, SqlCluster, take_programs

PROGRAMS = take_programs()
THREADS, WAITING = 8, 64  # of node/sql/sql_limits.h
SLEEP = "SELECT pg_sleep(600)"
SLEEPERS = f"FROM pg_stat_activity WHERE query = '{SLEEP}'"


def response_of(connection):
    response = connection.getresponse()
    return response.status, json.load(response)


class Parameters(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(SqlCluster(PROGRAMS))

    def rows(self, text, *parameters, **options):
        status, body = self.node.http_sql(text, parameters=parameters, **options)
        self.assertEqual(status, 200, body)
        return body["rows"]

    def test_values_stay_values_in_every_kind_of_table(self):
        columns = "ts timestamptz NOT NULL, k text NOT NULL, n int8, b bool, j jsonb"
        self.rows(f"CREATE TABLE r ({columns}, PRIMARY KEY (ts, k)); CREATE TABLE o ({columns});"
                  f"CREATE TABLE h ({columns}); SELECT create_hypertable('h', 'ts')")
        key = "x'); DROP TABLE o; -- $2 \\ \u00e9"
        for table in "roh":
            insert = f"INSERT INTO {table} VALUES ($1, $2, $3, $4, $5)"
            self.rows(insert, "2026-01-01T00:00:00Z", key, 2**63 - 1, True, {"a": [1]})
            self.rows(insert, "2026-01-02T00:00:00Z", "", None, None, None)
            self.assertEqual(self.rows(f"SELECT k, n, b, j FROM {table} WHERE k = $1", key),
                             [[key, str(2**63 - 1), "t", '{"a": [1]}']])
            self.assertEqual(self.rows(f"SELECT k, n FROM {table} WHERE k IN (SELECT "
                                       "jsonb_array_elements_text($1))", ["", "y"]), [["", None]])

    def test_a_wrong_request_is_refused(self):
        for text, parameters, state, part in (
                ("SELECT $1, $2", [1], "42P02", "no parameter $2"),
                ("SELECT $1", [], "42P02", "no parameter $1"),
                ("SELECT $1", [1, 2], "08P01", "does not use the parameter $2"),
                ("SELECT $1::int", ["1 OR true"], "22P02", "parameter $1"),
                ("SELECT $1; SELECT 2", [1], "42601", "with parameters takes only one"),
                ("SELECT 1", [0] * 65536, "08P01", "more than 65535")):
            status, body = self.node.http_sql(text, parameters=parameters)
            self.assertEqual((status, body["sqlstate"]), (400, state), body)
            self.assertIn(part, body["message"] + body.get("context", ""))

    def test_the_other_options_apply(self):
        _, body = self.node.http_sql("SELECT generate_series(1, $1::int)", parameters=[9], limit=2)
        self.assertEqual((body["rows"], body["truncated"]), ([["1"], ["2"]], True))
        self.rows("CREATE TABLE kept (n int)")
        _, body = self.node.http_sql("INSERT INTO kept VALUES ($1)", parameters=[1], read_only=True)
        self.assertEqual(body["sqlstate"], "25006")

    def test_concurrent_updates_of_one_row_keep_their_values(self):
        self.rows("CREATE TABLE total (n int); INSERT INTO total VALUES (0)")
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            list(pool.map(lambda n: self.rows("UPDATE total SET n = n + $1", n), range(40)))
        self.assertEqual(self.rows("SELECT n FROM total"), [[str(sum(range(40)))]])


class Requests(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(SqlCluster(PROGRAMS, tls=True, password="s3cret"))

    def send(self, text, login=None):
        connection = self.node.http_post("/api/v1/sql", json.dumps({"sql": text}), login=login)
        self.addCleanup(connection.close)
        return connection

    def value(self, text):
        """Goes past the queue of HTTP."""
        return self.node.run("sql", "--format=csv", "-e", text).stdout.partition("\n")[2].strip()

    def await_sleepers(self, count):
        self.node.wait(f"{count} running requests",
                       lambda: self.value(f"SELECT count(*) {SLEEPERS}") == str(count))

    def fill_threads(self, login=None):
        sleepers = [self.send(SLEEP, login) for _ in range(THREADS)]
        self.await_sleepers(THREADS)
        return sleepers

    def test_the_node_logs_the_address_of_the_console(self):
        self.assertTrue(self.node.log_lines(0, 0, f" console url={self.node.url()}/console/$"))

    def test_a_request_is_a_connection_that_an_admin_sees_and_cancels(self):
        for function, expected in (("cancel", (400, "57014")), ("terminate", (503, "57P01"))):
            connection = self.send(SLEEP)
            self.await_sleepers(1)
            _, body = self.node.http_sql(
                f"SELECT usename, application_name, client_addr, pg_{function}_backend(pid), "
                f"(SELECT bool_and(ssl) FROM pg_stat_ssl) {SLEEPERS}")
            self.assertEqual(body["rows"], [["admin", "http", "127.0.0.1", "t", "t"]])
            status, body = response_of(connection)
            self.assertEqual((status, body["sqlstate"]), expected)

    def test_a_temporary_table_lasts_for_one_request(self):
        for _ in range(2):
            status, answer = response_of(self.send("SELECT 6 * 7 INTO TEMP staged; TABLE staged"))
            self.assertEqual((status, answer["rows"]), (200, [["42"]]))

    def test_a_full_queue_refuses_and_clients_that_leave_make_room(self):
        sleepers = self.fill_threads()
        waiting = {c.sock: c for c in (self.send("SELECT 1") for _ in range(WAITING + 1))}

        def refused():
            """A socket is also readable for a message of TLS itself."""
            for sock in select.select(list(waiting), [], [], 0)[0]:
                sock.settimeout(0.01)
                try:
                    return sock, sock.recv(4096)
                except TimeoutError:
                    continue
                finally:
                    sock.settimeout(WAIT_SECONDS)
            return None

        sock, text = self.node.wait("a refusal", refused)
        self.assertRegex(text.decode(), r"(?s)^HTTP/1.1 503 .*Retry-After.*too many SQL requests")
        del waiting[sock]
        waiting.popitem()[1].close()
        sleepers.pop().close()
        # The server waits 30 s for other routes' clients that have ended their sending.
        next(iter(waiting)).settimeout(20)
        for connection in waiting.values():
            self.assertEqual(response_of(connection)[1]["rows"], [["1"]])
        self.await_sleepers(THREADS - 1)

    def test_a_waiting_request_of_a_dropped_user_runs_nothing(self):
        self.value("CREATE USER brief PASSWORD 'brief'")
        self.value("GRANT admin TO brief")
        self.assertEqual(self.node.http_sql("SELECT 1", login=("brief", "brief"))[0], 200)
        sleepers = self.fill_threads(("brief", "brief"))
        connection = self.send("CREATE DATABASE late", ("brief", "brief"))
        self.value("DROP USER brief")
        sleepers.pop().close()
        self.assertEqual(response_of(connection)[0], 401)
        self.assertEqual(self.value("SELECT count(*) FROM pg_database WHERE datname = 'late'"), "0")

    def test_a_client_that_leaves_during_its_login_leaves_no_statement_running(self):
        self.send(SLEEP).close()
        self.assertEqual(self.node.http_sql("SELECT 1")[0], 200)  # the login has been checked
        self.node.wait("no running request",
                       lambda: self.value(f"SELECT count(*) {SLEEPERS}") == "0", seconds=20)

    def test_a_shutdown_answers_running_and_waiting_requests(self):
        requests = [*self.fill_threads(), self.send(SLEEP)]
        self.await_sleepers(THREADS)
        self.assertEqual(self.node.stop(0, signal.SIGTERM), 0)
        self.assertEqual([response_of(c)[0] for c in requests], [503] * len(requests))


unittest.main()
