"""Cases for the way to the master: followers, proxies, one-way links, and the settings in the environment."""
import contextlib
import socket
import threading

from conformance.stage import SHORT_S, case, play, start_the_rest
from harness.cases import expect
from harness.cell import HOST
from harness.drivers import DIRECT, KINDS
from harness.lock_cell import LockCell
from harness.lock_commands import Commands
from harness.lock_relay import LockRelay, hang_up, pb
from harness.proxy_process import Proxy

ADVERTISED = "127.0.0.2"  # The replicas do not listen here.
SOURCE = "127.0.0.3"


class Tunnel(contextlib.AbstractContextManager):
    """Passes bytes to one address from SOURCE, and counts its connections. While it is deaf, it drops all answers."""

    def __init__(self, target, listen=(HOST, 0)):
        self.opened, self.closed, self.is_deaf = 0, 0, False
        host, port = target.split(":")
        self._target = host, int(port)
        self._listener, self._accepted, self._hung = socket.create_server(listen), [], set()
        self.address = f"{listen[0]}:{self._listener.getsockname()[1]}"
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                near, _ = self._listener.accept()
                self._accepted.append(near)
                self.opened += 1
                threading.Thread(target=self._serve, args=(near,), daemon=True).start()

    def _serve(self, near):
        with contextlib.suppress(OSError), near, socket.create_connection(self._target, None, (SOURCE, 0)) as far:
            threading.Thread(target=self._carry, args=(near, far, False), daemon=True).start()
            self._carry(far, near, True)
        self.closed += 1

    def _carry(self, source, target, is_answer):
        with contextlib.suppress(OSError):
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(65536):
                if not (is_answer and self.is_deaf) and self._hung.isdisjoint((source, target)):
                    target.sendall(data)
        if not is_answer or target not in self._hung:
            hang_up(source, target)

    def hang_after(self, message):
        """The newest connection gets this message as its last one. Later connections work."""
        self._hung.add(connection := self._accepted[-1])
        frame = message.SerializeToString()
        connection.sendall(len(frame).to_bytes(4, "big") + frame)

    def close(self):
        hang_up(self._listener, *self._accepted)
        self._listener.close()

    def __exit__(self, *_):
        self.close()


class HiddenCell(LockCell):
    """Its members advertise addresses that never answer, as behind NAT."""

    def default_settings(self):
        members = {f"conclave.chubby.server.{n}": f"{ADVERTISED}:{it.chubby_port}" for n, it in self.replicas.items()}
        return super().default_settings() | members | {"conclave.chubby.address": HOST}


def add_user(cell, user, password):
    code, _, errors = Commands(cell).run("user", "add", user, "--file", cell.directory / "users", text=password)
    expect(code == 0, errors)


def only_a_follower(_, steps):
    """The cell takes connections with and without TLS, and each client may change only the file of its identity."""
    def scene(stage, path):
        tunnel = stage.enter_context(Tunnel(cell.chubby_hosts(follower)))
        clients = {"address": stage.client(tunnel.address),
                   "user": stage.client(cell.chubby_hosts(follower), security=[*cell_files["web"], "alice", "secret"]),
                   "subject": stage.client(cell.chubby_hosts(follower), security=[*cell_files["db"], "", ""])}
        sequencers = {name: client("lock", f"{path}-{name}", "x")[1:] for name, client in clients.items()}
        for is_after_failover in False, True:
            if is_after_failover:
                stage.once(lambda: cell.kill(cell.master()))
            for name, client in clients.items():
                for owner in clients:
                    client("write", f"/{owner}", "text", fails="ok" if owner == name else "permission_denied")
                client("check", *sequencers[name], gives=1)
                client("held", f"{path}-{name}", gives=1)

    with contextlib.ExitStack() as stack:
        cell = stack.enter_context(HiddenCell("both"))
        for replica in cell.replicas.values():
            stack.enter_context(socket.create_server((ADVERTISED, replica.chubby_port)))
        add_user(cell, "alice", "secret")
        cell_files = {name: cell.sign(name) for name in ("web", "db")}
        cell.begin()
        commands, follower = Commands(cell), cell.followers()[0]
        commands.environment["CONCLAVE_SERVERS"] = cell.chubby_hosts(cell.master())
        for owner, principal in {"address": f"ip:{SOURCE}", "user": "sasl:alice", "subject": "x509:CN=db"}.items():
            commands.good("put", "-p", f"/acl/{owner}", principal)
            commands.good("put", f"/{owner}", "")
            commands.run("acl", f"/{owner}", "set", "--write", owner)  # It warns that anyone can edit /acl.
        play(scene, KINDS, cell, steps)


def unreachable_master(_, steps):
    """The clients know the members' own addresses, and then only that of one follower remains reachable."""
    def scene(stage, path):
        everybody = ",".join(tunnel.address for tunnel in tunnels.values())
        holders = {f"{path}-one": stage.client(tunnels[follower].address), f"{path}-all": stage.client(everybody)}
        sequencers = {name: holder("lock", name, "x")[1:] for name, holder in holders.items()}
        stage.once(lambda: [tunnel.close() for number, tunnel in tunnels.items() if number != follower])
        newcomer = stage.client(everybody)
        for name, holder in holders.items():
            holder("check", *sequencers[name], gives=1)
            holder("held", name, gives=1)
            newcomer("try", name, "x", fails="lock_held")

    with contextlib.ExitStack() as stack:
        cell = stack.enter_context(HiddenCell("both"))
        tunnels = {number: stack.enter_context(Tunnel(cell.chubby_hosts(number), (ADVERTISED, replica.chubby_port)))
                   for number, replica in cell.replicas.items()}
        cell.begin()
        follower = cell.followers()[0]
        play(scene, KINDS, cell, steps)


@case()
def proxy_keeps_its_connections(stage, path):
    cell = stage.cell
    proxy = stage.enter_context(Proxy(cell))
    proxy.wait_until_logged()
    tunnel = stage.enter_context(Tunnel(proxy.address))
    client, rival = stage.client(tunnel.address), stage.rival()
    _, *sequencer = client("lock", path, "x")
    before = tunnel.opened, tunnel.opened - 1
    for end in cell.kill, cell.stop:
        stage.once(lambda: end(cell.master()))
        client("write", f"{path}-file", "text")
        rival("check", *sequencer, gives=1)
        client("held", path, gives=1)
        stage.once(lambda: start_the_rest(cell))
    expect((tunnel.opened, tunnel.closed) == before, f"{stage.kind} has not kept its connection to the proxy")
    if stage.kind in DIRECT:
        client("guarded", path, f"{path}-file", "guarded")
        client("unlock", path)
        client("fenced", *sequencer, f"{path}-file", "late", fails="lock_not_held")


@case()
def proxy_that_hangs_in_a_failover(stage, path):
    """A proxy asks for a new handshake and never answers it. The holder must leave it in time."""
    relay = stage.enter_context(LockRelay(stage.cell))
    tunnel = stage.enter_context(Tunnel(relay.address))
    client = stage.client(tunnel.address, 3 * SHORT_S)
    _, *sequencer = client("lock", path, "x")
    tunnel.hang_after(pb.ServerMessage(again=pb.Again()))
    client("check", *sequencer, gives=1)
    client("held", path, gives=1)


@case(DIRECT)
def deaf_holder(stage, path):
    """The holder's messages still arrive, also those of new connections, but they must not keep its session alive."""
    relay = stage.enter_context(LockRelay(stage.cell))
    tunnel = stage.enter_context(Tunnel(relay.address))
    client, rival = stage.client(tunnel.address, SHORT_S), stage.rival()
    client("lock", path, "x")
    tunnel.is_deaf = True
    rival("timeout", 40_000)  # This is less than the holder's grace period.
    rival("lock", path, "x")
    client("held", path, gives=0)


@case(DIRECT)
def servers_from_the_environment(stage, path):
    cell = stage.cell
    for servers in f" {cell.chubby_hosts()}, ", cell.hosts():
        stage.client("-", variables={"CONCLAVE_SERVERS": servers})("write", path, "text")
    for servers in f"a={cell.chubby_hosts(1)};b={cell.chubby_hosts(2)}", str(cell.replicas[1].chubby_port):
        stage.client("-", variables={"CONCLAVE_SERVERS": servers}, fails="bad_argument")


def changed_password(_, steps):
    """TLS and the password come from the environment. One standby gets the new password, and the other does not."""
    def scene(stage, path):
        def standby(name):
            (file := cell.directory / f"{stage.kind}-{name}").touch(0o600)
            file.write_text("old\n")
            client = stage.client(security=["", "", "", stage.kind, ""],
                                  variables=variables | {"CONCLAVE_PASSWORD_FILE": str(file)})
            client.send("lock", path, "x")
            return client, file

        def change():
            cell.stop()
            for kind in DIRECT:
                add_user(cell, kind, "new")
            cell.begin()

        stage.commands.environment |= variables
        stage.client(variables=variables | {"CONCLAVE_TLS_CA": f"{cell.directory}/missing"}, fails="bad_argument")
        holder = stage.client(variables=variables)
        holder("lock", path, "x")
        (informed, file), (uninformed, _) = standby("informed"), standby("uninformed")
        stage.await_line(1, 2)
        file.write_text("new\n")
        stage.once(change)
        uninformed.result("session_expired")
        holder("unlock", path)
        informed.result()

    with LockCell("only") as cell:
        for kind in DIRECT:
            add_user(cell, kind, "old")
        variables = dict(zip(("CONCLAVE_TLS_CA", "CONCLAVE_TLS_CERT", "CONCLAVE_TLS_KEY"), cell.sign("client")))
        cell.begin()
        play(scene, DIRECT, cell, steps)


OWN_CELLS = {"only_a_follower": only_a_follower, "unreachable_master": unreachable_master,
             "changed_password": changed_password}
