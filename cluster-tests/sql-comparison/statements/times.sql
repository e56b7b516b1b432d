-- SPDX-License-Identifier: Apache-2.0
-- Times, intervals, zones and buckets.
SELECT count(*) FROM metrics WHERE ts > now() - interval '200 years' AND ts < current_timestamp + '100 years' AND ts < clock_timestamp() + interval '1 century'
SELECT now() = current_timestamp, now()::date = current_date, date_trunc('day', now()) = 'today', transaction_timestamp() <= statement_timestamp()
SELECT ts, ts - interval '1 day 2 hours', ts + '1.5 hours', ts + interval '1 mon -1 day', ts - '2025-03-29'::date, ts::date - 1, ts::date + time '12:00', ts::date + interval '1 hour' FROM logs
SELECT interval '1 year 2 months 3 days 4:05:06.7', interval '-1 day +2 hours', interval '1.5 months', interval '90 minutes' / 4, interval '1 day' * 1.5, interval '2 weeks ago', interval 'PT36H', interval '1 ms', - interval '1 year 1 second'
SELECT justify_days('35 days'), justify_hours('50 hours'), justify_interval('1 mon -1 hour'), interval '1 day' = interval '24 hours', date_trunc('hour', interval '1 day 2:30'), extract(hour FROM interval '30 hours'), extract(epoch FROM interval '1 year')
SELECT avg(gap), min(gap), max(gap), sum(gap), percentile_cont(0.5) WITHIN GROUP (ORDER BY gap), percentile_disc(0.9) WITHIN GROUP (ORDER BY gap) FROM (SELECT ts - lag(ts) OVER (ORDER BY ts) AS gap FROM logs) x
SELECT extract(century FROM ts), extract(decade FROM ts), extract(millennium FROM ts), extract(microseconds FROM ts), extract(julian FROM ts::date), extract(timezone FROM ts), date_part('epoch', ts), date_part('second', ts), extract(epoch FROM ts::date), extract(hour FROM ts::time) FROM logs
SELECT date_trunc('milliseconds', ts), date_trunc('decade', ts), date_trunc('WEEK', ts), date_trunc('month', ts::date), date_trunc('quarter', ts::timestamp), date_trunc('hours', ts) FROM logs
SELECT to_char(ts, 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"'), to_char(ts, 'Day'), to_char(ts, 'DY D ID WW W'), to_char(ts, 'Month MON mon RM'), to_char(ts, 'FMDD.FMMM.YY US SSSS'), to_char(ts, 'HH:MI pm TZH:TZM'), to_char(ts::date, 'J CC Y,YYY BC') FROM logs
SELECT to_date('03/30/2025', 'MM/DD/YYYY'), to_date('20250330', 'YYYYMMDD'), to_timestamp('30 Mar 2025 01:02 PM', 'DD Mon YYYY HH12:MI PM'), to_timestamp('2025-03-30 10:00 +02', 'YYYY-MM-DD HH24:MI TZH'), to_date('2025-13-1', 'IYYY-IW-ID')
SELECT make_date(2025, 3, 30), make_time(1, 2, 3.5), make_timestamp(2025, 3, 30, 2, 30, 0), make_timestamptz(2025, 3, 30, 2, 30, 0, 'Europe/Berlin'), make_interval(0, 0, 1, 2), make_interval(mins => procs, secs => 0.5) FROM metrics
SELECT '2025-03-30T01:02:03,5Z' IS NULL, '2025-03-30t01:02:03z'::timestamptz, '2025-03-30 01:02:03 -0530'::timestamptz, 'March 30, 2025 1:02 PM'::timestamptz, '20250330T010203'::timestamptz, '30-Mar-2025'::date, '3/30/2025'::date, 'Sun, 30 Mar 2025 01:02:03 GMT'::timestamptz, '2025-03-30 24:00'::timestamp, '2025-3-5 1:2'::timestamp
SELECT '2025-03-30 12:00 PST'::timestamptz, '2025-07-01 12:00 CEST'::timestamptz, '2025-03-30 12:00 America/Sao_Paulo'::timestamptz, '2025-03-30 12:00 UTC+3'::timestamptz, '2025-10-26 02:30 Europe/Berlin'::timestamptz, '2025-03-30 02:30 Europe/Berlin'::timestamptz
SELECT ts AT TIME ZONE 'EST', ts AT TIME ZONE 'utc', ts AT TIME ZONE '+02', ts AT TIME ZONE 'Etc/GMT+5', ts AT TIME ZONE 'asia/kathmandu', ts::timestamp AT TIME ZONE 'CET', timezone('Pacific/Chatham', ts) FROM sites
SELECT ts AT TIME ZONE z FROM sites JOIN (VALUES (1, 'Europe/London'), (2, 'Asia/Shanghai')) v (site, z) USING (site)
SELECT date '2024-01-31' + interval '1 month', date '2024-02-29' + interval '1 year', timestamp '2025-03-31' - interval '1 month', date_trunc('month', date '2025-02-10') + interval '1 month - 1 day', age(date '2025-03-01', date '2024-01-31')
SELECT isfinite(ts), 'infinity'::timestamptz > ts, '-infinity'::date, 'infinity'::timestamp + interval '1 day', extract(epoch FROM 'infinity'::timestamptz), least(ts, 'infinity') FROM sites
SELECT timestamptz '0001-01-01Z', timestamptz '1500-06-01 12:00:00.000001Z' + interval '1 day', timestamptz '9999-12-31 23:59:59.999999Z', date '0044-03-15 BC', timestamptz '2262-04-12Z' - timestamptz '1677-09-21Z', to_timestamp(253402300799)
SELECT to_timestamp(avg(extract(epoch FROM ts)))::timestamptz(0), min(ts) + (max(ts) - min(ts)) / 2, max(ts)::date - min(ts)::date FROM logs
SELECT to_timestamp(1743278400.123), to_timestamp(1743278400123 / 1000.0), to_timestamp(1743278400.1234567), to_timestamp(sent * 1000.5) FROM metrics
SELECT interval '1 second' / 3, interval '1 hour' * 0.0000001, interval '1 month' / 7, ts + took * interval '1 ms', ts + interval '1 second' / 3 = ts + interval '0.333333 seconds' FROM logs
SELECT count(*) FROM metrics WHERE date(ts) = '2025-03-30' AND extract(dow FROM ts) IN (0, 6) AND date_trunc('hour', ts) <> '2025-03-30 04:00' AND ts - interval '1 hour' >= '2025-03-30'
SELECT time '23:00' + interval '2 hours', time '10:00' - time '8:30', time '1:02:03.456'::time(1), ts::time::interval, ts::time < '12:00' FROM logs
SELECT time_bucket('3 months', ts) AS q, time_bucket('7 days', ts, timestamptz '2025-01-05') AS w, time_bucket('1 day', ts, 'Asia/Tokyo') AS d, count(*) FROM sites GROUP BY 1, 2, 3
SELECT time_bucket('1 hour', ts + interval '30 min') - interval '30 min' AS b, time_bucket('1 hour', ts) + '1 hour' AS e, count(*) FROM metrics GROUP BY 1, 2
SELECT date_bin('1 day', ts::timestamp, '2025-01-01 06:00'), date_bin(procs * interval '1 min' + '1 min', ts, '2030-01-01') FROM metrics
SELECT day, max(mean) FROM (SELECT time_bucket('1 day', hour) AS day, mean FROM (SELECT time_bucket('1 hour', ts) AS hour, avg(load) AS mean FROM metrics GROUP BY 1) h) d GROUP BY day
SELECT generate_series(min(ts), max(ts), '6 hours') FROM logs
SELECT * FROM generate_series(timestamp '2025-03-30', '2025-03-29', '-8 hours')
SET TIME ZONE 'America/New_York'
SELECT ts, ts::date, date_trunc('week', ts), ts + '1 day', ts + '24 hours', age(ts, '2025-01-01'), to_char(ts, 'HH24 TZ OF'), time_bucket('1 day', ts) FROM sites
SELECT timestamptz '2025-11-02 01:30', timestamptz '2025-03-09 02:30', timestamptz '1880-01-01 12:00', timestamptz '2100-07-01 12:00', to_timestamp(0), current_setting('TimeZone')
SELECT d, d::date FROM generate_series(date '2025-03-08', date '2025-03-10', interval '12 hours') d
SET TIME ZONE 'Asia/Kathmandu'
SELECT date_trunc('hour', ts), extract(timezone_minute FROM ts), count(*) FROM metrics WHERE ts >= '2025-03-30' GROUP BY 1, 2
SELECT zone, w, t, time_bucket(w, t, zone) FROM (SELECT zone, change::timestamptz + n * interval '5 min' AS t FROM (VALUES ('America/New_York', '2025-03-09 07:00Z'), ('America/New_York', '2025-11-02 06:00Z'), ('Europe/Berlin', '2025-03-30 01:00Z'), ('Europe/Berlin', '2025-10-26 01:00Z'), ('Australia/Lord_Howe', '2025-04-05 15:00Z'), ('Australia/Lord_Howe', '2025-10-04 15:30Z')) c (zone, change), generate_series(-20, 40) n) x, (VALUES (interval '10 min'), (interval '45 min'), (interval '1 hour'), (interval '90 min'), (interval '4 hours'), (interval '1 day')) b (w)
