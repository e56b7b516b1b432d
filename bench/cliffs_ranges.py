# SPDX-License-Identifier: Apache-2.0
"""Joins and subqueries on ranges of time, for the benchmark cliffs.

At scale 1, there are 3 million readings of 100 devices, 3,000 consecutive periods, and two tables
of 30,000 intervals. A larger scale covers more time, so the results grow as the inputs do.
"""

from cliffs_subject import Subject, Table

DEVICES = 100
WITHIN = "r.ts >= p.began AND r.ts < p.ended"
OVERLAP = "a.began < b.ended AND b.began < a.ended"
QUERIES = {
    "readings in periods": f"""
        SELECT p.kind, count(*), max(v) FROM readings r JOIN periods p ON {WITHIN}
        GROUP BY 1 ORDER BY 1""",
    "readings outside periods": f"""
        SELECT count(*), count(p.id) FROM readings r LEFT JOIN periods p ON {WITHIN}""",
    "open periods": """
        SELECT count(*), max(v) FROM readings r JOIN periods p
        ON r.ts >= p.began AND r.ts < coalesce(p.ended, '2100-01-01')""",
    "jobs of a device": f"""
        SELECT count(*), max(v) FROM readings r JOIN jobs p ON r.device = p.device AND {WITHIN}""",
    "overlapping intervals": f"""
        SELECT count(*), max(a.id - b.id) FROM jobs a JOIN alarms b ON {OVERLAP}""",
    "full join of intervals": f"""
        SELECT count(a.id), count(b.id) FROM jobs a FULL JOIN alarms b ON {OVERLAP}""",
    "band around alarms": """
        SELECT count(*), max(v) FROM alarms a JOIN readings r
        ON r.ts BETWEEN a.began - interval '5 seconds' AND a.began + interval '5 seconds'""",
    "periods with a peak": f"""
        SELECT count(*) FROM periods p
        WHERE EXISTS (SELECT 1 FROM readings r WHERE {WITHIN} AND v > 990)""",
    "jobs without an alarm": f"""
        SELECT count(*) FROM jobs a WHERE NOT EXISTS (SELECT 1 FROM alarms b WHERE {OVERLAP})""",
    "count for each period": f"""
        SELECT max(n), min(n) FROM (SELECT (SELECT count(*) FROM readings r WHERE {WITHIN}) AS n
                                    FROM periods p) q""",
    "lateral summary of jobs": f"""
        SELECT max(n), min(peak) FROM jobs p, LATERAL (
            SELECT count(*) AS n, max(v) AS peak FROM readings r
            WHERE r.device = p.device AND {WITHIN}) s""",
}


def time_at(seconds: str) -> str:
    return f"TIMESTAMP '2025-01-01' + to_seconds(({seconds})::bigint)"


def intervals(name: str, count: int, seconds: int) -> Table:
    """They come in no order, and one in a thousand is a hundred times as long."""
    start = f"hash(i || '{name}') % {seconds}"
    length = "(1 + hash(i) % 120) * CASE WHEN i % 1000 = 0 THEN 100 ELSE 1 END"
    return Table(name, "id int, device int, began timestamptz, ended timestamptz",
                 f"SELECT i, hash(-i) % {DEVICES}, {time_at(start)},"
                 f" {time_at(f'{start} + {length}')} FROM range({count}) g(i)")


def subject(scale: float) -> Subject:
    periods = round(3000 * scale)
    seconds = 100 * periods
    tables = [
        Table("readings", "ts timestamptz NOT NULL, v float8",
              f"SELECT {time_at(f'i // {DEVICES} * 10 + i % 10')}, hash(i) % 1000, i % {DEVICES}"
              f" FROM range({1000 * periods}) g(i)", tags="device int NOT NULL"),
        Table("periods", "id int, kind int, began timestamptz, ended timestamptz",
              f"SELECT i, i % 7, {time_at('i * 100')},"
              f" CASE WHEN i + 1 < {periods} THEN {time_at('i * 100 + 80')} END"
              f" FROM range({periods}) g(i)"),
        intervals("jobs", 10 * periods, seconds),
        intervals("alarms", 10 * periods, seconds),
    ]
    return Subject(tables, QUERIES, target=0.5)
