#!/usr/bin/python3
"""Sends the same member calls to etcd 3.5 and to `conclave etcd server`, and compares the responses.

    etcd_members_test.py [--only NAME]

Each script runs on a cluster of each, and leaves a transcript. IDs and URLs are replaced by their members' names,
and terms are left out; all other fields must be equal. Prints the cases and `N passed, M failed`.
"""
import functools
import itertools
import json
import re
import shutil
import sys

from harness.cases import expect, run_chosen
from harness.cell import HOST, free_ports, wait_for
from harness.etcd_members import CONCLAVE, DEADLINE_S, ETCD_35, Cluster, Load

UNHEALTHY, NOT_IN_SYNC, TOO_FEW = "unhealthy cluster", "in sync with leader", "not enough started members"
NOT_FOUND, URL_EXISTS = "member not found", "Peer URLs already exists"
ID_EXISTS = "member ID already exist"  # etcd computes a new ID from the URL and the current second.
UNKNOWN_ID = 0x123456789


class Script:
    """Calls go to the member `asked`. At first, that is the first member, and it is the leader."""

    def __init__(self, cluster, program):
        self.cluster, self.program, self.transcript = cluster, program, []
        self.asked, self.ids = cluster.members[0], {}
        cluster.begin(program)
        for member in cluster.members:
            header = member.api.call("cluster/member/list")["header"]
            self.cluster_id, self.ids[member] = header["cluster_id"], header["member_id"]
        if (leader := cluster.leader()) is not self.asked:
            leader.api.call("maintenance/transfer-leadership", targetID=self.ids[self.asked])
        self.list()

    def comparable(self, answer):
        if "code" in answer:  # docs/migrate/compatibility.md has the differences in the JSON form of errors.
            return {"code": answer["code"], "message": answer["message"]}
        ids = [int(member["ID"]) for member in answer["members"]]
        expect(ids == sorted(ids), f"the members are not sorted by ID: {answer}")
        names = {self.cluster_id: "the cluster"}
        for member in self.cluster.created:
            names |= {self.ids.get(member): f"ID of {member.name}", member.api.url: f"client URL of {member.name}",
                      member.peer_url: f"peer URL of {member.name}"}
        result = json.loads(re.sub(r'"([^"]*)"', lambda text: f'"{names.get(text[1], text[1])}"', json.dumps(answer)))
        result["header"]["raft_term"] = "any"
        result["members"].sort(key=lambda member: member["ID"])
        return result

    def call(self, verb, member=None, refusal="", after=(), **request):
        """The call is repeated while it fails with one of the errors in `after`, which end by themselves."""
        if verb in ("promote", "remove", "update"):
            request.setdefault("ID", self.ids.get(member))
        if verb in ("add", "update"):
            request.setdefault("peerURLs", [member and member.peer_url])
        answer = {}

        def is_final():
            nonlocal answer
            answer = self.asked.api.attempt(f"cluster/member/{verb}", **request)
            return not any(text in answer.get("message", "") for text in after)

        what = f"{verb} {member.name if member else ''}"
        wait_for(is_final, DEADLINE_S, lambda: f"{what} on {self.program}: {answer}", 0.2)
        expect(refusal in answer.get("message", "") and bool(refusal) == ("code" in answer),
               f"{what} on {self.program}: {answer}; expected was {refusal or 'success'}")
        if "member" in answer:
            self.ids[member] = answer["member"]["ID"]
        self.transcript.append((what, self.comparable(answer)))

    def list(self):
        """Waits until each running member is listed with its client URL."""
        def is_complete():
            members = self.asked.api.call("cluster/member/list", linearizable=True)["members"]
            urls = {url for member in members for url in member.get("clientURLs", [])}
            return all(member.api.url in urls for member in self.cluster.members if member.running())

        wait_for(is_complete, DEADLINE_S, "the members announce themselves")
        self.call("list", linearizable=True)

    def add(self, **request):
        """etcd counts a peer as healthy only when it has been connected for five seconds."""
        member = self.cluster.new_member()
        self.call("add", member, after=[UNHEALTHY], **request)
        return member

    def join(self, member):
        for other in self.cluster.members:  # A new member of etcd exits if the one that it asks does not know it yet.
            wait_for(lambda: member.peer_url in str(other.api.call("cluster/member/list")), DEADLINE_S,
                     f"{other.name} lists {member.name}")
        self.cluster.join(member, self.program)
        self.list()

    def remove(self, member):
        self.call("remove", member, after=[UNHEALTHY])
        self.cluster.kill(member)
        if member in self.cluster.members:
            self.cluster.members.remove(member)

    def wait_voters(self):
        """A member of Conclave that was added as a voter gets its vote after it has caught up."""
        if self.program == CONCLAVE:
            wait_for(lambda: "observer" not in self.asked.conclave("member", "list"), DEADLINE_S, "all members vote")


def learners(script):
    """The calls go to a follower, which must forward them."""
    cluster = script.cluster
    script.asked = cluster.members[1]
    voter, spare = cluster.members[0], cluster.new_member()
    learner = script.add(isLearner=True)
    script.list()
    script.call("add", spare, "too many learner members", isLearner=True)
    for taken, is_learner in itertools.product((voter, learner), (False, True)):
        script.call("add", taken, URL_EXISTS, after=[ID_EXISTS], isLearner=is_learner)
    for urls in ([], [""], [f"{HOST}:1"], [f"http://{HOST}"], [f"ftp://{HOST}:1"], [f"http://{HOST}:1/path"]):
        script.call("add", None, "member URLs are invalid", peerURLs=urls)
    script.call("promote", learner, NOT_IN_SYNC)
    script.call("promote", voter, "can only promote a learner")
    for verb in ("promote", "remove", "update"):
        script.call(verb, spare, NOT_FOUND, ID=UNKNOWN_ID)
    script.call("update", voter, URL_EXISTS, peerURLs=[learner.peer_url])
    script.call("update", voter)
    script.remove(learner)
    script.call("remove", learner, NOT_FOUND)

    learner = script.add(isLearner=True)
    script.asked.api.put(b"key", b"value")
    script.join(learner)
    script.call("promote", learner, after=[NOT_IN_SYNC])
    script.call("promote", learner, "can only promote a learner")
    expect(learner.api.get(b"key") == b"value", "the promoted member lacks the key")

    # A voter moves to another peer URL. Of four voters, two others and the moved one are then a quorum.
    cluster.kill(learner)
    learner.peer_url = f"http://{HOST}:{free_ports(1)[0]}"
    learner.settings |= dict.fromkeys(("listen-peer-urls", "initial-advertise-peer-urls"), learner.peer_url)
    script.call("update", learner)
    cluster.begin(script.program, learner)
    script.list()
    cluster.kill(cluster.members[2])
    learner.api.put(b"key", b"with the new peer URL")


def replacement(script):
    """A member loses its disk, and is replaced by one with the same peer URL, while authentication is enabled."""
    cluster = script.cluster
    _, lost, healthy = cluster.members
    api, spare = script.asked.api, cluster.new_member()
    api.add_user("other", "secret", "everything", {"permType": "READWRITE", "key": b"\0", "range_end": b"\0"})
    api.put(b"key", b"value")
    api.enable_authentication("secret")
    for user, refusal in (("", "user name is empty"), ("other", "permission denied")):
        api.token = ""
        if user:
            api.log_in(user, "secret")
        script.call("add", spare, refusal)
        for verb in ("promote", "remove", "update"):
            script.call(verb, lost, refusal, **({"peerURLs": [spare.peer_url]} if verb == "update" else {}))
    api.log_in("root", "secret")

    # While the lost member still counts as connected, this request fails for another reason.
    cluster.kill(lost)
    script.call("add", healthy, UNHEALTHY, after=[URL_EXISTS])
    script.call("add", spare, UNHEALTHY, isLearner=True)
    script.call("remove", healthy, UNHEALTHY)
    script.remove(lost)
    script.list()
    shutil.rmtree(lost.data_dir)
    script.call("add", lost, after=[UNHEALTHY])
    script.join(lost)
    script.wait_voters()
    cluster.kill(healthy)
    lost.api.log_in("other", "secret")
    expect(lost.api.get(b"key") == b"value", "the new member lacks the key")
    lost.api.put(b"key", b"with the new member's vote")


def growth(script):
    """A cluster grows from one member to three and shrinks again, until the first member is gone."""
    cluster = script.cluster
    first = script.asked
    with Load(cluster) as load:
        load.wait()
        script.call("remove", first, TOO_FEW)
        load.add(second := script.add())
        script.join(second)
        third = script.add()
        script.call("add", cluster.new_member(), TOO_FEW)
        script.call("remove", first, TOO_FEW)
        script.join(third)
        script.wait_voters()
        load.wait(first)
        script.asked = third
        script.remove(first)
        script.list()
        load.add(third)
        load.check()


def compare(function, size, tls=False):
    transcripts = []
    for program in (ETCD_35, CONCLAVE):
        with Cluster(size, tls) as cluster:
            script = Script(cluster, program)
            function(script)
            transcripts.append(script.transcript)
    differences = [f"{what}\n  etcd: {theirs}\n  ours: {ours}"
                   for (what, theirs), (_, ours) in zip(*transcripts, strict=True) if theirs != ours]
    expect(not differences, "\n".join(differences))
    return f"{len(transcripts[0])} responses"


def move_and_rollback():
    """A learner of etcd moves. The cell promotes it and replaces its founder, and etcd continues with these members."""
    with Cluster(1) as cluster, Load(cluster) as load:
        script = Script(cluster, ETCD_35)
        founder = script.asked

        def restart(program):
            members = script.asked.api.call("cluster/member/list", linearizable=True)["members"]
            if program == ETCD_35:
                script.asked.roll_back()
            cluster.kill()
            script.program = program
            cluster.start(program)
            load.check()
            script.list()
            found = script.asked.api.call("cluster/member/list", linearizable=True)["members"]
            expect(found == members, f"{program} has the members {found}, not {members}")

        script.join(learner := script.add(isLearner=True))
        load.add(learner)
        restart(CONCLAVE)
        script.call("promote", learner, after=[NOT_IN_SYNC])
        script.join(newcomer := script.add())
        load.add(newcomer)
        script.wait_voters()
        script.asked = newcomer
        script.remove(founder)
        restart(CONCLAVE)
        restart(ETCD_35)


CASES = {"learners": functools.partial(compare, learners, 3),
         "growth": functools.partial(compare, growth, 1, tls=True),
         "replacement": functools.partial(compare, replacement, 3),
         "move and rollback": move_and_rollback}

if __name__ == "__main__":
    sys.exit(run_chosen(CASES, __doc__))
