# SPDX-License-Identifier: Apache-2.0
"""A writer for each protocol. Write number N stores one row of the table samples, with the value N.

A write returns when the node has acknowledged it, and otherwise raises one of FAILURES.
"""

import base64
import contextlib
import http.client
import json

import grpc
import psycopg
from harness import messages, web
from nodes import Cluster, Failure
from testbed.mqtt_nodes import Broker, Subscriber

FAILURES = (OSError, http.client.HTTPException, psycopg.Error, grpc.RpcError, Failure)
PASSWORD = "power-cut-password"
LOGIN = {"authorization": "Basic " + base64.b64encode(f"admin:{PASSWORD}".encode()).decode()}
DATABASE = "defaultdb"
SECONDS = 300  # The processor is emulated, and the host may be busy.
FIRST_TIME = 1_767_225_600


class Writer(contextlib.ExitStack):
    """The ports are those of one node on the host's loopback address."""

    creates_table = False

    def __init__(self, sql_port: int, client_port: int, http_port: int) -> None:
        super().__init__()
        self.sql_port = sql_port
        self.client_address = f"127.0.0.1:{client_port}"
        self.http_address = f"127.0.0.1:{http_port}"

    def connect(self) -> psycopg.Connection:
        return psycopg.connect(
            hostaddr="127.0.0.1", port=self.sql_port, user="admin", password=PASSWORD,
            dbname=DATABASE, sslmode="disable", gssencmode="disable", connect_timeout=SECONDS,
            autocommit=True)

    def can_log_in(self) -> bool:
        with contextlib.suppress(psycopg.OperationalError), self.connect():
            return True
        return False

    def prepare(self, programs: str, folder: str) -> None:
        if not self.creates_table:
            with self.connect() as connection:
                connection.execute("CREATE TABLE samples (time timestamptz NOT NULL, value float8) "
                                   "TAGS (job text NOT NULL) PRIMARY TAGS (job)")

    def write(self, number: int) -> None:
        raise NotImplementedError

    def stored(self) -> list[int]:
        with self.connect() as connection:
            return [int(value) for value, in connection.execute(
                "SELECT value FROM samples ORDER BY time")]

    def post(self, path: str, body: str | bytes, **headers: str) -> None:
        headers = {name.replace("_", "-"): value for name, value in headers.items()}
        web.request(self.http_address, "POST", path, body, LOGIN | headers, timeout=SECONDS).check()


def insertion(number: int) -> str:
    return f"INSERT INTO samples VALUES (to_timestamp({FIRST_TIME + number}), {number}, 'a')"


def line(number: int) -> str:
    return f"samples,job=a value={number} {FIRST_TIME + number}"


def record(number: int) -> str:
    return json.dumps({"time": FIRST_TIME + number, "value": number, "job": "a"})


class Sql(Writer):
    def prepare(self, programs: str, folder: str) -> None:
        super().prepare(programs, folder)
        self.connection = self.enter_context(contextlib.closing(self.connect()))

    def write(self, number: int) -> None:
        self.connection.execute(insertion(number))


class Copy(Sql):
    def write(self, number: int) -> None:
        with self.connection.cursor().copy("COPY samples FROM STDIN") as copy:
            copy.write_row((f"2026-01-01 00:00:00.{number:06}Z", number, "a"))


class HttpSql(Writer):
    def write(self, number: int) -> None:
        self.post("/api/v1/sql", json.dumps({"sql": insertion(number)}),
                  Content_Type="application/json")


class Grpc(Writer):
    def prepare(self, programs: str, folder: str) -> None:
        super().prepare(programs, folder)
        channel = grpc.insecure_channel(self.client_address, [("grpc.enable_http_proxy", 0)])
        self.call = self.enter_context(channel).unary_unary("/tidemark.v1.Data/WriteLines")

    def write(self, number: int) -> None:
        request = (messages.field(1, DATABASE) + messages.field(2, line(number))
                   + messages.field(3, "s"))
        self.call(request, timeout=SECONDS, metadata=tuple(LOGIN.items()))


class Lines(Writer):
    creates_table = True

    def write(self, number: int) -> None:
        self.post(f"/write?db={DATABASE}&precision=s", line(number))


class Json(Writer):
    def write(self, number: int) -> None:
        self.post(f"/api/v1/json?db={DATABASE}&table=samples&time=time", record(number))


class Csv(Writer):
    def write(self, number: int) -> None:
        self.post(f"/api/v1/csv?db={DATABASE}&table=samples",
                  f"time,value,job\n2026-01-01T00:00:00.{number:06}Z,{number},a\n",
                  Content_Type="text/csv")


class RemoteWrite(Writer):
    creates_table = True

    def write(self, number: int) -> None:
        series = messages.Series({"__name__": "m"}, [((FIRST_TIME + number) * 1000, number)])
        self.post(f"/prometheus/{DATABASE}/api/v1/write",
                  messages.snappy(messages.request_1([series])),
                  Content_Type="application/x-protobuf", Content_Encoding="snappy")


class Otlp(Writer):
    creates_table = True

    def write(self, number: int) -> None:
        gauge = 5
        point = messages.fixed(3, (FIRST_TIME + number) * 10**9) + messages.field(4, float(number))
        self.post(f"/prometheus/{DATABASE}/api/v1/otlp/v1/metrics",
                  messages.otlp_request({}, [messages.otlp_metric("m", "", gauge, [point])]),
                  Content_Type="application/x-protobuf")


class Mqtt(Writer):
    """The broker and the subscriber run on the host, so they outlive the cut. They end before the
    node returns, which keeps them from delivering a message again."""

    def prepare(self, programs: str, folder: str) -> None:
        super().prepare(programs, folder)
        self.client = Cluster(programs, folder, 1, password=PASSWORD)
        self.client.clients = [self.client_address]
        self.broker = self.enter_context(Broker(self.client))
        self.subscriber = self.enter_context(Subscriber(
            self.client, f"--broker={self.broker.url}", "--topic=cut", "--time=time",
            f"--table={DATABASE}.samples", f"--timeout={SECONDS}s"))
        self.subscriber.start()
        self.client.wait("the subscription", lambda: "mqtt-subscribed" in self.subscriber.log(),
                         SECONDS)

    def write(self, number: int) -> None:
        def is_acknowledged() -> bool:
            if self.subscriber.metrics().get("messages_stored", 0) > number:
                return True
            if "mqtt-cluster-down" in self.subscriber.log():
                raise Failure("the subscriber has lost the node")
            return False

        self.broker.publish([("cut", record(number))])
        self.client.wait("the acknowledgement", is_acknowledged, SECONDS)


WRITERS: dict[str, type[Writer]] = {
    "sql": Sql, "copy": Copy, "http-sql": HttpSql, "grpc": Grpc, "lines": Lines, "json": Json,
    "csv": Csv, "remote-write": RemoteWrite, "otlp": Otlp, "mqtt": Mqtt}
