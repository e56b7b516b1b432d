-- SPDX-License-Identifier: Apache-2.0
-- Arrays and set-returning functions.
SELECT array_lower(ARRAY[1,2,NULL,2], 0) ==> TYPES integer ==> NULL
SELECT array_lower('{}'::int[], 0) ==> TYPES integer ==> NULL
SELECT array_lower(NULL::int[], 2) ==> TYPES integer ==> NULL
SELECT array_lower(ARRAY[2], 0) ==> TYPES integer ==> NULL
SELECT array_lower(ARRAY[2], 1) ==> TYPES integer ==> 1
SELECT array_upper(ARRAY[1,2,NULL,2], 0) ==> TYPES integer ==> NULL
SELECT array_upper(ARRAY[1,2,NULL,2], 1) ==> TYPES integer ==> 4
SELECT array_upper(NULL::int[], 1) ==> TYPES integer ==> NULL
SELECT array_upper(NULL::int[], 2) ==> TYPES integer ==> NULL
SELECT array_length(ARRAY[1,2,NULL,2], 1) ==> TYPES integer ==> 4
SELECT array_length('{}'::int[], 0) ==> TYPES integer ==> NULL
SELECT array_length('{}'::int[], 1) ==> TYPES integer ==> NULL
SELECT array_length(NULL::int[], 0) ==> TYPES integer ==> NULL
SELECT array_length(NULL::int[], 2) ==> TYPES integer ==> NULL
SELECT array_lower('3 4'::int2vector, 1) ==> TYPES integer ==> 0
SELECT array_upper('3 4'::int2vector, 1) ==> TYPES integer ==> 1
SELECT array_length('3 4'::int2vector, 1) ==> TYPES integer ==> 2
SELECT generate_subscripts('3 4'::int2vector, 1) ==> TYPES integer ==> 0 ==> 1
SELECT cardinality(ARRAY[1,2,NULL,2]) ==> TYPES integer ==> 4
SELECT cardinality('{}'::int[]) ==> TYPES integer ==> 0
SELECT cardinality(NULL::int[]) ==> TYPES integer ==> NULL
SELECT cardinality(ARRAY[2]) ==> TYPES integer ==> 1
SELECT array_ndims('{}'::int[]) ==> TYPES integer ==> NULL
SELECT array_ndims(NULL::int[]) ==> TYPES integer ==> NULL
SELECT array_ndims(ARRAY[2]) ==> TYPES integer ==> 1
SELECT array_dims(ARRAY[1,2,NULL,2]) ==> TYPES text ==> [1:4]
SELECT array_dims('{}'::int[]) ==> TYPES text ==> NULL
SELECT array_dims(NULL::int[]) ==> TYPES text ==> NULL
SELECT array_dims(ARRAY[2]) ==> TYPES text ==> [1:1]
SELECT unnest(ARRAY[1,2,NULL,2]) ==> TYPES integer ==> 1 ==> 2 ==> NULL ==> 2
SELECT unnest(NULL::int[]) ==> TYPES integer ==> NO ROWS
SELECT unnest(ARRAY[2]) ==> TYPES integer ==> 2
SELECT ARRAY[1,2,NULL,2] @> NULL::int[] ==> TYPES boolean ==> NULL
SELECT ARRAY[1,2,NULL,2] <@ NULL::int[] ==> TYPES boolean ==> NULL
SELECT ARRAY[1,2,NULL,2] <@ ARRAY[2] ==> TYPES boolean ==> f
SELECT '{}'::int[] <@ NULL::int[] ==> TYPES boolean ==> NULL
SELECT '{}'::int[] <@ ARRAY[2] ==> TYPES boolean ==> t
SELECT '{}'::int[] && ARRAY[1,2,NULL,2] ==> TYPES boolean ==> f
SELECT NULL::int[] @> '{}'::int[] ==> TYPES boolean ==> NULL
SELECT NULL::int[] <@ ARRAY[1,2,NULL,2] ==> TYPES boolean ==> NULL
SELECT NULL::int[] <@ '{}'::int[] ==> TYPES boolean ==> NULL
SELECT NULL::int[] <@ NULL::int[] ==> TYPES boolean ==> NULL
SELECT NULL::int[] && NULL::int[] ==> TYPES boolean ==> NULL
SELECT ARRAY[2] @> ARRAY[1,2,NULL,2] ==> TYPES boolean ==> f
SELECT ARRAY[2] && NULL::int[] ==> TYPES boolean ==> NULL
SELECT ARRAY[2] && ARRAY[2] ==> TYPES boolean ==> t
SELECT ARRAY[1,2,NULL,2] || NULL ==> TYPES integer[] ==> {1,2,NULL,2}
SELECT ARRAY[1,2,NULL,2] || NULL::int ==> TYPES integer[] ==> {1,2,NULL,2,NULL}
SELECT ARRAY[1,2,NULL,2] || '{4,5}' ==> TYPES integer[] ==> {1,2,NULL,2,4,5}
SELECT ARRAY[1,2,NULL,2] || 1.5 ==> TYPES numeric[] ==> {1,2,NULL,2,1.5}
SELECT ARRAY[1,2,NULL,2] || ARRAY[1.5] ==> TYPES numeric[] ==> {1,2,NULL,2,1.5}
SELECT '{}'::int[] || 3 ==> TYPES integer[] ==> {3}
SELECT '{}'::int[] || ARRAY[1.5] ==> TYPES numeric[] ==> {1.5}
SELECT NULL::int[] || 3 ==> TYPES integer[] ==> {3}
SELECT NULL::int[] || NULL ==> TYPES integer[] ==> NULL
SELECT NULL::int[] || 1.5 ==> TYPES numeric[] ==> {1.5}
SELECT NULL::int[] || ARRAY[1.5] ==> TYPES numeric[] ==> {1.5}
SELECT ARRAY[2] || 3 ==> TYPES integer[] ==> {2,3}
SELECT ARRAY[2] || '{4,5}' ==> TYPES integer[] ==> {2,4,5}
SELECT ARRAY[2] || 1.5 ==> TYPES numeric[] ==> {2,1.5}
SELECT 3 || ARRAY[1,2,NULL,2] ==> TYPES integer[] ==> {3,1,2,NULL,2}
SELECT 3 || '{}'::int[] ==> TYPES integer[] ==> {3}
SELECT 3 || NULL::int[] ==> TYPES integer[] ==> {3}
SELECT 3 || ARRAY[2] ==> TYPES integer[] ==> {3,2}
SELECT NULL || ARRAY[1,2,NULL,2] ==> TYPES integer[] ==> {1,2,NULL,2}
SELECT NULL || '{}'::int[] ==> TYPES integer[] ==> {}
SELECT NULL || NULL::int[] ==> TYPES integer[] ==> NULL
SELECT NULL || ARRAY[2] ==> TYPES integer[] ==> {2}
SELECT '{4}' || ARRAY[1,2,NULL,2] ==> TYPES integer[] ==> {4,1,2,NULL,2}
SELECT '{4}' || '{}'::int[] ==> TYPES integer[] ==> {4}
SELECT '{4}' || NULL::int[] ==> TYPES integer[] ==> {4}
SELECT '{4}' || ARRAY[2] ==> TYPES integer[] ==> {4,2}
SELECT ARRAY['a'] || 'b'::text ==> TYPES text[] ==> {a,b}
SELECT ARRAY['a'] || 'b'::varchar ==> TYPES text[] ==> {a,b}
SELECT ARRAY['a'] || '{b}' ==> TYPES text[] ==> {a,b}
SELECT ARRAY['a'] || 'b' ==> ERROR 22P02
SELECT ARRAY['a'] || ARRAY['b'] ==> TYPES text[] ==> {a,b}
SELECT 'b'::text || ARRAY['a'] ==> TYPES text[] ==> {b,a}
SELECT 1 || ARRAY['a'] ==> ERROR 42883
SELECT array_cat(ARRAY[1,2,NULL,2], ARRAY[1,2,NULL,2]) ==> TYPES integer[] ==> {1,2,NULL,2,1,2,NULL,2}
SELECT array_cat(ARRAY[1,2,NULL,2], '{}'::int[]) ==> TYPES integer[] ==> {1,2,NULL,2}
SELECT array_cat(ARRAY[1,2,NULL,2], NULL::int[]) ==> TYPES integer[] ==> {1,2,NULL,2}
SELECT array_cat(ARRAY[1,2,NULL,2], ARRAY[2]) ==> TYPES integer[] ==> {1,2,NULL,2,2}
SELECT array_cat('{}'::int[], ARRAY[1,2,NULL,2]) ==> TYPES integer[] ==> {1,2,NULL,2}
SELECT array_cat('{}'::int[], '{}'::int[]) ==> TYPES integer[] ==> {}
SELECT array_cat('{}'::int[], NULL::int[]) ==> TYPES integer[] ==> {}
SELECT array_cat('{}'::int[], ARRAY[2]) ==> TYPES integer[] ==> {2}
SELECT array_cat(NULL::int[], ARRAY[1,2,NULL,2]) ==> TYPES integer[] ==> {1,2,NULL,2}
SELECT array_cat(NULL::int[], '{}'::int[]) ==> TYPES integer[] ==> {}
SELECT array_cat(NULL::int[], NULL::int[]) ==> TYPES integer[] ==> NULL
SELECT array_cat(NULL::int[], ARRAY[2]) ==> TYPES integer[] ==> {2}
SELECT array_cat(ARRAY[2], ARRAY[1,2,NULL,2]) ==> TYPES integer[] ==> {2,1,2,NULL,2}
SELECT array_cat(ARRAY[2], '{}'::int[]) ==> TYPES integer[] ==> {2}
SELECT array_append('{}'::int[], 2) ==> TYPES integer[] ==> {2}
SELECT array_position(ARRAY[1,2,NULL,2], NULL) ==> TYPES integer ==> 3
SELECT array_position('{}'::int[], NULL) ==> TYPES integer ==> NULL
SELECT array_position('{}'::int[], 7) ==> TYPES integer ==> NULL
SELECT array_position(ARRAY[2], NULL) ==> TYPES integer ==> NULL
SELECT array_positions(ARRAY[1,2,NULL,2], 2) ==> TYPES integer[] ==> {2,4}
SELECT array_positions('{}'::int[], 2) ==> TYPES integer[] ==> {}
SELECT array_positions(NULL::int[], 7) ==> TYPES integer[] ==> NULL
SELECT array_positions(ARRAY[2], NULL) ==> TYPES integer[] ==> {}
SELECT array_remove('{}'::int[], 2) ==> TYPES integer[] ==> {}
SELECT array_remove('{}'::int[], 7) ==> TYPES integer[] ==> {}
SELECT array_remove(NULL::int[], 2) ==> TYPES integer[] ==> NULL
SELECT array_remove(ARRAY[2], 2) ==> TYPES integer[] ==> {}
SELECT array_remove(ARRAY[2], 7) ==> TYPES integer[] ==> {2}
SELECT array_prepend(2, ARRAY[1,2,NULL,2]) ==> TYPES integer[] ==> {2,1,2,NULL,2}
SELECT array_prepend(2, '{}'::int[]) ==> TYPES integer[] ==> {2}
SELECT array_prepend(2, NULL::int[]) ==> TYPES integer[] ==> {2}
SELECT array_prepend(2, ARRAY[2]) ==> TYPES integer[] ==> {2,2}
SELECT array_prepend(NULL, ARRAY[1,2,NULL,2]) ==> TYPES integer[] ==> {NULL,1,2,NULL,2}
SELECT array_prepend(NULL, '{}'::int[]) ==> TYPES integer[] ==> {NULL}
SELECT array_prepend(NULL, NULL::int[]) ==> TYPES integer[] ==> {NULL}
SELECT array_prepend(NULL, ARRAY[2]) ==> TYPES integer[] ==> {NULL,2}
SELECT array_position(ARRAY[1,2,NULL,2], 2, 0) ==> TYPES integer ==> 2
SELECT array_position(ARRAY[1,2,NULL,2], 2, 3) ==> TYPES integer ==> 4
SELECT array_position(ARRAY[1,2,NULL,2], 2, 5) ==> TYPES integer ==> NULL
SELECT array_position('{}'::int[], 2, 0) ==> TYPES integer ==> NULL
SELECT array_position('{}'::int[], 2, 3) ==> TYPES integer ==> NULL
SELECT array_position('{}'::int[], 2, 5) ==> TYPES integer ==> NULL
SELECT array_position(NULL::int[], 2, 0) ==> TYPES integer ==> NULL
SELECT array_position(NULL::int[], 2, 3) ==> TYPES integer ==> NULL
SELECT array_position(NULL::int[], 2, 5) ==> TYPES integer ==> NULL
SELECT array_position(NULL::int[], 2, NULL) ==> TYPES integer ==> NULL
SELECT array_position(ARRAY[2], 2, 0) ==> TYPES integer ==> 1
SELECT array_position(ARRAY[2], 2, 3) ==> TYPES integer ==> NULL
SELECT array_position(ARRAY[2], 2, 5) ==> TYPES integer ==> NULL
SELECT array_position(ARRAY[2], 2, NULL) ==> ERROR 22004
SELECT array_position(ARRAY['a','b'], 'b') ==> TYPES integer ==> 2
SELECT array_replace(ARRAY[1,2,NULL,2], 2, 9) ==> TYPES integer[] ==> {1,9,NULL,9}
SELECT array_replace(ARRAY[1,2,NULL,2], 2, NULL) ==> TYPES integer[] ==> {1,NULL,NULL,NULL}
SELECT array_replace(ARRAY[1,2,NULL,2], NULL, 9) ==> TYPES integer[] ==> {1,2,9,2}
SELECT array_replace(ARRAY[1,2,NULL,2], NULL, NULL) ==> TYPES integer[] ==> {1,2,NULL,2}
SELECT array_replace('{}'::int[], 2, 9) ==> TYPES integer[] ==> {}
SELECT array_replace('{}'::int[], NULL, 9) ==> TYPES integer[] ==> {}
SELECT array_replace('{}'::int[], NULL, NULL) ==> TYPES integer[] ==> {}
SELECT array_replace(NULL::int[], 2, 9) ==> TYPES integer[] ==> NULL
SELECT array_replace(NULL::int[], 2, NULL) ==> TYPES integer[] ==> NULL
SELECT array_replace(NULL::int[], NULL, 9) ==> TYPES integer[] ==> NULL
SELECT array_replace(NULL::int[], NULL, NULL) ==> TYPES integer[] ==> NULL
SELECT array_replace(ARRAY[2], 2, 9) ==> TYPES integer[] ==> {9}
SELECT array_replace(ARRAY[2], NULL, 9) ==> TYPES integer[] ==> {2}
SELECT array_replace(ARRAY[2], NULL, NULL) ==> TYPES integer[] ==> {2}
SELECT trim_array(ARRAY[1,2,NULL,2], -1) ==> ERROR 2202E
SELECT trim_array(ARRAY[1,2,NULL,2], 0) ==> TYPES integer[] ==> {1,2,NULL,2}
SELECT trim_array(ARRAY[1,2,NULL,2], 1) ==> TYPES integer[] ==> {1,2,NULL}
SELECT trim_array(ARRAY[1,2,NULL,2], 5) ==> ERROR 2202E
SELECT trim_array('{}'::int[], -1) ==> ERROR 2202E
SELECT trim_array('{}'::int[], 1) ==> ERROR 2202E
SELECT trim_array('{}'::int[], 5) ==> ERROR 2202E
SELECT trim_array(NULL::int[], -1) ==> TYPES integer[] ==> NULL
SELECT trim_array(NULL::int[], 0) ==> TYPES integer[] ==> NULL
SELECT trim_array(NULL::int[], 5) ==> TYPES integer[] ==> NULL
SELECT trim_array(ARRAY[2], -1) ==> ERROR 2202E
SELECT trim_array(ARRAY[2], 0) ==> TYPES integer[] ==> {2}
SELECT trim_array(ARRAY[2], 1) ==> TYPES integer[] ==> {}
SELECT trim_array(ARRAY[2], 5) ==> ERROR 2202E
SELECT array_fill(7, ARRAY[0]) ==> TYPES integer[] ==> {}
SELECT array_fill(7, ARRAY[2]) ==> TYPES integer[] ==> {7,7}
SELECT array_fill(7, ARRAY[-1]) ==> ERROR 54000
SELECT array_fill(7, ARRAY[NULL::int]) ==> ERROR 22004
SELECT array_fill(NULL::text, ARRAY[0]) ==> TYPES text[] ==> {}
SELECT array_fill(NULL::text, ARRAY[2]) ==> TYPES text[] ==> {NULL,NULL}
SELECT array_fill(NULL::text, ARRAY[-1]) ==> ERROR 54000
SELECT array_fill(NULL::text, ARRAY[NULL::int]) ==> ERROR 22004
SELECT array_to_string(ARRAY[1,2,NULL,2], ',', NULL) ==> TYPES text ==> 1,2,2
SELECT array_to_string(ARRAY[1,2,NULL,2], NULL) ==> TYPES text ==> NULL
SELECT array_to_string(ARRAY[1,2,NULL,2], NULL, '*') ==> TYPES text ==> NULL
SELECT array_to_string(ARRAY[1,2,NULL,2], NULL, NULL) ==> TYPES text ==> NULL
SELECT array_to_string('{}'::int[], '') ==> TYPES text ==> ''
SELECT array_to_string('{}'::int[], '', '*') ==> TYPES text ==> ''
SELECT array_to_string('{}'::int[], NULL) ==> TYPES text ==> NULL
SELECT array_to_string('{}'::int[], NULL, '*') ==> TYPES text ==> NULL
SELECT array_to_string('{}'::int[], NULL, NULL) ==> TYPES text ==> NULL
SELECT array_to_string(NULL::int[], '', NULL) ==> TYPES text ==> NULL
SELECT array_to_string(NULL::int[], NULL) ==> TYPES text ==> NULL
SELECT array_to_string(NULL::int[], NULL, NULL) ==> TYPES text ==> NULL
SELECT array_to_string(ARRAY[2], '') ==> TYPES text ==> 2
SELECT array_to_string(ARRAY[2], '', '*') ==> TYPES text ==> 2
SELECT array_to_string(ARRAY[true,false], '/') ==> TYPES text ==> t/f
SELECT array_to_string(ARRAY['a b',''], '/') ==> TYPES text ==> a b/
SELECT array_to_string(ARRAY[1.50], '/') ==> TYPES text ==> 1.50
SELECT array_to_string('1 2'::int2vector, '/') ==> TYPES text ==> 1/2
SELECT width_bucket(0, ARRAY[1,4,4,8]) ==> TYPES integer ==> 0
SELECT width_bucket(0, '{}'::int[]) ==> TYPES integer ==> 0
SELECT width_bucket(0, ARRAY[1,NULL]) ==> ERROR 22004
SELECT width_bucket(1, ARRAY[1,4,4,8]) ==> TYPES integer ==> 1
SELECT width_bucket(1, '{}'::int[]) ==> TYPES integer ==> 0
SELECT width_bucket(1, ARRAY[1,NULL]) ==> ERROR 22004
SELECT width_bucket(4, ARRAY[1,4,4,8]) ==> TYPES integer ==> 3
SELECT width_bucket(4, '{}'::int[]) ==> TYPES integer ==> 0
SELECT width_bucket(4, ARRAY[1,NULL]) ==> ERROR 22004
SELECT width_bucket(9, ARRAY[1,4,4,8]) ==> TYPES integer ==> 4
SELECT width_bucket(9, '{}'::int[]) ==> TYPES integer ==> 0
SELECT width_bucket(9, ARRAY[1,NULL]) ==> ERROR 22004
SELECT generate_subscripts(ARRAY[1,2,NULL,2], 1) ==> TYPES integer ==> 1 ==> 2 ==> 3 ==> 4
SELECT generate_subscripts(ARRAY[1,2,NULL,2], 1, true) ==> TYPES integer ==> 4 ==> 3 ==> 2 ==> 1
SELECT generate_subscripts(ARRAY[1,2,NULL,2], 2) ==> TYPES integer ==> NO ROWS
SELECT generate_subscripts(ARRAY[1,2,NULL,2], 2, true) ==> TYPES integer ==> NO ROWS
SELECT generate_subscripts('{}'::int[], 1) ==> TYPES integer ==> NO ROWS
SELECT generate_subscripts('{}'::int[], 1, true) ==> TYPES integer ==> NO ROWS
SELECT generate_subscripts(NULL::int[], 1) ==> TYPES integer ==> NO ROWS
SELECT generate_subscripts(NULL::int[], 1, true) ==> TYPES integer ==> NO ROWS
SELECT generate_subscripts(NULL::int[], 2) ==> TYPES integer ==> NO ROWS
SELECT generate_subscripts(NULL::int[], 2, true) ==> TYPES integer ==> NO ROWS
SELECT generate_subscripts(ARRAY[2], 1) ==> TYPES integer ==> 1
SELECT generate_subscripts(ARRAY[2], 1, true) ==> TYPES integer ==> 1
SELECT generate_subscripts(ARRAY[2], 2) ==> TYPES integer ==> NO ROWS
SELECT generate_subscripts(ARRAY[2], 2, true) ==> TYPES integer ==> NO ROWS
SELECT generate_series(1, 3, 0.75) ==> TYPES numeric ==> 1 ==> 1.75 ==> 2.50
SELECT generate_series(3, 3) ==> TYPES integer ==> 3
SELECT generate_series(3, 3, -2) ==> TYPES integer ==> 3
SELECT generate_series(3, -1, 0) ==> ERROR 22023
SELECT generate_series(NULL, -1, 2) ==> TYPES integer ==> NO ROWS
SELECT generate_series(NULL, -1, -2) ==> TYPES integer ==> NO ROWS
SELECT generate_series(1::int8, 3, 2) ==> TYPES bigint ==> 1 ==> 3
SELECT generate_series(1::int8, -1) ==> TYPES bigint ==> NO ROWS
SELECT generate_series(1::int8, -1, 2) ==> TYPES bigint ==> NO ROWS
SELECT generate_series(1::int8, -1, 0) ==> ERROR 22023
SELECT generate_series(0.5, 3, -2) ==> TYPES numeric ==> NO ROWS
SELECT generate_series(0.5, -1) ==> TYPES numeric ==> NO ROWS
SELECT generate_series(0.5, -1, -2) ==> TYPES numeric ==> 0.5
SELECT generate_series(0.5, -1, 0) ==> ERROR 22023
SELECT generate_series(2147483646, 2147483647) ==> TYPES integer ==> 2147483646 ==> 2147483647
SELECT generate_series(9223372036854775806, 9223372036854775807) ==> TYPES bigint ==> 9223372036854775806 ==> 9223372036854775807
SELECT generate_series(-9223372036854775807, -9223372036854775808, -1) ==> TYPES bigint ==> -9223372036854775807 ==> -9223372036854775808
SELECT generate_series('NaN'::numeric, 1) ==> ERROR 22023
SELECT generate_series(1, 'Infinity'::numeric) ==> ERROR 22023
SELECT generate_series(1::float8, 2) ==> ERROR 42883
SET TIME ZONE 'Europe/Berlin'
SELECT generate_series(timestamp '2024-01-31', '2024-04-01', '1 month') ==> TYPES timestamp without time zone ==> 2024-01-31 00:00:00 ==> 2024-02-29 00:00:00 ==> 2024-03-29 00:00:00
SELECT generate_series(timestamp '2024-01-31', '2024-04-01', '30 days') ==> TYPES timestamp without time zone ==> 2024-01-31 00:00:00 ==> 2024-03-01 00:00:00 ==> 2024-03-31 00:00:00
SELECT generate_series(timestamp '2024-01-31', '2024-04-01', '720 hours') ==> TYPES timestamp without time zone ==> 2024-01-31 00:00:00 ==> 2024-03-01 00:00:00 ==> 2024-03-31 00:00:00
SELECT generate_series(timestamp '2024-01-31', '2024-04-01', '-1 day') ==> TYPES timestamp without time zone ==> NO ROWS
SELECT generate_series(timestamp '2024-01-31', '2024-04-01', '0') ==> ERROR 22023
SELECT generate_series(timestamptz '2024-01-31', '2024-04-01', '1 month') ==> TYPES timestamp with time zone ==> 2024-01-31 00:00:00+01 ==> 2024-02-29 00:00:00+01 ==> 2024-03-29 00:00:00+01
SELECT generate_series(timestamptz '2024-01-31', '2024-04-01', '30 days') ==> TYPES timestamp with time zone ==> 2024-01-31 00:00:00+01 ==> 2024-03-01 00:00:00+01 ==> 2024-03-31 00:00:00+01
SELECT generate_series(timestamptz '2024-01-31', '2024-04-01', '720 hours') ==> TYPES timestamp with time zone ==> 2024-01-31 00:00:00+01 ==> 2024-03-01 00:00:00+01 ==> 2024-03-31 00:00:00+01
SELECT generate_series(timestamptz '2024-01-31', '2024-04-01', '-1 day') ==> TYPES timestamp with time zone ==> NO ROWS
SELECT generate_series(timestamptz '2024-01-31', '2024-04-01', '0') ==> ERROR 22023
SELECT generate_series(date '2024-01-31', '2024-04-01', '1 month') ==> TYPES timestamp with time zone ==> 2024-01-31 00:00:00+01 ==> 2024-02-29 00:00:00+01 ==> 2024-03-29 00:00:00+01
SELECT generate_series(date '2024-01-31', '2024-04-01', '720 hours') ==> TYPES timestamp with time zone ==> 2024-01-31 00:00:00+01 ==> 2024-03-01 00:00:00+01 ==> 2024-03-31 00:00:00+01
SELECT generate_series(date '2024-01-31', '2024-04-01', '-1 day') ==> TYPES timestamp with time zone ==> NO ROWS
SELECT generate_series(date '2024-01-31', '2024-04-01', '0') ==> ERROR 22023
SELECT generate_series(timestamp '2024-10-27 04:00', '2024-10-27 01:00', '-1 hour') ==> TYPES timestamp without time zone ==> 2024-10-27 04:00:00 ==> 2024-10-27 03:00:00 ==> 2024-10-27 02:00:00 ==> 2024-10-27 01:00:00
SELECT generate_series(timestamptz '2024-10-27 04:00', '2024-10-27 01:00', '-1 hour') ==> TYPES timestamp with time zone ==> 2024-10-27 04:00:00+01 ==> 2024-10-27 03:00:00+01 ==> 2024-10-27 02:00:00+01 ==> 2024-10-27 02:00:00+02 ==> 2024-10-27 01:00:00+02
-- Subscripts of a second dimension, and malformed literals
SELECT (ARRAY[1, 2, 3])[2:3][1:1] ==> TYPES integer[] ==> {}
SELECT (ARRAY[1, 2, 3])[2:3][1] ==> TYPES integer[] ==> {}
SELECT (ARRAY[1, 2, 3])[2][1] ==> TYPES integer ==> NULL
SELECT ((ARRAY[1, 2, 3])[2:3])[1] ==> TYPES integer ==> 2
SELECT '{x}y}'::text[] ==> ERROR 22P02
SELECT '{x{y}'::text[] ==> ERROR 22P02
SELECT '{x"y"}'::text[] ==> ERROR 22P02
SELECT '{"x"y}'::text[] ==> ERROR 22P02
SELECT '{"x}'::text[] ==> ERROR 22P02
SELECT '{x\}'::text[] ==> ERROR 22P02
SELECT '{ "x" , y\ , \null }'::text[] ==> TYPES text[] ==> {x,"y ","null"}

-- Bounds in the text form, and the modifiers of items.
SELECT a, a[0], array_lower(a, 1) FROM (VALUES ('[0:1]={7,8}'::int[])) v(a) ==> TYPES integer[], integer, integer ==> [0:1]={7,8}|7|0
SELECT '[0:2]={7,8}'::int[] ==> ERROR 22P02
SELECT '[2:1]={}'::int[] ==> ERROR 2202E
SELECT '{1.25,NULL}'::numeric(3,1)[], '{abc,d}'::varchar(2)[], '{abc,d}'::char(2)[], '{12:00:00.5}'::time(0)[] ==> TYPES numeric[], character varying[], character[], time without time zone[] ==> {1.3,NULL}|{ab,d}|{ab,"d "}|{12:00:01}
SELECT '{100}'::numeric(3,1)[] ==> ERROR 22003
