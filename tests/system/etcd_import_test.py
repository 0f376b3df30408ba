#!/usr/bin/python3
"""`conclave etcd import` from Debian's etcd into a cell, as docs/migrate/etcd-import.md tells it.

    etcd_import_test.py [--only NAME] [--long]

Where something has to happen in the middle of an import, the source is reached through a proxy that holds back a page.
`--long` adds the cases that take time, or fail on a machine that stalls for seconds.
Prints the cases and `N passed, M failed`.
"""
import contextlib
import http.client
import http.server
import os
import random
import re
import signal
import ssl
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator

from harness.cases import expect
from harness.cell import HOST, free_ports, wait_for
from harness.certificates import Authority
from harness.documents import write_documents
from harness.etcd_copies import both, expect_equal
from harness.keys_cell import DEADLINE_S, EVERYTHING, Api, KeysCell, run_short_or_long, running_etcd
from harness.timing import hang_guard

LARGEST = (3 << 19) - 100  # that etcd takes
MANY = {b"/many/%04d" % number: b"%d" % number for number in range(300)}


def imported(source: str, cell: KeysCell, *options: object, says: str = "and checked them", code: int = 0) -> str:
    said = cell.conclave("etcd", "import", "--from", source, "--to", cell.api().url, *options, code=code)
    expect(says in said, f"not `{says}`: {said}")
    return said


@contextlib.contextmanager
def meanwhile(source: Api, action: Callable[[], object]) -> Iterator[str]:
    """The URL of a proxy of the source. It calls `action` before it passes on the request for the second page."""
    pages = 0

    class Proxy(http.server.BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            nonlocal pages
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            pages += b'"limit"' in body
            if pages == 2 and b'"limit"' in body:
                action()
            connection = http.client.HTTPConnection(HOST, source.port)
            with contextlib.closing(connection), contextlib.suppress(OSError):
                connection.request(self.command, self.path, body)
                answer = connection.getresponse()
                self.wfile.write(b"HTTP/1.0 %d -\r\n\r\n%s" % (answer.status, answer.read()))

        do_GET = do_POST

    with http.server.ThreadingHTTPServer((HOST, free_ports(1)[0]), Proxy) as server:
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        try:
            yield f"http://{HOST}:{server.server_port}"
        finally:
            server.shutdown()


def whole() -> None:
    """Field by field; a watch goes on; the replica in use is killed."""
    with both(3) as (source, cell):
        draw = random.Random(1)
        source.put_many(MANY)
        for lease, ttl in ((7, 600), (-5, 900), (2**63 - 1, 9_000_000_000)):
            source.call("lease/grant", ID=lease, TTL=ttl)
        for _ in range(60):
            key = draw.choice([b"\0", b"\xff\xff", "ключ".encode(), b'a"\n\\', b"/many/0007", b"z" * 3000])
            if draw.random() < 0.2:
                source.call("kv/deleterange", key=key)
            source.put(key, draw.randbytes(draw.choice([0, 1, 300])), draw.choice([0, 7, -5]))
        source.put(b"/large", draw.randbytes(LARGEST))
        source.add_user("app", "secret", "apps", {"permType": "READWRITE", "key": b"/app/", "range_end": b"/app0"},
                        {"key": b"\xff"})
        revision, copy = source.revision(), cell.api(2)

        imported(source.url, cell, "--dry-run", says="would import 306 keys")
        expect(copy.revision() == 1 and not copy.leases() and copy.users_and_roles() == ({}, {}), "it has written")

        with meanwhile(source, lambda: cell.kill(1)) as url:
            urls = ",".join(cell.api(number).url for number in cell.replicas)
            said = cell.conclave("etcd", "import", "--from", url, "--to", urls)
        expect("user passwd" in said and "auth enable" in said, said)
        expect_equal(source, copy)
        expect(source.users_and_roles() == copy.users_and_roles(), f"users and roles: {copy.users_and_roles()}")
        expect(copy.revision() == revision + 1, f"revision {copy.revision()} after {revision}")
        expect(copy.call("kv/range", key=b"/many/0001", revision=revision + 1)["count"] == "1", "no page")
        with copy.watch(revision + 1) as messages:
            copy.put(b"/many/0001")
            kv = next(messages)["events"][0]["kv"]
            expect((kv["mod_revision"], kv["create_revision"]) == (str(revision + 2), "2"), f"the next event: {kv}")
        with copy.watch(revision) as messages:
            expect("compact_revision" in next(messages), "a watch of history that is not there goes on")


def changes() -> None:
    """Of either side during an import, one after the other; each next import replaces what the last has left."""
    with both() as (source, cell):
        copy, importer = cell.api(), Api(cell.api().port)
        importer.token = "import:"
        source.put_many(MANY)

        def expect_closed() -> None:
            for path in ("kv/range", "kv/put", "watch", "lease/leases"):
                answer = copy.attempt(path, key=b"/many/0001", create_request=EVERYTHING)
                expect("etcd import` has finished" in str(answer), f"{path} with partial data: {answer}")

        def during(action: Callable[[], object], says: str, code: int, *options: str) -> None:
            with meanwhile(source, action) as url:
                imported(url, cell, "--replace", *options, says=says, code=code)

        before = source.keys()
        during(lambda: source.put(b"/many/0299", b"new"), "the source has changed", 4)
        expect_closed()
        expect(importer.keys() == before, "the copy is not of one revision")
        imported(source.url, cell, says="the cell has 300 keys", code=2)
        imported(source.url, cell, "--replace", "--prefix", "/many/01", says="200 keys outside --prefix", code=2)
        expect(importer.keys() == before, "a refused import has written")
        during(lambda: source.call("kv/deleterange", key=b"/many/0000"), "the source has changed", 4)
        during(lambda: source.call("kv/compaction", revision=source.put(b"/new")), "has compacted revision", 4)
        during(lambda: importer.put(b"/stray"), "a client is writing to the cell", 1)
        during(expect_closed, "and checked them", 0)

        for lease in (1, 2, 3):
            source.call("lease/grant", ID=lease, TTL=600)
        for key, lease in ((b"/a", 1), (b"/z", 2), (b"/zz", 3)):
            source.put(key, lease=lease)
        during(lambda: [source.call("lease/revoke", ID=lease) for lease in (1, 2)],
               "2 keys were deleted from the cell", 0)
        expect_equal(source, copy)

        reached, go_on = threading.Event(), threading.Event()

        def hold() -> None:
            reached.set()
            go_on.wait(hang_guard(DEADLINE_S))

        with meanwhile(source, hold) as url:
            with subprocess.Popen([cell.binary, "etcd", "import", "--from", url, "--to", copy.url, "--replace"],
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
                reached.wait(hang_guard(DEADLINE_S))
                process.send_signal(signal.SIGINT)
                said = process.communicate(timeout=hang_guard(DEADLINE_S))[0]
            go_on.set()
        expect(process.returncode == 130 and "again with --replace" in said, f"{process.returncode}: {said}")
        imported(source.url, cell, "--replace", says="have to list the keys again")
        expect_equal(source, copy)

        copy.call("kv/deleterange", **EVERYTHING)
        during(lambda: source.put(b"/other"), "imported 100 keys", 0, "--prefix", "/many/01")
        expect(copy.keys() == source.call("kv/range", key=b"/many/01", range_end=b"/many/02")["kvs"], "not the prefix")


def running_reader() -> None:
    """A watch that began before the import ends, so that its client lists the keys when they are complete."""
    with both() as (source, cell):
        source.put_many(MANY)
        with cell.api().watch(0) as messages:
            imported(source.url, cell)
            expect("compact_revision" in next(messages), "the watch continues without the imported keys")
        expect_equal(source, cell.api())


def secured() -> None:
    """Client certificates at the source, and authentication on both sides."""
    with KeysCell(1) as cell:
        authority = Authority(cell.directory)
        trusted, hosts = authority.files("authority")[0], f"subjectAltName=IP:{HOST}"
        server = authority.sign("server", hosts)
        authority.make("client", "/O=movers", "-x509", "-CA", trusted, "-CAkey", "authority.key")
        client = authority.files("client")
        context = ssl.create_default_context(cafile=trusted)
        context.load_cert_chain(*client)
        for name in ("theirs", "ours", "reads"):
            (cell.directory / name).touch(0o600)
            (cell.directory / name).write_text(f"{name}\r\n")
        with running_etcd(cell.directory, "--cert-file", server[0], "--key-file", server[1], "--client-cert-auth",
                          "--trusted-ca-file", trusted, tls=context) as source:
            cell.start()
            copy = cell.api()
            source.put_many(MANY)
            source.add_user("reader", "reads", "readers", {"key": b"/many/", "range_end": b"/many0"})
            source.enable_authentication("theirs")

            def login(side: str, user: str, password: str) -> list[object]:
                return [f"--{side}-user", user, f"--{side}-password-file", cell.directory / password]

            tls = ["--from-tls-ca", trusted, "--from-tls-cert", client[0], "--from-tls-key", client[1]]
            theirs, ours = login("from", "root", "theirs"), login("to", "root", "ours")
            imported(f"{HOST}:{source.port}", cell, says="https://", code=3)
            imported(source.url, cell, *tls[:2], says="certificate", code=3)
            imported(source.url, cell, *tls, says="give --from-user", code=2)
            imported(source.url, cell, *tls, *login("from", "root", "ours"), says="or password", code=2)
            imported(source.url, cell, *tls[:2], "--from-tls-cert", server[0], "--from-tls-key", server[1],
                     *theirs, says="without a common name", code=2)
            reader = [*tls, *login("from", "reader", "reads"), "--prefix", "/many/", "--dry-run"]
            imported(source.url, cell, *reader, says="--no-users", code=2)
            imported(source.url, cell, *reader, "--no-users", says="would import 300 keys")
            copy.enable_authentication("ours")
            imported(source.url, cell, *tls, *theirs, says="give --to-user", code=2)
            imported(source.url, cell, *tls, *theirs, *ours)
            expect_equal(source, copy)
            expect("code" in copy.answer("auth/authenticate", name="reader", password=""), "a login without password")
            copy.call("auth/user/changepw", name="reader", password="new")
            copy.log_in("reader", "new")
            expect(copy.get(b"/many/0001") == b"1", "the reader does not read")
            expect("permission denied" in copy.answer("kv/put", key=b"/many/0001")["message"], "the reader writes")


def between_cells() -> None:
    """Both cells have the default name, and so the same cluster ID."""
    with KeysCell(1) as one, KeysCell(1) as other, KeysCell(1) as third:
        for cell in (one, other, third):
            cell.start()
            cell.wait_open()
        one.api().put(b"key", b"value")
        said = one.conclave("etcd", "import", "--from", one.api().url, "--to", f"{other.api().url},{third.api().url}",
                            code=2)
        expect("servers of different clusters" in said, said)
        imported(one.api().url, other)
        expect(other.api().get(b"key") == b"value", "the key was not imported")


def mistakes() -> None:
    with both(1, "--max-request-bytes", "3000000") as (source, cell):
        with running_etcd(cell.directory, "--enable-grpc-gateway=false") as closed:
            log = cell.directory / f"etcd-{closed.port}.log"
            wait_for(lambda: re.search("serving .*insecure", log.read_text()), DEADLINE_S, "etcd serves")
            imported(closed.url, cell, says="--enable-grpc-gateway", code=2)
        source.put(b"key")
        copy = cell.api()
        said = cell.conclave("etcd", "import", "--from", copy.url, "--to", source.url, "--replace", code=2)
        expect("swapped" in said and source.get(b"key") == b"", said)
        imported(copy.url, cell, "--replace", says="the same cell", code=2)
        imported(cell.hosts(), cell, says="ZooKeeper", code=3)
        imported(closed.url, cell, says="refused", code=3)
        imported(f"{source.url},{copy.url}", cell, says="both etcd servers and Conclave servers", code=2)
        imported(source.url, cell, "--prefix", "/key", says="no key begins with", code=2)
        said = imported(source.url, cell, "--from-user", "root:secret", says="only a user name", code=2)
        expect("secret" not in said and copy.revision() == 1, said)
        imported(f"{closed.url},{HOST}:{source.port}", cell, says="skipping a server")
        expect_equal(source, copy)
        source.put(b"too large", bytes(2_000_000))
        imported(source.url, cell, "--replace", "--dry-run", says="key too large is too large", code=1)


def too_little_room() -> None:
    with KeysCell(1, settings={"conclave.memory.tree_bytes_max": 4 << 20}) as cell:
        with running_etcd(cell.directory) as source:
            cell.start()
            cell.wait_open()
            for number in range(5):
                source.put(b"/large/%d" % number, random.Random(number).randbytes(1 << 20))
                source.put(b"/compressible/%d" % number, bytes(1 << 20))
            imported(source.url, cell, "--dry-run", says="but the cell has room for", code=1)
            imported(source.url, cell, "--dry-run", "--prefix", "/large/1", says="would import 1 key")
            imported(source.url, cell, "--dry-run", "--prefix", "/compressible/", says="would import 5 keys")
            imported(source.url, cell, "--prefix", "/compressible/", says="5 keys")


def room_that_a_dry_run_asks_for() -> None:
    with KeysCell(1, settings={"conclave.memory.tree_bytes_max": 1 << 20}) as cell:
        with running_etcd(cell.directory) as source:
            cell.start()
            cell.wait_open()
            write_documents(source, range(3000))
            said = imported(source.url, cell, "--dry-run", says="but the cell has room for", code=1)
            needed, room = map(int, re.findall(r"need (\d+) bytes, but the cell has room for (\d+)", said)[0])
            cell.stop()
            cell.settings["conclave.memory.tree_bytes_max"] += needed - room
            cell.configure(cell.replicas[1])
            cell.start()
            cell.wait_open()
            imported(source.url, cell, "--dry-run", says="would import 3000 keys")
            imported(source.url, cell)


def short_leases() -> None:
    """Leases of 2 s live through an import of 6 s, in which the replica in use stands still."""
    with both(3) as (source, cell):
        source.put_many(MANY)
        done = threading.Event()

        def keep_alive() -> None:
            while not done.wait(0.2):
                for lease in range(1, 41):
                    source.attempt("lease/keepalive", ID=lease)

        def stall() -> None:
            os.kill(cell.replicas[first].pid, signal.SIGSTOP)
            time.sleep(6)
            os.kill(cell.replicas[first].pid, signal.SIGCONT)

        threading.Thread(target=keep_alive, daemon=True).start()
        for lease in range(1, 41):
            source.call("lease/grant", ID=lease, TTL=2)
            source.put(b"/leased/%d" % lease, lease=lease)
        first = cell.followers()[0]
        urls = ",".join(cell.api(number).url for number in (first, *set(cell.replicas) - {first}))
        with meanwhile(source, stall) as url:
            said = cell.conclave("etcd", "import", "--from", url, "--to", urls)
        expect("340 keys" in said and "40 leases" in said, said)
        wait_for(lambda: len(cell.api().keys()) == len(MANY), DEADLINE_S, "the leases end after the import")
        done.set()


def large() -> str:
    """Many small keys, and then values of which the page that has grown by then cannot hold enough."""
    with both(3) as (source, cell):
        source.put_many({b"/a/%06d" % number: bytes(100) for number in range(200_000)})
        for number in range(30):
            source.put(b"/b/%d" % number, bytes(1 << 20))
        began = time.monotonic()
        imported(source.url, cell, says="imported 200030 keys")
        return f"200,030 keys and 53 MB in {time.monotonic() - began:.1f} s"


if __name__ == "__main__":
    sys.exit(run_short_or_long([whole, changes, running_reader, secured, between_cells, mistakes, too_little_room,
                                room_that_a_dry_run_asks_for], [short_leases, large], __doc__))
