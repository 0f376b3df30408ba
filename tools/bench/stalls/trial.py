"""What an operation works with: a running cluster, the state that it has been filled with, and the measurement."""
import contextlib
import dataclasses
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any, NamedTuple, TypeVar

from clusters import Cluster, Conclave
from harness.bulk import etcd, zookeeper
from harness.cell import wait_for
from small_writer import SmallWriter
from systems import cpu_seconds
from turns import FORGOTTEN_AFTER_S, Turn, TurnWatcher

T = TypeVar("T")
MEASURED_MIN_S = 1.0
IDLE_CORES, IDLE_WAIT_MAX_S = 0.25, 10


@dataclasses.dataclass
class Result:
    seconds: float | None = None
    turn: Turn | None = None
    p99_ms: float | None = None
    elections: int | None = None
    error: str = ""


def describe(error: Exception) -> str:
    return f"{type(error).__name__}: {error}"


class Trial:
    def __init__(self, cluster: Cluster, protocol: str, size: int, timeout_s: float) -> None:
        self.cluster, self.protocol, self.size, self.timeout_s = cluster, protocol, size, timeout_s
        self.is_conclave = isinstance(cluster, Conclave)
        self.result = Result()
        self.prepared: dict[object, Any] = {}
        self.clients = contextlib.ExitStack()  # They stay connected until the cluster is stopped.

    def need(self, step: "Callable[[Trial], T]") -> T:
        """Runs a step that fills the state, unless an earlier operation has done so, and returns its result."""
        if step not in self.prepared:
            self.prepared[step] = step(self)
        result: T = self.prepared[step]
        return result

    def keep(self, client: Any) -> Any:
        self.clients.callback(client.close)
        return client

    def master_port(self, protocol: str) -> int:
        return self.cluster.port(protocol, self.cluster.master())

    def etcd(self, number: int = 0) -> Any:
        """Connects to that replica, by default to the master."""
        return self.keep(etcd.Client(self.cluster.port("etcd", number or self.cluster.master()), self.timeout_s))

    def zookeeper(self, number: int = 0) -> Any:
        port = self.cluster.port("zookeeper", number or self.cluster.master())
        return self.keep(zookeeper.Session(port, self.timeout_s))

    def wait(self, condition: Callable[[], object], what: str) -> None:
        wait_for(condition, self.timeout_s, what, 0.1)

    def metric(self, name: str) -> float:
        return self.cluster.metric(self.cluster.master(), name)

    def wait_idle(self) -> None:
        """Waits for background work, such as freeing memory or writing a snapshot, to finish."""
        pids, deadline = self.cluster.servers.pids(), time.monotonic() + IDLE_WAIT_MAX_S
        while time.monotonic() < deadline:
            before = cpu_seconds(pids)
            time.sleep(0.25)
            if cpu_seconds(pids) - before < 0.25 * IDLE_CORES:
                return

    @contextlib.contextmanager
    def measured(self, planned_elections: int = 0) -> Iterator[None]:
        """Measures the body and the background work that it causes. A body that fails is measured too."""
        result, cluster, failure = self.result, self.cluster, None
        self.wait_idle()
        quiet_since = time.monotonic()
        with contextlib.ExitStack() as stack:
            writer = SmallWriter(self.protocol, self.master_port(self.protocol))
            stack.callback(writer.close)
            watcher = None
            if self.is_conclave:
                time.sleep(max(0, quiet_since + FORGOTTEN_AFTER_S - time.monotonic()))
                ports = [cluster.port("http", number) for number in cluster.servers.replicas]
                watcher = stack.enter_context(contextlib.closing(TurnWatcher(ports)))
            epoch, begin = cluster.epoch(), time.monotonic()
            try:
                yield
            except Exception as error:
                failure = error
                result.error = describe(error)
            result.seconds = time.monotonic() - begin
            time.sleep(max(0, MEASURED_MIN_S - result.seconds))
            result.p99_ms = writer.finish(begin, time.monotonic())
            self.wait_idle()
            result.turn = watcher.finish() if watcher else None
            result.elections = max(0, cluster.epoch() - epoch - planned_elections)
        if failure:
            raise failure


class Operation(NamedTuple):
    """The docstring of the function describes the operation, and its name is the one in the table."""

    run: Callable[[Trial], None]
    has_peer: bool = True

    @property
    def name(self) -> str:
        return self.run.__name__.replace("_", "-")


class Group(NamedTuple):
    """Operations that share a cluster and its state. They run in this order, and each can also run alone."""

    protocol: str  # of the small writer, and the name of the peer
    operations: list[Operation]
    survives_elections: bool = True


def together(tasks: Sequence[Callable[[], T]]) -> list[T]:
    """Runs each task in a thread, and returns their results or raises the first error."""
    results: dict[int, T] = {}
    errors: list[Exception] = []

    def run(index: int) -> None:
        try:
            results[index] = tasks[index]()
        except Exception as error:
            errors.append(error)

    threads = [threading.Thread(target=run, args=(index,), daemon=True) for index in range(len(tasks))]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    if errors:
        raise errors[0]
    return [results[index] for index in range(len(tasks))]


def names(prefix: bytes, count: int) -> list[bytes]:
    return [b"%s%09d" % (prefix, number) for number in range(count)]


def common_deadline(write_sample: Callable[[int], object], count: int) -> float:
    """Returns a time by which `count` writes will be done, judging by a sample of a twentieth of them."""
    begin = time.monotonic()
    write_sample(max(1, count // 20))
    return time.monotonic() + 2 * 20 * (time.monotonic() - begin) + 8
