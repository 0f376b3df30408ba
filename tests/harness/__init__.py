"""What the Python tests and the benchmarks share. tests/system/README.md describes the modules."""
