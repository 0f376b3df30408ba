#!/usr/bin/python3
"""Large contents and roll-outs with real processes: a cell, seeds, followers, agents of the registry, aria2c and
Transmission. All run in a network namespace of their own, which has no way out.

    swarm_test.py [--only NAME]

Prints the cases and `N passed, M failed`.
"""
import base64
import contextlib
import functools
import hashlib
import http.server
import json
import os
import pathlib
import random
import signal
import socket
import subprocess
import sys
import tempfile
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

from harness.agent import Agent
from harness.cases import expect, options, run_cases
from harness.cell import HOST, Cell, conclave_binary, free_ports, wait_for
from harness.timing import STALL_S

ADDRESS = "10.77.0.1"  # Transmission ignores peers on loopback
INSIDE = "SWARM_TEST_HAS_ITS_NETWORK"
DEADLINE_S = 60
MIB = 1 << 20
PATIENCE = ("--patience", f"{STALL_S}s")  # The followers must report within this time, and the roll-out then fails.


class Process:
    def __init__(self, *command: object) -> None:
        self.log = tempfile.NamedTemporaryFile()
        self.process = subprocess.Popen(list(map(str, command)), stdin=subprocess.DEVNULL, stdout=self.log,
                                        stderr=self.log)

    def said(self) -> str:
        return pathlib.Path(self.log.name).read_text(errors="replace")

    def says(self, text: str, times: int = 1) -> None:
        wait_for(lambda: self.said().count(text) >= times, DEADLINE_S, lambda: f"{text!r} in\n{self.said()}")

    def ends(self, code: int | None, text: str = "") -> str:
        wait_for(lambda: self.process.poll() is not None, DEADLINE_S, lambda: f"the end of\n{self.said()}")
        expect(code in (None, self.process.returncode) and text in self.said(),
               f"{self.process.args!r} has ended with {self.process.returncode}, not {code} {text!r}:\n{self.said()}")
        return self.said()

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()


class Site:
    """What one case works with: a local directory, one in the cell, and processes that end with the case."""

    def __init__(self, name: str, directory: pathlib.Path, stack: contextlib.ExitStack) -> None:
        self.releases = f"/releases/{name}"
        self.directory = directory
        self.stack = stack

    def start(self, *command: object) -> Process:
        process = Process(*command)
        self.stack.callback(process.kill)
        return process

    def conclave(self, *words: object) -> Process:
        return self.start(conclave_binary(), *words)

    def swarm(self, *words: object) -> Process:
        return self.start(f"{conclave_binary()}-swarm", *words)

    def file(self, name: str, size: int, head: bytes = b"") -> pathlib.Path:
        path = self.directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(head + random.Random(name).randbytes(size))
        return path

    def seed(self, *more: object, address: str = ADDRESS) -> Process:
        seed = self.swarm("seed", self.releases, "--into", self.directory / "seed", "--listen", address,
                          "--tracker-port", 0, *more)
        seed.says("registered")
        return seed

    def put(self, path: pathlib.Path, version: str, *more: object) -> Process:
        return self.swarm("put", path, f"{self.releases}/{version}", "--listen", ADDRESS, *more)

    def get(self, version: str, path: pathlib.Path, *more: object) -> Process:
        return self.swarm("get", f"{self.releases}/{version}", path, "--listen", ADDRESS, *more)

    def follow(self, name: str, *more: object) -> Process:
        return self.swarm("follow", self.releases, "--into", self.directory / name, "--name", name, "--listen", ADDRESS,
                          *more)

    def rollout(self, *words: object) -> Process:
        return self.conclave("rollout", self.releases, *words)

    def uses(self, name: str, path: pathlib.Path) -> bool:
        link = self.directory / name / "current"
        return link.exists() and link.read_bytes() == path.read_bytes()


@contextlib.contextmanager
def started_cell() -> Iterator[Cell]:
    with Cell(replicas=1) as cell:
        cell.start()
        wait_for(lambda: cell.mode(1), DEADLINE_S, cell.describe)
        yield cell


def servers_of(cell: Cell) -> str:
    return f"{HOST}:{cell.replicas[1].chubby_port}"


def tree(top: pathlib.Path) -> dict[str, tuple[bytes, bool]]:
    return {str(path.relative_to(top)): (path.read_bytes(), os.access(path, os.X_OK))
            for path in top.rglob("*") if path.is_file()}


def case_put_and_get(site: Site) -> None:
    """A directory arrives as it was; what could not arrive so, or would replace something, is refused."""
    top = site.file("app/bin/run it", MIB + 1).parents[1]
    (top / "bin/run it").chmod(0o755)
    site.file("app/\u00e9t\u00e9/100% & more", 70_000)
    site.file("app/nothing/empty", 0)
    site.put(top, "1").ends(1, "has no seed")
    seed = site.seed()
    site.put(top, "1").ends(0, "every seed has 1")
    site.get("1", site.directory / "copy").ends(0)
    expect(tree(site.directory / "copy") == tree(top), f"it has {sorted(tree(site.directory / 'copy'))}")
    expect(not list(site.directory.glob(".*")), "get has left something behind")

    site.get("1", site.directory).ends(1, "not be overwritten")
    site.get("2", site.directory / "other").ends(1, "no such node")
    site.put(site.file("other", 10), "1").ends(1, "with different content")
    site.put(top, "current").ends(2, "reserved")
    site.put(top, "2", "--upload-limit", "10M").ends(2, "unit")
    (top / "link").symlink_to("bin")
    site.put(top, "2").ends(2, "cannot publish links")
    site.conclave("rm", f"{site.releases}/1").ends(0)
    seed.says("removed")
    seed.process.terminate()
    seed.ends(0)
    expect(not site.conclave("ls", f"{site.releases}/seeds").ends(0), "the seed is still listed")


def case_other_clients(site: Site) -> None:
    """BT-01, BT-02, BT-03: aria2c and Transmission fetch from a seed, with the node as their .torrent file."""
    site.seed()
    files = {client: site.file(f"for-{client}", 3 * MIB + 5) for client in ("aria2c", "transmission")}
    for client, put in {client: site.put(path, client) for client, path in files.items()}.items():
        put.ends(0)
        (site.directory / f"{client}.torrent").write_bytes(
            subprocess.check_output([conclave_binary(), "cat", f"{site.releases}/{client}"]))
    settings = site.directory / "settings"
    settings.mkdir()
    off = {f"{name}-enabled": False for name in ("dht", "lpd", "pex", "port-forwarding", "utp")}
    (settings / "settings.json").write_text(json.dumps({**off, "bind-address-ipv4": "10.77.0.2"}))
    site.start("transmission-cli", "--config-dir", settings, "--no-portmap", "--download-dir", site.directory / "got",
               site.directory / "transmission.torrent")
    site.start("aria2c", "--no-conf", "--enable-dht=false", "--bt-enable-lpd=false", "--seed-time=0",
               f"--dir={site.directory}/got", site.directory / "aria2c.torrent").ends(0)
    for path in files.values():
        got = site.directory / "got" / path.name
        wait_for(lambda: got.exists() and got.read_bytes() == path.read_bytes(), DEADLINE_S, f"{got} is complete")


@contextlib.contextmanager
def web_server(files: dict[str, bytes]) -> Iterator[str]:
    class Ranges(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_GET(self) -> None:
            first, last = map(int, self.headers["Range"].removeprefix("bytes=").split("-"))
            self.send_response(206)
            self.send_header("Content-Range", f"bytes {first}-{last}/{len(files[self.path])}")
            self.send_header("Content-Length", str(last + 1 - first))
            self.end_headers()
            self.wfile.write(files[self.path][first:last + 1])

        def handle(self) -> None:
            with contextlib.suppress(ConnectionError):
                super().handle()

        def log_message(self, *_: object) -> None:
            pass

    with http.server.ThreadingHTTPServer((ADDRESS, 0), Ranges) as server:
        threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        yield f"http://{ADDRESS}:{server.server_port}"
        server.shutdown()


def case_wrong_bytes(site: Site) -> None:
    """R1: a web server is source enough, and one wrong byte from it keeps the content out of use."""
    path = site.file("model", MIB)
    right = path.read_bytes()
    with web_server({"/right": right, "/wrong": right[:-1] + bytes([right[-1] ^ 1])}) as url:
        site.put(path, "1", "--url", f"{url}/wrong").ends(0)
        site.rollout("1").ends(0)
        follower = site.follow("a")
        site.get("1", site.directory / "got", "--patience", "2s").ends(1, "no progress")
        expect(not (site.directory / "got").exists() and "switched" not in follower.said(), "wrong bytes are in use")
        site.put(path, "1", "--url", f"{url}/right").ends(0)
        follower.says("switched")
        expect(site.uses("a", path), "it has other bytes")


def case_killed_follower(site: Site) -> None:
    """R2: the old content stays whole until the new one is, and a command that has not succeeded is run again."""
    site.seed()
    old, new = site.file("old", 1000), site.file("new", 2 * MIB)
    for put in (site.put(old, "1"), site.put(new, "2")):
        put.ends(0)
    site.rollout("1").ends(0)
    follower = site.follow("a", "--keep", 0, "--download-limit", "20kB")
    follower.says("switched")
    site.follow("a").ends(1, "in use by another process")
    site.conclave("put", f"{site.releases}/current", "2 all").ends(0)
    follower.says("expected `VERSION`")
    site.conclave("put", f"{site.releases}/current", "2\r\n").ends(0)
    follower.says("fetching 2")
    wait_for(lambda: len(list(site.directory.glob("a/contents/*"))) == 2, DEADLINE_S, follower.said)
    follower.kill()
    expect(site.uses("a", old), "the old content is gone")

    contents = site.directory / "a/contents"
    part = next(folder for folder in contents.iterdir() if not (folder / "old").exists()) / "new"
    part.write_bytes(b"damaged" + new.read_bytes()[7:] + b"appended")
    follower = site.follow("a", "--keep", 0, "--", "false")
    follower.says("failed with exit code 1")
    follower.kill()
    expect(site.uses("a", new), "the new content has other bytes")
    script = 'cmp "$CONCLAVE_CONTENT" "$0" && echo "is $CONCLAVE_RELEASE"'
    follower = site.follow("a", "--keep", 0, "--", "sh", "-c", script, new)
    follower.says("has succeeded")
    wait_for(lambda: "is 2\n" in follower.said() and len(list(contents.iterdir())) == 1, DEADLINE_S, follower.said)
    follower.process.terminate()
    follower.ends(0)


def case_hanging_command(site: Site) -> None:
    """A command that hangs does not hold up the next switch."""
    site.seed()
    for put in [site.put(site.file(version, 1000), version) for version in ("bad", "good")]:
        put.ends(0)
    follower = site.follow("a", "--", "sh", "-c", '[ "$CONCLAVE_RELEASE" = good ] || { echo hangs; exec sleep 999; }')
    for version, then in (("bad", "hangs"), ("good", "has succeeded for good")):
        site.conclave("put", f"{site.releases}/current", version).ends(0)
        follower.says(then)


def case_lost_cell(site: Site) -> None:
    """A cell that comes back without its data costs no content, and seed and follower go on with it."""
    with started_cell() as cell:
        servers = ["--servers", servers_of(cell)]
        seed, follower = site.seed(*servers), site.follow("a", "--keep", 0, *servers)
        old, new = site.file("old", 1000), site.file("new", 1000)
        site.put(old, "1", *servers).ends(0)
        site.rollout("1", *servers).ends(0)
        follower.says("switched")
        cell.kill()
        for path in cell.replicas[1].data_dir.iterdir():
            if path.name != "myid":
                subprocess.run(["rm", "-r", path], check=True)
        cell.start()
        seed.says("registered", times=2)
        expect(site.uses("a", old), "the follower has lost its content")
        site.put(new, "2", *servers).ends(0)
        site.rollout("2", *servers).ends(0)
        follower.says("switched", times=2)
        expect(list(site.directory.glob("seed/contents/*/old")), f"the seed has deleted a content: {seed.said()}")


def case_rollout(site: Site) -> str:
    """R3, R4: a good version reaches all machines in stages; a bad one makes the first ones ill, and is taken back."""
    names = ["web-1", "web-2", "web-3", "web-4"]
    site.seed()
    versions = {version: site.file(version, MIB, head) for version, head in
                (("4710", b"good\n"), ("4711", b"good\n"), ("4712", b"bad\n"))}
    for put in [site.put(path, version) for version, path in versions.items()]:
        put.ends(0)
    site.rollout("4710").ends(0)
    agents: list[Agent] = []
    followers = {}
    for name in names:  # the service is the file `loaded`
        loaded = site.directory / f"{name}.loaded"
        followers[name] = site.follow(name, "--", "sh", "-c", 'head -n 1 "$CONCLAVE_CONTENT" >"$0"', loaded)
        services = site.directory / f"{name}.toml"
        services.write_text(f'[[service]]\nname = "web"\n'
                            f'check = [{{ command = ["grep", "-q", "good", "{loaded}"], every_ms = 100 }}]\n')
        agents.append(Agent(name, "--services", services, join=agents[0] if agents else None))
        site.stack.callback(agents[-1].stop, signal.SIGKILL)

    def all_well_with(version: str) -> None:
        wait_for(lambda: all(site.uses(name, versions[version]) for name in names)
                 and list(agents[0].services().values()) == [True] * len(names), DEADLINE_S,
                 lambda: f"all well with {version}: {agents[0].services()}")

    all_well_with("4710")
    watched = ["--agent", f"{HOST}:{agents[0].http_port}", "--service", "web"]
    site.rollout("4711").ends(2, "--service")
    site.rollout("4711", *watched[:-1], "wbe").ends(1, "no machine with the service")
    site.rollout("4711", "--agent", f"{HOST}:{free_ports(1)[0]}", *watched[2:]).ends(3, "the agent at")
    site.rollout("4713", *watched).ends(1, "no such node")
    site.rollout("4711", *watched, "--stages", "0,50,100", "--hold", "200ms").ends(0, "of all machines that report")
    all_well_with("4711")
    site.rollout("4712", *watched, "--stages", "0", "--hold", "100ms").ends(0, "stays at 0 %")
    for follower in followers.values():
        expect("4712 is complete" in follower.said() and "to 4712" not in follower.said(), follower.said())
    site.rollout("4710", *watched).ends(1, "is still at 0 %")

    waiting = site.rollout("4712", *watched, "--hold", "1h")
    waiting.says("resuming")
    site.rollout("4712", *watched).ends(1, "another roll-out is running")
    site.rollout("--back").ends(0, "4711 for all")
    waiting.ends(1, "another program has changed")

    said = site.rollout("4712", *watched, "--stages", "50,100", "--hold", "50s", *PATIENCE).ends(1)
    all_well_with("4711")
    tried = [name for name, follower in followers.items() if "to 4712" in follower.said()]
    expect("gone back to 4711" in said and 0 < len(tried) < len(names) and f"50 %, {len(tried)} of 4" in said,
           f"{tried} have switched:\n{said}")
    return said.splitlines()[-1].split("  ")[1]


def released(site: Site, name: str, *options: object) -> tuple[Process, pathlib.Path, pathlib.Path]:
    """Publishes versions 1 and 2. Returns a follower that uses version 1, and the two files."""
    old, new = site.file("1/app", 1000, b"good"), site.file("2/app", MIB, b"bad")
    for put in (site.put(old, "1"), site.put(new, "2")):
        put.ends(0)
    follower = site.follow(name, *options)
    wait_for(lambda: name in site.conclave("ls", f"{site.releases}/_reports").ends(None), DEADLINE_S, follower.said)
    site.rollout("1").ends(0, "confirmed by 1 machine")
    expect(site.uses(name, old), "the roll-out has ended before the switch")
    return follower, old, new


def case_rollback_without_manifest(site: Site) -> None:
    """R4, R5: a failing command rolls back, also after the former manifest was deleted and the follower restarted."""
    site.seed()
    command = ["--", "sh", "-c", 'head -c 4 "$CONCLAVE_CONTENT" | grep -q good']
    follower, old, _ = released(site, "web", *command)
    site.conclave("rm", f"{site.releases}/1").ends(0)
    follower.process.terminate()
    follower.ends(0)
    follower = site.follow("web", *command)
    wait_for(lambda: "1 of 1 followers" in site.rollout().ends(0), DEADLINE_S, follower.said)
    said = site.rollout("2", "--unwatched", "--stages", "100", "--hold", "1m", *PATIENCE).ends(1)
    expect("gone back to 1" in said and "web (the activation command for version 2 failed with exit code 1)" in said,
           said)
    expect(site.uses("web", old), "the machine is still on the bad version")

    # Without the saved manifest it cannot roll back, and the command says so.
    site.conclave("put", f"{site.releases}/current", "2 100 1").ends(0)
    follower.says("to 2", times=2)
    follower.process.terminate()
    follower.ends(0)
    (site.directory / "web/manifests/1").unlink()
    follower = site.follow("web")
    wait_for(lambda: "1 of 1 followers" in site.rollout().ends(0), DEADLINE_S, follower.said)
    site.rollout("--back", *PATIENCE).ends(1, "the rollback to 1 is incomplete")
    machine, = json.loads(site.rollout("--json").ends(0))["machines"]
    expect((machine["name"], machine["target"], machine["version"]) == ("web", "1", "2"), str(machine))
    expect("no such node" in machine["error"], str(machine))


def case_deleted_content(site: Site) -> None:
    """R1, R2: a content that is deleted, while it is fetched or afterwards, is fetched again before it is used."""
    site.seed()
    follower, _, new = released(site, "web", "--download-limit", "200kB")

    def delete() -> None:
        wait_for(lambda: len(list(site.directory.glob("web/contents/*/app"))) == 2, DEADLINE_S, follower.said)
        part = max(site.directory.glob("web/contents/*/app"), key=lambda path: path.stat().st_mtime_ns)
        part.parent.rename(tempfile.mkdtemp(dir=site.directory))

    fetching = site.rollout("2", "--unwatched", "--stages", "0", "--hold", "100ms")
    delete()
    fetching.ends(0)
    follower.says("verifying them again")
    delete()
    site.rollout("2", "--unwatched", "--stages", "0,100", "--hold", "100ms").ends(0, "confirmed by 1 machine")
    expect(site.uses("web", new), follower.said())


def case_full_disk(site: Site) -> None:
    """R5: a version that no machine has room for is not reported as rolled out."""
    site.seed()
    site.put(site.file("large", MIB), "1").ends(0)
    small = site.directory / "small"
    small.mkdir()
    follower = site.start("unshare", "--mount", "sh", "-c", 'mount -t tmpfs -o size=256k none "$0" && exec "$@"', small,
                          f"{conclave_binary()}-swarm", "follow", site.releases, "--into", small, "--name", "web",
                          "--listen", ADDRESS)
    wait_for(lambda: "web" in site.conclave("ls", f"{site.releases}/_reports").ends(None), DEADLINE_S, follower.said)
    site.rollout("1", *PATIENCE).ends(1, "not enough disk space in")
    site.put(site.file("larger", 2 * MIB), "2").ends(0)
    site.rollout("2", "--unwatched", "--hold", "100ms").says("not enough disk space")
    site.rollout().ends(0, "2 for 0 % of the machines")


def case_read_only_follower(site: Site) -> None:
    """A follower that may not report still switches, and reports once the documented permission is set."""
    site.seed()
    path = site.file("app", 1000)
    site.put(path, "1").ends(0)
    owner = ["--user", "publisher:secret"]
    digest = base64.b64encode(hashlib.sha1(b"publisher:secret").digest()).decode()
    site.conclave("put", "-p", "/acl/publishers", f"digest:publisher:{digest}").ends(0)
    site.conclave("acl", site.releases, "set", "--write", "publishers").ends(0)
    follower = site.follow("a")
    follower.says("cannot write this machine's roll-out status")
    said = site.rollout("1", *owner).ends(0, "1 is the current version; confirmed by 0 machines")
    expect("no machine reports" in said, said)
    follower.says("switched")
    site.conclave("put", "-p", f"{site.releases}/_reports/x", "", *owner).ends(0)
    site.conclave("acl", f"{site.releases}/_reports", "set", "--write", "", *owner).ends(0)
    site.follow("b")
    wait_for(lambda: any((machine["name"], machine["version"]) == ("b", "1") for machine in
                         json.loads(site.rollout("--json").ends(0))["machines"]), DEADLINE_S, "the report of b")


def case_damaged_seed(site: Site) -> None:
    """`put` repairs a seed's copy, even if the damage has not changed the file's size or modification time."""
    site.seed()
    path = site.file("app", 200_000)
    site.put(path, "1").ends(0)
    copy, = site.directory.glob("seed/contents/*/app")
    before = copy.stat()
    with copy.open("r+b") as file:
        file.write(b"damaged")
    os.utime(copy, ns=(before.st_atime_ns, before.st_mtime_ns))
    site.put(path, "1").ends(0, "every seed has 1")
    expect(copy.read_bytes() == path.read_bytes(), "the seed still has the damage")
    site.put(path, "2", "--url", f"http://{ADDRESS}/app?token=1").ends(2, "private address")
    site.put(path.parent / "seed", "2", "--url", f"http://{ADDRESS}/seed?token=1").ends(2, "used for a directory")


def case_copied_seeds(site: Site) -> None:
    """`put` does not wait for a seed whose file an import has copied, and a seed at that address replaces the file."""
    own, gone = free_ports(2)
    for port in (own, gone):
        site.conclave("put", "-p", f"{site.releases}/seeds/{ADDRESS}:{port}", "").ends(0)
    path = site.file("app", 1000)
    site.put(path, "1").ends(1, "has no seed")
    site.swarm("seed", site.releases, "--into", site.directory / "seed", "--listen", ADDRESS, "--tracker-port",
               own).says("registered")
    site.put(path, "1").ends(0, "every seed has 1")


def case_trackers_of_manifest(site: Site) -> None:
    """Without a list of seeds, as behind a mirror, a follower uses the manifest's latest trackers, with its --site."""
    path = site.file("app", 1000)
    site.put(path, "1", "--no-upload", "--tracker", f"http://{ADDRESS}:{free_ports(1)[0]}/announce").ends(0)
    site.rollout("1").ends(0)
    site.follow("a", "--site", "tokyo").says("fetching 1")
    with socket.create_server((ADDRESS, 0)) as tracker:
        tracker.settimeout(DEADLINE_S)
        site.put(path, "1", "--no-upload", "--tracker", f"http://{ADDRESS}:{tracker.getsockname()[1]}/announce").ends(0)
        with tracker.accept()[0] as connection, connection.makefile("rb") as request:
            line = request.readline()
    expect(line.startswith(b"GET /announce?site=tokyo&"), repr(line))


def case_routes(site: Site) -> None:
    """A follower with the default --listen fetches through a static route, and after its address has changed."""
    holder = site.start("unshare", "--net", "sleep", 3600).process
    wait_for(lambda: os.readlink(f"/proc/{holder.pid}/ns/net") != os.readlink("/proc/self/ns/net"), DEADLINE_S,
             "a namespace")
    inside = ["nsenter", "--target", str(holder.pid), "--net"]

    def ip(on: list[str], *commands: str) -> None:
        subprocess.run([*on, "ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)

    far = "10.79.0.1"  # a peer accepts connections only through the interface that has its address, so not on `lo`
    ip([], f"link add near type veth peer name eth0 netns {holder.pid}", "address add 10.78.0.1/24 dev near",
       f"address add {far}/32 dev near", "link set near up")
    route = f"route add {far} via 10.78.0.1"
    ip(inside, "link set lo up", "address add 10.78.0.5/24 dev eth0", "link set eth0 up", route,
       "link add eth1 type veth peer name unused", "address add 192.168.0.5/24 dev eth1", "link set unused up",
       "link set eth1 up", "route add default via 192.168.0.1")
    peer, client, locks = (f"{far}:{port}" for port in free_ports(3))
    settings = site.directory / "cell.toml"
    settings.write_text(f'[cell]\nname = "routes"\n[[cell.members]]\nid = 1\npeer = "{peer}"\nclient = "{client}"\n'
                        f'chubby = "{locks}"\n[replica]\nid = 1\ndata_directory = "{site.directory}/cell"\n')
    site.conclave("server", "--config", settings)
    servers = ["--servers", locks]
    site.seed(*servers, address=far)
    site.put(site.file("app", 1000), "1", *servers).ends(0)
    follower = site.start(*inside, f"{conclave_binary()}-swarm", "follow", site.releases, "--into",
                          site.directory / "a", "--name", "a", *servers)
    site.conclave("put", f"{site.releases}/current", "1", *servers).ends(0)
    follower.says("switched")
    ip(inside, "address del 10.78.0.5/24 dev eth0", "address add 10.78.0.6/24 dev eth0", route)
    site.put(site.file("next", 1000), "2", *servers).ends(0)
    site.conclave("put", f"{site.releases}/current", "2", *servers).ends(0)
    follower.says("switched", times=2)


def run_case(case: Callable[[Site], str | None]) -> str | None:
    with contextlib.ExitStack() as stack:
        directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="conclave-swarm-"))
        found = case(Site(case.__name__, pathlib.Path(directory), stack))
    return found


def enter_own_network() -> None:
    if INSIDE not in os.environ:
        as_root = [] if os.geteuid() == 0 else ["--map-root-user"]
        os.environ[INSIDE] = "1"
        os.execvp("unshare", ["unshare", "--net", *as_root, sys.executable, "-u", *sys.argv])
    for command in ("link set lo up", f"address add {ADDRESS}/24 dev lo"):
        subprocess.run(["ip", *command.split()], check=True)
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        del os.environ[name]


def main() -> int:
    cases = {case.__name__.removeprefix("case_"): functools.partial(run_case, case) for case in
             (case_put_and_get, case_wrong_bytes, case_killed_follower, case_hanging_command, case_lost_cell,
              case_rollout, case_rollback_without_manifest, case_full_disk, case_read_only_follower, case_damaged_seed,
              case_deleted_content, case_copied_seeds, case_trackers_of_manifest, case_routes, case_other_clients)}
    arguments = options(cases, __doc__).parse_args()
    enter_own_network()
    with started_cell() as cell, ThreadPoolExecutor() as pool:
        os.environ["CONCLAVE_SERVERS"] = servers_of(cell)
        if not arguments.only:  # these mostly wait: Transmission, for one, ten seconds before it asks for a piece
            for name in ("other_clients", "routes", "deleted_content", "rollback_without_manifest", "full_disk"):
                cases[name] = functools.partial(pool.submit(cases[name]).result)
        return run_cases(cases, arguments.only)


if __name__ == "__main__":
    sys.exit(main())
