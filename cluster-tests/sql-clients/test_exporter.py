# SPDX-License-Identifier: Apache-2.0
"""Prometheus's postgres_exporter with its default collectors, and the views that it reads."""

import os
import shutil
import subprocess
import tempfile

import fixture
from harness import free_ports, web

PROGRAM = "prometheus-postgres-exporter"


class Exporter(fixture.ClientTest):
    def start_exporter(self):
        self.address = f"127.0.0.1:{free_ports(1, self)[0]}"
        self.log = self.enterContext(tempfile.TemporaryFile("a+"))
        source = f"postgresql://root@127.0.0.1:{self.port}/{self.database}?sslmode=disable"
        process = subprocess.Popen([PROGRAM, f"--web.listen-address={self.address}"],
                                   env=dict(os.environ, DATA_SOURCE_NAME=source), stderr=self.log)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        self.cluster.wait("the exporter", lambda: "Listening on" in self.logged())

    def logged(self):
        self.log.seek(0)
        return self.log.read()

    def scrape(self):
        """The samples by name and labels."""
        return web.metrics(self.address)

    def values(self, samples, name, label=""):
        return [value for key, value in samples.items()
                if key.split("{")[0] == name and label in key]

    def test_a_scrape_has_no_error_and_true_figures(self):
        self.start_exporter()
        samples = self.scrape()
        self.assertNotRegex(self.logged(), "level=(error|warn)")
        self.assertEqual((samples["pg_up"], samples["pg_exporter_last_scrape_error"]), (1, 0))
        self.assertEqual(set(self.values(samples, "pg_scrape_collector_success")), {1})
        own = f'datname="{self.database}"'
        self.assertGreaterEqual(self.values(samples, "pg_stat_database_numbackends", own)[0], 1)
        self.assertEqual(self.values(samples, "pg_stat_database_conflicts_confl_lock", own), [0])

        requested = "pg_stat_bgwriter_checkpoints_req_total"
        expected = [self.values(samples, requested)[0] + 1]
        self.query("CHECKPOINT")
        self.cluster.wait("the count", lambda: self.values(self.scrape(), requested) == expected)

    def test_a_checkpoint_at_the_end_of_the_interval_is_timed(self):
        self.addCleanup(self.query, "RESET CLUSTER SETTING ts.wal.checkpoint_interval")
        self.query("SET CLUSTER SETTING ts.wal.checkpoint_interval = '1s'")
        timed = ("INSERT INTO readings (ts, host) VALUES (now(), 'a');"
                 "SELECT checkpoints_timed > 0 AND checkpoint_write_time > 0 FROM pg_stat_bgwriter")
        self.cluster.wait("a timed checkpoint", lambda: self.query(timed).endswith("t"))

    def test_a_database_counts_its_connections_and_leaves_the_rest_null(self):
        figures = ("SELECT numbackends, xact_commit IS NULL FROM pg_stat_database "
                   "WHERE datname = current_database()")
        self.cluster.wait("one connection", lambda: self.query(figures) == "1|t")


if __name__ == "__main__":
    fixture.need(shutil.which(PROGRAM), PROGRAM)
    fixture.main()
