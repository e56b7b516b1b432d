/* SPDX-License-Identifier: Apache-2.0 */
/* Formats the commands and their flags as roff, between the fixed head and tail of the man page. */
#include "cli/man_page.h"

#include <string.h>

#include "base/roff.h"
#include "cli/help.h"

static const char head[] =
    ".nh\n.ad l\n"
    ".SH NAME\n"
    "tidemark \\- client of the Tidemark time-series database\n"
    ".SH SYNOPSIS\n"
    ".B tidemark\n"
    "[\\fIFLAGS\\fR] \\fICOMMAND\\fR [\\fIARGUMENTS\\fR]\n"
    ".SH DESCRIPTION\n"
    ".B tidemark\n"
    "administers a cluster, imports and reads rows, and inspects log files.\n"
    "Data goes to standard output. Messages and progress go to standard error.\n"
    ".SH OPTIONS\n"
    "These flags apply to every command.\n"
    "A name in brackets is an environment variable, which the flag overrides.\n";

static const char tail[] =
    ".SH EXIT STATUS\n"
    ".TP\n0\nSuccess.\n"
    ".TP\n1\nThe request was rejected, an object was not found, or a check failed.\n"
    ".TP\n2\nWrong usage.\n"
    ".TP\n3\nNo node was reachable, or the timeout expired.\n"
    ".TP\n4\n\\fBstatus \\-\\-check\\fR found the cluster unhealthy.\n"
    ".SH SEE ALSO\n"
    ".BR tidemarkd (1)\n";

static void put_line(struct buf *out, struct bytes text)
{
    roff_put_text(out, text);
    buf_put_u8(out, '\n');
}

static void put_flags(struct buf *out, const struct flag_definition *flags, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct help_flag flag = help_flag_of(&flags[i]);
        buf_printf(out, ".TP\n.B ");
        put_line(out, bytes_str(flag.usage));
        put_line(out, bytes_str(flag.text));
    }
}

/* Appends a command's details. Prose is reflowed to the terminal's width, and lines with a deeper
 * indent stay verbatim. */
static void put_details(struct buf *out, const char *details)
{
    enum { PROSE_INDENT = 2 };
    buf_printf(out, ".PP\n");
    for (const char *p = details; *p != '\0';) {
        size_t size = strcspn(p, "\n");
        size_t indent = strspn(p, " ");
        if (indent == size) {
            buf_printf(out, ".PP\n");
        } else if (indent <= PROSE_INDENT) {
            put_line(out, bytes_of(p + indent, size - indent));
        } else {
            buf_printf(out, ".nf\n");
            put_line(out, bytes_of(p + PROSE_INDENT, size - PROSE_INDENT));
            buf_printf(out, ".fi\n");
        }
        p += size + (p[size] == '\n' ? 1 : 0);
    }
}

static void put_command(struct buf *out, const struct cli_command *c)
{
    buf_printf(out, ".SS tidemark %s%s", c->path, c->arguments[0] == '\0' ? "" : " ");
    put_line(out, bytes_str(c->arguments));
    put_line(out, bytes_str(c->summary));
    if (c->details != NULL) {
        put_details(out, c->details);
    }
    put_flags(out, c->flags, c->flag_count);
}

void man_page_put(const struct cli_command *commands, size_t count, const char *version,
                  struct buf *out)
{
    buf_printf(out, ".TH TIDEMARK 1 \"\" \"Tidemark %s\" \"Tidemark manual\"\n%s", version, head);
    size_t global_count = 0;
    const struct flag_definition *global = cli_global_flags(&global_count);
    put_flags(out, global, global_count);
    buf_printf(out, ".SH COMMANDS\n");
    for (size_t i = 0; i < count; i++) {
        put_command(out, &commands[i]);
    }
    buf_printf(out, "%s", tail);
}
