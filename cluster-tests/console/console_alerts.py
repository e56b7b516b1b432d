# SPDX-License-Identifier: Apache-2.0
"""The console's Alerts page, and alerts from charts: console_alerts.py PROGRAMS"""

import time
import unittest

from console_steps import PROGRAMS, Console, choose, page, shoot, type_into
from harness import SqlCluster, messages
from harness.receiver import Receiver

HOSTILE = "<img/src/onerror>"


class Alerts(Console):
    def test_a_chart_makes_an_alert_that_the_page_lists_and_pauses(self):
        chat = self.enterContext(Receiver())
        self.nodes = self.enterContext(SqlCluster(PROGRAMS, flags=[f"--webhook=chat={chat.url}"]))
        self.nodes.write_lines("iot", f"room,device={HOSTILE} heat=90\nroom,device=b heat=20")
        self.nodes.write_lines("iot", f"room,device={HOSTILE} heat=20 {int(time.time()) + 10**7}")
        messages.write(self.nodes.https[0], "iot", [messages.Series(
            {"__name__": "heat", "device": HOSTILE}, [(int(time.time() - 60) * 1000, 90)])]).check()
        for name, card, fragment in (
                ("it's", "#chart", "#query?database=iot&table=room"),
                ("metric", "#metrics-chart", "#metrics?database=iot&query=heat")):
            self.open(fragment)
            page.click(f"{card}-alert")
            page.find(f"{card}-receiver", "chat")
            type_into(f"{card}-name", name)
            type_into(f"{card}-threshold", "80")
            choose(f"{card}-wait", "at once")
            shoot(f"alert-form-{card[1:]}")
            page.click(f"{card}-rule .primary")
            page.find(f"{card}-outcome", "1 row matches now")
            self.nodes.wait("a message", lambda: bool(chat.alerts(name, "firing", device=HOSTILE)))
        page.click("#metrics-chart-outcome a")
        page.find("#active-alerts td", HOSTILE)
        shoot("alerts")
        page.click("#rules button", "Pause")
        page.find("#rules .badge", "paused")
        self.nodes.wait("the end", lambda: bool(chat.alerts("it's", "resolved")))


with page:
    unittest.main()
