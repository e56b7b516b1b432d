# SPDX-License-Identifier: Apache-2.0
"""Rebuilds the rows of tables from their changes, as docs/reference/change-formats.md describes."""

import dataclasses
import datetime
import struct


def moment(text):
    return datetime.datetime.fromisoformat(text)


def float32(value):
    return struct.unpack("f", struct.pack("f", value))[0]


def decode(field, value):
    type_name = field["type"]
    if type_name == "timestamp" and "with time zone" in field.get("sql_type", "with time zone"):
        return moment(value)
    return float32(value) if type_name == "float32" and not isinstance(value, str) else value


@dataclasses.dataclass
class Series:
    tags: dict = dataclasses.field(default_factory=dict)
    rows: dict = dataclasses.field(default_factory=dict)  # by time


class Table:
    """Has a method for each kind of change. Values are kept by id, and nulls are left out."""

    def __init__(self, definition):
        self.definition = definition
        self.series = {}

    def by_id(self, group, values):
        fields = {field["name"]: field for field in self.definition[group]}
        return {fields[name]["id"]: decode(fields[name], value)
                for name, value in values.items() if value is not None}

    def by_name(self, group, values):
        return {field["name"]: values.get(field["id"]) for field in self.definition[group]}

    def series_of(self, change):
        key = frozenset(self.by_id("tags", change["series"]).items())
        return self.series.setdefault(key, Series())

    def alter_table(self, change):
        """The manual lets a version rise without an event."""
        version = max(change["old"]["version"], self.definition["version"])
        assert change["old"] == self.definition | {"version": version}, (self.definition, change)
        self.definition = change["new"]

    def insert(self, change):
        series, time = self.series_of(change), moment(change["time"])
        series.tags = self.by_id("tags", change["tags"])
        values = self.by_id("columns", change["new"])
        if change["on_duplicate"] == "merge":
            values = series.rows.get(time, {}) | values
        elif change["on_duplicate"] == "discard":
            values = series.rows.get(time, values)
        series.rows[time] = values

    def delete(self, change):
        old = self.series_of(change).rows.pop(moment(change["time"]), None)
        assert old is not None, ("no such row", change)
        logged = self.by_id("columns", change["old"])
        assert self.by_name("columns", old) == self.by_name("columns", logged), (old, change)

    def update(self, change):
        self.delete(change)
        self.insert(change | {"on_duplicate": "override"})

    def set_tags(self, change):
        self.series_of(change).tags = self.by_id("tags", change["new"])

    def delete_range(self, change):
        first, last = (change[k] and moment(change[k]) for k in ("first", "last"))
        chosen = self.series.values() if change["series"] is None else [self.series_of(change)]
        for series in chosen:
            series.rows = {t: values for t, values in series.rows.items()
                           if (first and t < first) or (last and t > last)}

    def expire(self, change):
        for series in self.series.values():
            series.rows = {t: values for t, values in series.rows.items()
                           if t >= moment(change["before"])}

    def rows(self):
        time_id = self.definition["columns"][0]["id"]
        return [self.by_name("columns", values | {time_id: time})
                | self.by_name("tags", series.tags | dict(key))
                for key, series in self.series.items() for time, values in series.rows.items()]


class TableWithDuplicates(Table):
    """An ordinary table or a hypertable. A row is a pair of its columns and its tags."""

    def __init__(self, definition):
        super().__init__(definition)
        self.stored = []

    def row_of(self, change, side):
        time = {self.definition["columns"][0]["name"]: change["time"]} if "time" in change else {}
        return (self.by_id("columns", change[side] | time),
                self.by_id("tags", change.get("series", {})))

    def named(self, row):
        return self.by_name("columns", row[0]) | self.by_name("tags", row[1])

    def insert(self, change):
        self.stored.append(self.row_of(change, "new"))

    def delete(self, change):
        old = self.named(self.row_of(change, "old"))
        place = next((i for i, row in enumerate(self.stored) if self.named(row) == old), None)
        assert place is not None, ("no such row", change)
        del self.stored[place]

    def bound(self, value):
        """The time of a hypertable may be an integer or a date."""
        return None if value is None else decode(self.definition["columns"][0], value)

    def delete_range(self, change):
        first, last = self.bound(change["first"]), self.bound(change["last"])
        time_id = self.definition["columns"][0]["id"]
        self.stored = [
            (values, tags) for values, tags in self.stored
            if (change["series"] is not None and tags != self.by_id("tags", change["series"]))
            or (first is not None and values[time_id] < first)
            or (last is not None and values[time_id] > last)]

    def expire(self, change):
        time_id = self.definition["columns"][0]["id"]
        before = self.bound(change["before"])
        self.stored = [row for row in self.stored if row[0][time_id] >= before]

    def rows(self):
        return [self.named(row) for row in self.stored]


class Replica:
    def __init__(self):
        self.tables = {}  # by database and name. None: it was rewritten, so its rows are unknown
        self.kinds = set()
        self.position = (0, 0)
        self.in_transaction = False

    def apply(self, change):
        position = (int(change["lsn"].partition("/")[2], 16), change["seq"])
        following = (self.position[0], self.position[1] + 1)
        assert position == following or (position > following and position[1] == 0), change
        assert self.in_transaction == (change["kind"] != "begin"), change
        self.position, self.in_transaction = position, change["kind"] != "commit"
        self.kinds.add(change["kind"])
        self.apply_to_tables(change)

    def apply_to_tables(self, change):
        """For a part of the stream, whose positions have gaps."""
        name = (change.get("database"), change.get("table"))
        if change["kind"].endswith(("_view", "_sequence")):
            return
        if change.get("renamed_from"):
            self.tables[name] = self.tables.pop((name[0], change["renamed_from"]))
        if change["kind"] == "create_table":
            kind = TableWithDuplicates if "table_kind" in change["new"] else Table
            self.tables[name] = kind(change["new"])
        elif change["kind"] == "drop_table":
            del self.tables[name]
        elif change["kind"] == "reload_table":
            self.tables[name] = None
        elif "table" in change and self.tables[name] is not None:
            getattr(self.tables[name], change["kind"])(change)

    def rows(self, database, table):
        """Each row is a dictionary of its columns and tags. The rows have no order."""
        return self.tables[database, table].rows()
