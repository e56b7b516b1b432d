# SPDX-License-Identifier: Apache-2.0
"""The switches of the fast paths (docs/internals/fast-paths.md), for tests and benchmarks."""

import pathlib
import re

OFF = "TIDEMARK_TEST_FAST_PATHS_OFF"
USED = "TIDEMARK_TEST_FAST_PATHS_USED"
HEADER = pathlib.Path(__file__).resolve().parents[2] / "lib/base/fast_path.h"


def names() -> list[str]:
    return re.findall(r'X\(\w+, "(\w+)"\)', HEADER.read_text())
