"""Describes the compilation units of a build: their compiler options, and which files of the project they read."""

import functools
import json
import re
import shlex
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

INCLUDE = re.compile(r'^\s*#\s*include\s*["<]([^">]+)[">]', re.MULTILINE)
# These options decide what the code means, and what the compiler warns about.
KEPT = re.compile(r"-[DUI]|-isystem|-std=|-W(?!error)|-O")


@dataclass(frozen=True)
class Unit:
    path: Path
    options: tuple[str, ...]
    files: frozenset[Path]  # The unit itself, and all that it includes from the source tree and the build directory.


class Build:
    def __init__(self, root: Path, directory: Path) -> None:
        self.root, self.directory = root, directory
        # Examples include <conclave/...>, which `outside` provides.
        self.searched = (root / "src", directory / "generated", directory / "outside")
        self.includes = functools.cache(self.read_includes)

    def read_includes(self, file: Path) -> list[Path]:
        names = INCLUDE.findall(file.read_text(encoding="utf-8", errors="replace"))
        places = (folder / name for name in names for folder in (file.parent, *self.searched))
        return [place.resolve() for place in places if place.is_file()]

    def unit(self, path: Path, options: Iterable[str]) -> Unit:
        files, pending = {path}, [path]
        while pending:
            found = set(self.includes(pending.pop())) - files
            files |= found
            pending += found
        return Unit(path, tuple(options), frozenset(files))

    def units(self) -> list[Unit]:
        """Leaves out generated code, and the second compilation of the units with planted bugs."""
        found: dict[Path, Unit] = {}
        for entry in json.loads((self.directory / "compile_commands.json").read_text(encoding="utf-8")):
            path = Path(entry["file"])
            is_generated = path.is_relative_to(self.directory) and path.parent.name != "united"
            if not is_generated and path not in found and "-DCONCLAVE_PLANTS" not in entry["command"]:
                words = shlex.split(entry["command"].replace(" -isystem ", " -isystem"))
                found[path] = self.unit(path, filter(KEPT.match, words))
        return list(found.values())

    def covering(self, wanted: Iterable[Path]) -> list[Unit]:
        """Returns units that together read all wanted files. A file that no unit reads becomes a unit itself."""
        units = sorted(self.units(), key=lambda unit: (len(unit.files), unit.path))
        alone = ["-xc++", "-std=c++23", "-Wno-pragma-once-outside-header", *(f"-I{folder}" for folder in self.searched)]
        alone += sorted({option for unit in units for option in unit.options if option.startswith("-isystem")})
        chosen: list[Unit] = []
        covered: set[Path] = set()
        for file in sorted(wanted, key=lambda file: (file.suffix == ".h", file)):
            if file not in covered:
                readers = [unit for unit in units if file in unit.files]
                chosen.append(readers[0] if readers else self.unit(file, alone))
                covered |= chosen[-1].files
        return chosen
