# SPDX-License-Identifier: Apache-2.0
"""Queries and rules. An answer equals the model's, or has a warning that is true and needed."""

import re

from changes import Where
from clients import Reply, plain
from model import (ALWAYS, DAY, DAYS, DOUBT, HOUR, LACKING, NEVER, ORIGIN, ROUNDED, STALE,
                   floor, grouped)
from step import JOBS, Step, step

TIE = "any"  # the first or last value of several rows with one time
AGGREGATES = {"count": len, "sum": sum, "min": min, "max": max,
              "avg": lambda values: plain(sum(values) / len(values)),
              "first": lambda values: values[0], "last": lambda values: values[-1]}
ENDS = ("first", "last")
# The forms of query of each language.
FORMS = {"SQL": ["plain"] * 5 + ["scaled", "distinct", "filtered", "unbounded"],
         "InfluxQL": ["plain", "plain", "beside a tag", "filtered"],
         "PromQL": ["plain", "plain", "subquery"]}
MAY_NEED_ROWS = {"filtered", "unbounded", "subquery", "distinct times"}  # history answers the rest
THRESHOLD = 300  # of the form "filtered"
SHORT = "expired|history"  # words of the warnings about a short answer
RESOLUTION = "is read from its history"  # a notice, which InfluxQL joins to its warnings


@step
class Query(Step):
    """An answer is {(job or None, start of the bucket or None): value}, without nulls and zeros."""
    table: str
    via: str
    form: str
    aggregate: str
    column: str | None
    where: Where
    by_job: bool = False
    width: int | None = None

    weight = 16
    changes = False

    @classmethod
    def draw(cls, dice, db):
        via = dice.choice(["SQL", "SQL", "InfluxQL", "PromQL", "PromQL"])
        form, aggregate = dice.choice(FORMS[via]), dice.choice(list(AGGREGATES))
        start, end = sorted([dice.choice([0, dice.time()]), dice.choice([DAYS * DAY, dice.time()])])
        where = Where(dice.maybe(0.25, dice.choice(JOBS)), start=start, end=end)
        by_job, width = dice.chance(0.5), dice.choice([None, None, DAY, DAY, HOUR])
        if form == "unbounded":
            where, width = Where(where.job), None
        elif form == "scaled":
            aggregate = dice.choice(["sum", "avg", "max"])
        elif form == "distinct":
            aggregate, by_job, width = "count", True, None
        elif form == "beside a tag":
            aggregate, by_job, width = dice.choice(["first", "last", "min", "max"]), False, None
        elif via == "PromQL":
            aggregate, by_job, width = "max" if form == "subquery" else aggregate, True, None
        return cls(dice.table(), via, form, aggregate,
                   None if form == "distinct" else dice.column(db), where, by_job, width)

    def fits(self, db):
        table, (start, end) = db.tables.get(self.table), self.where.times()
        return table and self.column in (None, *table.columns) and start < end and (
            self.via != "PromQL" or self.table == "samples") and (
            self.via != "InfluxQL" or table.kind.has_tags) and (
            self.aggregate not in ENDS or table.kind.is_by_time)

    # --- Tidemark's answer ---

    def sql(self):
        if self.form == "distinct":
            return f"SELECT DISTINCT job, NULL, 1 FROM {self.table}{self.where.clause()}"
        keys = ["job" if self.by_job else "NULL",
                f"time_bucket('{self.width} seconds', time)" if self.width else "NULL"]
        groups = ", ".join(key for key in keys if key != "NULL")
        argument = f"{self.column} * 2" if self.form == "scaled" else self.column
        return (f"SELECT {', '.join(keys)}, {self.aggregate}({argument}) FROM {self.table}"
                + self.clause() + f" GROUP BY {groups}" * bool(groups))

    def clause(self):
        return self.where.clause() + f" AND {self.column} > {THRESHOLD}" * (self.form == "filtered")

    def ask(self, client):
        """The rows of the reply have the job, the bucket and the value."""
        if self.via == "SQL":
            return client.sql(self.sql())
        if self.via == "InfluxQL":
            groups = ", ".join(["job"] * self.by_job + [f"time({self.width}s)"] * bool(self.width))
            reply = client.influxql(
                f"SELECT {self.aggregate.replace('avg', 'mean')}({self.column})"
                + ", job" * (self.form == "beside a tag") + f" FROM {self.table}{self.clause()}"
                + f" GROUP BY {groups}" * bool(groups))
            reply.rows = [(job, time if self.width else None, value)
                          for job, time, value, *_ in reply.rows]
            return reply
        start, end = self.where.times()
        selector = f'm{{job="{self.where.job}"}}' if self.where.job else "m"
        span = f"{end - start}s" + ":1m" * (self.form == "subquery")
        reply = client.prometheus("query", query=f"{self.aggregate}_over_time({selector}[{span}])",
                                  time=ORIGIN + end)
        reply.rows = [(job, None, value) for job, value in reply.rows]
        return reply

    # --- the model's answer ---

    def evaluate(self, table, rows, time_of=lambda row: row.time):
        selects = self.where.selector(table)
        lineage = self.column and table.columns[self.column].lineage
        least = THRESHOLD if self.form == "filtered" else 0
        rows = [row for row in sorted(rows, key=lambda row: row.time)
                if selects(row._replace(time=time_of(row)))
                and (not lineage or row.values.get(lineage, 0) > least)]
        groups = grouped(rows, lambda row: (
            row.job if self.by_job else None, self.width and floor(time_of(row), self.width)))
        return {key: self.value_of(group, lineage) for key, group in groups.items()}

    def value_of(self, rows, lineage):
        if not lineage:
            return {"distinct": 1, "distinct times": len({row.time for row in rows})}.get(
                self.form, len(rows))
        ends = {"first": rows[:2], "last": rows[-2:]}.get(self.aggregate, [])
        if len(ends) == 2 and ends[0].time == ends[1].time:
            return TIE
        factor = 2 if self.form == "scaled" else 1
        return AGGREGATES[self.aggregate]([row.values[lineage] * factor for row in rows])

    # --- the judge ---

    def play(self, run):
        self.judge(run, run.send(lambda: self.ask(run.client)))

    def judge(self, run, reply):
        table = run.db.tables[self.table]
        found = {(job, start): value for job, start, value in reply.rows if value}
        run.note(table, self.via)
        run.facts |= {table.kind_name, self.form,
                      "first or last" if self.aggregate in ENDS else self.aggregate}

        def equals(wanted):
            return found.keys() == wanted.keys() and all(
                value == TIE or abs(value - found[key]) < 1e-5 for key, value in wanted.items())
        # The two differ where a change has warned that it does not reach the history.
        history, whole = table.history, table.rows + table.expired()
        wanted = self.evaluate(table, history.rows if history else whole)
        is_right = equals(wanted) or equals(self.evaluate(table, whole))
        if history and self.cuts_a_bucket(history):
            run.facts.add("cuts a bucket")
            if equals(self.evaluate(table, history.rows, lambda row: floor(
                    row.time, history.width if row.time < history.frozen_until else 1))):
                run.facts.add("each bucket counts at its start")
        if self.via == "PromQL":  # it would read the frozen buckets of a view that had last()
            run.told([name for name, view in table.views.items()
                      if self.where.start < view.frozen_until], "cannot read")
        if history and self.reaches_history(table):
            run.facts.add("reaches history")
            if any(row not in history.rows for row in table.rows):
                run.facts.add("history lacks stored rows")
            has_doubt = "repeats" in history.announced and run.told(words=DOUBT)
            if has_doubt and history.doubted:
                run.facts.add("unknown old values")
            if has_doubt and "RunRule" in run.facts:  # such a run resolves no alert
                found = {key: value for key, value in found.items() if key in wanted}
                is_right |= equals(wanted)
            is_rounded = "rounding" in history.announced and run.told([self.table], ROUNDED)
            is_stale = "changes" in history.announced and run.told([self.table], STALE)
            # The audit cannot follow the old values of a column that history lacks elsewhere.
            if is_stale and (self.needs(table) - {"job"}) & history.announced:
                run.facts.add("unknown old values")
            reply.warnings = [part for text in reply.warnings
                              for part in re.split("; (?=the result|\")", text)
                              if not (is_stale and STALE in part) and RESOLUTION not in part
                              and not (is_rounded and ROUNDED in part)
                              and not (has_doubt and re.search(DOUBT, part))]
            if any(re.search(SHORT, text) for text in reply.warnings) and run.told(
                    None if self.via == "PromQL" else [self.table], SHORT):
                self.judge_warning(run, table, reply, equals(self.evaluate(table, table.rows)))
                return
        if not is_right and "unknown old values" not in run.facts:
            run.report("a wrong answer", f"{found}, and the model has {wanted}",
                       *["only stored rows"] * equals(self.evaluate(table, table.rows)))

    def judge_warning(self, run, table, reply, has_stored_rows):
        # A rule with a short result resolves no alert.
        if "leaves out the expired rows" in reply.warnings[0] and not (
                has_stored_rows or "RunRule" in run.facts):
            run.report("a wrong answer", f"{reply.rows} is not that of the stored rows", "warned")
        # A cut has its own warning, which excuses only the times at which the rows count.
        if self.via != "PromQL" and all("may be inexact" in text for text in reply.warnings) and (
                not run.facts & {"each bucket counts at its start", "history lacks stored rows",
                                 "unknown old values"}):
            run.report("a wrong answer", f"{reply.rows} is not that of whole buckets", "warned")
        needed = self.needs(table)
        if not (self.form in MAY_NEED_ROWS or "cuts a bucket" in run.facts
                or needed & table.history.announced):
            run.report("history does not answer", reply.warnings[0],
                       *[f"of {table.columns[self.column].type}"] if self.column else [],
                       *["by job"] * ("job" in needed))

    def needs(self, table):
        return {"rows", *[table.columns[name].lineage for name in [self.column] if name],
                *["job"] * bool(self.by_job or self.where.job)}

    def reaches_history(self, table):
        """The manual lets the warning go by the range of times alone."""
        lookback = 300 if self.form == "subquery" else 0
        return self.where.times()[0] - lookback < table.history.frozen_until

    def cuts_a_bucket(self, history):
        start, end = self.where.times()
        return any(time not in (NEVER, ALWAYS) and time % history.width
                   and time < history.frozen_until for time in (start, end)) or (
            (self.width or DAY) < history.width and start < history.frozen_until)


def query_of_rule(table, form):
    return Query(table, "SQL", form, "count", None, Where(start=NEVER), by_job=True)


@step
class CreateRule(Step):
    """An alert for each job, whose value is a count."""
    table: str
    rule: str
    form: str

    weight = 1.5

    @classmethod
    def draw(cls, dice, db):
        return cls(dice.table(), f"on_{dice.table()}", dice.choice(["plain", "distinct times"]))

    def fits(self, db):
        return self.table in db.tables and self.rule not in db.rules

    def play(self, run):
        table, query = run.db.tables[self.table], query_of_rule(self.table, self.form)
        run.sql(f"CREATE ALERT {self.rule} EVERY 200ms AS SELECT job,"
                f" count({'*' if self.form == 'plain' else 'DISTINCT time'}) AS value"
                f" FROM {self.table}{query.where.clause()} GROUP BY job")
        run.db.rules[self.rule] = query
        if table.history and query.reaches_history(table) and (
                self.form != "plain" or not table.kind.has_tags):
            run.told([self.table], SHORT)
        for subject, words in ("changes", STALE), ("rows", LACKING), ("repeats", DOUBT):
            if table.history and subject in table.history.announced:
                run.told([self.table], words)


@step
class RunRule(Step):
    """The alerts are the answer. What SHOW RULES says of the run counts as its warning."""
    rule: str

    weight = 2
    changes = False

    @classmethod
    def draw(cls, dice, db):
        return cls(f"on_{dice.table()}")

    def fits(self, db):
        return self.rule in db.rules and db.rules[self.rule].fits(db)

    def play(self, run):
        def run_after(time):
            state = next(r for r in run.ask("SHOW RULES").records() if r["name"] == self.rule)
            return state["last_run"] is not None and state["last_run"] > time and state
        # A run may show before its alerts do, so this waits for two.
        state = {"last_run": run.ask("SELECT now()").rows[0][0]}
        for _ in range(2):
            state = run.cluster.wait("a run of the rule", lambda: run_after(state["last_run"]))
        alerts = [alert for alert in run.ask("SHOW ALERTS").records()
                  if alert["name"] == self.rule and alert["state"] == "firing"]
        query = run.db.rules[self.rule]
        if "leaves out the expired rows" in (state["error"] or ""):
            # Such a rule resolves no alert, so those without stored rows are no part of its answer.
            table = run.db.tables[query.table]
            jobs = {job for job, _ in query.evaluate(table, table.rows)}
            alerts = [alert for alert in alerts if alert["labels"]["job"] in jobs]
        query.judge(run, run.take(Reply(
            [(alert["labels"]["job"], None, alert["value"]) for alert in alerts],
            warnings=[state["error"]] if state["error"] else [])))
        run.note(run.db.tables[query.table], "rule")
