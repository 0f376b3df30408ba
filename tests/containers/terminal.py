"""The shell, the work directory and the pause image of the tests that run in the sandbox."""
import os
import pathlib

from cluster import PAUSE
from debian_image import Image
from harness import sandbox
from harness.cell import ROOT
from harness.manual.machines import Machine

IDLE = Image(name=PAUSE, user_name="pause", packages=["catatonit"], entrypoint=["catatonit", "-P"])
WORK = pathlib.Path(os.environ.get(sandbox.WORK, ""))


class Terminal(Machine):
    """A shell in the sandbox, in a folder that looks like the source tree."""

    def __init__(self) -> None:
        self.host = "node"
        tree = WORK / "tree"
        if not tree.exists():
            tree.mkdir()
            for name in ("packaging", "build"):
                (tree / name).symlink_to(ROOT / name)
        self.open(["bash", "--noprofile", "--norc"])
        self.type(f"cd {tree}")

    def type(self, command: str, deadline_s: float = 400) -> str:
        return super().type(command, deadline_s)
