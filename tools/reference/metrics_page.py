"""Formats the names, types and descriptions in Prometheus output. Values are ignored."""
import re

from page_text import bullets, escaped, page

# The headings of a server's metrics, by the prefixes of their names. The first match applies.
TOPICS = {
    "etcd-compatible metrics": ("etcd_", "grpc_server_"),
    "Lock service": ("conclave_lock_",),
    "etcd API": ("conclave_etcd_",),
    "ZooKeeper API": ("conclave_zookeeper_",),
    "Memory": ("conclave_memory_", "conclave_tree_"),
    "Tenants": ("conclave_tenant_",),
    "Backups": ("conclave_backup_",),
    "Audit log": ("conclave_audit_",),
    "Process": ("process_", "conclave_loop_", "conclave_network_", "conclave_build_"),
    "Replica": ("conclave_",),
    "ZooKeeper-compatible metrics": ("",),
}
INTRODUCTION = (
    "Look up the metrics of `/metrics` here; [Monitoring](../operate/monitoring.md) explains how to collect them. "
    "Labels are shown in braces. Metrics of optional features appear when the feature is enabled. Lock service "
    "sessions are counted on the master. Of the master's metrics, a standalone server has only those that start with "
    "`conclave_`.")


def parse_metrics(text: str) -> dict[str, str]:
    """Returns the list entry of each metric by its name."""
    entries = {}
    for family in re.split(r"^# HELP ", text, flags=re.M)[1:]:
        head = re.match(r"(\w+) (.+)\n# TYPE \1 (\w+)\n", family)
        if not head:
            raise ValueError(f"the metric {family.split()[0]} has no description or no type")
        name, description, kind = head.groups()
        labels = sorted(set(re.findall(r'(\w+)="(?:\\.|[^"\\])*"', family[head.end():])) - {"le", "quantile"})
        braces = "{" + ",".join(labels) + "}" if labels else ""
        entries[name] = f"`{name}{braces}` ({kind}): {escaped(description).removesuffix('.')}."
    return entries


def metrics_page(master: str, follower: str, services: dict[str, str]) -> str:
    on_follower = parse_metrics(follower)
    topics: dict[str, list[str]] = {title: [] for title in [*reversed(TOPICS), "Master only"]}
    for name, entry in sorted((on_follower | parse_metrics(master)).items()):
        topic = next(title for title, prefixes in TOPICS.items() if name.startswith(prefixes))
        topics[topic if name in on_follower else "Master only"].append(entry)

    by_service = {title: set(parse_metrics(text).values()) for title, text in services.items()}
    common = set.intersection(*by_service.values())
    others = {"All services": sorted(common)} | {title: sorted(own - common) for title, own in by_service.items()}
    return page("Metrics", INTRODUCTION, [
        "## Server", *sections(topics), "## Services",
        "[Long-running commands](command-line.md#long-running-commands) serve these metrics with `--metrics-listen`.",
        *sections(others)])


def sections(entries: dict[str, list[str]]) -> list[str]:
    return [f"### {title}\n\n{bullets(items)}" for title, items in entries.items() if items]
