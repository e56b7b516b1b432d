# SPDX-License-Identifier: Apache-2.0
"""Makes all series of a cluster end."""

from harness import web

SETTINGS = {"ts.series.retire_min_count": "0", "ts.series.retire_interval": "10ms",
            "ts.series.retire_after": "1ms", "ts.series.per_file": "8"}
CHECKPOINTS_MAX = 8


def retire(checkpoint, address):
    """Under SETTINGS, calls checkpoint() until no series is active. Empty series and merges can
    prevent that. Returns the last metrics of the node at 'address'."""
    for _ in range(CHECKPOINTS_MAX):
        checkpoint()
        metrics = web.metrics(address)
        if metrics["tidemark_series_active"] == 0:
            break
    return metrics
