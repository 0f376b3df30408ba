"""Apache ZooKeeper as Debian packages it, behind the interface of cell.py: the reference to compare with.

It is the installed release, or the one in the directory that ZOOKEEPER_JARS names (zookeeper_39.py downloads one).
Logging goes to the replica's log by slf4j-simple when that is installed and nowhere otherwise. Settings are ZooKeeper's
defaults (fsync before acknowledgement is one of them).
"""
import os
import pathlib
import re
import shutil
import zipfile

from harness.cases import Skipped
from harness.cell import Ensemble, EnsembleError
from harness.timing import is_latency_run

JARS = pathlib.Path(os.environ.get("ZOOKEEPER_JARS", "/usr/share/java")).resolve()
JAR = JARS / "zookeeper.jar"
LOGGER = JARS / "slf4j-simple.jar"
# The manifest leaves these out: the logger, and what TLS between servers needs.
MORE_JARS = [LOGGER.name, "netty-codec.jar", "netty-resolver.jar", "netty-transport-native-unix-common.jar"]


def release(jars=JARS):
    """Such as (3, 9, 3)."""
    with zipfile.ZipFile(jars / JAR.name) as jar:
        properties = jar.read("META-INF/maven/org.apache.zookeeper/zookeeper/pom.properties").decode()
    return tuple(int(number) for number in re.search(r"version=(\d+)\.(\d+)\.(\d+)", properties).groups())


def need_sound_leader() -> None:
    """Skips the case with the one release whose leader can lose transactions."""
    if release() == (3, 9, 3):
        raise Skipped("ZooKeeper 3.9.3 leaves out transactions when it leads (ZOOKEEPER-4925)")


def class_path(jars):
    """The manifest names libraries in /usr/share/java, so those in `jars` must come before it."""
    with zipfile.ZipFile(jars / JAR.name) as jar:
        manifest = re.sub(r"\r?\n ", "", jar.read("META-INF/MANIFEST.MF").decode())
    names = re.findall(r"/usr/share/java/(\S+)", manifest) + MORE_JARS + [JAR.name]
    return ":".join(str(jars / name) for name in names if (jars / name).is_file())


class ZooKeeperEnsemble(Ensemble):
    name = "zookeeper"
    start_deadline_s = 60

    def __init__(self, *args, java_options=(), jars=JARS, **kwargs):
        self.jars = jars
        self.java = shutil.which("java")
        if not self.java or not (jars / JAR.name).is_file():
            raise EnsembleError("Apache ZooKeeper is not installed (Debian packages zookeeper and default-jre-headless)")
        self.java_options = list(java_options)
        if not is_latency_run():  # A functional test ends before the optimizing compiler pays off.
            self.java_options += ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]
        super().__init__(*args, **kwargs)

    def default_settings(self):
        return super().default_settings() | {"admin.enableServer": "false", "extendedTypesEnabled": "true"}

    def command(self, replica):
        return [
            self.java,
            "-Dzookeeper.extendedTypesEnabled=true",
            "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
            "-Dzookeeper.jmx.log4j.disable=true",
            *self.java_options,
            "-cp",
            class_path(self.jars),
            "org.apache.zookeeper.server.quorum.QuorumPeerMain",
            str(replica.config),
        ]
