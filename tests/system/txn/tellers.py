"""Programs in Python and C++ that move money, and the verdicts that they and their successors are given."""
import contextlib
import os
import random
import subprocess
import threading
from collections import Counter

from harness.cache import CACHE, CODENAME
from harness.cases import expect
from harness.cell import ROOT
from harness.children import child
from harness.python_client import PACKAGE
from harness.released import PREVIOUS
from txn.transfers import judge, transfers_of

ACCOUNTS = 1_000
OLD_PROGRAMS = CACHE / "releases" / CODENAME / PREVIOUS  # ./dev test --long releases builds them.


def previous_client(directory):
    """Builds the Python client of the previous release from the git history, and returns its folder."""
    (source := directory / "source").mkdir()
    paths = ("clients/python", "src/services/gateway/core", "src/wire/chubby")
    archive = subprocess.run(["git", "-C", ROOT, "archive", PREVIOUS, *paths], capture_output=True, check=True)
    subprocess.run(["tar", "-x", "-C", source], input=archive.stdout, check=True)
    subprocess.run([source / "clients/python/build", directory / "client"], check=True)
    return directory / "client"


class Teller:
    """One program. `way` is `drivers`, `sqlalchemy`, or the path of a C++ program."""

    def __init__(self, way, cell, banks, package=PACKAGE.name):
        postgres, mariadb = (bank.connection() for bank in banks)
        self.environment = os.environ | {"PYTHONPATH": str(package)}
        self.command = [way, "--cell", cell.chubby_hosts(), "--accounts", ACCOUNTS, "--seconds", 86_400,
                        postgres, mariadb]
        if isinstance(way, str):
            self.command = ["/usr/bin/python3", ROOT / "tests/system/txn/teller.py", way, cell.chubby_hosts(),
                            postgres.split(":", 1)[1], mariadb.split("=")[1].split()[0], ACCOUNTS]
        self.verdicts = {}  # by the name of the transfer
        self.start()

    def start(self):
        seed = [] if self.command[0] == "/usr/bin/python3" else ["--seed", random.randrange(2**32)]
        self.process = subprocess.Popen(child([*self.command, *seed]), stdout=subprocess.PIPE, text=True,
                                        env=self.environment)
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self):
        for line in self.process.stdout:
            name, verdict = line.split()[:2]
            self.verdicts[name] = verdict

    def kill(self):
        code = self.process.poll()
        self.process.kill()
        self.process.wait()
        self.reader.join()
        self.process.stdout.close()
        expect(code is None, f"{self.command} ended by itself with {code}")

    def count(self, verdict="committed"):
        return list(self.verdicts.values()).count(verdict)

    def settle_interrupted(self, client):
        """A successor asks about the transfers that have no verdict. Returns how many got which."""
        names = [name for name, verdict in self.verdicts.items() if verdict in ("begun", "undecided")]
        self.verdicts |= {name: client.settle(name).value for name in names}
        return Counter(self.verdicts[name] for name in names)


@contextlib.contextmanager
def killing(tellers):
    with contextlib.ExitStack() as at_end:
        for teller in tellers:
            at_end.callback(teller.kill)
        yield


def check_verdicts(servers, verdicts):
    """Checks that money is conserved, that each transfer is whole, and that each verdict agrees with the databases."""
    judge(servers, ACCOUNTS, [])
    made = {name for name, _ in transfers_of(servers[0])}
    wrong = [(name, verdict) for name, verdict in verdicts if verdict != ("committed" if name in made else "aborted")]
    expect(not wrong, f"{len(wrong)} verdicts disagree with the databases: {wrong[:10]}")
    return made
