# SPDX-License-Identifier: Apache-2.0
"""Expressions with which DuckDB generates the same random values in every run."""


def share(key: str) -> str:
    """A number from 0 to 1 that depends only on the key."""
    return f"({draw(key, 1_000_003)} / 1000003.0)"


def draw(key: str, count: int) -> str:
    return f"(hash(hash({key})) % {count})::bigint"


def skewed(key: str, count: int) -> str:
    """A number from 1 to 'count', whose frequency falls with its size."""
    return f"floor(pow({count}, {share(key)}))::bigint"


def random_id(key: str) -> str:
    return f"(hash(hash({key}))::hugeint - 9223372036854775808)::bigint"


def rarely(key: str, percent: float, value: str, otherwise: str) -> str:
    return f"CASE WHEN {share(key)} < {percent / 100} THEN {value} ELSE {otherwise} END"


def words(key: str, count: int, between: str = " ") -> str:
    """They come from a vocabulary of 20,000 words, each of three to eight letters."""
    numbers = [skewed(f"{key}, {place}", 20_000) for place in range(count)]
    return f" || '{between}' || ".join(
        f"translate(md5({n}::text)[1:3 + {n} % 6], '0123456789', 'ilmnoprstu')" for n in numbers)
