/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the Markdown reference page of the cluster settings. */
#include "tsdb/settings/settings_doc.h"

#include <string.h>

#include "proto/cluster_version.h"
#include "tsdb/settings/settings.h"

static const char head[] =
    "# Cluster settings\n"
    "\n"
    "<!-- Generated from tsdb/settings/setting_table.c. Change the table there, then run\n"
    "     build/dev/bin/settings_doc > docs/reference/settings.md -->\n"
    "\n"
    "A setting is replicated, so it has one value on all nodes. Change it while the cluster runs\n"
    "with `tidemark settings set NAME VALUE` or `tidemark settings reset NAME`.\n"
    "In SQL, use `SET CLUSTER SETTING NAME = VALUE` or [`ALTER SYSTEM`](parameters.md).\n"
    "`tidemark settings list` shows the current values. Each node also has [options](options.md).\n"
    "\n"
    "```sql\n"
    "SET CLUSTER SETTING ts.checkpoint.keep = '72h';\n"
    "SHOW CLUSTER SETTING ts.checkpoint.keep;\n"
    "```\n"
    "\n"
    "```result\n"
    "SET CLUSTER SETTING\n"
    "ts.checkpoint.keep\n"
    "3d\n"
    "```\n"
    "\n"
    "A change takes effect at once, unless its entry says otherwise. Times and sizes have\n"
    "[units](parameters.md#units). A fraction such as `0.5` has at most three decimal places.\n"
    "\n"
    "The entries use these terms, and the [glossary](../glossary.md) has the others:\n"
    "\n"
    "- A node has [two logs](../durability.md), the *Raft log* and the *local WAL*. Their files\n"
    "  are *segments*. The *WAL level* is the value of `ts.wal.wal_level`.\n"
    "- A [checkpoint](../checkpoints.md) writes the rows in memory to data files, called *parts*.\n"
    "- A [series](../data-model.md) is the rows of one source, such as one host.\n"
    "- The [archive](../archive.md) is a copy of the log, for a restore to a point in time.\n";

static void put_settings(bool are_common, struct buf *out)
{
    for (size_t i = 0; i < settings_count(); i++) {
        const struct setting *s = settings_at(i);
        if (s->is_common != are_common) {
            continue;
        }
        char range[SETTING_RANGE_SIZE];
        settings_range(s, range);
        buf_printf(out, "\n### `%s`\n\n%s\n\n", s->name, s->description);
        bool is_rate = strcmp(s->unit, "bytes/s") == 0;
        buf_printf(out, "The setting takes `%s`%s, and the default is `%s`.\n", range,
                   is_rate ? " per second" : "", s->initial[0] != '\0' ? s->initial : "''");
        if (s->restart) {
            buf_printf(out, "A change takes effect after a restart.\n");
        }
        if (s->cluster_version > CLUSTER_VERSION_MIN) {
            buf_printf(out, "It needs [cluster version](../upgrading.md) %u.\n",
                       (unsigned)s->cluster_version);
        }
    }
}

void settings_doc(struct buf *out)
{
    buf_printf(out, "%s\n## Common settings\n", head);
    put_settings(true, out);
    buf_printf(
        out,
        "\n## Settings for tuning\n\n"
        "Their defaults suit most clusters. Change one when a measurement, a message or another\n"
        "page gives you a reason.\n");
    put_settings(false, out);
}
