#!/usr/bin/python3
"""Conclave's container image beside images of Debian's etcd and ZooKeeper that were made the same way: size, time from
`podman start` until one server with an empty volume serves, and its memory at rest. Needs root: `./dev bench images`.
"""
import argparse
import pathlib
import re
import socket
import statistics
import subprocess
import sys
import time
from dataclasses import dataclass

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tools/image"))

from harness import sandbox
from peer_images import CONCLAVE, ETCD, ZOOKEEPER, archive_of

MIB = 1 << 20
DEADLINE_S = 60


@dataclass
class System:
    name: str
    archive: pathlib.Path
    volume: str
    port: int
    question: bytes
    serving: bytes  # in the answer

    def serves(self) -> bool:
        try:
            with socket.create_connection(("127.0.0.1", self.port), timeout=0.5) as connection:
                connection.sendall(self.question)
                return self.serving in connection.makefile("rb").read()
        except OSError:
            return False


def podman(*arguments: str | pathlib.Path) -> str:
    return subprocess.check_output(["podman", *arguments], text=True).strip()


def one_run(system: System, image: str, rest_s: float) -> tuple[float, float]:
    """Seconds, and resident MiB."""
    own_name = f"--add-host={socket.gethostname()}:127.0.0.1"  # Java would wait for DNS
    container = podman("create", "--network=host", own_name, "--read-only", f"--volume={system.volume}", image)
    began = time.monotonic()
    with subprocess.Popen(["podman", "start", container], stdout=subprocess.DEVNULL):
        while not system.serves():
            if time.monotonic() > began + DEADLINE_S:
                sys.exit(f"{system.name} does not serve:\n{podman('logs', container)}")
            time.sleep(0.005)
        seconds = time.monotonic() - began
    time.sleep(rest_s)
    status = pathlib.Path(f"/proc/{podman('inspect', '--format={{.State.Pid}}', container)}/status").read_text()
    podman("rm", "--force", "--volumes", container)
    return seconds, int(re.findall(r"VmRSS:\s*(\d+)", status)[0]) / 1024


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--runs", type=int, default=5, help="the median of so many is shown (default 5)")
    parser.add_argument("--rest", type=float, default=3, help="seconds before the memory is read (default 3)")
    arguments = parser.parse_args()
    systems = [System("Conclave", CONCLAVE, "/var/lib/conclave", 2181, b"srvr", b"Mode:"),
               System("etcd", archive_of(ETCD), "/var/lib/data", 2379, b"GET /health HTTP/1.0\r\n\r\n", b'"true"'),
               System("ZooKeeper", archive_of(ZOOKEEPER), "/var/lib/data", 2181, b"srvr", b"Mode:")]
    sandbox.enter()
    print("| image | compressed | unpacked | start to serving | memory at rest |\n| --- | --- | --- | --- | --- |")
    for system in systems:
        image = podman("load", "--quiet", "--input", system.archive).split()[-1]
        unpacked = int(podman("image", "inspect", "--format={{.Size}}", image))
        seconds, memory = zip(*(one_run(system, image, arguments.rest) for _ in range(arguments.runs)))
        print(f"| {system.name} | {system.archive.stat().st_size / MIB:.0f} MiB | {unpacked / MIB:.0f} MiB | "
              f"{statistics.median(seconds):.2f} s | {statistics.median(memory):.0f} MiB |")


if __name__ == "__main__":
    main()
