"""A client of etcd's JSON API that keeps writing and watching at every member while the members restart."""
import base64
import contextlib
import http.client
import itertools
import json
import threading
import time

from harness.cases import Failed, expect
from harness.network import address
from processes import DEADLINE_S
from services import PASSWORD

INTERVAL_S = 0.05
KEYS = {"key": b"/probe/", "range_end": b"/probe0"}


class Unanswered(Failed):
    """The request has failed, or its outcome is unknown."""


def key_and_revision(key_value):
    return base64.b64decode(key_value["key"]), int(key_value["mod_revision"])


class Connection:
    """Reconnects to its member after an error, and logs in again when the member has forgotten the token."""

    def __init__(self, service, number, timeout_s=DEADLINE_S):
        self.service, self.number, self.headers = service, number, {}
        self.http = http.client.HTTPSConnection(address(number), 2379, timeout=timeout_s,
                                                context=service.secrets.context)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.http.close()

    def responses(self, path, **request):
        if self.service.has_logins and not self.headers and path != "auth/authenticate":
            self.headers = {"Authorization": self.call("auth/authenticate", name="root", password=PASSWORD)["token"]}
        body = json.dumps(request, default=lambda value: base64.b64encode(value).decode())
        try:
            self.http.request("POST", f"/v3/{path}", body.encode(), self.headers)
            with self.http.getresponse() as lines:
                for response in map(json.loads, lines):
                    result = response.get("result", response)
                    if "invalid auth token" in str(result.get("error") or result.get("cancel_reason")):
                        self.headers = {}
                    if "header" not in result:
                        raise Unanswered(f"{path} at member {self.number}: {response}")
                    yield result
        except (OSError, http.client.HTTPException, json.JSONDecodeError) as error:
            self.http.close()
            raise Unanswered(f"{path} at member {self.number}: {error!r}") from None

    def call(self, path, **request):
        for response in list(self.responses(path, **request)):
            return response
        raise Unanswered(f"{path} at member {self.number}: the response is empty")

    def listed(self):
        """Returns the probe's keys with their mod revisions, and the revision of that list."""
        response = self.call("kv/range", **KEYS)
        return dict(map(key_and_revision, response.get("kvs", []))), int(response["header"]["revision"])


class Watcher(Connection):
    """Keeps a copy of the probe's keys. It resumes a broken watch, and lists the keys again after `compacted`."""

    def __init__(self, service, number):
        super().__init__(service, number)
        self.keys, self.revision = self.listed()
        self.relists = 0

    def step(self):
        with self:
            for response in self.responses("watch", create_request=KEYS | {"start_revision": self.revision + 1}):
                for key, revision in (key_and_revision(event["kv"]) for event in response.get("events", [])):
                    expect(revision > self.revision and key not in self.keys,
                           f"member {self.number} reports {key} at revision {revision} after {self.revision}")
                    self.keys[key], self.revision = revision, revision
                if response.get("canceled"):
                    break
            else:
                return
        if int(response.get("compact_revision", 0)):
            keys, revision = self.listed()
            expect(revision >= self.revision, f"the revision has fallen from {self.revision} to {revision}")
            self.keys, self.revision, self.relists = keys, revision, self.relists + 1


class Writer(Connection):
    def __init__(self, service, number):
        super().__init__(service, number, timeout_s=5)
        self.numbers = itertools.count()
        self.times, self.acknowledged = [], {}

    def step(self):
        key = b"/probe/%d/%d" % (self.number, next(self.numbers))
        self.acknowledged[key] = int(self.call("kv/put", key=key)["header"]["revision"])
        self.times.append(time.monotonic())


class Probe:
    """Has a watcher at each member, and a writer that puts a new key every 50 ms."""

    def __init__(self, service):
        self.service, self.ended, self.errors = service, threading.Event(), []
        self.watchers = [Watcher(service, number) for number in service.members]
        self.writers = [Writer(service, number) for number in service.members]
        for client in (*self.watchers, *self.writers):
            threading.Thread(target=self.repeat, args=[client], daemon=True).start()

    def repeat(self, client):
        try:
            with client:
                while not self.ended.wait(INTERVAL_S):
                    with contextlib.suppress(Unanswered):
                        client.step()
        except Exception as error:
            self.errors.append(error)

    def have_written(self, since):
        return [bool(writer.times) and writer.times[-1] > since for writer in self.writers]

    def pause_s(self, since):
        """Returns the longest gap between two acknowledgements, by any members, that ended after that time."""
        times = sorted(at for writer in self.writers for at in list(writer.times))
        return max(b - a for a, b in itertools.pairwise(times) if b > since)

    def check(self, until):
        """Each member has each acknowledged write at its revision, and its watcher has exactly that member's keys."""
        for watcher in self.watchers:
            member = f"member {watcher.number}"
            acknowledged = {one for writer in self.writers for one in writer.acknowledged.copy().items()}
            with Connection(self.service, watcher.number) as connection:
                stored, revision = connection.listed()
            lost = acknowledged - stored.items()
            expect(not lost, f"{member} lacks {len(lost)} acknowledged writes, such as {sorted(lost)[:5]}")
            until(lambda: watcher.revision >= revision, f"the watcher at {member} catches up")
            wrong = {one for one in watcher.keys.copy().items() if one[1] <= revision} ^ stored.items()
            expect(not wrong, f"the watcher at {member} has {len(wrong)} wrong keys, such as {sorted(wrong)[:5]}")
