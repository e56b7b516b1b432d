# SPDX-License-Identifier: Apache-2.0
"""Counts the seeds in which two features have met in one table."""

import itertools

from model import KINDS

OF_TIME_SERIES = ["ended series", "cold parts", "history", "view", "late rows", "purge"]
OF_ALL = ["rule", "quota", "RESTORE", "neighbour", "rename", "swap", "drop", "created again",
          "conversion", "delete", "update", "SQL", "COPY", "line protocol", "JSON"]
FEATURES = [*KINDS, *OF_TIME_SERIES, *OF_ALL, "gRPC", "InfluxQL", "remote write", "PromQL"]


def features_of(kind_name):
    """Those that the seeds give a table of the kind."""
    kind, is_metrics = KINDS[kind_name], kind_name == "metrics"
    found = {kind_name, *OF_ALL, *OF_TIME_SERIES * kind.is_by_time,
             *["gRPC", "InfluxQL"] * kind.has_tags}
    return (found | {"remote write", "PromQL"}) - {"conversion", "swap"} if is_metrics else found


def pairs_of(sets):
    """Of features that are in one set."""
    return {pair for features in sets
            for pair in itertools.combinations(sorted(features, key=FEATURES.index), 2)}


POSSIBLE = pairs_of(map(features_of, KINDS))


def missing(counts):
    return sorted(pair for pair in POSSIBLE if not counts[pair])


def table(counts):
    def cell(pair):
        return (str(min(counts[pair], 999)) if counts[pair] else "!" if pair in POSSIBLE else ".")
    lines = ["The seeds in which two features met in one table (!: none; .: not expected):",
             " " * 22 + "".join(f"{number:4}" for number in range(1, len(FEATURES)))]
    for i, feature in list(enumerate(FEATURES))[len(KINDS):]:
        lines.append(f"{i + 1:2} {feature:19}"
                     + "".join(f"{cell((other, feature)):>4}" for other in FEATURES[:i]))
    lines.append(", ".join(f"{i + 1} {kind}" for i, kind in enumerate(KINDS)))
    return "\n".join(lines)
