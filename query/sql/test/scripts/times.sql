-- SPDX-License-Identifier: Apache-2.0
-- Dates, times and intervals: fields, truncation, zones and arithmetic.
SET TIME ZONE 'Europe/Berlin'
SELECT extract(milliseconds from date '0101-06-01 10:00 BC') ==> ERROR 0A000
SELECT extract(milliseconds from date '-infinity') ==> ERROR 0A000
SELECT extract(second from timestamptz '2024-10-27 01:30:00Z') ==> TYPES numeric ==> 0.000000
SELECT extract(second from timestamptz '2000-12-31 12:00') ==> TYPES numeric ==> 0.000000
SELECT extract(second from date '2024-10-27 01:30:00Z') ==> ERROR 0A000
SELECT extract(hour from timestamptz '1969-12-31 23:59:58.5') ==> TYPES numeric ==> 23
SELECT extract(hour from timestamptz '-infinity') ==> TYPES numeric ==> NULL
SELECT extract(hour from date '2024-10-27 01:30:00Z') ==> ERROR 0A000
SELECT extract(day from timestamp '2000-12-31 12:00') ==> TYPES numeric ==> 31
SELECT extract(day from date '2024-10-27 00:30:12.345678Z') ==> TYPES numeric ==> 27
SELECT extract(week from date '2024-10-27 00:30:12.345678Z') ==> TYPES numeric ==> 43
SELECT extract(quarter from timestamptz '-infinity') ==> TYPES numeric ==> NULL
SELECT extract(quarter from timestamp '0101-06-01 10:00 BC') ==> TYPES numeric ==> 2
SELECT extract(year from timestamptz '-infinity') ==> TYPES numeric ==> -Infinity
SELECT extract(decade from timestamp '2024-10-27 01:30:00Z') ==> TYPES numeric ==> 202
SELECT extract(millennium from date '0101-06-01 10:00 BC') ==> TYPES numeric ==> -1
SELECT extract(millennium from date '-infinity') ==> TYPES numeric ==> -Infinity
SELECT extract(isoyear from timestamptz '0001-01-01 00:00 BC') ==> TYPES numeric ==> -2
SELECT extract(julian from timestamptz '2000-12-31 12:00') ==> TYPES numeric ==> 2451910.50000000000000000000
SELECT extract(julian from timestamp '9999-12-31 01:02:03') ==> TYPES numeric ==> 5373484.04309027777777777778
SELECT extract(timezone_hour from timestamp '2024-10-27 01:30:00Z') ==> ERROR 0A000
SELECT extract(timezone_minute from timestamp '-infinity') ==> TYPES numeric ==> NULL
SELECT extract(Hours from timestamp '2024-10-27 01:30:00Z') ==> TYPES numeric ==> 1
SELECT extract(foo from timestamptz '1969-12-31 23:59:58.5') ==> ERROR 22023
SELECT date_part('milliseconds', timestamptz '1969-12-31 23:59:58.5') ==> TYPES double precision ==> 58500
SELECT date_part('milliseconds', timestamptz '9999-12-31 01:02:03') ==> TYPES double precision ==> 3000
SELECT date_part('milliseconds', timestamptz 'infinity') ==> TYPES double precision ==> NULL
SELECT date_part('milliseconds', timestamp 'infinity') ==> TYPES double precision ==> NULL
SELECT date_part('milliseconds', date '2000-12-31 12:00') ==> TYPES double precision ==> 0
SELECT date_part('minute', timestamp '2021-01-03 23:59:59.999999') ==> TYPES double precision ==> 59
SELECT date_part('hour', timestamptz '0001-01-01 00:00 BC') ==> TYPES double precision ==> 0
SELECT date_part('hour', date '2000-12-31 12:00') ==> TYPES double precision ==> 0
SELECT date_part('day', timestamp '-infinity') ==> TYPES double precision ==> NULL
SELECT date_part('quarter', timestamptz '1969-12-31 23:59:58.5') ==> TYPES double precision ==> 4
SELECT date_part('quarter', timestamptz '0001-01-01 00:00 BC') ==> TYPES double precision ==> 1
SELECT date_part('year', date '2024-10-27 00:30:12.345678Z') ==> TYPES double precision ==> 2024
SELECT date_part('decade', timestamp '2024-10-27 00:30:12.345678Z') ==> TYPES double precision ==> 202
SELECT date_part('doy', timestamp '0101-06-01 10:00 BC') ==> TYPES double precision ==> 152
SELECT date_part('isoyear', timestamptz '2021-01-03 23:59:59.999999') ==> TYPES double precision ==> 2020
SELECT date_part('timezone', timestamptz '2024-10-27 00:30:12.345678Z') ==> TYPES double precision ==> 7200
SELECT date_part('timezone', timestamptz '2021-01-03 23:59:59.999999') ==> TYPES double precision ==> 3600
SELECT date_part('timezone_minute', date '9999-12-31 01:02:03') ==> ERROR 0A000
SELECT date_part('Hours', timestamp '1969-12-31 23:59:58.5') ==> TYPES double precision ==> 23
SELECT date_part('Hours', timestamp '0001-01-01 00:00 BC') ==> TYPES double precision ==> 0
SELECT date_part('foo', timestamp '2021-01-03 23:59:59.999999') ==> ERROR 22023
SELECT date_part('foo', date '2021-01-03 23:59:59.999999') ==> ERROR 22023
SELECT date_part('foo', date '2000-12-31 12:00') ==> ERROR 22023
SELECT date_part('foo', date '1969-12-31 23:59:58.5') ==> ERROR 22023
SELECT extract(microseconds from time '13:04:05.678') ==> TYPES numeric ==> 5678000
SELECT extract(milliseconds from time '13:04:05.678') ==> TYPES numeric ==> 5678.000
SELECT extract(second from time '13:04:05.678') ==> TYPES numeric ==> 5.678000
SELECT extract(minute from time '13:04:05.678') ==> TYPES numeric ==> 4
SELECT extract(hour from time '13:04:05.678') ==> TYPES numeric ==> 13
SELECT extract(day from time '13:04:05.678') ==> ERROR 0A000
SELECT extract(week from time '13:04:05.678') ==> ERROR 0A000
SELECT extract(month from time '13:04:05.678') ==> ERROR 0A000
SELECT extract(quarter from time '13:04:05.678') ==> ERROR 0A000
SELECT extract(year from time '13:04:05.678') ==> ERROR 0A000
SELECT extract(decade from time '13:04:05.678') ==> ERROR 0A000
SELECT extract(century from time '13:04:05.678') ==> ERROR 0A000
SELECT extract(millennium from time '13:04:05.678') ==> ERROR 0A000
SELECT extract(epoch from time '13:04:05.678') ==> TYPES numeric ==> 47045.678000
SELECT extract(dow from time '13:04:05.678') ==> ERROR 0A000
SELECT extract(isodow from time '13:04:05.678') ==> ERROR 0A000
SELECT extract(doy from time '13:04:05.678') ==> ERROR 0A000
SELECT extract(isoyear from time '13:04:05.678') ==> ERROR 0A000
SELECT extract(julian from time '13:04:05.678') ==> ERROR 0A000
SELECT extract(timezone from time '13:04:05.678') ==> ERROR 0A000
SELECT extract(timezone_hour from time '13:04:05.678') ==> ERROR 0A000
SELECT extract(timezone_minute from time '13:04:05.678') ==> ERROR 0A000
SELECT extract(Hours from time '13:04:05.678') ==> TYPES numeric ==> 13
SELECT extract(foo from time '13:04:05.678') ==> ERROR 22023
SELECT date_part('microseconds', time '13:04:05.678') ==> TYPES double precision ==> 5678000
SELECT date_part('milliseconds', time '13:04:05.678') ==> TYPES double precision ==> 5678
SELECT date_part('second', time '13:04:05.678') ==> TYPES double precision ==> 5.678
SELECT date_part('minute', time '13:04:05.678') ==> TYPES double precision ==> 4
SELECT date_part('hour', time '13:04:05.678') ==> TYPES double precision ==> 13
SELECT date_part('day', time '13:04:05.678') ==> ERROR 0A000
SELECT date_part('week', time '13:04:05.678') ==> ERROR 0A000
SELECT date_part('month', time '13:04:05.678') ==> ERROR 0A000
SELECT date_part('quarter', time '13:04:05.678') ==> ERROR 0A000
SELECT date_part('year', time '13:04:05.678') ==> ERROR 0A000
SELECT date_part('decade', time '13:04:05.678') ==> ERROR 0A000
SELECT date_part('century', time '13:04:05.678') ==> ERROR 0A000
SELECT date_part('millennium', time '13:04:05.678') ==> ERROR 0A000
SELECT date_part('epoch', time '13:04:05.678') ==> TYPES double precision ==> 47045.678
SELECT date_part('dow', time '13:04:05.678') ==> ERROR 0A000
SELECT date_part('isodow', time '13:04:05.678') ==> ERROR 0A000
SELECT date_part('doy', time '13:04:05.678') ==> ERROR 0A000
SELECT date_part('isoyear', time '13:04:05.678') ==> ERROR 0A000
SELECT date_part('julian', time '13:04:05.678') ==> ERROR 0A000
SELECT date_part('timezone', time '13:04:05.678') ==> ERROR 0A000
SELECT date_part('timezone_hour', time '13:04:05.678') ==> ERROR 0A000
SELECT date_part('timezone_minute', time '13:04:05.678') ==> ERROR 0A000
SELECT date_part('Hours', time '13:04:05.678') ==> TYPES double precision ==> 13
SELECT date_part('foo', time '13:04:05.678') ==> ERROR 22023
SELECT date_part('microseconds', interval '1 year 7 mons 3 days 28:05:06.789') ==> TYPES double precision ==> 6789000
SELECT date_part('microseconds', interval '-14 mons -40 days -00:01:01.5') ==> TYPES double precision ==> -1500000
SELECT date_part('week', interval '1 year 7 mons 3 days 28:05:06.789') ==> ERROR 0A000
SELECT date_part('millennium', interval '35 days -50 hours') ==> TYPES double precision ==> 0
SELECT date_part('dow', interval '2345 years') ==> ERROR 0A000
SELECT date_part('isoyear', interval '0') ==> ERROR 0A000
SELECT date_part('julian', interval '-14 mons -40 days -00:01:01.5') ==> ERROR 0A000
SELECT date_part('timezone', interval '35 days -50 hours') ==> ERROR 0A000
SELECT date_part('timezone_hour', interval '2345 years') ==> ERROR 0A000
SELECT date_part('Hours', interval '0') ==> TYPES double precision ==> 0
SELECT date_part('Hours', interval '1 mon -1 hour') ==> TYPES double precision ==> -1
SELECT date_part('Hours', interval '-1 mon 45 days 1 sec') ==> TYPES double precision ==> 0
SELECT date_part('foo', interval '0') ==> ERROR 22023
SELECT date_trunc('minute', interval '1 mon -1 hour') ==> TYPES interval ==> 1 mon -01:00:00
SELECT date_trunc('minute', interval '-1 mon 45 days 1 sec') ==> TYPES interval ==> -1 mons +45 days
SELECT date_trunc('week', interval '1 mon -1 hour') ==> ERROR 0A000
SELECT date_trunc('week', interval '35 days -50 hours') ==> ERROR 0A000
SELECT date_trunc('quarter', interval '0') ==> TYPES interval ==> 00:00:00
SELECT date_trunc('year', interval '0') ==> TYPES interval ==> 00:00:00
SELECT date_trunc('isodow', interval '35 days -50 hours') ==> ERROR 22023
SELECT date_trunc('doy', interval '-1 mon 45 days 1 sec') ==> ERROR 22023
SELECT date_trunc('timezone_hour', interval '2345 years') ==> ERROR 0A000
SELECT date_trunc('Hours', interval '-14 mons -40 days -00:01:01.5') ==> TYPES interval ==> -1 years -2 mons -40 days
SELECT date_trunc('Hours', interval '35 days -50 hours') ==> TYPES interval ==> 35 days -50:00:00
SELECT extract(microseconds from interval '0') ==> TYPES numeric ==> 0
SELECT extract(milliseconds from interval '1 year 7 mons 3 days 28:05:06.789') ==> TYPES numeric ==> 6789.000
SELECT extract(second from interval '1 mon -1 hour') ==> TYPES numeric ==> 0.000000
SELECT extract(second from interval '-1 mon 45 days 1 sec') ==> TYPES numeric ==> 1.000000
SELECT extract(minute from interval '1 year 7 mons 3 days 28:05:06.789') ==> TYPES numeric ==> 5
SELECT extract(hour from interval '-1 mon 45 days 1 sec') ==> TYPES numeric ==> 0
SELECT extract(day from interval '-1 mon 45 days 1 sec') ==> TYPES numeric ==> 45
SELECT extract(week from interval '-1 mon 45 days 1 sec') ==> ERROR 0A000
SELECT extract(month from interval '35 days -50 hours') ==> TYPES numeric ==> 0
SELECT extract(decade from interval '1 year 7 mons 3 days 28:05:06.789') ==> TYPES numeric ==> 0
SELECT extract(century from interval '1 year 7 mons 3 days 28:05:06.789') ==> TYPES numeric ==> 0
SELECT extract(millennium from interval '1 year 7 mons 3 days 28:05:06.789') ==> TYPES numeric ==> 0
SELECT extract(millennium from interval '-14 mons -40 days -00:01:01.5') ==> TYPES numeric ==> 0
SELECT extract(millennium from interval '-1 mon 45 days 1 sec') ==> TYPES numeric ==> 0
SELECT extract(epoch from interval '35 days -50 hours') ==> TYPES numeric ==> 2844000.000000
SELECT extract(epoch from interval '-1 mon 45 days 1 sec') ==> TYPES numeric ==> 1296001.000000
SELECT extract(dow from interval '1 mon -1 hour') ==> ERROR 0A000
SELECT extract(dow from interval '-1 mon 45 days 1 sec') ==> ERROR 0A000
SELECT extract(doy from interval '0') ==> ERROR 0A000
SELECT extract(doy from interval '1 year 7 mons 3 days 28:05:06.789') ==> ERROR 0A000
SELECT extract(julian from interval '2345 years') ==> ERROR 0A000
SELECT extract(timezone from interval '-14 mons -40 days -00:01:01.5') ==> ERROR 0A000
SELECT extract(timezone_hour from interval '1 year 7 mons 3 days 28:05:06.789') ==> ERROR 0A000
SELECT extract(timezone_minute from interval '-1 mon 45 days 1 sec') ==> ERROR 0A000
SELECT date_trunc('microseconds', date 'infinity') ==> TYPES timestamp with time zone ==> infinity
SELECT date_trunc('milliseconds', timestamptz '0001-01-01 00:00 BC') ==> TYPES timestamp with time zone ==> 0001-01-01 00:00:00+00:53:28 BC
SELECT date_trunc('milliseconds', date '2021-01-03 23:59:59.999999') ==> TYPES timestamp with time zone ==> 2021-01-03 00:00:00+01
SELECT date_trunc('second', timestamp '2000-12-31 12:00') ==> TYPES timestamp without time zone ==> 2000-12-31 12:00:00
SELECT date_trunc('minute', timestamptz '2024-10-27 00:30:12.345678Z') ==> TYPES timestamp with time zone ==> 2024-10-27 02:30:00+02
SELECT date_trunc('minute', date '9999-12-31 01:02:03') ==> TYPES timestamp with time zone ==> 9999-12-31 00:00:00+01
SELECT date_trunc('hour', timestamp '9999-12-31 01:02:03') ==> TYPES timestamp without time zone ==> 9999-12-31 01:00:00
SELECT date_trunc('day', timestamptz '2000-12-31 12:00') ==> TYPES timestamp with time zone ==> 2000-12-31 00:00:00+01
SELECT date_trunc('week', date '0001-01-01 00:00 BC') ==> TYPES timestamp with time zone ==> 0002-12-27 00:00:00+00:53:28 BC
SELECT date_trunc('month', timestamp '9999-12-31 01:02:03') ==> TYPES timestamp without time zone ==> 9999-12-01 00:00:00
SELECT date_trunc('quarter', date '2021-01-03 23:59:59.999999') ==> TYPES timestamp with time zone ==> 2021-01-01 00:00:00+01
SELECT date_trunc('year', timestamptz '2024-10-27 00:30:12.345678Z') ==> TYPES timestamp with time zone ==> 2024-01-01 00:00:00+01
SELECT date_trunc('decade', timestamp '0001-01-01 00:00 BC') ==> TYPES timestamp without time zone ==> 0001-01-01 00:00:00 BC
SELECT date_trunc('epoch', timestamp '2024-10-27 00:30:12.345678Z') ==> ERROR 22023
SELECT date_trunc('epoch', timestamp '9999-12-31 01:02:03') ==> ERROR 22023
SELECT date_trunc('dow', date '2000-12-31 12:00') ==> ERROR 22023
SELECT date_trunc('isodow', timestamp '9999-12-31 01:02:03') ==> ERROR 22023
SELECT date_trunc('doy', date '2024-10-27 00:30:12.345678Z') ==> ERROR 22023
SELECT date_trunc('isoyear', timestamptz '2021-01-03 23:59:59.999999') ==> ERROR 22023
SELECT date_trunc('julian', timestamptz '2024-10-27 01:30:00Z') ==> ERROR 22023
SELECT date_trunc('timezone', timestamptz '2000-12-31 12:00') ==> ERROR 0A000
SELECT date_trunc('timezone', date '2024-10-27 01:30:00Z') ==> ERROR 0A000
SELECT date_trunc('Hours', timestamp 'infinity') ==> TYPES timestamp without time zone ==> infinity
SELECT date_trunc('Hours', date '2000-12-31 12:00') ==> TYPES timestamp with time zone ==> 2000-12-31 00:00:00+01
SELECT date_trunc('hour', timestamptz '2021-01-03 23:59:59.999999', '+02') ==> TYPES timestamp with time zone ==> 2021-01-03 23:00:00+01
SELECT date_trunc('hour', timestamptz '2000-12-31 12:00', '-03:30') ==> TYPES timestamp with time zone ==> 2000-12-31 11:30:00+01
SELECT date_trunc('hour', timestamptz '0001-01-01 00:00 BC', 'Mars/Base') ==> ERROR 22023
SELECT date_trunc('hour', timestamptz '9999-12-31 01:02:03', 'CET') ==> TYPES timestamp with time zone ==> 9999-12-31 01:00:00+01
SELECT date_trunc('hour', timestamptz '9999-12-31 01:02:03', 'PST') ==> TYPES timestamp with time zone ==> 9999-12-31 01:00:00+01
SELECT date_trunc('hour', timestamptz '9999-12-31 01:02:03', 'EST5EDT') ==> TYPES timestamp with time zone ==> 9999-12-31 01:00:00+01
SELECT date_trunc('hour', timestamptz '9999-12-31 01:02:03', 'IST') ==> TYPES timestamp with time zone ==> 9999-12-31 01:00:00+01
SELECT date_trunc('hour', timestamptz 'infinity', 'EST5EDT') ==> TYPES timestamp with time zone ==> infinity
SELECT date_trunc('day', timestamptz '2024-10-27 00:30:12.345678Z', '-03:30') ==> TYPES timestamp with time zone ==> 2024-10-26 22:30:00+02
SELECT date_trunc('day', timestamptz '2024-10-27 01:30:00Z', 'PST') ==> TYPES timestamp with time zone ==> 2024-10-26 10:00:00+02
SELECT date_trunc('day', timestamptz '2021-01-03 23:59:59.999999', 'PST') ==> TYPES timestamp with time zone ==> 2021-01-03 09:00:00+01
SELECT date_trunc('day', timestamptz '2000-12-31 12:00', 'Etc/GMT+5') ==> TYPES timestamp with time zone ==> 2000-12-31 06:00:00+01
SELECT date_trunc('day', timestamptz '2000-12-31 12:00', 'IST') ==> TYPES timestamp with time zone ==> 2000-12-30 23:00:00+01
SELECT date_trunc('day', timestamptz '0101-06-01 10:00 BC', 'UTC') ==> TYPES timestamp with time zone ==> 0101-06-01 00:53:28+00:53:28 BC
SELECT date_trunc('day', timestamptz '0101-06-01 10:00 BC', 'america/new_york') ==> TYPES timestamp with time zone ==> 0101-06-01 05:49:30+00:53:28 BC
SELECT date_trunc('day', timestamptz '0101-06-01 10:00 BC', 'IST') ==> TYPES timestamp with time zone ==> 0101-05-31 22:53:28+00:53:28 BC
SELECT date_trunc('day', timestamptz '9999-12-31 01:02:03', 'IST') ==> TYPES timestamp with time zone ==> 9999-12-30 23:00:00+01
SELECT date_trunc('day', timestamptz '-infinity', 'CET') ==> TYPES timestamp with time zone ==> -infinity
SELECT date_trunc('month', timestamptz '2024-10-27 01:30:00Z', 'EST5EDT') ==> TYPES timestamp with time zone ==> 2024-10-01 06:00:00+02
SELECT date_trunc('month', timestamptz '2021-01-03 23:59:59.999999', '+02') ==> TYPES timestamp with time zone ==> 2021-01-01 03:00:00+01
SELECT date_trunc('month', timestamptz '0001-01-01 00:00 BC', 'Asia/Kolkata') ==> TYPES timestamp with time zone ==> 0002-12-31 19:00:00+00:53:28 BC
SELECT date_trunc('month', timestamptz 'infinity', 'UTC') ==> TYPES timestamp with time zone ==> infinity
SELECT date_trunc('month', timestamptz 'infinity', 'Etc/GMT+5') ==> TYPES timestamp with time zone ==> infinity
SELECT date_trunc('month', timestamptz '-infinity', 'Asia/Kolkata') ==> TYPES timestamp with time zone ==> -infinity
SELECT date_bin('15 min', timestamptz '2024-10-27 00:30:12.345678Z', '2030-05-06 07:08:09.5') ==> TYPES timestamp with time zone ==> 2024-10-27 02:23:09.5+02
SELECT date_bin('15 min', timestamptz '2024-10-27 01:30:00Z', '2030-05-06 07:08:09.5') ==> TYPES timestamp with time zone ==> 2024-10-27 02:23:09.5+01
SELECT date_bin('15 min', timestamptz '1969-12-31 23:59:58.5', '2030-05-06 07:08:09.5') ==> TYPES timestamp with time zone ==> 1969-12-31 23:53:09.5+01
SELECT date_bin('15 min', timestamptz '-infinity', '2001-01-01') ==> TYPES timestamp with time zone ==> -infinity
SELECT date_bin('15 min', timestamp '2024-10-27 00:30:12.345678Z', '2001-01-01') ==> TYPES timestamp without time zone ==> 2024-10-27 00:30:00
SELECT date_bin('15 min', timestamp '2024-10-27 01:30:00Z', '2030-05-06 07:08:09.5') ==> TYPES timestamp without time zone ==> 2024-10-27 01:23:09.5
SELECT date_bin('15 min', timestamp 'infinity', '2001-01-01') ==> TYPES timestamp without time zone ==> infinity
SELECT date_bin('15 min', timestamp '-infinity', '2001-01-01') ==> TYPES timestamp without time zone ==> -infinity
SELECT date_bin('1 day', timestamptz '2000-12-31 12:00', '2001-01-01') ==> TYPES timestamp with time zone ==> 2000-12-31 00:00:00+01
SELECT date_bin('1 day', timestamptz 'infinity', '2030-05-06 07:08:09.5') ==> TYPES timestamp with time zone ==> infinity
SELECT date_bin('1 day', timestamp '2024-10-27 01:30:00Z', '2030-05-06 07:08:09.5') ==> TYPES timestamp without time zone ==> 2024-10-26 07:08:09.5
SELECT date_bin('1 day', timestamp '-infinity', '2030-05-06 07:08:09.5') ==> TYPES timestamp without time zone ==> -infinity
SELECT date_bin('7 days 1 us', timestamptz '0001-01-01 00:00 BC', '2030-05-06 07:08:09.5') ==> TYPES timestamp with time zone ==> 0002-12-27 06:01:37.394061+00:53:28 BC
SELECT date_bin('7 days 1 us', timestamp '2024-10-27 01:30:00Z', '2030-05-06 07:08:09.5') ==> TYPES timestamp without time zone ==> 2024-10-21 07:08:09.499711
SELECT date_bin('7 days 1 us', timestamp '9999-12-31 01:02:03', '2030-05-06 07:08:09.5') ==> TYPES timestamp without time zone ==> 9999-12-27 07:08:09.915836
SELECT date_bin('0', timestamptz '9999-12-31 01:02:03', '2001-01-01') ==> ERROR 22008
SELECT date_bin('-1 hour', timestamptz '2024-10-27 01:30:00Z', '2001-01-01') ==> ERROR 22008
SELECT date_bin('-1 hour', timestamptz '9999-12-31 01:02:03', '2030-05-06 07:08:09.5') ==> ERROR 22008
SELECT date_bin('-1 hour', timestamp '0001-01-01 00:00 BC', '2001-01-01') ==> ERROR 22008
SELECT date_bin('1 month', timestamptz '2024-10-27 00:30:12.345678Z', '2030-05-06 07:08:09.5') ==> ERROR 0A000
SELECT date_bin('1 month', timestamptz '1969-12-31 23:59:58.5', '2030-05-06 07:08:09.5') ==> ERROR 0A000
SELECT date_bin('1 month', timestamptz '9999-12-31 01:02:03', '2030-05-06 07:08:09.5') ==> ERROR 0A000
SELECT date_bin('1 month', timestamp '2024-10-27 00:30:12.345678Z', '2001-01-01') ==> ERROR 0A000
SELECT date_bin('1 month', timestamp '9999-12-31 01:02:03', '2030-05-06 07:08:09.5') ==> ERROR 0A000
SELECT timestamptz '2024-10-27 00:30:12.345678Z' AT TIME ZONE 'PST' ==> TYPES timestamp without time zone ==> 2024-10-26 16:30:12.345678
SELECT timestamptz '2024-10-27 00:30:12.345678Z' AT TIME ZONE 'Etc/GMT+5' ==> TYPES timestamp without time zone ==> 2024-10-26 19:30:12.345678
SELECT timestamptz '2024-10-27 01:30:00Z' AT TIME ZONE 'EST5EDT' ==> TYPES timestamp without time zone ==> 2024-10-26 21:30:00
SELECT timestamptz '2021-01-03 23:59:59.999999' AT TIME ZONE 'PST' ==> TYPES timestamp without time zone ==> 2021-01-03 14:59:59.999999
SELECT timestamptz '1969-12-31 23:59:58.5' AT TIME ZONE 'CET' ==> TYPES timestamp without time zone ==> 1969-12-31 23:59:58.5
SELECT timestamptz '0001-01-01 00:00 BC' AT TIME ZONE 'Asia/Kolkata' ==> TYPES timestamp without time zone ==> 0001-01-01 05:00:00 BC
SELECT timestamptz '9999-12-31 01:02:03' AT TIME ZONE 'UTC' ==> TYPES timestamp without time zone ==> 9999-12-31 00:02:03
SELECT timestamptz '9999-12-31 01:02:03' AT TIME ZONE 'IST' ==> TYPES timestamp without time zone ==> 9999-12-31 02:02:03
SELECT timestamptz 'infinity' AT TIME ZONE 'Etc/GMT+5' ==> TYPES timestamp without time zone ==> infinity
SELECT timestamptz 'infinity' AT TIME ZONE 'EST5EDT' ==> TYPES timestamp without time zone ==> infinity
SELECT timestamptz 'infinity' AT TIME ZONE '' ==> TYPES timestamp without time zone ==> infinity
SELECT timestamp '2024-10-27 00:30:12.345678Z' AT TIME ZONE 'Etc/GMT+5' ==> TYPES timestamp with time zone ==> 2024-10-27 06:30:12.345678+01
SELECT timestamp '2024-10-27 01:30:00Z' AT TIME ZONE 'PST' ==> TYPES timestamp with time zone ==> 2024-10-27 10:30:00+01
SELECT timestamp '2021-01-03 23:59:59.999999' AT TIME ZONE 'Mars/Base' ==> ERROR 22023
SELECT timestamp '0001-01-01 00:00 BC' AT TIME ZONE '-03:30' ==> TYPES timestamp with time zone ==> 0002-12-31 21:23:28+00:53:28 BC
SELECT timestamp '0001-01-01 00:00 BC' AT TIME ZONE 'Etc/GMT+5' ==> TYPES timestamp with time zone ==> 0001-01-01 05:53:28+00:53:28 BC
SELECT timestamp '0001-01-01 00:00 BC' AT TIME ZONE 'America/New_York' ==> TYPES timestamp with time zone ==> 0001-01-01 05:49:30+00:53:28 BC
SELECT timestamp '0101-06-01 10:00 BC' AT TIME ZONE 'CET' ==> TYPES timestamp with time zone ==> 0101-06-01 09:53:28+00:53:28 BC
SELECT timestamp '0101-06-01 10:00 BC' AT TIME ZONE 'IST' ==> TYPES timestamp with time zone ==> 0101-06-01 08:53:28+00:53:28 BC
SELECT timestamp '9999-12-31 01:02:03' AT TIME ZONE 'america/new_york' ==> TYPES timestamp with time zone ==> 9999-12-31 07:02:03+01
SELECT timestamp 'infinity' AT TIME ZONE 'EST5EDT' ==> TYPES timestamp with time zone ==> infinity
SELECT timestamp 'infinity' AT TIME ZONE 'IST' ==> TYPES timestamp with time zone ==> infinity
SELECT timestamp '-infinity' AT TIME ZONE 'PST' ==> TYPES timestamp with time zone ==> -infinity
SELECT timestamp '-infinity' AT TIME ZONE '' ==> TYPES timestamp with time zone ==> -infinity
SELECT timestamp '2024-03-31 02:30' AT TIME ZONE 'Europe/Berlin' ==> TYPES timestamp with time zone ==> 2024-03-31 03:30:00+02
SELECT timestamp '2024-10-27 02:30' AT TIME ZONE 'Europe/Berlin' ==> TYPES timestamp with time zone ==> 2024-10-27 02:30:00+01
SELECT timestamptz '2024-01-01' AT TIME ZONE interval '-8 hours' ==> TYPES timestamp without time zone ==> 2023-12-31 15:00:00
SELECT timestamptz '2024-01-01' AT TIME ZONE interval '05:30' ==> TYPES timestamp without time zone ==> 2024-01-01 04:30:00
SELECT timestamptz '2024-01-01' AT TIME ZONE interval '1 day' ==> ERROR 22023
SELECT timestamp '2024-01-01' AT TIME ZONE interval '-8 hours' ==> TYPES timestamp with time zone ==> 2024-01-01 09:00:00+01
SELECT timestamp '2024-01-01' AT TIME ZONE interval '05:30' ==> TYPES timestamp with time zone ==> 2023-12-31 19:30:00+01
SELECT timestamp '2024-01-01' AT TIME ZONE interval '1 day' ==> ERROR 22023
SELECT date '2024-01-01' AT TIME ZONE interval '-8 hours' ==> TYPES timestamp without time zone ==> 2023-12-31 15:00:00
SELECT date '2024-01-01' AT TIME ZONE interval '05:30' ==> TYPES timestamp without time zone ==> 2024-01-01 04:30:00
SELECT date '2024-01-01' AT TIME ZONE interval '1 day' ==> ERROR 22023
SELECT age(timestamptz '2024-01-31 12:00', '2023-02-28 23:00:00.5') ==> TYPES interval ==> 11 mons 2 days 12:59:59.5
SELECT age(timestamptz '2024-01-31 12:00', '1999-12-01') ==> TYPES interval ==> 24 years 1 mon 30 days 12:00:00
SELECT age(timestamptz '2024-03-30 02:30', '2024-01-31 12:00') ==> TYPES interval ==> 1 mon 29 days 14:30:00
SELECT age(timestamptz '2024-03-30 02:30', '2024-03-30 02:30') ==> TYPES interval ==> 00:00:00
SELECT age(timestamptz '2024-03-30 02:30', '2023-02-28 23:00:00.5') ==> TYPES interval ==> 1 year 1 mon 1 day 03:29:59.5
SELECT age(timestamptz '2024-03-30 02:30', '2024-10-27 12:00') ==> TYPES interval ==> -6 mons -28 days -09:30:00
SELECT age(timestamptz '2023-02-28 23:00:00.5', '2023-02-28 23:00:00.5') ==> TYPES interval ==> 00:00:00
SELECT age(timestamptz '2023-02-28 23:00:00.5', '2024-10-27 12:00') ==> TYPES interval ==> -1 years -7 mons -26 days -12:59:59.5
SELECT age(timestamptz '2023-02-28 23:00:00.5', '1999-12-01') ==> TYPES interval ==> 23 years 2 mons 27 days 23:00:00.5
SELECT age(timestamptz '2024-10-27 12:00', '2024-01-31 12:00') ==> TYPES interval ==> 8 mons 27 days
SELECT age(timestamptz '2024-10-27 12:00', '2024-03-30 02:30') ==> TYPES interval ==> 6 mons 28 days 09:30:00
SELECT age(timestamptz '1999-12-01', '2024-01-31 12:00') ==> TYPES interval ==> -24 years -1 mons -30 days -12:00:00
SELECT age(timestamptz '1999-12-01', '2023-02-28 23:00:00.5') ==> TYPES interval ==> -23 years -2 mons -27 days -23:00:00.5
SELECT age(timestamptz '1999-12-01', '1999-12-01') ==> TYPES interval ==> 00:00:00
SELECT age(timestamp '2024-03-30 02:30', '2024-01-31 12:00') ==> TYPES interval ==> 1 mon 29 days 14:30:00
SELECT age(timestamp '2024-03-30 02:30', '2023-02-28 23:00:00.5') ==> TYPES interval ==> 1 year 1 mon 1 day 03:29:59.5
SELECT age(timestamp '2023-02-28 23:00:00.5', '1999-12-01') ==> TYPES interval ==> 23 years 2 mons 27 days 23:00:00.5
SELECT age(timestamp '2024-10-27 12:00', '2024-01-31 12:00') ==> TYPES interval ==> 8 mons 27 days
SELECT age(date '2024-01-31 12:00', '2024-01-31 12:00') ==> TYPES interval ==> -12:00:00
SELECT age(date '2024-01-31 12:00', '1999-12-01') ==> TYPES interval ==> 24 years 1 mon 30 days
SELECT age(date '2024-03-30 02:30', '2024-03-30 02:30') ==> TYPES interval ==> -02:30:00
SELECT age(date '2024-03-30 02:30', '1999-12-01') ==> TYPES interval ==> 24 years 3 mons 29 days
SELECT age(date '2023-02-28 23:00:00.5', '2024-10-27 12:00') ==> TYPES interval ==> -1 years -7 mons -27 days -12:00:00
SELECT age(date '1999-12-01', '2023-02-28 23:00:00.5') ==> TYPES interval ==> -23 years -2 mons -27 days -23:00:00.5
SELECT justify_days(interval '0') ==> TYPES interval ==> 00:00:00
SELECT justify_days(interval '-14 mons -40 days -00:01:01.5') ==> TYPES interval ==> -1 years -3 mons -10 days -00:01:01.5
SELECT justify_days(interval '1 mon -1 hour') ==> TYPES interval ==> 1 mon -01:00:00
SELECT justify_days(interval '2345 years') ==> TYPES interval ==> 2345 years
SELECT justify_days(interval '35 days -50 hours') ==> TYPES interval ==> 1 mon 5 days -50:00:00
SELECT justify_days(interval '-1 mon 45 days 1 sec') ==> TYPES interval ==> 15 days 00:00:01
SELECT justify_hours(interval '0') ==> TYPES interval ==> 00:00:00
SELECT justify_hours(interval '-14 mons -40 days -00:01:01.5') ==> TYPES interval ==> -1 years -2 mons -40 days -00:01:01.5
SELECT justify_hours(interval '1 mon -1 hour') ==> TYPES interval ==> 1 mon -01:00:00
SELECT justify_hours(interval '35 days -50 hours') ==> TYPES interval ==> 32 days 22:00:00
SELECT justify_hours(interval '-1 mon 45 days 1 sec') ==> TYPES interval ==> -1 mons +45 days 00:00:01
SELECT justify_interval(interval '-14 mons -40 days -00:01:01.5') ==> TYPES interval ==> -1 years -3 mons -10 days -00:01:01.5
SELECT justify_interval(interval '1 mon -1 hour') ==> TYPES interval ==> 29 days 23:00:00
SELECT isfinite(interval '0') ==> TYPES boolean ==> t
SELECT isfinite(interval '1 year 7 mons 3 days 28:05:06.789') ==> TYPES boolean ==> t
SELECT isfinite(interval '-14 mons -40 days -00:01:01.5') ==> TYPES boolean ==> t
SELECT isfinite(interval '1 mon -1 hour') ==> TYPES boolean ==> t
SELECT isfinite(interval '2345 years') ==> TYPES boolean ==> t
SELECT isfinite(interval '35 days -50 hours') ==> TYPES boolean ==> t
SELECT isfinite(interval '-1 mon 45 days 1 sec') ==> TYPES boolean ==> t
SELECT -(interval '1 year 7 mons 3 days 28:05:06.789') ==> TYPES interval ==> -1 years -7 mons -3 days -28:05:06.789
SELECT -(interval '1 mon -1 hour') ==> TYPES interval ==> -1 mons +01:00:00
SELECT -(interval '35 days -50 hours') ==> TYPES interval ==> -35 days +50:00:00
SELECT -(interval '-1 mon 45 days 1 sec') ==> TYPES interval ==> 1 mon -45 days -00:00:01
SELECT isfinite(timestamptz '2024-10-27 00:30:12.345678Z') ==> TYPES boolean ==> t
SELECT isfinite(timestamptz '2021-01-03 23:59:59.999999') ==> TYPES boolean ==> t
SELECT isfinite(timestamptz '2000-12-31 12:00') ==> TYPES boolean ==> t
SELECT isfinite(timestamptz '0001-01-01 00:00 BC') ==> TYPES boolean ==> t
SELECT isfinite(timestamptz '0101-06-01 10:00 BC') ==> TYPES boolean ==> t
SELECT isfinite(timestamptz 'infinity') ==> TYPES boolean ==> f
SELECT isfinite(timestamptz '-infinity') ==> TYPES boolean ==> f
SELECT isfinite(timestamp '2024-10-27 00:30:12.345678Z') ==> TYPES boolean ==> t
SELECT isfinite(timestamp '2024-10-27 01:30:00Z') ==> TYPES boolean ==> t
SELECT isfinite(timestamp '2021-01-03 23:59:59.999999') ==> TYPES boolean ==> t
SELECT isfinite(timestamp '2000-12-31 12:00') ==> TYPES boolean ==> t
SELECT isfinite(timestamp '1969-12-31 23:59:58.5') ==> TYPES boolean ==> t
SELECT isfinite(timestamp '0101-06-01 10:00 BC') ==> TYPES boolean ==> t
SELECT isfinite(timestamp '9999-12-31 01:02:03') ==> TYPES boolean ==> t
SELECT isfinite(timestamp 'infinity') ==> TYPES boolean ==> f
SELECT isfinite(timestamp '-infinity') ==> TYPES boolean ==> f
SELECT isfinite(date '2024-10-27 00:30:12.345678Z') ==> TYPES boolean ==> t
SELECT isfinite(date '2024-10-27 01:30:00Z') ==> TYPES boolean ==> t
SELECT isfinite(date '2021-01-03 23:59:59.999999') ==> TYPES boolean ==> t
SELECT isfinite(date '2000-12-31 12:00') ==> TYPES boolean ==> t
SELECT isfinite(date '1969-12-31 23:59:58.5') ==> TYPES boolean ==> t
SELECT isfinite(date '0101-06-01 10:00 BC') ==> TYPES boolean ==> t
SELECT isfinite(date 'infinity') ==> TYPES boolean ==> f
SELECT isfinite(date '-infinity') ==> TYPES boolean ==> f
SELECT to_timestamp(0) ==> TYPES timestamp with time zone ==> 1970-01-01 01:00:00+01
SELECT to_timestamp(-1.5) ==> TYPES timestamp with time zone ==> 1970-01-01 00:59:58.5+01
SELECT to_timestamp(1711846800) ==> TYPES timestamp with time zone ==> 2024-03-31 03:00:00+02
SELECT to_timestamp(1711846800.1234565) ==> TYPES timestamp with time zone ==> 2024-03-31 03:00:00.123456+02
SELECT to_timestamp(1e11) ==> TYPES timestamp with time zone ==> 5138-11-16 10:46:40+01
SELECT to_timestamp(1e18) ==> ERROR 22008
SELECT to_timestamp('NaN') ==> ERROR 22008
SELECT to_timestamp('Infinity') ==> TYPES timestamp with time zone ==> infinity
SELECT to_timestamp('-Infinity') ==> TYPES timestamp with time zone ==> -infinity
SELECT to_timestamp(1711846800::int8) ==> TYPES timestamp with time zone ==> 2024-03-31 03:00:00+02
SELECT make_date(2024, 0, 1) ==> ERROR 22008
SELECT make_date(2024, 0, 29) ==> ERROR 22008
SELECT make_date(2024, 0, 0) ==> ERROR 22008
SELECT make_date(2024, 2, 29) ==> TYPES date ==> 2024-02-29
SELECT make_date(2024, 2, 0) ==> ERROR 22008
SELECT make_date(2024, 13, 1) ==> ERROR 22008
SELECT make_date(2024, 13, 29) ==> ERROR 22008
SELECT make_date(2024, 13, 0) ==> ERROR 22008
SELECT make_date(2023, 0, 29) ==> ERROR 22008
SELECT make_date(2023, 0, 0) ==> ERROR 22008
SELECT make_date(2023, 2, 1) ==> TYPES date ==> 2023-02-01
SELECT make_date(2023, 2, 0) ==> ERROR 22008
SELECT make_date(2023, 13, 1) ==> ERROR 22008
SELECT make_date(2023, 13, 0) ==> ERROR 22008
SELECT make_date(0, 0, 29) ==> ERROR 22008
SELECT make_date(0, 2, 29) ==> ERROR 22008
SELECT make_date(-44, 0, 1) ==> ERROR 22008
SELECT make_date(-44, 0, 29) ==> ERROR 22008
SELECT make_date(-44, 0, 0) ==> ERROR 22008
SELECT make_date(-44, 2, 1) ==> TYPES date ==> 0044-02-01 BC
SELECT make_date(-44, 2, 29) ==> ERROR 22008
SELECT make_date(-44, 2, 0) ==> ERROR 22008
SELECT make_date(-44, 13, 29) ==> ERROR 22008
SELECT make_date(-44, 13, 0) ==> ERROR 22008
SELECT make_time(0, 0, 0) ==> TYPES time without time zone ==> 00:00:00
SELECT make_time(0, 0, 59.9999996) ==> TYPES time without time zone ==> 00:01:00
SELECT make_time(0, 0, 60.5) ==> ERROR 22008
SELECT make_time(0, 0, 'NaN') ==> ERROR 22008
SELECT make_time(0, 59, 0) ==> TYPES time without time zone ==> 00:59:00
SELECT make_time(0, 59, 59.9999996) ==> TYPES time without time zone ==> 01:00:00
SELECT make_time(0, 59, 'NaN') ==> ERROR 22008
SELECT make_time(0, 60, 60.5) ==> ERROR 22008
SELECT make_time(0, 60, 'NaN') ==> ERROR 22008
SELECT make_time(23, 0, 60) ==> TYPES time without time zone ==> 23:01:00
SELECT make_time(23, 0, 60.5) ==> ERROR 22008
SELECT make_time(23, 59, 59.9999996) ==> TYPES time without time zone ==> 24:00:00
SELECT make_time(23, 60, 60) ==> ERROR 22008
SELECT make_time(23, 60, 'NaN') ==> ERROR 22008
SELECT make_time(24, 0, 60) ==> ERROR 22008
SELECT make_time(24, 59, 59.9999996) ==> ERROR 22008
SELECT make_time(24, 59, 60.5) ==> ERROR 22008
SELECT make_time(24, 60, 60.5) ==> ERROR 22008
SELECT make_time(-1, 0, 0) ==> ERROR 22008
SELECT make_time(-1, 0, 59.9999996) ==> ERROR 22008
SELECT make_time(-1, 0, 60.5) ==> ERROR 22008
SELECT make_time(-1, 0, 'NaN') ==> ERROR 22008
SELECT make_time(-1, 59, 60.5) ==> ERROR 22008
SELECT make_time(-1, 59, 'NaN') ==> ERROR 22008
SELECT make_timestamp(2024, 3, 27, 2, 0, 1.25) ==> TYPES timestamp without time zone ==> 2024-03-27 02:00:01.25
SELECT make_timestamp(2024, 3, 27, 2, 30, 0) ==> TYPES timestamp without time zone ==> 2024-03-27 02:30:00
SELECT make_timestamp(2024, 3, 27, 24, 30, 0) ==> ERROR 22008
SELECT make_timestamp(2024, 3, 32, 2, 0, 0) ==> ERROR 22008
SELECT make_timestamp(2024, 10, 27, 2, 30, 0) ==> TYPES timestamp without time zone ==> 2024-10-27 02:30:00
SELECT make_timestamp(2024, 10, 27, 24, 30, 1.25) ==> ERROR 22008
SELECT make_timestamp(2024, 10, 31, 2, 30, 1.25) ==> TYPES timestamp without time zone ==> 2024-10-31 02:30:01.25
SELECT make_timestamp(2024, 10, 32, 2, 0, 1.25) ==> ERROR 22008
SELECT make_timestamp(2024, 10, 32, 2, 30, 0) ==> ERROR 22008
SELECT make_timestamp(-5, 3, 27, 2, 30, 1.25) ==> TYPES timestamp without time zone ==> 0005-03-27 02:30:01.25 BC
SELECT make_timestamp(-5, 3, 32, 2, 0, 1.25) ==> ERROR 22008
SELECT make_timestamp(-5, 10, 27, 24, 30, 1.25) ==> ERROR 22008
SELECT make_timestamp(-5, 10, 32, 24, 0, 1.25) ==> ERROR 22008
SELECT make_timestamptz(2024, 3, 27, 2, 30, 1.25) ==> TYPES timestamp with time zone ==> 2024-03-27 02:30:01.25+01
SELECT make_timestamptz(2024, 3, 31, 2, 30, 1.25) ==> TYPES timestamp with time zone ==> 2024-03-31 03:30:01.25+02
SELECT make_timestamptz(2024, 3, 32, 2, 0, 0) ==> ERROR 22008
SELECT make_timestamptz(2024, 3, 32, 2, 30, 1.25) ==> ERROR 22008
SELECT make_timestamptz(2024, 3, 32, 24, 30, 0) ==> ERROR 22008
SELECT make_timestamptz(2024, 10, 32, 2, 30, 1.25) ==> ERROR 22008
SELECT make_timestamptz(-5, 3, 27, 2, 0, 0) ==> TYPES timestamp with time zone ==> 0005-03-27 02:00:00+00:53:28 BC
SELECT make_timestamptz(-5, 3, 27, 24, 0, 1.25) ==> ERROR 22008
SELECT make_timestamptz(-5, 3, 31, 2, 30, 1.25) ==> TYPES timestamp with time zone ==> 0005-03-31 02:30:01.25+00:53:28 BC
SELECT make_timestamptz(-5, 10, 31, 24, 0, 1.25) ==> ERROR 22008
SELECT make_timestamptz(-5, 10, 32, 2, 0, 1.25) ==> ERROR 22008
SELECT make_timestamptz(2024, 7, 1, 2, 3, 4.5, '2') ==> ERROR 22023
SELECT make_timestamptz(2024, 7, 1, 2, 3, 4.5, '+2') ==> TYPES timestamp with time zone ==> 2024-07-01 02:03:04.5+02
SELECT make_timestamptz(2024, 7, 1, 2, 3, 4.5, '-0330') ==> TYPES timestamp with time zone ==> 2024-07-01 07:33:04.5+02
SELECT make_timestamptz(2024, 7, 1, 2, 3, 4.5, 'UTC') ==> TYPES timestamp with time zone ==> 2024-07-01 04:03:04.5+02
SELECT make_timestamptz(2024, 7, 1, 2, 3, 4.5, 'Asia/Kolkata') ==> TYPES timestamp with time zone ==> 2024-06-30 22:33:04.5+02
SELECT make_timestamptz(2024, 7, 1, 2, 3, 4.5, 'PST') ==> TYPES timestamp with time zone ==> 2024-07-01 12:03:04.5+02
SELECT make_timestamptz(2024, 7, 1, 2, 3, 4.5, 'UTC+3') ==> TYPES timestamp with time zone ==> 2024-07-01 07:03:04.5+02
SELECT make_timestamptz(2024, 7, 1, 2, 3, 4.5, 'Mars/Base') ==> ERROR 22023
SELECT make_interval() ==> TYPES interval ==> 00:00:00
SELECT make_interval(1) ==> TYPES interval ==> 1 year
SELECT make_interval(1, 2, 3, 4, 5, 6, 7.5) ==> TYPES interval ==> 1 year 2 mons 25 days 05:06:07.5
SELECT make_interval(days => -3) ==> TYPES interval ==> -3 days
SELECT make_interval(hours => 100, secs => 0.000001) ==> TYPES interval ==> 100:00:00.000001
SELECT make_interval(1, mins => 2) ==> TYPES interval ==> 1 year 00:02:00
SELECT make_interval(secs => 'NaN') ==> ERROR 22008
SELECT make_interval(weeks => NULL) ==> TYPES interval ==> NULL
SELECT timestamptz '2024-01-31 12:00' - interval '0' ==> TYPES timestamp with time zone ==> 2024-01-31 12:00:00+01
SELECT timestamptz '2024-01-31 12:00' - interval '2345 years' ==> TYPES timestamp with time zone ==> 0322-01-31 12:00:00+00:53:28 BC
SELECT timestamptz '2024-03-30 02:30' + interval '-14 mons -40 days -00:01:01.5' ==> TYPES timestamp with time zone ==> 2022-12-21 02:28:58.5+01
SELECT timestamptz '2024-03-30 02:30' - interval '-14 mons -40 days -00:01:01.5' ==> TYPES timestamp with time zone ==> 2025-07-09 02:31:01.5+02
SELECT timestamptz '2023-02-28 23:00:00.5' + interval '1 mon -1 hour' ==> TYPES timestamp with time zone ==> 2023-03-28 22:00:00.5+02
SELECT timestamptz '2023-02-28 23:00:00.5' - interval '1 mon -1 hour' ==> TYPES timestamp with time zone ==> 2023-01-29 00:00:00.5+01
SELECT timestamptz '2023-02-28 23:00:00.5' - interval '35 days -50 hours' ==> TYPES timestamp with time zone ==> 2023-01-27 01:00:00.5+01
SELECT timestamptz '2024-10-27 12:00' + interval '1 year 7 mons 3 days 28:05:06.789' ==> TYPES timestamp with time zone ==> 2026-05-31 16:05:06.789+02
SELECT timestamptz '2024-10-27 12:00' + interval '35 days -50 hours' ==> TYPES timestamp with time zone ==> 2024-11-29 10:00:00+01
SELECT timestamptz '1999-12-01' + interval '0' ==> TYPES timestamp with time zone ==> 1999-12-01 00:00:00+01
SELECT timestamptz '1999-12-01' - interval '1 mon -1 hour' ==> TYPES timestamp with time zone ==> 1999-11-01 01:00:00+01
SELECT timestamptz '1999-12-01' - interval '35 days -50 hours' ==> TYPES timestamp with time zone ==> 1999-10-29 02:00:00+02
SELECT timestamp '2024-03-30 02:30' + interval '35 days -50 hours' ==> TYPES timestamp without time zone ==> 2024-05-02 00:30:00
SELECT timestamp '2023-02-28 23:00:00.5' + interval '0' ==> TYPES timestamp without time zone ==> 2023-02-28 23:00:00.5
SELECT timestamp '2023-02-28 23:00:00.5' - interval '0' ==> TYPES timestamp without time zone ==> 2023-02-28 23:00:00.5
SELECT timestamp '2023-02-28 23:00:00.5' - interval '1 year 7 mons 3 days 28:05:06.789' ==> TYPES timestamp without time zone ==> 2021-07-24 18:54:53.711
SELECT timestamp '2024-10-27 12:00' - interval '35 days -50 hours' ==> TYPES timestamp without time zone ==> 2024-09-24 14:00:00
SELECT timestamp '1999-12-01' + interval '2345 years' ==> TYPES timestamp without time zone ==> 4344-12-01 00:00:00
SELECT timestamp '1999-12-01' - interval '1 year 7 mons 3 days 28:05:06.789' ==> TYPES timestamp without time zone ==> 1998-04-26 19:54:53.211
SELECT date '2024-01-31 12:00' + interval '1 year 7 mons 3 days 28:05:06.789' ==> TYPES timestamp without time zone ==> 2025-09-04 04:05:06.789
SELECT date '2024-01-31 12:00' + interval '-1 mon 45 days 1 sec' ==> TYPES timestamp without time zone ==> 2024-02-14 00:00:01
SELECT date '2024-10-27 12:00' - interval '1 year 7 mons 3 days 28:05:06.789' ==> TYPES timestamp without time zone ==> 2023-03-22 19:54:53.211
SELECT date '2024-10-27 12:00' - interval '1 mon -1 hour' ==> TYPES timestamp without time zone ==> 2024-09-27 01:00:00
SELECT date '1999-12-01' + interval '35 days -50 hours' ==> TYPES timestamp without time zone ==> 2000-01-02 22:00:00
SELECT timestamptz '2024-03-30 02:30' - timestamp '2024-03-30 02:30' ==> TYPES interval ==> 00:00:00
SELECT timestamptz '2024-03-30 02:30' - date '1999-12-01' ==> TYPES interval ==> 8886 days 02:30:00
SELECT timestamptz '2023-02-28 23:00:00.5' - timestamptz '2024-03-30 02:30' ==> TYPES interval ==> -395 days -03:29:59.5
SELECT timestamptz '2023-02-28 23:00:00.5' - date '2024-01-31 12:00' ==> TYPES interval ==> -336 days -00:59:59.5
SELECT timestamptz '2023-02-28 23:00:00.5' - date '1999-12-01' ==> TYPES interval ==> 8490 days 23:00:00.5
SELECT timestamptz '1999-12-01' - timestamptz '2024-03-30 02:30' ==> TYPES interval ==> -8886 days -02:30:00
SELECT timestamptz '1999-12-01' - timestamp '2024-01-31 12:00' ==> TYPES interval ==> -8827 days -12:00:00
SELECT timestamp '2024-01-31 12:00' - timestamptz '2023-02-28 23:00:00.5' ==> TYPES interval ==> 336 days 12:59:59.5
SELECT timestamp '2024-01-31 12:00' - timestamptz '2024-10-27 12:00' ==> TYPES interval ==> -270 days
SELECT timestamp '2024-03-30 02:30' - timestamp '2024-03-30 02:30' ==> TYPES interval ==> 00:00:00
SELECT timestamp '2024-03-30 02:30' - date '2024-03-30 02:30' ==> TYPES interval ==> 02:30:00
SELECT timestamp '2023-02-28 23:00:00.5' - date '2023-02-28 23:00:00.5' ==> TYPES interval ==> 23:00:00.5
SELECT timestamp '2024-10-27 12:00' - timestamptz '2024-01-31 12:00' ==> TYPES interval ==> 270 days
SELECT timestamp '2024-10-27 12:00' - timestamptz '2024-10-27 12:00' ==> TYPES interval ==> 00:00:00
SELECT timestamp '2024-10-27 12:00' - timestamp '2024-10-27 12:00' ==> TYPES interval ==> 00:00:00
SELECT timestamp '1999-12-01' - timestamp '2024-01-31 12:00' ==> TYPES interval ==> -8827 days -12:00:00
SELECT date '2024-01-31 12:00' - timestamp '2024-03-30 02:30' ==> TYPES interval ==> -59 days -02:30:00
SELECT date '2024-01-31 12:00' - date '2024-01-31 12:00' ==> TYPES integer ==> 0
SELECT date '2024-03-30 02:30' - timestamptz '2023-02-28 23:00:00.5' ==> TYPES interval ==> 395 days 00:59:59.5
SELECT date '2024-03-30 02:30' - timestamptz '1999-12-01' ==> TYPES interval ==> 8886 days
SELECT date '2024-03-30 02:30' - timestamp '2024-03-30 02:30' ==> TYPES interval ==> -02:30:00
SELECT date '2023-02-28 23:00:00.5' - timestamp '2024-01-31 12:00' ==> TYPES interval ==> -337 days -12:00:00
SELECT date '2024-10-27 12:00' - timestamp '2023-02-28 23:00:00.5' ==> TYPES interval ==> 606 days 00:59:59.5
SELECT date '1999-12-01' - timestamptz '2024-10-27 12:00' ==> TYPES interval ==> -9097 days -12:00:00
SELECT interval '0' * -0.3 ==> TYPES interval ==> 00:00:00
SELECT interval '0' * 0 ==> TYPES interval ==> 00:00:00
SELECT interval '0' * 1e20 ==> TYPES interval ==> 00:00:00
SELECT interval '0' / 7 ==> TYPES interval ==> 00:00:00
SELECT interval '1 year 7 mons 3 days 28:05:06.789' * 1e20 ==> ERROR 22008
SELECT interval '1 year 7 mons 3 days 28:05:06.789' / 0 ==> ERROR 22012
SELECT interval '-14 mons -40 days -00:01:01.5' * 2 ==> TYPES interval ==> -2 years -4 mons -80 days -00:02:03
SELECT interval '-14 mons -40 days -00:01:01.5' * 0 ==> TYPES interval ==> 00:00:00
SELECT interval '-14 mons -40 days -00:01:01.5' / 2 ==> TYPES interval ==> -7 mons -20 days -00:00:30.75
SELECT interval '-14 mons -40 days -00:01:01.5' / 7 ==> TYPES interval ==> -2 mons -5 days -17:08:43.071428
SELECT interval '-14 mons -40 days -00:01:01.5' / 1e20 ==> TYPES interval ==> 00:00:00
SELECT interval '1 mon -1 hour' * 2 ==> TYPES interval ==> 2 mons -02:00:00
SELECT interval '1 mon -1 hour' * 0 ==> TYPES interval ==> 00:00:00
SELECT interval '1 mon -1 hour' / -0.3 ==> TYPES interval ==> -3 mons -10 days +03:20:00
SELECT interval '2345 years' * 2 ==> TYPES interval ==> 4690 years
SELECT interval '2345 years' * 0 ==> TYPES interval ==> 00:00:00
SELECT interval '2345 years' * 1e20 ==> ERROR 22008
SELECT interval '2345 years' / -0.3 ==> TYPES interval ==> -7816 years -8 mons
SELECT interval '2345 years' / 7 ==> TYPES interval ==> 335 years
SELECT interval '2345 years' / 0 ==> ERROR 22012
SELECT interval '35 days -50 hours' * 7 ==> TYPES interval ==> 245 days -350:00:00
SELECT interval '35 days -50 hours' * 0 ==> TYPES interval ==> 00:00:00
SELECT interval '35 days -50 hours' / -0.3 ==> TYPES interval ==> -116 days +150:40:00
SELECT interval '-1 mon 45 days 1 sec' / 7 ==> TYPES interval ==> 2 days 03:25:43.024686
SELECT interval '0' + interval '1 mon -1 hour' ==> TYPES interval ==> 1 mon -01:00:00
SELECT interval '0' - interval '2345 years' ==> TYPES interval ==> -2345 years
SELECT interval '0' = interval '1 year 7 mons 3 days 28:05:06.789' ==> TYPES boolean ==> f
SELECT interval '0' = interval '35 days -50 hours' ==> TYPES boolean ==> f
SELECT interval '1 year 7 mons 3 days 28:05:06.789' + interval '1 mon -1 hour' ==> TYPES interval ==> 1 year 8 mons 3 days 27:05:06.789
SELECT interval '1 year 7 mons 3 days 28:05:06.789' + interval '35 days -50 hours' ==> TYPES interval ==> 1 year 7 mons 38 days -21:54:53.211
SELECT interval '1 year 7 mons 3 days 28:05:06.789' + interval '-1 mon 45 days 1 sec' ==> TYPES interval ==> 1 year 6 mons 48 days 28:05:07.789
SELECT interval '1 year 7 mons 3 days 28:05:06.789' - interval '1 mon -1 hour' ==> TYPES interval ==> 1 year 6 mons 3 days 29:05:06.789
SELECT interval '1 year 7 mons 3 days 28:05:06.789' - interval '2345 years' ==> TYPES interval ==> -2343 years -5 mons +3 days 28:05:06.789
SELECT interval '1 year 7 mons 3 days 28:05:06.789' - interval '35 days -50 hours' ==> TYPES interval ==> 1 year 7 mons -32 days +78:05:06.789
SELECT interval '1 year 7 mons 3 days 28:05:06.789' - interval '-1 mon 45 days 1 sec' ==> TYPES interval ==> 1 year 8 mons -42 days +28:05:05.789
SELECT interval '1 year 7 mons 3 days 28:05:06.789' = interval '1 mon -1 hour' ==> TYPES boolean ==> f
SELECT interval '1 year 7 mons 3 days 28:05:06.789' = interval '2345 years' ==> TYPES boolean ==> f
SELECT interval '-14 mons -40 days -00:01:01.5' = interval '2345 years' ==> TYPES boolean ==> f
SELECT interval '1 mon -1 hour' - interval '2345 years' ==> TYPES interval ==> -2344 years -11 mons -01:00:00
SELECT interval '1 mon -1 hour' < interval '1 year 7 mons 3 days 28:05:06.789' ==> TYPES boolean ==> t
SELECT interval '2345 years' - interval '1 year 7 mons 3 days 28:05:06.789' ==> TYPES interval ==> 2343 years 5 mons -3 days -28:05:06.789
SELECT interval '2345 years' - interval '35 days -50 hours' ==> TYPES interval ==> 2345 years -35 days +50:00:00
SELECT interval '2345 years' < interval '-1 mon 45 days 1 sec' ==> TYPES boolean ==> f
SELECT interval '35 days -50 hours' + interval '-1 mon 45 days 1 sec' ==> TYPES interval ==> -1 mons +80 days -49:59:59
SELECT interval '35 days -50 hours' - interval '1 mon -1 hour' ==> TYPES interval ==> -1 mons +35 days -49:00:00
SELECT interval '35 days -50 hours' < interval '2345 years' ==> TYPES boolean ==> t
SELECT interval '35 days -50 hours' = interval '35 days -50 hours' ==> TYPES boolean ==> t
SELECT interval '-1 mon 45 days 1 sec' + interval '35 days -50 hours' ==> TYPES interval ==> -1 mons +80 days -49:59:59
SELECT date '2024-02-28' + 2 ==> TYPES date ==> 2024-03-01
SELECT date '2024-02-28' + time '10:00' ==> TYPES timestamp without time zone ==> 2024-02-28 10:00:00
SELECT time '23:00' + interval '2 hours' ==> TYPES time without time zone ==> 01:00:00
SELECT time '01:00' - time '02:30' ==> TYPES interval ==> -01:30:00
SELECT date(timestamptz '2024-01-01 23:30Z') ==> TYPES date ==> 2024-01-02
SELECT timestamptz '2024-01-02T03:04:05Z' ==> TYPES timestamp with time zone ==> 2024-01-02 04:04:05+01
SELECT timestamptz '20240102T030405' ==> TYPES timestamp with time zone ==> 2024-01-02 03:04:05+01
SELECT timestamptz '2 January 2024' ==> TYPES timestamp with time zone ==> 2024-01-02 00:00:00+01
SELECT timestamptz '02-Jan-2024' ==> TYPES timestamp with time zone ==> 2024-01-02 00:00:00+01
SELECT timestamptz '2024-01-02 03:04:05+00:00:00' ==> TYPES timestamp with time zone ==> 2024-01-02 04:04:05+01
SELECT timestamptz '2024/01/02' ==> TYPES timestamp with time zone ==> 2024-01-02 00:00:00+01
SELECT timestamptz 'allballs' ==> ERROR 22007
SELECT timestamptz '2024-01-02 03:04:05 GMT+2' ==> TYPES timestamp with time zone ==> 2024-01-02 06:04:05+01
SELECT timestamptz '2024-01-02 03' ==> ERROR 22007
SELECT timestamptz '99-01-02' ==> ERROR 22008
SELECT timestamptz '04:05.5' ==> ERROR 22007
SELECT timestamp '2 January 2024' ==> TYPES timestamp without time zone ==> 2024-01-02 00:00:00
SELECT timestamp '2024-02-30' ==> ERROR 22008
SELECT timestamp 'epoch' ==> TYPES timestamp without time zone ==> 1970-01-01 00:00:00
SELECT timestamp '2024-01-02 03:04:05 -0800' ==> TYPES timestamp without time zone ==> 2024-01-02 03:04:05
SELECT timestamp '2024-01-02 03:04:05+00:00:00' ==> TYPES timestamp without time zone ==> 2024-01-02 03:04:05
SELECT timestamp '2024/01/02' ==> TYPES timestamp without time zone ==> 2024-01-02 00:00:00
SELECT timestamp '240102' ==> TYPES timestamp without time zone ==> 2024-01-02 00:00:00
SELECT timestamp '040506' ==> TYPES timestamp without time zone ==> 2004-05-06 00:00:00
SELECT timestamp '2024-01-02 03' ==> ERROR 22007
SELECT timestamp 'Tue, 02 Jan 2024 03:04:05 GMT' ==> TYPES timestamp without time zone ==> 2024-01-02 03:04:05
SELECT timestamp '2024-01-02 03:04:05,5' ==> ERROR 22007
SELECT date '2024-01-02T03:04:05Z' ==> TYPES date ==> 2024-01-02
SELECT date '2024-01-02 03:04 PDT' ==> TYPES date ==> 2024-01-02
SELECT date '2024-01-02 03:04:05 -0800' ==> TYPES date ==> 2024-01-02
SELECT date '' ==> ERROR 22007
SELECT date '04:05' ==> ERROR 22007
SELECT date '2024-01-02 12:00 am' ==> TYPES date ==> 2024-01-02
SELECT time '2024-02-30' ==> ERROR 22007
SELECT time '2024-01-02 03:04 PDT' ==> TYPES time without time zone ==> 03:04:00
SELECT time '2024-Jan-02' ==> ERROR 22007
SELECT time 'J2460312' ==> ERROR 22007
SELECT time '2024-01-02 03:04:05+00:00:00' ==> TYPES time without time zone ==> 03:04:05
SELECT time '' ==> ERROR 22007
SELECT time '04:05' ==> TYPES time without time zone ==> 04:05:00
SELECT time '2024-01-02 03:04:05 GMT+2' ==> TYPES time without time zone ==> 03:04:05
SELECT time '99-01-02' ==> ERROR 22007
SELECT time '04:05.5' ==> TYPES time without time zone ==> 00:04:05.5
SELECT interval '1' ==> TYPES interval ==> 00:00:01
SELECT interval '1.5 days' ==> TYPES interval ==> 1 day 12:00:00
SELECT interval '1.5 months' ==> TYPES interval ==> 1 mon 15 days
SELECT interval '0.5 years' ==> TYPES interval ==> 6 mons
SELECT interval '1h30m' ==> TYPES interval ==> 01:30:00
SELECT interval '1 day 2:03' ==> TYPES interval ==> 1 day 02:03:00
SELECT interval '-1 2:03:04' ==> TYPES interval ==> -1 days +02:03:04
SELECT interval '1-2' ==> TYPES interval ==> 1 year 2 mons
SELECT interval '1-2 3 4:05:06' ==> TYPES interval ==> 1 year 2 mons 3 days 04:05:06
SELECT interval 'P1Y2M3DT4H5M6.5S' ==> TYPES interval ==> 1 year 2 mons 3 days 04:05:06.5
SELECT interval 'PT-5M' ==> TYPES interval ==> -00:05:00
SELECT interval 'P2W' ==> TYPES interval ==> 14 days
SELECT interval '@ 1 hour ago' ==> TYPES interval ==> -01:00:00
SELECT interval '1 week 1 d' ==> TYPES interval ==> 8 days
SELECT interval '2:03.5' ==> TYPES interval ==> 00:02:03.5
SELECT interval '100:00' ==> TYPES interval ==> 100:00:00
SELECT interval '1 day 1 day' ==> ERROR 22007
SELECT interval '1 hour 2:00' ==> ERROR 22007
SELECT interval '1e3 s' ==> ERROR 22007
SELECT interval 'day' ==> ERROR 22007
SELECT interval '' ==> ERROR 22007
SELECT interval '1.0000005 s' ==> TYPES interval ==> 00:00:01
SELECT interval '3 millennia' ==> TYPES interval ==> 3000 years
SELECT interval '- 1 day' ==> TYPES interval ==> -1 days
SELECT interval '+1 day -1 hour' ==> TYPES interval ==> 1 day -01:00:00
SELECT interval '1 mon 1 min' ==> TYPES interval ==> 1 mon 00:01:00
SELECT interval '5 msec 3 us' ==> TYPES interval ==> 00:00:00.005003
SELECT interval '2147483648 days' ==> ERROR 22015
SELECT interval '1 microseconds' ==> TYPES interval ==> 00:00:00.000001
SELECT interval '.5 h' ==> TYPES interval ==> 00:30:00
SELECT interval '1 quarter' ==> ERROR 22007
SELECT interval '10 milliseconds' ==> TYPES interval ==> 00:00:00.01
SELECT interval '1 day 25' ==> TYPES interval ==> 1 day 00:00:25
SELECT interval '0.1 weeks' ==> TYPES interval ==> 16:48:00
SELECT interval '1:60' ==> ERROR 22015
-- Abbreviations with a history, POSIX rules, orders of fields, and intervals
SELECT timestamptz '2012-12-01 12:00 MSK' ==> TYPES timestamp with time zone ==> 2012-12-01 09:00:00+01
SELECT timestamptz '2024-07-01 12:00 CLT' ==> TYPES timestamp with time zone ==> 2024-07-01 18:00:00+02
SELECT timestamptz '1975-07-01 12:00 SGT' ==> TYPES timestamp with time zone ==> 1975-07-01 05:30:00+01
SELECT timestamptz '2008-01-15 12:00Z' AT TIME ZONE 'ART' ==> TYPES timestamp without time zone ==> 2008-01-15 10:00:00
SELECT timestamptz '2024-07-01 12:00Z' AT TIME ZONE '<+03>-03' ==> TYPES timestamp without time zone ==> 2024-07-01 15:00:00
SELECT timestamptz '2024-07-01 12:00Z' AT TIME ZONE 'AAA3BBB,J60,300/1' ==> TYPES timestamp without time zone ==> 2024-07-01 10:00:00
SELECT date 'Feb-03-2025' ==> TYPES date ==> 2025-02-03
SELECT date '3 Feb 25' ==> TYPES date ==> 2025-02-03
SELECT date '3 25 Feb' ==> ERROR 22007
SELECT interval '1000000000.00000000056 hours' ==> TYPES interval ==> 1000000000:00:00.000002
SELECT interval '0.6666666667 hours' ==> TYPES interval ==> 00:40:00
SELECT interval '7 8' ==> ERROR 22007
SELECT interval '7 8 minutes' ==> ERROR 22007
SELECT interval '7 8 hours' ==> TYPES interval ==> 7 days 08:00:00
SELECT interval '1-12' ==> ERROR 22015
SELECT interval 'P1H' ==> ERROR 22007
SELECT interval 'P' ==> ERROR 22007
SELECT interval '1 day ago 2 hours' ==> TYPES interval ==> -1 days -02:00:00

-- Spellings of dates and times.
SET TIME ZONE 'UTC'
SELECT d::date FROM unnest('{Mar-05-2024,5 March 2024,3/5/2024,20240305,"Tues, March 5, 24",05-Mar-2024,2024.065,2024-065,2024 065,J2460375,julian 2460375,(2024-03-05),2024_03_05,J0}'::text[]) d ==> TYPES date ==> 2024-03-05 ==> 2024-03-05 ==> 2024-03-05 ==> 2024-03-05 ==> 2024-03-05 ==> 2024-03-05 ==> 2024-03-05 ==> 2024-03-05 ==> 2024-03-05 ==> 2024-03-05 ==> 2024-03-05 ==> 2024-03-05 ==> 2024-03-05 ==> 4714-11-24 BC
SELECT t::timestamptz FROM unnest('{Thurs Mar 7 10:11:12 2024 PST,3/5/2024 10:11 PM,2024-03-05 PM 10:11,2024-03-05 12:30am,20240305T101112-08,05/Mar/2024:10:11:12 +0100,2024-03-05 10:11 + 5,2024-03-05 10:11 MET DST,2024.065 101112,J2460375.5,J2460375T10:11-08}'::text[]) t ==> TYPES timestamp with time zone ==> 2024-03-07 18:11:12+00 ==> 2024-03-05 22:11:00+00 ==> 2024-03-05 22:11:00+00 ==> 2024-03-05 00:30:00+00 ==> 2024-03-05 18:11:12+00 ==> 2024-03-05 09:11:12+00 ==> 2024-03-05 05:11:00+00 ==> 2024-03-05 08:11:00+00 ==> 2024-03-05 10:11:12+00 ==> 2024-03-05 12:00:00+00 ==> 2024-03-05 18:11:00+00
SELECT time 'allballs', time '101112-08', time '2024-03-05 1:02 PM' ==> TYPES time without time zone, time without time zone, time without time zone ==> 00:00:00|10:11:12|13:02:00
SELECT date '2024.367' ==> ERROR 22007
SELECT date '2024-03' ==> ERROR 22007
SELECT date 'J' ==> ERROR 22007
SELECT timestamptz '2024-03-05 13:00 PM' ==> ERROR 22008
SELECT timestamptz '2024-03-05 10:11 DST' ==> ERROR 22007
SELECT timestamp '1999-01-01 00:00:00.5'::timestamp(0), timestamp '2001-01-01 00:00:00.5'::timestamp(0) ==> TYPES timestamp without time zone, timestamp without time zone ==> 1999-01-01 00:00:00|2001-01-01 00:00:01
SELECT time '10:11:12:500' ==> ERROR 22007
