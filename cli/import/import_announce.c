/* SPDX-License-Identifier: Apache-2.0 */
/* Tells the cluster that an import begins. A node before release 0.6.0 lacks that call. */
#include "cli/cli.h"
#include "cli/import/import_sender.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"

enum err_code import_announce(struct cli *cli, const char *database, const char *table,
                              struct err *e)
{
    struct buf message = {0};
    struct buf reply = {0};
    struct err why;
    wire_put_str(&message, PB_ANNOUNCE_IMPORT_REQUEST_DATABASE, database);
    wire_put_str(&message, PB_ANNOUNCE_IMPORT_REQUEST_TABLE, table);
    const struct cluster_request request = {.path = "/tidemark.v1.Data/AnnounceImport",
                                            .message = buf_bytes(&message)};
    enum err_code code = cluster_call(cli->cluster, &request, &reply, NULL, &why);
    buf_deinit(&message);
    buf_deinit(&reply);
    if (code == ERR_UNAVAILABLE) {
        *e = why;
        return code;
    }
    if (code != ERR_OK && code != ERR_UNSUPPORTED && !cluster_login_has_failed(cli->cluster)) {
        cli_note(cli, "warning: RESTORE may be unable to undo this import: %s", why.text);
    }
    return ERR_OK;
}
