#!/usr/bin/python3
"""Tests `conclave etcd server` and `conclave etcd rollback` on the data directories of etcd 3.4 and 3.5.

    etcd_server_test.py [--only NAME]

It follows docs/migrate/from-etcd.md. etcd_move_kill_test.py adds crashes, and etcd_members_test.py the member calls.
Prints the cases and `N passed, M failed`.
"""
import functools
import json
import os
import pathlib
import shutil
import socket
import ssl
import subprocess
import sys

from harness.cases import Skipped, expect, run_chosen
from harness.cell import HOST, conclave_binary, wait_for
from harness.debian_packages import etcd_program
from harness.etcd_members import (CONCLAVE, CONCLAVE_AS_ETCD, DEADLINE_S, ETCD_34, ETCD_35, FLAGS, VARIABLES, YAML,
                                  Cluster)
from harness.etcdctl import Etcdctl
from harness.keys_cell import EVERYTHING, Api
from harness.timing import hang_guard

PASSWORD = "secret"
LEASE = 0x7ABC


def expect_equal(wanted, found, what):
    for name in wanted:
        expect(wanted[name] == found[name], f"{what}, {name}:\n  was {wanted[name]!r:.900}\n  is  {found[name]!r:.900}")


def etcdctl(cluster, *members):
    """With TLS, the certificate makes it the user root."""
    flags = []
    if cluster.tls:
        certificate, key = cluster.authority.sign("root")
        flags = ["--cacert", cluster.settings["trusted-ca-file"], "--cert", certificate, "--key", key]
    return Etcdctl(",".join(member.api.url for member in members or cluster.members), *flags)


def fill(api):
    """Writes keys with a partly compacted history, leases, and users."""
    for number in range(4):
        api.put(b"app/counter", b"%d" % number)
    api.call("kv/compaction", revision=3, physical=True)
    api.put_many({b"app/a": b"1", b"app/deleted": b"2", b"other": bytes(range(256)) * 40, b"\xff\0": b""})
    api.call("kv/deleterange", key=b"app/deleted")
    for lease, ttl in ((LEASE, 3600), (LEASE + 1, 7200), (LEASE + 2, 1800)):
        api.call("lease/grant", ID=lease, TTL=ttl)
        api.put(b"leased/%d" % lease, b"x", lease)
    api.call("lease/revoke", ID=LEASE + 2)
    api.call("lease/grant", ID=LEASE + 3, TTL=900)
    api.add_user("reader", "outdated", "readers", {"permType": "READ", "key": b"app/", "range_end": b"app0"})
    api.call("auth/user/changepw", name="reader", password=PASSWORD)


def contents(api):
    return {"keys": api.keys(), "revision": api.revision(), "leases": api.leases(), "users": api.users_and_roles(),
            "keys of a lease": api.call("lease/timetolive", ID=LEASE, keys=True).get("keys")}


def history(api):
    answers = (api.answer("kv/range", revision=revision, **EVERYTHING) for revision in range(1, api.revision() + 2))
    return {f"revision {number}": answer.get("message") or answer["kvs"] for number, answer in enumerate(answers, 1)}


def identity(member):
    answer = member.api.call("cluster/member/list")
    return {"cluster": answer["header"]["cluster_id"], "member": answer["header"]["member_id"],
            "members": answer["members"]}


def expect_access(cluster, has_logins):
    """Leaves the clients logged in as root, if authentication is enabled."""
    for member in cluster.members:
        api = Api(member.api.port, cluster.tls)
        expect(("code" in api.answer("kv/range", key=b"app/a")) == has_logins, "the state of authentication differs")
        if has_logins:
            expect("failed" in api.answer("auth/authenticate", name="reader", password="outdated").get("message", ""),
                   "a wrong password is accepted")
            api.log_in("reader", PASSWORD)
            expect(api.get(b"app/a") == b"1", "the reader cannot read")
            for path, key in (("kv/range", b"other"), ("kv/put", b"app/a")):
                expect("permission denied" in api.answer(path, key=key).get("message", ""), f"{path} is permitted")
            member.api.log_in("root", PASSWORD)
        if cluster.tls:
            anonymous = Api(api.port, ssl.create_default_context(cafile=cluster.settings["trusted-ca-file"]))
            answer = anonymous.attempt("auth/authenticate", name="root", password=PASSWORD)
            expect("code" in answer, "a client without a certificate is served")


def listeners(member):
    """Returns the addresses of the process's listening TCP sockets, and of all its UDP sockets."""
    process = pathlib.Path(f"/proc/{member.process.pid}")
    sockets = {os.path.realpath(descriptor).rpartition("/")[2] for descriptor in (process / "fd").iterdir()}
    found = set()
    for table in filter(pathlib.Path.exists, (process / "net" / name for name in ("tcp", "tcp6", "udp", "udp6"))):
        for fields in map(str.split, table.read_text().splitlines()[1:]):
            if f"socket:[{fields[9]}]" in sockets and (fields[3] == "0A" or table.name.startswith("udp")):
                host, port = fields[1].split(":")
                found.add((socket.inet_ntoa(bytes.fromhex(host)[::-1]) if len(host) == 8 else host, int(port, 16)))
    return found


def expect_probes(member):
    for path in ("/health", "/livez", "/readyz", "/metrics"):
        expect(member.probe(path)[0] == 200, lambda: f"{path} of {member.name}: {member.probe(path)}")
    expect(json.loads(member.probe("/health")[1])["health"] == "true", "/health has not the format of etcd")


def expect_commands(cluster):
    """Each command knows only one replica's port, and must reach the whole cell through it."""
    for member in cluster.members:
        cluster.wait_connected(member)
    member = cluster.followers()[0]
    member.conclave("status")
    listed = member.conclave("member", "list")
    expect(all(f"{HOST}:{one.peer_port}" in listed for one in cluster.members), listed)
    report = member.conclave("doctor", code=None)  # Its exit code depends on the machine.
    expect("checked 3 replicas" in report and "critical" not in report, report)
    member.conclave("backup", "save", "cell.backup")
    member.conclave("backup", "verify", "cell.backup")


def move_and_return(etcd, secure):
    with Cluster(tls=secure) as cluster:
        first, second, watched = members = cluster.members
        for member, form in zip(members, (FLAGS, VARIABLES, YAML)):
            member.form = form
        second.settings["wal-dir"] = str(second.directory / "wal")
        cluster.begin(etcd)
        fill(first.api)
        if secure:
            first.api.enable_authentication(PASSWORD)
        expect_access(cluster, secure)
        written = []

        def write():
            written.extend(["PUT", "watched", str(len(written))])
            first.api.put(b"watched", written[-1].encode())

        with etcdctl(cluster, watched).start(f"watch watched --rev {first.api.revision() + 1}") as watcher:
            write()
            watcher.wait_lines(len(written))
            identities = {member: identity(member) for member in members}
            ports = {member: listeners(member) for member in members}
            cluster.kill(watched)
            write()  # The watcher can get this event only from the history that the cell takes over.
            before = contents(first.api) | history(first.api)
            cluster.stop()

            cluster.start(CONCLAVE, first, second)
            first.wait_waiting(f"{watched.name} (")
            expect(first.probe("/livez")[0] == 200 and first.probe("/health")[0] == 503 and not first.serves(),
                   "a waiting member must be alive, but not healthy")
            expect(listeners(first) <= ports[first], f"a waiting member listens on {listeners(first)}")
            cluster.start(CONCLAVE_AS_ETCD, watched)
            cluster.wait_serving()
            expect_access(cluster, secure)
            for member in members:
                expect_equal(before | identities[member], contents(member.api) | history(member.api) | identity(member),
                             f"after the move of {member.name}")
                expect(listeners(member) == ports[member] | {(HOST, member.admin_port)},
                       f"{member.name} listens on {listeners(member)}, but etcd on {ports[member]}")
                expect_probes(member)
            write()
            expect(watcher.wait_lines(len(written)) == written, f"the watch has a gap: {watcher.lines()}")
            expect_commands(cluster)

            first.api.add_user("later", PASSWORD, "later")
            first.api.call("lease/grant", ID=LEASE + 4, TTL=600)
            write()
            before = contents(first.api) | history(first.api)
            second.roll_back()
            expect(not any(member.is_fenced() or member.serves() for member in members), "the cell still serves")
            cluster.kill()
            for program in (etcd, CONCLAVE):
                cluster.begin(program)
                expect_access(cluster, secure)
                for member in members:
                    expect_equal(before | identities[member],
                                 contents(member.api) | history(member.api) | identity(member),
                                 f"after the rollback, with {program} on {member.name}")
                if secure:
                    Api(first.api.port, cluster.tls).log_in("later", PASSWORD)
                write()
                expect(watcher.wait_lines(len(written)) == written, f"the watch has a gap: {watcher.lines()}")
                before = contents(first.api) | history(first.api)
                cluster.kill()


def new_cluster():
    """It gets the IDs that etcd computes from the same settings, and then works without its first member."""
    with Cluster(settings={"initial-cluster-token": "new"}) as cluster:
        first, second, last = cluster.members
        cluster.begin(ETCD_35)
        identities = [identity(member) for member in cluster.members]
        cluster.kill()
        for member in cluster.members:
            shutil.rmtree(member.data_dir)
        cluster.start(CONCLAVE, first, second)
        first.wait_waiting("does not answer")
        cluster.begin(CONCLAVE, last)
        wait_for(lambda: [identity(member) for member in cluster.members] == identities, DEADLINE_S,
                 lambda: f"{identity(first)} becomes {identities[0]}")
        expect(first.api.revision() == 1 and first.api.put(b"key", b"value") == 2, "the first revision is not 1")
        cluster.stop()
        expect(all(member.process.returncode == 0 for member in cluster.members), "SIGTERM does not give exit code 0")
        cluster.begin(CONCLAVE, second, last)
        expect(last.api.get(b"key") == b"value", "the key is lost")

        expect("is not running" in first.roll_back(code=1), "a stopped member is rolled back alone")
        expect("is down" in cluster.leader().roll_back(code=1), "the rollback begins without a member")
        last.api.put(b"key", b"after the refused rollback")
        shutil.rmtree(first.data_dir)
        first.start(CONCLAVE)
        first.wait_waiting("has lost its data")


def lost_security_settings():
    """Each is refused in every form before any file changes, and the member starts once the loss is accepted."""
    with Cluster(1, tls=True) as cluster:
        member, = cluster.members
        cluster.begin(ETCD_35)
        member.api.put(b"key", b"value")
        cluster.stop()
        certificate, key = cluster.authority.files("server")
        valid = member.settings
        lost = {"host-whitelist": "example.org", "enable-v2": True, "client-cert-allowed-hostname": "example.org",
                "auth-token": f"jwt,pub-key={certificate},priv-key={key},sign-method=ES256",
                "peer-cert-allowed-cn": "peer"}
        for name, value in (lost | {"no-such-flag": "1"}).items():
            for member.form in (FLAGS, VARIABLES, YAML) if name in ("host-whitelist", "auth-token") else (FLAGS,):
                member.settings = valid | {name: value}
                member.start(CONCLAVE)
                member.expect_exit(2, name)
        member.form, member.settings = FLAGS, valid | lost
        member.variables["CONCLAVE_ETCD_IGNORE"] = ",".join(list(lost)[1:])
        member.start(CONCLAVE)
        member.expect_exit(2, "host-whitelist")
        expect(not member.is_fenced() and not (member.data_dir / "member/conclave").exists(), "files have changed")

        member.variables["CONCLAVE_ETCD_IGNORE"] = ",".join(lost)
        cluster.begin(CONCLAVE)
        expect(all(name in member.log() for name in lost), "an ignored setting gets no warning")
        cluster.kill()
        del member.variables["CONCLAVE_ETCD_IGNORE"]
        member.settings = valid | {"host-whitelist": "*", "enable-v2": False, "auth-token": "simple"}
        cluster.begin(CONCLAVE)
        expect(member.api.get(b"key") == b"value", "the key is lost")


def commands_without_options():
    """The member has a network namespace of its own, in which the default port is free."""
    with Cluster(1) as cluster:
        member, = cluster.members
        member.variables = {}
        member.prefix = ["unshare", "--map-root-user", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
        member.start(CONCLAVE)
        wait_for(lambda: "replica: serving" in member.log(), DEADLINE_S, "the member serves")
        expect((HOST, 2181) in listeners(member), f"the member listens on {listeners(member)}")
        for words in ("status", "member list", "backup save cell.backup"):
            done = subprocess.run(["nsenter", f"--target={member.process.pid}", "--user", "--net",
                                   "--preserve-credentials", conclave_binary(), *words.split()], cwd=member.directory,
                                  capture_output=True, text=True, timeout=hang_guard(DEADLINE_S), check=False)
            expect(done.returncode == 0, f"conclave {words}: {done.stdout}{done.stderr}")


def restore(member, snapshot, *flags):
    shutil.rmtree(member.data_dir)
    settings = [f"--{name}={member.settings[name]}"
                for name in ("name", "data-dir", "initial-cluster", "initial-advertise-peer-urls")]
    done = subprocess.run([pathlib.Path(etcd_program()).with_name("etcdutl"), "snapshot", "restore", snapshot,
                           *settings, *flags], capture_output=True, text=True, check=False)
    expect(done.returncode == 0, f"etcdutl: {done.stderr}")


def restored_snapshots():
    with Cluster() as cluster:
        first, second, last = cluster.members
        from_etcd, from_cell = cluster.directory / "etcd.db", cluster.directory / "cell.db"
        cluster.begin(ETCD_35)
        fill(first.api)
        first.api.enable_authentication(PASSWORD)
        as_root = Etcdctl(first.api.url, f"--user=root:{PASSWORD}")
        as_root(f"snapshot save {from_etcd}")
        saved = contents(first.api) | history(first.api)
        first.api.put(b"after the snapshot")
        cluster.kill()
        for member in cluster.members:
            restore(member, from_etcd)
        cluster.begin(CONCLAVE)
        expect_access(cluster, has_logins=True)
        expect_equal(saved, contents(last.api) | history(last.api), "after the restore of etcd's snapshot")

        first.api.put(b"in the cell")
        as_root(f"snapshot save {from_cell}")
        saved = contents(first.api)
        newest = first.api.put(b"after the snapshot")
        bump = ("--bump-revision=1000", "--mark-compacted")
        cluster.kill(last)
        restore(last, from_cell, *bump)
        last.start(CONCLAVE)
        last.wait_waiting("did not begin with this member's data")
        expect(not last.serves() and first.api.revision() == newest, "one restored member has replaced the data")
        cluster.kill(first, second)
        for member in (first, second):
            restore(member, from_cell, *bump)
        cluster.start(CONCLAVE, first, second)
        cluster.wait_serving()
        expect_access(cluster, has_logins=True)
        saved["revision"] += 1000
        for member in cluster.members:
            expect_equal(saved, contents(member.api), f"after the restore of the cell's snapshot on {member.name}")
        with first.api.watch(newest) as messages:
            expect(next(messages).get("compact_revision"), "a watcher does not notice the restore")


def recovery_without_quorum():
    """Nobody can log in, so the snapshot comes from a member's directory, or from a backup."""
    with Cluster() as cluster:
        first = cluster.members[0]
        cluster.begin(ETCD_35)
        fill(first.api)
        first.api.enable_authentication(PASSWORD)
        cluster.log_in("root", PASSWORD)
        first.api.put(b"before the move")
        cluster.stop()
        cluster.begin(CONCLAVE)
        cluster.log_in("root", PASSWORD)
        first.api.put(b"in the backup")
        in_backup = contents(first.api)
        first.conclave("backup", "save", "cell.backup")
        first.api.put(b"in the cell")
        newest = contents(first.api)
        database = first.data_dir / "member/snap/db"
        wait_for(lambda: not database.exists(), DEADLINE_S, "etcd's outdated database is renamed")
        cluster.kill()
        for name, source, wanted in (("directory.db", ("--data-dir", first.data_dir), newest),
                                     ("backup.db", ("--backup", "cell.backup"), in_backup)):
            first.conclave("etcd", "snapshot", name, *source)
            expect("exists" in first.conclave("etcd", "snapshot", name, *source, code=2), "it has replaced a file")
            for member in cluster.members:
                restore(member, first.directory / name)
            cluster.begin(CONCLAVE)
            expect_access(cluster, has_logins=True)
            expect_equal(wanted, contents(first.api), f"after the restore of {name}")
            cluster.kill()


def misplaced_restores():
    """Neither may start a member with other data than the operator has restored."""
    with Cluster(1) as cluster:
        member, = cluster.members
        cluster.begin(CONCLAVE)
        member.api.put(b"key", b"saved")
        Etcdctl(member.api.url)(f"snapshot save {member.directory / 'keys.db'}")
        member.conclave("backup", "save", "cell.backup")
        wait_for((member.data_dir / "member/conclave/ETCD_DATABASE_RETIRED").exists, DEADLINE_S, "a marker")
        cluster.stop()
        database = member.data_dir / "member/snap/db"
        database.parent.mkdir(exist_ok=True)
        shutil.copy(member.directory / "keys.db", database)
        member.start(CONCLAVE)
        member.expect_exit(1, "replace the whole folder")
        database.unlink()
        cluster.begin(CONCLAVE)
        cluster.stop()
        shutil.rmtree(member.data_dir)
        member.conclave("backup", "restore", "cell.backup", "--data", member.data_dir)
        member.start(CONCLAVE)
        member.expect_exit(1, "conclave etcd snapshot")


def separate_directories():
    """The WAL has its own directory, and `member/snap` is a link. The member moves in, back, and in again."""
    with Cluster(1) as cluster:
        member, = cluster.members
        member.settings["wal-dir"] = str(member.directory / "wal")
        snap, elsewhere = member.data_dir / "member/snap", member.directory / "elsewhere"
        cluster.begin(ETCD_35)
        fill(member.api)
        member.api.put(b"last")
        cluster.stop()
        snap.rename(elsewhere)
        snap.symlink_to(elsewhere)
        cluster.begin(CONCLAVE)
        member.api.put(b"in the cell")
        wanted = contents(member.api) | history(member.api)
        member.roll_back()
        for command, code in (("status", 1), ("doctor", 3)):
            expect("rolled back" in member.conclave(command, code=code), f"{command} does not name the rollback")
        expect(member.probe("/health?serializable=true")[0] == 200 and member.probe("/health")[0] == 503,
               "a member that is rolled back must be live, but not healthy")
        for program in (ETCD_35, CONCLAVE):
            cluster.stop()
            shutil.rmtree(member.data_dir / "member/conclave", ignore_errors=True)
            cluster.begin(program)
            expect_equal(wanted, contents(member.api) | history(member.api), f"as {program}")
        expect(snap.is_symlink(), "the rollback has replaced the link")


def root_on_another_users_directory():
    if os.geteuid() != 0:
        raise Skipped("it needs root")
    with Cluster(1) as cluster:
        member, = cluster.members
        cluster.begin(CONCLAVE)
        expect("running as root" not in member.log(), "the member warns about root's own directory")
        cluster.stop()
        os.chown(member.data_dir, 1234, 1234)
        cluster.begin(CONCLAVE)
        expect("running as root" in member.log(), "the member does not warn that the owner loses access")


CASES = {**{f"from {etcd}, {kind}": functools.partial(move_and_return, etcd, secure)
            for etcd in (ETCD_34, ETCD_35) for kind, secure in (("plain", False), ("with TLS and logins", True))},
         **{case.__name__: case
            for case in (new_cluster, lost_security_settings, commands_without_options, restored_snapshots,
                         recovery_without_quorum, misplaced_restores, separate_directories,
                         root_on_another_users_directory)}}

if __name__ == "__main__":
    sys.exit(run_chosen(CASES, __doc__))
