#!/usr/bin/python3
"""How long large operations hold up a cell of three, beside etcd 3.5 and ZooKeeper 3.9 (tools/bench/stalls/README.md).

Exit code 1: an operation failed. 3: Conclave had a turn above 10 ms of CPU, or an election.
"""
import argparse
import contextlib
import fnmatch
import pathlib
import resource
import signal
import sys
import traceback
from collections.abc import Iterator

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent))
import key_operations
import lease_operations
import lock_operations
import session_operations
import tree_operations
import watch_operations
from clusters import CLUSTERS
from proxies import positive
from table import Row, cells, exit_code, table
from trial import Group, Operation, Result, Trial, describe

GROUPS = [group for module in (key_operations, lease_operations, watch_operations, tree_operations, session_operations,
                               lock_operations) for group in module.GROUPS]
OPERATIONS = [operation for group in GROUPS for operation in group.operations]


class OutOfTime(Exception):
    """It is not an OSError, which clients would take for a server that is down."""


@contextlib.contextmanager
def time_limit(seconds: int) -> Iterator[None]:
    def expire(*_: object) -> None:
        raise OutOfTime(f"not finished within {seconds} s")

    signal.signal(signal.SIGALRM, expire)
    signal.alarm(seconds)
    try:
        yield
    finally:
        signal.alarm(0)


def run_group(system: str, group: Group, operations: list[Operation], size: int, timeout_s: int,
              titles: dict[str, str]) -> Iterator[tuple[Operation, Result]]:
    """An operation that fails leaves an unknown state behind, so the next one gets a new cluster."""
    remaining = list(operations)
    while remaining:
        cluster = CLUSTERS[system]()
        trial = Trial(cluster, group.protocol, size, timeout_s)
        with cluster.servers, trial.clients:
            cluster.start()
            titles[system] = cluster.title
            while remaining:
                operation = remaining.pop(0)
                result = trial.result = Result()
                try:
                    with time_limit(timeout_s):
                        operation.run(trial)
                except Exception as error:
                    result.error = result.error or describe(error)
                    print(traceback.format_exc(), cluster.servers.describe(), sep="", file=sys.stderr)
                yield operation, result
                if result.error or (result.elections and not group.survives_elections):
                    break


def matching(text: str, known: list[str]) -> list[str]:
    for pattern in text.split(","):
        if not fnmatch.filter(known, pattern):
            raise argparse.ArgumentTypeError(f"{pattern} matches none of {', '.join(known)}")
    return [name for name in known if any(fnmatch.fnmatch(name, pattern) for pattern in text.split(","))]


def parse_arguments() -> argparse.Namespace:
    listed = "\n".join(f"  {operation.name:21} {operation.run.__doc__}" for operation in OPERATIONS)
    parser = argparse.ArgumentParser(prog="./dev bench stalls", description=__doc__, epilog=f"operations:\n{listed}",
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--sizes", type=lambda text: [*map(positive, text.split(","))], default="100000,1000000",
                        metavar="N,...", help="default: %(default)s")
    parser.add_argument("--operations", type=lambda text: matching(text, [one.name for one in OPERATIONS]), default="*",
                        metavar="NAME,...", help="names or patterns such as 'lease-*'; default: all")
    parser.add_argument("--systems", type=lambda text: matching(text, list(CLUSTERS)), default=",".join(CLUSTERS),
                        metavar="NAME,...", help="default: %(default)s")
    parser.add_argument("--timeout", type=positive, default=600, metavar="SECONDS",
                        help="time limit of one operation, including its preparation; default: %(default)s")
    parser.add_argument("--markdown", type=pathlib.Path, metavar="FILE", help="also write the table to this file")
    return parser.parse_args()


def main() -> int:
    arguments = parse_arguments()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    rows: dict[tuple[str, int], Row] = {(name, size): {} for name in arguments.operations for size in arguments.sizes}
    titles: dict[str, str] = {}
    try:
        for size in arguments.sizes:
            for group in GROUPS:
                for system in (name for name in arguments.systems if name in ("conclave", group.protocol)):
                    chosen = [one for one in group.operations
                              if one.name in arguments.operations and (system == "conclave" or one.has_peer)]
                    for operation, result in run_group(system, group, chosen, size, arguments.timeout, titles):
                        rows[operation.name, size][system] = result
                        print(f"{titles[system]}, {operation.name} at {size:,}:",
                              " | ".join(cells(result, system == "conclave")), file=sys.stderr, flush=True)
    finally:  # An interrupted run still shows what it has measured.
        text = table({key: row for key, row in rows.items() if row}, titles)
        print(text, end="")
        if arguments.markdown:
            arguments.markdown.write_text(text)
    if not any(rows.values()):
        sys.exit("these systems have none of these operations")
    return exit_code(list(rows.values()))


if __name__ == "__main__":
    sys.exit(main())
