"""A client of Consul's HTTP API, for a Conclave agent or for Consul itself."""
import http.client
import json
from typing import Any, NamedTuple

from harness.cases import expect
from harness.cell import HOST
from harness.timing import hang_guard


class Response(NamedTuple):
    status: int
    headers: dict[str, str]  # The names are in lower case.
    text: str

    @property
    def json(self) -> Any:
        return json.loads(self.text)

    @property
    def consul_index(self) -> int:
        return int(self.headers["x-consul-index"])


class ConsulClient:
    def __init__(self, port: int) -> None:
        self.port = port

    def call(self, method: str, path: str, body: object = None, headers: dict[str, str] | None = None) -> Response:
        """`path` follows /v1/. A body that is not a string is sent as JSON."""
        connection = http.client.HTTPConnection(HOST, self.port, hang_guard(60))
        try:
            text = body if body is None or isinstance(body, str) else json.dumps(body)
            connection.request(method, f"/v1/{path}", text and text.encode(), headers or {})
            response = connection.getresponse()
            return Response(response.status, {name.lower(): value for name, value in response.getheaders()},
                            response.read().decode())
        finally:
            connection.close()

    def get(self, path: str) -> Response:
        response = self.call("GET", path)
        expect(response.status == 200, f"GET {path}: {response}")
        return response

    def put(self, path: str, body: object = None) -> None:
        response = self.call("PUT", path, body)
        expect(response.status == 200, f"PUT {path}: {response}")

    def register(self, **definition: object) -> None:
        self.put("agent/service/register", definition)

    def passing(self, name: str) -> list[str]:
        """Returns the IDs of the passing instances."""
        return sorted(entry["Service"]["ID"] for entry in self.get(f"health/service/{name}?passing").json)
