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
HISTORY, VIEW = "a wrong bucket of history", "a wrong bucket of view"
WRONG_TABLE = ("other rows", "other columns", "other relations")

FAULTS = [
    # --- undo ---
    Fault("no-dry-run", NEW, "RESTORE has no DRY RUN.", "no dry run", set()),
    Fault("differing", "storage 7, first-week 2", "Rows with other values count as present.",
          "differing rows are not reported", set()),
    Fault("doubled", "storage 6", "An updated row of a table without a key is doubled in silence.",
          "doubled rows are not reported", set()),
    Fault("doubled-hypertable", "storage 6", "After a dropped column, RESTORE doubles such rows.",
          "other rows", {"Restore", "without a key", "since DropColumn", "surplus rows"}),
    Fault("old-unit", "storage 5", "Restored rows miss a conversion with USING.",
          "other rows", {"Restore", "converted values"}),
    Fault("old-unit-history", "storage 5", "The same for restored history.",
          HISTORY, {"Restore", "converted values", "frozen", "unexplained"}),
    Fault("other-column", "storage 5", "After a rewrite, RESTORE loses track of renamed columns.",
          WRONG_TABLE, {"Restore", "renamed column", "other storage"}),
    Fault("other-column-history", "storage 5", "From a backup, it swaps their history.",
          HISTORY, {"Restore", "renamed column", "from a backup", "frozen", "unexplained"}),
    Fault("measures", "storage 3", "RESTORE does not fill the measures that a live bucket lacks.",
          HISTORY, {"Restore", "frozen", "a blank column"}),
    Fault("live-history", "storage 1", "RESTORE freezes live buckets, and discards their rows.",
          HISTORY, {"Restore", "not frozen before", "frozen", "as in the source"}),
    Fault("live-view", "storage 1", "The same for a view.",
          VIEW, {"Restore", "not frozen before", "frozen", "as in the source"}),
    Fault("half-bucket", "storage 1", "Of two frozen buckets, the larger replaces the other.",
          HISTORY, {"Restore", "frozen before", "as in the source"}),
    Fault("half-bucket-view", "storage 1", "A frozen view lacks restored rows in silence.",
          VIEW, {"Restore", "frozen before", "lacks rows"}),
    Fault("old-bucket-view", "storage 1", "A frozen view takes the source's bucket unmerged.",
          VIEW, {"Restore", "frozen before", "as in the source"}),
    Fault("refusal-adds-column", NEW, "A refused RESTORE has already added a dropped column.",
          "other columns", {"Restore", "refused", "says: back with nulls"}),
    Fault("other-table", "storage 4", "After a swap of names, RESTORE reads the other table.",
          (*WRONG_TABLE, HISTORY, VIEW, "no refusal", "a needless warning"),
          {"Restore", "swapped table"}),
    Fault("mixed-tables", "storage 4", "RESTORE DATABASE puts two old tables into one.",
          (*WRONG_TABLE, "no refusal"), {"Restore", "two tables for a name"}),
    Fault("restored-twice", NEW, "A table that was restored and renamed comes back a second time.",
          (*WRONG_TABLE, HISTORY, "a needless warning"),
          {"Restore", "renamed table", "dropped since"}),
    Fault("backup-by-name", "storage 4", "RESTORE from a backup misses a renamed table.",
          (*WRONG_TABLE, "a needless warning"), {"Restore", "renamed table", "from a backup"}),
    Fault("renamed-missing", "storage 4", "RESTORE TABLE may not find it under its new name.",
          "an error", {"Restore", "42P01", "renamed table", "with FROM"}),
    Fault("view-by-name", NEW, "A restored view reads the table that has the old name now.",
          VIEW, {"Restore", "renamed table", "unexplained"}),
    Fault("view-by-name-empty", NEW, "The same if that table has no such rows.",
          VIEW, {"Restore", "renamed table", "since DropView", "empty"}),
    Fault("later-columns", NEW, "Views are refused for the columns of a later checkpoint.",
          "a needless warning", {"Restore", "says: cannot restore materialized",
                                 "says: has another type"}),
    Fault("refusal-adds-view", NEW, "RESTORE DATABASE refuses a table, but creates its views.",
          "other relations", {"Restore", "refused", "surplus views"}),
    Fault("repeated-copy", NEW, "RESTORE AS that a quota has stopped is refused when repeated.",
          "a needless refusal", {"Restore", "with AS", "repeated at a quota"}),
    Fault("keyless-refusal", NEW, "A table without a key needs AS after one loss and new rows.",
          "a needless refusal", {"Restore", "keyless ordinary"}),
]
