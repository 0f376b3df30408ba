"""kube-apiserver and Patroni keep running while their etcd members become a cell, and are rolled back.

The steps follow docs/migrate/from-etcd.md. A probe measures the service's own pause beside the application's work.
"""
import base64
import collections
import hashlib
import json
import os
import pathlib
import re
import shutil
import time
from concurrent.futures import ThreadPoolExecutor

from application import Expected, Scenario
from etcd_probe import Connection, Probe
from harness.cases import expect
from harness.cell import conclave_binary, wait_for
from kube import Kubernetes
from patroni import REQUEST_FAILED, STOPPED, PatroniOnEtcd
from processes import DEADLINE_S, output
from services import Etcd

STEPS = "etcd-restart move reboot rollback"
VALUE_BYTES, BATCH = 4000, 10  # An extra key has the size of a pod, and one transaction puts ten of them.
MEGABYTES = int(os.environ.get("MIGRATION_MB", 100))
EXTRA_KEYS = MEGABYTES * 1_000_000 // VALUE_BYTES
NO_HEADERS = "rpc error: code = Unknown desc = malformed header: missing HTTP content-type"


def extra(index):
    key = f"/extra/{index:07}".encode()
    return {"key": key, "value": hashlib.shake_128(key).hexdigest(VALUE_BYTES // 2).encode()}


def cpu_s(process):
    ticks = pathlib.Path(f"/proc/{process.pid}/stat").read_text().rpartition(")")[2].split()[11:13]
    return collections.Counter({mode: int(n) / os.sysconf("SC_CLK_TCK") for mode, n in zip(("user", "system"), ticks)})


class Members(Etcd):
    """Each machine runs etcd or `conclave etcd server`, always with the same flags."""

    name = "the cluster"
    runs_conclave = False
    snapshot_count = 10_000  # as with kubeadm
    exited_cpu_s = collections.Counter()

    def data(self, number):
        return self.home(number) / "data"

    def command(self, number):
        etcd, *flags = super().command(number)
        return [*([conclave_binary(), "etcd", "server"] if self.runs_conclave else [etcd]), *flags,
                f"--data-dir={self.data(number)}", f"--snapshot-count={self.snapshot_count}",
                f"--quota-backend-bytes={8 << 30}"]

    def conclave(self, number, *arguments):
        return output(*self.network.on(number), conclave_binary(), *arguments)

    def cpu_s(self):
        return sum(map(cpu_s, self.running.values()), self.exited_cpu_s)

    def restart_all(self, last=None):
        """Restarts the members together, and then `last`. As with `systemctl restart`, none waits for another."""
        def restart(number):
            process = self.running[number]
            process.terminate()
            wait_for(lambda: os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOHANG | os.WNOWAIT), DEADLINE_S,
                     f"member {number} exits", 0.01)
            used_s = cpu_s(process)
            process.wait()
            self.start(number)
            return used_s

        with ThreadPoolExecutor(len(self.members)) as machines:
            for numbers in (set(self.members) - {last}, set(self.members) & {last}):
                self.exited_cpu_s = sum(machines.map(restart, numbers), self.exited_cpu_s)

    def fill(self):
        """Frequent snapshots keep the WAL that a restart replays as short as it is with one key in each entry."""
        def put_each(firsts):
            with Connection(self, leader) as connection:
                for first in firsts:
                    connection.call("kv/txn", success=[{"request_put": extra(first + n)} for n in range(BATCH)])

        self.snapshot_count //= BATCH
        self.start()
        leader, firsts = self.master(), range(0, EXTRA_KEYS, BATCH)
        with ThreadPoolExecutor(8) as clients:
            list(clients.map(put_each, (firsts[n::8] for n in range(8))))
        del self.snapshot_count
        self.restart_all()
        self.master()

    def identity(self):
        listed = json.loads(self.etcdctl("member list -w json"))
        return listed["header"]["cluster_id"], sorted(listed["members"], key=lambda member: member["ID"])


class Migration:
    """Adds the steps to an application of the etcd v3 API."""

    first_service = Members
    is_procedure = True
    scenarios = [Scenario(STEPS, security="secure")]
    probe = None

    @classmethod
    def install(cls):
        Etcd.install()
        return super().install()

    def begin(self):
        self.service.fill()
        self.start()
        self.start_work()
        self.probe = Probe(self.service)
        self.cluster = self.service.identity()

    def check_running(self):
        super().check_running()
        if self.probe and self.probe.errors:
            raise self.probe.errors[0]

    def check(self):
        super().check()
        self.probe.check(self.until)
        expect(self.service.identity() == self.cluster, f"{self.cluster} has become {self.service.identity()}")
        for number in self.service.members:
            with Connection(self.service, number) as connection:
                count = int(connection.call("kv/range", key=b"/extra/", range_end=b"/extra0", count_only=True)["count"])
                expect(count == EXTRA_KEYS, f"member {number} has {count} of {EXTRA_KEYS} extra keys")
                for one in map(extra, range(number, EXTRA_KEYS, EXTRA_KEYS // 100)):
                    value = connection.call("kv/range", key=one["key"])["kvs"][0]["value"]
                    expect(base64.b64decode(value) == one["value"], f"{one['key']} is wrong at member {number}")

    def close(self):
        if self.probe:
            self.probe.ended.set()
        super().close()

    def relists(self):
        """Returns how often each watcher has listed its keys again."""
        return {f"probe {watcher.number}": watcher.relists for watcher in self.probe.watchers}

    def restart(self, first, last):
        """Restarts all members, prints the probe's pause, and returns the watchers that had to list again."""
        service, probe, before = self.service, self.probe, self.relists()
        began, began_cpu_s, load = time.monotonic(), service.cpu_s(), os.getloadavg()[0]
        first()
        stopping = time.monotonic()
        service.restart_all(last)
        started = time.monotonic()
        self.until(lambda: any(probe.have_written(started)), "a member acknowledges a write")
        used_s = service.cpu_s() - began_cpu_s
        self.until(lambda: all(probe.have_written(started)), "all members acknowledge writes")
        served = time.monotonic()
        service.master()
        self.keep_working(self.observe_s)
        relisted = sorted(name for name, count in self.relists().items() if count != before.get(name))
        print(f"{'':8}probe: pause {probe.pause_s(began):.1f} s with {MEGABYTES} MB, CPU time of all members "
              f"{used_s.total():.1f} s ({used_s['system']:.1f} s in the kernel), load average before {load:.1f}\n"
              f"{'':8}SIGTERM at {stopping - began:.1f} s, last start at {started - began:.1f} s, all members serve at "
              f"{served - began:.1f} s; {len(relisted)} of {len(before)} watchers have listed their keys again")
        return relisted

    def watches_ended_by_etcd(self):
        return 0

    def restart_without_relists(self, first=lambda: None, last=None):
        revision, ended = self.probe.watchers[0].revision, self.watches_ended_by_etcd()
        relisted = self.restart(first, last)
        if len(relisted) > self.watches_ended_by_etcd() - ended:
            self.problems.append(f"these watchers have listed their keys again: {relisted}")
        for number in self.service.members:  # This fails if the history is lost.
            self.service.etcdctl(f"get / --rev {revision}", number)

    fault_etcd_restart = restart_without_relists

    def fault_move(self):
        service, backup = self.service, self.home("backup") / "before-move.db"
        service.etcdctl(f"snapshot save {backup} --command-timeout={DEADLINE_S}s", 1)
        backup.unlink()
        service.runs_conclave = True
        self.restart_without_relists(last=service.master())
        service.etcdctl("endpoint health --cluster")
        for number in service.members:
            service.conclave(number, "status")

    def fault_reboot(self):
        """Only member 1 deletes etcd's database, so that this step and the rollback cover both cases."""
        service = self.service
        for number in service.members:
            snapshots = service.data(number) / "member/conclave/snapshots"
            self.until(lambda: any(not file.suffix for file in snapshots.iterdir()), f"member {number} has a snapshot")
        shutil.rmtree(service.data(1) / "member/snap")
        self.restart_without_relists()

    def fault_rollback(self):
        service = self.service
        service.runs_conclave = False
        self.restart_without_relists(lambda: service.conclave(2, "etcd", "rollback", "--data-dir", service.data(2)))
        for number in service.members:
            shutil.rmtree(service.data(number) / "member/conclave")


class MigrationOfKubernetes(Migration, Kubernetes):
    name = "migration-kube-apiserver"
    observe_s = 15  # The API server's etcd client waits for some seconds before it reconnects.
    expected = [
        *Kubernetes.expected,
        Expected(NO_HEADERS, "While etcd stops, it can answer a call without gRPC's headers.", "etcd-restart move"),
        Expected("code = Unavailable desc = (error reading from server|transport is closing)"
                 "|etcdserver: (request timed|server stopped)",
                 "The client does not repeat a write that was in flight when the members stopped.", STEPS),
        Expected("watch chan error: etcdserver: no leader", "The last member outlives the others for a while.", STEPS),
    ]

    def relists(self):
        """The API server initializes the watch cache of a resource whenever it has listed that resource in etcd."""
        status, metrics = self.attempt("/metrics")
        caches = dict(re.findall(r"(?m)^apiserver_watch_cache_initializations_total\{(.*)} (\d+)$", metrics))
        expect(any('"configmaps"' in name for name in caches), f"/metrics lists no watch cache: {status}")
        return super().relists() | caches

    def watches_ended_by_etcd(self):
        return self.log("api").count(f"watch chan error: {NO_HEADERS}")

    def restart(self, *arguments, **options):
        """When the API server lists a resource again, it ends the watches of its own clients, which do the same."""
        relisted = super().restart(*arguments, **options)
        if any('"configmaps"' in name for name in relisted):
            self.check_watch(may_end=True)
            self.watch()
        return relisted


class MigrationOfPatroni(Migration, PatroniOnEtcd):
    name = "migration-patroni"
    # With this much data, even a restart of etcd can exceed retry_timeout, so the manual says to pause Patroni.
    is_paused = MEGABYTES >= 1000
    expected = [
        *PatroniOnEtcd.expected,
        Expected(f"{REQUEST_FAILED}.*({STOPPED}|timed out|etcdserver: server stopped|without sending trailers)",
                 "The member has stopped, is stopping, or has no leader yet.", STEPS),
        Expected("KVCache.run .*No more machines in the cluster", "All members are down, so it tries again.", STEPS),
        Expected("EtcdException: POST /v3/kv/put request failed",
                 "A write was in flight when its member stopped. Patroni repeats it in its next cycle.", STEPS),
        Expected("Invalid auth token", "Tokens do not survive a restart, so Patroni logs in again.", STEPS),
    ]
    if is_paused:
        expected.append(Expected("Exceeded retry deadline|Error communicating with DCS|get the list of servers"
                                 "|No more machines in the cluster",
                                 "The members are down for longer than retry_timeout.", STEPS))

    def start(self):
        super().start()
        if self.is_paused:
            self.patronictl("pause", "--wait")
