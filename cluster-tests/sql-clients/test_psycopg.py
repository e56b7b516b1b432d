# SPDX-License-Identifier: Apache-2.0
"""psycopg2, which sends text, and psycopg 3, which uses the extended protocol."""

import concurrent.futures
import datetime
import decimal
import io
import ipaddress
import threading
import uuid

import fixture
from fixture import COLUMNS, ROWS, SELECT, at, new_rows

fixture.need_modules("psycopg2", "psycopg")
import psycopg  # noqa: E402
import psycopg.types  # noqa: E402
import psycopg2  # noqa: E402
import psycopg2.errors  # noqa: E402
import psycopg2.extras  # noqa: E402

INSERT = "INSERT INTO readings VALUES (%s, %s, %s, %s, %s, %s, %s)"
VALUES = (1, 2**40, 0.1, decimal.Decimal("-12.50"), True, "a'\\ü", None, at(1, 5),
          datetime.datetime(2024, 2, 29, 12), datetime.date(2024, 2, 29), datetime.time(1, 2, 3),
          datetime.timedelta(days=2, seconds=3), [1, None, 3], ["a b", '"'])


class Psycopg2(fixture.ClientTest):
    def setUp(self):
        super().setUp()
        self.connection = psycopg2.connect(self.dsn)
        self.addCleanup(self.connection.close)
        self.cursor = self.connection.cursor()

    def fetch(self, text, parameters=None):
        self.cursor.execute(text, parameters)
        return self.cursor.fetchall()

    def test_rows_come_with_their_types(self):
        self.assertEqual(self.fetch(SELECT), ROWS)
        self.assertEqual([column.name for column in self.cursor.description], COLUMNS)
        self.assertEqual(self.connection.server_version // 10000, 15)

    def test_values_come_back_as_they_were_sent(self):
        got = self.fetch("SELECT " + ", ".join(["%s"] * len(VALUES)), VALUES)[0]
        self.assertEqual(got, VALUES[:2] + (decimal.Decimal("0.1"),) + VALUES[3:])
        self.assertEqual(bytes(self.fetch("SELECT %s", [b"\0\xff"])[0][0]), b"\0\xff")
        self.assertEqual(self.fetch("SELECT count(*) FROM readings WHERE host IN %s",
                                    [("b", "z")]), [(1,)])

    def test_a_commit_keeps_rows_and_a_rollback_does_not(self):
        self.cursor.executemany(INSERT, new_rows(3, "gone"))
        self.assertEqual(self.fetch("SELECT count(*) FROM readings"), [(7,)])
        self.assertEqual(self.query("SELECT count(*) FROM readings"), "4")
        self.connection.rollback()
        psycopg2.extras.execute_values(self.cursor, "INSERT INTO readings VALUES %s", new_rows(150))
        self.connection.commit()
        self.assertEqual(self.fetch(SELECT), ROWS + new_rows(150))

    def test_an_error_fails_the_transaction_until_the_rollback(self):
        with self.assertRaises(psycopg2.errors.NotNullViolation):
            self.cursor.execute("INSERT INTO readings (ts, temp) VALUES (now(), 1)")
        with self.assertRaises(psycopg2.errors.InFailedSqlTransaction):
            self.cursor.execute("SELECT 1")
        self.connection.rollback()
        self.cursor.execute("DELETE FROM readings WHERE host = %s", ["a"])
        self.assertEqual(self.cursor.rowcount, 3)

    def test_a_read_only_session_cannot_write(self):
        self.connection.set_session(isolation_level="REPEATABLE READ", readonly=True)
        with self.assertRaises(psycopg2.errors.ReadOnlySqlTransaction):
            self.cursor.execute(INSERT, new_rows(1)[0])

    def test_copy(self):
        self.cursor.copy_from(io.StringIO("2024-01-02\tc\t\\N\n2024-01-03\tc\ta\\tb\n"),
                              "readings", columns=("ts", "host", "note"))
        out = io.StringIO()
        self.cursor.copy_expert("COPY (SELECT note FROM readings WHERE host = 'c' ORDER BY ts) "
                                "TO STDOUT", out)
        self.assertEqual(out.getvalue(), "\\N\na\\tb\n")

    def test_a_named_cursor_fetches_in_portions(self):
        with self.connection.cursor("portions") as cursor:
            cursor.itersize = 3
            cursor.execute(SELECT)
            self.assertEqual(list(cursor), ROWS)


class Psycopg3(fixture.ClientTest):
    def setUp(self):
        super().setUp()
        self.connection = psycopg.connect(self.dsn)
        self.addCleanup(self.connection.close)

    def fetch(self, text, parameters=None, **options):
        return self.connection.execute(text, parameters, **options).fetchall()

    def test_rows_and_values_in_text_and_binary(self):
        for binary, mark in (False, "%t"), (True, "%b"), (True, "%s"):
            with self.subTest(mark):
                self.assertEqual(self.fetch(SELECT, binary=binary), ROWS)
                values = VALUES[:-1] + (b"\0\xff",)
                self.assertEqual(self.fetch("SELECT " + ", ".join([mark] * len(values)), values,
                                            binary=binary), [values])

    def test_parameters_meet_columns_of_other_types(self):
        self.assertEqual(self.fetch(
            "SELECT level FROM readings WHERE host = ANY(%s) AND ts >= %s - %s AND temp > %s "
            "AND rack = %s ORDER BY ts DESC LIMIT %s",
            [["a", "z"], at(30), datetime.timedelta(minutes=1), 1, 1, 5]), [(20,), (10,)])

    def test_a_prepared_statement_sees_new_rows_and_survives_a_new_column(self):
        self.connection.autocommit = True
        text = "SELECT count(*), max(level) FROM readings WHERE host = %s"
        for i, row in enumerate(new_rows(8)):
            self.connection.execute(INSERT, row)
            self.assertEqual(self.fetch(text, ["c"], prepare=True), [(i + 1, i)])
        self.query("ALTER TABLE readings ADD COLUMN extra int8")
        self.assertEqual(self.fetch(text, ["c"], prepare=True), [(8, 7)])

    def test_executemany_and_a_rollback_with_prepared_statements(self):
        cursor = self.connection.cursor()
        cursor.executemany(INSERT, new_rows(20, "gone"))
        self.connection.rollback()
        cursor.executemany(INSERT, new_rows(200))
        self.assertEqual(cursor.rowcount, 200)
        self.connection.commit()
        self.assertEqual(self.fetch(SELECT), ROWS + new_rows(200))

    def test_an_error_in_a_pipeline_undoes_its_earlier_statements(self):
        self.connection.autocommit = True
        with self.assertRaises(psycopg.errors.DivisionByZero), self.connection.pipeline():
            self.connection.execute(INSERT, new_rows(1, "gone")[0])
            self.connection.execute("SELECT 1 / %s", [0])
        with self.connection.pipeline():
            self.connection.execute(INSERT, new_rows(1)[0])
            cursor = self.connection.execute(SELECT)
        self.assertEqual(cursor.fetchall(), ROWS + new_rows(1))

    def test_a_nested_transaction_rolls_back_alone(self):
        with self.connection.transaction():
            self.connection.execute(INSERT, new_rows(1)[0])
            with self.assertRaises(psycopg.errors.UndefinedTable), self.connection.transaction():
                self.connection.execute(INSERT, new_rows(1, "gone")[0])
                self.connection.execute("SELECT * FROM missing")
        self.assertEqual(self.query("SELECT DISTINCT host FROM readings ORDER BY 1"), "a\nb\nc")

    def test_copy_in_text_and_binary(self):
        types = ["timestamptz", "float8", "int4", "bool", "text", "text", "int8"]
        cursor = self.connection.cursor()
        for form in "text", "binary":
            rows = new_rows(2000, form)
            with cursor.copy(f"COPY readings FROM STDIN (FORMAT {form})") as copy:
                copy.set_types(types)
                for row in rows:
                    copy.write_row(row)
            self.assertEqual(cursor.rowcount, len(rows))
            self.connection.commit()
            with cursor.copy(f"COPY (SELECT * FROM readings WHERE host = '{form}' ORDER BY ts) "
                             f"TO STDOUT (FORMAT {form})") as copy:
                copy.set_types(types)
                self.assertEqual(list(copy.rows()), rows)

    def test_an_abandoned_copy_stores_nothing(self):
        self.connection.autocommit = True
        with self.assertRaises((ZeroDivisionError, psycopg.errors.QueryCanceled)):
            with self.connection.cursor().copy("COPY readings FROM STDIN") as copy:
                copy.write_row(new_rows(1)[0])
                raise ZeroDivisionError
        self.assertEqual(self.fetch(SELECT), ROWS)

    def test_a_server_side_cursor(self):
        for binary in False, True:
            with self.connection.cursor("portions", binary=binary) as cursor:
                cursor.execute("SELECT * FROM readings WHERE rack < %s ORDER BY host, ts", [5])
                self.assertEqual([column.name for column in cursor.description], COLUMNS)
                self.assertEqual(cursor.fetchone(), ROWS[0])
                cursor.scroll(1)
                self.assertEqual(cursor.fetchall(), ROWS[2:])

    def test_a_running_query_is_cancelled(self):
        ended = threading.Event()

        def cancel_until_ended():  # a cancel that arrives before the query has no effect
            while not ended.wait(0.02):
                self.connection.cancel()

        self.connection.autocommit = True
        thread = threading.Thread(target=cancel_until_ended)
        thread.start()
        try:
            with self.assertRaises(psycopg.errors.QueryCanceled):
                self.connection.execute("SELECT pg_sleep(%s)", [fixture.WAIT_SECONDS])
        finally:
            ended.set()
            thread.join()

    def test_another_connection_sees_and_interrupts_a_query(self):
        self.connection.autocommit = True
        text = f"SELECT pg_sleep({fixture.WAIT_SECONDS})"
        running = (f"FROM pg_stat_activity WHERE query = '{text}' AND state = 'active' AND "
                   f"datname = '{self.database}' AND client_addr = '127.0.0.1'")
        for action, reason in ("cancel", "user request"), ("terminate", "administrator command"):
            with concurrent.futures.ThreadPoolExecutor() as threads:
                outcome = threads.submit(self.connection.execute, text)
                self.cluster.wait("the query to run", lambda: self.query(
                    f"SELECT pg_{action}_backend(pid) {running}") == "t")
                self.assertIn(reason, str(outcome.exception()))

    def test_the_time_zone_of_the_session_reaches_the_values(self):
        self.fetch("SELECT set_config('TimeZone', %s, false)", ["Asia/Kolkata"])
        first = self.fetch(SELECT, binary=True)[0][0]
        self.assertEqual(first.isoformat(), "2024-01-01T05:30:00+05:30")

    def test_types_are_looked_up(self):
        info = psycopg.types.TypeInfo.fetch(self.connection, "timestamptz")
        self.assertEqual((info.oid, info.array_oid), (1184, 1185))
        self.assertIsNone(psycopg.types.TypeInfo.fetch(self.connection, "hstore"))

    def test_every_node_counts_as_writable(self):
        with psycopg.connect(self.dsn, target_session_attrs="read-write") as connection:
            self.assertEqual(connection.execute("SELECT pg_backend_pid()").fetchall(),
                             [(connection.info.backend_pid,)])


class Conversions(fixture.ClientTest):
    def connect(self, **more):
        return self.enterContext(psycopg.connect(self.dsn, autocommit=True, **more))

    def test_uuids_and_addresses_go_into_text_columns(self):
        connection = self.connect()
        key = uuid.uuid4()
        values = {key: str(key), ipaddress.ip_address("10.1.2.3"): "10.1.2.3/32",
                  ipaddress.ip_interface("2001:db8::1/64"): "2001:db8::1/64",
                  ipaddress.ip_network("10.0.0.0/8"): "10.0.0.0/8"}
        for value, text in values.items():
            for second, form in enumerate(["%t", "%b"]):
                connection.execute(f"INSERT INTO readings (ts, host) VALUES (%s, {form})",
                                   [at(second), value])
            for form in "%t", "%b":
                found = connection.execute(f"SELECT host FROM readings WHERE host = ANY({form})",
                                           [[value]])
                self.assertEqual(found.fetchall(), [(text,)] * 2)

    def test_texts_are_converted_in_every_format(self):
        connection = self.connect(client_encoding="WIN1252")
        for form, binary in ("%t", False), ("%b", True):
            row = connection.execute(
                f"SELECT {form}::text AS é, {form}::text[], {form}::bytea, ascii({form}), 1.5",
                ["a€", ["ü", None, "", "Ÿ"], b"\x81\xe9", "€"], binary=binary)
            self.assertEqual(row.fetchone(), ("a€", ["ü", None, "", "Ÿ"], b"\x81\xe9", 0x20ac, 1.5))
            self.assertEqual(row.description[0].name, "é")
        record = connection.execute("SELECT ROW(1, 'é'::text, ARRAY['€'])", binary=True)
        self.assertEqual(record.fetchone(), ((1, "é", ["€"]),))
        cursor = connection.cursor()
        with cursor.copy("COPY readings (ts, host) FROM STDIN (FORMAT binary)") as copy:
            copy.write_row((at(0), "Œ"))
        self.assertEqual(self.query("SELECT max(host) FROM readings"), "Œ")
        with cursor.copy("COPY (SELECT max(host) FROM readings) TO STDOUT (FORMAT binary)") as copy:
            copy.set_types(["text"])
            self.assertEqual(list(copy.rows()), [("Œ",)])

    def test_a_character_without_equivalent_fails_only_its_statement(self):
        self.query('ALTER TABLE readings ADD "Ω" int4')
        connection = self.connect(client_encoding="LATIN1")
        for query in "SELECT chr(8364)", "SELECT * FROM readings":
            for binary in False, True:
                with self.assertRaises(psycopg.errors.UntranslatableCharacter):
                    connection.execute(query, binary=binary)
        self.assertEqual(connection.execute("SELECT chr(233)").fetchone(), ("é",))


if __name__ == "__main__":
    fixture.main()
