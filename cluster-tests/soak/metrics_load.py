# SPDX-License-Identifier: Apache-2.0
"""Remote write, OTLP and JSON, whose rows PromQL, remote read and InfluxQL read back.

Each batch of samples has its own series, so series expire all the time and the label index is
built again and again.
"""

import json
import struct
import urllib.parse

from lanes import Feature, Interrupted
from harness import messages
from series_load import COLUMNS, KEPT, RETENTION_DAYS, Ledger

API = "/prometheus/defaultdb/api/v1"
PROTOBUF = {"content-type": "application/x-protobuf"}
SNAPPY = {**PROTOBUF, "content-encoding": "snappy"}
FORM = {"content-type": "application/x-www-form-urlencoded"}
OTLP_GAUGE = 5
SCHEMA = [
    f"""CREATE TABLE samples (time timestamptz(3) NOT NULL, value float8)
        TAGS (__name__ text NOT NULL, job text NULL, instance text NULL, labels text NULL)
        PRIMARY TAGS (__name__, job, instance, labels) RETENTIONS {RETENTION_DAYS}d""",
    f"CREATE TABLE by_json ({COLUMNS}, CHECK (v >= 0)) {KEPT}",
]


def send_remote_write(client, metric, rows):
    series = [messages.Series({"__name__": metric, "batch": str(batch), "host": host}, [(ms, v)])
              for ms, host, batch, v, _ in rows]
    client.post_bytes(f"{API}/write", messages.snappy(messages.request_1(series)), SNAPPY)


def send_otlp(client, metric, rows):
    points = [messages.fixed(3, ms * 10**6) + messages.fixed(6, v) +
              messages.attributes(7, {"batch": batch, "host": host})
              for ms, host, batch, v, _ in rows]
    body = messages.otlp_request({}, [messages.otlp_metric(metric, "", OTLP_GAUGE, points)])
    client.post_bytes(f"{API}/otlp/v1/metrics", body, PROTOBUF)


def send_json(client, table, rows):
    client.post(f"/api/v1/json?db=defaultdb&table={table}&tags=host&time=ts",
                json.dumps([dict(zip(("ts", "host", "batch", "v", "note"), row)) for row in rows]))


def ask(client, path, **form):
    return json.loads(client.post_bytes(path, urllib.parse.urlencode(form).encode(), FORM))


def totals_of(pairs):
    """The count and the sum of each batch, from pairs of a batch and a value."""
    totals = {}
    for batch, value in pairs:
        count, total = totals.get(int(batch), (0, 0))
        totals[int(batch)] = count + 1, total + float(value)
    return totals


def read_promql(client, metric):
    query = f'sum by (batch, host) (sum_over_time({metric}{{host=~"h.+"}}[{RETENTION_DAYS}d]))'
    data = ask(client, f"{API}/query", query=query, time=client.ms_ago(0) / 1000)["data"]
    return totals_of((series["metric"]["batch"], series["value"][1]) for series in data["result"])


def read_remotely(client, metric):
    request = messages.read_request([("__name__", "=", metric)], 0, 2**50)
    response = client.post_bytes(f"{API}/read", messages.snappy(request), SNAPPY)
    return totals_of((dict(labels)["batch"], *struct.unpack("<d", value))
                     for labels, samples in messages.read_response(response).items()
                     for value in samples.values())


def read_influxql(client, table):
    (result,) = ask(client, "/query?db=defaultdb",
                    q=f"SELECT batch, v FROM {table} GROUP BY host")["results"]
    if "error" in result:  # status 200 does not tell a kill from a fault; their share does
        raise Interrupted(result["error"])
    return totals_of(row[1:] for series in result.get("series", []) for row in series["values"])


def drop_metadata(client):
    """This table has no retention, and each restarted node writes it again, into a new part."""
    client.sql("DROP TABLE IF EXISTS metadata")


def lanes():
    remote = Ledger("by_remote_write", send_remote_write, read=read_promql)
    otlp = Ledger("by_otlp", send_otlp, read=read_remotely)
    records = Ledger("by_json", send_json, read=read_influxql)
    return [[Feature("remote write", 1, remote.write),
             Feature("PromQL", 3, remote.check, at_end=remote.check),
             Feature("OTLP", 2, otlp.write),
             Feature("remote read", 5, otlp.check, at_end=otlp.check),
             Feature("dropping metadata", 60, drop_metadata),
             Feature("JSON", 1, records.write),
             Feature("InfluxQL", 3, records.check, at_end=records.check)]]
