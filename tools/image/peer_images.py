"""Images of Debian's etcd and ZooKeeper, made as Conclave's is, for tests and benchmarks."""
import pathlib

from debian_image import Image, build

FOLDER = pathlib.Path(__file__).resolve().parents[2] / "build/image"
CONCLAVE = FOLDER / "conclave.tar"
JAVA = ("/usr/lib/jvm/default-java/bin/java", "-cp", "/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar",
        "org.apache.zookeeper.server.quorum.QuorumPeerMain")


def configure_zookeeper(root: pathlib.Path) -> None:
    (root / "etc/zoo.cfg").write_text("dataDir=/var/lib/data\nclientPort=2181\nadmin.enableServer=false\n")


ETCD = Image(name="localhost/etcd:debian", user_name="etcd", packages=["etcd-server"], owned=["var/lib/data"],
             entrypoint=["etcd"], command=["--data-dir=/var/lib/data"])
ZOOKEEPER = Image(name="localhost/zookeeper:debian", user_name="zookeeper", owned=["var/lib/data"],
                  packages=["default-jre-headless", "libzookeeper-java"], finish=configure_zookeeper,
                  entrypoint=JAVA, command=["/etc/zoo.cfg"])


def archive_of(image: Image) -> pathlib.Path:
    """It is made the first time, which needs the network."""
    archive = FOLDER / f"{image.user_name}.tar"
    if not archive.exists():
        build(image, archive)
    return archive
