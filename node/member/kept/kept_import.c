/* SPDX-License-Identifier: Apache-2.0 */
/* Announces an import in the log. Its writes look like those of a collector, and finding the rows
 * that they replace would take a read for each. */
#include "base/mem.h"
#include "node/member/kept/member_kept.h"
#include "proto/table_steps.h"
#include "tsdb/kept/kept_search.h"

bool member_kept_announce_import(struct member *m, struct command_object target,
                                 struct member_request *r)
{
    struct buf body = {0};
    struct kept_causes causes = {0};
    table_control_put(&body, &(struct table_control){.database = target.database,
                                                     .table = target.table,
                                                     .action = CONTROL_ANNOUNCE_IMPORT});
    const struct command command = {.kind = COMMAND_TABLE_CONTROL, .body = buf_bytes(&body)};
    if (member_tsdb(m) != NULL) {
        kept_search_predict(member_tsdb(m), &command, &causes);
    }
    bool is_needed = causes.count > 0;
    if (is_needed) {
        member_propose(m, &command, r);
    }
    kept_causes_deinit(&causes);
    buf_deinit(&body);
    return is_needed;
}

static void free_announcement(struct member_request *r, const struct member_reply *reply)
{
    (void)reply;
    mem_free(r);
}

void member_kept_announce_upload(struct member *m, struct command_object target, struct actor actor)
{
    struct member_request *r = mem_zalloc(sizeof *r);
    r->done = free_announcement;
    r->actor = actor;
    if (!member_kept_announce_import(m, target, r)) {
        mem_free(r);
    }
}
