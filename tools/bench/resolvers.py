#!/usr/bin/python3
"""What real resolvers get from `conclave dns` for services of 4 to 5,000 instances in a zone of a cell. It needs root.

The clients ask the name server directly, through dnsmasq and through Unbound. A cell of the table has the number of
instances that 20 requests reached, or for dig the number of records. The exit code is 1 if a request failed whose
client asked directly.
"""
import argparse
import pathlib
import subprocess
import sys
import tempfile
import time

from harness.cell import Cell, conclave_binary, wait_for
from harness.dns_clients import WEB_PORT, Programs, WebServers
from harness.network import isolate, run

ZONE = "example.internal"
SIZES = (4, 40, 200, 5000)
TARGETS_MAX = 200  # Larger services repeat the targets of their SRV records with other weights.
REQUESTS = 20
RATE = 5  # per second. For each request, glibc connects a socket to every address in order to sort them.
SETTLE_S = 3  # HAProxy resolves once a second, first the SRV records and then the targets without addresses.
FORWARDERS = ("directly", "dnsmasq", "Unbound")


def host(number: int) -> str:
    return f"127.1.{number // 250}.{number % 250 + 1}"


def fill_zone(servers: str) -> None:
    files = {f"instance-{n:03}": f"A {host(n)}" for n in range(TARGETS_MAX)}
    for size in SIZES:
        files[f"web{size}"] = "".join(f"A {host(n)}\n" for n in range(size))
        files[f"_tcp/_web{size}"] = "".join(f"SRV 0 {10 + n // TARGETS_MAX} {WEB_PORT} instance-{n % TARGETS_MAX:03}\n"
                                            for n in range(size))
    for name, text in files.items():
        run(str(conclave_binary()), "put", "--servers", servers, "-p", f"/dns/{name}", "-", script=text)


def start_forwarder(name: str, programs: Programs) -> "subprocess.Popen[bytes]":
    if name == "dnsmasq":
        return programs.start(name, "dnsmasq", "--keep-in-foreground", "--pid-file=", "--conf-file=", "--no-resolv",
                              "--bind-interfaces", "--listen-address=127.0.0.1", f"--server=/{ZONE}/127.0.0.2")
    return programs.start(name, "unbound", "-dd", "-c", programs.write("unbound.conf", f"""
        server:
            interface: 127.0.0.1
            username: ""
            chroot: ""
            pidfile: ""
            directory: "{programs.directory}"
            do-not-query-localhost: no
        stub-zone:
            name: {ZONE}
            stub-addr: 127.0.0.2\n"""))


def dig(name: str, kind: str) -> int:
    done = subprocess.run(["dig", "+short", "+tries=1", name, kind], capture_output=True, text=True, check=False)
    return sum(not line.startswith(";") for line in done.stdout.splitlines())


def try_clients(size: int, programs: Programs) -> dict[str, str]:
    name, service = f"web{size}.{ZONE}", f"_web{size}._tcp.{ZONE}"
    slots = min(size, TARGETS_MAX)
    proxies = {"HAProxy, SRV": programs.haproxy(8000, service, slots),
               "HAProxy, SRV, 8192": programs.haproxy(8001, service, slots, payload=8192),
               "HAProxy, A": programs.haproxy(8002, f"{name}:{WEB_PORT}", slots),
               "HAProxy, A, 8192": programs.haproxy(8003, f"{name}:{WEB_PORT}", slots, payload=8192),
               "nginx": programs.nginx(8004, name)}
    time.sleep(SETTLE_S)
    loads = {client: programs.load(client, "127.0.0.1", 8000 + i, RATE) for i, client in enumerate(proxies)}
    loads |= {libc: programs.load(libc, name, WEB_PORT, RATE, libc) for libc in ("glibc", "musl")}
    time.sleep(REQUESTS / RATE + 2.5)  # A request that takes longer than two seconds has failed.
    row = {}
    for client in loads:
        servers = [request.server for request in sorted(programs.requests(client), key=lambda one: one.start)]
        servers = (servers + [None] * REQUESTS)[:REQUESTS]
        row[client] = str(len(set(servers) - {None})) + (f" ({servers.count(None)} failed)" if None in servers else "")
    stop([*loads.values(), *proxies.values()])
    return row | {"dig, A": str(dig(name, "A")), "dig, SRV": str(dig(service, "SRV"))}


def stop(processes: list["subprocess.Popen[bytes]"]) -> None:
    for process in processes:
        process.kill()
        process.wait()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--through", nargs="+", choices=FORWARDERS, default=FORWARDERS)
    args = parser.parse_args()
    isolate()
    run("ip", "link", "set", "lo", "up")
    WebServers().start("0.0.0.0")
    has_failed = False
    with tempfile.TemporaryDirectory(prefix="resolvers-bench-") as directory, Cell() as cell:
        cell.start()
        cell.wait_serving()
        fill_zone(cell.chubby_hosts())
        programs = Programs(pathlib.Path(directory))
        programs.use_local_name_server()
        for way in args.through:
            listen = "127.0.0.1" if way == "directly" else "127.0.0.2"
            servers = [programs.start("dns", conclave_binary(), "dns", "--listen", listen, "--zone", f"{ZONE}=/dns",
                                      "--servers", cell.chubby_hosts())]
            wait_for(lambda: "serving a zone" in programs.log("dns"), 20, lambda: programs.log("dns"))
            if way != "directly":
                servers.append(start_forwarder(way, programs))
                wait_for(lambda: dig(f"web4.{ZONE}", "A") == 4, 20, lambda: programs.log(way))
            rows = {size: try_clients(size, programs) for size in SIZES}
            stop(servers)
            print(f"\n| {way} | {' | '.join(map(str, SIZES))} |\n| --- |{' ---: |' * len(SIZES)}")
            for client in rows[SIZES[0]]:
                cells = [row[client] for row in rows.values()]
                print(f"| {client} | {' | '.join(cells)} |", flush=True)
                has_failed |= way == "directly" and any("failed" in text or text == "0" for text in cells)
    return int(has_failed)


if __name__ == "__main__":
    sys.exit(main())
