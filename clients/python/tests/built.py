"""Builds the package with its stubs, once for all tests."""
import importlib
import pathlib
import subprocess
import sys
import tempfile

PACKAGE = tempfile.TemporaryDirectory(prefix="conclave-python-")
subprocess.run([pathlib.Path(__file__).resolve().parents[1] / "build", PACKAGE.name], check=True)
sys.path.insert(0, PACKAGE.name)
conclave = importlib.import_module("conclave")
