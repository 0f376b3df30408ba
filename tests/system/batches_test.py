#!/usr/bin/python3
"""What an operator sees of writes that share a log entry.

    batches_test.py [--only NAME]
"""
import collections
import json
import os
import signal
import subprocess
import sys
import urllib.request

from harness.bulk import zookeeper
from harness.cases import expect, run_chosen
from harness.cell import HOST, Cell
from harness.timing import hang_guard

PATHS = [f"/n{number:03}" for number in range(150)]


def expect_each_write(rows, field):
    writes = [row for row in rows if "create /n" in row.get(field, "")]
    expect([row[field].split("create ")[1][:5] for row in writes] == PATHS, f"not one row for each write: {writes}")
    expect(max(collections.Counter(row["index"] for row in writes).values()) > 1, "no two writes share an entry")


def shown_one_by_one():
    with Cell(1, http=True) as cell:
        cell.begin()
        replica = cell.replicas[1]
        list(zookeeper.Session(replica.client_port).calls(zookeeper.create(path.encode()) for path in PATHS))
        with urllib.request.urlopen(f"http://{HOST}:{replica.http_port}/v1/log", timeout=hang_guard(30)) as response:
            expect_each_write(json.load(response), "text")
        cell.stop(1)

        dump = [cell.binary, "journal", "dump", "--payload", "--json", replica.data_dir]
        expect_each_write(map(json.loads, subprocess.check_output(dump).splitlines()), "transaction")
        reader, writer = os.pipe()
        os.close(reader)
        for target, code in ((writer, 128 + signal.SIGPIPE), ("/dev/full", 1)):
            with open(target, "wb") as output:
                done = subprocess.run(dump, stdout=output, stderr=subprocess.PIPE, check=False)
            expect(done.returncode == code, f"output that cannot be written: {done}")


CASES = {"shown_one_by_one": shown_one_by_one}

if __name__ == "__main__":
    sys.exit(run_chosen(CASES, __doc__))
