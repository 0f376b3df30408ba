"""MkDocs hooks that turn the plain Markdown pages into a site (mkdocs.yml)."""
import pathlib
import re
import sys
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))
from outline import CODE_BLOCK, LINK, anchor_of, parts  # noqa: E402

LIST_ITEM = re.compile(r"^(\d+\. |- ).*(?:\n+  .*)+", re.MULTILINE)


def navigation_entry(docs: pathlib.Path, file: str, title: str) -> dict[str, Any]:
    """A link to the README of a folder stands for all pages in that folder."""
    page = docs / file
    if page.name != "README.md":
        return {title: file}
    others = [str(other.relative_to(docs)) for other in sorted(page.parent.glob("*.md")) if other != page]
    return {title: [{"Overview": file}, *others]}


def on_config(config: Any) -> None:
    docs = pathlib.Path(config["docs_dir"])
    config["nav"] = [{"Manual": "README.md"}]
    for part, pages in parts((docs / "README.md").read_text(encoding="utf-8")).items():
        config["nav"].append({part: [navigation_entry(docs, file, title) for file, title in pages.items()]})
    config["mdx_configs"]["toc"]["slugify"] = anchor_of


def indent_list_item(item: re.Match[str]) -> str:
    """MkDocs needs four spaces before the blocks of an item, and a blank line after them. GitHub needs neither."""
    if "\n\n" not in item[0] and "```" not in item[0]:
        return item[0]
    return item[0].replace("\n" + " " * len(item[1]), "\n    ") + "\n"


def on_page_markdown(markdown: str, page: Any, config: Any, **_: Any) -> str:
    """The site has no source files, so a link to one becomes its text, with the path in the source tree."""
    docs = pathlib.Path(config["docs_dir"]).resolve()

    def adapt(link: re.Match[str]) -> str:
        target = (pathlib.Path(page.file.abs_src_path).parent / link[2]).resolve()
        if not link[2] or "://" in link[2] or not target.exists() or target.is_relative_to(docs) and target.is_file():
            return link[0]
        path = str(target.relative_to(docs.parent))
        return f"`{path}`" if link[1].strip("`/") in path else f"{link[1]} (`{path}`)"

    pieces = CODE_BLOCK.split(LIST_ITEM.sub(indent_list_item, markdown))
    pieces[::2] = [LINK.sub(adapt, text) for text in pieces[::2]]
    return "".join(pieces)
