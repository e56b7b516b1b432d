# SPDX-License-Identifier: Apache-2.0
"""Forms of C code that the project refuses."""

import re

from check_tree import STRING_OR_COMMENT, File, Tree, blank

CLIENT_TABLE = "query/sql/core/client_behaviour.c"
NOT_SHIPPED = ("bench", "cluster-tests")
CLIENT_TEST = re.compile(
    r'"(?:\w*(?:telegraf|pg_dump)\w*|pg_restore)"'  # a string that is only a client's name
    r'|(?:setting|cmp|strstr|strlen|equal)\([^;{]*?(?:"application_name"|sql_search_path\()'
    r"|\*sql_search_path\([\w>-]+\)|sql_search_path\([\w>-]+\)\[", re.IGNORECASE)
DISCARDED = re.compile(r"\(void\)\s*!?\(")
PUNCTUATION = re.compile(r"\w?\(|\)|\|\||&&")


def check_clients(tree: Tree, file: File) -> None:
    if file.is_test or file.parts[0] in NOT_SHIPPED or file.path == CLIENT_TABLE:
        return
    if not re.search("telegraf|pg_dump|pg_restore|application_name|search_path", file.text, re.I):
        return
    text = STRING_OR_COMMENT.sub(lambda s: blank(s) if s[0][0] == "/" else s[0], file.text)
    for found in CLIENT_TEST.finditer(text):
        tree.report(file.path, file.line_of(found.start()), "client",
                    f"only {CLIENT_TABLE} recognises clients: ask it for a behaviour")


def has_own_logic(code: str, start: int) -> bool:
    """Whether the parentheses that open before 'start' hold || or && outside any call."""
    is_call = [False]  # for each open parenthesis: whether it is or lies within a call
    for found in PUNCTUATION.finditer(code, start):
        if found[0].endswith("("):
            is_call.append(is_call[-1] or found[0] != "(")
        elif found[0] == ")":
            is_call.pop()
            if not is_call:
                break
        elif not is_call[-1]:
            return True
    return False


def check_discarded(tree: Tree, file: File) -> None:
    for found in DISCARDED.finditer(file.code):
        if has_own_logic(file.code, found.end()):
            tree.report(file.path, file.line_of(found.start()), "void-logic",
                        "write if, and not (void)(a || b) or (void)(a && b)")


def check(tree: Tree) -> None:
    for file in tree.c_files():
        check_clients(tree, file)
        check_discarded(tree, file)
