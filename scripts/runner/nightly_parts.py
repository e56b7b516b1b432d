# SPDX-License-Identifier: Apache-2.0
"""The parts of the nightly run. The first two numbers of a step are its minutes on two cores and
its minimum of cases. scripts/tests/test-nightly checks that the minutes fit a night."""

import os
import pathlib

from nightly_steps import CORES, CTEST_PASSED, Command, Part, Sample, Seeds

SIM_SEEDS = int(os.environ.get("TIDEMARK_SIM_SEEDS") or 0)
SOAK_SECONDS = float(os.environ.get("TIDEMARK_SOAK_SECONDS") or 3300)
FUZZ_SECONDS = int(os.environ.get("TIDEMARK_FUZZ_SECONDS") or 6)
FUZZ_TARGETS_MAX = 120
TIMEOUT_FACTOR = 60  # the time limits in the build files are those of a short run
LAST_RELEASE = (pathlib.Path(__file__).parents[1] / "releases.txt").read_text().split()[-1]

RUN = "cluster-tests/run"
FULL = "TIDEMARK_ROUNDS=full"
PROGRAMS = "tidemarkd tidemark"
COMPARE = "cluster-tests/sql-comparison/compare.py"
MODES = ("spill", "portable", "parallel")
JOINS = ("Joins", "Matches", "Ranges", "Reports")
TIDIED = r"clang-tidy on (\d+) of"
LATER = "cluster|check|slow|nightly"
# These start containers or sessions of their own, so a Sample must not stop them halfway.
DETACHED = "docker|manual|console|memory_budget"
# The full counts of these have steps of their own.
SEEDED = "^sim|sql-(comparison|model|splice)"


def build(preset: str, targets: str = "all") -> list[str]:
    """A node takes its disk for hung if its sync has to wait for the files of a build."""
    return ["scripts/setup --clients",
            f"cmake --preset {preset} -D TIDEMARK_TIMEOUT_FACTOR={TIMEOUT_FACTOR} "
            f"-D TIDEMARK_FUZZ_SECONDS={FUZZ_SECONDS}",
            f"cmake --build --preset {preset} --parallel {CORES} --target {targets}", "sync"]


def build_with_peers(peers: str) -> list[str]:
    return [*build("dev", PROGRAMS), f"scripts/build-go-peers {peers}", "sync"]


def build_with_release(preset: str) -> list[str]:
    return [*build(preset), f"scripts/build-commit {LAST_RELEASE}", "sync"]


def ctest(preset: str, options: str, variables: str = "") -> str:
    return (f"TIDEMARK_SIM_SEEDS=20 {variables} ctest --preset {preset} --parallel {CORES + 1} "
            + options)


def tests(minutes: float, minimum: int, command: str) -> Command:
    return Command(minutes, minimum, "tests", command, CTEST_PASSED)


def quick_tier(minutes: float, preset: str) -> Command:
    measured = "|measured" if preset == "asan" else ""
    return tests(minutes, 1200, ctest(preset, f"-LE '^({LATER}|sanitized{measured})$'"))


def other_tests(minutes: float, minimum: int, preset: str) -> Sample:
    options = f"-L '^(cluster|slow|measured)$' -LE nightly -E '{DETACHED}'"
    return Sample(minutes, minimum, "sampled tests", ctest(preset, options), 8)


def script(minutes: float, minimum: int, arguments: str, variables: str = FULL) -> Command:
    """Skipped cases do not count."""
    return Command(minutes, minimum, "tests", f"{variables} {RUN} {arguments} -v",
                   r"(?:^|\.\.\. )ok$")


def simulate(minutes: float, minimum: int, counts: dict[str, int], preset: str = "dev") -> Seeds:
    simulator = f"build/{preset}/cluster-tests/sim/simulator --first {{seed}} --seeds {{count}}"
    return Seeds(minutes, minimum, "simulated clusters",
                 {f"{simulator} {options}": count for options, count in counts.items()},
                 40 if preset == "dev" else 5)


def model(minutes: float, minimum: int, preset: str, options: str) -> Command:
    return Command(minutes, minimum, "model seeds",
                   f"{RUN} cluster-tests/sql-model/model.py build/{preset}/bin --first {{seed}} "
                   f"--jobs {CORES} --seconds {{seconds}} {options}",
                   r"^(\d+) seeds passed", margin_seconds=15 + 15 * minutes)


def features(minutes: float, minimum: int, options: str) -> Command:
    """Its seeds mostly wait for timers, so several clusters share a core."""
    return Command(minutes, minimum, "seeds of all features",
                   f"{RUN} cluster-tests/features/features.py build/dev/bin "
                   f"--first {{seed}} --jobs {3 * CORES} --seconds {{seconds}} {options}",
                   r"^(\d+) seeds passed", margin_seconds=20)


def compare(minutes: float, preset: str, counts: dict[tuple[str, str], int]) -> Seeds:
    """The keys are a class and a mode. A seed has 100 statements."""
    batch_size = 12
    commands = {f"TIDEMARK_SQL_MODE={mode} " * bool(mode)
                + "TIDEMARK_SEED={seed} TIDEMARK_SQL_STATEMENTS={count}00 "
                f"{RUN} {COMPARE} build/{preset}/bin {name}": count
                for (name, mode), count in counts.items()}
    return Seeds(minutes, batch_size * len(counts), "compared seeds", commands, batch_size, "^OK$")


def install(release: int) -> Command:
    return Command(3, 2, "installations", f"docker/test/test_install.py --full {release}",
                   "the scan returns all", built="lintian ")


# The peers of the benchmarks are needed because clang-tidy reads the code that calls them.
TIDY_BUILD = ["scripts/setup --bench", *build("dev", "generated")]
SIMULATOR_BUILD = build("dev", "simulator")

PARTS = [
    Part("check-start", "clang-tidy on as many files as fit; its results are cached", TIDY_BUILD, [
        Command(41, 1000, "sources", "scripts/check --all --tidy-seconds {seconds}", TIDIED,
                margin_seconds=300, excused=r"not read within \d+ s\): 1 findings")]),
    Part("check", "all checks, with clang-tidy on every file", TIDY_BUILD, [
        Command(46, 2500, "sources", "scripts/check --all", TIDIED)]),
    Part("dev", "full rounds of tests, the simulator, queries compared with PostgreSQL",
         build_with_release("dev"), [
             tests(5, 2, ctest("dev", "-R 'cluster.memory_budget|sim.damage_dense'", FULL)),
             Sample(2, 65, "sampled tests", ctest("dev", "-L unit -LE slow", FULL), 100),
             Sample(5, 2, "sampled tests", ctest(
                 "dev", f"-L 'cluster|slow' -LE nightly -E '{DETACHED}|{SEEDED}'", FULL), 4),
             compare(3, "dev", {("Random", ""): 204, ("Scans", ""): 204, ("Joins", ""): 1008,
                                **{(name, ""): 504 for name in JOINS[1:]}}),
             simulate(max(3, SIM_SEEDS / 150), SIM_SEEDS or 300,
                      {"": SIM_SEEDS or 6000, "--nodes 1": (SIM_SEEDS or 6000) // 4 + 1})]),
    Part("dev-long", "the tests labelled nightly",
         ["scripts/build-go-peers duckdb prometheus otel-sender collectors",
          *build_with_release("dev")],
         [tests(22, 30, ctest("dev", "-L nightly"))]),
    Part("clients", "the client-side tests of the last release", build("dev"), [
        tests(16, 105, f"{RUN} cluster-tests/upgrade/released_tests.py build/dev/bin")]),
    Part("tables", "simulated SQL clients on tables with constraints; slow links", SIMULATOR_BUILD,
         [simulate(2, 200, {"--tables": 3000, "--slow-links --tables": 500,
                            "--slow-links": 2000})]),
    Part("rollups", "simulated materialized views and wrong clocks", SIMULATOR_BUILD, [
        simulate(2, 200, {"--rollups": 3000, "--clocks": 2000, "--clocks --nodes 1": 500})]),
    Part("tier", "simulated clusters whose old parts move to an object store", SIMULATOR_BUILD, [
        simulate(2, 160, {"--tier": 5000})]),
    Part("replicas", "simulated read replicas, recoveries and operators", SIMULATOR_BUILD, [
        simulate(2, 160, {"--replicas 2": 2000, "--replicas 1 --tier": 1000, "--recovery": 2000,
                          "--operator": 2000})]),
    Part("sick", "simulated nodes and links that are slow rather than dead", SIMULATOR_BUILD, [
        simulate(2, 160, {"--sick": 5000, "--sick --nodes 5": 500, "--sick --nodes 1": 500})]),
    Part("modes", "SQL that spills, uses no vector instructions, or always uses threads",
         build("release", f"{PROGRAMS} tidemarkd-faulty"), [
             # The model steps come first, so that they inherit no spare time. Their final checks
             # grow with the seeds played, and would use up the time of the next model step.
             *(model(1.5, 4, "release", f"--mode {mode}") for mode in MODES),
             script(2, 7, "cluster-tests/sql/sql_spill.py build/release/bin"),
             *(script(0.5, 2, f"{COMPARE} build/release/bin Listed Types",
                      f"TIDEMARK_SQL_MODE={mode}") for mode in MODES),
             compare(4, "release", {
                 **{(name, mode): 204 for name in ("Random", "Scans") for mode in MODES},
                 **{(name, "parallel"): 504 for name in (*JOINS, "Events")}})]),
    Part("cold", "the model test with old parts in a bucket", build("dev", PROGRAMS), [
        model(3, 4, "dev", "--tier")]),
    Part("ended", "the model test and the simulator with series that all retire",
         build("dev", f"simulator {PROGRAMS}"), [
             model(2, 6, "dev", "--ended --seeds 200"),
             model(2, 2, "dev", "--ended --tier --mistakes --seeds 200"),
             simulate(2, 120, {"--ended": 2000, "--ended --rollups": 1500,
                               "--ended --tier": 1500})]),
    Part("features", "all features together; also paired, and with a node of the last release",
         [*build("dev", PROGRAMS), f"scripts/build-commit {LAST_RELEASE}", "sync"], [
             features(10, 500, "--seeds 600 --all-pairs"),
             features(1, 6, "--seeds 100 --paired"), features(1, 12, "--seeds 200 --mixed")]),
    Part("soak", "three years with kills, sick nodes and a recovery; no resource may grow",
         build("dev", PROGRAMS), [
             Command(SOAK_SECONDS / 60 + 3, int(5 * SOAK_SECONDS), "operations",
                     f"{RUN} cluster-tests/soak/soak.py build/dev/bin --seconds {SOAK_SECONDS} "
                     "--keep build/dev/soak", r"(\d+) operations")]),
    Part("parquet", "DuckDB and arrow-go read random Parquet exports",
         build_with_peers("duckdb arrow-go"), [
             script(2, 9, "cluster-tests/backup/parquet_readers.py build/dev/bin",
                    f"{FULL} TIDEMARK_SEED={{seed}}")]),
    Part("senders", "Prometheus 3 and OpenTelemetry's exporters write their metrics",
         build_with_peers("prometheus otel-sender"), [
             script(4, 4, "cluster-tests/metrics/test_senders.py build/dev/bin")]),
    Part("alerts", "200 scripts of rules and faults, compared with Prometheus and Alertmanager",
         build("dev", PROGRAMS), [
             Command(10, 190, "scripts", f"{RUN} cluster-tests/alerts/judge.py build/dev/bin "
                     "--first {seed} --scripts 200")]),
    Part("shards", "two clusters behind vmagent and Thanos, also with Docker Compose",
         build_with_peers("thanos vmagent"), [
             script(2, 4, "cluster-tests/metrics/test_shards.py build/dev/bin", ""),
             script(4, 1, "docker/test/test_shard_containers.py build/dev/bin", "")]),
    Part("tls", "the failover tests with TLS", build("dev"), [
        tests(3, 6, ctest("dev", "-R '^cluster.(life|cluster-tests.(failover|kill|pause|restart"
                                 "|disk))$'", "TIDEMARK_WITH_TLS=1"))]),
    Part("asan", "the address and undefined-behaviour sanitizers", build_with_release("asan"), [
        quick_tier(16, "asan"), other_tests(4, 4, "asan"), simulate(1, 5, {"": 600}, "asan")]),
    Part("sanitized", "the model test and the splice test with sanitizers",
         build("asan", PROGRAMS), [
             model(3, 2, "asan", ""),
             Command(2, 2800, "statements",
                     f"{RUN} cluster-tests/sql-splice/splice.py build/asan/bin --first {{seed}} "
                     "--statements 1000000 --seconds {seconds}", r"^(\d+) statements in",
                     margin_seconds=40)]),
    Part("tsan", "data races", build_with_release("tsan"), [
        tests(4, 60, ctest("tsan", "-L threaded")), other_tests(3, 2, "tsan")]),
    Part("release", "the programs that are shipped", build_with_release("release"), [
        quick_tier(5, "release"), other_tests(2, 2, "release")]),
    Part("packages", "the .deb, the archive and cmake --install, in clean containers", [], [
        install(12), install(13),
        Command(1, 3, "installations", "docker/test/test_release.py", "the scan returns all",
                built="two runs give")]),
    Part("compose", "the image, built from source, with Docker Compose", build("dev", PROGRAMS), [
        Command(5, 3, "scenes", "docker/test/test_compose.py --full --programs build/dev/bin",
                "none lost|Prometheus has written|the secure cluster", built="up and healthy")]),
    Part("coverage", "which lines the quick tier does not run; see the log", build("coverage"), [
        quick_tier(7, "coverage"),
        Command(1, 500, "files", "scripts/coverage --files", r"\.c\b")]),
    Part("fuzz", "libFuzzer on each target", build("fuzz", "fuzz_targets"), [
        Command(FUZZ_TARGETS_MAX * (FUZZ_SECONDS + 2) / 2 / 60, 100, "targets",
                "ctest --preset fuzz", CTEST_PASSED)]),
    Part("arm64", "unit tests and a mixed cluster under QEMU", [], [
        Command(15, 500, "tests", "scripts/test-arm64", built=r"^build \(arm64\): \d+ s")]),
    Part("machine", "the package in a virtual machine, with systemd and power cuts", [], [
        Command(8, 20, "tests", "scripts/test-machine", built=r"^Linux \d")]),
]
