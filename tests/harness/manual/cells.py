"""Cells on machines, set up as people do it: by hand, from the pages."""
import re

import tomllib
from harness.manual.machines import Failed, Machine, at_once
from harness.manual.page import Page
from harness.timing import election_settings

SETTINGS = "/etc/conclave/conclave.toml"
SERVERS = "export CONCLAVE_SERVERS=10.0.0.1,10.0.0.2,10.0.0.3"


def add_settings(machine: Machine, text: str) -> None:
    """As people do: below the header if the file has it already."""
    known = machine.read(SETTINGS) + "\n"
    header, _, lines = text.partition("\n")
    if f"\n{header}\n" in f"\n{known}" and not header.startswith("[["):
        key = lines.partition(" =")[0]  # the new line stands for the one that was there
        known = re.sub(f"^{key} = .*\n", "", known, flags=re.MULTILINE)
        known = known.replace(f"{header}\n", f"{header}\n{lines.rstrip()}\n", 1)
    else:
        known = f"{known}\n{text}"
    tomllib.loads(known)
    machine.write(SETTINGS, known)


def member_settings(machine: Machine, *more: str) -> None:
    """The file of a cell of three, as the page about the configuration has it, and what another page adds."""
    text = Page("operate/configuration.md").take("toml").text
    machine.write(SETTINGS, text.replace("\nid = 1  ", f"\nid = {machine.number}  "))
    timeouts = [f"[consensus]\n{name.rpartition('.')[2]} = {value}" for name, value in election_settings().items()]
    for lines in (*timeouts, *more):
        add_settings(machine, lines)


def start_cell(machines: list[Machine], *more: str) -> None:
    """All at a time, again if they run: a cell begins when its members have met."""
    for machine in machines:
        member_settings(machine, *more)
        machine.type(SERVERS)
    at_once(machines, lambda machine: machine.type("systemctl restart conclave"))


def expect(said: str, *words: str) -> None:
    for word in words:
        if word not in said:
            raise Failed(f"'{word}' is not there:\n{said}")
