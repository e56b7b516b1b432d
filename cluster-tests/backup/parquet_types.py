# SPDX-License-Identifier: Apache-2.0
"""The column types for parquet_readers.py: their values, and how each program shows them.

A value has one form in Python. Dates and times are counts of days and microseconds since 1970.
"""

import decimal
import ipaddress
import json
import struct
from collections.abc import Callable
from dataclasses import dataclass
from random import Random
from typing import Any

DAY_US = 86400 * 10**6
JULIAN_1970 = 2440588
INFINITE_DATE = 2**31 - 1
INFINITE_TIME = 2**63 - 1
decimal.getcontext().prec = 100


@dataclass(frozen=True)
class Kind:
    sql: str
    duckdb: str
    arrow: str
    edges: list[Any]
    draw: Callable[[Random], Any]
    read: Callable[[Any], Any] = str  # from a reader's text
    write: Callable[[Any], str] = str  # for Tidemark
    show: str = "x"  # DuckDB's expression for that text
    is_key: bool = True  # it may be a tag


def integer(sql: str, duckdb: str, bits: int) -> Kind:
    limit = 2**(bits - 1)
    return Kind(sql, duckdb, f"int{bits}", [-limit, limit - 1, 0, -1],
                lambda r: r.randrange(-limit, limit) >> r.randrange(bits), int)


def real(sql: str, duckdb: str, arrow: str, code: str, extremes: list[str]) -> Kind:
    def read(text: Any) -> str:
        return repr(struct.unpack(code, struct.pack(code, float(text)))[0])

    return Kind(sql, duckdb, arrow, [read(x) for x in ("-0", "inf", "-inf", "nan", *extremes)],
                lambda r: read(r.uniform(-1e6, 1e6)), read)


def numeric(digits: int, scale: int) -> Kind:
    def number(count: int) -> decimal.Decimal:
        return decimal.Decimal(count).scaleb(-scale)

    limit = 10**digits - 1
    shown = (max(digits - min(scale, 0), scale), max(scale, 0))
    return Kind(f"numeric({digits}, {scale})", "DECIMAL(%d,%d)" % shown, "decimal(%d, %d)" % shown,
                [number(n) for n in (limit, -limit, 0, -1)],
                lambda r: number(r.randint(-limit, limit)), decimal.Decimal, is_key=digits < 17)


def text(sql: str, edges: list[str], draw: Callable[[Random], str], is_key: bool = True) -> Kind:
    return Kind(sql, "VARCHAR", "utf8", edges, draw, is_key=is_key)


def document(sql: str, edges: list[str]) -> Kind:
    return Kind(sql, "JSON", "binary", edges, lambda r: json.dumps({"a": [r.randrange(99), None]}),
                lambda x: bytes.fromhex(x).decode(), show="hex(x::VARCHAR)", is_key=False)


def clock(micros: int) -> str:
    seconds, fraction = divmod(micros, 10**6)
    return f"{seconds // 3600:02}:{seconds // 60 % 60:02}:{seconds % 60:02}.{fraction:06}"


def write_date(days: int) -> str:
    return {INFINITE_DATE: "infinity", -INFINITE_DATE: "-infinity"}.get(
        days, f"J{days + JULIAN_1970}")


def write_timestamp(micros: int) -> str:
    return {INFINITE_TIME: "infinity", -INFINITE_TIME: "-infinity"}.get(
        micros, f"{write_date(micros // DAY_US)} {clock(micros % DAY_US)}+00")


def finite(expression: str, infinite: int) -> str:
    return (f"CASE WHEN x = 'infinity' THEN {infinite} WHEN x = '-infinity' THEN {-infinite} "
            f"ELSE {expression} END")


def timestamp(sql: str, duckdb: str, arrow: str) -> Kind:
    edges = [-JULIAN_1970 * DAY_US, 2932897 * DAY_US - 1, -1, INFINITE_TIME, -INFINITE_TIME]
    return Kind(sql, duckdb, arrow, edges, lambda r: r.randrange(-10**16, 10**16), int,
                write_timestamp, finite("epoch_us(x)", INFINITE_TIME))


def write_interval(parts: list[int]) -> str:
    months, days, micros = parts
    return f"{months:+} months {days:+} days {'-' if micros < 0 else '+'}{clock(abs(micros))}"


def words(r: Random) -> str:
    return "".join(r.choices("ab ,'\"\\{}\né温🌊", k=r.randrange(6)))


UINT64 = Kind("uint64", "DECIMAL(20,0)", "decimal(20, 0)", [0, 2**64 - 1, 2**63],
              lambda r: r.getrandbits(64), decimal.Decimal)
KINDS = [
    Kind("boolean", "BOOLEAN", "bool", ["true", "false"], lambda r: r.choice(["true", "false"])),
    integer("smallint", "SMALLINT", 16),
    integer("integer", "INTEGER", 32),
    integer("bigint", "BIGINT", 64),
    real("real", "FLOAT", "float32", "f", ["3.4028234e38", "1e-45"]),
    real("float8", "DOUBLE", "float64", "d", ["1.7976931348623157e308", "5e-324"]),
    numeric(5, 2),
    numeric(18, 0),
    numeric(3, -2),
    numeric(2, 5),
    numeric(19, 19),
    numeric(38, 10),
    text("numeric", ["NaN", "-Infinity", "1.500", "9" * 60], lambda r: str(r.getrandbits(140)),
         False),
    text("numeric(39, 0)", ["9" * 39, "NaN"], lambda r: str(r.getrandbits(120)), False),
    text("text", ["", " ", "NULL", "温度 🌊", "z" * 300], words),
    text("varchar(5)", ["", "ééééé"], words),
    text("char(3)", ["   ", "é  "], lambda r: words(r)[:3].ljust(3)),
    Kind("bytea", "BLOB", "binary", ["", "00", "ff80"], lambda r: r.randbytes(r.randrange(9)).hex(),
         write=lambda x: "\\x" + x, show="lower(hex(x))"),
    Kind("date", "DATE", "date32", [-JULIAN_1970, 2932896, -1, INFINITE_DATE, -INFINITE_DATE],
         lambda r: r.randrange(-10**5, 10**5), int, write_date,
         finite("x - DATE '1970-01-01'", INFINITE_DATE)),
    Kind("time", "TIME", "time64[us]", [0, DAY_US - 1, DAY_US], lambda r: r.randrange(DAY_US), int,
         clock, "epoch_us(x)"),
    timestamp("timestamp", "TIMESTAMP", "timestamp[us]"),
    timestamp("timestamptz", "TIMESTAMP WITH TIME ZONE", "timestamp[us, tz=UTC]"),
    Kind("interval", 'STRUCT("months" INTEGER, "days" INTEGER, "microseconds" BIGINT)',
         "struct<months: int32, days: int32, microseconds: int64>",
         [[0, 0, -1], [2**31 - 1, -2**31 + 1, 10**15], [-14, 3, 0]],
         lambda r: [r.randint(-99, 99), r.randint(-99, 99), r.randint(-10**12, 10**12)],
         lambda x: [int(n) for n in (json.loads(x) if isinstance(x, str) else x)], write_interval,
         "CASE WHEN x IS NOT NULL THEN [x.months, x.days, x.microseconds] END", False),
    Kind("uuid", "UUID", "extension<arrow.uuid>", ["0" * 32, "f" * 32, "8" + "0" * 31],
         lambda r: r.randbytes(16).hex(), show="replace(x::VARCHAR, '-', '')"),
    text("inet", ["10.1.2.3/8", "::1"], lambda r: str(ipaddress.IPv4Address(r.getrandbits(32)))),
    text("cidr", ["10.0.0.0/8", "2001:db8::/32"], lambda r: f"10.{r.randrange(256)}.0.0/16"),
    document("json", ["null", ' {"a":1,  "a": "é"} ', "1e400"]),
    document("jsonb", ["null", '{"a": [1.50, "é"]}', "[]"]),
]
