# SPDX-License-Identifier: Apache-2.0
"""After each change, another node must show the model's rows, history and views.

A step makes its ideal change in the model, which reaches every summary. Where a frozen bucket has
not followed, the step must have warned. The model then takes that bucket's state, as it does after
a known fault. So later answers are still judged exactly.
"""

import collections
import re
from unittest.mock import ANY

from model import DOUBT, LATER_VIEW, NEVER, ROUNDED, STALE, floor, grouped, timestamp

SUMS, ENDS = ("count", "sum"), ("count", "first", "last")  # ENDS: where history has no sums
NOT_FOLLOWED = "frozen|history"  # words of the warnings that excuse a bucket
DIFFERING, AS_THEY_WERE = "buckets of .* differ from the old.* AS", "as they were"  # of RESTORE


def audit(run, everything=False):
    summaries = {record["relname"]: record for record in run.ask(
        "SELECT relname, frozen_until FROM pg_stat_materialized_views", 1).records()}
    check_relations(run, summaries)
    for name, table in run.db.tables.items():
        old_name, old = run.before.find(table.lineage)
        if everything or table != old or name != old_name or name in run.sources or (
                name == getattr(run.step, "table", None)):
            TableAudit(run, name, table, old).check(summaries)


def check_relations(run, summaries):
    found = {row[0] for row in run.ask("SHOW TABLES", 1).rows} | set(summaries)
    wanted = set(run.db.tables)
    for name, table in run.db.tables.items():
        levels = table.history.levels if table.history else ()
        wanted.update(table.views, (f"{name}@{level}" for level in levels))
    if found != wanted:
        run.fail("other relations", f"surplus {found - wanted}, missing {wanted - found}",
                 *["surplus views"] * bool(wanted < found and found - wanted <= set(summaries)),
                 *run.source_facts())


def totals(rows, measures):
    """What the audit reads of a bucket: its count, and some measures of each column's lineage."""
    def measure(name, lineage):
        having = sorted((row for row in rows if lineage in row.values), key=lambda row: row.time)
        values = [row.values[lineage] for row in having]
        if name in ("count", "sum") or not values:
            return len(values) if name == "count" else sum(values)
        end = 0 if name == "first" else -1
        return ANY if sum(row.time == having[end].time for row in having) > 1 else values[end]
    return {"rows": len(rows), **{lineage: tuple(measure(name, lineage) for name in names)
                                  for lineage, names in measures.items()}}


def blanked(rows, seen):
    """Without the columns of which the bucket has no values."""
    return [row._replace(values={c: v for c, v in row.values.items() if any(seen.get(c, [1]))})
            for row in rows]


def explain(seen, measures, states):
    """Returns the name and the rows of the first state that has these totals, or else has them
    without some columns."""
    for name, rows in [*states, *((name, blanked(rows, seen)) for name, rows in states[::-1])]:
        if totals(rows, measures) == seen:
            return name, rows
    return "unexplained", []


def partly_followed(counted, stored, stored_before):
    """Yields the states of a frozen bucket in which only late rows have followed a change. Those
    are the stored rows from some id on."""
    before = {row.id for row in stored_before}
    for first in sorted(before & {row.id for row in counted}):
        yield [row for row in counted if row.id < first or row.id not in before] + [
            row for row in stored if row.id >= first and row.id in before]


class TableAudit:
    def __init__(self, run, name, table, old):
        self.run, self.name, self.table, self.old = run, name, table, old
        self.sources, source_facts = run.sources.get(name, ((), ()))
        self.gaps = []  # of the last query
        self.facts = [table.kind_name, *source_facts]
        self.facts += ["no expired rows before"] * bool(old and not old.expired())

    def ask(self, text):
        """The model follows the buckets of some kinds of gap, so it sets their warnings aside."""
        reply = self.run.ask(text, 1)
        self.gaps = [text for text in reply.warnings
                     if re.search(f"{STALE}|{LATER_VIEW}|{DOUBT}|{ROUNDED}", text)]
        reply.warnings = [text for text in reply.warnings if text not in self.gaps]
        return reply

    def check(self, summaries):
        table = self.table
        self.check_rows()
        for name, summary in table.named_summaries(self.name).items():
            until = summaries[name]["frozen_until"]
            summary.frozen_until = NEVER if until is None else until
        if table.history:
            if (read := self.read_history()) is None:
                self.note_doubts()
            self.compare("history", table.history, read,
                         [t and t.history for t in (self.old, *self.sources)])
        for name, view in table.views.items():
            self.compare("view", view, self.read_view(name, view),
                         [t and t.views.get(name) for t in (self.old, *self.sources)])
        if table.has_sites:
            self.check_sites()

    def check_rows(self):
        table = self.table
        reply = self.ask(f"SELECT * FROM {self.name}")
        if set(reply.names) - {"time", "job", "site", "instance", *table.kind.constants} != set(
                table.columns):
            self.run.fail("other columns", f"{self.name} has {reply.names}, and the model"
                          f" {list(table.columns)}", *self.facts)
        found = collections.Counter(tuple(record[name] for name in ("job", "time", *table.columns))
                                    for record in reply.records())
        wanted = collections.Counter(
            (*row.key, *(row.values.get(c.lineage) for c in table.columns.values()))
            for row in table.rows)
        if found != wanted:
            surplus, missing = list(found - wanted), list(wanted - found)
            self.run.fail("other rows", f"{self.name} (job, time, {', '.join(table.columns)}) has"
                          f" {len(surplus)} too many, such as {surplus[:2]}, and lacks"
                          f" {len(missing)}, such as {missing[:2]}", *self.facts,
                          "surplus rows" if not missing else
                          "missing rows" if not surplus else "wrong rows")

    def check_sites(self):
        table = self.table
        for job, site, _ in self.ask(f"SELECT job, site, count(*) FROM {self.name}"
                                     " WHERE time > '-infinity' GROUP BY 1, 2").rows:
            # An empty series keeps its tags until a checkpoint removes it.
            if site != table.sites.get(job) and (not self.old or job in self.old.jobs()):
                has_rows = any(row.job == job for row in table.rows)
                self.run.report("another tag", f"{job} of {self.name} has the site {site}",
                                "series with rows" if has_rows else "series with only history")
            table.sites[job] = site
        if self.old and (new_jobs := table.jobs() - self.old.jobs()):
            self.run.observe({job: table.sites.get(job) for job in new_jobs})

    # --- summaries: each reader returns the measures that it has read, and totals by bucket ---

    def read_history(self, clause=""):
        """Leaves out the measures for which a query warns. reads.py judges those warnings."""
        table, history = self.table, self.table.history

        def read(columns):
            values = "".join(f", {measure}({name})"
                             for name, measures in columns.items() for measure in measures)
            return self.ask(
                f"SELECT {'job' if table.kind.has_tags else 'NULL'},"
                f" time_bucket('{history.width} seconds', time), count(*){values}"
                f" FROM {self.name}{clause} GROUP BY {'1, 2' if table.kind.has_tags else '2'}")
        columns = dict.fromkeys(table.columns, SUMS)
        if (reply := read(columns)).warnings:
            columns = {name: measures for name in columns for measures in (ENDS, SUMS)
                       if not read({name: measures}).warnings}
            if (reply := read(columns)).warnings:
                return None
        return self.parse(reply, {table.columns[name].lineage: columns[name] for name in columns})

    def read_view(self, name, view):
        reply = self.ask(f"SELECT job, time, n, counted, total FROM {name}")
        is_short = reply.warnings and self.table.expired()
        return None if is_short else self.parse(reply, {view.column: SUMS})

    @staticmethod
    def parse(reply, measures):
        def totals_of(count, values):
            return {"rows": count, **{lineage: tuple(next(values) or 0 for _ in names)
                                      for lineage, names in measures.items()}}
        return measures, {(job, start): totals_of(count, iter(values))
                          for job, start, count, *values in reply.rows}

    def compare(self, noun, summary, read, earlier):
        """'earlier' has the summary before the step, and then those of the sources of RESTORE."""
        if read is None:
            return
        measures, found = read
        by_job = noun == "view" or self.table.kind.has_tags

        def buckets(holder):
            return holder and grouped(holder.rows, lambda row: (
                row.job if by_job else None, floor(row.time, summary.width)))
        wanted, stored, old, *sources = map(buckets, [summary, self.table, *earlier])
        # History that RESTORE creates begins with the live rows.
        before = buckets(self.old) if sources and old is None and noun == "history" else old
        candidates = [("unchanged", before), *(("as in the source", source) for source in sources),
                      ("only stored rows", stored), ("empty", {})]
        for key in sorted({*wanted, *found}):
            ideal, seen = wanted.get(key, []), found.get(key, totals([], measures))
            if totals(ideal, measures) == seen:
                continue
            # Late rows move to a new job, and the expired ones stay behind.
            is_moved = noun == "history" and self.is_new_job(key[0])
            state, rows = explain(seen, measures, [
                *[("unchanged", stored.get(key, []))] * is_moved,
                *((state, rows.get(key, [])) for state, rows in candidates if rows is not None),
                *(("unchanged", rows) for rows in partly_followed(
                    old.get(key, []) if old and noun == "history" else [], stored.get(key, []),
                    self.old.rows if self.old else [])),
                *(("unchanged", rows) for rows in self.before_late_rows(key, buckets)
                  if noun == "history" and key not in stored),
                ("complete", ideal)])
            if noun == "history" and self.is_in_doubt(*key):
                wanted[key] = ideal if state == "unexplained" else rows
                continue
            # A bucket may catch up with the stored rows, if it loses no other row by that.
            is_wrong = rows != stored.get(key) or {r.id for r in ideal} - {r.id for r in rows}
            if "AddColumn" in self.run.facts and noun == "history":  # late rows get the default
                is_wrong = is_wrong and ({r.id for r in rows} != {r.id for r in ideal} or any(
                    row not in ideal + stored.get(key, []) for row in rows))
            if is_wrong and not self.is_left_by_restore(noun, state, key, before, sources):
                was_frozen = earlier[0] and key[1] < earlier[0].frozen_until
                self.judge(noun, key[1] < summary.frozen_until, state, [
                    "old bucket" if key in (old or ()) else "new bucket",
                    "frozen before" if was_frozen else "not frozen before",
                    *["lacks rows"] * (seen["rows"] < len(ideal)),
                    *["a blank column"] * (totals(blanked(ideal, seen), measures) == seen)],
                    f"the {noun} of {self.name} has {seen} at {key}, and the model"
                    f" {totals(ideal, measures)}")
            wanted[key] = rows
        summary.rows = [row for rows in wanted.values() for row in rows]

    def before_late_rows(self, key, buckets):
        """Yields a bucket of history as it last was without stored rows, or after a RESTORE has
        added those for good. It returns to that when the late rows go that have replaced some of
        its own."""
        for entry in reversed(self.run.journal):
            table = entry.after.find(self.table.lineage)[1]
            if not (table and table.history):
                continue
            is_bare = key not in buckets(table)
            if (is_bare or "Restore" in entry.step.facts()) and (
                    rows := buckets(table.history).get(key)):
                yield rows
            if is_bare:
                return

    def is_new_job(self, job):
        update = getattr(self.run.step, "update", self.run.step)
        return getattr(update, "field", None) == "job" and update.value == job

    def clause_of(self, job, start):
        """Selects one bucket of history."""
        return (f" WHERE time >= '{timestamp(start)}'"
                f" AND time < '{timestamp(start + self.table.history.width)}'"
                + f" AND job = '{job}'" * bool(job))

    def note_doubts(self):
        """A gap elsewhere keeps the audit from reading the whole history. So this reads each
        frozen bucket whose stored rows have changed, and notes those that miscount and say so."""
        table, history = self.table, self.table.history
        if not self.old or "repeats" not in history.announced:
            return
        wanted, stored, stored_before = (grouped(holder.rows, lambda row: (
            row.job if table.kind.has_tags else None, floor(row.time, history.width)))
            for holder in (history, table, self.old))
        for key, rows in stored.items():
            if key[1] < history.frozen_until and rows != stored_before.get(key):
                measures, found = self.read_history(self.clause_of(*key)) or ({}, {})
                if found.get(key) != totals(wanted.get(key, []), measures):
                    self.is_in_doubt(*key)

    def is_in_doubt(self, job, start):
        """Whether a query of this bucket warns of possible repeats. That is no excuse for the
        first rows that are written into it, unless one has the time of a counted row. Without
        primary tags, that row may be of another job."""
        history = self.table.history

        def times_of(holder):
            return {row.time for row in holder.rows
                    if job in (None, row.job) and floor(row.time, history.width) == start}
        stored = times_of(self.table)
        if "repeats" not in history.announced or (
                "Write" in self.run.facts and stored and not times_of(self.old)
                and not (self.old.history and stored & times_of(self.old.history))
                and (job, start) not in history.doubted):
            return False
        reply = self.run.ask(f"SELECT count(*) FROM {self.name}{self.clause_of(job, start)}", 1)
        warns = any(re.search(DOUBT, text) for text in reply.warnings)
        history.doubted |= {(job, start)} if warns else set()
        return warns

    def is_left_by_restore(self, noun, state, key, before, sources):
        """RESTORE may leave a live bucket beside an old one, and give a new view the old buckets.
        It must say so."""
        if not sources:
            return False
        names = [self.name] if noun == "history" else self.table.views
        if before is None:
            return state == "as in the source" and self.run.told(names, AS_THEY_WERE)
        by_job = noun == "history" or self.table.kind.has_tags  # else a bucket has all jobs
        is_in_both = not by_job or (key in before and key in (sources[0] or ()))
        return state == "unchanged" and (self.run.told(names, "stored but not counted") or (
            is_in_both and self.run.told(names, DIFFERING)))

    def judge(self, noun, is_frozen, state, facts, detail):
        run = self.run
        # A warning gives one of the table's summaries as an example.
        if (noun, state) in run.step.excusable and (is_frozen or state != "unchanged") and run.told(
                [self.name, *self.table.views], NOT_FOLLOWED):
            if all(ROUNDED in gap for gap in self.gaps) and (
                    noun == "history" or "CreateView" in run.facts):
                run.report("a gap is not recorded", detail, *self.facts, noun)
            return
        report = run.fail if state == "unexplained" else run.report
        report(f"a wrong bucket of {noun}", detail, *self.facts, state, *facts,
               "frozen" if is_frozen else "not frozen")
