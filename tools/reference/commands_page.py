"""Formats the command reference. Options that many commands share are described once."""
import itertools
from collections import Counter
from collections.abc import Iterator

from command_help import Command, Row
from page_text import bullets, code, escaped, linked, page, paragraph, sentence

DEVELOPERS_GROUP = "Test and learn"

# Each set takes its descriptions from one command. Another command links to the set only if it has all of these
# options with the same descriptions.
SHARED = {
    "ZooKeeper": ("conclave export", "--servers --auth"),
    "Lock service": ("conclave cat", "--servers --user --cell"),
    "Timeout": ("conclave cat", "--timeout"),
    "TLS": ("conclave cat", "--tls-ca --client-cert --client-key"),
    "JSON": ("conclave cat", "--json --output"),
    "Daemon": ("conclave proxy", "--log-file --metrics-listen --core-files"),
}


def walk(commands: list[Command]) -> Iterator[Command]:
    for command in commands:
        yield command
        yield from walk(command.subcommands)


def long_name(option: Row) -> str:
    return option[0].split()[0].split(",")[-1]


def shared_sets(commands: list[Command]) -> dict[str, list[Row]]:
    options = {(command.name, long_name(row)): row for command in walk(commands) for row in command.options}
    try:
        return {title: [options[source, name] for name in names.split()] for title, (source, names) in SHARED.items()}
    except KeyError as error:
        raise ValueError(f"SHARED in commands_page.py names an option that does not exist: {error}") from error


def option_name(name: str) -> str:
    """A long list of choices is split, so that it can be wrapped."""
    if len(name) < 80 or "|" not in name:
        return f"`{name}`"
    option, _, choices = name.partition(" ")
    return f"`{option}` (`{choices.replace('|', '`, `')}`)"


def option_list(rows: list[Row]) -> str:
    return bullets(f"{option_name(name)}: {linked(text)}".removesuffix(": ") for name, text in rows)


def option_blocks(rows: list[Row], shared: dict[str, list[Row]]) -> list[str]:
    links = []
    for title, options in shared.items():
        if set(options) <= set(rows):
            rows = [row for row in rows if row not in options]
            links.append(f"[{title}](#{title.lower().replace(' ', '-')}-options)")
    return [option_list(rows), paragraph(f"Shared options: {', '.join(links)}.") if links else ""]


def footer_blocks(footer: str) -> Iterator[str]:
    """Indented lines keep their layout. All other lines are prose."""
    for indented, lines in itertools.groupby(footer.splitlines(), lambda line: line.startswith(" ")):
        text = "\n".join(line.rstrip() for line in lines)
        yield from [code(text)] if indented else (paragraph(linked(part.strip())) for part in text.split("\n\n"))


def common_options(commands: list[Command]) -> list[Row]:
    counts = Counter(row for command in commands for row in command.options)
    return [row for row, count in counts.items() if count == len(commands) > 1]


def command_blocks(command: Command, shared: dict[str, list[Row]], parent: Command | None = None) -> Iterator[str]:
    inherited = common_options(parent.subcommands) if parent else []
    yield f"{'####' if parent else '###'} {command.name}"
    if command.summary:
        yield paragraph(sentence(command.summary))
    if command.arguments:
        yield f"`{command.usage}`"
    yield from option_blocks(command.arguments + [row for row in command.options if row not in inherited], shared)
    if not (parent and parent.footer == command.footer):
        yield from footer_blocks(command.footer)
    if command.exit_codes and not (parent and parent.exit_codes == command.exit_codes):
        codes = "; ".join(f"{number} {escaped(meaning)}".strip() for number, meaning in command.exit_codes)
        yield paragraph(f"Exit codes: {codes}.")
    if not parent:  # The examples of a command include those of its subcommands.
        yield code(command.examples, "sh")
    if common := common_options(command.subcommands):
        yield "All subcommands accept these options."
        yield from option_blocks(common, shared)
    for subcommand in command.subcommands:
        yield from command_blocks(subcommand, shared, command)


def group_blocks(groups: dict[str, list[Command]], shared: dict[str, list[Row]]) -> Iterator[str]:
    for title, commands in groups.items():
        yield f"## {title}"
        for command in commands:
            yield from command_blocks(command, shared)


def users_page(groups: dict[str, list[Command]]) -> str:
    groups = {title: commands for title, commands in groups.items() if title != DEVELOPERS_GROUP}
    shared = shared_sets([command for commands in groups.values() for command in commands])
    blocks = [*group_blocks(groups, shared), "## Shared options"]
    for title, options in shared.items():
        blocks += [f"### {title} options", option_list(options)]
    return page("Commands", "Look up the options and exit codes of each command here, or run `conclave help COMMAND`. "
                "See also the [conventions](command-line.md) of the command line, and the commands for "
                "[testing](../internals/commands.md).", blocks)


def developers_page(groups: dict[str, list[Command]]) -> str:
    if DEVELOPERS_GROUP not in groups:
        raise ValueError(f"conclave --help has no group '{DEVELOPERS_GROUP}': update commands_page.py")
    return page("Commands for testing", "These commands benchmark and simulate Conclave. A separate "
                "[guide](design/test-commands.md) explains their results. All other commands are in the "
                "[reference](../reference/commands.md).",
                list(group_blocks({DEVELOPERS_GROUP: groups[DEVELOPERS_GROUP]}, {})))
