# SPDX-License-Identifier: Apache-2.0
"""A subject of the benchmarks cliffs and events: some tables, and queries on them."""

import re
from dataclasses import dataclass


@dataclass(frozen=True)
class Table:
    name: str
    columns: str  # as in CREATE TABLE
    rows: str  # a query that only DuckDB runs; it returns the columns, and then the tags
    tags: str = ""  # makes it a replacing table; the first tag identifies a series
    time: str = ""  # makes it a hypertable with this time column
    segment: str = ""  # the primary tag of that hypertable

    def our_definition(self) -> str:
        text = f"CREATE TABLE {self.name} ({self.columns})"
        if self.tags:
            text += f" TAGS ({self.tags}) PRIMARY TAGS ({self.tags.split()[0]})"
        if self.segment:
            text += (f" WITH (tsdb.hypertable, tsdb.partition_column = '{self.time}', "
                     f"tsdb.segmentby = '{self.segment}')")
        elif self.time:
            text += f"; SELECT create_hypertable('{self.name}', '{self.time}')"
        return text

    def duckdb_definition(self) -> str:
        """DuckDB gets times without a zone, with which it computes faster."""
        columns = f"{self.columns}, {self.tags}" if self.tags else self.columns
        columns = columns.replace("jsonb", "json")
        return re.sub(r"timestamptz(\(\d\))?", "timestamp", f"CREATE TABLE {self.name} ({columns})")


@dataclass(frozen=True)
class Subject:
    tables: list[Table]
    queries: dict[str, str]  # by name; both sides get the same text, and the answer is small
    target: float = 1.5  # for each query, in times DuckDB's
