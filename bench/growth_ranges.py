# SPDX-License-Identifier: Apache-2.0
"""The joins on ranges of the benchmark growth: those of cliffs, and joins of two large inputs.

The tables are like those of cliffs_ranges.py, but Tidemark generates their rows.
"""

import cliffs_ranges
from cliffs_ranges import DEVICES, OVERLAP, WITHIN

QUERIES = cliffs_ranges.QUERIES | {
    "average of the last minute": """
        SELECT max((SELECT avg(v) FROM readings b WHERE b.device = a.device
                    AND b.ts BETWEEN a.ts - interval '1 minute' AND a.ts)) FROM readings a""",
    "readings before a gap": """
        SELECT count(*) FROM readings a WHERE NOT EXISTS (
            SELECT FROM readings b WHERE b.device = a.device
            AND b.ts > a.ts AND b.ts <= a.ts + interval '15 seconds')""",
    "concurrent jobs": f"SELECT max((SELECT count(*) FROM jobs b WHERE {OVERLAP})) FROM jobs a",
    "jobs that ran alone": f"""
        SELECT count(*) FROM jobs a
        WHERE NOT EXISTS (SELECT FROM jobs b WHERE {OVERLAP} AND a.id <> b.id)""",
    "many keys": f"SELECT count(*) FROM orders r JOIN prices p ON r.item = p.item AND {WITHIN}",
}
# Neither input of these fits in SPILLING_WORK_MEM at either full size.
SPILLING = ("overlapping intervals", "full join of intervals", "jobs that ran alone")
SPILLING_WORK_MEM = "64kB"


def time_at(seconds: str) -> str:
    return f"to_timestamp(1735689600 + {seconds})"


def below(limit: int, salt: int) -> str:
    """Returns a scrambled number for the row i."""
    prime = 2**31 - 1
    mixed = f"((i + {salt} * 10000019::bigint) * 48271 % {prime})"
    return f"{mixed} * {mixed} % {prime} % {limit}"


def statements(periods: int) -> list[str]:
    """They create and fill the tables, with 1,000 readings for each period."""
    seconds, items = 100 * periods, 10 * periods
    length = f"(1 + {below(120, 1)}) * CASE WHEN i % 1000 = 0 THEN 100 ELSE 1 END"
    rows = {
        "readings": (1000, f"{time_at(f'i / {DEVICES} * 10 + i % 10')}, {below(1000, 1)},"
                           f" i % {DEVICES}"),
        "periods": (1, f"i, i % 7, {time_at('i * 100')},"
                       f" CASE WHEN i + 1 < {periods} THEN {time_at('i * 100 + 80')} END"),
        "prices": (100, f"i % {items}, {time_at(f'i / {items} * 100')},"
                        f" {time_at(f'i / {items} * 100 + 100')}"),
        "orders": (300, f"{below(items, 1)}, {time_at(below(1000, 2))}"),
    }
    for name, start in ("jobs", below(seconds, 2)), ("alarms", below(seconds, 3)):
        rows[name] = (10, f"i, {below(DEVICES, 4)}, {time_at(start)},"
                          f" {time_at(f'{start} + {length}')}")
    return [*(table.our_definition() for table in cliffs_ranges.subject(1).tables),
            "CREATE TABLE prices (item int, began timestamptz, ended timestamptz)",
            "CREATE TABLE orders (item int, ts timestamptz)",
            *(f"INSERT INTO {name} SELECT {values}"
              f" FROM generate_series(0, {factor * periods - 1}) i"
              for name, (factor, values) in rows.items()),
            "CHECKPOINT"]
