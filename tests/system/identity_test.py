#!/usr/bin/python3
"""Real servers refuse data that is not their cell's, and a released cell gets its identity during a rolling upgrade.

    identity_test.py [--only NAME]

Prints the cases and `N passed, M failed`.
"""
import os
import shutil
import subprocess
import sys

from kazoo.client import KazooClient

from harness.cases import Skipped, expect, run_chosen
from harness.cell import HOST, Cell, conclave_binary, free_ports, wait_for
from harness.released import unpack
from harness.timing import hang_guard

LAST_RELEASE_WITHOUT_IDENTITY = "e81863dc"
WRONG_DATA = 5  # the exit code


def write(cell, *paths, at=()):
    client = KazooClient(cell.hosts(*at), timeout=30)
    client.start(timeout=hang_guard(30))
    for path in paths:
        client.retry(client.ensure_path, path)
    client.sync("/")
    names = set(client.get_children("/"))
    client.stop()
    client.close()
    return names


def identities(cell):
    return [cell.mntr(number).get("conclave_cell_identity") for number in cell.replicas]


def one_identity(cell):
    return wait_for(lambda: len(set(found := identities(cell))) == 1 and found[0], 10, lambda: f"{identities(cell)}")


def start_with(cell, number, directory):
    """Starts the replica on a copy of the directory."""
    cell.stop(number)
    shutil.rmtree(cell.replicas[number].data_dir)
    shutil.copytree(directory, cell.replicas[number].data_dir)
    cell.start(number)


def ends(cell, number, code, *words):
    replica = cell.replicas[number]
    wait_for(lambda: not replica.running(), 15, f"replica {number} stops")
    said = replica.log_tail(5)
    expect(replica.process.returncode == code and all(word in said for word in words),
           f"exit code {replica.process.returncode}:\n{said}")


def conclave(*words):
    return subprocess.run([conclave_binary(), *words], capture_output=True, text=True, timeout=hang_guard(30),
                          check=False)


def check(cell, number):
    return conclave("server", "--zoo-cfg", cell.replicas[number].config, "--check")


def former_cell():
    with Cell(settings={"reconfigEnabled": "true", "skipACL": "yes"}) as former, Cell(settings=former.settings) as cell:
        for one in (former, cell):
            one.start()
            one.wait_serving()
        write(former, *(f"/former{n}" for n in range(20)))
        write(cell, "/present")
        identity = one_identity(cell)
        expect(identity != one_identity(former), "two cells have one identity")
        backup = cell.directory / "one.backup"
        mixed = f"{cell.hosts(1)},{former.hosts(2)}"
        expect("different cells" in conclave("backup", "save", backup, "--servers", mixed).stderr, "saved either cell")
        expect(conclave("status", "--servers", mixed).returncode != 0, "two cells are healthy as one")
        conclave("backup", "save", backup, "--from", cell.replicas[1].data_dir)
        expect(identity in conclave("backup", "verify", backup).stdout, "the backup does not name its cell")
        former.stop()
        for number in (3, 1):  # the one that connects to the others, and the one that they connect to
            cell.stop(number)
            own = shutil.copytree(cell.replicas[number].data_dir, cell.directory / f"own{number}")
            start_with(cell, number, former.replicas[number].data_dir)
            ends(cell, number, WRONG_DATA, "belongs to another cell", identity, "move its data directory away")
            start_with(cell, number, own)
            cell.wait_serving()
        expect("different cells with the same name" in cell.replicas[2].log.read_text(), "the peers log no reason")
        expect(write(cell) == {"present", "zookeeper"}, "the tree has changed")

        expect(conclave("member", "remove", "--servers", cell.hosts(1, 2), "3").returncode == 0, "member remove")
        third = cell.replicas[3]
        absent = ["server.{0}={1}:{2}:{3}\nconclave.chubby.server.{0}={1}:{4}\n".format(n, HOST, *free_ports(3))
                  for n in (4, 5)]
        third.config.write_text(third.config.read_text() + "".join(absent))  # two of five peers do not stop it
        start_with(cell, 3, former.replicas[3].data_dir)
        line = f"3={HOST}:{third.peer_ports[0]}:{third.peer_ports[1]};{third.address}"
        added = conclave("member", "add", "--servers", cell.hosts(1, 2), line)
        expect(added.returncode != 0 and "has the data of another cell" in added.stderr, f"member add: {added}")


def leftover_cell_of_one():
    with Cell(replicas=1) as installed, Cell() as cell:
        installed.start()
        cell.start()
        wait_for(lambda: installed.mode(1), 30, "the cell of one serves")
        write(installed, "/alone")
        installed.stop()
        cell.wait_serving()
        cell.stop(1)
        served = cell.replicas[1].log.read_text().count("replica: serving")
        start_with(cell, 1, installed.replicas[1].data_dir)
        ends(cell, 1, WRONG_DATA, "belongs to another cell")
        expect(cell.replicas[1].log.read_text().count("replica: serving") == served, "it served as a second master")
        expect("a cell of one replica" in check(cell, 1).stderr, f"--check: {check(cell, 1)}")
        cell.stop(2)
        expect("a cell of one" not in check(cell, 2).stderr, f"--check: {check(cell, 2)}")


def older_copy():
    with Cell() as cell:
        cell.start()
        cell.wait_serving()
        cell.stop(2)
        older = shutil.copytree(cell.replicas[2].data_dir, cell.directory / "older")
        cell.start(2)
        cell.wait_serving()
        write(cell, "/later", at=[2])
        wait_for(lambda: len({cell.mntr(n).get("conclave_applied_zxid") for n in cell.replicas}) == 1, 10, "caught up")
        cell.stop(2)
        cell.wait_serving(1, 3)
        start_with(cell, 2, older)
        ends(cell, 2, WRONG_DATA, "older copy", "conclave member replace")
        checked = check(cell, 2)
        expect(checked.returncode == 2 and "older copy" in checked.stderr, f"--check: {checked}")
        saved = conclave("backup", "save", cell.directory / "old.backup", "--from", cell.replicas[2].data_dir)
        expect(saved.returncode == 1 and "older copy" in saved.stderr, f"backup save: {saved}")
        cell.stop()
        cell.start(2)
        ends(cell, 2, WRONG_DATA, "older copy")


def upgrade_and_roll_back():
    with Cell() as cell:
        released = unpack(LAST_RELEASE_WITHOUT_IDENTITY, cell.directory / "released")
        cell.binary = released
        cell.start()
        cell.wait_serving()
        written = {"zookeeper"}
        seen = []
        for step, program in enumerate([conclave_binary(), released, conclave_binary()]):
            for number in cell.replicas:
                cell.stop(number)
                cell.binary = program
                cell.start(number)
                cell.wait_serving()
                written.add(f"n{step}{number}")
                expect(write(cell, f"/n{step}{number}", at=[number]) == written, "writes are lost")
                if program != released:
                    seen.append(wait_for(lambda: identities(cell)[number - 1], 10, "an identity in a mixed cell"))
        expect(len(set(seen)) == 1, f"the identity changes: {seen}")


def root_on_another_users_directory():
    if os.geteuid() != 0:
        raise Skipped("it needs root")
    with Cell(replicas=1) as cell:
        cell.begin()
        expect("running as root" not in cell.logs(), "the server warns about root's own directory")
        cell.stop()
        os.chown(cell.replicas[1].data_dir, 1234, 1234)
        cell.begin()
        expect("running as root" in cell.logs(), "the server does not warn that the owner loses access")


if __name__ == "__main__":
    sys.exit(run_chosen({case.__name__: case for case in (former_cell, leftover_cell_of_one, older_copy,
                                                          upgrade_and_roll_back, root_on_another_users_directory)},
                        __doc__))
