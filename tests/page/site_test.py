#!/usr/bin/python3
"""Builds the manual's site and reads it in a browser. Pictures are left in build/page/pictures."""
import functools
import http.server
import re
import subprocess
import sys
import threading
from pathlib import Path

from browser import Browser
from harness.cases import expect, run_chosen
from harness.cell import ROOT

SITE = ROOT / "build" / "page" / "site"
PICTURES = ROOT / "build" / "page" / "pictures"


class QuietHandler(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


@functools.cache
def site():
    subprocess.run([sys.executable, "-B", "-m", "mkdocs", "build", "--site-dir", SITE], cwd=ROOT, check=True)
    return SITE


def steps_keep_their_numbers():
    """A numbered list that MkDocs breaks at a code block would start again at 1."""
    for page in (ROOT / "docs").rglob("*.md"):
        html = (site() / page.relative_to(ROOT / "docs")).with_suffix(".html")
        html = html.with_stem("index") if html.stem == "README" else html
        written, shown = len(re.findall(r"^1\. ", page.read_text(), re.MULTILINE)), html.read_text().count("<ol>")
        expect(written == shown, f"{page} has {written} numbered lists, and the site shows {shown}")


def search_needs_no_other_host():
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(QuietHandler, directory=site()))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    url = f"http://127.0.0.1:{server.server_port}/"
    PICTURES.mkdir(parents=True, exist_ok=True)
    with Browser() as browser:
        for width, page in ((390, "start/install"), (1280, "operate/backup"), (1280, "index")):
            browser.look(width, "light")
            browser.open(f"{url}{page}.html")
            browser.picture(PICTURES / f"site-{Path(page).name}.png")
        browser.run("document.querySelector('.md-search__input').focus()")
        browser.press(*"witness")
        browser.until("document.querySelector('.md-search-result__link[href*=\"operate/witnesses\"]')")
        browser.picture(PICTURES / "site-search.png")
        requests = browser.requests()
        expect(any("search_index" in request for request in requests), f"requests were not recorded: {requests}")
        elsewhere = [request for request in requests if not request.startswith((url, "data:", "about:", "chrome"))]
        expect(not elsewhere, f"the site loads {elsewhere}")
        expect(not (complaints := browser.complaints()), f"{complaints}")


if __name__ == "__main__":
    sys.exit(run_chosen({"steps": steps_keep_their_numbers, "search": search_needs_no_other_host}, __doc__))
