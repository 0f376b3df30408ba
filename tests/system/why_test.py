#!/usr/bin/python3
"""What a cell tells of three incidents, by `conclave why` and on its page: a session that expired, a lock that was
lost, a master that changed.

    why_test.py [--only NAME]

Prints the cases and `N passed, M failed`.
"""
import json
import os
import re
import signal
import socket
import struct
import subprocess
import sys

from harness.cases import expect, run_chosen
from harness.cell import HOST, Cell, wait_for
from harness.console import get
from harness.lock_commands import SHORT_LEASES
from harness.timing import STALL_S, hang_guard

SOON_S = hang_guard(15)
SETTINGS = {"tickTime": 200, **SHORT_LEASES}


def why(cell: Cell, *arguments: str) -> tuple[int, str]:
    """Exit code and output of `conclave why`."""
    command = [cell.binary, "why", *arguments, "--servers", cell.hosts()]
    done = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    expect(not done.stderr, done.stderr)
    return done.returncode, done.stdout


def told(cell: Cell, pattern: str, *arguments: str) -> str:
    """The output, as soon as it has the pattern."""
    said = []

    def look() -> bool:
        said.append(why(cell, *arguments)[1])
        return re.search(pattern, said[-1]) is not None

    wait_for(look, SOON_S, lambda: f"{pattern} in the answer to why {' '.join(arguments)}: {said[-1]}", 0.1)
    return said[-1]


def silent_client(port: int) -> tuple[socket.socket, str]:
    """Opens a session and says nothing more. Its id."""
    client = socket.create_connection((HOST, port), SOON_S)
    request = struct.pack(">iqiqi16sb", 0, 0, STALL_S * 1000, 0, 16, bytes(16), 0)
    client.sendall(struct.pack(">i", len(request)) + request)
    answer = client.recv(64)
    return client, f"0x{struct.unpack('>q', answer[12:20])[0]:x}"


def incidents() -> None:
    with Cell(settings=SETTINGS, http=True) as cell:
        cell.start()
        master = cell.wait_serving()
        follower = next(number for number in cell.replicas if number != master)
        client, session = silent_client(cell.replicas[follower].client_port)
        expect("The session is open" in why(cell, "session", session)[1], "a session that is open")
        environment = dict(os.environ) | {"CONCLAVE_SERVERS": cell.chubby_hosts()}
        with subprocess.Popen([cell.binary, "lock", "/nightly", "--lock-delay", "300", "--", "sleep", "600"],
                              env=environment) as holder:
            told(cell, "Session 0x[0-9a-f]+ holds the lock", "lock", "/nightly")
            holder.send_signal(signal.SIGKILL)

        text = told(cell, "The session expired", "session", session)
        expect(f"to replica {follower} was still open" in text, text)
        expect(re.search(rf"The session expired: no heartbeat for {STALL_S} s.*connected to replica {follower}", text),
               text)
        text = told(cell, "lock-delay ended", "lock", "/nightly")
        expect(re.search(r"acquired the lock\.\n.* lost the lock because the session expired\..* 300 ms\.\n", text),
               text)
        expect("The lock is free." in text, text)
        client.close()

        cell.kill(master)
        others = [number for number in cell.replicas if number != master]
        following = cell.wait_serving(*others)
        text = told(cell, f"Replica {following} became the master.*Writes were unavailable", "master")
        expect(re.search(rf"no heartbeat from the (previous )?master, replica {master}, for [\d.]+ m?s", text), text)
        expect(re.search(rf"{cell.replicas[master].address}: not reachable", text), text)

        port = cell.replicas[others[0]].http_port

        def page_knows() -> bool:
            get(port, "/v1/cell")  # it asks the other replica, which may know more
            shown = json.loads(get(port, "/v1/history")[1])
            names = {incident["name"] for incident in shown["incidents"]}
            return {session, "/nightly"} <= names and "no heartbeat from" in shown["masters"][-1]["why"]

        wait_for(page_knows, SOON_S, lambda: get(port, "/v1/history")[1], 0.2)
        expect(why(cell, "session", "0xabc")[0] == 1, "exit code for what is unknown")


if __name__ == "__main__":
    sys.exit(run_chosen({"incidents": incidents}, __doc__))
