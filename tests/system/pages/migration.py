"""The page about the way from Apache ZooKeeper, typed on three machines where it runs, and the way back."""
from harness.manual.cells import expect
from harness.manual.machines import Machine, at_once
from harness.manual.page import Page, steps
from harness.zk_ensemble import release

ZOOKEEPER = """[Unit]
SourcePath=/etc/init.d/zookeeper
[Service]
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
UNIT = "/etc/systemd/system/conclave-join.service"
SRVR = "{ echo srvr | curl --silent --max-time 2 telnet://$(hostname):2181; }"


def wait_for_mode(one: Machine, *modes: str) -> None:
    """Until the server that listens on this machine says so."""
    words = "|".join(modes)
    one.type(f"until {SRVR} | grep -qE 'Mode: ({words})'; do sleep 0.2; done")


def start_as_root_by_mistake(one: Machine) -> None:
    """ZooKeeper has the ports, so the start fails. The check must notice the lock file that it leaves."""
    join = "conclave migrate join --zoo-cfg /etc/zookeeper/conf/zoo.cfg"
    expect(one.type(f"! {join} 2>&1"), "running as root")
    expect(one.type(f"! {join} --check 2>&1"), "zookeeper has no permission to write to /var/lib/zookeeper/LOCK")
    one.type("chown zookeeper /var/lib/zookeeper/LOCK")


def migrate(page: Page, machines: list[Machine]) -> None:
    properties, unit, check_files, switch, check_ensemble, finish, roll_back = (page.take("") for _ in range(7))
    one = machines[0]

    def type_on(block, *chosen):
        at_once(list(chosen), lambda machine: page.run(block, steps(block.text), machine))

    def wait_for_all():
        for machine in machines:
            wait_for_mode(machine, "leader", "follower")

    def add_node(name):
        one.type(f"conclave shell 10.0.0.1 create /{name} here")
        nodes.append(name)
        expect(one.type("conclave shell 10.0.0.1 ls /"), *nodes)

    nodes = []
    version = ".".join(map(str, release()))
    for machine in machines:
        machine.write("/etc/systemd/system/zookeeper.service", ZOOKEEPER)
        machine.install_zookeeper()
        machine.write("/etc/zookeeper/conf/zoo.cfg",
                      f"{ZOO_CFG}{properties.text}conclave.clients.zookeeper_release={version}\n")
        machine.type("install -d -o zookeeper -g zookeeper /var/lib/zookeeper")
        machine.type(f"echo {machine.number} >/var/lib/zookeeper/myid && systemctl start zookeeper")
        machine.write(UNIT, unit.text.replace("zoo.cfg", "zoo.cfg --finish"))
    wait_for_all()
    add_node("before")

    start_as_root_by_mistake(one)
    type_on(check_files, *machines)
    type_on(switch, *machines)
    type_on(finish, one)
    add_node("restarted")
    type_on(roll_back, *machines[:2])
    wait_for_mode(one, "leader", "follower")
    type_on(roll_back, *machines[2:])
    wait_for_all()
    add_node("rolled-back")

    one.type(f"until {check_ensemble.text[2:].strip()} >/dev/null; do sleep 0.2; done")  # The last follower syncs.
    for machine in sorted(machines, key=lambda machine: "leader" in machine.type(SRVR)):
        machine.write(UNIT, unit.text)
        type_on(switch, machine)
        wait_for_all()
    type_on(finish, one)
    at_once(machines, lambda machine: machine.type("systemctl restart conclave-join"))
    wait_for_all()
    add_node("finished")
    expect(one.type("conclave status --servers 10.0.0.1,10.0.0.2,10.0.0.3"), "master")
