"""Builds and runs programs that use ZooKeeper's client libraries."""
import contextlib
import hashlib
import os
import pathlib
import queue
import shutil
import subprocess
import threading
import time

from harness.cache import cached
from harness.cell import ROOT
from harness.timing import hang_guard

SOURCES = ROOT / "tests/system/clients"
PYTHON = os.environ.get("PYTHON", "/usr/bin/python3")
JARS = pathlib.Path("/usr/share/java")
JAVA = ["java", "-Xmx128m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC",
        "-Dorg.slf4j.simpleLogger.defaultLogLevel=error"]
CLASS_PATH = ":".join(str(JARS / f"{jar}.jar") for jar in (
    "zookeeper", "netty-codec", "netty-resolver", "slf4j-simple", "curator-client", "curator-framework",
    "curator-recipes", "guava", "failureaccess"))


class Program:
    """A client program and the lines it prints."""

    def __init__(self, command, hosts, log, environment=None):
        self.process = subprocess.Popen(
            [*map(str, command), hosts], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True,
            errors="replace", env={**os.environ, **(environment or {})})
        self.lines = queue.Queue()
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        for line in self.process.stdout:
            self.lines.put(line.rstrip("\n"))
        self.lines.put(None)

    def line(self, deadline):
        try:
            return self.lines.get(timeout=max(0.0, deadline - time.monotonic()))
        except queue.Empty:
            return "FAILED no end within the deadline"

    def go(self):
        try:
            self.process.stdin.write("GO\n")
            self.process.stdin.flush()
        except OSError:
            pass  # it ended; its exit code says so

    def close(self):
        if self.process.poll() is None:
            try:
                self.process.wait(hang_guard(5))
            except subprocess.TimeoutExpired:
                self.process.kill()
        with contextlib.suppress(OSError):  # what it did not read any more
            self.process.stdin.close()
        return self.process.wait()


class Unable(Exception):
    """The client could not be built or installed. The text says why."""


def build(command, cwd, what, environment=None):
    done = subprocess.run(
        command, cwd=cwd, capture_output=True, text=True, timeout=hang_guard(300), check=False,
        env={**os.environ, **(environment or {})})
    if done.returncode:
        raise Unable(f"{what}: {' '.join(map(str, command))} ended with {done.returncode}\n"
                     f"{done.stdout[-1500:]}{done.stderr[-1500:]}")


def kazoo(directory):
    return [PYTHON, SOURCES / "kazoo_client.py"]


def c(directory):
    program = directory / "c_client"
    build(["gcc", "-std=gnu11", "-Wall", "-Wextra", "-Werror", "-DTHREADED", "-o", program, SOURCES / "c_client.c",
           "-lzookeeper_mt", "-lpthread"], directory, "the C client")
    return [program]


def shell(directory):
    return [PYTHON, SOURCES / "java_shell.py", *JAVA, "-cp", CLASS_PATH, "org.apache.zookeeper.ZooKeeperMain"]


def curator(directory):
    build(["javac", "-J-Xmx256m", "-proc:none", "-nowarn", "-d", directory, "-cp", CLASS_PATH,
           SOURCES / "java" / "CuratorClient.java"], directory, "the Curator client")
    return [*JAVA, "-cp", f"{directory}:{CLASS_PATH}", "CuratorClient"]


def node(directory):
    return ["env", f"NODE_PATH={node_modules()}", "node", SOURCES / "node" / "client.js"]


def node_modules():
    """Runs npm ci, which compiles the client's C part, once for each lock file and version of Node.js."""
    def install(folder):
        for name in ("package.json", "package-lock.json"):
            shutil.copy(SOURCES / "node" / name, folder)
        # Use the headers of the running Node.js if it has them. Otherwise node-gyp downloads them.
        prefix = pathlib.Path(shutil.which("node")).resolve().parents[1]
        headers = {"npm_config_nodedir": str(prefix)} if (prefix / "include/node/node.h").is_file() else {}
        # zookeeper 7.3.0 uses v8::DEFAULT, which Node.js 26 has removed. Its dependency nan has a replacement.
        (folder / "default.h").write_text("#include <nan.h>\nusing Nan::DEFAULT;\n")
        flags = {"CXXFLAGS": "-include ../../../default.h"}  # The compiler runs in node_modules/zookeeper/build.
        build(["npm", "ci", "--no-audit", "--no-fund"], folder, "the node client", headers | flags)

    wanted = (SOURCES / "node" / "package-lock.json").read_bytes() + subprocess.check_output(["node", "--version"])
    return cached(f"node/{hashlib.sha256(wanted).hexdigest()[:16]}", install) / "node_modules"


CLIENTS = {"kazoo": kazoo, "c": c, "shell": shell, "curator": curator, "node": node}
