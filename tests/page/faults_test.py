#!/usr/bin/python3
"""Breaks the runs of the laboratory and its sandbox in a browser: time goes on, and the checkers report.

Without --long, a few faults are tried. With it, every fault of the menu is tried at five random moments of every run.
Pictures are left in build/page/pictures. Prints the cases and `N passed, M failed`.
"""
import json
import random
import sys
import urllib.request

from browser import Browser
from harness.cases import expect, options, run_cases
from laboratory import DRAWN, PICTURES, Page, laboratory

CLOCK = "document.querySelector('.clock').textContent"
GREEN = "The checkers find no violation"
# These protocols are in the laboratory because they can fail.
UNSAFE = {"3pc", "flood"}


def all_of(selector):
    return f"[...document.querySelectorAll({json.dumps(selector)})]"


class Breaker(Page):
    def __init__(self, browser, url, is_long):
        super().__init__(browser, url)
        self.is_long, self.draw = is_long, random.Random(1)

    def settled(self, action):
        """Does something that changes the address, and waits for the new run."""
        self.browser.run("window.before = location.hash; window.wasBusy = false; new MutationObserver(() => {"
                         "wasBusy ||= !!document.querySelector('.busy'); })"
                         ".observe(document.body, { subtree: true, attributes: true });" + action)
        self.browser.until(f"location.hash !== before && wasBusy && {DRAWN}")

    def verdict(self, what, may_break=False):
        error, checks = self.browser.run("return ['[role=alert]', '.checks'].map((it) => "
                                         "document.querySelector(it)?.textContent)")
        expect(not error and (GREEN in checks or (may_break and "A check failed: " in checks)),
               f"{what}: {error or checks}")
        return GREEN in checks

    def inject(self, address, fault):
        """Returns nothing if no participant can suffer it then, and otherwise whether the checkers are green."""
        browser = self.browser
        browser.run("await new Promise((next) => setTimeout(next));")
        browser.press("f")
        browser.until("document.querySelector('[role=dialog]')")
        buttons = f"{all_of('[role=dialog] td button')}.filter((it) => it.textContent === {fault!r})"
        if not (count := browser.run(f"return {buttons}.length")):
            browser.press("Escape")
            return None
        before = browser.run(f"return {CLOCK}")
        self.settled(f"{buttons}[{self.draw.randrange(count)}].click()")
        what = f"{address}, {fault} at {before}"
        is_green = self.verdict(what, address.split("/")[1] in UNSAFE)
        expect("end of run" not in browser.run("return document.querySelector('.controls').textContent"),
               f"{what}: time stops")
        self.settled("history.back()")
        return is_green

    def runs(self):
        with urllib.request.urlopen(f"{self.url}v1/runs") as answer:
            addresses = [f"#lab/{story['id']}" for story in json.load(answer)] + ["#lab/crash/engine=all"]
        results = []
        for address in addresses if self.is_long else ["#lab/failover", "#lab/raft", addresses[-1]]:
            self.open(address)
            clock = self.browser.run(f"return {CLOCK}")
            expect(clock == ("Step 0 of 5" if address == addresses[-1] else "0"), f"{address} opens at {clock}")
            self.browser.press("m")
            for _ in range(5 if self.is_long else 1):
                self.browser.press("Home", *["Right"] * self.draw.randrange(self.draw.choice((30, 400))))
                for fault in ("kill", "power-cut", "pause", "isolate", "start", "resume", "heal"):
                    results.append(self.inject(address, fault))
            self.check(address)
            if self.is_long:
                print(f"  {address}: done", flush=True)
        return f"{results.count(True)} faults with green checkers, {results.count(False)} with a reported violation"

    def act(self, command):
        """Presses a button whose command begins so, if there is one."""
        buttons = f"{all_of('.act:enabled')}.filter((it) => it.dataset.command.startsWith({command!r}))"
        if count := self.browser.run(f"return {buttons}.length"):
            self.settled(f"{buttons}[{self.draw.randrange(count)}].click()")
        return count > 0

    def step(self, until):
        """Steps forward until an expression holds."""
        self.browser.run("for (let n = 0; n < 2000; ++n) { document.querySelector('.controls .on').click();"
                         "await new Promise((next) => setTimeout(next));"
                         f"if ({until}) return; }} throw new Error('it does not come')")

    def sandbox(self):
        done = 0
        for engine in ("raft", "paxos", "zab") if self.is_long else ("zab",):
            self.open(f"#lab/sandbox/engine={engine}")
            self.browser.until(f"{CLOCK} !== '0.00 s'")
            self.browser.press("Home")
            self.browser.run("document.querySelector('[type=checkbox]').click()")
            for _ in range(5 if self.is_long else 1):
                for command in ("write", "pause", "resume", "kill", "start", "isolate", "heal", "cut", "heal", "add",
                                "remove", "drop", "clog"):
                    self.step(f"n >= {self.draw.randrange(20)}")
                    done += self.act(command)
                    self.verdict(f"{engine}, {command}")
            before = self.browser.run(f"return {CLOCK}")
            self.browser.press("Space")
            self.browser.until(f"{CLOCK} !== {before!r}")
            self.check(f"the sandbox with {engine}")
        return f"{done} actions"

    def old_leader(self):
        """A leader that is cut off does not commit. After a step back, another course replaces that one."""
        events = "document.querySelector('.events').textContent"
        self.open("#lab/sandbox")
        self.browser.press("Home")
        self.step(f"/Replica \\d: leader/.test({events})")
        leader = self.browser.run(f"return /Replica (\\d): leader/.exec({events})[1]")
        self.step("n >= 70")
        expect(self.act(f"isolate {leader}") and self.act(f"write {leader}"), "the buttons are missing")
        self.step(f"/Replica [^{leader}]: leader/.test({events})")
        self.step("n >= 6")
        expect("v1 committed" not in self.browser.run(f"return {events}"), "a minority has committed")
        self.pictures("sandbox")
        self.browser.press("Home", "Right")
        self.step(f"/leader/.test({events})")
        self.step("n >= 30")
        expect(self.act("add 4"), "the replica that is no member cannot be added")
        expect("Not possible" not in (said := self.browser.run(f"return {events}")), said)
        self.step("document.querySelector('[data-command=\"remove 4\"]') && n >= 100")
        expect("partition" not in self.browser.run(f"return {events}"), "the former course goes on")

    def steady(self) -> None:
        """The sandbox's buttons stay in place, and it shows timers, pre-votes and internal entries."""
        browser = self.browser
        text = "document.querySelector('main').textContent"
        places = f"return {all_of('.members .act')}.map((it) => it.getBoundingClientRect())" \
                 ".map(({ x, y }) => [x, Math.round(y + scrollY)])"
        timers = f"{all_of('.timer')}.map((it) => it.textContent).filter(Boolean)"
        for engine, width in ("raft", 1280), ("paxos", 390), ("zab", 900):
            pre_vote = "Notification" if engine == "zab" else "PreVote"
            self.open(f"#lab/sandbox/engine={engine}", width)
            browser.press("Home")
            before = browser.run(places)
            self.step(f"{timers}.includes('timed out')")
            now, shown = browser.run(f"return [parseFloat({CLOCK}), {timers}]")
            expect(now >= 1.5 and all(it == "timed out" or abs(float(it[:-2]) - now) < 0.1 for it in shown), str(shown))
            sent = browser.run(f"return {all_of('.texts .actions b')}.map((it) => it.textContent)")
            expect(set(sent) == {pre_vote}, f"{engine} begins an election with {sent}")
            self.step(f"parseFloat({CLOCK}) > {now + 3}")
            shown = browser.run(f"return {timers}")
            expect(len(shown) == 2 and all(it.startswith("0.") for it in shown), f"despite heartbeats: {shown}")
            entries = browser.run(f"return {all_of('.entry[title]')}.map((it) => it.textContent)")
            expect(set(entries) == ({"no-op", "start"} if engine == "raft" else {"start"}), str(entries))
            for command in "write 1", "write 2", "isolate 1", "pause 2", "kill 3":
                expect(self.act(command), f"{command} is not offered")
                self.step("n >= 8")
                expect(browser.run(places) == before, f"the buttons have moved after {command} at {width} px")
            expect("cut off by a partition" in browser.run(f"return {text}"), "the legend lacks the partition")

    def speed(self) -> None:
        """Each frame advances the clock by 0.1 s times the speed, however long it takes to draw."""
        self.open("#lab/sandbox")
        for speed, clock in ("0.1", "0.01 s"), ("4", "0.40 s"):
            self.browser.press("Home")
            shown = self.browser.run("""const speed = document.querySelector('.speed');
                const clock = document.querySelector('.clock');
                speed.value = arguments[0];
                speed.dispatchEvent(new Event('change'));
                document.querySelector('.play').click();
                return new Promise((done) => new MutationObserver(() => done(clock.textContent))
                    .observe(clock, { subtree: true, characterData: true }));""", speed)
            expect(shown == clock, f"at speed {speed}, the first frame shows {shown}")

    def columns(self, selector: str) -> list[list[str]]:
        return self.browser.run(f"return {all_of('.beside > div')}.map((column) => "
                                "[...column.querySelectorAll(arguments[0])].map((it) => it.textContent))", selector)

    def same_step(self) -> None:
        """All columns show the step of the caption, and a fault strikes each at the moment that it shows."""
        self.open("#lab/cut_off/engine=all")
        for step, committed in enumerate([{"v1"}, {"v1"}, {"v1"}, {"v1", "v3"}, {"v1", "v2", "v3"}], 1):
            self.browser.press("Right")
            shown = self.columns(".dot.is text:not(.title)")
            expect(shown == [[str(step)]] * 3, f"at step {step}, the columns are at {shown}")
            for entries in self.columns(".entry[title^=create]:not(.open)"):
                expect(set(entries) == committed, f"at step {step}, {entries} are committed")
        expect(all(self.columns(".partition")), "the partition is not drawn")
        masks = self.browser.run(f"return {all_of('mask')}.map((it) => it.id)")
        expect(len(set(masks)) == 3, "the columns share the mask that fades the future")
        self.browser.press("Left", "f")
        clocks = self.columns("section:first-child header span")
        self.settled("document.querySelector('[role=dialog] td button').click()")
        expect(self.columns("section:first-child header span") == clocks, "the fault has changed the past")
        expect(self.columns(".down-now + span") == [["down"]] * 3, "replica 1 is not down in every column")

    def beside(self):
        self.open("#lab/cut_off/engine=all")
        self.browser.press(*["Right"] * 4)
        titles = self.browser.run(f"return {all_of('.beside > div > :first-child h2')}.map((it) => it.textContent)")
        expect(titles == ["Multi-Paxos", "Raft", "Zab"], str(titles))
        self.pictures("beside")
        self.open("#lab/first_raft")
        self.browser.press("Right", "Right", "Right", "Right", "Right")
        said = self.browser.run("return document.querySelector('main').textContent")
        expect("leader, term 1" in said and "ballot" not in said and "master" not in said, said)
        expect(self.browser.run(f"return {all_of('.diagram .arrow')}.length") == 2, "messages of other steps are drawn")
        self.pictures("lesson")

    def pictures(self, name):
        for width in 1280, 390:
            for theme in "light", "dark":
                self.browser.look(width, theme)
                self.browser.picture(PICTURES / f"{name}-{width}-{theme}.png")
                self.check(f"{name} at {width} px")


def main():
    names = ["runs", "sandbox", "old_leader", "steady", "speed", "same_step", "beside"]
    parser = options(names, __doc__)
    parser.add_argument("--long", action="store_true", help="every fault at five moments of every run")
    arguments = parser.parse_args()
    PICTURES.mkdir(parents=True, exist_ok=True)
    with laboratory() as url, Browser() as browser:
        breaker = Breaker(browser, url, arguments.long)
        return run_cases({name: getattr(breaker, name) for name in names}, arguments.only)


if __name__ == "__main__":
    sys.exit(main())
