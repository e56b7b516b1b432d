# SPDX-License-Identifier: Apache-2.0
"""The subject of the benchmark cliffs with one table: text filters, products and sliding frames."""

from cliffs_subject import Subject, Table

ROWS, HOSTS = 2_000_000, 200
TIME = f"TIMESTAMP '2026-01-01' + to_seconds(i // {HOSTS} * 10)"
HOST = f"'host-' || i % {HOSTS}"
LEVEL = ("CASE WHEN hash(i) % 20000 = 0 THEN 'fatal' "
         "ELSE ['info', 'info', 'debug', 'warning'][1 + (hash(i + 1) % 4)::int] END")
AGENT = ("['Mozilla/5.0 (X11; Linux) Firefox/', 'Mozilla/5.0 (Windows NT) Chrome/', 'curl/']"
         "[1 + (hash(i + 2) % 3)::int] || hash(i + 3) % 20")
MESSAGE = ("['Request served for user ', 'Connection Timeout after retry ', 'Cache miss for key ', "
           "'Session opened in Zürich by '][1 + (hash(i + 4) % 4)::int] || hash(i + 5) % 1000000")
LOG_COLUMNS = "ts timestamptz NOT NULL, level text, agent text, message text, size int"
TAG = "host text NOT NULL"


def sliding(call: str, frame: str, keys: str = "PARTITION BY host ORDER BY ts") -> str:
    return f"SELECT avg(w) FROM (SELECT {call} OVER ({keys} {frame}) AS w FROM meters) q"


QUERIES = {
    "ilike-distinct": "SELECT count(*) FROM logs WHERE message ILIKE '%timeout%'",
    "ilike-repeated": "SELECT count(*) FROM logs WHERE agent ILIKE '%firefox%'",
    "ilike-pieces": "SELECT host, count(*) FROM events WHERE message ILIKE 'cache%KEY 1_3%' "
                    "GROUP BY host",
    "like-distinct": "SELECT count(*) FROM events WHERE message LIKE '%retry 77%'",
    "rare-count": "SELECT count(*), sum(size) FROM logs WHERE level = 'fatal'",
    "rare-rows": "SELECT ts, host, message FROM events WHERE level = 'fatal'",
    "rare-newest": "SELECT ts, host, message FROM logs WHERE level = 'fatal' "
                   "ORDER BY ts DESC, host LIMIT 20",
    "rare-distinct": "SELECT count(*) FROM logs WHERE message = 'Cache miss for key 4711'",
    "product": "SELECT sum(volts * amperes) FROM meters",
    "product-all-digits": "SELECT sum(gain * drift) FROM meters",
    "product-by-host": "SELECT host, sum(volts * pulses) / sum(pulses) FROM meters GROUP BY host",
    "max-rows": sliding("max(volts)", "ROWS 100 PRECEDING"),
    "min-range": sliding("min(volts)", "RANGE interval '1 hour' PRECEDING"),
    "stddev-rows": sliding("stddev(volts)", "ROWS BETWEEN 30 PRECEDING AND 30 FOLLOWING"),
    "stddev-range": sliding("stddev(pulses)", "RANGE interval '5 minutes' PRECEDING"),
    "max-unpartitioned": sliding("max(amperes)", "ROWS 1000 PRECEDING", "ORDER BY ts, host"),
}


def subject(scale: float) -> Subject:
    numbers = f"FROM range({round(ROWS * scale)}) g(i)"
    lines = f"SELECT {TIME}, {LEVEL}, {AGENT}, {MESSAGE}, hash(i + 6) % 5000, {HOST} {numbers}"
    return Subject([
        Table("logs", LOG_COLUMNS, lines, tags=TAG),
        Table("events", f"{LOG_COLUMNS}, {TAG}", lines, time="ts"),
        Table("meters", "ts timestamptz NOT NULL, volts float8, amperes float8, pulses int, "
              "gain float8, drift float8",
              f"SELECT {TIME}, (22000 + hash(i) % 2000) / 100, hash(i + 1) % 16000 / 1000, "
              f"hash(i + 2) % 500, hash(i + 3) / 1e19, 20 + sin(i / 1e4), {HOST} {numbers}",
              tags=TAG),
    ], QUERIES)
