#!/usr/bin/python3
"""Registers one instance of a service, and prints all instances whenever they change.

    python discovery.py NAME ADDRESS
"""
import sys

import conclave

name, address = sys.argv[1:]

# [discovery]
with conclave.Client() as client:
    client.register(f"/services/web/{name}", address.encode())
    for members in client.watch_members("/services/web"):
        print(members, flush=True)  # {'a': b'10.0.0.1:80', 'b': b'10.0.0.2:80'}
# [end]
