"""Operations of a replica itself. They apply to any state, so each group calls them after it has filled its own."""
from clusters import MIB, Conclave, http_get
from harness.cases import expect
from trial import Trial


def take_snapshot(trial: Trial) -> None:
    cell = trial.cluster
    assert isinstance(cell, Conclave)
    applied = trial.metric("conclave_applied")
    with trial.measured():
        while min(cell.metric(number, "conclave_snapshot") for number in cell.servers.replicas) <= applied:
            cell.write_log(8 * MIB)


def load_snapshot(trial: Trial) -> int:
    """Returns the follower that has loaded it."""
    cluster, follower = trial.cluster, trial.cluster.follower()
    cluster.leave_behind(follower)
    sent = cluster.snapshots_sent()
    with trial.measured():
        cluster.servers.start(follower)
        cluster.servers.wait_serving(deadline_s=trial.timeout_s)
        trial.wait(lambda: cluster.snapshots_sent() > sent, "the master sends a snapshot")
    return follower


def scrub(trial: Trial) -> None:
    scrubs = trial.metric("conclave_scrubs")
    with trial.measured():  # The first scrub to finish may have begun earlier.
        trial.wait(lambda: trial.metric("conclave_scrubs") >= scrubs + 2, "a complete scrub")


def monitor(trial: Trial, metric: str, at_least: int) -> None:
    port, master = trial.master_port("http"), trial.cluster.master()
    with trial.measured():
        lines = http_get(port, "/metrics").splitlines()
        for route in ("health", "ready", "commands/monitor", "commands/hash", "commands/server_stats",
                      "commands/watch_summary", "v1/page", "v1/cell", "v1/history", "v1/log", "v1/sessions", "v1/locks",
                      "v1/transactions", "v1/nodes", "v1/node"):
            expect(http_get(port, f"/{route}"), f"/{route} is empty")
        expect("zk_znode_count" in trial.cluster.word(master, "mntr"), "mntr has no node count")
    values = [float(line.split()[1]) for line in lines if line.startswith(f"{metric} ")]
    expect(values and values[0] >= at_least, f"{metric} is {values}, not at least {at_least}")
