# SPDX-License-Identifier: Apache-2.0
"""The tables that the pieces name, in random shapes, and constants of each family of types."""

DATABASE = "plant"

# By table: the time, the values, the primary tags and the other tags.
TABLES = {name: [[tuple(c.split()) for c in part.split(",") if c.strip()]
                 for part in text.split("|")] for name, text in {
    "metrics": "ts timestamptz | load float8, heat float4, procs int4, sent int8, fan int2,"
               "busy bool, ratio float8 | host text | region text, rack int4",
    "logs": "ts timestamptz | message text, status int4, took float8, token bytea,"
            "level varchar(8) | host text, service text |",
    "sites": "ts timestamptz | rain float8, visitors int4, checked timestamptz | site int4"
             "| outdoor bool, height float8",
    "m": "time timestamptz(3) | i int8, x float8, b bool, s text | host text | rack int8, up bool",
    "cpu": "ts timestamptz | usage float8 | host text | rack text",
    "t": "ts timestamptz | v int8 | k text | g text",
    "readings": "ts timestamptz | v int8, note text | dev int4 | g text",
    "mixed": "ts timestamptz(9) | i2 int2, i4 int4, i8 int8, u8 uint64, f4 float4, f8 float8,"
             "b bool, s text, raw bytea, seen timestamptz(9) | k varchar(9), dev int8"
             "| big uint64, mark bytea, weight float4",
    "typed": "ts timestamptz | price numeric(9), exact numeric, doc jsonb, body json,"
             "span interval, alarm time(0), due timestamptz(0), codes int4[] | id uuid"
             "| born date, addr inet",
}.items()}
ROW_COUNTS = {"readings": 1100}  # more than one batch

# Each of these types is a family of its own. Its values are aggregates over the rows (ts, x).
SUMMARIES = {
    "uddsketch": "percentile_agg(x)", "hyperloglog": "hyperloglog(16, x)",
    "statssummary1d": "stats_agg(x)", "statssummary2d": "stats_agg(x, -x)",
    "gaugesummary": "gauge_agg(ts, x)", "stateagg": "state_agg(ts, x::text)",
    "candlestick": "candlestick_agg(ts, x, x)", "timeweightsummary": "time_weight('locf', ts, x)"}
FAMILIES = {name: family for family, names in {
    "int": "int2 int4 int8 int smallint integer bigint oid",
    "number": "float4 float8 real numeric decimal float double uint64",
    "text": "text varchar bpchar name char character",
    "time": "timestamptz timestamp date",
    "clock": "time",
    "interval": "interval",
    "bool": "bool boolean",
    "bytes": "bytea",
    "json": "json",
    "jsonb": "jsonb",
    "uuid": "uuid",
    "address": "inet cidr",
    "lsn": "pg_lsn",
    "object": "regclass regtype regproc regprocedure regoper regrole regnamespace",
    "array": "anyarray int2vector oidvector",
    **{name: name for name in SUMMARIES},
}.items() for name in names.split()}


def family_of(type_name):
    """None stands for any type."""
    if type_name.endswith("]"):
        return "array"
    if type_name.startswith("time without"):
        return "clock"
    return FAMILIES.get(type_name.replace("(", " ").split()[0])


COLUMNS = {table: [(name, family_of(type_name)) for part in parts for name, type_name in part]
           for table, parts in TABLES.items()}
COLUMN_FAMILIES = {name: family for columns in COLUMNS.values() for name, family in columns}

# The first three texts of each family fit every column of that family.
TEXTS = {family: text.split("|") for family, text in {
    "int": "1|2|7|0|-1|3|64|1025|32767|-32768|100000|2147483647|-2147483648|9223372036854775807"
           "|-9223372036854775808",
    "number": "1|2|40|0.5|0|-0.0|-1.5|0.999|1e-320|1e308|1e-20|1e30|NaN|Infinity|-Infinity"
              "|18446744073709551615|123456789.123456789",
    "text": "a|app-1|größe|| |%|_|\\|節点😀|a,b|(a*)*b|(.)\\1|^|[|%s%2$L|YYYY-MM-DD HH24:MI TZ"
            "|FM999G990D00|RN|day|epoch|UTC|Europe/Berlin|hex|base64|g|metrics|SELECT|1|{a,b}",
    "time": "2025-03-29 20:00|2025-03-30 01:30+00|2025-10-26 00:59:59.999999999|1970-01-01"
            "|infinity|-infinity|0001-01-01|4713-11-24 BC|1677-09-22|2262-04-11|9999-12-31"
            "|294276-12-31",
    "clock": "00:00|12:30:01.5|23:59:59.999999|24:00",
    "interval": "1 hour|1 day|5 minutes|0|-1 hour|1 microsecond|1 month|1 mon -30 days|100 years"
                "|178000000 years|-2147483648 days|2562047 hours",
    "bool": "true|false|true",
    "bytes": "\\x00|\\xff80|ab|",
    "json": '{}|[]|null|{"a": [1, {"b": null}], "a": 2}|"\\ud83d\\ude00"|[[[[1e999]]]]',
    "jsonb": '{"a": 1}|[1, "a"]|null|{}|[]|{"a": [1, {"b": null}], "": 2.50}|"\\u0001"|-0.0'
             '|[[[[1e999]]]]',
    "uuid": "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11|00000000000000000000000000000000"
            "|ffffffff-ffff-ffff-ffff-ffffffffffff",
    "address": "10.0.0.0/8|::1|255.255.255.255|0.0.0.0/0|10.1.2.3/9|ffff::/16|::ffff:1.2.3.4",
    "lsn": "0/1|0/0|0/FF|FFFFFFFF/FFFFFFFF",
    "array": "{1}|{}|{3,NULL,1}|{NULL}|{0,1,2,3,4,5,6,7,8,9}",
}.items()}
TYPES = {
    "int": ["int2", "int4", "int8"], "number": ["numeric", "float8", "float4", "numeric(5,2)"],
    "text": ["text", "varchar(3)", "char(2)", "name", '"char"'], "clock": ["time"],
    "time": ["timestamptz", "timestamp", "date", "timestamptz(0)"], "interval": ["interval"],
    "bool": ["bool"], "bytes": ["bytea"], "json": ["json"], "lsn": ["pg_lsn"],
    "jsonb": ["jsonb"], "uuid": ["uuid"], "address": ["inet", "cidr"],
    "array": ["int[]", "text[]", "float8[]", "numeric[]", "int8[]", "jsonb[]", "char(2)[]"],
    "object": ["regclass", "regtype", "regproc", "regprocedure", "regoper", "regrole",
               "regnamespace", "oid"],
    **{name: [name] for name in SUMMARIES},
}
EXPRESSIONS = {
    "text": ["repeat('ab', 3000)", "repeat('é', 2000000)"],
    "time": ["now()"],
    "jsonb": ["(repeat('[', 400) || repeat(']', 400))::jsonb",
              "(SELECT jsonb_object_agg(n, n) FROM generate_series(1, 2000) n)"],
    "uuid": ["gen_random_uuid()"],
    "array": ["ARRAY[ROW(1, 'a')]", "ARRAY['a', NULL]", "ARRAY[now()]", "'1 2'::int2vector",
              "ARRAY[interval '1 day']", "ARRAY(SELECT generate_series(1, 2000))"],
    "object": ["'metrics'::regclass", "'int4'::regtype", "0::regproc", "4294967295::oid"],
    **{name: [f"'\\x10'::{name}", f"NULL::{name}"] + [
        f"(SELECT {call} FROM unnest('{{{values}}}'::float8[]) WITH ORDINALITY u (x, n), "
        "to_timestamp(n) ts)" for values in ("1", "3,-2,0,7.5", "1e308,1e-320,NaN,-Infinity")]
       for name, call in SUMMARIES.items()},
    None: ["NULL", "ROW(1, 'a')", "ROW()", "ROW(NULL, ROW(1.5))", "''", "'1'", "random()", "$1"],
}


def constant(rng, family):
    if family is None and rng.random() < 0.7:
        family = rng.choice(list(TYPES))
    if family not in TEXTS or (family in EXPRESSIONS and rng.random() < 0.1):
        return rng.choice(EXPRESSIONS[family])
    if rng.random() < 0.06:
        return f"NULL::{rng.choice(TYPES[family])}"
    text = rng.choice(TEXTS[family])
    if family in ("int", "number") and text[-1].isdigit() and rng.random() < 0.85:
        return f"({text})" if text[0] == "-" else text
    return f"'{text}'::{TYPES[family][0] if rng.random() < 0.7 else rng.choice(TYPES[family])}"


def column_value(name, type_name, is_tag):
    """Over the row number n. All rows of a series have the same tags."""
    n = "(n % 3)" if is_tag else "n"
    return {"int": f"{n} * 7 % 11", "number": f"{n} * 1.5", "bool": f"{n} % 2 = 0",
            "text": f"(ARRAY['a', 'app-1', 'größe', ''])[1 + {n} % 4]",
            "bytes": f"decode(repeat('c3', {n} % 3), 'hex')",
            "time": f"'2025-03-29 20:00'::timestamptz + {n} * interval '47 minutes'",
            "clock": f"time '23:00' + {n} * interval '7 min'", "interval": f"{n} * interval '9 h'",
            "json": f"json_build_array({n}, 'a')", "jsonb": f"jsonb_build_object('a', {n} % 4)",
            "uuid": f"md5({n}::text)::uuid", "address": f"'10.0.0.0/24'::inet + {n}",
            "array": f"ARRAY[{n}, NULL]",
            }[family_of(type_name)] + f" AS {name}"


def create(rng, table):
    """The names of the columns in their declared order, and the statements that make the table."""
    time, values, primary, others = TABLES[table]

    def listed(columns):
        return ", ".join(" ".join(c) + (" NOT NULL" if c in time + primary else "")
                         for c in columns)

    values = rng.sample(values, len(values)) if rng.random() < 0.5 else values
    added = [values[-1]] if len(values) > 1 and rng.random() < 0.3 else []
    values = values[:len(values) - len(added)]
    key = ", ".join(name for name, _ in primary)
    shape = rng.random()
    if shape < 0.25:
        declared = time + values + primary + others + added
        unique = f", UNIQUE ({time[0][0]}, {key})" if rng.random() < 0.5 else ""
        body = (f"({listed(time + values + primary + others)}{unique}) WITH (tsdb.hypertable,"
                f" tsdb.segmentby = '{key if rng.random() < 0.7 else ''}')")
    elif shape < 0.6:
        declared = time + values + added + primary + others
        body = f"({listed(time + values)}) TAGS ({listed(primary + others)}) PRIMARY TAGS ({key})"
    else:
        inner = time + values + primary
        rng.shuffle(inner)
        declared = inner + added + others
        body = (f"({listed(inner)}, PRIMARY KEY ({time[0][0]}, {key}))" +
                (f" TAGS ({listed(others)})" if others else ""))
    names = [name for name, _ in declared]
    row = ", ".join(column_value(*c, c in primary + others) for c in declared)
    nulls = ", ".join(f"CASE WHEN n % 7 <> {i % 7} THEN {c[0]} END" if c in values + added else c[0]
                      for i, c in enumerate(declared))
    return names, [
        f"DROP TABLE IF EXISTS {table} CASCADE", f"CREATE TABLE {table} {body}",
        *(f"ALTER TABLE {table} ADD COLUMN {listed(added)}" for _ in added),
        f"INSERT INTO {table} ({', '.join(names)}) SELECT {nulls} FROM (SELECT n, {row}"
        f" FROM generate_series(1, {ROW_COUNTS.get(table, 14)}) n) r"]
