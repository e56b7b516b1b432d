# SPDX-License-Identifier: Apache-2.0
"""Points as Telegraf and Home Assistant write them, and what Grafana sends for their dashboards.
The statements have the form of its query editor, with the macros and variables replaced."""

import random

START = 1767225600  # seconds
RANGE = f"time >= {(START + 310) * 1000}ms and time <= {(START + 3000) * 1000}ms"
HOST = '("host"::tag =~ /^web\\-1$/)'
HOSTS = '("host" =~ /^(web\\-1|db\\.1)$/)'


def lines() -> str:
    """With times in seconds. All hosts report at the same instants, and one pauses."""
    r = random.Random(1)
    found = []
    for step in range(120):
        time = START + 30 * step
        for host in ["web-1", "web-2", "db.1"][:2 if 40 < step < 55 else 3]:
            found += [f"cpu,cpu={cpu},host={host} usage_idle={r.uniform(5, 99)},"
                      f"usage_user={r.uniform(0, 60)},usage_system={r.uniform(0, 9)} {time}"
                      for cpu in ("cpu0", "cpu1", "cpu-total")]
            found += [f"disk,fstype=ext4,host={host},path={path} total=9000000i,"
                      f"used={r.randrange(9000000)}i {time}" for path in ("/", "/var/lib")]
            found += [f"net,host={host},interface={name} bytes_recv={step % 70 * 9000 + size}i "
                      f"{time}"
                      for size, name in enumerate(("eth0", "lo"))]
            found += [f"system,host={host} load1={r.uniform(0, 4)},n_cpus=2i {time}",
                      f'system,host={host} uptime={step * 30}i,uptime_format="0:{step}" {time}',
                      f"ntp,host={host},status=ok status={step % 3}i {time}"]
        room = r.choice(["kitchen", "hall"])
        found += [f"°C,domain=sensor,entity_id={room}_temperature "
                  f"value={r.randrange(180, 240) / 10},"
                  f'friendly_name_str="In the {room}" {time + r.randrange(30)}',
                  f"kWh,domain=sensor,entity_id=meter value={step * step / 8} {time}"]
        if r.random() < 0.2:
            on = r.randrange(2)
            found.append(f'light.{room},domain=light,entity_id={room} value={on},'
                         f'state="{["off", "on"][on]}" {time}')
    return "\n".join(found)


EDITOR = [
    'SHOW RETENTION POLICIES on "panels"',
    "SHOW MEASUREMENTS LIMIT 100",
    "SHOW MEASUREMENTS WITH MEASUREMENT =~ /(?i)KW/ LIMIT 100",
    "SHOW MEASUREMENTS WHERE \"domain\"::tag = 'sensor' LIMIT 100",
    'SHOW FIELD KEYS FROM "autogen"."system"',
    'SHOW FIELD KEYS FROM "ntp"',
    'SHOW TAG KEYS FROM "autogen"."disk"',
    'SHOW TAG VALUES WITH KEY = "host"',
    'SHOW TAG VALUES FROM "disk" WITH KEY = "path" WHERE "host" =~ /^db\\.1$/',
    "SHOW TAG VALUES FROM \"°C\" WITH KEY = \"entity_id\" WHERE \"domain\"::tag = 'sensor'",
    "SHOW SERIES FROM net WHERE interface = 'lo'",
    "SHOW SERIES EXACT CARDINALITY",
    "SHOW TAG VALUES EXACT CARDINALITY FROM cpu WITH KEY = host",
    'SELECT mean("value") FROM "measurement" WHERE time >= now() - 6h and time <= now() '
    "GROUP BY time(20s) fill(null)",
    f'SELECT DISTINCT("host") FROM (SELECT "load1", "host" FROM "system" WHERE {RANGE} '
    "AND host = 'db.1')",
]

TELEGRAF = [
    f'SELECT mean("usage_user") AS "user", mean("usage_system") AS "system" FROM "cpu" WHERE '
    f'{HOST} '
    f"AND \"cpu\" = 'cpu-total' AND {RANGE} GROUP BY time(1m) fill(null) ORDER BY time ASC",
    f'SELECT mean("usage_idle")  *-1+100 FROM "autogen"."cpu" WHERE {HOSTS} AND "cpu" =~ '
    '/cpu[0-9]/ '
    f'AND {RANGE} GROUP BY time(2m), "host"::tag, "cpu"::tag fill(none)',
    f'SELECT mean(*) FROM "cpu" WHERE {RANGE} GROUP BY time(10m), * fill(0)',
    f'SELECT percentile("usage_user", 95), median("usage_user"), stddev("usage_user") FROM "cpu" '
    f"WHERE {RANGE} GROUP BY time(5m)",
    f'SELECT top("usage_user", "host", 2) FROM "cpu" WHERE {RANGE}',
    f'SELECT last("uptime_format") AS "value" FROM "system" WHERE {HOST} AND {RANGE}',
    f'SELECT last("load1") / last("n_cpus") FROM "system" WHERE {RANGE} GROUP BY "host"',
    f'SELECT moving_average(mean("load1"), 3) FROM "system" WHERE {HOSTS} AND {RANGE} '
    'GROUP BY time(1m), "host" fill(linear)',
    f'SELECT 100 * last("used") / last("total") FROM "disk" WHERE ("path" =~ /^\\/var\\/lib$/) '
    f'AND {RANGE} GROUP BY "host", "path"',
    f'SELECT non_negative_derivative(mean("bytes_recv"), 1s)  * 8 FROM "net" WHERE "interface" <> '
    f"'lo' AND {RANGE} GROUP BY time(1m), \"host\" fill(null)",
    'SELECT sum("rate") FROM (SELECT non_negative_derivative(max("bytes_recv"), 1s) AS "rate" FROM '
    f'"net" WHERE {RANGE} GROUP BY time(1m), *) WHERE {RANGE} GROUP BY time(5m)',
    f"SELECT max(\"load1\") FROM \"system\" WHERE \"host\" = 'web-1' OR \"host\" = 'db.1' AND "
    f"{RANGE} "
    "GROUP BY time(10m)",
    f'SELECT "status"::field, "status"::tag FROM "ntp" WHERE {HOST} AND {RANGE} LIMIT 4',
    f'SELECT mean("load1") FROM "system" WHERE {RANGE} GROUP BY time(5m);'
    f'SELECT count("usage_user") FROM "cpu" WHERE "usage_user" > 50 AND {RANGE} GROUP BY time(5m)',
]

HOME_ASSISTANT = [
    f"SELECT mean(\"value\") FROM \"°C\" WHERE (\"entity_id\"::tag = 'hall_temperature') AND "
    f"{RANGE} "
    "GROUP BY time(20s) fill(previous)",
    f'SELECT min("value"), max("value") FROM "°C" WHERE {RANGE} GROUP BY time(1d), "entity_id" '
    "tz('Europe/Berlin')",
    'SELECT last("value"), "friendly_name_str" FROM "°C" GROUP BY "entity_id"',
    f'SELECT difference(last("value")) FROM "kWh" WHERE {RANGE} GROUP BY time(5m) fill(previous)',
    f'SELECT cumulative_sum(spread("value")) * 0.31 FROM "kWh" WHERE {RANGE} GROUP BY time(10m)',
    f'SELECT integral("value", 1h) FROM "kWh" WHERE {RANGE} GROUP BY time(15m)',
    f'SELECT distinct("state") FROM /^light\\./ WHERE {RANGE} GROUP BY time(10m) fill(none)',
    f'SELECT "state" FROM "light.hall" WHERE {RANGE} ORDER BY time DESC LIMIT 100',
    f'SELECT elapsed("value", 1s) FROM "light.kitchen" WHERE {RANGE}',
]
