#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs scripts/release-files twice, compares the bytes, and uses its files in clean containers.

    docker/test/test_release.py [--build DIR]

The archive's container has none of the libraries that the archive carries, and no network.
--build packages an existing build, which tests everything but the compiler's part.
Exits with 77 where docker cannot be used, or where scripts/release-files makes no archive.
"""

import argparse
import json
import pathlib
import shutil
import signal
import sys
import tempfile

sys.dont_write_bytecode = True

from test_compose import (ROOT, Failure, docker, fitting_base, interrupted, run, say,  # noqa: E402
                          skip)
from test_install import CONFIG, STEP_SECONDS, Container, provide_rows, use_package  # noqa: E402

IMAGE = "debian:12-slim"


def release(folder, options):
    run([ROOT / "scripts/release-files", "--output", folder, *options], seconds=STEP_SECONDS)
    (sums,) = folder.glob("*.sha256")
    run(["sha256sum", "--check", sums], cwd=folder)
    return sums.read_text()


def check_bill(folder, sums):
    (path,) = folder.glob("*.spdx.json")
    packages = {each["name"]: each for each in json.loads(path.read_text())["packages"]}
    for value, name in map(str.split, sums.splitlines()):
        if name != path.name and packages[name]["checksums"][0]["checksumValue"] != value:
            raise Failure(f"the bill of materials has another checksum of {name}")
    if missing := {"raft", "openssl", "curl", "mosquitto"} - set(packages):
        raise Failure(f"the bill of materials lacks {missing}")


def use_archive(c):
    say("the archive, set up as docs/installing.md says")
    docker("network", "disconnect", "bridge", c.name)
    c.sh("mkdir /opt/tidemark;"
         "tar -xf /given/tidemark-*-linux-*.tar.gz -C /opt/tidemark --strip-components=1;"
         "ln -s /opt/tidemark/bin/* /usr/local/bin/;"
         "useradd --system --home-dir /var/lib/tidemark tidemark;"
         f"install -D -m 644 /opt/tidemark/share/tidemark/tidemark.toml {CONFIG};"
         "install -d -o tidemark -g tidemark /var/lib/tidemark;"
         "cd /opt/tidemark/share/doc/tidemark/licences; test -s libssl3;"
         "test -s common-licenses/LGPL-3;"
         "cd /opt/tidemark/lib/tidemark; for name in *; do rm -f /usr/lib/*/$name*; done")
    c.start_node("/opt/tidemark/lib/systemd/system/tidemark.service")
    c.import_rows()
    c.expect_rows()
    # These load libcurl and libmosquitto. Nothing listens on their port.
    for command, wanted in (("influx copy http://127.0.0.1:1", "connect"),
                            ("mqtt --broker mqtt://127.0.0.1:1 --topic a --table test.a",
                             "refused")):
        said = c.sh(f"timeout 5 tidemark {command} 2>&1", check=False).stdout
        if wanted not in said:
            raise Failure(f"tidemark {command} has not tried to connect: {said}")
    c.stop_node()


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--build", help="as for scripts/release-files")
    parser.parse_args()
    if shutil.which("docker") is None or docker("info", check=False).returncode != 0:
        skip("there is no docker daemon")
    if fitting_base() != IMAGE:
        skip("only Debian 12 builds the archive")
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, interrupted)
    try:
        run([ROOT / "scripts/docker-base", IMAGE], seconds=STEP_SECONDS)
        with tempfile.TemporaryDirectory(prefix="tidemark-release-") as temporary:
            folder, other = pathlib.Path(temporary, "first"), pathlib.Path(temporary, "second")
            sums, again = (release(each, sys.argv[1:]) for each in (folder, other))
            if sums != again:
                raise Failure(f"two runs differ:\n{sums}{again}")
            say("two runs give the same bytes")
            check_bill(folder, sums)
            provide_rows(folder)
            next(folder.glob("*.deb")).rename(folder / "tidemark.deb")
            for role, use in (("archive", use_archive), ("package", use_package)):
                with Container(role, IMAGE, folder) as container:
                    use(container)
    except Failure as failure:
        say(f"FAILED: {failure}")
        return 1
    say("the archive and the package work")
    return 0


if __name__ == "__main__":
    sys.exit(main())
