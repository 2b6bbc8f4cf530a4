# Reads that try a dead server wait up to 6 s until it is detected. The longer repair hides that in the incident's p99.
name: stall-before-detection
duration: 1h
cluster: {racks: 5, machines_per_rack: 2, machine: {disks: 4}}
pangu:
  model: batched
  request_budget: 20000
  dataset: {bytes: 500GB}
  heartbeat: {timeout: 1m}
load:
  - {kind: read, read_size: 1MiB, arrival: {kind: poisson, rate: 40/s}}
faults:
  - {kind: machine-loss, at: 5m, target: {rack: r3, mode: all}}
