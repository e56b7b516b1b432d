# SPDX-License-Identifier: Apache-2.0
"""Checks the alert rules, the dashboard and the Kubernetes manifest against a running node.

    /usr/bin/python3 docker/test/test_manifests.py build/dev/bin

Neither Grafana nor Kubernetes takes part.
"""

import json
import os
import pathlib
import re
import shutil
import signal
import ssl
import subprocess
import sys
import tempfile
import unittest
import urllib.request

import yaml

DOCKER = pathlib.Path(__file__).resolve().parents[1]
MONITORING = DOCKER / "monitoring"
PROGRAMS = pathlib.Path(sys.argv.pop(1)).resolve()
sys.path.insert(0, str(DOCKER.parent / "scripts"))

from nodes import Cluster  # noqa: E402

RULES = yaml.safe_load((MONITORING / "alerts.yaml").read_text())["groups"][0]["rules"]
DASHBOARD = json.loads((MONITORING / "dashboard.json").read_text())
QUERIES = [target["expr"] for panel in DASHBOARD["panels"] for target in panel.get("targets", [])]
OBJECTS = list(yaml.safe_load_all((DOCKER / "kubernetes.yaml").read_text()))
STATEFUL_SET = next(each for each in OBJECTS if each["kind"] == "StatefulSet")
CONTAINER = STATEFUL_SET["spec"]["template"]["spec"]["containers"][0]
PORTS = {port["name"]: port["containerPort"] for port in CONTAINER["ports"]}

needs_promtool = unittest.skipUnless(shutil.which("promtool"), "promtool is not installed")


def run(*command, **options):
    done = subprocess.run(command, capture_output=True, text=True, timeout=100, check=False,
                          **options)
    if done.returncode != 0:
        raise AssertionError(f"{command}: exit code {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


def selectors_of(query):
    """(metric, label matchers) for each name in PromQL that is no function, label or operator."""
    query = re.sub(r"\[.*?\]| by \(.*?\) | on \(.*?\)| offset \w+", "", query)
    found = re.findall(r"\b([a-z_]\w*)\b(?!\()(?:\{(.*?)\})?", query)
    return [(name, matchers) for name, matchers in found if name not in ("or", "and", "unless")]


def unmatched(query, samples):
    """The selectors of a query that select no sample. Prometheus adds up, job and instance."""
    def selects(matchers, labels):
        return all(re.fullmatch(pattern, labels.get(label, ""))
                   for label, pattern in re.findall(r'(\w+)=~?"(.*?)"', matchers)
                   if label not in ("job", "instance"))
    return [name for name, matchers in selectors_of(query) if name != "up"
            and not any(name == sample and selects(matchers, labels) for sample, labels in samples)]


class AgainstNode(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.node = Cluster(PROGRAMS, folder, count=1, tls=True)
        cls.addClassCleanup(cls.node.end)
        cls.node.start_all()
        cls.node.run("sql", "-e", "CREATE TABLE t (ts timestamptz NOT NULL, v int) "
                     "TAGS (h int NOT NULL) PRIMARY TAGS (h); CREATE MATERIALIZED VIEW m AS "
                     "SELECT time_bucket('1 hour', ts), sum(v) FROM t GROUP BY 1")
        cls.samples = [(name, dict(re.findall(r'(\w+)="(.*?)"', labels))) for name, labels
                       in re.findall(r"^(\w+)(\S*) ", cls.get("/metrics"), re.MULTILINE)]

    @classmethod
    def get(cls, path):
        tls = urllib.request.HTTPSHandler(
            context=ssl.create_default_context(cafile=cls.node.ca_file))
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), tls)
        with opener.open(f"https://{cls.node.https[0]}{path}", timeout=60) as response:
            return response.read().decode()

    def test_a_wrong_metric_or_label_is_noticed(self):
        query = 'sum by (a) (rate(nothing[5m])) or tidemark_role{role="king"} + tidemark_healthy'
        self.assertEqual(unmatched(query, self.samples), ["nothing", "tidemark_role"])

    def test_every_metric_of_the_rules_and_the_dashboard_exists(self):
        variables = [re.fullmatch(r"label_values\((.*), \w+\)", each["query"])[1]
                     for each in DASHBOARD["templating"]["list"] if each["type"] == "query"]
        self.assertTrue(RULES and QUERIES and variables)
        for query in [rule["expr"] for rule in RULES] + QUERIES + variables:
            self.assertTrue(selectors_of(query), query)
            self.assertEqual(unmatched(query, self.samples), [], query)

    def test_the_probes_of_the_pod_succeed(self):
        for probe in ("readinessProbe", "livenessProbe"):
            self.assertEqual(CONTAINER[probe]["httpGet"]["port"], "http")
            self.assertEqual(CONTAINER[probe]["httpGet"]["scheme"], "HTTPS")
            self.get(CONTAINER[probe]["httpGet"]["path"])


class Prometheus(unittest.TestCase):
    @needs_promtool
    def test_the_rules_are_valid_and_pass_their_unit_tests(self):
        run("promtool", "check", "rules", "--lint-fatal", MONITORING / "alerts.yaml")
        run("promtool", "test", "rules", MONITORING / "alerts_test.yaml")

    def test_every_rule_has_a_unit_test_and_a_row_in_the_manual(self):
        for rule in RULES:
            self.assertIn(f'"{rule["alert"]}"', (MONITORING / "alerts_test.yaml").read_text())
            self.assertIn(f'`{rule["alert"]}`', (DOCKER.parent / "docs/alerts.md").read_text())

    @needs_promtool
    def test_the_queries_of_the_dashboard_are_valid(self):
        rules = [{"record": f"query{i}", "expr": query.replace("$__rate_interval", "1m")}
                 for i, query in enumerate(QUERIES)]
        with tempfile.NamedTemporaryFile("w") as file:
            yaml.safe_dump({"groups": [{"name": "dashboard", "rules": rules}]}, file)
            file.flush()
            run("promtool", "check", "rules", file.name)


def options_of(pod):
    """What tidemarkd makes of the variables that Kubernetes gives to a pod."""
    fields = {"metadata.name": pod, "metadata.namespace": "space"}
    environment = {}
    for variable in CONTAINER["env"]:
        if "valueFrom" in variable:
            value = fields[variable["valueFrom"]["fieldRef"]["fieldPath"]]
        else:
            value = re.sub(r"\$\((\w+)\)", lambda name: environment[name[1]], variable["value"])
        environment[variable["name"]] = value
    printed = run(PROGRAMS / "tidemarkd", "--print-config", env=environment)
    used = set(re.findall(r"# variable (\w+)", printed))
    others = {"POD_NAMESPACE", "TIDEMARK_CA_FILE", "TIDEMARK_USER", "TIDEMARK_PASSWORD_FILE"}
    assert used == set(environment) - others, f"only {used} are options"
    return dict(re.findall(r"^(\S+) = (\S*) +#", printed, re.MULTILINE))


class Pods:
    """Stands in for kubectl and a StatefulSet of release 0.5.0. A command returns its exit code and
    its output. A pod in its preStop pause still runs. Pods move on while a command has to wait."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.strategy = "RollingUpdate"
        self.uids = [0, 0, 0]
        self.terminating = {1}
        self.evicted = []

    def move_on(self):
        c = self.cluster
        if None in c.processes:
            c.start(c.processes.index(None))
        elif self.terminating and c.healthy():
            pod = self.terminating.pop()
            c.stop(pod, signal.SIGTERM)
            self.uids[pod] += 1

    def kubectl(self, verb, *words):
        return getattr(self, verb)(*words)

    def patch(self, _name, _flag, *patch):
        self.strategy = json.loads("".join(patch))["spec"]["updateStrategy"]["type"]
        return 0, ""

    def set(self, *_):
        assert self.strategy == "OnDelete", "the new image starts a rolling update"
        return 0, ""

    def get(self, _kind, name, *_):
        uid = self.uids[int(name[-1])]
        if int(name[-1]) in self.terminating:
            self.move_on()
        return 0, uid

    def exec(self, name, _dashes, program, *arguments):
        code = subprocess.run([PROGRAMS / program, *arguments, "--endpoints",
                               self.cluster.clients[int(name[-1])]], capture_output=True,
                              timeout=100, check=False).returncode
        if code != 0 and None in self.cluster.processes:
            self.move_on()
        return code, ""

    def create(self, _raw, path, *_):
        pod = int(re.fullmatch(r"/api/v1/namespaces/default/pods/tidemark-(\d)/eviction", path)[1])
        if self.terminating or None in self.cluster.processes:  # the disruption budget
            self.move_on()
            return 1, ""
        self.terminating.add(pod)
        self.evicted.append(pod)
        return 0, ""


class Kubernetes(unittest.TestCase):
    def test_the_pods_are_each_others_peers(self):
        spec = STATEFUL_SET["spec"]
        pods = [f'{STATEFUL_SET["metadata"]["name"]}-{i}' for i in range(spec["replicas"])]
        peers = [f'{pod}.{spec["serviceName"]}:{PORTS["peer"]}' for pod in pods]
        for pod, peer in zip(pods, peers):
            options = options_of(pod)
            self.assertEqual((options["name"], options["advertise-peer"]), (pod, peer))
            self.assertEqual(options["peers"].split(","), peers)

    def test_the_ports_are_those_that_the_node_listens_on(self):
        listening = {name.replace("listen-", "").replace("client", "grpc"): value
                     for name, value in options_of("tidemark-0").items() if "listen-" in name}
        self.assertEqual(listening.pop("thanos"), "off")
        self.assertEqual(listening, {name: f"0.0.0.0:{port}" for name, port in PORTS.items()})
        for service in (each for each in OBJECTS if each["kind"] == "Service"):
            for port in service["spec"]["ports"]:
                self.assertEqual(port["port"], PORTS[port["targetPort"]])

    @unittest.skipUnless(shutil.which("openssl"), "openssl is not installed")
    def test_the_secrets_of_the_manual_fit_the_pods(self):
        page = (DOCKER.parent / "docs/kubernetes.md").read_text()
        commands = re.search(r"ns=default\n(.*?)```", page, re.DOTALL)[1]
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        # Stands in for "kubectl create secret generic NAME --from-file=FILE ...".
        kubectl = 'kubectl() { mkdir $4; to=$4; shift 4; for f; do cp "${f#*=}" $to; done; }'
        run("sh", "-ec", f"{kubectl}\nns=space\n{commands}", cwd=root,
            env={"PATH": f"{PROGRAMS}:{os.environ['PATH']}"})
        secrets = {each["name"]: root / each["secret"]["secretName"]
                   for each in STATEFUL_SET["spec"]["template"]["spec"]["volumes"]}
        files = {f'{mount["mountPath"]}/{file.name}' for mount in CONTAINER["volumeMounts"]
                 if mount["name"] in secrets for file in secrets[mount["name"]].iterdir()}
        options = options_of("tidemark-2")
        self.assertEqual(options["tls-mode"], "require")
        self.assertEqual(files, {options["admin-password-file"]} | {
            f'{options["certs-dir"]}/{name}' for name in ("ca.crt", "node.crt", "node.key")})
        for address in ("tidemark", options["advertise-client"], *options["peers"].split(",")):
            self.assertIn("does match", run("openssl", "x509", "-in", secrets["tls"] / "node.crt",
                                            "-noout", "-checkhost", address.split(":")[0]))

    def test_a_pod_serves_until_it_has_left_the_service_and_then_has_time_to_drain(self):
        program, seconds = CONTAINER["lifecycle"]["preStop"]["exec"]["command"]
        self.assertEqual(program, "sleep")
        drain = int(options_of("tidemark-0")["drain-limit"].removesuffix("s"))
        self.assertLess(int(seconds) + drain,
                        STATEFUL_SET["spec"]["template"]["spec"]["terminationGracePeriodSeconds"])

    def test_the_update_of_the_manual_stops_no_pod_while_another_is_down(self):
        self.assertEqual(STATEFUL_SET["spec"]["updateStrategy"]["type"], "OnDelete")
        page = (DOCKER.parent / "docs/kubernetes.md").read_text()
        commands = re.search(r"## Upgrading.*?```sh\n(.*?)```", page, re.DOTALL)[1]
        c = Cluster(PROGRAMS, self.enterContext(tempfile.TemporaryDirectory()))
        self.addCleanup(c.end)
        c.start_all()
        c.stop(0, signal.SIGKILL)
        pods = Pods(c)
        kubectl = ('exec 3<&0 4>&1; ns=default; sleep() { :; }; kubectl() { echo "$@" >&4; '
                   'read -r code text <&3; echo "$text"; return "$code"; }')
        shell = self.enterContext(subprocess.Popen(
            ["sh", "-c", f"{kubectl}\n{commands}"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            text=True))
        self.addCleanup(shell.kill)
        for _, line in zip(range(10000), shell.stdout):
            if line.strip():
                print(*pods.kubectl(*line.split()), file=shell.stdin, flush=True)
        self.assertEqual(pods.evicted, [2, 1, 0])
        self.assertEqual((pods.terminating, None in c.processes), (set(), False))

    def test_the_image_has_the_version_of_the_programs(self):
        version = run(PROGRAMS / "tidemarkd", "--version").split()[1]
        self.assertEqual(CONTAINER["image"], f"tidemark:{version}")


if __name__ == "__main__":
    unittest.main(verbosity=2)
