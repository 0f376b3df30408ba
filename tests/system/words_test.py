#!/usr/bin/python3
"""What monitoring and admin programs parse, side by side with Apache ZooKeeper: the four-letter words of a leader, a follower, an
observer and a stand-alone server, and what a client is told of a change of members.

    words_test.py [--only NAME]

Prints the cases and `N passed, M failed`.
"""
import os
import re
import signal
import struct
import sys
import time

from harness import readers
from harness.cases import expect, run_chosen
from harness.cell import HOST, Cell, four_letter_word, wait_for
from harness.timing import expect_within
from harness.zk_ensemble import ZooKeeperEnsemble
from harness.zk_wire import protocol
from harness.zk_wire.connection import Closed, Connection

DEADLINE_S = 40
VOTERS, OBSERVER = 3, 4
# Figures that ZooKeeper 3.8 gives and that have no meaning here: TLS, chances by which it drops connections, its own processors and caches.
WITHOUT_MEANING = re.compile(
    r"zk_(non_mtls_.*|outstanding_tls_handshake|connection_drop_probability|(avg|min|max|cnt|sum|p\d+)_(?!latency|client_response|proposal_size).*"
    r"|.*_(count|cnt|queued|hits|misses|bytes|handshake|exceeded|success|fail|skip|requests|ops|expired|removed|dropped|replies|rejected"
    r"|time|cleared|voter|running|processor))")
NEEDED_COUNTS = {"zk_ephemerals_count", "zk_znode_count", "zk_watch_count", "zk_auth_failed_count", "zk_open_file_descriptor_count",
                 "zk_max_file_descriptor_count", "zk_looking_count", "zk_bytes_received_count", "zk_connection_drop_count",
                 "zk_connection_rejected", "zk_response_bytes", "zk_outstanding_requests"}
WORDS = ("zk_version", "zk_server_state", "zk_peer_state")
SUPER_DIGEST = "super:D/InIHSb7yEEbrWz8b9l71RjZJU="  # of super:test
BAD_ARGUMENTS, NO_AUTH, BAD_VERSION, SASL_REQUIRED = -8, -102, -103, -124


def of_every_role(base):
    """Three voters and an observer; a single replica stands alone."""

    class OfEveryRole(base):
        def configure(self, replica):
            super().configure(replica)
            lines = replica.config.read_text().splitlines()
            if len(self.replicas) == 1:
                lines = [line for line in lines if not re.match(r"server\.|conclave\.chubby", line)]
            elif OBSERVER in self.replicas:
                lines = [line + ":observer" if line.startswith(f"server.{OBSERVER}=") else line for line in lines]
                lines += ["peerType=observer"] if replica.number == OBSERVER else []
            replica.config.write_text("\n".join(lines) + "\n")

    return OfEveryRole


def answers(kind, replicas):
    """{mode: {word: answer}} of a new ensemble."""
    with of_every_role(kind)(replicas=replicas) as ensemble:
        ensemble.start()

        def ready(n):  # a new master shows the members a moment later
            return ensemble.mode(n) == "standalone" or "version=" in four_letter_word(ensemble.replicas[n].client_port, "conf")

        wait_for(lambda: all(ensemble.mode(n) and ready(n) for n in ensemble.replicas), DEADLINE_S, ensemble.describe, 0.1)
        if replicas > 1:
            synced = {"zk_synced_followers": str(VOTERS - 1), "zk_synced_observers": "1"}
            wait_for(lambda: synced.items() <= ensemble.mntr(ensemble.wait_serving()).items(), DEADLINE_S, ensemble.describe, 0.1)
        words = ("mntr", "conf", "envi", "srvr", "stat", "dirs", "gtmk", "isro", "ruok", "wchs", "crst", "srst", "cons", "wchc", "wchp", "dump")

        def ask(port, word):  # a server may still list the connection of an earlier word, which it is closing
            return wait_for(lambda: [text for text in [four_letter_word(port, word)] if text.count("(queued=") <= 1],
                            DEADLINE_S, f"{word} without other connections")[0]

        return {ensemble.mode(n): {w: ask(r.client_port, w) for w in words} for n, r in ensemble.replicas.items()}


def form(text):
    """An answer without its values."""
    text = re.sub(r"(version[=:]) ?.*", r"\1", text)
    text = re.sub(r"^(dataDir|dataLogDir|host\.name|java\.\S+|os\.\S+|user\.\S+)=.*", r"\1=", text, flags=re.M)
    text = re.sub(r"\[[01]\]\(", "[](", text)  # what the server waits for at this moment
    return re.sub(r"0x[0-9a-f]+|-?\d+(\.\d+)?", "N", text)


def figures(mntr):
    rows = [line.split("\t") for line in mntr.splitlines()]
    expect(all(len(row) == 2 for row in rows), f"mntr has lines of another form: {[r for r in rows if len(r) != 2]}")
    return dict(rows)


def kind_of(value):
    return "number" if re.fullmatch(r"-?\d+", value) else "decimal" if re.fullmatch(r"-?\d+\.\d+", value) else "words"


def case_answers_have_the_form_of_zookeepers():
    for replicas in (1, VOTERS + 1):
        theirs, ours = answers(ZooKeeperEnsemble, replicas), answers(Cell, replicas)
        expect(theirs.keys() == ours.keys(), f"modes {ours.keys()} instead of {theirs.keys()}")
        for mode, words in theirs.items():
            for word in words.keys() - {"mntr", "dump"}:
                expect(form(ours[mode][word]) == form(words[word]), f"{word} of a {mode}:\n{ours[mode][word]}\ninstead of\n{words[word]}")
            expected, got = figures(words["mntr"]), figures(ours[mode]["mntr"])
            missing = [k for k in expected if k not in got and (k in NEEDED_COUNTS or not WITHOUT_MEANING.fullmatch(k))]
            expect(not missing, f"mntr of a {mode} lacks {missing}")
            for key, value in got.items():
                kind = kind_of(expected[key]) if key in expected else "decimal" if key == "zk_conclave_ballot" else "number"
                expect(re.fullmatch(r"zk_[a-z0-9_]+", key) and kind_of(value) == kind, f"{key} of a {mode} is {value}: not a {kind}")
            same = [k for k in ("zk_peer_state", "zk_quorum_size", "zk_learners", "zk_synced_followers", "zk_synced_observers",
                                "zk_pending_syncs", "zk_ephemerals_count", "zk_global_sessions") if expected.get(k) != got.get(k)]
            expect(not same, f"mntr of a {mode}: {[(k, got.get(k), expected.get(k)) for k in same]}")
            for said in (words, ours[mode]):  # ZooKeeper's, too: it tests the readers
                taken = readers.metricbeat(said["srvr"])
                expect(taken["mode"] == mode and readers.telegraf(said["mntr"])["server_state"] == mode, f"read of a {mode}: {taken}")
                readers.datadog(said["stat"], said["mntr"])
                readers.exporters(said["mntr"])


def case_a_follower_that_hangs_is_not_synced():
    with Cell() as cell:
        cell.start()
        master = cell.wait_serving()
        synced = lambda: cell.mntr(master).get("zk_synced_followers")
        wait_for(lambda: synced() == "2", DEADLINE_S, "both follow", 0.1)
        hanging = next(n for n in cell.replicas if n != master)
        os.kill(cell.replicas[hanging].pid, signal.SIGSTOP)
        try:
            began = time.monotonic()
            wait_for(lambda: synced() == "1", DEADLINE_S, "the hanging one is left out", 0.1)
            expect_within(time.monotonic() - began, 4, "noticing the hanging follower")
            expect(cell.mntr(master)["zk_quorum_size"] == "3", "it is a member all the same")
        finally:
            os.kill(cell.replicas[hanging].pid, signal.SIGCONT)
        wait_for(lambda: synced() == "2", DEADLINE_S, "both follow again", 0.1)


def call(connection, operation, xid=None, **values):
    """(zxid, error, body)"""
    connection.send(protocol.OPCODES[operation], protocol.encode(operation, values), xid)
    return connection.receive()[1:]


def reconfig(connection, **changes):
    return call(connection, "reconfig", **{"joining": None, "leaving": None, "members": None, "config": -1} | changes)


def members_seen(connection):
    return version_of(call(connection, "getData", path="/zookeeper/config", watch=False)[2])


def log_in(connection, name_and_password):
    _, error, _ = call(connection, "auth", protocol.XIDS["auth"], type=0, scheme="digest", auth=name_and_password)
    expect(error == 0, f"auth: {error}")


def version_of(body):
    """The version of the members in an answer that begins with their text."""
    (size,) = struct.unpack_from(">i", body)
    return int(re.search(rb"version=([0-9a-f]+)$", body[4 : 4 + size])[1], 16)


def case_who_is_removed_answers_first():
    for leads in (False, True):
        for kind in (ZooKeeperEnsemble, Cell):
            with kind(settings={"reconfigEnabled": "true", "DigestAuthenticationProvider.superDigest": SUPER_DIGEST,
                                "standaloneEnabled": "false"}) as ensemble:
                ensemble.start()
                master = ensemble.wait_serving()
                leaving = master if leads else next(n for n in ensemble.replicas if n != master)
                client = Connection(ensemble.replicas[leaving].client_port)
                zxid, _, body = call(client, "getData", path="/zookeeper/config", watch=False)
                epochs = range(1 << 32, zxid + 1, 1 << 32)  # There is only one, unless the first election was repeated.
                expect(version_of(body) in epochs, f"{kind.name}: the first members have version {version_of(body):x}")
                for changes, right in (({"leaving": "3", "config": 7}, BAD_VERSION), ({"joining": "bad", "config": 7}, BAD_VERSION),
                                       ({"joining": "bad"}, BAD_ARGUMENTS), ({"leaving": "3"}, NO_AUTH)):
                    _, error, _ = reconfig(client, **changes)
                    expect(error == right, f"{kind.name}: a stranger's {changes}: error {error} instead of {right}")
                log_in(client, b"alice:secret")  # the address stands behind this, by chance or not
                who = protocol.decode("whoAmI", *call(client, "whoAmI")[1:])["clients"]
                expect(who == [("digest", "alice"), ("ip", HOST)], f"{kind.name}: who am I? {who}")
                log_in(client, b"super:test")
                zxid, error, body = reconfig(client, leaving=str(leaving))
                expect(error == 0, f"{kind.name}: error {error}")
                expect(members_seen(client) == version_of(body), f"{kind.name}: it does not read what it was told")
                expect(version_of(body) == zxid, f"{kind.name}: version {version_of(body):x} at {zxid:x}")
                newer = version_of(body)
                for other in ensemble.replicas.keys() - {leaving}:
                    def members():
                        try:
                            seen = Connection(ensemble.replicas[other].client_port, last_zxid=zxid)
                        except Closed:
                            return None  # it is not so far yet, and says so
                        return members_seen(seen)
                    expect(wait_for(members, DEADLINE_S, "the next server", 0.001) == newer, f"{kind.name}: {other} shows older members")


def case_sasl_is_required_of_clients_that_cannot_have_it():
    for kind in (ZooKeeperEnsemble, Cell):
        settings = {"sessionRequireClientSASLAuth": "true", "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider"}
        with kind(replicas=1, settings=settings) as ensemble:
            ensemble.start()
            wait_for(lambda: ensemble.mode(1), DEADLINE_S, ensemble.describe, 0.1)
            client = Connection(ensemble.replicas[1].client_port)
            said = [call(client, "sasl", token=b"")[1:], call(client, "exists", path="/", watch=False)[1:]]
            expect(said == [(0, b"\xff\xff\xff\xff"), (SASL_REQUIRED, b"")], f"{kind.name}: {said}")


CASES = {name[5:]: case for name, case in globals().items() if name.startswith("case_")}


if __name__ == "__main__":
    sys.exit(run_chosen(CASES, __doc__))
