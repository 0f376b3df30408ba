"""Commands for child processes that must not outlive the test.

`preexec_fn` and `user` of `subprocess.Popen` would do the same, but with either of them Python calls fork() instead of
vfork(). That runs the fork handlers of gRPC 1.51, which can deadlock in a test that has used a channel.
"""
import os
import shutil
from collections.abc import Iterable

SETPRIV = shutil.which("setpriv", path=os.defpath) or "setpriv"


def child(command: Iterable[object], user: str | None = None) -> list[str]:
    """The command, run as `user` if there is one, and killed when the thread that started it ends."""
    return [SETPRIV, *(["--reuid", user] if user else []), "--pdeathsig", "KILL", "--", *map(str, command)]
