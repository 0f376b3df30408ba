#!/usr/bin/python3
"""Makes tests independent of the shell that starts them. cell.py calls `isolate` for all system tests.

    isolation.py COMMAND...      runs a command in the same way; ./dev test does so for unit tests
"""
import os
import signal
import sys

DONE = "CONCLAVE_TEST_ISOLATED"  # a test may pass any variable to the programs that it starts
# Settings of Conclave's commands, of systemd's services and of the clients that tests run.
REMOVED = ("CONCLAVE_SERVERS", "CONCLAVE_AUTH", "CONCLAVE_FROM_AUTH", "CONCLAVE_USER", "CONCLAVE_PASSWORD_FILE",
           "CONCLAVE_TLS_", "CONCLAVE_AGENT", "NOTIFY_SOCKET", "WATCHDOG_", "JOURNAL_STREAM", "ETCD_", "ETCDCTL_",
           "JAVA_TOOL_OPTIONS", "_JAVA_OPTIONS", "JDK_JAVA_OPTIONS", "PGHOST", "PGPORT", "PGUSER", "PGDATABASE",
           "PGSSL", "PGOPTIONS", "PGSERVICE", "MYSQL_", "LANGUAGE", "CONCLAVE_SEQUENCER", "CONCLAVE_MEMBERS",
           # These would leave tests out.
           "GTEST_FILTER", "GTEST_TOTAL_SHARDS", "GTEST_SHARD_INDEX", "TESTBRIDGE_", "PYTEST_ADDOPTS")


def isolate() -> None:
    # A shell ignores these for a job in the background, and programs inherit that. They do not inherit a handler.
    for number in (signal.SIGINT, signal.SIGQUIT):
        if signal.getsignal(number) is signal.SIG_IGN:
            signal.signal(number, lambda *_: None)
    if DONE in os.environ:
        return
    os.umask(0o022)  # some tests run programs as other users
    for name in [name for name in os.environ if name.startswith(REMOVED)]:
        del os.environ[name]
    # A proxy stays set for package managers, but must not get the requests to the tests' servers.
    direct = ",".join(filter(None, [os.environ.get("no_proxy", os.environ.get("NO_PROXY")), "127.0.0.1,localhost,::1"]))
    os.environ.update({DONE: "1", "no_proxy": direct, "NO_PROXY": direct, "LC_ALL": "C.UTF-8",
                       "OPENSSL_CONF": os.devnull})  # a hardened system disables versions and ciphers that tests use


if __name__ == "__main__":
    isolate()
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)  # Python ignores both
    signal.signal(signal.SIGXFSZ, signal.SIG_DFL)
    os.execvp(sys.argv[1], sys.argv[1:])
