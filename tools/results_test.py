"""Tests that the closing line and the exit status of ./dev test tell what happened in this run."""
import os
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[1]
GOOD = "def test_good(): pass"
SKIPPED = "import pytest\ndef test_it(): pytest.skip(\"can't find git\")"


def run(root, files, **variables):
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    for name in ("tools", "tests"):
        (root / name).symlink_to(ROOT / name)
    script = "for f in phases results suites test; do . tools/dev/$f.sh; done; run_tests '' phase x python_tests x x"
    environment = {"PATH": os.environ["PATH"], "ROOT": str(root), "PYTHON": sys.executable, **variables}
    return subprocess.run(["bash", "-c", script], cwd=root, env=environment, capture_output=True, text=True)


@pytest.mark.parametrize("files, variables, closing", [
    ({"x/deeper/b_test.py": "def test_it(): assert False"}, {"PYTEST_ADDOPTS": "-k good"}, "1 passed, 1 failed"),
    ({"x/b_test.py": "import no_such_module"}, {}, "0 passed, 1 failed"),
    ({"x/b_test.py": "import os\ndef test_it(): os._exit(0)"}, {}, "0 passed, 1 failed"),
    ({"x/b_test.py": SKIPPED}, {}, "1 passed, 0 failed, 1 skipped"),
    ({"x/b_test.py": SKIPPED}, {"CONCLAVE_NO_SKIPS": "1"}, "1 passed, 1 failed"),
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
