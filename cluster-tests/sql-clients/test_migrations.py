# SPDX-License-Identifier: Apache-2.0
"""Tools that create their own tables, with their default settings: pandas, SQLAlchemy's ORM,
Alembic, Django and pgbench."""

import datetime
import os
import pathlib
import shutil
import sys
import tempfile

from fixture import ClientTest, main, need, need_modules

need_modules("psycopg2", "sqlalchemy", "pandas", "alembic", "django")
need(shutil.which("pgbench"), "postgresql")

import pandas  # noqa: E402
import sqlalchemy as sa  # noqa: E402
from sqlalchemy import orm  # noqa: E402

REVISIONS = {"r1": (None, """
    op.create_table("site", sa.Column("id", sa.Integer, primary_key=True),
                    sa.Column("name", sa.String(20), nullable=False, unique=True))
    op.create_table("device", sa.Column("id", sa.Integer, primary_key=True),
                    sa.Column("serial", sa.Integer), sa.Column("site", sa.Integer))
    op.execute("INSERT INTO site (name) VALUES ('north')")
    op.execute("INSERT INTO device (serial, site) VALUES (7, 1)")
""", """
    op.drop_table("device")
    op.drop_table("site")
"""), "r2": ("r1", """
    op.add_column("device", sa.Column("active", sa.Boolean, nullable=False, server_default="true"))
    op.alter_column("device", "serial", type_=sa.Text, new_column_name="code")
    op.create_foreign_key("device_site", "device", "site", ["site"], ["id"], ondelete="CASCADE")
    op.create_index("device_code", "device", ["code"], unique=True)
    op.create_check_constraint("code_given", "device", "code <> ''")
    op.rename_table("device", "sensor")
""", """
    op.rename_table("sensor", "device")
    op.drop_constraint("code_given", "device")
    op.drop_index("device_code")
    op.drop_constraint("device_site", "device")
    op.alter_column("device", "code", type_=sa.Integer, new_column_name="serial",
                    postgresql_using="code::integer")
    op.drop_column("device", "active")
"""), "r3": ("r2", """
    op.create_table("half", sa.Column("id", sa.Integer))
    op.execute("INSERT INTO site (name) VALUES ('north')")
""", "\n    pass\n")}

MODELS = """
from django.db import models

class Site(models.Model):
    name = models.CharField(max_length=20, unique=True)

class Meter(models.Model):
    site = models.ForeignKey(Site, on_delete=models.CASCADE)
    config = models.JSONField(default=dict)
    price = models.DecimalField(max_digits=8, decimal_places=2)

    class Meta:
        constraints = [models.UniqueConstraint(
            fields=["site"], condition=models.Q(price__gt=2), name="one_dear_meter")]
"""

DJANGO_USE = """
from decimal import Decimal
from django.contrib.auth import authenticate
from django.db import IntegrityError, transaction
from django.db.models import F, Sum
from plant.models import Meter, Site
site, _ = Site.objects.get_or_create(name="°C north")
Meter.objects.bulk_create(
    [Meter(site=site, config={"k": {"n": i}}, price=Decimal("1.25")) for i in range(3)])
with transaction.atomic():
    Meter.objects.select_for_update().get(config__k__n=1)
    Meter.objects.filter(config__contains={"k": {"n": 1}}).update(price=F("price") * 2)
try:
    Meter.objects.update(price=3)
except IntegrityError as error:
    print(error.__cause__.diag.constraint_name)
print(Meter.objects.aggregate(total=Sum("price"))["total"], site.delete()[0],
      authenticate(username="boss", password="a long secret").is_superuser)
"""


class Migrations(ClientTest):
    def setUp(self):
        super().setUp()
        self.engine = sa.create_engine(self.dsn)
        self.addCleanup(self.engine.dispose)
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(self.folder)

    def python(self, *arguments, code=0):
        return self.run_program(sys.executable, "-B", *arguments, code=code)

    def test_pandas_creates_appends_to_and_replaces_a_table(self):
        frame = pandas.DataFrame({"at": [datetime.datetime(2024, 1, 1)] * 2, "v": [1.5, None],
                                  "ok": [True, False], "note": ["ü", None]})
        frame.to_sql("frame", self.engine)
        pandas.testing.assert_frame_equal(
            pandas.read_sql_table("frame", self.engine).drop(columns="index"), frame)
        frame.to_sql("frame", self.engine, if_exists="append")
        self.assertEqual(self.query("SELECT count(*) FROM frame"), "4")
        for name in ("frame", "readings"):
            frame[["v"]].to_sql(name, self.engine, if_exists="replace")
            self.assertEqual(self.query(f"SELECT * FROM {name} ORDER BY 1"), "0|1.5\n1|")

    def test_the_orm_creates_changes_and_drops_related_tables(self):
        base = orm.declarative_base()

        class Site(base):
            __tablename__ = "site"
            id = sa.Column(sa.Integer, primary_key=True)
            name = sa.Column(sa.String(20), unique=True)
            devices = orm.relationship("Device", cascade="all, delete-orphan")

        class Device(base):
            __tablename__ = "device"
            id = sa.Column(sa.BigInteger, primary_key=True)
            site = sa.Column(sa.ForeignKey("site.id"), nullable=False, index=True)
            added = sa.Column(sa.DateTime(timezone=True), server_default=sa.func.now())

        base.metadata.create_all(self.engine)
        base.metadata.create_all(self.engine)
        with orm.Session(self.engine) as session:
            session.add_all([Site(name=name, devices=[Device(), Device()]) for name in "ab"])
            session.commit()
            session.add(Site(name="a"))
            with self.assertRaises(sa.exc.IntegrityError) as refused:
                session.commit()
            self.assertEqual(refused.exception.orig.diag.constraint_name, "site_name_key")
            session.rollback()
            session.delete(session.query(Site).filter_by(name="a").with_for_update().one())
            session.commit()
            self.assertEqual([(d.site, d.added.year > 2000) for d in session.query(Device)],
                             [(2, True)] * 2)
        base.metadata.drop_all(self.engine)
        self.assertEqual(sa.inspect(self.engine).get_table_names(), ["readings"])

    def test_alembic_upgrades_and_downgrades_and_a_failed_revision_leaves_nothing(self):
        self.python("-m", "alembic", "init", "history")
        settings = self.folder / "alembic.ini"
        settings.write_text(
            settings.read_text().replace("driver://user:pass@localhost/dbname", self.dsn))
        for name, (before, up, down) in REVISIONS.items():
            (self.folder / "history" / "versions" / f"{name}.py").write_text(
                "from alembic import op\nimport sqlalchemy as sa\n"
                f"revision, down_revision = {name!r}, {before!r}\n"
                f"def upgrade():{up}def downgrade():{down}")
        self.python("-m", "alembic", "upgrade", "r1")
        self.assertIn("UniqueViolation",
                      self.python("-m", "alembic", "upgrade", "head", code=1).stderr)
        self.assertEqual(self.query("TABLE alembic_version; TABLE device"), "r1\n1|7|1")
        self.python("-m", "alembic", "upgrade", "r2")
        self.assertEqual(self.query("SELECT code || '', active FROM sensor"), "7|t")
        self.python("-m", "alembic", "downgrade", "r1")
        self.assertEqual(self.query("SELECT serial + 1 FROM device"), "8")
        self.python("-m", "alembic", "downgrade", "base")
        self.assertEqual(sorted(sa.inspect(self.engine).get_table_names()),
                         ["alembic_version", "readings"])

    def test_django_migrates_and_stores_json_and_decimals(self):
        self.python("-m", "django", "startproject", "site_of_test", ".")
        self.python("manage.py", "startapp", "plant")
        (self.folder / "plant" / "models.py").write_text(MODELS)
        database = {"ENGINE": "django.db.backends.postgresql", "NAME": self.database,
                    "USER": "root", "HOST": "127.0.0.1", "PORT": self.port}
        with open(self.folder / "site_of_test" / "settings.py", "a") as settings:
            settings.write(f"DATABASES = {{'default': {database}}}\nINSTALLED_APPS += ['plant']\n")
        self.python("manage.py", "makemigrations", "plant")
        self.python("manage.py", "migrate")
        os.environ["DJANGO_SUPERUSER_PASSWORD"] = "a long secret"
        self.python("manage.py", "createsuperuser", "--noinput", "--username=boss",
                    "--email=boss@example.com")
        self.assertEqual(self.python("manage.py", "shell", "-c", DJANGO_USE).stdout,
                         "one_dear_meter\n5.00 4 True\n")
        self.python("manage.py", "migrate", "auth", "zero")

    def test_pgbench_initializes_and_keeps_its_balances_equal(self):
        self.run_program("pgbench", "-i", self.dsn)
        done = self.run_program("pgbench", "--client=4", "--transactions=25", self.dsn)
        self.assertIn("actually processed: 100/100", done.stdout)
        sums = self.query("SELECT sum(abalance) FROM pgbench_accounts;"
                          "SELECT sum(tbalance) FROM pgbench_tellers;"
                          "SELECT sum(bbalance) FROM pgbench_branches;"
                          "SELECT sum(delta) FROM pgbench_history").split()
        self.assertEqual(sums, sums[:1] * 4)


main()
