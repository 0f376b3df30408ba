"""A client that creates one node after the other while its cell is changed, and knows which were acknowledged."""
import threading
import time

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException
from kazoo.handlers.threading import KazooTimeoutError
from kazoo.retry import KazooRetry

from harness.cases import expect
from harness.kazoo_clients import end

PAUSE_S = 0.02
DEADLINE_S = 60


def connected(hosts: str) -> KazooClient:
    client = KazooClient(hosts, timeout=30, connection_retry=KazooRetry(max_tries=-1, delay=0.05, max_delay=0.2))
    client.start(DEADLINE_S)
    return client


class SteadyWriter:
    def __init__(self, hosts: str, path: str = "/written") -> None:
        self.path = path
        self.acknowledged: set[str] = set()
        self.longest_wait_s = 0.0
        self.client = connected(hosts)
        self.session = self.client.client_id
        KazooRetry(max_tries=-1, deadline=DEADLINE_S)(self.client.ensure_path, path)
        self.ending = threading.Event()
        self.thread = threading.Thread(target=self.write, daemon=True)
        self.thread.start()

    def write(self) -> None:
        last = time.monotonic()
        while not self.ending.wait(PAUSE_S):
            try:
                made = self.client.create_async(f"{self.path}/", sequence=True).get(timeout=DEADLINE_S)
            except (KazooException, KazooTimeoutError):
                continue
            self.acknowledged.add(made.rpartition("/")[2])
            self.longest_wait_s = max(self.longest_wait_s, time.monotonic() - last)
            last = time.monotonic()

    def finish(self) -> str:
        """It must still get writes acknowledged, in the session with which it began."""
        count, deadline = len(self.acknowledged), time.monotonic() + DEADLINE_S
        while len(self.acknowledged) == count and time.monotonic() < deadline:
            time.sleep(PAUSE_S)
        self.ending.set()
        self.thread.join()
        session = self.client.client_id
        end(self.client)
        expect(len(self.acknowledged) > count, "no write is acknowledged any more")
        expect(session == self.session, "the writer has lost its session")
        return f"{len(self.acknowledged)} writes in one session, longest wait {self.longest_wait_s:.1f} s"

    def expect_all_at(self, *hosts: str) -> None:
        for host in hosts:
            client = connected(host)
            again = KazooRetry(max_tries=-1, deadline=DEADLINE_S)
            again(client.sync, self.path)
            missing = self.acknowledged - set(again(client.get_children, self.path))
            end(client)
            expect(not missing, f"{host} lacks {len(missing)} acknowledged writes")
