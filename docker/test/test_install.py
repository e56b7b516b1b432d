#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Installs Tidemark from source and as a .deb in clean containers, and stores rows with each.

    docker/test/test_install.py [--full] [--limit SECONDS] [12 | 13]

The first container clones a snapshot of the working tree, builds it once, runs "cmake --install"
and makes the package. The second container has only the package. The default release is that of
this machine. Without --full the build is not optimised, which makes it several times quicker,
and libraft comes from this machine's cache.

The rows are those of ../shared/data/cloudwatch.csv. Without that file they are generated.
Exits with 77 where docker cannot be used.
"""

import argparse
import csv
import os
import pathlib
import re
import shutil
import signal
import sys
import tempfile

sys.dont_write_bytecode = True

from test_compose import (ROOT, Failure, docker, fitting_base, interrupted, run, say,  # noqa: E402
                          skip, wait)

ROWS = ROOT.parent / "shared/data/cloudwatch.csv"
CACHE = pathlib.Path(os.environ.get("TIDEMARK_CACHE", pathlib.Path.home() / ".cache/tidemark"))
CONFIG = "/etc/tidemark/tidemark.toml"
# Volumes start as copies of the image's folders, and bypass a storage driver that may be slow.
VOLUMES = [f"--volume={folder}" for folder in ("/usr", "/var", "/tmp", "/src")]
STEP_SECONDS = 3600  # --limit ends the test earlier
APT = "apt-get -qq -y --no-install-recommends -o Acquire::Retries=3 -o Dpkg::Use-Pty=0"


class Container:
    """A clean system that has the files of 'folder' in /given."""

    def __init__(self, role, image, folder):
        self.name = f"tidemarktest{os.getpid()}-{role}"
        self.image, self.folder = image, folder

    def __enter__(self):
        try:
            docker("create", "--name", self.name, *VOLUMES,
                   "-e", "DEBIAN_FRONTEND=noninteractive", "-e", "TIDEMARK_TIMEOUT=120s",
                   self.image, "sleep", str(4 * STEP_SECONDS))
            docker("cp", self.folder, f"{self.name}:/given")
            docker("start", self.name)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        docker("rm", "-f", "-v", self.name, check=False)

    def sh(self, script, check=True):
        return docker("exec", self.name, "sh", "-ec", script, check=check, seconds=STEP_SECONDS)

    def expect(self, script, wanted):
        printed = self.sh(script).stdout.strip()
        if printed != wanted:
            raise Failure(f"{script} printed {printed!r} instead of {wanted!r}")

    def start_node(self, unit):
        """Runs the unit's command as the unit's user. The container has no systemd."""
        keys = dict(re.findall(r"^(\w+)=(.*)$", self.sh(f"cat {unit}").stdout, re.MULTILINE))
        for name in keys["StateDirectory"].split():
            self.sh(f"install -d -o {keys['User']} -g {keys['Group']} "
                    f"-m {keys['StateDirectoryMode']} /var/lib/{name}")
        docker("exec", "-d", "-u", keys["User"], "-w", keys["WorkingDirectory"], self.name,
               "sh", "-c", f"{keys['ExecStart']} 2>/tmp/node.log & echo $! >/tmp/node.pid; "
               "wait $!; echo $? >/tmp/node.exit")

        def healthy():
            if self.sh("test -e /tmp/node.exit", check=False).returncode == 0:
                raise Failure("the node exited:\n" + self.sh("cat /tmp/node.log").stdout)
            return self.sh("tidemark status --check", check=False).returncode == 0
        wait("a healthy node", 120, healthy)

    def stop_node(self):
        self.sh("kill $(cat /tmp/node.pid)")
        wait("the node's exit", 120,
             lambda: self.sh("test -s /tmp/node.exit", check=False).returncode == 0)
        self.expect("cat /tmp/node.exit; rm /tmp/node.*", "0")

    def import_rows(self):
        self.sh("tidemark import --create --table test.rows --tags metric,instance /given/rows.csv")

    def expect_rows(self):
        wanted = values_of((self.folder / "rows.csv").read_text())
        scan = self.sh("tidemark scan test.rows --format csv").stdout
        if values_of(scan) != wanted or len(scan.splitlines()) != len(wanted) + 1:
            raise Failure(f"the scan differs from the {len(wanted)} rows that were imported")
        # These functions need PCRE2, utf8proc and tzdata.
        self.expect("tidemark sql --format csv -e \"SELECT upper('é') ~ '^É' AS a, "
                    "'2026-01-01 00:00Z'::timestamptz AT TIME ZONE 'Asia/Tokyo' AS b\" | tail -n 1",
                    "true,2026-01-01 09:00:00")
        say(f"the scan returns all {len(wanted)} rows with their values")


def values_of(text):
    """The last value of each series and second."""
    return {(row["ts"][:19].replace("T", " "), row["metric"], row["instance"]): float(row["value"])
            for row in csv.DictReader(text.splitlines())}


def provide_rows(folder):
    if ROWS.exists():
        shutil.copy(ROWS, folder / "rows.csv")
    else:
        say(f"{ROWS} is missing: generating rows")
        (folder / "rows.csv").write_text("ts,value,metric,instance\n" + "".join(
            f"2026-01-01 00:{i // 60:02}:{i % 60:02},{i / 8},cpu,h{i % 3}\n" for i in range(3600)))


def prepare(folder, full):
    git = ["git", "-c", "user.name=test", "-c", "user.email=test@example.invalid",
           "-c", "commit.gpgsign=false", f"--git-dir={folder}/origin.git"]
    run([*git, "init", "--quiet", "--bare"])
    run([*git, "--work-tree=.", "add", "--all"], cwd=ROOT)
    run([*git, "--work-tree=.", "commit", "--quiet", "--no-verify", "-m", "snapshot"], cwd=ROOT)
    provide_rows(folder)
    (folder / "cache").mkdir()
    for source in [] if full else CACHE.glob("raft_*.tar.gz"):
        shutil.copy(source, folder / "cache")


def build(c, full):
    say("git clone and scripts/setup --programs")
    c.sh(f"{APT} update; {APT} install git; chown -R root: /given;"
         "mkdir -p ~/.cache; mv /given/cache ~/.cache/tidemark;"
         "git clone --quiet file:///given/origin.git /src; /src/scripts/setup --programs")
    c.expect("dpkg-query -W -f '${Package}\\n' | grep -E '^(python3|clang|libcunit)' || :", "")
    say("cmake -B build, cmake --build and cmake --install")
    c.sh(f"cd /src; cmake -B build {'' if full else '-D TIDEMARK_OPTIMIZE=OFF'};"
         'cmake --build build --parallel "$(nproc)"; cmake --install build')
    say("scripts/package")
    package = c.sh("cd /src; scripts/package --build build --output /tmp").stdout.strip()
    docker("cp", f"{c.name}:{package}", c.folder / "tidemark.deb")
    c.sh("find /src /given/origin.git -mindepth 1 -delete")
    say(f"lintian {package}")
    c.sh(f"{APT} install lintian")
    print(c.sh(f"lintian --allow-root --fail-on error {package}").stdout, end="")


def use_source_installation(c):
    say("the programs in /usr/local, set up as docs/installing.md says")
    c.sh("useradd --system --home-dir /var/lib/tidemark --shell /usr/sbin/nologin tidemark;"
         f"install -D -m 644 /usr/local/share/tidemark/tidemark.toml {CONFIG};"
         "install -d -o tidemark -g tidemark /var/lib/tidemark")  # as StateDirectory= does
    c.start_node("/usr/local/lib/systemd/system/tidemark.service")
    c.import_rows()
    c.expect_rows()
    c.stop_node()


def use_package(c):
    unit = "/usr/lib/systemd/system/tidemark.service"
    say("apt-get install of the package")
    c.sh(f"{APT} update; {APT} install /given/tidemark.deb")
    c.expect("stat -c '%U:%G %a' /var/lib/tidemark", "tidemark:tidemark 750")
    c.expect("getent passwd tidemark | cut -d: -f6,7", "/var/lib/tidemark:/usr/sbin/nologin")
    c.expect("find /etc/systemd -name tidemark.service 2>/dev/null || :", "")  # not enabled
    c.start_node(unit)
    c.import_rows()
    c.expect_rows()
    c.expect("runuser -u nobody -- tidemark db list 2>&1 | grep -c 'log in with'", "1")
    c.stop_node()

    say("an upgrade and a removal keep the configuration, and a purge keeps the data")
    checksum = "find /var/lib/tidemark -type f | sort | xargs cat | cksum"
    data = c.sh(checksum).stdout.strip()
    c.sh(f"echo '# edited' >>{CONFIG}; dpkg -i /given/tidemark.deb; dpkg --remove tidemark")
    c.expect(f"tail -n 1 {CONFIG}; command -v tidemarkd || :", "# edited")
    c.sh("dpkg --purge tidemark; test ! -e /etc/tidemark")
    c.expect(checksum, data)
    c.sh("dpkg -i /given/tidemark.deb")
    c.start_node(unit)
    c.expect_rows()
    c.stop_node()


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--full", action="store_true", help="build exactly as a user does")
    parser.add_argument("--limit", type=int, default=3600, help="seconds until it gives up")
    parser.add_argument("release", nargs="?", choices=("12", "13"), help="of Debian")
    options = parser.parse_args()
    if shutil.which("docker") is None or docker("info", check=False).returncode != 0:
        skip("there is no docker daemon")
    image = f"debian:{options.release}-slim" if options.release else fitting_base()
    image = image or "debian:12-slim"
    for number in (signal.SIGALRM, signal.SIGTERM, signal.SIGINT):
        signal.signal(number, interrupted)
    signal.alarm(options.limit)
    try:
        run([ROOT / "scripts/docker-base", image], seconds=STEP_SECONDS)
        with tempfile.TemporaryDirectory(prefix="tidemark-install-") as temporary:
            folder = pathlib.Path(temporary)
            prepare(folder, options.full)
            with Container("source", image, folder) as container:
                build(container, options.full)
                use_source_installation(container)
            with Container("package", image, folder) as container:
                use_package(container)
    except Failure as failure:
        say(f"FAILED: {failure}")
        return 1
    say(f"both installations work on {image}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
