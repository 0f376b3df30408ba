#!/usr/bin/python3
"""Tests the values of the call metrics of each front end, and of the metrics that have etcd's names."""
import base64
import os
import re
import signal
import socket
import struct
import sys
import urllib.request

from harness.cases import expect, run_chosen
from harness.cell import HOST, free_ports, wait_for
from harness.etcdctl import Etcdctl
from harness.kazoo_clients import Kazoo, started
from harness.keys_cell import DEADLINE_S, KeysCell
from harness.lock_commands import Commands
from harness.zk_wire.connection import Connection

PUT = 'grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"'
WATCH = 'grpc_method="Watch",grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"'
SIZE, QUOTA = "etcd_mvcc_db_total_size_in_bytes", "etcd_server_quota_backend_bytes"


def scrape(port):
    with urllib.request.urlopen(f"http://{HOST}:{port}/metrics", timeout=DEADLINE_S) as page:
        samples = re.findall(r"(?m)^(\w.*) (\S+)$", page.read().decode())
    expect(len(samples) == len(dict(samples)), "a series appears twice")
    return {name: float(value) for name, value in samples}


def wait_values(port, wanted):
    """Waits for the values, because the server caches the page briefly. Returns all samples."""
    def matching():
        seen = scrape(port)
        return wanted.items() <= seen.items() and seen

    return wait_for(matching, 10, lambda: str({name: scrape(port).get(name) for name in wanted}))


def handled(method, code):
    return f'grpc_server_handled_total{{grpc_code="{code}",{method}}}'


def expect_calls(port, front_end, counts):
    """`counts` maps "METHOD CODE" to a number, and has all results of its methods."""
    wanted = {}
    for key, count in counts.items():
        method, code = key.split()
        wanted[f'conclave_{front_end}_calls_total{{code="{code}",method="{method}"}}'] = count
        timed = f'conclave_{front_end}_call_duration_seconds_count{{method="{method}"}}'
        wanted[timed] = wanted.get(timed, 0) + count
    seen = wait_values(port, wanted)
    seconds = sum(seen[name.replace("_count{", "_sum{")] for name in wanted if "_count{" in name)
    expect(0 < seconds < 600, f"the calls took {seconds} s")


def zookeeper_calls(cell):
    with started(Kazoo(cell.hosts())) as client:
        client.add_auth("digest", "ann:secret")
        client.create("/a")
        for path in ("/a", "/b", "/c"):
            client.exists(path)
        multi = client.transaction()
        multi.create("/a")
        multi.commit()
    for opcode in (257, 77):  # The lowest byte of the first one is the opcode of create.
        connection = Connection(cell.replicas[1].client_port)
        connection.send(opcode, b"")
        connection.receive()
        connection.close()
    expect_calls(cell.api().port, "zookeeper", {
        "connect OK": 3, "auth OK": 1, "create OK": 1, "exists OK": 1, "exists NO_NODE": 2, "multi NODE_EXISTS": 1,
        "other UNIMPLEMENTED": 2})


def lock_calls(cell):
    Commands(cell).good("cat", "/a")
    Commands(cell).run("cat", "/missing")
    expect_calls(cell.api().port, "lock", {"Open OK": 1, "Open NO_NODE": 1, "GetContents OK": 1})


def dns_calls(cell):
    port, metrics_port = free_ports(2)
    Commands(cell).good("put", "/zone", "-d")
    command = ["dns", "--servers", cell.chubby_hosts(), "--listen", f"{HOST}:{port}", "--zone", "test.=/zone",
               "--metrics-listen", f"{HOST}:{metrics_port}"]
    with Commands(cell).start(*command) as server, socket.socket(type=socket.SOCK_DGRAM) as client:
        server.until_error("serving a zone")
        client.settimeout(DEADLINE_S)
        codes = []
        for name, kind in ((b"\4none\4test\0", 1), (b"\5other\0", 33), (b"\5other\0", 999)):
            client.sendto(struct.pack(">6H", 1, 0, 1, 0, 0, 0) + name + struct.pack(">2H", kind, 1), (HOST, port))
            codes.append({2: "SERVFAIL", 3: "NXDOMAIN", 5: "REFUSED"}[client.recv(512)[3] & 15])
        expect_calls(metrics_port, "dns", {f"{kind} {code}": 1 for kind, code in zip(("A", "SRV", "other"), codes)})


def etcd_calls(cell):
    api, etcdctl = cell.api(), Etcdctl(cell.api().url)
    api.put(b"key", bytes(3000))
    api.get(b"key")
    api.attempt("kv/put", key=b"key", lease=77)
    etcdctl("put key value")
    etcdctl.refuses("put key value --lease 77", "not found")
    lock = api.call("lock/lock", name=b"lock")  # Its internal calls must not count.
    api.call("lock/unlock", key=base64.b64decode(lock["key"]))
    with api.watch(0):
        wait_values(api.port, {f"grpc_server_started_total{{{WATCH}}}": 1, handled(WATCH, "OK"): 0})
    seen = wait_values(api.port, {
        handled(WATCH, "Canceled"): 1, handled(PUT, "OK"): 2, handled(PUT, "NotFound"): 2,
        handled(PUT, "Unavailable"): 0, handled(PUT.replace("Put", "Txn"), "OK"): 0,
        f"grpc_server_started_total{{{PUT}}}": 4, f'grpc_server_handling_seconds_bucket{{{PUT},le="+Inf"}}': 4,
        "etcd_server_proposals_pending": 0, "etcd_server_proposals_failed_total": 0,
        SIZE: int(api.call("maintenance/status")["dbSize"])})
    for direction in ("received", "sent"):
        expect(4000 < seen[f"etcd_network_client_grpc_{direction}_bytes_total"] < 8000, f"the bytes {direction}")
    expect(seen["etcd_disk_wal_fsync_duration_seconds_count"] == seen["fsynctime_count"] > 0, "the number of syncs")
    expect(abs(seen["etcd_disk_wal_fsync_duration_seconds_sum"] * 1000 - seen["fsynctime_sum"]) < 0.01, "their time")


def full_store(cell):
    """The tree fills the memory, so the quota of the keyspace has to shrink."""
    api = cell.api()
    expect(0.9 < scrape(api.port)[QUOTA] / (4 << 20) < 1, "the quota of a nearly empty store")
    with started(Kazoo(cell.hosts())) as client:
        while not api.call("maintenance/alarm").get("alarms"):
            client.create("/fill", bytes(100_000), sequence=True)
    api.attempt("kv/put", key=b"large", value=bytes(500_000))
    seen = wait_values(api.port, {handled(PUT, "ResourceExhausted"): 1})
    expect(seen[SIZE] == seen[QUOTA], f"a full store uses {seen[SIZE]} of {seen[QUOTA]} bytes")


def front_ends():
    with KeysCell(1, settings={"conclave.memory.tree_bytes_max": 4 << 20}) as cell:
        cell.start()
        cell.wait_open()
        for check in (zookeeper_calls, lock_calls, dns_calls, etcd_calls, full_store):
            check(cell)


def lost_quorum():
    with KeysCell() as cell:
        cell.start()
        cell.wait_open()
        master = cell.wait_serving()
        api, (dead, hung) = cell.api(master), sorted(set(cell.replicas) - {master})
        api.put(b"key", bytes(100_000))
        seen = wait_values(api.port, {"etcd_server_has_leader": 1, "etcd_server_is_leader": 1})
        expect(seen["etcd_server_leader_changes_seen_total"] >= 1, "the first master is not counted")
        wait_values(cell.api(dead).port, {"etcd_server_has_leader": 1, "etcd_server_is_leader": 0})

        def wait_above(number, name, value):
            wait_for(lambda: scrape(cell.api(number).port)[name] > value, 10, name)

        wait_above(master, f'etcd_network_peer_sent_bytes_total{{To="{dead}"}}', 100_000)
        wait_above(dead, f'etcd_network_peer_received_bytes_total{{From="{master}"}}', 100_000)
        cell.kill(dead)
        failures = f'etcd_network_peer_sent_failures_total{{To="{dead}"}}'
        wait_above(master, failures, seen[failures] + 1)

        os.kill(cell.replicas[hung].pid, signal.SIGSTOP)
        wait_values(api.port, {"etcd_server_has_leader": 0, "etcd_server_is_leader": 0})
        os.kill(cell.replicas[hung].pid, signal.SIGCONT)
        wait_above(master, "etcd_server_leader_changes_seen_total", seen["etcd_server_leader_changes_seen_total"])


if __name__ == "__main__":
    sys.exit(run_chosen({"front_ends": front_ends, "lost_quorum": lost_quorum}, __doc__))
