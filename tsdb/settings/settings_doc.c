/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the Markdown reference page of the cluster settings. */
#include "tsdb/settings/settings_doc.h"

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
    "Write times as `500ms`, `90s`, `1m30s`, `2h` or `1d`, and sizes as `65536`, `64KiB`, `16MiB`\n"
    "or `1GiB`. A fraction such as `0.5` has at most three decimal places.\n"
    "From cluster version 2 on, PostgreSQL's units such as `10min` and `4GB` are accepted too.\n";

void settings_doc(struct buf *out)
{
    buf_put(out, head, sizeof head - 1);
    for (size_t i = 0; i < settings_count(); i++) {
        const struct setting *s = settings_at(i);
        char range[SETTING_RANGE_SIZE];
        settings_range(s, range);
        buf_printf(out, "\n## `%s`\n\n%s\n\n", s->name, s->description);
        buf_printf(out, "| type | unit | range | default | scope | takes effect |\n");
        buf_printf(out, "|---|---|---|---|---|---|\n");
        buf_printf(out, "| %s | %s | `", settings_type_name(s->type),
                   s->unit[0] == '\0' ? "-" : s->unit);
        for (const char *c = range; *c != '\0'; c++) {
            buf_printf(out, *c == '|' ? "\\%c" : "%c", *c);
        }
        buf_printf(out, "` | `%s` | %s | %s |\n", s->initial[0] != '\0' ? s->initial : "''",
                   s->scope, s->restart ? "after a restart" : "at once");
        if (s->cluster_version > 0) {
            buf_printf(out, "\nIt needs [cluster version](../upgrading.md) %u.\n",
                       (unsigned)s->cluster_version);
        }
    }
}
