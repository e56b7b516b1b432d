# SPDX-License-Identifier: Apache-2.0
"""SQLAlchemy 1.4 and 2, and pandas on top of it."""

import fixture
from fixture import COLUMNS, ROWS, SELECT, at, new_rows

fixture.need_modules("psycopg2", "sqlalchemy", "pandas")
import pandas  # noqa: E402
import sqlalchemy as sa  # noqa: E402
import sqlalchemy.dialects.postgresql  # noqa: E402
import sqlalchemy.orm  # noqa: E402


class WithEngine(fixture.ClientTest):
    def setUp(self):
        super().setUp()
        self.engine = sa.create_engine(self.dsn, pool_pre_ping=True)
        self.addCleanup(self.engine.dispose)

    def stored_rows(self):
        with self.engine.connect() as connection:
            return [tuple(row) for row in connection.execute(sa.text(SELECT))]


class SqlAlchemy(WithEngine):
    def reflect(self):
        metadata = sa.MetaData()
        metadata.reflect(self.engine)
        return metadata.tables["readings"]

    def test_the_inspector_describes_the_database(self):
        inspector = sa.inspect(self.engine)
        self.assertEqual(inspector.default_schema_name, "public")
        self.assertEqual(inspector.get_schema_names(), ["information_schema", "public"])
        self.assertEqual(inspector.get_table_names(), ["readings"])
        self.assertEqual([inspector.has_table(n) for n in ("readings", "other")], [True, False])
        self.assertEqual(
            [(c["name"], str(c["type"]).replace("_", " "), c["nullable"], c["comment"])
             for c in inspector.get_columns("readings")],
            [("ts", "TIMESTAMP", False, None), ("temp", "DOUBLE PRECISION", True, None),
             ("level", "INTEGER", True, None), ("ok", "BOOLEAN", True, None),
             ("note", "TEXT", True, None), ("host", "TEXT", False, "tag (primary)"),
             ("rack", "BIGINT", True, "tag")])
        key = inspector.get_pk_constraint("readings")
        self.assertEqual((key["name"], key["constrained_columns"]),
                         ("readings_pkey", ["ts", "host"]))
        for kind in "foreign_keys", "indexes", "unique_constraints", "check_constraints":
            self.assertEqual(getattr(inspector, "get_" + kind)("readings"), [], kind)
        self.assertEqual(inspector.get_view_names() + inspector.get_sequence_names(), [])

    def test_a_reflected_table_is_written_and_read(self):
        table = self.reflect()
        self.assertTrue(table.c.ts.type.timezone)
        upsert = sa.dialects.postgresql.insert(table).values(ts=at(0), host="b", rack=2, level=0)
        with self.engine.begin() as connection:
            connection.execute(table.insert(), [dict(zip(COLUMNS, row)) for row in new_rows(5)])
            self.assertEqual(connection.execute(upsert.on_conflict_do_nothing()).rowcount, 0)
            sums = sa.select(table.c.host, sa.func.sum(table.c.level)).group_by(table.c.host)
            self.assertEqual(connection.execute(sums.order_by(table.c.host)).fetchall(),
                             [("a", 30), ("b", 40), ("c", 10)])

    def test_a_mapped_class_creates_its_table(self):
        class Sample(sa.orm.declarative_base()):
            __tablename__ = "samples"
            ts = sa.Column(sa.DateTime(timezone=True), primary_key=True)
            sensor = sa.Column(sa.String(20), primary_key=True)
            value = sa.Column(sa.Float)

        Sample.metadata.create_all(self.engine)
        with sa.orm.Session(self.engine) as session:
            session.add_all([Sample(ts=at(i), sensor="s", value=i / 2) for i in range(3)])
            session.commit()
            self.assertEqual(session.get(Sample, (at(1), "s")).value, 0.5)
            session.delete(session.get(Sample, (at(2), "s")))
            session.commit()
        self.assertEqual(self.query("SELECT sum(value) FROM samples"), "0.5")
        types = {c["name"]: str(c["type"]) for c in sa.inspect(self.engine).get_columns("samples")}
        self.assertEqual(types["sensor"], "VARCHAR(20)")
        Sample.metadata.drop_all(self.engine)
        self.assertEqual(sa.inspect(self.engine).get_table_names(), ["readings"])


class Pandas(WithEngine):
    def test_read_sql_of_a_query_and_of_a_table(self):
        for source in SELECT, "readings":
            frame = pandas.read_sql(source, self.engine).sort_values(["host", "ts"])
            self.assertEqual(list(frame.columns), COLUMNS)
            self.assertEqual(list(frame.ts), [row[0] for row in ROWS])
            self.assertEqual(list(frame.temp.fillna(99)), [1.5, 2.5, 99, -4])
            self.assertEqual(str(frame.rack.dtype), "int64")

    def test_to_sql_appends_to_an_existing_table(self):
        rows = ROWS
        for host, method in ("c", None), ("d", "multi"):
            rows = rows + new_rows(120, host)
            frame = pandas.DataFrame(new_rows(120, host), columns=COLUMNS)
            frame.to_sql("readings", self.engine, if_exists="append", index=False, method=method,
                         chunksize=50)
        self.assertEqual(self.stored_rows(), rows)

    def test_to_sql_creates_and_replaces_a_table(self):
        for count, mode in (1, "fail"), (3, "replace"):
            frame = pandas.DataFrame(new_rows(count), columns=COLUMNS)
            frame.to_sql("other", self.engine, if_exists=mode)
            self.assertEqual(list(pandas.read_sql_table("other", self.engine).ts), list(frame.ts))


if __name__ == "__main__":
    fixture.main()
