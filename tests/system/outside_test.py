#!/usr/bin/python3
"""What a project outside gets of the client: by find_package from an installed tree, by CMake's FetchContent, by pip
from a git URL or a wheel, and as a Go module. Each way ends with the first example running at a real cell.

    outside_test.py [--only NAME]

Prints the cases and `N passed, M failed`.
"""
import contextlib
import functools
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import sys
from typing import Callable, Dict, Iterator

from harness.cases import expect, options, run_cases
from harness.cell import ROOT, Cell, free_base_port, free_ports
from harness.children import child
from harness.installed import EXAMPLES, Installed
from harness.lock_commands import Commands
from harness.program import Program

PYTHON = "/usr/bin/python3"  # Debian's own, for which grpcio is installed

VERIFY = """#include <conclave/wire/chubby/sequencer.h>
int main() { return conclave::SequencerVerifier().accept("", "/") ? 1 : 0; }
"""
TLS = """#include <conclave/client/blocking/client.h>
#include <conclave/client/blocking/tls/encryption.h>
int main() {
  const auto tls = conclave::blocking::make_encryption({.authorities = "nowhere.pem"});
  return !tls && tls.error().message.starts_with("nowhere.pem cannot be read") ? 0 : 1;
}
"""
FLOW = """#include <conclave/client/blocking/flow/flow.h>
struct Nothing : conclave::flow::Process {
  void receive(const conclave::flow::Message&, conclave::flow::Context&) override {}
  conclave::Bytes save() override { return {}; }
  void load(conclave::BytesView) override {}
};
int main() {
  const auto client = conclave::blocking::Client::create("localhost:1");
  Nothing nothing;
  const auto ended = conclave::flow::run(**client, "words", "count", nothing, {.directory = "."});
  return !ended && ended.error().message.contains("/flows/NAME") ? 0 : 1;
}
"""
PARTS = """#include <conclave/client/blocking/tls/encryption.h>
#include <conclave/client/blocking/txn/mariadb/mariadb.h>
#include <conclave/client/blocking/txn/postgres/postgres.h>
int main() {
  const auto tls = conclave::blocking::make_encryption({.authorities = "nowhere.pem"});
  const auto mariadb = conclave::txn::mariadb("hots=a");
  const auto name = conclave::txn::postgres("host=/nowhere")->name();
  return !tls && !mariadb && !name && name.error().message.contains("/nowhere") ? 0 : 1;
}
"""
# Each statement but the last two loses something in silence unless the compiler speaks of it.
DROPPED = """#include <conclave/client/blocking/locks.h>
#include <conclave/client/blocking/on_loop.h>
#include <conclave/client/blocking/txn/transaction.h>
#include <conclave/client/recipes/presence.h>
#include <conclave/wire/chubby/sequencer.h>
using namespace conclave;
void drop(blocking::Client& client, blocking::Handle& handle, blocking::Lock& lock, SequencerVerifier& verifier) {
  blocking::Client::create("a:1");
  blocking::Lock::acquire(client, "/x");
  blocking::Locks::acquire(client, {{"/x"}, {"/y"}});
  blocking::OnLoop<chubby::Presence>(client, "/members");
  txn::Transaction{client};
  client.open("/x");
  client.start<bool>([](chubby::LockService& service, auto done) { service.check_sequencer("", std::move(done)); });
  handle.set_contents("lost");
  handle.acquire(chubby::LockMode::exclusive);
  lock.release();
  verifier.accept("", "/x");
  handle.poison();
  client.restart();
}
"""
FOUND = """cmake_minimum_required(VERSION 4.4)
project(headers CXX)
find_package(conclave REQUIRED COMPONENTS sequencer)
if(TARGET conclave::client)
  message(FATAL_ERROR "the client was not asked for")
endif()
add_executable(verify verify.cc)
target_link_libraries(verify conclave::sequencer)
set_target_properties(verify PROPERTIES CXX_STANDARD 17 CXX_EXTENSIONS OFF)
find_package(conclave REQUIRED COMPONENTS client)
add_executable(every all.cc)
target_link_libraries(every conclave::client)
find_package(conclave REQUIRED COMPONENTS group flow tls txn_postgres txn_mariadb)
add_executable(parts parts.cc)
target_link_libraries(parts conclave::client conclave::tls conclave::txn_postgres conclave::txn_mariadb)
"""
# A project with a standard, warnings and targets of its own, on a machine without what servers and tests need.
FETCHED = """cmake_minimum_required(VERSION 4.4)
project(service CXX)
set(CMAKE_CXX_STANDARD 17)
add_compile_options(-Wall -Wextra -Wconversion -Wshadow -Wold-style-cast -Werror)
foreach(package GTest absl gRPC CLI11)
  set(CMAKE_DISABLE_FIND_PACKAGE_${package} ON)
endforeach()
enable_testing()
include(FetchContent)
FetchContent_Declare(conclave GIT_REPOSITORY @URL@ GIT_TAG main)
FetchContent_MakeAvailable(conclave)
add_library(base INTERFACE)
add_executable(lock lock.cc)
target_link_libraries(lock PRIVATE conclave::client base)
add_executable(verify verify.cc)
target_link_libraries(verify PRIVATE conclave::sequencer)
add_executable(tls tls.cc)
target_link_libraries(tls PRIVATE conclave::tls)
add_executable(flow flow.cc)
target_link_libraries(flow PRIVATE conclave::flow)
get_property(targets DIRECTORY ${conclave_SOURCE_DIR} PROPERTY BUILDSYSTEM_TARGETS)
message(STATUS "theirs: ${targets}; our flags: ${CMAKE_CXX_FLAGS}, standard ${CMAKE_CXX_STANDARD}")
"""

UNREACHABLE = """import conclave, sys
try:
    conclave.Session(sys.argv[1], timeout_s=2)
except conclave.CallError as error:
    print(error)
"""


@contextlib.contextmanager
def nobody() -> Iterator[str]:
    """An address at which nobody listens, nor will."""
    with socket.socket() as taken:
        taken.bind(("127.0.0.1", 0))
        yield f"127.0.0.1:{taken.getsockname()[1]}"


def repository(folder: pathlib.Path) -> str:
    """The URL of a repository with one commit: this tree as it is now."""
    git = ["git", "--git-dir", str(folder / ".git"), "--work-tree", str(ROOT), "-c", "core.compression=0",
           "-c", "user.name=test", "-c", "user.email=test@localhost"]
    subprocess.run(["git", "init", "--quiet", "--initial-branch=main", folder], check=True)
    subprocess.run([*git, "add", "--all"], check=True)
    subprocess.run([*git, "commit", "--quiet", "--message", "now"], check=True)
    return f"file://{folder}"


class Outside(Installed):
    """A folder outside of the tree, with a repository to fetch from."""

    def __init__(self) -> None:
        super().__init__()
        self.url = repository(self.directory / "repository")

    def project(self, name: str, files: Dict[str, str]) -> pathlib.Path:
        folder = self.directory / name
        folder.mkdir()
        for file, text in files.items():
            (folder / file).write_text(text)
        return folder


# ---- cases


def found(cell: Cell, outside: Outside) -> None:
    """What is installed suffices: all headers together, the verifier alone in C++17, and each component by itself."""
    outside.install()
    include = outside.prefix / "include"
    names = sorted(p.relative_to(include).as_posix() for p in include.rglob("*.h"))
    expect("conclave/client/blocking/lock.h" in names, f"headers: {names}")
    for name in names:
        expect("pb.h" not in (include / name).read_text(), f"{name} shows protobuf")
    every = "".join(f"#include <{name}>\n" for name in names)
    every += "int main() { return conclave::blocking::parse_servers(\"a:1\") ? 0 : 1; }\n"
    project = outside.project("headers", {"CMakeLists.txt": FOUND, "verify.cc": VERIFY, "all.cc": every,
                                          "parts.cc": PARTS})
    folder = outside.build(project, "-DCMAKE_CXX_FLAGS=-Wall -Wextra -Werror")
    outside.run(folder / "every")
    outside.run(folder / "verify")
    outside.run(folder / "parts")
    for program, needless in (("verify", "protobuf|fmt"), ("every", "ssl|crypto|libpq|mariadb")):
        links = subprocess.run(["ldd", folder / program], capture_output=True, text=True, check=True).stdout
        expect(not re.search(needless, links), f"what {program} links: {links}")
    version = outside.run(outside.prefix / "bin" / "conclave", "--version")
    expect(re.search(r"\d+\.\d+\.\d+", version), f"the installed program: {version}")
    speaks_of_what_is_dropped(outside, include)
    names_what_is_missing(folder, "OpenSSL", "OpenSSL (libssl-dev)")
    names_what_is_missing(folder, "fmt", "fmt (libfmt-dev)")


def speaks_of_what_is_dropped(outside: Outside, include: pathlib.Path) -> None:
    source = outside.project("dropped", {"dropped.cc": DROPPED}) / "dropped.cc"
    launcher = ["ccache"] if shutil.which("ccache") else []  # It repeats the warnings too.
    said = outside.run("env", "-C", source.parent, *launcher, "g++", "-std=c++23", "-fsyntax-only", f"-I{include}",
                       f"-I{include}/conclave", "-c", source)
    statements = [number for number, line in enumerate(DROPPED.splitlines(), 1) if line.startswith("  ")][:-2]
    silent = [number for number in statements if f"dropped.cc:{number}:" not in said]
    expect(not silent, f"nothing is said of lines {silent}: {said}")
    expect("the lock is held only as long as the returned object lives" in said, said)


def names_what_is_missing(folder: pathlib.Path, package: str, words: str) -> None:
    command = ["cmake", f"-DCMAKE_DISABLE_FIND_PACKAGE_{package}=ON", str(folder)]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    expect(done.returncode and words in " ".join(done.stderr.split()), f"without {package}: {done.stderr}")


def fetched(cell: Cell, outside: Outside) -> None:
    """FetchContent brings the client and the sequencer, and nothing else."""
    examples = ROOT / "examples/recipes"
    files = {name: (examples / name).read_text() for name in ("lock.cc", "example.h")}
    files |= {"CMakeLists.txt": FETCHED.replace("@URL@", outside.url), "verify.cc": VERIFY, "tls.cc": TLS,
              "flow.cc": FLOW}
    folder = outside.build(outside.project("service", files))
    configured = outside.run("cmake", folder)
    theirs = ("theirs: conclave_sequencer;conclave_client;conclave_txn;conclave_txn_postgres;conclave_txn_mariadb;"
              "conclave_tls;conclave_group;conclave_flow; our flags: , standard 17")
    expect(theirs in configured, configured)
    outside.run(folder / "verify")
    outside.run(folder / "tls")
    outside.run(folder / "flow")
    zookeeper = f"127.0.0.1:{cell.replicas[1].client_port}"
    with nobody() as no, Program([folder / "lock", no], os.environ) as one, \
            Program([folder / "lock", zookeeper], os.environ) as two:
        with Program([folder / "lock", cell.chubby_hosts()], os.environ) as program:
            lines = [program.line(60) for _ in EXAMPLES["lock"]]
            expect(lines == EXAMPLES["lock"] and program.code() == 0, f"{lines} {program.error_text()}")
        expect("No tests were found" in outside.run("ctest", "--test-dir", folder), "tests that are not ours")
        outside.run("cmake", "--install", folder, "--prefix", outside.directory / "nothing")
        expect(not (outside.directory / "nothing").exists(), "something was installed that nobody asked for")
        names_what_is_missing(folder, "fmt", "fmt (libfmt-dev)")
        # Within seconds a program says that nobody is there, or somebody else.
        for program, address, why in ((one, no, "refused"), (two, zookeeper, "is this the port of the lock")):
            said = program.line(15)
            expect(said and address in said and why in said, f"{address}: {said} {program.error_text()}")


def python(cell: Cell, outside: Outside) -> None:
    """pip makes a package from the repository, and from what the package's own archive holds."""
    venv = outside.directory / "venv"
    outside.run(PYTHON, "-m", "venv", "--system-site-packages", "--without-pip", venv)
    pip = [venv / "bin/python", "-m", "pip", "--disable-pip-version-check"]
    offline = ["--no-build-isolation", "--no-index"]  # Debian's packages are what it is made with
    outside.run(*pip, "install", *offline, f"git+{outside.url}#subdirectory=clients/python")
    shown = outside.run(*pip, "show", "--files", "conclave")
    for part in (r"Version: \d+\.\d+\.\d+", "License: Apache-2.0", "Requires: grpcio, protobuf", "py.typed",
                 "dist-info/(licenses/)?LICENSE"):
        expect(re.search(part, shown), f"{part}: {shown}")

    archives = outside.directory / "archives"
    make = "import os, sys, setuptools.build_meta as b; os.chdir(sys.argv[1]); b.build_sdist(sys.argv[2])"
    outside.run(PYTHON, "-c", make, ROOT / "clients/python", archives)
    archive, = archives.iterdir()
    outside.run(*pip, "install", *offline, "--force-reinstall", "--no-deps", archive)

    good, wrong = (f"127.0.0.1:{port}" for port in free_ports(2))
    gateway = [cell.binary.parent / "conclave-gateway", "--listen"]
    with nobody() as address, Program([*gateway, wrong, "--servers", address, "--grace", "500"], os.environ):
        said = outside.run(venv / "bin/python", "-c", UNREACHABLE, wrong)
        expect("CELL_UNREACHABLE" in said and address in said, said)
    elect = [venv / "bin/python", "-u", ROOT / "examples/python/elect.py", good, "/python-leader", "me"]
    with Program([*gateway, good, "--servers", cell.chubby_hosts()], os.environ), Program(elect, os.environ) as program:
        program.until("^leader me token=")
        program.process.terminate()
        expect(program.code() == 0, program.error_text())
    expect(Commands(cell).good("cat", "/python-leader") == "me", "the leader's name")


def quick_start(cell: Cell, outside: Outside) -> None:
    """The examples in Python and Go need no process besides `conclave dev`, and take turns in one election."""
    clone, pip = outside.directory / "clone", [PYTHON, "-m", "pip", "--disable-pip-version-check"]
    offline = ["--no-build-isolation", "--no-index", "--no-deps"]
    outside.run("git", "clone", "--quiet", outside.url, clone)
    outside.run(*pip, "wheel", *offline, "--wheel-dir", clone / "wheels", clone / "clients/python")
    pythons = []
    for number, source in enumerate([*clone.glob("wheels/*.whl"), f"git+{outside.url}#subdirectory=clients/python"]):
        outside.run(*pip, "install", *offline, "--target", site := outside.directory / f"site-{number}", source)
        (site / "grpc.py").write_text("raise ImportError('the examples must not need gRPC')")
        pythons.append(["env", f"PYTHONPATH={site}", PYTHON])

    examples, module = clone / "examples", outside.directory / "module"
    shutil.copytree(examples / "go", module, ignore=shutil.ignore_patterns("go.*"))
    typed = "".join(re.findall(r"```sh\n(.*?)```", (ROOT / "docs/develop/go.md").read_text(), re.DOTALL))
    outside.run("env", "GOPROXY=off", "GOFLAGS=-trimpath", "sh", "-ec", 'cd "$0"; go mod init example.com/app\n' +
                typed.replace("../conclave", "../clone").replace("go mod tidy", "") + "go build -o bin/ ./...", module)

    port = free_base_port()
    environment = os.environ | {"CONCLAVE_SERVERS": f"127.0.0.1:{port + 9}"}
    with Program(child([cell.binary, "dev", "--data", outside.directory / "cell", "--base-port", port]), {}) as dev:
        dev.until("is master")
        for recipes in [*pythons[0], examples / "python/recipes.py"], [module / "bin/recipes"]:
            said = subprocess.check_output(recipes, env=environment, text=True)
            expect(said.endswith("part 2 done\nreading\nconfig: \nconfig: workers=4\n"), said)
            subprocess.run([cell.binary, "rm", "/svc/config"], env=environment, check=True)
        for number, leader in enumerate([[*pythons[1], examples / "python/leader.py"], [module / "bin/leader"],
                                         [*pythons[0], examples / "python/leader_asyncio.py"]]):
            with Program([*leader, "me"], environment) as program:
                program.until(r"^token \d+ config")
                subprocess.run([cell.binary, "put", "/app/config", f"v{number}"], env=environment, check=True)
                program.until(f"config v{number}$")
                program.process.send_signal(signal.SIGINT)
                program.code()
        dev.process.terminate()
        dev.code()


CASES: Dict[str, Callable[[Cell, Outside], None]] = {"found": found, "fetched": fetched, "python": python,
                                                     "quick_start": quick_start}


def main() -> int:
    arguments = options(CASES, __doc__).parse_args()
    with contextlib.closing(Outside()) as outside, Cell() as cell:
        cell.start()
        cell.wait_serving()
        cases = {name: functools.partial(case, cell, outside) for name, case in CASES.items()}
        return run_cases(cases, arguments.only, cell.evidence)


if __name__ == "__main__":
    sys.exit(main())
