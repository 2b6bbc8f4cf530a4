# For `make wheel-smoke`. Compiling the placement of this dataset aborted the process with numba 0.62 to 0.65.
name: compiled-loop
duration: 1m
cluster: {racks: 10, machines_per_rack: 10}
pangu: {model: batched, dataset: {bytes: 100TB}}
expect: [pangu.groups_unaccounted_count == 0]
