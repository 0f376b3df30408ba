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
import sys
import tempfile
from collections.abc import Callable

from kazoo.client import KazooClient

from harness.cases import expect, run_chosen
from harness.cell import Cell, Ensemble, wait_for
from harness.commands import conclave
from harness.kazoo_clients import Kazoo, end, started
from harness.trees import differences, everything, fill
from harness.zk_ensemble import ZooKeeperEnsemble

DEADLINE_S = 60


def connect(servers: Ensemble) -> KazooClient:
    client = Kazoo(servers.hosts(), auth_data=[("digest", "ann:secret")])
    client.start()
    return client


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
        end(client)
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
        cell.start()  # The data directories are still empty.
        for replica in cell.replicas.values():
            wait_for(lambda: "has no restored or imported data" in replica.log.read_text(), 10, cell.describe)
            expect(not cell.mode(replica.number), "an empty cell serves clients")
        cell.kill()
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
        end(client)
        with started(Kazoo(cell.hosts(1))) as client:
            client.sync("/")  # The backup is taken from this replica.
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
        end(client)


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
