"""Tests that the build waits for a program whose file is still open for writing, and hides no failure."""
import os
import shutil
import subprocess
from pathlib import Path

import pytest

RUN_LINKED = Path(__file__).resolve().with_name("run_linked")


@pytest.fixture
def run(tmp_path):
    """Starts a copy of the shell through run_linked. Each delay prints a line and then waits for standard input."""
    shutil.copy("/bin/sh", tmp_path / "the program")
    (tmp_path / "sleep").write_text("#!/bin/sh\necho waiting; read -r line\n")
    (tmp_path / "sleep").chmod(0o755)
    return lambda script: subprocess.Popen(
        [RUN_LINKED, tmp_path / "the program", "-c", script], env={"PATH": f"{tmp_path}:{os.environ['PATH']}"},
        stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def test_a_busy_program_runs_once_its_file_is_closed(tmp_path, run):
    with open(tmp_path / "the program", "ab"):
        process = run("echo ran")
        assert process.stdout.readline() == "waiting\n"
    assert (process.communicate()[0], process.returncode) == ("ran\n", 0)


def test_a_program_that_stays_busy_fails(tmp_path, run):
    with open(tmp_path / "the program", "ab"):
        process = run("echo ran")
        assert "Text file busy" in process.communicate()[1]
    assert process.returncode == 126


def test_a_failure_of_the_program_is_not_retried(run):
    process = run("echo ran; exit 3")
    assert (process.communicate()[0], process.returncode) == ("ran\n", 3)
