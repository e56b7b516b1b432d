# SPDX-License-Identifier: Apache-2.0
"""Debian's Chromium without a window, driven through WebDriver. For the console's tests and its
screenshot.

The browser can reach only 127.0.0.1. The name OTHER_HOST leads there too, and all others fail.
"""

import base64
import contextlib
import http.client
import json
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable
from typing import Any

from nodes import WAIT_SECONDS, Failure, free_ports

OTHER_HOST = "other.test"
CONTROL, ENTER, TAB, RELEASE = "\ue009", "\ue007", "\ue004", "\ue000"
LAPTOP, PHONE = (1280, 800), (390, 844)
FLAGS = ["--headless", "--remote-debugging-pipe", "--disable-background-networking",
         "--disable-component-update", "--disable-gpu", "--disable-dev-shm-usage",
         "--no-proxy-server", "--hide-scrollbars", "--renderer-process-limit=2",
         f"--host-resolver-rules=MAP {OTHER_HOST} 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]


def is_installed() -> bool:
    return all(shutil.which(program) for program in ("chromium", "chromedriver"))


class Browser:
    """A context manager. Methods name elements by CSS selectors, and wait for them."""

    def __enter__(self) -> "Browser":
        with contextlib.ExitStack() as stack:
            folder = stack.enter_context(
                tempfile.TemporaryDirectory(prefix="tidemark-", ignore_cleanup_errors=True))
            self.folder = pathlib.Path(folder)
            self.downloads = pathlib.Path(folder, "downloads")
            self.port = free_ports(1)[0]
            self.session = ""
            self.driver = subprocess.Popen(
                ["chromedriver", f"--port={self.port}", "--silent"], start_new_session=True,
                env={"PATH": os.environ["PATH"], "HOME": folder, "TMPDIR": folder},
                stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            stack.callback(self.stop_driver)
            self.wait("chromedriver", lambda: self.call("GET", "/status")["ready"])
            self.open_session()
            stack.callback(self.call, "DELETE", "")
            self.emulate(LAPTOP)
            self.stack = stack.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self.stack.close()

    def stop_driver(self) -> None:
        os.killpg(self.driver.pid, signal.SIGKILL)  # the group has only the driver and its browser
        self.driver.wait()

    def open_session(self) -> None:
        options = {"binary": shutil.which("chromium"),
                   "args": FLAGS + (["--no-sandbox"] if os.getuid() == 0 else []),
                   "prefs": {"download.default_directory": str(self.downloads),
                             "credentials_enable_service": False}}
        wanted = {"goog:chromeOptions": options, "goog:loggingPrefs": {"browser": "WARNING"},
                  "acceptInsecureCerts": True}
        session = self.call("POST", "/session", capabilities={"alwaysMatch": wanted})
        self.session = f"/session/{session['sessionId']}"

    def call(self, method: str, path: str, **body: object) -> Any:
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=3 * WAIT_SECONDS)
        with contextlib.closing(connection):
            connection.request(method, self.session + path,
                               json.dumps(body) if method == "POST" else None)
            response = connection.getresponse()
            value = json.load(response)["value"]
        if response.status != 200:
            raise Failure(f"browser: {value['message']}")
        return value

    def wait(self, what: str, condition: Callable[[], Any]) -> Any:
        """Returns the first true result. An error counts as false, for the page may be changing."""
        last: object = None
        end = time.monotonic() + WAIT_SECONDS
        while time.monotonic() < end:
            try:
                if last := condition():
                    return last
            except (Failure, ConnectionError) as error:
                last = error
            time.sleep(0.1)
        if self.session:
            last = last, self.take_problems(), self.script(
                "return (document.querySelector('main') || document.body).innerText")[:2000]
        raise Failure(f"waited {WAIT_SECONDS} s for {what}: {last}")

    def devtools(self, command: str, **parameters: object) -> Any:
        return self.call("POST", "/goog/cdp/execute", cmd=command, params=parameters)

    def emulate(self, size: tuple[int, int], scheme: str = "light", scale: float = 1) -> None:
        self.devtools("Emulation.setDeviceMetricsOverride", width=size[0], height=size[1],
                      deviceScaleFactor=scale, mobile=False)
        self.devtools("Emulation.setEmulatedMedia",
                      features=[{"name": "prefers-color-scheme", "value": scheme}])

    def open(self, url: str) -> None:
        """Loads the page anew, even if only the fragment differs."""
        for each in ("about:blank", url):
            self.call("POST", "/url", url=each)

    def script(self, body: str, *arguments: object) -> Any:
        return self.call("POST", "/execute/sync", script=body, args=arguments)

    def find(self, selector: str, text: str = "") -> dict[str, str]:
        """The first element on display that contains the text."""
        found: dict[str, str] = self.wait(f"{text!r} in {selector}", lambda: self.script(
            "return [...document.querySelectorAll(arguments[0])].find("
            "e => e.checkVisibility() && e.innerText.includes(arguments[1]))", selector, text))
        return found

    def texts(self, selector: str) -> list[str]:
        """Of the elements on display now."""
        return list(self.script("return [...document.querySelectorAll(arguments[0])]"
                                ".filter(e => e.checkVisibility()).map(e => e.textContent)",
                                selector))

    def click(self, selector: str, text: str = "") -> None:
        def attempt() -> bool:
            element, = self.find(selector, text).values()
            return self.call("POST", f"/element/{element}/click") is None

        self.wait(f"a click on {selector}", attempt)

    def press(self, keys: str) -> None:
        """Types into the element that has the focus."""
        element, = self.call("GET", "/element/active").values()
        self.call("POST", f"/element/{element}/value", text=keys)

    def choose_file(self, selector: str, path: pathlib.Path) -> None:
        element, = self.find(selector).values()
        self.call("POST", f"/element/{element}/value", text=str(path))

    def drag(self, selector: str, left: int, right: int) -> None:
        """The ends are in pixels from the element's centre."""
        moves = [{"type": "pointerMove", "origin": self.find(selector), "x": x, "y": 0}
                 for x in (left, right)]
        steps = [moves[0], {"type": "pointerDown", "button": 0},
                 moves[1], {"type": "pointerUp", "button": 0}]
        self.call("POST", "/actions", actions=[{"type": "pointer", "id": "m", "actions": steps}])

    def take_download(self, name: str) -> bytes:
        path = self.downloads / name
        self.wait(f"the download {name}", lambda: path.stat().st_size if path.exists() else 0)
        content = path.read_bytes()
        path.unlink()
        return content

    def take_problems(self) -> list[str]:
        """Script errors, policy violations and warnings since the last call. The page itself
        handles failed requests to the API."""
        return [entry["message"] for entry in self.call("POST", "/se/log", type="browser")
                if entry.get("source") != "network" or "/api/v1/" not in entry["message"]]

    def await_frames(self) -> None:
        self.call("POST", "/execute/async", args=[], script="requestAnimationFrame(() => "
                  "requestAnimationFrame(() => requestAnimationFrame(arguments[0])))")

    def screenshot(self, path: pathlib.Path) -> None:
        self.await_frames()
        path.write_bytes(base64.b64decode(self.call("GET", "/screenshot")))
