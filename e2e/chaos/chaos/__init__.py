"""Injects faults into a cluster of broker processes, and checks the history of its clients."""
