"""Tests that the closing line and the exit status of ./dev test tell what happened in this run."""
import os
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[1]
GOOD = "def test_good(): pass"
SKIPPED = "import pytest\ndef test_it(): pytest.skip(\"can't find git\")"


def run(root, files, command="run_tests '' phase x python_tests x x", **variables):
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    for name in ("tools", "tests"):
        (root / name).symlink_to(ROOT / name)
    script = f"set -o pipefail; for f in phases results suites test package; do . tools/dev/$f.sh; done; {command}"
    environment = {"PATH": os.environ["PATH"], "ROOT": str(root), "PYTHON": sys.executable, **variables}
    return subprocess.run(["bash", "-c", script], cwd=root, env=environment, capture_output=True, text=True)


@pytest.mark.parametrize("files, variables, closing", [
    ({"x/deeper/b_test.py": "def test_it(): assert False"}, {"PYTEST_ADDOPTS": "-k good"}, "1 passed, 1 failed"),
    ({"x/b_test.py": "import no_such_module"}, {}, "0 passed, 1 failed"),
    ({"x/b_test.py": "import os\ndef test_it(): os._exit(0)"}, {}, "0 passed, 1 failed"),
    ({"x/b_test.py": SKIPPED}, {}, "1 passed, 0 failed, 1 skipped"),
    ({"x/b_test.py": SKIPPED}, {"CONCLAVE_NO_SKIPS": "1"}, "1 passed, 1 failed"),
    ({"x/b_test.py": SKIPPED.replace("can't find git", "no IPv6 here")}, {"CONCLAVE_NO_SKIPS": "1"},
     "1 passed, 0 failed, 1 skipped"),
])
def test_every_python_test_counts(tmp_path, files, variables, closing):
    done = run(tmp_path, {"x/a_test.py": GOOD, **files}, **variables)
    assert done.stdout.splitlines()[-1] == closing
    assert (done.returncode == 0) == (" 0 failed" in closing)


def test_results_that_cannot_be_written_end_the_run(tmp_path):
    # Even root cannot write to a file that is a directory.
    done = run(tmp_path, {"x/a_test.py": GOOD, "build/results.phase.skipped/file": ""})
    assert (done.returncode, done.stdout) == (1, "")
    assert "chown" in done.stderr


@pytest.mark.parametrize("step, closing", [("true", "1 passed, 0 failed"), ("false", "1 passed, 1 failed"),
                                           ("record b 0 1 0; false", "1 passed, 1 failed")])
def test_a_step_that_ends_the_run_early_counts_once(tmp_path, step, closing):
    done = run(tmp_path, {}, f"steps() {{ record a 1 0 0; {step}; }}; run_tests '' steps")
    assert (done.stdout.splitlines()[-1], done.returncode) == (closing, step != "true")


@pytest.mark.parametrize("options, chosen", [("--asan --tsan", ""), ("--filter a --filter b", ""),
                                             ("--asan --filter 'a|b'", "asan a|b\n")])
def test_no_option_is_dropped(tmp_path, options, chosen):
    done = run(tmp_path, {}, f'run_tests() {{ echo "$3 $4"; }}; cmd_test {options}')
    assert (done.stdout, done.returncode) == (chosen, not chosen)


@pytest.mark.parametrize("complaint, status", [("Unit sysinit.target not found.", 0), ("a.service:9: Unknown key", 1)])
def test_a_wrong_line_in_a_systemd_unit_fails(tmp_path, complaint, status):
    done = run(tmp_path, {}, f"systemd-analyze() {{ echo {complaint} >&2; return 1; }}; verify_units . a.service")
    assert done.returncode == status
