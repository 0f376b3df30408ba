#!/usr/bin/python3
"""Unmodified etcdctl against a cell of three, directly or through `conclave etcd grpc`.

    etcdctl_test.py [--only NAME] [--relayed]

ETCDCTL names another etcdctl than the one in PATH. Prints the cases and `N passed, M failed`.
"""
import base64
import functools
import json
import re
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import urllib.request
from collections.abc import Callable
from typing import Any

from harness.cases import expect, options, run_cases
from harness.cell import HOST, free_ports, wait_for
from harness.certificates import Authority
from harness.etcdctl import DEADLINE_S, Etcdctl
from harness.relayed_cell import Relay, RelayedCell, is_healthy
from harness.secure_cell import SecureCell

SETTINGS = {"conclave.etcd.request_timeout_ms": DEADLINE_S * 1000, "conclave.etcd.answer_bytes_max": 4 << 20}


def case_keys(cell: RelayedCell) -> None:
    ctl = Etcdctl(cell.endpoints())
    first = ctl.put("k/a", "1")
    ctl.says("put k/a 2 --prev-kv", "OK k/a 1")
    ctl.says("put k/b 3", "OK")
    ctl.says("get --prefix k/ --order DESCEND", "k/b 3 k/a 2")
    ctl.says(f"get k/a --rev {first}", "k/a 1")
    ctl.says("txn", "SUCCESS OK k/c 4", 'value("k/a") = "2"\n\nput k/c 4\nget k/c\n\ndel k/a\n\n')
    ctl.says("txn", "FAILURE 1", 'version("k/a") = "1"\n\nput k/d 5\n\ndel k/a\n\n')
    ctl.says(f"compaction {first + 1}", f"compacted revision {first + 1}")
    ctl.refuses(f"get k/a --rev {first}", "required revision has been compacted")
    ctl.says("del --prefix k/", "2")
    large = "v" * 1_400_000
    ctl.says("put large", "OK", large)
    expect(ctl("get large --print-value-only") == large + "\n", "a large value comes back")
    ctl.refuses("put large", "request is too large", "v" * 1_600_000)


def case_streamed(cell: RelayedCell) -> None:
    ctl = Etcdctl(cell.endpoints(1))
    values = [letter * 1_000_000 for letter in "abcdefghijkl"]
    for value in values:
        ctl.says(f"put streamed/{value[0]}", "OK", value)
    expect(ctl("get --prefix streamed/ --print-value-only").split() == values, "a range of 12 MB")
    revision = ctl.put("before-the-deletion", "1") + 1
    expect(ctl("del --prefix streamed/ --prev-kv").split()[2::2] == values, "the deleted values")
    with ctl.start(f"watch --prefix streamed/ --prev-kv --rev {revision}") as watch:
        expect(watch.wait_lines(5 * len(values))[2::5] == values, "the events of a revision of 12 MB")


def case_watch(cell: RelayedCell) -> None:
    ctl = Etcdctl(cell.endpoints(1))
    first = ctl.put("w/a", "1")
    with ctl.start("watch -i") as watch:
        watch.type(f"watch --prefix w/ --rev {first}")
        watch.wait_lines(3)
        Etcdctl(cell.endpoints(2)).says("del w/a", "1")
        expect(watch.wait_lines(6) == ["PUT", "w/a", "1", "DELETE", "w/a", ""], lambda: f"events: {watch.lines()}")
        last = ctl.put("elsewhere", "1")
        watch.type("progress")
        expect(watch.wait_lines(7)[6] == f"progress notify: {last}", lambda: f"progress to {last}: {watch.lines()}")


def case_leases(cell: RelayedCell) -> None:
    ctl = Etcdctl(cell.endpoints())
    lease = ctl("lease grant 600").split()[1]
    ctl.says(f"put leased 1 --lease {lease}", "OK")
    ctl.says(f"lease keep-alive --once {lease}", f"lease {lease} keepalived with TTL(600)")
    told = ctl(f"lease timetolive --keys {lease}")
    expect(re.search(r"granted with TTL\(600s\), remaining\(\d+s\), attached keys\(\[leased\]\)", told), told)
    expect(lease in ctl("lease list").split(), "the lease is listed")
    with ctl.start(f"lease keep-alive {lease}") as keeper:
        expect("keepalived with TTL(600)" in keeper.wait_lines(1)[0], lambda: f"keep-alive: {keeper.lines()}")
    ctl.says(f"lease revoke {lease}", f"lease {lease} revoked")
    ctl.says("get leased", "")
    ctl.says(f"lease timetolive {lease}", f"lease {lease} already expired")
    ctl.refuses(f"put leased 1 --lease {lease}", "requested lease not found")


def case_elect(cell: RelayedCell) -> None:
    ctl = Etcdctl(cell.endpoints())
    with ctl.start("elect e one") as one:
        expect(one.wait_lines(2)[1] == "one", lambda: f"the first is elected: {one.lines()}")
        with ctl.start("elect --listen e") as observer, ctl.start("elect e two") as two:
            ctl.wait_keys("e/", 2)
            expect(observer.wait_lines(2)[1] == "one" and not two.lines(), "the second waits")
            one.interrupt()
            expect(two.wait_lines(2)[1] == "two", lambda: f"the second follows: {two.lines()}")
            expect(observer.wait_lines(4)[3] == "two", lambda: f"the observer sees it: {observer.lines()}")


def case_members(cell: RelayedCell) -> None:
    ctl = Etcdctl(cell.endpoints())
    urls = [[f"http://{cell.endpoints(number)}"] for number in cell.replicas]
    wait_for(lambda: sorted(one.get("clientURLs", []) for one in ctl.json("member list")["members"]) == sorted(urls),
             DEADLINE_S, lambda: f"{urls} in {ctl('member list')}")
    health = ctl.json("endpoint health --cluster")
    expect([one["health"] for one in health] == [True] * 3, f"health: {health}")
    states = {one["Endpoint"]: one["Status"] for one in ctl.json("endpoint status --cluster")}  # by the URLs
    ids = {number: states[urls[number - 1][0]]["header"]["member_id"] for number in cell.replicas}
    expect(len(set(ids.values())) == 3 and all(one["leader"] in ids.values() for one in states.values()), f"{states}")
    revision = ctl.put("hashed", "1")
    for number in cell.replicas:
        Etcdctl(cell.endpoints(number)).says("get hashed", "hashed 1")
    hashes = {one["HashKV"]["hash"] for one in ctl.json(f"endpoint hashkv --rev {revision}")}
    expect(len(hashes) == 1, f"hashes: {hashes}")
    expect(ctl("defrag").count("Finished defragmenting") == 3, "defrag")
    ctl.says("alarm list", "")
    Etcdctl(cell.endpoints(1))(f"snapshot save {cell.directory}/snapshot")
    with urllib.request.urlopen(f"http://{cell.endpoints(1)}/metrics", timeout=DEADLINE_S) as metrics:
        expect(b"\nconclave_etcd_revision " in metrics.read(), "the client port has no metrics")
    expect(all(url.startswith("http://") for one in ctl.json("member list")["members"] for url in one["peerURLs"]),
           "a peer URL has another scheme")
    ctl.refuses(f"member remove {ids[1]:x}", "use `conclave member`")
    follower = wait_for(cell.followers, DEADLINE_S, "a follower")[0]
    expect("Leadership transferred" in ctl(f"move-leader {ids[follower]:x}"), "move-leader")
    wait_for(lambda: cell.master() == follower, DEADLINE_S, f"replica {follower} as master")
    cell.wait_healthy()


def case_users(cell: RelayedCell) -> None:
    anyone = Etcdctl(cell.endpoints(1))
    root, reader = (Etcdctl(cell.endpoints(1), "--user", user) for user in ("root:secret", "reader:word"))
    for words in ("user add root:secret", "role add root", "user grant-role root root", "user add reader:word",
                  "role add reading", "role grant-permission reading --prefix read u/",
                  "user grant-role reader reading", "auth enable"):
        anyone(words)
    try:
        first = root.put("u/a", "1")
        anyone.refuses("get u/a", "user name is empty")
        Etcdctl(cell.endpoints(1), "--user", "reader:wrong").refuses("get u/a", "authentication failed")
        Etcdctl(cell.endpoints(), "--user", "root:secret").says("user list", "reader root")
        reader.says("get u/a", "u/a 1")
        reader.refuses("put u/a 2", "permission denied")
        with reader.start(f"watch u/a --rev {first}") as watch:
            expect(watch.wait_lines(3) == ["PUT", "u/a", "1"], lambda: f"a user's watch: {watch.lines()}")
        expect("[u/, u0)" in root("role get reading"), "the permission is listed")
    finally:
        root("auth disable")
        cell.wait_healthy()


def range_by_json(url: str, key: str, context: ssl.SSLContext | None = None) -> bytes:
    body = json.dumps({"key": base64.b64encode(key.encode()).decode()}).encode()
    with urllib.request.urlopen(f"{url}/v3/kv/range", body, DEADLINE_S, context=context) as answer:
        return base64.b64decode(json.load(answer)["kvs"][0]["value"])


def case_json(cell: RelayedCell) -> None:
    Etcdctl(cell.endpoints()).put("both", "ways")
    expect(range_by_json(f"http://{cell.endpoints(2)}", "both") == b"ways", "JSON through the port of gRPC")
    with socket.create_connection((HOST, cell.grpc_ports[2]), DEADLINE_S) as client:
        client.sendall(b'POST /v3/kv/range HTTP/1.1\r\nHost: a\r\nContent-Length: 18\r\n\r\n{"key":"Ym90aA=="}')
        client.shutdown(socket.SHUT_WR)
        answer = client.makefile("rb").read()
    expect(b'"value":"d2F5cw=="' in answer, f"an answer after a half close: {answer!r}")


def case_tls(cell: RelayedCell) -> None:
    authority = Authority(cell.directory)
    trusted = authority.files("authority")[0]
    certificate, key = authority.sign("relay")
    own, own_key = authority.sign("client")
    port = free_ports(1)[0]

    def context(*protocols: str, known: bool = True) -> ssl.SSLContext:
        made = ssl.create_default_context(cafile=trusted)
        made.set_alpn_protocols(protocols)
        if known:
            made.load_cert_chain(own, own_key)
        return made

    def shake_hands(*protocols: str) -> tuple[str | None, Any]:
        with context(*protocols).wrap_socket(socket.create_connection((HOST, port)), server_hostname=HOST) as secure:
            return secure.selected_alpn_protocol(), (secure.getpeercert() or {})["subject"]

    with Relay(cell, cell.json_address(1), port,
               ["--tls-cert", certificate, "--tls-key", key, "--tls-client-ca", trusted]) as relay:
        url = f"https://{relay.address}"
        Etcdctl(url, "--cacert", trusted, "--cert", own, "--key", own_key).says("put secure yes", "OK")
        expect(range_by_json(url, "secure", context("http/1.1")) == b"yes", "JSON within TLS")
        agreed = [shake_hands(*offer)[0] for offer in (["h2"], ["h2", "http/1.1"], ["other"])]
        expect(agreed == ["h2", "h2", None], f"ALPN: {agreed}")
        try:
            value = range_by_json(url, "secure", context("http/1.1", known=False))
        except OSError:
            value = None
        expect(value is None and not is_healthy(relay.address), "clients without a certificate or TLS are refused")
        for new, old in zip(authority.sign("renewed"), (certificate, key)):
            shutil.copy(new, old)
        relay.process.send_signal(signal.SIGHUP)
        relay.wait_until_logged("loaded the certificate", times=2)
        expect("renewed" in str(shake_hands("h2")[1]), "SIGHUP reads the certificate again")


def case_tls_to_the_server(_: RelayedCell) -> None:
    port, relay_port = free_ports(2)
    settings = {"conclave.etcd.address": HOST, "conclave.etcd.port": str(port), "conclave.etcd.tls": "true"}
    with SecureCell(settings=settings) as cell:
        cell.start()
        own, key = cell.signer().sign("relay")
        flags = ["--server-ca", cell.signer().files("authority")[0], "--server-cert", own, "--server-key", key]
        with Relay(cell, f"{HOST}:{port}", relay_port, [*flags, "--insecure"]) as relay:
            wait_for(lambda: is_healthy(relay.address), DEADLINE_S, relay.log.read_text)
            Etcdctl(relay.address).says("put secure yes", "OK")
        with Relay(cell, f"{HOST}:{port}", relay_port) as relay:
            expect(not is_healthy(relay.address), "the server takes nothing without TLS")
            relay.wait_until_logged("--tls-ca")


def case_certificate_users(_: RelayedCell) -> None:
    """The steps by which Kamaji and Cilium set up etcd: no user has a password."""
    port, relay_port = free_ports(2)
    settings = {"conclave.etcd.address": HOST, "conclave.etcd.port": str(port), "conclave.etcd.tls": "true",
                "conclave.etcd.certificate_users": "true"}
    with SecureCell(settings=settings) as cell:
        cell.begin()
        url, trusted = f"https://{HOST}:{port}", cell.signer().files("authority")[0]
        files = {name: cell.signer().sign(name) for name in ("root", "app")}
        root, app = (Etcdctl(url, "--cacert", trusted, "--cert", own, "--key", key) for own, key in files.values())
        wait_for(lambda: root.run("get app/a").returncode == 0, DEADLINE_S, "the keyspace opens", 0.1)
        for words in ("user add --no-password root", "role add root", "user grant-role root root", "auth enable",
                      "user add --no-password app", "role add app", "user grant-role app app",
                      "role grant-permission app --prefix readwrite app/"):
            root(words)
        app.says("put app/a 1", "OK")
        app.refuses("put other 1", "permission denied")
        curl = ["curl", "--silent", "--cacert", trusted, "--cert", files["app"][0], "--key", files["app"][1],
                "--write-out", " HTTP/%{http_version}", "--data", '{"key":"YXBwL2E="}', f"{url}/v3/kv/range"]
        said = subprocess.run(curl, capture_output=True, text=True, timeout=DEADLINE_S, check=False).stdout
        expect('"value":"MQ=="' in said and said.endswith(" HTTP/2"), f"JSON over HTTP/2: {said}")
        flags = ["--tls-ca", trusted, "--client-cert", files["root"][0], "--client-key", files["root"][1], "--insecure"]
        with Relay(cell, f"{HOST}:{port}", relay_port, flags) as relay:
            Etcdctl(relay.address).refuses("get app/a", "user name is empty")


def put_somehow(ctl: Etcdctl, key: str) -> None:
    """Makes the key once, however many attempts end without an outcome."""
    wait_for(lambda: ctl.run("txn", f'version("{key}") = "0"\n\nput {key} v\n\n\n').returncode == 0, DEADLINE_S, key)


def case_stopped_relay(cell: RelayedCell) -> None:
    port = free_ports(1)[0]
    ctl = Etcdctl(cell.endpoints(1))
    first = ctl.put("s/0", "v")
    with Relay(cell, cell.json_address(1), port) as relay, \
            Etcdctl(relay.address).start(f"watch --prefix s/ --rev {first}") as watch:
        watch.wait_lines(3)
        relay.process.terminate()
        expect(relay.process.wait(DEADLINE_S) == 0, "SIGTERM ends the relay with 0")
        with Relay(cell, cell.json_address(2), port):
            ctl.put("s/1", "v")
            expect(watch.wait_lines(6)[1::3] == ["s/0", "s/1"], lambda: f"the watch goes on: {watch.lines()}")


def case_killed_master(cell: RelayedCell) -> None:
    master = cell.wait_serving()
    ctl = Etcdctl(cell.endpoints())
    others = Etcdctl(cell.endpoints(*(number for number in cell.replicas if number != master)))
    at_master = Etcdctl(cell.endpoints(master))
    first = ctl.put("f/0", "v")
    with ctl.start(f"watch --prefix f/ --rev {first}") as anywhere, \
            at_master.start(f"watch --prefix f/ --rev {first}") as stays, ctl.start("lock --ttl 600 l") as holder:
        held = holder.wait_lines(1)[0]
        with ctl.start("lock --ttl 600 l") as waiter:
            ctl.wait_keys("l/", 2)
            anywhere.wait_lines(3)
            stays.wait_lines(3)
            cell.kill(master)
            for key in ("f/1", "f/2"):
                put_somehow(others, key)
            anywhere.wait_lines(9)
            expect(held in ctl("get --prefix --keys-only l/").split() and not waiter.lines(), "the lock stays held")
            holder.interrupt()
            expect(waiter.wait_lines(1)[0] != held, "the waiter gets the lock")
        cell.start(master)
        cell.wait_healthy()
        put_somehow(others, "f/3")
        for watch in (anywhere, stays):
            expect(watch.wait_lines(12)[1::3] == ["f/0", "f/1", "f/2", "f/3"], f"each event once: {watch.lines()}")


CASES: dict[str, Callable[[RelayedCell], None]] = {
    "put, get, del, txn, compaction": case_keys, "watch and progress": case_watch, "leases": case_leases,
    "elect": case_elect, "members and maintenance": case_members, "JSON on the same port": case_json, "TLS": case_tls,
    "a relay that is stopped": case_stopped_relay, "watch and lock through kill -9": case_killed_master,
    "TLS to the server": case_tls_to_the_server, "large responses": case_streamed, "users": case_users,
    "users from certificates": case_certificate_users,
}


def main() -> int:
    parser = options(CASES, __doc__)
    parser.add_argument("--relayed", action="store_true", help="connect through `conclave etcd grpc`")
    arguments = parser.parse_args()
    with RelayedCell(relayed=arguments.relayed, settings=SETTINGS) as cell:
        cell.begin()
        cases = {name: functools.partial(case, cell) for name, case in CASES.items()}
        return run_cases(cases, arguments.only, cell.evidence)


if __name__ == "__main__":
    sys.exit(main())
