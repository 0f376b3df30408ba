#!/usr/bin/python3
"""Kills servers and commands at each step of the migrations of finish_test.py, while a client writes.

    finish_kill_test.py [--only NAME] [--every N]

A step is the moment before or after a rename, which is how every file of a migration takes effect. The unit test
services/ensemble/core/finish_test.cc cuts the power at random moments between those.

After each kill, ZooKeeper must be fenced out of a majority if any replica has started, and the same commands must lead
to one cell with every write and session. Prints the cases and `N passed, M failed`.
"""
import contextlib
import functools
import itertools
import shutil
import signal
import subprocess
import sys

from harness.cases import expect, options, run_cases
from harness.cell import conclave_binary, wait_for
from harness.ensemble_load import DEADLINE_S, Writer
from harness.mixed_ensemble import MixedEnsemble
from harness.step_killer import build_killer

STEPS = 12  # Six files take effect until the first snapshot: the fence twice, the identity twice, and the journal.
FENCE = "version-2/log.7fffffffffffffff"


@contextlib.contextmanager
def loaded_ensemble():
    with MixedEnsemble(conclave=(1, 2, 3)) as ensemble:
        ensemble.variables["LD_PRELOAD"] = build_killer(ensemble.directory, "fence", "rollback")
        ensemble.begin_without_zookeeper()
        writer = Writer(ensemble.hosts(), timeout_s=20)
        writer.client.create("/held", ephemeral=True)
        writer.wait()
        yield ensemble, writer


def finish_command(ensemble):
    return subprocess.Popen([conclave_binary(), "migrate", "finish", "--servers", ensemble.hosts()], text=True,
                            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


def fenced(ensemble):
    return [number for number, replica in ensemble.replicas.items() if (replica.data_dir / FENCE).exists()]


def expect_one_cell(ensemble, writer):
    ensemble.finish()
    writer.wait()
    ensemble.expect_equal_replicas()
    expect(writer.client.retry(writer.client.exists, "/held"), "the session has expired")
    expect(len(fenced(ensemble)) == 3, "ZooKeeper could start on outdated files")
    writer.check()


def kill_servers(restarts, victims, step):
    with loaded_ensemble() as (ensemble, writer):
        chosen = {"leader": [ensemble.master()], "follower": ensemble.followers()[:1], "all": [1, 2, 3]}[victims]
        if restarts:
            ensemble.stop()
        for number in chosen:
            (ensemble.replicas[number].directory / "kill-at").write_text(str(step))
        if restarts:
            ensemble.finishes = True
            ensemble.start()
        with contextlib.ExitStack() as stack:
            if not restarts:
                command = stack.enter_context(finish_command(ensemble))
                stack.callback(command.kill)
            # The others may never reach the step without the first.
            wait_for(lambda: not all(ensemble.replicas[n].running() for n in chosen), DEADLINE_S, f"step {step} comes")
        ensemble.kill(*chosen)
        for number in chosen:
            (ensemble.replicas[number].directory / "kill-at").unlink(missing_ok=True)
        if len(chosen) == 1:
            writer.wait()  # The other two continue, as an ensemble or as a cell.
        if any((replica.data_dir / "journal").exists() for replica in ensemble.replicas.values()):
            expect(len(fenced(ensemble)) >= 2, "ZooKeeper could elect a leader beside the cell")
        ensemble.start(*chosen)
        expect_one_cell(ensemble, writer)


def servers_are_killed(restarts, every):
    trials = itertools.product(range(1, STEPS + 1), ("leader", "follower", "all"))
    for step, victims in itertools.islice(trials, int(restarts), None, every):
        try:
            kill_servers(restarts, victims, step)
        except Exception as error:
            error.add_note(f"{victims} killed at step {step}")
            raise


def zookeeper_returns_before_the_commit(_every):
    """The leader dies with the plan on its own disk at most, and the others are started as ZooKeeper."""
    with loaded_ensemble() as (ensemble, writer):
        leader, followers = ensemble.master(), ensemble.followers()
        for number, step in {leader: 2, followers[0]: 1, followers[1]: 1}.items():
            (ensemble.replicas[number].directory / "kill-at").write_text(str(step))
        with finish_command(ensemble) as command:
            wait_for(lambda: fenced(ensemble) == [leader], DEADLINE_S, "the leader writes the plan")
            command.kill()
        ensemble.kill()
        for number in ensemble.replicas:
            (ensemble.replicas[number].directory / "kill-at").unlink(missing_ok=True)
        ensemble.conclave = {leader}
        ensemble.start(*followers)
        ensemble.wait_serving(*followers)
        writer.wait()
        ensemble.start(leader)
        ensemble.wait_serving()
        expect(not fenced(ensemble), "the fence stays, although the ensemble has continued")
        ensemble.stop(leader)
        ensemble.conclave = set()
        ensemble.start(leader)
        ensemble.wait_serving()
        writer.check()


def command_is_killed(_every):
    """The command only asks the leader to begin, so there is one step before that and one after."""
    with loaded_ensemble() as (ensemble, writer):
        ensemble.finish("--check")
        writer.wait()
        expect(not fenced(ensemble), "the check changes files")
        with finish_command(ensemble) as command:
            wait_for(lambda: fenced(ensemble), DEADLINE_S, "the migration begins", 0.001)
            command.kill()
        ensemble.wait_for_cell()
        expect_one_cell(ensemble, writer)


def rollback_is_killed(_every):
    """Whatever the step, either the replica starts or the command completes the rollback."""
    with loaded_ensemble() as (ensemble, writer):
        ensemble.finish()
        writer.wait()
        ensemble.stop()
        replica, saved = ensemble.replicas[1], ensemble.directory / "saved"
        shutil.copytree(replica.data_dir, saved)
        results = set()
        for step in itertools.count(1):
            shutil.rmtree(replica.data_dir)
            shutil.copytree(saved, replica.data_dir)
            (replica.directory / "kill-at").write_text(str(step))
            code = subprocess.run([conclave_binary(), "migrate", "rollback", "--zoo-cfg", replica.config], check=False,
                                  cwd=replica.directory, env=ensemble.environment(replica),
                                  capture_output=True).returncode
            if code == 0:
                break
            expect(code == -signal.SIGKILL and 1 in fenced(ensemble), f"ZooKeeper could start after step {step}")
            if step > 1:
                ensemble.start(1)
                expect(replica.process.wait(10 * DEADLINE_S) == 5, f"a replica starts after step {step}")
            ensemble.roll_back(1)
            ensemble.conclave.add(1)
            files = sorted((replica.data_dir / "version-2").iterdir())
            results.add(tuple((file.name, file.read_bytes()) for file in files))
        expect(step > 10 and len(results) == 1, f"{step} steps have {len(results)} different results")
        (replica.directory / "kill-at").unlink()
        ensemble.conclave.discard(1)
        ensemble.roll_back(2)
        ensemble.start(1, 2)
        ensemble.wait_serving(1, 2)
        writer.wait()
        writer.check()


CASES = {"finish": functools.partial(servers_are_killed, False), "restart": functools.partial(servers_are_killed, True),
         **{case.__name__: case
            for case in (zookeeper_returns_before_the_commit, command_is_killed, rollback_is_killed)}}

if __name__ == "__main__":
    parser = options(CASES, __doc__)
    parser.add_argument("--every", type=int, default=1, help="try only every Nth combination of a step and its victims")
    arguments = parser.parse_args()
    sys.exit(run_cases({name: functools.partial(case, arguments.every) for name, case in CASES.items()},
                       arguments.only))
