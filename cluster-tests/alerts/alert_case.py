# SPDX-License-Identifier: Apache-2.0
"""What the tests of alerts share: nodes with the webhooks chat and other, and the table t."""

import datetime
import unittest

from harness import SqlCluster, take_programs, web
from harness.receiver import Receiver

PROGRAMS = take_programs()
HOT = "AS SELECT device, value FROM t WHERE value > 80"


def seconds_of(text):
    return datetime.datetime.fromisoformat(text).timestamp()


class AlertCase(unittest.TestCase):
    def start(self, count=1, *flags, nodes=None, speed=100):
        self.chat, self.other = (self.enterContext(Receiver()) for _ in range(2))
        self.nodes = nodes or SqlCluster(PROGRAMS, count)
        self.nodes.flags += [f"--webhook=chat={self.chat.url}", f"--webhook=other={self.other.url}",
                             f"--test-alert-speed={speed}", *flags]
        self.enterContext(self.nodes)
        self.node = self.nodes.followers()[0] if count > 1 else 0
        self.sql("CREATE TABLE t (device text PRIMARY KEY, value float8)")

    def sql(self, text, **options):
        """Returns the rows as dictionaries, and keeps the notices."""
        status, body = self.nodes.http_sql(text, self.node, **options)
        self.assertEqual(status, 200, (text[:200], body))
        self.notices = "\n".join(notice["message"] for notice in body["notices"])
        return [dict(zip(body["columns"], row)) for row in body["rows"]]

    def refused(self, text, part, **options):
        status, body = self.nodes.http_sql(text, self.node, **options)
        self.assertNotEqual(status, 200, text[:200])
        self.assertIn(part, f"{body['message']} {body.get('hint')}")

    def put(self, device, value):
        self.sql("INSERT INTO t VALUES ($1, $2) ON CONFLICT (device) DO UPDATE SET value = $2",
                 parameters=[device, value])

    def wait(self, what, condition):
        return self.nodes.wait(what, condition)

    def message(self, name, status="firing", receiver=None, **labels):
        return self.wait(f"{name} {status} {labels}",
                         lambda: (receiver or self.chat).alerts(name, status, **labels))[-1]

    def shown(self, statement, **wanted):
        return self.wait(f"{statement} {wanted}", lambda: [
            row for row in self.sql(statement) if row.items() >= wanted.items()])[0]

    def metric(self, name, node=0):
        return web.metrics(self.nodes.https[node], headers=self.nodes.login_headers())[name]

    def await_runs(self, count=3, node=0):
        end = self.metric("tidemark_rule_runs_total", node) + count
        self.wait("more runs", lambda: self.metric("tidemark_rule_runs_total", node) >= end)
