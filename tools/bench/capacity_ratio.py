"""The part `ratio` of `./dev bench capacity`: how well the server compresses real pods, and the generated ones."""
import argparse
import base64
import random
import time
from collections.abc import Callable, Sequence
from functools import partial
from typing import NamedTuple

from capacity_sides import Target, call, cell_side, compact, metric, pods, settle
from etcd_sides import Side, note, print_table
from real_pods import api_server, read_pods, replica_of
from systems import InvalidRun

GENERATED_SIZES = (2048, 5000, 15_000)
GENERATED_TRAINING_BYTES, GENERATED_TEST_BYTES = 3_000_000, 300_000
SWEEP_S = 2  # ample time for the server to free some hundred compacted versions
TRAINING_SHARES = (1, 0.8, 0.65)  # The later ones are tried if the server trains a dictionary during the measurement.


class Sums(NamedTuple):
    original: float
    stored: float  # This includes the values that stay uncompressed.
    old_stored: float  # the same values, once an update has made them old versions


def saved(side: Side) -> float:
    settle(side)
    return metric(side, "compressed_value_original_bytes") - metric(side, "compressed_value_bytes")


def measure(train: Callable[[Side, float], object], write: Callable[[Side, int], object], original: int) -> Sums:
    """`train` writes a share of the training values, and `write` a version of the others."""
    for share in TRAINING_SHARES:
        with cell_side("Conclave", replicas=1) as side:
            train(side, share)
            before, dictionaries = saved(side), metric(side, "compression_dictionaries")
            write(side, 0)
            live = saved(side) - before
            if metric(side, "compression_dictionaries") != dictionaries:
                continue
            write(side, 1)
            with_history = saved(side)
            compact(side)
            time.sleep(SWEEP_S)
            return Sums(original, original - live, original - (with_history - saved(side)))
    raise InvalidRun("in every attempt, the server trained a dictionary on the values that it must not have seen")


def put_all(side: Side, prefix: str, values: Sequence[bytes]) -> None:
    for number, value in enumerate(values):
        call(side, "kv/put", {"key": base64.b64encode(f"/{prefix}/{number}".encode()).decode(),
                              "value": base64.b64encode(value).decode()})


def measure_real(training: list[bytes], unseen: list[tuple[bytes, bytes]]) -> Sums:
    return measure(lambda side, share: put_all(side, "training", training[:int(share * len(training))]),
                   lambda side, version: put_all(side, "unseen", [versions[version] for versions in unseen]),
                   sum(len(versions[0]) for versions in unseen))


def measure_generated(size: int) -> Sums:
    """All of these pods belong to different workloads, because there are fewer of them than Pods::kWorkloads."""
    first, count = GENERATED_TRAINING_BYTES // size, GENERATED_TEST_BYTES // size
    return measure(lambda side, share: pods(side, "write", int(share * first), size),
                   lambda side, version: pods(side, "write", first + count, size, "--first", first,
                                              "--version", version), count * size)


def ratio(arguments: argparse.Namespace) -> list[Target]:
    rng, given = random.Random(1), read_pods(arguments.pods)
    namespaces = sorted({pod["metadata"]["namespace"] for pod in given})
    if len(namespaces) < 2:
        raise InvalidRun(f"the JSON files in {arguments.pods} must have pods of at least two namespaces")
    with api_server() as server:
        stored = [(pod["metadata"]["namespace"],
                   [server.versions_of(replica_of(pod, rng)) for _ in range(arguments.copies)]) for pod in given]
    trials: dict[str, Callable[[], Sums]] = {}
    for fold in range(min(arguments.folds, len(namespaces))):
        held_out = namespaces[fold::arguments.folds]
        training = [value for namespace, copies in stored if namespace not in held_out for value, _ in copies]
        rng.shuffle(training)
        unseen = [copies[0] for namespace, copies in stored if namespace in held_out]
        trials[f"real, in {', '.join(held_out)}"] = partial(measure_real, training, unseen)
    rows = {}
    for name, trial in trials.items():
        rows[name] = trial()
        note(f"{name}: {rows[name]}")
    real = rows[f"all {len(given)} real pods"] = Sums(*map(sum, zip(*rows.values())))
    generated = {f"generated, {size:,} B": measure_generated(size) for size in GENERATED_SIZES}
    print_table("Compression of pods whose workloads the dictionary has not seen",
                ["pods", "original bytes", "ratio", "ratio as an old version"],
                [[name, f"{one.original:,.0f}", f"{one.original / one.stored:.2f}",
                  f"{one.original / one.old_stored:.1f}"] for name, one in (rows | generated).items()])
    if real.stored == real.original:
        raise InvalidRun("the server has not compressed any pod")
    return [target for name, one in generated.items() for target in (
        Target(f"{name}: ratio", one.original / one.stored, real.original / real.stored),
        Target(f"{name}: ratio as an old version", one.original / one.old_stored, real.original / real.old_stored))]
