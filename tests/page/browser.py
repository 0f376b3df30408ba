"""A browser without a window, driven by chromedriver: pages, keys, pictures, what it said and whom it asked."""
from __future__ import annotations

import base64
import json
import os
import re
import shutil
import subprocess
import tempfile
import urllib.request
from pathlib import Path
from typing import Any

from harness.timing import hang_guard

# None of what a browser does by itself, and no name is looked up: it reaches this machine alone.
ARGUMENTS = ["--headless=new", "--disable-background-networking", "--disable-component-update", "--disable-sync",
             "--no-first-run", "--disable-quic", "--disable-gpu", "--disable-dev-shm-usage", "--disable-extensions",
             "--hide-scrollbars", "--disable-renderer-backgrounding", "--disable-backgrounding-occluded-windows",
             "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]
EMPTY_START = {"session": {"restore_on_startup": 4, "startup_urls": ["about:blank"]}}
KEYS = {"Left": "\ue012", "Right": "\ue014", "Up": "\ue013", "Down": "\ue015", "Tab": "\ue004", "Enter": "\ue007",
        "Escape": "\ue00c", "Space": " ", "Home": "\ue011", "End": "\ue010", "Control": "\ue009", "Shift": "\ue008"}
COMMAND_TIMEOUT_S = hang_guard(90)
# Preact runs effects, which attach key handlers and move the focus, in a task after the next frame.
RENDERED = "await new Promise((next) => requestAnimationFrame(() => setTimeout(next)));"


class Browser:
    def __init__(self) -> None:
        self.profile = tempfile.mkdtemp(prefix="conclave-page-")
        self.driver = subprocess.Popen(["chromedriver", "--port=0"], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                                       text=True)
        assert self.driver.stdout
        started = re.compile(r"successfully on port (\d+)")
        port = next(match[1] for line in self.driver.stdout if (match := started.search(line)))
        self.url = f"http://127.0.0.1:{port}/session"
        arguments = [*ARGUMENTS, f"--user-data-dir={self.profile}", *(["--no-sandbox"] if os.geteuid() == 0 else [])]
        wanted = {"browserName": "chrome", "goog:chromeOptions": {"args": arguments, "prefs": EMPTY_START},
                  "goog:loggingPrefs": {"browser": "ALL", "performance": "ALL"},
                  "timeouts": {"script": int(COMMAND_TIMEOUT_S * 1000)}}
        self.url += "/" + self.ask("", {"capabilities": {"alwaysMatch": wanted}})["sessionId"]

    def __enter__(self) -> Browser:
        return self

    def __exit__(self, *_: object) -> None:
        try:
            self.ask("", method="DELETE")
        finally:
            self.driver.terminate()
            self.driver.wait(hang_guard(10))
            shutil.rmtree(self.profile, ignore_errors=True)

    def ask(self, path: str, body: dict[str, Any] | None = None, method: str = "POST") -> Any:
        """A command of WebDriver. Raises what went wrong."""
        data = None if method == "DELETE" else json.dumps(body or {}).encode()
        request = urllib.request.Request(self.url + path, data, {"Content-Type": "application/json"}, method=method)
        try:
            with urllib.request.urlopen(request, timeout=COMMAND_TIMEOUT_S) as response:
                return json.load(response)["value"]
        except urllib.error.HTTPError as error:
            raise RuntimeError(json.load(error)["value"]["message"].splitlines()[0]) from error

    def devtools(self, command: str, **parameters: object) -> Any:
        return self.ask("/goog/cdp/execute", {"cmd": command, "params": parameters})

    def look(self, width: int, theme: str, height: int = 900) -> None:
        """How wide the window is, and whether the reader's system is light or dark. Nothing moves by itself."""
        self.devtools("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1,
                      mobile=width < 600)
        self.devtools("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": theme},
                                                              {"name": "prefers-reduced-motion", "value": "reduce"}])
        self.run(2 * RENDERED)  # The page learns its size in one frame, and is drawn again in the next.

    def open(self, url: str) -> None:
        self.ask("/url", {"url": "about:blank"})  # another # alone would not load the page anew
        self.ask("/url", {"url": url})

    def run(self, script: str, *arguments: object) -> Any:
        """The value of a script's `return`; it may await."""
        wrapped = f"const done = arguments[arguments.length - 1]; (async (...arguments) => {{ {script} }})" \
                  "(...[...arguments].slice(0, -1)).then(done, (error) => done('threw ' + error));"
        value = self.ask("/execute/async", {"script": wrapped, "args": list(arguments)})
        if isinstance(value, str) and value.startswith("threw "):
            raise RuntimeError(value)
        return value

    def until(self, condition: str, seconds: float = 30) -> None:
        """Waits for an expression to be true, a frame of the browser at a time."""
        seconds = hang_guard(seconds)
        if not self.run(f"const end = Date.now() + {seconds * 1000};"
                        f"while (!({condition})) {{ if (Date.now() > end) return false;"
                        f"await new Promise((next) => setTimeout(next, 10)); }} {RENDERED} return true;"):
            raise RuntimeError(f"after {seconds} s, this is still false: {condition}")

    def press(self, *keys: str) -> None:
        """Keys go to what has the focus: "Tab", "f", "Control+Enter"."""
        actions = []
        for key in keys:
            held = [KEYS.get(each, each) for each in key.split("+")]
            actions += [{"type": "keyDown", "value": each} for each in held]
            actions += [{"type": "keyUp", "value": each} for each in reversed(held)]
        self.ask("/actions", {"actions": [{"type": "key", "id": "keyboard", "actions": actions}]})
        self.run(RENDERED)

    def picture(self, path: Path) -> None:
        """All of the page as PNG, also what is below the window."""
        size = self.devtools("Page.getLayoutMetrics")["cssContentSize"]
        clip = {"x": 0, "y": 0, "width": size["width"], "height": size["height"], "scale": 1}
        png = self.devtools("Page.captureScreenshot", clip=clip, captureBeyondViewport=True)["data"]
        path.write_bytes(base64.b64decode(png))

    def log(self, kind: str) -> list[dict[str, Any]]:
        return self.ask("/se/log", {"type": kind})

    def complaints(self) -> list[str]:
        """What was said in the console of the browser since the last time."""
        return [entry["message"] for entry in self.log("browser")]

    def requests(self) -> list[str]:
        """The addresses that were asked since the last time."""
        events = [json.loads(entry["message"])["message"] for entry in self.log("performance")]
        return [event["params"]["request"]["url"] for event in events if event["method"] == "Network.requestWillBeSent"]
