#!/usr/bin/python3
"""`conclave export` and `conclave import` at a cell of three replicas and at Apache ZooKeeper.

    subtree_test.py [--only NAME]

A tree of every kind of node goes through a file and comes back the same; an export while clients write is of one
moment; an import that is interrupted, or whose master is killed, is finished by the same command; and a tree comes over
from ZooKeeper with its rights.

Prints the cases and `N passed, M failed`.
"""
import base64
import contextlib
import functools
import hashlib
import json
import pathlib
import re
import signal
import socket
import subprocess
import sys
import threading
import time
from typing import Any, Callable, Iterator, List, Optional, Tuple

from kazoo.client import KazooClient
from kazoo.security import make_acl, make_digest_acl

from harness.cases import expect, options, run_cases
from harness.cell import Cell, Ensemble, conclave_binary, wait_for
from harness.kazoo_clients import Kazoo
from harness.timing import hang_guard, is_latency_run
from harness.zk_ensemble import ZooKeeperEnsemble

DEADLINE_S = hang_guard(30)
NODES = 6_000  # of an import that is still under way when something happens to it
SUPER = "digest:super:secret"
SUPER_DIGEST = "super:" + base64.b64encode(hashlib.sha1(b"super:secret").digest()).decode()
SETTINGS = {"DigestAuthenticationProvider.superDigest": SUPER_DIGEST}


def command(hosts: str, *arguments: object, auth: Optional[str] = SUPER) -> List[str]:
    shown = ["--auth", auth] if auth else []
    return [str(conclave_binary()), str(arguments[0]), "--servers", hosts, *shown, *map(str, arguments[1:])]


def run(hosts: str, *arguments: object, text: str = "", auth: Optional[str] = SUPER) -> Tuple[int, str, str]:
    """Exit code, output, errors."""
    done = subprocess.run(command(hosts, *arguments, auth=auth), input=text.encode(), capture_output=True,
                          timeout=2 * DEADLINE_S, check=False)
    return done.returncode, done.stdout.decode(), done.stderr.decode()


def good(hosts: str, *arguments: object, text: str = "") -> str:
    code, output, errors = run(hosts, *arguments, text=text)
    expect(code == 0, f"{arguments}: exit code {code}\n{output}{errors}")
    return output


def client(hosts: str) -> KazooClient:
    made = Kazoo(hosts, auth_data=[("digest", "super:secret")])
    made.start()
    return made


def plant(zk: Any) -> None:
    """/app: texts, bytes, rights, and an ephemeral node."""
    zk.create("/app", "für alle\n".encode())
    zk.create("/app/bytes", bytes(range(256)))
    zk.create("/app/empty")
    zk.create("/app/space", "\u00a0\t\"\\".encode())
    zk.create("/app/b-side", b"between a node and its children")
    zk.create("/app/b", b"", acl=[make_digest_acl("ann", "pw", all=True), make_acl("world", "anyone", read=True)])
    zk.create("/app/b/ä", b"below it")
    zk.create("/app/lives", ephemeral=True)


def case_round_trip(hosts: str, zk: Any, directory: pathlib.Path) -> None:
    """A tree comes back the same, and is equal byte by byte."""
    plant(zk)
    file = directory / "app.jsonl"
    code, output, errors = run(hosts, "export", "/app/", "--output", file)
    expect(code == 0 and not output, f"export: {code}\n{output}{errors}")
    expect(re.search(r"exported 7 nodes of /app, skipping 1 ephemeral nodes, as of transaction 0x", errors), errors)
    text = file.read_text()
    expect(text == good(hosts, "export", "/app"), "two exports of one tree differ")
    expect(file.stat().st_mode & 0o777 == 0o600, "others may read it")
    file.chmod(0o640)
    good(hosts, "export", "/app", "--output", file)
    expect(file.stat().st_mode & 0o777 == 0o640 and file.read_text() == text, "a file is replaced and keeps its rights")
    expect([json.loads(line)["path"] for line in text.splitlines()] == sorted(
        ["/app", "/app/b", "/app/b-side", "/app/b/ä", "/app/bytes", "/app/empty", "/app/space"]), text)

    zk.create("/txn/cell", b"0123456789ab", makepath=True)
    expect(good(hosts, "export", "/txn") == '{"path":"/txn","data":""}\n', "another cell would pass for this one")
    state = [f"{directory}/{name}" for directory in ("/txn", "/billing/txn")
             for name in ("cell", "a" * 24, "outcomes/" + "abc".ljust(24, "0"))]
    others = ["/billing/cell", "/billing/outcomes/" + "a" * 24, "/billing/txn/notes"]
    for path in state[1:] + others:
        zk.create(path, makepath=True)
    exported = {json.loads(line)["path"] for line in good(hosts, "export", "/").splitlines()}
    expect(exported.isdisjoint(state) and exported.issuperset(others), f"{exported}")
    (bare := file.with_name("bare.jsonl")).write_text('{"path":"/txn","data":""}\n{"path":"/billing","data":""}\n')
    with bare.open("a") as out:  # Release 0.3.0 exports these nodes.
        out.writelines(json.dumps({"path": path, "data": "earlier"}) + "\n" for path in state)
    good(hosts, "import", "--delete", "--yes", bare)
    expect(all(zk.get(path)[0] != b"earlier" for path in state), "the state of transactions was overwritten")
    expect(all(map(zk.exists, state)) and not any(map(zk.exists, others)), "--delete keeps only what recovery needs")

    expect("were equal" in good(hosts, "import", file) and text == good(hosts, "export", "/app"), "import changes it")
    good(hosts, "import", "--under", "/copy/of", file)
    copy = good(hosts, "export", "/copy/of/app").replace('"path":"/copy/of/', '"path":"/')
    expect(copy == text, f"the copy:\n{copy}\ninstead of\n{text}")
    zk.sync("/")
    expect(zk.get_acls("/copy/of/app/b")[0] == zk.get_acls("/app/b")[0], "the rights of the copy")


def case_numbers(hosts: str, zk: Any, directory: pathlib.Path) -> None:
    """Numbered nodes of a copy go on where those of the original do."""
    zk.create("/line/of/jobs", makepath=True)
    for _ in range(30):
        change = zk.transaction()
        for _ in range(100):
            change.create("/line/of/jobs/done")
            change.delete("/line/of/jobs/done")
        change.commit()
    text = good(hosts, "export", "/line")
    good(hosts, "import", "--under", "/copy", text=text)
    expect(good(hosts, "export", "/copy/line") == text.replace('"/line', '"/copy/line'), text)
    new = zk.create("/line/of/jobs/n-", sequence=True)
    expect(new == "/line/of/jobs/n-0000003000", new)
    expect(zk.create("/copy/line/of/jobs/n-", sequence=True) == "/copy" + new, "the copy gives numbers out again")
    expect("0 were equal" not in good(hosts, "import", "--under", "/copy", text=text), "it may be ahead")
    expect(text.count("next_number") == 1 and "next_number" not in
           good(hosts, "export", "--without-numbers", "/line"), text)

    zk.create("/zookeeper/quota/line/zookeeper_limits", b"count=9,bytes=9000", makepath=True)
    said = run(hosts, "export", "/line")[2]
    expect("1 quota; use `conclave export /zookeeper/quota/line`" in said, f"a quota: {said}")


def case_differences(hosts: str, zk: Any, directory: pathlib.Path) -> None:
    """What differs is shown, then changed; what is not in the file goes when that is asked for."""
    text = good(hosts, "export", "--without-numbers", "/app")
    zk.set("/app/empty", b"no longer")
    zk.delete("/app/space")
    zk.set_acls("/app/b-side", [make_acl("world", "anyone", read=True, write=True)])
    zk.create("/app/more/and/more", makepath=True)
    shown = good(hosts, "import", "--delete", "--dry-run", "-", text=text)
    expect(shown.splitlines()[:6] == ["acl     /app/b-side", "data    /app/empty", "delete  /app/more",
                                      "delete  /app/more/and", "delete  /app/more/and/more", "create  /app/space"],
           shown)
    counts = json.loads(good(hosts, "import", "--delete", "--dry-run", "--json", text=text))
    expect((counts["created"], counts["changed"], counts["deleted"], counts["ephemerals_kept"]) == (1, 2, 3, 1) and
           {"change": "data", "path": "/app/empty"} in counts["differences"], str(counts))
    good(hosts, "import", "-", text=text)
    zk.sync("/")
    expect(zk.exists("/app/more") and zk.get("/app/empty")[0] == b"", "without --delete")
    good(hosts, "import", "--delete", "-", text=text)
    zk.sync("/")
    expect(good(hosts, "export", "--without-numbers", "/app") == text and zk.exists("/app/lives"), "with --delete")

    zk.create("/many")
    for n in range(20):
        zk.create(f"/many/{n}")
    code, _, errors = run(hosts, "import", "--delete", text='{"path":"/many","data":""}')
    expect(code == 1 and "20 of 21 nodes would be deleted" in errors and "--yes" in errors, errors)
    zk.sync("/")
    expect(len(zk.get_children("/many")) == 20, "nothing was said, and nodes are gone")
    good(hosts, "import", "--delete", "--yes", text='{"path":"/many","data":""}')
    zk.sync("/")
    expect(not zk.get_children("/many"), "--yes")


def case_one_moment(hosts: str, zk: Any, directory: pathlib.Path) -> None:
    """Two nodes that are always changed together are equal in every export, and no node is there without its mark."""
    names = [f"/live/{n:03}" for n in range(300)]
    zk.create("/live")
    for name in names:
        zk.create(name, b"0")
    over = threading.Event()

    def write() -> None:
        number = 0
        while not over.is_set():
            number += 1
            change = zk.transaction()
            for name in (names[0], names[150], names[-1]):
                change.set_data(name, b"%d" % number)
            change.create(f"/live/new-{number}")
            if number > 1:
                change.delete(f"/live/new-{number - 1}")
            change.commit()

    writer = threading.Thread(target=write)
    writer.start()
    try:
        seen, deadline = set(), time.monotonic() + DEADLINE_S
        while len(seen) < 10:
            expect(time.monotonic() < deadline, f"too few consistent exports: {seen}")
            code, output, errors = run(hosts, "export", "/live")
            if "NOT a consistent snapshot" in errors and not is_latency_run():
                continue  # The command gives up, and says so, if it gets less CPU time than the writer.
            expect(code == 0 and "as of transaction" in errors, errors)
            nodes = {node["path"]: node["data"] for node in map(json.loads, output.splitlines())}
            number = nodes[names[0]]
            expect(nodes[names[150]] == nodes[names[-1]] == number, "of several moments")
            new = [path for path in nodes if "new" in path]
            expect(new == ([f"/live/new-{number}"] if number != "0" else []), f"{new} at {number}")
            seen.add(number)
    finally:
        over.set()
        writer.join()


def large_text(root: str, nodes: int) -> str:
    data = "x" * 400
    lines = [f'{{"path":"{root}/{n:06}","data":"{data} {n}"}}\n' for n in range(nodes)]
    return f'{{"path":"{root}","data":""}}\n' + "".join(lines)


@contextlib.contextmanager
def held_back(address: str) -> Iterator[str]:
    """Forwards only the first megabyte of each connection until the block ends, so that an import cannot finish."""
    host, port = address.split(":")
    released = threading.Event()

    def pump(source: socket.socket, sink: socket.socket) -> None:
        total = 0
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(65536):
                if (total := total + len(data)) > 1_000_000:
                    released.wait()
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)

    def forward() -> None:
        with contextlib.suppress(OSError):
            while True:
                ends = listener.accept()[0], socket.create_connection((host, int(port)))
                for direction in ends, ends[::-1]:
                    threading.Thread(target=pump, args=direction, daemon=True).start()

    with socket.create_server((host, 0)) as listener:
        threading.Thread(target=forward, daemon=True).start()
        try:
            yield f"{host}:{listener.getsockname()[1]}"
        finally:
            released.set()
            listener.shutdown(socket.SHUT_RDWR)


def case_dry_run_checks_sizes(hosts, zk, directory):
    """A dry run refuses a node that the import would refuse for its size."""
    zk.create("/big", b"x" * 9_000)
    text = good(hosts, "export", "/big")
    zk.delete("/big")
    code, _, errors = run(hosts, "import", "-", "--dry-run", "--request-bytes", 8_000, text=text)
    expect(code == 1 and "raise --request-bytes" in errors, f"{code}: {errors}")
    good(hosts, "import", "-", "--dry-run", "--request-bytes", 10_000, text=text)
    expect(not zk.exists("/big"), "a dry run created the node")


def case_goes_on(hosts: str, zk: Any, directory: pathlib.Path) -> None:
    """An import in many transactions is interrupted, and the same command finishes it."""
    file = directory / "large.jsonl"
    file.write_text(large_text("/large", NODES))
    with held_back(hosts.split(",")[0]) as address:
        begun = subprocess.Popen(command(address, "import", file, "--request-bytes", 8_000), stderr=subprocess.PIPE,
                                 text=True)
        wait_for(lambda: zk.exists("/large/000500"), DEADLINE_S, "the import has begun", 0.01)
        begun.send_signal(signal.SIGINT)
    _, errors = begun.communicate(timeout=DEADLINE_S)
    expect(begun.returncode == 1 and "parents first" in errors and "interrupted: " in errors, errors)
    zk.sync("/")
    count = len(zk.get_children("/large"))
    expect(500 < count < NODES and f"interrupted: {count + 1} changes" in errors, f"{count} are there: {errors}")
    counts = json.loads(good(hosts, "import", file, "--json"))
    expect(counts["created"] == NODES - count and counts["equal"] == count + 1, str(counts))
    expect(good(hosts, "export", "/large") == file.read_text(), "what is there")


def case_refusals(hosts: str, zk: Any, directory: pathlib.Path) -> None:
    """Bad input is refused by name before anything is written."""
    bad = '{"path":"/bad","data":""}\n{"path":"/bad/x","dta":""}\n'
    cases: List[Tuple[List[Any], str, int, str]] = [
        (["import"], bad, 2, 'standard input: line 2: unknown field "dta": did you mean data'),
        (["import", "/none/such"], "", 2, "/none/such: No such file"),
        (["import", directory], "", 2, "Is a directory"),
        (["import"], "", 2, "the input contains no nodes"),
        (["import", "--under", "x"], bad, 2, "x: not a valid node path"),
        (["import"], '{"path":"/bad","data":"' + "x" * 1_100_000 + '"}', 1, "/bad needs a request of 11000"),
        (["export", "/none"], "", 1, "/none: there is no such node"),
        (["export", "app"], "", 2, "app: not a valid node path"),
        (["export", "--output", "/none/such"], "", 1, "/none/such")]
    for arguments, text, code, why in cases:
        got, output, errors = run(hosts, *arguments, text=text)
        expect(got == code and why in errors and not output, f"{arguments}: {got}\n{output}{errors}")
    endless = subprocess.run(f"yes | {' '.join(command(hosts, 'import'))}", shell=True, capture_output=True, text=True,
                             timeout=DEADLINE_S, check=False)
    expect(endless.returncode == 2 and 'line 1: expected { to begin a node' in endless.stderr, endless.stderr)
    zk.sync("/")
    expect(not zk.exists("/bad"), "something was written")
    code, output, errors = run(hosts, "export", "/app", auth=None)
    expect(code == 1 and "/app/b: no permission to read the password hashes in its ACL; "
           "give other credentials" in errors and not output, errors)


def case_from_keeper(hosts: str, zk: Any, directory: pathlib.Path) -> None:
    """The nodes by which ClickHouse recognizes its own Keeper are not imported."""
    paths = ["/keeper", "/keeper/api_version", "/keeper/feature_flags", "/keeper/mine"]
    code, _, errors = run(hosts, "import", text="".join(f'{{"path":"{path}","data":"3"}}\n' for path in paths))
    expect(code == 0 and "/keeper/feature_flags is not imported" in errors, errors)
    zk.sync("/")
    expect(zk.get_children("/keeper") == ["mine"], "Keeper's system nodes were imported")
    zk.delete("/keeper", recursive=True)


CASES: List[Callable[[str, Any, pathlib.Path], None]] = [case_round_trip, case_numbers, case_differences,
                                                         case_one_moment, case_goes_on, case_dry_run_checks_sizes,
                                                         case_refusals, case_from_keeper]


def case_master_dies(cell: Cell, zk: Any) -> None:
    """The master is killed in the middle of an import, which does not mind."""
    master = cell.master()
    expect(master, "there is no master")
    file = cell.directory / "killed.jsonl"
    file.write_text(large_text("/killed", NODES))
    with held_back(cell.hosts(master)) as address:
        begun = subprocess.Popen(command(f"{address},{cell.hosts()}", "import", file, "--request-bytes", 8_000),
                                 stdout=subprocess.PIPE, text=True)
        wait_for(lambda: zk.exists("/killed/000500"), DEADLINE_S, "the import has begun", 0.01)
        cell.kill(master)
    output, _ = begun.communicate(timeout=2 * DEADLINE_S)
    expect(begun.returncode == 0 and f"made {NODES + 1} nodes" in output, f"{begun.returncode}: {output}")
    expect(good(cell.hosts(), "export", "/killed") == file.read_text(), "what is there")


def case_from_zookeeper(cell: Cell, old: Ensemble) -> None:
    """All that ZooKeeper has comes over, as docs/migrate/from-zookeeper.md tells it."""
    there, here = client(old.hosts()), client(cell.hosts())
    for _ in range(3):
        last = there.create("/numbered/n-", sequence=True, makepath=True)
    there.delete(last)
    good(cell.hosts(), "import", "--delete", "--yes", text=good(old.hosts(), "export"))
    expect(good(cell.hosts(), "export", "--without-numbers") == good(old.hosts(), "export", "--without-numbers"),
           "the trees differ")
    expect(here.create("/numbered/n-", sequence=True) > last, "a number is given out again")
    there.stop()
    here.stop()


def main() -> int:
    names = [f"{case.__name__[len('case_'):]} at {kind}" for kind in ("conclave", "zookeeper") for case in CASES]
    names += ["master_dies", "from_zookeeper"]
    arguments = options(names, __doc__).parse_args()
    with Cell(settings=SETTINGS) as cell, ZooKeeperEnsemble(replicas=1, settings=SETTINGS) as old:
        old.start()
        cell.start()
        clients = {}
        for ensemble in (cell, old):
            wait_for(lambda: ensemble.mode(1), DEADLINE_S, ensemble.describe, 0.1)
            clients[ensemble] = client(ensemble.hosts())
        begun = [functools.partial(case, ensemble.hosts(), zk, ensemble.directory)
                 for ensemble, zk in clients.items() for case in CASES]
        begun += [functools.partial(case_master_dies, cell, clients[cell]),
                  functools.partial(case_from_zookeeper, cell, old)]
        code = run_cases(dict(zip(names, begun, strict=True)), arguments.only, lambda: cell.evidence() + old.evidence())
        for zk in clients.values():
            zk.stop()
        return code


if __name__ == "__main__":
    sys.exit(main())
