import contextlib
import io
import re
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent / "reference"))
from command_help import Command, help_text, parse_help
from commands_page import command_blocks, option_blocks, shared_sets
from metrics_page import metrics_page, parse_metrics
from page_text import escaped, linked, paragraph
from reference_pages import ROOT, main, update
from settings_page import entry

HELP = """hold a lock
Usage: conclave lock [OPTIONS] name

Arguments:
  name                        file to lock

Options:
  -h,--help                   print this help and exit
  -s,--servers HOST[:PORT],...
                              replicas
  --try                       do not wait

Commands:
  ls  this line belongs to the footer

Exit codes:
       that of the command
  124  the lock was lost

Examples:
  conclave lock /a
"""


def metric(name, sample=" 1"):
    return f"# HELP {name} Text\n# TYPE {name} gauge\n{name}{sample}\n"


class Commands(unittest.TestCase):
    def test_parses_every_part_of_the_help(self):
        self.assertEqual(parse_help("conclave lock", HELP), Command(
            "conclave lock", "hold a lock", "conclave lock [OPTIONS] name", [("name", "file to lock")],
            [("-s,--servers HOST[:PORT],...", "replicas"), ("--try", "do not wait")],
            "Commands:\n  ls  this line belongs to the footer",
            [("", "that of the command"), ("124", "the lock was lost")], "  conclave lock /a\n"))

    def test_keeps_help_with_another_layout(self):
        self.assertIn("```text\nusage: x\n\n  -a\n```", command_blocks(parse_help("x", "usage: x\n\n  -a\n"), {}))

    def test_links_to_shared_options_only_if_all_are_equal(self):
        shared = {"TLS": [("--ca", "a"), ("--key", "b")]}
        self.assertEqual(option_blocks([*shared["TLS"], ("--x", "c")], shared),
                         ["- `--x`: c", "Shared options: [TLS](#tls-options)."])
        self.assertEqual(option_blocks([("--ca", "a"), ("--key", "c")], shared), ["- `--ca`: a\n- `--key`: c", ""])

    def test_refuses_an_unknown_shared_option(self):
        self.assertRaisesRegex(ValueError, "does not exist", shared_sets, [])

    def test_lists_an_option_of_all_subcommands_once(self):
        below = [Command(name, options=[("--all", "x"), (f"--{name}", "y")]) for name in ("one", "two")]
        text = "\n".join(command_blocks(Command("top", subcommands=below), {}))
        self.assertEqual(re.findall(r"--\w+", text), ["--all", "--one", "--two"])

    def test_reads_help_on_a_wide_terminal(self):
        script = "import os; print(os.get_terminal_size().columns)"
        self.assertEqual(help_text(Path(sys.executable), ["-c", script]), "10000\n")
        self.assertRaisesRegex(RuntimeError, "failed", help_text, Path(sys.executable), ["-c", "exit(127)"])


class Settings(unittest.TestCase):
    def test_shows_default_zoo_key_and_choices(self):
        setting = {"name": "a.bytes", "default": "2097152", "zoo_cfg": "size", "meaning": "Text.", "choices": []}
        self.assertEqual(entry(setting), '`a.bytes="2MiB"` (`size`): Text.')
        self.assertIn("`a.bytes=1048575`", entry(setting | {"default": "1048575"}))
        self.assertIn("`replica.id`", entry(setting | {"name": "replica.id"}))
        self.assertIn("Text. Values: `x`, `y`.", entry(setting | {"choices": ["x", "y"]}))


class Metrics(unittest.TestCase):
    def test_keeps_label_names_but_no_values(self):
        self.assertEqual(parse_metrics(metric("a", '{use="x",le="5"} 7')), {"a": "`a{use}` (gauge): Text."})

    def test_refuses_a_metric_without_a_description(self):
        self.assertRaisesRegex(ValueError, "no description", parse_metrics, metric("a").replace("Text", ""))

    def test_says_which_process_has_a_metric(self):
        text = metrics_page(metric("a") + metric("b"), metric("a"), {"x": metric("c"), "y": metric("c") + metric("d")})
        self.assertEqual(re.findall(r"### (.*)\n\n- `(\w)", text), [
            ("ZooKeeper-compatible metrics", "a"), ("Master only", "b"), ("All services", "c"), ("y", "d")])

    def test_the_page_has_every_metric_that_the_sources_name(self):
        """This fails if scraping.py does not start a service or enable a feature that has metrics."""
        listed = set(re.findall(r"^- `(\w+)", (ROOT / "docs/reference/metrics.md").read_text(), re.M))
        declaration = r'(?:\b(?:gauge|counter|times)\(|\.figures = \{\{|\badd\((?:gauge|counter),)\s*"(\w+)"'
        names = {name for folder in ("server", "services", "process", "admin")
                 for path in (ROOT / "src" / folder).rglob("*.cc") if not path.stem.endswith("_test")
                 for name in re.findall(declaration, path.read_text())}
        self.assertGreater(len(names), 50)
        self.assertEqual([n for n in names if not listed & {n, f"conclave_{n}", f"conclave_{n}_total"}], [])


class Pages(unittest.TestCase):
    def test_escapes_markdown_outside_code(self):
        self.assertEqual(escaped("`* --a` * <b> --dry-run a_b"), "`* --a` \\* &lt;b> `--dry-run` a_b")

    def test_links_to_pages_of_the_manual(self):
        self.assertEqual(linked("See docs/operate/cells.md."), "See [operate/cells.md](../operate/cells.md).")

    def test_wrapping_does_not_start_a_list(self):
        for marker in ("-", "1.", "#"):
            self.assertIn(f"\ny {marker} z", paragraph(f"{'x' * 118} y {marker} z"))

    def test_check_reports_an_outdated_page_and_does_not_change_it(self):
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        output = self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.assertEqual(update(root, {"a.md": "old\n"}, check=True), 1)
        self.assertEqual(update(root, {"a.md": "old\n"}, check=False), 0)
        self.assertEqual(update(root, {"a.md": "new\n"}, check=True), 1)
        self.assertEqual(update(root, {"a.md": "old\n"}, check=True), 0)
        self.assertIn("-old\n+new\na.md is out of date: run ./dev docs --reference", output.getvalue())

    def test_reports_a_missing_build(self):
        with tempfile.TemporaryDirectory() as empty, contextlib.redirect_stderr(io.StringIO()):
            self.assertEqual(main([empty]), 2)


if __name__ == "__main__":
    unittest.main()
