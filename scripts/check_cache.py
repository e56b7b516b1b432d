# SPDX-License-Identifier: Apache-2.0
"""Remembers which inputs a tool has passed, so that scripts/check runs it only on new ones.

An entry is an empty file in $TIDEMARK_CACHE/check (default ~/.cache/tidemark/check). Its name
is a hash of the tool, its configuration and the input. No hash includes the path of the
checkout, so all clones and worktrees share the entries. The directory can be deleted at any
time. If it cannot be written, every input is checked every time.
"""

import contextlib
import hashlib
import os
import pathlib
import shutil
from collections.abc import Iterable

from check_tree import File, Tree


def cache_directory() -> pathlib.Path:
    return pathlib.Path(os.environ.get("TIDEMARK_CACHE") or pathlib.Path.home() / ".cache/tidemark")


class Passed:
    """The inputs that one installed tool has passed with one configuration."""

    def __init__(self, tool: str, *configuration: str) -> None:
        program = os.stat(shutil.which(tool) or tool)  # quicker than asking for its version
        self.directory = cache_directory() / "check" / tool
        self.salt = repr((program.st_size, int(program.st_mtime), configuration)).encode()

    def entry(self, content: bytes) -> pathlib.Path:
        return self.directory / hashlib.sha256(self.salt + content).hexdigest()[:32]

    def has(self, content: bytes) -> bool:
        return os.path.exists(self.entry(content))

    def add(self, content: bytes) -> None:
        with contextlib.suppress(OSError):
            self.directory.mkdir(parents=True, exist_ok=True)
            self.entry(content).touch()

    def missing(self, files: Iterable[File]) -> list[File]:
        return [file for file in files if not self.has(content_of(file))]

    def add_files(self, files: Iterable[File], failed: set[str]) -> None:
        for file in files:
            if file.path not in failed:
                self.add(content_of(file))


def content_of(file: File) -> bytes:
    return f"{file.path}\0{file.text}".encode()


def text_of(tree: Tree, path: str) -> str:
    """The text of a configuration file, or "" if the tree has no such file."""
    return str(tree.by_path[path].text) if path in tree.by_path else ""
