"""Reads every type of request that a replica serves from the tables in its source."""
import pathlib
import re

SOURCE = pathlib.Path(__file__).resolve().parents[3] / "src"


def entries(files: str, entry: str, begin: str = "", end: str = r"\Z") -> list[tuple[str, ...]]:
    """A table that has moved or changed its form is an error, so that it never counts as empty."""
    text = "".join(path.read_text() for path in sorted(SOURCE.glob(files)) if not path.stem.endswith("_test"))
    table = re.search(f"{begin}(.*?){end}", text, re.S)
    found = [match.groups() for match in re.finditer(entry, table[1], re.M)] if table else []
    if not found:
        raise LookupError(f"src/{files} has no entries of the form {entry}")
    return found


OPCODES = {name: int(number.replace("'", ""), 0) for name, number in
           entries("wire/zookeeper/protocol.h", r"^  (\w+)(?: = )?([^,\n]*),", "enum class OpCode", "};")}
ETCD_METHODS = {name: path for path, name in entries("wire/etcd/method_table.h", r'X\(\w+, "(/[\w.]+/(\w+))",')}
LOCK_METHODS = {name: int(number) for name, number in
                entries("wire/chubby/chubby.proto", r"^ +\w+ (\w+) = (\d+);", r"message Call \{.*?oneof body", r"\}")}
WORDS = [name for name, in entries("frontend/zookeeper/four_letter/four_letter_words.cc", r'\{"(\w+)",',
                                   r"kWords\[\]", r"\n\};")]
ROUTES = sorted({*(f"{method} {path}" for method, path in entries("server/**/*.cc", r'\{"([A-Z]+)",\s+"(/[^"]*)"')),
                 *(f"GET {path}" for path, in entries("server/http/monitoring.cc", r'"(/[\w/]*\w|/)"')),
                 *(f"GET /commands/{name}" for name, in
                   entries("server/http/commands.cc", r'\{"(\w+)",', r"kCommands\[\]", r"\n\};"))})
ETCD_ROUTES = [f"GET {path}" for path, in [*entries("frontend/etcd/calls/pages.cc", r'= "(/[\w/]+)"'),
                                           *entries("wire/etcd/*.h", r'Path = "(/[^"]+)"')]]

TYPES = {"zookeeper": set(OPCODES), "etcd": set(ETCD_METHODS), "locks": set(LOCK_METHODS), "word": set(WORDS),
         "http": set(ROUTES), "etcd-http": set(ETCD_ROUTES)}
