# SPDX-License-Identifier: Apache-2.0
"""browser.py - a Chromium without a window, told what to do by the WebDriver protocol (W3C)."""
import base64
import json
import os
import subprocess
import tempfile
import urllib.request

from world import await_that, free_port

OPTIONS = ["--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--no-first-run",
           "--disable-background-networking", "--disable-component-update", "--disable-sync", "--lang=en-US"]


class Browser:
    def __init__(self):
        self.port = free_port()
        self.home = tempfile.TemporaryDirectory(prefix="mpreg-browser-")
        environment = {**os.environ, "HOME": self.home.name, "TMPDIR": self.home.name}
        self.driver = subprocess.Popen(["chromedriver", f"--port={self.port}"], stdout=subprocess.DEVNULL,
                                       stderr=subprocess.DEVNULL, env=environment)
        self.session = ""
        try:
            await_that("chromedriver", lambda: self._ask("GET", "/status")["ready"])
            made = self._ask("POST", "/session", {"capabilities": {"alwaysMatch": {
                "goog:chromeOptions": {"args": OPTIONS}, "goog:loggingPrefs": {"browser": "ALL"}}}})
            self.session = "/session/" + made["sessionId"]
        except BaseException:
            self.close()
            raise

    def close(self):
        if self.session:
            self._ask("DELETE", self.session)
        self.driver.terminate()
        self.driver.wait(timeout=30)
        # Chromium's child processes outlive the driver for a moment, and may still write to the profile.
        await_that("the browser's folder is removed", lambda: self.home.cleanup() or not os.path.exists(self.home.name))

    def _ask(self, method, path, body=None):
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}{path}", data=data, method=method)
        with urllib.request.urlopen(request, timeout=60) as answer:
            return json.load(answer)["value"]

    def open(self, url):
        self._ask("POST", self.session + "/url", {"url": url})

    def run(self, script, *arguments):
        """The result of a function's body in the page."""
        return self._ask("POST", self.session + "/execute/sync", {"script": script, "args": list(arguments)})

    def devtools(self, command, **parameters):
        return self._ask("POST", self.session + "/goog/cdp/execute", {"cmd": command, "params": parameters})

    def resize(self, width, height):
        self.devtools("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False)

    def prefer(self, scheme):
        self.devtools("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])

    def press(self, *keys):
        """Keys by their WebDriver code, to what has the focus."""
        actions = [{"type": kind, "value": key} for key in keys for kind in ("keyDown", "keyUp")]
        self._ask("POST", self.session + "/actions", {"actions": [{"type": "key", "id": "keyboard", "actions": actions}]})

    def choose_file(self, selector, path):
        element, = self._ask("POST", self.session + "/element", {"using": "css selector", "value": selector}).values()
        self._ask("POST", f"{self.session}/element/{element}/value", {"text": path})

    def text(self, selector="body"):
        return self.run("return document.querySelector(arguments[0])?.innerText ?? ''", selector)

    def await_text(self, text, selector="body"):
        def probe():
            return text in self.text(selector)
        await_that(f"{text!r} on the page", probe)

    def complaints(self):
        """Errors and what the Content-Security-Policy refused, since the last question."""
        return [entry["message"] for entry in self._ask("POST", self.session + "/se/log", {"type": "browser"})]

    def picture(self, path):
        with open(path, "wb") as file:
            file.write(base64.b64decode(self._ask("GET", self.session + "/screenshot")))
