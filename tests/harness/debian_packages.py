"""Unpacks packages of another Debian release into the cache, without installing them and without root."""
import pathlib
import subprocess
import sys
import tempfile

from harness.cache import cached

KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"
PEER_SUITE = "trixie"  # Debian 13 has ZooKeeper 3.9 and etcd 3.5


def debian_archive() -> str:
    """Returns the address of the main Debian archive in this machine's apt sources."""
    found = subprocess.run(["apt-get", "indextargets", "--format", "$(REPO_URI)", "Created-By: Packages",
                            "Origin: Debian", "Label: Debian"], check=True, stdout=subprocess.PIPE, text=True).stdout
    if not found:
        sys.exit("apt knows no Debian archive: run apt-get update")
    return found.split()[0]


def unpack(folder: str, suite: str, packages: list[str], pattern: str) -> pathlib.Path:
    """Downloads the packages with their dependencies, once, and unpacks the files that match the pattern.

    Returns FOLDER/SUITE in the cache. apt runs with lists and a cache of its own.
    """
    def fill(root: pathlib.Path) -> None:
        with tempfile.TemporaryDirectory(dir=root.parent) as name:
            work = pathlib.Path(name)
            for part in ("lists/partial", "archives/partial", "parts"):
                (work / part).mkdir(parents=True)
            (work / "status").touch()
            (work / "sources.list").write_text(f"deb [signed-by={KEYRING}] {debian_archive()} {suite} main\n")
            places = {"Dir::Etc::SourceList": "sources.list", "Dir::Etc::SourceParts": "parts", "Dir::Cache": ".",
                      "Dir::State::Lists": "lists", "Dir::State::Status": "status"}
            apt = ["apt-get", "-qq", *(f"-o{key}={work / place}" for key, place in places.items())]
            subprocess.run([*apt, "update", "--error-on=any"], check=True)
            subprocess.run([*apt, "install", "--download-only", "--no-install-recommends", *packages], check=True)
            for package in (work / "archives").glob(pattern):
                subprocess.run(["dpkg-deb", "--extract", package, root], check=True)

    return cached(f"{folder}/{suite}", fill)


def promtool_program() -> str:
    """Downloads promtool on first use. Debian 12 has it only together with a Prometheus server."""
    return str(unpack("promtool", PEER_SUITE, ["promtool"], "promtool_*") / "usr/bin/promtool")


def etcd_program() -> str:
    """Downloads etcd 3.5 on first use."""
    return str(unpack("etcd", PEER_SUITE, ["etcd-server"], "etcd-server_*") / "usr/bin/etcd")


def fetch_zookeeper(suite: str) -> pathlib.Path:
    """Returns the directory with the jars."""
    return unpack("zookeeper", suite, ["libzookeeper-java", "libslf4j-java"], "*-java_*.deb") / "usr/share/java"
