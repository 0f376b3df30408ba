"""What programs that watch ZooKeeper take from its answers, each as its source reads them. A reader raises `Unreadable`
where that program would stop, or leave out what it is there for.

| program | source |
| --- | --- |
| Elastic Metricbeat | `metricbeat/module/zookeeper/server/data.go` |
| Telegraf | `plugins/inputs/zookeeper/zookeeper.go` |
| Datadog's agent | `zk/datadog_checks/zk/zk.py` |
| exporters for Prometheus | `main.go` of dabealu/zookeeper-exporter, `zookeeper.go` of carlpett/zookeeper_exporter |
| Zabbix | `templates/app/zookeeper_http/template_app_zookeeper_http.yaml` |
"""
import json
import re
from collections.abc import Mapping

# Items of Zabbix's template that are a field of /commands/monitor each, and those that a leader has besides.
ZABBIX = ("server_state uptime version approximate_data_size max_file_descriptor_count open_file_descriptor_count "
          "outstanding_requests commit_count diff_count snap_count looking_count num_alive_connections global_sessions "
          "local_sessions connection_drop_count connection_rejected connection_revalidate_count revalidate_count "
          "max_latency min_latency avg_latency znode_count ephemerals_count watch_count packets_sent packets_received "
          "bytes_received_count").split()
ZABBIX_LEADER = ("pending_syncs quorum_size synced_followers synced_non_voting_followers synced_observers "
                 "learners").split()


class Unreadable(Exception):
    pass


def need(condition: object, what: str) -> None:
    if not condition:
        raise Unreadable(what)


def metricbeat(srvr: str) -> dict[str, str]:
    """It takes both parts of the first line without a look whether they are there. Its panic ends the collection."""
    first, *rest = srvr.splitlines()
    version, built = re.search(r":\s(.*),", first), re.search(r"built on (.*)", first)
    need(version and built, f"Metricbeat panics at {first!r}")
    assert version and built
    fields = {"version": version[1], "built": built[1]}
    for line in rest:
        if "Zxid" in line:
            fields["zxid"] = str(int(line.split(" ")[1][2:], 16))
        elif "Mode" in line:
            fields["mode"] = line.split(" ")[1]
        elif "Proposal sizes" in line:
            fields["proposals"] = " ".join(str(int(size)) for size in line.split(" ")[3].split("/"))
        elif found := re.match(r"([a-zA-Z\s]+):\s(\d+)", line):
            fields[found[1].lower()] = found[2]
    for name in ("zxid", "mode", "received", "sent", "connections", "outstanding", "node count"):
        need(name in fields, f"Metricbeat finds no {name}")
    return fields


def telegraf(mntr: str) -> dict[str, str]:
    """One line of another form, and nothing is collected."""
    fields = {}
    for line in mntr.splitlines():
        found = re.match(r"zk_(\w[\w.\-]*)\s+([\w.\-]+)", line)
        need(found, f"Telegraf refuses all for {line!r}")
        assert found
        fields[found[1]] = found[2]
    return fields


def datadog(stat: str, mntr: str) -> dict[str, float]:
    """It reads `stat` line by line in a fixed order, and `mntr` behind its first line."""
    lines = iter(stat.splitlines())
    version = re.search(r"Zookeeper version: ([^,]+)", next(lines))
    need(version and re.fullmatch(r"\d+\.\d+\.\d+", version[1].split("-")[0]), "Datadog knows no version")
    next(lines)
    while next(lines).strip():
        pass  # clients
    latencies = next(lines).split(":")[1].strip().split("/")
    fields = {f"latency.{name}": float(value) for name, value in zip(("min", "avg", "max"), latencies, strict=True)}
    for name in ("received", "sent", "connections", "outstanding"):
        fields[name] = int(next(lines).split(":")[1])
    fields["epoch"] = int(next(lines).split(":")[1].strip(), 16) >> 32
    need(next(lines).split(":")[1].strip() in ("leader", "follower", "observer", "standalone"), "Datadog knows no mode")
    fields["nodes"] = int(next(lines).split(":")[1])
    for line in mntr.splitlines()[1:]:
        words = line.split()
        if len(words) == 2 and words[0] != "zk_server_state":
            fields[words[0]] = int(float(words[1]))
    return fields


def exporters(mntr: str) -> None:
    """Two words on each line, of which Prometheus takes the second one for a number."""
    for line in mntr.splitlines():
        parts = line.split("\t")
        need(len(parts) == 2, f"an exporter calls the server down for {line!r}")
        if parts[0] not in ("zk_version", "zk_server_state", "zk_peer_state"):
            float(parts[1].split(" ")[0])


def zabbix(monitor: str, connections: str) -> dict[str, float]:
    """Averages and counts have the names that ZooKeeper uses without a provider of metrics, or with Prometheus'."""
    fields = json.loads(monitor)
    leads = fields["server_state"] == "leader"
    missing = [name for name in ZABBIX + (ZABBIX_LEADER if leads else []) if name not in fields]
    need(not missing, f"Zabbix finds no {missing}")
    need(re.match(r"[0-9.]+", fields["version"]), "Zabbix knows no version")
    times = {}
    for name in ("election_time", "fsynctime", "snapshottime"):
        for part, other in ((f"avg_{name}", f'{name}{{quantile="0.5"}}'), (f"cnt_{name}", f"{name}_count")):
            value = fields.get(part, fields.get(other))
            need(isinstance(value, (int, float)), f"Zabbix takes {part} for 0: there is none")
            times[part] = float(value)
    clients: Mapping[str, list[dict[str, object]]] = json.loads(connections)
    for kind in ("connections", "secure_connections"):
        for client in clients[kind]:
            need(re.fullmatch(r"[^:]+:\d+", str(client["remote_socket_address"])), f"Zabbix has no address of {client}")
    return times
