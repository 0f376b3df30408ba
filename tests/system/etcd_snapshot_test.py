#!/usr/bin/python3
"""Snapshot files in both directions: from a cell into etcd, and from etcd into a cell.

    etcd_snapshot_test.py [--only NAME]

It uses the `etcd` and `etcdctl` on the PATH. Prints the cases and `N passed, M failed`.
"""
import random
import subprocess
import sys

from harness.cases import expect, run_chosen
from harness.cell import HOST, free_ports, wait_for
from harness.children import child
from harness.etcd_copies import both, expect_equal
from harness.etcdctl import Etcdctl
from harness.keys_cell import DEADLINE_S, Api, KeysCell


def fill(api):
    """Makes history, leases of both signs, and enough keys for a tree of several levels. It ends with a deletion."""
    draw = random.Random(1)
    for lease, ttl in ((7, 600), (-5, 900), (2**63 - 1, 9_000_000_000)):
        api.call("lease/grant", ID=lease, TTL=ttl)
    api.put_many({b"/many/%04d" % number: draw.randbytes(2000) for number in range(2000)})
    for _ in range(60):
        key = draw.choice([b"\0", b"\xff\xff", "ключ".encode(), b"/many/0007", b"z" * 3000])
        if draw.random() < 0.2:
            api.call("kv/deleterange", key=key)
        api.put(key, draw.randbytes(draw.choice([0, 1, 300])), draw.choice([0, 7, -5]))
    api.put(b"/large", draw.randbytes(1_400_000))
    api.call("kv/deleterange", key=b"/many/0100", range_end=b"/many/0102")


def restored(cell, file):
    """Starts an etcd from the file, and returns its process and its client."""
    port, peer_port = free_ports(2)
    data, api, peer = cell.directory / f"restored-{port}", Api(port), f"http://{HOST}:{peer_port}"
    Etcdctl(api.url)(f"snapshot restore {file} --data-dir {data} --initial-cluster default={peer} "
                     f"--initial-advertise-peer-urls {peer}")
    command = ["etcd", "--data-dir", str(data), "--listen-client-urls", api.url, "--advertise-client-urls", api.url,
               "--listen-peer-urls", peer, "--heartbeat-interval", "10", "--election-timeout", "50"]
    with open(f"{data}.log", "wb") as log:
        return subprocess.Popen(child(command), stdout=log, stderr=log), api


def into_etcd():
    with KeysCell() as cell:
        cell.start()
        cell.wait_open()
        source, file = cell.api(), cell.directory / "snapshot.db"
        ctl = Etcdctl(source.url)
        for prepare in (lambda api: None, fill):
            prepare(source)
            ctl(f"snapshot save {file}")
            ctl(f"snapshot status {file}")  # It checks the structure of the database.
            process, etcd = restored(cell, file)
            with process:
                try:
                    expect_equal(source, etcd)
                    revision = source.revision()
                    expect(etcd.revision() == revision, f"etcd is at {etcd.revision()}, not at {revision}")
                    if prepare is fill:
                        continues(etcd, revision)
                finally:
                    process.kill()


def continues(etcd, revision):
    """etcd can watch from the snapshot's revision, and can rewrite the whole tree."""
    with etcd.watch(revision) as messages:
        kinds = [event.get("type") for event in next(messages)["events"]]
        expect(kinds == ["DELETE", "DELETE"], f"the events of the last revision: {kinds}")
    etcd.call("lease/revoke", ID=-5)
    expect(all(kv.get("lease") != "-5" for kv in etcd.keys()), "a key has outlived its lease")
    etcd.call("kv/deleterange", key=b"\0", range_end=b"\0")
    etcd.call("kv/compaction", revision=etcd.put(b"last"), physical=True)
    etcd.call("maintenance/defragment")
    expect(len(etcd.keys()) == 1, "etcd has other keys than the last one")


def without_quorum():
    """A snapshot needs only one running replica, and a cell can import it too."""
    with KeysCell() as cell, KeysCell(1) as other:
        for one in (cell, other):
            one.start()
            one.wait_open()
        fill(cell.api())
        keys, file = cell.api().keys(), other.directory / "snapshot.db"
        cell.kill(2, 3)
        wait_for(lambda: "errors" in cell.api().call("maintenance/status"), DEADLINE_S, "the loss of the quorum")
        Etcdctl(cell.api().url)(f"snapshot save {file}")
        other.conclave("etcd", "import", "--from-file", file, "--to", other.api().url)
        expect(other.api().keys() == keys, "the keys differ")


def large_values():
    """The import applies the destination's request limit, and checks it before --replace deletes a key."""
    with KeysCell(1, settings={"conclave.etcd.request_bytes_max": "10MiB"}) as cell, KeysCell(1) as other:
        for one in (cell, other):
            one.start()
            one.wait_open()
            one.api().put(b"small")
        cell.api().put(b"very large", bytes(3_000_000))
        keys, others, file = cell.api().keys(), other.api().keys(), cell.directory / "snapshot.db"
        Etcdctl(cell.api().url)(f"snapshot save {file}")
        said = other.conclave("etcd", "import", "--from-file", file, "--to", other.api().url, "--replace", code=1)
        expect("etcd.request_bytes_max" in said and other.api().keys() == others, said)
        cell.conclave("etcd", "import", "--from-file", file, "--to", cell.api().url, "--replace")
        expect(cell.api().keys() == keys, "the keys differ")


def from_etcd():
    with both() as (source, cell):
        fill(source)
        source.add_user("app", "secret", "apps", {"permType": "READWRITE", "key": b"/app/", "range_end": b"/app0"})
        source.call("kv/compaction", revision=source.revision(), physical=True)
        file, copy = cell.directory / "snapshot.db", cell.api()
        Etcdctl(source.url)(f"snapshot save {file}")
        whole, bad = file.read_bytes(), cell.directory / "bad.db"
        for content, reason in ((whole[:len(whole) // 2], "truncated"), (whole[:-1], "checksum"), (b"", "empty"),
                                (whole[:50_000] + bytes([whole[50_000] ^ 1]) + whole[50_001:], "checksum"),
                                (b"\x1f\x8b" + whole, "not an etcd snapshot")):
            bad.write_bytes(content)
            said = cell.conclave("etcd", "import", "--from-file", bad, "--to", copy.url, code=2)
            expect(reason in said and "Nothing was changed" in said, said)
        cell.conclave("etcd", "import", "--from-file", file, "--to", copy.url)
        expect_equal(source, copy)
        expect(source.users_and_roles() == copy.users_and_roles(), f"users and roles: {copy.users_and_roles()}")
        expect(copy.revision() == source.revision() + 1, f"revision {copy.revision()} after {source.revision()}")


def passwords():
    """Passwords get from etcd into a cell, and from the cell's snapshot into etcd and into another cell."""
    known = {"root": "secret", "unicode": "пароль $x", "long": "0123456789" * 7 + "ab"}

    def check(api):
        api.call("auth/enable")
        for name, password in known.items():
            for wrong in (password[:-1], password[:71] + "\0x"):
                expect("token" not in api.answer("auth/authenticate", name=name, password=wrong), f"{name}: {wrong!r}")
            api.call("auth/authenticate", name=name, password=password)
        for password in ("", "unused"):
            expect("token" not in api.answer("auth/authenticate", name="none", password=password), "none logs in")

    with both() as (source, cell), KeysCell(1) as other:
        other.start()
        for name, password in (known | {"present": "old"}).items():
            source.add_user(name, password, name)
        source.call("auth/user/add", name="none", options={"no_password": True})
        source.answer("auth/user/changepw", name="none", password="unused")
        file, copy = cell.directory / "snapshot.db", cell.api()
        Etcdctl(source.url)(f"snapshot save {file}")
        copy.call("auth/user/add", name="present", password="new")
        said = cell.conclave("etcd", "import", "--from-file", file, "--to", copy.url)
        expect("passwords of 3 of the 5 users" in said and "user present is not copied" in said, said)

        costly = b"$2a$%d$" + b"a" * 53
        copy.call("auth/user/add", name="slow", hashedPassword=costly % 14)
        for bad in (costly % 15, (costly % 10)[:-1], b"secret"):
            refusal = copy.answer("auth/user/changepw", name="root", hashedPassword=bad)
            expect(refusal.get("code") == 3, f"{bad!r}: {refusal}")
        accounts = copy.users_and_roles()
        Etcdctl(copy.url)(f"snapshot save {file}")
        check(copy)
        expect("code" in copy.answer("auth/user/changepw", name="root", hashedPassword=costly % 10), "needs no login")

        other.wait_open()
        other.conclave("etcd", "import", "--from-file", file, "--to", other.api().url)
        check(other.api())
        other.api().log_in("present", "new")
        process, etcd = restored(cell, file)
        with process:
            try:
                expect(etcd.users_and_roles()[0] == accounts[0], f"etcd has {etcd.users_and_roles()}")
                check(etcd)
            finally:
                process.kill()


if __name__ == "__main__":
    sys.exit(run_chosen({case.__name__: case for case in (into_etcd, without_quorum, large_values, from_etcd,
                                                          passwords)}, __doc__))
