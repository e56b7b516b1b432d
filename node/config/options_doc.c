/* SPDX-License-Identifier: Apache-2.0 */
/* Formats the option table as Markdown. */
#include "node/config/options_doc.h"

#include "node/config/config_option.h"

static const char head[] =
    "# Node options\n"
    "\n"
    "<!-- Generated from node/config/config_option.c. Change the table there, then run\n"
    "     build/dev/bin/options_doc > docs/reference/options.md -->\n"
    "\n"
    "An option configures one node and is read when `tidemarkd` starts.\n"
    "[Cluster settings](settings.md) apply to all nodes and can change while they run.\n"
    "\n"
    "An option that has a variable is also a key of the TOML file named by `--config` or\n"
    "`TIDEMARK_CONFIG`. The key is the flag without `--`. A flag overrides a variable, and a\n"
    "variable overrides the file.\n"
    "\n"
    "| flag | variable | default | meaning |\n"
    "|---|---|---|---|\n";

static void put_row(struct buf *out, const struct config_option *option)
{
    buf_printf(out, "| `--%s` | ", option->name);
    if (!option->flag_only) {
        char variable[CONFIG_VARIABLE_SIZE];
        config_option_variable(option, variable);
        buf_printf(out, "`%s` ", variable);
    }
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
