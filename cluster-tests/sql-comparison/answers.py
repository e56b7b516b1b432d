# SPDX-License-Identifier: Apache-2.0
"""Asks a server, and compares two answers: names, types, rows, or the SQLSTATE of an error."""

import collections
import dataclasses
import math
import re

import psycopg

TEXT, FLOAT4, FLOAT8, NUMERIC = 25, 700, 701, 1700
# Sums of floats depend on their order. The absolute tolerance is for sums that should be zero.
TOLERANCES = {FLOAT4: (1e-6, 1e-9), FLOAT8: (1e-11, 1e-7), NUMERIC: (1e-14, 1e-14)}

# time_bucket() in PostgreSQL's terms. Buckets count from Monday, 3 January 2000.
POSTGRES_FUNCTIONS = """
CREATE FUNCTION time_bucket(w interval, t timestamptz, origin timestamptz) RETURNS timestamptz
    IMMUTABLE RETURN date_bin(w, t, origin);
CREATE FUNCTION utc_offset(t timestamptz, zone text) RETURNS interval
    IMMUTABLE RETURN timezone(zone, t) - timezone('UTC', t);
-- A bucket of less than a day, if the clocks have shown no start since they changed. It starts
-- at the change if they skipped a start. Otherwise the bucket before the change goes on.
CREATE FUNCTION across_change(w interval, t timestamptz, zone text, start timestamp)
    RETURNS timestamptz IMMUTABLE STRICT RETURN (
        SELECT CASE WHEN start > shown THEN change
            ELSE change - interval '1 us' - (shown - date_bin(w, shown, '2000-01-03')) END
        FROM generate_series(date_bin('15 min', t - w, '2000-01-03Z'), t, '15 min') change,
            timezone(zone, change - interval '1 us') shown
        WHERE utc_offset(change, zone) <> utc_offset(change - interval '1 us', zone));
-- The last time up to t at which the clocks showed a start. They show some times twice.
CREATE FUNCTION last_showing(w interval, t timestamptz, zone text, start timestamp)
    RETURNS timestamptz IMMUTABLE RETURN CASE
        WHEN start = timezone(zone, timezone('UTC', start - utc_offset(t, zone)))
        THEN timezone('UTC', start - utc_offset(t, zone))
        WHEN w < '1 day' THEN across_change(w, t, zone, start)
        ELSE timezone(zone, start) END;
CREATE FUNCTION time_bucket(w interval, t timestamptz, zone text) RETURNS timestamptz IMMUTABLE
    RETURN last_showing(w, t, zone, CASE extract(month FROM w)
        WHEN 0 THEN date_bin(w, timezone(zone, t), '2000-01-03')
        WHEN 1 THEN date_trunc('month', timezone(zone, t))
        WHEN 3 THEN date_trunc('quarter', timezone(zone, t)) END);
CREATE FUNCTION time_bucket(w interval, t timestamptz) RETURNS timestamptz IMMUTABLE
    RETURN time_bucket(w, t, 'UTC'::text);
CREATE FUNCTION time_bucket(t timestamptz, w interval) RETURNS timestamptz IMMUTABLE
    RETURN time_bucket(w, t, 'UTC'::text);
"""


@dataclasses.dataclass
class Answer:
    names: list = None
    types: list = None
    rows: list = None
    error: str = None  # the SQLSTATE
    message: str = ""


def connect(dsn):
    return psycopg.connect(dsn, autocommit=True, prepare_threshold=None, client_encoding="UTF8")


def dialect(text, postgres):
    """«a¦b» is a for Tidemark and b for PostgreSQL."""
    return re.sub("«(.*?)¦(.*?)»", r"\2" if postgres else r"\1", text, flags=re.DOTALL)


def ask(connection, text):
    try:
        result = connection.execute(text).pgresult
    except psycopg.Error as error:
        if error.sqlstate is None:
            raise RuntimeError(f"the connection failed in: {text}") from error
        return Answer(error=error.sqlstate, message=error.diag.message_primary)
    return answer_of(result)


def answer_of(result):
    columns = range(result.nfields)
    return Answer([result.fname(c).decode() for c in columns], [result.ftype(c) for c in columns],
                  [tuple(result.get_value(r, c) for c in columns) for r in range(result.ntuples)])


def describe(connection, text):
    """Prepares a statement. The only row of the answer has the types of its parameters."""
    result = connection.pgconn.prepare(b"", text.encode())
    if result.status == psycopg.pq.ExecStatus.FATAL_ERROR:
        return Answer(error=result.error_field(psycopg.pq.DiagnosticField.SQLSTATE).decode(),
                      message=result.error_message.decode())
    result = connection.pgconn.describe_prepared(b"")
    columns = range(result.nfields)
    parameters = " ".join(str(result.param_type(i)) for i in range(result.nparams))
    return Answer([f"{result.fname(c).decode()} {result.ftype(c)}" for c in columns], [TEXT],
                  [(parameters.encode(),)])


def same_value(oid, a, b):
    if a == b or a is None or b is None or oid not in TOLERANCES:
        return a == b
    relative, absolute = TOLERANCES[oid]
    x, y = float(a), float(b)
    return math.isfinite(x) and math.isclose(x, y, rel_tol=relative, abs_tol=absolute)


def same_row(types, a, b):
    return a == b or all(map(same_value, types, a, b))


def unmatched_rows(types, own, expected):
    """The rows of each side that have no partner on the other."""
    def exact_part(row):
        return tuple(value for oid, value in zip(types, row) if oid not in TOLERANCES)
    waiting, surplus = {}, []
    own, expected = collections.Counter(own), collections.Counter(expected)
    for row in (expected - own).elements():
        waiting.setdefault(exact_part(row), []).append(row)
    for row in (own - expected).elements():
        candidates = waiting.get(exact_part(row), [])
        partner = next((other for other in candidates if same_row(types, row, other)), None)
        if partner is None:
            surplus.append(row)
        else:
            candidates.remove(partner)
    return surplus, [row for rows in waiting.values() for row in rows]


def show(row):
    return "|".join("NULL" if value is None else value.decode()[:200] for value in row)


def difference(own, expected, ordered):
    """Describes how Tidemark's answer differs from PostgreSQL's; None if it does not."""
    if own.error or expected.error:
        return None if own.error == expected.error else (
            f"Tidemark: {own.error or 'rows'} {own.message};"
            f" PostgreSQL: {expected.error or 'rows'} {expected.message}")
    if (own.names, own.types) != (expected.names, expected.types):
        return f"Tidemark: {own.names} {own.types}; PostgreSQL: {expected.names} {expected.types}"
    if len(own.rows) == len(expected.rows) and all(
            same_row(own.types, a, b) for a, b in zip(own.rows, expected.rows)):
        return None
    surplus, missing = unmatched_rows(own.types, own.rows, expected.rows)
    if surplus or missing:
        return (f"{len(own.rows)} rows, PostgreSQL has {len(expected.rows)};"
                f" only Tidemark: {sorted(map(show, surplus))[:2]};"
                f" only PostgreSQL: {sorted(map(show, missing))[:2]}")
    return "the rows come in another order" if ordered else None
