# SPDX-License-Identifier: Apache-2.0
"""Runs the PromQL compliance suite in compliance/ against a node. No case may fail or be skipped.

promql_compliance.py PROGRAMS [PROMETHEUS]

Without the second argument, scripts/build-go-peers builds Prometheus 3.
"""

import collections
import json
import os
import shutil
import subprocess
import sys

from check_cache import cache_directory
from harness import ROOT, SqlCluster

CASE_COUNT = 660
SHOWN_MAX = 20


def find_prometheus() -> str:
    if len(sys.argv) > 2:
        return sys.argv[2]
    subprocess.run([ROOT / "scripts/build-go-peers", "prometheus"], check=True)
    return str(cache_directory() / "peers/prometheus")


def main() -> int:
    go = shutil.which("go") or shutil.which("/usr/local/go/bin/go")
    if not go:
        print("skipped: Go is not installed")
        return 0
    prometheus = find_prometheus()
    with SqlCluster(sys.argv[1]) as nodes:
        run = subprocess.run(
            [go, "test", "-json", "-count=1", "-vet=off"],
            cwd=ROOT / "cluster-tests/metrics/compliance",
            env=os.environ | {"GOTOOLCHAIN": "local", "PROMETHEUS": prometheus,
                              "TIDEMARK": f"http://{nodes.https[0]}/prometheus/demo"},
            check=False, stdout=subprocess.PIPE, text=True)
    counts: collections.Counter[str] = collections.Counter()
    output = collections.defaultdict(list)
    for event in map(json.loads, run.stdout.splitlines()):
        name = event.get("Test", "")
        output[name].append(event.get("Output", ""))
        if event["Action"] in ("fail", "skip", "build-fail") and counts["fail"] < SHOWN_MAX:
            print("".join(output[name])[:3000])
        if name.startswith("TestCompliance/") and not name.endswith("/_setup"):
            counts[event["Action"]] += 1
    print(f"{counts['pass']} passed, {counts['fail']} failed, {counts['skip']} skipped")
    return 0 if run.returncode == 0 and counts["pass"] == CASE_COUNT else 1


if __name__ == "__main__":
    sys.exit(main())
