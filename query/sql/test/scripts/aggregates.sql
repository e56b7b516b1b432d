-- SPDX-License-Identifier: Apache-2.0
-- General, statistical and ordered-set aggregates.
SELECT var_pop(v::int2) FROM (VALUES (32767), (32767), (-32768)) t(v) ==> TYPES numeric ==> 954408050.00000000
SELECT var_pop(v::int4) FROM (VALUES (5)) t(v) ==> TYPES numeric ==> 0
SELECT var_pop(v::int4) FROM (VALUES (32767), (32767), (-32768)) t(v) ==> TYPES numeric ==> 954408050.00000000
SELECT var_pop(v::int8) FROM (VALUES (NULL)) t(v) ==> TYPES numeric ==> NULL
SELECT var_pop(v::numeric) FROM (VALUES (1), (2), (2), (NULL), (7), (7), (40)) t(v) ==> TYPES numeric ==> 187.8055555555555556
SELECT var_samp(v::int8) FROM (VALUES (NULL)) t(v) ==> TYPES numeric ==> NULL
SELECT var_samp(v::numeric) FROM (VALUES (0.1), (0.25), (-3.125)) t(v) ==> TYPES numeric ==> 3.6356250000000000
SELECT variance(v::int4) FROM (VALUES (NULL)) t(v) ==> TYPES numeric ==> NULL
SELECT variance(v::numeric) FROM (VALUES (5)) t(v) ==> TYPES numeric ==> NULL
SELECT stddev_pop(v::int2) FROM (VALUES (NULL)) t(v) ==> TYPES numeric ==> NULL
SELECT stddev_pop(v::int2) FROM (VALUES (0.1), (0.25), (-3.125)) t(v) ==> TYPES numeric ==> 1.4142135623730950
SELECT stddev_pop(v::float4) FROM (VALUES (3), (3)) t(v) ==> TYPES double precision ==> 0
SELECT stddev_pop(v::float4) FROM (VALUES (0.1), (0.25), (-3.125)) t(v) ==> TYPES double precision ==> 1.5568397480210496
SELECT stddev_samp(v::float8) FROM (VALUES (1), (2), (2), (NULL), (7), (7), (40)) t(v) ==> TYPES double precision ==> 15.012217246851534
SELECT stddev(v::int4) FROM (VALUES (5)) t(v) ==> TYPES numeric ==> NULL
SELECT stddev(v::int4) FROM (VALUES (NULL)) t(v) ==> TYPES numeric ==> NULL
SELECT stddev(v::float4) FROM (VALUES (NULL)) t(v) ==> TYPES double precision ==> NULL
SELECT sum(v::int8) FROM (VALUES (3), (3)) t(v) ==> TYPES numeric ==> 6
SELECT avg(v::int4) FROM (VALUES (5)) t(v) ==> TYPES numeric ==> 5.0000000000000000
SELECT avg(v::int4) FROM (VALUES (0.1), (0.25), (-3.125)) t(v) ==> TYPES numeric ==> -1.00000000000000000000
SELECT max(v::int8) FROM (VALUES (32767), (32767), (-32768)) t(v) ==> TYPES bigint ==> 32767
SELECT count(v::int2) FROM (VALUES (32767), (32767), (-32768)) t(v) ==> TYPES bigint ==> 3
SELECT count(v::int4) FROM (VALUES (5)) t(v) ==> TYPES bigint ==> 1
SELECT count(v::int8) FROM (VALUES (5)) t(v) ==> TYPES bigint ==> 1
SELECT var_pop(v::float8) FROM (VALUES ('Infinity')) t(v) ==> TYPES double precision ==> NaN
SELECT var_pop(v::float8) FROM (VALUES ('1e308'), ('1e308')) t(v) ==> ERROR 22003
SELECT var_samp(v::numeric) FROM (VALUES ('Infinity'), ('-Infinity')) t(v) ==> TYPES numeric ==> NaN
SELECT var_samp(v::numeric) FROM (VALUES ('Infinity')) t(v) ==> TYPES numeric ==> NULL
SELECT var_samp(v::float8) FROM (VALUES ('1'), ('NaN')) t(v) ==> TYPES double precision ==> NaN
SELECT var_samp(v::float8) FROM (VALUES ('1e200'), ('-1e200')) t(v) ==> ERROR 22003
SELECT variance(v::numeric) FROM (VALUES ('1e200'), ('-1e200')) t(v) ==> TYPES numeric ==> 20000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000
SELECT variance(v::numeric) FROM (VALUES ('-0')) t(v) ==> TYPES numeric ==> NULL
SELECT variance(v::float8) FROM (VALUES ('-0')) t(v) ==> TYPES double precision ==> NULL
SELECT stddev_pop(v::numeric) FROM (VALUES ('1'), ('NaN')) t(v) ==> TYPES numeric ==> NaN
SELECT stddev_pop(v::numeric) FROM (VALUES ('1e308'), ('1e308')) t(v) ==> TYPES numeric ==> 0
SELECT stddev_pop(v::numeric) FROM (VALUES ('1000000004'), ('1000000007'), ('1000000013')) t(v) ==> TYPES numeric ==> 3.7416573867739414
SELECT stddev_pop(v::float8) FROM (VALUES ('1'), ('NaN')) t(v) ==> TYPES double precision ==> NaN
SELECT stddev_samp(v::numeric) FROM (VALUES ('1e308'), ('1e308')) t(v) ==> TYPES numeric ==> 0
SELECT stddev_samp(v::float8) FROM (VALUES ('Infinity')) t(v) ==> TYPES double precision ==> NULL
SELECT stddev(v::numeric) FROM (VALUES ('Infinity'), ('-Infinity')) t(v) ==> TYPES numeric ==> NaN
SELECT stddev(v::float8) FROM (VALUES ('1e200'), ('-1e200')) t(v) ==> ERROR 22003
SELECT sum(v::numeric) FROM (VALUES ('1e200'), ('-1e200')) t(v) ==> TYPES numeric ==> 0
SELECT sum(v::float8) FROM (VALUES ('Infinity'), ('1')) t(v) ==> TYPES double precision ==> Infinity
SELECT avg(v::numeric) FROM (VALUES ('-0')) t(v) ==> TYPES numeric ==> 0.00000000000000000000
SELECT min(v::float8) FROM (VALUES ('Infinity'), ('-Infinity')) t(v) ==> TYPES double precision ==> -Infinity
SELECT max(v::float8) FROM (VALUES ('Infinity'), ('-Infinity')) t(v) ==> TYPES double precision ==> Infinity
SELECT count(v::numeric) FROM (VALUES ('1'), ('NaN')) t(v) ==> TYPES bigint ==> 2
SELECT count(v::float8) FROM (VALUES ('1e308'), ('1e308')) t(v) ==> TYPES bigint ==> 2
SELECT var_pop(v) FROM (VALUES (9223372036854775807), (9223372036854775807), (-9223372036854775808), (9223372036854775806)) t(v) ==> TYPES numeric ==> 63802943797675961890159366856601763841
SELECT var_samp(v) FROM (VALUES (9223372036854775807), (9223372036854775807), (-9223372036854775808), (9223372036854775806)) t(v) ==> TYPES numeric ==> 85070591730234615853545822475469018454
SELECT variance(v) FROM (VALUES (9223372036854775807), (9223372036854775807), (-9223372036854775808), (9223372036854775806)) t(v) ==> TYPES numeric ==> 85070591730234615853545822475469018454
SELECT stddev_pop(v) FROM (VALUES (9223372036854775807), (9223372036854775807), (-9223372036854775808), (9223372036854775806)) t(v) ==> TYPES numeric ==> 7987674492471257550
SELECT stddev_samp(v) FROM (VALUES (9223372036854775807), (9223372036854775807), (-9223372036854775808), (9223372036854775806)) t(v) ==> TYPES numeric ==> 9223372036854775807
SELECT stddev(v) FROM (VALUES (9223372036854775807), (9223372036854775807), (-9223372036854775808), (9223372036854775806)) t(v) ==> TYPES numeric ==> 9223372036854775807
SELECT sum(v) FROM (VALUES (9223372036854775807), (9223372036854775807), (-9223372036854775808), (9223372036854775806)) t(v) ==> TYPES numeric ==> 18446744073709551612
SELECT avg(v) FROM (VALUES (9223372036854775807), (9223372036854775807), (-9223372036854775808), (9223372036854775806)) t(v) ==> TYPES numeric ==> 4611686018427387903
SELECT min(v) FROM (VALUES (9223372036854775807), (9223372036854775807), (-9223372036854775808), (9223372036854775806)) t(v) ==> TYPES bigint ==> -9223372036854775808
SELECT max(v) FROM (VALUES (9223372036854775807), (9223372036854775807), (-9223372036854775808), (9223372036854775806)) t(v) ==> TYPES bigint ==> 9223372036854775807
SELECT count(v) FROM (VALUES (9223372036854775807), (9223372036854775807), (-9223372036854775808), (9223372036854775806)) t(v) ==> TYPES bigint ==> 4
SELECT sum(v::interval) FROM (VALUES ('1 mon'), ('1 day 01:00'), ('-2 hours')) t(v) ==> TYPES interval ==> 1 mon 1 day -01:00:00
SELECT avg(v::interval) FROM (VALUES ('1 mon'), ('1 day 01:00'), ('-2 hours')) t(v) ==> TYPES interval ==> 10 days 07:40:00
SELECT min(v::interval) FROM (VALUES ('1 mon'), ('1 day 01:00'), ('-2 hours')) t(v) ==> TYPES interval ==> -02:00:00
SELECT max(v::interval) FROM (VALUES ('1 mon'), ('1 day 01:00'), ('-2 hours')) t(v) ==> TYPES interval ==> 1 mon
SELECT min(v::text) FROM (VALUES ('2024-01-02'), (NULL), ('2023-01-02')) t(v) ==> TYPES text ==> 2023-01-02
SELECT min(v::varchar) FROM (VALUES ('2024-01-02'), (NULL), ('2023-01-02')) t(v) ==> TYPES text ==> 2023-01-02
SELECT min(v::date) FROM (VALUES ('2024-01-02'), (NULL), ('2023-01-02')) t(v) ==> TYPES date ==> 2023-01-02
SELECT min(v::timestamptz) FROM (VALUES ('2024-01-02'), (NULL), ('2023-01-02')) t(v) ==> TYPES timestamp with time zone ==> 2023-01-02 00:00:00+00
SELECT max(v::text) FROM (VALUES ('2024-01-02'), (NULL), ('2023-01-02')) t(v) ==> TYPES text ==> 2024-01-02
SELECT max(v::varchar) FROM (VALUES ('2024-01-02'), (NULL), ('2023-01-02')) t(v) ==> TYPES text ==> 2024-01-02
SELECT max(v::date) FROM (VALUES ('2024-01-02'), (NULL), ('2023-01-02')) t(v) ==> TYPES date ==> 2024-01-02
SELECT max(v::timestamptz) FROM (VALUES ('2024-01-02'), (NULL), ('2023-01-02')) t(v) ==> TYPES timestamp with time zone ==> 2024-01-02 00:00:00+00
SELECT array_agg(v::text) FROM (VALUES ('2024-01-02'), (NULL), ('2023-01-02')) t(v) ==> TYPES text[] ==> {2024-01-02,NULL,2023-01-02}
SELECT array_agg(v::varchar) FROM (VALUES ('2024-01-02'), (NULL), ('2023-01-02')) t(v) ==> TYPES character varying[] ==> {2024-01-02,NULL,2023-01-02}
SELECT array_agg(v::date) FROM (VALUES ('2024-01-02'), (NULL), ('2023-01-02')) t(v) ==> TYPES date[] ==> {2024-01-02,NULL,2023-01-02}
SELECT array_agg(v::timestamptz) FROM (VALUES ('2024-01-02'), (NULL), ('2023-01-02')) t(v) ==> TYPES timestamp with time zone[] ==> {"2024-01-02 00:00:00+00",NULL,"2023-01-02 00:00:00+00"}
SELECT sum(v::text) FROM (VALUES ('2024-01-02'), (NULL), ('2023-01-02')) t(v) ==> ERROR 42883
SELECT sum(v::varchar) FROM (VALUES ('2024-01-02'), (NULL), ('2023-01-02')) t(v) ==> ERROR 42883
SELECT sum(v::date) FROM (VALUES ('2024-01-02'), (NULL), ('2023-01-02')) t(v) ==> ERROR 42883
SELECT sum(v::timestamptz) FROM (VALUES ('2024-01-02'), (NULL), ('2023-01-02')) t(v) ==> ERROR 42883
SELECT bool_and(v::bool) FROM (VALUES (true), (NULL)) t(v) ==> TYPES boolean ==> t
SELECT bool_and(v::bool) FROM (VALUES (true), (false)) t(v) ==> TYPES boolean ==> f
SELECT bool_and(v::bool) FROM (VALUES (NULL)) t(v) ==> TYPES boolean ==> NULL
SELECT bool_or(v::bool) FROM (VALUES (true), (NULL)) t(v) ==> TYPES boolean ==> t
SELECT bool_or(v::bool) FROM (VALUES (true), (false)) t(v) ==> TYPES boolean ==> t
SELECT bool_or(v::bool) FROM (VALUES (NULL)) t(v) ==> TYPES boolean ==> NULL
SELECT every(v::bool) FROM (VALUES (true), (NULL)) t(v) ==> TYPES boolean ==> t
SELECT every(v::bool) FROM (VALUES (true), (false)) t(v) ==> TYPES boolean ==> f
SELECT every(v::bool) FROM (VALUES (NULL)) t(v) ==> TYPES boolean ==> NULL
SELECT bit_and(v::int2) FROM (VALUES (1), (2), (2), (NULL), (7), (7), (40)) t(v) ==> TYPES smallint ==> 0
SELECT bit_and(v::int2) FROM (VALUES (0.1), (0.25), (-3.125)) t(v) ==> TYPES smallint ==> 0
SELECT bit_and(v::int2) FROM (VALUES (32767), (32767), (-32768)) t(v) ==> TYPES smallint ==> 0
SELECT bit_and(v::int8) FROM (VALUES (1), (2), (2), (NULL), (7), (7), (40)) t(v) ==> TYPES bigint ==> 0
SELECT bit_and(v::int8) FROM (VALUES (NULL)) t(v) ==> TYPES bigint ==> NULL
SELECT bit_and(v::int8) FROM (VALUES (3), (3)) t(v) ==> TYPES bigint ==> 3
SELECT bit_and(v::int8) FROM (VALUES (0.1), (0.25), (-3.125)) t(v) ==> TYPES bigint ==> 0
SELECT bit_and(v::int8) FROM (VALUES (32767), (32767), (-32768)) t(v) ==> TYPES bigint ==> 0
SELECT bit_or(v::int2) FROM (VALUES (1), (2), (2), (NULL), (7), (7), (40)) t(v) ==> TYPES smallint ==> 47
SELECT bit_or(v::int2) FROM (VALUES (NULL)) t(v) ==> TYPES smallint ==> NULL
SELECT bit_or(v::int2) FROM (VALUES (32767), (32767), (-32768)) t(v) ==> TYPES smallint ==> -1
SELECT bit_or(v::int8) FROM (VALUES (1), (2), (2), (NULL), (7), (7), (40)) t(v) ==> TYPES bigint ==> 47
SELECT bit_or(v::int8) FROM (VALUES (5)) t(v) ==> TYPES bigint ==> 5
SELECT bit_or(v::int8) FROM (VALUES (3), (3)) t(v) ==> TYPES bigint ==> 3
SELECT bit_or(v::int8) FROM (VALUES (0.1), (0.25), (-3.125)) t(v) ==> TYPES bigint ==> -3
SELECT bit_or(v::int8) FROM (VALUES (32767), (32767), (-32768)) t(v) ==> TYPES bigint ==> -1
SELECT bit_xor(v::int2) FROM (VALUES (1), (2), (2), (NULL), (7), (7), (40)) t(v) ==> TYPES smallint ==> 41
SELECT bit_xor(v::int2) FROM (VALUES (3), (3)) t(v) ==> TYPES smallint ==> 0
SELECT bit_xor(v::int2) FROM (VALUES (32767), (32767), (-32768)) t(v) ==> TYPES smallint ==> -32768
SELECT bit_xor(v::int8) FROM (VALUES (1), (2), (2), (NULL), (7), (7), (40)) t(v) ==> TYPES bigint ==> 41
SELECT bit_xor(v::int8) FROM (VALUES (5)) t(v) ==> TYPES bigint ==> 5
SELECT bit_xor(v::int8) FROM (VALUES (NULL)) t(v) ==> TYPES bigint ==> NULL
SELECT bit_xor(v::int8) FROM (VALUES (0.1), (0.25), (-3.125)) t(v) ==> TYPES bigint ==> -3
SELECT bit_xor(v::int8) FROM (VALUES (32767), (32767), (-32768)) t(v) ==> TYPES bigint ==> -32768
SELECT string_agg(v, ',' ORDER BY v DESC) FROM (VALUES ('a'), (NULL), (''), ('b'), ('a')) t(v) ==> TYPES text ==> b,a,a,
SELECT string_agg(v, ',' ORDER BY v ) FROM (VALUES ('a'), (NULL), (''), ('b'), ('a')) t(v) ==> TYPES text ==> ,a,a,b
SELECT string_agg(v, NULL ORDER BY v DESC) FROM (VALUES ('a'), (NULL), (''), ('b'), ('a')) t(v) ==> TYPES text ==> baa
SELECT string_agg(v, NULL ORDER BY v ) FROM (VALUES ('a'), (NULL), (''), ('b'), ('a')) t(v) ==> TYPES text ==> aab
SELECT string_agg(v, v ORDER BY v DESC) FROM (VALUES ('a'), (NULL), (''), ('b'), ('a')) t(v) ==> TYPES text ==> baaaa
SELECT string_agg(v, v ORDER BY v ) FROM (VALUES ('a'), (NULL), (''), ('b'), ('a')) t(v) ==> TYPES text ==> aaaabb
SELECT string_agg(DISTINCT v, ',' ORDER BY v DESC) FROM (VALUES ('a'), (NULL), (''), ('b'), ('a')) t(v) ==> TYPES text ==> b,a,
SELECT string_agg(DISTINCT v, ',' ORDER BY v ) FROM (VALUES ('a'), (NULL), (''), ('b'), ('a')) t(v) ==> TYPES text ==> ,a,b
SELECT string_agg(DISTINCT v, NULL ORDER BY v DESC) FROM (VALUES ('a'), (NULL), (''), ('b'), ('a')) t(v) ==> TYPES text ==> ba
SELECT string_agg(DISTINCT v, NULL ORDER BY v ) FROM (VALUES ('a'), (NULL), (''), ('b'), ('a')) t(v) ==> TYPES text ==> ab
SELECT string_agg(DISTINCT v, v ORDER BY v DESC) FROM (VALUES ('a'), (NULL), (''), ('b'), ('a')) t(v) ==> TYPES text ==> baa
SELECT string_agg(DISTINCT v, v ORDER BY v ) FROM (VALUES ('a'), (NULL), (''), ('b'), ('a')) t(v) ==> TYPES text ==> aabb
SELECT regr_count(y::float8, x::float8) FROM (VALUES (1, 1), (1, 2)) t(y, x) ==> TYPES bigint ==> 2
SELECT regr_avgy(y::float8, x::float8) FROM (VALUES ('NaN'::float8, 1), (1, 2)) t(y, x) ==> TYPES double precision ==> NaN
SELECT regr_avgy(y::float8, x::float8) FROM (VALUES (1, 1), (2, 'Infinity'::float8)) t(y, x) ==> TYPES double precision ==> 1.5
SELECT regr_sxx(y::float8, x::float8) FROM (VALUES (1, NULL)) t(y, x) ==> TYPES double precision ==> NULL
SELECT regr_sxx(y::float8, x::float8) FROM (VALUES (1, 1), (1, 2)) t(y, x) ==> TYPES double precision ==> 0.5
SELECT regr_syy(y::float8, x::float8) FROM (VALUES (1, 1)) t(y, x) ==> TYPES double precision ==> 0
SELECT regr_syy(y::float8, x::float8) FROM (VALUES (1, 1), (1, 2)) t(y, x) ==> TYPES double precision ==> 0
SELECT regr_syy(y::float8, x::float8) FROM (VALUES ('NaN'::float8, 1), (1, 2)) t(y, x) ==> TYPES double precision ==> NaN
SELECT covar_pop(y::float8, x::float8) FROM (VALUES (1.1, 2), (2.3, 4.7), (NULL, 1), (7.9, -3), (0.3, 0.1)) t(y, x) ==> TYPES double precision ==> -5.42
SELECT covar_pop(y::float8, x::float8) FROM (VALUES (1, 1)) t(y, x) ==> TYPES double precision ==> 0
SELECT covar_pop(y::float8, x::float8) FROM (VALUES (1, 1), (2, 1)) t(y, x) ==> TYPES double precision ==> 0
SELECT covar_pop(y::float8, x::float8) FROM (VALUES (1, 1), (1, 2)) t(y, x) ==> TYPES double precision ==> 0
SELECT covar_pop(y::float8, x::float8) FROM (VALUES (1, 1), (2, 'Infinity'::float8)) t(y, x) ==> TYPES double precision ==> NaN
SELECT regr_slope(y::float8, x::float8) FROM (VALUES (1.1, 2), (2.3, 4.7), (NULL, 1), (7.9, -3), (0.3, 0.1)) t(y, x) ==> TYPES double precision ==> -0.6884725309622103
SELECT regr_slope(y::float8, x::float8) FROM (VALUES (1, 1), (2, 1)) t(y, x) ==> TYPES double precision ==> NULL
SELECT regr_slope(y::float8, x::float8) FROM (VALUES (1, 1), (1, 2)) t(y, x) ==> TYPES double precision ==> 0
SELECT regr_slope(y::float8, x::float8) FROM (VALUES ('NaN'::float8, 1), (1, 2)) t(y, x) ==> TYPES double precision ==> NaN
SELECT regr_intercept(y::float8, x::float8) FROM (VALUES (1, 1)) t(y, x) ==> TYPES double precision ==> NULL
SELECT regr_intercept(y::float8, x::float8) FROM (VALUES (1, 1), (2, 'Infinity'::float8)) t(y, x) ==> TYPES double precision ==> NaN
SELECT regr_r2(y::float8, x::float8) FROM (VALUES (1.1, 2), (2.3, 4.7), (NULL, 1), (7.9, -3), (0.3, 0.1)) t(y, x) ==> TYPES double precision ==> 0.4221177735085044
SELECT regr_r2(y::float8, x::float8) FROM (VALUES (1, 1)) t(y, x) ==> TYPES double precision ==> NULL
SELECT regr_r2(y::float8, x::float8) FROM (VALUES (1, 1), (1, 2)) t(y, x) ==> TYPES double precision ==> 1
SELECT regr_r2(y::float8, x::float8) FROM (VALUES ('NaN'::float8, 1), (1, 2)) t(y, x) ==> TYPES double precision ==> NaN
SELECT corr(y::float8, x::float8) FROM (VALUES ('NaN'::float8, 1), (1, 2)) t(y, x) ==> TYPES double precision ==> NaN
SELECT percentile_cont(0) WITHIN GROUP (ORDER BY v::float4 DESC) FROM (VALUES (0.1), (0.25), (-3.125)) t(v) ==> TYPES double precision ==> 0.25
SELECT percentile_cont(0.25) WITHIN GROUP (ORDER BY v::float4) FROM (VALUES (1), (2), (2), (NULL), (7), (7), (40)) t(v) ==> TYPES double precision ==> 2
SELECT percentile_cont(0.25) WITHIN GROUP (ORDER BY v::numeric) FROM (VALUES (5)) t(v) ==> TYPES double precision ==> 5
SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY v::int4) FROM (VALUES (5)) t(v) ==> TYPES double precision ==> 5
SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY v::numeric) FROM (VALUES (32767), (32767), (-32768)) t(v) ==> TYPES double precision ==> 32767
SELECT percentile_cont(0.9) WITHIN GROUP (ORDER BY v::float4 DESC) FROM (VALUES (0.1), (0.25), (-3.125)) t(v) ==> TYPES double precision ==> -2.479999999701977
SELECT percentile_cont(0.9) WITHIN GROUP (ORDER BY v::numeric) FROM (VALUES (1), (2), (2), (NULL), (7), (7), (40)) t(v) ==> TYPES double precision ==> 23.5
SELECT percentile_cont(0.9) WITHIN GROUP (ORDER BY v::numeric DESC) FROM (VALUES (NULL)) t(v) ==> TYPES double precision ==> NULL
SELECT percentile_cont(1) WITHIN GROUP (ORDER BY v::numeric) FROM (VALUES (5)) t(v) ==> TYPES double precision ==> 5
SELECT percentile_cont(1.5) WITHIN GROUP (ORDER BY v::int4 DESC) FROM (VALUES (0.1), (0.25), (-3.125)) t(v) ==> ERROR 22003
SELECT percentile_cont(1.5) WITHIN GROUP (ORDER BY v::numeric DESC) FROM (VALUES (0.1), (0.25), (-3.125)) t(v) ==> ERROR 22003
SELECT percentile_cont(ARRAY[0.75, NULL, 0.1]) WITHIN GROUP (ORDER BY v::int4 DESC) FROM (VALUES (NULL)) t(v) ==> TYPES double precision[] ==> NULL
SELECT percentile_cont(ARRAY[0.75, NULL, 0.1]) WITHIN GROUP (ORDER BY v::int4 DESC) FROM (VALUES (32767), (32767), (-32768)) t(v) ==> TYPES double precision[] ==> {-0.5,NULL,32767}
SELECT percentile_cont('{}'::float8[]) WITHIN GROUP (ORDER BY v::int4) FROM (VALUES (32767), (32767), (-32768)) t(v) ==> TYPES double precision[] ==> {}
SELECT percentile_cont('{}'::float8[]) WITHIN GROUP (ORDER BY v::int4 DESC) FROM (VALUES (NULL)) t(v) ==> TYPES double precision[] ==> NULL
SELECT percentile_cont('{}'::float8[]) WITHIN GROUP (ORDER BY v::float4 DESC) FROM (VALUES (1), (2), (2), (NULL), (7), (7), (40)) t(v) ==> TYPES double precision[] ==> {}
SELECT percentile_cont('{}'::float8[]) WITHIN GROUP (ORDER BY v::numeric) FROM (VALUES (5)) t(v) ==> TYPES double precision[] ==> {}
SELECT percentile_disc(0.25) WITHIN GROUP (ORDER BY v::int4) FROM (VALUES (3), (3)) t(v) ==> TYPES integer ==> 3
SELECT percentile_disc(0.25) WITHIN GROUP (ORDER BY v::float4 DESC) FROM (VALUES (0.1), (0.25), (-3.125)) t(v) ==> TYPES real ==> 0.25
SELECT percentile_disc(0.9) WITHIN GROUP (ORDER BY v::numeric DESC) FROM (VALUES (3), (3)) t(v) ==> TYPES numeric ==> 3
SELECT percentile_disc(1) WITHIN GROUP (ORDER BY v::int4 DESC) FROM (VALUES (32767), (32767), (-32768)) t(v) ==> TYPES integer ==> -32768
SELECT percentile_disc(1.5) WITHIN GROUP (ORDER BY v::numeric) FROM (VALUES (3), (3)) t(v) ==> ERROR 22003
SELECT percentile_disc(NULL::float8) WITHIN GROUP (ORDER BY v::numeric) FROM (VALUES (5)) t(v) ==> TYPES numeric ==> NULL
SELECT percentile_disc(ARRAY[0.75, NULL, 0.1]) WITHIN GROUP (ORDER BY v::int4) FROM (VALUES (3), (3)) t(v) ==> TYPES integer[] ==> {3,NULL,3}
SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY v::float8) FROM (VALUES ('1'), ('NaN')) t(v) ==> TYPES double precision ==> NaN
SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY v::float8) FROM (VALUES ('1e308'), ('1e308')) t(v) ==> TYPES double precision ==> 1e+308
SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY v::float8) FROM (VALUES ('1000000004'), ('1000000007'), ('1000000013')) t(v) ==> TYPES double precision ==> 1000000007
SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY v::float8) FROM (VALUES ('-0')) t(v) ==> TYPES double precision ==> -0
SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY v::float8 DESC) FROM (VALUES ('Infinity'), ('1')) t(v) ==> TYPES double precision ==> NaN
SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY v::float8 DESC) FROM (VALUES ('Infinity'), ('-Infinity')) t(v) ==> TYPES double precision ==> NaN
SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY v::float8 DESC) FROM (VALUES ('Infinity')) t(v) ==> TYPES double precision ==> Infinity
SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY v::float8 DESC) FROM (VALUES ('1e308'), ('1e308')) t(v) ==> TYPES double precision ==> 1e+308
SELECT percentile_disc(1) WITHIN GROUP (ORDER BY v::float8) FROM (VALUES ('1'), ('NaN')) t(v) ==> TYPES double precision ==> NaN
SELECT percentile_disc(1) WITHIN GROUP (ORDER BY v::float8) FROM (VALUES ('Infinity'), ('1')) t(v) ==> TYPES double precision ==> Infinity
SELECT percentile_disc(1) WITHIN GROUP (ORDER BY v::float8) FROM (VALUES ('Infinity'), ('-Infinity')) t(v) ==> TYPES double precision ==> Infinity
SELECT percentile_disc(1) WITHIN GROUP (ORDER BY v::float8) FROM (VALUES ('1000000004'), ('1000000007'), ('1000000013')) t(v) ==> TYPES double precision ==> 1000000013
SELECT percentile_disc(1) WITHIN GROUP (ORDER BY v::float8 DESC) FROM (VALUES ('1000000004'), ('1000000007'), ('1000000013')) t(v) ==> TYPES double precision ==> 1000000004
SELECT percentile_cont(0) WITHIN GROUP (ORDER BY v::float8) FROM (VALUES ('1'), ('NaN')) t(v) ==> TYPES double precision ==> 1
SELECT percentile_cont(0) WITHIN GROUP (ORDER BY v::float8) FROM (VALUES ('Infinity'), ('1')) t(v) ==> TYPES double precision ==> 1
SELECT percentile_cont(0) WITHIN GROUP (ORDER BY v::float8) FROM (VALUES ('Infinity'), ('-Infinity')) t(v) ==> TYPES double precision ==> -Infinity
SELECT percentile_cont(0) WITHIN GROUP (ORDER BY v::float8) FROM (VALUES ('1000000004'), ('1000000007'), ('1000000013')) t(v) ==> TYPES double precision ==> 1000000004
SELECT percentile_cont(0) WITHIN GROUP (ORDER BY v::float8 DESC) FROM (VALUES ('Infinity'), ('1')) t(v) ==> TYPES double precision ==> Infinity
SELECT mode() WITHIN GROUP (ORDER BY v::float8) FROM (VALUES ('1'), ('NaN')) t(v) ==> TYPES double precision ==> 1
SELECT mode() WITHIN GROUP (ORDER BY v::float8) FROM (VALUES ('1e308'), ('1e308')) t(v) ==> TYPES double precision ==> 1e+308
SELECT mode() WITHIN GROUP (ORDER BY v::float8 DESC) FROM (VALUES ('Infinity'), ('1')) t(v) ==> TYPES double precision ==> Infinity
SELECT mode() WITHIN GROUP (ORDER BY v::float8 DESC) FROM (VALUES ('Infinity'), ('-Infinity')) t(v) ==> TYPES double precision ==> Infinity
SELECT mode() WITHIN GROUP (ORDER BY v::float8 DESC) FROM (VALUES ('Infinity')) t(v) ==> TYPES double precision ==> Infinity
SELECT mode() WITHIN GROUP (ORDER BY v::float8 DESC) FROM (VALUES ('1e308'), ('1e308')) t(v) ==> TYPES double precision ==> 1e+308
SELECT percentile_cont(0.3) WITHIN GROUP (ORDER BY v::interval) FROM (VALUES ('1 mon'), ('1 day 01:00'), ('-2 hours'), ('1 min')) t(v) ==> TYPES interval ==> -00:11:06
SELECT percentile_cont(0.3) WITHIN GROUP (ORDER BY v::interval DESC) FROM (VALUES ('1 mon'), ('1 day 01:00'), ('-2 hours'), ('1 min')) t(v) ==> TYPES interval ==> 1 mon -27 days +22:30:00
SELECT percentile_cont(0.3) WITHIN GROUP (ORDER BY v::text) FROM (VALUES ('1 mon'), ('1 day 01:00'), ('-2 hours'), ('1 min')) t(v) ==> ERROR 42883
SELECT percentile_cont(0.3) WITHIN GROUP (ORDER BY v::text DESC) FROM (VALUES ('1 mon'), ('1 day 01:00'), ('-2 hours'), ('1 min')) t(v) ==> ERROR 42883
SELECT percentile_cont(ARRAY[0.5, 1]) WITHIN GROUP (ORDER BY v::interval) FROM (VALUES ('1 mon'), ('1 day 01:00'), ('-2 hours'), ('1 min')) t(v) ==> TYPES interval[] ==> {12:30:30,"1 mon"}
SELECT percentile_cont(ARRAY[0.5, 1]) WITHIN GROUP (ORDER BY v::interval DESC) FROM (VALUES ('1 mon'), ('1 day 01:00'), ('-2 hours'), ('1 min')) t(v) ==> TYPES interval[] ==> {"1 day -11:29:30",-02:00:00}
SELECT percentile_cont(ARRAY[0.5, 1]) WITHIN GROUP (ORDER BY v::text) FROM (VALUES ('1 mon'), ('1 day 01:00'), ('-2 hours'), ('1 min')) t(v) ==> ERROR 42883
SELECT percentile_cont(ARRAY[0.5, 1]) WITHIN GROUP (ORDER BY v::text DESC) FROM (VALUES ('1 mon'), ('1 day 01:00'), ('-2 hours'), ('1 min')) t(v) ==> ERROR 42883
SELECT percentile_disc(0.5) WITHIN GROUP (ORDER BY v::interval) FROM (VALUES ('1 mon'), ('1 day 01:00'), ('-2 hours'), ('1 min')) t(v) ==> TYPES interval ==> 00:01:00
SELECT percentile_disc(0.5) WITHIN GROUP (ORDER BY v::interval DESC) FROM (VALUES ('1 mon'), ('1 day 01:00'), ('-2 hours'), ('1 min')) t(v) ==> TYPES interval ==> 1 day 01:00:00
SELECT percentile_disc(0.5) WITHIN GROUP (ORDER BY v::text) FROM (VALUES ('1 mon'), ('1 day 01:00'), ('-2 hours'), ('1 min')) t(v) ==> TYPES text ==> 1 day 01:00
SELECT percentile_disc(0.5) WITHIN GROUP (ORDER BY v::text DESC) FROM (VALUES ('1 mon'), ('1 day 01:00'), ('-2 hours'), ('1 min')) t(v) ==> TYPES text ==> 1 min
SELECT mode() WITHIN GROUP (ORDER BY v::interval) FROM (VALUES ('1 mon'), ('1 day 01:00'), ('-2 hours'), ('1 min')) t(v) ==> TYPES interval ==> -02:00:00
SELECT mode() WITHIN GROUP (ORDER BY v::interval DESC) FROM (VALUES ('1 mon'), ('1 day 01:00'), ('-2 hours'), ('1 min')) t(v) ==> TYPES interval ==> 1 mon
SELECT mode() WITHIN GROUP (ORDER BY v::text) FROM (VALUES ('1 mon'), ('1 day 01:00'), ('-2 hours'), ('1 min')) t(v) ==> TYPES text ==> -2 hours
SELECT mode() WITHIN GROUP (ORDER BY v::text DESC) FROM (VALUES ('1 mon'), ('1 day 01:00'), ('-2 hours'), ('1 min')) t(v) ==> TYPES text ==> 1 mon
SELECT mode() WITHIN GROUP (ORDER BY v::int4) FROM (VALUES (1), (2), (2), (NULL), (7), (7), (40)) t(v) ==> TYPES integer ==> 2
SELECT mode() WITHIN GROUP (ORDER BY v::int4) FROM (VALUES (5)) t(v) ==> TYPES integer ==> 5
SELECT mode() WITHIN GROUP (ORDER BY v::int4) FROM (VALUES (0.1), (0.25), (-3.125)) t(v) ==> TYPES integer ==> 0
SELECT mode() WITHIN GROUP (ORDER BY v::int4) FROM (VALUES (32767), (32767), (-32768)) t(v) ==> TYPES integer ==> 32767
SELECT mode() WITHIN GROUP (ORDER BY v::int4 DESC) FROM (VALUES (1), (2), (2), (NULL), (7), (7), (40)) t(v) ==> TYPES integer ==> 7
SELECT mode() WITHIN GROUP (ORDER BY v::int4 DESC) FROM (VALUES (5)) t(v) ==> TYPES integer ==> 5
SELECT mode() WITHIN GROUP (ORDER BY v::int4 DESC) FROM (VALUES (NULL)) t(v) ==> TYPES integer ==> NULL
SELECT mode() WITHIN GROUP (ORDER BY v::int4 DESC) FROM (VALUES (0.1), (0.25), (-3.125)) t(v) ==> TYPES integer ==> 0
SELECT mode() WITHIN GROUP (ORDER BY v::int4 DESC) FROM (VALUES (32767), (32767), (-32768)) t(v) ==> TYPES integer ==> 32767
SELECT mode() WITHIN GROUP (ORDER BY v::text) FROM (VALUES (1), (2), (2), (NULL), (7), (7), (40)) t(v) ==> TYPES text ==> 2
SELECT mode() WITHIN GROUP (ORDER BY v::text) FROM (VALUES (3), (3)) t(v) ==> TYPES text ==> 3
SELECT mode() WITHIN GROUP (ORDER BY v::text) FROM (VALUES (0.1), (0.25), (-3.125)) t(v) ==> TYPES text ==> -3.125
SELECT mode() WITHIN GROUP (ORDER BY v::text) FROM (VALUES (32767), (32767), (-32768)) t(v) ==> TYPES text ==> 32767
SELECT mode() WITHIN GROUP (ORDER BY v::text DESC) FROM (VALUES (1), (2), (2), (NULL), (7), (7), (40)) t(v) ==> TYPES text ==> 7
SELECT mode() WITHIN GROUP (ORDER BY v::text DESC) FROM (VALUES (5)) t(v) ==> TYPES text ==> 5
SELECT mode() WITHIN GROUP (ORDER BY v::text DESC) FROM (VALUES (3), (3)) t(v) ==> TYPES text ==> 3
SELECT mode() WITHIN GROUP (ORDER BY v::text DESC) FROM (VALUES (32767), (32767), (-32768)) t(v) ==> TYPES text ==> 32767
SELECT mode() WITHIN GROUP (ORDER BY v::numeric) FROM (VALUES (5)) t(v) ==> TYPES numeric ==> 5
SELECT mode() WITHIN GROUP (ORDER BY v::numeric) FROM (VALUES (NULL)) t(v) ==> TYPES numeric ==> NULL
SELECT mode() WITHIN GROUP (ORDER BY v::numeric) FROM (VALUES (0.1), (0.25), (-3.125)) t(v) ==> TYPES numeric ==> -3.125
SELECT mode() WITHIN GROUP (ORDER BY v::numeric DESC) FROM (VALUES (1), (2), (2), (NULL), (7), (7), (40)) t(v) ==> TYPES numeric ==> 7
SELECT mode() WITHIN GROUP (ORDER BY v::numeric DESC) FROM (VALUES (NULL)) t(v) ==> TYPES numeric ==> NULL
SELECT mode() WITHIN GROUP (ORDER BY v::numeric DESC) FROM (VALUES (3), (3)) t(v) ==> TYPES numeric ==> 3
SELECT mode() WITHIN GROUP (ORDER BY v::numeric DESC) FROM (VALUES (32767), (32767), (-32768)) t(v) ==> TYPES numeric ==> 32767
SELECT g % 3, percentile_cont(0.01) WITHIN GROUP (ORDER BY g * 7919 % 1009 - 500.5::float8 DESC) FROM generate_series(1, 3000) g GROUP BY 1 ORDER BY 1 ==> TYPES integer, double precision ==> 0|497.51 ==> 1|497.51 ==> 2|497.51
SELECT g % 3, percentile_cont(0.01) WITHIN GROUP (ORDER BY -g) FROM generate_series(1, 3000) g GROUP BY 1 ORDER BY 1 ==> TYPES integer, double precision ==> 0|-2970.03 ==> 1|-2968.03 ==> 2|-2969.03
SELECT g % 3, percentile_cont(0.01) WITHIN GROUP (ORDER BY 1 DESC) FROM generate_series(1, 3000) g GROUP BY 1 ORDER BY 1 ==> TYPES integer, double precision ==> 0|1 ==> 1|1 ==> 2|1
SELECT g % 3, percentile_cont(0.5) WITHIN GROUP (ORDER BY g * 7919 % 1009 - 500.5::float8) FROM generate_series(1, 3000) g GROUP BY 1 ORDER BY 1 ==> TYPES integer, double precision ==> 0|4 ==> 1|4 ==> 2|3
SELECT g % 3, percentile_cont(0.5) WITHIN GROUP (ORDER BY g * 7919 % 1009 - 500.5::float8 DESC) FROM generate_series(1, 3000) g GROUP BY 1 ORDER BY 1 ==> TYPES integer, double precision ==> 0|4 ==> 1|4 ==> 2|3
SELECT g % 3, percentile_cont(0.5) WITHIN GROUP (ORDER BY g % 4 DESC) FROM generate_series(1, 3000) g GROUP BY 1 ORDER BY 1 ==> TYPES integer, double precision ==> 0|1.5 ==> 1|1.5 ==> 2|1.5
SELECT g % 3, percentile_cont(0.5) WITHIN GROUP (ORDER BY -g) FROM generate_series(1, 3000) g GROUP BY 1 ORDER BY 1 ==> TYPES integer, double precision ==> 0|-1501.5 ==> 1|-1499.5 ==> 2|-1500.5
SELECT g % 3, percentile_cont(0.999) WITHIN GROUP (ORDER BY g % 4) FROM generate_series(1, 3000) g GROUP BY 1 ORDER BY 1 ==> TYPES integer, double precision ==> 0|3 ==> 1|3 ==> 2|3
SELECT g % 3, percentile_cont(0.999) WITHIN GROUP (ORDER BY 1) FROM generate_series(1, 3000) g GROUP BY 1 ORDER BY 1 ==> TYPES integer, double precision ==> 0|1 ==> 1|1 ==> 2|1
SELECT g % 3, percentile_cont(ARRAY[0.95, 0.05, 0.5]) WITHIN GROUP (ORDER BY g * 7919 % 1009 - 500.5::float8) FROM generate_series(1, 3000) g GROUP BY 1 ORDER BY 1 ==> TYPES integer, double precision[] ==> 0|{457.54999999999995,-449.55,4} ==> 1|{457.54999999999995,-449.55,4} ==> 2|{456.54999999999995,-450.55,3}
SELECT g % 3, percentile_cont(ARRAY[0.95, 0.05, 0.5]) WITHIN GROUP (ORDER BY -g) FROM generate_series(1, 3000) g GROUP BY 1 ORDER BY 1 ==> TYPES integer, double precision[] ==> 0|{-152.85000000000014,-2850.15,-1501.5} ==> 1|{-150.85000000000014,-2848.15,-1499.5} ==> 2|{-151.85000000000014,-2849.15,-1500.5}
SELECT g % 3, percentile_cont(ARRAY[0.95, 0.05, 0.5]) WITHIN GROUP (ORDER BY -g DESC) FROM generate_series(1, 3000) g GROUP BY 1 ORDER BY 1 ==> TYPES integer, double precision[] ==> 0|{-2850.1499999999996,-152.85000000000002,-1501.5} ==> 1|{-2848.1499999999996,-150.85000000000002,-1499.5} ==> 2|{-2849.1499999999996,-151.85000000000002,-1500.5}
SELECT g % 3, percentile_cont(ARRAY(SELECT generate_series(0, 1, 0.05))) WITHIN GROUP (ORDER BY 1) FROM generate_series(1, 3000) g GROUP BY 1 ORDER BY 1 ==> TYPES integer, double precision[] ==> 0|{1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1} ==> 1|{1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1} ==> 2|{1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1}
SELECT g % 3, percentile_disc(0.01) WITHIN GROUP (ORDER BY 1) FROM generate_series(1, 3000) g GROUP BY 1 ORDER BY 1 ==> TYPES integer, integer ==> 0|1 ==> 1|1 ==> 2|1
SELECT g % 3, percentile_disc(0.5) WITHIN GROUP (ORDER BY g * 7919 % 1009 - 500.5::float8) FROM generate_series(1, 3000) g GROUP BY 1 ORDER BY 1 ==> TYPES integer, double precision ==> 0|3.5 ==> 1|3.5 ==> 2|2.5
SELECT g % 3, percentile_disc(0.5) WITHIN GROUP (ORDER BY g * 7919 % 1009 - 500.5::float8 DESC) FROM generate_series(1, 3000) g GROUP BY 1 ORDER BY 1 ==> TYPES integer, double precision ==> 0|4.5 ==> 1|4.5 ==> 2|3.5
SELECT g % 3, percentile_disc(0.5) WITHIN GROUP (ORDER BY g % 4) FROM generate_series(1, 3000) g GROUP BY 1 ORDER BY 1 ==> TYPES integer, integer ==> 0|1 ==> 1|1 ==> 2|1
SELECT g % 3, percentile_disc(0.5) WITHIN GROUP (ORDER BY -g) FROM generate_series(1, 3000) g GROUP BY 1 ORDER BY 1 ==> TYPES integer, integer ==> 0|-1503 ==> 1|-1501 ==> 2|-1502
SELECT g % 3, percentile_disc(0.999) WITHIN GROUP (ORDER BY g * 7919 % 1009 - 500.5::float8) FROM generate_series(1, 3000) g GROUP BY 1 ORDER BY 1 ==> TYPES integer, double precision ==> 0|506.5 ==> 1|506.5 ==> 2|506.5
SELECT g % 3, percentile_disc(0.999) WITHIN GROUP (ORDER BY g % 4) FROM generate_series(1, 3000) g GROUP BY 1 ORDER BY 1 ==> TYPES integer, integer ==> 0|3 ==> 1|3 ==> 2|3
SELECT g % 3, percentile_disc(ARRAY[0.95, 0.05, 0.5]) WITHIN GROUP (ORDER BY g * 7919 % 1009 - 500.5::float8) FROM generate_series(1, 3000) g GROUP BY 1 ORDER BY 1 ==> TYPES integer, double precision[] ==> 0|{457.5,-450.5,3.5} ==> 1|{457.5,-450.5,3.5} ==> 2|{456.5,-451.5,2.5}
SELECT g % 3, percentile_disc(ARRAY[0.95, 0.05, 0.5]) WITHIN GROUP (ORDER BY g % 4) FROM generate_series(1, 3000) g GROUP BY 1 ORDER BY 1 ==> TYPES integer, integer[] ==> 0|{3,0,1} ==> 1|{3,0,1} ==> 2|{3,0,1}
SELECT g % 3, percentile_disc(ARRAY[0.95, 0.05, 0.5]) WITHIN GROUP (ORDER BY -g DESC) FROM generate_series(1, 3000) g GROUP BY 1 ORDER BY 1 ==> TYPES integer, integer[] ==> 0|{-2850,-150,-1500} ==> 1|{-2848,-148,-1498} ==> 2|{-2849,-149,-1499}
SELECT g % 3, percentile_disc(ARRAY(SELECT generate_series(0, 1, 0.05))) WITHIN GROUP (ORDER BY g % 4) FROM generate_series(1, 3000) g GROUP BY 1 ORDER BY 1 ==> TYPES integer, integer[] ==> 0|{0,0,0,0,0,0,1,1,1,1,1,2,2,2,2,2,3,3,3,3,3} ==> 1|{0,0,0,0,0,0,1,1,1,1,1,2,2,2,2,2,3,3,3,3,3} ==> 2|{0,0,0,0,0,0,1,1,1,1,1,2,2,2,2,2,3,3,3,3,3}
SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY g) FILTER (WHERE g > 3), percentile_cont(0.5) WITHIN GROUP (ORDER BY g DESC) FROM generate_series(1, 10) g ==> TYPES double precision, double precision ==> 7|5.5
SELECT stddev(g) OVER (ORDER BY g ROWS 2 PRECEDING) FROM generate_series(1, 4) g ==> TYPES numeric ==> NULL ==> 0.70710678118654752440 ==> 1.00000000000000000000 ==> 1.00000000000000000000
SELECT stddev(g::float8) OVER (ORDER BY g ROWS 2 PRECEDING) FROM generate_series(1, 4) g ==> TYPES double precision ==> NULL ==> 0.7071067811865476 ==> 1 ==> 1
SELECT stddev(g / 3.0) OVER (ORDER BY g ROWS 2 PRECEDING) FROM generate_series(1, 4) g ==> TYPES numeric ==> NULL ==> 0.2357022603955158414716621659095266632576 ==> 0.3333333333333333333350000000000000000000 ==> 0.3333333333333333166650000000000001388611
SELECT var_pop(g) OVER (ORDER BY g ROWS 2 PRECEDING) FROM generate_series(1, 4) g ==> TYPES numeric ==> 0 ==> 0.25000000000000000000 ==> 0.66666666666666666667 ==> 0.66666666666666666667
SELECT var_pop(g::float8) OVER (ORDER BY g ROWS 2 PRECEDING) FROM generate_series(1, 4) g ==> TYPES double precision ==> 0 ==> 0.25 ==> 0.6666666666666666 ==> 0.6666666666666666
SELECT var_pop(g / 3.0) OVER (ORDER BY g ROWS 2 PRECEDING) FROM generate_series(1, 4) g ==> TYPES numeric ==> 0 ==> 0.0277777777777777777788888888888888888889 ==> 0.0740740740740740740748148148148148148148 ==> 0.0740740740740740666659259259259261728642
SELECT percentile_cont(0.5, g) FROM generate_series(1, 4) g ==> ERROR 42809
SELECT sum() WITHIN GROUP (ORDER BY g) FROM generate_series(1, 4) g ==> ERROR 42809
SELECT rank(2) WITHIN GROUP (ORDER BY v::int4) FROM (VALUES (1), (2), (2), (NULL), (7), (7), (40)) t(v) WHERE false ==> TYPES bigint ==> 1
SELECT rank(2) WITHIN GROUP (ORDER BY v::float8) FROM (VALUES (32767), (32767), (-32768)) t(v) ==> TYPES bigint ==> 2
SELECT rank(7) WITHIN GROUP (ORDER BY v::float8 DESC) FROM (VALUES (3), (3)) t(v) WHERE false ==> TYPES bigint ==> 1
SELECT rank(2.5) WITHIN GROUP (ORDER BY v::int4) FROM (VALUES (0.1), (0.25), (-3.125)) t(v) ==> TYPES bigint ==> 4
SELECT rank(2.5) WITHIN GROUP (ORDER BY v::float8) FROM (VALUES (5)) t(v) WHERE false ==> TYPES bigint ==> 1
SELECT rank(NULL) WITHIN GROUP (ORDER BY v::int4) FROM (VALUES (1), (2), (2), (NULL), (7), (7), (40)) t(v) ==> TYPES bigint ==> 7
SELECT rank(NULL) WITHIN GROUP (ORDER BY v::int4 DESC) FROM (VALUES (3), (3)) t(v) WHERE false ==> TYPES bigint ==> 1
SELECT dense_rank(2) WITHIN GROUP (ORDER BY v::int4 DESC) FROM (VALUES (32767), (32767), (-32768)) t(v) ==> TYPES bigint ==> 2
SELECT dense_rank(2.5) WITHIN GROUP (ORDER BY v::int4) FROM (VALUES (1), (2), (2), (NULL), (7), (7), (40)) t(v) ==> TYPES bigint ==> 3
SELECT dense_rank(2.5) WITHIN GROUP (ORDER BY v::int4) FROM (VALUES (5)) t(v) ==> TYPES bigint ==> 1
SELECT dense_rank(NULL) WITHIN GROUP (ORDER BY v::float8) FROM (VALUES (3), (3)) t(v) ==> TYPES bigint ==> 2
SELECT percent_rank(2) WITHIN GROUP (ORDER BY v::int4 DESC) FROM (VALUES (3), (3)) t(v) WHERE false ==> TYPES double precision ==> 0
SELECT percent_rank(2) WITHIN GROUP (ORDER BY v::float8) FROM (VALUES (32767), (32767), (-32768)) t(v) ==> TYPES double precision ==> 0.3333333333333333
SELECT percent_rank(7) WITHIN GROUP (ORDER BY v::int4 DESC) FROM (VALUES (32767), (32767), (-32768)) t(v) WHERE false ==> TYPES double precision ==> 0
SELECT percent_rank(2.5) WITHIN GROUP (ORDER BY v::float8) FROM (VALUES (NULL)) t(v) WHERE false ==> TYPES double precision ==> 0
SELECT percent_rank(NULL) WITHIN GROUP (ORDER BY v::float8) FROM (VALUES (5)) t(v) ==> TYPES double precision ==> 1
SELECT cume_dist(2) WITHIN GROUP (ORDER BY v::int4) FROM (VALUES (1), (2), (2), (NULL), (7), (7), (40)) t(v) ==> TYPES double precision ==> 0.5
SELECT cume_dist(2) WITHIN GROUP (ORDER BY v::int4) FROM (VALUES (32767), (32767), (-32768)) t(v) ==> TYPES double precision ==> 0.5
SELECT cume_dist(2) WITHIN GROUP (ORDER BY v::float8) FROM (VALUES (0.1), (0.25), (-3.125)) t(v) WHERE false ==> TYPES double precision ==> 1
SELECT cume_dist(7) WITHIN GROUP (ORDER BY v::int4) FROM (VALUES (0.1), (0.25), (-3.125)) t(v) WHERE false ==> TYPES double precision ==> 1
SELECT cume_dist(7) WITHIN GROUP (ORDER BY v::int4 DESC) FROM (VALUES (32767), (32767), (-32768)) t(v) ==> TYPES double precision ==> 0.75
SELECT cume_dist(2.5) WITHIN GROUP (ORDER BY v::float8 DESC) FROM (VALUES (5)) t(v) ==> TYPES double precision ==> 1
SELECT cume_dist(2.5) WITHIN GROUP (ORDER BY v::float8 DESC) FROM (VALUES (5)) t(v) WHERE false ==> TYPES double precision ==> 1
SELECT cume_dist(NULL) WITHIN GROUP (ORDER BY v::int4) FROM (VALUES (5)) t(v) WHERE false ==> TYPES double precision ==> 1
SELECT sum(CASE g WHEN 1 THEN '-0'::float8 ELSE g % 7 END) FROM generate_series(1, 99) g ==> TYPES double precision ==> 294
SELECT sum(CASE g WHEN 1 THEN '0.5'::float8 ELSE g % 7 END) FROM generate_series(1, 99) g ==> TYPES double precision ==> 294.5
SELECT sum(CASE g WHEN 70 THEN 'Infinity'::float8 ELSE g % 7 END) FROM generate_series(1, 99) g ==> TYPES double precision ==> Infinity
SELECT sum(CASE g WHEN 99 THEN 'Infinity'::float8 ELSE g % 7 END) FROM generate_series(1, 99) g ==> TYPES double precision ==> Infinity
SELECT sum(CASE g WHEN 99 THEN '0.5'::float8 ELSE g % 7 END) FROM generate_series(1, 99) g ==> TYPES double precision ==> 294.5
SELECT avg(CASE g WHEN 1 THEN 'Infinity'::float8 ELSE g % 7 END) FROM generate_series(1, 99) g ==> TYPES double precision ==> Infinity
SELECT avg(CASE g WHEN 1 THEN '-Infinity'::float8 ELSE g % 7 END) FROM generate_series(1, 99) g ==> TYPES double precision ==> -Infinity
SELECT avg(CASE g WHEN 70 THEN 'NaN'::float8 ELSE g % 7 END) FROM generate_series(1, 99) g ==> TYPES double precision ==> NaN
SELECT avg(CASE g WHEN 70 THEN '-0'::float8 ELSE g % 7 END) FROM generate_series(1, 99) g ==> TYPES double precision ==> 2.9797979797979797
SELECT avg(CASE g WHEN 99 THEN 'NaN'::float8 ELSE g % 7 END) FROM generate_series(1, 99) g ==> TYPES double precision ==> NaN
SELECT min(CASE g WHEN 1 THEN 'NaN'::float8 ELSE g % 7 END) FROM generate_series(1, 99) g ==> TYPES double precision ==> 0
SELECT min(CASE g WHEN 1 THEN 'Infinity'::float8 ELSE g % 7 END) FROM generate_series(1, 99) g ==> TYPES double precision ==> 0
SELECT min(CASE g WHEN 1 THEN '0.5'::float8 ELSE g % 7 END) FROM generate_series(1, 99) g ==> TYPES double precision ==> 0
SELECT min(CASE g WHEN 70 THEN '0.5'::float8 ELSE g % 7 END) FROM generate_series(1, 99) g ==> TYPES double precision ==> 0
SELECT min(CASE g WHEN 99 THEN 'NaN'::float8 ELSE g % 7 END) FROM generate_series(1, 99) g ==> TYPES double precision ==> 0
SELECT min(CASE g WHEN 99 THEN 'Infinity'::float8 ELSE g % 7 END) FROM generate_series(1, 99) g ==> TYPES double precision ==> 0
SELECT min(CASE g WHEN 99 THEN '0.5'::float8 ELSE g % 7 END) FROM generate_series(1, 99) g ==> TYPES double precision ==> 0
SELECT max(CASE g WHEN 1 THEN 'Infinity'::float8 ELSE g % 7 END) FROM generate_series(1, 99) g ==> TYPES double precision ==> Infinity
SELECT max(CASE g WHEN 1 THEN '-0'::float8 ELSE g % 7 END) FROM generate_series(1, 99) g ==> TYPES double precision ==> 6
SELECT max(CASE g WHEN 70 THEN 'Infinity'::float8 ELSE g % 7 END) FROM generate_series(1, 99) g ==> TYPES double precision ==> Infinity
SELECT max(CASE g WHEN 70 THEN '-0'::float8 ELSE g % 7 END) FROM generate_series(1, 99) g ==> TYPES double precision ==> 6
SELECT max(CASE g WHEN 70 THEN '0.5'::float8 ELSE g % 7 END) FROM generate_series(1, 99) g ==> TYPES double precision ==> 6
SELECT max(CASE g WHEN 99 THEN '-Infinity'::float8 ELSE g % 7 END) FROM generate_series(1, 99) g ==> TYPES double precision ==> 6
SELECT max(CASE g WHEN 99 THEN '0.5'::float8 ELSE g % 7 END) FROM generate_series(1, 99) g ==> TYPES double precision ==> 6
SELECT sum(CASE g WHEN 1 THEN '1e300'::float8 ELSE 1 END * '1e-300'::float8) FROM generate_series(1, 5) g ==> TYPES double precision ==> 1
SELECT sum(CASE g WHEN 1 THEN '1e300'::float8 ELSE 1 END * 'Infinity'::float8) FROM generate_series(1, 5) g ==> TYPES double precision ==> Infinity
SELECT sum(CASE g WHEN 1 THEN '1e-300'::float8 ELSE 1 END + '1e300'::float8) FROM generate_series(1, 5) g ==> TYPES double precision ==> 5e+300
SELECT sum(CASE g WHEN 1 THEN '1e-300'::float8 ELSE 1 END * '1e300'::float8) FROM generate_series(1, 5) g ==> TYPES double precision ==> 4e+300
SELECT sum(CASE g WHEN 1 THEN '0'::float8 ELSE 1 END + '0'::float8) FROM generate_series(1, 5) g ==> TYPES double precision ==> 4
SELECT sum(CASE g WHEN 1 THEN 'NaN'::float8 ELSE 1 END + '1e-300'::float8) FROM generate_series(1, 5) g ==> TYPES double precision ==> NaN
SELECT sum(CASE g WHEN 1 THEN 'NaN'::float8 ELSE 1 END * 'Infinity'::float8) FROM generate_series(1, 5) g ==> TYPES double precision ==> NaN
SELECT sum(CASE g WHEN 1 THEN 'NaN'::float8 ELSE 1 END / '0'::float8) FROM generate_series(1, 5) g ==> ERROR 22012
SELECT sum(CASE g WHEN 2 THEN '1e300'::float8 ELSE 1 END + '1e-300'::float8) FROM generate_series(1, 5) g ==> TYPES double precision ==> 1e+300
SELECT sum(CASE g WHEN 2 THEN '1e300'::float8 ELSE 1 END / '0'::float8) FROM generate_series(1, 5) g ==> ERROR 22012
SELECT sum(CASE g WHEN 2 THEN '1e-300'::float8 ELSE 1 END + '1e300'::float8) FROM generate_series(1, 5) g ==> TYPES double precision ==> 5e+300
SELECT sum(CASE g WHEN 2 THEN '1e-300'::float8 ELSE 1 END * '1e-300'::float8) FROM generate_series(1, 5) g ==> ERROR 22003
SELECT sum(CASE g WHEN 2 THEN '1e-300'::float8 ELSE 1 END * '0'::float8) FROM generate_series(1, 5) g ==> TYPES double precision ==> 0
SELECT sum(CASE g WHEN 2 THEN '1e-300'::float8 ELSE 1 END * 'Infinity'::float8) FROM generate_series(1, 5) g ==> TYPES double precision ==> Infinity
SELECT sum(CASE g WHEN 2 THEN '1e-300'::float8 ELSE 1 END / '0'::float8) FROM generate_series(1, 5) g ==> ERROR 22012
SELECT sum(CASE g WHEN 2 THEN '1e-300'::float8 ELSE 1 END / 'Infinity'::float8) FROM generate_series(1, 5) g ==> TYPES double precision ==> 0
SELECT sum(CASE g WHEN 2 THEN '0'::float8 ELSE 1 END * 'Infinity'::float8) FROM generate_series(1, 5) g ==> TYPES double precision ==> NaN
SELECT sum(CASE g WHEN 2 THEN 'NaN'::float8 ELSE 1 END + 'Infinity'::float8) FROM generate_series(1, 5) g ==> TYPES double precision ==> NaN
SELECT sum(CASE g WHEN 2 THEN 'NaN'::float8 ELSE 1 END * '1e-300'::float8) FROM generate_series(1, 5) g ==> TYPES double precision ==> NaN
SELECT sum(CASE g WHEN 2 THEN 'NaN'::float8 ELSE 1 END / '1e-300'::float8) FROM generate_series(1, 5) g ==> TYPES double precision ==> NaN
SELECT sum(CASE g WHEN 5 THEN '1e300'::float8 ELSE 1 END + '1e-300'::float8) FROM generate_series(1, 5) g ==> TYPES double precision ==> 1e+300
SELECT sum(CASE g WHEN 5 THEN '1e300'::float8 ELSE 1 END / '1e300'::float8) FROM generate_series(1, 5) g ==> TYPES double precision ==> 1
SELECT sum(CASE g WHEN 5 THEN '1e300'::float8 ELSE 1 END / 'Infinity'::float8) FROM generate_series(1, 5) g ==> TYPES double precision ==> 0
SELECT sum(CASE g WHEN 5 THEN '1e-300'::float8 ELSE 1 END + 'Infinity'::float8) FROM generate_series(1, 5) g ==> TYPES double precision ==> Infinity
