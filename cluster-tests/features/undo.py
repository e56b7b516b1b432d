# SPDX-License-Identifier: Apache-2.0
"""RESTORE and its rule: after a success, everything that the source has is back, or the result says
what is not. Where it could store wrong rows, it changes nothing and names the safe statement."""

import itertools
import math
import os
import re

import restored
from audit import AS_THEY_WERE, DIFFERING
from changes import Delete, DropChunks, Expire, Truncate, Update, Write, note_announcements
from definitions import Drop, DropDatabase, begin_history
from model import floor, timestamp
from run import GAP, QUOTAS, OutsideModel, index_of
from step import Step, step

REFUSALS = ("55000", "42804", "42P07")
NO_CHECKPOINT, NO_RELATION = "42704", "42P01"
SINGLE_MISTAKES = (Drop, Truncate, Delete, DropChunks, Expire)  # which never need AS


@step
class Save(Step):
    """Makes a restore point or a backup."""
    label: str
    is_backup: bool = False

    weight = 1.5

    @classmethod
    def draw(cls, dice, db):
        dice.saved.append(f"s{dice.number()}")
        dice.unused = dice.saved[-1]
        return cls(dice.saved[-1], dice.chance(0.4))

    def fits(self, db):
        return any(table.rows for table in db.tables.values())

    def play(self, run):
        if self.is_backup:
            place = os.path.join(run.script.servers.backups, f"{run.name}-{self.label}")
            run.cluster.run("backup", place)
            clause = f" FROM BACKUP '{place}'"
        else:
            first = index_of(run.ask("SELECT pg_current_wal_lsn()::text"))
            run.ask("CHECKPOINT")
            last = index_of(run.ask(f"SELECT pg_create_restore_point('{self.label}')::text"))
            clause = " FROM CHECKPOINT " + str(run.cluster.wait("the restore point", lambda: max(
                (row[0] for row in run.ask("SHOW CHECKPOINTS").rows if first < row[0] <= last),
                default=None)))
        run.saved[self.label] = clause, len(run.journal)
        run.script.sent.append(f"-- it is read{clause}")


def contents(table):
    """All rows that the table has or counts."""
    return [row for holder in (table, *table.summaries()) for row in holder.rows] if table else []


def has_lost(before, after):
    if not after:
        return bool(contents(before))
    holders = [(before, after), (before.history, after.history)]
    if before.history and after.history and before.expired() and (
            after.history.excepted - before.history.excepted):
        return True
    return any(old and {(row.id, row.job, *row.values.items()) for row in old.rows}
               - {(row.id, row.job, *row.values.items()) for row in (new.rows if new else ())}
               for old, new in holders if old is before or before.expired())


def changes_of(entries, name, lineages):
    """Yields each entry that has changed a table of that name or lineage, and that table before
    and after it."""
    for entry in entries:
        for old_name, before in entry.before.tables.items():
            new_name, after = entry.after.find(before.lineage)
            if (old_name == name or before.lineage in lineages) and (
                    before != after or old_name != new_name):
                yield entry, before, after


def facts_of_repeat(first, second):
    """Whether the second RESTORE has changed only buckets of which the first had warned."""
    def has_warned(record):
        return not record["created"] and any(
            text.startswith(f'{record["restored"]} frozen buckets of "{record["relation"]}" differ')
            for text in first.warnings)
    changed = [record for record in second.records() if record["restored"] or record["created"]]
    return ["only differing buckets"] * all(map(has_warned, changed))


@step
class Restore(Step):
    """Without a table, it restores the database. Without a label, Tidemark chooses the source."""
    table: str | None = None
    label: str | None = None
    new: str | None = None  # the name after AS

    weight = 6

    @classmethod
    def draw(cls, dice, db):
        label = dice.maybe(0.25, dice.choice(dice.saved or [None]))
        label, dice.unused = dice.unused or label, None
        if dice.chance(0.2):
            return cls(None, label)
        return cls(dice.table(), label, dice.maybe(0.15, f"copy{dice.number()}"))

    def fits(self, db):
        return self.new not in db.tables

    def facts(self):
        return {"Restore", "of a table" if self.table else "of the database",
                "with FROM" if self.label else "without FROM", *["with AS"] * bool(self.new)}

    def play(self, run):
        if self.label and self.label not in run.saved:
            return
        clause, position = run.saved.get(self.label, ("", None))
        text = (f"RESTORE TABLE {self.table}" if self.table else f"RESTORE DATABASE {run.name}"
                ) + f" AS {self.new}" * bool(self.new) + clause
        run.facts |= {"from a backup"} if "BACKUP" in clause else set()
        has_checkpoint = self.check_checkpoints(run)
        prediction = run.client.sql(f"{text} DRY RUN")
        reply = run.sql(text, QUOTAS, may_fail=True)
        if "repeated at a quota" not in run.facts and (
                (prediction.rows, prediction.error) != (reply.rows, reply.error)
                or [text for text in prediction.warnings if GAP not in text] != reply.warnings):
            run.report("a wrong dry run", f"{prediction} before {reply}")
        if found := re.search(r"from checkpoint (\d+)", " ".join(reply.notices)):
            position = position if self.label else max(
                i for i, entry in enumerate(run.journal) if entry.index < int(found[1]))
            if not self.label and position in run.midways and (
                    int(found[1]) >= run.midways[position] or "of its own" in reply.error):
                raise OutsideModel("the model has no state between the two commits of a Race")
        if position is not None:
            Judge(run, self, reply, position).judge()
        elif not reply.error.startswith(NO_CHECKPOINT):
            run.fail("an error", reply.error or "RESTORE names no source", reply.error[:5])
        elif has_checkpoint:
            run.report("a kept checkpoint is not found", reply.error)
        if not reply.error:
            again = run.client.sql(text)
            if any(record["restored"] or record["created"] for record in again.records()) and (
                    re.findall(r"from checkpoint \d+", " ".join(again.notices))
                    == re.findall(r"from checkpoint \d+", " ".join(reply.notices))):
                run.fail("a second run restores more", again.rows, *facts_of_repeat(reply, again))

    def check_checkpoints(self, run):
        """Each large loss of the table must have kept one. Returns whether any has."""
        kept = [record["id"] for record in run.ask("SHOW CHECKPOINTS").records()
                if f"{run.name}." in (record["relations"] or "")]
        ends = dict(itertools.pairwise([*(entry.index for entry in run.journal), math.inf]))
        live, has_any = run.db.tables.get(self.table), False
        for entry, before, after in changes_of(run.journal, self.table, [live and live.lineage]):
            if not (has_lost(before, after) and entry.step.needs_checkpoint(before, after)):
                continue
            if any(entry.index < index <= ends[entry.index] for index in kept):
                has_any |= entry.before.tables.get(self.table) is before
            else:
                run.report("no checkpoint", f"for {entry.step}",
                           "with tags" if before.kind.has_tags else "without tags",
                           *(f"after {fact}" for fact in entry.step.facts()))
        return has_any

    def needs_checkpoint(self, before, after):
        return False


class Judge:
    """For one RESTORE, whose source is the state before the journal's entry at 'position'."""

    def __init__(self, run, statement, reply, position):
        self.run, self.statement, self.reply, self.position = run, statement, reply, position
        self.source, self.live = run.journal[position].before, run.before

    def pairs(self):
        """The name and the source of each table that should be restored."""
        name, new = self.statement.table, self.statement.new
        if not name:
            return [(self.live.find(table.lineage)[0] or old_name, table)
                    for old_name, table in self.source.tables.items()]
        live = self.live.tables.get(name)
        same, named = live and self.source.find(live.lineage)[1], self.source.tables.get(name)
        wants_named = new and named and (
            self.statement.label or not self.live.find(named.lineage)[0])
        table = named if wants_named else same or named
        if named and table is not named and not self.live.find(named.lineage)[0] and not (
                self.run.told([name], r"that had the name.*\bAS\b")):
            self.run.report("a dropped table is not reported", name)
        if named and table is not named and not self.statement.label:
            self.run.told([self.live.find(named.lineage)[0]], "was kept for the table that had")
        return [(new or name, table)] if table else []

    def judge(self):
        run, error, pairs = self.run, self.reply.error, self.pairs()
        names = [name for name, _ in pairs]
        self.explain_choice()
        if not pairs and error.startswith(NO_RELATION):
            return
        for name, source in pairs:
            live = self.live.tables.get(name)
            facts = self.facts_of(name, source, live) | (
                {"two tables for a name"} if names.count(name) > 1 else set())
            run.facts |= facts if self.statement.table else set()
            is_descendant = live and live.lineage == source.lineage
            refusal = f'cannot restore table "{name}": ' + "(?!the name)" * bool(is_descendant)
            if live and live.kind.duplicates == "add" and "other storage" in facts:
                run.told([name], "was dropped and added again")
            if error and (self.statement.table or run.told([name], refusal)):
                self.judge_refusal(name, source, facts)
                run.told(source.views, "cannot restore")
            elif names.count(name) > 1 and not is_descendant:
                run.fail("no refusal", f"{name} is the name of another old table", *facts)
            else:
                self.restore(name, source, live, facts)
        if error and not error.startswith(REFUSALS) and not pairs:
            run.fail("an error", error, error[:5])
        if not self.statement.table:
            self.judge_database()

    def facts_of(self, name, source, live):
        """How the live table differs from its source."""
        facts = {f"since {fact}" for entry, *_ in self.changes_since(name, source)
                 for fact in entry.step.facts()}
        if (named := self.source.tables.get(self.statement.table or name)) is not source:
            facts.add("swapped table" if named else "renamed table")
        if live and live.lineage != source.lineage:
            facts |= {"created again"} | ({"another kind"} if live.kind != source.kind else set())
        if facts & {"since Drop", "since DropDatabase"}:
            facts.add("dropped since")
        if facts & {"created again", "since rewrite", "since DropColumn", "dropped since"}:
            facts.add("other storage")
        if live and any(live.name_of(c.lineage) not in (None, old_name)
                        for old_name, c in source.columns.items()):
            facts.add("renamed column")
        if live and any(c.lineage == old.lineage and c.scale != old.scale
                        for c in live.columns.values() for old in source.columns.values()):
            facts.add("converted values")
        return facts | {"without a key" if source.kind.duplicates == "add" else "with a key"}

    def changes_since(self, name, source, skipped=0):
        live = self.live.tables.get(name)
        return list(changes_of(self.run.journal[self.position + skipped:], name,
                               [source.lineage, live and live.lineage]))

    def judge_refusal(self, name, source, facts):
        """The audit checks that nothing has changed."""
        error = self.reply.error
        self.run.sources.setdefault(name, ([], facts | {"refused"}))
        changes = self.changes_since(name, source)
        others = [entry.step for entry, before, after in changes
                  if not isinstance(entry.step, Write) or has_lost(before, after)]
        if isinstance(self.run.journal[self.position].step, Update) and not any(
                has_lost(before, after) for _, before, after in changes):
            others = []  # the source was kept for an update that assigned the present values
        if self.is_update_newest(name, source, changes):
            others = []
        if self.live.tables.get(name, source).columns != source.columns:
            others = []  # a RESTORE from another source has followed the drop
        if not error.startswith(REFUSALS) or not re.search(r"\bAS\b", error):
            self.run.report("an error", error, error[:5], *facts)
        elif self.statement.new or (len(others) == 1 and isinstance(others[0], SINGLE_MISTAKES)
                                    and "created again" not in facts):
            self.run.report("a needless refusal", error, source.kind_name, *facts)

    def is_update_newest(self, name, source, changes):
        """RESTORE TABLE refuses if its newest checkpoint was kept for an UPDATE. That holds also
        if the UPDATE has changed no value, and so is missing from 'changes'. A later small DELETE
        has no checkpoint, and the statement must say so."""
        first = self.run.journal[self.position]
        return (self.statement.table and not self.statement.label
                and isinstance(first.step, Update)
                and first.before.tables[first.step.table] is source
                and not any(isinstance(entry.step, SINGLE_MISTAKES)
                            and entry.step.needs_checkpoint(before, after)
                            for entry, before, after in changes)
                and self.reply.error.startswith("55000: the checkpoint precedes an update")
                and self.run.told([name], "^a later change has no checkpoint: .*delete"))

    def restore(self, name, source, live, facts):
        run = self.run
        taken = {view for view in source.views if run.db.owner_of(view) not in (None, name)}
        if self.statement.new:
            outcome = restored.exact_copy(source)
        elif live:
            outcome = restored.merged(source, live, taken)
        else:
            outcome = restored.created(source, taken)
            if run.db.find(source.lineage)[0]:  # it also lives under another name
                outcome.table.lineage = restored.new_id()
        if not outcome:
            run.fail("no refusal", f"the columns of {name} are ambiguous", *facts)
        if outcome.doubled:
            run.fail("doubled rows", f"{outcome.doubled} of {name}", *facts)
        table = run.db.tables[name] = outcome.table
        if run.db.levels and not live and table.kind.is_by_time and not (
                table.history or table.has_own_keep):
            table.has_own_keep = bool(self.statement.new)
            if not self.statement.new:
                begin_history(run, table, run.db.levels)
        run.sources[name] = [outcome.source], facts
        if not self.statement.new:
            self.check_later_rows(name, source)
            self.explain_moves(name, source, live)
        elif any(isinstance(entry.step, Expire)  # also of a table that was created again
                 for entry, *_ in self.changes_since(self.statement.table, source)):
            run.told(words="the copy lacks any rows that arrived under the shorter retention")
        if live and (live.has_sites, live.kind.constants) != (
                source.has_sites, source.kind.constants):
            raise OutsideModel("the model has no table with the fields of two kinds")
        run.note(table, "RESTORE")
        note_announcements(run, name)
        self.judge_counts(name, outcome, facts)
        self.check_gaps(name, outcome, facts)
        self.explain_warnings(name, live, outcome, taken)
        if not self.statement.label and not self.statement.new:
            self.judge_choice(name, source, table, facts)

    def check_later_rows(self, name, source):
        """After a shorter retention, RESTORE also reads the later checkpoints."""
        changes = self.changes_since(name, source)
        old_ids = {row.id for row in source.rows}
        if any(isinstance(entry.step, Expire) and {row.id for row in before.rows} - old_ids
               for entry, before, _ in changes):
            raise OutsideModel("the model does not know which later rows come back")

    def explain_moves(self, name, source, live):
        """A new row may be an updated copy of a missing one. In an ordinary table without a key,
        any column may tell the rows apart."""
        if not live or {row.id for row in live.rows} <= {row.id for row in source.rows}:
            return
        is_keyless = live.kind.duplicates == "add" and not live.kind.is_by_time
        if any(isinstance(entry.step, Update) and (is_keyless or entry.step.field == "job")
               for entry, *_ in self.changes_since(name, source)):
            self.run.told([name], "has a row twice if .* inserted it again")

    def judge_counts(self, name, outcome, facts):
        run = self.run
        counts = [record["restored"] for record in self.reply.records()
                  if record["relation"] == name]
        if counts != [len(outcome.added)] and not self.reply.error and (
                "repeated at a quota" not in run.facts):
            run.fail("other rows", f"{counts} rows of {name} are restored, and the model has"
                     f" {len(outcome.added)}", *facts,
                     "surplus rows" if sum(counts) > len(outcome.added) else "missing rows")
        if outcome.differing and not run.told([name], rf"\b{outcome.differing}\b.*\bAS\b"):
            run.report("differing rows are not reported", f"{outcome.differing} of {name}", *facts)
        if outcome.doubtful and not run.told([name], rf"\b{outcome.doubtful}\b"):
            run.report("doubtful rows are not reported", f"{outcome.doubtful} of {name}", *facts)

    def check_gaps(self, name, outcome, facts):
        """A bucket that an UPDATE has not reached comes back with its gap."""
        table = outcome.table
        if not outcome.stale or "changes" not in outcome.source.history.announced:
            return
        row, lineage = outcome.stale[0]
        start = floor(row.time, table.history.width)
        query = (f"SELECT sum({table.name_of(lineage)}) FROM {name}"
                 f" WHERE time >= '{timestamp(start)}'"
                 f" AND time < '{timestamp(start + table.history.width)}'"
                 + f" AND job = '{row.job}'" * table.kind.has_tags)
        if not self.run.ask(query).warnings:
            self.run.report("a gap is not restored", query, *facts)

    def explain_warnings(self, name, live, outcome, taken):
        run, table = self.run, outcome.table
        if outcome.source.history or outcome.source.has_own_keep:  # its retention outlasts history
            run.told([name], "keeps its longer one")
        if outcome.source.kind.duplicates == "fail" and len(
                {row.key for row in table.rows}) < len(table.rows):
            run.told(words="cannot restore constraint .* could not create unique index")
        if outcome.new_columns:
            run.told([name], "back, with nulls")
        run.told(taken, "cannot restore|another query")
        run.told([view for view, old in outcome.source.views.items()
                  if view in table.views and table.views[view].column != old.column],
                 "cannot take the old buckets")
        olds = outcome.source.named_summaries(name)
        lives = live.named_summaries(name) if live else {}
        for key, summary in table.named_summaries(name).items():
            is_short = False
            if any(row.time < summary.frozen_until for row in outcome.source.rows):
                is_short |= run.told([key], "stored but not counted")
            if live and key in olds and restored.clash(table, olds[key], lives.get(key, live)):
                is_short |= run.told([key], DIFFERING)
                if summary is table.history and run.told([key], DIFFERING):
                    restored.leave_enclosed(outcome, lives.get(key, live))
            if is_short and summary is table.history:
                summary.announced |= {"rows"}
            if live and key not in lives and any(r.time < summary.frozen_until for r in live.rows):
                run.told([key], AS_THEY_WERE)

    def explain_choice(self):
        """A warning of a later change, or of an earlier drop, needs one in the journal."""
        run = self.run
        if self.position in run.midways:
            # At the rate limit, the DELETE of a Race keeps the checkpoint before the UPDATE.
            name = run.journal[self.position].step.table
            run.told([name, self.live.find(self.source.tables[name].lineage)[0]],
                     "^a later change has no checkpoint: update")
        for entry in run.journal[self.position + 1:]:
            for name, table in entry.before.tables.items():
                if table != entry.after.tables.get(name) or name == getattr(
                        entry.step, "table", name):
                    run.told([name, self.live.find(table.lineage)[0], *table.views, run.name],
                             "^a later change")
        for entry in run.journal[:self.position]:
            before, after = ({name for key, table in db.tables.items()
                              for name in (key, *table.views)}
                             for db in (entry.before, entry.after))
            gone = {name for name, table in entry.before.tables.items()
                    if not entry.after.find(table.lineage)[0]}
            run.told(gone | before - after, "dropped before the checkpoint")

    def judge_choice(self, name, source, table, facts):
        """Without FROM, the user means the last loss."""
        present = {row.id for row in contents(table)}

        def is_lasting(entry, before, after):
            kept = present | {row.id for row in contents(after)}
            return not isinstance(entry.step, Write) and any(
                row.id not in kept for row in contents(before))
        later = [change for change in self.changes_since(name, source, 1) if is_lasting(*change)]
        names = [name, self.run.name, *(entry.before.find(before.lineage)[0]
                                        for entry, before, _ in later)]
        if later and not self.run.told(names, "later"):
            self.run.report("a later loss is not reported", f"{later[-1][0].step}", *facts)
        earlier = [(entry, before, after) for entry, before, after
                   in changes_of(self.run.journal[:self.position], name, [source.lineage])
                   if entry.before.tables.get(name) is before or is_lasting(entry, before, after)]
        undone = self.run.journal[self.position].step
        is_truncated = isinstance(undone, Truncate) and self.source.tables[undone.table] is source
        was_empty = not source.rows and not (source.history and source.history.rows)
        if self.statement.table and is_truncated and was_empty and any(
                is_lasting(*change) and self.offers_checkpoint_of(change[0]) for change in earlier):
            self.run.report("the truncation of an empty table hides a loss", name, *facts)
        if self.statement.table and not contents(source) and any(
                after is None and is_lasting(entry, before, after)
                and not (self.undoes_loss_of_database() and self.offers_checkpoint_of(entry))
                for entry, before, after in earlier[-1:]):
            self.run.report("an empty table is preferred to a dropped one", name, *facts)

    def undoes_loss_of_database(self):
        """DROP DATABASE is one change, which counts for each table if any has lost rows."""
        return isinstance(self.run.journal[self.position].step, DropDatabase) and any(
            map(contents, self.source.tables.values()))

    def offers_checkpoint_of(self, entry):
        end = min(later.index for later in self.run.journal if later.index > entry.index)
        return any(entry.index < int(index) <= end for notice in self.reply.notices
                   for index in re.findall(r"\d+", notice.partition("with one of:")[2]))

    def judge_database(self):
        run = self.run
        run.told([rule for rule, query in self.source.rules.items()
                  if run.db.rules.get(rule, query) != query], "differs from the source")
        run.db.rules = self.source.rules | run.db.rules
        if self.source.levels or run.db.levels:
            run.told([run.name], "keeps its present one")
            run.told(words=f"get their history back.* ALTER DATABASE {run.name} KEEP")
        if self.source.levels and not run.db.levels and not self.live.tables:
            run.db.levels = self.source.levels
        for entry in reversed(run.journal[:self.position + 1] if not self.statement.label else []):
            if not isinstance(entry.step, Drop):
                break
            name, dropped = entry.step.table, entry.before.tables[entry.step.table]
            is_back = name in run.db.tables or run.db.find(dropped.lineage)[0]
            if not is_back and contents(dropped) and not run.told([name]):
                run.report("a dropped table is not reported", name)
