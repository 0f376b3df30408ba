"""Presents the cases of the system test programs to pytest. tests/system/README.md describes the commands.

The programs are never imported, because they enter namespaces, change resource limits and share servers between their
cases. Collection runs `PROGRAM --list`. The first selected case of a program then runs the program once for all
selected cases, and each case reports its part of the output.
"""
import contextlib
import fcntl
import os
import re
import shlex
import signal
import subprocess
import tempfile
from collections.abc import Generator, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from harness import timing
from harness.cases import closing_line, may_skip
from harness.needs import lacks
from system.schedule import DEFAULT, FULL, LATENCY, QUICK, RUNS, TIERS, WITHOUT_CASES, Run

TESTS = Path(__file__).resolve().parent
FOLDERS = (TESTS / "system", TESTS / "page")
LOGS = TESTS.parent / "build" / "pytest"
PYTHON = os.environ.get("PYTHON", "/usr/bin/python3")
COUNTS = re.compile(r"^(\d+) passed, (\d+) failed(?:, \d+ skipped)?$", re.MULTILINE)
WHOLE_PROGRAM = "all"  # This is the name of the only case of a program that does not list its cases.
LIST_TIMEOUT_S = 60 * timing.SLOWDOWN
LISTS = pytest.StashKey[str]()  # The workers share the output of --list through this directory.
CLEANUP_TIMEOUT_S = 3  # After Ctrl-C, xdist gives a worker five seconds to exit.
# This prefix kills the program's process group at the end of standard input, and so however pytest exits. A signal
# handler cannot do that, because xdist may run a worker outside its main thread.
WATCHDOG = ("sh", "-c", 'exec 3<&0 </dev/null; ({ read -r _ <&3; kill -KILL 0; } &); exec "$@" 3<&-', "sh")


@dataclass
class Result:
    verdict: str  # It is "ok", "FAILED" or "skipped", as cases.py prints it.
    text: str = ""
    seconds: float | None = None


def program_name(path: Path) -> str:
    return path.name.removesuffix("_test.py")


def execute(command: list[str], log: Path, timeout_s: float, **variables: str) -> tuple[str, str]:
    """Runs a program, then kills its process group. Returns its output, and how it ended unless it exited with 0."""
    log.parent.mkdir(parents=True, exist_ok=True)
    log.unlink(missing_ok=True)  # Another pytest process may still be using the old file.
    environment = os.environ | {name: value for name, value in variables.items() if value}
    with (log.open("x+", errors="replace") as output,
          subprocess.Popen([*WATCHDOG, PYTHON, "-u", *command], stdin=subprocess.PIPE, stdout=output, stderr=output,
                           env=environment, start_new_session=True) as process):
        try:
            code = process.wait(timeout_s)
            ending = f"was killed by signal {-code}" if code < 0 else f"exited with status {code}" if code else ""
        except subprocess.TimeoutExpired:
            ending = f"timed out after {timeout_s} s"
        except KeyboardInterrupt:
            with contextlib.suppress(ProcessLookupError, subprocess.TimeoutExpired):
                os.killpg(process.pid, signal.SIGINT)
                process.wait(CLEANUP_TIMEOUT_S)
            raise
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
        output.seek(0)
        return output.read(), ending


def parse_results(names: list[str], output: str, ending: str) -> dict[str, Result]:
    """Returns a result for each name. If anything went wrong in the program, at least one of them is a failure."""
    closing = COUNTS.findall(output)
    passed, failed = map(int, closing[-1]) if closing else (0, 0)
    problem = f"The program {ending or 'exited with status 0'}"
    if names == [WHOLE_PROGRAM]:
        if ending or failed or not passed:
            return {WHOLE_PROGRAM: Result("FAILED", f"{problem}.\n{output}")}
        return {WHOLE_PROGRAM: Result("ok")}

    # The pattern is not anchored, because another thread of the program may have left its line unfinished.
    choices = "|".join(map(re.escape, sorted(names, key=len, reverse=True)))
    lines = list(re.finditer(rf"(ok {{6}}|FAILED  |skipped )({choices})(?: \((\d+\.\d) s\)|: )(?:: )?", output))
    ends = [line.start() for line in lines[1:]] + [len(output)]
    results = {line[2]: Result(line[1].strip(), output[line.end():end], float(line[3] or 0))
               for line, end in zip(lines, ends)}
    verdicts = [result.verdict for result in results.values()]
    if missing := [name for name in names if name not in results]:
        results |= {name: Result("FAILED", f"{problem} before it reported this case.") for name in missing}
        results[missing[0]].text += f"\n{output}"
    elif not closing or (passed, failed) != (verdicts.count("ok"), verdicts.count("FAILED")):
        results[names[-1]] = Result("FAILED", f"{problem}, and its totals do not match the listed cases.\n{output}")
    elif ending and not failed:
        results[names[-1]] = Result("FAILED", f"{problem} after its last case.\n{output}")
    return results


class Invocation:
    """Runs one program with one entry of schedule.py, and keeps the results for its cases."""

    def __init__(self, path: Path, run: Run, listed: list[str]) -> None:
        self.path, self.run, self.listed = path, run, listed
        self.results: dict[str, Result] = {}

    def result(self, case: "Case") -> Result:
        if self.results:
            return self.results[case.name]
        selected = {item.name for item in case.session.items if isinstance(item, Case) and item.invocation is self}
        names = [name for name in self.listed if name in selected]
        if reason := lacks(program_name(self.path), self.run.label):
            self.results = dict.fromkeys(names, Result("skipped" if may_skip() else "FAILED", reason))
        else:
            command = [str(self.path), *shlex.split(self.run.arguments)]
            if names != self.listed:
                command += [f"--only={name}" for name in names]
            log = LOGS / self.run.tier / self.run.group / self.path.resolve().relative_to(TESTS).with_suffix(".log")
            output, ending = execute(command, log, self.run.timeout_s * timing.SLOWDOWN,
                                     CONCLAVE_ENGINE=self.run.engine,
                                     CONCLAVE_LATENCY="1" if self.run.tier == LATENCY else "0",
                                     CONCLAVE_NETWORK_THREADS="4" if self.run.threads else "")
            self.results = parse_results(names, output, ending)
            # The prefix keeps ./dev from reading these lines as the summary.
            case.add_report_section("call", "stdout", "".join(f"| {line}\n" for line in output.splitlines()))
        return self.results[case.name]


class Case(pytest.Item):
    def __init__(self, *, invocation: Invocation, **arguments: Any) -> None:
        super().__init__(**arguments)
        self.invocation = invocation

    def runtest(self) -> None:
        result = self.invocation.result(self)
        if result.verdict == "skipped":
            pytest.skip(result.text.partition("\n")[0])
        if result.verdict != "ok":
            pytest.fail(COUNTS.sub("", result.text).strip(), pytrace=False)

    def reportinfo(self) -> tuple[Path, int, str]:
        return self.path, 0, f"{self.name} ({self.parent.nodeid})"


class Group(pytest.Collector):
    """Holds the cases that run again: on another consensus engine, with latency limits, or with other arguments."""

    def collect(self) -> Iterator[Case]:
        return self.parent.cases(self, self.name)


class Program(pytest.File):
    def collect(self) -> Iterator[Case | Group]:
        self.runs = RUNS.get(program_name(self.path), DEFAULT)
        self.chosen = [run for run in self.runs if run.tier in (self.config.option.tier or (QUICK, FULL))]
        self.listed = self.list_once() if self.chosen else []
        yield from self.cases(self, "")
        for group in dict.fromkeys(run.group for run in self.chosen if run.group):
            yield Group.from_parent(self, name=group)

    def cases(self, parent: pytest.Collector, group: str) -> Iterator[Case]:
        taken = set()  # A program that could not list its cases has the same placeholder in each run.
        for run in self.chosen:
            if run.group == group:
                invocation = Invocation(self.path, run, self.listed)
                for name in self.names(run):
                    if name not in taken:
                        taken.add(name)
                        yield Case.from_parent(parent, name=name, invocation=invocation)

    def names(self, run: Run) -> list[str]:
        if self.listed == [WHOLE_PROGRAM]:
            return self.listed
        if unknown := [name for name in run.only if name not in self.listed]:
            raise self.CollectError(f"schedule.py selects the case '{unknown[0]}', which the program does not list.")
        named = {name for other in self.runs if other.group == run.group for name in other.only}
        return [name for name in self.listed if (name in run.only if run.only else name not in named)]

    def list_once(self) -> list[str]:
        """Every worker collects every program, but only the first one runs it with --list."""
        with Path(self.config.stash[LISTS], self.nodeid.replace("/", "-")).open("a+") as file:
            fcntl.flock(file, fcntl.LOCK_EX)
            file.seek(0)
            if not (names := file.read().splitlines()):
                names = self.list_cases()
                file.write("\n".join(names))
            return names

    def list_cases(self) -> list[str]:
        if program_name(self.path) in WITHOUT_CASES:
            return [WHOLE_PROGRAM]
        done = subprocess.run([PYTHON, self.path, "--list"], stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              timeout=LIST_TIMEOUT_S)
        if done.returncode == 0 and done.stdout.strip():
            return done.stdout.splitlines()
        if lacks(program_name(self.path)):
            return [WHOLE_PROGRAM]  # This case reports what is missing.
        raise self.CollectError(f"{self.path.name} --list did not list its cases (exit status {done.returncode}). "
                                f"See tests/system/README.md.\n{done.stdout}{done.stderr}")


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--tier", choices=TIERS, action="append",
                     help="collect this tier of the system tests; may be repeated (default: quick and full)")


def pytest_configure_node(node: Any) -> None:
    node.workerinput["lists"] = node.config.stash[LISTS]


def pytest_configure(config: pytest.Config) -> None:
    if config.option.numprocesses and LATENCY in (config.option.tier or ()):
        raise pytest.UsageError("--tier=latency needs an idle machine, and cannot be combined with -n")
    if config.option.numprocesses and config.option.dist != "loadscope":
        raise pytest.UsageError("-n requires the default --dist, because a program runs once for all its cases")
    if hasattr(config, "workerinput"):
        config.stash[LISTS] = config.workerinput["lists"]
        return
    lists = tempfile.TemporaryDirectory(prefix="conclave-lists-")
    config.add_cleanup(lists.cleanup)
    config.stash[LISTS] = lists.name
    for name, runs in RUNS.items():
        claims = [(run.group, case) for run in runs for case in run.only or [None]]
        if len(set(claims)) < len(claims):
            raise pytest.UsageError(f"tests/system/schedule.py runs a case of {name} twice: give one run a label")
        if runs and all(run.only for run in runs):
            raise pytest.UsageError(f"tests/system/schedule.py would miss a new case of {name}: add a run without only")
    found = {program_name(path) for folder in FOLDERS for path in [*folder.glob("*"), *folder.rglob("*_test.py")]
             if path.is_file()}
    if missing := sorted(RUNS.keys() - found):
        raise pytest.UsageError(f"tests/system/schedule.py names programs that do not exist: {', '.join(missing)}")


def pytest_pycollect_makemodule(module_path: Path, parent: pytest.Collector) -> Program | None:
    if module_path.name.endswith("_test.py") and any(map(module_path.resolve().is_relative_to, FOLDERS)):
        return Program.from_parent(parent, path=module_path)
    return None


def pytest_collect_file(file_path: Path, parent: pytest.Collector) -> Program | None:
    """Collects the programs that have no suffix, such as `failover`."""
    if file_path.name in RUNS and file_path.resolve().parent in FOLDERS:
        return Program.from_parent(parent, path=file_path)
    return None


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    if hasattr(config, "workerinput"):  # Long programs start first, so that the workers finish at about the same time.
        items.sort(key=lambda item: -item.invocation.run.timeout_s if isinstance(item, Case) else 0)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_makereport(item: pytest.Item, call: pytest.CallInfo) -> None:
    """Reports the duration that the program measured. Otherwise the first case would get that of all cases."""
    result = item.invocation.results.get(item.name) if isinstance(item, Case) else None
    if call.when == "call" and result and result.seconds is not None:
        call.duration = result.seconds


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_sessionfinish(session: pytest.Session) -> Generator[None, None, None]:
    """Prints the skipped cases and `N passed, M failed` below pytest's own summary. ./dev reads both."""
    yield
    terminal = session.config.pluginmanager.get_plugin("terminalreporter")
    if not terminal or session.config.option.collectonly:
        return
    passed = len(terminal.stats.get("passed", []))
    failed = len(terminal.stats.get("failed", [])) + len(terminal.stats.get("error", []))
    skipped = terminal.stats.get("skipped", [])
    for report in skipped:
        terminal.write_line(f"skipped {report.nodeid}: {report.longrepr[2].removeprefix('Skipped: ')}")
    terminal.write_line(closing_line(passed, failed or int(session.exitstatus != 0), len(skipped)))
