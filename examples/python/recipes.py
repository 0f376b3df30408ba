#!/usr/bin/python3
"""Runs the Python code of docs/develop/recipes once."""
import conclave


def nightly(client: conclave.Client, storage: conclave.SequencerVerifier) -> None:
    # [lock]
    with client.lock("/jobs/nightly", timeout_s=5) as lock:
        for part in range(3):
            if lock.lost.is_set():
                break  # The `with` statement then raises LockLost.
            if storage.accept(lock.sequencer, "/jobs/nightly"):  # This check belongs in the storage server.
                print("part", part, "done")
    # [end]


def read_index(client: conclave.Client) -> None:
    # [shared]
    with client.lock("/index/lock", shared=True):
        print("reading")
    # [end]


def configure(client: conclave.Client) -> None:
    # [config]
    for file in client.watch("/svc/config"):
        print("config:", file.contents.decode())
        if file.contents == b"workers=4":
            break
        client.write("/svc/config", b"workers=4", generation=file.generation)  # This fails if the file has changed.
    # [end]


with conclave.Client() as connected:
    nightly(connected, conclave.SequencerVerifier())
    read_index(connected)
    configure(connected)
