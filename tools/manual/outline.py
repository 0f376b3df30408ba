"""Reads the structure of the manual: links, headings and the parts of the index."""
import re

LINK = re.compile(r"\[([^\]]*)\]\(([^)#\s]*)(?:#([^)\s]*))?\)")  # the text, the file and the anchor
CODE_BLOCK = re.compile(r"(^ *```.*?^ *```$)", re.DOTALL | re.MULTILINE)


def prose(page: str) -> str:
    return CODE_BLOCK.sub("", page)


def anchor_of(heading: str, separator: str = "-") -> str:
    """Returns the anchor that GitHub gives to a heading. The site uses the same ones."""
    return re.sub(r"[^\w\- ]", "", LINK.sub(r"\1", heading).strip().lower()).replace(" ", separator)


def anchors(page: str) -> set[str]:
    return {anchor_of(heading) for heading in re.findall(r"^#+ (.+)$", prose(page), re.MULTILINE)}


def parts(index: str) -> dict[str, dict[str, str]]:
    """Returns the files and titles that each section of the index links to in its list."""
    found = {}
    for section in index.split("\n## ")[1:]:
        title, _, text = section.partition("\n")
        listed = text.partition("\n- ")[2]
        if pages := {file: " ".join(name.split()) for name, file, _ in LINK.findall(listed)}:
            found[title] = pages
    return found
