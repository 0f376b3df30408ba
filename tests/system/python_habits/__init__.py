"""Cases and helpers of python_habits_test.py."""
