#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the "console" blocks of a manual page and compares what they print.

    docker/test/test_manual.py --programs build/dev/bin [--limit SECONDS] [--secured] PAGE

In such a block "$ " begins a command and "> " continues it. The lines after a command are its
standard output. Runs of spaces are equal, "..." matches the rest of a line, and a line of only
"..." matches any lines. Every command must exit with 0. All commands run in one shell, in a
temporary directory, with free ports in place of the documented ones.

With --secured, the commands of docs/security.md run first. The page's commands then get the changes
that it lists as "- Replace `A` with `B`." and "- Remove each `A`."

At the first docker command the image of test_compose.py is built. Where docker cannot be used,
the test exits there with 77. The commands before it have been checked by then.
"""

import argparse
import dataclasses
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True

from test_compose import (COMPOSE_FILE, Cluster, Failure, compose_command,  # noqa: E402
                          free_ports, interrupted, say)

BLOCK = re.compile(r"^```console\n(.*?)^```$", re.MULTILINE | re.DOTALL)
CHANGE = re.compile(r"^- (?:Replace|Remove each) `(.+?)`(?: with `(.+)`)?\.$", re.MULTILINE)
SECURITY_PAGE = COMPOSE_FILE.parent.parent / "docs/security.md"
LISTENERS = {"client": "7070", "peer": "7071", "http": "8080", "sql": "26257"}
CLUSTER_INIT = "$ tidemark cluster init"
COMPOSE = "docker compose"
OTHER_PORTS = ("7071", "1884", "9000", "9070", "9071", "9072")  # compose publishes none of them


@dataclasses.dataclass
class Step:
    command: str
    output: list


def steps_of(page):
    steps = []
    for line in "".join(BLOCK.findall(page)).splitlines():
        if line.startswith("$ "):
            steps.append(Step(line[2:], []))
        elif line.startswith("> ") and not steps[-1].output:
            steps[-1].command += "\n" + line[2:]
        else:
            steps[-1].output.append(line)
    return steps


def secured_steps_of(page):
    steps = steps_of(page)
    for old, new in CHANGE.findall(page):
        for step in steps:
            step.command = step.command.replace(old, new)
    # By the first output the node is up, and must refuse a client without TLS or without a login.
    up = next(i for i, step in enumerate(steps) if step.output) + 1
    refusals = [Step(f"! env {unset} tidemark db list 2>&1", ["...", f"...{reason}...", "..."])
                for unset, reason in (("-u TIDEMARK_CA_FILE", "requires TLS"),
                                      ("-u TIDEMARK_USER -u TIDEMARK_PASSWORD_FILE", "login"))]
    return steps_of(SECURITY_PAGE.read_text()) + steps[:up] + refusals + steps[up:]


def with_ports(page, ports):
    flags = "".join(f" --{name}-port {port}" for name, port in LISTENERS.items())
    return re.sub(rf"\b({'|'.join(ports)})\b", lambda found: str(ports[found[0]]),
                  page.replace(CLUSTER_INIT, CLUSTER_INIT + flags))


def matches(expected, printed):
    pattern = ""
    for line in (" ".join(line.split()) for line in expected):
        if line == "...":
            pattern += r"(?:.*\n)*"
        else:
            pattern += ".*".join(re.escape(piece) for piece in line.split("...")) + r"\n"
    text = "".join(" ".join(line.split()) + "\n" for line in printed.splitlines())
    return re.fullmatch(pattern, text) is not None


def check_matching():
    """A comparison that accepts everything would pass every page."""
    for expected, printed, wanted in ((["a  1", "b ...", "..."], "a 1\nb 2\nc\ne\n", True),
                                      (["a 1"], "a 12\n", False),
                                      (["a ..."], "a 1\nb 2\n", False),
                                      (["a", "..."], "", False),
                                      ([], "a\n", False)):
        if matches(expected, printed) != wanted:
            raise Failure(f"comparing {expected} with {printed!r} must give {wanted}")


class Shell:
    """One bash in its own process group, so that its background jobs end with it."""

    def __init__(self, folder, environment):
        self.folder = folder
        self.count = 0
        self.process = subprocess.Popen(
            ["bash", "--norc", "-o", "pipefail"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            text=True, cwd=folder, env=environment, start_new_session=True)

    def run(self, command):
        """Returns the standard output of a command that succeeded."""
        self.count += 1
        out, err = (self.folder / f"{self.count}.{name}" for name in ("out", "err"))
        self.process.stdin.write(f"{{ {command}\n}} < /dev/null > '{out}' 2> '{err}'; echo $?\n")
        self.process.stdin.flush()
        code = self.process.stdout.readline().strip()
        if code != "0":
            raise Failure(f"exit code {code}\n{out.read_text()}{err.read_text()}")
        return out.read_text()

    def end(self):
        os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()


def environment_of(cluster, ports, page):
    # The variables would override the addresses in the files of a cluster.
    listeners = {} if CLUSTER_INIT in page else LISTENERS
    return {**cluster.environment,
            "PATH": f"{cluster.programs}{os.pathsep}{os.environ['PATH']}",
            "no_proxy": "127.0.0.1",
            "COMPOSE_FILE": str(COMPOSE_FILE),
            "COMPOSE_PROJECT_NAME": cluster.project,
            "TIDEMARK_FORMAT": "table",  # as on a terminal
            "TIDEMARK_TIMEOUT": "60s",
            "TIDEMARK_ENDPOINTS": f"127.0.0.1:{ports['7070']}",
            **{f"TIDEMARK_LISTEN_{name.upper()}": f"127.0.0.1:{ports[port]}"
               for name, port in listeners.items()},
            "PSQLRC": os.devnull}


def play(steps, shell, cluster):
    check_matching()
    if not any(step.output for step in steps):
        raise Failure("the page shows no output, so nothing would be compared")
    for step in steps:
        if COMPOSE in step.command:
            if cluster.compose_words is None:
                cluster.compose_words = compose_command()
                cluster.build(full=False)
            step.command = step.command.replace(COMPOSE, " ".join(cluster.compose_words))
        say("$ " + step.command.splitlines()[0])
        printed = shell.run(step.command)
        if not matches(step.output, printed):
            shown = "\n".join(step.output)
            raise Failure(f"the page shows\n{shown}\nbut the command printed\n{printed}")


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--programs", required=True, help="folder of tidemarkd and tidemark")
    parser.add_argument("--limit", type=int, default=300, help="seconds until it gives up")
    parser.add_argument("--secured", action="store_true", help="with users and TLS")
    parser.add_argument("page", type=pathlib.Path)
    options = parser.parse_args()

    cluster = Cluster(None, options.programs)
    ports = {"7070": cluster.ports["n1"], "7080": cluster.ports["n2"], "7090": cluster.ports["n3"],
             "8080": cluster.http_ports["n1"],
             **dict(zip(OTHER_PORTS, free_ports(len(OTHER_PORTS), cluster))),
             **dict(zip(("26257", "26258", "26259"), cluster.sql_ports.values()))}
    page = with_ports(options.page.read_text(), ports)
    for number in (signal.SIGALRM, signal.SIGTERM, signal.SIGINT):
        signal.signal(number, interrupted)
    with tempfile.TemporaryDirectory(prefix=cluster.project) as folder:
        shell = Shell(pathlib.Path(folder),
                      {**environment_of(cluster, ports, page), "TMPDIR": folder})
        try:
            signal.alarm(options.limit)
            play(secured_steps_of(page) if options.secured else steps_of(page), shell, cluster)
        except Failure as failure:
            signal.alarm(0)
            say(f"FAILED: {failure}")
            if cluster.compose_words is not None:
                cluster.show()
            return 1
        finally:
            signal.alarm(0)
            shell.end()
            if cluster.compose_words is not None:
                cluster.remove()
    say("every command printed what the page shows")
    return 0


if __name__ == "__main__":
    sys.exit(main())
