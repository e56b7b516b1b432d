# SPDX-License-Identifier: Apache-2.0
"""The queries of the SQL benchmark: the five of fleet_queries.py, and four that only SQL asks.

All sides must return the same rows before a query is timed.
"""

import functools
import math
import random
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

from fleet_queries import FIGURES, HIGH, SECOND, TOLERANCE, questions
from nodes import Failure

TAGS = ["hostname", "region", "datacenter", "rack", "os", "arch", "team", "service",
        "service_version", "service_environment"]
TIMES_MAX, SECONDS = 200, 1.5  # of the repetitions of one query on one side

Row = tuple[Any, ...]  # the time, the host, then numbers


@dataclass
class Query:
    name: str
    sql: str
    clickhouse: str | None
    columns: list[str]  # of the answer; those other than the time and the tags are numbers
    postgres_target: float | None  # our time divided by the peer's, at most
    clickhouse_target: float | None
    scan: Any = None  # the Question of fleet_queries.py


@functools.cache
def time_text(nanoseconds: int) -> str:
    return time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime(nanoseconds // SECOND))


def conditions(scan: dict[str, Any]) -> str:
    found = [f"ts {operator} '{time_text(scan[key])}'"
             for key, operator in (("from", ">="), ("until", "<")) if key in scan]
    found += [f"{tag['tag']} = '{tag['any_of'][0].decode()}'" for tag in scan.get("tags", [])]
    return " AND ".join(found)


def for_clickhouse(sql: str) -> str:
    return (sql.replace("date_trunc('minute', ts)", "toStartOfMinute(ts)")
            .replace("date_trunc('hour', ts)", "toStartOfHour(ts)"))


def fleet_queries(hosts: int, seconds: int, seed: int) -> Iterator[Query]:
    last, one, means, high, newest = questions(hosts, seconds, random.Random(seed))
    everything = ["ts", *FIGURES, *TAGS]
    yield Query(last.name, "SELECT DISTINCT ON (hostname) * FROM cpu ORDER BY hostname, ts DESC",
                "SELECT * FROM cpu WHERE (hostname, ts) IN "
                "(SELECT hostname, max(ts) FROM cpu GROUP BY hostname) ORDER BY hostname",
                everything, 0.1, 1, last)
    minutes = "SELECT date_trunc('minute', ts) AS start, max(usage_user) FROM cpu WHERE"
    for question, sql, columns in (
            (one, f"{minutes} {conditions(one.scan)} GROUP BY start", ["ts", "max"]),
            (means, "SELECT date_trunc('hour', ts) AS start, hostname, avg(usage_user) FROM cpu "
                    f"WHERE {conditions(means.scan)} GROUP BY start, hostname",
             ["ts", "hostname", "avg"]),
            (high, f"SELECT * FROM cpu WHERE usage_user > {HIGH} AND {conditions(high.scan)}",
             everything),
            (newest, f"{minutes} {conditions(newest.scan)} GROUP BY start "
                     "ORDER BY start DESC LIMIT 5", ["ts", "max"])):
        yield Query(question.name, sql, for_clickhouse(sql), columns,
                    None if question is one else 0.1, 1, question)


def computed_queries() -> Iterator[Query]:
    sql = f"SELECT count(*) FROM cpu WHERE usage_user > {HIGH}"
    yield Query("count of all rows above a threshold", sql, sql, ["count"], None, 1)
    sql = ("SELECT date_trunc('hour', ts) AS start, hostname, sum(usage_user * usage_system) "
           "FROM cpu GROUP BY start, hostname")
    yield Query("sum(a*b) by hour and host", sql, for_clickhouse(sql), ["ts", "hostname", "sum"],
                0.2, 2)
    # ClickHouse 18 has no window functions.
    yield Query("largest step of each host, by lag()",
                "SELECT hostname, max(step) FROM (SELECT hostname, usage_user - lag(usage_user) "
                "OVER (PARTITION BY hostname ORDER BY ts) AS step FROM cpu) q GROUP BY hostname",
                None, ["hostname", "max"], 0.2, None)
    # Just below the level, quantileExact() picks the row that percentile_disc() picks.
    yield Query("95th percentile of each host",
                "SELECT hostname, percentile_disc(0.95) WITHIN GROUP (ORDER BY usage_user) "
                "FROM cpu GROUP BY hostname",
                "SELECT hostname, quantileExact(0.949999999)(usage_user) "
                "FROM cpu GROUP BY hostname", ["hostname", "percentile"], 0.2, 2)


def parse_rows(query: Query, text: str) -> list[Row]:
    numbers = [i for i, name in enumerate(query.columns) if name != "ts" and name not in TAGS]
    host = query.columns.index("hostname") if "hostname" in query.columns else None
    timed = query.columns[0] == "ts"
    rows = []
    for line in text.splitlines():
        values = line.split("\t")
        rows.append((values[0][:19] if timed else "", "" if host is None else values[host],
                     *[float(values[i]) for i in numbers]))
    return rows


def scan_rows(query: Query, found: list[Row]) -> list[Row]:
    """The answer of a gRPC scan, in the form of parse_rows()."""
    named = "hostname" in query.columns
    return [(time_text(row[0]), row[1] if named else "", *row[2:]) for row in found]


def compare(query: Query, ours: list[Row], theirs: list[Row], peer: str) -> None:
    if len(ours) != len(theirs) or not ours:
        raise Failure(f"{query.name}: {len(ours)} rows from SQL, {len(theirs)} from {peer}")
    for mine, other in zip(sorted(ours), sorted(theirs)):
        if mine != other and (mine[:2] != other[:2] or not all(
                math.isclose(a, b, rel_tol=TOLERANCE) for a, b in zip(mine[2:], other[2:]))):
            raise Failure(f"{query.name}: {mine} from SQL, {other} from {peer}")


def usual_milliseconds(measure: Callable[[int], float]) -> float:
    """measure(n) gives the median of n runs. A slow query runs only once."""
    once = measure(1)
    times = min(TIMES_MAX, int(SECONDS * 1000 / max(once, 0.001)))
    return measure(times) if times > 1 else once
