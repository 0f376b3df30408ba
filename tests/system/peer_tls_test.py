#!/usr/bin/python3
"""TLS between replicas: a cell of three moves to it under kazoo's writes, one replica at a time; who is not let in, and
what the log says of it; files that change under running replicas.

    peer_tls_test.py [--only NAME]

Prints the cases, the longest pause of the writes, and `N passed, M failed`.
"""
import pathlib
import shutil
import socket
import ssl
import threading
import time
from collections.abc import Callable

from harness.cases import expect, run_chosen
from harness.cell import HOST, Cell, Replica, wait_for
from harness.certificates import HOSTS, Authority
from harness.kazoo_clients import Kazoo
from harness.timing import expect_within, hang_guard

PAUSE_MAX_S = 10.0  # of all writes
SOON_S = hang_guard(20)
ROUNDS = {"plain": "",
          "takes both": "portUnification=true\n",
          "connects within TLS": "sslQuorum=true\nportUnification=true\n",
          "TLS alone": "sslQuorum=true\nportUnification=false\n"}


class PeerCell(Cell):
    """Three replicas with certificates for each other. What they do with them is the round's matter."""

    def __init__(self) -> None:
        self.authority: Authority | None = None
        super().__init__(replicas=3)

    def configure(self, replica: Replica) -> None:
        if self.authority is None:
            self.authority = Authority(self.directory)
        super().configure(replica)
        self.certify(replica, f"replica-{replica.number}")
        with replica.config.open("a") as config:
            config.write(f"ssl.quorum.keyStore.location={self.file(replica)}\n"
                         f"ssl.quorum.trustStore.location={self.directory}/authority.pem\n")

    def file(self, replica: Replica) -> pathlib.Path:
        return self.directory / f"own-{replica.number}.pem"

    def certify(self, replica: Replica, name: str) -> None:
        """A new certificate, with its key in one file, which takes the place of the former one at once."""
        certificate, key = self.signer().sign(name)
        new = self.directory / "new.pem"
        new.touch(0o600)
        new.write_text(pathlib.Path(certificate).read_text() + pathlib.Path(key).read_text())
        shutil.move(new, self.file(replica))

    def signer(self) -> Authority:
        assert self.authority is not None
        return self.authority

    def choose(self, number: int, name: str) -> None:
        """From its next start on the replica is in that round."""
        config = self.replicas[number].config
        keys = ("sslQuorum", "portUnification")
        kept = [line for line in config.read_text().splitlines() if not line.startswith(keys)]
        config.write_text("\n".join(kept) + "\n" + ROUNDS[name])

    def log(self, number: int) -> str:
        return str(self.replicas[number].log.read_text())

    def wait_logged(self, number: int, text: str, attempt: Callable[[], object] = lambda: None) -> None:
        """`attempt`: what the line is about, again and again: the log has one line of a kind a second."""
        def logged() -> bool:
            attempt()
            return text in self.log(number)
        wait_for(logged, SOON_S, lambda: f"the log does not say: {text}\n{self.log(number)}", 0.1)

    def wait_synced(self) -> None:
        """Until all serve and the master has both others with it: the next one may be stopped then."""
        def synced() -> bool:
            master = self.master()
            return master is not None and self.mntr(master).get("zk_synced_followers") == "2"
        self.wait_serving()
        wait_for(synced, SOON_S, self.describe)

    def shake_hands(self, number: int, files: tuple[str, str] | None) -> tuple[str, str, str]:
        """Version, cipher and subject that a replica shows on its port for replicas."""
        context = ssl.create_default_context(cafile=str(self.directory / "authority.pem"))
        if files:
            context.load_cert_chain(*files)
        with socket.create_connection((HOST, self.replicas[number].peer_ports[0]), timeout=hang_guard(10)) as plain:
            with context.wrap_socket(plain, server_hostname=HOST) as stream:
                shown = str((stream.getpeercert() or {}).get("subject"))
                answer = (str(stream.version()), str((stream.cipher() or ("",))[0]), shown)
                try:
                    stream.sendall(b"GET / HTTP/1.0\r\n\r\n")  # in TLS 1.3 a refusal comes behind the handshake
                    expect(not stream.recv(100), "who is no replica was answered")
                except OSError:
                    pass
                return answer


class Writers:
    """Clients that write one node after the other, and remember which were acknowledged, and when."""

    def __init__(self, cell: Cell, count: int = 3) -> None:
        self.clients = [Kazoo(cell.hosts()) for _ in range(count)]
        self.written: list[list[str]] = [[] for _ in self.clients]
        self.times: list[list[float]] = [[] for _ in self.clients]
        self.stopped = threading.Event()
        for client in self.clients:
            client.start()
        self.threads = [threading.Thread(target=self.write, args=(place,), daemon=True) for place in range(count)]
        for thread in self.threads:
            thread.start()

    def write(self, place: int) -> None:
        number = 0
        while not self.stopped.wait(0.002):
            number += 1
            path = f"/{place}-{number}"
            try:
                self.clients[place].create(path, b"x" * 1000)
            except Exception:  # not acknowledged
                time.sleep(0.005)
                continue
            self.written[place].append(path)
            self.times[place].append(time.monotonic())

    def stop(self) -> set[str]:
        """What the cell has in the end."""
        self.stopped.set()
        for thread in self.threads:
            thread.join(hang_guard(30))
        reader = self.clients[0]
        reader.sync("/")
        there = {"/" + name for name in reader.get_children("/")}
        for client in self.clients:
            client.stop()
            client.close()
        return there

    @staticmethod
    def longest_pause(times: list[float]) -> float:
        return max((after - before for before, after in zip(times, times[1:])), default=0.0)


def moves() -> None:
    """From plain connections to TLS alone, and no acknowledged write is lost."""
    with PeerCell() as cell:
        cell.start()
        cell.wait_serving()
        writers = Writers(cell)
        for name in list(ROUNDS)[1:]:
            for number in cell.replicas:
                cell.choose(number, name)
                expect(cell.stop(number) == {number: 0}, f"replica {number} did not stop as told\n{cell.describe()}")
                cell.start(number)
                cell.wait_synced()
        before = [len(times) for times in writers.times]
        wait_for(lambda: all(len(times) > count for times, count in zip(writers.times, before)), SOON_S, "all go on")
        there = writers.stop()
        written = [path for paths in writers.written for path in paths]
        lost = [path for path in written if path not in there]
        expect(not lost, f"{len(lost)} of {len(written)} acknowledged writes are lost: {lost[:10]}")
        pause = writers.longest_pause(sorted(moment for times in writers.times for moment in times))
        alone = max(map(writers.longest_pause, writers.times))
        print(f"        {len(written)} writes, 9 restarts; longest pause of all writes {pause * 1000:.0f} ms, "
              f"of one client {alone * 1000:.0f} ms", flush=True)
        expect_within(pause, PAUSE_MAX_S, "the longest pause of all writes")
        version, cipher, _ = cell.shake_hands(1, cell.signer().files("replica-2"))
        expect((version, cipher) == ("TLSv1.3", "TLS_AES_128_GCM_SHA256"), f"{version} with {cipher}")


def refuses() -> None:
    """Who has no certificate of a replica is not let in, and an operator reads why."""
    with PeerCell() as cell:
        for number in cell.replicas:
            cell.choose(number, "TLS alone")
        cell.start()
        cell.wait_serving()
        signer = cell.signer()
        signer.make("here", "/CN=here", "-x509", "-days", "365", "-CA", "authority.pem", "-CAkey", "authority.key",
                    "-addext", "basicConstraints=CA:FALSE", "-addext", HOSTS, "-addext", "extendedKeyUsage=clientAuth")
        cases = [(None, "the client sent no certificate, but one is required"),
                 (Authority(cell.directory, "stranger").sign("unknown"),
                  f"the certificate of CN=unknown is not signed by a CA in {cell.directory}"),
                 (signer.sign("client", "subjectAltName=DNS:web.example"),
                  "the certificate is for web.example, not for a replica of this cell"),
                 (signer.files("here"),
                  "the certificate of CN=here cannot be used for this purpose: "
                  "its extended key usage lacks clientAuth or serverAuth")]
        for files, line in cases:
            cell.wait_logged(1, line, lambda: cell.shake_hands(1, files))
        cell.wait_logged(1, f"refused a connection to the peer port address={HOST}:")

        def speak_plainly() -> None:
            with socket.create_connection((HOST, cell.replicas[1].peer_ports[0]), timeout=hang_guard(10)) as plain:
                plain.sendall(b"CNCLPEER")
                expect(not plain.recv(100), "answered without TLS")

        cell.wait_logged(1, "the other side does not speak TLS on this port", speak_plainly)
        cell.wait_synced()


def renews() -> None:
    """A new certificate is shown to who connects from then on, and no connection is lost."""
    with PeerCell() as cell:
        for number in cell.replicas:
            cell.choose(number, "TLS alone")
        cell.start()
        cell.wait_synced()
        lost = "lost the connection to a peer"
        before = cell.log(1).count(lost)
        cell.certify(cell.replicas[1], "successor")
        cell.wait_logged(1, "the certificate files have changed: "
                         "new connections between replicas use the new certificates")
        expect("successor" in cell.shake_hands(1, cell.signer().files("replica-2"))[2], "not the new certificate")
        cell.file(cell.replicas[1]).write_text("half a file")
        cell.wait_logged(1, "cannot load the new certificate files")
        expect("successor" in cell.shake_hands(1, cell.signer().files("replica-2"))[2], "the good certificate is gone")
        expect(cell.log(1).count(lost) == before, "a connection was lost")


CASES = {"moves": moves, "refuses": refuses, "renews": renews}


if __name__ == "__main__":
    raise SystemExit(run_chosen(CASES, __doc__))
