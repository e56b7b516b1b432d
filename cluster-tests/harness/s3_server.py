# SPDX-License-Identifier: Apache-2.0
"""A real S3 server for tests: OpenStack Swift in one process, and memcached, both on loopback.

    with S3Server() as server:
        os.environ.update(server.variables())
        server.request("PUT", "/bucket")

Swift's defaults would bind every address, and would use the machine's memcached and syslog.
This server has its own instead.
"""

import array
import hashlib
import hmac
import importlib.util
import os
import pathlib
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from urllib.parse import quote
from xml.etree import ElementTree

from harness import Failure, await_server, free_ports, web

KEY_ID = "tidemark:key-id-of-the-test"
SECRET = "secret/of+the/test"
WAIT_SECONDS = 120
LISTENERS = ("plain", "tls", "account", "container", "object", "memcached")


def missing():
    """What keeps the server from running, or None."""
    if importlib.util.find_spec("swift") is None or shutil.which("memcached") is None:
        return "python3-swift or memcached is not installed; run scripts/setup --clients"
    with tempfile.NamedTemporaryFile() as file:
        try:
            os.setxattr(file.name, "user.test", b"x" * 1000)
        except OSError:
            return "Swift needs extended attributes, which TMPDIR does not have"
    return None


def clear_environment(home):
    """Afterwards, no program of the test can find another store, a proxy or real credentials."""
    for name in list(os.environ):
        if name.startswith("AWS_") or name.lower().endswith("_proxy"):
            del os.environ[name]
    os.environ["HOME"] = str(home)


class S3Server:
    def __init__(self, clock_skew_seconds=900):
        self.clock_skew_seconds = clock_skew_seconds
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="tidemark-s3-"))
        self.ports = dict(zip(LISTENERS, free_ports(len(LISTENERS), self)))
        self.swift = self.memcached = None

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stop()
        if self.memcached is not None:
            self.memcached.kill()
            self.memcached.wait()
        shutil.rmtree(self.folder)

    def variables(self):
        return {"AWS_ENDPOINT_URL": f"http://127.0.0.1:{self.ports['plain']}",
                "AWS_ACCESS_KEY_ID": KEY_ID, "AWS_SECRET_ACCESS_KEY": SECRET}

    def start(self):
        """The TLS port is open if the folder has certs/, with node.crt and node.key."""
        if self.memcached is None:
            self.memcached = subprocess.Popen(
                ["memcached", "-l", "127.0.0.1", "-p", str(self.ports["memcached"]), "-U", "0",
                 "-t", "1", "-u", "nobody"])
        with open(self.folder / "log", "ab") as log:
            self.swift = subprocess.Popen(
                [sys.executable, "-B", __file__, self.folder, str(self.clock_skew_seconds),
                 *map(str, self.ports.values())],
                stdout=log, stderr=log, env={**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)})
        await_server("Swift", self.swift, self.folder / "log", lambda: self.request("GET", "/"),
                     WAIT_SECONDS)

    def stop(self):
        """As a crash does. The objects stay."""
        if self.swift is not None:
            self.swift.kill()
            self.swift.wait()
        self.swift = None

    def request(self, method, path, body=b"", **parameters):
        """Signs independently of Tidemark. Returns the body of the response."""
        now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        scope = f"{now[:8]}/us-east-1/s3/aws4_request"
        query = "&".join(f"{k}={quote(v, safe='')}" for k, v in sorted(parameters.items()))
        headers = {"host": f"127.0.0.1:{self.ports['plain']}",
                   "x-amz-content-sha256": hashlib.sha256(body).hexdigest(), "x-amz-date": now}
        names = ";".join(headers)
        text = "\n".join([method, quote(path), query, *(f"{k}:{v}" for k, v in headers.items()), "",
                          names, headers["x-amz-content-sha256"]])
        text = f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(text.encode()).hexdigest()}"
        key = f"AWS4{SECRET}".encode()
        for step in [*scope.split("/"), text]:
            key = hmac.digest(key, step.encode(), "sha256")
        headers["authorization"] = (f"AWS4-HMAC-SHA256 Credential={KEY_ID}/{scope}, "
                                    f"SignedHeaders={names}, Signature={key.hex()}")
        target = quote(path) + (f"?{query}" if query else "")
        response = web.request(headers["host"], method, target, body, headers, timeout=WAIT_SECONDS)
        if response.status >= 300:
            raise Failure(f"{method} {path}: {response.status} {response.body!r}")
        return response.body

    def keys(self, bucket, prefix=""):
        found = []
        while True:
            page = self.request("GET", f"/{bucket}", prefix=prefix, marker="".join(found[-1:]))
            keys = [key.text for key in ElementTree.fromstring(page).findall(".//{*}Key")]
            if not keys:
                return found
            found += keys


def write_rings(folder, ports):
    from swift.common.ring import RingData
    for kind in ("account", "container", "object"):
        device = {"id": 0, "region": 1, "zone": 1, "ip": "127.0.0.1", "port": ports[kind],
                  "device": "disk", "weight": 1}
        RingData([array.array("H", [0, 0])], [device], 31).save(f"{folder}/{kind}.ring.gz")
    os.makedirs(f"{folder}/disk", exist_ok=True)


def proxy_of(conf, ports):
    from swift.common.middleware import (catch_errors, copy, gatekeeper, listing_formats, memcache,
                                         slo, tempauth)
    from swift.common.middleware.s3api import s3api
    from swift.proxy import server
    conf = {**conf, "account_autocreate": "true",
            "memcache_servers": f"127.0.0.1:{ports['memcached']}",
            f"user_{KEY_ID.replace(':', '_')}": f"{SECRET} .admin",
            # Short pages make every test follow continuation tokens.
            "max_bucket_listing": "7"}
    app = final = server.Application(conf)
    for layer in (slo, copy, tempauth, s3api, listing_formats, memcache, gatekeeper, catch_errors):
        app._pipeline_final_app = final
        app = layer.filter_factory(conf)(app)
    return app


def serve(folder, clock_skew_seconds, ports):
    import eventlet
    import eventlet.wsgi
    from swift.common import utils
    utils.eventlet_monkey_patch()
    utils.HASH_PATH_SUFFIX = b"test"
    from swift.account.server import AccountController
    from swift.common.wsgi import SwiftHttpProtocol
    from swift.container.server import ContainerController
    from swift.obj.server import ObjectController

    syslog = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    syslog.bind(("127.0.0.1", 0))
    # On a busy machine, a short timeout would leave an object out of its listing.
    conf = {"swift_dir": folder, "devices": folder, "mount_check": "false", "log_level": "ERROR",
            "log_udp_host": "127.0.0.1", "log_udp_port": str(syslog.getsockname()[1]),
            "fallocate_reserve": "0", "conn_timeout": "60", "node_timeout": "60",
            "container_update_timeout": "60", "error_suppression_limit": "1000000"}
    write_rings(folder, ports)
    apps = {"account": AccountController(conf), "container": ContainerController(conf),
            "object": ObjectController(conf)}
    apps["plain"] = proxy_of({**conf, "allowable_clock_skew": clock_skew_seconds}, ports)
    if os.path.exists(f"{folder}/certs"):
        apps["tls"] = apps["plain"]
    pool = eventlet.GreenPool()
    for name, app in apps.items():
        listener = eventlet.listen(("127.0.0.1", ports[name]), reuse_port=False)
        if name == "tls":
            listener = eventlet.wrap_ssl(listener, server_side=True,
                                         certfile=f"{folder}/certs/node.crt",
                                         keyfile=f"{folder}/certs/node.key")
        pool.spawn(eventlet.wsgi.server, listener, app, log_output=False,
                   protocol=SwiftHttpProtocol, capitalize_response_headers=False)
    pool.waitall()


if __name__ == "__main__":
    serve(sys.argv[1], sys.argv[2], dict(zip(LISTENERS, map(int, sys.argv[3:]))))
