# SPDX-License-Identifier: Apache-2.0
"""An S3 server in memory on loopback, in a process of its own, that answers after a fixed time.

It has what tiering needs, and checks no signature. The Swift of the tests would add a latency of
its own, and take a core from the node.
"""

import contextlib
import multiprocessing
import os
import socket
import time
import urllib.parse
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class Server(ThreadingHTTPServer):
    request_queue_size = 64

    def __init__(self, latency_seconds: float) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.latency_seconds = latency_seconds
        self.objects: dict[str, bytes] = {}
        self.outage = multiprocessing.Event()  # while it is set, every request gets a 503

    def handle_error(self, request: object, client_address: object) -> None:
        """Nodes are killed in the middle of requests."""


class Handler(BaseHTTPRequestHandler):
    server: Server
    protocol_version = "HTTP/1.1"

    def log_message(self, format: str, *args: object) -> None:
        pass

    def answer(self, status: int, body: bytes = b"", content_range: str = "") -> None:
        self.connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        time.sleep(self.server.latency_seconds)
        self.send_response(status)
        self.send_header("ETag", '"0"')
        self.send_header("Content-Length", str(len(body)))
        if content_range:
            self.send_header("Content-Range", content_range)
        self.end_headers()
        self.wfile.write(body)

    def list_objects(self, prefix: str) -> None:
        items = "".join(
            f"<Contents><Key>{path.split('/', 2)[2]}</Key><Size>{len(content)}</Size>"
            "<LastModified>2026-01-01T00:00:00.000Z</LastModified></Contents>"
            for path, content in sorted(self.server.objects.copy().items())
            if path.startswith(prefix))
        self.answer(200, f"<ListBucketResult><IsTruncated>false</IsTruncated>{items}"
                         "</ListBucketResult>".encode())

    def send_range(self, content: bytes) -> None:
        first, last = map(int, self.headers["Range"].removeprefix("bytes=").split("-"))
        if first >= len(content):
            self.answer(416)
        else:
            part = content[first:last + 1]
            self.answer(206, part, f"bytes {first}-{first + len(part) - 1}/{len(content)}")

    def do_GET(self) -> None:
        url = urllib.parse.urlsplit(self.path)
        query = dict(urllib.parse.parse_qsl(url.query))
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.server.outage.is_set():
            self.answer(503, b"<Error><Code>ServiceUnavailable</Code></Error>")
        elif self.command == "PUT":
            self.server.objects[url.path] = body
            self.answer(200)
        elif self.command == "DELETE":
            self.server.objects.pop(url.path, None)
            self.answer(204)
        elif "list-type" in query:
            self.list_objects(f"{url.path.rstrip('/')}/{query.get('prefix', '')}")
        elif url.path in self.server.objects:
            self.send_range(self.server.objects[url.path])
        else:
            self.answer(404, b"<Error><Code>NoSuchKey</Code></Error>")

    do_PUT = do_DELETE = do_GET


@contextlib.contextmanager
def slow_store(latency_seconds: float) -> Iterator[Server]:
    """Programs that start afterwards find this store, and no other store or proxy."""
    with Server(latency_seconds) as server:
        for name in list(os.environ):
            if name.startswith("AWS_") or name.lower().endswith("_proxy"):
                del os.environ[name]
        os.environ.update(AWS_ENDPOINT_URL=f"http://127.0.0.1:{server.server_port}",
                          AWS_ACCESS_KEY_ID="benchmark", AWS_SECRET_ACCESS_KEY="benchmark",
                          AWS_REGION="us-east-1")
        process = multiprocessing.get_context("fork").Process(target=server.serve_forever)
        process.start()
        try:
            yield server
        finally:
            process.kill()
            process.join()
