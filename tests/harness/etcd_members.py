"""An etcd cluster on loopback, each member of which can be started as etcd 3.4, etcd 3.5 or `conclave etcd server`.

    with Cluster() as cluster:
        cluster.begin(ETCD_35)
        with Load(cluster) as load:
            cluster.stop()
            cluster.begin(CONCLAVE)
            load.check()

A method that takes members applies to all of them if none is given.
"""
import base64
import contextlib
import itertools
import json
import os
import pathlib
import re
import shutil
import ssl
import subprocess
import tempfile
import threading
import time
import urllib.error
import urllib.request

from harness.cases import expect
from harness.cell import HOST, conclave_binary, free_ports, wait_for
from harness.certificates import Authority
from harness.children import child
from harness.debian_packages import etcd_program
from harness.keys_cell import Api
from harness.timing import ELECTION_TIMEOUT_MS, hang_guard

ETCD_34, ETCD_35, CONCLAVE = "etcd 3.4", "etcd 3.5", "Conclave"
CONCLAVE_AS_ETCD = "Conclave by the name etcd"
FLAGS, VARIABLES, YAML = "flags", "variables", "YAML"
DEADLINE_S = 20
FENCE = "ffffffffffffffff-0000000000000000.wal"
LOGIN_ERRORS = (3, 7, 16)  # These gRPC codes report a missing user name, a missing permission and an invalid token.
TLS_FILES = ("cert-file", "key-file", "trusted-ca-file", "client-cert-auth")


class Member:
    """`settings` has etcd's flags, and `form` says how they are passed.

    `variables` is added to the environment of the server and the commands, and `prefix` precedes the server's command.
    """

    def __init__(self, name, directory, tls):
        self.name, self.directory = name, directory / name
        self.directory.mkdir()
        self.data_dir, self.log_file = self.directory / "data", self.directory / "log"
        client_port, self.peer_port, self.metrics_port, self.admin_port = free_ports(4)
        self.api = Api(client_port, tls)
        self.peer_url = f"{'https' if tls else 'http'}://{HOST}:{self.peer_port}"
        self.form, self.prefix = FLAGS, []
        self.variables = {"CONCLAVE_ADMIN_PORT": str(self.admin_port), "CONCLAVE_SERVERS": f"{HOST}:{self.admin_port}"}
        self.program = self.process = None
        self.log_start = 0
        self.settings = {"name": name, "data-dir": str(self.data_dir), "listen-client-urls": self.api.url,
                         "advertise-client-urls": self.api.url, "listen-peer-urls": self.peer_url,
                         "initial-advertise-peer-urls": self.peer_url, "bcrypt-cost": 4,
                         "listen-metrics-urls": f"http://{HOST}:{self.metrics_port}",
                         "heartbeat-interval": ELECTION_TIMEOUT_MS // 10, "election-timeout": ELECTION_TIMEOUT_MS}

    def command(self):
        if self.program == CONCLAVE_AS_ETCD:
            link = self.directory / "etcd"
            link.unlink(missing_ok=True)
            link.symlink_to(conclave_binary())
            return [link]
        if self.program == CONCLAVE:
            return [conclave_binary(), "etcd", "server"]
        return [etcd_program() if self.program == ETCD_35 else "etcd"]

    def yaml(self):
        settings = dict(self.settings, **{"enable-grpc-gateway": True})  # In a file, etcd 3.4's default is false.
        sections = {section: {name: settings.pop(prefix + name) for name in TLS_FILES if prefix + name in settings}
                    for section, prefix in (("client-transport-security", ""), ("peer-transport-security", "peer-"))}
        return "".join(f"{name}: {json.dumps(value)}\n" for name, value in (settings | sections).items() if value)

    def start(self, program):
        expect(not self.running(), f"{self.name} is already running")
        self.program = program
        texts = {name: value if isinstance(value, str) else json.dumps(value) for name, value in self.settings.items()}
        flags, variables = [], {name: value for name, value in os.environ.items() if not name.startswith("ETCD")}
        if self.form == FLAGS:
            flags = [f"--{name}={text}" for name, text in texts.items()]
        elif self.form == VARIABLES:
            variables |= {f"ETCD_{name.upper().replace('-', '_')}": text for name, text in texts.items()}
        else:
            (self.directory / "etcd.yaml").write_text(self.yaml())
            flags = ["--config-file", self.directory / "etcd.yaml"]
        with self.log_file.open("a") as log:
            print(f"--- started as {program}", file=log, flush=True)
            self.log_start = log.tell()
            self.process = subprocess.Popen(child([*self.prefix, *self.command(), *flags]), stdin=subprocess.DEVNULL,
                                            stdout=log, stderr=log, cwd=self.directory, env=variables | self.variables)

    def running(self):
        return self.process is not None and self.process.poll() is None

    def log(self):
        """Returns the output since the last start."""
        return self.log_file.read_bytes()[self.log_start:].decode(errors="replace")

    def expect_exit(self, code, text):
        """etcd's exit code is not checked if `code` is None."""
        found = self.process.wait(hang_guard(DEADLINE_S))
        expect(found != 0 and code in (None, found) and text in self.log(),
               f"{self.name} has exited with {found}; expected were {code} and `{text}`")

    def probe(self, path):
        """Returns the status and body of a request to the metrics URL. The status is 0 if nothing answers."""
        try:
            with urllib.request.urlopen(f"http://{HOST}:{self.metrics_port}{path}",
                                        timeout=hang_guard(DEADLINE_S)) as response:
                return response.status, response.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()
        except OSError as error:
            return 0, str(error)

    def wait_waiting(self, text):
        """Waits until this member of Conclave gives `text` as the reason why it does not serve."""
        def has_reason():
            expect(self.running(), f"{self.name} has exited with {self.process.returncode}")
            status, body = self.probe("/readyz")
            return status == 503 and text in body

        wait_for(has_reason, DEADLINE_S, lambda: f"`{text}` from {self.name}: {self.probe('/readyz')}")

    def serves(self):
        expect(self.running(), f"{self.name} has exited with {self.process.returncode}")
        return self.api.attempt("kv/range", key=b"\0").get("code") in (None, *LOGIN_ERRORS)

    def is_fenced(self):
        return pathlib.Path(self.settings.get("wal-dir", self.data_dir / "member/wal"), FENCE).exists()

    def conclave(self, *arguments, code=0):
        """Runs a command as on this member's machine, and returns all that it prints. `code` may be None for any."""
        done = subprocess.run([conclave_binary(), *map(str, arguments)], stdin=subprocess.DEVNULL, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=hang_guard(DEADLINE_S),
                              env=os.environ | self.variables, cwd=self.directory, check=False)
        expect(code in (None, done.returncode), f"{arguments}: exit code {done.returncode}, not {code}\n{done.stdout}")
        return done.stdout

    def rollback_arguments(self):
        return ["etcd", "rollback", *(f"--{name}={self.settings[name]}" for name in ("data-dir", "wal-dir")
                                      if name in self.settings)]

    def roll_back(self, code=0):
        return self.conclave(*self.rollback_arguments(), code=code)


class Cluster:
    """With `tls`, peers and clients need certificates. `settings` are more flags for every member."""

    def __init__(self, size=3, tls=False, settings=None, directory=None):
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="conclave-etcd-members-", dir=directory))
        self.settings, self.tls, self.created = dict(settings or {}), None, []
        if tls:
            self.use_tls()
        self.members = [self.new_member() for _ in range(size)]
        for member in self.members:
            member.settings["initial-cluster"] = self.initial_cluster()

    def use_tls(self):
        self.authority = Authority(self.directory)
        ca_file = self.authority.files("authority")[0]
        # With authentication, etcd's JSON gateway refuses a client certificate that has a common name.
        self.authority.make("client", "/O=tests", "-x509", "-CA", ca_file, "-CAkey", "authority.key")
        self.tls = ssl.create_default_context(cafile=ca_file)
        self.tls.load_cert_chain(*self.authority.files("client"))
        for prefix, name in (("", "server"), ("peer-", "peer")):
            values = (*self.authority.sign(name), ca_file, True)
            self.settings |= {prefix + setting: value for setting, value in zip(TLS_FILES, values)}

    def new_member(self):
        """Returns a member with free ports, which is not yet one of `members`."""
        member = Member(f"m{len(self.created) + 1}", self.directory, self.tls)
        member.settings |= self.settings
        self.created.append(member)
        return member

    def initial_cluster(self):
        return ",".join(f"{member.name}={member.peer_url}" for member in self.members)

    def join(self, member, program):
        """Starts a member that has been added, with the settings that `etcdctl member add` prints."""
        self.members.append(member)
        member.settings |= {"initial-cluster": self.initial_cluster(), "initial-cluster-state": "existing"}
        member.start(program)

    def start(self, program, *members):
        for member in members or self.members:
            member.start(program)

    def wait_serving(self, *members):
        for member in members or self.members:
            wait_for(member.serves, DEADLINE_S, f"{member.name} serves as {member.program}", 0.05)

    def begin(self, program, *members):
        self.start(program, *members)
        self.wait_serving(*members)

    def stop(self, *members):
        """The members stop in turn, because a leader of etcd would wait long for a successor that is stopping too."""
        for member in filter(Member.running, members or self.members):
            member.process.terminate()
            member.process.wait(hang_guard(DEADLINE_S))

    def kill(self, *members):
        processes = [member.process for member in members or self.members if member.process]
        for process in processes:
            process.kill()
        for process in processes:
            process.wait()

    def leader(self):
        def find():
            for member in filter(Member.running, self.members):
                status = member.api.attempt("maintenance/status")
                if "leader" in status and status["leader"] == status["header"]["member_id"]:
                    return member

        return wait_for(find, DEADLINE_S, "a leader")

    def followers(self):
        leader = self.leader()
        return [member for member in self.members if member is not leader]

    def wait_connected(self, member):
        """Waits until `conclave status` reaches the master and all followers through this member."""
        def roles():
            rows = member.conclave("status", code=None).splitlines()[:1 + len(self.members)]
            return sorted(re.findall(r"\b(master|follower)\b", "\n".join(rows)))

        wait_for(lambda: roles() == ["follower"] * (len(self.members) - 1) + ["master"], DEADLINE_S,
                 lambda: member.conclave("status", code=None), 0.1)

    def log_in(self, name, password):
        for member in self.members:
            member.api.log_in(name, password)

    def __enter__(self):
        return self

    def __exit__(self, _kind, error, _traceback):
        self.kill(*self.created)
        if error is None:
            shutil.rmtree(self.directory)
            return
        for member in self.created:
            if member.process:
                lines = "\n".join(line[:300] for line in member.log().splitlines()[-12:])
                print(f"--- the end of {member.log_file}, as {member.program}:\n{lines}", flush=True)


class Load:
    """A client for each member, which writes new keys until the end of the `with` block, whatever the member does."""

    def __init__(self, cluster, pause_s=0.05):
        self.cluster, self.pause_s = cluster, pause_s
        self.acknowledged = {}  # The revision of each key.
        self.newest, self.faults = 0, []
        self.last_begun = {}  # When each member's latest acknowledged write was sent.
        self.lock, self.done = threading.Lock(), threading.Event()
        self.writing = {}  # Each client holds its lock during a write.
        for member in cluster.members:
            self.add(member)

    def add(self, member):
        self.writing[member] = threading.Lock()
        threading.Thread(target=self.write, args=(member,), daemon=True).start()

    def write(self, member):
        for number in itertools.count():
            if self.done.wait(self.pause_s):
                return
            key, before, began = f"load/{member.name}/{number}".encode(), self.newest, time.monotonic()
            with self.writing[member]:
                answer = member.api.attempt("kv/put", key=key, value=key)
            if "code" in answer:
                self.done.wait(0.05)
                continue
            revision = int(answer["header"]["revision"])
            with self.lock:
                if revision <= before:
                    self.faults.append(f"{member.name} has written the revision {revision} after {before}")
                self.acknowledged[key], self.newest = revision, max(self.newest, revision)
                self.last_begun[member] = began

    @contextlib.contextmanager
    def paused(self):
        """No write is in flight within this block. etcd would wait for such a write to time out before it exits."""
        with contextlib.ExitStack() as stack:
            for lock in self.writing.values():
                stack.enter_context(lock)
            yield

    def wait(self, *members):
        """Waits until each member has acknowledged a write that was sent after this call."""
        now = time.monotonic()
        for member in members or self.cluster.members:
            def has_written():
                expect(member.running(), f"{member.name} has exited with {member.process.returncode}")
                return self.last_begun.get(member, 0) > now

            wait_for(has_written, DEADLINE_S, f"{member.name} accepts a write as {member.program}")

    def check(self, *members):
        """Each member must accept writes, and have every acknowledged one with the revision of its response."""
        self.wait(*members)
        with self.lock:
            acknowledged = dict(self.acknowledged)
        expect(not self.faults, f"revisions have gone backwards: {self.faults[:5]}")
        for member in members or self.cluster.members:
            found = {base64.b64decode(kv["key"]): int(kv["mod_revision"]) for kv in member.api.keys()}
            wrong = {key: (revision, found.get(key)) for key, revision in acknowledged.items()
                     if found.get(key) != revision}
            expect(not wrong, f"{member.name} lacks acknowledged writes (revision, found): {wrong!r:.500}")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.done.set()
