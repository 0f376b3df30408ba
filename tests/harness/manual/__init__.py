"""Runs the commands of the manual's pages on machines that are made of namespaces."""
