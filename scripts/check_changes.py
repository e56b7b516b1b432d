# SPDX-License-Identifier: Apache-2.0
"""Finds the files whose code has changed. Moves, include paths and comments do not count."""

import re
from collections.abc import Container

from check_tree import STRING_OR_COMMENT, Tree

PATH_LINE = re.compile(r'^(#include ".*|#(ifndef|define) TIDEMARK_\w+_H|HeaderFilterRegex: .*)$',
                       re.MULTILINE)


def code_of(text: str) -> str:
    """A C file or the linter's configuration, without C comments, paths and layout. The number
    of includes counts, because a build in groups can overlook a missing one."""
    def kept(found: re.Match[str]) -> str:
        return found[0] if not found[0].startswith("/") or "NOLINT" in found[0] else ""

    code = "".join(STRING_OR_COMMENT.sub(kept, PATH_LINE.sub("", text)).split())
    return code + "#" * text.count("#include")


def changed_files(tree: Tree, base: str) -> set[str]:
    """The paths that are new since the commit 'base', or that differ from it."""
    names = set((tree.git("ls-files", "--others", "--exclude-standard") or "").splitlines())
    listing = tree.git("diff", "--name-status", "-M", "-l0", "--diff-filter=AMR", base)
    if listing is None:
        tree.report("scripts/check", 0, "tidy", f"git cannot compare the tree with {base}")
    for line in (listing or "").splitlines():
        status, *paths = line.split("\t")
        file = tree.by_path.get(paths[-1])
        if file is None or status == "R100":
            continue
        if (status == "A" or not (file.is_c or file.name == ".clang-tidy")
                or code_of(file.text) != code_of(tree.git("show", f"{base}:{paths[0]}") or "")):
            names.add(file.path)
    return names


def source_for(tree: Tree, path: str, sources: Container[str]) -> str | None:
    """The source through which the linter reads a file. For a header, that is the source of its
    module, or else the nearest source that includes it."""
    if not path.endswith((".c", ".h")):
        return None
    paths = [path]
    for candidate in paths:
        if candidate[:-1] + "c" in sources:
            return candidate[:-1] + "c"
        include = f'#include "{tree.by_path[candidate].include_name}"'
        paths += [f.path for f in tree.c_files() if include in f.text and f.path not in paths]
    return None
