# SPDX-License-Identifier: Apache-2.0
"""Finds the parts of a statement that can be swapped. It is no parser: it may guess wrong."""

import collections
import re

from schema import COLUMN_FAMILIES, COLUMNS, FAMILIES, family_of

TOKEN = re.compile(r"""[eE]'(?:[^'\\]|\\.|'')*'|(?:[uU]&|[xXbB])?'(?:[^']|'')*'|"(?:[^"]|"")*"
    |\$\$.*?\$\$|\$\d+|\d*\.?\d+(?:[eE][-+]?\d+)?\w*|\w+|::|[-+*/<>=~!@\#%^&|?]+|\S""", re.X | re.S)
BRACKETS = {"(": ")", "[": "]", "case": "end"}
QUERY_STARTS = ("select", "with", "values")
SET_OPERATIONS = ("union", "intersect", "except")
# Each construct has optional clauses in a fixed order.
SELECT = ("from", "where", "group", "having", "window", "order", "limit", "offset", "fetch")
WINDOW = ("partition", "order", "frame")
AFTER_CALL = ("within", "filter", "over")
CHANGE = ("where", "conflict", "returning")
RARELY_VALID = ("fetch", "window", "returning")  # as additions
ORDER = ("distinct", "partition", *SELECT, "frame", *AFTER_CALL, *CHANGE)
WITH_EXPRESSIONS = {"select", "where", "group", "having", "order", "limit", "offset", "partition",
                    "arguments", "on", "set", "frame"}
SEPARATORS = {",", "and", "or", "when", "then", "else", "=>", "from", "for", "distinct", "by",
              "between"}
ENDINGS = {"as", "asc", "desc", "nulls", "preceding", "following", "escape"}
PREDICATES = {"=", "<", ">", "<=", ">=", "<>", "!=", "~", "~*", "!~", "is", "in", "like", "ilike",
              "exists", "similar"}
KEYWORDS = SEPARATORS | ENDINGS | PREDICATES | set(SELECT + WINDOW + AFTER_CALL + QUERY_STARTS) | {
    *SET_OPERATIONS, *"all any some on using join lateral case end first last unbounded current row"
    " rows range groups exclude ties others no at zone to array sets rollup cube only conflict"
    " both leading trailing placing default do materialized unknown collate precision not".split()}
NO_EXPRESSION = KEYWORDS - {"case", "end", "not", "array", "row", "exists", "first", "last"}

# 'key' names the pool of the parts that can replace tokens[start:end].
Span = collections.namedtuple("Span", "kind key start end")


def is_name(token):
    return token[0] == '"' or (token.isidentifier() and token not in KEYWORDS)


class Piece:
    """'functions' has a list of splicer.Function for each name."""

    def __init__(self, text, functions):
        self.tokens = [t if t[-1] in "'\"$" else t.lower() for t in TOKEN.findall(text)]
        self.functions = functions
        self.spans = []
        self.closing = {}
        opened = []
        for i, token in enumerate(self.tokens):
            if token in BRACKETS:
                opened.append(i)
            elif opened and token == BRACKETS[self.tokens[opened[-1]]]:
                self.closing[opened.pop()] = i
        start = 0
        for end in [i for i, token in enumerate(self.tokens) if token == ";"] + [len(self.tokens)]:
            self.statement(start, end)
            start = end + 1
        self.tables = [self.text(span) for span in self.spans if span.kind == "table"]
        self.columns = [(self.text(span), span.key) for span in self.spans if span.kind == "column"]
        self.columns += [column for table in self.tables for column in COLUMNS.get(table, ())]

    def text(self, span):
        return " ".join(self.tokens[span.start:span.end])

    def at(self, i):
        return self.tokens[i] if 0 <= i < len(self.tokens) else ";"

    def after(self, i):
        return self.closing.get(i, i) + 1

    def outermost(self, start, end):
        while start < end:
            yield start
            start = self.after(start)

    def add(self, kind, key, start, end):
        self.spans.append(Span(kind, key, start, end))

    def add_clauses(self, construct, names, starts, end):
        """A clause that is missing gets an empty span where it would be."""
        for name in reversed(names):
            start = min(starts.get(name, end), end)
            if start < end or name not in RARELY_VALID:
                self.add("clause", (construct, name), start, end)
            end = start

    def statement(self, start, end):
        verb = self.at(start)
        if verb in QUERY_STARTS or verb == "(":
            return self.query(start, end)
        outer = list(self.outermost(start, end))
        starts = {}
        for i in outer:
            self.add("tail", (verb, self.at(i)), i, end)
            if self.at(i) in CHANGE and (self.at(i) != "where" or verb != "insert"):
                starts.setdefault(self.at(i), i - (self.at(i) == "conflict"))
        if verb in ("insert", "update", "delete"):
            self.add_clauses(verb, CHANGE, starts, end)
        if verb in ("update", "delete"):
            return self.clauses(start, end, verb)
        inner = next((i for i in outer[1:] if verb not in ("grant", "revoke") and
                      self.at(i) in ("select", "values", "insert", "update", "delete")), end)
        self.items(start, inner, f"{verb} statement")
        if inner < end:
            self.statement(inner, starts.get("conflict", end) if verb == "insert" else end)
        if verb == "insert" and "conflict" in starts:
            self.clauses(starts["conflict"] + 1, end, "conflict")

    def query(self, start, end):
        self.add("query", None, start, end)
        outer = list(self.outermost(start, end))
        body = next((i for i in outer if self.at(i) in ("select", "values")), start)
        cuts = [i for i in outer if self.at(i) in SET_OPERATIONS]
        for first, last in zip([body] + cuts, cuts + [end]):
            starts = {}
            for i in self.outermost(first, last):
                if self.at(i) in SELECT and self.at(i - 1) not in ("within", "distinct"):
                    starts.setdefault(self.at(i), i)
            plain = "select" in self.tokens[first:first + 3] and (last == end or first == body)
            self.add_clauses("select", SELECT[:None if last == end else 5] if plain else
                             SELECT[5:] if last == end else (), starts, last)
        self.clauses(start, end, "query")

    def clauses(self, start, end, clause):
        first = start
        own = ("select", "values", "join", "on", "set", "partition", *SELECT, *SET_OPERATIONS, "do")
        for i in self.outermost(start, end):
            token = self.at(i)
            if clause in ("window", "partition", "order") and token in ("rows", "range", "groups"):
                token = "frame"
            elif (token not in own or self.at(i - 1) in ("within", "distinct") or
                  (token == "from" and clause == "arguments")):
                continue
            self.items(first, i, clause)
            first, clause = i + 1, token
        self.items(first, end, clause)

    def items(self, start, end, clause):
        has_expressions = clause in WITH_EXPRESSIONS
        first, ended = start, False
        for i in [*self.outermost(start, end), end]:
            token = self.at(i) if i < end else ","
            if token == "," or (has_expressions and (token in SEPARATORS or token in ENDINGS)):
                if first < i and not ended and has_expressions:
                    self.expression(first, i, clause)
                elif first < i and not has_expressions:
                    self.item(first, i, clause)
                elif first < i and self.at(first - 1) == "as" and self.at(first) in FAMILIES:
                    self.add("type", None, first, i)
                first, ended = i + 1, token in ENDINGS

    def item(self, start, end, clause):
        """An item of FROM, a definition, an option or the like."""
        if self.at(start) != clause.split()[0]:
            self.add("item", clause, start, end)
        for i in self.outermost(start, end):
            token = self.at(i)
            in_from = clause in ("from", "join") and (i == start or self.at(i - 1) == "lateral")
            if token == "(":
                has_values = clause in ("values", "execute statement")
                inner = "arguments" if has_values else f"{clause} list"
                self.brackets(i, "window" if clause == "window" else "from" if in_from else inner)
            elif in_from and is_name(token) and self.at(i + 1) == "(":
                return self.expression(i, self.after(i + 1), clause)
            elif token in COLUMNS or (in_from and is_name(token) and self.at(i + 1) != "."):
                self.add("table", None, i, i + 1)
            elif token in FAMILIES and token not in COLUMN_FAMILIES:
                self.add("type", None, i, self.after(i + 1) if self.at(i + 1) == "(" else i + 1)
            elif token[-1] in "'\"" or token[0].isdigit():
                self.add("literal", (clause, token[-1] if token[-1] in "'\"" else 0), i, i + 1)
            elif token in COLUMN_FAMILIES:
                self.add("name", None, i, i + 1)

    def brackets(self, i, clause):
        start, end = i + 1, self.after(i) - 1
        if self.at(start) in QUERY_STARTS:
            return self.query(start, end)
        if clause == "window":
            names = {"rows": "frame", "range": "frame", "groups": "frame"}
            starts = {names.get(self.at(j), self.at(j)): j for j in self.outermost(start, end)}
            self.add_clauses("window", WINDOW, starts, end)
        self.clauses(start, end, clause)

    def call(self, i):
        """Returns the end of the call, and its family."""
        end = self.after(i + 1)
        self.add("function", self.at(i), i, i + 1)
        self.brackets(i + 1, "arguments")
        order = next((j for j in self.outermost(i + 2, end) if self.at(j) == "order"), end - 1)
        starts = {}
        while self.at(end) in AFTER_CALL:
            starts[self.at(end)] = end
            last = end + (2 if self.at(end) == "within" else 1)
            if self.at(last) == "(":
                self.brackets(last, "window" if self.at(end) == "over" else "arguments")
            end = self.after(last)
        known = self.functions.get(self.at(i), ())
        if starts or any(f.kind != "f" for f in known):
            self.add("clause", ("call", "distinct"), i + 2, i + 2 + (self.at(i + 2) == "distinct"))
            self.add("clause", ("call", "order"), order, self.after(i + 1) - 1)
            self.add_clauses("call", AFTER_CALL, starts, end)
        return end, known[0].result if known else None

    def operand(self, i):
        """Returns the end of the operand that starts here, its kind of span, and its family."""
        token, following = self.at(i), self.at(i + 1)
        if token in BRACKETS or (token in ("array", "row", "exists") and following in BRACKETS):
            bracket = i if token in BRACKETS else i + 1
            self.brackets(bracket, "arguments")
            listed = token == "[" or self.at(i - 1) in ("in", "any", "all", "some", "on", "sets",
                                                        "rollup", "cube")
            return (self.after(bracket), None if listed else "expression",
                    {"array": "array", "exists": "bool"}.get(token))
        if token in FAMILIES and following[-1] == "'":
            self.add("literal", (token, "'"), i + 1, i + 2)
            return i + 2, "expression", FAMILIES[token]
        if token[-1] == "'":
            self.add("literal", (self.at(i + 2) if following == "::" else "string", "'"), i, i + 1)
            return i + 1, "expression", "time" if re.match(r"'\d{4}-\d\d", token) else "text"
        if token[-1].isdigit() and not token.isidentifier() and token[0] != "$":
            return i + 1, "expression", "int" if token.isdigit() else "number"
        if token in ("null", "true", "false") or token[0] == "$":
            return (i + 1, None if self.at(i - 1) in ("is", "not") else "expression",
                    "bool" if token[0] in "tf" else None)
        if following == "(" and (is_name(token) or token in self.functions):
            end, family = self.call(i)
            return end, "expression", family
        if not is_name(token) or self.at(i - 1) in ("at", ".") or following in ("=>", "zone"):
            return i + 1, None, None
        while self.at(i + 1) == ".":
            i += 2
        return i + 1, "column", COLUMN_FAMILIES.get(self.at(i).strip('"'))

    def expression(self, start, end, clause):
        whole, count, i = None, 0, start
        if self.at(start - 2) == "extract" or self.at(start) in ("unbounded", "current", "*"):
            return
        while i < end:
            last, kind, family = self.operand(i)
            if kind is not None:
                self.add(kind, family, i, last)
            while self.at(last) == "::":
                first, last = last + 1, last + 2
                while self.at(last) in ("(", "[", "precision"):
                    last = self.after(last)
                family = family_of(" ".join(self.tokens[first:last]))
                self.add("type", family, first, last)
            whole = "bool" if self.at(i) in PREDICATES else whole or family
            count, i = count + (1 if last == self.after(i) else 2), last
        if {self.at(start), self.at(end - 1)} & NO_EXPRESSION or self.at(start + 1) == "sets":
            return
        if count > 1 and clause != "set" and self.at(end) not in ("between", "=>"):
            self.add("expression", whole, start, end)
        if clause == "select" and self.at(start - 1) in (",", clause) and self.at(end) != "between":
            self.add("target", None, start, end)
