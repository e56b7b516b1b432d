# SPDX-License-Identifier: Apache-2.0
"""asyncpg, which lets the server infer all types and uses only binary values."""

import datetime
import decimal
import io
import unittest

import fixture
from fixture import COLUMNS, ROWS, SELECT, at, new_rows

fixture.need_modules("asyncpg")
import asyncpg  # noqa: E402

INSERT = "INSERT INTO readings VALUES ($1, $2, $3, $4, $5, $6, $7)"


class Asyncpg(fixture.ClientTest, unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        self.connection = await asyncpg.connect(self.dsn)
        self.addAsyncCleanup(self.connection.close)

    async def fetch(self, text, *parameters):
        return [tuple(row) for row in await self.connection.fetch(text, *parameters)]

    async def test_rows_come_with_their_types(self):
        self.assertEqual(await self.fetch(SELECT), ROWS)
        self.assertEqual(self.connection.get_server_version().major, 15)
        self.assertEqual(
            await self.fetch("SELECT avg(level), max(ts) - min(ts), min(ts)::date FROM readings "
                             "WHERE host = 'a'"),
            [(decimal.Decimal(15), at(60, 1) - at(0), datetime.date(2024, 1, 1))])

    async def test_the_types_of_parameters_are_inferred(self):
        statement = await self.connection.prepare(INSERT)
        self.assertEqual([t.name for t in statement.get_parameters()],
                         ["timestamptz", "float8", "int4", "bool", "text", "text", "int8"])
        statement = await self.connection.prepare(
            "SELECT level FROM readings WHERE ts BETWEEN $1 AND $2 AND host = $3 "
            "ORDER BY ts LIMIT $4")
        self.assertEqual([t.name for t in statement.get_parameters()],
                         ["timestamptz", "timestamptz", "text", "int8"])
        self.assertEqual(await statement.fetchval(at(1), at(99), "a", 1), 20)

    async def test_array_types_are_introspected(self):
        self.assertEqual(
            await self.fetch("SELECT array_agg(temp ORDER BY ts), $2::timestamptz[] FROM readings "
                             "WHERE rack = ANY($1)", [1, 7], [at(1)]),
            [([1.5, 2.5, None], [at(1)])])

    async def test_a_codec_is_set_by_the_name_of_its_type(self):
        await self.connection.set_type_codec("numeric", schema="pg_catalog", encoder=str,
                                             decoder=float)
        self.assertIs(type(await self.connection.fetchval("SELECT 1.5")), float)

    async def test_executemany_stores_all_rows_or_none(self):
        with self.assertRaises(asyncpg.NotNullViolationError):
            await self.connection.executemany(INSERT, new_rows(3, "gone") + new_rows(1, None))
        await self.connection.executemany(INSERT, new_rows(300))
        self.assertEqual(await self.fetch(SELECT), ROWS + new_rows(300))

    async def test_copy(self):
        self.assertEqual(await self.connection.copy_records_to_table(
            "readings", records=new_rows(300), columns=COLUMNS, schema_name="public"), "COPY 300")
        self.assertEqual(await self.fetch(SELECT), ROWS + new_rows(300))
        out = io.BytesIO()
        await self.connection.copy_from_query("SELECT host, temp FROM readings WHERE rack = $1", 2,
                                              output=out, format="csv", header=True)
        self.assertEqual(out.getvalue(), b"host,temp\nb,-4\n")

    async def test_a_cursor_reads_in_portions_beside_other_statements(self):
        async with self.connection.transaction(isolation="repeatable_read", readonly=True):
            cursor = await self.connection.cursor(SELECT)
            self.assertEqual(tuple(await cursor.fetchrow()), ROWS[0])
            self.assertEqual(await self.connection.fetchval("SELECT count(*) FROM readings"), 4)
            self.assertEqual(await cursor.forward(1), 1)
            self.assertEqual([tuple(row) for row in await cursor.fetch(5)], ROWS[2:])

    async def test_a_cached_statement_follows_a_change_of_its_table(self):
        self.assertEqual(len((await self.fetch(SELECT))[0]), 7)
        self.query("ALTER TABLE readings ADD COLUMN extra int8")
        self.assertEqual(len((await self.fetch(SELECT))[0]), 8)

    async def test_a_pool_resets_its_connections(self):
        async with asyncpg.create_pool(self.dsn, min_size=1, max_size=1) as pool:
            async with pool.acquire() as connection:
                process = connection.get_server_pid()
                await connection.execute("SET statement_timeout = '1h'")
            row = await pool.fetchrow("SELECT current_setting('statement_timeout'), "
                                      "pg_backend_pid()")
            self.assertEqual(tuple(row), ("0", process))


if __name__ == "__main__":
    fixture.main()
