/* SPDX-License-Identifier: Apache-2.0 */
/* Formats SQL type names and stored values as text for the change stream and gRPC. */
#include "sql/catalog/sql_declared_printer.h"

#include "sql/catalog/sql_procedure.h"
#include "sql/catalog/sql_stored_type.h"

static void put_type(uint32_t type_oid, int32_t modifier, struct buf *out)
{
    (void)sql_type_print(type_oid, modifier, out);
}

static bool put_value(const struct declared_value *v, struct buf *out)
{
    static const struct sql_settings settings = {.database = "", .user = ""};
    struct sql_stored_type type;
    if (!sql_stored_type_choose(sql_type_of_oid(v->type_oid), v->modifier, v->precision, &type) ||
        type.stored != v->stored) {
        return false;
    }
    struct sql_context c;
    sql_context_init(&c, &settings, NULL);
    c.all_digits = true;
    struct sql_arena arena = {.context = &c};
    bool ok = sql_stored_format(&arena, &type, (struct sql_stored_value){v->word, v->bytes}, out);
    sql_arena_deinit(&arena);
    sql_context_deinit(&c);
    return ok;
}

const struct declared_printer sql_declared_printer = {put_type, put_value};
