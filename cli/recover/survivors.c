/* SPDX-License-Identifier: Apache-2.0 */
/* Asks the survivors of a disaster for their reports. */
#include "cli/recover/survivors.h"

#include "proto/tidemark/v1/admin.pb-c.h"

enum err_code survivors_call(struct cli *cli, size_t endpoint,
                             const Tidemark__V1__RecoverRequest *request,
                             Tidemark__V1__RecoverResponse **report, struct err *e)
{
    struct buf packed = {0};
    ProtobufCMessage *response = NULL;
    cluster_pack(&request->base, &packed);
    const struct cluster_request call = {"/tidemark.v1.Admin/Recover", buf_bytes(&packed),
                                         CLUSTER_QUICK};
    enum err_code code = cluster_ask_one(cli->cluster, endpoint, &call,
                                         &tidemark__v1__recover_response__descriptor, &response, e);
    buf_deinit(&packed);
    if (code == ERR_UNSUPPORTED) {
        (void)err_set(e, code, "the node runs a release before 0.6.0; use 'tidemarkd salvage'");
    }
    if (code != ERR_OK) {
        (void)err_wrap(e, "%s", cluster_endpoints(cli->cluster)->addresses[endpoint]);
    } else if (report != NULL) {
        *report = (Tidemark__V1__RecoverResponse *)response;
    } else {
        protobuf_c_message_free_unpacked(response, NULL);
    }
    return code;
}

/* A spare has no log and so no users. It can check no login, and only says who it is. */
static Tidemark__V1__RecoverResponse *report_of_spare(const Tidemark__V1__Member *self)
{
    Tidemark__V1__RecoverResponse r;
    tidemark__v1__recover_response__init(&r);
    struct buf packed = {0};
    r.id = self->id;
    r.name = self->name;
    r.settled = true;
    cluster_pack(&r.base, &packed);
    Tidemark__V1__RecoverResponse *copy =
        tidemark__v1__recover_response__unpack(NULL, packed.size, packed.data);
    buf_deinit(&packed);
    return copy;
}

static struct survivor_facts facts_of(const Tidemark__V1__NodeStatusResponse *n)
{
    struct survivor_facts f = {.free_size = n->disk_free_bytes,
                               .leads = n->role == TIDEMARK__V1__ROLE__ROLE_LEADER};
    (void)snprintf(f.release, sizeof f.release, "%s", n->version);
    if (n->storage != NULL) {
        f.local_size = n->storage->bytes - n->storage->cold_bytes;
        f.cold_part_count = n->storage->cold_parts;
    }
    for (size_t i = 0; i < n->n_logs; i++) {
        f.local_size += n->logs[i]->segments_current * n->logs[i]->segment_size;
    }
    return f;
}

static void ask_for_status(struct cli *cli, struct survivors *s, size_t i)
{
    ProtobufCMessage *message = NULL;
    struct err e;
    if (cluster_ask_at(cli->cluster, i, "/tidemark.v1.Admin/NodeStatus",
                       &tidemark__v1__node_status_response__descriptor, &message, &e) != ERR_OK) {
        return;
    }
    const Tidemark__V1__NodeStatusResponse *n = (Tidemark__V1__NodeStatusResponse *)message;
    s->facts[i] = facts_of(n);
    s->is_opening |= n->self != NULL && n->self->id == 0;
    if (s->survey.reports[i] == NULL && n->self != NULL &&
        n->role == TIDEMARK__V1__ROLE__ROLE_SPARE) {
        s->survey.reports[i] = report_of_spare(n->self);
    }
    protobuf_c_message_free_unpacked(message, NULL);
}

enum err_code survivors_ask(struct cli *cli, struct survivors *s, struct err *e)
{
    const Tidemark__V1__RecoverRequest request = TIDEMARK__V1__RECOVER_REQUEST__INIT;
    recovery_survey_clear(&s->survey);
    *s = (struct survivors){.survey.count = cluster_endpoints(cli->cluster)->given};
    for (size_t i = 0; i < s->survey.count; i++) {
        enum err_code code = survivors_call(cli, i, &request, &s->survey.reports[i], e);
        if (code == ERR_PERMISSION || code == ERR_UNSUPPORTED) {
            return code;
        }
        ask_for_status(cli, s, i);
        if (s->survey.reports[i] == NULL) {
            s->silence = *e;
        }
    }
    return ERR_OK;
}
