#!/usr/bin/python3
"""Cells that exist in answers alone, for the console: what they tell under /v1/, and a server of HTTP that shows them.

    cells.py [PORT]

Shows the page of the sources as they are now. `/be/NAME` makes the cell another one of those in CELLS.
"""
from __future__ import annotations

import base64
import copy
import json
import sys
import time
import urllib.parse
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tools")]

from page import hash_of, page_of

Answer = tuple[int, Any]
STRANGE = ["<img src=x onerror=alert(1)>", "n" * 200, "a\tb", "right\u202eleft", "Ünïcödé 名前", "it's $HOME"]


def times(p50: float, p99: float) -> dict[str, float]:
    return {"p50": p50, "p99": p99}


def replica(number: int, part: str = "follower", **more: Any) -> dict[str, Any]:
    known = {"id": str(number), "host": f"zoo{number}.example", "part": part, "voter": part != "observer",
             "applied": 918204, "last": 918204, "heard_ms": 40, "sync_ms": times(0.4, 0.9 + number / 10),
             "read_ms": times(0.05, 0.2), "write_ms": times(0.5, 1.6), "connections": 60 + number,
             "clients": {"zookeeper": 60, "locks": 0, "etcd": number}, "mark": None,
             "build": "0.1.0-735ed470", "age_ms": 300}
    return known | more


def unreachable(number: int) -> dict[str, Any]:
    known = replica(number, "unreachable", heard_ms=41000)
    return known | {name: None for name in ("applied", "last", "sync_ms", "read_ms", "write_ms", "connections", "build",
                                            "age_ms", "clients")}


def history(now: int, ids: list[str], *, change: bool = True) -> dict[str, Any]:
    """Half an hour in which replica 1 was lost after a while, if `change`, and replica 2 became the master."""
    points = []
    for n in range(180):
        at, changed = now - (179 - n) * 10_000, change and n >= 105
        part = {"1": "unreachable" if changed and n < 112 else "follower" if changed else "master",
                "2": "master" if changed else "follower"}
        points.append({"n": n, "at": at, "writes_s": 1180 + n * 37 % 160 - (300 if n == 105 and change else 0),
                       "reads_s": 18000, "sync_ms": times(0.3, 0.9 + n * 3 % 5 / 12),
                       "write_ms": times(0.45 + n * 7 % 5 / 40, 5.6 if n == 105 and change else 1.5 + n % 7 / 9),
                       "replicas": [{"id": one, "part": part.get(one, "follower"),
                                     "ballot": "2.2" if changed else "1.1"} for one in ids]})
    masters = [{"n": 1, "at": now - 16_000_000, "ballot": "1.1", "from": "3", "to": "1", "silent_ms": 4,
                "outage_at": None,
                "why": "Replica 3 transferred leadership to replica 1, for example because "
                       "the old master was shutting down."}]
    if change:
        masters.append({"n": 2, "at": points[105]["at"], "ballot": "2.2", "from": "1", "to": "2", "silent_ms": 131,
                        "outage_at": points[105]["at"] - 131,
                        "why": "Replica 2 received no heartbeat from the master, replica 1, for 101 ms "
                               "and was elected the new master."})
    incidents = [{"n": 3, "at": now - 300_000, "what": "session", "name": "0x20000002c", "why": "Silent for 10 s."}]
    return {"points": points, "masters": masters, "incidents": incidents, "next": 180}


def node(path: str, data: bytes = b"", **more: Any) -> dict[str, Any]:
    known = {"path": path, "version": 3, "children": 0, "ephemeral_owner": None, "created": 1766000000000,
             "modified": int(time.time() * 1000) - 150_000, "created_zxid": "0x100000007", "modified_zxid": "0x2a1",
             "rights": [{"who": "anybody", "may": "read"}, {"who": "sasl:alice", "may": "all"}],
             "data": base64.b64encode(data).decode(), "bytes": len(data), "watchers": 2}
    return known | more


def child(name: str, **more: Any) -> dict[str, Any]:
    known = {"name": name, "children": 0, "bytes": 24, "ephemeral": False, "lock": None, "rights": "anybody: read"}
    return known | more


class Cell:
    """Three replicas in step; subclasses differ."""

    figures_only = False

    def __init__(self) -> None:
        self.now = int(time.time() * 1000)
        self.user = ""
        self.asked = 0  # for the write that is followed
        self.nodes: dict[str, dict[str, Any]] = {
            path: node(path, data) for path, data in {
                "/": b"", "/app": b"", "/app/config": b"workers = 4\ntimeout = \"10 s\"\n", "/app/features": b"",
                "/jobs": b"", "/scheduler": b"", "/scheduler/leader": b"10.0.0.21",
                "/binary": bytes(range(256))}.items()}
        self.many = [f"job-{n:010d}" for n in range(30000)]
        for name in STRANGE:
            self.nodes[f"/app/features/{name}"] = node(f"/app/features/{name}", name.encode())

    replicas = [replica(1), replica(2, "master"), replica(3, applied=918203)]
    verdict = {"ok": True, "text": "Serving. All three replicas are caught up.", "may_fail": 1,
               "more": "One of the voters can fail without stopping the cell. Replica 2 has been master since 14:02."}
    figures: dict[str, Any] = {"writes_s": 1240, "entries_s": 1240,
                               "reads_s": 18300, "nodes": 51204, "tree_bytes": 38 << 20,
                               "sessions": 214, "locks": 38, "machines": 41, "transactions": 3,
                               "tree_bytes_max": 1 << 30, "keys": None, "leases": 0}

    def page(self) -> dict[str, Any]:
        return {"uses": ["console"], "cell": "orders", "engine": "paxos", "build": "0.1.0-735ed470", "self": "2",
                "user": self.user, "figures_only": self.figures_only}

    def cell(self) -> dict[str, Any]:
        master = next((one["id"] for one in self.replicas if one["part"] == "master"), None)
        return {"verdict": self.verdict, "master": master, "ballot": "2.2", "replicas": self.replicas,
                "no_master_since": None if master else self.now - 41_000,
                "figures": self.figures, "stalls": {"count": 0, "latest": []}, "backups": None, "repair": None,
                "memory": {"data": {"tree": 38 << 20}, "data_max": 1 << 30, "buffers": {"log": 9 << 20},
                           "buffers_max": 1 << 29, "resident": 70 << 20, "resident_max": 2 << 30, "refusals": 0}}

    def doctor(self) -> dict[str, Any]:
        return {"findings": []}

    def history(self) -> dict[str, Any]:
        return history(self.now, [one["id"] for one in self.replicas])

    def children(self, path: str) -> list[dict[str, Any]]:
        if path == "/jobs":
            return [child(name) for name in self.many]
        below = [one for one in self.nodes if one != "/" and (one.rsplit("/", 1)[0] or "/") == path]
        return [child(one.rsplit("/", 1)[1], children=len(self.children(one)), bytes=self.nodes[one]["bytes"],
                      lock="locked, generation 17" if one == "/scheduler/leader" else None) for one in sorted(below)]

    def sessions(self) -> list[dict[str, Any]]:
        return [{"id": f"0x20000{n:04x}", "client": f"10.0.0.{n % 250}:{40000 + n}" if n % 5 else None,
                 "user": "alice" if n % 3 else None, "timeout_ms": 10000, "ephemerals": n % 4,
                 "locks": ["/jobs/a"] if n == 31 else []} for n in range(214)]

    def locks(self) -> dict[str, Any]:
        def who(*numbers: int, waits: bool = False) -> list[dict[str, Any]]:
            more = {"since": self.now - 90_000} if waits else {}
            return [{"session": f"0x20000{n:04x}", "client": f"10.0.0.{n}"} | more for n in numbers]

        def lock(path: str, holders: list[int], waiting: list[int], mode: str = "exclusive") -> dict[str, Any]:
            return {"path": path, "mode": mode, "holders": who(*holders), "waiting": who(*waiting, waits=True),
                    "held_since": self.now - 120_000 if holders else None,
                    "generation": "17", "free_at": None if holders else self.now + 9000}
        return {"locks": [lock("/scheduler/leader", [21], [22, 23]), lock("/jobs/a", [31], [32]),
                          lock("/jobs/b", [32], [31]), lock("/reports", [41, 42], [], "shared"), lock("/late", [], [])],
                "deadlocks": [{"sessions": ["0x20000001f", "0x200000020"], "since": self.now - 80_000}], "more": False}

    def log(self) -> list[dict[str, Any]]:
        now = int(time.time() * 1000)
        last = 918204 + (now - self.now) // 700
        return [{"index": n, "ballot": "2.2", "zxid": hex(0x200000000 + n), "at": now - (last - n) * 700,
                 "text": "set /app/config" if n % 2 else "session 0x20000002c expired: silent for 10 s",
                 "by": "10.0.0.21" if n % 2 else None} for n in range(last - 199, last + 1)]

    def registry(self) -> Answer:
        machines = [{"name": f"host{n}", "address": f"10.0.1.{n}", "state": "alive", "heard_ms": 800, "services": [
            {"name": "db" if n < 4 else "web", "port": 5432 if n < 4 else 80, "well": n != 3,
             "why": "refuses connections for 40 s" if n == 3 else ""}]} for n in range(1, 16)]
        return 200, machines

    def transactions(self) -> list[dict[str, Any]]:
        return [{"name": "7f3a91", "state": "committed; waiting for participants: bank2",
                 "databases": ["bank", "bank2"],
                 "since": self.now}, {"name": "c20be4", "state": "undecided for 0.4 s of 10 s",
                                      "databases": ["bank", "bank3"], "since": self.now}]

    def get(self, path: str, query: dict[str, str]) -> Answer:
        what = path.removeprefix("/v1/")
        if self.figures_only and what not in ("page", "cell", "history"):
            return 403, {"error": "From another machine there are figures alone."}
        if what == "registry":
            return self.registry()
        if what == "node":
            path = query["path"]
            found = self.nodes.get(path) or (node(path) if path.startswith("/jobs/") else None)
            return (200, found) if found else (404, {"error": f"There is no node {query['path']}."})
        if what == "nodes":
            if query["path"] not in self.nodes:
                return 404, {"error": f"There is no node {query['path']}."}
            rows = [one for one in self.children(query["path"])
                    if one["name"].startswith(query.get("prefix", "")) and one["name"] > query.get("after", "")]
            return 200, {"path": query["path"], "children": rows[:200], "more": len(rows) > 200}
        if what == "sessions":
            rows = [one for one in self.sessions() if query.get("find", "") in json.dumps(one)]
            return 200, {"sessions": rows[:1000], "more": len(rows) > 1000}
        if what == "history" and "after" in query and int(query["after"]) >= 180:
            return 200, {"points": [], "masters": [], "incidents": [], "next": 180}
        if what == "follow":
            self.asked += 1
            return (200, (Path(__file__).parent / "write.jsonl").read_text()) if self.asked > 1 else (202, {})
        if what in ("page", "cell", "history", "locks", "log", "transactions", "doctor"):
            return 200, getattr(self, what)()
        return 404, {"error": f"There is no {path}."}

    def post(self, path: str, body: dict[str, Any]) -> Answer:
        if path == "/v1/follow":
            self.asked = 0
            return 202, {"follow": 1}
        if path == "/v1/login":
            if body["password"] != "secret":
                return 403, {"error": "The user or the password is wrong."}
            self.user = body["user"]
            return 200, {"token": "token", "user": self.user}
        if path == "/v1/logout":
            self.user = ""
            return 200, {}
        if path == "/v1/change":
            return self.change(body)
        return 404, {"error": f"There is no {path}."}

    def write(self, path: str, data: bytes) -> None:
        known = self.nodes[path]
        self.nodes[path] = known | {"version": known["version"] + 1, "data": base64.b64encode(data).decode(),
                                    "bytes": len(data), "modified": int(time.time() * 1000)}

    def change(self, body: dict[str, Any]) -> Answer:
        path, known = body["path"], self.nodes.get(body["path"])
        if body["what"] == "hand_over":
            return 200, {"ok": True, "version": 0}
        if body["what"] == "create":
            if known:
                return 409, {"error": f"There is a node {path} already."}
            self.nodes[path] = node(path, base64.b64decode(body.get("data", "")), version=0)
            return 200, {"ok": True, "version": 0}
        if not known:
            return 404, {"error": f"There is no node {path}."}
        if known["version"] != body["version"]:
            return 409, {"error": f"{path} has version {known['version']}, not {body['version']}."}
        if body["what"] == "remove":
            del self.nodes[path]
        else:
            self.write(path, base64.b64decode(body["data"]))
        return 200, {"ok": True}


class OneDown(Cell):
    replicas = [unreachable(1), replica(2, "master"), replica(3, applied=917001, build="0.0.9-1100e5b7")]
    verdict = {"ok": False, "text": "Serving, and no replica may fail.", "may_fail": 0,
               "more": "Replica 1 has been silent for 41 s. Replica 3 is 1,203 places behind."}


class NoMaster(Cell):
    replicas = [replica(1, "candidate"), unreachable(2), unreachable(3)]
    verdict = {"ok": False, "text": "No writes: no majority of replicas can be reached.", "may_fail": 0,
               "more": "Replicas 2 and 3 have been silent for 41 s. Start one of them."}
    figures = Cell.figures | {"writes_s": 0, "entries_s": 0}


class Five(Cell):
    replicas = [*(replica(n, "master" if n == 2 else "follower") for n in range(1, 6)), replica(6, "observer")]


class Empty(Cell):
    """A cell that was made a moment ago, and has nothing in it."""

    figures = {"writes_s": 0, "entries_s": 0,
               "reads_s": 0, "nodes": 1, "tree_bytes": 0, "sessions": 0, "locks": 0, "machines": None,
               "transactions": 0, "tree_bytes_max": 0, "keys": None, "leases": 0}

    def __init__(self) -> None:
        super().__init__()
        self.nodes = {"/": node("/")}

    def history(self) -> dict[str, Any]:
        return {"points": [], "masters": [], "incidents": [], "next": 0}

    def sessions(self) -> list[dict[str, Any]]:
        return []

    def locks(self) -> dict[str, Any]:
        return {"locks": [], "deadlocks": [], "more": False}

    def log(self) -> list[dict[str, Any]]:
        return []

    def registry(self) -> Answer:
        return 404, {"error": "This machine has no agent of the registry."}

    def transactions(self) -> list[dict[str, Any]]:
        return []


class Unknown(Cell):
    """Whatever may be null is."""

    replicas = [{"id": "1", "host": "", "part": "master", "voter": True} | {name: None for name in (
        "applied", "last", "heard_ms", "sync_ms", "read_ms", "write_ms", "connections", "build", "age_ms", "clients",
        "mark")}]
    figures = Cell.figures | {"locks": None, "machines": None, "transactions": None}

    def history(self) -> dict[str, Any]:
        known = copy.deepcopy(super().history())
        for point in known["points"]:
            point |= {"write_ms": None, "sync_ms": None}
        known["masters"] = [one | {"from": None, "silent_ms": None} for one in known["masters"]]
        return known

    def get(self, path: str, query: dict[str, str]) -> Answer:
        status, answer = super().get(path, query)
        if path == "/v1/node" and status == 200:
            answer = answer | {"rights": None, "data": None, "watchers": None}
        if path == "/v1/nodes" and status == 200:
            answer = answer | {"children": [one | {"rights": None} for one in answer["children"]]}
        return status, answer


class Elsewhere(Cell):
    figures_only = True


class Follower(Cell):
    """The replica that answers is not the master, which alone knows who waits for locks."""

    def locks(self) -> dict[str, Any]:
        known = super().locks()
        return known | {"locks": [one | {"waiting": None} for one in known["locks"]], "deadlocks": []}


class Stuck(Cell):
    """It answers for its page alone."""

    def get(self, path: str, query: dict[str, str]) -> Answer:
        return super().get(path, query) if path == "/v1/page" else (503, {"error": "The server is busy: ask again."})


CELLS = {"well": Cell, "down": OneDown, "nomaster": NoMaster, "five": Five, "empty": Empty, "unknown": Unknown,
         "elsewhere": Elsewhere, "follower": Follower, "stuck": Stuck}


def configured(name: str) -> str:
    """The file that CMake found for the release build."""
    cache = (ROOT / "build" / "release" / "CMakeCache.txt").read_text(encoding="utf-8")
    return cache.split(f"\nCONCLAVE_{name}:FILEPATH=")[1].splitlines()[0]


class Server(ThreadingHTTPServer):
    """Shows the page of a cell on loopback, under the same rules as a server. `cell` may be replaced at any time."""

    daemon_threads = True

    def __init__(self, port: int = 0) -> None:
        self.cell = Cell()
        page, script, style = page_of(ROOT / "src" / "page", configured("ESBUILD"), configured("PREACT"))
        self.page = page.encode()
        self.policy = (f"default-src 'none'; script-src '{hash_of(script)}'; style-src '{hash_of(style)}'; "
                       "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'")
        super().__init__(("127.0.0.1", port), Handler)

    def stop(self) -> None:
        """From now on nobody answers, on open connections neither."""
        self.shutdown()
        self.server_close()


class Handler(BaseHTTPRequestHandler):
    server: Server

    def answer(self, status: int, body: bytes, kind: str) -> None:
        self.send_response(status)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Content-Security-Policy", self.server.policy)
        self.end_headers()
        self.wfile.write(body)

    def tell(self, answer: Answer) -> None:
        status, body = answer
        text = body if isinstance(body, str) else json.dumps(body)
        self.answer(status, text.encode(), "application/json")

    def do_GET(self) -> None:  # noqa: N802
        path, _, query = self.path.partition("?")
        if path.startswith("/be/"):
            self.server.cell = CELLS[path[4:]]()
            self.answer(200, path[4:].encode(), "text/plain")
        elif path.startswith("/v1/"):
            self.tell(self.server.cell.get(path, dict(urllib.parse.parse_qsl(query, keep_blank_values=True))))
        else:
            self.answer(200 if path == "/" else 404, self.server.page if path == "/" else b"", "text/html")

    def do_POST(self) -> None:  # noqa: N802
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.tell(self.server.cell.post(self.path, json.loads(body or b"{}")))

    def log_message(self, *_: object) -> None:
        pass


def main() -> None:
    server = Server(int(sys.argv[1]) if len(sys.argv) > 1 else 8900)
    print(f"http://127.0.0.1:{server.server_port}/")
    server.serve_forever()


if __name__ == "__main__":
    main()
