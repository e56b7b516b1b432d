-- SPDX-License-Identifier: Apache-2.0
-- to_char(), to_timestamp(), to_date() and to_number().
SET TIME ZONE 'Europe/Berlin'
SELECT to_char(timestamptz '2021-01-03 12:09:59.9', 'DDth DDTH MMth YYYYth HH24TH FMDDth DDSP') ==> TYPES text ==> 03rd 03RD 01st 2021st 12TH 3rd 03
SELECT to_char(timestamptz '0900-12-11 23:00', 'RM rm|') ==> TYPES text ==> 'XII  xii |'
SELECT to_char(timestamptz '0900-12-11 23:00', 'FMHH FMHH24 FMMI FMSS FMMS FMUS FMYYYY FMYY FMMM FMDD FMDDD FMWW FMCC FMRM') ==> TYPES text ==> 11 23 0 0 000 000000 900 0 12 11 345 50 9 XII
SELECT to_char(timestamptz '0900-12-11 23:00', 'Hello World FM, FX fmx') ==> TYPES text ==> Hello 2orl7 ,  x
SELECT to_char(timestamptz 'infinity', 'HH HH12 HH24 MI SS MS US') ==> TYPES text ==> NULL
SELECT to_char(timestamp '0001-01-01 00:00 BC', 'FMMonth FMDay TMMonth TMDay FMOF FMTZH FMTZM') ==> TYPES text ==> January Saturday January Saturday +0 +00 00
SELECT to_char(timestamp '0001-01-01 00:00 BC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"') ==> TYPES text ==> 0001-01-01T00:00:00.000Z
SELECT to_char(timestamp '0900-12-11 23:00', 'FF1 FF2 FF3 FF4 FF5 FF6 SSSS SSSSS') ==> TYPES text ==> 0 00 000 0000 00000 000000 82800 82800
SELECT to_char(timestamp '0900-12-11 23:00', 'IDDD D ID IW J') ==> TYPES text ==> 342 7 6 49 2050123
SELECT to_char(timestamp '0900-12-11 23:00', 'Hello World FM, FX fmx') ==> TYPES text ==> Hello 2orl7 ,  x
SELECT to_char(timestamp 'infinity', 'RM rm|') ==> TYPES text ==> NULL
SELECT to_char(date '2024-10-27 00:30:02.045678Z', 'RM rm|') ==> TYPES text ==> 'X    x   |'
SELECT to_char(date '2021-01-03 12:09:59.9', 'IYYY IYY IY I') ==> TYPES text ==> 2020 020 20 0
SELECT to_char(date '0001-01-01 00:00 BC', 'HH HH12 HH24 MI SS MS US') ==> TYPES text ==> 12 12 00 00 00 000 000000
SELECT to_char(date '0001-01-01 00:00 BC', 'TZ tz TZH TZM OF') ==> TYPES text ==> LMT lmt +00 53 +00:53
SELECT to_char(date '0001-01-01 00:00 BC', 'yyyy-mm-dd hh24:mi:ss') ==> TYPES text ==> 0001-01-01 00:00:00
SELECT to_char(date '0900-12-11 23:00', 'AM pm A.M. p.m.') ==> TYPES text ==> AM am A.M. a.m.
SELECT to_char(date '0900-12-11 23:00', 'FMMonth FMDay TMMonth TMDay FMOF FMTZH FMTZM') ==> TYPES text ==> December Saturday December Saturday +0:53 +00 53
SELECT to_char(date '2000-05-22 13:00', 'HH HH12 HH24 MI SS MS US') ==> TYPES text ==> 12 12 00 00 00 000 000000
SELECT to_char(date '2000-05-22 13:00', 'DDth DDTH MMth YYYYth HH24TH FMDDth DDSP') ==> TYPES text ==> 22nd 22ND 05th 2000th 00TH 22nd 22
SELECT to_char(date '2000-05-22 13:00', 'Yyyy Mm Dd') ==> TYPES text ==> 0000 Mm 22
SELECT to_char(date 'infinity', 'DAY Day day DY Dy dy') ==> TYPES text ==> NULL
SELECT to_char(date 'infinity', 'FMHH FMHH24 FMMI FMSS FMMS FMUS FMYYYY FMYY FMMM FMDD FMDDD FMWW FMCC FMRM') ==> TYPES text ==> NULL
SELECT to_char(date 'infinity', 'Yyyy Mm Dd') ==> TYPES text ==> NULL
SELECT to_char(interval '0', 'AM pm A.M. p.m.') ==> TYPES text ==> AM am A.M. a.m.
SELECT to_char(interval '0', 'MM DDD DD WW W CC Q') ==> TYPES text ==> '00 000 00 01 1 00 '
SELECT to_char(interval '0', 'DAY Day day DY Dy dy') ==> ERROR 22007
SELECT to_char(interval '0', 'RM rm|') ==> TYPES text ==> ' |'
SELECT to_char(interval '1 year 7 mons 3 days 28:05:06.789', 'FMHH FMHH24 FMMI FMSS FMMS FMUS FMYYYY FMYY FMMM FMDD FMDDD FMWW FMCC FMRM') ==> TYPES text ==> 4 28 5 6 789 789000 1 1 7 3 573 82 0 VII
SELECT to_char(interval '1 year 7 mons 3 days 28:05:06.789', 'yyyy-mm-dd hh24:mi:ss') ==> TYPES text ==> 0001-07-03 28:05:06
SELECT to_char(interval '1 year 7 mons 3 days 28:05:06.789', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"') ==> TYPES text ==> 0001-07-03T28:05:06.789Z
SELECT to_char(interval '1 year 7 mons 3 days 28:05:06.789', '') ==> TYPES text ==> NULL
SELECT to_char(interval '1 year 7 mons 3 days 28:05:06.789', 'Yyyy Mm Dd') ==> ERROR 22007
SELECT to_char(interval '-14 mons -4 days -01:01:01.5', '') ==> TYPES text ==> NULL
SELECT to_char(interval '2 years', 'MONTH Month month MON Mon mon') ==> ERROR 22007
SELECT to_char(interval '2 years', 'MM DDD DD WW W CC Q') ==> TYPES text ==> '00 720 00 103 1 00 '
SELECT to_char(interval '2 years', 'TZ tz TZH TZM OF') ==> ERROR 22007
SELECT to_char(interval '-2 years', 'AM pm A.M. p.m.') ==> TYPES text ==> AM am A.M. a.m.
SELECT to_char(interval '-2 years', 'BC ad B.C. a.d.') ==> ERROR 22007
SELECT to_char(interval '-2 years', 'MM DDD DD WW W CC Q') ==> TYPES text ==> '00 -720 00 -102 1 00 '
SELECT to_char(interval '-2 years', 'yyyy-mm-dd hh24:mi:ss') ==> TYPES text ==> -0002-00-00 00:00:00
SELECT to_char(interval '-2 years', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"') ==> TYPES text ==> -0002-00-00T00:00:00.000Z
SELECT to_char(interval '-2 years', '"a\"b" \"YY\" \Y ä "open') ==> TYPES text ==> a"b "-02" \-2 ä open
SELECT to_char(interval '-2 years', '') ==> TYPES text ==> NULL
SELECT to_char(time '13:04:05', 'Y,YYY YYYY YYY YY Y') ==> TYPES text ==> 0,000 0000 000 00 0
SELECT to_char(time '13:04:05', 'MM DDD DD WW W CC Q') ==> TYPES text ==> '00 000 00 01 1 00 '
SELECT to_char(time '13:04:05', 'IDDD D ID IW J') ==> ERROR 22007
SELECT to_char(time '13:04:05', 'yyyy-mm-dd hh24:mi:ss') ==> TYPES text ==> 0000-00-00 13:04:05
SET TIME ZONE 'America/St_Johns'
SELECT to_char(timestamptz '2024-01-01', 'TZ TZH:TZM OF FMOF') ==> TYPES text ==> NST -03:30 -03:30 -3:30
SELECT to_char(timestamptz '2024-07-01', 'TZ TZH:TZM OF FMOF') ==> TYPES text ==> NDT -02:30 -02:30 -2:30
SELECT to_timestamp('20230229', 'YYYYMMDD') ==> ERROR 22008
SELECT to_timestamp('2024-1-2', 'YYYYMMDD') ==> ERROR 22008
SELECT to_timestamp('20241', 'YYYYMMDD') ==> ERROR 22007
SELECT to_timestamp('  2000    JUN', 'YYYY MON') ==> TYPES timestamp with time zone ==> 2000-06-01 00:00:00-02:30
SELECT to_timestamp('2000JUN', 'YYYY///MON') ==> TYPES timestamp with time zone ==> 2000-06-01 00:00:00-02:30
SELECT to_timestamp('2000//JUN', 'YYYY/MON') ==> ERROR 22007
SELECT to_timestamp('2000y6m1d', 'yyyytMMtDDt') ==> TYPES timestamp with time zone ==> 2000-06-01 00:00:00-02:30
SELECT to_timestamp('2024-01-02T03:04:05.6Z', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"') ==> TYPES timestamp with time zone ==> 2024-01-02 03:04:05.6-03:30
SELECT to_timestamp('15:12:02.020.001230', 'HH24:MI:SS.MS.US') ==> TYPES timestamp with time zone ==> 0001-01-01 15:12:02.02123-03:30:52 BC
SELECT to_timestamp('1.1234567', 'SS.US') ==> ERROR 22008
SELECT to_timestamp('1.1234', 'SS.MS') ==> ERROR 22008
SELECT to_timestamp('2000  -10', 'YYYY  TZH') ==> TYPES timestamp with time zone ==> 2000-01-01 06:30:00-03:30
SELECT to_timestamp('2000 +05:30', 'YYYY TZH:TZM') ==> TYPES timestamp with time zone ==> 1999-12-31 15:00:00-03:30
SELECT to_timestamp('2000 03-0530', 'YYYY HH24TZHTZM') ==> TYPES timestamp with time zone ==> 2000-01-01 05:00:00-03:30
SELECT to_timestamp('2000 +16', 'YYYY TZH') ==> ERROR 22009
SELECT to_timestamp('95', 'YY') ==> TYPES timestamp with time zone ==> 1995-01-01 00:00:00-03:30
SELECT to_timestamp('5', 'Y') ==> TYPES timestamp with time zone ==> 2005-01-01 00:00:00-03:30
SELECT to_timestamp('2024', 'YY') ==> TYPES timestamp with time zone ==> 2024-01-01 00:00:00-03:30
SELECT to_timestamp('24', 'YYYY') ==> TYPES timestamp with time zone ==> 0024-01-01 00:00:00-03:30:52
SELECT to_timestamp('21 24', 'CC YY') ==> TYPES timestamp with time zone ==> 2024-01-01 00:00:00-03:30
SELECT to_timestamp('2 24 BC', 'CC YY BC') ==> TYPES timestamp with time zone ==> 0124-01-01 00:00:00-03:30:52 BC
SELECT to_timestamp('44 BC', 'YYYY BC') ==> TYPES timestamp with time zone ==> 0044-01-01 00:00:00-03:30:52 BC
SELECT to_timestamp('-44', 'YYYY') ==> TYPES timestamp with time zone ==> 0044-01-01 00:00:00-03:30:52 BC
SELECT to_timestamp('44 b.c.', 'YYYY A.D.') ==> TYPES timestamp with time zone ==> 0044-01-01 00:00:00-03:30:52 BC
SELECT to_timestamp('2006-42-4', 'IYYY-IW-ID') ==> TYPES timestamp with time zone ==> 2006-10-19 00:00:00-02:30
SELECT to_timestamp('2006-42-7', 'IYYY-IW-ID') ==> TYPES timestamp with time zone ==> 2006-10-22 00:00:00-02:30
SELECT to_timestamp('060', 'DDD') ==> ERROR 22007
SELECT to_timestamp('2024 10', 'YYYY WW') ==> TYPES timestamp with time zone ==> 2024-03-04 00:00:00-03:30
SELECT to_timestamp('2024 3 2', 'YYYY MM W') ==> TYPES timestamp with time zone ==> 2024-03-08 00:00:00-03:30
SELECT to_timestamp('2024 4', 'YYYY Q') ==> TYPES timestamp with time zone ==> 2024-01-01 00:00:00-03:30
SELECT to_timestamp('January', 'Mon') ==> TYPES timestamp with time zone ==> 0001-01-01 00:00:00-03:30:52 BC
SELECT to_timestamp('Jan', 'Month') ==> ERROR 22007
SELECT to_timestamp('12:30 AM', 'HH:MI AM') ==> TYPES timestamp with time zone ==> 0001-01-01 00:30:00-03:30:52 BC
SELECT to_timestamp('24:00', 'HH24:MI') ==> ERROR 22008
SELECT to_timestamp('86400', 'SSSSS') ==> ERROR 22008
SELECT to_timestamp('2024-13-01', 'YYYY-MM-DD') ==> ERROR 22008
SELECT to_timestamp('', 'YYYY') ==> TYPES timestamp with time zone ==> 0001-01-01 00:00:00-03:30:52 BC
SELECT to_timestamp('2024', '') ==> TYPES timestamp with time zone ==> 0001-01-01 00:00:00-03:30:52 BC
SELECT to_timestamp('99999999999', 'YYYY') ==> ERROR 22008
SELECT to_timestamp('1 2 2024', 'FMDDFMMMYYYY') ==> TYPES timestamp with time zone ==> 2024-02-01 00:00:00-03:30
SELECT to_date('20230229', 'YYYYMMDD') ==> ERROR 22008
SELECT to_date('2024-1-2', 'YYYYMMDD') ==> ERROR 22008
SELECT to_date('20241', 'YYYYMMDD') ==> ERROR 22007
SELECT to_date('  2000    JUN', 'YYYY MON') ==> TYPES date ==> 2000-06-01
SELECT to_date('2000 - JUN', 'YYYY-MON') ==> TYPES date ==> 2000-06-01
SELECT to_date('2000    JUN', 'FXYYYY MON') ==> ERROR 22007
SELECT to_date('2000/JUN', 'FXYYYY MON') ==> TYPES date ==> 2000-06-01
SELECT to_date('2000y6m1d', 'yyyytMMtDDt') ==> TYPES date ==> 2000-06-01
SELECT to_date('2000y6m1d', 'yyyy"y"MM"m"DD"d"') ==> TYPES date ==> 2000-06-01
SELECT to_date('15:12:02.020.001230', 'HH24:MI:SS.MS.US') ==> TYPES date ==> 0001-01-01 BC
SELECT to_date('1.123456', 'SS.FF3') ==> TYPES date ==> 0001-01-01 BC
SELECT to_date('2000  -10', 'YYYY  TZH') ==> TYPES date ==> 2000-01-01
SELECT to_date('2000 +05:30', 'YYYY TZH:TZM') ==> TYPES date ==> 2000-01-01
SELECT to_date('2000 +16', 'YYYY TZH') ==> ERROR 22009
SELECT to_date('2000 +01', 'YYYY OF') ==> ERROR 0A000
SELECT to_date('95', 'YY') ==> TYPES date ==> 1995-01-01
SELECT to_date('520', 'YYY') ==> TYPES date ==> 1520-01-01
SELECT to_date('5', 'Y') ==> TYPES date ==> 2005-01-01
SELECT to_date('2024', 'YY') ==> TYPES date ==> 2024-01-01
SELECT to_date('24', 'YYYY') ==> TYPES date ==> 0024-01-01
SELECT to_date('2,024', 'Y,YYY') ==> TYPES date ==> 2024-01-01
SELECT to_date('21 24', 'CC YY') ==> TYPES date ==> 2024-01-01
SELECT to_date('21 00', 'CC YY') ==> TYPES date ==> 2100-01-01
SELECT to_date('21', 'CC') ==> TYPES date ==> 2001-01-01
SELECT to_date('2 BC', 'CC BC') ==> TYPES date ==> 0200-01-01 BC
SELECT to_date('2 24 BC', 'CC YY BC') ==> TYPES date ==> 0124-01-01 BC
SELECT to_date('44 BC', 'YYYY BC') ==> TYPES date ==> 0044-01-01 BC
SELECT to_date('44 b.c.', 'YYYY A.D.') ==> TYPES date ==> 0044-01-01 BC
SELECT to_date('2006-42-4', 'IYYY-IW-ID') ==> TYPES date ==> 2006-10-19
SELECT to_date('2006-42-7', 'IYYY-IW-ID') ==> TYPES date ==> 2006-10-22
SELECT to_date('2006-01', 'IYYY-IW') ==> TYPES date ==> 2006-01-02
SELECT to_date('2006-291', 'IYYY-IDDD') ==> TYPES date ==> 2006-10-19
SELECT to_date('2006-42-04', 'IYYY-IW-DD') ==> ERROR 22007
SELECT to_date('2023 366', 'YYYY DDD') ==> ERROR 22008
SELECT to_date('060', 'DDD') ==> ERROR 22007
SELECT to_date('2024 10', 'YYYY WW') ==> TYPES date ==> 2024-03-04
SELECT to_date('2024 3 2', 'YYYY MM W') ==> TYPES date ==> 2024-03-08
SELECT to_date('2024 viii', 'YYYY RM') ==> TYPES date ==> 2024-08-01
SELECT to_date('2024 4', 'YYYY Q') ==> TYPES date ==> 2024-01-01
SELECT to_date('Jan', 'Month') ==> ERROR 22007
SELECT to_date('0:30', 'HH12:MI') ==> ERROR 22007
SELECT to_date('45296', 'SSSS') ==> TYPES date ==> 0001-01-01 BC
SELECT to_date('2024 2025', 'YYYY YYYY') ==> ERROR 22007
SELECT to_date('2024-13-01', 'YYYY-MM-DD') ==> ERROR 22008
SELECT to_date('', 'YYYY') ==> TYPES date ==> 0001-01-01 BC
SELECT to_date('2024', '') ==> TYPES date ==> 0001-01-01 BC
SELECT to_date('99999999999', 'YYYY') ==> ERROR 22008
SELECT to_date('1 2 2024', 'FMDDFMMMYYYY') ==> TYPES date ==> 2024-02-01
SELECT to_char((0), '$999.00') ==> TYPES text ==> $    .00
SELECT to_char((1), '0,000') ==> TYPES text ==> ' 0,001'
SELECT to_char((1), 'FM999MI') ==> TYPES text ==> 1
SELECT to_char((1), 'FMPL999') ==> TYPES text ==> +1
SELECT to_char((1), '') ==> TYPES text ==> ''
SELECT to_char((1)::float8, 'FM999.99') ==> TYPES text ==> 1.
SELECT to_char((1)::float8, 'PL999') ==> TYPES text ==> +   1
SELECT to_char((1)::float8, 'B999') ==> TYPES text ==> '   1'
SELECT to_char((-1), 'FMrn') ==> TYPES text ==> ###############
SELECT to_char((12), '9G999G999D99') ==> TYPES text ==> '        12.00'
SELECT to_char((12), 'FM999') ==> TYPES text ==> 12
SELECT to_char((12), 'FM990.00') ==> TYPES text ==> 12.00
SELECT to_char((12), '9S99') ==> TYPES text ==> ' +12'
SELECT to_char((12), 'FM999.9PR') ==> TYPES text ==> 12.
SELECT to_char((12), '') ==> TYPES text ==> ''
SELECT to_char((12)::float8, 'abc') ==> TYPES text ==> a
SELECT to_char((0.5), '0999') ==> TYPES text ==> ' 0001'
SELECT to_char((0.5), '9909.909') ==> TYPES text ==> '   00.500'
SELECT to_char((0.5), '999MI') ==> TYPES text ==> '  1 '
SELECT to_char((0.5)::float8, 'S9.9') ==> TYPES text ==> ' +.5'
SELECT to_char((0.5)::float8, 'RN') ==> TYPES text ==> ###############
SELECT to_char((-0.1), '999') ==> TYPES text ==> '   0'
SELECT to_char((-0.1), '0,000') ==> TYPES text ==> ' 0,000'
SELECT to_char((0.004), '0,000') ==> TYPES text ==> ' 0,000'
SELECT to_char((0.004)::float8, 'FM999MI') ==> TYPES text ==> 0
SELECT to_char((0.004)::float8, '9SG99') ==> TYPES text ==> ' + 0'
SELECT to_char((-0.004)::float8, '9 9 9') ==> TYPES text ==> '    -0'
SELECT to_char((148.5), 'FM999') ==> TYPES text ==> 149
SELECT to_char((148.5)::float8, 'S999') ==> TYPES text ==> +148
SELECT to_char((148.5)::float8, '9S99') ==> TYPES text ==> +148
SELECT to_char((148.5)::float8, 'S9.9') ==> TYPES text ==> +#.#
SELECT to_char((148.5)::float8, '$999.00') ==> TYPES text ==> $ 148.50
SELECT to_char((-485), 'FM999MI') ==> TYPES text ==> 485-
SELECT to_char((-485)::float8, '999') ==> TYPES text ==> -485
SELECT to_char((-485)::float8, 'FM9999TH') ==> TYPES text ==> -485
SELECT to_char((1234.567), '9909.909') ==> TYPES text ==> ' 1234.567'
SELECT to_char((1234.567), '0,000') ==> TYPES text ==> ' 1,235'
SELECT to_char((1234.567), 'PL999') ==> TYPES text ==> + ###
SELECT to_char((1234.567)::float8, '9909.909') ==> TYPES text ==> ' 1234.567'
SELECT to_char((1234.567)::float8, '') ==> TYPES text ==> ''
SELECT to_char((1234567.891), '9999999.99') ==> TYPES text ==> ' 1234567.89'
SELECT to_char((1234567.891), 'MI999') ==> TYPES text ==> ' ###'
SELECT to_char((1234567.891)::float8, 'S9.9') ==> TYPES text ==> +#.#
SELECT to_char((1234567.891)::float8, '99V99') ==> TYPES text ==> ' ####'
SELECT to_char((1234567.891)::float8, '9EEEE') ==> TYPES text ==> ' 1e+06'
SELECT to_char((1234567.891)::float8, '') ==> TYPES text ==> ''
SELECT to_char((100), 'S9.9') ==> TYPES text ==> +#.#
SELECT to_char((100), 'FMS999.99') ==> TYPES text ==> +100.
SELECT to_char((13), '999PR') ==> TYPES text ==> '  13 '
SELECT to_char((13), '9 9 9') ==> TYPES text ==> '   1 3'
SELECT to_char('NaN'::numeric, '999') ==> TYPES text ==> ' NaN'
SELECT to_char('NaN'::numeric, '9999.99') ==> TYPES text ==> '  NaN'
SELECT to_char('NaN'::numeric, 'FM99999999999.9') ==> TYPES text ==> NaN
SELECT to_char('NaN'::float8, '9.9EEEE') ==> TYPES text ==> ' #.#####'
SELECT to_char('NaN'::float8, 'FM99999999999.9') ==> TYPES text ==> NaN
SELECT to_char('NaN'::float8, 'RN') ==> TYPES text ==> ###############
SELECT to_char('Infinity'::numeric, '9999.99') ==> TYPES text ==> ' ####.##'
SELECT to_char('Infinity'::numeric, '9.9EEEE') ==> TYPES text ==> ' #.#####'
SELECT to_char('Infinity'::numeric, 'FM99999999999.9') ==> TYPES text ==> Infinity
SELECT to_char('Infinity'::numeric, 'S99999') ==> TYPES text ==> +#####
SELECT to_char('Infinity'::float8, '999') ==> TYPES text ==> ' ###'
SELECT to_char('Infinity'::float8, '9999.99') ==> TYPES text ==> ' ####.##'
SELECT to_char('Infinity'::float8, '9.9EEEE') ==> TYPES text ==> ' #.#####'
SELECT to_char('Infinity'::float8, 'FM99999999999.9') ==> TYPES text ==> Infinity
SELECT to_char('Infinity'::float8, 'RN') ==> TYPES text ==> ###############
SELECT to_char('-Infinity'::numeric, '999') ==> TYPES text ==> -###
SELECT to_char('-Infinity'::numeric, '9999.99') ==> TYPES text ==> -####.##
SELECT to_char('-Infinity'::numeric, '9.9EEEE') ==> TYPES text ==> ' #.#####'
SELECT to_char('-Infinity'::numeric, 'FM99999999999.9') ==> TYPES text ==> -Infinity
SELECT to_char('-Infinity'::float8, '999') ==> TYPES text ==> -###
SELECT to_char('-Infinity'::float8, '9999.99') ==> TYPES text ==> -####.##
SELECT to_char('-Infinity'::float8, '9.9EEEE') ==> TYPES text ==> ' #.#####'
SELECT to_char('-Infinity'::float8, 'S99999') ==> TYPES text ==> -#####
SELECT to_char('-Infinity'::float8, 'RN') ==> TYPES text ==> ###############
SELECT to_char(1234567.891::float8, '99999999999999999.999999999999') ==> TYPES text ==> '           1234567.89100000'
SELECT to_char(1234567.891::float8, 'FM99999999.99999999999999999') ==> TYPES text ==> 1234567.891
SELECT to_char(1234567.891::float8, '9999999.99S x') ==> TYPES text ==> 1234567.89+ x
SELECT to_char(1234567.891::float4, '99999999999999999.999999999999') ==> TYPES text ==> '           1234568'
SELECT to_char(1234567.891::float4, 'FM99999999.99999999999999999') ==> TYPES text ==> 1234568
SELECT to_char(0.1::float8, '99999999999999999.999999999999') ==> TYPES text ==> '                  .100000000000'
SELECT to_char(0.1::float8, 'FM99999999.99999999999999999') ==> TYPES text ==> .1
SELECT to_char(0.1::float8, '9999999.99S x') ==> TYPES text ==> '       .10+ x'
SELECT to_char(0.1::float4, '99999999999999999.999999999999') ==> TYPES text ==> '                  .10000'
SELECT to_char(0.1::float4, 'FM99999999.99999999999999999') ==> TYPES text ==> .1
SELECT to_char(0.1::float4, '9999999.99S x') ==> TYPES text ==> '       .10+ x'
SELECT to_char(1e16::float8, '99999999999999999.999999999999') ==> TYPES text ==> ' 10000000000000000'
SELECT to_char(1e16::float8, 'FM99999999.99999999999999999') ==> TYPES text ==> ########.
SELECT to_char(1e16::float4, '99999999999999999.999999999999') ==> TYPES text ==> ' 10000000272564224'
SELECT to_char(1e16::float4, 'FM99999999.99999999999999999') ==> TYPES text ==> ########.
SELECT to_char(1, '9.9.9') ==> ERROR 42601
SELECT to_char(1, 'S9S') ==> ERROR 42601
SELECT to_char(1, '9PR9') ==> ERROR 42601
SELECT to_char(1, 'S9MI') ==> ERROR 42601
SELECT to_char(1, '9V9.9') ==> ERROR 42601
SELECT to_char(1, '9EEEE9') ==> ERROR 42601
SELECT to_char(1, 'FM9EEEE') ==> ERROR 42601
SELECT to_char(1, 'MI9PR') ==> ERROR 42601
SELECT to_number('12,454.8-', '99G999D9S') ==> TYPES numeric ==> -12454.8
SELECT to_number('-34,338,492', '99G999G999') ==> TYPES numeric ==> -34338492
SELECT to_number('<564646.654564>', '999999.999999PR') ==> TYPES numeric ==> -564646.654564
SELECT to_number('0.00001-', '9.999999S') ==> TYPES numeric ==> -0.00001
SELECT to_number('5.01-', 'FM9.999999MI') ==> TYPES numeric ==> -5.01
SELECT to_number('5 4 4 4 4 8 . 7 8', '9 9 9 9 9 9 . 9 9') ==> TYPES numeric ==> 544448.78
SELECT to_number('.01', 'FM9.99') ==> TYPES numeric ==> 0.01
SELECT to_number('.0', '99999999.99999999') ==> TYPES numeric ==> 0.0
SELECT to_number('0', '99.99') ==> TYPES numeric ==> 0
SELECT to_number('.-01', 'S99.99') ==> TYPES numeric ==> -0.01
SELECT to_number(' . 0 1-', ' 9 9 . 9 9 S') ==> TYPES numeric ==> -0.01
SELECT to_number('34,50', '999,99') ==> TYPES numeric ==> 3450
SELECT to_number('123,000', '999G') ==> TYPES numeric ==> 123
SELECT to_number('123456', '999G999') ==> TYPES numeric ==> 123456
SELECT to_number('$1234.56', 'L9,999.99') ==> TYPES numeric ==> 1234.56
SELECT to_number('$1,234.56', 'L99,999.99') ==> TYPES numeric ==> 1234.56
SELECT to_number('42nd', '99th') ==> TYPES numeric ==> 42
SELECT to_number('1234', '99') ==> TYPES numeric ==> 12
SELECT to_number('1234', '99V99') ==> TYPES numeric ==> 12.3400000000000000
SELECT to_number('12.345', '99.9') ==> TYPES numeric ==> 12.3
SELECT to_number('123.4', '99.9') ==> ERROR 22003
SELECT to_number('abc', '999') ==> ERROR 22P02
SELECT to_number('', '9') ==> ERROR 22P02
SELECT to_number('1', '') ==> TYPES numeric ==> NULL
SELECT to_number('+5', 'S9') ==> TYPES numeric ==> 5
SELECT to_number('-5', 'MI9') ==> TYPES numeric ==> -5
SELECT to_number('5+', '9PL') ==> TYPES numeric ==> 5
SELECT to_number('-5', 'SG9') ==> TYPES numeric ==> -5
SELECT to_number('  12', '9999') ==> TYPES numeric ==> 12
SELECT to_number('a1b2', '9999') ==> TYPES numeric ==> 12
SELECT to_number('V', 'RN') ==> ERROR 0A000
SELECT to_number('1e5', '9EEEE') ==> ERROR 0A000
SELECT to_number('12.', '99.9') ==> TYPES numeric ==> 12
SELECT to_number('1.5', '999') ==> TYPES numeric ==> 15
