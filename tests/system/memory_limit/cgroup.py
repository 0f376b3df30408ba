"""Control groups with a memory limit and without swap, of version 1 or 2."""
import contextlib
import os
import pathlib
import re
import shutil

from harness.cases import Skipped


def find_parent() -> tuple[int, pathlib.Path]:
    """Returns the version, and the group nearest to that of this process whose children can have memory limits."""
    groups = [line.split(":", 2) for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines()]
    own = {controller: path for _, controllers, path in groups for controller in controllers.split(",")}
    version = 1 if "memory" in own else 2
    for line in pathlib.Path("/proc/self/mountinfo").read_text().splitlines():
        _, _, _, root, mount, *_, kind, _, options = line.split()
        if version == 1 and kind == "cgroup" and "memory" in options.split(","):
            return 1, pathlib.Path(mount, os.path.relpath(own["memory"], root))
        if version == 2 and kind == "cgroup2":
            # In version 2, a group that contains processes cannot pass a controller on to its children.
            group = pathlib.Path(mount, os.path.relpath(own[""], root))
            for parent in (group, *group.parents):
                with contextlib.suppress(FileNotFoundError):
                    if "memory" in (parent / "cgroup.subtree_control").read_text().split():
                        return 2, parent
    raise Skipped("no control group of this process offers the memory controller")


class MemoryGroup:
    def __init__(self, name: str, limit: int) -> None:
        self.version, parent = find_parent()
        self.path = parent / f"conclave-test-{os.getpid()}-{name}"
        try:
            self.path.mkdir()
        except OSError as error:
            raise Skipped(f"cannot create a control group, which usually needs root: {error}") from None
        if self.version == 1:
            limits, swap = {"memory.limit_in_bytes": limit, "memory.swappiness": 0}, {}
        else:
            limits, swap = {"memory.max": limit}, {"memory.swap.max": 0}
        for file, value in (limits | swap).items():
            if file in limits or (self.path / file).exists():  # A kernel may be built without swap.
                (self.path / file).write_text(f"{value}\n")

    def command(self, command: list[str]) -> list[str]:
        """Wraps a command so that it runs in this group, as the same process."""
        return [str(shutil.which("sh")), "-c", 'echo $$ > "$0" && exec "$@"', str(self.path / "cgroup.procs"), *command]

    def kills(self) -> int:
        """Returns how many processes the kernel has killed in this group for lack of memory."""
        events = (self.path / ("memory.oom_control" if self.version == 1 else "memory.events")).read_text()
        return int(re.findall(r"^oom_kill (\d+)$", events, re.M)[0])

    def remove(self) -> None:
        self.path.rmdir()
