# SPDX-License-Identifier: Apache-2.0
"""Five questions about a fleet, put to our node and to InfluxDB over the same data. First
both must say the same; then h2load, which reads no answers, asks the same again and again."""

import importlib
import json
import math
import os
import random
import subprocess
import sys
import urllib.parse
import urllib.request

import grpc

from load import FORM, h2load, post_again
from nodes import Failure

LIMIT_SECONDS = 600
TURNS = 3  # each with other hosts and hours
TIMES_MAX, SECONDS = 100, 0.5  # that a question is asked again
MESSAGE_SIZE_MAX = 64 << 20
SCAN = "/tidemark.v1.Data/Scan"
PROTO = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "proto")
START = 1767225600  # FLEET_START_MS of cli/bench/fleet.h
MINUTE, HOUR = 60, 3600
SECOND = 10**9  # times are in nanoseconds
FIGURES = ["usage_user", "usage_system", "usage_idle", "usage_nice", "usage_iowait",
           "usage_irq", "usage_softirq", "usage_steal", "usage_guest", "usage_guest_nice"]
HIGH = 90
# Sums of doubles depend on their order.
TOLERANCE = 1e-12


class Question:
    """'scan' are fields of a ScanRequest, 'influx' is InfluxQL; 'columns' of both answers,
    besides time and host."""

    def __init__(self, name, scan, influx, columns):
        self.name = name
        self.scan = scan
        self.influx = influx
        self.columns = columns


def questions(hosts, seconds, chance):
    """With a host and an hour by chance, about data of that many seconds."""
    day = min(seconds, 12 * HOUR)
    hour = min(seconds, HOUR)
    hours = f"{day / HOUR:.3g} h"
    host = f"host-{chance.randrange(hosts)}"

    def stretch(length):
        first = START + chance.randrange(0, seconds - length + 1, 10)
        first, last = first * SECOND, (first + length) * SECOND
        between = {"has_from": True, "from": first, "has_until": True, "until": last}
        return between, f"time >= {first} AND time < {last}"

    def aggregate(function):
        return [{"function": function, "column": "usage_user"}]

    yield Question("last point of each host", {"newest": True},
                   "SELECT * FROM cpu GROUP BY hostname ORDER BY time DESC LIMIT 1", FIGURES)
    between, when = stretch(hour)
    yield Question("1 host, 1 h, maximum per minute",
                   {**between, "aggregates": aggregate("MAX"), "bucket": {"width": MINUTE * SECOND},
                    "tags": [{"tag": "hostname", "any_of": [host.encode()]}]},
                   f"SELECT max(usage_user) FROM cpu WHERE hostname = '{host}' AND {when} "
                   "GROUP BY time(1m) fill(none)", ["max"])
    between, when = stretch(day)
    yield Question(f"all hosts, {hours}, mean of each host and hour",
                   {**between, "aggregates": aggregate("AVG"), "bucket": {"width": HOUR * SECOND},
                    "group_by": ["hostname"]},
                   f"SELECT mean(usage_user) FROM cpu WHERE {when} "
                   "GROUP BY time(1h), hostname fill(none)", ["mean"])
    between, when = stretch(day)
    yield Question(f"all hosts, {hours}, rows with high load",
                   {**between, "where": [{"column": "usage_user", "comparison": "GREATER",
                                          "value": str(HIGH).encode()}]},
                   f"SELECT * FROM cpu WHERE usage_user > {HIGH}.0 AND {when}", FIGURES)
    last = stretch(hour)[0]["until"]
    yield Question("maximum per minute, the newest 5",
                   {"has_until": True, "until": last, "aggregates": aggregate("MAX"),
                    "bucket": {"width": MINUTE * SECOND}, "order": "TIME_DESCENDING", "limit": 5},
                   f"SELECT max(usage_user) FROM cpu WHERE time < {last} "
                   "GROUP BY time(1m) ORDER BY time DESC LIMIT 5", ["max"])


class Ours:
    def __init__(self, address, folder):
        """'folder' is for the messages as Python."""
        subprocess.run(["protoc", f"--proto_path={PROTO}", f"--python_out={folder}",
                        "tidemark/v1/data.proto"], check=True)
        sys.path.insert(0, folder)
        self.data = importlib.import_module("tidemark.v1.data_pb2")
        self.address = address
        self.folder = folder
        self.channel = grpc.insecure_channel(
            address, options=[("grpc.max_receive_message_length", MESSAGE_SIZE_MAX)])
        self.call = self.channel.unary_stream(SCAN, request_serializer=bytes,
                                              response_deserializer=bytes)

    def request(self, question):
        request = self.data.ScanRequest(database="bench", table="cpu", **question.scan)
        return request.SerializeToString()

    def time(self, question, times):
        return h2load(self.folder, self.address, SCAN, self.request(question), times, 1)

    def ask(self, question):
        """(time, host, values...) of each row."""
        names, found = [], []
        answer = self.call(self.request(question), timeout=LIMIT_SECONDS)
        for message in map(self.data.ScanResponse.FromString, answer):
            names = names or list(message.tag_names)
            if not message.rows:
                continue
            place = names.index("hostname") if "hostname" in names else None
            hosts = ["" if place is None else s.values[place].decode() for s in message.series]
            of_row = message.series_of_row or [0] * message.rows
            columns = {c.name.split("(")[0]: c for c in message.columns}
            time_column = message.columns[0].int64_values
            values = [columns["avg" if n == "mean" else n].double_values for n in question.columns]
            found += zip(time_column, (hosts[i] if hosts else "" for i in of_row), *values)
        return found

    def close(self):
        self.channel.close()


class Theirs:
    """Any server that answers InfluxQL."""

    def __init__(self, address, folder):
        self.url = f"http://{address}/query"
        self.folder = folder

    @staticmethod
    def request(question):
        data = {"db": "bench", "epoch": "ns", "q": question.influx}
        return urllib.parse.urlencode(data).encode()

    def time(self, question, times):
        return post_again(self.folder, self.url, self.request(question), FORM, times, 1)

    def ask(self, question):
        with urllib.request.urlopen(self.url, self.request(question), LIMIT_SECONDS) as answer:
            result = json.loads(answer.read())["results"][0]
        if "error" in result or "partial" in result:
            raise Failure(f"{self.url}: {question.influx}: {result.get('error', 'a part is missing')}")
        found = []
        for series in result.get("series", []):
            columns = series["columns"]
            places = [columns.index(n) for n in ["time", *question.columns]]
            place = columns.index("hostname") if "hostname" in columns else None
            host = series.get("tags", {}).get("hostname", "")
            for row in series["values"]:
                when, *values = (row[i] for i in places)
                found.append((when, host if place is None else row[place], *values))
        return found


def compare(question, ours, theirs):
    """A benchmark whose answers differ is worth nothing."""
    if len(ours) != len(theirs) or not ours:
        raise Failure(f"{question.name}: {len(ours)} rows of ours, {len(theirs)} of InfluxDB")
    for mine, other in zip(sorted(ours), sorted(theirs)):
        if mine[:2] != other[:2] or not all(
                math.isclose(a, b, rel_tol=TOLERANCE) for a, b in zip(mine[2:], other[2:])):
            raise Failure(f"{question.name}: {mine} of ours, {other} of InfluxDB")


def milliseconds(side, question):
    """Of the usual answer. More than once only where that is quick."""
    once = side.time(question, 1)["p50_ms"]
    times = min(TIMES_MAX, int(SECONDS * 1000 / once))
    return side.time(question, times)["p50_ms"] if times > 1 else once


def ask_all(ours, theirs, hosts, seconds, seed):
    """name -> [(our milliseconds, theirs), ...], taken in turns. 'ours' has our interfaces, each
    under what it adds to the name of a question."""
    found = {}
    chance = random.Random(seed)
    for _ in range(TURNS):
        for question in questions(hosts, seconds, chance):
            answer = theirs.ask(question)
            for side in ours.values():
                compare(question, side.ask(question), answer)
            times = {suffix: milliseconds(side, question) for suffix, side in ours.items()}
            other = milliseconds(theirs, question)
            for suffix, time in times.items():
                found.setdefault(question.name + suffix, []).append((time, other))
    return found
