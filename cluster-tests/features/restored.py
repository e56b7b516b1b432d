# SPDX-License-Identifier: Apache-2.0
"""What a table should hold after RESTORE: all that it had, and all that only its source has."""

import collections
import dataclasses

from model import NEVER, Column, History, Table, floor, grouped, new_id


@dataclasses.dataclass
class Outcome:
    table: Table
    source: Table  # with the columns of 'table'
    added: list = dataclasses.field(default_factory=list)  # the stored rows that come back
    differing: int = 0  # live rows that have the key of an old row, and other values
    doubtful: int = 0  # rows of a table without a key that may be versions of each other
    doubled: int = 0  # added rows of which the live table has another version
    new_columns: list = dataclasses.field(default_factory=list)
    # Each live row, and the lineage of a column, for which a copied bucket has an older value.
    stale: list = dataclasses.field(default_factory=list)


def exact_copy(source):
    """As with AS."""
    table = dataclasses.replace(source.copy(), lineage=new_id(), views={})
    return Outcome(table, table.copy(), table.rows)


def created(source, taken_views):
    table = source.copy()
    table.views = {name: view for name, view in table.views.items() if name not in taken_views}
    return Outcome(table, table.copy(), table.rows)


def match_columns(source, table):
    """Returns the live column of each old lineage, and adds the missing ones to the table."""
    old_lineages = {column.lineage for column in source.columns.values()}
    matches, new_names = {}, []
    for name, old in source.columns.items():
        live_name = table.name_of(old.lineage)
        if not live_name and name in table.columns:
            if table.columns[name].lineage in old_lineages:
                return None, []  # its name belongs to another old column
            live_name = name
        if not live_name:
            table.columns[live_name := name] = old
            new_names.append(name)
        matches[old.lineage] = table.columns[live_name]
    return matches, new_names


def translated(source, matches):
    """A conversion with USING applies to the old values of the same lineage."""
    factors = {c.lineage: matches[c.lineage].scale / c.scale
               if matches[c.lineage].lineage == c.lineage else 1 for c in source.columns.values()}
    source = source.copy()
    source.change(lambda rows: [row._replace(values={
        matches[c].lineage: round(value * factors[c]) for c, value in row.values.items()})
        for row in rows])
    source.columns = {name: Column(*matches[c.lineage]) for name, c in source.columns.items()}
    for view in source.views.values():
        view.column = matches[view.column].lineage
    return source


def add_rows(outcome):
    table, source = outcome.table, outcome.source
    shared = [c.lineage for name, c in source.columns.items() if name not in outcome.new_columns]

    def content(row):
        return row.key, *map(row.values.get, shared)
    if table.kind.duplicates != "add":
        live = {row.key: row for row in table.rows}
        outcome.added = [row for row in source.rows if row.key not in live]
        lineages = [c.lineage for c in source.columns.values()]
        outcome.differing = sum(
            any(row.values.get(c) != live[row.key].values.get(c) for c in lineages)
            or (table.has_sites and table.sites.get(row.job) != source.sites.get(row.job))
            for row in source.rows if row.key in live)
    else:
        # A row whose column was dropped and restored lacks a value, and is still the same.
        old = {(row.id, row.key): row for row in source.rows}
        unmatched = collections.Counter(
            content(same if (same := old.get((row.id, row.key))) and all(
                row.values.get(c) in (None, same.values.get(c)) for c in shared) else row)
            for row in table.rows)
        for row in source.rows:
            if unmatched[content(row)] > 0:
                unmatched[content(row)] -= 1
            else:
                outcome.added.append(row)
        part = slice(0 if table.kind.has_tags else 1, 2)  # the series and the time
        keys = {key[part] for key, *_ in +unmatched}
        outcome.doubtful = (
            sum(row.key[part] in keys for row in outcome.added) if table.kind.is_by_time
            else unmatched.total() * bool(outcome.added))
    others = {row.id: content(row) for row in table.rows}
    outcome.doubled = sum(others.get(row.id, content(row)) != content(row) for row in outcome.added)
    table.rows = table.rows + outcome.added


def copy_old_values(outcome):
    """An old frozen bucket of history replaces a live one that counts only the rows that the source
    stores. The old bucket may have earlier values of these rows, if an UPDATE did not reach it."""
    table, source = outcome.table, outcome.source

    def bucket_of(row):
        return table.kind.has_tags and row.job, floor(row.time, source.history.width)

    def contents(rows):
        return collections.Counter((row.key, *sorted(row.values.items())) for row in rows)
    stored, live = (grouped(holder.rows, bucket_of) for holder in (source, table.history))
    copied = {key for key, rows in live.items() if key[1] < source.history.frozen_until
              and contents(rows) == contents(stored.get(key, []))}
    old = {(row.id, row.key): row for row in source.history.rows if bucket_of(row) in copied}
    outcome.stale = [(row, lineage) for row in table.history.rows
                     for lineage, value in old.get((row.id, row.key), row).values.items()
                     if row.values.get(lineage, value) != value]
    table.history.rows = [old.get((row.id, row.key), row) for row in table.history.rows]


def add_to_summary(outcome, live_rows, summary, old_summary):
    """A row that the summary counts already is not counted twice. If it has expired, it gets the
    values that it lacks. So does a late row in history, for the columns that come back."""
    def identity(row):
        return (row.id, row.job) if outcome.table.kind.duplicates == "add" else row.key
    stored = set(map(identity, live_rows))
    old_stored = set(map(identity, outcome.source.rows))
    old = {identity(row): row for row in (old_summary.rows if old_summary else ())}
    takes_late_rows = summary is outcome.table.history
    back = {outcome.table.columns[name].lineage for name in outcome.new_columns}

    def filled(row):
        is_late = takes_late_rows and row.time < summary.frozen_until
        return row._replace(values={
            c: value for c, value in old[identity(row)].values.items()
            if identity(row) not in stored or (is_late and c in back)} | row.values)
    rows = [filled(row) if identity(row) in old else row for row in summary.rows]
    counted = set(map(identity, rows))
    frozen_until = max(summary.frozen_until, old_summary.frozen_until) if old_summary else NEVER
    added = [old.get(identity(row), row) for row in outcome.added
             if identity(row) not in counted - stored
             and (identity(row) in old or row.time >= frozen_until or takes_late_rows)]
    summary.rows = rows + added + [row for key, row in old.items()
                                   if key not in counted and key not in old_stored]


def clash(table, old, live):
    """Whether an old summary and the live rows or summary have one bucket with different rows."""
    then, now = (grouped(holder.rows, lambda row: (table.kind.has_tags and row.job,
                                                   floor(row.time, old.width)))
                 for holder in (old, live))
    return any(then[key] != now[key] for key in then.keys() & now.keys())


def leave_enclosed(outcome, live):
    """A live bucket of history stays without a gap if its span and count allow that it has the
    old rows. The audit cannot follow that while another bucket has a gap."""
    table, source = outcome.table, outcome.source
    then, now = (grouped(holder.rows, lambda row: (table.kind.has_tags and row.job,
                                                   floor(row.time, table.history.width)))
                 for holder in (source.history, live))
    left = set()
    for key in then.keys() & now.keys():
        old, new = (sorted(row.time for row in rows[key]) for rows in (then, now))
        if new[0] <= old[0] and old[-1] <= new[-1] and (
                len(new) >= len(old) + (new[0] < old[0]) + (old[-1] < new[-1])):
            left |= {(row.id, row.key) for row in then[key]}
    left -= {(row.id, row.key) for row in live.rows + source.rows}
    table.history.rows = [row for row in table.history.rows if (row.id, row.key) not in left]


def merged(source, live, taken_views):
    """Returns None if the live table cannot take the old rows."""
    table = live.copy()
    matches, new_columns = match_columns(source, table)
    if matches is None:
        return None
    outcome = Outcome(table, source := translated(source, matches), new_columns=new_columns)
    undoes_drop = source.history and not live.history and source.lineage == live.lineage
    table.has_own_keep = source.has_own_keep or (live.has_own_keep and not undoes_drop)
    if source.history:
        excepted = frozenset(matches[c].lineage for c in source.history.excepted if c in matches)
        table.history = table.history or History(live.rows, source.history.width,
                                                 levels=source.history.levels, excepted=excepted)
        table.history.excepted -= {c.lineage for c in matches.values()} - excepted
        table.history.excepted |= excepted & {table.columns[name].lineage for name in new_columns}
        table.history.doubted |= source.history.doubted
        table.history.announced |= {matches[c].lineage if c in matches else c
                                    for c in source.history.announced}
    for name, view in source.views.items():
        if name not in table.views and name not in taken_views:
            table.views[name] = dataclasses.replace(view, rows=live.rows)
    add_rows(outcome)
    if source.history:
        copy_old_values(outcome)
    if table.history:
        add_to_summary(outcome, live.rows, table.history, source.history)
    for name, view in table.views.items():
        old = source.views.get(name)
        add_to_summary(outcome, live.rows, view, old if old and old.column == view.column else None)
    table.sites = source.sites | {job: site for job, site in live.sites.items()
                                  if job in live.jobs() or job not in source.jobs()}
    return outcome
