"""The command-line arguments that `run` and `jobs` share."""
import argparse
import math
import os
import pathlib
import tempfile
import time
from collections.abc import Callable

from harness.cell import ROOT
from harness.network import Unavailable

ENGINES = ["paxos", "raft", "zab"]


def some_of(known: list[str], or_none: bool = False) -> Callable[[str], list[str]]:
    def parse(text: str) -> list[str]:
        names = [] if text == "none" and or_none else [name.strip().lower() for name in text.split(",")]
        if unknown := [name for name in names if name not in known]:
            raise argparse.ArgumentTypeError(f"'{unknown[0]}' is not one of {', '.join(known)}")
        return list(dict.fromkeys(names))

    return parse


def positive(text: str) -> float:
    try:
        if 0 < float(text) < math.inf:
            return float(text)
    except ValueError:
        pass
    raise argparse.ArgumentTypeError(f"'{text}' is not a number above 0")


def program(path: pathlib.Path) -> pathlib.Path:
    if not (path.is_file() and os.access(path, os.X_OK)):
        raise Unavailable(f"there is no program {path}: run ./dev build")
    return path.resolve()


def output_directory(named: pathlib.Path | None) -> pathlib.Path:
    if named is None:
        (ROOT / "build" / "consistency").mkdir(parents=True, exist_ok=True)
        return pathlib.Path(tempfile.mkdtemp(prefix=time.strftime("%Y-%m-%d-%H%M-"), dir=ROOT / "build/consistency"))
    try:
        named.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        raise Unavailable(f"--out {named}: {error.strerror}") from None
    if any(named.iterdir()):
        raise Unavailable(f"--out {named}: it is not empty")
    return named.resolve()
