# SPDX-License-Identifier: Apache-2.0
"""A receiver of alerts on loopback. It takes the requests of webhooks and of Alertmanager's API."""

import http.server
import json
import ssl
import threading
from typing import Any

from nodes import WAIT_SECONDS


class Handler(http.server.BaseHTTPRequestHandler):
    server: "Receiver"

    def do_POST(self) -> None:
        status = self.server.status
        self.server.header_names.update(name.lower() for name in self.headers)
        self.server.authorization = self.headers["authorization"]
        try:
            body = json.loads(self.rfile.read(int(self.headers["content-length"])))
            (self.server.bodies if status == 200 else self.server.refused).append(body)
            if status is None:
                self.server.released.wait(WAIT_SECONDS)
            self.send_response(status or 503)
            self.send_header("location", f"{self.server.url}/elsewhere")
            self.send_header("content-length", "0")
            self.end_headers()
        except (OSError, ValueError, TypeError):
            pass  # the test has killed the sender

    def log_message(self, *_: object) -> None:
        pass


class Receiver(http.server.ThreadingHTTPServer):
    """While 'status' is None, requests hang."""

    # An Alertmanager notifies all its groups at once. With the default of 5, the kernel delays
    # connections for seconds.
    request_queue_size = 1024

    def __init__(self, certs: str | None = None, client_ca: str | None = None) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        if certs:
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.load_cert_chain(f"{certs}/node.crt", f"{certs}/node.key")
            if client_ca:
                tls.verify_mode = ssl.CERT_REQUIRED
                tls.load_verify_locations(client_ca)
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.url = f"{'https' if certs else 'http'}://127.0.0.1:{self.server_port}/secret"
        self.status: int | None = 200
        self.bodies: list[Any] = []
        self.refused: list[Any] = []
        self.header_names: set[str] = set()
        self.authorization: str | None = None  # of the last request
        self.released = threading.Event()
        threading.Thread(target=self.serve_forever, args=[0.02]).start()

    def __exit__(self, *_: object) -> None:
        self.recover()
        self.shutdown()
        self.server_close()

    def recover(self) -> None:
        self.status = 200
        self.released.set()

    def alerts(self, name: str, status: str | None = None, **labels: str) -> list[Any]:
        """The alerts that a webhook has accepted, in order and without duplicates."""
        found = {(a["fingerprint"], a["startsAt"], a["status"]): a
                 for body in list(self.bodies) for a in body["alerts"]}
        return [a for a in found.values() if status in (None, a["status"])
                and a["labels"].items() >= {"alertname": name, **labels}.items()]
