"""A cell that offers the etcd v3 API, Debian's etcd, and a client of either by JSON.

    with KeysCell() as cell:
        cell.start()
        cell.wait_open()
        cell.api(1).put(b"key", b"value")

Requests are dictionaries with bytes; answers are those of the JSON, so their bytes are Base64 and their numbers text.
"""
import base64
import contextlib
import http.client
import json
import pathlib
import ssl
import subprocess
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from harness.cases import Failed, expect, options, run_cases
from harness.cell import HOST, Cell, Replica, free_ports, wait_for
from harness.children import child
from harness.timing import etcd_timeout_line

Json = dict[str, Any]
Case = Callable[[], str | None]
BCRYPT_OF_SECRET = b"$2a$04$conclaveconclaveconcle847WVfL/eJppPO0CmB8FDNbxEQ3eu2."
DEADLINE_S = 60
EVERYTHING = {"key": b"\0", "range_end": b"\0"}
UNAVAILABLE = 14


class Api:
    def __init__(self, port: int, tls: ssl.SSLContext | None = None) -> None:
        self.port, self.tls = port, tls
        self.token = ""

    @property
    def url(self) -> str:
        return f"{'https' if self.tls else 'http'}://{HOST}:{self.port}"

    @contextlib.contextmanager
    def post(self, path: str, request: Mapping[str, object]) -> Iterator[http.client.HTTPResponse]:
        connection = (http.client.HTTPSConnection(HOST, self.port, timeout=DEADLINE_S, context=self.tls) if self.tls
                      else http.client.HTTPConnection(HOST, self.port, timeout=DEADLINE_S))
        with contextlib.closing(connection):
            body = json.dumps(request, default=lambda value: base64.b64encode(value).decode())
            fields = {"Authorization": self.token} if self.token else {}
            connection.request("POST", f"/v3/{path}", body.encode(), fields)
            yield connection.getresponse()

    def attempt(self, path: str, **request: object) -> Json:
        """The answer, or the refusal with its `code` and `message`."""
        try:
            with self.post(path, request) as response:
                answer: Json = json.load(response)
                return answer
        except (OSError, http.client.HTTPException) as error:
            return {"code": UNAVAILABLE, "message": repr(error)}

    def answer(self, path: str, **request: object) -> Json:
        """Like attempt(), but again while the server is unavailable. A write may then be done twice."""
        answer: Json = {}

        def is_answered() -> bool:
            nonlocal answer
            answer = self.attempt(path, **request)
            return answer.get("code") != UNAVAILABLE

        wait_for(is_answered, DEADLINE_S, lambda: f"an answer to {path} at {self.url}: {answer}")
        return answer

    def call(self, path: str, **request: object) -> Json:
        answer = self.answer(path, **request)
        expect("code" not in answer, lambda: f"{path} {request!r:.200} at {self.url}: {answer}")
        return answer

    def put(self, key: bytes, value: bytes = b"", lease: int = 0) -> int:
        return int(self.call("kv/put", key=key, value=value, lease=lease)["header"]["revision"])

    def put_many(self, values: Mapping[bytes, bytes]) -> None:
        puts = [{"request_put": {"key": key, "value": value}} for key, value in values.items()]
        for first in range(0, len(puts), 128):
            self.call("kv/txn", success=puts[first:first + 128])

    def get(self, key: bytes) -> bytes | None:
        found = self.call("kv/range", key=key).get("kvs")
        return base64.b64decode(found[0].get("value", "")) if found else None

    def revision(self) -> int:
        return int(self.call("kv/range", key=b"\0")["header"]["revision"])

    def keys(self) -> list[Json]:
        found: list[Json] = self.call("kv/range", **EVERYTHING).get("kvs", [])
        return found

    def leases(self) -> dict[str, str]:
        """The TTL of each."""
        return {lease["ID"]: self.call("lease/timetolive", **lease)["grantedTTL"]
                for lease in self.call("lease/leases").get("leases", [])}

    def users_and_roles(self) -> tuple[Json, Json]:
        return ({name: self.call("auth/user/get", name=name).get("roles")
                 for name in self.call("auth/user/list").get("users", [])},
                {role: self.call("auth/role/get", role=role).get("perm")
                 for role in self.call("auth/role/list").get("roles", [])})

    def add_user(self, name: str, password: str, role: str, *permissions: Json) -> None:
        self.call("auth/role/add", name=role)
        for permission in permissions:
            self.call("auth/role/grant", name=role, perm=permission)
        self.call("auth/user/add", name=name, password=password)
        self.call("auth/user/grant", user=name, role=role)

    def enable_authentication(self, password: str) -> None:
        """And logs in as root."""
        self.add_user("root", password, "root")
        self.call("auth/enable")
        self.log_in("root", password)

    def log_in(self, name: str, password: str) -> None:
        self.token = ""
        self.token = self.call("auth/authenticate", name=name, password=password)["token"]

    @contextlib.contextmanager
    def watch(self, start_revision: int) -> Iterator[Iterator[Json]]:
        """Of all keys: the messages after `created`."""
        with self.post("watch", {"create_request": EVERYTHING | {"start_revision": start_revision}}) as response:
            def messages() -> Iterator[Json]:
                for line in response:
                    expect("result" in json.loads(line), f"the watch ends with {line!r}")
                    yield json.loads(line)["result"]
                raise Failed("the watch has ended")

            stream = messages()
            expect(next(stream).get("created"), "the watch is not created")
            yield stream


class KeysCell(Cell):
    """While `offers` is false, configure() leaves the API out."""

    def __init__(self, replicas: int = 3, **options: Any) -> None:
        self.api_ports = free_ports(replicas)
        self.offers = True
        super().__init__(replicas=replicas, **options)

    def configure(self, replica: Replica) -> None:
        super().configure(replica)
        if self.offers:
            with replica.config.open("a") as config:
                config.write(f"conclave.etcd.port={self.api_ports[replica.number - 1]}\nconclave.etcd.address={HOST}\n")
                config.write(etcd_timeout_line())

    def api(self, number: int = 1) -> Api:
        return Api(self.api_ports[number - 1])

    def wait_open(self, *numbers: int) -> None:
        """Until these replicas (all when none is named) answer, and the member list of each has their URLs."""
        chosen = [self.api(number) for number in numbers or self.replicas]

        def lists_all(api: Api) -> bool:
            members = api.call("cluster/member/list", linearizable=True)["members"]
            return {one.url for one in chosen} <= {url for member in members for url in member.get("clientURLs", [])}

        wait_for(lambda: all(map(lists_all, chosen)), DEADLINE_S, self.describe)

    def conclave(self, *arguments: object, code: int = 0) -> str:
        """Runs a command, and returns all that it prints."""
        done = subprocess.run([self.binary, *map(str, arguments)], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=2 * DEADLINE_S, check=False)
        expect(done.returncode == code, f"{arguments}: exit code {done.returncode}, not {code}\n{done.stdout}")
        return done.stdout


@contextlib.contextmanager
def running_etcd(directory: pathlib.Path, *options: str, tls: ssl.SSLContext | None = None) -> Iterator[Api]:
    """A new cluster of one member. Its first call waits until it serves."""
    port, peer_port = free_ports(2)
    api, peer_url = Api(port, tls), f"http://{HOST}:{peer_port}"
    command = ["etcd", "--data-dir", str(directory / f"etcd-{port}"), "--listen-client-urls", api.url,
               "--advertise-client-urls", api.url, "--listen-peer-urls", peer_url, "--initial-advertise-peer-urls",
               peer_url, "--initial-cluster", f"default={peer_url}", "--unsafe-no-fsync", "--bcrypt-cost", "4",
               "--heartbeat-interval", "10", "--election-timeout", "50", *options]
    with open(directory / f"etcd-{port}.log", "wb") as log:
        with subprocess.Popen(child(command), stdout=log, stderr=log) as process:
            try:
                yield api
            finally:
                process.kill()


def run_short_or_long(short: list[Case], long: list[Case], doc: str | None) -> int:
    """The long cases run with `--long`, or if `--only` names them."""
    parser = options([case.__name__ for case in short + long], doc, long=[case.__name__ for case in long])
    parser.add_argument("--long", action="store_true", help="all cases")
    arguments = parser.parse_args()
    chosen = short + long if arguments.long or arguments.only else short
    return run_cases({case.__name__: case for case in chosen}, arguments.only)
