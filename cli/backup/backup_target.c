/* SPDX-License-Identifier: Apache-2.0 */
/* Expands {cluster} in the place of a backup, so that a schedule goes on after a recovery or a
 * restore has changed the cluster's id. */
#include <inttypes.h>

#include "cli/backup/backup_commands.h"
#include "cli/client/cluster_view.h"

enum cli_exit backup_commands_expand(struct cli *cli, enum cli_exit (*run)(struct cli *cli))
{
    static const char placeholder[] = "{cluster}";
    const char *rest = cli_argument(cli, 0);
    if (strstr(rest, placeholder) == NULL) {
        return run(cli);
    }
    Tidemark__V1__ClusterStatusResponse *status = NULL;
    struct err e;
    uint64_t id = 0;
    if (cluster_view_ask(cli, &status, &e) == ERR_OK) {
        id = status->cluster_id;
        tidemark__v1__cluster_status_response__free_unpacked(status, NULL);
        (void)err_set(&e, ERR_UNAVAILABLE, "the node belongs to no cluster yet");
    }
    if (id == 0) {
        (void)err_wrap(&e, "{cluster} needs a running node; without one, write the id instead");
        return cli_fail(cli, &e);
    }
    struct buf place = {0};
    for (const char *at; (at = strstr(rest, placeholder)) != NULL;
         rest = at + strlen(placeholder)) {
        buf_printf(&place, "%.*s%016" PRIx64, (int)(at - rest), rest, id);
    }
    buf_put(&place, rest, strlen(rest) + 1);
    const char *before = cli->first_argument;
    cli->first_argument = (const char *)place.data;
    enum cli_exit exit = run(cli);
    cli->first_argument = before;
    buf_deinit(&place);
    return exit;
}
