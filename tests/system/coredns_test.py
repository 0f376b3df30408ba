#!/usr/bin/python3
"""Runs CoreDNS with its plugin `etcd` on a cell of three. `./dev test --long kubernetes` puts CoreDNS on the PATH."""
import subprocess
import sys

from harness.cases import run_chosen
from harness.cell import HOST, free_ports, wait_for
from harness.children import child
from harness.keys_cell import Api
from harness.program import Program
from harness.relayed_cell import RelayedCell

DEADLINE_S = 90


def coredns() -> None:
    """Records by name and below a name; one with a lease; and after the loss of the master."""
    with RelayedCell(relayed=False) as cell:
        cell.begin()
        port, api = free_ports(1)[0], Api(cell.json_ports[cell.followers()[0]])
        urls = " ".join(f"http://{cell.endpoints(number)}" for number in cell.replicas)
        (cell.directory / "Corefile").write_text(
            f"shop.test:{port} {{\nbind {HOST}\netcd {{\nendpoint {urls}\n}}\n}}\n")

        def answers(name: str, *addresses: str) -> None:
            dig = ["dig", f"@{HOST}", "-p", str(port), "+short", "+time=1", name]
            wait_for(lambda: sorted(subprocess.run(dig, capture_output=True, text=True, check=False).stdout.split())
                     == list(addresses), DEADLINE_S, f"{name} is {addresses}")

        with Program(child(["coredns", "-conf", cell.directory / "Corefile"]), None):
            api.call("lease/grant", ID=1, TTL=600)
            api.put(b"/skydns/test/shop/web/one", b'{"host": "192.0.2.1"}')
            api.put(b"/skydns/test/shop/web/two", b'{"host": "192.0.2.2"}', lease=1)
            answers("one.web.shop.test", "192.0.2.1")
            answers("web.shop.test", "192.0.2.1", "192.0.2.2")
            cell.kill(cell.wait_serving())
            api.answer("lease/revoke", ID=1)
            answers("web.shop.test", "192.0.2.1")


if __name__ == "__main__":
    sys.exit(run_chosen({"coredns": coredns}, __doc__))
