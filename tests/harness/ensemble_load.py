"""Clients that keep writing while the servers of a mixed ensemble are replaced."""
import contextlib
import threading
import time
from collections.abc import Callable, Iterator

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException, NodeExistsError
from kazoo.handlers.threading import KazooTimeoutError

from harness.cases import expect
from harness.cell import wait_for
from harness.kazoo_clients import Kazoo, end
from harness.mixed_ensemble import MixedEnsemble
from harness.trees import differences, everything

DEADLINE_S = 60


def connect(hosts: str, timeout_s: float = 10) -> KazooClient:
    client = Kazoo(hosts, timeout=timeout_s, randomize_hosts=False, auth_data=[("digest", "ann:secret")])
    client.start(timeout=DEADLINE_S)
    return client


class Load:
    """A client that does `once` in a thread of its own until it succeeds, and again `every_s` later."""

    def __init__(self, hosts: str, path: str, every_s: float = 0.0, timeout_s: float = 10) -> None:
        self.every_s = every_s
        self.client = connect(hosts, timeout_s)
        self.client.ensure_path(path)
        self.pause_s = 0.0
        self.over = threading.Event()
        self.goes_on = threading.Event()
        self.goes_on.set()
        self.busy = threading.Lock()
        self.thread = threading.Thread(target=self.run, daemon=True)

    def once(self) -> None:
        raise NotImplementedError

    def run(self) -> None:
        while not self.over.is_set():
            self.goes_on.wait()
            with self.busy:
                began = time.monotonic()
                while not tried(self.once) and not self.over.is_set():
                    time.sleep(0.01)
                self.pause_s = max(self.pause_s, time.monotonic() - began)
            self.over.wait(self.every_s)

    @contextlib.contextmanager
    def rest(self) -> Iterator[None]:
        """Nothing is under way."""
        self.goes_on.clear()
        with self.busy:
            yield
        self.goes_on.set()

    def end(self) -> None:
        self.over.set()
        self.thread.join(DEADLINE_S)


class Writer(Load):
    """Creates /log/0, /log/1 ... one after the other, each until it is acknowledged, at whichever server is there."""

    def __init__(self, hosts: str, every_s: float = 0.0, timeout_s: float = 10) -> None:
        super().__init__(hosts, "/log", every_s, timeout_s)
        self.written = 0
        self.thread.start()

    def once(self) -> None:
        try:
            self.client.create(f"/log/{self.written}", b"x")
        except NodeExistsError:
            pass  # its answer was lost
        self.written += 1

    def wait(self, more: int = 20) -> None:
        goal = self.written + more
        wait_for(lambda: self.written >= goal, DEADLINE_S, f"{more} more writes are acknowledged")

    def check(self) -> None:
        """Every acknowledged write is there, at the server that answers."""
        self.end()
        self.client.sync("/log")
        there = set(self.client.get_children("/log"))
        lost = [n for n in range(self.written) if str(n) not in there]
        end(self.client)
        expect(not lost, f"{len(lost)} of {self.written} acknowledged writes are lost: {lost[:10]}")


def same_at_all(ensemble: MixedEnsemble) -> None:
    trees = {}
    for number, replica in ensemble.replicas.items():
        client = connect(replica.address)
        trees[number] = everything(client)
        end(client)
    first = trees[min(trees)]
    for number, tree in trees.items():
        expect(tree == first, f"server {number} has another tree:\n" + "\n".join(differences(first, tree)))


def tried(call: Callable[[], object]) -> bool:
    """Was it done? Not while there is no server."""
    try:
        call()
    except NodeExistsError:
        pass
    except (KazooException, KazooTimeoutError):
        return False
    return True


def change(ensemble: MixedEnsemble, writer: Writer, numbers: list[int], ours: bool) -> None:
    """One server after the other is stopped, and one of the other kind started in its place."""
    for number in numbers:
        ensemble.stop(number)
        (ensemble.conclave.add if ours else ensemble.conclave.discard)(number)
        ensemble.start(number)
        ensemble.wait_serving()
        writer.wait()
