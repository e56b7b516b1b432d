# SPDX-License-Identifier: Apache-2.0
"""Runs docker/grafana/setup, and connects as each data source would. Grafana does not run.

test_grafana_files.py PROGRAMS
"""

import contextlib
import os
import string
import subprocess
import unittest

import yaml

from harness import ROOT, WAIT_SECONDS, SqlCluster, take_programs

PROGRAMS = take_programs()
DOCKER = ROOT / "docker"
SERVICE = yaml.safe_load((DOCKER / "compose.yaml").read_text())["services"]["grafana"]


def run(*command, **variables):
    return subprocess.check_output(command, text=True, timeout=WAIT_SECONDS, env={
        "PATH": f"{PROGRAMS}:{os.environ['PATH']}", **variables})


class Files(unittest.TestCase):
    def check_sources(self, password, **admin):
        node = self.enterContext(SqlCluster(PROGRAMS, password=admin.get("TIDEMARK_PASSWORD")))
        variables = {"GRAFANA_DATABASE": "Plant", "GRAFANA_PASSWORD": password,
                     "TIDEMARK_URL": node.url(),
                     "TIDEMARK_SQL_ADDRESS": f"127.0.0.1:{node.sql_ports[0]}"}
        self.assertEqual(set(variables), set(SERVICE["environment"]))
        for given in ("an earlier password", password):
            run(DOCKER / "grafana/setup", TIDEMARK_ENDPOINTS=node.clients[0], **admin,
                **variables | {"GRAFANA_PASSWORD": given})
        text = string.Template((DOCKER / "grafana/datasources.yaml").read_text())
        prom, sql, influx = yaml.load(text.substitute(variables), yaml.BaseLoader)["datasources"]
        node.write_lines("Plant", "m v=42 1")
        query = "SELECT v, current_setting('on_short_history') FROM m"
        self.assertEqual(run("psql", "-XAtc", query,
                             f"postgresql://{sql['url']}/{sql['jsonData']['database']}",
                             PGUSER=sql["user"], PGPASSWORD=sql["secureJsonData"]["password"]),
                         "42|error\n")
        for url, login in (
                (f"{prom['url']}/api/v1/query?query=40%2B2",
                 (prom["basicAuthUser"], prom["secureJsonData"]["basicAuthPassword"])),
                (f"{influx['url']}/query?db={influx['jsonData']['dbName']}&q=SELECT+v+FROM+m",
                 (influx["user"], influx["secureJsonData"]["password"]))):
            path = url.removeprefix(node.url())
            with contextlib.closing(node.http_post(path, "", 0, login)) as c:
                self.assertRegex(c.getresponse().read(), rb'42"?\]')

    def test_the_sources_connect_without_users(self):
        self.check_sources("")

    def test_the_sources_connect_with_users(self):
        self.check_sources("it's long too", TIDEMARK_USER="admin", TIDEMARK_PASSWORD="a long one")

    def test_a_name_that_grafana_takes_for_a_number_or_a_boolean_is_refused(self):
        node = self.enterContext(SqlCluster(PROGRAMS))

        def set_up(name):
            run(DOCKER / "grafana/setup", TIDEMARK_ENDPOINTS=node.clients[0],
                GRAFANA_DATABASE=name, GRAFANA_PASSWORD="")

        for name in ("2026", "t", "true", "False", "1e5", "NaN"):
            self.assertRaises(subprocess.CalledProcessError, set_up, name)
        self.assertNotIn("metrics", node.run("db", "list").stdout)
        for name in ("2026a", "tt", "info"):
            set_up(name)

    def test_the_dashboard_is_mounted_where_the_provider_looks(self):
        mounts = dict(v.split(":")[:2] for v in SERVICE["volumes"] if v.startswith("."))
        self.assertEqual([path for path in mounts if not (DOCKER / path).is_file()], [])
        provider, = yaml.safe_load((DOCKER / "grafana/dashboards.yaml").read_text())["providers"]
        self.assertEqual(os.path.dirname(mounts["./monitoring/dashboard.json"]),
                         provider["options"]["path"])


if __name__ == "__main__":
    unittest.main()
