"""Formats the output of `conclave server --settings --json`."""
from typing import Any

from page_text import bullets, escaped, page

WITHOUT_DEFAULT = {"replica.id"}  # The program prints a placeholder as its default.
INTRODUCTION = (
    "Look up a server setting here, or run `conclave server --settings`. The setting `clients.port` is the key `port` "
    "in the section `[clients]` of the [configuration](../operate/configuration.md) file, which also lists the "
    "members. Each entry shows the default and, in parentheses, the equivalent [zoo.cfg](zoo-cfg.md) key. Times are "
    "in milliseconds and sizes in bytes, unless you write a [unit](command-line.md#durations-and-sizes). Some default "
    "buffer sizes are reduced to fit the server's [memory](../operate/limits.md).")


def default_text(name: str, value: str) -> str:
    """Writes a size with the largest unit that divides it."""
    if "bytes" in name and value.isdigit() and int(value) > 0:
        for unit, size in (("GiB", 1 << 30), ("MiB", 1 << 20), ("KiB", 1 << 10)):
            if int(value) % size == 0:
                return f'"{int(value) // size}{unit}"'
    return value


def entry(setting: dict[str, Any]) -> str:
    name, meaning = setting["name"], setting["meaning"]
    default = "" if name in WITHOUT_DEFAULT else f"={default_text(name, setting['default'])}"
    zoo_key = f" (`{setting['zoo_cfg']}`)" if setting["zoo_cfg"] else ""
    choices = [f"`{choice}`" for choice in setting.get("choices", [])]
    if not all(choice in meaning for choice in choices):
        meaning += f" Values: {', '.join(choices)}."
    return f"`{name}{default}`{zoo_key}: {escaped(meaning)}"


def settings_page(settings: list[dict[str, Any]]) -> str:
    sections: dict[str, list[str]] = {}
    for setting in settings:
        sections.setdefault(setting["name"].partition(".")[0], []).append(entry(setting))
    return page("Settings", INTRODUCTION, [f"## {name}\n\n{bullets(entries)}" for name, entries in sections.items()])
