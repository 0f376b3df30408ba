#!/usr/bin/python3
"""The pages for users, typed as they stand, in their order, on machines of one's own (machines.py).

    pages_test.py [--only PAGE]

Each page has a function here, which says on which machine a block is typed and what people do between. A command must
end with 0 and print what the page shows, but for numbers; a block that nobody types fails the page. Prints how each
page went and `N passed, M failed`.
"""
import functools
import re
import sys
from collections.abc import Callable

from harness.cache import package_file
from harness.cases import run_chosen
from harness.manual.cells import SETTINGS, add_settings, expect, member_settings, start_cell
from harness.manual.machines import ROOT, Failed, Machine, network
from harness.manual.page import Page, commands
from migration import migrate


def systemd(page: Page, machines: list[Machine]) -> None:
    one = machines[0]
    for machine in machines:
        machine.stand_in("apt", "systemctl start conclave")
        machine.stand_in("journalctl", "tail /var/log/conclave.log")
    page.type(*machines)
    for machine in machines:
        member_settings(machine)
    page.type_at_once(machines)
    page.type(one)
    page.type(one)


def upgrades(page: Page, machines: list[Machine]) -> None:
    one, *others = machines
    start_cell(machines, super_digest_on(one))
    page.type(one)
    page.type(*others, one)
    one.type("export CONCLAVE_AUTH=digest:super:secret")
    page.type(one, asks="conclave upgrade finalize")


def super_digest_on(machine: Machine) -> str:
    hash_of_super = machine.type("printf super:secret | openssl dgst -sha1 -binary | base64")
    return f'[clients]\nsuper_digest = "super:{hash_of_super}"'


def repair(page: Page, machines: list[Machine]) -> None:
    one, _, three, four = machines
    settings = (super_digest_on(one), "[cell]\nreconfig = true")
    start_cell(machines[:3], *settings)
    one.type("export CONCLAVE_AUTH=digest:super:secret")
    membership_page = Page("operate/membership.md")
    membership_page.skip_to("toml")
    member_settings(four, *settings, membership_page.take("toml").text)
    four.type("systemctl start conclave &")
    page.type(one)
    page.type(one, instead={"--replace-after 5m": "--replace-after 2s --stable-for 1s"})
    three.type("systemctl stop conclave")
    one.type("until conclave why repair | grep -q 'is now a voter'; do sleep 0.1; done")
    page.take("")  # what it has printed; repair_test.py reads that
    page.type(one)


def troubleshooting(page: Page, machines: list[Machine]) -> None:
    start_cell(machines)
    for machine in machines:  # one of these restarts changes the master
        machine.type("systemctl restart conclave")
    page.type(machines[0])


def backup(page: Page, machines: list[Machine]) -> None:
    one = machines[0]
    for machine in machines:
        machine.type("mkdir -p -m 777 /mnt/backups /mnt/backups/conclave /mnt/elsewhere")
    start_cell(machines, super_digest_on(one), page.take("toml").text)
    one.type("conclave put /before here && until [ -d /mnt/backups/conclave/*/000002-*.archive ]; do sleep 0.1; done")
    one.type("until conclave status | grep -q ' s ago'; do sleep 0.1; done")
    # The file CLAIM exists only while a replica writes to the directory.
    page.type(one, instead={"ls /mnt/backups/conclave/*": "ls /mnt/backups/conclave/* | grep -v CLAIM"})
    page.type(one)
    page.type(one)
    page.type(one, instead={"--every 10s": "--every 10s &"})
    one.type("until conclave backup verify /mnt/elsewhere/2026-12; do sleep 0.1; done; kill $! && wait $!")
    newest = page.type(one).split()[-1]
    page.type(one, instead={"2026-12-21T04:05:06Z": newest})
    page.blocks.reverse()  # three alternatives remain: recover from the archive, recover from a disk, restore a backup
    page.type(one, asks="conclave recover")
    one.type("rm -r /var/lib/conclave/recovered && systemctl stop conclave")
    begin_again(machines, page.type(one, asks="conclave recover"))
    begin_again(machines, page.type(one))


def begin_again(machines: list[Machine], printed: str) -> None:
    """What `recover` and `restore` tell to do: the first replica serves alone, with what there was."""
    one = machines[0]
    incarnation = re.search(r"incarnation = \S+", printed)
    directory = re.search(r"data directory (\S+)", printed)
    if not incarnation or not directory:
        raise Failed(f"it does not tell what to do:\n{printed}")
    for machine in machines:
        machine.type("systemctl stop conclave")
    member_settings(one, f"[cell]\n{incarnation[0]}", f'[replica]\ndata_directory = "{directory[1]}"')
    one.type("systemctl start conclave")
    expect(one.type("conclave cat /before"), "here")


def membership(page: Page, machines: list[Machine]) -> None:
    one, _, three, four = machines
    super_digest = f'[clients]\nsuper_digest = "super:{page.type(one)}"'
    reconfig = "[cell]\nreconfig = true"
    start_cell(machines[:3], super_digest, reconfig)
    page.type(one)
    member_settings(four, super_digest, reconfig, page.take("toml").text)
    four.type("systemctl start conclave &")  # it serves when it is a member
    page.type(one)
    page.type(one)
    fresh = "systemctl stop conclave && rm -r /var/lib/conclave/* && { systemctl start conclave & }"
    three.type(fresh)
    one.type("conclave member replace 4 '3=10.0.0.3:2888;10.0.0.3:2181'")
    four.type(fresh)
    page.type(one)
    four.type(fresh)
    page.type(one, instead={"3 '3=10.0.0.3:2888;10.0.0.3:2181'": "4 '4=10.0.0.4:2888;10.0.0.4:2181'"})


def registry(page: Page, machines: list[Machine]) -> None:
    one, two = machines
    begin, services = page.take("sh"), page.take("toml")
    two.write("services.toml", services.text)
    two.type("mkdir -p /run/web && touch /run/web/ready && mkdir www && touch www/health && cd www")
    two.type("python3 -m http.server 8080 & python3 -m http.server 5432 & cd ..")
    for command in commands(begin.text):
        page.run(begin, [(command, "")], two if "on another machine" in command else one)
        if "gossip.keys" in command and "openssl" in command:
            two.write("gossip.keys", one.read("gossip.keys"))
            two.type("chmod 600 gossip.keys")
    one.type("until conclave registry services web | grep -q passing; do sleep 0.1; done")
    expect(page.type(one), '"Port":9000')
    page.take("toml")  # of a replica
    page.type(one)
    one.type("conclave agent --name host7 --listen 10.0.0.1:7947 --http 127.0.0.1:7981 --keys gossip.keys "
             "--join 10.0.0.1 & host7=$!")
    one.type("until conclave registry members | grep -q host7; do sleep 0.1; done; kill -KILL $host7")
    one.type("until conclave registry members | grep host7 | grep -q dead; do sleep 0.1; done")
    page.type(one)
    expect(page.type(one), "10.0.0.2")


def dns(page: Page, machines: list[Machine]) -> None:
    start_cell(machines)
    one = machines[0]
    one.type("ip address add 10.0.0.9/24 dev card")
    expect(page.type(one), "10.1.0.1", "0 10 8080 web1.example.com.")
    while page.blocks:
        page.take("")  # records, and answers


def recipes(page: Page, machines: list[Machine]) -> None:
    """Their commands for the shell. The tests of the client library run the code, those of transactions the rest."""
    start_cell(machines)
    one = machines[0]
    endless = ("conclave events", "conclave elect /svc/leader --follow")
    docs = ROOT / "docs"
    addons = [docs / "addons" / name for name in ("flows.md", "groups.md", "transactions.md")]
    for file in sorted([*docs.glob("develop/recipes/*.md"), *addons], key=lambda file: file.name):
        recipe = Page(str(file.relative_to(docs)))
        recipe.blocks = [block for block in recipe.blocks if block.language == "sh" and "txn recover" not in block.text]
        while recipe.blocks:
            beside = {"sleep 60": "sleep 60 &"} if "sleep 60" in recipe.blocks[0].text else {}
            recipe.type(one, instead=beside, endless=endless)
        page.typed += recipe.typed


def certificates(page: Page, machines: list[Machine]) -> None:
    """The page makes those of the first replica; those of the others are made like them."""
    one, *others = machines
    block = page.take("sh")
    page.run(block, [(command, "") for command in commands(block.text)], one)
    for_one = next(command for command in commands(block.text) if "replica.key" in command)
    for other in others:
        for_other = for_one.replace("replica 1", f"replica {other.number}").replace(one.host, other.host)
        for_other = for_other.replace(one.address, other.address).replace("replica.", f"replica{other.number}.")
        one.type(for_other)
        other.write("authority.pem", one.read("authority.pem"))
        for kind in ("key", "pem"):
            other.write(f"replica.{kind}", one.read(f"replica{other.number}.{kind}"))


def security(page: Page, machines: list[Machine]) -> None:
    one, *others = machines
    certificates(page, machines)
    page.type(*machines)
    settings = [page.take("toml").text]
    for machine in machines:
        member_settings(machine, *settings)
    page.type(*machines)
    start_cell(machines, *settings)
    page.type(one)
    settings.append("[tls]\n" + page.take("toml").text)
    one.write("client.py", page.take("python").text)
    expect(one.type("/usr/bin/python3 client.py"), "zookeeper")
    one.install_zookeeper()
    expect(page.type(one), "[zookeeper]")
    page.take("c")  # Debian's client is built without OpenSSL
    one.write("stunnel.conf", page.take("ini").text)
    expect(one.type("stunnel4 stunnel.conf && conclave status --tls-ca '' 127.0.0.1"), "master")
    settings.append("[tls]\n" + page.take("toml").text)
    start_cell(machines, *settings)
    expect(one.type("conclave ls / --servers zoo1.example"), "zookeeper")
    page.type(one)
    for other in others:
        other.write("/etc/conclave/revoked.pem", one.read("revoked.pem"))
    settings.append("[tls]\n" + page.take("toml").text)
    start_cell(machines, *settings)
    expect(one.type("! conclave status zoo1.example:2281 2>&1"), "revoked")


KERBEROS = """[libdefaults]
  default_realm = EXAMPLE
  dns_lookup_kdc = false
  rdns = false
[realms]
  EXAMPLE = {
    kdc = 10.0.0.1
  }
"""


def logins(page: Page, machines: list[Machine]) -> None:
    one = machines[0]

    def restart() -> None:
        """As it was installed, but for others than this machine too."""
        one.type(f"sed s/127.0.0.1/{one.address}/ {ROOT}/packaging/debian/conclave.toml >{SETTINGS}")
        for lines in settings:
            add_settings(one, lines)
        one.type("systemctl restart conclave")

    one.write("/etc/conclave/jaas.conf", page.take("").text)
    page.type(one)
    settings = [page.take("toml").text]
    restart()
    one.write("client.py", page.take("python").text)
    expect(one.type("/usr/bin/python3 client.py"), "zookeeper")
    one.write("client.conf", page.take("").text)
    one.install_zookeeper()
    expect(page.type(one), "[zookeeper]")
    page.type(one, asks="conclave user add", answer="a long password")
    settings.append("[login]\n" + page.take("toml").text)
    restart()
    one.type("(umask 077 && echo 'a long password' >password) && export CONCLAVE_PASSWORD_FILE=password")
    expect(page.type(one), "zookeeper")
    one.write("/etc/krb5.conf", KERBEROS)
    modules = package_file("usr/lib/*/krb5/plugins/kdb")
    one.write("/etc/krb5kdc/kdc.conf", f"[dbmodules]\n  db_module_dir = {modules}")
    one.type("mkdir -p /var/lib/krb5kdc && kdb5_util create -s -P master && krb5kdc")
    page.type(one)
    page.type(one)
    settings.append("[login]\n" + page.take("toml").text)
    restart()
    one.type("kadmin.local -q 'add_principal -pw secret alice' && kinit alice <<<secret")
    by_password = '"DIGEST-MD5", "username": "alice", "password": "a long password"'
    one.write("client.py", one.read("client.py").replace(by_password, '"GSSAPI"'))
    expect(one.type("/usr/bin/python3 client.py"), "zookeeper")


def mirrors(page: Page, machines: list[Machine]) -> None:
    *source, site = machines
    start_cell(source)
    site.type("systemctl start conclave")
    page.type(site)
    site.type("MIRROR=$! && until conclave mirror status; do sleep 0.1; done")
    page.type(site, instead={"m4": site.type("hostname")})
    page.take("sh")  # the service, which tests/package starts
    site.type("conclave shell $SOURCE deleteall /global && conclave shell $SOURCE create /global anew")
    site.type("until conclave mirror status | grep -q held; do sleep 0.1; done")
    page.type(site, instead={"conclave mirror status": "! conclave mirror status"})
    expect(site.type("conclave cat /global"), "anew")
    site.type("kill $MIRROR && wait $MIRROR")
    page.type(site)
    site.type("conclave put /global mine")
    page.type(site)
    expect(site.type("conclave cat /daily/global"), "anew")


PAGES: dict[str, tuple[int, Callable[[Page, list[Machine]], None]]] = {
    "operate/systemd.md": (3, systemd),
    "operate/upgrades.md": (3, upgrades),
    "operate/troubleshooting.md": (3, troubleshooting),
    "operate/backup.md": (3, backup),
    "operate/membership.md": (4, membership),
    "operate/repair.md": (4, repair),
    "addons/registry.md": (2, registry),
    "addons/dns.md": (3, dns),
    "addons/mirrors.md": (4, mirrors),
    "operate/security.md": (3, security),
    "operate/logins.md": (1, logins),
    "develop/recipes/README.md": (3, recipes),
    "migrate/from-zookeeper.md": (3, migrate),
}


def type_whole(name: str) -> None:
    count, type_page = PAGES[name]
    page = Page(name)
    with network(count) as machines:
        type_page(page, machines)
    page.done()
    print(f"        {name}: {page.typed} commands", flush=True)


if __name__ == "__main__":
    sys.exit(run_chosen({name: functools.partial(type_whole, name) for name in PAGES}, __doc__))
