"""Runs HAProxy with the configuration of the manual, on a machine of network.py."""
import contextlib
import pathlib
import re
import socket
import subprocess
from collections.abc import Iterable, Iterator

from harness.cell import wait_for
from harness.children import child
from harness.manual.page import Page
from harness.network import Network, address

BALANCER = 50
LOCKS_PORT = 2190


def configuration(replicas: Iterable[int]) -> str:
    """Changes the servers' addresses to those of the machines, and omits the servers that are not among `replicas`."""
    page = Page("concepts/sessions.md")
    page.skip_to("haproxy")
    chosen = set(replicas)
    return re.sub(r"(.* )10\.0\.0\.(\d)(:.*\n)",
                  lambda line: f"{line[1]}{address(int(line[2]))}{line[3]}" if int(line[2]) in chosen else "",
                  page.take("haproxy").text)


def is_listening() -> bool:
    with socket.socket() as probe:
        return probe.connect_ex((address(BALANCER), LOCKS_PORT)) == 0


@contextlib.contextmanager
def haproxy(network: Network, directory: pathlib.Path, replicas: Iterable[int]) -> Iterator[None]:
    config, log = directory / "haproxy.cfg", directory / "haproxy.log"
    config.write_text(configuration(replicas))
    with log.open("ab") as output:
        process = subprocess.Popen(child([*network.on(BALANCER), "haproxy", "-db", "-f", config]),
                                   stdin=subprocess.DEVNULL, stdout=output, stderr=output, start_new_session=True)
    try:
        wait_for(is_listening, 10, lambda: f"HAProxy listens\n{log.read_text()}")
        yield
    finally:
        process.kill()
        process.wait()
