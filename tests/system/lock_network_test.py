#!/usr/bin/python3
"""Tests clients of the lock service that reach only a load balancer, or are cut off. Needs root."""
import contextlib
import functools
import os
import sys
import time

from harness.cases import expect, options, run_cases
from harness.cell import Cell, four_letter_word
from harness.certificates import Authority
from harness.children import child
from harness.commands import run
from harness.drivers import DIRECT, Driver
from harness.haproxy import BALANCER, LOCKS_PORT, haproxy
from harness.lock_commands import Commands
from harness.network import Network, address, between, isolate
from harness.network import run as run_tool
from harness.program import Program
from harness.timing import STALL_S, is_latency_run

REPLICAS = (1, 2, 3)
DROPPED, REFUSED, CUT_OFF = 101, 102, 103  # These are the machines of the clients.
CLIENT_PORT = 2181
# HAProxy needs 6 s to mark a server as down, so it notices only the longest of these outages.
DOWN_S = (0, 3, 7)
RISE_S = 5  # It needs 4 s to mark a server as up.


class SpreadCell(Cell):
    """Each replica has a machine, the usual ports and, in a latency run, the default lease."""

    def __init__(self, network):
        self.network = network
        super().__init__(settings={} if is_latency_run() else {"conclave.chubby.lease_ms": 60_000})

    def settings_of(self, replica):
        here = address(replica.number)
        settings = super().settings_of(replica) | {"clientPort": CLIENT_PORT, "clientPortAddress": here,
                                                   "admin.serverAddress": here}
        for number in REPLICAS:
            settings[f"server.{number}"] = f"{address(number)}:2888:3888;{address(number)}:{CLIENT_PORT}"
            settings[f"conclave.chubby.server.{number}"] = self.chubby_hosts(number)
        return settings

    def chubby_hosts(self, *numbers):
        return ",".join(f"{address(number)}:{LOCKS_PORT}" for number in numbers or REPLICAS)

    def command(self, replica):
        return [*self.network.on(replica.number), *super().command(replica)]

    def mode(self, number):
        answer = four_letter_word(CLIENT_PORT, "srvr", host=address(number)) or ""
        return answer.partition("Mode: ")[2].partition("\n")[0] or None

    def client(self, machine, *arguments, **environment):
        return Program(child([*self.network.on(machine), "setsid", self.binary, *arguments]),
                       os.environ | {"CONCLAVE_SERVERS": address(BALANCER)} | environment)


class Holders:
    """Commands and libraries that hold a lock each through the balancer."""

    def __init__(self, cell, stack):
        self.cell, self.stack = cell, stack
        self.wrappers, self.drivers = {}, {}

    def add_wrapper(self, machine, path, *command, **environment):
        job = 'echo "$CONCLAVE_SEQUENCER"; exec cat'
        self.wrappers[path] = self.stack.enter_context(
            self.cell.client(machine, *command, path, "--timeout", "2m", "--", "sh", "-c", job, **environment))

    def add_driver(self, machine, path, kind, security=()):
        self.drivers[path] = self.stack.enter_context(
            Driver(kind, address(BALANCER), security=security, prefix=self.cell.network.on(machine)))

    def wait_until_held(self):
        for wrapper in self.wrappers.values():
            wrapper.sequencer = wrapper.line()
            expect(wrapper.sequencer, wrapper.error_text)
        for path, driver in self.drivers.items():
            driver.result()
            driver.sequencer = driver("lock", path, "x")[1:]

    def expect_kept(self):
        """Every holder hears from the present master, and has never lost its lock. This evicts the commands."""
        commands = Commands(self.cell)
        for path, driver in self.drivers.items():
            driver("check", *driver.sequencer, gives=1)
            driver("held", path, gives=1)
        for path, wrapper in self.wrappers.items():
            commands.good("sequencer", "check", wrapper.sequencer)
            commands.good("evict", path)
            expect(wrapper.code() == 124 and "evicted" in wrapper.error_text(), f"{path}: {wrapper.errors}")
        paused = [path for path, wrapper in self.wrappers.items() if "jeopardy" in wrapper.error_text()]
        expect(not paused or not is_latency_run(), f"these jobs were paused: {paused}")
        return f"{len(self.wrappers) + len(self.drivers)} locks kept, {len(paused)} jobs paused"


@contextlib.contextmanager
def balanced_holders(cell):
    cell.begin()
    with haproxy(cell.network, cell.directory, REPLICAS), contextlib.ExitStack() as stack:
        holders = Holders(cell, stack)
        for machine in DROPPED, REFUSED:
            for number in range(3):
                holders.add_wrapper(machine, f"/lock-{machine}-{number}", "lock")
                holders.add_wrapper(machine, f"/elect-{machine}-{number}", "elect", "--id", "holder")
            for kind in DIRECT:
                holders.add_driver(machine, f"/{kind}-{machine}", kind)
        holders.wait_until_held()
        yield holders


def rolling_restarts(cell, rounds):
    """Each round restarts all replicas, as docs/operate/upgrades.md describes it."""
    with balanced_holders(cell) as holders:
        for number in range(rounds):
            master = cell.wait_serving()
            for replica in sorted(REPLICAS, key=lambda replica: replica == master):
                run("member", "can-stop", replica, "--timeout", "1m", "--servers", ",".join(map(address, REPLICAS)))
                expect(cell.stop(replica) == {replica: 0}, f"replica {replica} did not stop in order")
                time.sleep(DOWN_S[number % len(DOWN_S)])
                cell.start(replica)
                cell.wait_serving()
        return holders.expect_kept()


def killed_master(cell, rounds):
    """The balancer sends connections to the dead master until its checks notice. The last one stays down."""
    with balanced_holders(cell) as holders:
        for number in range(rounds - 1):
            cell.kill(master := cell.wait_serving())
            time.sleep(DOWN_S[number % len(DOWN_S)])
            cell.start(master)
            time.sleep(RISE_S)
        cell.kill(cell.wait_serving())
        return holders.expect_kept()


def only_a_follower(cell):
    """Forwarded clients have their own certificates and logins, before and after a failover."""
    authority, users, password = Authority(cell.directory), cell.directory / "users", cell.directory / "password"
    certificate, key = authority.sign("server", "subjectAltName=" + ",".join(
        f"IP:{address(machine)}" for machine in (*REPLICAS, BALANCER)))
    trusted = authority.files("authority")[0]
    password.touch(0o600)
    password.write_text("secret-of-alice")
    Commands(cell).good("user", "add", "alice", "--file", users, text=password.read_text())
    cell.settings |= {"ssl.keyStore.location": certificate, "conclave.tls.key": key, "ssl.trustStore.location": trusted,
                      "conclave.tls.lock_service": "both", "conclave.login.lock_users": users}
    for replica in cell.replicas.values():
        cell.configure(replica)
    cell.begin()
    commands = Commands(cell)
    commands.good("put", "-p", "/acl/friends", "sasl:alice\nx509:CN=friend\n")
    commands.good("put", "/acl/others", "sasl:bob\n")
    friend, stranger = ((trusted, *authority.sign(name)) for name in ("friend", "stranger"))

    def private(path, group="friends"):
        commands.good("put", path, "")
        run("acl", path, "set", "--write", group, "--servers", cell.chubby_hosts())
        return path

    def tls(files):
        return dict(zip(("CONCLAVE_TLS_CA", "CONCLAVE_TLS_CERT", "CONCLAVE_TLS_KEY"), files))

    private("/foreign", "others")
    with haproxy(cell.network, cell.directory, cell.followers()[:1]), contextlib.ExitStack() as stack:
        holders = Holders(cell, stack)
        holders.add_wrapper(DROPPED, private("/certificate"), "lock", **tls(friend))
        holders.add_wrapper(REFUSED, private("/login"), "lock", "--user", "alice", **tls(stranger),
                            CONCLAVE_PASSWORD_FILE=str(password))
        with cell.client(REFUSED, "lock", private("/denied"), "--timeout", "2m", "--", "true",
                         **tls(stranger)) as denied:
            expect(denied.code() == 125 and "permission" in denied.error_text().lower(), denied.error_text)
        for kind in DIRECT:
            holders.add_driver(DROPPED, private(f"/{kind}-certificate"), kind, (*friend, "", ""))
            holders.add_driver(REFUSED, private(f"/{kind}-login"), kind, (*stranger, "alice", password.read_text()))
        holders.wait_until_held()
        cell.kill(cell.wait_serving())
        for path, driver in holders.drivers.items():
            driver("write", path, "after")
            driver("write", "/foreign", "after", fails="permission_denied")
        return holders.expect_kept()


def deaf_holder(cell):
    """A holder that can send but not receive stops renewing its lease when it pauses its job."""
    cell.begin()
    command = ("elect", "/deaf", "--id", "candidate", "--servers", cell.chubby_hosts(), "--ttl", f"{STALL_S}s",
               "--", "sh", "-c", "trap 'echo resumed' TERM; echo in; read line")
    with cell.client(CUT_OFF, *command) as holder:
        holder.until("in")
        with Commands(cell).start(*command) as standby:
            with cell.network.dropping((replica, CUT_OFF) for replica in REPLICAS):
                standby.until("in")
                expect(holder.process.poll() is None, "the standby had to wait until the holder gave up")
            expect(holder.code() == 124 and holder.line() is None, holder.error_text)


def cleanup(cell):
    """With --jeopardy stop, a job gets SIGTERM, and its successor waits even for a clean-up that never ends."""
    cell.begin()
    script = "trap 'echo stopping; read line' TERM; echo $$; read line"
    with cell.client(CUT_OFF, "lock", "/cleanup", "--servers", cell.chubby_hosts(), "--ttl", f"{STALL_S}s",
                     "--jeopardy", "stop", "--", "sh", "-c", script) as holder:
        job = holder.line()
        with cell.network.dropping(between([CUT_OFF], REPLICAS)):
            seen = Commands(cell).run("lock", "/cleanup", "--", "sh", "-c", f"cat /proc/{job}/cmdline; echo in")
        expect(seen[:2] == (0, "in\n"), f"the successor saw the former job: {seen}")
        holder.until("stopping")
        expect(holder.code() == 124, holder.error_text)


def in_cell(case, network):
    with SpreadCell(network) as cell:
        return case(cell)


def main():
    cases = {case.__name__: case for case in (rolling_restarts, killed_master, only_a_follower, deaf_holder, cleanup)}
    parser = options(cases, __doc__)
    parser.add_argument("--rounds", type=int, default=20, help="rolling restarts, and killed masters (default: 20)")
    arguments = parser.parse_args()
    for case in rolling_restarts, killed_master:
        cases[case.__name__] = functools.partial(case, rounds=arguments.rounds)
    isolate()
    network = Network([*REPLICAS, BALANCER, DROPPED, REFUSED, CUT_OFF])
    run_tool(*network.on(REFUSED), "nft", "-f", "-", script="table ip firewall {\nchain out {\n"
             f"type filter hook output priority 0\ntcp dport {LOCKS_PORT} ip daddr != {address(BALANCER)} "
             "reject with tcp reset\n}\n}\n")
    with network.dropping(between([DROPPED, REFUSED], REPLICAS)):
        return run_cases({name: functools.partial(in_cell, case, network) for name, case in cases.items()},
                         arguments.only)


if __name__ == "__main__":
    sys.exit(main())
