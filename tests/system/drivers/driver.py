"""The drivers of the Python client (README.md). The first argument is `threads` or `asyncio`."""
import asyncio
import concurrent.futures
import inspect
import ssl
import sys
import threading
import time

sys.modules["grpc"] = None  # The direct client must work without it.
import conclave

BEAT_S = 0.02


class Threads:
    def __init__(self):
        self.client = None
        self.timeout_s = 60
        self.locks, self.terms, self.watches = {}, {}, {}
        self.registrations = {}
        self.verifier = conclave.SequencerVerifier()

    def do_connect(self, servers, ttl_ms, ca="", certificate="", key="", user="", password=""):
        tls = ssl.create_default_context(cafile=ca) if ca else None
        if certificate:
            tls.load_cert_chain(certificate, key)
        return self.open(None if servers == "-" else servers, ttl_s=int(ttl_ms) / 1000 or None, tls=tls, user=user,
                         password=password, timeout_s=60)

    def open(self, *arguments, **options):
        self.client = conclave.Client(*arguments, **options)

    def run(self, command, arguments):
        if command in ("read", "mkdir", "children", "leader"):
            return getattr(self.client, command)(*arguments, timeout_s=self.timeout_s)
        return getattr(self, f"do_{command}")(*arguments)

    def do_timeout(self, ms):
        self.timeout_s = int(ms) / 1000

    def do_write(self, path, text, generation=None):
        return self.client.write(path, text.encode(), generation=generation and int(generation),
                                 timeout_s=self.timeout_s)

    def do_guarded(self, lock_path, path, text):
        guard = self.locks.get(lock_path) or self.terms.get(lock_path) or ""
        return self.client.write(path, text.encode(), guard=guard, timeout_s=self.timeout_s)

    def do_fenced(self, *words):
        *sequencer, path, text = words
        return self.client.write(path, text.encode(), guard=" ".join(sequencer), timeout_s=self.timeout_s)

    def do_delete(self, path, force=""):
        return self.client.delete(path, guard=self.guard_of(path), force=bool(force), timeout_s=self.timeout_s)

    def guard_of(self, path):
        """An exclusive holder in another thread or task has to be named."""
        locks = self.locks.get(path), self.terms.get(path)
        return next((lock for lock in locks if lock and lock.held and lock.sequencer.split()[1:2] == ["x"]), None)

    def do_lock(self, path, mode, option=""):
        return self.enter(self.client.lock(path, shared=mode == "s", timeout_s=self.timeout_s, ephemeral=bool(option)))

    def do_try(self, path, mode, option=""):
        return self.enter(self.client.lock(path, shared=mode == "s", timeout_s=0, ephemeral=bool(option)))

    def do_permit(self, path, count):
        return self.then(self.enter(self.client.semaphore(path, int(count), timeout_s=self.timeout_s)), lambda _: None)

    def do_trypermit(self, path, count):
        return self.then(self.enter(self.client.semaphore(path, int(count), timeout_s=0)), lambda _: None)

    def do_unpermit(self, path):
        return self.do_unlock(path)

    def then(self, result, use):
        return use(result)

    def keep(self, table, key, result):
        return self.then(result, lambda value: table.update({key: value}))

    def enter(self, lock):
        self.locks[lock.name] = lock.__enter__()
        return [lock.generation, lock.sequencer]

    def do_held(self, path):
        return not self.locks[path].lost.is_set()

    def do_told(self, path):
        self.locks[path].lost.wait()

    def do_unlock(self, path):
        self.locks.pop(path).__exit__(None, None, None)

    def do_check(self, *words):
        return self.client.check_sequencer(" ".join(words), timeout_s=self.timeout_s)

    def do_verify(self, path, *words):
        return self.verifier.accept(" ".join(words), path)

    def do_count(self, path, threads, rounds):
        lock = self.client.lock(path)

        def work(_):
            for _ in range(int(rounds)):
                with lock:
                    self.client.write(path, b"%d" % (int(self.client.read(path).contents or 0) + 1))

        with concurrent.futures.ThreadPoolExecutor(int(threads)) as pool:
            list(pool.map(work, range(int(threads))))

    def do_elect(self, path, identity, file="/dev/null"):
        def stand():
            for term in self.client.elect(path, identity):
                self.terms[path] = term
                while not term.lost.wait(BEAT_S):
                    beat(file, identity, term)

        threading.Thread(target=stand, daemon=True).start()

    def do_term(self, path):
        term = self.terms.get(path)
        return term.generation if term and term.held else 0

    def do_watch(self, path):
        return self.keep(self.watches, path, self.client.watch(path))

    def do_latest(self, path):
        return self.watches[path].latest

    def do_register(self, path, text):
        return self.keep(self.registrations, path, self.client.register(path, text.encode(), timeout_s=self.timeout_s))

    def do_unregister(self, path):
        return self.registrations.pop(path).close()

    def do_follow(self, path):
        return self.keep(self.watches, ("members", path), self.client.watch_members(path, timeout_s=self.timeout_s))

    def do_members(self, path):
        return sorted(f"{name}={text.decode()}" for name, text in self.watches["members", path].latest.items())

    def do_observe(self, path):
        return self.keep(self.watches, ("leader", path), self.client.watch_leader(path, timeout_s=self.timeout_s))

    def do_observed(self, path):
        return self.watches["leader", path].latest or "-"

    def do_state(self):
        return self.client.state.value

    def do_close(self):
        return self.client.close()


class Tasks(Threads):
    def __init__(self):
        super().__init__()
        self.holders, self.candidates = {}, []
        self.loop = asyncio.new_event_loop()
        threading.Thread(target=self.loop.run_forever, daemon=True).start()

    def run(self, command, arguments):
        async def step():
            result = Threads.run(self, command, arguments)
            return await result if inspect.isawaitable(result) else result

        return asyncio.run_coroutine_threadsafe(step(), self.loop).result()

    async def open(self, *arguments, **options):
        self.client = await conclave.AsyncClient(*arguments, **options).__aenter__()

    async def enter(self, lock):
        entered, leave = self.loop.create_future(), asyncio.Event()

        async def hold():
            async with lock:
                entered.set_result([lock.generation, lock.sequencer])
                await leave.wait()

        task = asyncio.create_task(hold())
        await asyncio.wait([task, entered], return_when=asyncio.FIRST_COMPLETED)
        result = await (entered if entered.done() else task)
        self.locks[lock.name], self.holders[lock.name] = lock, (task, leave)
        return result

    async def do_told(self, path):
        await asyncio.wait([self.holders[path][0]])

    async def do_unlock(self, path):
        task, leave = self.holders.pop(path)
        leave.set()
        await task

    async def do_count(self, path, tasks, rounds):
        lock = self.client.lock(path)

        async def work():
            for _ in range(int(rounds)):
                async with lock:
                    await self.client.write(path, b"%d" % (int((await self.client.read(path)).contents or 0) + 1))

        await asyncio.gather(*(work() for _ in range(int(tasks))))

    def do_elect(self, path, identity, file="/dev/null"):
        async def lead(term):
            self.terms[path] = term
            while True:
                beat(file, identity, term)
                await asyncio.sleep(BEAT_S)

        self.candidates.append(asyncio.create_task(self.client.elect(path, identity, lead)))

    async def then(self, result, use):
        return use(await result)


def beat(file, identity, term):
    """The time is taken before the check, because the process can be paused between any two steps."""
    line = f"{time.monotonic_ns()} {identity} {term.generation} {term.generation}"
    if not term.lost.is_set():
        with open(file, "a") as out:
            print(line, file=out)


def answer(driver, command, *arguments):
    try:
        result = driver.run(command, arguments)
    except TimeoutError as error:
        is_held = command in ("try", "trypermit") and isinstance(error, conclave.LockHeld)
        return ["lock_held" if is_held else "timeout", error]
    except ValueError as error:
        return ["bad_argument", error]
    except conclave.Unsupported as error:
        return ["unsupported", error]
    except conclave.CallError as error:
        return ["session_expired" if error.code == conclave.Code.NO_SESSION else error.code.name.lower(), error]
    if isinstance(result, conclave.File):
        return ["ok", result.generation, result.contents.decode()]
    if isinstance(result, (int, str)):
        return ["ok", int(result) if isinstance(result, bool) else result]
    return ["ok", *(result or [])]


if __name__ == "__main__":
    chosen = {"threads": Threads, "asyncio": Tasks}[sys.argv[1]]()
    print(*answer(chosen, "connect", *sys.argv[2:]), flush=True)
    for request in sys.stdin:
        print(*answer(chosen, *request.split()), flush=True)
