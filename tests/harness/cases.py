"""The cases of a test program: how they are chosen and run, and what is shown when one fails.

    CASES = {"files": files, "locks": locks}

    if __name__ == "__main__":
        sys.exit(run_chosen(CASES, __doc__))

Where all cases share a cell, `options` reads the command line before the cell starts, and `run_cases` runs beside it.
"""
import argparse
import logging
import os
import time
import traceback
from collections.abc import Callable, Container, Iterable, Mapping

Cases = Mapping[str, Callable[[], str | None]]  # a case may return what it measured


class Failed(Exception):
    """A case did not see what it should. The text says what it saw."""


class Skipped(Exception):
    """A case cannot run on this system. The text says why."""


def may_skip() -> bool:
    """CI has everything that the tests need, so there a skipped test is a failure."""
    return not os.environ.get("CONCLAVE_NO_SKIPS")


def closing_line(passed: int, failed: int, skipped: int) -> str:
    return f"{passed} passed, {failed} failed{f', {skipped} skipped' if skipped else ''}"


def expect(condition: object, what: str | Callable[[], str]) -> None:
    if not condition:
        raise Failed(what() if callable(what) else what)


def options(names: Iterable[str], doc: str | None, long: Container[str] = ()) -> argparse.ArgumentParser:
    """The parser of a test program with these cases: it knows `--only` and `--list`. `doc` is its help.

    `long` names the cases that the program runs only on request. pytest collects the others.
    """
    known = list(names)

    class ListCases(argparse.Action):
        def __call__(self, parser: argparse.ArgumentParser, *_: object) -> None:
            print("\n".join(name for name in known if name not in long))
            parser.exit()

    def part(text: str) -> str:
        if not any(text in name for name in known):
            raise argparse.ArgumentTypeError(f"no case is called {text}; there are {', '.join(known)}")
        return text

    parser = argparse.ArgumentParser(description=doc, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", metavar="NAME", type=part, action="append",
                        help="the case of this name, or those that contain it; may be repeated")
    parser.add_argument("--list", action=ListCases, nargs=0, help="print the cases that run by default, and exit")
    return parser


def run_cases(cases: Cases, only: list[str] | None = None, evidence: Callable[[], str] = str) -> int:
    """Prints how each case went, how long it took, and `N passed, M failed`. Returns the exit code.

    `evidence`: what to print after a case that failed, such as `Ensemble.evidence` of a cell that all cases share. A
    cell of the case's own tells it by itself when an exception leaves its `with` block.
    """
    logging.getLogger("kazoo").addHandler(logging.NullHandler())  # some of its connections are meant to fail
    chosen = [name for name in cases
              if not only or any(text == name if text in cases else text in name for text in only)]
    failed = skipped = 0
    for name in chosen:
        began = time.monotonic()
        try:
            found = cases[name]()
            print(f"ok      {name} ({time.monotonic() - began:.1f} s){f': {found}' if found else ''}", flush=True)
        except Exception as error:  # whatever it was, the case has failed
            if isinstance(error, Skipped) and may_skip():
                skipped += 1
                print(f"skipped {name}: {error}", flush=True)
                continue
            failed += 1
            print(f"FAILED  {name} ({time.monotonic() - began:.1f} s): {type(error).__name__}: {error}\n"
                  f"{''.join(traceback.format_tb(error.__traceback__)[1:])}{evidence()}", flush=True)
    print(closing_line(len(chosen) - failed - skipped, failed, skipped))
    return 1 if failed or not chosen else 0


def run_chosen(cases: Cases, doc: str | None) -> int:
    """As the command line asks for; `doc` is its help."""
    return run_cases(cases, options(cases, doc).parse_args().only)
