#!/usr/bin/python3
"""Tests that every etcd request that succeeds on an earlier release also succeeds on this program.

    etcd_regression_test.py [--only COMMIT] [--seed N] [--requests N]

A request goes to this program only if the release has accepted it, so both have the same state. A refusal breaks that,
so the test records it and continues with new cells. tests/system/releases/README.md has more.
"""
import collections
import contextlib
import functools
import json
import pathlib
import random
import sys
import tempfile
from collections.abc import Iterator

from draw_admin import USERS, AdminDraw
from harness.cases import expect, options, run_cases
from harness.cell import conclave_binary
from harness.etcd_sides import CALLS, Json, Side
from harness.keys_cell import EVERYTHING, Api, KeysCell
from harness.released import COMPARED, unpack

REQUESTS_PER_CELL = 400
WITHOUT_GRPC = {"e81863dc"}  # This release needed the relay for gRPC.
# These refusals are deliberate. The key is the release that accepted the request, the method, and the status code.
INTENDED = {
    ("e81863dc", "auth/enable", 9): "no administrator has a password, so nobody could log in afterwards",
}


class Refused(Exception):
    """This program has refused what the release accepted. The arguments are the method, the code and the details."""


def ask(side: Side, path: str, request: Json, over: str) -> Json:
    """Returns the first response. It has a `code` if the request has failed."""
    if over == "grpc":
        answer = side.call(path, request, over)
    else:
        api = Api(side.port)
        api.token = side.token
        with api.post(path, request) as response:
            line = response.readline()
        answer = json.loads(line) if line.startswith(b"{") else {"code": response.status}
        if isinstance(error := answer.get("error"), dict):
            return {"code": error["grpc_code"]} | error
        answer = answer.get("result", answer)
    return answer | {"code": "canceled"} if path == "watch" and {"canceled", "4"} & set(answer) else answer


class Comparison:
    def __init__(self, old: Side, new: Side, accepted: collections.Counter[str]) -> None:
        self.old, self.new, self.accepted = old, new, accepted
        self.is_enabled = False
        self.passwords: dict[str, str] = {}
        self.tokens: dict[str, tuple[str, str]] = {}  # "outdated" has those from before the last change of a user.

    def call(self, caller: str, path: str, request: Json, over: str = "json") -> Json | None:
        """Returns None if the release refuses the request."""
        if self.is_enabled and caller in self.passwords and caller not in self.tokens:
            self.call("", "auth/authenticate", {"name": caller, "password": self.passwords[caller]})
        self.old.token, self.new.token = self.tokens.get(caller, ("", ""))
        if "code" in (before := ask(self.old, path, request, over)):
            return None
        self.accepted[path] += 1
        if "code" in (now := ask(self.new, path, request, over)):
            raise Refused(path, now["code"], f"{request!r:.300} from {caller or 'nobody'} over {over}: {now}")
        if "token" in now:
            self.tokens[request["name"]] = before["token"], now["token"]
        self.track_users(path, request)
        return now

    def track_users(self, path: str, request: Json) -> None:
        if path in ("auth/enable", "auth/disable"):
            self.is_enabled = path == "auth/enable"
        elif path in ("auth/user/add", "auth/user/changepw", "auth/user/delete"):
            self.passwords.pop(request["name"], None)
            if request["name"] in self.tokens:
                self.tokens["outdated"] = self.tokens.pop(request["name"])
            if "password" in request and "options" not in request:
                self.passwords[request["name"]] = request["password"]

    def add_users(self) -> None:
        for user, role in ("root", "root"), ("ann", "writer"):
            self.call("", "auth/role/add", {"name": role})
            self.call("", "auth/role/grant", {"name": role, "perm": {"permType": "READWRITE"} | EVERYTHING})
            self.call("", "auth/user/add", {"name": user, "password": "secret"})
            self.call("", "auth/user/grant", {"user": user, "role": role})

    def set_authentication(self, enabled: bool) -> bool:
        if self.is_enabled != enabled:
            self.call("root", "auth/enable" if enabled else "auth/disable", {})
        return self.is_enabled == enabled


@contextlib.contextmanager
def serving(program: pathlib.Path) -> Iterator[Side]:
    with KeysCell(1, binary=program) as cell, contextlib.closing(Side(cell.api_ports[0])) as side:
        cell.start()
        cell.wait_open()
        yield side


def compare(release: str, authentication: bool, seed: int, count: int) -> str:
    draw, sent = AdminDraw(seed), 0
    accepted: collections.Counter[str] = collections.Counter()
    refusals: dict[tuple[str, str, int], list[str]] = collections.defaultdict(list)

    def send_requests(pair: Comparison) -> None:
        nonlocal sent
        for _ in range(min(REQUESTS_PER_CELL, count - sent)):
            sent += 1
            caller = draw.random.choice([*["root"] * 5, *USERS, "", "outdated"])
            path, request = draw.call()
            over = "grpc" if draw.chance(30) and path in CALLS and release not in WITHOUT_GRPC else "json"
            answer = pair.call(caller, path, request, over) or {}
            draw.revision = int(answer.get("header", {}).get("revision", draw.revision))
            if not pair.set_authentication(authentication):
                return  # The requests have locked root out.

    with tempfile.TemporaryDirectory() as folder:
        program = unpack(release, pathlib.Path(folder, "conclave"))
        while sent < count:
            with serving(program) as old, serving(conclave_binary()) as new:
                pair = Comparison(old, new, accepted)
                pair.add_users()
                expect(pair.set_authentication(authentication), "the release does not enable authentication")
                try:
                    send_requests(pair)
                except Refused as refusal:
                    path, code, details = refusal.args
                    refusals[release, path, code].append(f"request {sent}: {path} {details}")
    regressions = [line for kind, lines in refusals.items() if kind not in INTENDED for line in lines]
    expect(not regressions, "\n  ".join([f"with seed {seed}, only {release} accepts:", *regressions]))
    expect(accepted.total() > count / 3, f"{release} has accepted only {accepted.total()} of {count} requests")
    unused = sorted(set(draw.administration()) - set(accepted))
    return "; ".join([f"seed {seed}, {accepted.total()} requests of {len(accepted)} methods succeeded on the release",
                      f"it accepted no {', '.join(unused)}",
                      *(f"{kind[1]} is now refused if {INTENDED[kind]}" for kind in refusals)])


def main() -> int:
    runs = {f"{release} with authentication {mode}": (release, mode == "on")
            for release in COMPARED for mode in ("on", "off")}
    parser = options(runs, __doc__)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 30))
    parser.add_argument("--requests", type=int, default=2000)
    arguments = parser.parse_args()
    return run_cases({name: functools.partial(compare, *run, arguments.seed, arguments.requests)
                      for name, run in runs.items()}, arguments.only)


if __name__ == "__main__":
    sys.exit(main())
