# SPDX-License-Identifier: Apache-2.0
"""What the tests of the web console share: one Chromium, and the steps of a user.

A script error or a violation of the content security policy fails a test. With
TIDEMARK_SCREENSHOTS=DIR, each page and state is saved there in light, dark and a phone's width.
"""

import csv
import io
import os
import pathlib
import sys
import unittest

from testbed import browser
from testbed.browser import CONTROL, ENTER, LAPTOP, PHONE, RELEASE, TAB
from harness import SKIPPED, take_programs

if not browser.is_installed():
    print("skipped: chromium or chromium-driver is not installed")
    sys.exit(SKIPPED)

PROGRAMS = take_programs()
SCREENSHOTS = os.environ.get("TIDEMARK_SCREENSHOTS")
EDITOR = "document.querySelector('.CodeMirror').CodeMirror"
CHART = "Chart.getChart(document.querySelector('#chart canvas'))"

page = browser.Browser()


def name(text):
    return '"' + text.replace('"', '""') + '"'


def literal(text):
    return "'" + text.replace("'", "''") + "'"


def shoot(state):
    if SCREENSHOTS:
        for look, size, scheme in (("dark", LAPTOP, "dark"), ("phone", PHONE, "light"),
                                   ("light", LAPTOP, "light")):
            page.emulate(size, scheme)
            page.screenshot(pathlib.Path(SCREENSHOTS, f"{state}-{look}.png"))


def editor_text():
    return page.script(f"return {EDITOR}.getValue()")


def run(text, control="#run"):
    page.find(".CodeMirror")
    page.script(f"{EDITOR}.setValue(arguments[0])", text)
    page.click(control)


def await_idle():
    """Also waits for a quiet request, such as that for a new zone."""
    page.wait("the end of the request", lambda: page.script(
        "return document.querySelector('#cancel').disabled"))


def go_to(title):
    page.click("#navigation a", title)


def click_when_loaded(selector):
    """For a control that the page's content pushes down. A click on a moving one can miss it."""
    page.find(selector)
    page.wait("the page's content", lambda: not page.texts(".loading"))
    page.click(selector)


def log_in(user, password):
    page.click("#login-user")
    page.press(f"{CONTROL}a{RELEASE}{user}{TAB}")
    page.press(password + ENTER)


def download(control="#download", file="result.csv"):
    page.click(control)
    return list(csv.reader(io.StringIO(page.take_download(file).decode(), newline="")))


def choose(select, label):
    page.script("""const select = document.querySelector(arguments[0]);
        select.value = [...select.options].find(option => option.text === arguments[1]).value;
        select.dispatchEvent(new Event('change', {bubbles: true}));""", select, label)


def type_into(field, text):
    page.click(field)
    page.press(f"{CONTROL}a{RELEASE}{text}")


class Console(unittest.TestCase):
    node = 0

    def sql(self, text, **options):
        status, body = self.nodes.http_sql(text, self.node, **options)
        self.assertEqual(status, 200, body)
        return body["rows"]

    def open(self, fragment=""):
        page.open(f"{self.nodes.url(self.node)}/console/{fragment}")

    def tearDown(self):
        self.assertEqual(page.take_problems(), [])
        origins = page.script("return performance.getEntriesByType('resource')"
                              ".map(entry => new URL(entry.name).origin)")
        self.assertLessEqual(set(origins), {page.script("return location.origin")})
        page.script("addEventListener('pagehide', () => sessionStorage.clear())")
        page.call("POST", "/url", url="about:blank")
