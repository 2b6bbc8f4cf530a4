"""The tests, and the tools behind the make targets."""

import os

# Commands without -j then use one process, here and in child processes: tests and tools run in parallel themselves, and
# what they patch would not reach a worker.
os.environ["PYTHON_CPU_COUNT"] = "1"
