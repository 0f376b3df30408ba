"""Fills a ZooKeeper tree with nodes of every kind, and compares trees."""
from typing import Any

from kazoo.client import KazooClient
from kazoo.security import make_acl, make_digest_acl

OWN = ["/zookeeper/config"]  # each kind of server writes it itself


def fill(client: KazooClient) -> None:
    """Nodes of every kind, changed and removed, some of them with rights of their own."""
    client.create("/app", b"one")
    for n in range(50):
        client.create(f"/app/{n:03}", b"x" * n)
    for n in range(0, 50, 3):
        client.delete(f"/app/{n:03}")
    for n in range(1, 50, 3):
        client.set(f"/app/{n:03}", f"again {n}".encode())
    for _ in range(5):
        client.create("/app/numbered-", sequence=True)
    client.create("/caf\u00e9", "\u20ac".encode())
    client.create("/rights", acl=[make_digest_acl("ann", "secret", all=True), make_acl("world", "anyone", read=True)])
    client.set_acls("/app", [make_acl("world", "anyone", all=True), make_acl("ip", "127.0.0.1", read=True)])
    client.create("/lives")
    client.create("/lives/with-its-client", ephemeral=True)
    with client.transaction() as together:
        together.create("/both", b"1")
        together.create("/both/of-them", b"2")
        together.set_data("/both", b"3")
    client.ensure_path("/zookeeper/quota/app")
    client.create("/zookeeper/quota/app/zookeeper_limits", b"count=1000,bytes=100000")
    client.create("/zookeeper/quota/app/zookeeper_stats", b"count=0,bytes=0")
    client.create("/app/counted", b"12345")


def everything(client: KazooClient) -> dict[str, Any]:
    """Data, stat and rights of each node."""
    client.sync("/")
    found = {}
    paths = ["/"]
    for path in paths:
        if path in OWN:
            continue
        data, stat = client.get(path)
        found[path] = (data, stat, sorted(map(str, client.get_acls(path)[0])))
        paths += [f"{path.rstrip('/')}/{name}" for name in client.get_children(path)]
    return found


def differences(before: dict[str, Any], after: dict[str, Any]) -> list[str]:
    return [f"{path}:\n    {before.get(path)}\n    {after.get(path)}"
            for path in sorted(before.keys() | after.keys()) if before.get(path) != after.get(path)]
