#!/usr/bin/python3
"""The keyspace of the etcd v3 API through the life of a cell: restarts, snapshots, lost disks, backups, an upgrade from
a release without it, full memory, a witness, the audit log.

    keys_life_test.py [--only NAME] [--long]

`--long` adds the cases that take seconds. Prints the cases and `N passed, M failed`.
"""
import json
import os
import pathlib
import re
import shutil
import signal
import sys
from collections.abc import Iterator

from harness.cases import expect
from harness.cell import wait_for
from harness.commands import incarnation_in
from harness.keys_cell import (BCRYPT_OF_SECRET, DEADLINE_S, EVERYTHING, UNAVAILABLE, Api, Json, KeysCell,
                               run_short_or_long)
from harness.released import unpack
from harness.superuser import SUPER, SUPER_DIGEST
from harness.witness_cell import WitnessCell

MIB = 1 << 20
CHANGEABLE = {"reconfigEnabled": "true", "skipACL": "yes"}
WITH_SUPER = {"DigestAuthenticationProvider.superDigest": SUPER_DIGEST}
AS_SUPER = ("--auth", f"digest:{SUPER}")
SHORT_LOG = {"snapCount": 50, "conclave.storage.log_bytes_in_memory": MIB, "preAllocSize": 1024,
             "conclave.storage.snapshot_share_percent": 0}
WITHOUT_KEYS = "c20c01e"


def fill(api: Api) -> None:
    """Keys with history, a lease, a user; more entries than `snapCount` of SHORT_LOG."""
    api.answer("lease/grant", ID=7, TTL=600)
    api.put_many({b"/key/%03d" % number: b"first" for number in range(200)})
    for number in range(60):
        api.put(b"/key/%03d" % (number % 20), b"%d" % number, lease=7 if number % 3 else 0)
    api.call("kv/deleterange", key=b"/key/100", range_end=b"/key/150")
    api.call("auth/role/add", name="readers")
    api.call("auth/role/grant", name="readers", perm={"key": b"/key/", "range_end": b"/key0"})


def state_of(api: Api) -> tuple[object, ...]:
    return api.keys(), api.leases(), api.users_and_roles()


def events_through(messages: Iterator[Json], revision: int) -> list[Json]:
    events: list[Json] = []
    while not events or int(events[-1]["kv"]["mod_revision"]) < revision:
        message = next(messages)
        expect("canceled" not in message, f"the watch is canceled: {message}")
        events += message.get("events", [])
    return events


def history_of(api: Api, first: int = 2) -> list[Json]:
    with api.watch(first) as messages:
        return events_through(messages, api.revision())


def wait_line(cell: KeysCell, text: str, *numbers: int) -> None:
    wait_for(lambda: any(text in cell.replicas[number].log.read_text() for number in numbers or cell.replicas),
             DEADLINE_S, f"`{text}` in a log")


def write_node(cell: KeysCell, path: str, *numbers: int) -> None:
    cell.conclave("shell", cell.hosts(*numbers), "create", path)


def lose_disk(cell: KeysCell, number: int) -> None:
    cell.kill(number)
    shutil.rmtree(cell.replicas[number].data_dir)
    cell.replicas[number].data_dir.mkdir()
    cell.configure(cell.replicas[number])


def restarts() -> None:
    """From snapshots and the log behind them; with the API off for a while; and a replica from an empty disk."""
    with KeysCell(settings=SHORT_LOG | CHANGEABLE) as cell:
        cell.start()
        cell.wait_open()
        fill(cell.api())
        for number in cell.replicas:
            wait_line(cell, "snapshot taken", number)
        cell.api().put(b"behind the snapshot")
        state, history = state_of(cell.api()), history_of(cell.api())

        for cell.offers in (False, True):
            cell.kill()
            for replica in cell.replicas.values():
                cell.configure(replica)
            cell.start()
            cell.wait_serving()
            if not cell.offers:
                expect("Refused" in cell.api().attempt("kv/range", key=b"a")["message"], "the API is not off")
                write_node(cell, "/without")
        cell.wait_open()
        lose_disk(cell, 3)
        cell.start(3)
        for number in cell.replicas:
            expect(state_of(cell.api(number)) == state, f"replica {number} has other keys, leases or users")
            expect(history_of(cell.api(number)) == history, f"replica {number} has another history")


def far_behind() -> None:
    """A stopped replica gets a snapshot, and its watch goes on without a gap. Then another one is replaced."""
    with KeysCell(settings=SHORT_LOG | CHANGEABLE) as cell:
        cell.start()
        cell.wait_open()
        master = cell.wait_serving()
        late, other = cell.followers()
        api = cell.api(master)
        with cell.api(late).watch(2) as messages:
            api.put(b"before")
            events = events_through(messages, 2)
            os.kill(cell.replicas[late].pid, signal.SIGSTOP)
            for number in range(700):
                api.put(b"/large/%d" % (number % 5), bytes([number % 256]) * 60_000)
            wait_line(cell, "it will need a snapshot", master)  # The master keeps its log for up to 30 seconds.
            api.put(b"beyond the log")
            os.kill(cell.replicas[late].pid, signal.SIGCONT)
            events += events_through(messages, api.revision())
            wait_line(cell, "receiving a snapshot", late)
            expect(events == history_of(api), "the watch has other events than the history")

            lose_disk(cell, other)
            cell.start(other)
            cell.conclave("member", "replace", "--servers", cell.hosts(master, late), other, cell.spec(other))
            cell.wait_open()
            expect(len(events_through(messages, cell.api(other).put(b"after"))) >= 1, "the watch has ended")
            expect(state_of(cell.api(other)) == state_of(api), "the new member has another state")


def backups() -> None:
    """Each way back has the keys, at later revisions than any that clients saw; each command says that it has them."""
    with KeysCell(settings=WITH_SUPER) as cell:
        replica, api, folder = cell.replicas[1], cell.api(), cell.directory

        def says(text: str, *arguments: object) -> str:
            said = cell.conclave(*arguments)
            expect(text in said, f"{arguments} does not say `{text}`: {said}")
            return said

        cell.start()
        cell.wait_open()
        fill(api)
        api.call("auth/user/add", name="root", hashedPassword=BCRYPT_OF_SECRET)
        api.call("auth/user/grant", user="root", role="root")
        earlier = state_of(api)
        cell.conclave("backup", "archive", folder / "archive", "--from", replica.data_dir)
        said = says(", 150 keys at", "backup", "save", folder / "early", "--from", replica.data_dir)
        moment = re.findall(r"transaction (0x\w+)", said)[0]
        api.call("kv/deleterange", key=b"/key/000", range_end=b"/key/050")
        later, seen = state_of(api), api.revision()
        cell.conclave("backup", "archive", folder / "archive", "--from", replica.data_dir)
        cell.conclave("backup", "save", folder / "sent", "--servers", cell.hosts(), *AS_SUPER)
        (folder / "cell.toml").write_text(
            f'[replica]\ndata_directory = "{replica.data_dir}"\n[clients]\nport = {replica.client_port}\n')
        says(", 100 keys at", "cells", "backup", folder / "cells", "--config", folder / "cell.toml")
        cell.kill()

        says(", 100 keys and", "backup", "verify", folder / "sent")
        expect(json.loads(cell.conclave("backup", "verify", "--json", folder / "sent"))["keys"] == 100, "verify --json")
        says("100 keys of the etcd v3 API are not exported", "migrate", "export", folder / "sent",
             "--zookeeper-data", folder / "zk")
        says(", 100 keys.", "site", "recover", "--zoo-cfg", replica.config, "--lost", "2,3", "--dry-run")
        cell.conclave("backup", "save", folder / "then", "--from", folder / "archive", "--until", moment)

        ways: list[tuple[str, list[object], object]] = [
            ("keys              100", ["recover", "--yes", "--from", replica.data_dir], later),
            (", 100 keys at", ["backup", "restore", folder / "sent"], later),
            (", 150 keys at", ["backup", "restore", folder / "then"], earlier)]
        for number, (text, command, state) in enumerate(ways):
            replica.data_dir = folder / f"new-{number}"
            said = says(text, *command, "--data", replica.data_dir)
            cell.settings["conclave.cell.incarnation"] = incarnation_in(said)
            cell.configure(replica)
            cell.start(1)
            expect(state_of(api) == state, f"{command}: other keys, leases or users")
            expect(api.revision() > seen and f"revision {api.revision()}:" in said, f"after {seen}: {said}")
            with api.watch(seen + 1) as messages:
                expect(next(messages).get("compact_revision") == str(api.revision()), "an old watch goes on")
            seen = api.put(b"new")
            api.call("auth/enable")
            api.call("auth/authenticate", name="root", password="secret")
            cell.kill()


def upgrade() -> None:
    """The keyspace opens when the last replica is upgraded. From then on the release without it is refused."""
    with KeysCell(settings=CHANGEABLE | WITH_SUPER) as cell:
        new, old = cell.binary, unpack(WITHOUT_KEYS, cell.directory / "conclave")

        def start(number: int, program: pathlib.Path) -> None:
            cell.binary, cell.offers = program, program == new
            cell.configure(cell.replicas[number])
            cell.start(number)
            cell.binary = new

        def restart(number: int, program: pathlib.Path) -> None:
            cell.stop(number)
            start(number, program)
            cell.wait_serving()

        for number in cell.replicas:
            start(number, old)
        cell.wait_serving()
        for number, program in ((1, new), (2, new), (1, old), (1, new)):  # until it opens there is a way back
            restart(number, program)
            if program == new:
                wait_for(lambda: "not capable" in str(cell.api(number).attempt("kv/put", key=b"early")), DEADLINE_S,
                         "`not capable`")
        restart(3, new)
        cell.wait_open()
        expect(cell.api().revision() == 1, "a refused put was done")
        cell.api().put(b"key")

        fill(cell.api())
        cell.conclave("backup", "save", cell.directory / "backup", "--servers", cell.hosts(3), *AS_SUPER)
        cell.stop(3)  # with the snapshot that it has sent
        snapshots = sorted(cell.replicas[3].data_dir.glob("snapshots/*"))
        start(3, old)
        expect(cell.replicas[3].process.wait(DEADLINE_S) == 1, "the former release does not refuse the data")
        wait_line(cell, "snapshot format version 2", 3)
        expect(sorted(cell.replicas[3].data_dir.glob("snapshots/*")) == snapshots, "it has put snapshots aside")
        start(3, new)
        expect(cell.api(3).get(b"key") == b"", "the former release has damaged the data")

        cell.conclave("member", "remove", "--servers", cell.hosts(1, 2), 3)
        lose_disk(cell, 3)
        start(3, old)
        for number in (1, 2):
            wait_line(cell, "a peer runs a release without support for the etcd keyspace", number)
        said = cell.conclave("member", "add", "--servers", cell.hosts(1, 2), cell.spec(3), code=1)
        expect("release" in said, said)
        wait_line(cell, "refused a member whose release", 1, 2)
        expect(len(cell.api().call("cluster/member/list")["members"]) == 2, "it has become a member")
        cell.api().put(b"goes on")


def full_memory() -> None:
    """History fills its half: puts are refused, deletions and the tree go on, and the compaction ends the alarm."""
    settings = {"conclave.memory.tree_bytes_max": 8 * MIB, "conclave.etcd.history_min_ms": 3000}
    with KeysCell(1, settings=settings) as cell:
        cell.start()
        api = cell.api()
        api.put(b"spare")

        def put_hot() -> Json:
            return api.answer("kv/put", key=b"hot", value=os.urandom(200_000))

        refusal = wait_for(lambda: put_hot().get("message"), DEADLINE_S, "a put is refused", 0)
        expect(refusal == "etcdserver: mvcc: database space exceeded", refusal)
        expect(api.call("kv/deleterange", key=b"spare")["deleted"] == "1", "nothing is deleted")
        write_node(cell, "/beside")
        wait_for(lambda: "code" not in put_hot(), DEADLINE_S, "puts go on")

        count = 0  # of keys that stay, so that the alarm does until they are deleted
        while "code" not in api.answer("kv/put", key=b"%d" % count, value=os.urandom(200_000)):
            count += 1
            expect(count < 50, "10 MB are within a limit of 8 MiB")
        expect([alarm["alarm"] for alarm in api.call("maintenance/alarm")["alarms"]] == ["NOSPACE"], "no alarm")
        api.call("kv/deleterange", **EVERYTHING)
        wait_for(lambda: "alarms" not in api.call("maintenance/alarm"), DEADLINE_S, "the alarm ends")
        api.put(b"again", bytes(200_000))


class KeysWitnessCell(KeysCell, WitnessCell):
    pass


def witness() -> None:
    """It offers no keys and is not listed for clients; with it one full replica goes on."""
    with KeysWitnessCell() as cell:
        cell.start()
        cell.wait_open(1, 2)
        fill(cell.api())
        state, master = state_of(cell.api()), cell.wait_in_step(1, 2, 3)
        urls = [member.get("clientURLs") for member in cell.api().call("cluster/member/list")["members"]]
        expect(len(urls) == 3 and {url[0] for url in urls if url} == {cell.api(1).url, cell.api(2).url}, f"{urls}")
        answer = cell.api(3).attempt("kv/range", key=b"/key/001", serializable=True)
        expect(answer.get("code") == UNAVAILABLE, f"the witness answers {answer}")
        cell.kill(master)
        left = cell.api(3 - master)
        expect(state_of(left) == state, "the other full replica has another state")
        left.put(b"with the witness")
        cell.start(master)
        expect(state_of(cell.api(master)) == state_of(left), "the former master has another state")


def audit() -> None:
    """Changes and refusals with their user and key, and never a value, password or token."""
    with KeysCell(1, settings={"audit.enable": "true", "conclave.audit.format": "json"}) as cell:
        cell.start()
        api = cell.api()
        api.add_user("app", "PASSWORD", "apps", {"permType": "WRITE", "key": b"/app/", "range_end": b"/app0"})
        api.enable_authentication("PASSWORD")
        api.log_in("app", "PASSWORD")
        api.put(b'/app/\n{"operation":"forged"}', b"VALUE")
        api.answer("kv/put", key=b"/other", value=b"VALUE")
        api.call("kv/deleterange", key=b"/app/last")
        wait_line(cell, "/app/last")
        log = cell.replicas[1].log.read_text()
        records = [json.loads(line) for line in log.splitlines() if line.startswith("{")]
        told = [(record["operation"], record.get("znode", "")[:6], record["result"]) for record in records
                if "app" in str(record.get("user"))]
        expect(told[-3:] == [("putKey", "/app/\n", "success"), ("putKey", "/other", "failure"),
                             ("deleteKeys", "/app/l", "success")], f"{records}")
        named = {(record["operation"], record.get("znode")) for record in records}
        expect({("changeUsers", "add role apps"), ("authenticate", "app")} <= named, f"{named}")
        expect(not any(secret in log for secret in ("PASSWORD", "VALUE", "VkFMVUU", api.token)), "it has a secret")


if __name__ == "__main__":
    sys.exit(run_short_or_long([restarts, backups, upgrade, witness], [far_behind, full_memory, audit], __doc__))
