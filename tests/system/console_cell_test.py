#!/usr/bin/python3
"""What the console shows of etcd keys and of a cell's health, and the console over HTTPS.

Prints the cases and `N passed, M failed`.
"""
import base64
import json
import os
import signal
import ssl
import subprocess
import sys
import time
import urllib.parse

from harness.cases import expect, run_chosen
from harness.cell import HOST, free_ports, wait_for
from harness.console import SOON_S, ConsoleCell, Page
from harness.superuser import SUPER_LOGIN
from harness.timing import STALL_S, expect_within

CONSOLE_TIMEOUT_S = 2  # src/server/http/asking.h


def asked(path, **keys):
    return f"{path}?{urllib.parse.urlencode({name: base64.b64encode(key) for name, key in keys.items()})}"


def names(page, query=""):
    return [base64.b64decode(row["key"]) for row in page.get(f"/v1/keys?{query}")["keys"]]


def login_status(page, user, password, **more):
    status, _, body = page.ask("POST", "/v1/login", {"user": user, "password": password, **more})
    if status == 200:
        page.token = json.loads(body)["token"]
    return status


def expect_wrong_password_refused(page, user):
    """A wrong password always needs a hash. If that takes longer than the console waits, the answer is 503."""
    began = time.monotonic()
    status = login_status(page, user, "wrong", **{"as": "etcd"})
    taken_s = time.monotonic() - began
    expect_within(taken_s, CONSOLE_TIMEOUT_S, "the check of a wrong password")
    expect(status == 401 or (status == 503 and taken_s >= CONSOLE_TIMEOUT_S), f"a wrong password: {status}")


def keys():
    with ConsoleCell(3) as cell:
        cell.start()
        cell.wait_open()
        number = cell.followers()[0]
        api, page = cell.api(number), cell.page(number)
        many = [b"/many/%03d" % n for n in range(250)]
        api.put_many(dict.fromkeys(many, b"x" * 10_000))
        api.call("lease/grant", ID=7, TTL=600)
        api.put(b"/app/\xff", b"first")
        api.call("kv/deleterange", key=b"/app/\xff")
        api.put(b"/app/\xff", b"second", lease=7)
        api.put(b"/secret", b"hidden", lease=7)

        first = page.get("/v1/keys?prefix=/many/")
        expect(names(page, "prefix=/many/") + names(page, f"prefix=/many/&from={first['next']}") == many, "two pages")
        expect(names(page, "find=y/24") == many[240:], "a search by text")
        versions = page.get(asked("/v1/key", key=b"/app/\xff"))["versions"]
        expect([(base64.b64decode(one["value"]), one["version"], one["lease"]) for one in versions]
               == [(b"second", 1, "7"), (b"", 0, None), (b"first", 1, None)], str(versions))
        api.call("kv/compaction", revision=versions[1]["revision"])
        expect(len(page.get(asked("/v1/key", key=b"/app/\xff"))["versions"]) == 2, "a compacted version is shown")
        expect(page.get("/v1/leases")["leases"] == [{"id": "7", "ttl_s": 600, "keys": 2}], "the leases")
        expect(500 < page.get("/v1/lease?id=7")["left_s"] <= 600, "the time that the lease has left")
        shown = page.get("/v1/cell")
        expect(shown["figures"]["tree_bytes"] > shown["memory"]["data"]["keys"] > 2_500_000, str(shown["memory"]))

        with api.watch(0):
            expect(len(page.get(asked("/v1/watches", key=b"/secret"))["watches"]) == 1, "the watcher")
            master = cell.page(cell.master())
            wait_for(lambda: (master.get("/v1/cell")["replicas"][number - 1]["clients"] or {}).get("etcd"), SOON_S,
                     "the etcd client of another replica", 0.2)
            api.add_user("app", "pw", "apps", {"key": b"/app/", "range_end": b"/app0", "permType": "READ"})
            api.enable_authentication("root")
            for path in "/v1/keys", asked("/v1/key", key=b"/secret"), "/v1/leases", "/v1/lease?id=7", "/v1/watches":
                expect(page.refused(path) == 403, f"{path} without a login")
        page.log_in("app", "pw")
        expect(page.refused("/v1/keys") == 403, "a digest login of the same name reads keys")
        expect_wrong_password_refused(page, "app")
        cell.api(number).log_in("app", "pw")  # The replica remembers the password, so further logins need no hash.
        expect(login_status(page, "app", "pw", **{"as": "etcd"}) == 200, "the right password")
        with api.watch(0):
            expect(page.get("/v1/watches")["watches"] == [], "a watch of keys that the user may not read")
        expect(names(page) == [b"/app/\xff"], "keys that the user may not read")
        expect(page.refused(asked("/v1/key", key=b"/secret")) == 403, "a value that the user may not read")
        expect(page.get("/v1/lease?id=7")["names"] == [base64.b64encode(b"/app/\xff").decode()], "the lease's keys")
        expect(page.change(what="create", path="/by-app")[0] == 403, "an etcd user changes the tree")
        for _ in range(15):
            expect(login_status(cell.page(number), "app", "pw", **{"as": "etcd"}) == 200, "one of 16 logins")
        page.get("/v1/nodes")
        cell.page(number, *SUPER_LOGIN)  # takes the place of one of them
        api.call("auth/user/changepw", name="app", password="new")
        expect(page.refused("/v1/nodes") == 401, "the login outlives its password")
        expect(names(cell.page(number, *SUPER_LOGIN), "prefix=/s") == [b"/secret"], "the super user")


def incidents():
    """A lost quorum that restarted replicas end, an expired lease, and a primary by its --id."""
    with ConsoleCell(3) as cell:
        cell.settings |= {"conclave.consensus.election_timeout_min_ms": 15_000,
                          "conclave.consensus.election_timeout_max_ms": 16_000}
        cell.configure(cell.replicas[3])  # it is never elected

        def elect_without_third():
            """For one election timeout after its start, replica 3 rejects candidates, which ends their campaigns."""
            cell.replicas[3].process.send_signal(signal.SIGSTOP)
            cell.wait_serving(1, 2)
            cell.replicas[3].process.send_signal(signal.SIGCONT)

        cell.start()
        wait_for(lambda: all("role=" in one.log.read_text() for one in cell.replicas.values()), SOON_S, "the bootstrap")
        elect_without_third()
        cell.wait_open()
        page = cell.page(3)

        def findings():  # whether the disk is slow depends on the machine; doctor_test.py covers that finding
            found = page.get("/v1/doctor")["findings"] or []
            return {one["check"]: one["severity"] for one in found if one["check"] != "disk"}

        wait_for(lambda: findings().keys() == {"zone", "backup", "settings"}, SOON_S, findings, 0.2)
        cell.api(3).call("lease/grant", ID=0xabc, TTL=STALL_S)
        cell.api(3).put(b"key", lease=0xabc)
        expired, = wait_for(lambda: page.get("/v1/history")["incidents"], SOON_S, "the expired lease", 0.2)
        expect(expired["name"] == "abc" and "Its key was deleted" in expired["why"], str(expired))
        with subprocess.Popen([cell.binary, "elect", "--servers", cell.chubby_hosts(), "/primary", "--id", "web1:80",
                               "--", "sh", "-c", "echo elected; exec cat"], stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE) as primary:
            primary.stdout.readline()
            wait_for(lambda: [lock["holders"][0]["id"] for lock in page.get("/v1/locks")["locks"]] == ["web1:80"],
                     SOON_S, "the holder's --id", 0.1)

        expect(page.get("/v1/cell")["no_master_since"] is None, "an outage is shown in a healthy cell")
        cell.kill(1)
        cell.kill(2)
        wait_for(lambda: findings().get("master") == "critical", SOON_S, findings, 0.2)
        began = wait_for(lambda: page.get("/v1/cell")["no_master_since"], SOON_S, "the start of the outage", 0.2)
        expect(expired["at"] <= began <= time.time() * 1000, f"the outage began at {began}")
        time.sleep(2)
        cell.start(1, 2)
        elect_without_third()
        cell.wait_serving()

        def shows_outage(of):
            of.get("/v1/cell")
            masters = of.get("/v1/history")["masters"]
            last = max(masters, key=lambda change: change["at"])
            return (last["silent_ms"] or 0) > 2000 and "needs a majority" in last["why"] and last["outage_at"] == began

        def why():
            return cell.conclave("why", "master", "--servers", cell.hosts())

        wait_for(lambda: " s." in why().splitlines()[-2].partition("Writes were unavailable for")[2], SOON_S, why, 0.2)
        for number in cell.replicas:
            wait_for(lambda: shows_outage(cell.page(number)), SOON_S, f"the outage at replica {number}", 0.2)


def https():
    port, = free_ports(1)
    with ConsoleCell(1) as cell:
        pem = cell.directory / "server.pem"

        def renew():
            made = subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=console",
                                   "-addext", f"subjectAltName=IP:{HOST}", "-keyout", "-"], capture_output=True,
                                  check=True)
            pem.with_suffix(".new").touch(0o600)
            pem.with_suffix(".new").write_bytes(made.stdout)
            pem.with_suffix(".new").rename(pem)
            return ssl.create_default_context(cafile=pem)

        page = Page(port, renew())
        cell.settings |= {"conclave.http.tls_port": port, "conclave.http.tls_address": HOST,
                          "conclave.tls.certificate": pem,
                          "conclave.tls.ciphers": "TLS_AES_256_GCM_SHA384,TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384"}
        cell.configure(cell.replicas[1])
        cell.start()
        cell.wait_open()
        expect(page.ask("GET", "/", Host="console.example")[0] == 200 and page.get("/v1/page")["needs_login"], "page")
        for row in cell.page(1).get("/v1/routes"):
            if row["access"] != "local" and row["path"] != "/v1/page":
                status = page.ask(row["method"], row["path"], {} if row["method"] == "POST" else None)[0]
                expect(status == 401, f"{row} without a login: {status}")
        expect(login_status(page, "anybody", "any") == 401, "a digest login over HTTPS")
        page.token = cell.page(1, "anybody", "any").token
        expect(page.refused("/v1/nodes") == 401, "the token of a digest login over HTTPS")
        page.log_in(*SUPER_LOGIN)
        expect(page.change(what="create", path="/remote")[0] == 200, "a change over HTTPS")
        for bits, code in ((256, 0), (128, 1)):
            for offer in (("-tls1_3", "-ciphersuites", f"TLS_AES_{bits}_GCM_SHA{bits + 128}"),
                          ("-tls1_2", "-cipher", f"ECDHE-RSA-AES{bits}-GCM-SHA{bits + 128}")):
                done = subprocess.run(["openssl", "s_client", "-connect", f"{HOST}:{port}", *offer], input=b"",
                                      capture_output=True, timeout=SOON_S, check=False)
                expect(done.returncode == code, f"tls.ciphers does not decide about {offer}: {done.stderr}")

        page.tls = renew()

        def is_renewed():
            try:
                return page.get("/v1/node?path=/remote")
            except OSError:
                return False

        wait_for(is_renewed, SOON_S, "the new certificate", 0.2)


def proxy():
    """What an ingress publishes."""
    def forwarded(address):
        return {"X-Forwarded-Proto": "https", "X-Forwarded-For": address}

    with ConsoleCell(1, **{"conclave.http.proxies": HOST}) as cell:
        cell.start()
        cell.wait_open()
        page, here = cell.page(1), forwarded("192.0.2.7")
        for path in "/metrics", "/commands/server_stats":
            expect(page.ask("GET", path, **here)[0] == 404, f"{path} is published")
        for path in "/", "/metrics", "/commands/server_stats", "/v1/cell":
            for headers in {}, {"X-Forwarded-Proto": "http"}:
                status, _, body = page.ask("GET", path, **headers)
                expect(status == 403 and "X-Forwarded-Proto" in str(body), f"{path} with {headers}: {status}")
        expect(page.ask("GET", "/ready")[0] == 200, "the proxy's health check")
        login = page.ask("POST", "/v1/login", {"user": SUPER_LOGIN[0], "password": SUPER_LOGIN[1]}, **here)
        page.token = json.loads(login[2])["token"]
        expect(page.ask("GET", "/v1/nodes", **forwarded("198.51.100.9"))[0] == 401, "a login from another address")
        expect(page.ask("GET", "/v1/nodes", **forwarded("::ffff:192.0.2.7"))[0] == 200,
               "the same address from a proxy with a dual-stack socket")
        expect(page.ask("GET", "/v1/nodes", **forwarded("::ffff:198.51.100.9"))[0] == 401,
               "another address from that proxy")
        for address in "192.0.2.7:4711", "[::ffff:192.0.2.7]:4711":
            expect(page.ask("GET", "/v1/nodes", **forwarded(address))[0] == 200, f"the same address as {address}")


def logins():
    """Logins of configured users end with them, and one user does not lock out the others."""
    with ConsoleCell(1) as cell:
        jaas = cell.directory / "jaas.conf"
        jaas.touch(0o600)
        jaas.write_text('Server { DigestLoginModule required user_alice="pw" user_super="other"; };')
        audit = cell.directory / "audit.log"
        cell.settings |= {"conclave.login.users": jaas, "audit.enable": "true", "conclave.audit.file": audit,
                          "conclave.audit.operations": "*"}
        cell.configure(cell.replicas[1])
        cell.start()
        cell.wait_open()
        alice = cell.page(1, "alice", "pw")
        wait_for(lambda: any("alice" in line and "authenticate" in line and "success" in line
                             for line in audit.read_text().splitlines()), SOON_S, audit.read_text)
        cell.page(1, *SUPER_LOGIN)  # by the super digest, although the file has another password
        for _ in range(16):
            cell.page(1, "greedy", "pw")
        cell.page(1, "modest", "pw")
        alice.get("/v1/nodes")
        jaas.write_text("Server { DigestLoginModule required; };")
        wait_for(lambda: alice.ask("GET", "/v1/nodes")[0] == 401, SOON_S, "the end of the last user's login", 0.2)


def full_history():
    """Every report names the history of etcd keys when it makes the master refuse puts."""
    with ConsoleCell(1, **{"conclave.memory.tree_bytes_max": "4000000"}) as cell:
        cell.start()
        cell.wait_open()
        page = cell.page(1)
        wait_for(lambda: page.get("/v1/cell")["verdict"]["ok"], SOON_S, "a healthy cell", 0.2)
        wait_for(lambda: "code" in cell.api().answer("kv/put", key=b"key", value=os.urandom(700_000)), SOON_S,
                 "a refusal")

        def run(command):
            return subprocess.run([cell.binary, command, "--servers", cell.hosts()], capture_output=True, text=True)

        for report in (lambda: page.get("/v1/cell")["verdict"], lambda: page.get("/v1/doctor"),
                       lambda: page.ask("GET", "/ready"), lambda: run("status").stdout, lambda: run("doctor").stdout):
            for text in "were refused", "etcdctl compact":
                wait_for(lambda: text in str(report()), SOON_S, report, 0.2)
        expect(run("doctor").returncode == 3 and not page.get("/v1/cell")["verdict"]["ok"], "it is not critical")


if __name__ == "__main__":
    CASES = keys, incidents, https, proxy, logins, full_history
    sys.exit(run_chosen({case.__name__: case for case in CASES}, __doc__))
