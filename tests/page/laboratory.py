"""Starts `conclave lab`, opens its pages in a browser, and checks what must hold on each of them."""
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager

from browser import Browser
from harness.cases import expect
from harness.cell import ROOT, conclave_binary

PICTURES = ROOT / "build" / "page" / "pictures"
DRAWN = "document.querySelector('svg[role=img]') && !document.querySelector('.busy')"


@contextmanager
def laboratory() -> Iterator[str]:
    """The address of a `conclave lab`."""
    process = subprocess.Popen([conclave_binary(), "lab", "--port", "0", "--seconds", "600"], text=True,
                               stdout=subprocess.PIPE)
    assert process.stdout
    try:
        yield process.stdout.readline().removeprefix("Laboratory: ").partition("#")[0].strip()
    finally:
        process.kill()
        process.wait()


class Page:
    """Cases share a browser and a laboratory."""

    def __init__(self, browser: Browser, url: str) -> None:
        self.browser = browser
        self.url = url

    def open(self, address: str, width: int = 1280, theme: str = "light") -> None:
        self.browser.look(width, theme)
        self.browser.open(self.url + address)
        self.browser.until(DRAWN if "/" in address else "document.querySelector('h1')")

    def check(self, what: str) -> None:
        """What must be so wherever the reader is."""
        elsewhere = [url for url in self.browser.requests() if not url.startswith((self.url, "about:", "data:"))]
        expect(not elsewhere, f"{what} asks {elsewhere}")
        said = self.browser.complaints()
        expect(not said, f"{what}: the browser's console says {said}")
        wide, window = self.browser.run("return [document.documentElement.scrollWidth, innerWidth]")
        expect(wide <= window, f"{what} is {wide} px wide in a window of {window}")

    def open_script(self) -> None:
        self.browser.run("document.querySelector('[data-opens=script]').click()")
        self.browser.until("document.activeElement.tagName === 'TEXTAREA'")
