#!/usr/bin/python3
"""Files that served ZooKeeper, with real processes: servers counted from 0 and beyond a byte, a server by itself with local
sessions, the directory of a ZooKeeper server, a new server in read-only mode.

    zoo_cfg_test.py [--only NAME]

Prints the cases and `N passed, M failed`.
"""
import base64
import hashlib
import subprocess

from kazoo.exceptions import BadArgumentsError

from harness.cases import Failed, expect, run_chosen
from harness.cell import HOST, Cell, Replica, four_letter_word, wait_for
from harness.kazoo_clients import Kazoo
from harness.timing import election_settings, hang_guard

PASSWORD = "super:secret"


class Numbered(Cell):
    """Replicas that people call by other numbers. The last one is in no file but its own."""

    NUMBERS = {1: 0, 2: 256, 3: 999, 4: 1000}

    def line(self, place: int) -> str:
        replica = self.replicas[place]
        return f"server.{self.NUMBERS[place]}={HOST}:{replica.peer_ports[0]}:{replica.peer_ports[1]};{replica.address}"

    def configure(self, replica: Replica) -> None:
        digest = base64.b64encode(hashlib.sha1(PASSWORD.encode()).digest()).decode()
        listed = [place for place in self.replicas if place < 4 or place == replica.number]
        lines = [f"dataDir={replica.data_dir}", "tickTime=2000", "initLimit=10", "syncLimit=5", "4lw.commands.whitelist=*",
                 "reconfigEnabled=true", f"DigestAuthenticationProvider.superDigest=super:{digest}"]
        lines += [f"conclave.consensus.engine={self.engine}"] if self.engine else []
        lines += [f"{key}={value}" for key, value in election_settings().items()]
        lines += [self.line(place) for place in (listed if replica.number % 2 else reversed(listed))]
        replica.config.write_text("\n".join(lines) + "\n")
        (replica.data_dir / "myid").write_text(f"{self.NUMBERS[replica.number]}\n")


def numbers() -> None:
    """Every replica is called by its own number, joins and leaves by it."""
    with Numbered(replicas=4) as cell:
        cell.start()
        cell.wait_serving(1, 2, 3)
        for place in (1, 2, 3):
            conf = four_letter_word(cell.replicas[place].client_port, "conf") or ""
            expect(f"serverId={cell.NUMBERS[place]}\n" in conf, f"conf of replica {cell.NUMBERS[place]}: {conf}")
        client = Kazoo(cell.hosts(2, 3), auth_data=[("digest", PASSWORD)])
        client.start()

        def members(joining: str | None = None, leaving: str | None = None) -> list[int]:
            shown = client.reconfig(joining=joining, leaving=leaving, new_members=None)[0].decode()
            return [int(line.partition("=")[0].removeprefix("server.")) for line in shown.splitlines()[:-1]]

        expect(members(joining=cell.line(4)) == [0, 256, 999, 1000], "1000 has not joined")
        expect(members(leaving="1,0") == [256, 999, 1000], "0 has not left alone")
        try:
            members(joining=f"server.1={HOST}:1:2;{HOST}:3")
            raise Failed("1 joined beside 256")
        except BadArgumentsError:
            pass
        cell.kill(2)
        cell.start(2)
        cell.wait_serving(2, 3, 4)  # its file still lists 0, and not 1000
        expect("\nserver.1000=" in (four_letter_word(cell.replicas[2].client_port, "conf") or ""), "1000 is forgotten")
        client.stop()


def begin(cell: Cell) -> None:
    """Starts a server by itself and waits until it serves."""
    cell.start()
    wait_for(lambda: cell.mode(1) == "standalone", 20, cell.describe)


def local_sessions() -> None:
    """A server by itself keeps its sessions over a restart, whatever localSessionsEnabled says."""
    with Cell(replicas=1, settings={"localSessionsEnabled": "true"}) as cell:
        begin(cell)
        client = Kazoo(cell.hosts())
        client.start()
        session = client.client_id[0]
        client.create("/here", ephemeral=True)
        cell.stop()
        begin(cell)
        wait_for(lambda: client.connected, 20, "the client is back")
        expect(client.client_id[0] == session and client.exists("/here") is not None, "the session is lost")
        client.stop()


def zookeeper_data() -> None:
    """A replica begins beside ZooKeeper's data only when it is told to, and goes on there."""
    with Cell(replicas=1) as cell:
        replica = cell.replicas[1]
        theirs = replica.data_dir / "version-2"
        theirs.mkdir()
        (theirs / "log.1").write_bytes(b"ZKLG")
        refused = subprocess.run(cell.command(replica), capture_output=True, text=True, timeout=hang_guard(20), check=False)
        expect(refused.returncode == 2 and "--ignore-zookeeper-data" in refused.stderr, f"not refused: {refused}")
        expect(list(replica.data_dir.iterdir()).count(replica.data_dir / "journal") == 0, "it has begun all the same")
        with replica.config.open("a") as config:
            config.write("conclave.replica.ignore_zookeeper_data=true\n")
        begin(cell)
        cell.stop()
        replica.config.write_text(replica.config.read_text().replace("conclave.replica.ignore_zookeeper_data=true\n", ""))
        begin(cell)


def read_only() -> None:
    """A new server serves read-only clients while it waits for the others."""
    with Cell(settings={"readonlymode.enabled": "true"}) as cell:
        cell.start(1)
        wait_for(lambda: four_letter_word(cell.replicas[1].client_port, "isro") == "ro", 20, cell.describe)
        client = Kazoo(cell.hosts(1), read_only=True)
        client.start()
        expect("zookeeper" in client.get_children("/"), "the read-only client does not see the empty tree")
        client.stop()


CASES = {"numbers": numbers, "local-sessions": local_sessions, "zookeeper-data": zookeeper_data, "read-only": read_only}


if __name__ == "__main__":
    raise SystemExit(run_chosen(CASES, __doc__))
