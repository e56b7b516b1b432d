# SPDX-License-Identifier: Apache-2.0
"""Makes random templates, whose types mostly fit. They avoid the differences from Prometheus that
docs/reference/alert-templates.md lists, and what its release 2.42 lacks."""

import json
import random

TEXTS = ["", "a", "db-1.example.org:9100", "[::1]:80", "10.0.0.1:80", "x.y:", "a:b:c", "[a.b]:1",
         "two words_and-é", "<a href='x'>&\"=</a>", "ÄÖ ü", "}} {", "a\tb\n\\", "12.5", "api",
         "\u00a0\u2028\x7f"]
FLOATS = ["0.0", "1.0", "-2.5", "0.5", "90.0", "1e3", "1023.9", "999.96", "1e21", "1e-5", ".25",
          "59.9999", "3600.", "100000.0", "1_000.5", "0x1p-2", "86461.7", "123456789.125"]
INTEGERS = ["0", "1", "2", "3", "-7", "+4", "1000000", "0x1F", "017", "0b11", "1_0", "'a'", "'\\n'"]
PATTERNS = ["a", "^a", "(.*):(\\d+)", "[a-z]+", "x*", "(?i)Ä|API", "(?P<w>\\w+)\\.", "\\b", "",
            ".$", "(a)|(b)", "(", "\\s+?"]
REPLACEMENTS = ["", "-", "$1", "${1}x", "$1x", "<$0>", "$$", "$w", "$2$", "${"]
QUERIES = ["sort(other)", "sort_desc(m > 1)", "sum(other)", "none", "1 + 1", "other{k='b'}", "bad(",
           "topk(1, other)"]
LAYOUTS = ["2006-01-02T15:04:05Z07:00", "Mon Jan _2 3:04PM MST", "Monday, 02 January 06 -0700",
           "15:04:05.000 .999 002 __2", "1/2 4 5 pm Month _2006 -07:00"]
NAMES = ["job", "instance", "note", "absent", "__name__", "k"]
TYPES = ["text", "float", "integer", "truth", "labels", "vector", "sample"]


class Maker:
    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.variables: list[tuple[str, str]] = []
        self.dot = "alert"

    def pick(self, choices: list[str]) -> str:
        return self.random.choice(choices)

    def quoted(self, choices: list[str]) -> str:
        text = self.pick(choices)
        return f"`{text}`" if self.random.random() < 0.3 else json.dumps(text, ensure_ascii=False)

    def leaf(self, kind: str) -> str:
        name = self.pick(NAMES)
        choices = {"text": [self.quoted(TEXTS), f"$labels.{name}", f"$.Labels.{name}",
                            "$labels.note", "$externalLabels.a", "$externalURL"],
                   "float": [self.pick(FLOATS), "$value", "$.Value"],
                   "integer": [self.pick(INTEGERS)], "truth": ["true", "false"],
                   "labels": ["$labels", "$.Labels", "$externalLabels"],
                   "vector": [f"(query {self.quoted(QUERIES)})"],
                   "sample": ['(first (query "sort(other)"))']}[kind]
        choices += 2 * [name for name, its_kind in self.variables if its_kind == kind]
        if self.dot in ("alert", "sample"):
            choices += {"text": [f".Labels.{name}"], "float": [".Value"]}.get(kind, [])
        return self.pick(choices + 3 * ["."] * (self.dot == kind))

    def operand(self, kind: str, depth: int) -> str:
        if depth <= 0 or self.random.random() < 0.5:
            return self.leaf(kind)
        return f"({self.pipeline(kind, depth - 1)})"

    def printf(self, depth: int) -> list[str]:
        verbs, operands = "", []
        for _ in range(self.random.randint(1, 3)):
            kind, letters = self.random.choice([("text", "svqxX"), ("float", "feEgGvT"),
                                                ("integer", "dxXobv"), ("truth", "tvd"),
                                                ("labels", "vsq")])
            verbs += ("%" + self.pick(["", "", "-", "+", "0", " ", "+0"]) + self.pick(["", "", "7"])
                      + self.pick(["", "", ".0", ".2", ".12"]) + self.pick(list(letters))
                      + self.pick(["", " ", "%%"]))
            operands.append(self.operand(kind, depth))
        operands = operands + ["1"] if self.random.random() < 0.05 else operands
        return ["printf", f'"{verbs}{self.pick(18 * [""] + ["%s", "%[1]v"])}"', *operands]

    def command(self, kind: str, depth: int) -> list[str]:
        """A word that names a type stands for an operand of that type."""
        same = self.pick(["text", "float", "integer"])
        mixed = [self.pick(TYPES[:5]) for _ in range(3)]
        name = self.quoted(NAMES)
        forms = {
            "text": [
                [self.pick(["toUpper", "toLower", "title", "stripPort", "stripDomain", "graphLink",
                            "tableLink", "html", "js", "urlquery"]), "text"],
                [self.pick(["humanize", "humanize1024", "humanizeDuration", "humanizePercentage"]),
                 self.pick(["float", "float", "integer", '"1234.5"'])],
                ["humanizeTimestamp", self.pick(["$value", "1.0019", "-5.5", "1700000000"])],
                [f"(toTime {self.pick(['1700000000.12', '951782400', '-1'])}).Format",
                 self.quoted(LAYOUTS)],
                ["reReplaceAll", self.quoted(PATTERNS), self.quoted(REPLACEMENTS), "text"],
                [self.pick(["print", "println", "html"]), *mixed], ["printf"],
                ["index", "labels", name], ["label", name, "sample"], ["strvalue", "sample"],
                ["slice", "$labels.job", "1", self.pick(["2", "3", "9"])],
                [self.pick(["and", "or"]), "text", "text"],
                [f"(args 1 {self.leaf('text')}).arg1"]],
            "float": [["value", "sample"], ["or", "float", "float"],
                      ["parseDuration", self.quoted(["1h30m", "5ms", "0", "x"])],
                      [f"({self.leaf('sample')}).Value"]],
            "integer": [["len", self.pick(["text", "labels", "vector"])],
                        ["and", "integer", "integer"]],
            "truth": [[self.pick(["eq", "ne", "lt", "le", "gt", "ge"]), same, same],
                      ["eq", same, same, same], ["not", mixed[0]], ["ne", "truth", "truth"],
                      [self.pick(["eq", "gt"]), same, self.pick([same, same, "float", "text"])],
                      ["match", self.quoted(PATTERNS), "text"],
                      [self.pick(["and", "or"]), "truth", "truth", "truth"]],
            "labels": [[f"({self.leaf('sample')}).Labels"]],
            "vector": [["query", self.quoted(QUERIES)], ["slice", "vector", "1"],
                       ["sortByLabel", name, '(query "sort_desc(other)")']],
            "sample": [["first", "vector"], ["index", "vector", self.pick(["0", "0", "1"])]]}[kind]
        words = self.random.choice(forms)
        if words == ["printf"]:
            return self.printf(depth)
        return words[:1] + [self.operand(w, depth) if w in TYPES else w for w in words[1:]]

    def pipeline(self, kind: str, depth: int = 2) -> str:
        if self.random.random() < 0.2:
            return self.leaf(kind)
        words = self.command(kind, depth)
        if len(words) > 1 and self.random.random() < 0.4:
            return words[-1] + self.pick([" | ", "|"]) + " ".join(words[:-1])
        return " ".join(words)

    def action(self, inside: str) -> str:
        return ("{{" + self.pick(["", " ", " ", "- ", "\n "]) + inside
                + self.pick(["", " ", " ", " -"]) + "}}")

    def body(self, depth: int, dot: str, in_range: bool, *more: tuple[str, str]) -> str:
        outer = self.variables, self.dot
        self.variables, self.dot = self.variables + list(more), dot
        text = "".join(self.node(depth, in_range) for _ in range(self.random.randint(1, 3)))
        self.variables, self.dot = outer
        return text

    def block(self, depth: int, in_range: bool) -> str:
        word, kind = self.pick(["if", "if", "with", "range"]), self.pick(TYPES + 3 * ["truth"])
        if word == "range":
            kind = self.pick(["labels", "vector"])
            key, item = ("text", "text") if kind == "labels" else ("integer", "sample")
            names = [(f"$k{depth}", key), (f"$i{depth}", item)][self.random.randint(0, 2):]
            start = ", ".join(name for name, _ in names) + " := " if names else ""
            text = self.action(f"range {start}{self.pipeline(kind)}")
            text += self.body(depth - 1, item, True, *names)
        else:
            text = self.action(f"{word} {self.pipeline(kind)}")
            text += self.body(depth - 1, kind if word == "with" else self.dot, in_range)
        while word == "if" and self.random.random() < 0.3:
            text += self.action(f"else if {self.pipeline('truth')}")
            text += self.body(depth - 1, self.dot, in_range)
        if self.random.random() < 0.5:
            text += self.action("else")
            text += self.body(depth - 1, self.dot, in_range and word != "range")
        return text + self.action("end")

    def node(self, depth: int, in_range: bool) -> str:
        chance, kind = self.random.random(), self.pick(TYPES[:5] + 4 * ["text"])
        if chance < 0.15:
            return self.pick([" ", "x", " y\n", "} ", "{{/* }} \" */}}", " {{- /* c */ -}} "])
        if chance < 0.25:
            text = self.action(f"$v{len(self.variables)} := {self.pipeline(kind)}")
            self.variables.append((f"$v{len(self.variables)}", kind))
            return text
        if chance < 0.3 and self.variables:
            name, kind = self.random.choice(self.variables)
            return self.action(f"{name} = {self.pipeline(kind)}")
        if chance < 0.37 and in_range:
            return (self.action(f"if {self.pipeline('truth')}")
                    + self.action(self.pick(["break", "continue"])) + self.action("end"))
        if chance < 0.6 and depth > 0:
            return self.block(depth, in_range)
        return self.action(self.pipeline(kind))

    def template(self) -> str:
        text = self.body(2, "alert", False)
        if self.random.random() < 0.1:
            text = self.pick(['{{ define "t" }}<{{ . }}{{ $ }}>{{ end }}',
                              '{{ block "t" $value }}[{{ . }}]{{ end }}']) + text
            text += self.action('template "t" ' + self.pick(["", ".", "args 1 $labels"]))
        return text

    def damaged(self) -> str:
        """A template that lacks a word or a sign, or has one too many."""
        text = self.template()
        at = self.random.randrange(len(text))
        if self.random.random() < 0.5:
            return text[:at] + text[at + 1:]
        return text[:at] + self.pick(["{{ end }}", "{{ else }}", "{{ if 1 }}", "{{ break }}", " x ",
                                      "(", ")", "|", '"', "$", ",", " "]) + text[at:]
