/* SPDX-License-Identifier: Apache-2.0 */
/* The tables of pg_catalog that describe types, functions, operators and casts. */
#include "sql/catalog/sql_catalog.h"
#include "sql/catalog/sql_procedure.h"
#include "sql/functions/sql_cast.h"

static enum sql_type element_of(enum sql_type type)
{
    return type == SQL_NAME ? SQL_CHAR : sql_type_element(type);
}

static void add_type(struct sql_row *r, enum sql_type type)
{
    static const char *const io_columns[SQL_IO_END] = {"typinput", "typoutput", "typreceive",
                                                       "typsend"};
    const struct sql_type_info *info = sql_type_info(type);
    int16_t size = sql_type_size(type);
    struct buf name = {0};
    buf_printf(&name, "%s%s", type >= SQL_ARRAY ? "_" : "", info->name);
    sql_row_integer(r, "oid", sql_type_oid(type));
    sql_row_buf(r, "typname", &name);
    sql_row_integer(r, "typlen", size);
    sql_row_integer(r, "typbyval", size > 0 && size <= 8);
    sql_row_char(r, "typtype", info->category == 'P' || info->category == 'X' ? 'p' : 'b');
    sql_row_char(r, "typcategory", sql_type_category(type));
    sql_row_integer(r, "typispreferred",
                    type == SQL_BOOL || type == SQL_FLOAT8 || type == SQL_TEXT || type == SQL_OID ||
                        type == SQL_TIMESTAMPTZ || type == SQL_INTERVAL || type == SQL_INET);
    sql_row_integer(r, "typelem", sql_type_oid(element_of(type)));
    sql_row_integer(r, "typarray", type >= SQL_ARRAY ? 0 : info->array_oid);
    for (enum sql_type_io io = SQL_IO_INPUT; io < SQL_IO_END; io++) {
        sql_row_integer(r, io_columns[io], sql_procedure_io_oid(type, io));
    }
    sql_row_char(r, "typalign", sql_type_alignment(type));
    sql_row_char(r, "typstorage", sql_type_toast(type));
    sql_row_integer(r, "typcollation", sql_type_collation(type));
    sql_row_add(r);
}

static void fill_type(struct sql_row *r)
{
    for (enum sql_type type = SQL_UNKNOWN; type < SQL_TYPE_END; type++) {
        add_type(r, type);
        if (sql_type_info(type)->array_oid != 0) {
            add_type(r, SQL_ARRAY_OF(type));
        }
    }
}

static void set_signature(struct sql_row *r, const struct sql_function *f)
{
    size_t arity = sql_function_arity(f);
    struct sql_array *types = sql_array_new(r->arena, SQL_OID, arity);
    types->lower = 0;
    for (size_t i = 0; i < arity; i++) {
        types->values[i].integer = sql_signature_oid(f->args[i]);
    }
    if ((f->flags & SQL_VARIADIC) != 0 && arity > 0) {
        sql_row_value(r, "provariadic", types->values[arity - 1]);
    }
    if (f->aggregate != NULL || (f->flags & SQL_WINDOW_ONLY) != 0) {
        sql_row_char(r, "prokind", f->aggregate != NULL ? 'a' : 'w');
    }
    sql_row_integer(r, "proisstrict", (f->flags & SQL_CALLED_ON_NULL) == 0);
    sql_row_integer(r, "proretset", (f->flags & SQL_RETURNS_SET) != 0);
    sql_row_char(r, "provolatile", (f->flags & SQL_VOLATILE) != 0 ? 'v' : 's');
    sql_row_char(r, "proparallel", (f->flags & SQL_NOT_PARALLEL) != 0 ? 'r' : 's');
    sql_row_integer(r, "pronargs", (int64_t)arity);
    sql_row_integer(r, "prorettype", sql_signature_oid(f->result));
    sql_row_value(r, "proargtypes", (union sql_value){.array = types});
}

static void fill_proc(struct sql_row *r)
{
    struct sql_procedure p;
    for (size_t position = 0; sql_procedure_next(&position, &p);) {
        if (p.is_operator) {
            continue;
        }
        sql_row_integer(r, "oid", p.oid);
        sql_row_text(r, "proname", p.name);
        if (p.function != NULL) {
            set_signature(r, p.function);
        }
        sql_row_text(r, "prosrc", p.name);
        sql_row_add(r);
    }
}

static void fill_operator(struct sql_row *r)
{
    struct sql_procedure p;
    for (size_t position = 0; sql_procedure_next(&position, &p);) {
        if (!p.is_operator) {
            continue;
        }
        bool binary = sql_function_arity(p.function) == 2;
        sql_row_integer(r, "oid", p.oid);
        sql_row_text(r, "oprname", p.name);
        sql_row_char(r, "oprkind", binary ? 'b' : 'l');
        sql_row_integer(r, "oprleft", binary ? sql_signature_oid(p.function->args[0]) : 0);
        sql_row_integer(r, "oprright", sql_signature_oid(p.function->args[binary ? 1 : 0]));
        sql_row_integer(r, "oprresult", sql_signature_oid(p.function->result));
        sql_row_add(r);
    }
}

static void fill_aggregate(struct sql_row *r)
{
    struct sql_procedure p;
    for (size_t position = 0; sql_procedure_next(&position, &p);) {
        if (p.function == NULL || p.function->aggregate == NULL) {
            continue;
        }
        sql_row_integer(r, "aggfnoid", p.oid);
        if ((p.function->flags & SQL_ORDERED_SET) != 0) {
            sql_row_char(r, "aggkind", 'o');
            sql_row_integer(r, "aggnumdirectargs", (int64_t)sql_function_arity(p.function) - 1);
        }
        sql_row_add(r);
    }
}

static void fill_cast(struct sql_row *r)
{
    enum { FIRST_OID = 10000 };
    for (enum sql_type from = SQL_BOOL; from < SQL_TYPE_END; from++) {
        for (enum sql_type to = SQL_BOOL; to < SQL_TYPE_END; to++) {
            enum sql_cast_level level = sql_cast_level(from, to);
            if (from == to || level == SQL_CAST_NEVER) {
                continue;
            }
            sql_row_integer(r, "oid", FIRST_OID + (int64_t)r->rows->count);
            sql_row_integer(r, "castsource", sql_type_oid(from));
            sql_row_integer(r, "casttarget", sql_type_oid(to));
            sql_row_char(r, "castcontext", "iae"[level]);
            sql_row_char(r, "castmethod", sql_cast_is_free(from, to) ? 'b' : 'i');
            sql_row_add(r);
        }
    }
}

static void fill_collation(struct sql_row *r)
{
    sql_row_integer(r, "oid", SQL_OID_COLLATION_DEFAULT);
    sql_row_text(r, "collname", "default");
    sql_row_char(r, "collprovider", 'd');
    sql_row_add(r);
    for (int i = 0; i < 2; i++) {
        const char *name = i == 0 ? "C" : "POSIX";
        sql_row_integer(r, "oid", SQL_OID_COLLATION_C + i);
        sql_row_text(r, "collname", name);
        sql_row_text(r, "collcollate", name);
        sql_row_text(r, "collctype", name);
        sql_row_add(r);
    }
}

/* The access methods in pg_am. heap is listed because pg_dump names each table's method, and
 * PostgreSQL knows only heap. An index that is recorded but not built may name any of PostgreSQL's
 * index methods. */
static const struct {
    const char *name;
    uint32_t oid;
    char type;
} methods[] = {{"columnar", SQL_OID_TABLE_METHOD, 't'},
               {"btree", SQL_OID_INDEX_METHOD, 'i'},
               {"heap", SQL_OID_HEAP_METHOD, 't'},
               {"hash", 405, 'i'},
               {"gist", 783, 'i'},
               {"gin", 2742, 'i'},
               {"brin", 3580, 'i'},
               {"spgist", 4000, 'i'}};

uint32_t sql_method_oid(const char *name)
{
    for (size_t i = 0; i < SQL_COUNT(methods); i++) {
        if (strcmp(methods[i].name, name) == 0) {
            return methods[i].oid;
        }
    }
    return SQL_OID_INDEX_METHOD;
}

static void fill_method(struct sql_row *r)
{
    for (size_t i = 0; i < SQL_COUNT(methods); i++) {
        sql_row_integer(r, "oid", methods[i].oid);
        sql_row_text(r, "amname", methods[i].name);
        sql_row_char(r, "amtype", methods[i].type);
        sql_row_add(r);
    }
}

static const struct sql_virtual_table tables[] = {
    {"pg_type", 1247, 'r',
     "oid:oid typname:name typnamespace:oid=11 typowner:oid=10 typlen:int2 typbyval:bool "
     "typtype:char typcategory:char typispreferred:bool typisdefined:bool=t typdelim:char=, "
     "typrelid:oid=0 typsubscript:regproc=0 typelem:oid typarray:oid typinput:regproc "
     "typoutput:regproc typreceive:regproc typsend:regproc typmodin:regproc=0 "
     "typmodout:regproc=0 typanalyze:regproc=0 typalign:char typstorage:char typnotnull:bool=f "
     "typbasetype:oid=0 typtypmod:int4=-1 typndims:int4=0 typcollation:oid typdefaultbin:text "
     "typdefault:text typacl:_text",
     fill_type},
    {"pg_proc", 1255, 'r',
     "oid:oid proname:name pronamespace:oid=11 proowner:oid=10 prolang:oid=12 procost:float4=1 "
     "prorows:float4=0 provariadic:oid=0 prosupport:regproc=0 prokind:char=f prosecdef:bool=f "
     "proleakproof:bool=f proisstrict:bool=t proretset:bool=f provolatile:char=s "
     "proparallel:char=s pronargs:int2=0 pronargdefaults:int2=0 prorettype:oid=2278 "
     "proargtypes:oidvector= proallargtypes:_oid proargmodes:_char proargnames:_text "
     "proargdefaults:text protrftypes:_oid prosrc:text probin:text prosqlbody:text "
     "proconfig:_text proacl:_text",
     fill_proc},
    {"pg_operator", 2617, 'r',
     "oid:oid oprname:name oprnamespace:oid=11 oprowner:oid=10 oprkind:char oprcanmerge:bool=f "
     "oprcanhash:bool=f oprleft:oid oprright:oid oprresult:oid oprcom:oid=0 oprnegate:oid=0 "
     "oprcode:regproc=0 oprrest:regproc=0 oprjoin:regproc=0",
     fill_operator},
    {"pg_aggregate", 2600, 'r',
     "aggfnoid:regproc aggkind:char=n aggnumdirectargs:int2=0 aggtransfn:regproc "
     "aggfinalfn:regproc aggcombinefn:regproc aggserialfn:regproc aggdeserialfn:regproc "
     "aggmtransfn:regproc aggminvtransfn:regproc aggmfinalfn:regproc aggfinalextra:bool "
     "aggmfinalextra:bool aggfinalmodify:char aggmfinalmodify:char aggsortop:oid "
     "aggtranstype:oid aggtransspace:int4 aggmtranstype:oid aggmtransspace:int4 agginitval:text "
     "aggminitval:text",
     fill_aggregate},
    {"pg_cast", 2605, 'r',
     "oid:oid castsource:oid casttarget:oid castfunc:oid=0 castcontext:char castmethod:char",
     fill_cast},
    {"pg_collation", 3456, 'r',
     "oid:oid collname:name collnamespace:oid=11 collowner:oid=10 collprovider:char=c "
     "collisdeterministic:bool=t collencoding:int4=-1 collcollate:text collctype:text "
     "colliculocale:text collversion:text",
     fill_collation},
    {"pg_am", 2601, 'r', "oid:oid amname:name amhandler:regproc=0 amtype:char", fill_method},
    {"pg_language", 2612, 'r',
     "oid:oid=12 lanname:name=internal lanowner:oid=10 lanispl:bool=f lanpltrusted:bool=f "
     "lanplcallfoid:oid=0 laninline:oid=0 lanvalidator:oid=0 lanacl:_text",
     sql_row_add},
};

const struct sql_virtual_set sql_type_tables = {tables, SQL_COUNT(tables), false};
