/* SPDX-License-Identifier: Apache-2.0 */
/* Parses and checks large writes and transactions on a worker thread, ahead of their validation. */
#include "tsdb/apply/precheck.h"

#include "base/check.h"
#include "proto/wire.h"
#include "tsdb/state/db.h"
#include "tsdb/store/parsed_write.h"
#include "tsdb/transaction/transaction_apply.h"

/* The thresholds from which a write is worth parsing on another thread. Numbers are used in place,
 * so the parsing time depends on the series and strings. Each series is one protobuf field of the
 * request. */
enum {
    SIZE_MIN = 8 * LIMIT_KIB,
    FIELDS_MIN = 256,
    FEW_SERIES_SIZE_MIN = 256 * LIMIT_KIB,
};

static bool has_many_fields(struct bytes request)
{
    struct cursor c = cursor_of(request);
    struct wire_field f;
    size_t count = 0;
    while (count < FIELDS_MIN && wire_next(&c, &f)) {
        count++;
    }
    return count == FIELDS_MIN;
}

bool precheck_is_worthwhile(const struct command *command)
{
    size_t size = command->body.size;
    if (size < SIZE_MIN || size > LIMIT_MESSAGE_SIZE_MAX) {
        return false; /* validation does not parse a command above the message size limit */
    }
    if (command->kind == COMMAND_WRITE) {
        return size >= FEW_SERIES_SIZE_MIN || has_many_fields(command->body);
    }
    return command->kind == COMMAND_TRANSACTION;
}

void precheck_init(struct precheck *p, struct tsdb *db)
{
    *p = (struct precheck){.version = versions_pin(&db->versions)};
}

void precheck_run(struct precheck *p, const struct command *command)
{
    CHECK(p->write == NULL);
    if (command->kind == COMMAND_WRITE) {
        enum err_code code = parsed_write_open(p->version->catalog, command->body, &p->write, NULL);
        CHECK((code == ERR_OK) == (p->write != NULL));
        return;
    }
    CHECK(command->kind == COMMAND_TRANSACTION);
    struct err e;
    p->is_transaction_valid =
        transaction_validate(p->version, command->body, &p->write, &p->load, &e) == ERR_OK;
}

void precheck_unpin(struct precheck *p)
{
    version_unpin(p->version);
    p->version = NULL;
}

void precheck_deinit(struct precheck *p)
{
    CHECK(p->version == NULL);
    parsed_write_close(p->write);
    *p = (struct precheck){0};
}
