/* SPDX-License-Identifier: Apache-2.0 */
/* The command `tidemark tags set`, which changes tag values of existing series. */
#include <stdio.h>
#include <string.h>

#include "cli/client/filter_review.h"
#include "cli/client/row_selection.h"
#include "cli/commands.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/tidemark/v1/data.pb-c.h"
#include "proto/wire.h"

/* Encodes "TAG=VALUE". "TAG=" sets the tag to null. */
static enum err_code put_value(const char *text, struct buf *out, struct err *e)
{
    const char *equals = strchr(text, '=');
    if (equals == NULL || equals == text) {
        return err_set(e, ERR_INVALID, "'%.80s' is not of the form TAG=VALUE", text);
    }
    size_t mark = wire_begin(out, PB_SET_TAGS_REQUEST_VALUES);
    wire_put_bytes(out, PB_TAG_VALUE_TAG, bytes_of(text, (size_t)(equals - text)));
    wire_put_str(out, PB_TAG_VALUE_VALUE, equals + 1);
    wire_put_uint(out, PB_TAG_VALUE_NULL, equals[1] == '\0' ? 1 : 0);
    wire_end(out, mark);
    return ERR_OK;
}

static enum err_code make_request(const struct cli *cli, struct cli_table *name, struct buf *out,
                                  struct err *e)
{
    enum err_code code = cli_table_of(cli, cli_argument(cli, 0), name, e);
    if (code == ERR_OK) {
        wire_put_str(out, PB_SET_TAGS_REQUEST_DATABASE, name->database);
        wire_put_str(out, PB_SET_TAGS_REQUEST_TABLE, name->table);
        code = row_selection_put_tags(cli->flags, out, e);
    }
    for (size_t i = 1; code == ERR_OK && cli_argument(cli, i) != NULL; i++) {
        code = put_value(cli_argument(cli, i), out, e);
    }
    return code;
}

static enum cli_exit carry_out(struct cli *cli, struct bytes request)
{
    static const char *const columns[] = {"done", "series", "index"};
    struct cluster_request call = {.path = "/tidemark.v1.Data/SetTags", .message = request};
    ProtobufCMessage *message = NULL;
    bool ambiguous = false;
    struct err e = {0};
    if (cluster_ask_once(cli->cluster, &call, &tidemark__v1__set_tags_response__descriptor,
                         &message, &ambiguous, &e) != ERR_OK) {
        return cli_fail_change(cli, &e, ambiguous);
    }
    const Tidemark__V1__SetTagsResponse *answer = (const Tidemark__V1__SetTagsResponse *)message;
    struct record_writer *w = cli_single(cli, columns, 3);
    record_str(w, "set");
    record_uint(w, answer->series);
    record_uint(w, answer->index);
    record_close(w);
    protobuf_c_message_free_unpacked(message, NULL);
    return cli_done(cli);
}

static enum cli_exit run_set(struct cli *cli)
{
    struct cli_table name;
    struct buf request = {0};
    struct err e = {0};
    enum cli_exit exit = CLI_OK;
    if (make_request(cli, &name, &request, &e) != ERR_OK) {
        exit = cli_usage(cli, "%s", e.text);
    } else if (!flag_switch(cli->flags, "yes") && flag_list_count(cli->flags, "tags") == 0 &&
               !cli_confirm(cli, "Set the tags of all series of the table?")) {
        cli_note(cli, "nothing was set");
        exit = CLI_FAILED;
    } else if (cli_cluster(cli, &exit) != NULL) {
        exit = filter_review(cli, &(struct filter_review_options){.table = &name});
        if (exit == CLI_OK) {
            exit = carry_out(cli, buf_bytes(&request));
        }
    }
    buf_deinit(&request);
    return exit;
}

static const struct flag_definition flags[] = {
    ROW_SELECTION_TAGS_FLAG,
    {.name = "yes",
     .type = FLAG_SWITCH,
     .help = "do not ask for confirmation, which a terminal gets if --tags is missing"},
};

static const struct cli_command commands[] = {
    {.path = "tags set",
     .arguments = "DB.TABLE TAG=VALUE...",
     .arguments_min = 2,
     .arguments_max = 1 + LIMIT_TAGS_MAX,
     .summary = "change the tag values of existing series",
     .details = "  Only non-primary tags can change. TAG= removes the value.\n"
                "\n"
                "  Example:\n"
                "    tidemark tags set metrics.cpu rack=7 --tags host=web1,web2",
     .flags = flags,
     .flag_count = sizeof flags / sizeof flags[0],
     .run = run_set},
};

const struct cli_commands commands_of_tags = CLI_COMMANDS(commands);
