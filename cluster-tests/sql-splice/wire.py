# SPDX-License-Identifier: Apache-2.0
"""A connection that speaks PostgreSQL's protocol itself, and skips the rows of results."""

import base64
import dataclasses
import hashlib
import hmac
import os
import socket
import struct

PATIENCE_SECONDS = 0.1
HEADER = struct.Struct(">cI")
SYNC = b"S\0\0\0\4"


class Closed(Exception):
    """The node has closed the connection. The argument is its last error, or an empty dict."""


@dataclasses.dataclass
class Answer:
    error: dict  # by the letter of the field; empty: none
    tags: list
    rows: list  # only if they were asked for
    parameters: tuple = ()  # type OIDs, of a described statement


def message(kind, body=b""):
    return HEADER.pack(kind, len(body) + 4) + body


def read_row(body):
    values, at = [], 2
    while at < len(body):
        size = struct.unpack_from(">i", body, at)[0]
        values.append(None if size < 0 else body[at + 4:at + 4 + size].decode())
        at += 4 + max(size, 0)
    return values


class Connection:
    """Calls waiting() now and then while an answer takes long. That function may raise."""

    def __init__(self, port, password, waiting, **parameters):
        self.socket = socket.create_connection(("127.0.0.1", port))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket.settimeout(PATIENCE_SECONDS)
        self.password, self.waiting = password, waiting
        self.buffer = b""
        self.status = b"I"
        self.copy_data = lambda width: b""
        pairs = "".join(f"{name}\0{value}\0" for name, value in parameters.items())
        try:
            self.exchange(message(b"-", b"\0\3\0\0" + pairs.encode() + b"\0")[1:])
        except BaseException:
            self.close()
            raise

    def close(self):
        self.socket.close()

    def send(self, data):
        while data:
            try:
                data = data[self.socket.send(data):]
            except TimeoutError:
                self.waiting()
            except OSError:
                return  # The next read reports it, with the last error.

    def receive(self, answer):
        while True:
            try:
                data = self.socket.recv(1 << 16)
            except TimeoutError:
                self.waiting()
                continue
            except OSError:
                data = b""
            if not data:
                raise Closed(answer.error)
            return data

    def fill(self, at, size, answer):
        """Drops the first bytes of the buffer, and reads until it has 'size' bytes."""
        parts = [self.buffer[at:]]
        size -= len(parts[0])
        while size > 0:
            parts.append(self.receive(answer))
            size -= len(parts[-1])
            if len(parts[-1]) > 4096:
                self.waiting()
        self.buffer = b"".join(parts)

    def authenticate(self, body):
        step, text = int.from_bytes(body[:4], "big"), body[4:]
        if step == 10:
            self.first = b"n=,r=" + base64.b64encode(os.urandom(18))
            first = b"n,," + self.first
            self.send(message(b"p", b"SCRAM-SHA-256\0" + struct.pack(">i", len(first)) + first))
        elif step == 11:
            fields = dict(field.split(b"=", 1) for field in text.split(b","))
            salted = hashlib.pbkdf2_hmac("sha256", self.password.encode(),
                                         base64.b64decode(fields[b"s"]), int(fields[b"i"]))
            key = hmac.digest(salted, b"Client Key", "sha256")
            final = b"c=biws,r=" + fields[b"r"]
            signature = hmac.digest(hashlib.sha256(key).digest(),
                                    b",".join((self.first, text, final)), "sha256")
            proof = bytes(a ^ b for a, b in zip(key, signature))
            self.send(message(b"p", final + b",p=" + base64.b64encode(proof)))

    def take(self, kind, body, answer, extended):
        if kind == b"C":
            answer.tags.append(body[:-1].decode())
        elif kind == b"E":
            answer.error = {chr(f[0]): f[1:].decode(errors="replace")
                            for f in body.split(b"\0") if f}
        elif kind == b"D":
            answer.rows.append(read_row(body))
        elif kind == b"t":
            answer.parameters = struct.unpack_from(f">{len(body) // 4}I", body, 2)
        elif kind == b"G":  # The node ignores the Sync that was sent before the data.
            data = self.copy_data(int.from_bytes(body[1:3], "big"))
            self.send(message(b"d", data) + message(b"c") + (SYNC if extended else b""))
        elif kind == b"R":
            self.authenticate(body)

    def exchange(self, request, keep_rows=False, extended=False):
        """Sends a request, and reads up to ReadyForQuery."""
        answer = Answer({}, [], [])
        wanted = b"CEtGRZD" if keep_rows else b"CEtGRZ"
        self.send(request)
        at = 0
        while True:
            if len(self.buffer) - at < HEADER.size:
                self.fill(at, HEADER.size, answer)
                at = 0
            kind, size = HEADER.unpack_from(self.buffer, at)
            if len(self.buffer) - at <= size:
                self.fill(at, size + 1, answer)
                at = 0
            start, at = at + HEADER.size, at + size + 1
            if kind == b"Z":
                self.status, self.buffer = self.buffer[start:at], self.buffer[at:]
                return answer
            if kind in wanted:
                self.take(kind, self.buffer[start:at], answer, extended)

    def query(self, text, keep_rows=False):
        return self.exchange(message(b"Q", text.encode() + b"\0"), keep_rows)

    def prepare(self, text):
        return self.exchange(message(b"P", b"\0" + text.encode() + b"\0\0\0") +
                             message(b"D", b"S\0") + SYNC)

    def execute(self, values, binary, row_limits):
        """Runs the prepared statement, with one Execute message for each limit."""
        fields = [b"\xff" * 4 if v is None else struct.pack(">i", len(v.encode())) + v.encode()
                  for v in values]
        bind = struct.pack(">IH", 0, len(fields)) + b"".join(fields)
        steps = b"".join(message(b"E", struct.pack(">BI", 0, limit)) for limit in row_limits)
        return self.exchange(message(b"B", bind + struct.pack(">HH", 1, binary)) + steps + SYNC,
                             extended=True)
