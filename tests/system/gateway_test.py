#!/usr/bin/python3
"""The gRPC gateway of a real cell of three, with the Python client: what another language sees of the lock service (CH-95).

    gateway_test.py [--only NAME]

The cases that wait for a session to expire share a second cell, which has short leases.
Prints the cases and `N passed, M failed`.
"""
import base64
import functools
import hashlib
import os
import pathlib
import queue
import signal
import socket
import ssl
import subprocess
import sys
import threading
import time

import grpc

from harness.cases import Failed, expect, options, run_cases
from harness.cell import HOST, ROOT, Cell, free_ports, wait_for
from harness.gateway import CLIENT_TIMEOUT_S, DEADLINE_S, GRACE_S, Gateway, Process
from harness.kazoo_clients import Kazoo
from harness.lock_commands import LEASE_S, SHORT_LEASES
from harness.python_client import PACKAGE, conclave
from harness.timing import STALL_S, expect_within, is_latency_run, stretched

# harness.python_client has built this package.
from conclave.lease import LocalLease
from conclave.v1 import lock_service_pb2 as pb
from conclave.v1 import lock_service_pb2_grpc as rpc

LONG_S = 600  # A timeout of this length does not expire in any case.


def refused(code, call, *args, **kwargs):
    try:
        result = call(*args, **kwargs)
    except conclave.CallError as e:
        expect(e.code == code, f"{code.name} expected, not {e}")
        return e
    raise Failed(f"{code.name} expected, not {result}")


def elector(gateway, path, name):
    return Process("/usr/bin/python3", "-u", ROOT / "examples/python/elect.py", gateway.target, path, name,
                   env=os.environ | {"PYTHONPATH": PACKAGE.name})


def files(cell, gateway):
    """CH-45, CH-47, CH-48: files, directories, compare and swap."""
    with conclave.Session(gateway.target) as session:
        with session.open("/files", directory=True, create=True) as directory, \
                session.open("a", parent=directory, write=True, exclusive_create=True, contents=b"one") as a:
            contents, stat = a.contents_and_stat()
            expect((contents, stat.length) == (b"one", 3), f"{contents} {stat}")
            stat = a.write(b"two", generation=stat.content_generation)
            refused(conclave.Code.GENERATION_MISMATCH, a.write, b"three", generation=stat.content_generation - 1)
            expect(a.contents() == b"two", "the swap that was refused")
            expect([name for name, _ in directory.children()] == ["a"], "children")
            refused(conclave.Code.NODE_EXISTS, session.open, "/files/a", exclusive_create=True)
            refused(conclave.Code.NO_NODE, session.open, "/files/b")
            refused(conclave.Code.NOT_EMPTY, session.open("/files", write=True).delete)
            refused(conclave.Code.WRONG_MODE, session.open("/files/a").write, b"")
            a.write(b"x" * (256 << 10))
            expect(a.stat().length == 256 << 10, "256 KiB")
            refused(conclave.Code.TOO_LARGE, a.write, b"x" * ((256 << 10) + 1))
            refused(conclave.Code.TOO_LARGE, a.write, b"x" * (3 << 20))  # gRPC does not take it in
            a.poison()
            refused(conclave.Code.POISONED, a.stat)
        with session.open("/files/e", ephemeral=True, create=True) as e:
            expect(e.stat().ephemeral, "ephemeral")
        with session.open("/files") as directory:
            wait_for(lambda: [name for name, _ in directory.children()] == ["a"], DEADLINE_S, "the end of an ephemeral file")


def long_lists(cell, gateway):
    """A directory whose listing is longer than gRPC's clients take unless they are told: 4 MiB."""
    zookeeper = Kazoo(cell.hosts())
    zookeeper.start()
    names = [f"{n:05d}-{'x' * 290}" for n in range(17_000)]
    zookeeper.create("/long")
    for first in range(0, len(names), 1000):
        transaction = zookeeper.transaction()
        for name in names[first:first + 1000]:
            transaction.create(f"/long/{name}")
        transaction.commit()
    zookeeper.stop()
    with conclave.Session(gateway.target) as session, session.open("/long") as directory:
        expect([name for name, _ in directory.children()] == names, "all of them, in order")


def rights(cell, gateway):
    """CH-26: users pass through at the beginning of a session."""
    digest = "jane:" + base64.b64encode(hashlib.sha1(b"jane:secret").digest()).decode()
    with conclave.Session(gateway.target) as anybody, conclave.Session(gateway.target, users=["jane:secret"]) as jane:
        anybody.open("/acl", directory=True, create=True).close()
        anybody.open("/acl/jane", create=True, contents=f"digest:{digest}\n".encode()).close()
        with anybody.open("/private", create=True, change_acl=True, contents=b"hers") as file:
            file.set_acl(read="jane", write="jane")
        expect(jane.open("/private").contents() == b"hers", "she may read")
        refused(conclave.Code.PERMISSION_DENIED, anybody.open, "/private")


def events(cell, gateway):
    """CH-40, CH-41."""
    seen = queue.Queue()
    with conclave.Session(gateway.target) as one, conclave.Session(gateway.target) as two:
        one.open("/events", directory=True, create=True, child_events=True, on_event=seen.put)
        with two.open("/events/f", write=True, create=True) as theirs, \
                one.open("/events/f", write=True, contents_events=True, conflict_events=True, on_event=seen.put) as mine:
            expect(seen.get(timeout=DEADLINE_S).kind == conclave.EventKind.CHILD_ADDED, "a child")
            theirs.write(b"new")
            kinds = {seen.get(timeout=DEADLINE_S).kind for _ in range(2)}
            expect(kinds == {conclave.EventKind.CONTENTS_CHANGED, conclave.EventKind.CHILD_CHANGED}, f"{kinds}")
            expect(mine.contents() == b"new", "an event comes after what it tells of")
            mine.acquire()
            refused(conclave.Code.LOCK_HELD, theirs.try_acquire)
            expect(seen.get(timeout=DEADLINE_S).kind == conclave.EventKind.LOCK_CONFLICT, "a conflict")
            theirs.delete()
            kinds = {seen.get(timeout=DEADLINE_S).kind for _ in range(2)}
            expect(kinds == {conclave.EventKind.HANDLE_INVALID, conclave.EventKind.CHILD_REMOVED}, f"{kinds}")
            refused(conclave.Code.HANDLE_INVALID, mine.stat)


def locks(cell, gateway):
    """CH-50, CH-98, TP-11: waiting, giving up, sequencers, several at once."""
    with conclave.Session(gateway.target) as one, conclave.Session(gateway.target) as two:
        with one.lock("/lock") as lock:
            expect(lock.held and one.check_sequencer(lock.sequencer) and two.check_sequencer(lock.sequencer), "held")
            first = lock.generation
            theirs = two.open("/lock", write=True)
            try:
                theirs.acquire(timeout_s=0.3)
                raise Failed("acquired although it is held")
            except TimeoutError:
                pass
            waiter = threading.Thread(target=theirs.acquire, daemon=True)
            waiter.start()
            waiter.join(0.2)
            expect(waiter.is_alive(), "it waits")
        waiter.join(DEADLINE_S)
        expect(not waiter.is_alive(), "its turn")
        expect(not one.check_sequencer(lock.sequencer) and not lock.held, "released")
        expect(two.check_sequencer(theirs.sequencer()), "the next one")
        refused(conclave.Code.LOCK_NOT_HELD, one.open("/lock", write=True).sequencer)
        theirs.release()
        with one.lock("/lock", timeout_s=DEADLINE_S) as again:
            expect(again.generation > first + 1, "every holder has a larger generation")
        several = ["/b", "/ls/local/a", "/a"]
        with one.locks(*several, shared=["/c", "/a"]) as mine:
            expect([text.split()[1::2] for text in mine.sequencers] == [["x", "/a"], ["x", "/b"], ["s", "/c"]], f"{mine.sequencers}")
            refused(conclave.Code.LOCK_HELD, two.open("/a", write=True).try_acquire)
            change = two.change  # A slow Close shows a release that nobody waits for.
            two.change = lambda method, *rest: time.sleep(0.2 * (method == "Close")) or change(method, *rest)
            try:
                two.locks("/0", "/b", timeout_s=0.3).__enter__()
                raise Failed("got one that is held")
            except TimeoutError:
                one.open("/0", write=True).try_acquire()  # nothing stays locked
        with two.locks(*reversed(several), timeout_s=DEADLINE_S) as theirs:
            expect(theirs.held and not mine.held, "the next one")


def election(cell, gateway):
    """CH-39, CH-53: one leads; killed, it loses the lock when its lease ends, and nobody gets it during the lock-delay."""
    with elector(gateway, "/leader", "one") as one:
        token = int(one.until("leader one").split("token=")[1].split()[0])
        with elector(gateway, "/leader", "two") as two, conclave.Session(gateway.target) as session:
            two.until("state safe")
            file = session.open("/leader", write=True)
            expect(file.contents() == b"one", "who leads")
            at = time.monotonic()
            one.process.kill()
            refused(conclave.Code.LOCK_HELD, file.try_acquire)
            line = two.until("leader two")
            took_s = time.monotonic() - at
            expect(int(line.split("token=")[1].split()[0]) > token, f"the larger token: {line}")
            # silence is borne that long, and the lock-delay is two seconds
            expect(took_s > CLIENT_TIMEOUT_S + 1.5, f"after {took_s:.1f} s")
            expect(file.contents() == b"two", "who leads now")
            two.process.terminate()
            two.until("done two")
            expect(two.process.wait(DEADLINE_S) == 0, "the end of the second")
            session.open("/leader", write=True).try_acquire()
            print(f"  the next leader after {took_s:.1f} s")


class RawSession:
    """The protocol by hand, for what the client does not do."""

    def __init__(self, gateway):
        self.channel = grpc.insecure_channel(gateway.target)
        self.stub = rpc.LockServiceStub(self.channel)
        self.requests = queue.Queue()
        self.stream = self.stub.Session(iter(self.requests.get, None))
        self.requests.put(pb.SessionRequest(begin=pb.Begin()))
        self.token = next(self.stream).begun.session

    def call(self, number=0, below=0):
        return pb.Call(session=self.token, number=number, answered_below=below)

    def close(self):
        self.requests.put(None)
        self.channel.close()


def once(cell, gateway):
    """RP-02 over the second hop: a call that is sent again is done once; limits are refused by name."""
    raw = RawSession(gateway)
    try:
        stub = raw.stub
        file = stub.Open(pb.OpenRequest(call=raw.call(1), name="/once", read=True, write=True,
                                        creation=pb.OpenRequest.IF_MISSING)).handle
        write = pb.SetContentsRequest(call=raw.call(2), handle=file, contents=b"1")
        stats = [stub.SetContents(write).stat for _ in range(3)]
        now = stub.GetStat(pb.GetStatRequest(call=raw.call(), handle=file)).stat
        expect(len({s.content_generation for s in [*stats, now]}) == 1, f"written once: {stats} {now}")

        def status(method, request):
            try:
                method(request)
            except grpc.RpcError as e:
                return e.code(), dict(e.trailing_metadata()).get("conclave-code")
            return None

        expect(status(stub.Delete, pb.DeleteRequest(call=raw.call(2), handle=file)) ==
               (grpc.StatusCode.INVALID_ARGUMENT, "BAD_NUMBER"), "a number of another call")
        stub.GetStat(pb.GetStatRequest(call=raw.call(0, 3), handle=file))
        expect(status(stub.SetContents, write) == (grpc.StatusCode.INVALID_ARGUMENT, "BAD_NUMBER"), "acknowledged")
        expect(status(stub.SetContents, pb.SetContentsRequest(call=raw.call(4), handle=file, contents=b"x" * (2 << 20)))[0] ==
               grpc.StatusCode.RESOURCE_EXHAUSTED, "a message that is too large")
        wrong = pb.Call(session=raw.token[:-1] + ("0" if raw.token[-1] != "0" else "1"))
        expect(status(stub.GetStat, pb.GetStatRequest(call=wrong, handle=file)) ==
               (grpc.StatusCode.UNAUTHENTICATED, "NO_SESSION"), "a wrong token")
        # Cancel takes back what was granted already.
        expect(stub.Acquire(pb.AcquireRequest(call=raw.call(4), handle=file)).generation > 0, "a lock")
        stub.Cancel(pb.CancelRequest(call=raw.call(), cancelled=4))
        expect(status(stub.GetSequencer, pb.GetSequencerRequest(call=raw.call(), handle=file)) ==
               (grpc.StatusCode.FAILED_PRECONDITION, "LOCK_NOT_HELD"), "cancelled")
        # A gRPC call that ends takes its place in the queue with it (CH-98).
        with conclave.Session(gateway.target) as session:
            with session.lock("/once"):
                acquire = pb.AcquireRequest(call=raw.call(5), handle=file)
                expect(status(lambda r: stub.Acquire(r, timeout=0.3), acquire)[0] == grpc.StatusCode.DEADLINE_EXCEEDED, "a wait")
            with session.lock("/once", timeout_s=DEADLINE_S):
                pass
        health = raw.channel.unary_unary("/grpc.health.v1.Health/Check")
        expect(health(b"") == b"\x08\x01", "the health service says SERVING")
    finally:
        raw.close()


def crowds(cell, gateway):
    """A program that waits for a thousand locks at once, as one does that campaigns for each of its parts, can still do
    everything else: nothing that waits takes up the room of another call."""
    waits = 1050
    with Gateway(cell, client_timeout_s=LONG_S) as own:  # these sessions send no KeepAlives
        holder, program = RawSession(own), RawSession(own)

        def campaign(session):
            """Handles on the files, and the acquisitions of their locks, which may wait."""
            opens = [session.stub.Open.future(pb.OpenRequest(call=session.call(n + 1), name=f"/crowd{n}", read=True, write=True,
                                                             creation=pb.OpenRequest.IF_MISSING)) for n in range(waits)]
            files = [open.result(DEADLINE_S).handle for open in opens]
            return files, [session.stub.Acquire.future(pb.AcquireRequest(call=session.call(waits + n + 1, waits + 1), handle=file))
                           for n, file in enumerate(files)]

        try:
            held, locks = campaign(holder)
            for lock in locks:
                lock.result(DEADLINE_S)
            files, turns = campaign(program)
            time.sleep(0.5)
            ended = [turn for turn in turns if turn.done()]
            expect(not ended, lambda: f"{len(ended)} of {waits} do not wait: {ended[0].exception()}")
            write = pb.SetContentsRequest(call=program.call(2 * waits + 1, waits + 1), handle=files[7], contents=b"meanwhile")
            expect(program.stub.SetContents(write, timeout=DEADLINE_S).stat.length == 9, "a write beside them")
            holder.stub.Release(pb.ReleaseRequest(call=holder.call(2 * waits + 1, 2 * waits + 1), handle=held[-1]))
            expect(turns[-1].result(DEADLINE_S).generation > 0, "the last one has its turn")
        finally:
            program.close()
            holder.close()


class Wire:
    """A TCP connection to the gateway that can be cut in the middle, and refused for a while."""

    def __init__(self, port):
        self.upstream = port
        self.pairs = []
        self.port = free_ports(1)[0]
        self.target = f"{HOST}:{self.port}"
        self.listen()

    def listen(self):
        self.listener = socket.create_server((HOST, self.port))
        threading.Thread(target=self._accept, args=(self.listener,), daemon=True).start()

    def refuse(self):
        self.listener.shutdown(socket.SHUT_RDWR)  # close() alone leaves it to a thread that waits in accept()
        self.listener.close()
        self.cut()

    def _accept(self, listener):
        try:
            while True:
                client, _ = listener.accept()
                server = socket.create_connection((HOST, self.upstream))
                self.pairs.append((client, server))
                for source, sink in ((client, server), (server, client)):
                    threading.Thread(target=self._pump, args=(source, sink), daemon=True).start()
        except OSError:
            pass  # the listener was closed

    @staticmethod
    def _pump(source, sink):
        try:
            while data := source.recv(65536):
                sink.sendall(data)
        except OSError:
            pass
        for end in (source, sink):
            try:
                end.shutdown(socket.SHUT_RDWR)
            except OSError:
                pass

    def cut(self):
        pairs, self.pairs = self.pairs, []
        for pair in pairs:
            for end in pair:
                try:
                    end.shutdown(socket.SHUT_RDWR)
                except OSError:
                    pass
        return len(pairs)


def cuts(cell, gateway):
    """RP-02 over the second hop, by the Python client: connections break in the middle of calls, and each is done once."""
    wire = Wire(gateway.port)
    watched = []
    with conclave.Session(wire.target, on_state=watched.append) as session:
        seen = []
        with session.lock("/cuts") as lock, \
                session.open("/cuts", write=True, contents_events=True, on_event=lambda e: seen.append(e.kind)) as file:
            cut, writes, stop = 0, 0, threading.Event()

            def cutter():
                nonlocal cut
                written = 0
                while not stop.wait(0.15):
                    if writes > written:  # The client has reconnected, however long that took.
                        cut += wire.cut()
                        written = writes

            thread = threading.Thread(target=cutter, daemon=True)
            thread.start()
            stat = file.stat()
            while cut < 10 or writes < 20:
                # Done twice it would find its own generation there.
                stat = file.write(b"%d" % writes, generation=stat.content_generation)
                writes += 1
            stop.set()
            thread.join()
            expect(file.contents() == b"%d" % (writes - 1), "the last one")
            expect(lock.held and session.check_sequencer(lock.sequencer), "session and lock outlive connections")
            wait_for(lambda: len(seen) >= writes, DEADLINE_S, lambda: f"{writes} events, not {len(seen)}")
            expect(len(seen) == writes, f"each event once: {len(seen)} of {writes}")
        expect(watched == [conclave.State.SAFE], f"{watched}")
    wire.listener.close()
    print(f"  {writes} writes over {cut} broken connections")


def refusals(cell, gateway):
    """CH-71: nobody listens at the gateway's address for a while, as while it is restarted behind a proxy. A client is
    back within a second of it, and calls that waited go on."""
    with Gateway(cell, client_timeout_s=LONG_S, grace_s=LONG_S) as own:
        wire = Wire(own.port)
        with conclave.Session(wire.target) as session, session.lock("/refusals") as lock:
            for away_s in (1.0, 6.5):
                wire.refuse()
                call = threading.Thread(target=lock.file.write, args=(b"%g" % away_s,), daemon=True)
                call.start()
                time.sleep(away_s)
                wire.listen()
                began = time.monotonic()
                call.join(DEADLINE_S)
                back_s = time.monotonic() - began
                expect(not call.is_alive(), "the call that waited does not continue")
                expect_within(back_s, 1, f"reconnecting after {away_s:g} s of refusals")
                wait_for(lambda: lock.held, DEADLINE_S, "the session is safe again")
                expect(lock.file.contents() == b"%g" % away_s, f"{session.state}")
                print(f"  back {back_s:.2f} s after {away_s:g} s of refusals")
        wire.refuse()
        try:
            conclave.Session(wire.target, timeout_s=stretched(0.3))
            raise Failed("a session without a gateway")
        except grpc.RpcError as e:
            expect(e.code() == grpc.StatusCode.UNAVAILABLE, f"{e.code()}")
        began = time.monotonic()
        threading.Timer(1.5, wire.listen).start()
        conclave.Session(wire.target, timeout_s=DEADLINE_S).close()
        back_s = time.monotonic() - began
        expect(back_s > 1.4, f"a gateway that came after 1.5 s was found after {back_s:.1f} s")
        expect_within(back_s, 2.5, "finding a gateway that came after 1.5 s")
        wire.refuse()


def program(cell, gateway):
    """The command line, and TLS on both sides."""
    binary = cell.binary.parent / "conclave-gateway"

    def run(*options):
        done = subprocess.run([binary, *map(str, options)], capture_output=True, text=True, timeout=DEADLINE_S,
                              env={k: v for k, v in os.environ.items() if k != "CONCLAVE_SERVERS"})
        return done.returncode, done.stderr

    for code, text, given in (
            (2, "did you mean --servers?", ("--sever", "a")),
            (2, "reached from other machines", ("--servers", "a", "--listen", "0.0.0.0:1")),
            (2, "must be given together", ("--servers", "a", "--tls-key", binary)),
            (2, "--listen", ("--servers", "a", "--listen", "nowhere")),
            (2, "without a port", ("--servers", "a", "--groups", "10.0.0.7:7400")),
            (2, "one address of this machine", ("--servers", "a", "--groups", "0.0.0.0")),
            (1, "cannot listen", ("--servers", "a", "--listen", gateway.target))):
        got, errors = run(*given)
        expect(got == code and text in errors, f"{given}: {got} {errors}")

    directory = pathlib.Path(PACKAGE.name)
    for name in ("server", "client"):
        certify(directory, name)
    server, client = (directory / "server.crt").read_bytes(), (directory / "client.crt").read_bytes()
    with Gateway(cell, "--tls-cert", directory / "server.crt", "--tls-key", directory / "server.key", "--tls-client-ca",
                 directory / "client.crt") as tls:
        good = grpc.ssl_channel_credentials(server, (directory / "client.key").read_bytes(), client)
        with conclave.Session(tls.target, credentials=good) as session:
            session.open("/").stat()
        for bad in (None, grpc.ssl_channel_credentials(server)):
            try:
                conclave.Session(tls.target, credentials=bad, timeout_s=0.5)
                raise Failed("a client without a certificate got in")
            except (grpc.RpcError, conclave.CallError):
                pass
        renews(tls, directory)


def renews(gateway, directory):
    """Each of the files is replaced in its turn, and counts for connections made from then on."""
    def shown(name):
        context = ssl.create_default_context(cafile=directory / "all.crt")
        context.load_cert_chain(directory / f"{name}.crt", directory / f"{name}.key")
        context.set_alpn_protocols(["h2"])
        host, port = gateway.target.split(":")
        with socket.create_connection((host, int(port)), timeout=DEADLINE_S) as plain:
            with context.wrap_socket(plain, server_hostname=host) as stream:
                stream.settimeout(DEADLINE_S)
                subject = str(stream.getpeercert()["subject"])
                try:  # in TLS 1.3 a refusal comes behind the handshake
                    return subject if stream.recv(1) else ""
                except OSError:
                    return ""

    for name in ("successor", "newcomer"):
        certify(directory, name)
    (directory / "all.crt").write_bytes(b"".join((directory / f"{name}.crt").read_bytes()
                                                 for name in ("server", "successor")))
    expect("server" in shown("client") and not shown("newcomer"), "the first files do not count")
    for kind in ("crt", "key"):  # between the two they do not fit together
        (directory / f"server.{kind}").write_bytes((directory / f"successor.{kind}").read_bytes())
        expect(("successor" if kind == "key" else "server") in shown("client"), f"after the new {kind}: {shown('client')}")
    both = [(directory / f"{name}.crt").read_bytes() for name in ("client", "newcomer")]
    (directory / "client.crt").write_bytes(b"".join(both))
    expect("successor" in shown("newcomer") and "successor" in shown("client"), "one of two authorities does not count")


def certify(directory, name):
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days",
                    "2", "-subj", f"/CN={name}", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout",
                    directory / f"{name}.key", "-out", directory / f"{name}.crt"], check=True, capture_output=True)


class Watched:
    """A session that notes its states."""

    def __init__(self, gateway):
        self.states = queue.Queue()
        self.session = conclave.Session(gateway.target, on_state=self.states.put)
        self.next(conclave.State.SAFE)

    def next(self, state, limit_s=DEADLINE_S):
        """On a busy machine the session may be in jeopardy and safe again before it reaches the state."""
        began = time.monotonic()
        try:
            while (got := self.states.get(timeout=DEADLINE_S)) != state:
                expect(got != conclave.State.EXPIRED and not is_latency_run(), f"{got} instead of {state}")
        except queue.Empty:
            raise Failed(f"no state {state} within {DEADLINE_S} s; it is {self.session.state}") from None
        expect_within(time.monotonic() - began, limit_s, f"reaching {state}")

    def forget(self):
        wait_for(lambda: self.session.safe, DEADLINE_S, "the session is safe")
        while not self.states.empty():
            self.states.get()


def survives(cell, gateway):
    """CH-72, CH-73 over two hops: a master that is killed, a gateway that stands still, a gateway that is killed."""
    with Gateway(cell) as own:
        watched = Watched(own)
        session = watched.session
        file = session.open("/survives", write=True, create=True)
        sequencer = file.acquire().sequencer
        master = cell.wait_serving()
        cell.kill(master)
        file.write(b"after the kill")
        expect(session.check_sequencer(sequencer), "the lock after a fail-over")
        cell.start(master)
        cell.wait_serving()
        watched.forget()  # an election may take longer than a lease

        own.process.send_signal(signal.SIGSTOP)
        began = time.monotonic()
        os.waitpid(own.process.pid, os.WUNTRACED)
        lease_end = time.monotonic() + LEASE_S
        while (now := time.monotonic()) and session.safe:
            expect(now < lease_end, "the client trusts its lease for longer than the cell keeps it")
            time.sleep(0.02)
        watched.next(conclave.State.JEOPARDY, 1)
        silent_s = time.monotonic() - began
        own.process.send_signal(signal.SIGCONT)
        watched.next(conclave.State.SAFE)
        expect(session.check_sequencer(sequencer), "it was not")
        print(f"  in jeopardy {silent_s:.1f} s after the gateway stopped")
        watched.forget()  # the gateway's own lease may have ended just then

        own.process.kill()
        watched.next(conclave.State.JEOPARDY, LEASE_S + 1)
        watched.next(conclave.State.EXPIRED, GRACE_S + 1)
        refused(conclave.Code.SESSION_EXPIRED, file.contents)
        session.close()
    with conclave.Session(gateway.target) as session, session.lock("/survives", timeout_s=DEADLINE_S) as lock:
        expect(lock.held and lock.generation > 0 and not session.check_sequencer(sequencer), "the next holder")


def stops(cell, gateway):
    """A gateway that is told to stop tells its clients, and releases no lock in order: they may still believe in it (CH-39)."""
    # With this grace period, the session expires only if the gateway says so.
    with Gateway(cell, grace_s=LONG_S) as own, conclave.Session(gateway.target) as session:
        theirs = session.open("/stops", write=True, create=True)

        def refusal():
            try:
                theirs.try_acquire()
                raise Failed("got without its lock-delay")
            except conclave.CallError as e:
                return e.code

        watched = Watched(own)
        file = watched.session.open("/stops", write=True, lock_delay_s=STALL_S)
        file.acquire()
        own.process.terminate()
        began = time.monotonic()
        watched.next(conclave.State.EXPIRED, 1)
        expect(refusal() == conclave.Code.LOCK_HELD, "held by the dead")
        wait_for(lambda: refusal() and own.process.poll() is not None, DEADLINE_S, "the gateway exits")
        expect_within(time.monotonic() - began, 5, "stopping the gateway")
        expect(own.process.returncode == 0, "its exit code")
        wait_for(lambda: refusal() == conclave.Code.LOCK_DELAYED, DEADLINE_S, "the end of its lease")
        theirs.acquire(timeout_s=DEADLINE_S)


class Words(conclave.GroupService):
    """Keeps the contents of all messages, in their order."""

    def __init__(self):
        self.words = []
        self.views = []

    def deliver(self, message):
        self.words.append(message.content)

    def on_view(self, view):
        self.views.append(view)

    def save(self):
        return b" ".join(self.words)

    def load(self, state):
        self.words = state.split()


class Failing(Words):
    def deliver(self, message):
        raise ValueError("not a word")


def groups(cell, gateway):
    """Process groups: clients of two gateways take part, one is lost, one listens."""
    one, two, three, ear = Words(), Words(), Words(), Words()
    with Gateway(cell) as own, conclave.Session(gateway.target) as session, conclave.Session(own.target) as other:
        first = session.group("words", one, member="one")
        first.multicast(b"a")
        second = other.group("/groups/words", two, member="two", timeout_s=DEADLINE_S)
        listener = session.group("words", ear, member="ear", listens=True, timeout_s=DEADLINE_S)
        for number in range(100):
            second.send(b"%d" % number, conclave.GroupOrder(number % 2))
        second.multicast(b"b")
        first.barrier(DEADLINE_S)
        expect(len(one.words) == 102 and one.words == two.words, f"{one.words} and {two.words}")
        expect([member.name for member in one.views[-1].members] == ["one", "two"], f"{one.views[-1]}")
        wait_for(lambda: ear.words == one.words, DEADLINE_S, "what the others have")
        refused(conclave.Code.BAD_ARGUMENT, listener.multicast, b"x")
        refused(conclave.Code.BAD_ARGUMENT, session.group, "a/b/c", Words())

        # A member that may not write the next view waits until it may.
        with session.open("/groups/words", change_acl=True) as file:
            file.set_acl(write="nobody")
            own.process.kill()
            try:
                first.multicast(b"waits", timeout_s=1)
                raise Failed("there was no next view to deliver it in")
            except TimeoutError:
                file.set_acl()
        wait_for(lambda: len(one.views[-1].members) == 1, DEADLINE_S, "a view without the lost gateway")
        first.multicast(b"c", timeout_s=DEADLINE_S)
        third = session.group("words", three, timeout_s=DEADLINE_S)
        expect(three.words == one.words and three.words[-1] == b"c", f"{three.words}")
        first.leave()
        third.multicast(b"d", timeout_s=DEADLINE_S)
        refused(conclave.Code.CANCELLED, first.send, b"late")
        refused(conclave.Code.BAD_ARGUMENT, third.multicast, bytes(1 << 20))
        third.multicast(b"e", timeout_s=DEADLINE_S)  # it still takes part
        session.close()
        refused(conclave.Code.CANCELLED, third.multicast, b"f")

        # The last member left with its session, so the next one need not wait for it.
        with conclave.Session(gateway.target) as session:
            session.group("words", Words(), timeout_s=DEADLINE_S)
            failing = session.group("failing", Failing(), timeout_s=DEADLINE_S)
            why = refused(conclave.Code.CANCELLED, failing.multicast, b"g")
            expect("ValueError: not a word" in why.message, why.message)


MEMBER = """
import sys, threading, conclave
class Nothing(conclave.GroupService):
    def deliver(self, message): pass
    def save(self): return b""
    def load(self, state): pass
group = conclave.Session(sys.argv[1]).group("alone", Nothing())
print("takes part", flush=True)
threading.Event().wait()
"""


def lost_member(cell, gateway):
    """The gateway leaves a group for a client that was killed: the next one need not wait for it."""
    with Process("/usr/bin/python3", "-c", MEMBER, gateway.target, env=os.environ | {"PYTHONPATH": PACKAGE.name}) as member:
        member.until("takes part")
        member.process.kill()
    with conclave.Session(gateway.target) as session:
        session.group("alone", Words(), timeout_s=DEADLINE_S).multicast(b"a", timeout_s=DEADLINE_S)


def groups_without_cell(cell, gateway):
    """Members behind a gateway continue when the cell is away until their sessions have expired. A gateway that is told
    to stop leaves the group for them."""
    with Gateway(cell, grace_s=0.5) as own:
        watched = [Watched(own), Watched(own)]
        members = [it.session.group("lasting", Words(), timeout_s=DEADLINE_S) for it in watched]
        replicas = [replica.pid for replica in cell.replicas.values()]
        try:
            for pid in replicas:
                os.kill(pid, signal.SIGSTOP)
            wait_for(lambda: all(it.session.state == conclave.State.EXPIRED for it in watched), DEADLINE_S, "the expiry")
            while "session dropped" not in own.until(""):
                pass
            for member in members:
                member.multicast(b"a", timeout_s=DEADLINE_S)
        finally:
            for pid in replicas:
                os.kill(pid, signal.SIGCONT)
        cell.wait_serving()
        with conclave.Session(gateway.target) as session:
            newcomer = Words()
            session.group("lasting", newcomer, timeout_s=DEADLINE_S).leave()
            expect(newcomer.words == [b"a", b"a"], f"{newcomer.words}")
            own.process.terminate()
            expect(own.process.wait(DEADLINE_S) == 0, "its exit code")
            session.group("lasting", Words(), timeout_s=DEADLINE_S)


class Large(Words):
    """Has a state of which a gateway would not keep as much in messages."""

    SIZE = 260 << 20

    def save(self):
        return bytes(self.SIZE)

    def load(self, state):
        self.words = [len(state)]


def large_state(cell, gateway):
    """A process group whose state is larger than what a client may lag behind."""
    with conclave.Session(gateway.target) as session:
        session.group("large", Large(), timeout_s=DEADLINE_S)
        second = Large()
        session.group("large", second, timeout_s=4 * DEADLINE_S)
        expect(second.words == [Large.SIZE], f"{second.words}")


def leases(cell, gateway):
    """CH-70, CH-71: the client's own view of its lease, by itself."""
    lease = LocalLease()
    first = lease.asked(100.0)
    second = lease.asked(101.0)
    expect(not lease.runs(100.0), "nothing is granted yet")
    expect(lease.granted(second, 10.0) and abs(lease.end_s - 110.9) < 1e-9, f"from the sending, less 1 %: {lease.end_s}")
    expect(not lease.granted(first, 50.0) and not lease.granted(7, 50.0), "an older answer, an invented one")
    third = lease.asked(102.0)
    expect(lease.granted(third, 1.0) and abs(lease.end_s - 110.9) < 1e-9, "the end only moves later")
    lease.asked(103.0)
    lease.stream_lost()
    expect(not lease.granted(4, 50.0), "an answer of a stream that was lost")
    expect(lease.runs(110.8) and not lease.runs(110.9), "its end")


CASES = {case.__name__: case for case in
         (leases, files, long_lists, rights, events, locks, once, crowds, cuts, refusals, program, election, groups,
          lost_member, groups_without_cell, large_state, survives, stops)}
EXPIRING = (election, groups, lost_member, groups_without_cell, survives, stops)


def main():
    arguments = options(CASES, __doc__).parse_args()
    with Cell(settings={"conclave.chubby.unopened_grace_ms": 3000}) as cell, Cell(settings=SHORT_LEASES) as short_cell:
        short_cell.start()
        cell.begin()
        short_cell.wait_serving()
        with Gateway(cell, client_timeout_s=LONG_S, grace_s=LONG_S) as gateway, Gateway(short_cell) as short_gateway:
            cases = {name: functools.partial(case, *((short_cell, short_gateway) if case in EXPIRING else (cell, gateway)))
                     for name, case in CASES.items()}
            return run_cases(cases, arguments.only, lambda: cell.evidence() + short_cell.evidence())


if __name__ == "__main__":
    sys.exit(main())
