#!/usr/bin/python3
"""The console of a server as a browser sees it: what it shows of a cell, to whom, and what it changes.

    console_test.py [--only NAME]

Prints the cases and `N passed, M failed`.
"""
import base64
import functools
import gzip
import subprocess
import sys
import time
from typing import Any

from kazoo.security import make_digest_acl, make_digest_acl_credential

from harness.cases import expect, options, run_cases
from harness.cell import HOST, Cell, wait_for
from harness.console import Page
from harness.kazoo_clients import Kazoo, end
from harness.timing import hang_guard

SOON_S = hang_guard(10)
SUPER = "secret"
MARKUP = "<img src=x onerror=alert(1)>"


def page_itself(cell: Cell) -> None:
    page = Page(cell.replicas[1].http_port)
    status, headers, content = page.ask("GET", "/")
    expect(status == 200 and b'<a href="metrics">' in content, "no page with links for browsers without scripts")
    expect("default-src 'none'" in headers["Content-Security-Policy"], f"{headers}")
    _, packed_headers, packed = page.ask("GET", "/", **{"Accept-Encoding": "gzip, deflate"})
    expect(packed_headers["Content-Encoding"] == "gzip" and gzip.decompress(packed) == content, "another page as gzip")
    status, headers, _ = page.ask("GET", "/v1/page")
    expect(headers["Cache-Control"] == "no-store" and headers["X-Content-Type-Options"] == "nosniff", f"{headers}")
    expect(not any(name.lower().startswith("access-control") for name in headers), f"{headers}")
    head = page.get("/v1/page")
    expect((head["uses"], head["self"], head["user"], head["figures_only"]) == (["console"], "1", "", False), f"{head}")
    for path in ("/", "/v1/page", "/v1/nodes"):
        expect(page.ask("GET", path, Host="evil.example")[0] == 403, f"{path} for a page of elsewhere")
    expect(page.ask("GET", "/health", Host="zoo1.example")[0] == 200, "/health does not answer by a name")


def tree_and_log(cell: Cell) -> None:
    client = Kazoo(cell.hosts(1))
    client.start()
    try:
        client.create(f"/shown/{MARKUP}", b"\x00data", makepath=True)
        client.create("/hidden", b"", acl=[make_digest_acl("ann", "pw", all=True)])
        client.create("/shown/ephemeral", b"", ephemeral=True)
        page = Page(cell.replicas[1].http_port)
        children = page.get("/v1/nodes?path=/shown")["children"]
        expect([(child["name"], child["ephemeral"]) for child in children] == [(MARKUP, False), ("ephemeral", True)],
               f"{children}")
        expect(page.refused("/v1/nodes?path=/hidden") == 403, "lists a node of ann's")
        expect(page.log_in("ann", "pw") == "digest:ann", "who has logged in")
        expect(page.get("/v1/nodes?path=/hidden")["children"] == [], "ann does not see her own node")
        expect(page.get("/v1/page")["user"] == "digest:ann", "the page forgets who has logged in")

        session = hex(client.client_id[0])
        own = [one for one in Page(cell.replicas[1].http_port).get("/v1/sessions")["sessions"] if one["id"] == session]
        expect(own and (own[0]["ephemerals"], own[0]["client"]) == (1, None), f"{session}: {own}")
        operator = Page(cell.replicas[1].http_port)
        operator.log_in("super", SUPER)
        own = operator.get(f"/v1/sessions?find={session}")["sessions"]
        expect(len(own) == 1 and own[0]["client"].startswith(HOST), f"{own}")

        log = operator.get("/v1/log")
        made = f"create /shown/ephemeral (0 bytes, ephemeral of {session})"
        expect(made in [entry["text"] for entry in log], f"{log}")
        client.set("/shown", b"new")

        def written() -> Any:
            news = operator.get(f"/v1/log?after={log[-1]['index']}")
            return [entry for entry in news if entry["text"] == "set /shown (3 bytes, version 1)"]

        entry = wait_for(written, SOON_S, "the write in the log")[0]
        expect(entry["by"].startswith(HOST) and entry["index"] > log[-1]["index"], f"{entry}")
    finally:
        end(client)


def locks(cell: Cell) -> None:
    """Two hold a lock each, and wait for the other one's."""
    master = cell.master()
    expect(master, "there is no master")
    follower = Page(cell.replicas[next(number for number in cell.replicas if number != master)].http_port)
    page = Page(cell.replicas[master].http_port)
    holders = []
    began_ms = int(time.time() * 1000)
    try:
        for directory in "/a", "/b":
            subprocess.run([cell.binary, "put", "--servers", cell.chubby_hosts(), "-d", directory], check=True)
            holder = subprocess.Popen([cell.binary.parent / "chubby_holder", cell.chubby_hosts(), directory], text=True,
                                      stdin=subprocess.PIPE, stdout=subprocess.PIPE)
            holders.append(holder)
            assert holder.stdout
            expect(any(line.startswith("ready") for line in holder.stdout), f"no lock in {directory}")

        def clients(of: Page) -> list[str | None]:
            return [one["client"] for one in of.get("/v1/sessions?find=/locked")["sessions"]]

        held = page.get("/v1/locks")
        wait_for(lambda: follower.get("/v1/locks") == held, SOON_S, "locks without waiters at a follower", 0.1)
        expect(len(clients(page)) == 2 and all(clients(page)), f"{clients(page)}")
        wait_for(lambda: clients(follower) == clients(page), SOON_S, "the clients' addresses at a follower", 0.1)
        since = [lock["held_since"] for lock in held["locks"]]
        expect(began_ms <= since[0] <= since[1] <= time.time() * 1000, f"{held}")
        for holder, wanted in zip(holders, ("/b/locked", "/a/locked")):
            print(f"lock {wanted}", file=holder.stdin, flush=True)
        wait_for(lambda: page.get("/v1/locks")["deadlocks"], SOON_S, "the deadlock")
        found = page.get("/v1/locks")
        first, second = found["locks"]
        expect((first["path"], first["mode"], second["path"]) == ("/a/locked", "exclusive", "/b/locked"), f"{found}")
        places = [first["holders"][0], first["waiting"][0]]
        expect(all(place["client"].startswith(HOST) for place in places), f"{found}")
        sessions = {place["session"] for place in places}
        expect([set(deadlock["sessions"]) for deadlock in found["deadlocks"]] == [sessions], f"{found}")
        expect([first["held_since"], second["held_since"]] == since, f"{found}")
        wait_for(lambda: follower.get("/v1/locks") == found, SOON_S, lambda: f"{found} at a follower", 0.1)
    finally:
        for holder in holders:
            holder.kill()
            holder.communicate()


def held_since(cell: Cell) -> None:
    """A lock that is acquired again shows the time of the new acquisition."""
    page = Page(cell.replicas[1].http_port)
    for name in "first", "second":
        began_ms = int(time.time() * 1000)
        with subprocess.Popen([cell.binary, "elect", "--servers", cell.chubby_hosts(), "/again", "--id", name, "--",
                               "cat"], stdin=subprocess.PIPE):
            lock, = wait_for(lambda: [one for one in page.get("/v1/locks")["locks"]
                                      if any(holder["id"] == name for holder in one["holders"])], SOON_S, name, 0.1)
            expect(began_ms <= lock["held_since"] <= time.time() * 1000, f"{lock} was acquired after {began_ms}")


def transactions_and_registry(cell: Cell) -> None:
    page = Page(cell.replicas[1].http_port)
    expect(page.get("/v1/transactions") == [], "transactions in an empty cell")
    name = "7f3a91" * 4
    client = Kazoo(cell.hosts(1))
    client.start()
    record = "conclave transaction 1\nstate committed\ntimeout_ms 10000\nended postgres a\nwaits mariadb b\n"
    client.create(f"/txn/{name}", record.encode(), makepath=True)
    end(client)
    found = page.get("/v1/transactions")[0]
    expect((found["name"], found["databases"]) == (name, ["postgres a", "mariadb b"]), f"{found}")
    expect(found["state"] == "committed; waiting for participants: mariadb b", f"{found}")
    figures = page.get("/v1/cell")["figures"]
    expect((figures["transactions"], figures["machines"]) == (1, None), f"{figures}")
    expect(page.refused("/v1/registry") == 404, "a registry that nobody has set up")


def changes(cell: Cell) -> None:
    page = Page(cell.replicas[2].http_port)
    data = base64.b64encode(b"by hand").decode()
    expect(page.change(what="create", path="/made", data=data)[0] == 401, "changes without a login")
    page.log_in("ann", "pw")
    expect(page.change(what="create", path="/made", data=data) == (200, {"ok": True, "version": 0}), "create")
    expect(page.change(what="set", path="/made", data="", version=0) == (200, {"ok": True, "version": 1}), "set")
    expect(page.change(what="set", path="/made", data="", version=0)[0] == 409, "sets what another one has changed")
    expect(page.change(what="set", path="/made", data=7, version=1)[0] == 400, "a number is taken for no data")
    for version in "0", 1 << 32 | 1:
        expect(page.change(what="remove", path="/made", version=version)[0] == 400, f"the version {version!r}")
    for path in "/v1/node", "/v1/log?after=x", "/v1/history?after=-1":
        expect(page.refused(path) == 400, f"{path} is answered")
    expect(page.change(what="remove", path="/made", version=1)[0] == 200, "remove")


def lead(cell: Cell) -> None:
    master = cell.master()
    heir = next(number for number in cell.replicas if number != master)
    page = Page(cell.replicas[master].http_port)
    page.log_in("ann", "pw")
    expect(page.change(what="hand_over", path=str(heir))[0] == 403, "anybody may hand over the lead")
    page.log_in("super", SUPER)
    expect(page.change(what="hand_over", path="9")[0] == 400, "hands over to nobody")
    expect(page.change(what="hand_over", path=str(heir))[0] == 200, "hand over")
    wait_for(lambda: cell.master() == heir, SOON_S, "the new master")
    status, answer = page.change(what="hand_over", path=str(master))
    expect(status in (409, 503), f"a follower hands over: {answer}")


CASES = {"the page itself": page_itself, "tree and log": tree_and_log, "locks": locks,
         "transactions and registry": transactions_and_registry, "changes": changes, "held_since": held_since,
         "lead": lead}


def main() -> int:
    only = options(CASES, __doc__).parse_args().only
    settings = {"DigestAuthenticationProvider.superDigest": make_digest_acl_credential("super", SUPER),
                "4lw.commands.whitelist": "srvr,mntr"}
    with Cell(settings=settings, http=True) as cell:
        cell.start()
        cell.wait_serving()
        return run_cases({name: functools.partial(case, cell) for name, case in CASES.items()}, only, cell.evidence)


if __name__ == "__main__":
    sys.exit(main())
