-- SPDX-License-Identifier: Apache-2.0
-- Arithmetic and mathematical functions.
SELECT abs('-135'::float8) ==> TYPES double precision ==> 135
SELECT ceil('-800'::float8) ==> TYPES double precision ==> -800
SELECT ceiling('2.5'::float8) ==> TYPES double precision ==> 3
SELECT ceiling('60'::float8) ==> TYPES double precision ==> 60
SELECT ceiling('361.25'::float8) ==> TYPES double precision ==> 362
SELECT floor('60'::float8) ==> TYPES double precision ==> 60
SELECT floor('1e308'::float8) ==> TYPES double precision ==> 1e+308
SELECT trunc('-3.5'::float8) ==> TYPES double precision ==> -3
SELECT sqrt('-0'::float8) ==> TYPES double precision ==> -0
SELECT sqrt('-1'::float8) ==> ERROR 2201F
SELECT sqrt('1e-310'::float8) ==> TYPES double precision ==> 9.999999999999986e-156
SELECT sqrt('800'::float8) ==> TYPES double precision ==> 28.284271247461902
SELECT cbrt('2.5'::float8) ==> TYPES double precision ==> 1.3572088082974532
SELECT cbrt('-Infinity'::float8) ==> TYPES double precision ==> -Infinity
SELECT exp('-135'::float8) ==> TYPES double precision ==> 2.3455513385429143e-59
SELECT ln('1e308'::float8) ==> TYPES double precision ==> 709.1962086421661
SELECT log('0.5'::float8) ==> TYPES double precision ==> -0.3010299956639812
SELECT log10('1'::float8) ==> TYPES double precision ==> 0
SELECT log10('270'::float8) ==> TYPES double precision ==> 2.4313637641589874
SELECT degrees('-3.5'::float8) ==> TYPES double precision ==> -200.53522829578813
SELECT degrees('90'::float8) ==> TYPES double precision ==> 5156.620156177409
SELECT degrees('NaN'::float8) ==> TYPES double precision ==> NaN
SELECT degrees('Infinity'::float8) ==> TYPES double precision ==> Infinity
SELECT radians('NaN'::float8) ==> TYPES double precision ==> NaN
SELECT sin('90'::float8) ==> TYPES double precision ==> 0.8939966636005579
SELECT cos('-3.5'::float8) ==> TYPES double precision ==> -0.9364566872907963
SELECT cos('45'::float8) ==> TYPES double precision ==> 0.5253219888177297
SELECT cos('270'::float8) ==> TYPES double precision ==> 0.9843819506325049
SELECT cos('800'::float8) ==> TYPES double precision ==> -0.44812751321749233
SELECT cos('1e308'::float8) ==> TYPES double precision ==> -0.8913089376870335
SELECT cos('NaN'::float8) ==> TYPES double precision ==> NaN
SELECT tan('0.5'::float8) ==> TYPES double precision ==> 0.5463024898437905
SELECT tan('-1'::float8) ==> TYPES double precision ==> -1.5574077246549023
SELECT acos('-3.5'::float8) ==> ERROR 22003
SELECT acos('361.25'::float8) ==> ERROR 22003
SELECT atan('1e308'::float8) ==> TYPES double precision ==> 1.5707963267948966
SELECT sinh('800'::float8) ==> TYPES double precision ==> Infinity
SELECT sinh('NaN'::float8) ==> TYPES double precision ==> NaN
SELECT tanh('-3.5'::float8) ==> TYPES double precision ==> -0.9981778976111987
SELECT tanh('1e-310'::float8) ==> TYPES double precision ==> 1e-310
SELECT asinh('-0'::float8) ==> TYPES double precision ==> -0
SELECT asinh('60'::float8) ==> TYPES double precision ==> 4.78756117999381
SELECT acosh('-0'::float8) ==> ERROR 22003
SELECT acosh('2.5'::float8) ==> TYPES double precision ==> 1.566799236972411
SELECT acosh('45'::float8) ==> TYPES double precision ==> 4.499686190671499
SELECT acosh('-135'::float8) ==> ERROR 22003
SELECT atanh('90'::float8) ==> ERROR 22003
SELECT atanh('Infinity'::float8) ==> ERROR 22003
SELECT sind('0'::float8) ==> TYPES double precision ==> 0
SELECT sind('0.5'::float8) ==> TYPES double precision ==> 0.008726535498373936
SELECT sind('1'::float8) ==> TYPES double precision ==> 0.017452406437283515
SELECT sind('30'::float8) ==> TYPES double precision ==> 0.5
SELECT sind('270'::float8) ==> TYPES double precision ==> -1
SELECT sind('800'::float8) ==> TYPES double precision ==> 0.984807753012208
SELECT sind('-800'::float8) ==> TYPES double precision ==> -0.984807753012208
SELECT cosd('0.5'::float8) ==> TYPES double precision ==> 0.9999619230641713
SELECT cosd('Infinity'::float8) ==> ERROR 22003
SELECT tand('2.5'::float8) ==> TYPES double precision ==> 0.043660942908512065
SELECT tand('800'::float8) ==> TYPES double precision ==> 5.671281819617709
SELECT tand('-800'::float8) ==> TYPES double precision ==> -5.671281819617709
SELECT cotd('0.5'::float8) ==> TYPES double precision ==> 114.58865012930958
SELECT cotd('-1'::float8) ==> TYPES double precision ==> -57.28996163075942
SELECT cotd('-3.5'::float8) ==> TYPES double precision ==> -16.34985547609967
SELECT cotd('1e-310'::float8) ==> TYPES double precision ==> Infinity
SELECT cotd('NaN'::float8) ==> TYPES double precision ==> NaN
SELECT asind('30'::float8) ==> ERROR 22003
SELECT asind('-Infinity'::float8) ==> ERROR 22003
SELECT acosd('1'::float8) ==> TYPES double precision ==> 0
SELECT acosd('30'::float8) ==> ERROR 22003
SELECT atand('0'::float8) ==> TYPES double precision ==> 0
SELECT atand('-135'::float8) ==> TYPES double precision ==> -89.57559458063852
SELECT atand('180'::float8) ==> TYPES double precision ==> 89.68169338854865
SELECT atan2('-2'::float8, '0'::float8) ==> TYPES double precision ==> -1.5707963267948966
SELECT atan2('-2'::float8, '3'::float8) ==> TYPES double precision ==> -0.5880026035475675
SELECT atan2('-2'::float8, 'NaN'::float8) ==> TYPES double precision ==> NaN
SELECT atan2('1'::float8, '1e200'::float8) ==> TYPES double precision ==> 1e-200
SELECT atan2('1e-200'::float8, 'Infinity'::float8) ==> TYPES double precision ==> 0
SELECT atan2('NaN'::float8, '-0'::float8) ==> TYPES double precision ==> NaN
SELECT atan2('NaN'::float8, '-1'::float8) ==> TYPES double precision ==> NaN
SELECT atan2('Infinity'::float8, '-0'::float8) ==> TYPES double precision ==> 1.5707963267948966
SELECT atan2d('0'::float8, '0'::float8) ==> TYPES double precision ==> 0
SELECT atan2d('0'::float8, '1'::float8) ==> TYPES double precision ==> 0
SELECT atan2d('0'::float8, '1e200'::float8) ==> TYPES double precision ==> 0
SELECT atan2d('0.5'::float8, 'Infinity'::float8) ==> TYPES double precision ==> 0
SELECT atan2d('-2'::float8, '3'::float8) ==> TYPES double precision ==> -33.690067525979785
SELECT atan2d('-2'::float8, 'NaN'::float8) ==> TYPES double precision ==> NaN
SELECT atan2d('3'::float8, '0'::float8) ==> TYPES double precision ==> 90
SELECT atan2d('3'::float8, 'NaN'::float8) ==> TYPES double precision ==> NaN
SELECT atan2d('NaN'::float8, '3'::float8) ==> TYPES double precision ==> NaN
SELECT atan2d('Infinity'::float8, '1e-200'::float8) ==> TYPES double precision ==> 90
SELECT atan2d('-Infinity'::float8, '0'::float8) ==> TYPES double precision ==> -90
SELECT power('0.5'::float8, '0'::float8) ==> TYPES double precision ==> 1
SELECT power('0.5'::float8, '3'::float8) ==> TYPES double precision ==> 0.125
SELECT power('1'::float8, '-1'::float8) ==> TYPES double precision ==> 1
SELECT power('1e-200'::float8, '-1'::float8) ==> TYPES double precision ==> 1e+200
SELECT power('NaN'::float8, '1'::float8) ==> TYPES double precision ==> NaN
SELECT '0'::float8 / '0'::float8 ==> ERROR 22012
SELECT '-0'::float8 + '-0'::float8 ==> TYPES double precision ==> -0
SELECT '-0'::float8 + '0.5'::float8 ==> TYPES double precision ==> 0.5
SELECT '-0'::float8 + 'Infinity'::float8 ==> TYPES double precision ==> Infinity
SELECT '-0'::float8 - '-Infinity'::float8 ==> TYPES double precision ==> Infinity
SELECT '-0'::float8 * '-0'::float8 ==> TYPES double precision ==> 0
SELECT '0.5'::float8 / '3'::float8 ==> TYPES double precision ==> 0.16666666666666666
SELECT '-2'::float8 - '0.5'::float8 ==> TYPES double precision ==> -2.5
SELECT '-2'::float8 / '-2'::float8 ==> TYPES double precision ==> 1
SELECT '-2'::float8 / 'NaN'::float8 ==> TYPES double precision ==> NaN
SELECT '1'::float8 + '-1'::float8 ==> TYPES double precision ==> 0
SELECT '1'::float8 + 'Infinity'::float8 ==> TYPES double precision ==> Infinity
SELECT '1'::float8 - 'Infinity'::float8 ==> TYPES double precision ==> -Infinity
SELECT '-1'::float8 + 'Infinity'::float8 ==> TYPES double precision ==> Infinity
SELECT '-1'::float8 * '-2'::float8 ==> TYPES double precision ==> 2
SELECT '-1'::float8 / '1'::float8 ==> TYPES double precision ==> -1
SELECT '3'::float8 + 'NaN'::float8 ==> TYPES double precision ==> NaN
SELECT '1e-200'::float8 - '1e-200'::float8 ==> TYPES double precision ==> 0
SELECT '1e-200'::float8 / '0.5'::float8 ==> TYPES double precision ==> 2e-200
SELECT '1e-200'::float8 / 'NaN'::float8 ==> TYPES double precision ==> NaN
SELECT '1e200'::float8 + '1e200'::float8 ==> TYPES double precision ==> 2e+200
SELECT 'Infinity'::float8 * '0'::float8 ==> TYPES double precision ==> NaN
SELECT 'Infinity'::float8 / 'NaN'::float8 ==> TYPES double precision ==> NaN
SELECT '-Infinity'::float8 - '1'::float8 ==> TYPES double precision ==> -Infinity
SELECT '0'::float4 * '1.1'::float4 ==> TYPES real ==> 0
SELECT '0'::float4 * '3e38'::float4 ==> TYPES real ==> 0
SELECT '0'::float4 / 0.5 ==> TYPES double precision ==> 0
SELECT '1.1'::float4 + 0.5 ==> TYPES double precision ==> 1.600000023841858
SELECT '1.1'::float4 * '1.1'::float4 ==> TYPES real ==> 1.21
SELECT '1.1'::float4 * '3e38'::float4 ==> TYPES real ==> 3.3000002e+38
SELECT '1.1'::float4 * 2 ==> TYPES double precision ==> 2.200000047683716
SELECT '1.1'::float4 * 0.5 ==> TYPES double precision ==> 0.550000011920929
SELECT '1.1'::float4 / 0.5 ==> TYPES double precision ==> 2.200000047683716
SELECT '3e38'::float4 + '3e38'::float4 ==> ERROR 22003
SELECT '3e38'::float4 + 2 ==> TYPES double precision ==> 3.0000000054977558e+38
SELECT '3e38'::float4 + 0.5 ==> TYPES double precision ==> 3.0000000054977558e+38
SELECT '3e38'::float4 * '1.1'::float4 ==> TYPES real ==> 3.3000002e+38
SELECT '3e38'::float4 * '3e38'::float4 ==> ERROR 22003
SELECT '3e38'::float4 / '1.1'::float4 ==> TYPES real ==> 2.7272726e+38
SELECT '3e38'::float4 / '3e38'::float4 ==> TYPES real ==> 1
SELECT '3e38'::float4 / 2 ==> TYPES double precision ==> 1.5000000027488779e+38
SELECT '3e38'::float4 / 0.5 ==> TYPES double precision ==> 6.0000000109955115e+38
SELECT '1e-40'::float4 + '1.1'::float4 ==> TYPES real ==> 1.1
SELECT '1e-40'::float4 * 0.5 ==> TYPES double precision ==> 4.99997305055738e-41
SELECT '1e-40'::float4 / '3e38'::float4 ==> ERROR 22003
SELECT '1e-40'::float4 / 2 ==> TYPES double precision ==> 4.99997305055738e-41
SELECT 'NaN'::float4 / '1.1'::float4 ==> TYPES real ==> NaN
SELECT 'NaN'::float4 / '3e38'::float4 ==> TYPES real ==> NaN
SELECT abs(4::int8) ==> TYPES bigint ==> 4
SELECT abs(NULL) ==> TYPES double precision ==> NULL
SELECT sign(4::int8) ==> TYPES double precision ==> 1
SELECT sign(4::float4) ==> TYPES double precision ==> 1
SELECT ceil(4.0) ==> TYPES numeric ==> 4
SELECT ceil('4') ==> TYPES double precision ==> 4
SELECT round(4::int2) ==> TYPES double precision ==> 4
SELECT sqrt(4::int8) ==> TYPES double precision ==> 2
SELECT sqrt(4::float4) ==> TYPES double precision ==> 2
SELECT sqrt('4') ==> TYPES double precision ==> 2
SELECT sqrt(NULL) ==> TYPES double precision ==> NULL
SELECT exp(4::float4) ==> TYPES double precision ==> 54.598150033144236
SELECT ln(4::float4) ==> TYPES double precision ==> 1.3862943611198906
SELECT ln(NULL) ==> TYPES double precision ==> NULL
SELECT log(4::int2) ==> TYPES double precision ==> 0.6020599913279624
SELECT log(NULL) ==> TYPES double precision ==> NULL
SELECT sin(4.0) ==> TYPES double precision ==> -0.7568024953079282
SELECT sin('4') ==> TYPES double precision ==> -0.7568024953079282
SELECT @(4::int2) ==> TYPES smallint ==> 4
SELECT @(4::int8) ==> TYPES bigint ==> 4
SELECT |/(NULL) ==> TYPES double precision ==> NULL
SELECT ||/(4::int8) ==> TYPES double precision ==> 1.5874010519681996
SELECT ||/('4') ==> TYPES double precision ==> 1.5874010519681996
SELECT trunc(4::int2) ==> TYPES double precision ==> 4
SELECT 2 ^ 3 ==> TYPES double precision ==> 8
SELECT 2 ^ 0.5 ==> TYPES numeric ==> 1.4142135623730950
SELECT 2 ^ 3::float8 ==> TYPES double precision ==> 8
SELECT 2 ^ -1 ==> TYPES double precision ==> 0.5
SELECT 2.0 ^ 3 ==> TYPES numeric ==> 8.0000000000000000
SELECT 2.0 ^ 0.5 ==> TYPES numeric ==> 1.4142135623730950
SELECT 2.0 ^ 3::float8 ==> TYPES double precision ==> 8
SELECT 2.0 ^ -1 ==> TYPES numeric ==> 0.5000000000000000
SELECT 2::float4 ^ 3 ==> TYPES double precision ==> 8
SELECT 2::float4 ^ 0.5 ==> TYPES double precision ==> 1.4142135623730951
SELECT 2::float4 ^ 3::float8 ==> TYPES double precision ==> 8
SELECT 2::float4 ^ -1 ==> TYPES double precision ==> 0.5
SELECT 2::int8 ^ 3 ==> TYPES double precision ==> 8
SELECT 2::int8 ^ 0.5 ==> TYPES numeric ==> 1.4142135623730950
SELECT 2::int8 ^ 3::float8 ==> TYPES double precision ==> 8
SELECT 2::int8 ^ -1 ==> TYPES double precision ==> 0.5
SELECT '2' ^ 3 ==> TYPES double precision ==> 8
SELECT '2' ^ 0.5 ==> TYPES numeric ==> 1.4142135623730950
SELECT '2' ^ 3::float8 ==> TYPES double precision ==> 8
SELECT '2' ^ -1 ==> TYPES double precision ==> 0.5
SELECT pow(9.0, 2::int2) ==> TYPES numeric ==> 81.0000000000000000
SELECT mod(9, 2.0) ==> TYPES numeric ==> 1.0
SELECT mod(9.0, 2::int2) ==> TYPES numeric ==> 1.0
SELECT mod(9::float8, 2) ==> ERROR 42883
SELECT mod(9::float8, 2.0) ==> ERROR 42883
SELECT mod(9::int8, 2.0) ==> TYPES numeric ==> 1.0
SELECT mod(9::int8, 2::int2) ==> TYPES bigint ==> 1
SELECT div(9, 2) ==> TYPES numeric ==> 4
SELECT div(9.0, 2::int2) ==> TYPES numeric ==> 4
SELECT div(9::int8, 2) ==> TYPES numeric ==> 4
SELECT div(9::int8, 2.0) ==> TYPES numeric ==> 4
SELECT div(9::int8, 2::int2) ==> TYPES numeric ==> 4
SELECT log(9, 2.0) ==> TYPES numeric ==> 0.3154648767857287
SELECT log(9, 2::int2) ==> TYPES numeric ==> 0.3154648767857287
SELECT log(9.0, 2) ==> TYPES numeric ==> 0.3154648767857287
SELECT log(9.0, 2.0) ==> TYPES numeric ==> 0.3154648767857287
SELECT log(9.0, 2::int2) ==> TYPES numeric ==> 0.3154648767857287
SELECT log(9::float8, 2::int2) ==> ERROR 42883
SELECT gcd(9, 2::int2) ==> TYPES integer ==> 1
SELECT gcd(9.0, 2) ==> TYPES numeric ==> 1.0
SELECT round(9, 2) ==> TYPES numeric ==> 9.00
SELECT round(9.0, 2) ==> TYPES numeric ==> 9.00
SELECT round(9::float8, 2.0) ==> ERROR 42883
SELECT round(9::int8, 2.0) ==> ERROR 42883
SELECT pi() ==> TYPES double precision ==> 3.141592653589793
SELECT abs((0.5)::numeric) ==> TYPES numeric ==> 0.5
SELECT abs((1e-30)::numeric) ==> TYPES numeric ==> 0.000000000000000000000000000001
SELECT abs(('NaN')::numeric) ==> TYPES numeric ==> NaN
SELECT sign((1e-30)::numeric) ==> TYPES numeric ==> 1
SELECT sign((7)::numeric) ==> TYPES numeric ==> 1
SELECT ceil((0)::numeric) ==> TYPES numeric ==> 0
SELECT ceil(('-Infinity')::numeric) ==> TYPES numeric ==> -Infinity
SELECT floor((0.95)::numeric) ==> TYPES numeric ==> 0
SELECT floor((99999999999999999999.99)::numeric) ==> TYPES numeric ==> 99999999999999999999
SELECT round((1)::numeric) ==> TYPES numeric ==> 1
SELECT round((1.000)::numeric) ==> TYPES numeric ==> 1
SELECT trunc((0.95)::numeric) ==> TYPES numeric ==> 0
SELECT trunc((1e-30)::numeric) ==> TYPES numeric ==> 0
SELECT trunc(('NaN')::numeric) ==> TYPES numeric ==> NaN
SELECT trunc(('Infinity')::numeric) ==> TYPES numeric ==> Infinity
SELECT sqrt((1)::numeric) ==> TYPES numeric ==> 1.000000000000000
SELECT ln((100)::numeric) ==> TYPES numeric ==> 4.6051701859880914
SELECT ln(('NaN')::numeric) ==> TYPES numeric ==> NaN
SELECT scale((0)::numeric) ==> TYPES integer ==> 0
SELECT scale((2.5)::numeric) ==> TYPES integer ==> 1
SELECT scale((0.95)::numeric) ==> TYPES integer ==> 2
SELECT scale((1.00000001)::numeric) ==> TYPES integer ==> 8
SELECT min_scale((-0.5)::numeric) ==> TYPES integer ==> 1
SELECT trim_scale((1.000)::numeric) ==> TYPES numeric ==> 1
SELECT exp((0)::numeric) ==> TYPES numeric ==> 1.0000000000000000
SELECT exp((0.00)::numeric) ==> TYPES numeric ==> 1.0000000000000000
SELECT exp((0.5)::numeric) ==> TYPES numeric ==> 1.6487212707001281
SELECT exp((-0.5)::numeric) ==> TYPES numeric ==> 0.6065306597126334
SELECT exp((1)::numeric) ==> TYPES numeric ==> 2.7182818284590452
SELECT exp((2.5)::numeric) ==> TYPES numeric ==> 12.182493960703473
SELECT exp((1e-30)::numeric) ==> TYPES numeric ==> 1.000000000000000000000000000001
SELECT exp((100)::numeric) ==> TYPES numeric ==> 26881171418161354484126255515800135873611119
SELECT exp((-100)::numeric) ==> TYPES numeric ==> 0.00000000000000000000000000000000000000000003720075976020836
SELECT exp((123.456)::numeric) ==> TYPES numeric ==> 413294435277809344957685441227343146614594393746575438.725
SELECT exp((-40.00000000000000000001)::numeric) ==> TYPES numeric ==> 0.000000000000000004248354255291589
SELECT exp(('NaN')::numeric) ==> TYPES numeric ==> NaN
SELECT exp(('Infinity')::numeric) ==> TYPES numeric ==> Infinity
SELECT exp(('-Infinity')::numeric) ==> TYPES numeric ==> 0
SELECT exp((6000)::numeric) ==> ERROR 22003
SELECT round((0.00)::numeric, -3) ==> TYPES numeric ==> 0
SELECT round((-0.5)::numeric, -3) ==> TYPES numeric ==> 0
SELECT round((1)::numeric, 25) ==> TYPES numeric ==> 1.0000000000000000000000000
SELECT round((1.000)::numeric, 25) ==> TYPES numeric ==> 1.0000000000000000000000000
SELECT round((2.5)::numeric, 25) ==> TYPES numeric ==> 2.5000000000000000000000000
SELECT round((-2.5)::numeric, 0) ==> TYPES numeric ==> -3
SELECT round((1e-30)::numeric, -3) ==> TYPES numeric ==> 0
SELECT round((1e-30)::numeric, 2) ==> TYPES numeric ==> 0.00
SELECT round(('NaN')::numeric, 0) ==> TYPES numeric ==> NaN
SELECT round(('NaN')::numeric, 2) ==> TYPES numeric ==> NaN
SELECT round(('Infinity')::numeric, 0) ==> TYPES numeric ==> Infinity
SELECT round(('Infinity')::numeric, 2) ==> TYPES numeric ==> Infinity
SELECT trunc((0.5)::numeric, 0) ==> TYPES numeric ==> 0
SELECT trunc((0.5)::numeric, 25) ==> TYPES numeric ==> 0.5000000000000000000000000
SELECT trunc((1)::numeric, 25) ==> TYPES numeric ==> 1.0000000000000000000000000
SELECT trunc((2.5)::numeric, 0) ==> TYPES numeric ==> 2
SELECT trunc((2.5)::numeric, 25) ==> TYPES numeric ==> 2.5000000000000000000000000
SELECT trunc((1.00000001)::numeric, 2) ==> TYPES numeric ==> 1.00
SELECT trunc((12345.6789)::numeric, 2) ==> TYPES numeric ==> 12345.67
SELECT trunc((0.000123)::numeric, -3) ==> TYPES numeric ==> 0
SELECT trunc((1e-30)::numeric, 2) ==> TYPES numeric ==> 0.00
SELECT trunc((7)::numeric, -1) ==> TYPES numeric ==> 0
SELECT trunc(('NaN')::numeric, -3) ==> TYPES numeric ==> NaN
SELECT trunc(('-Infinity')::numeric, 25) ==> TYPES numeric ==> -Infinity
SELECT log((0.00)::numeric, (99999999999999999999.99)::numeric) ==> ERROR 2201E
SELECT log((-2.5)::numeric, (0.000123)::numeric) ==> ERROR 2201E
SELECT log((0.95)::numeric, (0.95)::numeric) ==> TYPES numeric ==> 1.0000000000000000
SELECT log((1e-30)::numeric, (0.00)::numeric) ==> ERROR 2201E
SELECT mod((1)::numeric, ('Infinity')::numeric) ==> TYPES numeric ==> 1
SELECT mod((0.95)::numeric, (0.00)::numeric) ==> ERROR 22012
SELECT mod((0.95)::numeric, (0.5)::numeric) ==> TYPES numeric ==> 0.45
SELECT mod((1.00000001)::numeric, (7)::numeric) ==> TYPES numeric ==> 1.00000001
SELECT mod((0.000123)::numeric, (99999999999999999999.99)::numeric) ==> TYPES numeric ==> 0.000123
SELECT mod((1e-30)::numeric, (-2.5)::numeric) ==> TYPES numeric ==> 0.000000000000000000000000000001
SELECT mod((100)::numeric, (0.95)::numeric) ==> TYPES numeric ==> 0.25
SELECT mod(('NaN')::numeric, (-0.5)::numeric) ==> TYPES numeric ==> NaN
SELECT div((1.00000001)::numeric, (1)::numeric) ==> TYPES numeric ==> 1
SELECT div((100)::numeric, ('-Infinity')::numeric) ==> TYPES numeric ==> 0
SELECT gcd((0.5)::numeric, (1e-30)::numeric) ==> TYPES numeric ==> 0.000000000000000000000000000001
SELECT gcd((0.000123)::numeric, ('-Infinity')::numeric) ==> TYPES numeric ==> NaN
SELECT gcd((1e-30)::numeric, (1e-30)::numeric) ==> TYPES numeric ==> 0.000000000000000000000000000001
SELECT gcd((7)::numeric, (7)::numeric) ==> TYPES numeric ==> 7
SELECT gcd(('-Infinity')::numeric, (1.00000001)::numeric) ==> TYPES numeric ==> NaN
SELECT gcd(('-Infinity')::numeric, (12345.6789)::numeric) ==> TYPES numeric ==> NaN
SELECT lcm((2.5)::numeric, ('Infinity')::numeric) ==> TYPES numeric ==> NaN
SELECT lcm((1.00000001)::numeric, (0.000123)::numeric) ==> TYPES numeric ==> 12300.00012300
SELECT lcm((12345.6789)::numeric, ('-Infinity')::numeric) ==> TYPES numeric ==> NaN
SELECT lcm(('-Infinity')::numeric, (1e-30)::numeric) ==> TYPES numeric ==> NaN
SELECT (0.5)::numeric + (12345.6789)::numeric ==> TYPES numeric ==> 12346.1789
SELECT (-0.5)::numeric + (0.00)::numeric ==> TYPES numeric ==> -0.50
SELECT (-0.5)::numeric / ('Infinity')::numeric ==> TYPES numeric ==> 0
SELECT (1.000)::numeric * (-2.5)::numeric ==> TYPES numeric ==> -2.5000
SELECT (1.000)::numeric / (0.000123)::numeric ==> TYPES numeric ==> 8130.0813008130081301
SELECT (2.5)::numeric / ('-Infinity')::numeric ==> TYPES numeric ==> 0
SELECT (-2.5)::numeric + (0)::numeric ==> TYPES numeric ==> -2.5
SELECT (-2.5)::numeric + ('-Infinity')::numeric ==> TYPES numeric ==> -Infinity
SELECT (-2.5)::numeric * (1)::numeric ==> TYPES numeric ==> -2.5
SELECT (-2.5)::numeric * (12345.6789)::numeric ==> TYPES numeric ==> -30864.19725
SELECT (1.00000001)::numeric * (1e-30)::numeric ==> TYPES numeric ==> 0.00000000000000000000000000000100000001
SELECT (12345.6789)::numeric + (0)::numeric ==> TYPES numeric ==> 12345.6789
SELECT (12345.6789)::numeric / (1.00000001)::numeric ==> TYPES numeric ==> 12345.6787765432122346
SELECT (99999999999999999999.99)::numeric + ('Infinity')::numeric ==> TYPES numeric ==> Infinity
SELECT (99999999999999999999.99)::numeric * (-0.5)::numeric ==> TYPES numeric ==> -49999999999999999999.995
SELECT (1e-30)::numeric + (-2.5)::numeric ==> TYPES numeric ==> -2.499999999999999999999999999999
SELECT (1e-30)::numeric + (12345.6789)::numeric ==> TYPES numeric ==> 12345.678900000000000000000000000001
SELECT (1e-30)::numeric * (12345.6789)::numeric ==> TYPES numeric ==> 0.0000000000000000000000000123456789
SELECT (1e-30)::numeric * (7)::numeric ==> TYPES numeric ==> 0.000000000000000000000000000007
SELECT (1e-30)::numeric / (1e-30)::numeric ==> TYPES numeric ==> 1.000000000000000000000000000000
SELECT (100)::numeric + ('NaN')::numeric ==> TYPES numeric ==> NaN
SELECT (100)::numeric * (2.5)::numeric ==> TYPES numeric ==> 250.0
SELECT ('-Infinity')::numeric + ('NaN')::numeric ==> TYPES numeric ==> NaN
SELECT ('-Infinity')::numeric / (1.000)::numeric ==> TYPES numeric ==> -Infinity
SELECT power((0)::numeric, (2.5)::numeric) ==> TYPES numeric ==> 0.0000000000000000
SELECT power((0)::numeric, (1e-30)::numeric) ==> TYPES numeric ==> 0.0000000000000000
SELECT power((0.00)::numeric, (-3)::numeric) ==> ERROR 2201F
SELECT power((0.00)::numeric, ('Infinity')::numeric) ==> TYPES numeric ==> 0
SELECT power((0.5)::numeric, (1e-30)::numeric) ==> TYPES numeric ==> 0.999999999999999999999999999999
SELECT power((0.5)::numeric, ('Infinity')::numeric) ==> TYPES numeric ==> 0
SELECT power((-0.5)::numeric, ('NaN')::numeric) ==> TYPES numeric ==> NaN
SELECT power((1)::numeric, ('Infinity')::numeric) ==> TYPES numeric ==> 1
SELECT power((1)::numeric, ('-Infinity')::numeric) ==> TYPES numeric ==> 1
SELECT power((2.5)::numeric, (-3)::numeric) ==> TYPES numeric ==> 0.0640000000000000
SELECT power((2.5)::numeric, (-0.5)::numeric) ==> TYPES numeric ==> 0.6324555320336759
SELECT power((-2.5)::numeric, (-3)::numeric) ==> TYPES numeric ==> -0.0640000000000000
SELECT power((1.00000001)::numeric, (3.000)::numeric) ==> TYPES numeric ==> 1.0000000300000003
SELECT power((0.000123)::numeric, (0.5)::numeric) ==> TYPES numeric ==> 0.01109053650640942
SELECT power((0.000123)::numeric, (2.5)::numeric) ==> TYPES numeric ==> 0.0000000001677887268054681
SELECT power((0.000123)::numeric, ('-Infinity')::numeric) ==> TYPES numeric ==> Infinity
SELECT power((99999999999999999999.99)::numeric, (-1)::numeric) ==> TYPES numeric ==> 0.0000000000000000
SELECT power((99999999999999999999.99)::numeric, (7)::numeric) ==> TYPES numeric ==> 99999999999999999999930000000000000000000020999999999999999999996500000000000000000000349999999999999999999979000000000000000000000699999999.9999999999999900
SELECT power((7)::numeric, (-3)::numeric) ==> TYPES numeric ==> 0.0029154518950437
SELECT power((7)::numeric, (3.000)::numeric) ==> TYPES numeric ==> 343.0000000000000000
SELECT power((100)::numeric, (-1)::numeric) ==> TYPES numeric ==> 0.0100000000000000
SELECT power((100)::numeric, ('Infinity')::numeric) ==> TYPES numeric ==> Infinity
SELECT power(('NaN')::numeric, (1e-30)::numeric) ==> TYPES numeric ==> NaN
SELECT power(('-Infinity')::numeric, (7)::numeric) ==> TYPES numeric ==> -Infinity
SELECT 1.000001 ^ 1000000 ==> TYPES numeric ==> 2.7182804693193769
SELECT 0.99 ^ 3000 ==> TYPES numeric ==> 0.0000000000000805
SELECT 1.0000000001 ^ 3000000000 ==> TYPES numeric ==> 1.3498588075557552
SELECT (-1.0) ^ 3000000001 ==> TYPES numeric ==> -1.0000000000000000
SELECT 0.1 ^ 100 ==> TYPES numeric ==> 0.0000000000000000
SELECT 2.0 ^ 1000 ==> TYPES numeric ==> 10715086071862673209484250490600018105614048117055336074437503883703510511249361224931983788156958581275946729175531468251871452856923140435984577574698574803934567774824230985421074605062371141877954182153046474983581941267398767559165543946077062914571196477686542167660429831652624386837205668069376.0000000000000000
SELECT 0.5 ^ 100.5 ==> TYPES numeric ==> 0.0000000000000000000000000000005578088954947358
SELECT abs(0) ==> TYPES integer ==> 0
SELECT abs(1) ==> TYPES integer ==> 1
SELECT abs(-1) ==> TYPES integer ==> 1
SELECT abs(7) ==> TYPES integer ==> 7
SELECT abs(-12) ==> TYPES integer ==> 12
SELECT abs(2147483647) ==> TYPES integer ==> 2147483647
SELECT abs((-2147483648)) ==> ERROR 22003
SELECT abs(9223372036854775807) ==> TYPES bigint ==> 9223372036854775807
SELECT abs((-9223372036854775808)) ==> ERROR 22003
SELECT abs((-32768)::int2) ==> ERROR 22003
SELECT abs(18::int2) ==> TYPES smallint ==> 18
SELECT @(0) ==> TYPES integer ==> 0
SELECT @(1) ==> TYPES integer ==> 1
SELECT @(-1) ==> TYPES integer ==> 1
SELECT @(7) ==> TYPES integer ==> 7
SELECT @(-12) ==> TYPES integer ==> 12
SELECT @(2147483647) ==> TYPES integer ==> 2147483647
SELECT @((-2147483648)) ==> ERROR 22003
SELECT @(9223372036854775807) ==> TYPES bigint ==> 9223372036854775807
SELECT @((-9223372036854775808)) ==> ERROR 22003
SELECT @((-32768)::int2) ==> ERROR 22003
SELECT @(18::int2) ==> TYPES smallint ==> 18
SELECT mod(-1, 9223372036854775807) ==> TYPES bigint ==> -1
SELECT mod(7, (-9223372036854775808)) ==> TYPES bigint ==> 7
SELECT mod(-12, (-2147483648)) ==> TYPES integer ==> -12
SELECT mod((-2147483648), 1) ==> TYPES integer ==> 0
SELECT mod((-2147483648), (-9223372036854775808)) ==> TYPES bigint ==> -2147483648
SELECT mod((-9223372036854775808), 0) ==> ERROR 22012
SELECT mod((-9223372036854775808), 1) ==> TYPES bigint ==> 0
SELECT mod((-9223372036854775808), (-32768)::int2) ==> TYPES bigint ==> 0
SELECT mod((-32768)::int2, (-32768)::int2) ==> TYPES smallint ==> 0
SELECT mod(18::int2, 18::int2) ==> TYPES smallint ==> 0
SELECT gcd(7, 1) ==> TYPES integer ==> 1
SELECT gcd(9223372036854775807, 1) ==> TYPES bigint ==> 1
SELECT gcd((-9223372036854775808), -1) ==> TYPES bigint ==> 1
SELECT gcd((-9223372036854775808), -12) ==> TYPES bigint ==> 4
SELECT gcd((-9223372036854775808), 2147483647) ==> TYPES bigint ==> 1
SELECT gcd(18::int2, 0) ==> TYPES integer ==> 18
SELECT gcd(18::int2, 7) ==> TYPES integer ==> 1
SELECT lcm(1, 2147483647) ==> TYPES integer ==> 2147483647
SELECT lcm(7, (-32768)::int2) ==> TYPES integer ==> 229376
SELECT lcm(-12, 2147483647) ==> ERROR 22003
SELECT lcm(2147483647, (-2147483648)) ==> ERROR 22003
SELECT lcm(9223372036854775807, -12) ==> ERROR 22003
SELECT lcm((-9223372036854775808), 9223372036854775807) ==> ERROR 22003
SELECT lcm((-32768)::int2, (-9223372036854775808)) ==> ERROR 22003
SELECT 0 - -12 ==> TYPES integer ==> 12
SELECT 0 * -1 ==> TYPES integer ==> 0
SELECT 0 | -12 ==> TYPES integer ==> -12
SELECT 0 # 1 ==> TYPES integer ==> 1
SELECT 1 # 18::int2 ==> TYPES integer ==> 19
SELECT -1 / -1 ==> TYPES integer ==> 1
SELECT -1 & 18::int2 ==> TYPES integer ==> 18
SELECT -1 # 0 ==> TYPES integer ==> -1
SELECT 7 * (-9223372036854775808) ==> ERROR 22003
SELECT -12 + 9223372036854775807 ==> TYPES bigint ==> 9223372036854775795
SELECT 2147483647 - 2147483647 ==> TYPES integer ==> 0
SELECT 2147483647 - (-32768)::int2 ==> ERROR 22003
SELECT 2147483647 / 0 ==> ERROR 22012
SELECT 2147483647 | 18::int2 ==> TYPES integer ==> 2147483647
SELECT (-2147483648) * -1 ==> ERROR 22003
SELECT (-2147483648) / 9223372036854775807 ==> TYPES bigint ==> 0
SELECT (-2147483648) # -12 ==> TYPES integer ==> 2147483636
SELECT (-2147483648) # (-2147483648) ==> TYPES integer ==> 0
SELECT (-9223372036854775808) * 0 ==> TYPES bigint ==> 0
SELECT (-9223372036854775808) / (-9223372036854775808) ==> TYPES bigint ==> 1
SELECT (-32768)::int2 + (-9223372036854775808) ==> ERROR 22003
SELECT (-32768)::int2 | -1 ==> TYPES integer ==> -1
SELECT (-32768)::int2 | -12 ==> TYPES integer ==> -12
SELECT (-32768)::int2 # 7 ==> TYPES integer ==> -32761
SELECT 0 >> 33 ==> TYPES integer ==> 0
SELECT 1 << -1 ==> TYPES integer ==> -2147483648
SELECT -1 << -1 ==> TYPES integer ==> -2147483648
SELECT -1 >> 3 ==> TYPES integer ==> -1
SELECT -1 >> -1 ==> TYPES integer ==> -1
SELECT 7 << 3 ==> TYPES integer ==> 56
SELECT 7 << -1 ==> TYPES integer ==> -2147483648
SELECT 7 >> 3 ==> TYPES integer ==> 0
SELECT -12 << 3 ==> TYPES integer ==> -96
SELECT -12 >> 3 ==> TYPES integer ==> -2
SELECT 2147483647 >> 0 ==> TYPES integer ==> 2147483647
SELECT (-2147483648) << -1 ==> TYPES integer ==> 0
SELECT (-2147483648) >> 3 ==> TYPES integer ==> -268435456
SELECT 9223372036854775807 << 0 ==> TYPES bigint ==> 9223372036854775807
SELECT 9223372036854775807 << -1 ==> TYPES bigint ==> -9223372036854775808
SELECT (-9223372036854775808) << -1 ==> TYPES bigint ==> 0
SELECT (-32768)::int2 << -1 ==> TYPES smallint ==> 0
SELECT (-32768)::int2 >> 3 ==> TYPES smallint ==> -4096
SELECT (-32768)::int2 >> 33 ==> TYPES smallint ==> -16384
SELECT 18::int2 << 3 ==> TYPES smallint ==> 144
SELECT 18::int2 << 33 ==> TYPES smallint ==> 36
SELECT 18::int2 << -1 ==> TYPES smallint ==> 0
SELECT 18::int2 >> 33 ==> TYPES smallint ==> 9
SELECT 18::int2 >> -1 ==> TYPES smallint ==> 0
SELECT factorial(-1) ==> ERROR 22003
SELECT factorial(0) ==> TYPES numeric ==> 1
SELECT factorial(1) ==> TYPES numeric ==> 1
SELECT factorial(5) ==> TYPES numeric ==> 120
SELECT factorial(25) ==> TYPES numeric ==> 15511210043330985984000000
SELECT width_bucket(-1::float8, 1, 1, 3) ==> ERROR 2201G
SELECT width_bucket(-1::float8, 0.1, 0.7, 3) ==> TYPES integer ==> 0
SELECT width_bucket(-1::numeric, 0.1, 0.7, 3) ==> TYPES integer ==> 0
SELECT width_bucket(0::numeric, 0, 10, 2147483647) ==> TYPES integer ==> 1
SELECT width_bucket(0.3::numeric, 0.1, 0.7, 0) ==> ERROR 2201G
SELECT width_bucket(5::numeric, 0, 'Infinity', 2147483647) ==> ERROR 2201G
SELECT width_bucket(9.99::float8, 0, 'Infinity', 0) ==> ERROR 2201G
SELECT width_bucket(9.99::numeric, 1, 1, 3) ==> ERROR 2201G
SELECT width_bucket(9.99::numeric, 1, 1, 2147483647) ==> ERROR 2201G
SELECT width_bucket(9.99::numeric, 0, 'Infinity', 3) ==> ERROR 2201G
SELECT width_bucket(10::float8, 0, 'Infinity', 3) ==> ERROR 2201G
SELECT width_bucket(10::numeric, 0, 10, 3) ==> TYPES integer ==> 4
SELECT width_bucket(10::numeric, 0, 10, 2147483647) ==> ERROR 22003
SELECT width_bucket(10::numeric, 1, 1, 10) ==> ERROR 2201G
SELECT width_bucket(10::numeric, 1, 1, 2147483647) ==> ERROR 2201G
SELECT width_bucket(10::numeric, 0, 'Infinity', 0) ==> ERROR 2201G
SELECT width_bucket('NaN'::numeric, 10, 0, 3) ==> ERROR 2201G
SELECT width_bucket('NaN'::numeric, 0, 'Infinity', 2147483647) ==> ERROR 2201G
SELECT width_bucket('NaN'::numeric, 0.1, 0.7, 0) ==> ERROR 2201G
SELECT width_bucket('Infinity'::float8, 1, 1, 3) ==> ERROR 2201G
SELECT width_bucket('Infinity'::float8, 0, 'Infinity', 10) ==> ERROR 2201G
SELECT width_bucket('Infinity'::float8, 0, 'Infinity', 2147483647) ==> ERROR 2201G
SELECT width_bucket('Infinity'::float8, 0.1, 0.7, 3) ==> TYPES integer ==> 4
SELECT width_bucket('Infinity'::numeric, 0.1, 0.7, 10) ==> TYPES integer ==> 11
SELECT min(r) >= 0, max(r) < 1, count(DISTINCT r), abs(avg(r) - 0.5) < 0.1 FROM (SELECT random() r FROM generate_series(1, 1000)) s ==> TYPES boolean, boolean, bigint, boolean ==> t|t|1000|t
SELECT greatest(1, NULL::int) ==> TYPES integer ==> 1
SELECT greatest(1, 3::int8) ==> TYPES bigint ==> 3
SELECT greatest(2.5, 1) ==> TYPES numeric ==> 2.5
SELECT greatest('NaN'::float8, 1) ==> TYPES double precision ==> NaN
SELECT least(1, 1) ==> TYPES integer ==> 1
SELECT least(1, NULL::int) ==> TYPES integer ==> 1
SELECT least(1, 3::int8) ==> TYPES bigint ==> 1
SELECT least(NULL, 1) ==> TYPES integer ==> 1
SELECT least(NULL, NULL::int) ==> TYPES integer ==> NULL
SELECT least(NULL, 3::int8) ==> TYPES bigint ==> 3
SELECT least(2.5, 3::int8) ==> TYPES numeric ==> 2.5
SELECT nullif(NULL, 1) ==> TYPES integer ==> NULL
SELECT nullif(NULL, NULL::int) ==> TYPES integer ==> NULL
SELECT nullif(NULL, 3::int8) ==> TYPES bigint ==> NULL
SELECT coalesce(1, 1) ==> TYPES integer ==> 1
SELECT coalesce(NULL, 1) ==> TYPES integer ==> 1
SELECT num_nulls(1, NULL::int) ==> TYPES integer ==> 1
SELECT num_nulls(1, 3::int8) ==> TYPES integer ==> 0
SELECT num_nulls(2.5, NULL::int) ==> TYPES integer ==> 1
SELECT num_nulls('NaN'::float8, 3::int8) ==> TYPES integer ==> 0
SELECT num_nonnulls(1, NULL::int) ==> TYPES integer ==> 1
SELECT num_nonnulls(NULL, NULL::int) ==> TYPES integer ==> 0
SELECT num_nonnulls(2.5, NULL::int) ==> TYPES integer ==> 1
SELECT num_nonnulls('NaN'::float8, NULL::int) ==> TYPES integer ==> 1
SELECT ('-0'::float8)::int8 ==> TYPES bigint ==> 0
SELECT ('0.5'::float8)::int8 ==> TYPES bigint ==> 0
SELECT ('-1'::float8)::int2 ==> TYPES smallint ==> -1
SELECT ('-1'::float8)::text ==> TYPES text ==> -1
SELECT ('1'::float8)::int2 ==> TYPES smallint ==> 1
SELECT ('1'::float8)::numeric ==> TYPES numeric ==> 1
SELECT ('2.5'::float8)::text ==> TYPES text ==> 2.5
SELECT ('-3.5'::float8)::int8 ==> TYPES bigint ==> -4
SELECT ('-3.5'::float8)::float4 ==> TYPES real ==> -3.5
SELECT ('45'::float8)::int4 ==> TYPES integer ==> 45
SELECT ('60'::float8)::int4 ==> TYPES integer ==> 60
SELECT ('90'::float8)::int4 ==> TYPES integer ==> 90
SELECT ('-135'::float8)::int2 ==> TYPES smallint ==> -135
SELECT ('-135'::float8)::int8 ==> TYPES bigint ==> -135
SELECT ('180'::float8)::text ==> TYPES text ==> 180
SELECT ('361.25'::float8)::int4 ==> TYPES integer ==> 361
SELECT ('800'::float8)::int2 ==> TYPES smallint ==> 800
SELECT ('-800'::float8)::numeric ==> TYPES numeric ==> -800
SELECT ('1e308'::float8)::int2 ==> ERROR 22003
SELECT ('1e308'::float8)::text ==> TYPES text ==> 1e+308
SELECT ('NaN'::float8)::float4 ==> TYPES real ==> NaN
SELECT ('NaN'::float8)::text ==> TYPES text ==> NaN
SELECT ('Infinity'::float8)::int4 ==> ERROR 22003
SELECT ('-Infinity'::float8)::int2 ==> ERROR 22003
SELECT (0)::numeric::int8 ==> TYPES bigint ==> 0
SELECT (0.00)::numeric::numeric(5,2) ==> TYPES numeric ==> 0.00
SELECT (0.5)::numeric::float4 ==> TYPES real ==> 0.5
SELECT (-0.5)::numeric::int8 ==> TYPES bigint ==> -1
SELECT (-0.5)::numeric::float4 ==> TYPES real ==> -0.5
SELECT (1)::numeric::int4 ==> TYPES integer ==> 1
SELECT (2.5)::numeric::int4 ==> TYPES integer ==> 3
SELECT (2.5)::numeric::float4 ==> TYPES real ==> 2.5
SELECT (-2.5)::numeric::int4 ==> TYPES integer ==> -3
SELECT (-2.5)::numeric::numeric(5,2) ==> TYPES numeric ==> -2.50
SELECT (0.95)::numeric::float4 ==> TYPES real ==> 0.95
SELECT (0.95)::numeric::numeric(5,2) ==> TYPES numeric ==> 0.95
SELECT (1.00000001)::numeric::float4 ==> TYPES real ==> 1
SELECT (1.00000001)::numeric::float8 ==> TYPES double precision ==> 1.00000001
SELECT (12345.6789)::numeric::int4 ==> TYPES integer ==> 12346
SELECT (12345.6789)::numeric::int8 ==> TYPES bigint ==> 12346
SELECT (0.000123)::numeric::float4 ==> TYPES real ==> 0.000123
SELECT (99999999999999999999.99)::numeric::int4 ==> ERROR 22003
SELECT (99999999999999999999.99)::numeric::float4 ==> TYPES real ==> 1e+20
SELECT (99999999999999999999.99)::numeric::numeric(5,2) ==> ERROR 22003
SELECT (1e-30)::numeric::int4 ==> TYPES integer ==> 0
SELECT (100)::numeric::float8 ==> TYPES double precision ==> 100
SELECT ('-Infinity')::numeric::int4 ==> ERROR 0A000
SELECT ('-Infinity')::numeric::float4 ==> TYPES real ==> -Infinity
SELECT nullif(1::int2, 2::int2) ==> TYPES smallint ==> 1
SELECT nullif(1::int2, 1) ==> TYPES smallint ==> NULL
SELECT nullif(1::int2, 2::int8) ==> TYPES smallint ==> 1
SELECT nullif(1::int2, 2::float4) ==> TYPES double precision ==> 1
SELECT nullif(1, 2::int2) ==> TYPES integer ==> 1
SELECT nullif(1, 2::int8) ==> TYPES integer ==> 1
SELECT nullif(1, 2::float4) ==> TYPES double precision ==> 1
SELECT nullif(1::int8, 1) ==> TYPES bigint ==> NULL
SELECT nullif(1::int8, 2::int8) ==> TYPES bigint ==> 1
SELECT nullif(1::int8, 2.0) ==> TYPES numeric ==> 1
SELECT nullif(1::int8, 2::float4) ==> TYPES double precision ==> 1
SELECT nullif(1::int8, '2') ==> TYPES bigint ==> 1
SELECT nullif(1.0, 1) ==> TYPES numeric ==> NULL
SELECT nullif(1.0, 2::float4) ==> TYPES double precision ==> 1
SELECT nullif(1::float4, 2.0) ==> TYPES real ==> 1
SELECT nullif(1::float4, 2::float4) ==> TYPES real ==> 1
SELECT nullif(1::float4, 1::float8) ==> TYPES real ==> NULL
SELECT nullif(1::float4, '2') ==> TYPES real ==> 1
SELECT nullif(1::float8, 2::int8) ==> TYPES double precision ==> 1
SELECT nullif(1::float8, 2.0) ==> TYPES double precision ==> 1
SELECT nullif(1::float8, 2::float4) ==> TYPES double precision ==> 1
SELECT nullif('1', 2::float4) ==> TYPES real ==> 1
SELECT nullif('1', 1::float8) ==> TYPES double precision ==> NULL
SELECT nullif('1', '2') ==> TYPES text ==> 1
SELECT nullif('a'::varchar, '') ==> TYPES text ==> a
SELECT nullif('a'::varchar, 'a'::text) ==> TYPES text ==> NULL
SELECT nullif('a'::varchar, 'b'::varchar) ==> TYPES text ==> a
SELECT nullif('a'::name, '') ==> TYPES name ==> a
SELECT nullif('a', '') ==> TYPES text ==> a
SELECT nullif('a', 'a'::text) ==> TYPES text ==> NULL
SELECT nullif('a', 'b'::varchar) ==> TYPES text ==> a
SELECT nullif('a'::text, '') ==> TYPES text ==> a
SELECT nullif('a'::text, 'a'::text) ==> TYPES text ==> NULL
SELECT nullif('a'::text, 'b'::varchar) ==> TYPES text ==> a
-- Roots just below the middle between two results, and frames of infinite size
SELECT sqrt(4.000000000000002) ==> TYPES numeric ==> 2.000000000000000
SELECT sqrt(0.99999999999999999999) ==> TYPES numeric ==> 0.99999999999999999999
SELECT count(*) OVER (ORDER BY x RANGE BETWEEN 'inf' PRECEDING AND 'inf' FOLLOWING) FROM (VALUES ('-inf'), (2::numeric), ('inf'), ('NaN')) t (x) ORDER BY x ==> TYPES bigint ==> 3 ==> 3 ==> 3 ==> 1
SELECT count(*) OVER (ORDER BY x DESC RANGE BETWEEN 'inf' PRECEDING AND 'inf' PRECEDING) FROM (VALUES ('-inf'), (2::numeric), ('inf'), ('NaN')) t (x) ORDER BY x ==> TYPES bigint ==> 3 ==> 1 ==> 1 ==> 1
