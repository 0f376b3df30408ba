"""Turns the programs' plain text into Markdown."""
import re
import textwrap
from collections.abc import Iterable

REGENERATE = "./dev docs --reference"
COLUMNS = 120


def escaped(text: str) -> str:
    """Formats option names as code and escapes Markdown syntax. Existing code spans stay unchanged."""
    def replace(found: re.Match[str]) -> str:
        return found[1] or (f"`{found[2]}`" if found[2] else "&lt;" if found[0] == "<" else f"\\{found[0]}")
    return re.sub(r"(`[^`]*`)|(?<![\w-])(--[a-z][a-z0-9-]*)|[\\*<]|(?<!\w)_|\](?=[\[(])", replace, text)


def linked(text: str) -> str:
    """Escapes the text and links the pages that it names. The links work from any folder directly below docs/."""
    return re.sub(r"(?<![\w/`])docs/([\w/-]+\.md(?:#[\w-]+)?)", r"[\1](../\1)", escaped(text))


def sentence(text: str) -> str:
    return escaped(text[:1].upper() + text[1:]).removesuffix(".") + "."


def paragraph(text: str, indent: str = "") -> str:
    """Wraps the text, but not inside code or before a word that would start a list, heading or quotation."""
    joined = re.sub(r"`[^`]*`| (?=[-+] |[#>]|\d+[.)](?: |$))", lambda found: found[0].replace(" ", "\0"), text)
    return textwrap.fill(joined, COLUMNS, subsequent_indent=indent, break_long_words=False,
                         break_on_hyphens=False).replace("\0", " ")


def bullets(items: Iterable[str]) -> str:
    return "\n".join(paragraph(f"- {item}", "  ") for item in items)


def code(text: str, language: str = "text") -> str:
    return f"```{language}\n{textwrap.dedent(text).rstrip()}\n```" if text.strip() else ""


def page(title: str, introduction: str, blocks: list[str]) -> str:
    note = f"This page is generated from the programs by `{REGENERATE}`. Do not edit it."
    return "\n\n".join(filter(None, [f"# {title}", paragraph(introduction), note, *blocks])) + "\n"
