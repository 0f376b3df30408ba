#!/usr/bin/python3
"""`status`, `doctor`, the console and the alerts name the same replica and cause for each injected condition.

Prints the cases and `N passed, M failed`.
"""
import contextlib
import json
import os
import re
import shutil
import signal
import sys

from harness.cases import expect, run_chosen
from harness.cell import ROOT, Cell, wait_for
from harness.commands import run
from harness.console import Page
from harness.debian_packages import promtool_program
from harness.kazoo_clients import Kazoo, started
from harness.probed_cell import enter_namespaces, output
from harness.program import Program
from harness.slow_disk import preload_slow_disk
from harness.superuser import AS_SUPER, SUPER_DIGEST

DEADLINE_S = 40


@contextlib.contextmanager
def serving(settings=None):
    """The disks are in memory, so that only the test makes them slow."""
    with (Cell(3, {"conclave.storage.stall_timeout_ms": 1000} | (settings or {}), http=True,
               client_addresses=True) as cell, contextlib.ExitStack() as mounts):
        preload_slow_disk(cell)
        for replica in cell.replicas.values():
            output("mount", "-t", "tmpfs", "-o", "size=64m", "tmpfs", replica.data_dir)
            mounts.callback(output, "umount", "--lazy", replica.data_dir)
            cell.configure(replica)
        cell.begin()
        yield cell


def page(cell, number):
    return Page(cell.replicas[number].http_port)


def check_alerts(cell, samples, wanted):
    series = [{"series": f'conclave_problem{{job="conclave",instance="{number}",{labels}}}', "values": f"{value}+0x20"}
              for number, labels, value in samples]
    firing = [{"labels": f'{{replica="{replica}",cause="{cause}"}}', "value": 1} for replica, cause in wanted]
    test = {"expr": 'group by (replica, cause) (ALERTS{alertstate="firing"})', "eval_time": "20m",
            "exp_samples": firing}
    path = cell.directory / "alerts.json"
    path.write_text(json.dumps({"rule_files": [str(ROOT / "packaging/prometheus/alerts.yml")],
                                "tests": [{"interval": "1m", "input_series": series, "promql_expr_test": [test]}]}))
    output(promtool_program(), "test", "rules", path)


def all_name(cell, *wanted, absent=None, tolerated):
    """Waits until every tool names exactly these pairs of replica and cause.

    One slow sync is remembered for minutes, and a busy machine can cause one, so `disk_slow` counts only if wanted.
    """
    present = [number for number in cell.replicas if number != absent]
    seen = {}

    def relevant(replica, cause):
        return cause != "disk_slow" or (replica, cause) in wanted

    def named(items):
        return {(one["replica"], one["cause"]) for one in items
                if "cause" in one and relevant(one["replica"], one["cause"])}

    def ask(command):
        return json.loads(run(command, "--json", "--servers", cell.hosts(*present), code=None).stdout)

    def agree():
        samples, seen["metrics"] = [], set()
        for number in present:
            text = page(cell, number).ask("GET", "/metrics")[2].decode()
            for labels, replica, cause, value in re.findall(r'_problem\{(replica="(\d+)",cause="(\w+)".*)} (\d)', text):
                if relevant(int(replica), cause):
                    samples.append((number, labels, value))
                    seen["metrics"] |= {(int(replica), cause)} if value == "1" else set()
        findings = page(cell, present[0]).get("/v1/doctor")["findings"]
        if findings is None or seen["metrics"] != set(wanted):
            return None
        status = ask("status")
        seen.update(console=named(findings), status=named(status["problems"]), doctor=named(ask("doctor")["findings"]))
        are_equal = all(one == set(wanted) for one in seen.values())
        return are_equal and status["failures_tolerated"] == tolerated and samples

    samples = wait_for(agree, DEADLINE_S, lambda: f"{wanted} and {tolerated} failures tolerated, but {seen}", 0.3)
    check_alerts(cell, samples, wanted)


def can_stop(cell, number, is_safe):
    run("member", "can-stop", number, "--servers", cell.hosts(), "--timeout", DEADLINE_S if is_safe else 2,
        code=int(not is_safe))


def healthy_under_load():
    with serving({"conclave.storage.stall_timeout_ms": None}) as cell:
        bench = [cell.binary, "bench", "--servers", cell.hosts(), "--size=100", "--rate=3000", "--seconds=3600"]
        with Program(bench, os.environ) as load:
            wait_for(lambda: int(cell.mntr(1).get("zk_packets_received", 0)) > 3000, DEADLINE_S, cell.describe, 0.1)
            all_name(cell, tolerated=1)
            can_stop(cell, cell.wait_serving(), True)
            expect(load.process.poll() is None, load.error_text)
        expect(" health: " not in cell.logs(), "a replica has reported a failure")


def hung_disk():
    with serving() as cell, started(Kazoo(cell.hosts())) as client:
        sick = cell.wait_serving()
        hang = cell.replicas[sick].directory / "hang"
        hang.touch()
        all_name(cell, (sick, "disk_stalled"), tolerated=0)
        wait_for(lambda: cell.mode(sick) == "follower", DEADLINE_S, "it hands over, and serves its current data")
        expect(page(cell, sick).refused("/ready") == 503, "it is still ready")
        can_stop(cell, sick % 3 + 1, False)
        can_stop(cell, sick, True)
        client.retry(client.ensure_path, "/written")
        hang.rename(hang.with_name("slow"))
        all_name(cell, (sick, "disk_slow"), tolerated=1)


def full_disk():
    with serving() as cell, started(Kazoo(cell.hosts(1, 2))) as client:
        for number in range(30):
            client.retry(client.create, f"/{number}", os.urandom(100_000))
        disk = cell.replicas[3].data_dir
        output("mount", "-o", "remount,size=17m", disk)
        all_name(cell, (3, "disk_low"), tolerated=1)

        def fill():
            with contextlib.suppress(OSError), open(disk / "filler", "ab") as filler:
                filler.write(bytes(17 << 20))
            client.retry(client.set, "/0", os.urandom(100_000))
            return cell.mode(3) is None

        wait_for(fill, DEADLINE_S, cell.describe, 0.05)
        all_name(cell, (3, "disk_full"), tolerated=0)
        output("mount", "-o", "remount,size=64m", disk)
        all_name(cell, tolerated=1)


def absent_replica():
    with serving() as cell:
        all_name(cell, tolerated=1)
        os.kill(cell.replicas[3].pid, signal.SIGSTOP)
        all_name(cell, (3, "unreachable"), absent=3, tolerated=0)
        cell.kill(3)
        all_name(cell, (3, "unreachable"), absent=3, tolerated=0)
        for part in ("journal", "snapshots"):
            shutil.rmtree(cell.replicas[3].data_dir / part)
        cell.start(3)
        cell.wait_serving()
        all_name(cell, (3, "lost_disk"), tolerated=0)


def cut_followers():
    with serving({"conclave.replica.rank": lambda replica: int(replica.number == 1)}) as cell:
        wait_for(lambda: cell.master() == 1, DEADLINE_S, cell.describe)
        all_name(cell, tolerated=1)
        ports = [cell.replicas[number].peer_ports[0] for number in (2, 3)]
        source, target = re.search(rf":(\d+) +\S+:({ports[0]}|{ports[1]}) .*pid=(?:{cell.pids()[1]}|{cell.pids()[2]}),",
                                   output("ss", "-tnpH", "state", "established")).groups()
        output("nft", f"table ip cut {{ chain cut {{ type filter hook input priority 0; tcp sport {source} drop; "
                      f"tcp dport {target} tcp flags syn drop; }}; }}")
        all_name(cell, (2, "link_down"), tolerated=0)
        can_stop(cell, 1, False)
        output("nft", "delete table ip cut")
        can_stop(cell, 1, True)


def only_at_three(value):
    return lambda replica: value if replica.number == 3 else None


def no_lock_service():
    with serving({"conclave.chubby.enabled": only_at_three("false"),
                  "conclave.replica.rank": only_at_three(1)}) as cell:
        all_name(cell, (3, "no_lock_service"), tolerated=1)
        wait_for(lambda: cell.master() in (1, 2), DEADLINE_S, cell.describe)


def limits():
    with serving({"conclave.memory.tree_bytes_max": only_at_three(10 << 20), "maxCnxns": only_at_three(4),
                  "skipACL": "yes"}) as cell:
        with contextlib.ExitStack() as clients:
            for _ in range(4):
                clients.enter_context(started(Kazoo(cell.hosts(3))))
            all_name(cell, (3, "connections_full"), tolerated=1)
            run("member", "transfer", cell.followers()[0], "--servers", cell.hosts(3))
        with started(Kazoo(cell.hosts(1))) as client:
            while int(cell.mntr(1)["zk_conclave_tree_bytes"]) < 8.3 * (1 << 20):
                client.create("/n", bytes(100_000), sequence=True)
        all_name(cell, (3, "memory_low"), tolerated=1)


def without_mntr():
    with serving({"4lw.commands.whitelist": "srvr", "DigestAuthenticationProvider.superDigest": SUPER_DIGEST}) as cell:
        for auth in ((), ("--auth", "digest:super:wrong")):
            said = run("status", cell.hosts(), *auth).stdout
            expect("is master" in said and "failures tolerated" not in said, said)
        expect("failures tolerated" in run("status", cell.hosts(), *AS_SUPER).stdout, "the super user is refused")
        run("member", "transfer", cell.followers()[0], "--servers", cell.hosts(), *AS_SUPER)


CASES = {case.__name__: case for case in (healthy_under_load, hung_disk, full_disk, absent_replica, cut_followers,
                                          no_lock_service, limits, without_mntr)}

if __name__ == "__main__":
    if "--list" not in sys.argv:
        promtool_program()  # It cannot be downloaded from inside.
    enter_namespaces("--map-root-user")
    sys.exit(run_chosen(CASES, __doc__))
