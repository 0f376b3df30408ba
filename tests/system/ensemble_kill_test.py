#!/usr/bin/python3
"""Kills servers of an ensemble of Apache ZooKeeper and Conclave under load, and looks for everything acknowledged.

    ensemble_kill_test.py [--servers N] [--conclave N] [--cycles N] [--seed N] [--keep]

Conclave takes the place of those with the smallest numbers. Each cycle kills a random server, every other cycle the
leader; of five servers sometimes two. The others go on, and it comes back. Then each server leads in turn. In the end
every server has the same tree, by ZooKeeper's digest and node by node, no acknowledged write is lost, clients that
lived have their sessions and ephemeral nodes, and those of clients that vanished are gone.

Prints the cycles and `N passed, M failed`.
"""
import argparse
import contextlib
import random
import re
import shutil
import subprocess
import sys
import time

from harness.cases import expect, options, run_cases
from harness.cell import wait_for
from harness.ensemble_load import DEADLINE_S, Load, Writer, change, connect, same_at_all
from harness.kazoo_clients import end
from harness.mixed_ensemble import DIGEST_EVERY, MixedEnsemble
from harness.zk_ensemble import need_sound_leader

SPOILED = re.compile(r'"pif" is null|Current zxid \d+ is <= ')  # what ZooKeeper logs of it
STARTS_SOON = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]
VANISHES = """
import os, sys
from kazoo.client import KazooClient
client = KazooClient(hosts=sys.argv[1], timeout=10)
client.start(timeout=60)
client.create(sys.argv[2], ephemeral=True, makepath=True)
os._exit(0)
"""


class Changer(Load):
    """Changes one node as fast as it can. Its version tells how many of the changes were made."""

    def __init__(self, hosts: str) -> None:
        super().__init__(hosts, "/changed")
        self.tried = self.acknowledged = 0
        self.thread.start()

    def once(self) -> None:
        self.tried += 1
        self.client.set("/changed", b"x" * 100)
        self.acknowledged += 1

    def check(self) -> None:
        self.end()
        self.client.sync("/changed")
        version = self.client.get("/changed")[1].version
        end(self.client)
        expect(self.acknowledged <= version <= self.tried,
               f"{self.acknowledged} of {self.tried} changes were acknowledged, and {version} were made")


class Killer:
    """Brings killed servers back in a way that ZooKeeper 3.8.0 can bear.

    One of its servers that comes to another one of them while a transaction is under way breaks off. Then it lacks
    transactions, or has them twice in its log (ZOOKEEPER-4394, 4712). It happens without any server of Conclave, too
    (`--conclave 0`). So clients rest meanwhile; and one that it happened to in an election takes the tree of the others
    anew. Servers that come to one of Conclave's, and Conclave's that come to any, do so under load.
    """

    def __init__(self, ensemble: MixedEnsemble, *loads: Load) -> None:
        self.ensemble = ensemble
        self.loads = loads
        self.renewed = 0

    def at_rest(self) -> contextlib.ExitStack:
        stack = contextlib.ExitStack()
        for load in self.loads:
            stack.enter_context(load.rest())
        return stack

    def bring_back(self, numbers: list[int]) -> None:
        ours = self.ensemble.conclave
        harmless = self.ensemble.master() in ours or ours.issuperset(numbers)
        with contextlib.ExitStack() if harmless else self.at_rest():
            self.ensemble.start(*numbers)
            self.ensemble.wait_serving()
        theirs = self.ensemble.replicas.keys() - ours
        for number in theirs if len(theirs) > 1 else ():  # one alone has always followed ours
            if SPOILED.search(self.ensemble.replicas[number].log.read_text(errors="replace")):
                self.renew(number)

    def renew(self, number: int) -> None:
        replica = self.ensemble.replicas[number]
        with self.at_rest():
            self.ensemble.kill(number)
            shutil.rmtree(replica.data_dir / "version-2")
            replica.log.rename(replica.log.with_suffix(".old"))
            wait_for(self.ensemble.master, DEADLINE_S, "the others go on")
            self.ensemble.start(number)
            self.ensemble.wait_serving()
        self.renewed += 1
        print(f"  server {number} broke off (ZOOKEEPER-4394), and has the tree of the others now", flush=True)


def let_lead(ensemble: MixedEnsemble, writer: Writer, killer: Killer, number: int) -> None:
    """A majority in which only this server has the last writes has to elect it."""
    others = [n for n in ensemble.replicas if n != number]
    behind, rest = others[: len(others) // 2], others[len(others) // 2:]
    ensemble.kill(*behind)
    writer.wait()
    ensemble.kill(*rest)
    ensemble.start(*behind)
    wait_for(lambda: ensemble.master() == number, DEADLINE_S,
             lambda: f"server {number} leads\n{ensemble.describe()}")
    writer.wait()
    killer.bring_back(rest)


def same_digests(ensemble: MixedEnsemble) -> None:
    """Writes until there is a transaction behind which servers note the digest of their tree, and compares that."""
    client = connect(ensemble.hosts())
    client.ensure_path("/digest")
    zxid = 1
    while zxid % DIGEST_EVERY:
        zxid = client.set("/digest", b"").mzxid
    end(client)
    digests = {}
    for number in ensemble.replicas:
        wait_for(lambda: zxid in ensemble.digests(number), DEADLINE_S, f"server {number} notes a digest at {zxid:#x}")
        digests[number] = ensemble.digests(number)[zxid]
    expect(len(set(digests.values())) == 1, f"the trees differ at {zxid:#x}, by their digests: {digests}")
    print(f"  all have the digest {digests[1]} at {zxid:#x}", flush=True)


def run(arguments: argparse.Namespace) -> str:
    need_sound_leader()
    chance = random.Random(arguments.seed)
    with MixedEnsemble(replicas=arguments.servers, keep=arguments.keep, java_options=STARTS_SOON) as ensemble:
        ensemble.start()
        ensemble.wait_serving()
        writer = Writer(ensemble.hosts(), every_s=0.02)
        change(ensemble, writer, list(range(1, arguments.conclave + 1)), ours=True)
        changer = Changer(ensemble.hosts())
        killer = Killer(ensemble, writer, changer)
        holder = connect(ensemble.hosts())
        holder.create("/held", ephemeral=True)
        session = holder.client_id
        for cycle in range(arguments.cycles):
            if cycle % 10 == 0:
                subprocess.run([sys.executable, "-c", VANISHES, ensemble.hosts(), f"/vanished/{cycle}"], check=True,
                               timeout=DEADLINE_S)
            leader = ensemble.master()
            victims = chance.sample(sorted(ensemble.replicas), chance.randint(1, (arguments.servers - 1) // 2))
            if cycle % 2 and leader and leader not in victims:
                victims[0] = leader
            began = time.monotonic()
            ensemble.kill(*victims)
            writer.wait()
            went_on = time.monotonic() - began
            killer.bring_back(victims)
            writer.wait()
            print(f"  cycle {cycle + 1}: killed {victims}, leader was {leader}; 20 more writes after {went_on:.1f} s, "
                  f"all serve after {time.monotonic() - began:.1f} s", flush=True)
        for number in ensemble.replicas:
            let_lead(ensemble, writer, killer, number)
            print(f"  server {number} led", flush=True)
        wait_for(lambda: holder.connected, DEADLINE_S, "the client that lives reconnects")
        expect(holder.client_id == session and holder.exists("/held"), "a client that lives lost its session")
        wait_for(lambda: not holder.get_children("/vanished"), DEADLINE_S, "sessions of clients that vanished end")
        end(holder)
        changer.check()
        writer.check()
        same_digests(ensemble)
        same_at_all(ensemble)
        return (f"{writer.written + changer.acknowledged} writes, the longest pause {writer.pause_s:.1f} s; "
                f"{killer.renewed} times a server of ZooKeeper had broken off")


def main() -> int:
    parser = options(["kills"], __doc__)
    parser.add_argument("--servers", type=int, default=3, help="three or more (3)")
    parser.add_argument("--conclave", type=int, default=1,
                        help="how many of them are Conclave's (1); 0: ZooKeeper alone, to compare with")
    parser.add_argument("--cycles", type=int, default=50)
    parser.add_argument("--seed", type=int, default=1, help="chooses whom to kill (1)")
    parser.add_argument("--keep", action="store_true", help="keep the data and logs of the servers")
    arguments = parser.parse_args()
    if arguments.servers < 3 or not 0 <= arguments.conclave <= arguments.servers or arguments.cycles < 1:
        parser.error("it takes three servers or more, as many of Conclave's at most, and one cycle or more")
    return run_cases({"kills": lambda: run(arguments)})


if __name__ == "__main__":
    sys.exit(main())
