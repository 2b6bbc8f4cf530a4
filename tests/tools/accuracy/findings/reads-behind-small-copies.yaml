# A small read waited for a whole disk quantum of a weighted row, although each of its real copies is much smaller.
name: incident
seed: 755
duration: 120s
warmup: 16.75s
sample_every: 3s
cluster:
  racks: 5
  machines_per_rack: 2
  machine: {disks: 1, disk: ssd-1tb, nic: 10000Mbit/s}
  clients: {machines: 8}
  network: {kind: tree, uplink: 5000Mbit/s}
  variation: shared
pangu:
  redundancy: replicas-3
  placement: two-choices
  heartbeat: {timeout: 30s}
  dataset: {bytes: 10752MiB, file_size: 768MiB}
  repair: {dispatch_spread: 0.2}
load:
- {kind: read, name: reads, read_size: 64KiB, clients: 8, think: 480000us}
faults:
- kind: machine-loss
  target: {machine: r4/m1}
  at: 30s
