"""Of tools/bench: which rounds count, and what the tables and the verdict make of them. No server is started."""
import contextlib
import io
import pathlib
import socket
import sys
import types
import unittest
import unittest.mock

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent / "bench"))
import compare  # noqa: E402
import crowd  # noqa: E402
import probes  # noqa: E402
from compare import Comparison  # noqa: E402
from measures import MEASURES, Measure  # noqa: E402
from probes import load  # noqa: E402
from report import Report  # noqa: E402
from systems import SYSTEMS, InvalidRun  # noqa: E402
from targets import TARGETS  # noqa: E402
from within_tls import SECURE_SYSTEMS  # noqa: E402

compare.say = lambda text: None
settle, compare.settle = compare.settle, lambda pids: None
compare.send = lambda pids, number: None


def settings(**changes):
    return types.SimpleNamespace(**({"systems": ["conclave", "zookeeper"], "rounds": 3, "retries": 2, "seconds": 1, "warmup": 0,
                                     "max_foreign": 0.3, "jvm_warm_s": 0, "budget_s": 50, "nodes": 1000,
                                     "large_nodes": 2000, "strikes": 3, "plots": None} | changes))


class FakeSystem:
    """Answers runs with the next of the given noises."""
    protocol, title, jvm = "zookeeper", "fake", False

    def __init__(self, noises=(), ops=100.0, pids=()):
        self.noises, self.ops, self.arguments, self.processes = list(noises), ops, [], list(pids)

    def pids(self):
        return self.processes

    def wait_serving(self):
        pass

    def ways(self):
        return ((),)

    def within_tls(self):
        return ("--tls-ca", "own.pem")

    def load(self, arguments, seconds, warmup):
        self.arguments.append(arguments)
        noise = self.noises.pop(0) if self.noises else 0.0
        return {"ops_per_s": self.ops, "p50_us": 1e6 / self.ops, "p99_us": 9.0, "servers_cpu_us_per_op": 2.0,
                "foreign_cores": noise, "path_and_data_bytes": 100.0}

    def count_nodes(self):
        return []

    def snapshots(self):
        return set()


class Rounds(unittest.TestCase):
    def rounds(self, systems, measure=MEASURES["write"], clock=lambda: 0.0, **changes):
        comparison = Comparison(settings(**changes), {"write": measure}, clock)
        return comparison, comparison.rounds_of("write", measure, systems)

    def test_systems_are_loaded_in_turn(self):
        order = []
        systems = {"conclave": FakeSystem(), "zookeeper": FakeSystem()}
        for key, system in systems.items():
            system.load = lambda *a, key=key, answer=system.load: (order.append(key), answer(*a))[1]
        _, rounds = self.rounds(systems)
        self.assertEqual(order, ["conclave", "zookeeper"] * 3)
        self.assertEqual(len(rounds), 3)

    def test_a_run_begins_when_all_servers_have_settled(self):
        used = iter([0.0, 0.9, 0.9, 1.1, 1.1, 1.15])  # core seconds before and after each look
        with unittest.mock.patch.object(compare, "cpu_seconds", lambda pids: next(used)):
            settle([1], sleep=lambda s: None)
        self.assertEqual(list(used), [])
        settled = []
        with unittest.mock.patch.object(compare, "settle", settled.append):
            self.rounds({"conclave": FakeSystem(pids=[1]), "zookeeper": FakeSystem(pids=[2])}, rounds=1)
        self.assertEqual(settled, [[2, 1], [1, 2]])

    def test_who_is_not_loaded_stands_still(self):
        sent, ours, theirs = [], FakeSystem(pids=[1]), FakeSystem(pids=[2, 3])
        for system in (ours, theirs):
            system.load = lambda *a, pids=system.pids(), answer=system.load: (sent.append(pids), answer(*a))[1]
        with unittest.mock.patch.object(compare, "send", lambda pids, number: sent.append((pids, number.name))):
            self.rounds({"conclave": ours, "zookeeper": theirs}, rounds=1)
        self.assertEqual(sent, [([2, 3], "SIGSTOP"), [1], ([2, 3], "SIGCONT"), ([1], "SIGSTOP"), [2, 3], ([1], "SIGCONT")])

    def test_the_roofline_says_once_where_it_is_and_is_asked_again(self):
        roofline = SYSTEMS["roofline"]()
        self.addCleanup(roofline.close)
        roofline.process = unittest.mock.Mock(stdout=io.StringIO("servers: here\npids: 1,2\n"))
        roofline.wait_serving()
        roofline.wait_serving()
        self.assertEqual((roofline.hosts(), roofline.pids()), ("here", [1, 2]))

    def test_a_noisy_round_is_broken_off_and_repeated(self):
        ours, theirs = FakeSystem([0.1, 0.31, 0.3, 0.2]), FakeSystem()
        comparison, rounds = self.rounds({"conclave": ours, "zookeeper": theirs})
        self.assertEqual(len(rounds), 3)
        self.assertEqual(comparison.discarded, [("write", "conclave", 0.31)])
        self.assertEqual(len(theirs.arguments), 3, "no run for the round that does not count")

    def test_an_invalid_run_is_told_and_repeated(self):
        system = FakeSystem()
        answers = iter([InvalidRun("a lost write\nlogs"), *[system.load((), 1, 0)] * 3])
        system.load = unittest.mock.Mock(side_effect=answers)
        comparison, rounds = self.rounds({"conclave": system})
        self.assertEqual(len(rounds), 3)
        self.assertEqual(comparison.invalid, ["write: a lost write"])
        report = Report(settings(), MEASURES, {}, invalid=comparison.invalid)
        self.assertEqual(report.verdict(), (1, ["INVALID RUN: write: a lost write"]))

    def test_retries_and_time_end(self):
        noisy = [9.0] * 20
        comparison, rounds = self.rounds({"conclave": FakeSystem(noisy)})
        self.assertEqual((len(rounds), len(comparison.discarded)), (0, 5))
        times = iter([0.0])  # the deadline is reckoned from the first
        comparison, rounds = self.rounds({"conclave": FakeSystem(noisy)}, clock=lambda: next(times, 51.0))
        self.assertEqual(len(comparison.discarded), 1)
        self.assertIn("out of time after 1 rounds", comparison.notes[0])

    def test_a_system_that_cannot_be_asked_is_left_out(self):
        measure = Measure("some", load("write"), systems=("conclave",))
        _, rounds = self.rounds({"conclave": FakeSystem(), "roofline": FakeSystem()}, measure)
        self.assertEqual(set(rounds[0]), {"conclave"})

    def test_etcd_gets_its_own_arguments(self):
        etcd, ours = FakeSystem(), FakeSystem()
        etcd.protocol = "etcd"
        self.rounds({"conclave": ours, "etcd": etcd}, MEASURES["read"])
        self.assertIn("--serializable", etcd.arguments[0])
        self.assertNotIn("--serializable", ours.arguments[0])

    def test_measures_with_a_large_tree_come_last_and_share_it(self):
        systems = {"conclave": FakeSystem(), "etcd": FakeSystem()}
        measures = {"large": Measure("large", ("large",), large_tree=True, systems=("conclave",)), "small": Measure("small", ("small",)),
                    "huge": Measure("huge", ("huge",), large_tree=True, systems=("conclave",))}
        ours = systems["conclave"]
        ours.wait_serving = lambda: ours.arguments.append(["served"])  # it may have elected a master since it stood still
        comparison = Comparison(settings(systems=list(systems), rounds=1), measures, lambda: 0.0)
        with unittest.mock.patch.object(compare, "running", lambda _: contextlib.nullcontext(systems)):
            comparison.run_all()
        order = [next((name for name in ("served", "fill", *measures) if name in arguments), "warm") for arguments in ours.arguments]
        self.assertEqual(order, ["warm", "warm", "served", "small", "served", "fill", "served", "large", "served", "huge"])
        self.assertNotIn("fill", [name for arguments in systems["etcd"].arguments for name in arguments])

    def test_measures_of_tls_have_servers_that_speak_it(self):
        started = []

        def running(names, kinds=None):
            started.append((names, kinds))
            return contextlib.nullcontext({name: FakeSystem() for name in names})

        measures = {name: MEASURES[name] for name in ("write", "tls", "tlsall")}
        comparison = Comparison(settings(systems=["conclave", "zookeeper", "etcd"], rounds=1), measures, lambda: 0.0)
        with unittest.mock.patch.object(compare, "running", running):
            comparison.run_all()
        ours = ["conclave", "zookeeper"]
        self.assertEqual(started, [([*ours, "etcd"], None), (ours, SECURE_SYSTEMS[False]), (ours, SECURE_SYSTEMS[True])])
        self.assertEqual(list(comparison.results), list(measures))

    def test_runs_of_new_servers_become_rounds(self):
        """As many as the system with most runs; a noisy one is left out."""
        noises = {"conclave": [0, 9, 0, 0], "zookeeper": [0, 0]}

        def series(system, measure, _):
            yield from (system.load((), 1, 0) for _ in range(len(system.noises)))

        measure = Measure("some", rounds=1, fresh=series)
        comparison = Comparison(settings(), {"some": measure}, lambda: 0.0)
        running = lambda kinds: contextlib.nullcontext({kind: FakeSystem(noises[kind]) for kind in kinds})  # noqa: E731
        with unittest.mock.patch.object(compare, "running", running):
            comparison.run_all()
        self.assertEqual([set(one) for one in comparison.results["some"]], [{"conclave", "zookeeper"}] * 2 + [{"conclave"}])
        self.assertEqual(comparison.discarded, [("some", "conclave", 9)])


class Probes(unittest.TestCase):
    def test_half_of_the_peak_is_asked_for(self):
        system = FakeSystem(ops=1000.0)
        run = probes.half_load(system, MEASURES["half"], settings())
        self.assertNotIn("--rate", system.arguments[0])
        self.assertEqual(system.arguments[1][system.arguments[1].index("--rate") + 1], "500")
        self.assertEqual(run["p99_over_p50"], 9 / 1000)

    def test_a_disturbance_is_held_against_the_time_before_it(self):
        runs = iter([{"ops_per_s": 1000.0}, {"p50_us": 10}, {"p50_us": 700, "p99_us": 900}])
        system = FakeSystem()
        system.load = lambda *_: next(runs)
        run = probes.half_load(system, MEASURES["catchup"], settings(), beside=lambda: None)
        self.assertEqual(run["p99_over_p50"], 90)

    def test_a_run_without_a_snapshot_does_not_count(self):
        system = FakeSystem()
        with self.assertRaises(InvalidRun):
            probes.half_load_in_snapshot(system, MEASURES["snapshot"], settings())
        files = iter([set(), {"old"}, {"old"}, {"old", "new"}])
        system.snapshots = lambda: next(files)
        self.assertIn("p99_over_p50", probes.half_load_in_snapshot(system, MEASURES["snapshot"], settings()))


class Crowd(unittest.TestCase):
    def test_all_come_and_none_finishes(self):
        with socket.create_server((crowd.HOST, 0), backlog=100) as server:
            arguments = ["crowd.py", str(server.getsockname()[1]), "50", "0", "0.3", "hello"]
            output = io.StringIO()
            with unittest.mock.patch.object(sys, "argv", arguments), unittest.mock.patch.object(crowd, "EACH_S", 0.2), \
                    contextlib.redirect_stdout(output):
                crowd.main()
            server.setblocking(False)
            first, peer = server.accept()
            self.assertEqual(first.recv(1), b"\x16", "a handshake begins")
            self.assertNotEqual(peer[0], crowd.HOST)
            first.close()
        self.assertRegex(output.getvalue(), r"^there\n[5-9]\d opened, 0 of the last 50 gone\n$")


def run_of(ops=0.0, p50=0.0, cpu=1.0):
    return {"ops_per_s": ops, "p50_us": p50, "p99_us": 9.0, "servers_cpu_us_per_op": cpu, "foreign_cores": 0.1}


class Tables(unittest.TestCase):
    def report(self, results, **changes):
        return Report(settings(**changes), MEASURES, results)

    def test_medians_ranges_and_ratios_within_rounds(self):
        rounds = [{"conclave": run_of(o), "zookeeper": run_of(t)} for o, t in ((100, 10), (400, 20), (300, 100))]
        row = list(self.report({"write": rounds}).rows())[0]
        self.assertEqual(row, ["1 KiB writes, 64 x 16", "300/s [100-400]", "20.0/s [10.0-100.0]", "10.00 [3.00-20.00]"])

    def test_targets_hold_in_both_directions(self):
        good = {"create": [{"conclave": run_of(50), "zookeeper": run_of(10)}] * 3,
                "half": [{"conclave": run_of(p50=9) | {"p99_over_p50": 5.0}}] * 3}
        self.assertEqual(self.report(good).verdict(), (0, []))
        self.assertEqual(self.report(good).targets(),
                         [["1 KiB creates, 64 x 16", "at least 5 x ZooKeeper 3.9", "5 x ZooKeeper 3.9", "yes"],
                          ["write p99 at half of the peak load: p99 / p50", "at most 5", "5", "yes"]])
        for name, bad in (("create", {"conclave": run_of(49), "zookeeper": run_of(10)}),
                          ("half", {"conclave": run_of() | {"p99_over_p50": 5.1}})):
            report = self.report(good | {name: [bad] * 3})
            self.assertEqual(report.verdict(), (1, []))
            self.assertEqual([row[0].startswith(MEASURES[name].title) for row in report.targets() if row[3] == "NO"], [True])

    def test_the_worst_run_has_a_target_of_its_own(self):
        gaps = [{"conclave": {"longest_gap_ms": gap, "foreign_cores": 0}} for gap in (100, 200, 501)]
        self.assertEqual([row[2:] for row in self.report({"kill": gaps}).targets()], [["200 ms", "yes"], ["501 ms", "NO"]])

    def test_no_quiet_round_is_no_verdict(self):
        report = self.report({"write": []})
        code, sentences = report.verdict()
        self.assertEqual(code, 2)
        self.assertIn("write: only 0 of 3 rounds were quiet", sentences)
        self.assertIn("1 KiB writes", report.text())

    def test_a_measure_without_our_own_run_is_no_verdict(self):
        for one_round in ({}, {"zookeeper": run_of(10)}):
            self.assertEqual(self.report({"create": [one_round] * 3}).verdict(), (2, ["create: no run of conclave counts"]))

    def test_without_zookeeper_nobody_knows(self):
        rounds = [{"conclave": run_of(10), "roofline": run_of(10)}] * 3
        report = self.report({"create": rounds}, systems=["conclave", "roofline"])
        self.assertEqual(report.verdict(), (0, []))
        self.assertEqual(report.targets(), [["1 KiB creates, 64 x 16", "at least 5 x ZooKeeper 3.9", "-", "not measured"]])

    def test_markdown_has_every_column_in_every_row(self):
        rounds = [{"conclave": run_of(10), "etcd": run_of(10)}] * 3
        page = self.report({"write": rounds}, systems=["conclave", "etcd", "roofline"]).markdown("abc")
        tables = [[line.count("|") for line in table.splitlines()] for table in page.split("\n\n") if table.startswith("|")]
        self.assertEqual([set(table) for table in tables], [{7}, {5}])
        self.assertIn("commit abc", page)

    def test_every_measure_names_systems_that_exist(self):
        for measure in MEASURES.values():
            self.assertLessEqual(set(measure.systems), set(SYSTEMS))

    def test_every_target_names_a_figure_of_its_measure(self):
        for target in TARGETS:
            measure = MEASURES[target.measure]
            self.assertIn(target.figure or measure.figure, [measure.figure, *(d.figure for d in measure.details)])
            self.assertIn(target.versus, ("", *measure.systems))
            self.assertNotEqual(target.at_least is None, target.at_most is None)


if __name__ == "__main__":
    unittest.main()
