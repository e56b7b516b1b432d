# SPDX-License-Identifier: Apache-2.0
"""Outages of the object store. A proxy on loopback answers 503 in its place for a short time.

During an outage, a statement has its usual result or fails with 57P03. It is then sent again until
it succeeds, so the comparison with the oracle also shows that the failed one had no effect.
"""

import contextlib
import dataclasses
import http.client
import http.server
import random
import threading
import time

from harness import WAIT_SECONDS

SECONDS_MAX = 2  # of an outage, because some statements wait for the store


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def forward(self):
        """The request keeps its Host header, which is signed."""
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        status, headers, content = 503, [("content-length", "0")], b""
        if not self.server.refuses():
            store = http.client.HTTPConnection("127.0.0.1", self.server.store_port, WAIT_SECONDS)
            with contextlib.closing(store):
                store.request(self.command, self.path, body, self.headers)
                response = store.getresponse()
                status, headers, content = response.status, response.getheaders(), response.read()
            if response.chunked:
                headers = [pair for pair in headers if pair[0].lower() != "transfer-encoding"]
                headers.append(("content-length", str(len(content))))
        self.send_response_only(status)
        for name, value in headers:
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = forward

    def handle(self):
        with contextlib.suppress(ConnectionError):  # nodes are killed
            super().handle()


class Proxy(http.server.ThreadingHTTPServer):
    def __init__(self, store_port):
        super().__init__(("127.0.0.1", 0), Handler)
        self.store_port = store_port
        self.outage_end, self.share = 0, 1
        self.refusals = 0  # since the last outage began
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def url(self):
        return f"http://127.0.0.1:{self.server_port}"

    def begin_outage(self, share):
        self.refusals, self.share, self.outage_end = 0, share, time.monotonic() + SECONDS_MAX

    def end_outage(self):
        self.outage_end = 0

    def refuses(self):
        is_refused = time.monotonic() < self.outage_end and random.random() < self.share
        self.refusals += is_refused
        return is_refused


@dataclasses.dataclass
class During:
    """A step during an outage. A failed statement would abort a transaction block, so there is no
    outage within one."""
    step: object
    share: float  # of the requests that fail

    def play(self, run):
        proxy = run.servers.proxy
        if run.oracle.status() != "IDLE" or getattr(self.step, "has_block", False):
            self.step.play(run)
            return
        proxy.begin_outage(self.share)
        try:
            self.step.play(run)
        finally:
            proxy.end_outage()
            run.outcomes["refused requests"] += proxy.refusals
            proxy.refusals = 0

    def __str__(self):
        return f"-- the store answers 503 to {self.share:.0%} of the requests in:\n{self.step}"
