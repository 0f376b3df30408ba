"""Random requests over a few keys, so that they meet: right ones, and wrong ones of every kind that has an answer."""
import random

from harness.etcd_sides import Json

KEYS = [b"a", b"a\0", b"ab", b"b", b"b/1", b"b/2", b"b0", b"c", b"\0", b"\xff\xfe"]
VALUES = [b"", b"x", b"y", b"xy", b"\0\xff", b"long" * 50]
LEASES = [1, 2, 7, -5, 1 << 62]


class Draw:
    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.revision = 1  # as the last answer had it

    def chance(self, percent: int) -> bool:
        return self.random.randrange(100) < percent

    def some(self, percent: int, **fields: object) -> Json:
        return {name: value for name, value in fields.items() if self.chance(percent)}

    def key(self) -> bytes:
        return b"" if self.chance(1) else self.random.choice(KEYS)

    def span(self, to_the_end: bool = True) -> Json:
        ends = [key for key in KEYS if key != b"\0"] + [b"\0"] * 4 * to_the_end
        return {"key": self.key()} | self.some(55, range_end=self.random.choice(ends))

    def near_revision(self) -> int:
        return max(1, self.revision - self.random.choice([-1, 0, 0, 1, 2, 5, 10, 40, 200]))

    def range(self) -> Json:
        request = self.span() | self.some(20, revision=self.near_revision(), keys_only=True, serializable=True)
        request |= self.some(30, limit=self.random.randrange(4)) | self.some(8, count_only=True)
        request |= self.some(8, min_mod_revision=self.near_revision(), max_mod_revision=self.near_revision(),
                             min_create_revision=self.near_revision(), max_create_revision=self.near_revision())
        if self.chance(30):
            request["sort_target"] = self.random.choice(["KEY", "VERSION", "CREATE", "MOD", "VALUE"])
            request["sort_order"] = self.random.choice(["NONE", "ASCEND", "DESCEND"])
            if request["sort_order"] == "NONE":
                request.pop("limit", None)  # etcd then sorts only the first keys
        return request

    def put(self) -> Json:
        request = {"key": self.key()} | self.some(85, value=self.random.choice(VALUES)) | self.some(40, prev_kv=True)
        request |= self.some(20, lease=self.random.choice(LEASES))
        return request | self.some(7, ignore_value=True, ignore_lease=True)

    def delete(self, to_the_end: bool = True) -> Json:
        return (self.span(to_the_end) if self.chance(40) else {"key": self.key()}) | self.some(50, prev_kv=True)

    def compare(self) -> Json:
        operands: list[tuple[str, Json]] = [
            ("VERSION", {"version": self.random.randrange(3)}), ("VALUE", {"value": self.random.choice(VALUES)}),
            ("CREATE", {"create_revision": self.random.choice([0, self.near_revision()])}),
            ("MOD", {"mod_revision": self.random.choice([0, self.near_revision()])}),
            ("LEASE", {"lease": self.random.choice([0, *LEASES])})]
        target, operand = self.random.choice(operands)
        result = self.random.choice(["EQUAL", "GREATER", "LESS", "NOT_EQUAL"])
        span = self.span() if self.chance(30) else {"key": self.key()}
        return {"target": target, "result": result, **operand, **span}

    def operation(self, depth: int) -> Json:
        kind = self.random.randrange(10 if depth < 3 else 8)
        if kind < 3:
            return {"request_range": self.range()}
        if kind < 6:
            put = self.put()
            if "ignore_value" in put:
                put.pop("lease", None)  # if both key and lease are missing, releases of etcd differ in which they name
            return {"request_put": put}
        # etcd overlooks a put in the range of a deletion that has no end, or whose end is before its key.
        return {"request_delete_range": self.delete(False)} if kind < 8 else {"request_txn": self.txn(depth + 1)}

    def txn(self, depth: int = 0) -> Json:
        return {"compare": [self.compare() for _ in range(self.random.choice([0, 1, 1, 2]))],
                "success": [self.operation(depth) for _ in range(self.random.randrange(4))],
                "failure": [self.operation(depth) for _ in range(self.random.randrange(3))]}

    def watch(self, number: int) -> Json:
        request = self.span() | self.some(50, prev_kv=True) | self.some(30, watch_id=100 + number)
        return request | self.some(25, filters=self.random.sample(["NOPUT", "NODELETE"], self.random.choice([1, 1, 2])))

    def call(self) -> tuple[str, Json]:
        kind, lease = self.random.randrange(100), self.random.choice(LEASES)
        if kind < 45:
            return ("kv/put", self.put()) if kind < 25 else ("kv/range", self.range())
        if kind < 91:
            return ("kv/txn", self.txn()) if kind < 85 else ("kv/deleterange", self.delete())
        if kind < 96:
            return "lease/grant", {"ID": lease, "TTL": 1000 * (1 + LEASES.index(lease))}
        return ("lease/revoke" if kind < 98 else "lease/keepalive"), {"ID": lease}
