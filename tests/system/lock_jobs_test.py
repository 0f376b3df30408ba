#!/usr/bin/python3
"""Tests what happens to the processes of a job under `conclave lock` and `conclave elect`."""
import contextlib
import functools
import os
import pathlib
import pty
import re
import select
import signal
import subprocess
import sys

from harness.cases import Skipped, expect, options, run_cases
from harness.cell import Cell, free_ports, wait_for
from harness.lock_commands import Commands
from harness.needs import lack
from harness.program import DEADLINE_S
from harness.timing import STALL_S

SHORT = ("--ttl", f"{STALL_S}s")  # The cell's default lease outlasts every deadline of this test.
# The worker prints its PID. After SIGTERM it needs a line of input to finish.
WORKER = """trap 'echo stopping; read line; exit' TERM; echo $$; while :; do sleep 0.1; done"""
# The script runs the worker in another session, and dies of SIGTERM at once.
SCRIPT = ("--", "sh", "-c", 'setsid sh -c "$0"; echo done', WORKER)

start = Commands.start_detached


def stat(pid):
    """Returns the state and the parent of a process, or ("", 0) if it has ended."""
    with contextlib.suppress(OSError):
        state, parent = pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[:2]
        return state, int(parent)
    return "", 0


def wait_state(pid, *states):
    wait_for(lambda: stat(pid)[0] in states, DEADLINE_S, lambda: f"process {pid} is in state {stat(pid)[0]}")


def killed(c):
    """SIGKILL for the wrapper's process group, or for the supervisor, ends the whole job."""
    with start(c, "lock", "/killed-1", *SCRIPT) as holder:
        worker = int(holder.line())
        os.killpg(holder.process.pid, signal.SIGKILL)
        wait_state(worker, "")
    with start(c, "lock", "/killed-2", *SCRIPT) as holder:
        worker = int(holder.line())
        supervisor = stat(stat(worker)[1])[1]
        expect(b"conclave" not in pathlib.Path(f"/proc/{supervisor}/cmdline").read_bytes(), "pkill -f would hit it")
        os.kill(supervisor, signal.SIGKILL)
        expect(holder.code() == 137 and not stat(worker)[0], holder.error_text)


def terminated(c):
    """The lock is held until the last process has ended, whether the wrapper or the script was stopped."""
    for code in 143, 137:
        with start(c, "lock", "/terminated", *SCRIPT) as holder:
            script = stat(int(holder.line()))[1]
            os.kill(holder.process.pid if code == 143 else script, code - 128)
            holder.until("stopping")
            wait_state(script, "")
            c.refused(123, "held", "lock", "/terminated", "--try", "--", "true")
            holder.say("")
            expect(holder.code() == code, holder.error_text)


def kill_after(c):
    for code in 143, 124:
        with start(c, "lock", "/kill-after", "--kill-after", "100ms", *SCRIPT) as holder:
            worker = int(holder.line())
            holder.process.terminate() if code == 143 else c.good("rm", "/kill-after")
            expect(holder.code() == code and not stat(worker)[0], holder.error_text)


def daemon(c):
    pid = int(c.good("lock", "/daemon", "--", "sh", "-c", "sleep 600 >/dev/null 2>&1 & echo $!"))
    c.good("lock", "/daemon", "--try", "--", "true")
    wait_state(pid, "S")
    os.kill(pid, signal.SIGKILL)


def failed_script(c):
    """The workers of a script that fails are no daemons. They get SIGTERM, and keep the lock until they have ended."""
    # A shell gives /dev/null to its background commands, unless they name another input.
    with start(c, "lock", "/failed", "--", "sh", "-c", 'exec 3<&0; setsid sh -c "$0" <&3 & read line; exit 3',
               WORKER) as holder:
        worker = int(holder.line())
        holder.say("")
        wait_for(lambda: holder.process.poll() or not holder.lines.empty(), DEADLINE_S, "the script fails")
        if holder.process.poll():
            os.kill(worker, signal.SIGKILL)
        c.refused(123, "held", "lock", "/failed", "--try", "--", "true")
        holder.until("stopping")
        holder.say("")
        expect(holder.code() == 3 and not stat(worker)[0], holder.error_text)
    # A process that only writes the script's last output may finish.
    code, out, _ = c.run("lock", "/failed", "--", "bash", "-c", "exec > >(cat); echo why; exit 3")
    expect((code, out) == (3, "why\n"), f"{code}: {out}")


def lost_while_paused(c):
    """A job whose lock has a new holder is killed without being resumed, unless --kill-after asks for that."""
    with start(c, "lock", "/lost-1", *SHORT, *SCRIPT) as default, \
            start(c, "lock", "/lost-2", *SHORT, "--kill-after", "5m", *SCRIPT) as fenced:
        for holder in default, fenced:
            holder.line()
            holder.process.send_signal(signal.SIGSTOP)
        c.good("lock", "/lost-1", "/lost-2", "--", "true")
        for holder in default, fenced:
            holder.process.send_signal(signal.SIGCONT)
        fenced.until("stopping")
        fenced.say("")
        expect((line := default.line()) is None, f"the job was resumed, and printed {line}")
        expect(default.code() == fenced.code() == 124, f"{default.errors} {fenced.errors}")


def hidden_process(c):
    """With hidepid, /proc does not list a process that has a file capability or is otherwise not dumpable."""
    if missing := lack("root"):
        raise Skipped(missing)
    hidden = "import ctypes, time; ctypes.CDLL(None).prctl(4, 0); print('in', flush=True); time.sleep(600)"
    # hidepid exempts the group root and CAP_SYS_PTRACE. `cat` keeps the namespace alive after the wrapper has ended.
    init = """mount -t proc -o hidepid=2 proc /proc &&
              setpriv --regid 65534 --clear-groups --bounding-set -sys_ptrace --inh-caps -all "$@"; cat"""
    with start(c, "lock", "/hidden", "--", "sh", "-c", 'setsid "$@"; :', "-", sys.executable, "-c", hidden,
               prefix=["unshare", "--mount", "--pid", "--kill-child", "sh", "-c", init, "-"]) as holder:
        holder.until("in")
        family = [holder.process.pid]
        while children := [int(pid) for pid in os.listdir("/proc") if pid.isdigit() and stat(pid)[1] == family[-1]]:
            family += children
        _, _, wrapper, *_, worker = family
        os.kill(wrapper, signal.SIGSTOP)
        wait_state(worker, "T")
        os.kill(wrapper, signal.SIGKILL)
        wait_state(worker, "")


def suspended(c):
    with start(c, "lock", "/suspended", "--", "sh", "-c", "setsid sh -c 'echo $$; exec cat'; :") as holder:
        worker = int(holder.line())
        holder.process.send_signal(signal.SIGSTOP)
        wait_state(worker, "T")
        holder.process.send_signal(signal.SIGCONT)
        holder.finish()
        expect(holder.code() == 0, holder.error_text)


def forking(c):
    """A fork() that is in progress when the job is paused creates a child that has missed the signal."""
    forker = """import mmap, os
slow_to_copy = [mmap.mmap(-1, 4096) for _ in range(60_000)]
print(os.getpid(), flush=True)
for _ in range(200):
    if os.fork() == 0:
        os.execlp("sleep", "sleep", "600")
os.wait()"""
    with start(c, "lock", "/forking", "--", "sh", "-c", 'setsid "$@"; :', "-", sys.executable, "-c", forker) as holder:
        parent = int(holder.line())
        holder.process.send_signal(signal.SIGSTOP)
        wait_state(parent, "T")
        for pid in filter(str.isdigit, os.listdir("/proc")):
            if stat(pid)[1] == parent:
                wait_state(pid, "T")


def self_stopping_parent(c):
    """`script` stops itself when its child was stopped, as su does."""
    # `script` misses an exit whose SIGCHLD merges with that of the resumption, so the worker waits in between.
    job = "echo $$; read line; echo done; read line"
    with start(c, "lock", "/parent", "--", "script", "-qc", job, "/dev/null") as holder:
        worker = int(holder.line())
        holder.process.send_signal(signal.SIGSTOP)
        wait_state(worker, "T")
        holder.process.send_signal(signal.SIGCONT)
        holder.say("")
        holder.until("done")
        holder.say("")
        expect(holder.code() == 0, holder.error_text)


def nested(c):
    """The job of an inner wrapper gets SIGTERM from that wrapper only."""
    sender = ("import os, signal; signal.pthread_sigmask(signal.SIG_BLOCK, [15]); print('in', flush=True); "
              "print(signal.sigwaitinfo([15]).si_pid == os.getppid())")
    with start(c, "lock", "/outer", "--", c.cell.binary, "lock", "/inner", "--", sys.executable, "-c", sender) as outer:
        outer.until("in")
        outer.process.terminate()
        expect(outer.line() == "True" and outer.code() == 0, outer.error_text)


def jeopardy(c):
    """By default the job is paused while no master answers, and resumed afterwards."""
    job = (*SHORT, "--", "sh", "-c", "echo $$; exec cat")
    with start(c, "lock", "/paused", *job) as paused, start(c, "lock", "/go", "--jeopardy", "go", *job) as fenced:
        pids = int(paused.line()), int(fenced.line())
        c.cell.kill()
        try:
            paused.until_error("the command is paused")
            fenced.until_error("jeopardy")
            wait_state(pids[0], "T")
            wait_state(pids[1], "S")
        finally:
            c.cell.begin()
        paused.until_error("the command is resumed")
        paused.finish()
        expect(paused.code() == 0, paused.error_text)


def long_outage(c):
    """Standbys outlast two grace periods of 45 s: that of their session, and that of the attempt to open another."""
    with contextlib.ExitStack() as stack:
        stack.enter_context(start(c, "lock", "-p", "/outage/a", *SHORT, "--", "sh", "-c", "echo in; cat")).until("in")
        standbys = [stack.enter_context(start(c, "lock", *flags, "/outage/a", *SHORT, "--", "echo", "in"))
                    for flags in ([], ["-p"])]
        c.wait_for_waiters("/outage/a", 2)
        c.cell.kill()
        try:
            wait_for(lambda: all(one.process.poll() or "a new session" in "".join(one.errors) for one in standbys),
                     120, lambda: str([one.errors for one in standbys]), 1)
        finally:
            c.cell.begin()
        for standby in standbys:
            standby.until("in")


def dead_waiters(c):
    """Neither a dead waiter nor a dead observer delays a handover, and a waiter under nohup survives SIGHUP."""
    def candidate(name):
        return start(c, "elect", "/dead", "--id", name, "--", "sh", "-c", "echo in; cat", prefix=["nohup"])

    with contextlib.ExitStack() as stack:
        first = stack.enter_context(candidate("a"))
        first.until_error("a is primary")
        waiters = []
        for name in "bcd":
            waiters.append(stack.enter_context(candidate(name)))
            c.wait_for_waiters("/dead", len(waiters))
        with start(c, "elect", "/dead", "--follow") as observer:
            observer.until("a")
        waiters[1].until_error("a is primary")
        waiters[1].process.send_signal(signal.SIGHUP)
        for waiter in waiters[0], waiters[2]:
            waiter.process.kill()
            waiter.code()
        c.wait_for_waiters("/dead", 3)
        first.finish()
        waiters[1].until("in")


def follow(c):
    """Observers wait for the file, and notice a crashed primary. A standby survives the deletion of the file."""
    def candidate(name):
        return start(c, "elect", "/follow", "--id", name, *SHORT, "--kill-after", "1s", "--", "cat")

    with start(c, "elect", "/follow", "--follow", "--json") as observer, start(c, "events", "/follow") as events:
        observer.until("null")
        events.until_error("waiting for it to be created")
        with candidate("first") as first:
            observer.until("first")
            events.until("watching")
            with candidate("second"):
                c.wait_for_waiters("/follow", 1)
                c.good("rm", "/follow")
                expect(first.code() == 124, first.error_text)
                observer.until("second")
        observer.until("null")


def fencing(c):
    job = f'echo $CONCLAVE_GENERATION; echo "$CONCLAVE_SEQUENCER"; {c.cell.binary} sequencer check'
    generation, sequencer = c.good("lock", "/fence me", "--", "sh", "-c", job).splitlines()
    expect(sequencer == f"conclave-lock/1 x {int(generation):x} /fence me", f"{generation}: {sequencer}")
    c.refused(1, "not valid", "sequencer", "check", sequencer)
    c.refused(2, "not a sequencer", "sequencer", "check", generation)
    c.refused(2, "missing", "lock", "/fence me", "--", c.cell.binary, "sequencer", "check", "")
    c.good("lock", "/fence-1", "/fence-2", "--", c.cell.binary, "sequencer", "check")
    c.refused(125, "chubby.lease_min_ms", "lock", "/fence-1", "--ttl", f"{STALL_S * 1000 - 1}ms", "--", "true")


def evict(c):
    with start(c, "lock", "/evict", "--kill-after", "5m", *SCRIPT) as holder:
        holder.line()
        with start(c, "evict", "/evict") as eviction:
            holder.until("stopping")
            c.refused(123, "held", "lock", "/evict", "--try", "--", "true")
            holder.say("")
            expect(eviction.code() == 0, eviction.error_text)
        expect(holder.code() == 124 and "evicted" in holder.error_text(), holder.error_text)
    c.refused(1, "not held", "evict", "/evict")


def once_per(c):
    hourly = ("lock", "/hourly", "--once-per", "1h", "--", "sh", "-c", "exit 7")
    with contextlib.ExitStack() as stack:
        machines = [stack.enter_context(start(c, *hourly)) for _ in range(5)]
        codes = sorted(machine.code() for machine in machines)
    expect(codes == [0, 0, 0, 0, 7], f"exit codes {codes}")
    expect(c.run(*hourly) == (0, "", ""), "a skipped run is not silent, so cron would send mail")
    with interactive_shell(c) as typed:
        typed("$C lock /hourly --once-per 1h -- false\n", "skipped.*@0@")
    version, began_ms = c.good("cat", "/hourly").split()
    c.good("put", "/hourly", f"{version} {int(began_ms) - 3_600_000}")
    expect(c.run(*hourly)[0] == 7, "the job does not run in the next period")
    c.good("put", "/hourly", "mine")
    c.refused(125, "other data", *hourly)
    expect(c.good("cat", "/hourly") == "mine", "the contents were overwritten")


def refused_address(c):
    c.refused(125, "refused; give --timeout", "lock", "/a", "--servers", f"127.0.0.1:{free_ports(1)[0]}", "--", "true")


@contextlib.contextmanager
def interactive_shell(c):
    """Yields a function that types its first argument, and waits until the terminal shows the second."""
    ours, theirs = pty.openpty()
    shell = subprocess.Popen(["setsid", "--ctty", "env", "--default-signal", "bash", "--norc", "--noediting", "-i"],
                             stdin=theirs, stdout=theirs, stderr=theirs,
                             env=c.environment | {"PS1": "@$?@", "HISTFILE": "", "LC_ALL": "C", "C": c.cell.binary})

    def type_and_wait(keys, pattern):
        os.write(ours, keys.encode())
        shown = ""
        while not (found := re.search(pattern, shown, re.DOTALL)):
            expect(select.select([ours], [], [], DEADLINE_S)[0], f"the terminal does not show {pattern}: {shown}")
            shown += os.read(ours, 4096).decode()
        return found

    try:
        type_and_wait("stty -echo\n", "@0@.*@0@")
        yield type_and_wait
    finally:
        os.close(ours)
        os.close(theirs)
        shell.kill()
        shell.wait()


def terminal(c):
    ask = "echo Password: >/dev/tty; read word </dev/tty; echo got-$word"
    with interactive_shell(c) as typed:
        typed(f"echo input | $C lock /terminal -- sh -c '{ask}'\n", "Password:")
        typed("one\n", "got-one.*@0@")
        typed(f"$C lock /terminal -- yes | (read line; {ask})\n", "Password:")
        typed("two\n", "got-two.*@0@")

        reader = typed("""bash -c '$C lock /terminal -- sh -c "echo \\$\\$; exec cat"; exit 3'\n""", r"(\d+)\r")[1]
        typed("\x1a", "Stopped.*@148@")
        wait_state(reader, "T")  # The shell waits only for its child. Until `cat` has stopped, it could read the `fg`.
        typed("fg\nthree\n", "\nthree\r")
        typed("\x03", "@130@")

        # `timeout` creates a process group of its own.
        typed("$C lock /terminal -- timeout 1h sh -c 'echo in; exec sleep 600' &\n", "in\r")
        typed("kill -HUP $!; wait $!\n", "@129@")

        # After the lease, `fg` must not let the job work again.
        typed(f"$C lock /terminal {' '.join(SHORT)} -- sh -c 'echo in; read line; echo worked'\n", "in\r")
        typed("\x1a", "Stopped.*@148@")
        c.good("lock", "/terminal", "--", "true")
        shown = typed("fg >/dev/null\n\n", ".*@124@")[0]
        expect("worked" not in shown, shown)


def terminal_without_shell(c):
    """As under `ssh -t`, nobody could type `fg`, so Ctrl-Z must be ignored."""
    with interactive_shell(c) as typed:
        supervisor = int(typed("exec $C lock /no-shell -- sh -c 'echo $PPID; exec cat'\n", r"(\d+)\r")[1])
        wait_for(lambda: os.getpgid(supervisor) == supervisor, DEADLINE_S, "the supervisor leaves the process group")
        typed("\x1aalive\n", "alive")


CASES = {case.__name__: case for case in (
    killed, terminated, kill_after, daemon, failed_script, lost_while_paused, hidden_process, suspended, forking,
    self_stopping_parent, nested, jeopardy, dead_waiters, follow, fencing, evict, once_per, refused_address, terminal,
    terminal_without_shell, long_outage)}


def main():
    arguments = options(CASES, __doc__).parse_args()
    settings = {"lease_ms": 600_000, "offer_ms": 600_000, "lease_min_ms": STALL_S * 1000}
    with Cell(1, {f"conclave.chubby.{key}": value for key, value in settings.items()}) as cell:
        cell.begin()
        cases = {name: functools.partial(case, Commands(cell)) for name, case in CASES.items()}
        return run_cases(cases, arguments.only, cell.evidence)


if __name__ == "__main__":
    sys.exit(main())
