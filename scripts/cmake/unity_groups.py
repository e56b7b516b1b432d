# SPDX-License-Identifier: Apache-2.0
"""Divides the C sources of one target into groups that can be compiled as one file.

    unity_groups.py INCLUDE_FOLDER... -- SOURCE...

Prints a CMake list with the number of each source's group. Two sources share a group only if no
name at file scope comes from two different files among them and their headers. The patterns rely
on the layout that clang-format gives. A "redefinition" error means that they miss a name.
"""

import dataclasses
import functools
import os
import re
import sys

GROUP_SIZE_MAX = 24
STRING_OR_COMMENT = re.compile(r'''"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|/\*.*?\*/''', re.S)
ANNOTATION = re.compile(r"\b(?:_Atomic|_Alignas|__attribute__|ERR_FORMAT)\(.*?\) ")
INCLUDE = re.compile(r'^#include ["<](.*)[">]', re.M)
MACRO = re.compile(r"^#define (\w+)", re.M)
TAG = re.compile(r"\b(?:struct|union|enum) (\w+) \{")
ENUM = re.compile(r"\benum (?:\w+ )?\{([^}]*)\}")
CONSTANT = re.compile(r"(?:^|,)\s*(\w+)")
DECLARATION = re.compile(r"^(?:(?:\w.* )?static|typedef|\}) ([^(;{]*(?:\(\*[ \w]+)?)", re.M)
SIZE_OR_VALUE = re.compile(r"\[[^]]*\]| =[^,]*")
DECLARED = re.compile(r"(\w+)(?:,|$)")
EXPORTED = re.compile(r"^(?!static|typedef)\w[\w *]*[ *](\w+)\(", re.M)
# System headers declare these, and some sources that lack those headers have their own.
SYSTEM_NAMES = frozenset("""abs accept access alarm bind clock close connect dup exp floor fork free
    index kill link listen log open pause pipe poll raise random read remainder remove rename rewind
    round select send signal sleep stat sync time times truncate wait write""".split())


@dataclasses.dataclass
class File:
    includes: list[str]
    names: set[str]
    macros: set[str]


@functools.cache
def read(path: str, folders: tuple[str, ...]) -> File:
    with open(path, encoding="utf-8") as file:
        text = file.read()
    code = ANNOTATION.sub("", STRING_OR_COMMENT.sub("", text))
    macros = set(MACRO.findall(code))
    names = macros | {f"struct {tag}" for tag in TAG.findall(code)}
    names.update(name for body in ENUM.findall(code) for name in CONSTANT.findall(body))
    names.update(name for head in DECLARATION.findall(code)
                 for name in DECLARED.findall(SIZE_OR_VALUE.sub("", head)))
    if path.endswith(".h"):
        names.update(EXPORTED.findall(code))
    return File([found for name in INCLUDE.findall(text) if (found := find(name, folders))],
                names, macros)


@functools.cache
def find(name: str, folders: tuple[str, ...]) -> str | None:
    return next((path for folder in folders if os.path.exists(path := f"{folder}/{name}")), None)


def files_of(source: str, folders: tuple[str, ...]) -> dict[str, File]:
    """The source and all of the project's headers that it sees."""
    files: dict[str, File] = {}
    paths = [source]
    for path in paths:
        if path not in files:
            files[path] = read(path, folders)
            paths += files[path].includes
    return files


def must_be_alone(file: File) -> bool:
    """A macro such as _GNU_SOURCE must come before the first system header."""
    return (any(macro.startswith(("_", "ZLIB_", "PCRE2_", "XXH_")) for macro in file.macros)
            or bool(file.names & SYSTEM_NAMES))


@dataclasses.dataclass
class Group:
    size: int = 0
    paths: set[str] = dataclasses.field(default_factory=set)
    names: set[str] = dataclasses.field(default_factory=set)

    def add(self, files: dict[str, File], size: int) -> bool:
        if self.size + size > GROUP_SIZE_MAX:
            return False
        new = [file.names for path, file in files.items() if path not in self.paths]
        if not all(map(self.names.isdisjoint, new)):
            return False
        self.size += size
        self.paths.update(files)
        self.names.update(*new)
        return True


def divide(sources: list[str], folders: tuple[str, ...]) -> list[int]:
    groups = [Group() for _ in sources]
    numbers = []
    for source in sources:
        files = files_of(source, folders)
        size = GROUP_SIZE_MAX if must_be_alone(files[source]) else 1
        numbers.append(next(i for i, group in enumerate(groups) if group.add(files, size)))
    return numbers


if __name__ == "__main__":
    end = sys.argv.index("--")
    print(*divide(sys.argv[end + 1:], tuple(sys.argv[1:end])), sep=";", end="")
