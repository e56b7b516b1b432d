# SPDX-License-Identifier: Apache-2.0
"""Histories of the table 'samples', which remote write and OTLP create and fill."""

import dataclasses
import datetime
import json
import re
import urllib.parse

import answers
import history
from column_types import ticks
from harness import messages, web
from runner import Difference
from shapes import COLUMN, PRIMARY, TIME, Column, Shape, names
from steps import Connect, Write
from tables import literal

ROUNDS = 12
LABELS = [{}, {"a": "1"}, {"a": 'é"\\', "b": "x"}]
TAGS = {"__name__": ["up", "load"], "job": ["node", None], "instance": ["a:1", "b:1", None],
        "labels": [json.dumps(d, ensure_ascii=False, separators=",:") for d in LABELS]}
COLUMNS = ["time", "value", *TAGS]
PROTOCOLS = ["write 1", "write 2", "OTLP"]


@dataclasses.dataclass
class Samples:
    protocol: str
    rows: list  # the time, the value and the tags
    node: int
    definition: str  # for the oracle, if the request creates the table
    insert: str

    def send(self, address, database):
        series = []
        for time, value, *tags, others in self.rows:
            labels = {name: tag for name, tag in zip(TAGS, tags) if tag} | json.loads(others)
            series.append((labels, ticks(time, 3), value))
        if self.protocol != "OTLP":
            return messages.write(address, database, [
                messages.Series(labels, [(ms, messages.STALE if value is None else value)])
                for labels, ms, value in series], int(self.protocol[-1]))
        gauges = [messages.field(1, labels.pop("__name__")) + messages.field(5, messages.field(
            1, messages.attributes(7, labels) + messages.fixed(3, ms * 10**6) +
            (messages.field(8, 1) if value is None else messages.field(4, value))))
            for labels, ms, value in series]
        return messages.post(address, f"/prometheus/{database}/api/v1/otlp/v1/metrics",
                             messages.otlp_request({}, gauges))

    def play(self, run):
        def attempt():
            try:
                response = self.send(run.cluster.https[self.node], run.database)
            except ConnectionRefusedError:  # the node is starting
                return False
            if response.status != 503 and (response.status > 204 or response.body):
                raise Difference(f"status {response.status}", response.body)
            return response.status != 503

        run.end_transaction()
        if self.definition:
            run.oracle.define(self.definition, "samples")
        run.oracle.connection.execute(self.insert)
        run.cluster.wait("samples to be stored", attempt)
        run.succeed(run.own, "DROP TABLE IF EXISTS metadata")  # which OTLP fills
        run.succeed(run.own, "DROP VIEW IF EXISTS metrics")  # the oracle's columns have no view
        run.outcomes["requests of metrics"] += 1
        run.changed("samples")

    def __str__(self):
        return f"-- by {self.protocol} to n{self.node + 1}:\n{self.insert};"


def write_samples(h, shape, definition=""):
    """A request has at most one sample for a series and a time."""
    rows, columns = {}, shape.columns[:len(COLUMNS)]
    if [column.name for column in columns] != COLUMNS:  # a transaction has renamed or dropped one
        return []
    for _ in range(h.rng.choice([1, 4, 20])):
        time, value, *tags = (column.value(h) for column in columns)
        time = time.replace(microsecond=time.microsecond // 1000 * 1000)
        rows[(time, *tags)] = [time, None if value is None else float(value), *tags]
    has_old = any(time.astimezone(datetime.UTC).year < 1970 for time, *_ in rows)
    values = ", ".join(f"({', '.join(map(literal, row))})" for row in rows.values())
    return [Samples(h.rng.choice(PROTOCOLS[:2] if has_old else PROTOCOLS), list(rows.values()),
                    h.node(), definition,
                    f"INSERT INTO samples ({names(columns)}) VALUES {values}")]


@dataclasses.dataclass
class DeleteSeries:
    parameters: dict
    condition: str
    node: int

    def play(self, run):
        def attempt():
            response = web.post(run.cluster.https[self.node],
                                f"/prometheus/{run.database}/api/v1/admin/tsdb/delete_series",
                                urllib.parse.urlencode(self.parameters), web.FORM)
            if response.status not in (204, 503):
                raise Difference(f"status {response.status}", response.body)
            return response.status == 204

        run.end_transaction()
        # SQL may have written labels that are not valid, for which the request fails.
        valid = ", ".join(map(literal, TAGS["labels"]))
        Write(f"DELETE FROM samples WHERE labels NOT IN ({valid})", "samples").play(run)
        run.outcomes["samples of delete_series"] += run.oracle.connection.execute(
            f"DELETE FROM samples WHERE {self.condition}").rowcount
        run.connect(self.node).close()
        run.cluster.wait("the answer to delete_series", attempt)
        run.changed("samples")

    def __str__(self):
        return f"-- delete_series on n{self.node + 1}: {self.parameters}"


def matcher(h, name, operators):
    """In PromQL and in SQL."""
    values = [value or "" for value in TAGS.get(name) or [each.get(name) for each in LABELS]]
    label = name if name in TAGS else f"labels::jsonb ->> '{name}'"
    operator, value = h.rng.choice(operators), h.rng.choice(values)
    pattern = re.escape(value)
    if "~" in operator:
        pattern = value = h.rng.choice([f"{pattern}|x", ".+", f"{value[:1]}.*", ".*[1pe]"])
    return (f"{name}{operator}{json.dumps(value)}",
            f"coalesce({label}, '') {'!' * ('!' in operator)}~ {literal(f'^({pattern})$')}")


def delete_series(h, shape):
    if [column.name for column in shape.columns] != COLUMNS:
        return []
    tests = [matcher(h, "__name__", ["=", "=~"])]
    tests += [matcher(h, name, ["=", "!=", "=~", "!~"])
              for name in h.rng.sample(["job", "instance", "a", "b"], h.rng.randint(0, 2))]
    matchers, conditions = map(list, zip(*tests))
    parameters = {"match[]": f"{{{','.join(matchers)}}}"}
    for name, operator, time in zip(("start", "end"), (">=", "<="),
                                    sorted(h.rng.sample(h.times, 2))):
        if h.chance(0.3):
            parameters[name] = ticks(time.replace(microsecond=0), 3) // 1000
            conditions.append(f"time {operator} to_timestamp({parameters[name]})")
    return [DeleteSeries(parameters, " AND ".join(conditions), h.node())]


@dataclasses.dataclass
class AtQuota:
    """At a quota of one series, the stored series take rows, even the ended ones. Two new ones are
    refused."""

    def play(self, run):
        run.end_transaction()
        run.succeed(run.own, f"ALTER DATABASE {run.database} SET max_series = 1")
        tags = ", ".join(TAGS)
        Write(f"INSERT INTO samples (time, value, {tags}) SELECT max(time) + interval '1 minute',"
              f" 1, {tags} FROM samples GROUP BY {tags}", "samples").play(run)
        answer = answers.ask(run.own, "INSERT INTO samples (time, __name__)"
                                      " VALUES (now(), 'over'), (now(), 'quota')")
        if answer.error != "54000":
            raise Difference("a write beyond the quota", answer)
        run.succeed(run.own, f"ALTER DATABASE {run.database} RESET max_series")
        run.outcomes["writes at a quota"] += 1
        run.changed("samples")

    def __str__(self):
        return "-- with max_series = 1: a row for each series, and two new series"


def at_quota(_, shape):
    return [AtQuota()] * ([column.name for column in shape.columns] == COLUMNS)


STEPS = [*history.ANYWHERE, (70, write_samples), (8, history.transaction), (2, history.setting)]


def steps_of(seed, _oracle):
    h = history.History(f"metrics {seed}")
    columns = [Column("time", "time", TIME, True), Column("value", "float8", COLUMN, extreme=True),
               *(Column(name, "text", PRIMARY, name == "__name__", choices=choices)
                 for name, choices in TAGS.items())]
    for column in columns[1:]:
        h.note_values(column)
    shape = Shape("samples", columns, precision=3, tags_last=True)
    steps = [Connect(h.node()), *write_samples(h, shape, shape.created_in_oracle())]
    h.shapes.append(shape)
    for _ in range(ROUNDS):
        steps += h.pick(STEPS)(h, shape)
        steps += h.pick([(3, delete_series), (1, at_quota)])(h, shape) if h.chance(0.25) else []
    return steps
