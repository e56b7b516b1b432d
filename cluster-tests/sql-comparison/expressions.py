# SPDX-License-Identifier: Apache-2.0
"""Random expressions of a given kind (see tables.py). None of them can fail or overflow.

A template names its operands as {kind}. {kind!} is a column or a literal, and the names in WORDS
are replaced by one of their words.
"""

import re

from tables import literal

ZONES = ["UTC", "Europe/Berlin", "America/New_York", "Asia/Kolkata", "Australia/Lord_Howe"]
WIDTHS = ["10 minutes", "1 hour", "90 minutes", "4h", "1 day", "1 week", "1500 milliseconds"]
WORDS = {
    "compare": ["=", "<>", "<", "<=", ">", ">=", "!="],
    "not": ["", "NOT "],
    "digit": list("123456789"),
    "small": ["-2", "-1", "0", "1", "2", "3", "5"],
    "zone": [f"'{zone}'" for zone in ZONES],
    "width": [f"'{width}'" for width in WIDTHS],
    "unit": [f"'{unit}'" for unit in "second minute hour day week month quarter year".split()],
    "field": "minute hour day dow isodow doy week month quarter year isoyear".split(),
    "step": [f"interval '{text}'" for text in
             ["1 day", "90 minutes", "1 month", "-3 hours", "1 year 2 days", "0.25 s", "P1W"]],
    "like": ["'%a%'", "'app%'", "'%-_'", "'%\\_%'", "'____'", "'%ß%'", "'GET %'", "'%'", "''",
             "'%\\%%'", "'%query%'", "'ä%'"],
    "regex": ["'^app'", "'\\d+'", "'[A-Z]{2,}'", "'(or|er)s?/'", "'^$'", "'\\s\\w+$'", "'o.*e'",
              "'[[:digit:]]$'", "'^(north|west)$'"],
    "format": ["'YYYY-MM-DD HH24:MI:SS'", "'Dy, DD Mon YY'", "'IYYY-IW-ID'", "'HH12:MI AM'",
               "'FMMonth FMDDth'", "'Q/DDD SS.MS'", "'YYYY\"T\"HH24 OF'"],
}
TEMPLATES = {
    "int": [
        "({int} + {int})", "({int} - {int})", "({int} * {small})", "({int} / {digit})",
        "({int} % {digit})", "({int} / nullif({int}, 0))", "({int}::bigint * {int} % 1009)",
        "abs({int})", "(- {int})", "mod({int}, {digit})", "({int} & {int})", "({int} # {digit})",
        "({int!} << 2)", "length({text})", "octet_length({text})", "length({bytes})",
        "position('e' IN {text})", "strpos({text}, {text})", "{bool}::int", "{float}::int",
        "CAST({num} AS bigint)", "extract({field} FROM {time})::int", "({date} - {date})",
        "width_bucket({float}::float8, 0, 64, 8)", "(ascii({text}) % 999)",
        "gcd({int}::int, {int})",
        "(ARRAY[{int}, {int}, {int}])[{small}]", "cardinality(string_to_array({text}, ' '))",
        "num_nulls({text}, {int})", "CASE {int} WHEN 1 THEN {int} WHEN 2 THEN {int} END"],
    "num": [
        "({num} + {num})", "({num} - {int})", "({int} * 0.5)", "round({num} / 7, 3)", "({num} % 3)",
        "{float}::float8::numeric", "round({real}::numeric, {small})", "trunc({num}, 1)",
        "{int}::numeric(18, 2)", "ceil({num})", "floor({num})", "abs({num})", "sign({num})",
        "extract({field} FROM {time})", "extract(second FROM {time})", "div({num}, 3)",
        "(extract(epoch FROM {time}) % 86400)", "round(extract(epoch FROM {span}) / 86400, 2)"],
    "float": [
        "({float} + {float})", "({float} - {int})", "({float} * {small})", "({float} / 2)",
        "abs({float})", "(- {float})", "floor({real})", "ceil({real})", "round({real})",
        "trunc({real})", "sign({real})", "{int}::float8", "{float!}::float4",
        "date_part('{field}', {time})"],
    "real": [
        "{float}", "({real} + {real})", "({real!} * {float!})", "({real} / {digit})",
        "({float!} / nullif({float!}, 0))", "sqrt(abs({real}))", "ln(abs({real}) + 1)",
        "log(abs({real}) + 1)", "exp(sin({real}))",
        "sin({real})", "cos({real})", "atan({real})", "atan2({real}, 1 + abs({real}))",
        "power(abs({real}), 0.5)", "({real!} ^ 2)", "cbrt({real})", "degrees(atan({real}))",
        "radians({real})", "{num}::float8", "({real} * 0.1)"],
    "odd": ["{float}", "({odd} + {odd})", "({odd} * {small})", "(- {odd})", "abs({odd})",
            "({odd} - {float})", "floor({odd})", "{odd!}::float4"],
    "text": [
        "({text} || {text})", "({text} || {int})", "concat({text}, '/', {int}, {bool})",
        "concat_ws('-', {text}, {text}, {date})", "upper({text})", "lower({text})",
        "initcap({text})", "trim({text})", "ltrim({text}, 'ap ')", "rtrim({text})",
        "trim(BOTH 'sn' FROM {text})", "substr({text}, {small}, {digit})", "reverse({text})",
        "substring({text} FROM {digit})", "substring({text} FROM {regex})", "md5({text})",
        "left({text}, {small})", "right({text}, {small})", "lpad({text}, {digit}, '*·')",
        "rpad({text}, {digit})", "replace({text}, 'e', {text!})", "translate({text}, 'aeö', 'A3')",
        "split_part({text}, '-', 2)", "repeat({text!}, {small})", "quote_literal({text})",
        "regexp_replace({text}, {regex}, '<\\&>', 'g')", "(regexp_match({text}, {regex}))[1]",
        "overlay({text} PLACING 'xy' FROM 2 FOR 1)", "format('%s=%L', {text}, {int})",
        "{int}::text", "({real} + 0)::text", "({odd} + 0)::text", "round({num}, 2)::text",
        "{bool}::text", "{time}::text", "{date}::text", "{span}::text", "{text}::varchar(4)",
        "({time} AT TIME ZONE {zone})::text", "{time}::time::text", "to_char({time}, {format})",
        "to_char({num}, 'FM9999990.00')", "age({time}, {time})::text", "encode({bytes}, 'hex')",
        "array_to_string(ARRAY[{text}, {text}], ',')", "ARRAY[{text}, {text}]::text",
        "({int}, {text})::text", "to_hex({int}::bigint)"],
    "bool": [
        "({int} {compare} {int})", "({int} {compare} {num})", "({real} {compare} {int})",
        "({odd} {compare} {odd})", "({float} {compare} {num})", "({text} {compare} {text})",
        "({time} {compare} {time})", "({date} {compare} {time})", "({span} {compare} {span})",
        "({bytes} {compare} {bytes})", "({bool} {compare} {bool})", "({bool} AND {bool})",
        "({bool} OR {bool})", "(NOT {bool})", "({bool} IS {not}TRUE)", "({bool} IS {not}FALSE)",
        "({bool} IS {not}UNKNOWN)", "({int} IS {not}NULL)", "({odd} IS {not}NULL)",
        "({text} IS {not}DISTINCT FROM {text})", "({odd} IS {not}DISTINCT FROM {odd})",
        "({int} {not}BETWEEN {int} AND {int})", "({time} BETWEEN SYMMETRIC {time} AND {time})",
        "({int} {not}IN ({int!}, {small}, {digit}))", "({text} {not}IN ({text!}, {text!}, NULL))",
        "({int} {compare} ANY (ARRAY[{int}, {int}]))", "({int} {compare} ALL ('{1,2,7}'::int[]))",
        "({text} {not}LIKE {like})", "({text} {not}ILIKE {like})", "({text} ~ {regex})",
        "({text} !~* {regex})", "({text} {not}SIMILAR TO '(app|store)-[0-9]%')",
        "({text} LIKE ANY (ARRAY[{like}, {like}]))", "starts_with({text}, {text})",
        "(({int}, {text}) {compare} ({int}, {text}))", "(({int}, {text}) IS {not}NULL)",
        "(({time}, {step}) OVERLAPS ({time}, {time}))"],
    "time": [
        "({time} + {step})", "({time} - {step})", "({time} + {int!} * interval '1 minute')",
        "date_trunc({unit}, {time})", "date_trunc({unit}, {time}, {zone})",
        "date_bin({width}, {time}, {time!})", "time_bucket(interval {width}, {time})",
        "time_bucket({time}, interval {width})", "time_bucket(interval '1 month', {time})",
        "time_bucket(interval {width}, {time}, {zone}::text)", "{date}::timestamptz",
        "time_bucket(interval {width}, {time}, {time!})", "{time}::timestamptz(0)",
        "({time} AT TIME ZONE {zone} AT TIME ZONE {zone})",
        "to_timestamp(floor(extract(epoch FROM {time}) / 600) * 600)"],
    "date": ["{time}::date", "date({time})", "({date} + {small})",
             "({time} AT TIME ZONE {zone})::date"],
    # Equal intervals must have one spelling, or either could stand for a group.
    "span": ["({time} - {time})", "justify_hours({span} + {span})", "(- {span})",
             "justify_hours({int!} * interval '10 minutes')"],
    "bytes": ["({bytes} || {bytes})", "substr({bytes}, 2)", "convert_to({text}, 'UTF8')"],
}
OF_ANY_KIND = ["CASE WHEN {bool} THEN {K} ELSE {K} END", "coalesce({K}, {K})", "nullif({K}, {K})",
               "CASE WHEN {bool} THEN {K} WHEN {bool} THEN {K} END", "greatest({K}, {K})",
               "least({K}, {K}, {K})"]
INCLUDES = {"real": ("real", "float"), "odd": ("odd", "float")}
KINDS = [*TEMPLATES, "int", "float", "text", "time", "bool"]


class Expressions:
    """Expressions over 'columns', a list of (SQL text, kind)."""

    def __init__(self, data, columns):
        self.data = data
        self.rng = data.rng
        self.columns = columns

    def sample(self, column):
        return self.rng.choice(self.data.values[column])

    def literal(self, kind):
        r = self.rng
        if kind == "int":
            return r.choice([str(r.randint(0, 12)), f"({r.randint(-50, 250)})"])
        if kind == "num":
            return f"({r.randint(-999, 9999) / 100:.2f})"
        if kind == "bool":
            return r.choice(["true", "false", "true", "false", "NULL::bool"])
        if kind == "span":
            return f"interval '{r.randint(-300, 1400)} minutes'"
        if kind == "date":
            return f"{self.literal('time')}::date"
        sql_type = {"float": "float8", "real": "float8", "odd": "float8", "text": "text",
                    "bytes": "bytea", "time": "timestamptz"}[kind]
        return f"{literal(self.data.sample(kind))}::{sql_type}"

    def leaf(self, kind):
        fitting = [text for text, own in self.columns if own in INCLUDES.get(kind, (kind,))]
        if fitting and self.rng.random() < 0.8:
            return self.rng.choice(fitting)
        return self.literal(kind)

    def fill(self, template, depth=1):
        def replace(match):
            if match[1] in WORDS:
                return self.rng.choice(WORDS[match[1]])
            return self.make(match[1], 0 if match[2] else depth)
        return re.sub(r"\{([a-z]+)(!?)\}", replace, template)

    def make(self, kind, depth=2):
        has_column = any(own == kind for _, own in self.columns)
        if depth == 0 or self.rng.random() < (0.4 if has_column else 0.1):
            return self.leaf(kind)
        if self.rng.random() < 0.15:
            return self.fill(self.rng.choice(OF_ANY_KIND).replace("K", kind), depth - 1)
        return self.fill(self.rng.choice(TEMPLATES[kind]), depth - 1)

    def any(self, depth=2):
        if self.columns and self.rng.random() < 0.35:
            return self.rng.choice(self.columns)
        kind = self.rng.choice(KINDS)
        return self.make(kind, depth), kind

    def plain_condition(self):
        """A column against literals, in the forms that a scan can evaluate."""
        r = self.rng
        column, kind = r.choice(self.columns + [c for c in self.columns if c[1] == "time"] * 2)
        name = column.rpartition(".")[2]

        def value():
            if not self.data.values.get(name) or r.random() < 0.15:
                return self.literal(r.choice(["int", "num"]) if kind in ("int", "float") else kind)
            return literal(self.sample(name))
        compare, negation = r.choice(WORDS["compare"]), r.choice(WORDS["not"])
        return r.choice([
            f"{column} {compare} {value()}", f"{column} {r.choice(['>', '>=', '<'])} {value()}",
            f"{value()} {compare} {column}", f"{column} IS {negation}NULL",
            f"{column} {negation}IN ({value()}, {value()}, {value()})",
            f"{column} {negation}BETWEEN SYMMETRIC {value()} AND {value()}",
            f"{column} >= {value()}", f"NOT {column} {compare} {value()}",
            f"({column} = {value()} OR {column} {compare} {value()})"])

    def condition(self):
        """Most random predicates are rarely true, so half of them are negated."""
        return " AND ".join(
            self.plain_condition() if self.rng.random() < 0.7
            else self.make("bool") + self.rng.choice(["", " IS NOT TRUE"])
            for _ in range(self.rng.choice([1, 1, 1, 1, 2, 2, 3])))
