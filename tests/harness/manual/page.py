"""A page of docs/, block by block: what people read there, type and paste."""
import re
import subprocess
import time
from collections.abc import Mapping
from dataclasses import dataclass

from harness.manual.machines import ROOT, Failed, Machine, at_once

TYPING_S = 0.5  # until people have typed the next command: what they began beside it runs by then
# On a busy machine, a background command needs longer than that to start.
UNTIL_IDLE = """idle=0
while ((idle < 4)); do
  if grep -qs '^State:.[RD]' /proc/$!/task/*/status; then idle=0; else idle=$((idle + 1)); fi
  sleep 0.02
done"""
BLOCK = re.compile(r"^( *)```(\w*)\n(.*?)^ *```$", re.DOTALL | re.MULTILINE)
# `conclave member` and `conclave backup` print these lines only when a step is slow.
PROGRESS = re.compile(r"^(?:(?:adding \d+|changing|changing the voters|notifying the remaining voters): .*"
                      r"|[a-z ]+: \d+ of \d+ (?:MiB|nodes))$", re.MULTILINE)
Step = tuple[str, str]  # a command, and what the page shows of its output


@dataclass(frozen=True)
class Block:
    line: int  # of the page
    language: str
    text: str


def shape(text: str) -> list[str]:
    """Without numbers, builds and widths of columns; lines in any order, since any replica may be the master."""
    text = re.sub(r"(?<=cell identity: )[0-9a-f-]{19}", "N", text)
    text = re.sub(r"[0-9a-f]{12}(-dirty)?\b|0x[0-9a-f]+|(?<=version |napshot\.)[0-9a-f]+|\d+", "N", text)
    return sorted(" ".join(line.split()) for line in text.splitlines() if line.strip())


def is_whole(command: str) -> bool:
    known = subprocess.run(["bash", "-n", "-c", command], capture_output=True, check=False)
    return known.returncode == 0 and b"here-document" not in known.stderr and not command.endswith("\\")


def commands(text: str) -> list[str]:
    """One after the other, those of several lines whole."""
    found = [""]
    for line in text.splitlines():
        found[-1] += line
        if is_whole(found[-1]):
            found.append("")
        else:
            found[-1] += "\n"
    return [command for command in found if command.strip()]


def steps(text: str) -> list[Step]:
    """With prompts ("$ ") a block shows what is printed, without them it has commands alone."""
    if not text.startswith("$ "):
        return [(command, "") for command in commands(text)]
    parts = [part.partition("\n") for part in re.split(r"^\$ ", text, flags=re.MULTILINE)[1:]]
    return [(command, shown.strip()) for command, _, shown in parts]


class Page:
    """Its blocks are taken in order. One that nobody takes is a failure: `done` tells."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.typed = 0  # commands
        text = (ROOT / "docs" / name).read_text()
        self.blocks = []
        for found in BLOCK.finditer(text):
            indentation, language, lines = found.groups()
            lines = re.sub(f"^{indentation}", "", lines, flags=re.MULTILINE)
            self.blocks.append(Block(text.count("\n", 0, found.start()) + 1, language, lines))

    def take(self, *languages: str) -> Block:
        """The next block, which must be in one of these languages."""
        if not self.blocks:
            raise Failed(f"{self.name} has no further block")
        block = self.blocks.pop(0)
        if languages and block.language not in languages:
            raise Failed(f"{self.name}:{block.line}: a block of '{block.language}' is not expected here")
        return block

    def skip_to(self, language: str) -> None:
        while self.blocks and self.blocks[0].language != language:
            self.blocks.pop(0)

    def type(self, *machines: Machine, instead: Mapping[str, str] | None = None, endless: str | tuple[str, ...] = (),
             asks: str = "", answer: str = "yes") -> str:
        """Types the next block, on one machine after the other. What the page shows of the output must come, but for
        numbers. `instead`: what stands for an example of the page here. `endless`: beginnings of commands that one
        interrupts; `asks`: of those that want an answer. Tells what the last machine printed."""
        block = self.take("sh", "")
        text = block.text
        for example, meant in (instead or {}).items():
            if example not in text:
                raise Failed(f"{self.name}:{block.line}: '{example}' is not there any more")
            text = text.replace(example, meant)
        typed = []
        for command, shown in steps(text):
            if command.startswith(endless):
                command = f"interrupted {command}"
            if asks and command.startswith(asks):
                command = f"<<<'{answer}' {command}"
            typed.append((command, shown))
        return [self.run(block, typed, machine) for machine in machines][-1]

    def type_at_once(self, machines: list[Machine]) -> None:
        """The same on all of them at a time: they wait for each other."""
        block = self.take("sh", "")
        at_once(machines, lambda machine: self.run(block, steps(block.text), machine))

    def run(self, block: Block, typed: list[Step], machine: Machine) -> str:
        """Tells all that was printed."""
        said = []
        for command, shown in typed:
            try:
                printed = machine.type(command)
                if shown and shape(PROGRESS.sub("", printed)) != shape(PROGRESS.sub("", shown)):
                    raise Failed(f"prints\n{printed}\nand the page shows\n{shown}")
            except Failed as error:
                raise Failed(f"{self.name}:{block.line}: on {machine.host}: {command}\n{error}") from error
            if re.search(r"&\s*(#.*)?$", command):
                machine.type(UNTIL_IDLE)
                time.sleep(TYPING_S)
            self.typed += 1
            said.append(printed)
        return "\n".join(said)

    def done(self) -> None:
        if self.blocks:
            raise Failed(f"{self.name}:{self.blocks[0].line}: nobody has typed this block:\n{self.blocks[0].text}")
