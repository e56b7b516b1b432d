# SPDX-License-Identifier: Apache-2.0
"""The steps that must change no answer: retirement, tiering, vacuums and quotas."""

from harness import ended_series, web
from run import QUOTAS
from step import Step, step


class Upkeep(Step):
    changes = False

    @classmethod
    def draw(cls, dice, db):
        return cls()

    def fits(self, db):
        return any(table.rows for table in db.tables.values())

    @staticmethod
    def note(run, feature):
        for table in run.db.tables.values():
            if table.rows and table.kind.is_by_time:
                run.note(table, feature)


@step
class Retire(Upkeep):
    """Series end only during this step, so that the paired run can leave it out."""
    weight = 2.5

    def play(self, run):
        for name, value in ended_series.SETTINGS.items():
            run.ask(f"SET CLUSTER SETTING {name} = '{value}'")

        def checkpoint():
            run.ask("SELECT pg_sleep(0.05)")  # the leader searches for such series by a timer
            run.ask("CHECKPOINT")
        metrics = ended_series.retire(checkpoint, run.cluster.https[run.client.node])
        for name in ended_series.SETTINGS:
            run.ask(f"RESET CLUSTER SETTING {name}")
        if metrics["tidemark_series_ended"]:
            self.note(run, "ended series")


@step
class Cool(Upkeep):
    """Parts go cold only during this step."""
    weight = 2.5

    def play(self, run):
        run.ask("SET CLUSTER SETTING ts.tier.cold_after = '1s'")
        # The snapshot of a rule can keep the local files for a moment.
        run.cluster.wait("tier_now()", lambda: not run.client.sql("SELECT tier_now()").error)
        run.ask("SET CLUSTER SETTING ts.tier.cold_after = '100y'")
        if web.metrics(run.cluster.https[run.client.node])["tidemark_tier_cold_parts"]:
            self.note(run, "cold parts")


@step
class Vacuum(Upkeep):
    weight = 0.7

    def play(self, run):
        run.ask("VACUUM")


@step
class Quota(Upkeep):
    """Sets a quota to what the database has. Run.send() judges the refusals."""
    setting: str

    weight = 1.5

    @classmethod
    def draw(cls, dice, db):
        return cls(dice.choice(QUOTAS))

    def play(self, run):
        count = max(1, run.usage()[self.setting.removeprefix("max_")])
        run.sql(f"ALTER DATABASE {run.name} SET {self.setting} = {count}")
        for table in run.db.tables.values():
            run.note(table, "quota")
