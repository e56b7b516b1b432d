# SPDX-License-Identifier: Apache-2.0
"""The steps that end a script. Each dumps a table with history, and works on a copy in another
database. They judge the count of rows in each bucket."""

import collections
import concurrent.futures
import contextlib
import re

import clients
from changes import SITES, keep_clause
from model import DAY, DAYS, DOUBT, STALE, Row, floor, new_id, timestamp
from step import JOBS, SLOT, SLOTS_PER_DAY, Step, step


class Copy:
    """It begins as an empty table with the definition of the original."""

    def __init__(self, run, name):
        self.run, self.name, self.table = run, name, run.db.tables[name].copy()
        self.table.sites = dict.fromkeys(JOBS, SITES[0]) | self.table.sites
        self.database = run.script.servers.create_database()
        self.client = self.connect()
        self.sql(run.ask(f"SHOW CREATE TABLE {name}").rows[0][-1])

    def connect(self):
        return clients.Client(self.run.cluster, self.run.client.node, self.database,
                              self.run.script.sent)

    def close(self):
        self.client.close()

    def checked(self, reply):
        if reply.error:
            self.run.fail("an error", reply.error, reply.error[:5])
        return reply

    def sql(self, text, copied=None):
        return self.checked(self.client.sql(text, copied))

    def write(self, rows):
        if rows:
            self.checked(clients.WRITERS["COPY"](self.client, self.name, self.table, rows))

    def load(self, in_batches=False):
        self.write(self.table.rows)
        for level in (f'"{self.name}@{width}"' for width in self.table.history.levels):
            records = self.run.ask(f"SELECT export_buckets('{level}')").rows
            for batch in [[record] for record in records] if in_batches else [records]:
                self.sql(f'COPY {level} ("stored buckets") FROM STDIN', batch)
                self.sql("CHECKPOINT")  # the refresher often runs meanwhile

    def counts(self, rows):
        return collections.Counter((row.job if self.table.kind.has_tags else None,
                                    floor(row.time, self.table.history.width)) for row in rows)

    def facts_of(self, warning, cutoff):
        """The copy has purged its own rows before 'cutoff'. A split bucket of the dump counts both
        stored rows and expired ones."""
        split = self.counts(self.table.rows) & self.counts(self.table.expired())
        is_late = cutoff is not None and any(start < cutoff for _, start in split)
        return ["a late split bucket"] if is_late and re.search(DOUBT, warning) else []

    def judge(self, own=(), cutoff=None):
        """A bucket may be wrong only if its query warns. A warning needs a bucket with rows from
        both sides, or an original that has a gap. The original hides a gap of an announced change
        while none of its parts spans those times, but the copy has other parts."""
        history, has_tags = self.table.history, self.table.kind.has_tags
        query = (f"SELECT {'job' if has_tags else 'NULL'},"
                 f" time_bucket('{history.width} seconds', time), count(*) FROM {self.name}"
                 f" {{}} GROUP BY {'1, 2' if has_tags else '2'}").format
        reply, ours, theirs = self.sql(query("")), self.counts(own), self.counts(history.rows)
        warnings = [text for text in reply.warnings
                    if not (STALE in text and "changes" in history.announced)]
        if warnings and not ours & theirs and not self.run.ask(query("")).warnings:
            for warning in warnings:
                self.run.report("a needless warning", warning, *self.facts_of(warning, cutoff))
        found, wanted = {(job, start): n for job, start, n in reply.rows}, ours + theirs
        for job, start in sorted(key for key in {*found, *wanted} if found.get(key) != wanted[key]):
            where = (f"WHERE time >= '{timestamp(start)}' AND time <"
                     f" '{timestamp(start + history.width)}'" + f" AND job = '{job}'" * has_tags)
            if not self.sql(query(where)).warnings:
                self.run.report("a wrong bucket of a copy", f"{found.get((job, start), 0)} rows at"
                                f" {job, start}, and the model has {wanted[job, start]}",
                                self.table.kind_name)


class Ending(Step):
    changes = False

    @staticmethod
    def draw_table(dice, db):
        return dice.choice([name for name, t in db.tables.items() if t.history] or [None])

    def fits(self, db):
        table = db.tables.get(self.table)
        return table and table.history and table.history.rows


@step
class LoadDump(Ending):
    """The copy has a row of its own in some slots, and has purged those before 'cutoff'."""
    table: str
    jobs: str
    slots: range
    cutoff: int | None = None
    in_batches: bool = False

    @classmethod
    def draw(cls, dice, db):
        slots = range(dice.randrange(3), DAYS * SLOTS_PER_DAY, dice.choice([1, 3, 4, 10]))
        return cls(cls.draw_table(dice, db), "".join(dice.sample(JOBS, dice.randint(1, 3))), slots,
                   dice.maybe(0.4, dice.time()), dice.chance(0.5))

    def play(self, run):
        with contextlib.closing(Copy(run, self.table)) as copy:
            values = {column.lineage: 1 for column in copy.table.columns.values()}
            own = [Row(new_id(), job, day * DAY + rest * SLOT + 5, values) for job in self.jobs
                   for day, rest in (divmod(slot, SLOTS_PER_DAY) for slot in self.slots)]
            copy.write(own)
            if self.cutoff is not None:
                copy.sql(f"DELETE FROM {self.table} WHERE time < '{timestamp(self.cutoff)}'")
            copy.load(self.in_batches)
            copy.judge(own, self.cutoff)
            copy.sql(f"DELETE FROM {self.table} WHERE time < '{timestamp(DAYS * DAY)}'")
            copy.judge(own, self.cutoff)


@step
class RestoreOverdue(Ending):
    """Undoes a TRUNCATE, although the rows up to 'day' are past their retention. With 'midway',
    they fall due while RESTORE waits for a lock."""
    table: str
    day: int
    midway: bool = False

    @classmethod
    def draw(cls, dice, db):
        return cls(cls.draw_table(dice, db), dice.randint(1, DAYS), dice.chance(0.7))

    def fits(self, db):
        """A replacing table cannot be locked."""
        return super().fits(db) and not (
            self.midway and db.tables[self.table].kind.duplicates == "replace")

    def play(self, run):
        with (contextlib.closing(Copy(run, self.table)) as copy,
              concurrent.futures.ThreadPoolExecutor(1) as pool,
              contextlib.closing(copy.connect()) as locker):
            copy.load()
            age = int(copy.sql("SELECT now()").rows[0][0]) - self.day * DAY - DAY // 2
            copy.sql(f"ALTER TABLE {self.table} "
                     + keep_clause(copy.table.history.levels, period=f"{age}s"))
            start = f"ALTER TABLE {self.table} SET (retention_start = '2000-01-01Z')"
            if not self.midway:
                copy.sql(start)
            copy.sql("CHECKPOINT")
            copy.sql(f"TRUNCATE {self.table}")
            if self.midway:
                copy.checked(locker.sql(f"BEGIN; LOCK {self.table} IN SHARE MODE"))
            restore = pool.submit(copy.sql, f"RESTORE TABLE {self.table}")
            if self.midway:
                run.cluster.wait("the source of RESTORE", lambda: restore.done() or any(
                    "restoring from" in text for text in copy.client.reply.notices))
                run.ask("CHECKPOINT")  # it usually ends its plan meanwhile; any order must work
                copy.checked(locker.sql(f"{start}; COMMIT"))
            restore.result()
            copy.judge()
