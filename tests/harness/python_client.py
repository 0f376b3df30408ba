"""Builds the Python client into a temporary directory, and imports it from there."""
import importlib
import subprocess
import sys
import tempfile

from harness.cell import ROOT

PACKAGE = tempfile.TemporaryDirectory(prefix="conclave-python-")
subprocess.run([ROOT / "clients/python/build", PACKAGE.name], check=True)
sys.path.insert(0, PACKAGE.name)
conclave = importlib.import_module("conclave")
