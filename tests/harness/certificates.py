"""A certificate authority for tests."""
import pathlib
import subprocess
import time

from harness.cases import expect

HOSTS = "subjectAltName=DNS:localhost,IP:127.0.0.1"


class Authority:
    """Signs certificates, by the commands of docs/operate/security.md. Files are NAME.pem and NAME.key."""

    def __init__(self, directory: pathlib.Path, name: str = "authority") -> None:
        self.directory, self.name = directory, name
        self.make(name, f"/CN={name}", "-x509", "-days", "3650", "-addext", "basicConstraints=critical,CA:TRUE",
                  "-addext", "keyUsage=critical,keyCertSign,cRLSign")

    def make(self, name: str, subject: str, *options: str) -> None:
        self.openssl("req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", subject,
                     *options, "-keyout", f"{name}.key", "-out", f"{name}.pem")

    def sign(self, name: str, hosts: str = HOSTS) -> tuple[str, str]:
        self.make(name, f"/CN={name}", "-x509", "-days", "365", "-CA", f"{self.name}.pem", "-CAkey", f"{self.name}.key",
                  "-addext", "basicConstraints=CA:FALSE", "-addext", hosts)
        return self.files(name)

    def sign_expired(self, name: str) -> tuple[str, str]:
        self.make(name, f"/CN={name}")
        self.openssl("x509", "-req", "-in", f"{name}.pem", "-CA", f"{self.name}.pem", "-CAkey", f"{self.name}.key",
                     "-days", "0", "-out", f"{name}.pem")
        time.sleep(1)  # it is valid in the second in which it was signed
        return self.files(name)

    def pack(self, certificate: str, key: str, name: str) -> None:
        self.openssl("pkcs12", "-export", "-in", certificate, "-inkey", key, "-passout", "pass:secret", "-out", name)

    def files(self, name: str) -> tuple[str, str]:
        return str(self.directory / f"{name}.pem"), str(self.directory / f"{name}.key")

    def openssl(self, *arguments: str) -> None:
        done = subprocess.run(["openssl", *arguments], cwd=self.directory, capture_output=True, text=True, check=False)
        expect(done.returncode == 0, f"openssl {arguments[0]}: {done.stderr}")
