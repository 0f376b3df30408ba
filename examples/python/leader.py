#!/usr/bin/python3
"""Elects one leader among the copies of this program. The leader prints its fencing token and its configuration.

    python leader.py NAME
"""
# [leader]
import sys
import conclave

with conclave.Client() as client:
    config = client.watch("/app/config")
    for term in client.elect("/app/leader", sys.argv[1]):
        while not term.lost.wait(1):
            print("token", term.generation, "config", config.contents.decode(), flush=True)
# [end]
