/* SPDX-License-Identifier: Apache-2.0 */
/* The tables of features that do not exist here. Clients join them, and find no rows. */
#include "sql/catalog/sql_virtual.h"

static const struct sql_virtual_table tables[] = {
    {"pg_amop", 2602, 'r',
     "oid:oid amopfamily:oid amoplefttype:oid amoprighttype:oid amopstrategy:int2 "
     "amoppurpose:char amopopr:oid amopmethod:oid amopsortfamily:oid",
     NULL},
    {"pg_amproc", 2603, 'r',
     "oid:oid amprocfamily:oid amproclefttype:oid amprocrighttype:oid amprocnum:int2 "
     "amproc:regproc",
     NULL},
    {"pg_auth_members", 1261, 'r', "roleid:oid member:oid grantor:oid admin_option:bool", NULL},
    {"pg_available_extension_versions", 12085, 'v',
     "name:name version:text installed:bool superuser:bool trusted:bool relocatable:bool "
     "schema:name requires:_name comment:text",
     NULL},
    {"pg_conversion", 2607, 'r',
     "oid:oid conname:name connamespace:oid conowner:oid conforencoding:int4 contoencoding:int4 "
     "conproc:regproc condefault:bool",
     NULL},
    {"pg_default_acl", 826, 'r',
     "oid:oid defaclrole:oid defaclnamespace:oid defaclobjtype:char defaclacl:_text", NULL},
    {"pg_enum", 3501, 'r', "oid:oid enumtypid:oid enumsortorder:float4 enumlabel:name", NULL},
    {"pg_event_trigger", 3466, 'r',
     "oid:oid evtname:name evtevent:name evtowner:oid evtfoid:oid evtenabled:char evttags:_text",
     NULL},
    {"pg_foreign_data_wrapper", 2328, 'r',
     "oid:oid fdwname:name fdwowner:oid fdwhandler:oid fdwvalidator:oid fdwacl:_text "
     "fdwoptions:_text",
     NULL},
    {"pg_foreign_server", 1417, 'r',
     "oid:oid srvname:name srvowner:oid srvfdw:oid srvtype:text srvversion:text srvacl:_text "
     "srvoptions:_text",
     NULL},
    {"pg_foreign_table", 3118, 'r', "ftrelid:oid ftserver:oid ftoptions:_text", NULL},
    {"pg_group", 12010, 'v', "groname:name grosysid:oid grolist:_oid", NULL},
    {"pg_inherits", 2611, 'r', "inhrelid:oid inhparent:oid inhseqno:int4 inhdetachpending:bool",
     NULL},
    {"pg_init_privs", 3394, 'r',
     "objoid:oid classoid:oid objsubid:int4 privtype:char initprivs:_text", NULL},
    {"pg_largeobject", 2613, 'r', "loid:oid pageno:int4 data:bytea", NULL},
    {"pg_largeobject_metadata", 2995, 'r', "oid:oid lomowner:oid lomacl:_text", NULL},
    {"pg_opclass", 2616, 'r',
     "oid:oid opcmethod:oid opcname:name opcnamespace:oid opcowner:oid opcfamily:oid "
     "opcintype:oid opcdefault:bool opckeytype:oid",
     NULL},
    {"pg_opfamily", 2753, 'r', "oid:oid opfmethod:oid opfname:name opfnamespace:oid opfowner:oid",
     NULL},
    {"pg_parameter_acl", 6243, 'r', "oid:oid parname:text paracl:_text", NULL},
    {"pg_partitioned_table", 3350, 'r',
     "partrelid:oid partstrat:char partnatts:int2 partdefid:oid partattrs:int2vector "
     "partclass:oidvector partcollation:oidvector partexprs:text",
     NULL},
    {"pg_policies", 12018, 'v',
     "schemaname:name tablename:name policyname:name permissive:text roles:_name cmd:text "
     "qual:text with_check:text",
     NULL},
    {"pg_policy", 3256, 'r',
     "oid:oid polname:name polrelid:oid polcmd:char polpermissive:bool polroles:_oid "
     "polqual:text polwithcheck:text",
     NULL},
    {"pg_prepared_xacts", 12090, 'v',
     "transaction:oid gid:text prepared:timestamptz owner:name database:name", NULL},
    {"pg_publication", 6104, 'r',
     "oid:oid pubname:name pubowner:oid puballtables:bool pubinsert:bool pubupdate:bool "
     "pubdelete:bool pubtruncate:bool pubviaroot:bool",
     NULL},
    {"pg_publication_namespace", 6237, 'r', "oid:oid pnpubid:oid pnnspid:oid", NULL},
    {"pg_publication_rel", 6106, 'r',
     "oid:oid prpubid:oid prrelid:oid prqual:text prattrs:int2vector", NULL},
    {"pg_publication_tables", 12068, 'v',
     "pubname:name schemaname:name tablename:name attnames:_name rowfilter:text", NULL},
    {"pg_range", 3541, 'r',
     "rngtypid:oid rngsubtype:oid rngmultitypid:oid rngcollation:oid rngsubopc:oid "
     "rngcanonical:regproc rngsubdiff:regproc",
     NULL},
    {"pg_rules", 12023, 'v', "schemaname:name tablename:name rulename:name definition:text", NULL},
    {"pg_seclabel", 3596, 'r', "objoid:oid classoid:oid objsubid:int4 provider:text label:text",
     NULL},
    {"pg_seclabels", 12099, 'v',
     "objoid:oid classoid:oid objsubid:int4 objtype:text objnamespace:oid objname:text "
     "provider:text label:text",
     NULL},
    {"pg_shdepend", 1214, 'r',
     "dbid:oid classid:oid objid:oid objsubid:int4 refclassid:oid refobjid:oid deptype:char", NULL},
    {"pg_shdescription", 2396, 'r', "objoid:oid classoid:oid description:text", NULL},
    {"pg_shseclabel", 3592, 'r', "objoid:oid classoid:oid provider:text label:text", NULL},
    {"pg_stat_gssapi", 12253, 'v', "pid:int4 gss_authenticated:bool principal:text encrypted:bool",
     NULL},
    {"pg_stat_user_functions", 12275, 'v',
     "funcid:oid schemaname:name funcname:name calls:int8 total_time:float8 self_time:float8",
     NULL},
    {"pg_statio_user_tables", 12179, 'v',
     "relid:oid schemaname:name relname:name heap_blks_read:int8 heap_blks_hit:int8 "
     "idx_blks_read:int8 idx_blks_hit:int8 toast_blks_read:int8 toast_blks_hit:int8 "
     "tidx_blks_read:int8 tidx_blks_hit:int8",
     NULL},
    {"pg_statistic_ext", 3381, 'r',
     "oid:oid stxrelid:oid stxname:name stxnamespace:oid stxowner:oid stxstattarget:int4 "
     "stxkeys:int2vector stxkind:_char stxexprs:text",
     NULL},
    {"pg_stats", 12053, 'v',
     "schemaname:name tablename:name attname:name inherited:bool null_frac:float4 avg_width:int4 "
     "n_distinct:float4 most_common_vals:text most_common_freqs:_float4 histogram_bounds:text "
     "correlation:float4 most_common_elems:text most_common_elem_freqs:_float4 "
     "elem_count_histogram:_float4",
     NULL},
    {"pg_subscription", 6100, 'r',
     "oid:oid subdbid:oid subskiplsn:text subname:name subowner:oid subenabled:bool "
     "subbinary:bool substream:bool subtwophasestate:char subdisableonerr:bool subconninfo:text "
     "subslotname:name subsynccommit:text subpublications:_text",
     NULL},
    {"pg_subscription_rel", 6102, 'r', "srsubid:oid srrelid:oid srsubstate:char srsublsn:text",
     NULL},
    {"pg_transform", 3576, 'r',
     "oid:oid trftype:oid trflang:oid trffromsql:regproc trftosql:regproc", NULL},
    {"pg_trigger", 2620, 'r',
     "oid:oid tgrelid:oid tgparentid:oid tgname:name tgfoid:oid tgtype:int2 tgenabled:char "
     "tgisinternal:bool tgconstrrelid:oid tgconstrindid:oid tgconstraint:oid tgdeferrable:bool "
     "tginitdeferred:bool tgnargs:int2 tgattr:int2vector tgargs:bytea tgqual:text "
     "tgoldtable:name tgnewtable:name",
     NULL},
    {"pg_ts_config", 3602, 'r', "oid:oid cfgname:name cfgnamespace:oid cfgowner:oid cfgparser:oid",
     NULL},
    {"pg_ts_config_map", 3603, 'r', "mapcfg:oid maptokentype:int4 mapseqno:int4 mapdict:oid", NULL},
    {"pg_ts_dict", 3600, 'r',
     "oid:oid dictname:name dictnamespace:oid dictowner:oid dicttemplate:oid dictinitoption:text",
     NULL},
    {"pg_ts_parser", 3601, 'r',
     "oid:oid prsname:name prsnamespace:oid prsstart:regproc prstoken:regproc prsend:regproc "
     "prsheadline:regproc prslextype:regproc",
     NULL},
    {"pg_ts_template", 3764, 'r',
     "oid:oid tmplname:name tmplnamespace:oid tmplinit:regproc tmpllexize:regproc", NULL},
    {"pg_user_mapping", 1418, 'r', "oid:oid umuser:oid umserver:oid umoptions:_text", NULL},
    {"pg_user_mappings", 12327, 'v',
     "umid:oid srvid:oid srvname:name umuser:oid usename:name umoptions:_text", NULL},
    {"applicable_roles", 13236, 'v', "grantee:name role_name:name is_grantable:varchar", NULL},
    {"column_privileges", 13285, 'v',
     "grantor:name grantee:name table_catalog:name table_schema:name table_name:name "
     "column_name:name privilege_type:varchar is_grantable:varchar",
     NULL},
    {"domains", 13320, 'v',
     "domain_catalog:name domain_schema:name domain_name:name data_type:varchar "
     "character_maximum_length:int4 character_octet_length:int4 character_set_catalog:name "
     "character_set_schema:name character_set_name:name collation_catalog:name "
     "collation_schema:name collation_name:name numeric_precision:int4 "
     "numeric_precision_radix:int4 numeric_scale:int4 datetime_precision:int4 "
     "interval_type:varchar interval_precision:int4 domain_default:varchar udt_catalog:name "
     "udt_schema:name udt_name:name scope_catalog:name scope_schema:name scope_name:name "
     "maximum_cardinality:int4 dtd_identifier:name",
     NULL},
    {"element_types", 13493, 'v',
     "object_catalog:name object_schema:name object_name:name object_type:varchar "
     "collection_type_identifier:name data_type:varchar character_maximum_length:int4 "
     "character_octet_length:int4 character_set_catalog:name character_set_schema:name "
     "character_set_name:name collation_catalog:name collation_schema:name collation_name:name "
     "numeric_precision:int4 numeric_precision_radix:int4 numeric_scale:int4 "
     "datetime_precision:int4 interval_type:varchar interval_precision:int4 "
     "domain_default:varchar udt_catalog:name udt_schema:name udt_name:name scope_catalog:name "
     "scope_schema:name scope_name:name maximum_cardinality:int4 dtd_identifier:name",
     NULL},
    {"foreign_tables", 13541, 'v',
     "foreign_table_catalog:name foreign_table_schema:name foreign_table_name:name "
     "foreign_server_catalog:name foreign_server_name:name",
     NULL},
    {"parameters", 13334, 'v',
     "specific_catalog:name specific_schema:name specific_name:name ordinal_position:int4 "
     "parameter_mode:varchar is_result:varchar as_locator:varchar parameter_name:name "
     "data_type:varchar character_maximum_length:int4 character_octet_length:int4 "
     "character_set_catalog:name character_set_schema:name character_set_name:name "
     "collation_catalog:name collation_schema:name collation_name:name numeric_precision:int4 "
     "numeric_precision_radix:int4 numeric_scale:int4 datetime_precision:int4 "
     "interval_type:varchar interval_precision:int4 udt_catalog:name udt_schema:name "
     "udt_name:name scope_catalog:name scope_schema:name scope_name:name "
     "maximum_cardinality:int4 dtd_identifier:name parameter_default:varchar",
     NULL},
    {"routines", 13377, 'v',
     "specific_catalog:name specific_schema:name specific_name:name routine_catalog:name "
     "routine_schema:name routine_name:name routine_type:varchar module_catalog:name "
     "module_schema:name module_name:name udt_catalog:name udt_schema:name udt_name:name "
     "data_type:varchar character_maximum_length:int4 character_octet_length:int4 "
     "character_set_catalog:name character_set_schema:name character_set_name:name "
     "collation_catalog:name collation_schema:name collation_name:name numeric_precision:int4 "
     "numeric_precision_radix:int4 numeric_scale:int4 datetime_precision:int4 "
     "interval_type:varchar interval_precision:int4 type_udt_catalog:name type_udt_schema:name "
     "type_udt_name:name scope_catalog:name scope_schema:name scope_name:name "
     "maximum_cardinality:int4 dtd_identifier:name routine_body:varchar "
     "routine_definition:varchar external_name:varchar external_language:varchar "
     "parameter_style:varchar is_deterministic:varchar sql_data_access:varchar "
     "is_null_call:varchar sql_path:varchar schema_level_routine:varchar "
     "max_dynamic_result_sets:int4 is_user_defined_cast:varchar is_implicitly_invocable:varchar "
     "security_type:varchar to_sql_specific_catalog:name to_sql_specific_schema:name "
     "to_sql_specific_name:name as_locator:varchar created:timestamptz last_altered:timestamptz "
     "new_savepoint_level:varchar is_udt_dependent:varchar result_cast_from_data_type:varchar "
     "result_cast_as_locator:varchar result_cast_char_max_length:int4 "
     "result_cast_char_octet_length:int4 result_cast_char_set_catalog:name "
     "result_cast_char_set_schema:name result_cast_char_set_name:name "
     "result_cast_collation_catalog:name result_cast_collation_schema:name "
     "result_cast_collation_name:name result_cast_numeric_precision:int4 "
     "result_cast_numeric_precision_radix:int4 result_cast_numeric_scale:int4 "
     "result_cast_datetime_precision:int4 result_cast_interval_type:varchar "
     "result_cast_interval_precision:int4 result_cast_type_udt_catalog:name "
     "result_cast_type_udt_schema:name result_cast_type_udt_name:name "
     "result_cast_scope_catalog:name result_cast_scope_schema:name result_cast_scope_name:name "
     "result_cast_maximum_cardinality:int4 result_cast_dtd_identifier:name",
     NULL},
    {"triggers", 13440, 'v',
     "trigger_catalog:name trigger_schema:name trigger_name:name event_manipulation:varchar "
     "event_object_catalog:name event_object_schema:name event_object_table:name "
     "action_order:int4 action_condition:varchar action_statement:varchar "
     "action_orientation:varchar action_timing:varchar action_reference_old_table:name "
     "action_reference_new_table:name action_reference_old_row:name "
     "action_reference_new_row:name created:timestamptz",
     NULL},
};

const struct sql_virtual_set sql_empty_tables = {tables, SQL_COUNT(tables), false};
