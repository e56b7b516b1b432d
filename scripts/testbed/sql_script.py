# SPDX-License-Identifier: Apache-2.0
"""Parses and plays SQL scripts. query/sql/test/scripts/README.md describes the format."""

import dataclasses
import difflib
import re
from collections.abc import Iterator

from testbed.script_servers import Mismatch, Outcome, Server

ARROW = re.compile(r"\s*==>\s*")
KEYWORD = re.compile(r"((?:NO )?(?:ERROR|WARNING|NOTICE|MATCH)|NO ROWS|TYPES|TAG|BLOCKS|UNORDERED"
                     r"|MAY WARN|SAVE|SAME|\?)(?: (.*))?", re.DOTALL)
FLAGS = re.DOTALL | re.MULTILINE  # of the patterns in expectations
UNITS_MS = {"millisecond": 1, "second": 1000, "minute": 60000, "hour": 3600000, "day": 86400000}


@dataclasses.dataclass
class Line:
    number: int
    text: str
    below: list["Line"]  # the lines that are indented further

    def whole(self) -> str:
        return " ".join([self.text, *(line.whole() for line in self.below)])

    def last(self) -> "Line":
        return self.below[-1].last() if self.below else self


def parse(text: str) -> list[Line]:
    top = Line(0, "", [])
    path = [(-1, top)]
    for number, raw in enumerate(text.split("\n"), 1):
        if raw.strip() and not raw.lstrip().startswith("--"):
            depth, line = len(raw) - len(raw.lstrip()), Line(number, raw.strip(), [])
            while path[-1][0] >= depth:
                path.pop()
            path[-1][1].below.append(line)
            path.append((depth, line))
    return top.below


def cases(lines: list[Line]) -> Iterator[tuple[str, list[Line]]]:
    """The name and the lines of each case, which begin with those before the first case."""
    starts = [i for i, line in enumerate(lines) if line.text.startswith("\\case ")]
    if not starts:
        yield "", lines
    for start, end in zip(starts, [*starts[1:], len(lines)]):
        yield lines[start].whole().removeprefix("\\case "), lines[:starts[0]] + lines[start + 1:end]


def is_portable(lines: list[Line]) -> bool:
    return all(line.text != "\\only tidemark" for line in lines)


def show(value: str | None) -> str:
    """Quotes a value that could be taken for something else, so no two rows look alike."""
    if value is None:
        return "NULL"
    if not KEYWORD.fullmatch(value) and not re.search(
            r"^(NULL|)$|^['\s]|\s$|[|\x00-\x1f]|==>|;;|\$\{", value):
        return value
    value = value.replace("\\", "\\\\").replace("'", "''").replace("\n", "\\n")
    return "'" + re.sub(r"[\x00-\x1f]|(?<===)>|(?<=;);|(?<=\$)\{",
                        lambda found: f"\\x{ord(found[0]):02x}", value) + "'"


def rows_of(outcome: Outcome) -> list[str]:
    return ["|".join(map(show, row)) or "()" for row in outcome.rows]


def reports_of(outcome: Outcome, severity: str) -> list[str]:
    return [text.partition(" ")[2].strip() for text in outcome.reports if text.startswith(severity)]


def answer_of(outcome: Outcome) -> list[str]:
    """The expectations that a recording writes."""
    states = [" ".join(text.split()[:2]) for text in outcome.reports if text[0] in "EW"]
    if outcome.blocks:
        return ["BLOCKS"]
    if reports_of(outcome, "ERROR"):
        return states
    result = [f"TYPES {', '.join(outcome.types)}", *(rows_of(outcome) or ["NO ROWS"])]
    return (result if outcome.types else []) + [f"TAG {tag}" for tag in outcome.tags] + states


def compare(what: str, wanted: list[str], got: list[str]) -> None:
    if wanted != got:
        lines = list(difflib.unified_diff(wanted, got, lineterm="", n=2))[2:40]
        raise Mismatch("\n".join([f"other {what} (- expected, + actual):", *lines]))


def check_texts(kind: str, texts: list[str], wanted: dict[str, list[str]]) -> dict[str, str]:
    """Returns the named groups of the patterns."""
    groups = {}
    for pattern in wanted.get(kind, []):
        search = rf"\A{pattern[:5]}.*(?:{pattern[6:]})" if kind == "ERROR" else pattern
        matches = [found for text in texts if (found := re.search(search, text, FLAGS))]
        if not matches:
            raise Mismatch(f"expected {kind} {pattern}\nactual: " + ("\n".join(texts) or "none"))
        groups.update(matches[0].groupdict(""))
    for pattern in wanted.get(f"NO {kind}", []):
        for text in texts:
            if re.search(pattern, text, FLAGS):
                raise Mismatch(f"unexpected {kind} {text}")
    return groups


class Player:
    """Plays one case. 'recorded' takes the answers for "==> ?" by line; None forbids that form."""

    def __init__(self, server: Server, recorded: dict[int, list[str]] | None) -> None:
        self.server, self.recorded = server, recorded
        self.values: dict[str, str] = {}
        self.saved: dict[str, list[str]] = {}
        self.macros: dict[str, tuple[list[str], list[Line]]] = {}
        self.counts_reports = False
        self.connected = {"main": True}
        self.blocked: dict[str, list[tuple[Line, str]]] = {}
        self.trail: list[tuple[Line, str]] = []  # the running step, after the calls that led to it

    def play_case(self, lines: list[Line]) -> None:
        self.play(lines, [])
        for self.trail in self.blocked.values():
            raise Mismatch("no \\await follows this blocked statement")

    def expand(self, text: str) -> str:
        def value(found: re.Match[str]) -> str:
            if found[1] not in self.values:
                raise Mismatch(f"{found[0]} is not set")
            return self.values[found[1]]
        return re.sub(r"\$\{(\w+)\}", value, text)

    def play(self, lines: list[Line], added: list[str]) -> None:
        """'added' has further expectations for the last step."""
        for line in lines:
            self.trail.append((line, line.text))
            extra = added if line is lines[-1] else []
            if found := re.fullmatch(r"\\define (\w+) ?(.*)", line.text):
                self.macros[found[1]] = found[2].split(" | ") if found[2] else [], line.below
            elif found := re.fullmatch(r"\\set (\w+) (.*)", line.whole()):
                self.values[found[1]] = self.expand(found[2])
            elif found := re.fullmatch(r"\\for (\w+) in (.*)", line.text):
                for value in found[2].split(" | "):
                    self.trail[-1] = line, f"{found[1]} = {value}"
                    self.play_with({found[1]: self.expand(value)}, line.below, extra)
            else:
                self.play_line(line, extra)
            self.trail.pop()

    def play_with(self, values: dict[str, str], lines: list[Line], added: list[str]) -> None:
        if not lines:
            raise Mismatch("the block has no indented lines")
        outer = {name: self.values[name] for name in values if name in self.values}
        self.values.update(values)
        self.play(lines, added)
        self.values = {k: v for k, v in self.values.items() if k not in values} | outer

    def play_line(self, line: Line, added: list[str]) -> None:
        parts = line.whole().split(" ;; ")
        for i, part in enumerate(parts, 1):
            extra = added if i == len(parts) else []
            head, *wanted = ARROW.split(part)
            name, _, rest = head.partition(" ")
            if name[:1] == "\\" and name[1:] in self.macros:
                names, body = self.macros[name[1:]]
                arguments = rest.split(" | ") if rest else []
                if len(arguments) != len(names):
                    raise Mismatch(f"{name} takes {len(names)} arguments")
                self.trail[-1] = line, part
                self.play_with(dict(zip(names, map(self.expand, arguments))), body,
                               [*map(self.expand, wanted), *extra])
            elif (text := self.expand(part)) != part:  # a value may hold steps or a call
                self.play_line(Line(line.last().number, text, []), extra)
            else:
                self.trail[-1] = self.trail[-1][0], head
                self.step(head, wanted + extra, line.last().number)

    def step(self, text: str, expectations: list[str], number: int) -> None:
        wanted: dict[str, list[str]] = {}
        for item in expectations:
            found = KEYWORD.fullmatch(item)
            kind, rest = (found[1], found[2] or "") if found else ("row", item)
            wanted.setdefault(kind, []).append(rest)
        outcome = self.run(text, "BLOCKS" in wanted)
        if "?" not in wanted:
            self.check(outcome, wanted)
        elif self.recorded is None:
            raise Mismatch("not recorded yet: " + " ==> ".join(answer_of(outcome)))
        else:
            answer = answer_of(outcome)
            compare("answer than before", self.recorded.setdefault(number, answer), answer)

    def run(self, text: str, stops_at_lock: bool) -> Outcome:
        if found := re.fullmatch(r"\\connect (\w+)(?: as (\S+))?(?: to (\S+))?", text):
            return self.connect(found[1], found[2] or "tester", found[3] or "d")
        if found := re.fullmatch(r"\\await (\w+)", text):
            if self.blocked.pop(found[1], None) is None:
                raise Mismatch(f"{found[1]} has no blocked statement")
            return self.wait(found[1], stops_at_lock)
        if found := re.fullmatch(rf"\\advance (\d+) ({'|'.join(UNITS_MS)})s?", text):
            return self.server.control("advance", str(int(found[1]) * UNITS_MS[found[2]]))
        if text == "\\replace":
            self.connected = {"main": True}
        if text in ("\\refresh", "\\expire", "\\backup", "\\replace"):
            return self.server.control(text[1:], "")
        if text in ("\\only tidemark", "\\count reports"):
            self.counts_reports |= text == "\\count reports"
            return Outcome()
        if text.startswith("\\") or not text:
            raise Mismatch("this is neither a statement nor a known command")
        found = re.fullmatch(r"([a-z]\w*): (.*)", text)
        name, text = (found[1], found[2]) if found else ("main", text)
        if name not in self.connected:
            self.check(self.connect(name, "tester", "d"), {})
        if name in self.blocked or not self.connected[name]:
            raise Mismatch(f"{name} is blocked, or its login has failed")
        self.server.send(name, text)
        return self.wait(name, stops_at_lock)

    def connect(self, name: str, user: str, database: str) -> Outcome:
        self.blocked.pop(name, None)
        outcome = self.server.connect(name, user, database)
        self.connected[name] = not reports_of(outcome, "ERROR")
        return outcome

    def wait(self, name: str, stops_at_lock: bool) -> Outcome:
        outcome = self.server.wait(name, stops_at_lock)
        if outcome.blocks:
            self.blocked[name] = self.trail.copy()
        return outcome

    def check(self, outcome: Outcome, wanted: dict[str, list[str]]) -> None:
        if outcome.blocks != ("BLOCKS" in wanted):
            raise Mismatch("the statement blocks" if outcome.blocks else
                           "the statement does not block: " + " ==> ".join(answer_of(outcome)))
        if not all(re.match(r"[0-9A-Z]{5}( |$)", text) for text in wanted.get("ERROR", [])):
            raise Mismatch("ERROR needs a SQLSTATE")
        counts = self.counts_reports and bool(wanted.keys() - {"MAY WARN"})
        if "ERROR" not in wanted:
            wanted["NO ERROR"] = [""]
        if not wanted.keys() & {"ERROR", "WARNING", "NO WARNING", "MAY WARN", "SAVE", "SAME"}:
            wanted["NO WARNING"] = [""]
        for severity in "ERROR", "WARNING", "NOTICE":
            reports = reports_of(outcome, severity)
            self.values |= check_texts(severity, reports, wanted)
            if counts and len(reports) != len(wanted.get(severity, [])):
                compare(f"number of {severity}", wanted.get(severity, []), reports)
        rows, wanted_rows = rows_of(outcome), wanted.get("row", [])
        if "UNORDERED" in wanted:
            rows, wanted_rows = sorted(rows), sorted(wanted_rows)
        if wanted_rows or "NO ROWS" in wanted:
            compare("rows", wanted_rows, rows)
        self.values |= check_texts("MATCH", ["\n".join(rows)], wanted)
        types = ", ".join(outcome.types)
        compare("types", wanted.get("TYPES", [types]), [types])
        compare("tags", wanted.get("TAG", outcome.tags), outcome.tags)
        whole = [types, *rows, *reports_of(outcome, "WARNING")]
        for name in wanted.get("SAME", []):
            compare(f"outcome than {name}", self.saved.get(name, ["nothing is saved"]), whole)
        for name in wanted.get("SAVE", []):
            self.saved[name], self.values[name] = whole, "\n".join(rows)
