/* SPDX-License-Identifier: Apache-2.0 */
/* Formats the option table as Markdown, as a man page and as a completion script. */
#include "node/config/options_doc.h"

#include "base/roff.h"
#include "node/config/config_option.h"
#include "node/config/restore_flags.h"

/* --- Markdown --- */

static const char head[] =
    "# Node options\n"
    "\n"
    "<!-- Generated from node/config/config_option.c. Change the table there, then run\n"
    "     build/dev/bin/options_doc > docs/reference/options.md -->\n"
    "\n"
    "An option configures one node and is read when `tidemarkd` starts.\n"
    "[Cluster settings](settings.md) apply to all nodes and can change while they run.\n"
    "\n"
    "A flag such as `--data-dir` is also the variable `TIDEMARK_DATA_DIR`, and the key `data-dir`\n"
    "of the TOML file named by `--config` or `TIDEMARK_CONFIG`. A flag overrides a variable, and\n"
    "a variable overrides the file. In the file, a list is an array or a string with commas.\n"
    "These two commands start the same node:\n"
    "\n"
    "```sh\n"
    "tidemarkd --data-dir /srv/tidemark\n"
    "TIDEMARK_DATA_DIR=/srv/tidemark tidemarkd\n"
    "```\n"
    "\n"
    "| flag | default | meaning |\n"
    "|---|---|---|\n";

static void put_row(struct buf *out, const struct config_option *option)
{
    buf_printf(out, "| `--%s` %s", option->name, option->flag_only ? "(flag only) " : "");
    if (option->fallback_help != NULL) {
        buf_printf(out, "| %s | %s", option->fallback_help, option->help);
    } else {
        buf_printf(out, "| `%s` | %s", option->fallback, option->help);
    }
    for (size_t i = 0; option->choices != NULL && option->choices[i] != NULL; i++) {
        buf_printf(out, "%s`%s`", i == 0 ? ". One of " : ", ", option->choices[i]);
    }
    buf_printf(out, " |\n");
}

void options_doc(struct buf *out)
{
    buf_put(out, head, sizeof head - 1);
    size_t count = 0;
    const struct config_option *options = config_options(&count);
    for (size_t i = 0; i < count; i++) {
        if (!options[i].hidden) {
            put_row(out, &options[i]);
        }
    }
}

/* --- the man page --- */

static const char man_head[] =
    ".nh\n.ad l\n"
    ".SH NAME\n"
    "tidemarkd \\- node of the Tidemark time-series database\n"
    ".SH SYNOPSIS\n"
    ".B tidemarkd\n"
    "[\\fIOPTIONS\\fR]\n"
    ".br\n"
    ".B tidemarkd restore\n"
    "\\fIBACKUP NEWDIR\\fR [\\fIRESTORE OPTIONS\\fR] [\\fB\\-\\-name\\fR \\fINAME\\fR]\n"
    "[\\fB\\-\\-wal\\-segment\\-size\\fR \\fISIZE\\fR]\n"
    ".br\n"
    ".B tidemarkd salvage\n"
    "\\fISRC NEWDIR\\fR [\\fB\\-\\-until\\fR \\fIENTRY\\fR] [\\fB\\-\\-name\\fR \\fINAME\\fR]\n"
    "[\\fB\\-\\-wal\\-segment\\-size\\fR \\fISIZE\\fR]\n"
    ".SH DESCRIPTION\n"
    ".B tidemarkd\n"
    "runs one node, either standalone or as a member of a Raft cluster.\n"
    "It stays in the foreground and logs to standard error.\n"
    "Without users and certificates, anyone who can reach its ports has all privileges.\n"
    ".PP\n"
    ".B tidemarkd restore\n"
    "makes \\fINEWDIR\\fR the first node of a new cluster, from the result of\n"
    ".BR \"tidemark backup\" .\n"
    ".PP\n"
    ".B tidemarkd salvage\n"
    "copies the intact data of \\fISRC\\fR, a damaged data directory or a backup, into\n"
    "\\fINEWDIR\\fR, which starts a new cluster.\n"
    "With \\fB\\-\\-until\\fR it leaves out the log entries after \\fIENTRY\\fR.\n"
    ".SH OPTIONS\n"
    "Defaults are in brackets.\n";

static const char man_tail[] =
    ".SH ENVIRONMENT\n"
    "Every option above \\fB\\-\\-config\\fR is also a variable, such as\n"
    "\\fBTIDEMARK_DATA_DIR\\fR, and a key of the configuration file, such as\n"
    "\\fBdata\\-dir\\fR. A flag overrides a variable, and a variable overrides the file.\n"
    ".TP\n.B TIDEMARK_CONFIG\nThe configuration file, as with \\fB\\-\\-config\\fR.\n"
    ".TP\n.B NOTIFY_SOCKET\n"
    "Set by systemd. The node reports readiness there when its ports are open and its logs\n"
    "are read.\n"
    ".SH SIGNALS\n"
    "On SIGTERM or SIGINT the node transfers leadership, finishes open requests and exits.\n"
    "It ignores SIGHUP.\n"
    ".SH FILES\n"
    ".TP\n.I /etc/tidemark/tidemark.toml\nThe configuration file of \\fItidemark.service\\fR.\n"
    ".TP\n.I /var/lib/tidemark\nThe data directory of \\fItidemark.service\\fR.\n"
    ".SH EXIT STATUS\n"
    ".TP\n0\nThe node stopped on request.\n"
    ".TP\n1\nThe node failed. The last log line gives the reason.\n"
    ".TP\n2\nWrong usage or configuration.\n"
    ".SH SEE ALSO\n"
    ".BR tidemark (1)\n";

static void put_man_option(struct buf *out, const struct config_option *option)
{
    struct buf text = {0};
    buf_printf(out, ".TP\n.B ");
    buf_printf(&text, "--%s %s\n", option->name, config_option_value_name(option));
    config_option_describe(option, &text);
    roff_put_text(out, buf_bytes(&text));
    buf_put_u8(out, '\n');
    buf_deinit(&text);
}

void options_doc_man_page(const char *version, struct buf *out)
{
    buf_printf(out, ".TH TIDEMARKD 1 \"\" \"Tidemark %s\" \"Tidemark manual\"\n%s", version,
               man_head);
    size_t count = 0;
    const struct config_option *options = config_options(&count);
    for (size_t i = 0; i < count; i++) {
        if (!options[i].hidden) {
            put_man_option(out, &options[i]);
        }
    }
    buf_printf(out, ".SH RESTORE OPTIONS\nA restore has at most one target.\n");
    for (size_t i = 0; restore_flag_at(i) != NULL; i++) {
        const struct restore_flag *flag = restore_flag_at(i);
        struct buf text = {0};
        buf_printf(out, ".TP\n.B ");
        buf_printf(&text, "--%s %s\n%s\n", flag->name, flag->value_name, flag->help);
        roff_put_text(out, buf_bytes(&text));
        buf_deinit(&text);
    }
    buf_printf(out, "%s", man_tail);
}

/* --- bash completion --- */

/* Emits the shell case that lists an option's choices. If the list is empty, bash completes a file
 * name. */
static void put_value_words(struct buf *out, const struct config_option *option)
{
    buf_printf(out, "    --%s) words='", option->name);
    for (size_t i = 0; option->choices != NULL && option->choices[i] != NULL; i++) {
        buf_printf(out, " %s", option->choices[i]);
    }
    buf_printf(out, "' ;;\n");
}

void options_doc_completion(struct buf *out)
{
    size_t count = 0;
    const struct config_option *options = config_options(&count);
    buf_printf(out, "# bash completion for tidemarkd, generated from its table of options.\n"
                    "_tidemarkd() {\n"
                    "    local words='");
    for (size_t i = 0; i < count; i++) {
        if (!options[i].hidden) {
            buf_printf(out, " --%s", options[i].name);
        }
    }
    buf_printf(out,
               "'\n"
               "    ((COMP_CWORD > 1)) || words+=' restore salvage'\n"
               "    if ((COMP_CWORD > 1)) && [[ ${COMP_WORDS[1]} =~ ^(restore|salvage)$ ]]; then\n"
               "        words='--name --wal-segment-size'\n"
               "        [[ ${COMP_WORDS[1]} == restore ]] || words+=' --until'\n"
               "        [[ ${COMP_WORDS[1]} == salvage ]] || words+='");
    for (size_t i = 0; restore_flag_at(i) != NULL; i++) {
        buf_printf(out, " --%s", restore_flag_at(i)->name);
    }
    buf_printf(out, "'\n"
                    "        ((COMP_CWORD > 3)) || words=\n"
                    "    fi\n"
                    "    case ${COMP_WORDS[COMP_CWORD-1]} in\n");
    for (size_t i = 0; i < count; i++) {
        if (options[i].kind != OPTION_SWITCH) {
            put_value_words(out, &options[i]);
        }
    }
    buf_printf(out, "    esac\n"
                    "    COMPREPLY=($(compgen -W \"$words\" -- \"${COMP_WORDS[COMP_CWORD]}\"))\n"
                    "}\n"
                    "complete -o default -F _tidemarkd tidemarkd\n");
}
