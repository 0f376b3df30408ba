"""Cases of conformance_test.py, and the code that plays them."""
