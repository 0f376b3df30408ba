#!/usr/bin/python3
"""The console in a browser, over answers of cells that are well, broken, empty or strange (cells.py).

    views_test.py [--only NAME]

Pictures are left in build/page/pictures. Prints the cases and `N passed, M failed`.
"""
import json
import sys
import threading

from browser import Browser
from cells import CELLS, STRANGE, NoMaster, Server
from harness.cases import Cases, expect, options, run_cases
from harness.cell import ROOT

PICTURES = ROOT / "build" / "page" / "pictures"
VIEWS = {"console": ".lane", "tree/app/config": ".data", "sessions": "tbody tr", "locks": ".waits", "log": "tbody tr",
         "registry": "tbody tr", "transactions": "tbody tr", "login": "form"}  # and what is there when it has come
ALERT = "document.querySelector('[role=alert]')"


class Console:
    """Cases share a browser and a server."""

    def __init__(self, browser: Browser, server: Server) -> None:
        self.browser, self.server = browser, server
        self.url = f"http://127.0.0.1:{server.server_port}/"

    def open(self, view: str, cell: str = "well", width: int = 1280, theme: str = "light") -> None:
        self.server.cell = CELLS[cell]()
        self.browser.look(width, theme)
        self.browser.open(f"{self.url}#{view}")
        self.browser.until("document.querySelector('header')")

    def press(self, button: str) -> None:
        self.browser.run("[...document.querySelectorAll('main button')].find((one) => one.innerText === arguments[0])"
                         ".click()", button)

    def check(self, what: str) -> None:
        """What must be so wherever the reader is."""
        elsewhere = [url for url in self.browser.requests() if not url.startswith((self.url, "about:", "data:"))]
        expect(not elsewhere, f"{what} asks {elsewhere}")
        said = [one for one in self.browser.complaints() if "Failed to load resource" not in one]
        expect(not said, f"{what}: the browser's console says {said}")
        wide, window = self.browser.run("return [document.documentElement.scrollWidth, innerWidth]")
        expect(wide <= window, f"{what} is {wide} px wide in a window of {window}")

    def looks(self) -> None:
        """Each view, wide and narrow."""
        narrow = [(view, 390, "dark") for view in ("console", "tree/app/config")]
        for view, width, theme in [*((view, 1280, "light") for view in VIEWS), *narrow]:
            self.open(view, width=width, theme=theme)
            self.browser.until(f"document.querySelector('{VIEWS[view]}')")
            name = f"{view.partition('/')[0]}-{width}-{theme}"
            self.browser.picture(PICTURES / f"{name}.png")
            self.check(name)

    def cells(self) -> None:
        """Whatever state a cell is in, the overview shows all of it."""
        for name, cell in CELLS.items():
            self.open("console", name)
            rows = f"document.querySelectorAll('.replicas tbody tr').length === {len(cell.replicas)}"
            self.browser.until("document.querySelector('.notice + div .sub')" if name == "stuck" else rows)
            self.check(name)

    def times(self) -> None:
        """The console shows since when a lock has been held, and when an outage began."""
        no_master = next(name for name, cell in CELLS.items() if cell is NoMaster)
        for view, cell, text in (("locks", "well", "Held since[^]*10.0.0.23"), ("console", "well", "outage began at"),
                                 ("console", no_master, "no master since")):
            self.open(view, cell)
            self.browser.until(rf"/{text}[-\d ]*\d\d:\d\d:\d\d/.test(document.querySelector('main').textContent)")

    def text_stays_text(self) -> None:
        """Names with markup, and with characters that nobody would see."""
        self.open("tree/app/features")
        self.browser.until(f"document.querySelectorAll('[aria-level=\"4\"]').length === {len(STRANGE)}")
        names = self.browser.run("return [...document.querySelectorAll('[aria-level=\"4\"] .mono')]"
                                 ".map((one) => one.innerText.trim())")
        shown = [name.replace("\t", "\\u0009").replace("\u202e", "\\u202e") for name in STRANGE]
        expect(sorted(names) == sorted(shown), str(names))
        for name in STRANGE:
            self.browser.run("[...document.querySelectorAll('[data-path]')].find((one) => one.dataset.path === "
                             "'/app/features/' + arguments[0]).click()", name)
            self.browser.until(f"document.querySelector('.data')?.innerText.trim() === {json.dumps(name)}"
                               f".replace('\\u202e', '\\\\u202e')")
        self.check("names")

    def changes(self) -> None:
        """A login, and a change while somebody else was faster. What is typed stays."""
        browser = self.browser
        self.open("tree/app/config")
        browser.until("document.querySelector('.data')")
        browser.run("location.hash = 'login'")
        browser.until("document.activeElement.name === 'user'")
        browser.press(*"alice", "Tab", *"wrong", "Enter")
        browser.until(ALERT)
        browser.press(*"secret", "Enter")
        browser.until("[...document.querySelectorAll('button')].some((one) => one.innerText === 'Change')")
        self.press("Change")
        browser.until("document.activeElement.tagName === 'TEXTAREA'")
        browser.press("Control+End", *"it's mine")
        self.server.cell.write("/app/config", b"theirs")
        browser.until(ALERT)
        typed = browser.run(f"return [document.activeElement.value, {ALERT}.querySelector('pre').innerText]")
        expect(typed[0].endswith("it's mine") and typed[1] == "theirs", str(typed))
        self.press("Keep my changes")
        command = browser.run("return document.querySelector('.command').innerText")
        expect(command.startswith("conclave shell set -v 4 /app/config $'workers"), command)
        self.press("Write version 5")
        browser.until("document.querySelector('pre.data')?.innerText.includes(\"it's mine\")")
        expect(self.server.cell.nodes["/app/config"]["version"] == 5, "not written once")
        self.check("a change")

    def keyboard(self) -> None:
        """`/` finds a node, and arrows walk through 30,000 children."""
        browser = self.browser
        self.open("console")
        browser.until("document.querySelector('.find input')")
        browser.press("/", *"/job")
        browser.until("document.querySelector('.find li')")
        browser.press("Enter")
        browser.until("document.querySelector('[data-path=\"/jobs/job-0000000199\"]')")
        browser.run("document.querySelector('[aria-selected=true]').focus()")
        browser.press("Right", "Down", "Enter")
        browser.until("location.hash === '#tree/jobs/job-0000000001'")
        browser.run("document.querySelector('.pages input').focus()")
        browser.press(*"job-00000299")
        browser.until("document.querySelector('[data-path=\"/jobs/job-0000029999\"]')")
        self.check("the tree")

    def silence(self) -> None:
        """A server that stops and comes back."""
        browser, port = self.browser, self.server.server_port
        self.open("console")
        browser.until("document.querySelector('.chart')")
        self.server.stop()
        browser.until("document.querySelector('.silence').innerText.includes('has not answered since')")
        expect(browser.run("return !!document.querySelector('.chart')"), "what was known is gone")
        self.server = serve(port)
        browser.until("document.querySelector('.silence').innerText === ''")

    def hidden(self) -> None:
        """A page that nobody sees asks nothing."""
        self.open("console")
        self.browser.until("document.querySelector('.chart')")
        self.browser.run("Object.defineProperty(document, 'hidden', { value: true, configurable: true });"
                         "document.dispatchEvent(new Event('visibilitychange'));"
                         "await new Promise((next) => setTimeout(next, 300));")
        self.browser.requests()
        self.browser.run("await new Promise((next) => setTimeout(next, 1500));")
        asked = self.browser.requests()
        expect(not asked, str(asked))


def serve(port: int = 0) -> Server:
    server = Server(port)
    threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
    return server


def main() -> int:
    names = ["looks", "cells", "times", "text_stays_text", "changes", "keyboard", "silence", "hidden"]
    only = options(names, __doc__).parse_args().only
    PICTURES.mkdir(parents=True, exist_ok=True)
    with Browser() as browser:
        console = Console(browser, serve())
        cases: Cases = {name: getattr(console, name) for name in names}
        return run_cases(cases, only)


if __name__ == "__main__":
    sys.exit(main())
