# SPDX-License-Identifier: Apache-2.0
"""Compares what Prometheus and Tidemark have sent and recorded. README.md states the tolerances."""

import bisect
import dataclasses
import datetime
import itertools
from collections.abc import Iterable, Iterator
from typing import Any

from judge_script import FLAPPING, INTERVAL, STEP, WINDOW, Key, Span

TOLERANCE = 2.5 * INTERVAL
RATE_TOLERANCE = 1.2 * STEP / WINDOW  # Prometheus 2 includes the sample at the start of a range
OWN_LABELS = ("tidemark_database", "tidemark_cluster")

Message = dict[str, Any]
Samples = dict[float, float]


def key_of(alert: Message) -> Key:
    return alert["labels"]["alertname"], alert["labels"].get("host", "")


def common(labels: dict[str, str]) -> dict[str, str]:
    return {name: value for name, value in labels.items() if name not in OWN_LABELS}


def listed(message: Message, status: str = "firing") -> set[Key]:
    return {key_of(alert) for alert in message["alerts"] if alert["status"] == status}


def overlap(spans: Iterable[Span], other: Span) -> float:
    return sum(max(0, min(end, other[1]) - max(begin, other[0])) for begin, end in spans)


@dataclasses.dataclass
class Episode:
    """An alert from firing to resolving."""
    begin: float
    text: tuple[dict[str, str], dict[str, str]]
    end: float | None = None
    has_resumed: bool = False


class Inbox:
    """What a webhook has learned."""

    def __init__(self) -> None:
        self.episodes: dict[Key, dict[str, Episode]] = {}
        self.last: dict[str, Message] = {}  # by the name of the alert
        self.firing: set[Key] = set()

    def take(self, message: Message) -> None:
        self.last[message["groupLabels"]["alertname"]] = message
        self.firing = self.firing - listed(message, "resolved") | listed(message)
        for alert in message["alerts"]:
            begin, end = (datetime.datetime.fromisoformat(alert[name]).timestamp()
                          for name in ("startsAt", "endsAt"))
            episode = self.episodes.setdefault(key_of(alert), {}).setdefault(
                alert["startsAt"], Episode(begin, (common(alert["labels"]), alert["annotations"])))
            episode.has_resumed |= episode.end is not None and alert["status"] == "firing"
            episode.end = end if alert["status"] == "resolved" else None

    def last_listed(self, script: str) -> set[Key]:
        return {key for name in (f"{script}_hot", f"{script}_slow") if name in self.last
                for key in listed(self.last[name])}


def of_script(keys: Iterable[Key], script: str) -> set[Key]:
    return {key for key in keys if key[0].startswith(f"{script}_")}


def flapping(keys: Iterable[Key]) -> set[Key]:
    return {key for key in keys if key[1] in ("", *FLAPPING)}


def check_group(message: Message, firing: set[Key]) -> Iterator[str]:
    """'firing' has the alerts of the message's rule that the webhook now takes for firing."""
    name = message["groupLabels"]["alertname"]
    if firing and message["status"] != "firing":
        yield f"our webhook got the status resolved for {name}, while {len(firing)} alerts fire"
    elif len(firing - listed(message)) > message["truncatedAlerts"]:
        yield f"our webhook got a part of the group {name}"


def compare_messages(theirs: Message, ours: Message) -> Iterator[str]:
    """These are the last messages of a group, at the end of a round."""
    def facts(m: Message) -> dict[str, object]:
        return {"status": m["status"], "version": m["version"], "groupLabels": m["groupLabels"],
                "firing alerts": None if ours["truncatedAlerts"] else listed(m),
                "keys": m.keys() & theirs.keys(), "keys of an alert": set(m["alerts"][0])}

    for name, value in facts(theirs).items():
        if facts(ours)[name] != value:
            yield f"the last webhook message differs from Alertmanager's in: {name}"


@dataclasses.dataclass
class Record:
    """What one side has recorded for a script."""
    series: dict[str, Samples]  # by the name after the colon
    beats: list[float]  # when it has evaluated the alerts

    def runs(self) -> list[float]:
        """Those that have reached the last recording rule."""
        return sorted(self.series.get("rate", ()))

    def pauses(self) -> list[Span]:
        return [(a + INTERVAL, b) for a, b in itertools.pairwise(self.beats) if b > a + INTERVAL]


@dataclasses.dataclass
class Timeline:
    rounds: list[Span]
    unsure: list[Span]  # the two sides had different samples or rules, through no fault of theirs

    def round_at(self, at: float) -> Span:
        return next((r for r in self.rounds if at < r[1]), self.rounds[-1])

    def is_sure(self, at: float) -> bool:
        return not any(begin <= at <= end for begin, end in self.unsure)


def compare_episodes(key: Key, theirs: Inbox, ours: Inbox, timeline: Timeline,
                     pauses: list[Span]) -> Iterator[str]:
    def judged(inbox: Inbox) -> list[Episode]:
        """A sender that is late by accident makes the rate fall."""
        return [e for e in inbox.episodes.get(key, {}).values() if key[0].endswith("_hot")
                or not overlap(timeline.unsure, timeline.round_at(e.begin))]

    if len(judged(theirs)) != len(judged(ours)):
        yield f"{key} fired {len(judged(ours))} times, and {len(judged(theirs))} with Prometheus"
        return
    for a, b in zip(judged(theirs), judged(ours)):
        if b.has_resumed:
            yield f"{key} was reported as resolved, and then went on"
        if a.text != b.text:
            yield f"{key} has {b.text}, and {a.text} with Prometheus"
        for what, x, y in (("fired", a.begin, b.begin), ("resolved", a.end, b.end)):
            if x is None or y is None:
                if x != y:
                    yield f"{key} has resolved on one side only"
            elif abs(y - x) > TOLERANCE + overlap(pauses + timeline.unsure, timeline.round_at(x)):
                yield f"{key} {what} {y - x:+.1f} s from the time of Prometheus"


def neighbours(runs: list[float], at: float) -> list[float]:
    """Two runs before a time, and two after it. There are none if Prometheus has paused there."""
    i = bisect.bisect(runs, at)
    is_covered = 2 <= i <= len(runs) - 2 and runs[i] - runs[i - 1] < TOLERANCE
    return runs[i - 2:i + 2] if is_covered else []


def compare_series(theirs: Record, ours: Record, timeline: Timeline) -> tuple[int, list[str]]:
    """Returns how many of our runs were judged, and the findings."""
    runs = list(filter(timeline.is_sure, theirs.runs()))
    count, findings = 0, {}
    for at in filter(timeline.is_sure, ours.runs()):
        near = neighbours(runs, at)
        count += bool(near)
        for name in (theirs.series.keys() | ours.series.keys()) if near else ():
            value = ours.series.get(name, {}).get(at)
            allowed = [theirs.series.get(name, {}).get(run) for run in near]
            numbers = [n for n in allowed if n is not None]
            if value not in allowed and not (
                    name == "rate" and value is not None and numbers
                    and min(numbers) - RATE_TOLERANCE <= value <= max(numbers) + RATE_TOLERANCE):
                findings[name] = f"we recorded {name} = {value} at {at}, and Prometheus {allowed}"
    return count, list(findings.values())


def check_spacing(ours: Record) -> Iterator[str]:
    """The first run is at once. All later samples of an unchanged rule lie on one grid."""
    for a, b in itertools.pairwise(ours.runs()[1:]):
        if round((b - a) * 1000) % (INTERVAL * 1000):
            yield f"we recorded a sample at {b}, {b - a:.3f} s after the one before"


def check_outage(ours: Record, outage: Span, missed: int) -> Iterator[str]:
    due = int((outage[1] - outage[0]) / INTERVAL)
    done = sum(outage[0] <= at <= outage[1] for at in ours.runs())
    if done + missed < due:
        yield f"of {due} runs in an outage, we computed {done} and counted {missed} as missed"
