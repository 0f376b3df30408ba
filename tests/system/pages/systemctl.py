#!/usr/bin/python3
"""What systemctl does, for a machine of machines.py, where systemd does not run.

    systemctl_here.py start|stop|restart|reload|enable|disable|daemon-reload [--now] [--quiet] [UNIT...]

Of a unit it knows the user, the environment, the directories of state, ExecStart, Type=notify and Conflicts. What the
service says goes to /var/log/UNIT.log.
"""
import contextlib
import os
import pathlib
import pwd
import shlex
import signal
import socket
import subprocess
import sys
import time

UNITS = (pathlib.Path("/etc/systemd/system"), pathlib.Path("/lib/systemd/system"),
         pathlib.Path(__file__).resolve().parents[3] / "packaging" / "debian")
DEADLINE_S = 90  # systemd's default


def settings(name: str) -> dict[str, str]:
    for directory in UNITS:
        if (file := directory / f"{name}.service").is_file():
            pairs = (line.split("=", 1) for line in file.read_text().splitlines() if "=" in line and line[0].isalpha())
            return {key.strip(): value.strip() for key, value in pairs}
    sys.exit(f"Unit {name}.service not found.")


def pid_file(name: str) -> pathlib.Path:
    return pathlib.Path(f"/run/{name}.pid")


def stop(name: str) -> None:
    try:
        pid = int(pid_file(name).read_text())
    except FileNotFoundError:
        return
    pid_file(name).unlink()
    try:
        os.killpg(pid, signal.SIGTERM)
        for _ in range(DEADLINE_S * 50):
            os.killpg(pid, 0)
            time.sleep(0.02)
        os.killpg(pid, signal.SIGKILL)
    except ProcessLookupError:
        pass


def environment(unit: dict[str, str], user: pwd.struct_passwd) -> dict[str, str]:
    known = {"PATH": os.environ["PATH"], "HOME": user.pw_dir, "USER": user.pw_name}
    file = pathlib.Path(unit.get("EnvironmentFile", "").lstrip("-") or "/nowhere")
    lines = file.read_text().splitlines() if file.exists() else []
    for word in [*lines, *shlex.split(unit.get("Environment", ""))]:
        if "=" in word and not word.startswith("#"):
            name, value = word.split("=", 1)
            known[name] = " ".join(shlex.split(value))
    return known


def start(name: str) -> None:
    if pid_file(name).exists():
        return
    unit = settings(name)
    for other in unit.get("Conflicts", "").split():
        stop(other.removesuffix(".service"))
    user = pwd.getpwnam(unit.get("User", "root"))
    if "StateDirectory" in unit:
        state = pathlib.Path("/var/lib") / unit["StateDirectory"]
        state.mkdir(mode=0o750, exist_ok=True)
        os.chown(state, user.pw_uid, user.pw_gid)
    known = environment(unit, user)
    said = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    said.settimeout(0.1)
    if unit.get("Type") == "notify":
        known["NOTIFY_SOCKET"] = f"/run/{name}.notify"
        pathlib.Path(known["NOTIFY_SOCKET"]).unlink(missing_ok=True)
        said.bind(known["NOTIFY_SOCKET"])
        os.chmod(known["NOTIFY_SOCKET"], 0o666)
    command = [word for part in shlex.split(unit["ExecStart"])
               for word in (known.get(part[1:], "").split() if part.startswith("$") else [part])]
    with open(f"/var/log/{name}.log", "ab") as log:
        process = subprocess.Popen(command, env=known, cwd="/", stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                   start_new_session=True, user=user.pw_uid, group=user.pw_gid, extra_groups=[])
    pid_file(name).write_text(str(process.pid))
    deadline = time.monotonic() + DEADLINE_S
    while unit.get("Type") == "notify" and process.poll() is None and time.monotonic() < deadline:
        with contextlib.suppress(TimeoutError):
            if b"READY=1" in said.recv(4096):
                return
    time.sleep(0.1)
    if process.poll() is not None or unit.get("Type") == "notify":
        stop(name)
        log_end = "\n".join(pathlib.Path(f"/var/log/{name}.log").read_text(errors="replace").splitlines()[-10:])
        sys.exit(f"Job for {name}.service failed: exit code {process.poll()}.\n{log_end}")


def main() -> None:
    verb, *rest = sys.argv[1:]
    names = [word.removesuffix(".service") for word in rest if not word.startswith("-")]
    if verb in ("enable", "disable") and "--now" not in rest:
        return
    for name in names:
        if "SourcePath" in settings(name) and verb in ("enable", "disable"):
            continue  # Debian 12's systemd ignores --now for a unit that it has generated from an init script.
        if verb in ("stop", "restart", "disable"):
            stop(name)
        if verb in ("start", "restart", "enable"):
            start(name)
        if verb == "reload":
            os.killpg(int(pid_file(name).read_text()), signal.SIGHUP)


if __name__ == "__main__":
    main()
