# SPDX-License-Identifier: Apache-2.0
"""PostgreSQL, with triggers for the rules in which Tidemark's manual differs from it:

- A row with the key of another row replaces it, is merged into it or is discarded.
- A tag that is not primary belongs to its series. The first row sets it, and an update changes it
  in all rows.
- ON CONFLICT DO UPDATE refuses two proposed rows of one key, even if its WHERE skips the first.
- A series without rows keeps its tags until a checkpoint removes it, and nobody knows when that
  happens. The table "former" therefore lists the tags that such a series may have when it gets
  rows again, and settle_tags() accepts Tidemark's choice among them.

All state is in the database, so it follows rollbacks. The comment of a column is its role, and the
comment of a table lists its traits (see shapes.py).
"""

import dataclasses
import json

import answers
from psycopg.conninfo import make_conninfo
from tables import literal

SCHEMA = """
DROP SCHEMA IF EXISTS model, rules CASCADE; CREATE SCHEMA model; CREATE SCHEMA rules;
SET search_path = rules;
SET model.rule = override;
CREATE TABLE former (relation oid, series jsonb, tags jsonb, UNIQUE (relation, series, tags));
CREATE TABLE proposed (statement timestamptz, series jsonb, at timestamptz,
                       UNIQUE (statement, series, at));
SET search_path = model, rules, public;
"""
TRIGGERS = """
ALTER TABLE {table} ADD CONSTRAINT {table}_pkey UNIQUE NULLS NOT DISTINCT ({key});
CREATE FUNCTION {table}_rules() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
    stored record;
    rule text := current_setting('model.rule');
BEGIN
    IF TG_OP = 'UPDATE' THEN
        UPDATE {table} t SET {spread_tags} WHERE {same_series} AND {other_tags};
        RETURN NULL;
    ELSIF TG_OP = 'DELETE' THEN
        NEW := OLD;
    ELSIF {lacks_value} THEN
        RETURN NEW;
    ELSIF current_query() LIKE '% DO UPDATE %' THEN
        INSERT INTO proposed VALUES (statement_timestamp(), {series}, NEW.{time})
            ON CONFLICT DO NOTHING;
        IF NOT FOUND THEN RAISE cardinality_violation; END IF;
    END IF;
    SELECT * INTO stored FROM {table} t WHERE {same_series} LIMIT 1;
    IF NOT FOUND THEN
        INSERT INTO former VALUES (TG_RELID, {series}, {tags}) ON CONFLICT DO NOTHING;
        RETURN NEW;
    ELSIF TG_OP = 'DELETE' THEN
        RETURN NULL;
    ELSIF current_query() LIKE '% ON CONFLICT %' THEN
        IF NOT EXISTS (SELECT FROM {table} t WHERE {same_row}) THEN {take_tags} END IF;
        RETURN NEW;
    END IF;
    {take_tags}
    DELETE FROM {table} t WHERE {same_row} RETURNING * INTO stored;
    IF FOUND AND rule = 'discard' THEN
        RETURN stored;
    ELSIF FOUND AND (rule = 'merge' OR {joins_rows}) THEN
        {merge}
    END IF;
    RETURN NEW;
END $$;
CREATE TRIGGER inserting BEFORE INSERT ON {table} FOR EACH ROW EXECUTE FUNCTION {table}_rules();
CREATE TRIGGER changed AFTER DELETE {or_update} ON {table} FOR EACH ROW
    WHEN (pg_trigger_depth() = 0) EXECUTE FUNCTION {table}_rules();
"""
# The queries that follow every step. A function keeps their plans.
FUNCTIONS = """
CREATE FUNCTION public.description_of(relation oid)
RETURNS TABLE (number int2, name name, role text, not_null bool, traits text) LANGUAGE plpgsql
SET plan_cache_mode = force_generic_plan AS $$ BEGIN RETURN QUERY
    SELECT attnum, attname, c.description, attnotnull, coalesce(t.description, '')
    FROM pg_attribute LEFT JOIN pg_description c ON (c.objoid, c.objsubid) = (relation, attnum)
                      LEFT JOIN pg_description t ON (t.objoid, t.objsubid) = (relation, 0)
    WHERE attrelid = relation AND attnum > 0 AND NOT attisdropped ORDER BY 1;
END $$;
CREATE FUNCTION public.names_of(kind "char") RETURNS SETOF name LANGUAGE plpgsql
SET plan_cache_mode = force_generic_plan AS $$ DECLARE own oid := to_regnamespace('model'); BEGIN
    RETURN QUERY SELECT relname FROM pg_class WHERE relnamespace = own AND relkind = kind
    ORDER BY 1;
END $$
"""
DESCRIPTION = "SELECT * FROM description_of(to_regclass(%s))"
# Without autovacuum, each history would leave the catalog slower.
VACUUM = "VACUUM pg_class, pg_attribute, pg_constraint, pg_depend, pg_index, pg_trigger"


@dataclasses.dataclass
class Table:
    name: str
    columns: list  # (number, name, role, NOT NULL)
    traits: list

    def names(self, *roles):
        return [name for _, name, role, _ in self.columns if role in roles]

    def in_order(self):
        if "tags_last" in self.traits:
            return self.names("time", "column") + self.names("tag", "primary")
        return [name for _, name, _, _ in self.columns]

    def as_json(self, row, wanted):
        """By number and without nulls, so that ALTER TABLE leaves it valid."""
        pairs = ", ".join(f"'{number}', {row}.{name}::text"
                          for number, name, role, _ in self.columns if role == wanted)
        return f"jsonb_strip_nulls(jsonb_build_object({pairs}))"

    def from_json(self, values, wanted):
        return {name: values.get(str(number))
                for number, name, role, _ in self.columns if role == wanted}

    def triggers(self):
        (time,), tags = self.names("time"), self.names("tag")
        same_series = " AND ".join(
            ["true", *(f"t.{c} IS NOT DISTINCT FROM NEW.{c}" for c in self.names("primary"))])
        return TRIGGERS.format(
            table=self.name, time=time, key=", ".join([time, *self.names("primary")]),
            same_series=same_series, same_row=f"t.{time} = NEW.{time} AND {same_series}",
            lacks_value=" OR ".join(f"NEW.{c} IS NULL" for _, c, _, need in self.columns if need),
            series=self.as_json("NEW", "primary"), tags=self.as_json("NEW", "tag"),
            or_update=f"OR UPDATE OF {', '.join(tags)}" if tags else "",
            joins_rows="joins_rows" in self.traits,
            spread_tags=", ".join(f"{c} = NEW.{c}" for c in tags or [time]),
            other_tags=f"{self.as_json('t', 'tag')} <> {self.as_json('NEW', 'tag')}",
            take_tags="".join(f"NEW.{c} := stored.{c};" for c in tags),
            merge="".join(f"NEW.{c} := coalesce(NEW.{c}, stored.{c});"
                          for c in self.names("column")))


def matching(values):
    return " AND ".join(["true", *(f"{name} IS NULL" if value is None else
                                   f"{name} = {literal(value)}" for name, value in values.items())])


class Oracle:
    """Begins without tables."""

    def __init__(self, connection):
        self.connection = connection
        self.lasting = []  # the definitions of the open transaction that survive a rollback
        connection.execute("ROLLBACK")
        connection.execute(SCHEMA)
        connection.execute(VACUUM)

    def connect(self):
        """A second session, the caller's."""
        info = self.connection.info
        connection = answers.connect(make_conninfo(info.dsn, password=info.password))
        connection.execute("SET search_path = model, rules, public")
        return connection

    def status(self):
        return self.connection.info.transaction_status.name

    def names(self, relkind):
        if self.status() == "INERROR":
            return []
        return [name for name, in self.connection.execute(f"SELECT names_of('{relkind}')")]

    def table_names(self):
        return self.names("r")

    def has_prepared(self, name):
        return self.status() != "INERROR" and bool(self.connection.execute(
            "SELECT FROM pg_prepared_statements WHERE name = %s", [name]).rowcount)

    def setting_of(self, sequences):
        """The statement that puts the sequences into their present state; None without any."""
        states = " UNION ALL ".join(f"SELECT '{name}', last_value, is_called FROM {name}"
                                    for name in sequences)
        return "SELECT " + ", ".join("setval('{}', {}, {})".format(*state) for state in
                                     self.connection.execute(states)) if states else None

    def table(self, name):
        rows = self.connection.execute(DESCRIPTION, [name]).fetchall()
        return Table(name, [row[:4] for row in rows], rows[0][4].split()) if rows else None

    def define(self, statements, name, survives_rollback=False):
        self.connection.execute(
            f"DROP FUNCTION IF EXISTS {name}_rules CASCADE;"
            f" ALTER TABLE IF EXISTS {name} DROP CONSTRAINT {name}_pkey; {statements}")
        if table := self.table(name):
            self.connection.execute(table.triggers())
        if survives_rollback and self.status() != "IDLE":
            self.lasting.append((statements, name))

    def repeat_lasting_definitions(self):
        """After a rollback."""
        for statements, name in self.lasting:
            self.define(statements, name)
        if self.status() == "IDLE":
            self.lasting = []

    def rows(self, table):
        return answers.ask(self.connection,
                           f"SELECT {', '.join(table.in_order())} FROM {table.name}")

    def settle_tags(self, table, has_tags):
        """has_tags(condition) tells whether Tidemark has a row that meets the condition."""
        if not table.names("tag"):
            return
        with_rows = (f"relation = '{table.name}'::regclass"
                     f" AND series IN (SELECT {table.as_json('t', 'primary')} FROM {table.name} t)")
        for series, choices in self.connection.execute(
                f"SELECT series::text, jsonb_agg(tags)::text FROM former WHERE {with_rows}"
                " GROUP BY series HAVING count(*) > 1").fetchall():
            where = matching(table.from_json(json.loads(series), "primary"))
            for choice in json.loads(choices):
                tags = table.from_json(choice, "tag")
                if has_tags(f"{where} AND {matching(tags)}"):
                    changes = ", ".join(f"{name} = {literal(v)}" for name, v in tags.items())
                    self.connection.execute(f"UPDATE {table.name} SET {changes} WHERE {where}")
                    break
        if self.status() == "IDLE":
            self.connection.execute(f"DELETE FROM former WHERE {with_rows}")
