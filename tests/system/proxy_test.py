#!/usr/bin/python3
"""Proxies of the lock service as real processes: a program that keeps its session, its lock and a true cache while
proxies and the master are killed; clients and cells of earlier releases; TLS and trust; mistakes in the command line.

    proxy_test.py [--only NAME]

Leases last two seconds. Prints the cases and `N passed, M failed`.
"""
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile

from harness.cases import expect, run_chosen
from harness.cell import Cell, conclave_binary, wait_for
from harness.lock_cell import LockCell
from harness.program import Program
from harness.proxy_process import TRUSTED, Proxy
from harness.released import RELEASES, unpack
from harness.timing import STALL_S, hang_guard

SETTINGS = TRUSTED | {"conclave.chubby.lease_ms": STALL_S * 1000}


def run(*words: str, program: pathlib.Path | None = None) -> subprocess.CompletedProcess[str]:
    return subprocess.run([program or conclave_binary(), *words], capture_output=True, text=True, timeout=60,
                          check=False)


def good(servers: str, command: str, *words: str, program: pathlib.Path | None = None) -> str:
    done = run(command, "--servers", servers, *words, program=program)
    expect(done.returncode == 0, str(done))
    return done.stdout


def refused(code: int, pattern: str, *words: str) -> None:
    done = run(*words)
    expect(done.returncode == code and re.search(pattern, done.stderr), f"not {code}, {pattern}: {done}")


def figure(cell: Cell, name: str) -> int:
    return int(cell.mntr(cell.wait_serving())[f"zk_conclave_lock_{name}"])


def survives() -> None:
    """CH-90: a proxy can fail too."""
    with Cell(settings=SETTINGS) as cell:
        cell.start()
        cell.wait_serving()
        direct = cell.chubby_hosts()
        good(direct, "put", "-d", "/held")
        with Proxy(cell) as first, Proxy(cell) as second:
            first.wait_until_logged()
            second.kill()
            holder = [cell.binary.parent / "chubby_holder", f"{first.address},{second.address}", "/held"]
            with Program(holder, os.environ) as held:
                expect(held.until("^(ready|FAILED)")[-1].startswith("ready"), "the holder has its lock")
                sessions = set()

                def check(number: int) -> None:
                    """The change is made whatever became of the proxy, and the holder sees it."""
                    good(direct, "put", "/held/shared", str(number))
                    held.say(f"check {number}")
                    line = held.until("^(checked|FAILED|expired)")[-1]
                    expect(f"checked {number} shared={number} sequencer=valid handles=23/23" in line, line)
                    sessions.add(line.partition("session=")[2].split()[0])

                check(1)
                expect(figure(cell, "relayed_sessions") == 1 and figure(cell, "proxies") == 1, "the master's figures")
                second.restart()
                refused(123, "held", "lock", "/held/locked", "--try", "--servers", second.address, "--", "true")
                first.kill()
                check(2)
                first.restart()
                second.process.terminate()
                expect(second.process.wait(hang_guard(10)) == 0, "the end of a proxy that is told to stop")
                check(3)
                cell.kill(cell.wait_serving())
                check(4)
                expect(len(sessions) == 1, f"one session all the time: {sessions}")

                # A client that is lost holds up a change for as long as its lease runs, and then loses its lock.
                os.kill(held.process.pid, signal.SIGSTOP)
                good(first.address, "put", "/held/shared", "5")
                os.kill(held.process.pid, signal.SIGCONT)
                held.until("^expired")


def releases() -> None:
    for release in sorted(path for path in RELEASES.iterdir() if path.is_dir()):
        with tempfile.TemporaryDirectory() as folder:
            old = unpack(release.name, pathlib.Path(folder) / "conclave")
            with Cell(binary=old) as cell, Proxy(cell) as proxy:
                cell.start()
                # Later releases know proxies, but this cell does not name ours yet.
                earlier = dict.fromkeys(("c20c01e", "6440b4b7"), "runs an earlier release")
                earlier["e81863dc"] = "does not name ip:"
                proxy.wait_until_logged(earlier.get(release.name, "does not list ip:"))
                good(proxy.address, "put", "/file", "one")
                cell.stop()
                cell.binary = conclave_binary()
                for replica in cell.replicas.values():
                    with replica.config.open("a") as config:
                        config.writelines(f"{key}={value}\n" for key, value in SETTINGS.items())
                cell.start()
                proxy.wait_until_logged()
                expect(good(proxy.address, "cat", "/file", program=old) == "one", "a released client reads")
                with Program([old, "lock", "/file", "--servers", proxy.address, "--", "sh", "-c", "echo in; cat"],
                             os.environ) as holder:
                    holder.until("^in")
                    expect(figure(cell, "relayed_sessions") == 1, "the released client is at the proxy")
                    good(proxy.address, "put", "/file", "two", program=old)
                    holder.finish()
                    expect(holder.code() == 0, "a released client holds a lock")
                expect(good(proxy.address, "cat", "/file", program=old) == "two", "the cache of the proxy is not stale")


def certificates() -> None:
    with LockCell("only") as cell:
        for replica in cell.replicas.values():
            with replica.config.open("a") as config:
                config.write("conclave.chubby.proxies=x509:CN=proxy\n")
        cell.start()
        cell.wait_serving()

        def as_proxy(name: str) -> list[str]:
            authorities, certificate, key = cell.sign(name)
            return ["--cell-ca", authorities, "--cell-cert", certificate, "--cell-key", key,
                    "--tls-cert", certificate, "--tls-key", key, "--tls-client-ca", authorities]

        jane, joe = cell.options("jane")[2:], cell.options("joe")[2:]
        with Proxy(cell, as_proxy("proxy")) as proxy, Proxy(cell, as_proxy("stranger")) as stranger:
            proxy.wait_until_logged()
            stranger.wait_until_logged("this proxy is not allowed: chubby.proxies does not list x509:CN=stranger")
            expect(figure(cell, "proxies") == 1, "only one is trusted")
            good(stranger.address, "put", "-p", "/acl/jane", "x509:CN=jane", *jane)
            good(proxy.address, "put", "/secret", "for jane", *jane)
            good(proxy.address, "acl", "/secret", "set", "--read", "jane", *jane)
            expect(good(proxy.address, "cat", "/secret", *jane) == "for jane", "the client's certificate counts")
            refused(1, "permission", "cat", "/secret", "--servers", proxy.address, *joe)
            proxy.process.send_signal(signal.SIGHUP)
            proxy.wait_until_logged("reloaded the certificate")


def mistakes() -> None:
    with Cell(replicas=1, settings={"conclave.chubby.proxies": "proxy1.example"}) as cell:
        cell.start()
        replica = cell.replicas[1]
        wait_for(lambda: not replica.running(), 20, "a server that refuses its configuration")
        expect("'proxy1.example' must be x509:SUBJECT" in replica.log_tail(), replica.log_tail())
        servers = ("proxy", "--servers", cell.chubby_hosts())
        refused(2, "--listen is required", *servers)
        refused(2, "--listen: 2191 is a port without a host", *servers, "--listen", "2191")
        refused(2, "is in both --listen and --servers", *servers, "--listen", cell.chubby_hosts())
        with Proxy(cell) as proxy:
            proxy.wait_until_logged("listens")
            again = (*servers, "--listen", proxy.address)
            refused(1, "cannot listen", *again)
            refused(2, "unencrypted", *again, "--cell-ca", f"{cell.directory}/none.pem")
            refused(1, "TLS for clients: .*none.pem", *again, "--tls-cert", f"{cell.directory}/none.pem")


def full() -> None:
    """A client of a full proxy is told the reason."""
    with Cell(replicas=1, settings=SETTINGS) as cell, Proxy(cell, ["--connections-max", "1"]) as proxy:
        cell.start()
        proxy.wait_until_logged()
        with Program([conclave_binary(), "lock", "/a", "--servers", proxy.address, "--", "sh", "-c", "echo in; cat"],
                     os.environ) as holder:
            holder.until("^in")
            said = run("cat", "/a", "--servers", proxy.address, "--timeout", f"{2 * STALL_S}s").stderr
            expect("connections are open at this proxy" in said and "ZooKeeper" not in said, said)


CASES = {"survives": survives, "releases": releases, "certificates": certificates, "mistakes": mistakes, "full": full}

if __name__ == "__main__":
    sys.exit(run_chosen(CASES, __doc__))
