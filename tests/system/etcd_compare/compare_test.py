#!/usr/bin/python3
"""The same requests to etcd 3.5 and to a cell, as JSON and as gRPC: the answers are equal, field by field.

    compare_test.py [--only NAME] [--seed N] [--requests N]

Not compared are the values of what names a server or its time: IDs and terms, tokens, sizes, hashes, seconds left.
Where the answers differ on purpose (docs/migrate/compatibility.md), the case `differences` shows both.
Prints `N passed, M failed`.
"""
import json
import random
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from typing import Any

import grpc

from draw import Draw
from harness.cases import expect, options, run_cases
from harness.cell import wait_for
from harness.etcd_sides import DEADLINE_S, Json, Side, as_json, both_sides, fields_of, protobuf

WAYS = ("json", "grpc")
EVERYTHING = {"key": b"\0", "range_end": b"\0"}


def comparable(answer: Json, own: str = "") -> Json:
    """`own`: more fields, by name and number, of which only the presence counts."""
    out = {name: "own" if name in own.split() else value for name, value in answer.items()}
    if "result" in out:
        return comparable(out["result"], own)
    if "code" in out:  # the JSON form of errors is a case of `differences`
        return {"code": out["code"], "message": out["message"], "status": out.get("status") if out["code"] != 9 else 0}
    if "header" in out:
        out["header"] = {name: value if name == "revision" else "own" for name, value in out["header"].items()}
    if "1" in out:
        out["1"] = {number: value if number == "3" else "own" for number, value in fields_of(out["1"][0]).items()}
    return out


class Pair:
    def __init__(self, theirs: Side, ours: Side) -> None:
        self.sides = (theirs, ours)
        self.count = 0

    def equal(self, what: object, ask: Callable[[Side], Any]) -> Any:
        theirs, ours = (ask(side) for side in self.sides)
        self.count += 1
        expect(theirs == ours, lambda: f"{what!r:.2000}\n  etcd: {theirs!r:.2000}\n  ours: {ours!r:.2000}")
        return ours

    def call(self, path: str, request: Json, over: str = "json", own: str = "") -> Json:
        answer: Json = self.equal((path, over, request), lambda side: comparable(side.call(path, request, over), own))
        return answer

    def both_ways(self, path: str, request: Json, own: str = "") -> Json:
        return [self.call(path, request, over, own) for over in WAYS][0]

    def refused(self, path: str, request: Json, text: str) -> None:
        answer = self.both_ways(path, request)
        expect(text in answer.get("message", ""), f"{path} {request!r:.200}: both say {answer}")

    def revision(self) -> int:
        return int(self.call("kv/range", {"key": b"a"})["header"]["revision"])

    def log_in(self, name: str, password: str) -> None:
        for side in self.sides:
            side.token = ""
            if name:
                side.token = side.call("auth/authenticate", {"name": name, "password": password})["token"]


def random_requests(pair: Pair, seed: int, count: int) -> str:
    draw, refusals = Draw(seed), 0
    for number in range(count):
        path, request = draw.call()
        answer = pair.call(path, request, "json" if number % 3 else "grpc")
        refusals += "code" in answer
        draw.revision = int(answer.get("header", {}).get("revision", draw.revision))
        if number % 150 == 149:
            pair.call("kv/compaction", {"revision": draw.near_revision() - 20}, WAYS[number // 150 % 2])
            pair.both_ways("kv/range", EVERYTHING)
    expect(count / 20 < refusals < count / 2, f"{refusals} of {count} requests were refused")
    return f"seed {seed}, {count} requests, {refusals} of them refused, revision {draw.revision}"


def watches(pair: Pair, seed: int) -> str:
    """The number of events in a round depends on the seed, so rounds continue until enough have been compared."""
    draw, told = Draw(seed), 0
    for _ in range(10):
        told += round_of_watches(pair, draw)
        if told > 200:
            break
    expect(told > 200, f"only {told} events")
    return f"{told} events"


def round_of_watches(pair: Pair, draw: Draw) -> int:
    """Each watch has a stream, since etcd keeps no order between those of one. A put to its first key ends it."""
    told = 0
    first = pair.revision() + 1
    with ExitStack() as stack:
        def opened(request: Json, over: str) -> dict[Side, Iterator[Json]]:
            streams = {side: stack.enter_context(side.stream("watch", [{"create_request": request}], over))
                       for side in pair.sides}
            created = pair.equal(request, lambda side: comparable(next(streams[side])))
            return {} if "canceled" in created or "4" in created else streams

        asked = [(draw.watch(number), WAYS[number % 2]) for number in range(24)]
        live = [opened(request, over) for request, over in asked]
        for _ in range(120):
            draw.revision = int(pair.call(*draw.call()).get("header", {}).get("revision", draw.revision))
        late = [opened(request | {"start_revision": first + i}, over) for i, (request, over) in enumerate(asked)]
        end = pair.revision()
        for key in sorted({request["key"] or b"\0" for request, _ in asked}):
            pair.call("kv/put", {"key": key})
            pair.call("kv/deleterange", {"key": key})
        for (request, over), streams in zip(asked * 2, live + late):
            if streams and len(request.get("filters", [])) < 2:
                told += len(pair.equal((request, over), lambda side: events_through(streams[side], end, over)))
    return told


def events_through(answers: Iterator[Json], revision: int, over: str) -> list[object]:
    """The events up to this revision, each with the ID of its watch; a later one must come."""
    found: list[object] = []
    for answer in answers:
        for event in answer["events" if over == "json" else "11"]:
            at = event["kv"]["mod_revision"] if over == "json" else fields_of(fields_of(event)["2"][0])["3"][0]
            if int(at) > revision:
                return found
            found.append((answer.get("watch_id" if over == "json" else "2"), event))
    raise EOFError("the stream has ended")


def watch_edges(pair: Pair) -> None:
    def told(requests: list[Json], count: int, over: str) -> list[Json]:
        def ask(side: Side) -> list[Json]:
            with side.stream("watch", requests, over) as answers:
                got = [comparable(next(answers)) for _ in range(count)]
            if side is pair.sides[0] and "progress_request" in requests[-1]:
                # In etcd 3.5, the progress can overtake the creation. Over gRPC, `created` is field 3.
                got.sort(key=lambda one: "created" not in one and "3" not in one)
            return got
        answers: list[Json] = pair.equal((requests, over), ask)
        return answers

    def create(**request: object) -> Json:
        return {"create_request": {"key": b"w"} | request}

    for value in (b"1", b"2", b"3"):
        pair.call("kv/put", {"key": b"w", "value": value})
    now = pair.revision()
    pair.call("kv/compaction", {"revision": now - 1, "physical": True})
    for over in WAYS:
        told([create(), create(), create(watch_id=2), create(), create(watch_id=2), create(range_end=b"a")], 6, over)
        told([create(), {"cancel_request": {"watch_id": 9}}, {"cancel_request": {}}, create()], 3, over)
        told([create(), {"progress_request": {}}], 2, over)
        told([create(start_revision=now - 2)], 2, over)
        told([create(start_revision=now - 1, prev_kv=True)], 2, over)
    for key in (b"f1", b"f2", b"f3"):
        pair.call("kv/put", {"key": key, "value": key * 600_000})
    pair.call("kv/deleterange", {"key": b"f", "range_end": b"g"})
    pieces = told([create(key=b"f", range_end=b"g", start_revision=now + 4, prev_kv=True, fragment=True)], 4, "json")
    expect([piece.get("fragment") for piece in pieces[1:]] == [True, True, None], "three fragments")


def limits(pair: Pair) -> None:
    def puts(count: int) -> list[Json]:
        return [{"request_put": {"key": b"l%d" % number}} for number in range(count)]

    def nested(*operations: Json) -> Json:
        return {"request_txn": {"success": list(operations)}}

    put, delete = puts(1)[0], {"request_delete_range": {"key": b"l", "range_end": b"m"}}
    pair.both_ways("kv/txn", {"success": puts(128)})
    pair.refused("kv/txn", {"success": puts(129)}, "too many operations")
    pair.both_ways("kv/txn", {"success": [nested(*puts(127))]})
    pair.refused("kv/txn", {"success": [nested(*puts(128))]}, "too many operations")
    pair.refused("kv/txn", {"success": [{}]}, "key not found")
    pair.refused("kv/txn", {"success": [nested(delete), nested(put)]}, "duplicate key")
    pair.both_ways("kv/txn", {"success": [nested(put), nested(delete), {"request_range": EVERYTHING}]})
    pair.both_ways("kv/range", {"key": b"l", "revision": -1})
    pair.both_ways("kv/txn", {"success": [{"request_range": {"key": b"l", "revision": -1}}]})
    pair.both_ways("kv/put", {"key": b"l", "value": bytes(1_500_000)})
    pair.refused("kv/put", {"key": b"l", "value": bytes(1_600_000)}, "request is too large")
    pair.refused("kv/put", {"key": b"l", "value": bytes(2_200_000)}, "larger than max")
    pair.refused("kv/compaction", {"revision": pair.revision() + 1}, "future revision")
    pair.call("kv/deleterange", {"key": b"l"})


def leases(pair: Pair) -> None:
    for lease in pair.call("lease/leases", {}).get("leases", []):
        pair.call("lease/revoke", lease)
    pair.both_ways("lease/leases", {})
    pair.refused("lease/grant", {"ID": 20, "TTL": 9_000_000_001}, "too large lease TTL")
    for over, lease, ttl in (("json", 21, 9000), ("grpc", 22, 500), ("json", 23, 70_000)):
        pair.call("lease/grant", {"ID": lease, "TTL": ttl}, over)
    pair.refused("lease/grant", {"ID": 21, "TTL": 5}, "lease already exists")
    pair.call("kv/put", {"key": b"leased", "lease": 22})
    pair.both_ways("lease/leases", {})
    for lease in (22, 99):
        pair.both_ways("lease/keepalive", {"ID": lease})
        pair.both_ways("lease/timetolive", {"ID": lease, "keys": True}, own="TTL 3" if lease == 22 else "")
    left = [int(side.call("lease/timetolive", {"ID": 22})["TTL"]) for side in pair.sides]
    expect(all(500 - DEADLINE_S < seconds < 500 for seconds in left), f"seconds left: {left}")
    pair.refused("lease/revoke", {"ID": 99}, "lease not found")

    def expiring(side: Side) -> list[Json]:  # at once on both sides, below
        return [side.call("lease/grant", {"ID": 30, "TTL": 6}), side.call("kv/txn", {"success": [
            {"request_put": {"key": key, "lease": 30}} for key in (b"e2", b"e1")]})]

    pair.call("lease/grant", {"ID": 31, "TTL": 1})  # This is below the minimum, and expires before lease 30.
    start = pair.revision() + 2
    pair.equal("a short lease", lambda side: [comparable(answer) for answer in expiring(side)])

    def end(side: Side) -> list[Json]:
        with side.stream("watch", [{"create_request": {"key": b"e", "range_end": b"f", "start_revision": start}}],
                         "json") as answers:
            return [next(answers), comparable(next(answers))][1:]
    expect(len(pair.equal("its end", end)[0]["events"]) == 2, "both keys go at once")
    pair.call("lease/grant", {"TTL": 1000}, own="ID")


def locks(pair: Pair) -> None:
    """etcd's Lock and Election services."""
    for over, lease in (("json", 0x4a), ("grpc", 0x4b)):
        pair.call("lease/grant", {"ID": lease, "TTL": 1000})
        for _ in range(2):
            pair.call("lock/lock", {"name": b"mutex", "lease": lease}, over)
        pair.both_ways("kv/range", {"key": b"mutex/", "range_end": b"mutex0"})
        for _ in range(2):
            pair.call("lock/unlock", {"key": b"mutex/%x" % lease}, over)

        pair.refused("election/leader", {"name": b"vote"}, "election: no leader")
        pair.call("election/campaign", {"name": b"vote", "lease": lease, "value": b"one"}, over)
        leader = {"name": b"vote", "key": b"vote/%x" % lease, "rev": pair.revision(), "lease": lease}
        pair.both_ways("election/campaign", {"name": b"vote", "lease": lease, "value": b"one"})

        def observe(side: Side) -> list[Json]:
            with side.stream("election/observe", [{"name": b"vote"}], over) as answers:
                first = next(answers)
                proclaimed = side.call("election/proclaim", {"leader": leader, "value": b"two"}, over)
                return [comparable(answer) for answer in (first, proclaimed, next(answers))]
        pair.equal("an observer", observe)
        pair.both_ways("election/leader", {"name": b"vote"})
        pair.both_ways("election/resign", {"leader": leader})
        pair.refused("election/proclaim", {"leader": leader, "value": b"late"}, "election: not leader")
    pair.refused("election/resign", {}, "must be provided")


def json_forms(pair: Pair) -> None:
    def posted(path: str, body: bytes, method: str = "POST") -> int:
        def ask(side: Side) -> tuple[int, object]:
            status, text = side.http(path, body, method)
            answer = json.loads(text) if text.startswith(b"{") else {}
            return status, answer.get("code") or comparable(answer)  # the words for JSON that is none are free
        return int(pair.equal((path, body), ask)[0])

    pair.call("kv/put", {"key": b"j", "value": b"1"})
    for body in (b'{"key":"ag==","rangeEnd":"aw==","keysOnly":true,"limit":"1"}', b' {"key":"\\u0061g==","limit":1} x',
                 b'{"key":"ag==","other":[{"a":null},1.5e3],"range_end":null}', b'{"key":"ag==","sort_order":2}'):
        expect(posted("/v3/kv/range", body) == 200, f"both refuse {body!r}")
    for body in (b"", b"{", b"[]", b'{"key":"j"}', b'{"key":5}', b'{"key":"ag==","limit":1.5}',
                 b'{"key":"ag==","limit":"x"}', b'{"key":"ag==","keys_only":1}',
                 b'{"key":"ag==","limit":9223372036854775808}', b'{"Key":"ag=="}', b'{"key":"ag==",}'):
        expect(posted("/v3/kv/range", body) == 400, f"both take {body!r}")
    expect(posted("/v3beta/kv/range", as_json({"key": b"j"})) == 200, "/v3beta/")
    expect(posted("/v3/kv/lease/timetolive", b'{"ID":99}') == 200, "/v3/kv/lease/")
    expect(pair.equal("an unknown path", lambda side: side.http("/v3/kv/nothing", b"{}")[0]) == 404, "404")


def transport(pair: Pair) -> None:
    """Compressed requests and large metadata are served, and do not disturb a watch on the same connection."""
    def put(side: Side, value: bytes, **call_options: object) -> grpc.StatusCode:
        call = side.channel.unary_unary("/etcdserverpb.KV/Put")
        return call.future(protobuf("Put", {"key": b"t", "value": value}), DEADLINE_S, **call_options).code()

    def ask(side: Side) -> list[object]:
        with side.stream("watch", [{"create_request": {"key": b"t"}}], "grpc") as answers:
            next(answers)
            found: list[object] = [put(side, bytes(3 << 20), compression=grpc.Compression.Gzip)]
            for call_options in ({"compression": grpc.Compression.Gzip}, {"metadata": [("trace", "x" * 100_000)]},
                                 {"metadata": [(f"trace-{n}", "x" * 1000) for n in range(100)]}):
                code = put(side, b"value" * 1000, **call_options)
                expect(code == grpc.StatusCode.OK, f"{call_options!r:.60}: {code}")
                found.append(comparable(next(answers)))
            return found
    pair.equal("gzip and metadata", ask)


def probes(pair: Pair) -> None:
    def get(side: Side, target: str) -> tuple[int, list[bytes]]:
        status, body = side.http(target, b"", "GET")
        return status, sorted(body.split(b"\n")) if status == 200 else []

    # Early releases of etcd 3.5 lack the check non_learner.
    for target in ("/readyz", "/readyz?verbose&exclude=non_learner", "/readyz/linearizable_read?verbose=1",
                   "/readyz?verbose&exclude=non_learner&exclude=data_corruption&exclude=unknown", "/readyz/unknown",
                   "/readyzz", "/livez", "/livez?verbose", "/livez/serializable_read", "/livez/linearizable_read"):
        pair.equal(target, lambda side: get(side, target))


def cluster(pair: Pair) -> None:
    own = "version dbSize leader raftIndex raftTerm raftAppliedIndex dbSizeInUse 2 3 4 5 6 7 9"
    pair.both_ways("maintenance/status", {}, own)
    pair.both_ways("cluster/member/list", {}, "members 2")
    wait_for(lambda: all("clientURLs" in member for member in pair.sides[1].call("cluster/member/list", {})["members"]),
             DEADLINE_S, "the URLs of all members")
    pair.equal("a member", lambda side: sorted(side.call("cluster/member/list", {})["members"][0]))
    pair.both_ways("maintenance/alarm", {})
    pair.both_ways("maintenance/alarm", {"action": "DEACTIVATE", "alarm": "NOSPACE", "memberID": 1})
    pair.both_ways("maintenance/defragment", {})
    pair.call("maintenance/hash", {}, "grpc", "hash 2")
    pair.call("maintenance/hashkv", {}, "grpc", "hash 2")


def users(pair: Pair) -> None:
    def ask(path: str, **request: object) -> None:  # of a change, the second is refused, or does nothing
        pair.both_ways(f"auth/{path}", request)

    def permit(role: str, access: str, key: bytes, end: bytes = b"") -> None:
        ask("role/grant", name=role, perm={"permType": access, "key": key, "range_end": end})

    pair.refused("auth/enable", {}, "root user does not exist")
    pair.refused("auth/authenticate", {"name": "root", "password": "x"}, "not enabled")
    ask("user/add", name="root", password="secret")
    pair.refused("auth/enable", {}, "root user does not have root role")
    pair.call("auth/user/add", {"name": "ann", "password": "hers"}, "grpc")
    ask("user/add", name="machine", options={"no_password": True})
    pair.refused("auth/user/add", {"password": "x"}, "user name is empty")
    pair.refused("auth/role/add", {}, "role name is empty")
    for role in ("root", "reader", "writer", "spare"):
        ask("role/add", name=role)
    permit("reader", "READ", b"u/", b"u/m")
    permit("reader", "WRITE", b"a")
    permit("writer", "READWRITE", b"u/m", b"u0")
    permit("writer", "WRITE", b"v", b"\0")
    permit("reader", "READWRITE", b"a")
    permit("nobody", "READ", b"a")
    for grant in "root:root ann:writer ann:reader ann:spare ann:no no:root".split():
        user, role = grant.split(":")
        ask("user/grant", user=user, role=role)
    ask("role/revoke", role="reader", key=b"a")
    ask("role/delete", role="spare")
    ask("enable")

    pair.refused("kv/range", {"key": b"u/a"}, "user name is empty")
    pair.refused("kv/put", {"key": b"u/a"}, "user name is empty")
    for name in ("ann", "nobody"):
        pair.refused("auth/authenticate", {"name": name, "password": "wrong"}, "authentication failed")
    pair.both_ways("auth/authenticate", {"name": "ann", "password": "hers"}, "token 2")
    pair.log_in("root", "secret")
    ask("user/list")
    ask("role/list")
    for user, role in (("ann", "writer"), ("no", "no")):
        ask("user/get", name=user)
        ask("role/get", role=role)
    for path, request in (("user/delete", {"name": "root"}), ("role/delete", {"role": "root"}),
                          ("user/revoke", {"name": "root", "role": "root"})):
        pair.refused(f"auth/{path}", request, "invalid auth management")
    pair.call("lease/grant", {"ID": 40, "TTL": 1000})
    pair.call("kv/put", {"key": b"roots", "lease": 40})

    pair.log_in("ann", "hers")
    for key in (b"a", b"u/a", b"u/m", b"u/z", b"u0", b"z"):
        for path in ("range", "put", "deleterange"):
            pair.both_ways(f"kv/{path}", {"key": key})
        pair.both_ways("kv/range", {"key": key, "range_end": max(b"u0", key + b"0")})
        pair.both_ways("kv/put", {"key": key, "prev_kv": True})
        pair.both_ways("kv/txn", {"compare": [{"key": key}], "failure": [{"request_put": {"key": b"u/z"}}]})
    pair.refused("kv/put", {"key": b"u/z", "lease": 40}, "permission denied")
    pair.refused("lease/revoke", {"ID": 40}, "permission denied")
    for user, role in (("ann", "reader"), ("root", "root")):
        ask("user/get", name=user)
        ask("role/get", role=role)
    for path in ("user/list", "disable"):
        pair.refused(f"auth/{path}", {}, "permission denied")
    pair.refused("auth/role/add", {"name": "x"}, "permission denied")

    def refused_watch(side: Side) -> Json:
        with side.stream("watch", [{"create_request": {"key": b"roots"}}], "grpc") as answers:
            return comparable(next(answers))
    pair.equal("a watch without the right", refused_watch)

    hers = [side.token for side in pair.sides]
    pair.log_in("root", "secret")
    pair.call("auth/user/changepw", {"name": "ann", "password": "new"})
    ask("user/revoke", name="ann", role="reader")
    ask("user/delete", name="machine")
    for side, token in zip(pair.sides, hers):
        side.token = token
    pair.refused("kv/range", {"key": b"u/z"}, "invalid auth token")
    pair.log_in("root", "secret")
    pair.call("auth/user/changepw", {"name": "root", "password": "another"})
    pair.log_in("root", "another")
    pair.call("auth/disable", {})
    pair.log_in("", "")
    pair.both_ways("kv/range", EVERYTHING)


def differences(pair: Pair) -> None:
    """Last, since the two sides have other keys afterwards."""
    def codes(path: str, request: Json) -> list[object]:
        return [side.call(path, request).get("code") for side in pair.sides]

    for key, value in ((b"d1", b"3"), (b"d2", b"2"), (b"d3", b"1")):
        pair.call("kv/put", {"key": key, "value": value})
    request = {"key": b"d", "range_end": b"e", "sort_target": "VALUE", "limit": 1}
    least = [side.call("kv/range", request)["kvs"][0]["value"] for side in pair.sides]
    expect(least == ["Mg==", "MQ=="], f"the least of three values, by a target without an order: {least}")
    unknown = codes("kv/txn", {"compare": [{"key": b"d1", "result": 9}]})
    expect(unknown == [None, 3], f"an unknown result: {unknown}")
    twice = codes("kv/txn", {"success": [{"request_delete_range": {"key": b"d", "range_end": b"\0"}},
                                         {"request_put": {"key": b"d1"}}]})
    expect(twice == [None, 3], f"a put in the range of a deletion without an end: {twice}")
    for body, method, wanted in ((b'{"key":"ag"}', "POST", [200, 400]), (b"", "GET", [501, 405]),
                                 (b'{"key":"ag==","sort_order":"UP"}', "POST", [200, 400])):
        statuses = [side.http("/v3/kv/range", body, method)[0] for side in pair.sides]
        expect(statuses == wanted, f"{method} {body!r}: {statuses}")
    exists = [side.call("auth/role/add", {"name": "root"}) for side in pair.sides]
    text = "etcdserver: role name already exists"
    expect(exists == [{"code": 9, "message": text, "status": 400},
                      {"code": 9, "message": text, "status": 412, "error": text}], f"an error in JSON: {exists}")
    for path in ("cluster/member/add", "cluster/member/remove"):
        answer = pair.sides[1].call(path, {})
        expect(answer["code"] == 12 and "`conclave " in answer["message"], f"{path}: {answer}")


def main() -> int:
    plain = (watch_edges, limits, leases, locks, json_forms, transport, probes, cluster, users, differences)
    parser = options(["random", "watches", *(case.__name__ for case in plain)], __doc__)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 30))
    parser.add_argument("--requests", type=int, default=1500)
    arguments = parser.parse_args()
    with both_sides() as sides:
        pair = Pair(*sides)
        cases: dict[str, Callable[[], str | None]] = {
            "random": lambda: random_requests(pair, arguments.seed, arguments.requests),
            "watches": lambda: watches(pair, arguments.seed)}
        cases |= {case.__name__: lambda case=case: case(pair) for case in plain}  # type: ignore[misc]
        return run_cases(cases, arguments.only, lambda: f"seed {arguments.seed}; {pair.count} answers compared")


if __name__ == "__main__":
    sys.exit(main())
