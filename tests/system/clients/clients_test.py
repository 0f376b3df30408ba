#!/usr/bin/python3
"""Runs real, unmodified clients against a cell of three processes and kills the master in the middle of each.

    clients_test.py [--only kazoo] [--system conclave|zookeeper]

Each client is a program that gets HOST:PORT,... (the master first) and prints
    ok NAME        what it has seen to work
    READY          its session holds things and writes; now the master is killed with SIGKILL and started again
    FAILED REASON  and ends with a non-zero exit code
and reads GO when the killed replica serves again. Prints the cases of each client and `N passed, M failed`.
"""
import argparse
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time

from harness.cell import EnsembleError, ensemble
from harness.client_programs import CLIENTS, Program, Unable
from harness.timing import hang_guard

DEADLINE_S = 150


def run_client(name, servers, directory):
    """(passed, [failures]) of one client."""
    began = time.monotonic()
    try:
        command = CLIENTS[name](directory)
    except (Unable, OSError, subprocess.TimeoutExpired) as e:
        return 0, [str(e)]
    master = servers.wait_serving()
    others = [n for n in servers.replicas if n != master]
    passed, failures, killed = 0, [], False
    log_path = directory / f"{name}.log"
    with open(log_path, "w") as log:
        program = Program(command, servers.hosts(master, *others), log)
        deadline = time.monotonic() + hang_guard(DEADLINE_S)
        while (line := program.line(deadline)) is not None:
            if line.startswith("ok "):
                passed += 1
                print(f"  {name}: {line[3:]}", flush=True)
            elif line.startswith("FAILED"):
                failures.append(line)
                if "no end within" in line:
                    program.process.kill()
                    break
            elif line == "READY":
                killed = True
                servers.kill(servers.master() or master)
                servers.wait_serving(*[n for n, r in servers.replicas.items() if r.running()])
                servers.start(*[n for n, r in servers.replicas.items() if not r.running()])
                servers.wait_serving()
                program.go()
        code = program.close()
    if not killed and not failures:
        failures.append("ended before the kill")
    if code and not failures:
        failures.append(f"ended with exit code {code}")
    if failures:
        print(f"  {name}: the end of its log\n" + "\n".join(log_path.read_text(errors="replace").splitlines()[-15:]))
    print(f"  {name}: {passed} passed, {len(failures)} failed ({time.monotonic() - began:.1f} s)", flush=True)
    return passed, failures


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--only", choices=sorted(CLIENTS))
    parser.add_argument("--system", default="conclave", choices=["conclave", "zookeeper"])
    args = parser.parse_args()
    passed = failed = 0
    directory = pathlib.Path(tempfile.mkdtemp(prefix="clients-"))
    options = {"java_options": ["-Xmx192m", "-XX:TieredStopAtLevel=1"]} if args.system == "zookeeper" else {}
    try:
        for name in [args.only] if args.only else CLIENTS:
            with ensemble(args.system, **options) as servers:
                servers.start()
                ok, failures = run_client(name, servers, directory)
                servers.keep = bool(failures)
                if failures:
                    print(servers.describe())
            passed += ok
            failed += len(failures)
            for failure in failures:
                print(f"FAILED: {name}: {failure}", flush=True)
    finally:
        shutil.rmtree(directory, ignore_errors=True)
    print(f"{passed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except EnsembleError as e:
        print(f"FAILED: {e}\n0 passed, 1 failed")
        sys.exit(1)
