# SPDX-License-Identifier: Apache-2.0
"""What users of TimescaleDB do: its first steps, and the statements of Telegraf and of TSBS."""

import concurrent.futures
import datetime

import fixture
from fixture import at

fixture.need_modules("psycopg")
import psycopg  # noqa: E402
from psycopg.types.json import Jsonb  # noqa: E402


class WithConnection(fixture.ClientTest):
    def setUp(self):
        super().setUp()
        self.connection = self.connect(self.node)
        self.notices = []
        self.connection.add_notice_handler(lambda n: self.notices.append(n.message_primary))

    def connect(self, node):
        return self.enterContext(
            psycopg.connect(self.cluster.dsn(node, self.database), autocommit=True))

    def fetch(self, text, parameters=None):
        return self.connection.execute(text, parameters).fetchall()

    def copy(self, target, types, rows):
        with self.connection.cursor().copy(f"copy {target} from stdin binary") as copy:
            copy.set_types(types)
            for row in rows:
                copy.write_row(row)

    def tags_of(self, table):
        return [row[0] for row in self.fetch(f"SHOW TAGS FROM {table}")]


class FirstSteps(WithConnection):
    def test_from_the_extension_to_retention(self):
        self.query("""
            CREATE EXTENSION IF NOT EXISTS timescaledb;
            CREATE TABLE trades (
                time TIMESTAMPTZ NOT NULL, ticker TEXT NOT NULL, price DOUBLE PRECISION NULL,
                volume INT NULL);
            SELECT create_hypertable('trades', by_range('time', INTERVAL '1 day'));
            CREATE INDEX by_ticker ON trades (ticker, time DESC);
            CREATE TABLE firms (ticker TEXT NOT NULL, name TEXT NOT NULL);
            INSERT INTO firms VALUES ('AA', 'Ash'), ('BB', 'Birch');
            INSERT INTO trades SELECT date_trunc('day', now()) - n * INTERVAL '6 hours', t, n, 1
                FROM generate_series(1, 40) n, unnest('{AA,AA,BB}'::text[]) t""")
        self.assertEqual(self.tags_of("trades"), ["ticker"])
        self.assertEqual(self.fetch("""
            SELECT first(price, time), last(price, time), count(*) FROM trades JOIN firms
            USING (ticker) WHERE name = 'Ash' AND time > now() - INTERVAL '1 month'
            GROUP BY time_bucket('1 day', time)
            ORDER BY time_bucket('1 day', time) DESC LIMIT 2"""), [(4, 1, 8), (8, 5, 8)])
        self.assertEqual(self.fetch("SELECT price FROM trades ORDER BY time DESC LIMIT 4"),
                         [(1,), (1,), (1,), (2,)])
        self.query("""
            ALTER TABLE trades SET (timescaledb.compress, timescaledb.compress_segmentby = 'ticker',
                timescaledb.compress_orderby = 'time DESC');
            SELECT add_compression_policy('trades', INTERVAL '2 weeks');
            SELECT compress_chunk(c, if_not_compressed => true) FROM show_chunks('trades') c;
            SELECT drop_chunks('trades',
                older_than => (SELECT max(time)::date - 8 FROM trades));
            SELECT add_retention_policy('trades', INTERVAL '3 weeks')""")
        self.assertEqual(self.query("""
            SELECT hypertable_name, hypertable_size('trades') > 0, (SELECT count(*) FROM trades)
            FROM timescaledb_information.hypertables; SHOW RETENTIONS ON TABLE trades"""),
                         "trades|t|108\ntrades|21d")

    def test_continuous_aggregates_from_their_policy_to_their_retention(self):
        self.query("""
            CREATE TABLE trades (time TIMESTAMPTZ NOT NULL, ticker TEXT, price FLOAT8, volume INT);
            SELECT create_hypertable('trades', by_range('time'));
            INSERT INTO trades SELECT date_trunc('day', now()) - n * INTERVAL '6 hours', t, n, 1
                FROM generate_series(1, 40) n, unnest('{AA,BB}'::text[]) t""")
        candles = """CREATE MATERIALIZED VIEW candles WITH (timescaledb.continuous) AS
            SELECT time_bucket(INTERVAL '1 day', "time") AS day, ticker, max(price) AS high,
                first(price, time) AS open, last(price, time) AS close, sum(volume) AS volume
            FROM trades t GROUP BY day, ticker WITH NO DATA"""
        self.query(f"""{candles};
            SELECT add_continuous_aggregate_policy('candles', start_offset => INTERVAL '3 days',
                end_offset => NULL, schedule_interval => INTERVAL '1 day');
            CALL refresh_continuous_aggregate('candles', now() - INTERVAL '1 week', now());
            ALTER MATERIALIZED VIEW candles SET (timescaledb.materialized_only = false);
            ALTER MATERIALIZED VIEW candles SET (timescaledb.compress = true);
            SELECT add_compression_policy('candles', compress_after => INTERVAL '45 days');
            SELECT add_retention_policy('candles', INTERVAL '2 years');
            CREATE MATERIALIZED VIEW months
            WITH (timescaledb.continuous, timescaledb.materialized_only = true) AS
            SELECT time_bucket('1 month', day) AS month, ticker, first(open, day), sum(volume)
            FROM candles GROUP BY 1, 2;
            UPDATE trades SET price = 99 WHERE price = 2;
            CALL refresh_continuous_aggregate('months', NULL, '2999-01-01');
            SELECT remove_continuous_aggregate_policy('candles', if_exists => true)""")
        self.assertEqual(self.query("""
            SELECT high, open, close, volume FROM candles ORDER BY day DESC, ticker LIMIT 1;
            SELECT sum(sum), max(first) FROM months; SHOW RETENTIONS ON TABLE candles;
            SELECT view_name, hypertable_name FROM timescaledb_information.continuous_aggregates
            ORDER BY 1"""), "99|4|1|4\n80|40\ncandles|732d\ncandles|trades\nmonths|candles")
        self.assertRegex(self.query("""REFRESH MATERIALIZED VIEW candles;
            EXPLAIN ANALYZE SELECT time_bucket('2 days', time), max(price) FROM trades GROUP BY 1
            """), r"Materialized view: (candles|months)  \(buckets: 10 stored\)")

    def test_continuous_aggregates_of_expressions_and_summaries_also_when_dumped(self):
        views = {
            "bars": """SELECT time_bucket('1 hour', time) AS hour, ticker, first(price, time),
                max(price) - min(price) AS spread, sum(price * volume) / sum(volume) AS mean,
                candlestick_agg(time, price, volume) AS candle, percentile_agg(price) AS sketch
                FROM trades WHERE price > 0 GROUP BY hour, ticker HAVING count(*) > 0""",
            "venues": """SELECT time_bucket('1 day', time, 'Europe/Berlin') AS day,
                details ->> 'venue' AS venue, stddev(volume), hyperloglog(64, ticker) AS tickers,
                count(*) FILTER (WHERE volume > 2) FROM trades GROUP BY 1, 2""",
            "days": """SELECT time_bucket('1 day', hour) AS day, ticker, max(spread),
                close(rollup(candle)), approx_percentile(0.9, rollup(sketch))
                FROM bars GROUP BY 1, 2""",
            "levels": """SELECT time_bucket(100, step) AS bucket, avg(level),
                average(stats_agg(level)) FROM steps GROUP BY 1"""}
        self.query("""
            CREATE TABLE trades (time timestamptz NOT NULL, ticker text, price numeric,
                volume int, details jsonb);
            SELECT create_hypertable('trades', 'time');
            INSERT INTO trades SELECT timestamptz '2024-03-29Z' + n * interval '7 minutes',
                'T' || n % 2, n % 9 * 0.25, 1 + n % 4, jsonb_build_object('venue', n % 3)
                FROM generate_series(1, 900) n;
            CREATE TABLE steps (step bigint NOT NULL, level float8);
            SELECT create_hypertable('steps', 'step', chunk_time_interval => 1000);
            INSERT INTO steps SELECT n, n % 2 FROM generate_series(0, 999) n""")
        wanted = {}
        for name, query in views.items():
            wanted[name] = self.query(f"{query} ORDER BY 1, 2")
            self.query(f"CREATE MATERIALIZED VIEW {name} WITH (timescaledb.continuous) AS {query}")
        self.query("""
            SELECT add_continuous_aggregate_policy('levels', start_offset => 500,
                end_offset => 100, schedule_interval => interval '1 hour');
            CALL refresh_continuous_aggregate('levels', 0, 1000);
            SELECT drop_chunks('trades', timestamptz '2024-04-01Z');
            SELECT drop_chunks('steps', 500)""")
        copy = f"{self.database}_copy"
        self.query(f"CHECKPOINT; CREATE DATABASE {copy}")
        self.cluster.psql(self.run_program("pg_dump", self.dsn).stdout, self.node, copy)
        for database in (self.database, copy):
            self.assertEqual(self.cluster.psql("SELECT count(*) FROM steps", self.node, database),
                             "500")
            for name, rows in wanted.items():
                self.assertEqual(self.cluster.psql(f"TABLE {name} ORDER BY 1, 2", self.node,
                                                   database), rows)

    def test_the_arguments_may_be_parameters(self):
        self.connection.execute("CREATE TABLE h (ts timestamp, k int)")
        for created in (True, False):
            self.assertEqual(self.connection.execute(
                "SELECT table_name, created FROM create_hypertable(%s, %s, %s, %s, "
                "chunk_time_interval => %s, if_not_exists => %s)",
                ["h", "ts", "k", 4, datetime.timedelta(days=1), True], prepare=True).fetchall(),
                             [("h", created)])
        self.assertIn("has the primary tags (k)", self.notices[0])

    def test_the_change_stream_omits_rows_that_are_only_written_again(self):
        self.query("""CREATE TABLE h (ts timestamptz, v int) WITH (tsdb.hypertable);
            INSERT INTO h SELECT '2024-01-01Z', generate_series(1, 3);
            ALTER SYSTEM SET wal_level = 'logical'""")
        self.fetch("SELECT pg_create_logical_replication_slot('h', 'test_decoding')")
        self.addCleanup(self.fetch, "SELECT pg_drop_replication_slot('h')")
        self.query("""UPDATE h SET v = 4 WHERE v = 1; DELETE FROM h WHERE v = 2;
            ALTER TABLE h SET (tsdb.segmentby = 'v')""")
        changes = [row[0] for row in self.fetch(
            "SELECT data FROM pg_logical_slot_get_changes('h', NULL, NULL)") if "v[" in row[0]]
        self.assertEqual([(text.split(": ")[1], text[-1]) for text in changes],
                         [("UPDATE", "4"), ("DELETE", "2")])

    def test_all_nodes_insert_and_change_rows_of_one_time(self):
        self.query("""CREATE TABLE log (ts timestamptz, who int, n int) WITH (tsdb.hypertable);
            CREATE TABLE sums (ts timestamptz, k text, n int, PRIMARY KEY (ts, k));
            SELECT create_hypertable('sums', 'ts')""")

        def work(node):
            connection = self.connect(node)
            for _ in range(10):
                connection.execute("INSERT INTO log VALUES ('2024-01-01', %s, 0)", [node])
                connection.execute("UPDATE log SET n = n + 1 WHERE who = %s", [node])
                connection.execute("INSERT INTO sums VALUES ('2024-01-01', 'k', 1) "
                                   "ON CONFLICT (ts, k) DO UPDATE SET n = sums.n + 1")

        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            list(pool.map(work, range(3)))
        self.assertEqual(self.query("SELECT count(*), sum(n) FROM log; SELECT n FROM sums"),
                         "30|165\n30")


class Telegraf(WithConnection):
    def columns(self):
        return self.fetch("""
            SELECT column_name, data_type, col_description(
                format('%%I.%%I', table_schema, table_name)::regclass::oid, ordinal_position)
            FROM information_schema.columns WHERE table_schema = %s AND table_name = %s""",
                          ["public", "mem"])

    def define(self, *statements):
        with self.connection.transaction():
            self.connection.execute("SELECT pg_advisory_xact_lock(%s)", [5705450890675909945])
            self.columns()
            for text in statements:
                self.connection.execute(text)

    def test_it_creates_a_hypertable_and_adds_columns_between_batches(self):
        table, time = '"public"."mem"', datetime.datetime(2024, 1, 1)
        with self.connection.transaction():
            self.define(
                f'CREATE TABLE {table} ("time" timestamp without time zone, "host" text, '
                '"used" bigint)',
                f"SELECT create_hypertable('{table}', 'time', "
                "chunk_time_interval => INTERVAL '7d')",
                f"ALTER TABLE {table} SET (timescaledb.compress, "
                "timescaledb.compress_segmentby = 'host')",
                f"SELECT add_compression_policy('{table}', INTERVAL '14d')",
                f"COMMENT ON COLUMN {table}.\"host\" IS 'tag'")
            self.copy(f'{table} ("time", "host", "used")', ["timestamp", "text", "int8"],
                      [(time, "a", 1), (time, "a", 2), (time, None, 3)])
        self.define(f'ALTER TABLE {table} ADD COLUMN IF NOT EXISTS "rack" text, '
                    'ADD COLUMN IF NOT EXISTS "total" numeric',
                    f"COMMENT ON COLUMN {table}.\"rack\" IS 'tag'")
        self.copy(f'{table} ("time", "rack", "total")', ["timestamp", "text", "numeric"],
                  [(time, "r", 2 ** 64 - 1)])
        self.assertEqual(self.columns(), [
            ("time", "timestamp without time zone", None), ("host", "text", "tag"),
            ("used", "bigint", None), ("rack", "text", "tag"), ("total", "numeric", None)])
        self.assertEqual(self.tags_of("mem"), ["host"])
        self.assertEqual(self.query("SELECT count(*), count(host), sum(used), max(total) FROM mem"),
                         f"4|2|6|{2 ** 64 - 1}")


class Tsbs(WithConnection):
    def load(self, arguments):
        for text in (
                "DROP TABLE IF EXISTS tags", "CREATE TABLE tags(id SERIAL PRIMARY KEY, hostname "
                "TEXT, region TEXT)", "CREATE UNIQUE INDEX uniq1 ON tags(hostname,region)",
                "CREATE INDEX ON tags(hostname)", "DROP TABLE IF EXISTS cpu",
                "CREATE TABLE cpu (time timestamptz, tags_id integer, usage_user DOUBLE PRECISION, "
                "additional_tags JSONB DEFAULT NULL)", 'CREATE INDEX ON cpu(tags_id, "time" DESC)',
                'CREATE INDEX ON cpu("time" DESC)', "CREATE INDEX ON cpu (usage_user, time DESC)",
                "CREATE EXTENSION IF NOT EXISTS timescaledb CASCADE",
                f"SELECT create_hypertable('cpu'::regclass, 'time'::name, {arguments}, "
                "chunk_time_interval => 43200000000, create_default_indexes=>FALSE)"):
            self.connection.execute(text)
        with self.connection.transaction():
            hosts = self.fetch("INSERT INTO tags(hostname,region) VALUES ('host_0','eu'),"
                               "('host_1','us') ON CONFLICT DO NOTHING RETURNING *")
        self.copy("cpu (time, tags_id, additional_tags, usage_user)",
                  ["timestamptz", "int4", "jsonb", "float8"],
                  [(at(30 * n), host[0], Jsonb({"n": n}) if n == 0 else None, n * host[0])
                   for n in range(4) for host in hosts])

    def test_it_loads_with_and_without_a_partitioning_column_and_queries(self):
        for arguments in ("replication_factor => NULL", "partitioning_column => 'tags_id'::name, "
                          "number_partitions => 1::smallint"):
            self.load(arguments)
            self.assertEqual(self.tags_of("cpu"), ["tags_id"])
        self.assertEqual(self.fetch("""
            SELECT time_bucket('60 seconds', time) AS minute, max(usage_user) AS max_usage_user
            FROM cpu WHERE tags_id IN (SELECT id FROM tags WHERE hostname IN ('host_1'))
            AND time >= '2024-01-01 00:00:00 +0000' AND time < '2024-01-01 01:00:00 +0000'
            GROUP BY minute ORDER BY minute ASC"""), [(at(0), 2), (at(60), 6)])
        self.assertEqual(self.fetch("""
            SELECT DISTINCT ON (t.hostname) t.hostname, b.usage_user FROM tags t INNER JOIN LATERAL
            (SELECT * FROM cpu c WHERE c.tags_id = t.id ORDER BY time DESC LIMIT 1) AS b ON true
            ORDER BY t.hostname, b.time DESC"""), [("host_0", 3), ("host_1", 6)])
        self.assertEqual(self.fetch("SELECT additional_tags FROM cpu ORDER BY time LIMIT 1"),
                         [({"n": 0},)])


if __name__ == "__main__":
    fixture.main()
