"""The external cell of docs/develop/kubernetes.md, set up with the commands of that page."""
import yaml

from cluster import run
from harness.cell import ROOT, conclave_binary
from harness.manual.cells import start_cell
from harness.manual.page import Page

PAGE = "develop/kubernetes.md"
FILES = "/etc/kubernetes/pki/conclave"
GATEWAY = "10.0.0.100"


def halves():
    """Returns the page twice: with the blocks about kubeadm's image, and with those about the external cell."""
    first, second = Page(PAGE), Page(PAGE)
    heading = (ROOT / "docs" / PAGE).read_text().splitlines().index("## Use an external cell")
    first.blocks = [block for block in first.blocks if block.line < heading]
    second.blocks = [block for block in second.blocks if block.line > heading]
    return first, second


def plug_in(machines):
    """Connects the sandbox to the switch of the machines, as their router."""
    pid = run("pgrep", "-P", str(machines[0].shell.pid)).strip()
    for command in (f"ip link add uplink type veth peer name outside netns {pid}", "ip link set uplink up",
                    f"ip address add {GATEWAY}/24 dev uplink",
                    f"nsenter --net --target {pid} ip link set outside master switch up"):
        run(*command.split())
    for machine in machines:
        machine.type(f"ip route add default via {GATEWAY}")


class ExternalCell:
    def __init__(self, machines, node):
        """`node` is a shell on a control plane node. It is left in the directory FILES."""
        self.node, self.page = node, halves()[1]
        plug_in(machines)
        node.type(f"export PATH={conclave_binary().parent}:$PATH")
        self.page.type(node)
        for machine in machines:
            machine.write("authority.pem", node.read("authority.pem"))
            for suffix in ("pem", "key"):
                machine.write(f"replica.{suffix}", node.read(f"{machine.address}.{suffix}"))
        self.page.type(*machines)
        start_cell(machines, *self.page.take("toml").text.split("\n\n"))
        self.configuration = self.page.take("yaml").text
        self.section = yaml.safe_load(self.configuration)["etcd"]

    def import_snapshot(self):
        """Imports FILES/etcd.db."""
        self.page.type(self.node)
        self.page.done()

    def flags(self):
        """Returns the flags of the API server that the page names."""
        values = self.section["external"]
        return [f"--etcd-servers={','.join(values['endpoints'])}",
                *(f"--etcd-{kind}file={values[f'{kind}File']}" for kind in ("ca", "cert", "key"))]
