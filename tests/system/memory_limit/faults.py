"""What happens to the replicas while the clients work. Each function returns whether its fault took place."""
import contextlib
import random
import shutil
import subprocess

from harness.bit_flips import NODES, flip
from harness.bulk import zookeeper as zk
from harness.cases import Failed
from harness.children import child

from .contained_cell import DEADLINE_S, ContainedCell

DOWN_S = 5
DAMAGED = "/small"


def any_follower(cell: ContainedCell) -> int:
    master = cell.master()
    return random.choice([number for number in cell.replicas if number != master])


def restart(cell: ContainedCell, *numbers: int, down_s: float = DOWN_S) -> bool:
    cell.take_down(*numbers)
    cell.sleep(down_s)
    cell.start(*numbers)
    return True


def restart_follower(cell: ContainedCell) -> bool:
    return restart(cell, any_follower(cell))


def restart_master(cell: ContainedCell) -> bool:
    master = cell.master()
    return bool(master) and restart(cell, master)


def restart_all(cell: ContainedCell) -> bool:
    return restart(cell, *cell.replicas, down_s=0)


def replace(cell: ContainedCell) -> bool:
    """A replica loses its disk, and is removed and added again (docs/operate/membership.md#replace-a-disk)."""
    replica = cell.replicas[any_follower(cell)]
    number = replica.number
    cell.take_down(number)
    shutil.rmtree(replica.data_dir)
    replica.data_dir.mkdir()
    (replica.data_dir / "myid").write_text(f"{number}\n")
    cell.start(number)
    others = cell.hosts(*(other for other in cell.replicas if other != number))

    def member(*arguments: object) -> bool:
        with subprocess.Popen(child([cell.binary, "member", *arguments, "--servers", others]), text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
            try:
                cell.wait(lambda: process.poll() is not None, f"member {arguments[0]} finishes")
            finally:
                process.kill()
            if process.returncode:
                cell.say(f"member {arguments[0]} failed: {process.communicate()[0].strip()}")
            return process.returncode == 0

    def is_voter() -> bool:
        cell.wait(lambda: cell.mode(number), f"replica {number} serves")
        return cell.mode(number) in ("follower", "leader")

    # A crash can interrupt the replacement between its steps. An operator would then do the remaining ones.
    cell.wait(lambda: member("replace", number, cell.spec(number)) or member("add", cell.spec(number)),
              f"replica {number} is a member again", 2 * DEADLINE_S)
    cell.wait(lambda: is_voter() or member("promote", number) and is_voter(), f"replica {number} is a voter again")
    return True


def create_node_to_damage(cell: ContainedCell) -> None:
    with contextlib.closing(zk.Session(cell.replicas[1].client_port)) as session:
        session.call(zk.create(DAMAGED.encode(), NODES[DAMAGED]))
        session.end()


def heal(cell: ContainedCell) -> bool:
    """A bit flips in the memory of a replica, which must notice that and fetch the state (docs/operate/digests.md)."""
    replica, path = cell.replicas[cell.master() if random.random() < 0.3 else any_follower(cell)], DAMAGED.encode()
    pid = replica.pid

    def heals() -> int:
        return int(cell.mntr(replica.number).get("conclave_heals", -1))

    def is_intact() -> bool:
        with contextlib.suppress(OSError, Failed), contextlib.closing(zk.Session(replica.client_port, 5, 0)) as session:
            return zk.data_of(session.call(zk.get_data(path))) == NODES[DAMAGED]
        return False

    try:
        with contextlib.closing(zk.Session(replica.client_port, 5, 0)) as session:
            # The new stat distinguishes the node from freed copies of it.
            stat = zk.STAT.unpack(session.call(zk.set_data(path, NODES[DAMAGED])))
        if (before := heals()) < 0:
            return False
        flip(pid, DAMAGED, stat)
    except (OSError, LookupError, Failed):
        return False
    # A crash, or a snapshot that the replica loads because it lags, may remove the damage before it is noticed.
    cell.wait(lambda: cell.sleep(0.5) or is_intact(), f"replica {replica.number} heals")
    return replica.pid == pid and heals() > before


FAULTS = {"restart-follower": restart_follower, "replace": replace, "restart-all": restart_all, "heal": heal,
          "restart-master": restart_master}
