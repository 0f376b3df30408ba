"""Cases that mix the clients and servers of different releases."""
import subprocess
import sys

from conformance.stage import play, start_the_rest
from harness.cases import expect
from harness.cell import ROOT
from harness.drivers import DIRECT
from harness.proxy_process import Proxy
from harness.released import PREVIOUS


def missing_guards(stage, path):
    """A released master would ignore the guard, and apply the write."""
    client = stage.client()
    _, *sequencer = client("lock", path, "x")
    generation, = client("write", f"{path}-old", "text")
    for name in f"{path}-old", f"{path}-new":
        client("fenced", *sequencer, name, "changed", fails="unsupported")
        message = " ".join(client("guarded", path, name, "changed", fails="unsupported"))
        expect("guard" in message.lower(), f"{stage.kind} does not name the feature: {message}")
    client("read", f"{path}-old", gives=f"{generation} text")
    client("read", f"{path}-new", fails="no_node")


def behind_a_proxy(stage, path):
    proxy = stage.enter_context(Proxy(stage.cell))
    proxy.wait_until_logged()
    client = stage.client(proxy.address)
    _, *sequencer = client("lock", path, "x")
    stage.once(lambda: stage.cell.kill(stage.cell.master()))
    client("check", *sequencer, gives=1)
    client("unlock", path)
    stage.once(lambda: start_the_rest(stage.cell))


def released_clients(cell, steps, *scenes):
    """Plays the scenes with the Python and Go libraries of the previous release, which it takes from Git."""
    (tree := cell.directory / "released").mkdir()
    archive = subprocess.check_output(["git", "-C", ROOT, "archive", PREVIOUS, "clients", "tests/system/drivers",
                                       "src/wire/chubby", "src/services/gateway/core"])
    subprocess.run(["tar", "-x", "-C", tree], input=archive, check=True)
    sources = tree / "tests/system/drivers"
    subprocess.run([tree / "clients/python/build", tree / "python"], check=True)
    subprocess.run([ROOT / "tools/go", sources, "go", "build", "-o", tree / "go-driver"], check=True)
    commands = {kind: ["env", f"PYTHONPATH={tree}/python", sys.executable, sources / "driver.py", kind]
                for kind in DIRECT} | {"go": [tree / "go-driver"]}
    for scene in *scenes, behind_a_proxy:
        play(scene, DIRECT, cell, steps, commands)
