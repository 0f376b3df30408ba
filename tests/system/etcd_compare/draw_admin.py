"""Draws requests for the whole etcd API, including administration. The few names make requests affect each other."""
from draw import LEASES, VALUES, Draw
from harness.etcd_sides import Json

USERS = ["root", "ann", "bob@example.org"]
ROLES = ["root", "reader", "writer"]
PASSWORDS = ["secret", "another", "", "p\u00e4ss:word " * 8]


class AdminDraw(Draw):
    def administration(self) -> dict[str, Json]:
        """Returns one request for each method. Most are valid, depending on the state and the caller."""
        choice = self.random.choice
        user, role, lease = choice(USERS), choice(ROLES), choice(LEASES)
        login = {"name": user, "password": choice(PASSWORDS)}
        span = choice([{"key": b"\0", "range_end": b"\0"}, {"key": b"a", "range_end": b"c"}, self.span()])
        member = {"ID": choice([1, 2])}
        # Each lock and election has a name of its own, so that no request waits.
        name = b"lock-%d" % self.random.getrandbits(60)
        return {
            **dict.fromkeys(("auth/enable", "auth/disable", "auth/status", "auth/user/list", "auth/role/list",
                             "lease/leases", "cluster/member/list", "maintenance/status", "maintenance/defragment",
                             "maintenance/hash", "maintenance/snapshot"), {}),
            "auth/authenticate": login,
            "auth/user/add": login | self.some(30, options={"no_password": True}),
            "auth/user/changepw": login,
            "auth/user/get": {"name": user},
            "auth/user/delete": {"name": user},
            "auth/user/grant": {"user": user, "role": role},
            "auth/user/revoke": {"name": user, "role": role},
            "auth/role/add": {"name": role},
            "auth/role/get": {"role": role},
            "auth/role/delete": {"role": role},
            "auth/role/grant": {"name": role, "perm": {"permType": choice(["READ", "WRITE", "READWRITE"])} | span},
            "auth/role/revoke": {"role": role} | span,
            "lease/grant": {"ID": lease, "TTL": choice([3600, 9_000_000_000])},
            "lease/keepalive": {"ID": lease},
            "lease/timetolive": {"ID": lease} | self.some(50, keys=True),
            "lease/revoke": {"ID": lease},
            "kv/compaction": {"revision": self.near_revision()} | self.some(50, physical=True),
            "watch": {"create_request": self.watch(0)},
            "cluster/member/remove": member,
            "cluster/member/promote": member,
            "maintenance/alarm": {"action": choice(["GET", "ACTIVATE", "DEACTIVATE"]), "alarm": "NOSPACE"},
            "maintenance/hashkv": self.some(50, revision=self.near_revision()),
            "maintenance/transfer-leadership": {"targetID": member["ID"]},
            "lock/lock": {"name": name, "lease": lease},
            "lock/unlock": {"key": self.key()},
            "election/campaign": {"name": name, "lease": lease, "value": choice(VALUES)},
            "election/leader": {"name": b"b"},
        }

    def call(self) -> tuple[str, Json]:
        return super().call() if self.chance(35) else self.random.choice(list(self.administration().items()))
