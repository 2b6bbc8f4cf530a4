"""A worker: the process that executes the work of one application on one machine."""
