"""Checks what a default Curator client makes of a cell's member list."""
import contextlib
import hashlib
import time

from harness.cache import cached
from harness.cases import expect
from harness.client_programs import CLASS_PATH, JAVA, SOURCES, Program, build
from harness.timing import hang_guard

SOURCE = SOURCES / "java" / "CuratorProbe.java"


def compile_into(folder):
    build(["javac", "-proc:none", "-nowarn", "-d", folder, "-cp", CLASS_PATH, SOURCE], folder, "the Curator probe")


@contextlib.contextmanager
def curator(hosts, properties=()):
    """Yields a function that expects no unhandled error and a connect string, by default the original one."""
    classes = cached(f"curator-probe/{hashlib.sha256(SOURCE.read_bytes()).hexdigest()[:16]}", compile_into)
    flags = [f"-Dzookeeper.{flag}" for flag in properties]
    program = Program([*JAVA, *flags, "-cp", f"{classes}:{CLASS_PATH}", "CuratorProbe"], hosts, None)

    def expect_hosts(expected=hosts):
        program.go()
        used, _, errors = str(program.line(time.monotonic() + hang_guard(30))).partition(" ")
        expect(errors == "[]", f"Curator reported: {used} {errors}")
        expect(sorted(used.split(",")) == sorted(expected.split(",")), f"Curator uses {used} instead of {expected}")

    try:
        yield expect_hosts
    finally:
        program.process.kill()
        program.close()
