# SPDX-License-Identifier: Apache-2.0
"""Nodes on loopback for scripts/demo and bench/: started, asked, stopped by pid."""

import base64
import json
import os
import re
import socket
import subprocess
import sys
import time
import weakref

WAIT_SECONDS = 60


class Failure(Exception):
    pass


def free_ports(count, owner=None):
    """While 'owner' exists, the system gives the ports to no other test. A server that sets
    SO_REUSEADDR can still listen on them."""
    sockets = [socket.socket() for _ in range(count)]
    for s in sockets:
        s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        s.bind(("127.0.0.1", 0))
    ports = [s.getsockname()[1] for s in sockets]
    for s in sockets:
        if owner is None:
            s.close()
        else:
            weakref.finalize(owner, s.close)
    return ports


class Cluster:
    """'count' nodes of one cluster, or one node alone with its own flags.

    With 'tls', the nodes require TLS, and command() verifies them with 'ca_file'.
    With 'password', the cluster has the user admin, and command() logs in as that user.

    Without 'tls', the nodes are 'insecure', so that the cluster may have users. They get that
    option as a variable, which releases before 0.7.0 ignore."""

    host = "127.0.0.1"

    def __init__(self, programs, folder, count=3, flags=(), tls=False, password=None):
        self.programs = programs
        self.folder = folder
        self.count = count
        self.flags = list(flags)
        ports = free_ports(4 * count, self)
        self.clients = [f"{self.host}:{p}" for p in ports[:count]]
        self.peers = [f"{self.host}:{p}" for p in ports[count : 2 * count]]
        self.https = [f"{self.host}:{p}" for p in ports[2 * count : 3 * count]]
        self.sql_ports = ports[3 * count :]
        usage = subprocess.run([os.path.join(programs, "tidemarkd"), "--help"], capture_output=True)
        self.has_sql = b"--listen-sql" in usage.stdout
        self.processes = [None] * count
        self.client_flags = []  # of every command()
        self.variables = {}  # by node: what is added to its environment
        self.insecure = not tls
        self.certs = os.path.join(folder, "certs")
        self.ca_file = None
        if tls:
            self.create_certificates()
            self.flags.append(f"--certs-dir={self.certs}")
            self.use_tls_in_clients()
        self.password = password
        if password is not None:
            path = os.path.join(folder, "admin-password")
            with open(path, "w") as file:
                file.write(password)
            self.flags.append(f"--admin-password-file={path}")
            self.client_flags += ["--user=admin", f"--password-file={path}"]

    def login_headers(self):
        """For HTTP and gRPC."""
        pair = base64.b64encode(f"admin:{self.password}".encode()).decode()
        return {} if self.password is None else {"authorization": f"Basic {pair}"}

    def create_certificates(self, *more):
        self.run("cert", "create", self.certs, f"--hosts={self.host}", *more)

    def use_tls_in_clients(self):
        self.ca_file = os.path.join(self.certs, "ca.crt")
        self.client_flags.append(f"--ca-file={self.ca_file}")

    def data(self, i):
        return os.path.join(self.folder, f"n{i + 1}")

    def log(self, i):
        return os.path.join(self.folder, f"n{i + 1}.log")

    def peer_flags(self, i):
        return [f"--peers={','.join(self.peers)}"]

    def launcher(self, i) -> list[str]:
        """The words before tidemarkd. They must execute it in their own process."""
        return []

    def start(self, i):
        command = [
            os.path.join(self.programs, "tidemarkd"),
            f"--name=n{i + 1}",
            f"--data-dir={self.data(i)}",
            f"--listen-client={self.clients[i]}",
            f"--listen-peer={self.peers[i]}",
            f"--listen-http={self.https[i]}",
            *self.flags,
        ]
        if self.has_sql:
            command.insert(1, f"--listen-sql={self.host}:{self.sql_ports[i]}")
        if self.count > 1:
            command.extend(self.peer_flags(i))
        variables = {"TIDEMARK_INSECURE": "true"} if self.insecure else {}
        variables |= self.variables.get(i, {})
        with open(self.log(i), "ab") as log:
            self.processes[i] = subprocess.Popen(self.launcher(i) + command, stdout=log, stderr=log,
                                                 env=os.environ | variables)

    def stop(self, i, number):
        process = self.processes[i]
        process.send_signal(number)
        code = process.wait(WAIT_SECONDS)
        self.processes[i] = None
        return code

    def end(self):
        for process in self.processes:
            if process is not None:
                process.kill()
                process.wait()
        for line in self.automatic_transfers():
            print(f"note: a leader found itself slow: {line}", file=sys.stderr)

    def automatic_transfers(self) -> list[str]:
        """The log lines of leaders that have given up the leadership because they were slow."""
        return [line for i in range(self.count) if self.count > 1 and os.path.exists(self.log(i))
                for line in self.handovers(i)]

    def handovers(self, i: int, since: int = 0) -> list[str]:
        return list(self.log_lines(i, since, "leader-(hands-over|steps-down)"))

    def command(self, *arguments):
        endpoints = ",".join(self.clients)
        program = os.path.join(self.programs, "tidemark")
        return [program, "--endpoints", endpoints, *self.client_flags, *arguments]

    def run(self, *arguments, check=True):
        done = subprocess.run(
            self.command(*arguments), capture_output=True, text=True, timeout=WAIT_SECONDS
        )
        if check and done.returncode != 0:
            raise Failure(f"tidemark {' '.join(arguments)}: {done.stderr.strip()}")
        return done

    def status(self):
        done = self.run("status", "--format", "json", check=False)
        try:
            return json.loads(done.stdout)
        except json.JSONDecodeError:
            return {}

    def nodes(self):
        return {n["name"]: n for n in self.status().get("nodes", [])}

    def leader(self):
        """Number of the leader (of the one node alone: 0), None if there is none."""
        for name, node in self.nodes().items():
            if node.get("role") in ("leader", "standalone"):
                return int(name[1:]) - 1
        return None

    def await_leader(self) -> int:
        # The list keeps wait() from taking node 0 for False.
        return int(self.wait("a leader", lambda: None if (n := self.leader()) is None else [n])[0])

    def start_all(self):
        for i in range(self.count):
            self.start(i)
        self.wait("a healthy cluster", self.healthy)

    def wait(self, what, condition, seconds=WAIT_SECONDS):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            value = condition()
            if value:
                return value
            for i, process in enumerate(self.processes):
                if process is not None and process.poll() is not None:
                    if value := condition():  # it may ask for this very end
                        return value
                    raise Failure(f"n{i + 1} ended by itself; it said last:\n{tail(self.log(i))}")
            time.sleep(0.02)
        raise Failure(f"waited {seconds} s for {what}")

    def healthy(self):
        return self.run("status", "--check", check=False).returncode == 0

    def all_vote(self) -> bool:
        """Whether one status shows every node as a healthy voter. healthy() ignores the
        replacement of a node until that replacement votes."""
        status = self.status()
        kinds = [node["kind"] for node in status.get("nodes", [])]
        return kinds == ["voter"] * self.count and bool(status["healthy"])

    def log_lines(self, i, since, pattern):
        with open(self.log(i), errors="replace") as log:
            log.seek(since)
            return [line.strip() for line in log if re.search(pattern, line)]

    def log_size(self, i):
        return os.path.getsize(self.log(i))


def tail(path):
    with open(path, errors="replace") as file:
        return "".join(file.readlines()[-5:])


