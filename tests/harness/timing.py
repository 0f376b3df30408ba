"""Separates latency limits, which need an idle machine, from functional tests, which must pass on a busy one."""
import os
import sys

from harness.cases import expect

LATENCY = "CONCLAVE_LATENCY"
SLOWDOWN = 5  # A busy machine may be this many times slower than an idle one.
SHORTEST_GUARD_S = 60
STALL_S = 4  # A lease or timeout that a test waits out, but that must not expire early, lasts this long.

# A longer timeout delays the first election of every cell by as much. It does not delay the failover after a kill:
# the followers see the connection break, and then wait only for the master's lease, which depends on the heartbeat.
ELECTION_TIMEOUT_MS = 1000


def is_latency_run() -> bool:
    """pytest sets the variable. Without it, a `*_test.py` is a functional test and any other program a benchmark."""
    if LATENCY in os.environ:
        return os.environ[LATENCY] == "1"
    return not sys.argv[0].endswith("_test.py")


def expect_within(taken_s: float, limit_s: float, what: str) -> None:
    """Enforces a latency limit in a latency run. schedule.py must repeat the case in the tier `latency`."""
    if is_latency_run():
        expect(taken_s <= limit_s, f"{what} took {taken_s:.3f} s, and the limit is {limit_s:g} s")


class Guard(float):
    """A result of `hang_guard`, which is not extended again when a test passes it to `wait_for`."""


def hang_guard(idle_s: float) -> float:
    """Returns the timeout for something that must happen, and takes at most `idle_s` on an idle machine."""
    if is_latency_run() or isinstance(idle_s, Guard):
        return idle_s
    return Guard(max(SLOWDOWN * idle_s, SHORTEST_GUARD_S))


def stretched(idle_s: float) -> float:
    """Returns the timeout for asking a server that may be paused or cut off, where a hang guard would take too long."""
    return idle_s if is_latency_run() else SLOWDOWN * idle_s


def election_settings() -> dict[str, int]:
    """Returns the election timeouts as zoo.cfg names them. A latency run keeps the server's defaults."""
    timeout_ms = int(os.environ.get("CONCLAVE_ELECTION_TIMEOUT_MS", 0 if is_latency_run() else ELECTION_TIMEOUT_MS))
    return {"conclave.consensus.election_timeout_min_ms": timeout_ms,
            "conclave.consensus.election_timeout_max_ms": 2 * timeout_ms} if timeout_ms else {}


def election_toml() -> str:
    """Returns the election timeouts as lines for the table [consensus] of a TOML file."""
    return "".join(f"{key.rpartition('.')[2]} = {value}\n" for key, value in election_settings().items())


def etcd_timeout_line() -> str:
    """Returns a line for zoo.cfg. On a busy machine, checking a password can take longer than the default timeout."""
    return "" if is_latency_run() else f"conclave.etcd.request_timeout_ms={SLOWDOWN * 7000}\n"
