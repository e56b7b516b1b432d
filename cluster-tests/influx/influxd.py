# SPDX-License-Identifier: Apache-2.0
"""A real InfluxDB 1 for tests, on loopback, with its own configuration and without reporting.

    with Influxd() as peer:
        peer.query("CREATE DATABASE d")
        peer.write("d", "cpu usage=1 5")
        peer.query("SELECT * FROM cpu", "d")
"""

import base64
import json
import pathlib
import shutil
import subprocess
import tempfile

from harness import Failure, await_server, free_ports, web

MISSING = None if shutil.which("influxd") else "influxd is not installed (Debian package influxdb)"


class Influxd:
    """'login' is the name and password of an admin, which every request then needs.
    'tls' is the files of the certificate, its key and its CA.
    'settings' adds options to the configuration: {"http": {"max-row-limit": 10}}."""

    def __init__(self, login=None, tls=None, settings=None):
        self.login, self.tls, self.settings = login, tls, settings or {}
        self.backup, self.address = (f"127.0.0.1:{port}" for port in free_ports(2, self))
        self.url = f"{'https' if tls else 'http'}://{self.address}"
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="tidemark-influxd-"))
        self.process = None

    def configuration(self):
        sections = {
            "meta": {"dir": f"{self.folder}/meta"},
            "data": {"dir": f"{self.folder}/data", "wal-dir": f"{self.folder}/wal",
                     "query-log-enabled": False},
            "continuous_queries": {"enabled": False},  # they would write at each full hour
            "monitor": {"store-enabled": False},
            "http": {"bind-address": self.address, "auth-enabled": self.login is not None,
                     "log-enabled": False}}
        if self.tls:
            sections["http"] |= {"https-enabled": True, "https-certificate": str(self.tls[0]),
                                 "https-private-key": str(self.tls[1])}
        for name, options in self.settings.items():
            sections.setdefault(name, {}).update(options)
        # Debian's build and upstream's name the first option differently.
        lines = ["reporting-enabled = false", "reporting-disabled = true",
                 f'bind-address = "{self.backup}"']
        for name, options in sections.items():
            lines += [f"[{name}]", *(f"{key} = {json.dumps(v)}" for key, v in options.items())]
        return "\n".join(lines) + "\n"

    def log(self):
        return (self.folder / "log").read_text(errors="replace")

    def start(self):
        """Also after stop(), with the same data and address."""
        config = self.folder / "influxdb.conf"
        config.write_text(self.configuration())
        with open(self.folder / "log", "ab") as log:
            self.process = subprocess.Popen(["influxd", "-config", config], stdout=log, stderr=log,
                                            env={"PATH": "/usr/bin:/bin:/usr/local/bin"})
        await_server("influxd", self.process, self.folder / "log", self.is_up)
        if self.login:
            name, password = self.login
            self.query(f"CREATE USER \"{name}\" WITH PASSWORD '{password}' WITH ALL PRIVILEGES")

    def stop(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait()

    def __enter__(self):
        try:
            self.start()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.stop()
        shutil.rmtree(self.folder)

    def is_up(self):
        try:
            return self.request("GET", "/ping")[0] == 204
        except OSError:
            return False

    def request(self, method, path, body=b"", headers=None, **parameters):
        """Returns the status and the text of the response."""
        headers = dict(headers or {})
        if self.login:
            pair = base64.b64encode(":".join(self.login).encode()).decode()
            headers["authorization"] = f"Basic {pair}"
        response = web.request(self.address, method, path, body, headers, parameters,
                               ca_file=self.tls and self.tls[2])
        return response.status, response.body.decode(errors="replace")

    def write(self, database, lines, **parameters):
        body = lines.encode() if isinstance(lines, str) else lines
        status, text = self.request("POST", "/write", body, db=database, **parameters)
        if status != 204:
            raise Failure(f"InfluxDB refused lines: {text[:1000]}")

    def query(self, statement, database=""):
        """Returns the series of one statement, with times in nanoseconds."""
        status, text = self.request("POST", "/query", q=statement, db=database, epoch="ns")
        result = json.loads(text)["results"][0] if status == 200 else {"error": text}
        if "error" in result:
            raise Failure(f"InfluxDB refused {statement}: {result['error']}")
        return result.get("series", [])
