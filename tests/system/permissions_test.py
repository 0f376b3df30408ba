#!/usr/bin/python3
"""Who may see and do what: every route of the console, logins that arrive together, a lost root password of the etcd v3
API, and names that try to forge lines of output.

    permissions_test.py [--only NAME]

Prints the cases and `N passed, M failed`.
"""
import contextlib
import json
import re
import subprocess
import sys
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from kazoo.security import make_acl, make_digest_acl

from harness.cases import expect, run_chosen
from harness.cell import conclave_binary, four_letter_word, wait_for
from harness.console import ConsoleCell, Page
from harness.kazoo_clients import Kazoo, started
from harness.keys_cell import KeysCell
from harness.superuser import SUPER_LOGIN
from harness.timing import hang_guard

Route = tuple[str, str]  # method and path
SOON_S = hang_guard(20)
SECRET = "payroll"  # is part of every protected name
# What each route is asked, besides nothing at all. A new route has to be added here.
ROUTES: dict[Route, list[str]] = {
    ("GET", "/v1/page"): [], ("GET", "/v1/routes"): [], ("GET", "/v1/cell"): [], ("GET", "/v1/history"): [],
    ("GET", "/v1/nodes"): ["path=/vault", "path=/vault&prefix=pay"], ("GET", "/v1/node"): ["path=/vault"],
    ("GET", "/v1/sessions"): ["find=pay"], ("GET", "/v1/locks"): [], ("GET", "/v1/log"): ["after=0"],
    ("GET", "/v1/registry"): [], ("GET", "/v1/transactions"): [], ("GET", "/v1/follow"): ["follow={follow}"],
    ("GET", "/v1/doctor"): [], ("GET", "/v1/keys"): ["find=pay"], ("GET", "/v1/key"): ["key=L2tleQ%3D%3D"],
    ("GET", "/v1/leases"): [], ("GET", "/v1/lease"): ["id=7"], ("GET", "/v1/watches"): [],
    ("POST", "/v1/follow"): [], ("POST", "/v1/change"): [], ("POST", "/v1/login"): [], ("POST", "/v1/logout"): [],
}


def session(cell: KeysCell, *login: str):
    return started(Kazoo(cell.hosts(), auth_data=[("digest", ":".join(login))] if login else None))


def follow(page: Page, write: Callable[[], object]) -> int:
    """Has the server follow a write; returns the number under which it keeps it."""
    number: int = json.loads(page.ask("POST", "/v1/follow", {})[2])["follow"]

    def is_recorded() -> bool:
        write()
        return page.ask("GET", f"/v1/follow?follow={number}")[0] == 200

    wait_for(is_recorded, SOON_S, "a followed write", 0.1)
    return number


def walk(page: Page, followed: int) -> list[tuple[Route, str, int, str]]:
    """Asks every route of the server's own table, and all monitoring paths. Returns (route, access, status, body)."""
    table = page.get("/v1/routes")
    expect({(row["method"], row["path"]) for row in table} == set(ROUTES), f"ROUTES differs from the server's: {table}")
    commands = re.findall(r'href="([^"]+)"', page.ask("GET", "/commands")[2].decode())
    expect(len(commands) > 10, f"{commands}")
    for path in "/health", "/ready", "/metrics", *commands:
        table.append({"method": "GET", "path": path, "access": "anybody"})
    answers = []
    for row in sorted(table, key=lambda row: (row["method"], row["path"] == "/v1/logout")):
        route = row["method"], row["path"]
        for query in ("", *ROUTES.get(route, [])):
            body = {"what": "remove", "path": "/vault"} if row["method"] == "POST" else None
            status, _, content = page.ask(row["method"], f"{row['path']}?{query.format(follow=followed)}", body)
            answers.append((route, row["access"], status, content.decode()))
    return answers


def routes() -> None:
    """No route shows a protected name to a reader without a login or with a restricted one. It asks a follower, which
    gets part of what it shows from the master."""
    with ConsoleCell(3) as cell, contextlib.ExitStack() as stack:
        cell.start()
        cell.wait_serving()
        number = cell.followers()[0]
        api = cell.api(number)
        api.put(f"/{SECRET}/before".encode())
        expect(SECRET in str(cell.page(number).get("/v1/log")), "a key is hidden although anybody may read it")
        api.add_user(f"{SECRET}-user", "pw", f"{SECRET}-role")
        api.enable_authentication("pw")
        ann = stack.enter_context(session(cell, "ann", "pw"))
        ann.create("/vault", acl=[make_digest_acl("ann", "pw", all=True)])
        ann.create(f"/vault/{SECRET}-node", ephemeral=True)
        ann.exists(f"/vault/{SECRET}-watched", watch=lambda _: None)
        for name in "held", "removed":
            holder = subprocess.Popen([cell.binary, "lock", "--servers", cell.chubby_hosts(), "--user", "ann:pw",
                                       f"/vault/{SECRET}-{name}", "--", "sh", "-c", "echo locked; exec cat"],
                                      stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
            stack.enter_context(holder)
            expect(holder.stdout and holder.stdout.readline(), f"no lock {name}")
        ann.delete(f"/vault/{SECRET}-removed")
        wait_for(lambda: cell.page(number).get("/v1/history")["incidents"], SOON_S, "the removed lock in the history")

        of_nodes = {"/v1/log", "/v1/follow", "/v1/history", "/v1/locks", "/v1/sessions", "/v1/nodes"}
        writes: dict[str, Callable[[], object]] = {
            "node": lambda: ann.set(f"/vault/{SECRET}-node", b""), "key": lambda: api.put(SECRET.encode())}
        for kind, write in writes.items():
            readers: dict[tuple[str, ...], set[str]] = {
                (): set(), ("bob", "pw"): set(), SUPER_LOGIN: of_nodes,
                ("ann", "pw"): of_nodes if kind == "node" else of_nodes - {"/v1/follow"}}
            for login, expected in readers.items():
                page = cell.page(number, *login)
                answers = walk(page, follow(page, write))
                shown = {route[1] for route, _, _, content in answers if SECRET in content}
                expect(shown == expected, f"{login}, following a {kind}: protected names in {shown}, not {expected}")
                keys_shown = any(f"{SECRET}-user" in content for *_, content in answers)
                expect(keys_shown == (login == SUPER_LOGIN), f"{login}: users of etcd are shown: {keys_shown}")


def routes_where_a_login_is_required() -> None:
    with ConsoleCell(1, **{"enforce.auth.enabled": "true", "enforce.auth.schemes": "digest"}) as cell:
        cell.start()
        cell.wait_open()
        for route, access, status, content in walk(cell.page(1), 1):
            expect(status == 401 or access in ("anybody", "local"), f"{route} without a login: {status} {content}")
        for route, _, status, content in walk(cell.page(1, "bob", "pw"), 1):
            expect(status != 401, f"{route} with a login: {status} {content}")


def logins_at_once() -> None:
    with KeysCell(1) as cell:
        cell.start()
        api = cell.api()
        api.add_user("app", "right", "apps")
        api.enable_authentication("secret")
        with ThreadPoolExecutor(40) as pool:
            answers = list(pool.map(lambda _: cell.api().answer("auth/authenticate", name="app", password="right"),
                                    range(40)))
        expect(all("token" in answer for answer in answers), f"{[one for one in answers if 'token' not in one]}")


def lost_root_password() -> None:
    """The procedure of docs/develop/etcd.md, at a follower."""
    with KeysCell(3, settings={"audit.enable": "true"}) as cell:
        cell.start()
        cell.wait_serving()
        replica = cell.replicas[cell.followers()[0]]
        old = cell.api()
        old.put(b"key", b"value")
        old.enable_authentication("lost")
        file = replica.data_dir / "etcd-root-password"
        subprocess.run([cell.binary, "user", "add", "--file", file, "root"], input=b"new\n", capture_output=True,
                       check=True)
        wait_for(lambda: not file.exists(), SOON_S, replica.log_tail)
        wait_for(lambda: "the etcd root password was reset" in replica.log.read_text(), SOON_S, replica.log_tail)
        wait_for(lambda: r"reset\x20password\x20root" in replica.log.read_text(), SOON_S, "the audit record")
        api = cell.api(cell.wait_serving())
        expect("token" not in api.answer("auth/authenticate", name="root", password="lost"), "the old password works")
        expect("code" in old.answer("kv/range", key=b"key"), "a token of the old password works")
        api.log_in("root", "new")
        expect(api.get(b"key") == b"value", "the key is lost")


def names_forge_no_lines() -> None:
    hostile = "x\x1b[2J\nFORGED"
    provider = {"authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider"}
    with KeysCell(1, settings=provider) as cell:
        cell.start()
        cell.api().put(hostile.encode())
        cell.api().call("auth/role/add", name=hostile)
        with session(cell) as client:
            client.create("/node", acl=[make_acl("sasl", hostile, all=True), make_acl("world", "anyone", all=True)])
            client.exists(f"/{hostile}", watch=lambda _: None)
            outputs = [four_letter_word(cell.replicas[1].client_port, word) for word in ("wchp", "wchc")]
        outputs += [cell.conclave("journal", "dump", "--payload", cell.replicas[1].data_dir),
                    cell.conclave("shell", cell.hosts(), "getAcl", "/node"),
                    cell.conclave("shell", "--auth", f"digest:{hostile}:pw", cell.hosts(), "whoami"),
                    cell.conclave("why", "lock", "--servers", cell.hosts(), f"/{hostile}", code=1),
                    cell.conclave("why", "session", "--servers", cell.hosts(), hostile, code=2)]
        for output in outputs:
            expect(r"x\x1b[2J\x0aFORGED" in output and "\x1b" not in output and "\nFORGED" not in output, repr(output))
    for command in ("", "server --config", "status --timeout", "status --tls-ca", "journal dump", "backup verify",
                    "migrate import --zookeeper-data", "shell --tls-ca", "etcd grpc --server"):
        done = subprocess.run([conclave_binary(), *command.split(), "\x1b[2J"], capture_output=True, timeout=SOON_S,
                              check=False)
        expect(rb"\x1b[2J" in done.stderr and b"\x1b" not in done.stderr, f"{command}: {done.stderr!r}")


if __name__ == "__main__":
    sys.exit(run_chosen({case.__name__: case for case in (routes, routes_where_a_login_is_required, logins_at_once,
                                                          lost_root_password, names_forge_no_lines)}, __doc__))
