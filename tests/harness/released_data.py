"""Writes the frozen data of a release, and checks that a program opens it unchanged."""
import hashlib
import json
import pathlib
import socket
import subprocess
import tarfile
from typing import Any

from kazoo.client import KazooClient
from kazoo.security import make_digest_acl

from harness.cell import Cell, Replica, four_letter_word, wait_for
from harness.timing import hang_guard

ENGINES = ("paxos", "raft")
# The addresses of the members are part of the data: these are for ever.
CLIENT_PORT, PEER_PORT, CHUBBY_PORT = 21810, 28880, 21900
LONG_MS = 2_000_000_000  # a session that is still there when its data are opened years later
JANE = ("digest", "jane:secret")


def host(number: int) -> str:
    return f"127.71.0.{number}"


class ReleasedCell(Cell):
    """Three replicas at the addresses that released data name."""

    def __init__(self, program: pathlib.Path, engine: str, data: pathlib.Path | None = None) -> None:
        self.reservation = socket.socket(socket.AF_UNIX)
        wait_for(self.reserve_addresses, 120, "another test releases the addresses")
        super().__init__(binary=program, engine=engine, settings={"maxSessionTimeout": LONG_MS, "snapCount": 400})
        if data is not None:
            with tarfile.open(data) as archive:
                archive.extractall(self.directory)

    def reserve_addresses(self) -> bool:
        try:
            self.reservation.bind("\0conclave test addresses of released data")
        except OSError:
            return False
        return True

    def close(self) -> None:
        super().close()
        self.reservation.close()

    def configure(self, replica: Replica) -> None:
        settings = self.default_settings() | self.settings | {
            "dataDir": replica.data_dir, "clientPort": CLIENT_PORT, "clientPortAddress": host(replica.number),
            "reconfigEnabled": "true", "extendedTypesEnabled": "true"}
        for number in (1, 2, 3):
            settings[f"server.{number}"] = f"{host(number)}:{PEER_PORT}:{PEER_PORT + 1};{host(number)}:{CLIENT_PORT}"
            settings[f"conclave.chubby.server.{number}"] = f"{host(number)}:{CHUBBY_PORT}"
        replica.config.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        (replica.data_dir / "myid").write_text(f"{replica.number}\n")

    def mode(self, number: int) -> str | None:
        answer = four_letter_word(CLIENT_PORT, "srvr", host=host(number)) or ""
        return next((line[6:].strip() for line in answer.splitlines() if line.startswith("Mode: ")), None)

    def hosts(self, *numbers: int) -> str:
        return ",".join(f"{host(number)}:{CLIENT_PORT}" for number in numbers or (1, 2, 3))

    def chubby_hosts(self) -> str:
        return ",".join(f"{host(number)}:{CHUBBY_PORT}" for number in (1, 2, 3))

    def client(self, **options: Any) -> KazooClient:
        client = KazooClient(self.hosts(), timeout=LONG_MS / 1000, auth_data=[JANE], **options)
        client.start(timeout=hang_guard(self.start_deadline_s))
        return client

    def lock_service(self, *words: str) -> str:
        done = subprocess.run([self.binary, *words, "--servers", self.chubby_hosts()], capture_output=True,
                              text=True, timeout=hang_guard(30), check=True)
        return done.stdout


def tree(client: KazooClient, path: str = "/") -> dict[str, Any]:
    """Every node with its data (long ones by their hash), stat and ACL."""
    data, stat = client.get(path)
    shown = data.hex() if len(data) < 200 else f"{len(data)} bytes, {hashlib.sha256(data).hexdigest()[:16]}"
    nodes = {path: {"data": shown, "stat": list(stat), "acl": sorted(map(str, client.get_acls(path)[0]))}}
    for child in client.get_children(path):
        nodes |= tree(client, f"{path.rstrip('/')}/{child}")
    return nodes


def opens_whole(program: pathlib.Path, release: pathlib.Path, engine: str) -> list[str]:
    """What differs when `program` opens the data of the release."""
    with ReleasedCell(program, engine, release / f"{engine}.tar.gz") as cell:
        before = json.loads((cell.directory / "expected.json").read_text())
        cell.start()
        cell.wait_serving()
        session = before["session"]
        client = cell.client(client_id=(session["id"], bytes.fromhex(session["password"])))
        wrong = [] if client.client_id[0] == session["id"] else ["the session is gone"]
        now, then = tree(client), before["nodes"]
        wrong += [f"{path}: {now.get(path)}, was {then.get(path)}"
                  for path in sorted(now | then) if now.get(path) != then.get(path)]
        for path, stat in before["locks"].items():
            found = json.loads(cell.lock_service("stat", "--json", path))
            wrong += [f"{path}: {key} is {found.get(key)}, was {value}"
                      for key, value in stat.items() if found.get(key) != value]
        client.stop()
        return wrong


def fill(cell: ReleasedCell, client: KazooClient) -> None:
    """Some of everything that a cell keeps; the last of it behind the newest snapshot."""
    for number in range(300):
        client.create(f"/app/{number:03}", f"value {number}".encode(), makepath=True)
    for number in range(0, 300, 7):
        client.set(f"/app/{number:03}", b"changed")
        client.delete(f"/app/{number + 1:03}")
    client.create("/long", bytes(number * 7 % 251 for number in range(900_000)))
    client.create("/ключ-鍵", "値 🔑".encode())
    client.create("/private", b"", acl=[make_digest_acl(*JANE[1].split(":"), all=True)])
    for _ in range(12):
        client.create("/queue/item-", b"", sequence=True, makepath=True)
        client.create("/live/worker-", b"", sequence=True, ephemeral=True, makepath=True)
    shell = [cell.binary, "shell", cell.hosts()]
    subprocess.run([*shell, "create", "-c", "/container", "holds"], check=True, capture_output=True)
    subprocess.run([*shell, "create", "-t", str(LONG_MS), "/ttl", "lives long"], check=True, capture_output=True)
    cell.lock_service("put", "-p", "/locks/file", "contents")
    subprocess.run([cell.binary, "lock", "--servers", cell.chubby_hosts(), "/locks/nightly", "--", "true"], check=True)
    for number in range(150):
        client.set("/app/000", f"tail {number}".encode())


def pack(directory: pathlib.Path, archive: pathlib.Path) -> None:
    """A journal segment is 64 MiB, nearly all zeros. As a sparse file it is small, and quick to extract."""
    for segment in directory.glob("*/data/journal/*"):
        subprocess.run(["fallocate", "--dig-holes", segment], check=True)
    subprocess.run(["tar", "--sparse", "-czf", archive, "-C", directory, "expected.json", "1/data", "2/data", "3/data"],
                   check=True)


def pack_data(program: pathlib.Path, folder: pathlib.Path) -> None:
    for engine in ENGINES:
        with ReleasedCell(program, engine) as cell:
            cell.start()
            cell.wait_serving()
            client = cell.client()
            fill(cell, client)
            expected = {"session": {"id": client.client_id[0], "password": client.client_id[1].hex()},
                        "nodes": tree(client),
                        "locks": {path: json.loads(cell.lock_service("stat", "--json", path))
                                  for path in ("/locks/file", "/locks/nightly")}}
            cell.kill()
            client.stop()  # It would otherwise take its session back from the next cell that opens this data.
            client.close()
            (cell.directory / "expected.json").write_text(json.dumps(expected, indent=1, ensure_ascii=False))
            pack(cell.directory, folder / f"{engine}.tar.gz")
        print(f"{folder / engine}.tar.gz: {len(expected['nodes'])} nodes")
