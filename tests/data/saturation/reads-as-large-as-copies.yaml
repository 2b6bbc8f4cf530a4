# Default hard disks and throttle. Without the reads, the repair takes 58 s in the explicit model and 54 s in the batched one.
name: reads-as-large-as-copies
duration: 300s
cluster: {racks: 6, machines_per_rack: 2, machine: {disks: 3, nic: 10Gbit/s}}
pangu:
  model: batched
  dataset: {bytes: 300GB}
  heartbeat: {timeout: 10s}
load: [{kind: read, read_size: 64MiB, start: 8s, stop: 140s, arrival: {kind: poisson, rate: 20/s}}]
faults: [{kind: machine-loss, at: 2s, target: {machine: r5/m1}}]
