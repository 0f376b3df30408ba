"""What all applications share: the workload, the judge, and the faults that each of them goes through."""
import collections
import contextlib
import http.client
import itertools
import re
import threading
import time
import urllib.error
import urllib.request
from typing import NamedTuple

from harness.cases import expect
from harness.cell import ROOT, EnsembleError
from harness.conda import conda_package  # noqa: F401 (the applications import it from here)
from processes import DEADLINE_S, JAVA_OPTIONS, Processes, output, until
from services import PASSWORD, USER

NODES = ("one", "two")
# These faults break connections to the service.
DISCONNECTING = "kill hang replace upgrade kill-each hang-each kill-all old-token cut-off"
LOG4J = """rootLogger = INFO, out
appender.out.type = Console
appender.out.name = out
appender.out.layout.type = PatternLayout
appender.out.layout.pattern = %d %p %c{1} %m%n%ex
"""


class Expected(NamedTuple):
    """An error that the application logs although the service behaves correctly."""
    pattern: str
    reason: str
    during: str = DISCONNECTING  # the steps in which it may occur


TLS_RESET = Expected("ClientCnxnSocketNetty Unexpected throwable.*Connection reset",
                     "A replica stopped with unread requests. Without TLS, the Java client only warns about this.",
                     f"{DISCONNECTING} expiry")
# The step `expiry` stands for any step of a migration in which sessions are allowed to expire.
EXPIRED = Expected(r"Session(Expired|Timeout)Exception|Session expired|session has been expired",
                   "The client learns that its session has expired.", "expiry")


class Scenario(NamedTuple):
    """A sequence of faults, for which the service and the application start afresh."""
    faults: str
    setup: dict = {}  # fields of services.Setup
    security: str = ""  # "plain" or "secure"; by default both


def common(one, two):
    """Returns the units of work that two replicas both have, with the duplicates of either."""
    one, two = collections.Counter(one), collections.Counter(two)
    return [unit for unit in (one | two).elements() if unit in one and unit in two]


def fetch(url, body=None, method=None, headers=None, tls=None):
    """Returns the HTTP status and the body. The status is 0 if there was no response."""
    headers = {"Content-Type": "application/json", **(headers or {})}
    request = urllib.request.Request(url, body and body.encode(), headers, method=method)
    try:
        with urllib.request.urlopen(request, timeout=DEADLINE_S, context=tls) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
    except (OSError, http.client.HTTPException) as error:
        return 0, str(error)


class Application(Processes):
    """README.md describes what a subclass provides. The fault NAME is the method `fault_NAME`."""

    api = "zookeeper"
    secure = {"tls": True, "login": "sasl"}
    scenarios = [Scenario("kill hang replace failover"), Scenario("upgrade", {"previous_release": True})]
    first_service = None  # the class of the service, if the application does not start on a cell or its peer
    is_procedure = False  # whether each step needs the steps before it
    pause_s = 0.2  # between two units of work
    observe_s = 5  # how long the application is observed after a fault
    record_start = r"\d{4}.\d\d.\d\d "
    # An expired session, a refused login and an uncaught exception are errors at any log level.
    error = r"\S+ \S+ (ERROR|FATAL) |.*(\$(SessionExpired|SessionTimeout|AuthFailed|NoAuth)|Exception in thread)"

    def __init__(self, directory, service, faults):
        super().__init__(directory)
        self.service, self.faults = service, faults
        self.acknowledged = set()
        self.progress = []  # the times at which work was acknowledged
        self.problems = []  # These fail the current step, but let the scenario continue.
        self.records_read = {}
        self.ended = threading.Event()
        self.threads, self.thread_errors = [], []

    def java_options(self, name, package="org.apache.zookeeper"):
        """The options for TLS and logins are those of docs/operate/security.md and logins.md."""
        secrets = self.service.secrets
        properties = {"java.io.tmpdir": self.home(name),
                      "log4j.configurationFile": self.write(name, "log4j2.properties", LOG4J)}
        if self.service.setup.tls:
            login = self.write(name, "client.conf", f'Client {{ {package}.server.auth.DigestLoginModule required '
                                                    f'username="{USER}" password="{PASSWORD}"; }};')
            properties |= {"zookeeper.client.secure": "true",
                           "zookeeper.clientCnxnSocket": f"{package}.ClientCnxnSocketNetty",
                           "zookeeper.ssl.trustStore.location": secrets.authority,
                           "zookeeper.ssl.keyStore.location": secrets.stores[USER],
                           "java.security.auth.login.config": login, "zookeeper.fips-mode": "false"}
        opened = (f"--add-opens=java.base/{one}=ALL-UNNAMED"  # The start scripts of Flink and Spark open these too.
                  for one in ("java.lang", "java.lang.invoke", "java.nio", "java.util", "sun.nio.ch"))
        return [*JAVA_OPTIONS, *opened, *(f"-D{key}={value}" for key, value in properties.items())]

    def compile(self, job, class_path):
        """Compiles JOB.java of this directory, and returns the class path with it."""
        output("javac", *(f"-J{option}" for option in JAVA_OPTIONS), "-proc:none", "-cp", class_path,
               "-d", self.home("classes"), ROOT / f"tests/applications/{job}.java")
        return f"{class_path}:{self.home('classes')}"

    def until(self, condition, what):
        """Fails at once if a process or the workload has failed."""
        def checked():
            self.check_running()
            self.service.check_running()
            if self.thread_errors:
                raise self.thread_errors[0]
            return condition()
        return until(checked, what)

    def repeat(self, action):
        def run():
            try:
                while not self.ended.wait(self.pause_s):
                    action()
            except Exception as error:
                self.thread_errors.append(error)
        self.threads.append(threading.Thread(target=run, daemon=True))
        self.threads[-1].start()

    def begin(self):
        self.service.start()
        self.service.master()
        self.start()
        self.start_work()

    def start_work(self):
        def work():
            if new := set(self.work(next(numbers))) - self.acknowledged:
                self.acknowledged = self.acknowledged | new
                self.progress.append(time.monotonic())

        numbers = itertools.count()
        self.repeat(work)

    def keep_working(self, seconds=0, units=5):
        """Waits that long, and then until more work has been acknowledged."""
        end = time.monotonic() + seconds
        self.until(lambda: time.monotonic() >= end, "the time has passed")
        goal = len(self.progress) + units
        self.until(lambda: len(self.progress) >= goal, f"{self.name} completes more work")

    def lost(self):
        """Returns the acknowledged work that is missing after the application's replicas had time to catch up."""
        def has_all():
            stored[:] = self.stored()
            return acknowledged <= set(stored)

        acknowledged, stored = self.acknowledged, []
        with contextlib.suppress(EnsembleError):
            self.until(has_all, "all work is stored")
        expect(len(stored) == len(set(stored)), f"{len(stored) - len(set(stored))} units of work are stored twice")
        return acknowledged - set(stored)

    def unexpected_errors(self, step):
        """Returns those that were logged since the last call, each with its stack trace."""
        allowed = [one.pattern for one in self.expected if step in one.during.split()]
        found = []
        for name in sorted(path.parent.name for path in self.directory.glob("*/log")):
            records = re.split(f"\n(?={self.record_start})", self.log(name))
            found += [f"{name}: {record}" for record in records[self.records_read.get(name, 0):]
                      if re.match(self.error, record, re.DOTALL)
                      and not any(re.search(pattern, record, re.DOTALL) for pattern in allowed)]
            self.records_read[name] = len(records)
        return found

    def check(self):
        """Makes the application's own checks after each step."""

    def close(self):
        self.ended.set()
        super().close()
        self.service.close()
        for thread in self.threads:
            thread.join(DEADLINE_S)

    def replica_in_use(self):
        return self.service.used_by(self.running[self.until(self.leader, f"{self.name} has a leader")].pid)

    def fault_kill(self):
        with self.service.killed(self.service.master()):
            self.keep_working(self.observe_s)

    def fault_hang(self):
        with self.service.hung(self.replica_in_use()):
            self.keep_working(self.timeout_s + 3)

    def fault_replace(self):
        with self.service.replaced(self.replica_in_use()):
            self.keep_working(self.observe_s)

    def fault_upgrade(self):
        self.service.upgrade(self.keep_working)
        self.keep_working(self.observe_s)

    def fault_failover(self):
        old = self.until(self.leader, f"{self.name} has a leader")
        self.kill(old)
        began = time.monotonic()
        self.until(lambda: self.leader() not in (None, old), "the standby takes over")
        taken_s = time.monotonic() - began
        expect(taken_s > self.timeout_s / 2, f"a session or lease of {self.timeout_s} s ended after {taken_s:.1f} s")
        self.keep_working()
        self.launch(old)
