# Reads stall each copy on its source and on its target at different times. The batched model must count both.
name: repair-on-loaded-disks
duration: 90s
cluster: {racks: 6, machines_per_rack: 1, machine: {disks: 1}, clients: {machines: 4}}
pangu:
  model: batched
  dataset: {bytes: 8GiB, file_size: 64MiB}
  heartbeat: {timeout: 10s}
  repair: {rate: 150MB/s}
load: [{kind: read, read_size: 1MiB, start: 10s, stop: 60s, arrival: {kind: poisson, rate: 70/s}}]
faults: [{kind: machine-loss, at: 2s, target: {rack: r5, mode: all}}]
