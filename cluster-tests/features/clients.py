# SPDX-License-Identifier: Apache-2.0
"""The protocols. Each request gives a Reply, so that the judges need not know how it was sent."""

import contextlib
import dataclasses
import datetime
import decimal
import json
import urllib.parse

import grpc
import psycopg
from harness import WAIT_SECONDS, messages, web
from harness.login_client import Grpc
from model import ORIGIN, timestamp

# A header or a flag has no room for a name. Its warning begins with this text.
NAMELESS = "a flag: "
FLAGS = {"frozen_rows": "rows are not counted in frozen buckets",
         "keeps_frozen_buckets": "frozen buckets still count the deleted rows",
         "changes_old_buckets": "a view follows in buckets older than its start_offset",
         "dropped_tag_values": "tag values are not stored",
         "expired_rows": "rows are older than the retention"}
GRPC_FIELDS = {"int4": "int64_values", "int8": "int64_values", "float8": "double_values"}


@dataclasses.dataclass
class Reply:
    rows: list = dataclasses.field(default_factory=list)
    error: str = ""  # begins with the SQLSTATE or the status
    warnings: list = dataclasses.field(default_factory=list)
    notices: list = dataclasses.field(default_factory=list)
    names: list = dataclasses.field(default_factory=list)
    count: int = 0  # of the command tag

    def records(self):
        return [dict(zip(self.names, row)) for row in self.rows]


def plain(value):
    """As the model has it."""
    if isinstance(value, datetime.datetime):
        value = value.timestamp() - ORIGIN
    if isinstance(value, (decimal.Decimal, float)):
        return int(value) if value == int(value) else round(float(value), 6)
    return value


def literal(value):
    return "NULL" if value is None else repr(value)


class Client:
    """For one database on one node. 'sent' gets the text of each request."""

    def __init__(self, cluster, node, database, sent):
        self.cluster, self.node, self.database, self.sent = cluster, node, database, sent
        self.stack = contextlib.ExitStack()
        self.connection = self.channel = self.reply = None

    def close(self):
        self.stack.close()
        self.connection = self.channel = None

    def note(self, notice):
        texts = self.reply.warnings if notice.severity == "WARNING" else self.reply.notices
        texts.append(notice.message_primary)

    def sql(self, text, copied=None):
        self.reply = reply = Reply()
        if self.connection is None:
            self.connection = self.stack.enter_context(contextlib.closing(psycopg.connect(
                self.cluster.dsn(self.node, self.database), autocommit=True, prepare_threshold=None,
                options=f"-c statement_timeout={2 * WAIT_SECONDS}s -c TimeZone=UTC")))
            self.connection.add_notice_handler(self.note)
        self.sent.append(text)
        cursor = self.connection.cursor()
        try:
            if copied is None:
                cursor.execute(text)
            else:
                with cursor.copy(text) as copy:
                    for row in copied:
                        copy.write_row(row)
        except psycopg.Error as error:
            if error.sqlstate is None:
                raise
            reply.error = (f"{error.sqlstate}: {error.diag.message_primary}."
                           f" {error.diag.message_hint or ''}")
            return reply
        reply.count = cursor.rowcount
        if copied is None and cursor.description:
            reply.names = [column.name for column in cursor.description]
            reply.rows = [tuple(map(plain, row)) for row in cursor.fetchall()]
        return reply

    # --- HTTP ---

    def http(self, send):
        """After 503, nothing was done."""
        response, = self.cluster.wait("a status other than 503", lambda: [
            r for r in [send(self.cluster.https[self.node])] if r.status != 503])
        reply = Reply(error=f"{response.status}: {response.text}" * (response.status >= 300))
        reply.warnings = [NAMELESS + text for flag, text in FLAGS.items()
                          if f"X-Tidemark-{flag.replace('_', '-')}" in response.headers]
        return reply, response

    def post(self, path, body):
        self.sent.append(f"POST {path} {urllib.parse.unquote_plus(body)}")
        return self.http(lambda address: web.post(address, path, body, web.FORM))

    def influxql(self, text):
        """A row has the tag of its group, or None, and then the columns."""
        reply, response = self.post(f"/query?db={self.database}&epoch=s",
                                    urllib.parse.urlencode({"q": text}))
        for result in [] if reply.error else response.json()["results"]:
            reply.error = result.get("error", "")
            for message in result.get("messages", []):
                texts = reply.warnings if message["level"] == "warning" else reply.notices
                texts.append(message["text"])
            reply.rows = [(series.get("tags", {}).get("job"), time - ORIGIN, *map(plain, values))
                          for series in result.get("series", [])
                          for time, *values in series["values"]]
        return reply

    def prometheus(self, path, **form):
        """A row has the job and the value. The resolution is a notice in the other languages."""
        reply, response = self.post(f"/prometheus/{self.database}/api/v1/{path}",
                                    urllib.parse.urlencode(form))
        body = response.json() if response.status == 200 else {}
        for text in body.get("warnings", []):
            (reply.notices if "whose resolution is" in text else reply.warnings).append(text)
        reply.rows = [(item["metric"].get("job"), plain(float(item["value"][1])))
                      for item in (body.get("data") or {}).get("result", [])]
        return reply

    # --- gRPC ---

    def call(self, name, **request):
        if self.channel is None:
            self.channel = self.stack.enter_context(Grpc(self.cluster, self.node))
            if not self.channel.methods:
                self.channel.learn(None)
        self.sent.append(f"gRPC {name} {request}")
        try:
            session = self.channel.call("OpenSession", None).session
            response = self.channel.call(name, None, database=self.database, **request,
                                         id={"session": session, "sequence": 1})
        except grpc.RpcError as error:
            return Reply(error=f"{error.code().name}: {error.details()}")
        return Reply(warnings=[NAMELESS + text for flag, text in FLAGS.items()
                               if getattr(response, flag, 0)])


def ticks(table, time):
    """In the unit of the table's time."""
    return (ORIGIN + time) * 10**{"collected": 9, "metrics": 3}.get(table.kind_name, 6)


# --- writers: each takes a Client, the name and the model of a table, and rows ---

def tags_of(table, row):
    site = {"site": table.sites[row.job]} if table.has_sites else {}
    return {"job": row.job, **site, **table.kind.constants}


def fields_of(table, row):
    return {name: row.values.get(column.lineage) for name, column in table.columns.items()}


def records_of(table, rows):
    return [{"time": timestamp(row.time), **tags_of(table, row), **fields_of(table, row)}
            for row in rows]


def write_sql(client, name, table, rows):
    records = records_of(table, rows)
    values = ", ".join(f"({', '.join(map(literal, record.values()))})" for record in records)
    return client.sql(f"INSERT INTO {name} ({', '.join(records[0])}) VALUES {values}")


def write_copy(client, name, table, rows):
    records = records_of(table, rows)
    return client.sql(f"COPY {name} ({', '.join(records[0])}) FROM STDIN",
                      [list(record.values()) for record in records])


def write_lines(client, name, table, rows):
    def line(row):
        tags = "".join(f",{tag}={value}" for tag, value in tags_of(table, row).items())
        fields = ",".join(f"{field}={value}" + "i" * (table.columns[field].type != "float8")
                          for field, value in fields_of(table, row).items() if value is not None)
        return f"{name}{tags} {fields} {ORIGIN + row.time}"
    return client.post(f"/write?db={client.database}&precision=s", "\n".join(map(line, rows)))[0]


def write_json(client, name, table, rows):
    tags = ",".join(tags_of(table, rows[0]))
    return client.post(f"/api/v1/json?db={client.database}&table={name}&tags={tags}&time=time",
                       json.dumps(records_of(table, rows)))[0]


def write_grpc(client, name, table, rows):
    def column(field, definition):
        values = [row.values.get(definition.lineage) for row in rows]
        nulls = sum(1 << i for i, value in enumerate(values) if value is None)
        return {"name": field, "nulls": nulls.to_bytes((len(rows) + 7) // 8, "little"),
                GRPC_FIELDS[definition.type]: [value or 0 for value in values]}
    return client.call(
        "Write", table=name, tag_names=list(tags_of(table, rows[0])),
        series=[{"values": [text.encode() for text in tags_of(table, row).values()]}
                for row in rows], series_of_row=list(range(len(rows))),
        columns=[{"name": "time", "int64_values": [ticks(table, row.time) for row in rows]},
                 *(column(*item) for item in table.columns.items())])


def write_remote(client, _name, table, rows):
    series = [messages.Series({"__name__": "m", "job": row.job},
                              [(ticks(table, row.time), fields_of(table, row)["value"])])
              for row in rows]
    client.sent.append(f"remote write {records_of(table, rows)}")
    return client.http(lambda address: messages.write(address, client.database, series))[0]


WRITERS = {"SQL": write_sql, "COPY": write_copy, "line protocol": write_lines, "JSON": write_json,
           "gRPC": write_grpc, "remote write": write_remote}
