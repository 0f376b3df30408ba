"""Clients of the three front ends that pipeline millions of requests, for load tests and benchmarks.

They never retry or reconnect. A lost connection raises ConnectionError, and a silent server TimeoutError.
"""
