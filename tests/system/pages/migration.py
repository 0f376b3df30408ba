"""The page about the way from Apache ZooKeeper, typed on three machines where it runs, and the way back."""
import re

from harness.manual.cells import expect, start_cell
from harness.manual.machines import Machine
from harness.manual.page import Page
from harness.zk_ensemble import need_sound_leader

ZOOKEEPER = """[Service]
User=zookeeper
ExecStart=/usr/bin/java -Xmx96m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp /usr/share/java/zookeeper.jar \
org.apache.zookeeper.server.quorum.QuorumPeerMain /etc/zookeeper/conf/zoo.cfg
"""
ZOO_CFG = """tickTime=2000
initLimit=10
syncLimit=5
dataDir=/var/lib/zookeeper
clientPort=2181
admin.enableServer=false
4lw.commands.whitelist=*
server.1=10.0.0.1:2888:3888
server.2=10.0.0.2:2888:3888
server.3=10.0.0.3:2888:3888
"""
SRVR = "{ echo srvr | curl --silent --max-time 2 telnet://$(hostname):2181; }"


def wait_for_mode(one: Machine, *modes: str) -> None:
    """Until the server that listens on this machine says so."""
    words = "|".join(modes)
    one.type(f"until {SRVR} | grep -qE 'Mode: ({words})'; do sleep 0.2; done")


def move(one: Machine, source: str, other: Machine, place: str) -> None:
    """A directory, with its owners."""
    packed = one.type(f"tar --create --gzip --directory {source} . | base64 && rm -r {source}")
    other.write("packed", packed)
    other.type(f"mkdir -p {place} && base64 -d packed | tar --extract --gzip --directory {place}")


def migrate(page: Page, machines: list[Machine]) -> None:
    need_sound_leader()
    one = machines[0]
    for machine in machines:
        machine.write("/etc/systemd/system/zookeeper.service", ZOOKEEPER)
        machine.install_zookeeper()
        machine.write("/etc/zookeeper/conf/zoo.cfg", ZOO_CFG)
        machine.type("install -d -o zookeeper -g zookeeper /var/lib/zookeeper")
        machine.type(f"echo {machine.number} >/var/lib/zookeeper/myid && systemctl start zookeeper")
    for machine in machines:
        wait_for_mode(machine, "leader", "follower")
    one.type("conclave shell 10.0.0.1 create /before here")
    page.type(one)
    more = page.take("").text
    page.take("")  # an observer
    follower = next(machine for machine in machines if "follower" in machine.type(SRVR))
    follower.write("/etc/systemd/system/conclave-join.service", page.take("").text)
    follower.write("/etc/zookeeper/conf/zoo.cfg", ZOO_CFG + more)
    for _ in range(2):  # there, and back
        page.type(follower)
        wait_for_mode(follower, "follower")
    page.type(follower)  # for `reconfig`
    page.take("sh")  # for a key store of Java's
    page.take("")  # for servers that log in to each other
    page.type(*machines)
    page.type(one)
    made = page.type(one)
    for machine in machines:
        move(one, f"/var/lib/conclave/new/{machine.number}", machine, "/var/lib/conclave/moved")
    incarnation = re.search(r"incarnation = \S+", made)
    start_cell(machines, f"[cell]\n{incarnation and incarnation[0]}",
               '[replica]\ndata_directory = "/var/lib/conclave/moved"')
    expect(one.type("conclave cat /before"), "here")
    master = next(machine for machine in machines if "leader" in machine.type(SRVR))
    page.type(master, instead={"--from /var/lib/conclave": "--from /var/lib/conclave/moved"})
    for machine in machines:
        machine.type("systemctl stop conclave")
    page.type(master)
    for machine in machines:
        move(master, f"/var/lib/zookeeper/back/{machine.number}", machine, "/var/lib/zookeeper/moved")
        machine.write("/etc/zookeeper/conf/zoo.cfg", ZOO_CFG.replace("/var/lib/zookeeper", "/var/lib/zookeeper/moved"))
        machine.type("systemctl start zookeeper")
    wait_for_mode(one, "leader", "follower")
    expect(one.type("conclave shell 10.0.0.1 get /before"), "here")
