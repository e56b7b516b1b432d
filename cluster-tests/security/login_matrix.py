# SPDX-License-Identifier: Apache-2.0
"""Who may use each gRPC call and HTTP route, as docs/reference/rights.md describes it.

The table plant.power exists. No request changes what a later one finds, so some fail after they
have passed the check of rights. The last item of a row is the result for those who are allowed.
"""

from typing import Any

# What 'tidemark user grant' gives each user. The user "admin" has all rights.
GRANTS = {
    "reader": ("select", "plant"),
    "writer": ("insert,update,delete", "plant.power"),
    "owner": ("all", "plant"),
    "other": ("all", "office"),
}

ADMIN = {"admin"}
OWNER = ADMIN | {"owner"}
READER = OWNER | {"reader"}
WRITER = OWNER | {"writer"}
PLANT = READER | WRITER
USERS = PLANT | {"other"}
ANYONE = USERS | {"nobody", "wrong"}

POWER = {"database": "plant", "table": "power"}
ROW = {"tag_names": ["host"], "series": [{"values": [b"a"]}],
       "columns": [{"name": "ts", "int64_values": [1]}]}
DEFINITION = {**POWER, "columns": [{"name": "ts", "type": "TIMESTAMP", "not_null": True}],
              "tags": [{"name": "host", "type": "STRING", "primary": True, "not_null": True}]}
LINE = "power,host=a v=1 1000000000"
SAMPLE = "\25\120\12\23\12\15\12\10__name__\22\1m\22\2\20\7"  # in remote write
GAUGE = "\12\13\22\11\22\7\12\1m\52\2\12\0"  # in OTLP
REFLECT = {"list_services": "*"}
SETTING = {"name": "ts.wal.checkpoint_interval"}

# A tuple of results has that of the leader first, and then that of a follower.
CALLS: dict[str, tuple[dict[str, Any], set[str], str | tuple[str, str]]] = {
    "grpc.health.v1.Health/Check": ({}, ANYONE, "OK"),
    "grpc.health.v1.Health/Watch": ({}, ANYONE, "OK"),
    "grpc.reflection.v1.ServerReflection/ServerReflectionInfo": (REFLECT, USERS, "OK"),
    "grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo": (REFLECT, USERS, "OK"),
    "OpenSession": ({}, USERS, "OK"),
    "Write": ({**POWER, **ROW}, WRITER, "OK"),
    "WriteLines": ({"database": "plant", "lines": LINE.encode()}, WRITER, "OK"),
    "WriteRows": (POWER, WRITER, "OK"),
    "WriteJson": (POWER, WRITER, "OK"),
    "AnnounceImport": (POWER, WRITER, "OK"),
    "Delete": ({**POWER, "has_until": True, "until": 0}, WRITER, "OK"),
    "SetTags": ({**POWER, "values": [{"tag": "site", "value": b"x"}]}, WRITER, "OK"),
    "Scan": (POWER, READER, "OK"),
    "CheckNode": ({}, ANYONE, "OK"),
    "NodeStatus": ({}, USERS, "OK"),
    "ClusterStatus": ({}, USERS, "OK"),
    "ListSettings": ({}, USERS, "OK"),
    "GetSetting": (SETTING, USERS, "OK"),
    "WatchSettings": ({}, USERS, "OK"),
    "SetSetting": ({**SETTING, "value": "5m"}, ADMIN, "OK"),
    "ResetSetting": (SETTING, ADMIN, "OK"),
    "CreateDatabase": ({"database": "plant", "if_not_exists": True}, ADMIN, "OK"),
    "AlterDatabase": ({"database": "plant"}, OWNER, "OK"),
    "DropDatabase": ({"database": "plant"}, ADMIN, "FAILED_PRECONDITION"),
    "ListDatabases": ({}, USERS, "OK"),
    "CreateTable": ({"definition": DEFINITION}, OWNER, "ALREADY_EXISTS"),
    "AlterTable": ({**POWER, "drop": "none"}, OWNER, "NOT_FOUND"),
    "DropTable": ({"database": "plant", "table": "none"}, OWNER, "NOT_FOUND"),
    "ListTables": ({"database": "plant"}, PLANT, "OK"),
    "AddNode": ({}, ADMIN, "INVALID_ARGUMENT"),
    "PromoteNode": ({"name": "none"}, ADMIN, ("NOT_FOUND", "UNAVAILABLE")),
    "PromoteReadReplica": ({"name": "none"}, ADMIN, ("NOT_FOUND", "UNAVAILABLE")),
    "RemoveNode": ({"name": "none"}, ADMIN, ("NOT_FOUND", "UNAVAILABLE")),
    "ReplaceNode": ({"name": "none"}, ADMIN, ("NOT_FOUND", "UNAVAILABLE")),
    "TransferLeadership": ({"name": "none"}, ADMIN, "NOT_FOUND"),
    "Acknowledge": ({}, ADMIN, "OK"),
    "Recover": ({}, ADMIN, "OK"),
    "Checkpoint": ({}, ADMIN, ("OK", "UNAVAILABLE")),
    "Backup": ({"index_min": 1 << 40}, ADMIN, "UNAVAILABLE"),
    "RecordBackup": ({}, ADMIN, "INVALID_ARGUMENT"),
    "StateHash": ({}, ADMIN, "OK"),
    "FinalizeUpgrade": ({}, ADMIN, "OK"),
    "CreateUser": ({"user": "idle", "password": "x"}, ADMIN, "ALREADY_EXISTS"),
    "SetPassword": ({"user": "idle", "password": "x"}, ADMIN, "OK"),
    "DropUser": ({"user": "none", "if_exists": True}, ADMIN, "OK"),
    "Grant": ({"user": "idle", "rights": ["select"], **POWER}, ADMIN, "OK"),
    "Revoke": ({"user": "idle", "rights": ["select"], **POWER}, ADMIN, "OK"),
    "CreateToken": ({"user": "idle", "name": "t"}, ADMIN, "OK"),
    "RevokeToken": ({"user": "idle", "name": "t"}, ADMIN, "OK"),
    "ListUsers": ({}, USERS, "OK"),
    "CreateSlot": ({"slot": "Not a name"}, ADMIN, "INVALID_ARGUMENT"),
    "AdvanceSlot": ({"slot": "none", "lsn": 1}, ADMIN, "NOT_FOUND"),
    "DropSlot": ({"slot": "none"}, ADMIN, "NOT_FOUND"),
    "ReadChanges": ({"slot": "none"}, ADMIN, "NOT_FOUND"),
    "ListSlots": ({}, USERS, "OK"),
}
ENDLESS = {"grpc.health.v1.Health/Watch", "WatchSettings"}

# The port of --listen-thanos serves the database plant. Its logins are certificates.
THANOS_CALLS: dict[str, tuple[bytes, set[str]]] = {
    "info.Info/Info": (b"", USERS),
    "Store/Series": (b"", READER),
    "Store/LabelNames": (b"", READER),
    "Store/LabelValues": (b"\12\5shard", READER),
    "Query/Query": (b"\12\1m", READER),
    "Query/QueryRange": (b"\12\1m\40\1", READER),
}

ROUTES: list[tuple[str, str, set[str], int]] = [
    ("GET /livez", "", ANYONE, 200),
    ("GET /readyz", "", ANYONE, 200),
    ("GET /health", "", ANYONE, 200),
    ("GET /ping", "", ANYONE, 204),
    ("GET /ready", "", ANYONE, 200),
    ("GET /-/healthy", "", ANYONE, 200),
    ("GET /-/ready", "", ANYONE, 200),
    ("GET /prometheus/plant/-/healthy", "", ANYONE, 200),
    ("GET /prometheus/plant/-/ready", "", ANYONE, 200),
    ("GET /", "", ANYONE, 302),
    ("GET /console", "", ANYONE, 302),
    ("GET /console/*", "", ANYONE, 404),
    ("POST /api/v1/sql", "{}", USERS, 415),  # sql_users.py has the matrix of statements
    ("POST /api/v1/sql/stream", "{}", USERS, 415),
    ("POST /api/v1/csv?db=plant&table=power", "ts,host\n2026-01-01,a", WRITER, 200),
    ("POST /api/v1/preview?db=plant&table=power", "ts,host\n2026-01-01,a", WRITER, 200),
    ("GET /metrics", "", USERS, 200),
    ("GET /api/v1/status", "", USERS, 200),
    ("GET /api/v1/nodes", "", USERS, 200),
    ("GET /api/v1/settings", "", USERS, 200),
    ("GET /api/v2/orgs", "", USERS, 200),
    ("POST /api/v2/query", "", USERS, 400),
    ("GET /api/v3/query_sql", "", USERS, 400),
    ("POST /api/v3/query_sql", "", USERS, 400),
    ("GET /api/v3/query_influxql", "", USERS, 400),
    ("POST /api/v3/query_influxql", "", USERS, 400),
    ("GET /api/v2/buckets", "", USERS, 200),
    ("POST /api/v2/buckets", '{"name": "plant"}', PLANT, 422),
    ("POST /api/v2/buckets", '{"name": "spare"}', ADMIN, 201),
    ("POST /write?db=plant", LINE, WRITER, 204),
    ("POST /api/v2/write?bucket=plant", LINE, WRITER, 204),
    ("POST /api/v3/write_lp?db=plant", LINE, WRITER, 204),
    ("POST /api/v1/json?db=plant&table=power", '{"host": "a", "v": 1}', WRITER, 204),
    ("POST /api/v1/json?db=plant&table=fresh", '{"v": 1}', OWNER, 204),
    ("POST /write?db=plant", LINE + "\nfresh v=1", OWNER, 204),
    ("POST /prometheus/plant/api/v1/write", SAMPLE, OWNER, 204),
    ("POST /prometheus/plant/api/v1/otlp/v1/metrics", GAUGE, OWNER, 200),
    ("POST /prometheus/plant/api/v1/read", "\2\4\12\0", READER, 200),
    ("GET /prometheus/plant/api/v1/query?query=m", "", READER, 200),
    ("POST /prometheus/plant/api/v1/labels", "", READER, 200),
    ("POST /prometheus/plant/api/v1/admin/tsdb/delete_series?match[]=gone", "", OWNER, 204),
    ("PUT /prometheus/plant/api/v1/admin/tsdb/delete_series?match[]=gone", "", OWNER, 204),
    ("POST /write?db=fresh", LINE, ADMIN, 204),
    ("GET /query?q=SHOW+DATABASES", "", USERS, 200),
    ("GET /query?q=SHOW+RETENTION+POLICIES+ON+plant", "", PLANT, 200),
    ("GET /query?db=plant&q=SELECT+*+FROM+power", "", READER, 200),
    ("GET /query?q=SHOW+SERIES+ON+plant+FROM+power", "", READER, 200),
    ("GET /query?db=plant&q=SHOW+MEASUREMENTS", "", PLANT, 200),
    ("POST /query", "db=plant&q=DELETE+WHERE+time+<+0", WRITER, 200),
    ("POST /query", "db=plant&q=DROP+MEASUREMENT+fresh", OWNER, 200),
    ("POST /query", "q=CREATE+DATABASE+plant", PLANT, 200),
    ("POST /query", "q=CREATE+DATABASE+spare", ADMIN, 200),
    ("POST /query", "q=CREATE+RETENTION+POLICY+p+ON+plant+DURATION+1d+REPLICATION+1", OWNER, 200),
    ("POST /query", "q=ALTER+RETENTION+POLICY+autogen+ON+plant+DURATION+INF", OWNER, 200),
    ("POST /query", "q=SHOW+DATABASES;DROP+DATABASE+spare;DROP+DATABASE+fresh", ADMIN, 200),
]
