# SPDX-License-Identifier: Apache-2.0
"""The faults that Tidemark is known to have. Remove an entry together with its fault.

An entry excuses a finding of its kind that has all of its facts, and no other finding. A failure
prints both. Give the fewest findings an excuse: name the step, and the state that the fault leaves.
'features.py --prove' shows that the test finds each fault when its entry is off.
"""

import typing


class Fault(typing.NamedTuple):
    name: str
    case: str  # in the reports on release 0.5.0, or NEW
    description: str
    kind: str | tuple
    facts: set

    def excuses(self, finding):
        kinds = [self.kind] if isinstance(self.kind, str) else self.kind
        return finding.kind in kinds and self.facts <= finding.facts


NEW = "new"

FAULTS: list[Fault] = [
    Fault("late-match", NEW,
          "RESTORE compares the buckets before it copies the rows. It warns of a live bucket that"
          " counts only some of the source's rows, and a second run then copies the old bucket.",
          "a second run restores more", {"only differing buckets", "since DropHistory"}),
    Fault("deleted-buckets", NEW,
          "Warnings of frozen buckets go by the time ranges of parts. Deleted buckets therefore"
          " still cause them until their part is rewritten, or while it is cold. Needs --paired.",
          "the paired runs differ", {"equal rows", "of frozen buckets", "with a delete"}),
    Fault("late-dump", NEW,
          "The rows of a dump are late rows where the table has frozen their times itself. If their"
          " loaded bucket counts further rows, history takes them for possible repeats."
          " Without primary tags, it can count them twice, and queries warn.",
          "a needless warning", {"LoadDump", "a late split bucket"}),
]
