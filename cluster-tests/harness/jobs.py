# SPDX-License-Identifier: Apache-2.0
"""Runs a function in several processes."""

import multiprocessing


def side_by_side(function, shares):
    """Returns function(share) for each share. EOFError: a process has failed, and has said why."""
    if len(shares) == 1:
        return [function(shares[0])]
    context, started = multiprocessing.get_context("fork"), []
    try:
        for share in shares:
            reader, writer = context.Pipe(duplex=False)
            process = context.Process(target=lambda: writer.send(function(share)))
            process.start()
            writer.close()
            started.append((process, reader))
        return [reader.recv() for _, reader in started]
    except BaseException:
        for process, _ in started:
            process.terminate()  # it then stops its servers
        raise
    finally:
        for process, _ in started:
            process.join()
