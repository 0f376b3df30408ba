#!/usr/bin/python3
"""The console of a running cell in a browser, behind a proxy with a path prefix and Basic authentication.

Pictures are left in build/page/pictures. Prints the cases and `N passed, M failed`.
"""
import http.client
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from browser import Browser
from harness.cases import expect, run_chosen
from harness.cell import HOST
from harness.console import ConsoleCell
from harness.superuser import SUPER_LOGIN
from harness.timing import STALL_S
from laboratory import PICTURES, Page

PREFIX = "/ops/conclave"
PASSWORD = "Basic b3BzOnB3"  # ops:pw


class Ingress(BaseHTTPRequestHandler):
    """Forwards requests as a proxy does that has ended TLS."""

    def forward(self):
        status, headers, body = 401, [("WWW-Authenticate", "Basic realm=ops"), ("Content-Length", "0")], b""
        if self.server.target is None:
            status, headers = 502, [("Content-Length", "0")]
        elif self.headers["Authorization"] == PASSWORD and self.path.startswith(PREFIX):
            server = http.client.HTTPConnection(HOST, self.server.target)
            server.request(self.command, self.path.removeprefix(PREFIX) or "/",
                           self.rfile.read(int(self.headers["Content-Length"] or 0)),
                           dict(self.headers) | {"X-Forwarded-Proto": "https", "X-Forwarded-For": "192.0.2.7"})
            answer = server.getresponse()
            status, headers, body = answer.status, answer.getheaders(), answer.read()
            server.close()
        self.send_response_only(status)
        for name, value in headers:
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_POST = forward


def behind_ingress():
    PICTURES.mkdir(parents=True, exist_ok=True)
    with (ConsoleCell(3, **{"conclave.http.proxies": HOST}) as cell, Browser() as browser,
          ThreadingHTTPServer((HOST, 0), Ingress) as proxy):
        cell.start()
        cell.wait_open()
        proxy.target = cell.replicas[1].http_port
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        api = cell.api()
        api.call("lease/grant", ID=1, TTL=STALL_S)
        api.put(b"/registry/leases/kube-node-lease/worker-1", lease=1)
        api.put_many({b"/registry/pods/kube-system/coredns-5d78c9869d-%05d" % n: b"x" * 2000 for n in range(12)})
        for value in b"replicas: 2", b"replicas: 3":
            api.put(b"/registry/deployments/default/<b>web</b>", value)
        page = Page(browser, f"http://{HOST}:{proxy.server_port}")

        def pictures(name):
            for width in 1280, 390:
                for theme in "light", "dark":
                    browser.look(width, theme)
                    browser.picture(PICTURES / f"live-{name}-{width}-{theme}.png")
                    page.check(f"{name} at {width} px")

        browser.look(1280, "light")
        browser.open(f"http://ops:pw@{HOST}:{proxy.server_port}{PREFIX}")
        browser.until("document.activeElement.name === 'user'")
        browser.requests()
        browser.press(*SUPER_LOGIN[0], "Tab", *SUPER_LOGIN[1], "Enter")
        for text in "no client renewed it", "no replica takes scheduled backups", "key history":
            browser.until(f"document.querySelector('main').textContent.toLowerCase().includes({text!r})")
        said = browser.run("return document.body.innerText")
        expect("Registry" not in said and "Transactions" not in said, "unused features are shown")
        pictures("overview")
        with api.watch(0):
            browser.run("location.hash = 'keys'")
            browser.until("document.querySelector('td a')")
            browser.run("document.querySelector('td a').click()")
            browser.until("document.querySelector('pre')?.textContent === 'replicas: 3'")
            browser.until("document.querySelector('main').textContent.includes('all keys')")
            expect("<b>web</b>" in browser.run("return document.querySelector('td a').textContent"), "markup")
            pictures("keys")
        browser.run("location.hash = 'registry'")
        browser.until("document.querySelector('main').textContent.includes('registry is disabled')")
        page.check("the registry")
        proxy.target = None  # the server is down
        browser.run("location.hash = ''")
        browser.until("document.body.innerText.includes('The server has not answered since')")
        browser.until("getComputedStyle(document.querySelector('.verdict')).opacity < 1")
        proxy.shutdown()


if __name__ == "__main__":
    sys.exit(run_chosen({"behind_ingress": behind_ingress}, __doc__))
