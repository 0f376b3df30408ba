#!/usr/bin/python3
"""From Apache ZooKeeper to Conclave by files, and back, as docs/migrate/from-zookeeper.md tells it.

    migrate_test.py [--only NAME]

there_and_back: a server of Debian's ZooKeeper gets nodes of every kind and is killed. A cell that begins with its files
has each of them, with the same data, rights, versions, transactions and times. That cell, stopped, becomes an ensemble
of ZooKeeper again, which has the same nodes.
refuse: what is not there, or damaged, is refused by name, and nothing is made.

Prints the cases and `N passed, M failed`.
"""
import functools
import json
import pathlib
import re
import subprocess
import sys
import tempfile
from collections.abc import Callable
from typing import Any

from kazoo.client import KazooClient
from kazoo.security import make_acl, make_digest_acl

from cases import expect, run_chosen
from cell import Cell, Ensemble, conclave_binary, wait_for
from zk_ensemble import ZooKeeperEnsemble

DEADLINE_S = 60
OWN = ["/zookeeper/config"]  # each kind of server writes it itself


def connect(servers: Ensemble) -> KazooClient:
    client = KazooClient(hosts=servers.hosts(), timeout=10, auth_data=[("digest", "ann:secret")])
    client.start(timeout=DEADLINE_S)
    return client


def fill(client: KazooClient) -> None:
    """Nodes of every kind, changed and removed, some of them with rights of their own."""
    client.create("/app", b"one")
    for n in range(50):
        client.create(f"/app/{n:03}", b"x" * n)
    for n in range(0, 50, 3):
        client.delete(f"/app/{n:03}")
    for n in range(1, 50, 3):
        client.set(f"/app/{n:03}", f"again {n}".encode())
    for _ in range(5):
        client.create("/app/numbered-", sequence=True)
    client.create("/caf\u00e9", "\u20ac".encode())
    client.create("/rights", acl=[make_digest_acl("ann", "secret", all=True), make_acl("world", "anyone", read=True)])
    client.set_acls("/app", [make_acl("world", "anyone", all=True), make_acl("ip", "127.0.0.1", read=True)])
    client.create("/lives")
    client.create("/lives/with-its-client", ephemeral=True)
    with client.transaction() as together:
        together.create("/both", b"1")
        together.create("/both/of-them", b"2")
        together.set_data("/both", b"3")
    client.ensure_path("/zookeeper/quota/app")
    client.create("/zookeeper/quota/app/zookeeper_limits", b"count=1000,bytes=100000")
    client.create("/zookeeper/quota/app/zookeeper_stats", b"count=0,bytes=0")
    client.create("/app/counted", b"12345")


def everything(client: KazooClient) -> dict[str, Any]:
    """Data, stat and rights of each node."""
    client.sync("/")
    found = {}
    paths = ["/"]
    for path in paths:
        if path in OWN:
            continue
        data, stat = client.get(path)
        found[path] = (data, stat, sorted(map(str, client.get_acls(path)[0])))
        paths += [f"{path.rstrip('/')}/{name}" for name in client.get_children(path)]
    return found


def differences(before: dict[str, Any], after: dict[str, Any]) -> list[str]:
    return [f"{path}:\n    {before.get(path)}\n    {after.get(path)}"
            for path in sorted(before.keys() | after.keys()) if before.get(path) != after.get(path)]


def conclave(*arguments: object, code: int = 0) -> str:
    done = subprocess.run([str(conclave_binary()), *map(str, arguments)], capture_output=True, text=True,
                          timeout=DEADLINE_S, check=False)
    expect(done.returncode == code, f"{arguments}: exit code {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout + done.stderr


def begin_with(servers: Ensemble, data: pathlib.Path) -> None:
    """Each server of the ensemble begins with its directory in `data`."""
    for number, replica in servers.replicas.items():
        replica.data_dir = data / str(number)
        servers.configure(replica)
    servers.start()
    servers.wait_serving()


def there_and_back(scratch: pathlib.Path) -> None:
    with ZooKeeperEnsemble(replicas=1) as old:
        old.start()
        wait_for(lambda: old.mode(1), DEADLINE_S, "ZooKeeper serves")
        client = connect(old)
        fill(client)
        before = everything(client)
        last = client.last_zxid
        source = old.replicas[1].data_dir
        said = conclave("migrate", "import", "--zookeeper-data", source, "--data", scratch / "early", code=1)
        expect("Stop that server first" in said, f"a cell is made of the files of a server that runs: {said}")
        old.kill()
        old.java_options.append("-Dzookeeper.snapshot.compression.method=snappy")
        old.start()  # which writes a snapshot of all that
        wait_for(lambda: old.mode(1), DEADLINE_S, "ZooKeeper serves again")
        old.kill()
        client.stop()
        client.close()
        files = {p: p.read_bytes() for p in source.rglob("*") if p.is_file()}
        said = conclave("migrate", "import", "--zookeeper-data", source)
        expect(f"last transaction  {last:#x} " in said, f"not the last transaction, {last:#x}: {said}")
        expect("tree differed" not in said, f"its tree is not that of ZooKeeper: {said}")
        there = json.loads(conclave("migrate", "import", "--zookeeper-data", source, "--json"))
        expect(there["transaction"] == hex(last) and not there["running"] and not there["strayed"], f"JSON: {there}")
        made = scratch / "cell"
        said = conclave("migrate", "import", "--zookeeper-data", source, "--data", made, "--replicas", "1,2,3")
        expect(files == {p: p.read_bytes() for p in source.rglob("*") if p.is_file()}, "the files of ZooKeeper changed")
    for path in [path for path in before if path.startswith("/lives")]:
        del before[path]  # its clients are gone

    found = re.search(r"conclave\.cell\.incarnation=([0-9a-f]{16})", said)
    expect(found, f"no incarnation is printed: {said}")
    with Cell(settings={"conclave.cell.incarnation": found[1] if found else ""}) as cell:
        begin_with(cell, made)
        client = connect(cell)
        expect(client.get_children("/lives") == [], "an ephemeral node outlives its client")
        after = everything(client)
        del after["/lives"]
        expect(before == after, "the cell differs:\n" + "\n".join(differences(before, after)))
        name = client.create("/app/numbered-", sequence=True)
        expect(name > max(path for path in before if path.startswith("/app/numbered-")), f"{name} is no new number")
        expect(client.last_zxid > last, "transactions begin anew")
        client.delete("/lives")
        before = everything(client)
        client.stop()
        client.close()
        cell.stop()
        backup = scratch / "one.backup"
        conclave("backup", "save", backup, "--from", cell.replicas[1].data_dir)

    made = scratch / "zookeeper"
    conclave("migrate", "export", backup, "--zookeeper-data", made, "--servers", "1,2,3")
    said = conclave("migrate", "import", "--zookeeper-data", made / "1", code=1)
    expect("--zookeeper-logs" in said, f"it does not ask for the logs: {said}")
    conclave("migrate", "import", "--zookeeper-data", made / "1", "--zookeeper-logs", made / "1")
    with ZooKeeperEnsemble() as new:
        begin_with(new, made)
        client = connect(new)
        after = everything(client)
        expect(before == after, "ZooKeeper differs:\n" + "\n".join(differences(before, after)))
        client.create("/new")
        expect(client.create("/app/numbered-", sequence=True) > name, "numbers begin anew")
        client.stop()
        client.close()


def refuse(scratch: pathlib.Path) -> None:
    empty = scratch / "empty"
    empty.mkdir()
    for source in (scratch / "absent", empty):
        said = conclave("migrate", "import", "--zookeeper-data", source, "--data", scratch / "made", code=1)
        expect(str(source) in said, f"it does not name {source}: {said}")
    damaged = scratch / "damaged" / "version-2"
    damaged.mkdir(parents=True)
    (damaged / "snapshot.0").write_bytes(b"ZKSN" + bytes(100))
    said = conclave("migrate", "import", "--zookeeper-data", damaged.parent, "--data", scratch / "made", code=1)
    expect("snapshot.0: the snapshot has unsupported format version 0" in said, f"no reason is given: {said}")
    said = conclave("migrate", "export", damaged / "snapshot.0", "--zookeeper-data", scratch / "made", code=1)
    expect("not a backup" in said, f"it does not say that it is no backup: {said}")
    said = conclave("migrate", "export", damaged, "--zookeeper-data", scratch / "made", code=1)
    expect("conclave backup save" in said, f"it does not say what to do with a directory: {said}")
    expect(not (scratch / "made").exists(), "something was made of bad files")


CASES = {"there_and_back": there_and_back, "refuse": refuse}


def in_folder(case: Callable[[pathlib.Path], None]) -> None:
    with tempfile.TemporaryDirectory(prefix="conclave-migrate-") as scratch:
        case(pathlib.Path(scratch))


if __name__ == "__main__":
    sys.exit(run_chosen({name: functools.partial(in_folder, case) for name, case in CASES.items()}, __doc__))
