"""What the Python tests and the benchmarks share. tests/system/README.md describes the modules."""
from harness.cache import put_servers_on_path

put_servers_on_path()
