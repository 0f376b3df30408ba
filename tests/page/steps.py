"""Replays a recording (docs/internals/formats/recording.md) to find the state at each step of its story."""
from __future__ import annotations

import json
import re
import time
import urllib.request
from typing import Any

Event = dict[str, Any]


class Step:
    """Like the page, a step includes every event with its timestamp, even one that the script causes after `say`."""

    def __init__(self, events: list[Event], say: Event, previous: Step | None) -> None:
        self.title: str = say["say"]
        self.text: str = say.get("text", "")
        self.time: int = say["t"]
        self.previous = previous or self
        self.states: dict[str, str] = {}
        self.looks: dict[str, str] = {}
        self.ballots: dict[str, str] = {}
        self.logs: dict[str, dict[int, str]] = {}
        self.applied: dict[str, int] = {}
        self.locks: dict[str, Event] = {}
        self.cuts: set[tuple[str, str]] = set()
        self.messages: dict[int, Event] = {}
        past = [event for event in events if event["t"] <= self.time]
        self.recent = [event for event in past if not previous or event["t"] >= previous.time]
        for event in past:
            self.apply(event)

    def apply(self, event: Event) -> None:
        at = event.get("at", "")
        if "is" in event:
            self.states[at], self.looks[at], self.ballots[at] = event["is"], event["look"], event.get("ballot", "")
        elif "entry" in event:
            self.logs.setdefault(at, {})[event["entry"]] = re.sub(r"^create /(v\d+) .*", r"\1", event["text"])
        elif "cut_log" in event:
            self.logs[at] = {index: text for index, text in self.logs.get(at, {}).items() if index < event["cut_log"]}
        elif "applied" in event:
            self.applied[at] = event["applied"]
        elif "lock" in event:
            self.locks[event["lock"]] = event
        elif "link" in event:
            (self.cuts.add if event["link"] == "cut" else self.cuts.discard)((event["from"], event["to"]))
        elif "send" in event:
            self.messages[event["send"]] = event

    # The following methods return places as their sorted names, such as "1 3".

    def who(self, state: str) -> str:
        """Returns the places that have this state or this look."""
        return " ".join(sorted(at for at in self.states if state in (self.states[at], self.looks[at])))

    def having(self, entry: str) -> str:
        return " ".join(sorted(at for at, log in self.logs.items() if entry in log.values()))

    def committed(self, entry: str) -> str:
        return " ".join(at for at in self.having(entry).split() if self.index(at, entry) <= self.applied.get(at, 0))

    def isolated(self) -> str:
        places = sorted(self.states)
        return " ".join(at for at in places if all((at, to) in self.cuts for to in places if to != at))

    def sent(self, kind: str, text: str = "") -> str:
        """Returns the places that have sent such a message since the previous step."""
        return " ".join(sorted({it["from"] for it in self.recent
                                if it.get("type") == kind and text in it.get("text", "")}))

    def received(self, kind: str, sender: str = "") -> str:
        """Returns the places that have received such a message since the previous step."""
        arrived = [self.messages[it["got"]] for it in self.recent if "got" in it]
        return " ".join(sorted({it["to"] for it in arrived if it["type"] == kind and sender in ("", it["from"])}))

    def marked(self, mark: str, text: str = "") -> str:
        """Returns the places that have got such a mark since the previous step."""
        return " ".join(sorted({it["at"] for it in self.recent
                                if it.get("mark") == mark and text in it.get("text", "")}))

    def index(self, at: str, entry: str) -> int:
        return next(index for index, text in self.logs[at].items() if text == entry)

    def round(self, at: str) -> int:
        return int(self.ballots[at].partition(".")[0])

    def logs_agree(self) -> bool:
        return all(log == self.logs["1"] and self.applied[at] == len(log) for at, log in self.logs.items())

    def __str__(self) -> str:
        return f"states {self.states}, ballots {self.ballots}, logs {self.logs}, applied {self.applied}, " \
               f"locks {self.locks}, cuts {sorted(self.cuts)}"


def lessons(url: str) -> dict[str, dict[str, Any]]:
    with urllib.request.urlopen(f"{url}v1/runs") as answer:
        return {lesson["id"]: lesson for lesson in json.load(answer)}


def steps_of(url: str, script: str, engine: str) -> list[Step]:
    """Runs a script in the laboratory at `url`."""
    body = json.dumps({"script": script} | ({"engine": engine} if engine else {})).encode()
    request = urllib.request.Request(f"{url}v1/run", body, {"Content-Type": "application/json"})
    with urllib.request.urlopen(request) as answer:
        run = json.load(answer)["run"]
    while True:  # The laboratory limits the duration of a run.
        with urllib.request.urlopen(f"{url}v1/run?run={run}") as answer:
            if answer.status == 200:
                events = [json.loads(line) for line in answer][1:]
                break
        time.sleep(0.01)
    steps: list[Step] = []
    for say in (event for event in events if "say" in event):
        steps.append(Step(events, say, steps[-1] if steps else None))
    return steps
