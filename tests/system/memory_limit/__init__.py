"""The parts of memory_limit_test.py."""
