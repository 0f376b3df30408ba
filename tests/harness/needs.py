"""What each system test needs from the machine and the build. pytest skips a test that lacks something."""
import glob
import importlib.util
import os
import pathlib
import shutil
import subprocess

ROOT = pathlib.Path(__file__).resolve().parents[2]
ZOOKEEPER = "java /usr/share/java/zookeeper.jar"
CURATOR = f"{ZOOKEEPER} javac /usr/share/java/curator-framework.jar"
GATEWAY = "GATEWAY grpc.py protoc"
DRIVERS = "go /usr/share/gocode/src/google.golang.org/protobuf protoc grpc_python_plugin"
DATABASES = "DATABASES initdb mariadbd"
CLIENTS = f"{ZOOKEEPER} javac gcc /usr/include/zookeeper/zookeeper.h node npm make"

# A word in capitals is an optional part of the build, NAME.py a Python module, a path a pattern of files, and anything
# else a program. `root` is the right to create namespaces, and `userns` the same within a user namespace.
# PROGRAM::LABEL applies to the run with that label.
NEEDS = {
    "clients": f"{CLIENTS} /usr/share/java/curator-recipes.jar",
    "clients::kazoo": "",
    "secure_clients": f"{CLIENTS} stunnel4 puresasl.py /usr/include/sasl/sasl.h /usr/lib/*/sasl2/libdigestmd5.so",
    "kerberos": f"KERBEROS {ZOOKEEPER} krb5kdc kadmin.local kinit kerberos.py",
    "pages": f"root KERBEROS SWARM {GATEWAY} {ZOOKEEPER} ip curl jq dig etcdctl kadmin.local stunnel4",
    "doctor": "root ip cc",
    "delay_line": "root ip nft cc /dev/net/tun",
    "slow_links": "root ip nft cc /dev/net/tun etcdctl",
    "compare": "grpc.py",
    "etcd_import": "etcd",
    "etcd_move_kill": "etcd cc",
    "etcd_regression": "grpc.py",
    "etcd_server": "etcd etcdctl userns ip nsenter",
    "etcdctl": "etcdctl",
    "call_metrics": "etcdctl",
    "cut_off": ZOOKEEPER,
    "grpc_timeout": "curl",
    "txn": f"{DATABASES} pgbouncer",
    "txn_python": f"{DATABASES} {GATEWAY} psycopg2.py pymysql.py psycopg.py psycopg_pool.py MySQLdb.py sqlalchemy.py",
    "txn_failover": f"{DATABASES} psycopg2.py pymysql.py sqlalchemy.py",
    "client": DATABASES,
    "outside": f"{DATABASES} {GATEWAY} {DRIVERS} git pip.py",
    "python_servers": "protoc grpc_python_plugin uwsgi gunicorn.py gevent.py eventlet.py uvicorn.py fastapi.py",
    "conformance": DRIVERS,
    "reference": "SWARM GATEWAY DATABASES",
    "services": "SWARM GATEWAY DATABASES",
    "limits": "userns",
    "rollback_room": "userns ip",
    "readiness": "userns ip tc nft cc strace etcdctl",
    "swarm": "userns SWARM ip aria2c transmission-cli",
    "manners": f"{GATEWAY} zsh fish mandoc",
    "consistency": f"root {GATEWAY} {DRIVERS} ip nft /usr/lib/*/faketime",
    "lock_network": f"root ip nft haproxy {DRIVERS}",
    "lock_standby": f"{GATEWAY} {DRIVERS}",
    "two_sites": f"root {GATEWAY} ip nft",
    **dict.fromkeys(("page", "faults", "live"), "chromedriver"),
    "site": "chromedriver mkdocs",
    "views": "chromedriver ip",
    "pod": f"root ip tc curl {CURATOR}",
    "curator": CURATOR,
    "cells": "root ip",
    "repair": "root ip",
    "replace": "gcc /usr/include/zookeeper/zookeeper.h",
    "monitoring": f"{ZOOKEEPER} /usr/share/java/jetty9-server.jar /usr/share/java/jackson-databind.jar",
    **dict.fromkeys(("dns", "registry"), "dig"),
    **dict.fromkeys(("gateway", "proxy", "lock_tls", "lock_members", "python_habits"), GATEWAY),
    **dict.fromkeys(("differential", "member", "migrate", "ensemble_kill", "finish", "finish_kill", "formats",
                     "subtree", "mirror", "words", "audit"), ZOOKEEPER),
}
ALL_NEED = "kazoo.py openssl"


def lack(need: str) -> str | None:
    if need == "userns":
        tried = subprocess.run(["unshare", "--map-root-user", "--net", "--mount", "true"], capture_output=True)
        return None if tried.returncode == 0 else "it needs user namespaces"
    if need == "root":
        tried = subprocess.run(["unshare", "--net", "--mount", "true"], capture_output=True, check=False)
        return None if tried.returncode == 0 else "it needs root, to create network namespaces"
    if need.isupper():
        built = pathlib.Path(os.environ.get("BUILD", ROOT / "build/release"), "optional_parts").read_text().split()
        return None if need in built else f"the build is without CONCLAVE_{need}"
    if need.endswith(".py"):
        return None if importlib.util.find_spec(need[:-3]) else f"the Python module {need[:-3]} is not installed"
    found = glob.glob(need) if need.startswith("/") else shutil.which(need)
    return None if found else f"{need} is not installed"


def lacks(test: str, label: str = "") -> str:
    """Why this test cannot run here; empty if it can."""
    needs = NEEDS.get(f"{test}::{label}", NEEDS.get(test, ""))
    return "; ".join(filter(None, map(lack, dict.fromkeys(f"{ALL_NEED} {needs}".split()))))
