#!/usr/bin/python3
"""The alerting rules that ship: promtool evaluates them on the metrics of a real master, as they are and with faults.

Prints the cases and `N passed, M failed`.
"""
import json
import re
import subprocess
import sys
import urllib.request

from harness.cases import expect, run_chosen
from harness.cell import HOST, ROOT, Cell, wait_for
from harness.debian_packages import promtool_program
from harness.timing import hang_guard

RULES = ROOT / "packaging/prometheus/alerts.yml"
ALERTS = re.findall(r"alert: (\w+)", RULES.read_text())
DAY = 86_400
# The values are in promtool's notation, with a sample each minute. Its clock starts at 0.
RISING = "0+1x70"
FAULTS = [
    ("ConclaveServerDown", "up", 0),
    ("ConclaveNotServing", "conclave_serving", 0),
    ("ConclaveNoFailureTolerated", "conclave_failures_tolerated", 0),
    ("ConclaveReplicaFailed", "conclave_problem", 1),
    ("ConclaveVoterMissing", "synced_followers", 1),
    ("ConclaveMasterChanged", "election_time_count", RISING),
    ("ConclaveReplicaLagging", "conclave_peer_lag", 200_000),
    ("ConclaveMemoryNearlyFull", "conclave_tree_bytes_max", 1),
    ("ConclaveMemoryNearlyFull", "conclave_tree_overwritten_bytes", 10**15),
    ("ConclaveSlowDisk", "fsynctime", 150),
    ("ConclaveJournalDamaged", "conclave_damaged", 1),
    ("ConclaveStateWasCorrupt", "digest_mismatches_count", RISING),
    ("ConclaveStateNotRepaired", "conclave_state_wrong", 1),
    ("ConclaveStateNotRepaired", "conclave_state_disputed", 1),
    ("ConclaveAuditRecordsLost", "conclave_audit_dropped", RISING),
    ("ConclaveCertificateExpiring", "conclave_certificate_expiry_seconds", 13 * DAY),
    ("ConclaveCertificateExpiring", "conclave_peer_certificate_expiry_seconds", 13 * DAY),
    ("ConclaveRevocationListExpiring", "conclave_crl_expiry_seconds", DAY // 2),
    ("ConclaveRevocationListExpiring", "conclave_peer_crl_expiry_seconds", DAY // 2),
    ("ConclaveBackupOverdue", "conclave_backup_time_seconds", -DAY),
    ("ConclaveArchiveStalled", "conclave_backup_archive_time_seconds", 0),
    ("ConclaveArchiveGap", "conclave_backup_gap_time_seconds", 100 * 365 * DAY),
]
HARMLESS = [("conclave_tree_bytes_max", 0), ("conclave_certificate_expiry_seconds", 15 * DAY),
            ("conclave_crl_expiry_seconds", 2 * DAY), ("conclave_backup_time_seconds", -DAY // 2),
            ("conclave_backup_archive_time_seconds", 3600)]


def scrape(cell, number):
    """Returns (name, labels, value) for each sample."""
    url = f"http://{HOST}:{cell.replicas[number].http_port}/metrics"
    with urllib.request.urlopen(url, timeout=hang_guard(20)) as page:
        found = re.findall(r"(?m)^(\w+)(?:\{(.*)\})? (\S+)$", page.read().decode())
    return [("up", "", "1"), *(one for one in found if one[0] in RULES.read_text() and "slow" not in one[1])]


def scenario(samples, firing, **changed):
    expect(set(changed) <= {name for name, _, _ in samples}, f"the server has no metric {changed}")
    # This machine's disk may really be slow. "No gap" must be earlier than the backups, whose times can be negative.
    changed = {"fsynctime": 1, "conclave_problem": 0, "conclave_backup_gap_time_seconds": -2 * DAY} | changed
    values = [str(changed.get(name, value)) for name, _, value in samples]
    series = [{"series": f'{name}{{job="conclave",instance="a",{labels}}}',
               "values": value if value == RISING else f"{value}+0x70"}
              for (name, labels, _), value in zip(samples, values)]
    wanted = [{"labels": f'{{alertname="{firing}"}}', "value": 1}] if firing else []
    return {"name": f"{firing} {changed}", "interval": "1m", "input_series": series,
            "promql_expr_test": [{"expr": 'group by (alertname) (ALERTS{alertstate="firing"})', "eval_time": "65m",
                                  "exp_samples": wanted}]}


def flapping(unreachable, link_down, firing):
    """Repeats the samples of two causes. In each pattern, _ means that the replica does not have that problem."""
    series = [{"series": f'conclave_problem{{job="conclave",replica="3",cause="{cause}"}}',
               "values": " ".join([pattern.replace("_", "stale")] * 25)}
              for cause, pattern in (("unreachable", unreachable), ("link_down", link_down))]
    return scenario([], firing) | {"input_series": series}


def changing_masters(voters, firing):
    """Two replicas take turns as the master of a cell that tolerates no failure."""
    series = [{"series": f'{name}{{job="conclave",instance="{instance}"}}',
               "values": " ".join([pattern.replace("_", "stale").replace("V", str(value))] * 20)}
              for name, value in (("conclave_failures_tolerated", 0), ("quorum_size", voters))
              for instance, pattern in (("a", "V V _ _"), ("b", "_ _ V V"))]
    return scenario([], firing) | {"input_series": series}


def promtool(*arguments):
    done = subprocess.run([promtool_program(), *map(str, arguments)], capture_output=True, text=True, check=False)
    expect(done.returncode == 0, done.stdout + done.stderr)


def rules():
    promtool("check", "rules", "--lint-fatal", RULES)
    settings = {"audit.enable": "true", "conclave.backup.directory": lambda replica: replica.directory.parent}
    with Cell(3, settings, http=True) as cell:
        cell.start()
        cell.wait_serving()

        def healthy_master():
            samples = scrape(cell, cell.wait_serving())
            is_backed_up = all((f"conclave_backup_{name}_seconds", "", "0") not in samples
                               for name in ("time", "archive_time"))
            is_whole = {("synced_followers", "", "2"), ("conclave_failures_tolerated", "", "1")} <= set(samples)
            return is_whole and is_backed_up and samples

        samples = wait_for(healthy_master, 30, "a master with two followers and a backup", 0.2)
        scenarios = [scenario(samples, alert, **{name: value}) for alert, name, value in FAULTS]
        scenarios += [scenario(samples, None), *(scenario(samples, None, **{name: value}) for name, value in HARMLESS)]
        scenarios.append(scenario([*samples, ("conclave_build_info", 'build="other"', 1)], "ConclaveUpgradeUnfinished"))
        degraded = [("conclave_problem", 'replica="2",cause="disk_low"', 1)]
        scenarios.append(scenario(degraded, "ConclaveReplicaDegraded", conclave_problem=1))
        scenarios += [flapping("1 _ _", "_ 1 _", "ConclaveReplicaFlapping"),
                      flapping("1 _ _ _ _ _", "_ _ _ 1 _ _", None),
                      changing_masters(3, "ConclaveNoFailureTolerated"), changing_masters(1, None)]
        tests = cell.directory / "tests.yml"
        tests.write_text(json.dumps({"rule_files": [str(RULES)], "tests": scenarios}))
        promtool("test", "rules", tests)
    tested = {alert for alert, _, _ in FAULTS} | {"ConclaveUpgradeUnfinished", "ConclaveReplicaDegraded",
                                                  "ConclaveReplicaFlapping"}
    expect(tested == set(ALERTS), "an alert has no test")


def documented():
    listed = re.findall(r"(?m)^\| `(Conclave\w+)` \|", (ROOT / "docs/operate/monitoring.md").read_text())
    expect(listed == ALERTS, f"monitoring.md lists {listed}")


if __name__ == "__main__":
    sys.exit(run_chosen({"rules": rules, "documented": documented}, __doc__))
