#!/usr/bin/python3
"""The page in a browser, as a reader uses it: both widths, both themes, by keyboard alone.

    page_test.py [--only NAME]

Pictures are left in build/page/pictures. Prints the cases and `N passed, M failed`.
"""
import sys

from browser import Browser
from harness.cases import Cases, expect, options, run_cases
from laboratory import DRAWN, PICTURES, Page, laboratory

RUN = "duel"


class Reader(Page):
    def looks(self) -> None:
        """Both widths and themes."""
        for width in (1280, 390):
            for theme in ("light", "dark"):
                for address in (f"#lab/{RUN}", "#lab")[:1 if theme == "dark" else 2]:
                    self.open(address, width, theme)
                    name = f"{address[1:].replace('/', '-')}-{width}-{theme}"
                    self.browser.picture(PICTURES / f"{name}.png")
                    self.check(name)

    def back_and_forth(self) -> None:
        """Steps back and as many forth end at the same picture: shapes, texts, and what of them is in sight."""
        shown = "const at = [...document.querySelectorAll('.scroll, .story')]" \
                ".map((it) => [it.scrollLeft, it.scrollTop]);" \
                "return document.querySelector('main').outerHTML + [at, scrollY]"
        for width in (1280, 390):
            self.open(f"#lab/{RUN}", width)
            self.browser.press("End", "Left", "Left")
            before = self.browser.run(shown)
            self.browser.press("Left", "Left", "Left")
            expect(self.browser.run(shown) != before, "three steps back change nothing")
            self.browser.press("Right", "Right", "Right")
            expect(self.browser.run(shown) == before, f"another picture at {width} px")

    def keyboard(self) -> None:
        """A run is found, played and broken without a mouse."""
        browser = self.browser
        self.open("#lab")
        for _ in range(30):
            browser.press("Tab")
            if browser.run(f"return document.activeElement.hash === '#lab/{RUN}'"):
                break
        browser.press("Enter")
        browser.until(DRAWN)
        browser.press("Home", "Right", "Right")
        step = browser.run("return document.querySelector('.story [aria-current]').textContent")
        browser.press("f")
        browser.until("document.activeElement.closest('[role=dialog]')")
        browser.press("Down", "Enter")
        browser.until("location.hash.includes('script=') && " + DRAWN)
        expect(browser.run("return document.querySelector('.story [aria-current]').textContent") == step,
               "the run with a fault is looked at elsewhere")
        browser.press("Space")
        browser.until(f"document.querySelector('.story [aria-current]').textContent !== {step!r}")
        self.check("a run with a fault")

    def wrong_script(self) -> None:
        """An error is told with its line, which is selected; then it is mended."""
        browser = self.browser
        self.open(f"#lab/{RUN}")
        self.open_script()
        browser.press("Control+a", *"cell", "Enter", *"untl serving", "Control+Enter")
        browser.until("document.querySelector('[role=alert]')")
        told = browser.run("const text = document.querySelector('textarea');"
                           "return [document.querySelector('[role=alert]').textContent,"
                           "text.value.slice(text.selectionStart, text.selectionEnd)]")
        expect(told[0].startswith("Line 2: ") and told[1] == "untl serving", str(told))
        browser.complaints()  # the browser says that the server refused

    def text_stays_text(self) -> None:
        """Markup in a script is shown and does nothing."""
        browser = self.browser
        markup = "<img src=x onerror=\"document.title='broken'\">"
        self.open(f"#lab/{RUN}")
        self.open_script()
        story = f"{markup}\n# {markup}\n"
        browser.run("document.activeElement.value = arguments[0]",
                    f"title {story}synod proposers=1 acceptors=3\npropose P\nrun 10ms\nsay {story}")
        browser.press("Control+Enter")
        browser.until(f"document.querySelector('h1').textContent === {markup!r} && {DRAWN}")
        expect(browser.run("return document.images.length === 0 && document.title !== 'broken'"),
               "markup became elements")
        self.check("a run with markup")


def main() -> int:
    names = ["looks", "back_and_forth", "keyboard", "wrong_script", "text_stays_text"]
    only = options(names, __doc__).parse_args().only
    PICTURES.mkdir(parents=True, exist_ok=True)
    with laboratory() as url, Browser() as browser:
        page = Reader(browser, url)
        cases: Cases = {name: getattr(page, name) for name in names}
        return run_cases(cases, only)


if __name__ == "__main__":
    sys.exit(main())
