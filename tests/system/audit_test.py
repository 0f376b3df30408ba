#!/usr/bin/python3
"""The audit log: line by line as Apache ZooKeeper writes it, for whoever parses that; in JSON, for both protocols; and
a log that nobody reads holds nobody up.

    audit_test.py [--only NAME]

Prints the cases and `N passed, M failed`.
"""
import json
import os
import pathlib
import re
import signal
import subprocess
import urllib.request
from collections.abc import Callable

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException
from kazoo.security import make_acl, make_digest_acl

from harness.cases import Failed, expect, run_chosen
from harness.cell import HOST, Cell, Replica, four_letter_word, free_ports, wait_for
from harness.kazoo_clients import Kazoo, end
from harness.lock_commands import Commands
from harness.timing import hang_guard
from harness.zk_ensemble import LOGGER, ZooKeeperEnsemble

SOON_S = hang_guard(20)
# As Elastic's parser of ZooKeeper's audit log takes a line apart: time, level, class, and words that are key=value.
LINE = re.compile(r"^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3}\s+INFO\s+\S+:\s+(?P<fields>.*)$")
# What ZooKeeper records, and we do by the same names.
COMMON = {"serverStart", "serverStop", "create", "delete", "setData", "setAcl", "multiOperation",
          "ephemeralZNodeDeletionOnSessionCloseOrExpire"}

Record = dict[str, str]


def fields_of(text: str) -> Record:
    return dict(word.split("=", 1) for word in text.split())


def common(records: list[Record]) -> list[Record]:
    """Without what differs by nature (sessions), and the node of a failed transaction, which we add."""
    out = []
    for record in records:
        if record["operation"] not in COMMON:
            continue
        shown = {key: value for key, value in record.items() if key != "session"}
        if shown["operation"] == "multiOperation":
            shown.pop("znode", None)
        shown["user"] = ",".join(sorted(shown["user"].split(",")))
        out.append(shown)
    return out


def refused(call: Callable[[], object]) -> None:
    try:
        call()
    except KazooException:
        return
    raise Failed("done, and should have been refused")


def client_of(replica: Replica, *users: str) -> KazooClient:
    client = Kazoo(replica.address, auth_data=[("digest", user) for user in users])
    client.start()
    return client


def use(replica: Replica) -> None:
    """Everything that both record."""
    client = client_of(replica, "alice:password")
    client.create("/a", b"data")
    refused(lambda: client.create("/a"))
    client.create("/a/n-", sequence=True)
    client.set("/a", b"more data")
    refused(lambda: client.set("/a", b"", version=99))
    client.set_acls("/a", [make_acl("world", "anyone", all=True)])
    client.create("/b")
    client.delete("/b")
    refused(lambda: client.delete("/b"))
    done = client.transaction()
    done.create("/m")
    done.set_data("/m", b"x")
    done.delete("/m")
    done.commit()
    failing = client.transaction()
    failing.delete("/none")
    failing.commit()
    client.create("/mine", ephemeral=True)
    end(client)


def lines_of(path: pathlib.Path) -> list[str]:
    return path.read_text().splitlines() if path.exists() else []


class RecordedCell(Cell):
    """Its replicas write audit.log beside their data."""

    def __init__(self, replicas: int = 1, **settings: object) -> None:
        named = {f"conclave.audit.{key}": value for key, value in settings.items()}
        on = {"audit.enable": "true", "conclave.audit.file": "audit.log"}
        super().__init__(replicas=replicas, settings=on | named)

    def log(self, number: int = 1) -> pathlib.Path:
        path: pathlib.Path = self.replicas[number].directory / "audit.log"
        return path

    def records(self) -> list[dict[str, object]]:
        """Of all replicas, in JSON."""
        return [json.loads(line) for number in self.replicas for line in lines_of(self.log(number))]

    def await_record(self, **wanted: object) -> dict[str, object]:
        def found() -> dict[str, object] | None:
            return next((r for r in self.records() if all(r.get(key) == value for key, value in wanted.items())), None)

        record: dict[str, object] = wait_for(found, SOON_S, lambda: f"no record {wanted}: {self.records()}")
        return record


# ---- cases


def like_zookeeper() -> None:
    expect(LOGGER.is_file(), "slf4j-simple is not installed: ZooKeeper has no log")
    logged = "-Dorg.slf4j.simpleLogger.log.org.apache.zookeeper.audit=info"
    zookeeper = ZooKeeperEnsemble(replicas=1, settings={"audit.enable": "true"}, java_options=[logged])
    theirs: list[Record] = []
    with zookeeper:
        zookeeper.start()
        wait_for(lambda: zookeeper.mode(1) == "standalone", 40, zookeeper.describe, 0.1)
        use(zookeeper.replicas[1])
        zookeeper.stop()
        lines = lines_of(zookeeper.replicas[1].log)
        theirs = common([fields_of(line.split(" - ", 1)[1]) for line in lines if "operation=" in line])
    cell = RecordedCell()
    with cell:
        cell.begin()
        use(cell.replicas[1])
        cell.stop()
        ours = []
        for line in lines_of(cell.log()):
            found = LINE.match(line)
            if not found:
                raise Failed(f"not in the form of ZooKeeper's loggers: {line}")
            ours.append(fields_of(found["fields"]))
    expect(len(theirs) > 15, f"ZooKeeper says little: {theirs}")
    for one, other in zip(theirs, common(ours)):
        expect(one == other, f"ZooKeeper: {one}\nhere:      {other}")
    expect(len(theirs) == len(common(ours)), f"ZooKeeper: {theirs}\nhere: {common(ours)}")


def who_did_what() -> None:
    """Three replicas, both protocols; each records its own clients, and nobody a secret."""
    with RecordedCell(replicas=3, format="json") as cell:
        cell.start()
        cell.wait_serving()
        client = client_of(cell.replicas[2], "alice:PASSWORD")
        evil = '/line", "operation":"forged","x":"\\'
        client.create(evil, b"CONTENTS")
        client.set_acls(evil, [make_digest_acl("bob", "PASSWORD", all=True)])
        record = cell.await_record(operation="create", znode=evil)
        expect(record["replica"] == 2 and record["ip"] == HOST and record["result"] == "success", f"{record}")
        expect(record["user"] == [f"ip:{HOST}", "digest:alice"], f"{record}")
        expect(record["session"] == f"{client.client_id[0]:#x}", f"{record}")
        expect(cell.await_record(operation="setAcl")["acl"] == ["digest:bob:x:cdrwa"], "the list of rights")
        refused(lambda: client.get(evil))
        refused(lambda: client.set(evil, b"CONTENTS"))
        expect(cell.await_record(operation="setData", znode=evil)["reason"] == "not authorised", "a refused write")
        end(client)

        commands = Commands(cell)
        for contents in ("CONTENTS", "CONTENTS too"):  # made, then changed
            commands.good("put", "/file", contents, "--user", "carol:PASSWORD")
        commands.good("lock", "/file", "--user", "carol:PASSWORD", "--", "true")
        master = cell.master()
        for operation in ("setData", "acquireLock", "releaseLock"):
            record = cell.await_record(operation=operation, znode="/file", result="success")
            expect(record["replica"] == master and record["user"] == [f"ip:{HOST}", "digest:carol"], f"{record}")
        expect(cell.await_record(operation="create", znode="/file")["znode_type"] == "file", "a file")

        bad = client_of(cell.replicas[1])
        refused(lambda: bad.add_auth("nothing", "eve:PASSWORD"))
        cell.await_record(operation="authenticate", result="failure")
        end(bad)
        cell.stop()
        text = "".join(cell.log(number).read_text() for number in cell.replicas)
        expect("PASSWORD" not in text and "CONTENTS" not in text, "a secret is in the log")
        expect(not any(record["operation"] == "forged" for record in cell.records()), "a forged line")


def filters_and_rotation() -> None:
    """Only what was asked for, reads too; SIGHUP goes on in a new file."""
    with RecordedCell(format="json", operations="getData,Delete", subtrees="/secrets") as cell:
        cell.begin()
        client = client_of(cell.replicas[1])
        for path in ("/secrets", "/secrets/key", "/other"):
            client.create(path)
            client.get(path)
        client.delete("/other")
        cell.await_record(operation="getData", znode="/secrets/key")
        cell.log().rename(cell.log().with_suffix(".1"))
        os.kill(cell.replicas[1].pid, signal.SIGHUP)
        wait_for(cell.log().exists, SOON_S, "no new file")
        client.delete("/secrets/key")
        cell.await_record(operation="delete")
        end(client)
        cell.stop()
        files = (cell.log().with_suffix(".1"), cell.log())
        seen = [[json.loads(line)["operation"] for line in lines_of(path)] for path in files]
        expect(seen == [["getData", "getData"], ["delete"]], f"{seen}")

        cell.log().unlink()
        cell.log().mkdir()
        done = subprocess.run(cell.command(cell.replicas[1]), cwd=cell.replicas[1].directory, capture_output=True,
                              text=True, timeout=SOON_S, check=False)
        expect(done.returncode == 1 and "cannot open the audit log audit.log: Is a directory" in done.stderr, f"{done}")


def nobody_waits() -> None:
    """A pipe that nobody reads: clients go on, what was dropped is counted and said."""
    with RecordedCell(format="json", queue_bytes_max=1 << 20) as cell:
        port = free_ports(1)[0]
        with open(cell.replicas[1].config, "a", encoding="utf-8") as config:
            config.write(f"admin.serverAddress={HOST}\nadmin.serverPort={port}\n")
        os.mkfifo(cell.log())
        reader = os.open(cell.log(), os.O_RDONLY | os.O_NONBLOCK)
        cell.begin()
        client = client_of(cell.replicas[1])
        client.create("/n")
        writes = 2_000
        for call in [client.create_async(f"/n/{number:01000}") for number in range(writes)]:
            call.get(timeout=SOON_S)

        def dropped() -> int:
            with urllib.request.urlopen(f"http://{HOST}:{port}/metrics", timeout=SOON_S) as answer:
                found = re.search(r"^conclave_audit_dropped (\d+)$", answer.read().decode(), re.MULTILINE)
            return int(found[1]) if found else 0

        lost = wait_for(dropped, SOON_S, "nothing is dropped")
        expect(lost < writes, f"{lost} of {writes} dropped")
        wait_for(lambda: "audit: audit records were dropped" in cell.replicas[1].log.read_text(), SOON_S,
                 "the log says nothing")
        text = b""

        def said() -> bool:
            nonlocal text
            try:
                text += os.read(reader, 1 << 20)
            except BlockingIOError:
                pass
            return re.search(rb'"operation":"recordsDropped".*\n', text) is not None

        wait_for(said, SOON_S, "the audit log does not tell of its gap", 0)
        gap = next(json.loads(line) for line in text.splitlines() if b"recordsDropped" in line)
        expect(gap["count"] == lost, f"{gap}, and {lost} were dropped")
        end(client)
        expect(cell.stop() == {1: 0}, "it does not stop")
        os.close(reader)


def to_standard_output() -> None:
    """With ZooKeeper's key alone."""
    with Cell(replicas=1, settings={"audit.enable": "true"}) as cell:
        cell.start()
        wait_for(lambda: four_letter_word(cell.replicas[1].client_port, "ruok"), SOON_S, cell.describe)
        cell.stop()
        lines = [found["fields"] for found in map(LINE.match, lines_of(cell.replicas[1].log)) if found]
        expect([fields_of(line)["operation"] for line in lines] == ["serverStart", "serverStop"], f"{lines}")


CASES = {"like_zookeeper": like_zookeeper, "who_did_what": who_did_what, "filters_and_rotation": filters_and_rotation,
         "nobody_waits": nobody_waits, "to_standard_output": to_standard_output}


if __name__ == "__main__":
    raise SystemExit(run_chosen(CASES, __doc__))
