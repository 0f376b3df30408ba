"""Three real server processes on loopback: start, stop, kill, restart, ask who is master, and always clean up.

`Ensemble` is the interface; `Cell` runs Conclave and `zk_ensemble.ZooKeeperEnsemble` runs Apache ZooKeeper behind the
same one, so that a test or a benchmark drives either without knowing which. Both read a zoo.cfg.

    with Cell() as cell:
        cell.start()
        cell.wait_serving()
        master = cell.master()
        cell.kill(master)
        cell.start(master)
        cell.wait_serving()

Replicas are numbered from 1, as `myid` is. Data, configuration and logs live in one temporary directory which goes away
with the ensemble unless `keep` is set or an exception passed through it. Processes die with this one even when it is
killed (PR_SET_PDEATHSIG), so nothing is left behind; the signal follows the thread, so call `start` from the main one.
Every wait has a deadline and its error shows the ends of the logs.
"""
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time

from harness.children import child
from harness.isolation import isolate
from harness.timing import election_settings, hang_guard, stretched

isolate()

ROOT = pathlib.Path(__file__).resolve().parents[2]
HOST = "127.0.0.1"
_ports_given = {}  # each with a name that is taken on this machine as long as this process lives


class EnsembleError(Exception):
    """A deadline passed or a process ended that should run. The text says which and shows its log."""


def _reserve(port):
    """Returns whether the port was free. No other test gets it while this process lives."""
    name = socket.socket(socket.AF_UNIX)
    with socket.socket() as s:
        s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            name.bind(f"\0conclave test port {port}")
            s.bind((HOST, port))
        except OSError:
            name.close()
            return False
    _ports_given[port] = name
    return True


def free_ports(count):
    """Ports nobody listens on now, below the range the kernel draws client ports from, and never twice to tests that run."""
    ports = []
    candidate = 10000 + os.getpid() * 37 % 20000
    while len(ports) < count:
        candidate = candidate + 1 if candidate < 32000 else 10000
        if candidate not in _ports_given and _reserve(candidate):
            ports.append(candidate)
    return ports


def free_base_port():
    """Returns a --base-port for `conclave dev`, and reserves the ports that three replicas derive from it."""
    while True:
        base, = free_ports(1)
        if all(_reserve(base + kind + replica) for kind in (0, 9, 100, 300) for replica in range(3) if kind + replica):
            return base


def four_letter_word(port, word, timeout=stretched(2), host=HOST):
    """The answer to a four-letter word, or None when the server is not there."""
    try:
        with socket.create_connection((host, port), timeout=timeout) as s:
            s.settimeout(timeout)
            s.sendall(word.encode())
            chunks = []
            while chunk := s.recv(65536):
                chunks.append(chunk)
            return b"".join(chunks).decode(errors="replace")
    except OSError:
        return None


def wait_for(condition, deadline_s, what, interval_s=0.02):
    """Calls `condition` until it returns something true and returns that; EnsembleError after the deadline.

    `deadline_s` is enough on an idle machine. A functional test waits longer, because it only guards against a hang.
    """
    deadline_s = hang_guard(deadline_s)
    deadline = time.monotonic() + deadline_s
    while True:
        value = condition()
        if value:
            return value
        if time.monotonic() > deadline:
            raise EnsembleError(f"not within {deadline_s:g} s: {what() if callable(what) else what}")
        time.sleep(interval_s)


class Replica:
    """One server process and its files."""

    def __init__(self, number, directory, client_port, peer_ports, chubby_port=0):
        self.number = number
        self.directory = directory
        self.data_dir = directory / "data"
        self.config = directory / "zoo.cfg"
        self.log = directory / "server.log"
        self.client_port = client_port
        self.peer_ports = peer_ports
        self.chubby_port = chubby_port  # of Conclave's lock service
        self.http_port = None
        self.process = None

    @property
    def address(self):
        return f"{HOST}:{self.client_port}"

    @property
    def pid(self):
        return self.process.pid if self.process else None

    def running(self):
        return self.process is not None and self.process.poll() is None

    def log_tail(self, lines=15):
        try:
            text = self.log.read_text(errors="replace").splitlines()
        except OSError:
            return "(no log)"
        return "\n".join(text[-lines:]) or "(empty log)"


class Ensemble:
    """The common part. Subclasses say how a replica is configured and which command runs it."""

    name = "?"
    start_deadline_s = 30

    def __init__(self, replicas=3, settings=None, keep=False, directory=None, *, http=False, client_addresses=False,
                 listed=None, variables=None, prefix=()):
        """The options are attributes too. A change takes effect with the next `configure` and `start`.

        settings          adds lines to zoo.cfg or replaces its defaults, as in {"snapCount": 1000}. A value may be a
                          function of the replica, and None omits the line.
        http              makes each replica serve HTTP on its `http_port`.
        client_addresses  puts the client addresses into the member list.
        listed            names the replicas that each configuration lists besides its own. The default is all.
        variables         adds to the environment of the servers.
        prefix            is a command that runs each server, such as ["prlimit", "--nofile=256"].
        """
        self.settings = dict(settings or {})
        self.http = http
        self.client_addresses = client_addresses
        self.listed = listed
        self.variables = dict(variables or {})
        self.prefix = prefix
        self.keep = keep
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix=f"{self.name}-", dir=directory))
        ports = free_ports(4 * replicas)
        self.replicas = {}
        for i in range(replicas):
            number = i + 1
            directory = self.directory / str(number)
            self.replicas[number] = Replica(number, directory, ports[4 * i], ports[4 * i + 1 : 4 * i + 3], ports[4 * i + 3])
        for replica in self.replicas.values():
            replica.data_dir.mkdir(parents=True)
            self.configure(replica)

    # ---- what a subclass provides

    def command(self, replica):
        raise NotImplementedError

    def environment(self, replica):
        return os.environ | self.variables

    # ---- configuration

    def default_settings(self):
        return {
            "tickTime": 2000,
            "initLimit": 10,
            "syncLimit": 5,
            "maxClientCnxns": 0,
            "4lw.commands.whitelist": "*",
        }

    def spec(self, number, role="", at=None):
        """Returns a member as `conclave member add` takes it, with the addresses of replica `at` or else its own."""
        replica = self.replicas[at or number]
        return f"{number}={HOST}:{replica.peer_ports[0]}:{replica.peer_ports[1]}{role};{replica.address}"

    def settings_of(self, replica):
        settings = self.default_settings() | self.settings
        settings |= {"dataDir": replica.data_dir, "clientPort": replica.client_port, "clientPortAddress": HOST}
        for number in self.replicas:
            if number == replica.number or number in (self.listed or self.replicas):
                addresses = self.spec(number).partition("=")[2]
                settings[f"server.{number}"] = addresses if self.client_addresses else addresses.partition(";")[0]
            else:
                settings.pop(f"conclave.chubby.server.{number}", None)
        if self.http:
            replica.http_port = replica.http_port or free_ports(1)[0]
            settings |= {"admin.enableServer": "true", "admin.serverAddress": HOST, "admin.serverPort": replica.http_port}
        return {key: value(replica) if callable(value) else value for key, value in settings.items()}

    def configure(self, replica):
        lines = (f"{key}={value}\n" for key, value in self.settings_of(replica).items() if value is not None)
        replica.config.write_text("".join(lines))
        (replica.data_dir / "myid").write_text(f"{replica.number}\n")

    # ---- processes

    def start(self, *numbers):
        """Starts the named replicas (all when none is named) without waiting for them to serve."""
        for number in numbers or self.replicas:
            replica = self.replicas[number]
            if replica.running():
                raise EnsembleError(f"replica {number} runs already")
            with open(replica.log, "ab") as log:
                replica.process = subprocess.Popen(
                    child([*self.prefix, *self.command(replica)]),
                    stdin=subprocess.DEVNULL,
                    stdout=log,
                    stderr=subprocess.STDOUT,
                    cwd=replica.directory,
                    env=self.environment(replica),
                    start_new_session=True,
                )

    def begin(self):
        """Starts all replicas and waits until they serve."""
        self.start()
        if len(self.replicas) > 1:
            self.wait_serving()
        else:
            wait_for(lambda: self.mode(1) == "standalone", self.start_deadline_s, self.describe)

    def kill(self, *numbers):
        """SIGKILL, all at once, then reaps. Returns the time of the first signal (time.monotonic)."""
        chosen = [self.replicas[n] for n in (numbers or self.replicas) if self.replicas[n].running()]
        at = time.monotonic()
        for replica in chosen:
            os.kill(replica.pid, signal.SIGKILL)
        for replica in chosen:
            replica.process.wait()
        return at

    def stop(self, *numbers, deadline_s=15):
        """SIGTERM and wait; SIGKILL after the deadline. Returns {number: exit code}."""
        chosen = [self.replicas[n] for n in (numbers or self.replicas) if self.replicas[n].running()]
        for replica in chosen:
            replica.process.terminate()
        deadline = time.monotonic() + hang_guard(deadline_s)
        codes = {}
        for replica in chosen:
            try:
                codes[replica.number] = replica.process.wait(max(0.0, deadline - time.monotonic()))
            except subprocess.TimeoutExpired:
                replica.process.kill()
                codes[replica.number] = replica.process.wait()
        return codes

    def close(self):
        self.kill()
        if not self.keep:
            shutil.rmtree(self.directory, ignore_errors=True)
        else:
            print(f"kept: {self.directory}", file=sys.stderr)

    def __enter__(self):
        # A test that is told to end cleans up like one that is interrupted.
        if threading.current_thread() is threading.main_thread() and signal.getsignal(signal.SIGTERM) is signal.SIG_DFL:
            signal.signal(signal.SIGTERM, lambda *_: sys.exit(128 + signal.SIGTERM))
        return self

    def __exit__(self, error_type, error, traceback):
        if error_type is not None and issubclass(error_type, Exception):
            print(self.evidence(), file=sys.stderr)
        self.close()

    # ---- questions

    def pids(self):
        return [r.pid for r in self.replicas.values() if r.running()]

    def hosts(self, *numbers):
        """HOST:PORT,... of the named replicas (all when none is named), as clients take it."""
        return ",".join(self.replicas[n].address for n in (numbers or self.replicas))

    def mode(self, number):
        """"leader", "follower", "observer" or None when the replica does not serve."""
        answer = four_letter_word(self.replicas[number].client_port, "srvr") or ""
        for line in answer.splitlines():
            if line.startswith("Mode: "):
                return line[len("Mode: "):].strip()
        if "not currently serving" in answer:  # srvr is a readiness probe, and a replica may serve without being ready.
            state = self.mntr(number).get("zk_server_state")
            return None if state == "witness" else state
        return None

    def master(self):
        """The number of the serving master, or None."""
        for number, replica in self.replicas.items():
            if replica.running() and self.mode(number) == "leader":
                return number
        return None

    def followers(self):
        return [n for n, r in self.replicas.items() if r.running() and self.mode(n) in ("follower", "observer")]

    def mntr(self, number):
        """The figures of `mntr`, and of `cell` where the replica knows that, as {key: text}; empty when it does not answer."""
        port = self.replicas[number].client_port
        answer = four_letter_word(port, "mntr") or ""
        if "\nzk_conclave_" in answer:
            answer += four_letter_word(port, "cell") or ""
        return dict(line.split("\t", 1) for line in answer.splitlines() if "\t" in line)

    def wait_serving(self, *numbers, deadline_s=None):
        """Until the named replicas (all when none is named) serve clients and one replica is master. Returns the master."""
        deadline_s = deadline_s or self.start_deadline_s
        chosen = numbers or tuple(self.replicas)

        def serving():
            for number in chosen:
                replica = self.replicas[number]
                if not replica.running():
                    code = replica.process.returncode if replica.process else None
                    raise EnsembleError(f"replica {number} of {self.name} ended with {code}:\n{replica.log_tail()}")
            if all(self.mode(n) in ("leader", "follower", "observer") for n in chosen):
                return self.master()
            return None

        return wait_for(serving, deadline_s, lambda: f"{self.name} replicas {chosen} serving\n{self.describe()}", 0.05)

    def logs(self):
        return "".join(replica.log.read_text(errors="replace") for replica in self.replicas.values())

    def wait_line(self, text):
        """Waits until the log of replica 1 contains the text."""
        log = self.replicas[1].log
        wait_for(lambda: text in log.read_text(), 10, lambda: f"the log does not say: {text}\n{log.read_text()}")

    def describe(self):
        lines = []
        for number, replica in self.replicas.items():
            if replica.running():
                state = f"pid {replica.pid}, mode {self.mode(number)}"
            else:
                state = f"ended with {replica.process.returncode}" if replica.process else "not started"
            lines.append(f"--- {self.name} replica {number}: {state}\n{replica.log_tail()}")
        return "\n".join(lines)

    def evidence(self):
        """What there is to see after a failure: the state of each replica and the end of its log. All files stay."""
        self.keep = True
        return self.describe()

    def memory_kib(self, number, field="VmRSS"):
        """A field of /proc/PID/status in KiB."""
        for line in pathlib.Path(f"/proc/{self.replicas[number].pid}/status").read_text().splitlines():
            if line.startswith(field + ":"):
                return int(line.split()[1])
        raise EnsembleError(f"replica {number} has no {field}")


def conclave_binary():
    """The program that CONCLAVE names, or the release build of this checkout."""
    named = os.environ.get("CONCLAVE")
    path = pathlib.Path(named) if named else ROOT / "build" / "release" / "conclave"
    if not path.is_file():
        raise EnsembleError(f"no server at {path}: run ./dev build, or name one in CONCLAVE")
    return path.resolve()


class Cell(Ensemble):
    """A cell of Conclave replicas."""

    name = "conclave"

    def __init__(self, *args, binary=None, engine=None, **kwargs):
        """`engine`: "paxos", "raft" or "zab"; otherwise what CONCLAVE_ENGINE names, or the server's default."""
        self.engine = engine or os.environ.get("CONCLAVE_ENGINE")
        self.binary = pathlib.Path(binary) if binary else conclave_binary()
        super().__init__(*args, **kwargs)

    def default_settings(self):
        addresses = {f"conclave.chubby.server.{r.number}": f"{HOST}:{r.chubby_port}" for r in self.replicas.values()}
        engine = {"conclave.consensus.engine": self.engine} if self.engine else {}
        return super().default_settings() | addresses | engine | election_settings()

    def chubby_hosts(self, *numbers):
        """HOST:PORT,... of the lock service, as its clients take it."""
        return ",".join(f"{HOST}:{self.replicas[n].chubby_port}" for n in (numbers or self.replicas))

    def command(self, replica):
        return [str(self.binary), "server", "--zoo-cfg", str(replica.config)]


def ensemble(kind, **kwargs):
    """An ensemble by name: "conclave" or "zookeeper"."""
    if kind == "conclave":
        return Cell(**kwargs)
    if kind == "zookeeper":
        from harness.zk_ensemble import ZooKeeperEnsemble

        return ZooKeeperEnsemble(**kwargs)
    raise ValueError(f"{kind}: must be conclave or zookeeper")


def build_folder():
    return pathlib.Path(os.environ.get("BUILD", ROOT / "build" / "release"))
