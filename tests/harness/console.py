"""A client of the console's HTTP API, and a cell that serves it."""
import http.client
import json
import ssl
import urllib.error
import urllib.request
from typing import Any

from kazoo.security import make_digest_acl_credential

from harness.cases import expect
from harness.cell import HOST
from harness.keys_cell import KeysCell
from harness.superuser import SUPER_LOGIN
from harness.timing import hang_guard

SOON_S = hang_guard(20)


class Page:
    """One who has the page of a replica open."""

    def __init__(self, port: int, tls: ssl.SSLContext | None = None) -> None:
        self.port, self.tls = port, tls
        self.token = ""

    def ask(self, method: str, path: str, body: object = None, **headers: str) -> tuple[int, dict[str, str], bytes]:
        connection = (http.client.HTTPSConnection(HOST, self.port, timeout=SOON_S, context=self.tls) if self.tls
                      else http.client.HTTPConnection(HOST, self.port, timeout=SOON_S))
        if self.token:
            headers["Authorization"] = f"Bearer {self.token}"
        if body is not None:
            headers["Content-Type"] = "application/json"
        connection.request(method, path, None if body is None else json.dumps(body), headers)
        answer = connection.getresponse()
        content = answer.read()
        connection.close()
        return answer.status, dict(answer.getheaders()), content

    def get(self, path: str) -> Any:
        status, _, content = self.ask("GET", path)
        expect(status == 200, f"{path}: {status} {content!r}")
        return json.loads(content)

    def refused(self, path: str) -> int:
        return self.ask("GET", path)[0]

    def change(self, **what: object) -> tuple[int, dict[str, object]]:
        status, _, content = self.ask("POST", "/v1/change", what)
        return status, json.loads(content)

    def log_in(self, user: str, password: str, **more: str) -> str:
        status, _, content = self.ask("POST", "/v1/login", {"user": user, "password": password, **more})
        expect(status == 200, f"login of {user}: {status} {content!r}")
        answer = json.loads(content)
        self.token = answer["token"]
        return answer["user"]


class ConsoleCell(KeysCell):
    def __init__(self, replicas: int, **settings: str) -> None:
        super().__init__(replicas, http=True, settings={
            "DigestAuthenticationProvider.superDigest": make_digest_acl_credential(*SUPER_LOGIN),
            "4lw.commands.whitelist": "srvr,mntr", **settings})

    def page(self, number: int, *login: str) -> Page:
        page = Page(self.replicas[number].http_port)
        if login:
            page.log_in(*login)
        return page


def get(port: int, path: str) -> tuple[int, str]:
    """Status and body; status 0: nobody listens."""
    try:
        with urllib.request.urlopen(f"http://{HOST}:{port}{path}", timeout=SOON_S) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
    except OSError:
        return 0, ""
