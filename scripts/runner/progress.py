# SPDX-License-Identifier: Apache-2.0
"""Reduces the output of a build or of ctest to a few lines of progress.

    ... | progress.py build|test TITLE LOG

All of the input goes to LOG. A terminal gets one line that is updated. Other outputs get a line
each minute. A build has succeeded if its last line is "build finished". Otherwise its messages
are printed and the exit status is 1. Failed tests are left to summarize_tests.py.
"""

import re
import sys
import time

COUNT = re.compile(r"\[(\d+)/(\d+)\] | *(\d+)/(\d+) +Test +#")
MESSAGE_LINES_MAX = 100


def main(kind: str, title: str, log_path: str) -> int:
    begin = shown = time.monotonic()
    on_terminal = sys.stdout.isatty()
    start = "\r\033[K" if on_terminal else ""
    messages = []
    print(f"{kind} ({title})", end="" if on_terminal else "\n", flush=True)
    with open(log_path, "wb", buffering=0) as log:
        for raw in sys.stdin.buffer:
            log.write(raw)
            line = raw.decode(errors="replace").rstrip()
            count = COUNT.match(line)
            if count is None:
                messages.append(line)
            elif on_terminal or time.monotonic() >= shown + 60:
                shown = time.monotonic()
                done, total = filter(None, count.groups())
                print(f"{start}{kind} ({title}): {done} of {total}",
                      end="" if on_terminal else "\n", flush=True)
    failed = kind == "build" and messages[-1:] != ["build finished"]
    print(f"{start}{kind} ({title}): {'failed after ' if failed else ''}"
          f"{time.monotonic() - begin:.0f} s", flush=True)
    if failed:
        print(*messages[-MESSAGE_LINES_MAX:], f"The full log is {log_path}", sep="\n")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
