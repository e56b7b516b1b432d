# SPDX-License-Identifier: Apache-2.0
"""Plays steps in a database, and collects what the judges find."""

import collections
import dataclasses
import re

import audit
from clients import NAMELESS, Client
from model import DOUBT, Database

QUOTAS = ["max_tables", "max_columns", "max_series"]
# Buckets that are stored just after a checkpoint cause this warning too, so it depends on timing.
GAP = "the checkpoint lacks the rows that were written between"
OFFSET = "start_offset|old buckets"  # words of the warnings that a view follows a change
# What may differ in a paired run: times, ids, and the count of rows that will expire, which
# leaves cold rows unread.
VOLATILE = re.compile(r"\d{4}-\d\d-\d\d[ T][\d:]+\.\d+[^\s,]*|(?<=checkpoint )\d+|seed\w+"
                      r"|(?<=CHECKPOINT )\d+|, about \d+ rows?"
                      r"|(?<=older than )\d\w*|^[\w ]+(?= of .* will expire)")
# These warnings depend on how far the refresher has come.
TIMED = re.compile(f"{DOUBT}|count twice|not counted in frozen")
LOST_BUCKETS = ". This affects "  # the rest of such a warning leaves cold buckets uncounted
# Tidemark gives these warnings only if the table may have frozen buckets.
OF_FROZEN_BUCKETS = re.compile("may still count (the old values|rows that the delete selects)"
                               "|leaves out the expired rows|an UPDATE did not reach them")


def facts_of_difference(own, other):
    """For two entries of the transcripts of a paired run. Either may be None."""
    if not own or not other or own[:2] != other[:2]:
        return set()
    differing = set(own[2]) ^ set(other[2])
    return {"equal rows", *["of frozen buckets"] * all(map(OF_FROZEN_BUCKETS.search, differing))}


class Finding(Exception):
    """Tidemark has broken a rule. 'kind' names the rule, and 'facts' the circumstances."""

    def __init__(self, kind, facts, detail):
        super().__init__(f"{kind}: {detail}\n  facts: {sorted(facts)}")
        self.kind, self.facts = kind, facts


class OutsideModel(Exception):
    """The model cannot follow, as after some known faults. The script then ends."""


@dataclasses.dataclass
class Entry:
    """A change in the journal. A checkpoint that follows 'index' has the state 'before'."""
    index: int
    step: object
    before: Database
    after: Database


def index_of(reply):
    """The log index of a reply with one LSN."""
    high, low = reply.rows[0][0].split("/")
    return int(high, 16) << 32 | int(low, 16)


class Run:
    """One database. 'script' is the Script that it belongs to."""

    def __init__(self, script, name):
        self.script, self.name, self.cluster = script, name, script.servers.cluster
        self.db, self.before = Database(), Database()
        self.journal = []
        self.midways = {}  # by the position of a Race: the log index between its two commits
        self.saved = {}  # by label: the clause of RESTORE, and the position in the journal
        self.features = collections.defaultdict(set)  # by the lineage of a table
        self.clients = [Client(self.cluster, node, name, script.sent)
                        for node in range(self.cluster.count)]
        self.step, self.transcript_start = None, 0
        self.warnings, self.unexplained, self.facts = [], [], set()
        self.sources = {}  # what RESTORE has read, for the audit

    def close(self):
        for client in self.clients:
            client.close()

    def play(self, step):
        self.step, self.before, self.sources = step, self.db.copy(), {}
        self.warnings, self.unexplained, self.facts = [], [], step.facts()
        self.transcript_start = len(self.script.transcript)
        if step.changes:
            if self.script.is_paired:
                self.store_first_buckets()
            # The leader makes only ten such checkpoints in a row by itself.
            index = index_of(self.ask("SELECT pg_current_wal_lsn()::text"))
            self.ask("CHECKPOINT")
        step.play(self)
        if step.changes:
            self.observe_checkpoint(index)
            audit.audit(self)
            self.journal.append(Entry(index, step, self.before, self.db.copy()))
        for warning in self.unexplained:
            self.report("a needless warning", warning, *self.facts_of(warning),
                        *self.source_facts())

    # --- paired runs ---

    def observe(self, outcome):
        """For an outcome that depends on whether the leader has removed an empty series yet."""
        self.script.outcomes.append((self.transcript_start, outcome))

    def observe_checkpoint(self, index):
        """A change of a table without rows keeps a checkpoint only if it has an empty series."""
        table = self.before.tables.get(getattr(self.step, "table", None))
        if self.script.is_paired and table and not table.jobs():
            self.observe(any(record["id"] > index
                             for record in self.ask("SHOW CHECKPOINTS").records()))

    def store_first_buckets(self):
        """RESTORE warns of a dropped level or view only if it had stored buckets. The halves of a
        paired run would differ if the refresher had stored the first ones in only one of them."""
        for name, in self.ask(
                "SELECT relname FROM pg_stat_materialized_views WHERE stored_buckets = 0").rows:
            self.ask(f'REFRESH MATERIALIZED VIEW "{name}"')

    # --- requests ---

    @property
    def client(self):
        return self.clients[self.step.node % len(self.clients)]

    def ask(self, text, node_offset=0):
        """A statement that serves the test. It must succeed, and its warnings are not judged."""
        count = len(self.script.sent)
        reply = self.clients[(self.step.node + node_offset) % len(self.clients)].sql(text)
        del self.script.sent[count:]
        if reply.error:
            self.fail("an error", f"{reply.error}, in: {text}", reply.error[:5])
        return reply

    def take(self, reply, may_fail=False):
        """Takes the reply to a request of the step. Each of its warnings needs an explanation."""
        reply.warnings = [text for text in reply.warnings if GAP not in text]
        self.warnings += reply.warnings
        self.unexplained += reply.warnings
        self.script.sent += [f"  WARNING: {text}" for text in reply.warnings]
        self.script.sent += [f"  ERROR: {reply.error}"] * bool(reply.error)
        self.script.transcript.append((self.step, sorted(map(repr, reply.rows)), sorted(
            {VOLATILE.sub("_", text.partition(LOST_BUCKETS)[0])
             for text in [reply.error, *reply.warnings] if not TIMED.search(text)})))
        if reply.error and not may_fail:
            self.fail("an error", reply.error, reply.error.split(":")[0])
        return reply

    def send(self, request, adds=(), may_fail=False):
        """Takes the reply of request(). A quota may refuse what the step 'adds'. The test then
        raises that quota, and repeats the request."""
        warnings = []
        for _ in range(len(QUOTAS) + 1):
            reply = request()
            message = " ".join([reply.error, *reply.warnings])
            if not (found := re.search(r"quota exceeded.*?(max_\w+)", message)):
                break
            if found[1] not in adds or not self.usage()[found[1]]:
                self.report("a needless refusal", message, f"quota {found[1]}")
            self.ask(f"ALTER DATABASE {self.name} SET {found[1]} = 10000")
            self.facts.add("repeated at a quota")
            warnings += [text for text in reply.warnings if "quota exceeded" not in text]
        reply.warnings = list(dict.fromkeys(warnings + reply.warnings))
        return self.take(reply, may_fail)

    def sql(self, text, adds=(), may_fail=False):
        return self.send(lambda: self.client.sql(text), adds, may_fail)

    def usage(self):
        return next(record for record in self.ask("SHOW QUOTAS").records()
                    if record["database_name"] == self.name)

    # --- warnings ---

    def told(self, names=None, words=""):
        """Whether a warning of the step has the words and one of the names. The caller has found
        the reason for such a warning, so it counts as explained."""
        def fits(text):
            return re.search(words, text) and (names is None or text.startswith(NAMELESS) or any(
                re.search(f'"{name}(@\\w+)?"', text) for name in names))
        self.unexplained = [text for text in self.unexplained if not fits(text)]
        return any(map(fits, self.warnings))

    def facts_of(self, warning):
        """A known fault may ask for any three words in a row, as in 'says: may still count'."""
        words = re.findall(r"\w+", warning)
        return [f"says: {' '.join(three)}" for three in zip(words, words[1:], words[2:])]

    # --- findings ---

    def source_facts(self):
        return [fact for _, facts in self.sources.values() for fact in facts]

    def report(self, kind, detail, *facts):
        """Raises a Finding, unless it is a known fault."""
        self.script.judge(Finding(kind, self.facts | set(facts), detail))

    def fail(self, kind, detail, *facts):
        """The same for a state that the model cannot follow."""
        self.report(kind, detail, *facts)
        raise OutsideModel(kind)

    def note(self, table, *features):
        """For the table of pairs."""
        self.features[table.lineage].update(features, [table.kind_name])
