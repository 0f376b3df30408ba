#!/usr/bin/python3
"""The Python examples under gunicorn, uWSGI and uvicorn, with their ways of forking and of patching the library.

    python_servers_test.py [--only NAME]
"""
import concurrent.futures
import contextlib
import functools
import os
import signal
import socket
import subprocess
import sys
import time
import urllib.request

from harness.cases import expect, options, run_cases
from harness.cell import HOST, ROOT, Cell, wait_for
from harness.python_client import PACKAGE, conclave
from harness.timing import hang_guard

GUARD_S = hang_guard(10)
REQUESTS = 40
IDLE_S = 0.6  # A client's thread wakes more often than this.

WSGI = """
import os, runpy, shop_wsgi
shop_wsgi.client.children("/")  # Some programs use the cell while they load.
def application(environ, start_response):
    if environ["PATH_INFO"] == "/recipes":
        runpy.run_module("recipes")
    elif environ["PATH_INFO"] != "/pid":
        return shop_wsgi.application(environ, start_response)
    start_response("200 OK", [])
    return [b"%d" % os.getpid()]
"""

FASTAPI = """
import conclave, fastapi, os, runpy, shop_asgi, time
application, client = fastapi.FastAPI(), conclave.Client()
lock = client.lock("/locks/dependency", ephemeral=True)
def locked():
    with lock as held:  # FastAPI runs the two halves in any threads of its pool.
        yield held
@application.get("/dependency")
def dependency(held=fastapi.Depends(locked)):
    left = int(client.read("/stock/dependency").contents) - 1
    time.sleep(0.002)
    client.write("/stock/dependency", b"%d" % left, guard=held)
    return left
@application.get("/recipes")
def recipes():
    runpy.run_module("recipes")
    return os.getpid()
application.get("/pid")(lambda: os.getpid())
application.mount("/", shop_asgi.application)
"""

GUNICORN = f"{sys.executable} -m gunicorn --bind fd://FD --workers 2"
UWSGI = "uwsgi --plugin python3 --http-socket fd://FD --master --processes 2 --need-app --module wsgi"
SERVERS = {
    "gunicorn_threads_preload": f"{GUNICORN} --threads 4 --preload wsgi",
    "gunicorn_gevent": f"{GUNICORN} --worker-class gevent wsgi",
    "gunicorn_gevent_preload": f"{GUNICORN} --worker-class gevent --preload wsgi",
    "gunicorn_gevent_patched_preload": f"{GUNICORN} --worker-class gevent --preload with_gevent",
    "gunicorn_eventlet": f"{GUNICORN} --worker-class eventlet wsgi",
    "gunicorn_eventlet_preload": f"{GUNICORN} --worker-class eventlet --preload wsgi",
    "gunicorn_eventlet_patched_preload": f"{GUNICORN} --worker-class eventlet --preload with_eventlet",
    "uwsgi_default": UWSGI,
    "uwsgi_enable_threads": f"{UWSGI} --enable-threads",
    "uwsgi_threads": f"{UWSGI} --threads 4",
    "uwsgi_lazy_apps": f"{UWSGI} --lazy-apps",
    "uwsgi_lazy_threads": f"{UWSGI} --lazy-apps --threads 4",
    "uvicorn": f"{sys.executable} -m uvicorn --fd FD asgi:application",
}
MODULES = {
    "wsgi": WSGI,
    "asgi": FASTAPI,
    "with_gevent": "import gevent.monkey; gevent.monkey.patch_all(); from wsgi import application",
    "with_eventlet": "import eventlet; eventlet.monkey_patch(); from wsgi import application",
}


@contextlib.contextmanager
def serving(cell, name):
    """Yields a function that sends a request, and one that returns the server's log."""
    log = cell.directory / f"{name}.log"
    environment = os.environ | {"CONCLAVE_SERVERS": cell.chubby_hosts(),
                                "PYTHONPATH": f"{PACKAGE.name}:{ROOT}/examples/python:{cell.directory}"}

    def get(path):
        with urllib.request.urlopen(f"http://{HOST}:{port}{path}", timeout=GUARD_S) as answer:
            return int(answer.read())

    with socket.create_server((HOST, 0)) as listener, log.open("w") as out:
        port, number = listener.getsockname()[1], listener.fileno()
        server = subprocess.Popen(SERVERS[name].replace("FD", str(number)).split(), env=environment, stdout=out,
                                  stderr=out, stdin=subprocess.DEVNULL, pass_fds=[number], start_new_session=True)
    try:
        yield get, log.read_text
    except BaseException:
        print(log.read_text()[-4000:])
        raise
    finally:  # uWSGI loses a SIGTERM that arrives while a worker is loading.
        with contextlib.suppress(ProcessLookupError):
            os.killpg(server.pid, signal.SIGKILL)
        server.wait()


def sell_out(client, get, item):
    client.write(f"/stock/{item}", b"%d" % REQUESTS)
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        left = sorted(pool.map(get, [f"/{item}"] * REQUESTS))
    expect(left == list(range(REQUESTS)), f"the answers were {left}")
    wait_for(lambda: not client.children("/locks"), 10, "the lock files are removed")


def check(cell, client, name):
    with serving(cell, name) as (get, log):
        sell_out(client, get, name)
        get("/recipes")
        if name == "uvicorn":
            sell_out(client, get, "dependency")
        elif name != "gunicorn_eventlet_patched_preload":  # That master replaces no workers, even without Conclave.
            time.sleep(IDLE_S)  # A master that has been idle then forks the successors of the workers.
            for _ in range(2):
                os.kill(worker := get("/pid"), signal.SIGKILL)
                wait_for(lambda: not os.path.exists(f"/proc/{worker}"), 10, "the worker has ended")
            sell_out(client, get, name)
    for sign in "Traceback", "Assertion", "Fatal":
        expect(sign not in log(), f"the log has an error: {log()}")
    is_advised = "conclave: uWSGI" in log()
    expect(is_advised == (name in ("uwsgi_default", "uwsgi_lazy_apps")), f"the advice about threads is wrong: {log()}")


def main():
    cases = {name: functools.partial(lambda name: check(cell, client, name), name) for name in SERVERS}
    only = options(cases, __doc__).parse_args().only
    with Cell() as cell:
        cell.begin()
        for name, text in MODULES.items():
            (cell.directory / f"{name}.py").write_text(text)
        with conclave.Client(cell.chubby_hosts(), timeout_s=GUARD_S) as client:
            return run_cases(cases, only, cell.evidence)


if __name__ == "__main__":
    sys.exit(main())
