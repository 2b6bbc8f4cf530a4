"""Single runs, and the executors that run many."""
