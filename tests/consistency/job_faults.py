"""The faults of `./dev consistency jobs`. Each one lasts as long as its context, which yields the affected machines."""
import contextlib
import functools
import os
import random
import signal
from collections.abc import Callable, Iterator
from typing import NamedTuple

from faults import SHAPES, bad_link
from harness.haproxy import BALANCER
from harness.network import between
from job_cell import LIBRARIES, REPLICA_OF, REPLICAS, SIGNALLED, WRAPPERS, JobCell

LONG_S = (21, 25)  # A lease of 12 s ends, and the successor has time to work.
SHORT_S = (1, 13)


@contextlib.contextmanager
def cut_replica(cell: JobCell, rng: random.Random, is_master: bool) -> Iterator[object]:
    master = cell.master() or rng.choice(REPLICAS)
    replica = rng.choice([replica for replica in REPLICAS if (replica == master) == is_master])
    with cell.network.dropping(between([replica], REPLICAS)):
        yield [replica]


@contextlib.contextmanager
def cut_holder(cell: JobCell, _: random.Random, names: list[str]) -> Iterator[object]:
    machines = sorted({int(cell.holder(name).holder) for name in names})
    with cell.network.dropping(between(machines, [*REPLICAS, BALANCER])):
        yield machines


@contextlib.contextmanager
def partition(cell: JobCell, rng: random.Random) -> Iterator[object]:
    shape, replicas = rng.choice(sorted(SHAPES)), rng.sample(REPLICAS, len(REPLICAS))
    with cell.network.dropping(SHAPES[shape](replicas, rng)):
        yield f"{shape} of {replicas}"


@contextlib.contextmanager
def slow_replicas(cell: JobCell, rng: random.Random) -> Iterator[object]:
    replicas = rng.choice([[cell.master() or rng.choice(REPLICAS)], [rng.choice(REPLICAS)], REPLICAS])
    with cell.network.impaired(replicas, link := bad_link(rng)):
        yield f"{link} at {replicas}"


@contextlib.contextmanager
def slow_holders(cell: JobCell, rng: random.Random) -> Iterator[object]:
    machines = sorted({int(cell.holder(name).holder) for name in SIGNALLED})
    with cell.network.impaired(machines, link := bad_link(rng)):
        yield f"{link} at {machines}"


@contextlib.contextmanager
def fail_replicas(cell: JobCell, rng: random.Random, how: Callable) -> Iterator[object]:
    configured = REPLICA_OF[int(cell.holder(rng.choice(SIGNALLED)).holder)]
    master = cell.master() or configured
    replicas = sorted(rng.choice([{configured}, {master}, {configured, master}]))
    with how(cell, [cell.replicas[replica] for replica in replicas]):
        yield replicas


@contextlib.contextmanager
def signal_holders(cell: JobCell, _: random.Random, number: int, send: Callable = os.kill) -> Iterator[object]:
    holders = {name: cell.holder(name) for name in SIGNALLED}
    wrappers = [process for name, tenure in holders.items()
                if (process := cell.contenders[name, int(tenure.holder)].process)]
    for wrapper in wrappers:
        send(wrapper.pid, number)
    yield [int(tenure.holder) for tenure in holders.values()]
    for wrapper in wrappers:
        if number in (signal.SIGSTOP, signal.SIGTSTP) and wrapper.returncode is None:
            send(wrapper.pid, signal.SIGCONT)


class Fault(NamedTuple):
    apply: Callable[[JobCell, random.Random], contextlib.AbstractContextManager[object]]
    deposes: list[str]  # The holders of these kinds must change if the fault is long.


FAULTS = {
    "cut-master": Fault(functools.partial(cut_replica, is_master=True), ["curator"]),
    "cut-follower": Fault(functools.partial(cut_replica, is_master=False), ["curator"]),
    "cut-holder": Fault(functools.partial(cut_holder, names=WRAPPERS), [*WRAPPERS, "curator"]),
    "cut-leader": Fault(functools.partial(cut_holder, names=LIBRARIES), LIBRARIES),
    "partition": Fault(partition, []),
    "slow-replica": Fault(slow_replicas, []),
    "slow-holder": Fault(slow_holders, []),
    "kill-replica": Fault(functools.partial(fail_replicas, how=JobCell.down), []),
    "pause-replica": Fault(functools.partial(fail_replicas, how=JobCell.paused), []),
    **{number.name.lower(): Fault(functools.partial(signal_holders, number=number), SIGNALLED)
       for number in (signal.SIGKILL, signal.SIGTERM, signal.SIGSTOP, signal.SIGTSTP)},
    "ctrl-z": Fault(functools.partial(signal_holders, number=signal.SIGTSTP, send=os.killpg), SIGNALLED),
}


def schedule(kinds: list[str], rng: random.Random) -> Iterator[tuple[list[str], float]]:
    """Yields faults with their duration: each kind for long, each for short, each with a second kind, and again."""
    while True:
        for seconds, extra in ((LONG_S, 0), (SHORT_S, 0), ((SHORT_S[0], LONG_S[1]), 1)):
            for kind in rng.sample(kinds, len(kinds)):
                yield list(dict.fromkeys([kind, *rng.sample(kinds, extra)])), rng.uniform(*seconds)
