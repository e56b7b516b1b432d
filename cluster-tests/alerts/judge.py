# SPDX-License-Identifier: Apache-2.0
"""Plays seeded scripts against Prometheus and Tidemark, and compares the results (README.md)."""

import argparse
import collections
import contextlib
import http.client
import json
import os
import pathlib
import random
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterable, Sequence
from typing import Any

import judge_verdict as verdict
from harness import SKIPPED, Failure, SqlCluster, await_server, free_ports, messages, web
from harness.receiver import Receiver
from judge_script import FLAPPING, INTERVAL, LEAD, Key, Script, Sender, Span
from metrics.prometheus import Prometheus

SPEED = 12  # with it, Tidemark repeats alerts every 5 s, and waits for senders for up to 10 s
OUTAGE = 8  # seconds
WAIT = OUTAGE - 2  # Tidemark waits at least this long; a node needs time to notice an outage
RUNS_MIN = 10  # with fewer runs of a script to compare, the machine was too busy for a verdict
API = "/prometheus/defaultdb/api/v1"


class Alertmanager:
    """It sends each alert alone to the receiver "each", and those of a rule together to "rule"."""

    def __init__(self, folder: pathlib.Path, hook: Receiver) -> None:
        self.folder, self.hook = folder, hook
        self.address = f"127.0.0.1:{free_ports(1, self)[0]}"
        folder.mkdir()
        (folder / "config.yml").write_text(json.dumps({
            "route": {"receiver": "rule", "group_by": ["alertname"], "group_wait": "0s",
                      "group_interval": "500ms", "routes": [
                          {"receiver": "each", "group_by": ["..."], "continue": True,
                           "matchers": [f'host=~"|{"|".join(FLAPPING)}"']},
                          {"receiver": "rule"}]},
            "receivers": [{"name": name, "webhook_configs": [{"url": hook.url}]}
                          for name in ("each", "rule")]}))

    def __enter__(self) -> "Alertmanager":
        with (self.folder / "log").open("ab") as log:
            self.process = subprocess.Popen(
                ["prometheus-alertmanager", "--config.file=config.yml", "--storage.path=.",
                 f"--web.listen-address={self.address}", "--cluster.listen-address="],
                cwd=self.folder, stderr=log)
        return self

    def __exit__(self, *_: object) -> None:
        self.process.terminate()  # it then saves which notifications it has sent
        self.process.wait()

    def await_readiness(self) -> None:
        await_server("Alertmanager", self.process, self.folder / "log",
                     lambda: web.get(self.address, "/-/ready").check())

    def active(self) -> set[Key]:
        return set(map(verdict.key_of, web.get(self.address, "/api/v2/alerts").check().json()))


class Game:
    """One set of processes, and the scripts that share it. Pairs have Prometheus's side first."""

    def __init__(self, stack: contextlib.ExitStack, options: argparse.Namespace,
                 seeds: range) -> None:
        self.patience = options.patience
        self.random = random.Random(f"game {seeds.start}")
        self.scripts = [Script(seed) for seed in seeds]
        self.playing = list(self.scripts)
        self.findings: dict[str, dict[str, None]] = collections.defaultdict(dict)
        self.inboxes: dict[str, verdict.Inbox] = collections.defaultdict(verdict.Inbox)
        self.rounds: list[Span] = []
        self.reloads: list[Span] = []
        self.outage: Span = (0, 0)
        self.missed: dict[str, int] = {}
        self.lock = threading.Lock()  # guards the scripts' counters
        self.nodes = SqlCluster(options.programs, 3, [f"--test-alert-speed={SPEED}"])
        stack.callback(self.nodes.__exit__)
        self.folder = pathlib.Path(self.nodes.folder)
        self.hooks = {side: stack.enter_context(Receiver())
                      for side in ("theirs", "ours", "direct")}
        self.managers = [stack.enter_context(Alertmanager(self.folder / side, self.hooks[side]))
                         for side in ("theirs", "ours")]
        self.peer = stack.enter_context(Prometheus(
            "prometheus", "--web.enable-remote-write-receiver", "--web.enable-lifecycle",
            "--rules.alert.resend-delay=5s").running({
                "rule_files": [f"{self.folder}/theirs/s*.yml"], "alerting": {"alertmanagers": [
                    {"static_configs": [{"targets": [self.managers[0].address]}]}]}}))
        self.nodes.flags += [f"--alertmanager=ops=http://{self.managers[1].address}",
                             f"--webhook=direct={self.hooks['direct'].url}"]
        self.nodes.start_all()
        for manager in self.managers:
            manager.await_readiness()
        self.senders = [stack.enter_context(Sender(write))
                        for write in (self.write_theirs, self.write_ours)]
        self.has_ended = threading.Event()
        producer = threading.Thread(target=self.produce)
        producer.start()
        stack.callback(producer.join)
        stack.callback(self.has_ended.set)

    # --- samples and queries ---

    def on_any_node(self, action: Callable[[str], web.Response]) -> web.Response:
        for address in self.nodes.https:
            with contextlib.suppress(OSError, http.client.HTTPException):
                return action(address).check()
        raise OSError("no node serves")

    def write_theirs(self, series: list[messages.Series]) -> None:
        messages.post(self.peer.address, "/api/v1/write",
                      messages.snappy(messages.request_1(series))).check()

    def write_ours(self, series: list[messages.Series]) -> None:
        self.on_any_node(lambda address: messages.write(address, "defaultdb", series))

    def send(self, make: Callable[[Script], list[messages.Series]]) -> None:
        with self.lock:
            series = [each for script in self.scripts for each in make(script)]
            for sender in self.senders:
                sender.waiting.extend(series)

    def produce(self) -> None:
        while not self.has_ended.wait(0.4):
            self.send(lambda script: script.counter(time.time() + LEAD))

    def query(self, side: int, text: str) -> list[Any]:
        def attempt() -> web.Response | None:
            with contextlib.suppress(OSError):
                if side == 0:
                    return web.get(self.peer.address, "/api/v1/query",
                                   query={"query": text}).check()
                return self.on_any_node(
                    lambda address: web.get(address, f"{API}/query", query={"query": text}))
            return None

        return list(self.nodes.wait(text, attempt, self.patience).json()["data"]["result"])

    # --- waiting ---

    def read_mail(self) -> None:
        for side, hook in self.hooks.items():
            while hook.bodies:
                message = hook.bodies.pop(0)
                inbox = self.inboxes[side if side == "direct" else f"{side} {message['receiver']}"]
                inbox.take(message)
                name = message["groupLabels"]["alertname"]
                if side == "direct" and "_" in name:
                    self.note(name.split("_")[0], verdict.check_group(
                        message, {key for key in inbox.firing if key[0] == name}))

    def note(self, script: str, findings: Iterable[str]) -> None:
        self.findings[script].update(dict.fromkeys(findings))

    def await_all(self, look: Callable[[], Callable[[Script], list[str]]]) -> None:
        """look() returns a function that says what a script still waits for. A script that waits
        in vain has a finding, and leaves the game."""
        end = time.monotonic() + self.patience
        while True:
            is_last = time.monotonic() > end
            lacks = look()
            waiting = {script: found for script in self.playing if (found := lacks(script))}
            if not waiting or is_last:
                break
            time.sleep(0.25)
        for script, found in waiting.items():
            self.note(script.name, (f"waited in vain for {what}" for what in found))
            self.playing.remove(script)

    def look_at_receivers(self) -> Callable[[Script], list[str]]:
        self.read_mail()

        def lacks(script: Script) -> list[str]:
            wanted = script.firing()
            views = {"our webhook": (self.inboxes["direct"].firing, wanted)}
            for side, name in (("theirs", "Prometheus's"), ("ours", "our")):
                views[f"the alerts behind {name} Alertmanager"] = (
                    self.inboxes[f"{side} each"].firing, verdict.flapping(wanted))
                views[f"the groups behind {name} Alertmanager"] = (
                    self.inboxes[f"{side} rule"].last_listed(script.name), wanted)
            return [f"{what}, which lack {sorted(odd & right)[:4]}"
                    f" and wrongly have {sorted(odd - right)[:4]}"
                    for what, (keys, right) in views.items()
                    if (odd := verdict.of_script(keys, script.name) ^ right)]
        return lacks

    def look_at_managers(self) -> Callable[[Script], list[str]]:
        active = [manager.active() for manager in self.managers]
        return lambda script: [f"the alerts in Alertmanager {side}" for side in (0, 1)
                               if verdict.of_script(active[side], script.name) != script.firing()]

    def await_runs(self, after: float) -> None:
        """Waits until both sides have run the current rules, alerts included, after that time."""
        def look() -> Callable[[Script], list[str]]:
            found = [{(row["metric"].get("alertname") or row["metric"]["__name__"],
                       row["value"][1]) for row in self.query(
                           side, '{__name__=~"s.*:version"} or '
                                 f'(timestamp(ALERTS{{alertname=~".*_beat"}}) > bool {after})')}
                     for side in (0, 1)]
            return lambda s: [f"a run on side {side}" for side in (0, 1) if not found[side] >= {
                (f"{s.name}:version", str(s.version)), (f"{s.name}_beat", "1")}]
        self.await_all(look)

    # --- rounds ---

    def change(self, flaps: bool = True) -> float:
        """Flaps series, and stops or resumes senders. Returns when the series change."""
        at = time.time() + 1
        with self.lock:
            for script in self.scripts if flaps else ():
                script.flap()
        self.send(lambda script: script.gauges(at))
        return at

    def load(self) -> None:
        begin = time.time()
        for script in self.scripts:
            (self.folder / f"theirs/{script.name}.yml").write_text(script.rule_file())
            ours = self.folder / f"ours/{script.name}.yml"
            # Prometheus 2.42 has no offset, and does not know that key.
            ours.write_text(script.rule_file(query_offset="0s"))
            self.nodes.wait("a load", lambda: self.nodes.run(
                "rules", "load", "defaultdb", str(ours), "--notify=ops,direct",
                check=False).returncode == 0, self.patience)
        web.post(self.peer.address, "/-/reload", b"").check()
        self.await_runs(time.time())
        self.reloads.append((begin, time.time() + INTERVAL))

    def start(self) -> None:
        at = self.change(flaps=False)
        self.nodes.wait("the first samples", lambda: time.time() > at and all(
            len(self.query(side, "work")) == len(self.query(side, "spare"))
            == len(self.scripts) for side in (0, 1)), self.patience)
        self.load()

    def reload(self) -> None:
        self.change(flaps=False)
        for script in self.scripts:
            script.edit()
        self.load()

    def stop_leader(self) -> None:
        leader = self.nodes.await_leader()
        self.change()
        self.nodes.stop(leader, self.random.choice((signal.SIGKILL, signal.SIGTERM)))
        self.nodes.await_leader()
        self.nodes.start(leader)

    def stop_cluster(self) -> None:
        """Series flap during the outage, and the sender returns some time after the nodes."""
        kind = self.random.choice(("all", "all", "majority", "freeze"))
        victims = self.random.sample(range(3), 2 if kind == "majority" else 3)
        self.senders[1].is_paused = True
        for node in victims:
            if kind == "freeze":
                os.kill(self.nodes.processes[node].pid, signal.SIGSTOP)
            else:
                self.nodes.stop(node, signal.SIGKILL)
        begin = time.time()
        self.change()
        time.sleep(OUTAGE)
        self.outage = (begin, time.time())
        for node in victims:
            if kind == "freeze":
                os.kill(self.nodes.processes[node].pid, signal.SIGCONT)
            else:
                self.nodes.start(node)
        self.nodes.await_leader()
        time.sleep(1.5 * INTERVAL)
        self.senders[1].is_paused = False
        self.await_runs(time.time())
        rules = self.nodes.wait("SHOW RULES",
                                lambda: self.nodes.http_sql("SHOW RULES")[1].get("rows"))
        self.missed = {row[9]: int(row[6]) for row in rules}

    def restart_alertmanagers(self) -> None:
        """They know of the change, but have told nobody, and then forget it."""
        for manager in self.managers:
            manager.hook.status = 503
        self.await_runs(self.change())
        self.await_all(self.look_at_managers)
        for manager in self.managers:
            manager.__exit__()
            manager.hook.status = 200
            manager.__enter__()
        for manager in self.managers:
            manager.await_readiness()

    def play_round(self, act: Callable[[], None]) -> None:
        begin = time.time()
        act()
        self.await_runs(time.time() + 1 + 2 * INTERVAL)
        self.await_all(self.look_at_receivers)
        theirs, ours = self.inboxes["theirs rule"].last, self.inboxes["direct"].last
        for script in self.playing:
            if (name := f"{script.name}_hot") in theirs and name in ours:
                self.note(script.name, verdict.compare_messages(theirs[name], ours[name]))
        self.rounds.append((begin, time.time()))
        print(f"{act.__name__}: {time.time() - begin:.0f} s", flush=True)

    def play(self) -> None:
        acts = [self.reload, self.stop_leader, self.stop_cluster, self.restart_alertmanagers]
        self.random.shuffle(acts)
        for act in (self.start, *acts):
            self.play_round(act)

    # --- the verdict ---

    def record(self, side: int, script: str) -> verdict.Record:
        since = f"[{int(time.time() - self.rounds[0][0]) + 600}s]"
        series = {row["metric"]["__name__"].split(":")[1]: {at: float(n) for at, n in row["values"]}
                  for row in self.query(side, f'{{__name__=~"{script}:.*"}}{since}')}
        beats = self.query(side, f'ALERTS{{alertname="{script}_beat"}}{since}')
        return verdict.Record(series, [at for row in beats for at, _ in row["values"]])

    def timeline(self) -> verdict.Timeline:
        """Samples that are late only through the outage are no excuse: Tidemark waits for them."""
        begin, end = self.outage
        ours = [span for span in self.senders[1].late
                if not begin <= span[0] <= end <= span[1] <= end + WAIT]
        if ours == self.senders[1].late:
            print("the sender was too slow after the outage, so the wait for it is not judged")
        return verdict.Timeline(self.rounds, self.senders[0].late + ours + self.reloads)

    def judge(self) -> list[int]:
        """Returns how many runs of each script were compared."""
        timeline, counts = self.timeline(), []
        for script in self.scripts:
            theirs, ours = self.record(0, script.name), self.record(1, script.name)
            count, findings = verdict.compare_series(theirs, ours, timeline)
            counts.append(count)
            self.note(script.name, findings)
            self.note(script.name, verdict.check_spacing(ours))
            self.note(script.name,
                      verdict.check_outage(ours, self.outage, self.missed.get(script.name, 0)))
            for side in ("ours each", "direct") if script in self.playing else ():
                pair = self.inboxes["theirs each"], self.inboxes[side]
                for key in verdict.flapping(
                        verdict.of_script([*pair[0].episodes, *pair[1].episodes], script.name)):
                    self.note(script.name, verdict.compare_episodes(
                        key, *pair, timeline, theirs.pauses() + ours.pauses()))
        return counts


def main(arguments: Sequence[str]) -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=os.path.abspath, help="the folder of tidemarkd")
    parser.add_argument("--first", type=int, default=0, help="the seed of the first script")
    parser.add_argument("--scripts", type=int, default=5)
    parser.add_argument("--together", type=int, default=40, help="scripts in one set of processes")
    parser.add_argument("--patience", type=float, default=120, help="the longest wait, in seconds")
    options = parser.parse_args(arguments)
    passed, failed, end = 0, 0, options.first + options.scripts
    for first in range(options.first, end, options.together):
        seeds = range(first, min(first + options.together, end))
        with contextlib.ExitStack() as stack:
            game = Game(stack, options, seeds)
            game.play()
            counts = game.judge()
        faulty = {name: found for name, found in game.findings.items() if found}
        for name, found in faulty.items():
            print("".join(f"{name}: {finding}\n" for finding in found), end="")
        for script, count in zip(game.scripts, counts):
            if count < RUNS_MIN and script.name not in faulty:
                print(f"{script.name}: no verdict, because only {count} runs could be compared")
        episodes = sum(map(len, game.inboxes["theirs each"].episodes.values()))
        print(f"compared {sum(counts)} runs and {episodes} alerts; replay: cluster-tests/run "
              f"{sys.argv[0]} {options.programs} --first {first} --scripts {len(seeds)}",
              flush=True)
        failed += len(faulty)
        passed += sum(count >= RUNS_MIN and script.name not in faulty
                      for script, count in zip(game.scripts, counts))
    print(f"{passed} passed, {failed} failed")
    if passed + failed == 0:
        print("skipped: the machine was too busy to compare the two sides")
        return SKIPPED
    return int(failed > 0)


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1:]))
    except Failure as failure:
        sys.exit(f"the judge could not finish: {failure}")
