/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/sql_fixture.h"

TEST(sql_procedure, types_name_their_input_and_output_functions)
{
    EXPECT_SQL("SELECT typname, typinput, typsend, typelem, typarray, "
               "typinput = 'pg_catalog.array_in'::regproc FROM pg_type "
               "WHERE oid IN (23, 1007, 1184)",
               "int4|int4in|int4send|0|1007|f\n_int4|array_in|array_send|23|0|t\n"
               "timestamptz|timestamptz_in|timestamptz_send|0|1185|f");
}

TEST(sql_procedure, the_registry_is_listed_without_internal_entries)
{
    EXPECT_SQL("SELECT prokind, pg_get_function_result(oid), pg_get_function_arguments(oid) "
               "FROM pg_proc WHERE proname IN ('greatest', 'array of', '+')",
               "f|anyelement|VARIADIC anyelement");
    EXPECT_SQL("SELECT DISTINCT prokind FROM pg_proc JOIN pg_aggregate ON aggfnoid = oid", "a");
    EXPECT_SQL("SELECT oprresult FROM pg_operator WHERE oprname = '+' AND oprleft = 701 "
               "AND oprright = 701",
               "701");
}

TEST(sql_procedure, pseudo_types_have_oids)
{
    EXPECT_SQL("SELECT 'trigger'::regtype::oid, 'anyarray'::regtype", "2279|anyarray");
}

TEST(sql_procedure, format_type_prints_modifiers)
{
    EXPECT_SQL("SELECT format_type(1043, 24), format_type(1700, 655366), format_type(1185, 3), "
               "format_type(23, NULL), format_type(1, -1), format_type(NULL, 1)",
               "character varying(20)|numeric(10,2)|timestamp(3) with time zone[]|integer|???|"
               "NULL");
}

TEST(sql_procedure, regprocedure_names_a_function_by_its_arguments)
{
    EXPECT_SQL("SELECT typinput = 'array_in(cstring,oid,integer)'::regprocedure, "
               "typoutput::oid::regprocedure FROM pg_type WHERE oid IN (23, 1007)",
               "f|int4out(integer)\nt|array_out(anyarray)");
    EXPECT_SQL("SELECT 'pg_catalog.abs(float8)'::regprocedure, 'version()'::regprocedure, "
               "0::regprocedure, to_regprocedure('abs(text)'), to_regprocedure('abs(hstore)')",
               "abs(double precision)|version()|-|NULL|NULL");
    EXPECT_SQL("SELECT 'abs(int4, int4)'::regprocedure", "ERROR 42883");
    EXPECT_SQL("SELECT 'abs'::regprocedure", "ERROR 42601");
    EXPECT_SQL("SELECT to_regprocedure('abs(' || repeat('int, ', 99) || 'int)')", "ERROR 42601");
}

TEST(sql_procedure, regoper_names_an_operator)
{
    EXPECT_SQL("SELECT '^@'::regoper, to_regoper('pg_catalog.^@'), 0::regoper, to_regoper('-'), "
               "to_regoper('abs'), to_regoper('')",
               "^@|^@|0|NULL|NULL|NULL");
    EXPECT_SQL("SELECT '-'::regoper", "ERROR 42725");
    EXPECT_SQL("SELECT '<-+->'::regoper", "ERROR 42883");
}

TEST(sql_procedure, oidvectortypes_lists_the_types_of_arguments)
{
    EXPECT_SQL("SELECT oidvectortypes(proargtypes) FROM pg_proc WHERE proname = 'format_type'",
               "oid, integer");
    EXPECT_SQL("SELECT oidvectortypes('') = '', oidvectortypes('1 1043')",
               "t|???, character varying");
}
