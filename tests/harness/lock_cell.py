"""A cell whose lock service uses TLS."""
import os
import re
import subprocess
from typing import Optional

from harness.cases import expect
from harness.cell import Cell, Replica, build_folder
from harness.certificates import Authority
from harness.lock_commands import SHORT_LEASES
from harness.program import Program
from harness.timing import hang_guard

THREADS, ROUNDS = 3, 60
Files = tuple[str, str, str]  # authorities, certificate, key


class LockCell(Cell):
    """A cell whose replicas have certificates, and a file of users. `both`: its lock service takes connections with TLS
    and without."""

    def __init__(self, lock_service: str) -> None:
        self.lock_service = lock_service
        self.signer: Optional[Authority] = None
        super().__init__(settings=SHORT_LEASES | {"conclave.chubby.hello_timeout_ms": int(1000 * hang_guard(5))})

    def configure(self, replica: Replica) -> None:
        if self.signer is None:
            self.signer = Authority(self.directory)
            self.signer.sign("server")
            (self.directory / "users").touch(mode=0o600)
        super().configure(replica)
        with replica.config.open("a") as config:
            config.write(f"conclave.login.lock_users={self.directory}/users\n"
                         f"ssl.keyStore.location={self.directory}/server.pem\n"
                         f"conclave.tls.key={self.directory}/server.key\n"
                         f"ssl.trustStore.location={self.directory}/authority.pem\n"
                         f"conclave.tls.lock_service={self.lock_service}\n")

    def sign(self, name: str) -> Files:
        assert self.signer is not None
        return (f"{self.directory}/authority.pem", *self.signer.sign(name))

    def contender(self, file: str, rounds: int, *files: str) -> Program:
        """Threads that want one lock. With files: over TLS."""
        return Program([build_folder() / "chubby_contend", self.chubby_hosts(), file, THREADS, rounds, *files],
                       os.environ)

    def change(self, lock_service: str, program: Program) -> None:
        """The setting, at one replica after the other, while the program works."""
        for number, replica in self.replicas.items():
            text = replica.config.read_text()
            replica.config.write_text(re.sub(r"(?<=tls\.lock_service=).*", lock_service, text))
            self.stop(number)
            self.start(number)
            self.wait_serving()
            goes_on(program)

    def options(self, name: str) -> list[str]:
        """Of a command that shows this certificate."""
        authorities, certificate, key = self.sign(name)
        return ["--servers", self.chubby_hosts(), "--tls-ca", authorities, "--tls-cert", certificate, "--tls-key", key]

    def expect_of(self, command: list[str], code: int, said: str, text: str = "", **environment: str) -> None:
        done = subprocess.run([str(self.binary), *command], input=text, env=os.environ | environment,
                              capture_output=True, text=True, timeout=hang_guard(30), check=False)
        expect(done.returncode == code and said in done.stdout + done.stderr, f"not {code}, {said}: {done}")

    def plain_connections(self) -> int:
        master = self.wait_serving()
        return int(self.mntr(master)["zk_conclave_lock_plain_connections"])


def goes_on(program: Program) -> None:
    """It has the lock again, from now on."""
    while not program.lines.empty():
        program.lines.get_nowait()
    program.until("^round")
