#!/usr/bin/python3
"""What a process gets from its machine: open files below the number of clients, a name in the list of processes, and clients
that end what they send before the answer is there.

    machine_test.py [--only NAME]

Prints the cases and `N passed, M failed`.
"""
import pathlib
import re
import resource
import socket
import struct
import subprocess
import sys
import time

from harness.cases import Skipped, expect, run_chosen
from harness.cell import HOST, Cell, conclave_binary, four_letter_word, free_base_port, wait_for
from harness.kazoo_clients import Kazoo
from harness.lock_commands import Commands
from harness.program import Program
from harness.timing import expect_within, hang_guard

BACK_S = 10  # a replica that restarts serves again within a second or two
DEADLINE_S = hang_guard(10)
SESSION_MS = 3_600_000  # No session expires, which would free a file descriptor for a replica that waits for one.
SETTINGS = {"maxSessionTimeout": SESSION_MS}


def connect(port: int) -> socket.socket:
    """A client that asks for a session."""
    client = socket.create_connection((HOST, port), DEADLINE_S)
    request = struct.pack(">iqiqi16sb", 0, 0, SESSION_MS, 0, 16, bytes(16), 0)
    client.sendall(struct.pack(">i", len(request)) + request)
    return client


def admitted(client: socket.socket) -> bool:
    """Has it got its session?"""
    client.settimeout(DEADLINE_S)
    try:
        return len(client.recv(64)) > 4
    except ConnectionError:
        return False


def restart_among_clients(cell: Cell, clients: int) -> int:
    """Each replica has as many, then each comes back from a restart. Returns how many clients were admitted."""
    cell.start()
    cell.wait_serving()
    held = [connect(replica.client_port) for replica in cell.replicas.values() for _ in range(clients)]
    got = sum(admitted(client) for client in held)
    for number in cell.replicas:
        began = time.monotonic()
        cell.kill(number)
        cell.start(number)
        wait_for(lambda n=number: cell.mode(n), DEADLINE_S, lambda n=number: f"replica {n} back\n{cell.replicas[n].log_tail()}")
        expect_within(time.monotonic() - began, BACK_S, f"the restart of replica {number}")
        print(f"  replica {number} is back after {time.monotonic() - began:.1f} s", flush=True)
    for client in held:
        client.close()
    return got


# ---- cases


def more_clients_than_files_at_first() -> None:
    with Cell(settings=SETTINGS, prefix=["prlimit", "--nofile=256:4096"]) as cell:
        expect(restart_among_clients(cell, 400) == 3 * 400, "every client has its session")
        expect(cell.mntr(1)["zk_max_file_descriptor_count"] == "4096", "the figure in mntr")


def more_clients_than_files_ever() -> None:
    with Cell(settings=SETTINGS, prefix=["prlimit", "--nofile=256:300"]) as cell:
        got = restart_among_clients(cell, 300)
        expect(3 * 100 < got < 3 * 225, f"{got} clients were admitted")
        for replica in cell.replicas.values():
            log = replica.log.read_text()
            expect(re.search(r"the open file limit is too low .* LimitNOFILE=\d+", log), f"no advice in {log[:2000]}")
            expect(re.search(r"refused a client.* open_files_max=300", log), f"no reason in {log[-2000:]}")


def names_of_processes() -> None:
    """Started by its path, by a relative one, through a link, and by `conclave dev`."""
    with Cell() as cell:
        link = cell.directory / "our-conclave"
        link.symlink_to(cell.binary)
        for number, (program, name) in enumerate([(cell.binary, cell.binary.name), (f"./{cell.binary.name}", cell.binary.name),
                                                  (link, "our-conclave")], 1):
            process = subprocess.Popen([program, "server", "--zoo-cfg", cell.replicas[number].config], cwd=cell.binary.parent,
                                       stderr=subprocess.DEVNULL)
            try:
                wait_for(lambda port=cell.replicas[number].client_port: four_letter_word(port, "ruok"), DEADLINE_S, "a server")
                expect(comm(process.pid) == name, f"{program} is called {comm(process.pid)}")
                found = subprocess.run(["pgrep", "-x", name], capture_output=True, text=True, check=False).stdout.split()
                expect(str(process.pid) in found, f"pgrep -x {name} finds {found}")
            finally:
                process.kill()
                process.wait()
        port = free_base_port()
        with Program([cell.binary, "dev", "--replicas", "1", "--base-port", port], {}) as dev:
            pid = re.search(r"pid (\d+)", dev.until(r"pid \d+")[-1])[1]
            wait_for(lambda: comm(int(pid)) == "conclave", DEADLINE_S, f"a name other than {comm(int(pid))}")
            dev.process.terminate()
            dev.code()


def comm(pid: int) -> str:
    return pathlib.Path(f"/proc/{pid}/comm").read_text().strip()


def programs_under_a_lock_have_the_usual_limit() -> None:
    """Those that use select() break with descriptors above 1,024."""
    with Cell() as cell:
        cell.start()
        cell.wait_serving()
        c = Commands(cell)
        done = subprocess.run(["prlimit", "--nofile=200:2000", cell.binary, "lock", "/job", "--", "sh", "-c", "ulimit -Sn; ulimit -Hn"],
                              env=c.environment, capture_output=True, text=True, timeout=60, check=False)
        expect(done.stdout.split() == ["200", "2000"], f"{done}")


def who_has_said_all_gets_the_whole_answer() -> None:
    """As nc -N, ncat and socat ask: they end what they send behind the question."""
    with Cell() as cell:
        cell.start()
        cell.wait_serving()
        watcher = Kazoo(cell.hosts(1))
        watcher.start()
        asked = [watcher.exists_async(f"/{i:05}-{'w' * 993}", watch=lambda event: None) for i in range(8000)]
        for each in asked:
            each.get(timeout=DEADLINE_S)
        whole = len(four_letter_word(cell.replicas[1].client_port, "wchp", timeout=DEADLINE_S))
        expect(whole > 8_000_000, f"{whole} bytes of watches")
        with socket.socket() as s:
            s.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 16)
            s.settimeout(DEADLINE_S)
            s.connect((HOST, cell.replicas[1].client_port))
            s.sendall(b"wchp")
            s.shutdown(socket.SHUT_WR)
            got, slow_until = 0, time.monotonic() + 7  # longer than who does not read at all is waited for
            while part := s.recv(1 << 16):
                got += len(part)
                if time.monotonic() < slow_until:
                    time.sleep(0.2)
        expect(got == whole, f"{got} of {whole} bytes")
        watcher.stop()
        watcher.close()


def asks_for_huge_pages(memory_bytes: int) -> bool:
    with Cell(settings={"conclave.memory.bytes": memory_bytes}) as cell:
        cell.start()
        cell.wait_serving()
        process = pathlib.Path(f"/proc/{cell.replicas[1].process.pid}")
        advised = re.search(r"^VmFlags:.* hg\b", (process / "smaps").read_text(), re.MULTILINE)
        return advised is not None and "THP_enabled:\t1" in (process / "status").read_text()


def huge_pages_only_with_much_memory() -> None:
    verbose = subprocess.run([conclave_binary(), "--version"], env={"MIMALLOC_VERBOSE": "1"},
                             capture_output=True, check=True)
    if not verbose.stderr:
        raise Skipped("the server was built without mimalloc, so it never requests huge pages")
    expect(asks_for_huge_pages(1 << 30), "a server with 1 GiB does not ask for huge pages")
    expect(not asks_for_huge_pages(256 << 20), "a server with 256 MiB asks for huge pages")


CASES = {case.__name__: case for case in (more_clients_than_files_at_first, more_clients_than_files_ever, names_of_processes,
                                          programs_under_a_lock_have_the_usual_limit, who_has_said_all_gets_the_whole_answer,
                                          huge_pages_only_with_much_memory)}


def main() -> int:
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    return run_chosen(CASES, __doc__)


if __name__ == "__main__":
    sys.exit(main())
