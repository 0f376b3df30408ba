"""Runs `conclave ... --help` for every command, and parses the layout of src/cli/manual/help.cc."""
import errno
import os
import re
import subprocess
import termios
import tty
from dataclasses import dataclass, field
from pathlib import Path

Row = tuple[str, str]  # The name of an option, command or exit code, and its description.


@dataclass
class Command:
    name: str  # For example, "conclave member add".
    summary: str = ""
    usage: str = ""
    arguments: list[Row] = field(default_factory=list)
    options: list[Row] = field(default_factory=list)
    footer: str = ""
    exit_codes: list[Row] = field(default_factory=list)
    examples: str = ""
    listed: dict[str, list[Row]] = field(default_factory=dict)  # Subcommands, by their heading in the help.
    subcommands: list["Command"] = field(default_factory=list)


def help_text(program: Path, words: list[str]) -> str:
    """Help is wrapped to fit the terminal, so this uses a terminal that is wide enough for any paragraph."""
    ours, theirs = os.openpty()
    with open(ours, "rb", buffering=0) as reader, open(theirs, "wb") as writer:
        tty.setraw(theirs)
        termios.tcsetwinsize(theirs, (24, 10_000))
        process = subprocess.Popen([program, *words, "--help"], stdin=subprocess.DEVNULL, stdout=writer, stderr=writer,
                                   env=clean_environment())
        writer.close()
        output = b""
        try:
            while chunk := reader.read(65536):
                output += chunk
        except OSError as error:
            if error.errno != errno.EIO:  # EIO is a terminal's end of file.
                raise
    if process.wait() != 0:
        raise RuntimeError(f"conclave {' '.join(words)} --help failed: {output.decode()}")
    return output.decode()


def clean_environment() -> dict[str, str]:
    """Omits the variables that would point the programs at the user's own cell or service manager."""
    return {key: value for key, value in os.environ.items() if not key.startswith(("CONCLAVE_", "NOTIFY_SOCKET"))}


def split_rows(text: str) -> list[Row]:
    halves = (line.removeprefix("  ").partition("  ") for line in text.splitlines())
    return [(name, description.strip()) for name, _, description in halves]


def parse_help(name: str, text: str) -> Command:
    head = re.match(r"(.*)\nUsage: (.*)\n\n", text)
    if not head or "\nOptions:\n" not in text:  # The command formats its own help, as `bench` does.
        return Command(name, footer="".join(f"  {line}\n" for line in text.splitlines()))
    command = Command(name, summary=head[1], usage=head[2])
    rest, _, command.examples = text[head.end():].partition("\nExamples:\n")
    rest, _, codes = rest.partition("\nExit codes:\n")
    command.exit_codes = split_rows(codes)
    while rest and "Options" not in command.listed:  # The footer follows the options, and may have any headings.
        section, _, rest = rest.partition("\n\n")
        title, _, rows = section.partition(":\n")
        command.listed[title] = split_rows(re.sub(r"\n {3,}|\n(?=\S)", "  ", rows))
    command.arguments = command.listed.pop("Arguments", [])
    command.options = [row for row in command.listed.pop("Options") if row[0] not in ("-h,--help", "-V,--version")]
    command.footer = rest.strip("\n")
    return command


def read_command(program: Path, words: list[str]) -> Command:
    command = parse_help(" ".join(["conclave", *words]), help_text(program, words))
    command.subcommands = [read_command(program, [*words, name]) for name, _ in command.listed.get("Commands", [])]
    return command


def read_groups(program: Path) -> dict[str, list[Command]]:
    """Returns all commands, grouped as in `conclave --help`."""
    return {title: [read_command(program, [name]) for name, _ in rows]
            for title, rows in read_command(program, []).listed.items()}
