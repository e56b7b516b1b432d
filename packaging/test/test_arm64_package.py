# SPDX-License-Identifier: Apache-2.0
"""Makes the package of a cross-build, unpacks it and runs its programs.

    test_arm64_package.py BUILD_DIRECTORY EMULATOR [ARGUMENT ...]
"""

import gzip
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

BUILD, *EMULATOR = sys.argv[1:]
PACKAGE = pathlib.Path(__file__).resolve().parents[2] / "scripts/package"
PROGRAMS = ("tidemarkd", "tidemark")


def run(*command):
    return subprocess.check_output(command, text=True).strip()


class Package(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.package = run(PACKAGE, "--arch", "arm64", "--build", BUILD, "--output", BUILD)
        cls.root = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.bin = cls.root / "usr/bin"
        run("dpkg-deb", "--extract", cls.package, cls.root)

    def field(self, name):
        return run("dpkg-deb", "--field", self.package, name)

    def test_it_is_for_arm64(self):
        self.assertEqual(self.field("Architecture"), "arm64")
        self.assertTrue(self.package.endswith("_arm64.deb"))

    def test_it_depends_on_the_libraries_of_an_arm64_system(self):
        depends = self.field("Depends")
        for library in ("libc6", "libssl3", "libuv1", "libzstd1"):
            self.assertRegex(depends, rf"\b{library}(t64)? \(>= ")
        self.assertNotIn("cross", depends)

    def test_the_programs_are_stripped_and_name_no_library_folder(self):
        for program in PROGRAMS:
            headers = run("readelf", "--headers", "--dynamic", self.bin / program)
            self.assertIn("AArch64", headers)
            self.assertNotRegex(headers, r"\.symtab|RUNPATH|RPATH")

    def test_the_node_has_no_fused_arithmetic_which_rounds_differently_from_amd64(self):
        code = run("aarch64-linux-gnu-objdump", "--disassemble", "--no-addresses",
                   "--no-show-raw-insn", f"{BUILD}/bin/tidemarkd")
        # This conversion in libgcc multiplies by a power of two, which is exact.
        code = re.sub(r"<__fixunsdfti>:\n(.+\n)+", "", code)
        names = ("fmul", "fmadd", "fmsub", "fnmadd", "fnmsub", "fmla", "fmls")
        self.assertEqual([name for name in names if f"\t{name}\t" in code], ["fmul"])

    def test_the_programs_run_and_have_man_pages(self):
        version = self.field("Version").split("+")[0]
        for program in PROGRAMS:
            self.assertIn(version, run(*EMULATOR, self.bin / program, "--version"))
            page = self.root / f"usr/share/man/man1/{program}.1.gz"
            self.assertIn(b".SH NAME", gzip.decompress(page.read_bytes()))

    def test_the_node_reads_the_configuration(self):
        self.assertIn("data-dir = /var/lib/tidemark ",
                      run(*EMULATOR, self.bin / "tidemarkd", "--print-config",
                          "--config", self.root / "etc/tidemark/tidemark.toml"))

    def test_the_build_is_not_packaged_for_another_processor(self):
        done = subprocess.run([PACKAGE, "--build", BUILD], capture_output=True, text=True)
        self.assertEqual(done.returncode, 1)
        self.assertIn("pass --arch arm64", done.stderr)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1], verbosity=2)
