"""The directory for downloads that all clones share, including the servers that `./dev setup` unpacks."""
import fcntl
import os
import pathlib
import platform
import shutil
from collections.abc import Callable

VARIABLE = "CONCLAVE_TEST_CACHE"


def default_directory() -> pathlib.Path:
    """tools/dev/setup.sh has the same rule, and the reason for it."""
    parent = "/var/cache" if os.geteuid() == 0 else os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache"
    return pathlib.Path(parent, "conclave-tests")


CACHE = pathlib.Path(os.environ.get(VARIABLE) or default_directory()).resolve()
CODENAME = platform.freedesktop_os_release().get("VERSION_CODENAME", "")
SERVERS = CACHE / "servers" / CODENAME


def put_servers_on_path() -> None:
    """This process and its children prefer the unpacked servers to those of the machine."""
    postgres = "usr/lib/postgresql/*/bin"
    folders = [*SERVERS.glob(postgres), SERVERS / "usr/bin", SERVERS / "usr/sbin", *os.get_exec_path(), "/usr/sbin",
               *sorted(pathlib.Path("/").glob(postgres), reverse=True)]
    os.environ["PATH"] = os.pathsep.join(dict.fromkeys(map(str, folders)))
    os.environ[VARIABLE] = str(CACHE)  # A child may have another home directory, or be root in a user namespace.


def package_file(pattern: str) -> pathlib.Path:
    """Finds a file or directory of a server's package, unpacked or else installed. The pattern is relative to /."""
    for root in (SERVERS, pathlib.Path("/")):
        for found in root.glob(pattern):
            return found
    raise FileNotFoundError(f"{pattern} is neither in {SERVERS} nor installed: run ./dev setup")


def cached(name: str, fill: Callable[[pathlib.Path], None]) -> pathlib.Path:
    """Returns a directory of the cache. One process fills it, others wait, and it appears only when it is complete."""
    folder = CACHE / name
    if not folder.exists():
        folder.parent.mkdir(parents=True, exist_ok=True)
        with open(f"{folder}.lock", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if not folder.exists():
                partial = pathlib.Path(f"{folder}.partial")
                shutil.rmtree(partial, ignore_errors=True)
                partial.mkdir()
                fill(partial)
                partial.rename(folder)
    return folder
