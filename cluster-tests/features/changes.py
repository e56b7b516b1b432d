# SPDX-License-Identifier: Apache-2.0
"""The steps that change rows."""

import dataclasses
import random

import clients
from model import ALWAYS, DAY, DAYS, NEVER, ORIGIN, Row, floor, new_id, timestamp
from run import OFFSET, index_of
from step import JOBS, SLOT, SLOTS_PER_DAY, Step, step

SITES = ["north", "south"]
UNCHANGED = (("history", "unchanged"), ("view", "unchanged"))
LARGE_COUNT = 8  # a change of so many rows, and of half of its table, needs a checkpoint


def explain_reach(run, name, start, end):
    """The manual lets these warnings go by the range of times alone."""
    table, is_told = run.before.tables[name], False
    for summary_name, summary in table.named_summaries(name).items():
        if start < summary.frozen_until:
            is_told |= run.told([summary_name.split("@")[0]],
                                "still count|not counted in|count twice|samples are deleted")
        if getattr(summary, "has_offset", False) and end > summary.frozen_until:
            run.told([summary_name], OFFSET)
    if is_told and table.history:
        run.db.tables[name].history.announced |= {"changes"}
        if run.facts & {"Write", "Update", "Race"}:
            run.db.tables[name].history.announced |= {"repeats"}


def note_announcements(run, name):
    """A warning may say that history has no groups by job."""
    table = run.db.tables[name]
    if not table.history:
        return
    omits = f'the history of "{name}" omits'
    if not table.kind.has_tags:
        run.told([field for field, c in table.columns.items() if c.type.startswith("int")],
                 f"{omits} groups")
        table.history.announced |= {"job"} if run.told(["job"], f"{omits} groups") else set()


def is_large(before, after):
    kept = {row.id: row for row in after.rows}
    count = sum(kept.get(row.id) != row for row in before.rows)
    return count >= max(LARGE_COUNT, len(before.rows) / 2)


@step
class Write(Step):
    """Each job gets a row in some slots. 'salt' decides their values."""
    table: str
    via: str
    jobs: str
    slots: range
    salt: int

    weight = 9
    excusable = (("view", "unchanged"),)

    @classmethod
    def draw(cls, dice, db):
        count = DAYS * SLOTS_PER_DAY
        first = dice.choice([0, dice.randrange(count)])
        slots = range(first + dice.randrange(2), dice.choice([count, min(count, first + 7)]),
                      dice.choice([1, 2, 2, 5]))
        via = dice.choice([*clients.WRITERS, "remote write", "gRPC"])
        return cls(dice.table(), via, "".join(sorted(dice.sample(JOBS, dice.randint(1, 2)))),
                   slots, dice.number())

    def fits(self, db):
        table = db.tables.get(self.table)
        if table and self.via == "gRPC" and (table.kind.duplicates != "replace" or any(
                column.type not in clients.GRPC_FIELDS for column in table.columns.values())):
            return False
        return table and (self.via != "remote write" or self.table == "samples") and any(
            self.keys(table))

    def keys(self, table):
        """No row is sent again after it has expired, because a summary cannot replace it."""
        stored = {row.key for row in table.rows}
        counted = {row.key for summary in table.summaries() for row in summary.rows}
        taken = counted | stored if table.kind.duplicates == "fail" else counted - stored
        for job in self.jobs:
            for slot in self.slots:
                day, rest = divmod(slot, SLOTS_PER_DAY)
                if (key := (job, day * DAY + rest * SLOT + 10 + 30 * JOBS.index(job))) not in taken:
                    yield key

    def rows(self, table):
        """Only a new row has nulls, because some tables merge a row with the one it replaces."""
        rng, stored = random.Random(self.salt), {row.key for row in table.rows}
        return [Row(new_id(), *key, {
            column.lineage: rng.randrange(1, 1000)
            for i, column in enumerate(table.columns.values())
            if i == 0 or key in stored or rng.random() < 0.85}) for key in self.keys(table)]

    def play(self, run):
        table = run.db.tables[self.table]
        rows, requests = self.rows(table), []
        new_jobs = set(self.jobs) - {row.job for row in table.rows}
        for job in self.jobs:
            table.sites.setdefault(job, SITES[0])

        def request():
            """At a quota, some writers store the series that fit."""
            is_partial = requests and self.via not in ("SQL", "COPY", "gRPC")
            done = run.ask(f"SELECT job FROM {self.table}").rows if is_partial else []
            requests.append([row for row in rows if (row.job,) not in done])
            if not requests[-1]:
                run.fail("a needless refusal", "of a series that has rows", "quota")
            return clients.WRITERS[self.via](run.client, self.table, table, requests[-1])
        run.send(request, adds=["max_series"] * bool(new_jobs))
        replaced = {row.key for row in rows} if table.kind.duplicates == "replace" else ()
        table.change(lambda old: [row for row in old if row.key not in replaced] + rows)
        start = min(row.time for row in rows)
        is_late = any(start < summary.frozen_until for summary in table.summaries())
        run.note(table, self.via, *["late rows"] * is_late)
        explain_reach(run, self.table, start, max(row.time for row in rows) + 1)
        if set(self.jobs) - run.before.tables[self.table].jobs():
            run.told(words="tag value")  # an empty series may still have its tags

    def needs_checkpoint(self, before, after):
        return False


@step
class Where(Step):
    """A part of other steps: the rows that meet all conditions, or that 'also' selects."""
    job: str | None = None
    site: str | None = None
    start: int | None = None  # NEVER is written as '-infinity'
    end: int | None = None
    above: tuple | None = None  # a column and a value
    also: object = None

    weight = 0

    @classmethod
    def draw(cls, dice, db):
        def by_series():
            return cls(dice.choice(JOBS), start=dice.time())
        start, end = sorted([dice.time(), dice.time()])
        job = dice.choice(sorted({*JOBS, *db.tables.get(dice.table()).jobs()})
                          if dice.table() in db.tables else JOBS)
        return dice.choice([
            cls(), cls(job), cls(job), cls(site=dice.choice(SITES)), cls(job, start=start),
            cls(job, end=end), cls(job, start=dice.choice([start, NEVER]), end=end),
            cls(start=start, end=dice.maybe(0.5, end)),
            dataclasses.replace(by_series(), also=by_series()),
            cls(above=(dice.column(db), dice.choice([100, 500, 990]))),
            cls(above=(dice.column(db), dice.choice([100, 500, 990])), end=end)])

    def suits(self, table):
        return (not self.site or table.has_sites) and (
            not self.above or self.above[0] in table.columns)

    def is_simple(self):
        """Every protocol can say it."""
        return not self.above and not self.also and self.start != NEVER

    def selector(self, table):
        """Returns the test of a row, by the tags that the series have now."""
        sites, (start, end) = dict(table.sites), dataclasses.replace(self, also=None).times()
        lineage = self.above and table.columns[self.above[0]].lineage
        also = self.also.selector(table) if self.also else lambda row: False
        return lambda row: also(row) or (
            self.job in (None, row.job) and self.site in (None, sites.get(row.job))
            and start <= row.time < end
            and (not self.above or row.values.get(lineage, 0) > self.above[1]))

    def times(self):
        start = NEVER if self.start is None else self.start
        end = ALWAYS if self.end is None else self.end
        other = self.also.times() if self.also else (start, end)
        return min(start, other[0]), max(end, other[1])

    def tags(self):
        return {tag: value for tag, value in [("job", self.job), ("site", self.site)] if value}

    def condition(self):
        """In SQL and in InfluxQL."""
        tests = [f"{tag} = '{value}'" for tag, value in self.tags().items()]
        if self.start is not None:
            tests.append("time > '-infinity'" if self.start == NEVER
                         else f"time >= '{timestamp(self.start)}'")
        if self.end is not None:
            tests.append(f"time < '{timestamp(self.end)}'")
        if self.above:
            tests.append("{} > {}".format(*self.above))
        text = " AND ".join(tests)
        return f"({text}) OR ({self.also.condition()})" if self.also else text

    def clause(self):
        return f" WHERE {self.condition()}" if self.condition() else ""

    def facts(self):
        parts = {"job": self.job, "site": self.site, "value": self.above, "OR": self.also}
        return {f"by {name}" for name, value in parts.items() if value}


def call_delete(run, name, where):
    table = run.db.tables[name]
    request = {"tags": [{"tag": tag, "any_of": [value.encode()]}
                        for tag, value in where.tags().items()]}
    for field, time in [("from", where.start), ("until", where.end)]:
        if time is not None:
            request |= {f"has_{field}": True, field: clients.ticks(table, time)}
    return run.cluster.wait("the history of the rows", lambda: [
        reply for reply in [run.client.call("Delete", table=name, **request)]
        if "try again later" not in reply.error])[0]


def send_delete(run, name, via, where):
    if via == "gRPC":
        return run.send(lambda: call_delete(run, name, where))
    if via == "InfluxQL":
        return run.send(lambda: run.client.influxql(f"DELETE FROM {name}{where.clause()}"))
    if via == "PromQL":
        form = {"match[]": f'm{{job="{where.job}"}}' if where.job else "m"}
        form |= {field: ORIGIN + time - lead for field, time, lead in [
            ("start", where.start, 0), ("end", where.end, 0.001)] if time is not None}
        reply = run.client.prometheus("admin/tsdb/delete_series", **form)
        reply.warnings = [clients.NAMELESS + text for text in reply.warnings]
        # The request warns only if it finds a series, and an empty one counts.
        if not any(where.job in (None, job) for job in run.before.tables[name].jobs()):
            run.observe(reply.warnings)
        return run.take(reply)
    return run.sql(f"DELETE FROM {name}{where.clause()}")


def can_delete(name, table, via, where):
    if via != "SQL" and not (where.is_simple() and table.kind.is_by_time and (
            table.kind.has_tags or not where.tags())):
        return False
    if via == "PromQL" and where.start is not None and where.start == where.end:
        return False  # its range includes the end, and so cannot be empty
    return where.suits(table) and (via != "PromQL" or name == "samples")


@step
class Delete(Step):
    """A range of times that leaves no older row is a purge. It leaves the history as it is, and
    in SQL also each view with a start_offset."""
    table: str
    via: str
    where: Where

    weight = 5
    excusable = UNCHANGED

    @classmethod
    def draw(cls, dice, db):
        where = Where(end=dice.time()) if dice.chance(0.2) else Where.draw(dice, db)
        return cls(dice.table(), dice.choice(["SQL", "SQL", "SQL", "gRPC", "InfluxQL", "PromQL"]),
                   where)

    def fits(self, db):
        return self.table in db.tables and can_delete(self.table, db.tables[self.table], self.via,
                                                      self.where)

    def play(self, run):
        send_delete(run, self.table, self.via, self.where)
        self.apply(run)

    def apply(self, run):
        table, where = run.db.tables[self.table], self.where
        selects = where.selector(table)
        times = [row.time for row in table.rows if selects(row)]
        is_purge = where.end is not None and where == Where(start=where.start, end=where.end) and (
            where.start is None or min(times, default=None) == min(
                (row.time for row in table.rows), default=NEVER))
        if self.via == "PromQL" or (self.via == "gRPC" and where.start is not None):
            is_purge = False  # a metric is a tag, and gRPC looks only at the bounds
        keepers = [table.history, *(view for view in table.views.values()
                                    if view.has_offset and self.via != "gRPC")] * is_purge
        for holder in (table, *table.summaries()):
            if not any(holder is keeper for keeper in keepers):
                holder.rows = [row for row in holder.rows if not selects(row)]
        run.facts.update(["no stored row"] * (not times), ["purge"] * is_purge,
                         ["by value"] * bool(where.job and not table.kind.has_tags))
        run.note(table, self.via, "purge" if is_purge else "delete")
        explain_reach(run, self.table, *(Where() if where.also else where).times())

    def facts(self):
        return super().facts() | self.where.facts()

    def needs_checkpoint(self, before, after):
        return is_large(before, after)


@step
class Truncate(Step):
    table: str

    excusable = UNCHANGED

    @classmethod
    def draw(cls, dice, db):
        return cls(dice.table())

    def play(self, run):
        run.sql(f"TRUNCATE {self.table}")
        run.db.tables[self.table].change(lambda rows: [])
        run.note(run.db.tables[self.table], "delete")
        explain_reach(run, self.table, NEVER, ALWAYS)


@step
class Update(Step):
    """Adds to a column, or gives a job or a site another value."""
    table: str
    field: str
    value: int | str
    where: Where

    weight = 4
    excusable = UNCHANGED

    @classmethod
    def draw(cls, dice, db):
        job = Where(dice.choice(JOBS))
        return cls(dice.table(), *dice.choice([
            (dice.column(db), dice.randint(1, 9), dice.choice([Where(), Where.draw(dice, db)])),
            (dice.column(db), dice.randint(1, 9), Where.draw(dice, db)),
            ("site", dice.choice(SITES), dice.choice([job, Where()])),
            ("site", dice.choice(SITES), job), ("job", f"j{dice.number()}", job)]))

    def fits(self, db):
        table = db.tables.get(self.table)
        return table and self.where.suits(table) and self.field in [
            *table.columns, "job", *["site"] * table.has_sites]

    def play(self, run):
        table = run.db.tables[self.table]
        value = f"{self.field} + {self.value}" if self.field in table.columns else repr(self.value)
        run.sql(f"UPDATE {self.table} SET {self.field} = {value}{self.where.clause()}",
                adds=["max_series"] * (self.field == "job"))
        self.apply(run)

    def apply(self, run):
        table = run.db.tables[self.table]
        selects = self.where.selector(table)
        run.note(table, "update")
        if self.field == "site":
            # It also changes a series that has only frozen buckets, of history or of a view.
            table.sites |= {row.job: self.value for holder in (table, *table.summaries())
                            for row in holder.rows if selects(row)}
            run.told(table.views, OFFSET)
            return
        if self.field == "job":
            table.sites[self.value] = table.sites.get(self.where.job)

        def updated(row):
            if self.field == "job":
                return row._replace(job=self.value)
            lineage = table.columns[self.field].lineage
            return row.having(lineage, row.values.get(lineage) and row.values[lineage] + self.value)
        # History without tags has no jobs, so the audit cannot see that expired rows keep theirs.
        # The same holds for their values of an excepted column, which RESTORE can bring back.
        is_unseen = not table.kind.has_tags if self.field == "job" else (
            table.history and table.columns[self.field].lineage in table.history.excepted)
        staying = {(row.id, row.job) for row in table.expired() if is_unseen}
        for holder in (table, *table.summaries()):
            holder.rows = [updated(row) if selects(row) and not (
                holder is table.history and (row.id, row.job) in staying) else row
                           for row in holder.rows]
        explain_reach(run, self.table, *self.where.times())

    def facts(self):
        return super().facts() | {f"of {self.field if self.field in ('job', 'site') else 'values'}"}

    def needs_checkpoint(self, before, after):
        return is_large(before, after)


@step
class Race(Step):
    """An UPDATE commits while the transaction of a DELETE is open. Either the DELETE fails with
    40001, or the result is that of one after the other. Other kinds of table would wait."""
    delete: Delete
    update: Update

    excusable = UNCHANGED
    table = property(lambda self: self.delete.table)

    @classmethod
    def draw(cls, dice, db):
        update = Update.draw(dice, db)
        where = Where(site=dice.choice(SITES)) if update.field == "site" else Where.draw(dice, db)
        return cls(Delete(dice.table(), "SQL", where), update)

    def fits(self, db):
        table = db.tables.get(self.table)
        return (self.delete.fits(db) and self.update.fits(db) and self.update.field != "job"
                and table.kind.duplicates == "replace" and self.delete.where.end is None)

    def play(self, run):
        table = run.db.tables[self.table]
        deletes, updates = (part.where.selector(table) for part in (self.delete, self.update))
        # A tag that gets its present value does not change, and so decides no order.
        keeps_site = self.update.field == "site" and self.update.value == self.delete.where.site
        overlaps = not keeps_site and any(deletes(row) and updates(row) for row in table.rows)
        other = clients.Client(run.cluster, run.client.node, run.name, run.script.sent)
        try:
            other.sql("BEGIN")
            run.take(other.sql(f"DELETE FROM {self.table}{self.delete.where.clause()}"))
            self.update.play(run)
            run.midways[len(run.journal)] = index_of(run.ask("SELECT pg_current_wal_lsn()::text"))
            reply = run.take(other.sql("COMMIT"), may_fail=True)
        finally:
            other.close()
        if reply.error.startswith("40001"):
            explain_reach(run, self.table, *self.delete.where.times())
        elif reply.error:
            run.fail("an error", reply.error)
        elif overlaps:  # the UPDATE has counted those rows, so it came first
            self.delete.apply(run)
        else:
            run.db.tables[self.table] = run.before.tables[self.table].copy()
            self.delete.apply(run)
            self.update.apply(run)

    def facts(self):
        return {"Race"} | self.delete.facts() | self.update.facts()

    def needs_checkpoint(self, before, after):
        return False


def follow_expiry(run, name, earliest, latest):
    """The rows before some time have gone, and that time lies between the two given ones."""
    table = run.db.tables[name]
    stored = [time for time, in run.ask(f"SELECT time FROM {name}").rows]
    end = max(earliest, min(latest, min(stored, default=ALWAYS)))
    table.rows = [row for row in table.rows if row.time >= end]
    run.facts.add("purge")
    run.note(table, "purge")


@step
class DropChunks(Step):
    """The cutoff moves back to the start of a bucket."""
    table: str
    cutoff: int

    weight = 6

    @classmethod
    def draw(cls, dice, db):
        return cls(dice.table(), dice.time())

    def fits(self, db):
        table = db.tables.get(self.table)
        return table and table.kind.is_by_time and any(r.time < self.cutoff for r in table.rows)

    def play(self, run):
        run.sql(f"SELECT drop_chunks('{self.table}', timestamptz '{timestamp(self.cutoff)}')")
        widths = [summary.width for summary in run.db.tables[self.table].summaries()]
        follow_expiry(run, self.table, floor(self.cutoff, max(widths, default=1)), self.cutoff)


def keep_clause(levels, excepted=None, period="100y"):
    return (f"KEEP ROWS FOR {period}" + "".join(f", {level} FOREVER" for level in levels)
            + f" EXCEPT ({excepted})" * bool(excepted))


@step
class Expire(Step):
    """Shortens the retention until old rows are gone, so nothing expires during other steps. The
    cutoff lies in the hours without rows, because expiry may lag."""
    table: str
    day: int

    weight = 0.5

    @classmethod
    def draw(cls, dice, db):
        return cls(dice.table(), dice.randrange(1, DAYS)) if dice.chance(0.06) else None

    def fits(self, db):
        return DropChunks(self.table, self.day * DAY).fits(db)

    def play(self, run):
        table, cutoff = run.db.tables[self.table], self.day * DAY + DAY // 2
        history = table.history
        uses_keep = bool(history or self.day % 2)
        table.has_own_keep |= uses_keep

        def retain(period):
            excepted = history and ", ".join(filter(None, map(table.name_of, history.excepted)))
            levels = history.levels if history else ()
            run.sql(f"ALTER TABLE {self.table} " + (
                keep_clause(levels, excepted, period or "100y") if uses_keep
                else f"SET RETENTIONS = {period or 0}"))
        end = floor(cutoff, max((summary.width for summary in table.summaries()), default=1))
        retain(f"{int(run.ask('SELECT now()').rows[0][0]) - cutoff}s")
        run.sql(f"ALTER TABLE {self.table} SET (retention_start = '2000-01-01Z')")
        run.ask("CHECKPOINT")
        run.cluster.wait("the expiry of old rows", lambda: not run.ask(
            f"SELECT pg_sleep(0.1) FROM (SELECT FROM {self.table}"
            f" WHERE time < '{timestamp(end)}' LIMIT 1) old").rows)
        retain(None)
        run.told([self.table], "will expire")
        note_announcements(run, self.table)
        follow_expiry(run, self.table, end, cutoff)
