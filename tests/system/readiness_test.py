#!/usr/bin/python3
"""Automation can act on every green answer: of the readiness probes, and of `member can-stop`.

Prints the cases and `N passed, M failed`.
"""
import contextlib
import os
import pathlib
import random
import re
import resource
import shutil
import signal
import sys
import threading
import time

from harness.cases import expect, options, run_cases
from harness.cell import four_letter_word, wait_for
from harness.certificates import Authority
from harness.commands import run
from harness.console import get
from harness.keys_cell import DEADLINE_S
from harness.probed_cell import SHORT_LOG, ProbedCell, enter_namespaces, output, outrun_log, slow_loopback
from harness.raw_sockets import connect, connect_request
from harness.slow_disk import preload_slow_disk
from harness.steady_writer import SteadyWriter
from harness.timing import expect_within, stretched

NOTICED_WITHIN_S = 5
BY_SNAPSHOT = "state replaced by a snapshot"


def replace_journal(replica):
    """Replaces each file with a copy, as rsync does."""
    for path in (replica.data_dir / "journal").glob("segment-*"):
        os.rename(shutil.copy(path, replica.data_dir / "copy"), path)


class FaultyCell(ProbedCell):
    """The replicas use TLS, and their disks are in memory. Each fault is a context manager, which ends it."""

    def __init__(self):
        super().__init__(settings=SHORT_LOG | {
            "conclave.storage.stall_timeout_ms": 1000, "reconfigEnabled": "true", "skipACL": "yes", "sslQuorum": "true",
            "ssl.quorum.keyStore.location": lambda replica: replica.directory / "own.pem",
            "ssl.quorum.trustStore.location": lambda replica: replica.directory.parent / "authority.pem"})
        self.paused = None
        self.authority = Authority(self.directory)
        preload_slow_disk(self)
        for number, replica in self.replicas.items():
            output("mount", "-t", "tmpfs", "-o", "size=128m", "tmpfs", replica.data_dir)
            self.configure(replica)
            self.certify(number, self.authority)

    def close(self):
        self.kill()
        for replica in self.replicas.values():
            output("umount", "--lazy", replica.data_dir)
        super().close()

    def certify(self, number, authority, chain=""):
        new = self.directory / "new.pem"
        new.touch(0o600)
        certificate, key = (pathlib.Path(name).read_text() for name in authority.sign(f"replica-{number}"))
        new.write_text(certificate + chain + key)
        new.rename(self.replicas[number].directory / "own.pem")

    def empty(self, number):
        output("find", self.replicas[number].data_dir, "-mindepth", 1, "!", "-name", "myid", "-delete")

    @contextlib.contextmanager
    def marked(self, number, name):
        (self.replicas[number].directory / name).touch()
        yield
        (self.replicas[number].directory / name).unlink()

    def hung_disk(self, number):
        return self.marked(number, "hang")

    def read_only_disk(self, number):
        return self.marked(number, "read-only")

    @contextlib.contextmanager
    def full_disk(self, number):
        filler = self.replicas[number].data_dir / "filler"
        with contextlib.suppress(OSError), filler.open("wb") as file:
            file.write(bytes(128 << 20))
        yield
        filler.unlink()

    @contextlib.contextmanager
    def deleted_files(self, number):
        self.empty(number)
        yield
        self.wait_files_repaired(number)

    @contextlib.contextmanager
    def replaced_files(self, number):
        replace_journal(self.replicas[number])
        yield
        self.wait_files_repaired(number)

    def wait_files_repaired(self, number):
        wait_for(lambda: (number, "files_missing") not in self.causes(), 2 * DEADLINE_S, self.describe, 1)

    @contextlib.contextmanager
    def lost_disk(self, number):
        self.kill(number)
        self.empty(number)
        self.start(number)
        yield
        self.wait_cause(number, "lost_disk")
        run("member", "replace", number, self.spec(number), "--servers", self.hosts(*set(self.replicas) - {number}))

    @contextlib.contextmanager
    def killed(self, number):
        self.kill(number)
        outrun_log(self.hosts(), 1)
        yield

    @contextlib.contextmanager
    def stopped(self, number):
        self.paused = number
        os.kill(self.replicas[number].pid, signal.SIGSTOP)
        yield
        os.kill(self.replicas[number].pid, signal.SIGCONT)
        self.paused = None

    @contextlib.contextmanager
    def cut_peer_port(self, number):
        port = self.replicas[number].peer_ports[0]
        output("nft", f"table ip cut {{ chain cut {{ type filter hook input priority 0; th sport {port} drop; "
                      f"th dport {port} drop; }}; }}")
        yield
        output("nft", "delete table ip cut")

    @contextlib.contextmanager
    def no_descriptors(self, number):
        pid = self.replicas[number].pid
        before = resource.prlimit(pid, resource.RLIMIT_NOFILE)
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (256, before[1]))
        clients, has_ended = [], threading.Event()

        def keep_connecting():
            """New clients take every descriptor that becomes free."""
            while not has_ended.wait(0.01):
                with contextlib.suppress(OSError):
                    clients.append(connect(self.replicas[number].client_port))
                    clients[-1].sendall(connect_request(40_000))
                    if not clients[-1].recv(1):
                        clients.pop().close()

        crowd = threading.Thread(target=keep_connecting, daemon=True)
        crowd.start()
        self.wait_cause(number, "connections_full")
        yield
        has_ended.set()
        crowd.join()
        for client in clients:
            client.close()
        if self.replicas[number].pid == pid:
            resource.prlimit(pid, resource.RLIMIT_NOFILE, before)

    @contextlib.contextmanager
    def foreign_certificate(self, number):
        self.certify(number, Authority(self.directory, "foreign"))
        yield
        self.certify(number, self.authority)

    @contextlib.contextmanager
    def expired_intermediate(self, number):
        intermediate = Authority(self.directory, "intermediate")
        intermediate.openssl("x509", "-in", "intermediate.pem", "-CA", "authority.pem", "-CAkey", "authority.key",
                             "-days", "0", "-out", "expired.pem")
        time.sleep(1)  # It is valid in the second in which it was signed.
        self.certify(number, intermediate, (self.directory / "expired.pem").read_text())
        yield
        self.certify(number, self.authority)

    @contextlib.contextmanager
    def broken_key_file(self, number):
        (self.replicas[number].directory / "own.pem").write_text("half a file")
        yield
        self.certify(number, self.authority)


FAULTS = ("hung_disk", "read_only_disk", "full_disk", "deleted_files", "replaced_files", "lost_disk", "killed",
          "stopped", "cut_peer_port", "no_descriptors", "foreign_certificate", "expired_intermediate",
          "broken_key_file")
QUICK_FAULTS = ("read_only_disk", "foreign_certificate", "no_descriptors")


def visit_ready_replicas(cell):
    """Returns the ready replicas. A probe may stay green for the moment in which the replica notices a change."""
    green, noticed_at = {}, time.monotonic() + stretched(NOTICED_WITHIN_S)
    for number in set(cell.replicas) - {cell.paused}:
        while True:
            is_late, green[number] = time.monotonic() > noticed_at, cell.green_probes(number)
            if not green[number] or cell.serves(number):
                break
            expect(not is_late or not cell.green_probes(number),
                   f"replica {number} does not serve, but is ready at {green[number]}")
    return [number for number in green if green[number]]


def restart_what_can_be_stopped(cell, draw):
    ready = visit_ready_replicas(cell)
    for number in draw.sample(ready, len(ready)):
        if not cell.can_stop(number):
            continue
        cell.stop(number)
        wait_for(lambda: visit_ready_replicas(cell), NOTICED_WITHIN_S, f"the cell serves without replica {number}")
        cell.start(number)
        wait_for(lambda: cell.serves(number), NOTICED_WITHIN_S, f"replica {number} rejoins")


def expect_all_say_yes(cell):
    for number, replica in cell.replicas.items():
        if not replica.running():
            cell.start(number)
    cell.wait_green()
    for number in cell.replicas:
        expect(cell.can_stop(number, DEADLINE_S), f"replica {number} of a healthy cell cannot be stopped")
    wait_for(lambda: not cell.causes(), DEADLINE_S, lambda: f"no problem is named: {cell.causes()}", 0.2)


def believe(faults, seed):
    """The checker knows nothing about the faults. It only gives the cell a few seconds to notice each."""
    draw = random.Random(seed)
    with FaultyCell() as cell:
        cell.begin()
        expect_all_say_yes(cell)
        for fault in draw.sample(faults, len(faults)):
            victim = draw.choice(list(cell.replicas))
            print(f"{fault} at replica {victim}; the master is {cell.master()}", flush=True)
            with getattr(cell, fault)(victim):
                deadline = time.monotonic() + stretched(NOTICED_WITHIN_S)
                while not cell.causes() and time.monotonic() < deadline:
                    time.sleep(0.2)
                restart_what_can_be_stopped(cell, draw)
            expect_all_say_yes(cell)


def rolling_restart(probe):
    """The first replica needs a snapshot that takes about five seconds to send."""
    with ProbedCell(settings=SHORT_LOG) as cell:
        cell.begin()
        cell.wait_green()
        order = [*cell.followers(), cell.master()]
        cell.stop(order[0])
        outrun_log(cell.hosts(), 24)
        cell.api(order[1]).put(b"last", b"write")
        writer = SteadyWriter(cell.hosts())
        with slow_loopback(40):
            for number in order:
                cell.stop(number)
                cell.start(number)
                wait_for(cell.probes(number)[probe], DEADLINE_S, cell.describe)
                expect(cell.api(number).attempt("kv/range", key=b"last", serializable=True).get("kvs"),
                       f"replica {number} is ready before it has caught up")
            found = writer.finish()
        expect(BY_SNAPSHOT in cell.replicas[order[0]].log.read_text(), "the replica did not need a snapshot")
        expect_within(writer.longest_wait_s, 2, "a write")
        return found


def lost_disk_is_not_ready():
    with FaultyCell() as cell:
        cell.begin()
        cell.wait_green()
        with cell.lost_disk(3):
            cell.wait_cause(3, "lost_disk")
            wait_for(lambda: cell.mode(3) == "observer", DEADLINE_S, cell.describe)
            expect(not cell.green_probes(3), lambda: f"{cell.green_probes(3)} are green")
            wait_for(lambda: [one.get("isLearner", False) for one in cell.api(1).call("cluster/member/list")["members"]]
                     == [False, False, True], DEADLINE_S, "etcd's member list shows that it has no vote")
        cell.wait_green()


def files_are_written_again():
    """No acknowledged write is lost when files are replaced or truncated under a running replica."""
    with ProbedCell(1) as cell:
        journal = cell.replicas[1].data_dir / "journal"

        def has_new_segment_only(damaged):
            return not any(path.exists() for path in damaged)

        def truncate(path):
            os.truncate(path, 0)
            return [path]

        def replace():
            damaged = list(journal.glob("segment-*"))
            replace_journal(cell.replicas[1])
            return damaged

        def overwrite():
            newest = max(journal.glob("segment-*"))
            earlier = newest.read_bytes()
            cell.api().put(b"in between")
            for _ in range(2):  # The files are checked as often as the idle disk is probed.
                (journal.parent / "PROBE").unlink(missing_ok=True)
                wait_for((journal.parent / "PROBE").exists, DEADLINE_S, "a check")
            with newest.open("r+b") as file:
                file.write(earlier)
            return [newest]

        cell.begin()
        for number, damage in enumerate((replace, overwrite, lambda: truncate(min(journal.glob("segment-*"))))):
            cell.api().put(b"before %d" % number)
            cell.kill(1)
            cell.begin()
            damaged = damage()
            cell.api().put(b"after %d" % number)
            cell.wait_cause(1, "files_missing")
            wait_for(lambda: has_new_segment_only(damaged), DEADLINE_S, cell.describe)
        truncate(journal / "identity")
        wait_for(lambda: (journal / "identity").stat().st_size, DEADLINE_S, cell.describe)
        cell.kill(1)
        cell.begin()
        expect(len(cell.api().keys()) == 7, "acknowledged writes are lost")


def overload():
    """A replica that refuses connections is not ready, unless all of them do."""
    with FaultyCell() as cell, contextlib.ExitStack() as faults:
        cell.begin()
        cell.wait_green()
        for number, answers in ((1, [503, 200, 200]), (2, [503, 503, 200]), (3, [200, 200, 200])):
            faults.enter_context(cell.no_descriptors(number))
            wait_for(lambda: [get(one.http_port, "/ready")[0] for one in cell.replicas.values()] == answers, DEADLINE_S,
                     f"/ready answers {answers}")
            expect(number != 2 or not cell.can_stop(3), "the last replica that accepts clients can be stopped")


def no_ready_peer():
    """Replicas at their connection limit stay ready if the only other one has started with too little memory."""
    with ProbedCell(settings={"conclave.etcd.connections_max": 1}) as cell:
        cell.begin()
        outrun_log(cell.hosts(), 4)
        cell.stop(3)
        cell.master()
        cell.settings["conclave.memory.tree_bytes_max"] = 1 << 20
        cell.configure(cell.replicas[3])
        cell.start(3)
        wait_for(lambda: "memory" in get(cell.replicas[3].http_port, "/ready")[1], DEADLINE_S, cell.describe, 0.1)
        with connect(cell.api(1).port), connect(cell.api(2).port):
            for number in 1, 2:
                cell.wait_cause(number, "connections_full")
                wait_for(lambda: get(cell.replicas[number].http_port, "/ready")[1].startswith("ready, but"), DEADLINE_S,
                         cell.describe, 0.1)


def last_free_connection():
    """The probe takes it, and must not conclude that the replica is full."""
    with ProbedCell(settings={"conclave.etcd.connections_max": 1}) as cell:
        cell.begin()
        for number in cell.replicas:
            wait_for(cell.probes(number)["etcd's /readyz"], DEADLINE_S, cell.describe, 0.2)


def limit_of_one_api():
    with ProbedCell(settings={"conclave.etcd.connections_max": 2}) as cell:
        cell.begin()
        cell.wait_green()
        with connect(cell.api(1).port), connect(cell.api(1).port):
            wait_for(lambda: not cell.probes(1)["/ready"](), DEADLINE_S, cell.describe, 0.05)
            expect(cell.green_probes(1) == ["srvr", "isro"], lambda: f"green are {cell.green_probes(1)}")


def file_calls_run_on_workers():
    """A disk that hangs in any call, even stat(), must not stop the event loop or the probes."""
    with ProbedCell(settings=SHORT_LOG | {"skipACL": "yes"}) as cell:
        cell.begin()
        cell.kill(3)
        outrun_log(cell.hosts(), 2)
        replica, trace = cell.replicas[3], cell.directory / "trace"
        cell.prefix = ["strace", "-D", "-f", "-y", "-o", trace, "-e", "trace=%file,%desc,%fstatfs"]
        cell.start(3)
        cell.wait_green(3)
        outrun_log(cell.hosts(3), 1)
        for word in "conf cons dirs envi mntr stat cell".split():
            expect(four_letter_word(replica.client_port, word), f"no answer to {word}")
        for command in "monitor dirs configuration environment server_stats".split():
            expect(get(replica.http_port, f"/commands/{command}")[0] == 200, f"no answer to {command}")
        for path in "/metrics", "/v1/cell", "/v1/doctor":
            expect(get(replica.http_port, path)[0] == 200, f"no answer to {path}")
        cell.api(3).call("maintenance/status")
        run("doctor", "--servers", cell.hosts(3), code=None)
        run("member", "transfer", 3, "--servers", cell.hosts())
        # The replica looks for this file every two seconds, so a shorter run would not show that call.
        wait_for(lambda: "etcd-root-password" in trace.read_text(), DEADLINE_S, "the periodic check for a password")
        pid = replica.pid
        threads = {task.name: (task / "comm").read_text().strip()
                   for task in pathlib.Path(f"/proc/{pid}/task").iterdir()}
        cell.kill(3)
        wait_for(lambda: "killed by SIGKILL" in trace.read_text(), DEADLINE_S, "the end of the trace")
        calls = re.split(rf"(?m)^{pid} +epoll_p?wait.*\n", trace.read_text(), maxsplit=1)[1].splitlines()
        by_thread = {threads[call.split()[0]]: call for call in calls if f"<{replica.data_dir}" in call
                     or re.match(rf'\d+ +\w+\((AT_FDCWD[^,]*, )?"{replica.data_dir}', call)}
        expect(set(by_thread) - {"reclaimer"} == {"journal", "snapshots", "etcd-passwords"}, str(by_thread))
        expect(BY_SNAPSHOT in replica.log.read_text(), "the replica did not need a snapshot")


def main():
    cases = {"some_faults": lambda: believe(QUICK_FAULTS, arguments.seed),
             "all_faults": lambda: believe(arguments.fault or FAULTS, arguments.seed),
             "rolling_by_ready": lambda: rolling_restart("/ready"),
             "rolling_by_etcdctl": lambda: rolling_restart("endpoint health"),
             **{case.__name__: case for case in (lost_disk_is_not_ready, files_are_written_again, overload,
                                                 no_ready_peer, last_free_connection, limit_of_one_api,
                                                 file_calls_run_on_workers)}}
    parser = options(cases, __doc__)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--fault", choices=FAULTS, action="append", help="limits `all_faults`; may be repeated")
    arguments = parser.parse_args()
    enter_namespaces("--map-root-user")
    return run_cases(cases, arguments.only)


if __name__ == "__main__":
    sys.exit(main())
