"""The rules for jobs accept the beats of correct holders, and reject each kind of overlap and a run without proof."""
import itertools
import random

import pytest

from harness.beats import Beats, Tenure, overlaps
from job_faults import FAULTS, schedule
from job_verdict import gaps, violations


def tenure(holder, *spans, generation=0):
    beats = [tenth / 10 for start, end in spans for tenth in range(start * 10, end * 10 + 1)]
    return Tenure(holder, spans[0][0], generation, beats)


def found(*tenures):
    return list(violations({"lock": list(tenures)}, [(0, "sigterm"), (2, "sigstop"), (99, "sigkill")]))


def test_pauses_and_handovers_pass():
    assert not found(tenure("a", (0, 1), (5, 6)), tenure("b", (7, 8)), tenure("a", (9, 10)))


def test_overlap_is_reported_with_its_duration_and_fault():
    assert found(tenure("a", (0, 5)), tenure("b", (3, 9))) == [
        "lock: a/0 worked after b/3 began at 3.000; both worked for 2.00 s (last fault: sigstop)"]


def test_two_jobs_of_one_machine_overlap():
    assert found(tenure("a", (0, 5)), tenure("a", (3, 9)))


@pytest.mark.parametrize("resumed", [5, 12])
def test_one_beat_of_a_resumed_former_holder_fails(resumed):
    assert found(tenure("a", (0, 1), (resumed, resumed)), tenure("b", (3, 9)))


def test_cleanup_of_a_paused_job_must_end_before_its_successor_begins():
    former = tenure("a", (0, 1), (5, 7))
    assert found(former, tenure("b", (3, 20)))
    assert not found(former, tenure("b", (8, 20)))


def test_pauses_do_not_add_to_the_overlap():
    tenures = [tenure("a", (0, 1), (8, 12)), tenure("b", (3, 9)), tenure("c", (10, 20))]
    assert [overlap.seconds for overlap in overlaps(tenures)] == [1, 2]


def test_beat_that_is_written_after_a_pause_counts_when_it_was_taken(tmp_path):
    beats = Beats(tmp_path / "lock")
    beats.path.write_text("30 b 2 0\n10 a 1 0\n40 b 2 0\n")
    assert [one.holder for one in beats.tenures()] == ["a", "b"]
    assert not found(*beats.tenures())


def test_incomplete_line_is_read_once_it_is_complete(tmp_path):
    beats = Beats(tmp_path / "lock")
    for text, times in (("1000000000 a 1 7\n20", [1]), ("1000000000 a 1 7\n2000000000 a 1 7\n", [1, 2])):
        beats.path.write_text(text)
        assert beats.tenures() == [Tenure("a", 1, 7, times)]


@pytest.mark.parametrize("generation, count", [(4, 1), (5, 1), (6, 0)])
def test_generations_must_grow(generation, count):
    assert len(found(tenure("a", (0, 1), generation=5), tenure("b", (2, 3), generation=generation))) == count


def test_run_needs_every_fault_and_its_handovers():
    changed = [tenure("a", (0, 5)), tenure("b", (6, 9))]
    resumed = [tenure("a", (0, 5)), tenure("a", (6, 9))]
    resigned = [tenure("a", (0, 1)), tenure("b", (6, 9))]

    def count(lock, curator, applied, *missing):
        return len(list(gaps({"lock": lock, "curator-1": curator}, [(1, applied)], [applied, *missing])))

    assert count(changed, changed, "cut-holder") == 0
    assert count(changed, resumed, "sigkill") == 0
    assert count(changed, changed, "cut-holder", "sigkill") == 1
    assert count(resumed, changed, "cut-holder") == 1
    assert count(changed, resigned, "cut-holder") == 1
    assert count(resumed, resumed, "partition") == 1


def test_every_fault_first_outlasts_the_lease():
    first = itertools.islice(schedule(list(FAULTS), random.Random(1)), len(FAULTS))
    assert sorted(kind for (kind,), seconds in first if seconds > 12) == sorted(FAULTS)
