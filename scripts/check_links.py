# SPDX-License-Identifier: Apache-2.0
"""The rule "link": references to files and headings of the project must resolve.

It covers the relative links of Markdown files, and every path of a page under docs/ that any text
file names. Links to other sites are not followed.
"""

import posixpath
import re
import urllib.parse
from collections import Counter
from collections.abc import Iterator

from check_tree import File, Tree

FENCE = re.compile(r"\s*(```|~~~)")
CODE_SPAN = re.compile(r"(`+).+?\1")
LINK = re.compile(r"\]\(<?([^()\s<>]+)>?(?:\s+\"[^\"]*\")?\)|^\[[^\]^]+\]:\s+(\S+)")
HEADING = re.compile(r"#{1,6}\s+(.*?)[\s#]*$")
SCHEME = re.compile(r"[a-z][a-z0-9+.-]*:")
PAGE_PATH = re.compile(r"(?<![\w/.-])docs/[\w/.-]+\.md\b")


def check(tree: Tree) -> None:
    for file in tree.text_files():
        if file.suffix == ".md":
            check_markdown(tree, file)
        # The planted violations of scripts/test-check name pages that do not exist.
        if file.path != "scripts/test-check":
            check_page_paths(tree, file)


def prose_lines(file: File) -> Iterator[tuple[int, str]]:
    """The numbered lines outside fenced code blocks."""
    fenced = False
    for number, line in enumerate(file.lines, 1):
        if FENCE.match(line):
            fenced = not fenced
        elif not fenced:
            yield number, line


def anchors_of(file: File) -> set[str]:
    """The anchors that GitHub gives to the headings; a repeated heading gets a number."""
    seen: Counter[str] = Counter()
    anchors = set()
    for _, line in prose_lines(file):
        heading = HEADING.match(line)
        if heading:
            text = re.sub(r"\]\([^)]*\)", "", heading[1]).lower()
            name = re.sub(r"[^\w -]", "", text).replace(" ", "-")
            anchors.add(f"{name}-{seen[name]}" if seen[name] else name)
            seen[name] += 1
    return anchors


def problem_of(tree: Tree, file: File, link: str) -> str | None:
    place, _, anchor = urllib.parse.unquote(link).partition("#")
    path = file.path
    if place:
        path = posixpath.normpath(posixpath.join(posixpath.dirname(file.path), place))
    target = tree.by_path.get(path)
    if target is None:
        is_folder = path == "." or any(known.startswith(path + "/") for known in tree.by_path)
        return None if is_folder else f"{path} does not exist"
    if anchor and target.suffix == ".md" and anchor not in anchors_of(target):
        return f"{path} has no heading #{anchor}"
    return None


def check_markdown(tree: Tree, file: File) -> None:
    for number, line in prose_lines(file):
        for found in LINK.finditer(CODE_SPAN.sub("code", line)):
            link = found[1] or found[2]
            problem = None if SCHEME.match(link) else problem_of(tree, file, link)
            if problem is not None:
                tree.report(file.path, number, "link", problem)


def check_page_paths(tree: Tree, file: File) -> None:
    for found in PAGE_PATH.finditer(file.text):
        if found[0] not in tree.by_path:
            tree.report(file.path, file.line_of(found.start()), "link",
                        f"{found[0]} does not exist")
