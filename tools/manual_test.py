import sys
import tempfile
import types
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent / "manual"))
import check_links  # noqa: E402
import site_hooks  # noqa: E402

GOOD = {
    "docs/README.md": "# Manual\n\n## Operate\n\n- [Backup](operate/backup.md)\n- [Recipes](recipes/README.md)\n",
    "docs/operate/backup.md": "# Backup\n\n## Restore `a.b`: why?\n\n[Up](#backup)\n```sh\n# comment\n```\n",
    "docs/recipes/README.md": "[Lock](lock.md)\n",
    "docs/recipes/lock.md": "[Two\nlines](../operate/backup.md#restore-ab-why) [web](https://example.org/docs/x.md#y)",
    "src/a.cc": '"see docs/operate/backup.md#backup."',
}


class Manual(unittest.TestCase):
    def tree(self, files):
        root = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        for name, text in files.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
        return root

    def errors(self, changes):
        return check_links.check(self.tree(GOOD | changes), list(GOOD | changes))

    def test_accepts_a_consistent_manual(self):
        self.assertEqual(self.errors({}), [])

    def test_a_comment_in_code_is_not_a_heading(self):
        self.assertEqual(self.errors({"docs/recipes/lock.md": "[x](../operate/backup.md#comment)"}),
                         ["docs/recipes/lock.md: docs/operate/backup.md has no heading #comment"])

    def test_finds_a_moved_page_in_a_message_and_in_a_unit(self):
        for text in ('"see docs/backup.md"', "Documentation=file:///usr/share/doc/conclave/backup.md"):
            self.assertEqual(self.errors({"src/a.cc": text}), ["src/a.cc: docs/backup.md does not exist"])

    def test_finds_pages_that_the_index_lacks(self):
        for page in ("operate/new.md", "recipes/new.md"):
            self.assertEqual(self.errors({f"docs/{page}": ""}), [f"docs/README.md: {page} is not listed"])

    def test_the_navigation_follows_the_index(self):
        config = {"docs_dir": self.tree(GOOD) / "docs", "mdx_configs": {"toc": {}}}
        site_hooks.on_config(config)
        recipes = {"Recipes": [{"Overview": "recipes/README.md"}, "recipes/lock.md"]}
        self.assertEqual(config["nav"][1:], [{"Operate": [{"Backup": "operate/backup.md"}, recipes]}])

    def test_the_site_names_sources_instead_of_linking_them(self):
        docs = self.tree(GOOD) / "docs"
        page = types.SimpleNamespace(file=types.SimpleNamespace(abs_src_path=docs / "README.md"))
        kept = " [b](operate/backup.md) [c](#top)\n```\n[d](../src/a.cc)\n```"
        self.assertEqual(site_hooks.on_page_markdown("[the code](../src/a.cc)" + kept, page, {"docs_dir": docs}),
                         "the code (`src/a.cc`)" + kept)
