#!/usr/bin/python3
"""Automatic repair: a cell replaces destroyed machines and readmits emptied disks without a command.

Prints the cases and `N passed, M failed`.
"""
import json
import os
import re
import shutil
import sys
import time

from harness.cases import expect, run_chosen
from harness.cell import Cell, free_ports, wait_for
from harness.commands import run
from harness.manual.machines import network
from harness.superuser import AS_SUPER, SUPER_DIGEST
from harness.timing import election_toml, hang_guard, stretched
from harness.witness_cell import WitnessCell

DEADLINE_S = 60
REPLACE_AFTER_S = 3
# Creates /w/0, /w/1 ... until 100 writes after the file `stop` appears, and prints how many were lost.
WRITER = """
import json, logging, os, sys, time
from kazoo.client import KazooClient
from kazoo.exceptions import KazooException
logging.disable(logging.CRITICAL)
client = KazooClient(sys.argv[1], timeout=4, connection_retry={"max_tries": -1, "max_delay": 0.5})
client.start(150)
client.retry(client.ensure_path, "/w")
written, number, last, longest = set(), 0, time.monotonic(), 0
left = 100
while left:
    number += 1
    try:
        client.create(f"/w/{number}")
    except KazooException:
        time.sleep(0.05)
        continue
    written.add(str(number))
    left -= os.path.exists("stop")
    if len(written) == 100:
        open("writing", "w").close()
    longest, last = max(longest, time.monotonic() - last), time.monotonic()
    time.sleep(0.005)
client.retry(client.sync, "/w")
lost = written - set(client.retry(client.get_children, "/w"))
print(json.dumps({"written": len(written), "lost": len(lost), "pause": longest}))
"""


def machines_destroyed():
    """Machine 1 has the client and the switch. The voters are 2, 3 and 4, and the spares 5 and 6."""
    zones = {2: "a", 3: "b", 4: "c", 5: "a", 6: "b"}
    members = "".join(f'[[cell.members]]\nid = {n}\npeer = "10.0.0.{n}:2888"\nclient = "10.0.0.{n}:2181"\n'
                      + ('voter = false\n' if n > 4 else "") for n in zones)
    servers = ",".join(f"10.0.0.{n}" for n in zones)
    engine = os.environ.get("CONCLAVE_ENGINE", "paxos")
    with network(6) as (client, *others):
        replicas = {machine.number: machine for machine in others}
        for number, machine in replicas.items():
            machine.write("cell.toml", f'[replica]\nid = {number}\ndata_directory = "data"\nzone = "{zones[number]}"\n'
                          f'[clients]\nsuper_digest = "{SUPER_DIGEST}"\n[consensus]\nengine = "{engine}"\n'
                          f"{election_toml()}[cell]\nreconfig = true\n{members}")
            machine.type("conclave server --config cell.toml >log 2>&1 &")
        client.type(f"export CONCLAVE_SERVERS={servers} CONCLAVE_AUTH=digest:super:secret")

        def status():
            return json.loads(client.type(f"conclave status --json --timeout {stretched(0.2):g}s 2>/dev/null || true"))

        def with_mode(*modes):
            return {int(one["figures"]["id"]) for one in status()["replicas"] if one["mode"] in modes}

        wait_for(lambda: len(with_mode("leader", "follower", "observer")) == 5, DEADLINE_S, "five replicas")
        client.type("conclave repair mark 5 spare && conclave repair mark 6 spare && "
                    f"conclave repair enable --replace-after {REPLACE_AFTER_S}s --stable-for 1s")
        client.type("conclave member transfer 3")
        client.write("writer.py", WRITER)
        client.type(f"/usr/bin/python3 writer.py {servers} >written & writer=$!")
        client.type("until [ -e writing ]; do sleep 0.1; done", hang_guard(DEADLINE_S))

        times = []
        for destroyed, voters in ((3, {2, 4, 6}), (2, {4, 5, 6})):  # the first one is the master
            began = time.monotonic()
            replicas[destroyed].type("ip link set card down")
            replicas[destroyed].close()
            wait_for(lambda: with_mode("leader", "follower") == voters and status()["voters_up"] == 3, DEADLINE_S,
                     lambda: f"the voters {voters}:\n{client.type('conclave why repair')}")
            times.append(time.monotonic() - began)
            expect(times[-1] > REPLACE_AFTER_S, f"replica {destroyed} was replaced after {times[-1]:.1f} s")
        found = json.loads(client.type("touch stop; wait $writer; cat written", hang_guard(DEADLINE_S)))
        expect(found["written"] > 100 and found["lost"] == 0, str(found))
        reasons = ("replaces replica 3 with spare 6 in the same zone, because replica 3 has not answered, or made "
                   f"no progress, for {REPLACE_AFTER_S} s",
                   "Replica 5 is now a voter, and replica 2 is a spare", "spares: 2, 3")

        def explains():
            why = client.type("conclave why repair")
            return all(reason in why for reason in reasons)

        wait_for(explains, DEADLINE_S, lambda: client.type("conclave why repair"), 0.2)
        return (f"three healthy voters after {times[0]:.1f} s and {times[1]:.1f} s with --replace-after "
                f"{REPLACE_AFTER_S}s; 0 of {found['written']} writes lost; longest pause {found['pause']:.1f} s")


def emptied_disks():
    settings = {"reconfigEnabled": "true", "DigestAuthenticationProvider.superDigest": SUPER_DIGEST}
    with WitnessCell(witnesses=[3], listed=[1, 2, 3], replicas=4, settings=settings) as cell:
        cell.start()
        cell.wait_in_step(1, 2, 3)
        servers = ("--servers", cell.hosts(1, 2))

        def why():
            return run("why", "repair", *servers, code=None).stdout

        def empty(number):
            cell.kill(number)
            shutil.rmtree(cell.replicas[number].data_dir)
            cell.replicas[number].data_dir.mkdir()
            cell.configure(cell.replicas[number])
            cell.start(number)

        def votes_again(number):
            wait_for(lambda: f"Replica {number} is now a voter" in why(), DEADLINE_S, why, 0.2)

        expect("Automatic repair is disabled" in why(), why)
        expect("super user" in run("repair", "enable", *servers, code=1).stderr, "anyone may enable it")
        expect("not enabled" in run("repair", "pause", *servers, *AS_SUPER, code=1).stderr, "a pause does nothing")
        expect("only an observer" in run("repair", "mark", 1, "spare", *servers, *AS_SUPER, code=1).stderr, "a voter")
        run("repair", "enable", "--stable-for", "1s", *servers, *AS_SUPER)
        run("repair", "pause", "--for", "10m", *servers, *AS_SUPER)
        expect("stays paused" in run("repair", "enable", *servers, *AS_SUPER).stdout, "enable hides the pause")
        empty(2)
        wait_for(lambda: "lost its disk" in cell.figure(2, "zk_waits_for"), DEADLINE_S, cell.describe)
        cell.wait_in_step(1, 3)
        time.sleep(2)
        expect("readmits" not in why(), why)
        expect(cell.mntr(1)["zk_synced_followers"] == "1", "the alert takes the emptied replica for a voter")
        expect("automatic repair: paused until" in run("status", *servers).stdout, "status does not show the pause")
        run("repair", "resume", *servers, *AS_SUPER)
        votes_again(2)
        empty(3)
        votes_again(3)

        run("member", "add", "--observer", cell.spec(4), *servers, *AS_SUPER)
        expect("not a member" in run("repair", "mark", 259, "learner", *servers, *AS_SUPER, code=1).stderr, "4 + 255")
        run("repair", "mark", 4, "spare", *servers, *AS_SUPER)
        expect("4 is a spare" in run("member", "replace", 4, cell.spec(4), *servers, *AS_SUPER).stdout,
               "the mark is lost")
        run("repair", "mark", 4, "learner", *servers, *AS_SUPER)
        votes_again(4)
        cell.kill(1)  # the three that were repaired or promoted are the quorum of four
        cell.wait_serving(2, 4)
        run("shell", cell.hosts(2), "create", "/written")


def duplicate_id():
    """Another machine with an empty disk takes the ID of a voter that is down."""
    with WitnessCell(witnesses=[], listed=[1, 2, 3], replicas=4,
                     settings={"skipACL": "yes", "reconfigEnabled": "true"}) as cell:
        cell.start()
        cell.wait_in_step(1, 2, 3)
        servers, copy = ("--servers", cell.hosts(1, 2)), cell.replicas[4]
        run("repair", "enable", "--stable-for", "1s", *servers)
        cell.kill(4)
        cell.kill(3)
        config = re.sub(r"(?m)^server\.3=.*\n", "", copy.config.read_text())
        copy.config.write_text(config.replace("server.4=", "server.3="))
        shutil.rmtree(copy.data_dir)
        copy.data_dir.mkdir()
        (copy.data_dir / "myid").write_text("3\n")
        cell.start(4)
        wait_for(lambda: "lost its disk" in cell.figure(4, "zk_waits_for"), DEADLINE_S, cell.describe)
        wait_for(lambda: any("is not readmitted" in cell.replicas[n].log.read_text() for n in (1, 2)), DEADLINE_S,
                 cell.describe)
        time.sleep(3)
        expect("readmits" not in run("why", "repair", *servers).stdout, "the other machine was admitted")


def all_addresses_change():
    """A membership change has stored the addresses, and then all machines get new ones."""
    settings = {"reconfigEnabled": "true", "DigestAuthenticationProvider.superDigest": SUPER_DIGEST}
    with Cell(3, settings, client_addresses=True) as cell:
        cell.begin()
        run("member", "replace", 3, cell.spec(3), "--servers", cell.hosts(3), *AS_SUPER)
        cell.wait_serving()
        cell.stop()
        for replica in cell.replicas.values():
            replica.peer_ports = free_ports(2)
        for replica in cell.replicas.values():
            cell.configure(replica)
        cell.begin()
        members = ",".join(f"server.{cell.spec(number)}" for number in cell.replicas)
        run("shell", *AS_SUPER, cell.hosts(), "reconfig", "-members", members)
        listed = run("member", "list", "--servers", cell.hosts()).stdout
        expect(all(f":{replica.peer_ports[0]}" in listed for replica in cell.replicas.values()), listed)


def without_reconfig():
    """The setting stops a repair that was enabled before, which can then still be disabled."""
    with WitnessCell(witnesses=[], replicas=3, settings={"skipACL": "yes", "reconfigEnabled": "true"}) as cell:
        cell.start()
        cell.wait_serving()
        servers = ("--servers", cell.hosts(1, 2))
        run("repair", "enable", "--stable-for", "1s", *servers)
        cell.stop()
        cell.settings["reconfigEnabled"] = "false"
        shutil.rmtree(cell.replicas[3].data_dir)
        cell.replicas[3].data_dir.mkdir()
        for replica in cell.replicas.values():
            cell.configure(replica)
        cell.start()
        cell.wait_serving(1, 2)
        wait_for(lambda: "lost its disk" in cell.figure(3, "zk_waits_for"), DEADLINE_S, cell.describe)
        time.sleep(2)
        expect("readmits" not in run("why", "repair", *servers).stdout, "the membership was changed")
        expect("automatic repair is blocked" in run("doctor", *servers, code=1).stdout, "doctor does not say so")
        run("repair", "disable", *servers)
        expect("cell.reconfig" in run("repair", "enable", *servers, code=1).stderr, "it is enabled")


if __name__ == "__main__":
    CASES = machines_destroyed, emptied_disks, duplicate_id, all_addresses_change, without_reconfig
    sys.exit(run_chosen({case.__name__: case for case in CASES}, __doc__))
