# SPDX-License-Identifier: Apache-2.0
"""HTTP requests to the servers that a test has started. No request goes through a proxy."""

import contextlib
import dataclasses
import http.client
import json
import ssl
import urllib.parse

from nodes import WAIT_SECONDS

FORM = {"Content-Type": "application/x-www-form-urlencoded"}
JSON = {"Content-Type": "application/json"}


class StatusError(OSError):
    """An OSError, so that a test that polls can treat it like a refused connection."""


@dataclasses.dataclass
class Response:
    status: int
    body: bytes
    headers: http.client.HTTPMessage

    @property
    def text(self):
        return self.body.decode()

    def json(self):
        return json.loads(self.body)

    def check(self):
        """Returns the response if its status is a success."""
        if self.status >= 300:
            raise StatusError(f"status {self.status}: {self.body[:2000]!r}")
        return self


def connect(address, ca_file=None, timeout=WAIT_SECONDS, **options):
    """For a test that holds, reuses or breaks the connection. 'ca_file' turns TLS on."""
    if not ca_file:
        return http.client.HTTPConnection(address, timeout=timeout, **options)
    context = ssl.create_default_context(cafile=ca_file)
    return http.client.HTTPSConnection(address, timeout=timeout, context=context, **options)


def request(address, method, path, body=None, headers=None, query=None, **options):
    """Sends one request to HOST:PORT, with the options of connect(). Any status is returned."""
    if query:
        path += f"?{urllib.parse.urlencode(query)}"
    if isinstance(body, str):
        body = body.encode()
    with contextlib.closing(connect(address, **options)) as connection:
        connection.request(method, path, body, headers or {})
        response = connection.getresponse()
        return Response(response.status, response.read(), response.headers)


def get(address, path, **options):
    return request(address, "GET", path, **options)


def post(address, path, body, headers=None, **options):
    return request(address, "POST", path, body, headers, **options)


def metrics(address, **options):
    """The samples of /metrics. A key is a name with its labels, as the page has them."""
    lines = get(address, "/metrics", **options).check().text.splitlines()
    samples = (line.rsplit(" ", 1) for line in lines if not line.startswith("#"))
    return {name: int(value) if value.isdigit() else float(value) for name, value in samples}
